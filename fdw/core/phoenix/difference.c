/*
 * difference.c
 *		Finds where the declaration of a foreign table contradicts Phoenix's definition.
 *
 * A declaration does not record its origin, and may deliberately show less than Phoenix has.  So a contradiction always
 * counts, but an omission (no TTL, no default) or a misleading name counts only if the declaration has the form that
 * IMPORT FOREIGN SCHEMA produces.  The key and each column may match the table or any of its views.
 */
#include "definition.h"

#include "access/transam.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "common/hashfn.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

typedef struct DeclarationComparison
{
	HtableCatalogue *catalogue;
	const HtablePhoenixDefinition *definition;
	const HtableMapping *mapping;
	bool		writes;
	bool		as_imported;	/* Whether the declaration looks like a result of IMPORT FOREIGN SCHEMA. */
	List	   *tables;			/* The Phoenix table, followed by its views that are not broken. */
} DeclarationComparison;

/* ---- types ---- */

static bool
has_phoenix_codec(const HtableColumn *column)
{
	return column->codec != NULL && column->codec->encoding == HTABLE_ENCODING_PHOENIX;
}

static bool
is_array_column(const HtableColumn *column)
{
	return OidIsValid(get_base_element_type(column->typid));
}

/* Returns whether the column shows the stored bytes without declaring a Phoenix type. */
static bool
column_shows_raw_bytes(const HtableColumn *column)
{
	return !has_phoenix_codec(column) || getBaseType(column->typid) == BYTEAOID;
}

static bool
has_same_type(const HtableColumn *declared_column, const HtablePhoenixColumn *phoenix_column)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(phoenix_column, &is_array);

	if (info == NULL || !has_phoenix_codec(declared_column))
		return false;
	if (info->type != declared_column->codec->phoenix_type || is_array != is_array_column(declared_column) ||
		phoenix_column->descending != declared_column->codec->descending)
		return false;
	/* A width that the declaration has, and that the type does not imply, must be the size of Phoenix's column. */
	return info->width > 0 || declared_column->codec->width == 0 ||
		declared_column->codec->width == Max(phoenix_column->size, 1);
}

/* Maps Phoenix types that have the same storage format to one representative type. */
static rc_phoenix_type
type_with_same_storage(rc_phoenix_type type)
{
	if (type == RC_PHOENIX_DATE || type == RC_PHOENIX_TIME)
		return RC_PHOENIX_BIGINT;
	if (type == RC_PHOENIX_UNSIGNED_DATE || type == RC_PHOENIX_UNSIGNED_TIME)
		return RC_PHOENIX_UNSIGNED_LONG;
	return type == RC_PHOENIX_CHAR ? RC_PHOENIX_VARCHAR : type;
}

static bool
column_is_stored_as_varchar(const HtableColumn *column)
{
	return type_with_same_storage(column->codec->phoenix_type) == RC_PHOENIX_VARCHAR;
}

/*
 * Returns whether a hand-written declaration has a type with the same storage format as Phoenix's column.  It may show
 * a DATE as milliseconds, or a CHAR as text.
 */
static bool
has_same_storage_format(const DeclarationComparison *comparison, const HtableColumn *declared_column,
						const HtablePhoenixColumn *phoenix_column)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(phoenix_column, &is_array);

	if (comparison->as_imported || info == NULL)
		return false;
	if (type_with_same_storage(info->type) != type_with_same_storage(declared_column->codec->phoenix_type) ||
		is_array != is_array_column(declared_column))
		return false;
	/* CHAR and VARCHAR are stored alike only outside arrays. */
	if (is_array && column_is_stored_as_varchar(declared_column))
		return false;
	return phoenix_column->descending == declared_column->codec->descending;
}

