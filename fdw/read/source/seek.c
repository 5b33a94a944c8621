/*
 * seek.c
 *		The stage that reads the key ranges of a run in pieces: for the order of signed key parts, and for the first
 *		rows of each group.
 *
 * Among keys with the same leading parts (a head), negative numbers in two's complement follow the others.  So the keys
 * of each head are read in two pieces.  If the ranges do not tell the head, a probe reads some rows for it.  The
 * heads that it reads completely are sorted in memory, so small heads take no reads of their own.
 *
 * DISTINCT, min, max and ranks need only the first rows of each group of keys that pass the quals.  The stage reads a
 * few rows at a time, and drops the rest of a group as soon as enough have passed.  PostgreSQL still discards the rows
 * that it does not need, so the stage may give up and return all remaining rows.  For both ends of the groups it makes
 * two passes, which may return a row twice.
 *
 * A step backward is costly, so a reversed pass also gives up when it has rejected too many rows.  A server's filter
 * would hide those.  Small rows are therefore tested here.  Others keep their filter, and are read in slices whose
 * keys have been counted.
 *
 * Every other read goes through the stages below, so probes also see the changes of the transaction.
 */
#include "source.h"

#include "miscadmin.h"
#include "utils/memutils.h"

/* Maximum rows of one read for DISTINCT.  The limit doubles with each read in which no row passes the quals. */
#define MAX_ROWS_PER_DISTINCT_READ	8192

/* Maximum number of rows that are read ahead and sorted in memory to find a key prefix; work_mem limits them, too. */
#define MAX_READ_AHEAD_ROWS	1000

/* Groups are too small for seeking if the rows that cost as much as one seek belong to this many. */
#define MIN_SMALL_GROUPS	3

/* Share of the rows that a reversed pass may reject.  That costs about a quarter of a filtered forward scan. */
#define MAX_SHARE_OF_REJECTED_ROWS	0.005

/* Steps backward that cost as much as one more read.  Each needed row also allows this many rejections. */
#define SPARE_ROWS	(HTABLE_READ_COST_IN_ROWS / HTABLE_REVERSE_STEP_ROWS)

/* How a reversed pass over groups learns of the rows that HBase or the client would omit. */
typedef enum RejectionCounting
{
	NOTHING_IS_HIDDEN,
	TEST_ROWS_HERE,
	READ_IN_SLICES
} RejectionCounting;

/* An interval of keys that is still to be read, as far as the request's ranges cover it. */
typedef struct UnreadKeyInterval
{
	HtableRangeSet *keys;		/* One range, or none. */
	/* Number of signed key parts in which all keys of this interval agree in sign and in the preceding parts. */
	int			level;
} UnreadKeyInterval;

typedef struct ReadAheadRow
{
	HtableBytes sort_key;		/* The key without its salt, and with the sign bits inverted. */
	rc_row		row;
	bool		recheck;
} ReadAheadRow;

/* The group of the row that was returned last. */
typedef struct CurrentGroup
{
	MemoryContext context;
	const HtableRangeSet *keys; /* NULL before the first row, and after a malformed key. */
	int64		passed;			/* Number of its rows that have passed the quals. */
	const HtableRangeSet *ties; /* Once enough rows have passed: the keys that tie with the last of them. */
} CurrentGroup;

