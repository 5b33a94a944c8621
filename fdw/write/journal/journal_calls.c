/*
 * journal_calls.c
 *		The view htable_incomplete_commits, the SQL functions on its entries, and their privileges.
 *
 * An entry belongs to the role that committed.  That role may have written through a view or another role's
 * function, so it sees only what it could select, and finishes only rows of tables that it may write.
 */
#include "journal.h"
#include "fdw/xact/replay/replay.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xlog.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rls.h"
#include "utils/syscache.h"
#include "utils/tuplestore.h"

PG_FUNCTION_INFO_V1(htable_incomplete_commits);
PG_FUNCTION_INFO_V1(htable_commit_attempts);
PG_FUNCTION_INFO_V1(htable_commit_rows);
PG_FUNCTION_INFO_V1(htable_commit_finish);
PG_FUNCTION_INFO_V1(htable_commit_forget);

#define COPIED_DATA_DIRECTORY	"The data directory has been copied or restored since the entry was written."
#define NEEDED_BY_RUN			"It belongs to an unfinished run of htable_in_batches or htable_load_new_files."

/* Returns why htable_commit_finish() refuses the entry, or NULL. */
static const char *
why_commit_cannot_be_finished(const HtableIncompleteCommit *kept)
{
	if (kept->status == RC_JOURNAL_OTHER_VERSION)
		return "The entry has the format of another release.";
	if (kept->status != RC_JOURNAL_OK)
		return "The entry is damaged.";
	if (kept->entry.database != MyDatabaseId)
		return "Its database has been dropped.";
	if (kept->is_copy)
		return COPIED_DATA_DIRECTORY;
	return NULL;
}

/* Is the entry that of a run of htable_in_batches which is neither complete nor given up?  Ignores row security. */
static bool
is_needed_by_run(const HtableIncompleteCommit *kept)
{
	Relation	runs;
	ScanKeyData id;
	SysScanDesc scan;
	bool		exists;

	if (kept->entry.run == 0 || kept->entry.database != MyDatabaseId)
		return false;
	runs = htable_open_any_extension_table(HTABLE_BATCH_RUNS_TABLE, AccessShareLock);
	if (runs == NULL)
		return false;
	ScanKeyInit(&id, 1, BTEqualStrategyNumber, F_INT8EQ, UInt64GetDatum(kept->entry.run));
	scan = systable_beginscan(runs, InvalidOid, false, NULL, 1, &id);
	exists = systable_getnext(scan) != NULL;
	systable_endscan(scan);
	table_close(runs, AccessShareLock);
	return exists;
}

/* Without the entry, the run would change its written rows again. */
static void
refuse_if_needed_by_run(const HtableIncompleteCommit *kept, const char *action)
{
	if (is_needed_by_run(kept))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot %s incomplete commit %lld", action, (long long) kept->id),
				 errdetail_internal("%s", NEEDED_BY_RUN),
				 errhint("Resume the run, or give it up: DELETE FROM " HTABLE_BATCH_RUNS_TABLE " WHERE id = %lld",
						 (long long) kept->entry.run)));
}

/* Is the entry shown in this database?  One whose database is gone, or whose header is unreadable, shows in all. */
static bool
is_shown_in_this_database(const HtableIncompleteCommit *kept)
{
	return kept != NULL && (kept->entry.database == MyDatabaseId ||
							!SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(kept->entry.database)));
}

/* ---- the view ---- */

