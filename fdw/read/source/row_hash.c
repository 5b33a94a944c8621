/*
 * row_hash.c
 *		Stores HBase rows by a hash value, in memory and temporary files.
 *
 * Each row becomes a record that begins with its hash value and sequence number.  The records are sorted as bytea and
 * appended to a log.  A directory has the log offset for each prefix of hash bits, so a lookup takes one seek.
 */
#include "row_hash.h"
#include "fdw/xact/pending/temp_file.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "port/pg_bitutils.h"
#include "port/pg_bswap.h"
#include "utils/typcache.h"

/* Maximum number of hash bits that index the table of file offsets, which must fit into one allocation. */
#define MAX_HASH_BUCKET_BITS	26

/* Header of a row's record.  It must have no padding, since records are sorted as bytes. */
typedef struct StoredRowHeader
{
	uint32		hash;			/* Hash value, big-endian. */
	uint8		number[8];		/* Sequence number of the row, big-endian. */
	uint32		len;			/* Bytes of the whole record. */
	uint32		key_len;
	uint32		ncells;
} StoredRowHeader;

/* Position of the next stored row with a given hash value, in the sorted temporary file. */
typedef struct HashMatchCursor
{
	uint32		hash;
	uint64		offset;
	bool		has_row;
	StoredRowHeader head;
} HashMatchCursor;

struct HtableRowHash
{
	Tuplesortstate *sort;		/* Sorts the added rows by hash value; NULL once all have been written to the file. */
	uint64		nrows;
	uint64		bytes;
	size_t		max_row_cells;	/* Number of cells of the largest row. */
	HtableTempFile *log;
	int			bits;
	uint64	   *directory;

	/* First row that was added with the wildcard hash value HTABLE_HASH_MATCHING_ANY_LOOKUP. */
	HashMatchCursor first_of_any;
	HashMatchCursor any;			/* The lookup's next row with HTABLE_HASH_MATCHING_ANY_LOOKUP. */
	HashMatchCursor found;			/* The lookup's next row with the requested hash value. */
	StringInfoData record;		/* Buffer for one record, as large as the largest. */
	rc_cell    *cells;
	rc_row		row;
};

/* ---- reading ---- */

static uint64
hash_bucket_number(const HtableRowHash *index, uint32 hash)
{
	return (uint64) hash >> (32 - index->bits);
}

/* Returns a cursor at the first row with this hash value at or after an offset of the sorted temporary file. */
static HashMatchCursor
first_row_with_hash(HtableRowHash *index, uint32 hash, uint64 offset)
{
	HashMatchCursor cursor = {hash, offset, false};

	for (; cursor.offset < index->bytes; cursor.offset += cursor.head.len)
	{
		CHECK_FOR_INTERRUPTS();
		htable_temp_read(index->log, cursor.offset, &cursor.head, sizeof(StoredRowHeader));
		cursor.has_row = pg_ntoh32(cursor.head.hash) == hash;
		if (pg_ntoh32(cursor.head.hash) >= hash)
			break;
	}
	return cursor;
}

void
htable_row_hash_start_lookup(HtableRowHash *index, uint32 hash)
{
	Assert(index->sort == NULL);
	index->any = index->first_of_any;
	index->found.has_row = false;
	if (hash != HTABLE_HASH_MATCHING_ANY_LOOKUP)
		index->found = first_row_with_hash(index, hash, index->directory[hash_bucket_number(index, hash)]);
}

static void
load_row_at_cursor(HtableRowHash *index, const HashMatchCursor *cursor)
{
	rc_bytes	key = htable_bytes_view(index->record.data, cursor->head.key_len);
	rc_bytes	cells = {key.data + key.len, cursor->head.len - sizeof(StoredRowHeader) - key.len};

	htable_temp_read(index->log, cursor->offset + sizeof(StoredRowHeader), index->record.data, key.len + cells.len);
	index->row = (rc_row) {key, index->cells, cursor->head.ncells};
	for (size_t i = 0; i < index->row.ncells; i++)
		(void) htable_take_cell(&cells, key, &index->cells[i]);
}

