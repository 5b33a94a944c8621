/*
 * read.h
 *		Reading rows: read specifications, scanners, batches of short reads, and filters.  Public.
 *
 * See regionclient.h for the general rules.
 */
#ifndef REGIONCLIENT_READ_H
#define REGIONCLIENT_READ_H

#include "host.h"

/*
 * One cell.  Its byte strings are valid as long as its row.  In a cell that was read, the qualifier directly follows
 * the family in memory, so both can be compared at once.
 */
typedef struct rc_cell
{
	rc_bytes	row;
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	value;
	uint64_t	timestamp;		/* the cell's version; by convention, ms since 1970 */
	uint8_t		type;			/* RC_CELL_PUT, or one of the RC_CELL_DELETE* marker types */
} rc_cell;

#define RC_CELL_PUT						4
#define RC_CELL_DELETE					8	/* delete marker for one version of a column */
#define RC_CELL_DELETE_FAMILY_VERSION	10
#define RC_CELL_DELETE_COLUMN			12	/* delete marker for all versions of a column */
#define RC_CELL_DELETE_FAMILY			14

/* One row: its cells in HBase's order (family, qualifier, timestamp descending). */
typedef struct rc_row
{
	rc_bytes	key;
	const rc_cell *cells;
	size_t		ncells;			/* at least 1 */
} rc_row;

/* A column to read, or its whole family if any_qualifier is set. */
typedef struct rc_column
{
	rc_bytes	family;
	rc_bytes	qualifier;
	bool		any_qualifier;
} rc_column;

/*
 * A range of row keys.  An empty start means the first row, an empty stop
 * means past the last; start and stop are given in ascending order also for
 * reversed scans.  A point is start = stop, both inclusive.
 */
typedef struct rc_range
{
	rc_bytes	start;
	rc_bytes	stop;
	bool		start_inclusive;
	bool		stop_inclusive;
} rc_range;

#define RC_ALL_VERSIONS	INT32_MAX

/* HConstants.DEFAULT_BLOCKSIZE: the unit in which a region server reads its files. */
#define RC_BLOCK_BYTES	65536

/* Fewer single keys than this are always read by Gets. */
#define RC_MIN_KEYS_TO_SCAN	50

/* See rc_read.has_samples. */
#define RC_SAMPLE_RATIO	64

/* What the caller knows about the rows of a list of keys. */
typedef enum rc_expected_rows
{
	RC_EXPECT_UNKNOWN,
	RC_EXPECT_PRESENT,			/* most keys have a row */
	RC_EXPECT_ABSENT,			/* few keys have a row */
	RC_EXPECT_RECENT			/* the rows lie together in the newest files, whose blocks Gets must therefore cache */
} rc_expected_rows;

