/*
 * table.h
 *		Reads what a foreign table declares: its columns, its row key and its maps.
 *
 * An HtableMapping says which HBase cell each column shows, with which codec, and which parts make up the row key.
 * Read mapping.c first, then mapping_cache.c and rowkey.c.
 */
#ifndef HTABLE_TABLE_H
#define HTABLE_TABLE_H

#include "fdw/core/codec/codec.h"

#include "catalog/partition.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_trigger.h"
#include "utils/lsyscache.h"

/* ---- mapping.c: what a foreign table declares ---- */

typedef enum HtableColumnKind
{
	HTABLE_COLUMN_KEY,
	HTABLE_COLUMN_CELL,			/* One cell, declared as family:qualifier. */
	HTABLE_COLUMN_MAP,			/* A json object of all cells in family: or family:prefix*. */
	HTABLE_COLUMN_TIMESTAMP,
	HTABLE_COLUMN_AS_OF,		/* The point in time to read, which is a parameter of the scan. */
	HTABLE_COLUMN_TTL,			/* The time to live of written cells; reads as NULL. */

	/* In a table of shape "cells", these kinds show the components of a cell. */
	HTABLE_COLUMN_FAMILY,
	HTABLE_COLUMN_QUALIFIER,
	HTABLE_COLUMN_VALUE,
	HTABLE_COLUMN_TYPE
} HtableColumnKind;

typedef struct HtableColumn
{
	AttrNumber	attnum;
	char	   *name;			/* Name of the SQL column. */
	HtableColumnKind kind;
	Oid			typid;
	int32		typmod;
	Oid			collation;
	bool		not_null;
	bool		generated;		/* The column is a stored generated column. */
	bool		derived;		/* The column has the option "derived". */
	rc_bytes	family;			/* Column family of a cell or map, in UTF-8 as HBase has it. */
	rc_bytes	qualifier;		/* Qualifier of a cell; for a map the qualifier prefix, which may be empty. */
	int			element;		/* Number within a packed cell, or 0. */
	int			position;		/* Byte offset of the element in every row's cell, or 0. */
	AttrNumber	packed_with;	/* For an element, the first column that is an element of the same cell; else 0. */
	HtableMapEncoding map_encoding;
	int			nkeys;			/* Number of map members in `keys` that the query uses; -1 means all. */
	rc_bytes   *keys;
	const struct HtableColumn *map;	/* Map of which this column is a member, or NULL. */
	char	   *key;			/* Name of the member, if `map` is set. */
	HtableOnBad on_bad;			/* HTABLE_ON_BAD_ERROR or HTABLE_ON_BAD_NULL. */
	rc_bytes	missing;		/* Bytes assumed for rows that lack the cell; data is NULL if there are none. */
	bool		may_be_dead;	/* With the option row_ttl, the cell may belong to an expired row. */
	bool		is_read_by_name;	/* A qualifier whose values a read can name as columns of its one family. */
	bool		never_mob;		/* In this scan, filters see the real values, and never MOB references. */
	HtableCodec *codec;			/* NULL for maps, :timestamp, :as_of and :type. */
	int			part;			/* Index of a key column in mapping->keys. */
} HtableColumn;

/* How the end of a row key part is found. */
typedef enum HtablePartEnd
{
	HTABLE_PART_REST,			/* The part is the rest of the key. */
	HTABLE_PART_WIDTH,			/* The part has exactly `length` bytes. */
	HTABLE_PART_PADDED,			/* The part has `length` bytes, and is padded with zero bytes. */
	HTABLE_PART_TERMINATED,		/* The part ends where the first terminator begins. */
	HTABLE_PART_ORDERED,		/* The part is OrderedBytes, which are self-delimiting. */
	HTABLE_PART_PHOENIX,		/* The part ends at Phoenix's separator, or with the key. */
	HTABLE_PART_PREFIXED		/* The part is preceded by its length. */
} HtablePartEnd;

/* Value that is written to the row_marker cell, the same as in Phoenix's empty column. */
#define HTABLE_MARKER_VALUE	'x'

