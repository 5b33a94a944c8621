/*
 * activity.c
 *		What sessions do with each region server: calls, rows, bytes, waits, errors.
 *
 * The counters are in shared memory where there is some, else each session has its own.
 * A session finds a server's counters once and then adds to them without a lock.  The
 * hooks below come from within the client, so they must not raise: all that may is done
 * when a connection is made.
 */
#include "session.h"

#include "catalog/pg_authid.h"
#include "common/hashfn.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/ipc.h"
#include "storage/lwlock.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

/* Servers that are remembered: of all sessions, and of a session alone. */
#define MAX_SHARED		2048
#define MAX_OWN			100

/* A session finds its servers in a hash table, which is at most half full. */
#define KNOWN_SLOTS		(2 * MAX_SHARED)

/* After it has found no place for a server, a session does not look for one for so many ms. */
#define FULL_TIME		10000

#define LOCK_NAME		"htable_fdw"

/* The encoded name of a region: what HBase's logs and pages call it. */
#define ENCODED_LENGTH	32

typedef enum Counter
{
	CONNECTIONS,				/* open now */
	CONNECTS,
	CALLS,
	RETRIES,
	ERRORS,
	ROWS_READ,
	ROWS_WRITTEN,
	BYTES_SENT,
	BYTES_RECEIVED,
	CONNECT_MS,
	SCAN_MS,
	GET_MS,
	WRITE_MS,
	OTHER_MS,
	COUNTERS
} Counter;

typedef struct Counted
{
	Oid			database;		/* invalid: nobody's yet */
	Oid			serverid;
	rc_server_name server;
	int			sessions;		/* that add to it */
	uint64		found;			/* the greatest was looked for last */
	pg_atomic_uint64 counters[COUNTERS];
	TimestampTz error_at;		/* 0: none */
	char		error[512];
} Counted;

typedef struct Activity
{
	LWLock		lock;			/* for all but the counters */
	int			n;
	uint64		found;
	Counted		counted[FLEXIBLE_ARRAY_MEMBER];
} Activity;

#define SIZE_OF(n)		(offsetof(Activity, counted) + sizeof(Counted) * (n))

/* What this session adds to. */
typedef struct Known
{
	Counted    *counted;
	int			connections;	/* its own open ones */
} Known;

static Activity *activity;		/* NULL: not yet, or the session ends */
static bool is_shared;
static Known known[MAX_SHARED];
static int	nknown;
static uint16 slots[KNOWN_SLOTS];	/* Each is a place in `known` plus 1, or 0. */
static TimestampTz full_until = 0;

PG_FUNCTION_INFO_V1(htable_stat_servers);
PG_FUNCTION_INFO_V1(htable_stat_reset);

/* ---- the memory ---- */

static void
clear(Counted *counted)
{
	memset(counted, 0, sizeof(Counted));
	for (int i = 0; i < COUNTERS; i++)
		pg_atomic_init_u64(&counted->counters[i], 0);
}

static void
init(Activity *new, int n)
{
	compat_lwlock_init(&new->lock, LOCK_NAME);
	new->n = n;
	new->found = 0;
	for (int i = 0; i < n; i++)
		clear(&new->counted[i]);
}

static void
init_shared(void *new)
{
	init(new, MAX_SHARED);
}

/* What this session holds open closes with it. */
static void
leave(int code, Datum arg)
{
	if (activity == NULL)
		return;
	LWLockAcquire(&activity->lock, LW_EXCLUSIVE);
	for (int i = 0; i < nknown; i++)
	{
		pg_atomic_fetch_sub_u64(&known[i].counted->counters[CONNECTIONS], known[i].connections);
		known[i].counted->sessions--;
	}
	LWLockRelease(&activity->lock);
	activity = NULL;
	nknown = 0;
	memset(slots, 0, sizeof(slots));
}

void
htable_activity_attach(void)
{
	static bool leaves = false;
	Activity   *found = NULL;

	if (activity != NULL || !htable_track_calls)
		return;
	if (IsUnderPostmaster)
		found = compat_shared_segment("htable_fdw activity 2", SIZE_OF(MAX_SHARED), init_shared);
	is_shared = found != NULL;
	if (!is_shared)
	{
		found = MemoryContextAlloc(TopMemoryContext, SIZE_OF(MAX_OWN));
		init(found, MAX_OWN);
	}
	compat_lwlock_attach(&found->lock, LOCK_NAME);
	if (!leaves)
		before_shmem_exit(leave, (Datum) 0);
	leaves = true;
	activity = found;
}

static bool
is_of(const Counted *counted, Oid serverid, const rc_server_name *server)
{
	return counted->serverid == serverid && counted->database == MyDatabaseId &&
		counted->server.port == server->port && strcmp(counted->server.host, server->host) == 0;
}

