/*
 * scan_plan.h
 *		The plan of a scan of an HBase table, as a struct.
 *
 * PostgreSQL copies and serializes plans, so the planner (read/plan) packs its decisions into ForeignScan.fdw_private
 * as lists of nodes, none of which depends on the role.  A scan unpacks them once, when it begins, and then reads only
 * the struct.  Conditions remain the trees that core/pushdown interprets, and the target remains the list that a
 * ModifyTable also has.
 */
#ifndef HTABLE_SCAN_PLAN_H
#define HTABLE_SCAN_PLAN_H

#include "fdw/core/pushdown/pushdown.h"

#include "nodes/plannodes.h"

/* ---- the unpacked plan ---- */

/* The positions of LIMIT and OFFSET in fdw_exprs; -1 for one that the query lacks. */
typedef struct HtablePlannedLimit
{
	int			count_expr;
	int			offset_expr;
} HtablePlannedLimit;

/* An UPDATE that sets one column without scanning the rows (write/modify/direct.h). */
typedef struct HtablePlannedDirect
{
	AttrNumber	attno;			/* The updated column. */
	int			sign;			/* 1 for SET n = n + k, -1 for n - k, 0 for SET c = value. */
	int			value_expr;		/* Position in fdw_exprs of the increment or the new value. */
	bool		sets_tag;		/* The rows count for the command tag (canSetTag). */
} HtablePlannedDirect;

/* Estimates for caching the rows across rescans (spool.c). */
typedef struct HtablePlannedSpool
{
	Cost		run_cost;		/* Cost of fetching the rows from HBase for one rescan. */
	Cost		copy_cost;		/* Cost of fetching and caching the rows for all rescans at once. */
	double		bytes;			/* Size of the cached rows. */
	double		rows_read;		/* Rows that HBase examines to fill the cache. */
} HtablePlannedSpool;

/* A cheap first read that only finds the keys of matching rows (two_step.c). */
typedef struct HtablePlannedPrefilter
{
	HtableMarkerRule marker_rule;
	List	   *attnos;			/* IntList: the columns to decode. */
} HtablePlannedPrefilter;

/* Estimates for finding keys by time (time_window.c).  They count HBase's rows, not SQL rows. */
typedef struct HtablePlannedTimeSearch
{
	int			keys_in_ranges;
	int			recent_keys;	/* Those of them that meet the lower bound on the timestamp. */
	int			filtered_keys;	/* Those of them that pass the filter, whatever their timestamp. */
	bool		knows_size;		/* False if the table's size is only a default. */
} HtablePlannedTimeSearch;

/* A skip scan (skip.c). */
typedef struct HtablePlannedSkip
{
	List	   *conds;			/* Further conditions on the row key, whose clauses are also checked locally. */
	List	   *probed_parts;	/* IntList, possibly empty: the key parts whose distinct values the scan probes for. */
	int			max_probes;		/* Maximum number of distinct values that are worth probing for. */
} HtablePlannedSkip;

/* A scan whose ranges are read piecewise, for DISTINCT or for the order of signed key parts (seek.c). */
typedef struct HtablePlannedSeek
{
	List	   *signed_parts;	/* IntList: the signed key parts that are read in the order of their values. */
	int			promised_parts; /* Number of signed key parts that the plan's sort order relies on. */
	int			distinct_parts; /* Number of leading key parts that form a DISTINCT group, or 0. */
	bool		is_ordered;		/* The plan relies on the direction of the scan. */
	int			trial_seeks;	/* Number of seeks after which the size of groups is tested, or -1. */
	int			max_reads;		/* Number of reads after which skipping of groups stops. */
	bool		both_ends;		/* A forward pass over the groups precedes the reversed one. */
	bool		with_ties;		/* Ties with a group's last needed row in the next key part are needed. */
	int			max_group_limit;	/* If more rows of each group are needed, all rows are read. */
	int			rows;			/* Estimated rows in the key ranges. */
	const HtablePlannedLimit *group_limit;	/* The rows needed of each group; NULL for one row. */
} HtablePlannedSeek;

/* A search in one secondary index, or in several for an OR (index_stage.c). */
typedef struct HtablePlannedIndexSearch
{
	const char *name;			/* Empty for an arm that searches the table's row key. */
	Oid			relid;			/* This and the next two are the fields of HtableIndex at plan time. */
	uint64		fingerprint;
	List	   *layout;
	List	   *conds;			/* The pushed-down conditions on the index's row key. */
	int			first_expr;		/* Position in fdw_exprs at which the operands of these conditions begin. */
	bool		is_fixed;		/* Each indexed cell has one value, so a matching row has one possible entry. */
	/* The searches that replace this one for an OR; see HtableIndexUse.arms. */
	const struct HtablePlannedIndexSearch *arms;
	int			narms;
} HtablePlannedIndexSearch;

