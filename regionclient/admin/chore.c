/*
 * chore.c
 *		Work that every region of a table is asked to do: flushes, compactions.
 *
 * The regions are walked, and some are worked on at a time, each in a lane.  A
 * lane is answerable for a range of keys, not for a region: when the region has
 * moved it is looked up again, and when it was split, all parts get their turn.
 * Asking twice does no harm.
 * Upstream: AdminProtos.AdminService (FlushRegion, CompactRegion, GetRegionInfo),
 * RawAsyncHBaseAdmin.compact.
 */
#include <string.h>

#include "regionclient/cluster/client.h"
#include "regionclient/wire/field.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/cluster/regionwalk.h"
#include "regionclient/wire/tablename.h"

#define SERVICE			"AdminService"

/* Regions that are worked on at a time. */
#define LANES			8

/* Pauses between two questions for a compaction (ms). */
#define FIRST_PAUSE		50
#define MOST_PAUSE		1000

/*
 * What a region is asked next.  HBase puts a major compaction off as long as the
 * region has another one under way, and does not tell; so that is waited for.
 */
typedef enum chore_step
{
	CHORE_SETTLE,				/* whether it compacts already */
	CHORE_ASK,					/* to do its work */
	CHORE_WATCH					/* whether it compacts still */
} chore_step;

typedef struct chore_lane
{
	rc_region_call rpc;			/* to the region of `at` */
	bool		busy;
	rc_buf		at;				/* keys from here ... */
	rc_buf		end;			/* ... to here are to be done; empty: to the table's end */
	chore_step	step;
	int64_t		ask_at;
	int64_t		pause;
} chore_lane;

struct rc_chore
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_buf		table;
	rc_chore_kind kind;
	bool		wait;			/* for compactions */
	rc_regionwalk *walk;		/* NULL: all regions are begun */
	chore_lane	lanes[LANES];
	bool		asked;
};

/* ----- opening and closing ----- */

static void
chore_release(rc_child *child)
{
	rc_chore   *chore = (rc_chore *) child;

	for (int i = 0; i < LANES; i++)
	{
		chore_lane *lane = &chore->lanes[i];

		rc_region_call_reset(&lane->rpc);
		rc_buf_free(&lane->at);
		rc_buf_free(&lane->end);
	}
	rc_buf_free(&chore->table);
}

rc_status
rc_chore_open(rc_client *client, rc_bytes table, rc_chore_kind kind, rc_chore **chore, rc_error *err)
{
	rc_chore   *new = rc_child_alloc(client, sizeof(rc_chore), chore_release);
	rc_status	status;

	*chore = NULL;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	new->kind = kind;
	rc_buf_init(&new->table, &client->host);
	for (int i = 0; i < LANES; i++)
	{
		rc_buf_init(&new->lanes[i].at, &client->host);
		rc_buf_init(&new->lanes[i].end, &client->host);
		rc_region_call_init(&new->lanes[i].rpc, client, new);
	}
	table = rc_table_name_bare(table);
	rc_buf_put(&new->table, table.data, table.len);
	status = new->table.failed ? rc_no_memory(err) : rc_regionwalk_open(client, table, &new->walk, err);
	if (status != RC_OK)
		rc_child_free(client, &new->child);
	else
		*chore = new;
	return status;
}

void
rc_chore_close(rc_chore *chore)
{
	if (chore == NULL)
		return;
	rc_regionwalk_close(chore->walk);
	rc_child_free(chore->client, &chore->child);
}

/* ----- one region ----- */

/* The lane comes to another region, or to the same one anew. */
static void
start_over(const rc_chore *chore, chore_lane *lane)
{
	lane->step = chore->kind == RC_CHORE_COMPACT_MAJOR && chore->wait ? CHORE_SETTLE : CHORE_ASK;
	lane->ask_at = 0;
	lane->pause = FIRST_PAUSE;
}

static rc_status
send_request(rc_region_call *rpc, rc_error *err)
{
	rc_chore   *chore = rpc->owner;
	chore_lane *lane = (chore_lane *) rpc;
	Htable__Wire__RegionRequest param = HTABLE__WIRE__REGION_REQUEST__INIT;
	Htable__Wire__RegionSpecifier region = rc_region_specifier(lane->rpc.region->name);
	bool		asks = lane->step == CHORE_ASK;
	rc_request	request = {0};
	rc_status	status = rc_retry_ready(&rpc->retry, err);

	if (status != RC_OK)
		return status;
	if (rc_client_now(chore->client) < lane->ask_at)
	{
		rc_client_want(chore->client, lane->ask_at, RC_WAIT_CHORE);
		return RC_AGAIN;
	}
	param.region = &region;
	param.has_flag = chore->kind != RC_CHORE_FLUSH;
	param.flag = !asks || chore->kind == RC_CHORE_COMPACT_MAJOR;
	request.method = !asks ? "GetRegionInfo" :
		chore->kind == RC_CHORE_FLUSH ? "FlushRegion" : "CompactRegion";
	request.param = &param.base;
	request.kind = RC_WAIT_CHORE;
	chore->asked |= rc_region_call_send(rpc, SERVICE, &request) && asks;
	return RC_OK;
}

/* After a failure the region is asked from the beginning. */
static bool
note_failure(rc_region_call *rpc)
{
	start_over(rpc->owner, (chore_lane *) rpc);
	return false;
}

