/*
 * test_storage.c
 *		URLs, credentials files and listings are read as their formats mean them, and requests are signed as
 *		AWS documents it.
 */
#include "golden.h"
#include "tap.h"

#include "regionclient/storage/storage_parts.h"

#define LISTING_CORPUS_DIRECTORY	"regionclient/tests/fuzz/corpus/listing/"

static const rc_buf empty = {.host = &rc_host_standalone};

static void
test_urls(void)
{
	static const char *const malformed[] = {
		"hdfs://a/b", "file://a", "webhdfs:///b", "webhdfs://a:0/", "webhdfs://a:65536", "webhdfs://a,/b",
		"webhdfs://u:p@a/b", "webhdfs://a?b", "webhdfs://[a/", "webhdfs://a/b/../c", "webhdfs://a/b//c",
		"webhdfs://a,b,c,d,e,f,g,h,i", "s3://", "s3://key:secret@b/c", "s3://b/./c"
	};
	rc_storage_url url;

	ok(rc_url_parse_storage("swebhdfs://a,[::1]:2/b c/", &url) == NULL && url.norigins == 2 &&
	   url.origins[0].port == 9871 && url.origins[0].tls && strcmp(url.origins[1].host, "::1") == 0 &&
	   url.origins[1].port == 2 && rc_bytes_equal(url.path, rc_bytes_cstr("/b c")), "a URL lists NameNodes");
	for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++)
		ok(rc_url_parse_storage(malformed[i], &url) != NULL, "%s is refused", malformed[i]);
}

/*
 * Tests the example "GET Bucket (List Objects)" of the documentation of Signature Version 4 for S3, with its
 * made-up keys.
 */
static void
test_signature(void)
{
	static const char file[] = "\xEF\xBB\xBF# A comment.\n[other]\naws_session_token = no\n[ default ]\r\n"
		"region = x\nAWS_ACCESS_KEY_ID=AKIAIOSFODNN7EXAMPLE\r\n"
		"aws_secret_access_key = wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY ; A comment.";
	rc_s3_keys	keys = {.id = empty,.secret = empty,.session = empty,.command = empty};
	rc_exchange exchange = {
		.method = "GET",.origin = {"examplebucket.s3.amazonaws.com", 443, true},.target = empty,.headers = empty
	};

	ok(!rc_s3_keys_parse(&keys, rc_bytes_cstr(file), "other"), "a profile without keys is refused");
	ok(rc_s3_keys_parse(&keys, rc_bytes_cstr(file), "default") && keys.session.len == 0,
	   "a profile has only its own keys");
	rc_text_append(&exchange.target, "/?max-keys=2&prefix=J");
	rc_s3_sign(&exchange, &keys, "us-east-1", 1369353600);
	ok(rc_bytes_contain(rc_buf_bytes(&exchange.headers),
						"Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"),
	   "a request gets the signature that AWS documents");
	rc_buf_free(&exchange.target);
	rc_buf_free(&exchange.headers);
	rc_s3_keys_free(&keys);
}

/* Returns the entries and the key of the next page as text, which is empty if the page is malformed. */
static const char *
listing_page_as_text(bool of_s3, rc_bytes page)
{
	static char text[200];
	rc_listing	listing = {.entries = empty};
	rc_buf		next = empty;
	bool		good = of_s3 ? rc_listing_add_s3_page(&listing, page, rc_bytes_cstr("p/"), &next) :
		rc_listing_add_webhdfs_page(&listing, page, &next);
	const rc_file_entry *entries = RC_ITEMS(listing.entries, rc_file_entry);

	text[0] = '\0';
	if (good && RC_COUNT(listing.entries, rc_file_entry) == 2)
		snprintf(text, sizeof(text), "%s %llu %lld, %s%s, %.*s", entries[0].name, (unsigned long long) entries[0].size,
				 (long long) entries[0].modified, entries[1].name, entries[1].is_directory ? "/" : "", RC_TEXT(next));
	else if (good)
		snprintf(text, sizeof(text), "other entries");
	rc_listing_free(&listing);
	rc_buf_free(&next);
	return text;
}

static void
test_listing(const char *path, bool of_s3, const char *expected)
{
	char		page[1000];
	FILE	   *file = fopen(path, "r");
	size_t		len = file != NULL ? fread(page, 1, sizeof(page), file) : 0;
	size_t		cut = 0;

	if (file != NULL)
		fclose(file);
	ok(strcmp(listing_page_as_text(of_s3, rc_bytes_of(page, len)), expected) == 0,
	   "%s: a page gives its entries", path);
	while (cut < len && listing_page_as_text(of_s3, rc_bytes_of(page, cut))[0] == '\0')
		cut++;
	ok(cut == len, "... and is malformed wherever it is cut");
}

int
main(void)
{
	test_urls();
	test_signature();
	test_listing(LISTING_CORPUS_DIRECTORY "webhdfs", false, "a \xC3\xA4\xF0\x9F\x98\x80\" 7 1798000000000, d/, d");
	test_listing(LISTING_CORPUS_DIRECTORY "s3", true, "a b+ 7 1798761599123, d/, a&A");
	return tap_done();
}
