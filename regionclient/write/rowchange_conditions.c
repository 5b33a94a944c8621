/*
 * rowchange_conditions.c
 *		The conditions that a transaction's change of one row depends on, and their test against the stored row.
 *
 * Conditions only accumulate.  A later change adds its own, except those on data that the transaction itself has
 * written, and never replaces an earlier one.  Two contradictory conditions mean that another writer changed the row
 * between two reads.
 */
#include "rowchange_parts.h"

#include <stdlib.h>

/* ----- families without a cell ----- */

/* Has an earlier change written or removed columns of the family? */
static bool
changes_cells_of_family(const rc_netrow *net, rc_bytes family)
{
	for (size_t i = 0; i < net->ncells; i++)
		if (rc_bytes_equal(net->cells[i].family, family))
			return true;
	return false;
}

/* Merges the families that a change found empty, except those that earlier changes had emptied or written to. */
static bool
merge_absent_family_conditions(const rc_host *host, const rc_netrow *before, const rc_net_families *found,
							   rc_net_families *to)
{
	rc_bytes   *names = net_alloc_array(host, before->absent.n + found->n, sizeof(rc_bytes));

	if (names == NULL)
		return false;
	to->all = before->absent.all || (found->all && !before->emptied.all && before->ncells == 0);
	to->names = names;
	to->n = 0;
	for (size_t i = 0; i < before->absent.n; i++)
		names[to->n++] = before->absent.names[i];
	for (size_t i = 0; i < found->n; i++)
		if (!net_hides_stored_family(before, found->names[i]) && !changes_cells_of_family(before, found->names[i]))
			names[to->n++] = found->names[i];
	return true;
}

/* ----- families with a cell ----- */

/* Does the transaction itself put a cell into one of the families? */
static bool
puts_cell_into_families(const rc_netrow *net, const rc_net_families *families)
{
	for (size_t i = 0; i < net->ncells; i++)
		if (net->cells[i].value.data != NULL && rc_netrow_has_family(families, net->cells[i].family))
			return true;
	for (size_t i = 0; i < net->nversions; i++)
		if (net->versions[i].value.data != NULL && rc_netrow_has_family(families, net->versions[i].family))
			return true;
	return false;
}

static bool
is_family_subset(const rc_net_families *some, const rc_net_families *of)
{
	for (size_t i = 0; i < some->n && !some->all; i++)
		if (!rc_netrow_has_family(of, some->names[i]))
			return false;
	return of->all || !some->all;
}

static bool
is_exists_condition_implied(const rc_net_families *set, const rc_net_families *sets, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (is_family_subset(&sets[i], set))
			return true;
	return false;
}

/* Merges the conditions that the row exists.  A family that the transaction has emptied cannot satisfy them. */
static bool
merge_row_exists_conditions(const rc_host *host, const rc_netrow *before, const rc_netrow *change, rc_netrow *after)
{
	rc_net_families *sets = net_alloc_array(host, before->nexists + change->nexists, sizeof(rc_net_families));

	if (sets == NULL)
		return false;
	after->exists = sets;
	for (size_t i = 0; i < before->nexists; i++)
		sets[after->nexists++] = before->exists[i];
	for (size_t i = 0; i < change->nexists; i++)
	{
		const rc_net_families *found = &change->exists[i];
		rc_bytes   *names = net_alloc_array(host, found->n, sizeof(rc_bytes));
		rc_net_families set = {found->all, names, 0};

		if (names == NULL)
			return false;
		for (size_t j = 0; j < found->n; j++)
			if (!net_hides_stored_family(before, found->names[j]))
				names[set.n++] = found->names[j];
		if (!rc_netrow_hides_stored_families(before, found) && !puts_cell_into_families(before, found) &&
			!is_exists_condition_implied(&set, sets, after->nexists))
			sets[after->nexists++] = set;
	}
	return true;
}

/* ----- values of columns ----- */

