/*
 * redo_format.c
 *		Encodes and parses unconditional actions, which the host stores and sends later.
 *
 * An action has its tag, its row key and its mutations.  A mutation has its kind, its TTL and its cells.  A cell has
 * its type, its timestamp XOR the previous cell's, its family, its qualifier and its value.  Numbers are varints, and a
 * count precedes each list and each string.
 */
#include "regionclient/journal_format.h"

#include "regionclient/base/bytes.h"

bool
rc_redo_pack_action(const rc_host *host, const rc_action *action, rc_bytes *packed)
{
	rc_buf		out = {.host = host};
	uint64_t	previous = 0;

	rc_buf_put_varint(&out, action->tag);
	rc_buf_put_delimited(&out, action->row);
	rc_buf_put_varint(&out, action->nmutations);
	for (const rc_mutation *each = action->mutations; each < action->mutations + action->nmutations; each++)
	{
		rc_buf_put_u8(&out, each->kind == RC_DELETE);
		rc_buf_put_varint(&out, (uint64_t) each->ttl);
		rc_buf_put_varint(&out, each->ncells);
		for (const rc_cell *cell = each->cells; cell < each->cells + each->ncells; cell++)
		{
			rc_buf_put_u8(&out, cell->type);
			rc_buf_put_varint(&out, cell->timestamp ^ previous);
			rc_buf_put_delimited(&out, cell->family);
			rc_buf_put_delimited(&out, cell->qualifier);
			rc_buf_put_delimited(&out, cell->value);
			previous = cell->timestamp;
		}
	}
	*packed = rc_buf_bytes(&out);
	return !out.failed;
}

bool
rc_redo_next_action(rc_bytes *packed, const rc_redo_space *space, rc_action *action)
{
	rc_reader	in;
	uint64_t	timestamp = 0;
	size_t		used = 0;

	rc_reader_init(&in, *packed);
	*action = (rc_action) {.tag = rc_reader_varint(&in),.mutations = space->mutations};
	action->row = rc_reader_delimited(&in);
	if ((action->nmutations = rc_reader_varint(&in)) > space->size)
		return false;
	for (rc_mutation *each = space->mutations; each < space->mutations + action->nmutations; each++)
	{
		each->kind = rc_reader_u8(&in) != 0 ? RC_DELETE : RC_PUT;
		each->ttl = (int64_t) rc_reader_varint(&in);
		each->cells = &space->cells[used];
		if ((each->ncells = rc_reader_varint(&in)) > space->size - used)
			return false;
		for (size_t i = 0; i < each->ncells; i++)
		{
			rc_cell    *cell = &space->cells[used++];

			*cell = (rc_cell) {.type = rc_reader_u8(&in)};
			cell->timestamp = timestamp ^= rc_reader_varint(&in);
			cell->family = rc_reader_delimited(&in);
			cell->qualifier = rc_reader_delimited(&in);
			cell->value = rc_reader_delimited(&in);
		}
	}
	if (!in.failed)
		*packed = rc_bytes_of(in.at, rc_reader_left(&in));
	return !in.failed;
}
