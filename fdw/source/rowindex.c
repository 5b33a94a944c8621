/*
 * rowindex.c
 *		Stores HBase rows by a hash value, in memory and temporary files.
 *
 * Each row becomes a record that begins with its hash value and sequence number.  The records are sorted as bytea and
 * appended to a log.  A directory has the log offset for each prefix of hash bits, so a lookup takes one seek.
 */
#include "rowindex.h"
#include "fdw/pending/temp_file.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "port/pg_bitutils.h"
#include "port/pg_bswap.h"
#include "utils/typcache.h"

/* Maximum hash bits that index the directory, which must fit into one allocation. */
#define MAX_DIRECTORY_BITS	26

/* Header of a row's record.  It must have no padding, since records are sorted as bytes. */
typedef struct RowHeader
{
	uint32		hash;			/* Hash value, big-endian. */
	uint8		number[8];		/* Sequence number of the row, big-endian. */
	uint32		len;			/* Bytes of the whole record. */
	uint32		key_len;
	uint32		ncells;
} RowHeader;

/* Header of a cell in a record, followed by the family, qualifier and value. */
typedef struct CellHeader
{
	uint64		timestamp;
	uint32		value_len;
	uint32		qualifier_len;
	uint8		family_len;
	uint8		type;
} CellHeader;

#define CELL_HEADER_BYTES	(offsetof(CellHeader, type) + sizeof(uint8))

/* Position in the log of the next row with a given hash value. */
typedef struct Cursor
{
	uint32		hash;
	uint64		offset;
	bool		has_row;
	RowHeader	head;
} Cursor;

struct HtableRowIndex
{
	Tuplesortstate *sort;		/* NULL once all rows have been moved to the log. */
	uint64		nrows;
	uint64		bytes;
	size_t		max_row_cells;	/* Number of cells of the largest row. */
	HtableTempFile *log;
	int			bits;
	uint64	   *directory;

	Cursor		first_of_any;	/* First row with the hash value HTABLE_HASH_ANY. */
	Cursor		any;			/* The lookup's next row with HTABLE_HASH_ANY. */
	Cursor		found;			/* The lookup's next row with the requested hash value. */
	StringInfoData record;		/* Buffer for one record, as large as the largest. */
	rc_cell    *cells;
	rc_row		row;
};

/* ---- reading ---- */

static uint64
bucket_of(const HtableRowIndex *index, uint32 hash)
{
	return (uint64) hash >> (32 - index->bits);
}

/* Returns a cursor at the first row with this hash value at or after a log offset. */
static Cursor
cursor_at(HtableRowIndex *index, uint32 hash, uint64 offset)
{
	Cursor		cursor = {hash, offset, false};

	for (; cursor.offset < index->bytes; cursor.offset += cursor.head.len)
	{
		CHECK_FOR_INTERRUPTS();
		htable_temp_read(index->log, cursor.offset, &cursor.head, sizeof(RowHeader));
		cursor.has_row = pg_ntoh32(cursor.head.hash) == hash;
		if (pg_ntoh32(cursor.head.hash) >= hash)
			break;
	}
	return cursor;
}

void
htable_rowindex_find(HtableRowIndex *index, uint32 hash)
{
	Assert(index->sort == NULL);
	index->any = index->first_of_any;
	index->found.has_row = false;
	if (hash != HTABLE_HASH_ANY)
		index->found = cursor_at(index, hash, index->directory[bucket_of(index, hash)]);
}

static void
read_row(HtableRowIndex *index, const Cursor *cursor)
{
	const uint8_t *at = (const uint8_t *) index->record.data;

	htable_temp_read(index->log, cursor->offset + sizeof(RowHeader), index->record.data,
					 cursor->head.len - sizeof(RowHeader));
	index->row = (rc_row) {{at, cursor->head.key_len}, index->cells, cursor->head.ncells};
	at += cursor->head.key_len;
	for (size_t i = 0; i < index->row.ncells; i++)
	{
		rc_cell    *cell = &index->cells[i];
		CellHeader	head;

		memcpy(&head, at, CELL_HEADER_BYTES);
		cell->row = index->row.key;
		cell->family = (rc_bytes) {at + CELL_HEADER_BYTES, head.family_len};
		cell->qualifier = (rc_bytes) {cell->family.data + head.family_len, head.qualifier_len};
		cell->value = (rc_bytes) {cell->qualifier.data + head.qualifier_len, head.value_len};
		cell->timestamp = head.timestamp;
		cell->type = head.type;
		at = cell->value.data + head.value_len;
	}
}

