/*
 * helper.h
 *		Runs a program that finds something out and ends: its output comes through a
 *		pipe in the client's epoll set, so nobody waits for it but rc_host.wait.
 *
 * The programs are htable_quorum, htable_ticket and the shell of a credential_process.
 * Each prints lines, the last of which is "end".
 */
#ifndef RC_HELPER_H
#define RC_HELPER_H

#include <sys/types.h>

#include "core.h"

/* What a program is started with. */
typedef struct rc_helper_run
{
	const char *program;		/* absolute path */
	char	  **argv;			/* ends with NULL */
	rc_bytes	input;			/* what it reads; empty: nothing */
	bool		more_input;		/* rc_helper_say will tell the rest of it */
	int64_t		timeout;		/* ms until it counts as stuck */
	size_t		max_output;		/* bytes */
} rc_helper_run;

typedef struct rc_helper
{
	rc_source	source;			/* the pipe; first member: events arrive with it */
	rc_client  *client;
	const char *name;			/* for messages */
	pid_t		pid;			/* 0: none to be waited for */
	int			listener;		/* where it reads more_input; -1: it does not */
	bool		running;		/* its answer is awaited */
	int64_t		expires;		/* of the answer */
	size_t		max_output;
	rc_buf		output;

	/* when it has run */
	rc_status	status;
	rc_error	error;
} rc_helper;

extern void rc_helper_init(rc_helper *helper, rc_client *client, const char *name);

/* Ends the program if it runs, and frees the output. */
extern void rc_helper_free(rc_helper *helper);

/* Starts a program; none must be running. */
extern rc_status rc_helper_begin(rc_helper *helper, const rc_helper_run *run, rc_error *err);

/*
 * Tells a program the rest of its input.  False: it does not wait for any, or that
 * is too much for it.
 */
extern bool rc_helper_say(rc_helper *helper, rc_bytes input);

/*
 * RC_OK: *output has all of its lines, as a string that may be changed.  RC_AGAIN:
 * wait.  RC_RPC_TIMEOUT: it was stuck, and is gone.  Else RC_HELPER_FAILED.
 */
extern rc_status rc_helper_poll(rc_helper *helper, rc_wait_kind kind, char **output, rc_error *err);

/* Leaves nothing of the output in memory, which may have held secrets. */
extern void rc_helper_forget(rc_helper *helper);

/* Nobody waits any more: ends the program if it runs. */
extern void rc_helper_stop(rc_helper *helper);

/* While it runs: its time-out. */
extern void rc_helper_tick(rc_helper *helper, int64_t now);
extern int64_t rc_helper_next_tick(const rc_helper *helper);

/* Just starts a program, with these two descriptors and no others; an errno, or 0. */
extern int	rc_helper_spawn(const rc_helper_run *run, int input, int output, pid_t *pid);

/* Decodes hexadecimal digits in place; the number of bytes, or -1. */
extern ssize_t rc_helper_unhex(char *text);

#endif							/* RC_HELPER_H */
