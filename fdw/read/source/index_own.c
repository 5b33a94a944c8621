/*
 * index_own.c
 *		The layout and the entries of the indexes that CREATE INDEX has made ("own" indexes).
 *
 * In format 1, an entry has the byte 01 and the value in encoding "postgres" for each indexed column, or the byte 02
 * for NULL.  The table's row key follows unchanged.  So every row has one entry, and NULL sorts last.  A key
 * column that has the bytes of a bigint has them here, too, so it can become one without a new build.
 *
 * A computed index has one more part before the row key.  It is NULL if the predicate is not true or an expression is
 * NULL, and otherwise a bytea with a part for each expression.  A value with a NULL never conflicts, so the checks of
 * uniqueness need not know the predicate.
 *
 * The index's HBase table is named after the indexed one and an ID.  Half of the ID is random, and half is a checksum
 * of what the entries depend on.  So an edited declaration cannot use the entries of another.
 */
#include "index.h"

#include "access/transam.h"
#include "catalog/pg_collation.h"
#include "nodes/nodeFuncs.h"
#include "port/pg_crc32c.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

static const HtableColumnOptions part_options = {.column = ":key",.encoding = HTABLE_ENCODING_POSTGRES};
static const HtableColumnOptions wide_part_options = {
	.column = ":key",.encoding = HTABLE_ENCODING_POSTGRES,.length = sizeof(int64)
};

/* ---- names ---- */

char *
htable_index_table_name(const char *table_name, const HtableIndexDefinition *definition)
{
	return psprintf("%s" HTABLE_INDEX_TABLE_INFIX "%s", table_name, definition->id);
}

List *
htable_indexed_columns(const HtableMapping *table, const HtableIndexDefinition *definition)
{
	List	   *names = list_concat(list_concat_copy(definition->leading, definition->columns), definition->inputs);
	List	   *columns = NIL;

	foreach_ptr(const char, name, names)
	{
		int			i = 0;

		while (i < table->natts && (table->columns[i] == NULL || strcmp(table->columns[i]->name, name) != 0))
			i++;
		if (i == table->natts)
			return NIL;
		columns = list_append_unique_ptr(columns, table->columns[i]);
	}
	return columns;
}

static bool
is_plain_column(const HtableIndexDefinition *definition, const HtableColumn *column)
{
	return !htable_index_is_computed(definition) || htable_list_has_name(definition->columns, column->name);
}

static void
append_with_length(StringInfo out, rc_bytes bytes)
{
	appendStringInfo(out, " %zu:", bytes.len);
	if (bytes.len > 0)
		appendBinaryStringInfo(out, (const char *) bytes.data, (int) bytes.len);
}

/* The checksum omits what a rename, a restore or a longer maximum length changes. */
char *
htable_index_id(const HtableMapping *table, const HtableIndexDefinition *definition, uint32 random)
{
	StringInfo	text = makeStringInfo();
	pg_crc32c	crc;

	appendStringInfo(text, "%s %u %d %d", table->table_name, random, definition->is_unique,
					 table->options->salt_buckets);
	append_with_length(text, table->key_prefix);
	foreach_ptr(const HtableColumn, column, htable_indexed_columns(table, definition))
	{
		int32		typmod = column->typmod;
		Oid			type = column->codec->is_wide ? INT8OID : getBaseTypeAndTypmod(column->typid, &typmod);

		if (type == NUMERICOID && typmod >= 0)
			typmod = htable_numeric_scale(typmod);
		if (type == VARCHAROID)
		{
			type = TEXTOID;
			typmod = -1;
		}
		else if (type >= FirstGenbkiObjectId)
			type = InvalidOid;
		appendStringInfo(text, " %u %d %s %d", type, typmod, htable_encoding_name(column->codec->encoding),
						 column->part);
		append_with_length(text, column->family);
		append_with_length(text, column->qualifier);
		append_with_length(text, column->codec->null_form);
		if (column->element > 0)
			appendStringInfo(text, " %d", column->element);
		if (OidIsValid(column->collation) && htable_list_has_name(definition->inputs, column->name) &&
			(definition->is_collated || !get_collation_isdeterministic(column->collation)))
			htable_describe_collation(text, column->collation);
	}
	if (htable_index_is_computed(definition))
		appendStringInfo(text, " %d %s", list_length(definition->columns), definition->condition);
	foreach_ptr(const char, sql, definition->expressions)
		append_with_length(text, htable_text_bytes(sql));
	if (definition->is_collated)
		htable_describe_collation(text, DEFAULT_COLLATION_OID);
	INIT_CRC32C(crc);
	COMP_CRC32C(crc, text->data, text->len);
	FIN_CRC32C(crc);
	return psprintf("%08x%08x", random, crc);
}

