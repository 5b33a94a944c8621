/*
 * journal_rows.c
 *		Compares the rows of an incomplete commit with HBase, and writes those that are missing.
 *
 * A row is missing if its conditions hold, the cells that it replaces have the recorded timestamps, and no new
 * delete marker covers a cell that it puts.  It is written under a guard, with the time of its COMMIT.  So even
 * what no condition sees stays on top: a marker that arrives meanwhile, and the expiry of a TTL.
 */
#include "commit_parts.h"

#include "utils/memutils.h"
#include "utils/syscache.h"

/* ---- visible cells ---- */

static int64
replaced_time(const HtableJournalRow *row, rc_bytes family, rc_bytes qualifier)
{
	const rc_net_cell *cell = rc_net_find_cell(&row->replaced, family, qualifier);

	return cell != NULL ? cell->timestamp : -1;
}

/* A cell that is set to its own value is written only if its timestamp has changed. */
static bool
is_written(const HtableJournalRow *row, const rc_row *stored)
{
	const rc_netrow *net = &row->change.net;

	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_net_cell *put = &net->cells[i];
		const rc_cell *cell = rc_net_find_stored(stored, put->family, put->qualifier);

		if (cell != NULL && (int64) cell->timestamp == replaced_time(row, put->family, put->qualifier) && (int64) cell->timestamp != put->timestamp)
			return false;
	}
	return rc_netrow_is_done(net, stored);
}

static bool
version_is_unchanged(const rc_net_version *version, const rc_row *stored)
{
	const rc_cell *cell = htable_find_version(stored, version);

	if (!version->compared)
		return cell == NULL || version->value.data == NULL || rc_bytes_equal(cell->value, version->value);
	return cell == NULL ? version->seen.data == NULL : version->seen.data != NULL && rc_bytes_equal(cell->value, version->seen);
}

/* A DELETE may have noted only the distinct timestamps of each family. */
static bool
had_timestamp(const HtableJournalRow *row, const rc_cell *cell)
{
	bool		found = replaced_time(row, cell->family, cell->qualifier) == (int64) cell->timestamp;

	for (size_t i = 0; i < row->replaced.ncells && !found; i++)
		found = row->replaced.cells[i].timestamp == (int64) cell->timestamp && rc_bytes_equal(row->replaced.cells[i].family, cell->family);
	return found;
}

static bool
is_unchanged(const HtableJournalRow *row, const rc_row *stored)
{
	const rc_netrow *net = &row->change.net;
	const rc_row *newest = &row->change.current;

	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_cell *cell = rc_net_find_stored(newest, net->cells[i].family, net->cells[i].qualifier);

		if ((cell != NULL ? (int64) cell->timestamp : -1) != replaced_time(row, net->cells[i].family, net->cells[i].qualifier))
			return false;
	}
	for (size_t i = 0; i < newest->ncells; i++)
	{
		if (rc_netrow_has_family(&net->emptied, newest->cells[i].family) && !had_timestamp(row, &newest->cells[i]))
			return false;
	}
	for (size_t i = 0; i < net->nversions; i++)
	{
		if (!version_is_unchanged(&net->versions[i], stored))
			return false;
	}
	return rc_netrow_holds(net, newest);
}

/* What the COMMIT itself has learned prevails: another client may have written the same values, or undone them. */
static void
take_visible(void *rows, int place, const rc_row *stored)
{
	HtableJournalRow *row = list_nth(rows, place);
	rc_cell    *cells = htable_cells_copy(stored, &row->change.net);
	size_t		n = 0;

	for (size_t i = 0; i < stored->ncells; i++)
	{
		if (n == 0 || htable_name_compare(cells[i].family, cells[i].qualifier, cells[n - 1].family, cells[n - 1].qualifier) != 0)
			cells[n++] = cells[i];
	}
	row->change.state.visible = row->change.current = (rc_row) {row->item.key, cells, n};
	if (*row->progress != RC_JOURNAL_NOT_WRITTEN && is_written(row, stored))
		row->outcome = RC_JOURNAL_WRITTEN;
	else if (*row->progress != RC_JOURNAL_WRITTEN && is_unchanged(row, stored))
		row->outcome = RC_JOURNAL_NOT_WRITTEN;
	else
		row->outcome = RC_JOURNAL_SUPERSEDED;
}

