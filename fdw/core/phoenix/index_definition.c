/*
 * index_definition.c
 *		Matches the columns of a Phoenix index with its table's, and decides whether it can be read and maintained.
 *
 * Both decisions use allow-lists: an index of an unknown type or in an unknown state is not used.
 */
#include "definition.h"

#include "common/hashfn.h"

#define CDC_INDEX_NAME_PREFIX		"PHOENIX_CDC_INDEX"

/*
 * Value of Phoenix's INDEX_STATE (PIndexState, IndexMaintainer.sendIndexMaintainer) for an index that queries may use.
 */
#define INDEX_STATE_ACTIVE		'a'
/* Values of Phoenix's INDEX_STATE in which writers update the index. */
#define INDEX_STATES_UPDATED_BY_WRITERS	"abi"
/* Values of Phoenix's INDEX_STATE in which writers leave the index alone. */
#define INDEX_STATES_IGNORED_BY_WRITERS		"xcp"

static bool
index_state_is_one_of(const HtablePhoenixTable *index_table, const char *states)
{
	return index_table->index_state != 0 && strchr(states, index_table->index_state) != NULL;
}

/* Returns the table's column for an index column, which is named "family:NAME", or ":NAME" for a row key column. */
static const HtablePhoenixColumn *
find_indexed_table_column(const HtablePhoenixTable *table, const char *name)
{
	foreach_ptr(const HtablePhoenixColumn, column, table->columns)
	{
		const char *family = column->family != NULL ? column->family : "";
		size_t		len = strlen(family);

		if (strncmp(name, family, len) == 0 && name[len] == ':' && strcmp(name + len + 1, column->name) == 0)
			return column;
	}
	return NULL;
}

static bool
is_cdc_index(const HtablePhoenixTable *index_table)
{
	return strncmp(index_table->name, CDC_INDEX_NAME_PREFIX, strlen(CDC_INDEX_NAME_PREFIX)) == 0;
}

static const char *
why_index_kind_is_unsupported(const HtablePhoenixDefinition *definition, const HtablePhoenixTable *parent,
							  const HtablePhoenixTable *index_table)
{
	if (parent->kind == HTABLE_PHOENIX_VIEW)
		return psprintf("It is an index of the view \"%s\".", htable_catalogue_full_name(parent));
	if (index_table->index_type == HTABLE_PHOENIX_LOCAL)
		return "It is a local index.";
	if (index_table->broken != NULL || parent->broken != NULL)
		return psprintf("Its description in Phoenix's catalog is broken: %s.",
						index_table->broken != NULL ? index_table->broken : parent->broken);
	if (index_table->index_type != HTABLE_PHOENIX_GLOBAL && index_table->index_type != HTABLE_PHOENIX_UNCOVERED)
		return "It is of an unknown type.";
	if (is_cdc_index(index_table))
		return "It serves change data capture.";
	if (index_table->is_partial)
		return "It is a partial index.";
	if (index_table->is_eventual)
		return "It is only eventually consistent.";
	if (parent->transactional || index_table->transactional)
		return "Its table is transactional.";
	if (parent->transforming || index_table->transforming)
		return "Apache Phoenix is copying it or its table into another table.";
	if (htable_phoenix_has_old_key(parent) || htable_phoenix_has_old_key(index_table))
		return "Its row key or its table's has the form of Phoenix before 4.5.";
	if (definition->has_old_indexer)
		return "Its table has the old coprocessor Indexer.";
	return NULL;
}

static const char *
why_index_storage_is_unsupported(const HtablePhoenixTable *parent, const HtablePhoenixTable *index_table)
{
	if (parent->immutable)
		return "Its table is immutable.";
	if (parent->storage >= HTABLE_PHOENIX_ONE_CELL || index_table->storage >= HTABLE_PHOENIX_ONE_CELL)
		return "It or its table stores several columns in one cell.";
	return NULL;
}

static bool
has_known_scalar_type(const HtablePhoenixColumn *column)
{
	bool		is_array;

	return column->broken == NULL && htable_phoenix_type_of(column, &is_array) != NULL && !is_array;
}

