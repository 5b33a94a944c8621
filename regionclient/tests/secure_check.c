/*
 * secure_check.c
 *		Tests the client against servers that misbehave during or after a Kerberos login.
 *
 *		secure_check KEYTABS TICKET_PROGRAM
 *
 * Both ends are in this process, over a pair of sockets.  The client's end is the transport that connections use;
 * the server's end is GSSAPI with HBase's key.  The program needs a KDC, so t/secure/false_responses.pl runs it.
 */
#include "regionclient/secure/secure.h"

#include <fcntl.h>
#include <gssapi/gssapi_krb5.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tap.h"

#define MAX_WRAPPED_MESSAGE_BYTES	((size_t) 1024 * 1024)

static const rc_host *const host = &rc_host_standalone;
static rc_credential *credential;
static char principal[300];

/* One connection: the client's transport, and the server's socket and GSSAPI context. */
typedef struct connection_ends
{
	int			server;
	rc_socket_transport	plain;
	rc_transport *ours;
	gss_ctx_id_t context;
	rc_error	err;
} connection_ends;

/* ----- tickets ----- */

static void
obtain_kerberos_tickets(const char *keytabs, const char *program)
{
	char		command[1000];
	char	   *line = NULL;
	size_t		size = 0;
	rc_error	err;
	FILE	   *f;

	snprintf(command, sizeof(command), "printf 'service hbase/localhost\\nend\\n' | '%s' '%s/pgsvc.keytab' pgsvc 10000",
			 program, keytabs);
	f = popen(command, "r");
	while (f != NULL && getline(&line, &size, f) > 0)
	{
		char	   *hex = line + strlen("credential ");
		size_t		n = 0;

		sscanf(line, "ticket %*s %299s", principal);
		if (strncmp(line, "credential ", 11) != 0)
			continue;
		for (unsigned byte; sscanf(hex + 2 * n, "%2x", &byte) == 1; n++)
			hex[n] = (char) byte;
		if (rc_credential_open(host, rc_bytes_of(hex, n), &credential, &err) != RC_OK)
			bail_out("credential: %s", err.message);
	}
	if (f == NULL || pclose(f) != 0 || credential == NULL)
		bail_out("no tickets by: %s", command);
	free(line);
}

/* ----- the server's end ----- */

static void
server_send(connection_ends *p, const void *bytes, size_t len)
{
	if (send(p->server, bytes, len, MSG_NOSIGNAL) != (ssize_t) len)
		bail_out("the server cannot send %zu bytes", len);
}

static void
server_send_token(connection_ends *p, const void *token, size_t len)
{
	uint8_t		head[8] = {0};

	rc_store_u32(head + 4, (uint32_t) len);
	server_send(p, head, sizeof(head));
	server_send(p, token, len);
}

/* Receives exactly len bytes from the client. */
static void
server_receive(connection_ends *p, void *to, size_t len)
{
	if (len > 0 && recv(p->server, to, len, MSG_WAITALL) != (ssize_t) len)
		bail_out("the client has not said enough");
}

static size_t
server_receive_token(connection_ends *p, void *to)
{
	uint8_t		len[4];

	server_receive(p, len, sizeof(len));
	server_receive(p, to, rc_load_u32(len));
	return rc_load_u32(len);
}

static void
server_wrap_message(connection_ends *p, const void *bytes, size_t len, bool encrypt, gss_buffer_t out)
{
	gss_buffer_desc in = {len, (void *) bytes};
	OM_uint32	minor;

	if (gss_wrap(&minor, p->context, encrypt, GSS_C_QOP_DEFAULT, &in, NULL, out) != GSS_S_COMPLETE)
		bail_out("gss_wrap");
}

