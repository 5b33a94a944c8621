/*
 * sender.c
 *		Sends what INSERT, UPDATE and DELETE write: feeds a writer of regionclient,
 *		takes the results, and makes of them what the statement ends with.
 *
 * An ERROR waits until everything that was sent has its outcome, so that it can
 * say what stays written: ROLLBACK does not undo it.  A statement that fails
 * elsewhere ends in the reset of its memory context, where nothing may wait or
 * raise; there the counts are those known so far.
 *
 * apply.c makes most mutations, and this file sends them.  One sender serves
 * all relations of a statement that write to one HBase table by one connection
 * with one durability, so actions on a row take effect in their order.
 */
#include "sender.h"
#include "fdw/xact/replay/replay.h"

#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

/* Size of an HBase KeyValue and its length, without its row key, family, qualifier and value; as in rc_cell_size. */
#define KEYVALUE_OVERHEAD_BYTES	24

#define MAX_NUMBER		(UINT64CONST(1) << 48)

/*
 * A delete marker has the timestamp of what it deletes, and hides what is put
 * at the same one.  When that has just been written, its millisecond must be
 * over before anything follows.  Clocks may differ by so many ms.
 */
#define SETTLE_MS		2
#define FRESH_MS		10000

/* So long (ms) a COMMIT that is cancelled waits for the next answer, and 1 ms more for each row, up to a limit. */
#define PATIENCE_MS		1000
#define MORE_PATIENCE_MS	4000

struct HtableSender
{
	dlist_node	node;			/* in `senders`, while it has a writer */
	MemoryContext owner;
	HtableConnection *connection;
	rc_writer  *writer;			/* NULL: ended */
	rc_durability durability;
	char	   *table_name;
	void	   *observed;		/* This is the observer's state; NULL means that there is no observer. */
	struct HtableApply *engine;
	List	   *listeners;
	uint64		groups;			/* the last number given */
	int64		heard_at;		/* the last result, by the host's clock */
	rc_endpoint_state endpoint; /* What the session knows. */
	int64		settled_at;		/* when all markers are older than what follows, by the host's clock */
	uint64		retracted;		/* rows that were refused, and then sent again */
	bool		flushes_wal;
	bool		ahead_of_wal;	/* An action is newer than the last flush of PostgreSQL's WAL. */
	HtableIndexWrites phoenix;
	rc_write_gate gate;
	bool		has_lost;		/* An action without a response may yet be applied. */
	bool		is_held;		/* The gate has held an RPC back. */

	/* the first thing that makes the statement fail */
	bool		failed;
	rc_error	error;			/* HBase's; status RC_OK: refused */
	const HtableListener *refused;
	uint64		refused_number;
	rc_bytes	refused_row;
	bool		not_taken;		/* it is about an action that the writer did not take */
	bool		reported;		/* an ERROR has told what stays written */
};

const HtableWriteObserver *htable_write_observer = NULL;

static dlist_head senders = DLIST_STATIC_INIT(senders);

/* ---- owners ---- */

/* What stays written of a statement that fails.  Memory is not asked for. */
static void
warn_of_leftovers(const HtableSender *sender)
{
	rc_writer_stats stats;
	char		message[HTABLE_LOG_LINE];
	char		detail[HTABLE_LOG_LINE];

	rc_writer_get_stats(sender->writer, &stats);
	if (sender->reported || stats.applied + stats.unknown + stats.in_flight == 0)
		return;
	snprintf(message, sizeof(message), "the failed statement has written to HBase table \"%s\"", sender->table_name);
	snprintf(detail, sizeof(detail), "Rows written: %llu, unknown: %llu. They are not rolled back.",
			 (unsigned long long) stats.applied, (unsigned long long) (stats.unknown + stats.in_flight));
	/* When the session ends, no ERROR tells the client or the log that the outcome is unknown. */
	htable_host_log(WARNING, proc_exit_inprogress ? ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN : 0, message, detail);
}

/* Ends the sender without waiting; raises nothing. */
static void
release(HtableSender *sender, bool cancelled)
{
	rc_writer_stats stats;

	dlist_delete(&sender->node);
	rc_writer_get_stats(sender->writer, &stats);
	if (stats.applied + stats.unknown + stats.in_flight > 0)
	{
		htable_session_has_written();
		if (cancelled)
			htable_sizes_forget(sender->connection, sender->table_name);
		else
			htable_session_leaves_rows();
	}
	rc_writer_close(sender->writer, cancelled);
	sender->writer = NULL;
}