typedef struct SeekStage
{
	HtableSource source;
	HtableRequest request;
	bool		reversed;
	const List *signed_parts;
	int			nsigned_parts;			/* Number of signed key parts that the stage returns in value order. */
	int			group_parts;	/* Leading key parts that form a DISTINCT group; 0 if groups are no longer skipped. */
	int64		reads_left_to_skip;			/* Reads that remain before the stage gives up skipping DISTINCT groups. */
	int64		trial_seeks_left;	/* Seeks that remain before the size of groups is tested; negative afterwards. */
	int64		needed;			/* Number of rows that are needed of each group; 0 for all. */
	bool		with_ties;
	CurrentGroup group;
	HtableRangeSet *second_pass;	/* Keys that remain to be read in the other direction, or NULL. */

	RejectionCounting counting;
	int64		rejections_left;	/* Rows that may still fail the quals before the stage gives up skipping groups. */
	int64		rejected;		/* Rows that have failed since a group was last completed. */
	double		usual_rejected; /* Moving average of that number. */
	rc_read		acceptance;		/* For TEST_ROWS_HERE; only `accept` and its context are used. */
	HtableBytes slice_end;		/* For READ_IN_SLICES: the last key of the current read; empty if it has no bound. */

	/* Two contexts, swapped before each read; [0] has the key intervals and the current read. */
	MemoryContext contexts[2];
	UnreadKeyInterval *pieces;			/* Stack of key intervals to read; the top one is read next. */
	int			npieces;

	/* Rows that were read ahead and sorted in memory, to return before any further read. */
	ReadAheadRow *read_ahead_rows;
	int			nread_ahead_rows;

	bool		is_open;		/* The input stage is reading the key interval on top of `pieces`. */
	int64		batch;			/* For DISTINCT: the row limit of a read. */
	/* Rows returned: with DISTINCT, from the current read; otherwise from the whole scan, to compare with its limit. */
	int64		rows_returned;
	HtableBytes last;			/* Key of the row that was returned last, without its salt. */
	bool		has_uncounted_row;	/* That row has yet to be counted for its group. */
} SeekStage;

/* ---- pieces ---- */

static UnreadKeyInterval *
top_key_interval(const SeekStage *seek)
{
	Assert(seek->npieces > 0);
	return &seek->pieces[seek->npieces - 1];
}

/* Returns the subset of `keys` that follows `range` in the direction of the scan. */
static HtableRangeSet *
keys_after_range(const SeekStage *seek, const HtableRangeSet *keys, const HtableRange *range)
{
	if (seek->reversed)
		return htable_ranges_intersect(keys, htable_ranges_compare(range->lower_inclusive ? HTABLE_LT : HTABLE_LE,
																   range->lower));
	if (!range->has_upper)
		return htable_ranges_none();
	return htable_ranges_intersect(keys,
								   htable_ranges_compare(range->upper_inclusive ? HTABLE_GT : HTABLE_GE, range->upper));
}

/* Frees all memory of earlier reads, and switches to the context for the next. */
static void
swap_read_memory_contexts(SeekStage *seek)
{
	MemoryContext old = seek->contexts[0];

	seek->contexts[0] = seek->contexts[1];
	seek->contexts[1] = old;
	MemoryContextSwitchTo(seek->contexts[0]);
	for (int i = 0; i < seek->npieces; i++)
	{
		HtableRangeSet *keys = htable_ranges_intersect(seek->pieces[i].keys, htable_ranges_all());

		if (keys->nranges > 0)
			keys->ranges->lower = htable_bytes_copy(keys->ranges->lower);
		if (keys->nranges > 0 && keys->ranges->has_upper)
			keys->ranges->upper = htable_bytes_copy(keys->ranges->upper);
		seek->pieces[i].keys = keys;
	}
	MemoryContextReset(old);
}

static bool
open_input_for_ranges(SeekStage *seek, HtableRangeSet *ranges, int64 limit)
{
	HtableRequest request = seek->request;
	List	   *later = seek->second_pass != NULL ? list_make1(seek->second_pass) : NIL;
	/* A forward pass or a slice leaves keys of the top interval for later reads, too. */
	bool		top_remains = request.is_forward || seek->slice_end.len > 0;
	int			nlater = top_remains ? seek->npieces : seek->npieces - 1;

	for (int i = 0; i < nlater; i++)
		later = lappend(later, seek->pieces[i].keys);
	request.later = htable_ranges_intersect(request.ranges, htable_ranges_union(later));
	request.ranges = ranges;
	request.limit = limit;
	if (seek->counting == TEST_ROWS_HERE)
	{
		request.shows_all_rows = true;
		request.conds = request.sent_conds = NIL;
		request.test = NULL;
		/* The scan node tests the times of rows in any case. */
		request.by_time = false;
	}
	return htable_source_open(seek->source.input, &request);
}

