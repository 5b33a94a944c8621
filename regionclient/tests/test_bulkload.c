/*
 * test_bulkload.c
 *		The hand-over of HFiles interprets refusals, limits its calls, and trusts no staging directory.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "regionclient/wire/bulk_messages.h"
#include "regionclient/wire/field.h"
#include "scan_check.h"

#define REGIONS		4
#define MAX_PIECES		20000

static fake_server server;
static rc_client *client;
static rc_client *storage;
static rc_bulkload *load;
static rc_error error;
static rc_bulk_file file = {{(const uint8_t *) "f", 1}, 0};
static rc_bulk_piece pieces[MAX_PIECES];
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
serve_bulk(fake_server *unused, fake_request *request)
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
give_zeros(void *ctx, uint64_t offset, uint8_t *to, size_t len)
{
	(void) ctx;
	(void) offset;
	memset(to, 0, len);
	return true;
}

/* Prepares a load, for which the server names this directory below the storage. */
static rc_status
begin(const char *directory, const char *own_url)
{
	static const char *const keys[REGIONS][2] = {
		{"r0000", "r0019"}, {"r0020", "r0039"}, {"r0040", "r0059"}, {"r0060", "r0079"}
	};
	rc_storage_config files = {.url = url};
	rc_config	config = {
		.user = "u",.storage = &files,.connect_timeout = 1000,.rpc_timeout = 1000,.operation_timeout = 1000,
		.max_response_size = 1 << 20
	};

	snprintf(token, sizeof(token), "file:%s%s", root, directory);
	fake_start(&server, 80, REGIONS);
	server.hook = serve_bulk;
	loads = cleanups = 0;
	for (int i = 0; i < MAX_PIECES; i++)
		pieces[i] = (rc_bulk_piece) {
			rc_bytes_cstr(keys[i % REGIONS][0]), rc_bytes_cstr(keys[i % REGIONS][1]), &file, 1, RC_BULK_STAGED, false
		};
	client = check_open(&server);
	if (rc_client_open(&rc_host_standalone, &config, &storage, &error) != RC_OK ||
		rc_bulkload_open(client, storage, rc_bytes_cstr("t"), own_url, &load, &error) != RC_OK)
		bail_out("the load cannot be opened: %s", error.message);
	return rc_bulkload_prepare(load, &error);
}

static void
stage(void (*answer) (fake_request *request))
{
	if (begin("/staging/x", url) != RC_OK ||
		rc_bulkload_upload(load, 10, give_zeros, NULL, &file.number, &error) != RC_OK)
		bail_out("the file cannot be staged: %s", error.message);
	answer_load = answer;
}

static rc_status
hand_over(size_t n)
{
	rc_status	status;

	while ((status = rc_bulkload_hand_over(load, pieces, n, &error)) == RC_INTERRUPTED)
		;
	return status;
}

static void
end(void)
{
	rc_bulkload_clean(load, 1000, &error);
	rc_bulkload_close(load);
	rc_client_close(storage);
	rc_client_close(client);
	fake_stop(&server);
}

static void
test_directories(void)
{
	struct stat about;

	ok(begin("/../etc", NULL) == RC_PROTOCOL,
	   "a staging directory that leads out of the storage is a protocol violation");
	end();
	ok(cleanups == 0, "... and is not removed");
	ok(begin("x/staging", NULL) == RC_INVALID && strstr(error.message, token) != NULL,
	   "one beside the storage is refused by name");
	end();
	ok(cleanups == 1, "... and is removed");
	ok(begin("/missing", NULL) == RC_INVALID, "one that the storage lacks is refused");
	end();
	stage(NULL);
	ok(stat(rc_bulkload_directory(load) + strlen("file://"), &about) == 0 && (about.st_mode & 0777) == 0711,
	   "other users can enter a local directory despite the umask, but cannot list it");
	end();
}

static void
refuse(fake_request *request)
{
	reply_loaded(request, false);
}

static void
refuse_and_reopen(fake_request *request)
{
	fake_set_regions(&server, REGIONS, 2);
	refuse(request);
}

static void
refuse_and_split(fake_request *request)
{
	fake_set_regions(&server, 2 * REGIONS, 2);
	refuse(request);
}

static void
be_busy_at_first(fake_request *request)
{
	if (loads <= 10)
		fake_fail(request, "org.apache.hadoop.hbase.CallQueueTooBigException", "full");
	else
		reply_loaded(request, true);
}

static void
be_silent(fake_request *request)
{
	(void) request;
}

static void
test_refusals(void)
{
	stage(refuse);
	ok(hand_over(1) == RC_LOAD_REFUSED && pieces[0].state == RC_BULK_STAGED && !pieces[0].may_be_loaded,
	   "a region that stays open and refuses a file ends the load");
	end();
	stage(refuse_and_reopen);
	ok(hand_over(1) == RC_OK && pieces[0].state == RC_BULK_RESTAGE && pieces[0].may_be_loaded,
	   "one that was closing gets new files");
	end();
	stage(refuse_and_split);
	ok(hand_over(1) == RC_OK && pieces[0].state == RC_BULK_RESTAGE && loads == 1, "one that was splitting does, too");
	end();
	stage(be_busy_at_first);
	ok(hand_over(REGIONS) == RC_OK && pieces[REGIONS - 1].state == RC_BULK_LOADED && loads == 10 + REGIONS,
	   "a busy server gets the same files again");
	end();
}

static void
test_limits(void)
{
	int64_t		began;

	stage(be_silent);
	began = server.clock;
	ok(hand_over(MAX_PIECES) != RC_OK && loads == 4 && pieces[0].may_be_loaded,
	   "a silent server gets two calls at a time, until the load fails");
	ok(server.clock - began >= server.config.operation_timeout, "... and a call may take longer than rpc_timeout");
	end();
	stage(NULL);
	server.interrupt_every = 7;
	ok(hand_over(MAX_PIECES) == RC_OK && loads == MAX_PIECES && pieces[MAX_PIECES - 1].state == RC_BULK_LOADED,
	   "each of many pieces is sent once, despite interrupts");
	end();
}

static void
test_tokens(void)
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
	test_directories();
	test_refusals();
	test_limits();
	test_tokens();
	ok(rmdir(root) == 0, "no load has left anything");
	return tap_done();
}
