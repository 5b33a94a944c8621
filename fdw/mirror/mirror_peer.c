/*
 * mirror_peer.c
 *		Maintains the one HBase replication peer that receives the changes of all mirrored column families.
 *
 * No history is kept: each check compares the peer and the families' replication scopes with what
 * the mirrors need.  A family whose changes may have been missed gets a new random number, its
 * "mark", in the peer before it is repaired.  Mirrors notice the new mark, and compare all rows.
 * So a crash during the repair cannot hide a replication gap.
 */
#include "mirror_peer.h"

#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include "common/hashfn.h"
#include "common/pg_prng.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/syscache.h"

/* Timeout for the follower's listing of peers.  It is short, since rows can be read without the master. */
#define MASTER_TIMEOUT_MS	2000

/* Interval at which the follower rewrites the peer's znodes, in case they were deleted. */
#define ZNODE_REFRESH_MS	60000

/* A column family that the peer must replicate. */
typedef struct FamilyFeed
{
	rc_feed		feed;			/* table, family and mark; mark 0 means that HBase does not ship the changes */
	bool		scoped;			/* the family has REPLICATION_SCOPE 1 */
	List	   *mirrors;		/* the HtableMirror that read the family */
} FamilyFeed;

/* State of one check or change of the peer. */
typedef struct PeerCheck
{
	HtableConnection *connection;
	const HtableMirror *added;	/* mirror being created, whose problems raise errors; NULL in the follower */
	rc_peer		peer;			/* our peer as it should be */
	rc_peers   *peers;			/* all peers, as the master lists them */
	rc_peer_view view;			/* how the listed peer compares with `peer` */
	Oid			role;			/* role whose user mapping `connection` uses */
	List	   *findings;		/* HtablePeerFinding, for htable_peer_maintain to return */
	List	   *feeds;			/* FamilyFeed, grouped by HBase table */
} PeerCheck;

/* ---- requests to HBase ---- */

typedef enum PeerCommand
{
	PEER_LIST, PEER_ADD, PEER_UPDATE, PEER_REMOVE, PEER_WRITE_ZNODES, PEER_DELETE_ZNODES
} PeerCommand;

typedef struct PeerRequest
{
	PeerCheck  *check;
	PeerCommand command;
} PeerRequest;

static rc_status
send_request(rc_admin *admin, rc_bytes name, void *request, rc_error *err)
{
	PeerCheck  *t = ((PeerRequest *) request)->check;
	PeerCommand command = ((PeerRequest *) request)->command;

	if (command == PEER_LIST)
		return rc_admin_list_peers(admin, &t->peers, err);
	if (command == PEER_WRITE_ZNODES || command == PEER_DELETE_ZNODES)
		return rc_admin_announce_peer(admin, &t->peer, command == PEER_WRITE_ZNODES, err);
	return rc_admin_change_peer(admin,
								command == PEER_ADD ? RC_PEER_ADD :
								command == PEER_UPDATE ? RC_PEER_UPDATE : RC_PEER_REMOVE,
								&t->peer, err);
}

/* Returns true if the master answers, and does not list our peer. */
static bool
is_known_absent(const PeerCheck *t)
{
	PeerCheck	look = {.connection = t->connection,.peer = {.id = t->peer.id}};
	PeerRequest request = {&look, PEER_LIST};
	rc_error	ignored;
	bool		exists;

	if (htable_master_ask(t->connection, send_request, NULL, 0, &request, &ignored) != RC_OK)
		return false;
	exists = rc_peers_view(look.peers, &look.peer).exists;
	rc_peers_free(look.peers);
	return !exists;
}

static rc_status
ask_procedures(rc_admin *admin, rc_bytes name, void *present, rc_error *err)
{
	return rc_admin_can(admin, RC_CAN_PEER_PROCEDURES, present, err);
}

/*
 * Removes the peer; one that does not exist counts as removed.  Masters before HBase 2.5 have no specific
 * exception for that case, and the exception of HBase 2.0 would be retried until the timeout.
 */
