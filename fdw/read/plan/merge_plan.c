/*
 * merge_plan.c
 *		Runs MERGE into foreign tables as INSERT … ON CONFLICT (key) DO UPDATE, in the forms
 *		for which the two are equal.
 *
 * PostgreSQL does not support MERGE into foreign tables.  Its parser rejects a foreign table as the target, but accepts
 * a partitioned table, and from PostgreSQL 17 on a view.  why_merge_is_not_an_upsert() is the allow-list; every
 * other MERGE is rejected, since there is no other way to run it.  A MERGE inside WITH is not rewritten, and
 * PostgreSQL rejects it.
 */
#include "merge.h"

#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_opfamily.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/analyze.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/typcache.h"

/* ---- the join ---- */

Node *
htable_strip_relabels(Node *node)
{
	while (IsA(node, RelabelType) || IsA(node, CoerceToDomain))
	{
		if (IsA(node, RelabelType))
			node = (Node *) ((RelabelType *) node)->arg;
		else
			node = (Node *) ((CoerceToDomain *) node)->arg;
	}
	return node;
}

/* Returns the target column that `operand` is, provided that `op` is the equality of its type; otherwise NULL. */
static Var *
target_column_of_equality(const HtableMergeAsUpsert *merge, const OpExpr *op, Node *operand)
{
	Node	   *node = htable_strip_relabels(operand);
	bool		as_text = IsA(node, FuncExpr) && ((FuncExpr *) node)->funcid == F_TEXT_BPCHAR;
	Var		   *column = (Var *) node;
	Oid			family;
	Oid			left;
	Oid			right;

	if (as_text)
		column = (Var *) htable_strip_relabels(linitial(((FuncExpr *) node)->args));
	if (!IsA(column, Var) || column->varno != merge->query->resultRelation || column->varattno <= 0)
		return NULL;
	/* Two char(n) values are equal if and only if they are equal as text. */
	family = lookup_type_cache(as_text ? TEXTOID : getBaseType(column->vartype), TYPECACHE_BTREE_OPFAMILY)->btree_opf;
	if (get_op_opfamily_strategy(op->opno, family) != BTEqualStrategyNumber ||
		(OidIsValid(op->inputcollid) && !get_collation_isdeterministic(op->inputcollid)))
		return NULL;
	/* Cross-type equality may not be transitive, as with timestamps in the hour that repeats when clocks go back. */
	op_input_types(op->opno, &left, &right);
	if (left != right && family != INTEGER_BTREE_FAM_OID)
		return NULL;
	return column;
}

/* Expression mutator: replaces each target column by the value that the INSERT action gives it. */
static Node *
substitute_inserted_values(Node *node, void *context)
{
	const HtableMergeAsUpsert *merge = context;

	if (node != NULL && IsA(node, Var) && ((Var *) node)->varno == merge->query->resultRelation)
		return (Node *) copyObject(get_tle_by_resno(merge->insert->targetList, ((Var *) node)->varattno)->expr);
	return expression_tree_mutator(node, substitute_inserted_values, context);
}

/*
 * Adds a run-time test, which merge_source.c evaluates for each row, that the inserted key equals the join's source
 * value.  An upsert looks up the former, and a MERGE the latter.  They differ if the assignment rounds or trims the
 * value, or if it is NULL in a nullable key part.
 */
static void
add_key_mismatch_test(HtableMergeAsUpsert *merge, const OpExpr *op, int target_side, BoolTestType type)
{
	BooleanTest *test = makeNode(BooleanTest);
	OpExpr	   *copy = (OpExpr *) copyObjectImpl(op);
	ListCell   *operand = list_nth_cell(copy->args, target_side);

	lfirst(operand) = substitute_inserted_values(lfirst(operand), merge);
	test->arg = (Expr *) copy;
	test->booltesttype = type;
	test->location = -1;
	merge->mismatches = lappend(merge->mismatches, test);
}

