/*
 * used_families.c
 *		The stage that reads a list of keys from only the column families, or in wide rows only the columns, that the
 *		statement uses.
 *
 * A row exists if it has a cell in any declared family.  So the keys for which this first read returns nothing are read
 * again from all families.  Each row comes from one of the two reads, and is thus a state that the row has had.
 *
 * Rows keep the order of their keys.  They pass through until a key is missing.  From there on a window of rows is
 * buffered, so that one read serves all keys that are missing among them.
 */
#include "source.h"
#include "fdw/read/decode/target.h"
#include "fdw/core/phoenix/phoenix.h"

#include "utils/memutils.h"

/* Limits of a window.  One that serves a LIMIT is short, since most of its rows may not be needed. */
#define MAX_WINDOW_BYTES		(4 * 1024 * 1024)
#define MAX_WINDOW_KEYS			8192
#define FIRST_WINDOW_KEYS		64

/* Average size of a map from which its cells take longer to walk than a second read takes. */
#define MIN_BYTES_OF_LARGE_MAP	8192

typedef struct UsedFamiliesStage
{
	HtableSource source;		/* source.input reads the used families. */
	HtableSource *all_source;	/* Another source of the same kind, which reads the missing keys from all families. */
	MemoryContext window_context;
	bool		may_name_columns;

	/* State of the current read.  Keys are numbered in the order of their rows. */
	bool		is_key_list;	/* The read is a list of keys without a filter on cells. */
	bool		is_active;		/* If false, the input reads all that was requested. */
	rc_read		all;			/* The read as it was requested. */
	bool		wants_current_rows;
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

static bool
reads_row_marker(const HtableMapping *mapping)
{
	return mapping->row_ttl > 0 ||
		(mapping->has_marker && htable_mapping_reads_family(mapping, mapping->marker_family));
}

/*
 * A filter hides the width of the rows from the scan, so only the statistics can show it.  Without them, a map counts
 * as large if a row marker spares rows without the columns their second read.
 */
static bool
may_have_large_map(const HtableMapping *mapping)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		int32		width;

		if (mapping->columns[i] == NULL || mapping->columns[i]->kind != HTABLE_COLUMN_MAP)
			continue;
		width = get_attavgwidth(mapping->relid, i + 1);
		if (width >= MIN_BYTES_OF_LARGE_MAP || (width == 0 && reads_row_marker(mapping)))
			return true;
	}
	return false;
}

/* Phoenix's indexes need the newest timestamp of all cells of a changed row. */
static bool
changes_phoenix_table(const HtableScanDesc *desc)
{
	return desc->decoder->target != NULL && htable_may_be_phoenix_table(desc->mapping) &&
		htable_phoenix_definition(desc->connection, desc->mapping->table_name, NULL) != NULL;
}

/* Can an UPDATE do without the cells that it does not decode?  A new row key needs them, and a row must keep a cell. */
static bool
update_needs_no_other_cells(const HtableMapping *mapping, const HtableTargetRel *target)
{
	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (bms_is_member(mapping->keys[i].column->attnum, target->written))
			return false;
	}
	return target->operation == CMD_UPDATE && (target->read != NULL || mapping->has_marker);
}

bool
htable_scan_may_name_columns(const HtableScanDesc *desc)
{
	const HtableMapping *mapping = desc->mapping;
	const HtableDecoder *decoder = desc->decoder;
	HtableMarkerRule rule = desc->plan.marker_rule;
	bool		may_have_wide_rows;

	if (rule == HTABLE_MARKER_EXPECTED)
		return decoder->target == NULL && (desc->pending == NULL || decoder->nmaps == 0);
	if (rule != HTABLE_MARKER_FAMILIES && rule != HTABLE_MARKER_FILTER && rule != HTABLE_MARKER_TIMES)
		return false;
	if (!desc->plan.lists_keys || !htable_enable_projection || !mapping->options->can->has_servers)
		return false;
	/* The scan needs the other cells of its rows, or their timestamps. */
	if (mapping->options->shape != HTABLE_SHAPE_ROW || mapping->row_ttl > 0 || decoder->want_timestamp)
		return false;
	/* The scan has no columns to name, or decodes whole maps beside uncommitted changes. */
	if (decoder->nwanted + decoder->nmaps == 0 || (desc->pending != NULL && decoder->nmaps > 0))
		return false;
	for (int i = 0; i < decoder->nmaps; i++)
	{
		if (decoder->maps[i].column->nkeys <= 0)
			return false;
	}
	may_have_wide_rows = htable_has_row_hint(mapping->relid, HTABLE_HINT_WIDE_ROWS) ||
		(rule != HTABLE_MARKER_FAMILIES && may_have_large_map(mapping));
	return may_have_wide_rows && (decoder->target == NULL || update_needs_no_other_cells(mapping, decoder->target));
}

