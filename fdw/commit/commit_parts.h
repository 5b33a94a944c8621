/*
 * commit_parts.h
 *		Declarations that are private to fdw/commit.  A file calls only the files that are listed above it here.
 */
#ifndef HTABLE_COMMIT_PARTS_H
#define HTABLE_COMMIT_PARTS_H

#include "commit.h"

#include "utils/timeout.h"

/* Copies bytes to *at, advances *at past them, and returns the copy. */
static inline rc_bytes
htable_bytes_copy_to(char **at, rc_bytes bytes)
{
	rc_bytes	copy = {(const uint8_t *) *at, bytes.len};

	if (bytes.len > 0)
		*at = mempcpy(*at, bytes.data, bytes.len);
	return copy;
}

/*
 * Records what HBase has answered.  A row that is rejected after a lost response may have been written the first time.
 */
static inline void
htable_row_set_outcome(HtableRowChange *row, rc_outcome outcome)
{
	Assert(outcome == RC_APPLIED || outcome == RC_REFUSED || outcome == RC_UNKNOWN);
	Assert(row->outcome == HTABLE_ROW_SENT || row->outcome == HTABLE_ROW_SENT_AGAIN);
	if (outcome == RC_REFUSED)
		row->outcome = row->outcome == HTABLE_ROW_SENT_AGAIN ? HTABLE_ROW_REFUSED_AGAIN : HTABLE_ROW_REFUSED;
	else
		row->outcome = outcome == RC_APPLIED ? HTABLE_ROW_WRITTEN : HTABLE_ROW_UNKNOWN;
}

/* Converts a row's outcome to the progress that the journal records. */
static inline rc_journal_progress
htable_outcome_to_journal_progress(HtableRowOutcome outcome)
{
	if (outcome == HTABLE_ROW_NOT_SENT || outcome == HTABLE_ROW_REFUSED)
		return RC_JOURNAL_NOT_WRITTEN;
	return outcome == HTABLE_ROW_WRITTEN ? RC_JOURNAL_WRITTEN : RC_JOURNAL_UNKNOWN;
}

/* Must the write fail, or be retried, if another client writes the row between the lookup and the write? */
static inline bool
htable_change_detects_conflicts(const rc_netrow *net)
{
	return net->exact || rc_netrow_has_conditions(net);
}

/*
 * Does the change create a row that was absent at the lookup?  Its condition is true again once another client has
 * deleted the row, so only a lookup can tell whether the change may be resent.
 */
static inline bool
htable_change_creates_row(const HtableRowChange *row)
{
	return row->state.visible.ncells == 0 && row->net.nexists == 0 && htable_change_detects_conflicts(&row->net);
}

/* Is this a half of a change of the row key?  That deletes all families, on a condition on all cells. */
static inline bool
htable_change_moves_row(const HtableRowChange *row)
{
	return row->net.emptied.all && row->net.nscopes > 0;
}

/* Is the change sent without a condition?  That is so in an exclusive table, unless a single row skips its lookup. */
static inline bool
htable_change_is_unconditional(const HtableApply *apply, const HtableRowChange *row)
{
	return apply->exclusive_at != 0 && !row->may_be_stale;
}

/* Returns the weakest row lock modes that a statement takes to make the change `net`. */
static inline int
htable_change_lock_modes(const rc_netrow *net)
{
	bool		inserts = rc_netrow_has_any_family(&net->absent) && net->nexists == 0;

	if (inserts)
		return HTABLE_LOCKS_OF_INSERT;
	if (!rc_netrow_has_writes(net))
		return net->ncompared > 0 ? HTABLE_LOCK_SHARE : HTABLE_LOCK_KEY_SHARE;
	return rc_netrow_has_any_family(&net->emptied) ? HTABLE_LOCKS_OF_DELETE : HTABLE_LOCKS_OF_UPDATE;
}

/* ---- apply_phoenix.c: these functions do nothing unless the table is a Phoenix table ---- */

/* Checks that Phoenix can index a change, and waits until the clock has passed the row's newest timestamp. */
extern void htable_prepare_change_for_phoenix(const HtableApply *apply, HtableRowChange *row);

/* Rewrites an action's delete markers into the form that Phoenix needs.  `mutations` is the action's own array. */
extern void htable_apply_phoenix_rewrite_markers(const HtableApply *apply, const HtableRowChange *row,
												 rc_action *action, rc_mutation *mutations);

/* Raises 0A000 if the table is indexed, and a buffered change has timestamps or TTLs. */
extern void htable_refuse_timestamps_if_indexed(const HtableApply *apply, const rc_netrow *net);

/* ---- delete_time.c ---- */

