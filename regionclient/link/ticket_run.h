/*
 * ticket_run.h
 *		The Kerberos tickets of a client, which the program htable_ticket obtains.
 */
#ifndef RC_TICKET_RUN_H
#define RC_TICKET_RUN_H

#include "regionclient/base/core.h"
#include "secure_library.h"

typedef struct rc_tickets rc_tickets;

/* A ticket for one server. */
typedef struct rc_ticket
{
	const char *principal;		/* the server's Kerberos principal, with its realm */
	int64_t		end;			/* expiry, in seconds since 1970 */
	rc_credential *credential;	/* the client's credential; valid until the next request for tickets */
} rc_ticket;

extern rc_tickets *rc_tickets_create(rc_client *client, const rc_security *security);
extern void rc_tickets_destroy(rc_tickets *tickets);

/*
 * Gets a ticket for a server's principal, whose realm may be omitted.  Returns RC_AGAIN while it is being fetched.
 * *run is the caller's state for one attempt: pass 0 to start a new attempt.
 */
extern rc_status rc_tickets_get(rc_tickets *tickets, const char *service, unsigned *run,
								rc_ticket *ticket, rc_error *err);

/* Notes that a ticket for this principal may be needed soon, so that it is fetched along with the next ticket. */
extern void rc_tickets_note_needed_soon(rc_tickets *tickets, const char *service);

/*
 * rc_tickets_begin_early_login starts the login at the KDC before the first server is known.
 * rc_tickets_cancel_early_login cancels it if no server has been named yet.
 */
extern void rc_tickets_begin_early_login(rc_tickets *tickets);
extern void rc_tickets_cancel_early_login(rc_tickets *tickets);

/*
 * Discards the tickets after a server refused one, which may predate the server's key.  Returns false, and keeps them,
 * if the ticket was fetched just now, since a new one would be no better.
 */
extern bool rc_tickets_discard_refused(rc_tickets *tickets, const char *service);

/* Returns the seconds by which the local clock is behind the KDC's (negative if ahead), or 0 if within tolerance. */
extern int	rc_tickets_clock_skew_secs(const rc_tickets *tickets);

/* Returns whether this client is waiting for another client's request to the KDC. */
extern bool rc_tickets_awaits_other_clients(const rc_tickets *tickets);

/* Enforce the timeout of a running htable_ticket, and return when it is due. */
extern void rc_tickets_enforce_timeout(rc_tickets *tickets, int64_t now);
extern int64_t rc_tickets_next_tick(const rc_tickets *tickets);

/* Parses the output of htable_ticket, modifying the string.  Exported for tests. */
extern rc_status rc_tickets_parse_output(rc_tickets *tickets, char *output, rc_error *err);

/* Has a recent run got some tickets, but lacked the time for others? */
extern bool rc_tickets_arrive_slowly(const rc_tickets *tickets);

#endif							/* RC_TICKET_RUN_H */
