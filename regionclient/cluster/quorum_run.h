/*
 * quorum_run.h
 *		Where hbase:meta and the master are, asked of ZooKeeper by the program
 *		htable_quorum.
 */
#ifndef RC_QUORUM_RUN_H
#define RC_QUORUM_RUN_H

#include "regionclient/wire/server_name.h"
#include "regionclient/base/helper.h"

/* rc_helper_stop, rc_helper_tick and rc_helper_free apply to the initialized helper. */
extern void rc_quorum_init(rc_helper *quorum, rc_client *client);

/* Starts the program; none must be running. */
extern rc_status rc_quorum_begin(rc_helper *quorum, rc_error *err);

/* The same, to write the znodes of a cluster with this one region server; "": to delete them. */
extern rc_status rc_quorum_announce(rc_helper *quorum, const char *parent, const char *server, rc_error *err);

/* RC_OK: what it found (NULL where it writes); RC_AGAIN: wait; else why it found nothing. */
extern rc_status rc_quorum_poll(rc_helper *quorum, rc_cluster *cluster, rc_error *err);

/*
 * Reads the contents of the znode meta-region-server.  RC_NO_HBASE when it is
 * empty, RC_BAD_REGION_INFO when it is malformed.
 */
extern rc_status rc_quorum_parse_meta(rc_bytes znode, rc_server_name *server, rc_error *err);

/* The same for the znode master; an empty one, of a cluster without master, is RC_OK with port 0. */
extern rc_status rc_quorum_parse_master(rc_bytes znode, rc_server_name *server, rc_error *err);

/*
 * Reads the lines of a complete answer of htable_quorum, a string that is
 * changed on the way.  As rc_quorum_parse_meta; RC_NO_ZOOKEEPER and
 * RC_HELPER_FAILED as the program says.
 */
extern rc_status rc_quorum_parse_output(char *output, rc_cluster *cluster, rc_error *err);

#endif							/* RC_QUORUM_RUN_H */
