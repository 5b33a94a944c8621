/*
 * bulk_commit.c
 *		The steps of COMMIT for bulk loads; fdw/transaction.c has their order.
 *
 * A failure before the first hand-over leaves HBase as it was.  A later one becomes 40003, which lists the
 * ranges that are loaded.  The staged files are removed in any case, before the transaction ends, because an abort
 * callback must not wait.
 */
#include "bulk_parts.h"

#include "storage/ipc.h"

/* A piece is staged again at most so often in a row while no other is loaded. */
#define MOST_ROUNDS			10

/* Removing the files of a load may take so many ms: after a success, and while an error or a cancel waits. */
#define CLEANING_TIME		60000
#define HASTY_CLEANING_TIME	5000

/* An error lists at most so many key ranges of a table. */
#define MOST_RANGES			20

/* This is HConstants.MAX_ROW_LENGTH. */
#define LONGEST_KEY		PG_INT16_MAX

typedef struct BulkCommit
{
	MemoryContext context;
	List	   *stagings;
} BulkCommit;

/* This is the COMMIT that is running, or NULL. */
static BulkCommit *running = NULL;

/* ---- staging ---- */

static void
staging_at_end(void *arg)
{
	HtableStaging *staging = arg;

	rc_bulkload_close(staging->files);
	staging->files = NULL;
}

static HtableStaging *
begin_staging(HtableLoad *load, bool is_trial)
{
	HtableStaging *staging = palloc0(sizeof(HtableStaging));
	rc_bytes	table = htable_text_bytes(load->table_name);
	rc_error	err;
	rc_status	status;

	htable_refuse_if_read_only("a bulk load");
	/* A trigger may have begun the load while another statement was changing the table. */
	htable_pending_refuse_changes(load->serverid, load->table_name, "load in bulk into");
	staging->load = load;
	staging->connection = htable_session_acquire(load->serverid, load->userid);
	htable_session_hold(staging->connection);
	staging->storage = htable_file_storage(htable_bulk_storage(staging->connection), load->userid);
	staging->desc = is_trial ? NULL : htable_bulk_describe(staging->connection, load);
	if (htable_write_observer != NULL && !is_trial)
		staging->observed = htable_write_observer->begin(load->table_name, true);
	htable_at_reset(CurrentMemoryContext, staging_at_end, staging);
	status = rc_bulkload_open(htable_session_client(staging->connection),
							  htable_session_client(staging->storage->connection), table,
							  htable_session_options(staging->connection)->bulk_url, &staging->files, &err);
	htable_bulk_check(staging, status, &err);
	return staging;
}

