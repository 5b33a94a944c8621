/*
 * index_guards.c
 *		Keeps rows from changing without their entries.
 *
 * An index is complete if each row of its table has its entry.  Surplus entries are harmless, and so is an index whose
 * HBase table is missing: queries scan instead, and writes fail.  This is why each event leaves an index complete.
 *
 * Rows are written
 *	in mode "transaction"		COMMIT writes the entries first (index_commit.c).  This covers COPY, MERGE, partitions,
 *								triggers, and the backfills of ALTER TABLE.
 *	in another mode, or with a timestamp or TTL
 *								Refused (index_statement.c, modify/expiry.c).
 *	through another foreign table
 *								Refused by the statement, and again by COMMIT, if the writer's cluster has the index.
 *	by a replay of htable_redo	The COMMIT has written the entries.  A later build sends the rows first.  On a restored
 *								server, the rows are indexed again before they count as sent (journal/journal_calls.c).
 *	from the commit journal		The entries are written first (journal/journal_rows.c).
 *	by htable_move				It refuses an HBase table that a foreign table names.
 *	by TRUNCATE or htable_drop_table
 *								Rows go before their entries.
 *	by htable_alter_family		Dropping a family that the table shows, or giving it a TTL, is refused (admin/ddl.c).
 *
 * Rows are reinterpreted
 *	by new options or types		Refused if entries could change (alter/alter_indexes.c).  Without the event
 *								triggers, a new table, type or encoding contradicts the checksum in the index's ID.
 *	by a verified type change	The index is rebuilt if its checksum covers the change (indexes/index_commands.c).
 *	by other ALTER TABLE		It sees the transaction's buffered changes instead of their stored rows, so COMMIT then
 *								trusts no stored row to have its entry.
 *	by ALTER TYPE				Renaming an enum label that rows have is refused (alter/alter_stored_types.c).
 *	by ALTER SERVER				Another cluster lacks the index's table.
 *
 * An index is created, replaced or dropped
 *	by CREATE INDEX or REINDEX	All foreign tables that can write the rows are locked, and COMMIT fails if it finds a
 *								new one.  CONCURRENTLY waits for writers that do not know the index.
 *	while a plan uses it		Each execution compares the index's ID with the current one (source/index.c).
 *	by DROP INDEX or DROP COLUMN
 *								Changes that ROLLBACK would not undo are refused.  COMMIT drops the index's table first.
 *	by DROP FOREIGN TABLE		The transaction's later writes are buffered (pending/write_mode.c).  Other changes that
 *								ROLLBACK would not undo give a warning.
 *
 * Not noticed: other databases and programs; writes to an index's own table; a dump that is restored after the rows
 * have changed; and writes during a build through a new foreign table that the build's COMMIT does not see as writable.
 */
#include "maintain.h"
#include "fdw/read/scan/scan.h"

#include "storage/lmgr.h"

void
htable_refuse_bypass_of_indexes(Oid relid, const char *reason, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot bypass the indexes of foreign table \"%s\"", get_rel_name(relid)),
			 errdetail_internal("%s", reason),
			 errhint("%s", hint)));
}

/* ---- writers ---- */

/* A missing table stays so, since its name is random.  TRUNCATE removes it briefly, so that is waited for. */
static bool
cluster_has_index_table(HtableConnection *connection, Oid relid, const char *name)
{
	rc_error	err;
	bool		is_found;

	if (htable_cache_find(connection, HTABLE_CACHE_MISSING_INDEXES, name) != NULL)
		return false;
	LockRelationOid(relid, AccessShareLock);
	is_found = htable_locate_table(connection, name, NULL, &err);
	UnlockRelationOid(relid, AccessShareLock);
	if (is_found || err.status == RC_TABLE_DISABLED)
		return true;
	if (err.status != RC_TABLE_MISSING)
		htable_raise(connection, name, &err);
	(void) htable_cache_enter(connection, HTABLE_CACHE_MISSING_INDEXES, name, sizeof(char *));
	return false;
}

