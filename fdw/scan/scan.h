/*
 * scan.h
 *		Running scans: cells of HBase -> rows of PostgreSQL.
 *
 * In comes a plan, whose private list HtablePrivate describes; out come slots.  scan_node.c
 * has the callbacks, fetch.c gets rows from the client, shape_row.c makes a slot of one.
 * Read them in this order.  What UPDATE and DELETE need besides is in target.h.
 */
#ifndef HTABLE_SCAN_H
#define HTABLE_SCAN_H

#include "fdw/pending/pending.h"

#include "access/parallel.h"
#include "catalog/pg_class.h"
#include "foreign/fdwapi.h"
#include "lib/ilist.h"
#include "utils/lsyscache.h"

/* parallel.c's: what the processes of a scan share, and how one of them claims its part */
typedef struct HtableShared HtableShared;
typedef struct HtableClaims HtableClaims;

/* target.h's: a relation whose rows are changed, and what is kept of them */
typedef struct HtableTargetRel HtableTargetRel;
typedef struct HtableRowStore HtableRowStore;

/* overlay.c's */
typedef struct HtableOverlay HtableOverlay;

/* lookup.h's: how a scan reads for many rows of a join at a time */
typedef struct HtableLookup HtableLookup;

/* spool.h's: the rows that a scan keeps for its rescans */
typedef struct HtableSpool HtableSpool;

/* two_step.c's */
typedef struct HtableSieve HtableSieve;

/* direct.h's: an UPDATE whose rows HBase changes instead of sending them */
typedef struct HtableDirect HtableDirect;

/* ---- what the plan says ---- */

/* Microseconds that a cost of 1 stands for, about. */
#define HTABLE_COST_US		10

/* Places in ForeignScan.fdw_private: plain nodes only, nothing user-specific. */
typedef enum HtablePrivate
{
	HTABLE_PRIVATE_KEY_CONDS,	/* List of conditions, all must hold */
	HTABLE_PRIVATE_TIME_CONDS,	/* likewise */
	HTABLE_PRIVATE_CELL_CONDS,	/* likewise */
	HTABLE_PRIVATE_UNSENT,		/* IntList: so many last ones are no filter; their places in fdw_recheck_quals.  Or NIL */
	HTABLE_PRIVATE_ATTNOS,		/* IntList: columns to decode */
	HTABLE_PRIVATE_MARKER,		/* Integer HtableMarkerRule */
	HTABLE_PRIVATE_MARKER_ATTNO,	/* Integer: NOT NULL column read along, or 0 for row_marker */
	HTABLE_PRIVATE_REVERSED,	/* Boolean */
	HTABLE_PRIVATE_LIMIT,		/* IntList: places of LIMIT and OFFSET in fdw_exprs, or NIL */
	HTABLE_PRIVATE_PUSHED_REASONS,	/* Strings, one for each of fdw_recheck_quals */
	HTABLE_PRIVATE_LOCAL_REASONS,	/* Strings, one for each of plan.qual */
	HTABLE_PRIVATE_AS_OF_CONDS,	/* List of conditions, at most one */
	HTABLE_PRIVATE_MAP_KEYS,	/* Lists of htable_mapuse_find */
	HTABLE_PRIVATE_MAP_MEMBERS, /* ... and of htable_map_members */
	HTABLE_PRIVATE_WHOLE,		/* Boolean: the query takes all rows */
	HTABLE_PRIVATE_ANY_ORDER,	/* Boolean: ... in any order */
	HTABLE_PRIVATE_MERGED,		/* Boolean: the buckets of salted keys are merged */
	HTABLE_PRIVATE_TARGET,		/* List of htable_target_plan: its rows are changed, or NIL */
	HTABLE_PRIVATE_POINTS,		/* Boolean: conditions fix the row keys */
	HTABLE_PRIVATE_SHORT,		/* Boolean: its ranges seem to hold no more than HTABLE_SHORT_READ rows */
	HTABLE_PRIVATE_DIRECT,		/* HtableDirectPlan: rows are changed instead of read, or NIL */
	HTABLE_PRIVATE_LOCKED,		/* Boolean: FOR UPDATE, SHARE and so on */
	HTABLE_PRIVATE_KEEP,		/* List of Floats by HtableKeepPrivate; NIL where the rows are few or the scan runs once */
	HTABLE_PRIVATE_PREFILTER,		/* List: HtableMarkerRule and columns of a first read, or NIL */
	HTABLE_PRIVATE_LOOKUP		/* List of HtableLookupPrivate, or NIL */
} HtablePrivate;

