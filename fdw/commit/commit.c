/*
 * commit.c
 *		COMMIT writes the changes that wait.
 *
 * It first looks whether anything that the transaction relied on has changed; what
 * fails until then leaves HBase as it is.  Then it sends, each row under its
 * conditions again, which makes them exact.  fdw/transaction.c calls both steps.
 */
#include "commit_parts.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/memutils.h"

/*
 * So many rows are written as a whole: all are looked at before the first is sent, and
 * are locked.  More are looked at, and then looked at again and sent, batch by batch; they
 * are locked only up to the limit of a transaction.
 */
#define MANY_ROWS		10000

/* So many rows are looked up early, beside a batch of at most so many bytes.  They are read again after so many ms. */
#define AHEAD_ROWS		4000
#define AHEAD_BYTES		(24 * 1024 * 1024)
#define AHEAD_MS		1000

static const HtableApplyPolicy policy_of_commit = {.settles_lost = true,.follows_row = true,.wal_is_flushed = true};

/* The rows of one HBase table that one user writes with one durability. */
typedef struct Part
{
	HtablePending *pending;
	const HtableWriter *writer;
	HtableApply *apply;
	List	   *rows;			/* HtableRowChanges of the batch, by their keys */
	List	   *checked;		/* OIDs of the foreign tables that are compared with Phoenix's catalog. */
	List	   *writes;			/* Those of them that are not only locked. */
} Part;

/* Consecutive changes of one HBase table. */
typedef struct Rows
{
	HtablePendingSeen *seen;
	HtableRowChange *changes;
	int			n;
	bool		are_last;
} Rows;

typedef struct HtableCommit
{
	MemoryContext context;
	MemoryContext batch_context;
	MemoryContext next_context; /* That of the next batch. */
	Rows		ahead;			/* Its first rows, if they have been looked up early. */
	TimestampTz looked_at;
	List	   *parts;			/* in the order in which tables were first changed */
	bool		at_once;		/* all rows fit into one batch */
	int			most;			/* rows of a batch */
	HtablePending *pending;		/* where the next batch begins */
	rc_bytes	from;
	int64		nrows;			/* of all batches so far */
	int64		written;		/* of those before this one */
	int64		count[HTABLE_ROW_OUTCOMES]; /* of the batch, when it has failed */
	enum
	{
		NOT_RECORDED, AS_ROWS, AS_RANGES
	}			recorded;		/* In the journal, where a range stands for the writes of one part of a batch. */
	int			first_item;		/* The journal's first item of the batch. */
} Commit;

/* ---- what is written ---- */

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
	part->apply = htable_apply_begin(commit->context, htable_pending_server(pending), writer->userid,
									 htable_pending_table(pending), writer->durability, &policy_of_commit);
	commit->parts = lappend(commit->parts, part);
	MemoryContextSwitchTo(caller);
	return part;
}

/* Phoenix may have changed the table since the statement, which may also have been the foreign table's last. */
static void
consult_phoenix(const Commit *commit, Part *part, Oid relid)
{
	MemoryContext caller = MemoryContextSwitchTo(commit->context);
	const HtableMapping *mapping = htable_has_relation(relid) ? htable_mapping_try(relid) : NULL;

	htable_index_writes_begin(part->apply->phoenix, mapping != NULL && strcmp(mapping->table_name, part->apply->table_name) == 0 ? mapping : NULL);
	part->checked = lappend_oid(part->checked, relid);
	MemoryContextSwitchTo(caller);
}

/* Reads the current table's next rows into the current memory context. */
static Rows
read_rows(const Commit *commit, int most)
{
	Rows		rows = {palloc(sizeof(HtablePendingSeen) * most)};

	rows.n = htable_pending_walk(commit->pending, commit->from, commit->from.len == 0, HTABLE_NEWEST, most, rows.seen);
	rows.are_last = rows.n < most;
	rows.changes = palloc(sizeof(HtableRowChange) * rows.n);
	for (int i = 0; i < rows.n; i++)
		rows.changes[i] = (HtableRowChange) {rows.seen[i].key, rows.seen[i].writer->relid, rows.seen[i].net, HTABLE_NO_STATE,.sentinel = &rows.seen[i].writer->sentinel};
	return rows;
}

