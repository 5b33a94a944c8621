/*
 * salted.c
 *		Reads salted keys in the order of what is behind the salt.
 *
 * A salt byte in front of each key, made of the rest, spreads rows over buckets:
 * neighbours are in different ones, but each bucket is in order.  So every
 * bucket is read by a series of its own, and their rows are merged.
 *
 * The merge is made here, below the scanner.  So a read in this order can be
 * limited, polled, shared by processes or made of rows found by time, as any
 * other; and a read that needs no order does not pay for it.
 *
 * The merge needs a row of every bucket before it can give out one, and holds
 * an answer of each; where there are few buckets another is on its way.  So the
 * answers are as small as makes all of them fit into the window together; and
 * where few rows are wanted, each bucket is asked for its share of them and some
 * more, since its share is only about so many.
 *
 * Of a long list of ranges some are read at a time, in all buckets: it is in
 * memory once for each.
 */
#include "salted.h"

#include <string.h>

#include "series.h"

/* Calls on their way at a time, or one for each server if that is more: a region server has 30 handlers, for all. */
#define MOST_CALLS		16

/* Ranges read at a time, over all buckets. */
#define MOST_RANGES		65536

/* An answer asks for so many bytes at least, however small the window is. */
#define LEAST_ANSWER	((size_t) 16 * 1024)

/* Rows that may be enough where it is not said how many are. */
#define FEW_ROWS		100

/* Of the rows wanted a bucket has its share, give or take; so many more are always asked for. */
#define MORE_ROWS		4

typedef struct bucket
{
	rc_readspec spec;			/* the read's, with ranges of this bucket */
	rc_series  *series;			/* NULL: it has no more */
	uint64_t	call;			/* the public call that it was stepped in last */
	const rc_row *row;			/* to be given out next */
} bucket;

struct rc_salted
{
	rc_client  *client;
	const rc_readspec *spec;
	rc_scanner_stats *stats;
	uint64_t	given;			/* rows */
	bool		top_is_given;	/* the row on top of the heap is the last of them */
	uint64_t	call;			/* public calls so far */
	size_t		at;				/* ranges of the read begun, in its order */
	bool		no_more;		/* neither these nor more_ranges have another */

	/* the ranges that are being read */
	bucket	   *buckets;
	uint8_t    *memory;			/* of their ranges and keys */
	bucket	  **heap;			/* buckets that have a row, the first in order on top */
	size_t		nheap;
	bucket	  **awaited;		/* those of which it is not known */
	size_t		nawaited;
};

/* ----- the heap ----- */

static rc_bytes
behind_salt(const rc_row *row)
{
	return rc_bytes_of(row->key.data + 1, row->key.len - 1);
}

/* Is the row of a to be given out before that of b? */
static bool
is_before(const rc_salted *salted, const bucket *a, const bucket *b)
{
	int			cmp = rc_bytes_compare(behind_salt(a->row), behind_salt(b->row));

	return salted->spec->reversed ? cmp > 0 : cmp < 0;
}

static void
heap_add(rc_salted *salted, bucket *b)
{
	size_t		i = salted->nheap++;

	RC_ASSERT(salted->nheap + salted->nawaited <= (size_t) salted->spec->salt_buckets);
	for (; i > 0 && is_before(salted, b, salted->heap[(i - 1) / 2]); i = (i - 1) / 2)
		salted->heap[i] = salted->heap[(i - 1) / 2];
	salted->heap[i] = b;
}

/* Puts a bucket in place of the first. */
static void
heap_replace(rc_salted *salted, bucket *b)
{
	size_t		i = 0;
	size_t		child;

	while ((child = 2 * i + 1) < salted->nheap)
	{
		if (child + 1 < salted->nheap &&
			is_before(salted, salted->heap[child + 1], salted->heap[child]))
			child++;
		if (!is_before(salted, salted->heap[child], b))
			break;
		salted->heap[i] = salted->heap[child];
		i = child;
	}
	salted->heap[i] = b;
}

static void
heap_take(rc_salted *salted)
{
	salted->nheap--;
	if (salted->nheap > 0)
		heap_replace(salted, salted->heap[salted->nheap]);
}

/* ----- ranges ----- */

/* Room for a range and its keys, each with the salt. */
static size_t
size_in_bucket(const rc_range *range)
{
	return sizeof(rc_range) + range->start.len + range->stop.len + 2;
}

static rc_bytes
put_key(uint8_t **keys, int salt, rc_bytes key)
{
	uint8_t    *at = *keys;

	at[0] = (uint8_t) salt;
	*keys = rc_bytes_append(at + 1, key);
	return rc_bytes_of(at, key.len + 1);
}

