/*
 * listing.c
 *		Parses the pages of WebHDFS and S3 listings into directory entries.
 *
 * A page must say whether it is the last, so that a listing never ends early without an error.
 * Upstream: LISTSTATUS_BATCH and LISTSTATUS of the WebHDFS REST API; ListObjectsV2 of Amazon S3.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* timegm */
#endif
#include "listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "markup.h"

bool
rc_listing_add(rc_listing *listing, rc_bytes name, rc_file_entry entry)
{
	const rc_host *host = listing->entries.host;
	char	   *copy;

	if ((!listing->is_flat && memchr(name.data, '/', name.len) != NULL) || memchr(name.data, '\0', name.len) != NULL)
		return false;
	if (rc_buf_reserve(&listing->entries, sizeof(entry)) == NULL ||
		(copy = host->alloc(host->ctx, name.len + 1)) == NULL)
	{
		listing->entries.failed = true;
		return true;
	}
	memcpy(copy, name.data, name.len);
	copy[name.len] = '\0';
	if (entry.is_directory)
		entry = (rc_file_entry) {.is_directory = true};
	entry.name = copy;
	rc_buf_put(&listing->entries, &entry, sizeof(entry));
	listing->bytes += sizeof(entry) + name.len + 1;
	return true;
}

/*
 * Orders entries by name, and then by whether they are directories: in S3 a file and a directory may have the same
 * name.
 */
static int
compare_entries_by_name_and_kind(const void *a, const void *b)
{
	const rc_file_entry *x = a;
	const rc_file_entry *y = b;
	int			cmp = strcmp(x->name, y->name);

	return cmp != 0 ? cmp : x->is_directory - y->is_directory;
}

bool
rc_listing_sort(rc_listing *listing)
{
	rc_file_entry *entries = RC_ITEMS(listing->entries, rc_file_entry);
	size_t		n = RC_COUNT(listing->entries, rc_file_entry);

	if (n > 0)
		qsort(entries, n, sizeof(rc_file_entry), compare_entries_by_name_and_kind);
	for (size_t i = 1; i < n; i++)
		if (compare_entries_by_name_and_kind(&entries[i - 1], &entries[i]) == 0)
			return false;
	return true;
}

void
rc_listing_free(rc_listing *listing)
{
	const rc_host *host = listing->entries.host;

	for (size_t i = 0; i < RC_COUNT(listing->entries, rc_file_entry); i++)
		host->free(host->ctx, (char *) RC_ITEMS(listing->entries, rc_file_entry)[i].name);
	rc_buf_free(&listing->entries);
}

/* ----- WebHDFS ----- */

static bool
find_json_number(rc_bytes object, const char *path, uint64_t *number)
{
	rc_bytes	value;

	return rc_json_find(object, path, &value) && rc_text_number(value, number);
}

bool
rc_listing_parse_webhdfs_status(rc_bytes status, rc_file_entry *entry)
{
	rc_bytes	type;
	uint64_t	modified;

	if (!rc_json_find(status, "type", &type) || !find_json_number(status, "length", &entry->size) ||
		!find_json_number(status, "modificationTime", &modified))
		return false;
	entry->is_directory = rc_bytes_is(type, "\"DIRECTORY\"");
	entry->modified = (int64_t) modified;
	return true;
}

bool
rc_listing_add_webhdfs_page(rc_listing *listing, rc_bytes page, rc_buf *next)
{
	rc_bytes	value;
	rc_reader	items;
	uint64_t	remaining = 0;

	rc_buf_reset(next);
	if (rc_json_find(page, "DirectoryListing", &value) &&
		(!find_json_number(value, "remainingEntries", &remaining) || !rc_json_find(value, "partialListing", &page)))
		return false;
	if (!rc_json_find(page, "FileStatuses.FileStatus", &value) || !rc_json_begin_items(value, &items))
		return false;
	while (rc_json_next_item(&items, &value))
	{
		rc_file_entry entry;
		rc_bytes	name;
		bool		is_only_entry;

		rc_buf_reset(next);
		if (!rc_listing_parse_webhdfs_status(value, &entry) || !rc_json_find(value, "pathSuffix", &name) ||
			!rc_json_decode_string(name, next))
			return false;
		listing->entries.failed |= next->failed;
		is_only_entry = remaining == 0 && listing->entries.len == 0;
		/* Listing a plain file returns one entry, with an empty name. */
		if (next->len == 0 && !entry.is_directory && is_only_entry)
			return !rc_json_next_item(&items, &value) && !items.failed;
		if (next->len == 0 || !rc_listing_add(listing, rc_buf_bytes(next), entry))
			return false;
	}
	if (remaining == 0)
		next->len = 0;
	return !items.failed && (remaining == 0 || next->len > 0);
}

/* ----- S3 ----- */

/* Reads a time of the form 2026-12-31T23:59:59[.999]Z. */
static bool
parse_utc_timestamp(rc_bytes text, int64_t *ms)
{
	static const uint8_t starts[] = {0, 5, 8, 11, 14, 17, 20};
	uint64_t	parts[7] = {0};
	struct tm	time;

	if (text.len < 20 || text.data[text.len - 1] != 'Z')
		return false;
	for (size_t i = 0; i < 6; i++)
		if (!rc_text_number(rc_bytes_of(text.data + starts[i], (size_t) (starts[i + 1] - starts[i] - 1)), &parts[i]))
			return false;
	for (size_t i = starts[6]; i < starts[6] + 3u; i++)
		parts[6] = parts[6] * 10 + (i + 1 < text.len ? (uint64_t) (text.data[i] - '0') % 10 : 0);
	time = (struct tm) {
		.tm_year = (int) parts[0] - 1900,.tm_mon = (int) parts[1] - 1,.tm_mday = (int) parts[2],
		.tm_hour = (int) parts[3],.tm_min = (int) parts[4],.tm_sec = (int) parts[5]
	};
	*ms = (int64_t) timegm(&time) * 1000 + (int64_t) parts[6];
	return true;
}

