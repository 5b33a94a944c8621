/*
 * mirror_rows.c
 *		Rows of HBase -> the local table: those of some keys, or all.
 *
 * Rows are read as a scan of the foreign table reads them, but without the changes that wait
 * for this transaction's COMMIT.  MERGE and DELETE write them, so that triggers, partitions
 * and indexes work as ever.  A row that is the same is left alone.
 *
 * A comparison goes through HBase in steps, and notes the keys that it sees, and those that
 * changes bring meanwhile.  At its end it deletes all other rows.  It cannot go through the
 * local table range by range: that sorts otherwise, and its keys need not give HBase's bytes
 * again ("007").
 */
#include "mirror.h"

#include "access/heapam.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "executor/spi.h"
#include "lib/qunique.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/resowner.h"
#include "utils/tuplestore.h"

/* Rows of a comparison's step. */
#define STEP_ROWS		10000

/* A first copy writes so many rows or bytes at a time. */
#define COPY_ROWS		1000
#define COPY_BYTES		((Size) 1024 * 1024)

/*
 * The planner is told of no more rows than this.  For more it would read all of the local
 * table, batch after batch, since it takes the pages of the index to be on disk.
 */
#define PLANNED_ROWS	100

struct HtableComparison
{
	Tuplestorestate *seen;		/* keys */
	bool		noting;			/* an error has left half a key in it */
	StringInfoData after;		/* the last row key of the steps that count; empty: there is none */
	StringInfoData reached;		/* ... and of the last step */
	int64		healed;
	int64		healing;		/* by the last step */
};

typedef struct Reader
{
	const HtableTwin *twin;
	HtableScan *scan;
	TupleTableSlot *slot;
	Datum	   *values;			/* of the current row, as twin->columns */
	bool	   *nulls;
	MemoryContext row_context;	/* ... which has them */
} Reader;

/* ---- reading ---- */

void
htable_mirror_at_reset(void (*func) (void *arg), void *arg)
{
	MemoryContextCallback *callback = palloc(sizeof(MemoryContextCallback));

	callback->func = func;
	callback->arg = arg;
	MemoryContextRegisterResetCallback(CurrentMemoryContext, callback);
}

static void
release_connection(void *connection)
{
	htable_session_release(connection);
}

HtableConnection *
htable_mirror_hold(HtableConnection *connection)
{
	htable_mirror_at_reset(release_connection, connection);
	return connection;
}

static void
close_points(void *points)
{
	rc_readpoints_close(points);
}

