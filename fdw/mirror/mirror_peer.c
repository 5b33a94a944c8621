/*
 * mirror_peer.c
 *		HBase's side of mirrors: one peer that gets the changes of all their column families.
 *
 * Nothing is remembered here of what was done: each time the peer and the families' scopes
 * are compared with what the mirrors need.  A family whose changes may have been missed gets
 * a new mark in the peer before it is mended.  Mirrors see that, and compare all rows.  So
 * no crash on the way hides a gap.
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

/* ms that the follower waits for the master, without which rows can be read. */
#define MASTER_PATIENCE		2000

/* ms after which the follower writes the znodes again, which somebody may have deleted. */
#define ANNOUNCE_AGAIN		60000

typedef struct Feed
{
	rc_feed		feed;			/* mark 0: its changes do not come */
	bool		scoped;			/* HBase logs them for peers */
	List	   *mirrors;
} Feed;

typedef struct Tending
{
	HtableConnection *connection;
	const HtableMirror *added;	/* whose troubles are errors; NULL: the follower is at work */
	rc_peer		peer;
	rc_peers   *peers;
	rc_peer_view view;
	Oid			role;			/* The connection is of this role. */
	List	   *findings;
	List	   *feeds;
} Tending;

/* ---- questions and orders ---- */

typedef enum Order
{
	ORDER_LIST, ORDER_ADD, ORDER_UPDATE, ORDER_REMOVE, ORDER_ANNOUNCE, ORDER_WITHDRAW
} Order;

typedef struct Request
{
	Tending    *tending;
	Order		order;
} Request;

static rc_status
send_request(rc_admin *admin, rc_bytes name, void *request, rc_error *err)
{
	Tending    *t = ((Request *) request)->tending;
	Order		order = ((Request *) request)->order;

	if (order == ORDER_LIST)
		return rc_admin_list_peers(admin, &t->peers, err);
	if (order == ORDER_ANNOUNCE || order == ORDER_WITHDRAW)
		return rc_admin_announce_peer(admin, &t->peer, order == ORDER_ANNOUNCE, err);
	return rc_admin_change_peer(admin, order == ORDER_ADD ? RC_PEER_ADD : order == ORDER_UPDATE ? RC_PEER_UPDATE : RC_PEER_REMOVE,
								&t->peer, err);
}

static bool
is_known_absent(const Tending *t)
{
	Tending		look = {.connection = t->connection,.peer = {.id = t->peer.id}};
	Request		request = {&look, ORDER_LIST};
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
 * A peer that is not there counts as removed.  Masters before HBase 2.5 have no exception of their
 * own for that, and the one of 2.0 would be tried again until the timeout.
 */
static bool
remove_peer(Tending *t, rc_error *err)
{
	Request		request = {t, ORDER_REMOVE};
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
try_order(Tending *t, Order order, rc_error *err)
{
	Request		request = {t, order};
	bool		hurries = t->added == NULL && order == ORDER_LIST;

	if (order != ORDER_LIST)
		htable_refuse_if_read_only("a change to the replication peer");
	if (order == ORDER_REMOVE)
		return remove_peer(t, err);
	return htable_master_ask(t->connection, send_request, NULL, hurries ? MASTER_PATIENCE : 0, &request, err) == RC_OK;
}

static void
raise_failure(const Tending *t, const rc_error *err)
{
	if (err->status == RC_ACCESS_DENIED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied by HBase for peers of its replication"),
				 errdetail("User \"%s\" needs the global permission ADMIN.", htable_session_user(t->connection))));
	htable_raise(t->connection, "", err);
}

static void
give_order(Tending *t, Order order)
{
	rc_error	err;

	if (!try_order(t, order, &err))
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

static void
want_feed(Tending *t, HtableMirror *mirror, rc_feed wanted, bool scoped)
{
	Feed	   *feed = NULL;
	int			place = 0;
	ListCell   *lc;

	foreach(lc, t->feeds)
	{
		Feed	   *other = lfirst(lc);

		if (strcmp(other->feed.table, wanted.table) != 0)
			continue;
		place = foreach_current_index(lc);
		if (rc_bytes_equal(other->feed.family, wanted.family))
			feed = other;
	}
	if (feed == NULL)
	{
		feed = palloc(sizeof(Feed));
		*feed = (Feed) {wanted, scoped, NIL};
		feed->feed.mark = scoped && t->view.fits ? rc_peers_mark(t->peers, &t->peer, &wanted) : 0;
		t->feeds = list_insert_nth(t->feeds, place, feed);
	}
	feed->mirrors = lappend(feed->mirrors, mirror);
}

static void
want_family(Tending *t, HtableMirror *mirror, const rc_family_desc *family)
{
	rc_feed		feed = {mirror->table_name, family->name, 0};
	const char *other = is_scoped(family) || mirror->forced ? NULL : rc_peers_other_taker(t->peers, &feed);

	if (other == NULL)
	{
		want_feed(t, mirror, feed, is_scoped(family));
		return;
	}
	mirror->warning = htable_host_text(psprintf("column family \"%.*s\" of HBase table \"%s\" is not replicated, and peer \"%s\" would get it, too",
												(int) family->name.len, (const char *) family->name.data, feed.table, other));
	if (mirror == t->added)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg_internal("%s", mirror->warning),
				 errdetail("A peer whose cluster lacks the table gets stuck."),
				 errhint("Exclude the table from that peer, or pass \"force => true\".")));
}

