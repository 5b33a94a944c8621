/*
 * packed_cell.c
 *		Describes the cells that hold several columns: those of packed tables, and of Phoenix's immutable tables.
 *
 * Each such column is an element of its cell, in the format of rc_phoenix_row.  An element of a fixed width may also
 * have a position, a byte offset that is the same in every row.  The writer pads for absent elements to keep it, and
 * region servers compare the bytes there.  It also pads for dropped columns, whose widths are in a table option, since
 * an earlier declaration may return: by a ROLLBACK in mode "through", or from a dump.
 */
#include "table.h"

int
htable_width_at_position(Oid typid)
{
	HtableColumnOptions options = {.encoding = HTABLE_ENCODING_POSTGRES};
	const HtableCodec *codec;

	if (!htable_postgres_supports_type(typid))
		return 0;
	codec = htable_codec_make(&options, typid, -1, "");
	if (codec->key_order == HTABLE_KEY_OPAQUE || codec->key_order == HTABLE_KEY_LEADING)
		return 0;
	return codec->width;
}

static int
compare_elements(const ListCell *a, const ListCell *b)
{
	return ((const HtableColumn *) lfirst(a))->element - ((const HtableColumn *) lfirst(b))->element;
}

List *
htable_positioned_columns(const HtableMapping *mapping, const HtableColumn *element)
{
	List	   *columns = htable_column_is_in_marker(mapping, element) ? list_copy(mapping->dropped_elements) : NIL;

	Assert(element->packed_with > 0);
	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];

		if (column != NULL && column->position > 0 && column->packed_with == element->packed_with)
			columns = lappend(columns, column);
	}
	list_sort(columns, compare_elements);
	return columns;
}

/* Undeclared elements may leave a gap before a position. */
static void
check_positions(const HtableMapping *mapping, const List *columns)
{
	int			element = 0;
	int			begin = 0;
	int			end = 1;

	foreach_ptr(const HtableColumn, column, columns)
	{
		int			expected = column->element == element ? begin : end;
		bool		has_unexplained_gap = column->position > expected && column->element <= element + 1;
		int			width = 0;

		if (column->codec->encoding == HTABLE_ENCODING_POSTGRES)
			width = htable_width_at_position(column->typid);
		if (width == 0 || column->position < expected || has_unexplained_gap)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("column \"%s\" of foreign table \"%s\" cannot have the position %d",
							column->name, mapping->relname, column->position),
					 width == 0 ?
					 errdetail("It needs encoding \"postgres\" and a type of fixed width other than interval.") :
					 errdetail("The elements before it end at position %d.", expected)));
		element = column->element;
		begin = column->position;
		end = begin + width;
	}
}

static void
add_dropped_elements(HtableMapping *mapping)
{
	Bitmapset  *declared = NULL;
	int			position = 1;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && mapping->columns[i]->element > 0 &&
			htable_column_is_in_marker(mapping, mapping->columns[i]))
			declared = bms_add_member(declared, mapping->columns[i]->element);
	}
	foreach_ptr(const char, width_text, htable_option_widths(mapping->options->element_widths))
	{
		int			element = foreach_current_index(width_text) + 1;
		int			width = atoi(width_text);

		if (!bms_is_member(element, declared))
		{
			HtableColumn *column = palloc_object(HtableColumn);

			*column = (HtableColumn) {
				.name = psprintf("(dropped element %d)", element),.kind = HTABLE_COLUMN_CELL,
				.family = mapping->marker_family,.qualifier = mapping->marker_qualifier,
				.element = element,.position = position,.codec = palloc_object(HtableCodec)
			};
			*column->codec = (HtableCodec) {.encoding = HTABLE_ENCODING_POSTGRES,.width = width};
			mapping->dropped_elements = lappend(mapping->dropped_elements, column);
		}
		position += width;
	}
}

/* A later column may have been given a dropped column's cell, and a map may show it. */
static bool
shows_cell(const HtableMapping *mapping, const rc_column *cell)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && htable_column_shows_cell(mapping->columns[i], cell->family, cell->qualifier))
			return true;
	}
	return htable_cell_is_marker(mapping, &(rc_cell) {.family = cell->family,.qualifier = cell->qualifier});
}

