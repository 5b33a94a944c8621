/*
 * journal_resume.c
 *		Finishes a COMMIT to exclusive tables that a crash has interrupted, for the first statement that needs it.
 *
 * All sessions are new after a crash, and each calls this file before it uses one of the entry's tables.  So the
 * lock on the entry keeps all readers and writers out.  The entry names foreign servers and user mappings of its
 * own database, so a session of another database starts a background worker there.
 */
#include "journal.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

PGDLLEXPORT void htable_finisher_main(Datum database);

bool
htable_journal_is_resumable(const HtableIncompleteCommit *kept)
{
	return kept != NULL && kept->entry.finishes_itself && !kept->is_finished && !kept->is_copy &&
		SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(kept->entry.database));
}

/*
 * Finishes an entry in this process.  Always returns false, so that htable_attempt rolls back and releases the
 * locks.  Locks the foreign tables before the entry, in the same order as ALTER TABLE.
 */
static bool
finish_commit_in_this_process(void *id)
{
	HtableIncompleteCommit *kept = htable_journal_read_entry(*(int64 *) id, false);
	rc_bytes	body = kept != NULL ? rc_journal_body(&kept->entry) : htable_text_bytes("");
	rc_journal_item item;

	while (rc_journal_next_item(&body, &item))
		LockRelationOid(item.relation, AccessShareLock);
	kept = htable_journal_read_entry(*(int64 *) id, true);
	if (!htable_journal_is_resumable(kept))
		return false;
	htable_journal_write_missing_rows(kept, htable_journal_parse_rows(kept));
	if (kept->is_finished)
	{
		ereport(LOG_SERVER_ONLY,
				(errmsg("incomplete commit %lld was finished automatically", (long long) kept->id), errhidestmt(true)));
		return false;
	}
	kept->entry.finishes_itself = false;
	htable_journal_update_entry_file(kept);
	ereport(WARNING,
			(errmsg("could not finish incomplete commit %lld automatically", (long long) kept->id),
			 errdetail("Some of its rows have been changed since."),
			 errhint("See the view htable_incomplete_commits.")));
	return false;
}

void
htable_finisher_main(Datum database)
{
	int64		id = htable_finisher_begin(database);

	(void) finish_commit_in_this_process(&id);
	CommitTransactionCommand();
}

static void
finish_commit_in_bgworker(const HtableIncompleteCommit *kept)
{
	bool		has_run = htable_run_finisher("htable_finisher_main", kept->entry.database, kept->id);

	if (htable_journal_is_resumable(htable_journal_read_entry(kept->id, false)))
		htable_raise_finisher_failure(kept->entry.database, kept->id, has_run);
}

static void
finish_commit_errcontext_callback(void *id)
{
	errcontext("finishing commit %lld, which a crash has interrupted", (long long) *(int64 *) id);
}

/*
 * Finishes an interrupted COMMIT.  Uses a background worker for another database, and in parallel mode, which allows
 * no subtransaction.
 */
void
htable_resume_interrupted_commit(int64 id)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal entry",
																	   ALLOCSET_DEFAULT_SIZES));
	const HtableIncompleteCommit *kept = htable_journal_read_entry(id, false);
	ErrorContextCallback context = {error_context_stack, finish_commit_errcontext_callback, &id};
	ErrorData  *error = NULL;

	error_context_stack = &context;
	if (htable_journal_is_resumable(kept) && (kept->entry.database != MyDatabaseId || IsInParallelMode()))
		finish_commit_in_bgworker(kept);
	else if (htable_journal_is_resumable(kept))
		error = htable_attempt(finish_commit_in_this_process, &id, true);
	error_context_stack = context.previous;
	if (error != NULL && error->sqlerrcode != ERRCODE_QUERY_CANCELED && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		error->hint = psprintf("%s%sEach statement tries again. If the commit can never be finished, "
							   "htable_commit_forget(%lld) gives up its missing rows.",
							   error->hint != NULL ? error->hint : "", error->hint != NULL ? " " : "", (long long) id);
	if (error != NULL)
		ReThrowError(error);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}
