/*
 * adaptive_join.c
 *		The plan node that has two plans of one join: a scan that may find the first rows at once, and lookups.
 *
 * The first plan runs on trial, in which its outermost foreign scans may read only a limited number of rows.  Its rows
 * are held back until there are as many as the query wants.  If the scans reach their limit before that, the rows are
 * discarded and the second plan runs.  So all rows that the node returns come from one plan.
 */
#include "join.h"

#include "commands/explain.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "optimizer/clauses.h"
#include "optimizer/paths.h"
#include "utils/tuplestore.h"

#define CUSTOM_SCAN_NODE_NAME	"HBase Adaptive Join"

/*
 * Once failed trials have passed on this fraction of the statement's budget, later ones shrink to this fraction.  Scans
 * examine several times as many rows as they pass on.
 */
#define SMALL_SHARE	(1.0 / 16)

/* The extra rows for a frequent value dwindle to none as the statement uses this fraction of its budget. */
#define EXTRA_ROWS_SHARE	0.25

/* A scan fills its cache only after it has read many rows, so together these take at least this many whole scans. */
#define SCANS_UNTIL_CACHED	2.0

/* Positions of the Integers in custom_private. */
typedef enum AdaptivePlanItem
{
	ITEM_TRIAL_ROWS,			/* Rows that the scans may pass on in a trial. */
	ITEM_LONG_TRIAL_ROWS,		/* The same, with the extra rows for a frequent value. */
	ITEM_SCAN_ROWS,				/* Rows that the scans examine if they read to their end. */
	ITEM_SPARE_ROWS				/* Rows that the parent node takes beyond those of the LIMIT. */
} AdaptivePlanItem;

typedef struct AdaptiveState
{
	CustomScanState css;
	List	   *scans;			/* The HtableScanDescs that the trial limits. */
	HtableTrial trial;
	int64		extra_rows;		/* Rows that remain for all further trials together, beyond ITEM_TRIAL_ROWS each. */
	ExprState  *wanted;			/* Computes the number of rows that the query wants; NULL means all. */
	Tuplestorestate *held;		/* The rows of a successful trial. */
	TupleTableSlot *held_slot;
	bool		is_decided;
	PlanState  *chosen;			/* Supplies the rows after the held ones; NULL if there are none. */
	int64		fallbacks;		/* Executions that have needed the second plan. */
	int64		fallbacks_in_a_row;	/* Those of them since the last successful trial. */
} AdaptiveState;

/* ---- the trial ---- */

/*
 * Collects the scans that early_stop.c has counted.  None is below a node that keeps its rows for a rescan, since these
 * would be incomplete.  Nor is one below a join that would make up NULLs for the missing rows.
 */
static List *
add_outer_scans(List *scans, PlanState *node)
{
	if (IsA(node, ForeignScanState))
	{
		Relation	table = ((ScanState *) node)->ss_currentRelation;

		if (table == NULL || !htable_has_relation(RelationGetRelid(table)))
			return scans;
		return lappend(scans, &((HtableScan *) ((ForeignScanState *) node)->fdw_state)->desc);
	}
	if (IsA(node, NestLoopState) || IsA(node, HashJoinState) || IsA(node, MergeJoinState))
	{
		JoinType	type = ((JoinState *) node)->jointype;

		if (type == JOIN_INNER || type == JOIN_LEFT || type == JOIN_SEMI || type == JOIN_ANTI)
			return add_outer_scans(scans, outerPlanState(node));
		return scans;
	}
	if (IsA(node, ResultState) && outerPlanState(node) != NULL)
		return add_outer_scans(scans, outerPlanState(node));
	if (htable_is_read_ahead_node(node))
		return add_outer_scans(scans, linitial(((CustomScanState *) node)->custom_ps));
	if (IsA(node, AppendState))
	{
		const AppendState *append = (AppendState *) node;

		for (int i = 0; i < append->as_nplans; i++)
			scans = add_outer_scans(scans, append->appendplans[i]);
	}
	else if (IsA(node, MergeAppendState))
	{
		const MergeAppendState *merge = (MergeAppendState *) node;

		for (int i = 0; i < merge->ms_nplans; i++)
			scans = add_outer_scans(scans, merge->mergeplans[i]);
	}
	return scans;
}

static void
set_trial_of_scans(const AdaptiveState *state, HtableTrial *trial)
{
	foreach_ptr(HtableScanDesc, desc, state->scans)
		desc->trial = trial;
}

static int
plan_item(const AdaptiveState *state, AdaptivePlanItem item)
{
	return intVal(list_nth(((const CustomScan *) state->css.ss.ps.plan)->custom_private, item));
}

