/*
 * bulk_verify.c
 *		Compares a load with the cells that HBase has, before and after it is handed over.
 *
 * Before the hand-over, each kept column (see HtableBulkRow) must be NULL in HBase, and a stored cell with exactly the
 * timestamp of a loaded NULL gets a delete marker.
 *
 * After the hand-over, a loaded cell may be hidden by an older value with the same timestamp.  Of such cells the one in
 * the file with the higher sequence number wins.  A region that is being flushed gives a loaded file no sequence
 * number, and its server still reports success.  So rows that have explicit timestamps are read back.
 * Upstream: HRegion.bulkLoadHFiles, for FlushResult.Result.CANNOT_FLUSH.
 */
#include "bulk_parts.h"

#include "lib/qunique.h"

/* Maximum number of rows that are read back in one batch. */
#define MAX_ROWS_PER_VERIFY_BATCH		2000

/* Size of the expected cells at which a batch is read back. */
#define MAX_BYTES_PER_VERIFY_BATCH		(4 * 1024 * 1024)

/*
 * Each Get requests all columns of its batch.  If that exceeds this number of column names per expected cell, whole
 * families are read instead.
 */
#define MAX_GET_COLUMNS_PER_EXPECTED_CELL	8

/*
 * A cell of the load to compare with HBase: a Put or a NULL with an explicit timestamp, or a column that an upsert took
 * as NULL.
 */
typedef struct ExpectedCell
{
	rc_bytes	key;
	rc_cell		cell;
} ExpectedCell;

typedef struct VerifyBatch
{
	HtableStagedLoad *staging;
	bool		is_loaded;		/* The comparison runs after the region servers have loaded the files. */
	ExpectedCell   *cells;
	int			n;
	int			capacity;
	int			nrows;
	Size		bytes;
} VerifyBatch;

static int
compare_by_row_column_and_time(const void *x, const void *y)
{
	const rc_cell *a = &((const ExpectedCell *) x)->cell;
	const rc_cell *b = &((const ExpectedCell *) y)->cell;
	int			cmp = htable_bytes_order(x, y);

	if (cmp == 0)
		cmp = htable_name_compare(a->family, a->qualifier, b->family, b->qualifier);
	if (cmp == 0)
		cmp = (a->timestamp < b->timestamp) - (a->timestamp > b->timestamp);
	return cmp;
}

/*
 * Compares a row read from HBase with the batch, and marks its key range for writing again where needed. A loaded cell
 * that is missing is no error: a delete marker or newer versions hide it, as they would after an upsert.
 */
static void
check_stored_row_against_load(void *ctx, const rc_row *row)
{
	VerifyBatch	   *batch = ctx;
	HtablePendingBulkLoad *load = batch->staging->load;
	rc_bulk_region_files *piece = htable_bulk_key_range_of_row(batch->staging, row->key);

	for (size_t i = 0; i < row->ncells; i++)
	{
		ExpectedCell	found = {row->key, row->cells[i]};
		ExpectedCell	column = {
			row->key, {.family = found.cell.family,.qualifier = found.cell.qualifier,.timestamp = RC_TIMESTAMP_LATEST}
		};
		const ExpectedCell *tied = bsearch(&found, batch->cells, batch->n, sizeof(ExpectedCell),
										   compare_by_row_column_and_time);
		const ExpectedCell *kept = tied;
		bool		is_newest = i == 0 ||
			htable_name_compare(found.cell.family, found.cell.qualifier, row->cells[i - 1].family,
								row->cells[i - 1].qualifier) != 0;

		if (tied == NULL || tied->cell.type != HTABLE_BULK_CELL_MUST_BE_NULL)
			kept = bsearch(&column, batch->cells, batch->n, sizeof(ExpectedCell), compare_by_row_column_and_time);
		if (kept != NULL && (kept == tied || is_newest))
			htable_bulk_check_value_is_null(load, kept->cell.family, &kept->cell, found.cell.value);
		if (tied == NULL || tied == kept || (batch->is_loaded && rc_bytes_equal(tied->cell.value, found.cell.value)))
			continue;
		found.cell.type = RC_CELL_DELETE_COLUMN;
		if (!batch->is_loaded)
			htable_bulk_write_row_to_temp_file(load, &(HtableBulkRow) {load->userid, row->key, found.cell.timestamp,
											   .markers = &found.cell,.nmarkers = 1});
		piece->state = RC_BULK_RESTAGE;
		piece->may_be_loaded = batch->is_loaded;
	}
}

/*
 * Reads and compares the rows, columns and time range that n sorted cells cover.  Splits the cells in halves if the
 * request or a row is too large.
 */
