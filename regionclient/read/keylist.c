/*
 * keylist.c
 *		Reads lists of row keys (WHERE key IN ...), and of small ranges.
 *
 * A list is read in parts, a few at a time.  A part is one of
 *	- a scan of the ranges that lie in one region, with a filter that jumps from
 *	  one to the next, where there are enough of them to be worth a scanner;
 *	- Gets of keys that are thin, of any regions;
 *	- a scan of one range that is neither.
 * Which one is decided when the part begins, by the bounds of regions; if these
 * change then, each kind still reads all of its ranges.
 *
 * Measured on a region server, a scan takes a fourth of the time of Gets where
 * keys are neighbours, two thirds where one row in 200 is wanted, the same where no
 * two keys share a block, and three times as much where the region has five files: only Gets ask the Bloom filters of
 * files.  A scan reads the blocks between the keys, and a Get one block if its row exists.  So is_dense compares the
 * distance between the keys with the share of them that has rows; if that share decides, a few Gets measure it first.
 * Without distances, what counts is how many keys of the list a region has, or would have if they were as close
 * everywhere as they are here.
 *
 * Rows are given out part after part, so in order; parts behind the first are
 * only brought to their first row.  An error of such a part waits for its turn,
 * since with a LIMIT its turn may never come.  Parts are small at first, since
 * nobody may want more than the first rows, then grow as far as the size of the
 * rows allows: that and the number of parts bound the memory.
 *
 * Parts in key order would give each of many servers a few keys in each of many calls.  So
 * where all rows are wanted, the keys are located first, and parts of Gets grow with the number
 * of their servers.  The keys of all parts in flight are still bounded by the size of the rows.
 * Rows without values also have more parts in flight, since a scan keeps only one server busy.
 */
#include "keylist.h"

#include <string.h>

#include "regionclient/base/retry.h"
#include "regionclient/cluster/locate.h"
#include "keylocate.h"
#include "multiget.h"
#include "rangescan.h"

/* Parts in flight: each keeps one handler of a server busy. */
#define FIRST_PARTS		2
#define MOST_PARTS		4

/* Likewise if the keys are on many servers, and the rows come without values. */
#define MOST_SPREAD_PARTS	32

/* Ranges in a part. */
#define FIRST_SIZE		64
#define MOST_SIZE		1000
#define LEAST_SIZE		16

/* Rows of the first so many keys tell the size of the others, before parts grow with the servers. */
#define SAMPLE_KEYS		2

/* So many keys are in flight at most, if rows come without values.  Otherwise it is as many as in parts of MOST_SIZE. */
#define MOST_KEYS		32768

/* Bytes of the ranges in one filter, which travels with each scanner that is opened. */
#define MOST_FILTER_BYTES	(1024 * 1024)

/*
 * Keys of unknown distances are dense when a region has so many of them, or would have, did it have
 * as many everywhere; but at least so many.  Thin keys are for Gets, which look
 * into the one file of a region that has the row, while a scan looks into all.
 */
#define DENSE_POINTS	500
#define LEAST_POINTS	RC_MIN_KEYS_TO_SCAN

/* Mean distance of keys up to which a scan takes less time than Gets, even if these read no block. */
#define NEAR_BYTES_IF_ABSENT	1024.0

/* Mean distance of existing rows up to which a scan reads less than 1.5 times the blocks that have these rows. */
#define NEAR_BYTES_IF_PRESENT	(0.75 * RC_BLOCK_BYTES)

/* Bytes that a scan reads to seek a key at any greater distance: a block of each file, of which there may be four. */
#define SEEK_BYTES		(4.0 * RC_BLOCK_BYTES)

/* A part ends where the distances miss their bound by this factor.  Distances about the bound must not cut it up. */
#define DISTANCE_TOLERANCE	2.0

/* Other ranges take a scanner anyway, so a few in a region are worth a filter. */
#define DENSE_RANGES	4

/* Fewer ranges than this, not counting keys, are not worth making a run of them. */
#define RUN_RANGES		8

