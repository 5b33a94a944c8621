/*
 * mirror_swap.c
 *		Frees the unique values of rows, so that the rows can swap them.
 *
 * Rows in HBase may have swapped values in steps that a unique index allows, but a mirror sees only
 * the outcome, and PostgreSQL checks a non-deferrable index row by row.  So the rows go through an
 * intermediate state, which is not visible outside the transaction, except to triggers and to
 * logical decoding.
 */
#include "mirror_rows.h"
#include "fdw/write/index/maintain.h"

#include "access/genam.h"
#include "access/relation.h"
#include "access/sysattr.h"
#include "catalog/pg_trigger.h"
#include "optimizer/optimizer.h"
#include "utils/datum.h"
#include "utils/hsearch.h"

/* Properties of the table and its partitions that limit the swap methods.  Sets contain indexes into mrel->columns. */
typedef struct SwapConstraints
{
	Bitmapset  *unique;			/* non-key columns used by unique indexes and exclusion constraints */
	Bitmapset  *not_null;
	bool		is_deferrable;	/* at least one unique or exclusion constraint is deferrable */
	bool		has_references; /* a foreign key references non-key columns, and may cascade */
	bool		cannot_reinsert;	/* deleting and reinserting a row is not equivalent to updating it */
} SwapConstraints;

/* ---- the table's constraints ---- */

/*
 * Returns the attribute numbers, offset as by pull_varattnos, on which unique indexes and exclusion constraints depend.
 */
static Bitmapset *
columns_of_unique_constraints(Relation part, SwapConstraints *rules)
{
	List	   *indexes = RelationGetIndexList(part);
	Bitmapset  *attnos = NULL;

	foreach_oid(index_oid, indexes)
	{
		Relation	index = index_open(index_oid, AccessShareLock);

		if (index->rd_index->indisunique || index->rd_index->indisexclusion)
		{
			for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
				attnos = bms_add_member(attnos, index->rd_index->indkey.values[i] - FirstLowInvalidHeapAttributeNumber);
			pull_varattnos((Node *) RelationGetIndexExpressions(index), 1, &attnos);
			pull_varattnos((Node *) RelationGetIndexPredicate(index), 1, &attnos);
			rules->is_deferrable |= !index->rd_index->indimmediate;
		}
		index_close(index, NoLock);
	}
	return attnos;
}

/*
 * Updates `rules` for the table's triggers.  A foreign key's triggers on the referenced table name the index it uses.
 */
static void
collect_trigger_restrictions(Relation part, SwapConstraints *rules)
{
	if (part->trigdesc == NULL)
		return;
	for (int i = 0; i < part->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &part->trigdesc->triggers[i];
		bool		is_referred_to = RI_FKey_trigger_type(trigger->tgfoid) == RI_TRIGGER_PK;

		rules->cannot_reinsert |= is_referred_to || htable_trigger_is_of_user(trigger);
		rules->has_references |= is_referred_to && trigger->tgconstrindid != htable_mirror_primary_key(part);
		if (htable_trigger_is_of_fkey(trigger) && TRIGGER_FOR_DELETE(trigger->tgtype) && trigger->tgqual != NULL)
		{
			Bitmapset  *columns = NULL;

			pull_varattnos(stringToNode(trigger->tgqual), PRS2_OLD_VARNO, &columns);
			rules->cannot_reinsert = true;
			rules->has_references |= !bms_is_subset(columns,
													RelationGetIndexAttrBitmap(part, INDEX_ATTR_BITMAP_PRIMARY_KEY));
		}
	}
}

static void
collect_swap_constraints(const HtableMirrorRel *mrel, Relation part, SwapConstraints *rules)
{
	TupleDesc	desc = RelationGetDescr(part);
	const Bitmapset *unique = columns_of_unique_constraints(part, rules);

	collect_trigger_restrictions(part, rules);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(desc, i);
		int			column_index = column->attisdropped ? -1 : SPI_fnumber(mrel->columns, NameStr(column->attname)) - 1;

		rules->cannot_reinsert |= column_index < 0 && !column->attisdropped && column->attgenerated == '\0';
		if (column_index >= mrel->keys->natts && bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, unique))
			rules->unique = bms_add_member(rules->unique, column_index);
		if (column_index >= 0 && column->attnotnull)
			rules->not_null = bms_add_member(rules->not_null, column_index);
	}
}