/*
 * In a correlated subquery, failed trials must not use up the budget that the lookups need.  So they shrink, down
 * to a scan's first response, and become ever rarer while they keep failing.  Returns 0 for no trial.
 *
 * A budget that suffices for caching the tables gets full trials.  The rows that these read make the scans fill their
 * caches, if they can be cached.  Without such trials, the lookups could exceed a budget that the scans alone meet.
 */
static int
rows_of_next_trial(const AdaptiveState *state)
{
	int			rows = plan_item(state, ITEM_TRIAL_ROWS);
	double		budget = htable_examined_rows_limit;
	bool		is_power_of_two_or_zero = (state->fallbacks_in_a_row & (state->fallbacks_in_a_row - 1)) == 0;

	Assert(state->fallbacks_in_a_row <= state->fallbacks);
	if (budget < 0 || budget >= SCANS_UNTIL_CACHED * plan_item(state, ITEM_SCAN_ROWS) ||
		(double) state->fallbacks * rows <= SMALL_SHARE * budget)
		return rows;
	if (!is_power_of_two_or_zero)
		return 0;
	return (int) Min(rows, Max(SMALL_SHARE * rows, HTABLE_READ_COST_IN_ROWS));
}

/* Other joins of the statement have extra rows of their own, as has each call of a function, but share its budget. */
static int64
extra_rows_of_next_trial(const AdaptiveState *state)
{
	HtableCharge charge = htable_budget();
	double		share = EXTRA_ROWS_SHARE * htable_examined_rows_limit;
	double		used;

	if (charge == NULL)
		return state->extra_rows;
	used = htable_examined_rows_limit - charge(0);
	return used < share ? (int64) (state->extra_rows * (1 - used / share)) : 0;
}

/* Holds back the first plan's first rows.  Returns false if its scans have reached their limit. */
static bool
passes_trial(AdaptiveState *state, int64 wanted)
{
	int64		extra = extra_rows_of_next_trial(state);

	state->trial.rows_left = rows_of_next_trial(state) + extra;
	if (state->trial.rows_left == 0)
		return false;
	state->chosen = linitial(state->css.custom_ps);
	set_trial_of_scans(state, &state->trial);
	for (int64 n = -plan_item(state, ITEM_SPARE_ROWS);
		 n < wanted && state->chosen != NULL && !htable_trial_has_failed(&state->trial); n++)
	{
		TupleTableSlot *slot = ExecProcNode(state->chosen);

		if (TupIsNull(slot))
			state->chosen = NULL;
		else
			tuplestore_puttupleslot(state->held, slot);
	}
	set_trial_of_scans(state, NULL);
	state->extra_rows -= Max(extra - Max(state->trial.rows_left, 0), 0);
	return !htable_trial_has_failed(&state->trial);
}

static void
choose_plan(AdaptiveState *state)
{
	bool		wants_all;
	Datum		wanted = ExecEvalExprSwitchContext(state->wanted, state->css.ss.ps.ps_ExprContext, &wants_all);

	Assert(tuplestore_tuple_count(state->held) == 0);
	state->is_decided = true;
	if (!wants_all && passes_trial(state, DatumGetInt64(wanted)))
	{
		state->fallbacks_in_a_row = 0;
		return;
	}
	tuplestore_clear(state->held);
	state->chosen = lsecond(state->css.custom_ps);
	state->fallbacks++;
	state->fallbacks_in_a_row++;
}

/* ---- running ---- */

static void
begin_adaptive_join(CustomScanState *node, EState *estate, int eflags)
{
	AdaptiveState *state = (AdaptiveState *) node;
	const CustomScan *plan = (const CustomScan *) node->ss.ps.plan;

	foreach_ptr(Plan, child, plan->custom_plans)
		node->custom_ps = lappend(node->custom_ps, ExecInitNode(child, estate, eflags));
	state->scans = add_outer_scans(NIL, linitial(node->custom_ps));
	state->extra_rows = plan_item(state, ITEM_LONG_TRIAL_ROWS) - plan_item(state, ITEM_TRIAL_ROWS);
	Assert(state->extra_rows >= 0);
	state->wanted = ExecInitExpr(linitial(plan->custom_exprs), &node->ss.ps);
	state->held = tuplestore_begin_heap(false, false, work_mem);
	state->held_slot = ExecInitExtraTupleSlot(estate, ExecGetResultType(linitial(node->custom_ps)),
											  &TTSOpsMinimalTuple);
}