/*
 * The range in a bucket; false: nothing of it is there.  All keys of the last
 * bucket are those behind it too: what should not be there must not be passed
 * over.
 */
static bool
range_in_bucket(const rc_salted *salted, int salt, const rc_range *range, uint8_t **keys,
				rc_range *in)
{
	int			buckets = salted->spec->salt_buckets;

	if (rc_range_is_point(range) && rc_phoenix_salt(range->start, buckets) != salt)
		return false;
	*in = *range;
	in->start = put_key(keys, salt, range->start);
	if (range->start.len == 0)
		in->start_inclusive = true;
	if (range->stop.len > 0)
		in->stop = put_key(keys, salt, range->stop);
	else if (salt < UINT8_MAX && !(salt == buckets - 1 && range->start.len == 0))
	{
		in->stop = put_key(keys, salt + 1, rc_bytes_of(NULL, 0));
		in->stop_inclusive = false;
	}
	return rc_range_prepare(in);
}

/* Gives each bucket its part of n ranges, which are ascending. */
static bool
share_ranges(rc_salted *salted, const rc_range *ranges, size_t n)
{
	size_t		buckets = (size_t) salted->spec->salt_buckets;
	size_t		size = 0;
	rc_range   *next;
	uint8_t    *keys;

	for (size_t i = 0; i < n; i++)
		size += size_in_bucket(&ranges[i]);
	rc_client_free(salted->client, salted->memory);
	salted->memory = rc_client_alloc(salted->client, size * buckets);
	if (salted->memory == NULL)
		return false;
	next = (rc_range *) salted->memory;
	keys = (uint8_t *) (next + n * buckets);
	for (size_t b = 0; b < buckets; b++)
	{
		rc_readspec *spec = &salted->buckets[b].spec;

		spec->ranges = next;
		spec->nranges = 0;
		for (size_t i = 0; i < n; i++)
			spec->nranges += range_in_bucket(salted, (int) b, &ranges[i], &keys,
											 &spec->ranges[spec->nranges]);
		next += spec->nranges;
	}
	return true;
}

/* ----- buckets ----- */

/* How many rows to ask a bucket for at first, of so many that are wanted of all. */
static uint32_t
first_rows(const rc_salted *salted, uint64_t wanted)
{
	uint64_t	share = wanted / (uint64_t) salted->spec->salt_buckets;
	uint64_t	spread = 1;		/* of what a bucket has of them: the root of its share */

	while (spread * spread < share)
		spread++;
	share += 3 * spread + MORE_ROWS;
	return share < INT32_MAX ? (uint32_t) share : INT32_MAX;
}

/* May answers be on their way before they are needed? */
static bool
looks_ahead(const rc_salted *salted)
{
	return salted->spec->salt_buckets <= MOST_CALLS;
}

static size_t
answer_size(const rc_salted *salted)
{
	size_t		answers = (size_t) salted->spec->salt_buckets * (looks_ahead(salted) ? 2 : 1);
	size_t		size = salted->spec->scan_window / answers;

	return rc_min(rc_max(size, LEAST_ANSWER), salted->spec->fetch_bytes);
}

/* Begins to read n ranges in all buckets; false: out of memory. */
static bool
begin_buckets(rc_salted *salted, const rc_range *ranges, size_t n)
{
	const rc_readspec *spec = salted->spec;
	uint64_t	left = spec->limit > 0 ? spec->limit - salted->given : 0;

	if (!share_ranges(salted, ranges, n))
		return false;
	for (int i = 0; i < spec->salt_buckets; i++)
	{
		bucket	   *b = &salted->buckets[i];

		if (b->spec.nranges == 0)
			continue;
		b->spec.limit = left;
		if (left > 0 || !spec->whole)
			b->spec.first_rows = first_rows(salted, left > 0 ? left : FEW_ROWS);
		b->series = rc_series_create(&b->spec, salted->stats);
		if (b->series == NULL)
			return false;
		salted->awaited[salted->nawaited++] = b;
	}
	return true;
}

/* Begins with the next ranges, if there are any. */
static rc_status
begin_ranges(rc_salted *salted, rc_error *err)
{
	const rc_readspec *spec = salted->spec;
	size_t		most = MOST_RANGES / (size_t) spec->salt_buckets;
	size_t		n = spec->nranges - salted->at;
	rc_range	more;

	if (n > 0)
	{
		const rc_range *first = &spec->ranges[salted->at];

		n = n < most ? n : most;
		if (spec->reversed)
			first = &spec->ranges[spec->nranges - salted->at - n];
		salted->at += n;
		return begin_buckets(salted, first, n) ? RC_OK : rc_no_memory(err);
	}
	do
		salted->no_more = spec->more_ranges == NULL || !spec->more_ranges(spec->more_ctx, &more);
	while (!salted->no_more && !rc_range_prepare(&more));
	return salted->no_more || begin_buckets(salted, &more, 1) ? RC_OK : rc_no_memory(err);
}

