/*
 * writer_answer.c
 *		Processes the responses to a writer's batches, and the failures of their calls.
 *
 * A response is trusted only if it is consistent.  Its verdict on each action is recorded first, and the actions get
 * their outcomes only after the whole response has been parsed.  An action that is reported twice, or not at all, has
 * an unknown outcome.
 *
 * A region that reports its load gets the backoff that the Java client would apply, up to MAX_BACKPRESSURE_BACKOFF_MS.
 * Upstream: AsyncRequestFutureImpl, RSRpcServices.multi, ResponseConverter.
 */
#include "writer_parts.h"

#include <stdio.h>
#include <string.h>

#include "regionclient/wire/cells.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/mutation.h"
#include "regionclient/base/status.h"

/* Maximum backoff for a region that reports load. */
#define MAX_BACKPRESSURE_BACKOFF_MS	5000
/* Backoff at full load: pressure p (0 to 1) gives 5 min * p^4, as in Java's ExponentialClientBackoffPolicy. */
#define BACKOFF_AT_FULL_PRESSURE_MS	300000.0

/* Heap occupancy adds pressure from 0.1 at the low watermark to 1 at the high watermark. */
#define HEAP_LOW_WATERMARK_PERCENT	95
#define HEAP_HIGH_WATERMARK_PERCENT	98

/* ----- parsing a response ----- */

/* Records the response's verdict on an action.  A second verdict makes it inconsistent. */
static void
record_verdict(write_action *action, write_verdict said)
{
	action->said = action->said == VERDICT_MISSING ? said : VERDICT_INCONSISTENT;
}

static void
record_action_failure(rc_writer *writer, write_action *action, const rc_error *why, write_failures *failures)
{
	record_verdict(action, VERDICT_FAILED);
	rc_write_error_set(writer, &action->said_why, rc_write_error(writer, why, failures));
}

/* Finds the action's own cell with the same family and qualifier as `cell`. */
static bool
find_column_in_action(const write_action *action, const rc_cell *cell, rc_cell *column)
{
	rc_bytes	block = action->cells;

	while (rc_cell_read(&block, column))
		if (rc_bytes_equal(column->family, cell->family) && rc_bytes_equal(column->qualifier, cell->qualifier))
			return true;
	return false;
}

/* Stores one cell of an Increment's result in the action. */
static void
store_result_cell(write_action *action, const rc_cell *cell)
{
	rc_cell    *to = &action->results[action->nresults];
	uint8_t    *amount;

	/* no result was requested, or the cell is from another mutation of the row */
	if (action->results == NULL)
		return;
	if (action->nresults == action->most_results || cell->value.len != RC_AMOUNT ||
		!rc_bytes_equal(cell->row, action->row) || !find_column_in_action(action, cell, to))
	{
		action->said = VERDICT_INCONSISTENT;
		return;
	}
	amount = action->amounts + RC_AMOUNT * action->nresults++;
	memcpy(amount, cell->value.data, RC_AMOUNT);
	to->value = rc_bytes_of(amount, RC_AMOUNT);
	to->timestamp = cell->timestamp;
	to->type = RC_CELL_PUT;
}

/* Reads a result's cells from the cell block or the message.  Returns false if they are malformed or missing. */
static bool
read_result_cells(write_action *action, const rc_multi_item *item, rc_bytes *block)
{
	rc_cell		cell;
	rc_reader	r;

	for (uint64_t i = 0; i < item->ncells; i++)
	{
		if (!rc_cell_read(block, &cell))
			return false;
		store_result_cell(action, &cell);
	}
	if (!item->in_message)
		return true;
	rc_reader_init(&r, item->result);
	while (rc_result_cell_next(&r, &cell))
		store_result_cell(action, &cell);
	return !r.failed;
}

/* Records the failure of a whole region for each of its actions. */
static void
record_region_failure(rc_writer *writer, const write_batch *batch, const write_part *part,
					  const rc_error *why, write_failures *failures)
{
	for (size_t i = 0; i < part->n; i++)
	{
		record_action_failure(writer, batch->actions[part->first + i], why, failures);
		batch->actions[part->first + i]->said_of_region = true;
	}
}

