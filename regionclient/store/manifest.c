/*
 * manifest.c
 *		Parses the manifest of a snapshot, which lists its regions and store files.
 *
 * Directories are never listed, because obsolete files stay beside a compacted file for minutes.  The manifest has no
 * checksum, so anything that could hide a file is an error: an unknown field, or a gap between regions.  A reference
 * file stands for those rows of the parent's file that lie in the region, so its split key is not needed: HBase
 * neither splits nor merges a region that has references.
 * Upstream: SnapshotManifest, StoreFileInfo, HFileLink; Snapshot, FS and HBase.proto.
 */
#include "store.h"

#include <stdlib.h>

#include "regionclient/wire/descriptor.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/tablename.h"

/* Field numbers of SnapshotDescription, and the supported value of its layout version */
#define SNAPSHOT_TABLE_FIELD			2
#define SNAPSHOT_CREATION_TIME_FIELD	3
#define SNAPSHOT_VERSION_FIELD			5
#define SUPPORTED_LAYOUT_VERSION		2

/* Field numbers of SnapshotDataManifest, SnapshotRegionManifest, FamilyFiles, StoreFile and Reference */
#define MANIFEST_REGION_FIELD		2
#define REGION_INFO_FIELD			2
#define REGION_FAMILY_FILES_FIELD	3
#define FAMILY_NAME_FIELD			1
#define FAMILY_STORE_FILE_FIELD		2
#define STORE_FILE_NAME_FIELD		1
#define STORE_FILE_REFERENCE_FIELD	2
#define STORE_FILE_SIZE_FIELD		3
#define REFERENCE_RANGE_FIELD		2

/* Field numbers of RegionInfo */
#define REGION_INFO_ID_FIELD			1
#define REGION_INFO_START_KEY_FIELD		3
#define REGION_INFO_END_KEY_FIELD		4
#define REGION_INFO_SPLIT_FIELD			6
#define REGION_INFO_REPLICA_ID_FIELD	7

/* ----- names ----- */

bool
rc_name_is_path_safe(rc_bytes name)
{
	return name.len > 0 && name.data[0] != '.' && memchr(name.data, '/', name.len) == NULL &&
		memchr(name.data, '\0', name.len) == NULL;
}

/* Returns the text before the last `sign`, and leaves the text after it in *rest.  Without one, returns empty. */
static rc_bytes
split_at_last(rc_bytes *rest, char sign)
{
	rc_bytes	head = *rest;

	while (head.len > 0 && head.data[head.len - 1] != (uint8_t) sign)
		head.len--;
	if (head.len == 0)
		return head;
	*rest = rc_bytes_of(rest->data + head.len, rest->len - head.len);
	return rc_bytes_of(head.data, head.len - 1);
}

bool
rc_name_is_safe_table_name(rc_bytes table, char sign)
{
	bool		plain = rc_name_is_path_safe(table);
	bool		has_other_sign = plain && memchr(table.data, sign == ':' ? '=' : ':', table.len) != NULL;
	rc_bytes	name_space = split_at_last(&table, sign);

	/* file_locations.c splits a table name at either ':' or '=', so the name must not contain both. */
	return plain && rc_name_is_path_safe(table) && memchr(name_space.data, sign, name_space.len) == NULL &&
		!has_other_sign;
}

/* Parses a store file's name: [[NAMESPACE=]TABLE=REGION-]HASH, followed by .PARENT for a reference file. */
static bool
parse_store_file_name(rc_bytes name, bool is_reference, rc_storefile *file)
{
	file->table = split_at_last(&name, '=');
	file->name = name;
	if (is_reference)
	{
		file->name = split_at_last(&name, '.');
		file->region = name;
	}
	if (file->table.len > 0)
		file->region = split_at_last(&file->name, '-');
	if (!rc_name_is_path_safe(file->name))
		return false;
	/* A link names a table and a region; a reference names only a region. */
	if (file->table.len > 0)
		return rc_name_is_safe_table_name(file->table, '=') && rc_name_is_path_safe(file->region);
	return !is_reference || rc_name_is_path_safe(file->region);
}

/* ----- messages ----- */

