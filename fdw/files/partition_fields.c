/*
 * partition_fields.c
 *		Samples records to see whether they have a field with the name of a partition directory.
 *
 * If the sample has such a field, the field overrides the directory in all files, and its column skips no directories.
 * Otherwise the directory overrides the field in all files.  The sample does not depend on the query's predicates, so
 * pruning cannot change a result.  It is taken only when a column prunes, or a record turns out to have its field.
 */
#include "partitions.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "utils/builtins.h"

/* Number of records sampled from the beginning of a file. */
#define MAX_SAMPLED_RECORDS_PER_FILE		100

/* Maximum number of files opened from one list.  The largest are tried first, since part files are often empty. */
#define MAX_SAMPLED_FILES	4

typedef struct FieldSample
{
	HtableFileSearch search;
	List	   *files;
	const HtableFileEntry *file;
	HtablePartitionField *found;	/* Per column of table->fields: what `files` have shown. */
	bool		has_failed;		/* Whether a directory or file was unreadable. */
} FieldSample;

bool
htable_run_ignoring_data_errors(bool (*run) (void *), void *arg)
{
	ErrorData  *error = htable_attempt(run, arg, !IsInParallelMode());

	if (error == NULL)
		return true;
	switch (ERRCODE_TO_CATEGORY(error->sqlerrcode))
	{
		case ERRCODE_DATA_EXCEPTION:
		case ERRCODE_SYSTEM_ERROR:
		case ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION:
		case ERRCODE_FEATURE_NOT_SUPPORTED:
			return false;
		default:
			ReThrowError(error);
	}
}

/* Compares the current record's field, which was read as text, with its partition directory. */
static HtablePartitionField
compare_field_with_partition(const HtableFileReadState *read, int index, const HtableHivePartition *partition)
{
	Size		len;
	HtableBadValue ignored;
	const char *value;

	if (!read->in_record[index])
		return HTABLE_PARTITION_FIELD_ABSENT;
	if (read->nulls[index] && partition->is_null)
		return HTABLE_PARTITION_FIELD_REPEATS;
	if (read->nulls[index] || partition->is_null)
		return HTABLE_PARTITION_FIELD_DIFFERS;
	value = htable_text_to_server((const char *) partition->value.data, partition->value.len, &len, &ignored);
	if (value != NULL && strcmp(pnstrdup(value, len), TextDatumGetCString(read->values[index])) == 0)
		return HTABLE_PARTITION_FIELD_REPEATS;
	return HTABLE_PARTITION_FIELD_DIFFERS;
}

