/*
 * peers.c
 *		Lists HBase's replication peers, and maintains the peer of a sink.
 *
 * To HBase a peer is another cluster, of which it needs only an id and the names of the region servers.  It reads
 * them from znodes; HBase 3.0.0 asks the master that a znode names.  Our znodes are in the cluster's own ZooKeeper,
 * and name the sink as both master and region server.  The sink's address and the marks of feeds are stored as
 * "notes": key-value pairs in the peer's `data`.
 *
 * The master overrides a peer's settings with hbase.replication.peer.base.config when the peer is added, and at each
 * master start.  Adding the peer again would not help.  So further notes record the settings that we requested, to
 * distinguish an override from a change of our own configuration.  Peers added by release 1.2 lack these notes until
 * they are updated.
 * Upstream: ReplicationPeerManager, ReplicationPeerConfig, HBaseReplicationEndpoint.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "admin.h"
#include "regionclient/cluster/client.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/peer_master.h"
#include "regionclient/wire/replication.h"
#include "regionclient/wire/tablename.h"
#include "regionclient/peer.h"

/* Field numbers of ReplicationPeer and TableCF.  Name-value pairs use fields 1 and 2. */
#define PEER_CLUSTER_KEY_FIELD		1
#define PEER_DATA_FIELD				3
#define PEER_CONFIGURATION_FIELD	4
#define PEER_TABLE_CFS_FIELD		5
#define PEER_REPLICATE_ALL_FIELD	8
#define TABLE_CF_NAME_FIELD			1
#define TABLE_CF_FAMILY_FIELD		2

/*
 * Wait after adding or updating a peer on older releases, since nothing signals that region servers have started it.
 * In HBase 2.0 they are notified through ZooKeeper only after the master has responded.  In 2.4.0 to 2.4.12 they
 * abort if the next change interrupts the start (ReplicationSource.initialize).
 */
#define PAUSE_AFTER_PEER_START_MS	2000

/* Buffer size for the key or value of a peer data entry: a table with a family, or an address. */
#define PEER_DATA_BUFFER_SIZE	1024
#define PEER_DATA_KEY_SINK		"sink"
#define PEER_DATA_KEY_CLUSTER	"cluster"
#define PEER_DATA_KEY_SECURITY	"security"

/*
 * Key of the entry that says the sink reports its identity.  The value names the sink, because the entry survives an
 * update by an earlier release.
 */
#define PEER_DATA_KEY_IDENTIFYING_SINK	"identifies"

/* Name of the cluster key in the HBase shell. */
#define CLUSTER_KEY_NAME	"CLUSTER_KEY"

/*
 * Setting that selects the connection registry.  Without it HBase finds a peer through ZooKeeper
 * (HBaseConfiguration.createClusterConf).  Peers added by release 1.2 have it, with a class that HBase before 2.3
 * lacks.
 */
#define REGISTRY_SETTING	"hbase.client.registry.impl"

typedef Htable__Wire__ReplicationPeer peer_config;
typedef Htable__Wire__ReplicationPeerDescription peer_desc;

struct rc_peers
{
	rc_client  *client;
	Htable__Wire__ListReplicationPeersResponse *list;
	bool		has_registry_class;
	rc_buf		cluster;		/* prefix of every sink's cluster key */
};

/* ----- the configuration of a sink's peer ----- */

typedef enum peer_setting_kind
{
	SETTING_TUNING,				/* The sink works with any value. */
	SETTING_FIXED,				/* The sink needs this value, which all our peers are added with. */
	SETTING_SECURITY			/* The sink needs this value, which follows from the rc_peer. */
} peer_setting_kind;

typedef struct peer_setting
{
	peer_setting_kind kind;
	const char *name;
	const char *value;			/* NULL leaves the cluster's own value in effect */
	const char *alternative;	/* another value that the sink accepts, or NULL */
	bool		ignores_case;	/* HBase reads the value without regard to case. */
} peer_setting;

/*
 * Gets the n-th peer setting, which overrides hbase-site.xml for connections to the sink.  Returns false past the
 * last.
 */