/* Returns the type of Phoenix's column as CREATE TABLE has it, with its size and sort order. */
static char *
format_phoenix_type(const HtablePhoenixColumn *column)
{
	bool		is_array = false;
	const rc_phoenix_info *info = htable_phoenix_type_of(column, &is_array);
	StringInfo	out = makeStringInfo();

	if (info != NULL)
		appendStringInfoString(out, info->name);
	else
		appendStringInfo(out, "number %d", column->type_id);
	if (column->size > 0 && column->digits > 0)
		appendStringInfo(out, "(%d,%d)", column->size, column->digits);
	else if (column->size > 0)
		appendStringInfo(out, "(%d)", column->size);
	if (is_array)
		appendStringInfoString(out, " ARRAY");
	if (column->descending)
		appendStringInfoString(out, " DESC");
	return out->data;
}

/* Returns whether the declared type modifier admits values that the Phoenix column's size or scale does not. */
static bool
declared_typmod_is_wider(const HtableColumn *declared_column, const HtablePhoenixColumn *phoenix_column)
{
	if (declared_column->typmod < 0 || phoenix_column->size <= 0)
		return false;
	if (declared_column->typid == NUMERICOID)
		return phoenix_column->digits >= 0 && (htable_numeric_scale(declared_column->typmod) > phoenix_column->digits ||
											   htable_numeric_precision(declared_column->typmod) -
											   htable_numeric_scale(declared_column->typmod) >
											   phoenix_column->size - phoenix_column->digits);
	return declared_column->typid == VARCHAROID && declared_column->typmod - VARHDRSZ > phoenix_column->size;
}

static const char *
describe_type_mismatch(const HtableColumn *declared_column, const HtablePhoenixColumn *phoenix_column)
{
	const char *noun = declared_column->kind == HTABLE_COLUMN_KEY ? "Key column" : "Column";
	const char *order = declared_column->codec->descending ? " DESC" : "";

	return psprintf("%s \"%s\" is declared as %s (%s%s), but Phoenix's column \"%s\" has the type %s.",
					noun, declared_column->name,
					format_type_with_typemod(declared_column->typid, declared_column->typmod),
					rc_phoenix_info_of(declared_column->codec->phoenix_type)->name, order,
					phoenix_column->name, format_phoenix_type(phoenix_column));
}

/* A bytea in encoding phoenix seems to show a VARBINARY_ENCODED, but would neither remove nor add its escapes. */
static const char *
describe_escaping_mismatch(const HtableColumn *declared_column, const HtablePhoenixColumn *phoenix_column)
{
	if (phoenix_column->type_id != HTABLE_PHOENIX_VARBINARY_ENCODED || !has_phoenix_codec(declared_column))
		return NULL;
	return psprintf("Phoenix's column \"%s\" has the unsupported type VARBINARY_ENCODED. "
					"Column \"%s\" can show its escaped bytes in encoding \"binary\".",
					phoenix_column->name, declared_column->name);
}

/* ---- finding Phoenix's columns ---- */

/* Returns the primary key column at the 0-based position `part`, or NULL. */
static const HtablePhoenixColumn *
find_primary_key_column(const HtablePhoenixTable *table, int part)
{
	foreach_ptr(HtablePhoenixColumn, column, table->columns)
		if (column->family == NULL && part-- == 0)
			return column;
	return NULL;
}

static const HtablePhoenixColumn *
find_phoenix_column_by_cell(const HtablePhoenixTable *table, const HtableColumn *declared_column)
{
	bool		is_packed = table->storage == HTABLE_PHOENIX_ONE_CELL;

	if (is_packed != (declared_column->element > 0))
		return NULL;
	foreach_ptr(const HtablePhoenixColumn, phoenix_column, table->columns)
	{
		bool		has_same_place;

		if (phoenix_column->family == NULL)
			continue;
		if (is_packed)
			has_same_place = htable_phoenix_element(table, phoenix_column) == declared_column->element;
		else
			has_same_place = rc_bytes_equal(phoenix_column->qualifier, declared_column->qualifier);
		if (has_same_place && rc_bytes_equal(htable_mapping_name(phoenix_column->family), declared_column->family))
			return phoenix_column;
	}
	return NULL;
}

static const HtablePhoenixColumn *
find_phoenix_column_by_name(const HtablePhoenixTable *table, const char *name)
{
	foreach_ptr(HtablePhoenixColumn, column, table->columns)
		if (pg_strcasecmp(column->name, name) == 0)
			return column;
	return NULL;
}

