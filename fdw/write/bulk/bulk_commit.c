/*
 * bulk_commit.c
 *		The steps of COMMIT for bulk loads; fdw/transaction.c has their order.
 *
 * A failure before the first hand-over leaves HBase as it was.  A later one becomes 40003, which lists the
 * ranges that are loaded.  The staged files are removed in any case, before the transaction ends, because an abort
 * callback must not wait.
 */
#include "bulk_parts.h"
#include "fdw/core/base/progress.h"
#include "fdw/xact/replay/replay.h"

#include "storage/ipc.h"

/*
 * Maximum number of consecutive attempts to have region servers load the staged files, in which no further key range
 * gets loaded.
 */
#define MAX_LOAD_TRIES_WITHOUT_PROGRESS			10

/* Timeout for removing the staged files of a load that has succeeded. */
#define FILE_CLEANUP_TIMEOUT_MS			60000

/* Timeout for removing the staged files while an error or a cancel waits to be reported. */
#define CLEANUP_ON_ERROR_TIMEOUT_MS	5000

/* Maximum number of key ranges per table that an error message lists. */
#define MAX_KEY_RANGES_IN_MESSAGE			20

/* Maximum length of a row key in HBase (HConstants.MAX_ROW_LENGTH). */
#define MAX_ROW_KEY_BYTES		PG_INT16_MAX

typedef struct BulkCommit
{
	MemoryContext context;
	List	   *stagings;		/* one HtableStagedLoad per load */
} BulkCommit;

/* State of the bulk loads that are being committed; NULL outside the steps of COMMIT. */
static BulkCommit *running = NULL;

/* ---- staging ---- */

static void
close_staged_files(void *arg)
{
	HtableStagedLoad *staging = arg;

	rc_bulkload_close(staging->files);
	staging->files = NULL;
}

/*
 * Opens the connections to HBase and to the storage for one load. Checks the table again, unless this is only a test
 * that the storage is writable (is_trial).
 */
static HtableStagedLoad *
open_load_connections(HtablePendingBulkLoad *load, bool is_trial)
{
	HtableStagedLoad *staging = palloc0(sizeof(HtableStagedLoad));
	rc_bytes	table = htable_text_bytes(load->table_name);
	rc_error	err;
	rc_status	status;

	htable_refuse_if_read_only("a bulk load");
	/* A trigger may have begun the load while another statement was changing the table. */
	htable_pending_refuse_changes(load->serverid, load->table_name, "load in bulk into");
	staging->load = load;
	staging->connection = htable_session_acquire(load->serverid, load->userid);
	htable_session_hold(staging->connection);
	staging->storage = htable_open_file_storage(htable_bulk_storage_server_oid(staging->connection), load->userid);
	if (!is_trial)
		staging->desc = htable_bulk_describe_checked_table(staging->connection, load);
	if (htable_write_observer != NULL && !is_trial)
		staging->observer_state = htable_write_observer->begin(load->table_name, true);
	htable_at_reset(CurrentMemoryContext, close_staged_files, staging);
	status = rc_bulkload_open(htable_session_client(staging->connection),
							  htable_session_client(staging->storage->connection), table,
							  htable_session_options(staging->connection)->bulk_url, &staging->files, &err);
	htable_bulk_raise_unless_ok(staging, status, &err);
	return staging;
}

/*
 * Creates the staging directory.  HBase does not let users list these directories, so the name goes to the server log
 * in case a crash leaves the directory behind.
 */
static void
create_staging_directory(HtableStagedLoad *staging)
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
						htable_host_text(staging->load->table_name),
						htable_session_server_name(staging->storage->connection)),
				 errdetail_internal("%s", htable_host_text(err.message)),
				 errhint("Let \"storage\" contain HBase's root directory, or set the option \"bulk_url\".")));
	htable_bulk_raise_unless_ok(staging, status, &err);
	ereport(LOG_SERVER_ONLY,
			(errmsg("bulk load of HBase table \"%s\" stages its files in \"%s\"",
					htable_host_text(staging->load->table_name),
					htable_host_text(rc_bulkload_directory(staging->files)))));
}

static int
count_key_ranges_in_state(const HtableStagedLoad *staging, rc_bulk_state state)
{
	int			n = 0;

	for (int i = 0; i < staging->npieces; i++)
		n += staging->pieces[i].state == state;
	return n;
}