/* A mirror whose declaration is not known keeps the feeds that it has, and gets no others. */
static void
keep_family(Tending *t, HtableMirror *mirror, const rc_family_desc *family)
{
	rc_feed		feed = {mirror->table_name, family->name, 0};

	if (is_scoped(family) && t->view.fits && rc_peers_mark(t->peers, &t->peer, &feed) != 0)
		want_feed(t, mirror, feed, true);
}

/* Returns NULL if the foreign table is locked, gone or unusable, or names a table for which nobody has asked. */
static const HtableMapping *
read_mapping(const HtableMirror *mirror)
{
	const HtableMapping *mapping;

	if (!ConditionalLockRelationOid(mirror->foreign, AccessShareLock))
		return NULL;
	mapping = htable_mirror_is_whole(mirror) ? htable_mapping_try(mirror->foreign) : NULL;
	if (mapping != NULL && (htable_mirror_rel_why_not(mapping) != NULL || !htable_mirror_may_follow(mirror, mapping->table_name)))
		mapping = NULL;
	UnlockRelationOid(mirror->foreign, AccessShareLock);
	return mapping;
}

static void
want_table(Tending *t, HtableMirror *mirror)
{
	const HtableMapping *mapping = read_mapping(mirror);
	HtableFinding *finding = palloc(sizeof(HtableFinding));
	rc_table_desc *desc;
	rc_error	err;

	*finding = (HtableFinding) {mirror, true};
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
													err.status == RC_TABLE_MISSING ? "does not exist" : "may not be described"));
		return;
	}
	for (size_t i = 0; i < desc->nfamilies; i++)
	{
		if (mapping == NULL)
			keep_family(t, mirror, &desc->families[i]);
		else if (htable_mapping_reads_family(mapping, desc->families[i].name))
			want_family(t, mirror, &desc->families[i]);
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
describe_peer(Tending *t)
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

/* Lists the peers as the first of the roles that has a user mapping, and whom HBase permits it. */
static void
connect_as_any(Tending *t, const HtableMirror *mirror, List *roles)
{
	Oid			serverid = mirror->serverid;
	rc_error	err = {.status = RC_OK};
	ListCell   *lc;

	t->peer.id = mirror->peer;
	foreach(lc, roles)
	{
		if (!SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(lfirst_oid(lc))) || !htable_session_can_connect(serverid, lfirst_oid(lc)))
			continue;
		t->role = lfirst_oid(lc);
		t->connection = htable_session_hold(htable_session_acquire(serverid, t->role));
		describe_peer(t);
		if (try_order(t, ORDER_LIST, &err))
			return;
		if (err.status != RC_ACCESS_DENIED && err.status != RC_NOT_IMPERSONATED)
			break;
	}
	if (err.status != RC_OK)
		raise_failure(t, &err);
	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_OBJECT),
			 errmsg("no role that has begun or owns a mirror has a user mapping for server \"%s\"", GetForeignServer(serverid)->servername),
			 errhint("Create a user mapping for one of these roles.")));
}

