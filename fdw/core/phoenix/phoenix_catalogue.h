/*
 * phoenix_catalogue.h
 * Reads the descriptions of tables from Apache Phoenix's catalog, SYSTEM.CATALOG.
 *
 * All results are palloc'd, and names are in the database encoding.
 */
#ifndef HTABLE_CATALOGUE_H
#define HTABLE_CATALOGUE_H

#include "fdw/core/session/session.h"

/* Values of TABLE_TYPE.  It is 0 if the catalog has rows for a table but lacks the table's header row. */
#define HTABLE_PHOENIX_TABLE	'u'
#define HTABLE_PHOENIX_VIEW		'v'

/* VIEW_TYPE of a mapped view: a view over an HBase table that Phoenix did not create. */
#define HTABLE_PHOENIX_MAPPED	1

/* Values of INDEX_TYPE. */
#define HTABLE_PHOENIX_GLOBAL		1
#define HTABLE_PHOENIX_LOCAL		2
#define HTABLE_PHOENIX_UNCOVERED	3

/* Value of IMMUTABLE_STORAGE_SCHEME that stores all columns of a family in one cell. */
#define HTABLE_PHOENIX_ONE_CELL	2

/* DATA_TYPE of VARBINARY_ENCODED (PVarbinaryEncoded, since Phoenix 5.3), which escapes zero bytes. */
#define HTABLE_PHOENIX_VARBINARY_ENCODED	9000

typedef struct HtablePhoenixColumn
{
	char	   *name;
	char	   *family;			/* Column family; NULL for a row key column. */
	/* Qualifier of the column's cell; its encoded number if the family is stored in one cell. */
	rc_bytes	qualifier;
	int32		type_id;		/* DATA_TYPE: Phoenix's number for the column's type. */
	int			size;			/* COLUMN_SIZE (of the elements, for an array); -1 if not set. */
	int			digits;			/* DECIMAL_DIGITS; -1 if not set. */
	int			position;		/* ORDINAL_POSITION: the column's position in its table. */
	int			key_part;		/* KEY_SEQ: the column's position in the primary key, from 1. */
	bool		not_null;
	bool		descending;
	bool		row_timestamp;	/* Whether the value is the timestamp of the row's cells (ROW_TIMESTAMP). */
	char	   *default_value;	/* Default for rows that lack the cell; NULL if there is none. */
	int64		created;		/* Creation time: the timestamp of the DATA_TYPE cell in the catalog. */
	const char *broken;			/* Why the column's catalog row is invalid, or NULL. */
} HtablePhoenixColumn;

typedef struct HtablePhoenixTable
{
	rc_bytes	key;			/* Row key of the table's header row in the catalog. */
	int64		changed;		/* Newest timestamp of the table's catalog rows. */
	uint64		digest;			/* Hash of all the table's catalog rows. */
	char	   *schema;			/* Name of the Phoenix schema; "" for none. */
	char	   *name;
	char		kind;			/* TABLE_TYPE: whether it is a table, a view or an index. */
	int			view_type;		/* VIEW_TYPE; 0 if it is not a view. */
	char	   *condition;		/* Defining statement of a view that has one, or NULL. */
	int			salt_buckets;	/* Number of salt buckets; 0 if the table is not salted. */
	int			qualifier_bytes;	/* ENCODING_SCHEME: bytes per column number; 0 if qualifiers are names. */
	int			storage;		/* IMMUTABLE_STORAGE_SCHEME: one cell per column, or per family. */
	char	   *default_family;
	char	   *physical_name;	/* PHYSICAL_TABLE_NAME: the HBase table, if Phoenix records it separately; else NULL. */
	bool		namespace_mapped;	/* Whether the schema is mapped to an HBase namespace. */
	/* ROW_KEY_ORDER_OPTIMIZABLE: descending key parts of variable length are not in the form of Phoenix before 4.5. */
	bool		separates_by_order;
	bool		transactional;
	bool		multi_tenant;
	bool		immutable;
	bool		wal_disabled;
	int			index_type;		/* INDEX_TYPE.  The fields down to awaits_rebuild apply only to indexes. */
	char		index_state;
	bool		is_partial;
	bool		is_eventual;
	bool		awaits_rebuild; /* Whether the index waits for a rebuild: INDEX_DISABLE_TIMESTAMP is set. */
	char	   *ttl;			/* TTL (since Phoenix 5.3), as seconds or a condition; NULL if HBase's TTL applies. */
	bool		keeps_ended;	/* IS_STRICT_TTL is false: expired rows are visible until HBase removes them. */
	bool		view_ttl;		/* Whether a view has its own TTL (before Phoenix 5.3). */
	bool		transforming;	/* Whether Phoenix is also writing the rows into another table. */
	char	   *parent;			/* Parent of a view, as "schema.name"; otherwise NULL. */
	List	   *indexes;		/* Names of the table's indexes. */
	List	   *index_keys;		/* Catalog row keys (rc_bytes) of the table's own indexes. */
	List	   *view_keys;		/* Catalog row keys of the table's views, from SYSTEM.CHILD_LINK. */
	List	   *columns;		/* HtablePhoenixColumns, in the table's order. */
	List	   *excluded;		/* HtablePhoenixColumns of the parent that a view has dropped. */
	const char *broken;			/* Why the table's catalog rows are invalid, or NULL. */

	/* Set by htable_catalogue_resolve. */
	bool		resolved;
	struct HtablePhoenixTable *base;	/* Base table of a view; otherwise the table itself. */
	bool		mapped;			/* Whether the HBase table was created outside Phoenix. */
	char	   *hbase_name;		/* Name of the HBase table, in the form of the option table_name. */
	const char *marker_family;	/* Family of the marker cell that every row has; NULL if there is none. */
	/* Whether Phoenix gives rows written through this view another marker cell than the base table's. */
	bool		marks_otherwise;
	bool		adds_columns;	/* Whether this view has columns that the base table lacks. */

	/* Set in a base table by htable_phoenix_views_extend_key. */
	bool		knows_extending_views;
	List	   *extending_views;	/* The table's views that add columns to its row key. */
} HtablePhoenixTable;

