/*
 * commit.h
 *		Sends changes to HBase: a statement's changes immediately, and the buffered changes at COMMIT.
 *
 * COMMIT first checks by a lookup that the rows are as the transaction has read them.  HBase then tests that again
 * for each row, by the conditions of the writes, unless the table is exclusive.  Read apply.h first, then apply.c
 * and commit.c.  Declarations that are private to this directory are in commit_parts.h.
 */
#ifndef HTABLE_COMMIT_H
#define HTABLE_COMMIT_H

#include "journal.h"

/* ---- exclusive.c ---- */

/* Returns why COMMIT must use conditional writes although the foreign table has the option "exclusive", or NULL. */
extern const char *htable_why_cannot_write_exclusively(HtableConnection *connection, const char *table_name,
													   bool may_be_of_phoenix, bool has_several_rows);

/* ---- commit.c ---- */

typedef struct HtableCommit HtableCommit;

/* Locks the rows of the buffered changes.  Returns NULL if there are none. */
extern HtableCommit *htable_commit_begin_and_lock_rows(void);

/* Decides whether the rows are sent after the local commit (redo.h).  The transaction must have no bulk load. */
extern bool htable_commit_choose_redo(HtableCommit *commit);

/*
 * Checks the conditions of the buffered changes, and all else that could make their writes fail.  Adds the changes
 * to the journal entry, unless the transaction changes only a single row.  Writes nothing.
 */
extern void htable_commit_check_conditions(HtableCommit *commit);

/* Writes the rows, while interrupts are held, and frees `commit`.  Raises 40003 if only some may have been written. */
extern void htable_commit_write_to_hbase(HtableCommit *commit);

/* Takes the place of htable_commit_write_to_hbase if the rows are sent after the local commit. */
extern void htable_commit_leave_to_redo(HtableCommit *commit);

/* ---- commit_hold.c ---- */

/* Holds interrupts and disables timeouts before COMMIT sends its first row.  First raises a pending cancel. */
extern void htable_commit_hold_interrupts(void);

/* Processes a pending cancel or shutdown between two batches, and then holds interrupts again. */
extern void htable_commit_process_interrupts(void);

/* Stops the wake-up timer once COMMIT has sent all rows, or has failed.  Raises no error. */
extern void htable_commit_stop_wakeups(void);

/* Resumes interrupts and the statement timeout at the end of the transaction.  Raises no error. */
extern void htable_commit_resume_interrupts(bool committed);

/* ---- commit_report.c ---- */

/* Clears the rows that htable_last_commit() reports. */
extern void htable_commit_report_reset(void);

/* ---- commit_seen.c ---- */

/* Saves the row state that the statement has read for its change, so that a single-row COMMIT can skip its lookup. */
extern void htable_commit_save_row_state(const HtableRowState *state, uint64 epoch);

/* Discards the row state that htable_commit_save_row_state has saved, as at the end of the transaction. */
extern void htable_commit_forget_row_state(void);

/* ---- apply_check.c ---- */

/* Raises 23505 (unique_violation) for a row key of a foreign table. */
extern void htable_raise_duplicate(Relation rel, const HtableMapping *mapping, rc_bytes key) pg_attribute_noreturn();

/* ---- condition_filter.c: conditions of writes ---- */

/* A column in a condition, with the value that it must have, or without one if it must have no cell. */
typedef rc_net_compared HtableCompared;

/* These functions make filters and conditions in the current memory context. */

/* Returns the condition that these columns (at least one) have the given values.  May overwrite the array. */
extern rc_condition htable_condition_on_column_values(HtableCompared *columns, int n);

/* Does the change remove this cell, or overwrite it with a different value? */
extern bool htable_change_alters_cell(const rc_netrow *net, const rc_cell *cell);

/* Do the conditions of a change require that the row exists? */
extern bool htable_condition_needs_row(const rc_netrow *net);

/* Inputs for building the condition of a change, besides the change itself. */
typedef struct HtableConditionInputs
{
	const rc_row *stored;		/* The row's cells as they were read. */
	bool		guarded;		/* Also test that the affected cells keep their timestamps (guard.c). */
	/* Even if not `guarded`, test that the completely read parts of the row have no new column. */
	bool		tests_scopes;
	int64		put_at;			/* Timestamp of the puts; the filter accepts new cells up to it, or none if it is 0. */
	/* checkAndMutate may give the puts the timestamp of the first cell that passes the condition. */
	bool		copies_time;
	const rc_net_column_name *sentinel;	/* Column that every row has (HtableChangeOrigin.sentinel), or NULL. */
	const rc_cell *witness;		/* A cell whose value may stand for the row's existence, or NULL. */
} HtableConditionInputs;

/*
 * Returns the HBase condition that tests the conditions of a change and, with form->guarded, that its cells keep
 * their timestamps.
 */