#define HTABLE_PRIVATES		(HTABLE_PRIVATE_LOOKUP + 1)

/* What the planner expects of keeping the rows of a scan that runs again (spool.c). */
typedef enum HtableKeepPrivate
{
	HTABLE_KEEP_RUN_COST,		/* of fetching the rows of one run */
	HTABLE_KEEP_COPY_COST,		/* of fetching and storing the rows of all runs */
	HTABLE_KEEP_BYTES			/* of these rows as they are stored */
} HtableKeepPrivate;

/* ---- fetch.c: the rows of a read ---- */

typedef struct HtableFetch
{
	HtableConnection *connection;	/* set by the owner, as is the next */
	const char *table_name;
	bool		no_wait;		/* ... and "nothing yet" is an answer */
	bool		may_be_denied;	/* ... and a lack of privileges in HBase ends the rows without an error, */
	bool		denied;			/* ... which has happened */
	bool		open;			/* rows can be asked for */
	rc_scanner *scanner;		/* of the rows that are handed out */
	rc_scanner_stats total;		/* of scanners that have ended */
	rc_scanner *awaited;		/* by what has nothing yet; NULL: it has a row, or has ended */
	bool		peeked;			/* what it has now is known: */
	rc_status	peeked_status;
	const rc_row *peeked_row;
	rc_error	peeked_error;

	/*
	 * Set by the owner after opening: what is read instead when the table lacks
	 * a family of the read (no ranges: nothing); NULL: that is an error.
	 */
	const rc_read *otherwise;
	HtableClaims *claims;		/* likewise: where the read's ranges come from, or NULL */

	/* rows that are here already; NULL: they come from HBase */
	const rc_row *(*next_kept) (void *ctx);
	void	   *kept_ctx;

	/* rows found by time, or by some of their cells */
	rc_scanner *finder;			/* of their keys; NULL: none is needed */
	bool		(*passes) (void *ctx, const rc_row *row);	/* of its rows; NULL: all do */
	void	   *passes_ctx;
	rc_read		whole;			/* how such rows are read */
	rc_range   *keys;
	MemoryContext keys_context;
	int			batch;			/* rows to find before they are read */
	int			nfound;			/* of them so far */
} HtableFetch;

/* The ranges in the form that a read takes, in the current memory context. */
extern rc_range *htable_fetch_ranges(const HtableRangeSet *set);

/* A filter that lets one cell of each row pass, without its value; none for files. */
extern rc_bytes htable_fetch_key_filter(HtableConnection *connection);

/* A filter that lets every cell pass, without its value. */
extern rc_bytes htable_fetch_no_values_filter(HtableConnection *connection);

extern void htable_fetch_open(HtableFetch *fetch, const rc_read *read, bool found_by_time);
extern void htable_fetch_open_sieved(HtableFetch *fetch, const rc_read *read, const rc_read *first,
									 bool (*passes) (void *ctx, const rc_row *row), void *ctx);
extern void htable_fetch_open_kept(HtableFetch *fetch, const rc_row *(*next) (void *ctx), void *ctx);
extern const rc_row *htable_fetch_next(HtableFetch *fetch);
extern void htable_fetch_peek(HtableFetch *fetch);
extern void htable_fetch_close(HtableFetch *fetch, bool cancelled);
extern void htable_fetch_get_stats(const HtableFetch *fetch, rc_scanner_stats *stats);
extern void htable_stats_add(rc_scanner_stats *total, const rc_scanner_stats *stats);

/* ---- rowget.c: rows by their keys ---- */

/*
 * A read of so many rows is short.  It leaves its blocks in the region servers' cache, as those
 * of HBase's own client do: else each one gets them from HDFS.  Long ones would push them out.
 */
#define HTABLE_SHORT_READ	1000

