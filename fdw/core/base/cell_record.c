/*
 * cell_record.c
 *		Writes cells as a string of bytes, and reads them back.  Only the running server reads this form.
 */
#include "base.h"

/* Precedes the family, the qualifier and the value. */
typedef struct CellHeader
{
	uint64		timestamp;
	uint32		value_len;
	uint32		qualifier_len;
	uint8		family_len;
	uint8		type;
} CellHeader;

#define CELL_HEADER_BYTES	(offsetof(CellHeader, type) + sizeof(uint8))

void
htable_append_bytes(StringInfo record, rc_bytes bytes)
{
	if (bytes.len > 0)
		appendBinaryStringInfoNT(record, (const char *) bytes.data, (int) bytes.len);
}

void
htable_append_cells(StringInfo record, const rc_row *row)
{
	for (const rc_cell *cell = row->cells; cell < row->cells + row->ncells; cell++)
	{
		CellHeader	head = {cell->timestamp, cell->value.len, cell->qualifier.len, cell->family.len, cell->type};

		appendBinaryStringInfoNT(record, (const char *) &head, CELL_HEADER_BYTES);
		htable_append_bytes(record, cell->family);
		htable_append_bytes(record, cell->qualifier);
		htable_append_bytes(record, cell->value);
	}
}

bool
htable_take_cell(rc_bytes *record, rc_bytes key, rc_cell *cell)
{
	CellHeader	head;
	size_t		len;

	if (record->len < CELL_HEADER_BYTES)
		return false;
	memcpy(&head, record->data, CELL_HEADER_BYTES);
	len = CELL_HEADER_BYTES + head.family_len + head.qualifier_len + head.value_len;
	if (len > record->len)
		return false;
	cell->row = key;
	cell->family = (rc_bytes) {record->data + CELL_HEADER_BYTES, head.family_len};
	cell->qualifier = (rc_bytes) {cell->family.data + head.family_len, head.qualifier_len};
	cell->value = (rc_bytes) {cell->qualifier.data + head.qualifier_len, head.value_len};
	cell->timestamp = head.timestamp;
	cell->type = head.type;
	*record = (rc_bytes) {record->data + len, record->len - len};
	return true;
}
