/*
 * scan_open.c
 *		What a (re)scan asks HBase for: the plan's conditions with the values that their
 *		right sides have this time.
 */
#include "lookup.h"
#include "spool.h"
#include "target.h"

#include "executor/executor.h"
#include "utils/float.h"

/* Answers of scans that share their memory have at least so many bytes: one block of HBase's files. */
#define LEAST_SHARED_ANSWER	(64 * 1024)

static HtableValues
evaluate_exprs(ForeignScanState *node, HtableScan *scan)
{
	ExprContext *econtext = node->ss.ps.ps_ExprContext;
	HtableValues values;
	ListCell   *lc;
	int			i = 0;

	values.n = list_length(scan->exprs);
	values.values = palloc(sizeof(Datum) * Max(values.n, 1));
	values.nulls = palloc(sizeof(bool) * Max(values.n, 1));
	values.types = scan->expr_types;
	foreach(lc, scan->exprs)
	{
		values.values[i] = ExecEvalExpr((ExprState *) lfirst(lc), econtext, &values.nulls[i]);
		i++;
	}
	return values;
}

/* LIMIT + OFFSET in rows; 0: none (NULL counts as none), -1: no row is wanted. */
static int64
limit_of(HtableScan *scan, const HtableValues *values)
{
	List	   *places = (List *) htable_scan_private(scan, HTABLE_PRIVATE_LIMIT);
	int64		sum = 0;

	if (places == NIL)
		return 0;
	for (int i = 0; i < 2; i++)
	{
		int			place = list_nth_int(places, i);
		int64		value;

		if (place < 0 || (i == 1 && values->nulls[place]))
			continue;
		if (values->nulls[place])
			return 0;
		value = DatumGetInt64(values->values[place]);
		if (value < 0 || sum > PG_INT64_MAX - value)
			return 0;			/* the Limit node raises its error, or never ends */
		if (i == 0 && value == 0)
			return -1;
		sum += value;
	}
	return sum;
}

/* A limit ends a scan early unless a filter leaves rows out. */
static void
guard_full_scan(HtableScan *scan, const HtableRangeSet *ranges, int64 limit, bool filtered)
{
	HtableMapping *mapping = scan->mapping;
	bool		refuse = mapping->options->full_scan == HTABLE_FULL_SCAN_ERROR;

	if (mapping->options->full_scan == HTABLE_FULL_SCAN_ALLOW || (limit > 0 && !filtered) ||
		scan->full_scan_warned || !htable_pushdown_is_all(ranges, mapping))
		return;
	scan->full_scan_warned = true;
	ereport(refuse ? ERROR : WARNING,
			(errcode(refuse ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_WARNING),
			 errmsg(refuse ? "full scan of HBase table \"%s\" is not allowed"
					: "full scan of HBase table \"%s\"", mapping->table_name),
			 mapping->nkeys == 0 ? 0
			 : errhint("Restrict key column \"%s\" of foreign table \"%s\", or change the option \"full_scan\".",
					   mapping->keys[0].column->name, mapping->relname)));
}

/*
 * A Merge Append keeps the scans of all partitions open.  So each scan beyond those of an asynchronous
 * Append gets a smaller share, and all of them together take about as much memory again.
 */
static void
share_memory(const HtableScan *scan, rc_read *read)
{
	double		ratio = (double) HTABLE_ASYNC_SCANS / (htable_open_scans_count(scan->estate) + 1);

	if (ratio >= 1)
		return;
	read->scan_window = (size_t) (read->scan_window * ratio * ratio);
	read->fetch_bytes = (size_t) Max(htable_session_options(scan->fetch.connection)->fetch_bytes * ratio * ratio, LEAST_SHARED_ANSWER);
}

/*
 * Everything of the read but its ranges and limit; `test`: what rows must pass.
 * True: it names families that the table may lack (shape cells).
 */