static void
add_dropped_cells(HtableMapping *mapping)
{
	foreach_ptr(const char, name, htable_option_entries(mapping->options->former_columns))
	{
		const char *colon = strchr(name, ':');
		rc_column  *cell;

		if (colon == NULL)
			continue;
		cell = palloc_object(rc_column);
		*cell = (rc_column) {htable_option_bytes(pnstrdup(name, colon - name)), htable_option_bytes(colon + 1)};
		if (!shows_cell(mapping, cell))
			mapping->dropped_cells = lappend(mapping->dropped_cells, cell);
	}
}

/* Lists the tables whose rows are described by their images.  Returns NULL for these, and otherwise the reason. */
static const char *
why_mvcc_does_not_apply(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;

	if (!options->exclusive)
		return "The option \"exclusive\" is off.";
	if (options->shape != HTABLE_SHAPE_ROW || options->raw || !options->can->has_servers)
		return "The table does not show the rows of a live HBase table in shape \"row\".";
	if (options->row_ttl > 0 || mapping->ttl != NULL)
		return "Its rows expire.";
	return NULL;
}

/* Only a table's own option insists on applying.  Nobody reads a concurrent move's copy in an old snapshot. */
static void
decide_on_mvcc(HtableMapping *mapping)
{
	const char *obstacle = why_mvcc_does_not_apply(mapping);

	if (obstacle != NULL && htable_option_given(GetForeignTable(mapping->relid)->options, "mvcc") != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("foreign table \"%s\" cannot have the option \"mvcc\"", mapping->relname),
				 errdetail_internal("%s", obstacle)));
	mapping->has_mvcc = obstacle == NULL && !htable_is_copy_of_move(mapping->relid);
}

void
htable_complete_packed_cells(HtableMapping *mapping)
{
	List	   *firsts = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];

		if (column == NULL || column->element == 0)
			continue;
		column->packed_with = column->attnum;
		foreach_ptr(const HtableColumn, first, firsts)
		{
			if (rc_bytes_equal(first->qualifier, column->qualifier) && rc_bytes_equal(first->family, column->family))
				column->packed_with = first->attnum;
		}
		if (!htable_column_repeats_cell(column))
			firsts = lappend(firsts, column);
		mapping->is_packed |= htable_column_is_packed(column);
	}
	foreach_ptr(const HtableColumn, first, firsts)
		check_positions(mapping, htable_positioned_columns(mapping, first));
	add_dropped_elements(mapping);
	if (mapping->options->local_definition != NULL && mapping->options->element_widths != NULL &&
		mapping->options->exclusive)
		add_dropped_cells(mapping);
	if (mapping->options->mvcc)
		decide_on_mvcc(mapping);
}

const Bitmapset *
htable_with_columns_of_same_cells(const HtableMapping *mapping, const Bitmapset *attnos)
{
	Bitmapset  *cells = NULL;
	Bitmapset  *all;

	for (int attnum = 0; (attnum = bms_next_member(attnos, attnum)) > 0 && attnum <= mapping->natts;)
	{
		if (mapping->columns[attnum - 1] != NULL && mapping->columns[attnum - 1]->element > 0)
			cells = bms_add_member(cells, mapping->columns[attnum - 1]->packed_with);
	}
	if (cells == NULL)
		return attnos;
	all = bms_copy(attnos);
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && bms_is_member(mapping->columns[i]->packed_with, cells))
			all = bms_add_member(all, i + 1);
	}
	return all;
}

bool
htable_take_value_of_column(const HtableColumn *column, rc_bytes *value)
{
	rc_phoenix_row cell;

	if (column->element == 0 || value->data == NULL)
		return true;
	if (!rc_phoenix_row_open(&cell, *value))
		return false;
	*value = rc_phoenix_row_get(&cell, column->element, &(bool) {0});
	return true;
}
