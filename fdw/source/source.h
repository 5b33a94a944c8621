/*
 * source.h
 *		Row sources, and the stages that wrap them into the pipeline of a scan.
 *
 * A request goes down the pipeline by `open`, and rows come up by `next`.  Each stage keeps its state in
 * a struct that begins with HtableSource, and knows its input only by this interface.  pipeline.c puts
 * the stages together.  Read decode_stage.c, read_stage.c and fetch.c first; every scan has them.
 */
#ifndef HTABLE_SOURCE_H
#define HTABLE_SOURCE_H

#include "fdw/decode/decoder.h"

/* ---- what the plan says ---- */

/* A cost of 1 stands for about so many microseconds. */
#define HTABLE_COST_US		10

/*
 * A read of so many rows is short.  It leaves its blocks in the region servers' cache, as those
 * of HBase's own client do.  Long ones would push other blocks out.
 */
#define HTABLE_SHORT_READ	1000

/* So many scans of an asynchronous Append run at a time. */
#define HTABLE_ASYNC_SCANS	8

/* These are the items of ForeignScan.fdw_private.  They are plain nodes, and none depends on the role. */
typedef enum HtablePrivate
{
	HTABLE_PRIVATE_KEY_CONDS,	/* This and the next three are Lists of conditions that must all hold. */
	HTABLE_PRIVATE_TIME_CONDS,
	HTABLE_PRIVATE_CELL_CONDS,
	HTABLE_PRIVATE_AS_OF_CONDS,
	HTABLE_PRIVATE_UNSENT,		/* An IntList has how many last cell conditions are no filter, and their places in fdw_recheck_quals. */
	HTABLE_PRIVATE_ATTNOS,		/* An IntList has the columns to decode. */
	HTABLE_PRIVATE_MARKER,		/* An Integer has the HtableMarkerRule. */
	HTABLE_PRIVATE_MARKER_ATTNO,	/* An Integer has the NOT NULL column that is read along, or 0 for row_marker. */
	HTABLE_PRIVATE_LIMIT,		/* An IntList has the places of LIMIT and OFFSET in fdw_exprs. */
	HTABLE_PRIVATE_PUSHED_REASONS,	/* There is a String for each of fdw_recheck_quals. */
	HTABLE_PRIVATE_LOCAL_REASONS,	/* There is a String for each of plan.qual. */
	HTABLE_PRIVATE_MAP_KEYS,	/* This is the result of htable_mapuse_find. */
	HTABLE_PRIVATE_MAP_MEMBERS, /* This is the result of htable_map_members. */

	/* These are Booleans. */
	HTABLE_PRIVATE_REVERSED,
	HTABLE_PRIVATE_WHOLE,		/* The query takes all rows. */
	HTABLE_PRIVATE_ANY_ORDER,	/* It takes them in any order. */
	HTABLE_PRIVATE_MERGED,		/* The buckets of salted keys are merged. */
	HTABLE_PRIVATE_POINTS,		/* The conditions fix the row keys. */
	HTABLE_PRIVATE_SHORT,		/* The ranges seem to hold no more than HTABLE_SHORT_READ rows. */
	HTABLE_PRIVATE_LOCKED,		/* FOR UPDATE, SHARE or the like names the relation. */

	/* These are NIL unless they apply. */
	HTABLE_PRIVATE_TARGET,		/* The rows are changed or locked, as htable_target_plan says. */
	HTABLE_PRIVATE_DIRECT,		/* The rows are changed without being read, as HtableDirectPlan says. */
	HTABLE_PRIVATE_SPOOL,		/* The scan may run again over many rows; float8 Consts by HtableSpoolEstimate follow. */
	HTABLE_PRIVATE_PREFILTER,	/* A first read has this HtableMarkerRule and these columns. */
	HTABLE_PRIVATE_SKIP,		/* More conditions narrow the key ranges, as HtableSkipPrivate says. */
	HTABLE_PRIVATE_SEEK,		/* The key ranges are read in pieces, as HtableSeekPrivate says. */
	HTABLE_PRIVATE_INDEX,		/* A secondary index gives the row keys, as HtableIndexPrivate says. */
	HTABLE_PRIVATE_LOOKUP		/* The scan is the inner side of a lookup join, as HtableLookupPrivate says. */
} HtablePrivate;

#define HTABLE_PRIVATES		(HTABLE_PRIVATE_LOOKUP + 1)

/* Start of an item of HTABLE_PRIVATE_LOCAL_REASONS whose qual does not narrow the scan. */
#define HTABLE_REASON_LOCAL	"local, "

