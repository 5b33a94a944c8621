/*
 * index_writes.c
 * Builds the mutation attributes that make region servers maintain Phoenix's indexes, or rejects the write.
 *
 * The attributes come entirely from Phoenix's catalog and never from options, because the region server writes with its
 * own permissions into the index tables that they name.
 */
#include "index_writes.h"
#include "regionclient/phoenix_index.h"

#include <math.h>

/*
 * Maximum bytes of an index entry's row key plus the index table's name.  The server locates an entry by a key of
 * hbase:meta, which has 16 more bytes and whose length must fit a short.
 */
#define MAX_INDEX_KEY_BYTES	(PG_INT16_MAX - 16)

/*
 * No hint may advise ALTER INDEX ... REBUILD.  Phoenix empties a local or view index by delete markers, which then hide
 * the rebuilt entries of all unchanged rows (MetaDataClient.alterIndex).
 */
static void
refuse_index_write(const char *table_name, const HtablePhoenixIndex *index, const char *obstacle)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot maintain Phoenix index \"%s\" of HBase table \"%s\"",
					index->name, htable_host_text(table_name)),
			 errdetail_internal("%s", obstacle),
			 index->is_cdc ? errhint("Make this change in Phoenix.") :
			 errhint("Make this change in Phoenix, or run DROP INDEX there before it, and CREATE INDEX afterwards.")));
}

/* Returns the family of a column's cell; it is empty for a column of the row key. */
static rc_bytes
family_of_column(const HtablePhoenixColumn *column)
{
	return htable_mapping_name(column->family != NULL ? column->family : "");
}

/* Describes a table's `column` for the client library.  `own` is its counterpart in the index, or the column itself. */
static rc_phoenix_column
make_rc_phoenix_column(const HtablePhoenixColumn *column, const HtablePhoenixColumn *own)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(column, &is_array);

	/* A covered column may have any type, since only its bytes are copied. */
	return (rc_phoenix_column) {
		.type = info == NULL ? RC_PHOENIX_VARBINARY : info->type,
		.length = column->size,
		.scale = column->digits,
		.nullable = !column->not_null,
		.descending = own->descending,
		.key_part = column->family == NULL ? column->key_part : 0,
		.family = family_of_column(column),
		.qualifier = column->qualifier,
		.index_family = family_of_column(own),
		.index_qualifier = own->qualifier
	};
}

static rc_phoenix_column *
make_rc_phoenix_columns(const List *index_columns)
{
	rc_phoenix_column *columns = palloc(sizeof(rc_phoenix_column) * list_length(index_columns));

	foreach_ptr(const HtablePhoenixIndexColumn, column, index_columns)
		columns[foreach_current_index(column)] = make_rc_phoenix_column(column->of_table, column->own);
	return columns;
}

static rc_phoenix_layout
make_data_table_layout(const HtablePhoenixTable *table)
{
	rc_phoenix_column *key = palloc(sizeof(rc_phoenix_column) * list_length(table->columns));
	List	   *families = NIL;
	size_t		nkey = 0;

	foreach_ptr(const HtablePhoenixColumn, column, table->columns)
	{
		if (column->family == NULL)
			key[nkey++] = make_rc_phoenix_column(column, column);
		else
			families = list_append_unique(families, makeString(column->family));
	}
	return (rc_phoenix_layout) {
		.hbase_name = htable_mapping_name(table->hbase_name),.marker_family = htable_mapping_name(table->marker_family),
		.salt_buckets = table->salt_buckets,.qualifier_bytes = table->qualifier_bytes,
		.nfamilies = list_length(families),.separates_by_order = table->separates_by_order,
		.multi_tenant = table->multi_tenant,.wal_disabled = table->wal_disabled,.key = key,.nkey = nkey
	};
}

