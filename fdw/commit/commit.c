/*
 * commit.c
 *		COMMIT writes the changes that wait.
 *
 * It first looks whether anything that the transaction relied on has changed; what
 * fails until then leaves HBase as it is.  Then it sends, each row under its
 * conditions again, which makes them exact.  fdw/transaction.c calls both steps.
 */
#include "commit_parts.h"

#include "miscadmin.h"
#include "utils/memutils.h"

/*
 * So many rows are written as a whole: all are looked at before the first is sent, and
 * are locked.  More are looked at, and then looked at again and sent, batch by batch; they
 * are locked only up to the limit of a transaction.
 */
#define MANY_ROWS		10000

/* Before a row is looked at whose answer was lost (ms): at first, and at last. */
#define FIRST_PAUSE		10
#define LAST_PAUSE		2000

/* The rows of one HBase table that one user writes with one durability. */
typedef struct Part
{
	HtablePending *pending;
	const HtableWriter *writer;
	HtableSender *sender;
	HtableListener listener;
	bool		atomic;			/* rows of a region are written together */
	HtableCommitRow *rows;		/* of the batch, by their keys */
	int			nrows;
	int			nrefused;		/* rows whose condition did not hold */
	int			nlost;			/* rows whose answer was lost */
	rc_error	error;			/* ... and how */
} Part;

typedef struct HtableCommit
{
	MemoryContext context;
	MemoryContext batch_context;
	List	   *parts;			/* in the order in which tables were first changed */
	bool		at_once;		/* all rows fit into one batch */
	int			most;			/* rows of a batch */
	HtablePending *pending;		/* where the next batch begins */
	rc_bytes	from;
	int64		nrows;			/* of all batches so far */
	int64		written;		/* of those before this one */
	int64		count[HTABLE_ROW_OUTCOMES]; /* of the batch, when it has failed */
} Commit;

/* ---- what is written ---- */

static bool row_refused(void *ctx, uint64 number, rc_bytes key);
static bool row_lost(void *ctx, uint64 number, const rc_error *error);
static void row_applied(void *ctx, uint64 number, const rc_result *result);
static void row_too_old(void *ctx, uint64 number);

static Part *
find_part(Commit *commit, HtablePending *pending, const HtableWriter *writer)
{
	MemoryContext caller;
	Part	   *part;
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		part = lfirst(lc);
		if (part->pending == pending && part->writer->userid == writer->userid &&
			part->writer->durability == writer->durability)
			return part;
	}
	caller = MemoryContextSwitchTo(commit->context);
	part = palloc0(sizeof(Part));
	part->pending = pending;
	part->writer = writer;
	part->rows = palloc_extended(sizeof(HtableCommitRow) * commit->most, MCXT_ALLOC_HUGE);
	part->listener = (HtableListener) {
		.ctx = part,
		.refused = row_refused,
		.lost = row_lost,
		.applied = row_applied,
		.too_old = row_too_old
	};
	part->sender = htable_sender_begin(commit->context, htable_pending_server(pending), writer->userid,
									   htable_pending_table(pending), writer->durability);
	commit->parts = lappend(commit->parts, part);
	MemoryContextSwitchTo(caller);
	return part;
}

static void
take_row(Commit *commit, const HtablePendingSeen *seen)
{
	Part	   *part = find_part(commit, commit->pending, seen->writer);

	part->rows[part->nrows++] = (HtableCommitRow) {
		.key = seen->key,
		.relid = seen->writer->relid,
		.net = seen->net,
		.newest_marker = -1
	};
}

static void
begin_batches(Commit *commit)
{
	commit->pending = htable_pending_next(NULL);
	commit->from = (rc_bytes) {(const uint8_t *) "", 0};
	commit->nrows = commit->written = 0;
}

/* The next rows, in batch_context; false: there are no more. */
static bool
next_batch(Commit *commit)
{
	HtablePendingSeen *seen;
	rc_bytes	from;
	int			n = 0;
	ListCell   *lc;

	foreach(lc, commit->parts)
		((Part *) lfirst(lc))->nrows = 0;
	if (commit->pending == NULL)
		return false;
	MemoryContextSwitchTo(commit->context);
	from = htable_bytes_copy(commit->from);
	MemoryContextReset(commit->batch_context);
	MemoryContextSwitchTo(commit->batch_context);
	seen = palloc_extended(sizeof(HtablePendingSeen) * commit->most, MCXT_ALLOC_HUGE);
	while (commit->pending != NULL && n < commit->most)
	{
		int			some = htable_pending_walk(commit->pending, from, from.len == 0, HTABLE_NEWEST, commit->most - n, seen);

		for (int i = 0; i < some; i++)
			take_row(commit, &seen[i]);
		n += some;
		if (n == commit->most)
			from = seen[some - 1].key;
		else
		{
			commit->pending = htable_pending_next(commit->pending);
			from = (rc_bytes) {(const uint8_t *) "", 0};
		}
	}
	commit->from = from;
	foreach(lc, commit->parts)
		commit->nrows += ((Part *) lfirst(lc))->nrows;
	return true;
}