/*
 * Writes and uploads a load's HFiles, and compares the rows that depend on stored cells with HBase. Writes those files
 * again that the comparison has changed.
 */
static void
write_and_verify_hfiles(HtableStagedLoad *staging)
{
	const HtablePendingBulkLoad *load = staging->load;

	create_staging_directory(staging);
	htable_bulk_choose_load_timestamp(staging);
	htable_bulk_stage_files(staging);
	staging->timestamps_may_collide = load->latest >= 0 &&
		htable_bulk_table_may_have_cells(staging, load->earliest, load->latest + 1);
	if ((staging->has_type[HTABLE_BULK_NULL_WITH_TIMESTAMP] && staging->timestamps_may_collide) ||
		(staging->has_type[HTABLE_BULK_CELL_MUST_BE_NULL] &&
		 htable_bulk_table_may_have_cells(staging, 0, PG_INT64_MAX)))
		htable_bulk_verify_against_table(staging, RC_BULK_STAGED);
	if (count_key_ranges_in_state(staging, RC_BULK_RESTAGE) > 0)
		htable_bulk_stage_files(staging);
}

/* Uploads an empty file, which is the only way to find out whether the storage is writable. */
static void
upload_empty_test_file(HtableStagedLoad *staging)
{
	uint64_t	number;
	rc_error	err;
	rc_status	status;

	create_staging_directory(staging);
	while ((status = rc_bulkload_upload(staging->files, 0, NULL, NULL, &number, &err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	htable_bulk_raise_unless_ok(staging, status, &err);
}

/* ---- the journal ---- */

void
htable_bulk_journal_key_ranges(void)
{
	foreach_ptr(HtableStagedLoad, staging, running->stagings)
	{
		const HtablePendingBulkLoad *load = staging->load;
		HtableChangeOrigin writer = htable_change_origin(NULL, load->userid);
		rc_bytes   *keys = staging->journal_keys = palloc(sizeof(rc_bytes) * 2 * staging->npieces);

		if (list_length(load->relids) == 1)
			writer.relid = linitial_oid(load->relids);
		staging->first_journal_item = htable_journal_item_count();
		for (; staging->njournal_ranges < staging->npieces; staging->njournal_ranges++, keys += 2)
		{
			keys[0] = htable_bytes_copy(staging->pieces[staging->njournal_ranges].first_row);
			keys[1] = htable_bytes_copy(staging->pieces[staging->njournal_ranges].last_row);
			htable_journal_add_range(htable_journal_item_template(staging->connection, load->serverid, load->table_name,
																  &writer), keys[0], keys[1]);
		}
	}
}

static rc_journal_progress
journal_state_of_key_range(const rc_bulk_region_files *piece)
{
	if (piece->state == RC_BULK_LOADED)
		return RC_JOURNAL_WRITTEN;
	if (piece->state == RC_BULK_SENT || piece->may_be_loaded)
		return RC_JOURNAL_UNKNOWN;
	return RC_JOURNAL_NOT_WRITTEN;
}

/*
 * Records in the commit journal whether each key range was loaded; "unknown" for all unless has_outcomes. A range that
 * was staged again may have been split, and is unknown if its parts differ.
 */
static void
record_range_states_in_journal(const HtableStagedLoad *staging, bool has_outcomes)
{
	const rc_bytes *keys = staging->journal_keys;

	for (int i = 0; i < staging->njournal_ranges; i++, keys += 2)
	{
		const rc_bulk_region_files *piece = htable_bulk_key_range_of_row(staging, keys[0]);
		const rc_bulk_region_files *last = htable_bulk_key_range_of_row(staging, keys[1]);
		rc_journal_progress progress = RC_JOURNAL_UNKNOWN;

		while (piece < last && journal_state_of_key_range(piece) == journal_state_of_key_range(last))
			piece++;
		if (has_outcomes && piece == last)
			progress = journal_state_of_key_range(last);
		htable_journal_set_item_progress(staging->first_journal_item + i, progress);
	}
}

/* ---- handing over ---- */

/*
 * Has the region servers load all staged HFiles, and writes files again where a split, flush or lost response requires
 * it.
 */
static void
have_servers_load_hfiles(HtableStagedLoad *staging)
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
			htable_bulk_report_step(staging, "handing over", count_key_ranges_in_state(staging, RC_BULK_LOADED),
									staging->npieces);
			htable_bulk_check_interrupts();
		} while ((status = rc_bulkload_load_staged_files(staging->files, staging->pieces, staging->npieces,
														 &err)) == RC_INTERRUPTED);
		htable_bulk_raise_unless_ok(staging, status, &err);
		if (staging->timestamps_may_collide && count_key_ranges_in_state(staging, RC_BULK_RESTAGE) == 0)
			htable_bulk_verify_against_table(staging, RC_BULK_LOADED);
		if (count_key_ranges_in_state(staging, RC_BULK_RESTAGE) == 0)
			return;
		if (count_key_ranges_in_state(staging, RC_BULK_LOADED) > loaded)
			rounds = 0;
		loaded = Max(loaded, count_key_ranges_in_state(staging, RC_BULK_LOADED));
		if (rounds >= MAX_LOAD_TRIES_WITHOUT_PROGRESS)
			ereport(ERROR,
					(errcode(ERRCODE_CONNECTION_FAILURE),
					 errmsg("files for HBase table \"%s\" were not loaded in %d attempts",
							htable_host_text(staging->load->table_name), MAX_LOAD_TRIES_WITHOUT_PROGRESS),
					 errdetail("Each time a response was lost, or a region was split or flushed.")));
		htable_bulk_stage_files(staging);
	}
}