/* The first byte of a key part with has_null_flag. */
#define HTABLE_FLAG_VALUE	"\1"
#define HTABLE_FLAG_NULL	"\2"

/* A part of the row key: the bytes of one column, and the literal bytes that follow it. */
typedef struct HtableKeyPart
{
	HtableColumn *column;
	HtablePartEnd end;
	int			length;
	HtableLengthPrefix length_prefix;
	rc_bytes	terminator;		/* Literal bytes after the value; may be empty. */
	bool		nullable;		/* The part can hold the null of OrderedBytes, or of Phoenix. */
	bool		has_null_flag;	/* In an index entry: a leading byte says whether a value follows. */
	bool		keeps_order;	/* The terminator's bytes sort below all others. */
	bool		last;
	bool		may_be_empty;	/* The part may have no bytes, as Phoenix's NULL or an empty rest of the key. */
	bool		cuts;			/* A key may end here, since all later parts may be empty. */
	/* In a Phoenix index key: the fixed-width column that this DECIMAL or VARCHAR part stands for, or NULL. */
	HtableColumn *narrow;
	List	   *cell_inputs;	/* Numbers of the columns outside the key from which the part is generated. */
	bool		is_derived;		/* The option "derived" applies, so that these columns are sources. */
} HtableKeyPart;

typedef struct HtableMapping
{
	Oid			relid;
	Oid			serverid;
	char	   *relname;		/* Name of the foreign table. */
	HtableTableOptions *options;	/* Resolved options, owned by the mapping. */
	char	   *table_name;		/* HBase table, as "table" or "namespace:table" in UTF-8. */
	int			natts;
	HtableColumn **columns;		/* For loops; htable_mapping_column finds one by its attribute number. */
	int			nmembers;		/* Number of map members that predicates test, appended to `columns`. */
	HtableKeyPart *keys;		/* The ':key' columns, in the order of the row key. */
	int			nkeys;
	int			nsources;		/* Number of the sources of derived parts, which follow in `keys`. */
	rc_bytes	key_prefix;		/* Bytes with which every row key of the table begins; may be empty. */
	HtableColumn *timestamp;	/* Columns for :timestamp, :as_of and :ttl; each is NULL if not declared. */
	HtableColumn *as_of;
	HtableColumn *ttl;
	int64		as_of_option;	/* The option as_of in ms since 1970, or -1. */
	HtableColumn *family;		/* Columns for family, qualifier and type in shape "cells"; NULL if not declared. */
	HtableColumn *qualifier;
	HtableColumn *type;
	rc_bytes   *families;		/* Declared families, sorted and unique; if there are none, all are read. */
	int			nfamilies;
	bool		has_missing;	/* A column has the option `missing`. */
	bool		has_mvcc;		/* The option "mvcc" is on, and applies to the table. */
	bool		is_packed;		/* A column is an element in another encoding than Phoenix's. */
	List	   *dropped_elements;	/* HtableColumns with the positions of the marker's undeclared elements. */
	List	   *dropped_cells;	/* The rc_columns of a moved, packed table's dropped columns with own cells. */
	bool		has_marker;		/* The table has the option row_marker. */
	rc_bytes	marker_family;
	rc_bytes	marker_qualifier;
	int64		row_ttl;		/* Lifetime of a row in ms after its marker was written; 0 means unlimited. */
	int			max_versions;	/* Versions to read: 1 in shape "row", otherwise up to RC_ALL_VERSIONS. */
	List	   *own_indexes;	/* The HtableIndexDefinitions of CREATE INDEX. */
	struct HtableCacheEntry *cached;	/* Cache entry of a copy from htable_mapping_make; otherwise NULL. */
} HtableMapping;

/* Is each cell one SQL row, so that the row key, the family and the qualifier form a unique key? */
static inline bool
htable_has_unique_cells(const HtableMapping *mapping)
{
	return mapping->options->shape == HTABLE_SHAPE_CELLS && mapping->max_versions == 1;
}

/*
 * Returns the column with this attribute number, or NULL if it is dropped or virtual.  A number beyond natts is that of
 * a map's member, and is valid only in the mapping to which htable_map_member or htable_map_restore has added it.
 */
