/*
 * peer_master.h
 *		The master of a peer cluster whose only server is the sink.  No I/O.
 */
#ifndef RC_PEER_MASTER_H
#define RC_PEER_MASTER_H

#include "regionclient/base/bytes.h"

/*
 * Cluster id of every sink.  Region servers use the id to avoid sending a peer its own edits.  A sink never produces
 * edits, so all sinks can share one id.
 */
#define RC_PEER_CLUSTER_ID	"68746162-6c65-4664-b700-000000000001"

/* Start code (normally the start time) in a sink's server name.  It never changes. */
#define RC_PEER_START_CODE	1

/* Parent znode of all peers; each peer's znodes are under this path plus its id. */
#define RC_PEER_PARENT_ZNODE	"/htable_fdw/"

/* Name of the znode of rc_peer_start_keeper, and the htable_quorum argument that selects it. */
#define RC_PEER_POSITION	"position"

/* Appends the contents of the znode "master", which name the sink. */
extern void rc_peer_master_znode(rc_buf *out, const rc_server_name *sink);

/* Says whether this ConnectionHeader is well formed and asks for the master's service. */
extern bool rc_header_names_master_service(rc_bytes header);

/*
 * Reads a call to the master (without its 4 length bytes), and appends the whole frame of the
 * answer.  RC_PROTOCOL means that the call is malformed or not served; nothing is appended then.
 */
extern rc_status rc_peer_master_answer(rc_bytes frame, const rc_server_name *sink, rc_buf *out, rc_error *err);

#endif							/* RC_PEER_MASTER_H */
