/*
 * statistics.h
 *		Learns the sizes of tables and the distribution of their keys, and runs ANALYZE.
 *
 * Estimates for the planner and samples for ANALYZE take as few requests to region servers as possible.  size_cache.c
 * caches the estimates that tablesize.c makes.  Read these two first, then analyze.c.
 */
#ifndef HTABLE_STATISTICS_H
#define HTABLE_STATISTICS_H

#include "fdw/core/pushdown/keyspace.h"
#include "fdw/read/scan/scan.h"
#include "fdw/read/source/unplanned.h"

/* Approximate bytes that HBase stores with each value, for lengths, family, qualifier and timestamp. */
#define HTABLE_CELL_OVERHEAD_BYTES 40

/*
 * Tables up to this multiple of analyze_size may be scanned for a sample.  The factor allows for deleted cells, which
 * region sizes include.
 */
#define HTABLE_SCAN_LIMIT_IN_ANALYZE_SIZES	128.0

/* ---- probe.c: sizes of regions, and a few rows of many ranges ---- */

/*
 * A region and its size, as reported by its server or guessed from other regions.  In a sample of regions, one entry
 * represents several.
 */
typedef struct HtableRegion
{
	HtableBytes start;			/* Inclusive start key; empty in the first region. */
	HtableBytes end;			/* Exclusive end key; empty in the last region. */
	double		least;			/* Lower bound of the size in bytes. */
	double		most;			/* Upper bound of the size in bytes. */
	double		bytes;			/* Estimated size, between the bounds. */
} HtableRegion;

typedef struct HtableRegionSizes
{
	HtableRegion *regions;		/* Regions in key order, without gaps. */
	int			n;
	int			listed;			/* Number of leading entries that are single regions; the rest are a sample. */
	double		largest;		/* Upper bound of the size of a single region, in bytes. */
	double		servers;		/* Estimated number of region servers that host the regions. */
	double		files;			/* Mean number of HFiles in a region, weighted by size; 0 if not known. */
} HtableRegionSizes;

/* Minimum number of a table's region servers at which ANALYZE may skip an unresponsive one. */
#define HTABLE_MANY_SERVERS		4

/*
 * Finds the regions that a request names, and their sizes; the array is palloc'd. After an error, regions->listed is 0
 * if hbase:meta has returned no region.
 */
extern rc_status htable_probe_regions(HtableConnection *connection, const rc_sizing_request *request,
									  HtableRegionSizes *regions, rc_error *err);

/* Restricts a request to the keys of a foreign table. */
extern void htable_probe_own_keys(const HtableMapping *mapping, rc_sizing_request *request);

/* How long ANALYZE waits for a server that it can do without, in ms. */
#define HTABLE_ANALYZE_PATIENCE	3000

/*
 * Finds the regions for ANALYZE.  Without an answer the result is one region of size 0.  Raises an error for a missing
 * or disabled table.
 */
extern HtableRegionSizes htable_probe_regions_or_all(HtableConnection *connection, const HtableMapping *mapping);

/* Returns how many short scans make the region servers read `bytes`: each reads a block of every file of its region. */
extern double htable_probes_for_bytes(const HtableRegionSizes *all, double bytes);

/* Returns the total size of the regions that have keys of the foreign table. */
extern HtableRegion htable_probe_own_size(const HtableMapping *mapping, const HtableRegionSizes *all);

/* Callback for a row of read->ranges[range].  Returns false if no more rows are wanted. */
typedef bool (*HtableProbeRow) (void *arg, size_t range, const rc_row *row);

/* Passes the first (or last) rows of each range to `take`, as rc_probes reads them, and adds to *stats. */
extern rc_status htable_probe_rows(HtableConnection *connection, const rc_read *read,
								   HtableProbeRow take, void *arg, rc_scanner_stats *stats,
								   rc_error *err);

/* Returns the size of a row as HBase stores it, in bytes. */
extern double htable_probe_bytes(const rc_row *row);
/* Returns the number of SQL rows that an HBase row yields in the mapping's shape. */
extern int	htable_probe_sql_rows(const HtableMapping *mapping, const rc_row *row);

/* Sets *range to the foreign table's key range within a region.  Returns false if it is empty. */
extern bool htable_probe_range(const HtableMapping *mapping, const HtableRegion *region,
							   rc_range *range);

/* Splits the *n regions at the boundaries of salt buckets that lie inside them. */
extern HtableRegion *htable_probe_cut_buckets(const HtableMapping *mapping,
											  const HtableRegion *regions, int *n);

/* ---- tablesize.c: sizes of tables by a few probes ---- */

/* A point of a table's key distribution: `rows` HBase rows have keys below `key`. */
typedef struct HtableLandmark
{
	HtableBytes key;
	double		rows;
} HtableLandmark;

