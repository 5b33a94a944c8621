/*
 * writer_lanes.c
 *		Where the actions of a writer wait: a lane for each region, a target for
 *		each server.
 *
 * Lanes are sorted by the starts of their regions and do not overlap.  A lane
 * lives as long as its region is thought to be where it was; then its actions
 * are located anew.  Targets live as long as the writer.
 *
 * Actions on one region wait together: so a Multi has one RegionAction for all
 * plain actions of a region, and a region that moves or is busy holds up its own
 * lane only.  A server that has too much to do gets fewer Multis at a time.
 */
#include "writer_parts.h"

#include <string.h>

/* Empty lanes are kept until there are so many lanes, which hold some MB of regions. */
#define KEPT_LANES		16384

/* ----- targets ----- */

static write_target *
target_get(rc_writer *writer, rc_server *server)
{
	write_target **bucket = &writer->target_buckets[server->hash % WRITE_TARGET_BUCKETS];
	write_target *target = *bucket;

	while (target != NULL && target->server != server)
		target = target->next_in_bucket;
	if (target != NULL)
		return target;
	target = rc_client_alloc(writer->client, sizeof(write_target));
	if (target == NULL)
		return NULL;
	target->server = server;
	server->refs++;
	target->next_in_bucket = *bucket;
	*bucket = target;
	target->ready_end = &target->ready;
	target->most_calls = writer->config.in_flight;
	target->next = writer->targets;
	writer->targets = target;
	return target;
}

/* ----- lanes ----- */

