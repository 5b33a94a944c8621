/*
 * insert_rows.c
 *		INSERT and upserts in shape "row": looks up a batch of rows, and builds the change for each.
 *
 * The lookup finds rows that exist, whichever program has written them, and delete markers.  HBase
 * gives a put the server's time, so a marker may hide a put in the millisecond of a delete, or for
 * years if its timestamp is in the future.  A row that has a marker is therefore put with a later timestamp.
 * All other rows leave the timestamp to the server, whose clock other writers share.
 */
#include "insert_common.h"

#include "access/xact.h"

/* ---- conflicts ---- */

/*
 * Called for a row whose key exists: it was inserted concurrently after the lookup, or earlier in this statement.
 * Returns true if DO NOTHING skips the row.
 */
static bool
skip_duplicate_if_do_nothing(void *ctx, uint64 number, const rc_result *result)
{
	HtableModify *modify = ctx;
	HtableInsert *insert = modify->insert;

	insert->conflicts++;
	if (!insert->does_nothing || insert->writes_postponed_rows)
		return false;
	insert->is_skipped[number] = true;
	return true;
}

static void
raise_duplicate_cell(const HtableModify *modify, rc_bytes key, const rc_cell *cell)
{
	const HtableMapping *mapping = modify->mapping;

	ereport(ERROR,
			(errcode(ERRCODE_UNIQUE_VIOLATION),
			 errmsg("duplicate cell in foreign table \"%s\"", mapping->relname),
			 htable_may_read_key(mapping) ?
			 errdetail("Key %s already exists.", htable_key_show_with_cell(mapping, key, cell)) : 0,
			 errhint("To replace cells, use ON CONFLICT DO UPDATE, or give the foreign table the option "
					 "insert_mode 'upsert'."),
			 errtable(modify->relinfo->ri_RelationDesc)));
}

/* `cell` is the row's first cell, or NULL if the row has left the batch. */
static void
raise_key_exists(const HtableModify *modify, rc_bytes key, const rc_cell *cell)
{
	if (modify->insert->does_nothing || modify->insert->conflict != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not insert into foreign table \"%s\" due to concurrent inserts",
						modify->mapping->relname),
				 errdetail("Key %s was inserted by another session.", htable_key_show(modify->mapping, key)),
				 errhint("The statement may succeed if it is run again.")));
	if (htable_has_unique_cells(modify->mapping))
		raise_duplicate_cell(modify, key, cell);
	htable_raise_duplicate(modify->relinfo->ri_RelationDesc, modify->mapping, key);
}

static void
raise_key_was_inserted(void *modify, uint64 number, rc_bytes key)
{
	raise_key_exists(modify, key, NULL);
}

HtableListener
htable_insert_listener(HtableModify *modify)
{
	return (HtableListener) {.ctx = modify,.refused = skip_duplicate_if_do_nothing,.raise = raise_key_was_inserted};
}

void
htable_insert_conflict(HtableModify *modify, int row_index)
{
	const HtableRow *row = &modify->insert->rows.rows[row_index];

	if (skip_duplicate_if_do_nothing(modify, row_index, NULL))
		return;
	htable_sender_halt(modify->apply->sender);
	raise_key_exists(modify, row->key, row->cells);
}

/* ---- the change of a row ---- */

/* Returns the change that inserts or upserts a row, in the current memory context. */
static HtableRowChange
make_insert_change(HtableModify *modify, int row_index, const HtableRowState *state)
{
	const HtableMapping *mapping = modify->mapping;
	HtableInsert *insert = modify->insert;
	HtableRow  *row = &insert->rows.rows[row_index];
	HtableRowChange change = {row->key,.state = *state,.number = row_index};
	rc_net_compared *sentinel;

	/* Make it a condition of COMMIT that the unwritten columns that the upsert took as NULL are still NULL. */
	if (modify->mode == HTABLE_WRITE_TRANSACTION && row->assumed != NULL)
		change.net = *row->assumed;
	change.net.exact = insert->is_blind_upsert || (insert->returns_timestamp && !row->has_own_time);
	htable_net_make(insert->encoder, row, state->visible.cells, insert->upsert ? (int) state->visible.ncells : 0,
					&change.net);
	if (insert->upsert)
		return change;
	/* An inserted key can have stored cells only if they belong to a row that has expired by row_ttl. */
	Assert(state->visible.ncells == 0 || mapping->row_ttl > 0);
	if (state->visible.ncells > 0)
		change.net.emptied = htable_declared_families(mapping);
	else
		change.net.absent = htable_declared_families(mapping);
	/*
	 * Do not defer DO UPDATE's duplicate check: it must fail with 40001 instead of 23505, since it finds the new row
	 * when it is run again.
	 */
	change.net.unchecked = insert->defers_lookup && insert->conflict == NULL;
	/*
	 * Without a column that every row has, HBase cannot test for absence, so only a lookup just before the write finds
	 * concurrent inserts.
	 */
	if (!modify->sentinel.exists)
		return change;
	sentinel = palloc(sizeof(rc_net_compared));
	*sentinel = (rc_net_compared) {modify->sentinel.family, modify->sentinel.qualifier};
	if (mapping->row_ttl > 0)
		sentinel->since = Max(htable_row_now(PG_INT64_MAX) - mapping->row_ttl, 0);
	change.net.compared = sentinel;
	change.net.ncompared = 1;
	change.state_is_complete = !insert->defers_lookup && insert->noted == NULL && mapping->row_ttl == 0;
	return change;
}

