/*
 * test_hfile_writer.c
 *		The reader of snapshots finds in a written HFile the cells that it was given; and what HBase could not
 *		read is refused.
 *
 * t/regionclient/written_hfiles.pl has HBase's own classes read such files.
 */
#include "golden.h"
#include "tap.h"

#include "regionclient/store/hfile_format.h"
#include "regionclient/wire/cells.h"
#include "regionclient/hfile_writer.h"

#define NOW_MS			1700000000000
#define CELLS_PER_ROW	3
#define MAX_VALUE_BYTES	300000

/* The reader looks for the file "h" of table "t", region "r" and family "f" here. */
#define FILE_PATH		"/data/default/t/r/f/h"

/* Parameters of a test file.  Each cell's content is computed from the cell's number. */
typedef struct file_params
{
	const char *compression;
	const char *encoding;
	const char *block_size;
	const char *bloom_filter;
	size_t		rows;
	size_t		row_len;		/* length of a row key, at least 4 bytes */
	size_t		value_len;		/* maximum length of a value, in bytes */
} file_params;

static char root[] = "/tmp/test_hfile_writer_XXXXXX";
static char path[sizeof(root) + sizeof(FILE_PATH)];
static uint8_t noise[MAX_VALUE_BYTES + CELLS_PER_ROW];
static rc_error err;
static size_t largest_buffer;
static void *(*test_realloc) (void *ctx, void *block, size_t size);

/* ----- writing ----- */

/*
 * Returns the n-th cell of the file, valid until the next call.  Row keys differ only in their last bytes.  A row
 * has a delete marker, a Put with the same timestamp, and another column.
 */
static rc_cell
nth_test_cell(const file_params *f, size_t n)
{
	static uint8_t row[MAX_ROW];
	size_t		number = n / CELLS_PER_ROW;
	size_t		place = n % CELLS_PER_ROW;
	rc_cell		cell = {.row = {row, f->row_len},.timestamp = NOW_MS + number % 5 * 1000 + place / 2};

	memset(row, 0xFE, f->row_len);
	rc_store_u32(row + f->row_len - 4, (uint32_t) (number * 131));
	cell.qualifier = rc_bytes_of("\x80qualifier", place < 2 ? number % 3 : 3 + number % 7);
	cell.type = place == 0 ? RC_CELL_DELETE : RC_CELL_PUT;
	cell.value = rc_bytes_of(noise + number % 2 * place, place == 0 ? 0 : f->value_len / (1 + number % 4));
	return cell;
}

static rc_status
open_writer(const file_params *f, rc_hfile_writer **writer)
{
	rc_attribute attributes[] = {
		{rc_bytes_cstr("COMPRESSION"), rc_bytes_cstr(f->compression)},
		{rc_bytes_cstr("DATA_BLOCK_ENCODING"), rc_bytes_cstr(f->encoding)},
		{rc_bytes_cstr("BLOCKSIZE"), rc_bytes_cstr(f->block_size)},
		{rc_bytes_cstr("BLOOMFILTER"), rc_bytes_cstr(f->bloom_filter)},
	};
	rc_family_desc family = {
		.name = rc_bytes_cstr("f"),.attributes = attributes,.nattributes = sizeof(attributes) / sizeof(attributes[0])
	};

	return rc_hfile_writer_open(&test_host, &family, NOW_MS, writer, &err);
}

static void
drain_writer_to_buffer(rc_hfile_writer *writer, rc_buf *out)
{
	rc_bytes	ready = rc_hfile_writer_take_output(writer);

	rc_buf_put(out, ready.data, ready.len);
}

/* Writes the file's cells into `out`, draining the writer after every take_every cells. */
static rc_status
write_cells(const file_params *f, size_t take_every, rc_buf *out)
{
	rc_hfile_writer *writer;
	rc_status	status = open_writer(f, &writer);

	rc_buf_reset(out);
	for (size_t n = 0; status == RC_OK && n < f->rows * CELLS_PER_ROW; n++)
	{
		rc_cell		cell = nth_test_cell(f, n);

		status = rc_hfile_writer_add(writer, cell.row, &cell, &err);
		if (n % take_every == 0)
			drain_writer_to_buffer(writer, out);
	}
	if (status == RC_OK && (status = rc_hfile_writer_finish(writer, &err)) == RC_OK)
		drain_writer_to_buffer(writer, out);
	rc_hfile_writer_close(writer);
	return status;
}

static void
save_as_hfile(const rc_buf *bytes)
{
	FILE	   *file = fopen(path, "wb");

	if (file == NULL || fwrite(bytes->data, 1, bytes->len, file) != bytes->len || fclose(file) != 0)
		bail_out("cannot write %s", path);
}

