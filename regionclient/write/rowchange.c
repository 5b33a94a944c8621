/*
 * rowchange.c
 *		The net effect of a transaction's changes on one row.
 *
 * A net change describes a row after all of the transaction's changes, so a reader applies one net change and replays
 * nothing.  An INSERT followed by a DELETE cancels out; a DELETE followed by an INSERT replaces the row.
 *
 * All lists are in HBase's order of families and qualifiers, each column once.
 * Conditions are in rowchange_conditions.c, single versions of columns in
 * rowchange_versions.c.
 */
#include "rowchange_parts.h"

#include <string.h>

/* ----- families ----- */

bool
rc_netrow_hides_stored_families(const rc_netrow *net, const rc_net_families *families)
{
	if (families->all)
		return net->emptied.all || net->absent.all;
	for (size_t i = 0; i < families->n; i++)
		if (!net_hides_stored_family(net, families->names[i]))
			return false;
	return true;
}

/* Merges the families that two changes empty.  A family that is known to be absent in HBase need not be emptied. */
static bool
merge_emptied_families(const rc_host *host, const rc_net_families *a, const rc_net_families *b, const rc_netrow *net,
					   rc_net_families *to)
{
	rc_bytes   *names = net_alloc_array(host, a->n + b->n, sizeof(rc_bytes));

	if (names == NULL)
		return false;
	to->all = a->all || (b->all && !net->emptied.all && !net->absent.all);
	to->names = names;
	to->n = 0;
	for (size_t i = 0; i < a->n; i++)
		names[to->n++] = a->names[i];
	for (size_t i = 0; i < b->n; i++)
		if (!rc_netrow_has_family(to, b->names[i]) && !net_hides_stored_family(net, b->names[i]))
			names[to->n++] = b->names[i];
	return true;
}

/* ----- merging another change ----- */

