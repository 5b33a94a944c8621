/*
 * plan.c
 *		Plans foreign scans: their paths, also parameterised ones for joins and
 *		parallel ones, and the plan's private list.
 *
 * What a path pushes is decided in clause*.c, and priced in cost.c; here it is
 * put together.  The plan holds plain nodes only, and nothing of the user.
 *
 * What is pushed is a small tree of plain nodes.  Its right sides are in
 * fdw_exprs and are evaluated at each (re)scan: so constants, parameters, stable
 * functions, sub-selects and outer columns of nested loops are one case.
 *
 * A clause that HBase keeps exactly leaves the plan, and is in fdw_recheck_quals
 * for EvalPlanQual.  Only conditions on the row key or an index make parameterised paths: a
 * filter does not keep region servers from reading the table once for each outer
 * row.
 *
 * The private list of a path has its direction, its HtableIndex or NULL, its HTABLE_PRIVATE_SEEK, and perhaps its
 * HtableLookupPlan.
 */
#include "plan.h"
#include "fdw/source/index.h"

#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/planmain.h"
#include "optimizer/prep.h"
#include "optimizer/restrictinfo.h"
#include "utils/lsyscache.h"
#include "utils/selfuncs.h"

/*
 * A scan whose rows fill its window goes faster when they may come in any
 * order: then all its regions are at work.  Part of the cost of fetching.
 */
#define KEY_ORDER_SURCHARGE	0.3

/* Buckets of salted keys are merged only for who needs it. */
#define MERGE_SURCHARGE		0.05

/* ---- paths ---- */

/* Does the query read only this relation, or the one of which it is a partition or an arm? */
static bool
is_all_of_query(PlannerInfo *root, RelOptInfo *rel)
{
	return bms_equal(root->all_baserels, IS_OTHER_REL(rel) ? rel->top_parent_relids : rel->relids);
}

/* Is the relation all of a subquery that may be an arm of UNION ALL? */
static bool
may_be_arm(PlannerInfo *root, RelOptInfo *rel)
{
	return root->parent_root != NULL && root->parent_root->append_rel_list != NIL && is_all_of_query(root, rel);
}

/* Does the query hand on its rows one by one, without groups, windows or DISTINCT? */
static bool
passes_rows_on(const Query *query)
{
	return !query->hasAggs && !query->hasWindowFuncs && query->groupClause == NIL && query->groupingSets == NIL &&
		query->distinctClause == NIL;
}

/* Has the query a LIMIT, and no clause on the relation but those that key ranges decide? */
static bool
is_page_of_keys(PlannerInfo *root, RelOptInfo *rel)
{
	const HtableClause *clauses = ((HtableRelInfo *) rel->fdw_private)->restrictions.clauses;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		if (clauses[i].state != HTABLE_CLAUSE_EXACT || clauses[i].target != HTABLE_TARGET_KEY)
			return false;
	}
	return root->parse->limitCount != NULL && is_all_of_query(root, rel) && passes_rows_on(root->parse);
}

static bool
below_append(PlannerInfo *root, RelOptInfo *rel)
{
	return rel->reloptkind == RELOPT_OTHER_MEMBER_REL || may_be_arm(root, rel);
}

/*
 * May the query above merge the rows of such an arm with others, and stop after a few?  PostgreSQL
 * plans an arm that has a WHERE clause by itself, and tells it neither the order nor the LIMIT.
 */
static bool
may_be_merged_for_page(PlannerInfo *root, RelOptInfo *rel)
{
	const PlannerInfo *above = root->parent_root;

	return may_be_arm(root, rel) && passes_rows_on(root->parse) &&
		above->sort_pathkeys != NIL && above->parse->limitCount != NULL && passes_rows_on(above->parse);
}

/*
 * May a scan that is not shared be run by whichever process, or by several, each
 * for itself?  Not when it may have to warn: that is to be seen once.  Nor as a
 * partition of an Append that is to be asynchronous, which core does not make of
 * scans that are safe in workers.
 */