static bool
remove_peer(PeerCheck *t, rc_error *err)
{
	PeerRequest request = {t, PEER_REMOVE};
	bool		has_procedures;

	if (htable_master_ask(t->connection, ask_procedures, NULL, 0, &has_procedures, err) != RC_OK)
		return false;
	if (!has_procedures && is_known_absent(t))
		return true;
	return htable_master_ask(t->connection, send_request, NULL, 0, &request, err) == RC_OK ||
		strstr(err->java_class, "ReplicationPeerNotFoundException") != NULL ||
		(err->status == RC_SERVER_FINAL && is_known_absent(t));
}

static bool
try_command(PeerCheck *t, PeerCommand command, rc_error *err)
{
	PeerRequest request = {t, command};
	bool		short_timeout = t->added == NULL && command == PEER_LIST;

	if (command != PEER_LIST)
		htable_refuse_if_read_only("a change to the replication peer");
	if (command == PEER_REMOVE)
		return remove_peer(t, err);
	return htable_master_ask(t->connection, send_request, NULL, short_timeout ? MASTER_TIMEOUT_MS : 0,
							 &request, err) == RC_OK;
}

static void
raise_failure(const PeerCheck *t, const rc_error *err)
{
	if (err->status == RC_ACCESS_DENIED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied by HBase for peers of its replication"),
				 errdetail("User \"%s\" needs the global permission ADMIN.", htable_session_user(t->connection))));
	htable_raise(t->connection, "", err);
}

static void
run_command(PeerCheck *t, PeerCommand command)
{
	rc_error	err;

	if (!try_command(t, command, &err))
		raise_failure(t, &err);
}

static rc_status
set_scope(rc_admin *admin, rc_bytes table, void *family, rc_stage *stage, rc_error *err)
{
	rc_attribute scope = {htable_text_bytes("REPLICATION_SCOPE"), htable_text_bytes("1")};
	rc_family_spec spec = {.name = *(rc_bytes *) family,.attributes = &scope,.nattributes = 1};

	return rc_admin_change_family(admin, table, RC_FAMILY_ALTER, &spec, stage, err);
}

/* ---- what the mirrors need ---- */

static bool
is_scoped(const rc_family_desc *family)
{
	for (size_t i = 0; i < family->nattributes; i++)
		if (rc_bytes_equal(family->attributes[i].name, htable_text_bytes("REPLICATION_SCOPE")))
			return rc_bytes_equal(family->attributes[i].value, htable_text_bytes("1"));
	return false;
}

/* Adds a column family to t->feeds unless it is there, and registers the mirror as its reader. */
static void
require_feed(PeerCheck *t, HtableMirror *mirror, rc_feed wanted, bool scoped)
{
	FamilyFeed *feed = NULL;
	int			insert_at = 0;
	ListCell   *lc;

	foreach(lc, t->feeds)
	{
		FamilyFeed *other = lfirst(lc);

		if (strcmp(other->feed.table, wanted.table) != 0)
			continue;
		insert_at = foreach_current_index(lc);
		if (rc_bytes_equal(other->feed.family, wanted.family))
			feed = other;
	}
	if (feed == NULL)
	{
		feed = palloc(sizeof(FamilyFeed));
		*feed = (FamilyFeed) {wanted, scoped, NIL};
		feed->feed.mark = scoped && t->view.fits ? rc_peers_mark(t->peers, &t->peer, &wanted) : 0;
		t->feeds = list_insert_nth(t->feeds, insert_at, feed);
	}
	feed->mirrors = lappend(feed->mirrors, mirror);
}

