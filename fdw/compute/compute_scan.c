/*
 * compute_scan.c
 *		Runs plans in which HBase computes aggregates.
 *
 * What HBase is asked for is what the scan below would read.  Validation comes last: a
 * cell that is bad when the numbers are computed is so when it is looked for.
 *
 * Where HBase may hide cells from somebody the rows are read: the endpoint heeds no
 * rights.  So they are when a server does not get its part done in time.
 */
#include "compute.h"
#include "fdw/statistics/statistics.h"

#include "executor/executor.h"
#include "utils/builtins.h"
#include "utils/float.h"
#include "utils/fmgrprotos.h"
#include "utils/numeric.h"

/* Rows that a call goes over, about; a server takes a second for some millions. */
#define ROWS_OF_CALL		4000000.0

/* ... and bytes, for each ms of rpc_timeout: a tenth of what a disk gives. */
#define BYTES_OF_CALL		25000.0

/* For bounded ranges with so few rows, asking for sizes would cost more than the count. */
#define FEW_ROWS			100000.0

/* ms for what only decides on the way. */
#define PATIENCE			1000

/* More ranges than these are read. */
#define MOST_RANGES			1000

/* Numbers of the parts of a table. */
typedef struct Numbers
{
	/* of what */
	rc_aggregate_kind kind;
	const HtableColumn *column; /* NULL: rows */

	int64		parts;			/* 0: there is none */
	int64		least;
	int64		greatest;
	int64		high;			/* the sum is high * 2^32 + low */
	int64		low;
} Numbers;

typedef struct Compute
{
	HtableScanDesc *desc;		/* of the scan below */
	bool		by_rows;		/* that one runs */
	bool		done;
	rc_scanner_stats stats;

	/* while it runs */
	rc_read		read;
	bool		filters;		/* The read may go over more rows than the plan expects of it. */
	bool		checks_mob;		/* Its filter relies on mob_check.c. */
	const char *key_pattern;	/* of the row keys that decode; NULL if the scan decodes no key */
	rc_aggregate *running;
	List	   *known;			/* Numbers that HBase has given */
} Compute;

static const char *const names[] = {"count", "count", "min", "max", "sum", "avg"};

/* ---- one number ---- */

static void
take(void *ctx, int64_t value)
{
	Numbers    *numbers = ctx;

	numbers->least = numbers->parts == 0 ? value : Min(numbers->least, value);
	numbers->greatest = numbers->parts == 0 ? value : Max(numbers->greatest, value);
	numbers->high += value >> 32;
	numbers->low += value & 0xFFFFFFFF;
	numbers->parts++;
}

/*
 * Of the rows, or of their cells in one column, that pass a filter; NULL: that of the scan.
 * False: HBase does not compute it.  What fails without a word of a server's is an error;
 * for the rest the rows are read, which says what there is to say.
 */
static bool
run(Compute *compute, const HtableColumn *column, const rc_bytes *filter, rc_aggregate_kind kind, Numbers *numbers)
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
		/* there are no conditions on other cells then */
		read.filter = (rc_bytes) {NULL, 0};
	}
	if (filter != NULL)
		read.filter = *filter;
	memset(numbers, 0, sizeof(*numbers));
	status = rc_aggregate_open(htable_session_client(connection), &read, kind, take, numbers, &compute->running, &err);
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

/* The same for all values that are not NULL; asks once.  NULL: HBase does not compute it. */
static const Numbers *
ask(Compute *compute, const HtableColumn *column, rc_aggregate_kind kind)
{
	Numbers    *numbers;
	rc_bytes	not_null;
	ListCell   *lc;

	foreach(lc, compute->known)
	{
		numbers = lfirst(lc);
		if (numbers->kind == kind && numbers->column == column)
			return numbers;
	}
	numbers = palloc(sizeof(Numbers));
	if (column != NULL)
		not_null = htable_not_null_filter(column, htable_session_host(compute->desc->connection));
	if (!run(compute, column, column != NULL ? &not_null : NULL, kind, numbers))
		return NULL;
	numbers->kind = kind;
	numbers->column = column;
	compute->known = lappend(compute->known, numbers);
	return numbers;
}

