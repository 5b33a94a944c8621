/*
 * lookup_node.c
 *		The outer side of a lookup join: reads outer rows ahead, and gives the inner scan the values that its join
 *		conditions compare with for each of them.
 *
 * The rows are returned in their original order.  If the query may stop early, the first batch is small; later
 * batches grow, up to work_mem.
 */
#include "join.h"
#include "fdw/read/source/lookup.h"

#include "commands/explain.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/paramassign.h"
#include "optimizer/placeholder.h"
#include "optimizer/tlist.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#define CUSTOM_SCAN_NODE_NAME	"HBase Lookup Join"

/* Number of rows in the first batch if the query may not need all rows. */
#define FIRST_OUTER_BATCH_ROWS	32

/* Factor by which each batch is larger than the previous one. */
#define BATCH_GROWTH_FACTOR	8

/* Number of rows between two checks of the batch's memory against work_mem. */
#define MEMORY_CHECK_INTERVAL_ROWS	64

/* Storage properties of a join value's type, for datumCopy. */
typedef struct TypeLenByVal
{
	int16		len;
	bool		by_value;
} TypeLenByVal;

typedef struct ReadAheadState
{
	CustomScanState css;
	HtableOuterBatch ahead;
	MinimalTuple *rows;			/* The outer rows of the current batch. */
	int			next;			/* Index in `rows` of the next row to return. */
	int			batch_size;		/* Maximum number of rows in the next batch. */
	bool		ended;			/* The outer plan has no more rows. */
	MemoryContext context;		/* Memory of the current batch. */
	List	   *exprs;			/* ExprStates that compute the join values from an outer row. */
	TypeLenByVal *types;
} ReadAheadState;

/* ---- planning ---- */

static Plan *plan_read_ahead_node(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses,
								  List *plans);
static Node *create_read_ahead_state(CustomScan *plan);

static const CustomPathMethods path_methods = {
	.CustomName = CUSTOM_SCAN_NODE_NAME,
	.PlanCustomPath = plan_read_ahead_node
};

static const CustomScanMethods plan_methods = {
	.CustomName = CUSTOM_SCAN_NODE_NAME,
	.CreateCustomScanState = create_read_ahead_state
};

/* Is this a column by which UPDATE, DELETE or MERGE identifies the rows of any partition or child table? */
static bool
is_row_identity_var(const Node *node)
{
	return IsA(node, Var) && ((const Var *) node)->varno == ROWID_VAR;
}

static bool
contains_row_identity_var(Node *node, void *context)
{
	return node != NULL &&
		(is_row_identity_var(node) || expression_tree_walker(node, contains_row_identity_var, context));
}

/*
 * Wraps a scan in an Append, to pass row identity columns through it.  setrefs.c forbids these in a scan, but the
 * join must find them in its input.  An Append takes its child's columns by position, so they can have other names
 * below it.  setrefs.c removes an Append with one child.  Pruning and one-time filters are left to the plan below
 * the scan.
 */
static Path *
wrap_in_append(Path *scan)
{
	AppendPath *append = makeNode(AppendPath);
	RelOptInfo *unrestricted = makeNode(RelOptInfo);

	*unrestricted = *scan->parent;
	unrestricted->baserestrictinfo = NIL;
	scan->parent = unrestricted;
	append->path = *scan;
	append->path.type = T_AppendPath;
	append->path.pathtype = T_Append;
	append->path.pathkeys = NIL;
	append->subpaths = list_make1(scan);
	append->first_partial_path = 1;
	append->limit_tuples = -1;
	return (Path *) append;
}

/* Replaces the row identity columns by placeholders, which setrefs.c cannot confuse with other columns. */
static void
replace_row_identity_vars(PlannerInfo *root, CustomScan *scan)
{
	foreach_ptr(TargetEntry, input, scan->custom_scan_tlist)
	{
		TargetEntry *output;
		Var		   *shown;

		if (!is_row_identity_var((Node *) input->expr))
			continue;
		output = tlist_member(input->expr, scan->scan.plan.targetlist);
		shown = copyObject(list_nth_node(RowIdentityVarInfo, root->row_identity_vars,
										 ((Var *) input->expr)->varattno - 1)->rowidvar);
		shown->varno = shown->varnosyn = root->parse->resultRelation;
		/* Only EXPLAIN reads this Var.  Another wrapper may use a child's column, which the parent need not have. */
		shown->varattno = shown->varattnosyn = Min(shown->varattno, 0);
		output->expr = input->expr = (Expr *) make_placeholder_expr(root, (Expr *) shown,
																	bms_make_singleton(shown->varno));
	}
}

