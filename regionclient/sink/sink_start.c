/*
 * sink_start.c
 *		Starts htable_sink, or the htable_quorum that stores its position, with a socket to the caller as stdin and
 *		stdout.
 */
#include "sink.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "regionclient/base/helper.h"
#include "regionclient/wire/peer_master.h"

static char *
empty_if_null(const char *value)
{
	return (char *) (value != NULL ? value : "");
}

static rc_status
spawn_with_socket(const rc_helper_run *run, pid_t *pid, int *line, rc_error *err)
{
	int			ends[2];
	int			error;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return rc_error_set(err, RC_NO_DESCRIPTORS, "could not create a socket: %s", strerror(errno));
	error = rc_helper_spawn_process(run, ends[1], ends[1], pid);
	close(ends[1]);
	if (error != 0)
	{
		close(ends[0]);
		return rc_error_set(err, RC_HELPER_FAILED, "could not start \"%s\": %s", run->program, strerror(error));
	}
	*line = ends[0];
	return RC_OK;
}

rc_status
rc_sink_start(const rc_sink_config *config, pid_t *pid, int *line, rc_error *err)
{
	char		port[8];
	char		announced_port[8];
	char	   *argv[RC_SINK_ARGUMENTS + 1] = {
		"htable_sink",
		[RC_SINK_HOST] = empty_if_null(config->listen.host),
		[RC_SINK_PORT] = port,
		[RC_SINK_PRINCIPAL] = empty_if_null(config->principal),
		[RC_SINK_KEYTAB] = empty_if_null(config->keytab),
		[RC_SINK_PROTECTION] = empty_if_null(rc_protection_name(config->protection)),
		[RC_SINK_CERT] = empty_if_null(config->tls_cert),
		[RC_SINK_KEY] = empty_if_null(config->tls_key),
		[RC_SINK_ANNOUNCED_HOST] = empty_if_null(config->address.host),
		[RC_SINK_ANNOUNCED_PORT] = announced_port,
		[RC_SINK_IDENTITY] = empty_if_null(config->identity)
	};
	rc_helper_run run = {.program = config->program,.argv = argv};

	snprintf(port, sizeof(port), "%u", config->listen.port);
	snprintf(announced_port, sizeof(announced_port), "%u", config->address.port);
	return spawn_with_socket(&run, pid, line, err);
}

rc_status
rc_peer_start_keeper(const char *program, const char *quorum, const char *id, int timeout, pid_t *pid,
					 int *line, rc_error *err)
{
	char		parent[PATH_MAX];
	char		ms[16];
	char	   *argv[] = {"htable_quorum", empty_if_null(quorum), parent, ms, RC_PEER_POSITION, NULL};
	rc_helper_run run = {.program = program,.argv = argv};

	snprintf(parent, sizeof(parent), RC_PEER_PARENT_ZNODE "%s", id);
	snprintf(ms, sizeof(ms), "%d", timeout);
	return spawn_with_socket(&run, pid, line, err);
}