/*
 * Sends a row as a plain Put.  Most upserted rows have no condition and delete nothing, so their cells can be sent
 * as they are, which saves building a net change.
 */
static void
send_row_as_plain_put(HtableModify *modify, HtableRow *row)
{
	rc_mutation put = {RC_PUT, row->cells, row->ncells, row->ttl};
	rc_action	action = {.row = row->key,.mutations = &put,.nmutations = 1,.resend = row->timestamp >= 0};

	if (row->timestamp >= 0)
	{
		for (int i = 0; i < row->ncells; i++)
			row->cells[i].timestamp = row->timestamp;
	}
	htable_route_check_first_row(modify);
	htable_sender_send(modify->apply->sender, &modify->listener, 0, &action);
	modify->added++;
}

/*
 * Would COMMIT lose the version `first` to a later write with another timestamp?  A dated UPDATE may replace an undated
 * value, as any UPDATE does, whereas upserts may load history in any order.
 */
static bool
replaces_version(const HtableModify *modify, const rc_net_cell *first, bool has_own_time)
{
	return htable_has_timestamp_of_user(first) ||
		(has_own_time && first->value.data != NULL && modify->operation != CMD_UPDATE);
}

void
htable_refuse_second_version(HtableModify *modify, const HtableRowChange *change, bool has_own_time)
{
	const HtablePending *pending = htable_route_pending(modify);
	rc_netrow	earlier;

	if (pending == NULL || !htable_get_net_change_of_row(pending, change->key, HTABLE_NEWEST, &earlier))
		return;
	for (const rc_net_cell *cell = change->net.cells; cell < change->net.cells + change->net.ncells; cell++)
	{
		const rc_net_cell *first = rc_net_find_cell(&earlier, cell->family, cell->qualifier);
		const HtableFamily *family;

		if (first == NULL || first->timestamp == cell->timestamp ||
			htable_cell_is_marker(modify->mapping, &(rc_cell) {.family = cell->family,.qualifier = cell->qualifier}) ||
			!replaces_version(modify, first, has_own_time))
			continue;
		/* A family that keeps only one version would discard the others anyway. */
		family = htable_modify_find_family(modify, cell->family);
		if (family != NULL && family->max_versions == 1)
			continue;
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot write two versions of a row of foreign table \"%s\" in one transaction",
						modify->mapping->relname),
				 errdetail("Key %s has another timestamp already, and COMMIT would write only one of them.",
						   htable_key_show(modify->mapping, change->key)),
				 errhint("Load versions through a foreign table with shape 'versions' or write_mode 'through'.")));
	}
}

/* Writes one row of the batch according to the write mode: adds it to the bulk load, sends it, or buffers it. */
static void
write_row_by_write_mode(HtableModify *modify, int row_index, const HtableRowState *state)
{
	HtableRow  *row = &modify->insert->rows.rows[row_index];
	bool		at_once = modify->mode == HTABLE_WRITE_THROUGH;
	bool		removes = state->visible.ncells > 0 || (row->nnulls > 0 && row->has_own_time);

	if (modify->insert->returns_timestamp)
		htable_index_writes_forbid(modify->apply->phoenix, HTABLE_INDEX_SETS_TIMES);
	/*
	 * Choose the timestamp here only for RETURNING, or to exceed a delete marker; otherwise COMMIT or the region server
	 * chooses it.
	 */
	if (modify->insert->returns_timestamp || (at_once && state->newest_marker >= 0))
	{
		if (!row->has_own_time)
			row->timestamp = Max(row->timestamp, Max(htable_instant_now(), state->newest_marker + 1));
		htable_insert_check_timestamp(modify, row);
	}
	if (modify->mode == HTABLE_WRITE_BULK)
		htable_add_row_to_bulk_load(modify, row, NULL, 0);
	else if (at_once && modify->insert->upsert && !removes && modify->apply->phoenix->index == NULL)
		send_row_as_plain_put(modify, row);
	else
	{
		HtableRowChange change = make_insert_change(modify, row_index, state);

		if (modify->insert->upsert && !modify->insert->is_blind_upsert)
			htable_refuse_second_version(modify, &change, row->has_own_time);
		/* Do not resend such an insert: by then, others may have inserted and deleted the row at a later timestamp. */
		change.sent_once = !modify->insert->upsert && !row->has_own_time;
		htable_route_add(modify, &change, 1);
	}
}