/* GetRegionInfoResponse: is a compaction under way?  False: malformed. */
static bool
parse_compacting(rc_bytes message, bool *compacting)
{
	uint64_t	state;
	bool		good = rc_field_find_varint(message, 2, &state);

	*compacting = state != 0;
	return good;
}

/* The next question to the region comes after a pause, which grows. */
static rc_status
ask_later(const rc_chore *chore, chore_lane *lane)
{
	lane->ask_at = rc_client_now(chore->client) + lane->pause;
	lane->pause = lane->pause * 2 < MOST_PAUSE ? lane->pause * 2 : MOST_PAUSE;
	return RC_AGAIN;
}

/* The region has answered.  RC_OK: it is done; RC_AGAIN: there is more to ask. */
static rc_status
take_answer(rc_chore *chore, chore_lane *lane, rc_error *err)
{
	bool		compacting = false;
	bool		good = lane->step == CHORE_ASK ||
		parse_compacting(lane->rpc.call->response.message, &compacting);

	rc_call_free(lane->rpc.call);
	lane->rpc.call = NULL;
	if (!good)
		return rc_region_blame(lane->rpc.region, "answer about a region", err);
	rc_retry_progress(&lane->rpc.retry);
	if (compacting)
		return ask_later(chore, lane);
	if (lane->step == CHORE_WATCH)
		return RC_OK;
	if (lane->step == CHORE_SETTLE)
	{
		lane->step = CHORE_ASK;
		return RC_AGAIN;
	}
	if (chore->kind == RC_CHORE_FLUSH || !chore->wait)
		return RC_OK;
	lane->step = CHORE_WATCH;
	lane->pause = FIRST_PAUSE;
	return ask_later(chore, lane);
}

/* The region is done.  RC_AGAIN: others have keys of the lane's too. */
static rc_status
leave_region(const rc_chore *chore, chore_lane *lane, rc_error *err)
{
	rc_bytes	end = lane->rpc.region->end;
	rc_bytes	last = rc_bytes_of(lane->end.data, lane->end.len);
	bool		more = end.len > 0 && (last.len == 0 || rc_bytes_compare(end, last) < 0);

	rc_buf_set(&lane->at, end);
	rc_region_call_leave(&lane->rpc, NULL);
	start_over(chore, lane);
	if (lane->at.failed)
		return rc_no_memory(err);
	return more ? RC_AGAIN : RC_OK;
}

/* ----- lanes ----- */

/* RC_OK: all keys of the lane are done; RC_AGAIN: it waits, and has said for what. */
static rc_status
step(rc_chore *chore, chore_lane *lane, rc_error *err)
{
	static const rc_region_call_ops ops = {.send = send_request,.note_failure = note_failure};
	rc_status	status;

	do
	{
		status = rc_region_call_step(&lane->rpc, &ops, rc_buf_bytes(&chore->table), rc_buf_bytes(&lane->at), err);
		if (status != RC_OK)
			return status;
		status = take_answer(chore, lane, err);
		if (status == RC_OK)
			status = leave_region(chore, lane, err);
	} while (status == RC_AGAIN);
	return status;
}

/* The next regions get free lanes. */
static rc_status
begin_lanes(rc_chore *chore, rc_error *err)
{
	for (int i = 0; i < LANES && chore->walk != NULL; i++)
	{
		chore_lane *lane = &chore->lanes[i];
		const rc_bytes *start;
		rc_status	status;

		if (lane->busy)
			continue;
		status = rc_regionwalk_next(chore->walk, &start, err);
		if (status != RC_OK)
			return status;
		if (start == NULL)
		{
			rc_regionwalk_close(chore->walk);
			chore->walk = NULL;
			break;
		}
		lane->busy = true;
		start_over(chore, lane);
		lane->rpc.region = rc_region_ref(rc_regionwalk_region(chore->walk));
		rc_retry_init(&lane->rpc.retry, chore->client);
		if (!rc_buf_set(&lane->at, lane->rpc.region->start) || !rc_buf_set(&lane->end, lane->rpc.region->end))
			return rc_no_memory(err);
	}
	return RC_OK;
}

/* RC_OK: some lane is free, or all are; RC_AGAIN: all that are busy wait. */
static rc_status
step_lanes(rc_chore *chore, size_t *busy, rc_error *err)
{
	bool		freed = false;

	*busy = 0;
	for (int i = 0; i < LANES; i++)
	{
		chore_lane *lane = &chore->lanes[i];
		rc_status	status;

		if (!lane->busy)
			continue;
		status = step(chore, lane, err);
		if (status != RC_OK && status != RC_AGAIN)
			return status;
		lane->busy = status == RC_AGAIN;
		*busy += lane->busy;
		freed |= !lane->busy;
	}
	return *busy > 0 && (!freed || chore->walk == NULL) ? RC_AGAIN : RC_OK;
}

rc_status
rc_chore_run(rc_chore *chore, bool wait, bool *asked, rc_error *err)
{
	rc_status	status;
	size_t		busy = 1;

	chore->wait = wait;
	do
	{
		status = begin_lanes(chore, err);
		if (status == RC_OK)
			status = step_lanes(chore, &busy, err);
		if (status == RC_AGAIN)
			status = rc_client_wait(chore->client, err);
	} while (status == RC_OK && (busy > 0 || chore->walk != NULL));
	*asked = chore->asked;
	return status;
}