Path *
htable_read_ahead_path(Path *outer, HtableLookupPlan *lookup)
{
	CustomPath *path = htable_pass_through_path(outer, &path_methods);

	if (path == NULL)
		return NULL;
	path->custom_private = list_make1(lookup);
	if (contains_row_identity_var((Node *) outer->pathtarget->exprs, NULL))
		return wrap_in_append(&path->path);
	return &path->path;
}

/* Plans the read-ahead node.  It ignores `clauses`, since the path below already evaluates them. */
static Plan *
plan_read_ahead_node(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses, List *plans)
{
	HtableLookupPlan *lookup = linitial(path->custom_private);
	CustomScan *scan = htable_pass_through_plan(path, tlist, plans, &plan_methods);

	lookup->param = assign_special_exec_param(root);
	lookup->ahead = scan;
	replace_row_identity_vars(root, scan);
	scan->custom_private = list_make2(makeInteger(lookup->param), makeBoolean(htable_takes_whole(root)));
	return (Plan *) scan;
}

/* ---- running ---- */

static void begin_read_ahead_node(CustomScanState *node, EState *estate, int eflags);
static TupleTableSlot *exec_read_ahead_node(CustomScanState *node);
static void rescan_read_ahead_node(CustomScanState *node);
static void explain_read_ahead_node(CustomScanState *node, List *ancestors, ExplainState *es);

static const CustomExecMethods exec_methods = {
	.CustomName = CUSTOM_SCAN_NODE_NAME,
	.BeginCustomScan = begin_read_ahead_node,
	.ExecCustomScan = exec_read_ahead_node,
	.EndCustomScan = htable_end_children,
	.ReScanCustomScan = rescan_read_ahead_node,
	.ExplainCustomScan = explain_read_ahead_node
};

bool
htable_is_read_ahead_node(const PlanState *node)
{
	return IsA(node, CustomScanState) && ((const CustomScanState *) node)->methods == &exec_methods;
}

static Node *
create_read_ahead_state(CustomScan *plan)
{
	ReadAheadState *state = palloc0(sizeof(ReadAheadState));

	NodeSetTag(state, T_CustomScanState);
	state->css.methods = &exec_methods;
	return (Node *) state;
}

static int
first_batch_size(const ReadAheadState *state)
{
	const CustomScan *plan = (const CustomScan *) state->css.ss.ps.plan;

	return boolVal(lsecond(plan->custom_private)) ? HTABLE_MAX_READ_AHEAD_ROWS : FIRST_OUTER_BATCH_ROWS;
}

static void
begin_read_ahead_node(CustomScanState *node, EState *estate, int eflags)
{
	ReadAheadState *state = (ReadAheadState *) node;
	const CustomScan *plan = (const CustomScan *) node->ss.ps.plan;
	int			param = intVal(linitial(plan->custom_private));

	node->custom_ps = list_make1(ExecInitNode(linitial(plan->custom_plans), estate, eflags));
	/* The join values are computed directly from the child plan's slots, whose type is not fixed. */
	node->ss.ps.scanops = NULL;
	node->ss.ps.scanopsfixed = false;
	node->ss.ps.scanopsset = true;
	state->exprs = ExecInitExprList(plan->custom_exprs, &node->ss.ps);
	state->ahead.nvalues = list_length(state->exprs);
	state->types = palloc(sizeof(TypeLenByVal) * Max(state->ahead.nvalues, 1));
	foreach_ptr(const Node, expr, plan->custom_exprs)
	{
		TypeLenByVal *type = &state->types[foreach_current_index(expr)];

		get_typlenbyval(exprType(expr), &type->len, &type->by_value);
	}
	state->ahead.current = -1;
	state->batch_size = first_batch_size(state);
	state->context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw rows read ahead", ALLOCSET_DEFAULT_SIZES);
	estate->es_param_exec_vals[param].value = PointerGetDatum(&state->ahead);
	estate->es_param_exec_vals[param].isnull = false;
}

