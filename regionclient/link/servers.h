/*
 * servers.h
 *		The servers known to a client, with one rc_server for each host and port.
 *
 * Regions and connections refer to their server, so two of them are on the same server
 * exactly if they have the same pointer.  A server is forgotten with its last reference.
 */
#ifndef RC_SERVERS_H
#define RC_SERVERS_H

#include <string.h>

#include "regionclient/base/capabilities.h"
#include "regionclient/base/core.h"

struct rc_server
{
	rc_server_name name;
	rc_client  *client;
	rc_server  *next;			/* next server in the hash bucket */
	uint32_t	hash;
	int			refs;
	int			regions;		/* how many of `refs` come from regions */
	struct rc_link *links;		/* live connections, one for each service */
	bool		announced;		/* already reported by rc_regions_each_host */

	/* Count of rc_server_doubt calls.  Region locations learned before the last one must be confirmed. */
	uint32_t	doubts;
	int64_t		skipped_until;	/* time until which reads with a short timeout skip this server; see rc_server_skip */
	int64_t		skipped_after;	/* ms that a read had waited before it gave up on this server */
	rc_capabilities probed;		/* result of the last capability probe on any connection */
	uint64_t	probed_at;		/* value of rc_client.marks at the last capability probe; 0 if there was none */
	size_t		unpaced;		/* bytes of conditional actions sent since the last capability probe */
	uint64_t	mark;			/* set to a new rc_client.marks value to count distinct servers */
	int			tally;			/* scratch counter for the code that set `mark` */
};

/* Orders servers by host and port. */
static inline int
rc_server_compare(const rc_server *a, const rc_server *b)
{
	int			cmp = a == b ? 0 : strcmp(a->name.host, b->name.host);

	return cmp != 0 ? cmp : (int) a->name.port - (int) b->name.port;
}

/* Returns the server, without taking a reference, or NULL if it is unknown. */
extern rc_server *rc_server_find(const rc_client *client, const char *host, uint16_t port);

/* Finds or creates the server, and takes a reference.  Returns NULL if out of memory. */
extern rc_server *rc_server_get(rc_client *client, const char *host, uint16_t port);
extern void rc_server_unref(rc_server *server);

extern uint32_t rc_server_hash(const char *host, uint16_t port);

/* Records that the server did not respond, so its regions may have been reassigned. */
extern void rc_server_doubt(rc_server *suspect_server);

/*
 * Records that a read gave up on the server after `unanswered_for_ms` ms.  For a while, reads whose own timeout is no
 * longer than that skip the server at once.
 */
extern void rc_server_skip(rc_server *server, int64_t unanswered_for_ms);
extern bool rc_server_is_skipped(const rc_server *server, int timeout_ms);

#endif							/* RC_SERVERS_H */
