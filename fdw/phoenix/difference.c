/*
 * difference.c
 *		Finds where the declaration of a foreign table contradicts Phoenix's definition.
 *
 * A declaration does not record what it was made from, and may show less than Phoenix on purpose.  So a contradiction
 * always counts, but an omission (no TTL, no default) or a misleading name counts only if the declaration has the
 * form that the import gives it.  The key and each column may be those of the table or of any of its views.
 */
#include "definition.h"

#include "access/transam.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "common/hashfn.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

typedef struct Comparison
{
	HtableCatalogue *catalogue;
	const HtablePhoenixDefinition *definition;
	const HtableMapping *mapping;
	bool		writes;
	bool		as_imported;
	List	   *tables;			/* The table, and then its intact views. */
} Comparison;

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

/* Does the column show the bytes without claiming a type of Phoenix? */
static bool
is_untyped(const HtableColumn *column)
{
	return !has_phoenix_codec(column) || getBaseType(column->typid) == BYTEAOID;
}

static bool
has_same_type(const HtableColumn *ours, const HtablePhoenixColumn *theirs)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(theirs, &is_array);

	return info != NULL && has_phoenix_codec(ours) && info->type == ours->codec->phoenix_type &&
		is_array == is_array_column(ours) && theirs->descending == ours->codec->descending &&
		(info->width > 0 || ours->codec->width == 0 || ours->codec->width == Max(theirs->size, 1));
}

/* Returns one type for all that store their values alike. */
static rc_phoenix_type
stored_as(rc_phoenix_type type)
{
	if (type == RC_PHOENIX_DATE || type == RC_PHOENIX_TIME)
		return RC_PHOENIX_BIGINT;
	if (type == RC_PHOENIX_UNSIGNED_DATE || type == RC_PHOENIX_UNSIGNED_TIME)
		return RC_PHOENIX_UNSIGNED_LONG;
	return type == RC_PHOENIX_CHAR ? RC_PHOENIX_VARCHAR : type;
}

static bool
is_string(const HtableColumn *column)
{
	return stored_as(column->codec->phoenix_type) == RC_PHOENIX_VARCHAR;
}

/* A manual declaration may show a DATE as milliseconds, or a CHAR as text. */
static bool
has_similar_type(const Comparison *comparison, const HtableColumn *ours, const HtablePhoenixColumn *theirs)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(theirs, &is_array);

	return !comparison->as_imported && info != NULL && stored_as(info->type) == stored_as(ours->codec->phoenix_type) &&
		is_array == is_array_column(ours) && !(is_array && is_string(ours)) && theirs->descending == ours->codec->descending;
}

/* Does the type modifier admit values that Phoenix's does not? */
static bool
is_wider(const HtableColumn *ours, const HtablePhoenixColumn *theirs)
{
	if (ours->typmod < 0 || theirs->size <= 0)
		return false;
	if (ours->typid == NUMERICOID)
		return theirs->digits >= 0 && (htable_numeric_scale(ours->typmod) > theirs->digits ||
									   htable_numeric_precision(ours->typmod) - htable_numeric_scale(ours->typmod) > theirs->size - theirs->digits);
	return ours->typid == VARCHAROID && ours->typmod - VARHDRSZ > theirs->size;
}

static const char *
describe_types(const HtableColumn *ours, const HtablePhoenixColumn *theirs)
{
	bool		is_array = false;
	const rc_phoenix_info *info = htable_phoenix_type_of(theirs, &is_array);
	const char *size = theirs->size <= 0 ? "" : theirs->digits > 0 ? psprintf("(%d,%d)", theirs->size, theirs->digits) : psprintf("(%d)", theirs->size);

	return psprintf("%s \"%s\" is declared as %s (%s%s), but Phoenix's column \"%s\" has the type %s%s%s%s.",
					ours->kind == HTABLE_COLUMN_KEY ? "Key column" : "Column", ours->name, format_type_with_typemod(ours->typid, ours->typmod),
					rc_phoenix_info_of(ours->codec->phoenix_type)->name, ours->codec->descending ? " DESC" : "", theirs->name,
					info != NULL ? info->name : psprintf("number %d", theirs->type_id), size, is_array ? " ARRAY" : "", theirs->descending ? " DESC" : "");
}

/* ---- finding Phoenix's columns ---- */

/* Parts count from 0. */
static const HtablePhoenixColumn *
find_key_part(const HtablePhoenixTable *table, int part)
{
	ListCell   *lc;

	foreach(lc, table->columns)
		if (((HtablePhoenixColumn *) lfirst(lc))->family == NULL && part-- == 0)
			return lfirst(lc);
	return NULL;
}

