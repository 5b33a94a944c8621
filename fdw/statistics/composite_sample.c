/*
 * composite_sample.c
 *		Turns random sample points into random rows, for composite row keys.
 *
 * A random key mostly lies between two values of the first key part, so the next row is the first with its value: the
 * first item of an order, and of an order that follows a gap.  A sample of such rows has few distinct values of each
 * part.  So several keys are read at each sample point, without values, and one of them is chosen at random.
 */
#include "spread.h"

#include "common/pg_prng.h"

/* Number of row keys that are read at each sample point. */
#define KEYS_PER_POINT	32

/* Size of a cell without its value and row key. */
#define EMPTY_CELL_BYTES	32

typedef struct KeyChoice
{
	size_t		next_range;		/* 1 + the index of the range from which `keys` were read. */
	int			npoints;		/* Sample points that lead to `keys`, including preceding ranges without rows. */
	HtableBytes keys[KEYS_PER_POINT];
	int			nkeys;
	rc_range   *chosen;
	int			nchosen;
} KeyChoice;

/* Chooses one of the collected keys for each sample point, uniformly at random, and keeps them in key order. */
static void
choose_keys(KeyChoice *choice)
{
	for (int i = 0; i < choice->nkeys; i++)
	{
		if (pg_prng_double(&pg_global_prng_state) * (choice->nkeys - i) < choice->npoints)
		{
			choice->chosen[choice->nchosen++] = (rc_range) {choice->keys[i], choice->keys[i], true, true};
			choice->npoints--;
		}
	}
	choice->nkeys = 0;
}

static bool
take_key(void *arg, size_t range, const rc_row *row)
{
	KeyChoice  *choice = arg;

	if (range >= choice->next_range)
	{
		choose_keys(choice);
		choice->npoints = (int) (range + 1 - choice->next_range);
		choice->next_range = range + 1;
	}
	if (choice->nkeys < KEYS_PER_POINT)
		choice->keys[choice->nkeys++] = htable_bytes_copy(row->key);
	return true;
}

double
htable_composite_sample_bytes(const HtableSpread *spread)
{
	return KEYS_PER_POINT * (EMPTY_CELL_BYTES + (spread->nsegments > 0 ? spread->segments[0].first.len : 0));
}

rc_range *
htable_composite_sample_keys(const HtableSpread *spread, rc_range *ranges, int *n)
{
	KeyChoice	choice = {.chosen = palloc_array(rc_range, *n)};
	rc_read		read = *spread->read;
	rc_error	err;

	read.ranges = ranges;
	read.nranges = *n;
	read.limit = KEYS_PER_POINT;
	read.filter = htable_fetch_key_filter(spread->connection);
	read.accept = NULL;
	if (*n > 0 && htable_probe_rows(spread->connection, &read, take_key, &choice, spread->stats, &err) != RC_OK)
		htable_raise(spread->connection, spread->table_name, &err);
	choose_keys(&choice);
	*n = choice.nchosen;
	return choice.chosen;
}
