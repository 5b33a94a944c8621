/*
 * aggregate_scan.c
 *		Executes plans with pushed-down aggregates.
 *
 * The endpoint gets the same read request as the fallback scan below would send.  Validation comes last, since a
 * cell that is bad when the aggregates are computed is still bad when it is searched for.
 *
 * The fallback plan reads the rows if HBase may hide cells from any user, since the endpoint ignores permissions.
 * It also does so if a region server does not finish its part in time.
 */
#include "aggregate.h"
#include "fdw/read/statistics/statistics.h"
#include "fdw/xact/replay/replay.h"

#include "executor/executor.h"
#include "utils/builtins.h"
#include "utils/float.h"
#include "utils/fmgrprotos.h"
#include "utils/numeric.h"

/* Approximate number of rows for one call of the endpoint.  A server scans a few million rows in a second. */
#define TARGET_ROWS_PER_ENDPOINT_CALL	4000000.0

/* Bytes that one call of the endpoint may scan for each ms of rpc_timeout: a tenth of a disk's throughput. */
#define ASSUMED_SERVER_SCAN_BYTES_PER_MS	25000.0

/* For bounded ranges with at most this many rows, asking for region sizes would cost more than the aggregate. */
#define FETCH_REGION_SIZES_ABOVE_ROWS	100000.0

/* Time limit for asking whether HBase has access control, which only decides between pushdown and fallback. */
#define ACL_PROBE_TIMEOUT_MS	1000

/* Maximum number of key ranges for pushdown.  With more, the fallback plan reads the rows. */
#define MAX_AGGREGATE_KEY_RANGES	1000

/* One aggregate, combined from the partial results for the pieces of a table. */
typedef struct AggregateResult
{
	/* `kind` and `column` identify the aggregate. */
	rc_aggregate_kind kind;
	const HtableColumn *column;	/* NULL for an aggregate of rows. */

	int64		npartials;		/* Number of partial results received. */
	int64		least;
	int64		greatest;
	int64		high;			/* The sum of the partial results is high * 2^32 + low. */
	int64		low;
} AggregateResult;

/* The aggregate for one entry of fdw_scan_tlist. */
typedef struct PlannedAggregate
{
	HtableAggregateKind kind;
	int			attnum;			/* 0 for an aggregate of rows. */
} PlannedAggregate;

typedef struct AggregateScanState
{
	PlannedAggregate *planned;
	int			nplanned;
	HtableScanDesc *desc;		/* Descriptor of the fallback scan below. */
	bool		used_fallback;	/* The fallback plan has produced the result. */
	bool		done;
	rc_scanner_stats stats;

	/* The following fields are valid during one execution. */
	rc_read		read;
	bool		filters;		/* The read has a filter, so it may scan more rows than the plan estimates. */
	bool		checks_mob;		/* The read's filter relies on mob_check.c. */
	const char *key_pattern;	/* Pattern of the row keys that decode; NULL if the scan decodes no key. */
	rc_aggregate *running;
	List	   *results;		/* AggregateResults that HBase has returned so far. */
} AggregateScanState;

static const char *const aggregate_names[] = {"count", "count", "min", "max", "sum", "avg"};

/* ---- one request to the endpoint ---- */

static void
add_partial_result(void *ctx, int64_t value)
{
	AggregateResult *result = ctx;

	if (result->npartials == 0)
		result->least = result->greatest = value;
	result->least = Min(result->least, value);
	result->greatest = Max(result->greatest, value);
	result->high += value >> 32;
	result->low += value & 0xFFFFFFFF;
	result->npartials++;
}

/*
 * Asks HBase to aggregate the rows, or their cells in one column, that pass a filter.  Returns false after a timeout
 * or an exception from a server; the fallback plan then reads the rows, and reports any lasting problem.  Raises all
 * other failures.
 */