static bool
get_nth_peer_setting(const rc_peer *peer, size_t n, peer_setting *found)
{
	bool		kerberos = peer->principal != NULL;
	const peer_setting all[] = {
		{SETTING_FIXED, "hbase.replication.rpc.codec", RC_REPLICATION_CODEC, RC_REPLICATION_CODEC "WithTags", false},
		{SETTING_FIXED, "hbase.client.rpc.compressor", "", NULL, false},
		/* HBase uses this encryption only after a Kerberos login. */
		{kerberos ? SETTING_FIXED : SETTING_TUNING, "hbase.rpc.crypto.encryption.aes.enabled", "false", NULL, true},
		/* the sink keeps one call from each region server in memory */
		{SETTING_TUNING, "hbase.ipc.max.request.size", "8388608", NULL, false},
		{SETTING_TUNING, "hbase.replication.source.maxthreads", "1", NULL, false},
		/* otherwise a restarted sink would wait five minutes for the next attempt */
		{SETTING_TUNING, "replication.source.sleepforretries", "1000", NULL, false},
		{SETTING_TUNING, "replication.source.maxretriesmultiplier", "3", NULL, false},
		{SETTING_SECURITY, "hbase.client.netty.tls.enabled", peer->tls ? "true" : "false", NULL, true},
		{SETTING_SECURITY, "hbase.security.authentication", kerberos ? "kerberos" : "simple", NULL, true},
		/* The sink is both region server and master. */
		{SETTING_SECURITY, "hbase.regionserver.kerberos.principal", peer->principal, NULL, false},
		{SETTING_SECURITY, "hbase.master.kerberos.principal", peer->principal, NULL, false},
	};

	if (n >= sizeof(all) / sizeof(all[0]))
		return false;
	*found = all[n];
	return true;
}

/*
 * Appends the cluster key prefix "host:port,host:port:/htable_fdw/".  rc_client_open has given every host an explicit
 * port, or HBase would use the last host's.
 */
static void
put_cluster_key_prefix(rc_buf *out, const char *quorum)
{
	const char *members = quorum != NULL ? quorum : ":2181";

	rc_buf_put(out, members, strlen(members));
	rc_buf_put(out, ":" RC_PEER_PARENT_ZNODE, strlen(":" RC_PEER_PARENT_ZNODE));
}

static const char *
format_peer_data_key_of_family(const rc_feed *feed, char *out)
{
	snprintf(out, PEER_DATA_BUFFER_SIZE, "%s %.*s", feed->table, RC_TEXT(feed->family));
	return out;
}

/* Formats the sink's name like that of a region server: host, port and start code. */
static const char *
format_sink_name(const rc_peer *peer, char *out)
{
	snprintf(out, PEER_DATA_BUFFER_SIZE, "%s,%u,%d", peer->sink.host, peer->sink.port, RC_PEER_START_CODE);
	return out;
}

static const char *
format_tls_and_principal(const rc_peer *peer, char *out)
{
	snprintf(out, PEER_DATA_BUFFER_SIZE, "tls=%s principal=%s", peer->tls ? "on" : "off",
			 peer->principal != NULL ? peer->principal : "");
	return out;
}

static void
put_cluster_key(rc_buf *out, uint32_t number, const char *quorum, const rc_peer *peer)
{
	size_t		begin = rc_field_begin(out, number);

	put_cluster_key_prefix(out, quorum);
	rc_buf_put(out, peer->id, strlen(peer->id));
	rc_field_end(out, begin);
}

static void
put_name_value_pair(rc_buf *out, uint32_t number, const char *name, const char *value)
{
	rc_field_put_pair(out, number, rc_bytes_cstr(name), rc_bytes_cstr(value));
}

