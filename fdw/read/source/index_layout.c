/*
 * index_layout.c
 *		Matches the row key of a secondary index with the columns of its table, and turns entries into row keys.
 *
 * The index gets an HtableMapping whose key columns have the table's attribute numbers.  So the planner and
 * fdw/core/pushdown treat the table's predicates as predicates on a row key.
 */
#include "index.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/*
 * The layout of a Phoenix index is a List of its HBase table's name, its number of salt buckets, and one IntList for
 * each key part.  This enum names the items of such an IntList.
 */
enum
{
	PART_ATTNUM,				/* Column of the table; 0 if no predicate can use the key part. */
	PART_TYPE,
	PART_WIDTH,
	PART_DESCENDING,
	PART_NOT_NULL
};

#define LAYOUT_FIRST_KEY_PART_INDEX	2

/* Gives a column a codec in encoding "phoenix".  A NULL type is the default for the SQL type. */
static void
set_phoenix_codec(HtableColumn *column, Oid typid, const char *type, int length, bool descending, bool in_key)
{
	HtableColumnOptions options = {
		.column = in_key ? ":key" : NULL,.encoding = HTABLE_ENCODING_PHOENIX,.phoenix_type = (char *) type,
		.order = descending ? HTABLE_ORDER_DESC : HTABLE_ORDER_NONE,.length = length
	};

	column->codec = htable_codec_make(&options, typid, -1, column->name);
}

/* Sets up an index key part of type DECIMAL or VARCHAR to represent a fixed-width column of the table. */
static void
make_key_part_variable_width(HtableKeyPart *part, const HtableColumn *of_table)
{
	const HtableCodec *codec = of_table->codec;
	const char *type = NULL;
	Oid			base = getBaseType(of_table->typid);

	if (codec->encoding == HTABLE_ENCODING_PHOENIX)
		type = rc_phoenix_info_of(codec->phoenix_type)->name;
	part->narrow = palloc(sizeof(HtableColumn));
	*part->narrow = *of_table;
	/* A CHAR value that is stored in a cell may contain control characters, unlike one in a row key. */
	set_phoenix_codec(part->narrow, base, type, codec->width, false, base != BPCHAROID);
	part->column->typid = base;
	part->column->codec->canonical &= part->narrow->codec->canonical;
}

/*
 * Can an index key part of the variable-width type `wide` represent this fixed-width column? It cannot for floats,
 * since that would need Java's choice of decimal digits.
 */
static bool
fits_variable_width_type(const HtableColumn *of_table, rc_phoenix_type wide)
{
	const HtableCodec *codec = of_table->codec;

	if (codec->encoding != HTABLE_ENCODING_PHOENIX)
		return false;
	if (wide == RC_PHOENIX_VARCHAR)
		return codec->key_order == HTABLE_KEY_BLANKS;
	return wide == RC_PHOENIX_DECIMAL &&
		(codec->key_order == HTABLE_KEY_ORDERED_INTEGER || getBaseType(of_table->typid) == BOOLOID);
}

/*
 * Builds an HtableIndex.  The key columns of `entries` must have the table's attribute numbers, or 0.  Key parts of the
 * table that the index lacks get the position -1.
 */
static HtableIndex *
make_index_from_mapping(const HtableMapping *table, HtableMapping *entries, List *layout)
{
	HtableIndex *index = palloc(sizeof(HtableIndex));

	*index = (HtableIndex) {entries->relname, entries->relid, 0, layout, entries, palloc_array(int, table->nkeys)};
	entries->as_of = NULL;
	entries->natts = table->natts;
	entries->columns = palloc0(sizeof(HtableColumn *) * table->natts);
	for (int i = 0; i < entries->nkeys; i++)
	{
		AttrNumber	attnum = entries->keys[i].column->attnum;

		if (attnum == 0)
			continue;
		entries->columns[attnum - 1] = entries->keys[i].column;
		index->columns = lappend(index->columns, htable_mapping_column(table, attnum));
	}
	for (int i = 0; i < table->nkeys; i++)
	{
		const HtableColumn *column = entries->columns[table->keys[i].column->attnum - 1];

		index->parts[i] = column != NULL ? column->part : -1;
	}
	return index;
}

/* ---- Phoenix's indexes ---- */

