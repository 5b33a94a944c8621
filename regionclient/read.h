/*
 * read.h
 *		Reading rows: what to read, scanners, many short reads at a time, filters.  Public.
 *
 * Comes with regionclient.h, which says the rules.
 */
#ifndef REGIONCLIENT_READ_H
#define REGIONCLIENT_READ_H

#include "host.h"

/*
 * One cell.  The views stay valid as long as the row they came in.  Of what was
 * read, family and qualifier lie side by side: they can be compared at once.
 */
typedef struct rc_cell
{
	rc_bytes	row;
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	value;
	uint64_t	timestamp;		/* ms by convention */
	uint8_t		type;			/* RC_CELL_PUT ... */
} rc_cell;

#define RC_CELL_PUT						4
#define RC_CELL_DELETE					8	/* one version */
#define RC_CELL_DELETE_FAMILY_VERSION	10
#define RC_CELL_DELETE_COLUMN			12	/* all versions of a column */
#define RC_CELL_DELETE_FAMILY			14

/* One row: its cells in HBase's order (family, qualifier, timestamp descending). */
typedef struct rc_row
{
	rc_bytes	key;
	const rc_cell *cells;
	size_t		ncells;			/* at least 1 */
} rc_row;

/* A column wanted in the answer; a whole family when any_qualifier. */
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

