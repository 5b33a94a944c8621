/*
 * fake_server.h
 *		A scripted region server on loopback, for faults that a real server cannot produce on demand, and an rc_host
 *		whose clock advances only when the client must wait.
 *
 * The server runs inside the host's wait hook, in the same thread: whenever
 * the client waits, pending requests are answered, and only when nothing moves
 * does the clock jump to the end of the wait.  So tests of time-outs and
 * pauses take no time.
 *
 * The server has one table "t" with rows "r0000" ... and one column f:q (value = key); with `stored`, it serves
 * only those of these rows that have been written.  The table is split into regions, of which the n-th reports 10 n
 * MB in store files and 1 MB in the memstore.  The server also plays hbase:meta, htable_quorum and the master, and
 * names itself as the location of everything.  A test's hook sees every request first.
 *
 * It answers as HBase 2.6 does, or as an older release.  Regions may also be on a second
 * server, which has a port and a release of its own (fake_release.c).
 */
#ifndef FAKE_SERVER_H
#define FAKE_SERVER_H

#include "regionclient/wire/cells.h"
#include "fake_wire.h"
#include "regionclient/wire/frame.h"
#include "regionclient/wire/wire.pb-c.h"

#define FAKE_MAX_REGIONS	16
#define FAKE_MAX_CONNS		128
#define FAKE_MAX_SCANNERS	256

typedef enum fake_kind
{
	FAKE_OPEN,
	FAKE_NEXT,
	FAKE_CLOSE,
	FAKE_GET,
	FAKE_MULTI,
	FAKE_META_SCAN,
	FAKE_META_STATE,
	FAKE_MASTER,				/* a call to the master; fake_request.method says which */
	FAKE_REGISTRY,				/* a call to ClientMetaService; fake_request.method says which */
	FAKE_SIZES,					/* GetRegionLoad */
	FAKE_CHORE,					/* a flush or compaction of a region, or a query of its state */
	FAKE_WRITE,					/* a Multi of mutations: fake_write.h */
	FAKE_ENDPOINT,				/* a call to MultiRowMutationEndpoint: fake_endpoint.c */
	FAKE_PROBE,					/* a Multi that writes no cell and probes the server's capabilities */
	FAKE_VERSION,				/* a call that asks the master only for its version */
	FAKE_KINDS
} fake_kind;

/* A release of HBase as a number: 2.4.9 is FAKE_RELEASE(2, 4, 9). */
#define FAKE_RELEASE(major, minor, patch)	((major) * 10000 + (minor) * 100 + (patch))

typedef struct fake_region
{
	char		start[32];
	char		end[32];
	char		name[96];
	const char *state;			/* region state in hbase:meta; normally "OPEN" */
	bool		split;			/* the region is a split parent, which is no longer served */
	bool		hidden;			/* the region has no row in hbase:meta */
	bool		second;			/* the region is on the second server */
	int			chores;			/* number of flush and compaction requests received */
} fake_region;

typedef struct fake_scanner
{
	uint64_t	id;				/* scanner ID; 0 if this slot is free */
	int			region;
	bool		reversed;
	int			at;				/* number of the next row to return */
	int			last;			/* one past the last row's number, in scan direction */
	int			piece;			/* number of partial results already returned of row `at` */
	bool		marked;			/* the last row returned was flagged as partial although it was complete */
	bool		single;			/* the scan reads a single family */
	bool		wants_cursor;
	bool		beat;			/* the last response was a heartbeat */
	Htable__Wire__Scan *scan;	/* the Scan message, if the rows come from the fake store */
	Htable__Wire__MultiRowRangeFilter *ranges;	/* key ranges of the scan's filter, or NULL */
	uint64_t	next_seq;
} fake_scanner;

typedef struct fake_conn
{
	int			fd;
	rc_buf		in;
	bool		greeted;		/* the connection's preamble and header have been received */
	bool		second;			/* the connection is to the second server */
} fake_conn;

typedef struct fake_request
{
	fake_kind	kind;
	fake_conn  *conn;
	uint32_t	call_id;
	const char *method;
	rc_bytes	param;			/* the serialized request message */
	rc_bytes	cells;			/* the request's cell block */
	Htable__Wire__ScanRequest *scan;
	Htable__Wire__GetRequest *get;
	Htable__Wire__MultiRequest *multi;
	rc_buf	   *answer;			/* if set, the response goes into this buffer instead of the connection */
} fake_request;

