/*
 * file_locations.c
 *		Finds a store file in the directories through which HBase moves it.
 *
 * A search begins in the directory where a file of the snapshot was last found.  Like HBase's search, it continues
 * after "permission denied", and restarts if a file vanishes while it is read.
 * Upstream: FileLink, HFileLink, RegionInfo.createRegionName, MobUtils.
 */
#include "store.h"

#include <inttypes.h>
#include <md5.h>
#include <stdarg.h>
#include <stdio.h>

/* Size of the path buffer.  The names in a path come from the manifest, so the length must be checked. */
#define PATH_BUFFER_BYTES	4096

/*
 * Maximum steps of a search.  A file may move from `data` through `.tmp` to `archive` at any time, and come back by a
 * restore.
 */
#define MAX_DIRECTORIES_TRIED	5

rc_status
rc_store_damaged_file_error(rc_error *err, const char *path, const char *reason,...)
{
	char		words[160];
	va_list		args;

	va_start(args, reason);
	vsnprintf(words, sizeof(words), reason, args);
	va_end(args);
	return rc_error_set(err, RC_FILE_DAMAGED, "file \"%s\" is damaged: %s", path, words);
}

/* Returns a region's encoded name, the MD5 of "table,start,id", in the buffer `hash`. */
static rc_bytes
compute_encoded_region_name(rc_bytes table, const rc_storeregion *region, char *hash)
{
	char		id[24];
	MD5_CTX		md5;

	snprintf(id, sizeof(id), ",%" PRId64, (int64_t) region->id);
	MD5Init(&md5);
	MD5Update(&md5, table.data, table.len);
	MD5Update(&md5, (const uint8_t *) ",", 1);
	MD5Update(&md5, region->range.start.data, region->range.start.len);
	MD5Update(&md5, (const uint8_t *) id, strlen(id));
	return rc_bytes_cstr(MD5End(&md5, hash));
}

/* Returns the path, below HBase's root, of the directory that the search for the file has reached. */
static const char *
path_of_searched_directory(const rc_hfile *file)
{
	if (file->search.directory == RC_DIR_ARCHIVE)
		return "archive/";
	if (file->search.directory == RC_DIR_TEMPORARY)
		return ".tmp/";
	if (file->region == &file->snapshot->manifest->mob_region)
		return "mobdir/";
	return "";
}

rc_status
rc_search_open_in_directory(rc_hfile *file, rc_error *err)
{
	const rc_manifest *manifest = file->snapshot->manifest;
	const rc_storefile *listed = file->listed;
	char		hash[MD5_DIGEST_STRING_LENGTH];
	char		path[PATH_BUFFER_BYTES];
	rc_bytes	table = listed->table.len > 0 ? listed->table : manifest->info.table;
	const uint8_t *sign = memchr(table.data, memchr(table.data, '=', table.len) != NULL ? '=' : ':', table.len);
	rc_bytes	name_space = sign != NULL ? rc_bytes_of(table.data, sign - table.data) : rc_bytes_cstr("default");
	rc_bytes	encoded = listed->region;
	const char *directory = path_of_searched_directory(file);
	rc_file    *handle;

	if (encoded.len == 0)
		encoded = compute_encoded_region_name(table, file->region, hash);
	if (sign != NULL)
		table = rc_bytes_of(sign + 1, table.len - name_space.len - 1);
	if (snprintf(path, sizeof(path), "%sdata/%.*s/%.*s/%.*s/%.*s/%.*s", directory, RC_TEXT(name_space),
				 RC_TEXT(table), RC_TEXT(encoded), RC_TEXT(listed->family->name),
				 RC_TEXT(listed->name)) >= PATH_BUFFER_BYTES)
		return rc_error_set(err, RC_FILE_UNREADABLE, "could not read file \"%.200s...\": File name too long", path);
	if ((handle = rc_file_open(file->snapshot->config.storage, path, &file->snapshot->traffic)) == NULL)
		return rc_no_memory(err);
	rc_file_close(file->handle);
	file->handle = handle;
	file->path = rc_file_name(handle);
	return RC_OK;
}

/* If the file is found nowhere, the last attempt goes to a directory that denied access, so that the error names it. */
bool
rc_search_next_directory(rc_store_file_dir_search *search, rc_status failure)
{
	if ((failure != RC_FILE_MISSING && failure != RC_FILE_FORBIDDEN) || search->steps == MAX_DIRECTORIES_TRIED)
		return false;
	if (failure == RC_FILE_FORBIDDEN && (search->denied == RC_DIR_UNKNOWN || search->directory == RC_DIR_ARCHIVE))
		search->denied = search->directory;
	switch (++search->steps)
	{
		case 1:
			search->directory = search->directory == RC_DIR_ARCHIVE ? RC_DIR_DATA : RC_DIR_ARCHIVE;
			return true;
		case 2:
			search->directory = RC_DIR_TEMPORARY;
			return true;
		case 3:
			search->directory = RC_DIR_DATA;
			return true;
		case 4:
			search->directory = RC_DIR_ARCHIVE;
			return true;
		default:
			if (search->denied == RC_DIR_UNKNOWN || search->denied == RC_DIR_ARCHIVE)
				return false;
			search->directory = search->denied;
			return true;
	}
}

void
rc_search_remember_found_directory(rc_hfile *file)
{
	file->search = (rc_store_file_dir_search) {.directory = file->search.directory};
	file->listed->directory = file->snapshot->manifest->directory = file->search.directory;
}
