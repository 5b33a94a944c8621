/*
 * file_rows.c
 * Produces the rows of one file after another.  The format's reader sets the fields; this file sets the special
 * columns, such as ":file" and ":line".
 */
#include "partitions.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"

/* Number of file bytes read between updates of the process title. */
#define PROGRESS_INTERVAL_BYTES	(1024 * 1024)

struct HtableFileRows
{
	HtableFileReadState read;
	const HtableFileReader *reader; /* Reader of the file format; NULL for the format "list". */
	void	   *state;
	HtableFileCensus *census;
	bool		is_at_end;		/* Whether the open file has no more records. */
	int			natts;
	Datum	   *metadata_values;		/* Row template with only the file's name, size and modification time set. */
	bool	   *metadata_nulls;	/* Null flags of that template. */
	bool		checks_nulls;	/* Whether a column needed by the query may reject NULL. */

	int			file_index;			/* Index of the open file among the scan's files. */
	int			file_count;			/* Number of the scan's files. */
	uint64		bytes_before;	/* Bytes read from the previous files. */
	uint64		next_progress_at;		/* Stream position at which to update the process title. */
};

/* ---- progress ---- */

static void
show_progress_in_process_title(HtableFileRows *rows)
{
	uint64		position = htable_stream_position(rows->read.stream);
	char		text[64];

	rows->next_progress_at = position + PROGRESS_INTERVAL_BYTES;
	snprintf(text, sizeof(text), "file %d/%d " UINT64_FORMAT " MB", rows->file_index + 1, rows->file_count,
			 (rows->bytes_before + position) / (1024 * 1024));
	htable_show_in_process_title(text);
}

/* ---- special columns ---- */

static Datum
make_int4_or_int8_datum(const HtableFileColumn *column, int64 number)
{
	if (column->type->base == INT4OID)
		return DirectFunctionCall1(int84, Int64GetDatum(number));
	return Int64GetDatum(number);
}

void
htable_file_fill_metadata_columns(HtableFileRows *rows, const HtableFileEntry *entry, Datum *values, bool *nulls)
{
	const HtableFileTable *table = rows->read.table;

	memset(values, 0, rows->natts * sizeof(Datum));
	memset(nulls, true, rows->natts * sizeof(bool));
	for (int i = 0; i < table->nspecials; i++)
	{
		const HtableFileColumn *column = &table->specials[i];
		HtableCodec *codec = column->type->codec;
		HtableBadValue bad;

		if (!column->wanted || column->kind > HTABLE_COLUMN_MODIFIED)
			continue;
		nulls[column->index] = column->kind == HTABLE_COLUMN_MODIFIED && entry->modified == 0;
		if (column->kind == HTABLE_COLUMN_SIZE)
			values[column->index] = make_int4_or_int8_datum(column, (int64) entry->size);
		else if (column->kind == HTABLE_COLUMN_MODIFIED)
			values[column->index] = htable_instant_show(column->type->base, entry->modified);
		else if (!codec->decode(codec, entry->path, strlen(entry->path), &values[column->index], &bad))
			htable_file_value_error(NULL, bad.sqlerrcode, NULL, psprintf("name of file \"%s\" is no text: %s",
																   htable_host_text(entry->path), bad.message));
	}
}

static void
set_whole_record_column(HtableFileReadState *read, const HtableFileColumn *column)
{
	HtableBadValue bad_buffer;
	HtableBadValue *bad = htable_file_begin_column(read, column, &bad_buffer);
	NullableDatum value;
	bool		fits = column->type->kind != HTABLE_FILE_JSON_TYPE ||
		htable_json_check_finite(column->type->base, read->record, bad);

	htable_file_end_column(read, fits && htable_file_text_to_datum(column->type, read->record,
																   HTABLE_SPELLED_AS_POSTGRES, &value, bad),
						  &value, bad);
}

