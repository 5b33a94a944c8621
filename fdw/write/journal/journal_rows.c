/*
 * journal_rows.c
 *		Compares the rows of an incomplete commit with HBase, and writes those that are missing.
 *
 * A row is missing if its conditions are true, the cells that it replaces have the recorded timestamps, and no new
 * delete marker covers a cell that it puts.  It is written under a guard, with the timestamp of its COMMIT.  So
 * even events that no condition detects prevail over it: a marker that arrives meanwhile, and the expiry of a TTL.
 */
#include "journal.h"

#include "access/xact.h"
#include "storage/lmgr.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

/* Age of an entry from which the markers of a deletion since its COMMIT may well have been compacted away. */
#define OLD_COMMIT_WARNING_AGE_MS	((int64) SECS_PER_HOUR * 1000)

/* Bit mask of the progress values of rows that may still have to be written. */
#define UNFINISHED_PROGRESS_MASK	(1 << RC_JOURNAL_NOT_WRITTEN | 1 << RC_JOURNAL_UNKNOWN)

/* Specifies whether the rows of a table are only looked up, also locked and checked, or also written. */
typedef struct TableRecoveryTask
{
	HtableIncompleteCommit *kept;		/* The rows' entry; NULL to only look them up, without locks and checks. */
	bool		writes;			/* Also write the missing rows. */
	int			elevel;			/* Level of the message about a table that cannot be read. */
	List	   *rows;
} TableRecoveryTask;

/* ---- visible cells ---- */

/* Returns the timestamp that a column had before the COMMIT, or -1 if the journal records no cell for it. */
static int64
column_timestamp_before_commit(const HtableJournalRow *row, rc_bytes family, rc_bytes qualifier)
{
	const rc_net_cell *cell = rc_net_find_cell(&row->replaced, family, qualifier);

	return cell != NULL ? cell->timestamp : -1;
}

/*
 * Does the stored row show the COMMIT's write?  The values alone prove nothing: a cell may be set to its own value,
 * and a later transaction may write the same ones.  So all cells must be new, and one must be from the time of the
 * COMMIT.  An earlier lookup may have missed an RPC that HBase was still applying, whose cells are then older than
 * the entry's end.
 */
static bool
stored_row_shows_commit(const HtableJournalRow *row, const rc_row *stored)
{
	bool		was_missing = *row->progress == RC_JOURNAL_NOT_WRITTEN;
	int64		latest = Max(row->ended_at + (was_missing ? 0 : RC_MAX_CLOCK_SKEW_MS), row->item.newest_marker + 1);
	int64		oldest = PG_INT64_MAX;

	for (size_t i = 0; i < row->replaced.ncells; i++)
		latest = Max(latest - 1, row->replaced.cells[i].timestamp) + 1;
	for (size_t i = 0; i < row->recorded.ncells; i++)
	{
		const rc_net_cell *put = &row->recorded.cells[i];
		const rc_cell *cell = rc_net_find_stored(stored, put->family, put->qualifier);

		if (cell == NULL || (int64) cell->timestamp == put->timestamp)
			continue;
		if ((int64) cell->timestamp == column_timestamp_before_commit(row, put->family, put->qualifier))
			return false;
		oldest = Min(oldest, (int64) cell->timestamp);
	}
	if (!rc_netrow_is_already_applied(&row->recorded, stored))
		return false;
	/* No cell has a timestamp that tells when it was written. */
	if (oldest == PG_INT64_MAX)
		return !was_missing;
	if (was_missing && !row->was_looked_up)
		return false;
	return oldest <= latest || row->ended_at == 0 || *row->progress == RC_JOURNAL_WRITTEN;
}

static bool
version_is_unchanged(const rc_net_version *version, const rc_row *stored)
{
	const rc_cell *cell = htable_find_version(stored, version);

	if (!version->compared)
		return cell == NULL || version->value.data == NULL || rc_bytes_equal(cell->value, version->value);
	if (version->is_first)
		return rc_net_find_stored(stored, version->family, version->qualifier) == NULL;
	if (cell == NULL)
		return version->seen.data == NULL;
	return version->seen.data != NULL && rc_bytes_equal(cell->value, version->seen);
}

