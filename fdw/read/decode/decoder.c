/*
 * decoder.c
 *		Chooses the columns to decode, passes each row to the code for its shape, and adds context to errors about bad
 *		values.
 */
#include "shape_row.h"

#include "executor/tuptable.h"

/* ---- columns ---- */

static int
compare_wanted_by_column_name(const void *a, const void *b)
{
	const HtableColumn *x = ((const HtableWanted *) a)->column;
	const HtableColumn *y = ((const HtableWanted *) b)->column;

	return htable_name_compare(x->family, x->qualifier, y->family, y->qualifier);
}

/*
 * Key parts with conditions must be decoded, since no condition is true of a malformed part. If the option on_bad_key
 * skips rows, all parts must be, since a malformed key is skipped whether or not the query uses it.
 */
Bitmapset *
htable_key_parts_to_validate(const HtableMapping *mapping, List *key_conds)
{
	if (mapping->options->on_bad_key == HTABLE_ON_BAD_SKIP)
		return bms_add_range(NULL, 0, mapping->nkeys - 1);
	if (mapping->nsources == 0)
		return htable_pushdown_parts(key_conds);
	return bms_int_members(htable_pushdown_parts(key_conds), bms_add_range(NULL, 0, mapping->nkeys - 1));
}

static void
add_cell_to_decode(HtableDecoder *decoder, HtableColumn *column, int index)
{
	HtableWanted *wanted = &decoder->wanted[decoder->nwanted++];
	size_t		family = column->family.len;
	size_t		qualifier = column->qualifier.len;
	uint8_t    *name = palloc(Max(family + qualifier, 1));

	if (family > 0)
		memcpy(name, column->family.data, family);
	if (qualifier > 0)
		memcpy(name + family, column->qualifier.data, qualifier);
	wanted->column = column;
	wanted->index = index;
	wanted->name = (rc_bytes) {name, family + qualifier};
	wanted->family_len = family;
	decoder->wanted_bits |= htable_qualifier_bit(column->qualifier);
}

/* Can a cell's qualifier raise an error because it is no value of the column's type? */
static bool
qualifier_may_be_rejected(const HtableColumn *column)
{
	return column->on_bad == HTABLE_ON_BAD_ERROR &&
		column->typid != TEXTOID && column->typid != VARCHAROID && column->typid != BYTEAOID;
}

/*
 * A table with one SQL row per version looks for every declared cell, since a timestamp in any of them yields a row.
 * Cells that the query does not use are located but not decoded (index -1).
 */
HtableDecoder *
htable_decoder_make(HtableMapping *mapping, List *attnos, List *key_conds)
{
	HtableDecoder *decoder = palloc0(sizeof(HtableDecoder));
	Bitmapset  *checked = htable_key_parts_to_validate(mapping, key_conds);

	decoder->mapping = mapping;
	decoder->wanted = palloc(sizeof(HtableWanted) * Max(mapping->natts, 1));
	decoder->maps = palloc(sizeof(HtableWanted) * Max(mapping->natts, 1));
	decoder->want_part = palloc0(sizeof(bool) * Max(mapping->nkeys, 1));
	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];
		bool		wanted = list_member_int(attnos, i + 1);

		if (column == NULL)
			continue;
		/* A cell with a qualifier of another type must not count as a row, whatever the query uses of it. */
		wanted |= column == mapping->qualifier && qualifier_may_be_rejected(column);
		if (wanted)
			decoder->attnos = bms_add_member(decoder->attnos, i + 1);
		if (wanted && column->codec != NULL && htable_codec_finer_unit(column->codec) != NULL)
			decoder->unix_times = lappend(decoder->unix_times, column);
		if (column->kind == HTABLE_COLUMN_KEY)
		{
			decoder->want_part[column->part] = wanted || bms_is_member(column->part, checked);
			decoder->want_key = decoder->want_key || decoder->want_part[column->part];
		}
		else if (column->kind == HTABLE_COLUMN_TIMESTAMP)
			decoder->want_timestamp = decoder->want_timestamp || wanted;
		else if (column->kind == HTABLE_COLUMN_AS_OF)
			decoder->want_as_of = decoder->want_as_of || wanted;
		else if (column->kind == HTABLE_COLUMN_TTL)
			continue;
		else if (column->kind == HTABLE_COLUMN_MAP)
		{
			if (wanted)
				decoder->maps[decoder->nmaps++] = (HtableWanted) {.column = column, .index = i};
		}
		else if (wanted || mapping->options->shape == HTABLE_SHAPE_VERSIONS)
			add_cell_to_decode(decoder, column, wanted ? i : -1);
	}
	if (mapping->options->shape != HTABLE_SHAPE_CELLS)
		qsort(decoder->wanted, decoder->nwanted, sizeof(HtableWanted), compare_wanted_by_column_name);
	for (int i = 0; i < decoder->nwanted; i++)
		decoder->wanted[i].is_shared = i + 1 < decoder->nwanted &&
			compare_wanted_by_column_name(&decoder->wanted[i], &decoder->wanted[i + 1]) == 0;
	decoder->unreadable = htable_unreadable_columns(mapping);
	decoder->withholds_key = decoder->unreadable != NULL && !htable_may_read_key(mapping);
	return decoder;
}

