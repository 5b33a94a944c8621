/*
 * mirror_start.c
 *		Sets mirrors up when the library is preloaded, and starts the follower once the server accepts writes.
 */
#include "mirror_workers.h"

#include "access/heapam.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "postmaster/bgworker.h"

PGDLLEXPORT void htable_starter_main(Datum arg);

bool
htable_mirror_init(void)
{
	if (!process_shared_preload_libraries_in_progress)
		return false;
	htable_mirror_define_settings();
	if (htable_mirror_database[0] != '\0' && !IsBinaryUpgrade)
	{
		htable_outbox_init();
		htable_register_starter_bgworker();
		return true;
	}
	htable_peer_file_warn();
	return false;
}

/* Looks up a database by a sequential scan, since a process without a database cannot use the catalog's indexes. */
static bool
database_exists(const char *name)
{
	Relation	databases = table_open(DatabaseRelationId, AccessShareLock);
	TableScanDesc scan = table_beginscan_catalog(databases, 0, NULL);
	HeapTuple	row;
	bool		found = false;

	while (!found && (row = heap_getnext(scan, ForwardScanDirection)) != NULL)
		found = strcmp(NameStr(((Form_pg_database) GETSTRUCT(row))->datname), name) == 0;
	table_endscan(scan);
	table_close(databases, AccessShareLock);
	return found;
}

/*
 * Background worker that runs once, when recovery has finished.  Starts the follower only if its database
 * exists, since it would otherwise fail over and over.
 */
void
htable_starter_main(Datum arg)
{
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(NULL, NULL, 0);
	StartTransactionCommand();
	if (database_exists(htable_mirror_database))
		htable_worker_start(HTABLE_FOLLOWER);
	else
	{
		htable_schedule_mark_all_loaded();
		htable_peer_file_warn();
	}
	CommitTransactionCommand();
}