static void
take_row(Commit *commit, const HtableWriter *writer, HtableRowChange *row)
{
	Part	   *part = find_part(commit, commit->pending, writer);

	if (rc_netrow_writes(&row->net))
		htable_refuse_if_read_only("COMMIT of changes to HBase");
	if (htable_pending_is_of_phoenix(commit->pending) && rc_netrow_writes(&row->net) && !list_member_oid(part->checked, row->relid))
		consult_phoenix(commit, part, row->relid);
	htable_apply_check_times(part->apply, &row->net);
	if (htable_apply_whole_row(part->apply, &row->net))
		htable_commit_unsee();
	part->rows = lappend(part->rows, row);
	if (rc_netrow_writes(&row->net))
		part->writes = lappend(part->writes, row);
	commit->nrows++;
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
	MemoryContext previous = commit->batch_context;
	int			n = 0;
	ListCell   *lc;

	foreach(lc, commit->parts)
		((Part *) lfirst(lc))->rows = ((Part *) lfirst(lc))->writes = NIL;
	if (commit->pending == NULL)
		return false;
	MemoryContextSwitchTo(commit->batch_context = commit->next_context);
	commit->from = htable_bytes_copy(commit->from);
	MemoryContextReset(commit->next_context = previous);
	while (commit->pending != NULL && n < commit->most)
	{
		bool		is_ahead = commit->ahead.n > 0 && !TimestampDifferenceExceeds(commit->looked_at, GetCurrentTimestamp(), AHEAD_MS);
		Rows		rows = is_ahead ? commit->ahead : read_rows(commit, commit->most - n);

		commit->ahead.n = 0;
		for (int i = 0; i < rows.n; i++)
			take_row(commit, rows.seen[i].writer, &rows.changes[i]);
		pfree(rows.seen);
		n += rows.n;
		if (!rows.are_last)
			commit->from = rows.changes[rows.n - 1].key;
		else
		{
			commit->pending = htable_pending_next(commit->pending);
			commit->from = (rc_bytes) {(const uint8_t *) "", 0};
		}
	}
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

		for (int i = 0; i < list_length(part->rows); i++)
		{
			const HtableRowChange *row = list_nth(part->rows, i);

			locks[n++] = (RowLock) {htable_rowlock_id(part->apply->connection, part->apply->table_name, row->key), htable_change_lock_modes(&row->net)};
		}
	}
	qsort(locks, n, sizeof(RowLock), compare_locks);
	for (int i = 0; i < n; i++)
		(at_once ? htable_rowlock_for_commit : htable_rowlock_acquire) (locks[i].row, locks[i].modes);
}

/* ---- the journal ---- */

/* A single row is atomic, unless local changes or bulk loads go with it. */
static bool
needs_journal(const Commit *commit)
{
	int			writes = 0;
	ListCell   *lc;

	foreach(lc, commit->parts)
		writes += list_length(((Part *) lfirst(lc))->writes);
	return writes > (htable_journal_count() > 0 || TransactionIdIsValid(GetTopTransactionIdIfAny()) ? 0 : 1) || !commit->at_once;
}

static bool
record_part(const Commit *commit, const Part *part)
{
	rc_journal_item target = htable_journal_target(part->apply->connection, htable_pending_server(part->pending),
												   part->apply->table_name, part->writer);
	ListCell   *lc;

	if (commit->recorded == AS_RANGES && part->writes != NIL)
	{
		const HtableRowChange *first = linitial(part->writes);
		const HtableRowChange *last = llast(part->writes);

		target.relation = first->relid == last->relid ? first->relid : InvalidOid;
		htable_journal_add_range(target, first->key, last->key);
	}
	foreach(lc, commit->recorded == AS_ROWS ? part->rows : NIL)
	{
		if (!htable_journal_add_row(target, lfirst(lc)))
			return false;
	}
	return true;
}

