/*
 * manifest.c
 *		Which regions and files a snapshot has.
 *
 * No folder is ever listed: old files lie beside a compacted one for minutes.  The manifest
 * has no checksum, so whatever could hide a file is an error: a field that is not known, a gap
 * between regions.  A reference means the rows of a parent's file that lie in the region, so
 * its split key is not needed: HBase neither splits nor merges a region that has references.
 * Upstream: SnapshotManifest, StoreFileInfo, HFileLink; Snapshot, FS and HBase.proto.
 */
#include "store.h"

#include <stdio.h>
#include <stdlib.h>

#include "regionclient/wire/descriptor.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/tablename.h"

#define DESCRIPTION_FILE	".snapshotinfo"
#define MANIFEST_FILE		"data.manifest"

/* SnapshotDescription */
#define SNAPSHOT_TABLE		2
#define SNAPSHOT_TAKEN		3
#define SNAPSHOT_LAYOUT		5
#define LAYOUT				2

/* SnapshotDataManifest, SnapshotRegionManifest, FamilyFiles, StoreFile, Reference */
#define MANIFEST_REGION		2
#define REGION_INFO			2
#define REGION_FAMILY		3
#define FAMILY_NAME			1
#define FAMILY_FILE			2
#define FILE_NAME			1
#define FILE_REFERENCE		2
#define FILE_SIZE			3
#define REFERENCE_BOTTOM	2

/* RegionInfo */
#define INFO_ID				1
#define INFO_START			3
#define INFO_END			4
#define INFO_SPLIT			6
#define INFO_REPLICA		7

/* ----- names ----- */

/* May it stand between two slashes of a path, and lead nowhere else? */
static bool
is_plain(rc_bytes name)
{
	return name.len > 0 && name.data[0] != '.' && memchr(name.data, '/', name.len) == NULL && memchr(name.data, '\0', name.len) == NULL;
}

/* Cuts off what stands before the last such sign; empty where there is none. */
static rc_bytes
cut_at(rc_bytes *rest, char sign)
{
	rc_bytes	head = *rest;

	while (head.len > 0 && head.data[head.len - 1] != (uint8_t) sign)
		head.len--;
	if (head.len == 0)
		return head;
	*rest = rc_bytes_of(rest->data + head.len, rest->len - head.len);
	return rc_bytes_of(head.data, head.len - 1);
}

static bool
is_table(rc_bytes table, char sign)
{
	bool		plain = is_plain(table);
	rc_bytes	name_space = cut_at(&table, sign);

	return plain && is_plain(table) && memchr(name_space.data, sign, name_space.len) == NULL;
}

/* [[NAMESPACE=]TABLE=REGION-]HASH, and of a reference .PARENT behind it. */
static bool
parse_name(rc_bytes name, bool is_reference, rc_storefile *file)
{
	file->table = cut_at(&name, '=');
	file->name = name;
	if (is_reference)
	{
		file->name = cut_at(&name, '.');
		file->region = name;
	}
	if (file->table.len > 0)
		file->region = cut_at(&file->name, '-');
	return is_plain(file->name) && (file->table.len == 0 || is_table(file->table, '=')) &&
		((file->table.len == 0 && !is_reference) || is_plain(file->region));
}

/* ----- messages ----- */

/* Has it only fields up to this number, those below it just once? */
static bool
is_known(rc_bytes message, uint32_t last)
{
	rc_reader	r;
	rc_field	f;
	uint32_t	before = 0;

	for (rc_reader_init(&r, message); rc_field_next(&r, &f); before = f.number)
		if (f.number > last || (f.number <= before && f.number != last))
			return false;
	return !r.failed;
}

static bool
parse_file(rc_snapshot *snapshot, const rc_family_desc *family, rc_bytes message)
{
	rc_storefile file = {.family = family};
	rc_bytes	name;
	rc_bytes	reference;
	uint64_t	bottom;

	if (family == NULL || !is_known(message, FILE_SIZE) || !rc_field_find_bytes(message, FILE_NAME, &name) ||
		!rc_field_find_bytes(message, FILE_REFERENCE, &reference) || !rc_field_find_varint(message, FILE_SIZE, &file.size) ||
		!rc_field_find_varint(reference, REFERENCE_BOTTOM, &bottom) || !parse_name(name, reference.len > 0, &file))
		return false;
	file.top = reference.len > 0 && bottom == 0;
	rc_buf_put(&snapshot->files, &file, sizeof(file));
	return true;
}

