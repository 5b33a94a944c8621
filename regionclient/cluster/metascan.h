/*
 * metascan.h
 *		One short scan of hbase:meta, with fallback to its secondary replicas.
 */
#ifndef RC_METASCAN_H
#define RC_METASCAN_H

#include "meta_row.h"
#include "regionclient/base/retry.h"
#include "regionclient/link/link.h"
#include "regionclient/wire/scan_answer.h"

#define RC_META_REGION	"hbase:meta,,1"

/* Position of a scan bound among the hbase:meta rows of a table's regions. */
typedef enum rc_meta_bound_kind
{
	RC_META_BEFORE_KEY,			/* before the regions that start at the key */
	RC_META_BEHIND_KEY,			/* after the regions that start at the key */
	RC_META_BEHIND_TABLE,		/* after all regions of the table; the key is unused */
	RC_META_AT_ROW				/* the key is an hbase:meta row key; exclusive as a start bound */
} rc_meta_bound_kind;

typedef struct rc_meta_bound
{
	rc_meta_bound_kind place;
	rc_bytes	key;
} rc_meta_bound;

typedef struct rc_meta_query
{
	rc_bytes	table;
	rc_meta_bound start;		/* bound at which the scan starts */
	rc_meta_bound stop;
	bool		reversed;
	uint32_t	rows;
} rc_meta_query;

typedef struct rc_metascan
{
	rc_client  *client;
	rc_server_name server;		/* server of the primary replica */

	/* The response; valid after rc_metascan_step has returned RC_OK. */
	rc_scan_answer parsed;
	rc_bytes	cells;
	bool		of_replica;		/* sent by a secondary replica: may be stale, so use only open regions */

	bool		call_failed;	/* the step's error came from the RPC, not from parsing its response */

	/* Private to metascan.c. */
	rc_buf		start;
	rc_buf		stop;
	bool		includes_start;
	bool		reversed;
	uint32_t	rows;
	int64_t		expires;
	int64_t		deadline;		/* See rc_request.deadline. */
	int64_t		replicas_at;	/* when to ask the secondary replicas; INT64_MAX if done or none exist */
	rc_call    *call;
	rc_error	send_error;		/* why the request could not be sent, if `call` is NULL */
	rc_call    *replica_calls[RC_META_REPLICAS];
	rc_call    *replica_answer;
} rc_metascan;

/* Sends the scan to the server of hbase:meta, with the timeouts of `retry`.  Returns NULL if out of memory. */
extern rc_metascan *rc_metascan_begin(const rc_server_name *server, const rc_meta_query *query, rc_retry *retry);

/* Returns RC_OK with a response, RC_AGAIN, or an error.  May be called again after a secondary replica's response. */
extern rc_status rc_metascan_step(rc_metascan *scan, rc_error *err);

/* Abandons the scan's RPCs and frees it.  NULL is allowed. */
extern void rc_metascan_end(rc_metascan *scan);

/* Returns true if the response may be from HBase 1.x, so the table's state must be read before trusting it. */
extern bool rc_metascan_may_be_hbase_1(const rc_metascan *scan, rc_bytes table);

/*
 * Caches the open regions of the response, starting at row_index, whose cells begin `block`.  On entry *last is the
 * preceding region, if last->has_info; on return it is the last region cached.  Sets *overlap if two regions overlap,
 * and then evicts the first of them.
 */
extern rc_status rc_metascan_learn(const rc_metascan *scan, rc_bytes table, rc_bytes block, size_t row_index,
								   rc_meta_row *last, bool *overlap, rc_error *err);

/* Sends any request to a server of hbase:meta. */
extern rc_status rc_meta_send(rc_client *client, const rc_server_name *server, const char *region, const char *method,
							  const ProtobufCMessage *param, int64_t expires, int64_t deadline,
							  rc_call **call, rc_error *err);

#endif							/* RC_METASCAN_H */
