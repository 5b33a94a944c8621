/*
 * condition_filter.c
 *		Builds the conditions of writes, which HBase tests under the row's lock.
 *
 * HBase's plain condition tests one column, and treats an empty cell as absent.  Any other condition needs a
 * filter, which a row without cells never passes.
 *
 * Each filter of a list sees every cell of the row, so for a map of n members a list makes n * n tests under the
 * row's lock.  From MIN_COLUMNS_TO_USE_FILTER_TREE cells on, they are instead found by name in a tree of filters, and
 * counted.  A column that must have no cell always gets its own filter.
 */
#include "apply.h"

/* Minimum number of compared columns for a tree of filters, in which not every filter sees each cell of the row. */
#define MIN_COLUMNS_TO_USE_FILTER_TREE	16

/* A column that has a cell, even an empty one, differs from this value.  A column without a cell does not. */
#define UNLIKELY_VALUE	"\377\376absent"

/* Filters are allocated in the current memory context, and freed with it. */
static const rc_host *const host = &htable_arena;

static rc_condition
condition_from_all_filters(const List *filters)
{
	rc_condition condition = {.kind = RC_CONDITION_FILTER};

	htable_arena_raise_if_failed(rc_filter_encode(htable_filter_list(true, filters), &condition.filter) == RC_OK);
	return condition;
}

/* ---- tests that a row exists ---- */

/* Appends a filter that drops the cells of all other families. */
static List *
add_family_filter(List *filters, const rc_net_families *families)
{
	List	   *arms = NIL;

	if (families->all || families->n == 0)
		return filters;
	for (size_t i = 0; i < families->n; i++)
		arms = lappend(arms, rc_filter_family(host, RC_EQUAL, families->names[i]));
	return lappend(filters, htable_filter_list(false, arms));
}

/* ---- tests that columns are unchanged ---- */

/* Moves the columns that must have a value from `found` to a new array of cells, sorted in HBase's order. */
static rc_cell *
extract_columns_with_values(HtableCompared *found, int *n, int *ncells)
{
	rc_cell    *cells = palloc0(sizeof(rc_cell) * *n);
	int			kept = 0;

	*ncells = 0;
	for (int i = 0; i < *n; i++)
	{
		if (found[i].value.data == NULL)
			found[kept++] = found[i];
		else
		{
			cells[*ncells].family = found[i].family;
			cells[*ncells].qualifier = found[i].qualifier;
			cells[(*ncells)++].value = found[i].value;
		}
	}
	*n = kept;
	qsort(cells, *ncells, sizeof(rc_cell), htable_cell_order);
	return cells;
}

/* Appends filters that compare the columns.  Only the last one may drop cells. */
static List *
add_column_filters(List *filters, HtableCompared *found, int n)
{
	rc_cell    *cells = NULL;
	int			ncells = 0;

	if (n >= MIN_COLUMNS_TO_USE_FILTER_TREE)
		cells = extract_columns_with_values(found, &n, &ncells);
	for (int i = 0; i < n; i++)
	{
		const HtableCompared *column = &found[i];
		rc_filter  *filter;

		if (column->value.data != NULL)
			filter = rc_filter_column_value(host, column->family, column->qualifier, RC_EQUAL, column->value, true);
		else
			filter = rc_filter_column_exists(host, column->family, column->qualifier, false);
		filters = lappend(filters, filter);
	}
	if (ncells > 0)
		filters = lappend(filters, rc_filter_has_cells(host, cells, ncells));
	return filters;
}

rc_condition
htable_condition_on_column_values(HtableCompared *columns, int n)
{
	if (n > 1 || columns[0].value.data == NULL)
		return condition_from_all_filters(add_column_filters(NIL, columns, n));
	return (rc_condition) {
		.kind = columns[0].value.len > 0 ? RC_CONDITION_COMPARE : RC_CONDITION_EMPTY,
		.op = RC_EQUAL,
		.family = columns[0].family,
		.qualifier = columns[0].qualifier,
		.value = columns[0].value
	};
}

/* ---- all conditions of a change ---- */

bool
htable_change_alters_cell(const rc_netrow *net, const rc_cell *cell)
{
	const rc_net_cell *new = rc_net_find_cell(net, cell->family, cell->qualifier);

	return new != NULL &&
		(new->value.data == NULL || htable_cell_value_was_omitted(cell) || !rc_bytes_equal(new->value, cell->value));
}

/*
 * Copies the columns that the filter must compare, and returns their number.  With `guarded`, omits absent columns
 * that are written, since the timestamp filter (guard.c) already tests their absence.  Also omits absent columns with
 * a later `since`: HBase takes only one time range, in which they might have a cell that does not count.
 */
