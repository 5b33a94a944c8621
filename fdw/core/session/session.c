/*
 * session.c
 *		The connections of this backend, one client per foreign server and role, and
 *		what the end of a transaction means for them.
 *
 * A connection is made at its first use and kept for the session, unless the
 * server option keep_connections says otherwise.  ALTER SERVER or ALTER USER
 * MAPPING marks it invalid: scans that hold it keep it, the next acquire makes
 * another.  Scans hold references; a reference is given back by the scan's end
 * or by the reset of its query's memory context, which an abort brings too, so
 * nothing here needs a list of scans.
 */
#include "session.h"
#include "fdw/core/base/library_version.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_foreign_server.h"
#include "commands/defrem.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/resowner.h"
#include "utils/syscache.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

/* ms after statement_timeout at which a server may drop the work */
#define DEADLINE_SLACK	1000

/* The cancellation of a delegation token is waited for so many ms. */
#define TOKEN_PATIENCE	500

/* A batch has so many rows for each region server, up to a limit. */
#define ROWS_OF_SERVER	32
#define MOST_BATCH		32000

/* A version of a row of the catalogues; zeros where there is none. */
typedef struct RowVersion
{
	TransactionId xmin;
	ItemPointerData place;
	bool		uncommitted;	/* A connection that is made of such a row serves only its transaction. */
} RowVersion;

/* The rows that a connection is made of. */
typedef struct Origin
{
	RowVersion	server;
	RowVersion	mapping;
	RowVersion	role;
	RowVersion	owner;			/* The privileges of the server's owner decide what a mapping may do. */
} Origin;

struct HtableConnection
{
	HtableConnection *next;
	Oid			serverid;		/* It is invalid unless the session keeps the connection. */
	Oid			userid;			/* role whose mapping is used */
	Origin		origin;
	uint64		invalidations;	/* The origin was unchanged after so many. */
	bool		valid;			/* may be handed to new scans */
	int			references;
	MemoryContext context;		/* holds everything below and the struct itself */
	HtableServerOptions *options;
	HtableHost *host;
	rc_client  *client;
	HtableConnection *storage;	/* The client reads the files of this one, unless it is NULL. */
	TimestampTz statement;		/* start of the one whose deadline the client has */
	TimestampTz timeout;		/* Its statement_timeout ends then, or this is 0. */
	List	   *caches[HTABLE_CACHE_KINDS];
	struct HtableRights *rights;	/* rights.c's */
};

/* A reference to a connection that is released with a resource owner. */
typedef struct OwnedReference
{
	struct OwnedReference *outer;
	HtableConnection *connection;
	ResourceOwner owner;
} OwnedReference;

/* Owned references nest as the calls that took them; this is the innermost. */
static OwnedReference *owned = NULL;

static HtableConnection *connections = NULL;
static uint64 invalidations = 0;	/* of servers, user mappings and roles */
static char *quorum_program;
static bool ends_with_session = false;	/* end_of_session is registered */

/*
 * When the last transaction began that has written to HBase; 0: it is over.  A
 * failed statement may tell of it when its transaction is.
 */
static TimestampTz written_in = 0;

/* ... and no error has told of all that it has written. */
static bool leaves_rows = false;

PG_FUNCTION_INFO_V1(htable_get_connections);
PG_FUNCTION_INFO_V1(htable_disconnect);
PG_FUNCTION_INFO_V1(htable_disconnect_all);

static void
close_client(HtableConnection *connection)
{
	htable_host_set_client(connection->host, NULL);
	rc_client_close(connection->client);
}

/* HDFS would remember the tokens for a day.  Shared memory is still there, which a login by Kerberos may need. */
static void
cancel_tokens(int code, Datum arg)
{
	for (HtableConnection *connection = connections; connection != NULL; connection = connection->next)
		rc_storage_cancel_token(connection->client, TOKEN_PATIENCE);
}

/* htable_quorum must not outlive the backend that waits for it. */
static void
end_of_session(int code, Datum arg)
{
	for (HtableConnection *connection = connections; connection != NULL;
		 connection = connection->next)
		close_client(connection);
	connections = NULL;
}

