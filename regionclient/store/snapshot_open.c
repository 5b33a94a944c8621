/*
 * snapshot_open.c
 *		Opens a snapshot: reads its description and manifest, or checks that those in the cache are current.
 *
 * A snapshot may be replaced by another of the same name, so a cached manifest is validated on every open: by the
 * status of both files if they are local, or of the manifest file if it is remote.  A file's status is fetched before
 * its contents, so a change in between is detected by the next open.
 */
#include "store.h"

#include "regionclient/storage/storage_parts.h"
#include "regionclient/wire/descriptor.h"

/* Maximum bytes of .snapshotinfo, which contains the table's permissions besides a few names. */
#define MAX_DESCRIPTION_BYTES	((size_t) 4 * 1024 * 1024)

enum
{
	DESCRIPTION, MANIFEST
};

/* State of a load in progress, which resumes after an interrupt.  The arrays are indexed by DESCRIPTION or MANIFEST. */
typedef struct rc_snapshot_load_state
{
	rc_file    *files[2];
	rc_transfer *stats[2];
	rc_transfer *reads[2];
	rc_buf		head;			/* receive buffer for .snapshotinfo */
	rc_manifest *manifest;
} rc_snapshot_load_state;

rc_snapshot *
rc_snapshot_create(const rc_host *host, const rc_snapshot_config *config, size_t limit)
{
	rc_snapshot *snapshot = host->alloc(host->ctx, sizeof(rc_snapshot));

	if (snapshot != NULL)
		*snapshot = (rc_snapshot) {
			.host = host,.config = *config,.limit = limit,.remote = config->storage->storage->backend != NULL,
			.until = INT64_MAX,.sample_key.host = host
		};
	return snapshot;
}

static void
end_loading(rc_snapshot *snapshot)
{
	rc_snapshot_load_state *loading = snapshot->loading;

	if (loading == NULL)
		return;
	for (int i = DESCRIPTION; i <= MANIFEST; i++)
	{
		rc_transfer_close(loading->stats[i]);
		rc_transfer_close(loading->reads[i]);
		rc_file_close(loading->files[i]);
	}
	rc_buf_free(&loading->head);
	rc_manifest_release(loading->manifest);
	snapshot->host->free(snapshot->host->ctx, loading);
	snapshot->loading = NULL;
}

void
rc_snapshot_free(rc_snapshot *snapshot)
{
	if (snapshot == NULL)
		return;
	end_loading(snapshot);
	rc_hfile_trim_idle_files(snapshot, 0);
	rc_hfile_drop_prefetched(snapshot);
	rc_ahead_free_spare_buffer(snapshot);
	rc_mob_free_files_not_in_manifest(snapshot);
	rc_manifest_release(snapshot->manifest);
	rc_buf_free(&snapshot->sample_key);
	snapshot->host->free(snapshot->host->ctx, snapshot);
}

/* ----- loading ----- */

static rc_status
begin_loading(rc_snapshot *snapshot, rc_error *err)
{
	static const char *const names[] = {[DESCRIPTION] = ".snapshotinfo",[MANIFEST] = "data.manifest"};
	rc_snapshot_load_state *loading = snapshot->loading =
		snapshot->host->alloc(snapshot->host->ctx, sizeof(rc_snapshot_load_state));
	rc_buf		path = {.host = snapshot->host};
	bool		good = true;

	if (loading == NULL)
		return rc_no_memory(err);
	*loading = (rc_snapshot_load_state) {.head.host = snapshot->host};
	for (int i = DESCRIPTION; i <= MANIFEST && good; i++)
	{
		path.len = 0;
		rc_text_append(&path, ".hbase-snapshot/%s/%s", snapshot->config.name, names[i]);
		if (!path.failed)
			loading->files[i] = rc_file_open(snapshot->config.storage, (const char *) path.data, &snapshot->traffic);
		good = loading->files[i] != NULL;
		if (good && !(snapshot->remote && i == DESCRIPTION))
		{
			loading->stats[i] = rc_file_stat(loading->files[i]);
			good = loading->stats[i] != NULL;
		}
	}
	rc_buf_free(&path);
	return good ? RC_OK : rc_no_memory(err);
}

