/*
 * redo_search.c
 *		Finds the unsent entries of all databases after a start or promotion.
 */
#include "redo.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"

/* Pause after a search that has missed a database. */
#define SEARCH_RETRY_MS		1000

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

	foreach_ptr(const HtableRedoEntry, entry, htable_redo_unsent(&(int64) {0}))
	{
		bool		is_inherited = htable_redo_is_inherited(&entry->head);

		if (htable_redo_obstacle(&entry->head) != NULL || htable_redo_find_slot(entry->head.id) != NULL)
			continue;
		if (is_inherited)
			htable_redo_record_inherited(entry->head.id);
		(void) htable_redo_claim_slot(entry->head.id, &entry->keys, true, is_inherited);
		ereport(LOG_SERVER_ONLY,
				(errmsg("commit %lld in database %u is incomplete", (long long) entry->head.id, MyDatabaseId),
				 !is_inherited ? errdetail("It will be finished automatically.") :
				 errdetail("It is not sent, because the data directory has been copied or restored since."),
				 is_inherited ? errhint("Run htable_commit_forget() if the original server has finished it, "
										"and otherwise htable_commit_finish().") : 0, errhidestmt(true)));
	}
	/* Store the time of a copy or restore for the fence of backups, while the files that show it still exist. */
	if (htable_marked_tables() != NIL)
		(void) htable_directory_copied_at();
	shared->searched[MyDatabaseId % HTABLE_REDO_DATABASES] = MyDatabaseId;
}

/* Warns once in each session. */
static void
warn_of_missing_worker(void)
{
	static bool has_warned = false;

	if (!has_warned && MyBackendType == B_BACKEND)
		ereport(WARNING,
				(errmsg("could not search other databases for incomplete commits"),
				 errdetail("No background worker is free. HBase tables that those databases write may lack rows."),
				 errhint("Raise \"max_worker_processes\".")));
	has_warned = true;
}

/* Tries twice, since DROP DATABASE may end the first worker.  Returns false if the search has to be repeated. */
static bool
search_database(Oid database)
{
	const char *name = NULL;

	for (int tries = 0; tries < 2; tries++)
	{
		if (!htable_run_finisher("htable_redo_worker_main", database, 0))
		{
			warn_of_missing_worker();
			return false;
		}
		AcceptInvalidationMessages();
		if (htable_redo_is_searched(database) || (name = get_database_name(database)) == NULL)
			return true;
	}
	ereport(WARNING,
			(errmsg("could not search database \"%s\" for incomplete commits", name),
			 errdetail("HBase tables that it writes may lack rows. The server log has the error.")));
	return false;
}

List *
htable_redo_unsearched_databases(void)
{
	Relation	databases = table_open(DatabaseRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(databases, InvalidOid, false, NULL, 0, NULL);
	List	   *unsearched = NIL;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_database database = (Form_pg_database) GETSTRUCT(tuple);

		/* Only template0 and a half-dropped database cannot have entries. */
		if ((database->datallowconn || database->oid >= FirstNormalObjectId) && database->datconnlimit >= -1 &&
			!htable_redo_is_searched(database->oid))
			unsearched = lappend_oid(unsearched, database->oid);
	}
	systable_endscan(scan);
	table_close(databases, AccessShareLock);
	return unsearched;
}

/* Other databases may write the same HBase tables.  Returns whether all have been searched. */
static bool
search_other_databases(void)
{
	bool		has_all = true;

	foreach_oid(database_oid, htable_redo_unsearched_databases())
		has_all &= search_database(database_oid);
	return has_all;
}

void
htable_redo_search(void)
{
	static bool has_searched = false;
	static int64 retries_at = 0;
	HtableRedoShared *shared;

	if (likely(has_searched) || htable_instant_now() < retries_at)
		return;
	shared = htable_redo_shared();
	if (!htable_redo_is_searched(MyDatabaseId) || !shared->all_searched)
	{
		/* DROP EXTENSION takes the two locks in this order. */
		Relation	table = NULL;

		if (!htable_redo_is_searched(MyDatabaseId))
			table = htable_redo_open(AccessShareLock);
		(void) htable_redo_lock(HTABLE_REDO_SEARCH_LOCK, true);
		if (!htable_redo_is_searched(MyDatabaseId))
			htable_redo_search_own_database();
		if (table != NULL)
			table_close(table, AccessShareLock);
		shared->all_searched = shared->all_searched || search_other_databases();
		htable_redo_unlock(HTABLE_REDO_SEARCH_LOCK);
	}
	pg_read_barrier();
	has_searched = shared->all_searched || !IsUnderPostmaster;
	retries_at = htable_instant_now() + SEARCH_RETRY_MS;
}