/* The reason of a qual that compares no bare column. */
#define HTABLE_REASON_NO_COLUMN	"no condition on the row key or a cell"

typedef enum HtableSpoolEstimate
{
	HTABLE_SPOOL_RUN_COST,		/* Fetching the rows of one run costs this. */
	HTABLE_SPOOL_COPY_COST,		/* Fetching and storing the rows of all runs costs this. */
	HTABLE_SPOOL_BYTES			/* The stored rows take so many bytes. */
} HtableSpoolEstimate;

typedef enum HtableSkipPrivate
{
	HTABLE_SKIP_CONDS,			/* The clauses of these conditions on the key are checked again. */
	HTABLE_SKIP_LEVELS,			/* An IntList has the parts whose values the scan looks for; it may be empty. */
	HTABLE_SKIP_BUDGET			/* An Integer has the most values that are worth it. */
} HtableSkipPrivate;

typedef enum HtableSeekPrivate
{
	HTABLE_SEEK_SIGNED,			/* IntList of the signed key parts that are read in the order of their values. */
	HTABLE_SEEK_PROMISED,		/* Integer: how many of these the plan's order relies on. */
	HTABLE_SEEK_DISTINCT,		/* Integer: how many leading parts form groups of which one row is enough, or 0. */
	HTABLE_SEEK_BUDGET			/* Integer: the number of reads after which the remaining rows are all read. */
} HtableSeekPrivate;

typedef struct HtableCounters
{
	rc_scanner_stats stats;
	uint64		spooled_rows;
	uint64		probes;			/* A skip scan has made so many reads of one key. */
} HtableCounters;

/* All stages of a scan share this description.  They change nothing in it but the last four fields. */
typedef struct HtableScanDesc
{
	ForeignScanState *node;
	HtableMapping *mapping;
	List	   *private;
	List	   *exprs;			/* These are the ExprStates of fdw_exprs. */
	Oid		   *expr_types;
	HtableDecoder *decoder;		/* It decodes the columns of the scan's slot. */
	HtableConnection *connection;	/* It is NULL while the stages begin, and under EXPLAIN without ANALYZE. */
	HtablePending *pending;		/* The scan shows these changes of its transaction; NULL means that there are none. */
	CommandId	command;		/* It shows those of the commands before this one. */
	int64		as_of_setting;	/* Result of htable_asof_setting, unless a predicate gives the moment. */
	HtableCounters counters;
	bool		full_scan_warned;
	bool		is_rescan;		/* Its key conditions have been evaluated before. */
	struct HtableProbes *probes;	/* This belongs to skip.c. */
	struct HtableIndex *index;	/* This belongs to index_stage.c. */
} HtableScanDesc;

static inline void *
htable_plan_item(const HtableScanDesc *desc, HtablePrivate place)
{
	return list_nth(desc->private, place);
}

static inline bool
htable_plan_flag(const HtableScanDesc *desc, HtablePrivate place)
{
	return boolVal(htable_plan_item(desc, place));
}

static inline int
htable_plan_distinct_parts(const HtableScanDesc *desc)
{
	const List *seek = htable_plan_item(desc, HTABLE_PRIVATE_SEEK);

	return seek != NIL ? intVal(list_nth(seek, HTABLE_SEEK_DISTINCT)) : 0;
}

/* ---- request.c: what one run of a scan asks for ---- */

/* A process of a parallel scan gets its key ranges from this, one at a time. */
typedef struct HtableRangeFeed
{
	bool		(*next) (void *feed, rc_range *range);	/* This works as rc_read.more_ranges. */
	void		(*rewind) (void *feed); /* The ranges that this process has had come again. */
	int			processes;
	int			share;			/* A process should not have many more ranges in flight. */
	int			nranges;		/* This and the next are as in the leader's request. */
	bool		by_time;
} HtableRangeFeed;

