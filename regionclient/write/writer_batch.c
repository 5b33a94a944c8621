/*
 * writer_batch.c
 *		Fills batches with a writer's actions, and sends each as one Multi.
 *
 * In a Multi each region has one RegionAction for its plain actions, and one
 * for each action that has a condition or several mutations.  A batch is filled for
 * the connection that it is sent on, by what that knows of its server (writer_form.c).
 * Upstream: AsyncRequestFutureImpl, RSRpcServices.multi.
 */
#include "writer_parts.h"

#include "regionclient/wire/field.h"
#include "regionclient/wire/mutation.h"

#define LEAST_ATOMIC	16

/*
 * A handler waits for the WAL after each atomic action, and only concurrent handlers share a sync.  So while a full
 * batch of these waits, it is sent in so many calls of less weight.
 */
#define ATOMIC_CALLS	4

/* A call of the endpoint weighs as much as a batch from so many rows on, and at least a quarter of one. */
#define HEAVY_ROWS		256
#define LEAST_WEIGHT	(WRITE_BATCH_WEIGHT / 4)

/*
 * A server whose memstores are full makes writes wait, but not calls of the endpoint, nor the single conditional
 * mutations of a Multi.  These could exhaust its heap.  So after so many bytes of them a probe is sent, which does wait.
 */
#define PACED_BYTES		((size_t) 8 * 1024 * 1024)

/* While the window is full, batches that are not are sent until so small a part of it is in flight. */
#define FLYING_PART		3

/* ----- which actions go into a batch ----- */

static write_batch *
batch_get(rc_writer *writer, size_t n)
{
	rc_host    *host = &writer->client->host;
	write_batch *batch = writer->spare;
	size_t		each = sizeof(write_action *) + sizeof(write_part) + sizeof(rc_bytes);

	if (batch != NULL)
		writer->spare = batch->next;
	if (batch != NULL && batch->cap < n)
	{
		host->free(host->ctx, batch);
		batch = NULL;
	}
	if (batch == NULL)
	{
		batch = host->alloc(host->ctx, sizeof(write_batch) + n * each);
		if (batch == NULL)
			return NULL;
		batch->cap = n;
		batch->parts = (write_part *) (batch + 1);
		batch->blocks = (rc_bytes *) (batch->parts + n);
		batch->actions = (write_action **) (batch->blocks + n);
	}
	batch->n = batch->nparts = batch->bytes = batch->flying_bytes = 0;
	batch->call = NULL;
	batch->single = batch->joint = false;
	return batch;
}

void
rc_write_batch_recycle(rc_writer *writer, write_batch *batch)
{
	for (size_t i = 0; i < batch->nparts; i++)
		rc_region_unref(batch->parts[i].region);
	RC_ASSERT(writer->flying_bytes >= batch->flying_bytes);
	writer->flying_bytes -= batch->flying_bytes;
	batch->next = writer->spare;
	writer->spare = batch;
}

static void
add_part(write_batch *batch, rc_region *region, size_t first, size_t n, bool atomic)
{
	RC_ASSERT(batch->nparts < batch->cap && first + n <= batch->cap);
	batch->parts[batch->nparts++] = (write_part) {rc_region_ref(region), first, n, atomic};
}

/* What a batch that is being filled may still take. */
typedef struct room
{
	size_t		actions;
	size_t		atomic;
	size_t		bytes;
	const rc_capabilities *can; /* As in rc_write_form. */
} room;

static bool
fits(const room *left, const write_batch *batch, const write_action *action)
{
	if (batch->n == 0)
		return true;
	return left->actions > 0 && write_wire_bytes(action) <= left->bytes &&
		(left->atomic > 0 || !write_is_atomic(action));
}

/* Takes actions of one lane into the batch: plain ones in front of the others. */
static void
take_lane(rc_writer *writer, write_batch *batch, write_lane *lane, room *left)
{
	size_t		first = batch->n;
	size_t		plain = 0;

	while (lane->list.first != NULL && fits(left, batch, lane->list.first))
	{
		write_action *action = lane->list.first;
		bool		atomic = write_is_atomic(action);
		rc_capability ignored;
		write_form	form = batch->n > 0 ? rc_write_form(writer, left->can, lane, &ignored) : FORM_BATCH;

		if (form != FORM_BATCH && form != FORM_NEEDLESS)
			break;
		rc_write_lane_take(lane);
		if (form == FORM_NEEDLESS)
		{
			rc_write_finish(writer, action, RC_APPLIED, NULL);
			continue;
		}
		left->actions--;
		left->bytes -= rc_min(left->bytes, write_wire_bytes(action));
		left->atomic -= atomic && left->atomic > 0;
		batch->bytes += write_wire_bytes(action);
		batch->actions[batch->n++] = action;
		if (!atomic)
		{
			batch->actions[batch->n - 1] = batch->actions[first + plain];
			batch->actions[first + plain++] = action;
		}
	}
	if (plain > 0)
		add_part(batch, lane->region, first, plain, false);
	for (size_t i = first + plain; i < batch->n; i++)
		add_part(batch, lane->region, i, 1, true);
}