/* The secondary index that supplies a scan's row keys, and the other ways to its rows (index_stage.c). */
typedef struct HtablePlannedIndex
{
	HtablePlannedIndexSearch search;
	int			expected_entries;	/* Number of entries up to which the planner's choice stands. */
	int			max_entries;	/* Number of entries beyond which a table scan is cheaper; 0 if unknown. */
	int			slice_rows;		/* For a page, the rows of the first slice of the table; otherwise 0. */
	bool		slice_is_first; /* That slice is read before the index. */
	const HtablePlannedIndexSearch *alternatives;	/* The other indexes that the quals narrow. */
	int			nalternatives;
} HtablePlannedIndex;

/* Sort keys, in the form that tuplesort_begin_heap takes. */
typedef struct HtablePlannedSortKeys
{
	int			n;
	AttrNumber *columns;
	Oid		   *operators;
	Oid		   *collations;
	bool	   *nulls_first;
} HtablePlannedSortKeys;

/* The reading of a secondary index in batches (index_batches.c).  Without an order, only `limit` matters. */
typedef struct HtablePlannedBatches
{
	int			fixed_parts;	/* Number of the index's key parts that precede the first sort key. */
	int			sorted_parts;	/* Number of its key parts up to and including the last sort key. */
	bool		has_all_sort_keys;	/* These parts include all of the query's sort keys. */
	bool		reversed;		/* The index is read backward. */
	/*
	 * Values of the first sort key that begin with a lower byte belong after all others, in a forward read.  That puts
	 * negative numbers in two's complement first, or Phoenix's NULL last.
	 */
	int			wrap_byte;
	bool		merges;			/* The fixed parts may have several values, each with its own order. */
	HtablePlannedSortKeys sort_keys;
	bool		tests_quals;	/* The scan's quals may be tested before the sort, too. */
	bool		is_bounded;		/* The query takes at most LIMIT rows that pass the scan's quals. */
	const HtablePlannedLimit *limit;	/* Gives the size of the first batch; may be NULL. */
} HtablePlannedBatches;

/* Why a join may not need all matches of its outer rows. */
typedef enum HtableEarlyStop
{
	HTABLE_STOP_NEVER,
	HTABLE_STOP_AT_LIMIT,		/* The query may end after the matches of the first outer rows. */
	HTABLE_STOP_AT_MATCH		/* A semi-join or anti-join needs one match of each outer row. */
} HtableEarlyStop;

/* The inner scan of a lookup join (lookup.c). */
typedef struct HtablePlannedLookup
{
	int			param;			/* ID of the executor parameter that points to the batch of outer rows. */
	int			first_value;	/* Index of this scan's first operand among an outer row's values. */
	List	   *expr_indexes;	/* IntList: for each operand that an outer row supplies, its position in fdw_exprs. */
	HtableEarlyStop early_stop;
} HtablePlannedLookup;