/* The server's counters, else those of the one that was looked for longest ago; NULL: all are in use. */
static Counted *
find_place(Oid serverid, const rc_server_name *server)
{
	Counted    *oldest = NULL;

	for (int i = 0; i < activity->n; i++)
	{
		Counted    *counted = &activity->counted[i];

		if (is_of(counted, serverid, server))
			return counted;
		/* Places are taken in their order, so none behind an unused one is used. */
		if (counted->found == 0)
		{
			oldest = counted;
			break;
		}
		if (counted->sessions == 0 && (oldest == NULL || counted->found < oldest->found))
			oldest = counted;
	}
	if (oldest == NULL)
		return NULL;
	clear(oldest);
	oldest->database = MyDatabaseId;
	oldest->serverid = serverid;
	oldest->server = *server;
	return oldest;
}

/* NULL: it is not counted. */
static Known *
find(Oid serverid, const rc_server_name *server)
{
	Counted    *counted;
	uint32		slot;

	if (activity == NULL || !htable_track_calls)
		return NULL;
	slot = hash_combine(hash_bytes((const unsigned char *) server->host, (int) strlen(server->host)),
						murmurhash32(serverid ^ server->port)) % KNOWN_SLOTS;
	for (; slots[slot] != 0; slot = (slot + 1) % KNOWN_SLOTS)
	{
		if (is_of(known[slots[slot] - 1].counted, serverid, server))
			return &known[slots[slot] - 1];
	}
	if (full_until != 0 && GetCurrentTimestamp() < full_until)
		return NULL;
	LWLockAcquire(&activity->lock, LW_EXCLUSIVE);
	counted = find_place(serverid, server);
	if (counted != NULL)
	{
		counted->sessions++;
		counted->found = ++activity->found;
		known[nknown++] = (Known) {counted, 0};
		slots[slot] = (uint16) nknown;
	}
	LWLockRelease(&activity->lock);
	full_until = counted == NULL ? TimestampTzPlusMilliseconds(GetCurrentTimestamp(), FULL_TIME) : 0;
	return counted == NULL ? NULL : &known[nknown - 1];
}

/* ---- what the client tells ---- */

static Counter
wait_counter(rc_wait_kind kind)
{
	switch (kind)
	{
		case RC_WAIT_SCAN_OPEN:
		case RC_WAIT_SCAN_NEXT:
			return SCAN_MS;
		case RC_WAIT_GET:
			return GET_MS;
		case RC_WAIT_WRITE:
			return WRITE_MS;
		default:
			return OTHER_MS;
	}
}

static void
add(Known *to, Counter counter, uint64 n)
{
	if (n > 0)
		pg_atomic_fetch_add_u64(&to->counted->counters[counter], n);
}

static void
keep_error(Counted *counted, const rc_error *error)
{
	LWLockAcquire(&activity->lock, LW_EXCLUSIVE);
	counted->error_at = GetCurrentTimestamp();
	strlcpy(counted->error, error->message, sizeof(counted->error));
	LWLockRelease(&activity->lock);
}

/* "table,start key,time.encoded name.": the parts that hold none of the data. */
static void
name_region(rc_bytes region, char *text, size_t size)
{
	const char *name = (const char *) region.data;
	const char *comma = region.len > 0 ? memchr(name, ',', region.len) : NULL;

	if (comma == NULL)
		text[0] = '\0';
	else if (region.len > ENCODED_LENGTH + 1 && name[region.len - 1] == '.')
		snprintf(text, size, ", region %.*s of table \"%.*s\"", ENCODED_LENGTH,
				 name + region.len - 1 - ENCODED_LENGTH, (int) (comma - name), name);
	else
		snprintf(text, size, ", table \"%.*s\"", (int) (comma - name), name);
}

static void
log_call(const rc_call_report *report)
{
	char		region[512];
	char		message[HTABLE_LOG_LINE];
	char		detail[HTABLE_LOG_LINE];

	name_region(report->region, region, sizeof(region));
	snprintf(message, sizeof(message), "HBase server \"%s:%u\" took %lld ms for %s", report->server->host, report->server->port,
			 (long long) report->waited, report->method);
	snprintf(detail, sizeof(detail), "%llu rows, %zu bytes sent, %zu bytes received%s%s%s.", (unsigned long long) report->rows,
			 report->sent, report->received, region, report->error != NULL ? "; it failed: " : "",
			 report->error != NULL ? report->error->message : "");
	htable_host_log(LOG, 0, message, detail);
}

/* The failure for which the read that is under way has another way; RC_OK if there is none. */
static rc_status expected_failure = RC_OK;

