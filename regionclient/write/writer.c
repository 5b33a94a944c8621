/*
 * writer.c
 *		Opens and closes writers, takes actions and gives out results.
 *
 * Nothing moves but in the caller's own calls: rc_writer_add looks for answers
 * from time to time and waits only while the window is full; rc_writer_flush
 * waits for all.  See writer_parts.h for the parts.
 *
 * An action is packed once, into one block of memory that holds its messages and
 * cells as they will be sent, and all that its outcome needs.  A Multi only joins
 * such blocks.  So a load allocates once for each row, and the window bounds the
 * memory of all that is not acknowledged.
 * Upstream: BufferedMutatorImpl, AsyncProcess.
 */
#include "writer_parts.h"

#include <string.h>

#include "regionclient/wire/cells.h"
#include "regionclient/cluster/client.h"
#include "regionclient/wire/mutation.h"
#include "regionclient/cluster/registry.h"
#include "regionclient/wire/tablename.h"

#define BATCH_BYTES		((size_t) 512 * 1024)
#define BATCH_ACTIONS	4000
#define IN_FLIGHT		4
#define WINDOW_BYTES	((size_t) 8 * 1024 * 1024)

/* hbase.rpc.rows.warning.threshold: servers warn above, and may refuse. */
#define MOST_ACTIONS	5000

/* Actions that wait for a flush may fill so many windows. */
#define ATOMIC_WINDOWS	2

/* Arrivals are looked at whenever so many bytes were added. */
#define POLL_BYTES		((size_t) 64 * 1024)

/* Time that passed outside of calls is not counted against actions, from this on (ms). */
#define PAUSE_NOTICED	50

/* ----- going on ----- */

/* The result that was given out last has been looked at. */
static void
drop_given(rc_writer *writer)
{
	if (writer->given != NULL)
		rc_write_action_free(writer, writer->given);
	writer->given = NULL;
}

/* Before answers and clocks are looked at: since the last look the host was away. */
static void
resume(rc_writer *writer)
{
	int64_t		now = rc_client_now(writer->client);

	if (writer->left_at != 0 && now - writer->left_at >= PAUSE_NOTICED)
		rc_write_pause(writer, now - writer->left_at);
	writer->left_at = now;
}

static void
leave(rc_writer *writer)
{
	writer->left_at = rc_client_now(writer->client);
}

/* Does all that can be done without waiting. */
static void
advance(rc_writer *writer, write_push push)
{
	do
	{
		rc_write_take_probes(writer);
		rc_write_take_answers(writer);
		rc_write_wake(writer);
		rc_write_locate(writer);
		if (writer->must_halt && !writer->halted)
			rc_writer_halt(writer);
	} while (rc_write_send(writer, push));
}

/* Says until when nothing will happen by itself. */
static void
want(rc_writer *writer)
{
	rc_client  *client = writer->client;
	int64_t		now = writer->sent_at;

	for (write_target *target = writer->targets; target != NULL; target = target->next)
	{
		if (target->n == 0 || write_free_calls(target) <= 0)
			continue;
		if (target->awaits_probe)
		{
			rc_client_want(client, INT64_MAX, target->probe != NULL ? rc_call_wait_kind(target->probe) : RC_WAIT_WRITE);
			continue;
		}
		if (target->wake > now)
			rc_client_want(client, target->wake, RC_WAIT_BACKOFF);
		else if (target->lanes_wake > now)
		{
			for (write_lane *lane = target->ready; lane != NULL; lane = lane->next_ready)
				rc_client_want(client, lane->wake > now ? lane->wake : INT64_MAX, RC_WAIT_BACKOFF);
		}
	}
	if (writer->flying != NULL)
		rc_client_want(client, INT64_MAX, rc_call_wait_kind(writer->flying->call));
}

static rc_status
wait(rc_writer *writer, rc_error *err)
{
	want(writer);
	return rc_client_wait(writer->client, err);
}

/* Lets in what has come, without waiting, when there is reason to look. */
static void
look(rc_writer *writer)
{
	if (writer->unpolled < POLL_BYTES && !writer->due)
		return;
	writer->unpolled = 0;
	resume(writer);
	rc_client_look(writer->client);
	advance(writer, PUSH_NONE);
	leave(writer);
}

