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

/* While no row of a group passes, each read takes twice as many rows, up to this number. */
#define MOST_BATCH		8192

/* A probe reads at most so many rows, and no more than fit into work_mem. */
#define MOST_PROBED		1000

/* The input asks HBase for one more row for each uncommitted change.  So many rows take as long as a read. */
#define ROWS_PER_READ	100

/* An interval of keys that is still to be read, as far as the request's ranges cover it. */
typedef struct Piece
{
	HtableRangeSet *keys;		/* One range, or none. */
	int			level;			/* Number of signed parts whose head and sign are the same in all these keys. */
} Piece;

typedef struct ProbedRow
{
	HtableBytes sort_key;		/* The key without its salt, and with the sign bits inverted. */
	rc_row		row;
	bool		recheck;
} ProbedRow;

typedef struct Seek
{
	HtableSource source;
	HtableRequest request;
	bool		reversed;
	const List *signed_parts;
	int			levels;			/* Number of signed parts that are put in order. */
	int			group_parts;	/* HTABLE_SEEK_DISTINCT; 0 after the stage has given up. */
	int64		budget;			/* Remaining reads. */

	MemoryContext contexts[2];	/* The first has the pieces and the current read.  They swap before each read. */
	Piece	   *pieces;			/* A stack, whose top is read next. */
	int			npieces;

	ProbedRow  *probed;			/* Rows that come before all pieces, in ascending order. */
	int			nprobed;

	bool		is_open;		/* The input reads the top piece. */
	int64		batch;			/* For DISTINCT: the limit of a read. */
	int64		given;			/* Rows of this read for DISTINCT; otherwise rows of the run that count for its limit. */
	HtableBytes last;			/* Key of the row that was returned last, without its salt. */
} Seek;

/* ---- pieces ---- */

static Piece *
top(const Seek *seek)
{
	return &seek->pieces[seek->npieces - 1];
}

/* Returns those of the keys that follow a range in the direction of the scan. */
static HtableRangeSet *
beyond(const Seek *seek, const HtableRangeSet *keys, const HtableRange *range)
{
	if (seek->reversed)
		return htable_ranges_intersect(keys, htable_ranges_compare(range->lower_inclusive ? HTABLE_LT : HTABLE_LE, range->lower));
	if (!range->has_upper)
		return htable_ranges_none();
	return htable_ranges_intersect(keys, htable_ranges_compare(range->upper_inclusive ? HTABLE_GT : HTABLE_GE, range->upper));
}

/* Frees all memory of earlier reads, and switches to the context for the next. */
static void
renew_memory(Seek *seek)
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
open_input(Seek *seek, HtableRangeSet *ranges, int64 limit)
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

/* The place of a bad key does not matter, since it is never returned. */
static HtableBytes
sort_key_of(const Seek *seek, HtableBytes key)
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
 * Reads the first rows of the ranges, and keeps those of complete heads.  Returns false if it has read all rows.
 * Otherwise *key is the last key, whose head is still to be read.
 */
static bool
probe(Seek *seek, HtableRangeSet *ranges, int nparts, HtableBytes *key)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	int64		wanted = seek->request.limit > 0 ? Max(seek->request.limit - seek->given, 1) : MOST_PROBED;
	int			most = seek->group_parts > 0 ? 1 : (int) Min(wanted, MOST_PROBED);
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

/* Returns the head of all keys in the range that is read first, or NULL if they may have several. */
static HtableRangeSet *
known_head(const Seek *seek, const HtableRangeSet *ranges, int nparts)
{
	const HtableMapping *mapping = seek->source.desc->mapping;
	HtableRangeSet first = {1, &ranges->ranges[seek->reversed ? ranges->nranges - 1 : 0]};
	HtableRangeSet *head;

	if (nparts == 0)
		return htable_ranges_prefix(mapping->key_prefix);
	head = htable_pushdown_head(mapping, first.ranges->lower, nparts);
	return head != NULL && htable_ranges_same(htable_ranges_intersect(&first, head), &first) ? head : NULL;
}

/* Takes the first head out of the top piece, whose ranges are given, and pushes its two halves. */
static void
split(Seek *seek, HtableRangeSet *ranges)
{
	static const uint8_t sign_bit[] = {0x80};
	Piece		whole = *top(seek);
	int			nparts = list_nth_int(seek->signed_parts, whole.level);
	/* A long list of small heads is read faster by probes. */
	HtableRangeSet *head = nparts == 0 || seek->group_parts > 0 || ranges->nranges <= 2 ? known_head(seek, ranges, nparts) : NULL;
	HtableBytes key = {NULL, 0};
	HtableBytes least_negative;

	if (head == NULL && !probe(seek, ranges, nparts, &key))
	{
		seek->npieces--;
		return;
	}
	if (head == NULL && (head = htable_pushdown_head(seek->source.desc->mapping, key, nparts)) == NULL)
	{
		/* The decoder reports or skips this key. */
		top(seek)->keys = beyond(seek, whole.keys, htable_ranges_point(key)->ranges);
		seek->pieces[seek->npieces++] = (Piece) {htable_ranges_point(key), seek->levels};
		return;
	}
	top(seek)->keys = beyond(seek, whole.keys, head->ranges);
	whole.keys = htable_ranges_intersect(whole.keys, head);
	least_negative = htable_bytes_join(head->ranges->lower, (HtableBytes) {sign_bit, sizeof(sign_bit)});
	for (int is_first = 0; is_first < 2; is_first++)
	{
		HtableRangeSet *half = htable_ranges_compare(is_first != seek->reversed ? HTABLE_GE : HTABLE_LT, least_negative);

		seek->pieces[seek->npieces++] = (Piece) {htable_ranges_intersect(whole.keys, half), whole.level + 1};
	}
}

