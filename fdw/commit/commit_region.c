/*
 * commit_region.c
 *		COMMIT writes the rows of one region together, if HBase has its own endpoint
 *		MultiRowMutationEndpoint there: all of them, each under its conditions, or none.
 *
 * Of a call whose answer was lost nobody knows whether it was carried out, and it may
 * still be waiting in a server's queue.  So "not written" is never taken from a look:
 * rows that are all as they are to be are written; else they are sent again, under
 * their conditions.
 */
#include "commit_parts.h"

/* Before rows are looked at whose answer was lost (ms): at first, and at last. */
#define FIRST_PAUSE		10
#define LAST_PAUSE		2000

typedef struct Regions
{
	HtableSender *sender;
	HtableConnection *connection;
	const char *table_name;
	rc_multirow *multirow;
	HtableCommitRow *rows;
	rc_action  *actions;		/* of the rows */
	int			n;
	int			doubtful;		/* rows before this one may have been written by a call without an answer, */
	rc_error	lost;			/* ... which had this error */
	int64		since;			/* ... at that time of the connection's clock */
	int			pause;
} Regions;

/* ---- is the endpoint there? ---- */

static rc_multirow *
open_multirow(HtableConnection *connection, const char *table_name, rc_durability durability)
{
	rc_bytes	table = {(const uint8_t *) table_name, strlen(table_name)};
	rc_multirow *multirow;
	rc_error	err;

	if (rc_multirow_open(htable_session_client(connection), table, durability, &multirow, &err) != RC_OK)
		htable_host_raise(&err, htable_session_server_name(connection), table_name);
	return multirow;
}

static bool
ask(HtableConnection *connection, const char *table_name, rc_bytes key)
{
	rc_multirow *multirow = open_multirow(connection, table_name, RC_DURABILITY_USE_DEFAULT);
	rc_status	status = RC_OK;
	rc_error	err;
	bool		there = false;

	htable_session_set_deadline(connection);
	PG_TRY();
	{
		while ((status = rc_multirow_ask(multirow, key, &there, &err)) == RC_INTERRUPTED)
			CHECK_FOR_INTERRUPTS();
	}
	PG_FINALLY();
	{
		rc_multirow_close(multirow);
	}
	PG_END_TRY();
	/* who may not call the endpoint has none; who gets no answer does not know */
	if (status != RC_OK && (status == RC_OPERATION_TIMEOUT || err.java_class[0] == '\0'))
		htable_host_raise(&err, htable_session_server_name(connection), table_name);
	return there;
}

bool
htable_commit_is_atomic(HtableConnection *connection, const char *table_name, rc_bytes key)
{
	bool		there;

	if (!htable_endpoint_is_known(connection, table_name, HTABLE_ENDPOINT_ROWS, &there))
	{
		there = ask(connection, table_name, key);
		htable_endpoint_learn(connection, table_name, HTABLE_ENDPOINT_ROWS, there);
	}
	return there;
}

/* ---- outcomes ---- */

/* What is known of the rows from this one on while so many of them are on their way. */
static void
mark(Regions *r, int from, int under_way)
{
	int			unknown = Max(from + under_way, r->doubtful);

	for (int i = from; i < r->n; i++)
		r->rows[i].outcome = i < unknown ? HTABLE_ROW_UNKNOWN : HTABLE_ROW_SENT;
}

static void
mark_written(Regions *r, int from, int n)
{
	for (int i = from; i < from + n; i++)
	{
		r->rows[i].outcome = HTABLE_ROW_WRITTEN;
		if (r->actions[i].nmutations > 0)
			htable_sender_wrote(r->sender, &r->actions[i]);
	}
}

/* Are all of these rows as they are to be? */
static bool
are_written(Regions *r, int from, int n)
{
	bool		all = true;

	mark(r, from, n);
	htable_commit_find_written(r->connection, r->table_name, r->rows + from, n, true);
	for (int i = from; i < from + n; i++)
		all = all && r->rows[i].outcome == HTABLE_ROW_WRITTEN;
	mark(r, from, n);
	return all;
}

static void
raise_failure(const Regions *r, const rc_error *err)
{
	htable_host_raise(err, htable_session_server_name(r->connection), r->table_name);
}

/* ---- sending ---- */

static void
make_actions(Regions *r, int from, int n)
{
	for (int i = from; i < from + n; i++)
		r->actions[i] = htable_commit_action(&r->rows[i]);
}

