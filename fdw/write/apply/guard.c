/*
 * guard.c
 *		Filters that make HBase refuse a change unless the cells that it removes or overwrites
 *		still have the timestamps that were read.
 *
 * A delete marker carries the timestamp of what it deletes, and a put may carry one that was
 * chosen to lie above the cell that it overwrites.  A cell that somebody writes between the read
 * and the write would survive the marker, or hide the put.  The guard is tested under the row's
 * lock in the region server, so it also holds against programs outside of PostgreSQL.
 */
#include "apply.h"

static const rc_host *const host = &htable_arena;

/* The cells of one family: those read from HBase, and those that the change writes. */
typedef struct FamilyCells
{
	rc_bytes	name;
	const rc_cell *stored;
	size_t		nstored;
	const rc_net_cell *written;
	size_t		nwritten;
} FamilyCells;

rc_filter *
htable_filter_list(bool must_pass_all, const List *filters)
{
	rc_filter **array = palloc_extended(sizeof(rc_filter *) * list_length(filters), MCXT_ALLOC_HUGE);

	foreach_ptr(rc_filter, filter, filters)
		array[foreach_current_index(filter)] = filter;
	if (list_length(filters) == 1)
		return array[0];
	return rc_filter_list(host, must_pass_all, array, list_length(filters));
}

/* Returns a filter which requires each cell of the row to be in another family, or to pass one of the tests. */
static rc_filter *
filter_every_cell_of_family(rc_bytes family, List *tests)
{
	tests = lappend(tests, rc_filter_family(host, RC_NOT_EQUAL, family));
	return rc_filter_every_cell(host, htable_filter_list(false, tests));
}

/* ---- whole families ---- */

/*
 * Returns a filter which requires each cell of the family to have one of the timestamps that were read.  HBase also
 * shows it the older versions of an empty qualifier, since it cannot seek over the family's delete markers.  So after a
 * rejection, that column may have any timestamp.
 */
static rc_filter *
filter_family_timestamps_unchanged(const FamilyCells *family, const rc_row *rejected)
{
	int64	   *times = palloc_extended(sizeof(int64) * Max(family->nstored, 1), MCXT_ALLOC_HUGE);
	size_t		n = htable_distinct_times(family->stored, family->nstored, times);
	List	   *tests = n > 0 ? list_make1(rc_filter_timestamps(host, times, n)) : NIL;
	rc_bytes	empty = htable_text_bytes("");

	if (rc_net_find_stored(rejected, family->name, empty) != NULL)
		tests = lappend(tests, rc_filter_qualifier(host, RC_EQUAL, empty));
	return filter_every_cell_of_family(family->name, tests);
}

/*
 * Returns a filter that rejects new qualifiers in the family.  Timestamps alone do not reveal them, since
 * checkAndMutate may give a new column the future timestamp of an old one.
 */
static rc_filter *
filter_rejecting_new_columns(const FamilyCells *family)
{
	List	   *known = NIL;

	for (size_t i = 0; i < family->nstored; i++)
		known = lappend(known, rc_filter_qualifier(host, RC_EQUAL, family->stored[i].qualifier));
	return filter_every_cell_of_family(family->name, known);
}

static rc_filter *
filter_rejecting_new_families(const List *names)
{
	List	   *known = NIL;

	foreach_ptr(const rc_bytes, name, names)
		known = lappend(known, rc_filter_family(host, RC_EQUAL, *name));
	return rc_filter_every_cell(host, htable_filter_list(false, known));
}

/* ---- single columns ---- */

/* Returns the stored timestamp of each written column, or -1 if the column has no cell from `since` on. */
static int64 *
old_timestamps_of_written_columns(const FamilyCells *family, int64 since)
{
	int64	   *times = palloc(sizeof(int64) * family->nwritten);
	size_t		at = 0;

	for (size_t i = 0; i < family->nwritten; i++)
	{
		rc_bytes	qualifier = family->written[i].qualifier;

		while (at < family->nstored && htable_bytes_compare(family->stored[at].qualifier, qualifier) < 0)
			at++;
		if (at < family->nstored && rc_bytes_equal(family->stored[at].qualifier, qualifier) &&
			(int64) family->stored[at].timestamp >= since)
			times[i] = (int64) family->stored[at].timestamp;
		else
			times[i] = -1;
	}
	return times;
}

/*
 * Returns a filter that accepts the timestamp that was read (`seen`).  If put_at is set, as for a recently written
 * row, it also accepts later timestamps that cannot hide the put.
 */
static rc_filter *
accepted_timestamps_filter(int64 seen, int64 put_at)
{
	int64		times[HTABLE_HOT_ROW_MAX_AGE_MS + 1];
	int			n = 1;

	if (put_at > seen && put_at - seen <= HTABLE_HOT_ROW_MAX_AGE_MS)
		n += (int) (put_at - seen);
	for (int i = 0; i < n; i++)
		times[i] = seen + i;
	return rc_filter_timestamps(host, times, n);
}

