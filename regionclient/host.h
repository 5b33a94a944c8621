/*
 * host.h
 *		Statuses and errors, bytes, what the embedding program lends (memory, waiting,
 * the clock), and the client.  Public.
 *
 * Comes with regionclient.h, which says the rules.
 */
#ifndef REGIONCLIENT_HOST_H
#define REGIONCLIENT_HOST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/types.h>

/*
 * Everything that can happen, as one code.  The first block is decided on this
 * side; the second block names classes of server exceptions (status.c maps
 * Java class names to them and says what the client does about each).
 */
typedef enum rc_status
{
	RC_OK = 0,
	RC_AGAIN,					/* internal: nothing to do until something arrives */
	RC_INTERRUPTED,				/* the host wants control; call again to go on */
	RC_NO_MEMORY,
	RC_NO_DESCRIPTORS,			/* the host allows no further file descriptor */
	RC_INVALID,					/* a malformed argument (quorum string, hosts map ...) */
	RC_NO_KDC,					/* the KDC does not answer */
	RC_BAD_KEYTAB,				/* there is none, or the KDC does not take the key in it */
	RC_BAD_CLOCK,				/* this clock and the KDC's differ too much */
	RC_NO_SERVICE_PRINCIPAL,	/* the KDC does not know the server by the name we have */
	RC_NO_TICKET,				/* any other failure of Kerberos on this side */
	RC_LOGIN_REFUSED,			/* the server does not take our ticket */
	RC_NO_KERBEROS,				/* we wanted to log in, and the server has no Kerberos */
	RC_KERBEROS_WANTED,			/* the server wants Kerberos */
	RC_NO_PROTECTION,			/* the server does not offer what we want at least */
	RC_NO_TLS,					/* the server has none, or it failed */
	RC_BAD_CERTIFICATE,			/* the server's is not accepted */
	RC_CONNECT_FAILED,			/* no route, refused, unresolvable, connect time-out */
	RC_DISCONNECTED,			/* an established connection ended */
	RC_OPERATION_TIMEOUT,		/* the operation's deadline passed */
	RC_RPC_TIMEOUT,				/* one call got no answer in time (retried inside) */
	RC_PROTOCOL,				/* the server sent what the protocol does not allow */
	RC_TOO_LARGE,				/* an answer, row or cell above max_response_size */
	RC_NO_ZOOKEEPER,			/* no member of the quorum could be reached */
	RC_NO_REGISTRY,				/* no bootstrap server answered */
	RC_NO_HBASE,				/* ZooKeeper answers but holds no HBase under znode_parent */
	RC_BAD_REGION_INFO,			/* a znode or a row of hbase:meta does not parse */
	RC_HELPER_FAILED,			/* htable_quorum could not be started or died */
	RC_FILE_MISSING,			/* The message of this and the next twelve names the file. */
	RC_FILE_FORBIDDEN,
	RC_FILE_UNREADABLE,
	RC_FILE_DAMAGED,
	RC_FILE_TOO_LARGE,			/* a block or row of it is above max_response_size */
	RC_FILE_CHANGED,			/* It was replaced while it was read. */
	RC_STORAGE_UNREACHABLE,		/* No connection to its server could be made. */
	RC_STORAGE_UNTRUSTED,		/* The server's certificate is not accepted, or it redirects from TLS to plain HTTP. */
	RC_STORAGE_BUSY,			/* The server is silent, overloaded or not the active one. */
	RC_STORAGE_FAILED,			/* It reports a failure of its own, or its response breaks off. */
	RC_STORAGE_PROTOCOL,
	RC_STORAGE_LOGIN,			/* There are no credentials, or the server does not accept them. */
	RC_UNSUPPORTED,				/* only HBase reads it */
	RC_TOO_OLD,					/* The server lacks a capability; the message names the release. */
	RC_CONDITION_IGNORED,		/* The server has answered a write without a word of its condition. */

	RC_TABLE_MISSING,
	RC_NAMESPACE_MISSING,
	RC_NAMESPACE_EXISTS,
	RC_TABLE_DISABLED,
	RC_FAMILY_MISSING,
	RC_TABLE_EXISTS,
	RC_TABLE_ENABLED,			/* what was asked for is for disabled tables */
	RC_FAMILY_EXISTS,
	RC_SNAPSHOT_MISSING,
	RC_SNAPSHOT_EXISTS,
	RC_BOUNDARY,				/* a region begins at the split key already */
	RC_BAD_SCHEMA,				/* the master does not take the definition of a table */
	RC_NOT_POSSIBLE,			/* ... or cannot do now what was asked for */
	RC_ACCESS_DENIED,
	RC_NOT_IMPERSONATED,		/* who has logged in may not act for this user */
	RC_LOG_NEEDED,				/* the table is replicated: its writes must not skip the write-ahead log */
	RC_LOAD_REFUSED,			/* A region has not loaded its HFiles, and only the server's log says why. */
	RC_NOT_SERVING,				/* the region is not on this server */
	RC_REGION_MOVED,			/* ... and the server says where it went */
	RC_REGION_OPENING,
	RC_WRONG_REGION,			/* the row is not in this region */
	RC_SERVER_STOPPING,
	RC_SERVER_STARTING,
	RC_MASTER_UNAVAILABLE,		/* there is none, or it is not ready */
	RC_REGION_BUSY,
	RC_QUEUE_FULL,				/* server overloaded: back off longer */
	RC_THROTTLED,				/* quota: the error text holds the wait */
	RC_QUOTA,					/* quota violated for good */
	RC_RESULT_TOO_LARGE,		/* Multi cut at the server's limit: resend the rest */
	RC_REQUEST_TOO_LARGE,
	RC_SCANNER_UNKNOWN,			/* lease gone or server restarted */
	RC_SCANNER_RESET,			/* the server closed the scanner after an error */
	RC_SCANNER_OUT_OF_ORDER,
	RC_SCANNER_LEASE,
	RC_SERVER_TIMEOUT,			/* the server saw our deadline pass */
	RC_SERVER_IO,				/* java.io.IOException and the like: a few tries */
	RC_NO_SUCH_SERVICE,			/* UnknownProtocolException */
	RC_UNREADABLE_CALL,			/* The server does not know the method, or cannot parse the request. */
	RC_CONNECTION_REFUSED_BY_SERVER,	/* FatalConnectionException and its kin */
	RC_SERVER_FINAL,			/* any other exception that says do not retry */
	RC_SERVER_UNKNOWN			/* any other exception */
} rc_status;