static bool
request_aggregate_from_hbase(AggregateScanState *compute, const HtableColumn *column, rc_bytes filter,
							 rc_aggregate_kind kind, AggregateResult *result)
{
	HtableConnection *connection = compute->desc->connection;
	const char *table_name = compute->desc->mapping->table_name;
	rc_read		read = compute->read;
	rc_column	wanted;
	rc_status	status;
	rc_error	err;

	if (column != NULL)
	{
		wanted = (rc_column) {column->family, column->qualifier, false};
		read.columns = &wanted;
		read.ncolumns = 1;
		read.references = false;
	}
	read.filter = filter;
	memset(result, 0, sizeof(*result));
	htable_redo_before_read(&read, false, NULL);
	status = rc_aggregate_open(htable_session_client(connection), &read, kind, add_partial_result, result,
							   &compute->running, &err);
	htable_session_set_deadline(connection);
	PG_TRY();
	{
		if (status == RC_OK)
			status = htable_host_run_aggregate(compute->running, &err);
	}
	PG_FINALLY();
	{
		if (compute->running != NULL)
		{
			rc_scanner_stats stats;

			rc_aggregate_get_stats(compute->running, &stats);
			htable_stats_add(&compute->stats, &stats);
		}
		rc_aggregate_close(compute->running, status != RC_OK);
		compute->running = NULL;
	}
	PG_END_TRY();
	if (status == RC_OK)
		return true;
	if (status == RC_RPC_TIMEOUT || status == RC_OPERATION_TIMEOUT)
		return false;
	if (err.java_class[0] == '\0')
		htable_raise(connection, table_name, &err);
	if (status == RC_NO_SUCH_SERVICE)
		htable_endpoint_learn(connection, table_name, HTABLE_ENDPOINT_AGGREGATE, false);
	return false;
}

/* Returns an aggregate of all non-NULL values, or NULL if HBase does not compute it.  Results are cached. */
static const AggregateResult *
get_cached_or_new_aggregate(AggregateScanState *compute, const HtableColumn *column, rc_aggregate_kind kind)
{
	AggregateResult *result;
	rc_bytes	filter = compute->read.filter;

	foreach_ptr(const AggregateResult, cached, compute->results)
	{
		if (cached->kind == kind && cached->column == column)
			return cached;
	}
	result = palloc(sizeof(AggregateResult));
	/* An aggregate of a column is pushed down only if there are no conditions on cells. */
	if (column != NULL)
		filter = htable_not_null_filter(column, htable_session_host(compute->desc->connection));
	if (!request_aggregate_from_hbase(compute, column, filter, kind, result))
		return NULL;
	result->kind = kind;
	result->column = column;
	compute->results = lappend(compute->results, result);
	return result;
}

static int64
aggregate_result_as_count(const AggregateResult *result)
{
	return (result->high << 32) + result->low;
}

/* ---- validation ---- */

/* Does HBase confirm that no row passes the filter? */
static bool
hbase_confirms_no_row_matches(AggregateScanState *compute, const HtableColumn *column, rc_bytes filter)
{
	AggregateResult bad;

	return request_aggregate_from_hbase(compute, column, filter, RC_AGGREGATE_ROWS, &bad) &&
		aggregate_result_as_count(&bad) == 0;
}

static bool
column_is_summed_or_averaged(const AggregateScanState *compute, int attnum)
{
	for (int i = 0; i < compute->nplanned; i++)
	{
		HtableAggregateKind kind = compute->planned[i].kind;

		if (compute->planned[i].attnum == attnum && (kind == HTABLE_COMPUTE_SUM || kind == HTABLE_COMPUTE_AVG))
			return true;
	}
	return false;
}

/*
 * Returns whether HBase can check that all cells and keys would decode which the fallback scan (the one that reads
 * the rows) needs.  The planner expects so, but only the scan knows.
 */
static bool
prepare_decodability_check(AggregateScanState *compute)
{
	const HtableDecoder *decoder = compute->desc->decoder;
	Bitmapset  *parts = NULL;

	if (decoder->nmaps > 0 || decoder->want_timestamp || decoder->want_as_of)
		return false;
	for (int i = 0; i < decoder->nwanted; i++)
	{
		if (!htable_filter_can_validate_column(decoder->wanted[i].column))
			return false;
	}
	for (int i = 0; i < decoder->mapping->nkeys; i++)
	{
		if (decoder->want_part[i])
			parts = bms_add_member(parts, i);
	}
	compute->key_pattern = NULL;
	if (!decoder->want_key)
		return true;
	compute->key_pattern = htable_regex_of_decodable_keys(decoder->mapping, parts);
	return compute->key_pattern != NULL;
}

