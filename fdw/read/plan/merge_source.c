/*
 * merge_source.c
 *		The plan node between the source of a MERGE and the INSERT that replaces it.
 *
 * The node is needed if the source delivers junk columns: columns for RETURNING, or the test
 * of the key that merge_plan.c adds.  Core drops junk columns of an INSERT by evaluating the
 * target list of the plan below once more, against that plan's own output
 * (ExecInitInsertProjection).  This is right only if each entry refers to its own position,
 * as the entries of this node do.
 *
 * The node also computes, when the upsert asks for them, the inserted values that merge_values.c has postponed until
 * the row is known to be new.
 */
#include "merge.h"

#include "access/htup_details.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"

#define MERGE_SOURCE_NODE_NAME	"HBase Merge Source"

typedef struct MergeSourceState
{
	CustomScanState css;
	Oid			relid;			/* OID of the MERGE's target table, for messages */
	AttrNumber	mismatch;		/* the junk column HTABLE_MERGE_MISMATCH_COLUMN, or InvalidAttrNumber */
	List	   *deferred;		/* inserted values that are computed on demand, as in HtableMergeAsUpsert.deferred */
	List	   *values;			/* ExprState for each member of `deferred` */
} MergeSourceState;

/* ---- running ---- */

static void
merge_source_begin(CustomScanState *node, EState *estate, int eflags)
{
	MergeSourceState *state = (MergeSourceState *) node;
	const CustomScan *plan = (const CustomScan *) node->ss.ps.plan;

	outerPlanState(node) = ExecInitNode(outerPlan(plan), estate, eflags);
	state->relid = linitial_oid(linitial(plan->custom_private));
	state->mismatch = ExecFindJunkAttributeInTlist(plan->scan.plan.targetlist, HTABLE_MERGE_MISMATCH_COLUMN);
	state->deferred = lsecond(plan->custom_private);
	foreach_ptr(List, deferred_value, state->deferred)
		state->values = lappend(state->values, ExecInitExpr(lsecond(deferred_value), &node->ss.ps));
}

static void
raise_if_join_key_mismatches(const MergeSourceState *state, TupleTableSlot *row)
{
	bool		is_null;

	if (AttributeNumberIsValid(state->mismatch) && DatumGetBool(ExecGetJunkAttribute(row, state->mismatch, &is_null)))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot execute MERGE on relation \"%s\"", get_rel_name(state->relid)),
				 errdetail("The key of a source row is NULL, or is rounded or trimmed when it is inserted."),
				 errhint("Cast the key to the type of its column in the source, "
						 "and insert rows with a NULL in the key by INSERT.")));
}

static TupleTableSlot *
merge_source_next_row(CustomScanState *node)
{
	ExprContext *econtext = node->ss.ps.ps_ExprContext;
	TupleTableSlot *row = ExecProcNode(outerPlanState(node));

	if (TupIsNull(row))
		return NULL;
	raise_if_join_key_mismatches((MergeSourceState *) node, row);
	ResetExprContext(econtext);
	econtext->ecxt_outertuple = row;
	return ExecProject(node->ss.ps.ps_ProjInfo);
}

static void
merge_source_end(CustomScanState *node)
{
	ExecEndNode(outerPlanState(node));
}

static void
merge_source_rescan(CustomScanState *node)
{
	ExecReScan(outerPlanState(node));
}

static const CustomExecMethods exec_methods = {
	.CustomName = MERGE_SOURCE_NODE_NAME,
	.BeginCustomScan = merge_source_begin,
	.ExecCustomScan = merge_source_next_row,
	.EndCustomScan = merge_source_end,
	.ReScanCustomScan = merge_source_rescan
};

static Node *
create_merge_source_state(CustomScan *plan)
{
	MergeSourceState *state = palloc0(sizeof(MergeSourceState));

	NodeSetTag(state, T_CustomScanState);
	state->css.methods = &exec_methods;
	return (Node *) state;
}

