/*
 * restore_clones.c
 *		Creates the HBase tables of a restore, and tells those that a failed restore has left from all others.
 *
 * An event that survives any failure precedes each clone, and the clone then gets the event's time as an attribute.
 * HBase cannot set that at once.  So a table without it counts as a leftover while its event is the last one, and if it
 * is on the event's cluster with a region that is older than the event, as only a clone can be.
 */
#include "backup.h"

#include "access/table.h"
#include "miscadmin.h"
#include "utils/builtins.h"

/* Returns the event's time. */
static TimestampTz
record_clone(HtableConnection *connection, const char *name)
{
	Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, RowExclusiveLock);
	HtableBackupEvent event = htable_backup_own_event(base, HTABLE_EVENT_CLONE, 0);

	event.server_name = name != NULL ? htable_session_server_name(connection) : NULL;
	event.cluster = name != NULL ? htable_find_cluster_id(htable_session_server(connection)) : 0;
	event.table_name = name;
	htable_event_insert(base, &event, true);
	table_close(base, NoLock);
	return event.logged_at;
}

void
htable_restore_end_clone(void)
{
	(void) record_clone(NULL, NULL);
}

void
htable_restore_clone(HtableConnection *connection, const char *snapshot, const char *name)
{
	TimestampTz time = record_clone(connection, name);
	rc_attribute attributes[] = {
		{htable_text_bytes(HTABLE_RESTORE_ATTRIBUTE), htable_text_bytes(psprintf(INT64_FORMAT, time))},
		{htable_text_bytes(HTABLE_INDEX_ATTRIBUTE), htable_text_bytes(htable_index_creator_of_database(MyDatabaseId))}
	};
	rc_family_spec family = {.attributes = attributes,.nattributes = htable_is_index_table_name(name) ? 2 : 1};

	htable_ddl_clone_snapshot(connection, name, snapshot);
	family.name = htable_fetch_families(connection, name)->families[0].name;
	htable_ddl_change_family(connection, name, RC_FAMILY_ALTER, &family);
	htable_restore_end_clone();
}

/* Returns the clones that this database has begun, as HtableBackupEvents in their order. */
static List *
own_clones(void)
{
	Relation	base = htable_backup_open(HTABLE_BACKUP_BASE, AccessShareLock);
	List	   *clones = NIL;

	foreach_ptr(HtableBackupEvent, event, htable_backup_events(base, NULL))
	{
		if (event->kind == HTABLE_EVENT_CLONE &&
			htable_why_identity_is_fenced(event->identity, RelationGetRelid(base), false) == NULL)
			clones = lappend(clones, event);
	}
	table_close(base, NoLock);
	return clones;
}

/* The master may still be creating the table, and lists its regions only afterwards. */
static bool
is_unmarked_clone(HtableConnection *connection, const HtableBackupEvent *event)
{
	rc_error	ignored;

	(void) htable_locate_table(connection, event->table_name, NULL, &ignored);
	return event->cluster != 0 && event->cluster == htable_find_cluster_id(htable_session_server(connection)) &&
		htable_oldest_region_time(connection, event->table_name) < htable_instant_floor(event->logged_at);
}

/* A snapshot of a table that was itself restored has an older attribute. */
static bool
is_leftover(HtableConnection *connection, const List *clones, const char *name, const char *attribute)
{
	TimestampTz time = strtoi64(attribute, NULL, 10);

	foreach_ptr(const HtableBackupEvent, event, clones)
	{
		if (event->table_name == NULL || strcmp(event->table_name, name) != 0)
			continue;
		if (time == event->logged_at)
			return true;
		if (time < event->logged_at && event == llast(clones) && is_unmarked_clone(connection, event))
			return true;
	}
	return false;
}

void
htable_restore_check_name_is_free(HtableConnection *connection, const char *name)
{
	const char *attribute = htable_family_attribute(connection, name, HTABLE_RESTORE_ATTRIBUTE, false);

	if (attribute != NULL && !is_leftover(connection, own_clones(), name, attribute))
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_TABLE),
				 errmsg("HBase table \"%s\" already exists", htable_host_text(name)),
				 errdetail("A restore never overwrites a table."),
				 errhint("Give a \"namespace\" that has no table of this name.")));
}

