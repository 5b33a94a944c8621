/*
 * replication.c
 *		Extracts the keys of changed rows from the WAL entries that region servers replicate.
 *
 * WAL entries are small, and those of many regions are interleaved.  They are sorted by region here, so that a call
 * yields few rc_changes.  Values are never copied.
 * Upstream: ReplicationProtobufUtil, ServerRpcConnection; RPC, Admin and WAL.proto.
 */
#include "replication.h"

#include <stdlib.h>

#include "cells.h"
#include "field.h"
#include "served_call.h"
#include "regionclient/changes.h"

/* Field numbers of ReplicateWALEntryRequest, WALEntry and WALKey */
#define REQUEST_WAL_ENTRY_FIELD			1
#define WAL_ENTRY_KEY_FIELD				1
#define WAL_ENTRY_INLINE_CELLS_FIELD	2
#define WAL_ENTRY_CELL_COUNT_FIELD		3
#define WAL_KEY_REGION_FIELD			1
#define WAL_KEY_TABLE_FIELD				2
#define WAL_KEY_SEQUENCE_FIELD			3
#define WAL_KEY_WRITE_TIME_FIELD		4

/* WALEdit.METAFAMILY: the family of markers for flushes and similar events, which change no row. */
#define WAL_MARKER_FAMILY	"METAFAMILY"

/* WALEdit.BULK_LOAD: the qualifier of a marker for a bulk load into the region that contains the marker's row. */
#define BULK_LOAD_MARKER	"HBASE::BULK_LOAD"

/* Maximum length of "namespace:table".  Each part is a directory name of at most 255 bytes. */
#define MAX_TABLE_NAME_LENGTH	511

typedef struct wal_entry
{
	rc_changes	header;			/* table, region, sequence number and write time; no keys */
	rc_bytes	cells;
} wal_entry;

static rc_status
malformed_call_error(rc_error *err)
{
	return rc_error_set(err, RC_PROTOCOL, "malformed call of replication");
}

rc_status
rc_replication_check_header(rc_bytes header, rc_error *err)
{
	rc_bytes	service;
	rc_bytes	codec;
	rc_bytes	compressor;

	if (!rc_field_find_bytes(header, RC_CONN_HEADER_SERVICE_FIELD, &service) ||
		!rc_field_find_bytes(header, RC_CONN_HEADER_CODEC_FIELD, &codec) ||
		!rc_field_find_bytes(header, RC_CONN_HEADER_COMPRESSOR_FIELD, &compressor))
		return malformed_call_error(err);
	if (!rc_bytes_equal(service, rc_bytes_cstr("AdminService")))
		return rc_error_set(err, RC_PROTOCOL, "only replication is served here");
	/* tags follow a cell's value and are skipped, so both codecs can be read */
	if (compressor.len > 0 || (!rc_bytes_equal(codec, rc_bytes_cstr(RC_REPLICATION_CODEC)) &&
							   !rc_bytes_equal(codec, rc_bytes_cstr(RC_REPLICATION_CODEC "WithTags"))))
		return rc_error_set(err, RC_PROTOCOL, "cells must come by KeyValueCodec, without compression");
	return RC_OK;
}

/* ----- entries ----- */

static bool
is_valid_table_or_region_name(rc_bytes name)
{
	return name.len > 0 && name.len <= MAX_TABLE_NAME_LENGTH && memchr(name.data, '\0', name.len) == NULL;
}

static bool
parse_wal_key(rc_bytes key, wal_entry *e)
{
	return rc_field_find_bytes(key, WAL_KEY_REGION_FIELD, &e->header.region) &&
		rc_field_find_bytes(key, WAL_KEY_TABLE_FIELD, &e->header.table) &&
		rc_field_find_varint(key, WAL_KEY_SEQUENCE_FIELD, &e->header.sequence) &&
		rc_field_find_varint(key, WAL_KEY_WRITE_TIME_FIELD, &e->header.written);
}

/* Parses a WALEntry, and consumes its cells from the start of *block. */
static bool
parse_wal_entry(rc_bytes message, rc_bytes *block, wal_entry *e)
{
	rc_bytes	key;
	rc_bytes	own;
	rc_cell		cell;
	uint64_t	ncells;

	*e = (wal_entry) {.cells = *block};
	if (!rc_field_find_bytes(message, WAL_ENTRY_KEY_FIELD, &key) ||
		!rc_field_find_varint(message, WAL_ENTRY_CELL_COUNT_FIELD, &ncells) ||
		!rc_field_find_bytes(message, WAL_ENTRY_INLINE_CELLS_FIELD, &own))
		return false;
	if (own.len > 0 || !parse_wal_key(key, e))
		return false;
	for (; ncells > 0; ncells--)
		if (!rc_cell_read(block, &cell))
			return false;
	e->cells.len -= block->len;
	return is_valid_table_or_region_name(e->header.table) && is_valid_table_or_region_name(e->header.region);
}

static bool
parse_wal_entries(rc_bytes request, rc_bytes block, rc_buf *entries)
{
	rc_reader	r;
	rc_bytes	message;
	wal_entry	e;

	rc_reader_init(&r, request);
	while (rc_field_next_bytes(&r, REQUEST_WAL_ENTRY_FIELD, &message))
	{
		if (!parse_wal_entry(message, &block, &e))
			return false;
		if (e.cells.len > 0)
			rc_buf_put(entries, &e, sizeof(e));
	}
	return !r.failed && block.len == 0;
}