typedef struct HtableCatalogue HtableCatalogue;

/*
 * Opens a cluster's catalog.  Returns NULL and sets *err if it does not exist (RC_TABLE_MISSING), is disabled, or the
 * user may not read it.  Other failures are raised.
 */
extern HtableCatalogue *htable_catalogue_open(HtableConnection *connection, rc_error *err);

/* Returns the tables, views and indexes of a schema ("" for none), sorted by name, except tenant-specific ones. */
extern List *htable_catalogue_schema(HtableCatalogue *catalogue, const char *schema);

/* Returns the tables of all schemas, with only those fields set that determine the name of the HBase table. */
extern List *htable_catalogue_names(HtableCatalogue *catalogue);

/*
 * Completes a table or view with its HBase table and with what a view inherits from its ancestors, in any schema.
 * Returns false if one of these descriptions is invalid.
 */
extern bool htable_catalogue_resolve(HtableCatalogue *catalogue, HtablePhoenixTable *table);

/* Returns the name of the HBase table that stores a table, an index or a mapped view. */
extern char *htable_catalogue_hbase_name(const HtablePhoenixTable *table);

/* Returns the table's schema-qualified name. */
extern char *htable_catalogue_full_name(const HtablePhoenixTable *table);

/*
 * Opens SYSTEM.CATALOG or SYSTEM:CATALOG without I/O.  Its reads raise no errors of HBase: the first failure is
 * stored in *failure, and later reads find nothing.
 */
extern HtableCatalogue *htable_catalogue_attach(HtableConnection *connection, bool in_namespace, int patience,
												rc_error *failure);
extern const char *htable_catalogue_name(bool in_namespace);

/* Returns the table with this catalog key, or NULL. */
extern HtablePhoenixTable *htable_catalogue_find(HtableCatalogue *catalogue, rc_bytes key);

/*
 * Returns the table or mapped view that is stored in an HBase table, or NULL.  If Phoenix has moved the table of that
 * name elsewhere, *moved_to gets the new HBase name.
 */
extern HtablePhoenixTable *htable_catalogue_stored_in(HtableCatalogue *catalogue, const char *table_name,
													  char **moved_to);
extern bool htable_catalogue_is_stored_in(const HtablePhoenixTable *table, const char *table_name);

/*
 * Returns all views of a table, of all tenants, schemas and depths.  The table must have been completed by
 * htable_catalogue_resolve, and the views are too.
 */
extern List *htable_catalogue_views(HtableCatalogue *catalogue, HtablePhoenixTable *table);

/* Returns whether the catalog has a trace of a dropped column.  Its delete markers last until a major compaction. */
extern bool htable_catalogue_had_column(HtableCatalogue *catalogue, const HtablePhoenixTable *table,
										rc_bytes family, rc_bytes name);

/* Stores RC_ACCESS_DENIED as the catalog's failure if it looks empty, as it does where HBase's ACLs filter cells. */
extern void htable_catalogue_check_visible(HtableCatalogue *catalogue);

/* Converts UTF-8 bytes to the database encoding, or escapes them if they cannot be converted. */
extern char *htable_import_text(rc_bytes bytes);

/* ---- layout.c ---- */

/* Returns the description of a column's Phoenix type (of the elements, for an array), or NULL for an unknown type. */
extern const rc_phoenix_info *htable_phoenix_type_of(const HtablePhoenixColumn *column, bool *is_array);

/* Does the row key have a descending part of variable length in the form of Phoenix before 4.5? */
extern bool htable_phoenix_has_old_key(const HtablePhoenixTable *table);

/*
 * Can the row keys of a resolved table or view go on after its last key column, because a view adds further ones?
 * The first call for a base table reads its views, including those of tenants and of other schemas.
 */
extern bool htable_phoenix_views_extend_key(HtableCatalogue *catalogue, const HtablePhoenixTable *table);

/* Returns the column's 1-based position in the cell that stores its whole family, or 0 if its number is malformed. */
extern int	htable_phoenix_element(const HtablePhoenixTable *table, const HtablePhoenixColumn *column);

/* Returns the marker cell of a resolved table, whose marker_family must not be NULL. */
extern rc_column htable_phoenix_marker_cell(const HtablePhoenixTable *table);

/* Results of htable_phoenix_ttl other than a number of seconds. */
#define HTABLE_PHOENIX_TTL_IN_HBASE	(-1)	/* The HBase table's own TTL applies. */
#define HTABLE_PHOENIX_TTL_OTHER	(-2)	/* The TTL is a condition, or belongs to a view. */

/* Returns the TTL of a resolved table in seconds, 0 for none, or one of HTABLE_PHOENIX_TTL_*. */
extern int	htable_phoenix_ttl(const HtablePhoenixTable *table);

/* ---- phoenix_default.c ---- */

/* Does the column have a default other than NULL? */
extern bool htable_phoenix_has_default(const HtablePhoenixColumn *column);

/*
 * Returns the column's default in the text form of its SQL type, and in *bytes encoded as a cell value.  Returns NULL
 * unless the default is a literal that the type represents exactly.
 */
extern char *htable_phoenix_default(const HtablePhoenixColumn *column, const rc_phoenix_info *info, Oid typid,
									int32 typmod, rc_bytes *bytes);

#endif							/* HTABLE_CATALOGUE_H */