/* ---- lookups ---- */

/* Reads the given rows of the batch into `states`, with their values, including the transaction's own changes. */
static void
read_existing_rows(const HtableModify *modify, const int *row_indexes, int n, HtableRowState *states)
{
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * n);
	rc_row	   *rows;

	for (int i = 0; i < n; i++)
		keys[i] = modify->insert->rows.rows[row_indexes[i]].key;
	rows = htable_modify_read(modify, keys, n);
	for (int i = 0; i < n; i++)
		states[row_indexes[i]].visible = rows[i];
}

/*
 * If RETURNING shows the timestamp, raises newest_marker to the row's newest timestamp in HBase.  The new timestamp
 * must be later than all of the row's cells, including those that the transaction has deleted.
 */
static void
look_up_newest_timestamps(const HtableModify *modify, const int *row_indexes, int n, HtableRowState *states)
{
	const HtableRowState *found;

	if (!modify->insert->returns_timestamp)
		return;
	found = htable_look_up_rows(modify, &modify->insert->rows, row_indexes, n, htable_ignore_cells, NULL);
	for (int i = 0; i < n; i++)
		states[row_indexes[i]].newest_marker = found[i].newest;
}

/* ---- mode insert ---- */

/*
 * Reports a conflict if the row exists, and an error if a delete marker would hide it.  A row that has expired by
 * row_ttl counts as absent; its remaining cells are deleted when its key is inserted again.
 */
static void
check_row_key_is_unused(HtableModify *modify, int row_index, HtableRowState *state)
{
	const HtableMapping *mapping = modify->mapping;
	int64		timestamp = modify->insert->rows.rows[row_index].timestamp;
	bool		has_ended = mapping->row_ttl > 0 &&
		htable_row_has_ended(mapping, &state->visible, htable_row_now(PG_INT64_MAX));

	if (has_ended)
		state->newest_marker = state->newest;
	if (state->visible.ncells > 0 && modify->insert->does_nothing)
		htable_route_refuse_changed_row(modify, modify->insert->rows.rows[row_index].key);
	if (state->visible.ncells > 0 && !has_ended)
		htable_insert_conflict(modify, row_index);
	else if (timestamp >= 0 && timestamp <= state->newest_marker)
		htable_refuse_row_hidden_by_marker(modify, row_index, state->newest_marker);
}

void
htable_insert_find_conflicts(HtableModify *modify, const int *order, int n, HtableRowState *states)
{
	const HtableRows *rows = &modify->insert->rows;
	const HtablePending *pending = htable_route_pending(modify);
	int		   *changed = palloc(sizeof(int) * n);	/* indexes of rows that the transaction has changed */
	int		   *others = palloc(sizeof(int) * n);
	int			nchanged = 0;
	int			nothers = 0;
	const HtableRowState *found;

	for (int i = 0; i < n; i++)
	{
		Assert(i == 0 || htable_bytes_compare(rows->rows[order[i - 1]].key, rows->rows[order[i]].key) <= 0);
		states[order[i]] = HTABLE_NO_STATE;
		if (i > 0 && htable_rows_same_key(rows, order[i], order[i - 1]))
			htable_insert_conflict(modify, order[i]);
		else if (pending != NULL && htable_pending_has(pending, rows->rows[order[i]].key, HTABLE_NEWEST))
			changed[nchanged++] = order[i];
		else if (n == 1 && htable_may_note_key(modify, &rows->rows[order[i]]))
			htable_note_key(modify, rows->rows[order[i]].key);
		else if (!modify->insert->defers_lookup &&
				 !(n == 1 && pending != NULL && htable_key_is_in_gap(modify, rows->rows[order[i]].key)))
			others[nothers++] = order[i];
	}
	if (n == 1)
		modify->insert->single_lookups += nothers;
	read_existing_rows(modify, changed, nchanged, states);
	for (int i = 0; i < nchanged; i++)
		check_row_key_is_unused(modify, changed[i], &states[changed[i]]);
	look_up_newest_timestamps(modify, changed, nchanged, states);
	found = htable_look_up_rows(modify, rows, others, nothers, NULL, NULL);
	for (int i = 0; i < nothers; i++)
	{
		states[others[i]] = found[i];
		check_row_key_is_unused(modify, others[i], &states[others[i]]);
	}
}

