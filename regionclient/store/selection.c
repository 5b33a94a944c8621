/*
 * selection.c
 *		Determines the columns and versions that a read needs of each family of a snapshot, and the files to open.
 */
#include "store.h"

#include <stdlib.h>

/* For estimates, only this number of the largest files is opened per family and region. */
#define MAX_SAMPLED_FILES_PER_STORE	3

const char *
rc_snapshot_obstacle(const rc_family_desc *family)
{
	for (size_t i = 0; i < family->nattributes; i++)
	{
		const rc_attribute *a = &family->attributes[i];

		if (rc_bytes_is(a->name, "NEW_VERSION_BEHAVIOR") && rc_bytes_is_any_case(a->value, "true"))
			return "NEW_VERSION_BEHAVIOR";
		if (rc_bytes_equal(a->name, rc_bytes_cstr("ENCRYPTION")))
			return "ENCRYPTION";
	}
	return NULL;
}

/*
 * Returns whether to ignore the families' TTL and VERSIONS.  From 5.2 on, Apache Phoenix has HBase scan its tables
 * without them and with deleted cells, and then expires whole rows itself.  Upstream:
 * BaseScannerRegionObserver.preStoreScannerOpen.
 */
static bool
ignores_ttl_as_phoenix_does(const rc_snapshot *snapshot)
{
	const rc_table_desc *desc = snapshot->manifest->desc;

	for (size_t i = 0; i < desc->nattributes && snapshot->config.rows_expire; i++)
		if (rc_bytes_contain(desc->attributes[i].name, "coprocessor$") &&
			rc_bytes_contain(desc->attributes[i].value, "org.apache.phoenix.coprocessor."))
			return true;
	return false;
}

static int
compare_columns_by_name(const void *a, const void *b)
{
	const rc_column *x = a;
	const rc_column *y = b;
	int			cmp = rc_bytes_compare(x->family, y->family);

	return cmp != 0 ? cmp : rc_bytes_compare(x->qualifier, y->qualifier);
}

static int
compare_families_by_name(const void *a, const void *b)
{
	return rc_bytes_compare(((const rc_family_selection *) a)->family->name,
							((const rc_family_selection *) b)->family->name);
}

/* Copies the read's columns into `columns` and sorts them.  The qualifiers' bytes are stored after the array. */
static rc_status
copy_and_sort_columns(const rc_snapshot *snapshot, const rc_read *read, rc_column *columns, rc_error *err)
{
	const rc_table_desc *desc = snapshot->manifest->desc;
	uint8_t    *bytes = (uint8_t *) (columns + read->ncolumns);

	for (size_t i = 0; i < read->ncolumns; i++)
	{
		const rc_column *c = &read->columns[i];
		size_t		f = 0;
		rc_bytes	family;

		while (f < desc->nfamilies && !rc_bytes_equal(desc->families[f].name, c->family))
			f++;
		/* The message is the same as HBase's. */
		if (f == desc->nfamilies && !snapshot->estimates_only)
			return rc_error_set(err, RC_FAMILY_MISSING, "Column family %.*s does not exist", RC_TEXT(c->family));
		family = f < desc->nfamilies ? desc->families[f].name : rc_bytes_cstr("");
		columns[i] = (rc_column) {family, rc_bytes_place(&bytes, c->qualifier), c->any_qualifier};
	}
	qsort(columns, read->ncolumns, sizeof(rc_column), compare_columns_by_name);
	return RC_OK;
}

