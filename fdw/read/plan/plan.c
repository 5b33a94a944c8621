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
 * The private list of a path has its direction, its HtableIndexUse or NULL, its HTABLE_PRIVATE_SEEK, and perhaps its
 * HtableLookupPlan.
 */
#include "clause_common.h"
#include "fdw/core/base/current_batch.h"
#include "fdw/read/decode/target.h"
#include "fdw/read/source/index.h"

#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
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

/*
 * Rows of a reverse scan that are charged.  Fewer save too little to risk a sort on a low estimate.  Far more would be
 * sorted on disk, and keep a client waiting that only fetches the first.
 */
#define MIN_CHARGED_REVERSE_ROWS	250
#define MAX_CHARGED_REVERSE_ROWS	1000000

/* Just above add_path's fuzz factor, so that the forward scan remains for a join that reads all rows. */
#define REVERSE_PAGE_SURCHARGE		0.015

/* ---- paths ---- */

/* Is the relation all of a subquery that may be an arm of UNION ALL? */
static bool
may_be_arm(PlannerInfo *root, RelOptInfo *rel)
{
	return root->parent_root != NULL && root->parent_root->append_rel_list != NIL && htable_is_all_of_query(root, rel);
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

	return may_be_arm(root, rel) && htable_passes_rows_on(root->parse) &&
		above->sort_pathkeys != NIL && above->parse->limitCount != NULL && htable_passes_rows_on(above->parse);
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
	/* The scan may evaluate the LIMIT, and a worker lacks the parameters of an outer query. */
	if (htable_limit_counts_joined_rows(root) &&
		!is_parallel_safe(root, (Node *) list_make2(root->parse->limitCount, root->parse->limitOffset)))
		return false;
	return mapping->options->full_scan != HTABLE_FULL_SCAN_WARN &&
		!(past && mapping->options->past_reads == HTABLE_PAST_READS_WARN) &&
		!htable_mapping_lets_bad_pass(mapping);
}

/*
 * Might each worker run all of a large scan, beside one that they share?  PostgreSQL counts it once, as they
 * do it at the same time.  But they all ask the same region servers.
 */
