/*
 * journal_format.c
 *		Encodes and parses the entries of a commit journal.
 *
 * The trailer's checksum continues the header's, so a trailer that an earlier entry has left in the file is not valid.
 */
#include "regionclient/journal_format.h"

#include <string.h>
#include <zlib.h>

#include "regionclient/base/bytes.h"

#define JOURNAL_MAGIC			0x48544A4C	/* "HTJL" */
#define JOURNAL_FORMAT_VERSION	1
#define HEADER_CHECKSUM_OFFSET	(RC_JOURNAL_HEADER_SIZE - sizeof(uint32_t))

/* The header's flags. */
#define FLAGS_OFFSET			40
#define FLAG_XID_IS_DURABLE		1
#define FLAG_HAS_RUN			2

static uint32_t
extend_crc32(uint32_t before, const uint8_t *data, size_t size)
{
	return (uint32_t) crc32_z(before, data, size);
}

static uint32_t
trailer_checksum(const rc_journal_entry *entry)
{
	return extend_crc32(rc_load_u32(entry->data + HEADER_CHECKSUM_OFFSET), rc_journal_trailer(entry),
						rc_journal_trailer_size(entry) - sizeof(uint32_t));
}

static uint8_t *
store_big_endian(uint8_t *at, uint64_t number, int width)
{
	while (width-- > 0)
		*at++ = (uint8_t) (number >> 8 * width);
	return at;
}

bool
rc_journal_pack_item(const rc_host *host, const rc_journal_item *item, rc_bytes *packed)
{
	const rc_bytes strings[] = {item->table, item->key, item->last_key, item->change, item->replaced};
	rc_buf		out;

	rc_buf_init(&out, host);
	rc_buf_put_u32(&out, item->server);
	rc_buf_put_u32(&out, item->cluster);
	rc_buf_put_u32(&out, item->user);
	rc_buf_put_u32(&out, item->relation);
	rc_buf_put_u8(&out, (uint8_t) item->durability);
	rc_buf_put_u64(&out, (uint64_t) item->newest_marker);
	for (size_t i = 0; i < sizeof(strings) / sizeof(strings[0]); i++)
		rc_buf_put_delimited(&out, strings[i]);
	*packed = rc_buf_bytes(&out);
	return !out.failed;
}

bool
rc_journal_next_item(rc_bytes *body, rc_journal_item *item)
{
	rc_reader	in;

	rc_reader_init(&in, *body);
	item->server = rc_reader_u32(&in);
	item->cluster = rc_reader_u32(&in);
	item->user = rc_reader_u32(&in);
	item->relation = rc_reader_u32(&in);
	item->durability = (rc_durability) rc_reader_u8(&in);
	item->newest_marker = (int64_t) rc_reader_u64(&in);
	item->table = rc_reader_delimited(&in);
	item->key = rc_reader_delimited(&in);
	item->last_key = rc_reader_delimited(&in);
	item->change = rc_reader_delimited(&in);
	item->replaced = rc_reader_delimited(&in);
	if (!in.failed)
		*body = rc_bytes_of(in.at, rc_reader_left(&in));
	return !in.failed;
}

void
rc_journal_encode_header(const rc_journal_entry *entry)
{
	uint8_t    *at = store_big_endian(store_big_endian(entry->data, JOURNAL_MAGIC, 4), JOURNAL_FORMAT_VERSION, 4);
	uint8_t    *body = entry->data + RC_JOURNAL_HEADER_SIZE;
	uint8_t		flags = 0;

	if (entry->xid_is_durable)
		flags |= FLAG_XID_IS_DURABLE;
	if (entry->run != 0)
	{
		flags |= FLAG_HAS_RUN;
		store_big_endian(body, entry->run, RC_JOURNAL_RUN_SIZE);
	}
	at = store_big_endian(at, (uint64_t) entry->time, 8);
	at = store_big_endian(at, entry->database, 4);
	at = store_big_endian(at, entry->role, 4);
	at = store_big_endian(at, entry->origin, 8);
	at = store_big_endian(at, entry->xid, 8);
	at = store_big_endian(at, flags, 1);
	at = store_big_endian(at, entry->nitems, 4);
	at = store_big_endian(at, entry->body_size, 4);
	at = store_big_endian(at, extend_crc32(0, body, entry->body_size), 4);
	store_big_endian(at, extend_crc32(0, entry->data, HEADER_CHECKSUM_OFFSET), 4);
}

