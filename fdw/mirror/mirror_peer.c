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

/* Timeout for a background listing of replication peers.  It is short, since rows can be read without the master. */
#define LIST_PEERS_TIMEOUT_MS	2000

/* Interval at which the replication peer's znodes are rewritten, in case they were deleted. */
#define ZNODE_REWRITE_INTERVAL_MS	60000

/* A column family that the peer must replicate. */
typedef struct ReplicatedFamily
{
	rc_feed		feed;			/* table, family and a random mark, which is 0 if HBase does not ship the changes */
	bool		scoped;			/* the family has REPLICATION_SCOPE 1 */
	List	   *mirrors;		/* the HtableMirror that read the family */
} ReplicatedFamily;

/* State of one check or change of the peer. */
typedef struct PeerCheck
{
	HtableConnection *connection;
	const HtableMirror *added;	/* mirror being created, whose problems raise errors; NULL in a background check */
	rc_peer		peer;			/* our peer as it should be */
	rc_peers   *peers;			/* all peers, as the master lists them */
	rc_peer_comparison view;			/* how the listed peer compares with `peer` */
	Oid			role;			/* role whose user mapping `connection` uses */
	List	   *findings;		/* HtablePeerCheckResult, for htable_peer_check_and_repair to return */
	List	   *feeds;			/* ReplicatedFamily, grouped by HBase table */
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
send_peer_command_to_master(rc_admin *admin, rc_bytes name, void *request, rc_error *err)
{
	PeerCheck  *check = ((PeerRequest *) request)->check;
	PeerCommand command = ((PeerRequest *) request)->command;

	if (command == PEER_LIST)
		return rc_admin_list_peers(admin, &check->peers, err);
	if (command == PEER_WRITE_ZNODES || command == PEER_DELETE_ZNODES)
		return rc_admin_update_peer_znodes(admin, &check->peer, command == PEER_WRITE_ZNODES, err);
	if (command == PEER_ADD)
		return rc_admin_change_peer(admin, RC_PEER_ADD, &check->peer, err);
	if (command == PEER_UPDATE)
		return rc_admin_change_peer(admin, RC_PEER_UPDATE, &check->peer, err);
	return rc_admin_change_peer(admin, RC_PEER_REMOVE, &check->peer, err);
}

/* Returns true if the master answers, and does not list our peer. */
static bool
master_confirms_peer_absent(const PeerCheck *check)
{
	PeerCheck	look = {.connection = check->connection,.peer = {.id = check->peer.id}};
	PeerRequest request = {&look, PEER_LIST};
	rc_error	ignored;
	bool		exists;

	if (htable_master_ask(check->connection, send_peer_command_to_master, NULL, 0, &request, &ignored) != RC_OK)
		return false;
	exists = rc_peers_compare_with_desired(look.peers, &look.peer).exists;
	rc_peers_free(look.peers);
	return !exists;
}

static rc_status
ask_if_peer_procedures_exist(rc_admin *admin, rc_bytes name, void *present, rc_error *err)
{
	return rc_admin_can(admin, RC_CAN_PEER_PROCEDURES, present, err);
}

/*
 * Removes the peer; one that does not exist counts as removed.  Masters before HBase 2.5 have no specific
 * exception for that case, and the exception of HBase 2.0 would be retried until the timeout.
 */
static bool
remove_peer(PeerCheck *check, rc_error *err)
{
	PeerRequest request = {check, PEER_REMOVE};
	bool		has_procedures;

	if (htable_master_ask(check->connection, ask_if_peer_procedures_exist, NULL, 0, &has_procedures, err) != RC_OK)
		return false;
	if (!has_procedures && master_confirms_peer_absent(check))
		return true;
	return htable_master_ask(check->connection, send_peer_command_to_master, NULL, 0, &request, err) == RC_OK ||
		strstr(err->java_class, "ReplicationPeerNotFoundException") != NULL ||
		(err->status == RC_SERVER_FINAL && master_confirms_peer_absent(check));
}

static bool
try_peer_command(PeerCheck *check, PeerCommand command, rc_error *err)
{
	PeerRequest request = {check, command};
	bool		short_timeout = check->added == NULL && command == PEER_LIST;

	if (command != PEER_LIST)
		htable_refuse_if_read_only("a change to the replication peer");
	if (command == PEER_REMOVE)
		return remove_peer(check, err);
	return htable_master_ask(check->connection, send_peer_command_to_master, NULL,
							 short_timeout ? LIST_PEERS_TIMEOUT_MS : 0, &request, err) == RC_OK;
}

static void
raise_peer_command_failure(const PeerCheck *check, const rc_error *err)
{
	if (err->status == RC_ACCESS_DENIED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied by HBase for peers of its replication"),
				 errdetail("User \"%s\" needs the global permission ADMIN.", htable_session_user(check->connection))));
	htable_raise(check->connection, "", err);
}