/* Accepts the client's Kerberos token, and sends the server's token. */
static void
accept_client(connection_ends *p)
{
	char		token[65536];
	gss_buffer_desc in = {0, token};
	gss_buffer_desc out = GSS_C_EMPTY_BUFFER;
	OM_uint32	minor;

	server_receive(p, token, 6);
	in.length = server_receive_token(p, token);
	if (gss_accept_sec_context(&minor, &p->context, GSS_C_NO_CREDENTIAL, &in, GSS_C_NO_CHANNEL_BINDINGS,
							   NULL, NULL, &out, NULL, NULL, NULL) != GSS_S_COMPLETE)
		bail_out("gss_accept_sec_context");
	server_send_token(p, out.value, out.length);
	gss_release_buffer(&minor, &out);
}

static void
server_offer_protections(connection_ends *p, const char *layers)
{
	gss_buffer_desc out;
	OM_uint32	minor;

	server_wrap_message(p, layers, 4, false, &out);
	server_send_token(p, out.value, out.length);
	gss_release_buffer(&minor, &out);
}

/* ----- connections ----- */

static rc_status
step_client_login(connection_ends *p)
{
	return p->ours->ops->step(p->ours, &p->err);
}

static void
connect_client_by_socketpair(connection_ends *p, rc_protection protection)
{
	rc_sasl_login login = {credential, principal, protection, MAX_WRAPPED_MESSAGE_BYTES};
	int			ends[2];

	memset(p, 0, sizeof(*p));
	if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
		bail_out("socketpair");
	fcntl(ends[0], F_SETFL, O_NONBLOCK);
	p->server = ends[1];
	rc_plain_init(&p->plain, ends[0]);
	if (rc_sasl_begin(host, &p->plain.transport, &login, &p->ours, &p->err) != RC_OK)
		bail_out("%s", p->err.message);
	if (step_client_login(p) != RC_AGAIN)
		bail_out("no answer is waited for");
}

static void
close_client_and_server_ends(connection_ends *p)
{
	OM_uint32	minor;

	p->ours->ops->free(p->ours);
	gss_delete_sec_context(&minor, &p->context, GSS_C_NO_BUFFER);
	close(p->plain.fd);
	close(p->server);
}

/* Opens a connection and completes the login with this protection. */
static void
open_and_log_in(connection_ends *p, rc_protection protection)
{
	char		token[65536];
	gss_buffer_desc choice = {0, token};
	gss_buffer_desc plain;
	OM_uint32	minor;

	connect_client_by_socketpair(p, protection);
	accept_client(p);
	if (step_client_login(p) != RC_AGAIN || server_receive_token(p, token) != 0)
		bail_out("the client's last word is no empty token");
	server_offer_protections(p, "\7\1\0\0");
	if (step_client_login(p) != RC_OK)
		bail_out("no login: %s", p->err.message);
	choice.length = server_receive_token(p, token);
	if (gss_unwrap(&minor, p->context, &choice, &plain, NULL, NULL) != GSS_S_COMPLETE || plain.length != 4 ||
		((char *) plain.value)[0] != 1 << protection)
		bail_out("another protection is chosen");
	gss_release_buffer(&minor, &plain);
}

/* Receives the next bytes through the client's transport. */
static rc_status
client_receive(connection_ends *p, char *to, size_t room, size_t *got)
{
	bool		drained;

	return p->ours->ops->recv(p->ours, (uint8_t *) to, room, got, &drained, &p->err);
}

static void
server_send_wrapped(connection_ends *p, const void *bytes, size_t len)
{
	uint8_t		head[4];

	rc_store_u32(head, (uint32_t) len);
	server_send(p, head, sizeof(head));
	server_send(p, bytes, len);
}

/* ----- lies ----- */

static void
test_bad_login_response(const char *name, const char *bytes, size_t len, rc_status status)
{
	connection_ends p;
	rc_status	found;

	connect_client_by_socketpair(&p, RC_PROTECTION_AUTHENTICATION);
	server_send(&p, bytes, len);
	found = step_client_login(&p);
	ok(found == status, "%s: %s (%s)", name, rc_status_name(found), p.err.message);
	close_client_and_server_ends(&p);
}

#define LOGIN_LIE(name, bytes, status)	test_bad_login_response(name, bytes, sizeof(bytes) - 1, status)