static bool
scan_is_parallel_safe(PlannerInfo *root, RelOptInfo *rel)
{
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	bool		past = mapping->as_of != NULL || htable_asof_declared(mapping).given;

	if (enable_async_append && mapping->options->async_capable && below_append(root, rel))
		return false;
	return mapping->options->full_scan != HTABLE_FULL_SCAN_WARN &&
		!(past && mapping->options->past_reads == HTABLE_PAST_READS_WARN) &&
		!htable_mapping_lets_bad_pass(mapping);
}

/* Does the statement read one relation only, so that nothing runs its scan again? */
static bool
is_alone(PlannerInfo *root)
{
	return root->query_level == 1 && bms_membership(root->all_baserels) != BMS_MULTIPLE;
}

/*
 * Might each worker run all of a large scan, beside one that they share?  PostgreSQL counts it once, as they
 * do it at the same time.  But they all ask the same region servers.
 */
static bool
repeats_much(PlannerInfo *root, RelOptInfo *rel)
{
	return rel->consider_parallel && !is_alone(root) && htable_cost_is_large(root, rel);
}

/* What rows in the order of their keys cost besides what fetching them does. */
static Cost
order_surcharge(RelOptInfo *rel, double rows, Cost total)
{
	HtableRelInfo *info = rel->fdw_private;

	if (info->mapping->options->can->has_servers && rows * rel->reltarget->width > info->mapping->options->scan_window)
		return total * KEY_ORDER_SURCHARGE;
	/* of keys that are listed the order is known */
	return info->mapping->options->salt_buckets > 1 && !info->by_keys ? total * MERGE_SURCHARGE : 0;
}

/* Adds what the order of the keys costs.  A merge seeks each salt bucket before its first row, also if no range does. */
static void
price_order(RelOptInfo *rel, double rows, Cost *startup, Cost *total)
{
	const HtableRelInfo *info = rel->fdw_private;
	const HtableTableOptions *options = info->mapping->options;
	Cost		seeks = options->salt_buckets > 1 && !info->by_keys ? options->can->list_key_cost * (options->salt_buckets - 1) : 0;

	*startup += seeks;
	*total += order_surcharge(rel, rows, *total) + seeks;
}

static ForeignPath *
make_scan_path(PlannerInfo *root, RelOptInfo *rel, List *pathkeys, bool reversed,
			   Relids required_outer, ParamPathInfo *param_info)
{
	ForeignPath *path;
	double		rows;
	Cost		startup;
	Cost		total;

	htable_cost_scan(root, rel, param_info, &rows, &startup, &total);
	if (pathkeys != NIL && param_info == NULL)
		price_order(rel, rows, &startup, &total);
	path = compat_create_foreignscan_path(root, rel, rows, startup, total, pathkeys,
										  required_outer);
	path->fdw_private = list_make3(makeBoolean(reversed), NULL, NIL);
	if (!scan_is_parallel_safe(root, rel) || (param_info == NULL && repeats_much(root, rel)))
		path->path.parallel_safe = false;
	return path;
}

/* The same, shared by several processes; Gather or Gather Merge is put above it. */
static void
add_shared_path(PlannerInfo *root, RelOptInfo *rel, List *pathkeys, bool reversed)
{
	int			workers = 0;
	ForeignPath *path;
	double		rows;
	Cost		startup;
	Cost		total;

	if (rel->consider_parallel && rel->lateral_relids == NULL)
		workers = htable_cost_workers(root, rel);
	if (workers == 0)
		return;
	htable_cost_shared_scan(root, rel, workers, &rows, &startup, &total);
	if (pathkeys != NIL)
		price_order(rel, rows, &startup, &total);
	path = compat_create_foreignscan_path(root, rel, rows, startup, total, pathkeys, NULL);
	path->fdw_private = list_make3(makeBoolean(reversed), NULL, NIL);
	path->path.parallel_aware = true;
	path->path.parallel_workers = workers;
	add_partial_path(rel, (Path *) path);
}