/* Did the cell's family have this timestamp before the COMMIT?  A DELETE may have recorded only distinct timestamps. */
static bool
family_had_timestamp_before(const HtableJournalRow *row, const rc_cell *cell)
{
	bool		found = column_timestamp_before_commit(row, cell->family, cell->qualifier) == (int64) cell->timestamp;

	for (size_t i = 0; i < row->replaced.ncells && !found; i++)
		found = row->replaced.cells[i].timestamp == (int64) cell->timestamp &&
			rc_bytes_equal(row->replaced.cells[i].family, cell->family);
	return found;
}

/*
 * Are the cells that the change replaces unchanged?  Cells that have been rewritten with the change's value, as the
 * row marker is by every UPDATE, are accepted and removed from the change.
 */
static bool
replaced_cells_are_unchanged(HtableJournalRow *row)
{
	rc_netrow  *net = &row->change.net;
	rc_net_cell *rest = palloc_extended(sizeof(rc_net_cell) * net->ncells, MCXT_ALLOC_HUGE);
	size_t		n = 0;

	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *put = &net->cells[i];
		const rc_cell *cell = rc_net_find_stored(&row->change.current, put->family, put->qualifier);
		int64		before = column_timestamp_before_commit(row, put->family, put->qualifier);
		int64		current = cell != NULL ? (int64) cell->timestamp : -1;
		bool		same_value = cell != NULL && put->value.data != NULL && !htable_cell_value_was_omitted(cell) &&
			rc_bytes_equal(cell->value, put->value);

		/* A cell with the put's own timestamp may have been overwritten unnoticed. */
		if (cell != NULL && put->timestamp == before && !same_value &&
			!htable_change_compares_column(net, put->family, put->qualifier))
			return false;
		if (current == before)
			rest[n++] = *put;
		else if (before < 0 || !same_value)
			return false;
	}
	net->cells = rest;
	net->ncells = n;
	return n > 0 || row->recorded.ncells == 0;
}

static bool
row_is_as_before_commit(HtableJournalRow *row, const rc_row *stored)
{
	const rc_netrow *net = &row->recorded;
	const rc_row *newest = &row->change.current;

	for (size_t i = 0; i < newest->ncells; i++)
	{
		if (rc_netrow_has_family(&net->emptied, newest->cells[i].family) &&
			!family_had_timestamp_before(row, &newest->cells[i]))
			return false;
	}
	for (size_t i = 0; i < net->nversions; i++)
	{
		if (!version_is_unchanged(&net->versions[i], stored))
			return false;
	}
	return rc_netrow_conditions_match(net, newest) && replaced_cells_are_unchanged(row);
}

/*
 * Lookup callback: sets a row's outcome from its visible cells.  The progress that the COMMIT itself recorded
 * prevails, since another client may have written the same values, or undone them.
 */
static void
set_outcome_from_visible_cells(void *rows, int index, const rc_row *stored)
{
	HtableJournalRow *row = list_nth(rows, index);
	rc_cell    *cells = htable_cells_copy(stored, &row->recorded);
	size_t		n = 0;

	for (size_t i = 0; i < stored->ncells; i++)
	{
		if (n == 0 ||
			htable_name_compare(cells[i].family, cells[i].qualifier, cells[n - 1].family, cells[n - 1].qualifier) != 0)
			cells[n++] = cells[i];
	}
	row->change.state.visible = row->change.current = (rc_row) {row->item.key, cells, n};
	row->change.net = row->recorded;
	if (*row->progress == RC_JOURNAL_LOCKED)
		row->outcome = row_is_as_before_commit(row, stored) ? RC_JOURNAL_LOCKED : RC_JOURNAL_SUPERSEDED;
	else if (stored_row_shows_commit(row, stored))
		row->outcome = RC_JOURNAL_WRITTEN;
	else if (*row->progress != RC_JOURNAL_WRITTEN && row_is_as_before_commit(row, stored))
		row->outcome = RC_JOURNAL_NOT_WRITTEN;
	else
		row->outcome = RC_JOURNAL_SUPERSEDED;
}

/* ---- delete markers ---- */