/* Computes the join values of the outer row in the slot, and stores them in the batch. */
static void
store_join_values(ReadAheadState *state, TupleTableSlot *slot, int row)
{
	ExprContext *econtext = state->css.ss.ps.ps_ExprContext;
	Size		index = (Size) row * state->ahead.nvalues;

	econtext->ecxt_scantuple = slot;
	foreach_ptr(ExprState, expr, state->exprs)
	{
		const TypeLenByVal *type = &state->types[foreach_current_index(expr)];
		Datum		value = ExecEvalExprSwitchContext(expr, econtext, &state->ahead.nulls[index]);

		if (state->ahead.nulls[index])
			state->ahead.values[index] = (Datum) 0;
		else
			state->ahead.values[index] = datumCopy(value, type->by_value, type->len);
		index++;
	}
	ResetExprContext(econtext);
}

static bool
read_next_outer_batch(ReadAheadState *state)
{
	PlanState  *outer = linitial(state->css.custom_ps);
	HtableOuterBatch *ahead = &state->ahead;
	MemoryContext caller;

	MemoryContextReset(state->context);
	caller = MemoryContextSwitchTo(state->context);
	state->rows = palloc(sizeof(MinimalTuple) * state->batch_size);
	ahead->values = palloc(sizeof(Datum) * Max(state->batch_size * ahead->nvalues, 1));
	ahead->nulls = palloc(sizeof(bool) * Max(state->batch_size * ahead->nvalues, 1));
	ahead->batch++;
	ahead->nrows = state->next = 0;
	while (ahead->nrows < state->batch_size && !state->ended)
	{
		TupleTableSlot *slot;

		MemoryContextSwitchTo(caller);
		slot = ExecProcNode(outer);
		MemoryContextSwitchTo(state->context);
		if (TupIsNull(slot))
		{
			state->ended = true;
			break;
		}
		store_join_values(state, slot, ahead->nrows);
		state->rows[ahead->nrows++] = ExecCopySlotMinimalTuple(slot);
		if (ahead->nrows % MEMORY_CHECK_INTERVAL_ROWS == 0 &&
			MemoryContextMemAllocated(state->context, false) > (Size) work_mem * 1024)
			break;
	}
	MemoryContextSwitchTo(caller);
	state->batch_size = Min(state->batch_size * BATCH_GROWTH_FACTOR, HTABLE_MAX_READ_AHEAD_ROWS);
	return ahead->nrows > 0;
}

static TupleTableSlot *
exec_read_ahead_node(CustomScanState *node)
{
	ReadAheadState *state = (ReadAheadState *) node;
	TupleTableSlot *slot = node->ss.ss_ScanTupleSlot;

	CHECK_FOR_INTERRUPTS();
	ExecClearTuple(slot);
	if (state->next == state->ahead.nrows && !read_next_outer_batch(state))
		return slot;
	state->ahead.current = state->next++;
	ExecForceStoreMinimalTuple(state->rows[state->ahead.current], slot, false);
	return htable_project_scan_slot(node);
}

static void
rescan_read_ahead_node(CustomScanState *node)
{
	ReadAheadState *state = (ReadAheadState *) node;

	state->ahead.nrows = state->next = 0;
	state->ended = false;
	state->batch_size = first_batch_size(state);
	htable_rescan_children(node);
}

static void
explain_read_ahead_node(CustomScanState *node, List *ancestors, ExplainState *es)
{
	const HtableOuterBatch *ahead = &((ReadAheadState *) node)->ahead;
	int64		calls = 0;
	double		keys_per_batch = ahead->reads > 0 ? (double) ahead->keys / ahead->reads : 0;

	if (!es->analyze)
		return;
	foreach_ptr(ForeignScanState, scan, ahead->scans)
		calls += htable_counters_get(scan).stats.rpcs;
	ExplainPropertyFloat("Keys per Batch", NULL, keys_per_batch, 0, es);
	ExplainPropertyInteger("HBase Calls", NULL, calls, es);
}

void
htable_ahead_init(void)
{
	RegisterCustomScanMethods(&plan_methods);
}
