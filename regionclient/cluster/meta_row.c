/*
 * meta_row.c
 *		Rows of hbase:meta: what a region is and where, and whether a table is
 *		enabled.  Pure: no I/O, no allocation.
 *
 * Upstream: CatalogFamilyFormat, HBase.proto (RegionInfo, TableState).
 */
#include "meta_row.h"

#include <string.h>

#include "regionclient/wire/cells.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/server_name.h"

bool
rc_meta_row_is_open(const rc_meta_row *row)
{
	return row->region.server.port != 0 && (row->state.len == 0 || rc_bytes_is(row->state, "OPEN"));
}

/* RegionInfo, with its magic in front. */
static bool
parse_region_info(rc_bytes value, rc_meta_row *row)
{
	rc_reader	r;
	rc_field	f;

	if (value.len < 4 || memcmp(value.data, "PBUF", 4) != 0)
		return false;
	rc_reader_init(&r, rc_bytes_of(value.data + 4, value.len - 4));
	while (rc_field_next(&r, &f))
	{
		if (f.number == 3 && rc_field_is(&r, &f, RC_FIELD_BYTES))
			row->region.start = f.bytes;
		else if (f.number == 4 && rc_field_is(&r, &f, RC_FIELD_BYTES))
			row->region.end = f.bytes;
		else if ((f.number == 5 || f.number == 6) && rc_field_is(&r, &f, RC_FIELD_VARINT))
			row->gone |= f.value != 0;	/* offline, split */
	}
	row->has_info = true;
	return !r.failed;
}

static bool
parse_meta_cell(const rc_cell *cell, rc_meta_row *row)
{
	if (!rc_bytes_is(cell->family, "info"))
		return true;
	if (rc_bytes_is(cell->qualifier, "regioninfo"))
		return parse_region_info(cell->value, row);
	/* It is empty while the region has no server. */
	if (rc_bytes_is(cell->qualifier, "server"))
		return cell->value.len == 0 || rc_server_name_split(cell->value, &row->region.server);
	if (rc_bytes_is(cell->qualifier, "state"))
		row->state = cell->value;
	else if (rc_bytes_is(cell->qualifier, "seqnumDuringOpen"))
	{
		if (cell->value.len != 8)
			return false;
		row->region.seqnum = rc_load_u64(cell->value.data);
	}
	return true;
}

static rc_status
take_cell(const rc_cell *cell, rc_meta_row *row, rc_error *err)
{
	if (parse_meta_cell(cell, row))
		return RC_OK;
	return rc_error_set(err, RC_BAD_REGION_INFO, "malformed %.*s in hbase:meta", RC_TEXT(cell->qualifier));
}

/* All cells are taken: is it a region of the table's, and the one that its name says? */
static rc_status
check_row(rc_bytes table, rc_bytes name, rc_meta_row *row, rc_error *err)
{
	if (!rc_region_name_is_of(name, table))
		return rc_error_set(err, RC_BAD_REGION_INFO, "hbase:meta answers with a region of another table");
	if (row->has_info && row->region.end.len > 0 &&
		rc_bytes_compare(row->region.start, row->region.end) >= 0)
		return rc_error_set(err, RC_BAD_REGION_INFO, "hbase:meta has a region that ends before it starts");
	row->region.table = table;
	row->region.name = name;
	if (row->has_info && !rc_bytes_equal(row->region.start, rc_region_name_start(name, table.len)))
		return rc_error_set(err, RC_BAD_REGION_INFO, "hbase:meta has a region that does not start where its name says");
	return RC_OK;
}

rc_status
rc_meta_row_parse(rc_bytes table, rc_bytes *block, uint32_t ncells, rc_meta_row *row,
				  rc_error *err)
{
	rc_cell		cell;

	memset(row, 0, sizeof(*row));
	for (uint32_t i = 0; i < ncells; i++)
	{
		if (!rc_cell_read(block, &cell))
			return rc_error_set(err, RC_PROTOCOL, "malformed cell block of hbase:meta");
		if (take_cell(&cell, row, err) != RC_OK)
			return err->status;
	}
	return check_row(table, cell.row, row, err);
}

rc_status
rc_meta_row_read(rc_bytes table, const rc_row *cells, rc_meta_row *row, rc_error *err)
{
	memset(row, 0, sizeof(*row));
	for (size_t i = 0; i < cells->ncells; i++)
		if (take_cell(&cells->cells[i], row, err) != RC_OK)
			return err->status;
	return check_row(table, cells->key, row, err);
}

bool
rc_meta_state_parse(rc_bytes value, uint64_t *state)
{
	return rc_field_find_varint(value, 1, state);
}
