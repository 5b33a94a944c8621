/*
 * conflict_plan.c
 * Makes the planner accept INSERT … ON CONFLICT (key) on foreign tables.
 *
 * PostgreSQL looks for a unique index on the conflict target, and foreign tables have none (42P10).  If the target's
 * columns are a row key that is unique (unique_key.c), the target is removed from the statement, so that PostgreSQL
 * looks for no index.  So is a target that matches unique indexes in HBase, whose names then travel to the executor as
 * junk entries of the target list of EXCLUDED: that list reaches routed partitions, too.
 */
#include "plan.h"
#include "fdw/source/index.h"

#include "access/table.h"
#include "catalog/partition.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/planner.h"
#include "parser/parsetree.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

/* Returns the column names and the expressions in ON CONFLICT (…), or NIL if one asks for another equality. */
static List *
conflict_target_elements(const OnConflictExpr *conflict, Oid relid)
{
	List	   *names = NIL;
	ListCell   *lc;

	foreach(lc, conflict->arbiterElems)
	{
		const InferenceElem *element = lfirst_node(InferenceElem, lc);
		const Var  *column = (const Var *) element->expr;

		if (OidIsValid(element->inferopclass) ||
			(OidIsValid(element->infercollid) && element->infercollid != exprCollation(element->expr)))
			return NIL;
		names = lappend(names, IsA(column, Var) && column->varattno > 0 ?
						(Node *) makeString(get_attname(relid, column->varattno, false)) : element->expr);
	}
	return names;
}

/*
 * Returns the column names of the constraint in ON CONFLICT ON CONSTRAINT, or NIL unless it is unique and immediate.
 * A parent of foreign partitions gets one from ALTER TABLE ONLY.  PostgreSQL would refuse its invalid index.
 */
static List *
constraint_column_names(Oid constraint, Oid relid)
{
	HeapTuple	tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(get_constraint_index(constraint)));
	Form_pg_index index;
	List	   *names = NIL;

	if (tuple == NULL)
		return NIL;
	index = (Form_pg_index) GETSTRUCT(tuple);
	for (int i = 0; !index->indisexclusion && index->indimmediate && i < index->indnkeyatts; i++)
		names = lappend(names, makeString(get_attname(relid, index->indkey.values[i], false)));
	ReleaseSysCache(tuple);
	return names;
}

/* An index is unique only within its foreign table, so it serves a parent only if that has no other partition. */
static const List *
own_indexes_of(const HtableUniqueKey *key)
{
	return OidIsValid(key->only_table) ? htable_mapping_make(key->only_table)->own_indexes : NIL;
}

/* A conflict target, whose Vars are columns of `relid`. */
typedef struct ConflictTarget
{
	Oid			relid;
	List	   *elements;
	Node	   *where;
} ConflictTarget;

/* Compares as infer_arbiter_indexes does, with the index's folded expressions or with those that were written. */
static bool
matches_index(const ConflictTarget *target, Oid table, const HtableIndexDefinition *index, bool as_written)
{
	List	   *inputs = list_copy(index->inputs);
	List	   *elements = NIL;
	List	   *wanted = NIL;
	Node	   *condition;
	ListCell   *lc;

	foreach(lc, index->columns)
		elements = lappend(elements, makeString(lfirst(lc)));
	if (list_difference(elements, target->elements) != NIL)
		return false;
	foreach(lc, as_written ? index->elements : index->expressions)
	{
		if (!as_written)
			elements = lappend(elements, htable_analyze_folded_expression(table, lfirst(lc), inputs));
		else if (htable_element_is_expression(lfirst(lc)))
			elements = lappend(elements, htable_analyze_written_expression(table, lfirst(lc), &inputs));
	}
	foreach(lc, target->elements)
		wanted = lappend(wanted, IsA(lfirst(lc), String) ? lfirst(lc) :
						 htable_replace_columns_by_inputs(lfirst(lc), target->relid, &inputs));
	if (list_difference(elements, wanted) != NIL || list_difference(wanted, elements) != NIL)
		return false;
	if (!htable_index_is_computed(index) || index->predicate == NULL)
		return true;
	condition = as_written ? htable_analyze_written_expression(table, index->predicate, &inputs) :
		htable_analyze_folded_expression(table, index->condition, inputs);
	return predicate_implied_by(make_ands_implicit(canonicalize_qual((Expr *) condition, false)),
								(List *) htable_replace_columns_by_inputs(target->where, target->relid, &inputs),
								false);
}

/* Returns the names of all matching unique indexes.  The written form matches after a change of a function. */
static List *
find_unique_indexes(const HtableUniqueKey *key, const ConflictTarget *target, bool as_written)
{
	List	   *names = NIL;
	ListCell   *lc;

	foreach(lc, own_indexes_of(key))
	{
		const HtableIndexDefinition *index = lfirst(lc);

		if (index->is_unique && !index->is_invalid && matches_index(target, key->only_table, index, as_written))
			names = lappend(names, pstrdup(index->name));
	}
	return names != NIL || as_written ? names : find_unique_indexes(key, target, true);
}

List *
htable_conflict_target_indexes(const ModifyTable *plan)
{
	List	   *names = NIL;
	ListCell   *lc;

	foreach(lc, plan->exclRelTlist)
	{
		const TargetEntry *entry = lfirst(lc);

		/* Before version 16, a plan that is written and read again loses its empty strings. */
		if (entry->resjunk && IsA(entry->expr, Const))
			names = lappend(names, entry->resname != NULL ? entry->resname : "");
	}
	return names;
}