/* Sets the special columns that depend on the record.  ":error" comes last, because converting ":record" may fail. */
static void
set_record_metadata_columns(HtableFileReadState *read)
{
	const HtableFileTable *table = read->table;

	for (int i = 0; i < table->nspecials; i++)
	{
		const HtableFileColumn *column = &table->specials[i];

		if (column->wanted && column->kind == HTABLE_COLUMN_RECORD)
			set_whole_record_column(read, column);
		else if (column->wanted &&
				 (column->kind == HTABLE_COLUMN_NUMBER || (column->kind == HTABLE_COLUMN_LINE && read->line > 0)))
		{
			int64		number = column->kind == HTABLE_COLUMN_NUMBER ? read->number : read->line;

			read->values[column->index] = make_int4_or_int8_datum(column, number);
			read->nulls[column->index] = false;
		}
	}
	if (read->error == NULL)
		return;
	for (int i = 0; i < table->nspecials; i++)
	{
		if (table->specials[i].kind == HTABLE_COLUMN_ERROR)
		{
			read->values[table->specials[i].index] = CStringGetTextDatum(read->error);
			read->nulls[table->specials[i].index] = false;
		}
	}
}

static bool
column_may_reject_null(const HtableFileColumn *column)
{
	return column->wanted &&
		(column->not_null || column->is_generated || column->type->codec->typid != column->type->base);
}

/*
 * Enforces NOT NULL and domain constraints.  The planner relies on NOT NULL, so a violation is an error whatever
 * on_bad_value says.
 */
static void
check_not_null_constraints(HtableFileReadState *read, const HtableFileColumn *columns, int n)
{
	for (int i = 0; i < n; i++)
	{
		if (!read->nulls[columns[i].index] || !column_may_reject_null(&columns[i]))
			continue;
		read->column = &columns[i];
		if (columns[i].is_generated && !read->in_record[columns[i].index] && read->error == NULL)
			htable_file_value_error(NULL, ERRCODE_FEATURE_NOT_SUPPORTED,
							  "Compute the value in a view. A plain column shows the partition directory of its name.",
							  psprintf("stored generated column \"%s\" cannot be computed in a table of files",
									   columns[i].name));
		if (columns[i].not_null)
			htable_file_value_error(NULL, ERRCODE_NOT_NULL_VIOLATION,
							  read->error != NULL ? psprintf("The record is bad: %s.", read->error) : NULL,
							  psprintf("null value in column \"%s\" violates not-null constraint", columns[i].name));
		htable_codec_check_null(columns[i].type->codec, NULL);
		read->column = NULL;
	}
}

/* ---- the interface ---- */

/* Returns NULL for the format "list", which reads no records. */
static const HtableFileReader *
reader_of_format(HtableFileFormat format)
{
	switch (format)
	{
		case HTABLE_FORMAT_LIST:
			return NULL;
		case HTABLE_FORMAT_AVRO:
			return &htable_avro_reader;
		case HTABLE_FORMAT_CSV:
			return &htable_csv_reader;
		default:
			return &htable_json_reader;
	}
}

HtableFileRows *
htable_file_rows_create(const HtableFileTable *table, HtableFileStorage *storage)
{
	HtableFileRows *rows = palloc0(sizeof(HtableFileRows));

	rows->read.table = table;
	rows->read.storage = storage;
	rows->read.scan_context = CurrentMemoryContext;
	rows->read.index = htable_field_index_create(table->field_names, table->nfields);
	rows->census = htable_field_census_create(table, rows->read.index);
	rows->read.context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw file", ALLOCSET_DEFAULT_SIZES);
	rows->reader = reader_of_format(table->options->format);
	rows->natts = table->rel != NULL ? RelationGetDescr(table->rel)->natts : table->nfields;
	rows->read.in_record = palloc(rows->natts * sizeof(bool));
	rows->metadata_values = palloc(rows->natts * sizeof(Datum));
	rows->metadata_nulls = palloc(rows->natts * sizeof(bool));
	for (int i = 0; i < table->nfields; i++)
		rows->checks_nulls |= column_may_reject_null(&table->fields[i]);
	for (int i = 0; i < table->nspecials; i++)
		rows->checks_nulls |= column_may_reject_null(&table->specials[i]);
	return rows;
}

/*
 * Exempts the columns filled from partition directories from the warning about missing fields.  If all columns are
 * filled that way, any file counts as matching the table.
 */
static void
mark_partition_columns_present(HtableFileReadState *read)
{
	read->index->has_match = true;
	for (int i = 0; i < read->table->nfields; i++)
	{
		if (read->in_path[i])
			htable_mark_field_present(read->index, i);
		else
			read->index->has_match = false;
	}
}

