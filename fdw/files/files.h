/*
 * files.h
 *		Foreign tables with the option "path" show the records of JSON, CSV and Avro files.
 *
 * They share only the storage connection and the text codecs with the tables of HBase, and have their own callbacks:
 * file_plan.c and file_scan.c.  Read file_rows.c first.  It takes files from file_list.c and gives each to the reader
 * of its format, which gets bytes from file_stream.c or text from file_text.c, and Datums from file_values.c.
 *
 * All text here is UTF-8 until it becomes a Datum or a part of a message.
 */
#ifndef HTABLE_FILES_H
#define HTABLE_FILES_H

#include "fdw/session/session.h"

#include <locale.h>

#include "access/parallel.h"

/* ---- file_fields.c: which field a column shows ---- */

#define HTABLE_FIELD_ABSENT		(-1)
#define HTABLE_FIELD_AMBIGUOUS	(-2)

/* Returns the locale C.UTF-8, or 0 if the system lacks it. */
extern locale_t htable_unicode_locale(void);
extern bool htable_same_but_for_case(rc_bytes a, rc_bytes b);

/* A scan remembers the names of at most so many fields that no column shows. */
#define HTABLE_MOST_UNUSED		1024

typedef struct HtableFileCensus HtableFileCensus;

/* Hash table of the names that columns or attributes want.  Names that are equal but for letter case form a group. */
typedef struct HtableFieldIndex
{
	int			n;
	struct HtableWantedName *wanted;
	int		   *slots;			/* First name of each group, or -1. */
	uint32		mask;
	int		   *inexact;		/* Groups for which the current record has a name in another case. */

	/* Facts about the open file, for file_census.c. */
	HtableFileCensus *census;
	int			first_tally;
	bool		has_records;
	bool		has_match;
	bool		has_unused;
	bool	   *had;
	uint32		unused[HTABLE_MOST_UNUSED / 32];
} HtableFieldIndex;

extern HtableFieldIndex *htable_fields_index(const rc_bytes *wanted, int n);

/* Sets sources[i] to the place of wanted[i] among the names that are present, or to HTABLE_FIELD_ABSENT or _AMBIGUOUS. */
extern void htable_fields_match(HtableFieldIndex *index, const rc_bytes *present, int npresent, int *sources);

/* Returns a list of names for a message. */
extern char *htable_fields_show(const rc_bytes *names, int n);

/* Reports HTABLE_FIELD_AMBIGUOUS as htable_file_fault does. */
extern bool htable_fields_ambiguous(rc_bytes wanted, HtableBadValue *bad);

/* ---- file_values.c: text -> Datums ---- */

typedef enum HtableFileTypeKind
{
	HTABLE_FILE_STRING,
	HTABLE_FILE_INTEGER,
	HTABLE_FILE_FRACTION,		/* This is numeric, real or double precision. */
	HTABLE_FILE_DATE,			/* This is a date or a timestamp. */
	HTABLE_FILE_BYTEA,
	HTABLE_FILE_JSON_TYPE,
	HTABLE_FILE_ARRAY,
	HTABLE_FILE_COMPOSITE,
	HTABLE_FILE_OTHER
} HtableFileTypeKind;

/* This is the type of a column, or of a part of its values. */
typedef struct HtableFileType
{
	HtableFileTypeKind kind;
	Oid			base;			/* This is the type itself, or the base type of a domain. */
	int32		base_typmod;
	HtableCodec *codec;			/* It has the encoding "text". */
	const HtableFileOptions *options;

	/* An array has one part, and a composite type one for each attribute.  That of a dropped attribute is NULL. */
	struct HtableFileType **parts;
	rc_bytes   *part_names;
	TupleDesc	desc;
	HtableFieldIndex *index;

	HtableCodec *with_zone;		/* For time and timestamp, the codec of the type with a zone; otherwise NULL. */
	bool		may_drop;		/* Whether the input function may drop a date, a time or a zone, also of a part. */
	bool		has_warned;
} HtableFileType;