/* ----- adding ----- */

/* What is to be allocated for an action besides its struct. */
typedef struct action_sizes
{
	size_t		ncells;
	size_t		cells;
	size_t		mutations;
	size_t		condition;
	size_t		nresults;
	size_t		total;			/* with the struct */
} action_sizes;

/* How many cells an Increment's answer has. */
static size_t
results_wanted(const rc_action *action)
{
	size_t		n = 0;

	for (size_t i = 0; i < action->nmutations && action->want_result; i++)
		if (action->mutations[i].kind == RC_INCREMENT)
			n += action->mutations[i].ncells;
	return n;
}

/*
 * Increments that the server knows again by their nonces: those alone in their
 * action.  In RowMutations it mixes up the nonces of different clients.
 */
static bool
has_nonce(const rc_action *action)
{
	return action->nmutations == 1 && action->mutations[0].kind == RC_INCREMENT;
}

/* Makes the messages in the scratch buffer, and measures. */
static rc_status
measure(rc_writer *writer, const rc_action *action, action_sizes *sizes, rc_error *err)
{
	rc_buf	   *out = &writer->scratch;
	uint64_t	nonce = has_nonce(action) ? ++writer->nonce : 0;

	rc_buf_reset(out);
	rc_action_put_mutations(out, action, writer->config.durability, nonce);
	sizes->mutations = out->len;
	rc_action_put_condition(out, action);
	if (out->failed)
		return rc_no_memory(err);
	sizes->condition = out->len - sizes->mutations;
	sizes->ncells = rc_action_cells(action, &sizes->cells);
	sizes->nresults = results_wanted(action);
	sizes->total = sizeof(write_action) + sizes->nresults * (sizeof(rc_cell) + RC_AMOUNT) +
		sizes->cells + out->len + (action->nmutations == 0 ? action->row.len : 0);
	return RC_OK;
}

/* The next part of the memory behind the struct. */
static uint8_t *
carve(uint8_t **at, size_t size)
{
	uint8_t    *part = *at;

	*at += size;
	return part;
}

/* A copy of the action; its messages are in the scratch buffer. */
static write_action *
pack(rc_writer *writer, const rc_action *action, const action_sizes *sizes)
{
	write_action *new = rc_write_action_alloc(writer, sizes->total);
	uint8_t    *at = (uint8_t *) (new + 1);

	if (new == NULL)
		return NULL;
	new->size = sizes->total;
	new->tag = action->tag;
	new->group = action->group;
	new->joining = action->joining;
	new->joint_bytes = sizes->cells + action->condition.filter.len + action->condition.value.len;
	new->nrows = action->rows > 0 ? action->rows : 1;
	new->conditional = action->condition.kind != RC_CONDITION_NONE;
	new->isolated = action->isolated;
	new->may_part = action->may_part;
	new->filtered = action->condition.kind == RC_CONDITION_FILTER;
	for (size_t i = 0; i < action->nmutations; i++)
		new->increments |= action->mutations[i].kind == RC_INCREMENT;
	new->resend = action->resend;
	new->nonce = has_nonce(action);
	new->want_result = action->want_result;
	new->nmutations = (uint32_t) action->nmutations;
	new->ncells = (uint32_t) sizes->ncells;
	new->most_results = (uint32_t) sizes->nresults;
	if (sizes->nresults > 0)
		new->results = (rc_cell *) carve(&at, sizes->nresults * sizeof(rc_cell));
	new->amounts = carve(&at, sizes->nresults * RC_AMOUNT);
	new->cells = rc_bytes_of(carve(&at, sizes->cells), sizes->cells);
	rc_action_write_cells(action, (uint8_t *) new->cells.data);
	rc_bytes_append(at, rc_buf_bytes(&writer->scratch));
	new->mutations = rc_bytes_of(carve(&at, sizes->mutations), sizes->mutations);
	new->condition = rc_bytes_of(carve(&at, sizes->condition), sizes->condition);
	RC_ASSERT(at + (action->nmutations == 0 ? action->row.len : 0) == (uint8_t *) new + sizes->total);
	new->row = rc_bytes_of(action->nmutations > 0 ? new->cells.data + CELL_ROW_AT : memcpy(at, action->row.data, action->row.len), action->row.len);
	return new;
}