/*
 * Is `marker` a delete marker that was written after the COMMIT's lookup and covers the put?  The recorded newest
 * marker may lie in the future, and then says nothing about older ones.
 */
static bool
is_new_delete_marker_over_put(const HtableJournalRow *row, const rc_cell *marker, const rc_net_cell *put)
{
	int64		time = (int64) marker->timestamp;
	bool		of_column = marker->type == RC_CELL_DELETE || marker->type == RC_CELL_DELETE_COLUMN;

	if (put->value.data == NULL || !rc_bytes_equal(marker->family, put->family))
		return false;
	if (of_column && !rc_bytes_equal(marker->qualifier, put->qualifier))
		return false;
	return time != row->item.newest_marker && time >= Min(row->item.newest_marker, row->change.stamped_at) &&
		time > column_timestamp_before_commit(row, put->family, put->qualifier);
}

/*
 * Lookup callback: marks a row as superseded (never to be written) if a delete marker covers a cell or version that
 * it puts.
 */
static void
set_outcome_from_delete_markers(void *rows, int index, const rc_row *raw)
{
	HtableJournalRow *row = list_nth(rows, index);
	const rc_netrow *net = &row->recorded;
	HtableHistory *history = net->nversions > 0 ? htable_history_make(HTABLE_HISTORY_UNLISTED) : NULL;
	bool		deleted = false;

	for (size_t i = 0; i < raw->ncells; i++)
	{
		if (raw->cells[i].type == RC_CELL_PUT)
			continue;
		for (size_t j = 0; j < net->ncells && !deleted; j++)
			deleted = is_new_delete_marker_over_put(row, &raw->cells[i], &net->cells[j]);
	}
	if (history != NULL)
		htable_history_add_row(history, raw);
	for (size_t i = 0; i < net->nversions && !deleted; i++)
	{
		const rc_net_version *version = &net->versions[i];

		deleted = version->value.data != NULL &&
			htable_history_hiding_marker_time(history, version->family, version->qualifier, version->timestamp) >= 0;
	}
	if (deleted)
		row->outcome = RC_JOURNAL_SUPERSEDED;
}

/* ---- the rows of one table ---- */

/*
 * Returns the rows that are still to be written, and gives the other rows a final outcome, so that they are not sent.
 */
static List *
select_unwritten_rows(List *rows)
{
	List	   *missing = NIL;

	foreach_ptr(HtableJournalRow, row, rows)
	{
		if (row->outcome == RC_JOURNAL_NOT_WRITTEN)
			missing = lappend(missing, row);
		else if (row->outcome == RC_JOURNAL_WRITTEN)
			row->change.outcome = HTABLE_ROW_WRITTEN;
		else
			row->change.outcome = HTABLE_ROW_NOT_SENT;
	}
	return missing;
}

static List *
look_up_missing_rows(HtableApply *apply, List *rows)
{
	HtableMultiGet get;

	/* A row that the read does not return is absent. */
	for (int i = 0; i < list_length(rows); i++)
		set_outcome_from_visible_cells(rows, i, &(rc_row) {.cells = &(rc_cell) {.type = RC_CELL_PUT}});
	get = htable_make_get_for_changes(apply, rows);
	get.take = set_outcome_from_visible_cells;
	htable_look_up_row_states(&get, 0, &apply->lookups);
	get = htable_make_get_for_changes(apply, select_unwritten_rows(rows));
	get.raw = get.no_values = true;
	get.max_versions = RC_ALL_VERSIONS;
	get.take = set_outcome_from_delete_markers;
	htable_look_up_row_states(&get, 0, &apply->lookups);
	return select_unwritten_rows(rows);
}

static void
warn_if_commit_is_old(const char *table_name, const List *missing)
{
	foreach_ptr(const HtableJournalRow, row, missing)
	{
		if (row->replaced.ncells > 0 || htable_instant_now() - row->change.stamped_at < OLD_COMMIT_WARNING_AGE_MS)
			continue;
		ereport(WARNING,
				(errmsg("missing rows of HBase table \"%s\" may have been deleted since the incomplete commit",
						htable_host_text(table_name)),
				 errdetail("The commit is more than an hour old, and a major compaction removes delete markers.")));
		return;
	}
}