bool
rc_listing_parse_iso_time(rc_bytes text, int64_t *ms)
{
	size_t		zone = text.len - strlen("+00:00");
	uint64_t	hours;
	uint64_t	minutes;
	char		local[48];

	if (zone >= sizeof(local) - 1 || (text.data[zone] != '+' && text.data[zone] != '-'))
		return parse_utc_timestamp(text, ms);
	snprintf(local, sizeof(local), "%.*sZ", (int) zone, (const char *) text.data);
	if (!parse_utc_timestamp(rc_bytes_cstr(local), ms) ||
		!rc_text_number(rc_bytes_of(text.data + zone + 1, 2), &hours) ||
		!rc_text_number(rc_bytes_of(text.data + zone + 4, 2), &minutes))
		return false;
	*ms += (int64_t) (hours * 60 + minutes) * (text.data[zone] == '+' ? -60000 : 60000);
	return true;
}

int64_t
rc_listing_parse_http_time(const char *text)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	char		iso[32];
	int64_t		ms;

	for (size_t month = 0; month < 12 && strlen(text) == strlen("Sun, 06 Nov 1994 08:49:37 GMT"); month++)
	{
		if (memcmp(text + 8, months + 3 * month, 3) != 0)
			continue;
		snprintf(iso, sizeof(iso), "%.4s-%02zu-%.2sT%.8sZ", text + 12, month + 1, text + 5, text + 17);
		return parse_utc_timestamp(rc_bytes_cstr(iso), &ms) ? ms : 0;
	}
	return 0;
}

/* Decodes a key of encoding-type=url in place.  That encoding writes a space as "+". */
static bool
url_decode_object_key(rc_buf *key)
{
	size_t		len = 0;

	for (size_t i = 0; i < key->len; i++)
	{
		uint8_t		c = key->data[i];

		if (c == '+')
			c = ' ';
		else if (c == '%')
		{
			if (key->len - i < 3 || rc_text_hex_digit(key->data[i + 1]) < 0 || rc_text_hex_digit(key->data[i + 2]) < 0)
				return false;
			c = (uint8_t) (rc_text_hex_digit(key->data[i + 1]) << 4 | rc_text_hex_digit(key->data[i + 2]));
			i += 2;
		}
		key->data[len++] = c;
	}
	key->len = len;
	return true;
}

static bool
parse_s3_object_size_and_time(rc_bytes element, rc_file_entry *entry)
{
	rc_bytes	text;

	return rc_xml_find(element, "Size", &text) && rc_text_number(text, &entry->size) &&
		rc_xml_find(element, "LastModified", &text) && parse_utc_timestamp(text, &entry->modified);
}

/* Adds the entry for a Contents or CommonPrefixes element.  `key` is a scratch buffer. */
static bool
add_s3_object_entry(rc_listing *listing, rc_bytes element, bool is_directory, bool encoded,
					rc_bytes prefix, rc_buf *key)
{
	rc_file_entry entry = {.is_directory = is_directory};
	rc_bytes	text;

	if (is_directory && listing->is_flat)
		return false;
	rc_buf_reset(key);
	if (!rc_xml_find(element, is_directory ? "Prefix" : "Key", &text) || !rc_xml_decode_text(text, key))
		return false;
	if (encoded && !url_decode_object_key(key))
		return false;
	listing->entries.failed |= key->failed;
	if (key->len == 0 || key->len < prefix.len + is_directory ||
		!rc_bytes_equal(rc_bytes_of(key->data, prefix.len), prefix))
		return false;
	if (is_directory && key->data[key->len - 1] != '/')
		return false;
	if (!is_directory && !parse_s3_object_size_and_time(element, &entry))
		return false;
	text = rc_bytes_of(key->data + prefix.len, key->len - prefix.len - is_directory);
	/* Hadoop marks a directory by an object whose key is the prefix itself. */
	return (text.len == 0 && !is_directory) || rc_listing_add(listing, text, entry);
}

bool
rc_listing_add_s3_page(rc_listing *listing, rc_bytes page, rc_bytes prefix, rc_buf *next)
{
	rc_bytes	truncated;
	rc_bytes	name;
	rc_bytes	content;
	rc_reader	r;
	bool		encoded;

	if (!rc_xml_find(page, "ListBucketResult", &page) || !rc_xml_find(page, "IsTruncated", &truncated))
		return false;
	encoded = rc_xml_find(page, "EncodingType", &content) && rc_bytes_is(content, "url");
	for (rc_reader_init(&r, page); rc_xml_next_element(&r, &name, &content);)
		if ((rc_bytes_is(name, "Contents") || rc_bytes_is(name, "CommonPrefixes")) &&
			!add_s3_object_entry(listing, content, !rc_bytes_is(name, "Contents"), encoded, prefix, next))
			return false;
	rc_buf_reset(next);
	if (!rc_bytes_is(truncated, "true"))
		return !r.failed && rc_bytes_is(truncated, "false");
	return !r.failed && rc_xml_find(page, "NextContinuationToken", &content) &&
		rc_xml_decode_text(content, next) && next->len > 0;
}