/* HBase does not list its staging directories to users, so the log names one that a crash would leave. */
static void
prepare_directory(HtableStaging *staging)
{
	rc_error	err;
	rc_status	status;

	htable_session_set_deadline(staging->connection);
	htable_session_set_deadline(staging->storage->connection);
	while ((status = rc_bulkload_prepare(staging->files, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	if (status == RC_INVALID)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("cannot stage files for HBase table \"%s\" in the storage of foreign server \"%s\"",
						htable_host_text(staging->load->table_name), htable_session_server_name(staging->storage->connection)),
				 errdetail_internal("%s", htable_host_text(err.message)),
				 errhint("Let \"storage\" contain HBase's root directory, or set the option \"bulk_url\".")));
	htable_bulk_check(staging, status, &err);
	ereport(LOG_SERVER_ONLY,
			(errmsg("bulk load of HBase table \"%s\" stages its files in \"%s\"", htable_host_text(staging->load->table_name),
					htable_host_text(rc_bulkload_directory(staging->files)))));
}

static int
count_pieces(const HtableStaging *staging, rc_bulk_state state)
{
	int			n = 0;

	for (int i = 0; i < staging->npieces; i++)
		n += staging->pieces[i].state == state;
	return n;
}

static void
stage_load(HtableStaging *staging)
{
	const HtableLoad *load = staging->load;

	prepare_directory(staging);
	htable_bulk_choose_time(staging);
	htable_bulk_stage_files(staging);
	staging->may_tie = load->latest >= 0 && htable_bulk_may_meet(staging, load->earliest, load->latest + 1);
	if ((staging->has_type[HTABLE_BULK_TIMED_NULL] && staging->may_tie) ||
		(staging->has_type[HTABLE_BULK_KEPT] && htable_bulk_may_meet(staging, 0, PG_INT64_MAX)))
		htable_bulk_verify(staging, RC_BULK_STAGED);
	if (count_pieces(staging, RC_BULK_RESTAGE) > 0)
		htable_bulk_stage_files(staging);
}

/* Only an upload shows whether the storage may be written. */
static void
stage_empty_file(HtableStaging *staging)
{
	uint64_t	number;
	rc_error	err;
	rc_status	status;

	prepare_directory(staging);
	while ((status = rc_bulkload_upload(staging->files, 0, NULL, NULL, &number, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	htable_bulk_check(staging, status, &err);
}

/* ---- the journal ---- */

void
htable_bulk_record(void)
{
	ListCell   *lc;

	foreach(lc, running->stagings)
	{
		HtableStaging *staging = lfirst(lc);
		const HtableLoad *load = staging->load;
		HtableWriter writer = {load->userid, list_length(load->relids) == 1 ? linitial_oid(load->relids) : InvalidOid};
		rc_bytes   *keys = staging->recorded = palloc(sizeof(rc_bytes) * 2 * staging->npieces);

		staging->first_item = htable_journal_count();
		for (; staging->nrecorded < staging->npieces; staging->nrecorded++, keys += 2)
		{
			keys[0] = htable_bytes_copy(staging->pieces[staging->nrecorded].first_row);
			keys[1] = htable_bytes_copy(staging->pieces[staging->nrecorded].last_row);
			htable_journal_add_range(htable_journal_target(staging->connection, load->serverid, load->table_name, &writer), keys[0], keys[1]);
		}
	}
}

static rc_journal_progress
progress_of(const rc_bulk_piece *piece)
{
	if (piece->state == RC_BULK_LOADED)
		return RC_JOURNAL_WRITTEN;
	return piece->state == RC_BULK_SENT || piece->may_be_loaded ? RC_JOURNAL_UNKNOWN : RC_JOURNAL_NOT_WRITTEN;
}

/* A range has several pieces once it has been staged again. */
static void
mark_ranges(const HtableStaging *staging, bool has_outcomes)
{
	const rc_bytes *keys = staging->recorded;

	for (int i = 0; i < staging->nrecorded; i++, keys += 2)
	{
		const rc_bulk_piece *piece = htable_bulk_piece_of(staging, keys[0]);
		const rc_bulk_piece *last = htable_bulk_piece_of(staging, keys[1]);

		while (piece < last && progress_of(piece) == progress_of(last))
			piece++;
		htable_journal_mark(staging->first_item + i, has_outcomes && piece == last ? progress_of(last) : RC_JOURNAL_UNKNOWN);
	}
}

/* ---- handing over ---- */

static void
show_hand_over(const HtableStaging *staging)
{
	char		text[NAMEDATALEN * 2];

	snprintf(text, sizeof(text), "handing over %d/%d of %s", count_pieces(staging, RC_BULK_LOADED), staging->npieces, staging->load->table_name);
	htable_progress_show(text);
}

static void
hand_over(HtableStaging *staging)
{
	for (int rounds = 1, loaded = 0;; rounds++)
	{
		rc_error	err;
		rc_status	status;

		/* Phoenix may have created an index while the files were being staged. */
		htable_bulk_check_table(staging->connection, staging->load->table_name, staging->desc);
		htable_session_set_deadline(staging->connection);
		htable_session_set_deadline(staging->storage->connection);
		do
		{
			show_hand_over(staging);
			htable_bulk_heed_interrupts();
		} while ((status = rc_bulkload_hand_over(staging->files, staging->pieces, staging->npieces, &err)) == RC_INTERRUPTED);
		htable_bulk_check(staging, status, &err);
		if (staging->may_tie && count_pieces(staging, RC_BULK_RESTAGE) == 0)
			htable_bulk_verify(staging, RC_BULK_LOADED);
		if (count_pieces(staging, RC_BULK_RESTAGE) == 0)
			return;
		rounds = count_pieces(staging, RC_BULK_LOADED) > loaded ? 0 : rounds;
		loaded = Max(loaded, count_pieces(staging, RC_BULK_LOADED));
		if (rounds >= MOST_ROUNDS)
			ereport(ERROR,
					(errcode(ERRCODE_CONNECTION_FAILURE),
					 errmsg("files for HBase table \"%s\" were not loaded in %d attempts", htable_host_text(staging->load->table_name), MOST_ROUNDS),
					 errdetail("Each time a response was lost, or a region was split or flushed.")));
		htable_bulk_stage_files(staging);
	}
}

/* A mirror that is created before this finds the rows in its first copy. */
static void
tell_observer(const HtableStaging *staging)
{
	HtableBulkReader *reader = htable_bulk_read(staging->load);
	StringInfoData buffer;
	const bytea *record;

	initStringInfo(&buffer);
	while ((record = htable_bulk_next(reader)) != NULL)
	{
		htable_write_observer->wrote(staging->observed, htable_bulk_key(record, &buffer), true);
		htable_write_observer->flush(staging->observed, false);
	}
	htable_write_observer->flush(staging->observed, true);
}

/* ---- failures ---- */

static const char *
outcome_of(const rc_bulk_piece *piece)
{
	return progress_of(piece) == RC_JOURNAL_WRITTEN ? "loaded" : progress_of(piece) == RC_JOURNAL_UNKNOWN ? "unknown" : "not loaded";
}

static bool
may_read_keys(const HtableLoad *load)
{
	ListCell   *lc;

	foreach(lc, load->relids)
	{
		if (!htable_may_read_key_of(lfirst_oid(lc)))
			return false;
	}
	return true;
}

/* Appends the outcomes of a load's key ranges, and returns whether any may have been loaded. */
static bool
describe_ranges(StringInfo out, const HtableStaging *staging)
{
	const rc_bulk_piece *pieces = staging->pieces;
	bool		shows_keys = may_read_keys(staging->load);
	bool		touched = false;
	int			ranges = 0;

	appendStringInfo(out, "HBase table \"%s\":", htable_host_text(staging->load->table_name));
	for (int from = 0, to; from < staging->npieces; from = to)
	{
		const char *outcome = outcome_of(&pieces[from]);

		for (to = from + 1; to < staging->npieces && strcmp(outcome_of(&pieces[to]), outcome) == 0;)
			to++;
		touched |= strcmp(outcome, "not loaded") != 0;
		if (ranges++ >= MOST_RANGES)
			continue;
		if (shows_keys)
			appendStringInfo(out, "%s \"%s\" to \"%s\" %s", from > 0 ? "," : "",
							 htable_show_bytes((const char *) pieces[from].first_row.data, pieces[from].first_row.len),
							 htable_show_bytes((const char *) pieces[to - 1].last_row.data, pieces[to - 1].last_row.len), outcome);
		else
			appendStringInfo(out, "%s %d regions %s", from > 0 ? "," : "", to - from, outcome);
	}
	if (ranges > MOST_RANGES)
		appendStringInfo(out, ", and %d more ranges", ranges - MOST_RANGES);
	appendStringInfoString(out, ".\n");
	return touched;
}

/* Notes in the journal what may have been written, and returns it, or NULL if HBase is as it was. */
static char *
describe_outcome(const BulkCommit *commit)
{
	bool		touched = false;
	StringInfoData detail;
	ListCell   *lc;

	initStringInfo(&detail);
	foreach(lc, commit->stagings)
	{
		mark_ranges(lfirst(lc), true);
		touched |= describe_ranges(&detail, lfirst(lc));
	}
	return touched ? detail.data : NULL;
}

static void
clean_up(BulkCommit *commit, int patience)
{
	ListCell   *lc;

	foreach(lc, commit->stagings)
	{
		HtableStaging *staging = lfirst(lc);
		const char *directory = staging->files != NULL ? rc_bulkload_directory(staging->files) : NULL;
		char		name[MAXPGPATH];
		rc_error	err;

		if (staging->files == NULL)
			continue;
		strlcpy(name, directory != NULL ? directory : "", sizeof(name));
		if (rc_bulkload_clean(staging->files, patience, &err) != RC_OK)
		{
			ereport(WARNING,
					(errmsg("could not remove the staged files in \"%s\"", htable_host_text(name)),
					 errdetail_internal("%s", htable_host_text(err.message))));
			/* The other loads would wait for the same server. */
			patience = Min(patience, HASTY_CLEANING_TIME) / 5 + 1;
		}
		staging_at_end(staging);
	}
	htable_progress_show(NULL);
}

static void
clean_up_at_exit(int code, Datum arg)
{
	BulkCommit *commit = running;
	char	   *outcome;

	if (commit == NULL)
		return;
	running = NULL;
	outcome = describe_outcome(commit);
	if (outcome != NULL)
		ereport(WARNING,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("the bulk load was written to HBase in part"),
				 errdetail_internal("%sThe session ends.", outcome)));
	clean_up(commit, HASTY_CLEANING_TIME);
}

void
htable_bulk_fail(void)
{
	BulkCommit *commit = running;
	ErrorData  *reason;
	char	   *outcome;

	if (commit == NULL)
		PG_RE_THROW();
	running = NULL;
	MemoryContextSwitchTo(commit->context);
	reason = CopyErrorData();
	FlushErrorState();
	outcome = describe_outcome(commit);
	clean_up(commit, HASTY_CLEANING_TIME);
	if (outcome == NULL)
		ReThrowError(reason);
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("the bulk load was written to HBase in part"),
			 errdetail_internal("%sThe reason: %s%s%s", outcome, reason->message, reason->detail != NULL ? ". " : "", reason->detail != NULL ? reason->detail : ""),
			 errhint("What was loaded is not rolled back. Loading the same rows again is safe.%s%s",
					 reason->hint != NULL ? " " : "", reason->hint != NULL ? reason->hint : "")));
}

/* ---- the steps ---- */

void
htable_bulk_hand_over(void)
{
	MemoryContext caller = MemoryContextSwitchTo(running->context);
	ListCell   *lc;

	foreach(lc, running->stagings)
	{
		HtableStaging *staging = lfirst(lc);

		mark_ranges(staging, false);
		if (staging->nrecorded > 0)
			htable_journal_save();
		hand_over(staging);
		mark_ranges(staging, true);
		htable_sizes_forget(staging->connection, staging->load->table_name);
		if (staging->observed != NULL)
			tell_observer(staging);
	}
	MemoryContextSwitchTo(caller);
}

static void
stage_all(List *loads, bool is_trial)
{
	static bool cleans_at_exit = false;
	MemoryContext caller;
	ListCell   *lc;

	Assert(running == NULL);
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurTransactionContext, "htable_fdw bulk COMMIT", ALLOCSET_DEFAULT_SIZES));
	running = palloc0(sizeof(BulkCommit));
	running->context = CurrentMemoryContext;
	foreach(lc, loads)
		running->stagings = lappend(running->stagings, begin_staging(lfirst(lc), is_trial));
	/* This runs before the callbacks that the connections have registered. */
	if (!cleans_at_exit)
		before_shmem_exit(clean_up_at_exit, (Datum) 0);
	cleans_at_exit = true;
	foreach(lc, running->stagings)
		(is_trial ? stage_empty_file : stage_load) (lfirst(lc));
	MemoryContextSwitchTo(caller);
}