static int
choose_columns_to_compare(const rc_netrow *net, int64 since, bool guarded, HtableCompared *columns)
{
	int			n = 0;

	for (size_t i = 0; i < net->ncompared; i++)
	{
		const HtableCompared *column = &net->compared[i];

		if (column->value.data != NULL ||
			(column->since == since && !(guarded && rc_net_find_cell(net, column->family, column->qualifier) != NULL)))
			columns[n++] = *column;
	}
	return n;
}

/* Do the compared values, or the guard, already prove that the row has a cell in these families? */
static bool
row_existence_is_implied(const rc_net_families *families, const rc_netrow *net, const HtableTimestampGuard *guard)
{
	for (size_t i = 0; i < net->ncompared; i++)
	{
		if (net->compared[i].value.data != NULL && rc_netrow_has_family(families, net->compared[i].family))
			return true;
	}
	foreach_ptr(const rc_net_cell, cell, guard->present)
	{
		if (rc_netrow_has_family(families, cell->family))
			return true;
	}
	return false;
}

/* Returns a cell that was read in one of these families, and can thus prove the row's existence; or NULL. */
static const rc_cell *
find_cell_proving_existence(const rc_net_families *families, const rc_row *stored, int64 since)
{
	for (size_t i = 0; i < stored->ncells; i++)
	{
		const rc_cell *cell = &stored->cells[i];

		if (cell->type == RC_CELL_PUT && (int64) cell->timestamp >= since &&
			rc_netrow_has_family(families, cell->family))
			return cell;
	}
	return NULL;
}

/*
 * Builds the condition for an absent row.  A row without cells passes no filter, so only one column can be tested.  The
 * column that every row has (form->sentinel) is preferred, since every concurrent insert writes it.
 */
static rc_condition
condition_for_absent_row(const rc_netrow *net, const HtableConditionInputs *form)
{
	rc_condition condition = {.kind = RC_CONDITION_ABSENT};

	if (net->ncompared > 0)
	{
		condition.family = net->compared[0].family;
		condition.qualifier = net->compared[0].qualifier;
		htable_condition_ignore_before(&condition, net->compared[0].since);
	}
	else if (form->guarded && net->ncells > 0)
	{
		const rc_net_cell *tested = NULL;

		if (form->sentinel != NULL)
			tested = rc_net_find_cell(net, form->sentinel->family, form->sentinel->qualifier);
		if (tested == NULL)
			tested = net->cells;
		condition.family = tested->family;
		condition.qualifier = tested->qualifier;
	}
	else
		condition.kind = RC_CONDITION_NONE;
	return condition;
}

/* If some column must have a cell, appends a filter that drops all cells whose timestamp differs from that cell's. */
static List *
add_same_timestamp_filter(List *filters, const HtableTimestampGuard *guard, const HtableCompared *columns, int n)
{
	const rc_net_cell *cell = guard->present != NIL ? linitial(guard->present) : NULL;

	if (cell != NULL)
		return lappend(filters, rc_filter_of_one_time(host, cell->family, cell->qualifier));
	for (int i = 0; i < n; i++)
	{
		if (columns[i].value.data != NULL)
			return lappend(filters, rc_filter_of_one_time(host, columns[i].family, columns[i].qualifier));
	}
	return filters;
}

/* Returns a filter that passes the qualifiers from the least to the greatest that a change deletes or compares. */
static rc_filter *
filter_of_span(const rc_netrow *net)
{
	rc_bytes	least = net->compared[0].qualifier;
	rc_bytes	greatest = least;

	for (size_t i = 0; i < net->ncompared + net->ncells; i++)
	{
		rc_bytes	name = i < net->ncells ? net->cells[i].qualifier : net->compared[i - net->ncells].qualifier;

		if (htable_bytes_compare(name, least) < 0)
			least = name;
		if (htable_bytes_compare(name, greatest) > 0)
			greatest = name;
	}
	return htable_filter_seeking_range(host, least, &greatest);
}

/*
 * Returns a filter that seeks to the columns that a change writes or compares, and to the witnesses (rc_cell) of its
 * row's existence.  Returns NULL if the condition may concern other cells, or needs one of them to pass.
 */
