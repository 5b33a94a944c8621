/*
 * sample.h
 *		What a sample of rows shows of an HBase table, and the declaration of a
 *		foreign table made from it.
 *
 * For IMPORT FOREIGN SCHEMA and htable_describe().
 */
#ifndef HTABLE_SAMPLE_H
#define HTABLE_SAMPLE_H

#include "fdw/plan/plan.h"

/* ---- sample.c: a bounded sample of rows ---- */

/* What a key or the cells of a column look like. */
typedef struct HtableEvidence
{
	int64		values;			/* seen */
	Size		min_length;
	Size		max_length;
	bool		text;			/* all are UTF-8 that this database can hold */
	rc_bytes   *seen;
	rc_value_class class;
} HtableEvidence;

typedef struct HtableCellName
{
	rc_bytes	family;
	rc_bytes	qualifier;
} HtableCellName;

typedef struct HtableSampledColumn
{
	HtableCellName name;
	HtableEvidence evidence;
	uint32		hash;			/* sample.c's own */
	char		status;			/* likewise */
} HtableSampledColumn;

typedef struct HtableSampledFamily
{
	rc_bytes	name;
	int64		rows;
	bool		is_cut;			/* A row had more cells than were read. */
} HtableSampledFamily;

typedef struct HtableSample
{
	int64		rows;			/* without those of which only a rare family was read */
	bool		is_complete;	/* The table has no other rows. */
	bool		may_lack_families;
	List	   *families;		/* HtableSampledFamily by name, also those without rows */
	HtableEvidence key;
	int			ncolumns;
	HtableSampledColumn **columns;	/* by family and qualifier */
} HtableSample;

/*
 * Samples about so many rows of a table ("table" or "namespace:table").  All is
 * palloc'd.  NULL and *err: the table is gone or disabled, or HBase does not
 * let the user read it; other errors are raised.
 */
extern HtableSample *htable_sample_make(HtableConnection *connection, const char *table_name,
										int rows, rc_error *err);

/* ---- guess.c: from evidence to a type ---- */

/* These add values without copying their bytes. */
extern void htable_evidence_add(HtableEvidence *evidence, rc_bytes value);
extern void htable_evidence_merge(HtableEvidence *evidence, const HtableEvidence *other);

/* These set `text` and `class`.  A key gets only a type by which a Get can look it up. */
extern void htable_evidence_classify(HtableEvidence *evidence, rc_bytes name);
extern void htable_evidence_classify_key(HtableEvidence *evidence, const char *name);

/* Takes the string "null" for NULL if binary columns have empty cells, since Flink writes both. */
extern void htable_evidence_find_null_strings(HtableSample *sample);

/* Returns one of the values, of which there must be some, for a message. */
extern char *htable_evidence_example(const HtableEvidence *evidence);

/* In words, as "12 cells of 4 bytes, not text: binary integer or real?"; `noun` is singular. */
extern char *htable_sample_words(const HtableEvidence *evidence, const char *noun);

typedef struct HtableGuess
{
	const char *type;			/* in SQL */
	const char *options;		/* what else the column needs, each with a comma before it */
} HtableGuess;

/* text or bytea; with `types` 'guess' also integers; with 'detect' any type. */
extern HtableGuess htable_guess(const HtableEvidence *evidence, HtableImportTypes types);

/* ---- detect_maps.c: qualifiers that are data ---- */

/* These return HtableSampledColumns in order: those with a prefix, and those whose qualifiers are data. */
extern List *htable_family_columns(const HtableSample *sample, rc_bytes family, rc_bytes prefix);
extern List *htable_data_columns(const HtableSample *sample, const HtableSampledFamily *family);

/* Returns a prefix that tells the latter from the family's other columns, or an empty one. */
extern rc_bytes htable_data_prefix(const HtableSample *sample, const HtableSampledFamily *family, List *data);

/* ---- declare.c: from a sample to columns ---- */

typedef struct HtableDeclaredColumn
{
	const HtableSampledColumn *sampled;
	char	   *name;			/* of the SQL column; NULL: it is left out */
	const char *left_out;		/* why */
} HtableDeclaredColumn;

typedef struct HtableDeclaredMap
{
	char	   *name;
	HtableCellName cells;		/* The qualifier is a prefix. */
	HtableEvidence evidence;
} HtableDeclaredMap;

typedef struct HtableDeclaration
{
	const HtableSample *sample;
	HtableShape shape;
	HtableImportCase name_case;
	HtableImportTypes types;
	int			ncolumns;
	HtableDeclaredColumn *columns;	/* in the order of the sample */
	int			nleft_out;
	const HtableCellName *common;	/* a cell of the family that most columns are in; NULL: none */
	const HtableCellName *marker;	/* all that rows have besides their key; NULL: there is more, or nothing */
	const HtableCellName *row_marker;	/* a marker that all rows of the sample have; NULL: none */
	List	   *maps;			/* HtableDeclaredMap; their members are not among the columns */
	List	   *names;			/* The column names that have been chosen. */
	HtableEvidence values;		/* all cells, in shape cells */
} HtableDeclaration;

extern HtableDeclaration *htable_declare(const HtableSample *sample,
										 const HtableImportOptions *options);

/* `"name" type OPTIONS (...)`, of the key and of a column that is not left out, for any table. */
extern char *htable_declare_key(const HtableDeclaration *declaration);
extern char *htable_declare_key_part(const char *name, HtableGuess guess);
extern char *htable_declare_column(const HtableDeclaration *declaration, int i);

/* The whole CREATE FOREIGN TABLE command.  snapshot may be NULL. */
extern char *htable_declare_table(const HtableDeclaration *declaration, const char *name,
								  const char *table_name, const char *snapshot, const char *server_name);

/* Bytes as options write them that take escapes, and a qualifier as the option `column` does. */
extern char *htable_declare_bytes(rc_bytes bytes);
extern char *htable_declare_qualifier(rc_bytes qualifier);

/* "family:qualifier" as it may stand in a message. */
extern char *htable_declare_cell_name(const HtableCellName *name);

/* ---- detect_report.c ---- */

/* Comments on the columns of the new foreign table, and shows examples in a notice. */
extern void htable_report_detected(const HtableDeclaration *declaration, Oid relid);

#endif							/* HTABLE_SAMPLE_H */
