/*
 * server_name.h
 *		Server names, and the bootstrap information needed before a cluster can be queried.
 */
#ifndef RC_CLUSTER_H
#define RC_CLUSTER_H

#include "regionclient/base/bytes.h"

/* Reads a ServerName; false when it is malformed. */
extern bool rc_server_name_parse(rc_bytes message, rc_server_name *server);

/* Splits "host:port" at the last colon; false when it is malformed. */
extern bool rc_server_name_split(rc_bytes value, rc_server_name *server);

extern bool rc_server_name_equal(const rc_server_name *a, const rc_server_name *b);

/* Adds a secondary replica of hbase:meta, unless the cluster's list of replicas is full. */
extern void rc_cluster_add_meta_replica(rc_cluster *cluster, uint16_t id, const rc_server_name *server);

/* Stores a cluster id received from a server.  Returns false if it is too long or contains a zero byte. */
extern bool rc_cluster_set_id(rc_cluster *cluster, rc_bytes id);

#endif							/* RC_CLUSTER_H */