/* Raises PostgreSQL's own error for an unmatched conflict target, with a hint that names the row key. */
static void
raise_unmatched_conflict_target(const HtableUniqueKey *key)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_COLUMN_REFERENCE),
			 errmsg("there is no unique or exclusion constraint matching the ON CONFLICT specification"),
			 errhint(own_indexes_of(key) == NIL ? "In HBase only the row key is unique: ON CONFLICT (%s)." :
					 "Name the columns of a unique index, or those of the row key: ON CONFLICT (%s).",
					 htable_unique_key_column_list(key))));
}

/*
 * Rejects an upsert if a trigger wants a transition table.  PostgreSQL does so for an UPDATE of a foreign table, but
 * never learns that an upsert has updated a row.
 */
void
htable_conflict_refuse_transition_tables(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	const TriggerDesc *triggers = rel->trigdesc;
	bool		found = triggers != NULL &&
		(triggers->trig_insert_new_table || triggers->trig_update_old_table || triggers->trig_update_new_table);

	table_close(rel, NoLock);
	if (found)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot collect transition tuples from child foreign tables"),
				 errdetail("A trigger on table \"%s\" has a transition table.", get_rel_name(relid))));
}

/* Only such a table can have both a key and foreign partitions, so others do not pay for a search. */
static bool
has_invalid_partitioned_index(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	List	   *indexes = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE ? RelationGetIndexList(rel) : NIL;
	bool		found = false;
	ListCell   *lc;

	/* PostgreSQL would take these locks later, and might only then learn of a move. */
	foreach(lc, indexes)
		LockRelationOid(lfirst_oid(lc), RowExclusiveLock);
	foreach(lc, indexes)
		found |= !get_index_isvalid(lfirst_oid(lc));
	table_close(rel, NoLock);
	return found;
}

static void
accept_conflict_target(PlannerInfo *root, Oid relid)
{
	OnConflictExpr *conflict = root->parse->onConflict;
	const HtableUniqueKey *key = htable_describe_unique_row_key(relid, has_invalid_partitioned_index(relid));
	List	   *names;
	List	   *indexes = NIL;
	ListCell   *lc;

	if (key == NULL)
		return;
	if (!OidIsValid(conflict->constraint))
		names = conflict_target_elements(conflict, relid);
	else if ((names = constraint_column_names(conflict->constraint, relid)) == NIL)
		return;
	if (!htable_unique_key_has_columns(key, names) &&
		(indexes = find_unique_indexes(key, &(ConflictTarget) {relid, names, conflict->arbiterWhere}, false)) == NIL)
		raise_unmatched_conflict_target(key);
	if (key->obstacle != NULL && indexes == NIL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("ON CONFLICT (%s) is not supported for relation \"%s\"",
						htable_unique_key_column_list(key), get_rel_name(relid)),
				 errdetail_internal("%s", key->obstacle)));
	if (conflict->action == ONCONFLICT_UPDATE &&
		compat_references_returning_old((Node *) root->parse->returningList, NULL))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("RETURNING cannot show what rows of foreign table \"%s\" were before ON CONFLICT DO UPDATE",
						get_rel_name(relid)),
				 errdetail("PostgreSQL takes only the new row from foreign tables.")));
	if (conflict->action == ONCONFLICT_UPDATE)
		htable_conflict_refuse_transition_tables(relid);
	foreach(lc, indexes != NIL ? indexes : list_make1(""))
		conflict->exclRelTlist = lappend(conflict->exclRelTlist,
										 makeTargetEntry((Expr *) makeBoolConst(true, false), -1, lfirst(lc), true));
	conflict->arbiterElems = NIL;
	conflict->constraint = InvalidOid;
	conflict->arbiterWhere = NULL;
	root->glob->relationOids = list_concat(root->glob->relationOids, key->relids);
}

void
htable_plan_on_conflict_target(PlannerInfo *root)
{
	const OnConflictExpr *conflict = root->parse->onConflict;

	if (unlikely(conflict != NULL) && (conflict->arbiterElems != NIL || OidIsValid(conflict->constraint)) &&
		(conflict->action == ONCONFLICT_UPDATE || conflict->action == ONCONFLICT_NOTHING))
		accept_conflict_target(root, planner_rt_fetch(root->parse->resultRelation, root)->relid);
}

/* ---- upserts that wait for the first move of a partition ---- */

/* Registry of the partitioned tables whose running upserts have arbiter indexes, by OID. */
static dlist_head arbitrated_tables = DLIST_STATIC_INIT(arbitrated_tables);

void
htable_note_partitioned_arbiters(EState *estate)
{
	ListCell   *lc;

	foreach(lc, estate->es_opened_result_relations)
	{
		ResultRelInfo *target = lfirst(lc);
		Relation	rel = target->ri_RelationDesc;

		if (target->ri_onConflictArbiterIndexes != NIL && rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE)
			htable_registry_add(estate->es_query_cxt, &arbitrated_tables, (void *) (uintptr_t) rel->rd_id, target);
	}
}

/* PostgreSQL would fail with an internal error. */
void
htable_refuse_outdated_arbiter(Oid partition)
{
	ListCell   *lc;

	foreach(lc, dlist_is_empty(&arbitrated_tables) ? NIL : get_partition_ancestors(partition))
	{
		if (htable_registry_find(&arbitrated_tables, (void *) (uintptr_t) lfirst_oid(lc)) != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("partition \"%s\" was moved to HBase while the statement ran", get_rel_name(partition)),
					 errhint("Repeat the transaction.")));
	}
}