static void
put_replicated_tables(rc_buf *out, const rc_peer *peer)
{
	for (size_t i = 0; i < peer->nfeeds;)
	{
		const char *table = peer->feeds[i].table;
		size_t		whole = rc_field_begin(out, PEER_TABLE_CFS_FIELD);

		rc_table_name_put(out, TABLE_CF_NAME_FIELD, rc_bytes_cstr(table));
		for (; i < peer->nfeeds && strcmp(peer->feeds[i].table, table) == 0; i++)
			rc_field_put_bytes(out, TABLE_CF_FAMILY_FIELD, peer->feeds[i].family);
		rc_field_end(out, whole);
	}
}

static void
put_peer_data_entries(rc_buf *out, const char *quorum, const rc_peer *peer)
{
	size_t		begin = rc_field_begin(out, PEER_DATA_FIELD);
	char		name[PEER_DATA_BUFFER_SIZE];
	char		value[PEER_DATA_BUFFER_SIZE];

	rc_field_put_bytes(out, 1, rc_bytes_cstr(PEER_DATA_KEY_CLUSTER));
	put_cluster_key(out, 2, quorum, peer);
	rc_field_end(out, begin);
	put_name_value_pair(out, PEER_DATA_FIELD, PEER_DATA_KEY_SECURITY, format_tls_and_principal(peer, value));
	put_name_value_pair(out, PEER_DATA_FIELD, PEER_DATA_KEY_SINK, format_sink_name(peer, value));
	put_name_value_pair(out, PEER_DATA_FIELD, PEER_DATA_KEY_IDENTIFYING_SINK, format_sink_name(peer, value));
	for (size_t i = 0; i < peer->nfeeds; i++)
	{
		snprintf(value, sizeof(value), "%" PRIu64, peer->feeds[i].mark);
		put_name_value_pair(out, PEER_DATA_FIELD, format_peer_data_key_of_family(&peer->feeds[i], name), value);
	}
}

/*
 * Appends the peer's configuration.  An update sends no settings, so the master keeps the existing ones.  Ours would
 * replace an override in the master's list, hiding it while region servers still obey it.
 */
static void
put_peer_config(rc_buf *out, const char *quorum, const rc_peer *peer, rc_peer_change change)
{
	peer_setting s;

	put_cluster_key(out, PEER_CLUSTER_KEY_FIELD, quorum, peer);
	put_peer_data_entries(out, quorum, peer);
	for (size_t i = 0; change == RC_PEER_ADD && get_nth_peer_setting(peer, i, &s); i++)
		if (s.value != NULL)
			put_name_value_pair(out, PEER_CONFIGURATION_FIELD, s.name, s.value);
	put_replicated_tables(out, peer);
	rc_field_put_varint(out, PEER_REPLICATE_ALL_FIELD, false);
}

/* ----- the list ----- */

static rc_status
parse_peer_list(rc_admin *admin, rc_peers *peers, rc_error *err)
{
	ProtobufCAllocator allocator = rc_protobuf_allocator(&admin->client->host);
	rc_bytes	message = admin->call->response.message;

	if (peers == NULL)
		return rc_no_memory(err);
	peers->client = admin->client;
	peers->has_registry_class = rc_capabilities_have(&admin->can, RC_CAN_REGISTRY_CLASS);
	rc_buf_init(&peers->cluster, &admin->client->host);
	put_cluster_key_prefix(&peers->cluster, admin->client->config.quorum);
	if (peers->cluster.failed)
		return rc_no_memory(err);
	peers->list = htable__wire__list_replication_peers_response__unpack(&allocator, message.len, message.data);
	if (peers->list == NULL)
		return rc_error_set(err, RC_PROTOCOL, "malformed answer about peers");
	return RC_OK;
}

rc_status
rc_admin_list_peers(rc_admin *admin, rc_peers **peers, rc_error *err)
{
	Htable__Wire__ListReplicationPeersRequest request = HTABLE__WIRE__LIST_REPLICATION_PEERS_REQUEST__INIT;
	rc_question q = {.method = "ListReplicationPeers",.param = &request.base,.checks_version = true};
	rc_peers   *new;
	rc_status	status;

	*peers = NULL;
	rc_admin_begin(admin, ADMIN_PEERS);
	status = rc_admin_ask(admin, &q, err);
	if (status != RC_OK)
		return rc_admin_unanswered(admin, status);
	new = rc_client_alloc(admin->client, sizeof(rc_peers));
	status = parse_peer_list(admin, new, err);
	if (status == RC_OK)
		*peers = new;
	else
		rc_peers_free(new);
	return rc_admin_answered(admin, status, ADMIN_IDLE, err);
}

