/*
 * fuzz_listing.c
 *		Parses the text formats of remote storage: listing pages of WebHDFS and S3, credentials files, and URLs.
 */
#include "fuzz.h"

#include "regionclient/storage/storage_parts.h"

static void
check_listing(rc_listing *listing, bool well_formed)
{
	const rc_file_entry *entries = RC_ITEMS(listing->entries, rc_file_entry);
	bool		sorted = well_formed && rc_listing_sort(listing);

	for (size_t i = 0; i < RC_COUNT(listing->entries, rc_file_entry); i++)
		must((entries[i].name[0] != '\0' || entries[i].is_directory) &&
			 (listing->is_flat || strchr(entries[i].name, '/') == NULL) &&
			 (!sorted || i == 0 || strcmp(entries[i - 1].name, entries[i].name) <= 0));
	rc_listing_free(listing);
}

/* Checks that parsed S3 keys have no character that could end an HTTP header. */
static void
check_parsed_s3_keys(rc_bytes text)
{
	rc_buf		empty = {.host = &rc_host_standalone};
	rc_s3_keys	keys = {.id = empty,.secret = empty,.session = empty,.command = empty};

	if ((rc_s3_keys_parse(&keys, text, "default") && keys.command.len == 0) ||
		rc_s3_parse_credential_process_json(&keys, text, 0) == NULL)
		must(strcspn((const char *) keys.id.data, " \r\n") == keys.id.len &&
			 (keys.session.len == 0 || strcspn((const char *) keys.session.data, " \r\n") == keys.session.len));
	rc_s3_keys_free(&keys);
}

static void
check_url_parsers(const char *text)
{
	rc_storage_url url;
	rc_origin	origin;
	const char *rest;

	rc_storage_check_headers(text);
	if (rc_url_parse_storage(text, &url) == NULL)
		must(url.path.len == 0 || (url.path.data[0] == '/' && url.path.data[url.path.len - 1] != '/'));
	if (rc_url_parse_origin(text, &origin, &rest) == NULL)
		must(origin.port > 0 && strpbrk(origin.host, "@/\\?# ") == NULL && (rest[0] == '\0' || rest[0] == '/'));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	text = rc_bytes_of(data, size);
	rc_buf		buffer = {.host = &rc_host_standalone};
	rc_listing	listing = {.entries = buffer};

	check_listing(&listing, rc_listing_add_webhdfs_page(&listing, text, &buffer));
	check_listing(&listing, rc_listing_add_s3_page(&listing, text, rc_bytes_cstr("p/"), &buffer));
	listing.is_flat = true;
	check_listing(&listing, rc_listing_add_s3_page(&listing, text, rc_bytes_cstr("p/"), &buffer));
	check_parsed_s3_keys(text);
	rc_buf_reset(&buffer);
	rc_text_append_bytes(&buffer, text);
	check_url_parsers((const char *) buffer.data);
	rc_buf_free(&buffer);
	return 0;
}
