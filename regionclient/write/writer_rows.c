/*
 * writer_rows.c
 *		The rows of a writer's actions without an outcome: a hash table.
 *
 * Region servers run calls in any order.  So the next action on a row is held
 * back until the one before it has its outcome, and this table finds that one.
 *
 * An action is in it from rc_writer_add on until its outcome, unless it is held
 * behind another of its row.  Loads mostly come in the order of their keys, and
 * then the table is not needed: it is filled when the first row comes that is
 * not greater than the one before.  Slots hold the hashes beside the actions, so
 * that a row that is not there is found out without a look at any action: those
 * are long out of the processor's caches.
 */
#include "writer_parts.h"

#include <string.h>

#define FIRST_SLOTS	256

/* Multiplies words, as many fast hashes do; keys are the user's own, no defence is needed. */
#define FACTOR		UINT64_C(0x9FB21C651E98DF25)

uint64_t
rc_write_row_hash(rc_bytes row)
{
	uint64_t	hash = row.len * FACTOR;
	uint64_t	word;
	size_t		i = 0;

	for (; i + 8 <= row.len; i += 8)
	{
		memcpy(&word, row.data + i, 8);
		hash = (hash ^ word) * FACTOR;
		hash ^= hash >> 32;
	}
	word = 0;
	if (i < row.len)
		memcpy(&word, row.data + i, row.len - i);
	hash = (hash ^ word) * FACTOR;
	return hash ^ hash >> 29;
}

/* Where the search for a hash begins; it goes on to the next free slot. */
static size_t
home_of(const write_rows *rows, uint64_t hash)
{
	return hash & (rows->nslots - 1);
}

static size_t
behind(const write_rows *rows, size_t i)
{
	return (i + 1) & (rows->nslots - 1);
}

write_action *
rc_write_rows_find(const write_rows *rows, rc_bytes row, uint64_t hash)
{
	if (rows->nslots == 0)
		return NULL;
	for (size_t i = home_of(rows, hash); rows->slots[i].action != NULL; i = behind(rows, i))
		if (rows->slots[i].hash == hash && rc_bytes_equal(rows->slots[i].action->row, row))
			return rows->slots[i].action;
	return NULL;
}

/* There is a free slot. */
static void
enter(write_rows *rows, write_slot slot)
{
	size_t		i = home_of(rows, slot.hash);

	while (rows->slots[i].action != NULL)
		i = behind(rows, i);
	rows->slots[i] = slot;
}

static bool
grow(rc_writer *writer)
{
	write_rows	old = writer->rows;
	write_rows	new = old;

	new.nslots = old.nslots > 0 ? old.nslots * 2 : FIRST_SLOTS;
	new.slots = rc_client_alloc(writer->client, new.nslots * sizeof(write_slot));
	if (new.slots == NULL)
		return false;
	for (size_t i = 0; i < old.nslots; i++)
		if (old.slots[i].action != NULL)
			enter(&new, old.slots[i]);
	rc_client_free(writer->client, old.slots);
	writer->rows = new;
	return true;
}

bool
rc_write_rows_put(rc_writer *writer, write_action *action)
{
	write_rows *rows = &writer->rows;

	RC_ASSERT(!action->entered);
	/* at most half full; without memory for more all but the one that ends searches */
	if ((rows->n + 1) * 2 > rows->nslots && !grow(writer) && rows->n + 1 >= rows->nslots)
		return false;
	enter(rows, (write_slot) {action->hash, action});
	action->entered = true;
	rows->n++;
	return true;
}

/* One that came while the table was not used; there is room. */
static void
enter_late(rc_writer *writer, write_action *action)
{
	action->hash = rc_write_row_hash(action->row);
	rc_write_rows_put(writer, action);
}

static void
enter_list(rc_writer *writer, const write_list *list)
{
	for (write_action *action = list->first; action != NULL; action = action->next)
		enter_late(writer, action);
}

bool
rc_write_rows_enter_all(rc_writer *writer)
{
	if (!writer->rows.ascending)
		return true;
	while (writer->rows.nslots < 2 * writer->open)
		if (!grow(writer))
			return false;
	writer->rows.ascending = false;
	enter_list(writer, &writer->unplaced);
	for (size_t i = 0; i < writer->nlanes; i++)
		enter_list(writer, &writer->lanes[i]->list);
	for (const write_retry *retry = writer->retries; retry != NULL; retry = retry->next)
		enter_list(writer, &retry->resting);
	for (const write_batch *batch = writer->flying; batch != NULL; batch = batch->next)
		for (size_t i = 0; i < batch->n; i++)
			enter_late(writer, batch->actions[i]);
	return true;
}

bool
rc_write_rows_ascend(rc_writer *writer, rc_bytes row)
{
	write_rows *rows = &writer->rows;

	if (writer->open == 0)
		rows->ascending = true;
	else if (!rows->ascending || rc_bytes_compare(row, rc_bytes_of(rows->last.data, rows->last.len)) <= 0)
		return false;
	return rc_buf_set(&rows->last, row);
}

/* Moves up what searches would no longer reach behind the free slot. */
static void
close_gap(write_rows *rows, size_t gap)
{
	size_t		mask = rows->nslots - 1;

	for (size_t i = behind(rows, gap); rows->slots[i].action != NULL; i = behind(rows, i))
	{
		/* is its home at the gap or before it? */
		if (((i - home_of(rows, rows->slots[i].hash)) & mask) < ((i - gap) & mask))
			continue;
		rows->slots[gap] = rows->slots[i];
		gap = i;
	}
	rows->slots[gap].action = NULL;
}

void
rc_write_rows_remove(write_rows *rows, write_action *action)
{
	size_t		i = home_of(rows, action->hash);

	while (rows->slots[i].action != action)
		i = behind(rows, i);
	close_gap(rows, i);
	action->entered = false;
	rows->n--;
}
