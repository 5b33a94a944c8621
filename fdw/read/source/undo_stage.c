/*
 * undo_stage.c
 *		The stage that shows a scan its snapshot, by merging before-images into the rows from HBase (mvcc/mvcc.h).
 *
 * It lies directly above the source, and returns what HBase would have returned for the same read at the time of the
 * snapshot.  So no other stage needs to know of it, unless it reads from HBase by itself.
 *
 * An unordered read returns its rows in several stretches, each of which is in order (rc_scanner_stretch).  Images are
 * merged into each stretch, and those between the stretches are returned last.
 *
 * A partial image takes its other cells from the input's row.  If a filter may have omitted that row or these cells,
 * they are fetched, together with those of the following partial images.
 *
 * All keys of this file lack the salt if the read merges the salt buckets, and "before" means in the order of the read.
 */
#include "source.h"
#include "fdw/read/decode/rowstore.h"

#include "miscadmin.h"
#include "utils/memutils.h"

/* Index entries for one batch of images.  It grows while batches follow each other, and shrinks otherwise. */
#define MAX_STEPS_PER_BATCH		512

/* Partial images whose other cells are fetched together: at first, and the factor by which that number grows. */
#define FIRST_FETCHED_ROWS		8
#define FETCHED_ROWS_GROWTH		4

/* Index entries of one search for such images. */
#define STEPS_PER_LOOKAHEAD		16

/* Consecutive keys of the read that have been merged. */
typedef struct Stretch
{
	uint64		number;
	rc_bytes	first;			/* Key of its first row; empty for the stretch at the start of the read. */
	rc_bytes	last;			/* Empty if nothing has been merged yet. */
	Size		capacity;		/* Size of the buffer of `last`. */
} Stretch;

typedef struct UndoStage
{
	HtableSource source;
	MemoryContext run_context;
	MemoryContext batch_context;
	MemoryContext row_context;
	MemoryContext fetched_context;

	/* State of the current read. */
	bool		is_bypassed;
	HtableRequest request;
	HtableImageSet images;
	int			salt_len;
	List	   *stretches;		/* In the order of their numbers, and thus of their keys. */
	Stretch    *stretch;
	int			gap;			/* After the input has ended, the index of `stretch`; -1 before. */
	const rc_row *stored;		/* The input's next row, if it has been fetched. */
	uint64		input_limit;	/* The input ends after this many rows; 0 for no limit. */
	uint64		nreceived;
	uint64		nreturned;

	/* The images that follow the stretch, as long as htable_images_version is `version`. */
	bool		has_batch;
	uint64		version;
	HtableImageBatch batch;
	int			next_image;
	int			steps;
	rc_row		row;

	/* Rows that have been completed by a fetch.  They are the snapshot's, and so outlast the batch. */
	HtableImageNeeds *needs;	/* NULL before the first partial image. */
	List	   *fetched;		/* HtablePartialRows in the order of the read. */
	int			next_fetched;
} UndoStage;

/* ---- keys and ranges ---- */

static inline rc_bytes
merged_key(const UndoStage *undo, rc_bytes key)
{
	if (key.len == 0)
		return key;
	return (rc_bytes) {key.data + undo->salt_len, key.len - undo->salt_len};
}

static inline int
compare_in_read_order(const UndoStage *undo, rc_bytes a, rc_bytes b)
{
	return undo->request.read.reversed ? htable_bytes_compare(b, a) : htable_bytes_compare(a, b);
}

/* A parallel process knows only the ranges that it has taken so far. */
static int
count_ranges(const UndoStage *undo)
{
	const HtableRequest *request = &undo->request;

	return request->feed != NULL ? request->feed->count(request->feed) : (int) request->read.nranges;
}

static rc_range
range_of_read(const UndoStage *undo, int i)
{
	const rc_read *read = &undo->request.read;

	if (undo->request.feed != NULL)
		return undo->request.feed->get(undo->request.feed, i);
	return read->ranges[read->reversed ? read->nranges - 1 - i : i];
}

static rc_range
merged_range(const UndoStage *undo, int i)
{
	rc_range	range = range_of_read(undo, i);

	if (undo->request.read.as_listed)
		range.start = range.stop = merged_key(undo, range.start);
	return range;
}

