/*
 * places.c
 *		Finds a store file in the directories through which HBase moves it.
 *
 * A search begins where the snapshot's last file was found.  As HBase's does, it goes on behind a directory that
 * may not be entered, and begins again if a file vanishes while it is read.
 * Upstream: FileLink, HFileLink, RegionInfo.createRegionName, MobUtils.
 */
#include "store.h"

#include <inttypes.h>
#include <md5.h>
#include <stdarg.h>
#include <stdio.h>

/* The names in a path come from the manifest, so they may be of any length. */
#define PATH_SIZE	4096

/* A file moves from `data` through `.tmp` to `archive` at any time, and a restored one may come back. */
#define SEARCH_STEPS	5

rc_status
rc_store_damaged(rc_error *err, const char *path, const char *reason,...)
{
	char		words[160];
	va_list		args;

	va_start(args, reason);
	vsnprintf(words, sizeof(words), reason, args);
	va_end(args);
	return rc_error_set(err, RC_FILE_DAMAGED, "file \"%s\" is damaged: %s", path, words);
}

/* The hash of "table,start,id". */
static rc_bytes
encode_region(rc_bytes table, const rc_storeregion *region, char *hash)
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

rc_status
rc_place_enter(rc_hfile *file, rc_error *err)
{
	const rc_manifest *manifest = file->snapshot->manifest;
	const rc_storefile *listed = file->listed;
	char		hash[MD5_DIGEST_STRING_LENGTH];
	char		path[PATH_SIZE];
	rc_bytes	table = listed->table.len > 0 ? listed->table : manifest->info.table;
	const uint8_t *sign = memchr(table.data, memchr(table.data, '=', table.len) != NULL ? '=' : ':', table.len);
	rc_bytes	name_space = sign != NULL ? rc_bytes_of(table.data, sign - table.data) : rc_bytes_cstr("default");
	rc_bytes	encoded = listed->region.len > 0 ? listed->region : encode_region(table, file->region, hash);
	const char *directory = file->search.place == RC_PLACE_ARCHIVE ? "archive/" : file->search.place == RC_PLACE_TEMPORARY ? ".tmp/" :
		file->region == &manifest->mob_region ? "mobdir/" : "";
	rc_file    *handle;

	if (sign != NULL)
		table = rc_bytes_of(sign + 1, table.len - name_space.len - 1);
	if (snprintf(path, sizeof(path), "%sdata/%.*s/%.*s/%.*s/%.*s/%.*s", directory, RC_TEXT(name_space), RC_TEXT(table), RC_TEXT(encoded),
				 RC_TEXT(listed->family->name), RC_TEXT(listed->name)) >= PATH_SIZE)
		return rc_error_set(err, RC_FILE_UNREADABLE, "could not read file \"%.200s...\": File name too long", path);
	if ((handle = rc_file_open(file->snapshot->config.storage, path, &file->snapshot->traffic)) == NULL)
		return rc_no_memory(err);
	rc_file_close(file->handle);
	file->handle = handle;
	file->path = rc_file_name(handle);
	return RC_OK;
}

/* If the file is nowhere, the last attempt is at a place that was closed, so that the error names that. */
bool
rc_place_next(rc_search *search, rc_status failure)
{
	if ((failure != RC_FILE_MISSING && failure != RC_FILE_FORBIDDEN) || search->steps == SEARCH_STEPS)
		return false;
	if (failure == RC_FILE_FORBIDDEN && (search->closed == RC_PLACE_UNKNOWN || search->place == RC_PLACE_ARCHIVE))
		search->closed = search->place;
	switch (++search->steps)
	{
		case 1:
			search->place = search->place == RC_PLACE_ARCHIVE ? RC_PLACE_DATA : RC_PLACE_ARCHIVE;
			return true;
		case 2:
			search->place = RC_PLACE_TEMPORARY;
			return true;
		case 3:
			search->place = RC_PLACE_DATA;
			return true;
		case 4:
			search->place = RC_PLACE_ARCHIVE;
			return true;
		default:
			if (search->closed == RC_PLACE_UNKNOWN || search->closed == RC_PLACE_ARCHIVE)
				return false;
			search->place = search->closed;
			return true;
	}
}

void
rc_place_found(rc_hfile *file)
{
	file->search = (rc_search) {.place = file->search.place};
	file->listed->place = file->snapshot->manifest->place = file->search.place;
}
