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
#define ZNODE_MASTER_FIELD	1

/* Field numbers of ServerName */
#define SERVER_HOST_FIELD		1
#define SERVER_PORT_FIELD		2
#define SERVER_START_CODE_FIELD	3

/* Field numbers of GetClusterStatusResponse, ClusterStatus and ClusterId */
#define RESPONSE_CLUSTER_STATUS_FIELD	1
#define STATUS_CLUSTER_ID_FIELD			5
#define STATUS_MASTER_FIELD				7
#define STATUS_SERVER_NAME_FIELD		11
#define CLUSTER_ID_TEXT_FIELD			1

/* Field number of IsMasterRunningResponse */
#define IS_MASTER_RUNNING_FIELD	1

static void
put_sink_server_name(rc_buf *out, uint32_t number, const rc_server_name *sink)
{
	size_t		begin = rc_field_begin(out, number);

	rc_field_put_bytes(out, SERVER_HOST_FIELD, rc_bytes_cstr(sink->host));
	rc_field_put_varint(out, SERVER_PORT_FIELD, sink->port);
	rc_field_put_varint(out, SERVER_START_CODE_FIELD, RC_PEER_START_CODE);
	rc_field_end(out, begin);
}

void
rc_peer_master_znode(rc_buf *out, const rc_server_name *sink)
{
	rc_buf_put(out, ZNODE_MAGIC, strlen(ZNODE_MAGIC));
	put_sink_server_name(out, ZNODE_MASTER_FIELD, sink);
}

bool
rc_header_names_master_service(rc_bytes header)
{
	rc_bytes	service;

	return rc_field_find_bytes(header, RC_CONN_HEADER_SERVICE_FIELD, &service) &&
		rc_bytes_equal(service, rc_bytes_cstr("MasterService"));
}

static void
put_cluster_status(rc_buf *out, const rc_server_name *sink)
{
	size_t		status = rc_field_begin(out, RESPONSE_CLUSTER_STATUS_FIELD);
	size_t		id = rc_field_begin(out, STATUS_CLUSTER_ID_FIELD);

	rc_field_put_bytes(out, CLUSTER_ID_TEXT_FIELD, rc_bytes_cstr(RC_PEER_CLUSTER_ID));
	rc_field_end(out, id);
	put_sink_server_name(out, STATUS_MASTER_FIELD, sink);
	put_sink_server_name(out, STATUS_SERVER_NAME_FIELD, sink);
	rc_field_end(out, status);
}

/* Appends the message that answers the method.  False means that the method is not served. */
static bool
put_response_for_method(rc_buf *out, rc_bytes method, const rc_server_name *sink)
{
	if (rc_bytes_equal(method, rc_bytes_cstr("GetClusterStatus")))
	{
		put_cluster_status(out, sink);
		return true;
	}
	/* The blocking client of HBase 2 asks this before any other call. */
	if (rc_bytes_equal(method, rc_bytes_cstr("IsMasterRunning")))
	{
		rc_field_put_varint(out, IS_MASTER_RUNNING_FIELD, true);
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
	served = put_response_for_method(&response, call.method, sink);
	if (served)
		rc_served_call_answer(out, call.id, rc_bytes_of(response.data, response.len));
	out->failed |= response.failed;
	rc_buf_free(&response);
	if (!served)
		return rc_error_set(err, RC_PROTOCOL, "only replication is served here");
	return out->failed ? rc_no_memory(err) : RC_OK;
}