typedef struct part
{
	bool		begun;			/* it is known how to read it */
	size_t		n;				/* ranges */
	size_t		rows;			/* given out */
	uint32_t	server;			/* Hash of its first key's server, if the keys are spread; otherwise 0. */
	rc_multi   *multi;			/* one of the two */
	rc_rangescan *scan;
	rc_retry	retry;
	bool		has_row;		/* `row` is still to be given out; NULL: the end */
	const rc_row *row;
	rc_status	status;			/* RC_OK, or error says why it failed */
	rc_error	error;
} part;

struct rc_getrun
{
	rc_client  *client;
	const rc_readspec *spec;
	rc_scanner_stats *stats;
	const rc_range *ranges;
	size_t		n;
	size_t		taken;			/* of them, into parts so far */
	bool		limited;
	uint64_t	left;

	double		present;		/* Share of the keys that have a row; negative while it is unknown. */
	bool		measures;		/* The last part measures that share, and the next waits for it. */

	rc_locate	locate;			/* for the part that is not begun yet */
	rc_region  *dense;			/* of the last part, when it went into a filter */
	size_t		size;			/* of the next part */
	size_t		most_size;
	rc_keylocate keys;
	size_t		located;		/* So many of the ranges have been located, and the last ones are on so many servers. */
	size_t		servers;
	size_t		most_keys;		/* This is of all parts together, where there are many servers; 0 before the sample. */
	size_t		most_parts;
	size_t		nparts;
	part	   *parts[MOST_SPREAD_PARTS];	/* in order; only the last one may not be begun */
};

/* What keeps to the bound of each server keeps to it on all of them. */
static size_t
most_parts(const rc_readspec *spec)
{
	return spec->scan_window > 0 ? rc_min((size_t) spec->scan_concurrency, MOST_PARTS) : 1;
}

/* The i-th range that is not in a part yet, in the order of the run. */
static const rc_range *
next_range(const rc_getrun *run, size_t i)
{
	i += run->taken;
	return &run->ranges[run->spec->reversed ? run->n - 1 - i : i];
}

/* ----- what is read how ----- */

/* Where the run comes to the range. */
static rc_bytes
near_end(const rc_getrun *run, const rc_range *range, rc_locate_mode *mode)
{
	*mode = RC_LOCATE_AT;
	if (!run->spec->reversed)
		return range->start;
	if (!range->stop_inclusive)
		*mode = RC_LOCATE_BEFORE;
	return range->stop;
}

/* Does the range, whose near end is in the region or behind it, end within the region? */
static bool
ends_within(const rc_getrun *run, const rc_range *range, const rc_region *region)
{
	if (run->spec->reversed)
		return rc_bytes_compare(range->start, region->start) >= 0;
	return rc_region_ends_range(region, range);
}

/* The ranges of one region. */
typedef struct cluster
{
	size_t		first;			/* for next_range */
	size_t		n;
	size_t		bytes;
	size_t		npoints;		/* of them */
	rc_bytes	low;
	rc_bytes	high;
} cluster;

/* Ranges from the i-th on that lie wholly in the region, at most `most`. */
static cluster
cluster_at(const rc_getrun *run, size_t i, size_t most, const rc_region *region)
{
	cluster		c = {.first = i};

	while (c.n < most && run->taken + i + c.n < run->n)
	{
		const rc_range *range = next_range(run, i + c.n);

		c.bytes += range->start.len + range->stop.len;
		if (!ends_within(run, range, region) || c.bytes > MOST_FILTER_BYTES)
			break;
		if (c.n == 0 || run->spec->reversed)
			c.low = range->start;
		if (c.n == 0 || !run->spec->reversed)
			c.high = range->stop;
		c.npoints += rc_range_is_point(range);
		c.n++;
	}
	return c;
}

/* Eight bytes of the key from `skip` on, as a number. */
static double
number_at(rc_bytes key, size_t skip)
{
	double		number = 0;

	for (size_t i = skip; i < skip + 8; i++)
		number = number * 256 + (i < key.len ? key.data[i] : 0);
	return number;
}