static const HtablePhoenixColumn *
find_cell(const HtablePhoenixTable *table, const HtableColumn *ours)
{
	bool		is_packed = table->storage == HTABLE_PHOENIX_ONE_CELL;
	ListCell   *lc;

	if (is_packed != (ours->element > 0))
		return NULL;
	foreach(lc, table->columns)
	{
		const HtablePhoenixColumn *theirs = lfirst(lc);

		if (theirs->family != NULL &&
			(is_packed ? htable_phoenix_element(table, theirs) == ours->element : rc_bytes_equal(theirs->qualifier, ours->qualifier)) &&
			rc_bytes_equal(htable_mapping_name(theirs->family), ours->family))
			return theirs;
	}
	return NULL;
}

static const HtablePhoenixColumn *
find_name(const HtablePhoenixTable *table, const char *name)
{
	ListCell   *lc;

	foreach(lc, table->columns)
		if (pg_strcasecmp(((HtablePhoenixColumn *) lfirst(lc))->name, name) == 0)
			return lfirst(lc);
	return NULL;
}

/* Notices a table that was recreated with its columns in another order.  A namesake that was added later is harmless. */
static const char *
name_difference(const Comparison *comparison, const HtablePhoenixTable *table, const HtableColumn *ours, const HtablePhoenixColumn *theirs)
{
	const HtablePhoenixColumn *namesake;

	if (!comparison->as_imported || pg_strcasecmp(ours->name, theirs->name) == 0 ||
		(theirs->family != NULL && (table->qualifier_bytes == 0 || pg_strcasecmp(ours->name, psprintf("%s_%s", theirs->family, theirs->name)) == 0)))
		return NULL;
	namesake = find_name(table, ours->name);
	if (namesake == NULL || namesake->created > theirs->created)
		return NULL;
	return psprintf("Column \"%s\" shows Phoenix's column \"%s\" instead of \"%s\".", ours->name, theirs->name, namesake->name);
}

/* ---- the row key ---- */

/* Compares the declared parts from `first` on, as far as they claim Phoenix's boundaries. */
static const char *
parts_difference(const Comparison *comparison, const HtablePhoenixTable *table, int first)
{
	const HtableMapping *mapping = comparison->mapping;
	const HtablePhoenixColumn *theirs;

	for (int i = first; i < mapping->nkeys; i++)
	{
		const HtableColumn *ours = mapping->keys[i].column;
		const char *difference;

		theirs = find_key_part(table, i - first);
		if (theirs == NULL)
			return is_untyped(ours) ? NULL : psprintf("Key column \"%s\" is not in Phoenix's primary key.", ours->name);
		if (!has_same_type(ours, theirs))
		{
			if (is_untyped(ours))
				return NULL;
			if (!has_similar_type(comparison, ours, theirs))
				return describe_types(ours, theirs);
			if (is_string(ours))
				return NULL;
		}
		if ((difference = name_difference(comparison, table, ours, theirs)) != NULL)
			return difference;
	}
	theirs = find_key_part(table, mapping->nkeys - first);
	return theirs == NULL ? NULL : psprintf("Phoenix's primary key has the further column \"%s\".", theirs->name);
}

/* May the first key column show the salt byte, alone or with what follows? */
static bool
shows_salt(const Comparison *comparison, const HtablePhoenixTable *table)
{
	const HtableColumn *ours = comparison->mapping->keys[0].column;
	const HtablePhoenixColumn *theirs = find_key_part(table, 0);

	if (is_untyped(ours))
		return !(comparison->as_imported && has_same_type(ours, theirs) && pg_strcasecmp(ours->name, theirs->name) == 0);
	return ours->codec->width == 1 && parts_difference(comparison, table, 1) == NULL;
}

static const char *
key_difference(const Comparison *comparison, const HtablePhoenixTable *table)
{
	const HtableMapping *mapping = comparison->mapping;
	int			declared = mapping->options->salt_buckets;
	int			buckets = table->base->salt_buckets;
	bool		is_comparable = mapping->nkeys > 0 && mapping->key_prefix.len == 0;

	if (declared == buckets)
		return is_comparable ? parts_difference(comparison, table, 0) : NULL;
	if (declared == 0 && (!is_comparable || shows_salt(comparison, table)))
		return NULL;
	return psprintf("Phoenix's table has %d salt buckets, but the foreign table has %d.", buckets, declared);
}

/* ---- cells ---- */

/* Defaults that the import cannot declare are left to the user. */
static bool
has_other_default(const Comparison *comparison, const HtableColumn *ours, const HtablePhoenixColumn *theirs)
{
	const rc_phoenix_info *info = rc_phoenix_info_of(ours->codec->phoenix_type);
	Oid			type = getBaseType(ours->typid);
	rc_bytes	bytes;

	if (!htable_phoenix_has_default(theirs))
		return comparison->as_imported && ours->missing.len > 0;
	/* An array of a domain would run its constraints. */
	if (ours->element > 0 || type >= FirstNormalObjectId ||
		htable_phoenix_default(theirs, info, type, info->type == RC_PHOENIX_CHAR ? Max(theirs->size, 1) + VARHDRSZ : -1, &bytes) == NULL)
		return false;
	return ours->missing.data != NULL ? !rc_bytes_equal(ours->missing, bytes) : comparison->as_imported;
}

