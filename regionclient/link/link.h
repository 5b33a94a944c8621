/*
 * link.h
 *		One TCP connection to one service of one server, with its calls.
 *
 * Any number of calls may be in flight, and responses arrive in any order.  A call is owned by the operation that made
 * it until rc_call_free or rc_call_abandon.  When a connection fails, every call in flight completes with that error.
 */
#ifndef RC_LINK_H
#define RC_LINK_H

#include "regionclient/base/capabilities.h"
#include "regionclient/base/core.h"
#include "regionclient/base/retry.h"
#include "regionclient/wire/frame.h"
#include "servers.h"

typedef struct rc_link rc_link;
typedef struct rc_call rc_call;

struct rc_call
{
	rc_client  *client;
	rc_link    *link;			/* the connection that carries the call; NULL once the call is done */
	rc_call    *next;
	rc_call   **prev;			/* the pointer that points to this call */
	uint32_t	id;
	uint64_t	ends;			/* stream position after the request's last byte (outbox.h) */
	bool		once;			/* copy of rc_request.once */
	const char *method;			/* name of the RPC method */
	rc_wait_kind kind;
	rc_bytes	region;
	rc_server_name server;
	size_t		request_size;	/* size of the request in bytes */
	int64_t		sent;
	int64_t		expires;
	int64_t		deadline;		/* replaces `expires` while the connection awaits a descriptor */
	bool		done;
	bool		abandoned;		/* no caller waits for it; freed on completion */

	/* Handles the response to an abandoned call, e.g. by closing the scanner that it opened. */
	void		(*orphan) (rc_link *link, rc_call *call);

	/*
	 * Set for a capability probe, to record the result on the connection.  Called however the call ends, and may
	 * change its status.
	 */
	void		(*on_done) (rc_link *link, rc_call *call);
	rc_capability probe;		/* the capability probed, for on_done */

	/* Results, valid once `done` is set */
	rc_status	status;			/* RC_OK, or the status of `error` */
	bool		undelivered;	/* the connection ended before all of the request was sent */
	rc_chunk	chunk;			/* memory into which `response` points */
	size_t		size;			/* size of the response in bytes */
	rc_response response;
	rc_error	error;			/* error.server: this server, or the one a region moved to */
	int64_t		waited;			/* duration in ms, excluding the login */
	uint64_t	examined;		/* rows that the server examined; set by the owner before the call is reported */
	bool		told;			/* already reported to rc_host.call_over */
};

/*
 * Returns the connection to a service of a server, creating it if necessary.  Fails at once with RC_CONNECT_FAILED if
 * the name does not resolve, or a recent connection attempt timed out.
 */
extern rc_status rc_link_get(rc_client *client, const char *host, uint16_t port,
							 const char *service, rc_link **link, rc_error *err);

/*
 * Starts connecting ahead of a request, because a Kerberos login takes several round trips.  Does nothing without
 * Kerberos.  Errors are reported by the request.
 */
extern void rc_link_prepare(rc_client *client, const char *host, uint16_t port, const char *service);

/* Returns the existing connection to a service of a server, or NULL. */
extern rc_link *rc_link_find(rc_client *client, const char *host, uint16_t port, const char *service);

/* Returns the capabilities detected on this connection.  On a new connection all are unknown. */
extern rc_capabilities *rc_link_capabilities(rc_link *link);

/*
 * Sends a request, after filling in its call_id and timeout.  At time `expires` the call fails with RC_RPC_TIMEOUT,
 * but the connection stays.  A new connection may have to wait for a descriptor; see rc_request.deadline.
 */
extern rc_status rc_link_send(rc_link *link, rc_request *request, int64_t expires,
							  rc_call **call, rc_error *err);

/* Like rc_link_send, but takes the deadline and the expiry time from the operation's rc_retry. */
static inline rc_status
rc_link_send_retried(rc_link *link, rc_request *request, rc_retry *retry, rc_call **call, rc_error *err)
{
	request->deadline = rc_retry_deadline(retry);
	return rc_link_send(link, request, rc_retry_call_expires(retry), call, err);
}

/* Returns the wait event of an unfinished call: for its connection, or for its response. */
extern rc_wait_kind rc_call_wait_kind(const rc_call *call);

/*
 * Reports a completed call, and the number of rows read or written, to the host's statistics.  Callers that count no
 * rows can leave this to rc_call_free.
 */
extern void rc_call_tell(rc_call *call, uint64_t rows_to_report);

/* Frees a completed call and its response.  NULL is allowed. */
extern void rc_call_free(rc_call *call);

/* Gives up ownership of a call, which may be NULL or completed.  `orphan`, if not NULL, handles a later response. */
extern void rc_call_abandon(rc_call *call, void (*orphan) (rc_link *link, rc_call *call));

/* Undoes rc_request.once, so that abandoning the call keeps its connection. */
extern void rc_call_let_arrive(rc_call *call);

/* Closes a connection, and fails all its calls with this error. */
extern void rc_link_fail(rc_link *link, const rc_error *err);

/*
 * Attributes an error in a response's contents to its server: sets err->server if it is empty, and after RC_PROTOCOL
 * closes the server's connections.
 */
extern void rc_link_blame(rc_client *client, const char *host, uint16_t port, rc_error *err);

/* Closes the connection to a service that will not be needed soon, unless it has calls. */
extern void rc_link_close_if_idle(rc_client *client, const rc_server_name *server, const char *service);

/*
 * Functions for the client's event loop (client.c), which walk the list of connections, enforce their timeouts and free
 * them.
 */
extern rc_link *rc_link_after(const rc_link *link);
extern void rc_link_tick(rc_link *link, int64_t now);
extern int64_t rc_link_next_tick(const rc_link *link);

/* Extends the timeouts by the period from `since` to `now`, during which the client was not polled. */
extern void rc_link_pause(rc_link *link, int64_t since, int64_t now);
extern void rc_link_resume(rc_client *client);	/* starts queued connections that get a descriptor */
extern void rc_link_reap(rc_client *client);	/* frees dead connections; moves idle ones to their list */
extern void rc_link_trim(rc_client *client);	/* frees the buffers left by large requests */
extern void rc_link_free_all(rc_client *client);

/* Implement rc_client_idle_since and rc_client_close_idle for connections to HBase. */
extern int64_t rc_link_idle_since(const rc_client *client);
extern bool rc_link_close_idle(rc_client *client);

#endif							/* RC_LINK_H */