/* Reads a RegionActionResult for non-atomic actions.  Returns false if it is malformed. */
static bool
read_non_atomic_results(rc_writer *writer, const write_batch *batch, const write_part *part,
						rc_multi_answer *answer, rc_bytes *block, write_failures *failures)
{
	const rc_multi_item *item = &answer->item;

	while (rc_multi_answer_next_in_region(answer))
	{
		write_action *action;

		if (item->whole_region)
		{
			record_region_failure(writer, batch, part, &item->error, failures);
			continue;
		}
		if (item->index >= part->n)
			return false;
		action = batch->actions[part->first + item->index];
		if (item->failed)
			record_action_failure(writer, action, &item->error, failures);
		else
			record_verdict(action, item->has_result ? VERDICT_APPLIED : VERDICT_INCONSISTENT);
		if (!read_result_cells(action, item, block))
			return false;
	}
	return true;
}

/*
 * Reads a RegionActionResult for one atomic action.  All result cells are in the first result.  `processed` says
 * whether the condition was true; some servers omit it for an unconditional action, and send only its results.
 */
static bool
read_atomic_result(rc_writer *writer, write_action *action, rc_multi_answer *answer, rc_bytes *block,
				   write_failures *failures)
{
	const rc_multi_item *item = &answer->item;
	bool		failed = false;
	bool		any = false;

	while (rc_multi_answer_next_in_region(answer))
	{
		if (item->failed && !failed)
			record_action_failure(writer, action, &item->error, failures);
		failed |= item->failed;
		any = true;
		if (!item->whole_region && item->index >= action->nmutations)
			return false;
		if (!read_result_cells(action, item, block))
			return false;
	}
	if (failed)
		return true;
	if (answer->has_processed && answer->processed)
		record_verdict(action, VERDICT_APPLIED);
	else if (answer->has_processed)
		record_verdict(action, action->conditional ? VERDICT_REFUSED : VERDICT_INCONSISTENT);
	else if (any)
		record_verdict(action, action->conditional ? VERDICT_UNTESTED : VERDICT_APPLIED);
	return true;
}

/* Records the response's verdict on each action.  Returns false if the response is inconsistent. */
static bool
read_multi_response(rc_writer *writer, write_batch *batch, write_failures *failures)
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
			good = read_atomic_result(writer, batch->actions[part->first], &answer, &block, failures);
		else
			good = read_non_atomic_results(writer, batch, part, &answer, &block, failures);
		if (!good)
			return false;
	}
	return rc_multi_answer_good(&answer) && block.len == 0;
}

/* ----- from verdicts to outcomes ----- */

static void
finish_as_unknown(rc_writer *writer, write_action *action, rc_status status, const char *what, write_failures *failures)
{
	const write_target *target = action->sent_to;
	rc_error	err;

	rc_error_set(&err, status, "%s", what);
	snprintf(err.server, sizeof(err.server), "%s:%u", target->server->name.host, target->server->name.port);
	rc_write_finish(writer, action, RC_UNKNOWN, rc_write_error(writer, &err, failures));
}

/*
 * Determines whether a failed action may have been applied.  A region applies its plain Puts and Deletes together,
 * but in several mini-batches if it cannot get all their row locks at once.  An error between two mini-batches is
 * reported for all actions, even those already applied (HRegion.batchMutate, RSRpcServices.doNonAtomicBatchOp).
 */
static write_doubt
how_much_may_be_applied(const write_part *part, const write_action *action, rc_status status)
{
	bool		between = status == RC_REGION_BUSY || status == RC_NOT_SERVING || status == RC_SERVER_STOPPING;

	if (!rc_status_lookup(status)->untouched)
		return DOUBT_ALL;
	if (between && part->n > 1 && !action->nonce && !action->said_of_region)
		return DOUBT_PARTS;
	return DOUBT_NONE;
}

static void
retry_or_finish_failed_action(rc_writer *writer, const write_part *part, write_action *action, write_failures *failures)
{
	write_error *why = action->said_why;

	/* the error could not be stored for lack of memory, so the outcome is unknown */
	if (why == NULL)
	{
		rc_write_finish(writer, action, RC_UNKNOWN, NULL);
		return;
	}
	action->said_why = NULL;	/* `why` takes over the reference */
	rc_write_failed(writer, action, &why->error, how_much_may_be_applied(part, action, why->error.status), failures);
	rc_write_error_set(writer, &why, NULL);
}