/*
 * Detects a table that was recreated with its columns in another order: the declared column then shows a Phoenix column
 * of another name.  A Phoenix column with the declared name that was added later is harmless.
 */
static const char *
describe_column_name_mismatch(const DeclarationComparison *comparison, const HtablePhoenixTable *table,
							  const HtableColumn *declared_column, const HtablePhoenixColumn *phoenix_column)
{
	const HtablePhoenixColumn *namesake;

	if (!comparison->as_imported || pg_strcasecmp(declared_column->name, phoenix_column->name) == 0)
		return NULL;
	if (phoenix_column->family != NULL)
	{
		/* Qualifiers that are names do not depend on the order of the columns. */
		if (table->qualifier_bytes == 0)
			return NULL;
		/* The import may have put the family before the name. */
		if (pg_strcasecmp(declared_column->name, psprintf("%s_%s", phoenix_column->family, phoenix_column->name)) == 0)
			return NULL;
	}
	namesake = find_phoenix_column_by_name(table, declared_column->name);
	if (namesake == NULL || namesake->created > phoenix_column->created)
		return NULL;
	return psprintf("Column \"%s\" shows Phoenix's column \"%s\" instead of \"%s\".",
					declared_column->name, phoenix_column->name, namesake->name);
}

/* ---- the row key ---- */

/*
 * Compares the declared key parts from index `first` on with Phoenix's primary key.  Stops at a part whose declared
 * type does not determine the same boundary in the key as Phoenix's does.
 */
static const char *
describe_key_parts_mismatch(const DeclarationComparison *comparison, const HtablePhoenixTable *table, int first)
{
	const HtableMapping *mapping = comparison->mapping;
	const HtablePhoenixColumn *phoenix_column;

	for (int i = first; i < mapping->nkeys; i++)
	{
		const HtableColumn *declared_column = mapping->keys[i].column;
		const char *difference;

		phoenix_column = find_primary_key_column(table, i - first);
		if (phoenix_column == NULL)
		{
			if (column_shows_raw_bytes(declared_column))
				return NULL;
			return psprintf("Key column \"%s\" is not in Phoenix's primary key.", declared_column->name);
		}
		if (!has_same_type(declared_column, phoenix_column))
		{
			if (column_shows_raw_bytes(declared_column))
			{
				/* A last column that spans several of Phoenix's parts is evidently meant to show the stored bytes. */
				if (i == mapping->nkeys - 1 && find_primary_key_column(table, i - first + 1) != NULL)
					return NULL;
				return describe_escaping_mismatch(declared_column, phoenix_column);
			}
			if (!has_same_storage_format(comparison, declared_column, phoenix_column))
				return describe_type_mismatch(declared_column, phoenix_column);
			if (column_is_stored_as_varchar(declared_column))
				return NULL;
		}
		if ((difference = describe_column_name_mismatch(comparison, table, declared_column, phoenix_column)) != NULL)
			return difference;
	}
	phoenix_column = find_primary_key_column(table, mapping->nkeys - first);
	if (phoenix_column != NULL)
		return psprintf("Phoenix's primary key has the further column \"%s\".", phoenix_column->name);
	return NULL;
}

/* Returns whether the first declared key column may show the salt byte, alone or together with the following bytes. */
static bool
first_key_column_shows_salt(const DeclarationComparison *comparison, const HtablePhoenixTable *table)
{
	const HtableColumn *declared_column = comparison->mapping->keys[0].column;
	const HtablePhoenixColumn *phoenix_column = find_primary_key_column(table, 0);

	if (column_shows_raw_bytes(declared_column))
		return !(comparison->as_imported && has_same_type(declared_column, phoenix_column) &&
				 pg_strcasecmp(declared_column->name, phoenix_column->name) == 0);
	return declared_column->codec->width == 1 && describe_key_parts_mismatch(comparison, table, 1) == NULL;
}

