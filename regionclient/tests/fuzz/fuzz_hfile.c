/*
 * fuzz_hfile.c
 *		Reads an HFile.  The input's first byte selects its family, and the second selects the kind of read.
 *
 * The blocks of the seed inputs have no checksum, so that mutated blocks are not rejected by it.
 */
#include "fuzz.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "regionclient/store/store.h"

#define INPUT_SELECTOR_BYTES	2
#define SNAPSHOT_ROOT_DIRECTORY	"build-fuzz"

static uint32_t
dummy_checksum(const void *data, size_t len)
{
	return fuzz_touch(rc_bytes_of(data, len)) & 1;
}

static void
write_hfile_to_disk(const char *family, rc_bytes bytes)
{
	char		path[64];
	int			fd;

	snprintf(path, sizeof(path), SNAPSHOT_ROOT_DIRECTORY "/data/default/t/r/%s/h", family);
	for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/')
	{
		*slash = '\0';
		mkdir(path, 0777);
	}
	fd = open(path, O_WRONLY | O_CREAT, 0666);
	must(write(fd, bytes.data, bytes.len) == (ssize_t) bytes.len && ftruncate(fd, (off_t) bytes.len) == 0 &&
		 close(fd) == 0);
}

static rc_status
scan_key_range(rc_storescan *scan, const rc_range *range, rc_error *err)
{
	rc_buf		last = {.host = &rc_host_standalone};
	const rc_row *row;
	rc_status	status;

	rc_storescan_begin(scan, range);
	rc_buf_put(&last, range->start.data, range->start.len);
	while ((status = rc_storescan_next(scan, &row, err)) == RC_INTERRUPTED || row != NULL)
	{
		if (row == NULL)
			continue;
		must(row->ncells > 0 && rc_bytes_compare(rc_buf_bytes(&last), row->key) < 0);
		for (const rc_cell *c = row->cells; c < row->cells + row->ncells; c++)
			must(rc_bytes_equal(c->row, row->key) && fuzz_touch(c->qualifier) + fuzz_touch(c->value) < UINT32_MAX);
		last.len = 0;
		rc_buf_put(&last, row->key.data, row->key.len);
	}
	rc_buf_free(&last);
	return status;
}

static rc_status
scan_single_key(rc_storescan *scan, const rc_range *point, rc_error *err)
{
	const rc_row *row;
	rc_status	status;

	rc_storescan_begin(scan, point);
	while ((status = rc_storescan_next(scan, &row, err)) == RC_INTERRUPTED || row != NULL)
		must(row == NULL || rc_bytes_equal(row->key, point->start));
	return status;
}

static void
read_snapshot(rc_snapshot *snapshot, uint8_t choice)
{
	rc_range	ranges[] = {
		{.stop = rc_bytes_cstr("r2")}, {.start = rc_bytes_cstr("r4")}, {.start = rc_bytes_cstr("r")}
	};
	rc_range	point = {rc_bytes_cstr("r1"), rc_bytes_cstr("r1"), true, true};
	rc_read		read = {
		.time_to = choice & 2 ? 1000 : INT64_MAX,.max_versions = 2,.raw = choice & 4,.ranges = &ranges[choice >> 7]
	};
	rc_scanner_stats stats = {0};
	rc_selection *selection;
	rc_storescan *scan;
	rc_bytes	key;
	rc_error	err;
	rc_status	status = rc_snapshot_row_key_near_nth_cell(snapshot, &read, choice & 31, &key, &err);

	must(rc_selection_make(snapshot, &read, &selection, &err) == RC_OK);
	scan = rc_storescan_create(selection, &stats);
	for (int i = 0; i < 3 && status == RC_OK; i++)
		status = scan_key_range(scan, &ranges[i], &err);
	if (status == RC_OK)
		status = scan_single_key(scan, &point, &err);
	if (status != RC_OK)
		fuzz_check_error(&err, status);
	rc_storescan_close(scan);
	free(selection);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char		name[] = "f00";
	rc_family_desc family = {.name = rc_bytes_cstr(name),.max_versions = 3,.ttl = 1,.min_versions = 1};
	rc_storefile file = {.family = &family,.region = rc_bytes_cstr("r"),.name = rc_bytes_cstr("h")};
	rc_snapshot_config config = {.name = "s",.now = 5000,.crc32c = dummy_checksum,.uses_bloom_filters = true};
	rc_snapshot *snapshot;
	rc_manifest *manifest;
	rc_error	err;

	if (size < INPUT_SELECTOR_BYTES)
		return 0;
	name[2] += data[0] % 8;
	write_hfile_to_disk(name, rc_bytes_of(data + INPUT_SELECTOR_BYTES, size - INPUT_SELECTOR_BYTES));
	must(rc_client_open(&rc_host_standalone,
						&(rc_config) {.storage =
									  &(rc_storage_config) {.url = "file:///proc/self/cwd/" SNAPSHOT_ROOT_DIRECTORY}},
						&config.storage, &err) == RC_OK);
	snapshot = rc_snapshot_create(&rc_host_standalone, &config, 1 << 16);
	manifest = snapshot->manifest = rc_manifest_create(rc_store_cache_of(config.storage), "s");
	manifest->info = (rc_snapshot_info) {.table = rc_bytes_cstr("t"),.nregions = 1};
	manifest->desc = &(rc_table_desc) {.families = &family,.nfamilies = 1};
	/* List the file twice, so that rows are merged. */
	rc_buf_put(&manifest->files, &file, sizeof(file));
	rc_buf_put(&manifest->files, &file, sizeof(file));
	rc_buf_put(&manifest->regions, &(rc_storeregion) {.nfiles = 1 + (data[1] & 1)}, sizeof(rc_storeregion));
	read_snapshot(snapshot, data[1]);
	manifest->desc = NULL;
	rc_snapshot_free(snapshot);
	rc_client_close(config.storage);
	return 0;
}