/*
 * Reports the loaded row keys to the hook that keeps mirror tables current. A mirror that is created before this call
 * finds the rows in its initial copy.
 */
static void
report_loaded_keys_to_observer(const HtableStagedLoad *staging)
{
	HtableBulkReader *reader = htable_bulk_reader_open(staging->load);
	StringInfoData buffer;
	const bytea *record;

	initStringInfo(&buffer);
	while ((record = htable_bulk_read_next_record(reader)) != NULL)
	{
		htable_write_observer->wrote(staging->observer_state, htable_bulk_record_row_key(record, &buffer), true);
		htable_write_observer->flush(staging->observer_state, false);
	}
	htable_write_observer->flush(staging->observer_state, true);
}

/* ---- failures ---- */

static const char *
key_range_outcome_text(const rc_bulk_region_files *piece)
{
	switch (journal_state_of_key_range(piece))
	{
		case RC_JOURNAL_WRITTEN:
			return "loaded";
		case RC_JOURNAL_UNKNOWN:
			return "unknown";
		default:
			return "not loaded";
	}
}

static bool
role_may_see_row_keys(const HtablePendingBulkLoad *load)
{
	foreach_oid(relid, load->relids)
	{
		if (!htable_may_read_row_key_of_table(relid))
			return false;
	}
	return true;
}

/* Appends the outcomes of a load's key ranges, and returns whether any may have been loaded. */
static bool
describe_key_range_outcomes(StringInfo out, const HtableStagedLoad *staging)
{
	const rc_bulk_region_files *pieces = staging->pieces;
	bool		shows_keys = role_may_see_row_keys(staging->load);
	bool		touched = false;
	int			ranges = 0;

	appendStringInfo(out, "HBase table \"%s\":", htable_host_text(staging->load->table_name));
	for (int from = 0, to; from < staging->npieces; from = to)
	{
		const char *outcome = key_range_outcome_text(&pieces[from]);

		for (to = from + 1; to < staging->npieces && strcmp(key_range_outcome_text(&pieces[to]), outcome) == 0;)
			to++;
		touched |= strcmp(outcome, "not loaded") != 0;
		if (ranges++ >= MAX_KEY_RANGES_IN_MESSAGE)
			continue;
		if (from > 0)
			appendStringInfoChar(out, ',');
		if (shows_keys)
			appendStringInfo(out, " \"%s\" to \"%s\" %s",
							 htable_show_bytes((const char *) pieces[from].first_row.data, pieces[from].first_row.len),
							 htable_show_bytes((const char *) pieces[to - 1].last_row.data,
											   pieces[to - 1].last_row.len), outcome);
		else
			appendStringInfo(out, " %d regions %s", to - from, outcome);
	}
	if (ranges > MAX_KEY_RANGES_IN_MESSAGE)
		appendStringInfo(out, ", and %d more ranges", ranges - MAX_KEY_RANGES_IN_MESSAGE);
	appendStringInfoString(out, ".\n");
	return touched;
}