/* Does HBase confirm that the fallback scan could decode all cells and keys that it reads? */
static bool
hbase_confirms_all_decodable(AggregateScanState *compute)
{
	const HtableDecoder *decoder = compute->desc->decoder;
	HtableHost *host = htable_session_host(compute->desc->connection);

	for (int i = 0; i < decoder->nwanted; i++)
	{
		const HtableColumn *column = decoder->wanted[i].column;
		bool		is_summed = column_is_summed_or_averaged(compute, column->attnum);

		if (!hbase_confirms_no_row_matches(compute, column, htable_filter_for_invalid_cells(column, is_summed, host)))
			return false;
	}
	return compute->key_pattern == NULL ||
		hbase_confirms_no_row_matches(compute, NULL, htable_filter_for_invalid_keys(compute->key_pattern, host));
}

/* ---- aggregates ---- */

static Datum
int64_to_numeric_datum(int64 value)
{
	return NumericGetDatum(int64_to_numeric(value));
}

static Datum
aggregate_sum_as_numeric(const AggregateResult *result)
{
	Datum		high = DirectFunctionCall2(numeric_mul, int64_to_numeric_datum(result->high),
										   int64_to_numeric_datum(INT64CONST(1) << 32));

	return DirectFunctionCall2(numeric_add, high, int64_to_numeric_datum(result->low));
}

const rc_aggregate_kind htable_first_request[] = {
	[HTABLE_COMPUTE_ROWS] = RC_AGGREGATE_ROWS,
	[HTABLE_COMPUTE_CELLS] = RC_AGGREGATE_ROWS,
	[HTABLE_COMPUTE_MIN] = RC_AGGREGATE_MIN,
	[HTABLE_COMPUTE_MAX] = RC_AGGREGATE_MAX,
	[HTABLE_COMPUTE_SUM] = RC_AGGREGATE_SUM,
	[HTABLE_COMPUTE_AVG] = RC_AGGREGATE_SUM
};

/* Computes one aggregate's SQL value; returns false if HBase does not compute it. */
static bool
compute_one_aggregate_value(AggregateScanState *compute, HtableAggregateKind kind, const HtableColumn *column,
							Datum *value, bool *null)
{
	const AggregateResult *result = get_cached_or_new_aggregate(compute, column, htable_first_request[kind]);
	const AggregateResult *cells;

	if (result == NULL)
		return false;
	*null = result->npartials == 0 && htable_first_request[kind] != RC_AGGREGATE_ROWS;
	switch (kind)
	{
		case HTABLE_COMPUTE_ROWS:
		case HTABLE_COMPUTE_CELLS:
			*value = Int64GetDatum(aggregate_result_as_count(result));
			break;
		case HTABLE_COMPUTE_MIN:
			*value = Int64GetDatum(result->least);
			break;
		case HTABLE_COMPUTE_MAX:
			*value = Int64GetDatum(result->greatest);
			break;
		case HTABLE_COMPUTE_SUM:
			*value = aggregate_sum_as_numeric(result);
			break;
		case HTABLE_COMPUTE_AVG:
			cells = get_cached_or_new_aggregate(compute, column, RC_AGGREGATE_ROWS);
			if (cells == NULL)
				return false;
			*null = *null || aggregate_result_as_count(cells) == 0;
			if (!*null)
				*value = DirectFunctionCall2(numeric_div, aggregate_sum_as_numeric(result),
											 int64_to_numeric_datum(aggregate_result_as_count(cells)));
			break;
	}
	return true;
}

/*
 * Sets compute->read to the fallback scan's request, and returns its key ranges.  Returns NULL if that scan would
 * do more than return the rows that HBase sends.
 */
static HtableRangeSet *
copy_read_request_of_fallback_scan(AggregateScanState *compute)
{
	HtableScanDesc *desc = compute->desc;
	HtableRequest request = {0};

	/* The scan's rows are not those that HBase sends. */
	if (desc->mapping->options->shape != HTABLE_SHAPE_ROW || desc->mapping->row_ttl > 0 || desc->pending != NULL)
		return NULL;
	/* The scan reads for a join's batches, or saves its rows to change or lock them. */
	if (desc->plan.lookup != NULL || desc->plan.target != NIL)
		return NULL;
	compute->checks_mob = htable_mob_check_begin(desc, get_float8_infinity());
	htable_request_resolve(desc, &request);
	if (request.time_from > 0 || request.limit != 0)
		return NULL;
	request.sent_conds = request.conds;
	htable_request_fill_read(desc, &request, false);
	compute->read = request.read;
	compute->read.accept = NULL;
	/* The endpoint sends no values, so a packed cell stands for its row.  A filter would add a quarter to its work. */
	if (request.test == NULL && desc->mapping->is_packed && htable_every_row_has_marker(desc->mapping))
	{
		rc_column  *marker = palloc_object(rc_column);

		*marker = (rc_column) {desc->mapping->marker_family, desc->mapping->marker_qualifier};
		compute->read.columns = marker;
		compute->read.ncolumns = 1;
		compute->read.filter = (rc_bytes) {0};
	}
	compute->filters = request.test != NULL;
	if (request.read.raw || (request.test != NULL && (!htable_filterplan_is_exact(request.test) ||
													  htable_filterplan_uses_positions(request.test))))
		return NULL;
	if (request.is_empty)
		return htable_ranges_none();
	return htable_salt_ranges(desc->mapping, request.ranges);
}