/* What to read.  rc_scanner_open copies all of it. */
typedef struct rc_read
{
	rc_bytes	table;			/* "table" or "namespace:table" */
	const rc_column *columns;	/* ncolumns 0 selects all families */
	size_t		ncolumns;
	rc_bytes	filter;			/* an encoded filter (rc_filter_encode), or empty */
	int64_t		time_from;		/* cells with time_from <= timestamp < time_to */
	int64_t		time_to;		/* 0 and INT64_MAX: no condition */
	int32_t		max_versions;	/* per column, newest first; at least 1 */

	/*
	 * Raw scan: also return delete markers, and deleted or excess versions that no compaction has dropped yet.  HBase
	 * then accepts only whole families as columns.
	 */
	bool		raw;

	/*
	 * Return MOB references instead of the values in MOB files.  The references are also all that filters see of these
	 * values.
	 */
	bool		references;
	bool		cache_blocks;	/* cache the blocks read in the server's block cache */

	/* Allow many ranges within one region to be read by a single scan with a MultiRowRangeFilter. */
	bool		filter_ranges;

	/*
	 * Optional, if all ranges are single keys: for each, the estimated bytes that the table stores between the previous
	 * key and this one.  With `expected`, they decide between Gets and scans.
	 */
	const float *key_distances;
	rc_expected_rows expected;

	/*
	 * Sorted ascending, disjoint; at least one.  Points are fetched by Get and
	 * Multi where they are few, everything else by region scanners.
	 */
	const rc_range *ranges;
	size_t		nranges;

	bool		as_listed;		/* `ranges` are single keys in any order; rows come in that order */

	/*
	 * If not 0, each row key begins with a salt byte, rc_phoenix_salt of the rest of the key.  The ranges then exclude
	 * the salt, and rows are merged from all buckets in the order of their unsalted keys.  A row with a wrong salt is
	 * found by a range, but not by a single key.
	 */
	int			salt_buckets;

	/*
	 * Optional callback that supplies further ranges after `ranges`, continuing their order (descending if reversed),
	 * and returns false at the end.  It may be called before the rows of earlier ranges are returned, and must not
	 * wait.  The keys must outlive the scanner.
	 */
	bool		(*more_ranges) (void *ctx, rc_range *range);
	void	   *more_ctx;
	bool		reversed;		/* ranges, and rows in them, from last to first */
	uint64_t	limit;			/* rows to deliver in all, 0 = no limit */
	uint32_t	store_limit;	/* cells per row and family beyond which a server may omit cells; 0 = no limit */

	/* for sampling a snapshot: stop after reading this many cells, visible or not; 0 = no limit */
	uint64_t	most_cells;

	/*
	 * Optional client-side filter for rows that the server's filter cannot exclude.  Rows for which it returns false
	 * are skipped, and do not count toward the limit.  It must neither wait nor raise.
	 */
	bool		(*accept) (void *ctx, const rc_row *row);
	void	   *accept_ctx;

	/* Optional, for snapshots: if it returns false for a MOB cell, the reference is returned instead of the value. */
	bool		(*uses_value) (const void *ctx, const rc_cell *cell);
	const void *uses_value_ctx;

	/*
	 * Regions are read concurrently while fewer than scan_window bytes of rows are buffered or requested, at most
	 * scan_concurrency (at least 1) on each server.  With 0, regions are read one at a time.
	 */
	size_t		scan_window;
	size_t		fetch_bytes;	/* target size of a response, if below the client's setting; 0: that setting */
	size_t		fetch_factor;	/* multiplies that setting, if it applies; 0 means 1 */
	int			scan_concurrency;
	bool		whole;			/* all rows will be consumed, so do not start with small batches */
	uint32_t	first_rows;		/* rows of the first of those batches; 0 for the default */
	bool		may_stop_early; /* for rc_probes: any row may be the last one consumed, so do not read ahead */

	/*
	 * When regions are on many servers, responses are made smaller so that more fit into scan_window.  If not 0,
	 * scan_width caps the number of concurrent regions for which they are shrunk.
	 */
	size_t		scan_width;
	bool		small_rows;		/* rows have no values, so many keys may be requested before their size is known */

	/*
	 * The filter, columns and time range exclude few rows or none.  Servers that respond quickly are then spared
	 * checking the clock for each row.
	 */
	bool		dense;

	/*
	 * Rows of different ranges and regions may be returned in any order, which happens once scan_window is full.
	 * Within a region they stay in key order.
	 */
	bool		any_order;

	/* If not 0, replaces operation_timeout: the read fails once a region has not responded for this number of ms. */
	int			patience;

	/*
	 * Optional budget.  `charge` is told of the rows that servers examine, and returns how many more they may examine.
	 * If that is negative, the read fails with RC_OVER_BUDGET.  It must neither wait nor raise.  See read/budget.h for
	 * the effect of the two flags.
	 */
	int64_t		(*charge) (uint64_t rows);
	bool		may_reopen;		/* the rows of a region need not come from one read point */
	bool		has_samples;	/* the filter also passes one row in RC_SAMPLE_RATIO, which `accept` must test */

	/*
	 * With rc_probes, a range whose region does not respond within `patience` ms is ended and counted as skipped,
	 * instead of failing the read.
	 */
	bool		skips_silent;

	/*
	 * Empty, or the rc_phoenix_index_metadata of one index.  Phoenix's coprocessor then writes the index entries for
	 * all versions of the rows, and returns counts instead of rows.  No range may be a point.  The bytes are not
	 * copied.
	 */
	rc_bytes	rebuilds_index;

	/* Send a Phoenix client version, without which Phoenix logs a warning for each read of its catalog. */
	bool		of_phoenix_catalog;
} rc_read;