/* The name of a status, for logs and tests, as "RC_OK". */
extern const char *rc_status_name(rc_status status);

/* What went wrong, in words.  Every field is a zero-terminated string, cut if need be. */
typedef struct rc_error
{
	rc_status	status;
	char		message[512];	/* the reason, one line, no stack trace */
	char		server[280];	/* "host:port" it concerns, or "" */
	char		java_class[160];	/* exception class as the server named it, or "" */
	int64_t		elapsed;		/* ms spent on the operation that failed */
} rc_error;

/* A view of bytes owned by somebody else. */
typedef struct rc_bytes
{
	const uint8_t *data;
	size_t		len;
} rc_bytes;

/*
 * Are the bytes the same?  Names and keys are short and compared for every
 * cell, so words are compared in place of a call.
 */
static inline bool
rc_bytes_equal(rc_bytes a, rc_bytes b)
{
	const uint8_t *p = a.data;
	const uint8_t *q = b.data;
	size_t		len = a.len;
	uint64_t	x;
	uint64_t	y;
	uint32_t	u[4];

	if (len != b.len)
		return false;
	if (len < 4)
		return len == 0 || (p[0] == q[0] && p[len - 1] == q[len - 1] && p[len / 2] == q[len / 2]);
	/* of two words the last may overlap the one before */
	if (len < 8)
	{
		memcpy(&u[0], p, 4);
		memcpy(&u[1], q, 4);
		memcpy(&u[2], p + len - 4, 4);
		memcpy(&u[3], q + len - 4, 4);
		return u[0] == u[1] && u[2] == u[3];
	}
	for (; len > 8; len -= 8, p += 8, q += 8)
	{
		memcpy(&x, p, 8);
		memcpy(&y, q, 8);
		if (x != y)
			return false;
		if (len < 16)
			break;
	}
	p = a.data + a.len - 8;
	q = b.data + b.len - 8;
	memcpy(&x, p, 8);
	memcpy(&y, q, 8);
	return x == y;
}

/* What is being waited for: lets the host name its wait events. */
typedef enum rc_wait_kind
{
	RC_WAIT_QUORUM,				/* the answer of htable_quorum */
	RC_WAIT_BOOTSTRAP,			/* the answer of a bootstrap server */
	RC_WAIT_SHARED,				/* another client, which asks the same */
	RC_WAIT_CONNECT,			/* TCP connect, and the login */
	RC_WAIT_TICKET,				/* the answer of htable_ticket */
	RC_WAIT_META,				/* a look-up in hbase:meta */
	RC_WAIT_MASTER,				/* an answer of the active master */
	RC_WAIT_SIZES,				/* region servers, which tell the sizes of regions */
	RC_WAIT_CHORE,				/* ... which flush or compact them */
	RC_WAIT_SCAN_OPEN,			/* a new scanner's first rows */
	RC_WAIT_SCAN_NEXT,			/* more rows of a scanner */
	RC_WAIT_GET,				/* a Get or Multi */
	RC_WAIT_WRITE,				/* a Multi of mutations */
	RC_WAIT_BACKOFF,			/* a pause before a retry */
	RC_WAIT_STORAGE,			/* This is a response of HDFS or S3. */
	RC_WAIT_KINDS
} rc_wait_kind;