/* Which part of the region's keys lies between the first and the last of the cluster, about. */
static double
share(const cluster *c, const rc_region *region)
{
	size_t		same = 0;
	double		whole;

	if (region->start.len == 0 || region->end.len == 0)
		return 1;
	while (same < region->start.len && same < region->end.len &&
		   region->start.data[same] == region->end.data[same])
		same++;
	whole = number_at(region->end, same) - number_at(region->start, same);
	return whole > 0 ? (number_at(c->high, same) - number_at(c->low, same)) / whole : 1;
}

/*
 * Returns the mean distance of LEAST_POINTS keys from the i-th on, as a multiple of the greatest at which a scan
 * pays.  `present` is the share of the keys that have a row.
 */
static double
relative_distance(const rc_getrun *run, size_t i, double present)
{
	size_t		n = rc_min(LEAST_POINTS, run->n - run->taken - i);
	double		sum = 0;

	for (size_t j = 1; j < n; j++)
	{
		double		bytes = run->spec->key_distances[next_range(run, i + j - run->spec->reversed) - run->spec->ranges];

		sum += bytes < SEEK_BYTES ? bytes : SEEK_BYTES;
	}
	return sum / (double) n / (NEAR_BYTES_IF_ABSENT + (present > 0 ? present * NEAR_BYTES_IF_PRESENT : 0));
}

/* Is the cluster worth a scan with a filter?  What is left of one that was, is too. */
static bool
is_dense(const rc_getrun *run, const cluster *c, const rc_region *region)
{
	if (c->n == 0)
		return false;
	if (run->spec->key_distances != NULL)
		return (c->n >= LEAST_POINTS || region == run->dense) &&
			relative_distance(run, c->first, run->present) <= (c->first > 0 ? 1 / DISTANCE_TOLERANCE : 1);
	if (region == run->dense || c->n - c->npoints >= DENSE_RANGES)
		return true;
	return c->npoints >= LEAST_POINTS && (double) c->npoints >= DENSE_POINTS * share(c, region);
}

/* May lists go into filters?  Keys of hbase:meta have an order of their own, as a list may. */
static bool
may_filter(const rc_getrun *run)
{
	return run->spec->filter_ranges && !run->spec->meta && !run->spec->as_listed;
}

/*
 * How many points from the first on are read by Gets: up to the next region that
 * has many, or that must be looked up to know.
 */
static size_t
thin_points(const rc_getrun *run, size_t most)
{
	size_t		region_end = may_filter(run) ? 0 : most;
	size_t		n = 0;

	while (n < most && rc_range_is_point(next_range(run, n)))
	{
		rc_region  *region;
		cluster		c;

		if (n < region_end || run->n - run->taken < LEAST_POINTS)
		{
			n++;
			continue;
		}
		region = rc_regions_at(run->client->regions, run->spec->table, next_range(run, n)->start);
		if (region == NULL && n > 0)
			break;
		region_end = n + 1;
		if (region == NULL)
			continue;
		c = cluster_at(run, n, run->spec->key_distances != NULL ? LEAST_POINTS : DENSE_POINTS, region);
		if (n > 0 && is_dense(run, &c, region))
			break;
		if (c.n > 0)
			region_end = n + c.n;
	}
	return n;
}

/* How many ranges of the region that the run comes to go into a filter; RC_AGAIN while it is looked up. */
static rc_status
dense_ranges(rc_getrun *run, part *p, size_t most, size_t *n, rc_error *err)
{
	rc_locate_mode mode;
	rc_bytes	key = near_end(run, next_range(run, 0), &mode);
	rc_region  *region;
	cluster		c;
	bool		dense;
	rc_status	status;

	status = rc_locate_step(&run->locate, run->spec->table, key, mode, &p->retry, &region, err);
	if (status != RC_OK)
		return status;
	c = cluster_at(run, 0, most > DENSE_POINTS ? most : DENSE_POINTS, region);
	dense = is_dense(run, &c, region);
	*n = dense ? rc_min(c.n, most) : 0;
	for (size_t i = LEAST_POINTS; i < *n && run->spec->key_distances != NULL; i += LEAST_POINTS)
		if (relative_distance(run, i, run->present) > DISTANCE_TOLERANCE)
			*n = i;
	run->measures = !dense && run->present < 0 && run->spec->key_distances != NULL &&
		c.n >= LEAST_POINTS + LEAST_SIZE && relative_distance(run, 0, 1) <= 1;
	rc_region_unref(run->dense);
	run->dense = dense ? rc_region_ref(region) : NULL;
	rc_region_unref(region);
	return RC_OK;
}

