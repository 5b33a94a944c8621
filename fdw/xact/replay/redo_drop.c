/*
 * redo_drop.c
 *		Keeps DROP of the extension, a foreign server or a database from losing committed rows.
 *
 * A replay needs the server's user mappings and the table htable_redo, which CASCADE drops first, in any order.  But
 * DROP locks all its objects before it removes one, so the session's locks show what is about to go.
 */
#include "replay.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_database.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_user_mapping.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* An inherited entry that a DROP strands.  It leaves the list when the DROP's (sub)transaction ends. */
typedef struct StrandedEntry
{
	dlist_node	link;
	int64		id;
} StrandedEntry;

static dlist_head stranded_entries = DLIST_STATIC_INIT(stranded_entries);

static void
strand_entry(int64 id)
{
	StrandedEntry *entry;
	dlist_iter	iter;

	dlist_foreach(iter, &stranded_entries)
	{
		if (dlist_container(StrandedEntry, link, iter.cur)->id == id)
			return;
	}
	ereport(WARNING,
			(errmsg("incomplete commit %lld can no longer be finished", (long long) id),
			 errdetail("It is older than this copy of the data directory, and has not been sent from here.")));
	entry = MemoryContextAlloc(CurTransactionContext, sizeof(StrandedEntry));
	entry->id = id;
	htable_link_until_reset(CurTransactionContext, &stranded_entries, &entry->link);
}

void
htable_redo_free_stranded_slots(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &stranded_entries)
		htable_redo_free_slot(dlist_container(StrandedEntry, link, iter.cur)->id);
}

static bool
is_being_dropped(Oid class, Oid object)
{
	LOCKTAG		tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, class, object, 0);
	return compat_lock_is_held(&tag, AccessExclusiveLock);
}

static bool
needs_server(int64 id, Oid server)
{
	Relation	table = htable_redo_open(AccessShareLock);
	const HtableRedoEntry *entry = htable_redo_find(table, id);
	int			unsent = entry != NULL ? entry->head.unsent : 0;
	bool		needs = false;
	rc_journal_item item;

	for (int left = unsent; left > 0 && !needs; left--)
	{
		rc_bytes	items = htable_redo_read_piece(table, entry, entry->head.piece + 1 - left);

		while (rc_journal_next_item(&items, &item))
			needs |= item.server == server && htable_redo_keys_include(&entry->keys, item.table, htable_text_bytes(""));
	}
	if (table != NULL)
		table_close(table, AccessShareLock);
	return needs;
}

static bool
await_whole_entry(void *id)
{
	const HtableRedoSlot *slot = htable_redo_find_slot(*(int64 *) id);

	if (slot != NULL)
		htable_redo_await(slot, *(int64 *) id, NULL);
	return true;
}

/*
 * Returns why an entry could not be sent, or NULL.  A failure at a server's first user mapping also counts for its
 * other mappings and the server itself, since further attempts would wait as long, and could lack their mapping.
 */
static const char *
try_to_send(int64 id, Oid database, bool is_last_attempt)
{
	static int64 failed_id = 0;
	static TimestampTz failed_in = 0;
	bool		has_failed = id == failed_id && failed_in == GetCurrentStatementStartTimestamp() &&
		htable_redo_failures(id).count > 0;
	ErrorData  *error = NULL;
	HtableRedoFailures failures;

	if (!has_failed)
		error = htable_attempt(await_whole_entry, &id, true);
	failures = htable_redo_failures(id);
	if (error == NULL && !has_failed)
		return NULL;
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	failed_id = is_last_attempt ? 0 : id;
	failed_in = GetCurrentStatementStartTimestamp();
	if (error != NULL && (database == MyDatabaseId || failures.count == 0))
		return htable_redo_error_text(error);
	return htable_host_text(pstrdup(failures.last_error));
}

