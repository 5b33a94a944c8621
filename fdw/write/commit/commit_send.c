/*
 * commit_send.c
 *		Writes the checked rows of shared tables, and reports what a failure has left.
 *
 * A conflict ends a COMMIT whose rows are in the journal, since htable_commit_finish can write the others.  Of a larger
 * one the journal has only key ranges, and stopping would undo nothing.  So after its first write, it skips the rows
 * that others have changed, and adds these to the journal.  A COMMIT of htable_in_batches always skips them.
 */
#include "commit.h"
#include "fdw/core/base/current_batch.h"

#include "access/xact.h"

typedef struct Sending
{
	HtableCommit *commit;
	int64		written;		/* Number of rows that the complete batches have written. */
	int64		skipped;		/* Number of rows that they have skipped. */
	List	   *skipped_keys;	/* For htable_in_batches, these rows' keys as bytea. */
	int64		count[HTABLE_NUM_ROW_OUTCOMES]; /* Rows of the failed batch, counted by outcome. */
} Sending;

/* ---- failures: the sender has awaited all outcomes, unless a cancel ended the wait ---- */

static void
record_failed_batch_outcomes(Sending *sending)
{
	HtableCommit *commit = sending->commit;

	foreach_ptr(const HtableCommitPart, part, commit->shared)
	{
		rc_writer_stats stats;

		htable_sender_told(part->apply->sender);
		htable_sender_get_stats(part->apply->sender, &stats);
		foreach_ptr(HtableRowChange, row, part->rows)
		{
			/* With no RPC in flight, a row without an outcome has definitely failed. */
			if (row->outcome == HTABLE_ROW_SENT && stats.in_flight == 0)
				row->outcome = HTABLE_ROW_NOT_SENT;
			/* A row that was only locked does not make the transaction partly written. */
			if (row->outcome == HTABLE_ROW_WRITTEN && !rc_netrow_has_writes(&row->net))
				row->outcome = HTABLE_ROW_NOT_SENT;
			sending->count[row->outcome]++;
		}
		htable_commit_report_add(part->apply, part->rows, true);
	}
	if (htable_journal_item_count() == 0)
		htable_journal_add_batch(&commit->journal, commit->parts);
	htable_journal_set_batch_progress(&commit->journal, commit->parts, true);
}

static int
errhint_for_partial_write(const HtableCommit *commit, const ErrorData *reason)
{
	const HtableApply *first = ((HtableCommitPart *) linitial(commit->shared))->apply;
	bool		is_conflict = reason->sqlerrcode == ERRCODE_T_R_SERIALIZATION_FAILURE;
	bool		endpoint_would_help = list_length(commit->shared) == 1 && !htable_sender_may_join(first->sender);
	const char *what_stays = "What was written is not rolled back.";
	const char *endpoint_hint = "";

	if (commit->exclusive != NIL)
		what_stays = "Exclusive tables are rolled back, but not what was written.";
	if (commit->journal.form == HTABLE_JOURNAL_RANGES)
		return errhint("%s SELECT * FROM htable_last_commit() ends with the batch that has failed. "
					   "The view htable_incomplete_commits keeps the key ranges that were written.", what_stays);
	if (!is_conflict)
		return errhint("%s SELECT * FROM htable_last_commit() shows each row. "
					   "The view htable_incomplete_commits keeps the transaction for htable_commit_finish().",
					   what_stays);
	if (endpoint_would_help)
		endpoint_hint = " After htable_set_endpoint() with 'multirow', the rows of a region are "
			"written together or not at all.";
	return errhint("%s For the entry in the view htable_incomplete_commits, "
				   "htable_commit_finish() writes the other rows, and returns those that have changed. "
				   "Repeat the change of these alone.%s", what_stays, endpoint_hint);
}

/* If any row has or may have been written, replaces the current error by 40003, with the original as its detail. */
static void
raise_if_partly_written(const Sending *sending)
{
	const HtableCommit *commit = sending->commit;
	int64		unknown = sending->count[HTABLE_ROW_UNKNOWN] + sending->count[HTABLE_ROW_SENT] +
		sending->count[HTABLE_ROW_SENT_AGAIN] + sending->count[HTABLE_ROW_REFUSED_AGAIN];
	int64		written = sending->written + sending->count[HTABLE_ROW_WRITTEN];
	ErrorData  *reason;

	if (written + unknown == 0)
		return;
	foreach_ptr(HtableCommitPart, part, commit->shared)
		htable_stamp_written_rows(part->apply, part->writes);
	MemoryContextSwitchTo(commit->context);
	reason = CopyErrorData();
	FlushErrorState();
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("the transaction was written to HBase in part"),
			 errdetail("Rows written: %lld, unknown: %lld, not written: %lld. The reason: %s%s%s",
					   (long long) written, (long long) unknown, (long long) (commit->nrows - written - unknown),
					   reason->message, reason->detail != NULL ? ". " : "",
					   reason->detail != NULL ? reason->detail : ""),
			 errhint_for_partial_write(commit, reason)));
}

