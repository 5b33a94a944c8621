/*
 * rowchange_versions.c
 *		Net changes of single versions, each identified by a column and a timestamp.
 *
 * A net change applies its column changes first, and then its version changes.  So a later column change drops the
 * version changes that it supersedes, and a deleted version may be one that an earlier column change has put.
 */
#include "rowchange_parts.h"

#include <stdlib.h>

/* Compares in HBase's order: by column, then newest first. */
static int
compare_version_in_hbase_order(const rc_net_version *version, rc_bytes family, rc_bytes qualifier, int64_t time)
{
	int			cmp = net_compare_columns(version->family, version->qualifier, family, qualifier);

	return cmp != 0 ? cmp : (version->timestamp < time) - (version->timestamp > time);
}

/* Returns the index of the first version that does not sort before the given column and timestamp. */
static size_t
version_lower_bound(const rc_netrow *net, rc_bytes family, rc_bytes qualifier, int64_t time)
{
	size_t		low = 0;
	size_t		high = net->nversions;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;

		if (compare_version_in_hbase_order(&net->versions[middle], family, qualifier, time) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static const rc_net_version *
find_version(const rc_netrow *net, rc_bytes family, rc_bytes qualifier, int64_t time)
{
	size_t		pos = version_lower_bound(net, family, qualifier, time);

	if (pos == net->nversions || compare_version_in_hbase_order(&net->versions[pos], family, qualifier, time) != 0)
		return NULL;
	return &net->versions[pos];
}

bool
rc_net_has_versions_in_family(const rc_netrow *net, rc_bytes family)
{
	size_t		pos = version_lower_bound(net, family, rc_bytes_of(NULL, 0), INT64_MAX);

	return pos < net->nversions && rc_bytes_equal(net->versions[pos].family, family);
}

bool
rc_net_has_versions_of_column(const rc_netrow *net, rc_bytes family, rc_bytes qualifier)
{
	size_t		pos = version_lower_bound(net, family, qualifier, INT64_MAX);

	return pos < net->nversions &&
		net_compare_columns(net->versions[pos].family, net->versions[pos].qualifier, family, qualifier) == 0;
}

bool
rc_net_versions_replace_cell(const rc_netrow *change, const rc_net_cell *cell)
{
	return cell->value.data != NULL &&
		find_version(change, cell->family, cell->qualifier, net_cell_timestamp(cell)) != NULL;
}

int64_t
rc_net_version_time_at_or_before(const rc_netrow *net, const rc_net_cell *cell)
{
	size_t		pos = version_lower_bound(net, cell->family, cell->qualifier, net_cell_timestamp(cell));

	if (pos == net->nversions ||
		net_compare_columns(net->versions[pos].family, net->versions[pos].qualifier, cell->family,
							cell->qualifier) != 0)
		return -1;
	return net->versions[pos].timestamp;
}

bool
rc_net_has_version_newer_than(const rc_netrow *net, const rc_net_cell *cell)
{
	size_t		pos = version_lower_bound(net, cell->family, cell->qualifier, INT64_MAX);

	return pos < version_lower_bound(net, cell->family, cell->qualifier, net_cell_timestamp(cell));
}

/* ----- merging another change ----- */

/* Does a change of a column, which may be NULL, remove or overwrite its version of this time? */
static bool
column_change_replaces_version(const rc_net_cell *cell, int64_t time)
{
	if (cell == NULL)
		return false;
	if (cell->value.data == NULL)
		return !net_has_older_explicit_time(cell, time);
	return net_cell_timestamp(cell) == time;
}

/* Returns whether a later change deletes or overwrites this version through its column or family. */
static bool
is_version_superseded(const rc_netrow *change, const rc_net_version *version)
{
	const rc_net_cell *cell = rc_net_find_cell(change, version->family, version->qualifier);

	return rc_netrow_has_family(&change->emptied, version->family) ||
		column_change_replaces_version(cell, version->timestamp);
}

/* Returns the version without its condition, if an earlier change of the column already determines its old value. */
static rc_net_version
drop_implied_condition(const rc_netrow *before, const rc_net_version *new)
{
	const rc_net_cell *cell = rc_net_find_cell(before, new->family, new->qualifier);
	rc_net_version version = *new;

	if (net_hides_stored_family(before, new->family) || column_change_replaces_version(cell, new->timestamp))
		version.compared = false;
	/* The column may only seem empty because an earlier change has deleted its versions. */
	if (!version.compared || cell != NULL || rc_net_has_versions_of_column(before, new->family, new->qualifier))
		version.is_first = false;
	return version;
}

bool
rc_net_merge_versions(const rc_host *host, const rc_netrow *before, const rc_netrow *change, rc_netrow *after)
{
	rc_net_version *versions;
	size_t		i = 0;
	size_t		j = 0;

	after->versions = NULL;
	after->nversions = 0;
	if (before->nversions + change->nversions == 0)
		return true;
	after->versions = versions = net_alloc_array(host, before->nversions + change->nversions, sizeof(rc_net_version));
	if (versions == NULL)
		return false;
	while (i < before->nversions || j < change->nversions)
	{
		const rc_net_version *old = &before->versions[i];
		const rc_net_version *new = &change->versions[j];
		int			cmp;

		if (i == before->nversions)
			cmp = 1;
		else if (j == change->nversions)
			cmp = -1;
		else
			cmp = compare_version_in_hbase_order(old, new->family, new->qualifier, new->timestamp);
		i += cmp <= 0;
		j += cmp >= 0;
		if (cmp > 0)
			versions[after->nversions++] = drop_implied_condition(before, new);
		else if (cmp < 0 && !is_version_superseded(change, old))
			versions[after->nversions++] = *old;
		else if (cmp == 0)
		{
			versions[after->nversions] = *new;
			versions[after->nversions].compared = old->compared;
			versions[after->nversions].is_first = old->is_first;
			versions[after->nversions++].seen = old->seen;
		}
	}
	return true;
}

/* ----- reading ----- */

/* Returns whether the change deletes or overwrites a stored cell. */
static bool
is_stored_cell_replaced(const rc_netrow *net, const rc_cell *cell, size_t most)
{
	const rc_net_cell *new = rc_net_find_cell(net, cell->family, cell->qualifier);

	if (net_hides_stored_family(net, cell->family) ||
		find_version(net, cell->family, cell->qualifier, (int64_t) cell->timestamp) != NULL)
		return true;
	/* a put into the column leaves its older versions visible */
	return column_change_replaces_version(new, (int64_t) cell->timestamp) ||
		(new != NULL && most == 1 && new->timestamp < 0);
}

static int
compare_cells_in_hbase_order(const void *a, const void *b)
{
	const rc_cell *x = a;
	const rc_cell *y = b;
	int			cmp = net_compare_columns(x->family, x->qualifier, y->family, y->qualifier);

	return cmp != 0 ? cmp : (x->timestamp < y->timestamp) - (x->timestamp > y->timestamp);
}

/* Keeps at most `most` of each column's newest versions within the time range.  Returns the number of cells kept. */
static size_t
keep_newest_versions(rc_cell *cells, size_t n, size_t most, int64_t time_from, int64_t time_to)
{
	size_t		kept = 0;
	size_t		of_column = 0;

	for (size_t i = 0; i < n; i++)
	{
		if (kept == 0 || net_compare_columns(cells[kept - 1].family, cells[kept - 1].qualifier,
											 cells[i].family, cells[i].qualifier) != 0)
			of_column = 0;
		if (of_column == most || (int64_t) cells[i].timestamp < time_from || (int64_t) cells[i].timestamp >= time_to)
			continue;
		cells[kept++] = cells[i];
		of_column++;
	}
	return kept;
}

static rc_cell
cell_of_version(const rc_net_version *version, rc_bytes key, uint8_t type)
{
	return (rc_cell) {key, version->family, version->qualifier, version->value, (uint64_t) version->timestamp, type};
}

bool
rc_netrow_apply_to_stored_versions(const rc_host *host, const rc_netrow *net, const rc_row *stored,
								   const rc_net_families *families, size_t most, int64_t time_from, int64_t time_to,
								   rc_row *shown)
{
	size_t		nstored = stored != NULL ? stored->ncells : 0;
	rc_cell    *cells = net_alloc_array(host, nstored + net->ncells + net->nversions, sizeof(rc_cell));
	size_t		n = 0;

	if (cells == NULL)
		return false;
	for (size_t i = 0; i < nstored; i++)
		if (rc_netrow_has_family(families, stored->cells[i].family) &&
			!is_stored_cell_replaced(net, &stored->cells[i], most))
			cells[n++] = stored->cells[i];
	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *cell = &net->cells[i];

		if (cell->value.data != NULL && rc_netrow_has_family(families, cell->family))
			cells[n++] = cell_as_readers_see_it(cell, shown->key);
	}
	for (size_t i = 0; i < net->nversions; i++)
	{
		const rc_net_version *version = &net->versions[i];

		if (version->value.data != NULL && rc_netrow_has_family(families, version->family))
			cells[n++] = cell_of_version(version, shown->key, RC_CELL_PUT);
	}
	if (n > 1)
		qsort(cells, n, sizeof(rc_cell), compare_cells_in_hbase_order);
	shown->cells = cells;
	shown->ncells = keep_newest_versions(cells, n, most, time_from, time_to);
	return true;
}

/* ----- writing ----- */

/* Returns true if the version is known not to exist in HBase, so there is nothing to delete. */
static bool
is_version_known_absent(const rc_net_version *version)
{
	return version->compared && version->seen.data == NULL;
}

bool
rc_net_has_version_writes(const rc_netrow *net)
{
	for (size_t i = 0; i < net->nversions; i++)
		if (net->versions[i].value.data != NULL || !is_version_known_absent(&net->versions[i]))
			return true;
	return false;
}

bool
rc_net_versions_are_applied(const rc_netrow *net, const rc_row *stored)
{
	size_t		found = 0;
	size_t		wanted = 0;

	for (size_t i = 0; i < net->nversions; i++)
		wanted += net->versions[i].value.data != NULL;
	for (size_t i = 0; stored != NULL && i < stored->ncells; i++)
	{
		const rc_cell *cell = &stored->cells[i];
		const rc_net_version *version = find_version(net, cell->family, cell->qualifier, (int64_t) cell->timestamp);

		if (version != NULL && (version->value.data == NULL || !rc_bytes_equal(version->value, cell->value)))
			return false;
		found += version != NULL;
	}
	return found == wanted;
}

bool
rc_net_add_version_mutations(const rc_host *host, const rc_netrow *net, rc_mutation *mutations, size_t *n)
{
	rc_cell    *markers = net_alloc_array(host, net->nversions, sizeof(rc_cell));
	rc_cell    *puts = net_alloc_array(host, net->nversions, sizeof(rc_cell));
	size_t		nmarkers = 0;

	if (markers == NULL || puts == NULL)
		return false;
	for (size_t i = 0; i < net->nversions; i++)
		if (net->versions[i].value.data == NULL && !is_version_known_absent(&net->versions[i]))
			markers[nmarkers++] = cell_of_version(&net->versions[i], rc_bytes_of(NULL, 0), RC_CELL_DELETE);
	if (nmarkers > 0)
		mutations[(*n)++] = (rc_mutation) {RC_DELETE, markers, nmarkers, 0};
	for (size_t i = 0; i < net->nversions; i++)
	{
		if (net->versions[i].value.data == NULL)
			continue;
		*puts = cell_of_version(&net->versions[i], rc_bytes_of(NULL, 0), RC_CELL_PUT);
		rc_net_add_put_mutation(puts++, net->versions[i].ttl, mutations, n);
	}
	return true;
}
