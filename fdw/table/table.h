/*
 * table.h
 *		Reads what a foreign table declares: its columns, its row key and its maps.
 *
 * An HtableMapping says which cell a column is, with what codec, and of which parts the row key is made.  Read
 * mapping.c first, then mapping_cache.c and rowkey.c.
 */
#ifndef HTABLE_TABLE_H
#define HTABLE_TABLE_H

#include "fdw/codec/codec.h"

/* ---- mapping.c: what a foreign table declares ---- */

typedef enum HtableColumnKind
{
	HTABLE_COLUMN_KEY,
	HTABLE_COLUMN_CELL,			/* The option has the form family:qualifier. */
	HTABLE_COLUMN_MAP,			/* One json object shows family: or family:prefix*. */
	HTABLE_COLUMN_TIMESTAMP,
	HTABLE_COLUMN_AS_OF,		/* This is a parameter of the scan. */
	HTABLE_COLUMN_TTL,			/* This says how long written cells live, and reads as NULL. */

	/* In shape cells, these show what a cell is made of. */
	HTABLE_COLUMN_FAMILY,
	HTABLE_COLUMN_QUALIFIER,
	HTABLE_COLUMN_VALUE,
	HTABLE_COLUMN_TYPE
} HtableColumnKind;

typedef struct HtableColumn
{
	AttrNumber	attnum;
	char	   *name;			/* This is the SQL column's. */
	HtableColumnKind kind;
	Oid			typid;
	int32		typmod;
	Oid			collation;
	bool		not_null;
	bool		generated;		/* It is a stored generated column. */
	rc_bytes	family;			/* Cells and maps have these UTF-8 bytes in HBase. */
	rc_bytes	qualifier;		/* For a map this is the prefix, which may be empty. */
	int			element;		/* This is its place in a cell of several columns, or 0. */
	HtableMapEncoding map_encoding;
	int			nkeys;			/* The query uses so many members of the map; -1 means all. */
	rc_bytes   *keys;
	const struct HtableColumn *map; /* The column is a member of this map, or it is NULL. */
	char	   *key;			/* This is the member's name. */
	HtableOnBad on_bad;			/* It is HTABLE_ON_BAD_ERROR or HTABLE_ON_BAD_NULL. */
	rc_bytes	missing;		/* Rows that lack the cell count as having these bytes, unless data is NULL. */
	bool		may_be_dead;	/* With the option row_ttl, a cell may be an expired row's. */
	bool		never_mob;		/* In this scan, filters see its values as they are. */
	HtableCodec *codec;			/* It is NULL for maps, :timestamp, :as_of and :type. */
	int			part;			/* This is a key column's place in mapping->keys. */
} HtableColumn;

/* This says where a part of the row key ends. */
typedef enum HtablePartEnd
{
	HTABLE_PART_REST,			/* It is the rest of the key. */
	HTABLE_PART_WIDTH,			/* It ends after `length` bytes. */
	HTABLE_PART_PADDED,			/* It ends likewise, and is filled with zero bytes. */
	HTABLE_PART_TERMINATED,		/* It ends where the first terminator begins. */
	HTABLE_PART_ORDERED,		/* OrderedBytes end themselves. */
	HTABLE_PART_PHOENIX,		/* It ends by Phoenix's separators, or with the key. */
	HTABLE_PART_PREFIXED		/* It has its length in front. */
} HtablePartEnd;

/* The cell of row_marker gets this value, as Phoenix's empty column does. */
#define HTABLE_MARKER_VALUE	'x'

