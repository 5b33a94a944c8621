/*
 * conflict_plan.c
 * Makes the planner accept INSERT … ON CONFLICT (key) on foreign tables.
 *
 * PostgreSQL looks for a unique index on the conflict target, and foreign tables have none (42P10).  If the target's
 * columns are a row key that is unique (unique_key.c), the target is removed from the statement, so that PostgreSQL
 * looks for no index.  So is a target that matches a unique index in HBase, whose name then travels to the executor as
 * a junk entry of the target list of EXCLUDED: that list reaches routed partitions, too.
 */
#include "plan.h"

#include "access/table.h"
#include "catalog/partition.h"
#include "nodes/makefuncs.h"
#include "optimizer/planner.h"
#include "parser/parsetree.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

/* Returns the column names in ON CONFLICT (…), or NIL if the target has anything but plain columns. */
static List *
conflict_target_column_names(const OnConflictExpr *conflict, Oid relid)
{
	List	   *names = NIL;
	ListCell   *lc;

	foreach(lc, conflict->arbiterElems)
	{
		const InferenceElem *element = lfirst_node(InferenceElem, lc);
		const Var  *column = (const Var *) element->expr;

		if (!IsA(column, Var) || column->varattno <= 0 || OidIsValid(element->inferopclass) ||
			(OidIsValid(element->infercollid) && element->infercollid != column->varcollid))
			return NIL;
		names = lappend(names, makeString(get_attname(relid, column->varattno, false)));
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

/* Returns the name of a unique index on exactly these columns, or NULL. */
static char *
find_unique_index(const HtableUniqueKey *key, List *names)
{
	ListCell   *lc;

	foreach(lc, own_indexes_of(key))
	{
		const HtableIndexDefinition *index = lfirst(lc);
		List	   *columns = NIL;

		for (int i = 0; i < list_length(index->columns); i++)
			columns = lappend(columns, makeString(list_nth(index->columns, i)));
		if (index->is_unique && !index->is_invalid && list_difference(columns, names) == NIL &&
			list_difference(names, columns) == NIL)
			return pstrdup(index->name);
	}
	return NULL;
}

const char *
htable_conflict_target_index(const ModifyTable *plan)
{
	const TargetEntry *last = plan->exclRelTlist != NIL ? llast(plan->exclRelTlist) : NULL;

	if (last == NULL || !last->resjunk || !IsA(last->expr, Const))
		return NULL;
	/* Before version 16, a plan that is written and read again loses its empty strings. */
	return last->resname != NULL ? last->resname : "";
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
	char	   *index = "";

	if (key == NULL)
		return;
	if (!OidIsValid(conflict->constraint))
		names = conflict_target_column_names(conflict, relid);
	else if ((names = constraint_column_names(conflict->constraint, relid)) == NIL)
		return;
	if (!htable_unique_key_has_columns(key, names) && (index = find_unique_index(key, names)) == NULL)
		raise_unmatched_conflict_target(key);
	if (key->obstacle != NULL && index[0] == '\0')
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
	conflict->exclRelTlist = lappend(conflict->exclRelTlist,
									 makeTargetEntry((Expr *) makeBoolConst(true, false), -1, index, true));
	conflict->arbiterElems = NIL;
	conflict->constraint = InvalidOid;
	/* The target's WHERE only serves to select partial indexes; a key of the whole table satisfies any predicate. */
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