static void
test_faulty_logins(void)
{
	connection_ends p;

	LOGIN_LIE("a token of 2 GB", "\0\0\0\0\177\377\377\377", RC_PROTOCOL);
	LOGIN_LIE("a token that is none", "\0\0\0\0\0\0\0\3abc", RC_PROTOCOL);
	LOGIN_LIE("a refusal that is cut in the middle", "\0\0\0\1\0\0\0\7java", RC_AGAIN);
	LOGIN_LIE("a server without Kerberos", "\0\0\0\0\377\377\377\250", RC_NO_KERBEROS);
	connect_client_by_socketpair(&p, RC_PROTECTION_AUTHENTICATION);
	shutdown(p.server, SHUT_WR);
	ok(step_client_login(&p) == RC_DISCONNECTED, "a server that hangs up: %s", p.err.message);
	close_client_and_server_ends(&p);

	connect_client_by_socketpair(&p, RC_PROTECTION_PRIVACY);
	accept_client(&p);
	ok(step_client_login(&p) == RC_AGAIN, "a login that never ends is waited for, by whoever looks at the clock");
	server_offer_protections(&p, "\3\1\0\0");
	ok(step_client_login(&p) == RC_NO_PROTECTION, "an offer without our protection: %s", p.err.message);
	close_client_and_server_ends(&p);
}

static void
test_wrapped_messages(rc_protection protection)
{
	const char *name = rc_protection_name(protection);
	bool		encrypt = protection == RC_PROTECTION_PRIVACY;
	gss_buffer_desc one;
	gss_buffer_desc two;
	OM_uint32	minor;
	char		to[100];
	size_t		got;
	connection_ends p;

	open_and_log_in(&p, protection);
	server_wrap_message(&p, "hello", 5, encrypt, &one);
	server_send_wrapped(&p, one.value, one.length);
	ok(client_receive(&p, to, 2, &got) == RC_OK && got == 2 && client_receive(&p, to + 2, 98, &got) == RC_OK &&
	   got == 3 && memcmp(to, "hello", 5) == 0, "%s: a unit comes in parts, as there is room", name);
	server_send_wrapped(&p, one.value, one.length);
	ok(client_receive(&p, to, 100, &got) == RC_PROTOCOL, "... once: %s", p.err.message);
	close_client_and_server_ends(&p);
	gss_release_buffer(&minor, &one);

	open_and_log_in(&p, protection);
	server_wrap_message(&p, "one", 3, encrypt, &one);
	server_wrap_message(&p, "two", 3, encrypt, &two);
	server_send_wrapped(&p, two.value, two.length);
	ok(client_receive(&p, to, 100, &got) == RC_PROTOCOL, "%s: units out of order: %s", name, p.err.message);
	close_client_and_server_ends(&p);
	gss_release_buffer(&minor, &one);
	gss_release_buffer(&minor, &two);

	open_and_log_in(&p, protection);
	server_wrap_message(&p, "\0\0\0\1x", 5, encrypt, &one);
	server_wrap_message(&p, "\0\0\0\1y", 5, encrypt, &two);
	server_send_wrapped(&p, two.value, two.length);
	server_send_wrapped(&p, one.value, one.length);
	ok(client_receive(&p, to, 100, &got) == RC_OK && to[4] == 'y' && client_receive(&p, to, 100, &got) == RC_OK &&
	   to[4] == 'x',
	   "%s: whole frames may overtake each other", name);
	server_send_wrapped(&p, one.value, one.length);
	ok(client_receive(&p, to, 100, &got) == RC_PROTOCOL, "... but not come twice: %s", p.err.message);
	close_client_and_server_ends(&p);
	gss_release_buffer(&minor, &one);
	gss_release_buffer(&minor, &two);

	open_and_log_in(&p, protection);
	server_wrap_message(&p, "one", 3, encrypt, &one);
	((char *) one.value)[one.length / 2] ^= 1;
	server_send_wrapped(&p, one.value, one.length);
	ok(client_receive(&p, to, 100, &got) == RC_PROTOCOL, "%s: a unit that was changed: %s", name, p.err.message);
	close_client_and_server_ends(&p);
	gss_release_buffer(&minor, &one);

	open_and_log_in(&p, protection);
	server_send(&p, "\177\377\377\377", 4);
	ok(client_receive(&p, to, 100, &got) == RC_TOO_LARGE, "%s: a unit of 2 GB: %s", name, p.err.message);
	close_client_and_server_ends(&p);
}