static void
inspect_peer(Tending *t, List *mirrors)
{
	ListCell   *lc;

	htable_at_reset(CurrentMemoryContext, free_peers, t->peers);
	t->view = rc_peers_view(t->peers, &t->peer);
	foreach(lc, mirrors)
		want_table(t, lfirst(lc));
}

/* ---- other servers ---- */

/* Something at our own address that tells no identity is no sink: it may be a proxy in front of ours. */
static bool
is_served_elsewhere(const rc_sink_peer *peer)
{
	HtableSinkOwner owner = htable_sink_probe(peer);

	return owner == HTABLE_SINK_OTHER || (owner == HTABLE_SINK_UNKNOWN && !htable_mirror_has_address(&peer->sink));
}

/* Returns our peer as HBase lists it, or else `unlisted`. */
static rc_sink_peer
listed_peer(const Tending *t, rc_sink_peer unlisted)
{
	rc_sink_peer peer;

	for (size_t cursor = 0; rc_peers_next_sink(t->peers, &cursor, &peer);)
		if (strcmp(peer.id, t->peer.id) == 0)
			return peer;
	unlisted.id = t->peer.id;
	return unlisted;
}

/* Says which other server has our peer, or returns NULL.  After remove_peer it is for that server to add it again. */
static char *
why_taken(const Tending *t)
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

/* A server that this one has replaced had our address, or one of our column families. */
static bool
may_be_predecessor(const Tending *t, const rc_sink_peer *peer)
{
	ListCell   *lc;

	foreach(lc, t->feeds)
		if (rc_peers_takes(t->peers, peer->id, &((Feed *) lfirst(lc))->feed))
			return true;
	return htable_mirror_has_address(&peer->sink);
}

/* Returns a warning of such servers' peers, or NULL.  They are not removed, since their servers may come back. */
static char *
find_abandoned(const Tending *t)
{
	StringInfoData out;
	rc_sink_peer peer;

	initStringInfo(&out);
	for (size_t cursor = 0; rc_peers_next_sink(t->peers, &cursor, &peer);)
		if (strcmp(peer.id, t->peer.id) != 0 && may_be_predecessor(t, &peer) && !is_served_elsewhere(&peer))
			appendStringInfo(&out, "%speer \"%s\" seems abandoned: its server does not answer at %s:%u. If that server is gone, "
							 "HBase keeps its logs until you run remove_peer '%s' in the HBase shell.",
							 out.len > 0 ? " Also, " : "", peer.id, peer.sink.host, peer.sink.port, peer.id);
	return out.len > 0 ? htable_host_text(out.data) : NULL;
}

/* ---- mending ---- */

/* Has the name an address of this machine; with `loopback` one that no other machine reaches? */
static bool
is_here(const char *host, bool loopback)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	bool		here = false;

	if (getaddrinfo(host, NULL, &hints, &found) != 0)
		return false;
	for (const struct addrinfo *a = found; a != NULL && !here; a = a->ai_next)
	{
		int			fd = loopback ? -1 : socket(a->ai_family, SOCK_STREAM, 0);

		here = a->ai_family == AF_INET ? ntohl(((struct sockaddr_in *) a->ai_addr)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET :
			IN6_IS_ADDR_LOOPBACK(&((struct sockaddr_in6 *) a->ai_addr)->sin6_addr);
		if (fd < 0)
			continue;
		here = here || bind(fd, a->ai_addr, a->ai_addrlen) == 0;
		close(fd);
	}
	freeaddrinfo(found);
	return here;
}

static void
check_reachable(const Tending *t)
{
	rc_server_list *list;
	rc_server_name elsewhere = {.port = 0};

	if (!is_here(t->peer.sink.host, true))
		return;
	list = htable_master_servers(t->connection);
	for (size_t i = 0; i < list->n && elsewhere.port == 0; i++)
		if (list->servers[i].role == RC_SERVER_REGION && !is_here(list->servers[i].name.host, false))
			elsewhere = list->servers[i].name;
	rc_server_list_free(list);
	if (elsewhere.port != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("region server \"%s\" cannot reach \"%s\"", htable_host_text(elsewhere.host), t->peer.sink.host),
				 errdetail("The setting \"htable_fdw.mirror_address\" is a loopback address.")));
}