/* What to read.  rc_scanner_open copies all of it. */
typedef struct rc_read
{
	rc_bytes	table;			/* "table" or "namespace:table" */
	const rc_column *columns;	/* none: every family */
	size_t		ncolumns;
	rc_bytes	filter;			/* an encoded filter (rc_filter_encode), or empty */
	int64_t		time_from;		/* cells with time_from <= timestamp < time_to */
	int64_t		time_to;		/* 0 and INT64_MAX: no condition */
	int32_t		max_versions;	/* per column, newest first; at least 1 */

	/*
	 * Delete markers too, and what they and newer versions hide but no
	 * compaction has dropped yet.  HBase then takes whole families only.
	 */
	bool		raw;

	/*
	 * In place of long values that a MOB family keeps in files of their own, what
	 * stands for them in its store files, and is all that filters see of them.
	 */
	bool		references;
	bool		cache_blocks;	/* keep what is read in the server's block cache */

	/*
	 * Where many ranges lie in one region, they may be read by one scan, with a
	 * MultiRowRangeFilter that jumps from one to the next.
	 */
	bool		filter_ranges;

	/*
	 * Sorted ascending, disjoint; at least one.  Points are fetched by Get and
	 * Multi where they are few, everything else by region scanners.
	 */
	const rc_range *ranges;
	size_t		nranges;

	bool		as_listed;		/* ... or single keys in any order, in which their rows come */

	/*
	 * Not 0: each row key begins with a salt byte, rc_phoenix_salt of the rest.
	 * The ranges are of the rest, and rows come in the order of the rest, merged
	 * from so many buckets.  A row with another salt comes where a range, not a
	 * key, brings it in.
	 */
	int			salt_buckets;

	/*
	 * Where more ranges come from when those are used up, in the same order
	 * (from last to first when reversed); NULL: nowhere.  False: there are no
	 * more.  It may be asked before the rows of earlier ranges are out, and must
	 * not wait.  The keys of a range must live as long as the scanner.
	 */
	bool		(*more_ranges) (void *ctx, rc_range *range);
	void	   *more_ctx;
	bool		reversed;		/* ranges, and rows in them, from last to first */
	uint64_t	limit;			/* rows to deliver in all, 0 = no limit */
	uint32_t	store_limit;	/* A server may omit a row's cells beyond so many of each family; 0 = no limit. */
	uint64_t	most_cells;		/* of files, for samples: it ends after so many, seen or not; 0 = no limit */

	/*
	 * What the filter lets pass besides what is wanted: rows for which this is
	 * false are passed over, and are not counted by the limit.  It must neither
	 * wait nor raise.  NULL: all are wanted.
	 */
	bool		(*accept) (void *ctx, const rc_row *row);
	void	   *accept_ctx;

	/* If this returns false for a cell, a snapshot gives its reference in place of a value in a MOB file.  It may be NULL. */
	bool		(*uses_value) (const void *ctx, const rc_cell *cell);
	const void *uses_value_ctx;

	/*
	 * Several regions are read at a time, at most scan_concurrency (at least 1)
	 * on a server, while fewer than scan_window bytes of rows wait for their
	 * turn or are on their way; 0: one region after the other.
	 */
	size_t		scan_window;
	size_t		fetch_bytes;	/* wanted in one answer if it is less than the client's setting; 0: that setting */
	int			scan_concurrency;
	bool		whole;			/* all rows will be taken: no need to begin with a few */

	/*
	 * Where regions are on many servers, answers are made smaller so that more of them fit into the window.
	 * If this is not 0, they are not made smaller for more than so many regions at a time.
	 */
	size_t		scan_width;
	bool		small_rows;		/* Rows come without values, so many keys may be asked for before their size is known. */

	/*
	 * Neither the filter nor columns nor times leave out rows, but few: servers
	 * that answer quickly are spared looking at the clock for each row.
	 */
	bool		dense;

	/*
	 * Rows of different ranges and regions may come in any order, and do once
	 * scan_window is full; in each region they are in the order of keys.
	 */
	bool		any_order;

	/* If not 0, the read fails once a region has not answered for so many ms, in place of operation_timeout. */
	int			patience;

	/* Then rc_probes does not fail, but ends that range and counts it as skipped. */
	bool		skips_silent;

	/*
	 * Empty, or rc_phoenix_index_metadata of one index.  Phoenix's coprocessor then writes the entries for the
	 * history of the rows, and returns counts in their place.  No range may be a point.  It is not copied.
	 */
	rc_bytes	rebuilds_index;

	/* The scan names a client version, without which Phoenix logs a warning for each read of its catalog. */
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
	uint64_t	rpcs;			/* calls sent for it, without look-ups */
	uint64_t	rows;			/* rows received */
	uint64_t	cells;			/* cells received */
	uint64_t	bytes;			/* bytes of its answers */
	uint64_t	retries;		/* calls that had to be made again */
	uint64_t	timeouts;		/* ... because no answer came in rpc_timeout */
	uint64_t	skipped;		/* ranges that were given up (see skips_silent) */
	uint64_t	filtered_ranges;	/* ranges asked for by filters (see filter_ranges) */
	uint64_t	files;			/* of a snapshot; cells and bytes are then those read from them */
	uint64_t	blocks;
	uint64_t	storage_requests;	/* This and the next are left to the host, which has rc_snapshot_traffic. */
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
 * For hosts that wait for several things at once: the same without waiting;
 * RC_AGAIN: nothing to hand out yet.  Then, and before each wait of the host,
 * rc_scanner_watch gives the descriptor that becomes readable when the scanner
 * may get further: by bytes that came, by time, or at once because another
 * scanner's poll has let in what this one waits for.  It is one descriptor for
 * all scanners of a client, and the host does not close it.
 */
extern rc_status rc_scanner_poll(rc_scanner *scanner, const rc_row **row, rc_error *err);
extern rc_status rc_scanner_watch(rc_scanner *scanner, int *fd, rc_error *err);
extern void rc_scanner_get_stats(const rc_scanner *scanner, rc_scanner_stats *stats);

/*
 * Frees the scanner without waiting.  An idle scanner on the server is closed
 * by a message that needs no answer.  With a call in flight: when `cancelled`
 * its connection is dropped, since only that stops the server's work; else
 * the answer is thrown away when it comes, and the scanner closed then.
 */
extern void rc_scanner_close(rc_scanner *scanner, bool cancelled);

/*
 * Many short reads of one table at a time: the first rows of each range of a
 * read (read->limit of them, 0: all; the last rows where it is reversed), with
 * several calls in flight.  Up to 100 rows of a range in one region are one
 * call.  The ranges must not be empty.
 */
typedef struct rc_probes rc_probes;

/* Makes them; no I/O.  in_flight: ranges that are read at a time. */
extern rc_status rc_probes_open(rc_client *client, const rc_read *read, int in_flight,
								rc_probes **probes, rc_error *err);

/*
 * The next row, and in which range it is (by its place in read->ranges), in the
 * order of the read; *row = NULL at the end.  Row and errors as those of
 * rc_scanner_next.
 */
extern rc_status rc_probes_next(rc_probes *probes, size_t *range, const rc_row **row,
								rc_error *err);
extern void rc_probes_get_stats(const rc_probes *probes, rc_scanner_stats *stats);

/* As rc_scanner_close; NULL is allowed. */
extern void rc_probes_close(rc_probes *probes, bool cancelled);

/*
 * A number that region servers compute of the rows of a read, by HBase's own endpoint
 * AggregateService, which tables may lack: RC_NO_SUCH_SERVICE.  Each range of the read
 * is asked for by itself, several at a time, region by region; salted keys and ranges
 * without end are the caller's to make.  No column of the read may have an empty name.
 */
typedef enum rc_aggregate_kind
{
	RC_AGGREGATE_ROWS,			/* how many rows have cells of the read */

	/* of the cells of the read's only column that have eight bytes, as signed numbers */
	RC_AGGREGATE_MIN,
	RC_AGGREGATE_MAX,
	RC_AGGREGATE_SUM			/* in each region modulo 2^64 */
} rc_aggregate_kind;

typedef struct rc_aggregate rc_aggregate;

/*
 * Makes it; no I/O.  `take` gets the number of each part of the rows that has some, in
 * any order; it must neither wait nor raise.
 */
extern rc_status rc_aggregate_open(rc_client *client, const rc_read *read, rc_aggregate_kind kind,
								   void (*take) (void *ctx, int64_t value), void *ctx,
								   rc_aggregate **aggregate, rc_error *err);

/* Runs to its end.  After an error other than RC_INTERRUPTED only closing may follow. */
extern rc_status rc_aggregate_run(rc_aggregate *aggregate, rc_error *err);
extern void rc_aggregate_get_stats(const rc_aggregate *aggregate, rc_scanner_stats *stats);

/* As rc_scanner_close; NULL is allowed. */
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
 * Whole rows, by the newest version of one column, which must be among the
 * columns of the read: "cell op value", whether its cell begins with a prefix,
 * whether it stands for a long value that a MOB family keeps in a file of its
 * own or not, or whether the row has such a cell.  Rows without the cell pass
 * unless filter_if_missing; none begins with a prefix, or is one or the other.  In a list they come
 * before all filters that drop cells.
 */
extern rc_filter *rc_filter_column_value(const rc_host *host, rc_bytes family,
										 rc_bytes qualifier, rc_compare op, rc_bytes value,
										 bool filter_if_missing);
extern rc_filter *rc_filter_column_prefix(const rc_host *host, rc_bytes family,
										  rc_bytes qualifier, rc_bytes prefix);
/* The value or a prefix, as one filter: a list costs servers more than both. */
extern rc_filter *rc_filter_column_either(const rc_host *host, rc_bytes family, rc_bytes qualifier,
										  rc_bytes value, rc_bytes prefix);

/*
 * Whether a cell, or the row's key, has a place that a pattern of java.util.regex
 * describes, to which each byte is a character.
 */
extern rc_filter *rc_filter_column_pattern(const rc_host *host, rc_bytes family, rc_bytes qualifier,
										   const char *pattern, bool matches);
extern rc_filter *rc_filter_key_pattern(const rc_host *host, const char *pattern, bool matches);
extern rc_filter *rc_filter_column_stand_in(const rc_host *host, rc_bytes family,
											rc_bytes qualifier, bool stands_in);
extern rc_filter *rc_filter_column_exists(const rc_host *host, rc_bytes family,
										  rc_bytes qualifier, bool exists);

/*
 * Rows whose newest cells in n columns, ascending by family and qualifier, have
 * these values: families, qualifiers and values of the cells are looked at.
 * Drops most cells of the row, so in a list it comes last.  A list of n filters
 * says the same, but the server tests each cell by all of them; here by some
 * times log n.
 */
extern rc_filter *rc_filter_has_cells(const rc_host *host, const rc_cell *cells, size_t n);

/*
 * Of a row with this column the cells that have its time, and so the column itself.  In a
 * list with others it is what is left of the row.
 */
extern rc_filter *rc_filter_of_one_time(const rc_host *host, rc_bytes family, rc_bytes qualifier);

/* Of each column the newest version that is read, without so many columns that come to it first. */
extern rc_filter *rc_filter_columns_after(const rc_host *host, int32_t before);

/* Cells that have one of these timestamps. */
extern rc_filter *rc_filter_timestamps(const rc_host *host, const int64_t *times, size_t n);

/*
 * Rows in which every cell passes the test, of which it takes ownership as a list does.  It sees
 * older versions too, unless rc_filter_columns_after follows it in a list.
 */
extern rc_filter *rc_filter_every_cell(const rc_host *host, rc_filter *test);

/* Takes ownership of the children (freed also when NULL is returned); a NULL child gives NULL. */
extern rc_filter *rc_filter_list(const rc_host *host, bool must_pass_all,
								 rc_filter **children, size_t nchildren);

/* *encoded is memory of the host's alloc, to be freed by the caller. */
extern rc_status rc_filter_encode(const rc_filter *filter, rc_bytes *encoded);

/* The same for a class without arguments. */
extern rc_status rc_filter_encode_class(const rc_host *host, const char *java_class, rc_bytes *encoded);
extern void rc_filter_free(rc_filter *filter);

#endif							/* REGIONCLIENT_READ_H */