/*
 * A scanner delivers the rows of an rc_read in key order (but see any_order),
 * each exactly once, whatever regions do meanwhile (split, move, merge, lose leases, restart), or
 * fails with an error.  It is not a snapshot across rows.
 */
typedef struct rc_scanner rc_scanner;

typedef struct rc_scanner_stats
{
	uint64_t	regions;		/* region scanners opened, or regions asked by Get */
	uint64_t	rpcs;			/* RPCs sent, excluding region lookups */
	uint64_t	rows;			/* rows received */
	uint64_t	examined;		/* rows that servers' scanners have passed, and keys asked for by Gets */
	uint64_t	cells;			/* cells received */
	uint64_t	bytes;			/* bytes of responses */
	uint64_t	retries;		/* calls that had to be made again */
	uint64_t	timeouts;		/* retries caused by rpc_timeout */
	uint64_t	skipped;		/* ranges that were given up (see skips_silent) */
	uint64_t	filtered_ranges;	/* ranges read through a filter (see filter_ranges) */
	uint64_t	files;			/* snapshot files opened; `cells` and `bytes` then count file reads */
	uint64_t	blocks;
	uint64_t	storage_requests;	/* this field and the next are set by the host, from rc_snapshot_traffic */
	uint64_t	storage_bytes;
} rc_scanner_stats;

/* Makes the scanner; no I/O. */
extern rc_status rc_scanner_open(rc_client *client, const rc_read *read,
								 rc_scanner **scanner, rc_error *err);

/*
 * The next row, or *row = NULL at the end (and after it).  The row and its
 * cells stay valid until the next call on the scanner.  After an error other
 * than RC_INTERRUPTED only rc_scanner_close may follow.
 */
extern rc_status rc_scanner_next(rc_scanner *scanner, const rc_row **row, rc_error *err);

/*
 * For hosts that wait for several things at once.  rc_scanner_poll is rc_scanner_next without waiting, and returns
 * RC_AGAIN if no row is ready.  Then, and before each wait, call rc_scanner_watch for the descriptor that becomes
 * readable when the scanner can progress: because bytes arrived, a timer expired, or another scanner's poll has
 * already received its response.  All scanners of a client share that descriptor, and the host must not close it.
 */
extern rc_status rc_scanner_poll(rc_scanner *scanner, const rc_row **row, rc_error *err);
extern rc_status rc_scanner_watch(rc_scanner *scanner, int *fd, rc_error *err);
/*
 * Returns the number of the "stretch" to which the last row belongs; 0 as long as the rows come in order.  The rows of
 * a stretch are consecutive in the order of the read, come in that order, and precede those of higher numbers in it.
 */
extern uint64_t rc_scanner_stretch(const rc_scanner *scanner);

extern void rc_scanner_get_stats(const rc_scanner *scanner, rc_scanner_stats *stats);

/*
 * Frees the scanner without waiting.  An idle scanner on the server is closed
 * by a message that needs no answer.  With a call in flight: when `cancelled`
 * its connection is dropped, since only that stops the server's work; else
 * the answer is thrown away when it comes, and the scanner closed then.
 */
extern void rc_scanner_close(rc_scanner *scanner, bool cancelled);

/*
 * A batch of short reads of one table, with several RPCs in flight.  Returns the first read->limit rows of each range
 * (all if 0; the last rows if reversed).  Up to 100 rows of a range in one region take one RPC.  The ranges must not
 * be empty.
 */
typedef struct rc_probes rc_probes;

/* Creates the batch, without I/O.  in_flight is the number of ranges read concurrently. */
extern rc_status rc_probes_open(rc_client *client, const rc_read *read, int in_flight,
								rc_probes **probes, rc_error *err);

/*
 * Gets the next row, in the order of the read, and the index of its range in read->ranges.  *row is NULL at the end.
 * Row lifetime and errors are as in rc_scanner_next.
 */
