/*
 * journal_calls.c
 *		The view htable_incomplete_commits, the SQL functions on its entries, and their privileges.
 *
 * An entry belongs to the role that committed.  That role may have written through a view or another role's
 * function, so it sees only what it could select, and finishes only rows of tables that it may write.
 */
#include "journal.h"

#include "access/xlog.h"
#include "catalog/partition.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rls.h"
#include "utils/syscache.h"
#include "utils/tuplestore.h"

PG_FUNCTION_INFO_V1(htable_incomplete_commits);
PG_FUNCTION_INFO_V1(htable_commit_rows);
PG_FUNCTION_INFO_V1(htable_commit_finish);
PG_FUNCTION_INFO_V1(htable_commit_forget);

/* The columns of one foreign table that the current role may see. */
typedef struct VisibleColumns
{
	Oid			relid;
	bool		shows_key;
	const HtableMapping *mapping;	/* NULL if the foreign table is gone. */
	Bitmapset  *unreadable;
} VisibleColumns;

static Datum
item_table_name_datum(const rc_journal_item *item)
{
	return CStringGetTextDatum(htable_host_text(pnstrdup((const char *) item->table.data, item->table.len)));
}

/* Returns why htable_commit_finish() refuses the entry, or NULL. */
static const char *
why_commit_cannot_be_finished(const HtableIncompleteCommit *kept)
{
	if (kept->status != RC_JOURNAL_OK)
		return kept->status == RC_JOURNAL_OTHER_VERSION ? "The entry has the format of another release." :
			"The entry is damaged.";
	if (kept->entry.database != MyDatabaseId)
		return "Its database has been dropped.";
	return kept->is_copy ? "The data directory has been copied or restored since the entry was written." : NULL;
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
	const char *obstacle = why_commit_cannot_be_finished(kept);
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
			accumArrayResult(tables, item_table_name_datum(&item), false, TEXTOID, CurrentMemoryContext);
		if (obstacle == NULL && htable_journal_item_is_key_range(&item))
			obstacle = "The entry has key ranges in place of rows.";
	}
	values[2] = role != NULL ? CStringGetTextDatum(role) : 0;
	values[3] = makeArrayResult(tables, CurrentMemoryContext);
	nulls[4] = entry->time == 0 || (entry->xid != 0 && !entry->rolled_back);
	values[5] = obstacle != NULL ? CStringGetTextDatum(obstacle) : 0;
	nulls[5] = obstacle == NULL;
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
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return (Datum) 0;
}

/* ---- rows ---- */

static VisibleColumns
visible_columns_of_table(Oid relid)
{
	const HtableMapping *mapping;

	LockRelationOid(relid, AccessShareLock);
	mapping = htable_has_relation(relid) ? htable_mapping_try(relid) : NULL;
	return (VisibleColumns) {
		relid, htable_may_read_row_key_of_table(relid), mapping,
		mapping != NULL ? htable_unreadable_columns(mapping) : NULL
	};
}

/*
 * May the role see this cell?  A change may have cells of other foreign tables, or cells that no table declares.
 * Several columns may share one cell.
 */
static bool
may_see_cell(const VisibleColumns *visibility, rc_bytes family, rc_bytes qualifier)
{
	const HtableMapping *mapping = visibility->mapping;

	for (int i = 0; mapping != NULL && i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || column->element != 0 || bms_is_member(i + 1, visibility->unreadable))
			continue;
		if ((column->kind == HTABLE_COLUMN_CELL && rc_bytes_equal(column->family, family) &&
			 rc_bytes_equal(column->qualifier, qualifier)) ||
			(column->kind == HTABLE_COLUMN_MAP && rc_bytes_equal(column->family, family) &&
			 htable_map_has(column, qualifier)) ||
			(column->kind == HTABLE_COLUMN_VALUE && visibility->unreadable == NULL &&
			 htable_mapping_reads_family(mapping, family)))
			return true;
	}
	return superuser();
}