typedef enum rc_log_level
{
	RC_LOG_DEBUG,
	RC_LOG_INFO
} rc_log_level;

/* A server of HBase. */
typedef struct rc_server_name
{
	char		host[256];
	uint16_t	port;
} rc_server_name;

/* So many secondary replicas of hbase:meta are used; HBase's manual advises two. */
#define RC_META_REPLICAS	2

typedef struct rc_meta_replica
{
	rc_server_name server;		/* Its port is 0 behind the last replica. */
	uint16_t	id;
} rc_meta_replica;

/* What is to be known of a cluster before anything can be asked of it. */
typedef struct rc_cluster
{
	char		id[64];			/* "" when unknown */
	rc_server_name meta;		/* serves hbase:meta */
	rc_server_name master;		/* the active one; port 0: none, or unknown */
	rc_meta_replica meta_replicas[RC_META_REPLICAS];
} rc_cluster;

/* What became of a call, for the host's statistics.  All of it lives as long as the report. */
typedef struct rc_call_report
{
	const rc_server_name *server;
	const char *method;
	rc_wait_kind kind;			/* what was waited for */
	rc_bytes	region;			/* the name of the (first) region it was about, or empty */
	int64_t		waited;			/* ms from sending it, or from the login, to the answer */
	size_t		sent;			/* bytes */
	size_t		received;
	uint64_t	rows;			/* that it brought, or wrote */
	const rc_error *error;		/* NULL: none */
	bool		again;			/* what failed so is tried again, unless time is up */
} rc_call_report;

/* What the host's other clients know. */
typedef enum rc_shared
{
	RC_SHARED_UNKNOWN,			/* nothing: this client is to find out and to publish it */
	RC_SHARED_PENDING,			/* another client is finding out: look again soon */
	RC_SHARED_KNOWN
} rc_shared;

/*
 * The host: how regionclient gets memory, waits, and tells the time.  The
 * struct is copied by rc_client_open.  No hook may raise or longjmp.
 */
typedef struct rc_host
{
	void	   *ctx;			/* first argument of every hook */
	void	   *(*alloc) (void *ctx, size_t size);	/* aligned for uint64_t and double; NULL when out of memory */
	void	   *(*realloc) (void *ctx, void *ptr, size_t size);	/* ptr may be NULL */
	void		(*free) (void *ctx, void *ptr);	/* ptr may be NULL */

	/*
	 * Wait until fd is readable (an epoll descriptor that stays the same for
	 * the life of the client) or the time `until` (ms of now(); INT64_MAX =
	 * for ever).  RC_OK: readable or time is up, RC_INTERRUPTED: the host
	 * wants control.
	 */
	rc_status	(*wait) (void *ctx, int fd, int64_t until, rc_wait_kind kind);
	int64_t		(*now) (void *ctx);	/* monotonic clock, ms */
	void		(*log) (void *ctx, rc_log_level level, const char *message);

	/*
	 * May one more descriptor be opened?  If the client can wait for it or do without it, the host
	 * may refuse in order to keep a reserve.  The host may call rc_client_close_idle from here,
	 * and for other clients rc_client_drain.
	 */
	bool		(*fd_acquire) (void *ctx, bool can_wait);
	void		(*fd_release) (void *ctx);	/* it was closed */

	/*
	 * These keep local files open for reading, and work as open, pread and close do.  Without them the client
	 * calls those.  file_open returns a handle, and a descriptor that is valid until the next call of a hook.
	 */
	int			(*file_open) (void *ctx, const char *path, int flags, int *fd);
	ssize_t		(*file_read) (void *ctx, int handle, void *to, size_t len, uint64_t offset);
	void		(*file_close) (void *ctx, int handle);

	/*
	 * What clients of the same cluster share; both NULL: nothing.  Each answer
	 * has a generation of its own, never 0.  look: fills *cluster and
	 * *generation with an answer other than the stale one, which was of no use.
	 * publish: an answer, whose generation it gives out; NULL: this client
	 * found none, another may try.
	 */
	rc_shared	(*shared_look) (void *ctx, uint64_t stale, rc_cluster *cluster, uint64_t *generation);
	void		(*shared_publish) (void *ctx, const rc_cluster *cluster, uint64_t *generation);

	/*
	 * The same of logins by Kerberos: what a KDC gave to clients with this keytab and
	 * principal, as text.  look: the client frees *text, and leaves nothing of it in memory.
	 */
	rc_shared	(*login_look) (void *ctx, uint64_t stale, char **text, uint64_t *generation);
	void		(*login_publish) (void *ctx, const char *text, uint64_t *generation);

	/*
	 * These give access to memory that rc_shared_cache_init has prepared, in which clients share the
	 * locations of regions.  Both may be NULL.  cache_lock returns the memory, or NULL if nothing is shared
	 * now, and gives the number that stands for this client's cluster in it.  The processes that share the
	 * memory must have the same clock.
	 */
	void	   *(*cache_lock) (void *ctx, bool exclusive, uint64_t *cluster);
	void		(*cache_unlock) (void *ctx);

	/*
	 * For statistics; both may be NULL.  call_over: a call is over.  link_changed: a
	 * connection is up after so many ms, or has ended.
	 */
	void		(*call_over) (void *ctx, const rc_call_report *report);
	void		(*link_changed) (void *ctx, const rc_server_name *server, bool up, int64_t waited);
} rc_host;

