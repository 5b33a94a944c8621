/*
 * current_batch.h
 *		The part of a table to which a procedure of fdw/batches has limited its statement and its COMMIT.
 */
#ifndef HTABLE_CURRENT_BATCH_H
#define HTABLE_CURRENT_BATCH_H

#include "base.h"

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

/* All zero outside the transactions of such a procedure. */
typedef struct HtableCurrentBatch
{
	uint64		run;			/* The ID under which the journal keeps a COMMIT that fails. */

	/* Only this statement is limited, and not those of its triggers. */
	bool		is_being_planned;
	const PlannedStmt *plan;

	/* If there are any, the only row keys that the statement reads of its target, in ascending order. */
	const rc_bytes *keys;
	int			nkeys;
	Index		target;			/* In the plan's range table. */

	/* For a load, the HtableFileEntries that the statement reads, or none if it is only to list them, and its scan. */
	bool		reads_files;
	List	   *files;
	ForeignScanState *file_scan;
	bool	   *has_outdated_file;	/* Is set before the error that one of these files has changed since its listing. */

	/*
	 * If this is set, COMMIT leaves out the rows that other writers have changed.  It then passes their keys, as bytea
	 * Datums, to this function, after its last write and before the commit record.
	 */
	void		(*keep_skipped) (void *arg, const List *keys);
	void	   *arg;
} HtableCurrentBatch;

extern HtableCurrentBatch htable_current_batch;

/* Is the relation, or the scan, limited to the batch's keys? */
static inline bool
htable_plans_keys_of_batch(const PlannerInfo *root, const RelOptInfo *rel)
{
	return unlikely(htable_current_batch.is_being_planned) && htable_current_batch.nkeys > 0 &&
		root->query_level == 1 && bms_is_member(rel->relid, root->all_result_relids);
}

static inline bool
htable_scans_keys_of_batch(const ForeignScanState *node)
{
	return unlikely(htable_current_batch.nkeys > 0) && node->ss.ps.state->es_plannedstmt == htable_current_batch.plan &&
		((const Scan *) node->ss.ps.plan)->scanrelid == htable_current_batch.target;
}

#endif							/* HTABLE_CURRENT_BATCH_H */
