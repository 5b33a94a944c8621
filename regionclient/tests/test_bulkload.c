/*
 * test_bulkload.c
 *		Tests the hand-over of HFiles to region servers: refused files, the limit on concurrent RPCs, and the checks of
 *		staging directories.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "regionclient/wire/bulk_messages.h"
#include "regionclient/wire/field.h"
#include "scan_check.h"
#include "regionclient/bulkload.h"

#define TABLE_REGIONS	4
#define MAX_PIECES		20000

static fake_server server;
static rc_client *client;
static rc_client *storage;
static rc_bulkload *load;
static rc_error error;
static rc_bulk_file file = {{(const uint8_t *) "f", 1}, 0};
static rc_bulk_region_files pieces[MAX_PIECES];
static char root[] = "/tmp/test_bulkload.XXXXXX";
static char url[64];
static char token[128];

/* Numbers of load and cleanup calls that the server received.  answer_load, if set, responds to the load calls. */
static int	loads;
static int	cleanups;
static void (*answer_load) (fake_request *request);

static void
reply_loaded(fake_request *request, bool loaded)
{
	fake_reply_bytes(request, rc_bytes_of((uint8_t[]) {1 << 3, loaded}, 2));
}

static bool
bulk_load_server_hook(fake_server *unused, fake_request *request)
{
	rc_buf		message = {.host = &rc_host_standalone};

	(void) unused;
	if (strstr(request->method, "BulkLoad") == NULL)
		return false;
	if (strcmp(request->method, "BulkLoadHFile") == 0)
	{
		loads++;
		if (answer_load != NULL)
			answer_load(request);
		else
			reply_loaded(request, true);
		return true;
	}
	if (strcmp(request->method, "PrepareBulkLoad") == 0)
		rc_field_put_bytes(&message, 1, rc_bytes_cstr(token));
	else
		cleanups++;
	fake_reply_bytes(request, rc_buf_bytes(&message));
	rc_buf_free(&message);
	return true;
}

static bool
zero_file_source(void *ctx, uint64_t offset, uint8_t *to, size_t len)
{
	(void) ctx;
	(void) offset;
	memset(to, 0, len);
	return true;
}

/* Prepares a load, for which the server names this directory below the storage. */
static rc_status
prepare_bulk_load(const char *directory, const char *own_url)
{
	static const char *const keys[TABLE_REGIONS][2] = {
		{"r0000", "r0019"}, {"r0020", "r0039"}, {"r0040", "r0059"}, {"r0060", "r0079"}
	};
	rc_storage_config files = {.url = url};
	rc_config	config = {
		.user = "u",.storage = &files,.connect_timeout = 1000,.rpc_timeout = 1000,.operation_timeout = 1000,
		.max_response_size = 1 << 20
	};

	snprintf(token, sizeof(token), "file:%s%s", root, directory);
	fake_start(&server, 80, TABLE_REGIONS);
	server.hook = bulk_load_server_hook;
	loads = cleanups = 0;
	for (int i = 0; i < MAX_PIECES; i++)
		pieces[i] = (rc_bulk_region_files) {
			rc_bytes_cstr(keys[i % TABLE_REGIONS][0]), rc_bytes_cstr(keys[i % TABLE_REGIONS][1]), &file,
			1, RC_BULK_STAGED, false
		};
	client = check_open(&server);
	if (rc_client_open(&rc_host_standalone, &config, &storage, &error) != RC_OK ||
		rc_bulkload_open(client, storage, rc_bytes_cstr("t"), own_url, &load, &error) != RC_OK)
		bail_out("the load cannot be opened: %s", error.message);
	return rc_bulkload_prepare(load, &error);
}

static void
stage_test_files(void (*answer) (fake_request *request))
{
	if (prepare_bulk_load("/staging/x", url) != RC_OK ||
		rc_bulkload_upload(load, 10, zero_file_source, NULL, &file.number, &error) != RC_OK)
		bail_out("the file cannot be staged: %s", error.message);
	answer_load = answer;
}

static rc_status
load_staged_pieces(size_t n)
{
	rc_status	status;

	while ((status = rc_bulkload_load_staged_files(load, pieces, n, &error)) == RC_INTERRUPTED)
		;
	return status;
}

static void
close_bulk_load(void)
{
	rc_bulkload_clean(load, 1000, NULL, &error);
	rc_bulkload_close(load);
	rc_client_close(storage);
	rc_client_close(client);
	fake_stop(&server);
}