/* If the condition is "target column = the value inserted into it", returns the column's name; otherwise NULL. */
static String *
column_joined_to_inserted_value(HtableMergeAsUpsert *merge, Node *condition)
{
	OpExpr	   *op = (OpExpr *) condition;

	if (!IsA(op, OpExpr) || list_length(op->args) != 2 || contain_volatile_functions(condition))
		return NULL;
	for (int side = 0; side < 2; side++)
	{
		const Var  *column = target_column_of_equality(merge, op, list_nth(op->args, side));
		Node	   *source = list_nth(op->args, 1 - side);
		const TargetEntry *entry;
		String	   *name;

		if (column == NULL)
			continue;
		entry = get_tle_by_resno(merge->insert->targetList, column->varattno);
		if (entry == NULL || !equal(strip_implicit_coercions((Node *) entry->expr), strip_implicit_coercions(source)))
			continue;
		name = makeString(get_attname(merge->target->relid, column->varattno, false));
		if (list_member(merge->key->nullable, name))
			add_key_mismatch_test(merge, op, side, IS_NOT_TRUE);
		else if (!equal(htable_strip_relabels((Node *) entry->expr), htable_strip_relabels(source)) ||
				 getBaseType(column->vartype) == BPCHAROID)
			add_key_mismatch_test(merge, op, side, IS_FALSE);
		merge->needed = bms_add_member(merge->needed, column->varattno);
		return name;
	}
	return NULL;
}

static bool
merge_joins_on_row_key(HtableMergeAsUpsert *merge)
{
	List	   *names = NIL;

	foreach_ptr(Node, condition, make_ands_implicit((Expr *) compat_merge_condition(merge->query)))
	{
		String	   *name = column_joined_to_inserted_value(merge, condition);

		if (name == NULL)
			return false;
		names = lappend(names, name);
	}
	return htable_unique_key_has_columns(merge->key, names);
}

/* ---- the allowed form ---- */

/* Finds the actions, and returns whether they are just one unconditional INSERT and one UPDATE of matched rows. */
static bool
find_insert_and_update_actions(HtableMergeAsUpsert *merge)
{
	foreach_node(MergeAction, action, merge->query->mergeActionList)
	{
		if (action->commandType == CMD_INSERT && action->qual == NULL)
			merge->insert = action;
		else if (action->commandType == CMD_UPDATE && compat_is_when_matched_action(action))
			merge->update = action;
	}
	return list_length(merge->query->mergeActionList) == 2 && merge->insert != NULL && merge->update != NULL;
}

/*
 * Returns whether the MERGE scans exactly the tables that an INSERT can write.  An INSERT goes to all partitions even
 * with ONLY, and never to the children of plain inheritance.
 */
static bool
merge_scans_same_tables_as_insert(const RangeTblEntry *target)
{
	if (target->relkind == RELKIND_PARTITIONED_TABLE)
		return target->inh;
	return !target->inh || find_inheritance_children(target->relid, NoLock) == NIL;
}

/*
 * Returns whether a WITH query writes to the target before the main statement ends.  An upsert would see those rows,
 * and a MERGE does not.  A WITH query whose result is not referenced runs after the main statement.
 */
static bool
cte_writes_target(const HtableMergeAsUpsert *merge)
{
	foreach_node(CommonTableExpr, cte, merge->query->cteList)
	{
		const Query *part = castNode(Query, cte->ctequery);
		Oid			written;

		if (part->commandType == CMD_SELECT || cte->cterefcount == 0)
			continue;
		written = rt_fetch(part->resultRelation, part->rtable)->relid;
		if (list_member_oid(merge->key->relids, written) ||
			list_member_oid(get_partition_ancestors(merge->target->relid), written))
			return true;
	}
	return false;
}

/*
 * Returns NULL if the MERGE has the one form that is equal to an upsert, and has then filled in
 * *merge.  Otherwise returns a sentence that says what is different.
 */
static const char *
why_merge_is_not_an_upsert(HtableMergeAsUpsert *merge)
{
	const Query *query = merge->query;
	const char *obstacle;

	if (!htable_enable_merge_as_upsert)
		return "The setting \"htable_fdw.enable_merge_as_upsert\" is off.";
	if (merge->key->obstacle != NULL)
		return merge->key->obstacle;
	if (!merge_scans_same_tables_as_insert(merge->target))
		return "The target has inheritance children, or is a partitioned table with ONLY.";
	if (!find_insert_and_update_actions(merge))
		return "It has other actions than one UPDATE, and one INSERT without a condition.";
	if (query->withCheckOptions != NIL || merge->target->securityQuals != NIL || compat_merge_condition(query) == NULL)
		return "The target has row security, or is a view with WHERE.";
	if (!merge_joins_on_row_key(merge))
		return "It does not join by the row key, and only by it, with what it inserts there.";
	if (merge->key->has_insert_triggers)
		return "Triggers may change what it inserts.";
	if (cte_writes_target(merge))
		return "It reads the result of a WITH query that writes to its target.";
	if ((obstacle = htable_merge_translate_update(merge)) != NULL)
		return obstacle;
	/* The RETURNING of an INSERT can reference only the source and the new row. */
	if (compat_uses_merge_action((Node *) query->returningList, NULL))
		return "It returns merge_action().";
	if (compat_references_returning_old((Node *) query->returningList, NULL))
		return "It returns old values, and PostgreSQL takes only the new row from foreign tables.";
	return htable_merge_defer_values(merge);
}