/* Returns whether a message's field numbers ascend and do not exceed `last`.  Only field `last` may repeat. */
static bool
has_only_known_fields(rc_bytes message, uint32_t last)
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
parse_store_file_message(rc_manifest *manifest, const rc_family_desc *family, rc_bytes message)
{
	rc_storefile file = {.family = family};
	rc_bytes	name;
	rc_bytes	reference;
	uint64_t	bottom;

	if (family == NULL || !has_only_known_fields(message, STORE_FILE_SIZE_FIELD))
		return false;
	if (!rc_field_find_bytes(message, STORE_FILE_NAME_FIELD, &name) ||
		!rc_field_find_bytes(message, STORE_FILE_REFERENCE_FIELD, &reference) ||
		!rc_field_find_varint(message, STORE_FILE_SIZE_FIELD, &file.size))
		return false;
	if (!rc_field_find_varint(reference, REFERENCE_RANGE_FIELD, &bottom) ||
		!parse_store_file_name(name, reference.len > 0, &file))
		return false;
	file.top = reference.len > 0 && bottom == 0;
	rc_buf_put(&manifest->files, &file, sizeof(file));
	return true;
}

static bool
parse_family_files_message(rc_manifest *manifest, rc_bytes message)
{
	const rc_family_desc *family = NULL;
	rc_bytes	name;
	rc_reader	r;
	rc_field	f;

	if (!has_only_known_fields(message, FAMILY_STORE_FILE_FIELD) ||
		!rc_field_find_bytes(message, FAMILY_NAME_FIELD, &name) || !rc_name_is_path_safe(name))
		return false;
	for (size_t i = 0; i < manifest->desc->nfamilies; i++)
		if (rc_bytes_equal(manifest->desc->families[i].name, name))
			family = &manifest->desc->families[i];
	for (rc_reader_init(&r, message); rc_field_next(&r, &f);)
		if (f.number == FAMILY_STORE_FILE_FIELD && !parse_store_file_message(manifest, family, f.bytes))
			return false;
	return family != NULL;
}

static bool
parse_region_manifest(rc_manifest *manifest, rc_bytes message)
{
	rc_storeregion region = {.range.start_inclusive = true,.first_file = RC_COUNT(manifest->files, rc_storefile)};
	rc_bytes	info;
	uint64_t	split;
	uint64_t	replica;
	rc_reader	r;
	rc_field	f;

	if (!has_only_known_fields(message, REGION_FAMILY_FILES_FIELD) ||
		!rc_field_find_bytes(message, REGION_INFO_FIELD, &info) ||
		!has_only_known_fields(info, REGION_INFO_REPLICA_ID_FIELD))
		return false;
	if (!rc_field_find_varint(info, REGION_INFO_ID_FIELD, &region.id) ||
		!rc_field_find_bytes(info, REGION_INFO_START_KEY_FIELD, &region.range.start) ||
		!rc_field_find_bytes(info, REGION_INFO_END_KEY_FIELD, &region.range.stop) ||
		!rc_field_find_varint(info, REGION_INFO_SPLIT_FIELD, &split) ||
		!rc_field_find_varint(info, REGION_INFO_REPLICA_ID_FIELD, &replica))
		return false;
	/* Skip replicas and split parents; the daughters of a parent are listed, too. */
	if (split != 0 || replica != 0)
		return true;
	for (rc_reader_init(&r, message); rc_field_next(&r, &f);)
		if (f.number == REGION_FAMILY_FILES_FIELD && !parse_family_files_message(manifest, f.bytes))
			return false;
	region.nfiles = RC_COUNT(manifest->files, rc_storefile) - region.first_file;
	if (region.id == 0 && rc_bytes_equal(region.range.start, manifest->mob_region.range.start))
		manifest->mob_region = region;
	else
		rc_buf_put(&manifest->regions, &region, sizeof(region));
	return info.len > 0;
}

static int
compare_regions_by_start_key(const void *a, const void *b)
{
	return rc_bytes_compare(((const rc_storeregion *) a)->range.start, ((const rc_storeregion *) b)->range.start);
}

