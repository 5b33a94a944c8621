/*
 * http_library.h
 *		The interface of the library htable_http: concurrent, non-blocking HTTP requests.  The code is in
 *		regionclient/http/.
 */
#ifndef RC_HTTP_LIBRARY_H
#define RC_HTTP_LIBRARY_H

#include "regionclient/base/core.h"

/* The HTTP connections of one client. */
typedef struct rc_http rc_http;
typedef struct rc_http_call rc_http_call;

/*
 * Callbacks of a request.  They run inside `drive`, and must not call the library.  Returning false aborts the
 * request.
 */
typedef struct rc_http_callbacks
{
	bool		(*header) (void *ctx, rc_bytes line);	/* also receives the status line and the blank line */
	bool		(*body) (void *ctx, rc_bytes data);
	bool		(*upload) (void *ctx, uint8_t *to, size_t *len);	/* fills `to`; may reduce *len */

	/* The status is RC_OK, RC_CONNECT_FAILED, RC_DISCONNECTED, RC_PROTOCOL, RC_BAD_CERTIFICATE or RC_NO_MEMORY. */
	void		(*done) (void *ctx, rc_status status, const char *reason);
} rc_http_callbacks;

/* An HTTP request; `begin` copies its strings. */
typedef struct rc_http_request
{
	const char *method;
	const char *url;
	const char *addresses;		/* "host:port:address,..." of the server or proxy; NULL if its name is an address */
	rc_bytes	headers;		/* header lines, each terminated by a zero byte */
	bool		has_body;
	uint64_t	body_size;
	size_t		expected;		/* approximate size of the response in bytes */
	const rc_http_callbacks *callbacks;
	void	   *ctx;
} rc_http_request;

typedef struct rc_http_library
{
	/* Opens the connection pool.  The client's epoll descriptor becomes readable whenever `drive` has work. */
	rc_status	(*open) (rc_client *client, const rc_storage_config *config, rc_http **http, rc_error *err);
	void		(*close) (rc_http *http);	/* All calls must have been ended. */

	/* `begin` starts a request, without following redirects.  Each needs a call of `end`, before or after `done`. */
	rc_status	(*begin) (rc_http *http, const rc_http_request *request, rc_http_call **call, rc_error *err);
	void		(*end) (rc_http *http, rc_http_call *call);

	/* `drive` sends and receives without blocking.  `next_tick` returns the latest time for its next call. */
	void		(*drive) (rc_http *http);
	int64_t		(*next_tick) (const rc_http *http);
} rc_http_library;

#endif							/* RC_HTTP_LIBRARY_H */