/* ---- what can be indexed ---- */

const char *
htable_why_type_cannot_be_indexed(const char *column, Oid type, int32 typmod, Oid collation)
{
	type = getBaseTypeAndTypmod(type, &typmod);
	if (OidIsValid(collation) && !get_collation_isdeterministic(collation))
		return psprintf("Column \"%s\" has a nondeterministic collation.", column);
	if (!htable_type_gives_unique_keys(type, typmod, collation, HTABLE_ENCODING_POSTGRES) ||
		htable_codec_make(&part_options, type, typmod, column)->key_order == HTABLE_KEY_OPAQUE)
		return psprintf("Column \"%s\" is of type %s, whose values cannot be found by their bytes.",
						column, format_type_be(type));
	return NULL;
}

static bool
is_composite_or_session_type(Oid type)
{
	return get_typtype(type) == TYPTYPE_COMPOSITE || htable_is_session_type(type);
}

bool
htable_type_can_be_index_input(Oid type)
{
	return !htable_input_runs_user_code(type) && !htable_contains_type(type, is_composite_or_session_type);
}

bool
htable_column_has_alias(const HtableMapping *table, const HtableColumn *column)
{
	return htable_write_may_change_column(table, column,
										  bms_del_member(bms_add_range(NULL, 1, table->natts), column->attnum));
}

static const char *
why_column_cannot_be_indexed(const HtableMapping *table, const HtableColumn *column, bool is_plain)
{
	if ((column->kind != HTABLE_COLUMN_KEY && column->kind != HTABLE_COLUMN_CELL) ||
		htable_column_has_alias(table, column))
		return psprintf("Column \"%s\" is neither a part of the row key nor the only column of a cell.", column->name);
	if (column->kind == HTABLE_COLUMN_CELL && column->on_bad != HTABLE_ON_BAD_ERROR)
		return psprintf("Column \"%s\" has the option \"on_bad_value\".", column->name);
	if (is_plain)
		return htable_why_type_cannot_be_indexed(column->name, column->typid, column->typmod, column->collation);
	if (!htable_type_can_be_index_input(column->typid))
		return psprintf("The type of column \"%s\" depends on other objects.", column->name);
	return NULL;
}

const char *
htable_why_table_cannot_have_index(const HtableMapping *table, const HtableIndexDefinition *definition)
{
	List	   *columns = htable_indexed_columns(table, definition);

	if (!table->options->exclusive)
		return "The option \"exclusive\" is off.";
	if (!htable_shows_current_rows_by_key(table) || table->options->on_bad_key != HTABLE_ON_BAD_ERROR)
		return "The foreign table does not show all current rows with their keys, in shape \"row\".";
	if (table->ttl != NULL || table->row_ttl > 0)
		return "Cells with a TTL would expire without their entries.";
	if (columns == NIL)
		return "A column of the index is not stored in HBase.";
	foreach_ptr(const HtableColumn, column, columns)
	{
		const char *obstacle = why_column_cannot_be_indexed(table, column, is_plain_column(definition, column));

		if (obstacle != NULL)
			return obstacle;
	}
	return NULL;
}

/* ---- the layout ---- */

