/*
 * link_parts.h
 *		A connection, as its own files see it: link.c, link_end.c, link_pool.c and link_read.c.
 */
#ifndef RC_LINK_PARTS_H
#define RC_LINK_PARTS_H

#include "address.h"
#include "inbox.h"
#include "link.h"
#include "outbox.h"
#include "transport.h"

typedef enum link_state
{
	LINK_CONNECTING,
	LINK_LOGIN,					/* TCP is there, requests may not pass yet */
	LINK_UP,
	LINK_DEAD
} link_state;

/* login.c's */
typedef enum login_phase
{
	LOGIN_BEGINS,
	LOGIN_TLS,
	LOGIN_TICKET,
	LOGIN_SASL
} login_phase;

struct rc_link
{
	rc_source	source;			/* first member: events arrive with it */
	rc_client  *client;
	rc_link_list *list;			/* It is in this list, between the next two. */
	rc_link    *before;
	rc_link    *next;
	rc_server  *server;
	rc_link    *sibling;		/* This is the next connection of the server. */
	const char *service;
	char		name[280];		/* host:port, for errors */
	link_state	state;
	bool		queued;			/* It waits for a descriptor. */
	bool		trimmed;		/* It has been idle since rc_link_trim. */
	int64_t		idle_since;
	rc_capabilities capabilities;

	rc_addresses addresses;
	int			address_at;		/* the one being tried */
	int64_t		connect_started;
	int64_t		connect_expires;	/* of the login, too */
	int64_t		up_at;

	rc_plain	plain;			/* the socket */
	rc_transport *transport;	/* ... or what lies on it */
	login_phase login_at;
	unsigned	ticket_run;		/* see rc_tickets_get */
	bool		login_again;	/* with another ticket */
	int64_t		ticket_end;		/* s since 1970 */

	rc_call    *calls;			/* in flight, oldest first */
	rc_call   **calls_end;
	uint32_t	next_id;
	int64_t		used_at;
	bool		heard;			/* a byte has arrived */
	int64_t		heard_at;		/* the last one */
	bool		doubted;		/* The silence since then has cast doubt on the server. */

	rc_outbox	out;
	bool		watch_out;

	rc_inbox	in;
};

/* ----- link.c ----- */

/* Connects, unless that has begun.  The connection may be queued instead. */
extern void rc_link_begin(rc_link *link);

/* ----- link_pool.c ----- */

/* These enter a new connection, note that one gets work, and take out one that has ended. */
extern void rc_link_add(rc_link *link);
extern void rc_link_set_busy(rc_link *link);
extern void rc_link_retire(rc_link *link);

/* Returns RC_OK with a descriptor counted for it, RC_AGAIN if it is queued, or RC_NO_DESCRIPTORS. */
extern rc_status rc_link_take_descriptor(rc_link *link);

/* ----- link_end.c ----- */

/* Has the socket taken all of the request? */
extern bool rc_link_has_sent(const rc_link *link, const rc_call *call);

/* Ends a call; the link still is the one it was on, for an orphan's last word. */
extern void rc_link_finish_call(rc_link *link, rc_call *call, rc_status status);
extern void rc_link_fail_call(rc_link *link, rc_call *call, const rc_error *err);

/* Requests may pass from here on. */
extern void rc_link_is_up(rc_link *link);

/* Ends the connection, its calls with it. */
extern void rc_link_fail_with(rc_link *link, rc_status status, const char *message);

/*
 * The server closed.  It does that without a word when it does not like the
 * connection header; so it may also when it stops, hence the counting.
 */
extern void rc_link_ended(rc_link *link);

/* ----- link_read.c ----- */

/* Reads and delivers all that is there. */
extern void rc_link_read(rc_link *link);

#endif							/* RC_LINK_PARTS_H */