static inline HtableColumn *
htable_mapping_column(const HtableMapping *mapping, int attnum)
{
	if (unlikely(attnum < 1 || attnum > mapping->natts + mapping->nmembers))
		elog(ERROR, "the mapping of foreign table \"%s\" has no column %d", mapping->relname, attnum);
	return mapping->columns[attnum - 1];
}

/*
 * Reads the declaration of a foreign table from the catalogs, in the current memory context.  Errors: 22023, HV004,
 * HV00J for inconsistent declarations, such as a key part without an end or a column without a family.
 */
extern HtableMapping *htable_mapping_read(Oid relid);

/*
 * Returns a copy of the cached declaration in the current memory context, with the errors of htable_mapping_read.
 * The caller may change the copy's structs, but not the strings and lists that they point to.
 */
extern HtableMapping *htable_mapping_make(Oid relid);

/*
 * Returns the histogram of the row key, which is cached with the declaration.  If none is cached, calls `read`,
 * which builds it in the given context or returns NULL.
 */
extern const struct HtableTableSize *htable_mapping_histogram(HtableMapping *mapping,
															  struct HtableTableSize *(*read) (HtableMapping *mapping,
																							   MemoryContext context));

/* Returns the palloc'd name of the foreign table's HBase table in UTF-8, without reading its columns. */
extern char *htable_hbase_table_of(Oid relid);

/* Returns a palloc'd copy of the foreign table's HBase table name if its declaration is cached; otherwise NULL. */
extern char *htable_mapping_cached_table(Oid relid);

/*
 * Works as htable_mapping_make, but returns NULL for an invalid declaration; queries on the table still get the
 * error.
 */
extern HtableMapping *htable_mapping_try(Oid relid);

typedef struct HtableColumnType
{
	Oid			typid;			/* InvalidOid leaves the column out. */
	int32		typmod;
	bool		not_null;
} HtableColumnType;

/* Works as htable_mapping_try, but the columns have these types, indexed by attnum - 1. */
extern HtableMapping *htable_mapping_try_as(Oid relid, const HtableColumnType *types);

/* Works as htable_mapping_try, but each domain is replaced by its base type, so that decoding checks none. */
extern HtableMapping *htable_mapping_without_domains(Relation rel);

/* Does the foreign table read this column family? */
extern bool htable_mapping_reads_family(const HtableMapping *mapping, rc_bytes family);

/* Is the cell the one that the option "row_marker" names? */
static inline bool
htable_cell_is_marker(const HtableMapping *mapping, const rc_cell *cell)
{
	return mapping->has_marker && rc_bytes_equal(cell->qualifier, mapping->marker_qualifier) &&
		rc_bytes_equal(cell->family, mapping->marker_family);
}

static inline bool
htable_column_is_in_marker(const HtableMapping *mapping, const HtableColumn *column)
{
	return htable_cell_is_marker(mapping, &(rc_cell) {.family = column->family,.qualifier = column->qualifier});
}

/*
 * Returns whether a qualifier is one of Phoenix's encoded column numbers.  Dynamic columns have UTF-8 names instead,
 * and the row marker has the number 0.
 */
static inline bool
htable_qualifier_is_column_number(rc_bytes qualifier)
{
	if (qualifier.len == 1 || qualifier.len == 2)
		return qualifier.data[0] >= 0x80 && (qualifier.len == 1 || qualifier.data[0] < 0xC0);
	return (qualifier.len == 3 || qualifier.len == 4) && (qualifier.data[0] & 0x7F) == 0 &&
		memcmp(qualifier.data, "\0\0\0\0", qualifier.len) != 0;
}

/* Returns whether a value without bytes differs from NULL.  Otherwise raises 23502 if the column is NOT NULL. */
extern bool htable_empty_value_is_stored(const HtableMapping *mapping, const HtableColumn *column);

/* Does on_bad_value or on_bad_key tolerate cells or keys that cannot be decoded? */
extern bool htable_mapping_lets_bad_pass(const HtableMapping *mapping);