/*
 * Provisionally locks leading keys of `order` for DO NOTHING, and returns their number. The locks are provisional,
 * since skipped rows must not stay locked. Only the first key is waited for, so no such lock is held during a wait.
 */
static int
reserve_locks_on_leading_keys(HtableModify *modify, const int *order, int n)
{
	int			got = 0;

	while (got < n && htable_route_reserve(modify, modify->insert, modify->insert->rows.rows[order[got]].key,
										   HTABLE_LOCKS_OF_INSERT, got > 0))
		got++;
	return got;
}

/* Keys are locked before they are looked up.  If the lookup raises an error, no row of the batch is written. */
void
htable_insert_batch(HtableModify *modify, const int *order, int n)
{
	HtableInsert *insert = modify->insert;
	HtableRowState *states = palloc(sizeof(HtableRowState) * n);

	htable_check_read_permissions(modify->apply->connection, modify->mapping, true);
	/*
	 * Without a column that every row has, HBase cannot test for absence, so earlier rows must be written before the
	 * lookup.
	 */
	if (!modify->sentinel.exists)
		htable_apply_flush(modify->apply);
	if (!insert->does_nothing)
	{
		for (int i = 0; i < n; i++)
			htable_route_lock(modify, insert->rows.rows[order[i]].key, HTABLE_LOCKS_OF_INSERT);
	}
	while (n > 0)
	{
		int			nlocked = n;

		if (insert->does_nothing)
			nlocked = reserve_locks_on_leading_keys(modify, order, n);
		htable_insert_find_conflicts(modify, order, nlocked, states);
		for (int i = 0; i < nlocked; i++)
		{
			if (insert->is_skipped[order[i]])
				continue;
			if (insert->does_nothing)
				htable_route_lock(modify, insert->rows.rows[order[i]].key, HTABLE_LOCKS_OF_INSERT);
			write_row_by_write_mode(modify, order[i], &states[order[i]]);
		}
		htable_rowlock_end_reservation(insert);
		order += nlocked;
		n -= nlocked;
	}
}

/* ---- mode upsert ---- */

typedef struct DeletedCellsLookup
{
	HtableInsert *insert;
	const int  *order;
	HtableRowState *states;
} DeletedCellsLookup;

/*
 * Copies the stored cells that an upsert deletes into the row's state.  Overwritten cells are left out, so that the Put
 * gets the server's timestamp, as it does without a lookup.
 */
static void
collect_cells_deleted_by_upsert(void *ctx, int i, const rc_row *visible)
{
	const DeletedCellsLookup *upserts = ctx;
	HtableInsert *insert = upserts->insert;
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * visible->ncells, MCXT_ALLOC_HUGE);
	rc_row	   *removed = &upserts->states[upserts->order[i]].visible;

	*removed = (rc_row) {.cells = cells};
	for (size_t j = 0; j < visible->ncells; j++)
	{
		if (htable_encoder_removes(insert->encoder, &insert->rows.rows[upserts->order[i]], &visible->cells[j]))
			cells[removed->ncells++] = visible->cells[j];
	}
	removed->cells = htable_cells_copy(removed, NULL);
	pfree(cells);
}

/* Looks up the cells that upserts delete, in mode "through".  The row keys must be distinct. */
static void
look_up_cells_deleted_by_upserts(HtableModify *modify, const int *order, int n, HtableRowState *states)
{
	DeletedCellsLookup upserts = {modify->insert, order, states};
	const HtableRowState *found;

	htable_apply_flush(modify->apply);
	found = htable_look_up_rows(modify, &modify->insert->rows, order, n, collect_cells_deleted_by_upsert, &upserts);
	for (int i = 0; i < n; i++)
		states[order[i]] = (HtableRowState) {
			states[order[i]].visible, found[i].newest_marker, found[i].newest, found[i].denied
		};
}