typedef struct fake_server
{
	int			listener;
	int			port;
	int			release;		/* FAKE_RELEASE() of the first server and of the master */
	int			second_listener;	/* the second server's socket; -1 if there is no second server */
	int			second_port;
	int			second_release;
	bool		read_only;		/* the table is read-only; an old server reports that to a probe */
	bool		serving_second; /* the current request came to the second server */
	const char *denied_family;	/* family for which the user has no permission; NULL if all are permitted */
	bool		refuse;			/* the server is not listening, so connections are refused */
	int			nrows;
	bool		stored;			/* serve only the rows that are in the fake store (fake_write.h) */
	int			nregions;
	int			generation;		/* number of times that the regions have been reopened */
	fake_region regions[FAKE_MAX_REGIONS];
	int			table_state;	/* the table's TableState value; -1 if the table does not exist */
	int			procedure_runs; /* number of polls for which the master reports its procedure as running */
	int			procedure_asked;
	int			truncated;		/* number of times that the table was truncated */
	uint8_t		change[512];	/* the last request that started a procedure */
	size_t		change_len;
	int			compactions;	/* number of polls for which a region reports a running compaction */
	bool		endpoint;		/* the table has MultiRowMutationEndpoint */
	int			max_rows;		/* maximum number of rows in one response */
	uint64_t	read_point;		/* MVCC read point that a new scanner reports; 0 for none */
	int			processing_ms;	/* a scan metric, which is omitted if 0 */
	int			pieces;			/* number of partial results into which each row is split */
	bool		duplicate_flags;	/* flag a row's last partial result as partial, too */

	/*
	 * If not 0, a heartbeat precedes each response to a scanner that asked for cursors.  With several families,
	 * the heartbeat's cursor is this number of rows ahead.
	 */
	int			ahead;
	fake_conn	conns[FAKE_MAX_CONNS];
	fake_scanner scanners[FAKE_MAX_SCANNERS];
	uint64_t	next_scanner;
	int			count[FAKE_KINDS];	/* requests received of each kind, including the current one */
	int			accepted;
	size_t		cut_request;	/* reset a connection once a request exceeds this many bytes; 0 = never */
	int			cut_requests;	/* number of connections reset because of cut_request */
	int			open_scanners;
	int			filtered;		/* number of scanners opened with a MultiRowRangeFilter */
	/* The test's hook, which sees each request first.  Returns true if it has handled the request. */
	bool		(*hook) (struct fake_server *server, fake_request *request);
	int			step;			/* for the hook's own use */
	int64_t		clock;
	int			interrupt_every;	/* every n-th wait ends with RC_INTERRUPTED; 0 = never */
	int			waits;
	char		program[256];	/* path of the script that replaces htable_quorum */
	bool		no_master;		/* ZooKeeper has no master znode (see fake_write_program) */
	char		bootstrap[256];
	rc_config	config;
	rc_host		host;
} fake_server;

/*
 * If fake_rows_of_bucket is not 0, row keys begin with a salt byte from 1 to FAKE_BUCKETS instead of "r", and each
 * bucket has that number of rows: "\1" "0000", "\1" "0004", ... "\2" "0001", ...
 */
#define FAKE_BUCKETS		4
extern int	fake_rows_of_bucket;

/* Starts the server with nrows rows in nregions regions of equal size. */
extern void fake_start(fake_server *server, int nrows, int nregions);
extern void fake_stop(fake_server *server);
extern void fake_set_regions(fake_server *server, int nregions, int generation);

/* Closes the listening socket and, unless `refuse` is set, opens it again as after a restart. */
extern void fake_refuse(fake_server *server, bool refuse);

/* Rewrites the script that replaces htable_quorum, after a test has changed what it should report. */
extern void fake_write_program(fake_server *server);

/* Makes the client bootstrap from these servers instead of ZooKeeper.  Each "%d" stands for this server's port. */
extern void fake_bootstrap(fake_server *server, const char *servers);

/* Starts the second server, which has no regions yet.  If it runs, it is restarted with that release. */
extern void fake_start_second(fake_server *server, int release);

/* Restarts the first server and the master with another release. */
extern void fake_set_release(fake_server *server, int release);

/* Moves a region to the first or the second server. */
extern void fake_move_region(fake_server *server, int region, bool second);

/* Functions with which a hook can respond to a request. */
extern void fake_serve(fake_server *server, fake_request *request); /* responds as if there were no hook */
/* builds that response without sending it */
extern void fake_answer(fake_server *server, fake_request *request, rc_buf *frame);
extern void fake_reply(fake_request *request, const rc_buf *message, const rc_buf *cells);
extern void fake_reply_bytes(fake_request *request, rc_bytes message);	/* responds with a message and no cells */
extern void fake_fail(fake_request *request, const char *java_class, const char *text);
extern void fake_lose_scanner(fake_server *server, uint64_t id);	/* id 0 drops all scanners */
extern void fake_hang_up(fake_server *server, fake_request *request);
extern void fake_reset(fake_conn *conn);
extern void fake_send(fake_conn *conn, const void *data, size_t len);

/* Internal functions shared by fake_server.c, fake_meta.c, fake_filter.c, fake_master.c and fake_host.c. */
extern void fake_serve_meta_scan(fake_server *server, fake_request *request);
extern void fake_serve_meta_state(fake_server *server, fake_request *request);
extern Htable__Wire__MultiRowRangeFilter *fake_filter_ranges(const Htable__Wire__Filter *filter);
extern bool fake_filter_keeps(const Htable__Wire__MultiRowRangeFilter *ranges, const char *row);
extern void fake_filter_free(Htable__Wire__MultiRowRangeFilter *ranges);
extern void fake_serve_master(fake_server *server, fake_request *request);
extern void fake_serve_registry(fake_server *server, fake_request *request);
extern void fake_serve_chore(fake_server *server, fake_request *request);
/* Returns the index of the named region, or -1 if it is not served. */
extern int	fake_region_find(const fake_server *server, const ProtobufCBinaryData *name);
extern void fake_serve_endpoint(fake_server *server, fake_request *request);
extern void fake_serve_sizes(fake_server *server, fake_request *request);
/* Returns whether the server that received the current request is older than this HBase release. */
extern bool fake_is_before(const fake_server *server, int major, int minor, int patch);
extern bool fake_refuses_call(fake_server *server, fake_request *request);	/* Returns true if it has responded. */
extern bool fake_is_probe(rc_bytes param);
extern void fake_serve_probe(fake_server *server, fake_request *request);
extern bool fake_serve_permissions(fake_server *server, fake_request *request);	/* Returns true if it has responded. */
extern int	fake_listen(int *port);
extern void fake_die(const char *what);
extern bool fake_serve_all(fake_server *server);	/* Returns true if there was any work. */
extern void fake_host(fake_server *server);

#endif							/* FAKE_SERVER_H */