/*
 * Removes from `missing` all old and new rows of UPDATEs of the row key, if a later write has superseded any of them.
 * The old and the new row must not be written without each other.  Both empty all families, but the journal does not
 * say which rows are pairs.
 */
static List *
without_superseded_key_updates(List *missing, const List *rows)
{
	bool		lacks_half = false;
	ListCell   *lc;

	foreach_ptr(HtableJournalRow, row, rows)
		lacks_half |= row->outcome == RC_JOURNAL_SUPERSEDED && row->recorded.emptied.all;
	if (!lacks_half)
		return missing;
	foreach(lc, missing)
	{
		if (((HtableJournalRow *) lfirst(lc))->recorded.emptied.all)
			missing = foreach_delete_current(missing, lc);
	}
	return missing;
}

static void
lock_rows_and_check_conditions(HtableApply *apply, List *rows)
{
	foreach_ptr(HtableJournalRow, journal_row, rows)
	{
		HtableRowChange *row = &journal_row->change;

		/* An earlier lookup may have replaced the change by a shorter one, whose memory has been freed. */
		row->net = journal_row->recorded;
		htable_refuse_timestamps_if_indexed(apply, &row->net);
		htable_rowlock_acquire_for_commit(NULL, htable_rowlock_id(apply->connection, apply->table_name, row->key),
										  htable_change_lock_modes(&row->net));
	}
	htable_table_lock(apply->table_name, false);
	htable_apply_check_conditions(apply, rows);
}

/*
 * A row that is not missing may have arrived after other writers had looked it or its unique values up.  While a unique
 * index has a duplicate, the table's missing rows count as superseded.
 */
static void
prepare_indexes_for_rows(const HtableApply *apply, List *rows)
{
	Oid			relid = ((HtableRowChange *) linitial(rows))->relid;
	List	   *missing = without_superseded_key_updates(select_unwritten_rows(rows), rows);
	int			n = list_length(rows);
	rc_bytes   *keys = palloc_array(rc_bytes, n);
	rc_netrow **changes = palloc0_array(rc_netrow *, n);
	ErrorData  *taken;

	for (int i = 0, j = 0; i < n; i++)
	{
		keys[i] = ((HtableRowChange *) list_nth(rows, i))->key;
		if (j < list_length(missing) && list_nth(missing, j) == list_nth(rows, i))
			changes[i] = &((HtableRowChange *) list_nth(missing, j++))->net;
	}
	taken = htable_index_late_rows((HtableLateRows) {apply->connection, apply->table_name, relid, n, keys, changes});
	if (taken == NULL)
		return;
	taken->hint = "A later transaction has taken the value. Change its row, and finish the commit if it remains.";
	ThrowErrorData(taken);
	foreach_ptr(HtableJournalRow, row, select_unwritten_rows(rows))
		row->outcome = RC_JOURNAL_SUPERSEDED;
}

static void
write_missing_rows(HtableIncompleteCommit *kept, HtableApply *apply, List *rows)
{
	List	   *missing = without_superseded_key_updates(select_unwritten_rows(rows), rows);

	warn_if_commit_is_old(apply->table_name, missing);
	htable_store_images_of_late_rows(apply, missing);
	foreach_ptr(HtableJournalRow, row, missing)
	{
		Assert(*row->progress != RC_JOURNAL_WRITTEN && *row->progress != RC_JOURNAL_LOCKED);
		Assert(!htable_journal_item_is_key_range(&row->item));
		row->change.outcome = HTABLE_ROW_SENT;
		*row->progress = RC_JOURNAL_UNKNOWN;
	}
	htable_journal_update_entry_file(kept);
	/* Attach to the stamps while an error still leaves HBase unchanged. */
	(void) htable_write_clock();
	PG_TRY();
	{
		htable_apply_start_sending_rows(apply, missing, false);
		htable_apply_wait_until_written(apply);
	}
	PG_FINALLY();
	{
		htable_stamp_written_rows(apply, missing);
	}
	PG_END_TRY();
	foreach_ptr(HtableJournalRow, row, rows)
	{
		if (row->change.outcome == HTABLE_ROW_WRITTEN)
			row->outcome = *row->progress = RC_JOURNAL_WRITTEN;
	}
	htable_journal_update_entry_file(kept);
}