static HtableKeyPart *
add_part(HtableMapping *entries, const HtableColumn *of_table, HtableKeyPart part)
{
	part.column = entries->columns[of_table->attnum - 1] = palloc_object(HtableColumn);
	*part.column = (HtableColumn) {
		of_table->attnum, pstrdup(quote_identifier(of_table->name)), HTABLE_COLUMN_KEY, of_table->typid,
		of_table->typmod, of_table->collation,.codec = of_table->codec,.part = entries->nkeys
	};
	entries->keys[entries->nkeys] = part;
	return &entries->keys[entries->nkeys++];
}

static void
add_indexed_part(HtableMapping *entries, const HtableMapping *table, const HtableColumn *of_table)
{
	HtableKeyPart *part = add_part(entries, of_table, (HtableKeyPart) {.has_null_flag = true});
	HtableColumn *column = part->column;

	column->typid = getBaseTypeAndTypmod(column->typid, &column->typmod);
	column->codec = htable_codec_make(of_table->codec->is_wide ? &wide_part_options : &part_options, column->typid,
									  column->typmod, of_table->name);
	htable_keypart_init(part, entries, &part_options, false);
	if (of_table->kind == HTABLE_COLUMN_KEY)
		part->nullable = table->keys[of_table->part].nullable;
	else
		part->nullable = !of_table->not_null;
}

static HtableKeyPart
make_unmapped_part(const HtableMapping *entries, char *name, Oid type, int32 typmod)
{
	HtableKeyPart part = {.column = palloc_object(HtableColumn),.has_null_flag = true};

	*part.column = (HtableColumn) {
		0, name, HTABLE_COLUMN_KEY, type, typmod,.codec = htable_codec_make(&part_options, type, typmod, name)
	};
	htable_keypart_init(&part, entries, &part_options, false);
	return part;
}

/* Lets quals and ORDER BY also use the leading parts of the row key, if they are like those of the index. */
static void
add_row_key_parts(HtableMapping *entries, const HtableMapping *table)
{
	if (table->options->salt_buckets != 0 || table->key_prefix.len > 0)
		return;
	for (int i = 0; i < table->nkeys; i++)
	{
		const HtableColumn *column = table->keys[i].column;

		if (column->codec->encoding != HTABLE_ENCODING_POSTGRES ||
			htable_mapping_column(entries, column->attnum) != NULL)
			return;
		add_part(entries, column, table->keys[i]);
	}
}

HtableIndex *
htable_make_own_index(const HtableMapping *table, const HtableIndexDefinition *definition, const char **obstacle)
{
	HtableIndex *index = palloc0_object(HtableIndex);
	HtableMapping *entries = index->entries = palloc0_object(HtableMapping);

	index->name = entries->relname = definition->name;
	index->definition = definition;
	index->fingerprint = strtou64(definition->id, NULL, 16);
	*obstacle = htable_why_table_cannot_have_index(table, definition);
	if (*obstacle != NULL)
		return NULL;
	if (strcmp(definition->id, htable_index_id(table, definition, index->fingerprint >> 32)) != 0)
	{
		if (definition->is_collated)
			*obstacle = "The index was built for another HBase table, "
				"or for other cells, types, encodings or collations.";
		else
			*obstacle = "The index was built for another HBase table, or for other cells, types or encodings.";
		return NULL;
	}
	index->columns = htable_indexed_columns(table, definition);
	entries->table_name = htable_index_table_name(table->table_name, definition);
	entries->options = memcpy(palloc_object(HtableTableOptions), table->options, sizeof(HtableTableOptions));
	entries->options->salt_buckets = 0;
	entries->key_prefix = htable_text_bytes("");
	entries->natts = table->natts;
	entries->columns = palloc0_array(HtableColumn *, table->natts);
	entries->keys = palloc_array(HtableKeyPart, table->natts);
	foreach_ptr(const HtableColumn, column, index->columns)
	{
		if (is_plain_column(definition, column))
			add_indexed_part(entries, table, column);
	}
	index->nplain = entries->nkeys;
	if (htable_index_is_computed(definition))
	{
		index->computed = palloc0_object(HtableComputedPart);
		index->computed->whole = make_unmapped_part(entries, definition->name, BYTEAOID, -1);
	}
	else
		add_row_key_parts(entries, table);
	return index;
}