/* Returns the first range that has the key or later ones; without `inclusive`, only later ones count. */
static int
find_range(const UndoStage *undo, rc_bytes key, bool inclusive)
{
	int			low = 0;

	if (key.len == 0)
		return 0;
	for (int high = count_ranges(undo); low < high;)
	{
		int			middle = low + (high - low) / 2;
		rc_range	range = merged_range(undo, middle);
		bool		reaches_key;

		range.start_inclusive &= inclusive;
		range.stop_inclusive &= inclusive;
		if (undo->request.read.reversed)
			reaches_key = htable_key_is_above_start(&range, key);
		else
			reaches_key = htable_key_is_below_stop(&range, key);
		if (reaches_key)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

static bool
key_is_read(const UndoStage *undo, rc_bytes key)
{
	int			i = find_range(undo, key, true);
	rc_range	range;

	if (i == count_ranges(undo))
		return false;
	range = merged_range(undo, i);
	return htable_key_is_above_start(&range, key) && htable_key_is_below_stop(&range, key);
}

/* ---- stretches ---- */

static inline void
extend_stretch(UndoStage *undo, rc_bytes key)
{
	Stretch    *stretch = undo->stretch;

	if (unlikely(key.len > stretch->capacity))
		stretch->last.data = MemoryContextAlloc(undo->run_context, stretch->capacity = 2 * key.len);
	if (key.len > 0)
		memcpy(unconstify(uint8_t *, stretch->last.data), key.data, key.len);
	stretch->last.len = key.len;
}

/* Continues with a stretch, which begins at the key if it is new. */
static void
turn_to_stretch(UndoStage *undo, uint64 number, rc_bytes key)
{
	MemoryContext caller = MemoryContextSwitchTo(undo->run_context);
	int			i = list_length(undo->stretches);

	while (i > 0 && (undo->stretch = list_nth(undo->stretches, i - 1))->number > number)
		i--;
	if (i == 0 || undo->stretch->number != number)
	{
		undo->stretch = palloc_object(Stretch);
		*undo->stretch = (Stretch) {number, htable_bytes_copy(key)};
		undo->stretches = list_insert_nth(undo->stretches, i, undo->stretch);
	}
	undo->has_batch = false;
	MemoryContextSwitchTo(caller);
}

/* ---- images ---- */

/* Reads the images from a key on.  One search spans the ranges, so a long list of keys needs few searches. */
static HtableImageBatch
read_images_from(const UndoStage *undo, rc_bytes from, bool inclusive, int steps)
{
	bool		reversed = undo->request.read.reversed;
	int			i = find_range(undo, from, inclusive);
	rc_range	range;
	rc_range	last;

	if (i == count_ranges(undo))
		return (HtableImageBatch) {NIL};
	range = merged_range(undo, i);
	htable_cut_range_at(&range, from, inclusive, reversed);
	if (undo->request.feed != NULL)
		last = (rc_range) {.start_inclusive = true};
	else
		last = merged_range(undo, count_ranges(undo) - 1);
	if (reversed)
		range = (rc_range) {last.start, range.stop, last.start_inclusive, range.stop_inclusive};
	else
		range = (rc_range) {range.start, last.stop, range.start_inclusive, last.stop_inclusive};
	return htable_images_read(&undo->images, range, reversed, steps);
}

/* Reads the images after the stretch. */
static pg_noinline void
read_next_images(UndoStage *undo, bool follows_batch)
{
	bool		inclusive = undo->stretch->last.len == 0;
	rc_bytes	from = inclusive ? undo->stretch->first : undo->stretch->last;
	MemoryContext caller;

	undo->version = htable_images_version(&undo->images);
	undo->has_batch = true;
	undo->batch = (HtableImageBatch) {NIL};
	undo->next_image = 0;
	if (!htable_images_may_exist(&undo->images))
		return;
	if (follows_batch && key_is_read(undo, from))
		undo->steps = Min(undo->steps * 2, MAX_STEPS_PER_BATCH);
	else
		undo->steps = Max(undo->steps / 2, 1);
	MemoryContextReset(undo->batch_context);
	caller = MemoryContextSwitchTo(undo->batch_context);
	undo->batch = read_images_from(undo, from, inclusive, undo->steps);
	MemoryContextSwitchTo(caller);
}

/* Consumes the next image before `bound`, or at it if `inclusive`.  An empty bound is the end of the read. */
static inline const HtableImage *
take_image(UndoStage *undo, rc_bytes bound, bool inclusive)
{
	if (unlikely(!undo->has_batch || undo->version != htable_images_version(&undo->images)))
		read_next_images(undo, false);
	for (;;)
	{
		const HtableImage *image = NULL;
		rc_bytes	key = undo->batch.last_key;

		if (undo->next_image < list_length(undo->batch.images))
		{
			image = list_nth(undo->batch.images, undo->next_image);
			key = image->key;
		}
		if (key.len == 0 ||
			(bound.len > 0 && compare_in_read_order(undo, key, bound) >= (image != NULL && inclusive)))
			return NULL;
		extend_stretch(undo, key);
		if (image == NULL)
		{
			read_next_images(undo, true);
			continue;
		}
		undo->next_image++;
		if (key_is_read(undo, key))
			return image;
	}
}

/* A column that shows whether a row exists may have become NOT NULL only after the image. */
static bool
read_selects_cell(const UndoStage *undo, const rc_cell *cell)
{
	const HtableScanDesc *desc = undo->source.desc;
	const rc_read *read = &undo->request.read;
	bool		selects = read->ncolumns == 0 ||
		(desc->plan.marker_attno != 0 && htable_mapping_reads_family(desc->mapping, cell->family)) ||
		htable_column_list_has((HtableColumnList) {read->columns, read->ncolumns}, cell->family, cell->qualifier);

	return selects && (int64) cell->timestamp >= read->time_from;
}

static rc_row
row_of_image(const UndoStage *undo, const HtableImage *image)
{
	uint8		salt;

	if (undo->salt_len == 0)
		return htable_row_of_image(image, image->key);
	salt = rc_phoenix_salt(image->key, undo->source.desc->mapping->options->salt_buckets);
	return htable_row_of_image(image, htable_bytes_join((rc_bytes) {&salt, 1}, image->key));
}

/* Puts the cells into undo->row as HBase would have returned them.  Returns false if it would have omitted the row. */
static bool
load_row(UndoStage *undo, rc_row old, const HtableTest *test)
{
	rc_row		row = htable_row_without_markers(&old);
	rc_cell    *cells = unconstify(rc_cell *, row.cells);

	undo->row = (rc_row) {row.key, cells};
	if (test != NULL && !htable_filterplan_accepts(test, &row, 0))
		return false;
	for (size_t i = 0; i < row.ncells; i++)
	{
		if (read_selects_cell(undo, &cells[i]))
			cells[undo->row.ncells++] = cells[i];
	}
	return undo->row.ncells > 0;
}

/* ---- partial images ---- */

static bool
has_memory_left(const UndoStage *undo)
{
	return MemoryContextMemAllocated(undo->fetched_context, true) < (Size) work_mem * 1024;
}

/* The number grows as long as all fetched rows are used, and fit into work_mem. */
static int
count_rows_to_fetch(const UndoStage *undo)
{
	int			last = list_length(undo->fetched);
	int			row_bytes = undo->source.desc->plan.row_bytes;
	bool		grows = undo->next_fetched == last && has_memory_left(undo);
	int			n = grows ? Max(last * FETCHED_ROWS_GROWTH, FIRST_FETCHED_ROWS) : last / 2;

	return Min(n, Min(HTABLE_SHORT_READ, HTABLE_SHORT_READ_BYTES / Max(row_bytes, 1)));
}

static void
add_row_to_fetch(UndoStage *undo, const HtableImage *image)
{
	HtablePartialRow partial = {image, row_of_image(undo, image)};

	if (!htable_image_suffices(undo->needs, &partial.row))
		undo->fetched = lappend(undo->fetched, memcpy(palloc_object(HtablePartialRow), &partial, sizeof(partial)));
}

/* Fetches the other cells of a partial image, and of those that follow it. */
static void
fetch_rows_from(UndoStage *undo, const HtableImage *first)
{
	int			n = count_rows_to_fetch(undo);
	MemoryContext caller = MemoryContextSwitchTo(undo->fetched_context);
	HtableImageBatch batch = {NIL, first->key};

	MemoryContextReset(undo->fetched_context);
	undo->fetched = NIL;
	undo->next_fetched = 0;
	add_row_to_fetch(undo, first);
	for (int i = 0; i < n && list_length(undo->fetched) < n && batch.last_key.len > 0 && has_memory_left(undo); i++)
	{
		batch = read_images_from(undo, batch.last_key, false, STEPS_PER_LOOKAHEAD);
		foreach_ptr(const HtableImage, image, batch.images)
		{
			if (image->is_partial && list_length(undo->fetched) < n && key_is_read(undo, image->key))
				add_row_to_fetch(undo, image);
		}
	}
	htable_fetch_rest_of_images(undo->source.desc, &undo->images, undo->needs, undo->fetched);
	MemoryContextSwitchTo(caller);
}

static const rc_row *
next_fetched_row(const UndoStage *undo)
{
	if (undo->next_fetched >= list_length(undo->fetched))
		return NULL;
	return &((HtablePartialRow *) list_nth(undo->fetched, undo->next_fetched))->row;
}

static pg_noinline bool
load_partial_image(UndoStage *undo, const HtableImage *image, const rc_row *current)
{
	HtablePartialRow partial = {image, row_of_image(undo, image)};
	const rc_row *fetched = next_fetched_row(undo);
	const HtableTest *test = undo->request.test;

	if (undo->needs == NULL)
	{
		MemoryContextSwitchTo(undo->run_context);
		undo->needs = htable_needs_of_request(undo->source.desc, &undo->request);
		MemoryContextSwitchTo(undo->row_context);
	}
	if (htable_image_suffices(undo->needs, &partial.row))
		return load_row(undo, partial.row, test);
	if (fetched == NULL || !rc_bytes_equal(fetched->key, partial.row.key))
	{
		bool		is_decided = htable_filter_has_decided(&undo->images, undo->needs, image, current != NULL);

		if (current == NULL && is_decided)
			return false;
		if (current != NULL && (is_decided || htable_image_has_tested_cells(undo->needs, &partial.row)))
		{
			htable_complete_image(&undo->images, &partial, current, undo->needs->selected);
			/* A read of only keys gets one cell of each row.  If that is newer than the snapshot, none is left. */
			if (load_row(undo, partial.row, is_decided ? NULL : test))
				return true;
		}
		fetch_rows_from(undo, image);
		fetched = next_fetched_row(undo);
	}
	undo->next_fetched++;
	return load_row(undo, *fetched, test);
}

/* `current` is the input's row with the image's key, or NULL. */
static bool
load_image(UndoStage *undo, const HtableImage *image, const rc_row *current)
{
	MemoryContext caller = MemoryContextSwitchTo(undo->row_context);
	bool		is_returned;

	MemoryContextReset(undo->row_context);
	if (image->is_partial)
		is_returned = load_partial_image(undo, image, current);
	else
		is_returned = load_row(undo, row_of_image(undo, image), undo->request.test);
	MemoryContextSwitchTo(caller);
	return is_returned;
}

/* Makes UPDATE and DELETE read the image's row again once they have locked it (modify/current_rows.c). */
static void
note_use_of_image(HtableScanDesc *desc, const HtableImage *image)
{
	if (desc->decoder->store != NULL)
		htable_rowstore_backdate_read(desc->decoder->store, image->clock);
}

/* ---- the stage ---- */

static void
undo_stage_begin(HtableSource *source)
{
	UndoStage  *undo = (UndoStage *) source;

	undo->run_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw stretches", ALLOCSET_SMALL_SIZES);
	undo->batch_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw images", ALLOCSET_DEFAULT_SIZES);
	undo->row_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw old row", ALLOCSET_DEFAULT_SIZES);
	undo->fetched_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw old rows", ALLOCSET_DEFAULT_SIZES);
}

static bool
undo_stage_open(HtableSource *source, HtableRequest *request)
{
	UndoStage  *undo = (UndoStage *) source;
	const HtableScanDesc *desc = source->desc;
	HtableRequest below = *request;

	MemoryContextReset(undo->run_context);
	MemoryContextReset(undo->fetched_context);
	*undo = (UndoStage) {
		*source, undo->run_context, undo->batch_context, undo->row_context, undo->fetched_context,.gap = -1,.steps = 1
	};
	if ((undo->is_bypassed = request->read.time_to != PG_INT64_MAX))
		return htable_source_open(source->input, request);

	/* Only an ordered read can be continued after its limit. */
	below.read.any_order &= request->read.limit == 0;
	below.merges_images = true;
	undo->request = below;
	undo->input_limit = request->read.limit;
	undo->images = *desc->images;
	undo->salt_len = request->read.salt_buckets > 0 ||
		(request->read.as_listed && desc->mapping->options->salt_buckets > 0);
	if (undo->salt_len > 0)
		undo->images = htable_image_set(desc->mapping->relid, desc->mapping->table_name, HTABLE_IMAGES_BY_UNSALTED_KEY,
										desc->images->snapshot);
	if (request->feed != NULL)
		htable_lock_range(&undo->images, (rc_range) {.start_inclusive = true});
	else
	{
		for (int i = 0; i < count_ranges(undo); i++)
			htable_lock_range(&undo->images, merged_range(undo, i));
	}
	turn_to_stretch(undo, 0, (rc_bytes) {0});
	return htable_source_open(source->input, &below);
}

/* Continues a read that has reached its limit, although images have dropped rows.  Returns false if nothing is left. */
static bool
read_beyond_limit(UndoStage *undo)
{
	MemoryContext caller = MemoryContextSwitchTo(undo->run_context);
	HtableRequest rest = undo->request;
	int			first = find_range(undo, undo->stretch->last, false);
	int			n = count_ranges(undo) - first;
	rc_range   *ranges = palloc_extended(sizeof(rc_range) * n, MCXT_ALLOC_HUGE);
	bool		has_rest = n > 0 || rest.feed != NULL;

	for (int i = 0; i < n; i++)
	{
		rc_range   *range = &ranges[rest.read.reversed ? n - 1 - i : i];

		*range = range_of_read(undo, first + i);
		if (i == 0 && !rest.read.as_listed)
			htable_cut_range_at(range, htable_bytes_copy(undo->stretch->last), false, rest.read.reversed);
	}
	rest.read.ranges = ranges;
	rest.read.nranges = n;
	rest.read.limit = undo->input_limit *= 2;
	undo->nreceived = 0;
	htable_source_each(undo->source.input, close, HTABLE_CLOSE_RUN);
	has_rest = has_rest && htable_source_open(undo->source.input, &rest);
	MemoryContextSwitchTo(caller);
	return has_rest;
}

/* Sets undo->stored, or turns to the first gap at the end of the input.  Returns false for "no row yet". */
static inline bool
fetch_stored_row(UndoStage *undo, HtableSourceRow *row)
{
	uint64		number;

	while (!htable_source_next(undo->source.input, row))
	{
		if (row->awaited != NULL)
			return false;
		if (undo->input_limit > 0 && undo->nreceived == undo->input_limit && read_beyond_limit(undo))
			continue;
		if (undo->stretch->number != 0)
			turn_to_stretch(undo, 0, (rc_bytes) {0});
		undo->gap = 0;
		return true;
	}
	undo->stored = row->cells;
	undo->nreceived++;
	if (!undo->request.read.any_order)
		return true;
	number = rc_scanner_stretch(((HtableFetchSource *) undo->source.input)->fetch.scanner);
	if (number != undo->stretch->number)
		turn_to_stretch(undo, number, merged_key(undo, row->cells->key));
	return true;
}

/* Returns the next image that follows a stretch, and precedes the next one; NULL at the end. */
static const HtableImage *
take_image_of_gap(UndoStage *undo)
{
	for (;; undo->gap++)
	{
		Stretch    *next;
		const HtableImage *image;

		if (undo->gap + 1 >= list_length(undo->stretches))
			return take_image(undo, (rc_bytes) {0}, false);
		next = list_nth(undo->stretches, undo->gap + 1);
		image = take_image(undo, next->first, false);
		if (image != NULL)
			return image;
		undo->stretch = next;
		undo->has_batch = false;
	}
}

static inline const rc_row *
next_row_of_snapshot(UndoStage *undo, HtableSourceRow *row)
{
	for (;;)
	{
		const rc_row *current = NULL;
		const HtableImage *image;

		if (undo->stored == NULL && undo->gap < 0 && !fetch_stored_row(undo, row))
			return NULL;
		if (undo->stored != NULL)
		{
			rc_bytes	key = merged_key(undo, undo->stored->key);

			image = take_image(undo, key, true);
			if (image == NULL || rc_bytes_equal(image->key, key))
			{
				current = undo->stored;
				undo->stored = NULL;
				extend_stretch(undo, key);
			}
		}
		else
			image = take_image_of_gap(undo);
		if (likely(image == NULL))
			return current;
		undo->source.desc->counters.images++;
		htable_conflict_with_writers(&undo->images, image);
		if (!load_image(undo, image, current) || (undo->request.wants_current_rows && current == NULL))
			continue;
		if (undo->request.wants_current_rows)
			return current;
		note_use_of_image(undo->source.desc, image);
		return &undo->row;
	}
}

static bool
undo_stage_next(HtableSource *source, HtableSourceRow *row)
{
	UndoStage  *undo = (UndoStage *) source;

	if (undo->is_bypassed)
		return htable_source_next(source->input, row);
	if (undo->request.read.limit > 0 && undo->nreturned == undo->request.read.limit)
		return false;
	row->cells = next_row_of_snapshot(undo, row);
	undo->nreturned += row->cells != NULL;
	return row->cells != NULL;
}

static void
undo_stage_explain(HtableSource *source, HtableExplainSection part, const HtableCounters *counters, ExplainState *es)
{
	if (part == HTABLE_EXPLAIN_REUSE && (counters->images > 0 || es->format != EXPLAIN_FORMAT_TEXT))
		ExplainPropertyUInteger("Merged Images", NULL, counters->images, es);
}

const HtableSourceOps htable_undo_stage = {
	sizeof(UndoStage),.begin = undo_stage_begin,.open = undo_stage_open,.next = undo_stage_next,
	.explain = undo_stage_explain
};

/* ---- reads beside the stage ---- */

void
htable_replace_row_by_image(HtableScanDesc *desc, rc_row *row)
{
	HtableImageSet set = *desc->images;
	const HtableImage *image;
	HtablePartialRow old;

	set.is_locked = true;		/* The scan has locked the range in which it looks for the row. */
	if ((image = htable_first_image(&set, (rc_range) {row->key, row->key, true, true})) == NULL)
		return;
	old = (HtablePartialRow) {image, htable_row_of_image(image, row->key)};
	if (image->is_partial)
		htable_complete_image(&set, &old, row, (HtableColumnList) {0});
	*row = htable_row_without_markers(&old.row);
	/* The caller may have read only a family whose cells are newer than the snapshot. */
	if (image->is_partial && row->ncells == 0)
	{
		old.row = htable_row_of_image(image, row->key);
		htable_fetch_rest_of_images(desc, &set, &(HtableImageNeeds) {0}, list_make1(&old));
		*row = htable_row_without_markers(&old.row);
	}
	desc->counters.images++;
	note_use_of_image(desc, image);
}

rc_bytes
htable_first_key_with_image(const HtableScanDesc *desc, HtableImageKeys keys, const rc_range *ranges, size_t nranges)
{
	HtableImageSet set;

	if (desc->images == NULL)
		return (rc_bytes) {0};
	set = htable_image_set(desc->mapping->relid, desc->mapping->table_name, keys, desc->images->snapshot);
	for (size_t i = 0; i < nranges; i++)
	{
		const HtableImage *image;

		htable_lock_range(&set, ranges[i]);
		if ((image = htable_first_image(&set, ranges[i])) != NULL)
			return image->key;
	}
	return (rc_bytes) {0};
}
