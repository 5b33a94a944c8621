/*
 * serverlist.h
 *		Parses the master's list of the cluster's servers.
 *
 * No I/O.  As in descriptor.h, the result is one block of host memory within the given limit.
 */
#ifndef RC_SERVERLIST_H
#define RC_SERVERLIST_H

#include "regionclient/base/bytes.h"

/*
 * Parses the list of servers from a GetClusterStatusResponse. Fails with RC_PROTOCOL, or RC_TOO_LARGE above `limit`
 * bytes.
 */
extern rc_status rc_server_list_parse(const rc_host *host, size_t limit, rc_bytes message,
									  rc_server_list **list, rc_error *err);

/* Reads only the master's version from a GetClusterStatusResponse.  `version` is left empty if it is absent. */
extern void rc_server_version_parse(rc_bytes message, char version[RC_VERSION_SIZE]);

#endif							/* RC_SERVERLIST_H */
