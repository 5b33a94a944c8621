/*
 * join.h
 *		Lookup joins, which fetch the inner rows for many outer rows from HBase in one batch.
 *
 * lookup_join.c offers the planner a nested loop whose outer side passes through the read-ahead node of
 * lookup_node.c.  The inner scan (fdw/read/source/lookup.h) takes the keys of the coming outer rows from that node, and
 * reads them together.  The ordinary nested loop does the join itself.
 *
 * local_index.c serves the opposite direction, in which a foreign table's keys are looked up in a local table.
 * early_stop.c finds the joins whose scan has to meet the rows of a LIMIT by chance, and adaptive_join.c turns to
 * lookups if that takes too long.
 */
#ifndef HTABLE_JOIN_H
#define HTABLE_JOIN_H

#include "fdw/read/plan/plan.h"

#include "nodes/extensible.h"

/* Maximum number of outer rows that a lookup join reads ahead. */
#define HTABLE_MAX_READ_AHEAD_ROWS	10000

static inline bool
htable_is_scan_path(const Path *path)
{
	return IsA(path, ForeignPath) && path->parent->fdwroutine != NULL && htable_is_ours(path->parent->fdwroutine);
}

/* Adds the lookup joins of two relations; the arguments are those of set_join_pathlist_hook. */
extern void htable_add_lookup_join_paths(PlannerInfo *root, RelOptInfo *rel, RelOptInfo *outer, RelOptInfo *inner,
										 JoinType type, JoinPathExtraData *extra);

/* Limits the loss of the paths of the query's last join that rely on finding rare matches early. */
extern void htable_guard_risky_join_paths(PlannerInfo *root, RelOptInfo *rel);

/*
 * Returns a path that runs `tried`, but turns to `fallback` if its scans pass on `rows` without filling the LIMIT.
 * The difference to `long_rows` is a reserve for all trials together.  The scans would examine `all_rows` if they read
 * to their end.
 */
extern Path *htable_adaptive_join_path(PlannerInfo *root, Path *tried, Path *fallback, double rows,
									   double long_rows, double all_rows);
extern void htable_adaptive_join_init(void);

/* Wraps the outer path in the read-ahead node; returns NULL if the node cannot pass on that path's columns. */
extern Path *htable_read_ahead_path(Path *outer, HtableLookupPlan *lookup);
extern bool htable_is_read_ahead_node(const PlanState *node);
extern void htable_ahead_init(void);

/* Adds a local table's index scans for equalities that have another deterministic collation than the index. */
extern void htable_add_local_index_paths(PlannerInfo *root, RelOptInfo *rel, const RangeTblEntry *table);

/* ---- pass_through.c ---- */

/* Returns a path with the rows, order and costs of its child, or NULL if it cannot pass on the child's columns. */
extern CustomPath *htable_pass_through_path(Path *child, const CustomPathMethods *methods);

/* The node's scan tuple has the columns of its first child. */
extern CustomScan *htable_pass_through_plan(const CustomPath *path, List *tlist, List *plans,
											const CustomScanMethods *methods);
extern TupleTableSlot *htable_project_scan_slot(CustomScanState *node);
extern void htable_rescan_children(CustomScanState *node);
extern void htable_end_children(CustomScanState *node);

#endif							/* HTABLE_JOIN_H */
