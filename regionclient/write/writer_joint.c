/*
 * writer_joint.c
 *		Joins the actions of one region into a call of HBase's MultiRowMutationEndpoint.
 *
 * Actions that must be atomic are sent only during a flush, and while no action's region is being located.  So a lane
 * then contains all actions of its region.  They also fail, back off and are relocated together.
 *
 * Endpoints of old servers ignore conditions and write regardless.  So each connection is first probed with a
 * condition that is always false, and no mutations.  The first probe also reveals whether the table has the endpoint.
 * Upstream: MultiRowMutationEndpoint, RSRpcServices.execService.
 */
#include "writer_parts.h"

#include <string.h>

#include "regionclient/base/status.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/mutation.h"

/*
 * Maximum rows in an endpoint call that need not be atomic.  A call locks all its rows, and one false condition
 * wastes it.
 */
#define MAX_NONATOMIC_ENDPOINT_ROWS	1000

/* Size of a memory block shared by several actions. */
#define ACTION_MEMORY_BLOCK_BYTES	((size_t) 64 * 1024)

/* ----- memory ----- */

/*
 * Allocates an action.  Many actions that wait for one flush share blocks, since the host may round small allocations
 * up and never release them.
 */
write_action *
rc_write_action_alloc(rc_writer *writer, size_t size)
{
	const rc_host *host = &writer->client->host;
	write_action *action;

	size += -size % _Alignof(write_action);
	if (!write_is_gathering(writer) || writer->open_bytes < ACTION_MEMORY_BLOCK_BYTES ||
		size > ACTION_MEMORY_BLOCK_BYTES / 8)
	{
		action = host->alloc(host->ctx, size);
		if (action != NULL)
			memset(action, 0, sizeof(*action));
		return action;
	}
	if (writer->block == NULL || writer->block->used + size > ACTION_MEMORY_BLOCK_BYTES)
		writer->block = rc_client_alloc(writer->client, sizeof(write_block) + ACTION_MEMORY_BLOCK_BYTES);
	if (writer->block == NULL)
		return NULL;
	action = (write_action *) ((char *) (writer->block + 1) + writer->block->used);
	action->block = writer->block;
	writer->block->used += size;
	writer->block->refs++;
	return action;
}

void
rc_write_action_release(rc_writer *writer, write_action *action)
{
	write_block *block = action->block;

	if (block == NULL)
		rc_client_free(writer->client, action);
	else if (--block->refs == 0)
	{
		if (writer->block == block)
			writer->block = NULL;
		rc_client_free(writer->client, block);
	}
}

/* ----- calls ----- */

size_t
rc_write_joint_count(const rc_writer *writer, const write_lane *lane, bool *has_mutations)
{
	rc_multi_row_call_mode	joining = lane->list.first->joining;
	size_t		most = joining == RC_JOIN_ATOMICALLY ? RC_MUTATE_ROWS_CALL_MAX_ROWS : MAX_NONATOMIC_ENDPOINT_ROWS;
	size_t		most_bytes = joining == RC_JOIN_ATOMICALLY ? RC_MUTATE_ROWS_CALL_MAX_BYTES : writer->config.batch_bytes;
	size_t		bytes = 0;
	size_t		n = 0;

	*has_mutations = false;
	for (const write_action *action = lane->list.first; write_joining(writer, action) == joining && n < most;
		 action = action->next)
	{
		bytes += action->joint_bytes;
		if (n > 0 && bytes > most_bytes)
			break;
		*has_mutations |= action->nmutations > 0;
		n++;
	}
	return n;
}

bool
rc_write_joint_begins(rc_writer *writer, rc_bytes row)
{
	const write_lane *lane = rc_write_lane_find(writer, row);
	bool		writes;

	if (writer->unplaced.first != NULL)
		return false;
	if (lane == NULL || lane->list.n == 0 || lane->list.n >= RC_MUTATE_ROWS_CALL_MAX_ROWS)
		return true;
	return lane->list.bytes > RC_MUTATE_ROWS_CALL_MAX_BYTES &&
		rc_write_joint_count(writer, lane, &writes) < lane->list.n;
}

bool
rc_write_joint_is_needed(const write_lane *lane, size_t n)
{
	for (const write_action *action = lane->list.first; n > 0; action = action->next, n--)
	{
		if (!action->may_part || action->nmutations == 0 || write_is_atomic(action))
			return true;
	}
	return false;
}