const rc_row *
htable_row_hash_next_match(HtableRowHash *index)
{
	HashMatchCursor *cursor = &index->found;

	if (index->any.has_row &&
		(!cursor->has_row || memcmp(index->any.head.number, cursor->head.number, sizeof(cursor->head.number)) < 0))
		cursor = &index->any;
	if (!cursor->has_row)
		return NULL;
	load_row_at_cursor(index, cursor);
	*cursor = first_row_with_hash(index, cursor->hash, cursor->offset + cursor->head.len);
	return &index->row;
}

/* ---- writing ---- */

HtableRowHash *
htable_row_hash_make(void)
{
	HtableRowHash *index = palloc0(sizeof(HtableRowHash));

	index->sort = tuplesort_begin_datum(BYTEAOID, lookup_type_cache(BYTEAOID, TYPECACHE_LT_OPR)->lt_opr, InvalidOid,
										false, work_mem, NULL, TUPLESORT_NONE);
	index->log = htable_temp_open(CurrentResourceOwner, HTABLE_TEMP_WORK_MEM);
	initStringInfo(&index->record);
	return index;
}

uint64
htable_row_hash_add_row(HtableRowHash *index, uint32 hash, const rc_row *row)
{
	StringInfo	record = &index->record;
	StoredRowHeader head = {.hash = pg_hton32(hash),.key_len = row->key.len,.ncells = row->ncells};
	uint64		number = pg_hton64(index->nrows);

	Assert(index->sort != NULL);
	resetStringInfo(record);
	appendStringInfoSpaces(record, VARHDRSZ + sizeof(head));
	htable_append_bytes(record, row->key);
	htable_append_cells(record, row);
	head.len = record->len - VARHDRSZ;
	memcpy(head.number, &number, sizeof(number));
	SET_VARSIZE(record->data, record->len);
	memcpy(VARDATA(record->data), &head, sizeof(head));
	tuplesort_putdatum(index->sort, PointerGetDatum(record->data), false);
	index->max_row_cells = Max(index->max_row_cells, row->ncells);
	index->nrows++;
	index->bytes += head.len;
	return index->bytes;
}

void
htable_row_hash_finish_adding(HtableRowHash *index)
{
	uint64		most = Min(index->nrows + 1, (uint64) work_mem * 1024 / sizeof(uint64));
	uint64		bucket = 0;
	Datum		sorted;

	index->bits = Min(pg_leftmost_one_pos64(most), MAX_HASH_BUCKET_BITS);
	index->directory = MemoryContextAlloc(GetMemoryChunkContext(index), sizeof(uint64) << index->bits);
	index->cells = MemoryContextAllocHuge(GetMemoryChunkContext(index), sizeof(rc_cell) * index->max_row_cells);
	tuplesort_performsort(index->sort);
	while (compat_tuplesort_next_datum(index->sort, &sorted))
	{
		StoredRowHeader *head = (StoredRowHeader *) VARDATA(DatumGetPointer(sorted));

		CHECK_FOR_INTERRUPTS();
		while (bucket <= hash_bucket_number(index, pg_ntoh32(head->hash)))
			index->directory[bucket++] = htable_temp_length(index->log);
		htable_temp_append(index->log, head, head->len);
		pfree(DatumGetPointer(sorted));
	}
	while (bucket < UINT64CONST(1) << index->bits)
		index->directory[bucket++] = index->bytes;
	tuplesort_end(index->sort);
	index->sort = NULL;
	index->first_of_any = first_row_with_hash(index, HTABLE_HASH_MATCHING_ANY_LOOKUP, 0);
}

void
htable_row_hash_end(HtableRowHash *index)
{
	if (index->sort != NULL)
		tuplesort_end(index->sort);
	htable_temp_remove(index->log);
}
