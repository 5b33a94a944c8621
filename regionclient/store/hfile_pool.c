/*
 * hfile_pool.c
 *		Opens the store files of a snapshot, and keeps them before and after their use.
 *
 * Preparing a remote file means requesting the bytes that will be read first, so that the files of a region and of the
 * next regions are fetched concurrently.  A released file keeps its current block, for the next lookup of a join.
 */
#include "store.h"

/* Maximum number of files kept open after use.  Each takes about 200 kB. */
#define MAX_IDLE_FILES		16

/* Bytes prefetched from the end of a file, for the trailer, file info, index root (up to 128 kB) and Bloom index. */
#define TAIL_PREFETCH_BYTES		((uint64_t) 160 * 1024)

static void
free_file(rc_hfile *file)
{
	const rc_host *host = file->snapshot->host;
	rc_buf	   *buffers[] = {&file->scratch, &file->block.memory, &file->held, &file->spare, &file->cells};

	rc_ahead_free_outside_range(file, 0, 0);
	rc_transfer_close(file->stat);
	rc_file_close(file->handle);
	rc_cursor_release(file);
	for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
		rc_buf_free(buffers[i]);
	rc_part_release(&file->info);
	rc_part_release(&file->bloom_index);
	rc_part_release(&file->bloom_chunk);
	for (size_t i = 0; i < RC_MAX_INDEX_LEVELS; i++)
		rc_part_release(&file->levels[i]);
	host->free(host->ctx, file);
}

/* Allocates an rc_hfile.  Requests a remote file's status if neither the cache nor the manifest has its size. */
static rc_hfile *
allocate_hfile(rc_snapshot *snapshot, const rc_storeregion *region, rc_storefile *listed, rc_error *err)
{
	rc_hfile   *file = snapshot->host->alloc(snapshot->host->ctx, sizeof(rc_hfile));
	rc_buf		empty = {.host = snapshot->host};
	rc_store_dir	directory = listed->directory != RC_DIR_UNKNOWN ? listed->directory : snapshot->manifest->directory;

	if (file == NULL)
	{
		rc_no_memory(err);
		return NULL;
	}
	*file = (rc_hfile) {
		.snapshot = snapshot,.region = region,.listed = listed,.facts.size = listed->size,
		.search.directory = directory == RC_DIR_ARCHIVE ? directory : RC_DIR_DATA,
		.scratch = empty,.block.memory = empty,.held = empty,.spare = empty,.cells = empty
	};
	if (rc_search_open_in_directory(file, err) != RC_OK)
	{
		free_file(file);
		return NULL;
	}
	if ((file->info = rc_part_find(listed, RC_HFILE_METADATA_CACHE_KEY)) != NULL && snapshot->remote)
		file->facts = *RC_ITEMS(file->info->memory, rc_hfile_metadata);
	else if (snapshot->remote && listed->size == 0)
		file->stat = rc_file_stat(file->handle);
	return file;
}

static void
prefetch_end_of_file(rc_hfile *file)
{
	uint64_t	len = rc_min(file->facts.size, TAIL_PREFETCH_BYTES);

	if (file->info == NULL)
		rc_ahead_prefetch_range(file, file->facts.size - len, len);
}

/* Locates the file, and gets its size if the manifest omits it. */
static rc_status
locate_file_and_get_size(rc_hfile *file, rc_error *err)
{
	for (;;)
	{
		rc_status	status;

		if (file->stat == NULL && (file->stat = rc_file_stat(file->handle)) == NULL)
			return rc_no_memory(err);
		if ((status = rc_transfer_await_bytes(file->stat, SIZE_MAX, file->snapshot->until, err)) == RC_INTERRUPTED)
			return status;
		rc_transfer_close(file->stat);
		file->stat = NULL;
		if (status == RC_OK)
			break;
		if (!rc_search_next_directory(&file->search, status) || rc_search_open_in_directory(file, err) != RC_OK)
			return err->status;
	}
	rc_search_remember_found_directory(file);
	if (file->facts.size == 0)
		file->facts.size = rc_file_known_status(file->handle)->size;
	return rc_hfile_check_size(file, err);
}

