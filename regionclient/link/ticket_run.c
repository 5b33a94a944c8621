/*
 * ticket_run.c
 *		Runs htable_ticket (ticket.c), and keeps the tickets that it gets.
 *
 * One credential has all tickets of a client.  It is renewed when a tenth of its
 * life is left, while the old one serves on; so a KDC may be away for a while.  A
 * ticket for one more server costs no new login: the program gets back what it has
 * given out.
 *
 * The first login begins while it is still looked up where the servers are.  The
 * program is told of them when they are known.
 *
 * Clients with the same keytab and principal share what the program prints, if their host
 * lets them: of many that begin at once one logs in, and the others wait for it.
 *
 * Invariant: rc_tickets_get says RC_OK only for a ticket that is in the credential
 * and has not ended.  Otherwise libkrb5 would ask the KDC in this process, and wait.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* explicit_bzero */
#endif
#include "ticket_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "regionclient/base/helper.h"

/* All the output there can be: some 3 kB of hex for a ticket. */
#define MAX_OUTPUT		((size_t) 16 * 1024 * 1024)

/* Time (ms) beyond its own time-out until the program counts as stuck. */
#define GRACE			1000

/* A ticket with so little time left (s) may end before the server sees it. */
#define LAST_SECONDS	2

/* A program that has waited longer (ms) for the servers may end before it has all tickets. */
#define MAX_WAITED		1000

/* Servers that tickets are fetched for unasked, at most. */
#define MAX_EXPECTED	1000

/* A ticket that was refused so soon (ms) after it came would be refused again. */
#define FRESH			5000

/* How often to look whether another client has got tickets (ms). */
#define SHARED_POLL		20

/* Clocks may differ by so much (s): Kerberos' own tolerance. */
#define MAX_SKEW		300

/* A server, and what the KDC said of it last. */
typedef struct entry
{
	struct entry *next;
	char	   *service;		/* as asked for */
	char	   *principal;		/* with its realm; NULL: there is no ticket */
	int64_t		end;
	int64_t		since;			/* ms of the client's clock when the ticket came */
	bool		wanted;			/* somebody waits for it, or may soon */
	unsigned	run;			/* the last one that asked for it */
	rc_status	status;			/* RC_OK, or why there is none */
	char		reason[300];
} entry;

struct rc_tickets
{
	rc_client  *client;
	const rc_security *security;
	rc_helper	helper;
	entry	   *entries;
	int			nentries;

	rc_credential *credential;	/* NULL: none */
	rc_bytes	exported;		/* the same as bytes, for the program */
	int64_t		begin;			/* of the login, s since 1970 */
	int64_t		end;
	int			skew;

	unsigned	runs;			/* of the program, so far */
	bool		asking;			/* its answer is not taken in yet */
	bool		early;			/* it does not know the servers yet */
	int64_t		began;
	rc_status	status;			/* of the last one */
	rc_error	error;

	uint64_t	generation;		/* of the last answer that was shared; 0: none */
	bool		claimed;		/* others wait for this client's */
	int64_t		patience;		/* until when it waits for others; 0: it does not */
};

/* ----- entries ----- */

static entry *
find(rc_tickets *tickets, const char *service)
{
	entry	   *e = tickets->entries;

	while (e != NULL && strcmp(e->service, service) != 0)
		e = e->next;
	return e;
}

static entry *
find_or_make(rc_tickets *tickets, const char *service)
{
	rc_client  *client = tickets->client;
	entry	   *e = find(tickets, service);

	if (e != NULL)
		return e;
	e = rc_client_alloc(client, sizeof(entry));
	if (e == NULL)
		return NULL;
	e->service = rc_client_copy_string(client, service);
	if (e->service == NULL)
	{
		rc_client_free(client, e);
		return NULL;
	}
	e->next = tickets->entries;
	tickets->entries = e;
	tickets->nentries++;
	return e;
}

static void
forget_ticket(rc_tickets *tickets, entry *e)
{
	rc_client_free(tickets->client, e->principal);
	e->principal = NULL;
}