/* Uses a cached manifest if its files are unchanged, and otherwise evicts it. */
static rc_status
use_cached_manifest_if_current(rc_snapshot *snapshot, rc_manifest *cached, rc_error *err)
{
	const rc_snapshot_load_state *loading = snapshot->loading;
	bool		same = true;

	for (int i = DESCRIPTION; i <= MANIFEST && same; i++)
	{
		rc_status	status = loading->stats[i] != NULL ? rc_transfer_await(loading->stats[i], err) : RC_OK;

		if (status != RC_OK && status != RC_FILE_MISSING)
			return status;
		same = status == RC_OK &&
			(loading->stats[i] == NULL ||
			 strcmp(rc_file_known_status(loading->files[i])->version, cached->versions[i]) == 0);
	}
	if (same)
	{
		cached->references++;
		snapshot->manifest = cached;
	}
	else
		rc_manifest_evict(cached);
	return RC_OK;
}

static size_t
description_size_limit(const rc_snapshot *snapshot)
{
	return rc_min(snapshot->limit, MAX_DESCRIPTION_BYTES);
}

/* Requests both files, so that they are fetched concurrently.  read_data_manifest reports a missing manifest. */
static rc_status
request_snapshot_metadata(rc_snapshot *snapshot, rc_error *err)
{
	rc_snapshot_load_state *loading = snapshot->loading;
	rc_buf	   *message = &loading->manifest->message;
	size_t		max_size = description_size_limit(snapshot);
	rc_status	status;
	uint64_t	size;

	if (loading->reads[DESCRIPTION] == NULL && (rc_buf_reserve(&loading->head, max_size) == NULL ||
												(loading->reads[DESCRIPTION] =
												 rc_file_read_at_most(loading->files[DESCRIPTION], 0,
																	  max_size, loading->head.data)) == NULL))
		return rc_no_memory(err);
	status = rc_transfer_await(loading->stats[MANIFEST], err);
	if (status != RC_OK)
		return status == RC_FILE_MISSING ? RC_OK : status;
	size = rc_file_known_status(loading->files[MANIFEST])->size;
	if (loading->reads[MANIFEST] != NULL || size == 0 || size > snapshot->limit)
		return RC_OK;
	if (rc_buf_reserve(message, size) == NULL ||
		(loading->reads[MANIFEST] = rc_file_read(loading->files[MANIFEST], 0, size, message->data)) == NULL)
		return rc_no_memory(err);
	message->len = size;
	return RC_OK;
}

static rc_status
read_snapshot_description(rc_snapshot *snapshot, rc_error *err)
{
	const rc_snapshot_load_state *loading = snapshot->loading;
	const char *path = rc_file_name(loading->files[DESCRIPTION]);
	rc_buf	   *description = &loading->manifest->description;
	rc_status	status = rc_transfer_await(loading->reads[DESCRIPTION], err);

	if (status != RC_OK)
		return err->status = status == RC_FILE_MISSING ? RC_SNAPSHOT_MISSING : status;
	if (rc_transfer_received_bytes(loading->reads[DESCRIPTION]) == description_size_limit(snapshot))
		return rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" is too large", path);
	description->len = 0;
	rc_buf_put(description, loading->head.data, rc_transfer_received_bytes(loading->reads[DESCRIPTION]));
	if (description->failed)
		return rc_no_memory(err);
	return rc_manifest_parse_description(loading->manifest, path, err);
}

static rc_status
read_data_manifest(const rc_snapshot *snapshot, rc_error *err)
{
	const rc_snapshot_load_state *loading = snapshot->loading;

	if (rc_transfer_await(loading->stats[MANIFEST], err) != RC_OK)
		return err->status;
	if (rc_file_known_status(loading->files[MANIFEST])->size > snapshot->limit)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "file \"%s\" is too large", rc_file_name(loading->files[MANIFEST]));
	if (loading->reads[MANIFEST] == NULL)
		return RC_OK;
	return rc_transfer_await(loading->reads[MANIFEST], err);
}