static void
test_signed_only_message(void)
{
	gss_buffer_desc one;
	OM_uint32	minor;
	char		to[100];
	size_t		got;
	connection_ends p;

	open_and_log_in(&p, RC_PROTECTION_PRIVACY);
	server_wrap_message(&p, "one", 3, false, &one);
	server_send_wrapped(&p, one.value, one.length);
	ok(client_receive(&p, to, 100, &got) == RC_PROTOCOL, "a unit that is only signed, where it should be encrypted: %s",
	   p.err.message);
	close_client_and_server_ends(&p);
	gss_release_buffer(&minor, &one);
}

/* Tests that bytes count as sent only when their whole wrapped unit has been sent. */
static void
test_partial_send_counting(void)
{
	static uint8_t bytes[300000];
	uint8_t		unit[100000];
	size_t		sent = 0;
	size_t		heard = 0;
	size_t		total = 0;
	int			small = 4096;
	rc_status	status = RC_OK;
	connection_ends p;

	open_and_log_in(&p, RC_PROTECTION_PRIVACY);
	setsockopt(p.plain.fd, SOL_SOCKET, SO_SNDBUF, &small, sizeof(small));
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t) (i * 7 + i / 256);
	while (total < sizeof(bytes) || heard < sizeof(bytes))
	{
		gss_buffer_desc in = {0, unit};
		gss_buffer_desc out;
		OM_uint32	minor;
		uint8_t		len[4];

		while (total < sizeof(bytes) &&
			   (status = p.ours->ops->send(p.ours, rc_bytes_of(bytes + total, sizeof(bytes) - total),
										   &sent, &p.err)) == RC_OK)
			total += sent;
		if (status != RC_OK && status != RC_AGAIN)
			bail_out("%s", p.err.message);
		/* Read only what has arrived: the rest of a partly sent unit comes only when the client runs again. */
		if (recv(p.server, len, 4, MSG_PEEK | MSG_DONTWAIT) < 4)
			continue;
		if (total + 65536 < heard)
			bail_out("more was heard than sent");
		server_receive(&p, len, 4);
		while (in.length < rc_load_u32(len))
		{
			ssize_t		n = recv(p.server, unit + in.length, rc_load_u32(len) - in.length, MSG_DONTWAIT);

			if (n > 0)
				in.length += (size_t) n;
			else if (total < sizeof(bytes) &&
					 p.ours->ops->send(p.ours, rc_bytes_of(bytes + total, sizeof(bytes) - total), &sent,
									   &p.err) == RC_OK)
				total += sent;
		}
		if (gss_unwrap(&minor, p.context, &in, &out, NULL, NULL) != GSS_S_COMPLETE ||
			heard + out.length > sizeof(bytes) || memcmp(out.value, bytes + heard, out.length) != 0)
			bail_out("the server hears something else behind byte %zu", heard);
		heard += out.length;
		gss_release_buffer(&minor, &out);
	}
	ok(heard == sizeof(bytes) && total == heard, "all bytes arrive through a narrow socket, once and in order");
	close_client_and_server_ends(&p);
}

int
main(int argc, char **argv)
{
	char		keytab[500];

	if (argc != 3)
	{
		fprintf(stderr, "usage: secure_check KEYTABS TICKET_PROGRAM\n");
		return 2;
	}
	snprintf(keytab, sizeof(keytab), "%s/hbase.keytab", argv[1]);
	setenv("KRB5_KTNAME", keytab, 1);
	obtain_kerberos_tickets(argv[1], argv[2]);
	test_faulty_logins();
	test_wrapped_messages(RC_PROTECTION_INTEGRITY);
	test_wrapped_messages(RC_PROTECTION_PRIVACY);
	test_signed_only_message();
	test_partial_send_counting();
	rc_credential_release(credential);
	return tap_done();
}
