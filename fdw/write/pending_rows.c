/*
 * pending_rows.c
 *		What statements write in mode "transaction": changes that wait for COMMIT.
 *
 * Statements come here where they would send.  By then keys and cells are encoded,
 * and what the row has is known: HBase's cells, or those of earlier changes.
 */
#include "change_common.h"

#include "access/xact.h"
#include "lib/qunique.h"

/* From 18 on a pipeline becomes a block of its own with its second statement, which fails as a whole all the same. */
bool
htable_wait_fails_with_all(void)
{
	static TimestampTz began_alone = 0;
	TimestampTz began = GetCurrentTransactionStartTimestamp();

	if (!IsTransactionBlock())
		began_alone = began;
	return began_alone == began && GetCurrentTransactionNestLevel() == 1;
}

/* ---- locks ---- */

HtableRowId
htable_wait_row_id(const HtableModify *modify, rc_bytes key)
{
	return htable_rowlock_id(htable_sender_connection(modify->sender), modify->mapping->table_name, key);
}

void
htable_wait_lock(const HtableModify *modify, rc_bytes key, int modes)
{
	htable_rowlock_acquire(htable_wait_row_id(modify, key), modes);
}

/* ---- changes ---- */

void
htable_wait_add(const HtableModify *modify, rc_bytes key, const rc_netrow *change, int rows)
{
	const HtableMapping *mapping = modify->mapping;
	HtableWriter writer = {compat_result_user(modify->relinfo, modify->estate), mapping->relid, mapping->options->durability};

	htable_pending_add(mapping->serverid, mapping->table_name, &writer, modify->command, key, change, rows);
}

bool
htable_wait_did(HtableModify *modify, rc_bytes key)
{
	const HtableMapping *mapping = modify->mapping;
	const HtablePending *pending = htable_pending_find(mapping->serverid, mapping->table_name);

	return pending != NULL && htable_pending_did(pending, key, modify->command, mapping->relid) &&
		mapping->options->shape == HTABLE_SHAPE_ROW;
}

/* Only the row itself tells which members of a map go, and whether a row of NULLs leaves a cell. */
static bool
needs_row(const HtableRow *row)
{
	return row->replaced != 0 || row->ncells == 0;
}

static bool
keeps_cell(const HtableEncoder *encoder, HtableRow *row, const rc_row *seen)
{
	for (size_t i = 0; i < seen->ncells; i++)
	{
		if (!htable_encoder_removes(encoder, row, &seen->cells[i]))
			return true;
	}
	return false;
}

/* known: of htable_insert_probe, or NULL; seen: the row, where an upsert needs it. */
static void
keep_insert(HtableModify *modify, int place, const HtableKnown *known, const rc_row *seen)
{
	const HtableMapping *mapping = modify->mapping;
	HtableInsert *insert = modify->insert;
	HtableRow  *row = &insert->rows.rows[place];
	rc_netrow	change = {.exact = insert->once || (insert->stamps && row->timestamp < 0)};
	rc_net_compared sentinel = {modify->sentinel.family, modify->sentinel.qualifier};

	if (insert->once)
	{
		htable_wait_lock(modify, row->key, insert->lock_modes);
		htable_conflict_refuse_second(modify, row->key);
	}
	if (row->ncells == 0 && !keeps_cell(insert->encoder, row, seen))
		htable_modify_refuse_empty(mapping);
	/* else COMMIT gives the time */
	if (insert->stamps)
		htable_insert_stamp(modify, row, known);
	htable_net_make(insert->encoder, row, seen != NULL ? seen->cells : NULL, seen != NULL ? (int) seen->ncells : 0, &change);
	if (!insert->upsert)
	{
		/* what is left of a row that has ended goes */
		if (known != NULL && known->ndeletes > 0)
			change.emptied = htable_declared_families(mapping);
		else
			change.absent = htable_declared_families(mapping);
		/* an upsert that is run again finds the row that has come */
		change.unchecked = insert->looks_later && insert->conflict == NULL;
		if (mapping->row_ttl > 0)
			sentinel.since = Max(htable_row_now(PG_INT64_MAX) - mapping->row_ttl, 0);
		change.compared = &sentinel;
		change.ncompared = modify->sentinel.exists ? 1 : 0;
	}
	htable_wait_add(modify, row->key, &change, 1);
	/* without a sentinel only a look just before the write finds what others have written */
	if (!insert->upsert && !insert->looks_later && known != NULL && modify->sentinel.exists && mapping->row_ttl == 0)
		htable_commit_saw(NULL, 0, known->newest_marker);
}