/* ---- locks ---- */

typedef struct RowLock
{
	HtableRowId row;
	int			modes;
} RowLock;

static int
compare_locks(const void *a, const void *b)
{
	HtableRowId x = ((const RowLock *) a)->row;
	HtableRowId y = ((const RowLock *) b)->row;

	return (x > y) - (x < y);
}

/* These are the weakest modes that a statement takes for such a change. */
static int
modes_of(const rc_netrow *net)
{
	bool		inserts = rc_netrow_has_any_family(&net->absent) && net->nexists == 0;

	if (inserts)
		return HTABLE_LOCKS_OF_INSERT;
	if (!rc_netrow_writes(net))
		return net->ncompared > 0 ? HTABLE_LOCK_SHARE : HTABLE_LOCK_KEY_SHARE;
	return rc_netrow_has_any_family(&net->emptied) ? HTABLE_LOCKS_OF_DELETE : HTABLE_LOCKS_OF_UPDATE;
}

/*
 * To check and then write is not enough, for a COMMIT that is refused in its second row has
 * written its first.  Statements have locked most rows already.  The others are locked in an
 * order that all COMMITs have.
 */
static void
lock_batch(const Commit *commit, bool at_once)
{
	RowLock    *locks = palloc_extended(sizeof(RowLock) * commit->most, MCXT_ALLOC_HUGE);
	int			n = 0;
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);
		HtableConnection *connection = htable_sender_connection(part->sender);

		for (int i = 0; i < part->nrows; i++)
			locks[n++] = (RowLock) {htable_rowlock_id(connection, htable_pending_table(part->pending), part->rows[i].key),
			modes_of(&part->rows[i].net)};
	}
	qsort(locks, n, sizeof(RowLock), compare_locks);
	for (int i = 0; i < n; i++)
		(at_once ? htable_rowlock_for_commit : htable_rowlock_acquire) (locks[i].row, locks[i].modes);
}

/* ---- outcomes ---- */

static bool
row_refused(void *ctx, uint64 number, rc_bytes key)
{
	Part	   *part = ctx;
	HtableCommitRow *row = &part->rows[number];

	/* the first time it may have been applied after all */
	if (row->outcome == HTABLE_ROW_SENT_AGAIN)
	{
		row->outcome = HTABLE_ROW_REFUSED_AGAIN;
		part->nlost++;
		return true;
	}
	row->outcome = HTABLE_ROW_REFUSED;
	part->nrefused++;
	return true;
}

static void
row_applied(void *ctx, uint64 number, const rc_result *result)
{
	((Part *) ctx)->rows[number].outcome = HTABLE_ROW_WRITTEN;
}

/* The row is looked at again like one that was refused, and is then sent with a test of one cell. */
static void
row_too_old(void *ctx, uint64 number)
{
	((Part *) ctx)->rows[number].one_cell = true;
}

/* A row that was written without its condition would look as it should, so no lookup can settle that. */
static bool
row_lost(void *ctx, uint64 number, const rc_error *error)
{
	Part	   *part = ctx;

	part->rows[number].outcome = HTABLE_ROW_UNKNOWN;
	part->nlost++;
	part->error = *error;
	return error->status != RC_CONDITION_IGNORED;
}

/* ---- sending ---- */

static void
send_row(Part *part, int i)
{
	HtableCommitRow *row = &part->rows[i];
	rc_action	action = htable_commit_action(row);

	if (action.nmutations > 0)
		htable_sender_send(part->sender, &part->listener, i, &action);
	else
		row->outcome = HTABLE_ROW_WRITTEN;
}

/*
 * Rows whose answer was lost are looked at.  One that is as it is to be is written;
 * others are sent again, under their conditions.  That a row was not written is never
 * taken from a look: the call may be waiting in a server's queue.
 */
