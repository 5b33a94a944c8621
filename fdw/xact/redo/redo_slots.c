/*
 * redo_slots.c
 *		Shows all sessions the key ranges of the COMMITs that are not completely sent.
 *
 * A slot is filled before its ID is set, and read without a lock.  A reader can see torn ranges only if the COMMIT
 * whose ID it has read has been sent meanwhile, or if they are being narrowed, which a counter reveals.  As with table
 * locks, only the name identifies an HBase table.
 */
#include "redo.h"

#include "common/hashfn.h"
#include "miscadmin.h"

/* Each session may be sending.  Tables with abandoned entries get only the first half, so they stop no other table. */
#define MAX_SLOTS	(2 * MaxBackends + 100)
#define SHARED_BYTES	(sizeof(HtableRedoShared) + sizeof(HtableRedoSlot) * MAX_SLOTS)

/* IDs of a slot without a COMMIT. */
#define SLOT_IS_FREE	0
#define SLOT_IS_CLAIMED	1

static HtableRedoShared *shared = NULL;

/* ---- key ranges ---- */

static rc_bytes
stored_prefix(rc_bytes key, size_t skipped)
{
	return (rc_bytes) {key.data, Min(key.len, HTABLE_REDO_KEY_BYTES - skipped)};
}

static rc_bytes
bound_of(const struct HtableRedoRange *range, int end, size_t skipped)
{
	return (rc_bytes) {range->bounds[end] + skipped, Max(range->len[end], skipped) - skipped};
}

void
htable_redo_add_key(HtableRedoKeys *keys, rc_bytes table, rc_bytes key, int *number)
{
	uint32		hash = hash_bytes(table.data, (int) table.len);
	bool		has_range = *number > 0 && keys->ranges[*number - 1].table == hash;
	bool		is_new = !has_range && keys->nranges < HTABLE_REDO_RANGES;
	struct HtableRedoRange *range;

	if (is_new)
		keys->ranges[keys->nranges++].table = hash;
	if (!has_range)
		*number = keys->nranges;
	range = &keys->ranges[*number - 1];
	if (range->table != hash)
	{
		keys->whole_tables[hash / 8 % sizeof(keys->whole_tables)] |= 1 << hash % 8;
		return;
	}
	key = stored_prefix(key, 0);
	for (int end = 0; end < 2; end++)
	{
		if (!is_new && (htable_bytes_compare(key, bound_of(range, end, 0)) > 0) != end)
			continue;
		memcpy(range->bounds[end], key.data, key.len);
		range->len[end] = (uint8) key.len;
	}
}

static bool
range_overlaps(const struct HtableRedoRange *range, const rc_read *read)
{
	/* The ranges of a salted read lack the first byte. */
	size_t		skipped = read->salt_buckets > 0;

	if (read->more_ranges != NULL || (skipped > 0 && range->bounds[0][0] != range->bounds[1][0]))
		return true;
	for (size_t i = 0; i < read->nranges; i++)
	{
		const rc_range *wanted = &read->ranges[i];
		rc_bytes	stop = wanted->stop;

		if (htable_bytes_compare(stored_prefix(wanted->start, skipped), bound_of(range, 1, skipped)) <= 0 &&
			(stop.len == 0 || htable_bytes_compare(stop, bound_of(range, 0, skipped)) >= !wanted->stop_inclusive))
			return true;
	}
	return false;
}

/* Returns the first range that overlaps, or keys->nranges if only the table's bit does, or else -1. */
static int
find_overlap(const HtableRedoKeys *keys, const rc_read *read)
{
	uint32		hash = hash_bytes(read->table.data, (int) read->table.len);

	for (int i = 0; i < keys->nranges; i++)
	{
		if (keys->ranges[i].table == hash && range_overlaps(&keys->ranges[i], read))
			return i;
	}
	if ((keys->whole_tables[hash / 8 % sizeof(keys->whole_tables)] & 1 << hash % 8) != 0)
		return keys->nranges;
	return -1;
}

static int
find_key(const HtableRedoKeys *keys, rc_bytes table, rc_bytes key)
{
	return find_overlap(keys, &(rc_read) {.table = table,.ranges = &(rc_range) {key, key, true, true},.nranges = 1});
}

bool
htable_redo_keys_overlap(const HtableRedoKeys *keys, const rc_read *read)
{
	return find_overlap(keys, read) >= 0;
}

bool
htable_redo_keys_include(const HtableRedoKeys *keys, rc_bytes table, rc_bytes key)
{
	return find_key(keys, table, key) >= 0;
}

bool
htable_redo_rest_add(HtableRedoRest *rest, rc_bytes table, rc_bytes key)
{
	int			range = find_key(rest->keys, table, key);

	if (range < 0)
		return false;
	if (range < rest->keys->nranges)
		rest->wide.ranges[range] = rest->keys->ranges[range];
	else
		memcpy(rest->wide.whole_tables, rest->keys->whole_tables, sizeof(rest->wide.whole_tables));
	if (rest->nrows++ < rest->keys->nranges)
		htable_redo_add_key(&rest->exact, table, key, &(int) {0});
	return true;
}

const HtableRedoKeys *
htable_redo_rest_keys(HtableRedoRest *rest)
{
	rest->wide.nranges = rest->keys->nranges;
	return rest->nrows <= rest->keys->nranges ? &rest->exact : &rest->wide;
}

/* ---- slots ---- */

static void
init_shared(void *memory)
{
	HtableRedoShared *new = memset(memory, 0, SHARED_BYTES);

	pg_atomic_init_u32(&new->nslots, 0);
	/* Each database's first COMMIT deletes what the last run of the server has left. */
	for (int i = 0; i < HTABLE_REDO_DATABASES; i++)
		pg_atomic_init_u32(&new->stored_kb[i], PG_INT32_MAX);
	for (int i = 0; i < MAX_SLOTS; i++)
	{
		pg_atomic_init_u64(&new->slots[i].id, SLOT_IS_FREE);
		pg_atomic_init_u32(&new->slots[i].narrowings, 0);
	}
}