/*
 * Prepares the read, split into pieces that servers can finish in time.  Returns false if the fallback plan must
 * run.
 */
static bool
begin_aggregate_pushdown(AggregateScanState *compute)
{
	const HtableScanDesc *desc = compute->desc;
	HtableConnection *connection = desc->connection;
	double		rows = desc->node->ss.ps.plan->plan_rows;
	double		calls = 0;
	HtableRangeSet *ranges;
	bool		has_endpoint;

	compute->results = NIL;
	/* The endpoint neither reports nor limits the rows that it examines.  A cached plan may be older than the limit. */
	if (htable_examined_rows_limit >= 0)
		return false;
	if (!prepare_decodability_check(compute) || htable_cluster_may_hide_cells(connection, ACL_PROBE_TIMEOUT_MS))
		return false;
	if (htable_endpoint_is_known(connection, desc->mapping->table_name, HTABLE_ENDPOINT_AGGREGATE, &has_endpoint) &&
		!has_endpoint)
		return false;
	ranges = copy_read_request_of_fallback_scan(compute);
	if (ranges == NULL || ranges->nranges > MAX_AGGREGATE_KEY_RANGES)
		return false;
	/* The endpoint would not see a column with an empty qualifier. */
	for (size_t i = 0; i < compute->read.ncolumns; i++)
	{
		if (compute->read.columns[i].qualifier.len == 0 && !compute->read.columns[i].any_qualifier)
			return false;
	}
	if (ranges->nranges > 0 &&
		(rows > FETCH_REGION_SIZES_ABOVE_ROWS || compute->filters || htable_ranges_end(ranges).len == 0))
		calls = htable_largest_region_bytes(connection, desc->mapping->table_name, ranges) /
			(ASSUMED_SERVER_SCAN_BYTES_PER_MS * htable_session_options(connection)->rpc_timeout);
	if (ranges->nranges > 0)
		ranges = htable_pieces_make(connection, desc->mapping, ranges,
									(int) Min(rows / TARGET_ROWS_PER_ENDPOINT_CALL, 10000) + 1,
									(int) Min(calls, 1000) + 1);
	compute->read.ranges = htable_fetch_ranges(ranges);
	compute->read.nranges = ranges->nranges;
	return true;
}

/* Has a row of the ranges changed since the snapshot?  Only the answer after the endpoint's calls is final. */
static bool
snapshot_needs_images(const AggregateScanState *compute)
{
	return compute->read.time_to == PG_INT64_MAX &&
		htable_first_key_with_image(compute->desc, HTABLE_IMAGES_BY_KEY, compute->read.ranges,
									compute->read.nranges).len > 0;
}

static bool
compute_all_aggregates_in_hbase(AggregateScanState *compute, TupleTableSlot *slot)
{
	if (!begin_aggregate_pushdown(compute) || snapshot_needs_images(compute))
		return false;
	for (int i = 0; i < compute->nplanned; i++)
	{
		const PlannedAggregate *aggregate = &compute->planned[i];
		const HtableColumn *column = NULL;

		if (aggregate->attnum > 0)
			column = htable_mapping_column(compute->desc->mapping, aggregate->attnum);
		if (!compute_one_aggregate_value(compute, aggregate->kind, column, &slot->tts_values[i], &slot->tts_isnull[i]))
			return false;
	}
	return hbase_confirms_all_decodable(compute) && !snapshot_needs_images(compute);
}

/* ---- the foreign scan ---- */

/* A parallel plan may keep the Append over a table's only partition.  It is empty if a parameter has pruned that. */
static PlanState *
node_below(const PlanState *state)
{
	const AppendState *append = (const AppendState *) state;

	if (!IsA(state, AppendState))
		return outerPlanState(state);
	return append->as_nplans > 0 ? append->appendplans[0] : NULL;
}

