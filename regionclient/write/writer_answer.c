/*
 * writer_answer.c
 *		Takes in the answers to a writer's batches, and the failures to get one.
 *
 * An answer is believed as far as it adds up: first it is noted what it says of each
 * action, and only when all of it has been read have they their outcomes.  What it says
 * twice, or not at all, nobody knows.
 *
 * A region that tells of its load gets the pause that Java's client would make,
 * up to LONGEST_PAUSE.
 * Upstream: AsyncRequestFutureImpl, RSRpcServices.multi, ResponseConverter.
 */
#include "writer_parts.h"

#include <stdio.h>
#include <string.h>

#include "regionclient/wire/cells.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/mutation.h"
#include "regionclient/base/status.h"

/*
 * A region's pause after an answer that tells its pressure p (0 to 1): 5 min x
 * p^4 as Java's ExponentialClientBackoffPolicy, but no longer than this (ms).
 */
#define LONGEST_PAUSE	5000
#define PAUSE_SCALE		300000.0

/* Heap occupancy counts from 95 % on, and from a tenth to all at 98 %. */
#define HEAP_LOW		95
#define HEAP_HIGH		98

/* ----- what an answer says ----- */

static void
say(write_action *action, write_said said)
{
	action->said = action->said == SAID_NOTHING ? said : SAID_NONSENSE;
}

static void
say_failed(rc_writer *writer, write_action *action, const rc_error *why, write_failures *failures)
{
	say(action, SAID_FAILED);
	rc_write_error_set(writer, &action->said_why, rc_write_error(writer, why, failures));
}

/* The column of the action that the cell is of, as the action has it. */
static bool
find_column(const write_action *action, const rc_cell *cell, rc_cell *column)
{
	rc_bytes	block = action->cells;

	while (rc_cell_read(&block, column))
		if (rc_bytes_equal(column->family, cell->family) && rc_bytes_equal(column->qualifier, cell->qualifier))
			return true;
	return false;
}

/* A cell of an Increment's answer. */
static void
take_cell(write_action *action, const rc_cell *cell)
{
	rc_cell    *to = &action->results[action->nresults];
	uint8_t    *amount;

	/* whoever did not want it, or what another mutation of the row made */
	if (action->results == NULL)
		return;
	if (action->nresults == action->most_results || cell->value.len != RC_AMOUNT ||
		!rc_bytes_equal(cell->row, action->row) || !find_column(action, cell, to))
	{
		action->said = SAID_NONSENSE;
		return;
	}
	amount = action->amounts + RC_AMOUNT * action->nresults++;
	memcpy(amount, cell->value.data, RC_AMOUNT);
	to->value = rc_bytes_of(amount, RC_AMOUNT);
	to->timestamp = cell->timestamp;
	to->type = RC_CELL_PUT;
}

/* The cells of a result: of the block, or of the message.  False: they are not what it says. */
static bool
take_cells(write_action *action, const rc_multi_item *item, rc_bytes *block)
{
	rc_cell		cell;
	rc_reader	r;

	for (uint64_t i = 0; i < item->ncells; i++)
	{
		if (!rc_cell_read(block, &cell))
			return false;
		take_cell(action, &cell);
	}
	if (!item->in_message)
		return true;
	rc_reader_init(&r, item->result);
	while (rc_result_cell_next(&r, &cell))
		take_cell(action, &cell);
	return !r.failed;
}

/* All actions of a region failed. */
static void
take_region_failure(rc_writer *writer, const write_batch *batch, const write_part *part,
					const rc_error *why, write_failures *failures)
{
	for (size_t i = 0; i < part->n; i++)
	{
		say_failed(writer, batch->actions[part->first + i], why, failures);
		batch->actions[part->first + i]->said_of_region = true;
	}
}

/* A RegionActionResult about plain actions. */
static bool
take_plain(rc_writer *writer, const write_batch *batch, const write_part *part,
		   rc_multi_answer *answer, rc_bytes *block, write_failures *failures)
{
	const rc_multi_item *item = &answer->item;

	while (rc_multi_answer_next_in_region(answer))
	{
		write_action *action;

		if (item->whole_region)
		{
			take_region_failure(writer, batch, part, &item->error, failures);
			continue;
		}
		if (item->index >= part->n)
			return false;
		action = batch->actions[part->first + item->index];
		if (item->failed)
			say_failed(writer, action, &item->error, failures);
		else
			say(action, item->has_result ? SAID_APPLIED : SAID_NONSENSE);
		if (!take_cells(action, item, block))
			return false;
	}
	return true;
}

