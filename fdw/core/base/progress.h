/*
 * progress.h
 *		What each backend's latest statement has asked of HBase, for the view htable_stat_activity.
 *
 * Only htable_progress_attach raises errors, so hooks of rc_host and the ends of transactions may call the others.
 */
#ifndef HTABLE_PROGRESS_H
#define HTABLE_PROGRESS_H

#include "base.h"

#include "utils/timestamp.h"

/* Room for the names of about a hundred tables.  Each backend has that much shared memory. */
#define HTABLE_PROGRESS_TABLES_BYTES	3072

/* Room for a few words and a table's name. */
#define HTABLE_PROGRESS_STEP_BYTES		(2 * NAMEDATALEN)

/* A pause that ends a streak.  Retries pause for a few seconds at most. */
#define HTABLE_STREAK_PAUSE_MS			15000

/* Failures that follow each other closely. */
typedef struct HtableStreak
{
	TimestampTz first;
	TimestampTz last;
} HtableStreak;

/* Adds a failure that has just ended, and has taken so long. */
extern void htable_streak_add(HtableStreak *streak, int64 waited_ms);
extern bool htable_streak_has_ended(const HtableStreak *streak);

/* An entry of HtableProgress.tables. */
typedef struct HtableProgressTable
{
	bool		is_committed;	/* Its writes count against rows_to_write, unlike those of indexes. */
	char		name[FLEXIBLE_ARRAY_MEMBER];
} HtableProgressTable;

static inline int
htable_progress_table_size(Size name_length)
{
	return (int) (offsetof(HtableProgressTable, name) + name_length + 1);
}

/* The counters of a statement, with its parallel workers and its COMMIT. */
typedef struct HtableProgress
{
	TimestampTz start;			/* As pg_stat_activity.query_start; 0 if there is no statement. */
	int			pid;
	Oid			role;			/* The role that has logged in. */
	int64		rows_examined;
	int64		rows_read;
	int64		rows_written;
	int64		rows_to_write;
	HtableStreak retries;
	int64		step_done;
	int64		step_total;
	int			tables_bytes;	/* Used bytes of `tables`. */
	bool		lacks_tables;	/* Some names did not fit. */
	char		step[HTABLE_PROGRESS_STEP_BYTES];	/* Empty if there is none. */
	char		tables[HTABLE_PROGRESS_TABLES_BYTES];	/* HtableProgressTables, one after the other. */
} HtableProgress;

/* Must precede any counting.  Without shared memory nothing is counted. */
extern void htable_progress_attach(void);

/* Begins anew for a later statement of a query string, which has the same start as the one before. */
extern void htable_progress_next_statement(void);

/* Counts rows of an HBase table. */
extern void htable_progress_count_rows(rc_bytes table_name, uint64 examined, uint64 read, uint64 written);

/* Counts a pause before a retry. */
extern void htable_progress_count_retry(void);

/* Counts a row that is buffered for COMMIT. */
extern void htable_progress_count_buffered_row(void);

/* Says that COMMIT begins to write an HBase table. */
extern void htable_progress_expect_writes(const char *table_name);
extern void htable_progress_set_rows_to_write(int64 rows);

/* Says that no row is left to write. */
extern void htable_progress_end_transaction(void);

/* Copies the counters of a backend, whose number is below MaxBackends.  Returns false if it has none. */
extern bool htable_progress_read(int backend, HtableProgress *copy);

#endif							/* HTABLE_PROGRESS_H */