typedef struct HtableGet
{
	HtableConnection *connection;
	const char *table_name;
	const rc_bytes *families;	/* none: all */
	int			nfamilies;
	const rc_bytes *qualifiers; /* with no_values only these columns, and the markers of families; none: all */
	int			nqualifiers;
	const rc_bytes *keys;		/* ascending, each once */
	int			nkeys;
	bool		raw;			/* with delete markers, and what they hide */
	int			max_versions;	/* 0: 1 */
	bool		no_values;
	bool		references;		/* as in rc_read */
	bool		cache_blocks;	/* also where the keys are many */
	bool	   *denied;			/* is set if the HBase user may not read; NULL: that is an error */
	const HtableTableOptions *options;	/* how much is read at a time */

	/* Takes each row that is there, with the place of its key. */
	void		(*take) (void *ctx, int place, const rc_row *row);
	void	   *ctx;
} HtableGet;

/* Adds what it costs to *total.  Uses up the current memory context. */
extern void htable_rows_get(const HtableGet *get, rc_scanner_stats *total);

/* ---- keycut.c: keys that cut a range into parts of about the same size ---- */

extern int	htable_keycut(rc_bytes lower, rc_bytes upper, int n, rc_bytes *cuts);

/* ---- snapshot_index.c: how much a snapshot has of a range, and where ---- */

typedef struct HtableSurvey
{
	rc_weight	weight;
	HtableBytes *keys;			/* ascending, with as many cells between them; some may be equal, or the range's ends */
	int			nkeys;			/* the parts that were wanted and one more, which is the last row; 0: there are no cells */
} HtableSurvey;

/* Looks into so many regions at most, and takes the others to be like them.  Errors: those of files. */
extern HtableSurvey htable_survey(HtableConnection *connection, const HtableMapping *mapping, const HtableRange *range,
								  int most_regions, int parts);

/* ---- pieces.c: ranges cut into pieces that several processes can share ---- */

extern HtableRangeSet *htable_pieces_make(HtableConnection *connection,
										  const HtableMapping *mapping,
										  const HtableRangeSet *ranges, int wanted, int of_each);

/* ---- counters.c: what a scan took in all its processes ---- */

typedef struct HtableCounters
{
	rc_scanner_stats stats;
	uint64		kept_rows;
} HtableCounters;

/* Of this process, and of workers that have ended. */
extern HtableCounters htable_counters_get(ForeignScanState *node);

/* When a scan ends that is instrumented: a worker leaves its own to the leader. */
extern void htable_counters_end(ForeignScanState *node);

/* ---- scan_node.c: begin / iterate / rescan / end ---- */

/* One column to decode, in the order in which HBase sends cells. */
typedef struct HtableWanted
{
	HtableColumn *column;
	int			index;			/* attnum - 1; -1: not decoded */
	rc_bytes	name;			/* of a cell: family and qualifier side by side, as in rc_cell */
	size_t		family_len;
} HtableWanted;

/* Scans of one Append that run at a time. */
#define HTABLE_ASYNC_SCANS	8