/* Begins to scan n ranges.  Keys have no more rows than there are keys. */
static rc_rangescan *
begin_scan(rc_getrun *run, size_t n)
{
	uint64_t	limit = n;

	for (size_t i = 0; i < n && limit > 0; i++)
		if (!rc_range_is_point(next_range(run, i)))
			limit = 0;
	if (run->limited && (limit == 0 || run->left < limit))
		limit = run->left;
	return rc_rangescan_create(run->spec, next_range(run, run->spec->reversed ? n - 1 : 0), n,
							   limit, run->stats);
}

/* Are the keys on more servers than parts of the usual size keep busy? */
static bool
is_spread(const rc_getrun *run)
{
	return run->servers > MOST_PARTS;
}

/* Locates the next keys, unless they have been, or they make one part anyway, or not all may be wanted. */
static rc_status
locate_points(rc_getrun *run, part *p, rc_error *err)
{
	size_t		left = run->n - run->taken;
	size_t		n = 0;
	rc_status	status;

	if (run->limited || !run->spec->whole || run->spec->scan_window == 0 || run->spec->meta ||
		run->taken < run->located || left <= run->size)
		return RC_OK;
	while (n < rc_min(left, MOST_KEYS) && rc_range_is_point(next_range(run, n)))
		n++;
	if (n == 0)
		return RC_OK;
	status = rc_keylocate_step(&run->keys, next_range(run, run->spec->reversed ? n - 1 : 0), n, &p->retry, &run->servers, err);
	if (status == RC_OK)
		run->located = run->taken + n;
	return status;
}

/* Returns how many keys a part of Gets may have.  A long list has two parts in flight. */
static size_t
most_points(const rc_getrun *run)
{
	size_t		left = run->n - run->taken;
	size_t		wide = rc_min(run->size * run->servers / MOST_PARTS, left <= run->most_keys ? left : run->most_keys / 2);

	if (run->most_keys == 0)
		return !is_spread(run) ? rc_min(run->size, left) : left > FIRST_PARTS * FIRST_SIZE ? SAMPLE_KEYS : left;
	return rc_min(is_spread(run) && wide > run->size ? wide : run->size, left);
}

/* Returns 0 if the region is not in the cache. */
static uint32_t
server_of_next_key(const rc_getrun *run)
{
	const rc_region *region = rc_regions_at(run->client->regions, run->spec->table, next_range(run, 0)->start);

	return region != NULL && region->server != NULL ? region->server->hash : 0;
}

/* May another part be in flight?  Beyond most_parts its rows must be small, and its server must have few parts. */
static bool
has_room_for_part(const rc_getrun *run)
{
	uint32_t	server;
	int			parts_of_server = 0;

	if (run->nparts < run->most_parts)
		return true;
	if (!run->spec->small_rows || !is_spread(run) || run->nparts == MOST_SPREAD_PARTS)
		return false;
	server = server_of_next_key(run);
	for (size_t i = 0; i < run->nparts; i++)
		parts_of_server += run->parts[i]->server == server;
	return parts_of_server < run->spec->scan_concurrency;
}

/* Decides how the part is read, and begins. */
static rc_status
part_begin(rc_getrun *run, part *p, rc_error *err)
{
	size_t		most = rc_min(run->size, run->n - run->taken);
	size_t		dense = 0;
	rc_status	status = locate_points(run, p, err);

	if (status == RC_OK && may_filter(run) && run->n - run->taken >= DENSE_RANGES)
		status = dense_ranges(run, p, most, &dense, err);
	if (status != RC_OK)
		return status;
	if (dense > 0 || !rc_range_is_point(next_range(run, 0)))
	{
		p->n = dense > 0 ? dense : 1;
		p->scan = begin_scan(run, p->n);
	}
	else
	{
		p->n = thin_points(run, run->measures ? LEAST_SIZE : most_points(run));
		p->multi = rc_multi_create(run->spec, next_range(run, run->spec->reversed ? p->n - 1 : 0), p->n,
								   run->stats);
	}
	if (p->scan == NULL && p->multi == NULL)
		return rc_no_memory(err);
	RC_ASSERT(p->n > 0 && p->n <= run->n - run->taken);
	p->begun = true;
	p->server = is_spread(run) ? server_of_next_key(run) : 0;
	run->taken += p->n;
	run->size = rc_min(run->size * 2, run->most_size);
	return RC_OK;
}

