/*
 * map_member.c
 *		Members of a map as columns: which of them a query uses, and what one is to
 *		a condition that tests it, which is like a text column of its own.
 */
#include "table.h"

#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "utils/memutils.h"

/* Of each map the attribute number and the keys, as htable_mapuse_find has them. */
void
htable_map_use(HtableMapping *mapping, List *uses)
{
	ListCell   *lc;

	foreach(lc, uses)
	{
		List	   *use = lfirst(lc);
		HtableColumn *column = mapping->columns[intVal(linitial(use)) - 1];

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

/*
 * The column that a member of a map is to conditions; its number is beyond
 * those of the table.  NULL: the key lies outside the map, so it is no cell.
 */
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
			/* every cell has a value, but not the one that its bytes are */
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

/* The members, for the plan: attribute number of the map and key, one after the other. */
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

/* Makes them again, under the same numbers. */
void
htable_map_restore(HtableMapping *mapping, List *members)
{
	for (int i = 0; i < list_length(members); i += 2)
		htable_map_member(mapping, mapping->columns[intVal(list_nth(members, i)) - 1],
							 strVal(list_nth(members, i + 1)));
}
