/*
 * metascan.h
 *		One short scan of hbase:meta, which its replicas answer if its server does not.
 */
#ifndef RC_METASCAN_H
#define RC_METASCAN_H

#include "meta_row.h"
#include "regionclient/base/retry.h"
#include "regionclient/link/link.h"
#include "regionclient/wire/scan_answer.h"

#define RC_META_TABLE	"hbase:meta"
#define RC_META_REGION	"hbase:meta,,1"

/* These are places among the rows of a table's regions. */
typedef enum rc_meta_place
{
	RC_META_BEFORE_KEY,			/* It lies before the regions that start at the key. */
	RC_META_BEHIND_KEY,			/* It lies behind them. */
	RC_META_BEHIND_TABLE,		/* It lies behind all regions of the table, and needs no key. */
	RC_META_AT_ROW				/* The key is the row itself.  As a start, it is left out. */
} rc_meta_place;

typedef struct rc_meta_bound
{
	rc_meta_place place;
	rc_bytes	key;
} rc_meta_bound;

typedef struct rc_meta_query
{
	rc_bytes	table;
	rc_meta_bound start;		/* The scan goes from here to the next. */
	rc_meta_bound stop;
	bool		reversed;
	uint32_t	rows;
} rc_meta_query;

typedef struct rc_metascan
{
	rc_client  *client;
	rc_server_name server;		/* It has the primary replica. */

	/* These describe the answer after a step has returned RC_OK. */
	rc_scan_answer parsed;
	rc_bytes	cells;
	bool		of_replica;		/* It may be outdated, so only a region that can be used counts. */

	bool		call_failed;	/* The step's error is that of the call, and not of what it answered. */

	/* The others belong to metascan.c. */
	rc_buf		start;
	rc_buf		stop;
	bool		includes_start;
	bool		reversed;
	uint32_t	rows;
	int64_t		expires;
	int64_t		deadline;		/* See rc_request.deadline. */
	int64_t		replicas_at;	/* The replicas are asked then; INT64_MAX means that they have been, or do not exist. */
	rc_call    *call;
	rc_error	send_error;		/* This says why there is no call. */
	rc_call    *replica_calls[RC_META_REPLICAS];
	rc_call    *replica_answer;
} rc_metascan;

/* Sends the scan to the server of hbase:meta, under the retry's clock.  It returns NULL if there is no memory. */
extern rc_metascan *rc_metascan_begin(const rc_server_name *server, const rc_meta_query *query, rc_retry *retry);

/* Returns RC_OK with an answer, RC_AGAIN, or an error.  After the answer of a replica it may be called again. */
extern rc_status rc_metascan_step(rc_metascan *scan, rc_error *err);

/* Gives up what is in flight.  NULL is allowed. */
extern void rc_metascan_end(rc_metascan *scan);

/* Must the table's state be read before the answer is believed? */
extern bool rc_metascan_may_be_hbase_1(const rc_metascan *scan, rc_bytes table);

/*
 * Takes the open regions of the answer into the cache, from the i-th row on, whose cells begin the block.
 * *last is the region before them if it has_info, and then becomes the last one taken.  *overlap tells that
 * two regions have a key in common; the first of them is not kept.
 */
extern rc_status rc_metascan_learn(const rc_metascan *scan, rc_bytes table, rc_bytes block, size_t i,
								   rc_meta_row *last, bool *overlap, rc_error *err);

/* Sends any request to a server of hbase:meta. */
extern rc_status rc_meta_send(rc_client *client, const rc_server_name *server, const char *region, const char *method,
							  const ProtobufCMessage *param, int64_t expires, int64_t deadline, rc_call **call, rc_error *err);

#endif							/* RC_METASCAN_H */