/* Reset of the query's memory: after htable_sender_end there is nothing left to do. */
static void
release_failed(void *arg)
{
	HtableSender *sender = arg;

	if (sender->writer == NULL)
		return;
	/* PostgreSQL resets some contexts without holding interrupts. */
	HOLD_INTERRUPTS();
	warn_of_leftovers(sender);
	release(sender, true);
	RESUME_INTERRUPTS();
}

static HtableSender *
find_sender(MemoryContext owner, HtableConnection *connection, const char *table_name, rc_durability durability)
{
	dlist_iter	iter;

	dlist_foreach(iter, &senders)
	{
		HtableSender *sender = dlist_container(HtableSender, node, iter.cur);

		if (sender->owner == owner && sender->connection == connection &&
			sender->durability == durability &&
			strcmp(sender->table_name, table_name) == 0)
			return sender;
	}
	return NULL;
}

/* The writer's hook.  Opening the gate may wait and raise, so that follows once the writer has returned. */
static bool
may_send(void *ctx)
{
	HtableSender *sender = ctx;

	sender->is_held = sender->ahead_of_wal || htable_index_writes_expired(&sender->phoenix);
	if (sender->is_held)
		SetLatch(MyLatch);
	return !sender->is_held;
}

static void
open_gate(HtableSender *sender)
{
	if (likely(!sender->is_held))
		return;
	if (sender->ahead_of_wal)
		htable_wal_flush();
	if (htable_index_writes_expired(&sender->phoenix))
		htable_index_writes_renew(&sender->phoenix);
	sender->ahead_of_wal = sender->is_held = false;
}

bool
htable_sender_may_join(const HtableSender *sender)
{
	return rc_writer_endpoint(sender->writer) != RC_ENDPOINT_ABSENT;
}

/* Lets the session remember what the writer has found out about the endpoint. */
static void
share_endpoint_state(HtableSender *sender)
{
	if (sender->endpoint == rc_writer_endpoint(sender->writer))
		return;
	sender->endpoint = rc_writer_endpoint(sender->writer);
	htable_endpoint_learn(sender->connection, sender->table_name, HTABLE_ENDPOINT_ROWS,
						  sender->endpoint == RC_ENDPOINT_PRESENT);
}

void
htable_sender_find_endpoint(HtableSender *sender, rc_bytes near)
{
	if (rc_writer_endpoint(sender->writer) != RC_ENDPOINT_UNKNOWN)
		return;
	rc_writer_set_endpoint(sender->writer, htable_probe_rows_endpoint(sender->connection, sender->table_name, near));
	share_endpoint_state(sender);
}

HtableIndexWrites *
htable_sender_phoenix(HtableSender *sender)
{
	return &sender->phoenix;
}

HtableSender *
htable_sender_begin(MemoryContext owner, Oid serverid, Oid userid, const char *table_name, rc_durability durability, bool flushes_wal)
{
	MemoryContext caller = MemoryContextSwitchTo(owner);
	HtableConnection *connection = htable_session_hold(htable_session_acquire(serverid, userid));
	HtableSender *sender = find_sender(owner, connection, table_name, durability);

	if (sender == NULL)
	{
		rc_writer_config config = {.durability = durability,.all_results = htable_write_observer != NULL};
		rc_error	err;

		sender = palloc(sizeof(HtableSender));
		*sender = (HtableSender) {.owner = owner,.connection = connection,.durability = durability,.table_name = pstrdup(table_name)};
		sender->flushes_wal = flushes_wal;
		sender->phoenix = (HtableIndexWrites) {owner, connection, sender->table_name};
		sender->gate = (rc_write_gate) {may_send, sender, &sender->phoenix.attributes};
		config.gate = &sender->gate;
		config.endpoint = sender->endpoint = htable_cached_rows_endpoint(connection, table_name);
		htable_at_reset(owner, release_failed, sender);
		if (rc_writer_open(htable_session_client(connection), htable_text_bytes(sender->table_name), &config, &sender->writer, &err) != RC_OK)
			htable_raise(connection, table_name, &err);
		dlist_push_head(&senders, &sender->node);
		if (htable_write_observer != NULL)
			sender->observed = htable_write_observer->begin(sender->table_name, false);
	}
	MemoryContextSwitchTo(caller);
	return sender;
}

