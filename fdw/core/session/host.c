/*
 * host.c
 *		The hooks that regionclient needs from PostgreSQL: memory, waiting, the clock, file descriptors.
 *
 * The hooks never raise errors: a failed allocation returns NULL, and a set latch only makes the wait return
 * RC_INTERRUPTED, so that CHECK_FOR_INTERRUPTS runs in the caller, outside the client's code.
 *
 * All memory of a client is in a context that lives as long as its connection, so an ERROR elsewhere leaves the client
 * intact.  All sockets and pipes of a client are behind one epoll descriptor, which is waited for here together with
 * the latch.  There are only two other waits: an asynchronous Append waits in PostgreSQL (async.c), and writes may wait
 * for a millisecond to pass (sender.c).
 */
#include "session.h"
#include "fdw/core/base/progress.h"

#include <limits.h>
#include <unistd.h>

#include "commands/dbcommands.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

/* Time for which a COMMIT that is writing waits for the result of a read in spite of a cancel. */
#define READ_PATIENCE_MS	3000

struct HtableHost
{
	MemoryContext context;		/* All memory of the client; lives as long as the connection. */
	rc_host		hooks;
	WaitEventSet *set;			/* Waits for the latch, postmaster death, and the client's epoll descriptor. */
	int			set_fd;			/* The epoll descriptor that `set` contains, or -1. */
	Oid			serverid;
	const char *shared_key;		/* Key of the cluster's location in shared memory; NULL if it is not shared. */
	uint64		cluster_number; /* Number that identifies the cluster in shared memory; 0 if nothing is shared. */
	HtableClientListNode descriptors;
	const char *login_key;		/* Key of the Kerberos tickets in shared memory; NULL if they are not shared. */
	bool		has_cluster;	/* Without shared_key: `cluster` was located here, or received from another process. */
	rc_cluster	cluster;
	uint64		generation;		/* Incremented whenever `cluster` is set. */
	HtableCluster identity;		/* Zero unless the client belongs to a foreign server with a cluster. */
	char		label[4 * NAMEDATALEN];	/* Names this session in HBase's logs: three names, and a shorter text. */
	int			label_prefix;	/* Length of the label without the application name. */
};

static uint32 wait_events[RC_WAIT_KINDS];

bool		htable_host_is_after_commit = false;
bool		htable_host_commit_is_writing = false;

static void
register_wait_event_names(void)
{
	if (wait_events[RC_WAIT_QUORUM] != 0)
		return;
	wait_events[RC_WAIT_CONNECT] = compat_wait_event("HtableConnect");
	wait_events[RC_WAIT_TICKET] = compat_wait_event("HtableTicket");
	wait_events[RC_WAIT_BOOTSTRAP] = compat_wait_event("HtableBootstrap");
	wait_events[RC_WAIT_SHARED] = compat_wait_event("HtableShared");
	wait_events[RC_WAIT_META] = compat_wait_event("HtableMeta");
	wait_events[RC_WAIT_MASTER] = compat_wait_event("HtableMaster");
	wait_events[RC_WAIT_SIZES] = compat_wait_event("HtableSizes");
	wait_events[RC_WAIT_CHORE] = compat_wait_event("HtableChore");
	wait_events[RC_WAIT_SCAN_OPEN] = compat_wait_event("HtableScanOpen");
	wait_events[RC_WAIT_SCAN_NEXT] = compat_wait_event("HtableScanNext");
	wait_events[RC_WAIT_GET] = compat_wait_event("HtableGet");
	wait_events[RC_WAIT_WRITE] = compat_wait_event("HtableWrite");
	wait_events[RC_WAIT_BACKOFF] = compat_wait_event("HtableBackoff");
	wait_events[RC_WAIT_STORAGE] = compat_wait_event("HtableStorage");
	wait_events[RC_WAIT_QUORUM] = compat_wait_event("HtableQuorum");
}

static void *
host_alloc(void *ctx, size_t size)
{
	HtableHost *host = ctx;

	if (!AllocHugeSizeIsValid(size))
		return NULL;
	return MemoryContextAllocExtended(host->context, Max(size, 1),
									  MCXT_ALLOC_HUGE | MCXT_ALLOC_NO_OOM);
}

static void *
host_realloc(void *ctx, void *ptr, size_t size)
{
	HtableHost *host = ctx;

	if (ptr == NULL)
		return host_alloc(ctx, size);
	if (!AllocHugeSizeIsValid(size))
		return NULL;
	return compat_repalloc_no_oom(host->context, ptr, Max(size, 1));
}