/* ---- DISTINCT ---- */

static void
give_up(Seek *seek)
{
	seek->group_parts = 0;
	seek->levels = intVal(list_nth(htable_plan_item(seek->source.desc, HTABLE_PRIVATE_SEEK), HTABLE_SEEK_PROMISED));
}

/* Ends the current read, and drops the keys up to its last row.  If that has passed, its whole group is dropped. */
static void
end_batch(Seek *seek, bool has_passed)
{
	MemoryContext caller = MemoryContextSwitchTo(seek->contexts[0]);
	HtableBytes last = htable_bytes_copy(seek->last);
	const HtableRangeSet *group = has_passed ? htable_pushdown_head(seek->source.desc->mapping, last, seek->group_parts) : NULL;

	htable_source_each(seek->source.input, close, HTABLE_CLOSE_RUN);
	seek->is_open = false;
	top(seek)->keys = beyond(seek, top(seek)->keys, htable_ranges_point(last)->ranges);
	for (int i = 0; group != NULL && i < seek->npieces; i++)
	{
		if (htable_ranges_intersect(seek->pieces[i].keys, group)->nranges > 0)
			seek->pieces[i].keys = beyond(seek, seek->pieces[i].keys, group->ranges);
	}
	/* Groups tend to be alike, so the next begins with half as many rows as this one's last read took. */
	seek->batch = has_passed ? Max(seek->batch / 2, 1) : Min(seek->batch * 2, MOST_BATCH);
	MemoryContextSwitchTo(caller);
}

/* ---- the stage ---- */

/* Opens the input for the next piece.  Returns false if none is left, or if probed rows come first. */
static bool
open_piece(Seek *seek)
{
	MemoryContext caller = CurrentMemoryContext;

	while (!seek->is_open && seek->nprobed == 0 && seek->npieces > 0)
	{
		HtableRangeSet *ranges;

		CHECK_FOR_INTERRUPTS();
		renew_memory(seek);
		ranges = htable_ranges_keys(htable_ranges_intersect(seek->request.ranges, top(seek)->keys));
		if (ranges->nranges > 0 && seek->group_parts > 0 && seek->budget-- <= 0)
			give_up(seek);
		if (ranges->nranges > 0 && top(seek)->level < seek->levels)
		{
			split(seek, ranges);
			continue;
		}
		if (seek->group_parts > 0)
			seek->given = 0;
		seek->is_open = ranges->nranges > 0 &&
			open_input(seek, ranges, seek->group_parts > 0 ? seek->batch : seek->request.limit > 0 ? Max(seek->request.limit - seek->given, 1) : 0);
		seek->npieces -= !seek->is_open;
	}
	MemoryContextSwitchTo(caller);
	return seek->is_open;
}

static bool
seek_open(HtableSource *source, HtableRequest *request)
{
	Seek	   *seek = (Seek *) source;
	const HtableScanDesc *desc = source->desc;
	const List *planned = htable_plan_item(desc, HTABLE_PRIVATE_SEEK);

	if (request->is_empty)
		return false;
	*seek = (Seek) {*source, *request, htable_plan_flag(desc, HTABLE_PRIVATE_REVERSED), list_nth(planned, HTABLE_SEEK_SIGNED),.batch = 1};
	seek->levels = list_length(seek->signed_parts);
	seek->group_parts = htable_plan_distinct_parts(desc);
	seek->budget = intVal(list_nth(planned, HTABLE_SEEK_BUDGET));
	if (desc->pending != NULL)
		seek->budget /= 1 + htable_pending_count(desc->pending) / ROWS_PER_READ;
	for (int i = 0; i < 2; i++)
		seek->contexts[i] = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw piece of a scan", ALLOCSET_DEFAULT_SIZES);
	seek->pieces = palloc_array(Piece, 1 + 2 * seek->levels);
	seek->pieces[seek->npieces++] = (Piece) {htable_ranges_all(), 0};
	return true;
}

static bool
next_probed(Seek *seek, HtableSourceRow *row)
{
	const ProbedRow *probed;

	if (seek->nprobed == 0)
		return false;
	seek->nprobed--;
	probed = seek->reversed ? &seek->probed[seek->nprobed] : seek->probed++;
	row->cells = &probed->row;
	row->recheck = probed->recheck;
	seek->given += !row->recheck;
	return true;
}

static bool
seek_next(HtableSource *source, HtableSourceRow *row)
{
	Seek	   *seek = (Seek *) source;

	if (seek->is_open && seek->group_parts > 0 && (row->has_passed || seek->given == seek->batch))
		end_batch(seek, row->has_passed);
	row->has_passed = false;
	while (seek->is_open || open_piece(seek))
	{
		if (htable_source_next(source->input, row))
		{
			seek->last = htable_salt_skip(source->desc->mapping, row->cells->key);
			seek->given += seek->group_parts > 0 || !row->recheck;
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

const HtableSourceOps htable_seek_stage = {sizeof(Seek),.open = seek_open,.next = seek_next};