/* One call for rows from this one on, if there are so many in its region. */
static rc_outcome
call(Regions *r, int from, int least, int *n, rc_error *err)
{
	int64		begun = htable_session_now(r->connection);
	size_t		taken;
	rc_outcome	outcome;
	rc_status	status;

	htable_session_set_deadline(r->connection);
	while ((status = rc_multirow_write(r->multirow, r->actions + from, r->n - from, least, &taken, &outcome,
									   err)) == RC_INTERRUPTED)
	{
		mark(r, from, (int) taken);
		htable_sender_heed_interrupts(r->connection, begun);
	}
	mark(r, from, 0);
	if (status != RC_OK)
	{
		htable_sender_refuse(r->table_name, err);
		raise_failure(r, err);
	}
	*n = (int) taken;
	return outcome;
}

/*
 * A condition did not hold, so nothing was written.  Errors: that of the row whose it was.
 * Else it was the wrong one, and is made anew.
 */
static void
recheck_rows(Regions *r, int from, int n, int tries)
{
	HtableCommitRow *rows = r->rows + from;

	for (int i = 0; i < n; i++)
		rows[i].outcome = HTABLE_ROW_REFUSED;
	htable_commit_recheck(r->connection, r->table_name, rows, n, tries + 1 == HTABLE_COMMIT_TRIES);
	if (tries >= HTABLE_COMMIT_TRIES)
		htable_commit_conflict(r->table_name, &rows[0]);
	mark(r, from, 0);
	make_actions(r, from, n);
}

/* The answer was lost.  True: the rows are written; false: they are to be sent again. */
static bool
settle(Regions *r, int from, int n, const rc_error *why)
{
	int64		now = htable_session_now(r->connection);

	if (r->doubtful <= from)
	{
		r->since = now;
		r->pause = FIRST_PAUSE;
	}
	r->doubtful = Max(r->doubtful, from + n);
	r->lost = *why;
	mark(r, from, 0);
	if (why->status == RC_CONDITION_IGNORED)
		raise_failure(r, why);
	htable_host_pause(htable_session_host(r->connection), now + r->pause);
	r->pause = Min(r->pause * 2, LAST_PAUSE);
	if (are_written(r, from, n))
		return true;
	for (int i = from; i < from + n; i++)
	{
		if (r->rows[i].overtaken)
			raise_failure(r, why);
	}
	make_actions(r, from, n);
	if (htable_session_now(r->connection) > r->since + htable_session_options(r->connection)->operation_timeout)
		raise_failure(r, why);
	htable_sender_heed_interrupts(r->connection, r->since);
	return false;
}

/*
 * Writes the rows of one region from this one on; how many they are.  0: the endpoint is
 * gone.  A row alone is atomic as it is: the sender takes those of all regions at a time.
 * It also takes the rows of a server whose endpoint would ignore their conditions.
 * Inside its caller's PG_TRY gcc would take its variables for clobbered.
 */
static pg_noinline int
write_region(Regions *r, int from)
{
	for (int tries = 1;; tries++)
	{
		rc_error	err;
		int			n;
		bool		doubtful = from < r->doubtful;
		rc_outcome	outcome = call(r, from, doubtful ? 1 : 2, &n, &err);

		if (outcome == RC_NOT_SENT || (outcome == RC_FAILED && err.status == RC_TOO_OLD && !doubtful))
			return n;
		if (outcome == RC_APPLIED || (outcome == RC_UNKNOWN && settle(r, from, n, &err)) ||
			(outcome == RC_REFUSED && doubtful && are_written(r, from, n)))
		{
			mark_written(r, from, n);
			return n;
		}
		if (outcome == RC_REFUSED && doubtful)
			raise_failure(r, &r->lost);
		if (outcome == RC_REFUSED)
			recheck_rows(r, from, n, tries);
		if (outcome == RC_FAILED && (doubtful || err.status != RC_NO_SUCH_SERVICE))
			raise_failure(r, &err);
		if (outcome == RC_FAILED)
			return 0;
	}
}

void
htable_commit_regions(HtableSender *sender, const char *table_name, rc_durability durability, HtableCommitRow *rows, int n)
{
	HtableConnection *connection = htable_sender_connection(sender);
	Regions		r = {sender, connection, table_name,.rows = rows,.n = n};
	int			done = 0;

	r.actions = palloc_extended(sizeof(rc_action) * n, MCXT_ALLOC_HUGE);
	make_actions(&r, 0, n);
	r.multirow = open_multirow(connection, table_name, durability);
	PG_TRY();
	{
		int			some = 1;

		for (; done < n && some > 0; done += some)
			some = write_region(&r, done);
	}
	PG_FINALLY();
	{
		rc_multirow_close(r.multirow);
	}
	PG_END_TRY();
	if (done < n)
		htable_endpoint_forget(connection, table_name, HTABLE_ENDPOINT_ROWS);
}