/* This says who has spelled a value, and so whether the options for people's spelling apply. */
typedef enum HtableSpelling
{
	HTABLE_SPELLED_BY_ANYONE,	/* This is a field of CSV, or a string of JSON or Avro. */
	HTABLE_SPELLED_AS_NUMBER,	/* A program has written it with a decimal point. */
	HTABLE_SPELLED_AS_POSTGRES	/* This is the text form of a value of PostgreSQL. */
} HtableSpelling;

extern HtableFileType *htable_file_type(Oid typid, int32 typmod, const HtableFileOptions *options, const char *column_name);

/* Fills *bad and returns false, or raises the error with its hint if `bad` is NULL.  The hint may be NULL. */
extern bool htable_file_fault(HtableBadValue *bad, int sqlerrcode, const char *hint, const char *message);

/* Returns the beginning of some text in a form that may stand in a message. */
extern char *htable_file_show(rc_bytes text);

/* This and the next report a bad value as htable_file_fault does. */
extern bool htable_file_value(HtableFileType *type, rc_bytes text, HtableSpelling spelling, NullableDatum *value, HtableBadValue *bad);

/* An element or attribute may be NULL only if its domain allows that. */
static inline bool
htable_file_check_part(HtableFileType *type, NullableDatum value, HtableBadValue *bad)
{
	return !value.isnull || htable_codec_check_null(type->codec, bad);
}

/* ---- json_values.c: JSON -> Datums ---- */

/* The text must be one valid JSON value, without white space around it. */
extern bool htable_json_value(HtableFileType *type, rc_bytes json, NullableDatum *value, HtableBadValue *bad);

/* These are the members of an object, or the items of an array.  The arrays are reused, and grow in their memory context. */
typedef struct HtableJsonParts
{
	int			n;
	int			room;
	rc_bytes   *names;			/* Their escapes are resolved. */
	rc_bytes   *values;
} HtableJsonParts;

extern void htable_json_parts_init(HtableJsonParts *parts);

/* Checks that the text is one JSON value, and finds its parts.  *ends_early tells that the fault is the text's end. */
extern bool htable_json_split(rc_bytes json, HtableJsonParts *parts, bool *ends_early, HtableBadValue *bad);

/* Returns the content of a valid JSON string. */
extern bool htable_json_string(rc_bytes json, rc_bytes *text, HtableBadValue *bad);

/* ---- file_table.c: what a table declares ---- */

typedef enum HtableFileColumnKind
{
	HTABLE_COLUMN_FILE,			/* This and the next two are known without opening the file. */
	HTABLE_COLUMN_SIZE,
	HTABLE_COLUMN_MODIFIED,
	HTABLE_COLUMN_NUMBER,
	HTABLE_COLUMN_LINE,
	HTABLE_COLUMN_RECORD,
	HTABLE_COLUMN_ERROR,
	HTABLE_COLUMN_FIELD
} HtableFileColumnKind;

typedef struct HtableFileColumn
{
	const char *name;
	int			index;			/* This is its place in a slot. */
	HtableFileColumnKind kind;
	HtableFileType *type;
	const HtableColumnOptions *options;
	bool		wanted;			/* The query needs its values. */
	bool		tolerant;		/* A bad value becomes NULL. */
	bool		not_null;
	bool		is_generated;
	bool		prunes;			/* The scan has skipped directories by its values. */
} HtableFileColumn;

typedef struct HtableFileTable
{
	Relation	rel;			/* It is NULL for the sample of IMPORT FOREIGN SCHEMA. */
	Oid			serverid;
	const HtableFileOptions *options;
	HtableFileColumn *fields;	/* These columns show fields. */
	rc_bytes   *field_names;
	int			nfields;
	HtableFileColumn *specials;
	int			nspecials;
	HtableFileColumn *record;	/* This is a wanted column that shows ":record", or NULL. */
	bool		shows_errors;	/* The query names a column ":error", so it needs no warning. */
	bool		tolerates;		/* The table or one of its columns has on_bad_value 'null'. */
} HtableFileTable;