static TupleTableSlot *
exec_adaptive_join(CustomScanState *node)
{
	AdaptiveState *state = (AdaptiveState *) node;
	TupleTableSlot *slot = ExecClearTuple(node->ss.ss_ScanTupleSlot);
	TupleTableSlot *row = state->held_slot;
	int			natts = slot->tts_tupleDescriptor->natts;

	CHECK_FOR_INTERRUPTS();
	if (!state->is_decided)
		choose_plan(state);
	if (!tuplestore_gettupleslot(state->held, true, false, row) && state->chosen != NULL)
		row = ExecProcNode(state->chosen);
	if (TupIsNull(row))
		return slot;
	/* A Sort appends the expressions by which it sorts. */
	slot_getsomeattrs(row, natts);
	memcpy(slot->tts_values, row->tts_values, sizeof(Datum) * natts);
	memcpy(slot->tts_isnull, row->tts_isnull, sizeof(bool) * natts);
	ExecStoreVirtualTuple(slot);
	return htable_project_scan_slot(node);
}

static void
end_adaptive_join(CustomScanState *node)
{
	tuplestore_end(((AdaptiveState *) node)->held);
	htable_end_children(node);
}

static void
rescan_adaptive_join(CustomScanState *node)
{
	AdaptiveState *state = (AdaptiveState *) node;

	ExecClearTuple(state->held_slot);
	tuplestore_clear(state->held);
	state->is_decided = false;
	htable_rescan_children(node);
}

static void
explain_adaptive_join(CustomScanState *node, List *ancestors, ExplainState *es)
{
	const AdaptiveState *state = (const AdaptiveState *) node;

	if (es->costs)
		ExplainPropertyInteger("Trial Rows", NULL, plan_item(state, ITEM_LONG_TRIAL_ROWS), es);
	if (es->analyze)
		ExplainPropertyInteger("Fallbacks", NULL, state->fallbacks, es);
}

static const CustomExecMethods exec_methods = {
	.CustomName = CUSTOM_SCAN_NODE_NAME,
	.BeginCustomScan = begin_adaptive_join,
	.ExecCustomScan = exec_adaptive_join,
	.EndCustomScan = end_adaptive_join,
	.ReScanCustomScan = rescan_adaptive_join,
	.ExplainCustomScan = explain_adaptive_join
};

/* ---- planning ---- */

static Node *
create_adaptive_state(CustomScan *plan)
{
	AdaptiveState *state = palloc0_object(AdaptiveState);

	NodeSetTag(state, T_CustomScanState);
	state->css.methods = &exec_methods;
	return (Node *) state;
}

static const CustomScanMethods plan_methods = {
	.CustomName = CUSTOM_SCAN_NODE_NAME,
	.CreateCustomScanState = create_adaptive_state
};

static Plan *
plan_adaptive_join(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses, List *plans)
{
	CustomScan *scan = htable_pass_through_plan(path, tlist, plans, &plan_methods);

	scan->custom_private = path->custom_private;
	scan->custom_exprs = list_make1(htable_wanted_rows_expression(root));
	return (Plan *) scan;
}

static const CustomPathMethods path_methods = {
	.CustomName = CUSTOM_SCAN_NODE_NAME,
	.PlanCustomPath = plan_adaptive_join
};

Path *
htable_adaptive_join_path(PlannerInfo *root, Path *tried, Path *fallback, double rows, double long_rows,
						  double all_rows)
{
	CustomPath *path = htable_pass_through_path(tried, &path_methods);

	Assert(tried->parent == fallback->parent && tried->param_info == NULL && fallback->param_info == NULL);
	if (path == NULL)
		return tried;
	if (!pathkeys_contained_in(tried->pathkeys, fallback->pathkeys))
		fallback = (Path *) create_sort_path(root, fallback->parent, fallback, tried->pathkeys, -1);
	path->path.parallel_safe &= fallback->parallel_safe &&
		is_parallel_safe(root, htable_wanted_rows_expression(root));
	path->custom_paths = lappend(path->custom_paths, fallback);
	/* An Incremental Sort reads one more row, to see where its last group ends. */
	path->custom_private = list_make4(makeInteger((int) Min(rows, INT_MAX)), makeInteger((int) Min(long_rows, INT_MAX)),
									  makeInteger((int) Min(all_rows, INT_MAX)),
									  makeInteger(!pathkeys_contained_in(root->sort_pathkeys, tried->pathkeys)));
	return &path->path;
}

void
htable_adaptive_join_init(void)
{
	RegisterCustomScanMethods(&plan_methods);
}