/* Returns the first column of the table whose values are exactly those of an index key part of this type, or NULL. */
static const HtableColumn *
find_indexed_column(const HtableMapping *table, const HtablePhoenixDefinition *definition,
					const HtablePhoenixColumn *phoenix_column, rc_phoenix_type type)
{
	for (int i = 0; i < table->natts; i++)
	{
		const HtableColumn *column = table->columns[i];

		if (column == NULL || column->codec == NULL || column->missing.data != NULL)
			continue;
		/* An unpacked cell with another qualifier cannot match. */
		if (phoenix_column->family != NULL && column->element == 0 &&
			!rc_bytes_equal(column->qualifier, phoenix_column->qualifier))
			continue;
		if (htable_matching_phoenix_column(definition, table, column) == phoenix_column &&
			(column->codec->phoenix_type == type ||
			 (column->kind == HTABLE_COLUMN_CELL && fits_variable_width_type(column, type))))
			return column;
	}
	return NULL;
}

List *
htable_index_phoenix_layout(const HtableMapping *table, const HtablePhoenixDefinition *definition,
							const HtablePhoenixIndex *index)
{
	List	   *layout = list_make2(makeString((char *) htable_mapping_name(index->table->hbase_name).data),
									makeInteger(index->table->salt_buckets));
	int			nkeys = 0;

	foreach_ptr(const HtablePhoenixIndexColumn, part, index->key)
	{
		bool		is_array;
		const rc_phoenix_info *info = htable_phoenix_type_of(part->own, &is_array);
		const HtableColumn *column = find_indexed_column(table, definition, part->of_table, info->type);
		bool		is_sized = info->type == RC_PHOENIX_CHAR || info->type == RC_PHOENIX_BINARY;

		/*
		 * Unusable key parts include VARBINARY, whose trailing zero bytes an index key loses, and descending BOOLEAN,
		 * which has two encodings.
		 */
		if (info->type == RC_PHOENIX_VARBINARY || (is_sized && part->own->size < 1))
			return NIL;
		if (info->type == RC_PHOENIX_BOOLEAN && (part->own->descending || part->of_table->descending))
			return NIL;
		/* Without a column for each part of the table's row key, an entry does not lead to its row. */
		if (part->of_table->family == NULL && column == NULL)
			return NIL;
		nkeys += part->of_table->family == NULL;
		layout = lappend(layout, list_make5_int(column != NULL ? column->attnum : 0, info->type,
												is_sized ? part->own->size : info->width,
												part->own->descending, part->own->not_null));
	}
	return nkeys == table->nkeys ? layout : NIL;
}

static void
build_phoenix_index_key_part(const HtableMapping *table, HtableMapping *entries, int position, const List *described)
{
	HtableKeyPart *part = &entries->keys[position];
	AttrNumber	attnum = list_nth_int(described, PART_ATTNUM);
	rc_phoenix_type type = list_nth_int(described, PART_TYPE);
	int			width = list_nth_int(described, PART_WIDTH);
	const HtableColumn *of_table = attnum > 0 ? htable_mapping_column(table, attnum) : NULL;
	bool		is_widened = of_table != NULL && of_table->codec->phoenix_type != type;
	Oid			typid;

	/* For a key part that no predicate can use, the type only serves to find where the part ends. */
	if (of_table == NULL)
		type = width > 0 ? RC_PHOENIX_BINARY : RC_PHOENIX_VARCHAR;
	if (of_table != NULL && !is_widened)
		typid = getBaseType(of_table->typid);
	else if (type == RC_PHOENIX_BINARY)
		typid = BYTEAOID;
	else if (type == RC_PHOENIX_DECIMAL)
		typid = NUMERICOID;
	else
		typid = TEXTOID;
	part->column = palloc(sizeof(HtableColumn));
	*part->column = (HtableColumn) {
		.attnum = attnum,.name = of_table != NULL ? of_table->name : "",.kind = HTABLE_COLUMN_KEY,.typid = typid,
		.typmod = -1,.not_null = list_nth_int(described, PART_NOT_NULL),.part = position
	};
	set_phoenix_codec(part->column, typid, rc_phoenix_info_of(type)->name, width,
					  list_nth_int(described, PART_DESCENDING), true);
	htable_keypart_init(part, entries, &(HtableColumnOptions) {0}, position == entries->nkeys - 1);
	part->cuts = part->last || (part[1].cuts && part[1].may_be_empty);
	if (is_widened)
		make_key_part_variable_width(part, of_table);
}