static void
record_batch(Commit *commit)
{
	bool		fits = commit->at_once;
	ListCell   *lc;

	commit->recorded = AS_ROWS;
	foreach(lc, commit->parts)
		fits = fits && record_part(commit, lfirst(lc));
	if (fits)
		return;
	commit->recorded = AS_RANGES;
	foreach(lc, commit->parts)
		record_part(commit, lfirst(lc));
}

/* Gives the batch's items the outcomes of their rows, or "unknown" before it is sent.  Returns the next batch's first item. */
static int
mark_batch(const Commit *commit, bool has_outcomes)
{
	int			item = commit->first_item;
	ListCell   *lc;

	foreach(lc, commit->recorded != NOT_RECORDED ? commit->parts : NIL)
	{
		const List *rows = commit->recorded == AS_ROWS ? ((Part *) lfirst(lc))->rows : ((Part *) lfirst(lc))->writes;
		rc_journal_progress of_range = RC_JOURNAL_UNKNOWN;

		for (int i = 0; i < list_length(rows); i++)
		{
			const HtableRowChange *row = list_nth(rows, i);
			rc_journal_progress of_row = has_outcomes ? htable_row_progress(row->outcome) : RC_JOURNAL_UNKNOWN;

			of_range = i == 0 || of_row == of_range ? of_row : RC_JOURNAL_UNKNOWN;
			if (commit->recorded == AS_ROWS)
				htable_journal_mark(item++, rc_netrow_writes(&row->net) ? of_row : RC_JOURNAL_LOCKED);
		}
		if (commit->recorded == AS_RANGES && rows != NIL)
			htable_journal_mark(item++, of_range);
	}
	return item;
}

/* ---- failures: the sender has awaited all outcomes, unless somebody had lost patience ---- */

static void
record_outcomes(Commit *commit)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);
		rc_writer_stats stats;

		htable_sender_told(part->apply->sender);
		htable_sender_get_stats(part->apply->sender, &stats);
		for (int i = 0; i < list_length(part->rows); i++)
		{
			HtableRowChange *row = list_nth(part->rows, i);

			/* where nothing is on its way those without an outcome have failed for good */
			if (row->outcome == HTABLE_ROW_SENT && stats.in_flight == 0)
				row->outcome = HTABLE_ROW_NOT_SENT;
			/* A row that was only locked does not make the transaction partly written. */
			if (row->outcome == HTABLE_ROW_WRITTEN && !rc_netrow_writes(&row->net))
				row->outcome = HTABLE_ROW_NOT_SENT;
			commit->count[row->outcome]++;
		}
		htable_commit_remember(part->apply, part->rows, true);
	}
	if (htable_journal_count() == 0)
		record_batch(commit);
	mark_batch(commit, true);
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
			 commit->at_once ?
			 errhint("What was written is not rolled back. SELECT * FROM htable_last_commit() shows each row. "
					 "The view htable_incomplete_commits keeps the transaction for htable_commit_finish().") :
			 errhint("What was written is not rolled back. SELECT * FROM htable_last_commit() ends with the batch that has failed. "
					 "All rows before that batch were written, and none after it.")));
}

/* ---- batches ---- */

static void
check_batch(const Commit *commit, bool only_conditions)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		Part	   *part = lfirst(lc);

		htable_apply_check(part->apply, part->rows, only_conditions);
	}
}

/*
 * Looks up the next batch's rows of the same table while the last RPCs of this one are in flight.  Conflicts are raised
 * only in their turn.  In a table of Phoenix, what must be read depends on the catalog at that time.
 */
