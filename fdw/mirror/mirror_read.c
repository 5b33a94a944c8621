/*
 * mirror_read.c
 *		Reads rows of HBase for a mirror, and converts between row keys and key columns.
 *
 * Rows are read as a scan of the foreign table reads them, but without the changes that wait
 * for this transaction's COMMIT.  Decoding may run the checks of domains, so it is done in a
 * subtransaction.  After an error, a new subtransaction continues with the next row.
 */
#include "mirror_rows.h"

#include "lib/qunique.h"
#include "miscadmin.h"

/* Size of decoded tuples at which a batch ends, including the row that reaches it. */
#define DECODED_BATCH_MAX_BYTES	((Size) 32 * 1024 * 1024)

/* Timeout of an RPC that reads rows, as a multiple of the timeout for checking whether a region answers. */
#define READ_TO_PROBE_TIMEOUT_RATIO	3

/* ---- reading row by row ---- */

HtableRangeSet *
htable_mirror_full_key_range(const HtableMirrorRel *mrel)
{
	return htable_ranges_keys(htable_ranges_prefix(mrel->mapping->key_prefix));
}

HtableRangeSet *
htable_ranges_after(const HtableRangeSet *ranges, rc_bytes key)
{
	if (key.len > 0)
		ranges = htable_ranges_intersect(ranges, htable_ranges_compare(HTABLE_GT, key));
	return htable_ranges_keys(ranges);
}

void
htable_mirror_raise_read_error(const HtableMirrorRel *mrel, const rc_error *failure)
{
	htable_host_raise(failure, GetForeignServer(mrel->mapping->serverid)->servername, mrel->mapping->table_name);
}

static void
close_reader(HtableMirrorReader *reader)
{
	htable_fetch_close(&reader->table->fetch, false);
	htable_decoder_report(reader->decoder);
}

static HtableMirrorReader *
make_reader(const HtableMirrorRel *mrel, HtableMapping *mapping, HtableReadDepth depth)
{
	HtableMirrorReader *reader = palloc0(sizeof(HtableMirrorReader));

	reader->mrel = mrel;
	if (depth == HTABLE_READ_ROWS)
		reader->attnos = mrel->attnos;
	else
		reader->attnos = list_truncate(list_copy(mrel->attnos), mrel->keys->natts);
	reader->decoder = htable_unplanned_decoder(mapping, reader->attnos);
	reader->slot = MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(mrel->foreign)), &TTSOpsVirtual);
	reader->values = palloc(sizeof(Datum) * mrel->columns->natts);
	reader->nulls = palloc(sizeof(bool) * mrel->columns->natts);
	return reader;
}

HtableMirrorReader *
htable_reader_open(const HtableMirrorRel *mrel, const HtableRangeSet *ranges, uint64 limit,
				   HtableReadDepth depth, bool any_order)
{
	const HtableMapping *mapping = mrel->mapping;
	HtableMirrorReader *reader = make_reader(mrel, mrel->mapping, depth);
	HtableUnplanned *table;

	/* A mirror shows only committed rows, so ignore a pending bulk load; its rows arrive after COMMIT. */
	table = reader->table = htable_unplanned_open(reader->decoder, GetUserId(), NULL,
												  HTABLE_SKIP_BULK_LOAD_CHECK | HTABLE_SKIP_ROW_BUDGET);
	table->read.ranges = htable_fetch_ranges(ranges);
	table->read.nranges = ranges->nranges;
	table->read.limit = limit;
	table->read.whole = true;
	table->read.any_order = any_order;
	table->read.filter_ranges = htable_enable_range_filter;
	table->read.patience = mrel->timeout_ms * READ_TO_PROBE_TIMEOUT_RATIO;
	/* With row_ttl, the versions of the row marker decide whether a row exists, so they must be read. */
	if (depth != HTABLE_READ_ROWS && mapping->row_ttl == 0)
		htable_columnset_fill(&table->read, mapping, HTABLE_MARKER_FIRST_KEY, reader->decoder->attnos, 0, NULL,
							  htable_session_host(table->connection));
	htable_measure_key_list(table->connection, mapping, &table->read);
	if (ranges->nranges > 0)
		htable_unplanned_open_scanner(table);
	return reader;
}

/* Returns true if the error may be limited to one region or row. */
static bool
is_region_or_row_error(rc_status status)
{
	return status == RC_OPERATION_TIMEOUT || status == RC_TOO_LARGE || status == RC_SERVER_IO ||
		status == RC_SERVER_FINAL || status == RC_SERVER_UNKNOWN;
}

