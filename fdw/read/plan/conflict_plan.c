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
#include "fdw/read/source/index.h"

#include "access/table.h"
#include "catalog/partition.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/planner.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

/* Returns the column names and the expressions in ON CONFLICT (…), or NIL if one asks for another equality. */
static List *
conflict_target_elements(const OnConflictExpr *conflict, Oid relid)
{
	List	   *names = NIL;

	foreach_node(InferenceElem, element, conflict->arbiterElems)
	{
		const Var  *column = (const Var *) element->expr;

		if (OidIsValid(element->inferopclass) ||
			(OidIsValid(element->infercollid) && element->infercollid != exprCollation(element->expr)))
			return NIL;
		if (IsA(column, Var) && column->varattno > 0)
			names = lappend(names, makeString(get_attname(relid, column->varattno, false)));
		else
			names = lappend(names, element->expr);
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
	if (!index->indisexclusion && index->indimmediate)
	{
		for (int i = 0; i < index->indnkeyatts; i++)
			names = lappend(names, makeString(get_attname(relid, index->indkey.values[i], false)));
	}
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
	PlannerInfo *root;
	Oid			relid;
	List	   *elements;
	List	   *where;
} ConflictTarget;

/* Replaces the inputs that stand alone by the names of their columns, as in ConflictTarget.elements. */
static List *
name_plain_columns(List *elements, const List *inputs)
{
	List	   *named = NIL;

	foreach_ptr(Param, input, elements)
	{
		if (IsA(input, Param) && input->paramid <= list_length(inputs))
			named = lappend(named, makeString(list_nth(inputs, input->paramid - 1)));
		else
			named = lappend(named, input);
	}
	return named;
}

/* Compares as infer_arbiter_indexes does.  `columns` are the names of the index's plain columns. */
static bool
matches_folded_index(const ConflictTarget *target, Oid table, const HtableIndexDefinition *index, List *columns)
{
	List	   *inputs = list_copy(index->inputs);
	List	   *where = (List *) htable_replace_columns_by_inputs((Node *) target->where, target->relid, &inputs);
	Node	   *condition = htable_analyze_folded_expression(table, index->condition, inputs);
	List	   *wanted = NIL;
	List	   *found = NIL;

	foreach_ptr(Node, element, target->elements)
	{
		if (IsA(element, String))
			wanted = lappend(wanted, element);
		else
			wanted = lappend(wanted, htable_replace_columns_by_inputs(element, target->relid, &inputs));
	}
	wanted = name_plain_columns(wanted, inputs);
	foreach_ptr(char, sql, index->expressions)
		found = lappend(found, htable_analyze_folded_expression(table, sql, inputs));
	found = (List *) htable_simplify_for_result_relation(target->root, (Node *) found, inputs);
	found = list_concat(name_plain_columns(found, inputs), columns);
	condition = htable_simplify_for_result_relation(target->root, condition, inputs);
	return list_difference(found, wanted) == NIL && list_difference(wanted, found) == NIL &&
		predicate_implied_by(make_ands_implicit(canonicalize_qual((Expr *) condition, false)), where, false);
}

static char *
deparse_in_target(const ConflictTarget *target, Node *expression)
{
	expression = copyObject(expression);
	ChangeVarNodes(expression, target->root->parse->resultRelation, 1, 0);
	return htable_deparse_index_expression(target->relid, expression);
}

/* A function may no longer be inlined. */
static bool
matches_written_index(const ConflictTarget *target, const HtableIndexDefinition *index, const List *expressions)
{
	bool		matches = list_length(expressions) == list_length(index->expressions);

	for (int i = 0; i < list_length(expressions) && matches; i++)
		matches = htable_list_has_name(index->elements,
									   psprintf("(%s)", deparse_in_target(target, list_nth(expressions, i))));
	return matches && (index->predicate == NULL ||
					   strcmp(deparse_in_target(target, (Node *) make_ands_explicit(target->where)),
							  index->predicate) == 0);
}

static bool
matches_index(const ConflictTarget *target, Oid table, const HtableIndexDefinition *index)
{
	List	   *columns = NIL;
	List	   *expressions;

	if (!index->is_unique || index->is_invalid)
		return false;
	foreach_ptr(char, name, index->columns)
		columns = lappend(columns, makeString(name));
	if (htable_index_is_computed(index) && matches_folded_index(target, table, index, columns))
		return true;
	expressions = list_concat_unique(NIL, list_difference(target->elements, columns));
	foreach_ptr(Node, element, expressions)
	{
		if (IsA(element, String))
			return false;
	}
	if (list_difference(columns, target->elements) != NIL)
		return false;
	if (htable_index_is_computed(index))
		return matches_written_index(target, index, expressions);
	return expressions == NIL;
}

static List *
names_of_matching_indexes(const HtableUniqueKey *key, const ConflictTarget *target)
{
	List	   *names = NIL;

	foreach_ptr(HtableIndexDefinition, definition, own_indexes_of(key))
	{
		if (matches_index(target, key->only_table, definition))
			names = lappend(names, pstrdup(definition->name));
	}
	return names;
}

List *
htable_conflict_target_indexes(const ModifyTable *plan)
{
	List	   *names = NIL;

	foreach_ptr(const TargetEntry, entry, plan->exclRelTlist)
	{
		/* Before version 16, a plan that is written and read again loses its empty strings. */
		if (entry->resjunk && IsA(entry->expr, Const) && exprType((Node *) entry->expr) == BOOLOID)
			names = lappend(names, entry->resname != NULL ? entry->resname : "");
	}
	return names;
}

/* For use in ereport.  `indexes` are the table's own indexes. */
static int
errhint_name_conflict_target(const HtableUniqueKey *key, const List *indexes)
{
	const char *columns = htable_unique_key_column_list(key);

	if (key->is_of_cells)
		return errhint("Name the columns that identify a cell: ON CONFLICT (%s).", columns);
	if (indexes == NIL)
		return errhint("In HBase only the row key is unique: ON CONFLICT (%s).", columns);
	foreach_ptr(const HtableIndexDefinition, index, indexes)
	{
		if (htable_index_is_computed(index))
			return errhint("Repeat the elements and the WHERE clause of a unique index, and run REINDEX if one of its "
						   "functions was replaced. Or name the row key: ON CONFLICT (%s).", columns);
	}
	return errhint("Name the columns of a unique index, or those of the row key: ON CONFLICT (%s).", columns);
}

/* Raises PostgreSQL's own error for an unmatched conflict target, with a hint that names the row key. */
static void
raise_unmatched_conflict_target(const HtableUniqueKey *key)
{
	const List *indexes = own_indexes_of(key);

	ereport(ERROR,
			(errcode(ERRCODE_INVALID_COLUMN_REFERENCE),
			 errmsg("there is no unique or exclusion constraint matching the ON CONFLICT specification"),
			 errhint_name_conflict_target(key, indexes)));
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

	/* PostgreSQL would take these locks later, and might only then learn of a move. */
	foreach_oid(index_oid, indexes)
		LockRelationOid(index_oid, RowExclusiveLock);
	foreach_oid(index_oid, indexes)
		found |= !get_index_isvalid(index_oid);
	table_close(rel, NoLock);
	return found;
}

static void
accept_conflict_target(PlannerInfo *root, Oid relid)
{
	OnConflictExpr *conflict = root->parse->onConflict;
	const HtableUniqueKey *key = htable_describe_unique_row_key(relid, has_invalid_partitioned_index(relid));
	ConflictTarget target = {root, relid,.where = (List *) conflict->arbiterWhere};
	List	   *indexes = NIL;

	if (key == NULL)
		key = htable_describe_key_of_cells(relid);
	if (key == NULL)
		return;
	if (!OidIsValid(conflict->constraint))
		target.elements = conflict_target_elements(conflict, relid);
	else if ((target.elements = constraint_column_names(conflict->constraint, relid)) == NIL)
		return;
	if (!htable_unique_key_has_columns(key, target.elements) &&
		(indexes = names_of_matching_indexes(key, &target)) == NIL)
		raise_unmatched_conflict_target(key);
	if (key->obstacle != NULL && indexes == NIL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("ON CONFLICT (%s) is not supported for relation \"%s\"",
						htable_unique_key_column_list(key), get_rel_name(relid)),
				 errdetail_internal("%s", key->obstacle)));
	if (conflict->action != ONCONFLICT_NOTHING &&
		compat_references_returning_old((Node *) root->parse->returningList, NULL))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("RETURNING cannot show what rows of foreign table \"%s\" were before ON CONFLICT DO %s",
						get_rel_name(relid), conflict->action == ONCONFLICT_UPDATE ? "UPDATE" : "SELECT"),
				 errdetail("PostgreSQL takes only the new row from foreign tables.")));
	if (conflict->action == ONCONFLICT_UPDATE)
		htable_conflict_refuse_transition_tables(relid);
	/* The empty name stands for the row key. */
	if (indexes == NIL)
		indexes = list_make1("");
	foreach_ptr(char, name, indexes)
		conflict->exclRelTlist = lappend(conflict->exclRelTlist,
										 makeTargetEntry((Expr *) makeBoolConst(true, false), -1, name, true));
	conflict->arbiterElems = NIL;
	conflict->constraint = InvalidOid;
	conflict->arbiterWhere = NULL;
	root->glob->relationOids = list_concat(root->glob->relationOids, key->relids);
}

