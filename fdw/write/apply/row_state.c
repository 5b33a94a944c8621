/*
 * row_state.c
 *		Looks rows up before they are written: their visible cells, and the delete markers that
 *		could hide a put.
 *
 * Only a raw read returns delete markers, and it also returns the cells that they hide.  The newest entry of each
 * column is usually enough.  Otherwise the row is read again: normally, if a marker hides a single version; raw
 * with all versions, if a cell without a qualifier may conceal a family marker.
 *
 * A raw read also returns cells that their family's TTL has expired, and in newer releases of HBase their own TTL.
 * There a normal read confirms the cells that would make the caller refuse or skip a row.  If the table is known to
 * have such TTLs, it confirms every row, since a write would otherwise revive an expired one, or fail its condition.
 */
#include "apply.h"

/* A cell that expires within this time may have expired by a region server's clock. */
#define CLOCK_SKEW_MS	60000

/* Lookups copy a longer cell value only if the change has a condition on it. */
#define MAX_COPIED_VALUE_BYTES	256

/* Placeholder for the value of a copied cell whose real value was omitted. */
static const uint8_t omitted_value[1];

typedef struct RowStateLookup
{
	const HtableMultiGet *get;
	int64		earliest;
	rc_scanner_stats *stats;
	HtableRowState *states;
	List	   *unclear;		/* Indexes of the keys whose visible cells need another read. */
	List	   *assumed;		/* Indexes of the keys whose newest marker needs another read. */
	List	   *unconfirmed;	/* In a raw read of all versions: indexes of the keys whose versions need one. */
	bool	   *found;			/* While only get->used is read: has the key a visible cell there?  Otherwise NULL. */

	/* The read in progress. */
	const List *key_indexes;	/* Indexes in get->keys of the keys to read, sorted by key. */
	HtableFetch *started;		/* The first read, if it has been sent in advance. */
	int		   *first;			/* For each distinct key, its first index in `key_indexes`. */
	void		(*on_row) (struct RowStateLookup *lookup, int key_index, const rc_row *row);
	bool		has_expiry;
	HtableExpiry expiry;
} RowStateLookup;

/* ---- copies ---- */

bool
htable_change_compares_column(const rc_netrow *net, rc_bytes family, rc_bytes qualifier)
{
	rc_net_compared column = {family, qualifier};

	return net != NULL && net->ncompared > 0 &&
		bsearch(&column, net->compared, net->ncompared, sizeof(column), htable_column_order) != NULL;
}

static bool
should_copy_cell_value(const rc_cell *cell, const rc_netrow *net)
{
	return cell->value.len <= MAX_COPIED_VALUE_BYTES ||
		htable_change_compares_column(net, cell->family, cell->qualifier);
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

		size += sizeof(rc_cell) + cell->family.len + cell->qualifier.len;
		if (should_copy_cell_value(cell, net))
			size += cell->value.len;
	}
	cells = palloc_extended(size, MCXT_ALLOC_HUGE);
	at = (char *) (cells + row->ncells);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		cells[i] = *cell;
		cells[i].family = htable_bytes_copy_to(&at, cell->family);
		cells[i].qualifier = htable_bytes_copy_to(&at, cell->qualifier);
		if (should_copy_cell_value(cell, net))
			cells[i].value = htable_bytes_copy_to(&at, cell->value);
		else
			cells[i].value = (rc_bytes) {omitted_value, sizeof(omitted_value)};
	}
	Assert(at == (char *) cells + size);
	return cells;
}

bool
htable_cell_value_was_omitted(const rc_cell *cell)
{
	return cell->value.data == omitted_value;
}

/* ---- versions ---- */

