/*
 * update_key.c
 *		UPDATE of the row key, in a transaction: the row with all of its cells, declared or
 *		not, is written under its new key and deleted under its old key.
 *
 * The copy has the condition that every cell of the row is unchanged, and that no cell was added.
 *
 * Only the newest values can be copied: HBase returns no cell's TTL, and a delete marker at the new key would hide
 * versions with their old timestamps.  So a row that would lose either is refused.
 *
 * The new key may belong to a row that moves away later in the statement, as with SET k = k + 1.
 * So duplicate keys are checked when the statement ends.
 */
#include "change_common.h"

static const rc_net_families all_families = {.all = true};

/* A row with the cells of all families, whichever the foreign table declares. */
typedef struct RowWithAllFamilies
{
	rc_row		stored;			/* the cells in HBase, with at least two versions of a column that has several */
	rc_netrow	changes;		/* the transaction's changes before the command */
	rc_row		alive;			/* the cells that the command sees, without those that row_ttl hides */
} RowWithAllFamilies;

/*
 * Applies row_ttl to row->alive: removes the cells of the declared families that belong to an earlier row of this key,
 * or all of those families' cells if the row has expired.
 */
static void
drop_expired_cells(const HtableMapping *mapping, RowWithAllFamilies *row)
{
	rc_net_families declared = htable_declared_families(mapping);
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * (row->alive.ncells + 1), MCXT_ALLOC_HUGE);
	rc_row		shown = {row->alive.key};
	size_t		n = 0;
	bool		ended;
	int64		since;

	htable_arena_raise_if_failed(rc_netrow_apply_to_stored_versions(&htable_arena, &row->changes, &row->stored,
																	&declared, SIZE_MAX, 0, PG_INT64_MAX, &shown));
	htable_row_keep_marker_versions(mapping, &shown);
	ended = htable_row_has_ended(mapping, &shown, htable_row_now(PG_INT64_MAX));
	since = htable_row_since(mapping, &shown);
	for (size_t i = 0; i < row->alive.ncells; i++)
	{
		const rc_cell *cell = &row->alive.cells[i];

		if (!rc_netrow_has_family(&declared, cell->family) || (!ended && (int64) cell->timestamp >= since))
			cells[n++] = *cell;
	}
	row->alive.cells = cells;
	row->alive.ncells = n;
}

/* Reads all families of a row, with the transaction's changes before the command `before`. */
static RowWithAllFamilies
read_all_families(HtableModify *modify, rc_bytes key, CommandId before)
{
	HtableMapping whole = *modify->mapping;
	const HtablePending *pending = htable_pending_find(whole.serverid, whole.table_name);
	RowWithAllFamilies row = {.alive = {key}};

	whole.families = NULL;
	whole.nfamilies = 0;
	whole.row_ttl = 0;
	whole.max_versions = 2;
	htable_check_read_permissions(modify->apply->connection, &whole, true);
	if (pending != NULL)
		(void) htable_get_net_change_of_row(pending, key, before, &row.changes);
	if (row.changes.nversions > 0 || modify->mapping->row_ttl > 0)
		whole.max_versions = RC_ALL_VERSIONS;
	row.stored = *htable_read_rows_as_of_command(modify->apply->connection, &whole, NULL, NIL, NULL, before, &key,
												 1, &modify->apply->lookups);
	htable_arena_raise_if_failed(rc_netrow_apply_to_stored_versions(&htable_arena, &row.changes, &row.stored,
																	&all_families, 1, 0, PG_INT64_MAX, &row.alive));
	if (modify->mapping->row_ttl > 0)
		drop_expired_cells(modify->mapping, &row);
	return row;
}

/*
 * Makes the change delete all of the row's cells, on the condition that HBase still has exactly the cells of `stored`.
 */
