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

/* The searches for sample files.  The last directories come first, since they are mostly the newest. */
static const HtableFileSample sample_searches[] = {HTABLE_SAMPLE_LAST_FILES, HTABLE_SAMPLE_FIRST_FILES};

typedef struct FieldSample
{
	const HtableFileTable *table;
	HtableFileStorage *storage;
	List	   *files;
	const HtableFileEntry *file;
} FieldSample;

bool
htable_run_ignoring_data_errors(bool (*run) (void *), void *arg)
{
	ErrorData  *error = htable_attempt(run, arg, !IsInParallelMode());
	int			category = error != NULL ? ERRCODE_TO_CATEGORY(error->sqlerrcode) : 0;

	if (error != NULL && category != ERRCODE_DATA_EXCEPTION && category != ERRCODE_SYSTEM_ERROR &&
		category != ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION && category != ERRCODE_FEATURE_NOT_SUPPORTED)
		ReThrowError(error);
	return error == NULL;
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
	if (read->nulls[index] || partition->is_null)
		return read->nulls[index] == partition->is_null ?
			HTABLE_PARTITION_FIELD_REPEATS : HTABLE_PARTITION_FIELD_DIFFERS;
	value = htable_text_to_server((const char *) partition->value.data, partition->value.len, &len, &ignored);
	return value != NULL && strcmp(pnstrdup(value, len), TextDatumGetCString(read->values[index])) == 0 ?
		HTABLE_PARTITION_FIELD_REPEATS : HTABLE_PARTITION_FIELD_DIFFERS;
}

void
htable_sample_partition_fields(const HtableFileTable *table, HtableFileStorage *storage, const HtableFileEntry *file,
							   int max_records, HtablePartitionField *found)
{
	HtableFileTable copy = {table->rel, table->serverid, table->options, palloc_array(HtableFileColumn, table->nfields),
							table->field_names, table->nfields, .tolerates = true};
	List	   *partitions = htable_parse_path_partitions(file->path);
	Datum	   *values = palloc_array(Datum, MaxHeapAttributeNumber);
	bool	   *nulls = palloc_array(bool, MaxHeapAttributeNumber);
	HtableFileType *text = htable_file_type_create(TEXTOID, -1, table->options, "");
	HtableFileRows *rows;
	HtableFileReadState *read;
	uint64		position;

	/* Read only the fields that have a partition directory, as text without constraints. */
	for (int i = 0; i < table->nfields; i++)
		copy.fields[i] = (HtableFileColumn) {
			table->fields[i].name, table->fields[i].index, HTABLE_COLUMN_FIELD, text, table->fields[i].options,
			.wanted = htable_find_partition_of_column(table, i, partitions, NULL) != NULL
		};
	rows = htable_file_rows_create(&copy, storage);
	read = unconstify(HtableFileReadState *, htable_file_rows_read_state(rows, &position));
	htable_file_rows_open(rows, file, 0, 1);
	read->supplies = NIL;
	for (int n = 0; n < max_records && htable_file_rows_next(rows, values, nulls); n++)
	{
		for (int i = 0; i < table->nfields; i++)
		{
			HtablePartitionField field = !copy.fields[i].wanted ? HTABLE_PARTITION_FIELD_UNSAMPLED :
				compare_field_with_partition(read, copy.fields[i].index,
											 htable_find_partition_of_column(table, i, partitions, NULL));

			found[i] = Max(found[i], field);
		}
	}
	htable_file_rows_open(rows, NULL, 0, 0);
}

/* Samples sample->file, and decides the columns that no earlier file has decided. */
static bool
decide_columns_by_file(void *arg)
{
	FieldSample *sample = arg;
	const HtableFileTable *table = sample->table;
	HtablePartitionField *found = palloc0_array(HtablePartitionField, table->nfields);

	htable_sample_partition_fields(table, sample->storage, sample->file, MAX_SAMPLED_RECORDS_PER_FILE, found);
	for (int i = 0; i < table->nfields; i++)
	{
		if (table->sample->fields[i] == HTABLE_PARTITION_FIELD_UNSAMPLED)
			table->sample->fields[i] = found[i];
	}
	return true;
}

static bool
path_has_undecided_partition(const HtableFileTable *table, const char *path)
{
	List	   *partitions = htable_parse_path_partitions(path);

	for (int i = 0; i < table->nfields; i++)
	{
		if (table->sample->fields[i] == HTABLE_PARTITION_FIELD_UNSAMPLED &&
			!htable_column_is_partition_only(table, i) &&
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

	return x->size != y->size ? (x->size < y->size) - (x->size > y->size) : strcmp(x->path, y->path);
}

static void
decide_columns_by_files(FieldSample *sample)
{
	list_sort(sample->files, compare_files_larger_first);
	for (int i = 0, tried = 0; i < list_length(sample->files) && tried < MAX_SAMPLED_FILES; i++)
	{
		sample->file = list_nth(sample->files, i);
		if (sample->file->size > 0 && path_has_undecided_partition(sample->table, sample->file->path))
		{
			sample->table->sample->has_failed |= !htable_run_ignoring_data_errors(decide_columns_by_file, sample);
			tried++;
		}
	}
}

static bool
search_next_sample_files(void *arg)
{
	FieldSample *sample = arg;
	HtablePartitionSample *state = sample->table->sample;

	sample->files = htable_file_search(&(HtableFileSearch) {sample->storage, sample->table, state->statement,
															.sample = sample_searches[state->searches++]});
	return true;
}

bool
htable_field_overrides_partition(const HtableFileTable *table, HtableFileStorage *storage, int field, List *files)
{
	HtablePartitionSample *state = table->sample;

	while (state->fields[field] == HTABLE_PARTITION_FIELD_UNSAMPLED)
	{
		MemoryContext context = AllocSetContextCreate(GetMemoryChunkContext(storage), "htable_fdw sample",
													  ALLOCSET_DEFAULT_SIZES);
		MemoryContext caller = MemoryContextSwitchTo(context);
		FieldSample sample = {table, storage};
		bool		is_last_resort = state->searches == lengthof(sample_searches);

		/* A query that reads the unreadable directories fails, so it has no result with which `files` could differ. */
		if (is_last_resort)
			sample.files = state->has_failed ? list_copy(files) : NIL;
		else
			state->has_failed |= !htable_run_ignoring_data_errors(search_next_sample_files, &sample);
		decide_columns_by_files(&sample);
		if (is_last_resort && state->fields[field] == HTABLE_PARTITION_FIELD_UNSAMPLED)
			state->fields[field] = HTABLE_PARTITION_FIELD_ABSENT;
		MemoryContextSwitchTo(caller);
		MemoryContextDelete(context);
	}
	return state->fields[field] != HTABLE_PARTITION_FIELD_ABSENT;
}
