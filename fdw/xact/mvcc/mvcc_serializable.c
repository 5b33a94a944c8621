/*
 * mvcc_serializable.c
 *		Tells PostgreSQL's serializable snapshot isolation (SSI) what a transaction reads and writes.
 *
 * A foreign table has no pages, so its page numbers are free: a predicate lock on a "page" stands for all keys with a
 * prefix, and the hash of that prefix is the number.  A reader locks, and then looks for images that it does not see.
 * A writer stores its image, and then looks for locks on each prefix of the key.  So at least one finds the other.
 *
 * Images are stored at COMMIT, before PostgreSQL's last check.  To SSI, a transaction thus does all its writes last.
 */
#include "mvcc.h"
#include "fdw/core/base/compat_ddl.h"

#include "access/xact.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/predicate.h"
#include "utils/memutils.h"
#include "utils/rel.h"

/* Keys that share this many leading bytes share their locks. */
#define MAX_PREFIX_BYTES	64

/* A range locks the prefixes that are one byte longer than its common one, if there are at most this many. */
#define MAX_PREFIXES_PER_RANGE	8

/*
 * Returns the table as predicate.c needs it, until the next call.  That takes the database from the name of the table's
 * file.  With a foreign table's own entry, databases would thus share locks, and a move would lose them.
 */
static Relation
lock_target(Oid relid)
{
	static FormData_pg_class form = {.relkind = RELKIND_RELATION,.relpersistence = RELPERSISTENCE_PERMANENT};
	static RelationData target = {.rd_rel = &form};

	target.rd_id = relid;
	compat_set_database_of_file(&target, MyDatabaseId);
	return &target;
}

static Relation
lock_target_of_set(const HtableImageSet *set)
{
	return lock_target((Oid) (set->id >> 32));
}

static BlockNumber
page_of_prefix(const HtableImageSet *set, const uint8 *prefix, size_t len)
{
	return hash_bytes_extended(prefix, (int) len, set->id) % MaxBlockNumber;
}

/* ---- reads ---- */

/* Returns the number of leading bytes that all keys of the range share. */
static size_t
common_prefix(rc_range range)
{
	size_t		n = 0;

	while (n < range.start.len && n < range.stop.len && range.start.data[n] == range.stop.data[n])
		n++;
	/* The range ends with the keys that begin with one more byte of its start, and thus with the 0xFF that follow. */
	if (!range.stop_inclusive && range.stop.len == n + 1 && n < range.start.len &&
		range.stop.data[n] == range.start.data[n] + 1)
	{
		do
			n++;
		while (n < range.start.len && range.start.data[n] == PG_UINT8_MAX);
	}
	return Min(n, MAX_PREFIX_BYTES);
}

static void
lock_prefixes(Relation rel, const HtableImageSet *set, rc_range range)
{
	size_t		len = common_prefix(range);
	uint8		prefix[MAX_PREFIX_BYTES];

	if (len < Min(Min(range.start.len, range.stop.len), MAX_PREFIX_BYTES) &&
		range.stop.data[len] - range.start.data[len] < MAX_PREFIXES_PER_RANGE)
	{
		memcpy(prefix, range.start.data, len);
		for (int next = range.start.data[len]; next <= range.stop.data[len]; next++)
		{
			prefix[len] = next;
			PredicateLockPage(rel, page_of_prefix(set, prefix, len + 1), set->snapshot);
		}
	}
	else if (len > 0)
		PredicateLockPage(rel, page_of_prefix(set, range.start.data, len), set->snapshot);
	else
		PredicateLockRelation(rel, set->snapshot);
}

void
htable_lock_range(HtableImageSet *set, rc_range range)
{
	set->is_locked = true;
	if (IsolationIsSerializable())
		lock_prefixes(lock_target_of_set(set), set, range);
}

/* REINDEX admits readers after it has promoted their locks, and later writers test only those of the new index. */
void
htable_lock_index_range(HtableImageSet *set, rc_range range)
{
	Oid			relid = RelationGetRelid(lock_target_of_set(set));

	htable_lock_range(set, range);
	if (!IsolationIsSerializable())
		return;
	if (ConditionalLockRelationOid(relid, RowExclusiveLock))
		UnlockRelationOid(relid, RowExclusiveLock);
	else
		PredicateLockRelation(lock_target(relid), set->snapshot);
}

bool
htable_needs_conflicts_with_writers(const HtableImageSet *set)
{
	return IsolationIsSerializable() && CheckForSerializableConflictOutNeeded(lock_target_of_set(set), set->snapshot);
}

void
htable_conflict_with_writer(const HtableImageSet *set, TransactionId xid)
{
	CheckForSerializableConflictOut(lock_target_of_set(set), xid, set->snapshot);
}

/* ---- writes ---- */

void
htable_conflict_with_readers(const HtableImageSet *set, rc_bytes key)
{
	if (!IsolationIsSerializable())
		return;
	for (size_t len = 1; len <= Min(key.len, MAX_PREFIX_BYTES); len++)
		CheckForSerializableConflictIn(lock_target_of_set(set), NULL, page_of_prefix(set, key.data, len));
}

void
htable_conflict_with_all_readers(Oid relid)
{
	CheckTableForSerializableConflictIn(lock_target(relid));
}

/* Refusing only the reads without row locks would miss the write skew of blind writes. */
void
htable_refuse_unenforced_serializable(const HtableMapping *mapping)
{
	if (likely(!IsolationIsSerializable()) || mapping->has_mvcc || htable_mvcc_is_declined(mapping->relid) ||
		htable_is_copy_of_move(mapping->relid))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("isolation level SERIALIZABLE cannot be enforced on foreign table \"%s\"", mapping->relname),
			 errdetail("Its queries have no snapshot, and take no predicate locks."),
			 errhint("Use an exclusive table in write mode \"transaction\". Or lock the rows that you read, and "
					 "give the foreign table the option mvcc 'off'.")));
}

/* ---- DDL ---- */

void
htable_promote_predicate_locks(Oid relid)
{
	TransferPredicateLocksToHeapRelation(lock_target(relid));
}