extern rc_status rc_probes_next(rc_probes *probes, size_t *range, const rc_row **row,
								rc_error *err);
extern void rc_probes_get_stats(const rc_probes *probes, rc_scanner_stats *stats);

/*
 * Frees the batch without waiting. `cancelled` drops connections with a call in flight, as in rc_scanner_close. NULL is
 * allowed.
 */
extern void rc_probes_close(rc_probes *probes, bool cancelled);

/*
 * An aggregate that region servers compute over the rows of a read, with HBase's coprocessor endpoint
 * AggregateService.  A table without it gives RC_NO_SUCH_SERVICE.  Each range is requested separately, region by
 * region, several at a time.  The caller must expand salted keys and unbounded ranges itself.  No column of the read
 * may have an empty name.
 */
typedef enum rc_aggregate_kind
{
	RC_AGGREGATE_ROWS,			/* number of rows that have a cell selected by the read */

	/* Aggregates of the 8-byte cells of the read's only column, as signed integers */
	RC_AGGREGATE_MIN,
	RC_AGGREGATE_MAX,
	RC_AGGREGATE_SUM			/* in each region modulo 2^64 */
} rc_aggregate_kind;

typedef struct rc_aggregate rc_aggregate;

/*
 * Creates the aggregate, without I/O.  `take` receives the partial result for each non-empty part of the rows, in any
 * order; it must neither wait nor raise.  A read of hbase:meta must have no bounds, since the endpoint would compare
 * them in that table's own order.
 */
extern rc_status rc_aggregate_open(rc_client *client, const rc_read *read, rc_aggregate_kind kind,
								   void (*take) (void *ctx, int64_t value), void *ctx,
								   rc_aggregate **aggregate, rc_error *err);

/* Runs the aggregate to completion.  After an error other than RC_INTERRUPTED, only rc_aggregate_close may follow. */
extern rc_status rc_aggregate_run(rc_aggregate *aggregate, rc_error *err);
extern void rc_aggregate_get_stats(const rc_aggregate *aggregate, rc_scanner_stats *stats);

/* Frees the aggregate and abandons its calls.  `cancelled` also stops a lookup in the registry.  NULL is allowed. */
extern void rc_aggregate_close(rc_aggregate *aggregate, bool cancelled);

/*
 * Filters, encoded for rc_read.filter.  Constructors return NULL when out of
 * memory; a list owns its children.  Comparisons are "cell op constant" on
 * unsigned bytes.
 */
typedef struct rc_filter rc_filter;

typedef enum rc_compare			/* values as on the wire */
{
	RC_LESS = 0,
	RC_LESS_OR_EQUAL = 1,
	RC_EQUAL = 2,
	RC_NOT_EQUAL = 3,
	RC_GREATER_OR_EQUAL = 4,
	RC_GREATER = 5
} rc_compare;

extern rc_filter *rc_filter_first_key_only(const rc_host *host);
extern rc_filter *rc_filter_key_only(const rc_host *host);
extern rc_filter *rc_filter_family(const rc_host *host, rc_compare op, rc_bytes family);
extern rc_filter *rc_filter_qualifier(const rc_host *host, rc_compare op, rc_bytes qualifier);

/*
 * Keeps the cells whose qualifier is one of a few, and may keep those that begin with one.  It seeks past all others,
 * so the filters after it in a list do not see them.
 */
extern rc_filter *rc_filter_qualifier_prefixes(const rc_host *host, const rc_bytes *prefixes, size_t n);

/*
 * ColumnRangeFilter: keeps the cells with qualifiers from `min` to `max`, or to the end if that is NULL.  It seeks to
 * the first.  In a reverse scan, a FilterList compares the places of such seeks the wrong way round.
 */
extern rc_filter *rc_filter_qualifier_range(const rc_host *host, rc_bytes min, const rc_bytes *max);

/* Selects each row with the probability `chance`. */
extern rc_filter *rc_filter_random_rows(const rc_host *host, float chance);
/* Wraps a result of rc_filter_encode, so that it can be a member of a list. */
extern rc_filter *rc_filter_encoded(const rc_host *host, rc_bytes encoded);

