/*
 * trigger_needs.c
 *		What the triggers of a table need of the statements that fire them.
 *
 * A user's trigger may read any column and any table.  The triggers of a foreign key (foreign_keys/key_triggers.c) fire
 * only after rows have changed.  They read the row key and the columns in their WHEN, and ignore an UPDATE that changes
 * none of these.
 */
#include "table.h"

#include "access/htup_details.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "optimizer/optimizer.h"
#include "utils/syscache.h"

/* Anybody can give a trigger the name of a key's, but only a superuser can create a function in C. */
bool
htable_trigger_is_of_fkey(const Trigger *trigger)
{
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(trigger->tgfoid));
	Form_pg_proc function;
	bool		is_of_key;

	if (!HeapTupleIsValid(tuple))
		return false;
	function = (Form_pg_proc) GETSTRUCT(tuple);
	is_of_key = function->prolang == ClanguageId && strcmp(NameStr(function->proname), HTABLE_KEY_FUNCTION) == 0;
	ReleaseSysCache(tuple);
	return is_of_key;
}

bool
htable_has_user_trigger(Relation rel, int events, bool only_row_level)
{
	if (rel->trigdesc == NULL)
		return false;
	for (int i = 0; i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if ((trigger->tgtype & events) != 0 && (!only_row_level || TRIGGER_FOR_ROW(trigger->tgtype)) &&
			htable_trigger_is_of_user(trigger))
			return true;
	}
	return false;
}

/* Returns the attribute numbers of the key's columns. */
static Bitmapset *
columns_of_key_trigger(const Trigger *trigger)
{
	Node	   *condition = trigger->tgqual != NULL ? stringToNode(trigger->tgqual) : NULL;
	Bitmapset  *columns = NULL;

	foreach_node(Var, var, pull_var_clause(condition, 0))
		columns = bms_add_member(columns, Max(var->varattno, 0));
	return columns;
}

Bitmapset *
htable_columns_read_by_triggers(Relation rel, const HtableMapping *mapping, int event, const Bitmapset *written)
{
	bool		changes_row_key = event == TRIGGER_TYPE_DELETE;
	Bitmapset  *read = NULL;

	Assert(event == TRIGGER_TYPE_UPDATE || event == TRIGGER_TYPE_DELETE);
	if (htable_has_user_trigger(rel, event, true))
		return bms_add_range(NULL, 1, Max(mapping->natts, 1));
	if (rel->trigdesc == NULL)
		return NULL;
	for (int i = 0; i < mapping->nkeys; i++)
		changes_row_key |= bms_is_member(mapping->keys[i].column->attnum, written);
	for (int i = 0; i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];
		Bitmapset  *columns;

		if ((trigger->tgtype & event) == 0 || !TRIGGER_FOR_ROW(trigger->tgtype))
			continue;
		columns = columns_of_key_trigger(trigger);
		if (changes_row_key || bms_overlap(columns, written))
			read = bms_join(read, columns);
	}
	return read;
}

/* A check of the row key's columns alone would also fire for an updated row, which a NOT VALID key must let pass. */
bool
htable_triggers_ignore_upsert(Relation rel, const HtableMapping *mapping, const Bitmapset *set)
{
	Bitmapset  *cells;
	Bitmapset  *row_key = NULL;

	if (rel->trigdesc == NULL)
		return true;
	cells = bms_copy(set);
	for (int i = 0; i < mapping->nkeys; i++)
	{
		cells = bms_del_member(cells, mapping->keys[i].column->attnum);
		row_key = bms_add_member(row_key, mapping->keys[i].column->attnum);
	}
	for (int i = 0; i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if (TRIGGER_FOR_ROW(trigger->tgtype) && TRIGGER_FOR_INSERT(trigger->tgtype) &&
			(htable_trigger_is_of_user(trigger) || bms_is_subset(columns_of_key_trigger(trigger), row_key)))
			return false;
	}
	return bms_is_empty(htable_columns_read_by_triggers(rel, mapping, TRIGGER_TYPE_UPDATE, cells));
}