static void
raise_rows_were_skipped(const Sending *sending)
{
	bool		has_lost_others = TransactionIdIsValid(GetTopTransactionIdIfAny());

	foreach_ptr(const HtableCommitPart, part, sending->commit->shared)
		htable_sender_told(part->apply->sender);
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("the transaction was written to HBase in part"),
			 errdetail("Rows written: %lld. Rows left out, since other writers had changed them: %lld.%s",
					   (long long) sending->written, (long long) sending->skipped,
					   has_lost_others ? " Changes of local and exclusive tables are rolled back." : ""),
			 errhint("Repeat the change for these rows alone, and then call htable_commit_forget(id): "
					 "SELECT id, r.* FROM htable_incomplete_commits, htable_commit_rows(id) r "
					 "WHERE outcome <> 'written'. CALL htable_in_batches() repeats such rows itself.")));
}

/* ---- batches ---- */

static HtableConflictRule
choose_conflict_rule(const HtableCommit *commit)
{
	bool		has_written = commit->follows_loads;

	if (htable_current_batch.keep_skipped != NULL)
		return HTABLE_CONFLICT_SKIPS;
	if (commit->journal.form != HTABLE_JOURNAL_RANGES || !htable_journal_has_room_for_skipped_rows())
		return HTABLE_CONFLICT_FAILS;
	foreach_ptr(HtableCommitPart, part, commit->shared)
		has_written |= part->apply->has_written;
	return has_written ? HTABLE_CONFLICT_SKIPS : HTABLE_CONFLICT_SKIPS_AFTER_WRITE;
}

/* Some rows are looked up again, and so can meet a conflict. */
static void
load_spilled_states_of_batch(HtableCommit *commit)
{
	foreach_ptr(const HtableCommitPart, part, commit->shared)
	{
		part->apply->on_conflict = choose_conflict_rule(commit);
		htable_row_states_read_from_file(commit->states, &commit->states_read, part->apply, part->writes);
	}
}

static void
send_part(const HtableCommit *commit, const HtableCommitPart *part)
{
	foreach_ptr(HtableRowChange, row, part->rows)
	{
		if (row->outcome != HTABLE_ROW_SKIPPED)
			row->outcome = HTABLE_ROW_SENT;
	}
	part->apply->on_conflict = choose_conflict_rule(commit);
	/* Ask for atomic writes per region only if there are several rows; a single row is atomic anyway. */
	htable_apply_start_sending_rows(part->apply, part->rows, list_length(part->writes) > 1);
	htable_apply_wait_until_written(part->apply);
	htable_stamp_written_rows(part->apply, part->writes);
	if (part->writes != NIL)
		htable_endpoint_learn(part->apply->connection, part->apply->table_name, HTABLE_ENDPOINT_WRITES, true);
}

static void
count_outcomes_of_part(Sending *sending, const HtableCommitPart *part)
{
	MemoryContext caller = MemoryContextSwitchTo(sending->commit->context);

	foreach_ptr(const HtableRowChange, row, part->rows)
	{
		if (row->outcome != HTABLE_ROW_SKIPPED)
		{
			sending->written++;
			continue;
		}
		sending->skipped++;
		if (htable_current_batch.keep_skipped != NULL)
			sending->skipped_keys = lappend(sending->skipped_keys, DatumGetPointer(htable_bytes_datum(row->key)));
	}
	MemoryContextSwitchTo(caller);
}

static void
send_batch(Sending *sending)
{
	HtableCommit *commit = sending->commit;

	htable_journal_set_batch_progress(&commit->journal, commit->parts, false);
	htable_journal_save_current_entry();
	foreach_ptr(HtableCommitPart, part, commit->shared)
		send_part(commit, part);
	foreach_ptr(const HtableCommitPart, part, commit->shared)
	{
		htable_commit_report_add(part->apply, part->rows, false);
		count_outcomes_of_part(sending, part);
	}
	commit->journal.first_item = htable_journal_set_batch_progress(&commit->journal, commit->parts, true);
}

static void
send_all_batches(Sending *sending)
{
	HtableCommit *commit = sending->commit;

	PG_TRY();
	{
		if (commit->single_batch)
			send_batch(sending);
		while (!commit->single_batch && htable_commit_read_next_batch(commit))
		{
			load_spilled_states_of_batch(commit);
			send_batch(sending);
		}
	}
	PG_CATCH();
	{
		record_failed_batch_outcomes(sending);
		raise_if_partly_written(sending);
		PG_RE_THROW();
	}
	PG_END_TRY();
}

void
htable_commit_write_to_hbase(HtableCommit *commit)
{
	MemoryContext caller = MemoryContextSwitchTo(commit->batch_context);
	Sending		sending = {commit};

	send_all_batches(&sending);
	Assert(commit->journal.form == HTABLE_JOURNAL_NOTHING ||
		   commit->journal.first_item + (commit->journal.form == HTABLE_JOURNAL_RANGES ? sending.skipped : 0) ==
		   htable_journal_item_count());
	Assert(commit->states == NULL || commit->states_read == htable_temp_length(commit->states));
	if (sending.skipped_keys != NIL)
		htable_current_batch.keep_skipped(htable_current_batch.arg, sending.skipped_keys);
	else if (sending.skipped > 0)
		raise_rows_were_skipped(&sending);

	/* Exclusive tables need their old entries and their locks until htable_redo_at_xact_end has sent their rows. */
	if (commit->exclusive == NIL)
	{
		htable_indexes_remove_obsolete();
		/* No snapshot may see the next writer of a row without this one. */
		if (!htable_transaction_keeps_images())
			htable_rowlock_end_reservation(commit);
	}
	MemoryContextSwitchTo(caller);
}
