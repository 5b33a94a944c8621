/*
 * redo_search.c
 *		Finds the unsent entries of all databases after a start or promotion.
 *
 * A restored or copied data directory has entries that the original may have sent long ago.  Sending them again could
 * revive deleted rows, so neither a statement nor a worker replays them.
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

/* How a timeline history file says that recovery has not stopped at a target (getRecoveryStopReason). */
#define NO_RECOVERY_TARGET	"no recovery target specified"

/* ---- restores and copies ---- */

/* Returns a file's birth time or, by `mask`, another one, in ms since 1970; 0 if that is not known. */
static int64
file_time(const char *path, unsigned mask)
{
	struct statx file;
	struct statx_timestamp *time = mask == STATX_BTIME ? &file.stx_btime :
		mask == STATX_MTIME ? &file.stx_mtime : &file.stx_ctime;

	return statx(AT_FDCWD, path, 0, mask, &file) != 0 || (file.stx_mask & mask) == 0 ? 0 :
		time->tv_sec * 1000 + time->tv_nsec / 1000000;
}

/* Returns when the current timeline began, if that was the end of a point-in-time recovery, or else 0. */
static int64
recovery_target_time(void)
{
	char		path[MAXPGPATH];
	char		line[MAXPGPATH] = NO_RECOVERY_TARGET;
	FILE	   *history;

	TLHistoryFilePath(path, GetWALInsertionTimeLine());
	if ((history = AllocateFile(path, "r")) == NULL)
		return 0;
	while (fgets(line, sizeof(line), history) != NULL)
		continue;
	FreeFile(history);
	return strstr(line, NO_RECOVERY_TARGET) == NULL ? file_time(path, STATX_MTIME) : 0;
}

/*
 * Returns when this data directory was made.  A copy has a new pg_control, and a backup has a label, even a snapshot
 * of the volume.  Where files have no birth time, the last change of PG_VERSION stands in, which chmod renews.
 */
static int64
data_directory_time(void)
{
	int64		copied = file_time(XLOG_CONTROL_FILE, STATX_BTIME);
	int64		labeled = file_time(BACKUP_LABEL_OLD, STATX_MTIME);
	int64		recovered = RecoveryInProgress() ? 0 : recovery_target_time();

	if (copied == 0)
		copied = file_time("PG_VERSION", STATX_CTIME);
	return Max(copied, Max(labeled, recovered));
}

bool
htable_redo_is_inherited(const HtableRedoHead *head)
{
	const HtableRedoSlot *slot = htable_redo_find_slot(head->id);

	return slot != NULL ? htable_redo_slot_is_inherited(slot) : head->time < data_directory_time();
}

/* ---- the search ---- */

bool
htable_redo_is_searched(Oid database)
{
	return htable_redo_shared()->searched[database % HTABLE_REDO_DATABASES] == database;
}

/* An entry that is sent meanwhile gets a needless slot, which the first replay frees. */
void
htable_redo_search_own_database(void)
{
	HtableRedoShared *shared = htable_redo_shared();
	int64		made_at = data_directory_time();
	ListCell   *lc;

	foreach(lc, htable_redo_unsent(&(int64) {0}))
	{
		const HtableRedoEntry *entry = lfirst(lc);
		bool		is_inherited = entry->head.time < made_at;

		if (htable_redo_obstacle(&entry->head) != NULL || htable_redo_find_slot(entry->head.id) != NULL)
			continue;
		(void) htable_redo_claim_slot(entry->head.id, &entry->keys, true, is_inherited);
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
		if (htable_redo_is_searched(database->oid) ||
			!SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database->oid)))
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

		/* Only template0 and a half-dropped database cannot have entries. */
		if ((database->datallowconn || database->oid >= FirstNormalObjectId) && database->datconnlimit >= -1 &&
			!htable_redo_is_searched(database->oid))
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
	if (!htable_redo_is_searched(MyDatabaseId) || !shared->all_searched)
	{
		if (!htable_redo_lock(HTABLE_REDO_SEARCH_LOCK, waits))
			return;
		if (!htable_redo_is_searched(MyDatabaseId))
			htable_redo_search_own_database();
		shared->all_searched = shared->all_searched || search_other_databases();
		htable_redo_unlock(HTABLE_REDO_SEARCH_LOCK);
	}
	pg_read_barrier();
	has_searched = shared->all_searched || !IsUnderPostmaster;
	retries_at = htable_instant_now() + SEARCH_RETRY_MS;
}