/*
 * Reads the stored rows that upserts buffered for COMMIT depend on. Only the stored row tells which members of a map
 * are deleted, and whether a row of NULLs keeps a cell.
 */
static void
read_rows_for_buffered_upserts(HtableModify *modify, const int *order, int n, HtableRowState *states)
{
	int		   *wanted = palloc(sizeof(int) * n);
	int			nwanted = 0;

	for (int i = 0; i < n; i++)
	{
		const HtableRow *row = &modify->insert->rows.rows[order[i]];

		if (modify->insert->is_blind_upsert)
			htable_route_lock(modify, row->key, modify->insert->lock_modes);
		if (row->replaced != 0 || row->ncells == 0)
			wanted[nwanted++] = order[i];
	}
	read_existing_rows(modify, wanted, nwanted, states);
	look_up_newest_timestamps(modify, order, n, states);
}

void
htable_upsert_row(HtableModify *modify, int row_index, const HtableRowState *state)
{
	HtableInsert *insert = modify->insert;
	HtableRow  *row = &insert->rows.rows[row_index];
	bool		has_cell = row->ncells > 0;

	if (insert->is_blind_upsert)
	{
		htable_route_lock(modify, row->key, insert->lock_modes);
		htable_refuse_row_written_twice(modify, row->key);
	}
	htable_route_refuse_changed_row(modify, row->key);
	for (size_t i = 0; !has_cell && i < state->visible.ncells; i++)
		has_cell = !htable_encoder_removes(insert->encoder, row, &state->visible.cells[i]);
	if (!has_cell)
		htable_modify_refuse_empty(modify->mapping, CMD_INSERT);
	write_row_by_write_mode(modify, row_index, state);
}

/* The lookup of a row must see earlier writes to it, so a repeated key is left for the next round of the loop. */
void
htable_upsert_batch(HtableModify *modify, int *order, int n)
{
	const HtableRows *rows = &modify->insert->rows;
	HtableRowState *states = palloc(sizeof(HtableRowState) * n);
	int		   *round = palloc(sizeof(int) * n);
	bool		needs_state = false;
	bool		looks_up = modify->insert->waits_for_each_row;
	bool		deletes = false;
	bool		checks_each_round;

	for (int i = 0; i < n && !needs_state; i++)
	{
		needs_state = htable_upsert_needs_row_lookup(modify, &rows->rows[i]);
		looks_up |= htable_route_wants_state(modify, &rows->rows[i]);
	}
	if (needs_state || modify->insert->verifies_assumed_nulls)
		htable_check_read_permissions(modify->apply->connection, modify->mapping, true);
	if (modify->insert->spelled_columns != NIL)
		htable_upsert_keep_stored_bytes(modify, order, n);
	/* Only the markers of NULLs without a timestamp can hide a later row of the batch. */
	checks_each_round = needs_state && modify->mode == HTABLE_WRITE_THROUGH;
	if (!checks_each_round)
		htable_upsert_check_recent_cells(modify, order, n);
	while (n > 0)
	{
		int			nround = 0;
		int			left = 0;

		for (int i = 0; i < n; i++)
		{
			states[order[i]] = HTABLE_NO_STATE;
			if (nround > 0 && htable_rows_same_key(rows, order[i], round[nround - 1]))
				order[left++] = order[i];
			else
				round[nround++] = order[i];
		}
		if (modify->insert->verifies_assumed_nulls)
		{
			htable_apply_flush(modify->apply);
			read_existing_rows(modify, round, nround, states);
			for (int i = 0; i < nround; i++)
			{
				htable_upsert_check_stored_nulls(modify, &rows->rows[round[i]], &states[round[i]].visible);
				states[round[i]] = HTABLE_NO_STATE;
			}
		}
		/* Look up the cells to delete, except if the rows were batched only to keep stored bytes or to verify NULLs. */
		if (looks_up && modify->mode == HTABLE_WRITE_THROUGH)
			look_up_cells_deleted_by_upserts(modify, round, nround, states);
		else if (looks_up)
			read_rows_for_buffered_upserts(modify, round, nround, states);
		if (checks_each_round)
			htable_upsert_check_recent_cells(modify, round, nround);
		for (int i = 0; i < nround; i++)
		{
			htable_upsert_row(modify, round[i], &states[round[i]]);
			deletes |= states[round[i]].visible.ncells > 0;
		}
		n = left;
	}
	/* Later rows may be put without a lookup, so wait until the millisecond of the delete markers has passed. */
	if (deletes)
		htable_apply_flush(modify->apply);
}
