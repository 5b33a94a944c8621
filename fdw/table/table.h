/*
 * table.h
 *		What a foreign table declares: its columns, its row key, its maps.
 *
 * In comes the table's oid; out comes a HtableMapping, which everybody behind reads:
 * which cell a column is, with what codec, and of which parts the row key is made.
 * Read mapping.c first, then mapping_cache.c and rowkey.c.
 */
#ifndef HTABLE_TABLE_H
#define HTABLE_TABLE_H

#include "fdw/codec/codec.h"

/* ---- mapping.c: what a foreign table declares ---- */

typedef enum HtableColumnKind
{
	HTABLE_COLUMN_KEY,			/* :key */
	HTABLE_COLUMN_CELL,			/* family:qualifier */
	HTABLE_COLUMN_MAP,			/* family: or family:prefix*, as one json object */
	HTABLE_COLUMN_TIMESTAMP,	/* :timestamp */
	HTABLE_COLUMN_AS_OF,		/* :as_of, a parameter of the scan */
	HTABLE_COLUMN_TTL,			/* :ttl, how long written cells live; reads as NULL */

	/* shape cells: what a cell is made of */
	HTABLE_COLUMN_FAMILY,		/* :family */
	HTABLE_COLUMN_QUALIFIER,	/* :qualifier */
	HTABLE_COLUMN_VALUE,		/* :value */
	HTABLE_COLUMN_TYPE			/* :type */
} HtableColumnKind;

typedef struct HtableColumn
{
	AttrNumber	attnum;
	char	   *name;			/* of the SQL column */
	HtableColumnKind kind;
	Oid			typid;
	int32		typmod;
	Oid			collation;
	bool		not_null;
	rc_bytes	family;			/* UTF-8 bytes as HBase has them; cells and maps */
	rc_bytes	qualifier;		/* maps: the prefix, empty for all */
	int			element;		/* of the cell, which holds several columns; 0: the cell is the value */
	HtableMapEncoding map_encoding;
	int			nkeys;			/* maps: members that the query uses, -1: all */
	rc_bytes   *keys;
	const struct HtableColumn *map; /* of what a member of a map is, else NULL */
	char	   *key;			/* of a member */
	HtableOnBad on_bad;			/* error or null */
	rc_bytes	missing;		/* what the cell counts as having in rows that lack it; data NULL: it is NULL there */
	bool		may_be_dead;	/* a cell that is there may be an earlier row's (option row_ttl) */
	bool		never_mob;		/* filters see its values as they are, in this scan */
	HtableCodec *codec;			/* NULL for maps, :timestamp, :as_of and :type */
	int			part;			/* of the row key: its place in mapping->keys */
} HtableColumn;

/* How a part of the row key ends. */
typedef enum HtablePartEnd
{
	HTABLE_PART_REST,			/* it is the rest of the key */
	HTABLE_PART_WIDTH,			/* after `length` bytes */
	HTABLE_PART_PADDED,			/* likewise; the value is filled with zero bytes */
	HTABLE_PART_TERMINATED,		/* where the first terminator begins */
	HTABLE_PART_ORDERED,		/* OrderedBytes end themselves */
	HTABLE_PART_PHOENIX			/* by Phoenix's separators, or with the key */
} HtablePartEnd;

/* What is written into the cell of row_marker; Phoenix's empty column has the same. */
#define HTABLE_MARKER_VALUE	'x'

/* A part of the row key: the bytes of one column, and the literal bytes behind it. */
typedef struct HtableKeyPart
{
	HtableColumn *column;
	HtablePartEnd end;
	int			length;
	rc_bytes	terminator;		/* len 0: none */
	bool		nullable;		/* it may hold the null of OrderedBytes, or of Phoenix */
	bool		keeps_order;	/* the terminator's bytes sort below all others */
	bool		last;
	bool		may_be_empty;	/* it may add no bytes: a NULL of Phoenix, or an empty rest of the key */
	bool		cuts;			/* keys may end here: all parts behind it may be empty */
} HtableKeyPart;