static void
apply_verdict_to_action(rc_writer *writer, const write_part *part, write_action *action, write_failures *failures)
{
	write_verdict said = action->said;

	if (said == VERDICT_APPLIED && action->nresults < action->most_results)
		said = VERDICT_INCONSISTENT;
	if (said == VERDICT_APPLIED)
		rc_write_finish(writer, action, RC_APPLIED, NULL);
	else if (said == VERDICT_REFUSED && action->doubtful)
		rc_write_finish(writer, action, RC_UNKNOWN, action->why);
	else if (said == VERDICT_REFUSED)
		rc_write_finish(writer, action, RC_REFUSED, NULL);
	else if (said == VERDICT_FAILED)
		retry_or_finish_failed_action(writer, part, action, failures);
	else if (said == VERDICT_UNTESTED)
		finish_as_unknown(writer, action, RC_CONDITION_IGNORED,
						  "response to Multi does not say whether the condition of a row held", failures);
	else if (said == VERDICT_MISSING)
		finish_as_unknown(writer, action, RC_PROTOCOL, "response to Multi has no result for a row", failures);
	else
		finish_as_unknown(writer, action, RC_PROTOCOL, "response to Multi has results for a row that cannot be",
						  failures);
}

/* Returns the first error that the response reports for the actions of one RegionAction, or NULL. */
static const write_error *
first_error_of_region_action(const write_batch *batch, const write_part *part)
{
	for (size_t i = 0; i < part->n; i++)
		if (batch->actions[part->first + i]->said == VERDICT_FAILED)
			return batch->actions[part->first + i]->said_why;
	return NULL;
}

/* Updates a region's cached location, and requeues the actions waiting for it if that has changed, after a failure. */
static void
update_location_after_failure(rc_writer *writer, const write_batch *batch, const write_part *part, const rc_error *why)
{
	write_action *action = batch->actions[part->first];

	rc_locate_learn(part->region, why, rc_write_retry_of(writer, action));
	rc_write_lane_doubt(writer, part->region);
}

/* Pauses a busy, throttled or opening region until the backoff of its failed actions ends. */
static void
pause_sending_to_region(rc_writer *writer, const write_part *part, const rc_error *why, const write_failures *failures)
{
	if (failures->fresh != NULL && (why->status == RC_REGION_BUSY || why->status == RC_THROTTLED ||
									why->status == RC_REGION_OPENING))
		rc_write_lane_rest(writer, part->region->name, failures->fresh->retry.wake);
}

static void
apply_verdicts_of_region_action(rc_writer *writer, write_batch *batch, const write_part *part, write_failures *failures)
{
	const write_error *why = first_error_of_region_action(batch, part);
	rc_error	copy;

	if (why != NULL)
	{
		copy = why->error;
		update_location_after_failure(writer, batch, part, &copy);
	}
	for (size_t i = 0; i < part->n; i++)
		apply_verdict_to_action(writer, part, batch->actions[part->first + i], failures);
	if (why != NULL)
		pause_sending_to_region(writer, part, &copy, failures);
}

/* ----- pressure ----- */

static double
pressure_from_region_load(const rc_region_pressure *p)
{
	double		most = p->memstore > p->compaction ? p->memstore / 100.0 : p->compaction / 100.0;
	double		heap = 0;

	if (p->heap >= HEAP_HIGH_WATERMARK_PERCENT)
		heap = 1;
	else if (p->heap >= HEAP_LOW_WATERMARK_PERCENT)
		heap = 0.1 +
			0.9 * (p->heap - HEAP_LOW_WATERMARK_PERCENT) / (HEAP_HIGH_WATERMARK_PERCENT - HEAP_LOW_WATERMARK_PERCENT);
	return heap > most ? heap : most;
}

static void
apply_backpressure(rc_writer *writer, rc_bytes message)
{
	int64_t		now = rc_client_now(writer->client);
	rc_multi_loads loads;
	rc_region_pressure pressure;
	rc_bytes	region;

	rc_multi_loads_begin(&loads, message);
	while (rc_multi_loads_next(&loads, &region, &pressure))
	{
		double		p = pressure_from_region_load(&pressure);
		double		pause = BACKOFF_AT_FULL_PRESSURE_MS * p * p * p * p;

		if (pause > MAX_BACKPRESSURE_BACKOFF_MS)
			pause = MAX_BACKPRESSURE_BACKOFF_MS;
		if (pause >= 1)
			rc_write_lane_rest(writer, region, now + (int64_t) pause);
	}
}

/* ----- answers ----- */