/* HBase advises against more than three column families.  Those beyond this number count as empty in estimates. */
#define HTABLE_MAX_SIZED_FAMILIES	8

/* The size of each column family in some sampled rows, including values in MOB files. */
typedef struct HtableFamilySizes
{
	int			rows;
	int			n;
	uint32		name_hashes[HTABLE_MAX_SIZED_FAMILIES];
	double		bytes[HTABLE_MAX_SIZED_FAMILIES];
} HtableFamilySizes;

typedef struct HtableTableSize
{
	double		keys;			/* Number of HBase rows in the table. */
	double		sql_rows;		/* Average number of SQL rows for each HBase row. */
	double		bytes;			/* Average size of an HBase row. */
	int			nlandmarks;		/* At least 2; 0 if there are no rows or their keys are unknown. */
	HtableLandmark *landmarks;	/* The key distribution, in order from the first key to the last. */
	HtableKeySpace *space;
	HtableFamilySizes families;
	bool		was_costly;		/* This session has read many or large rows for the estimate. */
} HtableTableSize;

/* An estimate counts at most this many rows.  Greater numbers derive from the sizes of regions. */
#define HTABLE_COUNTED_ROWS		4096

/* A size that has changed by less than this factor counts as unchanged, since a flush or an UPDATE may do that. */
#define HTABLE_MIN_GROWTH_FACTOR	2

/*
 * Estimates the size of a foreign table by probing HBase; `regions` are those of its HBase table.  Waits timeout_ms for
 * a server that the estimate can do without.  *size is allocated in the current memory context.
 */
extern rc_status htable_tablesize_ask(HtableConnection *connection, const HtableMapping *mapping,
									  const HtableRegionSizes *regions, double reltuples, int timeout_ms,
									  HtableTableSize **size, rc_error *err);

/* Returns the size of the rows whose keys have the prefix.  The result shares memory with `size`. */
extern HtableTableSize *htable_tablesize_below(const HtableTableSize *size, HtableBytes prefix);

/* Builds a size estimate from n unsorted keys that have equal numbers of rows between them. */
extern HtableTableSize *htable_tablesize_of_keys(HtableBytes *keys, int n, double rows);

/* Returns the fraction of the table's `total` rows whose keys are in the ranges, from 0 to 1. */
extern double htable_tablesize_part(const HtableTableSize *size, const HtableRangeSet *ranges, double total);

/* Does the work of htable_key_distances_hook for a known size. */
extern double htable_tablesize_key_distances(const HtableTableSize *size, const HtableMapping *mapping,
											 const rc_read *read, float *distances);

/* ---- family_sizes.c ---- */

extern void htable_family_sizes_add(HtableFamilySizes *sizes, const rc_row *row);

/* Returns the average size of a row in one column family; 0 if no sampled row has a cell there. */
extern double htable_tablesize_family_bytes(const HtableTableSize *size, rc_bytes family);

/* ---- shared_size.c: sizes that sessions share ---- */

/* State of one lookup of a shared table size.  The caller sets `connection`, and zeroes the rest. */
typedef struct HtableSharedSizeLookup
{
	HtableConnection *connection;
	char	   *common_key;		/* Key of the entry for all users if this session has claimed it; else NULL. */
	char	   *user_key;		/* Key of the entry for this session's HBase user and login, or NULL. */
	bool		claims_user_key;	/* Other sessions wait for this one to publish under user_key. */
} HtableSharedSizeLookup;

/*
 * Returns the size that another session has published, and its expiry time in *until, after waiting at most timeout_ms.
 * If the result is NULL, the caller must ask HBase and then call htable_shared_size_publish or
 * htable_shared_size_release_claims.  `relid` is InvalidOid for the whole HBase table.
 */
extern HtableTableSize *htable_shared_size_lookup(HtableSharedSizeLookup *shared, const HtableMapping *mapping,
												  Oid relid, int timeout_ms, int64 *until);

/* Publishes a size, or NULL if none was found, and returns it as other sessions will see it.  May ask the master. */
extern HtableTableSize *htable_shared_size_publish(HtableSharedSizeLookup *shared, HtableTableSize *size,
												   bool is_worth_sharing, int timeout_ms, int64 until);

/*
 * Gives up this session's claim to fetch a table size for all sessions, unless it has published one, so that another
 * session can ask HBase. Raises no error.
 */
extern void htable_shared_size_release_claims(HtableSharedSizeLookup *shared);

/*
 * Drops the shared sizes of an HBase table that a change by `rows` rows makes outdated; infinity drops all.  Raises no
 * error.
 */
extern void htable_shared_size_drop_outdated(HtableConnection *connection, const char *table_name, double rows);

/* ---- size_cache.c: the session's cache of table sizes ---- */