/*
 * A RegionActionResult about one atomic action.  Its results are all in the
 * first; `processed` says whether the condition held, and is missing on
 * servers that tell an atomic action without a condition by its results alone.
 */
static bool
take_atomic(rc_writer *writer, write_action *action, rc_multi_answer *answer, rc_bytes *block,
			write_failures *failures)
{
	const rc_multi_item *item = &answer->item;
	bool		failed = false;
	bool		any = false;

	while (rc_multi_answer_next_in_region(answer))
	{
		if (item->failed && !failed)
			say_failed(writer, action, &item->error, failures);
		failed |= item->failed;
		any = true;
		if (!item->whole_region && item->index >= action->nmutations)
			return false;
		if (!take_cells(action, item, block))
			return false;
	}
	if (failed)
		return true;
	if (answer->has_processed)
		say(action, answer->processed ? SAID_APPLIED : action->conditional ? SAID_REFUSED : SAID_NONSENSE);
	else if (any)
		say(action, action->conditional ? SAID_UNTESTED : SAID_APPLIED);
	return true;
}

/* Notes what the answer says of each action; false: it does not add up. */
static bool
read_answer(rc_writer *writer, write_batch *batch, write_failures *failures)
{
	const rc_response *response = &batch->call->response;
	rc_bytes	block = response->cells;
	rc_multi_answer answer;

	rc_multi_answer_begin(&answer, response->message);
	while (rc_multi_answer_next_region(&answer))
	{
		const write_part *part;
		bool		good;

		if (answer.nregions > batch->nparts)
			return false;
		part = &batch->parts[answer.nregions - 1];
		if (batch->single)
			answer.has_processed = rc_multi_answer_processed(response->message, &answer.processed);
		if (part->atomic)
			good = take_atomic(writer, batch->actions[part->first], &answer, &block, failures);
		else
			good = take_plain(writer, batch, part, &answer, &block, failures);
		if (!good)
			return false;
	}
	return rc_multi_answer_good(&answer) && block.len == 0;
}

/* ----- from what is said to outcomes ----- */

static void
unknown(rc_writer *writer, write_action *action, rc_status status, const char *what, write_failures *failures)
{
	const write_target *target = action->sent_to;
	rc_error	err;

	rc_error_set(&err, status, "%s", what);
	snprintf(err.server, sizeof(err.server), "%s:%u", target->server->name.host, target->server->name.port);
	rc_write_finish(writer, action, RC_UNKNOWN, rc_write_error(writer, &err, failures));
}

/*
 * What the failure of an action leaves open.  A region applies its plain Puts and
 * Deletes together, but in parts where it does not get all locks of their rows at
 * once.  What ends it between two parts it says of all of them, also of those it
 * has applied: HRegion.batchMutate, RSRpcServices.doNonAtomicBatchOp.
 */
static write_doubt
doubt_of(const write_part *part, const write_action *action, rc_status status)
{
	bool		between = status == RC_REGION_BUSY || status == RC_NOT_SERVING || status == RC_SERVER_STOPPING;

	if (!rc_status_lookup(status)->untouched)
		return DOUBT_ALL;
	return between && part->n > 1 && !action->nonce && !action->said_of_region ? DOUBT_PARTS : DOUBT_NONE;
}

static void
failed_as_said(rc_writer *writer, const write_part *part, write_action *action, write_failures *failures)
{
	write_error *why = action->said_why;

	/* without memory for the reason nothing can be concluded from it */
	if (why == NULL)
	{
		rc_write_finish(writer, action, RC_UNKNOWN, NULL);
		return;
	}
	action->said_why = NULL;	/* the reference is ours */
	rc_write_failed(writer, action, &why->error, doubt_of(part, action, why->error.status), failures);
	rc_write_error_set(writer, &why, NULL);
}

static void
conclude(rc_writer *writer, const write_part *part, write_action *action, write_failures *failures)
{
	write_said	said = action->said;

	if (said == SAID_APPLIED && action->nresults < action->most_results)
		said = SAID_NONSENSE;
	if (said == SAID_APPLIED)
		rc_write_finish(writer, action, RC_APPLIED, NULL);
	else if (said == SAID_REFUSED && action->doubtful)
		rc_write_finish(writer, action, RC_UNKNOWN, action->why);
	else if (said == SAID_REFUSED)
		rc_write_finish(writer, action, RC_REFUSED, NULL);
	else if (said == SAID_FAILED)
		failed_as_said(writer, part, action, failures);
	else if (said == SAID_UNTESTED)
		unknown(writer, action, RC_CONDITION_IGNORED, "response to Multi does not say whether the condition of a row held",
				failures);
	else
		unknown(writer, action, RC_PROTOCOL, said == SAID_NOTHING ? "response to Multi has no result for a row" :
				"response to Multi has results for a row that cannot be", failures);
}

