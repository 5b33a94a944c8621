/*
 * load_new_files.c
 *		CALL htable_load_new_files(): loads groups of files, and keeps a damaged one from stopping the others.
 *
 * If a group fails, its halves are loaded, down to the single file.  No failure is final, since the target may be
 * its cause: each call tries the file again, and ends with an error.
 */
#include "file_loads.h"
#include "fdw/write/journal/journal.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

/* Limits of a group.  Larger ones would save few commits, and be read more often in the search for a damaged file. */
#define MAX_GROUP_FILES		4000
#define MAX_GROUP_BYTES		(8 * 1024 * 1024)

/* Each bulk load makes HBase flush its regions, so it gets larger groups. */
#define MAX_BULK_GROUP_BYTES	(1024 * 1024 * 1024)

/* Transactions for a single file that fail because of concurrent changes. */
#define MAX_CONFLICTS_OF_FILE	10

/* A key of a run has a file's size, modification time and path. */
#define KEY_FORMAT	"%llu %lld %s"

typedef struct Call
{
	HtableLoad	load;
	List	   *files;			/* The HtableUnloadedFiles. */
	List	   *interrupted_runs;	/* The target's HtableRuns that may have written a part of their rows. */

	/* The current group. */
	List	   *group;
	HtableRun	run;
	int64		rows_of_group;
	bool		has_outdated_file;	/* One of its files has changed since the listing. */
	const ErrorData *error;		/* Why its only file cannot be loaded. */

	int64		files_loaded;
	int64		files_failed;
	int64		rows_loaded;
	const char *first_failure;	/* The path of the first file that has failed. */
} Call;

PG_FUNCTION_INFO_V1(htable_load_new_files);

/* ---- interrupted groups ---- */

static List *
files_of_run(const HtableRun *run)
{
	HtableBatch batch = htable_first_batch(run, 0, false);
	List	   *files = NIL;

	for (int i = 0; i < batch.nkeys; i++)
	{
		HtableFileEntry *file = palloc_object(HtableFileEntry);
		char	   *rest = pnstrdup((const char *) batch.keys[i].data, batch.keys[i].len);

		file->size = strtou64(rest, &rest, 10);
		file->modified = strtoi64(rest, &rest, 10);
		file->path = rest + 1;
		files = lappend(files, file);
	}
	return files;
}

/* A copy of the server, or a promoted standby, lacks the journal. */
static bool
may_have_written_part(const Call *call, const HtableRun *run)
{
	return htable_journal_entries_of_run(run) != NIL ||
		(!call->load.is_local && strcmp(run->origin, htable_origin_of_run(call->load.target)) != 0);
}

/* A run counts its files as left once the log has them, so that the user's changes of their rows stay. */
static void
log_interrupted_runs(void *arg)
{
	Call	   *call = arg;

	htable_create_load_log(&call->load);
	foreach_ptr(HtableRun, run, htable_find_runs_of_loads(call->load.target))
	{
		HtableLoad	its_load = {run->statement, call->load.target, run->server};

		if (!may_have_written_part(call, run))
		{
			htable_delete_run(run);
			continue;
		}
		if (run->rows_left == 0)
		{
			const List *files = files_of_run(run);

			htable_log_interrupted_files(&its_load, files);
			htable_count_rows_of_run(run, 0, list_length(files));
		}
		call->interrupted_runs = lappend(call->interrupted_runs, run);
	}
}

/*
 * Ends the runs whose files are complete now.  If this statement cannot complete its own, an operator gets the
 * journal's entries.  Other runs stay, and raise an alert.
 */
static void
end_interrupted_runs(void *arg)
{
	Call	   *call = arg;

	foreach_ptr(const HtableRun, run, call->interrupted_runs)
	{
		HtableLoad	its_load = {run->statement, call->load.target, run->server};
		bool		is_complete = htable_files_are_loaded(&its_load, files_of_run(run), run->started_at);
		bool		needs_operator = strcmp(run->statement, call->load.statement) == 0 && !call->load.can_complete;

		if (is_complete)
			htable_remove_entries_of_run(run);
		if (is_complete || needs_operator)
			htable_delete_run(run);
	}
}

/* ---- failed files ---- */

static const char *
join_lines(const char *first, const char *second)
{
	if (first == NULL)
		return second;
	if (second == NULL)
		return first;
	return psprintf("%s\n%s", first, second);
}

static void
log_failure(void *arg)
{
	Call	   *call = arg;
	const ErrorData *error = call->error;
	const char *cause = join_lines(error->message, error->detail);

	htable_log_failed_files(&call->load, call->group, join_lines(cause, join_lines(error->hint, error->context)));
}

