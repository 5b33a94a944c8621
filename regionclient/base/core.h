/*
 * core.h
 *		What all operations of one cluster and user share, below connections and
 *		look-ups: the struct itself, memory, descriptors, the clock.
 *
 * Operations are state machines: a step returns RC_AGAIN after it said with
 * rc_client_want until when it would wait, and is called again after a wait
 * (client.h).  All that a step needs is in its objects, so a wait that ends
 * with RC_INTERRUPTED loses nothing.
 */
#ifndef RC_CORE_H
#define RC_CORE_H

#include "bytes.h"

struct rc_link;
struct rc_prefetch;
struct rc_regions;
struct rc_registry;

/* A descriptor in the client's epoll set; fd < 0 once it is closed. */
typedef struct rc_source
{
	int			fd;
	void		(*ready) (struct rc_source *source, uint32_t events);
} rc_source;

/* Memory of one received frame. */
typedef struct rc_chunk
{
	uint8_t    *data;
	size_t		cap;
} rc_chunk;

/*
 * Big frames are kept for reuse: fresh memory of that size costs a page fault
 * per 4 KiB, every time.  A scan has some in turn; between scans fewer rest.
 */
#define RC_SPARE_CHUNKS		8
#define RC_RESTING_CHUNKS	2

/* One entry of the hosts map: name -> address. */
typedef struct rc_alias
{
	const char *name;
	const char *address;
} rc_alias;

/* What is remembered of a server that gave trouble when it was connected to. */
typedef struct rc_trouble rc_trouble;

/* The table of known servers (link/servers.h) has so many buckets, enough for some thousand. */
#define RC_SERVER_BUCKETS	256

typedef struct rc_server rc_server;

typedef struct rc_link_list
{
	struct rc_link *first;
	struct rc_link *last;
} rc_link_list;

/* An object the client closes when it is closed itself; first member of its owner. */
typedef struct rc_child
{
	struct rc_child *next;
	struct rc_child **link;		/* what points here */
	void		(*release) (struct rc_child *child);	/* frees what the owner has, or is NULL */
} rc_child;

struct rc_client
{
	rc_host		host;
	rc_config	config;			/* its strings are ours */
	rc_alias   *aliases;
	size_t		naliases;
	int			epoll_fd;
	bool		(*make_room) (rc_client *client);	/* closes an idle descriptor; false: none */
	rc_status	(*wait) (rc_client *client, rc_error *err); /* This is rc_client_wait. */
	void		(*each_host) (rc_client *client,
							  void (*visit) (rc_client *client, const char *host, const char *service));
								/* servers that are known, and what they are there for */
	void		(*share_doubt) (const rc_server *server);	/* This tells other clients of rc_server_doubt. */
	int64_t		deadline;		/* rc_client_set_deadline; 0 = none */
	int64_t		active_at;		/* when received bytes were last let in */
	uint64_t	random;			/* state of the generator for jitter */

	/* what the step in progress waits for */
	int64_t		want_until;
	rc_wait_kind want_kind;
	bool		stirred;		/* a call ended while a step ran, which may not know it: no wait */

	/* for hosts that wait themselves: a timer in the epoll set */
	rc_source	timer;
	int64_t		timer_until;	/* when it fires, INT64_MAX: not */
	uint64_t	arrivals;		/* times bytes were let in */

	rc_server  *servers[RC_SERVER_BUCKETS];
	size_t		region_servers; /* So many of them have a region that is known. */
	uint64_t	marks;			/* See rc_server.mark. */
	rc_link_list busy;			/* link_pool.c describes this and the next two. */
	rc_link_list idle;
	size_t		queued;
	bool		pumping;		/* rc_client_pump is running. */
	struct rc_login *login;		/* NULL: connections begin at once */
	rc_trouble *troubles;
	struct rc_regions *regions;
	struct rc_prefetch *prefetches; /* These are in flight, at most one for each table. */
	struct rc_registry *registry;
	struct rc_storage *storage; /* A client has this or the next in place of the last three. */
	rc_snapshot *snapshot;
	struct rc_store_cache *store_cache; /* The snapshots of its storage keep their manifests and indexes here. */
	rc_child   *children;
	rc_chunk	spares[RC_SPARE_CHUNKS];
	uint64_t	meta_answers;	/* So many scans of hbase:meta have been answered. */
	bool		cluster_seen;	/* a region or the master has answered once */
	bool		meta_has_states;	/* hbase:meta has the family "table", so the cluster is not of HBase 1.x. */
	size_t		most_gets;		/* of one Multi, as a server has refused more; 0: none has */
	rc_client_stats stats;
};

extern int64_t rc_client_now(const rc_client *client);
extern void *rc_client_alloc(rc_client *client, size_t size);	/* zeroed */
extern void rc_client_free(rc_client *client, void *ptr);
extern char *rc_client_copy_string(rc_client *client, const char *s);	/* NULL: no memory */
extern uint32_t rc_client_random(rc_client *client);
extern uint64_t rc_client_nonce_group(rc_client *client);	/* random; servers tell clients apart by it */
extern void rc_client_log(rc_client *client, rc_log_level level, const char *format,...)
			__attribute__((format(printf, 3, 4)));

/* The address to use in place of a host name; the name itself when the map has none. */
extern const char *rc_client_alias(const rc_client *client, const char *name);

/* Descriptors: counted by the host, and in the epoll set.  rc_host.fd_acquire describes can_wait. */
extern bool rc_client_fd_acquire(rc_client *client, bool can_wait);
extern void rc_client_fd_close(rc_client *client, rc_source *source);
extern bool rc_client_watch(rc_client *client, rc_source *source, uint32_t events);
extern bool rc_client_rewatch(rc_client *client, rc_source *source, uint32_t events);

/* Memory for frames.  take: at least min bytes, up to `wish` when that is spare. */
extern bool rc_client_chunk_take(rc_client *client, size_t min, size_t wish, rc_chunk *chunk);
extern void rc_client_chunk_give(rc_client *client, rc_chunk *chunk);

/* A scan is over: spare memory beyond RC_RESTING_CHUNKS is freed. */
extern void rc_client_chunks_trim(rc_client *client);

/* Called by a step that returns RC_AGAIN: it wants to be called at `until` at the latest. */
extern void rc_client_want(rc_client *client, int64_t until, rc_wait_kind kind);

/* The same on top of what a part of it wants, which has named the kind. */
extern void rc_client_want_also(rc_client *client, int64_t until);

/* The latest time for what starts now, by operation_timeout and rc_client_set_deadline. */
extern int64_t rc_client_deadline(const rc_client *client, int64_t now);

#endif							/* RC_CORE_H */