HtableIndex *
htable_make_phoenix_index(const HtableMapping *table, const char *name, uint64 fingerprint, List *layout)
{
	HtableMapping *entries = palloc0(sizeof(HtableMapping));
	HtableIndex *index;

	entries->relname = pstrdup(name);
	entries->table_name = strVal(linitial(layout));
	entries->options = palloc(sizeof(HtableTableOptions));
	*entries->options = *table->options;
	entries->options->salt_buckets = intVal(lsecond(layout));
	entries->key_prefix = htable_text_bytes("");
	entries->nkeys = list_length(layout) - LAYOUT_FIRST_KEY_PART_INDEX;
	entries->keys = palloc0(sizeof(HtableKeyPart) * entries->nkeys);
	for (int i = entries->nkeys - 1; i >= 0; i--)
		build_phoenix_index_key_part(table, entries, i, list_nth(layout, LAYOUT_FIRST_KEY_PART_INDEX + i));
	index = make_index_from_mapping(table, entries, layout);
	index->fingerprint = fingerprint;
	return index;
}

/* ---- the indexes of applications ---- */

static Oid
base_type_for_comparison(const HtableColumn *column)
{
	Oid			base = getBaseType(column->typid);

	return base == VARCHAROID ? TEXTOID : base;
}

/* Do two codecs of one type write the same bytes, apart from Phoenix's inversion for descending order? */
static bool
codecs_write_same_bytes(const HtableCodec *a, const HtableCodec *b)
{
	bool		has_same_encoding = a->encoding == b->encoding && a->phoenix_type == b->phoenix_type;
	bool		has_same_layout = a->width == b->width && a->is_unsigned == b->is_unsigned &&
		a->is_offset == b->is_offset;
	bool		has_compatible_order = a->descending == b->descending || a->encoding == HTABLE_ENCODING_PHOENIX;

	return has_same_encoding && has_same_layout && htable_codecs_have_same_format(a, b) && has_compatible_order;
}

/* Can a key part of `own_type` stand for a cell column of `table_type`, as a variable-width form of its values? */
static bool
key_part_widens_cell(const HtableKeyPart *part, Oid own_type, const HtableColumn *cell, Oid table_type)
{
	const HtableCodec *codec = part->column->codec;

	if (own_type == NUMERICOID && htable_type_is_integer(table_type) && !codec->equality_only)
		return true;
	return (own_type == NUMERICOID || own_type == TEXTOID) && part->end == HTABLE_PART_PHOENIX &&
		fits_variable_width_type(cell, codec->phoenix_type);
}

/*
 * Gives an index key part the attribute number of the table's column of the same name.  Returns NULL, or the reason for
 * a mismatch.
 */
static const char *
match_key_part_to_column(const HtableMapping *table, HtableKeyPart *part)
{
	HtableColumn *column = part->column;
	AttrNumber	attnum = get_attnum(table->relid, column->name);
	const HtableColumn *of_table = attnum > 0 ? htable_mapping_column(table, attnum) : NULL;
	Oid			own_type = base_type_for_comparison(column);
	Oid			table_type;

	if (of_table == NULL || (of_table->kind != HTABLE_COLUMN_KEY && of_table->kind != HTABLE_COLUMN_CELL))
		return psprintf("Its key column \"%s\" is no cell or key column of the table.", column->name);
	if (of_table->missing.data != NULL)
		return psprintf("Column \"%s\" of the table has the option \"missing\".", column->name);
	column->attnum = attnum;
	table_type = base_type_for_comparison(of_table);
	if (own_type == table_type)
	{
		if (of_table->kind == HTABLE_COLUMN_CELL || of_table->codec->canonical ||
			codecs_write_same_bytes(column->codec, of_table->codec))
			return NULL;
		return psprintf("Column \"%s\" has another encoding than in the table, "
						"where one value may be several row keys.", column->name);
	}
	if (of_table->kind == HTABLE_COLUMN_CELL && htable_type_is_integer(own_type) && htable_type_is_integer(table_type))
		return NULL;
	if (of_table->kind == HTABLE_COLUMN_CELL && key_part_widens_cell(part, own_type, of_table, table_type))
	{
		make_key_part_variable_width(part, of_table);
		return NULL;
	}
	return psprintf("Column \"%s\" is of type %s, but of type %s in the table.",
					column->name, format_type_be(column->typid), format_type_be(of_table->typid));
}

