/*
 * merge.h
 *		The parts of the rewrite of MERGE to INSERT … ON CONFLICT (key) DO UPDATE.
 *
 * Read merge_plan.c first: it decides which statements are rewritten.
 */
#ifndef HTABLE_MERGE_H
#define HTABLE_MERGE_H

#include "plan.h"

#include "optimizer/planner.h"

/* A MERGE, and the pieces of the upsert that replaces it. */
typedef struct HtableMerge
{
	Query	   *query;
	RangeTblEntry *target;
	const HtableUniqueKey *key;
	const MergeAction *insert;
	const MergeAction *update;
	Index		excluded;		/* the place that EXCLUDED will have in the range table */
	Bitmapset  *needed;			/* columns whose inserted value is needed before the action is known */
	Bitmapset  *assigned;		/* columns whose inserted value every UPDATE uses, too */
	List	   *deferred;		/* for each deferred value: the column's name, the expression, and whether it is assigned */
	List	   *inputs;			/* what these expressions read, as OUTER_VAR, numbered from 1 */
	List	   *mismatches;		/* conditions that are true if a source row does not join with the key it inserts */
	List	   *set;			/* the UPDATE's targets and condition, in terms of EXCLUDED */
	Node	   *where;
} HtableMerge;

/* ---- merge_plan.c ---- */

/* Plans any statement by next_planner; a MERGE into foreign tables of htable_fdw is planned as an upsert. */
extern PlannedStmt *htable_merge_plan(planner_hook_type next_planner, COMPAT_PLANNER_PARAMETERS);

/* ---- merge_values.c: the expressions of the actions ---- */

/* Fills in set and where.  Returns NULL, or the obstacle that the UPDATE reads a value of the source that is not inserted. */
extern const char *htable_merge_translate_update(HtableMerge *merge);

/* After that: takes the values out of the INSERT that must not be computed for all rows.  Returns NULL, or why it cannot. */
extern const char *htable_merge_defer_values(HtableMerge *merge);

/* ---- merge_source.c: the plan node between the source and the INSERT ---- */

/* The name of the junk column that is true if one of HtableMerge.mismatches is. */
#define HTABLE_MERGE_MISMATCH	"htable_key_mismatch"

/* The name of the junk columns that hold HtableMerge.inputs. */
#define HTABLE_MERGE_INPUT		"htable_input"

extern void htable_merge_source_init(void);

/* Puts the node into the finished plan of the upsert, if it has junk columns or deferred values. */
extern void htable_merge_source_add(PlannedStmt *planned, const HtableMerge *merge);

#endif							/* HTABLE_MERGE_H */
