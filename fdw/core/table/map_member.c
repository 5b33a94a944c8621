/*
 * map_member.c
 *		Tracks which members of a map a query uses, and presents a member that a predicate tests as a text column of
 *		its own.
 */
#include "table.h"

#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "utils/memutils.h"

/*
 * Records which members of each map column the query uses.  Each item of `uses` is a list of a map's attribute number
 * and its used keys, as htable_mapuse_find returns them.
 */
void
htable_map_use(HtableMapping *mapping, List *uses)
{
	foreach_ptr(List, use, uses)
	{
		HtableColumn *column = htable_mapping_column(mapping, intVal(linitial(use)));

		column->nkeys = 0;
		column->keys = palloc(sizeof(rc_bytes) * list_length(use));
		for (int i = 1; i < list_length(use); i++)
		{
			rc_bytes	key = htable_mapping_name(strVal(list_nth(use, i)));

			if (htable_map_has(column, key))
				column->keys[column->nkeys++] = key;
		}
	}
}

/* Returns the pseudo-column for one member of a map column, and appends it to mapping->columns if it is new. */
HtableColumn *
htable_map_member(HtableMapping *mapping, const HtableColumn *map, const char *key)
{
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(mapping));
	HtableColumnOptions text = {.encoding = HTABLE_ENCODING_TEXT};
	rc_bytes	qualifier = htable_mapping_name(key);
	HtableColumn *member = NULL;

	for (int i = 0; i < mapping->nmembers && member == NULL; i++)
	{
		HtableColumn *column = mapping->columns[mapping->natts + i];

		if (column->map == map && htable_bytes_compare(column->qualifier, qualifier) == 0)
			member = column;
	}
	if (member == NULL && htable_map_has(map, qualifier))
	{
		member = palloc0(sizeof(HtableColumn));
		member->kind = HTABLE_COLUMN_CELL;
		member->attnum = mapping->natts + ++mapping->nmembers;
		member->name = map->name;
		member->typid = TEXTOID;
		member->typmod = -1;
		member->collation = DEFAULT_COLLATION_OID;
		member->family = map->family;
		member->qualifier = qualifier;
		member->map = map;
		member->key = pstrdup(key);
		member->on_bad = map->on_bad;
		member->may_be_dead = map->may_be_dead;
		member->codec = htable_codec_make(&text, TEXTOID, -1, map->name);
		if (map->map_encoding == HTABLE_MAP_HEX)
		{
			/* In a hex map every cell decodes, but the member's value is the hex form and not the cell's bytes. */
			member->on_bad = HTABLE_ON_BAD_ERROR;
			member->codec->key_order = HTABLE_KEY_OPAQUE;
		}
		else if (map->map_encoding == HTABLE_MAP_BIGINT)
			member->codec->key_order = HTABLE_KEY_OPAQUE;
		mapping->columns = repalloc(mapping->columns,
									sizeof(HtableColumn *) * (mapping->natts + mapping->nmembers));
		mapping->columns[member->attnum - 1] = member;
	}
	MemoryContextSwitchTo(caller);
	return member;
}

/*
 * Lists the map members that predicates test, for the plan, as flat pairs of the map's attribute number and the
 * member's key.
 */
List *
htable_map_members(const HtableMapping *mapping)
{
	List	   *members = NIL;

	for (int i = 0; i < mapping->nmembers; i++)
	{
		const HtableColumn *member = mapping->columns[mapping->natts + i];

		members = lappend(members, makeInteger(member->map->attnum));
		members = lappend(members, makeString(member->key));
	}
	return members;
}

/* Recreates the pseudo-columns of map members in the order of the list, so that they get the same attribute numbers. */
void
htable_map_restore(HtableMapping *mapping, List *members)
{
	for (int i = 0; i < list_length(members); i += 2)
		htable_map_member(mapping, htable_mapping_column(mapping, intVal(list_nth(members, i))),
							 strVal(list_nth(members, i + 1)));
}
