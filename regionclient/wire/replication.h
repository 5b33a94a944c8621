/*
 * replication.h
 *		A server's side of HBase's RPC, as far as replication needs it.  No I/O.
 */
#ifndef RC_REPLICATION_H
#define RC_REPLICATION_H

#include "regionclient/base/bytes.h"

/* The only cell codec that the sink supports. */
#define RC_REPLICATION_CODEC	"org.apache.hadoop.hbase.codec.KeyValueCodec"

/* Checks that a ConnectionHeader is from a region server that will replicate its WAL.  Returns RC_PROTOCOL if not. */
extern rc_status rc_replication_check_header(rc_bytes header, rc_error *err);

/*
 * Parses a ReplicateWALEntry call (without its 4 length bytes), and appends the changed row keys in the format that
 * rc_changes_next reads.  Fails with RC_PROTOCOL or RC_NO_MEMORY.
 */
extern rc_status rc_replication_parse_call(rc_bytes frame, uint32_t *call_id, rc_buf *changes, rc_error *err);

#endif							/* RC_REPLICATION_H */