const rc_net_cell *
rc_net_find_cell(const rc_netrow *net, rc_bytes family, rc_bytes qualifier)
{
	size_t		low = 0;
	size_t		high = net->ncells;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;
		const rc_net_cell *cell = &net->cells[middle];
		int			cmp = net_compare_columns(cell->family, cell->qualifier, family, qualifier);

		if (cmp == 0)
			return cell;
		if (cmp < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

/* Returns the provisional timestamp that readers see for the change's puts; -1 if all have explicit timestamps. */
static int64_t
provisional_timestamp(const rc_netrow *change)
{
	int64_t		time = -1;

	for (size_t i = 0; i < change->ncells; i++)
		if (change->cells[i].timestamp < 0 && change->cells[i].value.data != NULL && change->cells[i].shown > time)
			time = change->cells[i].shown;
	return time;
}

/* Tests whether an earlier change to a column stays visible after a later one.  At equal timestamps the later wins. */
static bool
earlier_cell_stays_visible(const rc_net_cell *old, const rc_net_cell *new)
{
	if (old->value.data != NULL)
		return net_has_older_explicit_time(new, net_cell_timestamp(old));
	/* The earlier change is a delete. */
	if (new->timestamp < 0)
		return false;
	if (old->timestamp < 0)
		return new->value.data == NULL;
	return old->timestamp > new->timestamp;
}

/*
 * Merges the cells of a change with the earlier cells that it does not replace.  They will be written with one
 * timestamp, so readers are shown one provisional timestamp too.
 */
static bool
merge_changed_cells(const rc_host *host, const rc_netrow *before, const rc_netrow *change, rc_netrow *after)
{
	rc_net_cell *cells = net_alloc_array(host, before->ncells + change->ncells, sizeof(rc_net_cell));
	int64_t		time = provisional_timestamp(change);
	bool		knows_row = change->nexists > 0 || rc_netrow_has_any_family(&change->absent);
	bool		is_upsert = !change->exact && !knows_row && !rc_netrow_has_any_family(&change->emptied);
	size_t		i = 0;
	size_t		j = 0;

	if (cells == NULL)
		return false;
	after->cells = cells;
	after->ncells = 0;
	while (i < before->ncells || j < change->ncells)
	{
		const rc_net_cell *old = &before->cells[i];
		const rc_net_cell *new = &change->cells[j];
		int			cmp;
		bool		must_cover;
		bool		replaces_old;

		if (i == before->ncells)
			cmp = 1;
		else if (j == change->ncells)
			cmp = -1;
		else
			cmp = net_compare_columns(old->family, old->qualifier, new->family, new->qualifier);

		/* A put that replaces a pending delete must hide the cell that was to be deleted. */
		must_cover = cmp == 0 && old->value.data == NULL && old->timestamp < 0 && new->timestamp >= 0;

		i += cmp <= 0;
		j += cmp >= 0;
		after->exact |= must_cover;
		replaces_old = cmp == 0 &&
			(knows_row || rc_netrow_has_family(&change->emptied, old->family) || !earlier_cell_stays_visible(old, new));
		if (cmp > 0 || replaces_old)
		{
			cells[after->ncells] = *new;
			must_cover |= cmp == 0 && old->shown != RC_TIMESTAMP_MAYBE_NOT_NEWEST;
			if (is_upsert && new->timestamp >= 0 && !must_cover && !rc_netrow_has_family(&before->emptied, new->family))
				cells[after->ncells].shown = RC_TIMESTAMP_MAYBE_NOT_NEWEST;
			after->ncells++;
		}
		else if (!rc_netrow_has_family(&change->emptied, old->family) && !rc_net_versions_replace_cell(change, old))
		{
			cells[after->ncells] = *old;
			if (old->timestamp < 0 && time > old->shown && !rc_net_has_version_newer_than(before, old))
				cells[after->ncells].shown = time;
			after->ncells++;
		}
	}
	return true;
}

/*
 * Returns the change with its "absent" families turned into "emptied" ones, if they only appeared empty because the
 * transaction had deleted versions in them.  HBase still has those versions.
 */
static rc_netrow
treat_absent_families_as_emptied(const rc_netrow *before, const rc_netrow *change)
{
	rc_netrow	same = *change;
	bool		had = change->absent.all && before->nversions > 0;

	for (size_t i = 0; i < change->absent.n; i++)
		had = had || rc_net_has_versions_in_family(before, change->absent.names[i]);
	if (had)
	{
		same.emptied = change->absent;
		same.absent = (rc_net_families) {false, NULL, 0};
	}
	return same;
}

bool
rc_netrow_combine_changes(const rc_host *host, const rc_netrow *before, const rc_netrow *change, rc_netrow *after)
{
	static const rc_netrow nothing;
	rc_netrow	emptying;

	if (before == NULL)
		before = &nothing;
	if (before->nversions > 0)
	{
		emptying = treat_absent_families_as_emptied(before, change);
		change = &emptying;
	}
	memset(after, 0, sizeof(*after));
	return rc_net_merge_conditions(host, before, change, after) &&
		merge_emptied_families(host, &before->emptied, &change->emptied, after, &after->emptied) &&
		merge_changed_cells(host, before, change, after) && rc_net_merge_versions(host, before, change, after);
}

bool
rc_netrow_has_writes(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
		if (net->cells[i].value.data != NULL || net->cells[i].timestamp >= 0 ||
			!rc_netrow_has_family(&net->absent, net->cells[i].family))
			return true;
	return net->emptied.n > 0 || (net->emptied.all && !net->absent.all) || rc_net_has_version_writes(net);
}

/* ----- reading ----- */

bool
rc_netrow_apply_to_stored(const rc_host *host, const rc_netrow *net, const rc_row *stored,
						  const rc_net_families *families, rc_row *shown)
{
	size_t		nstored = stored != NULL ? stored->ncells : 0;
	rc_cell    *cells = net_alloc_array(host, nstored + net->ncells, sizeof(rc_cell));
	size_t		i = 0;
	size_t		j = 0;

	if (net->nversions > 0)
		return rc_netrow_apply_to_stored_versions(host, net, stored, families, 1, 0, INT64_MAX, shown);
	if (cells == NULL)
		return false;
	shown->cells = cells;
	shown->ncells = 0;
	while (i < nstored || j < net->ncells)
	{
		const rc_cell *old = nstored > 0 ? &stored->cells[i] : NULL;
		const rc_net_cell *new = &net->cells[j];
		int			cmp;

		if (i == nstored)
			cmp = 1;
		else if (j == net->ncells)
			cmp = -1;
		else
			cmp = net_compare_columns(old->family, old->qualifier, new->family, new->qualifier);
		i += cmp <= 0;
		j += cmp >= 0;
		if (cmp == 0 && net_has_older_explicit_time(new, (int64_t) old->timestamp) &&
			!net_hides_stored_family(net, old->family))
			cmp = -1;
		if (cmp >= 0 && new->value.data != NULL && rc_netrow_has_family(families, new->family))
			cells[shown->ncells++] = cell_as_readers_see_it(new, shown->key);
		else if (cmp < 0 && !net_hides_stored_family(net, old->family) && rc_netrow_has_family(families, old->family))
			cells[shown->ncells++] = *old;
	}
	return true;
}

const rc_cell *
rc_net_find_stored(const rc_row *stored, rc_bytes family, rc_bytes qualifier)
{
	size_t		low = 0;
	size_t		high = stored != NULL ? stored->ncells : 0;
	size_t		end = high;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;

		if (net_compare_columns(stored->cells[middle].family, stored->cells[middle].qualifier, family, qualifier) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == end ||
		net_compare_columns(stored->cells[low].family, stored->cells[low].qualifier, family, qualifier) != 0)
		return NULL;
	return &stored->cells[low];
}

bool
rc_netrow_is_already_applied(const rc_netrow *net, const rc_row *stored)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_cell *cell = rc_net_find_stored(stored, net->cells[i].family, net->cells[i].qualifier);

		/* skip a column with version changes, since one of those versions may be newer */
		if (rc_net_has_versions_of_column(net, net->cells[i].family, net->cells[i].qualifier))
			continue;
		if ((cell == NULL) != (net->cells[i].value.data == NULL) ||
			(cell != NULL && !rc_bytes_equal(cell->value, net->cells[i].value)))
			return false;
	}
	for (size_t i = 0; stored != NULL && i < stored->ncells; i++)
	{
		const rc_cell *cell = &stored->cells[i];

		if (rc_netrow_has_family(&net->emptied, cell->family) &&
			rc_net_find_cell(net, cell->family, cell->qualifier) == NULL &&
			!rc_net_has_versions_of_column(net, cell->family, cell->qualifier))
			return false;
	}
	return rc_net_versions_are_applied(net, stored);
}