HtableIndex *
htable_make_application_index(const HtableMapping *table, HtableMapping *entries, const char **obstacle)
{
	List	   *layout = NIL;
	HtableIndex *index;

	for (HtableKeyPart *part = entries->keys; part < entries->keys + entries->nkeys; part++)
	{
		const HtableCodec *codec = part->column->codec;

		if ((*obstacle = match_key_part_to_column(table, part)) != NULL)
			return NULL;
		layout = list_concat(layout, list_make4_int(part->column->attnum, (int) codec->typid, codec->encoding,
													codec->key_order));
		layout = list_concat(layout, list_make4_int(codec->equality_only, codec->canonical, part->end, part->nullable));
	}
	index = make_index_from_mapping(table, entries, layout);
	for (int i = 0; i < table->nkeys; i++)
	{
		if (index->parts[i] >= 0)
			continue;
		*obstacle = psprintf("Its row key lacks the table's key column \"%s\".", table->keys[i].column->name);
		return NULL;
	}
	return index;
}

/* ---- entries ---- */

/*
 * Appends one part of an index entry to the table's row key.  Copies the bytes where possible, since conversion to a
 * Datum may lose nanoseconds or the original encoded form.
 */
static bool
append_index_part_to_row_key(const HtableKeyPart *from, rc_bytes bytes, const HtableKeyPart *to,
							 StringInfo key, int *kept)
{
	HtableCodec *codec = from->column->codec;
	int			begin = key->len;
	HtableBadValue bad;
	Datum		value;

	if (htable_codec_is_null(codec, bytes))
		return htable_keypart_put(to, (Datum) 0, true, NULL, key, kept);
	if (!codecs_write_same_bytes(codec, to->column->codec))
		return htable_codec_decode_key(codec, bytes, &value, &bad) &&
			htable_keypart_put(to, value, false, NULL, key, kept);
	if ((to->end == HTABLE_PART_WIDTH && bytes.len != to->length) ||
		(to->end == HTABLE_PART_PADDED && bytes.len > to->length))
		return false;
	appendBinaryStringInfo(key, (const char *) bytes.data, bytes.len);
	if (codec->descending != to->column->codec->descending)
		rc_ordered_flip((uint8_t *) key->data + begin, bytes.len);
	htable_keypart_end(to, key, begin, kept);
	return true;
}

bool
htable_row_key_from_index_entry(const HtableIndex *index, const HtableMapping *table, rc_bytes entry, StringInfo key)
{
	const HtableMapping *entries = index->entries;
	size_t		head = Min(entries->key_prefix.len + (entries->options->salt_buckets > 0), entry.len);
	rc_bytes	rest = {entry.data + head, entry.len - head};
	rc_bytes   *parts = palloc_array(rc_bytes, entries->nkeys);
	HtableBadValue bad;
	int			kept;

	resetStringInfo(key);
	if (index->definition != NULL)
	{
		HtableIndexEntry own;

		if (htable_own_entry_parse(index, entry, &own))
			appendBinaryStringInfo(key, (const char *) own.row_key.data, (int) own.row_key.len);
		return key->len > 0;
	}
	for (int i = 0; i < entries->nkeys; i++)
	{
		if (!htable_keypart_take(&entries->keys[i], &rest, &parts[i], &bad))
			return false;
	}
	appendBinaryStringInfo(key, (const char *) table->key_prefix.data, table->key_prefix.len);
	if (table->options->salt_buckets > 0)
		appendStringInfoChar(key, '\0');
	kept = key->len;
	for (int i = 0; i < table->nkeys; i++)
	{
		if (!append_index_part_to_row_key(&entries->keys[index->parts[i]], parts[index->parts[i]],
										  &table->keys[i], key, &kept))
			return false;
	}
	key->len = kept;
	if (table->options->salt_buckets > 0)
		htable_salt_put(table, key->data, key->len);
	return rest.len == 0 && key->len > 0 && key->len <= PG_INT16_MAX;
}