static const char *
why_index_columns_are_unsupported(const HtablePhoenixIndex *index, const HtablePhoenixTable *parent)
{
	int			missing_parts = 0;

	foreach_ptr(HtablePhoenixColumn, parent_column, parent->columns)
		missing_parts += parent_column->family == NULL;
	foreach_ptr(const HtablePhoenixIndexColumn, column, index->key)
	{
		if (column->of_table == NULL)
			return "It is an index on an expression.";
		if (!has_known_scalar_type(column->own) || !has_known_scalar_type(column->of_table))
			return psprintf("Column \"%s\" of its key is an array or has an unsupported type.", column->of_table->name);
		if (column->of_table->family != NULL && column->of_table->default_value != NULL)
			return psprintf("Column \"%s\" of its key has a default.", column->of_table->name);
		missing_parts -= column->of_table->family == NULL;
	}
	foreach_ptr(const HtablePhoenixIndexColumn, column, index->covered)
	{
		if (column->of_table == NULL || column->of_table->family == NULL || column->own->broken != NULL)
			return psprintf("It covers the unknown column \"%s\".", column->own->name);
	}
	return missing_parts != 0 ? "It lacks a part of the table's row key." : NULL;
}

static uint64
hash_text(uint64 hash, const char *text)
{
	return text == NULL ? hash : hash_bytes_extended((const unsigned char *) text, strlen(text), hash);
}

/* Adds a column to an index's fingerprint.  The creation time distinguishes a recreated index from its predecessor. */
static uint64
hash_column(uint64 hash, const HtablePhoenixColumn *column)
{
	int64		numbers[] = {
		column->type_id, column->size, column->digits, column->key_part, column->not_null,
		column->descending, column->created
	};

	hash = hash_bytes_extended((const unsigned char *) numbers, sizeof(numbers), hash_text(hash, column->family));
	return hash_bytes_extended(column->qualifier.data, column->qualifier.len, hash);
}

static uint64
hash_table(uint64 hash, const HtablePhoenixTable *table)
{
	int			numbers[] = {
		table->salt_buckets, table->qualifier_bytes, table->storage, table->multi_tenant, table->index_type
	};

	hash = hash_text(hash_text(hash, table->hbase_name), table->marker_family);
	return hash_bytes_extended((const unsigned char *) numbers, sizeof(numbers), hash);
}

HtablePhoenixIndex *
htable_phoenix_describe_index(const HtablePhoenixDefinition *definition, const HtablePhoenixTable *parent,
							  const HtablePhoenixTable *index_table)
{
	HtablePhoenixIndex *index = palloc0(sizeof(HtablePhoenixIndex));
	const char *obstacle = why_index_kind_is_unsupported(definition, parent, index_table);

	index->name = htable_catalogue_full_name(index_table);
	index->table = index_table;
	index->is_uncovered = index_table->index_type == HTABLE_PHOENIX_UNCOVERED;
	index->is_cdc = is_cdc_index(index_table);
	index->is_maintained = !index_state_is_one_of(index_table, INDEX_STATES_IGNORED_BY_WRITERS);
	index->fingerprint = hash_table(hash_table(0, parent), index_table);
	foreach_ptr(const HtablePhoenixColumn, own_column, index_table->columns)
	{
		HtablePhoenixIndexColumn *column = palloc(sizeof(HtablePhoenixIndexColumn));

		column->own = own_column;
		column->of_table = find_indexed_table_column(parent, column->own->name);
		if (column->own->family == NULL)
			index->key = lappend(index->key, column);
		else
			index->covered = lappend(index->covered, column);
		index->fingerprint = hash_column(index->fingerprint, column->own);
		if (column->of_table != NULL)
			index->fingerprint = hash_column(index->fingerprint, column->of_table);
	}
	if (obstacle == NULL)
		obstacle = why_index_columns_are_unsupported(index, parent);
	index->is_opt_in = obstacle == NULL && parent->immutable && index_table->index_state == INDEX_STATE_ACTIVE &&
		!index_table->awaits_rebuild;
	if (obstacle == NULL)
		obstacle = why_index_storage_is_unsupported(parent, index_table);
	if (obstacle == NULL &&
		!index_state_is_one_of(index_table, INDEX_STATES_UPDATED_BY_WRITERS INDEX_STATES_IGNORED_BY_WRITERS))
		obstacle = "It is in a transitional or unknown state.";
	index->write_obstacle = index->read_obstacle = obstacle;
	if (obstacle == NULL && (index_table->index_state != INDEX_STATE_ACTIVE || index_table->awaits_rebuild))
		index->read_obstacle = "It is not active.";
	return index;
}