static bool
parse_family(rc_snapshot *snapshot, rc_bytes message)
{
	const rc_family_desc *family = NULL;
	rc_bytes	name;
	rc_reader	r;
	rc_field	f;

	if (!is_known(message, FAMILY_FILE) || !rc_field_find_bytes(message, FAMILY_NAME, &name) || !is_plain(name))
		return false;
	for (size_t i = 0; i < snapshot->desc->nfamilies; i++)
		if (rc_bytes_equal(snapshot->desc->families[i].name, name))
			family = &snapshot->desc->families[i];
	for (rc_reader_init(&r, message); rc_field_next(&r, &f);)
		if (f.number == FAMILY_FILE && !parse_file(snapshot, family, f.bytes))
			return false;
	return family != NULL;
}

static bool
parse_region(rc_snapshot *snapshot, rc_bytes message)
{
	rc_storeregion region = {.range.start_inclusive = true,.first_file = RC_COUNT(snapshot->files, rc_storefile)};
	rc_bytes	info;
	uint64_t	split;
	uint64_t	replica;
	rc_reader	r;
	rc_field	f;

	if (!is_known(message, REGION_FAMILY) || !rc_field_find_bytes(message, REGION_INFO, &info) || !is_known(info, INFO_REPLICA) ||
		!rc_field_find_varint(info, INFO_ID, &region.id) || !rc_field_find_bytes(info, INFO_START, &region.range.start) ||
		!rc_field_find_bytes(info, INFO_END, &region.range.stop) || !rc_field_find_varint(info, INFO_SPLIT, &split) ||
		!rc_field_find_varint(info, INFO_REPLICA, &replica))
		return false;
	/* a parent stands beside its daughters, and the files of MOB families in a region that is none */
	if (split != 0 || replica != 0 || (region.id == 0 && rc_bytes_equal(region.range.start, rc_bytes_cstr(".mob"))))
		return true;
	for (rc_reader_init(&r, message); rc_field_next(&r, &f);)
		if (f.number == REGION_FAMILY && !parse_family(snapshot, f.bytes))
			return false;
	region.nfiles = RC_COUNT(snapshot->files, rc_storefile) - region.first_file;
	rc_buf_put(&snapshot->regions, &region, sizeof(region));
	return info.len > 0;
}

static int
compare_regions(const void *a, const void *b)
{
	return rc_bytes_compare(((const rc_storeregion *) a)->range.start, ((const rc_storeregion *) b)->range.start);
}

/* Sorts them.  Does each key lie in just one? */
static bool
regions_fit(rc_snapshot *snapshot)
{
	rc_storeregion *regions = RC_ITEMS(snapshot->regions, rc_storeregion);
	size_t		n = RC_COUNT(snapshot->regions, rc_storeregion);

	if (n == 0)
		return false;
	snapshot->info.nregions = n;
	qsort(regions, n, sizeof(rc_storeregion), compare_regions);
	for (size_t i = 1; i < n; i++)
		if (compare_regions(&regions[i - 1], &regions[i]) == 0 || !rc_bytes_equal(regions[i - 1].range.stop, regions[i].range.start))
			return false;
	return regions[0].range.start.len == 0 && regions[n - 1].range.stop.len == 0;
}

/* ----- the two files ----- */

static const char *
path_of(const rc_snapshot *snapshot, const char *name, char *path)
{
	snprintf(path, RC_PATH_SIZE, "%s/.hbase-snapshot/%s/%s", snapshot->storage.root, snapshot->storage.snapshot, name);
	return path;
}

static rc_status
parse_description(rc_snapshot *snapshot, rc_error *err)
{
	rc_bytes	message = rc_buf_bytes(&snapshot->description);
	char		path[RC_PATH_SIZE];
	rc_bytes	table;
	rc_field	layout;
	uint64_t	taken;

	path_of(snapshot, DESCRIPTION_FILE, path);
	if (!rc_field_find_bytes(message, SNAPSHOT_TABLE, &table) || !rc_field_find_varint(message, SNAPSHOT_TAKEN, &taken) ||
		!rc_field_find(message, SNAPSHOT_LAYOUT, RC_FIELD_VARINT, &layout) || !is_table(table, ':') || taken > INT64_MAX)
		return rc_disk_damaged(err, path, "it describes no snapshot");
	if (layout.value != LAYOUT)
		return rc_error_set(err, RC_UNSUPPORTED, "file \"%s\" does not name the layout that snapshots have since HBase 1.0", path);
	snapshot->info.table = rc_table_name_bare(table);
	snapshot->info.taken = (int64_t) taken;
	return RC_OK;
}