/* Sets arrays[0] to the names, and arrays[1] to the values, of the cells that the role may see. */
static void
make_visible_cell_arrays(const VisibleColumns *visibility, const rc_netrow *net, Datum *arrays)
{
	ArrayBuildState *names = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	ArrayBuildState *values = initArrayResult(BYTEAOID, CurrentMemoryContext, false);

	for (size_t i = 0; i < net->ncells + net->nversions; i++)
	{
		const rc_net_version *version = i < net->ncells ? NULL : &net->versions[i - net->ncells];
		rc_net_cell cell = version == NULL ? net->cells[i] :
			(rc_net_cell) {version->family, version->qualifier, version->value, version->timestamp};
		char	   *name;

		if (!may_see_cell(visibility, cell.family, cell.qualifier))
			continue;
		name = psprintf("%s:%s", htable_show_bytes((const char *) cell.family.data, cell.family.len),
						TextDatumGetCString(DirectFunctionCall2(binary_encode, htable_bytes_datum(cell.qualifier),
																CStringGetTextDatum("escape"))));
		accumArrayResult(names, CStringGetTextDatum(name), false, TEXTOID, CurrentMemoryContext);
		accumArrayResult(values, cell.value.data != NULL ? htable_bytes_datum(cell.value) : 0, cell.value.data == NULL,
						 BYTEAOID, CurrentMemoryContext);
	}
	arrays[0] = makeArrayResult(names, CurrentMemoryContext);
	arrays[1] = makeArrayResult(values, CurrentMemoryContext);
}

/* Returns the privilege that a statement would need for this change.  An upsert counts as INSERT. */
static AclMode
privilege_needed_for_change(const rc_netrow *net)
{
	bool		needs_row = net->nexists > 0;
	bool		has_values = net->ncells > 0;

	for (size_t i = 0; i < net->ncompared; i++)
		needs_row |= net->compared[i].value.data != NULL;
	for (size_t i = 0; i < net->nversions; i++)
	{
		needs_row |= net->versions[i].seen.data != NULL;
		has_values |= net->versions[i].value.data != NULL;
	}
	return !has_values ? ACL_DELETE : needs_row ? ACL_UPDATE : ACL_INSERT;
}

static void
emit_journal_row(const ReturnSetInfo *result, const VisibleColumns *visibility, const HtableJournalRow *row)
{
	const ForeignServer *server = GetForeignServerExtended(row->item.server, FSV_MISSING_OK);
	bool		is_range = htable_journal_item_is_key_range(&row->item);
	AclMode		operation = privilege_needed_for_change(&row->recorded);
	Datum		values[9] = {
		server != NULL ? CStringGetTextDatum(server->servername) : 0, item_table_name_datum(&row->item),
		htable_bytes_datum(row->item.key),
		CStringGetTextDatum(htable_journal_progress_name(row->outcome)), htable_bytes_datum(row->item.last_key),
		BoolGetDatum(*row->progress == RC_JOURNAL_WRITTEN),
		CStringGetTextDatum(*row->progress == RC_JOURNAL_LOCKED ? "SELECT" : operation == ACL_DELETE ? "DELETE" :
							operation == ACL_UPDATE ? "UPDATE" : "INSERT")
	};
	bool		nulls[9] = {
		server == NULL, false, !visibility->shows_key, false, !visibility->shows_key || !is_range,
		*row->progress != RC_JOURNAL_WRITTEN && *row->progress != RC_JOURNAL_NOT_WRITTEN, is_range, is_range, is_range
	};

	make_visible_cell_arrays(visibility, &row->recorded, &values[7]);
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

static void
emit_journal_rows(FunctionCallInfo fcinfo, List *rows, bool only_missing)
{
	MemoryContext row_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal row",
													  ALLOCSET_DEFAULT_SIZES);
	VisibleColumns	visibility = visible_columns_of_table(InvalidOid);
	ListCell   *lc;

	InitMaterializedSRF(fcinfo, 0);
	foreach(lc, rows)
	{
		const HtableJournalRow *row = lfirst(lc);
		MemoryContext caller;

		if (row->item.relation != visibility.relid)
			visibility = visible_columns_of_table(row->item.relation);
		caller = MemoryContextSwitchTo(row_context);
		if (row->outcome != RC_JOURNAL_LOCKED && (!only_missing || row->outcome != RC_JOURNAL_WRITTEN))
			emit_journal_row((ReturnSetInfo *) fcinfo->resultinfo, &visibility, row);
		MemoryContextReset(MemoryContextSwitchTo(caller));
	}
}

/* ---- the functions ---- */

static HtableIncompleteCommit *
read_entry_checking_privileges(int64 id, bool for_update)
{
	HtableIncompleteCommit *kept = htable_journal_read_entry(id, for_update);

	if (!is_shown_in_this_database(kept))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("incomplete commit %lld does not exist", (long long) id)));
	if (!has_privs_of_role(GetUserId(), kept->entry.role))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for incomplete commit %lld", (long long) id),
				 errdetail("It needs the privileges of the role that committed.")));
	return kept;
}

