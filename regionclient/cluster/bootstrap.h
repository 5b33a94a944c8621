/*
 * bootstrap.h
 *		Locates hbase:meta and the master by asking HBase's own servers (ClientMetaService, the "RPC registry").
 */
#ifndef RC_BOOTSTRAP_H
#define RC_BOOTSTRAP_H

#include "regionclient/wire/server_name.h"
#include "regionclient/base/core.h"

typedef struct rc_bootstrap rc_bootstrap;

/* Creates the lookup state from the client's configuration.  Returns NULL if out of memory. */
extern rc_bootstrap *rc_bootstrap_create(rc_client *client);
extern void rc_bootstrap_destroy(rc_bootstrap *bootstrap);

/* Starts looking up hbase:meta and the master, at the bootstrap server after the one that was asked last. */
extern void rc_bootstrap_begin(rc_bootstrap *bootstrap);

/*
 * Returns RC_OK once a server has answered, or RC_AGAIN to wait.  If none answers, returns RC_NO_REGISTRY, or an
 * error that trying another server would not fix.
 */
extern rc_status rc_bootstrap_step(rc_bootstrap *bootstrap, rc_cluster *cluster, rc_error *err);

/* Abandons the RPCs in flight. */
extern void rc_bootstrap_stop(rc_bootstrap *bootstrap);

/* Reads the answers to GetClusterId, GetActiveMaster and GetMetaRegionLocations. */
extern rc_status rc_bootstrap_parse(rc_bytes id, rc_bytes master, rc_bytes meta,
									rc_cluster *cluster, rc_error *err);

#endif							/* RC_BOOTSTRAP_H */