/* The first error that is said of the actions of a part. */
static const write_error *
part_error(const write_batch *batch, const write_part *part)
{
	for (size_t i = 0; i < part->n; i++)
		if (batch->actions[part->first + i]->said == SAID_FAILED)
			return batch->actions[part->first + i]->said_why;
	return NULL;
}

/* What a failure tells of the region and its server. */
static void
learn(rc_writer *writer, const write_batch *batch, const write_part *part, const rc_error *why)
{
	write_action *action = batch->actions[part->first];

	rc_locate_learn(part->region, why, rc_write_retry_of(writer, action));
	rc_write_lane_doubt(writer, part->region);
}

/* The end of the pause of those that failed so is the region's too. */
static void
rest_lane(rc_writer *writer, const write_part *part, const rc_error *why, const write_failures *failures)
{
	if (failures->fresh != NULL && (why->status == RC_REGION_BUSY || why->status == RC_THROTTLED ||
									why->status == RC_REGION_OPENING))
		rc_write_lane_rest(writer, part->region->name, failures->fresh->retry.wake);
}

static void
conclude_part(rc_writer *writer, write_batch *batch, const write_part *part, write_failures *failures)
{
	const write_error *why = part_error(batch, part);
	rc_error	copy;

	if (why != NULL)
	{
		copy = why->error;
		learn(writer, batch, part, &copy);
	}
	for (size_t i = 0; i < part->n; i++)
		conclude(writer, part, batch->actions[part->first + i], failures);
	if (why != NULL)
		rest_lane(writer, part, &copy, failures);
}

/* ----- pressure ----- */

static double
pressure_of(const rc_region_pressure *p)
{
	double		most = p->memstore > p->compaction ? p->memstore / 100.0 : p->compaction / 100.0;
	double		heap = 0;

	if (p->heap >= HEAP_HIGH)
		heap = 1;
	else if (p->heap >= HEAP_LOW)
		heap = 0.1 + 0.9 * (p->heap - HEAP_LOW) / (HEAP_HIGH - HEAP_LOW);
	return heap > most ? heap : most;
}

static void
take_loads(rc_writer *writer, rc_bytes message)
{
	int64_t		now = rc_client_now(writer->client);
	rc_multi_loads loads;
	rc_region_pressure pressure;
	rc_bytes	region;

	rc_multi_loads_begin(&loads, message);
	while (rc_multi_loads_next(&loads, &region, &pressure))
	{
		double		p = pressure_of(&pressure);
		double		pause = PAUSE_SCALE * p * p * p * p;

		if (pause >= 1)
			rc_write_lane_rest(writer, region, now + (int64_t) (pause < LONGEST_PAUSE ? pause : LONGEST_PAUSE));
	}
}

/* ----- answers ----- */

/* Has the actions of a batch that was not applied sent again at once; those of the endpoint's, each alone. */
static void
put_back(rc_writer *writer, write_batch *batch)
{
	writer->stats.retries++;
	for (size_t i = 0; i < batch->n; i++)
	{
		batch->actions[i]->joining = RC_JOIN_NEVER;
		rc_write_expose(writer, batch->actions[i], false);
		if (writer->halted)
			rc_write_finish(writer, batch->actions[i],
							batch->actions[i]->doubtful ? RC_UNKNOWN : RC_NOT_SENT, batch->actions[i]->why);
		else
			rc_write_place(writer, batch->actions[i]);
	}
}

