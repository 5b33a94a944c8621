/*
 * move_layout.c
 *		Chooses which columns of a moved table share a packed cell, and in which order.
 *
 * The packed cell is the row marker.  Columns of a fixed width come first, so that each has a position.  A column with
 * large values keeps its own cell, since a packed one is read and written whole.
 */
#include "table_move.h"

#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/*
 * Average bytes per row up to which a column is packed.  At this size it slows an UPDATE of another column by a
 * quarter, and at twice this size by almost a half.  Scans on loopback gain up to 1 kB.
 */
#define MAX_AVERAGE_PACKED_BYTES	256

/* Bytes of a single value, and of the largest values of all columns together.  HBase refuses cells above 10 MB. */
#define MAX_PACKED_VALUE_BYTES		(256 * 1024)
#define MAX_PACKED_CELL_BYTES		(8 * 1024 * 1024)

/* Returns those of the columns that have large values.  Only compressed values are fetched to measure them. */
static List *
find_large_columns(const HtableTableMove *move, const List *attnums)
{
	List	   *large = NIL;
	StringInfoData tests;
	ListCell   *lc;

	initStringInfo(&tests);
	foreach(lc, attnums)
	{
		const char *name = quote_identifier(get_attname(move->relid, lfirst_int(lc), false));
		char	   *size = psprintf("CASE WHEN pg_column_compression(%s) IS NULL THEN coalesce(pg_column_size(%s), 0) "
									"ELSE octet_length(concat(%s)) END", name, name, name);

		if (get_typlen(get_atttype(move->relid, lfirst_int(lc))) < 0)
			appendStringInfo(&tests, "%sCASE WHEN avg(%s) > %d OR max(%s) > %d THEN %d END", tests.len > 0 ? ", " : "",
							 size, MAX_AVERAGE_PACKED_BYTES, size,
							 Min(MAX_PACKED_VALUE_BYTES, MAX_PACKED_CELL_BYTES / list_length(attnums)), lfirst_int(lc));
	}
	foreach(lc, tests.len == 0 ? NIL :
			htable_move_run_sql(move, "SELECT unnest(array_remove(ARRAY[%s], NULL)) FROM ONLY %s",
								tests.data, move->qualified))
		large = lappend_int(large, atoi(lfirst(lc)));
	return large;
}

List *
htable_move_append_option(List *options, char *name, const char *value)
{
	return lappend(options, makeDefElem(name, (Node *) makeString(pstrdup(value)), -1));
}

void
htable_move_pack_columns(const HtableTableMove *move, HtableMoveDeclaration *declaration, const char *marker)
{
	List	   *attnums = list_difference_int(htable_move_stored_columns(move->relid), move->key);
	int			element = 1;
	int			position = 1;
	const char *widths = "";
	ListCell   *lc;

	attnums = list_difference_int(attnums, find_large_columns(move, attnums));
	for (int is_variable = 0; is_variable <= 1; is_variable++)
	{
		foreach(lc, attnums)
		{
			int			width = htable_width_at_position(get_atttype(move->relid, lfirst_int(lc)));
			List	  **options = &declaration->column_options[lfirst_int(lc) - 1];

			if ((width == 0) != is_variable)
				continue;
			*options = htable_move_append_option(NIL, "encoding", htable_encoding_name(HTABLE_ENCODING_POSTGRES));
			*options = htable_move_append_option(*options, "column", marker);
			*options = htable_move_append_option(*options, "element", psprintf("%d", element++));
			if (width == 0)
				continue;
			*options = htable_move_append_option(*options, "position", psprintf("%d", position));
			position += width;
			widths = psprintf("%s%s%d", widths, widths[0] != '\0' ? "," : "", width);
		}
	}
	if (attnums != NIL)
		declaration->options = htable_move_append_option(declaration->options, "element_widths", widths);
}
