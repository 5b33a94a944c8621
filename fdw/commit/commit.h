/*
 * commit.h
 *		Sends changes to HBase: those of a statement at once, and at COMMIT those that
 *		have waited for it.
 *
 * COMMIT first looks whether the rows are as the transaction has read them.  HBase then
 * tests it again, row by row, by the conditions of the writes, unless the table is exclusive.
 * Read apply.h first, then apply.c and commit.c.  What only these files share is in commit_parts.h.
 */
#ifndef HTABLE_COMMIT_H
#define HTABLE_COMMIT_H

#include "journal.h"

/* ---- exclusive.c ---- */

/* Returns why COMMIT must use conditions although a foreign table is declared exclusive, or NULL. */
extern const char *htable_exclusive_obstacle(HtableConnection *connection, const char *table_name, bool may_be_of_phoenix,
											 bool has_several_rows);

/* ---- commit.c ---- */

typedef struct HtableCommit HtableCommit;

/* Locks the rows of the buffered changes.  Returns NULL if there are none. */
extern HtableCommit *htable_commit_lock(void);

/*
 * Checks their conditions, and all else that could make their writes fail.  Adds them to the journal's entry, unless
 * a single row is all that the transaction changes.  Writes nothing.
 */
extern void htable_commit_check(HtableCommit *commit);

/* Writes the rows, while interrupts are held, and frees `commit`.  Raises 40003 if only some may have been written. */
extern void htable_commit_write(HtableCommit *commit);

/* ---- commit_hold.c ---- */

/* Before the first row is sent.  Errors: of a cancel that has come before. */
extern void htable_commit_hold(void);

/* Between two batches a cancel counts, or a shutdown. */
extern void htable_commit_let_in(void);

/* All is sent, or has failed.  Raises nothing, like the next. */
extern void htable_commit_sent(void);

/* At the end of the transaction. */
extern void htable_commit_release(bool committed);

/* ---- commit_report.c ---- */

/* Empties what htable_last_commit() shows. */
extern void htable_commit_report_reset(void);

/* ---- commit_seen.c ---- */

/* Notes what the statement has read of the row that it has just changed: all that decides on times and markers. */
extern void htable_commit_saw(const HtableRowState *state, uint64 epoch);

/* Forgets that at the end of the transaction. */
extern void htable_commit_unsee(void);

/* ---- apply_check.c ---- */

/* 23505 */
extern void htable_raise_duplicate(Relation rel, const HtableMapping *mapping, rc_bytes key) pg_attribute_noreturn();

/* ---- condition_filter.c: conditions of writes ---- */

/* A column that is compared: its bytes, or none. */
typedef rc_net_compared HtableCompared;

/* These functions make filters and conditions in the current memory context. */

/* That these columns, one at least, are so; uses them up. */
extern rc_condition htable_condition_columns_are(HtableCompared *columns, int n);

/* Does the change name the column of this cell, and leave another value there or none? */
extern bool htable_change_alters(const rc_netrow *net, const rc_cell *cell);

/* Do the conditions of a change demand that the row is there? */
extern bool htable_condition_needs_row(const rc_netrow *net);

/* What the condition of a change depends on, besides the change. */
typedef struct HtableConditionForm
{
	const rc_row *stored;		/* What was read of the row. */
	bool		guarded;
	bool		tests_scopes;	/* Without a guard, the parts that were read completely must still have no new column. */
	int64		put_at;			/* Timestamp of the puts, up to which a guard accepts new cells; 0 accepts none. */
	bool		copies_time;	/* checkAndMutate may give the puts the timestamp of the first cell that passes the condition. */
	const rc_net_name *sentinel;	/* As in HtableWriter, or NULL. */
} HtableConditionForm;

/* That the conditions of a change hold, and if it is guarded, its guard. */
extern rc_condition htable_condition_of_change(const rc_netrow *net, const HtableConditionForm *form);

/* Cells that are not of the row do not count for the condition. */
static inline void
htable_condition_limit(rc_condition *condition, int64 since)
{
	if (since == 0 || condition->kind == RC_CONDITION_NONE)
		return;
	condition->time_from = since;
	condition->time_to = PG_INT64_MAX;
}

/* ---- condition_cell.c: conditions for region servers before HBase 2.3, which test one cell ---- */

typedef struct HtableCellCheck
{
	rc_condition condition;
	const char *gap;			/* This sentence says what one cell cannot prove; NULL means that it is exact. */
} HtableCellCheck;

/*
 * Chooses the cell that proves most of the conditions of a change to a row that is there.  If the
 * change compares no column, `stored` must have the row's cells with their values.
 */
extern HtableCellCheck htable_cell_check_choose(const rc_netrow *net, const rc_row *stored);

/* Raises 0A000 for a gap that is not NULL, unless the option weak_write_check allows it. */
extern void htable_cell_check_allow(HtableConnection *connection, const char *table_name, const char *gap);

/* ---- server_time.c: what those region servers get in place of a guard ---- */

/*
 * Adds to the action of a change the mutations that cover cells which are written after `stored`
 * was read.  The change must have no versions.  The action's condition may get stricter.
 */
extern void htable_action_repeat_at_server_time(rc_action *action, const rc_netrow *net, const rc_row *stored, bool with_puts);

/* ---- guard.c: that the cells which a change removes or overwrites keep their timestamps ---- */

/* A guard names at most this many columns of a family, since HBase tests each cell against each name. */
#define HTABLE_GUARDED_COLUMNS	64

/* A row is hot if it was written within so many ms.  A guard can list each timestamp since then. */
#define HTABLE_HOT_MS	250

/* Joins one or more rc_filter. */
extern rc_filter *htable_filter_list(bool must_pass_all, const List *filters);

typedef struct HtableGuard
{
	List	   *filters;		/* rc_filter that drop the whole row or nothing */
	List	   *present;		/* rc_net_cell: the written columns in which they demand a cell */
} HtableGuard;

/*
 * form->stored must have every timestamp of the families that the change empties or has scopes in,
 * and the cells that it overwrites.  Cells before `since` do not count.
 */
extern HtableGuard htable_guard_make(const rc_netrow *net, const HtableConditionForm *form, int64 since);

/* ---- cell_history.c: versions and delete markers of a row, by column and time ---- */

typedef struct HtableHistory HtableHistory;

/* In the current memory context; by_time: htable_history_shows_any may be asked. */
extern HtableHistory *htable_history_make(bool by_time);

/* Names must live as long.  False: there is one of that column, time and type. */
extern bool htable_history_add(HtableHistory *history, rc_bytes family, rc_bytes qualifier,
							   int64 time, uint8 type);

/* Adds the cells and markers of a raw row, and copies their names. */
extern void htable_history_add_row(HtableHistory *history, const rc_row *raw);

/* There is no such cell after all. */
extern void htable_history_forget(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time);

/* The newest time of all; -1: there is nothing. */
extern int64 htable_history_newest(const HtableHistory *history);

/* The time of a marker that hides a cell of this time; -1: none does. */
extern int64 htable_history_hidden_by(const HtableHistory *history, rc_bytes family,
									  rc_bytes qualifier, int64 time);

/* How many versions of the column are newer, and not hidden? */
extern int	htable_history_count_newer(const HtableHistory *history, rc_bytes family,
									   rc_bytes qualifier, int64 time);

/* Is a cell of that time there, and not hidden?  Of the column; of any. */
extern bool htable_history_shows(const HtableHistory *history, rc_bytes family,
								 rc_bytes qualifier, int64 time);
extern bool htable_history_shows_any(const HtableHistory *history, int64 time);

#endif							/* HTABLE_COMMIT_H */