/* Closes the client without waiting and frees all of its memory.  Raises nothing. */
static void
connection_free(HtableConnection *connection)
{
	HtableConnection **link = &connections;
	HtableConnection *storage = connection->storage;

	while (*link != NULL && *link != connection)
		link = &(*link)->next;
	if (*link != NULL)
		*link = connection->next;
	close_client(connection);
	htable_host_free(connection->host);
	MemoryContextDelete(connection->context);
	if (storage != NULL)
		htable_session_release(storage);
}

/* Returns whether nothing holds the connection, and the session does not keep it beyond the transaction. */
static bool
is_unwanted(const HtableConnection *connection)
{
	return connection->references == 0 && (!connection->valid || !connection->options->keep_connections);
}

static bool
take_version(HeapTuple cached, RowVersion *version)
{
	if (!HeapTupleIsValid(cached))
		return false;
	version->xmin = HeapTupleHeaderGetRawXmin(cached->t_data);
	version->place = cached->t_self;
	version->uncommitted = TransactionIdIsCurrentTransactionId(version->xmin);
	ReleaseSysCache(cached);
	return true;
}

static void
read_origin(const HtableConnection *connection, Origin *origin)
{
	Datum		server = ObjectIdGetDatum(connection->serverid);
	Datum		role = ObjectIdGetDatum(connection->userid);
	Oid			owner = GetSysCacheOid1(FOREIGNSERVEROID, Anum_pg_foreign_server_srvowner, server);

	memset(origin, 0, sizeof(Origin));
	take_version(SearchSysCache1(FOREIGNSERVEROID, server), &origin->server);
	if (!take_version(SearchSysCache2(USERMAPPINGUSERSERVER, role, server), &origin->mapping))
		take_version(SearchSysCache2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(InvalidOid), server), &origin->mapping);
	take_version(SearchSysCache1(AUTHOID, role), &origin->role);
	take_version(SearchSysCache1(AUTHOID, ObjectIdGetDatum(owner)), &origin->owner);
}

/*
 * After any invalidation message for these catalogues, the connections compare the rows that they are
 * made of.  So they stay open for changes of other objects, and for a reset of all caches.
 */
static void
revalidate_connections(void)
{
	for (HtableConnection *connection = connections; connection != NULL; connection = connection->next)
	{
		Origin		origin;
		uint64		seen = invalidations;

		if (connection->invalidations == seen || !connection->valid)
			continue;
		read_origin(connection, &origin);
		connection->invalidations = seen;
		if (memcmp(&origin, &connection->origin, sizeof(Origin)) != 0)
			connection->valid = false;
	}
}

HtableConnection *
htable_session_begin(Oid userid)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw connection",
												  ALLOCSET_DEFAULT_SIZES);
	HtableConnection *connection = MemoryContextAllocZero(context, sizeof(HtableConnection));

	connection->userid = userid;
	connection->context = context;
	MemoryContextSwitchTo(context);
	return connection;
}

/*
 * HBase replaces invalid UTF-8, so that different names would be one user.  A name that is valid UTF-8 is not
 * converted, since roles belong to all databases and may have been created in a UTF8 one.
 */
static const char *
user_name_in_utf8(const char *name)
{
	const char *converted;

	if (name == NULL || pg_verify_mbstr(PG_UTF8, name, (int) strlen(name), true))
		return name;
	if ((converted = htable_text_to_utf8(name)) != NULL)
		return converted;
	ereport(WARNING,
			(errmsg("the user name cannot be converted to UTF-8, so HBase may take other roles for the same user"),
			 errhint("Set the option \"user\" of the user mapping.")));
	return name;
}