static rc_phoenix_layout
make_index_table_layout(const HtablePhoenixIndex *index, const rc_phoenix_layout *table, const char *table_name)
{
	rc_phoenix_layout layout = make_data_table_layout(index->table);

	if (Max(layout.nkey, table->nkey) >= RC_PHOENIX_MAX_KEY_PARTS)
		refuse_index_write(table_name, index, "Its row key has too many parts.");
	layout.name = htable_mapping_name(index->name);
	layout.uncovered = index->is_uncovered;
	layout.key = make_rc_phoenix_columns(index->key);
	layout.covered = make_rc_phoenix_columns(index->covered);
	layout.ncovered = list_length(index->covered);
	return layout;
}

rc_bytes
htable_index_rebuild_metadata(const HtablePhoenixDefinition *definition, const HtablePhoenixIndex *index)
{
	rc_phoenix_layout table = make_data_table_layout(definition->table);
	rc_phoenix_layout layout = make_index_table_layout(index, &table, definition->table->hbase_name);
	rc_host		host = htable_memory_host(CurrentMemoryContext);
	rc_bytes	metadata;

	Assert(index->write_obstacle == NULL);
	if (!rc_phoenix_index_metadata(&host, &table, &layout, 1, &metadata))
		ereport(ERROR, (errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory")));
	return metadata;
}

static void
build_index_mutation_attributes(HtableIndexWrites *writes, const List *indexes)
{
	rc_phoenix_layout *layouts = palloc(sizeof(rc_phoenix_layout) * list_length(indexes));
	rc_phoenix_layout table = make_data_table_layout(writes->definition->table);
	rc_host		host = htable_memory_host(writes->context);

	foreach_ptr(const HtablePhoenixIndex, index, indexes)
		layouts[foreach_current_index(index)] = make_index_table_layout(index, &table, writes->table_name);
	if (!rc_phoenix_index_attributes(&host, &table, layouts, list_length(indexes), &writes->attributes))
		ereport(ERROR, (errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory")));
}

/*
 * Returns the indexes that writes must maintain.  Raises an error if one cannot be maintained, or if there is one and
 * `obstacle` is given; the cached definition is then dropped, so that a retry reads the catalog again.
 */
static List *
list_indexes_to_maintain(HtableConnection *connection, const HtablePhoenixDefinition *definition,
						 const char *table_name, const char *obstacle)
{
	List	   *maintained = NIL;

	if (definition == NULL)
		return NIL;
	foreach_ptr(HtablePhoenixIndex, index, definition->indexes)
	{
		if (!index->is_maintained)
			continue;
		if (obstacle != NULL || index->write_obstacle != NULL)
		{
			htable_phoenix_forget(connection, table_name);
			refuse_index_write(table_name, index, obstacle != NULL ? obstacle : index->write_obstacle);
		}
		maintained = lappend(maintained, index);
	}
	return maintained;
}

void
htable_index_writes_renew(HtableIndexWrites *writes)
{
	const HtablePhoenixDefinition *before = writes->definition;
	List	   *maintained;

	writes->definition = htable_phoenix_definition(writes->connection, writes->table_name, &writes->valid_until);
	if (writes->definition == before)
		return;
	/* No context switch is needed: lappend allocates in the list's own memory context. */
	if (writes->used != NIL)
		writes->used = lappend(writes->used, (HtablePhoenixDefinition *) writes->definition);
	foreach_ptr(const HtableMapping, mapping, writes->mappings)
		htable_phoenix_check_declaration(writes->connection, mapping, true);
	maintained = list_indexes_to_maintain(writes->connection, writes->definition, writes->table_name, writes->obstacle);
	writes->index = NULL;
	writes->attributes = (rc_bytes) {NULL, 0};
	if (maintained == NIL)
		return;
	writes->index = ((HtablePhoenixIndex *) linitial(maintained))->name;
	build_index_mutation_attributes(writes, maintained);
}

void
htable_index_writes_begin(HtableIndexWrites *writes, const HtableMapping *mapping)
{
	MemoryContext caller = MemoryContextSwitchTo(writes->context);

	if (mapping != NULL)
		htable_phoenix_check_declaration(writes->connection, mapping, true);
	htable_index_writes_renew(writes);
	if (mapping != NULL)
		writes->mappings = lappend(writes->mappings, (HtableMapping *) mapping);
	if (mapping != NULL && mapping->options->shape != HTABLE_SHAPE_ROW)
		htable_index_writes_forbid(writes, "Only foreign tables of shape \"row\" can maintain an index.");
	MemoryContextSwitchTo(caller);
}

void
htable_index_writes_forbid(HtableIndexWrites *writes, const char *obstacle)
{
	writes->obstacle = obstacle;
	if (writes->index != NULL)
		list_indexes_to_maintain(writes->connection, writes->definition, writes->table_name, obstacle);
}

/*
 * Rejects a value that the index cannot store.  A nullable number becomes a DECIMAL there, which has no NaN or
 * infinity, and a CHAR keeps its padding, so it must have its full width.
 */
static void
check_index_can_store_value(const HtablePhoenixIndex *index, const HtablePhoenixColumn *column, rc_bytes value)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(column, &is_array);
	bool		has_declared_width = info->type == RC_PHOENIX_CHAR || info->type == RC_PHOENIX_BINARY;
	bool		is_float = info->type >= RC_PHOENIX_FLOAT && info->type <= RC_PHOENIX_UNSIGNED_DOUBLE;
	int			width = has_declared_width ? column->size : info->width;
	double		number;

	if (width > 0 && value.len != width)
		ereport(ERROR,
				(errcode(ERRCODE_STRING_DATA_LENGTH_MISMATCH),
				 errmsg("Phoenix index \"%s\" needs %d bytes in column \"%s\"", index->name, width, column->name)));
	if (is_float && !column->not_null && rc_phoenix_get_real(info->type, value, &number) && !isfinite(number))
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				 errmsg("Phoenix index \"%s\" cannot hold NaN or infinity in column \"%s\"",
						index->name, column->name)));
}

static bool
check_index_entry_of_row(const HtablePhoenixIndex *index, rc_bytes key, const rc_netrow *change, const rc_row *stored)
{
	size_t		length = strlen(index->table->hbase_name) + key.len + 1;
	bool		sets_some = false;
	bool		keeps_some = false;

	foreach_ptr(const HtablePhoenixIndexColumn, index_column, index->key)
	{
		const HtablePhoenixColumn *column = index_column->of_table;
		rc_bytes	family = family_of_column(column);
		const rc_net_cell *cell = rc_net_find_cell(change, family, column->qualifier);
		bool		keeps = column->family != NULL && cell == NULL &&
			!rc_netrow_hides_stored_families(change, &(rc_net_families) {false, &family, 1});
		const rc_cell *kept = keeps ? rc_net_find_stored(stored, family, column->qualifier) : NULL;

		if (cell != NULL && cell->value.len > 0)
			check_index_can_store_value(index, column, cell->value);
		if (cell != NULL)
			length += cell->value.len;
		else if (kept != NULL)
			length += kept->value.len;
		length++;				/* The separator. */
		sets_some |= cell != NULL;
		keeps_some |= keeps;
	}
	if (length > MAX_INDEX_KEY_BYTES && change->ncells > 0)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("row is too long for Phoenix index \"%s\"", index->name),
				 errdetail("Its key and its indexed values must fit into one row key of HBase.")));
	return sets_some && keeps_some;
}

bool
htable_index_writes_check_row(const HtableIndexWrites *writes, rc_bytes key, const rc_netrow *change,
							  const rc_row *stored)
{
	bool		needs_row = false;

	if (writes->index == NULL)
		return false;
	foreach_ptr(HtablePhoenixIndex, index, writes->definition->indexes)
	{
		if (index->is_maintained)
			needs_row |= check_index_entry_of_row(index, key, change, stored);
	}
	return needs_row;
}

const HtablePhoenixDefinition *
htable_index_refuse_bypass(HtableConnection *connection, const char *table_name, const char *obstacle)
{
	const HtablePhoenixDefinition *definition;

	htable_phoenix_forget(connection, table_name);
	definition = htable_phoenix_definition(connection, table_name, NULL);
	list_indexes_to_maintain(connection, definition, table_name, obstacle);
	return definition;
}
