/*
 * regionclient.h
 *		The public header of regionclient, a client for Apache HBase in C.  It includes host.h (errors, the embedding
 *		program, the client), security.h (Kerberos, TLS), read.h (rows), write.h (mutations), manage.h (tables and
 *		servers), peer.h and changes.h (replication), capability.h (older releases), storage.h (files), snapshot.h
 *		(rows of snapshots), avro.h and protobuf.h (records) and encode.h (values).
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

#include "avro.h"
#include "bulkload.h"
#include "capability.h"
#include "classify.h"
#include "decompress.h"
#include "encode.h"
#include "hfile_writer.h"
#include "journal_format.h"
#include "manage.h"
#include "peer.h"
#include "phoenix_index.h"
#include "protobuf.h"
#include "rowchange.h"
#include "security.h"
#include "snapshot.h"
#include "storage.h"

#endif							/* REGIONCLIENT_H */
