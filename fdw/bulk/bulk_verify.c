/*
 * bulk_verify.c
 *		Compares a load with the cells that HBase has, before and after it is handed over.
 *
 * Before, a kept column must have no value, and a cell with the very timestamp of a NULL gets a marker.
 *
 * Afterwards, a loaded cell may have lost against an older value with the same timestamp.  Of such cells the one in the
 * file with the higher sequence number wins.  A region that is being flushed gives a loaded file none, and its server
 * still reports success.  So rows that have their own timestamps are read back.
 * Upstream: HRegion.bulkLoadHFiles, for FlushResult.Result.CANNOT_FLUSH.
 */
#include "bulk_parts.h"

#include "lib/qunique.h"

/* Rows are read back in batches of at most so many rows or bytes. */
#define BATCH_ROWS		2000
#define BATCH_BYTES		(4 * 1024 * 1024)

/* Each Get names all columns of its batch, unless that makes more than so many names for a loaded cell. */
#define NAMES_PER_CELL	8

/* A Put that has its own timestamp, a timed NULL, or a kept column. */
typedef struct Expected
{
	rc_bytes	key;
	rc_cell		cell;
} Expected;

typedef struct Batch
{
	HtableStaging *staging;
	bool		is_loaded;
	Expected   *cells;
	int			n;
	int			room;
	int			nrows;
	Size		bytes;
} Batch;

static int
compare_cells(const void *x, const void *y)
{
	const rc_cell *a = &((const Expected *) x)->cell;
	const rc_cell *b = &((const Expected *) y)->cell;
	int			cmp = htable_bytes_order(x, y);

	cmp = cmp != 0 ? cmp : htable_name_compare(a->family, a->qualifier, b->family, b->qualifier);
	return cmp != 0 ? cmp : (a->timestamp < b->timestamp) - (a->timestamp > b->timestamp);
}

static int
compare_columns(const void *x, const void *y)
{
	const rc_column *a = x;
	const rc_column *b = y;

	return htable_name_compare(a->family, a->qualifier, b->family, b->qualifier);
}

/* A loaded cell that is not found is hidden by a delete marker or by newer versions, as it would be after an upsert. */
static void
take_row(void *ctx, const rc_row *row)
{
	Batch	   *batch = ctx;
	HtableLoad *load = batch->staging->load;
	rc_bulk_piece *piece = htable_bulk_piece_of(batch->staging, row->key);

	for (size_t i = 0; i < row->ncells; i++)
	{
		Expected	found = {row->key, row->cells[i]};
		Expected	column = {row->key, {.family = found.cell.family,.qualifier = found.cell.qualifier,.timestamp = RC_TIMESTAMP_LATEST}};
		const Expected *tied = bsearch(&found, batch->cells, batch->n, sizeof(Expected), compare_cells);
		const Expected *kept = tied != NULL && tied->cell.type == HTABLE_BULK_KEPT ? tied :
			bsearch(&column, batch->cells, batch->n, sizeof(Expected), compare_cells);
		bool		is_newest = i == 0 || htable_name_compare(found.cell.family, found.cell.qualifier, row->cells[i - 1].family, row->cells[i - 1].qualifier) != 0;

		if (kept != NULL && (kept == tied || is_newest))
			htable_bulk_check_kept(load, kept->cell.family, &kept->cell, found.cell.value);
		if (tied == NULL || tied == kept || (batch->is_loaded && rc_bytes_equal(tied->cell.value, found.cell.value)))
			continue;
		found.cell.type = RC_CELL_DELETE_COLUMN;
		if (!batch->is_loaded)
			htable_bulk_append(load, &(HtableBulkRow) {load->userid, row->key, found.cell.timestamp,
							   .markers = &found.cell,.nmarkers = 1});
		piece->state = RC_BULK_RESTAGE;
		piece->may_be_loaded = batch->is_loaded;
	}
}