static void
forget_credential(rc_tickets *tickets)
{
	if (tickets->credential != NULL)
		tickets->security->library->credential_release(tickets->credential);
	tickets->credential = NULL;
	if (tickets->exported.data != NULL)
		explicit_bzero((void *) tickets->exported.data, tickets->exported.len);
	rc_client_free(tickets->client, (void *) tickets->exported.data);
	tickets->exported = rc_bytes_of(NULL, 0);
	for (entry *e = tickets->entries; e != NULL; e = e->next)
	{
		e->wanted |= e->principal != NULL;
		forget_ticket(tickets, e);
	}
}

/* ----- the program's answer ----- */

static rc_status
status_of_kind(const char *kind)
{
	static const struct
	{
		const char *kind;
		rc_status	status;
	}			kinds[] = {
		{"kdc", RC_NO_KDC},
		{"keytab", RC_BAD_KEYTAB},
		{"clock", RC_BAD_CLOCK},
		{"service", RC_NO_SERVICE_PRINCIPAL},
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (strcmp(kinds[i].kind, kind) == 0)
			return kinds[i].status;
	return RC_NO_TICKET;
}

/* The next word of a line, or "". */
static char *
next_word(char **line)
{
	char	   *word = *line;

	*line += strcspn(*line, " ");
	if (**line != '\0')
		*(*line)++ = '\0';
	return word;
}

static rc_status
take_ticket(rc_tickets *tickets, char *line, rc_error *err)
{
	entry	   *e = find_or_make(tickets, next_word(&line));
	char	   *principal = e != NULL ? rc_client_copy_string(tickets->client, next_word(&line)) : NULL;

	if (principal == NULL)
		return rc_no_memory(err);
	forget_ticket(tickets, e);
	e->principal = principal;
	next_word(&line);
	e->end = strtoll(next_word(&line), NULL, 10);
	e->since = rc_client_now(tickets->client);
	e->wanted = false;
	e->status = RC_OK;
	return RC_OK;
}

static void
take_missing(rc_tickets *tickets, char *line)
{
	entry	   *e = find(tickets, next_word(&line));

	if (e == NULL)
		return;
	e->wanted = false;
	e->status = status_of_kind(next_word(&line));
	snprintf(e->reason, sizeof(e->reason), "%s", line);
}

static rc_status
take_credential(rc_tickets *tickets, char *hex, rc_error *err)
{
	ssize_t		len = rc_helper_unhex(hex);
	rc_status	status;

	if (len <= 0)
		return rc_error_set(err, RC_HELPER_FAILED, "htable_ticket gave a malformed answer");
	status = tickets->security->library->credential_open(&tickets->client->host, rc_bytes_of(hex, (size_t) len),
														 &tickets->credential, err);
	if (status == RC_OK && !rc_bytes_copy(&tickets->client->host, rc_bytes_of(hex, (size_t) len), &tickets->exported))
		status = rc_no_memory(err);
	return status;
}

static void
take_login(rc_tickets *tickets, char *line)
{
	int64_t		begin = strtoll(next_word(&line), NULL, 10);
	int64_t		skew = begin - (int64_t) time(NULL);

	/* the time of another login than before was the KDC's time just now */
	if (begin != tickets->begin)
		tickets->skew = skew > MAX_SKEW || skew < -MAX_SKEW ? (int) skew : 0;
	tickets->begin = begin;
	tickets->end = strtoll(next_word(&line), NULL, 10);
}

rc_status
rc_tickets_take(rc_tickets *tickets, char *output, rc_error *err)
{
	char	   *save = NULL;
	rc_status	status = RC_OK;

	/* a renewed login leaves none of the old tickets; an answer that fails changes nothing */
	if (strncmp(output, "error ", 6) != 0)
		forget_credential(tickets);
	for (char *line = strtok_r(output, "\n", &save); line != NULL && status == RC_OK;
		 line = strtok_r(NULL, "\n", &save))
	{
		char	   *what = next_word(&line);

		if (strcmp(what, "error") == 0)
		{
			status = status_of_kind(next_word(&line));
			rc_error_set(err, status, "%s", line);
		}
		else if (strcmp(what, "ticket") == 0)
			status = take_ticket(tickets, line, err);
		else if (strcmp(what, "missing") == 0)
			take_missing(tickets, line);
		else if (strcmp(what, "login") == 0)
			take_login(tickets, line);
		else if (strcmp(what, "credential") == 0)
			status = take_credential(tickets, line, err);
	}
	if (status == RC_OK && tickets->credential == NULL)
		status = rc_error_set(err, RC_HELPER_FAILED, "htable_ticket gave no tickets");
	if (status != RC_OK && tickets->credential == NULL)
		forget_credential(tickets);
	return status;
}

/* ----- other clients ----- */

/* Tells them what the program printed; NULL: nothing, and those who wait for it may try. */
static void
publish(rc_tickets *tickets, const char *output)
{
	const rc_host *host = &tickets->client->host;

	if (host->login_publish != NULL && (output != NULL || tickets->claimed))
		host->login_publish(host->ctx, output, &tickets->generation);
	tickets->claimed = false;
}

/* Takes an answer that is new to this client.  RC_SHARED_UNKNOWN: it is to ask. */
static rc_shared
look_at_others(rc_tickets *tickets)
{
	const rc_host *host = &tickets->client->host;
	rc_shared	shared = RC_SHARED_UNKNOWN;
	char	   *text;
	size_t		len;
	rc_error	ignored;

	if (host->login_look != NULL && !tickets->claimed)
	{
		shared = host->login_look(host->ctx, tickets->generation, &text, &tickets->generation);
		tickets->claimed = shared == RC_SHARED_UNKNOWN;
	}
	if (shared != RC_SHARED_KNOWN)
		return shared;
	len = strlen(text);
	rc_tickets_take(tickets, text, &ignored);
	explicit_bzero(text, len);
	host->free(host->ctx, text);
	/* it may be as old as it likes: a server that refuses it is believed */
	for (entry *e = tickets->entries; e != NULL; e = e->next)
		e->since -= FRESH;
	return shared;
}

/* ----- the program ----- */

/* Is a tenth of the login's life left, or less? */
static bool
ends_soon(const rc_tickets *tickets)
{
	return (int64_t) time(NULL) + tickets->skew >= tickets->end - (tickets->end - tickets->begin) / 10;
}

static bool
has_ended(const rc_tickets *tickets, int64_t end)
{
	return (int64_t) time(NULL) + tickets->skew >= end - LAST_SECONDS;
}

/* The program's input: all servers that have been of interest. */
static void
put_input(rc_tickets *tickets, rc_buf *input)
{
	static const char digits[] = "0123456789abcdef";

	if (tickets->exported.len > 0 && !ends_soon(tickets))
	{
		rc_buf_put(input, "credential ", 11);
		for (size_t i = 0; i < tickets->exported.len; i++)
		{
			rc_buf_put_u8(input, (uint8_t) digits[tickets->exported.data[i] >> 4]);
			rc_buf_put_u8(input, (uint8_t) digits[tickets->exported.data[i] & 15]);
		}
		rc_buf_put_u8(input, '\n');
	}
	/* those that have a ticket already have it in the credential: the KDC is not asked again */
	for (entry *e = tickets->entries; e != NULL; e = e->next)
		if (e->wanted || e->principal != NULL)
		{
			rc_buf_put(input, "service ", 8);
			rc_buf_put(input, e->service, strlen(e->service));
			rc_buf_put_u8(input, '\n');
			e->run = tickets->runs;
		}
	rc_buf_put(input, "end\n", 4);
}

/* Starts the program; with `early` its input is to follow. */
static rc_status
start(rc_tickets *tickets, rc_bytes input, bool early, rc_error *err)
{
	const rc_security *security = tickets->security;
	int			patience = tickets->client->config.connect_timeout;
	char		timeout[16];
	char	   *argv[] = {"htable_ticket", (char *) security->keytab, (char *) security->principal, timeout, NULL};
	rc_helper_run run = {
		.program = security->ticket_program,
		.argv = argv,
		.input = input,
		.more_input = early,
		.timeout = (int64_t) patience + GRACE,
		.max_output = MAX_OUTPUT
	};
	rc_status	status;

	snprintf(timeout, sizeof(timeout), "%d", patience);
	status = rc_helper_begin(&tickets->helper, &run, err);
	tickets->asking = status == RC_OK;
	tickets->early = tickets->asking && early;
	tickets->began = rc_client_now(tickets->client);
	return status;
}

/* Asks for all servers that are wanted: the program that has logged in, or a new one. */
static rc_status
begin(rc_tickets *tickets, rc_error *err)
{
	bool		waits = tickets->early && rc_client_now(tickets->client) - tickets->began < MAX_WAITED;
	rc_status	status = RC_OK;
	rc_buf		input;

	tickets->early = false;
	tickets->runs++;
	rc_buf_init(&input, &tickets->client->host);
	put_input(tickets, &input);
	if (input.failed)
		status = rc_no_memory(err);
	else if (!waits || !rc_helper_say(&tickets->helper, rc_bytes_of(input.data, input.len)))
	{
		rc_helper_stop(&tickets->helper);
		status = start(tickets, rc_bytes_of(input.data, input.len), false, err);
	}
	if (input.data != NULL)
		explicit_bzero(input.data, input.cap);
	rc_buf_free(&input);
	if (status != RC_OK)
		publish(tickets, NULL);
	return status;
}

void
rc_tickets_begin(rc_tickets *tickets)
{
	rc_error	ignored;

	if (tickets->credential == NULL && !tickets->asking && look_at_others(tickets) == RC_SHARED_UNKNOWN &&
		start(tickets, rc_bytes_of("login\n", 6), true, &ignored) != RC_OK)
		publish(tickets, NULL);
}

void
rc_tickets_relax(rc_tickets *tickets)
{
	if (!tickets->early)
		return;
	rc_helper_stop(&tickets->helper);
	rc_helper_forget(&tickets->helper);
	tickets->early = tickets->asking = false;
	publish(tickets, NULL);
}

/* Takes the program's answer in when it is there; false: it runs. */
static bool
collect(rc_tickets *tickets)
{
	char	   *output;
	rc_status	status;

	if (!tickets->asking || tickets->early)
		return true;
	status = rc_helper_poll(&tickets->helper, RC_WAIT_TICKET, &output, &tickets->error);
	if (status == RC_AGAIN)
		return false;
	/* before it is taken apart */
	publish(tickets, status == RC_OK && strncmp(output, "error ", 6) != 0 ? output : NULL);
	if (status == RC_OK)
		status = rc_tickets_take(tickets, output, &tickets->error);
	else if (status == RC_RPC_TIMEOUT)
		status = rc_error_set(&tickets->error, RC_NO_KDC, "no answer of the KDC in time");
	tickets->status = status;
	tickets->asking = false;
	rc_helper_forget(&tickets->helper);
	return true;
}

/* ----- for connections ----- */

static bool
is_good(const rc_tickets *tickets, const entry *e)
{
	return tickets->credential != NULL && e->principal != NULL && !has_ended(tickets, e->end);
}

/* The program was asked for this ticket, and there is none. */
static rc_status
explain(const rc_tickets *tickets, const entry *e, rc_error *err)
{
	if (tickets->status != RC_OK)
	{
		*err = tickets->error;
		return tickets->status;
	}
	if (e->status != RC_OK)
		return rc_error_set(err, e->status, "%s", e->reason);
	return rc_error_set(err, RC_NO_TICKET, "the ticket for %s has ended", e->service);
}

/*
 * Looks until there is the ticket, or nothing new.  RC_SHARED_PENDING: another client asks,
 * and there is time.  Half of it is left for a question of this client's.
 */
static rc_shared
await_others(rc_tickets *tickets, const entry *e)
{
	const rc_config *config = &tickets->client->config;
	int64_t		patience = config->connect_timeout < config->rpc_timeout ? config->connect_timeout : config->rpc_timeout;
	int64_t		now = rc_client_now(tickets->client);
	rc_shared	shared;

	do
		shared = look_at_others(tickets);
	while (shared == RC_SHARED_KNOWN && !is_good(tickets, e));
	if (shared == RC_SHARED_PENDING && tickets->patience == 0)
		tickets->patience = now + patience / 2;
	if (shared == RC_SHARED_PENDING && now < tickets->patience)
	{
		rc_client_want(tickets->client, now + SHARED_POLL, RC_WAIT_SHARED);
		return shared;
	}
	tickets->patience = 0;
	return RC_SHARED_UNKNOWN;
}

rc_status
rc_tickets_get(rc_tickets *tickets, const char *service, unsigned *run, rc_ticket *ticket, rc_error *err)
{
	entry	   *e = find_or_make(tickets, service);
	rc_shared	shared = RC_SHARED_UNKNOWN;
	rc_error	ignored;
	rc_status	status;
	bool		done;

	if (e == NULL)
		return rc_no_memory(err);
	done = collect(tickets);
	/* the next one comes while nobody waits for it; a KDC that is away does no harm yet */
	if (done && is_good(tickets, e) && ends_soon(tickets) && look_at_others(tickets) == RC_SHARED_UNKNOWN)
		begin(tickets, &ignored);
	else if (done && !is_good(tickets, e) && (*run == 0 || e->run < *run))
		shared = await_others(tickets, e);
	if (is_good(tickets, e))
	{
		ticket->principal = e->principal;
		ticket->end = e->end;
		ticket->credential = tickets->credential;
		return RC_OK;
	}
	if (shared == RC_SHARED_PENDING)
		return RC_AGAIN;
	if (!done)
	{
		/* of no use to who was not asked for: the next run is */
		if (*run == 0)
			*run = e->run == tickets->runs ? tickets->runs : tickets->runs + 1;
		e->wanted = true;
		return RC_AGAIN;
	}
	if (*run != 0 && e->run >= *run)
	{
		e->wanted = false;
		return explain(tickets, e, err);
	}
	e->wanted = true;
	status = begin(tickets, err);
	if (status != RC_OK)
		return status;
	*run = tickets->runs;
	collect(tickets);			/* says what is waited for */
	return RC_AGAIN;
}

void
rc_tickets_expect(rc_tickets *tickets, const char *service)
{
	entry	   *e = tickets->nentries < MAX_EXPECTED ? find_or_make(tickets, service) : NULL;

	if (e != NULL && e->principal == NULL)
		e->wanted = true;
}

bool
rc_tickets_refused(rc_tickets *tickets, const char *service)
{
	const entry *e = find(tickets, service);
	int64_t		age = e != NULL ? rc_client_now(tickets->client) - e->since : 0;

	if (age < FRESH || tickets->asking)
		return false;
	forget_credential(tickets);
	return true;
}

int
rc_tickets_skew(const rc_tickets *tickets)
{
	return tickets->skew;
}

bool
rc_tickets_await_others(const rc_tickets *tickets)
{
	return tickets->patience != 0;
}

void
rc_tickets_tick(rc_tickets *tickets, int64_t now)
{
	rc_helper_tick(&tickets->helper, now);
}

int64_t
rc_tickets_next_tick(const rc_tickets *tickets)
{
	return rc_helper_next_tick(&tickets->helper);
}

rc_tickets *
rc_tickets_create(rc_client *client, const rc_security *security)
{
	rc_tickets *tickets = rc_client_alloc(client, sizeof(rc_tickets));

	if (tickets == NULL)
		return NULL;
	tickets->client = client;
	tickets->security = security;
	rc_helper_init(&tickets->helper, client, "htable_ticket");
	return tickets;
}

void
rc_tickets_destroy(rc_tickets *tickets)
{
	rc_client  *client;

	if (tickets == NULL)
		return;
	client = tickets->client;
	publish(tickets, NULL);
	rc_helper_free(&tickets->helper);
	forget_credential(tickets);
	while (tickets->entries != NULL)
	{
		entry	   *e = tickets->entries;

		tickets->entries = e->next;
		rc_client_free(client, e->service);
		rc_client_free(client, e);
	}
	rc_client_free(client, tickets);
}