static int
compare_entries_by_region(const void *a, const void *b)
{
	const rc_changes *x = &((const wal_entry *) a)->header;
	const rc_changes *y = &((const wal_entry *) b)->header;
	int			cmp = rc_bytes_compare(x->region, y->region);

	return cmp != 0 ? cmp : rc_bytes_compare(x->table, y->table);
}

/* ----- changes ----- */

/* Appends the collected row keys, if any, as one rc_changes record, and resets the collection. */
static void
flush_collected_row_keys(rc_buf *out, rc_changes *changes, rc_buf *keys)
{
	if (keys->len == 0 && !keys->failed)
		return;
	rc_buf_put_delimited(out, changes->table);
	rc_buf_put_delimited(out, changes->region);
	rc_buf_put_u64(out, changes->sequence);
	rc_buf_put_u64(out, changes->written);
	rc_buf_put_u32(out, changes->nkeys);
	rc_buf_put_delimited(out, rc_bytes_of(keys->data, keys->len));
	out->failed |= keys->failed;
	changes->nkeys = 0;
	rc_buf_reset(keys);
}

bool
rc_changes_next(rc_bytes *rest, rc_changes *changes)
{
	rc_reader	r;

	rc_reader_init(&r, *rest);
	changes->table = rc_reader_delimited(&r);
	changes->region = rc_reader_delimited(&r);
	changes->sequence = rc_reader_u64(&r);
	changes->written = rc_reader_u64(&r);
	changes->nkeys = rc_reader_u32(&r);
	changes->keys = rc_reader_delimited(&r);
	if (!r.failed)
		*rest = rc_bytes_of(r.at, rc_reader_left(&r));
	return !r.failed;
}

bool
rc_changes_next_row_key(rc_bytes *rest, rc_bytes *key)
{
	rc_reader	r;

	rc_reader_init(&r, *rest);
	*key = rc_reader_delimited(&r);
	if (!r.failed)
		*rest = rc_bytes_of(r.at, rc_reader_left(&r));
	return !r.failed;
}

/* Collects the row keys that a WAL entry changes.  A bulk load marker gets a record of its own. */
static void
collect_row_keys(const wal_entry *e, rc_changes *changes, rc_buf *keys, rc_buf *out)
{
	rc_bytes	cells = e->cells;
	rc_bytes	last = {NULL, 0};
	rc_cell		cell;

	while (rc_cell_read(&cells, &cell))
	{
		bool		is_marker = rc_bytes_equal(cell.family, rc_bytes_cstr(WAL_MARKER_FAMILY));

		if (is_marker && rc_bytes_equal(cell.qualifier, rc_bytes_cstr(BULK_LOAD_MARKER)))
		{
			flush_collected_row_keys(out, changes, keys);
			*changes = e->header;
			rc_buf_put_delimited(keys, cell.row);
			flush_collected_row_keys(out, changes, keys);
		}
		if (is_marker || rc_bytes_equal(cell.row, last))
			continue;
		last = cell.row;
		if (changes->nkeys == 0)
			*changes = e->header;
		changes->sequence = rc_max(changes->sequence, e->header.sequence);
		changes->written = rc_min(changes->written, e->header.written);
		rc_buf_put_delimited(keys, cell.row);
		if (++changes->nkeys == RC_CHANGES_MAX_ROWS || keys->len >= RC_CHANGES_MAX_BYTES)
			flush_collected_row_keys(out, changes, keys);
	}
}

static void
put_changes_of_wal_entries(wal_entry *entries, size_t n, rc_buf *out)
{
	rc_changes	changes = {.nkeys = 0};
	rc_buf		keys;

	rc_buf_init(&keys, out->host);
	qsort(entries, n, sizeof(wal_entry), compare_entries_by_region);
	for (size_t i = 0; i < n; i++)
	{
		collect_row_keys(&entries[i], &changes, &keys, out);
		if (i + 1 == n || compare_entries_by_region(&entries[i], &entries[i + 1]) != 0)
			flush_collected_row_keys(out, &changes, &keys);
	}
	rc_buf_free(&keys);
}

/* ----- calls ----- */

rc_status
rc_replication_parse_call(rc_bytes frame, uint32_t *call_id, rc_buf *changes, rc_error *err)
{
	rc_served_call call;
	rc_buf		entries;
	bool		good;

	if (!rc_served_call_read(frame, &call))
		return malformed_call_error(err);
	if (!rc_bytes_equal(call.method, rc_bytes_cstr("ReplicateWALEntry")))
		return rc_error_set(err, RC_PROTOCOL, "only replication is served here");
	*call_id = call.id;
	rc_buf_init(&entries, changes->host);
	good = parse_wal_entries(call.request, call.cells, &entries);
	changes->failed |= entries.failed;
	if (good && !entries.failed && entries.len > 0)
		put_changes_of_wal_entries((wal_entry *) entries.data, entries.len / sizeof(wal_entry), changes);
	rc_buf_free(&entries);
	if (!good)
		return malformed_call_error(err);
	return changes->failed ? rc_no_memory(err) : RC_OK;
}