static void
run_peer_command(PeerCheck *check, PeerCommand command)
{
	rc_error	err;

	if (!try_peer_command(check, command, &err))
		raise_peer_command_failure(check, &err);
}

static rc_status
enable_family_replication_scope(rc_admin *admin, rc_bytes table, void *family, rc_stage *stage, rc_error *err)
{
	rc_attribute scope = {htable_text_bytes("REPLICATION_SCOPE"), htable_text_bytes("1")};
	rc_family_spec spec = {.name = *(rc_bytes *) family,.attributes = &scope,.nattributes = 1};

	return rc_admin_change_family(admin, table, RC_FAMILY_ALTER, &spec, stage, err);
}

/* ---- what the mirrors need ---- */

static bool
family_has_replication_scope(const rc_family_desc *family)
{
	for (size_t i = 0; i < family->nattributes; i++)
		if (rc_bytes_equal(family->attributes[i].name, htable_text_bytes("REPLICATION_SCOPE")))
			return rc_bytes_equal(family->attributes[i].value, htable_text_bytes("1"));
	return false;
}

/* Adds a column family to check->feeds unless it is there, and registers the mirror as its reader. */
static void
add_family_to_replicate(PeerCheck *check, HtableMirror *mirror, rc_feed wanted, bool scoped)
{
	ReplicatedFamily *feed = NULL;
	int			insert_at = 0;

	foreach_ptr(ReplicatedFamily, other, check->feeds)
	{
		if (strcmp(other->feed.table, wanted.table) != 0)
			continue;
		insert_at = foreach_current_index(other);
		if (rc_bytes_equal(other->feed.family, wanted.family))
			feed = other;
	}
	if (feed == NULL)
	{
		feed = palloc(sizeof(ReplicatedFamily));
		*feed = (ReplicatedFamily) {wanted, scoped, NIL};
		feed->feed.mark = 0;
		if (scoped && check->view.fits)
			feed->feed.mark = rc_peers_mark_of_feed(check->peers, &check->peer, &wanted);
		check->feeds = list_insert_nth(check->feeds, insert_at, feed);
	}
	feed->mirrors = lappend(feed->mirrors, mirror);
}

/*
 * Adds a family to check->feeds, unless replicating it would also send it to another peer and the mirror is not forced.
 */
static void
replicate_family_if_safe(PeerCheck *check, HtableMirror *mirror, const rc_family_desc *family)
{
	rc_feed		feed = {mirror->table_name, family->name, 0};
	const char *other = NULL;

	if (!family_has_replication_scope(family) && !mirror->forced)
		other = rc_peers_find_non_sink_peer_of_feed(check->peers, &feed);
	if (other == NULL)
	{
		add_family_to_replicate(check, mirror, feed, family_has_replication_scope(family));
		return;
	}
	mirror->warning = htable_host_text(psprintf("column family \"%.*s\" of HBase table \"%s\" is not replicated, "
												"and peer \"%s\" would get it, too",
												(int) family->name.len, (const char *) family->name.data,
												feed.table, other));
	if (mirror == check->added)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg_internal("%s", mirror->warning),
				 errdetail("A peer whose cluster lacks the table gets stuck."),
				 errhint("Exclude the table from that peer, or pass \"force => true\".")));
}