/* Returns true if a change read this column from HBase, and not from the transaction's own pending writes. */
static bool
was_read_from_hbase(const rc_netrow *before, const rc_net_compared *column)
{
	const rc_net_cell *own = rc_net_find_cell(before, column->family, column->qualifier);

	/* A newer stored cell hides a pending write that has an explicit timestamp. */
	bool		was_hidden = own != NULL && own->timestamp >= 0 && column->timestamp > own->timestamp;

	return !net_hides_stored_family(before, column->family) && (own == NULL || was_hidden) &&
		!rc_net_has_versions_of_column(before, column->family, column->qualifier);
}

/*
 * Merges two conditions on the same column into *old.  Returns false if they contradict each other.  A cell may be
 * visible to one read and too old for another.
 */
static bool
merge_column_condition(rc_net_compared *old, const rc_net_compared *new)
{
	bool		had = old->value.data != NULL;
	bool		has = new->value.data != NULL;

	if (had && has)
	{
		if (new->since > old->since)
			old->since = new->since;
		return rc_bytes_equal(old->value, new->value);
	}
	if (had)
		return new->since > old->since;
	if (has && old->since <= new->since)
		return false;
	if (has || new->since < old->since)
		*old = *new;
	return true;
}

static bool
merge_column_value_conditions(const rc_host *host, const rc_netrow *before, const rc_netrow *change, rc_netrow *after)
{
	rc_net_compared *compared = net_alloc_array(host, before->ncompared + change->ncompared, sizeof(rc_net_compared));
	size_t		i = 0;
	size_t		j = 0;

	if (compared == NULL)
		return false;
	after->compared = compared;
	while (i < before->ncompared || j < change->ncompared)
	{
		const rc_net_compared *old = &before->compared[i];
		const rc_net_compared *new = &change->compared[j];
		int			cmp;

		if (i == before->ncompared)
			cmp = 1;
		else if (j == change->ncompared)
			cmp = -1;
		else
			cmp = net_compare_columns(old->family, old->qualifier, new->family, new->qualifier);
		i += cmp <= 0;
		j += cmp >= 0;
		if (cmp <= 0)
			compared[after->ncompared++] = *old;
		if (cmp < 0 || !was_read_from_hbase(before, new))
			continue;
		if (cmp > 0)
			compared[after->ncompared++] = *new;
		else if (!merge_column_condition(&compared[after->ncompared - 1], new))
			after->contradicted = true;
	}
	return true;
}

/* ----- parts that were read completely ----- */

static bool
is_column_in_scope(const rc_net_scope *scope, rc_bytes family, rc_bytes qualifier)
{
	return (scope->family.len == 0 || rc_bytes_equal(scope->family, family)) &&
		rc_bytes_start_with(qualifier, scope->prefix);
}

static bool
has_condition_on_scope(const rc_netrow *net, const rc_net_scope *scope)
{
	for (size_t i = 0; i < net->nscopes; i++)
		if (rc_bytes_equal(net->scopes[i].family, scope->family) &&
			rc_bytes_equal(net->scopes[i].prefix, scope->prefix))
			return true;
	return false;
}

static int
compare_column_names(const void *a, const void *b)
{
	const rc_net_column_name *x = a;
	const rc_net_column_name *y = b;

	return net_compare_columns(x->family, x->qualifier, y->family, y->qualifier);
}

/*
 * Adds the columns that the transaction has written to those that a "no other columns" condition allows, since reads do
 * not see their stored cells.
 */
static bool
add_written_columns_to_scope(const rc_host *host, const rc_netrow *before, rc_net_scope *scope)
{
	rc_net_column_name *known = net_alloc_array(host, scope->nknown + before->ncells + before->nversions,
												sizeof(rc_net_column_name));
	size_t		n = 0;

	if (known == NULL)
		return false;
	for (size_t i = 0; i < scope->nknown; i++)
		known[n++] = scope->known[i];
	for (size_t i = 0; i < before->ncells; i++)
		known[n++] = (rc_net_column_name) {before->cells[i].family, before->cells[i].qualifier};
	for (size_t i = 0; i < before->nversions; i++)
		known[n++] = (rc_net_column_name) {before->versions[i].family, before->versions[i].qualifier};
	if (n > scope->nknown)
		qsort(known, n, sizeof(rc_net_column_name), compare_column_names);
	scope->known = known;
	scope->nknown = n;
	return true;
}

