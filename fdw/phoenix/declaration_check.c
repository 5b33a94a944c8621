/*
 * declaration_check.c
 *		Compares the declaration of a foreign table with Phoenix's current definition.
 */
#include "definition.h"

#include "utils/lsyscache.h"

const HtablePhoenixDefinition *
htable_phoenix_check(HtableConnection *connection, const HtableMapping *mapping, bool writes)
{
	return htable_phoenix_concerns(mapping) ? htable_phoenix_definition(connection, mapping->table_name, NULL) : NULL;
}

const HtablePhoenixColumn *
htable_phoenix_column_of(const HtablePhoenixDefinition *definition, const HtableMapping *mapping, const HtableColumn *column)
{
	ListCell   *lc;

	if (column->codec == NULL || column->codec->encoding != HTABLE_ENCODING_PHOENIX || column->element != 0)
		return NULL;
	foreach(lc, definition->table->columns)
	{
		const HtablePhoenixColumn *theirs = lfirst(lc);
		bool		is_array;
		const rc_phoenix_info *info = htable_phoenix_type_of(theirs, &is_array);

		if (theirs->family == NULL ? column->kind == HTABLE_COLUMN_KEY && theirs->key_part == column->part + 1 :
			column->kind == HTABLE_COLUMN_CELL && rc_bytes_equal(column->qualifier, theirs->qualifier) &&
			rc_bytes_equal(column->family, htable_mapping_name(theirs->family)))
			return info != NULL && info->type == column->codec->phoenix_type ? theirs : NULL;
	}
	return NULL;
}