/* ---- delete markers ---- */

/* The recorded marker may lie in the future, and then says nothing about those below it. */
static bool
is_new_marker_over(const HtableJournalRow *row, const rc_cell *marker, const rc_net_cell *put)
{
	int64		time = (int64) marker->timestamp;
	bool		of_column = marker->type == RC_CELL_DELETE || marker->type == RC_CELL_DELETE_COLUMN;

	return put->value.data != NULL && rc_bytes_equal(marker->family, put->family) &&
		(!of_column || rc_bytes_equal(marker->qualifier, put->qualifier)) &&
		time != row->item.newest_marker && time >= Min(row->item.newest_marker, row->change.stamped_at) &&
		time > replaced_time(row, put->family, put->qualifier);
}

static void
take_markers(void *rows, int place, const rc_row *raw)
{
	HtableJournalRow *row = list_nth(rows, place);
	const rc_netrow *net = &row->change.net;
	HtableHistory *history = net->nversions > 0 ? htable_history_make(false) : NULL;
	bool		deleted = false;

	for (size_t i = 0; i < raw->ncells; i++)
	{
		for (size_t j = 0; j < net->ncells && raw->cells[i].type != RC_CELL_PUT && !deleted; j++)
			deleted = is_new_marker_over(row, &raw->cells[i], &net->cells[j]);
	}
	if (history != NULL)
		htable_history_add_row(history, raw);
	for (size_t i = 0; i < net->nversions && !deleted; i++)
	{
		const rc_net_version *version = &net->versions[i];

		deleted = version->value.data != NULL && htable_history_hidden_by(history, version->family, version->qualifier, version->timestamp) >= 0;
	}
	if (deleted)
		row->outcome = RC_JOURNAL_SUPERSEDED;
}

/* ---- the rows of one table ---- */

/* Returns the rows that are not written, and takes the others out of the engine's work. */
static List *
missing_rows(List *rows)
{
	List	   *missing = NIL;
	ListCell   *lc;

	foreach(lc, rows)
	{
		HtableJournalRow *row = lfirst(lc);

		if (row->outcome == RC_JOURNAL_NOT_WRITTEN)
			missing = lappend(missing, row);
		else
			row->change.outcome = row->outcome == RC_JOURNAL_WRITTEN ? HTABLE_ROW_WRITTEN : HTABLE_ROW_NOT_SENT;
	}
	return missing;
}

static List *
look_up(HtableApply *apply, List *rows)
{
	HtableGet	get = htable_apply_read_of(apply, rows);

	/* A row that the read does not return is absent. */
	for (int i = 0; i < list_length(rows); i++)
		take_visible(rows, i, &(rc_row) {.cells = &(rc_cell) {.type = RC_CELL_PUT}});
	get.take = take_visible;
	htable_row_states(&get, 0, &apply->lookups);
	get = htable_apply_read_of(apply, missing_rows(rows));
	get.raw = get.no_values = true;
	get.max_versions = RC_ALL_VERSIONS;
	get.take = take_markers;
	htable_row_states(&get, 0, &apply->lookups);
	return missing_rows(rows);
}

static void
write_missing(HtableKeptEntry *kept, HtableApply *apply, List *rows)
{
	List	   *missing;
	ListCell   *lc;

	foreach(lc, rows)
	{
		const HtableRowChange *row = lfirst(lc);

		htable_rowlock_for_commit(htable_rowlock_id(apply->connection, apply->table_name, row->key), htable_change_lock_modes(&row->net));
	}
	htable_apply_check(apply, rows, false);
	missing = missing_rows(rows);
	foreach(lc, missing)
	{
		HtableJournalRow *row = lfirst(lc);

		row->change.outcome = HTABLE_ROW_SENT;
		*row->progress = RC_JOURNAL_UNKNOWN;
	}
	htable_journal_update(kept);
	htable_apply_rows(apply, missing, false);
	foreach(lc, rows)
	{
		HtableJournalRow *row = lfirst(lc);

		if (row->change.outcome == HTABLE_ROW_WRITTEN)
			*row->progress = RC_JOURNAL_WRITTEN;
	}
	htable_journal_update(kept);
}