extern rc_condition htable_condition_of_change(const rc_netrow *net, const HtableConditionInputs *form);

/* Makes a condition ignore cells with timestamps before `since` (ms); 0 means no limit. */
static inline void
htable_condition_ignore_before(rc_condition *condition, int64 since)
{
	if (since == 0 || condition->kind == RC_CONDITION_NONE)
		return;
	condition->time_from = since;
	condition->time_to = PG_INT64_MAX;
}

/* ---- condition_cell.c: conditions for region servers before HBase 2.3, which test one cell ---- */

typedef struct HtableOneCellCondition
{
	rc_condition condition;
	const char *gap;			/* Sentence on what a test of one cell cannot prove; NULL if the test is exact. */
} HtableOneCellCondition;

/*
 * Chooses the one cell whose test proves most of the conditions of a change to an existing row.  If the change
 * compares no column, `stored` must have the row's cells with their values.
 */
extern HtableOneCellCondition htable_choose_one_cell_condition(const rc_netrow *net, const rc_row *stored);

/*
 * Raises 0A000 if an old region server cannot test the whole condition, which `gap` then describes, unless the option
 * weak_write_check is on.
 */
extern void htable_refuse_weak_write_check(HtableConnection *connection, const char *table_name, const char *gap);

/* ---- server_time.c: the substitute for a guard on region servers before HBase 2.3 ---- */

/*
 * Repeats the action's mutations at the region server's time, so that they also cover cells written after `stored`
 * was read.  The change must have no versions.  The action's condition may get stricter.
 */
extern void htable_action_repeat_at_server_time(rc_action *action, const rc_netrow *net, const rc_row *stored,
												bool with_puts);

/* ---- guard.c: tests that the cells which a change removes or overwrites keep their timestamps ---- */

/*
 * A filter that tests for unchanged timestamps names at most this many columns of a family, since HBase tests each
 * cell against each name.
 */
#define HTABLE_MAX_GUARDED_COLUMNS	64

/* A row is "hot" if it was written within this many ms.  A write's filter can list each timestamp of that interval. */
#define HTABLE_HOT_ROW_MAX_AGE_MS	250

/* Combines one or more rc_filters with AND (must_pass_all) or with OR. */
extern rc_filter *htable_filter_list(bool must_pass_all, const List *filters);

typedef struct HtableTimestampGuard
{
	List	   *filters;		/* rc_filters, each of which passes or drops the whole row. */
	List	   *present;		/* rc_net_cells: the written columns in which the filters require a cell. */
} HtableTimestampGuard;

/*
 * Builds the filters that make HBase refuse a change if the affected cells have new timestamps.  form->stored must
 * have the cells that the change overwrites, and every timestamp of the families that it empties or has scopes
 * (net->scopes) in.  Cells before `since` do not count.
 */
extern HtableTimestampGuard htable_make_timestamp_guard(const rc_netrow *net,
														const HtableConditionInputs *form, int64 since);

/* ---- cell_history.c: versions and delete markers of a row, by column and time ---- */

typedef struct HtableHistory HtableHistory;

/* Creates an empty history in the current memory context.  htable_history_has_visible_cell_at requires by_time. */
extern HtableHistory *htable_history_make(bool by_time);

/*
 * Adds a cell or delete marker; its names must live as long as the history.  Returns false if the history already
 * has one with that column, timestamp and type.
 */
extern bool htable_history_add(HtableHistory *history, rc_bytes family, rc_bytes qualifier,
							   int64 time, uint8 type);

/* Adds the cells and markers of a raw row, and copies their names. */
extern void htable_history_add_row(HtableHistory *history, const rc_row *raw);

/* Removes the cell with this column and timestamp from the history. */
extern void htable_history_remove_cell(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time);

/* Returns the newest timestamp of any cell or marker, or -1 if the history is empty. */
extern int64 htable_history_newest_timestamp(const HtableHistory *history);

/* Returns the timestamp of a delete marker that hides a cell of this column and timestamp, or -1 if none does. */
extern int64 htable_history_hiding_marker_time(const HtableHistory *history, rc_bytes family,
											   rc_bytes qualifier, int64 time);

/* Returns the number of visible versions of the column that are newer than `time`. */
extern int	htable_history_count_newer_versions(const HtableHistory *history, rc_bytes family,
												rc_bytes qualifier, int64 time);

/* Has the column a cell with this timestamp that no delete marker hides? */
extern bool htable_history_version_is_visible(const HtableHistory *history, rc_bytes family,
								 rc_bytes qualifier, int64 time);

/* Has any column a cell with this timestamp that no delete marker hides? */
extern bool htable_history_has_visible_cell_at(const HtableHistory *history, int64 time);

#endif							/* HTABLE_COMMIT_H */
