/*
 * exclusive.c
 *		Decides whether COMMIT writes a table without conditions, as the option "exclusive" allows.
 *
 * COMMIT locks the rows and the table, reads the clock, and looks the rows up.  No writer of this server can change
 * them from then on, so HBase need not test them again.  All cells get explicit timestamps, at that time or just above
 * the row's own.  Once a write has been applied, it has no further effect, however late it arrives again.
 *
 * htable_why_table_is_not_exclusive has the cases that a statement can decide without the cluster.
 */
#include "commit.h"

/* Time limit for the master to describe the table's families. */
#define DESCRIBE_FAMILIES_TIMEOUT_MS	1000

/*
 * Does the transaction also write this table name through another server, or in bulk?  Both lookups would precede
 * both writes, so neither write would notice the other.
 */
static bool
written_via_other_server_or_bulk(Oid serverid, const char *table_name)
{
	for (HtablePending *pending = htable_next_table_with_changes(NULL); pending != NULL;
		 pending = htable_next_table_with_changes(pending))
	{
		if (htable_pending_server_oid(pending) != serverid &&
			strcmp(htable_pending_table_name(pending), table_name) == 0)
			return true;
	}
	foreach_ptr(HtablePendingBulkLoad, load, htable_pending_bulk_loads())
	{
		if (strcmp(load->table_name, table_name) == 0)
			return true;
	}
	return false;
}

const char *
htable_why_cannot_write_exclusively(HtableConnection *connection, const char *table_name, bool may_be_of_phoenix)
{
	Oid			serverid = htable_session_server(connection);
	const HtablePending *pending = htable_pending_find(serverid, table_name);

	if (pending != NULL && !htable_commits_unconditionally(pending))
		return "The transaction also changes or locks rows of the HBase table without this shortcut.";
	if (written_via_other_server_or_bulk(serverid, table_name))
		return "The transaction also writes an HBase table of this name through another foreign server, or in bulk.";
	if (may_be_of_phoenix && htable_phoenix_definition(connection, table_name, NULL) != NULL)
		return "Phoenix has the table, and its indexes replace timestamps.";
	/* With NEW_VERSION_BEHAVIOR, a delete marker hides only earlier writes, and so not a late duplicate. */
	if (htable_has_new_version_behavior(connection, table_name, DESCRIBE_FAMILIES_TIMEOUT_MS))
		return "A column family has NEW_VERSION_BEHAVIOR, which depends on the order of writes.";
	return NULL;
}