/* Any role can declare index_definitions, so a definition counts only if HBase has its table. */
Oid
htable_table_with_other_index(HtableConnection *connection, const char *table_name, Oid writer)
{
	foreach_ptr(const HtableIndexedTable, table, htable_indexed_tables())
	{
		const char *maintained;

		if (table->relid == writer || strcmp(table->table_name, table_name) != 0 ||
			htable_compare_cluster(htable_cluster_of(connection, table_name), table->serverid) == HTABLE_OTHER_CLUSTER)
			continue;
		maintained = OidIsValid(writer) ? htable_table_options(writer)->index_definitions : NULL;
		foreach_ptr(const HtableIndexDefinition, definition,
					htable_built_indexes(htable_index_definitions_read(table->definitions)))
		{
			if ((maintained == NULL || strstr(maintained, definition->id) == NULL) &&
				cluster_has_index_table(connection, table->relid, htable_index_table_name(table_name, definition)))
				return table->relid;
		}
	}
	return InvalidOid;
}

void
htable_refuse_other_indexes(HtableConnection *connection, const char *table_name, Oid writer)
{
	Oid			other = htable_table_with_other_index(connection, table_name, writer);
	const char *reason = "The transaction writes its HBase table in another way.";

	if (!OidIsValid(other))
		return;
	if (OidIsValid(writer))
		reason = psprintf("Foreign table \"%s\" writes the same HBase table.", get_rel_name(writer));
	htable_refuse_bypass_of_indexes(other, reason, "Write through the indexed table, or drop its indexes.");
}

bool
htable_holds_lock(Oid relid, LOCKMODE mode)
{
	LOCKTAG		tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	while (mode <= AccessExclusiveLock && !compat_lock_is_held(&tag, mode))
		mode++;
	return mode <= AccessExclusiveLock;
}

bool
htable_has_own_indexes(Oid relid, const char *table_name)
{
	foreach_ptr(HtableIndexedTable, table, htable_indexed_tables())
	{
		if (table->relid == relid)
			return strcmp(table->table_name, table_name) == 0;
	}
	return false;
}

/* ---- second writable foreign tables ---- */

bool
htable_is_writable(Oid relid)
{
	const HtableTableOptions *options;

	if (!htable_has_relation(relid))
		return false;
	options = htable_table_options(relid);
	return options->updatable && options->can->writes && options->as_of == NULL && !options->raw;
}

static void
refuse_writer(Oid indexed, Oid writer)
{
	htable_refuse_bypass_of_indexes(indexed, psprintf("Foreign table \"%s\" can write the same HBase table.",
													  get_rel_name(writer)),
									"Give that table the option updatable 'false'.");
}

/* A table of a server with another address is only locked, since that may never write, or have another cluster. */
void
htable_exclude_other_writers(Oid relid, const char *table_name, bool are_locked)
{
	Oid			serverid = GetForeignServerIdByRelId(relid);

	foreach_oid(other, htable_foreign_tables_naming(serverid, table_name))
	{
		HtableClusterMatch match;
		bool		is_refused;

		if (other == relid || !htable_is_writable(other))
			continue;
		match = htable_compare_servers(serverid, GetForeignServerIdByRelId(other));
		if (match == HTABLE_OTHER_CLUSTER)
			continue;
		if (are_locked)
			is_refused = !htable_holds_lock(other, ShareLock);
		else
			is_refused = match == HTABLE_SAME_ADDRESS;
		if (is_refused)
			refuse_writer(relid, other);
		LockRelationOid(other, ShareLock);
	}
}

void
htable_refuse_second_writer(Oid relid, const char *table_name)
{
	Oid			serverid = GetForeignServerIdByRelId(relid);
	Oid			indexed = InvalidOid;

	foreach_ptr(const HtableIndexedTable, table, htable_indexed_tables())
	{
		if (table->relid != relid && strcmp(table->table_name, table_name) == 0 &&
			htable_compare_servers(serverid, table->serverid) == HTABLE_SAME_ADDRESS)
			indexed = table->relid;
	}
	if (!OidIsValid(indexed) || !htable_is_writable(relid))
		return;
	if (htable_session_can_connect(serverid, GetUserId()))
		indexed = htable_table_with_other_index(htable_session_hold(htable_session_acquire(serverid, GetUserId())),
												table_name, relid);
	if (OidIsValid(indexed))
		refuse_writer(indexed, relid);
}