static write_action *
take_one(write_lane *lane)
{
	write_action *action = rc_write_lane_take(lane);

	if (lane->list.first == NULL)
		rc_write_lane_unready(lane);
	return action;
}

/* Makes the first n actions of a lane the batch's only part. */
static void
take_part(write_batch *batch, write_lane *lane, size_t n)
{
	for (; batch->n < n; batch->n++)
	{
		batch->actions[batch->n] = take_one(lane);
		batch->bytes += write_wire_bytes(batch->actions[batch->n]);
	}
	add_part(batch, lane->region, 0, n, false);
}

/* How many atomic actions a batch takes: all that may be sent now get their share. */
static size_t
atomic_share(const write_target *target)
{
	size_t		calls = (size_t) write_free_calls(target);
	size_t		share = (target->atomic + calls - 1) / calls;

	if (target->atomic >= WRITE_MOST_ATOMIC)
		return WRITE_MOST_ATOMIC / ATOMIC_CALLS;
	return share < LEAST_ATOMIC ? LEAST_ATOMIC : share;
}

/* Fills a batch from the lanes that do not rest, of which there is one. */
static void
fill(rc_writer *writer, write_batch *batch, const rc_capabilities *can, int64_t now)
{
	write_target *target = batch->target;
	room		left = {batch->single ? 1 : batch->cap, atomic_share(target), writer->config.batch_bytes, can};
	write_lane *next;

	left.actions = rc_min(left.actions, writer->config.batch_actions);
	for (write_lane *lane = target->ready; lane != NULL && left.actions > 0 && left.bytes > 0; lane = next)
	{
		next = lane->next_ready;
		if (lane->wake > now)
			continue;
		take_lane(writer, batch, lane, &left);
		if (lane->list.first == NULL)
			rc_write_lane_unready(lane);
		else if (left.atomic == 0 || write_joining(writer, lane->list.first) == RC_JOIN_NEVER)
			break;
	}
}

/* ----- sending ----- */

/* The Multi, into the writer's scratch. */
static void
put_request(rc_writer *writer, const write_batch *batch)
{
	rc_buf	   *out = &writer->scratch;
	bool		nonces = false;

	for (size_t i = 0; i < batch->nparts; i++)
	{
		const write_part *part = &batch->parts[i];
		write_action *const *actions = &batch->actions[part->first];
		size_t		begin = rc_region_action_begin(out, part->region->name, part->atomic);
		uint32_t	index = 0;

		for (size_t j = 0; j < part->n; j++)
		{
			rc_region_action_put(out, actions[j]->mutations, writer->config.gate, &index);
			nonces |= actions[j]->nonce;
		}
		rc_region_action_end(out, begin, part->atomic && !batch->single ? actions[0]->condition : rc_bytes_of(NULL, 0));
	}
	if (batch->single)
		rc_field_put_bytes(out, RC_MULTI_CONDITION, batch->actions[0]->condition);
	if (nonces)
		rc_multi_request_end(out, writer->nonce_group);
}

int64_t
rc_write_call_expires(const rc_client *client)
{
	int64_t		now = rc_client_now(client);
	int64_t		expires = now + client->config.rpc_timeout;
	int64_t		deadline = rc_client_deadline(client, now);

	return expires < deadline ? expires : deadline;
}

static rc_status
send_batch(rc_writer *writer, write_batch *batch, rc_link *link)
{
	rc_request	request = {0};

	rc_buf_reset(&writer->scratch);
	(batch->joint ? rc_write_joint_request : put_request) (writer, batch);
	if (writer->scratch.failed)
		return rc_error_set(&batch->send_error, RC_NO_MEMORY, "out of memory");
	for (size_t i = 0; i < batch->n; i++)
		batch->blocks[i] = batch->actions[i]->cells;
	request.method = batch->joint ? "ExecService" : "Multi";
	request.kind = RC_WAIT_WRITE;
	request.region = batch->parts[0].region->name;
	request.packed = rc_bytes_of(writer->scratch.data, writer->scratch.len);
	request.cells = batch->blocks;
	request.ncells = batch->joint ? 0 : batch->n;
	request.once = true;
	request.deadline = rc_client_deadline(writer->client, writer->sent_at);
	return rc_link_send(link, &request, rc_write_call_expires(writer->client), &batch->call, &batch->send_error);
}