/* Brings a bucket to its next row, or to its end. */
static rc_status
bucket_step(rc_salted *salted, bucket *b, rc_error *err)
{
	bool		fresh = b->call != salted->call;
	rc_status	status;

	b->call = salted->call;
	status = rc_series_step(b->series, fresh, &b->row, err);
	if (status == RC_OK && b->row == NULL)
	{
		rc_series_close(b->series, false);
		b->series = NULL;
	}
	return status;
}

/* Brings all buckets that are awaited to a row, or to their end. */
static rc_status
await_buckets(rc_salted *salted, rc_error *err)
{
	uint64_t	arrivals = salted->client->arrivals;
	size_t		i = 0;

	while (i < salted->nawaited && (i < MOST_CALLS || i < salted->client->region_servers))
	{
		bucket	   *b = salted->awaited[i];
		rc_status	status = bucket_step(salted, b, err);

		if (status == RC_AGAIN)
		{
			i++;
			continue;
		}
		if (status != RC_OK)
			return status;
		/* Buckets begin in their order, in which their regions are prefetched. */
		memmove(&salted->awaited[i], &salted->awaited[i + 1], (--salted->nawaited - i) * sizeof(bucket *));
		if (b->row != NULL)
			heap_add(salted, b);
	}
	if (salted->nawaited == 0)
		return RC_OK;
	/* a bucket may have let in what one before it waits for */
	if (salted->client->arrivals != arrivals)
		rc_client_want_also(salted->client, 0);
	return RC_AGAIN;
}

/* The row on top has been given out: its bucket goes on. */
static rc_status
go_on(rc_salted *salted, rc_error *err)
{
	bucket	   *b = salted->heap[0];
	rc_status	status = bucket_step(salted, b, err);

	salted->top_is_given = false;
	if (status == RC_OK && b->row != NULL)
		heap_replace(salted, b);
	else
		heap_take(salted);
	if (status == RC_AGAIN || status == RC_INTERRUPTED)
		salted->awaited[salted->nawaited++] = b;
	return status;
}

rc_status
rc_salted_step(rc_salted *salted, bool fresh, const rc_row **row, rc_error *err)
{
	rc_status	status = RC_OK;

	*row = NULL;
	salted->call += fresh;
	if (salted->spec->limit > 0 && salted->given >= salted->spec->limit)
		return RC_OK;
	if (salted->top_is_given)
		status = go_on(salted, err);
	while (status == RC_OK || status == RC_AGAIN)
	{
		status = await_buckets(salted, err);
		if (status != RC_OK)
			return status;
		if (salted->nheap > 0)
		{
			*row = salted->heap[0]->row;
			salted->top_is_given = true;
			salted->given++;
			return RC_OK;
		}
		if (salted->no_more)
			return RC_OK;
		status = begin_ranges(salted, err);
	}
	return status;
}

/* ----- making and closing ----- */

rc_salted *
rc_salted_create(const rc_readspec *spec, rc_scanner_stats *stats)
{
	rc_client  *client = spec->client;
	size_t		n = (size_t) spec->salt_buckets;
	rc_salted  *salted = rc_client_alloc(client, sizeof(rc_salted) +
										 n * (sizeof(bucket) + 2 * sizeof(bucket *)));

	if (salted == NULL)
		return NULL;
	salted->client = client;
	salted->spec = spec;
	salted->stats = stats;
	salted->buckets = (bucket *) (salted + 1);
	salted->heap = (bucket **) (salted->buckets + n);
	salted->awaited = salted->heap + n;
	for (size_t i = 0; i < n; i++)
	{
		rc_readspec *part = &salted->buckets[i].spec;

		*part = *spec;
		part->salt_buckets = 0;
		part->more_ranges = NULL;
		part->any_order = false;
		part->scan_window = 0;
		part->one_by_one = !looks_ahead(salted);
		part->fetch_bytes = answer_size(salted);
	}
	return salted;
}

void
rc_salted_close(rc_salted *salted, bool cancelled)
{
	if (salted == NULL)
		return;
	for (int i = 0; i < salted->spec->salt_buckets; i++)
		rc_series_close(salted->buckets[i].series, cancelled);
	rc_client_free(salted->client, salted->memory);
	rc_client_free(salted->client, salted);
}