/* ----- reading ----- */

static bool
next_row_is_expected(const rc_hfile *file, const file_params *f, size_t number)
{
	if (RC_COUNT(file->cells, rc_cell) != CELLS_PER_ROW)
		return false;
	for (size_t i = 0; i < CELLS_PER_ROW; i++)
	{
		const rc_cell *found = &RC_ITEMS(file->cells, rc_cell)[i];
		rc_cell		right = nth_test_cell(f, number * CELLS_PER_ROW + i);

		if (!rc_bytes_equal(found->row, right.row) || !rc_bytes_equal(found->family, rc_bytes_cstr("f")) ||
			!rc_bytes_equal(found->qualifier, right.qualifier) || !rc_bytes_equal(found->value, right.value) ||
			found->timestamp != right.timestamp || found->type != right.type)
			return false;
	}
	return true;
}

/* Seeks row `first`, and compares `count` rows from there on.  Each must pass the Bloom filter. */
static bool
file_has_expected_rows(rc_hfile *file, const file_params *f, size_t first, size_t count)
{
	rc_range	range = {.start = nth_test_cell(f, first * CELLS_PER_ROW).row,.start_inclusive = true};
	bool		good = rc_cursor_prepare_seek(file, &range, false, true, &err) == RC_OK &&
		rc_cursor_seek(file, &range, &err) == RC_OK;
	bool		may_have;

	for (size_t number = first; good && number < first + count; number++)
		good = file->key.len > 0 && rc_bloom_test_row(file, file->key, &may_have, &err) == RC_OK && may_have &&
			rc_cursor_read_row(file, &err) == RC_OK && next_row_is_expected(file, f, number);
	return good && (file->key.len == 0) == (first + count == f->rows);
}

/* Returns whether the saved file has exactly the cells that the parameters `f` describe. */
static bool
saved_file_has_expected_cells(const file_params *f, rc_hfile_metadata *facts)
{
	char		url[sizeof("file://") + sizeof(root)];
	rc_family_desc family = {.name = rc_bytes_cstr("f"),.max_versions = 1,.ttl = RC_TTL_FOREVER};
	rc_storefile listed = {.family = &family,.region = rc_bytes_cstr("r"),.name = rc_bytes_cstr("h")};
	rc_snapshot_config config = {.name = "s",.uses_bloom_filters = true};
	rc_read		read = {.time_to = INT64_MAX,.max_versions = RC_ALL_VERSIONS,.raw = true};
	rc_scanner_stats stats = {0};
	rc_total_and_opened_bytes coverage = {0};
	rc_snapshot *snapshot;
	rc_selection *selection;
	rc_hfile   *file = NULL;
	bool		good;

	snprintf(url, sizeof(url), "file://%s", root);
	if (rc_client_open(&rc_host_standalone, &(rc_config) {.storage = &(rc_storage_config) {.url = url}},
					   &config.storage, &err) != RC_OK)
		bail_out("%s", err.message);
	snapshot = rc_snapshot_create(&rc_host_standalone, &config, 1 << 24);
	snapshot->manifest = rc_manifest_create(rc_store_cache_of(config.storage), "s");
	snapshot->manifest->info = (rc_snapshot_info) {.table = rc_bytes_cstr("t"),.nregions = 1};
	snapshot->manifest->desc = &(rc_table_desc) {.families = &family,.nfamilies = 1};
	rc_buf_put(&snapshot->manifest->files, &listed, sizeof(listed));
	rc_buf_put(&snapshot->manifest->regions, &(rc_storeregion) {.nfiles = 1}, sizeof(rc_storeregion));
	if (rc_selection_make(snapshot, &read, &selection, &err) != RC_OK)
		bail_out("%s", err.message);
	good = rc_selection_open_files(selection, 0, &stats, &file, &coverage, &err) == RC_OK && file != NULL &&
		file_has_expected_rows(file, f, 0, f->rows);
	for (size_t number = 0; good && number < f->rows; number += 1 + f->rows / 10)
		good = file_has_expected_rows(file, f, number, 1);
	*facts = good ? file->facts : (rc_hfile_metadata) {0};
	rc_selection_release_files(&file);
	free(selection);
	snapshot->manifest->desc = NULL;
	rc_snapshot_free(snapshot);
	rc_client_close(config.storage);
	return good;
}