static rc_status
enter_row(rc_writer *writer, write_action *action, rc_error *err)
{
	write_action *before = NULL;

	if (!rc_write_rows_ascend(writer, action->row))
	{
		bool		entered = rc_write_rows_enter_all(writer);

		action->hash = rc_write_row_hash(action->row);
		if (entered)
			before = rc_write_rows_find(&writer->rows, action->row, action->hash);
		if (!entered || (before == NULL && !rc_write_rows_put(writer, action)))
		{
			rc_write_action_release(writer, action);
			return rc_no_memory(err);
		}
	}
	writer->stats.added += action->nrows;
	writer->open += action->nrows;
	writer->open_bytes += action->size;
	writer->unpolled += action->size;
	if (before != NULL && (before->held.n > 0 || !write_are_peers(before, action)))
		write_list_put(&before->held, action);
	else
	{
		if (before != NULL)
			rc_write_join(before, action);
		rc_write_place(writer, action);
	}
	return RC_OK;
}

static bool
has_room(const rc_writer *writer, size_t size)
{
	return writer->open == 0 || writer->open_bytes + size <= writer->config.window_bytes;
}

/* Waits until the window has room for so many bytes. */
static rc_status
make_room(rc_writer *writer, size_t size, rc_error *err)
{
	rc_status	status = RC_OK;

	if (has_room(writer, size))
		return RC_OK;
	resume(writer);
	while (status == RC_OK)
	{
		advance(writer, PUSH_FULLEST);
		if (has_room(writer, size))
			break;
		status = wait(writer, err);
	}
	leave(writer);
	return status;
}

/* Atomic actions wait for a flush, so room for them is made by one, between two calls of the endpoint. */
static rc_status
make_atomic_room(rc_writer *writer, rc_bytes row, rc_error *err)
{
	if (writer->is_flushing || (writer->open_bytes > ATOMIC_WINDOWS * writer->config.window_bytes && rc_write_joint_begins(writer, row)))
		return rc_writer_flush(writer, err);
	return RC_OK;
}

/* A frame must hold the action. */
static rc_status
check(const rc_writer *writer, const rc_action *action, size_t *cells, rc_error *err)
{
	rc_status	status = rc_action_check(action, writer->config.max_cell_size, err);

	if (status != RC_OK)
		return status;
	rc_action_cells(action, cells);
	if (*cells > RC_MAX_REQUEST / 2)
		return rc_error_set(err, RC_TOO_LARGE, "the cells of a row exceed %zu bytes", RC_MAX_REQUEST / 2);
	if (*cells + action->condition.filter.len > RC_MAX_REQUEST)
		return rc_error_set(err, RC_TOO_LARGE, "the cells and the condition of a row exceed %zu bytes", RC_MAX_REQUEST);
	return RC_OK;
}

rc_status
rc_writer_check(const rc_writer *writer, const rc_action *action, rc_error *err)
{
	return check(writer, action, &(size_t) {0}, err);
}

rc_status
rc_writer_add(rc_writer *writer, const rc_action *action, rc_error *err)
{
	action_sizes sizes;
	write_action *new;
	size_t		cells;
	rc_status	status;

	drop_given(writer);
	status = check(writer, action, &cells, err);
	if (status == RC_OK && !writer->halted)
	{
		writer->is_atomic = action->joining == RC_JOIN_ATOMICALLY;
		status = writer->is_atomic && writer->config.endpoint != RC_ENDPOINT_ABSENT ? make_atomic_room(writer, action->row, err) :
			make_room(writer, sizeof(write_action) + cells, err);
	}
	if (status == RC_OK && writer->halted)
		status = rc_error_set(err, RC_INVALID, "the writer is halted");
	if (status == RC_OK)
		status = measure(writer, action, &sizes, err);
	if (status != RC_OK)
		return status;
	new = pack(writer, action, &sizes);
	if (new == NULL)
		return rc_no_memory(err);
	status = enter_row(writer, new, err);
	if (status == RC_OK)
		look(writer);
	return status;
}

