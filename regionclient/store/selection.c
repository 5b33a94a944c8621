/*
 * selection.c
 *		What a read wants of each column family of a snapshot, and which files may have that.
 */
#include "store.h"

#include <stdlib.h>
#include <strings.h>

/* What a family has that only HBase reads; NULL: nothing. */
static const char *
obstacle_of(const rc_family_desc *family)
{
	for (size_t i = 0; i < family->nattributes; i++)
	{
		const rc_attribute *a = &family->attributes[i];

		if (rc_bytes_equal(a->name, rc_bytes_cstr("NEW_VERSION_BEHAVIOR")) && a->value.len == 4 && strncasecmp((const char *) a->value.data, "true", 4) == 0)
			return "NEW_VERSION_BEHAVIOR";
		if (rc_bytes_equal(a->name, rc_bytes_cstr("ENCRYPTION")))
			return "ENCRYPTION";
	}
	return family->is_mob ? "MOB files" : NULL;
}

static int
compare_columns(const void *a, const void *b)
{
	const rc_column *x = a;
	const rc_column *y = b;
	int			cmp = rc_bytes_compare(x->family, y->family);

	return cmp != 0 ? cmp : rc_bytes_compare(x->qualifier, y->qualifier);
}

static int
compare_families(const void *a, const void *b)
{
	return rc_bytes_compare(((const rc_selected *) a)->family->name, ((const rc_selected *) b)->family->name);
}

/* Sorted, with the bytes of their qualifiers behind them. */
static rc_status
copy_columns(const rc_table_desc *desc, const rc_read *read, rc_column *columns, rc_error *err)
{
	uint8_t    *bytes = (uint8_t *) (columns + read->ncolumns);

	for (size_t i = 0; i < read->ncolumns; i++)
	{
		const rc_column *c = &read->columns[i];
		size_t		f = 0;

		while (f < desc->nfamilies && !rc_bytes_equal(desc->families[f].name, c->family))
			f++;
		/* in HBase's own words */
		if (f == desc->nfamilies)
			return rc_error_set(err, RC_FAMILY_MISSING, "Column family %.*s does not exist", RC_TEXT(c->family));
		columns[i] = (rc_column) {desc->families[f].name, rc_bytes_of(bytes, c->qualifier.len), c->any_qualifier};
		if (c->qualifier.len > 0)
			memcpy(bytes, c->qualifier.data, c->qualifier.len);
		bytes += c->qualifier.len;
	}
	qsort(columns, read->ncolumns, sizeof(rc_column), compare_columns);
	return RC_OK;
}

static rc_status
select_family(rc_selection *selection, const rc_read *read, const rc_column *columns, const rc_family_desc *family, rc_error *err)
{
	rc_selected one = {.family = family,.max_versions = read->max_versions > 0 ? read->max_versions : 1,.alive_from = INT64_MIN};
	bool		whole = read->ncolumns == 0;

	for (size_t i = 0; i < read->ncolumns; i++)
	{
		if (!rc_bytes_equal(columns[i].family, family->name))
			continue;
		if (one.ncolumns++ == 0)
			one.columns = &columns[i];
		whole |= columns[i].any_qualifier;
	}
	if (!whole && one.ncolumns == 0)
		return RC_OK;
	if (obstacle_of(family) != NULL)
		return rc_error_set(err, RC_UNSUPPORTED, "column family \"%.*s\" of snapshot \"%s\" has %s, which only HBase reads",
							RC_TEXT(family->name), selection->snapshot->storage.snapshot, obstacle_of(family));
	if (whole)
		one.ncolumns = 0;
	if (!read->raw && one.max_versions > family->max_versions)
		one.max_versions = family->max_versions;
	if (!read->raw && family->ttl != RC_TTL_FOREVER)
		one.alive_from = selection->snapshot->storage.now - (int64_t) family->ttl * 1000;
	selection->families[selection->nfamilies++] = one;
	return RC_OK;
}

rc_status
rc_selection_make(rc_snapshot *snapshot, const rc_read *read, rc_selection **selection, rc_error *err)
{
	const rc_table_desc *desc = snapshot->desc;
	size_t		size = sizeof(rc_selection) + desc->nfamilies * sizeof(rc_selected);
	rc_selection *new;
	rc_column  *columns;
	rc_status	status;

	*selection = NULL;
	if (read->filter.len > 0 || read->reversed)
		return rc_error_set(err, RC_INVALID, "files are read forward, and without a filter");
	for (size_t i = 0; i < read->ncolumns; i++)
		size += sizeof(rc_column) + read->columns[i].qualifier.len;
	if ((new = snapshot->host->alloc(snapshot->host->ctx, size)) == NULL)
		return rc_store_no_memory(err);
	*new = (rc_selection) {snapshot, read->time_from, read->time_to, read->raw, read->most_cells > 0 ? read->most_cells : UINT64_MAX, 0};
	columns = (rc_column *) &new->families[desc->nfamilies];
	status = copy_columns(desc, read, columns, err);
	for (size_t i = 0; i < desc->nfamilies && status == RC_OK; i++)
		status = select_family(new, read, columns, &desc->families[i], err);
	qsort(new->families, new->nfamilies, sizeof(rc_selected), compare_families);
	if (status == RC_OK)
		*selection = new;
	else
		snapshot->host->free(snapshot->host->ctx, new);
	return status;
}

/* ----- files ----- */

/* The times of a file with a marker for all older versions begin at 0. */
static bool
meets_times(const rc_hfile *file, const rc_selection *selection, const rc_selected *selected)
{
	return file->newest >= selection->time_from && (file->oldest < selection->time_to || selection->time_to == INT64_MAX) &&
		(file->newest >= selected->alive_from || selected->family->min_versions > 0);
}

static bool
is_all_wanted(const rc_hfile *file, const rc_selection *selection, const rc_selected *selected)
{
	return selected->ncolumns == 0 && file->oldest >= selection->time_from && file->oldest >= selected->alive_from &&
		(file->newest < selection->time_to || selection->time_to == INT64_MAX);
}

rc_status
rc_selection_files(const rc_selection *selection, size_t region, rc_scanner_stats *stats, rc_hfile **files, rc_error *err)
{
	rc_snapshot *snapshot = selection->snapshot;
	const rc_storeregion *in = &RC_ITEMS(snapshot->regions, rc_storeregion)[region];

	*files = NULL;
	for (size_t f = selection->nfamilies; f > 0; f--)
		for (size_t i = 0; i < in->nfiles; i++)
		{
			const rc_selected *selected = &selection->families[f - 1];
			rc_hfile   *file;

			if (RC_ITEMS(snapshot->files, rc_storefile)[in->first_file + i].family != selected->family)
				continue;
			if (rc_hfile_take(snapshot, in, i, stats, &file, err) != RC_OK)
				return err->status;
			if (!meets_times(file, selection, selected))
			{
				rc_hfile_give_back(file);
				continue;
			}
			file->selected = selected;
			file->all_wanted = is_all_wanted(file, selection, selected);
			file->next = *files;
			*files = file;
			stats->files++;
		}
	return RC_OK;
}

void
rc_selection_give_back(rc_hfile **files)
{
	while (*files != NULL)
	{
		rc_hfile   *file = *files;

		*files = file->next;
		rc_hfile_give_back(file);
	}
}