static const char *
describe_row_key_mismatch(const DeclarationComparison *comparison, const HtablePhoenixTable *table)
{
	const HtableMapping *mapping = comparison->mapping;
	int			declared = mapping->options->salt_buckets;
	int			buckets = table->base->salt_buckets;
	bool		is_comparable = mapping->nkeys > 0 && mapping->key_prefix.len == 0;

	if (declared == buckets)
		return is_comparable ? describe_key_parts_mismatch(comparison, table, 0) : NULL;
	if (declared == 0 && (!is_comparable || first_key_column_shows_salt(comparison, table)))
		return NULL;
	return psprintf("Phoenix's table has %d salt buckets, but the foreign table has %d.", buckets, declared);
}

/* ---- cells ---- */

/*
 * Returns whether Phoenix's default differs from the column's option "missing".  Defaults that the import cannot
 * declare are left to the user.
 */
static bool
default_differs_from_phoenix(const DeclarationComparison *comparison, const HtableColumn *declared_column,
							 const HtablePhoenixColumn *phoenix_column)
{
	const rc_phoenix_info *info = rc_phoenix_info_of(declared_column->codec->phoenix_type);
	Oid			type = getBaseType(declared_column->typid);
	int32		typmod = -1;
	rc_bytes	bytes;

	if (!htable_phoenix_has_default(phoenix_column))
		return comparison->as_imported && declared_column->missing.len > 0;
	/* Skip user-defined types: converting to an array of a domain would run the domain's constraints. */
	if (declared_column->element > 0 || type >= FirstNormalObjectId)
		return false;
	if (info->type == RC_PHOENIX_CHAR)
		typmod = Max(phoenix_column->size, 1) + VARHDRSZ;
	if (htable_phoenix_default(phoenix_column, info, type, typmod, &bytes) == NULL)
		return false;
	if (declared_column->missing.data == NULL)
		return comparison->as_imported;
	return !rc_bytes_equal(declared_column->missing, bytes);
}

static const char *
describe_column_mismatch(const DeclarationComparison *comparison, const HtablePhoenixTable *table,
						 const HtableColumn *declared_column, const HtablePhoenixColumn *phoenix_column)
{
	const char *difference = describe_escaping_mismatch(declared_column, phoenix_column);

	if (phoenix_column->broken != NULL || difference != NULL)
		return difference;
	if (!has_same_type(declared_column, phoenix_column))
	{
		if (!column_shows_raw_bytes(declared_column) &&
			!has_same_storage_format(comparison, declared_column, phoenix_column))
			return describe_type_mismatch(declared_column, phoenix_column);
	}
	else if (comparison->writes && comparison->as_imported && declared_typmod_is_wider(declared_column, phoenix_column))
		return describe_type_mismatch(declared_column, phoenix_column);
	else if (default_differs_from_phoenix(comparison, declared_column, phoenix_column))
	{
		const char *shown = phoenix_column->default_value != NULL ? phoenix_column->default_value : "NULL";

		return psprintf("Phoenix's column \"%s\" has the default %s, "
						"which differs from the option \"missing\" of column \"%s\".",
						phoenix_column->name, shown, declared_column->name);
	}
	return describe_column_name_mismatch(comparison, table, declared_column, phoenix_column);
}

/*
 * Checks a declared cell that Phoenix's definition lacks.  It passes as a dynamic column, unless there is evidence that
 * it was a regular column that has been dropped or replaced.
 */
static const char *
describe_dropped_column_mismatch(const DeclarationComparison *comparison, const HtableColumn *declared_column)
{
	const HtablePhoenixTable *table = comparison->definition->table;
	const HtablePhoenixColumn *namesake = find_phoenix_column_by_name(table, declared_column->name);
	bool		is_numbered = declared_column->element > 0 ||
		htable_qualifier_is_column_number(declared_column->qualifier);

	if (table->mapped || comparison->mapping->options->shape != HTABLE_SHAPE_ROW ||
		!(is_numbered || comparison->as_imported))
		return NULL;
	if (namesake != NULL)
		return psprintf("Phoenix has replaced its column \"%s\", which is no longer in the cell of column \"%s\".",
						namesake->name, declared_column->name);
	if (is_numbered ||
		htable_catalogue_had_column(comparison->catalogue, table, declared_column->family, declared_column->qualifier))
		return psprintf("Column \"%s\" was dropped in Phoenix.", declared_column->name);
	return NULL;
}