/* psql hides the context of a warning, so the detail has the record's place. */
static void
report_failure(Call *call, const ErrorData *error)
{
	const HtableFileEntry *file = linitial(call->group);
	const char *detail = join_lines(error->detail, error->context);

	call->error = error;
	htable_take_step(log_failure, call);
	if (call->files_failed++ == 0)
		call->first_failure = file->path;
	ereport(WARNING,
			(errcode(error->sqlerrcode),
			 errmsg("could not load file \"%s\": %s", htable_host_text(file->path), error->message),
			 detail != NULL ? errdetail_internal("%s", detail) : 0,
			 error->hint != NULL ? errhint("%s", error->hint) : 0));
}

/* Would the error meet other files too, or has the user asked for it? */
static bool
stops_the_call(const ErrorData *error)
{
	switch (ERRCODE_TO_CATEGORY(error->sqlerrcode))
	{
		case ERRCODE_CONNECTION_EXCEPTION:
		case ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION:
		case ERRCODE_INSUFFICIENT_RESOURCES:
		case ERRCODE_OPERATOR_INTERVENTION:
			return true;
		default:
			return error->sqlerrcode == ERRCODE_FDW_TABLE_NOT_FOUND || error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
	}
}

/* ---- a group ---- */

static void
begin_run(void *arg)
{
	Call	   *call = arg;
	List	   *keys = NIL;

	foreach_ptr(const HtableFileEntry, file, call->group)
		keys = lappend(keys, cstring_to_text(psprintf(KEY_FORMAT, (unsigned long long) file->size,
													  (long long) file->modified, file->path)));
	call->run = htable_create_run(call->load.target, call->load.statement, call->load.server);
	htable_add_batch(&call->run, keys, false);
}

static void
end_run(void *call)
{
	htable_delete_run(&((Call *) call)->run);
}

static void
refuse_to_load_rows_twice(const HtableLoad *load, const HtableUnloadedFile *file)
{
	if (file->has_changed && !(load->is_upsert && load->is_repeatable))
		ereport(ERROR,
				(errcode(ERRCODE_DATA_EXCEPTION),
				 errmsg("the file has changed since it was loaded"),
				 errdetail("Only an upsert loads a file again, and only if it has no BEFORE trigger, volatile "
						   "function, changing key or use of the table's former values."),
				 errhint("Remove the file, or delete its row in htable_loaded_files to load it as a new one.")));
	if (file->is_interrupted && !load->can_complete)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_EXCEPTION),
				 errmsg("an interrupted COMMIT may have loaded a part of the file"),
				 errdetail("The statement or a trigger would have another effect if it ran again."),
				 errhint("Repair the entry in the view htable_incomplete_commits. Then set loaded_at in the file's row "
						 "of htable_loaded_files, or delete that row to load the file as a new one.")));
}

static void
insert_group(void *arg)
{
	Call	   *call = arg;
	const HtableUnloadedFile *first = linitial(call->group);
	QueryDesc  *desc;

	htable_current_batch = (HtableCurrentBatch) {
		call->run.id,.reads_files = true,.files = call->group,.has_outdated_file = &call->has_outdated_file
	};
	desc = htable_start_allowed_load(&call->load, first->is_interrupted);
	foreach_ptr(const HtableUnloadedFile, file, call->group)
		refuse_to_load_rows_twice(&call->load, file);
	call->rows_of_group = htable_end_batch_statement(desc, true);
	htable_log_loaded_files(&call->load, call->group);
	/* If the run has been given up, the journal would not keep this COMMIT for it. */
	htable_count_rows_of_run(&call->run, 0, 0);
	end_run(call);
}

/* Returns the error of a group that has written nothing, or NULL if it is loaded. */
static ErrorData *
try_group(Call *call)
{
	ErrorData  *error;

	call->has_outdated_file = false;
	htable_take_step(begin_run, call);
	if ((error = htable_try_transaction(insert_group, call)) == NULL)
		return NULL;
	if (call->run.id != 0 && htable_journal_entries_of_run(&call->run) != NIL)
	{
		error->hint = "Repeat the CALL, which goes on with these files.";
		ReThrowError(error);
	}
	htable_take_step(end_run, call);
	if (stops_the_call(error))
		ReThrowError(error);
	return error;
}

/* A change of the loaded file is no conflict: only the next call lists it again, and then takes it for the newest. */
static bool
is_conflict(const Call *call, const ErrorData *error)
{
	return htable_is_worth_retrying(error) && !call->has_outdated_file;
}