static bool
look_up_or_write_table_rows(void *arg)
{
	static const HtableApplyPolicy policy = {
		.resolves_lost_responses = true,.applies_to_current_row = true,.wal_is_flushed = true,
		.check = look_up_missing_rows
	};
	const TableRecoveryTask *visit = arg;
	List	   *rows = visit->rows;
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal rows",
																	   ALLOCSET_DEFAULT_SIZES));
	const rc_journal_item *item = &((HtableJournalRow *) linitial(rows))->item;
	char	   *table_name = pnstrdup((const char *) item->table.data, item->table.len);
	HtableConnection *connection = NULL;

	if (SearchSysCacheExists1(FOREIGNSERVEROID, ObjectIdGetDatum(item->server)) &&
		SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(item->user)) &&
		htable_session_can_connect(item->server, item->user))
		connection = htable_session_hold(htable_session_acquire(item->server, item->user));
	if (connection == NULL || htable_journal_cluster_checksum(connection) != item->cluster)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot reach HBase table \"%s\" as the incomplete commit did", htable_host_text(table_name)),
				 errdetail("Its role, user mapping or foreign server is gone, "
						   "or the server's options name another cluster.")));
	if (visit->kept != NULL)
	{
		HtableApply *apply = htable_apply_begin(CurrentMemoryContext, item->server, item->user, table_name,
												item->durability, &policy);
		const HtableMapping *mapping = htable_has_relation(item->relation) ? htable_mapping_try(item->relation) : NULL;

		htable_pending_refuse(item->server, table_name, "finish a commit to");
		/* CREATE INDEX must wait for these rows, or they for it. */
		if (mapping != NULL)
		{
			LockRelationOid(item->relation, RowExclusiveLock);
			htable_refuse_if_indexes_in_doubt(item->server, table_name);
			htable_images_before_write(connection, mapping, HTABLE_WRITE_TRANSACTION);
			apply->image_owners = htable_image_owners(mapping->serverid, table_name);
			foreach_ptr(HtableJournalRow, row, rows)
				row->change.delete_timestamp = mapping->options->delete_timestamp;
		}
		if (mapping == NULL || htable_may_be_phoenix_table(mapping))
			htable_index_writes_begin(apply->phoenix, mapping);
		lock_rows_and_check_conditions(apply, rows);
		prepare_indexes_for_rows(apply, rows);
		if (visit->writes)
			write_missing_rows(visit->kept, apply, rows);
		htable_apply_end(apply);
		htable_table_unlock(table_name);
		htable_sizes_forget(connection, table_name);
	}
	else if (look_up_missing_rows(&(HtableApply) {.connection = connection,.table_name = table_name}, rows) != NIL &&
			 visit->elevel >= WARNING)
		warn_if_commit_is_old(table_name, select_unwritten_rows(rows));
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return true;
}

/*
 * Looks up or writes one table's rows, and reports errors only at visit->elevel, since the keys and values of an
 * unreadable table are still needed for a manual repair.
 */
