/*
 * commit_parts.h
 *		What COMMIT's files share: commit.c (the order of things), commit_hold.c (time and
 *		interrupts meanwhile), commit_check.c (whether what the transaction relied on is
 *		still so), commit_versions.c (the same of single versions), commit_seen.c (what is
 *		known without a look), commit_action.c (what is sent for a row), commit_region.c
 *		(rows that are written together), commit_report.c (what became of each row).
 */
#ifndef HTABLE_COMMIT_PARTS_H
#define HTABLE_COMMIT_PARTS_H

#include "commit.h"

#include "utils/timeout.h"

typedef enum HtableRowOutcome
{
	HTABLE_ROW_NOT_SENT,		/* or it has failed */
	HTABLE_ROW_SENT,			/* and nothing is known yet */
	HTABLE_ROW_UNKNOWN,			/* the answer was lost */
	HTABLE_ROW_SENT_AGAIN,		/* ... so it is sent once more */
	HTABLE_ROW_REFUSED_AGAIN,	/* ... and refused, maybe because it is there */
	HTABLE_ROW_WRITTEN,
	HTABLE_ROW_REFUSED
} HtableRowOutcome;

#define HTABLE_ROW_OUTCOMES	(HTABLE_ROW_REFUSED + 1)

typedef struct HtableCommitRow
{
	rc_bytes	key;
	Oid			relid;			/* the foreign table by which it was changed or locked last */
	rc_netrow	net;
	rc_row		stored;			/* what HBase has of it; without cells: nothing, or it was not looked at */
	int64		newest_marker;	/* -1: none is known */
	bool		may_be_stale;	/* `stored` is older than the lookup of COMMIT would be */
	bool		unreadable;		/* the HBase user may write it, but cannot see all of it */
	bool		overtaken;		/* its answer was lost, and somebody else may have deleted it */
	bool		one_cell;		/* Its region server tests no filter, so `stored` is read with its values. */
	const HtableCompared *references;	/* what filters see of net.compared; NULL: the values themselves */
	HtableCellCheck of_versions;	/* the condition of net.versions */
	HtableRowOutcome outcome;
} HtableCommitRow;

/* A row that holds when it is looked at, yet is refused each time, is sent this often. */
#define HTABLE_COMMIT_TRIES	20

/* ---- commit_action.c ---- */

/* What makes the row, in the current memory context.  Without mutations: nothing is to be done. */
extern rc_action htable_commit_action(const HtableCommitRow *row);

/* Returns what the condition of that action cannot prove, as HtableCellCheck.gap. */
extern const char *htable_commit_gap(const HtableCommitRow *row);

/* Must the write fail, or be made again, if somebody writes between the lookup and it? */
static inline bool
htable_commit_is_exact(const rc_netrow *net)
{
	return net->exact || rc_netrow_has_conditions(net);
}

/*
 * Was the row absent when it was looked at?  Its condition holds again once somebody has deleted
 * it, so only a lookup can tell whether it may be sent again.
 */
static inline bool
htable_commit_makes_row(const HtableCommitRow *row)
{
	return row->stored.ncells == 0 && row->net.nexists == 0 && htable_commit_is_exact(&row->net);
}

/* ---- commit_seen.c ---- */

/* May the row be written by what its statement has read?  Then that is filled in. */
extern bool htable_commit_take_seen(HtableCommitRow *row);

/* ---- commit_check.c ---- */

/* Copies cells with their bytes into the current memory context. */
extern rc_cell *htable_cells_copy(const rc_cell *cells, size_t n);

/* 40001; 23505 of a row that nobody has looked for before. */
extern void htable_commit_conflict(const char *table_name, const HtableCommitRow *row) pg_attribute_noreturn();

/*
 * Fills in what HBase has of the rows; with only_conditions, of those that can fail.  Errors:
 * 40001 when their conditions do not hold, 55000 when a given timestamp is hidden, 0A000 when
 * their region servers are too old to test them.
 */
extern void htable_commit_check(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n,
								bool only_conditions);

/* The same of changes of single versions (commit_versions.c). */
extern void htable_commit_check_versions(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n);

/*
 * The same for those rows whose outcome is HTABLE_ROW_REFUSED.  If nothing is raised, a guard
 * has refused them, or HBase has compared the reference to a MOB value; they can be sent again.
 * is_last: that will be the last try.
 */
extern void htable_commit_recheck(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n,
								  bool is_last);

/*
 * Rows whose answer was lost, and that are as the transaction wants them, are written.  Sets
 * `overtaken`.  together: they were sent to be written all or none.
 */
extern void htable_commit_find_written(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n,
									   bool together);

/* ---- commit_region.c ---- */

/*
 * Can rows of this table that lie in one region be written together?  HBase is asked now
 * and then, in the region of the key.  Errors: those of HBase where it does not answer.
 */
extern bool htable_commit_is_atomic(HtableConnection *connection, const char *table_name, rc_bytes key);

/*
 * Writes them so, region after region.  Rows that keep the outcome HTABLE_ROW_SENT are left
 * to the sender: they are alone in their regions, their server is too old, or HBase has lost
 * the way meanwhile.
 * Errors: of conflicts, and of HBase; then the outcomes tell what became of the rows.
 */
extern void htable_commit_regions(HtableSender *sender, const char *table_name, rc_durability durability,
								  HtableCommitRow *rows, int n);

/* ---- commit_report.c ---- */

extern void htable_commit_remember(const char *server, const char *table, const HtableCommitRow *rows, int n);

#endif							/* HTABLE_COMMIT_PARTS_H */
