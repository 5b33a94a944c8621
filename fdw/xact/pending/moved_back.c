/*
 * moved_back.c
 *		Protects the source of an uncommitted htable_move_back, which is the only copy of the rows after a ROLLBACK.
 *
 * The protection is a lock, so it follows savepoints and PREPARE, and other sessions of the database see it.  It is on
 * the name alone, since several foreign servers may lead to one cluster.
 */
#include "pending.h"

#include "common/hashfn.h"
#include "miscadmin.h"

/* Seeds for the keys of the locks.  move_target.c hashes its names with the seed 0. */
#define TABLE_NAME_HASH_SEED	1
#define SNAPSHOT_NAME_HASH_SEED	2

/* False until the session first moves a table back, so that ordinary writes look up no lock. */
static bool has_protected = false;

static LOCKTAG
move_source_lock_tag(const char *name, bool is_snapshot)
{
	uint64		hash = hash_bytes_extended((const unsigned char *) name, (int) strlen(name),
										   is_snapshot ? SNAPSHOT_NAME_HASH_SEED : TABLE_NAME_HASH_SEED);

	return htable_lock_tag(HTABLE_LOCK_CLASS_MOVE, MyDatabaseId, hash);
}

static void
raise_move_source_in_use(const char *name, bool is_snapshot, const char *action)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_IN_USE),
			 errmsg("cannot %s HBase %s \"%s\" because a call of htable_move_back() that read it is not committed",
					action, is_snapshot ? "snapshot" : "table", htable_host_text(name)),
			 errdetail("If that transaction failed, the rows would be lost."),
			 errhint("Commit the move back first.")));
}

void
htable_protect_move_back_source(const char *name, bool is_snapshot)
{
	LOCKTAG		tag = move_source_lock_tag(name, is_snapshot);

	has_protected = true;
	LockAcquire(&tag, ShareLock, false, false);
}

void
htable_moved_back_refuse(const char *name, bool is_snapshot, const char *action)
{
	LOCKTAG		tag = move_source_lock_tag(name, is_snapshot);

	if (compat_lock_is_held(&tag, ShareLock) ||
		LockAcquire(&tag, RowExclusiveLock, false, true) == LOCKACQUIRE_NOT_AVAIL)
		raise_move_source_in_use(name, is_snapshot, action);
	LockRelease(&tag, RowExclusiveLock, false);
}

void
htable_refuse_write_to_move_source(const char *table_name)
{
	LOCKTAG		tag;

	if (likely(!has_protected))
		return;
	tag = move_source_lock_tag(table_name, false);
	if (compat_lock_is_held(&tag, ShareLock))
		raise_move_source_in_use(table_name, false, "write at once to");
}
