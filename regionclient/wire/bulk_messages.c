/*
 * bulk_messages.c
 *		Writes the requests of bulk loads, and parses their responses.
 *
 * The numbers of the fields are those of PrepareBulkLoadRequest, BulkLoadHFileRequest, DelegationToken,
 * CleanupBulkLoadRequest and their responses in HBase's Client.proto.  All of them are known to HBase 2.0.
 */
#include "bulk_messages.h"

#include "field.h"
#include "tablename.h"

/* HDFS allows paths of 8000 characters (HdfsServerConstants.MAX_PATH_LENGTH). */
#define MAX_URL_LENGTH	8192

/* ----- URLs ----- */

static bool
has_only_safe_components(rc_bytes path)
{
	size_t		len = 0;
	size_t		dots = 0;

	for (size_t at = 1; at <= path.len; at++)
	{
		if (at < path.len && path.data[at] != '/')
		{
			len++;
			dots += path.data[at] == '.';
		}
		else if (len <= 2 && dots == len)
			return false;
		else
			len = dots = 0;
	}
	return path.len == 0 || path.data[0] == '/';
}

bool
rc_hadoop_url_parse(rc_bytes text, rc_hadoop_url *url)
{
	size_t		at = 0;

	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] < ' ')
			return false;
	while (at < text.len && text.data[at] != ':' && text.data[at] != '/')
		at++;
	if (at == 0 || at + 1 >= text.len || text.data[at] != ':' || text.len > MAX_URL_LENGTH)
		return false;
	url->scheme = rc_bytes_of(text.data, at++);
	url->authority = rc_bytes_of(text.data + at, 0);
	if (at + 1 < text.len && text.data[at] == '/' && text.data[at + 1] == '/')
	{
		url->authority.data += 2;
		for (at += 2; at < text.len && text.data[at] != '/'; at++)
			url->authority.len++;
	}
	url->path = rc_bytes_of(text.data + at, text.len - at);
	while (url->path.len > 0 && url->path.data[url->path.len - 1] == '/')
		url->path.len--;
	return has_only_safe_components(url->path);
}

/* ----- delegation tokens ----- */

/* Decodes unpadded URL-safe base64 (RFC 4648, section 5). */
static bool
decode_base64(rc_bytes text, rc_buf *out)
{
	static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
	uint32_t	group = 0;
	int			bits = 0;

	for (size_t i = 0; i < text.len; i++)
	{
		const char *digit = memchr(digits, text.data[i], sizeof(digits) - 1);

		if (digit == NULL)
			return false;
		group = (group & 0xff) << 6 | (uint32_t) (digit - digits);
		bits += 6;
		if (bits >= 8)
		{
			bits -= 8;
			rc_buf_put_u8(out, (uint8_t) (group >> bits));
		}
	}
	return !out->failed;
}

/*
 * Reads length-prefixed bytes.  WritableUtils.writeVInt writes a length up to 127 as is, a greater one after 0x8f or
 * 0x8e.
 */
static rc_bytes
read_length_prefixed(rc_reader *r)
{
	size_t		len = rc_reader_u8(r);

	if (len == 0x8f)
		len = rc_reader_u8(r);
	else if (len == 0x8e)
		len = rc_reader_u16(r);
	else if (len > 0x7f)
		r->failed = true;
	return rc_reader_bytes(r, len);
}

/* Decodes a Hadoop delegation token from its URL form. Upstream: Token.write and Token.encodeToUrlString. */
bool
rc_hadoop_token_decode(rc_bytes text, rc_buf *memory, rc_hadoop_token *token)
{
	rc_reader	r;

	rc_buf_reset(memory);
	if (!decode_base64(text, memory) || memory->len == 0)
		return false;
	rc_reader_init(&r, rc_buf_bytes(memory));
	token->identifier = read_length_prefixed(&r);
	token->password = read_length_prefixed(&r);
	token->kind = read_length_prefixed(&r);
	token->service = read_length_prefixed(&r);
	return !r.failed;
}

/* ----- requests ----- */

void
rc_bulk_put_prepare_request(rc_buf *out, rc_bytes table, rc_bytes region)
{
	rc_table_name_put(out, 1, table);
	rc_field_put_region(out, 2, region);
}

void
rc_bulk_put_cleanup_request(rc_buf *out, rc_bytes bulk_token, rc_bytes region)
{
	rc_field_put_bytes(out, 1, bulk_token);
	rc_field_put_region(out, 2, region);
}

void
rc_bulk_begin_load_request(rc_buf *out, rc_bytes region)
{
	rc_field_put_region(out, 1, region);
}

void
rc_bulk_put_file(rc_buf *out, rc_bytes family, rc_bytes directory, const char *name)
{
	size_t		begin = rc_field_begin(out, 2);
	size_t		path;

	rc_field_put_bytes(out, 1, family);
	path = rc_field_begin(out, 2);
	rc_buf_put(out, directory.data, directory.len);
	rc_buf_put_u8(out, '/');
	rc_buf_put(out, name, strlen(name));
	rc_field_end(out, path);
	rc_field_end(out, begin);
}

void
rc_bulk_end_load_request(rc_buf *out, const rc_hadoop_token *fs_token, rc_bytes bulk_token, bool copy_file)
{
	/* Set assign_seq_num, so that loaded cells win over earlier cells with the same timestamp. */
	rc_field_put_varint(out, 3, true);
	if (fs_token != NULL)
	{
		size_t		begin = rc_field_begin(out, 4);

		rc_field_put_bytes(out, 1, fs_token->identifier);
		rc_field_put_bytes(out, 2, fs_token->password);
		rc_field_put_bytes(out, 3, fs_token->kind);
		rc_field_put_bytes(out, 4, fs_token->service);
		rc_field_end(out, begin);
	}
	rc_field_put_bytes(out, 5, bulk_token);
	rc_field_put_varint(out, 6, copy_file);
}

/* ----- responses ----- */

bool
rc_bulk_parse_prepare_response(rc_bytes message, rc_bytes *bulk_token)
{
	rc_hadoop_url url;

	return rc_field_find_bytes(message, 1, bulk_token) && rc_hadoop_url_parse(*bulk_token, &url) && url.path.len > 0;
}

bool
rc_bulk_parse_load_response(rc_bytes message, bool *loaded)
{
	rc_field	field;
	bool		good = rc_field_find(message, 1, RC_FIELD_VARINT, &field);

	*loaded = field.value != 0;
	return good && field.number == 1;
}
