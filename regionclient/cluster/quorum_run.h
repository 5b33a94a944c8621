/*
 * quorum_run.h
 *		Locates hbase:meta and the master in ZooKeeper, by running the program htable_quorum.
 */
#ifndef RC_QUORUM_RUN_H
#define RC_QUORUM_RUN_H

#include "regionclient/wire/server_name.h"
#include "regionclient/base/helper.h"

/* Initializes the helper that runs htable_quorum. Manage it with rc_helper_stop, rc_helper_tick and rc_helper_free. */
extern void rc_quorum_init(rc_helper *quorum, rc_client *client);

/* Starts htable_quorum to look up hbase:meta and the master; it must not be running already. */
extern rc_status rc_quorum_begin(rc_helper *quorum, rc_error *err);

/* Starts htable_quorum to write the znodes of a cluster with this one region server, or to delete them if it is "". */
extern rc_status rc_quorum_announce(rc_helper *quorum, const char *parent, const char *server, rc_error *err);

/* Returns RC_OK with the result in *cluster (pass NULL after rc_quorum_announce), RC_AGAIN to wait, or an error. */
extern rc_status rc_quorum_poll(rc_helper *quorum, rc_cluster *cluster, rc_error *err);

/*
 * Reads the contents of the znode meta-region-server.  RC_NO_HBASE when it is
 * empty, RC_BAD_REGION_INFO when it is malformed.
 */
extern rc_status rc_quorum_parse_meta(rc_bytes znode, rc_server_name *server, rc_error *err);

/* Like rc_quorum_parse_meta, for the znode "master".  An empty znode (no master) gives RC_OK with port 0. */
extern rc_status rc_quorum_parse_master(rc_bytes znode, rc_server_name *server, rc_error *err);

/*
 * Parses the complete output of htable_quorum, modifying the string.  Fails like rc_quorum_parse_meta, or with
 * RC_NO_ZOOKEEPER or RC_HELPER_FAILED if the program reports that.
 */
extern rc_status rc_quorum_parse_output(char *output, rc_cluster *cluster, rc_error *err);

#endif							/* RC_QUORUM_RUN_H */