void
htable_activity_expect(rc_status failure)
{
	expected_failure = failure;
}

/*
 * Is the exception the answer to a probe, which says nothing of the server's health?  Every user
 * of an endpoint can do without it, and scans can do without descriptors and sizes.
 */
static bool
answers_probe(const rc_call_report *report)
{
	rc_status	status = report->error->status;

	return status == expected_failure || status == RC_NO_SUCH_SERVICE ||
		(status == RC_ACCESS_DENIED && (report->kind == RC_WAIT_SIZES || strcmp(report->method, "GetTableDescriptors") == 0));
}

void
htable_activity_call(Oid serverid, const rc_call_report *report)
{
	Known	   *of = find(serverid, report->server);

	if (of != NULL)
	{
		add(of, CALLS, 1);
		add(of, report->kind == RC_WAIT_WRITE ? ROWS_WRITTEN : ROWS_READ, report->rows);
		add(of, BYTES_SENT, report->sent);
		add(of, BYTES_RECEIVED, report->received);
		add(of, wait_counter(report->kind), report->waited);
		if (report->error != NULL && !answers_probe(report))
		{
			add(of, report->again ? RETRIES : ERRORS, 1);
			keep_error(of->counted, report->error);
		}
	}
	if (htable_log_min_duration >= 0 && report->waited >= htable_log_min_duration)
		log_call(report);
}

void
htable_activity_link(Oid serverid, const rc_server_name *server, bool up, int64 waited)
{
	Known	   *of = find(serverid, server);

	if (of == NULL || (!up && of->connections == 0))
		return;
	if (up)
	{
		add(of, CONNECTS, 1);
		add(of, CONNECT_MS, waited);
		add(of, CONNECTIONS, 1);
		of->connections++;
	}
	else
	{
		pg_atomic_fetch_sub_u64(&of->counted->counters[CONNECTIONS], 1);
		of->connections--;
	}
}

/* ---- SQL functions ---- */

/* Messages of HBase may have row keys in them, and other users' too. */
static bool
may_see_errors(void)
{
	return !is_shared || has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS);
}

static void
show(ReturnSetInfo *rsinfo, const Counted *counted, const char *server_name)
{
	Datum		values[3 + COUNTERS + 2];
	bool		nulls[3 + COUNTERS + 2] = {false};
	int			n = 0;

	values[n++] = CStringGetTextDatum(server_name);
	values[n++] = CStringGetTextDatum(htable_host_text(counted->server.host));
	values[n++] = Int32GetDatum(counted->server.port);
	for (int i = 0; i < COUNTERS; i++)
		values[n++] = Int64GetDatum((int64) pg_atomic_read_u64((pg_atomic_uint64 *) &counted->counters[i]));
	nulls[n] = nulls[n + 1] = counted->error_at == 0 || !may_see_errors();
	if (!nulls[n])
	{
		values[n] = CStringGetTextDatum(htable_host_text(counted->error));
		values[n + 1] = TimestampTzGetDatum(counted->error_at);
	}
	tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
}

/* The servers that this database's sessions have asked, of foreign servers that the caller may use. */
Datum
htable_stat_servers(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	Counted    *copy;
	int			n;

	InitMaterializedSRF(fcinfo, 0);
	htable_activity_attach();
	if (activity == NULL)
		return (Datum) 0;
	n = activity->n;
	copy = palloc(sizeof(Counted) * n);
	LWLockAcquire(&activity->lock, LW_SHARED);
	memcpy(copy, activity->counted, sizeof(Counted) * n);
	LWLockRelease(&activity->lock);
	for (int i = 0; i < n; i++)
	{
		ForeignServer *server = copy[i].database != MyDatabaseId ? NULL :
			GetForeignServerExtended(copy[i].serverid, FSV_MISSING_OK);

		if (server != NULL && compat_foreign_server_aclcheck(server->serverid, GetUserId(), ACL_USAGE) == ACLCHECK_OK)
			show(rsinfo, &copy[i], server->servername);
	}
	return (Datum) 0;
}

/* Begins to count anew, for all servers of this database. */
Datum
htable_stat_reset(PG_FUNCTION_ARGS)
{
	htable_activity_attach();
	if (activity == NULL)
		PG_RETURN_VOID();
	LWLockAcquire(&activity->lock, LW_EXCLUSIVE);
	for (int i = 0; i < activity->n; i++)
	{
		Counted    *counted = &activity->counted[i];

		if (counted->database != MyDatabaseId)
			continue;
		for (int j = CONNECTIONS + 1; j < COUNTERS; j++)
			pg_atomic_write_u64(&counted->counters[j], 0);
		counted->error_at = 0;
	}
	LWLockRelease(&activity->lock);
	PG_RETURN_VOID();
}
