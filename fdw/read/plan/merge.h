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
typedef struct HtableMergeAsUpsert
{
	Query	   *query;
	RangeTblEntry *target;
	const HtableUniqueKey *key;
	const MergeAction *insert;
	const MergeAction *update;
	Index		excluded;		/* range table index that EXCLUDED will get */
	/* columns whose inserted value must be computed before it is known whether the row exists */
	Bitmapset  *needed;
	Bitmapset  *assigned;		/* columns for which every executed UPDATE uses the value of the INSERT action */
	/*
	 * Inserted values that are computed only once the row's action is known.  Each is a list of column name,
	 * expression, and whether the column is in `assigned`.
	 */
	List	   *deferred;
	/* Vars, Params and sub-selects of the expressions in `deferred`, which refer to them as OUTER_VAR 1, 2, ... */
	List	   *inputs;
	/* conditions that are true if a source row's join key differs from the key that it inserts */
	List	   *mismatches;
	List	   *set;			/* the UPDATE's SET list, in terms of EXCLUDED */
	Node	   *where;			/* the UPDATE's condition, in terms of EXCLUDED */
} HtableMergeAsUpsert;

/* ---- merge_plan.c ---- */

/* Plans any statement by next_planner; a MERGE into foreign tables of htable_fdw is planned as an upsert. */
extern PlannedStmt *htable_plan_merge_as_upsert(planner_hook_type next_planner, COMPAT_PLANNER_PARAMETERS);

/* ---- merge_values.c: the expressions of the actions ---- */

/*
 * Fills in merge->set and merge->where.  Returns NULL, or an error detail if the UPDATE uses a source value that is not
 * inserted.
 */
extern const char *htable_merge_translate_update(HtableMergeAsUpsert *merge);

/*
 * Moves the inserted values that could fail or have side effects to merge->deferred, so that they are not computed for
 * every source row.  Call it after htable_merge_translate_update.  Returns NULL, or the reason why that is impossible.
 */
extern const char *htable_merge_defer_values(HtableMergeAsUpsert *merge);

/* ---- merge_source.c: the plan node between the source and the INSERT ---- */

/* Name of the junk column that is true if a source row's join key differs from the key that it inserts. */
#define HTABLE_MERGE_MISMATCH_COLUMN	"htable_key_mismatch"

/* Name of the junk columns that carry the inputs of inserted values which are computed only for new rows. */
#define HTABLE_MERGE_INPUT_COLUMN		"htable_input"

extern void htable_merge_source_init(void);

/*
 * Inserts the node "HBase Merge Source" below the upsert's finished plan, if the plan has junk columns, or inserted
 * values that are computed only once the row's action is known.
 */
extern void htable_merge_add_source_node(PlannedStmt *planned, const HtableMergeAsUpsert *merge);

#endif							/* HTABLE_MERGE_H */
