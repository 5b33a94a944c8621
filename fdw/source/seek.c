/*
 * seek.c
 *		The stage that reads the key ranges of a run in pieces: for the order of signed key parts, and for DISTINCT.
 *
 * Among keys with the same leading parts (a head), negative numbers in two's complement follow the others.  So the keys
 * of each head are read in two pieces.  If the ranges do not tell the head, a probe reads some rows for it.  The
 * heads that it reads completely are sorted in memory, so small heads take no reads of their own.
 *
 * DISTINCT needs only the first row of each group of keys that passes the quals.  The stage reads a few rows at a time,
 * and drops the rest of a group as soon as one has passed.  PostgreSQL still removes duplicates, so the stage may give
 * up and return all remaining rows.
 *
 * Every read goes through the stages below, so probes also see the changes of the transaction.
 */
#include "source.h"

#include "miscadmin.h"
#include "utils/memutils.h"

/* Maximum rows of one read for DISTINCT.  The limit doubles with each read in which no row passes the quals. */
#define MAX_BATCH_ROWS	8192

/* Maximum rows that a probe reads; work_mem limits them, too. */
#define MAX_PROBED_ROWS	1000

/* Number of rows that take as long as one more read.  Each read fetches one extra row for each uncommitted change. */
#define ROWS_PER_READ	100

/* An interval of keys that is still to be read, as far as the request's ranges cover it. */
typedef struct Piece
{
	HtableRangeSet *keys;		/* One range, or none. */
	/* Number of signed key parts for which all these keys have the same sign and leading parts. */
	int			level;
} Piece;

typedef struct ProbedRow
{
	HtableBytes sort_key;		/* The key without its salt, and with the sign bits inverted. */
	rc_row		row;
	bool		recheck;
} ProbedRow;

typedef struct SeekStage
{
	HtableSource source;
	HtableRequest request;
	bool		reversed;
	const List *signed_parts;
	int			levels;			/* Number of signed key parts that the stage returns in value order. */
	int			group_parts;	/* Key parts of a DISTINCT group (HTABLE_SEEK_DISTINCT); 0 after giving up. */
	int64		budget;			/* Reads that remain before the stage gives up skipping DISTINCT groups. */

	MemoryContext contexts[2];	/* [0] contains the pieces and the current read; swapped before each read. */
	Piece	   *pieces;			/* Stack of key intervals to read; the top one is read next. */
	int			npieces;

	ProbedRow  *probed;			/* Rows from a probe, in ascending order, to return before any piece. */
	int			nprobed;

	bool		is_open;		/* The input stage is reading the top piece. */
	int64		batch;			/* For DISTINCT: the row limit of a read. */
	/* With DISTINCT, rows of the current read; otherwise rows of the run that count toward its limit. */
	int64		rows_returned;
	HtableBytes last;			/* Key of the row that was returned last, without its salt. */
} SeekStage;

/* ---- pieces ---- */

static Piece *
top_piece(const SeekStage *seek)
{
	Assert(seek->npieces > 0);
	return &seek->pieces[seek->npieces - 1];
}

/* Returns the subset of `keys` that follows `range` in the direction of the scan. */
static HtableRangeSet *
keys_after(const SeekStage *seek, const HtableRangeSet *keys, const HtableRange *range)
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
swap_contexts(SeekStage *seek)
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
open_input(SeekStage *seek, HtableRangeSet *ranges, int64 limit)
{
	HtableRequest request = seek->request;
	List	   *later = NIL;

	for (int i = 0; i < seek->npieces - 1; i++)
		later = lappend(later, seek->pieces[i].keys);
	request.later = htable_ranges_intersect(request.ranges, htable_ranges_union(later));
	request.ranges = ranges;
	request.limit = limit;
	return htable_source_open(seek->source.input, &request);
}

/* ---- the order of signed parts ---- */

/*
 * Returns a copy of the key with the sign bits of its signed parts inverted.  Where a malformed key sorts does not
 * matter, since it is never returned.
 */
static HtableBytes
sort_key_of(const SeekStage *seek, HtableBytes key)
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

/*
 * Reads the first rows of the ranges, and keeps those whose head (first nparts key parts) was read completely.  Returns
 * false if it has read all rows.  Otherwise *key is the last key read, whose head remains to be read.
 */
