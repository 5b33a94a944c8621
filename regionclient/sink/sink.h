/*
 * sink.h
 *		The program htable_sink, to which region servers send their logs.
 *
 * In come calls from the network; out go the keys of changed rows, to the process that has
 * started it (sink_start.c, the only file of this room that the library has).  It is a
 * program of its own since anybody may speak to it: a fault here restarts no database.
 * It also answers as the master of its peer cluster, which HBase 3.0.0 asks first.
 * Read sink.c first, then sink_talk.c.
 */
#ifndef RC_SINK_H
#define RC_SINK_H

#include "regionclient/link/transport.h"
#include "regionclient/base/bytes.h"

/* The program's arguments, in their order; empty where rc_sink_config has NULL. */
typedef enum rc_sink_argument
{
	RC_SINK_HOST = 1,
	RC_SINK_PORT,
	RC_SINK_PRINCIPAL,
	RC_SINK_KEYTAB,
	RC_SINK_PROTECTION,
	RC_SINK_CERT,
	RC_SINK_KEY,
	RC_SINK_ANNOUNCED_HOST,
	RC_SINK_ANNOUNCED_PORT,
	RC_SINK_IDENTITY,			/* A receiver of release 1.3 omits it. */
	RC_SINK_ARGUMENTS
} rc_sink_argument;

/* ----- sink_talk.c: one connection ----- */

/* Before the first: reads keys and certificates.  The configuration must stay. */
extern rc_status rc_sink_prepare(const rc_sink_config *config, rc_error *err);

/*
 * Serves a blocking socket until it ends; RC_OK: as it should.  `keep` gets the changes of
 * each call, and says whether they are safe.
 */
extern rc_status rc_sink_talk(int fd, bool (*keep) (rc_bytes changes), rc_error *err);

#endif							/* RC_SINK_H */
