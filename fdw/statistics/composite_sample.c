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

typedef struct KeyChoice
{
	size_t		behind;			/* the range of these keys, plus one */
	int			places;			/* that lead to them: ranges without rows lie in the same gap */
	HtableBytes keys[KEYS];
	int			nkeys;
	rc_range   *chosen;
	int			nchosen;
} KeyChoice;

/* A key for each place, in order, each as likely as the others. */
static void
choose(KeyChoice *choice)
{
	for (int i = 0; i < choice->nkeys; i++)
	{
		if (pg_prng_double(&pg_global_prng_state) * (choice->nkeys - i) < choice->places)
		{
			choice->chosen[choice->nchosen++] = (rc_range) {choice->keys[i], choice->keys[i], true, true};
			choice->places--;
		}
	}
	choice->nkeys = 0;
}

static bool
take_key(void *arg, size_t range, const rc_row *row)
{
	KeyChoice  *choice = arg;

	if (range >= choice->behind)
	{
		choose(choice);
		choice->places = (int) (range + 1 - choice->behind);
		choice->behind = range + 1;
	}
	if (choice->nkeys < KEYS)
		choice->keys[choice->nkeys++] = htable_bytes_copy(row->key);
	return true;
}

double
htable_composite_sample_bytes(const HtableSpread *spread)
{
	return KEYS * (CELL_BYTES + (spread->nsegments > 0 ? spread->segments[0].first.len : 0));
}

rc_range *
htable_composite_sample_keys(const HtableSpread *spread, rc_range *ranges, int *n)
{
	KeyChoice	choice = {.chosen = palloc_array(rc_range, *n)};
	rc_read		read = *spread->read;
	rc_error	err;

	read.ranges = ranges;
	read.nranges = *n;
	read.limit = KEYS;
	read.filter = htable_fetch_key_filter(spread->connection);
	read.accept = NULL;
	if (*n > 0 && htable_probe_rows(spread->connection, &read, take_key, &choice, spread->stats, &err) != RC_OK)
		htable_raise(spread->connection, spread->table_name, &err);
	choose(&choice);
	*n = choice.nchosen;
	return choice.chosen;
}