/*
 * Merges the conditions that a part of the row has only known columns. One that covers all families must list the
 * stored columns even of families that the transaction emptied.
 */
static bool
merge_known_column_conditions(const rc_host *host, const rc_netrow *before, const rc_netrow *change, rc_netrow *after)
{
	rc_net_scope *scopes = net_alloc_array(host, before->nscopes + change->nscopes, sizeof(rc_net_scope));

	if (scopes == NULL)
		return false;
	after->scopes = scopes;
	for (size_t i = 0; i < before->nscopes; i++)
		scopes[after->nscopes++] = before->scopes[i];
	for (size_t i = 0; i < change->nscopes; i++)
	{
		rc_net_scope scope = change->scopes[i];

		if (has_condition_on_scope(after, &scope) ||
			(scope.family.len > 0 && net_hides_stored_family(before, scope.family)))
			continue;
		if (!add_written_columns_to_scope(host, before, &scope))
			return false;
		scopes[after->nscopes++] = scope;
	}
	return true;
}

bool
rc_net_merge_conditions(const rc_host *host, const rc_netrow *before, const rc_netrow *change, rc_netrow *after)
{
	after->unchecked = before->unchecked || change->unchecked;
	after->contradicted = before->contradicted || change->contradicted;
	after->exact = before->exact || change->exact;
	return merge_absent_family_conditions(host, before, &change->absent, &after->absent) &&
		merge_row_exists_conditions(host, before, change, after) &&
		merge_column_value_conditions(host, before, change, after) &&
		merge_known_column_conditions(host, before, change, after);
}

/* ----- testing conditions ----- */

bool
rc_netrow_has_conditions(const rc_netrow *net)
{
	return rc_netrow_has_any_family(&net->absent) || net->nexists > 0 || net->ncompared > 0 || net->nscopes > 0 ||
		net->contradicted;
}

static bool
row_has_cell_in_families(const rc_row *stored, const rc_net_families *families)
{
	for (size_t i = 0; stored != NULL && i < stored->ncells; i++)
		if (rc_netrow_has_family(families, stored->cells[i].family))
			return true;
	return false;
}

static bool
row_has_expected_value(const rc_row *stored, const rc_net_compared *column)
{
	const rc_cell *cell = rc_net_find_stored(stored, column->family, column->qualifier);

	if (cell == NULL || (int64_t) cell->timestamp < column->since)
		return column->value.data == NULL;
	return column->value.data != NULL && rc_bytes_equal(cell->value, column->value);
}

static bool
row_has_only_known_columns(const rc_row *stored, const rc_net_scope *scope)
{
	size_t		at = 0;

	for (size_t i = 0; stored != NULL && i < stored->ncells; i++)
	{
		const rc_cell *cell = &stored->cells[i];
		int			cmp = 1;

		if (!is_column_in_scope(scope, cell->family, cell->qualifier) || (int64_t) cell->timestamp < scope->since)
			continue;
		while (at < scope->nknown &&
			   (cmp = net_compare_columns(scope->known[at].family, scope->known[at].qualifier, cell->family,
										  cell->qualifier)) < 0)
			at++;
		if (cmp != 0)
			return false;
	}
	return true;
}

bool
rc_netrow_conditions_match(const rc_netrow *net, const rc_row *stored)
{
	if (net->contradicted || row_has_cell_in_families(stored, &net->absent))
		return false;
	for (size_t i = 0; i < net->nexists; i++)
		if (!row_has_cell_in_families(stored, &net->exists[i]))
			return false;
	for (size_t i = 0; i < net->ncompared; i++)
		if (!row_has_expected_value(stored, &net->compared[i]))
			return false;
	for (size_t i = 0; i < net->nscopes; i++)
		if (!row_has_only_known_columns(stored, &net->scopes[i]))
			return false;
	return true;
}
