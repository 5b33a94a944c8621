/*
 * redo_send.c
 *		Sends the stored actions of a committed transaction, for its own session and for a replay.
 *
 * This code runs after the commit record, where an error is a PANIC.  So it uses only regionclient and memory that was
 * allocated before.  There CHECK_FOR_INTERRUPTS does nothing, and a pending interrupt only ends a stalled wait.
 * The COMMIT's HtableSender has made each table's entry in the cache of endpoints, so using that allocates nothing.
 */
#include "redo.h"

#include "miscadmin.h"
#include "port/pg_crc32c.h"

/* First and longest pause before actions whose response was lost are sent again. */
#define MIN_PAUSE_MS	10
#define MAX_PAUSE_MS	500

/* How long HBase may be silent while a cancel or shutdown is pending. */
#define PATIENCE_MS		1000

static void
close_writer(void *sender)
{
	rc_writer_close(((HtableRedoSender *) sender)->writer, true);
}

uint32
htable_journal_cluster_checksum(const HtableConnection *connection)
{
	const HtableServerOptions *options = htable_session_options(connection);
	const char *cluster = options->quorum != NULL ? options->quorum : options->bootstrap;
	pg_crc32c	sum;

	INIT_CRC32C(sum);
	COMP_CRC32C(sum, cluster, strlen(cluster));
	if (options->znode_parent != NULL)
		COMP_CRC32C(sum, options->znode_parent, strlen(options->znode_parent));
	FIN_CRC32C(sum);
	return sum;
}

HtableRedoSender *
htable_redo_sender(const HtableRedoHead *head, HtableRedoRest *rest)
{
	HtableRedoSender *sender = palloc0_object(HtableRedoSender);

	sender->space = (rc_redo_space) {
		palloc_array(rc_mutation, head->max_cells), palloc_array(rc_cell, head->max_cells), head->max_cells
	};
	sender->rest = rest;
	htable_at_reset(CurrentMemoryContext, close_writer, sender);
	return sender;
}

static rc_outcome
fail(HtableRedoSender *sender, rc_status status, const char *message)
{
	sender->error = (rc_error) {.status = status};
	strlcpy(sender->error.message, message, sizeof(sender->error.message));
	return RC_FAILED;
}

/* Handles an interrupted wait.  Returns false if it must end. */
static bool
keeps_waiting(HtableRedoSender *sender, HtableConnection *connection)
{
	CHECK_FOR_INTERRUPTS();
	htable_redo_worker_poll();
	return !(QueryCancelPending || ProcDiePending) || htable_session_now(connection) - sender->heard_at < PATIENCE_MS;
}

/* Handles the status of a call of the writer.  *applied is the number of actions that were applied before it. */
static bool
must_repeat_call(HtableRedoSender *sender, HtableConnection *connection, rc_status status, uint64 *applied)
{
	rc_writer_stats stats;

	if (status != RC_INTERRUPTED)
		return false;
	rc_writer_get_stats(sender->writer, &stats);
	if (stats.applied > *applied)
		sender->heard_at = htable_session_now(connection);
	*applied = stats.applied;
	if (keeps_waiting(sender, connection))
		return true;
	(void) fail(sender, status, "the wait for HBase was canceled");
	return false;
}

/* Can HBase give this error for some rows of a table, while it writes others? */
static bool
is_refusal(const rc_error *error)
{
	return error->status == RC_SERVER_FINAL || error->status == RC_SERVER_IO || error->status == RC_FAMILY_MISSING ||
		error->status == RC_ACCESS_DENIED || error->status == RC_QUOTA || error->status == RC_LOG_NEEDED ||
		error->status == RC_REQUEST_TOO_LARGE;
}

/* Takes the results of the actions that were not applied, and returns the worst outcome so far. */
static rc_outcome
take_results(HtableRedoSender *sender, rc_bytes table, rc_outcome worst)
{
	const rc_result *result;

	while (worst != RC_FAILED && (result = rc_writer_next(sender->writer)) != NULL)
	{
		if (result->error != NULL)
			sender->error = *result->error;
		if (sender->skips_refused && result->error != NULL && is_refusal(result->error))
			sender->rest->nrefused += htable_redo_rest_add(sender->rest, table, result->row);
		else if (result->outcome == RC_FAILED)
			worst = RC_FAILED;
		else
			worst = RC_UNKNOWN;
	}
	return worst;
}

/* Opens sender->writer, gives it the item's actions, and returns the worst outcome so far. */
static rc_outcome
add_actions(HtableRedoSender *sender, HtableConnection *connection, const rc_journal_item *item,
			rc_endpoint_state endpoint)
{
	rc_writer_config config = {.durability = item->durability,.endpoint = endpoint};
	bool		joins = !sender->skips_refused && !rc_bytes_equal(item->key, item->last_key) &&
		endpoint != RC_ENDPOINT_ABSENT;
	rc_outcome	worst = RC_APPLIED;
	uint64		applied = 0;
	rc_status	status;

	htable_session_set_deadline(connection);
	if (rc_writer_open(htable_session_client(connection), item->table, &config, &sender->writer,
					   &sender->error) != RC_OK)
		return RC_FAILED;
	for (rc_bytes rest = item->change; rest.len > 0;)
	{
		rc_action	action;

		if (!rc_redo_next_action(&rest, &sender->space, &action))
			return fail(sender, RC_INVALID, "a stored mutation is damaged");
		if (sender->is_replay && !htable_redo_keys_include(sender->rest->keys, item->table, action.row))
			continue;
		action.isolated = sender->isolates;
		action.may_part = sender->may_part;
		action.joining = joins ? RC_JOIN_ATOMICALLY : RC_JOIN_NEVER;
		do
			status = rc_writer_add(sender->writer, &action, &sender->error);
		while (must_repeat_call(sender, connection, status, &applied));
		if ((worst = take_results(sender, item->table, worst)) == RC_FAILED || status != RC_OK)
			return RC_FAILED;
	}
	return worst;
}