static bool
probe(SeekStage *seek, HtableRangeSet *ranges, int nparts, HtableBytes *key)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	int64		wanted = seek->request.limit > 0 ? Max(seek->request.limit - seek->rows_returned, 1) : MAX_PROBED_ROWS;
	int			most = seek->group_parts > 0 ? 1 : (int) Min(wanted, MAX_PROBED_ROWS);
	HtableSourceRow row = {0};
	bool		has_more = open_input(seek, ranges, most);
	const HtableRangeSet *head;
	int			n = 0;

	seek->probed = palloc_array(ProbedRow, most);
	while (has_more && (has_more = htable_source_next(seek->source.input, &row)))
	{
		ProbedRow  *probed = &seek->probed[n++];

		htable_row_copy_cells(&probed->row, row.cells);
		probed->row.key = htable_bytes_copy(row.cells->key);
		probed->recheck = row.recheck;
		*key = htable_salt_skip(mapping, probed->row.key);
		probed->sort_key = sort_key_of(seek, *key);
		if (n == most || MemoryContextMemAllocated(CurrentMemoryContext, false) / 1024 > (Size) work_mem)
			break;
	}
	htable_source_each(seek->source.input, close, HTABLE_CLOSE_RUN);
	head = has_more ? htable_pushdown_head(mapping, *key, nparts) : NULL;
	n -= has_more;
	while (head != NULL && n > 0 && htable_ranges_contain(head, htable_salt_skip(mapping, seek->probed[n - 1].row.key)))
		n--;
	qsort(seek->probed, n, sizeof(ProbedRow), htable_bytes_order);
	seek->nprobed = n;
	return has_more;
}

/*
 * Returns the range of the head (first nparts key parts) that all keys of the scan's first range share, or NULL if they
 * may differ.
 */
static HtableRangeSet *
known_head(const SeekStage *seek, const HtableRangeSet *ranges, int nparts)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	HtableRangeSet first = {1, &ranges->ranges[seek->reversed ? ranges->nranges - 1 : 0]};
	HtableRangeSet *head;

	if (nparts == 0)
		return htable_ranges_prefix(mapping->key_prefix);
	head = htable_pushdown_head(mapping, first.ranges->lower, nparts);
	return head != NULL && htable_ranges_same(htable_ranges_intersect(&first, head), &first) ? head : NULL;
}

/*
 * Removes the first head from the top piece, whose ranges are given, and pushes its negative and non-negative keys as
 * two pieces.
 */
static void
split_top_piece(SeekStage *seek, HtableRangeSet *ranges)
{
	static const uint8_t sign_bit[] = {0x80};
	Piece		whole = *top_piece(seek);
	int			nparts = list_nth_int(seek->signed_parts, whole.level);
	/* For a long list of ranges, probes are faster than separate reads for each small head. */
	HtableRangeSet *head = nparts == 0 || seek->group_parts > 0 || ranges->nranges <= 2 ?
		known_head(seek, ranges, nparts) : NULL;
	HtableBytes key = {NULL, 0};
	HtableBytes least_negative;

	/* The stack has at most two pieces of each level, which is what seek_open allocates for. */
	Assert(seek->npieces <= 1 + 2 * whole.level);
	if (head == NULL && !probe(seek, ranges, nparts, &key))
	{
		seek->npieces--;
		return;
	}
	if (head == NULL && (head = htable_pushdown_head(seek->source.desc->mapping, key, nparts)) == NULL)
	{
		/* The key is malformed; the decoder will report or skip it. */
		top_piece(seek)->keys = keys_after(seek, whole.keys, htable_ranges_point(key)->ranges);
		seek->pieces[seek->npieces++] = (Piece) {htable_ranges_point(key), seek->levels};
		return;
	}
	top_piece(seek)->keys = keys_after(seek, whole.keys, head->ranges);
	whole.keys = htable_ranges_intersect(whole.keys, head);
	least_negative = htable_bytes_join(head->ranges->lower, (HtableBytes) {sign_bit, sizeof(sign_bit)});
	for (int is_first = 0; is_first < 2; is_first++)
	{
		HtableRangeSet *half = htable_ranges_compare(is_first != seek->reversed ? HTABLE_GE : HTABLE_LT,
													 least_negative);

		seek->pieces[seek->npieces++] = (Piece) {htable_ranges_intersect(whole.keys, half), whole.level + 1};
	}
}

/* ---- DISTINCT ---- */

static void
give_up_distinct(SeekStage *seek)
{
	seek->group_parts = 0;
	seek->levels = intVal(list_nth(htable_plan_item(seek->source.desc, HTABLE_PRIVATE_SEEK), HTABLE_SEEK_PROMISED));
}

/*
 * Ends the current read, and drops the keys up to its last row.  If that row has passed the quals, drops its whole
 * DISTINCT group.
 */