/* Does a column other than a map show the cell? */
extern bool htable_cell_is_declared(const HtableMapping *mapping, const rc_cell *cell);

/* Does the declaration guarantee that every existing row has this column's cell? */
static inline bool
htable_column_is_everywhere(const HtableColumn *column)
{
	return column->kind == HTABLE_COLUMN_CELL && column->not_null && column->missing.data == NULL;
}

/* A column that has a non-empty value in every row, so that an HBase condition on it tests whether a row exists. */
typedef struct HtableSentinel
{
	bool		exists;			/* The table has such a column. */
	rc_bytes	family;
	rc_bytes	qualifier;
	const HtableColumn *column; /* NULL for a row marker that is not declared as a column */
} HtableSentinel;

extern HtableSentinel htable_mapping_sentinel(const HtableMapping *mapping);

/* Converts a name to the bytes that HBase uses: UTF-8, followed by a zero byte. */
extern rc_bytes htable_mapping_name(const char *name);

/* Converts an HBase table name, in any accepted form, to its UTF-8 form for HBase.  May raise 22023. */
extern const char *htable_mapping_table_name(const char *given);

/* Is the mapped table hbase:meta?  Its row keys do not sort in the order of their bytes. */
static inline bool
htable_mapping_is_meta(const HtableMapping *mapping)
{
	return strcmp(mapping->table_name, RC_META_TABLE) == 0;
}

/* May a cell with this qualifier be a member of the map column? */
static inline bool
htable_map_has(const HtableColumn *map, rc_bytes qualifier)
{
	return qualifier.len >= map->qualifier.len &&
		memcmp(qualifier.data, map->qualifier.data, map->qualifier.len) == 0;
}

/* Does the column show this cell, as its own, as a packed one, or as a member of its map? */
static inline bool
htable_column_shows_cell(const HtableColumn *column, rc_bytes family, rc_bytes qualifier)
{
	if (!rc_bytes_equal(column->family, family))
		return false;
	if (column->kind == HTABLE_COLUMN_MAP)
		return htable_map_has(column, qualifier);
	return rc_bytes_equal(column->qualifier, qualifier);
}

/* ---- derived_parts.c: parts of the row key that are generated from cells ---- */

/* Sets cell_inputs and is_derived of the key parts, and adds their sources. */
extern void htable_complete_derived_parts(HtableMapping *mapping, Relation rel);

/* Returns the number of entries in mapping->keys. */
static inline int
htable_parts_and_sources(const HtableMapping *mapping)
{
	return mapping->nkeys + mapping->nsources;
}

/* Returns the source that stands for a cell column, or NULL if no part is derived from that. */
extern const HtableKeyPart *htable_source_of_column(const HtableMapping *mapping, AttrNumber attnum);

/* Returns a sentence that says why the option "derived" cannot apply to the column, or NULL. */
extern const char *htable_derivation_obstacle(const HtableMapping *mapping, const HtableColumn *column);

/* Is a value that equals the column's the very one that was inserted, under a deterministic collation? */
extern bool htable_column_keeps_exact_values(const HtableColumn *column);

/* ---- packed_cell.c: cells that hold several columns ---- */

/*
 * Sets packed_with, is_packed, has_mvcc and the dropped columns.  Raises 22023 if the options "position" contradict
 * the columns' widths.
 */
extern void htable_complete_packed_cells(HtableMapping *mapping);

/* Is the column an element of a packed table?  Phoenix's immutable tables have other rules for upserts. */
static inline bool
htable_column_is_packed(const HtableColumn *column)
{
	return column->element > 0 && column->codec->encoding != HTABLE_ENCODING_PHOENIX;
}

/* Does an earlier column have this column's packed cell?  A loop over cells skips such columns. */
static inline bool
htable_column_repeats_cell(const HtableColumn *column)
{
	return column->element > 0 && column->packed_with != column->attnum;
}

/* Returns these columns, and all that share a packed cell with one of them.  The result may be `attnos` itself. */
extern const Bitmapset *htable_with_columns_of_same_cells(const HtableMapping *mapping, const Bitmapset *attnos);

