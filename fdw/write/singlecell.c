/*
 * singlecell.c
 *		Cells in which Phoenix keeps all columns of a family: immutable tables with
 *		SINGLE_CELL_ARRAY_WITH_OFFSETS.
 *
 * SQL columns with the option "element" are parts of such a cell, which is always
 * written whole: INSERT must have all columns, and UPDATE takes those that it
 * does not change from the cell as it was read.
 */
#include "modify.h"

void
htable_singlecell_add(List **cells, HtableColumn *column)
{
	HtableSingleCell *cell = NULL;
	ListCell   *lc;

	foreach(lc, *cells)
	{
		cell = lfirst(lc);
		if (rc_bytes_equal(cell->family, column->family) &&
			rc_bytes_equal(cell->qualifier, column->qualifier))
			break;
		cell = NULL;
	}
	if (cell == NULL)
	{
		cell = palloc0(sizeof(HtableSingleCell));
		cell->family = column->family;
		cell->qualifier = column->qualifier;
		*cells = lappend(*cells, cell);
	}
	cell->columns = lappend(cell->columns, column);
	cell->written = bms_add_member(cell->written, column->element);
	cell->elements = Max(cell->elements, column->element);
}

static void
refuse_two_values(const HtableColumn *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("two columns are element %d of one cell", column->element),
			 errdetail("One of them is \"%s\".", column->name)));
}

/* The elements of a cell, by place from 1 on, from the columns of a row.  `old` is the stored cell, or NULL. */
static void
encode_columns(const HtableSingleCell *cell, TupleTableSlot *slot, const rc_phoenix_row *old, StringInfo all, rc_bytes *elements)
{
	ListCell   *lc;

	foreach(lc, cell->columns)
	{
		HtableColumn *column = lfirst(lc);
		rc_bytes   *element = &elements[column->element - 1];
		Datum		value = slot->tts_values[column->attnum - 1];
		int			begin = all->len;
		bool		present;

		if (slot->tts_isnull[column->attnum - 1])
			continue;
		if (element->len > 0)
			refuse_two_values(column);
		if (old == NULL || !htable_codec_keep(column->codec, rc_phoenix_row_get(old, column->element, &present), value, all))
			column->codec->encode(column->codec, value, all);
		/* an offset until all are there */
		*element = (rc_bytes) {(const uint8_t *) (uintptr_t) begin, all->len - begin};
	}
	for (int i = 0; i < cell->elements; i++)
		elements[i].data = elements[i].len > 0
			? (const uint8_t *) all->data + (uintptr_t) elements[i].data : NULL;
}

/* Elements that no column is stay as they are. */
static void
keep_others(const HtableSingleCell *cell, const rc_phoenix_row *old, int n, rc_bytes *elements)
{
	for (int i = 1; i <= n; i++)
	{
		bool		present;

		if (!bms_is_member(i, cell->written))
			elements[i - 1] = rc_phoenix_row_get(old, i, &present);
	}
}

static void
refuse_change(const HtableMapping *mapping, const HtableSingleCell *cell, rc_bytes key)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_BINARY_REPRESENTATION),
			 errmsg("row of foreign table \"%s\" cannot be updated", mapping->relname),
			 errdetail("Key %s: cell \"%s:%s\" does not have Phoenix's format for several columns.",
					   htable_key_show(mapping, key),
					   htable_show_bytes((const char *) cell->family.data, cell->family.len),
					   htable_show_bytes((const char *) cell->qualifier.data, cell->qualifier.len))));
}

void
htable_singlecell_encode(const HtableMapping *mapping, const HtableSingleCell *cell,
						 TupleTableSlot *slot, const HtableStoredRow *stored, StringInfo out)
{
	const rc_cell *before = stored != NULL
		? htable_rowstore_cell(stored, cell->family, cell->qualifier) : NULL;
	int			n = cell->elements;
	rc_phoenix_row old;
	rc_bytes   *elements;
	StringInfoData all;
	rc_bytes	bytes;
	rc_status	status;

	if (before != NULL)
	{
		if (!rc_phoenix_row_open(&old, before->value))
			refuse_change(mapping, cell, stored->key);
		n = Max(n, (int) rc_phoenix_row_last(&old));
	}
	elements = palloc0(sizeof(rc_bytes) * n);
	initStringInfo(&all);
	encode_columns(cell, slot, before != NULL ? &old : NULL, &all, elements);
	if (before != NULL)
		keep_others(cell, &old, n, elements);
	status = rc_phoenix_row_write(&htable_codec_host, elements, n, &bytes);
	htable_codec_check_memory(status);
	if (status != RC_OK)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("the columns of a family are too large for one cell")));
	appendBinaryStringInfo(out, (const char *) bytes.data, (int) bytes.len);
	pfree((void *) bytes.data);
}

void
htable_singlecell_check_upsert(const HtableMapping *mapping, Bitmapset *named)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && column->element > 0 && !bms_is_member(i + 1, named))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("the statement must name column \"%s\" of foreign table \"%s\"",
							column->name, mapping->relname),
					 errdetail("With \"insert_mode\" \"upsert\" other columns stay, but Phoenix keeps all of the family in one cell.")));
	}
}
