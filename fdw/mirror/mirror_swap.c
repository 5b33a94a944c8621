/*
 * mirror_swap.c
 *		Makes rows give up their unique values, so that they can take each other's.
 *
 * HBase may have passed values around in steps that a unique index allows, but a mirror sees only
 * the outcome, and PostgreSQL checks an index that is not deferrable row by row.  So the rows take
 * a step of their own.  It is not visible outside the transaction, except to triggers and to
 * logical decoding.
 */
#include "mirror_rows.h"

#include "access/genam.h"
#include "access/relation.h"
#include "access/sysattr.h"
#include "optimizer/optimizer.h"
#include "utils/datum.h"
#include "utils/hsearch.h"

/* This is what the table and its partitions allow.  The sets have indexes of mrel->columns. */
typedef struct Rules
{
	Bitmapset  *unique;			/* Unique indexes and exclusion constraints depend on these, besides the key. */
	Bitmapset  *not_null;
	bool		is_deferrable;	/* One of those constraints is. */
	bool		has_references; /* A foreign key refers to other columns than the key, and may cascade. */
	bool		keeps_rows;		/* Deleting and inserting a row does not equal updating it. */
} Rules;

/* ---- the rules ---- */

/* Returns the attribute numbers, offset as by pull_varattnos, on which unique indexes and exclusion constraints depend. */
static Bitmapset *
unique_attributes(Relation part, Rules *rules)
{
	List	   *indexes = RelationGetIndexList(part);
	Bitmapset  *attnos = NULL;
	ListCell   *lc;

	foreach(lc, indexes)
	{
		Relation	index = index_open(lfirst_oid(lc), AccessShareLock);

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

/* The triggers of a foreign key on the table that it refers to name the index that it uses. */
static void
add_triggers(Relation part, Rules *rules)
{
	for (int i = 0; part->trigdesc != NULL && i < part->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &part->trigdesc->triggers[i];
		bool		is_referred_to = RI_FKey_trigger_type(trigger->tgfoid) == RI_TRIGGER_PK;

		rules->keeps_rows |= is_referred_to || !trigger->tgisinternal;
		rules->has_references |= is_referred_to && trigger->tgconstrindid != htable_mirror_primary_key(part);
	}
}

static void
add_rules(const HtableMirrorRel *mrel, Relation part, Rules *rules)
{
	TupleDesc	desc = RelationGetDescr(part);
	const Bitmapset *unique = unique_attributes(part, rules);

	add_triggers(part, rules);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(desc, i);
		int			place = column->attisdropped ? -1 : SPI_fnumber(mrel->columns, NameStr(column->attname)) - 1;

		rules->keeps_rows |= place < 0 && !column->attisdropped && column->attgenerated == '\0';
		if (place >= mrel->keys->natts && bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, unique))
			rules->unique = bms_add_member(rules->unique, place);
		if (place >= 0 && column->attnotnull)
			rules->not_null = bms_add_member(rules->not_null, place);
	}
}

static Rules
rules_of(const HtableMirrorRel *mrel)
{
	List	   *parts = htable_mirror_rel_parts(mrel);
	Rules		rules = {.unique = NULL};
	ListCell   *lc;

	foreach(lc, parts)
	{
		Relation	part = relation_open(lfirst_oid(lc), NoLock);

		add_rules(mrel, part, &rules);
		relation_close(part, NoLock);
	}
	return rules;
}

/* ---- giving values up ---- */

/* Sets columns to the new values or to NULL, in the rows where one of them is about to change. */
static void
set_columns(const HtableMirrorRel *mrel, const List *rows, const Bitmapset *columns, const char *values)
{
	htable_mirror_execute(psprintf("UPDATE %s SET (%s) = ROW(%s) FROM h WHERE %s AND %s", htable_mirror_rel_target(mrel),
								   htable_mirror_column_list(mrel, "", columns), values, htable_mirror_rel_same_key(mrel),
								   htable_mirror_differs(mrel, columns)), rows, mrel->columns);
}

/* Returns those of the columns that differ in some row, so that no trigger hears of the others. */
static Bitmapset *
changing_columns(const HtableMirrorRel *mrel, const List *rows, const Bitmapset *columns)
{
	Bitmapset  *changing = NULL;

	for (int i = bms_next_member(columns, -1); i >= 0; i = bms_next_member(columns, i))
		if (htable_mirror_query("true", psprintf("h JOIN %s ON %s WHERE %s LIMIT 1", htable_mirror_rel_target(mrel), htable_mirror_rel_same_key(mrel),
												 htable_mirror_differs(mrel, bms_make_singleton(i))), rows, mrel->columns).n > 0)
			changing = bms_add_member(changing, i);
	return changing;
}

