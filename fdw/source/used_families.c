/*
 * used_families.c
 *		The stage that reads a list of keys from only the column families that the statement uses.
 *
 * A row exists if it has a cell in any declared family.  So the keys for which this first read returns nothing are read
 * again from all families.  Each row comes from one of the two reads, and is thus a state that the row has had.
 *
 * Rows keep the order of their keys.  They pass through until a key is missing.  From there on a window of rows is
 * buffered, so that one read serves all keys that are missing among them.
 */
#include "source.h"

#include "utils/memutils.h"

/* Limits of a window.  One that serves a LIMIT is short, since most of its rows may not be needed. */
#define MAX_WINDOW_BYTES		(4 * 1024 * 1024)
#define MAX_WINDOW_KEYS			8192
#define FIRST_WINDOW_KEYS		64

typedef struct UsedFamiliesStage
{
	HtableSource source;		/* source.input reads the used families. */
	HtableSource *all_source;	/* Another source of the same kind, which reads the missing keys from all families. */
	MemoryContext window_context;

	/* State of the current read.  Keys are numbered in the order of their rows. */
	bool		is_active;		/* If false, the input reads all that was requested. */
	rc_read		all;			/* The read as it was requested. */
	size_t		next_key;
	uint64		rows_returned;
	const rc_row *used_row;		/* The input's next row, if it has been fetched. */
	bool		input_ended;

	/* The window has the keys from window_start to before window_end. */
	size_t		window_start;
	size_t		window_end;
	rc_row	   *window;			/* The row of each key; it has no cells if the key is missing. */
	const rc_row *other_row;	/* The next row of all_source, if it has been fetched. */
} UsedFamiliesStage;

static void
used_families_stage_begin(HtableSource *source)
{
	UsedFamiliesStage *stage = (UsedFamiliesStage *) source;

	stage->all_source = htable_stage_create(source->input->ops, source->desc, NULL);
	stage->window_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw rows of used families",
												  ALLOCSET_DEFAULT_SIZES);
}

static bool
used_families_stage_open(HtableSource *source, HtableRequest *request)
{
	UsedFamiliesStage *stage = (UsedFamiliesStage *) source;
	const rc_read *read = &request->read;
	HtableRequest first;

	/* A key whose row fails a filter would be missing, too, and be read twice. */
	stage->is_active = read->nranges >= HTABLE_MIN_KEYS_TO_OMIT_FAMILIES && request->test == NULL &&
		read->ncolumns > source->desc->used.n && read->columns[0].any_qualifier && htable_read_is_key_list(read);
	if (!stage->is_active)
		return htable_source_open(source->input, request);
	first = *request;
	first.read.any_order = false;
	stage->all = first.read;
	stage->next_key = stage->window_end = stage->rows_returned = 0;
	stage->used_row = NULL;
	stage->input_ended = false;
	htable_columnset_select_families(&first.read, source->desc->used);
	return htable_source_open(source->input, &first);
}

static const rc_range *
range_of_key(const UsedFamiliesStage *stage, size_t key)
{
	return &stage->all.ranges[stage->all.reversed ? stage->all.nranges - 1 - key : key];
}

/* Returns *next and consumes it if it is the row of this key, and otherwise returns NULL. */
static const rc_row *
take_row_of_key(const UsedFamiliesStage *stage, const rc_row **next, size_t key)
{
	const rc_row *row = *next;

	if (row == NULL || !rc_bytes_equal(row->key, range_of_key(stage, key)->start))
		return NULL;
	*next = NULL;
	return row;
}

/* Returns the input's row of the key; NULL if it has none, or sets row->awaited. */
static const rc_row *
fetch_used_row(UsedFamiliesStage *stage, size_t key, HtableSourceRow *row)
{
	if (stage->used_row == NULL && !stage->input_ended)
	{
		if (htable_source_next(stage->source.input, row))
			stage->used_row = row->cells;
		else
			stage->input_ended = row->awaited == NULL;
	}
	return take_row_of_key(stage, &stage->used_row, key);
}