/* bsearch comparator of a version and a cell.  In a raw row, the markers of a timestamp come before its cell. */
static int
compare_version_with_cell(const void *a, const void *b)
{
	const rc_net_version *version = a;
	const rc_cell *cell = b;
	int			cmp = htable_name_compare(version->family, version->qualifier, cell->family, cell->qualifier);

	if (cmp == 0 && version->timestamp != (int64) cell->timestamp)
		cmp = version->timestamp > (int64) cell->timestamp ? -1 : 1;
	return cmp != 0 ? cmp : cell->type != RC_CELL_PUT;
}

/* Returns the first match: if the version was overwritten, a raw row has the latest value first. */
const rc_cell *
htable_find_version(const rc_row *row, const rc_net_version *version)
{
	const rc_cell *cell = bsearch(version, row->cells, row->ncells, sizeof(rc_cell), compare_version_with_cell);

	while (cell != NULL && cell > row->cells && compare_version_with_cell(version, cell - 1) == 0)
		cell--;
	return cell;
}

/* ---- callbacks that derive states from the rows read ---- */

static void
deliver_visible_cells(RowStateLookup *lookup, int key_index, const rc_row *row)
{
	const HtableMultiGet *get = lookup->get;

	if (lookup->found != NULL && !(lookup->found[key_index] = row->ncells > 0))
		return;
	if (get->take != NULL)
		get->take(get->ctx, key_index, row);
	else
		lookup->states[key_index].visible = (rc_row) {get->keys[key_index], htable_cells_copy(row, NULL), row->ncells};
}

static void
store_newest_timestamps(RowStateLookup *lookup, int key_index, const rc_row *raw)
{
	HtableRowState *state = &lookup->states[key_index];

	state->newest_marker = -1;
	for (size_t i = 0; i < raw->ncells; i++)
	{
		state->newest = Max(state->newest, (int64) raw->cells[i].timestamp);
		if (raw->cells[i].type != RC_CELL_PUT)
			state->newest_marker = Max(state->newest_marker, (int64) raw->cells[i].timestamp);
	}
}

/*
 * A shared table's expired row fails the write's condition, which sets the hint.  An exclusive table tests no
 * condition, so it needs an answer.
 */
static bool
may_have_expired_cells(RowStateLookup *lookup, const rc_row *row)
{
	const HtableMultiGet *get = lookup->get;
	bool		is_untested = get->mapping != NULL && get->mapping->options->exclusive && !get->mapping->has_mvcc;

	if ((get->mapping != NULL && get->mapping->ttl != NULL) || htable_has_expiring_cells(get->table_name))
		return true;
	if (!lookup->has_expiry)
		lookup->expiry = htable_family_expiry(get->connection, get->table_name, is_untested);
	lookup->has_expiry = true;
	if (lookup->expiry.families.n > 0)
	{
		int64		expired_before = htable_instant_now() + CLOCK_SKEW_MS - lookup->expiry.least_ttl * 1000;

		for (size_t i = 0; i < row->ncells; i++)
		{
			if ((int64) row->cells[i].timestamp < expired_before &&
				htable_kept_families_contain(&lookup->expiry.families, row->cells[i].family))
				return true;
		}
	}
	return is_untested && !lookup->expiry.is_known;
}

/* Could an expired cell among these mislead the caller? */
static bool
needs_confirmation(RowStateLookup *lookup, int key_index, const rc_row *row)
{
	const HtableMultiGet *get = lookup->get;
	HtableExpiry expiry;
	bool		may_be_expired;

	if (get->is_obstacle == NULL || row->ncells == 0)
		return false;
	may_be_expired = get->max_versions != RC_ALL_VERSIONS && may_have_expired_cells(lookup, row);
	if (!may_be_expired && !get->is_obstacle(get->ctx, key_index, row))
		return false;
	if (!htable_raw_reads_omit_expired_cells(get->connection))
		return true;
	expiry = htable_family_expiry(get->connection, get->table_name, true);
	return !expiry.is_known || expiry.families.n > 0;
}