/* Adds a family to t->feeds, unless replicating it would also send it to another peer and the mirror is not forced. */
static void
require_family(PeerCheck *t, HtableMirror *mirror, const rc_family_desc *family)
{
	rc_feed		feed = {mirror->table_name, family->name, 0};
	const char *other = is_scoped(family) || mirror->forced ? NULL : rc_peers_find_foreign_receiver(t->peers, &feed);

	if (other == NULL)
	{
		require_feed(t, mirror, feed, is_scoped(family));
		return;
	}
	mirror->warning = htable_host_text(psprintf("column family \"%.*s\" of HBase table \"%s\" is not replicated, "
												"and peer \"%s\" would get it, too",
												(int) family->name.len, (const char *) family->name.data,
												feed.table, other));
	if (mirror == t->added)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg_internal("%s", mirror->warning),
				 errdetail("A peer whose cluster lacks the table gets stuck."),
				 errhint("Exclude the table from that peer, or pass \"force => true\".")));
}

/* For a mirror whose declaration cannot be read: keeps the family in t->feeds only if the peer already has it. */
static void
keep_family(PeerCheck *t, HtableMirror *mirror, const rc_family_desc *family)
{
	rc_feed		feed = {mirror->table_name, family->name, 0};

	if (is_scoped(family) && t->view.fits && rc_peers_mark(t->peers, &t->peer, &feed) != 0)
		require_feed(t, mirror, feed, true);
}

/* Returns the foreign table's mapping, or NULL if it is locked, gone or unusable, or names a disallowed HBase table. */
static const HtableMapping *
read_mapping(const HtableMirror *mirror)
{
	const HtableMapping *mapping;

	if (!ConditionalLockRelationOid(mirror->foreign, AccessShareLock))
		return NULL;
	mapping = htable_mirror_tables_exist(mirror) ? htable_mapping_try(mirror->foreign) : NULL;
	if (mapping != NULL &&
		(htable_mirror_rel_why_not(mapping) != NULL || !htable_mirror_may_follow(mirror, mapping->table_name)))
		mapping = NULL;
	UnlockRelationOid(mirror->foreign, AccessShareLock);
	return mapping;
}

/* Adds the column families that the mirror reads to t->feeds. */
static void
require_table(PeerCheck *t, HtableMirror *mirror)
{
	const HtableMapping *mapping = read_mapping(mirror);
	HtablePeerFinding *finding = palloc(sizeof(HtablePeerFinding));
	rc_table_desc *desc;
	rc_error	err;

	*finding = (HtablePeerFinding) {mirror, true};
	if (mapping != NULL)
	{
		mirror->warning = NULL;
		mirror->table_name = mapping->table_name;
		t->findings = lappend(t->findings, finding);
	}
	desc = htable_master_try_describe(t->connection, mirror->table_name, 0, &err);
	if (desc == NULL && (mirror == t->added || (err.status != RC_TABLE_MISSING && err.status != RC_ACCESS_DENIED)))
		htable_raise(t->connection, mirror->table_name, &err);
	if (desc == NULL)
	{
		mirror->warning = htable_host_text(psprintf("HBase table \"%s\" %s", mirror->table_name,
													err.status == RC_TABLE_MISSING ? "does not exist" :
													"may not be described"));
		return;
	}
	for (size_t i = 0; i < desc->nfamilies; i++)
	{
		if (mapping == NULL)
			keep_family(t, mirror, &desc->families[i]);
		else if (htable_mapping_reads_family(mapping, desc->families[i].name))
			require_family(t, mirror, &desc->families[i]);
		else
			finding->all_families = false;
	}
}

static void
free_peers(void *peers)
{
	rc_peers_free(peers);
}

/* Returns the creators of the mirrors, and then their owners, who take over from a role that was dropped. */
static List *
roles_of(List *mirrors)
{
	List	   *roles = NIL;
	ListCell   *lc;

	foreach(lc, mirrors)
		roles = list_append_unique_oid(roles, ((const HtableMirror *) lfirst(lc))->creator);
	foreach(lc, mirrors)
		roles = list_append_unique_oid(roles, htable_mirror_owner(((const HtableMirror *) lfirst(lc))->local));
	return roles;
}

static void
describe_peer(PeerCheck *t)
{
	const HtableServerOptions *options = htable_session_options(t->connection);
	rc_sink_config sink = htable_mirror_sink(options);

	if (options->quorum == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("mirrors need the option \"quorum\" of foreign server \"%s\"", options->server_name),
				 errdetail("Region servers find their peers through ZooKeeper.")));
	t->peer.sink = htable_mirror_address();
	t->peer.principal = sink.principal;
	t->peer.tls = sink.tls_cert != NULL;
}