HtableRedoShared *
htable_redo_shared(void)
{
	if (unlikely(shared == NULL))
		shared = compat_shared_segment("htable_fdw redo slots", SHARED_BYTES, init_shared);
	return shared;
}

HtableRedoShared *
htable_redo_require_shared(void)
{
	if (htable_redo_shared() == NULL)
		htable_report_no_shared_memory(ERROR, "the commits of exclusive tables");
	return shared;
}

/* Has one of these tables an abandoned entry? */
static bool
has_abandoned_table(const HtableRedoKeys *keys)
{
	for (const HtableRedoSlot *slot = shared->slots; slot < shared->slots + MAX_SLOTS; slot++)
	{
		if (!slot->is_abandoned)
			continue;
		for (int i = 0; i < slot->keys.nranges; i++)
		{
			for (int j = 0; j < keys->nranges; j++)
			{
				if (keys->ranges[j].table == slot->keys.ranges[i].table && htable_redo_slot_id(slot) != 0)
					return true;
			}
		}
	}
	return false;
}

HtableRedoSlot *
htable_redo_claim_slot(int64 id, const HtableRedoKeys *keys, bool is_abandoned, bool is_inherited)
{
	for (uint32 i = 0; i < MAX_SLOTS; i++)
	{
		HtableRedoSlot *slot = &shared->slots[i];

		if (i == MAX_SLOTS / 2 && !is_abandoned && has_abandoned_table(keys))
			break;
		(void) pg_atomic_compare_exchange_u32(&shared->nslots, &(uint32) {i}, i + 1);
		if (!pg_atomic_compare_exchange_u64(&slot->id, &(uint64) {SLOT_IS_FREE}, SLOT_IS_CLAIMED))
			continue;
		slot->database = MyDatabaseId;
		slot->readers_wait = true;
		slot->is_abandoned = is_abandoned;
		slot->keys = *keys;
		slot->is_inherited = is_inherited;
		(void) pg_atomic_exchange_u64(&slot->id, id);
		return slot;
	}
	ereport(ERROR,
			(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
			 errmsg("too many committed transactions are not yet written to HBase"),
			 errhint("Run htable_commit_finish() for the entries of the view htable_incomplete_commits.")));
}

HtableRedoSlot *
htable_redo_find_slot(int64 id)
{
	if (shared == NULL)
		return NULL;
	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->nslots); i++)
	{
		if (pg_atomic_read_u64(&shared->slots[i].id) == id)
			return &shared->slots[i];
	}
	return NULL;
}

void
htable_redo_free_slot(int64 id)
{
	HtableRedoSlot *slot = htable_redo_find_slot(id);

	if (slot != NULL)
		(void) pg_atomic_compare_exchange_u64(&slot->id, &(uint64) {id}, SLOT_IS_FREE);
}

bool
htable_redo_slot_overlaps(const HtableRedoSlot *slot, const rc_read *read)
{
	pg_atomic_uint32 *narrowings = unconstify(pg_atomic_uint32 *, &slot->narrowings);
	uint32		before = pg_atomic_read_u32(narrowings);
	bool		overlaps;

	pg_read_barrier();
	overlaps = htable_redo_keys_overlap(&slot->keys, read);
	pg_read_barrier();
	return overlaps || before % 2 != 0 || before != pg_atomic_read_u32(narrowings);
}

void
htable_redo_record_failure(int64 id, int sqlstate, const char *error, int64 retries_at, const HtableRedoKeys *keys)
{
	HtableRedoFailures failures = {id, htable_redo_failures(id).count + 1, sqlstate, retries_at};
	HtableRedoSlot *slot = htable_redo_find_slot(id);

	if (slot == NULL)
		return;
	strlcpy(failures.last_error, error, sizeof(failures.last_error));
	slot->failures = failures;
	if (keys == NULL)
		return;
	(void) pg_atomic_add_fetch_u32(&slot->narrowings, 1);
	slot->keys = *keys;
	(void) pg_atomic_add_fetch_u32(&slot->narrowings, 1);
}

HtableRedoFailures
htable_redo_failures(int64 id)
{
	const HtableRedoSlot *slot = htable_redo_find_slot(id);

	if (slot == NULL || slot->failures.id != id)
		return (HtableRedoFailures) {id};
	return slot->failures;
}

/* ---- locks ---- */

static LOCKTAG
lock_tag(int64 id)
{
	return htable_lock_tag(HTABLE_LOCK_CLASS_REDO, id == HTABLE_REDO_CLEANUP_LOCK ? MyDatabaseId : InvalidOid, id);
}

bool
htable_redo_lock(int64 id, bool waits)
{
	LOCKTAG		tag = lock_tag(id);

	return LockAcquire(&tag, ExclusiveLock, false, !waits) != LOCKACQUIRE_NOT_AVAIL;
}

bool
htable_redo_holds_lock(int64 id)
{
	LOCKTAG		tag = lock_tag(id);

	return compat_lock_is_held(&tag, ExclusiveLock);
}

void
htable_redo_unlock(int64 id)
{
	LOCKTAG		tag = lock_tag(id);

	LockRelease(&tag, ExclusiveLock, false);
}

LOCKTAG
htable_redo_table_lock(int64 id, rc_bytes table)
{
	return htable_lock_tag(HTABLE_LOCK_CLASS_REDO_TABLE, InvalidOid,
						   (uint64) hash_bytes(table.data, (int) table.len) << 32 | (uint32) id);
}