/* The call failed as a whole. */
static void
batch_failed(rc_writer *writer, write_batch *batch, const rc_error *why, bool untouched,
			 write_failures *failures)
{
	write_target *target = batch->target;

	untouched |= rc_status_lookup(why->status)->untouched;
	if (batch->joint && why->status == RC_NO_SUCH_SERVICE)
		writer->config.endpoint = RC_ENDPOINT_ABSENT;
	/* A final error may concern only the endpoint, or one of the rows. */
	if (batch->joint && untouched && rc_status_lookup(why->status)->action == RC_SURFACE &&
		write_joining(writer, batch->actions[0]) != RC_JOIN_ATOMICALLY)
	{
		put_back(writer, batch);
		return;
	}
	/* Too much for one request: goes on in halves. */
	if (why->status == RC_REQUEST_TOO_LARGE && batch->n > 1 && !batch->joint)
	{
		writer->config.batch_actions = (batch->n + 1) / 2;
		writer->config.batch_bytes = (batch->bytes + 1) / 2;
		put_back(writer, batch);
		return;
	}
	for (size_t i = 0; i < batch->nparts; i++)
		learn(writer, batch, &batch->parts[i], why);
	if (rc_region_is_doubted(batch->parts[0].region))
		rc_write_lanes_doubt(writer);
	for (size_t i = 0; i < batch->n; i++)
		rc_write_failed(writer, batch->actions[i], why, untouched ? DOUBT_NONE : DOUBT_ALL, failures);
	if (why->status != RC_QUEUE_FULL)
		return;
	if (target->most_calls > 1)
		target->most_calls /= 2;
	if (failures->fresh != NULL)
		target->wake = failures->fresh->retry.wake;
}

static void
disbelieve(rc_writer *writer, write_batch *batch, rc_status status, const char *what, write_failures *failures)
{
	const rc_server_name *server = &batch->target->server->name;
	rc_error	err;

	for (size_t i = 0; i < batch->n; i++)
		unknown(writer, batch->actions[i], status, what, failures);
	rc_error_set(&err, status, "%s", what);
	rc_link_blame(writer->client, server->host, server->port, &err);
}

static void
joint_answered(rc_writer *writer, write_batch *batch, write_failures *failures)
{
	bool		tested;
	bool		held;

	if (!rc_mutate_rows_answer(batch->call->response.message, &tested, &held))
		disbelieve(writer, batch, RC_PROTOCOL, "malformed answer about rows that are written together", failures);
	else if (!tested)
		disbelieve(writer, batch, RC_CONDITION_IGNORED, "answer about rows that are written together does not say whether their conditions held", failures);
	else if (!held && batch->actions[0]->joining == RC_JOIN_FOR_SPEED)
		put_back(writer, batch);
	else
	{
		for (size_t i = 0; i < batch->n; i++)
			rc_write_finish(writer, batch->actions[i], held ? RC_APPLIED : RC_REFUSED, NULL);
	}
}

static void
batch_answered(rc_writer *writer, write_batch *batch, write_failures *failures)
{
	write_target *target = batch->target;

	if (target->most_calls < writer->config.in_flight)
		target->most_calls++;
	if (batch->joint)
		joint_answered(writer, batch, failures);
	else if (read_answer(writer, batch, failures))
	{
		take_loads(writer, batch->call->response.message);
		for (size_t i = 0; i < batch->nparts; i++)
			conclude_part(writer, batch, &batch->parts[i], failures);
	}
	else
		disbelieve(writer, batch, RC_PROTOCOL, "malformed response to Multi", failures);
}

static void
take_batch(rc_writer *writer, write_batch *batch)
{
	write_failures failures = {0};
	uint64_t	applied = writer->stats.applied;

	writer->answer++;
	RC_ASSERT(batch->target->load >= batch->weight);
	batch->target->load -= batch->weight;
	for (size_t i = 0; i < batch->n; i++)
	{
		batch->actions[i]->said = SAID_NOTHING;
		batch->actions[i]->said_of_region = false;
		batch->actions[i]->nresults = 0;
	}
	if (batch->call == NULL)
		batch_failed(writer, batch, &batch->send_error, true, &failures);
	else if (batch->call->status != RC_OK)
		batch_failed(writer, batch, &batch->call->error, batch->call->undelivered, &failures);
	else
		batch_answered(writer, batch, &failures);
	rc_write_failures_end(writer, &failures);
	if (batch->call != NULL)
		rc_call_tell(batch->call, writer->stats.applied - applied);
	rc_call_free(batch->call);
	rc_write_batch_recycle(writer, batch);
}

bool
rc_write_take_answers(rc_writer *writer)
{
	bool		any = false;

	for (write_batch **at = &writer->flying; *at != NULL;)
	{
		write_batch *batch = *at;

		if (batch->call != NULL && !batch->call->done)
		{
			at = &batch->next;
			continue;
		}
		*at = batch->next;
		take_batch(writer, batch);
		any = true;
	}
	return any;
}
