/*
 * serverlist.h
 *		What the master says of the servers of its cluster.
 *
 * Pure, as descriptor.h: one block of the host's memory, within the limit.
 */
#ifndef RC_SERVERLIST_H
#define RC_SERVERLIST_H

#include "regionclient/base/bytes.h"

/* Reads a GetClusterStatusResponse.  RC_PROTOCOL, RC_TOO_LARGE. */
extern rc_status rc_server_list_parse(const rc_host *host, size_t limit, rc_bytes message,
									  rc_server_list **list, rc_error *err);

/* Reads only the master's version from such an answer.  `version` is left empty if it is not told. */
extern void rc_server_version_parse(rc_bytes message, char version[RC_VERSION_SIZE]);

#endif							/* RC_SERVERLIST_H */
