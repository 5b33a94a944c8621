/*
 * cells.c
 *		KeyValue cell blocks in both directions.
 *
 * Reading is in the header.  Upstream:
 * org.apache.hadoop.hbase.codec.KeyValueCodec and KeyValue.
 */
#include "cells.h"

#include <string.h>

uint8_t *
rc_cell_write(uint8_t *to, const rc_cell *cell)
{
	size_t		key_len = KEY_FIXED + cell->row.len + cell->family.len + cell->qualifier.len;

	RC_ASSERT(cell->row.len <= MAX_ROW && cell->family.len <= MAX_FAMILY);
	rc_store_u32(to, (uint32_t) (8 + key_len + cell->value.len));
	rc_store_u32(to + 4, (uint32_t) key_len);
	rc_store_u32(to + 8, (uint32_t) cell->value.len);
	rc_store_u16(to + LENGTHS, (uint16_t) cell->row.len);
	to = rc_bytes_append(to + CELL_ROW_AT, cell->row);
	*to++ = (uint8_t) cell->family.len;
	to = rc_bytes_append(to, cell->family);
	to = rc_bytes_append(to, cell->qualifier);
	rc_store_u64(to, cell->timestamp);
	to[8] = cell->type;
	return rc_bytes_append(to + 9, cell->value);
}