static const char *
column_difference(const Comparison *comparison, const HtablePhoenixTable *table, const HtableColumn *ours, const HtablePhoenixColumn *theirs)
{
	if (theirs->broken != NULL)
		return NULL;
	if (!has_same_type(ours, theirs))
	{
		if (!is_untyped(ours) && !has_similar_type(comparison, ours, theirs))
			return describe_types(ours, theirs);
	}
	else if (comparison->writes && comparison->as_imported && is_wider(ours, theirs))
		return describe_types(ours, theirs);
	else if (has_other_default(comparison, ours, theirs))
		return psprintf("Phoenix's column \"%s\" has the default %s, which differs from the option \"missing\" of column \"%s\".",
						theirs->name, theirs->default_value != NULL ? theirs->default_value : "NULL", ours->name);
	return name_difference(comparison, table, ours, theirs);
}

/* Is the qualifier a column number of Phoenix?  Dynamic columns have names in UTF-8, and the row marker is 0. */
static bool
is_column_number(rc_bytes qualifier)
{
	if (qualifier.len == 1 || qualifier.len == 2)
		return qualifier.data[0] >= 0x80 && (qualifier.len == 1 || qualifier.data[0] < 0xC0);
	return (qualifier.len == 3 || qualifier.len == 4) && (qualifier.data[0] & 0x7F) == 0 && memcmp(qualifier.data, "\0\0\0\0", qualifier.len) != 0;
}

/* A cell that Phoenix does not know is a dynamic column, unless something shows that it was a regular one. */
static const char *
unknown_cell_difference(const Comparison *comparison, const HtableColumn *ours)
{
	const HtablePhoenixTable *table = comparison->definition->table;
	const HtablePhoenixColumn *namesake = find_name(table, ours->name);
	bool		is_numbered = ours->element > 0 || is_column_number(ours->qualifier);

	if (table->mapped || comparison->mapping->options->shape != HTABLE_SHAPE_ROW || !(is_numbered || comparison->as_imported))
		return NULL;
	if (namesake != NULL)
		return psprintf("Phoenix has replaced its column \"%s\", which is no longer in the cell of column \"%s\".", namesake->name, ours->name);
	if (is_numbered || htable_catalogue_had_column(comparison->catalogue, table, ours->family, ours->qualifier))
		return psprintf("Column \"%s\" was dropped in Phoenix.", ours->name);
	return NULL;
}

static const char *
cell_difference(const Comparison *comparison, const HtableColumn *ours)
{
	const char *difference = NULL;
	ListCell   *lc;

	foreach(lc, comparison->tables)
	{
		const HtablePhoenixColumn *theirs = find_cell(lfirst(lc), ours);

		if (theirs != NULL && (difference = column_difference(comparison, lfirst(lc), ours, theirs)) == NULL)
			return NULL;
	}
	return difference != NULL ? difference : unknown_cell_difference(comparison, ours);
}

/* ---- the table ---- */

static const char *
marker_difference(const Comparison *comparison, const HtablePhoenixTable *table)
{
	const HtableMapping *mapping = comparison->mapping;
	bool		is_numbered = table->base->qualifier_bytes > 0;

	if (table->mapped || !htable_phoenix_has_its_marker(mapping) || (table->marks_otherwise && !comparison->as_imported))
		return NULL;
	if (rc_bytes_equal(mapping->marker_family, htable_mapping_name(table->marker_family)) && is_numbered == (mapping->marker_qualifier.data[0] == 0))
		return NULL;
	return psprintf("Phoenix's row marker is \"%s:%s\", but the option \"row_marker\" is \"%s\".",
					table->marker_family, is_numbered ? "\\x00\\x00\\x00\\x00" : "_0", mapping->options->row_marker);
}

static const char *
ttl_difference(const Comparison *comparison, const HtablePhoenixTable *table)
{
	int			declared = comparison->mapping->options->row_ttl;
	int			seconds = htable_phoenix_ttl(table);

	if (table->mapped || declared == RC_TTL_FOREVER || (declared == 0 && !comparison->as_imported))
		return NULL;
	if (seconds == HTABLE_PHOENIX_TTL_OTHER)
		return declared == 0 || (table != table->base && !comparison->as_imported) ? NULL :
			"Phoenix's TTL is a condition, but the foreign table has the option \"row_ttl\".";
	if (seconds == HTABLE_PHOENIX_TTL_IN_HBASE)
		seconds = comparison->definition->hbase_ttl;
	if (seconds < 0 || seconds == declared)
		return NULL;
	return psprintf("Phoenix's table has %s, but the option \"row_ttl\" is %s.",
					seconds > 0 ? psprintf("a TTL of %d s", seconds) : "no TTL", declared > 0 ? psprintf("%d s", declared) : "not set");
}