const rc_row *
htable_rowindex_next(HtableRowIndex *index)
{
	Cursor	   *cursor = &index->found;

	if (index->any.has_row &&
		(!cursor->has_row || memcmp(index->any.head.number, cursor->head.number, sizeof(cursor->head.number)) < 0))
		cursor = &index->any;
	if (!cursor->has_row)
		return NULL;
	read_row(index, cursor);
	*cursor = cursor_at(index, cursor->hash, cursor->offset + cursor->head.len);
	return &index->row;
}

/* ---- writing ---- */

HtableRowIndex *
htable_rowindex_make(void)
{
	HtableRowIndex *index = palloc0(sizeof(HtableRowIndex));

	index->sort = tuplesort_begin_datum(BYTEAOID, lookup_type_cache(BYTEAOID, TYPECACHE_LT_OPR)->lt_opr, InvalidOid,
										false, work_mem, NULL, TUPLESORT_NONE);
	index->log = htable_temp_open(CurrentResourceOwner, HTABLE_TEMP_WORK_MEM);
	initStringInfo(&index->record);
	return index;
}

static void
append_bytes(StringInfo record, const void *data, size_t len)
{
	if (len > 0)
		appendBinaryStringInfoNT(record, data, (int) len);
}

uint64
htable_rowindex_add(HtableRowIndex *index, uint32 hash, const rc_row *row)
{
	StringInfo	record = &index->record;
	RowHeader	head = {.hash = pg_hton32(hash),.key_len = row->key.len,.ncells = row->ncells};
	uint64		number = pg_hton64(index->nrows);

	Assert(index->sort != NULL);
	resetStringInfo(record);
	appendStringInfoSpaces(record, VARHDRSZ + sizeof(head));
	append_bytes(record, row->key.data, row->key.len);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		CellHeader	cell_head = {cell->timestamp, cell->value.len, cell->qualifier.len, cell->family.len, cell->type};

		append_bytes(record, &cell_head, CELL_HEADER_BYTES);
		append_bytes(record, cell->family.data, cell->family.len);
		append_bytes(record, cell->qualifier.data, cell->qualifier.len);
		append_bytes(record, cell->value.data, cell->value.len);
	}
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
htable_rowindex_finish(HtableRowIndex *index)
{
	uint64		most = Min(index->nrows + 1, (uint64) work_mem * 1024 / sizeof(uint64));
	uint64		bucket = 0;
	Datum		sorted;

	index->bits = Min(pg_leftmost_one_pos64(most), MAX_DIRECTORY_BITS);
	index->directory = MemoryContextAlloc(GetMemoryChunkContext(index), sizeof(uint64) << index->bits);
	index->cells = MemoryContextAllocHuge(GetMemoryChunkContext(index), sizeof(rc_cell) * index->max_row_cells);
	tuplesort_performsort(index->sort);
	while (compat_sorted_datum(index->sort, &sorted))
	{
		RowHeader  *head = (RowHeader *) VARDATA(DatumGetPointer(sorted));

		CHECK_FOR_INTERRUPTS();
		while (bucket <= bucket_of(index, pg_ntoh32(head->hash)))
			index->directory[bucket++] = htable_temp_length(index->log);
		htable_temp_append(index->log, head, head->len);
		pfree(DatumGetPointer(sorted));
	}
	while (bucket < UINT64CONST(1) << index->bits)
		index->directory[bucket++] = index->bytes;
	tuplesort_end(index->sort);
	index->sort = NULL;
	index->first_of_any = cursor_at(index, HTABLE_HASH_ANY, 0);
}

void
htable_rowindex_end(HtableRowIndex *index)
{
	if (index->sort != NULL)
		tuplesort_end(index->sort);
	htable_temp_remove(index->log);
}