/* The order of an upsert's files must not depend on other writers' timing, so later files wait for the next call. */
static void
stop_if_upsert_has_conflict(const Call *call, ErrorData *error)
{
	const HtableFileEntry *file = linitial(call->group);

	if (!call->load.depends_on_order || !is_conflict(call, error))
		return;
	error->hint = psprintf("Repeat the CALL, which goes on with the file \"%s\".", htable_host_text(file->path));
	ReThrowError(error);
}

/* Loads the files from `first` to before `end`. */
static void
load_group(Call *call, int first, int end)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw group", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	bool		is_single_file = end - first == 1;
	int			conflicts = 0;
	ErrorData  *error;

	htable_progress_report("loading files", first, list_length(call->files));
	call->group = NIL;
	for (int i = first; i < end; i++)
		call->group = lappend(call->group, list_nth(call->files, i));
	do
		error = try_group(call);
	while (error != NULL && is_single_file && is_conflict(call, error) && ++conflicts < MAX_CONFLICTS_OF_FILE);

	if (error == NULL)
	{
		call->files_loaded += end - first;
		call->rows_loaded += call->rows_of_group;
	}
	else if (is_single_file)
	{
		report_failure(call, error);
		stop_if_upsert_has_conflict(call, error);
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	if (error != NULL && !is_single_file)
	{
		load_group(call, first, (first + end) / 2);
		load_group(call, (first + end) / 2, end);
	}
}

/* Returns the end of the group that begins with a file.  One that has failed before will probably do so again. */
static int
end_of_group(const Call *call, int first)
{
	const HtableUnloadedFile *head = list_nth(call->files, first);
	uint64		max_bytes = call->load.is_bulk ? MAX_BULK_GROUP_BYTES : MAX_GROUP_BYTES;
	uint64		bytes = head->entry.size;
	int			end = first + 1;

	if (head->has_failed)
		return end;
	for (; end < Min(list_length(call->files), first + MAX_GROUP_FILES); end++)
	{
		const HtableUnloadedFile *file = list_nth(call->files, end);

		bytes += file->entry.size;
		if (bytes > max_bytes || file->has_failed || file->is_interrupted != head->is_interrupted)
			break;
	}
	return end;
}

/* ---- the call ---- */

/* Starts the statement without files, which checks it and the privileges. */
static QueryDesc *
start_without_files(Call *call)
{
	htable_current_batch.reads_files = true;
	return htable_start_allowed_load(&call->load, false);
}

static void
check_statement(void *call)
{
	(void) htable_end_batch_statement(start_without_files(call), false);
}

/* The statement's own scan lists the files, so that its role and its predicates on paths apply. */
static void
find_files(void *arg)
{
	Call	   *call = arg;
	QueryDesc  *desc = start_without_files(call);
	const List *listing = NIL;

	htable_progress_report("listing files", 0, 0);
	if (htable_current_batch.file_scan != NULL)
		listing = htable_list_files_of_scan(htable_current_batch.file_scan);
	call->files = htable_find_unloaded_files(&call->load, listing);
	(void) htable_end_batch_statement(desc, false);
}

static void
load_all_files(void *arg)
{
	Call	   *call = arg;

	htable_take_step(log_interrupted_runs, call);
	htable_take_step(find_files, call);
	for (int first = 0, end; first < list_length(call->files); first = end)
	{
		end = end_of_group(call, first);
		load_group(call, first, end);
	}
	if (call->interrupted_runs != NIL)
		htable_take_step(end_interrupted_runs, call);
}

/* Calls of other statements may list the same files, or find this one's run. */
static void
load_after_other_statements(void *call)
{
	htable_run_alone(psprintf("%u", ((Call *) call)->load.target), true, load_all_files, call);
}

Datum
htable_load_new_files(PG_FUNCTION_ARGS)
{
	Call		call = {{htable_begin_batches(fcinfo, "htable_load_new_files")}};

	htable_take_step(check_statement, &call);
	htable_run_alone(psprintf("%u %s", call.load.target, call.load.statement), false, load_after_other_statements,
					 &call);
	if (call.files_failed > 0)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_EXCEPTION),
				 errmsg("could not load %lld of %d files", (long long) call.files_failed, list_length(call.files)),
				 errdetail("The first is \"%s\". The warnings and the table htable_loaded_files have the causes. "
						   "The other files are loaded and committed.", htable_host_text(call.first_failure)),
				 errhint("Each call tries them again, until they load or are removed.")));
	return htable_end_batches(fcinfo, (Datum[]) {Int64GetDatum(call.files_loaded), Int64GetDatum(call.rows_loaded)});
}