static bool
same_column(const rc_cell *a, const rc_cell *b)
{
	return rc_bytes_equal(a->qualifier, b->qualifier) && rc_bytes_equal(a->family, b->family);
}

bool
rc_netrow_visible_of_raw_row(const rc_host *host, const rc_row *raw, rc_row *visible, int64_t *newest_marker,
							 bool *unclear)
{
	rc_cell    *cells = net_alloc_array(host, raw->ncells, sizeof(rc_cell));
	int64_t		family_deleted = -1;
	int64_t		column_deleted = -1;
	int64_t		unseen = -1;	/* the read may have missed a family delete marker older than this */
	bool		found = false;	/* the newest visible version of the column has been found */

	if (cells == NULL)
		return false;
	*newest_marker = -1;
	*unclear = false;
	visible->key = raw->key;
	visible->cells = cells;
	visible->ncells = 0;
	for (size_t i = 0; i < raw->ncells; i++)
	{
		const rc_cell *cell = &raw->cells[i];
		int64_t		time = (int64_t) cell->timestamp;

		/* A family's delete markers come before all of its columns, under the empty qualifier. */
		if (i == 0 || !rc_bytes_equal(cell->family, raw->cells[i - 1].family))
		{
			family_deleted = -1;
			/* A single-version read ends that column at its first entry, and so misses further family markers. */
			if (cell->qualifier.len == 0 && cell->type != RC_CELL_DELETE_FAMILY)
				unseen = time;
			else
				unseen = -1;
			if (unseen - 1 > *newest_marker)
				*newest_marker = unseen - 1;
		}
		if (i == 0 || !same_column(cell, &raw->cells[i - 1]))
		{
			column_deleted = -1;
			found = false;
		}
		if (cell->type != RC_CELL_PUT && time > *newest_marker)
			*newest_marker = time;
		if (cell->type == RC_CELL_DELETE_FAMILY)
			family_deleted = time > family_deleted ? time : family_deleted;
		else if (cell->type == RC_CELL_DELETE_COLUMN)
			column_deleted = time > column_deleted ? time : column_deleted;
		else if (cell->type != RC_CELL_PUT)
			*unclear = true;
		else if (!found && time > family_deleted && time > column_deleted)
		{
			cells[visible->ncells++] = *cell;
			found = true;
			*unclear = *unclear || time < unseen;
		}
	}
	return true;
}

/* ----- writing ----- */

/*
 * Builds delete markers for the emptied families that have cells, and for the deleted columns.  Returns their number.
 */