static void
ignore_bad_values_if_unread(HtableDecoder *decoder, HtableWanted *wanted, const List *unread)
{
	HtableColumn *column = wanted->column;

	if (list_member_int(linitial(unread), column->attnum))
		wanted->index = -1;
	else if (list_member_int(lsecond(unread), column->attnum))
	{
		/* Filters and other decoders use the mapping's column, which must not change. */
		wanted->column = palloc_object(HtableColumn);
		*wanted->column = *column;
		wanted->column->on_bad = HTABLE_ON_BAD_NULL;
		decoder->unread = bms_add_member(decoder->unread, column->attnum);
		decoder->unix_times = list_delete_ptr(decoder->unix_times, column);
	}
}

/* The columns stay in the decoder, since they also decide which cells are fetched, and which ones a lock covers. */
void
htable_decoder_ignore_bad_values(HtableDecoder *decoder, const List *unread)
{
	for (int i = 0; i < decoder->nwanted; i++)
		ignore_bad_values_if_unread(decoder, &decoder->wanted[i], unread);
	for (int i = 0; i < decoder->nmaps; i++)
		ignore_bad_values_if_unread(decoder, &decoder->maps[i], unread);
}

/* ---- rows ---- */

void
htable_decoder_report(HtableDecoder *decoder)
{
	if (decoder->bad_values > 0)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg_plural("%lld cell of foreign table \"%s\" did not decode and was read as NULL",
							   "%lld cells of foreign table \"%s\" did not decode and were read as NULL",
							   decoder->bad_values, (long long) decoder->bad_values,
							   decoder->mapping->relname)));
	if (decoder->bad_keys > 0)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg_plural("%lld row of foreign table \"%s\" was left out because its key did not decode",
							   "%lld rows of foreign table \"%s\" were left out because their keys did not decode",
							   decoder->bad_keys, (long long) decoder->bad_keys,
							   decoder->mapping->relname)));
	decoder->bad_values = 0;
	decoder->bad_keys = 0;
}

/* Adds the CONTEXT to errors that are raised while a row is decoded. */
static void
decode_error_context(void *arg)
{
	HtableDecoder *decoder = arg;
	StringInfoData key;
	rc_bytes	bytes = {(const uint8_t *) HTABLE_KEY_WITHHELD, strlen(HTABLE_KEY_WITHHELD)};

	if (!decoder->withholds_key)
		bytes = decoder->row->key;
	initStringInfo(&key);
	for (size_t i = 0; i < Min(bytes.len, 100); i++)
	{
		if (bytes.data[i] >= 0x20 && bytes.data[i] < 0x7F && bytes.data[i] != '\\')
			appendStringInfoChar(&key, (char) bytes.data[i]);
		else
			appendStringInfo(&key, "\\x%02X", bytes.data[i]);
	}
	if (bytes.len > 100)
		appendStringInfoString(&key, "...");
	if (decoder->decoding != NULL)
		errcontext("column \"%s\" of foreign table \"%s\", row key \"%s\"%s",
				   decoder->decoding->name, decoder->mapping->relname, key.data, htable_key_literal(bytes));
	else
		errcontext("foreign table \"%s\", row key \"%s\"%s", decoder->mapping->relname, key.data,
				   htable_key_literal(bytes));
	htable_add_column_declaration_hint(decoder);
}

