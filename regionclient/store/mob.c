/*
 * mob.c
 *		Reads the large values that a MOB family stores in separate files.
 *
 * The cell in the store file contains the value's length and the name of a MOB file, in which a cell with the same key
 * has the value.  The manifest lists MOB files under a pseudo-region.  A clone's manifest may omit the files of the
 * original table, which are then found as HBase finds them: by the table name in a tag of the cell.
 * Upstream: HMobStore.resolve, MobUtils.
 */
#include "store.h"

#include "regionclient/wire/tablename.h"

/* Limits on the MOB files that a scan keeps open: their number, and the total bytes of their blocks. */
#define MAX_OPEN_MOB_FILES	256
#define OPEN_MOB_FILES_MAX_BYTES	((size_t) 64 * 1024 * 1024)

/* Offset of the file name in a MOB reference, after the length of the value. */
#define MOB_REF_FILE_NAME_OFFSET	4

typedef struct rc_mob_file_not_in_manifest
{
	struct rc_mob_file_not_in_manifest *next;
	rc_storefile file;
	uint8_t		names[];
} rc_mob_file_not_in_manifest;

void
rc_mob_free_files_not_in_manifest(rc_snapshot *snapshot)
{
	while (snapshot->unlisted != NULL)
	{
		rc_mob_file_not_in_manifest *unlisted = snapshot->unlisted;

		snapshot->unlisted = unlisted->next;
		rc_parts_evict(&unlisted->file);
		snapshot->host->free(snapshot->host->ctx, unlisted);
	}
}

/*
 * Finds or creates the entry of a MOB file that the manifest omits, and moves it to the front of the snapshot's list.
 * Returns NULL if out of memory.
 */
static rc_storefile *
find_or_add_unlisted_mob_file(rc_snapshot *snapshot, const rc_family_desc *family, rc_bytes table, rc_bytes name)
{
	rc_mob_file_not_in_manifest **link = &snapshot->unlisted;
	rc_mob_file_not_in_manifest *found;

	while (*link != NULL && ((*link)->file.family != family || !rc_bytes_equal((*link)->file.name, name)))
		link = &(*link)->next;
	if ((found = *link) != NULL)
		*link = found->next;
	else if ((found = snapshot->host->alloc(snapshot->host->ctx,
											sizeof(rc_mob_file_not_in_manifest) + table.len + name.len)) == NULL)
		return NULL;
	else
		found->file = (rc_storefile) {
			.family = family,.table = rc_bytes_of(memcpy(found->names, table.data, table.len), table.len),
			.name = rc_bytes_of(memcpy(found->names + table.len, name.data, name.len), name.len)
		};
	found->next = snapshot->unlisted;
	snapshot->unlisted = found;
	return &found->file;
}

void
rc_mob_close(rc_mob_reader *reader)
{
	rc_selection_release_files(&reader->files);
	rc_buf_free(&reader->values);
}

/* Opens a MOB file unless it is open already, and moves it to the front of reader->files. */
static rc_status
open_mob_file(rc_mob_reader *reader, rc_storefile *listed, rc_error *err)
{
	rc_snapshot *snapshot = reader->snapshot;
	rc_hfile  **link = &reader->files;
	rc_hfile   *file;
	size_t		bytes = 0;

	for (int n = 1;
		 *link != NULL && (*link)->listed != listed && n < MAX_OPEN_MOB_FILES && bytes < OPEN_MOB_FILES_MAX_BYTES; n++)
	{
		bytes += (*link)->block.memory.cap + (*link)->spare.cap + (*link)->scratch.cap;
		link = &(*link)->next;
	}
	if (*link != NULL && (*link)->listed != listed)
		rc_selection_release_files(link);
	if ((file = *link) != NULL)
		*link = file->next;
	else if (rc_hfile_acquire(snapshot, &snapshot->manifest->mob_region, listed, reader->stats, &file, err) != RC_OK)
		return err->status;
	else
	{
		file->cells.len = 0;
		reader->stats->files++;
	}
	file->next = reader->files;
	reader->files = file;
	return RC_OK;
}

