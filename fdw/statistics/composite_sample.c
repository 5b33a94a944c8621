/*
 * composite_sample.c
 *		From a random place to a random row, where keys have several parts.
 *
 * A random key mostly lies between two values of the first part, and the row behind it is the
 * first of its value: the first item of an order, and of an order behind a gap.  A sample of
 * such rows has few values of each part.  So the keys of some rows are read at each place,
 * without their cells, and any of them is taken.
 */
#include "spread.h"

#include "common/pg_prng.h"

/* Keys that are read at a place. */
#define KEYS			32

/* Of a cell without its value, besides the key. */
#define CELL_BYTES		32

typedef struct Nearby
{
	size_t		behind;			/* the range of these keys, plus one */
	int			places;			/* that lead to them: ranges without rows lie in the same gap */
	HtableBytes keys[KEYS];
	int			nkeys;
	rc_range   *chosen;
	int			nchosen;
} Nearby;

/* A key for each place, in order, each as likely as the others. */
static void
choose(Nearby *nearby)
{
	for (int i = 0; i < nearby->nkeys; i++)
	{
		if (pg_prng_double(&pg_global_prng_state) * (nearby->nkeys - i) < nearby->places)
		{
			nearby->chosen[nearby->nchosen++] = (rc_range) {nearby->keys[i], nearby->keys[i], true, true};
			nearby->places--;
		}
	}
	nearby->nkeys = 0;
}

static bool
take_key(void *arg, size_t range, const rc_row *row)
{
	Nearby	   *nearby = arg;

	if (range >= nearby->behind)
	{
		choose(nearby);
		nearby->places = (int) (range + 1 - nearby->behind);
		nearby->behind = range + 1;
	}
	if (nearby->nkeys < KEYS)
		nearby->keys[nearby->nkeys++] = htable_bytes_copy(row->key);
	return true;
}

double
htable_nearby_bytes(const HtableSpread *spread)
{
	return KEYS * (CELL_BYTES + (spread->nsegments > 0 ? spread->segments[0].first.len : 0));
}

rc_range *
htable_nearby_keys(const HtableSpread *spread, rc_range *ranges, int *n)
{
	Nearby		nearby = {.chosen = palloc_array(rc_range, *n)};
	rc_read		read = *spread->read;
	rc_error	err;

	read.ranges = ranges;
	read.nranges = *n;
	read.limit = KEYS;
	read.filter = htable_fetch_key_filter(spread->connection);
	read.accept = NULL;
	if (*n > 0 && htable_probe_rows(spread->connection, &read, take_key, &nearby, spread->stats, &err) != RC_OK)
		htable_host_raise(&err, htable_session_server_name(spread->connection), spread->table_name);
	choose(&nearby);
	*n = nearby.nchosen;
	return nearby.chosen;
}