static int
position_of_column(const HtableIndex *index, const char *name)
{
	int			i = 0;

	while (strcmp(((const HtableColumn *) list_nth(index->columns, i))->name, name) != 0)
		i++;
	return i;
}

/* Most statements make no entry, so they do not pay for the analysis. */
static HtableComputedPart *
compile_computed_part(const HtableIndex *index, const HtableMapping *table)
{
	const HtableIndexDefinition *definition = index->definition;
	HtableComputedPart *computed = index->computed;
	HtableIndexProgram *program;
	MemoryContext caller;

	if (computed->program != NULL)
		return computed;
	caller = MemoryContextSwitchTo(GetMemoryChunkContext(computed));
	program = htable_index_program_make(table->relid, definition);
	computed->results = palloc_array(HtableKeyPart, list_length(program->expressions));
	for (int i = 0, element = 0; i < list_length(program->expressions); i++, element++)
	{
		const Node *result = (const Node *) ((const ExprState *) list_nth(program->expressions, i))->expr;
		char	   *sql;

		while (!htable_element_is_expression(sql = list_nth(definition->elements, element)))
			element++;
		sql = pnstrdup(sql + 1, Max(strlen(sql), 2) - 2);
		if (htable_why_type_cannot_be_indexed(sql, exprType(result), exprTypmod(result), exprCollation(result)) != NULL)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("index \"%s\" cannot find the values of %s by their bytes", index->name, sql)));
		computed->results[i] = make_unmapped_part(index->entries, sql, exprType(result), exprTypmod(result));
	}
	for (int i = 0; i < list_length(definition->inputs); i++)
		computed->inputs[i] = position_of_column(index, list_nth(definition->inputs, i));
	computed->program = program;
	MemoryContextSwitchTo(caller);
	return computed;
}

/* ---- entries ---- */

/* Equal values get equal bytes: a range bound has no trailing zeros or spaces, and adding 0 turns -0 into 0. */
static void
append_part(const HtableKeyPart *part, NullableDatum given, StringInfo out, HtableIndexEntry *entry)
{
	HtableCodec *codec = part->column->codec;
	Datum		value = given.value;
	int			begin;
	int			kept;

	appendStringInfoString(out, given.isnull ? HTABLE_FLAG_NULL : HTABLE_FLAG_VALUE);
	entry->has_null |= given.isnull;
	if (given.isnull)
		return;
	if (codec->key_order == HTABLE_KEY_ORDERED_FLOAT)
	{
		if (codec->width == sizeof(float4))
			value = Float4GetDatum(DatumGetFloat4(value) + 0.0F);
		else
			value = Float8GetDatum(DatumGetFloat8(value) + 0.0);
	}
	begin = out->len;
	codec->encode_bound(codec, value, out);
	htable_keypart_end(part, out, begin, &kept);
}

static bool
append_computed_part(const HtableIndex *index, const HtableMapping *table, const NullableDatum *values, StringInfo out,
					 HtableIndexEntry *entry, HtableBadValue *bad)
{
	const HtableComputedPart *computed = compile_computed_part(index, table);
	HtableIndexProgram *program = computed->program;
	ParamListInfo inputs = program->context->ecxt_param_list_info;
	StringInfo	results = makeStringInfo();

	for (int i = 0; i < inputs->numParams; i++)
	{
		inputs->params[i].value = values[computed->inputs[i]].value;
		inputs->params[i].isnull = values[computed->inputs[i]].isnull;
	}
	if (!htable_index_program_run(program, bad))
		return false;
	if (program->has_values)
	{
		for (int i = 0; i < list_length(program->expressions); i++)
			append_part(&computed->results[i], (NullableDatum) {program->values[i]}, results, entry);
	}
	append_part(&computed->whole, (NullableDatum) {
		htable_bytes_datum(htable_bytes_view(results->data, results->len)), !program->has_values
	}, out, entry);
	return true;
}