/* The Lists and strings belong to the ForeignScan, which may be cached, and must not be modified. */
typedef struct HtableScanPlan
{
	/* Lists of ANDed conditions. */
	List	   *key_conds;		/* On the row key. */
	List	   *key_filter;		/* Those on the row key that become a filter instead of key ranges. */
	List	   *time_conds;		/* On the timestamp column. */
	List	   *time_end_conds; /* Those on the timestamp column that are only upper bounds. */
	List	   *cell_conds;
	List	   *as_of_conds;
	int			nunsent_conds;	/* Number of trailing cell_conds that are not sent as a filter. */
	List	   *unsent_quals;	/* IntList: the positions of their clauses in fdw_recheck_quals. */

	/* What is read. */
	List	   *attnos;			/* IntList: the columns to decode. */
	HtableMarkerRule marker_rule;	/* What is read to detect that a row exists. */
	AttrNumber	marker_attno;	/* The NOT NULL column that is read for that; 0 for row_marker. */
	List	   *map_keys;		/* The map keys that the query uses, from htable_mapuse_find. */
	List	   *map_members;	/* Result of htable_map_members. */

	/* Estimates. */
	int			row_bytes;		/* Size of a row in the families that are read. */
	int			short_read_rows;	/* Rows in the ranges, or 0 if they are more than HTABLE_SHORT_READ. */
	int			replan_rows;	/* Rows in the table beyond which the plan is outdated; 0 if it never is. */

	bool		reversed;		/* The scan runs in descending key order. */
	bool		takes_all_rows; /* The query is expected to fetch all rows of the scan. */
	bool		any_order;		/* The query accepts the rows in any order. */
	bool		merges_buckets; /* The salt buckets are merged, to return rows in unsalted key order. */
	bool		lists_keys;		/* The conditions specify whole row keys, rather than ranges. */
	bool		changes_most_blocks;	/* The statement is expected to change a row in most blocks that it reads. */
	bool		is_locked;		/* FOR UPDATE, FOR SHARE or another locking clause names the relation. */

	/* For rows that are changed or locked.  Otherwise the lists are NIL, and the operation is CMD_UNKNOWN. */
	List	   *target;			/* The cells to save of each row, for htable_target_make. */
	CmdType		target_operation;	/* CMD_SELECT if the rows are only locked. */
	List	   *compared_attnos;	/* IntList: the columns that a write compares, or that a lock reads. */
	List	   *unread_attnos;	/* The columns that may have bad values, from htable_unread_columns. */

	/* Explanations for EXPLAIN and for messages. */
	List	   *pushed_reasons; /* A String for each of fdw_recheck_quals. */
	List	   *local_reasons;	/* A String for each of plan.qual. */
	/* Why a key part is not computed from the cells by which the query searches, or NULL. */
	const char *why_underived;

	/* Each of these is NULL unless it applies. */
	const HtablePlannedLimit *limit;
	const HtablePlannedDirect *direct;
	const HtablePlannedSpool *spool;
	const HtablePlannedPrefilter *prefilter;
	const HtablePlannedTimeSearch *time_search;
	const HtablePlannedSkip *skip;
	const HtablePlannedSeek *seek;
	const HtablePlannedIndex *index;
	const HtablePlannedBatches *index_batches;
	const HtablePlannedLookup *lookup;
} HtableScanPlan;

/* Fills *plan from the scan of an HBase table.  Optional parts are allocated in the current memory context. */
extern void htable_scan_plan_unpack(HtableScanPlan *plan, const ForeignScan *scan);

/* Turns the private list of a finished plan into that of a direct UPDATE, which has no target. */
extern void htable_scan_plan_set_direct(ForeignScan *scan, const HtablePlannedDirect *direct);

/* ---- the packed plan, for the planner ---- */

/*
 * These are the positions in fdw_private and in the Lists that it contains.  Unless a comment says otherwise, an item
 * stands for one field of the structs above: a number is an Integer, a bool a Boolean, and a string a String.  An
 * absent item is NULL.
 */
typedef enum HtableFdwPrivateIndex
{
	HTABLE_PRIVATE_KEY_CONDS,
	HTABLE_PRIVATE_KEY_FILTER,
	HTABLE_PRIVATE_TIME_CONDS,
	HTABLE_PRIVATE_TIME_END_CONDS,
	HTABLE_PRIVATE_CELL_CONDS,
	HTABLE_PRIVATE_AS_OF_CONDS,
	HTABLE_PRIVATE_UNSENT,		/* List of nunsent_conds and unsent_quals. */
	HTABLE_PRIVATE_ATTNOS,
	HTABLE_PRIVATE_MARKER,
	HTABLE_PRIVATE_MARKER_ATTNO,
	HTABLE_PRIVATE_LIMIT,		/* IntList of count_expr and offset_expr. */
	HTABLE_PRIVATE_PUSHED_REASONS,
	HTABLE_PRIVATE_LOCAL_REASONS,
	HTABLE_PRIVATE_MAP_KEYS,
	HTABLE_PRIVATE_MAP_MEMBERS,
	HTABLE_PRIVATE_ROW_BYTES,
	HTABLE_PRIVATE_SHORT,
	HTABLE_PRIVATE_REVERSED,
	HTABLE_PRIVATE_WHOLE,
	HTABLE_PRIVATE_ANY_ORDER,
	HTABLE_PRIVATE_MERGED,
	HTABLE_PRIVATE_POINTS,
	HTABLE_PRIVATE_REWRITES,
	HTABLE_PRIVATE_LOCKED,
	HTABLE_PRIVATE_TARGET,		/* Result of htable_target_plan. */
	HTABLE_PRIVATE_UNREAD,
	HTABLE_PRIVATE_DIRECT,		/* Set by htable_scan_plan_set_direct. */
	HTABLE_PRIVATE_SPOOL,		/* List of float8 Consts by HtableSpoolEstimate. */
	HTABLE_PRIVATE_PREFILTER,	/* List of marker_rule and attnos. */
	HTABLE_PRIVATE_SEARCH,		/* IntList by HtableSearchPlanItem. */
	HTABLE_PRIVATE_SKIP,		/* List by HtableSkipPrivate. */
	HTABLE_PRIVATE_SEEK,		/* List by HtableSeekPlanItem. */
	HTABLE_PRIVATE_INDEX,		/* List by HtableIndexPlanItem. */
	HTABLE_PRIVATE_INDEX_BATCHES,	/* List by HtableIndexBatchesPlanItem. */
	HTABLE_PRIVATE_UNDERIVED,
	HTABLE_PRIVATE_REPLAN_ROWS,
	HTABLE_PRIVATE_LOOKUP		/* List by HtableLookupJoinPlanItem. */
} HtableFdwPrivateIndex;