static void
delete_all_cells_if_unchanged(const HtableModify *modify, const rc_row *stored, rc_netrow *change)
{
	rc_net_compared *compared = palloc_extended(sizeof(rc_net_compared) * (stored->ncells + 1), MCXT_ALLOC_HUGE);
	rc_net_column_name *known = palloc_extended(sizeof(rc_net_column_name) * (stored->ncells + 1), MCXT_ALLOC_HUGE);
	rc_net_scope *scope = palloc0(sizeof(rc_net_scope));
	size_t		n = 0;

	for (size_t i = 0; i < stored->ncells; i++)
	{
		const rc_cell *cell = &stored->cells[i];

		if (n > 0 &&
			htable_name_compare(cell->family, cell->qualifier, known[n - 1].family, known[n - 1].qualifier) == 0)
			continue;
		known[n] = (rc_net_column_name) {cell->family, cell->qualifier};
		compared[n++] = (rc_net_compared) {cell->family, cell->qualifier, cell->value,.timestamp = cell->timestamp};
	}
	scope->known = known;
	scope->nknown = n;
	/* For a row without cells, HBase can test the absence of only one column. */
	if (n == 0 && modify->sentinel.exists)
		compared[n++] = (rc_net_compared) {modify->sentinel.family, modify->sentinel.qualifier};
	change->emptied = all_families;
	change->compared = compared;
	change->ncompared = n;
	change->scopes = scope;
	change->nscopes = 1;
}

/* Is the row that is copied still the one that the statement has read? */
static bool
is_unchanged_since_read(const HtableModify *modify, const HtableStoredRow *stored, const rc_row *alive)
{
	rc_netrow	read = {.ncells = 0};

	htable_rely_on_row(modify, stored, false, &read);
	return rc_netrow_conditions_match(&read, alive);
}

/*
 * Sets change->cells to the complete new row: the written cells, and the old cells that are not overwritten or deleted.
 * `ttl` applies to the declared families; the cells of others may be meant to stay.
 */
static void
copy_unchanged_cells_to_new_row(const HtableMapping *mapping, const rc_row *old, int64 ttl, rc_netrow *change)
{
	rc_net_cell *cells;
	int64		now = htable_instant_now();
	size_t		n = 0;

	cells = palloc_array(rc_net_cell, change->ncells + old->ncells + 1);
	for (size_t i = 0; i < change->ncells; i++)
	{
		if (change->cells[i].value.data != NULL)
			cells[n++] = change->cells[i];
	}
	for (size_t i = 0; i < old->ncells; i++)
	{
		rc_net_cell cell = {old->cells[i].family, old->cells[i].qualifier, old->cells[i].value, -1, now, 0};

		if (htable_mapping_reads_family(mapping, cell.family))
			cell.ttl = ttl;
		if (bsearch(&cell, change->cells, change->ncells, sizeof(rc_net_cell), htable_column_order) == NULL)
			cells[n++] = cell;
	}
	htable_sort_net_cells(cells, n);
	change->cells = cells;
	change->ncells = n;
}

/* A trigger may have set the TTL.  A NULL says nothing, since it is what programs read and write back. */
static void
refuse_loss_of_ttl(const HtableModify *modify, const HtableRow *new)
{
	const HtableMapping *mapping = modify->mapping;

	if (mapping->ttl != NULL && new->ttl == 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a new key for a row of foreign table \"%s\" would lose its TTL", mapping->relname),
				 errdetail("The row is written again, and HBase does not return the TTL of a cell."),
				 errhint("Also set column \"%s\" to a TTL, and update only rows whose key changes. If the row is not "
						 "to expire, use a foreign table without that column.", mapping->ttl->name)));
}

/* Does the past of a deleted row stay visible?  Where HBase hides the settings, delete_timestamp 'now' says so. */
static bool
family_keeps_past(HtableModify *modify, rc_bytes name)
{
	HtableDeleteTimestamp option = modify->mapping->options->delete_timestamp;
	const HtableFamily *family;

	if (option != HTABLE_DELETE_TIMESTAMP_NOW)
		return htable_markers_have_delete_time(modify->apply, option, name);
	family = htable_modify_find_family(modify, name);
	return family == NULL || family->keep_deleted != RC_KEEP_DELETED_FALSE;
}

static bool
family_keeps_one_version(HtableModify *modify, rc_bytes name)
{
	const HtableFamily *family = htable_modify_find_family(modify, name);

	return family != NULL && family->max_versions == 1;
}

/* Does a cell of `history` lie below another one, or below a version that the statement gives a date? */
static bool
is_older_version(const rc_row *history, const rc_cell *cell, const rc_netrow *new)
{
	const rc_net_cell *written = rc_net_find_cell(new, cell->family, cell->qualifier);

	if (written != NULL && htable_has_timestamp_of_user(written) && written->timestamp != (int64) cell->timestamp)
		return true;
	return cell > history->cells &&
		htable_name_compare(cell[-1].family, cell[-1].qualifier, cell->family, cell->qualifier) == 0;
}