void
rc_peers_free(rc_peers *peers)
{
	ProtobufCAllocator allocator;

	if (peers == NULL)
		return;
	allocator = rc_protobuf_allocator(&peers->client->host);
	htable__wire__list_replication_peers_response__free_unpacked(peers->list, &allocator);
	rc_buf_free(&peers->cluster);
	rc_client_free(peers->client, peers);
}

static const peer_desc *
find_peer(const rc_peers *peers, const char *id)
{
	for (size_t i = 0; i < peers->list->n_peer_desc; i++)
		if (strcmp(peers->list->peer_desc[i]->id, id) == 0)
			return peers->list->peer_desc[i];
	return NULL;
}

/* Returns the value of the pair with this name, or "" if there is none. */
static const char *
find_pair_value(Htable__Wire__NameStringPair *const *pairs, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(pairs[i]->name, name) == 0)
			return pairs[i]->value;
	return "";
}

static bool
is_name_in_array(ProtobufCBinaryData name, const ProtobufCBinaryData *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (rc_bytes_equal(rc_bytes_of(name.data, name.len), rc_bytes_of(names[i].data, names[i].len)))
			return true;
	return false;
}

static bool
is_family_in_table_cfs(const Htable__Wire__TableName *name, rc_bytes family,
					   Htable__Wire__TableCF *const *tables, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (is_name_in_array(name->namespace_, &tables[i]->table_name->namespace_, 1) &&
			is_name_in_array(name->qualifier, &tables[i]->table_name->qualifier, 1))
			return tables[i]->n_families == 0 ||
				is_name_in_array(rc_binary_data(family), tables[i]->families, tables[i]->n_families);
	return false;
}

/* Returns whether a peer with this configuration replicates the feed's table and family. */
static bool
peer_replicates_family(const peer_config *config, const rc_feed *feed)
{
	Htable__Wire__TableName name;

	rc_table_name_set(&name, rc_bytes_cstr(feed->table));
	if (config->replicate_all)
		return !is_name_in_array(name.namespace_, config->exclude_namespaces, config->n_exclude_namespaces) &&
			!is_family_in_table_cfs(&name, feed->family, config->exclude_table_cfs, config->n_exclude_table_cfs);
	return is_name_in_array(name.namespace_, config->namespaces, config->n_namespaces) ||
		is_family_in_table_cfs(&name, feed->family, config->table_cfs, config->n_table_cfs);
}

static const char *
find_peer_data_value(const peer_config *config, const char *name)
{
	return find_pair_value(config->data, config->n_data, name);
}

static const char *
find_peer_setting(const peer_config *config, const char *name)
{
	return find_pair_value(config->configuration, config->n_configuration, name);
}

static bool
is_expected_cluster_key(const rc_peers *peers, const rc_peer *peer, const char *key)
{
	return key != NULL && strncmp(key, (const char *) peers->cluster.data, peers->cluster.len) == 0 &&
		strcmp(key + peers->cluster.len, peer->id) == 0;
}

static bool
sink_accepts_setting_value(const peer_setting *s, const char *value)
{
	if (s->kind == SETTING_TUNING || s->value == NULL)
		return true;
	if (s->alternative != NULL && strcmp(value, s->alternative) == 0)
		return true;
	if (s->ignores_case)
		return strcasecmp(value, s->value) == 0;
	return strcmp(value, s->value) == 0;
}

/*
 * Returns whether the existing peer is equivalent to one that would be added now.  If a setting was requested
 * correctly but the master has overridden it, *overridden names the first such setting.
 */
