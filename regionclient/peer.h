/*
 * peer.h
 *		Learning which rows change, as a peer of HBase's replication.  Public; comes with
 *		regionclient.h, which says the rules.
 *
 * The host starts the program htable_sink, announces its address in ZooKeeper, and adds
 * a peer that points there.  Region servers then send their logs to the program, which
 * hands on the row keys.
 */
#ifndef REGIONCLIENT_PEER_H
#define REGIONCLIENT_PEER_H

#include <sys/types.h>

#include "changes.h"
#include "security.h"

/* ----- peers ----- */

/* A column family whose changes a peer gets. */
typedef struct rc_feed
{
	const char *table;			/* "table" or "namespace:table" */
	rc_bytes	family;
	uint64_t	mark;			/* the host's own, not 0; HBase keeps it with the peer */
} rc_feed;

typedef struct rc_peer
{
	const char *id;				/* letters, digits and '_' */
	rc_server_name sink;		/* as region servers reach it */
	const char *principal;		/* of the sink; NULL: they do not log in */
	bool		tls;
	const rc_feed *feeds;		/* those of a table side by side */
	size_t		nfeeds;
} rc_peer;

/* All peers of the cluster; the caller's until rc_peers_free, while the client lives. */
typedef struct rc_peers rc_peers;

/* RC_ACCESS_DENIED: HBase's ACLs want ADMIN, for all that concerns peers. */
extern rc_status rc_admin_list_peers(rc_admin *admin, rc_peers **peers, rc_error *err);
extern void rc_peers_free(rc_peers *peers); /* NULL is allowed */

/* How the cluster has a peer. */
typedef struct rc_peer_view
{
	bool		exists;
	bool		enabled;
	bool		fits;			/* It was added with this quorum and security, which no update changes. */
	size_t		nfeeds;

	/*
	 * This names a setting that the sink needs and the master has replaced or removed, usually
	 * by hbase.replication.peer.base.config, or is "CLUSTER_KEY".  The peer still fits, since a
	 * new one would get the same.  The string is constant; NULL means that there is none.
	 */
	const char *overridden;
} rc_peer_view;

extern rc_peer_view rc_peers_view(const rc_peers *peers, const rc_peer *peer);

/* The mark with which the peer has a feed; 0: it lacks the feed, or sends it to another sink. */
extern uint64_t rc_peers_mark(const rc_peers *peers, const rc_peer *peer, const rc_feed *feed);

/* The id of a peer that is no sink, and would get the feed; NULL: there is none. */
extern const char *rc_peers_other_taker(const rc_peers *peers, const rc_feed *feed);

/* Returns the id of any peer but `except`, which may be NULL, that would get the feed, or NULL. */
extern const char *rc_peers_taker(const rc_peers *peers, const rc_feed *feed, const char *except);

/* A peer that sends to a sink.  The id lives as long as the list. */
typedef struct rc_sink_peer
{
	const char *id;
	rc_server_name sink;
	bool		tells_identity; /* The sink is known to be of release 1.4 or later. */
} rc_sink_peer;

/* Returns the next such peer, or false.  *cursor begins at 0. */
extern bool rc_peers_next_sink(const rc_peers *peers, size_t *cursor, rc_sink_peer *found);

/* Would the peer with this id get the feed? */
extern bool rc_peers_takes(const rc_peers *peers, const char *id, const rc_feed *feed);

typedef enum rc_peer_change
{
	RC_PEER_ADD,
	RC_PEER_UPDATE,				/* changes the feeds and the sink of a peer that fits */
	RC_PEER_REMOVE				/* needs only its id */
} rc_peer_change;

/*
 * Returns when all region servers know of it, and before HBase 2.4.13 after a pause.
 * A peer must be announced as long as it exists.
 */
extern rc_status rc_admin_change_peer(rc_admin *admin, rc_peer_change change, const rc_peer *peer, rc_error *err);

/* Writes the znodes by which region servers find the sink, or deletes them. */
extern rc_status rc_admin_announce_peer(rc_admin *admin, const rc_peer *peer, bool there, rc_error *err);

/*
 * Starts htable_quorum as the keeper of a number that an announced peer has in ZooKeeper.  The host sends a
 * uint64_t over the socket *line: 0 to read the number, or its new value.  The answer is the number, or 0 if
 * there is none.  After a failure, or with its parent, the program ends.  The timeout is in ms.
 */
extern rc_status rc_peer_start_keeper(const char *program, const char *quorum, const char *id, int timeout,
									  pid_t *pid, int *line, rc_error *err);

/* ----- the sink ----- */

typedef struct rc_sink_config
{
	const char *program;		/* absolute path of htable_sink */
	rc_server_name listen;
	rc_server_name address;		/* Region servers reach it here, as in rc_peer.sink. */
	const char *principal;		/* NULL: nobody logs in */
	const char *keytab;
	rc_protection protection;	/* the least that is accepted */
	const char *tls_cert;		/* NULL: no TLS */
	const char *tls_key;
	const char *identity;		/* Sent to a caller that ends its output without a byte; may be NULL. */
} rc_sink_config;

/*
 * Starts the program, which ends with its parent.  Over the socket *line it sends messages:
 * a byte of rc_sink_says, a length of 4 bytes in this machine's order, and so many bytes.
 */
extern rc_status rc_sink_start(const rc_sink_config *config, pid_t *pid, int *line, rc_error *err);

#define RC_SINK_HEAD	5

typedef enum rc_sink_says
{
	RC_SINK_LISTENS = 'L',
	RC_SINK_TROUBLE = 'T',		/* text: why it cannot listen, or has turned somebody away */
	RC_SINK_CHANGES = 'C'		/* for rc_changes_next; wants a byte back: 1 kept, 0 not */
} rc_sink_says;

/* The host answers in so many seconds, or the program ends: HBase must never wait in vain. */
#define RC_SINK_PATIENCE	20

#endif							/* REGIONCLIENT_PEER_H */