static void
emit_incomplete_commit(const ReturnSetInfo *result, const HtableIncompleteCommit *kept)
{
	const rc_journal_entry *entry = &kept->entry;
	const char *role = GetUserNameFromId(entry->role, true);
	const char *obstacle = is_needed_by_run(kept) ? NEEDED_BY_RUN : why_commit_cannot_be_finished(kept);
	ArrayBuildState *tables = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	rc_bytes	body = rc_journal_body(entry);
	rc_journal_item item;
	Datum		values[6] = {
		Int64GetDatum(kept->id), htable_instant_show(TIMESTAMPTZOID, entry->time), 0, 0,
		BoolGetDatum(entry->rolled_back)
	};
	bool		nulls[6] = {false, entry->time == 0, role == NULL, entry->nitems == 0};

	for (rc_bytes last = {0}; rc_journal_next_item(&body, &item); last = item.table)
	{
		if (!rc_bytes_equal(item.table, last))
			accumArrayResult(tables, htable_journal_table_datum(&item), false, TEXTOID, CurrentMemoryContext);
		if (obstacle == NULL && htable_journal_item_is_key_range(&item))
			obstacle = "The entry has key ranges in place of rows.";
	}
	if (role != NULL)
		values[2] = CStringGetTextDatum(role);
	values[3] = makeArrayResult(tables, CurrentMemoryContext);
	nulls[4] = entry->time == 0 || (entry->xid != 0 && !entry->rolled_back);
	if (obstacle != NULL)
		values[5] = CStringGetTextDatum(obstacle);
	nulls[5] = obstacle == NULL;
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* Returns the HBase tables of an entry of htable_redo, as an array. */
static Datum
tables_of_redo_entry(const HtableRedoEntry *entry)
{
	ArrayBuildState *tables = initArrayResult(TEXTOID, CurrentMemoryContext, false);

	foreach_ptr(HtableRedoTarget, target, htable_redo_tables_of(entry))
		accumArrayResult(tables, CStringGetTextDatum(htable_host_text(target->table_name)),
						 false, TEXTOID, CurrentMemoryContext);
	return makeArrayResult(tables, CurrentMemoryContext);
}

/* Shows an entry of htable_redo, unless its own session is still sending it, or has just done so. */
static void
emit_redo_entry(const ReturnSetInfo *result, const HtableRedoEntry *entry)
{
	const HtableRedoHead *head = &entry->head;
	const HtableRedoSlot *slot = htable_redo_shared() != NULL ? htable_redo_find_slot(head->id) : NULL;
	const char *role = GetUserNameFromId(head->role, true);
	const char *obstacle = htable_redo_obstacle(head);
	bool		is_inherited = obstacle == NULL && htable_redo_is_inherited(head);
	Datum		values[6] = {0};
	bool		nulls[6] = {false};

	if (!htable_session_may_see(head->role))
		return;
	if (slot != NULL && !slot->is_abandoned)
		return;
	if (slot == NULL && !htable_redo_is_unsent(head->id))
		return;
	/* With htable_fdw.read_only, no search may have found the entry. */
	if (slot == NULL && is_inherited && !RecoveryInProgress())
		htable_redo_record_inherited(head->id);
	if (is_inherited)
		obstacle = COPIED_DATA_DIRECTORY;
	values[0] = Int64GetDatum(head->id);
	values[1] = htable_instant_show(TIMESTAMPTZOID, head->time);
	nulls[2] = role == NULL;
	if (role != NULL)
		values[2] = CStringGetTextDatum(role);
	values[3] = tables_of_redo_entry(entry);
	values[4] = BoolGetDatum(false);
	nulls[5] = obstacle == NULL;
	if (obstacle != NULL)
		values[5] = CStringGetTextDatum(obstacle);
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

Datum
htable_incomplete_commits(PG_FUNCTION_ARGS)
{
	int64	   *ids;
	int			n = htable_journal_list_incomplete(ERROR, &ids);
	MemoryContext caller;

	InitMaterializedSRF(fcinfo, 0);
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal entry",
														 ALLOCSET_DEFAULT_SIZES));
	for (int i = 0; i < n; i++)
	{
		const HtableIncompleteCommit *kept = htable_journal_read_entry(ids[i], false);

		if (is_shown_in_this_database(kept) && !kept->is_finished && htable_session_may_see(kept->entry.role))
			emit_incomplete_commit((ReturnSetInfo *) fcinfo->resultinfo, kept);
		MemoryContextReset(CurrentMemoryContext);
		CHECK_FOR_INTERRUPTS();
	}
	foreach_ptr(const HtableRedoEntry, entry, htable_redo_unsent(&(int64) {0}))
		emit_redo_entry((ReturnSetInfo *) fcinfo->resultinfo, entry);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return (Datum) 0;
}

