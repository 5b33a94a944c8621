/*
 * fuzz_manifest.c
 *		The description of a snapshot, as a piece, and its manifest.
 */
#include "fuzz.h"

#include "regionclient/store/store.h"

static bool
stays_inside(rc_bytes name)
{
	return name.len == 0 || (name.data[0] != '.' && memchr(name.data, '/', name.len) == NULL);
}

static void
check(const rc_snapshot *snapshot)
{
	must(stays_inside(snapshot->info.table));
	for (size_t i = 0; i < snapshot->info.nregions; i++)
		must(rc_snapshot_find(snapshot, rc_snapshot_region(snapshot, i)->start) == i);
	for (size_t i = 0; i < RC_COUNT(snapshot->files, rc_storefile); i++)
	{
		const rc_storefile *file = &RC_ITEMS(snapshot->files, rc_storefile)[i];

		must(stays_inside(file->table) && stays_inside(file->region) && stays_inside(file->family->name) && stays_inside(file->name));
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_storage	storage = {.root = "",.snapshot = "s"};
	rc_snapshot *snapshot = rc_snapshot_create(&rc_host_standalone, &storage, 1 << 20);
	rc_bytes	piece;
	rc_status	status;
	rc_error	err;
	rc_reader	in;

	rc_reader_init(&in, rc_bytes_of(data, size));
	piece = fuzz_piece(&in);
	rc_buf_put(&snapshot->description, piece.data, piece.len);
	rc_buf_put(&snapshot->manifest, in.at, rc_reader_left(&in));
	golden_free(piece);
	status = rc_snapshot_parse(snapshot, &err);
	if (status == RC_OK)
		check(snapshot);
	else
		fuzz_check_error(&err, status);
	rc_snapshot_free(snapshot);
	return 0;
}