/* How many lanes start at the key or below it. */
static size_t
rank(const rc_writer *writer, rc_bytes key)
{
	size_t		low = 0;
	size_t		high = writer->nlanes;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;

		if (rc_bytes_compare(writer->lanes[middle]->region->start, key) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

write_lane *
rc_write_lane_find(rc_writer *writer, rc_bytes key)
{
	size_t		n;

	if (writer->last_lane != NULL && rc_region_holds(writer->last_lane->region, key))
		return writer->last_lane;
	n = rank(writer, key);
	if (n == 0 || !rc_region_holds(writer->lanes[n - 1]->region, key))
		return NULL;
	writer->last_lane = writer->lanes[n - 1];
	return writer->last_lane;
}

static void
count_in(write_target *target, const write_action *action)
{
	target->n++;
	target->bytes += write_wire_bytes(action);
	target->atomic += write_is_atomic(action);
}

bool
rc_write_is_full(const rc_writer *writer, const write_target *target)
{
	return target->bytes >= writer->config.batch_bytes ||
		target->n >= writer->config.batch_actions || target->atomic >= WRITE_MOST_ATOMIC;
}

static void
lane_put(rc_writer *writer, write_lane *lane, write_action *action)
{
	write_target *target = lane->target;

	write_list_put(&lane->list, action);
	count_in(target, action);
	if (!lane->ready)
	{
		lane->ready = true;
		lane->next_ready = NULL;
		*target->ready_end = lane;
		target->ready_end = &lane->next_ready;
	}
	writer->due |= write_free_calls(target) > 0 && rc_write_is_full(writer, target) && !write_is_gathering(writer);
}

write_action *
rc_write_lane_take(write_lane *lane)
{
	write_action *action = write_list_take(&lane->list);
	write_target *target = lane->target;

	if (action == NULL)
		return NULL;
	RC_ASSERT(target->n > lane->list.n && target->bytes >= lane->list.bytes + write_wire_bytes(action));
	target->n--;
	target->bytes -= write_wire_bytes(action);
	target->atomic -= write_is_atomic(action);
	return action;
}

void
rc_write_lane_unready(write_lane *lane)
{
	write_target *target = lane->target;
	write_lane **at = &target->ready;

	if (!lane->ready)
		return;
	while (*at != lane)
		at = &(*at)->next_ready;
	*at = lane->next_ready;
	if (target->ready_end == &lane->next_ready)
		target->ready_end = at;
	lane->ready = false;
}

/* Frees a lane that the caller takes out of the array; what waited in it is located anew. */
static void
lane_free(rc_writer *writer, write_lane *lane)
{
	write_action *action;

	while ((action = rc_write_lane_take(lane)) != NULL)
		write_list_put(&writer->unplaced, action);
	rc_write_lane_unready(lane);
	if (writer->last_lane == lane)
		writer->last_lane = NULL;
	rc_region_unref(lane->region);
	rc_client_free(writer->client, lane);
}

static void
lane_remove(rc_writer *writer, size_t i)
{
	lane_free(writer, writer->lanes[i]);
	writer->nlanes--;
	memmove(writer->lanes + i, writer->lanes + i + 1, (writer->nlanes - i) * sizeof(write_lane *));
}

/* Takes out the empty lanes that do not rest, or else the lanes of doubted regions. */
static void
lanes_sweep(rc_writer *writer, bool empty_ones)
{
	int64_t		now = rc_client_now(writer->client);
	size_t		kept = 0;

	for (size_t i = 0; i < writer->nlanes; i++)
	{
		write_lane *lane = writer->lanes[i];

		if (empty_ones ? lane->list.n == 0 && lane->wake <= now : rc_region_is_doubted(lane->region))
			lane_free(writer, lane);
		else
			writer->lanes[kept++] = lane;
	}
	writer->nlanes = kept;
}

static bool
same_place(const rc_region *a, const rc_region *b)
{
	return a == b || (rc_bytes_equal(a->name, b->name) && a->seqnum == b->seqnum && a->server == b->server &&
					  a->doubts == b->doubts);
}

/* Lanes of regions that are no longer, as this one is in their place. */
static void
remove_overlapped(rc_writer *writer, const rc_region *region)
{
	size_t		i = rank(writer, region->start);

	/* the one before may reach into it */
	if (i > 0 && rc_region_holds(writer->lanes[i - 1]->region, region->start))
		lane_remove(writer, --i);
	while (i < writer->nlanes && rc_region_end_reaches(region->end, writer->lanes[i]->region->start, false))
		lane_remove(writer, i);
}

/* The lane of a region, made if need be; NULL: out of memory. */
static write_lane *
lane_get(rc_writer *writer, rc_region *region)
{
	size_t		i = rank(writer, region->start);
	write_lane *lane;

	if (i > 0 && same_place(writer->lanes[i - 1]->region, region))
		return writer->lanes[i - 1];
	remove_overlapped(writer, region);
	if (writer->nlanes >= KEPT_LANES && writer->nlanes >= writer->most_lanes)
	{
		lanes_sweep(writer, true);
		writer->most_lanes = writer->nlanes + KEPT_LANES / 2;
	}
	lane = rc_client_alloc(writer->client, sizeof(write_lane));
	if (lane != NULL)
		lane->target = target_get(writer, region->server);
	if (lane == NULL || lane->target == NULL ||
		!RC_ARRAY_RESERVE(&writer->client->host, writer->lanes, writer->lanes_cap, writer->nlanes + 1))
	{
		rc_client_free(writer->client, lane);
		return NULL;
	}
	lane->region = rc_region_ref(region);
	i = rank(writer, region->start);
	RC_ASSERT(i == 0 || rc_bytes_compare(writer->lanes[i - 1]->region->start, region->start) < 0);
	memmove(writer->lanes + i + 1, writer->lanes + i, (writer->nlanes - i) * sizeof(write_lane *));
	writer->lanes[i] = lane;
	writer->nlanes++;
	return lane;
}

/* ----- placing ----- */

void
rc_write_place(rc_writer *writer, write_action *action)
{
	write_lane *lane = NULL;

	RC_ASSERT(!action->finished);
	/* what has failed may have to look at the table first: rc_locate_step */
	if (action->retry == NULL)
	{
		lane = rc_write_lane_find(writer, action->row);
		if (lane == NULL)
		{
			rc_region  *region = rc_regions_at(writer->client->regions, writer->table, action->row);

			lane = region != NULL ? lane_get(writer, region) : NULL;
		}
	}
	if (lane != NULL)
		lane_put(writer, lane, action);
	else
		write_list_put(&writer->unplaced, action);
}

/*
 * The server knows a nonce only as long as the region is open there: elsewhere
 * an Increment that may have been carried out would be carried out again.
 */
static bool
nonce_is_lost(const write_action *action, const write_lane *lane)
{
	return action->doubtful && action->nonce && !action->resend &&
		(action->sent_to != lane->target || action->sent_seqnum != lane->region->seqnum);
}

/* Does the failed look-up of one row's region say the same of all rows? */
static bool
concerns_all(rc_status status)
{
	return status != RC_BAD_REGION_INFO && status != RC_OPERATION_TIMEOUT && status != RC_NO_MEMORY;
}

static void
locate_failed(rc_writer *writer, const write_retry *retry, const rc_error *err)
{
	write_failures failures = {0};
	write_error *why = rc_write_error(writer, err, &failures);
	write_list	rest = writer->unplaced;
	write_action *action;
	bool		first = true;

	writer->unplaced = (write_list) {0};
	writer->nsorted = 0;
	rc_locate_reset(&writer->locate);
	rc_retry_progress(&writer->retry);
	while ((action = write_list_take(&rest)) != NULL)
	{
		if (first || concerns_all(err->status) || (err->status != RC_NO_MEMORY && action->retry == retry))
			rc_write_give_up(writer, action, why);
		else
			write_list_put(&writer->unplaced, action);
		first = false;
	}
	rc_write_failures_end(writer, &failures);
}

/* The first of the unplaced ones has a region. */
static void
located(rc_writer *writer, rc_region *region)
{
	write_action *action = writer->unplaced.first;
	write_lane *lane = lane_get(writer, region);
	rc_error	err;

	rc_region_unref(region);
	if (lane == NULL)
	{
		rc_error_set(&err, RC_NO_MEMORY, "out of memory");
		locate_failed(writer, action->retry, &err);
		return;
	}
	if (action->retry == NULL)
		rc_retry_progress(&writer->retry);
	write_list_take(&writer->unplaced);
	writer->nsorted -= writer->nsorted > 0;
	if (nonce_is_lost(action, lane))
		rc_write_finish(writer, action, RC_UNKNOWN, action->why);
	else
		lane_put(writer, lane, action);
}

/* Sorts the first n actions of a list by their rows, and returns the sorted ones.  *rest becomes the others. */
static write_action *
sort_by_row(write_action **rest, size_t n)
{
	write_action *first = *rest;
	write_action **end = &first;
	write_action *halves[2];

	if (n == 1)
	{
		*rest = first->next;
		first->next = NULL;
		return first;
	}
	halves[0] = sort_by_row(rest, n / 2);
	halves[1] = sort_by_row(rest, n - n / 2);
	while (halves[0] != NULL && halves[1] != NULL)
	{
		write_action **half = &halves[rc_bytes_compare(halves[0]->row, halves[1]->row) > 0];

		*end = *half;
		end = &(*half)->next;
		*half = *end;
	}
	*end = halves[halves[0] == NULL];
	return first;
}

/*
 * The first of the unplaced rows is to be looked up.  If the cache lacks it, they are sorted, so that each
 * prefetch goes on where the one before has ended.  No two of them need an order.
 */
static void
prepare_lookup(rc_writer *writer)
{
	write_list *list = &writer->unplaced;
	write_action *rest = list->first;

	if (writer->nsorted > 0)
		return;
	writer->nsorted = 1;
	if (rest->retry != NULL || rc_regions_at(writer->client->regions, writer->table, rest->row) != NULL)
		return;
	list->last = list->first = sort_by_row(&rest, list->n);
	while (list->last->next != NULL)
		list->last = list->last->next;
	writer->nsorted = list->n;
	writer->lookups += list->n;
	writer->locate.ahead.wanted = writer->lookups >= RC_LOCATE_MANY;
}

bool
rc_write_is_locating(const rc_writer *writer)
{
	return writer->unplaced.first != NULL && writer->unplaced.first->retry == NULL && writer->retry.tries == 0;
}

void
rc_write_locate(rc_writer *writer)
{
	while (writer->unplaced.first != NULL)
	{
		write_action *action;
		rc_region  *region;
		rc_error	err;
		rc_status	status;

		prepare_lookup(writer);
		action = writer->unplaced.first;
		status = rc_locate_step(&writer->locate, writer->table, action->row, RC_LOCATE_AT,
								rc_write_retry_of(writer, action), &region, &err);
		if (status == RC_AGAIN)
			return;
		if (status == RC_OK)
			located(writer, region);
		else
			locate_failed(writer, action->retry, &err);
	}
}

/* ----- what answers say of regions ----- */

/* The place of the lane of a region; nlanes when there is none. */
static size_t
lane_index(const rc_writer *writer, rc_bytes name)
{
	size_t		n = rank(writer, rc_region_name_start(name, writer->table.len));

	return n > 0 && rc_bytes_equal(writer->lanes[n - 1]->region->name, name) ? n - 1 : writer->nlanes;
}

void
rc_write_lanes_doubt(rc_writer *writer)
{
	lanes_sweep(writer, false);
}

void
rc_write_lane_doubt(rc_writer *writer, const rc_region *region)
{
	size_t		i = lane_index(writer, region->name);
	rc_region  *known;

	if (i == writer->nlanes)
		return;
	known = rc_regions_at(writer->client->regions, writer->table, region->start);
	if (known == NULL || !same_place(known, writer->lanes[i]->region))
		lane_remove(writer, i);
}

void
rc_write_lane_rest(rc_writer *writer, rc_bytes region, int64_t wake)
{
	size_t		i = lane_index(writer, region);

	if (i == writer->nlanes || writer->lanes[i]->wake >= wake)
		return;
	writer->lanes[i]->wake = wake;
	if (writer->lanes[i]->target->lanes_wake < wake)
		writer->lanes[i]->target->lanes_wake = wake;
}

/* ----- the end ----- */

write_action *
rc_write_lanes_drain(rc_writer *writer)
{
	for (write_target *target = writer->targets; target != NULL; target = target->next)
		while (target->ready != NULL)
		{
			write_action *action = rc_write_lane_take(target->ready);

			if (action != NULL)
				return action;
			rc_write_lane_unready(target->ready);
		}
	return NULL;
}

void
rc_write_lanes_free(rc_writer *writer)
{
	for (size_t i = 0; i < writer->nlanes; i++)
		lane_free(writer, writer->lanes[i]);
	rc_client_free(writer->client, writer->lanes);
	while (writer->targets != NULL)
	{
		write_target *target = writer->targets;

		writer->targets = target->next;
		rc_call_abandon(target->probe, NULL);
		rc_region_unref(target->probed);
		rc_server_unref(target->server);
		rc_client_free(writer->client, target);
	}
}