/* ---- the rewrite ---- */

/*
 * Unlike an upsert's EXCLUDED, this is no entry of the target relation: its values come from the source and may be
 * NULL, whereas the planner of PostgreSQL 19 would trust the relation's NOT NULL constraints.
 */
static void
add_excluded_range_table_entry(Query *query, OnConflictExpr *conflict)
{
	Relation	rel = table_open(rt_fetch(query->resultRelation, query->rtable)->relid, NoLock);
	RangeTblEntry *excluded = makeNode(RangeTblEntry);
	List	   *names = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
		names = lappend(names, makeString(pstrdup(NameStr(TupleDescAttr(RelationGetDescr(rel), i)->attname))));
	excluded->rtekind = RTE_RESULT;
	excluded->eref = makeAlias("excluded", names);
	query->rtable = lappend(query->rtable, excluded);
	conflict->exclRelIndex = list_length(query->rtable);
	conflict->exclRelTlist = BuildOnConflictExcludedTargetlist(rel, conflict->exclRelIndex);
	table_close(rel, NoLock);
}

static void
add_junk_column(Query *query, Expr *expr, const char *name)
{
	query->targetList = lappend(query->targetList,
								makeTargetEntry(expr, list_length(query->targetList) + 1, pstrdup(name), true));
}

static void
convert_to_upsert(const HtableMergeAsUpsert *merge)
{
	Query	   *query = merge->query;
	OnConflictExpr *conflict = makeNode(OnConflictExpr);

	conflict->action = ONCONFLICT_UPDATE;
	conflict->onConflictSet = merge->set;
	conflict->onConflictWhere = merge->where;
	add_excluded_range_table_entry(query, conflict);
	compat_clear_merge_fields(query);
	query->commandType = CMD_INSERT;
	query->targetList = merge->insert->targetList;
	if (list_length(merge->mismatches) == 1)
		add_junk_column(query, linitial(merge->mismatches), HTABLE_MERGE_MISMATCH_COLUMN);
	else if (merge->mismatches != NIL)
		add_junk_column(query, make_orclause(merge->mismatches), HTABLE_MERGE_MISMATCH_COLUMN);
	foreach_ptr(Expr, input, merge->inputs)
		add_junk_column(query, input, HTABLE_MERGE_INPUT_COLUMN);
	query->override = merge->insert->override;
	query->onConflict = conflict;
	merge->target->inh = false;
}

/*
 * Rewrites a MERGE as an upsert, or raises an error.  Returns false, leaving the statement to PostgreSQL, unless all
 * rows of its target are in foreign tables of htable_fdw.
 */
static bool
rewrite_merge_as_upsert(Query *query, HtableMergeAsUpsert *merge)
{
	RangeTblEntry *target = rt_fetch(query->resultRelation, query->rtable);
	const HtableUniqueKey *key = htable_describe_unique_row_key(target->relid, false);
	const char *obstacle;

	if (key == NULL)
		return false;
	*merge = (HtableMergeAsUpsert) {
		.query = query,.target = target,.key = key,.excluded = list_length(query->rtable) + 1
	};
	obstacle = why_merge_is_not_an_upsert(merge);
	if (obstacle != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot execute MERGE on relation \"%s\"", get_rel_name(target->relid)),
				 errdetail_internal("%s", obstacle),
				 key->obstacle != NULL ? errhint("Write an UPDATE and an INSERT.") :
				 errhint("Write INSERT ... ON CONFLICT (%s) DO UPDATE, or an UPDATE and an INSERT.",
						 htable_unique_key_column_list(key))));
	htable_conflict_refuse_transition_tables(target->relid);
	convert_to_upsert(merge);
	return true;
}

PlannedStmt *
htable_plan_merge_as_upsert(planner_hook_type next_planner, COMPAT_PLANNER_PARAMETERS)
{
	HtableMergeAsUpsert merge;
	PlannedStmt *planned;

	if (likely(query->commandType != CMD_MERGE) || !rewrite_merge_as_upsert(query, &merge))
		return next_planner(COMPAT_PLANNER_ARGUMENTS);
	planned = next_planner(COMPAT_PLANNER_ARGUMENTS);
	/* The command tag comes from this field, and so does the wording of the executor's errors. */
	planned->commandType = CMD_MERGE;
	planned->relationOids = list_concat(planned->relationOids, merge.key->relids);
	htable_merge_add_source_node(planned, &merge);
	return planned;
}