/* Would the older versions of this cell be lost, if the row `new` replaced its row? */
static bool
needs_older_versions(HtableModify *modify, const rc_netrow *new, const rc_cell *cell)
{
	const HtableMapping *mapping = modify->mapping;
	bool		only_marks_row = htable_cell_is_marker(mapping, cell) && !htable_cell_is_declared(mapping, cell);

	/* NULL deletes the versions in any case. */
	return !only_marks_row && rc_net_find_cell(new, cell->family, cell->qualifier) != NULL &&
		!family_keeps_past(modify, cell->family) && !family_keeps_one_version(modify, cell->family);
}

static void
refuse_loss_of_versions(HtableModify *modify, const RowWithAllFamilies *old, const rc_netrow *new)
{
	rc_netrow	changes = old->changes;
	rc_net_cell *kept = palloc_array(rc_net_cell, changes.ncells);
	rc_row		history = {old->alive.key};

	/* As in the statement itself, an uncommitted value replaces the stored one, unless it has been given a date. */
	changes.cells = kept;
	changes.ncells = 0;
	for (size_t i = 0; i < old->changes.ncells; i++)
	{
		const rc_net_cell *cell = &old->changes.cells[i];

		if (cell->value.data == NULL || htable_has_timestamp_of_user(cell))
			kept[changes.ncells++] = *cell;
	}
	htable_arena_raise_if_failed(rc_netrow_apply_to_stored_versions(&htable_arena, &changes, &old->stored,
																	&all_families, 2, 0, PG_INT64_MAX, &history));
	for (size_t i = 0; i < history.ncells; i++)
	{
		const rc_cell *cell = &history.cells[i];

		if (is_older_version(&history, cell, new) && needs_older_versions(modify, new, cell))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("a new key for a row of foreign table \"%s\" would lose its older versions",
							modify->mapping->relname),
					 errdetail("Key %s would need several versions of a cell in column family \"%s\".",
							   htable_key_show(modify->mapping, history.key),
							   htable_show_bytes((const char *) cell->family.data, cell->family.len)),
					 errhint("Insert the new row, or its versions through a foreign table with shape 'versions', "
							 "and delete the old row.")));
	}
}

/* The key counts toward the size of a cell, and another client may have written cells beyond the limit. */
static void
check_sizes_of_copied_cells(const HtableMapping *mapping, const HtableRowChange *change)
{
	for (const rc_net_cell *cell = change->net.cells; cell < change->net.cells + change->net.ncells; cell++)
		htable_check_cell_size(mapping->table_name, mapping, change->key, cell->family, cell->qualifier,
							   cell->value.len);
}

/* Returns the entry for a key to which the statement has moved a row, or NULL. */
static HtableKeyEntry *
find_row_moved_to_key(const HtableChange *change, rc_bytes key)
{
	return change->moved != NULL ? keymap_lookup(change->moved, key) : NULL;
}

bool
htable_rekey_has_arrived(const HtableModify *modify, rc_bytes updated_to_key)
{
	const HtableKeyEntry *entry = find_row_moved_to_key(modify->change, updated_to_key);

	return entry != NULL && DatumGetBool(entry->value);
}

/*
 * If the new row key keeps another program's encoding of a value, also locks the key that INSERT would write for that
 * value, and records it for the check that no row has it.
 */
static void
lock_canonical_form_of_key(HtableModify *modify, const TupleTableSlot *slot, rc_bytes key)
{
	const HtableMapping *mapping = modify->mapping;
	rc_bytes   *parts = htable_key_parts(mapping, key);
	rc_bytes	equal_key;

	for (int i = 0; i < mapping->nkeys; i++)
	{
		int			place = mapping->keys[i].column->attnum - 1;

		if (!slot->tts_isnull[place])
			parts[i] = htable_keypart_usual_spelling(&mapping->keys[i], slot->tts_values[place], parts[i]);
	}
	equal_key = htable_key_of_slot(mapping, slot, parts);
	if (rc_bytes_equal(equal_key, key))
		return;
	htable_route_lock(modify, equal_key, HTABLE_LOCKS_OF_INSERT);
	if (!htable_keymap_add(&modify->change->twins, modify->estate->es_query_cxt, equal_key, 0))
		htable_raise_duplicate(modify->relinfo->ri_RelationDesc, mapping, equal_key);
}

