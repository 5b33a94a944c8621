/*
 * statistics.h
 *		Learns the sizes of tables and the distribution of their keys, and runs ANALYZE.
 *
 * As few questions to region servers as will do give numbers for the planner, and samples for PostgreSQL.
 * sizes.c remembers what tablesize.c finds out.  Read these two first, then analyze.c.
 */
#ifndef HTABLE_STATISTICS_H
#define HTABLE_STATISTICS_H

#include "fdw/pushdown/keyspace.h"
#include "fdw/scan/scan.h"
#include "fdw/source/unplanned.h"

/* HBase stores about so many bytes with each value, for lengths, family, qualifier and timestamp. */
#define HTABLE_CELL_OVERHEAD_BYTES 40

/* ---- probe.c: sizes of regions, and a few rows of many ranges ---- */

/* A region's size is told by its server, or guessed from the other regions.  In a sample it stands for several. */
typedef struct HtableRegion
{
	HtableBytes start;			/* It is inclusive, and empty in the first region. */
	HtableBytes end;			/* It is exclusive, and empty in the last. */
	double		least;			/* Its bytes lie between this and the next. */
	double		most;
	double		bytes;			/* This is the guess in between. */
} HtableRegion;

typedef struct HtableRegionSizes
{
	HtableRegion *regions;		/* They are in key order, without a gap. */
	int			n;
	int			listed;			/* So many of the first are single regions. */
	double		largest;		/* A single region has at most so many bytes. */
	double		servers;		/* They are on about so many. */
} HtableRegionSizes;

/* ANALYZE may do without a server that does not answer if a table is on at least so many. */
#define HTABLE_MANY_SERVERS		4

/* Finds the regions that a request names, palloc'd.  After an error, `listed` is 0 if hbase:meta has named none. */
extern rc_status htable_probe_regions(HtableConnection *connection, const rc_sizing_request *request,
									  HtableRegionSizes *regions, rc_error *err);

/* Restricts a request to the keys of a foreign table. */
extern void htable_probe_own_keys(const HtableMapping *mapping, rc_sizing_request *request);

/*
 * Finds the regions for ANALYZE, which waits so many ms for a server that it can do without.  Without an answer
 * the result is one region of no size.  It raises for a missing or disabled table.
 */
#define HTABLE_ANALYZE_PATIENCE	3000

extern HtableRegionSizes htable_probe_regions_or_all(HtableConnection *connection, const HtableMapping *mapping);

/* Takes a row of the range at this place in read->ranges.  It returns false if no more rows are wanted. */
typedef bool (*HtableProbeRow) (void *arg, size_t range, const rc_row *row);

/*
 * Reads the first (or last) rows of each range, as rc_probes does, and adds to
 * *stats.
 */
extern rc_status htable_probe_rows(HtableConnection *connection, const rc_read *read,
								   HtableProbeRow take, void *arg, rc_scanner_stats *stats,
								   rc_error *err);

/* These return a row's bytes as HBase stores them, and its SQL rows in the mapping's shape. */
extern double htable_probe_bytes(const rc_row *row);
extern int	htable_probe_sql_rows(const HtableMapping *mapping, const rc_row *row);

/* Finds the keys of the foreign table inside a region.  It returns false if there are none. */
extern bool htable_probe_range(const HtableMapping *mapping, const HtableRegion *region,
							   rc_range *range);

/* Cuts regions where buckets of salted keys begin, if they do not begin there themselves. */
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
	double		keys;			/* The table has so many HBase rows. */
	double		sql_rows;		/* Each of them gives so many SQL rows. */
	double		bytes;			/* Each has so many bytes. */
	int			nlandmarks;		/* There are at least 2, or none if there are no rows or their keys are unknown. */
	HtableLandmark *landmarks;	/* They are in key order, from the first key to the last. */
	HtableKeySpace *space;
} HtableTableSize;

/*
 * Asks HBase for the size of a foreign table; `regions` are those of its HBase
 * table.  A server that it can do without is waited for so many ms.  *size is made in the current memory context.
 */
extern rc_status htable_tablesize_ask(HtableConnection *connection, const HtableMapping *mapping,
									  const HtableRegionSizes *regions, int patience,
									  HtableTableSize **size, rc_error *err);

/* Returns the size of the rows whose keys have the prefix.  It shares memory with the other. */
extern HtableTableSize *htable_tablesize_below(const HtableTableSize *size, HtableBytes prefix);

/* Makes a size of keys, in any order, that have the same number of rows between them. */
extern HtableTableSize *htable_tablesize_of_keys(HtableBytes *keys, int n, double rows);

/* Returns the part of the table's `total` rows whose keys are in the ranges, from 0 to 1. */
extern double htable_tablesize_part(const HtableTableSize *size, const HtableRangeSet *ranges, double total);

/* ---- shared_size.c: sizes that sessions share ---- */