static bool
write_and_read_back(const file_params *f, rc_hfile_metadata *facts)
{
	rc_buf		bytes = {.host = &rc_host_standalone};
	bool		written = write_cells(f, 1, &bytes) == RC_OK;

	save_as_hfile(&bytes);
	rc_buf_free(&bytes);
	return written && saved_file_has_expected_cells(f, facts) && facts->ncells == f->rows * CELLS_PER_ROW;
}

/* ----- tests ----- */

static void
test_file_parameters(void)
{
	static const struct
	{
		const char *name;
		uint64_t	codec;
	}			codecs[] = {
		{"NONE", CODEC_NONE}, {"GZ", CODEC_GZ}, {"snappy", CODEC_SNAPPY}, {"LZ4", CODEC_LZ4}, {"ZSTD", CODEC_GZ},
		{"LZO", CODEC_GZ}
	};
	rc_hfile_metadata facts;

	for (size_t i = 0; i < sizeof(codecs) / sizeof(codecs[0]); i++)
	{
		const char *name = codecs[i].name;

		ok(write_and_read_back(&(file_params) {name, "NONE", "700", "ROW", 200, 7, 40}, &facts) &&
		   facts.codec == codecs[i].codec,
		   "%s: plain cells are read back", name);
		ok(write_and_read_back(&(file_params) {name, "DIFF", "700", "ROW", 200, 7, 200}, &facts),
		   "... and encoded ones");
		ok(write_and_read_back(&(file_params) {name, "FAST_DIFF", "", "ROW", 1, 4, MAX_VALUE_BYTES}, &facts),
		   "... and values of several chunks");
	}
	ok(write_and_read_back(&(file_params) {"", "", "many", "NONE", 9, 5, 9}, &facts) && facts.bloom_offset == 0 &&
	   facts.nlevels == 1,
	   "a family may have no Bloom filter");
	ok(facts.oldest == NOW_MS && facts.newest == NOW_MS + 4001 && facts.written_for_bulk == NOW_MS,
	   "the file info has the time range and the time of writing");
	ok(write_and_read_back(&(file_params) {"", "", "1", "", 2000, 6, 1}, &facts) && facts.nlevels == 2 &&
	   facts.bloom_offset != 0,
	   "many blocks get leaf index blocks");
	ok(write_and_read_back(&(file_params) {"LZ4", "PREFIX", "1", "", 40, MAX_ROW, 1}, &facts) && facts.nlevels == 3,
	   "the longest rows get intermediate index blocks");
	ok(write_and_read_back(&(file_params) {"", "", "99999999999999999999", "", 109400, 5, 0}, &facts),
	   "a Bloom filter of two chunks passes every row");
}

static rc_status
add_test_cell(rc_hfile_writer *writer, const char *row, const char *qualifier, uint64_t timestamp, uint8_t type)
{
	return rc_hfile_writer_add(writer, rc_bytes_cstr(row),
							   &(rc_cell) {.qualifier = rc_bytes_cstr(qualifier),.timestamp = timestamp,.type = type},
							   &err);
}