static int64
count_of(const Numbers *numbers)
{
	return (numbers->high << 32) + numbers->low;
}

/* ---- validation ---- */

static bool
has_none(Compute *compute, const HtableColumn *column, rc_bytes filter)
{
	Numbers		bad;

	return run(compute, column, &filter, RC_AGGREGATE_ROWS, &bad) && count_of(&bad) == 0;
}

static bool
is_summed(List *matched, int attnum)
{
	ListCell   *lc;

	foreach(lc, matched)
	{
		int			kind = linitial_int(lfirst(lc));

		if (lsecond_int(lfirst(lc)) == attnum && (kind == HTABLE_COMPUTE_SUM || kind == HTABLE_COMPUTE_AVG))
			return true;
	}
	return false;
}

/* Can HBase validate all that the scan decodes?  The planner expects it, but only the scan knows. */
static bool
prepare_validation(Compute *compute)
{
	const HtableDecoder *decoder = compute->desc->decoder;
	Bitmapset  *parts = NULL;

	if (decoder->nmaps > 0 || decoder->want_timestamp || decoder->want_as_of)
		return false;
	for (int i = 0; i < decoder->nwanted; i++)
	{
		if (!htable_validation_is_possible(decoder->wanted[i].column))
			return false;
	}
	for (int i = 0; i < decoder->mapping->nkeys; i++)
	{
		if (decoder->want_part[i])
			parts = bms_add_member(parts, i);
	}
	compute->key_pattern = decoder->want_key ? htable_validation_key_pattern(decoder->mapping, parts) : NULL;
	return !decoder->want_key || compute->key_pattern != NULL;
}

/* Would the scan decode all that it looks at? */
static bool
would_decode(Compute *compute, List *matched)
{
	const HtableDecoder *decoder = compute->desc->decoder;
	HtableHost *host = htable_session_host(compute->desc->connection);

	for (int i = 0; i < decoder->nwanted; i++)
	{
		const HtableColumn *column = decoder->wanted[i].column;

		if (!has_none(compute, column, htable_validation_cell_filter(column, is_summed(matched, column->attnum), host)))
			return false;
	}
	return compute->key_pattern == NULL || has_none(compute, NULL, htable_validation_key_filter(compute->key_pattern, host));
}

/* ---- aggregates ---- */

static Datum
numeric_of(int64 value)
{
	return NumericGetDatum(int64_to_numeric(value));
}

static Datum
sum_of(const Numbers *numbers)
{
	Datum		high = DirectFunctionCall2(numeric_mul, numeric_of(numbers->high), numeric_of(INT64CONST(1) << 32));

	return DirectFunctionCall2(numeric_add, high, numeric_of(numbers->low));
}

/* What HBase is asked for first. */
static const rc_aggregate_kind asked[] = {
	[HTABLE_COMPUTE_ROWS] = RC_AGGREGATE_ROWS,
	[HTABLE_COMPUTE_CELLS] = RC_AGGREGATE_ROWS,
	[HTABLE_COMPUTE_MIN] = RC_AGGREGATE_MIN,
	[HTABLE_COMPUTE_MAX] = RC_AGGREGATE_MAX,
	[HTABLE_COMPUTE_SUM] = RC_AGGREGATE_SUM,
	[HTABLE_COMPUTE_AVG] = RC_AGGREGATE_SUM
};