/* Buffers the rows from the next key on, which is missing, and opens the read of the missing keys. */
static void
open_window(UsedFamiliesStage *stage)
{
	size_t		most = stage->all.whole && stage->all.limit == 0 ? MAX_WINDOW_KEYS :
		Min(FIRST_WINDOW_KEYS + stage->next_key, MAX_WINDOW_KEYS);
	HtableRequest second = {.read = stage->all};
	uint64		rows = stage->rows_returned;
	MemoryContext caller;
	rc_range   *missing;
	size_t		nmissing = 0;
	size_t		n = 0;

	htable_source_each(stage->all_source, close, HTABLE_CLOSE_RUN);
	MemoryContextReset(stage->window_context);
	caller = MemoryContextSwitchTo(stage->window_context);
	most = Min(most, stage->all.nranges - stage->next_key);
	stage->window = palloc0_array(rc_row, most);
	missing = palloc_array(rc_range, most);
	for (; n < most && MemoryContextMemAllocated(stage->window_context, false) < MAX_WINDOW_BYTES &&
		 (stage->all.limit == 0 || rows < stage->all.limit); n++)
	{
		const rc_range *range = range_of_key(stage, stage->next_key + n);
		const rc_row *row = fetch_used_row(stage, stage->next_key + n, &(HtableSourceRow) {.no_wait = false});

		stage->window[n].key = range->start;
		rows += row != NULL;
		if (row != NULL)
			htable_row_copy_cells(&stage->window[n], row);
		else
			missing[stage->all.reversed ? most - ++nmissing : nmissing++] = *range;
	}
	stage->window_start = stage->next_key;
	stage->window_end = stage->next_key + n;
	stage->other_row = NULL;
	second.read.ranges = stage->all.reversed ? &missing[most - nmissing] : missing;
	second.read.nranges = nmissing;
	second.read.expected = RC_EXPECT_UNKNOWN;
	/* A scan would also read the rows between the missing keys, whose other families are to be avoided. */
	second.read.filter_ranges &= nmissing == n;
	htable_source_open(stage->all_source, &second);
	MemoryContextSwitchTo(caller);
}

/* Returns the row of the window's next key, or NULL if there is none. */
static const rc_row *
fetch_row_of_window(UsedFamiliesStage *stage)
{
	const rc_row *buffered = &stage->window[stage->next_key - stage->window_start];
	HtableSourceRow row = {.no_wait = false};

	if (buffered->ncells > 0)
		return buffered;
	if (stage->other_row == NULL && htable_source_next(stage->all_source, &row))
		stage->other_row = row.cells;
	else if (stage->other_row == NULL)
		htable_source_each(stage->all_source, close, HTABLE_CLOSE_RUN);
	return take_row_of_key(stage, &stage->other_row, stage->next_key);
}

static bool
used_families_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	UsedFamiliesStage *stage = (UsedFamiliesStage *) source;
	const rc_row *found = NULL;

	if (!stage->is_active)
		return htable_source_next(source->input, row);
	if (stage->all.limit > 0 && stage->rows_returned == stage->all.limit)
		return false;
	for (; found == NULL && stage->next_key < stage->all.nranges; stage->next_key++)
	{
		if (stage->next_key >= stage->window_end && (found = fetch_used_row(stage, stage->next_key, row)) == NULL)
		{
			if (row->awaited != NULL)
				return false;
			open_window(stage);
		}
		if (found == NULL)
			found = fetch_row_of_window(stage);
	}
	stage->rows_returned += found != NULL;
	row->cells = found;
	return found != NULL;
}

static void
used_families_stage_close(HtableSource *source, HtableClose how)
{
	htable_source_each(((UsedFamiliesStage *) source)->all_source, close, how);
}

static void
used_families_stage_add_stats(HtableSource *source, rc_scanner_stats *stats)
{
	htable_source_each(((UsedFamiliesStage *) source)->all_source, count, stats);
}

const HtableSourceOps htable_used_families_stage = {
	sizeof(UsedFamiliesStage),.begin = used_families_stage_begin,.open = used_families_stage_open,
	.next = used_families_stage_next_row,.close = used_families_stage_close,.count = used_families_stage_add_stats
};