/* Returns the declaration with all columns wanted.  Errors: HV004 for a column's type, HV024 for its options. */
extern HtableFileTable *htable_file_table(Relation rel);

/* Narrows the wanted columns to these places in a slot, unless ":error" is among them.  The query names some of them. */
extern void htable_file_table_want(HtableFileTable *table, const List *indexes, const List *named);

#define HTABLE_HIVE_HINT	"For Hive's text, set the options header 'off', delimiter E'\\x01', null '\\N' and quote ''."

/* ---- file_census.c: columns whose fields the records lack ---- */

extern HtableFileCensus *htable_census(const HtableFileTable *table, HtableFieldIndex *index);

/* These note that the open file has a value for a wanted name, or a field that nothing wants. */
extern void htable_census_had(HtableFieldIndex *index, int place);
extern void htable_census_unused(HtableFieldIndex *index, rc_bytes name, uint32 hash);

/* Raises 22P04 if the open file has had fields, but none for a column.  A table that tolerates bad values warns, once. */
extern void htable_census_check_file(HtableFieldIndex *index);

/* `is_whole` tells that the file was read to its end. */
extern void htable_census_end_file(HtableFileCensus *census, bool is_whole);
extern void htable_census_report(const HtableFileCensus *census);

/* Goes on in so many bytes of shared memory, or with NULL in private memory.  Only the leader takes the facts along. */
extern Size htable_census_size(const HtableFileCensus *census);
extern void htable_census_share(HtableFileCensus *census, void *memory);

/* ---- file_storage.c: the connection, and waiting for its transfers ---- */

typedef struct HtableFileStorage
{
	HtableConnection *connection;
	Oid			serverid;
	Oid			userid;
	char	   *local_root;		/* This is the real path of a local storage's directory, and otherwise NULL. */
	Size		record_limit;	/* A record, or a block of Avro, has at most so many bytes. */
	rc_traffic	traffic;
	dlist_head	handles;
	MemoryContextCallback at_end;
} HtableFileStorage;

/* This is an open file with its transfer. */
typedef struct HtableFileHandle
{
	dlist_node	node;
	rc_file    *file;
	rc_transfer *transfer;
	HtableFileStorage *storage;
	MemoryContextCallback at_end;
} HtableFileHandle;

/* The connection ends with the current memory context. */
extern HtableFileStorage *htable_file_storage(Oid serverid, Oid userid);

/* The handle is closed at the latest with the current memory context.  It raises 42501 if a symbolic link leads out of the storage. */
extern HtableFileHandle *htable_file_open(HtableFileStorage *storage, const char *path);
extern void htable_file_close(HtableFileHandle *handle);

/* Makes a transfer that has just been begun the handle's, and closes the one before. */
extern void htable_file_begin(HtableFileHandle *handle, rc_transfer *transfer);
extern rc_status htable_file_await(HtableFileHandle *handle, rc_error *err);

/* ---- file_list.c: the files of a path ---- */

typedef struct HtableFileEntry
{
	const char *path;			/* It is relative to the storage. */
	uint64		size;
	int64		modified;		/* This is in ms since 1970. */
} HtableFileEntry;

/*
 * Returns the HtableFileEntry of each file of a path, in the order of the bytes of their paths.  All calls
 * with the same `statement`, which may be NULL, see a directory as the first has seen it.
 */
extern List *htable_file_list(HtableFileStorage *storage, const char *path, EState *statement);

/* ---- file_stream.c: the bytes of a file, decompressed ---- */

typedef struct HtableFileStream HtableFileStream;

/* The stream lives in the current memory context, which must be the storage's or lie below it. */
extern HtableFileStream *htable_stream_open(HtableFileStorage *storage, const HtableFileEntry *entry);

/* Returns the next bytes, which are valid until the next call, or none at the end.  It checks for interrupts. */
extern rc_bytes htable_stream_next(HtableFileStream *stream);

/* Returns how many of the stored bytes have been taken. */
extern uint64 htable_stream_position(const HtableFileStream *stream);
extern void htable_stream_close(HtableFileStream *stream);

/* ---- file_magic.c ---- */