static void
read_and_verify_cells(VerifyBatch *batch, const ExpectedCell *cells, int n)
{
	const HtableStagedLoad *staging = batch->staging;
	const HtableTableOptions *options = &htable_session_options(staging->connection)->tables;
	rc_range   *ranges = palloc(batch->nrows * sizeof(rc_range));
	rc_column  *columns = palloc_extended(n * sizeof(rc_column), MCXT_ALLOC_HUGE);
	rc_read		read = {
		.columns = columns,.ranges = ranges,.time_from = PG_INT64_MAX,.max_versions = RC_ALL_VERSIONS,.whole = true,
		.scan_window = options->scan_window,.scan_concurrency = Max(options->scan_concurrency, 1)
	};
	rc_status	status;
	rc_error	err;

	for (int i = 0; i < n; i++)
	{
		int64		from = 0;
		int64		to = PG_INT64_MAX;

		if (cells[i].cell.timestamp != RC_TIMESTAMP_LATEST)
		{
			from = (int64) cells[i].cell.timestamp;
			to = from + 1;
		}
		if (i == 0 || !rc_bytes_equal(cells[i - 1].key, cells[i].key))
			ranges[read.nranges++] = (rc_range) {cells[i].key, cells[i].key, true, true};
		columns[i] = (rc_column) {cells[i].cell.family, cells[i].cell.qualifier};
		read.time_from = Min(read.time_from, from);
		read.time_to = Max(read.time_to, to);
	}
	qsort(columns, n, sizeof(rc_column), htable_column_order);
	read.ncolumns = qunique(columns, n, sizeof(rc_column), htable_column_order);
	if (read.ncolumns * read.nranges > (size_t) n * MAX_GET_COLUMNS_PER_EXPECTED_CELL)
		read.ncolumns = 0;
	htable_session_set_deadline(staging->connection);
	status = htable_bulk_scan_target_table(staging, &read, check_stored_row_against_load, batch, &err);
	pfree(ranges);
	pfree(columns);
	if ((status == RC_TOO_LARGE || status == RC_REQUEST_TOO_LARGE) && n > 1)
	{
		read_and_verify_cells(batch, cells, n / 2);
		read_and_verify_cells(batch, cells + n / 2, n - n / 2);
	}
	else
		htable_bulk_raise_unless_ok(staging, status, &err);
}

/* Adds those cells of a row to the batch that must be compared with HBase. */
static void
queue_row_for_verification(VerifyBatch *batch, rc_bytes key, const HtableBulkChanges *cells)
{
	int			first = batch->n;

	if (batch->n + cells->n > batch->capacity)
	{
		batch->capacity = 2 * batch->n + cells->n;
		batch->cells = repalloc_huge(batch->cells, batch->capacity * sizeof(ExpectedCell));
	}
	key = htable_bytes_copy(key);
	for (const HtableBulkChange *cell = cells->items; cell < cells->items + cells->n; cell++)
	{
		bool		needs_comparison;

		if (batch->is_loaded)
			needs_comparison = cell->cell.type == RC_CELL_PUT && cell->cell.timestamp != batch->staging->now;
		else
			needs_comparison = cell->cell.type < RC_CELL_PUT;
		if (!needs_comparison)
			continue;
		batch->cells[batch->n].key = key;
		batch->cells[batch->n++].cell = (rc_cell) {
			.family = *(rc_bytes *) list_nth(batch->staging->load->families, cell->family),.type = cell->cell.type,
			.qualifier = htable_bytes_copy(cell->cell.qualifier),.value = htable_bytes_copy(cell->cell.value),
			.timestamp = cell->cell.timestamp
		};
		batch->bytes += cell->cell.qualifier.len + cell->cell.value.len + sizeof(ExpectedCell);
	}
	batch->bytes += key.len;
	batch->nrows++;
	qsort(batch->cells + first, batch->n - first, sizeof(ExpectedCell), compare_by_row_column_and_time);
}

void
htable_bulk_verify_against_table(HtableStagedLoad *staging, rc_bulk_state state)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw bulk verification",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext batch_context = AllocSetContextCreate(context, "htable_fdw rows read back", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableBulkSort *sort = htable_bulk_sort_rows(staging, state, "verifying");
	VerifyBatch	   *batch = palloc0(sizeof(VerifyBatch));
	const HtableBulkChanges *cells;
	rc_bytes	key;

	Assert(state == RC_BULK_STAGED || state == RC_BULK_LOADED);
	batch->staging = staging;
	batch->is_loaded = state == RC_BULK_LOADED;
	batch->cells = palloc(sizeof(ExpectedCell));
	do
	{
		cells = htable_bulk_next_sorted_row(sort, &key);
		MemoryContextSwitchTo(batch_context);
		if (cells != NULL)
			queue_row_for_verification(batch, key, cells);
		if (cells == NULL || batch->nrows == MAX_ROWS_PER_VERIFY_BATCH || batch->bytes >= MAX_BYTES_PER_VERIFY_BATCH)
		{
			if (batch->n > 0)
				read_and_verify_cells(batch, batch->cells, batch->n);
			batch->n = batch->nrows = batch->bytes = 0;
			MemoryContextReset(batch_context);
		}
		MemoryContextSwitchTo(context);
	} while (cells != NULL);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