/* A request lives until `open` returns, and what it points to until the run ends.  Stages may change it. */
typedef struct HtableRequest
{
	/* htable_request_resolve evaluates the first two unless they are set. */
	HtableValues values;
	HtableRangeSet *ranges;		/* The keys are without their salt.  It is NULL if there is a feed. */
	HtableRangeSet *later;		/* Ranges that this run reads by further requests, or NULL. */
	HtableRangeFeed *feed;
	HtableRangeSet *entries;	/* Ranges of the index's keys, if they are not those of `values`; else NULL. */
	bool		has_too_many;	/* An answer: these have more entries than work_mem holds, so nothing was opened. */
	bool		gave_up;		/* A skip scan that has found the given ranges has left some of all keys whole. */
	bool		takes_all;		/* All rows are taken, whatever the plan expects. */

	/* htable_request_resolve sets these. */
	bool		is_empty;		/* No row can match. */
	int			nranges;		/* EXPLAIN shows this number of ranges. */
	int64		limit;			/* This is LIMIT + OFFSET, or 0 for all rows. */
	int64		time_from;		/* Cells count from this time on, in ms. */
	bool		by_time;		/* One such cell must be in a row, which is then read whole. */
	HtableAsOf	as_of;
	List	   *conds;			/* Cells must meet these conditions. */
	List	   *sent_conds;		/* These of them are worth a filter. */
	const HtableTest *test;		/* It tests `conds`; NULL passes all rows. */

	/* htable_request_fill_read sets these. */
	rc_read		read;
	const HtableTest *sent;		/* It tests `sent_conds`. */
	bool		names_families; /* The read names families that the table may lack, which is no error. */
} HtableRequest;

/* These work in the current memory context.  The first evaluates fdw_exprs. */
extern HtableValues htable_request_values(const HtableScanDesc *desc);

/* Returns the plan's conditions that compute key parts. */
extern List *htable_request_computed(const HtableScanDesc *desc);

/* Applies the values to the plan's conditions.  It warns or raises if such a read is not allowed. */
extern void htable_request_resolve(HtableScanDesc *desc, HtableRequest *request);

/* Warns or raises if the option full_scan objects to the request.  A scan by an index calls it if it falls back. */
extern void htable_request_guard(HtableScanDesc *desc, const HtableRequest *request);

/* Returns the ranges of a resolved request with their salt, unless the buckets are merged. */
extern HtableRangeSet *htable_request_row_keys(const HtableScanDesc *desc, const HtableRequest *request);

/* Fills in the read of a resolved request, except for its ranges.  The flag is what htable_mob_check_begin returned. */
extern void htable_request_fill_read(const HtableScanDesc *desc, HtableRequest *request, bool checks_mob);

/* ---- skip.c: the key ranges of a skip scan ---- */

/* Narrows the ranges of the plan's key conditions, which reads from HBase.  It may set HtableRequest.gave_up. */
extern HtableRangeSet *htable_skip_ranges(HtableScanDesc *desc, const HtableValues *values, HtableRangeSet *keys, bool *gave_up);

/* ---- source.c: the interface ---- */

typedef struct HtableSource HtableSource;

/* The caller passes the same struct to each `next` of a run, with `awaited` cleared. */
typedef struct HtableSourceRow
{
	bool		no_wait;		/* The caller accepts "no row yet" as an answer. */
	HtableSource *awaited;		/* This source has given that answer. */
	const rc_row *cells;		/* They are valid until the next call.  Above the decode stage, the node's slot has the row. */
	bool		recheck;		/* Nothing has tested the pushed-down quals on this row. */
	bool		has_passed;		/* For DISTINCT: the previous row has passed all quals. */
} HtableSourceRow;

typedef enum HtableClose
{
	HTABLE_CLOSE_RUN,			/* This run needs no more rows. */
	HTABLE_CLOSE_SCAN,			/* No other run follows. */
	HTABLE_CLOSE_ABORT			/* The query has failed, and its child contexts are gone.  Nothing may wait or raise. */
} HtableClose;

/* At these places of a scan's EXPLAIN output, in this order, the stages may add lines. */
typedef enum HtableExplainPart
{
	HTABLE_EXPLAIN_ORIGIN,
	HTABLE_EXPLAIN_QUALS,
	HTABLE_EXPLAIN_CONNECTION,	/* This and the next need VERBOSE. */
	HTABLE_EXPLAIN_SEARCH,
	HTABLE_EXPLAIN_REUSE,		/* This and the next need ANALYZE, and get the counters of all processes. */
	HTABLE_EXPLAIN_COUNTERS
} HtableExplainPart;

/* Any callback may be NULL.  Then `open` and `next` go to the input, and the others do nothing. */
typedef struct HtableSourceOps
{
	Size		size;			/* The stage's struct has so many bytes, which are zeroed. */
	void		(*begin) (HtableSource *source);

	/* Starts a run in a memory context that lasts until the rescan.  If no row can come, it opens nothing and returns false. */
	bool		(*open) (HtableSource *source, HtableRequest *request);

	/* Returns false at the end of the run, and with row->awaited if there is no row yet. */
	bool		(*next) (HtableSource *source, HtableSourceRow *row);

	/* These four are called for every stage, from the top down.  `close` may come at any time, and repeatedly. */
	void		(*close) (HtableSource *source, HtableClose how);
	void		(*rescan) (HtableSource *source, const Bitmapset *changed_params);
	void		(*count) (HtableSource *source, rc_scanner_stats *stats);	/* It adds the reads that are still open. */
	void		(*explain) (HtableSource *source, HtableExplainPart part, const HtableCounters *counters, ExplainState *es);

	/* An awaited source receives what has arrived, and returns a descriptor that becomes readable when it can go on. */
	void		(*prefetch) (HtableSource *source);
	int			(*watch) (HtableSource *source);
} HtableSourceOps;