/* For a mirror whose declaration cannot be read: keeps the family in check->feeds only if the peer already has it. */
static void
keep_family_if_replicated(PeerCheck *check, HtableMirror *mirror, const rc_family_desc *family)
{
	rc_feed		feed = {mirror->table_name, family->name, 0};

	if (family_has_replication_scope(family) && check->view.fits &&
		rc_peers_mark_of_feed(check->peers, &check->peer, &feed) != 0)
		add_family_to_replicate(check, mirror, feed, true);
}

/* Returns the foreign table's mapping, or NULL if it is locked, gone or unusable, or names a disallowed HBase table. */
static const HtableMapping *
try_read_mirrored_mapping(const HtableMirror *mirror)
{
	const HtableMapping *mapping;

	if (!ConditionalLockRelationOid(mirror->foreign, AccessShareLock))
		return NULL;
	mapping = htable_mirror_tables_exist(mirror) ? htable_mapping_try(mirror->foreign) : NULL;
	if (mapping != NULL &&
		(htable_why_table_cannot_be_mirrored(mapping) != NULL ||
		 !htable_mirror_may_replicate_table(mirror, mapping->table_name)))
		mapping = NULL;
	UnlockRelationOid(mirror->foreign, AccessShareLock);
	return mapping;
}

/* Adds the column families that the mirror reads to check->feeds. */
static void
replicate_families_of_mirror(PeerCheck *check, HtableMirror *mirror)
{
	const HtableMapping *mapping = try_read_mirrored_mapping(mirror);
	HtablePeerCheckResult *finding = palloc(sizeof(HtablePeerCheckResult));
	rc_table_desc *desc;
	rc_error	err;

	*finding = (HtablePeerCheckResult) {mirror, true};
	if (mapping != NULL)
	{
		mirror->warning = NULL;
		mirror->table_name = mapping->table_name;
		check->findings = lappend(check->findings, finding);
	}
	desc = htable_master_try_describe(check->connection, mirror->table_name, 0, &err);
	if (desc == NULL && (mirror == check->added || (err.status != RC_TABLE_MISSING && err.status != RC_ACCESS_DENIED)))
		htable_raise(check->connection, mirror->table_name, &err);
	if (desc == NULL)
	{
		const char *problem = err.status == RC_TABLE_MISSING ? "does not exist" : "may not be described";

		mirror->warning = htable_host_text(psprintf("HBase table \"%s\" %s", mirror->table_name, problem));
		return;
	}
	for (size_t i = 0; i < desc->nfamilies; i++)
	{
		if (mapping == NULL)
			keep_family_if_replicated(check, mirror, &desc->families[i]);
		else if (htable_mapping_reads_family(mapping, desc->families[i].name))
			replicate_family_if_safe(check, mirror, &desc->families[i]);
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
creators_and_owners_of_mirrors(List *mirrors)
{
	List	   *roles = NIL;

	foreach_ptr(const HtableMirror, mirror, mirrors)
		roles = list_append_unique_oid(roles, mirror->creator);
	foreach_ptr(const HtableMirror, mirror, mirrors)
		roles = list_append_unique_oid(roles, htable_owner_of_relation(mirror->local));
	return roles;
}

static void
fill_wanted_peer_config(PeerCheck *check)
{
	const HtableServerOptions *options = htable_session_options(check->connection);
	rc_sink_config sink = htable_mirror_sink_config(options);

	if (options->quorum == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("mirrors need the option \"quorum\" of foreign server \"%s\"", options->server_name),
				 errdetail("Region servers find their peers through ZooKeeper.")));
	check->peer.sink = htable_mirror_address();
	check->peer.principal = sink.principal;
	check->peer.tls = sink.tls_cert != NULL;
}

/* Connects and lists the peers, as the first of `roles` that has a user mapping and permission in HBase. */
static void
connect_as_first_permitted_role(PeerCheck *check, const HtableMirror *mirror, List *roles)
{
	Oid			serverid = mirror->serverid;
	rc_error	err = {.status = RC_OK};

	check->peer.id = mirror->peer;
	foreach_oid(role_oid, roles)
	{
		if (!SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(role_oid)) ||
			!htable_session_can_connect(serverid, role_oid))
			continue;
		check->role = role_oid;
		check->connection = htable_session_hold(htable_session_acquire(serverid, check->role));
		fill_wanted_peer_config(check);
		if (try_peer_command(check, PEER_LIST, &err))
			return;
		if (err.status != RC_ACCESS_DENIED && err.status != RC_NOT_IMPERSONATED)
			break;
	}
	if (err.status != RC_OK)
		raise_peer_command_failure(check, &err);
	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_OBJECT),
			 errmsg("no role that has begun or owns a mirror has a user mapping for server \"%s\"",
					GetForeignServer(serverid)->servername),
			 errhint("Create a user mapping for one of these roles.")));
}