typedef struct HtableMapping
{
	Oid			relid;
	Oid			serverid;
	char	   *relname;		/* of the foreign table */
	HtableTableOptions *options;	/* resolved; the mapping owns them */
	char	   *table_name;		/* "table" or "namespace:table" in UTF-8 */
	int			natts;
	HtableColumn **columns;		/* [attnum - 1], NULL where dropped; then members of maps */
	int			nmembers;		/* that conditions test */
	HtableKeyPart *keys;		/* parts of the row key, the ':key' columns in order */
	int			nkeys;
	rc_bytes	key_prefix;		/* of every row key of the table; len 0: none */
	HtableColumn *timestamp;	/* NULL when no column is ':timestamp' */
	HtableColumn *as_of;		/* NULL when no column is ':as_of' */
	HtableColumn *ttl;			/* NULL when no column is ':ttl' */
	int64		as_of_option;	/* ms since 1970, -1: none */
	HtableColumn *family;		/* shape cells: ':family' and so on, NULL when not declared */
	HtableColumn *qualifier;
	HtableColumn *type;
	rc_bytes   *families;		/* declared families, sorted, each once; none: all */
	int			nfamilies;
	bool		has_missing;	/* a column has the option `missing` */
	bool		has_marker;		/* option row_marker */
	rc_bytes	marker_family;
	rc_bytes	marker_qualifier;
	int64		row_ttl;		/* ms that a row lives after its marker was written; 0: no such end */
	int			max_versions;	/* kept versions read, RC_ALL_VERSIONS = all; shape row: 1 */
	struct HtableCacheEntry *cached;	/* It is NULL unless this is a copy by htable_mapping_make. */
} HtableMapping;

/*
 * Reads the declaration of a foreign table from the catalogues, in the current memory
 * context.  Errors: 22023, HV004, HV00J for declarations that make no sense together
 * (a part of the key that has no end, no family for a column).
 */
extern HtableMapping *htable_mapping_read(Oid relid);

/*
 * The declaration of a foreign table as the catalogues have it, in the current memory
 * context (mapping_cache.c).  The caller may change its structs, but not what strings and lists
 * in them hold.  Errors: those of htable_mapping_read.
 */
extern HtableMapping *htable_mapping_make(Oid relid);

/* Returns the histogram of the row key, which is cached with the declaration.  `read` makes it in that context, or returns NULL. */
extern const struct HtableTableSize *htable_mapping_histogram(HtableMapping *mapping,
															  struct HtableTableSize *(*read) (HtableMapping *mapping, MemoryContext context));

/* Its HBase table, in the current memory context, if the declaration is kept; else NULL. */
extern char *htable_mapping_cached_table(Oid relid);

/* As htable_mapping_make; NULL: the declaration makes no sense, which is for who uses the table to be told. */
extern HtableMapping *htable_mapping_try(Oid relid);

typedef struct HtableColumnType
{
	Oid			typid;			/* InvalidOid leaves the column out. */
	int32		typmod;
	bool		not_null;
} HtableColumnType;

/* As htable_mapping_try, but the columns have these types, indexed by attnum - 1. */
extern HtableMapping *htable_mapping_try_as(Oid relid, const HtableColumnType *types);

/* As htable_mapping_try, but each domain is replaced by its base type, so that decoding checks none. */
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

/* The bytes that HBase has for a name: UTF-8, zero-terminated for the sake of char pointers. */
extern rc_bytes htable_mapping_name(const char *name);

/* The same for the name of a table, in whichever form it is given.  Errors: 22023. */
extern const char *htable_mapping_table_name(const char *given);

/* May a cell with this qualifier be in the map? */
static inline bool
htable_map_has(const HtableColumn *map, rc_bytes qualifier)
{
	return qualifier.len >= map->qualifier.len &&
		memcmp(qualifier.data, map->qualifier.data, map->qualifier.len) == 0;
}

/* ---- privilege.c: what messages may show the current role ---- */

/* Stands in a message for a key that the role may not read. */
#define HTABLE_KEY_WITHHELD	"<insufficient privilege>"