static void
end_batch(SeekStage *seek, bool has_passed)
{
	MemoryContext caller = MemoryContextSwitchTo(seek->contexts[0]);
	HtableBytes last = htable_bytes_copy(seek->last);
	const HtableRangeSet *group = has_passed ?
		htable_pushdown_head(seek->source.desc->mapping, last, seek->group_parts) : NULL;

	htable_source_each(seek->source.input, close, HTABLE_CLOSE_RUN);
	seek->is_open = false;
	top_piece(seek)->keys = keys_after(seek, top_piece(seek)->keys, htable_ranges_point(last)->ranges);
	for (int i = 0; group != NULL && i < seek->npieces; i++)
	{
		if (htable_ranges_intersect(seek->pieces[i].keys, group)->nranges > 0)
			seek->pieces[i].keys = keys_after(seek, seek->pieces[i].keys, group->ranges);
	}
	/* Groups tend to be alike, so the next group starts with half the limit of this group's last read. */
	seek->batch = has_passed ? Max(seek->batch / 2, 1) : Min(seek->batch * 2, MAX_BATCH_ROWS);
	MemoryContextSwitchTo(caller);
}

/* ---- the stage ---- */

/* Opens the input for the next piece.  Returns false if none is left, or if probed rows come first. */
static bool
open_piece(SeekStage *seek)
{
	MemoryContext caller = CurrentMemoryContext;

	while (!seek->is_open && seek->nprobed == 0 && seek->npieces > 0)
	{
		HtableRangeSet *ranges;

		CHECK_FOR_INTERRUPTS();
		swap_contexts(seek);
		ranges = htable_ranges_keys(htable_ranges_intersect(seek->request.ranges, top_piece(seek)->keys));
		if (ranges->nranges > 0 && seek->group_parts > 0 && seek->budget-- <= 0)
			give_up_distinct(seek);
		if (ranges->nranges > 0 && top_piece(seek)->level < seek->levels)
		{
			split_top_piece(seek, ranges);
			continue;
		}
		if (seek->group_parts > 0)
			seek->rows_returned = 0;
		seek->is_open = ranges->nranges > 0 &&
			open_input(seek, ranges, seek->group_parts > 0 ? seek->batch :
					   seek->request.limit > 0 ? Max(seek->request.limit - seek->rows_returned, 1) : 0);
		seek->npieces -= !seek->is_open;
	}
	MemoryContextSwitchTo(caller);
	return seek->is_open;
}

static bool
seek_open(HtableSource *source, HtableRequest *request)
{
	SeekStage  *seek = (SeekStage *) source;
	const HtableScanDesc *desc = source->desc;
	const List *planned = htable_plan_item(desc, HTABLE_PRIVATE_SEEK);

	if (request->is_empty)
		return false;
	*seek = (SeekStage) {
		*source, *request, htable_plan_flag(desc, HTABLE_PRIVATE_REVERSED),
		list_nth(planned, HTABLE_SEEK_SIGNED),.batch = 1
	};
	seek->levels = list_length(seek->signed_parts);
	seek->group_parts = htable_plan_distinct_parts(desc);
	seek->budget = intVal(list_nth(planned, HTABLE_SEEK_BUDGET));
	if (desc->pending != NULL)
		seek->budget /= 1 + htable_pending_count(desc->pending) / ROWS_PER_READ;
	for (int i = 0; i < 2; i++)
		seek->contexts[i] = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw piece of a scan",
												  ALLOCSET_DEFAULT_SIZES);
	seek->pieces = palloc_array(Piece, 1 + 2 * seek->levels);
	seek->pieces[seek->npieces++] = (Piece) {htable_ranges_all(), 0};
	return true;
}

static bool
next_probed(SeekStage *seek, HtableSourceRow *row)
{
	const ProbedRow *probed;

	if (seek->nprobed == 0)
		return false;
	seek->nprobed--;
	probed = seek->reversed ? &seek->probed[seek->nprobed] : seek->probed++;
	row->cells = &probed->row;
	row->recheck = probed->recheck;
	seek->rows_returned += !row->recheck;
	return true;
}

static bool
seek_next(HtableSource *source, HtableSourceRow *row)
{
	SeekStage  *seek = (SeekStage *) source;

	if (seek->is_open && seek->group_parts > 0 && (row->has_passed || seek->rows_returned == seek->batch))
		end_batch(seek, row->has_passed);
	row->has_passed = false;
	while (seek->is_open || open_piece(seek))
	{
		if (htable_source_next(source->input, row))
		{
			seek->last = htable_salt_skip(source->desc->mapping, row->cells->key);
			seek->rows_returned += seek->group_parts > 0 || !row->recheck;
			return true;
		}
		if (row->awaited != NULL)
			break;
		htable_source_each(source->input, close, HTABLE_CLOSE_RUN);
		seek->is_open = false;
		seek->npieces--;
	}
	return next_probed(seek, row);
}

const HtableSourceOps htable_seek_stage = {sizeof(SeekStage),.open = seek_open,.next = seek_next};