/* Returns the difference from the table, unless it or one of its views has none. */
static const char *
difference_from_all(const Comparison *comparison, const char *(*compare) (const Comparison *, const HtablePhoenixTable *))
{
	ListCell   *lc;

	foreach(lc, comparison->tables)
		if (compare(comparison, lfirst(lc)) == NULL)
			return NULL;
	return compare(comparison, linitial(comparison->tables));
}

static bool
has_form_of_import(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;

	if (options->encoding != HTABLE_ENCODING_PHOENIX || options->shape != HTABLE_SHAPE_ROW || options->key != NULL ||
		mapping->nkeys == 0 || !htable_phoenix_has_its_marker(mapping))
		return false;
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && column->codec != NULL &&
			(!has_phoenix_codec(column) || (OidIsValid(column->collation) && column->collation != C_COLLATION_OID)))
			return false;
	}
	return mapping->keys[0].column->not_null || mapping->keys[0].nullable;
}

const char *
htable_phoenix_difference(HtableCatalogue *catalogue, const HtablePhoenixDefinition *definition, const HtableMapping *mapping, bool writes)
{
	Comparison	comparison = {catalogue, definition, mapping, writes, has_form_of_import(mapping)};
	const char *difference;
	ListCell   *lc;

	/* A mapped view is only one reading of a table that belongs to another program. */
	if (definition->table->mapped && mapping->options->encoding != HTABLE_ENCODING_PHOENIX)
		return NULL;
	comparison.tables = list_make1((void *) definition->table);
	foreach(lc, definition->views)
		if (((HtablePhoenixTable *) lfirst(lc))->broken == NULL)
			comparison.tables = lappend(comparison.tables, lfirst(lc));
	difference = difference_from_all(&comparison, key_difference);
	for (int i = 0; i < mapping->natts && difference == NULL; i++)
		if (mapping->columns[i] != NULL && mapping->columns[i]->kind == HTABLE_COLUMN_CELL)
			difference = cell_difference(&comparison, mapping->columns[i]);
	if (difference == NULL)
		difference = difference_from_all(&comparison, marker_difference);
	return difference != NULL ? difference : difference_from_all(&comparison, ttl_difference);
}

static uint64
add_to_hash(uint64 hash, rc_bytes bytes)
{
	return hash_bytes_extended(bytes.data, bytes.len, hash);
}

static uint64
hash_column(uint64 hash, const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;
	int64		numbers[] = {
		column->kind, column->typid, column->typmod, column->collation, column->not_null, column->element, column->part,
		codec->encoding, codec->phoenix_type, codec->width, codec->descending
	};

	hash = add_to_hash(add_to_hash(hash, (rc_bytes) {(const uint8_t *) numbers, sizeof(numbers)}), htable_text_bytes(column->name));
	return add_to_hash(add_to_hash(add_to_hash(hash, column->family), column->qualifier), column->missing);
}

uint64
htable_phoenix_hash_declaration(const HtableMapping *mapping)
{
	const HtableTableOptions *options = mapping->options;
	int64		numbers[] = {options->shape, options->encoding, options->key != NULL, options->salt_buckets, options->row_ttl, mapping->key_prefix.len};
	uint64		hash = add_to_hash(0, (rc_bytes) {(const uint8_t *) numbers, sizeof(numbers)});

	for (int i = 0; i < mapping->natts; i++)
		if (mapping->columns[i] != NULL && mapping->columns[i]->codec != NULL)
			hash = hash_column(hash, mapping->columns[i]);
	return add_to_hash(add_to_hash(hash, mapping->marker_family), mapping->marker_qualifier);
}

const HtablePhoenixColumn *
htable_phoenix_column_of(const HtablePhoenixDefinition *definition, const HtableMapping *mapping, const HtableColumn *column)
{
	const HtablePhoenixTable *table = definition->table;
	const HtablePhoenixColumn *theirs = NULL;

	if (column->kind == HTABLE_COLUMN_CELL)
	{
		theirs = find_cell(table, column);
		return theirs != NULL && has_same_type(column, theirs) ? theirs : NULL;
	}
	if (column->kind != HTABLE_COLUMN_KEY || mapping->key_prefix.len > 0 || mapping->options->salt_buckets != table->salt_buckets)
		return NULL;
	/* A part begins where Phoenix's does only if those before it are the same. */
	for (int i = 0; i <= column->part; i++)
	{
		theirs = find_key_part(table, i);
		if (theirs == NULL || !has_same_type(mapping->keys[i].column, theirs))
			return NULL;
	}
	return theirs;
}
