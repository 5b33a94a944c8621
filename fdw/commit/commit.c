/*
 * commit.c
 *		COMMIT writes the changes that wait.
 *
 * It locks the rows, and looks up whether anything that the transaction relied on has
 * changed; what fails until then leaves HBase as it is.  Then it sends, each row under its
 * conditions again, which makes them exact; in an exclusive table the locks do (exclusive.c).
 * fdw/transaction.c calls the three steps.
 */
#include "commit_parts.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/memutils.h"

/* Fewer rows stay in memory during all three steps.  More are read in batches of this size, once for each step. */
#define MANY_ROWS		10000

/* The first step takes so many rows at a time, which stay in the processor's cache. */
#define ROWS_TO_LOCK	200

/* Memory for a batch and its states, besides the buffered changes. */
#define BATCH_BYTES		(24 * 1024 * 1024)

/* The states of the lookup are written to their temporary file only beyond this size. */
#define STATE_BYTES		(4 * 1024 * 1024)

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

typedef struct HtableCommit
{
	MemoryContext context;
	MemoryContext batch_context;
	HtableTempFile *states;		/* What the lookup has found, unless all rows fit into one batch. */
	uint64		states_read;	/* So many of its bytes have been read again. */
	List	   *parts;			/* in the order in which tables were first changed */
	const Part *first_writer;	/* The first of them that writes.  Only bulk loads come before it. */
	bool		at_once;		/* all rows fit into one batch */
	bool		has_local_changes;	/* A crash would lose more than its writes to HBase. */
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

static void
check_exclusive(const Part *part)
{
	const char *obstacle = htable_exclusive_obstacle(part->apply->connection, part->apply->table_name,
													 htable_pending_is_of_phoenix(part->pending), htable_pending_total() > 1);

	if (obstacle == NULL)
		return;
	ereport(DEBUG1, (errmsg_internal("htable_fdw: COMMIT writes an exclusive table under conditions"), errdetail_internal("%s", obstacle)));
	htable_pending_require_conditions(part->pending);
}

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
	if (writer->is_exclusive && (commit->parts == NIL || ((Part *) llast(commit->parts))->pending != pending))
		check_exclusive(part);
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

static void
take_row(Commit *commit, const HtablePendingSeen *seen, HtableRowChange *row)
{
	const HtableWriter *writer = seen->writer;
	Part	   *part = find_part(commit, commit->pending, writer);

	*row = (HtableRowChange) {seen->key, writer->relid, seen->net, HTABLE_NO_STATE,.sentinel = &writer->sentinel};
	if (writer->has_marker)
		htable_change_find_marker(row, writer->sentinel.family, writer->sentinel.qualifier);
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
	int			n = 0;
	ListCell   *lc;

	foreach(lc, commit->parts)
		((Part *) lfirst(lc))->rows = ((Part *) lfirst(lc))->writes = NIL;
	if (commit->pending == NULL)
		return false;
	MemoryContextSwitchTo(commit->context);
	commit->from = htable_bytes_copy(commit->from);
	MemoryContextReset(commit->batch_context);
	MemoryContextSwitchTo(commit->batch_context);
	while (commit->pending != NULL && n < commit->most)
	{
		int			most = commit->most - n;
		HtablePendingSeen *seen = palloc(sizeof(HtablePendingSeen) * most);
		int			found = htable_pending_walk(commit->pending, commit->from, commit->from.len == 0, HTABLE_NEWEST, most, seen);
		HtableRowChange *rows = palloc(sizeof(HtableRowChange) * found);

		for (int i = 0; i < found; i++)
			take_row(commit, &seen[i], &rows[i]);
		pfree(seen);
		n += found;
		if (found == most)
			commit->from = rows[found - 1].key;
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
	bool		in_all_clusters;	/* This second lock on a row of an exclusive table serves other spellings of "quorum". */
} RowLock;

/* Only COMMITs take the second locks, and they take them last, so these cause no deadlock. */
static inline int
compare_locks(const RowLock *x, const RowLock *y)
{
	return x->in_all_clusters != y->in_all_clusters ? x->in_all_clusters - y->in_all_clusters : (x->row > y->row) - (x->row < y->row);
}

#define ST_SORT sort_locks
#define ST_ELEMENT_TYPE RowLock
#define ST_COMPARE(a, b) compare_locks(a, b)
#define ST_SCOPE static
#define ST_DEFINE
#include "lib/sort_template.h"

/*
 * To check and then write is not enough, for a COMMIT that is refused in its second row has
 * written its first.  Statements have locked most rows already.  The others are locked in an
 * order that all COMMITs have.  A large one only reserves them, so that it frees their memory at once.
 * Beyond its limit COMMIT only waits for rows, and then locks an exclusive table as a whole.
 */
static void
lock_rows(Commit *commit)
{
	int64		count = htable_pending_total();
	int64		most = count <= HTABLE_COMMIT_LOCKS ? 2 * count : HTABLE_COMMIT_LOCKS;
	RowLock    *locks = MemoryContextAlloc(commit->context, sizeof(RowLock) * most);
	int			n = 0;
	ListCell   *lc;

	begin_batches(commit);
	while (commit->pending != NULL && next_batch(commit))
	{
		foreach(lc, commit->parts)
		{
			const Part *part = lfirst(lc);
			bool		is_exclusive = htable_pending_is_exclusive(part->pending);

			for (int i = 0; i < list_length(part->rows); i++)
			{
				const HtableRowChange *row = list_nth(part->rows, i);
				RowLock		lock = {htable_rowlock_id(part->apply->connection, part->apply->table_name, row->key), htable_change_lock_modes(&row->net)};

				if (count > HTABLE_COMMIT_LOCKS && (is_exclusive || n == most))
				{
					htable_rowlock_acquire(lock.row, lock.modes);
					continue;
				}
				locks[n++] = lock;
				if (is_exclusive)
					locks[n++] = (RowLock) {htable_rowlock_id(NULL, part->apply->table_name, row->key), lock.modes, true};
			}
		}
		CHECK_FOR_INTERRUPTS();
	}
	sort_locks(locks, n);
	for (int i = 0; i < n; i++)
		htable_rowlock_for_commit(commit->at_once ? NULL : commit, locks[i].row, locks[i].modes);
	pfree(locks);
}

/* Takes the first batch for the lookup.  Only the first step has counted exactly: the buffer also counts rolled-back rows. */
static void
choose_batches(Commit *commit)
{
	commit->at_once = commit->nrows < MANY_ROWS;
	commit->most = MANY_ROWS;
	begin_batches(commit);
	(void) next_batch(commit);
}

/* Reads the clock for the exclusive tables.  It must follow all locks and precede the lookup. */
static void
begin_exclusive(Commit *commit)
{
	int64		now = htable_instant_now();
	int			exclusive = 0;
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		const Part *part = lfirst(lc);

		part->apply->exclusive_at = htable_pending_is_exclusive(part->pending) ? now : 0;
		exclusive += part->apply->exclusive_at != 0;
	}
	commit->has_local_changes = exclusive == list_length(commit->parts) ? htable_local_has_changes() :
		TransactionIdIsValid(GetTopTransactionIdIfAny());
	if (exclusive > 0)
		htable_journal_note_exclusive(now, exclusive == list_length(commit->parts) && !commit->has_local_changes);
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
	return writes > (htable_journal_count() > 0 || commit->has_local_changes ? 0 : 1) || !commit->at_once;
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

/*
 * A table that is read-only, or that the user may not write, would fail only after those before it are written.  The
 * probe also needs the permission to read the column, which an upsert can do without.
 */
static void
check_writable(const HtableApply *apply, const HtableRowChange *row)
{
	const rc_netrow *net = &row->net;
	const rc_cell *old = row->state.visible.cells;
	bool		denied = false;
	bool		ignored;
	rc_column	column;
	rc_error	why;

	if (htable_endpoint_is_known(apply->connection, apply->table_name, HTABLE_ENDPOINT_WRITES, &ignored) ||
		net->ncells + net->nversions + row->state.visible.ncells == 0)
		return;
	column = net->ncells > 0 ? (rc_column) {net->cells->family, net->cells->qualifier} :
		net->nversions > 0 ? (rc_column) {net->versions->family, net->versions->qualifier} : (rc_column) {old->family, old->qualifier};
	if (htable_write_is_refused(apply->connection, apply->table_name, row->key, column, &why))
	{
		HtableGet	get = htable_apply_read_of(apply, list_make1((void *) row));

		get.columns = &column;
		get.ncolumns = 1;
		get.denied = &denied;
		get.take = htable_ignore_cells;
		htable_rows_get(&get, NULL);
		if (!denied)
			htable_raise(apply->connection, apply->table_name, &why);
	}
	htable_endpoint_learn(apply->connection, apply->table_name, HTABLE_ENDPOINT_WRITES, true);
}

/* Looks the rows up.  Those of a large transaction will have left memory before they are sent. */
static void
check_batch(Commit *commit)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
	{
		Part	   *part = lfirst(lc);

		htable_apply_check(part->apply, part->rows);
		if (part->writes != NIL && commit->first_writer == NULL)
			commit->first_writer = part;
		if (part->writes != NIL && (part != commit->first_writer || commit->first_item > 0))
			check_writable(part->apply, linitial(part->writes));
		if (commit->states != NULL)
			htable_states_store(commit->states, part->writes);
	}
}

static void
restore_batch(Commit *commit)
{
	ListCell   *lc;

	foreach(lc, commit->parts)
		htable_states_load(commit->states, &commit->states_read, ((Part *) lfirst(lc))->apply, ((Part *) lfirst(lc))->writes);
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
		htable_apply_finish(part->apply);
		if (part->writes != NIL)
			htable_endpoint_learn(part->apply->connection, part->apply->table_name, HTABLE_ENDPOINT_WRITES, true);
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

static void
send_all(Commit *commit)
{
	PG_TRY();
	{
		if (commit->at_once)
			send_batch(commit);
		while (!commit->at_once && next_batch(commit))
		{
			let_cancel_in(commit);
			restore_batch(commit);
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

/* ---- the three steps ---- */

HtableCommit *
htable_commit_lock(void)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext context = AllocSetContextCreate(TopTransactionContext, "htable_fdw COMMIT", ALLOCSET_DEFAULT_SIZES);
	Commit	   *commit = MemoryContextAllocZero(context, sizeof(Commit));
	int64		count = htable_pending_total();

	commit->context = context;
	commit->at_once = count < MANY_ROWS;
	htable_pending_seal(commit->at_once ? 0 : BATCH_BYTES);
	commit->most = commit->at_once ? (int) count + 1 : ROWS_TO_LOCK;
	commit->batch_context = GenerationContextCreate(context, "htable_fdw rows of COMMIT", HTABLE_MANY_ROWS_SIZES);
	lock_rows(commit);
	if (!commit->at_once)
		choose_batches(commit);
	MemoryContextSwitchTo(caller);
	return commit->parts != NIL ? commit : NULL;
}

void
htable_commit_check(HtableCommit *commit)
{
	MemoryContext caller = MemoryContextSwitchTo(commit->context);

	commit->first_item = htable_journal_count();
	begin_exclusive(commit);
	if (!commit->at_once)
		commit->states = htable_temp_open(TopTransactionResourceOwner, STATE_BYTES);
	MemoryContextSwitchTo(commit->batch_context);
	do
	{
		check_batch(commit);
		if (needs_journal(commit))
			record_batch(commit);
		CHECK_FOR_INTERRUPTS();
	} while (!commit->at_once && next_batch(commit));
	if (!commit->at_once)
		begin_batches(commit);
	MemoryContextSwitchTo(caller);
}

void
htable_commit_write(HtableCommit *commit)
{
	MemoryContext caller = MemoryContextSwitchTo(commit->batch_context);
	ListCell   *lc;

	send_all(commit);
	add_sizes(commit);
	foreach(lc, commit->parts)
		htable_apply_end(((Part *) lfirst(lc))->apply);
	if (commit->states != NULL)
		htable_temp_close(commit->states);
	htable_rowlock_end_reservation(commit);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(commit->context);
}