/* Offers a scan by a secondary index.  `for_join` asks for one that uses a clause with the outer relations. */
static void
add_index_path(PlannerInfo *root, RelOptInfo *rel, Relids outer, bool for_join)
{
	ParamPathInfo *param_info = for_join ? get_baserel_parampathinfo(root, rel, outer) : NULL;
	HtableIndexUse *use = htable_index_choose(root, rel, for_join ? param_info->ppi_clauses : NIL);
	ForeignPath *path;
	double		rows;
	Cost		startup;
	Cost		total;

	if (use == NULL)
		return;
	htable_cost_index_scan(root, rel, param_info, use->index->entries, use->entries, &rows, &startup, &total);
	path = compat_create_foreignscan_path(root, rel, rows, startup, total, NIL, outer);
	path->fdw_private = list_make3(makeBoolean(false), (void *) use->index, NIL);
	path->path.parallel_safe = path->path.parallel_safe && scan_is_parallel_safe(root, rel);
	add_path(rel, (Path *) path);
}

static void
add_unparameterised_paths(PlannerInfo *root, RelOptInfo *rel, HtableScanOrder order)
{
	ForeignPath *path;

	if (order.reversed && !((HtableRelInfo *) rel->fdw_private)->mapping->options->can->reverse)
		return;
	path = make_scan_path(root, rel, order.pathkeys, order.reversed, rel->lateral_relids, NULL);
	if (order.signed_parts != NIL)
		htable_seek_for_order(root, path, order.signed_parts);
	add_path(rel, (Path *) path);
	if (order.signed_parts == NIL)
		add_shared_path(root, rel, order.pathkeys, order.reversed);
}

/* Offers a scan for the first row of each group.  It has the query's order unless it needs the other direction. */
static void
add_distinct_path(PlannerInfo *root, RelOptInfo *rel, HtableScanOrder order)
{
	bool		can_reverse = ((HtableRelInfo *) rel->fdw_private)->mapping->options->can->reverse;
	HtableScanOrder within;
	int			nparts = is_all_of_query(root, rel) ? htable_distinct_parts(root, rel, &within) : 0;
	ForeignPath *path;

	if (nparts == 0 || (within.reversed && !can_reverse))
		return;
	if (order.reversed != within.reversed && (within.pathkeys != NIL || !can_reverse))
		order = (HtableScanOrder) {.reversed = within.reversed};
	path = make_scan_path(root, rel, order.pathkeys, order.reversed, NULL, NULL);
	htable_seek_for_distinct(root, path, order.signed_parts, within.signed_parts, nparts);
	add_path(rel, (Path *) path);
}

static bool
member_is_part(PlannerInfo *root, RelOptInfo *rel, EquivalenceClass *ec,
			   EquivalenceMember *em, void *arg)
{
	const HtableColumn *column = arg;
	Node	   *expr = (Node *) em->em_expr;

	while (IsA(expr, RelabelType))
		expr = (Node *) ((RelabelType *) expr)->arg;
	return IsA(expr, Var) && ((Var *) expr)->varno == (int) rel->relid &&
		((Var *) expr)->varattno == column->attnum;
}

/*
 * The parameterisation by some relations, when a clause that needs them narrows
 * the keys; else NULL.  A clause on cells goes along where there is one, but is
 * no reason to read the whole table for each row of the other side.
 */
static ParamPathInfo *
parameterise(PlannerInfo *root, RelOptInfo *rel, Relids outer)
{
	ParamPathInfo *param_info = get_baserel_parampathinfo(root, rel, outer);
	const HtableClauses *result = htable_clauses_classify(root, rel, list_concat_copy(param_info->ppi_clauses, rel->baserestrictinfo));

	for (int i = 0; i < list_length(result->rinfos); i++)
	{
		if (result->clauses[i].state != HTABLE_CLAUSE_LOCAL && result->clauses[i].target != HTABLE_TARGET_CELLS &&
			list_member_ptr(param_info->ppi_clauses, list_nth(result->rinfos, i)))
			return param_info;
	}
	return NULL;
}