static void
process_table_reporting_errors(TableRecoveryTask *visit)
{
	ErrorData  *error;

	if (visit->elevel == ERROR)
	{
		(void) look_up_or_write_table_rows(visit);
		return;
	}
	error = htable_attempt(look_up_or_write_table_rows, visit, true);
	if (error == NULL)
		return;
	if (error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		error->elevel = ERROR;
	else
		error->elevel = visit->elevel;
	ThrowErrorData(error);
	foreach_ptr(HtableJournalRow, row, visit->rows)
		row->outcome = RC_JOURNAL_UNKNOWN;
}

/* ---- all rows ---- */

static bool
items_have_same_table_and_writer(const rc_journal_item *a, const rc_journal_item *b)
{
	return a->server == b->server && a->user == b->user && a->durability == b->durability &&
		rc_bytes_equal(a->table, b->table);
}

/*
 * Looks up or writes, as `visit` says, the rows whose progress is in the bit mask `wanted`, table by table in the
 * order of the COMMIT.
 */
static void
process_rows_table_by_table(List *rows, int wanted, TableRecoveryTask visit)
{
	foreach_ptr(HtableJournalRow, row, rows)
	{
		if (htable_journal_item_is_key_range(&row->item) || (wanted & 1 << *row->progress) == 0)
			continue;
		if (visit.rows != NIL &&
			!items_have_same_table_and_writer(&row->item, &((HtableJournalRow *) linitial(visit.rows))->item))
		{
			process_table_reporting_errors(&visit);
			visit.rows = NIL;
		}
		visit.rows = lappend(visit.rows, row);
	}
	if (visit.rows != NIL)
		process_table_reporting_errors(&visit);
}

void
htable_journal_look_up_outcomes(List *rows, int elevel)
{
	process_rows_table_by_table(rows, ~(1 << RC_JOURNAL_SUPERSEDED), (TableRecoveryTask) {.elevel = elevel});
}

/*
 * Returns the rows that may be written, considering that an UPDATE of the row key must write both its old and its new
 * row.  The two may have different writers, so all are looked up before the first is written.
 */
static List *
rows_writable_given_key_updates(List *rows)
{
	List	   *moved = NIL;
	bool		old_is_absent = false;
	bool		new_is_missing = false;

	foreach_ptr(HtableJournalRow, row, rows)
	{
		if (row->recorded.emptied.all)
			moved = lappend(moved, row);
	}
	process_rows_table_by_table(moved, UNFINISHED_PROGRESS_MASK, (TableRecoveryTask) {.elevel = ERROR});
	foreach_ptr(const HtableJournalRow, row, without_superseded_key_updates(list_copy(moved), moved))
	{
		old_is_absent |= row->recorded.ncells == 0 && row->outcome == RC_JOURNAL_WRITTEN &&
			(*row->progress == RC_JOURNAL_UNKNOWN || row->was_looked_up);
		new_is_missing |= row->recorded.ncells > 0 && row->outcome == RC_JOURNAL_NOT_WRITTEN;
	}
	/* The old row's absence proves nothing: a later DELETE leaves the same markers as the COMMIT would have. */
	if (old_is_absent && new_is_missing)
		ereport(WARNING,
				(errmsg("a row was written under its new key, but another transaction may have deleted it under its "
						"old key"),
				 errhint("If a later transaction has deleted or moved the row, delete it again.")));
	return without_superseded_key_updates(list_copy(rows), moved);
}

/*
 * Does the row show that the COMMIT has changed something?  A change without effect looks written from the beginning,
 * and a later DELETE leaves the very markers that the COMMIT would have written.
 */
static bool
row_proves_commit_had_effect(const HtableJournalRow *row)
{
	bool		was_acknowledged = *row->progress == RC_JOURNAL_WRITTEN && !row->was_looked_up;
	bool		has_deleted_row = was_acknowledged && row->recorded.ncells == 0 && row->replaced.ncells > 0;
	bool		has_effect = htable_journal_item_is_key_range(&row->item) || row->recorded.nversions > 0 ||
		has_deleted_row;

	for (size_t i = 0; i < row->recorded.ncells; i++)
	{
		const rc_net_cell *cell = &row->recorded.cells[i];
		int64		before = column_timestamp_before_commit(row, cell->family, cell->qualifier);

		if (cell->value.data != NULL)
			has_effect |= cell->timestamp < 0 || cell->timestamp > before;
		else
			has_effect |= was_acknowledged && before >= 0;
	}
	return has_effect && row->outcome == RC_JOURNAL_WRITTEN;
}

/* Is it too late to write the item?  That is so for a superseded row, and for any key range that is not written. */
static bool
is_too_late_to_write(const HtableJournalRow *row)
{
	return row->outcome == RC_JOURNAL_SUPERSEDED ||
		(htable_journal_item_is_key_range(&row->item) && row->outcome != RC_JOURNAL_WRITTEN);
}

/* A row that htable_in_batches has skipped has the same progress, but no write relies on it. */
static bool
locked_row_was_changed_since(const HtableJournalRow *row)
{
	return *row->progress == RC_JOURNAL_LOCKED && !rc_netrow_has_writes(&row->recorded) && is_too_late_to_write(row);
}

static bool
any_row_satisfies(const List *rows, bool (*test) (const HtableJournalRow *))
{
	for (int i = 0; i < list_length(rows); i++)
	{
		if (test(list_nth(rows, i)))
			return true;
	}
	return false;
}

/*
 * Writes the missing rows of an incomplete commit.  All writes rely on the rows that the transaction has only locked,
 * so those are checked first.  If no row is known to be written, the writes also rely on each other; then all are
 * locked and checked before the first is sent, as at COMMIT.
 */
void
htable_journal_write_missing_rows(HtableIncompleteCommit *kept, List *rows)
{
	Assert(kept->status == RC_JOURNAL_OK && list_length(rows) == kept->entry.nitems);
	if (!htable_journal_all_have_progress(&kept->entry, RC_JOURNAL_WRITTEN))
	{
		int			checked_first = 1 << RC_JOURNAL_LOCKED;

		if (!any_row_satisfies(rows, row_proves_commit_had_effect))
			checked_first |= UNFINISHED_PROGRESS_MASK;
		process_rows_table_by_table(rows, checked_first, (TableRecoveryTask) {kept, false, ERROR});
	}
	if (any_row_satisfies(rows, locked_row_was_changed_since) ||
		(any_row_satisfies(rows, is_too_late_to_write) && !any_row_satisfies(rows, row_proves_commit_had_effect)))
		process_rows_table_by_table(rows, UNFINISHED_PROGRESS_MASK, (TableRecoveryTask) {.elevel = ERROR});
	else
		process_rows_table_by_table(rows_writable_given_key_updates(rows),
									UNFINISHED_PROGRESS_MASK, (TableRecoveryTask) {kept, true, ERROR});
	htable_journal_update_or_finish(kept);
}

void
htable_journal_write_doubtful_rows(HtableIncompleteCommit *kept, List *rows)
{
	List	   *doubtful = NIL;

	foreach_ptr(HtableJournalRow, row, rows)
	{
		if (htable_journal_row_is_doubtful(row))
			doubtful = lappend(doubtful, row);
	}
	process_rows_table_by_table(doubtful, UNFINISHED_PROGRESS_MASK, (TableRecoveryTask) {kept, true, ERROR});
}

AclMode
htable_privilege_for_change(const rc_netrow *net)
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
	if (!has_values)
		return ACL_DELETE;
	return needs_row ? ACL_UPDATE : ACL_INSERT;
}