/* Returns the compression of a file that begins so.  It raises an error for a codec that is not read. */
extern rc_compression htable_file_compression(rc_bytes head, const char *path);

/* Raises 22P04 if a file that begins with these bytes has a known format other than text. */
extern void htable_stream_refuse_binary(rc_bytes head);

/* ---- file_rows.c: files -> rows ---- */

/* This is the file that is being read. */
typedef struct HtableFileRead
{
	const HtableFileTable *table;
	HtableFileStorage *storage;
	const HtableFileEntry *entry;
	HtableFileStream *stream;
	MemoryContext context;		/* It ends with the file. */
	MemoryContext scan_context;
	HtableFieldIndex *index;	/* Index of table->field_names. */
	bool		doubted_quotes; /* Whether the scan has warned that the option "quote" may be missing. */
	bool		doubted_null;
	bool		doubted_position;

	/* The CSV record for IMPORT FOREIGN SCHEMA.  `names` is NULL without a header; a NULL field has no data. */
	int			ntexts;
	rc_bytes   *names;
	rc_bytes   *texts;

	/* For partition directories. */
	bool	   *in_path;		/* By place in table->fields: a directory has the column's name. */
	bool	   *in_record;		/* By place in a slot: the record has the wanted column's field, even if it is null. */
	List	   *supplies;

	/* Errors name these.  The reader counts the records, and sets the line if the format has lines. */
	int64		number;
	int64		line;
	const HtableFileColumn *column;

	/* This is the row.  The reader sets `record` at least if table->record is not NULL. */
	Datum	   *values;
	bool	   *nulls;
	rc_bytes	record;
	char	   *error;			/* This is the first fault of the record that was tolerated. */
} HtableFileRead;

typedef struct HtableFileReader
{
	/* Begins a file, with read->context as the current memory context, and returns the reader's state. */
	void	   *(*begin) (HtableFileRead *read);

	/*
	 * Sets the wanted fields that the next record has, or returns false at the end of the file.  The current memory
	 * context ends with the row.
	 */
	bool		(*next) (HtableFileRead *read, void *state);
} HtableFileReader;

extern const HtableFileReader htable_json_reader, htable_csv_reader, htable_avro_reader;

/* Begins the conversion of a column's value, and returns the argument `bad` for it: `room`, or NULL. */
static inline HtableBadValue *
htable_file_converts(HtableFileRead *read, const HtableFileColumn *column, HtableBadValue *room)
{
	read->column = column;
	read->in_record[column->index] = true;
	return column->tolerant ? room : NULL;
}

/* Notes a fault of the record, or of read->column, that on_bad_value tolerates. */
extern void htable_file_tolerate(HtableFileRead *read, const HtableBadValue *bad);

/* Ends that conversion with its outcome. */
static inline void
htable_file_converted(HtableFileRead *read, bool good, const NullableDatum *value, const HtableBadValue *bad)
{
	if (likely(good))
	{
		read->values[read->column->index] = value->value;
		read->nulls[read->column->index] = value->isnull;
	}
	else
		htable_file_tolerate(read, bad);
	read->column = NULL;
}

/* Raises a fault of the whole record, or notes it if the table tolerates bad records.  The hint may be NULL. */
extern void htable_file_bad_record(HtableFileRead *read, int sqlerrcode, const char *hint, const char *message);

/* These raise 22P04 for a file that ends too early, and 54000 for a record or block above the limit. */
extern void htable_file_cut_short(const char *detail) pg_attribute_noreturn();
extern void htable_file_too_large(const HtableFileRead *read, const char *what) pg_attribute_noreturn();

typedef struct HtableFileRows HtableFileRows;

/* The result lives in the current memory context, which must be the storage's. */
extern HtableFileRows *htable_file_rows(const HtableFileTable *table, HtableFileStorage *storage);

/* Sets only the columns that are known without opening the file; the others are NULL. */
extern void htable_file_rows_describe(HtableFileRows *rows, const HtableFileEntry *entry, Datum *values, bool *nulls);