static void
derive_state_from_raw_row(RowStateLookup *lookup, int key_index, const rc_row *raw)
{
	HtableRowState *state = &lookup->states[key_index];
	rc_row		visible;
	int64		assumed;
	bool		unclear;

	store_newest_timestamps(lookup, key_index, raw);
	htable_arena_raise_if_failed(rc_netrow_visible_of_raw_row(&htable_arena, raw, &visible, &assumed, &unclear));
	/*
	 * A family delete marker that a cell may conceal needs another read only if it could hide an explicit timestamp,
	 * or lies in the future.
	 */
	if (assumed > state->newest_marker && (assumed >= lookup->earliest || assumed > htable_instant_now()))
		lookup->assumed = lappend_int(lookup->assumed, key_index);
	state->newest_marker = assumed;
	if (unclear || needs_confirmation(lookup, key_index, &visible))
		lookup->unclear = lappend_int(lookup->unclear, key_index);
	else
		deliver_visible_cells(lookup, key_index, &visible);
	pfree(unconstify(rc_cell *, visible.cells));
}

/* Delivers the cells as they were read, unless they need confirmation.  The key's state then keeps a copy. */
static void
deliver_or_keep_cells(RowStateLookup *lookup, int key_index, const rc_row *row)
{
	if (!needs_confirmation(lookup, key_index, row))
		deliver_visible_cells(lookup, key_index, row);
	else
	{
		htable_row_copy_cells(&lookup->states[key_index].visible, row);
		lookup->unconfirmed = lappend_int(lookup->unconfirmed, key_index);
	}
}

/* Delivers the kept delete markers, and those of the kept versions that a normal read has returned in `living`. */
static void
deliver_confirmed_versions(RowStateLookup *lookup, int key_index, const rc_row *living)
{
	rc_row		raw = lookup->states[key_index].visible;
	rc_cell    *cells = unconstify(rc_cell *, raw.cells);
	size_t		n = 0;

	for (const rc_cell *cell = raw.cells; cell < raw.cells + raw.ncells; cell++)
	{
		rc_net_version version = {cell->family, cell->qualifier, (int64) cell->timestamp};

		if (cell->type != RC_CELL_PUT || (living != NULL && htable_find_version(living, &version) != NULL))
			cells[n++] = *cell;
	}
	lookup->states[key_index].visible.ncells = 0;
	deliver_visible_cells(lookup, key_index, &(rc_row) {lookup->get->keys[key_index], cells, n});
}

/* ---- reads ---- */

static void
pass_row_to_all_equal_keys(void *ctx, int key, const rc_row *row)
{
	RowStateLookup *lookup = ctx;

	for (int i = lookup->first[key]; i < lookup->first[key + 1]; i++)
		lookup->on_row(lookup, list_nth_int(lookup->key_indexes, i), row);
}

static void
read_rows_of_keys(RowStateLookup *lookup, const List *key_indexes, bool raw, int versions,
				  void (*on_row) (RowStateLookup *, int, const rc_row *))
{
	int			n = list_length(key_indexes);
	rc_bytes   *keys = palloc_extended(sizeof(rc_bytes) * n, MCXT_ALLOC_HUGE);
	HtableMultiGet get = *lookup->get;

	lookup->key_indexes = key_indexes;
	lookup->first = palloc(sizeof(int) * (n + 1));
	lookup->on_row = on_row;
	get.nkeys = 0;
	for (int i = 0; i < n; i++)
	{
		rc_bytes	key = lookup->get->keys[list_nth_int(key_indexes, i)];

		if (i > 0 && rc_bytes_equal(key, keys[get.nkeys - 1]))
			continue;
		lookup->first[get.nkeys] = i;
		keys[get.nkeys++] = key;
	}
	lookup->first[get.nkeys] = n;
	if (lookup->found != NULL)
	{
		get.families = get.used.names;
		get.nfamilies = (int) get.used.n;
	}
	get.keys = keys;
	get.raw = raw;
	get.max_versions = versions;
	get.no_values = get.no_values || on_row == store_newest_timestamps;
	get.take = pass_row_to_all_equal_keys;
	get.ctx = lookup;
	get.started = lookup->started;
	lookup->started = NULL;
	htable_get_rows_by_key(&get, lookup->stats);
}