bool
htable_bulk_stage_loads(List *loads)
{
	List	   *filled = NIL;
	ListCell   *lc;

	foreach(lc, loads)
	{
		if (htable_temp_length(((HtableLoad *) lfirst(lc))->rows) > 0)
			filled = lappend(filled, lfirst(lc));
	}
	if (filled == NIL)
		return false;
	stage_all(filled, false);
	return true;
}

void
htable_bulk_finish(void)
{
	BulkCommit *commit = running;
	ListCell   *lc;

	running = NULL;
	clean_up(commit, CLEANING_TIME);
	foreach(lc, commit->stagings)
		htable_bulk_outwait_time(lfirst(lc));
	MemoryContextDelete(commit->context);
}

/* ---- before COMMIT ---- */

/* Runs all steps for one load.  A trial only raises the errors of the storage that COMMIT would. */
static void
run_steps(HtableLoad *load, bool is_trial)
{
	PG_TRY();
	{
		stage_all(list_make1(load), is_trial);
		if (!is_trial)
		{
			htable_wal_flush();
			htable_bulk_hand_over();
		}
		htable_bulk_finish();
	}
	PG_CATCH();
	{
		htable_bulk_fail();
	}
	PG_END_TRY();
}

/* The trial before the first row leaves nothing staged, since a rollback could not remove it. */
void
htable_bulk_add(HtableLoad *load, const HtableBulkRow *row)
{
	if (unlikely(row->key.len == 0 || row->key.len > LONGEST_KEY))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a row key must have between 1 and %d bytes", LONGEST_KEY)));
	if (unlikely(row->userid != load->userid) && htable_temp_length(load->rows) > 0)
		htable_bulk_refuse(load->table_name, "The transaction loads it as another role, too.", "End the transaction first.");
	load->userid = row->userid;
	if (unlikely(load->sequence == 0))
		run_steps(load, true);
	htable_bulk_append(load, row);
}

void
htable_bulk_load_now(Oid serverid, const char *table_name)
{
	HtableLoad *load = htable_load_find(serverid, table_name);

	if (load == NULL)
		return;
	htable_session_has_written();
	htable_table_lock(table_name, true);
	if (htable_temp_length(load->rows) > 0)
		run_steps(load, false);
	htable_load_end(load);
}