typedef struct HtableScan
{
	/* what the plan says */
	HtableMapping *mapping;
	List	   *private;		/* NIL: none, ANALYZE reads */
	List	   *exprs;			/* ExprStates of the right sides */
	Oid		   *expr_types;

	Bitmapset  *attnos;			/* columns to decode */
	HtableWanted *wanted;		/* cells to decode, sorted by family and qualifier */
	int			nwanted;
	HtableWanted *maps;
	int			nmaps;
	bool	   *want_part;		/* by part of the key: decode it */
	bool		want_key;		/* keys are looked at */
	bool		want_timestamp;
	bool		want_as_of;

	/* running */
	HtableFetch fetch;
	bool		begun;
	bool		ended;			/* this (re)scan has had all its rows */
	MemoryContext range_context;	/* ranges and read of the current (re)scan */
	HtableRangeSet *ranges;		/* unless processes share them */
	int			nranges;		/* of this (re)scan; -1: not known yet */
	int64		time_from;		/* cells from this time on, ms */
	HtableAsOf	as_of;
	const rc_row *row;			/* current row, NULL at the end */

	/* with option row_ttl, the current row without what is not of it */
	rc_row		live;
	rc_cell    *live_cells;
	size_t		max_live_cells;
	int64		live_since;		/* older cells are an earlier row's; 0: there are none */

	/* singlecell.c: the cell of the current row that was looked into last, NULL for none */
	const uint8_t *opened;
	rc_phoenix_row open_cell;

	/* shape versions: the current row's cells by timestamp, newest first */
	struct HtableVersion *versions;
	int			nversions;
	int			max_versions;	/* allocated */
	int			next_version;

	/* shape cells */
	size_t		next_cell;		/* of the current row */
	const HtableTest *cell_test;	/* The cells of this (re)scan must pass it; NULL means that all do. */
	Datum		type_words[5];	/* texts of ':type', made when first met; 0: not yet */

	/* bad cells and keys let pass by on_bad_value and on_bad_key */
	int64		bad_values;
	int64		bad_keys;

	/* who wants to know of each, and why (NULL: members of a map); NULL: nobody */
	void		(*note_bad) (void *arg, const HtableColumn *column, const HtableBadValue *bad);
	void	   *note_arg;
	bool		in_row;			/* errors from now on are about the current row */
	const HtableColumn *decoding;	/* ... and this column */
	Bitmapset  *unreadable;		/* errors must not show the values of these columns, */
	bool		withholds_key;	/* ... or the row key */

	bool		full_scan_warned;
	bool		watches_mob;	/* it relies on what mob_check.c asked for */

	/* open_scans.c */
	const EState *estate;		/* of the statement */
	dlist_node	open_scans;
	bool		listed;
	bool		told_of_insert;

	/* rows that the statement changes; NULL: it only reads them */
	HtableTargetRel *target;
	HtableRowStore *store;
	HtableDirect *direct;
	HtableSieve *sieve;			/* NULL: all rows are read whole */

	/* by several processes */
	HtableShared *shared;		/* NULL: this one reads alone */
	HtableClaims *claims;
	HtableCounters of_workers;

	HtableOverlay *overlay;		/* NULL: no changes of the table wait */
	HtableLookup *lookup;		/* NULL: it reads for one row of a join at a time, or there is none */
	HtableSpool *spool;			/* NULL: it has not run twice, or keeps no rows */
	uint64		kept_rows;		/* ... so many, for EXPLAIN */
	TimestampTz waits_since;	/* ... for the next row of HBase; 0: not noted */
	Oid			userid;			/* who reads */
	ExecRowMark *mark;			/* of FOR UPDATE, SHARE and so on; NULL: there is none */
	ExecAuxRowMark *copy_mark;	/* of the row that EvalPlanQual checks again; NULL if the scan reads HBase */
	bool		locks;			/* rows found by their keys are reserved before they are read */
	bool		all_locked;		/* ... and so were all, */
	uint64		reservation;	/* ... the first of them by this reservation */

	int			async_fd;		/* what an Append waits for, -1: none yet */
	AsyncRequest *async_running[HTABLE_ASYNC_SCANS];	/* of the first scan below an Append: those that run */
	AsyncRequest **async_place; /* where this one is among them, NULL: it does not run */
} HtableScan;

/* An item of the plan's private list. */
static inline Node *
htable_scan_private(const HtableScan *scan, HtablePrivate place)
{
	return list_nth(scan->private, place);
}

extern void htableBeginForeignScan(ForeignScanState *node, int eflags);
extern TupleTableSlot *htableIterateForeignScan(ForeignScanState *node);
extern void htableReScanForeignScan(ForeignScanState *node);
extern void htableEndForeignScan(ForeignScanState *node);

/* The next row, read for whoever asks; and the end of reading, so that the next call begins anew. */
extern TupleTableSlot *htable_scan_read(ForeignScanState *node);
extern void htable_scan_reset(HtableScan *scan);

/* With option row_ttl what is left of a row that came; else the row itself. */
extern const rc_row *htable_row_live(HtableScan *scan, const rc_row *row);

/* ---- scan_open.c: what a (re)scan asks HBase for ---- */

/* Begins to fetch for this (re)scan, unless no row can match. */
extern void htable_scan_open(ForeignScanState *node);

/*
 * What the scan would read, for who lets HBase compute of it: all but the ranges.  False:
 * it does more with the rows than to take those that HBase sends.  In the current memory
 * context.  What came of it holds when htable_mobwatch_end says so.
 */
extern bool htable_scan_describe(ForeignScanState *node, rc_read *read, HtableRangeSet **ranges);