static rc_outcome
await_outcomes(HtableRedoSender *sender, HtableConnection *connection, const rc_journal_item *item, rc_outcome worst)
{
	uint64		applied = 0;
	rc_status	status;

	do
		status = rc_writer_flush(sender->writer, &sender->error);
	while (must_repeat_call(sender, connection, status, &applied));
	if (status != RC_OK)
		return RC_FAILED;
	return take_results(sender, item->table, worst);
}

rc_writer *
htable_redo_queue(HtableRedoSender *sender, HtableConnection *connection, const char *table_name,
				  const rc_journal_item *item)
{
	rc_writer  *writer = NULL;

	sender->queued_at = sender->heard_at = htable_session_now(connection);
	if (add_actions(sender, connection, item, htable_cached_rows_endpoint(connection, table_name)) == RC_APPLIED)
		writer = sender->writer;
	else
		rc_writer_close(sender->writer, true);
	sender->writer = NULL;
	return writer;
}

int
htable_redo_await_any(HtableRedoSender *sender, HtableConnection *connection, rc_writer *const *writers, int n)
{
	size_t		done;

	while (rc_writer_flush_any(writers, n, &done, &sender->error) != RC_OK)
	{
		if (!keeps_waiting(sender, connection))
			return 0;
	}
	sender->heard_at = htable_session_now(connection);
	return (int) done;
}

/* An item above this size is sent in plain batches after so many lost responses. */
#define MIN_OVERSIZED_BYTES		(1024 * 1024)
#define MAX_LOST_JOINT_CALLS	3

/* Sends an item, and again while responses are lost.  Returns false if that fails. */
static bool
send_until_answered(HtableRedoSender *sender, HtableConnection *connection, const char *table_name,
					const rc_journal_item *item)
{
	int64		began = htable_session_now(connection);
	rc_endpoint_state endpoint = htable_cached_rows_endpoint(connection, table_name);

	/* Items that were sent together share their time limit.  A lost connection does not add up their pauses. */
	int64		spent_before = sender->writer != NULL ? began - sender->queued_at : 0;

	if (sender->writer == NULL)
		sender->heard_at = began;
	for (int losses = 1;; losses++)
	{
		rc_outcome	outcome = RC_APPLIED;
		int64		spent;
		int64		time_limit;

		if (sender->writer == NULL)
			outcome = add_actions(sender, connection, item, endpoint);
		if (outcome != RC_FAILED)
			outcome = await_outcomes(sender, connection, item, outcome);
		spent = htable_session_now(connection) - began;
		if (sender->writer != NULL && endpoint != rc_writer_endpoint(sender->writer) &&
			(endpoint = rc_writer_endpoint(sender->writer)) != RC_ENDPOINT_UNKNOWN)
			htable_endpoint_learn(connection, table_name, HTABLE_ENDPOINT_ROWS, endpoint == RC_ENDPOINT_PRESENT);
		rc_writer_close(sender->writer, outcome == RC_FAILED);
		sender->writer = NULL;
		if (outcome != RC_UNKNOWN)
			return outcome == RC_APPLIED;
		if (QueryCancelPending || ProcDiePending)
			time_limit = PATIENCE_MS;
		else
			time_limit = htable_session_options(connection)->operation_timeout;
		if (spent_before + spent > time_limit)
			return false;
		/* A server may reset the connection of an oversized request before its answer can be read. */
		if (item->change.len > MIN_OVERSIZED_BYTES && losses == MAX_LOST_JOINT_CALLS)
			endpoint = RC_ENDPOINT_ABSENT;
		if (losses > 1 || spent_before < MIN_PAUSE_MS)
			htable_host_pause(htable_session_host(connection), began + spent + Min(MIN_PAUSE_MS + spent, MAX_PAUSE_MS));
	}
}

bool
htable_redo_postpone(HtableRedoSender *sender, const rc_journal_item *item)
{
	bool		has_rows = false;
	rc_action	action;

	for (rc_bytes rest = item->change; rc_redo_next_action(&rest, &sender->space, &action);)
		has_rows |= htable_redo_rest_add(sender->rest, item->table, action.row);
	return has_rows;
}

HtableRedoOutcome
htable_redo_send(HtableRedoSender *sender, HtableConnection *connection, const char *table_name,
				 const rc_journal_item *item)
{
	int64		unwritten = sender->rest->nrows;
	bool		is_answered = send_until_answered(sender, connection, table_name, item);

	sender->skips_refused = !is_answered && is_refusal(&sender->error);
	/* These three errors fail only their rows.  For isolated rows, region servers would log a stack trace each. */
	sender->isolates = sender->skips_refused && sender->error.status != RC_FAMILY_MISSING &&
		sender->error.status != RC_REQUEST_TOO_LARGE &&
		strstr(sender->error.java_class, "FailedSanityCheckException") == NULL;
	if (sender->skips_refused)
		is_answered = send_until_answered(sender, connection, table_name, item);
	sender->skips_refused = sender->isolates = false;
	if (is_answered)
		return sender->rest->nrows == unwritten ? HTABLE_REDO_SENT : HTABLE_REDO_REFUSED;
	(void) htable_redo_postpone(sender, item);
	return HTABLE_REDO_STOPPED;
}