/* A part of the row key has the bytes of one column, and the literal bytes behind it. */
typedef struct HtableKeyPart
{
	HtableColumn *column;
	HtablePartEnd end;
	int			length;
	HtableLengthPrefix length_prefix;
	rc_bytes	terminator;		/* It may be empty. */
	bool		nullable;		/* It may hold the null of OrderedBytes, or of Phoenix. */
	bool		keeps_order;	/* The terminator's bytes sort below all others. */
	bool		last;
	bool		may_be_empty;	/* It may add no bytes, as a NULL of Phoenix or an empty rest of the key. */
	bool		cuts;			/* Keys may end here, since all parts behind it may be empty. */
	HtableColumn *narrow;		/* In an index: the fixed-width column that this DECIMAL or VARCHAR stands for, or NULL. */
} HtableKeyPart;

typedef struct HtableMapping
{
	Oid			relid;
	Oid			serverid;
	char	   *relname;		/* This is the foreign table's name. */
	HtableTableOptions *options;	/* They are resolved, and the mapping owns them. */
	char	   *table_name;		/* This is "table" or "namespace:table" in UTF-8. */
	int			natts;
	HtableColumn **columns;		/* The index is attnum - 1; dropped ones are NULL.  Members of maps follow. */
	int			nmembers;		/* Conditions test so many members. */
	HtableKeyPart *keys;		/* These are the ':key' columns in order. */
	int			nkeys;
	rc_bytes	key_prefix;		/* Every row key of the table begins so; it may be empty. */
	HtableColumn *timestamp;	/* This and the next two are NULL if no column shows them. */
	HtableColumn *as_of;
	HtableColumn *ttl;
	int64		as_of_option;	/* This is in ms since 1970, or -1. */
	HtableColumn *family;		/* So are this and the next two, which belong to shape cells. */
	HtableColumn *qualifier;
	HtableColumn *type;
	rc_bytes   *families;		/* They are sorted and unique; without any, all are read. */
	int			nfamilies;
	bool		has_missing;	/* A column has the option `missing`. */
	bool		has_marker;		/* The table has the option row_marker. */
	rc_bytes	marker_family;
	rc_bytes	marker_qualifier;
	int64		row_ttl;		/* A row lives so many ms after its marker was written, unless it is 0. */
	int			max_versions;	/* So many versions are read: 1 in shape row, or up to RC_ALL_VERSIONS. */
	struct HtableCacheEntry *cached;	/* It is NULL unless this is a copy by htable_mapping_make. */
} HtableMapping;

/*
 * Reads the declaration of a foreign table from the catalogues, in the current memory
 * context.  Errors: 22023, HV004, HV00J for declarations that make no sense together
 * (a part of the key that has no end, no family for a column).
 */
extern HtableMapping *htable_mapping_read(Oid relid);

/*
 * Returns a copy of the cached declaration in the current memory context, with the errors of
 * htable_mapping_read.  The caller may change its structs, but not what the strings and lists in them hold.
 */
extern HtableMapping *htable_mapping_make(Oid relid);

/* Returns the histogram of the row key, which is cached with the declaration.  `read` makes it in that context, or returns NULL. */
extern const struct HtableTableSize *htable_mapping_histogram(HtableMapping *mapping,
															  struct HtableTableSize *(*read) (HtableMapping *mapping, MemoryContext context));

/* Returns its HBase table in the current memory context if the declaration is cached, or NULL. */
extern char *htable_mapping_cached_table(Oid relid);

/* Works as htable_mapping_make, but returns NULL if the declaration makes no sense; its users get the error. */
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

/* Does the table read the family? */
extern bool htable_mapping_reads_family(const HtableMapping *mapping, rc_bytes family);

/* May bad cells or keys pass, by on_bad_value or on_bad_key? */
extern bool htable_mapping_lets_bad_pass(const HtableMapping *mapping);

/* Does a row that is there have the cell, by the declaration? */
static inline bool
htable_column_is_everywhere(const HtableColumn *column)
{
	return column->kind == HTABLE_COLUMN_CELL && column->not_null && column->missing.data == NULL;
}

/* Returns the bytes that HBase has for a name.  They are UTF-8, and end with a zero byte. */
extern rc_bytes htable_mapping_name(const char *name);

