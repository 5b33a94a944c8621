/*
 * join.h
 *		Joins in which HBase is asked for the rows of many outer rows at a time.
 *
 * lookup_join.c offers the planner a nested loop whose outer side goes through the node
 * of lookup_node.c.  That reads ahead, and the scan on the inner side (fdw/source/lookup.h)
 * looks there for whom else it can read.  All that makes a join is the nested loop's.
 */
#ifndef HTABLE_JOIN_H
#define HTABLE_JOIN_H

#include "fdw/plan/plan.h"

/* The most rows that are read ahead. */
#define HTABLE_ROWS_AHEAD	10000

/* Adds the lookup joins of two relations; the arguments are those of set_join_pathlist_hook. */
extern void htable_join_paths(PlannerInfo *root, RelOptInfo *rel, RelOptInfo *outer, RelOptInfo *inner, JoinType type,
							  JoinPathExtraData *extra);

/* The node, as a path around another of the same relation; NULL if it cannot pass on that path's columns. */
extern Path *htable_ahead_path(Path *outer, HtableLookupPlan *lookup);
extern void htable_ahead_init(void);

#endif							/* HTABLE_JOIN_H */