/* False: HBase does not compute it. */
static bool
compute_one(Compute *compute, HtableComputeKind kind, const HtableColumn *column, Datum *value, bool *null)
{
	const Numbers *numbers = ask(compute, column, asked[kind]);
	const Numbers *cells;

	if (numbers == NULL)
		return false;
	*null = numbers->parts == 0 && asked[kind] != RC_AGGREGATE_ROWS;
	switch (kind)
	{
		case HTABLE_COMPUTE_ROWS:
		case HTABLE_COMPUTE_CELLS:
			*value = Int64GetDatum(count_of(numbers));
			break;
		case HTABLE_COMPUTE_MIN:
			*value = Int64GetDatum(numbers->least);
			break;
		case HTABLE_COMPUTE_MAX:
			*value = Int64GetDatum(numbers->greatest);
			break;
		case HTABLE_COMPUTE_SUM:
			*value = sum_of(numbers);
			break;
		case HTABLE_COMPUTE_AVG:
			cells = ask(compute, column, RC_AGGREGATE_ROWS);
			if (cells == NULL)
				return false;
			*null = *null || count_of(cells) == 0;
			if (!*null)
				*value = DirectFunctionCall2(numeric_div, sum_of(numbers), numeric_of(count_of(cells)));
			break;
	}
	return true;
}

/* Finds what the scan below would read.  It returns NULL if that does more with the rows than to take those that HBase sends. */
static HtableRangeSet *
describe_read(Compute *compute)
{
	HtableScanDesc *desc = compute->desc;
	HtableRequest request = {0};

	if (desc->mapping->options->shape != HTABLE_SHAPE_ROW || desc->mapping->row_ttl > 0 || desc->pending != NULL ||
		htable_plan_item(desc, HTABLE_PRIVATE_LOOKUP) != NULL || htable_plan_item(desc, HTABLE_PRIVATE_TARGET) != NULL)
		return NULL;
	compute->checks_mob = htable_mob_check_begin(desc, get_float8_infinity());
	htable_request_resolve(desc, &request);
	if (request.time_from > 0 || request.limit != 0)
		return NULL;
	request.sent_conds = request.conds;
	htable_request_fill_read(desc, &request, false);
	compute->read = request.read;
	compute->read.accept = NULL;
	compute->filters = request.test != NULL;
	if (request.read.raw || (request.test != NULL && !htable_filterplan_is_exact(request.test)))
		return NULL;
	return request.is_empty ? htable_ranges_none() : htable_salt_ranges(desc->mapping, request.ranges);
}

/* What the scan below would read, in parts that servers get done in time; false: it is to read. */
static bool
begin_compute(Compute *compute)
{
	const HtableScanDesc *desc = compute->desc;
	HtableConnection *connection = desc->connection;
	double		rows = desc->node->ss.ps.plan->plan_rows;
	double		calls = 0;
	HtableRangeSet *ranges;
	bool		there;

	compute->known = NIL;
	if (!prepare_validation(compute) || htable_rights_exist(connection, PATIENCE) ||
		(htable_endpoint_is_known(connection, desc->mapping->table_name, HTABLE_ENDPOINT_AGGREGATE, &there) &&
		 !there) ||
		(ranges = describe_read(compute)) == NULL || ranges->nranges > MOST_RANGES)
		return false;
	/* the endpoint would not see a column without a name */
	for (size_t i = 0; i < compute->read.ncolumns; i++)
	{
		if (compute->read.columns[i].qualifier.len == 0 && !compute->read.columns[i].any_qualifier)
			return false;
	}
	if (ranges->nranges > 0 && (rows > FEW_ROWS || compute->filters || htable_ranges_end(ranges).len == 0))
		calls = htable_sizes_of_region(connection, desc->mapping->table_name, ranges) /
			(BYTES_OF_CALL * htable_session_options(connection)->rpc_timeout);
	if (ranges->nranges > 0)
		ranges = htable_pieces_make(connection, desc->mapping, ranges, (int) Min(rows / ROWS_OF_CALL, 10000) + 1,
									(int) Min(calls, 1000) + 1);
	compute->read.ranges = htable_fetch_ranges(ranges);
	compute->read.nranges = ranges->nranges;
	return true;
}