/* A failed open leaves no context behind: it is a child of the caller's until it is whole. */
HtableConnection *
htable_session_open(HtableConnection *connection, HtableServerOptions *options, rc_config config, const char *subject)
{
	rc_security security;
	rc_error	err;

	connection->options = options;
	connection->host = htable_host_make(connection->context, connection->serverid, options);
	config.quorum = options->quorum;
	config.bootstrap = options->bootstrap;
	config.znode_parent = options->znode_parent;
	config.hosts = options->hosts;
	config.user = user_name_in_utf8(options->user);
	config.quorum_program = quorum_program;
	config.connect_timeout = options->connect_timeout;
	config.rpc_timeout = options->rpc_timeout;
	config.operation_timeout = options->operation_timeout;
	config.max_response_size = options->max_response_size;
	config.fetch_bytes = options->fetch_bytes;
	if (htable_secure_config(options, &security))
		config.security = &security;
	if (rc_client_open(htable_host_hooks(connection->host), &config,
					   &connection->client, &err) != RC_OK)
		htable_host_raise(&err, options->server_name, subject);

	/* not sooner: what the postmaster registers, backends do not have */
	if (!ends_with_session)
		on_proc_exit(end_of_session, (Datum) 0);
	ends_with_session = true;
	MemoryContextSwitchTo(MemoryContextGetParent(connection->context));
	MemoryContextSetParent(connection->context, TopMemoryContext);
	htable_host_set_client(connection->host, connection->client);
	connection->references = 1;
	connection->next = connections;
	connections = connection;
	return connection;
}

HtableConnection *
htable_session_open_within(HtableConnection *connection, HtableConnection *storage, rc_config config, const char *subject)
{
	htable_session_open(connection, storage->options, config, subject);
	connection->storage = storage;
	storage->references++;
	return connection;
}

bool
htable_session_can_connect(Oid serverid, Oid userid)
{
	List	   *options = GetForeignServer(serverid)->options;

	return (htable_option_given(options, "quorum") != NULL ||
			htable_option_given(options, "bootstrap") != NULL) &&
		htable_has_user_mapping(serverid, userid);
}

static HtableConnection *
find_connection(Oid serverid, Oid userid, bool of_storage, bool valid)
{
	HtableConnection *connection = connections;

	while (connection != NULL && (connection->serverid != serverid || connection->userid != userid ||
								  (connection->options->storage != NULL) != of_storage || (valid && !connection->valid)))
		connection = connection->next;
	return connection;
}

static HtableConnection *
acquire(Oid serverid, Oid userid, bool of_storage)
{
	HtableConnection *connection;
	HtableServerOptions *options;

	revalidate_connections();
	connection = find_connection(serverid, userid, of_storage, true);
	/* the transaction that has dropped the server may have changes for it */
	if (connection == NULL && !SearchSysCacheExists1(FOREIGNSERVEROID, ObjectIdGetDatum(serverid)))
		connection = find_connection(serverid, userid, of_storage, false);
	if (connection != NULL)
	{
		/* A firewall may have forgotten the sockets while the session was idle. */
		htable_descriptors_close_unused(htable_session_now(connection));
		connection->references++;
		return connection;
	}
	connection = htable_session_begin(userid);
	connection->serverid = serverid;
	connection->valid = true;
	connection->invalidations = invalidations;
	read_origin(connection, &connection->origin);
	options = of_storage ? htable_storage_options(serverid, userid) : htable_server_options(serverid, userid);
	return htable_session_open(connection, options, (rc_config) {.storage = of_storage ? htable_storage_config(options) : NULL}, "");
}

HtableConnection *
htable_session_acquire(Oid serverid, Oid userid)
{
	htable_require_complete_upgrade();
	return acquire(serverid, userid, false);
}

HtableConnection *
htable_session_acquire_before_update(Oid serverid, Oid userid)
{
	htable_require_only_release();
	return acquire(serverid, userid, false);
}

HtableConnection *
htable_session_acquire_storage(Oid serverid, Oid userid)
{
	static bool cancels_tokens = false;
	HtableConnection *connection;

	htable_require_complete_upgrade();
	connection = acquire(serverid, userid, true);
	if (!cancels_tokens && connection->options->auth == HTABLE_AUTH_KERBEROS)
	{
		cancels_tokens = true;
		before_shmem_exit(cancel_tokens, (Datum) 0);
	}
	return connection;
}

/* May run in an abort: raises nothing.  A connection with a token stays until a COMMIT can wait for its cancellation. */
void
htable_session_release(HtableConnection *connection)
{
	connection->references--;
	if (connection->references == 0 && !connection->valid && !rc_storage_has_token(connection->client))
		connection_free(connection);
}

HtableConnection *
htable_session_retain(HtableConnection *connection)
{
	connection->references++;
	return connection;
}

static void
release_held(void *connection)
{
	htable_session_release(connection);
}