struct HtableApply **
htable_sender_engine(HtableSender *sender)
{
	return &sender->engine;
}

void
htable_sender_retract(HtableSender *sender, uint64 rows)
{
	sender->retracted += rows;
}

void
htable_sender_told(HtableSender *sender)
{
	sender->reported = true;
}

HtableConnection *
htable_sender_connection(const HtableSender *sender)
{
	return sender->connection;
}

void
htable_sender_get_stats(const HtableSender *sender, rc_writer_stats *stats)
{
	Assert(sender->writer != NULL);
	rc_writer_get_stats(sender->writer, stats);
}

/* ---- results ---- */

static void
fail(HtableSender *sender, const rc_error *err)
{
	if (!sender->failed)
		sender->error = *err;
	sender->failed = true;
}

static void
take_refusal(HtableSender *sender, const HtableListener *listener, const rc_result *result)
{
	uint64		number = result->tag & (MAX_NUMBER - 1);
	uint8_t    *copy;

	if (listener->refused != NULL && listener->refused(listener->ctx, number, result))
		return;
	if (sender->failed)
		return;
	sender->failed = true;
	sender->error.status = RC_OK;
	sender->refused = listener;
	sender->refused_number = number;
	copy = MemoryContextAlloc(sender->owner, Max(result->row.len, 1));
	memcpy(copy, result->row.data, result->row.len);
	sender->refused_row = (rc_bytes) {copy, result->row.len};
}

/* Takes the results that are there. */
static void
take_results(HtableSender *sender)
{
	const rc_result *result;

	while ((result = rc_writer_next(sender->writer)) != NULL)
	{
		const HtableListener *listener = list_nth(sender->listeners, (int) (result->tag / MAX_NUMBER));

		sender->heard_at = htable_session_now(sender->connection);
		if (sender->observed != NULL && (result->outcome == RC_APPLIED || result->outcome == RC_UNKNOWN))
			htable_write_observer->wrote(sender->observed, result->row, result->outcome == RC_APPLIED);
		switch (result->outcome)
		{
			case RC_APPLIED:
				if (listener->applied != NULL && result->was_wanted)
					listener->applied(listener->ctx, result->tag & (MAX_NUMBER - 1), result);
				break;
			case RC_REFUSED:
				take_refusal(sender, listener, result);
				break;
			case RC_UNKNOWN:
				sender->has_lost = true;
				if (listener->lost == NULL || !listener->lost(listener->ctx, result->tag & (MAX_NUMBER - 1), result))
					fail(sender, result->error);
				break;
			case RC_FAILED:
				if (result->too_old && listener->has_older_form)
					take_refusal(sender, listener, result);
				else if (result->error->status != RC_ACCESS_DENIED || listener->denied == NULL ||
						 !listener->denied(listener->ctx, result->tag & (MAX_NUMBER - 1)))
					fail(sender, result->error);
				break;
			case RC_NOT_SENT:
				break;
		}
	}
}

void
htable_sender_heed_interrupts(int64 heard_at)
{
	htable_host_heed_interrupts(heard_at + PATIENCE_MS);
}

static void
heed_interrupts(const HtableSender *sender, int64 began)
{
	rc_writer_stats stats;

	rc_writer_get_stats(sender->writer, &stats);
	htable_sender_heed_interrupts(Max(sender->heard_at, began) + (int64) Min(stats.added, MORE_PATIENCE_MS));
}

/* Waits for the outcomes of all actions. */
static void
await_all(HtableSender *sender)
{
	int64		began = htable_session_now(sender->connection);
	rc_error	err;
	rc_status	status;

	htable_session_set_deadline(sender->connection);
	while ((status = rc_writer_flush(sender->writer, &err)) == RC_INTERRUPTED)
	{
		take_results(sender);
		heed_interrupts(sender, began);
		open_gate(sender);
	}
	take_results(sender);
	if (status != RC_OK)
		fail(sender, &err);
	share_endpoint_state(sender);
	if (sender->phoenix.unconfirmed != NIL)
		htable_index_writes_catch_up(&sender->phoenix, sender->has_lost);
}