/*
 * Returns the size of a foreign table, or NULL if HBase does not answer in time.  HBase is asked at most once a minute.
 * The result lives as long as the statement.
 */
extern HtableTableSize *htable_sizes_get(const HtableMapping *mapping, Oid userid);

/* Implements htable_key_distances_hook. */
extern double htable_sizes_key_distances(HtableConnection *connection, const HtableMapping *mapping,
										 const rc_read *read, float *distances);

/*
 * Estimates the size of a foreign table anew, for relpages.  Returns its bytes, or -1 if HBase does not answer in time.
 */
extern double htable_sizes_measure_bytes(HtableConnection *connection, const HtableMapping *mapping);

/*
 * Returns the size in bytes of the largest region in these ranges of an HBase table, or 0 if it is unknown.  `ranges`
 * must not be empty.
 */
extern double htable_largest_region_bytes(HtableConnection *connection, const char *table_name,
										  const HtableRangeSet *ranges);

/* Invalidates the cached and shared sizes of an HBase table.  Raises no error. */
extern void htable_sizes_forget(HtableConnection *connection, const char *table_name);

/* Adds `rows`, which may be negative, to the cached row count of a foreign table. */
extern void htable_sizes_add(HtableConnection *connection, const char *table_name, Oid relid, double rows);

/* ---- filestats.c: sources with file indexes; these functions raise their errors ---- */

/*
 * Passes the first rows of each range of `read` to `take`, like htable_probe_rows, but reads files, one range at a
 * time.
 */
extern void htable_files_rows(HtableConnection *connection, const rc_read *read, HtableProbeRow take, void *arg,
							  rc_scanner_stats *stats);

/* Calls htable_files_rows or htable_probe_rows for an open read, as its source requires, and raises any error. */
extern void htable_probe_table(HtableUnplanned *table, HtableProbeRow take, void *arg);

/* Returns the estimated size of a foreign table that is read from files, in the current memory context. */
extern HtableTableSize *htable_estimate_size_from_files(const HtableMapping *mapping, Oid userid);
/* Returns the estimated size of a foreign table in bytes. */
extern double htable_files_bytes(HtableConnection *connection, const HtableMapping *mapping);

/*
 * Passes about `budget` bytes of rows to `take`, which returns the number of SQL rows of each.  The sample is the whole
 * table or evenly spaced blocks.  Returns the estimated number of SQL rows of the foreign table.
 */
extern double htable_files_sample(HtableUnplanned *table, double budget, int (*take) (void *arg, const rc_row *row),
								  void *arg);

/* ---- uncommitted_rows.c: what the transaction's own changes mean for statistics ---- */

/* Returns the changes that a scan of the foreign table would see, or NULL if there are none. */
extern HtablePending *htable_changed_find(const HtableMapping *mapping);

/* Callback for a changed row.  Returns false if no more rows are wanted. */
typedef bool (*HtableChangedRow) (void *arg, const rc_row *row);

/*
 * Chooses each changed row of the foreign table with probability `chance`, and passes it to `take` as the transaction
 * sees it, unless it is deleted.  Returns the number of rows chosen.
 */
extern double htable_changed_walk(HtableUnplanned *table, HtablePending *pending, double chance, HtableChangedRow take,
								  void *arg);

/* Returns the number of changed rows of the foreign table, among those of its HBase table. */
extern double htable_changed_count(const HtableMapping *mapping, HtablePending *pending);

/* Returns about how many bytes the inserted rows will take in HBase. */
extern double htable_changed_bytes(const HtableMapping *mapping);

/* Returns the transaction's net number of inserted rows, without those that reltuples already includes. */
extern double htable_changed_rows(const HtableMapping *mapping, double reltuples);

/* ---- audit.c and check.c ---- */

/* Do the table's usual writers put the cell that the option row_marker names into each row? */
extern bool htable_most_rows_have_marker(const HtableMapping *mapping);

/* May a query rely on each row having the cell that the option row_marker names? */
extern bool htable_every_row_has_marker(const HtableMapping *mapping);

/* Opens the argument of an SQL function, which must be a foreign table over HBase.  Errors: 42P01, 42809. */
extern Relation htable_open_relation(Oid relid);

/* Gives a NOTICE that recommends preloading the library, unless sessions already preload it. */
extern void htable_tell_of_preloading(void);

/* For htable_move_back: reads all of a foreign table's row keys and qualifiers, and warns of cells without a column. */
extern void htable_warn_of_undeclared_cells(Oid relid);

/* ---- analyze.c ---- */

extern bool htableAnalyzeForeignTable(Relation relation, AcquireSampleRowsFunc *acquire,
									  BlockNumber *pages);

#endif							/* HTABLE_STATISTICS_H */