/* Returns the part of the ranges that the next read covers. */
static HtableRangeSet *
next_slice(SeekStage *seek, HtableRangeSet *ranges, int64 rows)
{
	rc_read		settings = {.charge = htable_budget(),.scan_concurrency = 1};

	seek->slice_end.len = 0;
	if (seek->counting == READ_IN_SLICES && ranges->nranges > 0)
		seek->slice_end = htable_find_nth_key(seek->source.desc, ranges,
											  (rc_read) {.reversed = true,.limit = rows}, &settings);
	if (seek->slice_end.len == 0)
		return ranges;
	return htable_ranges_intersect(ranges, htable_ranges_compare(HTABLE_GE, seek->slice_end));
}

/* Returns how many rows the scan's LIMIT still needs, but at least one; 0 if there is no LIMIT. */
static int64
rows_left_of_limit(const SeekStage *seek)
{
	if (seek->request.limit <= 0)
		return 0;
	return Max(seek->request.limit - seek->rows_returned, 1);
}

/* Drops the keys of a read that has come to its end. */
static void
drop_exhausted_keys(SeekStage *seek)
{
	MemoryContext caller;

	if (seek->slice_end.len == 0)
	{
		seek->npieces--;
		return;
	}
	caller = MemoryContextSwitchTo(seek->contexts[0]);
	top_key_interval(seek)->keys = keys_after_range(seek, top_key_interval(seek)->keys,
													htable_ranges_point(seek->slice_end)->ranges);
	MemoryContextSwitchTo(caller);
	seek->rejected += seek->batch;
	/* The keys of a slice are passed twice. */
	seek->rejections_left -= 2 * seek->batch;
	seek->batch = Max(Min(2 * seek->batch + SPARE_ROWS, seek->rejections_left / 2), seek->needed + seek->with_ties);
}

/* ---- the order of signed parts ---- */

/*
 * Returns a copy of the key with the sign bits of its signed parts inverted.  Where a malformed key sorts does not
 * matter, since it is never returned.
 */
static HtableBytes
key_with_sign_bits_flipped(const SeekStage *seek, HtableBytes key)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	HtableBytes copy = htable_bytes_copy(key);
	HtableBytes rest = {copy.data + mapping->key_prefix.len, copy.len - mapping->key_prefix.len};
	HtableBytes value;
	HtableBadValue bad;

	for (int i = 0; i < mapping->nkeys && htable_keypart_take(&mapping->keys[i], &rest, &value, &bad); i++)
	{
		if (value.len > 0 && list_member_int(seek->signed_parts, i))
			((uint8_t *) value.data)[0] ^= 0x80;
	}
	return copy;
}

static int
count_rows_to_read_ahead(const SeekStage *seek)
{
	if (seek->group_parts > 0)
		return 1;
	if (seek->request.limit > 0)
		return (int) Min(rows_left_of_limit(seek), MAX_READ_AHEAD_ROWS);
	return MAX_READ_AHEAD_ROWS;
}

/*
 * Reads the first rows of the ranges, and buffers those whose key prefix (first nparts key parts) was read completely.
 * Returns false if it has read all rows. Otherwise *key is the last key read, whose prefix remains to be read.
 */
static bool
buffer_complete_key_prefixes(SeekStage *seek, HtableRangeSet *ranges, int nparts, HtableBytes *key)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	int			most = count_rows_to_read_ahead(seek);
	HtableSourceRow row = {0};
	bool		has_more = open_input_for_ranges(seek, ranges, most);
	const HtableRangeSet *head;
	int			n = 0;

	seek->read_ahead_rows = palloc_array(ReadAheadRow, most);
	while (has_more && (has_more = htable_source_next(seek->source.input, &row)))
	{
		ReadAheadRow *buffered = &seek->read_ahead_rows[n++];

		htable_row_copy_cells(&buffered->row, row.cells);
		buffered->row.key = htable_bytes_copy(row.cells->key);
		buffered->recheck = row.recheck;
		*key = htable_salt_skip(mapping, buffered->row.key);
		buffered->sort_key = key_with_sign_bits_flipped(seek, *key);
		if (n == most || MemoryContextMemAllocated(CurrentMemoryContext, false) / 1024 > (Size) work_mem)
			break;
	}
	htable_source_each(seek->source.input, close, HTABLE_CLOSE_RUN);
	head = has_more ? htable_pushdown_head(mapping, *key, nparts) : NULL;
	n -= has_more;
	while (head != NULL && n > 0 &&
		   htable_ranges_contain(head, htable_salt_skip(mapping, seek->read_ahead_rows[n - 1].row.key)))
		n--;
	qsort(seek->read_ahead_rows, n, sizeof(ReadAheadRow), htable_bytes_order);
	seek->nread_ahead_rows = n;
	return has_more;
}