/* An action's outcome is not known: what is known of all. */
static void
raise_unknown(HtableSender *sender, const rc_writer_stats *stats)
{
	sender->reported = true;
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("it is not known whether all rows were written to HBase table \"%s\"",
					sender->table_name),
			 errdetail("Rows acknowledged: %llu, unknown: %llu, not written: %llu.%s%s%s%s",
					   (unsigned long long) stats->applied,
					   (unsigned long long) (stats->unknown + stats->in_flight),
					   (unsigned long long) (stats->refused + stats->failed + stats->not_sent +
											 stats->waiting - sender->retracted),
					   sender->error.status != RC_OK ? " " : "",
					   sender->error.server,
					   sender->error.server[0] != '\0' ? ": " : "",
					   sender->error.status != RC_OK ? htable_host_text(sender->error.message) : ""),
			 errhint("Read the rows to find out which were written. Written rows are not rolled back.")));
}

/* Nothing further is sent; what was sent gets its outcome.  40003 if there is one that is not known. */
void
htable_sender_halt(HtableSender *sender)
{
	rc_writer_stats stats;

	rc_writer_halt(sender->writer);
	sender->is_held = false;
	await_all(sender);
	rc_writer_get_stats(sender->writer, &stats);
	if (stats.unknown + stats.in_flight > 0)
		raise_unknown(sender, &stats);
}

static void
refuse_action(const char *table_name, const rc_error *err, const char *row)
{
	if (err->status == RC_TOO_LARGE || err->status == RC_INVALID)
		ereport(ERROR,
				(errcode(err->status == RC_TOO_LARGE ? ERRCODE_PROGRAM_LIMIT_EXCEEDED
						 : ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("HBase table \"%s\" cannot store the row", htable_host_text(table_name)),
				 errdetail_internal("%s%s%s", htable_host_text(err->message), row != NULL ? "\n" : "", row != NULL ? row : "")));
}

void
htable_sender_check(const HtableSender *sender, const rc_action *action, const char *row)
{
	rc_error	err;

	if (rc_writer_check(sender->writer, action, &err) != RC_OK)
		refuse_action(sender->table_name, &err, row);
}

void
htable_check_cell_size(const char *table_name, const HtableMapping *mapping, rc_bytes key,
					   rc_bytes family, rc_bytes qualifier, size_t value_len)
{
	size_t		size = KEYVALUE_OVERHEAD_BYTES + key.len + family.len + qualifier.len + value_len;

	if (unlikely(size > RC_MAX_CELL_SIZE))
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("a cell of %zu bytes is too large for HBase table \"%s\"", size, htable_host_text(table_name)),
				 errdetail("HBase takes cells of up to %zu bytes. This one has the qualifier \"%s\"%s.",
						   RC_MAX_CELL_SIZE, htable_show_bytes((const char *) qualifier.data, qualifier.len),
						   mapping != NULL ? psprintf(" and the key %s", htable_key_show(mapping, key)) : ""),
				 errhint("Split the value, or store it outside HBase.")));
}

/* Ends a statement some action of which was refused or failed, or was not taken. */
static void
raise_failure(HtableSender *sender)
{
	htable_sender_halt(sender);
	if (sender->not_taken)
		refuse_action(sender->table_name, &sender->error, NULL);
	if (sender->error.status != RC_OK)
	{
		/* An exception of HBase's own, unlike a lost connection or a timeout, is likely to recur. */
		if (sender->error.java_class[0] != '\0' && sender->error.status != RC_OPERATION_TIMEOUT)
			htable_table_event_record(sender->table_name, HTABLE_EVENT_REFUSAL);
		htable_raise(sender->connection, sender->table_name, &sender->error);
	}
	sender->refused->raise(sender->refused->ctx, sender->refused_number, sender->refused_row);
	elog(ERROR, "a refused write was let pass");
}

/* ---- sending ---- */

static bool
has_fresh_marker(const rc_action *action)
{
	int64		fresh = -1;

	for (size_t i = 0; i < action->nmutations; i++)
	{
		const rc_mutation *mutation = &action->mutations[i];

		if (mutation->kind != RC_DELETE)
			continue;
		if (fresh < 0)
			fresh = htable_instant_now() - FRESH_MS;
		for (size_t j = 0; j < mutation->ncells; j++)
		{
			if ((int64) mutation->cells[j].timestamp >= fresh)
				return true;
		}
	}
	return false;
}

