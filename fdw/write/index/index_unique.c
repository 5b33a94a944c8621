/*
 * index_unique.c
 *		Enforces unique indexes.
 *
 * A writer locks a value as if it were a row, and then reads the rows that the index lists for it.  It also locks the
 * value that a row loses, so that another writer waits to learn whether that becomes free.  Rows are locked before
 * their values.
 *
 * A transaction that has run out of locks repeats its checks at COMMIT, with the whole table locked.  That advances
 * the table's epoch, and so makes concurrent transactions repeat theirs.
 */
#include "maintain.h"

#include "lib/qunique.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

/* Values that are looked up together.  A reservation must be able to hold that many locks. */
#define MAX_VALUES_PER_LOOKUP	5000

static bool
must_be_unique(const HtableMaintainedIndex *in, const HtableIndexEntry *entry)
{
	return in->index->definition->is_unique && entry->key.len > 0 && !entry->has_null;
}

static HtableRowId
lock_id(const HtableMaintainedIndex *in, rc_bytes value)
{
	return htable_rowlock_id(NULL, in->index->entries->table_name, value);
}

/* Adds the names of the schema, the table and the index to an error, as errtableconstraint does. */
static int
errindexconstraint(const HtableIndexSet *set, const HtableIndex *index, Oid relid)
{
	err_generic_string(PG_DIAG_SCHEMA_NAME, get_namespace_name(get_rel_namespace(relid)));
	err_generic_string(PG_DIAG_TABLE_NAME, set->table->relname);
	return err_generic_string(PG_DIAG_CONSTRAINT_NAME, index->name);
}

void
htable_raise_duplicate_value(const HtableIndexSet *set, const HtableIndex *index, rc_bytes value, bool in_build)
{
	HtableMapping shown;
	const char *key = NULL;

	htable_conflict_of_duplicate(set->table, index->entries->table_name, value);
	shown = htable_own_index_elements(index, set->table, &value);
	if (htable_may_read_key(&shown))
		key = htable_key_show(&shown, value);
	if (in_build)
		ereport(ERROR,
				(errcode(ERRCODE_UNIQUE_VIOLATION),
				 errmsg("could not create unique index \"%s\"", index->name),
				 key != NULL ? errdetail("Key %s is duplicated.", key) : 0,
				 errindexconstraint(set, index, shown.relid)));
	ereport(ERROR,
			(errcode(ERRCODE_UNIQUE_VIOLATION),
			 errmsg("duplicate key value violates unique constraint \"%s\"", index->name),
			 key != NULL ? errdetail("Key %s already exists.", key) : 0,
			 errindexconstraint(set, index, shown.relid)));
}

/* ---- the rows that have some values ---- */

/* Appends to an array of rc_bytes in a StringInfo. */
static bool
add_candidate(void *keys, rc_bytes row_key)
{
	row_key = htable_bytes_copy(row_key);
	appendBinaryStringInfo(keys, (const char *) &row_key, sizeof(row_key));
	return true;
}

static void
add_stored_candidates(const HtableIndexSet *set, const HtableIndex *index, const HtableRangeSet *ranges,
					  StringInfo keys)
{
	rc_read		read = {
		.table = htable_text_bytes(index->entries->table_name),.ranges = htable_fetch_ranges(ranges),
		.nranges = ranges->nranges,.time_to = PG_INT64_MAX,.max_versions = 1,.whole = true,.any_order = true,
		.filter_ranges = htable_enable_range_filter,.small_rows = true,.cache_blocks = true,
		.scan_window = set->table->options->scan_window,.scan_concurrency = set->table->options->scan_concurrency
	};
	HtableFetch *fetch = htable_fetch_make(set->connection, index->entries->table_name, &read);
	HtableIndexEntry entry;
	const rc_row *row;
	rc_error	err;

	htable_session_set_deadline(set->connection);
	do
	{
		if (htable_host_next_row(fetch->scanner, &row, &err) != RC_OK)
			htable_raise_index_error(set, index, &err);
		if (row != NULL && htable_own_entry_parse(index, row->key, &entry))
			add_candidate(keys, entry.row_key);
	} while (row != NULL);
	htable_fetch_close(fetch, false);
	if (htable_why_index_is_unreadable(set->connection, set->table, index) != NULL)
		htable_raise_index_error(set, index, &(rc_error) {.status = RC_ACCESS_DENIED});
}