static List *
journal_rows_or_raise(const HtableIncompleteCommit *kept)
{
	if (kept->status != RC_JOURNAL_OK || kept->entry.database != MyDatabaseId)
		ereport(ERROR,
				(errcode(kept->status == RC_JOURNAL_OK ? ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE :
						 kept->status == RC_JOURNAL_OTHER_VERSION ? ERRCODE_FEATURE_NOT_SUPPORTED :
						 ERRCODE_DATA_CORRUPTED),
				 errmsg("cannot read incomplete commit %lld", (long long) kept->id),
				 errdetail_internal("%s", why_commit_cannot_be_finished(kept))));
	return htable_journal_parse_rows(kept);
}

static bool
role_may_write_table(Oid relid, AclMode operation)
{
	ListCell   *lc;

	foreach(lc, lcons_oid(relid, get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL))
	{
		if (pg_class_aclcheck(lfirst_oid(lc), GetUserId(), operation) == ACLCHECK_OK &&
			check_enable_rls(lfirst_oid(lc), InvalidOid, true) != RLS_ENABLED)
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
check_role_may_write_row(const HtableIncompleteCommit *kept, const HtableJournalRow *row)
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
	if (!superuser() && (name == NULL || !role_may_write_table(relid, privilege_needed_for_change(&row->recorded))))
		raise_cannot_finish_commit(kept, ERRCODE_INSUFFICIENT_PRIVILEGE,
								   "It needs the INSERT, UPDATE or DELETE privilege for each missing row, "
								   "or a superuser.");
	htable_journal_before_write(row->item.server, row->item.user,
								pnstrdup((const char *) row->item.table.data, row->item.table.len));
}

Datum
htable_commit_rows(PG_FUNCTION_ARGS)
{
	List	   *rows = journal_rows_or_raise(read_entry_checking_privileges(PG_GETARG_INT64(0), false));

	htable_journal_look_up_outcomes(rows, WARNING);
	emit_journal_rows(fcinfo, rows, false);
	return (Datum) 0;
}

Datum
htable_commit_finish(PG_FUNCTION_ARGS)
{
	HtableIncompleteCommit *kept;
	List	   *rows;
	ListCell   *lc;

	PreventCommandIfReadOnly("htable_commit_finish()");
	htable_refuse_if_read_only("htable_commit_finish()");
	kept = read_entry_checking_privileges(PG_GETARG_INT64(0), false);
	rows = journal_rows_or_raise(kept);
	if (why_commit_cannot_be_finished(kept) != NULL)
		raise_cannot_finish_commit(kept, ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE, why_commit_cannot_be_finished(kept));
	foreach(lc, rows)
		check_role_may_write_row(kept, lfirst(lc));
	/* TRUNCATE locks in the same order: its table, and then the entry. */
	kept = read_entry_checking_privileges(kept->id, true);
	rows = journal_rows_or_raise(kept);
	htable_journal_write_missing_rows(kept, rows);
	if (kept->is_finished)
		ereport(LOG_SERVER_ONLY, (errmsg("incomplete commit %lld was finished by role \"%s\"",
										 (long long) kept->id, GetUserNameFromId(GetUserId(), false))));
	if (kept->entry.rolled_back)
		ereport(NOTICE, (errmsg("the local changes of commit %lld stay rolled back", (long long) kept->id)));
	emit_journal_rows(fcinfo, rows, true);
	return (Datum) 0;
}

Datum
htable_commit_forget(PG_FUNCTION_ARGS)
{
	const HtableIncompleteCommit *kept;

	/* A standby has its own journal, and all its transactions are read-only. */
	if (!RecoveryInProgress())
		PreventCommandIfReadOnly("htable_commit_forget()");
	kept = read_entry_checking_privileges(PG_GETARG_INT64(0), true);
	/*
	 * Refuse if the COMMIT has finished itself meanwhile: the caller has seen it unfinished, and would repeat its
	 * transaction.
	 */
	if (kept->is_finished && kept->entry.finishes_itself)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("commit %lld has finished itself meanwhile", (long long) kept->id),
				 errhint("All its rows are written. Do not repeat the transaction.")));
	htable_journal_remove(kept);
	ereport(LOG_SERVER_ONLY, (errmsg("incomplete commit %lld was dropped by role \"%s\"",
									 (long long) kept->id, GetUserNameFromId(GetUserId(), false))));
	PG_RETURN_VOID();
}
