/*
 * servers.h
 *		The servers that a client knows, each once.
 *
 * Regions and connections refer to their server, so two of them are on the same server
 * exactly if they have the same pointer.  A server is forgotten with its last reference.
 */
#ifndef RC_SERVERS_H
#define RC_SERVERS_H

#include "regionclient/base/capabilities.h"
#include "regionclient/base/core.h"

struct rc_server
{
	rc_server_name name;
	rc_client  *client;
	rc_server  *next;			/* This is the next one in its bucket. */
	uint32_t	hash;
	int			refs;
	int			regions;		/* So many of the references are those of regions. */
	struct rc_link *links;		/* These are its live connections, one for each service. */
	bool		announced;		/* rc_regions_each_host has named it. */
	uint32_t	doubts;			/* A location that was learned before the last doubt must be confirmed. */
	int64_t		skipped_until;	/* See rc_server_skip for this and the next. */
	int64_t		skipped_after;
	rc_capabilities probed;		/* The last probe of any of its connections has left this. */
	uint64_t	probed_at;		/* That probe has taken a new rc_client.marks; 0 means that there was none. */
	size_t		unpaced;		/* Bytes of conditional actions that were sent since that probe. */
	uint64_t	mark;			/* Whoever counts distinct servers puts a new rc_client.marks here. */
	int			tally;			/* This belongs to whoever has put the mark. */
};

/* Returns NULL if the server is not known.  The caller gets no reference. */
extern rc_server *rc_server_find(const rc_client *client, const char *host, uint16_t port);

/* Returns the server with a reference, or NULL if there is no memory. */
extern rc_server *rc_server_get(rc_client *client, const char *host, uint16_t port);
extern void rc_server_unref(rc_server *server);

extern uint32_t rc_server_hash(const char *host, uint16_t port);

/* Notes that the server did not answer, so its regions may have been assigned to others. */
extern void rc_server_doubt(rc_server *server);

/*
 * Notes that a read has done without the server after waiting so many ms.  For a while, reads
 * that would not wait longer then do without it at once.
 */
extern void rc_server_skip(rc_server *server, int64_t waited);
extern bool rc_server_is_skipped(const rc_server *server, int patience);

#endif							/* RC_SERVERS_H */