/* Returns the attribute numbers of the columns that the role may not read. */
extern Bitmapset *htable_unreadable_columns(const HtableMapping *mapping);

extern bool htable_may_read_key(const HtableMapping *mapping);

/* The same for a foreign table that may have been dropped; then only superusers may. */
extern bool htable_may_read_key_of(Oid relid);

/* ---- rowkey.c: values of the key columns <-> row keys ---- */

/* Appends a row key; values and nulls by attnum - 1. */
extern void htable_encode_key(const HtableMapping *mapping, const Datum *values,
							  const bool *nulls, StringInfo out);

/* "(id, d)=(7, x)" for messages: the key as the table's columns show it, or HTABLE_KEY_WITHHELD. */
extern char *htable_key_show(const HtableMapping *mapping, rc_bytes key);

/* ---- keypart.c: where the parts of a row key end ---- */

/* Completes a part from its column's options; the last one may be the rest of the key.  22023. */
extern void htable_keypart_init(HtableKeyPart *part, const HtableMapping *mapping,
								const HtableColumnOptions *options, bool last);

/*
 * Appends the part with what ends it.  *kept becomes the length that the key has if only empty
 * parts follow.  Returns false for a NULL that the part cannot hold.  Errors: 22001, 22023, 22026
 * for a value that would not be read back, and those of the codec.
 */
extern bool htable_keypart_put(const HtableKeyPart *part, Datum value, bool isnull, StringInfo out,
							   int *kept);

/*
 * Takes the part from the head of *rest, its terminator too: *value is what
 * the codec decodes.  False (and *bad), or an error: it is not there (22P03).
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

/* Completes a part of which `last` is set.  22023. */
extern void htable_phoenix_init_part(HtableKeyPart *part, const HtableMapping *mapping,
									 const HtableColumnOptions *options);

/* The bytes of the part at the head of `rest`, and the same with its separator (22P03). */
extern bool htable_phoenix_take_part(const HtableKeyPart *part, rc_bytes rest, size_t *len,
									 size_t *end, HtableBadValue *bad);

/*
 * Appends the separator of a part whose bytes, none for NULL, are in `out` from `begin` on.
 * *kept is as in htable_keypart_put.  22023.
 */
extern void htable_phoenix_end_part(const HtableKeyPart *part, StringInfo out, int begin, int *kept);

/* ---- rowkey.c: row keys with a salt byte in front ---- */

/*
 * Takes the salt off the head of a row key.  False (and *bad), or an error: it is
 * not the one that the rest of the key makes (22P03).
 */
extern bool htable_salt_take(const HtableMapping *mapping, rc_bytes *key, HtableBadValue *bad);

/* The same where it does not matter whether it is. */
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
 * The members of a map's value, one after the other: qualifiers as the names of
 * fields, values as bytes of the cells, both appended to `out`.  False: there
 * are no more.  Errors: 22023 for what is no object of strings, or in no part of
 * the family that the map shows.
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
 * The column that a member of a map is to conditions; its number is beyond
 * those of the table.  NULL: the key lies outside the map, so it is no cell.
 */
extern HtableColumn *htable_map_member(HtableMapping *mapping, const HtableColumn *map,
									   const char *key);

/* The members so far, for the plan; and from that again, under the same numbers. */
extern List *htable_map_members(const HtableMapping *mapping);
extern void htable_map_restore(HtableMapping *mapping, List *members);

/* ---- row_ttl.c: rows that end as a whole (option row_ttl) ---- */

/* The time by which rows are old or not, ms, for a read of cells before time_to. */
extern int64 htable_row_now(int64 time_to);
extern bool htable_row_has_ended(const HtableMapping *mapping, const rc_row *row, int64 now);

/* Of a row with all its versions leaves what a scan reads: the newest ones, and all of the marker. */
extern void htable_row_keep_marker_versions(const HtableMapping *mapping, rc_row *row);

/* Cells from before are of an earlier row of this key; 0: there are none. */
extern int64 htable_row_since(const HtableMapping *mapping, const rc_row *row);

#endif							/* HTABLE_TABLE_H */