/* ----- results ----- */

const rc_result *
rc_writer_next(rc_writer *writer)
{
	write_action *action = write_list_take(&writer->done);
	rc_result  *result = &writer->result;

	drop_given(writer);
	writer->given = action;
	if (action == NULL)
		return NULL;
	RC_ASSERT(action->finished && !action->entered && action->held.first == NULL);
	memset(result, 0, sizeof(*result));
	result->joint_call = action->joint_call;
	result->too_old = action->too_old;
	result->was_wanted = action->want_result;
	result->lost_attempts = action->lost_attempts;
	result->tag = action->tag;
	result->row = action->row;
	result->outcome = action->outcome;
	if (action->outcome == RC_FAILED || action->outcome == RC_UNKNOWN)
		result->error = action->why != NULL ? &action->why->error : &writer->no_memory;
	if (action->outcome == RC_APPLIED)
	{
		result->cells = action->results;
		result->ncells = action->nresults;
	}
	return result;
}

void
rc_writer_start_flush(rc_writer *writer)
{
	resume(writer);
	advance(writer, PUSH_ALL);
	leave(writer);
}

rc_status
rc_writer_flush(rc_writer *writer, rc_error *err)
{
	rc_status	status = RC_OK;

	drop_given(writer);
	resume(writer);
	writer->is_flushing = true;
	for (;;)
	{
		advance(writer, PUSH_ALL);
		if (writer->open == 0)
			break;
		status = wait(writer, err);
		if (status != RC_OK)
			break;
	}
	RC_ASSERT(writer->open > 0 || (writer->open_bytes == 0 && writer->rows.n == 0 && writer->unplaced.n == 0));
	writer->is_flushing = writer->open > 0;
	leave(writer);
	return status;
}

/* Does for all writers what needs no wait.  Returns the position of the first one without open actions, or n. */
static size_t
advance_all(rc_writer *const *writers, size_t n)
{
	size_t		done = n;

	for (size_t i = 0; i < n; i++)
	{
		rc_writer  *writer = writers[i];

		if (writer != NULL)
		{
			if (writers[0] == NULL || writer->client != writers[0]->client)
				rc_client_look(writer->client);
			writer->is_flushing = true;
			rc_writer_start_flush(writer);
			writer->is_flushing = writer->open > 0;
		}
		if (done == n && (writer == NULL || writer->open == 0))
			done = i;
	}
	return done;
}

rc_status
rc_writer_flush_any(rc_writer *const *writers, size_t n, size_t *done, rc_error *err)
{
	rc_status	status = RC_OK;

	RC_ASSERT(n > 0);
	while (status == RC_OK && (*done = advance_all(writers, n)) == n)
	{
		for (size_t i = 1; i < n; i++)
		{
			if (writers[i]->client == writers[0]->client)
				want(writers[i]);
		}
		status = wait(writers[0], err);
		/* The time of this wait counts against the actions of all. */
		for (size_t i = 0; i < n; i++)
			leave(writers[i]);
	}
	return status;
}

rc_endpoint_state
rc_writer_endpoint(const rc_writer *writer)
{
	return writer->config.endpoint;
}

void
rc_writer_set_endpoint(rc_writer *writer, rc_endpoint_state endpoint)
{
	RC_ASSERT(writer->config.endpoint == RC_ENDPOINT_UNKNOWN && !writer->is_asking);
	writer->config.endpoint = endpoint;
}

/* Ends an action that will not be sent. */
static void
not_sent(rc_writer *writer, write_action *action)
{
	rc_write_finish(writer, action, action->doubtful ? RC_UNKNOWN : RC_NOT_SENT, action->why);
}

/* Those that wait behind others of their rows; the others need not be ended first. */
static void
halt_held(rc_writer *writer)
{
	for (size_t i = 0; i < writer->rows.nslots; i++)
	{
		write_action *action = writer->rows.slots[i].action;

		if (action == NULL)
			continue;
		write_list_join(&writer->unplaced, &action->held);
		memset(&action->held, 0, sizeof(action->held));
	}
}