static bool
is_peer_config_up_to_date(const rc_peers *peers, const rc_peer *peer, const peer_config *config,
						  const char **overridden)
{
	const char *noted = find_peer_data_value(config, PEER_DATA_KEY_SECURITY);
	char		security[PEER_DATA_BUFFER_SIZE];
	peer_setting s;

	if (!peers->has_registry_class && noted[0] == '\0' && find_peer_setting(config, REGISTRY_SETTING)[0] != '\0')
		return false;
	if (!is_expected_cluster_key(peers, peer, config->clusterkey))
	{
		if (!is_expected_cluster_key(peers, peer, find_peer_data_value(config, PEER_DATA_KEY_CLUSTER)))
			return false;
		*overridden = CLUSTER_KEY_NAME;
	}
	for (size_t i = 0; get_nth_peer_setting(peer, i, &s); i++)
	{
		if (sink_accepts_setting_value(&s, find_peer_setting(config, s.name)))
			continue;
		if (s.kind == SETTING_SECURITY && strcmp(noted, format_tls_and_principal(peer, security)) != 0)
			return false;
		if (*overridden == NULL)
			*overridden = s.name;
	}
	return true;
}

rc_peer_comparison
rc_peers_compare_with_desired(const rc_peers *peers, const rc_peer *peer)
{
	const peer_desc *desc = find_peer(peers, peer->id);
	rc_peer_comparison view = {.exists = desc != NULL};
	const char *overridden = NULL;

	if (desc == NULL)
		return view;
	view.enabled = !desc->state->disabled;
	view.fits = is_peer_config_up_to_date(peers, peer, desc->config, &overridden);
	view.overridden = view.fits ? overridden : NULL;
	for (size_t i = 0; i < desc->config->n_table_cfs; i++)
		view.nfeeds += desc->config->table_cfs[i]->n_families;
	return view;
}

uint64_t
rc_peers_mark_of_feed(const rc_peers *peers, const rc_peer *peer, const rc_feed *feed)
{
	const peer_desc *desc = find_peer(peers, peer->id);
	char		note[PEER_DATA_BUFFER_SIZE];

	if (desc == NULL || !peer_replicates_family(desc->config, feed) ||
		strcmp(find_peer_data_value(desc->config, PEER_DATA_KEY_SINK), format_sink_name(peer, note)) != 0)
		return 0;
	return strtoull(find_peer_data_value(desc->config, format_peer_data_key_of_family(feed, note)), NULL, 10);
}

static bool
is_config_of_sink_peer(const peer_config *config)
{
	return (config->clusterkey != NULL && strstr(config->clusterkey, ":" RC_PEER_PARENT_ZNODE) != NULL) ||
		strstr(find_peer_data_value(config, PEER_DATA_KEY_CLUSTER), ":" RC_PEER_PARENT_ZNODE) != NULL;
}

const char *
rc_peers_find_non_sink_peer_of_feed(const rc_peers *peers, const rc_feed *feed)
{
	for (size_t i = 0; i < peers->list->n_peer_desc; i++)
	{
		const peer_desc *desc = peers->list->peer_desc[i];

		if (peer_replicates_family(desc->config, feed) && !is_config_of_sink_peer(desc->config))
			return desc->id;
	}
	return NULL;
}

const char *
rc_peers_find_peer_of_feed(const rc_peers *peers, const rc_feed *feed, const char *except)
{
	for (size_t i = 0; i < peers->list->n_peer_desc; i++)
	{
		const peer_desc *desc = peers->list->peer_desc[i];

		if (peer_replicates_family(desc->config, feed) && (except == NULL || strcmp(desc->id, except) != 0))
			return desc->id;
	}
	return NULL;
}

bool
rc_peers_peer_receives_feed(const rc_peers *peers, const char *id, const rc_feed *feed)
{
	const peer_desc *desc = find_peer(peers, id);

	return desc != NULL && peer_replicates_family(desc->config, feed);
}