/* Sorts the regions, and returns whether they cover all keys without gap or overlap. */
static bool
sort_and_check_regions(rc_manifest *manifest)
{
	rc_storeregion *regions = RC_ITEMS(manifest->regions, rc_storeregion);
	size_t		n = RC_COUNT(manifest->regions, rc_storeregion);

	if (n == 0)
		return false;
	manifest->info.nregions = n;
	qsort(regions, n, sizeof(rc_storeregion), compare_regions_by_start_key);
	for (size_t i = 1; i < n; i++)
		if (compare_regions_by_start_key(&regions[i - 1], &regions[i]) == 0 ||
			!rc_bytes_equal(regions[i - 1].range.stop, regions[i].range.start))
			return false;
	return regions[0].range.start.len == 0 && regions[n - 1].range.stop.len == 0;
}

/* ----- .snapshotinfo and data.manifest ----- */

rc_status
rc_manifest_parse_description(rc_manifest *manifest, const char *path, rc_error *err)
{
	rc_bytes	message = rc_buf_bytes(&manifest->description);
	rc_bytes	table;
	rc_field	layout;
	uint64_t	taken;
	bool		is_well_formed;

	is_well_formed = rc_field_find_bytes(message, SNAPSHOT_TABLE_FIELD, &table) &&
		rc_field_find_varint(message, SNAPSHOT_CREATION_TIME_FIELD, &taken) &&
		rc_field_find(message, SNAPSHOT_VERSION_FIELD, RC_FIELD_VARINT, &layout);
	if (!is_well_formed || !rc_name_is_safe_table_name(table, ':') || taken > INT64_MAX)
		return rc_store_damaged_file_error(err, path, "it describes no snapshot");
	if (layout.value != SUPPORTED_LAYOUT_VERSION)
		return rc_error_set(err, RC_UNSUPPORTED,
							"file \"%s\" does not name the layout that snapshots have since HBase 1.0", path);
	manifest->info.table = rc_table_name_bare(table);
	manifest->info.taken = (int64_t) taken;
	return RC_OK;
}

static int
compare_files_by_family_and_name(const void *a, const void *b)
{
	const rc_storefile *x = a;
	const rc_storefile *y = b;

	if (x->family != y->family)
		return rc_bytes_compare(x->family->name, y->family->name);
	return rc_bytes_compare(x->name, y->name);
}

rc_status
rc_manifest_parse(rc_manifest *manifest, size_t limit, const char *path, rc_error *err)
{
	rc_bytes	message = rc_buf_bytes(&manifest->message);
	rc_status	status = rc_descriptor_parse(manifest->message.host, limit, manifest->info.table, message,
											 &manifest->desc, err);
	rc_reader	r;
	rc_field	f;

	manifest->mob_region.range.start = rc_bytes_cstr(".mob");
	if (status == RC_NO_MEMORY)
		return status;
	if (status != RC_OK || !has_only_known_fields(message, MANIFEST_REGION_FIELD))
		return rc_store_damaged_file_error(err, path, "it is no whole manifest of the snapshot's table");
	for (rc_reader_init(&r, message); rc_field_next(&r, &f);)
		if (f.number == MANIFEST_REGION_FIELD && !parse_region_manifest(manifest, f.bytes))
			return rc_store_damaged_file_error(err, path, "a region is malformed");
	if (manifest->regions.failed || manifest->files.failed)
		return rc_no_memory(err);
	if (manifest->mob_region.nfiles > 0)
		qsort(RC_ITEMS(manifest->files, rc_storefile) + manifest->mob_region.first_file, manifest->mob_region.nfiles,
			  sizeof(rc_storefile), compare_files_by_family_and_name);
	if (!sort_and_check_regions(manifest))
		return rc_store_damaged_file_error(err, path, "its regions leave a gap, or overlap");
	return RC_OK;
}

rc_storefile *
rc_manifest_find_mob(const rc_manifest *manifest, const rc_family_desc *family, rc_bytes name)
{
	rc_storefile wanted = {.family = family,.name = name};

	if (manifest->mob_region.nfiles == 0)
		return NULL;
	return bsearch(&wanted, RC_ITEMS(manifest->files, rc_storefile) + manifest->mob_region.first_file,
				   manifest->mob_region.nfiles, sizeof(rc_storefile), compare_files_by_family_and_name);
}