/* Before HBase hears of it.  The record may be of another peer, or of a cluster that the server named before. */
static void
record_peer(Tending *t)
{
	HtablePeerRecord record = {t->peer.id, *htable_session_options(t->connection)};
	const HtablePeerRecord *before = htable_record_read();

	if (before != NULL && (strcmp(before->id, record.id) != 0 ||
						   (!t->view.exists && (strcmp(before->options.quorum, record.options.quorum) != 0 ||
												strcmp(before->options.znode_parent, record.options.znode_parent) != 0))))
	{
		const char *failure = htable_peer_remove();

		if (failure != NULL)
			ereport(WARNING, (errmsg_internal("%s", failure)));
	}
	htable_record_write(&record);
}

/* Gives the peer its feeds.  True: HBase has others. */
static bool
mark_feeds(Tending *t)
{
	rc_feed    *feeds = palloc(sizeof(rc_feed) * list_length(t->feeds));
	bool		differ = !t->view.fits || t->view.nfeeds != list_length(t->feeds);
	ListCell   *lc;

	foreach(lc, t->feeds)
	{
		rc_feed    *feed = &((Feed *) lfirst(lc))->feed;

		differ = differ || feed->mark == 0;
		if (feed->mark == 0)
			feed->mark = pg_prng_uint64_range(&pg_global_prng_state, 1, PG_INT64_MAX);
		feeds[t->peer.nfeeds++] = *feed;
	}
	t->peer.feeds = feeds;
	return differ;
}

static void
mend(Tending *t)
{
	static const HtableTableChange scoping = {.run = set_scope};
	static TimestampTz announced = 0;
	bool		differ = mark_feeds(t) || !listed_peer(t, (rc_sink_peer) {0}).tells_identity;
	ListCell   *lc;

	if (differ)
		check_reachable(t);
	record_peer(t);
	/* a peer that somebody has removed stays away as long as nobody could answer it */
	if (differ || t->added != NULL)
		htable_worker_await_sink();
	if (differ || TimestampDifferenceExceeds(announced, GetCurrentTimestamp(), ANNOUNCE_AGAIN))
	{
		give_order(t, ORDER_ANNOUNCE);
		announced = GetCurrentTimestamp();
	}
	if (t->view.exists && !t->view.fits)
		give_order(t, ORDER_REMOVE);
	if (differ)
	{
		give_order(t, t->view.fits ? ORDER_UPDATE : ORDER_ADD);
		ereport(LOG, (errmsg("htable_fdw has %s peer \"%s\" of HBase", t->view.fits ? "updated" : "added", t->peer.id)));
	}
	foreach(lc, t->feeds)
	{
		Feed	   *feed = lfirst(lc);

		if (!feed->scoped)
			htable_master_change(t->connection, feed->feed.table, &scoping, &feed->feed.family);
	}
}

/* ---- gaps ---- */

/* As long as some of its changes do not come, a comparison would be in vain. */
static void
note_source(const Tending *t, HtableMirror *mirror)
{
	uint64		marks = 0;
	ListCell   *lc;

	foreach(lc, t->feeds)
	{
		const Feed *feed = lfirst(lc);

		if (!list_member_ptr(feed->mirrors, mirror))
			continue;
		marks += feed->feed.mark;
		if (feed->feed.mark == 0)
			mirror->warning = "HBase does not send its changes; that is mended when no mirror is being added";
	}
	if (mirror->warning == NULL)
		mirror->source = hash_combine64(marks, htable_regions_enabled_at(t->connection, mirror->table_name));
}