/* Returns the keys of the rows that may have one of the values in in->holders, in ascending order. */
static rc_bytes *
find_candidates(const HtableIndexSet *set, const HtableMaintainedIndex *in, int *n)
{
	StringInfo	keys = makeStringInfo();
	List	   *prefixes = NIL;
	const HtableRangeSet *ranges;
	const HtableKeyEntry *value;
	keymap_iterator iterator;

	keymap_start_iterate(in->holders, &iterator);
	while ((value = keymap_iterate(in->holders, &iterator)) != NULL)
		prefixes = lappend(prefixes, htable_ranges_prefix(value->key));
	ranges = htable_ranges_union(prefixes);
	add_stored_candidates(set, in->index, ranges, keys);
	(void) htable_uncommitted_entries_visit(in->index, ranges, add_candidate, keys);
	qsort(keys->data, keys->len / sizeof(rc_bytes), sizeof(rc_bytes), htable_bytes_order);
	*n = (int) qunique(keys->data, keys->len / sizeof(rc_bytes), sizeof(rc_bytes), htable_bytes_order);
	return (rc_bytes *) keys->data;
}

/* Returns the row's change that is not yet written, or NULL. */
static const rc_netrow *
unwritten_change(const HtableIndexSet *set, rc_bytes key)
{
	const HtablePending *pending = htable_pending_find(set->table->serverid, set->table->table_name);
	const HtableKeyEntry *late = set->late_changes != NULL ? keymap_lookup(set->late_changes, key) : NULL;
	rc_netrow  *net = palloc_object(rc_netrow);

	if (late != NULL)
		return (const rc_netrow *) DatumGetPointer(late->value);
	if (pending == NULL || !htable_get_net_change_of_row(pending, key, HTABLE_NEWEST, net))
		return NULL;
	return net;
}

/* Sets *duplicate, unless it is set already, if another row has the entry's value. */
static void
note_holder(HtableMaintainedIndex *in, const rc_bytes *key, const HtableIndexEntry *entry, rc_bytes *duplicate)
{
	HtableKeyEntry *value = entry->key.len > 0 ? keymap_lookup(in->holders, entry->value) : NULL;

	if (value == NULL)
		return;
	if (value->value != 0 && duplicate->len == 0)
		*duplicate = value->key;
	value->value = PointerGetDatum(key);
}

/* Fills in in->holders, and returns one of its values that two rows have, or no bytes. */
static rc_bytes
find_holders(const HtableIndexSet *set, HtableMaintainedIndex *in)
{
	rc_bytes	duplicate = {0};
	int			n;
	const rc_bytes *keys = find_candidates(set, in, &n);
	rc_bytes   *unknown = palloc_array(rc_bytes, n);
	int			nunknown = 0;
	MemoryContext caller = MemoryContextSwitchTo(set->row_context);
	const rc_row **stored;
	HtableIndexEntry entry;

	for (int i = 0; i < n; i++)
	{
		const rc_netrow *net = unwritten_change(set, keys[i]);

		if (net != NULL && set->late_changes == NULL &&
			htable_entry_after_change(set, in->index, keys[i], net, true, &entry))
			note_holder(in, &keys[i], &entry, &duplicate);
		else
			unknown[nunknown++] = keys[i];
		MemoryContextReset(set->row_context);
	}
	MemoryContextSwitchTo(caller);
	stored = htable_read_indexed_cells(set, unknown, nunknown);
	MemoryContextSwitchTo(set->row_context);
	for (int i = 0; i < nunknown; i++)
	{
		entry = htable_entry_of_row(set, in->index, unknown[i], stored[i], unwritten_change(set, unknown[i]), false);
		note_holder(in, &unknown[i], &entry, &duplicate);
		MemoryContextReset(set->row_context);
	}
	MemoryContextSwitchTo(caller);
	return duplicate;
}

/* ---- checks ---- */

void
htable_unique_enqueue(HtableIndexSet *set, HtableMaintainedIndex *in, const HtableIndexEntry *entry)
{
	if (must_be_unique(in, entry))
		htable_entry_enqueue(set, &in->unchecked, entry->value, 0);
}