void
htable_rekey_row(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place, HtableEncoder *encoder)
{
	MemoryContext caller = MemoryContextSwitchTo(modify->temp);
	HtableStoredRow stored = htable_rowstore_get(modify->change->store, place);
	rc_bytes	key;
	HtableKeyEntry *left;
	HtableRowChange change = {0};
	HtableRowChange gone = {stored.key};
	HtableRows	rows;
	RowWithAllFamilies old;
	RowWithAllFamilies there;

	slot_getallattrs(slot);
	change.key = key = htable_key_of_slot(modify->mapping, slot, htable_key_parts(modify->mapping, stored.key));
	htable_rows_init(&rows);
	htable_encode_changes(encoder, slot, &stored, &rows);
	htable_rows_fix(&rows);
	refuse_loss_of_ttl(modify, &rows.rows[0]);
	old = read_all_families(modify, stored.key, modify->command);
	if (!is_unchanged_since_read(modify, &stored, &old.alive))
		htable_change_raise_conflict(modify, stored.key);
	htable_net_make(encoder, &rows.rows[0], old.alive.cells, (int) old.alive.ncells, &change.net);
	if (rows.rows[0].has_own_time)
	{
		htable_update_check_visible(modify, &change.net, &old.alive, -1);
		htable_refuse_second_version(modify, &(HtableRowChange) {stored.key,.net = change.net}, true);
	}
	copy_unchanged_cells_to_new_row(modify->mapping, &old.alive, rows.rows[0].ttl, &change.net);
	refuse_loss_of_versions(modify, &old, &change.net);
	check_sizes_of_copied_cells(modify->mapping, &change);
	if (change.net.ncells == 0)
		htable_modify_refuse_empty(modify->mapping, CMD_INSERT);
	htable_route_lock(modify, key, HTABLE_LOCKS_OF_DELETE);
	lock_canonical_form_of_key(modify, slot, key);
	there = read_all_families(modify, key, HTABLE_NEWEST);
	delete_all_cells_if_unchanged(modify, &there.stored, &change.net);
	if (!htable_keymap_add(&modify->change->moved, modify->estate->es_query_cxt, key,
						   BoolGetDatum(there.alive.ncells > 0)))
		htable_raise_duplicate(modify->relinfo->ri_RelationDesc, modify->mapping, key);
	htable_route_add(modify, &change, 0);
	/* If another row has already moved to the old key, that move has deleted this row's cells. */
	left = find_row_moved_to_key(modify->change, stored.key);
	if (left == NULL)
	{
		delete_all_cells_if_unchanged(modify, &old.stored, &gone.net);
		htable_route_add(modify, &gone, 0);
	}
	else
		left->value = BoolGetDatum(false);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(modify->temp);
}

/* Raises 23505 if a row exists under another encoding of one of the new row keys. */
static void
check_canonical_keys_unused(HtableModify *modify)
{
	MemoryContext caller = MemoryContextSwitchTo(modify->temp);
	keymap_iterator iterator;
	HtableKeyEntry *entry;

	keymap_start_iterate(modify->change->twins, &iterator);
	while ((entry = keymap_iterate(modify->change->twins, &iterator)) != NULL)
	{
		if (read_all_families(modify, entry->key, HTABLE_NEWEST).alive.ncells > 0)
			htable_raise_duplicate(modify->relinfo->ri_RelationDesc, modify->mapping, entry->key);
		MemoryContextReset(modify->temp);
	}
	MemoryContextSwitchTo(caller);
}

void
htable_rekey_end(HtableModify *modify)
{
	keymap_iterator iterator;
	HtableKeyEntry *entry;

	if (modify->change->moved == NULL)
		return;
	keymap_start_iterate(modify->change->moved, &iterator);
	while ((entry = keymap_iterate(modify->change->moved, &iterator)) != NULL)
	{
		if (DatumGetBool(entry->value))
			htable_raise_duplicate(modify->relinfo->ri_RelationDesc, modify->mapping, entry->key);
	}
	if (modify->change->twins != NULL)
		check_canonical_keys_unused(modify);
	modify->change->moved = modify->change->twins = NULL;
}