/* The relations that a join clause needs for this scan, added to the list once. */
static List *
add_outer(RelOptInfo *rel, RestrictInfo *rinfo, List *outers)
{
	Relids		outer;
	ListCell   *lc;

	if (!join_clause_is_movable_to(rinfo, rel))
		return outers;
	outer = bms_union(rinfo->clause_relids, rel->lateral_relids);
	outer = bms_del_members(outer, rel->relids);
	if (bms_is_empty(outer))
		return outers;
	foreach(lc, outers)
	{
		if (bms_equal(lfirst(lc), outer))
			return outers;
	}
	return lappend(outers, outer);
}

/* Does the same for the implied equalities of the key columns of the table or of an index. */
static List *
add_outers_of_key(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping, List *outers)
{
	ListCell   *lc;

	for (int i = 0; rel->has_eclass_joins && i < mapping->nkeys; i++)
	{
		List	   *clauses = generate_implied_equalities_for_column(root, rel, member_is_part,
																	 mapping->keys[i].column,
																	 rel->lateral_referencers);

		foreach(lc, clauses)
			outers = add_outer(rel, lfirst_node(RestrictInfo, lc), outers);
	}
	return outers;
}

/* Paths by the rows of other relations: of each clause's, and of all together. */
static void
add_parameterised_paths(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	HtableMapping *mapping = info->mapping;
	List	   *outers = NIL;
	Relids		all = NULL;
	ListCell   *lc;

	foreach(lc, rel->joininfo)
		outers = add_outer(rel, lfirst_node(RestrictInfo, lc), outers);
	outers = add_outers_of_key(root, rel, mapping, outers);
	foreach(lc, info->indexes)
		outers = add_outers_of_key(root, rel, ((HtableIndex *) lfirst(lc))->entries, outers);
	if (mapping->nkeys > 1 || info->indexes != NIL)
	{
		foreach(lc, outers)
			all = bms_union(all, lfirst(lc));
	}
	foreach(lc, outers)
	{
		if (bms_equal(lfirst(lc), all))
			all = NULL;
	}
	if (all != NULL)
		outers = lappend(outers, all);
	foreach(lc, outers)
	{
		ParamPathInfo *param_info = parameterise(root, rel, lfirst(lc));

		if (param_info != NULL)
			add_path(rel, (Path *) make_scan_path(root, rel, NIL, false, param_info->ppi_req_outer, param_info));
		add_index_path(root, rel, lfirst(lc), true);
	}
}

void
htableGetForeignPaths(PlannerInfo *root, RelOptInfo *rel, Oid relid)
{
	HtableRelInfo *info = rel->fdw_private;
	HtableScanOrder order = {0};

	add_unparameterised_paths(root, rel, order);
	add_index_path(root, rel, rel->lateral_relids, false);
	add_parameterised_paths(root, rel);
	/* A Merge Append would run the scans of such partitions beside each other. */
	if (IS_OTHER_REL(rel) && info->has_changing_hash)
		return;
	order.pathkeys = htable_order_for_joins(root, rel, info->mapping, &order.reversed);
	if (order.pathkeys != NIL)
		add_unparameterised_paths(root, rel, order);
	order = htable_order_find(root, rel, root->query_pathkeys, info->restrictions.single, false);
	if (order.pathkeys != NIL)
		add_unparameterised_paths(root, rel, order);
	add_distinct_path(root, rel, order);
	/* Probes pay only for a page.  For all rows, an incremental sort is faster. */
	if (is_page_of_keys(root, rel))
	{
		HtableScanOrder longer = htable_order_find(root, rel, root->query_pathkeys, info->restrictions.single, true);

		if (list_length(longer.pathkeys) > list_length(order.pathkeys) && list_length(longer.pathkeys) == list_length(root->query_pathkeys))
			add_unparameterised_paths(root, rel, longer);
	}
	/* An order that nobody has asked for can be described only for a relation that the query names. */
	if (root->query_pathkeys != NIL || IS_OTHER_REL(rel) || !may_be_merged_for_page(root, rel))
		return;
	for (int backward = 0; backward < 2; backward++)
	{
		order = htable_order_of_keys(root, rel, info->mapping, info->restrictions.single, backward);
		if (order.pathkeys != NIL)
			add_unparameterised_paths(root, rel, order);
	}
}

