/*
 * helper.h
 *		Runs a short-lived helper program.  Its output arrives through a pipe in the client's epoll set, so only
 *		rc_host.wait ever blocks.
 *
 * The programs are htable_quorum, htable_ticket and the shell of a credential_process.
 * Each prints lines, the last of which is "end".
 */
#ifndef RC_HELPER_H
#define RC_HELPER_H

#include <sys/types.h>

#include "core.h"

/* Arguments, input and limits with which a helper program is started. */
typedef struct rc_helper_run
{
	const char *program;		/* absolute path */
	char	  **argv;			/* ends with NULL */
	rc_bytes	input;			/* standard input of the program; may be empty */
	bool		more_input;		/* rc_helper_send_last_input will send the rest of the input */
	int64_t		timeout;		/* ms after which the program is killed */
	size_t		max_output;		/* limit on the program's output, in bytes */
} rc_helper_run;

typedef struct rc_helper
{
	rc_source	source;			/* output pipe; must be first, as its callback casts it to rc_helper */
	rc_client  *client;
	const char *name;			/* name of the program, for error messages */
	pid_t		pid;			/* 0 if there is no process to reap */
	int			input_fd;		/* socket for sending the rest of the input, or -1 */
	bool		running;		/* the program's output is still awaited */
	int64_t		expires;		/* time at which the program times out */
	size_t		max_output;
	rc_buf		output;

	/* Result of the finished run. */
	rc_status	status;
	rc_error	error;
} rc_helper;

extern void rc_helper_init(rc_helper *subprocess, rc_client *client, const char *name);

/* Ends the program if it runs, and frees the output. */
extern void rc_helper_free(rc_helper *subprocess);

/* Starts a program; none must be running. */
extern rc_status rc_helper_begin(rc_helper *subprocess, const rc_helper_run *run, rc_error *err);

/*
 * Sends the rest of a program's input.  Returns false if the program expects none, or the input does not fit the
 * socket.
 */
extern bool rc_helper_send_last_input(rc_helper *subprocess, rc_bytes input);

/*
 * Checks for the program's result.  On RC_OK, *output is its whole output as a writable string.  Returns RC_AGAIN
 * while it runs, RC_RPC_TIMEOUT if it timed out and was killed, and otherwise RC_HELPER_FAILED.
 */
extern rc_status rc_helper_poll(rc_helper *subprocess, rc_wait_kind kind, char **output, rc_error *err);

/* Zeroes and frees the program's output, which may contain secrets. */
extern void rc_helper_wipe_output(rc_helper *subprocess);

/* Kills the program, if it is running, because its result is no longer needed. */
extern void rc_helper_stop(rc_helper *subprocess);

/* Kills the program if it has timed out. rc_helper_next_tick returns the time at which it will. */
extern void rc_helper_tick(rc_helper *subprocess, int64_t now);
extern int64_t rc_helper_next_tick(const rc_helper *subprocess);

/* Only starts a program, with the given stdin and stdout and no other descriptors.  Returns 0 or an errno value. */
extern int	rc_helper_spawn_process(const rc_helper_run *run, int input, int output, pid_t *pid);

/* Decodes hexadecimal digits in place.  Returns the number of bytes, or -1 if the text is malformed. */
extern ssize_t rc_helper_unhex(char *text);

#endif							/* RC_HELPER_H */