static void
test_staging_directories(void)
{
	struct stat about;

	ok(prepare_bulk_load("/../etc", NULL) == RC_PROTOCOL,
	   "a staging directory that leads out of the storage is a protocol violation");
	close_bulk_load();
	ok(cleanups == 0, "... and is not removed");
	ok(prepare_bulk_load("x/staging", NULL) == RC_INVALID && strstr(error.message, token) != NULL,
	   "one beside the storage is refused by name");
	close_bulk_load();
	ok(cleanups == 1, "... and is removed");
	ok(prepare_bulk_load("/missing", NULL) == RC_INVALID, "one that the storage lacks is refused");
	close_bulk_load();
	stage_test_files(NULL);
	ok(stat(rc_bulkload_directory(load) + strlen("file://"), &about) == 0 && (about.st_mode & 0777) == 0711,
	   "other users can enter a local directory despite the umask, but cannot list it");
	close_bulk_load();
}

static void
answer_not_loaded(fake_request *request)
{
	reply_loaded(request, false);
}

static void
refuse_load_and_reopen_region(fake_request *request)
{
	fake_set_regions(&server, TABLE_REGIONS, 2);
	answer_not_loaded(request);
}

static void
refuse_load_and_split_region(fake_request *request)
{
	fake_set_regions(&server, 2 * TABLE_REGIONS, 2);
	answer_not_loaded(request);
}

static void
answer_busy_at_first(fake_request *request)
{
	if (loads <= 10)
		fake_fail(request, "org.apache.hadoop.hbase.CallQueueTooBigException", "full");
	else
		reply_loaded(request, true);
}

static void
send_no_answer(fake_request *request)
{
	(void) request;
}

static void
test_refused_loads(void)
{
	stage_test_files(answer_not_loaded);
	ok(load_staged_pieces(1) == RC_LOAD_REFUSED && pieces[0].state == RC_BULK_STAGED && !pieces[0].may_be_loaded,
	   "a region that stays open and refuses a file ends the load");
	close_bulk_load();
	stage_test_files(refuse_load_and_reopen_region);
	ok(load_staged_pieces(1) == RC_OK && pieces[0].state == RC_BULK_RESTAGE && pieces[0].may_be_loaded,
	   "one that was closing gets new files");
	close_bulk_load();
	stage_test_files(refuse_load_and_split_region);
	ok(load_staged_pieces(1) == RC_OK && pieces[0].state == RC_BULK_RESTAGE && loads == 1,
	   "one that was splitting does, too");
	close_bulk_load();
	stage_test_files(answer_busy_at_first);
	ok(load_staged_pieces(TABLE_REGIONS) == RC_OK && pieces[TABLE_REGIONS - 1].state == RC_BULK_LOADED &&
	   loads == 10 + TABLE_REGIONS,
	   "a busy server gets the same files again");
	close_bulk_load();
}

static void
test_limits(void)
{
	int64_t		began;

	stage_test_files(send_no_answer);
	began = server.clock;
	ok(load_staged_pieces(MAX_PIECES) != RC_OK && loads == 4 && pieces[0].may_be_loaded,
	   "a silent server gets two calls at a time, until the load fails");
	ok(server.clock - began >= server.config.operation_timeout, "... and a call may take longer than rpc_timeout");
	close_bulk_load();
	stage_test_files(NULL);
	server.interrupt_every = 7;
	ok(load_staged_pieces(MAX_PIECES) == RC_OK && loads == MAX_PIECES && pieces[MAX_PIECES - 1].state == RC_BULK_LOADED,
	   "each of many pieces is sent once, despite interrupts");
	close_bulk_load();
}

static void
test_delegation_tokens(void)
{
	rc_buf		memory = {.host = &rc_host_standalone};
	rc_hadoop_token parts;

	ok(rc_hadoop_token_decode(rc_bytes_cstr("jwJpZAL7_wFrAXM"), &memory, &parts) &&
	   rc_bytes_equal(parts.identifier, rc_bytes_cstr("id")) &&
	   rc_bytes_equal(parts.password, rc_bytes_cstr("\xfb\xff")) && rc_bytes_equal(parts.service, rc_bytes_cstr("s")),
	   "a delegation token is decoded");
	ok(!rc_hadoop_token_decode(rc_bytes_cstr("jwJpZAL7_wFrAQ"), &memory, &parts), "one that is cut short is not");
	rc_buf_free(&memory);
}

int
main(void)
{
	umask(077);
	if (mkdtemp(root) == NULL)
		bail_out("no temporary directory");
	snprintf(url, sizeof(url), "file://%s", root);
	test_staging_directories();
	test_refused_loads();
	test_limits();
	test_delegation_tokens();
	ok(rmdir(root) == 0, "no load has left anything");
	return tap_done();
}