int
htable_twin_readable(const HtableTwin *twin, const rc_changes *changes, int n)
{
	HtableConnection *connection = htable_mirror_hold(htable_session_acquire(twin->mapping->serverid, GetUserId()));
	rc_readpoints *points;
	size_t		seen = 0;
	rc_error	err;
	rc_status	status;

	htable_session_set_deadline(connection);
	status = rc_readpoints_open(htable_session_client(connection), changes, n, &points, &err);
	htable_mirror_at_reset(close_points, points);
	while (points != NULL && (status = rc_readpoints_run(points, &seen, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	if (status != RC_OK)
		htable_host_raise(&err, htable_session_server_name(connection), twin->mapping->table_name);
	return (int) seen;
}

static void
close_fetch(void *fetch)
{
	htable_fetch_close(fetch, true);
}

/* It ends with the current memory context. */
static Reader
reader_open(const HtableTwin *twin, const HtableRangeSet *ranges, uint64 limit, bool any_order)
{
	HtableMapping *mapping = twin->mapping;
	HtableScan *scan = htable_unplanned_make_of(mapping, twin->attnos);
	rc_read		read = {
		.ranges = htable_fetch_ranges(ranges),
		.nranges = ranges->nranges,
		.limit = limit,
		.whole = true,
		.any_order = any_order,
		.filter_ranges = htable_enable_range_filter,
		.scan_window = mapping->options->scan_window,
		.scan_concurrency = mapping->options->scan_concurrency
	};

	scan->fetch.connection = htable_mirror_hold(htable_session_acquire(mapping->serverid, GetUserId()));
	scan->fetch.table_name = mapping->table_name;
	htable_mirror_at_reset(close_fetch, &scan->fetch);
	htable_rights_check(scan->fetch.connection, mapping, false);
	htable_unplanned_read(scan, &read);
	if (ranges->nranges > 0)
		htable_fetch_open(&scan->fetch, &read, false);
	return (Reader) {
		.twin = twin,
		.scan = scan,
		.slot = MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(twin->foreign)), &TTSOpsVirtual),
		.values = palloc(sizeof(Datum) * twin->columns->natts),
		.nulls = palloc(sizeof(bool) * twin->columns->natts),
		.row_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw mirrored row", ALLOCSET_DEFAULT_SIZES)
	};
}

static const rc_row *
reader_next(const Reader *reader)
{
	HtableFetch *fetch = &reader->scan->fetch;
	const rc_row *row = fetch->open ? htable_fetch_next(fetch) : NULL;

	CHECK_FOR_INTERRUPTS();
	if (row == NULL)
	{
		htable_fetch_close(fetch, false);
		htable_scan_report_bad(reader->scan);
	}
	return row;
}

/* A key that does not decode has never had a local row, so that is no error. */
static bool
decode_key_alone(HtableScan *scan, TupleTableSlot *slot)
{
	HtableOnBad declared = scan->mapping->options->on_bad_key;
	int64		bad = scan->bad_keys;
	bool		good;

	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	scan->mapping->options->on_bad_key = HTABLE_ON_BAD_SKIP;
	good = htable_shape_decode_key(scan, slot);
	scan->mapping->options->on_bad_key = declared;
	scan->bad_keys = bad;
	return good;
}

/* Makes it the current row; without cells it has just a key.  False: the foreign table leaves it out. */
static bool
decode(const Reader *reader, const rc_row *row)
{
	HtableScan *scan = reader->scan;
	ErrorContextCallback context = {error_context_stack, htable_scan_decode_context, scan};
	MemoryContext caller = MemoryContextSwitchTo(reader->row_context);
	ListCell   *lc;
	bool		good;

	error_context_stack = &context;
	scan->row = row->ncells > 0 ? htable_row_live(scan, row) : row;
	scan->in_row = true;
	good = row->ncells > 0 ? htable_shape_row_store(scan, reader->slot) : decode_key_alone(scan, reader->slot);
	error_context_stack = context.previous;
	MemoryContextSwitchTo(caller);
	foreach(lc, reader->twin->attnos)
	{
		reader->values[foreach_current_index(lc)] = reader->slot->tts_values[lfirst_int(lc) - 1];
		reader->nulls[foreach_current_index(lc)] = reader->slot->tts_isnull[lfirst_int(lc) - 1];
	}
	return good;
}

static void
keep(const Reader *reader, const rc_row *row, Tuplestorestate *rows, HtableComparison *comparison)
{
	MemoryContextReset(reader->row_context);
	if (!decode(reader, row))
		return;
	tuplestore_putvalues(rows, row->ncells > 0 ? reader->twin->columns : reader->twin->keys, reader->values, reader->nulls);
	if (comparison == NULL)
		return;
	comparison->noting = true;
	tuplestore_putvalues(comparison->seen, reader->twin->keys, reader->values, reader->nulls);
	comparison->noting = false;
}

static HtableRangeSet *
all_keys(const HtableMapping *mapping)
{
	return htable_ranges_keys(htable_ranges_prefix(mapping->key_prefix));
}

/* ---- writing ---- */

/* Runs a statement to which the rows are the table "h". */
static int64
run_with(const char *sql, Tuplestorestate *rows, TupleDesc desc, int64 planned)
{
	EphemeralNamedRelationData table = {
		.md = {.name = "h",.tupdesc = desc,.enrtype = ENR_NAMED_TUPLESTORE,.enrtuples = (double) planned},
		.reldata = rows
	};
	int64		changed;

	SPI_connect();
	if (SPI_register_relation(&table) < 0 || SPI_execute(sql, false, 0) < 0)
		elog(ERROR, "could not run \"%s\"", sql);
	changed = (int64) SPI_processed;
	SPI_finish();
	return changed;
}

/* The same for a batch, which is used up. */
static int64
run_batch(const char *sql, Tuplestorestate *rows, TupleDesc desc)
{
	int64		n = tuplestore_tuple_count(rows);
	int64		changed = n > 0 ? run_with(sql, rows, desc, Min(n, PLANNED_ROWS)) : 0;

	tuplestore_end(rows);
	return changed;
}

static char *
target_of(const HtableTwin *twin)
{
	return psprintf("%s%s AS l", twin->local->rd_rel->relkind == RELKIND_RELATION ? "ONLY " : "",
					quote_qualified_identifier(get_namespace_name(RelationGetNamespace(twin->local)), RelationGetRelationName(twin->local)));
}

static char *
columns_of(const HtableTwin *twin, const char *prefix)
{
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < twin->columns->natts; i++)
		appendStringInfo(&out, "%s%s%s", i > 0 ? ", " : "", prefix, quote_identifier(NameStr(TupleDescAttr(twin->columns, i)->attname)));
	return out.data;
}