/* Goes on to another file, or with NULL closes the one that is open.  The process title shows its place among all. */
extern void htable_file_rows_open(HtableFileRows *rows, const HtableFileEntry *entry, int place, int count);

/* Makes the next row of the open file in the current memory context, or returns false. */
extern bool htable_file_rows_next(HtableFileRows *rows, Datum *values, bool *nulls);

/* Returns the file that is being read, and how many of its stored bytes have been taken. */
extern const HtableFileRead *htable_file_rows_read(const HtableFileRows *rows, uint64 *position);

extern HtableFileCensus *htable_file_rows_census(const HtableFileRows *rows);

/* Closes the file, and warns if bad values or absent fields were read as NULL unseen. */
extern void htable_file_rows_end(HtableFileRows *rows);

/* ---- file_text.c: the text of a file ---- */

/* The text from `at` to `end` has not been taken yet.  It is valid UTF-8, and only *end is a zero byte. */
typedef struct HtableFileText
{
	char	   *at;
	char	   *end;
	int64		line;			/* The text at `at` is in this line. */
} HtableFileText;

/* Opens the stream as text, behind its byte-order mark and the lines of the option skip_lines. */
extern HtableFileText *htable_text_open(HtableFileRead *read);

/* Appends more text, or returns false at the end.  The text moves, so hold offsets from `at` instead of pointers. */
extern bool htable_text_more(HtableFileText *text);

/* Returns the character at an offset from `at`, or a zero byte if the file ends before. */
static inline char
htable_text_peek(HtableFileText *text, Size offset)
{
	while (unlikely(text->at + offset >= text->end))
	{
		if (!htable_text_more(text))
			return '\0';
	}
	return text->at[offset];
}

/* Returns the offset of the first of these characters from an offset on, or that of the end of the file. */
extern Size htable_text_find(HtableFileText *text, Size offset, const char *characters);

/* Takes so many bytes, and counts the line ends among them.  The result is valid until more text is read. */
extern rc_bytes htable_text_take(HtableFileText *text, Size len);

/* Does the same for bytes without a line end, and also takes the one that follows.  *ended tells that there is one. */
extern rc_bytes htable_text_take_line(HtableFileText *text, Size len, bool *ended);

/* Counts the line ends before `end`, whose byte must be readable. */
extern int64 htable_text_count_lines(const char *at, const char *end);

/* ---- read_avro.c, for IMPORT FOREIGN SCHEMA ---- */

typedef struct HtableFileField
{
	rc_bytes	name;
	Oid			typid;			/* It is InvalidOid if all values are null. */
	int32		typmod;
	bool		is_partition;
} HtableFileField;

/* These return the HtableFileField that suits each field: of the schema in a file's header, or of a schema's text. */
extern List *htable_avro_file_fields(HtableFileRead *read);
extern List *htable_avro_schema_fields(rc_bytes schema);

/* ---- file_plan.c, file_scan.c, file_analyze.c, file_import.c: the callbacks ---- */

/* A scan has these callbacks in place of the wrapper's, from the first one that is called on. */
extern FdwRoutine htable_file_routine;

extern bool htable_files_are_parallel_safe(PlannerInfo *root, Oid relid);
extern void htable_files_rel_size(PlannerInfo *root, RelOptInfo *rel, Oid relid);
extern void htable_files_paths(PlannerInfo *root, RelOptInfo *rel, Oid relid);
extern ForeignScan *htable_files_plan(PlannerInfo *root, RelOptInfo *rel, Oid relid, ForeignPath *path, List *tlist,
									  List *clauses, Plan *outer_plan);

/* Before PostgreSQL 17, a query that tolerates bad values must run without workers, since it needs subtransactions. */
extern bool htable_files_forbid_workers(const EState *estate);
extern void htable_files_begin(ForeignScanState *node, int eflags);
extern bool htable_files_analyze(Relation rel, AcquireSampleRowsFunc *sample, BlockNumber *pages);
extern List *htable_files_import(ImportForeignSchemaStmt *statement, Oid serverid);

#endif							/* HTABLE_FILES_H */