/* ---- the plan ---- */

/*
 * A LIMIT or OFFSET whose value the scan gets as the Limit node does: of parameters, also
 * with the cast to bigint that PostgreSQL puts around them, and of stable functions.  There
 * are no columns in it.  A sub-select that is not computed once for both would run twice.
 */
static bool
limit_is_plain(Node *expr)
{
	return expr == NULL || !(contain_volatile_functions(expr) || contain_subplans(expr));
}

/*
 * May the query's LIMIT go to the region servers?  Only when each row of HBase
 * is at least one row before the LIMIT: nothing left to filter, join, group or
 * sort here.  A partition or an arm of UNION ALL has to give no more rows than its
 * parent does.
 */
static bool
limit_is_ours(PlannerInfo *root, RelOptInfo *rel, ForeignPath *path, List *local)
{
	HtableRelInfo *info = rel->fdw_private;
	Query	   *query = root->parse;

	/* first: the path of aggregates is a foreign one, too, and has no such info */
	return IS_SIMPLE_REL(rel) && htable_enable_limit && local == NIL && info->mapping->options->can->limits &&
		info->mapping->options->shape != HTABLE_SHAPE_VERSIONS &&
		info->mapping->options->on_bad_key == HTABLE_ON_BAD_ERROR &&
		query->commandType == CMD_SELECT && query->limitCount != NULL &&
		query->limitOption == LIMIT_OPTION_COUNT &&
		limit_is_plain(query->limitCount) && limit_is_plain(query->limitOffset) &&
		is_all_of_query(root, rel) && passes_rows_on(query) && !query->hasTargetSRFs && query->setOperations == NULL &&
		!root->hasHavingQual && root->rowMarks == NIL &&
		pathkeys_contained_in(root->sort_pathkeys, path->path.pathkeys);
}

static bool
is_unknown(PlannerInfo *root, Node *count)
{
	return count != NULL && !IsA(estimate_expression_value(root, count), Const);
}

/* Does HBase read just the rows of the LIMIT for this path? */
static bool
reads_page(PlannerInfo *root, const LimitPath *limit)
{
	Path	   *path = limit->subpath;

	if (IsA(path, ProjectionPath))
		path = ((ProjectionPath *) path)->subpath;
	if (!IsA(path, ForeignPath) || !htable_is_ours(path->parent->fdwroutine) || !limit_is_ours(root, path->parent, (ForeignPath *) path, NIL))
		return false;
	return is_page_of_keys(root, path->parent);
}

/*
 * PostgreSQL takes a LIMIT or OFFSET that it does not know for a tenth of the rows.  Beside that
 * the plans for given values look cheap, so it would plan each page anew, which takes the session
 * as long as reading it.  Those plans are this very one, so it gets the price of the least of them.
 */
void
htable_price_pages(PlannerInfo *root, RelOptInfo *final)
{
	ListCell   *lc;

	if (root->parent_root != NULL)
		return;
	foreach(lc, final->pathlist)
	{
		LimitPath  *limit = lfirst(lc);

		if (IsA(limit, LimitPath) && (is_unknown(root, limit->limitCount) || is_unknown(root, limit->limitOffset)) &&
			reads_page(root, limit))
			limit->path.total_cost = limit->path.startup_cost = limit->subpath->startup_cost;
	}
}

bool
htable_takes_whole(PlannerInfo *root)
{
	/* the first groups by an aggregate are known when all are */
	if (root->parse->groupClause != NIL && root->sort_pathkeys != NIL &&
		!list_member_ptr(root->group_pathkeys, linitial(root->sort_pathkeys)))
		return true;
	return root->tuple_fraction <= 0 && root->limit_tuples < 0;
}

