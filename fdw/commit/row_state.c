/*
 * row_state.c
 *		Looks rows up before they are written: their visible cells, and the delete markers that
 *		could hide a put.
 *
 * Only a raw read shows markers, and it also shows what they hide.  The newest entry of each column
 * usually decides.  A row is read once more where it does not: as HBase shows it, if a marker hides
 * a single version; with all versions, if a cell without a qualifier may conceal a family's marker.
 */
#include "commit_parts.h"

/* A value of more bytes is copied only if it is compared. */
#define LONGEST_KEPT	256

static const uint8_t left_out[1];

typedef struct Lookup
{
	const HtableGet *get;
	int64		earliest;
	rc_scanner_stats *stats;
	HtableRowState *states;
	List	   *unclear;		/* Places of the keys whose visible cells need another read. */
	List	   *assumed;		/* Places of the keys whose newest marker needs another read. */

	/* The read in progress. */
	const List *places;			/* In the order of their keys. */
	int		   *first;			/* For each distinct key, its first index in `places`. */
	void		(*take) (struct Lookup *lookup, int place, const rc_row *row);
} Lookup;

/* ---- copies ---- */

bool
htable_change_compares(const rc_netrow *net, rc_bytes family, rc_bytes qualifier)
{
	rc_net_compared column = {family, qualifier};

	return net != NULL && net->ncompared > 0 &&
		bsearch(&column, net->compared, net->ncompared, sizeof(column), htable_compared_compare) != NULL;
}

static bool
keeps_value(const rc_cell *cell, const rc_netrow *net)
{
	return cell->value.len <= LONGEST_KEPT || htable_change_compares(net, cell->family, cell->qualifier);
}

rc_cell *
htable_cells_copy(const rc_row *row, const rc_netrow *net)
{
	Size		size = 0;
	rc_cell    *cells;
	char	   *at;

	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		size += sizeof(rc_cell) + cell->family.len + cell->qualifier.len + (keeps_value(cell, net) ? cell->value.len : 0);
	}
	cells = palloc_extended(size, MCXT_ALLOC_HUGE);
	at = (char *) (cells + row->ncells);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		cells[i] = *cell;
		cells[i].family = htable_bytes_place(&at, cell->family);
		cells[i].qualifier = htable_bytes_place(&at, cell->qualifier);
		cells[i].value = keeps_value(cell, net) ? htable_bytes_place(&at, cell->value) : (rc_bytes) {left_out, sizeof(left_out)};
	}
	return cells;
}

bool
htable_cell_is_left_out(const rc_cell *cell)
{
	return cell->value.data == left_out;
}

/* ---- what a read says of a row ---- */

static void
take_cells(Lookup *lookup, int place, const rc_row *row)
{
	const HtableGet *get = lookup->get;

	if (get->take != NULL)
		get->take(get->ctx, place, row);
	else
		lookup->states[place].visible = (rc_row) {get->keys[place], htable_cells_copy(row, NULL), row->ncells};
}

static void
take_timestamps(Lookup *lookup, int place, const rc_row *raw)
{
	HtableRowState *state = &lookup->states[place];

	state->newest_marker = -1;
	for (size_t i = 0; i < raw->ncells; i++)
	{
		state->newest = Max(state->newest, (int64) raw->cells[i].timestamp);
		if (raw->cells[i].type != RC_CELL_PUT)
			state->newest_marker = Max(state->newest_marker, (int64) raw->cells[i].timestamp);
	}
}

static void
take_raw(Lookup *lookup, int place, const rc_row *raw)
{
	HtableRowState *state = &lookup->states[place];
	rc_row		visible;
	int64		assumed;
	bool		unclear;

	take_timestamps(lookup, place, raw);
	htable_arena_check(rc_netrow_visible(&htable_arena, raw, &visible, &assumed, &unclear));
	/* A marker that is only assumed does no harm, unless it hides a given timestamp or lies in the future. */
	if (assumed > state->newest_marker && (assumed >= lookup->earliest || assumed > htable_instant_now()))
		lookup->assumed = lappend_int(lookup->assumed, place);
	state->newest_marker = assumed;
	if (unclear)
		lookup->unclear = lappend_int(lookup->unclear, place);
	else
		take_cells(lookup, place, &visible);
	pfree(unconstify(rc_cell *, visible.cells));
}

/* ---- reads ---- */

static void
take_for_each_place(void *ctx, int key, const rc_row *row)
{
	Lookup	   *lookup = ctx;

	for (int i = lookup->first[key]; i < lookup->first[key + 1]; i++)
		lookup->take(lookup, list_nth_int(lookup->places, i), row);
}

static void
read_places(Lookup *lookup, const List *places, bool raw, int versions, void (*take) (Lookup *, int, const rc_row *))
{
	int			n = list_length(places);
	rc_bytes   *keys = palloc_extended(sizeof(rc_bytes) * n, MCXT_ALLOC_HUGE);
	HtableGet	get = *lookup->get;

	lookup->places = places;
	lookup->first = palloc(sizeof(int) * (n + 1));
	lookup->take = take;
	get.nkeys = 0;
	for (int i = 0; i < n; i++)
	{
		rc_bytes	key = lookup->get->keys[list_nth_int(places, i)];

		if (i > 0 && rc_bytes_equal(key, keys[get.nkeys - 1]))
			continue;
		lookup->first[get.nkeys] = i;
		keys[get.nkeys++] = key;
	}
	lookup->first[get.nkeys] = n;
	get.keys = keys;
	get.raw = raw;
	get.max_versions = versions;
	get.no_values = get.no_values || take == take_timestamps;
	get.take = take_for_each_place;
	get.ctx = lookup;
	htable_rows_get(&get, lookup->stats);
}

static int
compare_places(const void *a, const void *b, void *arg)
{
	const rc_bytes *keys = arg;

	return htable_bytes_compare(keys[lfirst_int((const ListCell *) a)], keys[lfirst_int((const ListCell *) b)]);
}

HtableRowState *
htable_row_states(const HtableGet *get, int64 earliest, rc_scanner_stats *stats)
{
	Lookup		lookup = {get, earliest, stats};
	List	   *places = NIL;

	if (get->nkeys == 0)
		return NULL;
	lookup.states = palloc_extended(sizeof(HtableRowState) * get->nkeys, MCXT_ALLOC_HUGE);
	for (int i = 0; i < get->nkeys; i++)
	{
		lookup.states[i] = HTABLE_NO_STATE;
		places = lappend_int(places, i);
	}
	qsort_arg(list_head(places), get->nkeys, sizeof(ListCell), compare_places, (void *) get->keys);
	read_places(&lookup, places, get->raw, get->max_versions, get->raw && get->max_versions != RC_ALL_VERSIONS ? take_raw : take_cells);
	read_places(&lookup, lookup.assumed, true, RC_ALL_VERSIONS, take_timestamps);
	read_places(&lookup, lookup.unclear, false, 1, take_cells);
	for (int i = 0; i < get->nkeys && get->denied != NULL; i++)
		lookup.states[i].denied = *get->denied;
	return lookup.states;
}
