/*
 * mirror_peer.c
 *		HBase's side of mirrors: one peer that gets the changes of all their column families.
 *
 * Nothing is remembered here of what was done: each time the peer and the families' scopes
 * are compared with what the mirrors need.  A family whose changes may have been missed gets
 * a new mark in the peer before it is mended.  Mirrors see that, and compare all rows.  So
 * no crash on the way hides a gap.
 */
#include "mirror.h"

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

/* Log files that a region server may have in store without a warning: 2.5 GB by HBase's defaults. */
#define MANY_LOGS			20

#define BYTES(text)			((rc_bytes) {(const uint8_t *) (text), strlen(text)})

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
	rc_backlog	backlog;
	List	   *feeds;
} Tending;

/* ---- questions and orders ---- */

typedef enum Order
{
	ORDER_LIST, ORDER_BACKLOG, ORDER_ADD, ORDER_UPDATE, ORDER_REMOVE, ORDER_ANNOUNCE, ORDER_WITHDRAW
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
	if (order == ORDER_BACKLOG)
		return rc_admin_peer_backlog(admin, t->peer.id, &t->backlog, err);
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
	bool		hurries = t->added == NULL && (order == ORDER_LIST || order == ORDER_BACKLOG);

	if (order == ORDER_REMOVE)
		return remove_peer(t, err);
	return htable_master_ask(t->connection, send_request, NULL, hurries ? MASTER_PATIENCE : 0, &request, err) == RC_OK;
}

static void
give_order(Tending *t, Order order)
{
	rc_error	err;

	if (try_order(t, order, &err))
		return;
	if (err.status == RC_ACCESS_DENIED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied by HBase for peers of its replication"),
				 errdetail("User \"%s\" needs the global permission ADMIN.", htable_session_user(t->connection))));
	htable_host_raise(&err, htable_session_server_name(t->connection), "");
}

static rc_status
set_scope(rc_admin *admin, rc_bytes table, void *family, rc_stage *stage, rc_error *err)
{
	rc_attribute scope = {BYTES("REPLICATION_SCOPE"), BYTES("1")};
	rc_family_spec spec = {.name = *(rc_bytes *) family,.attributes = &scope,.nattributes = 1};

	return rc_admin_change_family(admin, table, RC_FAMILY_ALTER, &spec, stage, err);
}

/* ---- what the mirrors need ---- */

static bool
is_scoped(const rc_family_desc *family)
{
	for (size_t i = 0; i < family->nattributes; i++)
		if (rc_bytes_equal(family->attributes[i].name, BYTES("REPLICATION_SCOPE")))
			return rc_bytes_equal(family->attributes[i].value, BYTES("1"));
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
				 errhint("Exclude the table from that peer, or say \"force => true\".")));
}

static void
free_description(void *desc)
{
	rc_table_desc_free(desc);
}

static void
want_table(Tending *t, HtableMirror *mirror)
{
	const HtableMapping *mapping;
	rc_table_desc *desc;
	rc_error	err;

	LockRelationOid(mirror->foreign, AccessShareLock);
	mirror->warning = NULL;
	mapping = htable_mirror_is_whole(mirror) ? htable_mapping_try(mirror->foreign) : NULL;
	if (mapping == NULL)
		return;
	mirror->table_name = mapping->table_name;
	desc = htable_master_try_describe(t->connection, mirror->table_name, 0, &err);
	if (desc == NULL && (mirror == t->added || (err.status != RC_TABLE_MISSING && err.status != RC_ACCESS_DENIED)))
		htable_host_raise(&err, htable_session_server_name(t->connection), mirror->table_name);
	if (desc == NULL)
	{
		mirror->warning = htable_host_text(psprintf("HBase table \"%s\" %s", mirror->table_name,
													err.status == RC_TABLE_MISSING ? "does not exist" : "may not be described"));
		return;
	}
	htable_mirror_at_reset(free_description, desc);
	for (size_t i = 0; i < desc->nfamilies; i++)
		if (htable_mapping_reads_family(mapping, desc->families[i].name))
			want_family(t, mirror, &desc->families[i]);
}

/* Under the first of their creators who can still connect. */
static Tending
connect_for(List *mirrors)
{
	const HtableMirror *first = linitial(mirrors);
	Oid			serverid = GetForeignServerIdByRelId(first->foreign);
	ListCell   *lc;

	foreach(lc, mirrors)
	{
		Oid			role = ((const HtableMirror *) lfirst(lc))->creator;

		if (SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(role)) && htable_session_can_connect(serverid, role))
			return (Tending) {.connection = htable_mirror_hold(htable_session_acquire(serverid, role)),.peer.id = first->peer};
	}
	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_OBJECT),
			 errmsg("no role that has begun a mirror has a user mapping for server \"%s\"", GetForeignServer(serverid)->servername),
			 errhint("Create one, or end a mirror and begin it again.")));
}

