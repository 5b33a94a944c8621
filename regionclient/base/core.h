/*
 * core.h
 *		The rc_client struct, shared by all operations of one cluster and user, and its lowest layer: memory, file
 *		descriptors and the clock.
 *
 * Operations are state machines.  A step function that cannot proceed registers its wake-up time with rc_client_want
 * and returns RC_AGAIN; it is called again after a wait (client.h).  All of a step's state is kept in its objects, so
 * a wait that ends with RC_INTERRUPTED loses nothing.
 */
#ifndef RC_CORE_H
#define RC_CORE_H

#include "bytes.h"

struct rc_link;
struct rc_prefetch;
struct rc_regions;
struct rc_registry;

/* A file descriptor in the client's epoll set, with its event callback; fd < 0 once it is closed. */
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
 * Maximum number of large frame buffers kept for reuse while a scan cycles through them.  Fresh memory of that size
 * would cost a page fault per 4 KiB, every time.
 */
#define RC_SPARE_CHUNKS		8
/* Maximum number of frame buffers kept between scans. */
#define RC_RESTING_CHUNKS	2

/* One entry of the hosts map: name -> address. */
typedef struct rc_alias
{
	const char *name;
	const char *address;
} rc_alias;

/* Record of a server to which a connection attempt ran into trouble. */
typedef struct rc_trouble rc_trouble;

/* Hash buckets in the table of known servers (link/servers.h); enough for a few thousand servers. */
#define RC_SERVER_BUCKETS	256

typedef struct rc_server rc_server;

typedef struct rc_link_list
{
	struct rc_link *first;
	struct rc_link *last;
} rc_link_list;

/* Header of an object that is freed when its client is closed.  Must be the object's first member. */
typedef struct rc_child
{
	struct rc_child *next;
	struct rc_child **link;		/* the list pointer that points to this child */
	void		(*release) (struct rc_child *child);	/* frees the object's resources; may be NULL */
} rc_child;

struct rc_client
{
	rc_host		host;
	rc_config	config;			/* its strings are copies owned by the client */
	rc_alias   *aliases;
	size_t		naliases;
	int			epoll_fd;
	bool		(*make_room) (rc_client *client);	/* closes an idle descriptor; returns false if there is none */
	rc_status	(*wait) (rc_client *client, rc_error *err); /* points to rc_client_wait */
	/* Calls `visit` with the host name of each known server and its RPC service, such as "ClientService". */
	void		(*each_host) (rc_client *client,
							  void (*visit) (rc_client *client, const char *host, const char *service));
	/* tells other clients, through the shared cache, that a server did not respond */
	void		(*share_doubt) (const rc_server *server);
	void		(*doubt_registry) (const rc_server *server);	/* rc_registry_doubt */
	int64_t		deadline;		/* set by rc_client_set_deadline; 0 if there is none */
	int64_t		active_at;		/* when received bytes were last processed */
	uint64_t	random;			/* state of the generator for jitter */

	/* Wake-up time and wait event requested by the current step. */
	int64_t		want_until;
	rc_wait_kind want_kind;
	bool		stirred;		/* an RPC completed during a step, unnoticed by its operation, so skip the next wait */

	/* Timer in the epoll set, for hosts that do the waiting themselves. */
	rc_source	timer;
	int64_t		timer_until;	/* when the timer fires; INT64_MAX if it is not armed */
	uint64_t	arrivals;		/* number of times received bytes were processed */

	rc_server  *servers[RC_SERVER_BUCKETS];
	size_t		region_servers; /* number of servers that host a known region */
	uint64_t	marks;			/* counter that supplies unique, increasing values for rc_server.mark and probed_at */
	rc_link_list busy;			/* connections that have calls or have ended (link_pool.c) */
	rc_link_list idle;			/* connections without calls, longest idle first */
	size_t		queued;			/* number of connections waiting for a file descriptor */
	bool		pumping;		/* received bytes are being processed (rc_client_pump is running) */
	struct rc_login *login;		/* NULL if connections need no login */
	rc_trouble *troubles;
	struct rc_regions *regions;
	struct rc_prefetch *prefetches; /* prefetches in flight, at most one per table */
	struct rc_registry *registry;
	/* A client that reads files has `storage` or `snapshot` instead of regions, prefetches and registry. */
	struct rc_storage *storage;
	rc_snapshot *snapshot;
	struct rc_store_cache *store_cache; /* manifests and indexes of the storage's snapshots */
	rc_child   *children;
	rc_chunk	spares[RC_SPARE_CHUNKS];
	uint64_t	meta_answers;	/* number of hbase:meta scans answered so far */
	bool		cluster_seen;	/* a region or the master has answered once */
	bool		meta_has_states;	/* hbase:meta has the family "table", so the cluster is not of HBase 1.x. */
	size_t		most_gets;		/* maximum Gets per Multi after a server refused more; 0 if none has */
	rc_client_stats stats;
};

extern int64_t rc_client_now(const rc_client *client);
extern void *rc_client_alloc(rc_client *client, size_t size);	/* zeroed */
extern void rc_client_free(rc_client *client, void *ptr);
extern char *rc_client_copy_string(rc_client *client, const char *s);	/* returns NULL if out of memory */
extern uint32_t rc_client_random(rc_client *client);
extern uint64_t rc_client_nonce_group(rc_client *client);	/* random id by which servers tell clients apart */
extern void rc_client_log(rc_client *client, rc_log_level level, const char *format,...)
			__attribute__((format(printf, 3, 4)));

/* Returns the address that the hosts map gives for a host name, or the name itself if it has no entry. */
extern const char *rc_client_alias(const rc_client *client, const char *name);

/*
 * File descriptors are accounted for by the host and registered in the epoll set.  See rc_host.fd_acquire for
 * can_wait.
 */
extern bool rc_client_fd_acquire(rc_client *client, bool can_wait);
extern void rc_client_fd_close(rc_client *client, rc_source *source);
extern bool rc_client_watch(rc_client *client, rc_source *source, uint32_t events);
extern bool rc_client_rewatch(rc_client *client, rc_source *source, uint32_t events);

/* Gets a frame buffer of at least `min` bytes.  Spare buffers are used only if `wish`, the preferred size, is large. */
extern bool rc_client_chunk_take(rc_client *client, size_t min, size_t wish, rc_chunk *chunk);
extern void rc_client_chunk_give(rc_client *client, rc_chunk *chunk);

/* Frees the spare frame buffers beyond RC_RESTING_CHUNKS.  Called at the end of a scan. */
extern void rc_client_chunks_trim(rc_client *client);

/* Registers the latest time at which a step that returns RC_AGAIN must be called again, and its wait event. */
extern void rc_client_want(rc_client *client, int64_t until, rc_wait_kind kind);

/* Like rc_client_want, but keeps the wait event that a nested step has already registered. */
extern void rc_client_want_also(rc_client *client, int64_t until);

/* Returns the deadline of an operation that starts now, from operation_timeout and rc_client_set_deadline. */
extern int64_t rc_client_deadline(const rc_client *client, int64_t now);

#endif							/* RC_CORE_H */