/* Returns a connection that the current memory context holds, or NULL after reporting that there is none. */
static HtableConnection *
connect_to(const rc_journal_item *item, const char *table_name, int elevel)
{
	if (SearchSysCacheExists1(FOREIGNSERVEROID, ObjectIdGetDatum(item->server)) &&
		SearchSysCacheExists1(AUTHOID, ObjectIdGetDatum(item->user)) && htable_session_can_connect(item->server, item->user))
	{
		HtableConnection *connection = htable_session_hold(htable_session_acquire(item->server, item->user));

		if (htable_journal_target(connection, item->server, table_name, &(HtableWriter) {item->user}).cluster == item->cluster)
			return connection;
	}
	ereport(elevel,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot reach HBase table \"%s\" as the incomplete commit did", htable_host_text(table_name)),
			 errdetail("Its role, user mapping or foreign server is gone, or the server's options name another cluster.")));
	return NULL;
}

/* Without an entry the rows are only looked up. */
static void
visit_table(HtableKeptEntry *kept, List *rows)
{
	static const HtableApplyPolicy policy = {.settles_lost = true,.follows_row = true,.wal_is_flushed = true,.check = look_up};
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal rows", ALLOCSET_DEFAULT_SIZES));
	const rc_journal_item *item = &((HtableJournalRow *) linitial(rows))->item;
	char	   *table_name = pnstrdup((const char *) item->table.data, item->table.len);
	HtableConnection *connection = connect_to(item, table_name, kept != NULL ? ERROR : WARNING);

	if (kept != NULL)
	{
		HtableApply *apply = htable_apply_begin(CurrentMemoryContext, item->server, item->user, table_name, item->durability, &policy);

		htable_pending_refuse(item->server, table_name, "finish a commit to");
		write_missing(kept, apply, rows);
		htable_apply_end(apply);
		htable_sizes_forget(connection, table_name);
	}
	else if (connection != NULL)
		look_up(&(HtableApply) {.connection = connection,.table_name = table_name}, rows);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

/* ---- all rows ---- */

static bool
has_same_target(const rc_journal_item *a, const rc_journal_item *b)
{
	return a->server == b->server && a->user == b->user && a->durability == b->durability && rc_bytes_equal(a->table, b->table);
}

/* Tables come in the order in which the COMMIT has written them. */
static void
visit_tables(HtableKeptEntry *kept, List *rows)
{
	List	   *of_table = NIL;
	ListCell   *lc;

	foreach(lc, rows)
	{
		HtableJournalRow *row = lfirst(lc);

		if (htable_journal_is_range(&row->item) || *row->progress == RC_JOURNAL_SUPERSEDED ||
			(kept != NULL && *row->progress == RC_JOURNAL_WRITTEN))
			continue;
		if (of_table != NIL && !has_same_target(&row->item, &((HtableJournalRow *) linitial(of_table))->item))
		{
			visit_table(kept, of_table);
			of_table = NIL;
		}
		of_table = lappend(of_table, row);
	}
	if (of_table != NIL)
		visit_table(kept, of_table);
}

void
htable_journal_look_up(List *rows)
{
	visit_tables(NULL, rows);
}

void
htable_journal_finish(HtableKeptEntry *kept, List *rows)
{
	visit_tables(kept, rows);
	htable_journal_update(kept);
}

List *
htable_journal_rows(const HtableKeptEntry *kept)
{
	rc_bytes	body = rc_journal_body(&kept->entry);
	List	   *rows = NIL;

	for (uint32 i = 0; i < kept->entry.nitems; i++)
	{
		HtableJournalRow *row = palloc0(sizeof(HtableJournalRow));
		HtableRowChange *change = &row->change;

		rows = lappend(rows, row);
		htable_arena_check(rc_journal_next_item(&body, &row->item));
		row->progress = &rc_journal_trailer(&kept->entry)[i];
		row->outcome = *row->progress;
		if (htable_journal_is_range(&row->item))
			continue;
		*change = (HtableRowChange) {row->item.key, row->item.relation,.state.newest_marker = row->item.newest_marker,.stamped_at = kept->entry.time};
		htable_arena_check(rc_netrow_unpack(&htable_arena, row->item.change, &change->net) &&
						   rc_netrow_unpack(&htable_arena, row->item.replaced, &row->replaced));
		/* An upsert gets a guard, too. */
		change->net.exact |= change->net.ncells > 0 || rc_netrow_has_any_family(&change->net.emptied);
	}
	return rows;
}