static void
look_ahead(Commit *commit, const Part *part)
{
	MemoryContext caller;
	List	   *rows = NIL;

	if (!htable_enable_overlap || part->pending != commit->pending || part->rows == NIL || commit->ahead.n > 0 ||
		htable_pending_is_of_phoenix(part->pending) || MemoryContextMemAllocated(commit->batch_context, true) > AHEAD_BYTES)
		return;
	htable_sender_push(part->apply->sender);
	caller = MemoryContextSwitchTo(commit->next_context);
	commit->ahead = read_rows(commit, AHEAD_ROWS);
	for (int i = 0; i < commit->ahead.n; i++)
	{
		if (commit->ahead.seen[i].writer->userid == part->writer->userid && commit->ahead.changes[i].net.nversions == 0)
			rows = lappend(rows, &commit->ahead.changes[i]);
	}
	htable_apply_look_ahead(part->apply, rows);
	commit->looked_at = GetCurrentTimestamp();
	MemoryContextSwitchTo(caller);
}

static void
send_batch(Commit *commit)
{
	ListCell   *lc;

	mark_batch(commit, false);
	htable_journal_save();
	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);

		for (int i = 0; i < list_length(part->rows); i++)
			((HtableRowChange *) list_nth(part->rows, i))->outcome = HTABLE_ROW_SENT;
		/* A row alone is atomic as it is. */
		htable_apply_start(part->apply, part->rows, list_length(part->writes) > 1);
		look_ahead(commit, part);
		htable_apply_finish(part->apply);
	}
	foreach(lc, commit->parts)
		htable_commit_remember(((Part *) lfirst(lc))->apply, ((Part *) lfirst(lc))->rows, false);
	commit->written = commit->nrows;
	commit->first_item = mark_batch(commit, true);
}

/* A cancel between two batches tells how far it came. */
static void
let_cancel_in(const Commit *commit)
{
	if (ProcDiePending && commit->written > 0)
		ereport(WARNING,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("the transaction was written to HBase in part"),
				 errdetail("The session ends. Rows written: %lld, and none of those behind them.", (long long) commit->written)));
	htable_commit_let_in();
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
			send_batch(commit);
		}
	}
	PG_CATCH();
	{
		record_outcomes(commit);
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
		if (needs_journal(commit))
			record_batch(commit);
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
			htable_sizes_add(part->apply->connection, htable_pending_table(part->pending), relid, rows);
		last = part->pending;
	}
}

static Commit *
make_commit(void)
{
	MemoryContext context;
	Commit	   *commit;
	int64		count = 0;

	for (HtablePending *pending = htable_pending_next(NULL); pending != NULL; pending = htable_pending_next(pending))
		count += htable_pending_count(pending);
	context = AllocSetContextCreate(TopTransactionContext, "htable_fdw COMMIT", ALLOCSET_DEFAULT_SIZES);
	commit = MemoryContextAllocZero(context, sizeof(Commit));
	commit->context = context;
	commit->first_item = htable_journal_count();
	commit->at_once = count < MANY_ROWS;
	if (!commit->at_once)
		htable_pending_make_room(AHEAD_BYTES);
	commit->most = commit->at_once ? (int) count + 1 : MANY_ROWS;
	commit->batch_context = AllocSetContextCreate(context, "htable_fdw rows of COMMIT", HTABLE_MANY_ROWS_SIZES);
	commit->next_context = AllocSetContextCreate(context, "htable_fdw rows of COMMIT", HTABLE_MANY_ROWS_SIZES);
	return commit;
}

static void
end_commit(Commit *commit, MemoryContext caller)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
		htable_apply_end(((Part *) lfirst(lc))->apply);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(commit->context);
}

void
htable_commit_lock(void)
{
	MemoryContext caller = CurrentMemoryContext;
	Commit	   *commit = make_commit();

	begin_batches(commit);
	while (next_batch(commit))
		lock_batch(commit, commit->at_once);
	end_commit(commit, caller);
}

HtableCommit *
htable_commit_lock_and_check(void)
{
	MemoryContext caller = CurrentMemoryContext;
	Commit	   *commit = make_commit();

	check_all(commit, commit->at_once);
	MemoryContextSwitchTo(caller);
	return commit->parts != NIL ? commit : NULL;
}

void
htable_commit_write(HtableCommit *commit)
{
	MemoryContext caller = MemoryContextSwitchTo(commit->batch_context);

	send_all(commit, commit->at_once);
	add_sizes(commit);
	end_commit(commit, caller);
}
