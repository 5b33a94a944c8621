/*
 * listing.h
 *		The entries of a directory, and the pages in which WebHDFS and S3 send them.
 */
#ifndef RC_LISTING_H
#define RC_LISTING_H

#include "regionclient/base/bytes.h"

typedef struct rc_listing
{
	rc_buf		entries;		/* array of rc_file_entry, which own their names; `failed` if out of memory */
	size_t		bytes;			/* memory used by the entries and their names */
	bool		is_flat;		/* the names are paths, and may contain slashes */
} rc_listing;

/* Adds an entry with a copy of the name.  Returns false if the name has a zero byte or an unexpected slash. */
extern bool rc_listing_add(rc_listing *listing, rc_bytes name, rc_file_entry entry);

/* Sorts the entries by name.  Returns false if there is a duplicate. */
extern bool rc_listing_sort(rc_listing *listing);
extern void rc_listing_free(rc_listing *listing);

/*
 * Add the entries of one page, and return false if it is malformed.  *next receives the continuation token, which is
 * empty after the last page.  S3 keys must begin with `prefix`, which is stripped.
 */
extern bool rc_listing_add_webhdfs_page(rc_listing *listing, rc_bytes page, rc_buf *next);
extern bool rc_listing_add_s3_page(rc_listing *listing, rc_bytes page, rc_bytes prefix, rc_buf *next);

/* Reads a FileStatus of WebHDFS, except for its name. */
extern bool rc_listing_parse_webhdfs_status(rc_bytes status, rc_file_entry *entry);

/* Reads a time of RFC 3339, which ends in "Z" or an offset, in ms since 1970. */
extern bool rc_listing_parse_iso_time(rc_bytes text, int64_t *ms);

/* Returns a time of the form "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110) in ms since 1970, or 0 if it is malformed. */
extern int64_t rc_listing_parse_http_time(const char *text);

#endif							/* RC_LISTING_H */