/* Right sides of LIMIT and OFFSET, by their place in fdw_exprs; -1: absent. */
static List *
push_limit(HtableClauseContext *cx, Query *query)
{
	List	   *places = NIL;
	Node	   *exprs[2];

	exprs[0] = query->limitCount;
	exprs[1] = query->limitOffset;
	for (int i = 0; i < 2; i++)
	{
		if (exprs[i] == NULL)
		{
			places = lappend_int(places, -1);
			continue;
		}
		cx->exprs = lappend(cx->exprs, copyObject(exprs[i]));
		places = lappend_int(places, list_length(cx->exprs) - 1);
	}
	return places;
}

/* What becomes of the clauses of a path. */
typedef struct Division
{
	List	   *conds[HTABLE_TARGET_CELLS + 1]; /* for HBase, by HtableTarget */
	List	   *unsent;			/* conditions on cells whose bytes are compared here, */
	List	   *unsent_places;	/* ... and which of `pushed` they are */
	List	   *pushed;			/* clauses that HBase keeps */
	List	   *tested;			/* of these, the ones on cells */
	List	   *local;			/* clauses that are checked here */
	List	   *pushed_reasons;
	List	   *local_reasons;
	bool		points;			/* they fix the row keys */
	bool		is_short;		/* ... or leave few rows to be read */
	List	   *spool;			/* HTABLE_PRIVATE_SPOOL */
	List	   *skip;			/* HTABLE_PRIVATE_SKIP */
} Division;

/*
 * The clause with our column on its left, as index conditions are shown too;
 * which side the planner has put it on differs between versions.
 */
static Expr *
column_first(PlannerInfo *root, Expr *clause, Index relid)
{
	OpExpr	   *op = (OpExpr *) clause;

	if (!IsA(clause, OpExpr) || list_length(op->args) != 2 ||
		bms_is_member(relid, pull_varnos(root, linitial(op->args))) ||
		!OidIsValid(get_commutator(op->opno)))
		return clause;
	op = copyObject(op);
	CommuteOpExpr(op);
	return (Expr *) op;
}

/*
 * What a scan that reads for many rows of a join makes of a clause that differs from
 * one to the next: only ranges of keys can be those of all.
 */
static void
clause_of_many(HtableClause *clause)
{
	if (clause->state == HTABLE_CLAUSE_LOCAL)
		return;
	if (clause->target == HTABLE_TARGET_KEY)
	{
		clause->state = HTABLE_CLAUSE_SUPERSET;
		return;
	}
	clause->state = HTABLE_CLAUSE_LOCAL;
	clause->reason = "rows are read for many at a time";
}

static HtableClause
clause_of(const HtableClauses *classified, const RestrictInfo *rinfo)
{
	int			i = 0;

	while (list_nth(classified->rinfos, i) != rinfo)
		i++;
	return classified->clauses[i];
}

static void
divide_clauses(HtableClauseContext *cx, List *rinfos, const HtableLookupPlan *lookup, Division *division)
{
	const HtableClauses *result = htable_clauses_classify(cx->root, cx->rel, rinfos);
	List	   *skipping = NIL;

	memset(division, 0, sizeof(*division));
	division->conds[HTABLE_TARGET_KEY] = list_copy(result->computed);
	cx->exprs = list_copy(result->exprs);
	division->points = result->keys > 0;
	division->is_short = division->points || htable_cost_rows_read(cx->root, cx->rel, result) <= HTABLE_SHORT_READ;
	if (!division->points && !is_alone(cx->root))
		division->spool = htable_cost_spool(cx->root, cx->rel, result);
	for (int i = 0; i < list_length(rinfos); i++)
	{
		RestrictInfo *rinfo = list_nth_node(RestrictInfo, rinfos, i);
		HtableClause clause = clause_of(result, rinfo);

		if (rinfo->pseudoconstant)
			continue;
		if (htable_lookup_differs(lookup, cx->rel, rinfo))
			clause_of_many(&clause);
		if (list_member_ptr(((HtableRelInfo *) cx->rel->fdw_private)->unsent, rinfo))
		{
			clause.reason = "compared here, since a filter would cost more than it saves";
			division->unsent = lappend(division->unsent, clause.cond);
			if (clause.state == HTABLE_CLAUSE_EXACT)
				division->unsent_places = lappend_int(division->unsent_places, list_length(division->pushed));
		}
		else if (clause.skips)
			skipping = lappend(skipping, clause.cond);
		else if (clause.state != HTABLE_CLAUSE_LOCAL)
			division->conds[clause.target] = lappend(division->conds[clause.target], clause.cond);
		if (clause.state == HTABLE_CLAUSE_EXACT)
		{
			division->pushed = lappend(division->pushed,
									   column_first(cx->root, rinfo->clause, cx->rel->relid));
			if (clause.target == HTABLE_TARGET_CELLS)
				division->tested = lappend(division->tested, rinfo->clause);
			division->pushed_reasons = lappend(division->pushed_reasons,
											   makeString(psprintf("%s, exact", clause.reason)));
			continue;
		}
		division->local = lappend(division->local, htable_lookup_differs(lookup, cx->rel, rinfo)
								  ? column_first(cx->root, rinfo->clause, cx->rel->relid) : rinfo->clause);
		division->local_reasons = lappend(division->local_reasons,
										  makeString(clause.state == HTABLE_CLAUSE_SUPERSET
													 ? psprintf("%s, superset, checked again", clause.reason)
													 : psprintf(HTABLE_REASON_LOCAL "%s", clause.reason)));
	}
	/* These are in the order of HtableSkipPrivate. */
	if (result->skip != NULL)
		division->skip = list_make3(list_concat(skipping, result->skip->computed), result->skip->levels, makeInteger(result->skip->budget));
}