/* Connects and lists the peers, as the first of `roles` that has a user mapping and permission in HBase. */
static void
connect_as_any(PeerCheck *t, const HtableMirror *mirror, List *roles)
{
	Oid			serverid = mirror->serverid;
	rc_error	err = {.status = RC_OK};
	ListCell   *lc;

	t->peer.id = mirror->peer;
	foreach(lc, roles)
	{
		if (!SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(lfirst_oid(lc))) ||
			!htable_session_can_connect(serverid, lfirst_oid(lc)))
			continue;
		t->role = lfirst_oid(lc);
		t->connection = htable_session_hold(htable_session_acquire(serverid, t->role));
		describe_peer(t);
		if (try_command(t, PEER_LIST, &err))
			return;
		if (err.status != RC_ACCESS_DENIED && err.status != RC_NOT_IMPERSONATED)
			break;
	}
	if (err.status != RC_OK)
		raise_failure(t, &err);
	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_OBJECT),
			 errmsg("no role that has begun or owns a mirror has a user mapping for server \"%s\"",
					GetForeignServer(serverid)->servername),
			 errhint("Create a user mapping for one of these roles.")));
}

static void
inspect_peer(PeerCheck *t, List *mirrors)
{
	ListCell   *lc;

	htable_at_reset(CurrentMemoryContext, free_peers, t->peers);
	t->view = rc_peers_view(t->peers, &t->peer);
	foreach(lc, mirrors)
		require_table(t, lfirst(lc));
}

/* ---- other servers ---- */

/*
 * Returns true if another server's sink answers at the peer's address.  A listener at our own address that
 * sends no identity does not count: it may be a proxy in front of our sink.
 */
static bool
is_served_elsewhere(const rc_sink_peer *peer)
{
	HtableSinkOwner owner = htable_sink_probe(peer);

	return owner == HTABLE_SINK_OTHER || (owner == HTABLE_SINK_UNKNOWN && !htable_mirror_has_address(&peer->sink));
}

/* Returns our peer as HBase lists it, or else `unlisted`. */
static rc_sink_peer
listed_peer(const PeerCheck *t, rc_sink_peer unlisted)
{
	rc_sink_peer peer;

	for (size_t cursor = 0; rc_peers_next_sink(t->peers, &cursor, &peer);)
		if (strcmp(peer.id, t->peer.id) == 0)
			return peer;
	unlisted.id = t->peer.id;
	return unlisted;
}

/*
 * Returns a message that names the other server that uses our peer, or NULL.  That server's address is
 * remembered, since after remove_peer it is up to that server to add the peer again.
 */
static char *
why_taken(const PeerCheck *t)
{
	static rc_sink_peer holder = {0};
	rc_sink_peer ours = listed_peer(t, holder);

	holder.sink.port = 0;
	if (ours.sink.port == 0 || !is_served_elsewhere(&ours))
		return NULL;
	holder = (rc_sink_peer) {NULL, ours.sink, ours.tells_identity};
	return psprintf("peer \"%s\" sends its changes to another server, which still answers at %s:%u",
					ours.id, htable_host_text(ours.sink.host), ours.sink.port);
}

/* Returns true if the peer may belong to a server that this one replaced: it has our address or one of our families. */
static bool
may_be_predecessor(const PeerCheck *t, const rc_sink_peer *peer)
{
	ListCell   *lc;

	foreach(lc, t->feeds)
		if (rc_peers_receives(t->peers, peer->id, &((FamilyFeed *) lfirst(lc))->feed))
			return true;
	return htable_mirror_has_address(&peer->sink);
}

