/*
 * overlap.c
 *		Reads ranges of keys with several regions in flight.
 *
 * A range is cut at the borders of the regions that are known; each piece is a
 * lane, read by a region scan of its own (regionscan.c), which copes with
 * whatever regions do: when one was split, its lane reads both halves.  Lanes
 * stand in the order of the read.  Rows are given out from the first, while
 * answers of the others wait; how many bytes may wait, and be on their way, is
 * the window.  The lane that is being given out may always have one answer on its
 * way: a window of nothing is no overlap.
 *
 * A lane is booked with the size of the answer that it asks for, so the window is a bound.  To
 * keep many servers busy within it, lanes ask for smaller answers.  A scanner keeps its size,
 * and small answers would slow down a read that has to take large regions one after the other.
 * So a read in key order asks for them only while its regions prove to be small.
 *
 * With big regions the window fills, and only the first lane goes on.  A read
 * that takes rows in any order then begins to give out rows of whichever lane
 * has some ("drifting"); until then rows come in the order of their keys.
 *
 * Whether rows drift is decided while the read runs, by what really waits.  So
 * small reads come in order, whatever the planner thought of their size.
 *
 * A lane's error stands behind its rows: it is handed out when the lane is
 * first and has no more.
 */
#include "overlap.h"

#include <string.h>

#include "regionclient/cluster/client.h"
#include "regionclient/cluster/locate.h"
#include "regionclient/link/link.h"
#include "regionscan.h"
#include "regionclient/base/retry.h"

/* Answers are not made smaller than this, below which calls cost more than their rows. */
#define LEAST_ANSWER	((size_t) 128 * 1024)

/* There are as many lanes as such answers fit into the window, within these limits. */
#define LEAST_LANES		64
#define MOST_LANES		1024

/* With a limit up to this, regions are read one after the other: the first may have enough. */
#define SMALL_LIMIT		10000

typedef struct lane
{
	rc_regionscan *scan;
	uint32_t	number;			/* counts from 1, in the order of the read */
	rc_retry	retry;
	rc_region  *borders[2];		/* their keys bound the range; NULL: none */
	rc_server  *server;			/* where the region was when the lane was cut; NULL: unknown */
	size_t		answer_size;	/* This is 0 until the lane has started. */
	bool		failed;
	rc_error	error;
} lane;

struct rc_overlap
{
	rc_client  *client;
	const rc_readspec *spec;
	rc_scanner_stats *stats;
	uint64_t	limit;
	uint64_t	left;			/* rows still wanted, when limited */
	bool		cuts;			/* ranges are cut; else each is one lane */

	/* what is not cut yet */
	bool		(*feed) (void *ctx, rc_range *range);
	void	   *feed_ctx;
	bool		fed;			/* the last range was given */
	bool		has_rest;
	rc_range	rest;
	rc_region  *border;			/* whose key rest begins with, or NULL */
	rc_region  *found;			/* holds the beginning of rest, or NULL: not looked up */
	rc_locate	locate;
	rc_retry	retry;			/* of looking up */
	bool		failed;
	rc_error	error;

	size_t		n;
	size_t		width;			/* lanes allowed for now */
	size_t		most_lanes;
	bool		is_wide;		/* New lanes begin with full answers. */
	lane	   *current;		/* whose rows are given out; NULL: none */
	bool		drifting;
	uint32_t	lanes_added;
	uint32_t	stretch;		/* see rc_overlap_stretch */
	bool		are_small;		/* The last region had no more than a small answer holds. */

	/* tally() finds these, and the lanes at work of each server.  They hold while lanes are advanced. */
	size_t		load;			/* So many bytes wait or are on their way. */
	size_t		servers;
	size_t		unstarted;

	lane	   *lanes[];
};

/* ----- the window ----- */

static size_t
clamp(size_t value, size_t least, size_t most)
{
	value = value > least ? value : least;
	return value < most ? value : most;
}

static bool
is_at_work(const lane *l)
{
	return l->answer_size > 0 && !l->failed && rc_regionscan_working(l->scan);
}

static void
tally(rc_overlap *o)
{
	uint64_t	mark = ++o->client->marks;

	o->load = o->servers = o->unstarted = 0;
	for (size_t i = 0; i < o->n; i++)
	{
		const lane *l = o->lanes[i];

		o->load += rc_regionscan_load(l->scan);
		o->unstarted += l->answer_size == 0;
		if (l->server == NULL)
			continue;
		if (l->server->mark != mark)
		{
			l->server->mark = mark;
			l->server->tally = 0;
			o->servers++;
		}
		l->server->tally += is_at_work(l);
	}
}