static bool
fill_read(HtableScan *scan, const HtableTest *test, rc_read *read)
{
	HtableMapping *mapping = scan->mapping;
	HtableMarkerRule rule = intVal(htable_scan_private(scan, HTABLE_PRIVATE_MARKER));

	read->table.data = (const uint8_t *) mapping->table_name;
	read->table.len = strlen(mapping->table_name);
	read->time_from = scan->time_from;
	read->time_to = scan->as_of.time_to;
	read->max_versions = mapping->max_versions;
	read->raw = mapping->options->raw;
	read->cache_blocks = mapping->options->cache_blocks;
	read->scan_window = htable_enable_overlap ? mapping->options->scan_window : 0;
	share_memory(scan, read);
	read->scan_concurrency = mapping->options->scan_concurrency;
	read->whole = boolVal(htable_scan_private(scan, HTABLE_PRIVATE_WHOLE));
	read->any_order = boolVal(htable_scan_private(scan, HTABLE_PRIVATE_ANY_ORDER));
	read->filter_ranges = htable_enable_range_filter;
	read->reversed = boolVal(htable_scan_private(scan, HTABLE_PRIVATE_REVERSED));
	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		return htable_columnset_fill_cells(read, mapping, scan->attnos, test, true,
										   htable_session_host(scan->fetch.connection));
	/* conditions that are tested here need columns that the plan does not read */
	if (unlikely(scan->overlay != NULL))
		rule = HTABLE_MARKER_FAMILIES;
	htable_columnset_fill(read, mapping, rule, scan->attnos,
						  intVal(htable_scan_private(scan, HTABLE_PRIVATE_MARKER_ATTNO)), test,
						  htable_session_host(scan->fetch.connection));
	return false;
}

/*
 * Shape cells: what is read when the table lacks a family that a condition
 * names.  That is no error but a condition that is never true: one family
 * leaves nothing; of several, the filter chooses those that are there.
 */
static const rc_read *
read_without_names(HtableScan *scan, const HtableTest *test, const rc_read *named)
{
	rc_read    *read = palloc(sizeof(rc_read));
	bool		one = true;

	*read = *named;
	for (size_t i = 1; i < named->ncolumns; i++)
		one = one && htable_bytes_compare(named->columns[i].family, named->columns[0].family) == 0;
	if (one)
	{
		read->nranges = 0;
		read->more_ranges = NULL;
	}
	else
	{
		htable_columnset_fill_cells(read, scan->mapping, scan->attnos, test, false,
									htable_session_host(scan->fetch.connection));
		htable_releases_fit_read(scan->fetch.connection, scan->mapping->table_name, read);
	}
	return read;
}

/* Is the time range about rows, not cells?  Single keys need not be found: their rows are read and tested here. */
static bool
found_by_time(const HtableScan *scan, const HtableRangeSet *ranges)
{
	return scan->mapping->options->shape == HTABLE_SHAPE_ROW && scan->time_from > 0 &&
		!htable_ranges_are_points(ranges);
}

/* What the values of a (re)scan make of the plan, without the ranges. */
typedef struct ReadValues
{
	HtableValues values;
	int64		limit;
	HtableTest *test;			/* what rows must pass, NULL: nothing */
	HtableTest *sent;			/* ... the part of it that HBase tests */
	bool		nothing;		/* no row can match */
	bool		to_keep;		/* all rows are taken, whatever the query wants */
} ReadValues;

/* The conditions on cells that are worth a filter. */
static List *
sent_conds(const HtableScan *scan)
{
	List	   *conds = (List *) htable_scan_private(scan, HTABLE_PRIVATE_CELL_CONDS);
	const List *unsent = (List *) htable_scan_private(scan, HTABLE_PRIVATE_UNSENT);

	return unsent == NIL ? conds : list_copy_head(conds, list_length(conds) - linitial_int(unsent));
}

/* In the current memory context. */
static ReadValues
evaluate(ForeignScanState *node, HtableScan *scan)
{
	List	   *time_conds = (List *) htable_scan_private(scan, HTABLE_PRIVATE_TIME_CONDS);
	List	   *cell_conds = (List *) htable_scan_private(scan, HTABLE_PRIVATE_CELL_CONDS);
	List	   *as_of_conds = (List *) htable_scan_private(scan, HTABLE_PRIVATE_AS_OF_CONDS);
	ReadValues	found = {.to_keep = false};

	found.values = evaluate_exprs(node, scan);
	found.limit = limit_of(scan, &found.values);
	found.test = htable_filterplan_make(cell_conds, scan->mapping, &found.values, &found.nothing);
	found.sent = found.test;
	if (htable_scan_private(scan, HTABLE_PRIVATE_UNSENT) != NULL && !found.nothing)
		found.sent = htable_filterplan_make(sent_conds(scan), scan->mapping, &found.values, &found.nothing);
	found.nothing = found.nothing || found.limit < 0 ||
		!htable_pushdown_times(time_conds, scan->mapping->timestamp, &found.values,
							   &scan->time_from) ||
		!htable_asof_resolve(as_of_conds, scan->mapping, &found.values, &scan->as_of) ||
		scan->time_from >= scan->as_of.time_to;
	return found;
}