/* Returns a warning about peers of unreachable predecessors, or NULL.  They stay, since their servers may come back. */
static char *
find_abandoned(const PeerCheck *t)
{
	StringInfoData out;
	rc_sink_peer peer;

	initStringInfo(&out);
	for (size_t cursor = 0; rc_peers_next_sink(t->peers, &cursor, &peer);)
		if (strcmp(peer.id, t->peer.id) != 0 && may_be_predecessor(t, &peer) && !is_served_elsewhere(&peer))
			appendStringInfo(&out, "%speer \"%s\" seems abandoned: its server does not answer at %s:%u. "
							 "If that server is gone, "
							 "HBase keeps its logs until you run remove_peer '%s' in the HBase shell.",
							 out.len > 0 ? " Also, " : "", peer.id, peer.sink.host, peer.sink.port, peer.id);
	return out.len > 0 ? htable_host_text(out.data) : NULL;
}

/* ---- repairing the peer ---- */

/* Returns true if `host` resolves to an address of this machine; with `loopback`, only to a loopback address. */
static bool
is_local_host(const char *host, bool loopback)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	bool		here = false;

	if (getaddrinfo(host, NULL, &hints, &found) != 0)
		return false;
	for (const struct addrinfo *a = found; a != NULL && !here; a = a->ai_next)
	{
		int			fd = loopback ? -1 : socket(a->ai_family, SOCK_STREAM, 0);

		here = a->ai_family == AF_INET ?
			ntohl(((struct sockaddr_in *) a->ai_addr)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET :
			IN6_IS_ADDR_LOOPBACK(&((struct sockaddr_in6 *) a->ai_addr)->sin6_addr);
		if (fd < 0)
			continue;
		here = here || bind(fd, a->ai_addr, a->ai_addrlen) == 0;
		close(fd);
	}
	freeaddrinfo(found);
	return here;
}

/* Raises an error if the sink has a loopback address, but a region server runs on another machine. */
static void
check_reachable(const PeerCheck *t)
{
	rc_server_list *list;
	rc_server_name elsewhere = {.port = 0};

	if (!is_local_host(t->peer.sink.host, true))
		return;
	list = htable_master_servers(t->connection);
	for (size_t i = 0; i < list->n && elsewhere.port == 0; i++)
		if (list->servers[i].role == RC_SERVER_REGION && !is_local_host(list->servers[i].name.host, false))
			elsewhere = list->servers[i].name;
	rc_server_list_free(list);
	if (elsewhere.port != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("region server \"%s\" cannot reach \"%s\"", htable_host_text(elsewhere.host),
						t->peer.sink.host),
				 errdetail("The setting \"htable_fdw.mirror_address\" is a loopback address.")));
}

/*
 * Writes HTABLE_PEER_FILE, which must precede adding the peer.  If the file names another peer, or a cluster
 * that the foreign server pointed to earlier, that old peer is removed first.
 */
static void
record_peer(PeerCheck *t)
{
	HtablePeerRecord record = {t->peer.id, *htable_session_options(t->connection)};
	const HtablePeerRecord *before = htable_peer_file_read();

	if (before != NULL && (strcmp(before->id, record.id) != 0 ||
						   (!t->view.exists && (strcmp(before->options.quorum, record.options.quorum) != 0 ||
												strcmp(before->options.znode_parent,
													   record.options.znode_parent) != 0))))
	{
		const char *failure = htable_peer_remove();

		if (failure != NULL)
			ereport(WARNING, (errmsg_internal("%s", failure)));
	}
	htable_peer_file_write(&record);
}

/* Copies t->feeds to t->peer, giving new feeds a mark.  Returns true if the peer in HBase must be changed. */
static bool
mark_feeds(PeerCheck *t)
{
	rc_feed    *feeds = palloc(sizeof(rc_feed) * list_length(t->feeds));
	bool		differ = !t->view.fits || t->view.nfeeds != list_length(t->feeds);
	ListCell   *lc;

	foreach(lc, t->feeds)
	{
		rc_feed    *feed = &((FamilyFeed *) lfirst(lc))->feed;

		differ = differ || feed->mark == 0;
		if (feed->mark == 0)
			feed->mark = pg_prng_uint64_range(&pg_global_prng_state, 1, PG_INT64_MAX);
		feeds[t->peer.nfeeds++] = *feed;
	}
	t->peer.feeds = feeds;
	return differ;
}