/* Does the same for the name of a table, in whichever form it is given.  It may raise 22023. */
extern const char *htable_mapping_table_name(const char *given);

/* May a cell with this qualifier be in the map? */
static inline bool
htable_map_has(const HtableColumn *map, rc_bytes qualifier)
{
	return qualifier.len >= map->qualifier.len &&
		memcmp(qualifier.data, map->qualifier.data, map->qualifier.len) == 0;
}

/* ---- privilege.c: what messages may show the current role ---- */

/* This stands in a message for a key that the role may not read. */
#define HTABLE_KEY_WITHHELD	"<insufficient privilege>"

/* Returns the attribute numbers of the columns that the role may not read. */
extern Bitmapset *htable_unreadable_columns(const HtableMapping *mapping);

extern bool htable_may_read_key(const HtableMapping *mapping);

/* Tells the same of a foreign table that may have been dropped; then only superusers may. */
extern bool htable_may_read_key_of(Oid relid);

/* ---- rowkey.c: values of the key columns <-> row keys ---- */

/* Returns the bytes of each part of a row key.  A part that has no end gets the rest. */
extern rc_bytes *htable_key_parts(const HtableMapping *mapping, rc_bytes key);

/* Appends a row key.  The index of values and nulls is attnum - 1.  Unchanged parts keep their `old_parts`, unless that is NULL. */
extern void htable_encode_key(const HtableMapping *mapping, const Datum *values,
							  const bool *nulls, const rc_bytes *old_parts, StringInfo out);

/* Returns the row key for the values in a virtual slot, in the current memory context. */
extern rc_bytes htable_key_of_slot(const HtableMapping *mapping, const TupleTableSlot *slot, const rc_bytes *old_parts);

/* Returns the key for messages as its columns show it, such as "(id, d)=(7, x)", or HTABLE_KEY_WITHHELD. */
extern char *htable_key_show(const HtableMapping *mapping, rc_bytes key);

/* Returns " (bytea '\x...')" to follow a key that a message shows with escapes, and otherwise "". */
extern const char *htable_key_literal(rc_bytes key);

/* ---- keypart.c: where the parts of a row key end ---- */

/* Completes a part from its column's options, or raises 22023.  The last one may be the rest of the key. */
extern void htable_keypart_init(HtableKeyPart *part, const HtableMapping *mapping,
								const HtableColumnOptions *options, bool last);

/*
 * Appends the part with what ends it.  *kept becomes the length that the key has if only empty
 * parts follow.  Returns false for a NULL that the part cannot hold.  Errors: 22001, 22023, 22026
 * for a value that would not be read back, and those of the codec.  `stored` is NULL, or for htable_codec_keep.
 */
extern bool htable_keypart_put(const HtableKeyPart *part, Datum value, bool isnull, const rc_bytes *stored,
							   StringInfo out, int *kept);

/* Does the same for a part whose bytes are in `out` from `begin` on. */
extern void htable_keypart_end(const HtableKeyPart *part, StringInfo out, int begin, int *kept);

/* Returns the bytes that INSERT writes for the value of a stored part, or `stored` if it can write no others. */
extern rc_bytes htable_keypart_usual_spelling(const HtableKeyPart *part, Datum value, rc_bytes stored);

/*
 * Takes the part and its terminator from the head of *rest; *value is what the codec decodes.  If it is not
 * there, this returns false and *bad, or raises 22P03.
 */
extern bool htable_keypart_take(const HtableKeyPart *part, rc_bytes *rest, rc_bytes *value,
								HtableBadValue *bad);

/* Reports the bytes that are left over behind the last part (22P03). */
extern bool htable_keypart_left_over(rc_bytes rest, HtableBadValue *bad);

/*
 * Does "=" leave single strings of the part, whatever the value is?  Then conditions on the next
 * part become ranges, and are not checked again.
 */
extern bool htable_keypart_equality_fixes(const HtableKeyPart *part);