/* Prepares memory for rc_host.cache_lock: at least RC_SHARED_CACHE_LEAST bytes, aligned as by rc_host.alloc. */
#define RC_SHARED_CACHE_LEAST	((size_t) 64 * 1024)

extern void rc_shared_cache_init(void *memory, size_t size);

/* A host on malloc, poll(2) and CLOCK_MONOTONIC, for programs and tests. */
extern const rc_host rc_host_standalone;

/*
 * A client: the connections to one cluster as one HBase user, and the cache of
 * its region locations.  Opening makes no I/O.  Closing frees everything that was
 * opened from it, without waiting.
 */
typedef struct rc_client rc_client;

typedef struct rc_config
{
	/*
	 * One of the two ways to find the cluster, the other is NULL: ZooKeeper, or
	 * masters and region servers (HBase 2.5; masters since 2.3).
	 */
	const char *quorum;			/* "host[:port],..." of ZooKeeper, default port 2181 */
	const char *bootstrap;		/* "host[:port],..." of HBase's servers, default port 16000 */
	const char *znode_parent;	/* of quorum; "/hbase" when NULL */
	const char *hosts;			/* "name=address,..." replaces name resolution; may be NULL */
	const char *user;			/* HBase user name; with Kerberos NULL: whoever logs in */
	const char *quorum_program; /* absolute path of htable_quorum */
	int			connect_timeout;	/* ms, for TCP and for ZooKeeper's session */
	int			rpc_timeout;	/* ms for one call */
	int			operation_timeout;	/* ms for one operation with its retries */
	size_t		max_response_size;	/* bytes of one answer, and of one row */
	size_t		fetch_bytes;	/* bytes wanted in one answer of a scan */
	const struct rc_security *security; /* Kerberos and TLS (security.h); NULL: neither */
	const struct rc_storage_config *storage;	/* The client has files (storage.h) in place of a cluster. */
	const struct rc_snapshot_config *snapshot;	/* It shows a snapshot (snapshot.h); then only max_response_size counts. */
} rc_config;

extern rc_status rc_client_open(const rc_host *host, const rc_config *config,
								rc_client **client, rc_error *err);
extern void rc_client_close(rc_client *client);

/*
 * The operation deadline for what starts from now on, ms of now(); 0 goes back
 * to operation_timeout.  The host passes its statement_timeout here.
 */
extern void rc_client_set_deadline(rc_client *client, int64_t deadline);

/*
 * These let a host divide its descriptors among clients.  The first returns when the connection that
 * has been idle longest became so, or INT64_MAX if none is idle.  The second closes that connection, and
 * returns false if there is none.  The third takes in the answers that have arrived, without waiting,
 * after which more connections may be idle.
 */
extern int64_t rc_client_idle_since(const rc_client *client);
extern bool rc_client_close_idle(rc_client *client);
extern void rc_client_drain(rc_client *client);

/* Returns the number of region servers that hold the regions which the client knows. */
extern size_t rc_client_region_servers(const rc_client *client);

/* What a client did since it was opened. */
typedef struct rc_client_stats
{
	int			links;			/* connections open now */
	uint64_t	connects;		/* connections made */
	uint64_t	rpcs;			/* calls sent */
	uint64_t	registry_reads; /* times ZooKeeper or a bootstrap server was asked for the cluster */
	uint64_t	meta_lookups;	/* scans of hbase:meta */
	uint64_t	bytes_received;
} rc_client_stats;

extern void rc_client_get_stats(const rc_client *client, rc_client_stats *stats);

/* The id of the cluster, "" while it is not known; valid as long as the client. */
extern const char *rc_client_cluster_id(rc_client *client);

#endif							/* REGIONCLIENT_HOST_H */