static void
free_peers(void *peers)
{
	rc_peers_free(peers);
}

static void
survey(Tending *t, List *mirrors)
{
	const HtableServerOptions *options = htable_session_options(t->connection);
	rc_sink_config sink = htable_mirror_sink(options);
	ListCell   *lc;

	if (options->quorum == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("mirrors need the option \"quorum\" of foreign server \"%s\"", options->server_name),
				 errdetail("Region servers find their peers through ZooKeeper.")));
	t->peer.sink = htable_mirror_address();
	t->peer.principal = sink.principal;
	t->peer.tls = sink.tls_cert != NULL;
	give_order(t, ORDER_LIST);
	htable_mirror_at_reset(free_peers, t->peers);
	t->view = rc_peers_view(t->peers, &t->peer);
	foreach(lc, mirrors)
		want_table(t, lfirst(lc));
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
	bool		differ = mark_feeds(t);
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

static void
take_time(void *time, int place, const rc_row *row)
{
	*(uint64 *) time = row->cells[0].timestamp;
}

/* When a table was last enabled: TRUNCATE and the restoring of a snapshot end so, and log no rows. */
static uint64
enabled_at(const Tending *t, const char *table_name)
{
	rc_bytes	family = BYTES("table");
	rc_bytes	key = BYTES(table_name);
	rc_scanner_stats stats = {0};
	uint64		time = 0;
	HtableGet	get = {
		.connection = t->connection,.table_name = "hbase:meta",.families = &family,.nfamilies = 1,.keys = &key,.nkeys = 1,
		.cache_blocks = true,.options = &htable_session_options(t->connection)->tables,.take = take_time,.ctx = &time
	};

	htable_rows_get(&get, &stats);
	return time;
}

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
		mirror->source = hash_combine64(marks, enabled_at(t, mirror->table_name));
}

static void
check_enabled(const Tending *t)
{
	if (t->view.fits && !t->view.enabled)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("peer \"%s\" is disabled, and HBase keeps all logs for it", t->peer.id),
				 errhint("In HBase's shell say enable_peer '%s', or remove_peer.", t->peer.id)));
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
	Tending		t = connect_for(list_make1(added));

	t.added = added;
	survey(&t, lappend(list_copy(mirrors), added));
	check_enabled(&t);
	mend(&t);
	note_source(&t, added);
}

void
htable_peer_tend(List *mirrors, bool mends)
{
	Tending		t = connect_for(mirrors);
	ListCell   *lc;

	survey(&t, mirrors);
	if (mends)
		mend(&t);
	check_enabled(&t);
	foreach(lc, mirrors)
		note_source(&t, lfirst(lc));
}

char *
htable_peer_backlog(List *mirrors)
{
	Tending		t = connect_for(mirrors);
	rc_server_name address = htable_mirror_address();

	give_order(&t, ORDER_BACKLOG);
	if (t.backlog.age / 1000 < htable_mirror_warn_after && t.backlog.logs < MANY_LOGS)
		return NULL;
	return psprintf("HBase keeps its logs: a region server has changes of " UINT64_FORMAT " s ago still to send (log files: " UINT64_FORMAT
					"). Check that it reaches %s:%u. In HBase's shell remove_peer '%s' frees them.",
					(uint64) t.backlog.age / 1000, (uint64) t.backlog.logs, address.host, address.port, t.peer.id);
}

char *
htable_peer_remove(void)
{
	HtablePeerRecord *record = htable_record_read();
	Tending		t = {.added = NULL};
	rc_error	err;

	if (record == NULL)
		return NULL;
	t.connection = htable_mirror_hold(htable_session_acquire_alone(&record->options));
	t.peer.id = record->id;

	/*
	 * Without a look whether it is there: the master may still be adding it.  Its znodes go
	 * last, since a region server of HBase 3.0 ends itself over a peer that has none.
	 */
	if (!try_order(&t, ORDER_REMOVE, &err) || !try_order(&t, ORDER_WITHDRAW, &err))
		return psprintf("could not remove peer \"%s\" from the HBase at %s (%s); remove_peer in its shell does",
						record->id, record->options.quorum, htable_host_text(err.message));
	htable_record_delete();
	htable_worker_wake(HTABLE_RECEIVER);
	ereport(LOG, (errmsg("htable_fdw has removed peer \"%s\" of HBase", record->id)));
	return NULL;
}