static void
used_families_stage_begin(HtableSource *source)
{
	UsedFamiliesStage *stage = (UsedFamiliesStage *) source;

	stage->may_name_columns = htable_scan_may_name_columns(source->desc);
	stage->all_source = htable_stages_create_like(source->input);
	stage->window_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw rows of used families",
												  ALLOCSET_DEFAULT_SIZES);
}

/* Does a key list ask for more whole families than the scan uses, and is it long enough to pay for a second read? */
static bool
gains_by_omitting_families(const HtableScanDesc *desc, const rc_read *read)
{
	return desc->used.n > 0 && read->nranges >= HTABLE_MIN_KEYS_TO_OMIT_FAMILIES && read->ncolumns > desc->used.n &&
		read->columns[0].any_qualifier;
}

static bool
used_families_stage_open(HtableSource *source, HtableRequest *request)
{
	UsedFamiliesStage *stage = (UsedFamiliesStage *) source;
	const HtableScanDesc *desc = source->desc;
	const rc_read *read = &request->read;
	bool		names_columns = stage->may_name_columns && !changes_phoenix_table(desc) &&
		!htable_has_row_hint(desc->mapping->relid, HTABLE_HINT_ABSENT_KEYS);
	HtableRequest first;

	/* A key whose row fails a filter would be missing, too, and be read twice. */
	stage->is_key_list = request->test == NULL && htable_read_is_key_list(read);
	stage->is_active = stage->is_key_list && (names_columns || gains_by_omitting_families(desc, read));
	stage->all = *read;
	stage->wants_current_rows = request->wants_current_rows;
	stage->next_key = stage->window_end = stage->rows_returned = 0;
	if (!stage->is_active)
		return htable_source_open(source->input, request);
	first = *request;
	first.read.any_order = stage->all.any_order = false;
	stage->used_row = NULL;
	stage->input_ended = false;
	if (names_columns)
	{
		/* Most rows have the row marker, even if they lack the other columns. */
		HtableMarkerRule rule = reads_row_marker(desc->mapping) ? HTABLE_MARKER_COLUMN : HTABLE_MARKER_CLAUSE;

		first.read.filter = (rc_bytes) {NULL, 0};
		htable_columnset_fill(&first.read, desc->mapping, rule, desc->decoder->attnos, 0, NULL,
							  htable_session_host(desc->connection));
	}
	else
		htable_columnset_select_families(&first.read, desc->used);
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
	size_t		most = MAX_WINDOW_KEYS;
	HtableRequest second = {.read = stage->all,.wants_current_rows = stage->wants_current_rows};
	uint64		rows = stage->rows_returned;
	MemoryContext caller;
	rc_range   *missing;
	size_t		nmissing = 0;
	size_t		n = 0;

	htable_source_each(stage->all_source, close, HTABLE_CLOSE_RUN);
	MemoryContextReset(stage->window_context);
	caller = MemoryContextSwitchTo(stage->window_context);
	if (!stage->all.whole || stage->all.limit != 0)
		most = Min(FIRST_WINDOW_KEYS + stage->next_key, MAX_WINDOW_KEYS);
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
		else if (stage->all.reversed)
			missing[most - ++nmissing] = *range;
		else
			missing[nmissing++] = *range;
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
fetch_next_row(UsedFamiliesStage *stage, HtableSourceRow *row)
{
	const rc_row *found = NULL;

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
	row->cells = found;
	return found != NULL;
}

/* An absent key takes two reads, so columns are named only while most keys have rows. */
static bool
used_families_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	UsedFamiliesStage *stage = (UsedFamiliesStage *) source;
	bool		found = stage->is_active ? fetch_next_row(stage, row) : htable_source_next(source->input, row);

	stage->rows_returned += found;
	if (!stage->may_name_columns || !stage->is_key_list || row->awaited != NULL)
		return found;
	/* The end of a read with a limit says nothing about its remaining keys. */
	if (found || stage->all.limit == 0)
		htable_set_row_hint(source->desc->mapping->relid, HTABLE_HINT_ABSENT_KEYS,
							!found && 2 * stage->rows_returned < stage->all.nranges);
	return found;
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