/*
 * If all keys of the scan's first range agree in their first nparts key parts, returns the range of all keys with that
 * prefix; otherwise NULL.
 */
static HtableRangeSet *
common_key_prefix_range(const SeekStage *seek, const HtableRangeSet *ranges, int nparts)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	HtableRangeSet first = {1, &ranges->ranges[seek->reversed ? ranges->nranges - 1 : 0]};
	HtableRangeSet *head;

	if (nparts == 0)
		return htable_ranges_prefix(mapping->key_prefix);
	head = htable_pushdown_head(mapping, first.ranges->lower, nparts);
	if (head == NULL || !htable_ranges_same(htable_ranges_intersect(&first, head), &first))
		return NULL;
	return head;
}

/*
 * Takes the keys with the first key prefix out of the interval on top of the stack, whose ranges are given. Pushes them
 * as two intervals: those in which the next key part is negative, and the others.
 */
static void
split_top_interval_by_sign(SeekStage *seek, HtableRangeSet *ranges)
{
	static const uint8_t sign_bit[] = {0x80};
	UnreadKeyInterval whole = *top_key_interval(seek);
	int			nparts = list_nth_int(seek->signed_parts, whole.level);
	HtableRangeSet *head = NULL;
	HtableBytes key = {NULL, 0};
	HtableBytes least_negative;

	/* The stack has at most two key intervals for each signed key part, which is what seek_stage_open allocates. */
	Assert(seek->npieces <= 1 + 2 * whole.level);
	/*
	 * For a long list of ranges, reading rows ahead and sorting them is faster than separate reads for each key prefix.
	 */
	if (nparts == 0 || seek->group_parts > 0 || ranges->nranges <= 2)
		head = common_key_prefix_range(seek, ranges, nparts);
	if (head == NULL && !buffer_complete_key_prefixes(seek, next_slice(seek, ranges, seek->batch), nparts, &key))
	{
		drop_exhausted_keys(seek);
		return;
	}
	if (head == NULL && (head = htable_pushdown_head(seek->source.desc->mapping, key, nparts)) == NULL)
	{
		/* The key is malformed; the decoder will report or skip it. */
		top_key_interval(seek)->keys = keys_after_range(seek, whole.keys, htable_ranges_point(key)->ranges);
		seek->pieces[seek->npieces++] = (UnreadKeyInterval) {htable_ranges_point(key), seek->nsigned_parts};
		return;
	}
	top_key_interval(seek)->keys = keys_after_range(seek, whole.keys, head->ranges);
	whole.keys = htable_ranges_intersect(whole.keys, head);
	least_negative = htable_bytes_join(head->ranges->lower, (HtableBytes) {sign_bit, sizeof(sign_bit)});
	for (int is_first = 0; is_first < 2; is_first++)
	{
		HtableRangeSet *half = htable_ranges_compare(is_first != seek->reversed ? HTABLE_GE : HTABLE_LT,
													 least_negative);

		seek->pieces[seek->npieces++] = (UnreadKeyInterval) {
			htable_ranges_intersect(whole.keys, half), whole.level + 1
		};
	}
}

/* ---- the first rows of each group ---- */

/* Returns false if the next key interval is one half of a single group. */
static bool
may_span_groups(const SeekStage *seek)
{
	int			level = top_key_interval(seek)->level;

	return level == 0 || list_nth_int(seek->signed_parts, level - 1) < seek->group_parts;
}

/* Tests the size of the first groups in the ranges. */
static bool
groups_are_small(SeekStage *seek, HtableRangeSet *ranges)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	int64		left = HTABLE_READ_COST_IN_ROWS * Max(mapping->options->salt_buckets, 1) +
		MIN_SMALL_GROUPS * (seek->needed - 1);
	bool		is_open = open_input_for_ranges(seek, next_slice(seek, ranges, left), left);
	const HtableRangeSet *group = NULL;
	HtableSourceRow row = {0};
	int			ngroups = 0;

	while (is_open && left-- > 0 && ngroups < MIN_SMALL_GROUPS && htable_source_next(seek->source.input, &row))
	{
		HtableBytes key = htable_salt_skip(mapping, row.cells->key);

		if (group != NULL && htable_ranges_contain(group, key))
			continue;
		group = htable_pushdown_head(mapping, htable_bytes_copy(key), seek->group_parts);
		ngroups++;
	}
	htable_source_each(seek->source.input, close, HTABLE_CLOSE_RUN);
	return ngroups == MIN_SMALL_GROUPS;
}