/* Reads and parses both files: the description first, because a snapshot of an older layout has no manifest. */
static rc_status
read_description_and_manifest(rc_snapshot *snapshot, rc_store_cache *cache, rc_error *err)
{
	rc_snapshot_load_state *loading = snapshot->loading;

	if (loading->manifest == NULL && (loading->manifest = rc_manifest_create(cache, snapshot->config.name)) == NULL)
		return rc_no_memory(err);
	if (request_snapshot_metadata(snapshot, err) != RC_OK || read_snapshot_description(snapshot, err) != RC_OK ||
		read_data_manifest(snapshot, err) != RC_OK ||
		rc_manifest_parse(loading->manifest, snapshot->limit, rc_file_name(loading->files[MANIFEST]), err) != RC_OK)
		return err->status;
	for (int i = DESCRIPTION; i <= MANIFEST; i++)
		memcpy(loading->manifest->versions[i], rc_file_known_status(loading->files[i])->version, RC_FILE_VERSION_SIZE);
	snapshot->manifest = loading->manifest;
	loading->manifest = NULL;
	if (snapshot->config.uses_cache)
		rc_manifest_insert(snapshot->manifest);
	return RC_OK;
}

rc_status
rc_snapshot_load(rc_snapshot *snapshot, rc_error *err)
{
	rc_store_cache *cache = rc_store_cache_of(snapshot->config.storage);
	rc_manifest *cached;
	rc_status	status = RC_OK;

	if (cache == NULL)
		return rc_no_memory(err);
	if (!rc_name_is_path_safe(rc_bytes_cstr(snapshot->config.name)))
		return rc_error_set(err, RC_INVALID, "invalid name of a snapshot");
	cached = snapshot->config.uses_cache ? rc_manifest_find(cache, snapshot->config.name) : NULL;
	if (snapshot->loading == NULL)
		status = begin_loading(snapshot, err);
	if (status == RC_OK && cached != NULL)
		status = use_cached_manifest_if_current(snapshot, cached, err);
	if (status == RC_OK && snapshot->manifest == NULL)
		status = read_description_and_manifest(snapshot, cache, err);
	if (status != RC_INTERRUPTED)
		end_loading(snapshot);
	return status;
}

/* ----- properties of a loaded snapshot ----- */

const rc_snapshot_info *
rc_snapshot_about(const rc_snapshot *snapshot)
{
	return &snapshot->manifest->info;
}

const rc_traffic *
rc_snapshot_traffic(const rc_snapshot *snapshot)
{
	return &snapshot->traffic;
}

/* A manifest begins with the table's schema, like the master's response, so the same parser applies. */
rc_status
rc_snapshot_describe(const rc_snapshot *snapshot, const rc_host *host, rc_table_desc **desc, rc_error *err)
{
	const rc_manifest *manifest = snapshot->manifest;
	size_t		kept = 0;

	if (rc_descriptor_parse(host, snapshot->limit, manifest->info.table, rc_buf_bytes(&manifest->message),
							desc, err) != RC_OK)
		return err->status;
	for (size_t i = 0; i < (*desc)->nfamilies; i++)
		if (!snapshot->omits_unsupported || rc_snapshot_obstacle(&(*desc)->families[i]) == NULL)
			((rc_family_desc *) (*desc)->families)[kept++] = (*desc)->families[i];
	(*desc)->nfamilies = kept;
	return RC_OK;
}

void
rc_snapshot_omit_refused(rc_snapshot *snapshot)
{
	snapshot->omits_unsupported = true;
}

const rc_range *
rc_snapshot_region(const rc_snapshot *snapshot, size_t region)
{
	return &RC_ITEMS(snapshot->manifest->regions, rc_storeregion)[region].range;
}

size_t
rc_snapshot_find(const rc_snapshot *snapshot, rc_bytes key)
{
	size_t		low = 0;

	for (size_t high = snapshot->manifest->info.nregions; high - low > 1;)
	{
		size_t		middle = (low + high) / 2;

		if (rc_bytes_compare(rc_snapshot_region(snapshot, middle)->start, key) <= 0)
			low = middle;
		else
			high = middle;
	}
	return low;
}

void
rc_snapshot_limit_to_estimates(rc_snapshot *snapshot, int timeout_ms)
{
	snapshot->estimates_only = snapshot->omits_unsupported = true;
	snapshot->until = rc_client_now(snapshot->config.storage) + timeout_ms;
}

uint64_t
rc_snapshot_manifest_serial(const rc_snapshot *snapshot)
{
	if (!snapshot->config.uses_cache || snapshot->ignored_failure)
		return 0;
	return snapshot->manifest->serial;
}