bool
htable_swap_vacate(const HtableMirrorRel *mrel, const List *rows, HtableSwapWay way)
{
	Rules		rules = rules_of(mrel);
	const Bitmapset *columns = NULL;

	if (way == HTABLE_SWAP_AT_ONCE && rules.is_deferrable && (columns = changing_columns(mrel, rows, rules.unique)) != NULL)
		set_columns(mrel, rows, columns, htable_mirror_column_list(mrel, "h.", columns));
	if (way == HTABLE_SWAP_BY_NULLS && !rules.has_references)
	{
		columns = bms_difference(rules.unique, rules.not_null);
		for (int i = bms_next_member(columns, -1); i >= 0; i = bms_next_member(columns, i))
			set_columns(mrel, rows, bms_make_singleton(i), "NULL");
	}
	if (way != HTABLE_SWAP_BY_DELETING || rules.keeps_rows)
		return !bms_is_empty(columns);
	htable_mirror_execute(psprintf("DELETE FROM %s USING h WHERE %s", htable_mirror_rel_target(mrel), htable_mirror_rel_same_key(mrel)), rows, mrel->columns);
	return true;
}

/* ---- who waits for whom ---- */

/* This is a value of a unique column, by its hash. */
typedef struct Value
{
	uint64		hash;			/* This is the key. */
	int			holders;		/* So many of the rows that are left give it up. */
	List	   *takers;			/* These are Mover. */
} Value;

typedef struct Mover
{
	HtableMirrorRow *row;
	List	   *gives;			/* These are Value. */
	int			offers;			/* So many of the values that it takes have holders. */
} Mover;

static Value *
find_value(HTAB *values, int column, TupleDesc desc, HeapTuple tuple, int attno)
{
	Form_pg_attribute type = TupleDescAttr(desc, attno - 1);
	bool		isnull;
	Datum		datum = heap_getattr(tuple, attno, desc, &isnull);
	uint64		hash = (uint64) column << 32 | (isnull ? 0 : datum_image_hash(datum, type->attbyval, type->attlen));
	bool		found;
	Value	   *value = hash_search(values, &hash, HASH_ENTER, &found);

	if (!found)
		*value = (Value) {hash, 0, NIL};
	return value;
}

static void
link_values(const HtableMirrorRel *mrel, HTAB *values, const Bitmapset *columns, Mover *mover, HeapTuple old, TupleDesc desc)
{
	int			attno = 0;

	for (int i = bms_next_member(columns, -1); i >= 0; i = bms_next_member(columns, i))
	{
		Value	   *given = find_value(values, i, desc, old, ++attno);
		Value	   *taken = find_value(values, i, mrel->columns, mover->row->tuple, i + 1);

		if (given == taken)
			continue;
		given->holders++;
		mover->gives = lappend(mover->gives, given);
		taken->takers = lappend(taken->takers, mover);
	}
}

/* Counts an offer more or less for the takers of a value, and adds to `stuck` those that have none left. */
static List *
change_offers(const Value *value, int change, List *stuck)
{
	ListCell   *lc;

	foreach(lc, value->takers)
		if ((((Mover *) lfirst(lc))->offers += change) == 0)
			stuck = lappend(stuck, lfirst(lc));
	return stuck;
}

/* The rows that are stuck keep their values, so those that wait for these are stuck, too. */
static void
spread_stuck(HTAB *values, Mover *movers, int n)
{
	List	   *stuck = NIL;
	HASH_SEQ_STATUS walk;
	ListCell   *lc;

	hash_seq_init(&walk, values);
	for (const Value *value; (value = hash_seq_search(&walk)) != NULL;)
		if (value->holders > 0)
			change_offers(value, 1, NIL);
	for (int i = 0; i < n; i++)
		if (movers[i].offers == 0)
			stuck = lappend(stuck, &movers[i]);
	for (int i = 0; i < list_length(stuck); i++)
		foreach(lc, ((Mover *) list_nth(stuck, i))->gives)
			if (--((Value *) lfirst(lc))->holders == 0)
				stuck = change_offers(lfirst(lc), -1, stuck);
}

List *
htable_swap_closed_rows(const HtableMirrorRel *mrel, const List *rows)
{
	const Bitmapset *columns = rules_of(mrel).unique;
	HASHCTL		table = {.keysize = sizeof(uint64),.entrysize = sizeof(Value),.hcxt = CurrentMemoryContext};
	List	   *closed = NIL;
	HtableQueryResult old;
	HTAB	   *values;
	Mover	   *movers;

	if (columns == NULL)
		return NIL;
	old = htable_mirror_query(htable_mirror_column_list(mrel, "l.", columns),
							  psprintf("h JOIN %s ON %s", htable_mirror_rel_target(mrel), htable_mirror_rel_same_key(mrel)), rows, mrel->keys);
	values = hash_create("htable_fdw unique values", Max(old.n, 1), &table, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	movers = palloc0(sizeof(Mover) * old.n);
	for (int i = 0; i < old.n; i++)
	{
		movers[i].row = htable_result_row(&old, i, rows);
		link_values(mrel, values, columns, &movers[i], old.tuples[i], old.desc);
	}
	spread_stuck(values, movers, old.n);
	for (int i = 0; i < old.n; i++)
		if (movers[i].offers > 0)
			closed = lappend(closed, movers[i].row);
	hash_destroy(values);
	return closed;
}