/* Rows are compared by their bytes: some types have no "=", and 1.0 is not 1.00. */
static int64
merge_rows(const HtableTwin *twin, Tuplestorestate *rows)
{
	const char *names = columns_of(twin, "");
	const char *theirs = columns_of(twin, "h.");

	return run_batch(psprintf("MERGE INTO %s USING h ON %s"
							  " WHEN MATCHED AND pg_catalog.record_image_ne(ROW(%s), ROW(%s)) THEN UPDATE SET (%s) = ROW(%s)"
							  " WHEN NOT MATCHED THEN INSERT (%s) VALUES (%s)",
							  target_of(twin), htable_twin_same_key(twin), columns_of(twin, "l."), theirs, names, theirs, names, theirs),
					 rows, twin->columns);
}

/* ---- rows that have changed ---- */

static int
compare_points(const void *a, const void *b)
{
	return htable_bytes_compare(((const HtableRange *) a)->lower, ((const HtableRange *) b)->lower);
}

/* Those that the foreign table shows, each once. */
static HtableRangeSet
changed_keys(rc_bytes prefix, const rc_changes *changes, int n)
{
	HtableRange *points;
	size_t		most = 0;
	size_t		found = 0;

	for (int i = 0; i < n; i++)
		most += changes[i].nkeys;
	points = palloc(sizeof(HtableRange) * most);
	for (int i = 0; i < n; i++)
	{
		rc_bytes	rest = changes[i].keys;
		rc_bytes	key;

		while (found < most && rc_changes_key(&rest, &key))
			if (rc_bytes_equal((rc_bytes) {key.data, Min(key.len, prefix.len)}, prefix))
				points[found++] = (HtableRange) {key, key, true, true, true};
	}
	qsort(points, found, sizeof(HtableRange), compare_points);
	return (HtableRangeSet) {(int) qunique(points, found, sizeof(HtableRange), compare_points), points};
}

int64
htable_twin_refresh(const HtableTwin *twin, const rc_changes *changes, int n, HtableComparison *comparison)
{
	HtableRangeSet keys = changed_keys(twin->mapping->key_prefix, changes, n);
	Reader		reader = reader_open(twin, &keys, 0, false);
	Tuplestorestate *there = tuplestore_begin_heap(false, false, work_mem);
	Tuplestorestate *gone = tuplestore_begin_heap(false, false, work_mem);
	const rc_row *row = reader_next(&reader);
	int64		deleted;

	for (int i = 0; i < keys.nranges; i++)
	{
		rc_row		missing = {.key = keys.ranges[i].lower};

		if (row == NULL || !rc_bytes_equal(row->key, missing.key))
			keep(&reader, &missing, gone, NULL);
		else
		{
			keep(&reader, row, there, comparison);
			row = reader_next(&reader);
		}
	}
	deleted = run_batch(psprintf("DELETE FROM %s USING h WHERE %s", target_of(twin), htable_twin_same_key(twin)), gone, twin->keys);
	return deleted + merge_rows(twin, there);
}

/* ---- the first copy ---- */

static bool
is_bare(const HtableTwin *twin)
{
	Relation	local = twin->local;

	return !local->rd_rel->relhasindex && local->trigdesc == NULL && RelationGetDescr(local)->constr == NULL &&
		RelationGetNumberOfAttributes(local) == twin->columns->natts;
}

/* Fills slots of the local table with the next rows; how many.  places: where twin->columns are in them. */
static int
fill_slots(const Reader *reader, TupleTableSlot *const *slots, const int *places)
{
	const rc_row *row;
	int			n = 0;

	MemoryContextReset(reader->row_context);
	while (n < COPY_ROWS && (n == 0 || MemoryContextMemAllocated(reader->row_context, false) < COPY_BYTES) &&
		   (row = reader_next(reader)) != NULL)
	{
		if (!decode(reader, row))
			continue;
		for (int i = 0; i < reader->twin->columns->natts; i++)
		{
			slots[n]->tts_values[places[i]] = reader->values[i];
			slots[n]->tts_isnull[places[i]] = reader->nulls[i];
		}
		ExecStoreVirtualTuple(slots[n++]);
	}
	return n;
}

