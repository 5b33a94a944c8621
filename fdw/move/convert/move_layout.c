/*
 * move_layout.c
 *		Chooses which columns of a moved table share a packed cell, and in which order.
 *
 * The packed cell is the row marker.  Columns of a fixed width come first, so that each has a position.  A column with
 * large values keeps its own cell, since a packed one is read and written whole.  So does a column that is mostly NULL:
 * an absent cell takes no room, and filters reject it.
 *
 * An integer part of the row key that may run out gets the 8 bytes of a bigint, since no row key can be rewritten.
 */
#include "table_move.h"

#include "catalog/pg_type.h"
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

/* A column is sparse if at most this share of at least so many rows has a value. */
#define MAX_SPARSE_PERCENT		10
#define MIN_ROWS_TO_BE_SPARSE	1000

static bool
is_type_of_documents(Oid type)
{
	return type == BYTEAOID || type == JSONOID || type == JSONBOID || type == XMLOID || type == TSVECTOROID;
}

/* Returns the aggregate condition under which a column keeps its own cell.  It fetches only compressed values. */
static char *
own_cell_condition(const HtableTableMove *move, AttrNumber attnum, int ncolumns)
{
	const char *name = quote_identifier(get_attname(move->relid, attnum, false));
	Oid			type = getBaseType(get_atttype(move->relid, attnum));
	char	   *size = psprintf("CASE WHEN pg_column_compression(%s) IS NULL THEN coalesce(pg_column_size(%s), 0) "
								"ELSE octet_length(concat(%s)) END", name, name, name);
	char	   *is_sparse = psprintf("count(*) >= %d AND count(%s) * 100 < count(*) * %d",
									 MIN_ROWS_TO_BE_SPARSE, name, MAX_SPARSE_PERCENT);

	if (get_typlen(type) > 0)
		return is_sparse;
	/* Without a value to measure, the type and the storage mode are the only signs. */
	return psprintf("%s OR avg(%s) > %d OR max(%s) > %d OR %s AND count(%s) = 0 OR "
					"(SELECT attstorage = '%c' FROM pg_attribute WHERE attrelid = $1 AND attnum = %d)",
					is_sparse, size, MAX_AVERAGE_PACKED_BYTES, size,
					Min(MAX_PACKED_VALUE_BYTES, MAX_PACKED_CELL_BYTES / ncolumns),
					is_type_of_documents(type) ? "true" : "false", name, TYPSTORAGE_EXTERNAL, attnum);
}

static List *
find_columns_for_own_cells(const HtableTableMove *move, const List *attnums)
{
	List	   *found = NIL;
	StringInfoData tests;
	List	   *result;

	if (attnums == NIL)
		return NIL;
	initStringInfo(&tests);
	foreach_int(attnum, attnums)
		appendStringInfo(&tests, "%sCASE WHEN %s THEN %d END", tests.len > 0 ? ", " : "",
						 own_cell_condition(move, attnum, list_length(attnums)), attnum);
	result = htable_move_run_sql(move, "SELECT unnest(array_remove(ARRAY[%s], NULL)) FROM ONLY %s",
								 tests.data, move->qualified);
	foreach_ptr(const char, attnum, result)
		found = lappend_int(found, atoi(attnum));
	return found;
}

static bool
is_in_key_end(const HtableFkeyEnd *end, Oid relid, AttrNumber attnum)
{
	return end->relid == relid && list_member(end->columns, makeString(get_attname(relid, attnum, false)));
}

bool
htable_move_key_may_run_out(const HtableTableMove *move, AttrNumber attnum)
{
	Oid			type = getBaseType(get_atttype(move->relid, attnum));

	if (type != INT2OID && type != INT4OID)
		return false;
	/* A foreign key is lifted for the duration of the call, stored as triggers, or a constraint. */
	foreach_ptr(const HtableForeignKey, key, list_concat(htable_fkeys_of_table(move->relid), move->foreign_keys))
	{
		if (is_in_key_end(&key->from, move->relid, attnum) || is_in_key_end(&key->to, move->relid, attnum))
			return true;
	}
	/* A partition may get its values from the default or the identity of an ancestor. */
	return htable_move_run_sql(move, "WITH RECURSIVE up (oid) AS "
							   "(SELECT $1 UNION SELECT inhparent FROM pg_inherits JOIN up ON inhrelid = up.oid) "
							   "SELECT 1 FROM up JOIN pg_attribute ON attrelid = up.oid AND attname = %s "
							   "LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum "
							   "JOIN pg_type t ON t.oid = atttypid WHERE attidentity <> '' OR "
							   "strpos(concat(pg_get_expr(adbin, adrelid), typdefault), 'nextval(') > 0 OR "
							   "EXISTS (SELECT FROM pg_constraint WHERE contype = 'f' AND (conrelid = attrelid AND "
							   "attnum = ANY (conkey) OR confrelid = attrelid AND attnum = ANY (confkey))) OR "
							   "EXISTS (SELECT FROM pg_depend JOIN pg_sequence ON seqrelid = objid WHERE "
							   "classid = 'pg_class'::regclass AND refobjid = attrelid AND refobjsubid = attnum)",
							   quote_literal_cstr(get_attname(move->relid, attnum, false))) != NIL;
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

	foreach_int(attnum, move->key)
	{
		List	  **options = &declaration->column_options[attnum - 1];

		if (htable_move_key_may_run_out(move, attnum))
			*options = htable_move_append_option(htable_move_append_option(*options, "column", ":key"), "length", "8");
	}
	attnums = list_difference_int(attnums, find_columns_for_own_cells(move, attnums));
	for (int is_variable = 0; is_variable <= 1; is_variable++)
	{
		foreach_int(attnum, attnums)
		{
			int			width = htable_width_at_position(get_atttype(move->relid, attnum));
			List	  **options = &declaration->column_options[attnum - 1];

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
	/* The option also marks a packed table without elements. */
	declaration->options = htable_move_append_option(declaration->options, "element_widths", widths);
}
