/*
 * bulk_sort.c
 *		Gives the rows of a load in the order of their keys, each key once.
 */
#include "bulk_parts.h"

#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"

/* The process title is renewed after so many records. */
#define PROGRESS_RECORDS	50000

/* The changes of one key may take so much memory even if maintenance_work_mem is less. */
#define LEAST_ROW_MEMORY	(64 * 1024 * 1024)

struct HtableBulkSort
{
	const HtableStaging *staging;
	const char *phase;
	Tuplesortstate *sort;
	uint64		count;
	uint64		done;
	bytea	   *ahead;			/* This is the first record of the next key, or NULL. */
	List	   *records;		/* The changes of the present key point into these.  The first cell is unused. */
	StringInfoData keys[2];
	HtableBulkChanges changes;
	HtableBulkChanges cells;
};

rc_bulk_piece *
htable_bulk_piece_of(const HtableStaging *staging, rc_bytes key)
{
	int			place = HTABLE_COUNT_BELOW(staging->pieces, staging->npieces - 1, rc_bulk_piece, last_row, key, false);

	return &staging->pieces[place];
}

static void
show_progress(const HtableBulkSort *sort, const char *phase, int percent)
{
	char		text[NAMEDATALEN * 2];

	snprintf(text, sizeof(text), "%s %d%% of %s", phase, percent, sort->staging->load->table_name);
	htable_progress_show(text);
}

static void
advance(HtableBulkSort *sort)
{
	Datum		record;

	if (sort->done++ % PROGRESS_RECORDS == 0)
		show_progress(sort, sort->phase, (int) (sort->done * 100 / (sort->count + 1)));
	if (unlikely(INTERRUPTS_PENDING_CONDITION()))
		htable_bulk_heed_interrupts();
	sort->ahead = compat_sorted_datum(sort->sort, &record) ? (bytea *) DatumGetPointer(record) : NULL;
}

HtableBulkSort *
htable_bulk_sort(const HtableStaging *staging, rc_bulk_state state, const char *phase)
{
	HtableBulkSort *sort = palloc0(sizeof(HtableBulkSort));
	HtableBulkReader *reader = htable_bulk_read(staging->load);
	const bytea *record;

	sort->staging = staging;
	sort->phase = phase;
	sort->sort = tuplesort_begin_datum(BYTEAOID, ByteaLessOperator, InvalidOid, false, maintenance_work_mem, NULL, TUPLESORT_NONE);
	sort->records = list_make1(NULL);
	initStringInfo(&sort->keys[0]);
	initStringInfo(&sort->keys[1]);
	while ((record = htable_bulk_next(reader)) != NULL)
	{
		if (staging->npieces > 0 && htable_bulk_piece_of(staging, htable_bulk_key(record, &sort->keys[0]))->state != state)
			continue;
		if (sort->count++ % PROGRESS_RECORDS == 0)
			show_progress(sort, "sorting", htable_bulk_percent(reader));
		tuplesort_putdatum(sort->sort, PointerGetDatum(record), false);
	}
	show_progress(sort, "sorting", 100);
	tuplesort_performsort(sort->sort);
	advance(sort);
	return sort;
}

const HtableBulkChanges *
htable_bulk_sorted_row(HtableBulkSort *sort, rc_bytes *key)
{
	Size		limit = Max((Size) maintenance_work_mem * 1024, LEAST_ROW_MEMORY);
	Size		bytes = 0;

	for (int i = 1; i < list_length(sort->records); i++)
		pfree(list_nth(sort->records, i));
	sort->records = list_truncate(sort->records, 1);
	if (sort->ahead == NULL)
	{
		tuplesort_end(sort->sort);
		return NULL;
	}
	*key = htable_bulk_key(sort->ahead, &sort->keys[0]);
	sort->changes.n = 0;
	do
	{
		sort->records = lappend(sort->records, sort->ahead);
		htable_bulk_unpack(sort->ahead, &sort->changes);
		bytes += VARSIZE(sort->ahead);
		if (unlikely(bytes + 2 * sort->changes.n * sizeof(HtableBulkChange) > limit))
			ereport(ERROR,
					(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
					 errmsg("the cells of one row key of HBase table \"%s\" take more than %zu bytes of memory",
							htable_host_text(sort->staging->load->table_name), limit),
					 errhint("Raise maintenance_work_mem, or load them in several transactions.")));
		advance(sort);
	} while (sort->ahead != NULL && rc_bytes_equal(*key, htable_bulk_key(sort->ahead, &sort->keys[1])));
	htable_bulk_merge(sort->staging->load, sort->staging->now, &sort->changes, &sort->cells);
	return &sort->cells;
}