void
htable_sample_partition_fields(const HtableFileTable *table, HtableFileStorage *storage, const HtableFileEntry *file,
							   int64 max_records, HtablePartitionField *found)
{
	MemoryContext of_file = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw sample", ALLOCSET_DEFAULT_SIZES);
	MemoryContext of_record = AllocSetContextCreate(of_file, "htable_fdw record", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(of_file);
	HtableFileTable copy = {table->rel, table->serverid, table->options, palloc_array(HtableFileColumn, table->nfields),
							table->field_names, table->nfields, .tolerates = true, .accepts_guesses = true};
	List	   *partitions = htable_parse_path_partitions(file->path);
	const HtableHivePartition **of_field = palloc_array(const HtableHivePartition *, table->nfields);
	Datum	   *values = palloc_array(Datum, MaxHeapAttributeNumber);
	bool	   *nulls = palloc_array(bool, MaxHeapAttributeNumber);
	HtableFileType *text = htable_file_type_create(TEXTOID, -1, table->options, "");
	HtableFileRows *rows;
	HtableFileReadState *read;
	uint64		position;

	/* Read only the fields that have a partition directory, as text without constraints. */
	for (int i = 0; i < table->nfields; i++)
	{
		of_field[i] = htable_find_partition_of_column(table, i, partitions, NULL);
		copy.fields[i] = (HtableFileColumn) {
			table->fields[i].name, table->fields[i].index, HTABLE_COLUMN_FIELD, text, table->fields[i].options,
			.wanted = of_field[i] != NULL
		};
	}
	rows = htable_file_rows_create(&copy, storage);
	read = unconstify(HtableFileReadState *, htable_file_rows_read_state(rows, &position));
	htable_file_rows_open(rows, file, 0, 1);
	read->supplies = NIL;
	MemoryContextSwitchTo(of_record);
	for (int64 n = 0; n < max_records && htable_file_rows_next(rows, values, nulls); n++)
	{
		for (int i = 0; i < table->nfields; i++)
		{
			HtablePartitionField field = HTABLE_PARTITION_FIELD_UNSAMPLED;

			if (of_field[i] != NULL)
				field = compare_field_with_partition(read, copy.fields[i].index, of_field[i]);
			found[i] = Max(found[i], field);
		}
		MemoryContextReset(of_record);
	}
	htable_file_rows_open(rows, NULL, 0, 0);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(of_file);
}

static bool
sample_current_file(void *arg)
{
	FieldSample *sample = arg;

	htable_sample_partition_fields(sample->search.table, sample->search.storage, sample->file,
								   MAX_SAMPLED_RECORDS_PER_FILE, sample->found);
	return true;
}

static bool
file_has_unsampled_partition(const FieldSample *sample)
{
	const HtableFileTable *table = sample->search.table;
	List	   *partitions = htable_parse_path_partitions(sample->file->path);

	for (int i = 0; i < table->nfields; i++)
	{
		if (sample->found[i] == HTABLE_PARTITION_FIELD_UNSAMPLED && !htable_column_is_partition_only(table, i) &&
			htable_find_partition_of_column(table, i, partitions, NULL) != NULL)
			return true;
	}
	return false;
}

static int
compare_files_larger_first(const ListCell *a, const ListCell *b)
{
	const HtableFileEntry *x = lfirst(a);
	const HtableFileEntry *y = lfirst(b);

	if (x->size != y->size)
		return (x->size < y->size) - (x->size > y->size);
	return strcmp(x->path, y->path);
}

/* Samples the largest of sample->files, and raises `fields` to what they show. */
static void
sample_largest_files(FieldSample *sample, HtablePartitionField *fields)
{
	int			nfields = sample->search.table->nfields;

	sample->found = palloc0_array(HtablePartitionField, nfields);
	list_sort(sample->files, compare_files_larger_first);
	for (int i = 0, tried = 0; i < list_length(sample->files) && tried < MAX_SAMPLED_FILES; i++)
	{
		sample->file = list_nth(sample->files, i);
		if (sample->file->size > 0 && file_has_unsampled_partition(sample))
		{
			sample->has_failed |= !htable_run_ignoring_data_errors(sample_current_file, sample);
			tried++;
		}
	}
	for (int i = 0; i < nfields; i++)
		fields[i] = Max(fields[i], sample->found[i]);
}

static bool
search_sample_files(void *arg)
{
	FieldSample *sample = arg;

	sample->files = NIL;
	sample->files = htable_file_search(&sample->search);
	return true;
}

/* Decides all columns that no option has decided, by the first and the last files, since writers change over time. */
static void
decide_columns_by_sample(const HtableFileTable *table, HtableFileStorage *storage, List *files)
{
	MemoryContext context = AllocSetContextCreate(GetMemoryChunkContext(storage), "htable_fdw sample",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtablePartitionField *fields = palloc0_array(HtablePartitionField, table->nfields);
	FieldSample sample = {{storage, table, table->sample->statement}};

	for (int i = 0; i < 2; i++)
	{
		sample.search.sample = i == 0 ? HTABLE_SAMPLE_FIRST_FILES : HTABLE_SAMPLE_LAST_FILES;
		sample.has_failed |= !htable_run_ignoring_data_errors(search_sample_files, &sample);
		sample_largest_files(&sample, fields);
	}
	/* A query that reads the unreadable directories fails, so it has no result from which this one could differ. */
	sample.files = sample.has_failed ? list_copy(files) : NIL;
	sample_largest_files(&sample, fields);
	for (int i = 0; i < table->nfields; i++)
	{
		if (table->sample->fields[i] == HTABLE_PARTITION_FIELD_UNSAMPLED)
			table->sample->fields[i] = Max(fields[i], HTABLE_PARTITION_FIELD_ABSENT);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

bool
htable_field_overrides_partition(const HtableFileTable *table, HtableFileStorage *storage, int field, List *files)
{
	if (table->sample->fields[field] == HTABLE_PARTITION_FIELD_UNSAMPLED)
		decide_columns_by_sample(table, storage, files);
	return table->sample->fields[field] != HTABLE_PARTITION_FIELD_ABSENT;
}