/* ----- parts ----- */

/* Brings the part to its next row, or to its end. */
static rc_status
part_step(rc_getrun *run, part *p)
{
	rc_status	status = p->status;

	if (p->has_row || status != RC_OK)
		return status;
	if (!p->begun)
		status = part_begin(run, p, &p->error);
	if (status == RC_OK && p->scan != NULL)
		status = rc_rangescan_step(p->scan, &p->retry, &p->row, &p->error);
	else if (status == RC_OK)
	{
		do
		{
			status = rc_multi_step(p->multi, &p->retry, &p->row, &p->error);
		} while (status == RC_OK && p->row != NULL && !rc_readspec_accepts(run->spec, p->row));
	}
	if (status == RC_OK)
		p->has_row = true;
	else if (status != RC_AGAIN)
		p->status = status;
	return status;
}

static void
part_close(rc_getrun *run, part *p, bool cancelled)
{
	rc_multi_close(p->multi);
	rc_rangescan_close(p->scan, cancelled);
	rc_client_free(run->client, p);
}

/* Is another part to be asked for?  With a limit only what it surely needs. */
static bool
wants_part(const rc_getrun *run)
{
	size_t		asked = 0;

	if (run->taken == run->n || run->measures || !has_room_for_part(run))
		return false;
	for (size_t i = 0; i < run->nparts; i++)
	{
		if (!run->parts[i]->begun || run->parts[i]->status != RC_OK)
			return false;
		asked += run->parts[i]->n;
	}
	if (is_spread(run) && asked > 0 && (run->most_keys > 0 ? asked + most_points(run) > run->most_keys : asked == SAMPLE_KEYS))
		return false;
	return !run->limited || asked == 0 || asked < run->left;
}

/* Begins what is to be asked for; what becomes of it, the parts know. */
static rc_status
extend(rc_getrun *run, rc_error *err)
{
	while (wants_part(run))
	{
		part	   *p = rc_client_alloc(run->client, sizeof(part));

		if (p == NULL)
			return rc_no_memory(err);
		rc_retry_init(&p->retry, run->client);
		p->retry.patience = run->spec->patience;
		run->parts[run->nparts++] = p;
		part_step(run, p);
	}
	return RC_OK;
}

/* The first part is done.  The size of its rows decides how many keys make a part. */
static void
first_done(rc_getrun *run)
{
	part	   *p = run->parts[0];
	size_t		bytes = p->multi != NULL ? rc_multi_bytes(p->multi) / p->n : 0;

	if (bytes > 0)
	{
		size_t		size = run->spec->fetch_bytes / bytes;

		run->most_size = rc_min(size > LEAST_SIZE ? size : LEAST_SIZE, MOST_SIZE);
		run->size = rc_min(run->size, run->most_size);
		run->most_keys = rc_min(MOST_PARTS * (size > LEAST_SIZE ? size : LEAST_SIZE),
								 run->spec->small_rows ? MOST_KEYS : MOST_PARTS * MOST_SIZE);
	}
	if (run->spec->expected == RC_EXPECT_UNKNOWN && p->n >= LEAST_SIZE)
		run->present = (double) p->rows / (double) p->n;
	run->measures = run->measures && run->nparts > 1;
	part_close(run, p, false);
	run->nparts--;
	memmove(&run->parts[0], &run->parts[1], run->nparts * sizeof(part *));
	if (run->most_parts < most_parts(run->spec))
		run->most_parts++;
}

