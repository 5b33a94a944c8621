/*
 * fuzz_manifest.c
 *		Parses a snapshot's description (one fuzz_piece of the input) and its manifest.
 */
#include "fuzz.h"

#include "regionclient/store/store.h"

static bool
name_cannot_escape_directory(rc_bytes name)
{
	return name.len == 0 || (name.data[0] != '.' && memchr(name.data, '/', name.len) == NULL);
}

static void
check_manifest_invariants(rc_manifest *manifest)
{
	rc_snapshot snapshot = {.manifest = manifest};

	must(name_cannot_escape_directory(manifest->info.table));
	for (size_t i = 0; i < manifest->info.nregions; i++)
		must(rc_snapshot_find(&snapshot, rc_snapshot_region(&snapshot, i)->start) == i);
	for (size_t i = 0; i < RC_COUNT(manifest->files, rc_storefile); i++)
	{
		const rc_storefile *file = &RC_ITEMS(manifest->files, rc_storefile)[i];

		must(name_cannot_escape_directory(file->table) && name_cannot_escape_directory(file->region) &&
			 name_cannot_escape_directory(file->family->name) && name_cannot_escape_directory(file->name));
		must(i - manifest->mob_region.first_file >= manifest->mob_region.nfiles ||
			 rc_manifest_find_mob(manifest, file->family, file->name) != NULL);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_client  *storage;
	rc_manifest *manifest;
	rc_bytes	piece;
	rc_status	status;
	rc_error	err;
	rc_reader	in;

	must(rc_client_open(&rc_host_standalone, &(rc_config) {.storage = &(rc_storage_config) {.url = "file:///"}},
						&storage, &err) == RC_OK);
	manifest = rc_manifest_create(rc_store_cache_of(storage), "s");
	rc_reader_init(&in, rc_bytes_of(data, size));
	piece = fuzz_piece(&in);
	rc_buf_put(&manifest->description, piece.data, piece.len);
	rc_buf_put(&manifest->message, in.at, rc_reader_left(&in));
	golden_free(piece);
	status = rc_manifest_parse_description(manifest, "description", &err);
	if (status == RC_OK)
		status = rc_manifest_parse(manifest, 1 << 20, "manifest", &err);
	if (status == RC_OK)
		check_manifest_invariants(manifest);
	else
		fuzz_check_error(&err, status);
	rc_manifest_release(manifest);
	rc_client_close(storage);
	return 0;
}