void
htable_merge_compute_deferred_values(ModifyTableState *upsert, TupleTableSlot *proposed, bool inserts)
{
	const MergeSourceState *state = (const MergeSourceState *) outerPlanState(upsert);
	TupleDesc	desc = proposed->tts_tupleDescriptor;
	Oid			relid = proposed->tts_tableOid;
	Datum	   *values = palloc(sizeof(Datum) * desc->natts);
	bool	   *nulls = palloc(sizeof(bool) * desc->natts);
	const ListCell *lc;
	const ListCell *lc2;

	Assert(IsA(state, CustomScanState) && state->css.methods == &exec_methods);
	slot_getallattrs(proposed);
	memcpy(values, proposed->tts_values, sizeof(Datum) * desc->natts);
	memcpy(nulls, proposed->tts_isnull, sizeof(bool) * desc->natts);
	forboth(lc, state->deferred, lc2, state->values)
	{
		/* Look the column up by name, since a partition's columns may be in another order than its parent's. */
		int			column_index = get_attnum(relid, strVal(linitial(lfirst(lc)))) - 1;

		if (inserts || boolVal(lthird(lfirst(lc))))
			values[column_index] = ExecEvalExpr(lfirst(lc2), state->css.ss.ps.ps_ExprContext, &nulls[column_index]);
	}
	ExecForceStoreHeapTuple(heap_form_tuple(desc, values, nulls), proposed, false);
	ExecMaterializeSlot(proposed);
	proposed->tts_tableOid = relid;
}

/* ---- planning ---- */

static const CustomScanMethods plan_methods = {
	.CustomName = MERGE_SOURCE_NODE_NAME,
	.CreateCustomScanState = create_merge_source_state
};

/*
 * Returns a target list that passes each child column through.  Constants are kept, because PostgreSQL demands a
 * constant NULL for dropped and generated columns.
 */
static List *
make_pass_through_tlist(const List *targets)
{
	List	   *result = NIL;

	foreach_node(TargetEntry, tle, targets)
	{
		TargetEntry *entry = flatCopyTargetEntry(tle);

		if (!IsA(entry->expr, Const))
			entry->expr = (Expr *) makeVarFromTargetEntry(OUTER_VAR, entry);
		result = lappend(result, entry);
	}
	return result;
}

/* Expression walker: adds *context, the number of columns before the first input column, to each Var's varattno. */
static bool
offset_input_vars(Node *node, void *context)
{
	if (node != NULL && IsA(node, Var))
		((Var *) node)->varattno += *(AttrNumber *) context;
	return expression_tree_walker(node, offset_input_vars, context);
}

static void
plan_deferred_insert_exprs(PlannedStmt *planned, List *deferred, List *targets)
{
	AttrNumber	before = ExecFindJunkAttributeInTlist(targets, HTABLE_MERGE_INPUT_COLUMN) - 1;

	foreach_ptr(List, deferred_value, deferred)
	{
		List	   *relations;
		List	   *items;

		offset_input_vars(lsecond(deferred_value), &before);
		lsecond(deferred_value) = compat_expression_planner_with_deps(lsecond(deferred_value), &relations, &items);
		planned->relationOids = list_concat(planned->relationOids, relations);
		planned->invalItems = list_concat(planned->invalItems, items);
	}
}

bool
htable_merge_has_deferred_values(const ModifyTable *upsert)
{
	const CustomScan *scan = (const CustomScan *) outerPlan(upsert);

	return IsA(scan, CustomScan) && scan->methods == &plan_methods && lsecond(scan->custom_private) != NIL;
}

void
htable_merge_add_source_node(PlannedStmt *planned, const HtableMergeAsUpsert *merge)
{
	Oid			relid = merge->target->relid;
	Plan	   *source;
	CustomScan *scan;
	Plan	   *plan;

	if (!IsA(planned->planTree, ModifyTable))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot execute MERGE on relation \"%s\"", get_rel_name(relid)),
				 errdetail("Another extension has replaced its plan.")));
	source = outerPlan(planned->planTree);
	if (!llast_node(TargetEntry, source->targetlist)->resjunk && merge->deferred == NIL)
		return;
	plan_deferred_insert_exprs(planned, merge->deferred, source->targetlist);
	scan = makeNode(CustomScan);
	scan->methods = &plan_methods;
	scan->custom_private = list_make2(list_make1_oid(relid), merge->deferred);
	plan = &scan->scan.plan;
	plan->targetlist = make_pass_through_tlist(source->targetlist);
	plan->startup_cost = source->startup_cost;
	plan->total_cost = source->total_cost;
	plan->plan_rows = source->plan_rows;
	plan->plan_width = source->plan_width;
	plan->plan_node_id = source->plan_node_id;
	plan->extParam = bms_copy(source->extParam);
	plan->allParam = bms_copy(source->allParam);
	outerPlan(plan) = source;
	outerPlan(planned->planTree) = plan;
}

void
htable_merge_source_init(void)
{
	RegisterCustomScanMethods(&plan_methods);
}
