/*
 * redo_search.c
 *		Finds the unsent entries of all databases after a start or promotion.
 *
 * A restored or copied data directory has entries that the original may have sent long ago.  Sending them again could
 * revive deleted rows, so their slots get no key ranges, and neither a statement nor a worker replays them.
 */
#include "redo.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xlog_internal.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/inval.h"
#include "utils/syscache.h"

/* Pause after a search that has missed a database. */
#define SEARCH_RETRY_MS		1000

/* Keeps the age of the data directory, because chown and chmod change the times from which it is derived. */
#define ORIGIN_FILE		"htable_fdw.origin"

/* The contents of ORIGIN_FILE.  All times are in ms since 1970. */
typedef struct Origin
{
	uint64		control_inode;	/* These three fields differ in a copy. */
	int64		control_created;
	int64		label_written;
	int64		time;
} Origin;

/* ---- restores and copies ---- */

static int64
file_time(struct statx_timestamp time)
{
	return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/*
 * Returns when this data directory was made.  A copy has a new pg_control, and the recovery of a backup renames its
 * label, also in a snapshot of the volume.  Where files have no birth time, the last change of PG_VERSION stands in.
 */
static int64
data_directory_time(void)
{
	struct statx control = {0};
	struct statx version = {0};
	struct statx label = {0};
	Origin		origin;
	Origin		stored;
	FILE	   *file;

	if (statx(AT_FDCWD, XLOG_CONTROL_FILE, 0, STATX_INO | STATX_BTIME, &control) != 0 ||
		(control.stx_mask & STATX_BTIME) == 0)
		(void) statx(AT_FDCWD, "PG_VERSION", 0, STATX_CTIME, &version);
	(void) statx(AT_FDCWD, BACKUP_LABEL_OLD, 0, STATX_MTIME | STATX_CTIME, &label);
	origin = (Origin) {control.stx_ino, file_time(control.stx_btime), file_time(label.stx_mtime)};
	origin.time = Max(Max(origin.control_created, file_time(version.stx_ctime)), file_time(label.stx_ctime));
	if ((file = AllocateFile(ORIGIN_FILE, PG_BINARY_R)) != NULL)
	{
		bool		is_read = fread(&stored, sizeof(stored), 1, file) == 1;

		FreeFile(file);
		if (is_read && memcmp(&stored, &origin, offsetof(Origin, time)) == 0)
			return stored.time;
	}
	if ((file = AllocateFile(ORIGIN_FILE, PG_BINARY_W)) != NULL)
	{
		(void) fwrite(&origin, sizeof(origin), 1, file);
		FreeFile(file);
	}
	return origin.time;
}

bool
htable_redo_is_inherited(const HtableRedoHead *head)
{
	const HtableRedoSlot *slot = htable_redo_find_slot(head->id);

	return slot != NULL ? slot->keys.nranges == 0 : head->time < data_directory_time();
}

/* ---- the search ---- */

static bool
is_searched(Oid database)
{
	return htable_redo_shared()->searched[database % HTABLE_REDO_DATABASES] == database;
}

/* An entry that is sent meanwhile gets a needless slot, which the first replay frees. */
void
htable_redo_search_own_database(void)
{
	static const HtableRedoKeys no_keys;
	HtableRedoShared *shared = htable_redo_shared();
	int64		made_at = data_directory_time();
	ListCell   *lc;

	foreach(lc, htable_redo_unsent(&(int64) {0}))
	{
		const HtableRedoEntry *entry = lfirst(lc);
		bool		is_inherited = entry->head.time < made_at;

		if (htable_redo_obstacle(&entry->head) != NULL || htable_redo_find_slot(entry->head.id) != NULL)
			continue;
		(void) htable_redo_claim_slot(entry->head.id, is_inherited ? &no_keys : &entry->keys, true);
		ereport(LOG_SERVER_ONLY,
				(errmsg("commit %lld in database %u is incomplete", (long long) entry->head.id, MyDatabaseId),
				 !is_inherited ? errdetail("It will be finished automatically.") :
				 errdetail("It is not sent, because the data directory has been copied or restored since."),
				 is_inherited ? errhint("Run htable_commit_forget() if the original server has finished it, "
										"and otherwise htable_commit_finish().") : 0, errhidestmt(true)));
	}
	shared->searched[MyDatabaseId % HTABLE_REDO_DATABASES] = MyDatabaseId;
}

/* Tries twice, since DROP DATABASE may end the first worker.  Returns false if the search has to be repeated. */
static bool
search_database(const FormData_pg_database *database)
{
	for (int tries = 0; tries < 2; tries++)
	{
		if (!htable_run_finisher("htable_redo_worker_main", database->oid, 0))
			return false;
		AcceptInvalidationMessages();
		if (is_searched(database->oid) || !SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database->oid)))
			return true;
	}
	ereport(WARNING,
			(errmsg("could not search database \"%s\" for incomplete commits", NameStr(database->datname)),
			 errdetail("HBase tables that it writes may lack rows. The server log has the error.")));
	return false;
}

/* Other databases may write the same HBase tables.  Returns whether all have been searched. */
static bool
search_other_databases(void)
{
	Relation	databases = table_open(DatabaseRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(databases, InvalidOid, false, NULL, 0, NULL);
	bool		has_all = true;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_database database = (Form_pg_database) GETSTRUCT(tuple);

		if (database->datallowconn && !database->datistemplate && database->datconnlimit >= -1 &&
			!is_searched(database->oid))
			has_all &= search_database(database);
	}
	systable_endscan(scan);
	table_close(databases, AccessShareLock);
	return has_all;
}

void
htable_redo_search(bool waits)
{
	static bool has_searched = false;
	static int64 retries_at = 0;
	HtableRedoShared *shared;

	if (likely(has_searched) || htable_instant_now() < retries_at)
		return;
	shared = htable_redo_shared();
	if (!is_searched(MyDatabaseId) || !shared->all_searched)
	{
		if (!htable_redo_lock(HTABLE_REDO_SEARCH_LOCK, waits))
			return;
		if (!is_searched(MyDatabaseId))
			htable_redo_search_own_database();
		shared->all_searched = shared->all_searched || search_other_databases();
		htable_redo_unlock(HTABLE_REDO_SEARCH_LOCK);
	}
	pg_read_barrier();
	has_searched = shared->all_searched || !IsUnderPostmaster;
	retries_at = htable_instant_now() + SEARCH_RETRY_MS;
}