/* This is one question for a size.  It begins with the connection, and zeros. */
typedef struct HtableSharedSize
{
	HtableConnection *connection;
	char	   *common_key;		/* Other sessions wait for this one to publish under it, unless it is NULL. */
	char	   *user_key;
	bool		claims_user_key;
} HtableSharedSize;

/*
 * Returns the size that another session has found and the time until which it is valid, after waiting at
 * most so many ms.  After NULL the caller asks HBase, and then calls one of the next two.  The relid is invalid for
 * the whole HBase table.
 */
extern HtableTableSize *htable_shared_size_take(HtableSharedSize *shared, const HtableMapping *mapping, Oid relid,
												int patience, int64 *until);

/* Publishes a size, or NULL if there is none, and returns it as the others will see it.  It may ask the master. */
extern HtableTableSize *htable_shared_size_give(HtableSharedSize *shared, HtableTableSize *size, bool is_large,
												int patience, int64 until);

/* Lets another session ask, unless a size was published.  It raises nothing. */
extern void htable_shared_size_give_up(HtableSharedSize *shared);

/* Drops the shared sizes of an HBase table that so many rows more or fewer make wrong, with infinity all.  It raises nothing. */
extern void htable_shared_size_change(HtableConnection *connection, const char *table_name, double rows);

/* ---- sizes.c: what a session remembers of them ---- */

/*
 * Returns the size of a foreign table, for which HBase is asked at most once a minute, or NULL if it does not
 * tell in time.  The result lives as long as the statement.
 */
extern HtableTableSize *htable_sizes_get(const HtableMapping *mapping, Oid userid);

/* Returns likewise the most bytes that a region of these ranges of an HBase table has, or 0.  There must be a range. */
extern double htable_sizes_of_region(HtableConnection *connection, const char *table_name, const HtableRangeSet *ranges);

/* Notes that the size of this HBase table is no longer what is known of it.  It raises nothing. */
extern void htable_sizes_forget(HtableConnection *connection, const char *table_name);

/* Notes that the foreign table has so many rows more, or less. */
extern void htable_sizes_add(HtableConnection *connection, const char *table_name, Oid relid, double rows);

/* ---- filestats.c: sources with an index, whose errors are raised ---- */

/* Works as htable_probe_rows does, but on one range at a time. */
extern void htable_files_rows(HtableConnection *connection, const rc_read *read, HtableProbeRow take, void *arg,
							  rc_scanner_stats *stats);

/* Calls htable_files_rows or htable_probe_rows for an open read, as its source requires, and raises any error. */
extern void htable_probe_table(HtableUnplanned *table, HtableProbeRow take, void *arg);

/* These return what htable_sizes_get does, in the current memory context, and the bytes of a foreign table. */
extern HtableTableSize *htable_files_size(const HtableMapping *mapping, Oid userid);
extern double htable_files_bytes(HtableConnection *connection, const HtableMapping *mapping);

/*
 * Gives rows of about so many bytes to `take`, which returns the number of SQL rows of each.  They are all
 * rows, or blocks at equal distances.  It returns how many SQL rows the foreign table has.
 */
extern double htable_files_sample(HtableUnplanned *table, double budget, int (*take) (void *arg, const rc_row *row),
								  void *arg);

/* ---- changed.c: what the transaction's own changes mean for statistics ---- */

/* Returns the changes that a scan of the foreign table would see, or NULL if there are none. */
extern HtablePending *htable_changed_find(const HtableMapping *mapping);

/* Takes a row.  It returns false if no more are wanted. */
typedef bool (*HtableChangedRow) (void *arg, const rc_row *row);

/*
 * Chooses each changed row of the foreign table with a chance, and gives it to `take` as the transaction sees
 * it, unless it is deleted.  Returns the number of rows that were chosen.
 */
extern double htable_changed_walk(HtableUnplanned *table, HtablePending *pending, double chance, HtableChangedRow take,
								  void *arg);

/* Returns the number of changed rows of the foreign table, among those of its HBase table. */
extern double htable_changed_count(const HtableMapping *mapping, HtablePending *pending);

/* Returns about how many bytes the inserted rows will take in HBase. */
extern double htable_changed_bytes(const HtableMapping *mapping);

/* Returns the rows that the transaction has inserted, less those that it has deleted or that reltuples includes. */
extern double htable_changed_rows(const HtableMapping *mapping, double reltuples);

/* ---- audit.c and check.c ---- */

/* May a query rely on each row having the cell of row_marker? */
extern bool htable_marker_is_trusted(const HtableMapping *mapping);

/* Opens the argument of an SQL function, which must be a foreign table over HBase.  Errors: 42P01, 42809. */
extern Relation htable_open_relation(Oid relid);

/* Gives a notice unless sessions preload the library. */
extern void htable_tell_of_preloading(void);

/* ---- analyze.c ---- */

extern bool htableAnalyzeForeignTable(Relation relation, AcquireSampleRowsFunc *acquire,
									  BlockNumber *pages);

#endif							/* HTABLE_STATISTICS_H */