static void
test_invalid_cells_refused(void)
{
	rc_cell		huge = {.value = {noise, (size_t) 1 << 31},.type = RC_CELL_PUT};
	rc_hfile_writer *w;

	ok(rc_hfile_writer_open(&test_host, &(rc_family_desc) {.name = {noise, MAX_FAMILY + 1}}, NOW_MS, &w,
							&err) == RC_INVALID && w == NULL,
	   "a family's name may be too long");
	open_writer(&(file_params) {"", "", "", "", 0, 0, 0}, &w);
	ok(rc_hfile_writer_finish(w, &err) == RC_INVALID, "a file without cells is refused");
	ok(add_test_cell(w, "", "q", 5, RC_CELL_PUT) == RC_INVALID, "an empty row is refused");
	ok(rc_hfile_writer_add(w, rc_bytes_of(noise, MAX_ROW + 1), &(rc_cell) {.type = RC_CELL_PUT}, &err) == RC_INVALID,
	   "... and one that is too long");
	ok(add_test_cell(w, "r", "q", INT64_MAX, RC_CELL_PUT) == RC_INVALID &&
	   add_test_cell(w, "r", "q", UINT64_MAX, RC_CELL_PUT) == RC_INVALID,
	   "... and the latest timestamp, and negative ones");
	ok(add_test_cell(w, "r", "q", 5, 0) == RC_INVALID, "... and an unknown type");
	ok(rc_hfile_writer_add(w, rc_bytes_cstr("r"), &huge, &err) == RC_TOO_LARGE,
	   "... and a cell that no block can hold");
	ok(add_test_cell(w, "rr", "qq", 5, RC_CELL_DELETE) == RC_OK, "a refusal leaves the writer usable");
	ok(add_test_cell(w, "rr", "qq", 5, RC_CELL_DELETE) == RC_INVALID, "the same key is refused");
	ok(add_test_cell(w, "rq", "z", 1, RC_CELL_PUT) == RC_INVALID &&
	   add_test_cell(w, "r", "z", 1, RC_CELL_PUT) == RC_INVALID,
	   "... and an earlier row");
	ok(add_test_cell(w, "rr", "qp", 1, RC_CELL_PUT) == RC_INVALID &&
	   add_test_cell(w, "rr", "q", 1, RC_CELL_PUT) == RC_INVALID,
	   "... and an earlier qualifier");
	ok(add_test_cell(w, "rr", "qq", 6, RC_CELL_PUT) == RC_INVALID, "... and a newer version");
	ok(add_test_cell(w, "rr", "qq", 5, RC_CELL_DELETE_COLUMN) == RC_INVALID, "... and a higher type");
	ok(add_test_cell(w, "rr", "qq", 5, RC_CELL_PUT) == RC_OK &&
	   add_test_cell(w, "rr", "qq", 4, RC_CELL_DELETE) == RC_OK &&
	   add_test_cell(w, "rr", "\x80", 9, RC_CELL_PUT) == RC_OK &&
	   add_test_cell(w, "\x80", "", 9, RC_CELL_PUT) == RC_OK, "types and timestamps descend, and bytes are unsigned");
	ok(rc_hfile_writer_finish(w, &err) == RC_OK && add_test_cell(w, "\xFF", "", 1, RC_CELL_PUT) == RC_INVALID &&
	   rc_hfile_writer_finish(w, &err) == RC_INVALID,
	   "a finished file takes nothing more");
	rc_hfile_writer_close(w);
}

/* After a failure the later allocations succeed, so that a failure that is overlooked leads to a wrong file. */
static void *
realloc_failing_once(void *ctx, void *block, size_t size)
{
	void	   *result = test_realloc(ctx, block, size);

	if (size > largest_buffer)
		largest_buffer = size;
	if (result == NULL)
		test_host_fail(-1);
	return result;
}

static void
test_allocation_failures(const file_params *f)
{
	rc_buf		right = {.host = &rc_host_standalone};
	rc_buf		bytes = {.host = &rc_host_standalone};
	long		n = 0;
	rc_status	status;

	write_cells(f, SIZE_MAX, &right);
	do
		test_host_fail(n++);
	while ((status = write_cells(f, 1, &bytes)) == RC_NO_MEMORY && test_host_live == 0);
	test_host_fail(-1);
	ok(status == RC_OK && test_host_live == 0 && rc_bytes_equal(rc_buf_bytes(&bytes), rc_buf_bytes(&right)),
	   "%s: without memory the writer fails and leaks nothing, at each of %ld places", f->compression, n - 1);
	rc_buf_free(&right);
	rc_buf_free(&bytes);
}

static void
test_buffers_do_not_grow_with_file(void)
{
	rc_buf		bytes = {.host = &rc_host_standalone};

	largest_buffer = 0;
	ok(write_cells(&(file_params) {"", "", "1000", "", 30000, 8, 100}, 1, &bytes) == RC_OK &&
	   largest_buffer <= 256 * 1024 && bytes.len > 20 * largest_buffer,
	   "buffers do not grow with the file: the largest has %zu bytes, the file %zu", largest_buffer, bytes.len);
	rc_buf_free(&bytes);
}

int
main(void)
{
	char		command[sizeof(root) + sizeof(FILE_PATH) + 32];

	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t) random();
	if (mkdtemp(root) == NULL)
		bail_out("cannot create %s", root);
	snprintf(path, sizeof(path), "%s" FILE_PATH, root);
	snprintf(command, sizeof(command), "mkdir -p $(dirname %s)", path);
	if (system(command) != 0)
		bail_out("cannot create the directory of %s", path);
	test_file_parameters();
	test_invalid_cells_refused();
	test_realloc = test_host.realloc;
	test_host.realloc = realloc_failing_once;
	test_buffers_do_not_grow_with_file();
	test_allocation_failures(&(file_params) {"GZ", "FAST_DIFF", "300", "ROW", 20, 300, 40});
	test_allocation_failures(&(file_params) {"SNAPPY", "NONE", "300", "ROW", 20, 300, 40});
	test_allocation_failures(&(file_params) {"NONE", "NONE", "1", "ROW", 23, MAX_ROW, 1});
	snprintf(command, sizeof(command), "rm -r %s", root);
	ok(system(command) == 0, "the files are removed");
	return tap_done();
}