#define HTABLE_PRIVATES		(HTABLE_PRIVATE_LOOKUP + 1)

typedef enum HtableSpoolEstimate
{
	HTABLE_SPOOL_RUN_COST,
	HTABLE_SPOOL_COPY_COST,
	HTABLE_SPOOL_BYTES,
	HTABLE_SPOOL_ROWS_READ
} HtableSpoolEstimate;

typedef enum HtableSearchPlanItem
{
	HTABLE_SEARCH_KEYS_IN_RANGES,
	HTABLE_SEARCH_RECENT_KEYS,
	HTABLE_SEARCH_FILTERED_KEYS,
	HTABLE_SEARCH_KNOWS_SIZE
} HtableSearchPlanItem;

typedef enum HtableSkipPrivate
{
	HTABLE_SKIP_CONDS,
	HTABLE_SKIP_LEVELS,
	HTABLE_SKIP_BUDGET
} HtableSkipPrivate;

typedef enum HtableSeekPlanItem
{
	HTABLE_SEEK_SIGNED,
	HTABLE_SEEK_PROMISED,
	HTABLE_SEEK_DISTINCT,
	HTABLE_SEEK_IS_ORDERED,
	HTABLE_SEEK_TRIAL,
	HTABLE_SEEK_BUDGET,
	HTABLE_SEEK_BOTH_ENDS,
	HTABLE_SEEK_WITH_TIES,
	HTABLE_SEEK_MAX_COUNT,
	HTABLE_SEEK_ROWS,
	HTABLE_SEEK_COUNT			/* IntList like HTABLE_PRIVATE_LIMIT. */
} HtableSeekPlanItem;

typedef enum HtableIndexPlanItem
{
	HTABLE_INDEX_NAME,
	HTABLE_INDEX_IDENTITY,		/* IntList: relid, and the upper and lower half of the fingerprint. */
	HTABLE_INDEX_LAYOUT,
	HTABLE_INDEX_CONDS,
	HTABLE_INDEX_FIRST_EXPR,
	HTABLE_INDEX_IS_FIXED,
	HTABLE_INDEX_ARMS,			/* List of Lists like this one. */

	/* The members of HTABLE_INDEX_ARMS and HTABLE_INDEX_ALTERNATIVES lack the following items. */
	HTABLE_INDEX_EXPECTED_ENTRIES,
	HTABLE_INDEX_MAX_ENTRIES,
	HTABLE_INDEX_SLICE_ROWS,
	HTABLE_INDEX_SLICE_IS_FIRST,
	HTABLE_INDEX_ALTERNATIVES	/* List of Lists like this one. */
} HtableIndexPlanItem;

typedef enum HtableIndexBatchesPlanItem
{
	HTABLE_BATCHES_FIXED_PARTS,
	HTABLE_BATCHES_SORTED_PARTS,
	HTABLE_BATCHES_ALL_SORT_KEYS,
	HTABLE_BATCHES_REVERSED,
	HTABLE_BATCHES_WRAP_BYTE,
	HTABLE_BATCHES_MERGES,
	HTABLE_BATCHES_SORT_KEYS,	/* An OidList for each sort key: column number, operator, collation, NULLS FIRST. */
	HTABLE_BATCHES_TESTS_QUALS,
	HTABLE_BATCHES_IS_BOUNDED,
	HTABLE_BATCHES_LIMIT		/* IntList like HTABLE_PRIVATE_LIMIT. */
} HtableIndexBatchesPlanItem;

typedef enum HtableLookupJoinPlanItem
{
	HTABLE_LOOKUP_PARAM,
	HTABLE_LOOKUP_FIRST,
	HTABLE_LOOKUP_EXPR_INDEXES,
	HTABLE_LOOKUP_EARLY_STOP
} HtableLookupJoinPlanItem;

#endif							/* HTABLE_SCAN_PLAN_H */