/* Sets row->keeps_past_until from the row's state, so that all attempts until the next lookup have equal markers. */
extern void htable_choose_delete_time(HtableApply *apply, HtableRowChange *row);

/* Raises the timestamps of the action's markers to row->keeps_past_until, in the families that need it. */
extern void htable_raise_markers_to_delete_time(const HtableApply *apply, const HtableRowChange *row,
												const rc_action *action);

/* ---- apply_action.c ---- */

/*
 * Returns the change without its put of the row marker (the cell that every UPDATE writes), unless the stored row
 * lacks that cell.
 */
extern const rc_netrow *htable_change_without_row_marker(const HtableRowChange *row);

/* Returns the action for a change, in the current memory context.  It has no mutations if there is nothing to write. */
extern rc_action htable_make_action_for_change(const HtableApply *apply, const HtableRowChange *row);

/* Returns a sentence on what the change's condition cannot prove on an old region server, or NULL if it is exact. */
extern const char *htable_describe_untested_condition(const HtableApply *apply, const HtableRowChange *row);

/* ---- commit_seen.c ---- */

/* If the state that the statement has read can replace COMMIT's lookup, stores it in the row and returns true. */
extern bool htable_commit_use_saved_state(const HtableApply *apply, HtableRowChange *row);

/* ---- apply_check.c ---- */

/*
 * Reports a conflict through the row's listener.  Without one, raises 40001, or 23505 if no statement has looked
 * the inserted key up.
 */
extern void htable_apply_raise_conflict(const HtableApply *apply, const HtableRowChange *row) pg_attribute_noreturn();

/* Finds the cell of a version in a row that was read with all versions; returns NULL if there is none. */
extern const rc_cell *htable_find_version(const rc_row *row, const rc_net_version *version);

/* Has `row` a cell that is new since change->state was read, in a column that `net` writes or removes? */
extern bool htable_row_has_newer_cell(const HtableRowChange *change, const rc_netrow *net, const rc_row *row);

/* Does the change write this family, or rely on it? */
extern bool htable_change_uses_family(const rc_netrow *net, rc_bytes family);

/* Returns a request for the visible cells that these changes concern.  Its callback context is `rows`. */
extern HtableMultiGet htable_make_get_for_changes(const HtableApply *apply, List *rows);

/*
 * Looks up the states of the rows, and checks their conditions.  Errors: those of htable_apply_raise_conflict, 55000 if
 * a given timestamp is hidden, 0A000 if a region server is too old for a condition, 54000 if a row or an index entry
 * is too large.
 */
extern void htable_apply_check_conditions(HtableApply *apply, List *rows);

/*
 * Looks up and checks rows that HBase has rejected, as htable_apply_check_conditions does, and marks them to
 * be sent again.
 */
extern void htable_apply_recheck_refused(HtableApply *apply, List *refused);

/* ---- apply_lost.c ---- */

/*
 * Looks up rows whose response was lost, and marks as written those that show their change.  Also sets `overtaken`
 * where another client may have changed the row, and sorts the list.
 */
extern void htable_find_written_after_loss(HtableApply *apply, List *lost);

/* ---- commit_states.c ---- */

/* Appends the looked-up states of the rows to a temporary file. */
extern void htable_row_states_write_to_file(HtableTempFile *file, const List *rows);

/*
 * Reads the states of the same rows back from the file, and advances *offset.
 * Errors: as for htable_apply_check_conditions.
 */
extern void htable_row_states_read_from_file(HtableTempFile *file, uint64 *offset, HtableApply *apply,
											 const List *rows);

/* ---- commit_report.c ---- */

/* Adds rows to the report of htable_last_commit().  Beyond a limit, keeps only the rows of a failed batch. */
extern void htable_commit_report_add(const HtableApply *apply, const List *rows, bool failed);

/* Sets the outcome of all reported rows.  Raises no error. */
extern void htable_commit_report_set_all(HtableRowOutcome outcome);

/* ---- write_probe.c ---- */

/* Raises HBase's error if it refuses to write these rows.  With follows_writes, COMMIT writes other rows first. */
extern void htable_probe_table_is_writable(const HtableApply *apply, const List *rows, bool follows_writes);

/* Collect in `context` the kinds of writes that actions have, and raise HBase's error if it refuses one of them. */
extern List *htable_note_kinds_of_writes(List *kinds, const HtableRowChange *row, const rc_action *action,
										 MemoryContext context);
extern void htable_probe_kinds_of_writes(const HtableApply *apply, const List *kinds);

/* Returns false if the HBase user may not read, so that no probe can tell whether they may write this row. */
extern bool htable_can_probe_upsert(const HtableApply *apply, const HtableRowChange *row);

#endif							/* HTABLE_COMMIT_PARTS_H */
