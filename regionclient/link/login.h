/*
 * login.h
 *		What happens on a connection before requests may pass: TLS, then Kerberos, as
 *		far as the client's configuration wants them.
 */
#ifndef RC_LOGIN_H
#define RC_LOGIN_H

#include "regionclient/base/core.h"

typedef struct rc_login rc_login;

struct rc_link;

/* Copies what it needs.  NULL security: connections begin at once. */
extern rc_status rc_login_create(rc_client *client, const rc_security *security, rc_error *err);
extern void rc_login_destroy(rc_client *client);

/* Does Kerberos say who the user is? */
extern bool rc_login_by_kerberos(const rc_client *client);

/* The first connection comes as soon as it is known where to; or not after all. */
extern void rc_login_expect(rc_client *client, bool soon);

/*
 * Appends the token by which an HTTP request to a host is authenticated.  RC_AGAIN means that a ticket is being
 * fetched.  *run is 0 at first, and belongs to the attempt.
 */
extern rc_status rc_login_negotiate(rc_client *client, const char *host, unsigned *run, rc_buf *token, rc_error *err);

/* A new connection will want a ticket: fetches it while TCP connects. */
extern void rc_login_prepare(struct rc_link *link);

/*
 * Goes on with the login of a connection that TCP has made.  RC_OK: requests may
 * pass.  RC_AGAIN: wait for the socket, or for a ticket.
 */
extern rc_status rc_login_step(struct rc_link *link, rc_error *err);

/* Is the next thing a ticket, and nothing of the socket? */
extern bool rc_login_wants_ticket(const struct rc_link *link);

extern rc_wait_kind rc_login_wait_kind(const struct rc_link *link);

/* Why a login that takes too long does so. */
extern void rc_login_late(const struct rc_link *link, rc_error *err);

/*
 * The server refused the login, as it does when it has got a new key since the
 * ticket was made.  True: the connection is worth another try, with a new ticket.
 */
extern bool rc_login_again(struct rc_link *link, rc_status status);

/* Ends the transports of a connection, all but its socket. */
extern void rc_login_end(struct rc_link *link);

/* While tickets are fetched: their time-out. */
extern void rc_login_tick(rc_client *client, int64_t now);
extern int64_t rc_login_next_tick(const rc_client *client);

#endif							/* RC_LOGIN_H */