static rc_status
add_family_to_selection(rc_selection *selection, const rc_read *read, const rc_column *columns,
						const rc_family_desc *family, rc_error *err)
{
	rc_family_selection one = {
		.family = family,.max_versions = read->max_versions > 0 ? read->max_versions : 1,.alive_from = INT64_MIN
	};
	bool		whole = read->ncolumns == 0;
	bool		ignores_limits = ignores_ttl_as_phoenix_does(selection->snapshot);

	for (size_t i = 0; i < read->ncolumns; i++)
	{
		if (!rc_bytes_equal(columns[i].family, family->name))
			continue;
		if (one.ncolumns++ == 0)
			one.columns = &columns[i];
		whole |= columns[i].any_qualifier;
	}
	if ((!whole && one.ncolumns == 0) ||
		(selection->snapshot->omits_unsupported && rc_snapshot_obstacle(family) != NULL))
		return RC_OK;
	if (rc_snapshot_obstacle(family) != NULL)
		return rc_error_set(err, RC_UNSUPPORTED,
							"column family \"%.*s\" of snapshot \"%s\" has %s, which only HBase reads",
							RC_TEXT(family->name), selection->snapshot->config.name, rc_snapshot_obstacle(family));
	if (whole)
		one.ncolumns = 0;
	one.keeps_deleted = ignores_limits || family->keep_deleted != RC_KEEP_DELETED_FALSE;
	if (!read->raw && !ignores_limits && one.max_versions > family->max_versions)
		one.max_versions = family->max_versions;
	if (!read->raw && !ignores_limits && family->ttl != RC_TTL_FOREVER)
		one.alive_from = selection->snapshot->config.now - (int64_t) family->ttl * 1000;
	selection->families[selection->nfamilies++] = one;
	return RC_OK;
}

rc_status
rc_selection_make(rc_snapshot *snapshot, const rc_read *read, rc_selection **selection, rc_error *err)
{
	const rc_table_desc *desc = snapshot->manifest->desc;
	size_t		size = sizeof(rc_selection) + desc->nfamilies * sizeof(rc_family_selection);
	rc_selection *new;
	rc_column  *columns;
	rc_status	status;

	*selection = NULL;
	if (read->filter.len > 0 || read->reversed)
		return rc_error_set(err, RC_INVALID, "files are read forward, and without a filter");
	for (size_t i = 0; i < read->ncolumns; i++)
		size += sizeof(rc_column) + read->columns[i].qualifier.len;
	if ((new = snapshot->host->alloc(snapshot->host->ctx, size)) == NULL)
		return rc_no_memory(err);
	*new = (rc_selection) {
		.snapshot = snapshot,.time_from = read->time_from,.time_to = read->time_to,.raw = read->raw,
		.references = read->references || snapshot->estimates_only,
		.whole = read->whole && read->limit == 0 && read->most_cells == 0,.uses_value = read->uses_value,
		.uses_value_ctx = read->uses_value_ctx,.most_cells = UINT64_MAX
	};
	if (read->most_cells > 0)
		new->most_cells = read->most_cells;
	columns = (rc_column *) &new->families[desc->nfamilies];
	status = copy_and_sort_columns(snapshot, read, columns, err);
	for (size_t i = 0; i < desc->nfamilies && status == RC_OK; i++)
		status = add_family_to_selection(new, read, columns, &desc->families[i], err);
	qsort(new->families, new->nfamilies, sizeof(rc_family_selection), compare_families_by_name);
	if (status == RC_OK)
		*selection = new;
	else
		snapshot->host->free(snapshot->host->ctx, new);
	return status;
}

/* ----- files ----- */

static bool
is_before_end_of_time_range(const rc_selection *selection, int64_t time)
{
	return time < selection->time_to || selection->time_to == INT64_MAX;
}

/*
 * Returns whether the file's time range overlaps the read's.  A file with a column or family delete marker has a time
 * range from 0.
 */
static bool
overlaps_time_range(const rc_hfile *file, const rc_selection *selection, const rc_family_selection *selected)
{
	bool		has_only_expired = file->facts.newest < selected->alive_from && selected->family->min_versions <= 0;

	return file->facts.newest >= selection->time_from && is_before_end_of_time_range(selection, file->facts.oldest) &&
		!has_only_expired;
}

static bool
read_wants_every_cell_of_file(const rc_hfile *file, const rc_selection *selection, const rc_family_selection *selected)
{
	return selected->ncolumns == 0 && file->facts.oldest >= selection->time_from &&
		file->facts.oldest >= selected->alive_from && is_before_end_of_time_range(selection, file->facts.newest);
}

static rc_storefile *
store_files_of_region(const rc_selection *selection, size_t region, const rc_storeregion **in)
{
	const rc_manifest *manifest = selection->snapshot->manifest;

	*in = &RC_ITEMS(manifest->regions, rc_storeregion)[region];
	if ((*in)->nfiles == 0)
		return NULL;
	return RC_ITEMS(manifest->files, rc_storefile) + (*in)->first_file;
}