static void
settle(Part *part)
{
	HtableConnection *connection = htable_sender_connection(part->sender);
	int64		since = htable_session_now(connection);
	int64		until = since + htable_session_options(connection)->operation_timeout;
	int			pause = FIRST_PAUSE;

	while (part->nlost > 0)
	{
		htable_sender_heed_interrupts(connection, since);
		part->nlost = 0;
		htable_host_pause(htable_session_host(connection), htable_session_now(connection) + pause);
		pause = Min(pause * 2, LAST_PAUSE);
		htable_commit_find_written(connection, htable_pending_table(part->pending), part->rows, part->nrows, false);
		for (int i = 0; i < part->nrows; i++)
		{
			HtableCommitRow *row = &part->rows[i];

			/* by a change of somebody else, before this one was written or after it: nobody knows */
			if (row->outcome == HTABLE_ROW_REFUSED_AGAIN || row->overtaken)
			{
				htable_sender_halt(part->sender);
				htable_commit_conflict(htable_pending_table(part->pending), row);
			}
			if (row->outcome != HTABLE_ROW_UNKNOWN)
				continue;
			if (htable_session_now(connection) > until)
				htable_host_raise(&part->error, htable_session_server_name(connection), htable_pending_table(part->pending));
			row->outcome = HTABLE_ROW_SENT_AGAIN;
			send_row(part, i);
		}
		htable_sender_flush(part->sender);
	}
}

/* ---- failures: the sender has awaited all outcomes, unless somebody had lost patience ---- */

static void
count_outcomes(Commit *commit)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);
		rc_writer_stats stats;

		htable_sender_told(part->sender);
		htable_sender_get_stats(part->sender, &stats);
		for (int i = 0; i < part->nrows; i++)
		{
			/* where nothing is on its way those without an outcome have failed for good */
			if (part->rows[i].outcome == HTABLE_ROW_SENT && stats.in_flight == 0)
				part->rows[i].outcome = HTABLE_ROW_NOT_SENT;
			/* A row that was only locked does not make the transaction partly written. */
			if (part->rows[i].outcome == HTABLE_ROW_WRITTEN && !rc_netrow_writes(&part->rows[i].net))
				part->rows[i].outcome = HTABLE_ROW_NOT_SENT;
			commit->count[part->rows[i].outcome]++;
		}
	}
}

static void
remember(const Commit *commit)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);

		htable_commit_remember(htable_session_server_name(htable_sender_connection(part->sender)),
							   htable_pending_table(part->pending), part->rows, part->nrows);
	}
}

/* Something is written, or may be, and the rest is not: says so in place of the reason. */
static void
raise_partly_written(const Commit *commit)
{
	int64		unknown = commit->count[HTABLE_ROW_UNKNOWN] + commit->count[HTABLE_ROW_SENT] +
		commit->count[HTABLE_ROW_SENT_AGAIN] + commit->count[HTABLE_ROW_REFUSED_AGAIN];
	int64		written = commit->written + commit->count[HTABLE_ROW_WRITTEN];
	ErrorData  *reason;

	if (written + unknown == 0)
		return;
	MemoryContextSwitchTo(commit->context);
	reason = CopyErrorData();
	FlushErrorState();
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("the transaction was written to HBase in part"),
			 errdetail("Rows written: %lld, unknown: %lld, not written: %lld%s. The reason: %s",
					   (long long) written, (long long) unknown, (long long) (commit->nrows - written - unknown),
					   commit->pending != NULL ? " and those behind them" : "", reason->message),
			 errhint("What was written is not rolled back. SELECT * FROM htable_last_commit() shows each row.")));
}

/* ---- all of it ---- */

static void
check_batch(const Commit *commit, bool only_conditions)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);

		htable_commit_check(htable_sender_connection(part->sender), htable_pending_table(part->pending), part->rows,
							part->nrows, only_conditions);
	}
}

/* Looks at the rows that HBase has refused.  If their conditions hold after all, they are sent again. */
static void
send_refused(Part *part, int tries)
{
	const char *table_name = htable_pending_table(part->pending);

	htable_commit_recheck(htable_sender_connection(part->sender), table_name, part->rows, part->nrows,
						  tries + 1 == HTABLE_COMMIT_TRIES);
	part->nrefused = 0;
	for (int i = 0; i < part->nrows; i++)
	{
		if (part->rows[i].outcome != HTABLE_ROW_REFUSED)
			continue;
		if (tries == HTABLE_COMMIT_TRIES)
			htable_commit_conflict(table_name, &part->rows[i]);
		part->rows[i].outcome = HTABLE_ROW_SENT;
		send_row(part, i);
	}
}