/* Loads a file's metadata.  A local file is always opened: that is cheap, and shows whether the cache is stale. */
static rc_status
load_file_metadata(rc_hfile *file, rc_error *err)
{
	bool		local = !file->snapshot->remote;

	if ((local || file->facts.size == 0) && locate_file_and_get_size(file, err) != RC_OK)
		return err->status;
	if (local && file->info != NULL &&
		strcmp(RC_ITEMS(file->info->memory, rc_hfile_metadata)->version,
			   rc_file_known_status(file->handle)->version) != 0)
	{
		rc_part_release(&file->info);
		rc_parts_evict(file->listed);
	}
	prefetch_end_of_file(file);
	return rc_hfile_load_info(file, err);
}

/* Removes and returns the list's file for a manifest entry, or NULL if there is none. */
static rc_hfile *
remove_file_from_list(rc_hfile **link, const rc_storefile *listed)
{
	rc_hfile   *file;

	while (*link != NULL && (*link)->listed != listed)
		link = &(*link)->next;
	if ((file = *link) != NULL)
		*link = file->next;
	return file;
}

static void
push_file_onto_list(rc_hfile **list, rc_hfile *file)
{
	file->next = *list;
	*list = file;
}

void
rc_hfile_prefetch(rc_snapshot *snapshot, const rc_storeregion *region, rc_storefile *listed, uint64_t head)
{
	rc_hfile   *file;
	rc_error	ignored;

	/* Until one file has been found, every prefetch might go to the wrong directory. */
	if (!snapshot->remote || snapshot->manifest->directory == RC_DIR_UNKNOWN)
		return;
	if ((file = remove_file_from_list(&snapshot->idle, listed)) == NULL &&
		(file = remove_file_from_list(&snapshot->prepared, listed)) == NULL &&
		(file = allocate_hfile(snapshot, region, listed, &ignored)) == NULL)
		return;
	push_file_onto_list(&snapshot->prepared, file);
	if (head < file->facts.size)
		prefetch_end_of_file(file);
	rc_ahead_prefetch_range(file, 0, head);
}

rc_status
rc_hfile_acquire(rc_snapshot *snapshot, const rc_storeregion *region, rc_storefile *listed, rc_scanner_stats *stats,
				 rc_hfile **taken, rc_error *err)
{
	rc_hfile   *file = remove_file_from_list(&snapshot->idle, listed);
	bool		loaded = file != NULL;

	if (file == NULL && (file = remove_file_from_list(&snapshot->prepared, listed)) == NULL &&
		(file = allocate_hfile(snapshot, region, listed, err)) == NULL)
		return err->status;
	file->stats = stats;
	if (!loaded && load_file_metadata(file, err) != RC_OK)
	{
		if (err->status == RC_INTERRUPTED)
			push_file_onto_list(&snapshot->prepared, file);
		else
			free_file(file);
		return err->status;
	}
	snapshot->files_in_use++;
	rc_store_cache_read_ahead_usage(snapshot->manifest->cache)->files_in_use++;
	*taken = file;
	return RC_OK;
}

static void
truncate_file_list(rc_hfile **link, int keep)
{
	for (; *link != NULL && keep > 0; keep--)
		link = &(*link)->next;
	while (*link != NULL)
	{
		rc_hfile   *file = *link;

		*link = file->next;
		free_file(file);
	}
}

void
rc_hfile_trim_idle_files(rc_snapshot *snapshot, int keep)
{
	truncate_file_list(&snapshot->idle, keep);
}

void
rc_hfile_drop_prefetched(rc_snapshot *snapshot)
{
	truncate_file_list(&snapshot->prepared, 0);
}

static void
release_file_to_list(rc_hfile *file, rc_hfile **list)
{
	RC_ASSERT(file->snapshot->files_in_use > 0);
	file->snapshot->files_in_use--;
	rc_store_cache_read_ahead_usage(file->snapshot->manifest->cache)->files_in_use--;
	push_file_onto_list(list, file);
}

void
rc_hfile_release_for_resume(rc_hfile *file)
{
	release_file_to_list(file, &file->snapshot->prepared);
}

void
rc_hfile_release(rc_hfile *file)
{
	rc_ahead_free_outside_range(file, 0, 0);
	file->ahead = (rc_hfile_read_ahead) {0};
	rc_cursor_release(file);
	release_file_to_list(file, &file->snapshot->idle);
	rc_hfile_trim_idle_files(file->snapshot, MAX_IDLE_FILES);
}