/*
 * The rc_filter_column_* filters select whole rows by the newest version of one column, which must be among the read's
 * columns.  They test "cell op value", whether the cell begins with a prefix, whether it is a MOB reference, or
 * whether it exists.  A row without the cell passes the comparison unless filter_if_missing, and fails the prefix test
 * and both MOB tests.  In a list, these filters must precede all filters that drop cells.
 */
extern rc_filter *rc_filter_column_value(const rc_host *host, rc_bytes family,
										 rc_bytes qualifier, rc_compare op, rc_bytes value,
										 bool filter_if_missing);
extern rc_filter *rc_filter_column_prefix(const rc_host *host, rc_bytes family,
										  rc_bytes qualifier, rc_bytes prefix);
/* Compares value.len bytes of the cell from `offset` on, which it must have.  Needs HBase 2.3. */
extern rc_filter *rc_filter_column_component(const rc_host *host, rc_bytes family, rc_bytes qualifier, int32_t offset,
											 rc_compare op, rc_bytes value);
/* Matches a cell that equals `value` or begins with `prefix`.  One filter costs servers less than a list of two. */
extern rc_filter *rc_filter_column_either(const rc_host *host, rc_bytes family, rc_bytes qualifier,
										  rc_bytes value, rc_bytes prefix);

/*
 * Test whether a cell's value, its qualifier or the row key contains a match of a java.util.regex pattern.  Each byte
 * counts as one character.
 */
extern rc_filter *rc_filter_column_pattern(const rc_host *host, rc_bytes family, rc_bytes qualifier,
										   const char *pattern, bool matches);
extern rc_filter *rc_filter_qualifier_pattern(const rc_host *host, const char *pattern, bool matches);
extern rc_filter *rc_filter_key_pattern(const rc_host *host, const char *pattern, bool matches);
extern rc_filter *rc_filter_column_stand_in(const rc_host *host, rc_bytes family,
											rc_bytes qualifier, bool stands_in);
extern rc_filter *rc_filter_column_exists(const rc_host *host, rc_bytes family,
										  rc_bytes qualifier, bool exists);

/*
 * Selects rows whose newest cells in n columns have the given values.  `cells` must be sorted by family and qualifier;
 * only these two and the value are used.  The filter drops most cells of the row, so it must be last in a list.  A
 * list of n filters would be equivalent, but costs the server n tests for each cell instead of O(log n).
 */
extern rc_filter *rc_filter_has_cells(const rc_host *host, const rc_cell *cells, size_t n);

/*
 * DependentColumnFilter: of a row that has this column, keeps the cells with the column's timestamp, including the
 * column itself.  In a list, this determines which cells of the row remain.
 */
extern rc_filter *rc_filter_of_one_time(const rc_host *host, rc_bytes family, rc_bytes qualifier);

/* ColumnPaginationFilter: keeps the newest version read of each column, skipping the first `before` columns it sees. */
extern rc_filter *rc_filter_columns_after(const rc_host *host, int32_t before);

/* Cells that have one of these timestamps. */
extern rc_filter *rc_filter_timestamps(const rc_host *host, const int64_t *times, size_t n);

/*
 * SkipFilter: selects rows in which every cell passes `test`, of which it takes ownership.  It tests older versions
 * too, unless rc_filter_columns_after follows it in a list.
 */
extern rc_filter *rc_filter_every_cell(const rc_host *host, rc_filter *test);

/* Takes ownership of the children (freed also when NULL is returned); a NULL child gives NULL. */
extern rc_filter *rc_filter_list(const rc_host *host, bool must_pass_all,
								 rc_filter **children, size_t nchildren);

/* Serializes a filter.  *encoded is allocated by the host, and the caller frees it. */
extern rc_status rc_filter_encode(const rc_filter *filter, rc_bytes *encoded);

/* Serializes a filter of a Java class that takes no arguments, like rc_filter_encode. */
extern rc_status rc_filter_encode_class(const rc_host *host, const char *java_class, rc_bytes *encoded);
extern void rc_filter_free(rc_filter *filter);

#endif							/* REGIONCLIENT_READ_H */