/* Returns the size with which the window holds an answer for each call that the servers may have. */
static size_t
small_answer(const rc_overlap *o)
{
	const rc_readspec *spec = o->spec;
	size_t		calls = o->servers * (size_t) spec->scan_concurrency;

	if (spec->scan_width > 0 && calls > spec->scan_width)
		calls = spec->scan_width;
	if (calls > o->n)
		calls = o->n;
	return calls > 1 && spec->scan_window >= spec->fetch_bytes ? clamp(spec->scan_window / calls, LEAST_ANSWER, spec->fetch_bytes) :
		spec->fetch_bytes;
}

/* Returns the size of the answers of a lane that starts now. */
static size_t
next_answer_size(const rc_overlap *o)
{
	return o->spec->any_order || o->are_small ? small_answer(o) : o->spec->fetch_bytes;
}

/* Is there room for one more answer? */
static bool
has_room(const rc_overlap *o, size_t size)
{
	return o->load + size <= o->spec->scan_window;
}

/* May the lane ask for one more? */
static bool
may_ask(const rc_overlap *o, const lane *l)
{
	if (l == (o->current != NULL ? o->current : o->lanes[0]) && rc_regionscan_load(l->scan) == 0)
		return true;
	return has_room(o, l->answer_size);
}

/* ----- lanes ----- */

static void
lane_free(rc_overlap *o, lane *l, bool cancelled)
{
	rc_regionscan_close(l->scan, cancelled);
	rc_region_unref(l->borders[0]);
	rc_region_unref(l->borders[1]);
	rc_client_free(o->client, l);
}

static void
lane_remove(rc_overlap *o, size_t i)
{
	if (o->current == o->lanes[i])
		o->current = NULL;
	lane_free(o, o->lanes[i], false);
	o->n--;
	memmove(&o->lanes[i], &o->lanes[i + 1], (o->n - i) * sizeof(lane *));
}

/* Makes a lane of a range; `border` bounds its end, the overlap's its beginning.  Takes no reference. */
static bool
lane_add(rc_overlap *o, const rc_range *range, rc_region *border)
{
	lane	   *l = rc_client_alloc(o->client, sizeof(lane));

	if (l == NULL)
		return false;
	l->scan = rc_regionscan_create(o->spec, range, o->cuts ? 0 : o->left, o->is_wide, o->stats);
	if (l->scan == NULL)
	{
		rc_client_free(o->client, l);
		return false;
	}
	rc_retry_init(&l->retry, o->client);
	l->retry.patience = o->spec->patience;
	if (o->border != NULL)
		l->borders[0] = rc_region_ref(o->border);
	if (border != NULL)
	{
		l->borders[1] = rc_region_ref(border);
		l->server = border->server;
	}
	RC_ASSERT(o->n < o->most_lanes);
	l->number = ++o->lanes_added;
	o->lanes[o->n++] = l;
	return true;
}

/* Starts the lane if it is the first, or if the window and its server have room.  Returns whether it has. */
static bool
lane_start(rc_overlap *o, lane *l)
{
	size_t		size;

	if (l != o->lanes[0] && l->server->tally >= o->spec->scan_concurrency)
		return false;
	size = next_answer_size(o);
	if (l != o->lanes[0] && !has_room(o, size))
		return false;
	l->answer_size = size;
	rc_regionscan_limit_answers(l->scan, size);
	o->unstarted--;
	return true;
}

/* ----- cutting ----- */

/* Which part of the rest lies in the region; true: all of it. */
static bool
cut_at(const rc_overlap *o, const rc_region *region, rc_range *piece)
{
	const rc_range *rest = &o->rest;

	*piece = *rest;
	if (o->spec->reversed)
	{
		if (region->start.len == 0 || rc_bytes_compare(region->start, rest->start) <= 0)
			return true;
		piece->start = region->start;
		piece->start_inclusive = true;
		return false;
	}
	if (rc_region_ends_range(region, rest))
		return true;
	piece->stop = region->end;
	piece->stop_inclusive = false;
	return false;
}

/* What is left of the rest behind the region. */
static void
go_behind(rc_overlap *o, rc_region *region)
{
	rc_region_unref(o->border);
	o->border = rc_region_ref(region);
	if (o->spec->reversed)
	{
		o->rest.stop = region->start;
		o->rest.stop_inclusive = false;
	}
	else
	{
		o->rest.start = region->end;
		o->rest.start_inclusive = true;
	}
}

static void
end_rest(rc_overlap *o)
{
	o->has_rest = false;
	rc_region_unref(o->border);
	o->border = NULL;
}