static HtableKeyEntry *
find_reserved_value(const HtableMaintainedIndex *in, const HtableIndexEntry *entry)
{
	if (in->holders == NULL || !must_be_unique(in, entry))
		return NULL;
	return keymap_lookup(in->holders, entry->value);
}

static bool
stop_at_entry(void *ctx, rc_bytes row_key)
{
	return false;
}

static bool
skip_entry(void *ctx, rc_bytes row_key)
{
	return true;
}

/*
 * A transaction that takes its own value back has found that value free, but leaves no entry to show for it.  If it had
 * no row lock left for the value, another transaction may have committed that meanwhile.
 */
static void
lock_withdrawn_value(const HtableIndexSet *set, const HtableIndex *index, rc_bytes value)
{
	const HtableRangeSet *entries = htable_ranges_prefix(value);
	HtableImageSet images;

	if (htable_uncommitted_entries_visit(index, entries, stop_at_entry, NULL))
		return;
	images = htable_image_set(set->table->relid, index->entries->table_name, HTABLE_IMAGES_BY_KEY,
							  GetTransactionSnapshot());
	(void) htable_visit_removed_entries(&images, *htable_fetch_ranges(entries), skip_entry, NULL);
}

void
htable_lock_withdrawn_values(HtableIndexSet *set, rc_bytes key, const rc_netrow *earlier, const rc_netrow *net)
{
	MemoryContext caller = MemoryContextSwitchTo(set->row_context);

	htable_foreach_index(each, set)
	{
		const HtableIndex *index = each->index;
		HtableIndexEntry old;
		HtableIndexEntry new;
		bool		keeps_entry;

		if (!index->definition->is_unique || !htable_change_may_write_columns(index->columns, net, true))
			continue;
		/* Only a value that the earlier change has written can be withdrawn. */
		if (!htable_entry_after_change(set, index, key, earlier, false, &old) || !must_be_unique(each, &old))
			continue;
		keeps_entry = htable_entry_after_change(set, index, key, net, false, &new) && rc_bytes_equal(old.key, new.key);
		if (!keeps_entry)
			lock_withdrawn_value(set, index, old.value);
	}
	MemoryContextReset(MemoryContextSwitchTo(caller));
}

void
htable_unique_note_change(HtableIndexSet *set, HtableMaintainedIndex *in, const HtableIndexEntry *old,
						  const HtableIndexEntry *new)
{
	HtableKeyEntry *lost = find_reserved_value(in, old);
	HtableKeyEntry *gained = find_reserved_value(in, new);

	/* Without this lock, a writer of the value gets its duplicate at once.  Without a row's, COMMIT may fail. */
	if (must_be_unique(in, old))
		htable_rowlock_acquire_without_loan(lock_id(in, old->value), HTABLE_LOCK_WRITE);
	if (must_be_unique(in, new) && !htable_rowlock_acquire(lock_id(in, new->value), HTABLE_LOCK_WRITE))
		htable_lock_whole_table_at_commit(htable_pending_find(set->table->serverid, set->table->table_name));
	if (lost != NULL && lost->value != 0 && rc_bytes_equal(*(rc_bytes *) DatumGetPointer(lost->value), old->row_key))
		lost->value = 0;
	if (gained == NULL || gained->value != 0)
		htable_unique_enqueue(set, in, new);
	if (gained != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(in->holders->ctx);
		rc_bytes   *holder = palloc_object(rc_bytes);

		*holder = htable_bytes_copy(new->row_key);
		gained->value = PointerGetDatum(holder);
		MemoryContextSwitchTo(caller);
	}
}