/* Is to be flushed no sooner than the action's markers are older than what follows. */
static void
note_markers(HtableSender *sender, const rc_action *action)
{
	if (has_fresh_marker(action))
		sender->settled_at = htable_session_now(sender->connection) + SETTLE_MS;
}

/*
 * Tells later upserts of an explicit timestamp near the present, which may be ahead of the region server's clock.  A
 * delete marker can be ahead only after such a put, or in an exclusive COMMIT, and both record the table's event.
 */
static void
record_clock_timestamp(const HtableSender *sender, const rc_action *action)
{
	int64		newest = -1;
	int64		now;

	for (const rc_mutation *each = action->mutations; each < action->mutations + action->nmutations; each++)
	{
		if (each->kind == RC_DELETE && !htable_table_event_is_recent(sender->table_name, HTABLE_EVENT_CLOCK_TIMESTAMP))
			continue;
		for (size_t i = 0; i < each->ncells; i++)
		{
			if (each->cells[i].timestamp != (uint64) RC_TIMESTAMP_LATEST)
				newest = Max(newest, (int64) each->cells[i].timestamp);
		}
	}
	if (newest >= 0 && newest >= (now = htable_instant_now()) - RC_MAX_CLOCK_SKEW_MS)
		htable_row_record_clock_timestamp(sender->table_name, action->row, now);
}

static void
settle(HtableSender *sender)
{
	if (sender->settled_at != 0)
		htable_host_pause(htable_session_host(sender->connection), sender->settled_at);
	sender->settled_at = 0;
}

/* The listener's place in the upper bits of tags. */
static uint64
place_of(HtableSender *sender, const HtableListener *listener)
{
	MemoryContext caller;

	for (int i = list_length(sender->listeners) - 1; i >= 0; i--)
	{
		if (list_nth(sender->listeners, i) == listener)
			return (uint64) i;
	}
	caller = MemoryContextSwitchTo(sender->owner);
	sender->listeners = lappend(sender->listeners, (void *) listener);
	MemoryContextSwitchTo(caller);
	return (uint64) list_length(sender->listeners) - 1;
}

void
htable_sender_send(HtableSender *sender, const HtableListener *listener, uint64 number,
				   rc_action *action)
{
	int64		began = htable_session_now(sender->connection);
	rc_error	err;
	rc_status	status;

	Assert(number < MAX_NUMBER);
	htable_refuse_if_read_only("a write to HBase");
	if (sender->flushes_wal)
		htable_redo_before_write(sender->table_name, action->row);
	note_markers(sender, action);
	record_clock_timestamp(sender, action);
	if (sender->phoenix.definition != NULL)
		htable_index_writes_note(&sender->phoenix, action->row);
	action->tag = place_of(sender, listener) * MAX_NUMBER + number;
	htable_session_set_deadline(sender->connection);
	sender->ahead_of_wal = sender->flushes_wal;
	do
	{
		open_gate(sender);
		if ((status = rc_writer_add(sender->writer, action, &err)) == RC_INTERRUPTED)
			heed_interrupts(sender, began);
	} while (status == RC_INTERRUPTED);
	take_results(sender);
	if (unlikely(status != RC_OK))
	{
		sender->not_taken = !sender->failed;
		fail(sender, &err);
	}
	if (unlikely(sender->failed))
		raise_failure(sender);
	if (sender->observed != NULL)
		htable_write_observer->flush(sender->observed, false);
}

void
htable_sender_defer(HtableSender *sender, const rc_action *action)
{
	htable_sender_check(sender, action, NULL);
	record_clock_timestamp(sender, action);
	if (sender->observed == NULL)
		return;
	htable_write_observer->wrote(sender->observed, action->row, false);
	htable_write_observer->flush(sender->observed, false);
}

uint64
htable_sender_new_group(HtableSender *sender)
{
	return ++sender->groups;
}

void
htable_sender_flush(HtableSender *sender)
{
	sender->is_held |= sender->ahead_of_wal;
	open_gate(sender);
	await_all(sender);
	if (sender->failed)
		raise_failure(sender);
	/* A statement may flush after each row, so the observer waits for its end. */
	if (sender->observed != NULL)
		htable_write_observer->flush(sender->observed, false);
	settle(sender);
}

void
htable_sender_end(HtableSender *sender)
{
	if (sender->observed != NULL)
		htable_write_observer->flush(sender->observed, true);
	release(sender, false);
}