/* Processes share these times.  PostgreSQL's instr_time would jump when timing_clock_source changes. */
static int64_t
host_clock_ms(void *ctx)
{
	struct timespec now;

	(void) ctx;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void
host_log(void *ctx, rc_log_level level, const char *message)
{
	int			elevel = level == RC_LOG_INFO ? DEBUG1 : DEBUG2;
	char		line[HTABLE_LOG_LINE];

	if (!message_level_is_interesting(elevel))
		return;
	snprintf(line, sizeof(line), "htable_fdw: %s", message);
	htable_host_log(elevel, 0, line, NULL);
}

static bool
host_fd_acquire(void *ctx, bool can_wait)
{
	return htable_descriptors_acquire(&((HtableHost *) ctx)->descriptors, can_wait);
}

static void
host_fd_release(void *ctx)
{
	(void) ctx;
	ReleaseExternalFD();
}

/* Opens a virtual file descriptor, which PostgreSQL may close when descriptors run short, and reopens by name. */
static int
host_file_open(void *ctx, const char *path, int flags, int *fd)
{
	File		file = PathNameOpenFile(path, flags);

	*fd = file >= 0 ? FileGetRawDesc(file) : -1;
	return file;
}

static ssize_t
host_file_read(void *ctx, int handle, void *to, size_t len, uint64_t offset)
{
	return FileRead(handle, to, (int) Min(len, INT_MAX), (off_t) offset, wait_events[RC_WAIT_STORAGE]);
}

static void
host_file_close(void *ctx, int handle)
{
	FileClose(handle);
}

/* After the commit record, proc_exit would try to abort the transaction, which is a PANIC. */
static void
exit_if_postmaster_is_dead(int events)
{
	if ((events & WL_POSTMASTER_DEATH) != 0 && htable_host_is_after_commit)
		_exit(2);
	if ((events & WL_POSTMASTER_DEATH) != 0)
		proc_exit(1);
}

/* Waits for the client's descriptor, the latch or the time `until`.  The client does all its waiting for HBase here. */
static rc_status
host_wait(void *ctx, int fd, int64_t until, rc_wait_kind kind)
{
	HtableHost *host = ctx;
	WaitEvent	events[2];
	long		timeout = -1;
	int			n;

	if (until != INT64_MAX)
	{
		int64		left = until - host_clock_ms(ctx);

		timeout = left <= 0 ? 0 : (long) Min(left, INT_MAX);
	}
	if (host->set == NULL || host->set_fd != fd)
	{
		if (host->set != NULL)
			FreeWaitEventSet(host->set);
		host->set = compat_create_wait_event_set(3);
		AddWaitEventToSet(host->set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
		/* A backend in single-user mode has no postmaster. */
		if (IsUnderPostmaster)
			AddWaitEventToSet(host->set, WL_POSTMASTER_DEATH, PGINVALID_SOCKET, NULL, NULL);
		AddWaitEventToSet(host->set, WL_SOCKET_READABLE, fd, NULL, NULL);
		host->set_fd = fd;
	}

	if (unlikely(kind == RC_WAIT_BACKOFF))
		htable_progress_count_retry();
	n = WaitEventSetWait(host->set, timeout, events, lengthof(events), wait_events[kind]);
	for (int i = 0; i < n; i++)
	{
		exit_if_postmaster_is_dead(events[i].events);
		if (events[i].events & WL_LATCH_SET)
		{
			ResetLatch(MyLatch);

			/*
			 * Interrupt a wait for file storage only for a real interrupt: the scan would have to seek its row again,
			 * and parallel queries set the latch all the time.
			 */
			if (kind == RC_WAIT_STORAGE && !InterruptPending)
				return RC_OK;
			return RC_INTERRUPTED;
		}
	}
	return RC_OK;
}

void
htable_host_sleep(long ms)
{
	exit_if_postmaster_is_dead(WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH, ms,
										 wait_events[RC_WAIT_BACKOFF]));
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
}

/* Sleeps until a time in ms of host_clock_ms.  Only interrupts raise errors. */
void
htable_host_pause(HtableHost *host, int64 until)
{
	int64		left;

	while ((left = until - host_clock_ms(host)) > 0)
		htable_host_sleep((long) Min(left, INT_MAX));
}

void
htable_host_heed_interrupts(int64 until)
{
	if (htable_host_commit_is_writing && (QueryCancelPending || ProcDiePending) && host_clock_ms(NULL) >= until)
		InterruptHoldoffCount = 0;
	CHECK_FOR_INTERRUPTS();
}

void
htable_host_check_interrupts(int64 *until)
{
	if (*until == 0)
		*until = host_clock_ms(NULL) + READ_PATIENCE_MS;
	htable_host_heed_interrupts(*until);
}

rc_status
htable_host_next_row(rc_scanner *scanner, const rc_row **row, rc_error *err)
{
	int64		patience = 0;
	rc_status	status;

	while ((status = rc_scanner_next(scanner, row, err)) == RC_INTERRUPTED)
		htable_host_check_interrupts(&patience);
	return status;
}

rc_status
htable_host_next_region(rc_regionwalk *walk, const rc_bytes **start, rc_error *err)
{
	int64		patience = 0;
	rc_status	status;

	while ((status = rc_regionwalk_next(walk, start, err)) == RC_INTERRUPTED)
		htable_host_check_interrupts(&patience);
	return status;
}

rc_status
htable_host_run_aggregate(rc_aggregate *aggregate, rc_error *err)
{
	rc_status	status;

	while ((status = rc_aggregate_run(aggregate, err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	return status;
}

static rc_shared
host_look_up_cluster_location(void *ctx, uint64_t stale, rc_cluster *cluster, uint64_t *generation)
{
	HtableHost *host = ctx;
	uint64		found = 0;
	rc_shared	shared = RC_SHARED_UNKNOWN;

	if (host->shared_key != NULL)
		shared = htable_shared_cluster_look(host->shared_key, stale, cluster, &found);
	else if (host->has_cluster && host->generation != stale)
	{
		*cluster = host->cluster;
		found = host->generation;
		shared = RC_SHARED_KNOWN;
	}
	if (shared != RC_SHARED_KNOWN)
		return shared;
	*generation = found;
	htable_cluster_update(&host->identity, cluster->id);
	return shared;
}

static void
host_publish_cluster_location(void *ctx, const rc_cluster *cluster, uint64_t *generation)
{
	HtableHost *host = ctx;
	uint64		given = *generation;

	if (cluster != NULL)
		htable_cluster_update(&host->identity, cluster->id);
	if (host->shared_key != NULL)
		htable_shared_cluster_publish(host->shared_key, cluster, &given);
	else if (cluster != NULL)
	{
		htable_host_set_cluster(host, cluster);
		given = host->generation;
	}
	*generation = given;
}

static rc_shared
host_look_up_kerberos_tickets(void *ctx, uint64_t stale, char **text, uint64_t *generation)
{
	HtableHost *host = ctx;
	uint64		found;
	rc_shared	shared = RC_SHARED_UNKNOWN;

	if (host->login_key != NULL)
		shared = htable_shared_login_look(host->login_key, stale, &host->hooks, text, &found);
	if (shared == RC_SHARED_KNOWN)
		*generation = found;
	return shared;
}

static void
host_publish_kerberos_tickets(void *ctx, const char *text, uint64_t *generation)
{
	HtableHost *host = ctx;
	uint64		given = *generation;

	if (host->login_key != NULL)
		htable_shared_login_publish(host->login_key, text, &given);
	*generation = given;
}

static void *
host_lock_region_cache(void *ctx, bool exclusive, uint64_t *cluster)
{
	*cluster = ((HtableHost *) ctx)->cluster_number;
	if (*cluster == 0)
		return NULL;
	return htable_shared_regions_lock(exclusive);
}

static void
host_count_finished_rpc(void *ctx, const rc_call_report *report)
{
	htable_activity_count_rpc(((HtableHost *) ctx)->serverid, report);
	if (report->kind == RC_WAIT_WRITE)
		htable_progress_add(report->rows);
}

static void
host_count_connection_change(void *ctx, const rc_server_name *server, bool up, int64_t waited)
{
	htable_activity_count_connection(((HtableHost *) ctx)->serverid, server, up, waited);
}

/* Completes the label with the current application name, which a connection pool changes for each of its clients. */
static const char *
host_session_label(void *ctx)
{
	HtableHost *host = ctx;

	strlcpy(host->label + host->label_prefix, application_name != NULL ? application_name : "", NAMEDATALEN);
	return host->label;
}

static void
begin_session_label(HtableHost *host)
{
	const char *role = GetUserNameFromId(GetSessionUserId(), true);
	const char *utf8;

	host->label_prefix = snprintf(host->label, sizeof(host->label),
								  "postgresql pid=%d database=%s role=%s application_name=",
								  MyProc->lockGroupLeader != NULL ? MyProc->lockGroupLeader->pid : MyProcPid,
								  get_database_name(MyDatabaseId), role != NULL ? role : "");
	if (!pg_verify_mbstr(PG_UTF8, host->label, host->label_prefix, true) &&
		(utf8 = htable_text_to_utf8(host->label)) != NULL && strlen(utf8) + NAMEDATALEN <= sizeof(host->label))
		host->label_prefix = strlcpy(host->label, utf8, sizeof(host->label));
	host->hooks.session_label = host_session_label;
}

void
htable_host_set_cluster(HtableHost *host, const rc_cluster *cluster)
{
	host->has_cluster = true;
	host->cluster = *cluster;
	host->generation++;
}

bool
htable_host_get_cluster(const HtableHost *host, rc_cluster *cluster)
{
	if (host->has_cluster)
		*cluster = host->cluster;
	return host->has_cluster;
}

HtableHost *
htable_host_make(MemoryContext context, Oid serverid, const HtableServerOptions *options)
{
	HtableHost *host = MemoryContextAllocZero(context, sizeof(HtableHost));

	register_wait_event_names();
	htable_activity_attach();
	htable_progress_attach();
	host->serverid = serverid;
	host->context = context;
	host->set_fd = -1;
	host->hooks.ctx = host;
	host->hooks.alloc = host_alloc;
	host->hooks.realloc = host_realloc;
	host->hooks.free = htable_memory_free;
	host->hooks.wait = host_wait;
	host->hooks.now = host_clock_ms;
	host->hooks.log = host_log;
	host->hooks.fd_acquire = host_fd_acquire;
	host->hooks.fd_release = host_fd_release;
	host->hooks.file_open = host_file_open;
	host->hooks.file_read = host_file_read;
	host->hooks.file_close = host_file_close;
	if (options->storage == NULL)
	{
		host->shared_key = htable_shared_cluster_key(options);
		if (OidIsValid(serverid))
			host->identity = htable_cluster_of_server(serverid);
		host->cluster_number = htable_shared_regions_attach(host->shared_key);
	}
	host->hooks.shared_look = host_look_up_cluster_location;
	host->hooks.shared_publish = host_publish_cluster_location;
	host->hooks.cache_lock = host_lock_region_cache;
	host->hooks.cache_unlock = htable_shared_regions_unlock;
	host->login_key = htable_shared_login_key(options);
	host->hooks.login_look = host_look_up_kerberos_tickets;
	host->hooks.login_publish = host_publish_kerberos_tickets;
	host->hooks.call_over = host_count_finished_rpc;
	host->hooks.link_changed = host_count_connection_change;
	begin_session_label(host);
	return host;
}

HtableCluster *
htable_host_cluster(HtableHost *host)
{
	return &host->identity;
}

const rc_host *
htable_host_hooks(HtableHost *host)
{
	return &host->hooks;
}

void
htable_host_set_client(HtableHost *host, rc_client *client)
{
	htable_descriptors_set_client(&host->descriptors, client);
}

uint64
htable_host_cluster_number(const HtableHost *host)
{
	return host->cluster_number;
}

void
htable_host_free(HtableHost *host)
{
	if (host->set != NULL)
		FreeWaitEventSet(host->set);
	pfree(host);
}

/* Returns the encoded filter in the current memory context, and frees the filter. */
rc_bytes
htable_host_filter_encode(rc_filter *filter, HtableHost *host)
{
	const rc_host *hooks = htable_host_hooks(host);
	rc_bytes	encoded = {NULL, 0};
	rc_bytes	copy = {NULL, 0};
	rc_status	status = RC_NO_MEMORY;

	if (filter != NULL)
		status = rc_filter_encode(filter, &encoded);
	rc_filter_free(filter);
	if (status == RC_OK)
		copy.data = palloc_extended(encoded.len, MCXT_ALLOC_NO_OOM);
	if (copy.data != NULL)
		memcpy((char *) copy.data, encoded.data, encoded.len);
	copy.len = encoded.len;
	hooks->free(hooks->ctx, (void *) encoded.data);
	if (status != RC_OK && status != RC_NO_MEMORY)
		elog(ERROR, "could not encode a filter: %s", rc_status_name(status));
	if (copy.data == NULL)
		ereport(ERROR, (errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory")));
	return copy;
}