/* The next row of the first part; its end is the end of all. */
static rc_status
step(rc_getrun *run, const rc_row **row, rc_error *err)
{
	while (!run->limited || run->left > 0)
	{
		rc_status	status = extend(run, err);
		part	   *p = run->parts[0];

		if (status != RC_OK || run->nparts == 0)
			return status;
		status = part_step(run, p);
		if (status != RC_OK)
		{
			*err = p->error;
			return status;
		}
		p->has_row = false;
		*row = p->row;
		p->rows += *row != NULL;
		if (*row != NULL)
			break;
		first_done(run);
	}
	if (*row != NULL && run->limited)
		run->left--;
	return RC_OK;
}

rc_status
rc_getrun_step(rc_getrun *run, bool fresh, const rc_row **row, rc_error *err)
{
	rc_wait_kind kind;
	rc_status	status;

	*row = NULL;
	/* in each public call all clocks start anew */
	for (size_t i = 0; i < run->nparts && fresh; i++)
		rc_retry_restart(&run->parts[i]->retry);
	status = step(run, row, err);
	if (status != RC_AGAIN)
		return status;
	kind = run->client->want_kind;
	for (size_t i = 1; i < run->nparts; i++)
		part_step(run, run->parts[i]);
	status = extend(run, err);
	/* whatever else is under way, the first part is what is waited for */
	run->client->want_kind = kind;
	return status == RC_OK ? RC_AGAIN : status;
}

/* ----- making and closing ----- */

size_t
rc_getrun_reach(const rc_readspec *spec, size_t at)
{
	size_t		npoints = 0;	/* before any other range */
	size_t		n = 0;
	size_t		others = 0;

	for (; at + n < spec->nranges; n++)
	{
		const rc_range *range = &spec->ranges[spec->reversed ? spec->nranges - 1 - at - n : at + n];
		bool		point = rc_range_is_point(range);

		if (range->start.len == 0 || range->stop.len == 0)
			break;
		if (!point && (!spec->filter_ranges || spec->meta))
			break;
		others += !point;
		npoints += point && others == 0;
	}
	return others >= RUN_RANGES ? n : npoints;
}

/* Some rows soon and no more than are wanted, or all as fast as can be. */
static void
begin_sizes(rc_getrun *run)
{
	run->size = FIRST_SIZE;
	run->most_size = MOST_SIZE;
	run->most_keys = run->spec->small_rows ? MOST_KEYS : 0;
	run->most_parts = rc_min(FIRST_PARTS, most_parts(run->spec));
	if (run->limited && run->left < FIRST_SIZE)
		run->size = run->left > LEAST_SIZE ? (size_t) run->left : LEAST_SIZE;
	else if (!run->limited && run->spec->whole)
	{
		run->most_parts = most_parts(run->spec);
		run->size = rc_min(run->n / (2 * MOST_PARTS), MOST_SIZE / 2);
		if (run->size < FIRST_SIZE)
			run->size = FIRST_SIZE;
	}
}

rc_getrun *
rc_getrun_create(const rc_readspec *spec, const rc_range *ranges, size_t n,
				 uint64_t limit, rc_scanner_stats *stats)
{
	rc_getrun  *run = rc_client_alloc(spec->client, sizeof(rc_getrun));

	if (run == NULL)
		return NULL;
	run->client = spec->client;
	run->spec = spec;
	run->stats = stats;
	run->ranges = ranges;
	run->n = n;
	run->limited = limit > 0;
	run->left = limit;
	run->present = spec->expected == RC_EXPECT_UNKNOWN ? -1 : spec->expected == RC_EXPECT_PRESENT;
	begin_sizes(run);
	rc_locate_init(&run->locate, run->client);
	run->locate.ahead = spec->ahead;
	rc_keylocate_init(&run->keys, spec);
	return run;
}

void
rc_getrun_close(rc_getrun *run, bool cancelled)
{
	if (run == NULL)
		return;
	for (size_t i = 0; i < run->nparts; i++)
		part_close(run, run->parts[i], cancelled);
	rc_locate_reset(&run->locate);
	rc_keylocate_reset(&run->keys);
	rc_region_unref(run->dense);
	rc_client_free(run->client, run);
}
