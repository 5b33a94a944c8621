/*
 * bulk_sort.c
 *		Sorts the rows of a bulk load by row key, and returns the merged cells of each key.
 */
#include "bulk_parts.h"
#include "fdw/core/base/progress.h"

#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"

/* Number of records between two reports of the progress. */
#define RECORDS_PER_PROGRESS_UPDATE	10000

/* Lower bound of the memory limit for the changes of one row key; it applies if maintenance_work_mem is smaller. */
#define ROW_MEMORY_LIMIT_FLOOR_BYTES	(64 * 1024 * 1024)

struct HtableBulkSort
{
	const HtableStagedLoad *staging;
	const char *phase;
	Tuplesortstate *sort;
	uint64		count;			/* records put into the sort */
	uint64		done;			/* records fetched from the sort */
	bytea	   *next_record;			/* first record of the next row key; NULL at the end */
	List	   *records;		/* records that `changes` points into; the first list cell is unused */
	StringInfoData keys[2];		/* buffers for the current and the next row key, unescaped */
	HtableBulkChanges changes;
	HtableBulkChanges cells;
};

rc_bulk_region_files *
htable_bulk_key_range_of_row(const HtableStagedLoad *staging, rc_bytes key)
{
	int			piece_index = HTABLE_COUNT_BELOW(staging->pieces, staging->npieces - 1, rc_bulk_region_files,
												 last_row, key, false);

	Assert(staging->npieces > 0);
	return &staging->pieces[piece_index];
}

void
htable_bulk_report_step(const HtableStagedLoad *staging, const char *phase, int64 done, int64 total)
{
	char		step[HTABLE_PROGRESS_STEP_BYTES];

	snprintf(step, sizeof(step), "%s %s", phase, staging->load->table_name);
	htable_progress_report(step, done, total);
}

static void
fetch_next_record(HtableBulkSort *sort)
{
	Datum		record;

	if (sort->done % RECORDS_PER_PROGRESS_UPDATE == 0 || sort->done == sort->count)
		htable_bulk_report_step(sort->staging, sort->phase, sort->done, sort->count);
	sort->done++;
	if (unlikely(INTERRUPTS_PENDING_CONDITION()))
		htable_bulk_check_interrupts();
	if (compat_tuplesort_next_datum(sort->sort, &record))
		sort->next_record = (bytea *) DatumGetPointer(record);
	else
		sort->next_record = NULL;
}

HtableBulkSort *
htable_bulk_sort_rows(const HtableStagedLoad *staging, rc_bulk_state state, const char *phase)
{
	HtableBulkSort *sort = palloc0(sizeof(HtableBulkSort));
	HtableBulkReader *reader = htable_bulk_reader_open(staging->load);
	const bytea *record;

	sort->staging = staging;
	sort->phase = phase;
	sort->sort = tuplesort_begin_datum(BYTEAOID, ByteaLessOperator, InvalidOid, false, maintenance_work_mem,
									   NULL, TUPLESORT_NONE);
	sort->records = list_make1(NULL);
	initStringInfo(&sort->keys[0]);
	initStringInfo(&sort->keys[1]);
	while ((record = htable_bulk_read_next_record(reader)) != NULL)
	{
		if (staging->npieces > 0 &&
			htable_bulk_key_range_of_row(staging, htable_bulk_record_row_key(record, &sort->keys[0]))->state != state)
			continue;
		if (sort->count % RECORDS_PER_PROGRESS_UPDATE == 0)
			htable_bulk_report_step(staging, "sorting", sort->count, staging->load->sequence);
		sort->count++;
		tuplesort_putdatum(sort->sort, PointerGetDatum(record), false);
	}
	htable_bulk_report_step(staging, "sorting", sort->count, sort->count);
	tuplesort_performsort(sort->sort);
	fetch_next_record(sort);
	return sort;
}

const HtableBulkChanges *
htable_bulk_next_sorted_row(HtableBulkSort *sort, rc_bytes *key)
{
	Size		limit = Max((Size) maintenance_work_mem * 1024, ROW_MEMORY_LIMIT_FLOOR_BYTES);
	Size		bytes = 0;

	for (int i = 1; i < list_length(sort->records); i++)
		pfree(list_nth(sort->records, i));
	sort->records = list_truncate(sort->records, 1);
	if (sort->next_record == NULL)
	{
		tuplesort_end(sort->sort);
		return NULL;
	}
	*key = htable_bulk_record_row_key(sort->next_record, &sort->keys[0]);
	sort->changes.n = 0;
	do
	{
		sort->records = lappend(sort->records, sort->next_record);
		htable_bulk_unpack_record(sort->next_record, &sort->changes);
		bytes += VARSIZE(sort->next_record);
		if (unlikely(bytes + 2 * sort->changes.n * sizeof(HtableBulkChange) > limit))
			ereport(ERROR,
					(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
					 errmsg("the cells of one row key of HBase table \"%s\" take more than %zu bytes of memory",
							htable_host_text(sort->staging->load->table_name), limit),
					 errhint("Raise maintenance_work_mem, or load them in several transactions.")));
		fetch_next_record(sort);
	} while (sort->next_record != NULL &&
			 rc_bytes_equal(*key, htable_bulk_record_row_key(sort->next_record, &sort->keys[1])));
	htable_bulk_merge_row_changes(sort->staging->load, sort->staging->now, &sort->changes, &sort->cells);
	return &sort->cells;
}
