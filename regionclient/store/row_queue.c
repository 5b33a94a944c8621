/*
 * row_queue.c
 *		A queue of copied rows, which lets a scan free the blocks that they came from.
 */
#include "store.h"

typedef struct rc_queued_row
{
	struct rc_queued_row *next;
	rc_row		row;
	rc_cell		cells[];		/* followed by the bytes of the row key, column names and values */
} rc_queued_row;

bool
rc_row_queue_add(rc_row_queue *queue, const rc_row *row)
{
	size_t		size = sizeof(rc_queued_row) + row->key.len;
	rc_queued_row *new;
	uint8_t    *to;

	for (const rc_cell *cell = row->cells; cell < row->cells + row->ncells; cell++)
		size += sizeof(rc_cell) + cell->family.len + cell->qualifier.len + cell->value.len;
	if ((new = queue->host->alloc(queue->host->ctx, size)) == NULL)
		return false;
	to = (uint8_t *) &new->cells[row->ncells];
	*new = (rc_queued_row) {.row = {rc_bytes_place(&to, row->key), new->cells, row->ncells}};
	for (size_t i = 0; i < row->ncells; i++)
	{
		new->cells[i] = row->cells[i];
		new->cells[i].row = new->row.key;
		new->cells[i].family = rc_bytes_place(&to, row->cells[i].family);
		new->cells[i].qualifier = rc_bytes_place(&to, row->cells[i].qualifier);
		new->cells[i].value = rc_bytes_place(&to, row->cells[i].value);
	}
	RC_ASSERT(to <= (uint8_t *) new + size);
	if (queue->first != NULL)
		queue->last->next = new;
	else
		queue->first = new;
	queue->last = new;
	queue->bytes += size;
	return true;
}

const rc_row *
rc_row_queue_next(rc_row_queue *queue)
{
	queue->host->free(queue->host->ctx, queue->given);
	queue->given = queue->first;
	queue->bytes = 0;
	if (queue->given == NULL)
		return NULL;
	queue->first = queue->given->next;
	return &queue->given->row;
}
