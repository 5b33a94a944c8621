/*
 * listing.h
 *		The entries of a directory, and the pages in which WebHDFS and S3 send them.
 */
#ifndef RC_LISTING_H
#define RC_LISTING_H

#include "regionclient/base/bytes.h"

typedef struct rc_listing
{
	rc_buf		entries;		/* These are rc_file_entry, which own their names.  It has `failed` without memory. */
	size_t		bytes;			/* The entries and names take so much memory. */
	bool		is_flat;		/* The names are paths. */
} rc_listing;

/* Adds an entry with a copy of the name.  It returns false if that has a zero byte or an unexpected slash. */
extern bool rc_listing_add(rc_listing *listing, rc_bytes name, rc_file_entry entry);

/* Sorts the entries.  It returns false if one is there twice. */
extern bool rc_listing_sort(rc_listing *listing);
extern void rc_listing_free(rc_listing *listing);

/*
 * These add the entries of a page, and return false if it is malformed.  *next is what to ask the next
 * page by, and is empty after the last.  Keys of S3 must begin with the prefix, which is left out.
 */
extern bool rc_listing_webhdfs(rc_listing *listing, rc_bytes page, rc_buf *next);
extern bool rc_listing_s3(rc_listing *listing, rc_bytes page, rc_bytes prefix, rc_buf *next);

/* Reads a FileStatus of WebHDFS, except for its name. */
extern bool rc_listing_webhdfs_status(rc_bytes status, rc_file_entry *entry);

/* Reads a time of RFC 3339, which ends in "Z" or an offset, in ms since 1970. */
extern bool rc_listing_iso_time(rc_bytes text, int64_t *ms);

/* Returns a time of the form "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110) in ms since 1970, or 0 if it is malformed. */
extern int64_t rc_listing_http_time(const char *text);

#endif							/* RC_LISTING_H */