int64
htable_twin_copy(const HtableTwin *twin)
{
	TupleDesc	desc = CreateTupleDescCopy(RelationGetDescr(twin->local));
	TupleTableSlot **slots = palloc(sizeof(TupleTableSlot *) * COPY_ROWS);
	int		   *places = palloc(sizeof(int) * twin->columns->natts);
	BulkInsertState bulk;
	Reader		reader;
	int64		rows = 0;

	if (!is_bare(twin))
		return -1;
	for (int i = 0; i < COPY_ROWS; i++)
		slots[i] = MakeSingleTupleTableSlot(desc, table_slot_callbacks(twin->local));
	for (int i = 0; i < twin->columns->natts; i++)
		places[i] = SPI_fnumber(desc, NameStr(TupleDescAttr(twin->columns, i)->attname)) - 1;
	reader = reader_open(twin, all_keys(twin->mapping), 0, true);
	bulk = GetBulkInsertState();
	for (int n; (n = fill_slots(&reader, slots, places)) > 0; rows += n)
	{
		MemoryContext caller = MemoryContextSwitchTo(reader.row_context);

		table_multi_insert(twin->local, slots, n, GetCurrentCommandId(true), TABLE_INSERT_SKIP_FSM, bulk);
		MemoryContextSwitchTo(caller);
		for (int i = 0; i < n; i++)
			ExecClearTuple(slots[i]);
	}
	FreeBulkInsertState(bulk);
	table_finish_bulk_insert(twin->local, TABLE_INSERT_SKIP_FSM);
	return rows;
}

/* ---- comparisons ---- */

HtableComparison *
htable_comparison_begin(bool lasting)
{
	static ResourceOwner for_ever = NULL;
	HtableComparison *comparison = palloc0(sizeof(HtableComparison));
	ResourceOwner owner = CurrentResourceOwner;

	/* the store would remember an owner that ends before it */
	if (lasting && for_ever == NULL)
		for_ever = ResourceOwnerCreate(NULL, "htable_fdw comparisons");
	if (lasting)
		CurrentResourceOwner = for_ever;
	comparison->seen = tuplestore_begin_heap(false, lasting, work_mem);
	CurrentResourceOwner = owner;
	initStringInfo(&comparison->after);
	initStringInfo(&comparison->reached);
	return comparison;
}

static void
set_key(StringInfo key, const void *data, size_t len)
{
	resetStringInfo(key);
	appendBinaryStringInfo(key, data, (int) len);
}

bool
htable_comparison_step(HtableComparison *comparison, const HtableTwin *twin, int64 *healed)
{
	HtableRangeSet *rest = htable_ranges_compare(HTABLE_GT, (rc_bytes) {(const uint8_t *) comparison->after.data, comparison->after.len});
	Reader		reader = reader_open(twin, htable_ranges_keys(htable_ranges_intersect(all_keys(twin->mapping), rest)), STEP_ROWS, false);
	Tuplestorestate *rows = tuplestore_begin_heap(false, false, work_mem);
	int			n = 0;

	for (const rc_row *row; (row = reader_next(&reader)) != NULL; n++)
	{
		keep(&reader, row, rows, comparison);
		set_key(&comparison->reached, row->key.data, row->key.len);
	}
	comparison->healing = merge_rows(twin, rows);
	if (n == STEP_ROWS)
		return false;
	*healed = comparison->healed + comparison->healing +
		run_with(psprintf("DELETE FROM %s WHERE NOT EXISTS (SELECT FROM h WHERE %s)", target_of(twin), htable_twin_same_key(twin)),
				 comparison->seen, twin->keys, tuplestore_tuple_count(comparison->seen));
	return true;
}

void
htable_comparison_advance(HtableComparison *comparison)
{
	set_key(&comparison->after, comparison->reached.data, comparison->reached.len);
	comparison->healed += comparison->healing;
}

bool
htable_comparison_is_sound(const HtableComparison *comparison)
{
	return !comparison->noting;
}

void
htable_comparison_end(HtableComparison *comparison)
{
	tuplestore_end(comparison->seen);
}