/* Adds or updates the peer, and sets REPLICATION_SCOPE on the families that lack it. */
static void
repair_peer(PeerCheck *t)
{
	static const HtableTableChange scoping = {.run = set_scope};
	static TimestampTz announced = 0;
	bool		differ = mark_feeds(t) || !listed_peer(t, (rc_sink_peer) {0}).tells_identity;
	ListCell   *lc;

	if (differ)
		check_reachable(t);
	record_peer(t);
	/* Do not add a removed peer again while no sink is listening for its changes. */
	if (differ || t->added != NULL)
		htable_worker_await_sink();
	if (differ || TimestampDifferenceExceeds(announced, GetCurrentTimestamp(), ZNODE_REFRESH_MS))
	{
		run_command(t, PEER_WRITE_ZNODES);
		announced = GetCurrentTimestamp();
	}
	if (t->view.exists && !t->view.fits)
		run_command(t, PEER_REMOVE);
	if (differ)
	{
		run_command(t, t->view.fits ? PEER_UPDATE : PEER_ADD);
		ereport(LOG,
				(errmsg("htable_fdw has %s peer \"%s\" of HBase", t->view.fits ? "updated" : "added", t->peer.id)));
	}
	foreach(lc, t->feeds)
	{
		FamilyFeed *feed = lfirst(lc);

		if (!feed->scoped)
			htable_master_change(t->connection, feed->feed.table, &scoping, &feed->feed.family);
	}
}

/* ---- replication gaps ---- */

/*
 * Computes mirror->source, whose change triggers a comparison.  Leaves it unchanged while the mirror has a
 * warning, since a comparison is useless as long as some changes are not shipped.
 */
static void
update_source_hash(const PeerCheck *t, HtableMirror *mirror)
{
	uint64		marks = 0;
	ListCell   *lc;

	foreach(lc, t->feeds)
	{
		const FamilyFeed *feed = lfirst(lc);

		if (!list_member_ptr(feed->mirrors, mirror))
			continue;
		marks += feed->feed.mark;
		if (feed->feed.mark == 0)
			mirror->warning = "HBase does not send its changes; that is mended when no mirror is being added";
	}
	if (mirror->warning == NULL)
		mirror->source = hash_combine64(marks, htable_regions_enabled_at(t->connection, mirror->table_name));
}

/* Returns the reason why HBase ships no changes to the peer, or NULL if it does. */
static char *
why_idle(const PeerCheck *t)
{
	if (t->view.fits && !t->view.enabled)
		return psprintf("peer \"%s\" is disabled, and HBase keeps all logs for it. "
						"In HBase's shell say enable_peer '%s', or remove_peer.",
						t->peer.id, t->peer.id);
	if (t->view.overridden != NULL)
		return psprintf("HBase's master has overridden \"%s\" of peer \"%s\", so region servers may "
						"be unable to send their changes. Take it out of hbase.replication.peer.base.config, "
						"restart the masters, and in HBase's shell say remove_peer '%s'.",
						t->view.overridden, t->peer.id, t->peer.id);
	return NULL;
}

/* ---- exported functions ---- */

const char *
htable_peer_id(List *mirrors)
{
	const HtablePeerRecord *record = htable_peer_file_read();
	char	   *id;

	if (mirrors != NIL)
		return ((const HtableMirror *) linitial(mirrors))->peer;
	if (record != NULL)
		return record->id;
	id = psprintf("htable_%s_%08x", htable_mirror_database, pg_prng_uint32(&pg_global_prng_state));
	for (char *p = id; *p != '\0'; p++)
		if (IS_HIGHBIT_SET(*p) || !isalnum((unsigned char) *p))
			*p = '_';
	return id;
}