static SwapConstraints
swap_constraints_of_mirror(const HtableMirrorRel *mrel)
{
	List	   *parts = htable_mirror_rel_partitions(mrel);
	SwapConstraints rules = {.unique = NULL};

	foreach_oid(part_oid, parts)
	{
		Relation	part = relation_open(part_oid, NoLock);

		collect_swap_constraints(mrel, part, &rules);
		relation_close(part, NoLock);
	}
	return rules;
}

/* ---- freeing unique values ---- */

/* Sets columns to the new values or to NULL, in the rows where one of them is about to change. */
static void
update_changing_unique_columns(const HtableMirrorRel *mrel, const List *rows, const Bitmapset *columns,
							   const char *values)
{
	htable_execute_sql_over_rows(psprintf("UPDATE %s SET (%s) = ROW(%s) FROM h WHERE %s AND %s",
										  htable_mirror_local_table_sql(mrel),
										  htable_mirror_column_list(mrel, "", columns),
										  values, htable_mirror_key_join_sql(mrel),
										  htable_mirror_rows_differ_sql(mrel, columns)), rows, mrel->columns);
}

/* Returns the columns that differ in at least one row, so that UPDATE OF triggers do not fire for the others. */
static Bitmapset *
columns_that_differ_in_any_row(const HtableMirrorRel *mrel, const List *rows, const Bitmapset *columns)
{
	Bitmapset  *changing = NULL;

	for (int i = bms_next_member(columns, -1); i >= 0; i = bms_next_member(columns, i))
		if (htable_query_over_rows("true", psprintf("h JOIN %s ON %s WHERE %s LIMIT 1",
													htable_mirror_local_table_sql(mrel),
													htable_mirror_key_join_sql(mrel),
													htable_mirror_rows_differ_sql(mrel, bms_make_singleton(i))),
								   rows, mrel->columns).n > 0)
			changing = bms_add_member(changing, i);
	return changing;
}

bool
htable_release_unique_values(const HtableMirrorRel *mrel, const List *rows, HtableUniqueSwapMethod method)
{
	SwapConstraints rules = swap_constraints_of_mirror(mrel);
	const Bitmapset *columns = NULL;

	if (method == HTABLE_SWAP_AT_ONCE && rules.is_deferrable &&
		(columns = columns_that_differ_in_any_row(mrel, rows, rules.unique)) != NULL)
		update_changing_unique_columns(mrel, rows, columns, htable_mirror_column_list(mrel, "h.", columns));
	if (method == HTABLE_SWAP_BY_NULLS && !rules.has_references)
	{
		columns = bms_difference(rules.unique, rules.not_null);
		for (int i = bms_next_member(columns, -1); i >= 0; i = bms_next_member(columns, i))
			update_changing_unique_columns(mrel, rows, bms_make_singleton(i), "NULL");
	}
	if (method != HTABLE_SWAP_BY_DELETING || rules.cannot_reinsert)
		return !bms_is_empty(columns);
	htable_execute_sql_over_rows(psprintf("DELETE FROM %s USING h WHERE %s", htable_mirror_local_table_sql(mrel),
										  htable_mirror_key_join_sql(mrel)), rows, mrel->columns);
	return true;
}

/* ---- dependencies between rows ---- */

/* A value of a unique column, identified by its hash. */
typedef struct UniqueValue
{
	uint64		hash;			/* hash key: the column's index and the hash of the value */
	int			holders;		/* rows that have this value now and can still give it up */
	List	   *takers;			/* the SwapRow that want this value */
} UniqueValue;

/* A row that may change its unique values. */
typedef struct SwapRow
{
	HtableMirrorRow *row;
	List	   *old_values;		/* the UniqueValue that the row gives up */
	int			obtainable;		/* number of values that the row wants and that another row can give up */
} SwapRow;