Datum
htable_commit_attempts(PG_FUNCTION_ARGS)
{
	Relation	table = htable_redo_open(AccessShareLock);
	const HtableRedoEntry *entry = htable_redo_find(table, PG_GETARG_INT64(0));
	HtableRedoFailures failures;
	TupleDesc	columns;

	if (table != NULL)
		table_close(table, AccessShareLock);
	if (entry == NULL || !htable_session_may_see(entry->head.role) || htable_redo_shared() == NULL)
		PG_RETURN_NULL();
	failures = htable_redo_failures(entry->head.id);
	(void) get_call_result_type(fcinfo, NULL, &columns);
	return HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(columns), (Datum[]) {
		Int32GetDatum(failures.count), CStringGetTextDatum(htable_host_text(failures.last_error))
	}, (bool[]) {false, failures.count == 0}));
}

/* ---- rows of htable_redo ---- */

/* Shows a stored action as a row of the journal.  Delete markers of columns appear as cells without a value. */
static HtableJournalRow *
row_of_action(const rc_journal_item *item, const rc_action *action, rc_journal_progress outcome)
{
	HtableJournalRow *row = palloc_object(HtableJournalRow);
	StringInfo	cells = makeStringInfo();
	uint8	   *progress = palloc_object(uint8);

	*progress = outcome;
	*row = (HtableJournalRow) {.item = *item,.progress = progress,.outcome = *progress};
	row->item.relation = (Oid) action->tag;
	row->item.key = action->row;
	row->item.last_key.len = 0;
	row->operation = action->tag >> HTABLE_REDO_OPERATION_SHIFT;
	for (const rc_mutation *mutation = action->mutations; mutation < action->mutations + action->nmutations; mutation++)
	{
		for (const rc_cell *cell = mutation->cells; cell < mutation->cells + mutation->ncells; cell++)
		{
			rc_net_cell shown = {cell->family, cell->qualifier};

			if (mutation->kind == RC_PUT)
				shown.value = cell->value;
			if (mutation->kind == RC_PUT || cell->type == RC_CELL_DELETE_COLUMN)
				appendBinaryStringInfo(cells, (const char *) &shown, sizeof(shown));
		}
	}
	row->recorded = (rc_netrow) {.cells = (rc_net_cell *) cells->data,.ncells = cells->len / sizeof(rc_net_cell)};
	return row;
}

static void
emit_redo_rows(FunctionCallInfo fcinfo, const HtableRedoEntry *entry)
{
	const rc_redo_space *space = &htable_redo_sender(&entry->head, NULL)->space;
	Relation	table = htable_redo_open(AccessShareLock);
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw piece",
																	   ALLOCSET_DEFAULT_SIZES));

	for (int piece = 0; piece <= entry->head.piece; piece++)
	{
		bool		is_unsent = piece + entry->head.unsent > entry->head.piece;
		List	   *rows = NIL;
		rc_journal_item item;
		rc_action	action;

		for (rc_bytes items = htable_redo_read_piece(table, entry, piece); rc_journal_next_item(&items, &item);)
		{
			while (rc_redo_next_action(&item.change, space, &action))
			{
				rc_journal_progress outcome = RC_JOURNAL_WRITTEN;

				if (is_unsent && htable_redo_keys_include(&entry->keys, item.table, action.row))
					outcome = RC_JOURNAL_UNKNOWN;
				rows = lappend(rows, row_of_action(&item, &action, outcome));
			}
		}
		htable_journal_show_rows(fcinfo, rows, false);
		MemoryContextReset(CurrentMemoryContext);
		CHECK_FOR_INTERRUPTS();
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	table_close(table, AccessShareLock);
}

/* ---- the functions ---- */

static void
check_privileges_of_committer(int64 id, Oid role)
{
	if (!has_privs_of_role(GetUserId(), role))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for incomplete commit %lld", (long long) id),
				 errdetail("It needs the privileges of the role that committed.")));
}

/* Returns the entry of htable_redo with this ID, or NULL.  Unless `action` is NULL, it must be no copy. */
static const HtableRedoEntry *
find_redo_entry(int64 id, const char *action)
{
	Relation	table = htable_redo_open(AccessShareLock);
	const HtableRedoEntry *entry = htable_redo_find(table, id);

	if (table != NULL)
		table_close(table, AccessShareLock);
	if (entry == NULL)
		return NULL;
	check_privileges_of_committer(id, entry->head.role);
	if (action != NULL && htable_redo_obstacle(&entry->head) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot %s incomplete commit %lld", action, (long long) id),
				 errdetail_internal("%s", htable_redo_obstacle(&entry->head))));
	return entry;
}

