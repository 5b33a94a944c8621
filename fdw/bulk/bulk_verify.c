/*
 * bulk_verify.c
 *		Finds loaded cells that have lost against an older value with the same timestamp.
 *
 * Of such cells the one in the file with the higher sequence number wins.  A region that is being flushed gives a loaded
 * file none, and its server still reports success.  So rows that have their own timestamps are read back.
 * Upstream: HRegion.bulkLoadHFiles, for FlushResult.Result.CANNOT_FLUSH.
 */
#include "bulk_parts.h"

#include "fdw/source/source.h"

/* The search for cells of the load's times may read a whole table in vain, so it is given up after so many ms. */
#define SEARCH_TIME		1000

/* Rows are read back in batches of at most so many rows or bytes. */
#define BATCH_ROWS		2000
#define BATCH_BYTES		(4 * 1024 * 1024)

/* These are a row's Puts that have their own timestamps, in HBase's order. */
typedef struct Expected
{
	rc_cell    *cells;
	int			n;
} Expected;

typedef struct Batch
{
	HtableStaging *staging;
	rc_bytes	keys[BATCH_ROWS];
	Expected	expected[BATCH_ROWS];
	int			n;
	Size		bytes;
} Batch;

bool
htable_bulk_may_tie(const HtableStaging *staging)
{
	const HtableLoad *load = staging->load;
	rc_range	range = {staging->pieces[0].first_row, staging->pieces[staging->npieces - 1].last_row, true, true};
	rc_read		read = {
		.table = htable_text_bytes(load->table_name),.time_from = load->earliest,.time_to = load->latest + 1,
		.max_versions = 1,.ranges = &range,.nranges = 1,.limit = 1
	};
	rc_scanner *scanner;
	const rc_row *row = NULL;
	volatile rc_status status;
	rc_error	err;

	if (load->latest < 0)
		return false;
	htable_session_hurry(staging->connection, SEARCH_TIME);
	if (rc_scanner_open(htable_session_client(staging->connection), &read, &scanner, &err) != RC_OK)
		htable_bulk_raise(staging, &err);
	PG_TRY();
	{
		status = htable_host_next_row(scanner, &row, &err);
	}
	PG_FINALLY();
	{
		rc_scanner_close(scanner, false);
	}
	PG_END_TRY();
	if (status == RC_ACCESS_DENIED)
		htable_bulk_raise(staging, &err);
	return status != RC_OK || row != NULL;
}

static int
compare_cells(const void *x, const void *y)
{
	const rc_cell *a = x;
	const rc_cell *b = y;
	int			cmp = htable_name_compare(a->family, a->qualifier, b->family, b->qualifier);

	return cmp != 0 ? cmp : (a->timestamp < b->timestamp) - (a->timestamp > b->timestamp);
}

/* A cell that is not found is hidden by a delete marker or by newer versions, as it would be after an upsert. */
static void
take_row(void *ctx, int place, const rc_row *row)
{
	Batch	   *batch = ctx;
	const Expected *expected = &batch->expected[place];

	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *loaded = bsearch(&row->cells[i], expected->cells, expected->n, sizeof(rc_cell), compare_cells);

		if (loaded != NULL && !rc_bytes_equal(loaded->value, row->cells[i].value))
		{
			rc_bulk_piece *piece = htable_bulk_piece_of(batch->staging, batch->keys[place]);

			piece->state = RC_BULK_RESTAGE;
			piece->may_be_loaded = true;
			return;
		}
	}
}

static void
read_batch(Batch *batch)
{
	const HtableStaging *staging = batch->staging;
	rc_bytes   *families = palloc(list_length(staging->load->families) * sizeof(rc_bytes));
	rc_scanner_stats ignored = {0};
	HtableGet	get = {
		.connection = staging->connection,.table_name = staging->load->table_name,
		.families = families,.nfamilies = list_length(staging->load->families),.keys = batch->keys,.nkeys = batch->n,
		.max_versions = RC_ALL_VERSIONS,.options = &htable_session_options(staging->connection)->tables,.take = take_row,.ctx = batch
	};

	for (int i = 0; i < get.nfamilies; i++)
		families[i] = *(rc_bytes *) list_nth(staging->load->families, i);
	qsort(families, get.nfamilies, sizeof(rc_bytes), htable_bytes_order);
	if (batch->n > 0)
		htable_rows_get(&get, &ignored);
	batch->n = batch->bytes = 0;
}

static void
expect_row(Batch *batch, rc_bytes key, const HtableBulkChanges *cells)
{
	Expected	expected = {palloc_extended(cells->n * sizeof(rc_cell), MCXT_ALLOC_HUGE), 0};

	for (const HtableBulkChange *cell = cells->items; cell < cells->items + cells->n; cell++)
	{
		if (cell->cell.type != RC_CELL_PUT || cell->cell.timestamp == batch->staging->now)
			continue;
		expected.cells[expected.n++] = (rc_cell) {
			.family = *(rc_bytes *) list_nth(batch->staging->load->families, cell->family),
			.qualifier = htable_bytes_copy(cell->cell.qualifier),.value = htable_bytes_copy(cell->cell.value),.timestamp = cell->cell.timestamp
		};
		batch->bytes += cell->cell.qualifier.len + cell->cell.value.len;
	}
	batch->bytes += key.len + cells->n * sizeof(rc_cell);
	if (expected.n == 0)
		return;
	qsort(expected.cells, expected.n, sizeof(rc_cell), compare_cells);
	batch->keys[batch->n] = htable_bytes_copy(key);
	batch->expected[batch->n++] = expected;
}

void
htable_bulk_verify(HtableStaging *staging)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw bulk verification", ALLOCSET_DEFAULT_SIZES);
	MemoryContext batch_context = AllocSetContextCreate(context, "htable_fdw rows read back", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableBulkSort *sort = htable_bulk_sort(staging, RC_BULK_LOADED, "verifying");
	Batch	   *batch = palloc0(sizeof(Batch));
	const HtableBulkChanges *cells;
	rc_bytes	key;

	batch->staging = staging;
	do
	{
		cells = htable_bulk_sorted_row(sort, &key);
		MemoryContextSwitchTo(batch_context);
		if (cells != NULL)
			expect_row(batch, key, cells);
		if (cells == NULL || batch->n == BATCH_ROWS || batch->bytes >= BATCH_BYTES)
		{
			read_batch(batch);
			MemoryContextReset(batch_context);
		}
		MemoryContextSwitchTo(context);
	} while (cells != NULL);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