List *
htable_journal_parse_rows(const HtableIncompleteCommit *kept)
{
	rc_bytes	body = rc_journal_body(&kept->entry);
	List	   *rows = NIL;

	for (uint32 i = 0; i < kept->entry.nitems; i++)
	{
		HtableJournalRow *row = palloc0(sizeof(HtableJournalRow));
		HtableRowChange *change = &row->change;

		rows = lappend(rows, row);
		htable_arena_raise_if_failed(rc_journal_next_item(&body, &row->item));
		row->progress = &rc_journal_trailer(&kept->entry)[i];
		row->outcome = *row->progress;
		if (htable_journal_item_is_key_range(&row->item))
			continue;
		*change = (HtableRowChange) {
			row->item.key, row->item.relation,.state.newest_marker = row->item.newest_marker,
			.stamped_at = kept->entry.time
		};
		htable_arena_raise_if_failed(rc_netrow_unpack(&htable_arena, row->item.change, &row->recorded) &&
									 rc_netrow_unpack(&htable_arena, row->item.replaced, &row->replaced));
		/* Make even an upsert fail if another client writes the row after the lookup. */
		row->recorded.exact |= row->recorded.ncells > 0 || rc_netrow_has_any_family(&row->recorded.emptied);
		change->net = row->recorded;
		row->operation = htable_privilege_for_change(&row->recorded);
		row->ended_at = kept->entry.ended_at;
		row->was_looked_up = kept->entry.lookup == RC_JOURNAL_LOOKUP_DONE;
		if (!rc_netrow_has_writes(&row->recorded))
			row->outcome = *row->progress = RC_JOURNAL_LOCKED;
	}
	return rows;
}