/* Returns the columns with a position in the cell of this element, including dropped ones, in the cell's order. */
extern List *htable_positioned_columns(const HtableMapping *mapping, const HtableColumn *element);

/* Returns the type's width in encoding "postgres" if its columns can have a position, and otherwise 0. */
extern int	htable_width_at_position(Oid typid);

/*
 * Replaces the value of a cell by the column's part of it, whose data is NULL if the cell or the element is absent.
 * Returns false if a packed cell is malformed.
 */
extern bool htable_take_value_of_column(const HtableColumn *column, rc_bytes *value);

/* ---- privilege.c: which keys and values messages may show to the current role ---- */

/* Returns the parent that htable_add_parent has put over a relation, or InvalidOid. */
extern Oid	htable_added_parent(Oid relid);

/* Is it the foreign table that a concurrent move fills? */
static inline bool
htable_is_copy_of_move(Oid relid)
{
	return get_rel_namespace(relid) == PG_CATALOG_NAMESPACE && get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE;
}

/* Raises 42501 if so, unless this transaction is a step of that move, which sets the variable. */
extern void htable_refuse_copy_of_move(Oid relid);
extern Oid	htable_copy_of_current_move;

/* Raises 42501 if the relation has an added parent, and the user may truncate none of its ancestors. */
extern void htable_check_truncate_on_parent(Oid relid);

/*
 * These return false, or raise 42501, if the relation has an added parent on which the role lacks these privileges, or
 * whose row security the role would bypass.
 */
extern bool htable_may_name_partition(Oid relid, Oid role, AclMode mode, bool raises);
extern bool htable_statement_may_name_partition(const CompatPermission *needed, Oid role, bool raises);

/* Returns a table's owner, or InvalidOid if it has none or is gone. */
extern Oid	htable_owner_of_relation(Oid relid);

/* Placeholder in messages for a key that the role may not read. */
#define HTABLE_KEY_WITHHELD	"<insufficient privilege>"

/* Returns the attribute numbers of the columns that the role may not read. */
extern Bitmapset *htable_unreadable_columns(const HtableMapping *mapping);

extern bool htable_may_read_key(const HtableMapping *mapping);

/* May the current role read the row key of this foreign table?  If the table has been dropped, only superusers may. */
extern bool htable_may_read_row_key_of_table(Oid relid);

/* ---- trigger_needs.c: what the triggers of a table need ---- */

/* The function of all triggers of foreign keys. */
#define HTABLE_KEY_FUNCTION	"htable_check_foreign_key"

#define HTABLE_ALL_TRIGGER_EVENTS	(TRIGGER_TYPE_INSERT | TRIGGER_TYPE_UPDATE | TRIGGER_TYPE_DELETE)

extern bool htable_trigger_is_of_fkey(const Trigger *trigger);

/* Does the trigger belong neither to a constraint of PostgreSQL nor to a foreign key in HBase? */
static inline bool
htable_trigger_is_of_user(const Trigger *trigger)
{
	return !trigger->tgisinternal && !htable_trigger_is_of_fkey(trigger);
}

/* Has the table such a trigger for one of these events (TRIGGER_TYPE_INSERT and so on)? */
extern bool htable_has_user_trigger(Relation rel, int events, bool only_row_level);

/* Returns the columns besides the row key that row triggers read in a DELETE, or in an UPDATE of these columns. */
extern Bitmapset *htable_columns_read_by_triggers(Relation rel, const HtableMapping *mapping, int event,
												  const Bitmapset *written);

/* Do row triggers do nothing in an upsert that sets these columns from EXCLUDED, and inserts NULL into other cells? */
extern bool htable_triggers_ignore_upsert(Relation rel, const HtableMapping *mapping, const Bitmapset *set);

/* ---- rowkey.c: values of the key columns <-> row keys ---- */

/* Splits a row key into the bytes of its parts.  A part whose end is not found gets the rest of the key. */
extern rc_bytes *htable_key_parts(const HtableMapping *mapping, rc_bytes key);