void
htable_wait_insert(HtableModify *modify, int place, HtableKnown *known)
{
	keep_insert(modify, place, known, NULL);
}

/* The places of rows whose keys have changed in this transaction, and the rows as they are. */
static int
see_changed(HtableModify *modify, const int *order, int n, int *changed, rc_row **rows)
{
	const HtableMapping *mapping = modify->mapping;
	const HtablePending *pending = htable_pending_find(mapping->serverid, mapping->table_name);
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * Max(n, 1));
	int			nchanged = 0;

	for (int i = 0; i < n; i++)
	{
		rc_bytes	key = modify->insert->rows.rows[order[i]].key;

		if (pending == NULL || !htable_pending_has(pending, key, HTABLE_NEWEST))
			continue;
		changed[nchanged] = order[i];
		keys[nchanged++] = key;
	}
	*rows = htable_rows_seen(htable_sender_connection(modify->sender), mapping, pending, HTABLE_NEWEST, keys,
							 nchanged, &modify->probed);
	return nchanged;
}

int
htable_wait_conflicts(HtableModify *modify, int *order, int n, HtableKnown *known)
{
	int		   *changed = palloc(sizeof(int) * Max(n, 1));
	rc_row	   *rows;
	int			nchanged = see_changed(modify, order, n, changed, &rows);
	int			left = 0;

	for (int i = 0, j = 0; i < n; i++)
	{
		if (j == nchanged || order[i] != changed[j])
		{
			order[left++] = order[i];
			continue;
		}
		known[order[i]] = (HtableKnown) {false, -1, -1, NULL, 0};
		if (rows[j++].ncells > 0)
			htable_insert_conflict(modify, order[i]);
	}
	/* what the transaction has removed is still there, and the time must be later */
	if (modify->insert->stamps)
		htable_insert_probe(modify, &modify->insert->rows, changed, nchanged, NULL, known);
	for (int i = 0; i < nchanged && modify->insert->stamps; i++)
		known[changed[i]] = (HtableKnown) {false, known[changed[i]].newest, -1, NULL, 0};
	return left;
}

bool
htable_wait_upserts(HtableModify *modify, const int *order, int n, HtableKnown *known)
{
	const HtableMapping *mapping = modify->mapping;
	const HtableRow *rows = modify->insert->rows.rows;
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * Max(n, 1));
	int			nkeys = 0;
	rc_row	   *seen;

	for (int i = 0; i < n; i++)
	{
		if (modify->insert->once)
			htable_wait_lock(modify, rows[order[i]].key, modify->insert->lock_modes);
		if (needs_row(&rows[order[i]]))
			keys[nkeys++] = rows[order[i]].key;
	}
	seen = htable_rows_seen(htable_sender_connection(modify->sender), mapping,
							htable_pending_find(mapping->serverid, mapping->table_name), HTABLE_NEWEST, keys, nkeys,
							&modify->probed);
	/* The time that RETURNING shows must lie above all that the row has. */
	if (modify->insert->stamps)
		htable_insert_probe(modify, &modify->insert->rows, order, n, NULL, known);
	for (int i = 0, j = 0; i < n; i++)
	{
		HtableKnown above = {.newest_marker = modify->insert->stamps ? known[order[i]].newest : -1};

		keep_insert(modify, order[i], &above, needs_row(&rows[order[i]]) ? &seen[j++] : NULL);
	}
	return false;
}

/* ---- rows that were read ---- */

static bool
is_member(const HtableTargetCell *map, const rc_net_cell *cell)
{
	return rc_bytes_equal(map->family, cell->family) && htable_map_has(map->column, cell->qualifier);
}