const rc_row *
htable_reader_next(HtableMirrorReader *reader)
{
	rc_scanner *scanner = reader->table->fetch.scanner;
	const rc_row *row = NULL;
	rc_status	status = RC_OK;

	CHECK_FOR_INTERRUPTS();
	htable_session_set_deadline(reader->table->connection);
	while (scanner != NULL && (status = rc_scanner_next(scanner, &row, &reader->failure)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	reader->failure.status = status;
	if (status != RC_OK && (reader->mrel->timeout_ms == 0 || !is_region_or_row_error(status)))
		htable_mirror_raise_read_error(reader->mrel, &reader->failure);
	if (status == RC_OK && row != NULL)
		return row;
	close_reader(reader);
	return NULL;
}

/* Decodes an HBase row into reader->values.  If the row has no cells, only its key is decoded. */
bool
htable_reader_decode(HtableMirrorReader *reader, const rc_row *row)
{
	bool		good;

	if (row->ncells > 0)
		good = htable_decode_row(reader->decoder, row, reader->slot);
	else
		good = htable_decode_key(reader->decoder, row->key, reader->slot);
	foreach_int(attno, reader->attnos)
	{
		reader->values[foreach_current_index(attno)] = reader->slot->tts_values[attno - 1];
		reader->nulls[foreach_current_index(attno)] = reader->slot->tts_isnull[attno - 1];
	}
	return good;
}

bool
htable_reader_key_is_noncanonical(const HtableMirrorReader *reader, rc_bytes key)
{
	return !rc_bytes_equal(htable_key_of_slot(reader->mrel->mapping, reader->slot, NULL), key);
}

/* ---- batches ---- */

/* State of a loop over rows or keys, which resumes in a new subtransaction after each error. */
typedef struct ResumableRowLoop
{
	HtableMirrorReader *reader;
	MemoryContext results;
	MemoryContext scratch;		/* reset for each row */

	/* Used only by htable_mirror_read_key_ranges. */
	HtableRowBatch batch;
	HtableReadDepth depth;
	bool		checks_spelling;
	Size		bytes;
	HtableMirrorRow *current;	/* row being decoded, which an error belongs to; NULL while reading from HBase */

	/* Used only to decode and encode keys. */
	int			next;
	int			n;
	const List *rows;
	HeapTuple  *tuples;
	rc_bytes   *keys;
} ResumableRowLoop;

/* Switches to a temporary memory context, which end_row_loop deletes. */
static ResumableRowLoop
begin_row_loop(void)
{
	ResumableRowLoop		pass = {.results = CurrentMemoryContext};

	MemoryContextSwitchTo(AllocSetContextCreate(pass.results, "htable_fdw mirror reader", ALLOCSET_DEFAULT_SIZES));
	pass.scratch = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw mirrored row", ALLOCSET_DEFAULT_SIZES);
	return pass;
}

static void
end_row_loop(const ResumableRowLoop *pass)
{
	MemoryContextSwitchTo(pass->results);
	MemoryContextDelete(MemoryContextGetParent(pass->scratch));
}

static void
reset_per_row_memory(const ResumableRowLoop *pass)
{
	CHECK_FOR_INTERRUPTS();
	MemoryContextReset(pass->scratch);
	MemoryContextSwitchTo(pass->scratch);
}

static HeapTuple
form_tuple_of_current_row(const ResumableRowLoop *pass, TupleDesc desc)
{
	MemoryContext caller = MemoryContextSwitchTo(pass->results);
	HeapTuple	tuple = heap_form_tuple(desc, pass->reader->values, pass->reader->nulls);

	MemoryContextSwitchTo(caller);
	return tuple;
}

static bool
read_and_decode_hbase_rows(void *arg)
{
	ResumableRowLoop	   *pass = arg;
	const HtableMirrorRel *mrel = pass->reader->mrel;

	while (pass->bytes < DECODED_BATCH_MAX_BYTES)
	{
		const rc_row *row;

		pass->current = NULL;
		if ((row = htable_reader_next(pass->reader)) == NULL)
			break;
		MemoryContextSwitchTo(pass->results);
		pass->current = palloc(sizeof(HtableMirrorRow));
		*pass->current = (HtableMirrorRow) {.key = htable_bytes_copy(row->key),.exists = true};
		pass->batch.rows = lappend(pass->batch.rows, pass->current);
		reset_per_row_memory(pass);
		if (pass->depth == HTABLE_READ_EXISTENCE || !htable_reader_decode(pass->reader, row))
			continue;
		pass->current->tuple = form_tuple_of_current_row(pass,
														 pass->depth == HTABLE_READ_ROWS ? mrel->columns : mrel->keys);
		pass->bytes += pass->current->tuple->t_len;
		/* Assume a non-canonical key first: the next statement raises an error if the key columns cannot be encoded. */
		pass->current->is_spelling = pass->checks_spelling;
		pass->current->is_spelling = pass->checks_spelling && htable_reader_key_is_noncanonical(pass->reader, row->key);
	}
	return true;
}

HtableRowBatch
htable_mirror_read_key_ranges(const HtableMirrorRel *mrel, const HtableRangeSet *ranges, int limit,
							  HtableReadDepth depth)
{
	ResumableRowLoop		pass = begin_row_loop();
	ErrorData  *error;

	pass.reader = htable_reader_open(mrel, ranges, limit, depth, false);
	pass.depth = depth;
	pass.checks_spelling = !htable_row_keys_decode_uniquely(mrel);
	MemoryContextSwitchTo(pass.results);
	while ((error = htable_try_catching_row_error(read_and_decode_hbase_rows, &pass)) != NULL)
	{
		if (pass.current == NULL)
			ReThrowError(error);
		if (pass.current->tuple == NULL)
			pass.current->error = error;
	}
	if (pass.reader->failure.status != RC_OK)
		pass.batch.failure = memcpy(palloc(sizeof(rc_error)), &pass.reader->failure, sizeof(rc_error));
	pass.batch.is_complete = pass.reader->table->fetch.scanner == NULL && pass.batch.failure == NULL &&
		(limit == 0 || list_length(pass.batch.rows) < limit);
	close_reader(pass.reader);
	end_row_loop(&pass);
	return pass.batch;
}

/* ---- keys ---- */

/* Calls `convert` until all keys are processed, skipping each key for which it raises an error. */
static void
convert_keys_skipping_errors(ResumableRowLoop *pass, const HtableMirrorRel *mrel, HtableMapping *mapping,
							 bool (*convert) (void *pass))
{
	pass->reader = make_reader(mrel, mapping, HTABLE_READ_KEYS);
	while (pass->next < pass->n)
		htable_try_catching_row_error(convert, pass);
	end_row_loop(pass);
}

static bool
decode_remaining_row_keys(void *arg)
{
	ResumableRowLoop	   *pass = arg;

	while (pass->next < pass->n)
	{
		HtableMirrorRow *row = list_nth(pass->rows, pass->next++);

		reset_per_row_memory(pass);
		if (htable_reader_decode(pass->reader, &(rc_row) {.key = row->key}))
			row->tuple = form_tuple_of_current_row(pass, pass->reader->mrel->keys);
	}
	return true;
}

/*
 * Decodes each row's key into its key columns.  A key that does not decode has never had a local row, so that is no
 * error.  Domains are not checked, since a row may be older than their constraints.
 */
void
htable_mirror_decode_keys(const HtableMirrorRel *mrel, const List *rows)
{
	ResumableRowLoop		pass = begin_row_loop();
	HtableMapping *unchecked = htable_mapping_without_domains(mrel->foreign);

	pass.rows = rows;
	pass.n = list_length(rows);
	convert_keys_skipping_errors(&pass, mrel, unchecked != NULL ? unchecked : mrel->mapping, decode_remaining_row_keys);
}

static bool
encode_remaining_row_keys(void *arg)
{
	ResumableRowLoop	   *pass = arg;
	const HtableMirrorReader *reader = pass->reader;

	while (pass->next < pass->n)
	{
		int			i = pass->next++;
		rc_bytes	key;

		reset_per_row_memory(pass);
		heap_deform_tuple(pass->tuples[i], reader->mrel->keys, reader->values, reader->nulls);
		foreach_int(attno, reader->attnos)
		{
			reader->slot->tts_values[attno - 1] = reader->values[foreach_current_index(attno)];
			reader->slot->tts_isnull[attno - 1] = reader->nulls[foreach_current_index(attno)];
		}
		key = htable_key_of_slot(reader->mrel->mapping, reader->slot, NULL);
		MemoryContextSwitchTo(pass->results);
		pass->keys[i] = htable_bytes_copy(key);
	}
	return true;
}

rc_bytes *
htable_mirror_encode_keys(const HtableMirrorRel *mrel, HeapTuple *tuples, int n)
{
	rc_bytes   *keys = palloc0(sizeof(rc_bytes) * n);
	ResumableRowLoop		pass = begin_row_loop();

	pass.tuples = tuples;
	pass.keys = keys;
	pass.n = n;
	convert_keys_skipping_errors(&pass, mrel, mrel->mapping, encode_remaining_row_keys);
	return keys;
}

int
htable_mirror_sort_keys(rc_bytes *keys, int n)
{
	qsort(keys, n, sizeof(rc_bytes), htable_bytes_order);
	return (int) qunique(keys, n, sizeof(rc_bytes), htable_bytes_order);
}

HtableRowBatch
htable_mirror_read_rows_by_key(const HtableMirrorRel *mrel, const rc_bytes *keys, int n, HtableReadDepth depth)
{
	HtableRangeSet points = {n, palloc(sizeof(HtableRange) * n)};

	for (int i = 0; i < n; i++)
		points.ranges[i] = (HtableRange) {keys[i], keys[i], true, true, true};
	return htable_mirror_read_key_ranges(mrel, &points, 0, depth);
}

HtableMirrorRow *
htable_batch_find_row(const HtableRowBatch *batch, rc_bytes key)
{
	for (int low = 0, high = list_length(batch->rows); low < high;)
	{
		int			middle = low + (high - low) / 2;
		HtableMirrorRow *row = list_nth(batch->rows, middle);
		int			order = htable_bytes_compare(key, row->key);

		if (order == 0)
			return row;
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return NULL;
}

bool
htable_batch_read_reached_key(const HtableRowBatch *batch, rc_bytes key)
{
	return batch->is_complete ||
		(batch->rows != NIL && htable_bytes_compare(key, ((HtableMirrorRow *) llast(batch->rows))->key) <= 0);
}
