/*
 * http_library.h
 *		What the library htable_http offers: HTTP requests that run side by side and never wait.
 *		Its code is in regionclient/http/.
 */
#ifndef RC_HTTP_LIBRARY_H
#define RC_HTTP_LIBRARY_H

#include "regionclient/base/core.h"

/* This holds the connections of a client. */
typedef struct rc_http rc_http;
typedef struct rc_http_call rc_http_call;

/* The callbacks run inside `drive`, and must not call the library.  If one returns false, the call ends. */
typedef struct rc_http_callbacks
{
	bool		(*header) (void *ctx, rc_bytes line);	/* It also gets the status line and the empty one. */
	bool		(*body) (void *ctx, rc_bytes data);
	bool		(*upload) (void *ctx, uint8_t *to, size_t *len);	/* It may lower *len. */

	/* The status is RC_OK, RC_CONNECT_FAILED, RC_DISCONNECTED, RC_PROTOCOL, RC_BAD_CERTIFICATE or RC_NO_MEMORY. */
	void		(*done) (void *ctx, rc_status status, const char *reason);
} rc_http_callbacks;

/* The strings are copied. */
typedef struct rc_http_request
{
	const char *method;
	const char *url;
	const char *addresses;		/* This is "host:port:address,..." of the server or proxy; NULL if its name is an address. */
	rc_bytes	headers;		/* Each line ends with a zero byte. */
	bool		has_body;
	uint64_t	body_size;
	size_t		expected;		/* The response will have about so many bytes. */
	const rc_http_callbacks *callbacks;
	void	   *ctx;
} rc_http_request;

typedef struct rc_http_library
{
	/* The client's epoll descriptor becomes readable when there is something to drive. */
	rc_status	(*open) (rc_client *client, const rc_storage_config *config, rc_http **http, rc_error *err);
	void		(*close) (rc_http *http);	/* All calls must have been ended. */

	/* A redirect is not followed.  Each call must be ended, after `done` or before. */
	rc_status	(*begin) (rc_http *http, const rc_http_request *request, rc_http_call **call, rc_error *err);
	void		(*end) (rc_http *http, rc_http_call *call);

	/* Sends and receives what it can.  The second function tells by when the first must be called. */
	void		(*drive) (rc_http *http);
	int64_t		(*next_tick) (const rc_http *http);
} rc_http_library;

#endif							/* RC_HTTP_LIBRARY_H */