/* Looks up the region at the beginning of the rest. */
static rc_status
find_region(rc_overlap *o, rc_error *err)
{
	const rc_range *rest = &o->rest;
	rc_locate_mode mode = RC_LOCATE_AT;

	if (o->spec->reversed && (rest->stop.len == 0 || !rest->stop_inclusive))
		mode = RC_LOCATE_BEFORE;
	else if (!o->spec->reversed && (o->border != NULL || (rest->start.len == 0 && o->spec->whole)))
		mode = RC_LOCATE_RUN;
	o->locate.ahead = rc_readspec_ahead(o->spec, rest, o->border != NULL);
	return rc_locate_step(&o->locate, o->spec->table, o->spec->reversed ? rest->stop : rest->start,
						  mode, &o->retry, &o->found, err);
}

static rc_status
cut(rc_overlap *o, rc_error *err)
{
	rc_range	piece;
	bool		all = true;
	bool		added;

	if (o->found == NULL && o->cuts)
	{
		rc_status	status = find_region(o, err);

		if (status != RC_OK)
			return status;
		/* the next look-up is another operation, however long the scan is */
		rc_retry_progress(&o->retry);
	}
	piece = o->rest;
	if (o->cuts)
		all = cut_at(o, o->found, &piece);
	added = lane_add(o, &piece, o->found);
	if (all)
		end_rest(o);
	else
		go_behind(o, o->found);
	rc_region_unref(o->found);
	o->found = NULL;
	return added ? RC_OK : rc_no_memory(err);
}

/* Ranges that come from the host are taken only when they can be read at once, since other processes may take them. */
static bool
may_feed(const rc_overlap *o, size_t tallied)
{
	return o->n == 0 || o->spec->more_ranges == NULL ||
		(o->n == tallied && o->unstarted == 0 && has_room(o, next_answer_size(o)));
}

/* Adds lanes as long as there are ranges, up to the width. */
static void
add_lanes(rc_overlap *o)
{
	size_t		tallied = o->n;

	while (!o->failed && o->n < o->width)
	{
		rc_status	status;

		if (!o->has_rest)
		{
			if (!may_feed(o, tallied))
				return;
			o->fed = o->fed || !o->feed(o->feed_ctx, &o->rest);
			if (o->fed)
				return;
			o->has_rest = true;
		}
		status = cut(o, &o->error);
		if (status == RC_AGAIN)
			return;
		o->failed = status != RC_OK;
	}
}

/* ----- all lanes ----- */

static void
lane_advance(rc_overlap *o, lane *l)
{
	bool		was_at_work = is_at_work(l);
	size_t		received = rc_regionscan_received(l->scan);
	rc_status	status;

	if (l->failed || (l->answer_size == 0 && !lane_start(o, l)))
		return;
	do
	{
		bool		ask = may_ask(o, l);

		o->load -= rc_regionscan_load(l->scan);
		status = rc_regionscan_advance(l->scan, &l->retry, ask, &l->error);
		o->load += rc_regionscan_load(l->scan);
	} while (status == RC_OK && rc_regionscan_can_ask(l->scan) && may_ask(o, l));
	l->failed = status != RC_OK && status != RC_AGAIN;
	if (l->server != NULL)
		l->server->tally += is_at_work(l) - was_at_work;
	if (rc_regionscan_received(l->scan) > received)
		o->are_small = !rc_regionscan_working(l->scan) && rc_regionscan_received(l->scan) <= small_answer(o);
}

/* Takes what has come, and asks for what there is room for: first lanes first. */
static void
advance_all(rc_overlap *o)
{
	rc_wait_kind kind = o->client->want_kind;
	size_t		at = 0;

	do
	{
		tally(o);
		for (; at < o->n; at++)
		{
			lane_advance(o, o->lanes[at]);
			if (at == 0)
				kind = o->client->want_kind;
		}
		add_lanes(o);
	} while (at < o->n);
	/* whatever else is under way, the first lane is what is waited for */
	if (o->n > 0)
		o->client->want_kind = kind;
}

static void
restart_clocks(rc_overlap *o)
{
	rc_retry_restart(&o->retry);
	for (size_t i = 0; i < o->n; i++)
		rc_retry_restart(&o->lanes[i]->retry);
}

/* Lanes that are done go, out of the middle only when rows come in any order.  True: some went. */
static bool
remove_ended(rc_overlap *o)
{
	size_t		n = o->n;

	for (size_t i = 0; i < o->n && (i == 0 || o->drifting);)
	{
		if (rc_regionscan_ended(o->lanes[i]->scan))
			lane_remove(o, i);
		else
			i++;
	}
	return o->n < n;
}

/* Do answers of other lanes than the first fill the window, all but what is on its way? */
static bool
is_full(const rc_overlap *o)
{
	size_t		waiting = 2 * o->spec->fetch_bytes;

	for (size_t i = 1; i < o->n; i++)
		waiting += rc_regionscan_waiting(o->lanes[i]->scan);
	return waiting > o->spec->scan_window;
}