static int
compare_indexes_by_row_key(const void *a, const void *b, void *arg)
{
	const rc_bytes *keys = arg;

	return htable_bytes_compare(keys[lfirst_int((const ListCell *) a)], keys[lfirst_int((const ListCell *) b)]);
}

static void
look_up_keys(RowStateLookup *lookup, const List *key_indexes)
{
	const HtableMultiGet *get = lookup->get;

	lookup->assumed = lookup->unclear = lookup->unconfirmed = NIL;
	if (get->raw && get->max_versions != RC_ALL_VERSIONS)
		read_rows_of_keys(lookup, key_indexes, true, get->max_versions, derive_state_from_raw_row);
	else
		read_rows_of_keys(lookup, key_indexes, get->raw, get->max_versions, deliver_or_keep_cells);
	read_rows_of_keys(lookup, lookup->assumed, true, RC_ALL_VERSIONS, store_newest_timestamps);
	read_rows_of_keys(lookup, lookup->unclear, false, 1, deliver_visible_cells);
	read_rows_of_keys(lookup, lookup->unconfirmed, false, RC_ALL_VERSIONS, deliver_confirmed_versions);
	foreach_int(key_index, lookup->unconfirmed)
	{
		if (lookup->states[key_index].visible.ncells > 0)
			deliver_confirmed_versions(lookup, key_index, NULL);
	}
}

/* Returns the keys that have no visible cell in the used families, and may yet have a row. */
static List *
look_up_used_families(RowStateLookup *lookup, const List *key_indexes)
{
	List	   *missing = NIL;

	lookup->found = palloc0_array(bool, lookup->get->nkeys);
	look_up_keys(lookup, key_indexes);
	foreach_int(index, key_indexes)
	{
		if (!lookup->found[index])
			missing = lappend_int(missing, index);
	}
	lookup->found = NULL;
	return missing;
}

static bool
reads_used_families_first(const HtableMultiGet *get)
{
	return get->used.n > 0 && (get->nkeys >= HTABLE_MIN_KEYS_TO_OMIT_FAMILIES || get->expected == RC_EXPECT_PRESENT);
}

void
htable_start_lookup_of_row_states(HtableMultiGet *get, rc_scanner_stats *stats)
{
	HtableMultiGet first = *get;

	if (reads_used_families_first(get))
	{
		first.families = get->used.names;
		first.nfamilies = (int) get->used.n;
	}
	get->started = htable_start_get_of_rows(&first, stats);
}

HtableRowState *
htable_look_up_row_states(const HtableMultiGet *get, int64 earliest, rc_scanner_stats *stats)
{
	RowStateLookup lookup = {get, earliest, stats,.started = get->started};
	List	   *key_indexes = NIL;

	Assert(get->is_obstacle == NULL || (get->raw && (get->take != NULL || get->max_versions != RC_ALL_VERSIONS)));
	if (get->nkeys == 0)
		return NULL;
	lookup.states = palloc_extended(sizeof(HtableRowState) * get->nkeys, MCXT_ALLOC_HUGE);
	for (int i = 0; i < get->nkeys; i++)
	{
		lookup.states[i] = HTABLE_NO_STATE;
		key_indexes = lappend_int(key_indexes, i);
	}
	qsort_arg(list_head(key_indexes), get->nkeys, sizeof(ListCell), compare_indexes_by_row_key, (void *) get->keys);
	if (reads_used_families_first(get))
		key_indexes = look_up_used_families(&lookup, key_indexes);
	look_up_keys(&lookup, key_indexes);
	if (get->denied != NULL)
	{
		for (int i = 0; i < get->nkeys; i++)
			lookup.states[i].denied = *get->denied;
	}
	return lookup.states;
}
