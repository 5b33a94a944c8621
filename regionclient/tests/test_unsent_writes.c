/*
 * test_unsent_writes.c
 *		A write that was given up does not leave this host afterwards, and other connections close in order.
 *
 * The server has a small receive buffer and reads late, so most of a request waits in the client's socket.
 */
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "regionclient/cluster/client.h"
#include "regionclient/link/link_parts.h"
#include "scan_check.h"

#define REQUEST_BYTES	16384
#define CALL_TIMEOUT_MS	1000

typedef enum ending
{
	END_BY_ABANDONING,
	END_BY_TIMEOUT,
	END_BY_CLOSING,
	END_BY_KILL
} ending;

static fake_server server;

/* Returns a call whose whole request the kernel has accepted. */
static rc_call *
send_request(rc_client *client, int port, bool is_write)
{
	static uint8_t body[REQUEST_BYTES];
	rc_request	request = {.method = "Multi",.packed = {body, sizeof(body)},.once = is_write};
	rc_link    *link;
	rc_call    *call = NULL;
	rc_error	err;

	if (rc_link_get(client, "127.0.0.1", (uint16_t) port, "ClientService", &link, &err) != RC_OK ||
		rc_link_send(link, &request, server.clock + CALL_TIMEOUT_MS, &call, &err) != RC_OK)
		bail_out("could not send: %s", err.message);
	while (!call->done && !rc_link_has_sent(link, call))
		rc_client_wait(client, &err);
	if (call->done)
		bail_out("the request does not fit into the socket");
	return call;
}

/* Runs in a child process, which stops itself so that it still has its sockets while the server reads. */
static void
send_and_give_up(int port, bool is_write, ending how)
{
	rc_client  *client = check_open(&server);
	rc_call    *call = send_request(client, port, is_write);
	rc_error	err;

	if (how == END_BY_ABANDONING)
		rc_call_abandon(call, NULL);
	while (how == END_BY_TIMEOUT && !call->done)
		rc_client_wait(client, &err);
	if (how == END_BY_CLOSING)
		rc_client_close(client);
	raise(how == END_BY_KILL ? SIGKILL : SIGSTOP);
}

static bool
arrives_after_giving_up(bool is_write, ending how)
{
	int			port = 0;
	int			listener = fake_listen(&port);
	struct pollfd connection = {.events = POLLIN};
	char		bytes[REQUEST_BYTES];
	ssize_t		total = 0;
	ssize_t		got;
	pid_t		child;
	int			status;

	setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &(int) {1024}, sizeof(int));
	fflush(stdout);
	if ((child = fork()) == 0)
		send_and_give_up(port, is_write, how);
	if (waitpid(child, &status, WUNTRACED) != child || WIFEXITED(status) ||
		(connection.fd = accept(listener, NULL, NULL)) < 0)
		bail_out("the client has not sent its request");
	while (total < REQUEST_BYTES && poll(&connection, 1, 10000) > 0 &&
		   (got = read(connection.fd, bytes, sizeof(bytes))) > 0)
		total += got;
	if (WIFSTOPPED(status) && kill(child, SIGKILL) == 0)
		waitpid(child, NULL, 0);
	close(connection.fd);
	close(listener);
	return total >= REQUEST_BYTES;
}

static bool
answer_with_exception(fake_server *answering, fake_request *request)
{
	(void) answering;
	fake_fail(request, "org.apache.hadoop.hbase.RegionTooBusyException", "busy");
	return true;
}

static void
test_close_after_answered_write(void)
{
	rc_request	request = {.method = "GetRegionLoad",.once = true};
	rc_client  *client = check_open(&server);
	rc_link    *link;
	rc_call    *call = NULL;
	rc_error	err;
	char		byte;

	server.hook = answer_with_exception;
	if (rc_link_get(client, "127.0.0.1", (uint16_t) server.port, "AdminService", &link, &err) != RC_OK ||
		rc_link_send(link, &request, server.clock + CALL_TIMEOUT_MS, &call, &err) != RC_OK)
		bail_out("could not send: %s", err.message);
	while (!call->done)
		rc_client_wait(client, &err);
	rc_call_free(call);
	rc_client_close(client);
	poll(&(struct pollfd) {.fd = server.conns[0].fd,.events = POLLIN}, 1, 10000);
	ok(read(server.conns[0].fd, &byte, 1) == 0, "after a write's response, the connection closes without a reset");
}

int
main(void)
{
	fake_start(&server, 10, 1);
	ok(arrives_after_giving_up(false, END_BY_ABANDONING), "an abandoned read keeps its connection");
	ok(arrives_after_giving_up(false, END_BY_KILL), "the kernel delivers the read of a killed process");
	ok(!arrives_after_giving_up(true, END_BY_ABANDONING), "an abandoned write does not arrive");
	ok(!arrives_after_giving_up(true, END_BY_TIMEOUT), "a write that has timed out does not arrive");
	ok(!arrives_after_giving_up(true, END_BY_CLOSING), "the write of a closed client does not arrive");
	ok(!arrives_after_giving_up(true, END_BY_KILL), "the write of a killed process does not arrive");
	test_close_after_answered_write();
	fake_stop(&server);
	return tap_done();
}