bool
rc_write_joint_lacks_rows(const rc_writer *writer, const write_lane *lane)
{
	if (lane->list.last->retry == NULL || write_joining(writer, lane->list.first) != RC_JOIN_ATOMICALLY)
		return false;
	for (const write_batch *batch = writer->flying; batch != NULL; batch = batch->next)
	{
		for (size_t i = 0; i < batch->n; i++)
			if (rc_region_holds(lane->region, batch->actions[i]->row))
				return true;
	}
	for (const write_retry *retry = writer->retries; retry != NULL; retry = retry->next)
	{
		for (const write_action *action = retry->resting.first; action != NULL; action = action->next)
			if (rc_region_holds(lane->region, action->row))
				return true;
	}
	return false;
}

void
rc_write_joint_request(rc_writer *writer, const write_batch *batch)
{
	rc_endpoint_call call = rc_mutate_rows_begin(&writer->scratch, batch->parts[0].region->name,
												 batch->actions[0]->row);

	for (size_t i = 0; i < batch->n; i++)
	{
		const write_action *action = batch->actions[i];

		rc_mutate_rows_put_action(&writer->scratch, action->mutations, action->cells, action->condition,
								  writer->config.gate);
	}
	rc_endpoint_end(&writer->scratch, &call);
}

/* ----- the probe ----- */

/* Builds the probe request.  Its condition is always false, because no cell has an empty family name. */
static void
build_endpoint_probe_request(rc_writer *writer, const write_lane *lane)
{
	rc_filter  *filter = rc_filter_family(&writer->client->host, RC_EQUAL, rc_bytes_of(NULL, 0));
	rc_action	question = {.row = lane->list.first->row,.condition = {.kind = RC_CONDITION_FILTER}};

	rc_buf_reset(&writer->scratch);
	if (filter != NULL && rc_filter_encode(filter, &question.condition.filter) == RC_OK)
		rc_mutate_rows_put_probe(&writer->scratch, lane->region->name, &question);
	else
		writer->scratch.failed = true;
	rc_filter_free(filter);
	rc_client_free(writer->client, (void *) question.condition.filter.data);
}

/* Records the probe's result: the server evaluates conditions only if it reported this one as false. */
static void
record_endpoint_probe_result(rc_link *link, rc_call *call)
{
	bool		tested;
	bool		held;

	if (call->status == RC_OK)
		rc_capabilities_set(rc_link_capabilities(link), RC_CAN_ENDPOINT_CONDITIONS,
							rc_mutate_rows_answer(call->response.message, &tested, &held) && tested && !held);
}

rc_status
rc_write_send_endpoint_probe(rc_writer *writer, rc_link *link, const write_lane *lane, rc_error *err)
{
	rc_request	request = {.method = "ExecService",.kind = RC_WAIT_WRITE,.region = lane->region->name};
	rc_call   **probe = &lane->target->probe;
	rc_status	status;

	if (writer->is_asking)
		return RC_OK;
	build_endpoint_probe_request(writer, lane);
	if (writer->scratch.failed)
		return rc_no_memory(err);
	request.packed = rc_buf_bytes(&writer->scratch);
	request.deadline = rc_client_deadline(writer->client, writer->sent_at);
	status = rc_link_send(link, &request, rc_write_call_expires(writer->client), probe, err);
	if (status != RC_OK)
		return status;
	(*probe)->probe = RC_CAN_ENDPOINT_CONDITIONS;
	(*probe)->on_done = record_endpoint_probe_result;
	writer->is_asking = writer->config.endpoint == RC_ENDPOINT_UNKNOWN;
	return RC_OK;
}

/* An endpoint that the user is not allowed to call is treated as absent. */
bool
rc_write_process_endpoint_probe(rc_writer *writer, const rc_call *probe)
{
	writer->is_asking = false;
	if (probe->status == RC_OK && writer->config.endpoint == RC_ENDPOINT_UNKNOWN)
		writer->config.endpoint = RC_ENDPOINT_PRESENT;
	if (probe->status == RC_OK)
		return true;
	if (probe->error.java_class[0] == '\0' || rc_status_lookup(probe->status)->action != RC_SURFACE ||
		(writer->config.endpoint == RC_ENDPOINT_PRESENT && probe->status != RC_NO_SUCH_SERVICE))
		return false;
	writer->config.endpoint = RC_ENDPOINT_ABSENT;
	return true;
}