/*
 * Appends the encoded row key to `out`.  values and nulls are indexed by attnum - 1.  If old_parts is not NULL,
 * parts with unchanged values keep their bytes from it.
 */
extern void htable_encode_key(const HtableMapping *mapping, const Datum *values,
							  const bool *nulls, const rc_bytes *old_parts, StringInfo out);

/* Returns the row key for the values in a virtual slot, in the current memory context. */
extern rc_bytes htable_key_of_slot(const HtableMapping *mapping, const TupleTableSlot *slot, const rc_bytes *old_parts);

/* Returns the key for messages as its columns show it, such as "(id, d)=(7, x)", or HTABLE_KEY_WITHHELD. */
extern char *htable_key_show(const HtableMapping *mapping, rc_bytes key);

/* Likewise for a table of shape "cells", followed by the cell's qualifier.  `cell` may be NULL. */
extern char *htable_key_show_with_cell(const HtableMapping *mapping, rc_bytes key, const rc_cell *cell);

/* Returns " (bytea '\x...')" to follow a key that a message shows with escapes; for any other key, "". */
extern const char *htable_key_literal(rc_bytes key);

/* ---- keypart.c: where the parts of a row key end ---- */

/* Initializes a key part from its column's options, or raises 22023.  The last part may be the rest of the key. */
extern void htable_keypart_init(HtableKeyPart *part, const HtableMapping *mapping,
								const HtableColumnOptions *options, bool last);

/*
 * Appends a key part and its delimiter.  Sets *kept to the length that the key has if only empty parts follow.
 * Returns false for a NULL that the part cannot hold.  Errors: 22001, 22023, 22026 for a value that would not be
 * read back, and those of the codec.  `stored` is NULL, or the part's old bytes for htable_codec_keep.
 */
extern bool htable_keypart_put(const HtableKeyPart *part, Datum value, bool isnull, const rc_bytes *stored,
							   StringInfo out, int *kept);

/* Delimits a key part whose value is already in `out` from `begin` on.  Sets *kept as htable_keypart_put does. */
extern void htable_keypart_end(const HtableKeyPart *part, StringInfo out, int begin, int *kept);

/*
 * Returns the bytes that INSERT would write for a stored key part's value, or `stored` if there is no other encoding.
 */
extern rc_bytes htable_keypart_usual_spelling(const HtableKeyPart *part, Datum value, rc_bytes stored);

/*
 * Removes a key part and its terminator from the head of *rest, and sets *value to the bytes for the codec.  If the
 * part is malformed, returns false and sets *bad, or raises 22P03.
 */
extern bool htable_keypart_take(const HtableKeyPart *part, rc_bytes *rest, rc_bytes *value,
								HtableBadValue *bad);

/* Reports bytes that are left over after the last key part as a bad value (22P03). */
extern bool htable_keypart_left_over(rc_bytes rest, HtableBadValue *bad);

/*
 * Does an "=" on this part select exact byte strings, whatever the value is?  Then predicates on the next part
 * become key ranges, and are not rechecked.
 */
extern bool htable_keypart_equality_fixes(const HtableKeyPart *part);

/* ---- keypart_phoenix.c: where the parts of a row key end in encoding "phoenix" ---- */

/* Initializes a key part in Phoenix's encoding, or raises 22023.  part->last must be set already. */
extern void htable_phoenix_init_part(HtableKeyPart *part, const HtableMapping *mapping,
									 const HtableColumnOptions *options);

/* Finds the length of the part at the head of `rest`: *len without and *end with its separator.  Errors: 22P03. */
extern bool htable_phoenix_take_part(const HtableKeyPart *part, rc_bytes rest, size_t *len,
									 size_t *end, HtableBadValue *bad);

/*
 * Appends the separator of a part whose bytes (none for NULL) are in `out` from `begin` on.  Sets *kept as
 * htable_keypart_put does.  May raise 22023.
 */
extern void htable_phoenix_end_part(const HtableKeyPart *part, StringInfo out, int begin, int *kept);