bool
htable_own_entry_make(const HtableIndex *index, const HtableMapping *table, rc_bytes row_key, const rc_bytes *cells,
					  HtableIndexEntry *entry, HtableBadValue *bad)
{
	NullableDatum values[INDEX_MAX_KEYS];

	*entry = (HtableIndexEntry) {0};
	for (int i = 0; i < list_length(index->columns); i++)
	{
		const HtableColumn *column = list_nth(index->columns, i);
		rc_bytes	bytes;

		if (column->kind == HTABLE_COLUMN_KEY)
			bytes = htable_key_parts(table, row_key)[column->part];
		else if (cells[i].data != NULL)
			bytes = cells[i];
		else
			bytes = column->missing;
		values[i] = (NullableDatum) {.isnull = bytes.data == NULL || htable_codec_is_null(column->codec, bytes)};
		if (!values[i].isnull &&
			!column->codec->decode(column->codec, (const char *) bytes.data, bytes.len, &values[i].value, bad))
			return htable_bad_value(bad, bad->sqlerrcode, "a value of column \"%s\" does not decode for index \"%s\"",
									column->name, index->name);
	}
	return htable_own_entry_of_values(index, table, row_key, values, entry, bad);
}

bool
htable_own_entry_of_values(const HtableIndex *index, const HtableMapping *table, rc_bytes row_key,
						   const NullableDatum *values, HtableIndexEntry *entry, HtableBadValue *bad)
{
	StringInfoData out;

	initStringInfo(&out);
	*entry = (HtableIndexEntry) {0};
	for (int i = 0; i < index->nplain; i++)
		append_part(&index->entries->keys[i], values[i], &out, entry);
	if (index->computed != NULL && !append_computed_part(index, table, values, &out, entry, bad))
		return false;
	appendBinaryStringInfo(&out, (const char *) row_key.data, (int) row_key.len);
	if (out.len > HTABLE_MAX_ENTRY_BYTES)
		return htable_bad_value(bad, ERRCODE_PROGRAM_LIMIT_EXCEEDED,
								"index row size %d exceeds maximum %d for index \"%s\"",
								out.len, HTABLE_MAX_ENTRY_BYTES, index->name);
	entry->key = htable_bytes_view(out.data, out.len);
	entry->value = htable_bytes_view(out.data, out.len - row_key.len);
	entry->row_key = row_key;
	return true;
}

bool
htable_own_entry_parse(const HtableIndex *index, rc_bytes key, HtableIndexEntry *entry)
{
	HtableBadValue bad;
	rc_bytes	ignored;

	*entry = (HtableIndexEntry) {.key = key,.row_key = key};
	for (int i = 0; i < index->nplain + (index->computed != NULL); i++)
	{
		const HtableKeyPart *part = i < index->nplain ? &index->entries->keys[i] : &index->computed->whole;

		entry->has_null |= entry->row_key.len > 0 && entry->row_key.data[0] == HTABLE_FLAG_NULL[0];
		if (!htable_keypart_take(part, &entry->row_key, &ignored, &bad))
			return false;
	}
	entry->value = (rc_bytes) {key.data, key.len - entry->row_key.len};
	return entry->row_key.len > 0;
}

/* Takes a part off the front of *rest, and returns it with its flag and its end. */
static rc_bytes
take_whole_part(const HtableKeyPart *part, rc_bytes *rest)
{
	rc_bytes	before = *rest;

	(void) htable_keypart_take(part, rest, &(rc_bytes) {0}, NULL);
	return (rc_bytes) {before.data, before.len - rest->len};
}