HtableConnection *
htable_session_hold(HtableConnection *connection)
{
	htable_at_reset(CurrentMemoryContext, release_held, connection);
	return connection;
}

void
htable_session_own(HtableConnection *connection)
{
	OwnedReference *reference = MemoryContextAllocExtended(TopMemoryContext, sizeof(OwnedReference), MCXT_ALLOC_NO_OOM);

	Assert(CurrentResourceOwner != NULL && connection->references > 0);
	if (reference == NULL)
	{
		htable_session_release(connection);
		ereport(ERROR, (errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory")));
	}
	*reference = (OwnedReference) {owned, connection, CurrentResourceOwner};
	owned = reference;
}

static void
release_reference(OwnedReference **link)
{
	OwnedReference *reference = *link;

	*link = reference->outer;
	htable_session_release(reference->connection);
	pfree(reference);
}

void
htable_session_release_owned(HtableConnection *connection)
{
	Assert(owned != NULL && owned->connection == connection);
	release_reference(&owned);
}

/* Releases what an error has left with CurrentResourceOwner.  The owners of portals come in any order. */
static void
release_with_owner(ResourceReleasePhase phase, bool is_commit, bool is_top_level, void *arg)
{
	for (OwnedReference **link = &owned; *link != NULL;)
	{
		if ((*link)->owner == CurrentResourceOwner)
			release_reference(link);
		else
			link = &(*link)->outer;
	}
}

Oid
htable_server_for_use(const char *server_name)
{
	Oid			serverid = get_foreign_server_oid(server_name, false);
	AclResult	acl = compat_foreign_server_aclcheck(serverid, GetUserId(), ACL_USAGE);

	if (acl != ACLCHECK_OK)
		aclcheck_error(acl, OBJECT_FOREIGN_SERVER, server_name);
	return serverid;
}

HtableConnection *
htable_session_sibling(const HtableConnection *of, HtableConnection *after)
{
	HtableConnection *connection = after ? after->next : connections;

	while (connection != NULL && (connection->serverid != of->serverid || connection->options->storage != NULL))
		connection = connection->next;
	return connection;
}

rc_client *
htable_session_client(HtableConnection *connection)
{
	return connection->client;
}

HtableHost *
htable_session_host(HtableConnection *connection)
{
	return connection->host;
}

Oid
htable_session_server(const HtableConnection *connection)
{
	return connection->serverid;
}

const char *
htable_session_server_name(HtableConnection *connection)
{
	return connection->options->server_name;
}

void
htable_raise(const HtableConnection *connection, const char *table_name, const rc_error *err)
{
	htable_host_raise(err, connection->options->server_name, table_name);
}

static TimestampTz gives_up_at = 0;

void
htable_session_give_up_at(TimestampTz time)
{
	gives_up_at = time;
	htable_session_renew_deadlines();
}

/* ms of the client's clock after which the statement is gone; 0: no such time. */
static int64
statement_deadline(HtableConnection *connection)
{
	long		left;

	if (unlikely(gives_up_at != 0))
		return htable_session_now(connection) + TimestampDifferenceMilliseconds(GetCurrentTimestamp(), gives_up_at);
	if (!get_timeout_active(STATEMENT_TIMEOUT))
		return 0;
	left = TimestampDifferenceMilliseconds(GetCurrentTimestamp(),
										   get_timeout_finish_time(STATEMENT_TIMEOUT));
	return htable_session_now(connection) + left + DEADLINE_SLACK;
}

int
htable_session_connect_timeout(const HtableConnection *connection)
{
	return connection->options->connect_timeout;
}

int
htable_session_batch_rows(const HtableConnection *connection)
{
	size_t		rows = rc_client_region_servers(connection->client) * ROWS_OF_SERVER;

	return (int) Max(Min(rows, MOST_BATCH), HTABLE_LEAST_BATCH);
}

int64
htable_session_now(HtableConnection *connection)
{
	const rc_host *host = htable_host_hooks(connection->host);

	return host->now(host->ctx);
}

void *
htable_cache_find(HtableConnection *connection, HtableCacheKind kind, const char *table_name)
{
	ListCell   *lc;

	foreach(lc, connection->caches[kind])
	{
		if (strcmp(*(char **) lfirst(lc), table_name) == 0)
			return lfirst(lc);
	}
	return NULL;
}

void *
htable_cache_enter(HtableConnection *connection, HtableCacheKind kind, const char *table_name, Size size)
{
	char	  **entry = htable_cache_find(connection, kind, table_name);
	MemoryContext caller;

	Assert(size >= sizeof(char *));
	if (entry != NULL)
		return entry;
	caller = MemoryContextSwitchTo(connection->context);
	entry = palloc0(size);
	*entry = pstrdup(table_name);
	connection->caches[kind] = lappend(connection->caches[kind], entry);
	MemoryContextSwitchTo(caller);
	return entry;
}

const HtableServerOptions *
htable_session_options(const HtableConnection *connection)
{
	return connection->options;
}

const char *
htable_session_user(const HtableConnection *connection)
{
	const HtableServerOptions *options = connection->options;

	return options->user != NULL ? options->user : options->principal != NULL ? options->principal : "";
}

struct HtableRights **
htable_session_rights(HtableConnection *connection)
{
	return &connection->rights;
}

MemoryContext
htable_session_context(const HtableConnection *connection)
{
	return connection->context;
}

/*
 * Lets the servers know when nobody waits any more: a little after
 * statement_timeout, so that the cancel itself comes from PostgreSQL.  Called
 * for every row, since a cursor lives through many statements.
 */
void
htable_session_set_deadline(HtableConnection *connection)
{
	TimestampTz statement = GetCurrentStatementStartTimestamp();
	TimestampTz timeout = get_timeout_active(STATEMENT_TIMEOUT) ? get_timeout_finish_time(STATEMENT_TIMEOUT) : 0;

	/* The statements of one query string have the same start, but each has its own timeout. */
	if (likely(connection->statement == statement && connection->timeout == timeout))
		return;
	connection->statement = statement;
	connection->timeout = timeout;
	rc_client_set_deadline(connection->client, statement_deadline(connection));
	if (connection->storage != NULL)
		htable_session_set_deadline(connection->storage);
	else if (connection->options->storage != NULL)
		rc_storage_renew(connection->client);
}

void
htable_session_hurry(HtableConnection *connection, int timeout)
{
	int64		own = statement_deadline(connection);
	int64		until = htable_session_now(connection) + timeout;

	rc_client_set_deadline(connection->client, own != 0 ? Min(own, until) : until);
	connection->statement = 0;
}

/* ---- invalidation, ends of transactions and of the session ---- */

static void
invalidate_servers(Datum arg, int cacheid, uint32 hashvalue)
{
	invalidations++;
}

/* What a foreign table shows may be another part of HBase's. */
static void
invalidate_tables(Datum arg, Oid relid)
{
	for (HtableConnection *connection = connections; connection != NULL; connection = connection->next)
	{
		for (struct HtableRights *rights = connection->rights; rights != NULL; rights = rights->next)
		{
			if (!OidIsValid(relid) || rights->relid == relid)
				rights->statement = 0;
		}
	}
}

void
htable_session_has_written(void)
{
	written_in = GetCurrentTransactionStartTimestamp();
}

void
htable_session_leaves_rows(void)
{
	leaves_rows = true;
}

bool
htable_session_has_left_rows(void)
{
	return leaves_rows;
}

void
htable_session_forget_left_rows(void)
{
	leaves_rows = false;
}

bool
htable_session_transaction_has_written(void)
{
	return written_in != 0 && written_in == GetCurrentTransactionStartTimestamp();
}

void
htable_session_renew_deadlines(void)
{
	for (HtableConnection *connection = connections; connection != NULL; connection = connection->next)
		connection->statement = 0;
}

void
htable_session_before_end(void)
{
	revalidate_connections();
	for (HtableConnection *connection = connections; connection != NULL; connection = connection->next)
		if (is_unwanted(connection))
			rc_storage_cancel_token(connection->client, TOKEN_PATIENCE);
}

void
htable_session_at_end(void)
{
	leaves_rows = false;
	written_in = 0;
	/* An abort releases its resource owners only after this, too late for closing their connections. */
	while (owned != NULL)
		release_reference(&owned);
	/* Freeing a connection may also free the one of its storage, which is further down the list. */
	for (HtableConnection **link = &connections; *link != NULL;)
	{
		if (is_unwanted(*link) && !rc_storage_has_token((*link)->client))
			connection_free(*link);
		else
			link = &(*link)->next;
	}
	if (connections != NULL)
		htable_descriptors_close_unused(htable_session_now(connections));
}

void
htable_session_init(void)
{
	quorum_program = MemoryContextStrdup(TopMemoryContext, htable_install_path("htable_quorum"));
	CacheRegisterSyscacheCallback(FOREIGNSERVEROID, invalidate_servers, (Datum) 0);
	CacheRegisterSyscacheCallback(USERMAPPINGOID, invalidate_servers, (Datum) 0);
	CacheRegisterSyscacheCallback(AUTHOID, invalidate_servers, (Datum) 0);
	CacheRegisterRelcacheCallback(invalidate_tables, (Datum) 0);
	RegisterResourceReleaseCallback(release_with_owner, NULL);
}

/* ---- SQL functions ---- */

bool
htable_session_may_see(Oid role)
{
	return has_privs_of_role(GetUserId(), role) || has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS);
}

/*
 * htable_get_connections(): a row per connection of this session that the current
 * role may see, as in pg_stat_activity: foreign
 * server, role, HBase user, whether new scans may use it, whether one does,
 * TCP connections open now, calls sent and bytes received since it was made,
 * the id of the cluster, and how often this session asked where the cluster is.
 */
Datum
htable_get_connections(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;

	InitMaterializedSRF(fcinfo, 0);
	revalidate_connections();
	for (HtableConnection *connection = connections; connection != NULL;
		 connection = connection->next)
	{
		Datum		values[10];
		bool		nulls[10] = {false};
		rc_client_stats stats;
		const char *cluster;

		/* a pool serves many roles by one session */
		if (!htable_session_may_see(connection->userid) || !OidIsValid(connection->serverid) || connection->options->storage != NULL)
			continue;
		rc_client_get_stats(connection->client, &stats);
		cluster = rc_client_cluster_id(connection->client);
		values[0] = CStringGetTextDatum(connection->options->server_name);
		values[1] = CStringGetTextDatum(GetUserNameFromId(connection->userid, true) ?
										GetUserNameFromId(connection->userid, true) : "");
		values[2] = CStringGetTextDatum(connection->options->user ? connection->options->user :
										connection->options->principal);
		values[3] = BoolGetDatum(connection->valid);
		values[4] = BoolGetDatum(connection->references > 0);
		values[5] = Int32GetDatum(stats.links);
		values[6] = Int64GetDatum((int64) stats.rpcs);
		values[7] = Int64GetDatum((int64) stats.bytes_received);
		nulls[8] = cluster[0] == '\0';
		values[8] = CStringGetTextDatum(htable_host_text(cluster));
		values[9] = Int64GetDatum((int64) stats.registry_reads);
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	return (Datum) 0;
}

/* Closes idle connections of serverid (any when invalid); those in use are closed by their last scan. */
static bool
disconnect(Oid serverid)
{
	HtableConnection *connection = connections;
	bool		closed = false;

	while (connection != NULL)
	{
		HtableConnection *next = connection->next;

		if (!OidIsValid(serverid) || connection->serverid == serverid)
		{
			connection->valid = false;
			if (connection->references == 0)
			{
				rc_storage_cancel_token(connection->client, TOKEN_PATIENCE);
				/* Local files are no connection that a user would know of. */
				closed |= connection->options->storage == NULL || htable_storage_kind(connection->options->storage) != RC_STORAGE_LOCAL;
				connection_free(connection);
			}
		}
		connection = next;
	}
	return closed;
}

/*
 * htable_disconnect(server_name): true when an idle connection was closed;
 * one in use ends with its scan.  Errors: 42704 for an unknown server, 42501
 * without USAGE on it.
 */
Datum
htable_disconnect(PG_FUNCTION_ARGS)
{
	char	   *name = text_to_cstring(PG_GETARG_TEXT_PP(0));

	PG_RETURN_BOOL(disconnect(htable_server_for_use(name)));
}

/* htable_disconnect_all(): true when at least one idle connection was closed. */
Datum
htable_disconnect_all(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(disconnect(InvalidOid));
}