/*
 * Adds filters which test that the written columns of a family keep their timestamps.  Columns with the same timestamp
 * share a filter.  One of them must still have its cell, or a delete marker might hide the put.
 */
static void
add_column_timestamp_filters(HtableTimestampGuard *guard, const FamilyCells *family, int64 since, int64 put_at)
{
	int64	   *times = old_timestamps_of_written_columns(family, since);
	bool	   *done = palloc0(sizeof(bool) * family->nwritten);

	Assert(family->nwritten <= HTABLE_MAX_GUARDED_COLUMNS);
	for (size_t i = 0; i < family->nwritten; i++)
	{
		List	   *others = NIL;
		List	   *tests;

		for (size_t j = i; j < family->nwritten; j++)
		{
			if (done[j] || times[j] != times[i])
				continue;
			done[j] = true;
			others = lappend(others, rc_filter_qualifier(host, RC_NOT_EQUAL, family->written[j].qualifier));
		}
		if (others == NIL)
			continue;
		tests = list_make1(htable_filter_list(true, others));
		if (times[i] >= 0)
		{
			tests = lappend(tests, accepted_timestamps_filter(times[i], put_at));
			guard->filters = lappend(guard->filters,
									 rc_filter_column_exists(host, family->name, family->written[i].qualifier, true));
			guard->present = lappend(guard->present, (void *) &family->written[i]);
		}
		guard->filters = lappend(guard->filters, filter_every_cell_of_family(family->name, tests));
	}
}

/* ---- a change ---- */

static List *
append_name_if_missing(List *names, const rc_bytes *name)
{
	foreach_ptr(const rc_bytes, known, names)
	{
		if (rc_bytes_equal(*known, *name))
			return names;
	}
	if (name->len > 0)
		names = lappend(names, (void *) name);
	return names;
}

static List *
families_of_row_or_change(const rc_netrow *net, const rc_row *stored)
{
	List	   *names = NIL;

	for (size_t i = 0; i < stored->ncells; i++)
		names = append_name_if_missing(names, &stored->cells[i].family);
	for (size_t i = 0; i < net->ncells; i++)
		names = append_name_if_missing(names, &net->cells[i].family);
	for (size_t i = 0; i < net->emptied.n; i++)
		names = append_name_if_missing(names, &net->emptied.names[i]);
	for (size_t i = 0; i < net->nscopes; i++)
		names = append_name_if_missing(names, &net->scopes[i].family);
	return names;
}

static FamilyCells
collect_cells_of_family(const rc_netrow *net, const rc_row *stored, rc_bytes name)
{
	FamilyCells family = {name};

	for (size_t i = 0; i < stored->ncells; i++)
	{
		if (rc_bytes_equal(stored->cells[i].family, name) && family.nstored++ == 0)
			family.stored = &stored->cells[i];
	}
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (rc_bytes_equal(net->cells[i].family, name) && family.nwritten++ == 0)
			family.written = &net->cells[i];
	}
	return family;
}

static bool
change_has_scope_in_family(const rc_netrow *net, rc_bytes family)
{
	for (size_t i = 0; i < net->nscopes; i++)
	{
		if (net->scopes[i].family.len == 0 || rc_bytes_equal(net->scopes[i].family, family))
			return true;
	}
	return false;
}

HtableTimestampGuard
htable_make_timestamp_guard(const rc_netrow *net, const HtableConditionInputs *form, int64 since)
{
	HtableTimestampGuard guard = {NIL, NIL};
	List	   *names = families_of_row_or_change(net, form->stored);

	foreach_ptr(const rc_bytes, name, names)
	{
		FamilyCells family = collect_cells_of_family(net, form->stored, *name);
		bool		in_scope = change_has_scope_in_family(net, family.name);
		bool		names_columns = in_scope && family.nstored > 0 && family.nstored <= HTABLE_MAX_GUARDED_COLUMNS;
		bool		as_whole = in_scope || rc_netrow_has_family(&net->emptied, family.name) ||
			family.nwritten > HTABLE_MAX_GUARDED_COLUMNS;
		bool		tests_family = form->guarded ? as_whole : in_scope && !names_columns;

		if (tests_family)
			guard.filters = lappend(guard.filters, filter_family_timestamps_unchanged(&family, form->rejected));
		else if (form->guarded && family.nwritten > 0)
			add_column_timestamp_filters(&guard, &family, since, form->put_at);
		if (names_columns)
			guard.filters = lappend(guard.filters, filter_rejecting_new_columns(&family));
	}
	if (net->emptied.all && names != NIL)
		guard.filters = lappend(guard.filters, filter_rejecting_new_families(names));
	return guard;
}