static rc_filter *
filter_seeking_to_columns(const rc_netrow *net, const List *witnesses)
{
	rc_bytes	names[MIN_COLUMNS_TO_USE_FILTER_TREE];
	size_t		n = 0;
	bool		concerns_other_cells;

	if (htable_enable_qualifier_range && htable_change_concerns_only_named_cells(net) && net->nversions == 0 &&
		htable_change_compares_values(net))
		return filter_of_span(net);
	concerns_other_cells = net->nscopes > 0 || net->nversions > 0 || rc_netrow_has_any_family(&net->emptied);
	if (!htable_enable_projection || net->nexists == 0 || concerns_other_cells ||
		net->ncells + net->ncompared + list_length(witnesses) >= lengthof(names))
		return NULL;
	for (size_t i = 0; i < net->ncells; i++)
		names[n++] = net->cells[i].qualifier;
	for (size_t i = 0; i < net->ncompared; i++)
		names[n++] = net->compared[i].qualifier;
	foreach_ptr(const rc_cell, cell, witnesses)
		names[n++] = cell->qualifier;
	return rc_filter_qualifier_prefixes(host, names, n);
}

/*
 * Builds the condition for an existing row.  A column that was read proves that the row has a cell in a set of
 * families.  If the statement has kept no such column, the filter drops the other families instead.
 */
static rc_condition
condition_for_existing_row(const rc_netrow *net, const HtableConditionInputs *form, int64 since)
{
	HtableTimestampGuard guard = {NIL, NIL};
	HtableCompared *columns;
	int			n;
	const rc_net_families *unproven = NULL;
	List	   *filters;
	List	   *witnesses = NIL;
	rc_filter  *seeking = NULL;

	if (form->guarded || form->tests_scopes)
		guard = htable_make_timestamp_guard(net, form, since);
	filters = guard.filters;
	columns = palloc_extended(sizeof(HtableCompared) * Max(net->ncompared, 1), MCXT_ALLOC_HUGE);
	n = choose_columns_to_compare(net, since, form->guarded, columns);
	if (filters == NIL && n == 0 && net->nexists == 1 && form->witness != NULL)
		return (rc_condition) {
			.kind = RC_CONDITION_COMPARE,.op = RC_NOT_EQUAL,.value = htable_text_bytes(UNLIKELY_VALUE),
			.family = form->witness->family,.qualifier = form->witness->qualifier
		};
	if (filters == NIL && n == 0 && net->nexists == 1)
		return condition_from_all_filters(lappend(add_family_filter(NIL, net->exists), rc_filter_first_key_only(host)));
	for (size_t i = 0; i < net->nexists; i++)
	{
		const rc_cell *witness;

		if (row_existence_is_implied(&net->exists[i], net, &guard))
			continue;
		witness = find_cell_proving_existence(&net->exists[i], form->stored, since);
		if (witness == NULL)
		{
			unproven = &net->exists[i];
			continue;
		}
		filters = lappend(filters, rc_filter_column_exists(host, witness->family, witness->qualifier, true));
		witnesses = lappend(witnesses, (void *) witness);
	}
	if (filters == NIL && unproven == NULL && n == 1)
		return htable_condition_on_column_values(columns, n);
	if (unproven == NULL)
		seeking = filter_seeking_to_columns(net, witnesses);
	if (filters == NIL && unproven == NULL && n > 1)
		return condition_from_all_filters(add_column_filters(seeking != NULL ? list_make1(seeking) : NIL, columns, n));
	if (seeking != NULL)
		filters = lcons(seeking, filters);
	filters = lappend(add_column_filters(filters, columns, n), rc_filter_columns_after(host, 0));
	if (form->copies_time && unproven == NULL && n < MIN_COLUMNS_TO_USE_FILTER_TREE)
		filters = add_same_timestamp_filter(filters, &guard, columns, n);
	if (unproven != NULL)
		filters = add_family_filter(filters, unproven);
	return condition_from_all_filters(filters);
}

bool
htable_condition_needs_row(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncompared; i++)
	{
		if (net->compared[i].value.data != NULL)
			return true;
	}
	return net->nexists > 0;
}

rc_condition
htable_condition_of_change(const rc_netrow *net, const HtableConditionInputs *form)
{
	static const rc_net_families any = {.all = true};
	int64		since = net->ncompared > 0 ? PG_INT64_MAX : 0;
	rc_condition condition;

	for (size_t i = 0; i < net->ncompared; i++)
		since = Min(since, net->compared[i].since);
	if (!htable_condition_needs_row(net) &&
		!(form->guarded && find_cell_proving_existence(&any, form->stored, since) != NULL))
		return condition_for_absent_row(net, form);
	condition = condition_for_existing_row(net, form, since);
	htable_condition_ignore_before(&condition, since);
	return condition;
}