static void
compare_peer_with_mirrors(PeerCheck *check, List *mirrors)
{
	htable_at_reset(CurrentMemoryContext, free_peers, check->peers);
	check->view = rc_peers_compare_with_desired(check->peers, &check->peer);
	foreach_ptr(HtableMirror, mirror, mirrors)
		replicate_families_of_mirror(check, mirror);
}

/* ---- other servers ---- */

/*
 * Returns true if the htable_sink of another PostgreSQL server answers at the replication peer's address.  A listener
 * at our own address that sends no identity does not count: it may be a proxy in front of our htable_sink.
 */
static bool
other_server_answers_for_peer(const rc_sink_peer *peer)
{
	HtableSinkOwner owner = htable_sink_probe(peer);

	return owner == HTABLE_SINK_OTHER || (owner == HTABLE_SINK_UNKNOWN && !htable_is_own_mirror_address(&peer->sink));
}

/* Returns our peer as HBase lists it, or else `unlisted`. */
static rc_sink_peer
listed_peer_or_default(const PeerCheck *check, rc_sink_peer unlisted)
{
	rc_sink_peer peer;

	for (size_t cursor = 0; rc_peers_next_sink(check->peers, &cursor, &peer);)
		if (strcmp(peer.id, check->peer.id) == 0)
			return peer;
	unlisted.id = check->peer.id;
	return unlisted;
}

/*
 * Returns a message that names the other server that uses our peer, or NULL.  That server's address is
 * remembered, since after remove_peer it is up to that server to add the peer again.
 */
static char *
describe_other_user_of_peer(const PeerCheck *check)
{
	static rc_sink_peer holder = {0};
	rc_sink_peer ours = listed_peer_or_default(check, holder);

	holder.sink.port = 0;
	if (ours.sink.port == 0 || !other_server_answers_for_peer(&ours))
		return NULL;
	holder = (rc_sink_peer) {NULL, ours.sink, ours.tells_identity};
	return psprintf("peer \"%s\" sends its changes to another server, which still answers at %s:%u",
					ours.id, htable_host_text(ours.sink.host), ours.sink.port);
}

/* Returns true if the peer may belong to a server that this one replaced: it has our address or one of our families. */
static bool
may_be_peer_of_replaced_server(const PeerCheck *check, const rc_sink_peer *peer)
{
	foreach_ptr(ReplicatedFamily, family, check->feeds)
		if (rc_peers_peer_receives_feed(check->peers, peer->id, &family->feed))
			return true;
	return htable_is_own_mirror_address(&peer->sink);
}

/*
 * Returns a warning about replication peers of unreachable servers that this one may have replaced, or NULL.  The
 * peers stay, since their servers may come back.
 */
