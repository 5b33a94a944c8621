/*
 * commit_parts.h
 *		Declarations that only the files of the engine and of COMMIT share.  A file calls only those above it here.
 */
#ifndef HTABLE_COMMIT_PARTS_H
#define HTABLE_COMMIT_PARTS_H

#include "commit.h"

#include "utils/timeout.h"

/* Copies bytes to *at, and advances that. */
static inline rc_bytes
htable_bytes_place(char **at, rc_bytes bytes)
{
	rc_bytes	copy = {(const uint8_t *) *at, bytes.len};

	if (bytes.len > 0)
		*at = mempcpy(*at, bytes.data, bytes.len);
	return copy;
}

/* Records what HBase has answered.  A row that is rejected after a lost response may have been written the first time. */
static inline void
htable_row_set_outcome(HtableRowChange *row, rc_outcome outcome)
{
	Assert(outcome == RC_APPLIED || outcome == RC_REFUSED || outcome == RC_UNKNOWN);
	if (outcome == RC_REFUSED)
		row->outcome = row->outcome == HTABLE_ROW_SENT_AGAIN ? HTABLE_ROW_REFUSED_AGAIN : HTABLE_ROW_REFUSED;
	else
		row->outcome = outcome == RC_APPLIED ? HTABLE_ROW_WRITTEN : HTABLE_ROW_UNKNOWN;
}

static inline rc_journal_progress
htable_row_progress(HtableRowOutcome outcome)
{
	if (outcome == HTABLE_ROW_NOT_SENT || outcome == HTABLE_ROW_REFUSED)
		return RC_JOURNAL_NOT_WRITTEN;
	return outcome == HTABLE_ROW_WRITTEN ? RC_JOURNAL_WRITTEN : RC_JOURNAL_UNKNOWN;
}

/* Must the write fail, or be made again, if somebody writes between the lookup and it? */
static inline bool
htable_change_is_exact(const rc_netrow *net)
{
	return net->exact || rc_netrow_has_conditions(net);
}

/*
 * Was the row absent when it was looked up?  Its condition holds again once somebody has deleted
 * it, so only a lookup can tell whether it may be sent again.
 */
static inline bool
htable_change_makes_row(const HtableRowChange *row)
{
	return row->state.visible.ncells == 0 && row->net.nexists == 0 && htable_change_is_exact(&row->net);
}

/* Is the change sent without a condition?  In an exclusive table, only a single row without a lookup has one. */
static inline bool
htable_change_is_plain(const HtableApply *apply, const HtableRowChange *row)
{
	return apply->exclusive_at != 0 && !row->may_be_stale;
}

/* These are the weakest modes that a statement takes for such a change. */
static inline int
htable_change_lock_modes(const rc_netrow *net)
{
	bool		inserts = rc_netrow_has_any_family(&net->absent) && net->nexists == 0;

	if (inserts)
		return HTABLE_LOCKS_OF_INSERT;
	if (!rc_netrow_writes(net))
		return net->ncompared > 0 ? HTABLE_LOCK_SHARE : HTABLE_LOCK_KEY_SHARE;
	return rc_netrow_has_any_family(&net->emptied) ? HTABLE_LOCKS_OF_DELETE : HTABLE_LOCKS_OF_UPDATE;
}

/* ---- apply_phoenix.c: these do nothing unless Phoenix has the table ---- */

/* Checks that a change can be indexed, and waits until the region server's time is late enough for it. */
extern void htable_apply_phoenix_prepare(const HtableApply *apply, HtableRowChange *row);

/* Rewrites the delete markers of an action, whose mutations these are. */
extern void htable_apply_phoenix_form(const HtableApply *apply, const HtableRowChange *row, rc_action *action, rc_mutation *mutations);

/* Raises 0A000 if the table is indexed, and a buffered change has timestamps or TTLs. */
extern void htable_apply_check_times(const HtableApply *apply, const rc_netrow *net);

/* ---- apply_action.c ---- */

/* Returns the change without its row marker, unless the row lacks that cell. */
extern const rc_netrow *htable_change_without_marker(const HtableRowChange *row);

/* Returns the action for a change, in the current memory context.  It has no mutations if nothing is to be done. */
extern rc_action htable_apply_action(const HtableApply *apply, const HtableRowChange *row);

/* Returns what the condition of that action cannot prove, as HtableCellCheck.gap. */
extern const char *htable_apply_gap(const HtableApply *apply, const HtableRowChange *row);

/* ---- commit_seen.c ---- */

/* May the row be written by what its statement has read?  Then that becomes its state. */
extern bool htable_commit_take_seen(const HtableApply *apply, HtableRowChange *row);

/* ---- apply_check.c ---- */

/* Raises the error of the row's listener; without one 40001, or 23505 for a key that no statement has looked up. */
extern void htable_apply_conflict(const HtableApply *apply, const HtableRowChange *row) pg_attribute_noreturn();

/* Returns the cell of a version in a row with all versions, or NULL. */
extern const rc_cell *htable_find_version(const rc_row *row, const rc_net_version *version);

/* Has a column that `net` writes or removes another cell in the row than the change's state has? */
extern bool htable_has_other_cell(const HtableRowChange *change, const rc_netrow *net, const rc_row *row);

/* Does the change write this family, or rely on it? */
extern bool htable_change_uses_family(const rc_netrow *net, rc_bytes family);

/* Returns a read of the visible cells that these changes concern.  The list is the context of its `take`. */
extern HtableGet htable_apply_read_of(const HtableApply *apply, List *rows);

/*
 * Looks up the states of the rows.  Errors: those of htable_apply_conflict, 55000 if a given timestamp is
 * hidden, 0A000 if a region server is too old for a condition, 54000 if a row or an index entry is too large.
 */
extern void htable_apply_check(HtableApply *apply, List *rows);

/* Does the same for rejected rows, and makes them due again. */
extern void htable_apply_recheck(HtableApply *apply, List *refused);

/* ---- apply_lost.c ---- */

/* Marks the rows as written that are as their changes leave them, and sets `overtaken`.  It sorts the list. */
extern void htable_apply_find_written(HtableApply *apply, List *lost);

/* ---- commit_states.c ---- */

/* Appends the states of rows that have been looked up. */
extern void htable_states_store(HtableTempFile *file, const List *rows);

/* Gives the same rows their states again, and advances the offset.  Errors: as of htable_apply_check. */
extern void htable_states_load(HtableTempFile *file, uint64 *offset, HtableApply *apply, const List *rows);

/* ---- commit_report.c ---- */

/* Adds rows to what htable_last_commit() shows.  Beyond a limit, it keeps only those of a batch that has failed. */
extern void htable_commit_remember(const HtableApply *apply, const List *rows, bool failed);

#endif							/* HTABLE_COMMIT_PARTS_H */