/* Reads a row of a MOB file into file->cells, which is left empty if the file lacks the row. */
static rc_status
read_mob_row(rc_hfile *file, rc_bytes row, rc_error *err)
{
	rc_range	point = {row, row, true, true};
	int			cmp = file->cells.len > 0 ? rc_bytes_compare(RC_ITEMS(file->cells, rc_cell)->row, row) : 1;
	rc_status	status;

	if (cmp == 0)
		return RC_OK;
	status = rc_cursor_prepare_seek(file, &point, cmp < 0, false, err);
	if (status == RC_OK)
		status = rc_cursor_seek(file, &point, err);
	file->cells.len = 0;
	if (status == RC_OK && rc_bytes_equal(file->key, row))
		status = rc_cursor_read_row(file, err);
	if (status != RC_OK)
		file->cells.len = 0;
	return status;
}

static rc_status
fetch_value_of_mob_reference(rc_mob_reader *reader, const rc_mob_reference *reference, rc_cell *cell, rc_error *err)
{
	const rc_hfile *from = reference->file;
	rc_bytes	name = rc_bytes_of(cell->value.data + MOB_REF_FILE_NAME_OFFSET,
								   cell->value.len - MOB_REF_FILE_NAME_OFFSET);
	rc_storefile *listed = rc_manifest_find_mob(reader->snapshot->manifest, from->listed->family, name);
	const rc_hfile *file;

	if (listed == NULL && !(rc_name_is_path_safe(name) && rc_name_is_safe_table_name(reference->table, ':')))
		return rc_store_damaged_file_error(err, from->path, "a reference to a MOB file is malformed");
	if (listed == NULL && (listed = find_or_add_unlisted_mob_file(reader->snapshot, from->listed->family,
																  rc_table_name_bare(reference->table), name)) == NULL)
		return rc_no_memory(err);
	if (open_mob_file(reader, listed, err) != RC_OK || read_mob_row(reader->files, cell->row, err) != RC_OK)
		return err->status;
	file = reader->files;
	for (const rc_cell *found = RC_ITEMS(file->cells, rc_cell);
		 found < RC_ITEMS(file->cells, rc_cell) + RC_COUNT(file->cells, rc_cell); found++)
	{
		if (found->type != RC_CELL_PUT || found->timestamp != cell->timestamp ||
			!rc_bytes_equal(found->qualifier, cell->qualifier) || found->value.len != rc_load_u32(cell->value.data))
			continue;
		RC_ASSERT(found->value.len <= reader->values.cap - reader->values.len);
		cell->value = rc_bytes_of(reader->values.data + reader->values.len, found->value.len);
		rc_buf_put(&reader->values, found->value.data, found->value.len);
		return RC_OK;
	}
	return rc_store_damaged_file_error(err, file->path, "it lacks a value that a store file points to");
}

rc_status
rc_mob_resolve(rc_mob_reader *reader, const rc_buf *references, rc_cell *cells, rc_error *err)
{
	const rc_mob_reference *all = RC_ITEMS(*references, rc_mob_reference);
	size_t		n = RC_COUNT(*references, rc_mob_reference);
	uint64_t	bytes = 0;

	for (size_t i = 0; i < n; i++)
	{
		if (cells[all[i].cell].value.len <= MOB_REF_FILE_NAME_OFFSET)
			return rc_store_damaged_file_error(err, all[i].file->path, "a reference to a MOB file is malformed");
		if ((bytes += rc_load_u32(cells[all[i].cell].value.data)) > reader->snapshot->limit)
			return rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" has a row that is too large", all[i].file->path);
	}
	/* Cells will point into this buffer, so it must not be reallocated once they do. */
	rc_buf_reset(&reader->values);
	if (rc_buf_reserve(&reader->values, bytes) == NULL)
		return rc_no_memory(err);
	for (size_t i = 0; i < n; i++)
		if (fetch_value_of_mob_reference(reader, &all[i], &cells[all[i].cell], err) != RC_OK)
			return err->status;
	return RC_OK;
}