HtableMapping
htable_own_index_elements(const HtableIndex *index, const HtableMapping *table, rc_bytes *value)
{
	HtableMapping shown = *index->entries;
	const List *elements = index->definition->elements;
	rc_bytes	plain[INDEX_MAX_KEYS];
	rc_bytes	results;
	Datum		whole;

	shown.relid = table->relid;
	shown.nkeys = index->nplain;
	if (index->computed == NULL)
		return shown;
	shown.nkeys = list_length(elements);
	for (int i = 0; i < index->nplain; i++)
		plain[i] = take_whole_part(&shown.keys[i], value);
	(void) htable_keypart_take(&index->computed->whole, value, &results, NULL);
	(void) htable_codec_decode_key(index->computed->whole.column->codec, results, &whole, NULL);
	results = htable_bytes_view(VARDATA_ANY(DatumGetPointer(whole)), VARSIZE_ANY_EXHDR(DatumGetPointer(whole)));
	shown.keys = palloc_array(HtableKeyPart, shown.nkeys);
	*value = htable_text_bytes("");
	for (int i = 0, nresults = 0; i < shown.nkeys; i++)
	{
		const char *sql = list_nth(elements, i);
		int			at = -1;

		if (!htable_element_is_expression(sql))
			at = position_of_column(index, list_nth(index->definition->columns, i - nresults));
		if (at < 0)
		{
			shown.keys[i] = compile_computed_part(index, table)->results[nresults++];
			*value = htable_bytes_join(*value, take_whole_part(&shown.keys[i], &results));
		}
		else
		{
			shown.keys[i] = index->entries->keys[at];
			*value = htable_bytes_join(*value, plain[at]);
		}
	}
	return shown;
}

/* ---- uncommitted entries ---- */

/* Stands in for the values of a row that an upsert has not read.  No stored entry begins with it. */
static const rc_bytes any_value = {(const uint8_t *) "", 1};

void
htable_uncommitted_entry_add(const HtableIndex *index, CommandId command, const HtableIndexEntry *entry)
{
	HtableChangeOrigin origin = htable_change_origin(NULL, InvalidOid);
	rc_bytes	key = entry->key;

	if (key.len == 0)
		key = htable_bytes_join(any_value, entry->row_key);
	htable_pending_add(HTABLE_UNSENT_SERVER, index->entries->table_name, &origin, command, key, &(rc_netrow) {0}, 0);
}

bool
htable_uncommitted_entries_visit(const HtableIndex *index, const HtableRangeSet *ranges,
								 bool (*visit) (void *ctx, rc_bytes row_key), void *ctx)
{
	HtablePending *pending = htable_pending_find(HTABLE_UNSENT_SERVER, index->entries->table_name);

	if (pending == NULL)
		return true;
	if (ranges == NULL)
		ranges = htable_ranges_prefix(any_value);
	for (int i = 0; i < ranges->nranges; i++)
	{
		HtableVisibleChange seen = {ranges->ranges[i].lower};
		bool		inclusive = ranges->ranges[i].lower_inclusive;
		HtableIndexEntry entry;

		while (htable_pending_read_in_key_order(pending, seen.key, inclusive, HTABLE_NEWEST, 1, &seen) > 0 &&
			   htable_ranges_contain(&(HtableRangeSet) {1, &ranges->ranges[i]}, seen.key))
		{
			CHECK_FOR_INTERRUPTS();
			inclusive = false;
			if (seen.key.data[0] == any_value.data[0])
				entry.row_key = (rc_bytes) {seen.key.data + any_value.len, seen.key.len - any_value.len};
			else
				htable_arena_raise_if_failed(htable_own_entry_parse(index, seen.key, &entry));
			if (!visit(ctx, entry.row_key))
				return false;
		}
	}
	return true;
}

bool
htable_write_may_change_column(const HtableMapping *table, const HtableColumn *column, const Bitmapset *written)
{
	if (column->kind != HTABLE_COLUMN_CELL)
		return bms_is_member(column->attnum, written);
	for (int i = 0; i < table->natts; i++)
	{
		const HtableColumn *other = bms_is_member(i + 1, written) ? table->columns[i] : NULL;

		if (other != NULL && htable_column_shows_cell(other, column->family, column->qualifier) &&
			(other->element == column->element || other->element * column->element == 0))
			return true;
	}
	return bms_is_member(column->attnum, written);
}