static bool
note_row(void *found, size_t range, const rc_row *row)
{
	*(bool *) found = true;
	return false;
}

/* A table's state is the row of its name in hbase:meta.  After a drop, its delete marker stays until a compaction. */
static bool
is_known_to_meta(HtableConnection *connection, const char *name)
{
	rc_range	row = {htable_text_bytes(name), htable_text_bytes(name), true, true};
	rc_read		read = {
		.table = htable_text_bytes("hbase:meta"),.time_to = PG_INT64_MAX,.max_versions = 1,.raw = true,
		.ranges = &row,.nranges = 1,.limit = 1
	};
	bool		found = false;
	rc_error	ignored;

	(void) htable_probe_rows(connection, &read, note_row, &found, &(rc_scanner_stats) {0}, &ignored);
	return found;
}

static bool
may_have_existed(const HtableBackupTable *table, const char *name_space)
{
	HtableConnection *connection = htable_backup_connect(table->serverid);
	bool		is_possible;

	if (strcmp(table->name, table->target) == 0)
		is_possible = htable_may_be_on_cluster(table->serverid, table->cluster);
	else
		is_possible = htable_master_tables(connection, name_space, true) != NULL;
	return is_possible || is_known_to_meta(connection, table->target);
}

/* The failed attempt has checked the names, and its own changes are those that this one replays. */
static bool
repeats_failed_restore(const List *tables)
{
	foreach_ptr(HtableBackupEvent, event, own_clones())
	{
		if (event->table_name == NULL)
			continue;
		foreach_ptr(HtableBackupTable, table, tables)
		{
			if (table->target != NULL && strcmp(table->target, event->table_name) == 0)
				return true;
		}
	}
	return false;
}

/*
 * A clone keeps its snapshot's region IDs (RestoreSnapshotHelper.cloneRegionInfo).  Under the name of a dropped table
 * it therefore has that table's region names, and the WAL of a crashed region server replays that table's changes.
 */
void
htable_restore_warn_of_used_names(const List *tables, const char *name_space)
{
	if (repeats_failed_restore(tables))
		return;
	foreach_ptr(const HtableBackupTable, table, tables)
	{
		if (table->source == NULL || !may_have_existed(table, name_space))
			continue;
		ereport(WARNING,
				(errmsg("HBase table \"%s\" may have existed before", htable_host_text(table->target)),
				 errdetail("While HBase's WAL has changes of a dropped table, the crash of a region server can replay "
						   "them into a clone of the same name."),
				 errhint("Restore into a namespace that was never used. Or, before the restore, run in the HBase "
						 "shell: wal_roll for each region server, flush for all tables, and wal_roll again.")));
		return;
	}
}

void
htable_restore_drop_clones(void)
{
	const List *clones = own_clones();

	foreach_ptr(const HtableBackupEvent, event, clones)
	{
		Oid			serverid;
		HtableConnection *connection;
		const char *attribute;

		if (event->table_name == NULL || event->server_name == NULL)
			continue;
		serverid = get_foreign_server_oid(event->server_name, true);
		if (!OidIsValid(serverid))
			continue;
		connection = htable_backup_connect(serverid);
		attribute = htable_family_attribute(connection, event->table_name, HTABLE_RESTORE_ATTRIBUTE, false);
		if (attribute != NULL && !is_leftover(connection, clones, event->table_name, attribute))
			continue;
		/* The table of a canceled index build may have appeared after the last attempt to clean up. */
		if (!htable_is_index_table_name(event->table_name))
			htable_drop_unused_indexes_of(connection, event->table_name);
		if (attribute == NULL)
			continue;
		htable_ddl_drop_table(connection, event->table_name, true);
		if (event == llast(clones))
			htable_restore_end_clone();
	}
}