/* May this be read, and does somebody want to know of it? */
static void
check_read(HtableScan *scan, const HtableRangeSet *ranges, const ReadValues *found)
{
	bool		past = scan->as_of.time_to != PG_INT64_MAX;

	if (scan->mapping->options->raw && past)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("foreign table \"%s\" cannot be read as of a moment", scan->mapping->relname),
				 errdetail("Its option \"raw\" asks for delete markers, over which HBase takes no time range.")));
	if ((scan->target != NULL || scan->direct != NULL) && past)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg(scan->direct == NULL && scan->target->operation == CMD_SELECT ? "rows of the past of foreign table \"%s\" cannot be locked"
						: "rows of the past of foreign table \"%s\" cannot be changed", scan->mapping->relname),
				 errdetail("The statement reads the table as of a moment.")));
	htable_rights_check(scan->fetch.connection, scan->mapping, false);
	htable_past_check(scan->fetch.connection, scan->mapping, &scan->as_of);
	guard_full_scan(scan, ranges, found->limit, found->test != NULL);
}

static HtableRangeSet *
decide_ranges(HtableScan *scan, const ReadValues *found)
{
	List	   *key_conds = (List *) htable_scan_private(scan, HTABLE_PRIVATE_KEY_CONDS);
	HtableRangeSet *ranges = NULL;

	if (scan->lookup != NULL)
		ranges = htable_lookup_ranges(scan, &found->values);
	return ranges != NULL ? ranges : htable_pushdown_ranges(key_conds, scan->mapping, &found->values);
}

static bool
is_merged(const HtableScan *scan)
{
	return boolVal(htable_scan_private(scan, HTABLE_PRIVATE_MERGED));
}

/*
 * What is read of ranges of the key columns.  Where salted keys are wanted in
 * order, their buckets are merged; of single keys the order is known.
 */
static void
fill_ranges(HtableScan *scan, HtableRangeSet *set, rc_read *read)
{
	scan->nranges = htable_salt_count(scan->mapping, set);
	read->as_listed = is_merged(scan) && htable_ranges_are_points(set);
	if (read->as_listed)
		set = htable_salt_points(scan->mapping, set);
	else if (is_merged(scan))
		read->salt_buckets = scan->mapping->options->salt_buckets;
	else
		set = htable_salt_ranges(scan->mapping, set);
	read->ranges = htable_fetch_ranges(set);
	read->nranges = set->nranges;
}

/*
 * For all processes of a scan: the row keys that they read, or where buckets are
 * merged what is behind the salt; none when no row can match; whether rows are
 * found by time; and what they must pass.  In the current memory context.
 */
HtableRangeSet *
htable_scan_decide(ForeignScanState *node, bool *by_time, const HtableTest **test)
{
	HtableScan *scan = node->fdw_state;
	ReadValues	found = evaluate(node, scan);
	HtableRangeSet *ranges = found.nothing ? htable_ranges_none() : decide_ranges(scan, &found);

	*by_time = found_by_time(scan, ranges);
	*test = found.test;
	if (ranges->nranges > 0)
		check_read(scan, ranges, &found);
	return is_merged(scan) ? ranges : htable_salt_ranges(scan->mapping, ranges);
}

bool
htable_scan_describe(ForeignScanState *node, rc_read *read, HtableRangeSet **ranges)
{
	HtableScan *scan = node->fdw_state;
	ReadValues	found;

	if (scan->mapping->options->shape != HTABLE_SHAPE_ROW || scan->mapping->row_ttl > 0 || scan->overlay != NULL ||
		scan->lookup != NULL || scan->target != NULL)
		return false;
	memset(read, 0, sizeof(*read));
	htable_mobwatch_begin(scan, get_float8_infinity());
	found = evaluate(node, scan);
	*ranges = found.nothing ? htable_ranges_none() : decide_ranges(scan, &found);
	if (scan->time_from > 0 || found.limit != 0)
		return false;
	if ((*ranges)->nranges > 0)
		check_read(scan, *ranges, &found);
	*ranges = htable_salt_ranges(scan->mapping, *ranges);
	fill_read(scan, found.test, read);
	read->accept = NULL;
	return !read->raw && (found.test == NULL || htable_filterplan_is_exact(found.test));
}

