/*
 * quorum_run.c
 *		Runs htable_quorum and reads what it found in ZooKeeper.
 *
 * The program prints lines
 *
 *		<znode> <hex of its contents>
 *		...
 *		end
 * or
 *		error <kind> <text>
 *		end
 *
 * Upstream of the formats: ZKMetadata, ProtobufUtil (PBUF magic), MetaTableLocator.
 */
#include "quorum_run.h"

#include <stdio.h>
#include <string.h>

#include "regionclient/wire/field.h"

/* All the output there can be: znodes of a few hundred bytes, in hex. */
#define MAX_OUTPUT		((size_t) 16 * 1024)

/* Time (ms) beyond its own time-out until the program counts as stuck. */
#define GRACE			1000

/* ZKMetadata.MAGIC */
#define ENVELOPE_MAGIC	0xFF

/* ----- znodes ----- */

/* Takes the envelope and the magic off; false when either is cut.  Empty: nothing there yet. */
static bool
unwrap(rc_bytes *znode, bool *empty)
{
	rc_reader	r;

	rc_reader_init(&r, *znode);
	if (znode->len > 0 && znode->data[0] == ENVELOPE_MAGIC)
	{
		rc_reader_u8(&r);
		rc_reader_bytes(&r, rc_reader_u32(&r));
	}
	*empty = !r.failed && rc_reader_left(&r) == 0;
	if (*empty)
		return true;
	if (!rc_reader_skip_if_next(&r, "PBUF"))
		return false;
	*znode = rc_bytes_of(r.at, rc_reader_left(&r));
	return true;
}

/*
 * The server that a znode names: MetaRegionServer and Master are alike.  An
 * empty znode is RC_NO_HBASE.
 */
static rc_status
parse_znode(const char *which, rc_bytes znode, rc_server_name *server, rc_error *err)
{
	rc_bytes	name;
	bool		empty;

	if (!unwrap(&znode, &empty))
		return rc_error_set(err, RC_BAD_REGION_INFO, "malformed znode %s", which);
	if (empty)
		return rc_error_set(err, RC_NO_HBASE, "znode %s is empty", which);
	if (!rc_field_find_bytes(znode, 1, &name) || !rc_server_name_parse(name, server))
		return rc_error_set(err, RC_BAD_REGION_INFO, "malformed znode %s", which);
	return RC_OK;
}

rc_status
rc_quorum_parse_meta(rc_bytes znode, rc_server_name *server, rc_error *err)
{
	return parse_znode("meta-region-server", znode, server, err);
}

rc_status
rc_quorum_parse_master(rc_bytes znode, rc_server_name *server, rc_error *err)
{
	rc_status	status = parse_znode("master", znode, server, err);

	if (status != RC_NO_HBASE)
		return status;
	server->port = 0;
	return RC_OK;
}

/* The id of the cluster; not needed, so that a znode that is not there is no error. */
static rc_status
parse_id(rc_bytes znode, rc_cluster *cluster, rc_error *err)
{
	rc_bytes	id = {NULL, 0};
	bool		empty;
	bool		good = unwrap(&znode, &empty);

	if (good && !empty)
		good = rc_field_find_bytes(znode, 1, &id);
	if (good && rc_cluster_set_id(cluster, id))
		return RC_OK;
	return rc_error_set(err, RC_BAD_REGION_INFO, "malformed znode hbaseid");
}

/* ----- the program's answer ----- */