/* Notes where each action of the batch is, should the answer get lost. */
static void
batch_sent(rc_writer *writer, write_batch *batch)
{
	for (size_t i = 0; i < batch->nparts; i++)
		for (size_t j = 0; j < batch->parts[i].n; j++)
		{
			write_action *action = batch->actions[batch->parts[i].first + j];

			batch->flying_bytes += action->size;
			if (batch->joint || (action->conditional && !batch->single))
				batch->target->server->unpaced += write_wire_bytes(action);
			action->joint_call = batch->joint ? writer->stats.rpcs + 1 : 0;
			action->resend &= !batch->joint || action->joining != RC_JOIN_ATOMICALLY;
			rc_write_expose(writer, action, true);
			if (action->doubtful)
				continue;
			action->sent_to = batch->target;
			action->sent_seqnum = batch->parts[i].region->seqnum;
		}
	writer->flying_bytes += batch->flying_bytes;
	writer->stats.rpcs++;
	writer->stats.bytes += batch->bytes;
}

/* Makes a batch that counts as in flight.  Without memory for it, the lane's actions end and NULL is returned. */
static write_batch *
batch_begin(rc_writer *writer, write_lane *lane, size_t n)
{
	write_batch *batch = batch_get(writer, n);
	write_action *action;

	if (batch != NULL)
	{
		batch->target = lane->target;
		batch->weight = WRITE_BATCH_WEIGHT;
		batch->next = writer->flying;
		writer->flying = batch;
		return batch;
	}
	while ((action = rc_write_lane_take(lane)) != NULL)
		rc_write_give_up(writer, action, NULL);
	rc_write_lane_unready(lane);
	return NULL;
}

/* Sends a batch that begins with the lane.  Without a connection, it fails with `why` instead. */
static void
send_from(rc_writer *writer, write_lane *lane, rc_link *link, write_form form, const rc_error *why, int64_t now)
{
	write_target *target = lane->target;
	bool		writes = form != FORM_NEEDLESS;
	size_t		n = form == FORM_JOINT ? rc_write_joint_count(writer, lane, &writes) :
		form == FORM_BATCH ? rc_min(target->n, writer->config.batch_actions) : 1;
	write_batch *batch;

	if (!writes)
	{
		while (n-- > 0)
			rc_write_finish(writer, take_one(lane), RC_APPLIED, NULL);
		return;
	}
	if ((batch = batch_begin(writer, lane, n)) == NULL)
		return;
	batch->single = form == FORM_SINGLE;
	batch->joint = form == FORM_JOINT && rc_write_joint_is_needed(lane, n);
	if (form == FORM_JOINT)
		take_part(batch, lane, n);
	else
		fill(writer, batch, link != NULL ? rc_link_capabilities(link) : NULL, now);
	if (form != FORM_BATCH)
		batch->weight = batch->single ? 1 :
			LEAST_WEIGHT + (int) rc_min(n, HEAVY_ROWS) * (WRITE_BATCH_WEIGHT - LEAST_WEIGHT) / HEAVY_ROWS;
	else if (batch->n <= WRITE_MOST_ATOMIC / ATOMIC_CALLS && target->atomic + batch->n >= WRITE_MOST_ATOMIC &&
			 batch->bytes <= writer->config.batch_bytes / ATOMIC_CALLS)
		batch->weight /= ATOMIC_CALLS;
	target->load += batch->weight;
	if (link == NULL)
		batch->send_error = *why;
	else if (send_batch(writer, batch, link) == RC_OK)
		batch_sent(writer, batch);
}

/* Returns the first lane of the server that does not rest, or NULL. */
static write_lane *
first_awake(const write_target *target, int64_t now)
{
	write_lane *lane = target->ready;

	while (lane != NULL && lane->wake > now)
		lane = lane->next_ready;
	return lane;
}