static char *
abandoned_peers_warning(const PeerCheck *check)
{
	StringInfoData out;
	rc_sink_peer peer;

	initStringInfo(&out);
	for (size_t cursor = 0; rc_peers_next_sink(check->peers, &cursor, &peer);)
		if (strcmp(peer.id, check->peer.id) != 0 && may_be_peer_of_replaced_server(check, &peer) &&
			!other_server_answers_for_peer(&peer))
			appendStringInfo(&out, "%speer \"%s\" seems abandoned: its server does not answer at %s:%u. "
							 "If that server is gone, "
							 "HBase keeps its logs until you run remove_peer '%s' in the HBase shell.",
							 out.len > 0 ? " Also, " : "", peer.id, peer.sink.host, peer.sink.port, peer.id);
	return out.len > 0 ? htable_host_text(out.data) : NULL;
}

/* ---- repairing the peer ---- */

static bool
is_loopback_address(const struct addrinfo *address)
{
	if (address->ai_family == AF_INET)
		return ntohl(((struct sockaddr_in *) address->ai_addr)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
	return IN6_IS_ADDR_LOOPBACK(&((struct sockaddr_in6 *) address->ai_addr)->sin6_addr);
}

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

		here = is_loopback_address(a);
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
check_sink_is_reachable(const PeerCheck *check)
{
	rc_server_list *list;
	rc_server_name elsewhere = {.port = 0};

	if (!is_local_host(check->peer.sink.host, true))
		return;
	list = htable_master_servers(check->connection);
	for (size_t i = 0; i < list->n && elsewhere.port == 0; i++)
		if (list->servers[i].role == RC_SERVER_REGION && !is_local_host(list->servers[i].name.host, false))
			elsewhere = list->servers[i].name;
	rc_server_list_free(list);
	if (elsewhere.port != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("region server \"%s\" cannot reach \"%s\"", htable_host_text(elsewhere.host),
						check->peer.sink.host),
				 errdetail("The setting \"htable_fdw.mirror_address\" is a loopback address.")));
}

static bool
names_same_cluster(const HtableServerOptions *a, const HtableServerOptions *b)
{
	return strcmp(a->quorum, b->quorum) == 0 && strcmp(a->znode_parent, b->znode_parent) == 0;
}

/*
 * Writes HTABLE_PEER_FILE, which must precede adding the peer.  If the file names another peer, or a cluster
 * that the foreign server pointed to earlier, that old peer is removed first.
 */
static void
record_peer_in_file(PeerCheck *check)
{
	HtablePeerRecord record = {check->peer.id, *htable_session_options(check->connection)};
	const HtablePeerRecord *before = htable_peer_file_read();

	if (before != NULL && (strcmp(before->id, record.id) != 0 ||
						   (!check->view.exists && !names_same_cluster(&before->options, &record.options))))
	{
		const char *failure = htable_peer_remove();

		if (failure != NULL)
			ereport(WARNING, (errmsg_internal("%s", failure)));
	}
	htable_peer_file_write(&record);
}

/*
 * Copies the column families in check->feeds to check->peer. A new one gets a random number (its mark), which makes its
 * mirrors compare all rows.  Returns true if the peer in HBase must be changed.
 */
static bool
copy_families_to_peer_config(PeerCheck *check)
{
	rc_feed    *feeds = palloc(sizeof(rc_feed) * list_length(check->feeds));
	bool		differ = !check->view.fits || check->view.nfeeds != list_length(check->feeds);

	foreach_ptr(ReplicatedFamily, family, check->feeds)
	{
		rc_feed    *feed = &family->feed;

		differ = differ || feed->mark == 0;
		if (feed->mark == 0)
			feed->mark = pg_prng_uint64_range(&pg_global_prng_state, 1, PG_INT64_MAX);
		feeds[check->peer.nfeeds++] = *feed;
	}
	check->peer.feeds = feeds;
	return differ;
}