static void
check_queued_values(const HtableIndexSet *set, HtableMaintainedIndex *in, bool in_build)
{
	MemoryContext context = AllocSetContextCreate(set->context, "htable_fdw unique values", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableQueuedEntry queued;
	rc_bytes	duplicate;

	for (uint64 offset = 0; offset < htable_temp_length(in->unchecked); MemoryContextReset(context))
	{
		for (int i = 0; i < MAX_VALUES_PER_LOOKUP && htable_entry_dequeue(in->unchecked, &offset, &queued); i++)
			(void) htable_keymap_add(&in->holders, context, (rc_bytes) {queued.bytes, queued.len}, 0);
		if (in->holders == NULL)
			ereport(ERROR, (errcode_for_file_access(), errmsg("could not read from temporary file: %m")));
		if ((duplicate = find_holders(set, in)).len > 0)
			htable_raise_duplicate_value(set, in->index, duplicate, in_build);
		in->holders = NULL;
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

void
htable_unique_forget_queued(HtableIndexSet *set)
{
	htable_foreach_index(each, set)
	{
		if (each->unchecked != NULL)
			htable_temp_close(each->unchecked);
		each->unchecked = NULL;
	}
}

void
htable_unique_check(HtableIndexSet *set, bool in_build)
{
	htable_foreach_index(each, set)
	{
		if (each->unchecked != NULL)
			check_queued_values(set, each, in_build);
	}
	htable_unique_forget_queued(set);
}

/* ---- ON CONFLICT ---- */

void
htable_unique_end_reservation(HtableIndexSet *set)
{
	htable_rowlock_end_reservation(set);
	htable_foreach_index(each, set)
		each->holders = NULL;
}

static HtableIndexEntry
entry_in_arbiter(const HtableIndexSet *set, const HtableMaintainedIndex *in, TupleTableSlot *slot)
{
	if (!in->is_arbiter)
		return (HtableIndexEntry) {0};
	return htable_entry_of_slot(set, in->index, slot);
}

/* Reserves a slot's values without waiting.  Returns false and sets *busy if another session has locked one. */
static bool
try_reserve_values(HtableIndexSet *set, TupleTableSlot *slot, HtableRowId *busy)
{
	htable_foreach_index(each, set)
	{
		HtableIndexEntry entry = entry_in_arbiter(set, each, slot);

		if (!must_be_unique(each, &entry))
			continue;
		*busy = lock_id(each, entry.value);
		if (!htable_lock_row_provisionally(set, *busy, HTABLE_LOCK_WRITE, true))
			return false;
		(void) htable_keymap_add(&each->holders, CurrentMemoryContext, entry.value, 0);
	}
	return true;
}

bool
htable_unique_try_reserve_others(HtableIndexSet *set, const void *owner, TupleTableSlot *slot)
{
	htable_foreach_index(each, set)
	{
		HtableIndexEntry entry;
		HtableBadValue ignored;

		if (each->is_arbiter || !each->index->definition->is_unique)
			continue;
		/* A row that is skipped or only updates another may have no valid entry. */
		if (htable_try_entry_of_slot(set, each->index, slot, &entry, &ignored) && must_be_unique(each, &entry) &&
			!htable_lock_row_provisionally(owner, lock_id(each, entry.value), HTABLE_LOCK_WRITE, true))
			return false;
	}
	return true;
}

/* No value stays reserved during a wait, since a skipped row must not cause a deadlock. */
int
htable_unique_reserve(HtableIndexSet *set, TupleTableSlot **slots, int n)
{
	HtableRowId busy;
	int			reserved = 1;

	while (!try_reserve_values(set, slots[0], &busy))
	{
		htable_unique_end_reservation(set);
		(void) htable_lock_row_provisionally(set, busy, HTABLE_LOCK_WRITE, false);
	}
	while (reserved < Min(n, MAX_VALUES_PER_LOOKUP / set->n) && try_reserve_values(set, slots[reserved], &busy))
		reserved++;
	htable_foreach_index(each, set)
	{
		if (each->holders != NULL)
			(void) find_holders(set, each);
	}
	return reserved;
}

const rc_bytes *
htable_unique_holder(HtableIndexSet *set, TupleTableSlot *slot)
{
	htable_foreach_index(each, set)
	{
		HtableIndexEntry entry;
		const HtableKeyEntry *value;

		if (each->holders == NULL)
			continue;
		entry = htable_entry_of_slot(set, each->index, slot);
		value = find_reserved_value(each, &entry);
		if (value != NULL && value->value != 0)
			return (const rc_bytes *) DatumGetPointer(value->value);
	}
	return NULL;
}

bool
htable_unique_conflicts(HtableIndexSet *set, TupleTableSlot *slot, const rc_row *row)
{
	htable_foreach_index(each, set)
	{
		HtableIndexEntry entry = entry_in_arbiter(set, each, slot);

		if (must_be_unique(each, &entry) && row->ncells > 0 &&
			rc_bytes_equal(entry.value, htable_entry_of_row(set, each->index, row->key, row, NULL, true).value))
			return true;
	}
	return false;
}
