/*
 * sink.c
 *		The program htable_sink: listens, and gives each connection a thread.
 *
 * The threads take turns on the line to the host.  A region server that gets no answer
 * waits for minutes, one whose connection ends tries again at once.  So the program ends
 * when its host does not answer.
 */
#include "sink.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "regionclient/link/address.h"

/* Bytes of heap and stacks.  A call that finds no memory is sent again. */
#define MEMORY_LIMIT	((rlim_t) 2048 * 1024 * 1024)
#define STACK_SIZE		((size_t) 256 * 1024)

/* A region server has up to two connections, and as many for each dead server whose WAL it sends. */
#define MAX_DESCRIPTORS 4096

/* ms before the next try where there are no descriptors. */
#define ACCEPT_PAUSE	100

typedef struct caller
{
	int			fd;
	char		host[64];
} caller;

static pthread_mutex_t line_lock = PTHREAD_MUTEX_INITIALIZER;

/* ----- the line to the host ----- */

/* Its answer, where there is one. */
static bool
tell(rc_sink_says says, rc_bytes what)
{
	uint32_t	len = (uint32_t) what.len;
	int			answer = 0;

	pthread_mutex_lock(&line_lock);
	alarm(RC_SINK_PATIENCE);
	putchar(says);
	fwrite(&len, sizeof(len), 1, stdout);
	fwrite(what.data, 1, what.len, stdout);
	if (fflush(stdout) != 0 || (says == RC_SINK_CHANGES && (answer = getchar()) == EOF))
		_exit(1);
	alarm(0);
	pthread_mutex_unlock(&line_lock);
	return answer == 1;
}

static bool
keep(rc_bytes changes)
{
	return tell(RC_SINK_CHANGES, changes);
}

/* ----- connections ----- */

static void *
serve(void *arg)
{
	caller	   *c = arg;
	rc_error	err;

	if (rc_sink_talk(c->fd, keep, &err) != RC_OK)
	{
		rc_error_set(&err, err.status, "connection from %s: %s", c->host, err.message);
		tell(RC_SINK_TROUBLE, rc_bytes_cstr(err.message));
	}
	close(c->fd);
	free(c);
	return NULL;
}

static void
let_in(int listener, const pthread_attr_t *attributes)
{
	rc_address	from = {.len = sizeof(from.sa)};
	int			fd = accept(listener, (struct sockaddr *) &from.sa, &from.len);
	pthread_t	thread;
	caller	   *c;

	if (fd < 0)
	{
		poll(NULL, 0, ACCEPT_PAUSE);
		return;
	}
	c = calloc(1, sizeof(caller));
	if (c != NULL)
	{
		c->fd = fd;
		getnameinfo((struct sockaddr *) &from.sa, from.len, c->host, sizeof(c->host), NULL, 0, NI_NUMERICHOST);
	}
	if (c == NULL || pthread_create(&thread, attributes, serve, c) != 0)
	{
		close(fd);
		free(c);
	}
}

/* At all addresses of the name that this machine has. */
static rc_status
listen_at(const rc_server_name *name, struct pollfd *listeners, nfds_t *n, rc_error *err)
{
	static const int on = 1;
	rc_addresses found;
	int			error = 0;

	if (rc_address_resolve(name->host, name->port, &found, err) != RC_OK)
		return err->status;
	for (int i = 0; i < found.n; i++)
	{
		const rc_address *a = &found.address[i];
		int			fd = socket(a->sa.ss_family, SOCK_STREAM | SOCK_NONBLOCK, 0);

		if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
			bind(fd, (const struct sockaddr *) &a->sa, a->len) == 0 && listen(fd, SOMAXCONN) == 0)
			listeners[(*n)++] = (struct pollfd) {.fd = fd,.events = POLLIN};
		else
			error = errno;
	}
	return *n > 0 ? RC_OK : rc_error_set(err, RC_CONNECT_FAILED, "could not listen at %s:%u: %s", name->host, name->port, strerror(error));
}

/* ----- the program ----- */

static const char *
given(const char *argument)
{
	return argument[0] != '\0' ? argument : NULL;
}

static void
read_address(const char *host, const char *port, rc_server_name *address)
{
	snprintf(address->host, sizeof(address->host), "%s", host);
	address->port = (uint16_t) strtoul(port, NULL, 10);
}

static void
read_arguments(char *const *argv, rc_sink_config *config)
{
	read_address(argv[RC_SINK_HOST], argv[RC_SINK_PORT], &config->listen);
	read_address(argv[RC_SINK_ANNOUNCED_HOST], argv[RC_SINK_ANNOUNCED_PORT], &config->address);
	config->principal = given(argv[RC_SINK_PRINCIPAL]);
	config->keytab = argv[RC_SINK_KEYTAB];
	while (config->protection < RC_PROTECTION_PRIVACY && strcmp(rc_protection_name(config->protection), argv[RC_SINK_PROTECTION]) != 0)
		config->protection++;
	config->tls_cert = given(argv[RC_SINK_CERT]);
	config->tls_key = given(argv[RC_SINK_KEY]);
	config->identity = argv[RC_SINK_IDENTITY];
}

static void
set_limit(int resource, rlim_t most)
{
	struct rlimit limit;

	if (getrlimit(resource, &limit) != 0)
		return;
	limit.rlim_cur = most < limit.rlim_max ? most : limit.rlim_max;
	setrlimit(resource, &limit);
}

int
main(int argc, char **argv)
{
	static rc_sink_config config;
	struct pollfd watched[1 + RC_MAX_ADDRESSES] = {{.fd = STDIN_FILENO}};
	nfds_t		listeners = 0;
	pthread_attr_t attributes;
	rc_error	err;

	if (argc != RC_SINK_ARGUMENTS && argc != RC_SINK_IDENTITY)
	{
		fprintf(stderr, "usage: htable_sink HOST PORT PRINCIPAL KEYTAB PROTECTION CERTIFICATE KEY ANNOUNCED_HOST ANNOUNCED_PORT [IDENTITY]\n");
		return 2;
	}
	read_arguments(argv, &config);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	set_limit(RLIMIT_DATA, MEMORY_LIMIT);
	set_limit(RLIMIT_NOFILE, MAX_DESCRIPTORS);
	set_limit(RLIMIT_CORE, 0);
	if (rc_sink_prepare(&config, &err) != RC_OK || listen_at(&config.listen, &watched[1], &listeners, &err) != RC_OK)
	{
		tell(RC_SINK_TROUBLE, rc_bytes_cstr(err.message));
		return 1;
	}
	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	tell(RC_SINK_LISTENS, rc_bytes_cstr(""));
	/* until the host hangs up */
	while (poll(watched, 1 + listeners, -1) > 0 && watched[0].revents == 0)
		for (nfds_t i = 1; i <= listeners; i++)
			if (watched[i].revents != 0)
				let_in(watched[i].fd, &attributes);
	_exit(0);
}
