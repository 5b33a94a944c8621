/*
 * test_rights.c
 *		The master reports whether permissions or visibility labels may hide cells, and which privileges the user has;
 *		the client returns that answer and never guesses.
 */
#include <string.h>

#include "fake_server.h"
#include "tap.h"

static fake_server server;
static rc_client *client;
static rc_admin *admin;
static rc_error err;
static rc_bytes answer;			/* the master's response to any request */
static char method[64];
static rc_bytes param;
static uint8_t param_bytes[256];

static bool
send_canned_response_hook(fake_server *s, fake_request *request)
{
	(void) s;
	if (request->kind != FAKE_MASTER)
		return false;
	strncpy(method, request->method, sizeof(method) - 1);
	memcpy(param_bytes, request->param.data, request->param.len);
	param = rc_bytes_of(param_bytes, request->param.len);
	fake_reply_bytes(request, answer);
	return true;
}

static rc_status
ask_whether_cells_are_hidden(const char *bytes, size_t len, bool *hides)
{
	answer = rc_bytes_of(bytes, len);
	return rc_admin_hides_cells(admin, hides, &err);
}

static void
test_security_capabilities(void)
{
	bool		hides = true;

	ok(ask_whether_cells_are_hidden("\x08\x01", 2, &hides) == RC_OK && !hides,
	   "a cluster with Kerberos only hides nothing");
	ok(strcmp(method, "getSecurityCapabilities") == 0, "... says the master when it is asked for that");
	ok(ask_whether_cells_are_hidden("", 0, &hides) == RC_OK && !hides, "... nor does one that has nothing");
	ok(ask_whether_cells_are_hidden("\x08\x01\x08\x02", 4, &hides) == RC_OK && hides, "permissions may hide cells");
	ok(ask_whether_cells_are_hidden("\x08\x00\x08\x03", 4, &hides) == RC_OK && hides, "... and those of single cells");
	ok(ask_whether_cells_are_hidden("\x08\x00\x08\x04", 4, &hides) == RC_OK && hides, "... and labels");
	ok(ask_whether_cells_are_hidden("\x08", 1, &hides) == RC_PROTOCOL, "an answer that is cut is none");
}

static void
test_permission_checks(void)
{
	rc_column	column = {.family = rc_bytes_of("f", 1),.any_qualifier = true};
	bool		may = false;

	answer = rc_bytes_of("\x08\x01", 2);
	ok(rc_admin_may(admin, rc_bytes_of("t", 1), false, &column, 1, &may, &err) == RC_OK && may,
	   "who may read a family may");
	ok(param.data[param.len - 1] == 0, "... for which the master was asked");
	answer = rc_bytes_of("\x08\x00", 2);
	ok(rc_admin_may(admin, rc_bytes_of("t", 1), true, &column, 1, &may, &err) == RC_OK && !may,
	   "who may not write it may not");
	ok(param.data[param.len - 1] == 1, "... for which it was asked, too");
	answer = rc_bytes_of("\x08\x01\x08\x01", 4);
	ok(rc_admin_may(admin, rc_bytes_of("t", 1), true, &column, 1, &may, &err) == RC_PROTOCOL,
	   "an answer to more than was asked is none");
}

int
main(void)
{
	fake_start(&server, 10, 1);
	server.hook = send_canned_response_hook;
	if (rc_client_open(&server.host, &server.config, &client, &err) != RC_OK ||
		rc_admin_open(client, 0, &admin, &err) != RC_OK)
		bail_out("open: %s", err.message);
	test_security_capabilities();
	test_permission_checks();
	rc_admin_close(admin);
	rc_client_close(client);
	fake_stop(&server);
	return tap_done();
}