static size_t
make_delete_markers(const rc_netrow *net, const rc_row *stored, rc_cell *markers)
{
	size_t		n = 0;

	for (size_t i = 0; stored != NULL && i < stored->ncells; i++)
	{
		const rc_cell *cell = &stored->cells[i];
		const rc_net_cell *new;

		if (rc_netrow_has_family(&net->emptied, cell->family))
		{
			if (n == 0 || markers[n - 1].type != RC_CELL_DELETE_FAMILY ||
				!rc_bytes_equal(markers[n - 1].family, cell->family))
				markers[n++] = (rc_cell) {.family = cell->family,.type = RC_CELL_DELETE_FAMILY};
			if (cell->timestamp > markers[n - 1].timestamp)
				markers[n - 1].timestamp = cell->timestamp;
			continue;
		}
		new = rc_net_find_cell(net, cell->family, cell->qualifier);
		if (new != NULL && new->value.data == NULL && new->timestamp < 0)
			markers[n++] = (rc_cell) {.family = cell->family,.qualifier = cell->qualifier,
			.timestamp = cell->timestamp,.type = RC_CELL_DELETE_COLUMN};
	}
	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *new = &net->cells[i];
		const rc_cell *old;
		int64_t		time;

		if (new->value.data != NULL || new->timestamp < 0)
			continue;
		old = rc_net_find_stored(stored, new->family, new->qualifier);
		if (stored == NULL || (old != NULL && (int64_t) old->timestamp >= new->timestamp))
			time = new->timestamp;
		else
			time = new->timestamp - 1;
		if (time >= 0)
			markers[n++] = (rc_cell) {
				.family = new->family,.qualifier = new->qualifier,.timestamp = (uint64_t) time,
				.type = RC_CELL_DELETE_COLUMN
			};
	}
	return n;
}

/* Returns the timestamp that a put into the column must exceed to be visible, or -1 if there is none. */
static int64_t
timestamp_put_must_exceed(const rc_netrow *net, const rc_net_cell *cell, const rc_row *stored, int64_t newest_marker,
						  const rc_cell *markers, size_t nmarkers, int64_t now)
{
	const rc_cell *old = rc_net_find_stored(stored, cell->family, cell->qualifier);
	int64_t		time = old != NULL ? (int64_t) old->timestamp : newest_marker;
	int64_t		version = rc_net_version_time_at_or_before(net, cell);

	if (version > time)
		time = version;
	for (size_t i = 0; i < nmarkers; i++)
		if (markers[i].type == RC_CELL_DELETE_FAMILY && (int64_t) markers[i].timestamp > time &&
			rc_bytes_equal(markers[i].family, cell->family))
			time = (int64_t) markers[i].timestamp;
	/* For a future timestamp, the next millisecond may have been used before, and have a version delete marker. */
	if (time >= now && newest_marker > time && newest_marker < INT64_MAX - 1)
		return newest_marker;
	return time;
}

/* Returns the newest timestamp of a family's stored cells, or -1 if it has none. */
static int64_t
newest_family_timestamp(const rc_row *stored, rc_bytes family)
{
	int64_t		time = -1;

	for (size_t i = 0; stored != NULL && i < stored->ncells; i++)
		if ((int64_t) stored->cells[i].timestamp > time && rc_bytes_equal(stored->cells[i].family, family))
			time = (int64_t) stored->cells[i].timestamp;
	return time;
}

bool
rc_netrow_has_hidden_write(const rc_netrow *net, const rc_row *stored, int64_t newest_marker, int64_t *by)
{
	int64_t		gone = -1;		/* newest timestamp in the family being emptied */

	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *cell = &net->cells[i];
		const rc_cell *old;
		bool		emptied = rc_netrow_has_family(&net->emptied, cell->family);
		bool		is_hidden;

		if (emptied && (i == 0 || !rc_bytes_equal(cell->family, net->cells[i - 1].family)))
			gone = newest_family_timestamp(stored, cell->family);
		old = emptied ? NULL : rc_net_find_stored(stored, cell->family, cell->qualifier);
		/* A delete can be hidden only if it has its own timestamp, and the cell exists. */
		if (cell->value.data == NULL && (cell->timestamp < 0 || old == NULL))
			continue;
		if (cell->shown == RC_TIMESTAMP_MAYBE_NOT_NEWEST || rc_net_has_version_newer_than(net, cell))
			continue;
		*by = old != NULL ? (int64_t) old->timestamp : newest_marker;
		if (emptied && gone > *by)
			*by = gone;
		if (cell->timestamp < 0)
			is_hidden = *by >= INT64_MAX - 1;
		else
			is_hidden = *by > cell->timestamp || (*by == cell->timestamp && old == NULL);
		if (is_hidden)
			return true;
	}
	return false;
}

