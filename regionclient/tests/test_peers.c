/*
 * test_peers.c
 *		A peer is added anew when our own configuration has changed, and never because the
 *		master has overridden it.
 *
 * The fake master stores one peer.  Like HBase's master, it applies a base configuration to a new peer, and merges
 * the settings of an update into the existing settings.
 */
#include "scan_check.h"

#include "regionclient/wire/field.h"
#include "regionclient/peer.h"

#define CODEC_SETTING				"hbase.replication.rpc.codec"
#define COMPRESSOR_SETTING			"hbase.client.rpc.compressor"
#define AES_SETTING					"hbase.rpc.crypto.encryption.aes.enabled"
#define TLS_SETTING					"hbase.client.netty.tls.enabled"
#define AUTHENTICATION_SETTING		"hbase.security.authentication"
#define SERVER_PRINCIPAL_SETTING	"hbase.regionserver.kerberos.principal"
#define MASTER_PRINCIPAL_SETTING	"hbase.master.kerberos.principal"
#define REGISTRY_SETTING			"hbase.client.registry.impl"

/* Field numbers of the message ReplicationPeer. */
#define PEER_CLUSTER_KEY_FIELD		1
#define PEER_DATA_FIELD				3
#define PEER_CONFIGURATION_FIELD	4

#define MAX_SETTINGS	16

/* The name and value of a peer setting. A value of NULL removes the setting. */
typedef struct setting_pair
{
	const char *name;
	const char *value;
} setting_pair;

static const rc_feed feed = {"t", {(const uint8_t *) "f", 1}, 5};
static const rc_peer open_peer = {"p", {"pg1", 17020}, NULL, false, &feed, 1};
static const rc_peer secure_peer = {"p", {"pg1", 17020}, "pg/pg1@R", true, &feed, 1};

static fake_server server;
static rc_client *client;
static rc_admin *admin;
static rc_error err;

static struct
{
	setting_pair base;
	const char *rewritten_key;	/* replaces the peer's cluster key; if NULL, the key is only trimmed */
	bool		drops_notes;	/* store the peer as release 1.2 would have added it */
	char		key[128];
	char		names[MAX_SETTINGS][64];	/* names of the settings; empty for a free slot */
	char		values[MAX_SETTINGS][64];
	rc_buf		rest;			/* the peer's other fields */
}			master;

/* ----- the master ----- */

static void
copy_field(rc_bytes message, uint32_t number, char *to, size_t size)
{
	rc_bytes	found;

	rc_field_find_bytes(message, number, &found);
	snprintf(to, size, "%.*s", (int) found.len, found.len > 0 ? (const char *) found.data : "");
}

static void
set_setting(setting_pair p)
{
	int			place = 0;

	for (int i = 0; i < MAX_SETTINGS; i++)
		if (strcmp(master.names[i], p.name) == 0)
			master.names[i][0] = '\0';
	while (master.names[place][0] != '\0')
		place++;
	if (p.value == NULL)
		return;
	snprintf(master.names[place], sizeof(master.names[place]), "%s", p.name);
	snprintf(master.values[place], sizeof(master.values[place]), "%s", p.value);
}

static void
store_peer_field(const rc_field *f)
{
	char		name[64] = "";
	char		value[64] = "";

	if (f->number == PEER_DATA_FIELD || f->number == PEER_CONFIGURATION_FIELD)
	{
		copy_field(f->bytes, 1, name, sizeof(name));
		copy_field(f->bytes, 2, value, sizeof(value));
	}
	if (f->number == PEER_CONFIGURATION_FIELD)
		set_setting((setting_pair) {name, value});
	else if (f->type == RC_FIELD_VARINT)
		rc_field_put_varint(&master.rest, f->number, f->value);
	else if (f->number != PEER_CLUSTER_KEY_FIELD &&
			 !(master.drops_notes && (strcmp(name, "cluster") == 0 || strcmp(name, "security") == 0)))
		rc_field_put_bytes(&master.rest, f->number, f->bytes);
}

static void
store_peer_from_request(rc_bytes request, bool added)
{
	rc_bytes	config;
	rc_reader	r;
	rc_field	f;

	rc_field_find_bytes(request, 2, &config);
	copy_field(config, PEER_CLUSTER_KEY_FIELD, master.key, sizeof(master.key));
	if (added)
		memset(master.names, 0, sizeof(master.names));
	rc_buf_reset(&master.rest);
	rc_reader_init(&r, config);
	while (rc_field_next(&r, &f))
		store_peer_field(&f);
	if (added && master.base.name != NULL)
		set_setting(master.base);
}