static const char *
describe_cell_column_mismatch(const DeclarationComparison *comparison, const HtableColumn *declared_column)
{
	const char *difference = NULL;

	foreach_ptr(const HtablePhoenixTable, table, comparison->tables)
	{
		const HtablePhoenixColumn *phoenix_column = find_phoenix_column_by_cell(table, declared_column);

		if (phoenix_column != NULL &&
			(difference = describe_column_mismatch(comparison, table, declared_column, phoenix_column)) == NULL)
			return NULL;
	}
	if (difference == NULL)
		difference = describe_dropped_column_mismatch(comparison, declared_column);
	return difference;
}

/* ---- the table ---- */

static const char *
describe_row_marker_mismatch(const DeclarationComparison *comparison, const HtablePhoenixTable *table)
{
	const HtableMapping *mapping = comparison->mapping;
	bool		is_numbered = table->base->qualifier_bytes > 0;

	if (table->mapped || !htable_row_marker_is_phoenix_cell(mapping) ||
		(table->marks_otherwise && !comparison->as_imported))
		return NULL;
	if (rc_bytes_equal(mapping->marker_family, htable_mapping_name(table->marker_family)) &&
		is_numbered == (mapping->marker_qualifier.data[0] == 0))
		return NULL;
	return psprintf("Phoenix's row marker is \"%s:%s\", but the option \"row_marker\" is \"%s\".",
					table->marker_family, is_numbered ? "\\x00\\x00\\x00\\x00" : "_0", mapping->options->row_marker);
}

static const char *
describe_ttl_mismatch(const DeclarationComparison *comparison, const HtablePhoenixTable *table)
{
	int			declared = comparison->mapping->options->row_ttl;
	int			seconds = htable_phoenix_ttl(table);

	if (table->mapped || declared == RC_TTL_FOREVER || (declared == 0 && !comparison->as_imported))
		return NULL;
	if (seconds == HTABLE_PHOENIX_TTL_OTHER)
	{
		if (declared == 0 || (table != table->base && !comparison->as_imported))
			return NULL;
		return "Phoenix's TTL is a condition, but the foreign table has the option \"row_ttl\".";
	}
	if (seconds == HTABLE_PHOENIX_TTL_IN_HBASE)
		seconds = comparison->definition->hbase_ttl;
	if (seconds < 0 || seconds == declared)
		return NULL;
	return psprintf("Phoenix's table has %s, but the option \"row_ttl\" is %s.",
					seconds > 0 ? psprintf("a TTL of %d s", seconds) : "no TTL",
					declared > 0 ? psprintf("%d s", declared) : "not set");
}

/*
 * Returns NULL if `compare` finds no difference for the Phoenix table or for one of its views.  Otherwise returns the
 * difference found for the table itself.
 */
static const char *
mismatch_with_table_and_views(const DeclarationComparison *comparison,
							  const char *(*compare) (const DeclarationComparison *, const HtablePhoenixTable *))
{
	foreach_ptr(const HtablePhoenixTable, table, comparison->tables)
		if (compare(comparison, table) == NULL)
			return NULL;
	return compare(comparison, linitial(comparison->tables));
}

static bool
declaration_looks_imported(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;
	bool		has_options_of_import = options->encoding == HTABLE_ENCODING_PHOENIX &&
		options->shape == HTABLE_SHAPE_ROW && options->key == NULL;

	if (!has_options_of_import || mapping->nkeys == 0 || !htable_row_marker_is_phoenix_cell(mapping))
		return false;
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || column->codec == NULL)
			continue;
		if (!has_phoenix_codec(column))
			return false;
		/* A collation other than "C" suggests a hand-written declaration, unless an option says otherwise. */
		if (OidIsValid(column->collation) && column->collation != C_COLLATION_OID && !options->phoenix_imported)
			return false;
	}
	return mapping->keys[0].column->not_null || mapping->keys[0].nullable;
}