/* Are the rows few, together with those of the (re)scans before? */
static bool
is_short(const HtableScan *scan, const ReadValues *found, const rc_read *read)
{
	if (scan->fetch.total.rows + read->nranges > HTABLE_SHORT_READ)
		return false;
	/* a filter may pass over any number */
	return boolVal(htable_scan_private(scan, HTABLE_PRIVATE_SHORT)) ||
		(found->limit > 0 && found->limit <= HTABLE_SHORT_READ && found->test == NULL);
}

/* Opens what is fetched from; the ranges are this scan's own, or claimed. */
static void
open_fetch(HtableScan *scan, const ReadValues *found, bool by_time)
{
	rc_read		read = {0};
	bool		named;

	/* a time range over cells would leave out older ones of the same row */
	if (scan->mapping->options->shape == HTABLE_SHAPE_ROW && !by_time)
		scan->time_from = 0;
	named = fill_read(scan, found->sent, &read);
	if (found->sent != found->test && scan->mapping->options->shape == HTABLE_SHAPE_ROW)
		htable_columnset_accept(&read, scan->mapping, found->test);
	if (scan->mapping->options->shape == HTABLE_SHAPE_CELLS)
	{
		scan->cell_test = found->test;
		/* A row whose cells are all left out must not count for the limit. */
		if (found->limit > 0)
			htable_columnset_accept(&read, scan->mapping, found->test);
	}
	read.limit = (uint64) found->limit;
	read.whole = read.whole || found->to_keep;
	if (scan->shared != NULL)
		htable_parallel_fill(scan, &read);
	else
		fill_ranges(scan, scan->ranges, &read);
	htable_releases_fit_read(scan->fetch.connection, scan->mapping->table_name, &read);
	read.cache_blocks = read.cache_blocks || is_short(scan, found, &read);
	if (scan->locks)
		htable_rely_lock(scan, &read);
	if (htable_spool_has_rows(scan->spool))
	{
		htable_spool_open(scan->spool, &read);
		return;
	}
	if (unlikely(scan->overlay != NULL))
		htable_overlay_open(scan, &read);
	if (scan->sieve != NULL)
		htable_sieve_open(scan->sieve, &read, found->sent);
	else
		htable_fetch_open(&scan->fetch, &read, by_time);
	scan->fetch.claims = scan->claims;
	if (named)
		scan->fetch.otherwise = read_without_names(scan, found->test, &read);
}

/* Reads for this (re)scan and all that follow. */
static void
keep_rows(HtableScan *scan, const ReadValues *found)
{
	List	   *conds = (List *) htable_scan_private(scan, HTABLE_PRIVATE_CELL_CONDS);
	ReadValues	all = {.values = found->values,.to_keep = true};

	/* just the first rows are no full scan, and must not become one */
	if (found->limit > 0 && found->test == NULL)
		return;
	all.test = htable_filterplan_make(htable_spool_steady(scan->spool, conds), scan->mapping, &all.values, &all.nothing);
	all.sent = htable_filterplan_make(htable_spool_steady(scan->spool, sent_conds(scan)), scan->mapping, &all.values, &all.nothing);
	open_fetch(scan, &all, found_by_time(scan, scan->ranges));
	htable_spool_fill(scan->spool);
}

void
htable_scan_open(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;
	MemoryContext caller = MemoryContextSwitchTo(scan->range_context);
	ReadValues	found;

	if (!htable_spool_has_rows(scan->spool))
		htable_mobwatch_begin(scan, node->ss.ps.plan->total_cost);
	found = evaluate(node, scan);
	scan->begun = true;
	if (scan->shared != NULL)
	{
		if (!found.nothing)
			open_fetch(scan, &found, htable_parallel_found_by_time(scan));
	}
	else
	{
		scan->ranges = decide_ranges(scan, &found);
		scan->nranges = scan->ranges->nranges;
		if (!found.nothing && scan->nranges > 0)
		{
			check_read(scan, scan->ranges, &found);
			if (htable_spool_is_due(scan->spool))
				keep_rows(scan, &found);
			open_fetch(scan, &found, found_by_time(scan, scan->ranges));
			if (!htable_spool_has_rows(scan->spool))
				htable_open_scans_add(scan);
		}
	}
	MemoryContextSwitchTo(caller);
}