static void
put_peer_list_response(rc_buf *out)
{
	const char *key = master.rewritten_key != NULL ? master.rewritten_key : master.key + strspn(master.key, " ");
	size_t		description = rc_field_begin(out, 1);
	size_t		config;

	rc_field_put_bytes(out, 1, rc_bytes_cstr("p"));
	rc_field_put_bytes(out, 2, rc_bytes_of("\x08\x00", 2));
	config = rc_field_begin(out, 3);
	rc_field_put_bytes(out, PEER_CLUSTER_KEY_FIELD, rc_bytes_cstr(key));
	for (int i = 0; i < MAX_SETTINGS; i++)
	{
		size_t		setting;

		if (master.names[i][0] == '\0')
			continue;
		setting = rc_field_begin(out, PEER_CONFIGURATION_FIELD);
		rc_field_put_bytes(out, 1, rc_bytes_cstr(master.names[i]));
		rc_field_put_bytes(out, 2, rc_bytes_cstr(master.values[i]));
		rc_field_end(out, setting);
	}
	rc_buf_put(out, master.rest.data, master.rest.len);
	rc_field_end(out, config);
	rc_field_end(out, description);
}

static bool
serve_peers(fake_server *unused, fake_request *request)
{
	bool		added = strcmp(request->method, "AddReplicationPeer") == 0;
	rc_buf		answer;

	(void) unused;
	if (strstr(request->method, "ReplicationPeer") == NULL)
		return false;
	fake_buf(&answer);
	if (added || strcmp(request->method, "UpdateReplicationPeerConfig") == 0)
	{
		store_peer_from_request(request->param, added);
		rc_field_put_varint(&answer, 1, 77);
	}
	else
		put_peer_list_response(&answer);
	fake_reply_bytes(request, rc_bytes_of(answer.data, answer.len));
	rc_buf_free(&answer);
	return true;
}

/* ----- the client ----- */

static void
connect_with_quorum(const char *quorum)
{
	if (client != NULL)
		rc_client_close(client);
	server.config.quorum = quorum;
	client = check_open(&server);
	if (rc_admin_open(client, 0, &admin, &err) != RC_OK)
		bail_out("rc_admin_open: %s", err.message);
}

static void
change_peer(rc_peer_change what, const rc_peer *peer)
{
	if (rc_admin_change_peer(admin, what, peer, &err) != RC_OK)
		bail_out("rc_admin_change_peer: %s", err.message);
}

static void
add_peer_with_base_setting(const rc_peer *peer, const char *name, const char *value)
{
	master.base = (setting_pair) {name, value};
	change_peer(RC_PEER_ADD, peer);
}

static rc_peers *
list_peers(void)
{
	rc_peers   *peers;

	if (rc_admin_list_peers(admin, &peers, &err) != RC_OK)
		bail_out("rc_admin_list_peers: %s", err.message);
	return peers;
}

/*
 * Returns whether the client's verdict on the peer is this: "fits", "unfit", or the name of the overridden item of
 * a peer that fits.
 */
static bool
peer_comparison_equals(const rc_peer *peer, const char *verdict)
{
	rc_peers   *peers = list_peers();
	rc_peer_comparison view = rc_peers_compare_with_desired(peers, peer);
	uint64_t	mark = rc_peers_mark_of_feed(peers, peer, &feed);

	rc_peers_free(peers);
	if (!view.fits)
		return view.overridden == NULL && strcmp(verdict, "unfit") == 0;
	return mark == feed.mark && strcmp(verdict, view.overridden != NULL ? view.overridden : "fits") == 0;
}

/* ----- tests ----- */

static void
test_settings_overridden_by_master(void)
{
	static const setting_pair harmless[] = {
		{"replication.source.maxretriesmultiplier", "60"}, {"replication.source.sleepforretries", NULL},
		{"hbase.replication.source.maxthreads", "10"}, {"hbase.ipc.max.request.size", "1000000"},
		{CODEC_SETTING, "org.apache.hadoop.hbase.codec.KeyValueCodecWithTags"}, {TLS_SETTING, "TRUE"},
		{"some.other.setting", "1"}
	};
	static const setting_pair harmful[] = {
		{CODEC_SETTING, "CellCodec"}, {CODEC_SETTING, NULL}, {COMPRESSOR_SETTING, "GzipCodec"},
		{AES_SETTING, "true"}, {TLS_SETTING, "false"}, {TLS_SETTING, NULL}, {AUTHENTICATION_SETTING, "simple"},
		{SERVER_PRINCIPAL_SETTING, "PG/pg1@R"}, {MASTER_PRINCIPAL_SETTING, "hbase/_HOST@R"}
	};

	for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++)
	{
		add_peer_with_base_setting(&secure_peer, harmless[i].name, harmless[i].value);
		ok(peer_comparison_equals(&secure_peer, "fits"), "a harmless override of %s is accepted", harmless[i].name);
	}
	for (size_t i = 0; i < sizeof(harmful) / sizeof(harmful[0]); i++)
	{
		add_peer_with_base_setting(&secure_peer, harmful[i].name, harmful[i].value);
		ok(peer_comparison_equals(&secure_peer, harmful[i].name), "the %s of %s is reported, and the peer still fits",
		   harmful[i].value != NULL ? "override" : "removal", harmful[i].name);
	}
	change_peer(RC_PEER_UPDATE, &secure_peer);
	ok(peer_comparison_equals(&secure_peer, MASTER_PRINCIPAL_SETTING), "an update does not hide an override");
	add_peer_with_base_setting(&open_peer, AES_SETTING, "true");
	ok(peer_comparison_equals(&open_peer, "fits"), "without Kerberos the setting of its encryption does not matter");
}