static bool
compute_all(ForeignScanState *node, Compute *compute, TupleTableSlot *slot)
{
	List	   *matched = ((ForeignScan *) node->ss.ps.plan)->fdw_private;
	const HtableMapping *mapping = compute->desc->mapping;
	int			i = 0;
	ListCell   *lc;

	if (!begin_compute(compute))
		return false;
	foreach(lc, matched)
	{
		int			attnum = lsecond_int(lfirst(lc));

		if (!compute_one(compute, linitial_int(lfirst(lc)), attnum > 0 ? mapping->columns[attnum - 1] : NULL,
						 &slot->tts_values[i], &slot->tts_isnull[i]))
			return false;
		i++;
	}
	return would_decode(compute, matched);
}

/* ---- the foreign scan ---- */

/* The scan of the foreign table below. */
static ForeignScanState *
find_reader(const ForeignScanState *node)
{
	PlanState  *state = outerPlanState(node);

	while (!IsA(state, ForeignScanState))
		state = outerPlanState(state);
	return (ForeignScanState *) state;
}

/*
 * PostgreSQL rescans a node whose parameters have changed only when it asks it for a row.  The
 * expressions of the scan below are evaluated without that, and sub-selects in them must know.
 */
static void
rescan_changed(const ForeignScanState *node)
{
	for (PlanState *state = outerPlanState(node); state != NULL; state = outerPlanState(state))
	{
		if (state->chgParam != NULL)
			ExecReScan(state);
	}
}

void
htable_compute_begin(ForeignScanState *node)
{
	Compute    *compute = palloc0(sizeof(Compute));

	node->fdw_state = compute;
	compute->desc = &((HtableScan *) find_reader(node)->fdw_state)->desc;
}

TupleTableSlot *
htable_compute_next(ForeignScanState *node)
{
	Compute    *compute = node->fdw_state;
	TupleTableSlot *slot = node->ss.ss_ScanTupleSlot;
	TupleTableSlot *row;
	MemoryContext caller;

	ExecClearTuple(slot);
	if (compute->done)
		return slot;
	compute->done = true;
	caller = MemoryContextSwitchTo(node->ss.ps.state->es_query_cxt);
	rescan_changed(node);
	MemoryContextSwitchTo(caller);
	compute->checks_mob = false;
	compute->by_rows = !compute_all(node, compute, slot);
	if (compute->checks_mob)
		htable_mob_check_end(compute->desc);
	if (!compute->by_rows)
		return ExecStoreVirtualTuple(slot);
	MemoryContextSwitchTo(node->ss.ps.state->es_query_cxt);
	row = ExecProcNode(outerPlanState(node));
	MemoryContextSwitchTo(caller);
	return TupIsNull(row) ? slot : ExecCopySlot(slot, row);
}

void
htable_compute_rescan(ForeignScanState *node)
{
	Compute    *compute = node->fdw_state;

	compute->done = compute->by_rows = false;
}

void
htable_compute_explain(const ForeignScanState *node, ExplainState *es)
{
	const Compute *compute = node->fdw_state;
	const HtableMapping *mapping = compute->desc->mapping;
	List	   *shown = NIL;
	ListCell   *lc;

	foreach(lc, ((ForeignScan *) node->ss.ps.plan)->fdw_private)
	{
		int			attnum = lsecond_int(lfirst(lc));

		shown = lappend(shown, psprintf("%s(%s)", names[linitial_int(lfirst(lc))],
										attnum > 0 ? mapping->columns[attnum - 1]->name : "*"));
	}
	ExplainPropertyList("HBase Aggregates", shown, es);
	if (!es->analyze)
		return;
	ExplainPropertyText("Computed by", compute->by_rows ? "PostgreSQL" : "HBase", es);
	ExplainPropertyUInteger("HBase Calls", NULL, compute->stats.rpcs, es);
	ExplainPropertyUInteger("HBase Bytes", NULL, compute->stats.bytes, es);
}