static bool
repeats_much(PlannerInfo *root, RelOptInfo *rel)
{
	return rel->consider_parallel && !htable_reads_one_relation(root) && htable_cost_is_large(root, rel);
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

/*
 * Returns the extra cost of reading backward.  There is next to none for a page, or for a table of unknown size, since
 * a sort could lose without bound.
 */
static Cost
reverse_surcharge(PlannerInfo *root, RelOptInfo *rel, List *pathkeys, Cost total)
{
	const HtableRelInfo *info = rel->fdw_private;
	double		rows = htable_cost_rows_read(root, rel, &info->restrictions);

	if (info->by_keys || (!info->analyzed && info->size == NULL) || rows < MIN_CHARGED_REVERSE_ROWS)
		return 0;
	if (htable_may_take_few_rows(root) &&
		(root->query_pathkeys == NIL || linitial(root->query_pathkeys) == linitial(pathkeys)))
		return bms_membership(root->all_baserels) == BMS_MULTIPLE ? total * REVERSE_PAGE_SURCHARGE : 0;
	return Min(rows, MAX_CHARGED_REVERSE_ROWS) * (HTABLE_REVERSE_STEP_ROWS - 1) * info->row.read;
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
	if (param_info == NULL)
		htable_cost_allow_first_rows(root, rel, pathkeys, &startup, &total);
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

	/* Workers read far ahead of a query that stops early, which would use up its budget. */
	if (htable_examined_rows_limit >= 0 && !htable_takes_whole(root))
		return;
	if (rel->consider_parallel && rel->lateral_relids == NULL)
		workers = htable_cost_workers(root, rel);
	if (workers == 0)
		return;
	htable_cost_shared_scan(root, rel, workers, &rows, &startup, &total);
	if (pathkeys != NIL)
		price_order(rel, rows, &startup, &total);
	if (reversed)
		total += reverse_surcharge(root, rel, pathkeys, total);
	path = compat_create_foreignscan_path(root, rel, rows, startup, total, pathkeys, NULL);
	path->fdw_private = list_make3(makeBoolean(reversed), NULL, NIL);
	path->path.parallel_aware = true;
	path->path.parallel_workers = workers;
	add_partial_path(rel, (Path *) path);
}

/* Makes a scan by a secondary index, which reads `entries` entries. */
static ForeignPath *
make_index_path(PlannerInfo *root, RelOptInfo *rel, HtableIndexUse *use, double entries, ParamPathInfo *param_info)
{
	ForeignPath *path;
	double		rows;
	Cost		startup;
	Cost		total;

	htable_cost_index_scan(root, rel, param_info, use, entries, &rows, &startup, &total);
	path = compat_create_foreignscan_path(root, rel, rows, startup, total, NIL,
										  param_info != NULL ? param_info->ppi_req_outer : rel->lateral_relids);
	path->fdw_private = list_make3(makeBoolean(false), use, NIL);
	path->path.parallel_safe = path->path.parallel_safe && scan_is_parallel_safe(root, rel);
	return path;
}

/* Offers a scan by an index that a clause with the outer relations narrows. */
static void
add_index_path_for_join(PlannerInfo *root, RelOptInfo *rel, Relids outer)
{
	ParamPathInfo *param_info = get_baserel_parampathinfo(root, rel, outer);
	HtableIndexUse *use = htable_index_choose(root, rel, param_info->ppi_clauses);

	if (use != NULL)
	{
		double		rows = use->entries * htable_bucket_join_factor(root, rel, param_info, use->classified);

		add_path(rel, (Path *) make_index_path(root, rel, use, clamp_row_est(rows), param_info));
	}
}

/*
 * Offers the scans by an index that need no outer relation.  Where two would do, the one that limits the loss of a
 * wrong estimate replaces the other, whatever their costs.  Returns true if one so replaces the table's scan in the
 * query's order, whose cost assumes that the matches are spread evenly.
 */
static bool
add_index_paths(PlannerInfo *root, RelOptInfo *rel)
{
	HtableRelInfo *info = rel->fdw_private;
	HtableIndexUse *sorted = htable_index_choose_for_order(root, rel);
	HtableIndexUse *use = htable_index_choose(root, rel, NIL);
	bool		replaces_scan = false;
	HtableScanOrder order;
	ForeignPath *path;

	if (sorted != NULL)
	{
		path = make_index_path(root, rel, sorted, sorted->entries, NULL);
		path->path.pathkeys = list_copy_head(root->sort_pathkeys, list_length(sorted->order.sort_keys));
		info->offers_index_order = true;
		add_path(rel, (Path *) path);
	}
	if (use == NULL || (sorted != NULL && sorted->entries <= use->entries && htable_is_all_of_query(root, rel)))
		return false;
	path = make_index_path(root, rel, use, use->entries, NULL);
	order = htable_order_find(root, rel, root->sort_pathkeys, info->restrictions.single, false);
	/* The rows are fetched in key order anyway.  With that order promised, a fallback scan ends at the LIMIT. */
	if (order.pathkeys != NIL && htable_may_stop_early(root, order.pathkeys) &&
		!(IS_OTHER_REL(rel) && info->has_changing_hash))
	{
		path->path.pathkeys = order.pathkeys;
		linitial(path->fdw_private) = makeBoolean(order.reversed);
		if (order.signed_parts != NIL)
			htable_seek_for_order(root, path, order.signed_parts);
		replaces_scan = htable_index_bounds_page(root, rel, use);
	}
	else if (htable_may_stop_early(root, NIL) && htable_index_bounds_page(root, rel, use))
		rel->pathlist = rel->partial_pathlist = NIL;	/* Only the scan without an order has been offered so far. */
	add_path(rel, (Path *) path);
	return replaces_scan;
}

static void
add_unparameterised_paths(PlannerInfo *root, RelOptInfo *rel, HtableScanOrder order)
{
	ForeignPath *path;

	if (order.reversed && !((HtableRelInfo *) rel->fdw_private)->mapping->options->can->reverse)
		return;
	path = make_scan_path(root, rel, order.pathkeys, order.reversed, rel->lateral_relids, NULL);
	if (order.reversed)
		path->path.total_cost += reverse_surcharge(root, rel, order.pathkeys, path->path.total_cost);
	if (order.signed_parts != NIL)
		htable_seek_for_order(root, path, order.signed_parts);
	add_path(rel, (Path *) path);
	if (order.signed_parts == NIL)
		add_shared_path(root, rel, order.pathkeys, order.reversed);
}

/* Offers a scan for the first rows of each group.  It has the query's order unless it needs the other direction. */
static void
add_first_rows_path(PlannerInfo *root, RelOptInfo *rel, HtableScanOrder order)
{
	const HtableRelInfo *info = rel->fdw_private;
	bool		can_reverse = info->mapping->options->can->reverse;
	HtableFirstRows rows;
	ForeignPath *path;

	if (!htable_needs_first_rows(root, rel, &rows) || (rows.within.reversed && !can_reverse))
		return;
	/* PostgreSQL has found an order that gives min or max by one row. */
	if (root->upper_rels[UPPERREL_GROUP_AGG] != NIL)
		return;
	/* Seeks to most groups must displace neither an index with the query's order, nor one that avoids a full scan. */
	if (info->indexes != NIL && htable_cost_rows_read(root, rel, &info->restrictions) > rel->tuples / 2 &&
		(htable_index_choose_for_order(root, rel) != NULL ||
		 info->mapping->options->full_scan != HTABLE_FULL_SCAN_ALLOW))
		return;
	if (rows.both_ends || (order.reversed != rows.within.reversed && (!rows.any_direction || !can_reverse)))
		order = (HtableScanOrder) {.reversed = rows.within.reversed};
	path = make_scan_path(root, rel, order.pathkeys, order.reversed, NULL, NULL);
	path->path.parallel_safe &= is_parallel_safe(root, (Node *) list_make2(rows.count, rows.offset));
	htable_seek_for_groups(root, path, order.signed_parts, &rows);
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

/* Is the member an expression that gives a range of the column? */
static bool
member_bounds_part(PlannerInfo *root, RelOptInfo *rel, EquivalenceClass *ec, EquivalenceMember *em, void *arg)
{
	HtableClauseContext cx = {root, rel, ((HtableRelInfo *) rel->fdw_private)->mapping};
	Node	   *string = htable_operand_prefix_source((Node *) em->em_expr);
	const HtableColumn *bounded = string != NULL ? htable_operand_match(&cx, string).column :
		IsA(em->em_expr, Var) ? NULL : htable_monotonic_column(&cx, (Node *) em->em_expr);

	return bounded != NULL && bounded->attnum == ((const HtableColumn *) arg)->attnum;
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

	return htable_join_gives_range(root, rel, param_info, HTABLE_TARGET_KEY) ||
		htable_join_gives_range(root, rel, param_info, HTABLE_TARGET_TIME) ||
		htable_join_gives_range(root, rel, param_info, HTABLE_TARGET_AS_OF) ? param_info : NULL;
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

	for (int i = 0; rel->has_eclass_joins && i < htable_parts_and_sources(mapping); i++)
	{
		List	   *clauses = generate_implied_equalities_for_column(root, rel, member_is_part,
																	 mapping->keys[i].column,
																	 rel->lateral_referencers);

		/* Each call returns the clauses of only one equivalence class. */
		clauses = list_concat(clauses, generate_implied_equalities_for_column(root, rel, member_bounds_part,
																			  mapping->keys[i].column,
																			  rel->lateral_referencers));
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
	if (htable_parts_and_sources(mapping) > 1 || info->indexes != NIL)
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
		add_index_path_for_join(root, rel, lfirst(lc));
	}
}

void
htableGetForeignPaths(PlannerInfo *root, RelOptInfo *rel, Oid relid)
{
	HtableRelInfo *info = rel->fdw_private;
	HtableScanOrder order = {0};
	bool		pages_by_index;

	add_unparameterised_paths(root, rel, order);
	if (htable_plans_keys_of_batch(root, rel))
		return;
	pages_by_index = info->indexes != NIL && add_index_paths(root, rel);
	add_parameterised_paths(root, rel);
	/* A Merge Append would run the scans of such partitions beside each other. */
	if (IS_OTHER_REL(rel) && info->has_changing_hash)
		return;
	order.pathkeys = htable_order_for_joins(root, rel, info->mapping, &order.reversed);
	if (order.pathkeys != NIL)
		add_unparameterised_paths(root, rel, order);
	order = htable_order_find(root, rel, root->query_pathkeys, info->restrictions.single, false);
	if (order.pathkeys != NIL && !pages_by_index)
		add_unparameterised_paths(root, rel, order);
	add_first_rows_path(root, rel, order);
	/* Probes pay only for a page.  For all rows, an incremental sort is faster. */
	if (htable_is_page_of_keys(root, rel))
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
	double		rows_read;		/* the rows in their ranges; 1 if they fix the keys */
	List	   *spool;			/* HTABLE_PRIVATE_SPOOL */
	List	   *search;			/* HTABLE_PRIVATE_SEARCH */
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
	clause->reason = "the keys of many outer rows are read together";
}

static HtableClause
clause_of(const HtableClauses *classified, const RestrictInfo *rinfo)
{
	int			i = 0;

	while (list_nth(classified->rinfos, i) != rinfo)
		i++;
	return classified->clauses[i];
}

/* Reverse scans get no heartbeats, so HBase must be able to pass over all rows within rpc_timeout. */
#define MAX_ROWS_OF_REVERSED_KEY_FILTER	100000

/* The estimate of a range with unknown bounds is a guess. */
static bool
is_short_for_sure(const HtableClauseContext *cx, const HtableClauses *classified, double rows_read)
{
	for (int i = 0; i < list_length(classified->exprs); i++)
	{
		if (!IsA(estimate_expression_value(cx->root, list_nth(classified->exprs, i)), Const))
			rows_read = cx->rel->tuples;
	}
	return rows_read <= MAX_ROWS_OF_REVERSED_KEY_FILTER;
}

static void
divide_clauses(HtableClauseContext *cx, List *rinfos, const HtableLookupPlan *lookup, bool reversed, Division *division)
{
	const HtableClauses *result = htable_clauses_classify(cx->root, cx->rel, rinfos);
	List	   *skipping = NIL;

	memset(division, 0, sizeof(*division));
	division->conds[HTABLE_TARGET_KEY] = list_copy(result->computed);
	cx->exprs = list_copy(result->exprs);
	division->points = result->keys > 0;
	division->rows_read = division->points ? 1 : htable_cost_rows_read(cx->root, cx->rel, result);
	if (!division->points && !htable_reads_one_relation(cx->root))
		division->spool = htable_cost_spool(cx->root, cx->rel, result);
	for (int i = 0; i < list_length(rinfos); i++)
	{
		RestrictInfo *rinfo = list_nth_node(RestrictInfo, rinfos, i);
		HtableClause clause = clause_of(result, rinfo);

		if (rinfo->pseudoconstant)
			continue;
		if (htable_lookup_differs(lookup, cx->rel, rinfo))
			clause_of_many(&clause);
		else if (clause.filters && (!reversed || is_short_for_sure(cx, result, division->rows_read)))
			division->conds[HTABLE_TARGET_KEY_FILTER] = lappend(division->conds[HTABLE_TARGET_KEY_FILTER],
																htable_clause_classify(cx, rinfo).cond);
		else if (clause.target == HTABLE_TARGET_KEY_FILTER)
			clause = htable_clause_local("a long descending scan could time out with a filter");
		if (list_member_ptr(((HtableRelInfo *) cx->rel->fdw_private)->unsent, rinfo))
		{
			clause.reason = "compared in PostgreSQL, since a filter would cost more than it saves";
			division->unsent = lappend(division->unsent, clause.cond);
			if (clause.state == HTABLE_CLAUSE_EXACT)
				division->unsent_places = lappend_int(division->unsent_places, list_length(division->pushed));
		}
		else if (clause.skips)
			skipping = lappend(skipping, clause.cond);
		else if (clause.state != HTABLE_CLAUSE_LOCAL && clause.target != HTABLE_TARGET_KEY_FILTER)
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
	for (int i = 0; i < list_length(result->rinfos); i++)
	{
		const HtableClause *clause = &result->clauses[i];

		if (clause->derives && clause->skips)
			skipping = lappend(skipping, clause->cond);
		else if (clause->derives)
			division->conds[HTABLE_TARGET_KEY] = lappend(division->conds[HTABLE_TARGET_KEY], clause->cond);
	}
	if (!division->points && (division->conds[HTABLE_TARGET_TIME] || division->conds[HTABLE_TARGET_TIME_END]))
		division->search = htable_cost_search_by_time(cx->root, cx->rel, result);
	/* These are in the order of HtableSkipPrivate. */
	if (result->skip != NULL)
		division->skip = list_make3(list_concat(skipping, result->skip->computed), result->skip->levels, makeInteger(result->skip->budget));
}

/* Chooses the cells that an UPDATE or DELETE reads of its rows.  May reduce *wanted, which may be the whole row. */
static HtableMarkerRule
rule_for_changed_rows(const PlannerInfo *root, const RelOptInfo *rel, List *target, List *deciding, Bitmapset **wanted)
{
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	CmdType		operation = intVal(linitial(target));
	Bitmapset  *read = htable_target_make(mapping, target)->read;
	Bitmapset  *used = operation == CMD_DELETE && !root->hasLateralRTEs ?
		htable_target_columns_of_delete(target, mapping) : NULL;
	HtableMarkerRule rule;

	/* PostgreSQL asks for the whole row for any row trigger, but the target lists the columns that they read. */
	if (used != NULL && root->parse->returningList == NIL)
		*wanted = bms_intersect(*wanted, used);
	if (htable_target_wants_times_only(target, *wanted, mapping))
		return HTABLE_MARKER_TIMES;
	if (used != NULL && htable_target_omits_values(mapping, used))
		read = used;
	if (read == NULL)
		return HTABLE_MARKER_FAMILIES;
	*wanted = read;
	rule = operation == CMD_UPDATE ? htable_columns_family_rule(rel, deciding, read) : HTABLE_MARKER_FAMILIES;
	return rule == HTABLE_MARKER_FAMILIES && htable_target_omits_values(mapping, read) ? HTABLE_MARKER_TIMES : rule;
}

/* Returns columns whose families are about those that region servers read for a scan. */
static const Bitmapset *
columns_of_read_families(const HtableMapping *mapping, HtableMarkerRule rule, const Bitmapset *wanted, bool by_keys)
{
	return by_keys || rule == HTABLE_MARKER_CLAUSE || rule == HTABLE_MARKER_USED_FAMILIES ||
		rule == HTABLE_MARKER_AGGREGATE || rule == HTABLE_MARKER_COLUMN ? wanted : bms_add_range(NULL, 1, mapping->natts);
}

/* An UPDATE or DELETE of this share of the rows in its ranges is taken to change a row in most of their blocks. */
#define MIN_SHARE_TO_CHANGE_MOST_BLOCKS	0.05

static bool
changes_most_blocks(PlannerInfo *root, const ForeignPath *path, const Division *division)
{
	return division->points || htable_index_of_path(path) != NULL ||
		((path->path.param_info != NULL || htable_reads_one_relation(root)) &&
		 path->path.rows >= MIN_SHARE_TO_CHANGE_MOST_BLOCKS * division->rows_read);
}

ForeignScan *
htableGetForeignPlan(PlannerInfo *root, RelOptInfo *rel, Oid relid, ForeignPath *path,
					 List *tlist, List *clauses, Plan *outer_plan)
{
	HtableRelInfo *info = rel->fdw_private;
	HtableClauseContext cx = {root, rel, info->mapping, NIL};
	HtableLookupPlan *lookup = htable_lookup_of_path(path);
	const HtableIndexUse *index = htable_index_rematch(root, rel, htable_index_of_path(path), clauses);
	List	   *seek = lookup == NULL ? lthird(path->fdw_private) : NIL;
	bool		is_distinct = seek != NIL && intVal(list_nth(seek, HTABLE_SEEK_DISTINCT)) > 0;
	bool		whole = lookup != NULL ||
		(!is_distinct && htable_takes_whole(root) && !(path->path.pathkeys != NIL && may_be_merged_for_page(root, rel)));
	bool		stops_early;
	bool		locked = htable_target_is_locked(root, rel->relid);
	Division	division;
	List	   *deciding;
	List	   *limit = NIL;
	Bitmapset  *wanted;
	const Bitmapset *read;
	double		row_bytes;
	bool		changes;
	List	   *uses;
	HtableMarkerRule rule;
	AttrNumber	marker_attno;
	List	   *target;
	void	   *items[HTABLE_PRIVATES] = {NULL};
	List	   *private = NIL;

	/* The pathkeys stand for the order of the row keys from here on. */
	if (htable_path_has_index_order(path))
	{
		path = memcpy(makeNode(ForeignPath), path, sizeof(ForeignPath));
		path->path.pathkeys = NIL;
	}
	divide_clauses(&cx, clauses, lookup, htable_path_is_reversed(path), &division);
	stops_early = !division.points && htable_scan_stops_early(root, &path->path, index, lookup);
	/* which of the processes delivers the rows of a LIMIT nobody knows */
	if (!path->path.parallel_aware && htable_limit_is_ours(root, rel, path->path.pathkeys, division.local))
		limit = htable_push_limit(&cx);

	/*
	 * Cells that HBase has tested are decoded all the same: bytes of another
	 * length may pass, and must then be the error they are without the test.
	 */
	deciding = list_concat_copy(division.local, division.tested);
	/* A lookup join places each row by its indexed columns. */
	if (index != NULL && lookup != NULL)
		deciding = list_concat(deciding, extract_actual_clauses(index->rinfos, false));
	/* So does a scan in the order of an index, whose key may also have columns that other clauses fix. */
	if (index != NULL && index->order.sorted_parts > 0)
		deciding = list_concat(deciding, extract_actual_clauses(clauses, false));
	wanted = htable_columns_wanted(root, rel, deciding);
	uses = locked ? NIL : htable_mapuse_find(root, rel, info->mapping, clauses);
	htable_map_use(info->mapping, uses);
	target = htable_target_plan(root, rel->relid, info->mapping, wanted);
	rule = htable_columns_rule(root, rel, deciding, wanted, &marker_attno);
	if (info->mapping->row_ttl > 0 && rule != HTABLE_MARKER_FAMILIES)
	{
		/* the marker says whether the row lives */
		rule = rule == HTABLE_MARKER_CLAUSE || rule == HTABLE_MARKER_AGGREGATE ? HTABLE_MARKER_COLUMN :
			htable_columns_row_marker_rule(info->mapping);
		marker_attno = 0;
	}
	changes = target != NIL && !locked && info->mapping->options->shape == HTABLE_SHAPE_ROW;
	if (changes)
		rule = rule_for_changed_rows(root, rel, target, deciding, &wanted);
	read = columns_of_read_families(info->mapping, rule, wanted, division.points || index != NULL);
	row_bytes = htable_columns_family_bytes(info, htable_used_families(info->mapping, read));
	/* A first read collects a batch of matches, which may be far more than a page needs. */
	if ((changes || (target == NIL && lookup == NULL && seek == NIL && whole)) && !division.points && index == NULL &&
		path->path.param_info == NULL && division.conds[HTABLE_TARGET_TIME] == NIL)
		items[HTABLE_PRIVATE_PREFILTER] = htable_columns_prefilter(root, rel, division.local, deciding, read, changes);

	items[HTABLE_PRIVATE_KEY_CONDS] = division.conds[HTABLE_TARGET_KEY];
	items[HTABLE_PRIVATE_KEY_FILTER] = division.conds[HTABLE_TARGET_KEY_FILTER];
	items[HTABLE_PRIVATE_TIME_CONDS] = division.conds[HTABLE_TARGET_TIME];
	items[HTABLE_PRIVATE_TIME_END_CONDS] = division.conds[HTABLE_TARGET_TIME_END];
	items[HTABLE_PRIVATE_SEARCH] = index == NULL ? division.search : NIL;
	items[HTABLE_PRIVATE_CELL_CONDS] = list_concat(division.conds[HTABLE_TARGET_CELLS], division.unsent);
	if (division.unsent != NIL)
		items[HTABLE_PRIVATE_UNSENT] = list_make2(makeInteger(list_length(division.unsent)), division.unsent_places);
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
	items[HTABLE_PRIVATE_WHOLE] = makeBoolean(whole && !stops_early);
	/* A lookup for EXISTS resumes after its last key. */
	items[HTABLE_PRIVATE_ANY_ORDER] =
		makeBoolean(whole && htable_enable_any_order && path->path.pathkeys == NIL &&
					!(stops_early && lookup != NULL && lookup->early_stop == HTABLE_STOP_AT_MATCH));
	items[HTABLE_PRIVATE_MERGED] = makeBoolean(info->mapping->options->salt_buckets > 1 && (path->path.pathkeys != NIL || is_distinct));
	items[HTABLE_PRIVATE_TARGET] = target;
	items[HTABLE_PRIVATE_UNREAD] = target != NIL ? htable_unread_columns(root, rel, info->mapping) : NIL;
	items[HTABLE_PRIVATE_POINTS] = makeBoolean(division.points);
	items[HTABLE_PRIVATE_SHORT] = makeInteger(division.rows_read <= HTABLE_SHORT_READ ? (int) division.rows_read : 0);
	items[HTABLE_PRIVATE_ROW_BYTES] = makeInteger((int) Min(PG_INT32_MAX, row_bytes));
	items[HTABLE_PRIVATE_REWRITES] = makeBoolean(changes && changes_most_blocks(root, path, &division));
	items[HTABLE_PRIVATE_SPOOL] = index == NULL || division.skip == NIL ? division.spool : NIL;
	items[HTABLE_PRIVATE_SKIP] = index == NULL ? division.skip : NIL;
	items[HTABLE_PRIVATE_SEEK] = htable_seek_plan(&cx, seek);
	if (index != NULL)
	{
		bool		in_batches = index->order.sorted_parts > 0 ||
			(htable_enable_index_batches && stops_early && path->path.pathkeys == NIL && target == NIL &&
			 index->arms == NIL);

		items[HTABLE_PRIVATE_INDEX] = htable_index_plan(&cx, index, stops_early && !in_batches,
														path->path.pathkeys != NIL);
		items[HTABLE_PRIVATE_INDEX_BATCHES] = in_batches ? htable_index_plan_batches(&cx, &index->order) : NIL;
	}
	/* Without a join or an index, a larger table would get much the same plan. */
	if (path->path.param_info == NULL && index == NULL && (info->indexes != NIL || !htable_reads_one_relation(root)))
		items[HTABLE_PRIVATE_REPLAN_ROWS] = htable_growth_plan_item(info);
	items[HTABLE_PRIVATE_UNDERIVED] = htable_why_part_is_not_derived(root, rel, clauses, wanted,
																	 division.conds[HTABLE_TARGET_KEY]);
	items[HTABLE_PRIVATE_LOCKED] = makeBoolean(locked);
	items[HTABLE_PRIVATE_LOOKUP] = htable_lookup_plan(root, lookup, cx.exprs, stops_early);
	for (int i = 0; i < HTABLE_PRIVATES; i++)
		private = lappend(private, items[i]);
	return make_foreignscan(htable_columns_shown(&path->path, tlist), division.local, rel->relid, cx.exprs,
							private, NIL, division.pushed, outer_plan);
}

bool
htableIsForeignPathAsyncCapable(ForeignPath *path)
{
	HtableRelInfo *info = path->path.parent->fdw_private;

	/*
	 * An asynchronous Append always watches the postmaster, which single-user mode lacks.  It starts all its scans
	 * before a budget could stop any.
	 */
	return IsUnderPostmaster && htable_examined_rows_limit < 0 && info->mapping->options->async_capable &&
		htable_lookup_of_path(path) == NULL && !info->has_changing_hash;
}