static void
stop_skipping_distinct_groups(SeekStage *seek)
{
	const HtablePlannedSeek *planned = seek->source.desc->plan.seek;

	seek->group_parts = 0;
	seek->counting = NOTHING_IS_HIDDEN;
	seek->nsigned_parts = planned->promised_parts;
	seek->request.is_forward |= seek->reversed && !planned->is_ordered;
	/* All remaining rows are returned now, so only the groups before them need the second pass. */
	if (seek->second_pass != NULL && seek->pieces[0].keys->nranges > 0)
	{
		MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(seek->pieces));

		seek->second_pass = htable_ranges_compare(HTABLE_LT, htable_bytes_copy(seek->pieces[0].keys->ranges->lower));
		MemoryContextSwitchTo(caller);
	}
}

/* Counts the row that was returned last.  Returns true if no further row of its group is needed. */
static bool
completes_group(SeekStage *seek, bool has_passed)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	CurrentGroup *group = &seek->group;
	MemoryContext caller = MemoryContextSwitchTo(group->context);

	if (group->keys == NULL || !htable_ranges_contain(group->keys, seek->last))
	{
		/* A group with too few rows takes no seek, but it brings the test for small groups nearer. */
		seek->trial_seeks_left -= group->passed > 0 && seek->rows_returned > 1 && seek->trial_seeks_left > 0;
		MemoryContextReset(group->context);
		*group = (CurrentGroup) {group->context};
		if (has_passed)
			group->keys = htable_pushdown_head(mapping, htable_bytes_copy(seek->last), seek->group_parts);
	}
	if (group->keys != NULL && has_passed && ++group->passed == seek->needed && seek->with_ties)
		group->ties = htable_pushdown_head(mapping, htable_bytes_copy(seek->last), seek->group_parts + 1);
	MemoryContextSwitchTo(caller);
	if (seek->with_ties)
		return group->ties != NULL && !htable_ranges_contain(group->ties, seek->last);
	return group->passed >= seek->needed;
}

/* Groups tend to be alike, so the first read of a group depends on the earlier groups. */
static int64
rows_of_next_read(SeekStage *seek, bool ends_group)
{
	if (!seek->reversed)
		return ends_group ? seek->batch / 2 : Min(seek->batch * 2, MAX_ROWS_PER_DISTINCT_READ);
	if (!ends_group)
		return Min(Min(Max(seek->batch * 2, SPARE_ROWS), seek->rejections_left), MAX_ROWS_PER_DISTINCT_READ);
	seek->usual_rejected = (2 * seek->usual_rejected + seek->rejected) / 3;
	seek->rejected = 0;
	return seek->needed + seek->with_ties + (int64) (seek->usual_rejected + 0.5);
}

/* Ends the current read, and drops the keys up to its last row, or to the end of that row's group. */
static void
close_input_and_advance_key_range(SeekStage *seek, bool ends_group)
{
	MemoryContext caller = MemoryContextSwitchTo(seek->contexts[0]);
	HtableBytes last = htable_bytes_copy(seek->last);

	htable_source_each(seek->source.input, close, HTABLE_CLOSE_RUN);
	seek->is_open = false;
	top_key_interval(seek)->keys = keys_after_range(seek, top_key_interval(seek)->keys,
													htable_ranges_point(last)->ranges);
	if (ends_group)
	{
		for (int i = 0; i < seek->npieces; i++)
		{
			if (htable_ranges_intersect(seek->pieces[i].keys, seek->group.keys)->nranges > 0)
				seek->pieces[i].keys = keys_after_range(seek, seek->pieces[i].keys, seek->group.keys->ranges);
		}
	}
	/* Max evaluates an argument twice, and this call updates the average of rejected rows. */
	seek->batch = rows_of_next_read(seek, ends_group);
	seek->batch = Max(seek->batch, seek->needed + seek->with_ties);
	MemoryContextSwitchTo(caller);
}