ForeignScan *
htableGetForeignPlan(PlannerInfo *root, RelOptInfo *rel, Oid relid, ForeignPath *path,
					 List *tlist, List *clauses, Plan *outer_plan)
{
	HtableRelInfo *info = rel->fdw_private;
	HtableClauseContext cx = {root, rel, info->mapping, NIL};
	HtableLookupPlan *lookup = htable_lookup_of_path(path);
	/* A partitionwise join has translated the path's clauses since it was made. */
	const HtableIndexUse *index = lsecond(path->fdw_private) != NULL ? htable_index_use(root, rel, lsecond(path->fdw_private), clauses, clauses) : NULL;
	List	   *seek = lookup == NULL ? lthird(path->fdw_private) : NIL;
	bool		is_distinct = seek != NIL && intVal(list_nth(seek, HTABLE_SEEK_DISTINCT)) > 0;
	bool		whole = lookup != NULL ||
		(!is_distinct && htable_takes_whole(root) && !(path->path.pathkeys != NIL && may_be_merged_for_page(root, rel)));
	bool		locked = htable_target_is_locked(root, rel->relid);
	Division	division;
	List	   *deciding;
	List	   *limit = NIL;
	Bitmapset  *wanted;
	List	   *uses;
	HtableMarkerRule rule;
	AttrNumber	marker_attno;
	List	   *target;
	void	   *items[HTABLE_PRIVATES] = {NULL};
	List	   *private = NIL;

	divide_clauses(&cx, clauses, lookup, &division);
	/* which of the processes delivers the rows of a LIMIT nobody knows */
	if (!path->path.parallel_aware && limit_is_ours(root, rel, path, division.local))
		limit = push_limit(&cx, root->parse);

	/*
	 * Cells that HBase has tested are decoded all the same: bytes of another
	 * length may pass, and must then be the error they are without the test.
	 */
	deciding = list_concat_copy(division.local, division.tested);
	/* A lookup join places each row by its indexed columns. */
	if (index != NULL && lookup != NULL)
		deciding = list_concat(deciding, extract_actual_clauses(index->rinfos, false));
	wanted = htable_columns_wanted(root, rel, deciding);
	uses = locked ? NIL : htable_mapuse_find(root, rel, info->mapping, clauses);
	htable_map_use(info->mapping, uses);
	target = htable_target_plan(root, rel->relid, info->mapping);
	rule = htable_columns_rule(root, rel, deciding, wanted, &marker_attno);
	if (info->mapping->row_ttl > 0 && rule != HTABLE_MARKER_FAMILIES)
	{
		/* the marker says whether the row lives */
		rule = HTABLE_MARKER_COLUMN;
		marker_attno = 0;
	}
	if (target != NIL && !locked && info->mapping->options->shape == HTABLE_SHAPE_ROW)
	{
		rule = htable_target_wants_times_only(target, wanted, info->mapping)
			? HTABLE_MARKER_TIMES : HTABLE_MARKER_FAMILIES;
		if (!division.points && index == NULL && path->path.param_info == NULL && division.conds[HTABLE_TARGET_TIME] == NIL)
			items[HTABLE_PRIVATE_PREFILTER] = htable_columns_prefilter(root, rel, division.local, deciding);
	}

	items[HTABLE_PRIVATE_KEY_CONDS] = division.conds[HTABLE_TARGET_KEY];
	items[HTABLE_PRIVATE_TIME_CONDS] = division.conds[HTABLE_TARGET_TIME];
	items[HTABLE_PRIVATE_CELL_CONDS] = list_concat(division.conds[HTABLE_TARGET_CELLS], division.unsent);
	if (division.unsent != NIL)
		items[HTABLE_PRIVATE_UNSENT] = lcons_int(list_length(division.unsent), division.unsent_places);
	items[HTABLE_PRIVATE_AS_OF_CONDS] = division.conds[HTABLE_TARGET_AS_OF];
	items[HTABLE_PRIVATE_ATTNOS] = htable_columns_list(wanted);
	items[HTABLE_PRIVATE_MARKER] = makeInteger(rule);
	items[HTABLE_PRIVATE_MARKER_ATTNO] = makeInteger(marker_attno);
	items[HTABLE_PRIVATE_REVERSED] = linitial(path->fdw_private);
	items[HTABLE_PRIVATE_LIMIT] = limit;
	items[HTABLE_PRIVATE_PUSHED_REASONS] = division.pushed_reasons;
	items[HTABLE_PRIVATE_LOCAL_REASONS] = division.local_reasons;
	items[HTABLE_PRIVATE_MAP_KEYS] = uses;
	items[HTABLE_PRIVATE_MAP_MEMBERS] = htable_map_members(info->mapping);
	items[HTABLE_PRIVATE_WHOLE] = makeBoolean(whole);
	items[HTABLE_PRIVATE_ANY_ORDER] = makeBoolean(whole && htable_enable_any_order && path->path.pathkeys == NIL);
	items[HTABLE_PRIVATE_MERGED] = makeBoolean(info->mapping->options->salt_buckets > 1 && (path->path.pathkeys != NIL || is_distinct));
	items[HTABLE_PRIVATE_TARGET] = target;
	items[HTABLE_PRIVATE_POINTS] = makeBoolean(division.points);
	items[HTABLE_PRIVATE_SHORT] = makeBoolean(division.is_short);
	items[HTABLE_PRIVATE_SPOOL] = index == NULL || division.skip == NIL ? division.spool : NIL;
	items[HTABLE_PRIVATE_SKIP] = index == NULL ? division.skip : NIL;
	items[HTABLE_PRIVATE_SEEK] = seek;
	items[HTABLE_PRIVATE_INDEX] = index != NULL ? htable_index_plan(index, info->mapping, &cx.exprs) : NIL;
	items[HTABLE_PRIVATE_LOCKED] = makeBoolean(locked);
	items[HTABLE_PRIVATE_LOOKUP] = htable_lookup_plan(root, lookup, cx.exprs);
	for (int i = 0; i < HTABLE_PRIVATES; i++)
		private = lappend(private, items[i]);
	return make_foreignscan(htable_columns_shown(&path->path, tlist), division.local, rel->relid, cx.exprs,
							private, NIL, division.pushed, outer_plan);
}

bool
htableIsForeignPathAsyncCapable(ForeignPath *path)
{
	HtableRelInfo *info = path->path.parent->fdw_private;

	/* An asynchronous Append always watches the postmaster, which single-user mode lacks. */
	return IsUnderPostmaster && info->mapping->options->async_capable &&
		htable_lookup_of_path(path) == NULL && !info->has_changing_hash;
}
