/*
 * phoenix_catalogue.h
 *		What Apache Phoenix's catalogue, SYSTEM.CATALOG, says of its tables.
 *
 * All is palloc'd, names are text of the database.
 */
#ifndef HTABLE_CATALOGUE_H
#define HTABLE_CATALOGUE_H

#include "fdw/session/session.h"

/* TABLE_TYPE; 0 where the catalogue has rows of a table but not its own. */
#define HTABLE_PHOENIX_TABLE	'u'
#define HTABLE_PHOENIX_VIEW		'v'

/* VIEW_TYPE of a view that describes a table which Phoenix did not make. */
#define HTABLE_PHOENIX_MAPPED	1

/* Values of INDEX_TYPE. */
#define HTABLE_PHOENIX_GLOBAL		1
#define HTABLE_PHOENIX_LOCAL		2
#define HTABLE_PHOENIX_UNCOVERED	3

/* IMMUTABLE_STORAGE_SCHEME where all columns of a family are in one cell. */
#define HTABLE_PHOENIX_ONE_CELL	2

typedef struct HtablePhoenixColumn
{
	char	   *name;
	char	   *family;			/* NULL: a part of the row key */
	rc_bytes	qualifier;		/* of its cell, or the column's number where a cell holds all */
	int32		type_id;		/* DATA_TYPE */
	int			size;			/* COLUMN_SIZE, of an array its elements'; -1: none */
	int			digits;			/* DECIMAL_DIGITS; -1: none */
	int			position;		/* ORDINAL_POSITION */
	int			key_part;		/* KEY_SEQ, from 1 */
	bool		not_null;
	bool		descending;
	bool		row_timestamp;	/* its value is the time of the row's cells */
	char	   *default_value;	/* what a row without the cell has; NULL: NULL */
	int64		created;		/* Timestamp of its DATA_TYPE. */
	const char *broken;			/* why its row in the catalogue makes no sense, or NULL */
} HtablePhoenixColumn;

typedef struct HtablePhoenixTable
{
	rc_bytes	key;			/* Row key of its header in the catalog. */
	int64		changed;		/* Newest timestamp of its rows there. */
	uint64		digest;			/* Hash of all its rows there. */
	char	   *schema;			/* "" for none */
	char	   *name;
	char		kind;			/* TABLE_TYPE */
	int			view_type;		/* 0: no view */
	char	   *condition;		/* the statement of a view that has one, or NULL */
	int			salt_buckets;	/* 0: none */
	int			qualifier_bytes;	/* ENCODING_SCHEME; 0: columns are named as in SQL */
	int			storage;		/* IMMUTABLE_STORAGE_SCHEME */
	char	   *default_family;
	char	   *physical_name;	/* PHYSICAL_TABLE_NAME, or NULL */
	bool		namespace_mapped;	/* HBase's namespace is the schema */
	bool		separates_by_order;	/* ROW_KEY_ORDER_OPTIMIZABLE */
	bool		transactional;
	bool		multi_tenant;
	bool		immutable;
	bool		wal_disabled;
	int			index_type;		/* This and the next four describe an index. */
	char		index_state;
	bool		is_partial;
	bool		is_eventual;
	bool		awaits_rebuild; /* INDEX_DISABLE_TIMESTAMP is set. */
	char	   *ttl;			/* TTL (from Phoenix 5.3 on): seconds, or a condition; NULL: HBase has it */
	bool		keeps_ended;	/* rows older than that show until HBase removes them */
	bool		view_ttl;		/* a view's rows end by a TTL of its own (before 5.3) */
	bool		transforming;	/* Phoenix writes it into another table, too */
	char	   *parent;			/* of a view: "schema.name"; NULL: none */
	List	   *indexes;		/* names */
	List	   *index_keys;		/* Catalog keys (rc_bytes) of its own indexes. */
	List	   *view_keys;		/* Those of its views, in SYSTEM.CHILD_LINK. */
	List	   *columns;		/* HtablePhoenixColumn, in their order */
	List	   *excluded;		/* likewise: the parent's columns that a view dropped */
	const char *broken;			/* why its rows make no sense, or NULL */

	/* since htable_catalogue_resolve */
	bool		resolved;
	const struct HtablePhoenixTable *base;	/* The table under a view, or itself. */
	bool		mapped;			/* Phoenix did not make the HBase table */
	char	   *hbase_name;		/* as the option table_name wants it */
	const char *marker_family;	/* of the cell that every row has; NULL: there is none */
	bool		marks_otherwise;	/* but for rows that are written through this view */
} HtablePhoenixTable;