void
htable_file_rows_open(HtableFileRows *rows, const HtableFileEntry *entry, int file_index, int file_count)
{
	HtableFileReadState *read = &rows->read;
	MemoryContext caller;

	if (read->stream != NULL)
	{
		rows->bytes_before += htable_stream_position(read->stream);
		htable_stream_close(read->stream);
		htable_field_census_end_file(rows->census, rows->is_at_end);
	}
	MemoryContextReset(read->context);
	read->entry = entry;
	read->stream = rows->state = NULL;
	read->number = read->line = 0;
	if (entry == NULL)
		return;
	rows->file_index = file_index;
	rows->file_count = file_count;
	caller = MemoryContextSwitchTo(read->context);
	htable_file_fill_metadata_columns(rows, entry, rows->metadata_values, rows->metadata_nulls);
	htable_match_file_partitions(read);
	mark_partition_columns_present(read);
	if (rows->reader != NULL)
	{
		read->stream = htable_stream_open(read->storage, entry);
		show_progress_in_process_title(rows);
	}
	else if (read->storage->local_root != NULL)
		htable_file_close(htable_file_open(read->storage, entry->path));
	MemoryContextSwitchTo(caller);
}

static bool
read_next_record(HtableFileRows *rows)
{
	HtableFileReadState *read = &rows->read;

	if (rows->reader == NULL)
		return read->number++ == 0;
	if (unlikely(rows->state == NULL))
	{
		MemoryContext caller = MemoryContextSwitchTo(read->context);

		rows->state = rows->reader->begin(read);
		MemoryContextSwitchTo(caller);
	}
	if (unlikely(htable_stream_position(read->stream) >= rows->next_progress_at))
		show_progress_in_process_title(rows);
	rows->is_at_end = !rows->reader->next(read, rows->state);
	if (unlikely(rows->is_at_end))
		htable_check_any_field_matches(read->index);
	return !rows->is_at_end;
}

bool
htable_file_rows_next(HtableFileRows *rows, Datum *values, bool *nulls)
{
	HtableFileReadState *read = &rows->read;
	ErrorContextCallback callback = {error_context_stack, htable_file_error_context, read};
	bool		found;

	if (read->entry == NULL)
		return false;
	read->values = memcpy(values, rows->metadata_values, rows->natts * sizeof(Datum));
	read->nulls = memcpy(nulls, rows->metadata_nulls, rows->natts * sizeof(bool));
	memset(read->in_record, false, rows->natts * sizeof(bool));
	read->error = NULL;
	read->column = NULL;
	error_context_stack = &callback;
	found = read_next_record(rows);
	if (found && read->supplies != NIL)
		htable_fill_partition_columns(read);
	if (found)
		set_record_metadata_columns(read);
	if (found && rows->checks_nulls)
	{
		check_not_null_constraints(read, read->table->fields, read->table->nfields);
		check_not_null_constraints(read, read->table->specials, read->table->nspecials);
	}
	error_context_stack = callback.previous;
	return found;
}

const HtableFileReadState *
htable_file_rows_read_state(const HtableFileRows *rows, uint64 *position)
{
	*position = rows->read.stream != NULL ? htable_stream_position(rows->read.stream) : 0;
	return &rows->read;
}

HtableFileCensus *
htable_file_rows_census(const HtableFileRows *rows)
{
	return rows->census;
}

void
htable_file_rows_end(HtableFileRows *rows)
{
	htable_file_rows_open(rows, NULL, 0, 0);
	htable_show_in_process_title(NULL);
	htable_report_missing_fields(rows->census);
	if (rows->read.tolerated > 0 && !rows->read.table->shows_errors)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg_plural(INT64_FORMAT " record of foreign table \"%s\" had faults that were read as NULL",
							   INT64_FORMAT " records of foreign table \"%s\" had faults that were read as NULL",
							   rows->read.tolerated, rows->read.tolerated,
							   RelationGetRelationName(rows->read.table->rel)),
				 errdetail_internal("%s", rows->read.first_fault),
				 errhint("A column with the option column ':error' shows each record's fault.")));
	rows->read.tolerated = 0;
}