void
htable_peer_extend(List *mirrors, HtableMirror *added)
{
	PeerCheck	t = {.added = added};
	const char *trouble;

	connect_as_any(&t, added, list_make1_oid(added->creator));
	inspect_peer(&t, lappend(list_copy(mirrors), added));
	if ((trouble = why_taken(&t)) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg_internal("%s", trouble),
				 errhint("Stop that server, or end all mirrors here to get a new peer.")));
	if (why_idle(&t) != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE), errmsg_internal("%s", why_idle(&t))));
	repair_peer(&t);
	update_source_hash(&t, added);
	if ((trouble = find_abandoned(&t)) != NULL)
		ereport(WARNING, (errmsg_internal("%s", trouble)));
}

bool
htable_peer_is_off_limits(void)
{
	return htable_trouble_get(HTABLE_TROUBLE_READ_ONLY) != NULL ||
		htable_trouble_get(HTABLE_TROUBLE_PEER_TAKEN) != NULL;
}

List *
htable_peer_maintain(List *mirrors, bool repairs, Oid *role)
{
	PeerCheck	t = {.added = NULL};
	const char *taken;
	ListCell   *lc;

	connect_as_any(&t, linitial(mirrors), roles_of(mirrors));
	*role = t.role;
	inspect_peer(&t, mirrors);
	taken = why_taken(&t);
	if (taken == NULL && htable_trouble_get(HTABLE_TROUBLE_PEER_TAKEN) != NULL)
		htable_worker_need_checks(true);
	htable_trouble_set(HTABLE_TROUBLE_PEER_TAKEN, taken);
	if (htable_peer_is_off_limits())
	{
		htable_trouble_set(HTABLE_TROUBLE_DISABLED, NULL);
		htable_trouble_set(HTABLE_TROUBLE_ABANDONED, NULL);
		return NIL;
	}
	htable_trouble_set(HTABLE_TROUBLE_DISABLED, why_idle(&t));
	htable_trouble_set(HTABLE_TROUBLE_ABANDONED, find_abandoned(&t));
	if (repairs)
		repair_peer(&t);
	foreach(lc, t.findings)
		update_source_hash(&t, ((HtablePeerFinding *) lfirst(lc))->mirror);
	return t.findings;
}

static char *
removal_failure(const HtablePeerRecord *record, const rc_error *err)
{
	return psprintf("could not remove peer \"%s\" from the HBase at %s (%s); "
					"remove_peer in its shell does, unless this server is a copy",
					record->id, record->options.quorum, htable_host_text(err->message));
}

char *
htable_peer_remove(void)
{
	HtablePeerRecord *record = htable_peer_file_read();
	PeerCheck	t = {.added = NULL};
	PeerRequest listing = {&t, PEER_LIST};
	const char *taken;
	rc_error	err;

	if (record == NULL)
		return NULL;
	t.connection = htable_session_hold(htable_session_open(htable_session_begin(GetUserId()), &record->options,
														   (rc_config) {0}, ""));
	t.peer.id = record->id;
	if (htable_master_ask(t.connection, send_request, NULL, 0, &listing, &err) != RC_OK)
		return removal_failure(record, &err);
	htable_at_reset(CurrentMemoryContext, free_peers, t.peers);
	taken = why_taken(&t);
	if (taken == NULL && htable_is_read_only())
		return psprintf("peer \"%s\" stays in HBase while \"htable_fdw.read_only\" is on; "
						"on a copy of another server delete the file \"%s\"",
						record->id, HTABLE_PEER_FILE);

	/*
	 * Remove the peer even if it is not listed: the master may still be adding it.  Delete its
	 * znodes last, since a region server of HBase 3.0 aborts if a peer has none.
	 */
	if (taken == NULL && (!try_command(&t, PEER_REMOVE, &err) || !try_command(&t, PEER_DELETE_ZNODES, &err)))
		return removal_failure(record, &err);
	htable_peer_file_delete();
	htable_worker_wake(HTABLE_RECEIVER);
	if (taken != NULL)
		ereport(LOG, (errmsg("%s, so it stays in HBase", taken)));
	else
		ereport(LOG, (errmsg("htable_fdw has removed peer \"%s\" of HBase", record->id)));
	return NULL;
}