/* Appends the members that the change adds to a map which the statement has read: they were absent. */
static int
add_new_members(const HtableTargetRel *target, const HtableStoredRow *stored, const rc_netrow *change,
				HtableCompared *columns, int n)
{
	for (size_t i = 0; i < change->ncells; i++)
	{
		const rc_net_cell *cell = &change->cells[i];
		bool		was_read = false;

		for (int j = 0; j < target->nmaps && !was_read; j++)
			was_read = target->maps[j].compared && is_member(&target->maps[j], cell);
		if (was_read && htable_rowstore_cell(stored, cell->family, cell->qualifier) == NULL)
			columns[n++] = (HtableCompared) {cell->family, cell->qualifier};
	}
	return n;
}

/*
 * A member that somebody adds to a map meanwhile would be deleted unseen by a DELETE that has
 * read the map, and would survive an UPDATE that replaces the map without reading it.
 */
static void
take_scopes(const HtableTargetRel *target, const HtableStoredRow *stored, rc_netrow *change)
{
	rc_net_scope *scopes = palloc(sizeof(rc_net_scope) * Max(target->nmaps, 1));

	change->scopes = scopes;
	for (int i = 0; i < target->nmaps; i++)
	{
		if (target->maps[i].compared == (target->operation == CMD_DELETE))
			scopes[change->nscopes++] = htable_map_scope(target->maps[i].column, stored->cells, stored->nputs, stored->since);
	}
}

/* That the row is as it was read. */
static void
take_conditions(const HtableModify *modify, const HtableStoredRow *stored, rc_netrow *change)
{
	const HtableTargetRel *target = modify->change->target;
	rc_net_families *families = palloc(sizeof(rc_net_families));
	HtableCompared *columns;
	int			n = htable_condition_columns(modify, stored, &columns);

	columns = repalloc_huge(columns, sizeof(HtableCompared) * (n + change->ncells + 1));
	n = add_new_members(target, stored, change, columns, n);
	for (int i = 0; i < n; i++)
		columns[i].since = stored->since;
	qsort(columns, n, sizeof(HtableCompared), htable_compared_compare);
	change->compared = columns;
	change->ncompared = qunique(columns, n, sizeof(HtableCompared), htable_compared_compare);
	*families = htable_declared_families(modify->mapping);
	change->exists = families;
	change->nexists = 1;
	take_scopes(target, stored, change);
}

void
htable_wait_update(HtableModify *modify, const HtableStoredRow *stored, rc_netrow *change, int64 marker)
{
	take_conditions(modify, stored, change);
	htable_wait_add(modify, stored->key, change, 0);
	if (!modify->change->unclear)
		htable_commit_saw(stored->cells, stored->nputs, marker);
}

void
htable_wait_delete(HtableModify *modify, const HtableStoredRow *stored)
{
	rc_netrow	net = {.emptied = htable_declared_families(modify->mapping)};

	take_conditions(modify, stored, &net);
	htable_wait_add(modify, stored->key, &net, -1);
	/* The statement has not kept the timestamps of an earlier row's cells. */
	if (stored->since == 0)
		htable_commit_saw(stored->cells + stored->nputs, stored->ncells - stored->nputs, -1);
}

void
htable_wait_touch(const HtableModify *modify, const ItemPointerData *place)
{
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	HtableStoredRow stored = htable_rowstore_get(modify->change->store, place);
	rc_netrow	change = {.ncells = 0};

	take_conditions(modify, &stored, &change);
	htable_wait_add(modify, stored.key, &change, 0);
	MemoryContextSwitchTo(caller);
}

void
htable_wait_column(const HtableModify *modify, rc_bytes key, const rc_net_cell *cell, const rc_net_compared *seen)
{
	rc_net_families families = htable_declared_families(modify->mapping);
	rc_netrow	change = {.cells = cell,.ncells = 1,.exists = &families,.nexists = 1,.compared = seen,.ncompared = 1};

	htable_wait_add(modify, key, &change, 0);
}