rc_status
rc_snapshot_parse(rc_snapshot *snapshot, rc_error *err)
{
	rc_bytes	message = rc_buf_bytes(&snapshot->manifest);
	char		path[RC_PATH_SIZE];
	rc_status	status = parse_description(snapshot, err);
	rc_reader	r;
	rc_field	f;

	if (status != RC_OK)
		return status;
	path_of(snapshot, MANIFEST_FILE, path);
	status = rc_snapshot_describe(snapshot, &snapshot->desc, err);
	if (status == RC_NO_MEMORY)
		return status;
	if (status != RC_OK || !is_known(message, MANIFEST_REGION))
		return rc_disk_damaged(err, path, "it is no whole manifest of the snapshot's table");
	for (rc_reader_init(&r, message); rc_field_next(&r, &f);)
		if (f.number == MANIFEST_REGION && !parse_region(snapshot, f.bytes))
			return rc_disk_damaged(err, path, "a region is malformed");
	if (snapshot->regions.failed || snapshot->files.failed)
		return rc_store_no_memory(err);
	return regions_fit(snapshot) ? RC_OK : rc_disk_damaged(err, path, "its regions leave a gap, or overlap");
}

rc_status
rc_snapshot_load(rc_snapshot *snapshot, rc_error *err)
{
	char		path[RC_PATH_SIZE];
	rc_status	status;

	if (!is_plain(rc_bytes_cstr(snapshot->storage.snapshot)))
		return rc_error_set(err, RC_INVALID, "invalid name of a snapshot");
	status = rc_disk_read_all(path_of(snapshot, DESCRIPTION_FILE, path), snapshot->limit, &snapshot->description, err);
	if (status == RC_FILE_MISSING)
		status = err->status = RC_SNAPSHOT_MISSING;
	/* an older layout has no manifest */
	if (status == RC_OK)
		status = parse_description(snapshot, err);
	if (status == RC_OK)
		status = rc_disk_read_all(path_of(snapshot, MANIFEST_FILE, path), snapshot->limit, &snapshot->manifest, err);
	return status == RC_OK ? rc_snapshot_parse(snapshot, err) : status;
}

/* ----- the snapshot ----- */

rc_snapshot *
rc_snapshot_create(const rc_host *host, const rc_storage *storage, size_t limit)
{
	rc_snapshot *snapshot = host->alloc(host->ctx, sizeof(rc_snapshot));
	rc_buf		empty = {.host = host};

	if (snapshot != NULL)
		*snapshot = (rc_snapshot) {
			.host = host,.storage = *storage,.limit = limit,
			.description = empty,.manifest = empty,.regions = empty,.files = empty,.place = empty
		};
	return snapshot;
}

void
rc_snapshot_free(rc_snapshot *snapshot)
{
	if (snapshot == NULL)
		return;
	rc_hfile_trim(snapshot, 0);
	rc_table_desc_free(snapshot->desc);
	rc_buf_free(&snapshot->description);
	rc_buf_free(&snapshot->manifest);
	rc_buf_free(&snapshot->regions);
	rc_buf_free(&snapshot->files);
	rc_buf_free(&snapshot->place);
	snapshot->host->free(snapshot->host->ctx, snapshot);
}

const rc_snapshot_info *
rc_snapshot_about(const rc_snapshot *snapshot)
{
	return &snapshot->info;
}

/* A manifest begins as the master's answer does. */
rc_status
rc_snapshot_describe(const rc_snapshot *snapshot, rc_table_desc **desc, rc_error *err)
{
	return rc_descriptor_parse(snapshot->host, snapshot->limit, snapshot->info.table, rc_buf_bytes(&snapshot->manifest), desc, err);
}

const rc_range *
rc_snapshot_region(const rc_snapshot *snapshot, size_t region)
{
	return &RC_ITEMS(snapshot->regions, rc_storeregion)[region].range;
}

size_t
rc_snapshot_find(const rc_snapshot *snapshot, rc_bytes key)
{
	size_t		low = 0;

	for (size_t high = snapshot->info.nregions; high - low > 1;)
	{
		size_t		middle = (low + high) / 2;

		if (rc_bytes_compare(rc_snapshot_region(snapshot, middle)->start, key) <= 0)
			low = middle;
		else
			high = middle;
	}
	return low;
}