struct HtableSource
{
	const HtableSourceOps *ops;
	HtableScanDesc *desc;
	HtableSource *input;		/* It is NULL at the bottom of the pipeline. */
};

/* Only pipeline.c names the stages. */
extern const HtableSourceOps htable_lookup_stage, htable_decode_stage, htable_spool_stage, htable_seek_stage, htable_read_stage,
			htable_open_scan_stage, htable_row_mark_stage, htable_overlay_stage, htable_index_stage, htable_two_step_stage;

/* Makes a stage on top of `input`, in the query's memory context. */
extern HtableSource *htable_source_make(const HtableSourceOps *ops, HtableScanDesc *desc, HtableSource *input);
extern bool htable_source_open(HtableSource *source, HtableRequest *request);

static inline bool
htable_source_next(HtableSource *source, HtableSourceRow *row)
{
	while (source->ops->next == NULL)
		source = source->input;
	return source->ops->next(source, row);
}

/* Calls a callback of a source and of all stages below it. */
#define htable_source_each(top, callback, ...) \
	do { \
		for (HtableSource *each_ = (top); each_ != NULL; each_ = each_->input) \
			if (each_->ops->callback != NULL) \
				each_->ops->callback(each_, __VA_ARGS__); \
	} while (0)

/* An index tells this of a key range. */
typedef struct HtableRangeEstimate
{
	rc_weight	weight;
	HtableBytes *keys;			/* They ascend and have as many cells between them.  Some may be equal, or the range's ends. */
	int			nkeys;			/* There is one for each part, and the last row's.  0 means that there are no cells. */
} HtableRangeEstimate;

/* These functions implement a kind of source; HtableCapabilities describes it. */
typedef struct HtableSourceMethods
{
	HtableSourceOps scan;		/* This is the bottom of its pipelines. */

	/* Returns a connection, which htable_session_release gives back. */
	HtableConnection *(*connect) (const HtableMapping *mapping, Oid userid);

	/* Identifies the data that a scan reads, and raises 40001 unless `expected` is that number or 0.  It may be NULL. */
	int64		(*identify) (const HtableScanDesc *desc, int64 expected);

	/* A source with an index looks into so many regions at most, and takes the others to be like them. */
	HtableRangeEstimate (*estimate) (HtableConnection *connection, const HtableMapping *mapping, const HtableRange *range,
									 int most_regions, int parts);

	/*
	 * It also has these.  The first makes the connection fit only for estimates, which pass over failures and wait so
	 * many ms at most.  The second returns a number that stays the same while the data does, or 0 after such a failure.
	 */
	void		(*skim) (HtableConnection *connection, int patience);
	uint64		(*serial) (HtableConnection *connection);
} HtableSourceMethods;

extern const HtableSourceMethods htable_server_source, htable_snapshot_source;
extern const HtableSourceMethods *htable_source_methods(const HtableMapping *mapping);

/* Opens a snapshot as it is now.  The session keeps only the connection to its storage.  The flag means row_ttl. */
extern HtableConnection *htable_snapshot_connect(Oid serverid, Oid userid, const char *name, bool rows_expire);

/* ---- fetch.c: the rows of a read, from a scanner of the client ---- */

typedef struct HtableFetch
{
	/* The owner sets these. */
	HtableConnection *connection;
	const char *table_name;
	rc_scanner_stats *total;	/* Each scanner adds its counters when it is closed; may be NULL. */
	bool	   *denied;			/* If it is not NULL, a lack of privileges in HBase sets it and ends the rows. */

	rc_scanner *scanner;
	const rc_read *otherwise;	/* This is read if the table lacks a family of the read; NULL makes that an error. */
	HtableRangeFeed *feed;
	bool		peeked;			/* The next three fields have the scanner's next answer. */
	rc_status	peeked_status;
	const rc_row *peeked_row;
	rc_error	peeked_error;
} HtableFetch;

/* Opening does no I/O.  A row is valid until the next call, and NULL is the end.  Closing never waits or raises. */
extern void htable_fetch_open(HtableFetch *fetch, const rc_read *read);