/* Has this database entries that need the server or, with InvalidOid, any?  This needs no shared memory. */
static bool
would_lose_entries(Oid server)
{
	Relation	table = htable_redo_open(AccessShareLock);
	bool		has_index = table != NULL &&
		OidIsValid(get_relname_relid("htable_redo_index", RelationGetNamespace(table)));

	if (table != NULL)
		table_close(table, AccessShareLock);
	/* DROP EXTENSION has asked before it has dropped the index. */
	if (!has_index)
		return false;
	foreach_ptr(HtableRedoEntry, entry, htable_redo_unsent(&(int64) {0}))
	{
		const HtableRedoHead *head = &entry->head;

		if (htable_redo_obstacle(head) == NULL && (!OidIsValid(server) || needs_server(head->id, server)))
			return true;
	}
	return false;
}

/*
 * Sends a database's entries: those that need the server or, with InvalidOid, all.  `strands` is false while only a
 * user mapping is dropped; a failure is then left to the DROP of the server, if that follows.
 */
static void
send_before_drop(Oid database, Oid server, bool strands)
{
	bool		drops_all = !OidIsValid(server);
	HtableRedoShared *shared = RecoveryInProgress() ? NULL : htable_redo_shared();

	if (shared == NULL && database == MyDatabaseId && would_lose_entries(server))
		shared = htable_redo_require_shared();
	if (shared == NULL)
		return;
	htable_redo_search();
	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->nslots); i++)
	{
		const HtableRedoSlot *slot = &shared->slots[i];
		int64		id = htable_redo_slot_id(slot);
		const char *reason;

		if (id == 0 || slot->database != database || !(drops_all || needs_server(id, server)))
			continue;
		/* A DROP is one way to cut a copy off from production, so an inherited entry does not prevent it. */
		if (slot->is_inherited)
		{
			if (strands)
				strand_entry(id);
			continue;
		}
		if ((reason = try_to_send(id, database, strands)) == NULL || !(drops_all || needs_server(id, server)))
			continue;
		if (!strands)
			return;
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("cannot drop while commit %lld is not completely written to HBase", (long long) id),
				 errdetail_internal("%s", reason),
				 errhint("Try again when HBase accepts the rows, or give them up with htable_commit_forget(%lld) "
						 "in database \"%s\".", (long long) id, get_database_name(database))));
	}
}

/* PostgreSQL protects an extension's tables from DROP, but not their indexes.  REINDEX CONCURRENTLY renames first. */
static void
refuse_drop_of_redo_index(Oid relid)
{
	if (get_rel_relkind(relid) == RELKIND_INDEX && strcmp(get_rel_name(relid), "htable_redo_index") == 0 &&
		OidIsValid(getExtensionOfObject(RelationRelationId, IndexGetRelation(relid, false))))
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("cannot drop index htable_redo_index because extension htable_fdw requires it")));
}

void
htable_redo_before_drop(Oid class, Oid object)
{
	if (is_being_dropped(ExtensionRelationId, get_extension_oid("htable_fdw", true)))
		send_before_drop(MyDatabaseId, InvalidOid, true);
	else if (class == ForeignServerRelationId)
		send_before_drop(MyDatabaseId, object, true);
	else if (class == UserMappingRelationId)
	{
		Oid			server = GetSysCacheOid1(USERMAPPINGOID, Anum_pg_user_mapping_umserver, ObjectIdGetDatum(object));

		if (is_being_dropped(ForeignServerRelationId, server))
			send_before_drop(MyDatabaseId, server, false);
	}
	else if (class == RelationRelationId)
		refuse_drop_of_redo_index(object);
}

/* This precedes the command's lock on the database, which would keep a worker from connecting. */
void
htable_redo_before_drop_database(const char *name)
{
	Oid			database = get_database_oid(name, true);
	LOCKTAG		commits = htable_redo_database_lock(database);

	/* The command will refuse such a database, or skip it. */
	if (!OidIsValid(database) || database == MyDatabaseId || !compat_owns_database(database))
		return;
	if (RecoveryInProgress() || IsTransactionBlock())
		return;
	(void) LockAcquire(&commits, ExclusiveLock, false, false);
	send_before_drop(database, InvalidOid, true);
	if (htable_redo_shared() == NULL || (!htable_redo_shared()->all_searched && !htable_redo_is_searched(database)))
		ereport(WARNING,
				(errmsg("could not search database \"%s\" for incomplete commits", name),
				 errdetail("If it has any, HBase will not get their rows.")));
}