/* Sets the error of "error <kind> <text>". */
static rc_status
parse_failure(char *text, rc_error *err)
{
	static const struct
	{
		const char *kind;
		rc_status	status;
	}			kinds[] = {
		{"unreachable ", RC_NO_ZOOKEEPER},
		{"nohbase ", RC_NO_HBASE},
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (strncmp(text, kinds[i].kind, strlen(kinds[i].kind)) == 0)
			return rc_error_set(err, kinds[i].status, "%s", text + strlen(kinds[i].kind));
	return rc_error_set(err, RC_HELPER_FAILED, "%s", text);
}

/* The contents of a line "<name> <hex>", decoded in place; false when the line is another. */
static bool
znode_line(char *line, const char *name, rc_bytes *znode, bool *malformed)
{
	size_t		len = strlen(name);
	ssize_t		n;

	if (strncmp(line, name, len) != 0 || line[len] != ' ')
		return false;
	n = rc_helper_unhex(line + len + 1);
	*malformed = n < 0;
	*znode = rc_bytes_of(line + len + 1, n < 0 ? 0 : (size_t) n);
	return true;
}

/* Takes a line that may be of a secondary replica of hbase:meta.  One that names no server is not used. */
static void
take_replica(char *line, rc_cluster *cluster, bool *malformed)
{
	for (uint16_t id = 1; id <= RC_META_REPLICAS; id++)
	{
		char		name[32];
		rc_bytes	znode;
		rc_server_name server;
		rc_error	ignored;

		snprintf(name, sizeof(name), "meta-region-server-%u", (unsigned) id);
		if (znode_line(line, name, &znode, malformed) && parse_znode(name, znode, &server, &ignored) == RC_OK)
			rc_cluster_add_meta_replica(cluster, id, &server);
	}
}

rc_status
rc_quorum_parse_output(char *output, rc_cluster *cluster, rc_error *err)
{
	bool		have_meta = false;
	char	   *save = NULL;

	memset(cluster, 0, sizeof(*cluster));
	for (char *line = strtok_r(output, "\n", &save); line != NULL; line = strtok_r(NULL, "\n", &save))
	{
		rc_status	status = RC_OK;
		rc_bytes	znode;
		bool		malformed = false;

		if (strncmp(line, "error ", 6) == 0)
			return parse_failure(line + 6, err);
		if (znode_line(line, "meta-region-server", &znode, &malformed))
		{
			status = rc_quorum_parse_meta(znode, &cluster->meta, err);
			have_meta = true;
		}
		else if (znode_line(line, "master", &znode, &malformed))
			status = rc_quorum_parse_master(znode, &cluster->master, err);
		else if (znode_line(line, "hbaseid", &znode, &malformed))
			status = parse_id(znode, cluster, err);
		else
			take_replica(line, cluster, &malformed);
		if (malformed)
			return rc_error_set(err, RC_HELPER_FAILED, "htable_quorum gave a malformed answer");
		if (status != RC_OK)
			return status;
	}
	return have_meta ? RC_OK : rc_error_set(err, RC_HELPER_FAILED, "htable_quorum gave no answer");
}

/* ----- the process ----- */

void
rc_quorum_init(rc_helper *quorum, rc_client *client)
{
	rc_helper_init(quorum, client, "htable_quorum");
}

rc_status
rc_quorum_begin(rc_helper *quorum, rc_error *err)
{
	return rc_quorum_announce(quorum, quorum->client->config.znode_parent, NULL, err);
}

/* Without a server the program reads. */
rc_status
rc_quorum_announce(rc_helper *quorum, const char *parent, const char *server, rc_error *err)
{
	const rc_config *config = &quorum->client->config;
	char		timeout[16];
	char	   *argv[] = {"htable_quorum", (char *) config->quorum, (char *) parent, timeout, (char *) server, NULL};
	rc_helper_run run = {
		.program = config->quorum_program,
		.argv = argv,
		.timeout = (int64_t) config->connect_timeout + GRACE,
		.max_output = MAX_OUTPUT
	};

	snprintf(timeout, sizeof(timeout), "%d", config->connect_timeout);
	return rc_helper_begin(quorum, &run, err);
}

rc_status
rc_quorum_poll(rc_helper *quorum, rc_cluster *cluster, rc_error *err)
{
	char	   *output;
	rc_status	status = rc_helper_poll(quorum, RC_WAIT_QUORUM, &output, err);

	if (status == RC_OK && cluster == NULL)
	{
		output[strcspn(output, "\n")] = '\0';
		return strncmp(output, "error ", 6) == 0 ? parse_failure(output + 6, err) : RC_OK;
	}
	if (status == RC_OK)
		return rc_quorum_parse_output(output, cluster, err);
	if (status == RC_RPC_TIMEOUT)
		return rc_error_set(err, RC_NO_ZOOKEEPER, "no answer from ZooKeeper in time");
	return status;
}