static HtableIncompleteCommit *
read_entry_checking_privileges(int64 id, bool for_update)
{
	HtableIncompleteCommit *kept = htable_journal_read_entry(id, for_update);

	if (!is_shown_in_this_database(kept))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("incomplete commit %lld does not exist", (long long) id)));
	check_privileges_of_committer(id, kept->entry.role);
	return kept;
}

static List *
journal_rows_or_raise(const HtableIncompleteCommit *kept)
{
	int			sqlstate;

	if (kept->status == RC_JOURNAL_OTHER_VERSION)
		sqlstate = ERRCODE_FEATURE_NOT_SUPPORTED;
	else if (kept->status != RC_JOURNAL_OK)
		sqlstate = ERRCODE_DATA_CORRUPTED;
	else if (kept->entry.database != MyDatabaseId)
		sqlstate = ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE;
	else
		return htable_journal_parse_rows(kept);
	ereport(ERROR,
			(errcode(sqlstate),
			 errmsg("cannot read incomplete commit %lld", (long long) kept->id),
			 errdetail_internal("%s", why_commit_cannot_be_finished(kept))));
}

static bool
role_may_write_table(Oid relid, AclMode operation)
{
	foreach_oid(named, lcons_oid(relid, htable_partition_ancestors(relid)))
	{
		if (pg_class_aclcheck(named, GetUserId(), operation) == ACLCHECK_OK &&
			check_enable_rls(named, InvalidOid, true) != RLS_ENABLED &&
			htable_may_name_partition(named, GetUserId(), operation, false))
			return true;
	}
	return false;
}

static void
raise_cannot_finish_commit(const HtableIncompleteCommit *kept, int sqlstate, const char *reason)
{
	ereport(ERROR, (errcode(sqlstate), errmsg("cannot finish incomplete commit %lld", (long long) kept->id),
					errdetail_internal("%s", reason)));
}

/*
 * Raises an error unless the role may write a missing row.  Locks its foreign table as a statement would, which
 * blocks TRUNCATE and htable_move_back().
 */
static void
check_role_may_write_row(const HtableIncompleteCommit *kept, const HtableJournalRow *row, bool is_authorized)
{
	Oid			relid = row->item.relation;
	const char *name;

	if (htable_journal_item_is_key_range(&row->item) || *row->progress >= RC_JOURNAL_WRITTEN)
		return;
	LockRelationOid(relid, RowExclusiveLock);
	name = get_rel_name(relid);
	if (name != NULL && !htable_has_relation(relid))
		raise_cannot_finish_commit(kept, ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE,
								   psprintf("\"%s\" is no longer a foreign table of htable_fdw.", name));
	if (name != NULL && !htable_table_options(relid)->updatable)
		raise_cannot_finish_commit(kept, ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE,
								   psprintf("The option \"updatable\" of foreign table \"%s\" is off.", name));
	if (!is_authorized && (name == NULL || !role_may_write_table(relid, row->operation)))
		raise_cannot_finish_commit(kept, ERRCODE_INSUFFICIENT_PRIVILEGE,
								   "It needs the INSERT, UPDATE or DELETE privilege for each missing row, "
								   "or a superuser.");
	htable_journal_before_write(row->item.server, row->item.user,
								pnstrdup((const char *) row->item.table.data, row->item.table.len));
}

Datum
htable_commit_rows(PG_FUNCTION_ARGS)
{
	const HtableRedoEntry *redo = find_redo_entry(PG_GETARG_INT64(0), "read");
	List	   *rows;

	InitMaterializedSRF(fcinfo, 0);
	if (redo != NULL)
	{
		emit_redo_rows(fcinfo, redo);
		return (Datum) 0;
	}
	rows = journal_rows_or_raise(read_entry_checking_privileges(PG_GETARG_INT64(0), false));
	htable_journal_look_up_outcomes(rows, WARNING);
	htable_journal_show_rows(fcinfo, rows, false);
	return (Datum) 0;
}

typedef struct InheritedRows
{
	HtableLateRows rows;
	bool		checks_uniqueness;	/* No later row of the commit can still give up a value. */
} InheritedRows;