/* Raises the current error again without its text, if that may quote a value that the role must not see. */
static void
rethrow_error_without_value(const HtableDecoder *decoder)
{
	ErrorData  *error;
	int			category;

	if (!htable_decoder_withholds_value(decoder))
		return;
	error = CopyErrorData();
	category = ERRCODE_TO_CATEGORY(error->sqlerrcode);
	if (category == ERRCODE_OPERATOR_INTERVENTION || category == ERRCODE_INSUFFICIENT_RESOURCES)
		return;
	FlushErrorState();
	ereport(ERROR,
			(errcode(error->sqlerrcode),
			 errmsg("a value in foreign table \"%s\" does not decode", decoder->mapping->relname),
			 errhint("A role with the SELECT privilege on the column sees the value and the reason.")));
}

static inline bool
decode_by_table_shape(HtableDecoder *decoder, TupleTableSlot *slot)
{
	if (unlikely(decoder->row == &decoder->key_only))
	{
		memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
		return htable_shape_decode_key(decoder, slot);
	}
	if (decoder->mapping->options->shape == HTABLE_SHAPE_ROW)
		return htable_shape_row_store(decoder, slot);
	if (decoder->mapping->options->shape == HTABLE_SHAPE_VERSIONS)
		decoder->has_more = htable_shape_versions_store(decoder, slot);
	else
		decoder->has_more = htable_shape_cells_store(decoder, slot);
	return decoder->has_more;
}

static pg_noinline bool
decode_hiding_values_in_errors(HtableDecoder *decoder, TupleTableSlot *slot)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool found = false;

	PG_TRY();
	{
		found = decode_by_table_shape(decoder, slot);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		rethrow_error_without_value(decoder);
		PG_RE_THROW();
	}
	PG_END_TRY();
	return found;
}

bool
htable_decoder_next(HtableDecoder *decoder, TupleTableSlot *slot)
{
	ErrorContextCallback callback = {error_context_stack, decode_error_context, decoder};
	bool		found;

	if (!decoder->has_more)
		return false;
	decoder->has_more = false;
	ExecClearTuple(slot);
	error_context_stack = &callback;
	if (likely(decoder->unreadable == NULL))
		found = decode_by_table_shape(decoder, slot);
	else
		found = decode_hiding_values_in_errors(decoder, slot);
	if (found && decoder->unix_times != NIL)
		htable_check_units_of_values(decoder, slot);
	if (unlikely(decoder->misread_time.attnum != 0) && !decoder->tolerates_misread_time)
	{
		decoder->decoding = NULL;
		htable_report_misread_time(decoder, ERROR);
	}
	error_context_stack = callback.previous;
	if (found)
		ExecStoreVirtualTuple(slot);
	return found;
}

/*
 * Returns the row without the cells left over from an earlier row with this key that has expired by the option row_ttl.
 */
static pg_noinline const rc_row *
row_without_expired_cells(HtableDecoder *decoder, const rc_row *row)
{
	rc_row	   *live = &decoder->live;

	if (row->ncells > decoder->max_live_cells)
	{
		decoder->max_live_cells = row->ncells * 2;
		decoder->live_cells = MemoryContextAllocHuge(GetMemoryChunkContext(decoder),
													 sizeof(rc_cell) * decoder->max_live_cells);
	}
	*live = *row;
	live->cells = decoder->live_cells;
	live->ncells = 0;
	decoder->live_since = htable_row_since(decoder->mapping, row);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		const rc_cell *last = live->ncells > 0 ? &decoder->live_cells[live->ncells - 1] : NULL;

		/* Keep only the newest version of each column; older ones were read only for the row marker. */
		if ((int64) cell->timestamp >= decoder->live_since &&
			(last == NULL || !rc_bytes_equal(cell->qualifier, last->qualifier) ||
			 !rc_bytes_equal(cell->family, last->family)))
			decoder->live_cells[live->ncells++] = *cell;
	}
	return live;
}

void
htable_decoder_load(HtableDecoder *decoder, const rc_row *row)
{
	if (unlikely(decoder->mapping->row_ttl != 0) && row->ncells > 0)
		row = row_without_expired_cells(decoder, row);
	htable_decoder_load_unexpired_row(decoder, row);
}

void
htable_decoder_load_unexpired_row(HtableDecoder *decoder, const rc_row *row)
{
	decoder->row = row;
	decoder->has_more = true;
	decoder->decoding = NULL;
	decoder->opened = NULL;
	decoder->next_cell = 0;
	if (decoder->mapping->options->shape == HTABLE_SHAPE_VERSIONS)
		htable_shape_versions_load(decoder);
}

bool
htable_decode_key(HtableDecoder *decoder, rc_bytes key, TupleTableSlot *slot)
{
	decoder->key_only.key = key;
	return htable_decode_row(decoder, &decoder->key_only, slot);
}