const char *
htable_phoenix_describe_mismatch(HtableCatalogue *catalogue, const HtablePhoenixDefinition *definition,
								 const HtableMapping *mapping, bool writes)
{
	DeclarationComparison	comparison = {catalogue, definition, mapping, writes, declaration_looks_imported(mapping)};
	const char *difference;

	/* A Phoenix view mapped onto another program's HBase table does not bind a declaration in another encoding. */
	if (definition->table->mapped && mapping->options->encoding != HTABLE_ENCODING_PHOENIX)
		return NULL;
	comparison.tables = list_make1((void *) definition->table);
	foreach_ptr(HtablePhoenixTable, view, definition->views)
		if (view->broken == NULL)
			comparison.tables = lappend(comparison.tables, view);
	difference = mismatch_with_table_and_views(&comparison, describe_row_key_mismatch);
	for (int i = 0; i < mapping->natts && difference == NULL; i++)
		if (mapping->columns[i] != NULL && mapping->columns[i]->kind == HTABLE_COLUMN_CELL)
			difference = describe_cell_column_mismatch(&comparison, mapping->columns[i]);
	if (difference == NULL)
		difference = mismatch_with_table_and_views(&comparison, describe_row_marker_mismatch);
	if (difference == NULL)
		difference = mismatch_with_table_and_views(&comparison, describe_ttl_mismatch);
	return difference;
}

static uint64
add_to_hash(uint64 hash, rc_bytes bytes)
{
	return hash_bytes_extended(bytes.data, bytes.len, hash);
}

static uint64
hash_declared_column(uint64 hash, const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;
	int64		numbers[] = {
		column->kind, column->typid, column->typmod, column->collation, column->not_null, column->element, column->part,
		codec->encoding, codec->phoenix_type, codec->width, codec->descending
	};

	hash = add_to_hash(add_to_hash(hash, (rc_bytes) {(const uint8_t *) numbers, sizeof(numbers)}),
					   htable_text_bytes(column->name));
	return add_to_hash(add_to_hash(add_to_hash(hash, column->family), column->qualifier), column->missing);
}

uint64
htable_phoenix_hash_declaration(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;
	int64		numbers[] = {
		options->shape, options->encoding, options->key != NULL, options->salt_buckets, options->row_ttl,
		mapping->key_prefix.len, options->phoenix_imported
	};
	uint64		hash = add_to_hash(0, (rc_bytes) {(const uint8_t *) numbers, sizeof(numbers)});

	for (int i = 0; i < mapping->natts; i++)
		if (mapping->columns[i] != NULL && mapping->columns[i]->codec != NULL)
			hash = hash_declared_column(hash, mapping->columns[i]);
	return add_to_hash(add_to_hash(hash, mapping->marker_family), mapping->marker_qualifier);
}

const HtablePhoenixColumn *
htable_matching_phoenix_column(const HtablePhoenixDefinition *definition, const HtableMapping *mapping,
							   const HtableColumn *column)
{
	const HtablePhoenixTable *table = definition->table;
	const HtablePhoenixColumn *phoenix_column = NULL;

	if (column->kind == HTABLE_COLUMN_CELL)
	{
		phoenix_column = find_phoenix_column_by_cell(table, column);
		if (phoenix_column == NULL || !has_same_type(column, phoenix_column))
			return NULL;
		return phoenix_column;
	}
	if (column->kind != HTABLE_COLUMN_KEY || mapping->key_prefix.len > 0 ||
		mapping->options->salt_buckets != table->salt_buckets)
		return NULL;
	/* A key part begins at the same offset as Phoenix's only if all earlier parts have the same types. */
	for (int i = 0; i <= column->part; i++)
	{
		phoenix_column = find_primary_key_column(table, i);
		if (phoenix_column == NULL || !has_same_type(mapping->keys[i].column, phoenix_column))
			return NULL;
	}
	return phoenix_column;
}