/* ---- the stage ---- */

static RejectionCounting
way_to_count_rejections(const SeekStage *seek)
{
	const HtableScanDesc *desc = seek->source.desc;

	if (seek->request.test == NULL && seek->request.time_from <= 0 && desc->mapping->row_ttl == 0 &&
		desc->plan.marker_rule != HTABLE_MARKER_CLAUSE)
		return NOTHING_IS_HIDDEN;
	if (desc->mapping->options->shape == HTABLE_SHAPE_ROW && desc->plan.row_bytes < HTABLE_MIN_BYTES_OF_LARGE_VALUES)
		return TEST_ROWS_HERE;
	return READ_IN_SLICES;
}

/* Rejections count only if the stage can turn to a forward scan, and if the statement's budget allows it. */
static void
begin_counting_rejections(SeekStage *seek, const HtablePlannedSeek *planned)
{
	int			rows = planned->rows;
	HtableCharge charge = htable_budget();
	bool		may_turn_forward = seek->reversed && seek->group_parts > 0 && !planned->is_ordered;

	if (may_turn_forward && (charge == NULL || rows <= charge(0)))
	{
		seek->counting = way_to_count_rejections(seek);
		seek->rejections_left = MAX_SHARE_OF_REJECTED_ROWS * rows + HTABLE_READ_COST_IN_ROWS;
	}
	else
	{
		seek->counting = NOTHING_IS_HIDDEN;
		seek->rejections_left = PG_INT64_MAX / 2;
	}
	seek->rejected = 0;
}

/* Begins a pass over these keys.  If a second pass remains, this one runs forward, against the plan's direction. */
static void
begin_pass(SeekStage *seek, HtableRangeSet *keys, HtableRangeSet *second_pass)
{
	const HtableScanDesc *desc = seek->source.desc;
	const HtablePlannedSeek *planned = desc->plan.seek;

	seek->second_pass = second_pass;
	seek->request.is_forward = second_pass != NULL;
	seek->reversed = desc->plan.reversed && second_pass == NULL;
	seek->nsigned_parts = list_length(seek->signed_parts);
	seek->group_parts = planned->distinct_parts;
	seek->group.keys = NULL;
	seek->batch = seek->needed + seek->with_ties;
	seek->reads_left_to_skip = seek->needed > 0 ? planned->max_reads : 0;
	seek->trial_seeks_left = planned->trial_seeks;
	begin_counting_rejections(seek, planned);
	/* Each read also fetches one extra row for each uncommitted change. */
	if (desc->pending != NULL)
		seek->reads_left_to_skip /= 1 + htable_count_changed_rows(desc->pending) / HTABLE_READ_COST_IN_ROWS;
	seek->pieces[seek->npieces++] = (UnreadKeyInterval) {keys, 0};
}

/* Counts one more read of these ranges for DISTINCT.  Returns false if skipping groups has ceased to pay. */
static bool
count_read_of_groups(SeekStage *seek, HtableRangeSet *ranges)
{
	if (seek->reads_left_to_skip-- <= 0 || seek->rejections_left <= 0)
		return false;
	if (may_span_groups(seek) && seek->trial_seeks_left-- == 0)
		return !groups_are_small(seek, ranges);
	return true;
}

/*
 * Opens the input stage for the next key interval. Returns false if none is left, or if rows that were read ahead must
 * be returned first.
 */