/* Adds or updates the peer, and sets REPLICATION_SCOPE on the families that lack it. */
static void
update_peer_and_family_scopes(PeerCheck *check)
{
	static const HtableTableChange scoping = {.run = enable_family_replication_scope};
	static TimestampTz announced = 0;
	bool		differ = copy_families_to_peer_config(check) ||
		!listed_peer_or_default(check, (rc_sink_peer) {0}).tells_identity;

	if (differ)
		check_sink_is_reachable(check);
	record_peer_in_file(check);
	/* Do not add a removed peer again while no sink is listening for its changes. */
	if (differ || check->added != NULL)
		htable_worker_await_sink();
	if (differ || TimestampDifferenceExceeds(announced, GetCurrentTimestamp(), ZNODE_REWRITE_INTERVAL_MS))
	{
		run_peer_command(check, PEER_WRITE_ZNODES);
		announced = GetCurrentTimestamp();
	}
	if (check->view.exists && !check->view.fits)
		run_peer_command(check, PEER_REMOVE);
	if (differ)
	{
		run_peer_command(check, check->view.fits ? PEER_UPDATE : PEER_ADD);
		ereport(LOG,
				(errmsg("htable_fdw has %s peer \"%s\" of HBase", check->view.fits ? "updated" : "added",
						check->peer.id)));
	}
	foreach_ptr(ReplicatedFamily, feed, check->feeds)
	{
		if (!feed->scoped)
			htable_master_change(check->connection, feed->feed.table, &scoping, &feed->feed.family, NULL);
	}
}

/* ---- replication gaps ---- */

/*
 * Computes mirror->source, whose change triggers a comparison of all rows with HBase.  Leaves it unchanged while the
 * mirror has a warning, since a comparison is useless as long as some changes are not shipped.
 */
static void
update_source_hash(const PeerCheck *check, HtableMirror *mirror)
{
	uint64		marks = 0;

	foreach_ptr(const ReplicatedFamily, feed, check->feeds)
	{
		if (!list_member_ptr(feed->mirrors, mirror))
			continue;
		marks += feed->feed.mark;
		if (feed->feed.mark == 0)
			mirror->warning = "HBase does not send its changes; the peer is repaired when no mirror is being added";
	}
	if (mirror->warning == NULL)
		mirror->source = hash_combine64(marks, htable_table_last_enabled_at(check->connection, mirror->table_name));
}

/* Returns the reason why HBase ships no changes to the peer, or NULL if it does. */
static char *
why_peer_gets_no_changes(const PeerCheck *check)
{
	if (check->view.fits && !check->view.enabled)
		return psprintf("peer \"%s\" is disabled, and HBase keeps all logs for it. "
						"In the HBase shell, run enable_peer '%s', or remove_peer.",
						check->peer.id, check->peer.id);
	if (check->view.overridden != NULL)
		return psprintf("HBase's master has overridden \"%s\" of peer \"%s\", so region servers may "
						"be unable to send their changes. Take it out of hbase.replication.peer.base.config, "
						"restart the masters, and in the HBase shell run remove_peer '%s'.",
						check->view.overridden, check->peer.id, check->peer.id);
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
htable_peer_add_mirror_families(List *mirrors, HtableMirror *added)
{
	PeerCheck	check = {.added = added};
	const char *trouble;

	connect_as_first_permitted_role(&check, added, list_make1_oid(added->creator));
	compare_peer_with_mirrors(&check, lappend(list_copy(mirrors), added));
	if ((trouble = describe_other_user_of_peer(&check)) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg_internal("%s", trouble),
				 errhint("Stop that server, or end all mirrors here to get a new peer.")));
	if (why_peer_gets_no_changes(&check) != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg_internal("%s", why_peer_gets_no_changes(&check))));
	update_peer_and_family_scopes(&check);
	update_source_hash(&check, added);
	if ((trouble = abandoned_peers_warning(&check)) != NULL)
		ereport(WARNING, (errmsg_internal("%s", trouble)));
}