bool
rc_peers_next_sink(const rc_peers *peers, size_t *cursor, rc_sink_peer *found)
{
	while (*cursor < peers->list->n_peer_desc)
	{
		const peer_desc *desc = peers->list->peer_desc[(*cursor)++];
		const char *note = find_peer_data_value(desc->config, PEER_DATA_KEY_SINK);
		size_t		len = strcspn(note, ",");

		if (!is_config_of_sink_peer(desc->config) || note[len] != ',' || len >= sizeof(found->sink.host))
			continue;
		*found = (rc_sink_peer) {.id = desc->id,.sink = {.port = (uint16_t) strtoul(note + len + 1, NULL, 10)}};
		memcpy(found->sink.host, note, len);
		found->tells_identity = strcmp(find_peer_data_value(desc->config, PEER_DATA_KEY_IDENTIFYING_SINK), note) == 0;
		return true;
	}
	return false;
}

/* ----- changing peers ----- */

static rc_status
request_peer_change(rc_admin *admin, rc_peer_change change, const rc_peer *peer, rc_error *err)
{
	static const char *const methods[] = {"AddReplicationPeer", "UpdateReplicationPeerConfig", "RemoveReplicationPeer"};
	Htable__Wire__PeerRequest request = HTABLE__WIRE__PEER_REQUEST__INIT;
	Htable__Wire__ReplicationState enabled = HTABLE__WIRE__REPLICATION_STATE__INIT;
	rc_question q = {.method = methods[change],.param = &request.base,.has_no_procedure_in_2_0 = true};

	rc_admin_begin(admin, ADMIN_CHANGE);
	rc_buf_reset(&admin->built);
	request.peer_id = (char *) peer->id;
	request.has_peer_config = change != RC_PEER_REMOVE;
	if (request.has_peer_config)
		put_peer_config(&admin->built, admin->client->config.quorum, peer, change);
	if (admin->built.failed)
		return rc_admin_unanswered(admin, rc_no_memory(err));
	request.peer_config = rc_binary_data(rc_bytes_of(admin->built.data, admin->built.len));
	request.peer_state = change == RC_PEER_ADD ? &enabled : NULL;
	return rc_admin_run(admin, &q, err);
}

rc_status
rc_admin_change_peer(rc_admin *admin, rc_peer_change change, const rc_peer *peer, rc_error *err)
{
	if (admin->phase != ADMIN_PEER_STARTING)
	{
		rc_status	status = request_peer_change(admin, change, peer, err);

		if (status != RC_OK || change == RC_PEER_REMOVE ||
			rc_capabilities_have(&admin->can, RC_CAN_STOP_STARTING_PEERS))
			return status;
		admin->phase = ADMIN_PEER_STARTING;
		admin->ask_at = rc_client_now(admin->client) + PAUSE_AFTER_PEER_START_MS;
	}
	return rc_admin_unanswered(admin, rc_admin_keep_pause(admin, err));
}

static void
end_peer_znode_update(rc_admin *admin)
{
	rc_helper_free(&admin->quorum);
	admin->abandon = NULL;
}

rc_status
rc_admin_update_peer_znodes(rc_admin *admin, const rc_peer *peer, bool should_exist, rc_error *err)
{
	char		parent[PEER_DATA_BUFFER_SIZE];
	char		sink[PEER_DATA_BUFFER_SIZE];
	rc_status	status = RC_OK;

	if (admin->client->config.quorum == NULL)
		return rc_error_set(err, RC_INVALID, "a peer needs ZooKeeper");
	if (admin->abandon != end_peer_znode_update)
	{
		rc_quorum_init(&admin->quorum, admin->client);
		admin->abandon = end_peer_znode_update;
		snprintf(parent, sizeof(parent), RC_PEER_PARENT_ZNODE "%s", peer->id);
		status = rc_quorum_announce(&admin->quorum, parent, should_exist ? format_sink_name(peer, sink) : "", err);
	}
	while (status == RC_OK && (status = rc_quorum_poll(&admin->quorum, NULL, err)) == RC_AGAIN)
	{
		status = rc_client_wait(admin->client, err);
		rc_helper_tick(&admin->quorum, rc_client_now(admin->client));
	}
	if (status != RC_INTERRUPTED)
		end_peer_znode_update(admin);
	return status;
}