/* Does what the first waiting action of the server needs.  Returns false if nothing can be done now. */
static bool
send_one(rc_writer *writer, write_target *target, int64_t now)
{
	write_lane *lane = first_awake(target, now);
	write_form	form;
	rc_capability needed;
	rc_link    *link;
	rc_error	why;

	if (writer->must_halt || write_is_gathering(writer) || rc_write_joint_lacks_rows(writer, lane))
		return false;
	if (rc_gate_holds(writer->config.gate))
	{
		writer->due = true;
		return false;
	}
	if (rc_link_get(writer->client, target->server->name.host, target->server->name.port, RC_CLIENT_SERVICE,
					&link, &why) != RC_OK)
		link = NULL;
	form = rc_write_form(writer, link != NULL ? rc_link_capabilities(link) : NULL, lane, &needed);
	if (form == FORM_UNKNOWN)
		return rc_write_probe(writer, link, lane, needed);
	if (link != NULL && target->server->unpaced >= PACED_BYTES)
		return rc_write_probe(writer, link, lane, RC_CAN_BATCH_CONDITIONS);
	if (form == FORM_NONE)
		rc_write_too_old(writer, target, take_one(lane), needed);
	else
		send_from(writer, lane, link, form, &why, now);
	return true;
}

static bool
can_send(const write_target *target, int64_t now)
{
	return target->n > 0 && write_free_calls(target) > 0 && target->wake <= now && target->probe == NULL &&
		first_awake(target, now) != NULL;
}

/*
 * Sends to the servers for which at least the average waits, as long as too little is in flight.  The batches
 * of the others grow meanwhile.  A server that cannot be sent anything now does not count.
 */
static bool
send_fullest(rc_writer *writer, int64_t now)
{
	size_t		waiting = 0;
	size_t		targets = 0;
	bool		any = false;

	if (writer->flying_bytes >= writer->open_bytes / FLYING_PART)
		return false;
	for (const write_target *target = writer->targets; target != NULL; target = target->next)
	{
		bool		counts = can_send(target, now) && !target->awaits_probe;

		waiting += counts ? target->bytes : 0;
		targets += counts;
	}
	for (write_target *target = writer->targets; target != NULL; target = target->next)
	{
		if (can_send(target, now) && !target->awaits_probe && target->bytes * targets >= waiting &&
			writer->flying_bytes < writer->open_bytes / FLYING_PART)
			any |= send_one(writer, target, now);
	}
	return any;
}

bool
rc_write_send(rc_writer *writer, write_push push)
{
	int64_t		now = writer->sent_at = rc_client_now(writer->client);
	bool		any = false;

	writer->due = false;
	/* Rows that are sent as they are located would make a call each. */
	if (rc_write_is_locating(writer))
		push = PUSH_NONE;
	for (write_target *target = writer->targets; target != NULL; target = target->next)
	{
		target->awaits_probe = target->probe != NULL;
		while (can_send(target, now) && (push == PUSH_ALL || rc_write_is_full(writer, target)) &&
			   send_one(writer, target, now))
			any = true;
	}
	return any || (push == PUSH_FULLEST && send_fullest(writer, now));
}

/* An exception may concern the probed region alone.  A server that does not answer concerns all of its lanes. */
void
rc_write_probe_failed(rc_writer *writer, write_target *target, const rc_region *region, const rc_error *why)
{
	write_lane *next;

	for (write_lane *lane = target->ready; lane != NULL; lane = next)
	{
		write_batch *batch;

		next = lane->next_ready;
		if (why->java_class[0] != '\0' && !rc_bytes_equal(lane->region->name, region->name))
			continue;
		batch = batch_begin(writer, lane, lane->list.n);
		if (batch == NULL)
			continue;
		take_part(batch, lane, lane->list.n);
		batch->send_error = *why;
		target->load += batch->weight;
	}
}

void
rc_write_batches_free(rc_writer *writer, bool cancelled)
{
	rc_error	err;

	rc_error_set(&err, RC_DISCONNECTED, "closed to stop a write");
	while (writer->flying != NULL)
	{
		write_batch *batch = writer->flying;

		writer->flying = batch->next;
		if (cancelled && batch->call != NULL && batch->call->link != NULL)
			rc_link_fail(batch->call->link, &err);
		rc_call_abandon(batch->call, NULL);
		for (size_t i = 0; i < batch->n; i++)
			rc_write_action_free(writer, batch->actions[i]);
		rc_write_batch_recycle(writer, batch);
	}
	while (writer->spare != NULL)
	{
		write_batch *batch = writer->spare;

		writer->spare = batch->next;
		rc_client_free(writer->client, batch);
	}
}