typedef struct HtableCatalogue HtableCatalogue;

/*
 * The catalogue of a cluster; NULL and *err: there is none (RC_TABLE_MISSING),
 * or HBase does not let the user read it, or it is disabled.  Others are raised.
 */
extern HtableCatalogue *htable_catalogue_open(HtableConnection *connection, rc_error *err);

/*
 * All that a schema ("" for none) has, in the order of names: tables, views,
 * indexes.  Those of single tenants are not among them.
 */
extern List *htable_catalogue_schema(HtableCatalogue *catalogue, const char *schema);

/* Of all schemas, but only what the name of the HBase table depends on. */
extern List *htable_catalogue_names(HtableCatalogue *catalogue);

/*
 * Completes a table or view: its HBase table, what a view has of the tables
 * that it is made of, wherever these are.  False: something of it is broken.
 */
extern bool htable_catalogue_resolve(HtableCatalogue *catalogue, HtablePhoenixTable *table);

/* The HBase table that a table, an index or a mapped view is. */
extern char *htable_catalogue_hbase_name(const HtablePhoenixTable *table);

/* Returns the name with its schema. */
extern char *htable_catalogue_full_name(const HtablePhoenixTable *table);

/*
 * Opens SYSTEM.CATALOG or SYSTEM:CATALOG without I/O.  Its reads raise no errors of HBase: the first failure is
 * stored in *failure, and later reads find nothing.
 */
extern HtableCatalogue *htable_catalogue_attach(HtableConnection *connection, bool in_namespace, int patience, rc_error *failure);
extern const char *htable_catalogue_name(bool in_namespace);

/* Returns the table with this catalog key, or NULL. */
extern HtablePhoenixTable *htable_catalogue_find(HtableCatalogue *catalogue, rc_bytes key);

/*
 * Returns the table or mapped view that is stored in an HBase table, or NULL.  If Phoenix has moved the table of that
 * name elsewhere, *moved_to gets the new HBase name.
 */
extern HtablePhoenixTable *htable_catalogue_stored_in(HtableCatalogue *catalogue, const char *table_name, char **moved_to);
extern bool htable_catalogue_is_stored_in(const HtablePhoenixTable *table, const char *table_name);

/* Returns the resolved views of a resolved table, of all tenants, schemas and depths. */
extern List *htable_catalogue_views(HtableCatalogue *catalogue, HtablePhoenixTable *table);

/* Does the catalog still have a trace of this column?  The delete markers last until a major compaction. */
extern bool htable_catalogue_had_column(HtableCatalogue *catalogue, const HtablePhoenixTable *table, rc_bytes family, rc_bytes name);

/* Sets the failure RC_ACCESS_DENIED if the catalog looks empty, as it does where HBase's ACLs filter cells. */
extern void htable_catalogue_check_visible(HtableCatalogue *catalogue);

/* Returns UTF-8 bytes as text of the database, or with escapes if they are no text here. */
extern char *htable_import_text(rc_bytes bytes);

/* ---- layout.c ---- */

/* Returns NULL for an unknown type. */
extern const rc_phoenix_info *htable_phoenix_type_of(const HtablePhoenixColumn *column, bool *is_array);

/* Does the row key have a descending part of variable length in the form of Phoenix before 4.5? */
extern bool htable_phoenix_has_old_key(const HtablePhoenixTable *table);

/* Returns the column's position from 1 in the cell that holds its whole family, or 0 if its number is malformed. */
extern int	htable_phoenix_element(const HtablePhoenixTable *table, const HtablePhoenixColumn *column);

/* Results of the next function besides seconds. */
#define HTABLE_PHOENIX_TTL_IN_HBASE	(-1)
#define HTABLE_PHOENIX_TTL_OTHER	(-2)	/* A condition, or a view's own. */

/* Returns how long the rows of a resolved table live; 0 means forever. */
extern int	htable_phoenix_ttl(const HtablePhoenixTable *table);

/* ---- phoenix_default.c ---- */

/* Does the column have a default other than NULL? */
extern bool htable_phoenix_has_default(const HtablePhoenixColumn *column);

/*
 * Returns the column's default in the text form of its SQL type, and in *bytes as a cell would hold it.
 * It returns NULL unless the default is a literal that the type holds exactly.
 */
extern char *htable_phoenix_default(const HtablePhoenixColumn *column, const rc_phoenix_info *info, Oid typid, int32 typmod,
									rc_bytes *bytes);

#endif							/* HTABLE_CATALOGUE_H */