/* Requeues the actions of an unapplied batch without backoff.  Those of an endpoint call are then sent individually. */
static void
requeue_batch(rc_writer *writer, write_batch *batch)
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

/* Retries or finishes the actions of a batch whose whole call has failed. */
static void
retry_or_finish_failed_batch(rc_writer *writer, write_batch *batch, const rc_error *why, bool untouched,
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
		requeue_batch(writer, batch);
		return;
	}
	/* The request was too large: halve the batch limits and resend. */
	if (why->status == RC_REQUEST_TOO_LARGE && batch->n > 1 && !batch->joint)
	{
		writer->config.batch_actions = (batch->n + 1) / 2;
		writer->config.batch_bytes = (batch->bytes + 1) / 2;
		requeue_batch(writer, batch);
		return;
	}
	for (size_t i = 0; i < batch->nparts; i++)
		update_location_after_failure(writer, batch, &batch->parts[i], why);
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

/* Gives all actions of a batch an unknown outcome after an invalid response, and blames the server. */
static void
reject_invalid_response(rc_writer *writer, write_batch *batch, rc_status status, const char *what,
						write_failures *failures)
{
	const rc_server_name *server = &batch->target->server->name;
	rc_error	err;

	for (size_t i = 0; i < batch->n; i++)
		finish_as_unknown(writer, batch->actions[i], status, what, failures);
	rc_error_set(&err, status, "%s", what);
	rc_link_blame(writer->client, server->host, server->port, &err);
}

static void
process_endpoint_response(rc_writer *writer, write_batch *batch, write_failures *failures)
{
	bool		tested;
	bool		held;

	if (!rc_mutate_rows_answer(batch->call->response.message, &tested, &held))
		reject_invalid_response(writer, batch, RC_PROTOCOL, "malformed answer about rows that are written together",
								failures);
	else if (!tested)
		reject_invalid_response(writer, batch, RC_CONDITION_IGNORED,
								"answer about rows that are written together does not say whether their "
								"conditions held",
								failures);
	else if (!held && batch->actions[0]->joining == RC_JOIN_FOR_SPEED)
		requeue_batch(writer, batch);
	else
	{
		for (size_t i = 0; i < batch->n; i++)
			rc_write_finish(writer, batch->actions[i], held ? RC_APPLIED : RC_REFUSED, NULL);
	}
}

static void
process_batch_response(rc_writer *writer, write_batch *batch, write_failures *failures)
{
	write_target *target = batch->target;

	if (target->most_calls < writer->config.in_flight)
		target->most_calls++;
	if (batch->joint)
		process_endpoint_response(writer, batch, failures);
	else if (read_multi_response(writer, batch, failures))
	{
		apply_backpressure(writer, batch->call->response.message);
		for (size_t i = 0; i < batch->nparts; i++)
			apply_verdicts_of_region_action(writer, batch, &batch->parts[i], failures);
	}
	else
		reject_invalid_response(writer, batch, RC_PROTOCOL, "malformed response to Multi", failures);
}

static void
complete_batch(rc_writer *writer, write_batch *batch)
{
	write_failures failures = {0};
	uint64_t	applied = writer->stats.applied;

	writer->answer++;
	RC_ASSERT(batch->target->load >= batch->weight);
	batch->target->load -= batch->weight;
	for (size_t i = 0; i < batch->n; i++)
	{
		batch->actions[i]->said = VERDICT_MISSING;
		batch->actions[i]->said_of_region = false;
		batch->actions[i]->nresults = 0;
	}
	if (batch->call == NULL)
		retry_or_finish_failed_batch(writer, batch, &batch->send_error, true, &failures);
	else if (batch->call->status != RC_OK)
		retry_or_finish_failed_batch(writer, batch, &batch->call->error, batch->call->undelivered, &failures);
	else
		process_batch_response(writer, batch, &failures);
	rc_write_failures_end(writer, &failures);
	if (batch->call != NULL)
		rc_call_tell(batch->call, writer->stats.applied - applied);
	rc_call_free(batch->call);
	rc_write_batch_recycle(writer, batch);
}

void
rc_write_take_answers(rc_writer *writer)
{
	for (write_batch **at = &writer->flying; *at != NULL;)
	{
		write_batch *batch = *at;

		if (batch->call != NULL && !batch->call->done)
		{
			at = &batch->next;
			continue;
		}
		*at = batch->next;
		complete_batch(writer, batch);
	}
}