void
htable_plan_on_conflict_target(PlannerInfo *root)
{
	const OnConflictExpr *conflict = root->parse->onConflict;

	if (unlikely(conflict != NULL) && (conflict->arbiterElems != NIL || OidIsValid(conflict->constraint)))
		accept_conflict_target(root, planner_rt_fetch(root->parse->resultRelation, root)->relid);
}

/* ---- upserts that wait for the first move of a partition ---- */

/* Registry of the partitioned tables whose running upserts have arbiter indexes, by OID. */
static dlist_head arbitrated_tables = DLIST_STATIC_INIT(arbitrated_tables);

void
htable_note_partitioned_arbiters(EState *estate)
{
	foreach_ptr(ResultRelInfo, target, estate->es_opened_result_relations)
	{
		Relation	rel = target->ri_RelationDesc;

		if (target->ri_onConflictArbiterIndexes != NIL && rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE)
			htable_registry_add(estate->es_query_cxt, &arbitrated_tables, (void *) (uintptr_t) rel->rd_id, target);
	}
}

/* PostgreSQL would fail with an internal error. */
void
htable_refuse_outdated_arbiter(Oid partition)
{
	if (dlist_is_empty(&arbitrated_tables))
		return;
	foreach_oid(ancestor, get_partition_ancestors(partition))
	{
		if (htable_registry_find(&arbitrated_tables, (void *) (uintptr_t) ancestor) != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("partition \"%s\" was moved to HBase while the statement ran", get_rel_name(partition)),
					 errhint("Repeat the transaction.")));
	}
}