static UniqueValue *
find_or_add_unique_value(HTAB *values, int column, TupleDesc desc, HeapTuple tuple, int attno)
{
	Form_pg_attribute type = TupleDescAttr(desc, attno - 1);
	bool		isnull;
	Datum		datum = heap_getattr(tuple, attno, desc, &isnull);
	uint64		hash = (uint64) column << 32 | (isnull ? 0 : datum_image_hash(datum, type->attbyval, type->attlen));
	bool		found;
	UniqueValue *value = hash_search(values, &hash, HASH_ENTER, &found);

	if (!found)
		*value = (UniqueValue) {hash, 0, NIL};
	return value;
}

/* Records which unique values the row gives up and which it wants.  `old` has its current values. */
static void
record_old_and_wanted_values(const HtableMirrorRel *mrel, HTAB *values, const Bitmapset *columns, SwapRow *swapper,
							 HeapTuple old, TupleDesc desc)
{
	int			attno = 0;

	for (int i = bms_next_member(columns, -1); i >= 0; i = bms_next_member(columns, i))
	{
		UniqueValue *given = find_or_add_unique_value(values, i, desc, old, ++attno);
		UniqueValue *taken = find_or_add_unique_value(values, i, mrel->columns, swapper->row->tuple, i + 1);

		if (given == taken)
			continue;
		given->holders++;
		swapper->old_values = lappend(swapper->old_values, given);
		taken->takers = lappend(taken->takers, swapper);
	}
}

/*
 * Adds `change` to `obtainable` of each row that wants the unique value.  Appends rows that can then obtain no value
 * to `stuck`.
 */
static List *
adjust_obtainable_value_counts(const UniqueValue *value, int change, List *stuck)
{
	foreach_ptr(SwapRow, row, value->takers)
		if ((row->obtainable += change) == 0)
			stuck = lappend(stuck, row);
	return stuck;
}

/*
 * Computes `obtainable` for all rows.  A row that can obtain none of the values it wants keeps its old ones, which can
 * block other rows in turn.
 */
static void
find_rows_that_cannot_swap(HTAB *values, SwapRow *swappers, int n)
{
	List	   *stuck = NIL;
	HASH_SEQ_STATUS walk;

	hash_seq_init(&walk, values);
	for (const UniqueValue *value; (value = hash_seq_search(&walk)) != NULL;)
		if (value->holders > 0)
			adjust_obtainable_value_counts(value, 1, NIL);
	for (int i = 0; i < n; i++)
		if (swappers[i].obtainable == 0)
			stuck = lappend(stuck, &swappers[i]);
	for (int i = 0; i < list_length(stuck); i++)
		foreach_ptr(UniqueValue, value, ((SwapRow *) list_nth(stuck, i))->old_values)
			if (--value->holders == 0)
				stuck = adjust_obtainable_value_counts(value, -1, stuck);
}

List *
htable_rows_swapping_unique_values(const HtableMirrorRel *mrel, const List *rows)
{
	const Bitmapset *columns = swap_constraints_of_mirror(mrel).unique;
	HASHCTL		table = {.keysize = sizeof(uint64),.entrysize = sizeof(UniqueValue),.hcxt = CurrentMemoryContext};
	List	   *closed = NIL;
	HtableQueryResult old;
	HTAB	   *values;
	SwapRow	   *swappers;

	if (columns == NULL)
		return NIL;
	old = htable_query_over_rows(htable_mirror_column_list(mrel, "l.", columns),
								 psprintf("h JOIN %s ON %s", htable_mirror_local_table_sql(mrel),
										  htable_mirror_key_join_sql(mrel)), rows, mrel->keys);
	values = hash_create("htable_fdw unique values", Max(old.n, 1), &table, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	swappers = palloc0(sizeof(SwapRow) * old.n);
	for (int i = 0; i < old.n; i++)
	{
		swappers[i].row = htable_source_row_of_result(&old, i, rows);
		record_old_and_wanted_values(mrel, values, columns, &swappers[i], old.tuples[i], old.desc);
	}
	find_rows_that_cannot_swap(values, swappers, old.n);
	for (int i = 0; i < old.n; i++)
		if (swappers[i].obtainable > 0)
			closed = lappend(closed, swappers[i].row);
	hash_destroy(values);
	return closed;
}