/* Returns whether files[i] belongs to the selected family and, for estimates, is among its largest files. */
static bool
should_open_file(const rc_selection *selection, const rc_family_selection *selected, const rc_storefile *files,
				 size_t n, size_t i)
{
	int			larger = 0;

	if (files[i].family != selected->family)
		return false;
	for (size_t j = 0; j < n && selection->snapshot->estimates_only && larger < MAX_SAMPLED_FILES_PER_STORE; j++)
	{
		bool		wins_ties = j < i;

		larger += files[j].family == selected->family && files[j].size + wins_ties > files[i].size;
	}
	return larger < MAX_SAMPLED_FILES_PER_STORE;
}

uint64_t
rc_selection_prefetch_files(const rc_selection *selection, size_t region, bool from_start)
{
	const rc_storeregion *in;
	rc_storefile *files = store_files_of_region(selection, region, &in);
	bool		reads_all_times = selection->time_from == 0 && selection->time_to == INT64_MAX;
	uint64_t	bytes = 0;

	if (!selection->snapshot->remote)
		return 0;
	for (const rc_family_selection *selected = selection->families;
		 selected < selection->families + selection->nfamilies; selected++)
		for (size_t i = 0; i < in->nfiles; i++)
		{
			/* Without the file's metadata, a time range may exclude it, and the start of its upper half is unknown. */
			bool		is_read = from_start && !files[i].top && reads_all_times && selected->alive_from <= 0;
			uint64_t	head = 0;

			if (!should_open_file(selection, selected, files, in->nfiles, i))
				continue;
			if (is_read)
				head = rc_min(RC_MAX_PREFETCHED_BYTES / 2 / in->nfiles, files[i].size);
			rc_hfile_prefetch(selection->snapshot, in, &files[i], head);
			bytes += rc_max(head, RC_MAX_PREFETCHED_BYTES / RC_MAX_PREFETCHED_FILES);
		}
	return bytes;
}

/* Adds the file to the list, or releases it if its time range excludes it. */
static void
add_file_if_in_time_range(const rc_selection *selection, const rc_family_selection *selected, rc_hfile *file,
						  rc_hfile **files)
{
	if (!overlaps_time_range(file, selection, selected))
	{
		rc_hfile_release(file);
		return;
	}
	file->selected = selected;
	file->all_wanted = read_wants_every_cell_of_file(file, selection, selected);
	file->next = *files;
	*files = file;
	file->stats->files++;
}

rc_status
rc_selection_open_files(const rc_selection *selection, size_t region, rc_scanner_stats *stats, rc_hfile **files,
						rc_total_and_opened_bytes *coverage, rc_error *err)
{
	rc_snapshot *snapshot = selection->snapshot;
	const rc_storeregion *in;
	rc_storefile *listed = store_files_of_region(selection, region, &in);
	bool		prepared = false;

	*files = NULL;
	*coverage = (rc_total_and_opened_bytes) {0, 0};
	for (size_t f = selection->nfamilies; f > 0; f--)
		for (size_t i = 0; i < in->nfiles; i++)
		{
			const rc_family_selection *selected = &selection->families[f - 1];
			rc_hfile   *file;

			if (listed[i].family == selected->family)
				coverage->all += (double) listed[i].size + 1;
			if (!should_open_file(selection, selected, listed, in->nfiles, i))
				continue;
			if (!prepared && (prepared = snapshot->manifest->directory != RC_DIR_UNKNOWN))
				rc_selection_prefetch_files(selection, region, false);
			if (rc_hfile_acquire(snapshot, in, &listed[i], stats, &file, err) == RC_OK)
			{
				coverage->seen += (double) listed[i].size + 1;
				add_file_if_in_time_range(selection, selected, file, files);
			}
			else if (!rc_snapshot_ignore_if_estimating(snapshot, err->status))
				return err->status;
		}
	return RC_OK;
}

void
rc_selection_release_files(rc_hfile **files)
{
	while (*files != NULL)
	{
		rc_hfile   *file = *files;

		*files = file->next;
		rc_hfile_release(file);
	}
}

bool
rc_snapshot_ignore_if_estimating(rc_snapshot *snapshot, rc_status status)
{
	bool		overlooks = snapshot->estimates_only && status != RC_OK && status != RC_INTERRUPTED &&
		status != RC_NO_MEMORY;

	snapshot->ignored_failure |= overlooks;
	return overlooks;
}