/* test: what rows must pass besides, NULL: nothing. */
extern HtableRangeSet *htable_scan_decide(ForeignScanState *node, bool *found_by_time, const HtableTest **test);

/* ---- two_step.c: an UPDATE or DELETE finds its rows by few cells ---- */

extern HtableSieve *htable_sieve_make(ForeignScanState *node, List *planned);

/* Opens the scan's fetch for the rows of the read that pass the scan's conditions. */
extern void htable_sieve_open(HtableSieve *sieve, const rc_read *read, const HtableTest *test);

/* ---- overlay.c: changes that wait, in the rows of a scan ---- */

/*
 * Rows of these keys, ascending, as a command of the transaction sees them; without
 * cells: there is none.  In the current memory context.  pending may be NULL.
 */
extern rc_row *htable_rows_seen(HtableConnection *connection, const HtableMapping *mapping,
								const HtablePending *pending, CommandId before,
								const rc_bytes *keys, int n, rc_scanner_stats *total);

/* For a scan that begins: NULL when no changes of its table wait. */
extern HtableOverlay *htable_overlay_make(ForeignScanState *node, const HtableMapping *mapping);

/* The columns of conditions that HBase tests, to be tested here on rows that changed. */
extern List *htable_overlay_columns(const HtableOverlay *overlay, List *attnos);

/* Before the scanner is opened: finds the changed rows in its ranges, and leaves room for them in its limit. */
extern void htable_overlay_open(HtableScan *scan, rc_read *read);

/* Instead of that: the fetch gives kept rows, which have their changes already. */
extern void htable_overlay_open_kept(HtableOverlay *overlay);

/* Has the row changed, so that HBase's does not count? */
extern bool htable_overlay_hides(const HtableOverlay *overlay, rc_bytes key);

/* As htable_fetch_next, with the changes. */
extern const rc_row *htable_overlay_next(HtableScan *scan);

static inline const rc_row *
htable_scan_next_row(HtableScan *scan)
{
	return likely(scan->overlay == NULL) ? htable_fetch_next(&scan->fetch) : htable_overlay_next(scan);
}

/* Does the current row, which is in the slot, pass the conditions that HBase would have tested? */
extern bool htable_overlay_passes(HtableScan *scan, TupleTableSlot *slot);

/* ---- row_marks.c: rows that must stay as they are read until COMMIT ---- */

extern void htable_row_marks_init(void);

/* For a scan that begins.  Errors: 0A000 where nothing looks at them then. */
extern void htable_rely_begin(ForeignScanState *node, HtableScan *scan);

/* Reserves the rows of a read that are given by their keys. */
extern void htable_rely_lock(HtableScan *scan, const rc_read *read);

/* Releases the rows that a statement has reserved, but has neither changed nor returned. */
extern void htable_row_marks_release(const EState *estate);

/* That a map has no members besides these cells of a row, which must live as long as the result. */
extern rc_net_scope htable_map_scope(const HtableColumn *map, const rc_cell *cells, int ncells, int64 since);

extern RowMarkType htableGetForeignRowMarkType(RangeTblEntry *rte, LockClauseStrength strength);
extern void htableRefetchForeignRow(EState *estate, ExecRowMark *erm, Datum place, TupleTableSlot *slot, bool *updated);

/* ---- recheck.c: the copy of a row that EvalPlanQual checks again ---- */

/* For a scan that begins.  Returns its row mark if it is to give such a copy instead of reading, or NULL. */
extern ExecAuxRowMark *htable_recheck_take_mark(ForeignScanState *node);
extern TupleTableSlot *htable_recheck_next(ForeignScanState *node, const ExecAuxRowMark *mark);

/* ---- past.c: whether HBase still knows a past that is asked for ---- */

extern void htable_past_check(HtableConnection *connection, const HtableMapping *mapping,
							  const HtableAsOf *as_of);

/* ---- open_scans.c: what other statements insert while a scan is open ---- */

extern void htable_open_scans_add(HtableScan *scan);
extern void htable_open_scans_remove(HtableScan *scan);

/* The number of scans that a statement has open. */
extern int	htable_open_scans_count(const EState *estate);

/*
 * The foreign table that another statement is reading, which may still come to
 * this row, or NULL.  Said once for each scan.  Only a row that is_new cannot have
 * been read before.  Uses up the current memory context.
 */
