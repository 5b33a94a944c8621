/*
 * statistics.h
 *		What is learned of a table's data: sizes, where keys are, ANALYZE.
 *
 * In come questions to region servers, as few as will do; out come numbers for the
 * planner, and samples for PostgreSQL.  sizes.c remembers what tablesize.c finds out.
 * Read these two first, then analyze.c.
 */
#ifndef HTABLE_STATISTICS_H
#define HTABLE_STATISTICS_H

#include "fdw/pushdown/keyspace.h"
#include "fdw/scan/scan.h"

/* HBase's own bytes around each cell's value: lengths, family, qualifier, timestamp. */
#define HTABLE_CELL_OVERHEAD_BYTES 40

/* ---- probe.c: sizes of regions, and a few rows of many ranges ---- */

/* A region, its size told by its server or guessed from the other regions. */
typedef struct HtableRegion
{
	HtableBytes start;			/* inclusive; empty: the first */
	HtableBytes end;			/* exclusive; empty: the last */
	double		least;			/* bytes that it has at least, and at most */
	double		most;
	double		bytes;			/* in between */
} HtableRegion;

/* All regions in key order, palloc'd; NULL and *err: there is no answer. */
extern HtableRegion *htable_probe_regions(HtableConnection *connection, const char *table_name,
										  int *n, rc_error *err);

/*
 * The same for a command: where servers do not tell, one region of no size.
 * Errors: those of a table that is missing or disabled.
 */
extern HtableRegion *htable_probe_regions_or_all(HtableConnection *connection,
												 const char *table_name, int *n);

/* Takes a row of the range at this place in read->ranges.  False: no more rows are wanted. */
typedef bool (*HtableProbeRow) (void *arg, size_t range, const rc_row *row);

/*
 * Reads the first (or last) rows of each range, as rc_probes does, and adds to
 * *stats.
 */
extern rc_status htable_probe_rows(HtableConnection *connection, const rc_read *read,
								   HtableProbeRow take, void *arg, rc_scanner_stats *stats,
								   rc_error *err);

/* Of a row: bytes as HBase stores them, and rows of SQL in the mapping's shape. */
extern double htable_probe_bytes(const rc_row *row);
extern int	htable_probe_sql_rows(const HtableMapping *mapping, const rc_row *row);

/* The keys of the foreign table inside a region; false: there are none. */
extern bool htable_probe_range(const HtableMapping *mapping, const HtableRegion *region,
							   rc_range *range);

/* Regions cut where buckets of salted keys begin, if they do not begin there themselves. */
extern HtableRegion *htable_probe_cut_buckets(const HtableMapping *mapping,
											  const HtableRegion *regions, int *n);

/* ---- tablesize.c: sizes of tables that were never analyzed ---- */

/* So many rows of HBase have keys below this one. */
typedef struct HtableLandmark
{
	HtableBytes key;
	double		rows;
} HtableLandmark;

typedef struct HtableTableSize
{
	double		keys;			/* rows of HBase */
	double		sql_rows;		/* of SQL, of each of them */
	double		bytes;			/* of each of them */
	int			nlandmarks;		/* at least 2, or none: no rows, or not known where they are */
	HtableLandmark *landmarks;	/* in key order: the first key, ... the last */
	HtableKeySpace *space;
} HtableTableSize;

/*
 * Asks HBase for the size of a foreign table; `regions` are those of its HBase
 * table.  *size is made in the current memory context.
 */
extern rc_status htable_tablesize_ask(HtableConnection *connection, const HtableMapping *mapping,
									  const HtableRegion *regions, int nregions,
									  HtableTableSize **size, rc_error *err);

/* Of the rows whose keys begin so; shares memory with the other. */
extern HtableTableSize *htable_tablesize_below(const HtableTableSize *size, HtableBytes prefix);

/* Made of keys, in any order, between which are as many rows each time. */
extern HtableTableSize *htable_tablesize_of_keys(HtableBytes *keys, int n, double rows);

/* Returns the part of the table's `total` rows whose keys are in the ranges, from 0 to 1. */
extern double htable_tablesize_part(const HtableTableSize *size, const HtableRangeSet *ranges, double total);

/* ---- sizes.c: what a session remembers of them ---- */

/*
 * What is known of the size of a foreign table, asked of HBase at most once a
 * minute.  NULL: it does not tell, or not in time.  Lives as long as the
 * statement.
 */
extern HtableTableSize *htable_sizes_get(const HtableMapping *mapping, Oid userid);

/* Bytes that a region of this HBase table has at most, asked likewise; 0: it does not tell. */
extern double htable_sizes_of_region(HtableConnection *connection, const char *table_name);

/* The size of this HBase table is not what is known of it.  Raises nothing. */
extern void htable_sizes_forget(HtableConnection *connection, const char *table_name);

/* The foreign table has so many rows more, or less. */
extern void htable_sizes_add(HtableConnection *connection, const char *table_name, Oid relid, double rows);

/* ---- unplanned.c: scans without a plan, of every column ---- */

extern HtableDecoder *htable_unplanned_make(HtableMapping *mapping);
extern HtableDecoder *htable_unplanned_make_of(HtableMapping *mapping, List *attnos);	/* decodes just these */

/* Fills in a read of all that the foreign table has of each row. */
extern void htable_unplanned_read(HtableConnection *connection, const HtableDecoder *decoder, rc_read *read);

/* ---- filestats.c: the same of snapshots, whose errors are raised ---- */

/* As htable_probe_regions, without sizes; as htable_probe_rows. */
extern void htable_files_rows(HtableConnection *connection, const rc_read *read, HtableProbeRow take, void *arg,
							  rc_scanner_stats *stats);

/* As htable_sizes_get, in the current memory context; and the bytes of a foreign table. */
extern HtableTableSize *htable_files_size(const HtableMapping *mapping);
extern double htable_files_bytes(HtableConnection *connection, const HtableMapping *mapping);

/*
 * Gives rows of about so many bytes to `take`, which says how many rows of SQL each has: all, or
 * blocks at equal distances.  How many rows of SQL the foreign table has.
 */
extern double htable_files_sample(HtableConnection *connection, const HtableDecoder *decoder, double budget,
								  int (*take) (void *arg, const rc_row *row), void *arg, rc_scanner_stats *stats);

/* ---- changed.c: what the transaction's own changes mean for statistics ---- */

/* The changes that a scan of the foreign table would see; NULL if there are none. */
extern HtablePending *htable_changed_find(const HtableMapping *mapping);

/* Takes a row.  It returns false if no more are wanted. */
typedef bool (*HtableChangedRow) (void *arg, const rc_row *row);

/*
 * Chooses each changed row of the scan's foreign table with a chance, and gives it to `take` as the
 * transaction sees it, unless it is deleted.  Returns the number of rows that were chosen.
 */
extern double htable_changed_walk(HtableConnection *connection, const HtableMapping *mapping, HtablePending *pending,
								  double chance, HtableChangedRow take, void *arg, rc_scanner_stats *stats);

/* The number of changed rows of the foreign table, among those of its HBase table. */
extern double htable_changed_count(const HtableMapping *mapping, HtablePending *pending);

/* The bytes that the inserted rows will take in HBase, about. */
extern double htable_changed_bytes(const HtableMapping *mapping);

/* Rows that the transaction has inserted, less those that it has deleted and those that reltuples includes. */
extern double htable_changed_rows(const HtableMapping *mapping, double reltuples);

/* ---- analyze.c ---- */

extern bool htableAnalyzeForeignTable(Relation relation, AcquireSampleRowsFunc *acquire,
									  BlockNumber *pages);

#endif							/* HTABLE_STATISTICS_H */