/* Says why the peer gets no changes; NULL means that it does. */
static char *
why_idle(const Tending *t)
{
	if (t->view.fits && !t->view.enabled)
		return psprintf("peer \"%s\" is disabled, and HBase keeps all logs for it. In HBase's shell say enable_peer '%s', or remove_peer.",
						t->peer.id, t->peer.id);
	if (t->view.overridden != NULL)
		return psprintf("HBase's master has overridden \"%s\" of peer \"%s\", so region servers may be unable to send their changes. "
						"Take it out of hbase.replication.peer.base.config, restart the masters, and in HBase's shell say remove_peer '%s'.",
						t->view.overridden, t->peer.id, t->peer.id);
	return NULL;
}

/* ---- for the others ---- */

const char *
htable_peer_id(List *mirrors)
{
	const HtablePeerRecord *record = htable_record_read();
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
	Tending		t = {.added = added};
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
	mend(&t);
	note_source(&t, added);
	if ((trouble = find_abandoned(&t)) != NULL)
		ereport(WARNING, (errmsg_internal("%s", trouble)));
}

bool
htable_peer_is_off_limits(void)
{
	return htable_trouble_get(HTABLE_TROUBLE_READ_ONLY) != NULL || htable_trouble_get(HTABLE_TROUBLE_TAKEN) != NULL;
}

List *
htable_peer_tend(List *mirrors, bool repairs, Oid *role)
{
	Tending		t = {.added = NULL};
	const char *taken;
	ListCell   *lc;

	connect_as_any(&t, linitial(mirrors), roles_of(mirrors));
	*role = t.role;
	inspect_peer(&t, mirrors);
	taken = why_taken(&t);
	if (taken == NULL && htable_trouble_get(HTABLE_TROUBLE_TAKEN) != NULL)
		htable_worker_need_checks(true);
	htable_trouble_set(HTABLE_TROUBLE_TAKEN, taken);
	if (htable_peer_is_off_limits())
	{
		htable_trouble_set(HTABLE_TROUBLE_DISABLED, NULL);
		htable_trouble_set(HTABLE_TROUBLE_ABANDONED, NULL);
		return NIL;
	}
	htable_trouble_set(HTABLE_TROUBLE_DISABLED, why_idle(&t));
	htable_trouble_set(HTABLE_TROUBLE_ABANDONED, find_abandoned(&t));
	if (repairs)
		mend(&t);
	foreach(lc, t.findings)
		note_source(&t, ((HtableFinding *) lfirst(lc))->mirror);
	return t.findings;
}

static char *
removal_failure(const HtablePeerRecord *record, const rc_error *err)
{
	return psprintf("could not remove peer \"%s\" from the HBase at %s (%s); remove_peer in its shell does, unless this server is a copy",
					record->id, record->options.quorum, htable_host_text(err->message));
}

char *
htable_peer_remove(void)
{
	HtablePeerRecord *record = htable_record_read();
	Tending		t = {.added = NULL};
	Request		listing = {&t, ORDER_LIST};
	const char *taken;
	rc_error	err;

	if (record == NULL)
		return NULL;
	t.connection = htable_session_hold(htable_session_open(htable_session_begin(GetUserId()), &record->options, (rc_config) {0}, ""));
	t.peer.id = record->id;
	if (htable_master_ask(t.connection, send_request, NULL, 0, &listing, &err) != RC_OK)
		return removal_failure(record, &err);
	htable_at_reset(CurrentMemoryContext, free_peers, t.peers);
	taken = why_taken(&t);
	if (taken == NULL && htable_is_read_only())
		return psprintf("peer \"%s\" stays in HBase while \"htable_fdw.read_only\" is on; on a copy of another server delete the file \"%s\"",
						record->id, HTABLE_PEER_FILE);

	/*
	 * Even if it is not listed: the master may still be adding it.  Its znodes go
	 * last, since a region server of HBase 3.0 ends itself over a peer that has none.
	 */
	if (taken == NULL && (!try_order(&t, ORDER_REMOVE, &err) || !try_order(&t, ORDER_WITHDRAW, &err)))
		return removal_failure(record, &err);
	htable_record_delete();
	htable_worker_wake(HTABLE_RECEIVER);
	if (taken != NULL)
		ereport(LOG, (errmsg("%s, so it stays in HBase", taken)));
	else
		ereport(LOG, (errmsg("htable_fdw has removed peer \"%s\" of HBase", record->id)));
	return NULL;
}