/*
 * Records in the journal which key ranges may have been loaded, and returns a description of them for an error
 * message.  Returns NULL if HBase is unchanged.
 */
static char *
journal_and_describe_failure(const BulkCommit *commit)
{
	bool		touched = false;
	StringInfoData detail;

	initStringInfo(&detail);
	foreach_ptr(const HtableStagedLoad, staging, commit->stagings)
	{
		record_range_states_in_journal(staging, true);
		touched |= describe_key_range_outcomes(&detail, staging);
	}
	return touched ? detail.data : NULL;
}

/* Time at which the removal of the staged files has begun. */
static TimestampTz cleanup_began;

/* A cancel leaves the removal as much time as an error would. */
static bool
cleanup_is_canceled(void)
{
	return (QueryCancelPending || ProcDiePending) &&
		TimestampDifferenceExceeds(cleanup_began, GetCurrentTimestamp(), CLEANUP_ON_ERROR_TIMEOUT_MS);
}

/* Removes the staged files of all loads.  A failure is only a WARNING. */
static void
remove_staged_files(BulkCommit *commit, int timeout_ms)
{
	cleanup_began = GetCurrentTimestamp();
	foreach_ptr(HtableStagedLoad, staging, commit->stagings)
	{
		const char *directory;
		char		name[MAXPGPATH];
		rc_error	err;

		if (staging->files == NULL)
			continue;
		directory = rc_bulkload_directory(staging->files);
		strlcpy(name, directory != NULL ? directory : "", sizeof(name));
		if (rc_bulkload_clean(staging->files, timeout_ms, cleanup_is_canceled, &err) != RC_OK)
		{
			ereport(WARNING,
					(errmsg("could not remove the staged files in \"%s\"", htable_host_text(name)),
					 errdetail_internal("%s", htable_host_text(err.message))));
			/* Shorten the timeout, since the other loads would wait for the same server. */
			timeout_ms = Min(timeout_ms, CLEANUP_ON_ERROR_TIMEOUT_MS) / 5 + 1;
		}
		close_staged_files(staging);
	}
	htable_progress_report(NULL, 0, 0);
}

static void
remove_staged_files_at_exit(int code, Datum arg)
{
	BulkCommit *commit = running;
	char	   *outcome;

	if (commit == NULL)
		return;
	running = NULL;
	outcome = journal_and_describe_failure(commit);
	if (outcome != NULL)
		ereport(WARNING,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("the bulk load was written to HBase in part"),
				 errdetail_internal("%sThe session ends.", outcome)));
	remove_staged_files(commit, CLEANUP_ON_ERROR_TIMEOUT_MS);
}

void
htable_bulk_clean_up_and_rethrow(void)
{
	BulkCommit *commit = running;
	ErrorData  *reason;
	char	   *outcome;
	const char *detail;
	const char *hint;

	if (commit == NULL)
		PG_RE_THROW();
	running = NULL;
	MemoryContextSwitchTo(commit->context);
	reason = CopyErrorData();
	FlushErrorState();
	outcome = journal_and_describe_failure(commit);
	remove_staged_files(commit, CLEANUP_ON_ERROR_TIMEOUT_MS);
	if (outcome == NULL)
		ReThrowError(reason);
	detail = reason->detail != NULL ? reason->detail : "";
	hint = reason->hint != NULL ? reason->hint : "";
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("the bulk load was written to HBase in part"),
			 errdetail_internal("%sThe reason: %s%s%s", outcome, reason->message, reason->detail != NULL ? ". " : "",
								detail),
			 errhint("What was loaded is not rolled back. Loading the same rows again is safe.%s%s",
					 reason->hint != NULL ? " " : "", hint)));
}

/* ---- the steps ---- */

void
htable_bulk_load_staged_files(void)
{
	MemoryContext caller = MemoryContextSwitchTo(running->context);

	foreach_ptr(HtableStagedLoad, staging, running->stagings)
	{
		record_range_states_in_journal(staging, false);
		if (staging->njournal_ranges > 0)
			htable_journal_save_current_entry();
		have_servers_load_hfiles(staging);
		htable_progress_count_rows(htable_text_bytes(staging->load->table_name), 0, 0, staging->nrows);
		record_range_states_in_journal(staging, true);
		htable_sizes_forget(staging->connection, staging->load->table_name);
		if (staging->observer_state != NULL)
			report_loaded_keys_to_observer(staging);
	}
	MemoryContextSwitchTo(caller);
}