/* Raises 22023 for a value that would end its part too early. */
extern void htable_keypart_refuse_early_end(const HtableKeyPart *part) pg_attribute_noreturn();

/* ---- keypart_phoenix.c: the same of parts in encoding "phoenix" ---- */

/* Completes a part of which `last` is set, or raises 22023. */
extern void htable_phoenix_init_part(HtableKeyPart *part, const HtableMapping *mapping,
									 const HtableColumnOptions *options);

/* Finds the length of the part at the head of `rest`, without and with its separator (22P03). */
extern bool htable_phoenix_take_part(const HtableKeyPart *part, rc_bytes rest, size_t *len,
									 size_t *end, HtableBadValue *bad);

/*
 * Appends the separator of a part whose bytes, none for NULL, are in `out` from `begin` on.  *kept is as in
 * htable_keypart_put.  It may raise 22023.
 */
extern void htable_phoenix_end_part(const HtableKeyPart *part, StringInfo out, int begin, int *kept);

/* ---- keypart_prefix.c: parts with their length in front ---- */

/* Takes the length from the head of *rest.  *len is the number of bytes that follow it (22P03). */
extern bool htable_prefix_take(const HtableKeyPart *part, rc_bytes *rest, size_t *len, HtableBadValue *bad);

/* Puts the length in front of the bytes that `out` has from `begin` on.  Returns false if they are too many for it. */
extern bool htable_prefix_insert(const HtableKeyPart *part, StringInfo out, int begin);

/* ---- rowkey.c: row keys with a salt byte in front ---- */

/*
 * Takes the salt off the head of a row key.  If the rest of the key makes another one, this returns false and
 * *bad, or raises 22P03.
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

/* Fills in the first byte of a row key of len bytes, which was kept for its salt. */
extern void htable_salt_put(const HtableMapping *mapping, char *key, Size len);

/* ---- map.c: families as json ---- */

extern bool htable_map_decode(const HtableColumn *column, const rc_row *row, Datum *value,
							  int64 *bad);

/*
 * These read the members of a map's value, and append the qualifier and the cell's bytes of each.  They raise
 * 22023 for what is no object of strings, or in no part of the family that the map shows.
 */
typedef struct HtableMapReader HtableMapReader;
extern HtableMapReader *htable_map_read(const HtableColumn *column, Datum value);
extern bool htable_map_next(HtableMapReader *reader, StringInfo qualifier, StringInfo value);

/* Do two values of type json say the same?  Errors: those of jsonb. */
extern bool htable_map_same(Datum a, Datum b);

/* ---- map_member.c: members of maps as columns ---- */

/* Tells the maps which of their members the query uses, as the planner found it. */
extern void htable_map_use(HtableMapping *mapping, List *uses);

/*
 * Returns the column that a member of a map is to conditions; its number is beyond those of the table.  It
 * returns NULL if the key lies outside the map, and so is no cell.
 */
extern HtableColumn *htable_map_member(HtableMapping *mapping, const HtableColumn *map,
									   const char *key);

/* These list the members so far for the plan, and restore them from that under the same numbers. */
extern List *htable_map_members(const HtableMapping *mapping);
extern void htable_map_restore(HtableMapping *mapping, List *members);

/* ---- row_ttl.c: rows that end as a whole (option row_ttl) ---- */

/* Returns the time in ms by which rows have expired or not, for a read of cells before time_to. */
extern int64 htable_row_now(int64 time_to);
extern bool htable_row_has_ended(const HtableMapping *mapping, const rc_row *row, int64 now);

/* Leaves of a row's versions what a scan reads: the newest ones, and all of the marker. */
extern void htable_row_keep_marker_versions(const HtableMapping *mapping, rc_row *row);

/* Returns the time before which cells belong to an earlier row of this key, or 0 if there are none. */
extern int64 htable_row_since(const HtableMapping *mapping, const rc_row *row);

#endif							/* HTABLE_TABLE_H */