static bool
open_next_key_interval(SeekStage *seek)
{
	MemoryContext caller = CurrentMemoryContext;

	while (!seek->is_open && seek->nread_ahead_rows == 0 && (seek->npieces > 0 || seek->second_pass != NULL))
	{
		HtableRangeSet *ranges;
		int64		limit;

		if (seek->npieces == 0)
			begin_pass(seek, seek->second_pass, NULL);
		CHECK_FOR_INTERRUPTS();
		swap_read_memory_contexts(seek);
		ranges = htable_ranges_keys(htable_ranges_intersect(seek->request.ranges, top_key_interval(seek)->keys));
		if (ranges->nranges > 0 && seek->group_parts > 0 && !count_read_of_groups(seek, ranges))
			stop_skipping_distinct_groups(seek);
		if (ranges->nranges > 0 && top_key_interval(seek)->level < seek->nsigned_parts)
		{
			split_top_interval_by_sign(seek, ranges);
			continue;
		}
		if (seek->group_parts > 0)
			seek->rows_returned = 0;
		ranges = next_slice(seek, ranges, seek->batch);
		limit = seek->group_parts > 0 ? seek->batch : rows_left_of_limit(seek);
		seek->is_open = ranges->nranges > 0 && open_input_for_ranges(seek, ranges, limit);
		if (!seek->is_open)
			drop_exhausted_keys(seek);
	}
	MemoryContextSwitchTo(caller);
	return seek->is_open;
}

static bool
seek_stage_open(HtableSource *source, HtableRequest *request)
{
	SeekStage  *seek = (SeekStage *) source;
	const HtableScanDesc *desc = source->desc;
	const HtablePlannedSeek *planned = desc->plan.seek;
	int64		needed = 1;

	if (planned->group_limit != NULL)
		needed = htable_evaluate_limit_plus_offset(planned->group_limit, &request->values);
	if (request->is_empty || needed < 0)
		return false;
	if (needed > planned->max_group_limit)
		needed = 0;
	*seek = (SeekStage) {
		*source, *request,.signed_parts = planned->signed_parts,.needed = needed,
		.with_ties = planned->with_ties,.acceptance.time_to = request->as_of.time_to
	};
	htable_columnset_accept(&seek->acceptance, desc->mapping, request->test);
	seek->group.context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw group", ALLOCSET_SMALL_SIZES);
	for (int i = 0; i < 2; i++)
		seek->contexts[i] = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw piece of a scan",
												  ALLOCSET_DEFAULT_SIZES);
	seek->pieces = palloc_array(UnreadKeyInterval, 1 + 2 * list_length(seek->signed_parts));
	begin_pass(seek, htable_ranges_all(), planned->both_ends ? htable_ranges_all() : NULL);
	return true;
}

static bool
next_read_ahead_row(SeekStage *seek, HtableSourceRow *row)
{
	const ReadAheadRow *next;

	if (seek->nread_ahead_rows == 0)
		return false;
	seek->nread_ahead_rows--;
	if (seek->reversed)
		next = &seek->read_ahead_rows[seek->nread_ahead_rows];
	else
		next = seek->read_ahead_rows++;
	row->cells = &next->row;
	row->recheck = next->recheck;
	seek->rows_returned += !row->recheck;
	return true;
}

static bool
next_untested_row(HtableSource *source, HtableSourceRow *row)
{
	SeekStage  *seek = (SeekStage *) source;

	if (seek->has_uncounted_row)
	{
		bool		ends_group = completes_group(seek, row->has_passed);

		seek->rejected += !row->has_passed;
		seek->rejections_left += row->has_passed ? SPARE_ROWS : -1;
		if (ends_group || seek->rows_returned == seek->batch)
			close_input_and_advance_key_range(seek, ends_group);
	}
	row->has_passed = seek->has_uncounted_row = false;
	while (seek->is_open || open_next_key_interval(seek))
	{
		if (htable_source_next(source->input, row))
		{
			seek->last = htable_salt_skip(source->desc->mapping, row->cells->key);
			seek->rows_returned += seek->group_parts > 0 || !row->recheck;
			seek->has_uncounted_row = seek->group_parts > 0;
			return true;
		}
		if (row->awaited != NULL)
			break;
		htable_source_each(source->input, close, HTABLE_CLOSE_RUN);
		seek->is_open = false;
		drop_exhausted_keys(seek);
	}
	return next_read_ahead_row(seek, row);
}

static bool
seek_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	SeekStage  *seek = (SeekStage *) source;

	while (next_untested_row(source, row))
	{
		if (seek->counting != TEST_ROWS_HERE || row->recheck || seek->acceptance.accept == NULL ||
			seek->acceptance.accept(seek->acceptance.accept_ctx, row->cells))
			return true;
	}
	return false;
}

const HtableSourceOps htable_seek_stage = {sizeof(SeekStage),.open = seek_stage_open,.next = seek_stage_next_row};