static void
stage_hfiles_of_all_loads(List *loads, bool is_trial)
{
	static bool cleans_at_exit = false;
	MemoryContext caller;

	Assert(running == NULL);
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurTransactionContext, "htable_fdw bulk COMMIT",
														 ALLOCSET_DEFAULT_SIZES));
	running = palloc0(sizeof(BulkCommit));
	running->context = CurrentMemoryContext;
	foreach_ptr(HtablePendingBulkLoad, load, loads)
		running->stagings = lappend(running->stagings, open_load_connections(load, is_trial));
	/* Register the cleanup after the connections' exit callbacks, so that it runs before them. */
	if (!cleans_at_exit)
		before_shmem_exit(remove_staged_files_at_exit, (Datum) 0);
	cleans_at_exit = true;
	foreach_ptr(HtableStagedLoad, staging, running->stagings)
	{
		if (is_trial)
			upload_empty_test_file(staging);
		else
			write_and_verify_hfiles(staging);
	}
	MemoryContextSwitchTo(caller);
}

bool
htable_bulk_stage_loads(List *loads)
{
	List	   *filled = NIL;

	foreach_ptr(HtablePendingBulkLoad, load, loads)
	{
		if (htable_temp_length(load->rows) > 0)
			filled = lappend(filled, load);
	}
	if (filled == NIL)
		return false;
	htable_pending_show_rows_to_write();
	stage_hfiles_of_all_loads(filled, false);
	return true;
}

void
htable_bulk_clean_up_after_load(void)
{
	BulkCommit *commit = running;

	running = NULL;
	remove_staged_files(commit, FILE_CLEANUP_TIMEOUT_MS);
	foreach_ptr(HtableStagedLoad, staging, commit->stagings)
		htable_bulk_wait_for_server_clocks(staging);
	MemoryContextDelete(commit->context);
}

/* ---- before COMMIT ---- */

/*
 * Runs the steps of COMMIT for one load. With is_trial nothing is loaded; only the storage errors that COMMIT would
 * meet are raised.
 */
static void
stage_and_load_hfiles_now(HtablePendingBulkLoad *load, bool is_trial)
{
	PG_TRY();
	{
		stage_hfiles_of_all_loads(list_make1(load), is_trial);
		if (!is_trial)
		{
			htable_wal_flush();
			htable_bulk_load_staged_files();
		}
		htable_bulk_clean_up_after_load();
	}
	PG_CATCH();
	{
		htable_bulk_clean_up_and_rethrow();
	}
	PG_END_TRY();
}

/*
 * Before the first row, a trial upload tests the storage.  The trial removes its file at once, since a rollback could
 * not do so.
 */
void
htable_bulk_add_row(HtablePendingBulkLoad *load, const HtableBulkRow *row)
{
	if (unlikely(row->key.len == 0 || row->key.len > MAX_ROW_KEY_BYTES))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a row key must have between 1 and %d bytes", MAX_ROW_KEY_BYTES)));
	if (unlikely(row->userid != load->userid) && htable_temp_length(load->rows) > 0)
		htable_bulk_refuse_load(load->table_name, "The transaction loads it as another role, too.",
								"End the transaction first.");
	load->userid = row->userid;
	if (unlikely(load->sequence == 0))
		stage_and_load_hfiles_now(load, true);
	htable_bulk_write_row_to_temp_file(load, row);
	htable_progress_count_buffered_row();
}

void
htable_bulk_load_now(Oid serverid, const char *table_name)
{
	HtablePendingBulkLoad *load = htable_load_find(serverid, table_name);

	if (load == NULL)
		return;
	htable_session_has_written();
	htable_table_lock(table_name, true);
	htable_redo_before_write(table_name, (rc_bytes) {0});
	htable_progress_expect_writes(table_name);
	if (htable_temp_length(load->rows) > 0)
		stage_and_load_hfiles_now(load, false);
	htable_discard_bulk_load(load);
}
