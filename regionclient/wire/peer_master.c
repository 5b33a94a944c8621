/*
 * peer_master.c
 *		Answers the calls that an HBase 3.0.0 region server makes to the master of a peer cluster.
 *
 * Such a server finds the master by the znode "master".  It sends no WAL until it has been told
 * the cluster's id, its region servers, and which of them are decommissioned.  The sink names
 * itself as master and as the only region server.  No answer depends on the arguments of a call.
 * Upstream: HBaseReplicationEndpoint, AsyncAdmin.getRegionServers, ZKConnectionRegistry;
 * Master, ClusterStatus and ZooKeeper.proto.
 */
#include "peer_master.h"

#include "field.h"
#include "served_call.h"

/* ProtobufMagic.PB_MAGIC, and a field number of the Master message that follows it */
#define ZNODE_MAGIC			"PBUF"
#define ZNODE_MASTER		1

/* Field numbers of ServerName */
#define SERVER_HOST			1
#define SERVER_PORT			2
#define SERVER_START_CODE	3

/* Field numbers of GetClusterStatusResponse, ClusterStatus and ClusterId */
#define RESPONSE_STATUS		1
#define STATUS_CLUSTER_ID	5
#define STATUS_MASTER		7
#define STATUS_SERVER_NAME	11
#define CLUSTER_ID_TEXT		1

/* Field number of IsMasterRunningResponse */
#define RESPONSE_RUNNING	1

static void
put_server(rc_buf *out, uint32_t number, const rc_server_name *sink)
{
	size_t		begin = rc_field_begin(out, number);

	rc_field_put_bytes(out, SERVER_HOST, rc_bytes_cstr(sink->host));
	rc_field_put_varint(out, SERVER_PORT, sink->port);
	rc_field_put_varint(out, SERVER_START_CODE, RC_PEER_START_CODE);
	rc_field_end(out, begin);
}

void
rc_peer_master_znode(rc_buf *out, const rc_server_name *sink)
{
	rc_buf_put(out, ZNODE_MAGIC, strlen(ZNODE_MAGIC));
	put_server(out, ZNODE_MASTER, sink);
}

bool
rc_header_names_master_service(rc_bytes header)
{
	rc_bytes	service;

	return rc_field_find_bytes(header, RC_CONN_HEADER_SERVICE_FIELD, &service) &&
		rc_bytes_equal(service, rc_bytes_cstr("MasterService"));
}

static void
put_status(rc_buf *out, const rc_server_name *sink)
{
	size_t		status = rc_field_begin(out, RESPONSE_STATUS);
	size_t		id = rc_field_begin(out, STATUS_CLUSTER_ID);

	rc_field_put_bytes(out, CLUSTER_ID_TEXT, rc_bytes_cstr(RC_PEER_CLUSTER_ID));
	rc_field_end(out, id);
	put_server(out, STATUS_MASTER, sink);
	put_server(out, STATUS_SERVER_NAME, sink);
	rc_field_end(out, status);
}

/* Appends the message that answers the method.  False means that the method is not served. */
static bool
put_response(rc_buf *out, rc_bytes method, const rc_server_name *sink)
{
	if (rc_bytes_equal(method, rc_bytes_cstr("GetClusterStatus")))
	{
		put_status(out, sink);
		return true;
	}
	/* The blocking client of HBase 2 asks this before any other call. */
	if (rc_bytes_equal(method, rc_bytes_cstr("IsMasterRunning")))
	{
		rc_field_put_varint(out, RESPONSE_RUNNING, true);
		return true;
	}
	/* No server is decommissioned, so that response is an empty message. */
	return rc_bytes_equal(method, rc_bytes_cstr("ListDecommissionedRegionServers"));
}

rc_status
rc_peer_master_answer(rc_bytes frame, const rc_server_name *sink, rc_buf *out, rc_error *err)
{
	rc_served_call call;
	rc_buf		response;
	bool		served;

	if (!rc_served_call_read(frame, &call) || call.cells.len > 0)
		return rc_error_set(err, RC_PROTOCOL, "malformed call to the master");
	rc_buf_init(&response, out->host);
	served = put_response(&response, call.method, sink);
	if (served)
		rc_served_call_answer(out, call.id, rc_bytes_of(response.data, response.len));
	out->failed |= response.failed;
	rc_buf_free(&response);
	if (!served)
		return rc_error_set(err, RC_PROTOCOL, "only replication is served here");
	return out->failed ? rc_no_memory(err) : RC_OK;
}