void
rc_journal_seal_trailer(const rc_journal_entry *entry)
{
	uint8_t    *at = store_big_endian(rc_journal_trailer(entry) + entry->nitems,
									  entry->lookup << 1 | entry->rolled_back, 1);

	at = store_big_endian(at, (uint64_t) entry->ended_at, 8);
	store_big_endian(at, trailer_checksum(entry), 4);
}

bool
rc_journal_header_has_run(const uint8_t *header)
{
	return (header[FLAGS_OFFSET] & FLAG_HAS_RUN) != 0;
}

/* Returns whether the body is valid, and sets entry->run. */
static bool
parse_body(rc_journal_entry *entry, size_t size, uint32_t sum)
{
	rc_bytes	body = rc_journal_body(entry);
	rc_journal_item item;
	uint32_t	n = 0;

	if (entry->nitems > size || (uint64_t) RC_JOURNAL_HEADER_SIZE + body.len + rc_journal_trailer_size(entry) > size ||
		extend_crc32(0, body.data, body.len) != sum)
		return false;
	if (rc_journal_header_has_run(entry->data) && body.len >= RC_JOURNAL_RUN_SIZE)
		entry->run = rc_load_u64(body.data);
	for (body = rc_journal_body(entry); rc_journal_next_item(&body, &item);)
		n++;
	return body.len == 0 && n == entry->nitems;
}

rc_journal_status
rc_journal_parse(uint8_t *data, size_t size, rc_journal_entry *entry)
{
	uint8_t    *trailer;
	rc_reader	in;

	*entry = (rc_journal_entry) {.data = data};
	rc_reader_init(&in, rc_bytes_of(data, size));
	if (size < RC_JOURNAL_HEADER_SIZE || rc_reader_u32(&in) != JOURNAL_MAGIC)
		return RC_JOURNAL_BAD_HEADER;
	if (rc_reader_u32(&in) != JOURNAL_FORMAT_VERSION)
		return RC_JOURNAL_OTHER_VERSION;
	if (extend_crc32(0, data, HEADER_CHECKSUM_OFFSET) != rc_load_u32(data + HEADER_CHECKSUM_OFFSET))
		return RC_JOURNAL_BAD_HEADER;
	entry->time = (int64_t) rc_reader_u64(&in);
	entry->database = rc_reader_u32(&in);
	entry->role = rc_reader_u32(&in);
	entry->origin = rc_reader_u64(&in);
	entry->xid = rc_reader_u64(&in);
	entry->xid_is_durable = (rc_reader_u8(&in) & FLAG_XID_IS_DURABLE) != 0;
	entry->nitems = rc_reader_u32(&in);
	entry->body_size = rc_reader_u32(&in);
	if (!parse_body(entry, size, rc_reader_u32(&in)))
	{
		entry->run = entry->nitems = entry->body_size = 0;
		return RC_JOURNAL_BAD_BODY;
	}
	trailer = rc_journal_trailer(entry);
	if (trailer_checksum(entry) == rc_load_u32(trailer + rc_journal_trailer_size(entry) - sizeof(uint32_t)))
	{
		/* Releases 1.5 to 1.11 also set the bit 8, which is ignored. */
		entry->rolled_back = trailer[entry->nitems] & 1;
		entry->lookup = (rc_journal_outcome_lookup_state) (trailer[entry->nitems] >> 1 & 3);
		entry->ended_at = (int64_t) rc_load_u64(trailer + entry->nitems + 1);
	}
	else
		memset(trailer, RC_JOURNAL_UNKNOWN, entry->nitems);
	return RC_JOURNAL_OK;
}