/* Returns the fallback plan's scan of the foreign table, or NULL. */
static ForeignScanState *
find_fallback_scan(const ForeignScanState *node)
{
	PlanState  *state = outerPlanState(node);

	while (state != NULL && !IsA(state, ForeignScanState))
		state = node_below(state);
	return (ForeignScanState *) state;
}

/*
 * Rescans the nodes below whose parameters have changed.  PostgreSQL does so only when it asks a node for a row,
 * but pushdown evaluates the fallback scan's expressions without that, and their sub-selects must see the change.
 */
static void
rescan_nodes_with_changed_params(const ForeignScanState *node)
{
	for (PlanState *state = outerPlanState(node); state != NULL; state = node_below(state))
	{
		if (state->chgParam != NULL)
			ExecReScan(state);
	}
}

static void
unpack_plan(AggregateScanState *compute, const ForeignScan *plan)
{
	compute->nplanned = list_length(plan->fdw_private);
	compute->planned = palloc_array(PlannedAggregate, compute->nplanned);
	for (int i = 0; i < compute->nplanned; i++)
	{
		const List *items = list_nth(plan->fdw_private, i);

		compute->planned[i] = (PlannedAggregate) {.kind = linitial_int(items),.attnum = lsecond_int(items)};
	}
}

void
htable_aggregate_scan_begin(ForeignScanState *node)
{
	AggregateScanState *compute = palloc0(sizeof(AggregateScanState));
	const ForeignScanState *scan = find_fallback_scan(node);

	node->fdw_state = compute;
	unpack_plan(compute, (ForeignScan *) node->ss.ps.plan);
	if (scan != NULL)
		compute->desc = &((HtableScan *) scan->fdw_state)->desc;
}

TupleTableSlot *
htable_aggregate_scan_next(ForeignScanState *node)
{
	AggregateScanState *compute = node->fdw_state;
	TupleTableSlot *slot = node->ss.ss_ScanTupleSlot;
	TupleTableSlot *row;
	MemoryContext caller;

	ExecClearTuple(slot);
	if (compute->done)
		return slot;
	compute->done = true;
	caller = MemoryContextSwitchTo(node->ss.ps.state->es_query_cxt);
	rescan_nodes_with_changed_params(node);
	MemoryContextSwitchTo(caller);
	compute->checks_mob = false;
	compute->used_fallback = compute->desc == NULL || !compute_all_aggregates_in_hbase(compute, slot);
	if (compute->checks_mob)
		htable_mob_check_end(compute->desc);
	if (!compute->used_fallback)
		return ExecStoreVirtualTuple(slot);
	MemoryContextSwitchTo(node->ss.ps.state->es_query_cxt);
	row = ExecProcNode(outerPlanState(node));
	MemoryContextSwitchTo(caller);
	return TupIsNull(row) ? slot : ExecCopySlot(slot, row);
}

void
htable_aggregate_scan_rescan(ForeignScanState *node)
{
	AggregateScanState *compute = node->fdw_state;

	compute->done = compute->used_fallback = false;
}

void
htable_aggregate_scan_explain(const ForeignScanState *node, ExplainState *es)
{
	const AggregateScanState *compute = node->fdw_state;
	List	   *shown = NIL;

	if (compute->desc == NULL)
		return;
	for (int i = 0; i < compute->nplanned; i++)
	{
		const PlannedAggregate *aggregate = &compute->planned[i];
		const char *argument = "*";

		if (aggregate->attnum > 0)
			argument = htable_mapping_column(compute->desc->mapping, aggregate->attnum)->name;
		shown = lappend(shown, psprintf("%s(%s)", aggregate_names[aggregate->kind], argument));
	}
	ExplainPropertyList("HBase Aggregates", shown, es);
	if (!es->analyze)
		return;
	ExplainPropertyText("Computed by", compute->used_fallback ? "PostgreSQL" : "HBase", es);
	ExplainPropertyUInteger("HBase Calls", NULL, compute->stats.rpcs, es);
	if (compute->stats.rpcs > 0)
		ExplainPropertyText("HBase Rows Examined", "not reported by the coprocessor endpoint", es);
	ExplainPropertyUInteger("HBase Bytes", NULL, compute->stats.bytes, es);
}
