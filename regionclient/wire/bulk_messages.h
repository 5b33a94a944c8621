/*
 * bulk_messages.h
 *		The messages of bulk loads, and the URLs and delegation tokens in them.
 */
#ifndef RC_BULK_MESSAGES_H
#define RC_BULK_MESSAGES_H

#include "regionclient/base/bytes.h"

/* The parts of a URL as Hadoop's Path prints it, without percent-encoding. */
typedef struct rc_hadoop_url
{
	rc_bytes	scheme;
	rc_bytes	authority;		/* empty for a URL such as "file:/path" */
	rc_bytes	path;			/* empty, or with a leading slash and no trailing slash */
} rc_hadoop_url;

/* Parses a URL.  Returns false if it has a control character, or a path component that is empty, "." or "..". */
extern bool rc_hadoop_url_parse(rc_bytes text, rc_hadoop_url *url);

typedef struct rc_hadoop_token
{
	rc_bytes	identifier;
	rc_bytes	password;
	rc_bytes	kind;
	rc_bytes	service;
} rc_hadoop_token;

/* Decodes the urlString of WebHDFS into `memory`, which the token then points into. */
extern bool rc_hadoop_token_decode(rc_bytes text, rc_buf *memory, rc_hadoop_token *token);

/* Append a PrepareBulkLoad request and a CleanupBulkLoad request, respectively. */
extern void rc_bulk_put_prepare_request(rc_buf *out, rc_bytes table, rc_bytes region);
extern void rc_bulk_put_cleanup_request(rc_buf *out, rc_bytes bulk_token, rc_bytes region);

/* Build a BulkLoadHFile request: call begin, put_file for each file, then end. fs_token may be NULL. */
extern void rc_bulk_begin_load_request(rc_buf *out, rc_bytes region);
extern void rc_bulk_put_file(rc_buf *out, rc_bytes family, rc_bytes directory, const char *name);
extern void rc_bulk_end_load_request(rc_buf *out, const rc_hadoop_token *fs_token, rc_bytes bulk_token, bool copy_file);

/* Parse the responses to PrepareBulkLoad and BulkLoadHFile.  Both return false if the response is malformed. */
extern bool rc_bulk_parse_prepare_response(rc_bytes message, rc_bytes *bulk_token);
extern bool rc_bulk_parse_load_response(rc_bytes message, bool *loaded);

#endif							/* RC_BULK_MESSAGES_H */