/* A lane to give rows out of, NULL: none has any that may be given out. */
static lane *
choose(rc_overlap *o)
{
	if (o->n > 0 && rc_regionscan_has_rows(o->lanes[0]->scan))
		return o->lanes[0];
	if (!o->drifting && o->spec->any_order && o->n > 1)
		o->drifting = is_full(o);
	for (size_t i = 1; o->drifting && i < o->n; i++)
		if (rc_regionscan_has_rows(o->lanes[i]->scan))
			return o->lanes[i];
	return NULL;
}

/* ----- rows ----- */

/* The answer at hand is used up: the next one's first row. */
static rc_status
next_answer(rc_overlap *o, const rc_row **row, rc_error *err)
{
	rc_status	status = rc_regionscan_turn(o->current->scan, err);

	if (status != RC_OK)
		return status;
	o->width = clamp(o->width * 2, 1, o->most_lanes);
	o->is_wide = o->cuts;
	/* while these rows are read the servers are to be at work */
	rc_client_pump(o->client);
	advance_all(o);
	return rc_regionscan_row(o->current->scan, row, err);
}

static rc_status
find_row(rc_overlap *o, const rc_row **row, rc_error *err)
{
	for (;;)
	{
		rc_status	status;

		if (o->current != NULL)
		{
			status = next_answer(o, row, err);
			if (status == RC_OK && *row == NULL)
			{
				/* answers without rows may come for ever: the host is to have a look */
				rc_client_want(o->client, 0, o->client->want_kind);
				return RC_AGAIN;
			}
			if (status != RC_AGAIN)
				return status;
			o->current = NULL;
		}
		advance_all(o);
		if (remove_ended(o))
			continue;			/* room for others */
		o->current = choose(o);
		if (o->current != NULL && o->drifting)
			o->stretch = o->current->number;
		if (o->current != NULL)
			continue;
		if (o->n > 0 && !o->lanes[0]->failed)
			return RC_AGAIN;
		if (o->n > 0 || o->failed)
		{
			*err = o->n > 0 ? o->lanes[0]->error : o->error;
			return err->status;
		}
		return o->fed && !o->has_rest ? RC_OK : RC_AGAIN;
	}
}

rc_status
rc_overlap_step(rc_overlap *o, bool fresh, const rc_row **row, rc_error *err)
{
	rc_status	status = RC_OK;

	*row = NULL;
	if (o->limit > 0 && o->left == 0)
		return RC_OK;
	if (o->current != NULL)
		status = rc_regionscan_row(o->current->scan, row, err);
	if (status == RC_OK && *row == NULL)
	{
		if (fresh)
			restart_clocks(o);
		status = find_row(o, row, err);
	}
	if (*row != NULL && o->limit > 0)
		o->left--;
	return status;
}

uint32_t
rc_overlap_stretch(const rc_overlap *o)
{
	return o != NULL ? o->stretch : 0;
}

/* ----- making and closing ----- */

rc_overlap *
rc_overlap_create(const rc_readspec *spec, bool (*feed) (void *ctx, rc_range *range),
				  void *feed_ctx, uint64_t limit, rc_scanner_stats *stats)
{
	rc_client  *client = spec->client;
	bool		cuts = !spec->meta && (limit == 0 || limit > SMALL_LIMIT);

	/* a lane that keeps to the limit must be the only one */
	size_t		most_lanes = cuts && spec->scan_window > 0 ? clamp(spec->scan_window / LEAST_ANSWER, LEAST_LANES, MOST_LANES) : 1;
	rc_overlap *o = rc_client_alloc(client, sizeof(rc_overlap) + most_lanes * sizeof(lane *));

	if (o == NULL)
		return NULL;
	o->client = client;
	o->spec = spec;
	o->stats = stats;
	o->feed = feed;
	o->feed_ctx = feed_ctx;
	o->limit = o->left = limit;
	o->cuts = cuts;
	o->most_lanes = most_lanes;
	o->width = spec->whole ? most_lanes : 1;
	o->is_wide = cuts && spec->whole;
	rc_locate_init(&o->locate, client);
	rc_retry_init(&o->retry, client);
	o->retry.patience = spec->patience;
	return o;
}

void
rc_overlap_close(rc_overlap *o, bool cancelled)
{
	if (o == NULL)
		return;
	for (size_t i = 0; i < o->n; i++)
		lane_free(o, o->lanes[i], cancelled);
	rc_locate_reset(&o->locate);
	rc_region_unref(o->border);
	rc_region_unref(o->found);
	rc_client_chunks_trim(o->client);
	rc_link_trim(o->client);
	rc_client_free(o->client, o);
}