/* Reads the rows, columns and span of time of n sorted cells, in halves if a row is too large for one response. */
static void
read_cells(Batch *batch, const Expected *cells, int n)
{
	const HtableStaging *staging = batch->staging;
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
		bool		any_time = cells[i].cell.timestamp == RC_TIMESTAMP_LATEST;

		if (i == 0 || !rc_bytes_equal(cells[i - 1].key, cells[i].key))
			ranges[read.nranges++] = (rc_range) {cells[i].key, cells[i].key, true, true};
		columns[i] = (rc_column) {cells[i].cell.family, cells[i].cell.qualifier};
		read.time_from = Min(read.time_from, any_time ? 0 : (int64) cells[i].cell.timestamp);
		read.time_to = Max(read.time_to, any_time ? PG_INT64_MAX : (int64) cells[i].cell.timestamp + 1);
	}
	qsort(columns, n, sizeof(rc_column), compare_columns);
	read.ncolumns = qunique(columns, n, sizeof(rc_column), compare_columns);
	if (read.ncolumns * read.nranges > (size_t) n * NAMES_PER_CELL)
		read.ncolumns = 0;
	htable_session_set_deadline(staging->connection);
	status = htable_bulk_scan(staging, &read, take_row, batch, &err);
	pfree(ranges);
	pfree(columns);
	if ((status == RC_TOO_LARGE || status == RC_REQUEST_TOO_LARGE) && n > 1)
	{
		read_cells(batch, cells, n / 2);
		read_cells(batch, cells + n / 2, n - n / 2);
	}
	else
		htable_bulk_check(staging, status, &err);
}

static void
expect_row(Batch *batch, rc_bytes key, const HtableBulkChanges *cells)
{
	int			first = batch->n;

	if (batch->n + cells->n > batch->room)
	{
		batch->room = 2 * batch->n + cells->n;
		batch->cells = repalloc_huge(batch->cells, batch->room * sizeof(Expected));
	}
	key = htable_bytes_copy(key);
	for (const HtableBulkChange *cell = cells->items; cell < cells->items + cells->n; cell++)
	{
		if (batch->is_loaded ? cell->cell.type != RC_CELL_PUT || cell->cell.timestamp == batch->staging->now : cell->cell.type >= RC_CELL_PUT)
			continue;
		batch->cells[batch->n].key = key;
		batch->cells[batch->n++].cell = (rc_cell) {
			.family = *(rc_bytes *) list_nth(batch->staging->load->families, cell->family),.type = cell->cell.type,
			.qualifier = htable_bytes_copy(cell->cell.qualifier),.value = htable_bytes_copy(cell->cell.value),.timestamp = cell->cell.timestamp
		};
		batch->bytes += cell->cell.qualifier.len + cell->cell.value.len + sizeof(Expected);
	}
	batch->bytes += key.len;
	batch->nrows++;
	qsort(batch->cells + first, batch->n - first, sizeof(Expected), compare_cells);
}

void
htable_bulk_verify(HtableStaging *staging, rc_bulk_state state)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw bulk verification", ALLOCSET_DEFAULT_SIZES);
	MemoryContext batch_context = AllocSetContextCreate(context, "htable_fdw rows read back", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableBulkSort *sort = htable_bulk_sort(staging, state, "verifying");
	Batch	   *batch = palloc0(sizeof(Batch));
	const HtableBulkChanges *cells;
	rc_bytes	key;

	batch->staging = staging;
	batch->is_loaded = state == RC_BULK_LOADED;
	batch->cells = palloc(sizeof(Expected));
	do
	{
		cells = htable_bulk_sorted_row(sort, &key);
		MemoryContextSwitchTo(batch_context);
		if (cells != NULL)
			expect_row(batch, key, cells);
		if (cells == NULL || batch->nrows == BATCH_ROWS || batch->bytes >= BATCH_BYTES)
		{
			if (batch->n > 0)
				read_cells(batch, batch->cells, batch->n);
			batch->n = batch->nrows = batch->bytes = 0;
			MemoryContextReset(batch_context);
		}
		MemoryContextSwitchTo(context);
	} while (cells != NULL);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
