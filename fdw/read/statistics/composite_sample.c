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

/* Number of consecutive row keys that are read from each random start key, to choose one for ANALYZE's sample. */
#define CANDIDATE_KEYS_PER_SAMPLED_ROW	32

/* Size of a cell without its value and row key. */
#define CELL_OVERHEAD_BYTES	32

typedef struct RandomKeyChooser
{
	size_t		next_range;		/* 1 + the index of the range from which `keys` were read. */
	/* Number of random start keys that lead to `keys`, including those of preceding ranges without rows. */
	int			npoints;
	HtableBytes keys[CANDIDATE_KEYS_PER_SAMPLED_ROW];
	int			nkeys;
	rc_range   *chosen;
	int			nchosen;
} RandomKeyChooser;

/*
 * Chooses one of the collected row keys for each random start key that led to them, uniformly at random, and keeps the
 * chosen keys in order.
 */
static void
choose_random_collected_keys(RandomKeyChooser *choice)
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
collect_candidate_row_key(void *arg, size_t range, const rc_row *row)
{
	RandomKeyChooser *choice = arg;

	if (range >= choice->next_range)
	{
		choose_random_collected_keys(choice);
		choice->npoints = (int) (range + 1 - choice->next_range);
		choice->next_range = range + 1;
	}
	if (choice->nkeys < CANDIDATE_KEYS_PER_SAMPLED_ROW)
		choice->keys[choice->nkeys++] = htable_bytes_copy(row->key);
	return true;
}

double
htable_composite_sample_bytes(const HtableSpread *spread)
{
	return CANDIDATE_KEYS_PER_SAMPLED_ROW * (CELL_OVERHEAD_BYTES +
											 (spread->nsegments > 0 ? spread->segments[0].first.len : 0));
}

rc_range *
htable_composite_sample_keys(const HtableSpread *spread, rc_range *ranges, int *n)
{
	RandomKeyChooser choice = {.chosen = palloc_array(rc_range, *n)};
	rc_read		read = *spread->read;
	rc_error	err;

	read.ranges = ranges;
	read.nranges = *n;
	read.limit = CANDIDATE_KEYS_PER_SAMPLED_ROW;
	read.filter = htable_fetch_key_filter(spread->connection);
	read.accept = NULL;
	if (*n > 0 &&
		htable_probe_rows(spread->connection, &read, collect_candidate_row_key, &choice, spread->stats, &err) != RC_OK)
		htable_raise(spread->connection, spread->table_name, &err);
	choose_random_collected_keys(&choice);
	*n = choice.nchosen;
	return choice.chosen;
}
