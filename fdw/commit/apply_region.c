/*
 * apply_region.c
 *		Writes the rows of one region atomically, if HBase's coprocessor endpoint MultiRowMutationEndpoint
 *		is loaded there: all of them, each under its condition, or none.
 */
#include "commit_parts.h"

#include "utils/memutils.h"

/* ---- is the endpoint there? ---- */

static rc_multirow *
open_multirow(HtableConnection *connection, const char *table_name, rc_durability durability)
{
	rc_bytes	table = htable_text_bytes(table_name);
	rc_multirow *multirow;
	rc_error	err;

	if (rc_multirow_open(htable_session_client(connection), table, durability, &multirow, &err) != RC_OK)
		htable_raise(connection, table_name, &err);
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
		htable_raise(connection, table_name, &err);
	return there;
}

bool
htable_apply_has_endpoint(const HtableApply *apply, rc_bytes key)
{
	bool		there;

	if (!htable_endpoint_is_known(apply->connection, apply->table_name, HTABLE_ENDPOINT_ROWS, &there))
	{
		there = ask(apply->connection, apply->table_name, key);
		htable_endpoint_learn(apply->connection, apply->table_name, HTABLE_ENDPOINT_ROWS, there);
	}
	return there;
}

/* ---- sending ---- */

static HtableRowChange *
next_row(const HtableApply *apply, size_t offset)
{
	return list_nth(apply->rows, apply->next_in_region + (int) offset);
}

static void
replace_outcomes(const HtableApply *apply, size_t n, HtableRowOutcome old, HtableRowOutcome new)
{
	for (size_t i = 0; i < n; i++)
	{
		if (next_row(apply, i)->outcome == old)
			next_row(apply, i)->outcome = new;
	}
}

/* Sends one RPC for the next rows, if at least `least` of them are in one region.  *n is their number. */
static rc_outcome
call(HtableApply *apply, rc_multirow *multirow, const rc_action *actions, int least, size_t *n, rc_error *err)
{
	int64		begun = htable_session_now(apply->connection);
	int			from = apply->next_in_region;
	rc_outcome	outcome;
	rc_status	status;

	htable_refuse_if_read_only("a write to HBase");
	htable_session_set_deadline(apply->connection);
	while ((status = rc_multirow_write(multirow, actions + from, list_length(apply->rows) - from, least, n, &outcome,
									   err)) == RC_INTERRUPTED)
	{
		/* A cancel leaves the rows in flight unknown. */
		replace_outcomes(apply, *n, HTABLE_ROW_SENT, HTABLE_ROW_UNKNOWN);
		htable_sender_heed_interrupts(apply->connection, begun);
		replace_outcomes(apply, *n, HTABLE_ROW_UNKNOWN, HTABLE_ROW_SENT);
		htable_sender_open_gate(apply->sender);
	}
	if (status != RC_OK)
	{
		htable_sender_refuse(apply->table_name, err);
		htable_raise(apply->connection, apply->table_name, err);
	}
	return outcome;
}

/*
 * Sends the rows of the next region, and returns false if they are rejected or get no response.  A single row is
 * atomic anyway, so it is left to the sender, which takes those of all regions at a time.
 */
static bool
write_region(HtableApply *apply, rc_multirow *multirow, const rc_action *actions)
{
	bool		may_be_written = next_row(apply, 0)->outcome == HTABLE_ROW_SENT_AGAIN;
	rc_error	err;
	size_t		n;
	rc_outcome	outcome = call(apply, multirow, actions, may_be_written ? 1 : 2, &n, &err);
	bool		may_fall_back = outcome == RC_FAILED && !may_be_written;

	if (outcome == RC_NOT_SENT || (may_fall_back && err.status == RC_TOO_OLD))
	{
		apply->next_in_region += n;
		return true;
	}
	if (may_fall_back && err.status == RC_NO_SUCH_SERVICE)
	{
		htable_endpoint_forget(apply->connection, apply->table_name, HTABLE_ENDPOINT_ROWS);
		apply->next_in_region = list_length(apply->rows);
		return true;
	}
	for (size_t i = 0; i < n && outcome != RC_FAILED; i++)
		htable_row_set_outcome(next_row(apply, i), outcome);
	if (outcome == RC_FAILED || (outcome == RC_UNKNOWN && err.status == RC_CONDITION_IGNORED))
		htable_raise(apply->connection, apply->table_name, &err);
	if (outcome == RC_UNKNOWN)
		apply->lost = err;
	return outcome == RC_APPLIED;
}

/* Inside its caller's PG_TRY gcc would take its variables for clobbered. */
static pg_noinline void
write_regions(HtableApply *apply, rc_multirow *multirow)
{
	int			n = list_length(apply->rows);
	rc_action  *actions = palloc(sizeof(rc_action) * n);

	for (int i = apply->next_in_region; i < n; i++)
	{
		actions[i] = htable_apply_action(apply, list_nth(apply->rows, i));
		if (apply->phoenix->definition != NULL)
			htable_index_writes_note(apply->phoenix, actions[i].row);
	}
	while (apply->next_in_region < n)
	{
		if (next_row(apply, 0)->outcome == HTABLE_ROW_WRITTEN)
			htable_sender_wrote(apply->sender, &actions[apply->next_in_region++]);
		else if (!write_region(apply, multirow, actions))
			break;
	}
}

bool
htable_apply_regions(HtableApply *apply)
{
	MemoryContext caller;
	rc_multirow *multirow;

	if (apply->next_in_region == list_length(apply->rows))
		return true;
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw actions", ALLOCSET_DEFAULT_SIZES));
	multirow = open_multirow(apply->connection, apply->table_name, apply->durability);
	rc_multirow_set_gate(multirow, htable_sender_gate(apply->sender));
	PG_TRY();
	{
		write_regions(apply, multirow);
	}
	PG_FINALLY();
	{
		rc_multirow_close(multirow);
	}
	PG_END_TRY();
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return apply->next_in_region == list_length(apply->rows);
}