bool
rc_netrow_deletes_own_version(const rc_netrow *net, const rc_row *stored)
{
	int64_t		family_marker = -1;

	for (size_t i = 0; i < net->nversions; i++)
	{
		const rc_net_version *version = &net->versions[i];
		const rc_net_cell *own = rc_net_find_cell(net, version->family, version->qualifier);
		const rc_cell *old = rc_net_find_stored(stored, version->family, version->qualifier);
		bool		deletes_column = old != NULL && own != NULL && own->value.data == NULL && own->timestamp < 0;
		int64_t		column_marker = deletes_column ? (int64_t) old->timestamp : -1;

		if (i == 0 || !rc_bytes_equal(version->family, net->versions[i - 1].family))
		{
			if (rc_netrow_has_family(&net->emptied, version->family))
				family_marker = newest_family_timestamp(stored, version->family);
			else
				family_marker = -1;
		}
		if (version->value.data != NULL && (version->timestamp <= family_marker || version->timestamp <= column_marker))
			return true;
	}
	return false;
}

/*
 * Gives all puts one timestamp, so that a time travel query never sees the row between two states.  Returns false if
 * the timestamps are left for the server to assign.
 */
static bool
assign_put_timestamps(rc_cell *puts, const int64_t *covered, size_t n, int64_t now, bool given)
{
	int64_t		common = now;

	for (size_t i = 0; i < n; i++)
	{
		given = given || covered[i] >= now - RC_MAX_CLOCK_SKEW_MS;
		if (covered[i] >= common && covered[i] <= now + RC_MAX_CLOCK_SKEW_MS)
			common = covered[i] + 1;
	}
	for (size_t i = 0; i < n; i++)
		if (puts[i].timestamp == (uint64_t) RC_TIMESTAMP_LATEST && given)
			puts[i].timestamp = (uint64_t) (covered[i] >= common ? covered[i] + 1 : common);
	return given;
}

void
rc_net_add_put_mutation(const rc_cell *put, int64_t ttl, rc_mutation *mutations, size_t *n)
{
	rc_mutation *last = *n > 0 ? &mutations[*n - 1] : NULL;

	if (*n > 0 && last->kind == RC_PUT && last->ttl == ttl && last->cells + last->ncells == put)
		last->ncells++;
	else
		mutations[(*n)++] = (rc_mutation) {RC_PUT, put, 1, ttl};
}

bool
rc_netrow_build_mutations(const rc_host *host, const rc_netrow *net, const rc_row *stored, int64_t newest_marker,
						  int64_t now, bool gives_times, rc_mutation **mutations, size_t *n, bool *resend)
{
	size_t		most = (stored != NULL ? stored->ncells : 0) + net->ncells;
	rc_cell    *markers = net_alloc_array(host, most, sizeof(rc_cell));
	rc_cell    *puts = net_alloc_array(host, net->ncells, sizeof(rc_cell));
	int64_t    *covered = net_alloc_array(host, net->ncells, sizeof(int64_t));
	size_t		nmarkers;
	size_t		nputs = 0;

	*mutations = net_alloc_array(host, net->ncells + 1 + net->nversions + 1, sizeof(rc_mutation));
	if (markers == NULL || puts == NULL || covered == NULL || *mutations == NULL)
		return false;
	*n = 0;
	*resend = true;
	nmarkers = make_delete_markers(net, stored, markers);
	if (nmarkers > 0)
		(*mutations)[(*n)++] = (rc_mutation) {RC_DELETE, markers, nmarkers, 0};
	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *cell = &net->cells[i];

		if (cell->value.data == NULL)
			continue;
		puts[nputs] = cell_as_readers_see_it(cell, rc_bytes_of(NULL, 0));
		if (cell->timestamp < 0 && !rc_net_has_version_newer_than(net, cell))
			puts[nputs].timestamp = (uint64_t) RC_TIMESTAMP_LATEST;
		covered[nputs] = timestamp_put_must_exceed(net, cell, stored, newest_marker, markers, nmarkers, now);
		rc_net_add_put_mutation(&puts[nputs++], cell->ttl, *mutations, n);
	}
	if (nputs > 0 && !assign_put_timestamps(puts, covered, nputs, now, gives_times))
		for (size_t i = 0; i < nputs; i++)
			*resend = *resend && puts[i].timestamp != (uint64_t) RC_TIMESTAMP_LATEST;
	for (size_t i = 0; i < net->nversions; i++)
		*resend = *resend && net->versions[i].timestamp != RC_TIMESTAMP_LATEST;
	return net->nversions == 0 || rc_net_add_version_mutations(host, net, *mutations, n);
}