/* Returns false, so that htable_attempt rolls back, and releases the locks. */
static bool
lock_and_index_rows(void *arg)
{
	const InheritedRows *inherited = arg;
	const HtableLateRows *rows = &inherited->rows;
	ErrorData  *taken;

	/* A running build may have passed these rows. */
	LockRelationOid(rows->relid, RowExclusiveLock);
	if ((taken = htable_index_late_rows(*rows)) != NULL && inherited->checks_uniqueness)
	{
		taken->hint = "Change one of the rows. There may be more duplicates, so repeat REINDEX until it succeeds.";
		ThrowErrorData(taken);
	}
	htable_refuse_if_indexes_in_doubt(htable_session_server(rows->connection), rows->table_name);
	return false;
}

/*
 * Neither writers nor index builds wait for an inherited entry, so its own index entries do not suffice.  Only HBase
 * knows which of its old cells are still visible, and so the rows are indexed after they have been written.  A failure
 * is only a warning, since a restored definition may name an index that the original server has dropped.
 */
static void
index_inherited_rows(HtableConnection *connection, const rc_journal_item *item, const rc_redo_space *space,
					 bool is_last_pass)
{
	HtableLateRows rows = {connection, pnstrdup((const char *) item->table.data, item->table.len)};
	StringInfo	keys = makeStringInfo();
	rc_action	action;
	ErrorData  *error;

	for (rc_bytes rest = item->change; rc_redo_next_action(&rest, space, &action); rows.n++)
	{
		appendBinaryStringInfo(keys, (const char *) &action.row, sizeof(rc_bytes));
		rows.relid = (Oid) action.tag;
	}
	rows.keys = (const rc_bytes *) keys->data;
	error = htable_attempt(lock_and_index_rows, &(InheritedRows) {rows, is_last_pass}, true);
	if (error == NULL || (!is_last_pass && error->sqlerrcode != ERRCODE_QUERY_CANCELED))
		return;
	ereport(WARNING,
			(errmsg("the indexes of HBase table \"%s\" may lack rows of the commit", htable_host_text(rows.table_name)),
			 errdetail_internal("%s", htable_redo_error_text(error)),
			 errhint("Run REINDEX TABLE on its foreign table.")));
	if (error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
}

/* The rows of an inherited item that have been sent, while they are compared with HBase. */
typedef struct SentRows
{
	const rc_journal_item *item;
	const rc_redo_space *space;
	const HtableMapping *mapping;	/* NULL if the foreign table is gone. */
	rc_bytes   *actions;		/* The item's actions from each row on; empty once the row has been compared. */
	List	   *changed;		/* An HtableJournalRow for each row that has changed since the commit. */
} SentRows;

/* Does a row show the effect of a put or delete marker?  `time` is the greatest timestamp of the cell's action. */
static bool
shows_effect_of_cell(const SentRows *sent, const rc_row *row, const rc_cell *cell, bool is_put, uint64 time)
{
	const rc_cell *stored = rc_net_find_stored(row, cell->family, cell->qualifier);
	bool		covers_family = cell->type == RC_CELL_DELETE_FAMILY || cell->type == RC_CELL_DELETE_FAMILY_VERSION;

	if (is_put)
	{
		if (stored == NULL)
			return false;
		/* An UPDATE of any column writes the row marker again. */
		return stored->timestamp <= time || (sent->mapping != NULL && htable_cell_is_marker(sent->mapping, cell) &&
											 !htable_cell_is_declared(sent->mapping, cell));
	}
	if (covers_family)
	{
		for (size_t i = 0; i < row->ncells; i++)
		{
			if (row->cells[i].timestamp > time && rc_bytes_equal(row->cells[i].family, cell->family))
				return false;
		}
	}
	return stored == NULL || stored->timestamp <= time;
}

static void
compare_sent_row(void *ctx, int index, const rc_row *row)
{
	SentRows   *sent = ctx;
	bool		is_shown = true;
	uint64		time = 0;
	rc_action	action;

	if (!rc_redo_next_action(&sent->actions[index], sent->space, &action))
		return;
	sent->actions[index].len = 0;
	for (const rc_mutation *each = action.mutations; each < action.mutations + action.nmutations; each++)
	{
		for (size_t i = 0; i < each->ncells; i++)
			time = Max(time, each->cells[i].timestamp);
	}
	for (const rc_mutation *each = action.mutations; each < action.mutations + action.nmutations; each++)
	{
		for (size_t i = 0; i < each->ncells; i++)
			is_shown &= shows_effect_of_cell(sent, row, &each->cells[i], each->kind == RC_PUT, time);
	}
	if (!is_shown)
		sent->changed = lappend(sent->changed, row_of_action(sent->item, &action, RC_JOURNAL_SUPERSEDED));
}

/* Writers do not wait for an inherited entry, and HBase silently hides its cells behind their newer ones. */
static void
report_changed_rows(FunctionCallInfo fcinfo, HtableConnection *connection, const rc_journal_item *item,
					const HtableRedoSender *sender)
{
	SentRows	sent = {item, &sender->space};
	StringInfo	keys = makeStringInfo();
	StringInfo	actions = makeStringInfo();
	HtableMultiGet get = {
		connection, pnstrdup((const char *) item->table.data, item->table.len),.no_values = true,
		.options = &htable_session_options(connection)->tables,.take = compare_sent_row,.ctx = &sent
	};
	rc_action	action;

	for (rc_bytes at = item->change, rest = at; rc_redo_next_action(&rest, sent.space, &action); at = rest)
	{
		/* A row that stays in the entry would seem to be deleted, and is left to the next call. */
		if (!htable_redo_keys_include(sender->rest->keys, item->table, action.row) ||
			htable_redo_keys_include(htable_redo_rest_keys(sender->rest), item->table, action.row))
			continue;
		if (get.nkeys++ == 0)
			sent.mapping = htable_journal_lock_mapping((Oid) action.tag);
		appendBinaryStringInfo(keys, (const char *) &action.row, sizeof(rc_bytes));
		appendBinaryStringInfo(actions, (const char *) &at, sizeof(rc_bytes));
	}
	get.keys = (const rc_bytes *) keys->data;
	sent.actions = (rc_bytes *) actions->data;
	(void) htable_look_up_row_states(&get, PG_INT64_MAX, &(rc_scanner_stats) {0});
	for (int i = 0; i < get.nkeys; i++)
		compare_sent_row(&sent, i, &(rc_row) {.ncells = 0});
	htable_journal_show_rows(fcinfo, sent.changed, true);
	/* An error in a later item discards the result, while these rows leave the entry. */
	foreach_ptr(const HtableJournalRow, row, sent.changed)
	{
		const char *key = NULL;

		if (htable_may_read_row_key_of_table(row->item.relation))
			key = htable_escape_bytes(row->item.key, true);
		ereport(WARNING,
				(errmsg("a row of HBase table \"%s\" has changed since the commit", htable_host_text(get.table_name)),
				 key != NULL ? errdetail("Its row key is %s.", key) : 0,
				 errhint("Check the row. The newer change stays, although it may lack that of the commit.")));
	}
}

static void
after_inherited_item(const HtableRedoReplay *replay, HtableConnection *connection, const rc_journal_item *item,
					 const HtableRedoSender *sender)
{
	index_inherited_rows(connection, item, &sender->space, replay->is_last_pass);
	if (replay->is_last_pass)
		report_changed_rows(replay->arg, connection, item, sender);
}

static List *
tables_of_journal_entry(const HtableIncompleteCommit *kept)
{
	List	   *targets = NIL;
	rc_journal_item item;

	for (rc_bytes body = rc_journal_body(&kept->entry); rc_journal_next_item(&body, &item);)
		targets = htable_append_target(targets, &item, CurrentMemoryContext);
	return targets;
}

/* The log of backups has a COMMIT only if it has committed, and then whole, whatever has reached HBase. */
static void
log_gaps(const List *targets, const char *what)
{
	if (RecoveryInProgress())
		return;
	foreach_ptr(HtableRedoTarget, target, targets)
		htable_backup_log_gap(target->serverid, target->table_name, what, true);
}

List *
htable_journal_finish_entry(HtableIncompleteCommit **entry, HtableJournalWriter write, bool is_authorized)
{
	HtableIncompleteCommit *kept = *entry;
	List	   *rows = journal_rows_or_raise(kept);

	if (why_commit_cannot_be_finished(kept) != NULL)
		raise_cannot_finish_commit(kept, ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE, why_commit_cannot_be_finished(kept));
	foreach_ptr(HtableRedoTarget, target, tables_of_journal_entry(kept))
		htable_fence_change(target->serverid, target->table_name);
	foreach_ptr(HtableJournalRow, row, rows)
		check_role_may_write_row(kept, row, is_authorized);
	/* TRUNCATE locks in the same order: its table, and then the entry. */
	*entry = kept = read_entry_checking_privileges(kept->id, true);
	rows = journal_rows_or_raise(kept);
	/* A backup may begin while the rows are written, and then needs a gap of its own. */
	log_gaps(tables_of_journal_entry(kept), "an incomplete commit was finished");
	write(kept, rows);
	log_gaps(tables_of_journal_entry(kept), "an incomplete commit was finished");
	return rows;
}

Datum
htable_commit_finish(PG_FUNCTION_ARGS)
{
	const HtableRedoEntry *redo;
	HtableIncompleteCommit *kept;
	List	   *rows;

	PreventCommandIfReadOnly("htable_commit_finish()");
	htable_refuse_if_read_only("htable_commit_finish()");
	InitMaterializedSRF(fcinfo, 0);
	if ((redo = find_redo_entry(PG_GETARG_INT64(0), "finish")) != NULL)
	{
		HtableRedoReplay replay = {PG_GETARG_INT64(0), superuser(),.arg = fcinfo};

		(void) htable_redo_require_shared();
		if (htable_redo_is_inherited(&redo->head))
			replay.after_item = after_inherited_item;
		htable_redo_replay(&replay);
		if (replay.error != NULL)
			ReThrowError(replay.error);
		return (Datum) 0;
	}
	kept = read_entry_checking_privileges(PG_GETARG_INT64(0), false);
	refuse_if_needed_by_run(kept, "finish");
	rows = htable_journal_finish_entry(&kept, htable_journal_write_missing_rows, superuser());
	if (kept->is_finished)
		ereport(LOG_SERVER_ONLY, (errmsg("incomplete commit %lld was finished by role \"%s\"",
										 (long long) kept->id, GetUserNameFromId(GetUserId(), false))));
	if (kept->entry.rolled_back)
		ereport(NOTICE, (errmsg("the local changes of commit %lld stay rolled back", (long long) kept->id)));
	htable_journal_show_rows(fcinfo, rows, true);
	return (Datum) 0;
}

/* Gives up the missing rows of an entry.  Returns false if a replay has sent them meanwhile. */
static bool
forget_commit(int64 id)
{
	const HtableRedoEntry *redo = find_redo_entry(id, NULL);
	bool		is_redo = redo != NULL;
	const HtableIncompleteCommit *kept;

	/* A standby has its own journal, and all its transactions are read-only. */
	if (is_redo || !RecoveryInProgress())
		PreventCommandIfReadOnly("htable_commit_forget()");
	if (is_redo && !superuser())
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for incomplete commit %lld", (long long) id),
				 errdetail("Its transaction has committed, so only a superuser can give up its rows.")));
	if (is_redo && redo->head.unsent > 0)
		log_gaps(htable_redo_tables_of(redo), "an incomplete commit was given up");
	if (is_redo)
		return htable_redo_forget(id);
	kept = read_entry_checking_privileges(id, true);
	refuse_if_needed_by_run(kept, "forget");
	log_gaps(tables_of_journal_entry(kept), "an incomplete commit was given up");
	htable_journal_remove(kept);
	return true;
}

Datum
htable_commit_forget(PG_FUNCTION_ARGS)
{
	long long	id = PG_GETARG_INT64(0);

	/* The caller has seen the COMMIT unfinished, and would repeat its transaction. */
	if (!forget_commit(id))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("commit %lld has finished itself meanwhile", id),
				 errhint("All its rows are written. Do not repeat the transaction.")));
	ereport(LOG_SERVER_ONLY, (errmsg("incomplete commit %lld was dropped by role \"%s\"",
									 id, GetUserNameFromId(GetUserId(), false))));
	PG_RETURN_VOID();
}
