/*
 * fake_release.c
 *		Emulates older HBase releases on the fake server, and runs its second region server.
 *
 * The responses are those of real servers of 1.4, 2.0, 2.2, 2.3, 2.4.2 and 2.4.9.  How these releases handle writes
 * is in fake_write.c and fake_endpoint.c.
 */
#include <string.h>

#include "fake_write.h"
#include "regionclient/wire/field.h"

#define JAVA(name)	"org.apache.hadoop.hbase." name

/* ----- servers ----- */

bool
fake_is_before(const fake_server *server, int major, int minor, int patch)
{
	return (server->serving_second ? server->second_release : server->release) < FAKE_RELEASE(major, minor, patch);
}

static void
close_server_connections(fake_server *server, bool second)
{
	for (int i = 0; i < FAKE_MAX_CONNS; i++)
		if (server->conns[i].fd >= 0 && server->conns[i].second == second)
			fake_reset(&server->conns[i]);
}

void
fake_start_second(fake_server *server, int release)
{
	if (server->second_listener < 0)
		server->second_listener = fake_listen(&server->second_port);
	server->second_release = release;
	close_server_connections(server, true);
}

void
fake_set_release(fake_server *server, int release)
{
	server->release = release;
	close_server_connections(server, false);
}

void
fake_move_region(fake_server *server, int region, bool second)
{
	server->regions[region].second = second;
	server->generation++;
}

/* ----- calls that a release cannot parse ----- */

static bool
old_release_cannot_parse(const fake_server *server, const fake_request *request)
{
	rc_bytes	condition = fake_field(request->param, 3, NULL);

	if (strcmp(request->method, "GetTableState") == 0 || strcmp(request->method, "ListReplicationPeers") == 0)
		return fake_is_before(server, 2, 0, 0);
	if (strcmp(request->method, "HasUserPermissions") == 0)
		return fake_is_before(server, 2, 2, 0);
	/* Before 2.3 the comparator of a condition is a required field. */
	return strcmp(request->method, "Multi") == 0 && fake_is_before(server, 2, 3, 0) && condition.len > 0 &&
		fake_field(condition, 5, NULL).len == 0;
}

bool
fake_refuses_call(fake_server *server, fake_request *request)
{
	if (!old_release_cannot_parse(server, request))
		return false;
	fake_fail(request, JAVA("DoNotRetryIOException"),
			  "127.0.0.1 is unable to read call parameter from client 127.0.0.1");
	return true;
}

/* ----- probes ----- */

/*
 * Returns whether a Multi is a capability probe: its first RegionAction is atomic, and has no action or a mutation
 * without cells.
 */
bool
fake_is_probe(rc_bytes param)
{
	rc_bytes	region_action = {NULL, 0};
	rc_bytes	mutation;
	uint64_t	atomic = 0;
	uint64_t	ncells = 0;
	rc_reader	r;
	rc_field	f;

	rc_reader_init(&r, param);
	if (rc_field_next(&r, &f))
		region_action = f.bytes;
	fake_field(region_action, 2, &atomic);
	mutation = fake_field(fake_field(region_action, 3, NULL), 2, NULL);
	fake_field(mutation, 8, &ncells);
	return atomic != 0 && ncells == 0;
}

static void
put_region_exception(rc_buf *message, const char *java_class, const char *text)
{
	rc_buf		result;

	fake_buf(&result);
	fake_put_exception(&result, 2, java_class, text);
	fake_put_message(message, 1, &result);
	rc_buf_free(&result);
}

static void
put_processed_field(const fake_server *server, rc_buf *message)
{
	rc_buf		result;

	fake_buf(&result);
	if (!fake_is_before(server, 2, 4, 0))
		fake_put_number(&result, 3, true);
	fake_put_message(message, 1, &result);
	fake_put_number(message, 2, true);
	rc_buf_free(&result);
}

static void
answer_probe(const fake_server *server, const fake_request *request, rc_buf *message)
{
	bool		has_condition = fake_field(request->param, 3, NULL).len > 0;
	uint64_t	nonce_group = 0;

	fake_field(request->param, 2, &nonce_group);
	if (has_condition && fake_is_before(server, 2, 3, 0) && server->read_only)
		put_region_exception(message, JAVA("DoNotRetryIOException"), "region is read only");
	else if (has_condition && fake_is_before(server, 2, 3, 0))
		put_region_exception(message, JAVA("regionserver.NoSuchColumnFamilyException"),
							 "Column family  does not exist");
	else if (has_condition)
		put_region_exception(message, JAVA("DoNotRetryIOException"), "java.lang.reflect.InvocationTargetException");
	else
		put_processed_field(server, message);
	if (nonce_group == 0)
		return;
	if (fake_is_before(server, 2, 4, 0))
		fake_die("the probe for nonces would delete a row on this release");
	if (fake_is_before(server, 2, 4, 4))
		put_region_exception(message, JAVA("DoNotRetryIOException"), "Field is not a long, it's 1 bytes wide");
	else
		put_processed_field(server, message);
}

void
fake_serve_probe(fake_server *server, fake_request *request)
{
	rc_bytes	region = fake_field(fake_field(fake_field(request->param, 1, NULL), 1, NULL), 2, NULL);
	rc_buf		message;

	fake_buf(&message);
	if (fake_region_find(server, &(ProtobufCBinaryData) {region.len, (uint8_t *) region.data}) < 0)
		put_region_exception(&message, JAVA("NotServingRegionException"), "not here");
	else if (!fake_is_before(server, 2, 0, 0))
		answer_probe(server, request, &message);
	if (message.len > 0)
		fake_reply_bytes(request, rc_bytes_of(message.data, message.len));
	else
		fake_fail(request, "java.io.IOException", "java.io.IOException\nCaused by: java.lang.NullPointerException");
	rc_buf_free(&message);
}

/* ----- permissions ----- */

/*
 * Appends HasUserPermissionsResponse for the Permissions in the field of that number.  Returns whether all are granted.
 */
static bool
put_permission_results(const fake_server *server, rc_bytes request, uint32_t number, rc_buf *answer)
{
	bool		all = true;
	rc_reader	r;
	rc_field	f;

	rc_reader_init(&r, request);
	while (rc_field_next(&r, &f))
	{
		rc_bytes	family = fake_field(fake_field(f.bytes, 4, NULL), 2, NULL);
		bool		granted = server->denied_family == NULL ||
			!rc_bytes_equal(family, rc_bytes_cstr(server->denied_family));

		if (f.number != number)
			continue;
		fake_put_number(answer, 1, granted);
		all = all && granted;
	}
	return all;
}

bool
fake_serve_permissions(fake_server *server, fake_request *request)
{
	bool		of_master = strcmp(request->method, "HasUserPermissions") == 0;
	rc_bytes	call = fake_field(request->param, 2, NULL);
	rc_buf		answer;

	if (!of_master && (request->kind != FAKE_ENDPOINT ||
					   !rc_bytes_equal(fake_field(call, 3, NULL), rc_bytes_cstr("CheckPermissions"))))
		return false;
	fake_buf(&answer);
	if (of_master)
		(void) put_permission_results(server, request->param, 2, &answer);
	if (of_master || put_permission_results(server, fake_field(call, 4, NULL), 1, &answer))
		fake_reply_bytes(request, rc_bytes_of(answer.data, of_master ? answer.len : 0));
	else
		fake_fail(request, JAVA("security.AccessDeniedException"), "Insufficient permissions");
	rc_buf_free(&answer);
	return true;
}