static void
send_part(Part *part)
{
	for (int i = 0; i < part->nrows; i++)
		part->rows[i].outcome = HTABLE_ROW_SENT;
	if (part->atomic)
		htable_commit_regions(part->sender, htable_pending_table(part->pending), part->writer->durability,
							  part->rows, part->nrows);
	for (int i = 0; i < part->nrows; i++)
	{
		if (part->rows[i].outcome == HTABLE_ROW_SENT)
			send_row(part, i);
	}
	for (int tries = 1;; tries++)
	{
		htable_sender_flush(part->sender);
		settle(part);
		if (part->nrefused == 0)
			break;
		send_refused(part, tries);
	}
}

static void
send_batch(Commit *commit)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
		send_part(lfirst(lc));
	remember(commit);
	commit->written = commit->nrows;
}

/* A cancel between two batches tells how far it came. */
static void
let_cancel_in(const Commit *commit)
{
	if (ProcDiePending && commit->written > 0)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg("the transaction was written to HBase in part"),
				 errdetail("The session ends. Rows written: %lld, and none of those behind them.", (long long) commit->written)));
	htable_commit_let_in();
}

/* A row alone is atomic as it is. */
static void
choose_ways(const Commit *commit)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		Part	   *part = lfirst(lc);
		int			writes = 0;

		for (int i = 0; i < part->nrows && writes < 2; i++)
			writes += rc_netrow_writes(&part->rows[i].net);
		part->atomic = writes > 1 &&
			htable_commit_is_atomic(htable_sender_connection(part->sender), htable_pending_table(part->pending),
									part->rows[0].key);
	}
}

/* The batch under way has been looked at. */
static void
send_all(Commit *commit, bool at_once)
{
	PG_TRY();
	{
		if (at_once)
			send_batch(commit);
		while (!at_once && next_batch(commit))
		{
			let_cancel_in(commit);
			check_batch(commit, false);
			choose_ways(commit);
			send_batch(commit);
		}
	}
	PG_CATCH();
	{
		count_outcomes(commit);
		remember(commit);
		raise_partly_written(commit);
		PG_RE_THROW();
	}
	PG_END_TRY();
}

/* Looks at all rows, of which so many are there at most. */
static void
check_all(Commit *commit, bool at_once)
{
	begin_batches(commit);
	while (next_batch(commit))
	{
		lock_batch(commit, at_once);
		check_batch(commit, !at_once);
		choose_ways(commit);
		if (at_once)
			return;
		CHECK_FOR_INTERRUPTS();
	}
	begin_batches(commit);
}

/* For the planner: rows that have come and gone. */
static void
add_sizes(const Commit *commit)
{
	const HtablePending *last = NULL;
	Oid			relid;
	double		rows;
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);

		for (int i = 0; part->pending != last && htable_pending_relation(part->pending, i, &relid, &rows); i++)
			htable_sizes_add(htable_sender_connection(part->sender), htable_pending_table(part->pending), relid, rows);
		last = part->pending;
	}
}

HtableCommit *
htable_commit_lock_and_check(void)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext context;
	Commit	   *commit;
	int64		count = 0;

	for (HtablePending *pending = htable_pending_next(NULL); pending != NULL; pending = htable_pending_next(pending))
		count += htable_pending_count(pending);
	context = AllocSetContextCreate(TopTransactionContext, "htable_fdw COMMIT", ALLOCSET_DEFAULT_SIZES);
	commit = MemoryContextAllocZero(context, sizeof(Commit));
	commit->context = context;
	commit->at_once = count < MANY_ROWS;
	commit->most = commit->at_once ? (int) count + 1 : MANY_ROWS;
	commit->batch_context = AllocSetContextCreate(context, "htable_fdw rows of COMMIT", ALLOCSET_DEFAULT_SIZES);
	check_all(commit, commit->at_once);
	MemoryContextSwitchTo(caller);
	return commit->parts != NIL ? commit : NULL;
}

void
htable_commit_write(HtableCommit *commit)
{
	MemoryContext caller = MemoryContextSwitchTo(commit->batch_context);
	ListCell   *lc;

	send_all(commit, commit->at_once);
	add_sizes(commit);
	foreach(lc, commit->parts)
		htable_sender_end(((Part *) lfirst(lc))->sender);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(commit->context);
}