/* Moves all unfinished actions that are not in flight to writer->unplaced. */
static void
gather_waiting_actions(rc_writer *writer)
{
	write_action *action;

	halt_held(writer);
	while ((action = rc_write_lanes_drain(writer)) != NULL)
		write_list_put(&writer->unplaced, action);
	for (write_retry *retry = writer->retries; retry != NULL; retry = retry->next)
	{
		write_list_join(&writer->unplaced, &retry->resting);
		memset(&retry->resting, 0, sizeof(retry->resting));
	}
}

void
rc_writer_halt(rc_writer *writer)
{
	write_action *action;

	drop_given(writer);
	writer->halted = true;
	rc_locate_reset(&writer->locate);
	writer->nsorted = 0;
	gather_waiting_actions(writer);
	while ((action = write_list_take(&writer->unplaced)) != NULL)
		not_sent(writer, action);
}

void
rc_writer_get_stats(const rc_writer *writer, rc_writer_stats *stats)
{
	*stats = writer->stats;
	RC_ASSERT(stats->added ==
			  writer->open + stats->applied + stats->refused + stats->failed + stats->unknown + stats->not_sent);
	stats->waiting = writer->open - stats->in_flight;
}

/* ----- opening and closing ----- */

static void
list_free(rc_writer *writer, write_list *list)
{
	write_action *action;

	while ((action = write_list_take(list)) != NULL)
		rc_write_action_free(writer, action);
}

static void
writer_release(rc_child *child)
{
	rc_writer  *writer = (rc_writer *) child;
	rc_client  *client = writer->client;

	drop_given(writer);
	rc_locate_reset(&writer->locate);
	gather_waiting_actions(writer);
	list_free(writer, &writer->unplaced);
	list_free(writer, &writer->done);
	rc_write_batches_free(writer, writer->cancelled);
	rc_write_lanes_free(writer);
	rc_client_free(client, writer->rows.slots);
	rc_buf_free(&writer->rows.last);
	rc_buf_free(&writer->scratch);
	rc_client_free(client, (void *) writer->table.data);
	rc_link_trim(client);
}

void
rc_writer_close(rc_writer *writer, bool cancelled)
{
	if (writer == NULL)
		return;
	if (writer->locate.phase == RC_LOCATE_META)
		rc_registry_stop(writer->client->registry);
	writer->cancelled = cancelled;
	rc_child_free(writer->client, &writer->child);
}

static void
set_config(rc_writer *writer, const rc_writer_config *config)
{
	rc_writer_config *c = &writer->config;

	*c = *config;
	if (c->batch_bytes == 0)
		c->batch_bytes = BATCH_BYTES;
	c->batch_bytes = rc_min(c->batch_bytes, RC_MAX_REQUEST / 2);
	if (c->batch_actions == 0)
		c->batch_actions = BATCH_ACTIONS;
	c->batch_actions = rc_min(c->batch_actions, MOST_ACTIONS);
	if (c->in_flight <= 0)
		c->in_flight = IN_FLIGHT;
	if (c->window_bytes == 0)
		c->window_bytes = WINDOW_BYTES;
	if (c->max_cell_size == 0)
		c->max_cell_size = RC_MAX_CELL_SIZE;
	/* lengths of cells are Java ints */
	c->max_cell_size = rc_min(c->max_cell_size, RC_MAX_REQUEST / 2);
}

rc_status
rc_writer_open(rc_client *client, rc_bytes table, const rc_writer_config *config,
			   rc_writer **writer, rc_error *err)
{
	rc_writer  *new = rc_child_alloc(client, sizeof(rc_writer), writer_release);

	*writer = NULL;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	set_config(new, config);
	new->nonce_group = rc_client_nonce_group(client);
	rc_retry_init(&new->retry, client);
	rc_locate_init(&new->locate, client);
	rc_buf_init(&new->scratch, &client->host);
	rc_buf_init(&new->rows.last, &client->host);
	rc_no_memory(&new->no_memory);
	if (!rc_bytes_copy(&client->host, rc_table_name_bare(table), &new->table))
	{
		rc_child_free(client, &new->child);
		return rc_no_memory(err);
	}
	*writer = new;
	return RC_OK;
}
