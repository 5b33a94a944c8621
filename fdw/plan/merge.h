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
	Index		excluded;		/* range table index that EXCLUDED will get */
	Bitmapset  *needed;			/* columns whose inserted value is needed before the action is known */
	Bitmapset  *assigned;		/* columns whose inserted value every executed UPDATE uses too */
	/* per deferred value: a list of column name, expression, and whether it is in `assigned` */
	List	   *deferred;
	List	   *inputs;			/* inputs of the deferred expressions, which refer to them as OUTER_VAR 1, 2, ... */
	/* conditions that are true if a source row's join key differs from the key that it inserts */
	List	   *mismatches;
	List	   *set;			/* the UPDATE's SET list, in terms of EXCLUDED */
	Node	   *where;			/* the UPDATE's condition, in terms of EXCLUDED */
} HtableMerge;

/* ---- merge_plan.c ---- */

/* Plans any statement by next_planner; a MERGE into foreign tables of htable_fdw is planned as an upsert. */
extern PlannedStmt *htable_merge_plan(planner_hook_type next_planner, COMPAT_PLANNER_PARAMETERS);

/* ---- merge_values.c: the expressions of the actions ---- */

/*
 * Fills in merge->set and merge->where.  Returns NULL, or an error detail if the UPDATE uses a source value that is not
 * inserted.
 */
extern const char *htable_merge_translate_update(HtableMerge *merge);

/*
 * Removes from the INSERT the values that must not be computed for all rows.  Call it after
 * htable_merge_translate_update.  Returns NULL, or the reason why that is impossible.
 */
extern const char *htable_merge_defer_values(HtableMerge *merge);

/* ---- merge_source.c: the plan node between the source and the INSERT ---- */

/* The name of the junk column that is true if one of HtableMerge.mismatches is. */
#define HTABLE_MERGE_MISMATCH	"htable_key_mismatch"

/* The name of the junk columns that hold HtableMerge.inputs. */
#define HTABLE_MERGE_INPUT		"htable_input"

extern void htable_merge_source_init(void);

/* Inserts the source node into the upsert's finished plan, if the plan has junk columns or deferred values. */
extern void htable_merge_source_add(PlannedStmt *planned, const HtableMerge *merge);

#endif							/* HTABLE_MERGE_H */
