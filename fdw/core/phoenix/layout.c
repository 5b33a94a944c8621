/*
 * layout.c
 *		Derives from Phoenix's catalog how rows are stored, for the import and for the check of declarations.
 */
#include "phoenix_catalogue.h"

/* Column number of a family's first column, in tables that store all columns of a family in one cell. */
#define FIRST_ENCODED_COLUMN_NUMBER	11

const rc_phoenix_info *
htable_phoenix_type_of(const HtablePhoenixColumn *column, bool *is_array)
{
	const rc_phoenix_info *info = rc_phoenix_by_id(column->type_id, is_array);

	/* Phoenix treats BINARY without a length as VARBINARY. */
	if (info != NULL && info->type == RC_PHOENIX_BINARY && column->size < 0)
		info = rc_phoenix_info_of(RC_PHOENIX_VARBINARY);
	return info;
}

static bool
has_fixed_width(const HtablePhoenixColumn *column)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(column, &is_array);

	if (info == NULL || is_array)
		return false;
	return info->width > 0 || info->type == RC_PHOENIX_CHAR || info->type == RC_PHOENIX_BINARY;
}

bool
htable_phoenix_has_old_key(const HtablePhoenixTable *table)
{
	if (table->separates_by_order)
		return false;
	foreach_ptr(const HtablePhoenixColumn, column, table->columns)
	{
		bool		is_array;
		const rc_phoenix_info *info = htable_phoenix_type_of(column, &is_array);

		if (column->family == NULL && column->descending && info != NULL && !has_fixed_width(column))
			return true;
	}
	return false;
}

/* The table must be resolved and not broken, so that it has a row key whose columns are in order. */
static const HtablePhoenixColumn *
last_key_column(const HtablePhoenixTable *table)
{
	const HtablePhoenixColumn *last = NULL;

	foreach_ptr(const HtablePhoenixColumn, column, table->columns)
	{
		if (column->family == NULL)
			last = column;
	}
	Assert(last != NULL);
	return last;
}

/* Does the view's row key have this column in the same place, and further columns after it? */
static bool
key_continues_after(const HtablePhoenixTable *view, const HtablePhoenixColumn *key_column)
{
	foreach_ptr(const HtablePhoenixColumn, column, view->columns)
	{
		if (column->family == NULL && column->key_part == key_column->key_part)
			return strcmp(column->name, key_column->name) == 0 && column != last_key_column(view);
	}
	return false;
}

/* The list is kept in the base table, since an import asks again for each of what may be thousands of views. */
static const List *
extending_views(HtableCatalogue *catalogue, HtablePhoenixTable *base)
{
	if (base->knows_extending_views)
		return base->extending_views;
	foreach_ptr(HtablePhoenixTable, view, htable_catalogue_views(catalogue, base))
	{
		if (view->broken == NULL && key_continues_after(view, last_key_column(base)))
			base->extending_views = lappend(base->extending_views, view);
	}
	base->knows_extending_views = true;
	return base->extending_views;
}

bool
htable_phoenix_views_extend_key(HtableCatalogue *catalogue, const HtablePhoenixTable *table)
{
	const HtablePhoenixColumn *last = last_key_column(table);

	/* Phoenix extends only a key whose end is known (MetaDataClient.throwIfLastPKOfParentIsVariableLength). */
	if (table->mapped || !has_fixed_width(last))
		return false;
	foreach_ptr(const HtablePhoenixTable, view, extending_views(catalogue, table->base))
		if (key_continues_after(view, last))
			return true;
	return false;
}

int
htable_phoenix_element(const HtablePhoenixTable *table, const HtablePhoenixColumn *column)
{
	unsigned int counter = 0;

	for (Size i = 0; i < column->qualifier.len; i++)
		counter = counter << 8 | column->qualifier.data[i];
	/* Encoded column numbers of one or two bytes have their top bit inverted. */
	if (column->qualifier.len == 1 || column->qualifier.len == 2)
		counter ^= 0x80 << (column->qualifier.len - 1) * 8;
	if (column->qualifier.len != table->qualifier_bytes || counter < FIRST_ENCODED_COLUMN_NUMBER ||
		counter > PG_INT16_MAX)
		return 0;
	return counter - FIRST_ENCODED_COLUMN_NUMBER + 1;
}

rc_column
htable_phoenix_marker_cell(const HtablePhoenixTable *table)
{
	rc_bytes	family = htable_mapping_name(table->marker_family);

	if (table->qualifier_bytes > 0)
		return (rc_column) {family, {(const uint8_t *) "\0\0\0\0", 4}};
	return (rc_column) {family, htable_text_bytes("_0")};
}

int
htable_phoenix_ttl(const HtablePhoenixTable *table)
{
	char	   *end;
	long		seconds;

	if (table->keeps_ended)
		return 0;
	if (table->ttl == NULL && !table->view_ttl)
		return table->base != table ? htable_phoenix_ttl(table->base) : HTABLE_PHOENIX_TTL_IN_HBASE;
	if (table->kind == HTABLE_PHOENIX_VIEW || table->ttl == NULL)
		return HTABLE_PHOENIX_TTL_OTHER;
	seconds = strtol(table->ttl, &end, 10);
	if (*end != '\0' || seconds < 0 || seconds > RC_TTL_FOREVER)
		return HTABLE_PHOENIX_TTL_OTHER;
	return seconds == RC_TTL_FOREVER ? 0 : (int) seconds;
}
