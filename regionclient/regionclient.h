/*
 * regionclient.h
 *		The main public header of regionclient, a client for Apache HBase in C: errors, reads, writes, administration
 *		and encodings.  The headers of single features, such as avro.h, are included only where they are used.
 *
 * regionclient finds regions through ZooKeeper and hbase:meta, speaks HBase's
 * RPC (protobuf frames and KeyValue cell blocks) over TCP, and hands out rows
 * whose cells are views into the received frames.  It knows nothing of
 * PostgreSQL: memory, waiting, the clock and logging come from the host that
 * embeds it (rc_host).
 *
 * Rules that hold everywhere:
 *	- Nothing here raises, longjmps, sleeps or blocks outside rc_host.wait.
 *	- A function that may wait returns RC_INTERRUPTED when the host says so.
 *	  Its state is kept in its object: the same call may be made again and
 *	  goes on where it stood, calls in flight included.
 *	- All times are milliseconds of rc_host.now(); all sizes are bytes.
 *	- Strings of HBase (row key, family, qualifier, value) are bytes with a
 *	  length; they may hold zeros.
 *	- The last argument of a fallible function is the rc_error it fills.
 */
#ifndef REGIONCLIENT_H
#define REGIONCLIENT_H

#include "decompress.h"
#include "encode.h"
#include "rowchange.h"
#include "security.h"
#include "snapshot.h"

#endif							/* REGIONCLIENT_H */