/* Raises 22023 for a value whose bytes would be read back as the end of its row key part. */
extern void htable_keypart_refuse_early_end(const HtableKeyPart *part) pg_attribute_noreturn();

/* ---- keypart_prefix.c: parts with their length in front ---- */

/* Removes the length prefix from the head of *rest, and sets *len to the part's length.  Errors: 22P03. */
extern bool htable_prefix_take(const HtableKeyPart *part, rc_bytes *rest, size_t *len, HtableBadValue *bad);

/* Inserts a length prefix before the bytes of `out` from `begin` on.  Returns false if the length does not fit. */
extern bool htable_prefix_insert(const HtableKeyPart *part, StringInfo out, int begin);

/* ---- rowkey.c: row keys with a salt byte in front ---- */

/*
 * Removes the salt byte from the head of a row key.  If the salt does not match the rest of the key, returns false
 * and sets *bad, or raises 22P03.
 */
extern bool htable_salt_take(const HtableMapping *mapping, rc_bytes *key, HtableBadValue *bad);

/* Returns the key without its salt, which is not checked. */
static inline rc_bytes
htable_salt_skip(const HtableMapping *mapping, rc_bytes key)
{
	if (mapping->options->salt_buckets == 0 || key.len == 0)
		return key;
	return (rc_bytes) {key.data + 1, key.len - 1};
}

/* Computes the salt of a row key of `len` bytes, and stores it in the first byte, which was reserved for it. */
extern void htable_salt_put(const HtableMapping *mapping, char *key, Size len);

/* ---- map.c: families as json ---- */

extern bool htable_map_decode(const HtableColumn *column, const rc_row *row, Datum *value,
							  int64 *bad);

/*
 * Iterator over the members of a map's value; htable_map_next appends the qualifier and cell bytes of each.
 * Errors: 22023 for a value that is not an object of strings, or a member outside the map's part of the family.
 */
typedef struct HtableMapReader HtableMapReader;
extern HtableMapReader *htable_map_read(const HtableColumn *column, Datum value);
extern bool htable_map_next(HtableMapReader *reader, StringInfo qualifier, StringInfo value);

/* Are two json values semantically equal?  Errors: those of jsonb. */
extern bool htable_map_same(Datum a, Datum b);

/* ---- map_member.c: members of maps as columns ---- */

/* Records in each map column which members the query uses, as the planner has found them. */
extern void htable_map_use(HtableMapping *mapping, List *uses);

/*
 * Returns a pseudo-column through which predicates test a member of a map; its attnum is beyond the table's own.
 * Returns NULL if the key lies outside the map, and so names no cell.
 */
extern HtableColumn *htable_map_member(HtableMapping *mapping, const HtableColumn *map,
									   const char *key);

/* List the pseudo-columns of map members for the plan, and recreate them from that list with the same attnums. */
extern List *htable_map_members(const HtableMapping *mapping);
extern void htable_map_restore(HtableMapping *mapping, List *members);

/* ---- row_ttl.c: rows that expire as a whole (option row_ttl) ---- */

/* Returns the time (ms) against which the expiry of rows is judged, in a read of cells before time_to. */
extern int64 htable_row_now(int64 time_to);
extern bool htable_row_has_ended(const HtableMapping *mapping, const rc_row *row, int64 now);

/* Reduces a row to the versions that a scan reads: the newest of each column, and all versions of the row marker. */
extern void htable_row_keep_marker_versions(const HtableMapping *mapping, rc_row *row);

/* Returns the timestamp before which cells belong to an expired earlier row with this key, or 0 if no cell does. */
extern int64 htable_row_since(const HtableMapping *mapping, const rc_row *row);

/* Returns the tables of which this is a partition, the nearest first.  Parents by plain inheritance do not count. */
static inline List *
htable_partition_ancestors(Oid relid)
{
	return get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL;
}

/* Returns the topmost table of which this is a partition, or else the table itself. */
static inline Oid
htable_partition_root(Oid relid)
{
	List	   *ancestors = htable_partition_ancestors(relid);

	return ancestors != NIL ? llast_oid(ancestors) : relid;
}

#endif							/* HTABLE_TABLE_H */