extern const char *htable_open_scans_meet(const EState *writes, const HtableMapping *mapping,
										  rc_bytes key, bool is_new);

/* ---- mob_check.c: whether filters see all values ---- */

/* Before a (re)scan that may cost so much: marks the columns of which it is sure. */
extern void htable_mobwatch_begin(HtableScan *scan, Cost cost);

/* When it needs no more rows.  Error 40001: they may be too few. */
extern void htable_mobwatch_end(HtableScan *scan);

/* ---- claims.c: which part of a shared scan this process reads ---- */

/* The ranges of the read are what this process claims of those that all share. */
extern void htable_parallel_fill(HtableScan *scan, rc_read *read);
extern bool htable_parallel_found_by_time(const HtableScan *scan);
extern void htable_parallel_restart(HtableClaims *claims);

/* Leaves the counts of bad cells and keys to the leader, while it takes them. */
extern void htable_parallel_count_bad(HtableScan *scan);

/* ---- parallel.c: one scan by several processes ---- */

extern bool htableIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel,
											RangeTblEntry *rte);
extern Size htableEstimateDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt);
extern void htableInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt,
										   void *coordinate);
extern void htableReInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt,
											 void *coordinate);
extern void htableInitializeWorkerForeignScan(ForeignScanState *node, shm_toc *toc,
											  void *coordinate);
extern void htableShutdownForeignScan(ForeignScanState *node);

/* ---- async.c: scans below an asynchronous Append ---- */

extern void htableForeignAsyncRequest(AsyncRequest *areq);
extern void htableForeignAsyncConfigureWait(AsyncRequest *areq);
extern void htableForeignAsyncNotify(AsyncRequest *areq);

/* Is a foreign table with these callbacks one of htable_fdw? */
static inline bool
htable_is_ours(const FdwRoutine *routine)
{
	return routine->ForeignAsyncNotify == htableForeignAsyncNotify;
}

/* Is the relation a foreign table of htable_fdw? */
static inline bool
htable_has_relation(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE && htable_is_ours(GetFdwRoutineByRelId(relid));
}

/* The parts of the row key that a scan with these conditions decodes even if the query does not show them. */
extern Bitmapset *htable_scan_checked_parts(const HtableMapping *mapping, List *key_conds);

/* For analyze.c too: the columns to decode; CONTEXT of errors; WARNINGs of what was let pass. */
extern void htable_scan_choose_columns(HtableScan *scan, List *attnos);
extern void htable_scan_decode_context(void *arg);

/* Calls a function that decodes rows.  Its errors get that CONTEXT, and show nothing that the role may not read. */
extern bool htable_scan_decode(HtableScan *scan, bool (*decode) (HtableScan *, TupleTableSlot *), TupleTableSlot *slot);
extern void htable_scan_report_bad(HtableScan *scan);

/* ---- shape_row.c, shape_versions.c, shape_cells.c: cells -> slots ---- */

/*
 * Decodes the current row into the slot's values.  False: the key does not
 * decode and on_bad_key says to leave the row out.
 */
extern bool htable_shape_row_store(HtableScan *scan, TupleTableSlot *slot);

/* Takes in a new current row; then one slot per timestamp until false. */
extern void htable_shape_versions_load(HtableScan *scan);
extern bool htable_shape_versions_store(HtableScan *scan, TupleTableSlot *slot);

/* Takes in a new current row; then one slot per cell until false. */
extern void htable_shape_cells_load(HtableScan *scan);
extern bool htable_shape_cells_store(HtableScan *scan, TupleTableSlot *slot);

/* The values of the key columns; false: the key does not decode, and the row is left out. */
extern bool htable_shape_decode_key(HtableScan *scan, TupleTableSlot *slot);

/* ---- explain.c ---- */

/* Appends "family:qualifier" to a list. */
extern void htable_explain_column(StringInfo out, rc_bytes family, rc_bytes qualifier);
extern void htableExplainForeignScan(ForeignScanState *node, ExplainState *es);

/* The conditions that HBase keeps. */
extern void htable_explain_pushed(ForeignScanState *node, ExplainState *es);

#endif							/* HTABLE_SCAN_H */