bool
htable_peer_must_not_be_changed(void)
{
	return htable_mirror_problem_get(HTABLE_TROUBLE_READ_ONLY) != NULL ||
		htable_mirror_problem_get(HTABLE_TROUBLE_PEER_TAKEN) != NULL;
}

List *
htable_peer_check_and_repair(List *mirrors, bool repairs, Oid *role)
{
	PeerCheck	check = {.added = NULL};
	const char *taken;

	connect_as_first_permitted_role(&check, linitial(mirrors), creators_and_owners_of_mirrors(mirrors));
	*role = check.role;
	compare_peer_with_mirrors(&check, mirrors);
	taken = describe_other_user_of_peer(&check);
	if (taken == NULL && htable_mirror_problem_get(HTABLE_TROUBLE_PEER_TAKEN) != NULL)
		htable_worker_require_gap_checks(true);
	htable_mirror_problem_set(HTABLE_TROUBLE_PEER_TAKEN, taken);
	if (htable_peer_must_not_be_changed())
	{
		htable_mirror_problem_set(HTABLE_TROUBLE_DISABLED, NULL);
		htable_mirror_problem_set(HTABLE_TROUBLE_ABANDONED, NULL);
		return NIL;
	}
	htable_mirror_problem_set(HTABLE_TROUBLE_DISABLED, why_peer_gets_no_changes(&check));
	htable_mirror_problem_set(HTABLE_TROUBLE_ABANDONED, abandoned_peers_warning(&check));
	if (repairs)
		update_peer_and_family_scopes(&check);
	foreach_ptr(HtablePeerCheckResult, result, check.findings)
		update_source_hash(&check, result->mirror);
	return check.findings;
}

static char *
peer_removal_failure_message(const HtablePeerRecord *record, const rc_error *err)
{
	return psprintf("could not remove peer \"%s\" from the HBase at %s (%s); "
					"remove_peer in its shell does, unless this server is a copy",
					record->id, record->options.quorum, htable_host_text(err->message));
}

char *
htable_peer_remove(void)
{
	HtablePeerRecord *record = htable_peer_file_read();
	PeerCheck	check = {.added = NULL};
	PeerRequest listing = {&check, PEER_LIST};
	const char *taken;
	rc_error	err;

	if (record == NULL)
		return NULL;
	check.connection = htable_session_hold(htable_session_open(htable_session_begin(GetUserId()), &record->options,
														   (rc_config) {0}, ""));
	check.peer.id = record->id;
	if (htable_master_ask(check.connection, send_peer_command_to_master, NULL, 0, &listing, &err) != RC_OK)
		return peer_removal_failure_message(record, &err);
	htable_at_reset(CurrentMemoryContext, free_peers, check.peers);
	taken = describe_other_user_of_peer(&check);
	if (taken == NULL && htable_is_read_only())
		return psprintf("peer \"%s\" stays in HBase while \"htable_fdw.read_only\" is on; "
						"on a copy of another server delete the file \"%s\"",
						record->id, HTABLE_PEER_FILE);

	/*
	 * Remove the peer even if it is not listed: the master may still be adding it.  Delete its
	 * znodes last, since a region server of HBase 3.0 aborts if a peer has none.
	 */
	if (taken == NULL &&
		(!try_peer_command(&check, PEER_REMOVE, &err) || !try_peer_command(&check, PEER_DELETE_ZNODES, &err)))
		return peer_removal_failure_message(record, &err);
	htable_peer_file_delete();
	htable_worker_wake(HTABLE_RECEIVER);
	if (taken != NULL)
		ereport(LOG, (errmsg("%s, so it stays in HBase", taken)));
	else
		ereport(LOG, (errmsg("htable_fdw has removed peer \"%s\" of HBase", record->id)));
	return NULL;
}