/* Returns an open fetch, which is closed with the current memory context at the latest. */
extern HtableFetch *htable_fetch_make(HtableConnection *connection, const char *table_name, const rc_read *read);
extern const rc_row *htable_fetch_next(HtableFetch *fetch);
extern void htable_fetch_close(HtableFetch *fetch, bool cancelled);
extern void htable_stats_add(rc_scanner_stats *total, const rc_scanner_stats *stats);

/* Returns the ranges in the form that a read takes, in the current memory context. */
extern rc_range *htable_fetch_ranges(const HtableRangeSet *set);

/* These return filters that drop the values.  The first lets one cell of each row pass, and the second all. */
extern rc_bytes htable_fetch_key_filter(HtableConnection *connection);
extern rc_bytes htable_fetch_no_values_filter(HtableConnection *connection);

/* Sources that read by the client's scanners share this struct and these callbacks. */
typedef struct HtableFetchSource
{
	HtableSource source;
	HtableFetch fetch;
} HtableFetchSource;

extern bool htable_fetch_source_open(HtableSource *source, HtableRequest *request);
extern bool htable_fetch_source_next(HtableSource *source, HtableSourceRow *row);
extern void htable_fetch_source_close(HtableSource *source, HtableClose how);
extern void htable_fetch_source_count(HtableSource *source, rc_scanner_stats *stats);
extern void htable_fetch_source_prefetch(HtableSource *source);

/* ---- rowget.c: rows by their keys ---- */

typedef struct HtableGet
{
	HtableConnection *connection;
	const char *table_name;
	const rc_bytes *families;	/* Without any, all are read. */
	int			nfamilies;
	const rc_column *columns;	/* If there are any, only these are read. */
	int			ncolumns;
	const rc_bytes *qualifiers; /* With no_values, only these columns and the delete markers of families are read. */
	int			nqualifiers;
	const rc_bytes *keys;		/* They ascend, and none comes twice. */
	int			nkeys;
	bool		raw;			/* Delete markers and the cells that they hide are read, too. */
	int			max_versions;	/* 0 means 1. */
	bool		no_values;
	const rc_bytes *but_value_of;	/* With no_values and all columns: a qualifier that keeps its value, or NULL. */
	bool		references;		/* This is as in rc_read. */
	bool		cache_blocks;	/* Blocks are cached also if the keys are many. */
	bool	   *denied;			/* This is as in HtableFetch. */
	const HtableTableOptions *options;	/* They say how much is read at a time. */

	/* Takes each row that exists, with the place of its key. */
	void		(*take) (void *ctx, int place, const rc_row *row);
	void	   *ctx;
} HtableGet;

/* Adds what it costs to *total.  It leaves garbage in the current memory context. */
extern void htable_rows_get(const HtableGet *get, rc_scanner_stats *total);

/* Gives a row copies of another's cells, in the current memory context. */
extern void htable_row_copy_cells(rc_row *copy, const rc_row *row);

/* Reads rows and applies their net changes, which may be NULL.  A row without cells does not exist. */
extern rc_row *htable_rows_changed(HtableConnection *connection, const HtableMapping *mapping, const rc_bytes *keys,
								   rc_netrow *const *nets, int n, int64 time_from, rc_scanner_stats *total);

/* Does the same with the changes that a command sees.  `pending` may be NULL. */
extern rc_row *htable_rows_seen(HtableConnection *connection, const HtableMapping *mapping, const HtablePending *pending,
								CommandId before, const rc_bytes *keys, int n, rc_scanner_stats *total);

/* ---- pieces.c and keycut.c: ranges that several processes can share ---- */

extern HtableRangeSet *htable_pieces_make(HtableConnection *connection, const HtableMapping *mapping,
										  const HtableRangeSet *ranges, int wanted, int of_each);
extern int	htable_keycut(rc_bytes lower, rc_bytes upper, int n, rc_bytes *cuts);

/* ---- past.c: whether HBase still has the versions that a read asks for ---- */

extern void htable_past_check(HtableConnection *connection, const HtableMapping *mapping, const HtableAsOf *as_of);

/* ---- mob_check.c: whether filters see all values ---- */

/* Marks the columns of families without MOB, if a read of this cost is worth the question.  It returns true if it has. */
extern bool htable_mob_check_begin(const HtableScanDesc *desc, Cost cost);

/* Must follow then, when the read needs no more rows.  It raises 40001 if they may have been too few. */
extern void htable_mob_check_end(const HtableScanDesc *desc);

#endif							/* HTABLE_SOURCE_H */