static void
test_changed_security_settings(void)
{
	rc_peer		changed = secure_peer;

	add_peer_with_base_setting(&open_peer, NULL, NULL);
	ok(peer_comparison_equals(&open_peer, "fits") && peer_comparison_equals(&secure_peer, "unfit"),
	   "a peer is unfit once we want security");
	add_peer_with_base_setting(&secure_peer, CODEC_SETTING, "CellCodec");
	changed.principal = "pg/pg2@R";
	ok(peer_comparison_equals(&changed, "unfit"), "... or another principal, also beside an override");
	changed = secure_peer;
	changed.tls = false;
	ok(peer_comparison_equals(&changed, "unfit"), "... or no TLS");
	add_peer_with_base_setting(&changed, TLS_SETTING, "true");
	ok(peer_comparison_equals(&changed, TLS_SETTING) && peer_comparison_equals(&secure_peer, "fits"),
	   "a peer is kept when we come to want what the master has set");
}

static void
test_peers_of_release_1_2(void)
{
	master.drops_notes = true;
	add_peer_with_base_setting(&secure_peer, REGISTRY_SETTING, "ZKConnectionRegistry");
	ok(peer_comparison_equals(&secure_peer, "fits"), "a peer of release 1.2 fits");
	ok(peer_comparison_equals(&open_peer, "unfit"), "... unless its security differs");
	set_setting((setting_pair) {CODEC_SETTING, "CellCodec"});
	ok(peer_comparison_equals(&secure_peer, CODEC_SETTING), "... and an override of its codec is reported");
	master.drops_notes = false;
	change_peer(RC_PEER_UPDATE, &secure_peer);
	set_setting((setting_pair) {CODEC_SETTING, "org.apache.hadoop.hbase.codec.KeyValueCodec"});
	set_setting((setting_pair) {TLS_SETTING, "false"});
	ok(peer_comparison_equals(&secure_peer, TLS_SETTING), "after an update, so is one of its security");
}

static void
test_cluster_key(void)
{
	rc_peers   *peers;

	connect_with_quorum(" zk1, zk2:2182 ");
	add_peer_with_base_setting(&open_peer, NULL, NULL);
	ok(peer_comparison_equals(&open_peer, "fits") && strcmp(master.key, "zk1:2181,zk2:2182:/htable_fdw/p") == 0,
	   "the cluster key has nothing that the master would trim");
	master.rewritten_key = "hbase+zk://zk1:2181,zk2:2182/htable_fdw/p";
	ok(peer_comparison_equals(&open_peer, "CLUSTER_KEY"),
	   "a key that the master has rewritten is reported, and the peer still fits");
	peers = list_peers();
	ok(rc_peers_find_non_sink_peer_of_feed(peers, &feed) == NULL,
	   "... and is not taken for the peer of another cluster");
	rc_peers_free(peers);
	master.rewritten_key = NULL;
	connect_with_quorum("zk3");
	ok(peer_comparison_equals(&open_peer, "unfit"), "a peer is unfit once we have another quorum");
}

static void
test_registry_class(void)
{
	fake_set_release(&server, FAKE_RELEASE(2, 2, 7));
	connect_with_quorum("zk1");
	add_peer_with_base_setting(&open_peer, REGISTRY_SETTING, "Other");
	ok(peer_comparison_equals(&open_peer, "fits"),
	   "before HBase 2.3 a registry that the master has set does not make a peer unfit");
	master.drops_notes = true;
	add_peer_with_base_setting(&open_peer, REGISTRY_SETTING, "ZKConnectionRegistry");
	ok(peer_comparison_equals(&open_peer, "unfit"), "... but that of release 1.2 does");
}

int
main(void)
{
	fake_start(&server, 10, 1);
	server.hook = serve_peers;
	fake_buf(&master.rest);
	connect_with_quorum("zk1");
	test_settings_overridden_by_master();
	test_changed_security_settings();
	test_peers_of_release_1_2();
	test_cluster_key();
	test_registry_class();
	rc_client_close(client);
	rc_buf_free(&master.rest);
	fake_stop(&server);
	return tap_done();
}
