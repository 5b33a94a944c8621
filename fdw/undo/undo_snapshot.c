/*
 * undo_snapshot.c
 *		Decides whether images can show a snapshot, and raises the conflicts of REPEATABLE READ.
 */
#include "undo.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "commands/defrem.h"
#include "storage/lmgr.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/* Is the current version of a catalog's row newer than the snapshot?  In READ COMMITTED, the own changes never are. */
static bool
is_newer_than_snapshot(int cache, Oid oid, Snapshot snapshot)
{
	HeapTuple	row = SearchSysCache1(cache, ObjectIdGetDatum(oid));
	TransactionId writer;

	if (row == NULL)
		return true;
	writer = HeapTupleHeaderGetXmin(row->t_data);
	ReleaseSysCache(row);
	return TransactionIdIsCurrentTransactionId(writer) ? IsolationUsesXactSnapshot() :
		XidInMVCCSnapshot(writer, snapshot);
}

/* Returns the option "mvcc" of a table or server as the snapshot sees it, or `otherwise` if it is not given. */
static bool
mvcc_in_snapshot(Oid catalog_id, Oid index, AttrNumber column, Oid oid, Snapshot snapshot, bool otherwise)
{
	Relation	catalog = table_open(catalog_id, AccessShareLock);
	DefElem    *option = NULL;
	bool		is_null = true;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	row;
	Datum		options;

	ScanKeyInit(&key, 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(oid));
	scan = systable_beginscan(catalog, index, true, snapshot, 1, &key);
	row = systable_getnext(scan);
	options = row != NULL ? heap_getattr(row, column, RelationGetDescr(catalog), &is_null) : 0;
	if (!is_null)
		option = htable_option_given(untransformRelOptions(options), "mvcc");
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return row != NULL && (option != NULL ? htable_option_is_on(option) : otherwise);
}

/* The changes between such a snapshot and the move, or the option's change, have left no images. */
static bool
snapshot_precedes_option(const HtableMapping *mapping, Snapshot snapshot)
{
	return (is_newer_than_snapshot(FOREIGNTABLEREL, mapping->relid, snapshot) ||
			is_newer_than_snapshot(FOREIGNSERVEROID, mapping->serverid, snapshot)) &&
		!mvcc_in_snapshot(ForeignTableRelationId, ForeignTableRelidIndexId, Anum_pg_foreign_table_ftoptions,
						  mapping->relid, snapshot,
						  mvcc_in_snapshot(ForeignServerRelationId, ForeignServerOidIndexId,
										   Anum_pg_foreign_server_srvoptions, mapping->serverid, snapshot, false));
}

static void
warn_if_snapshot_is_not_kept(const HtableMapping *mapping, Snapshot snapshot)
{
	static bool has_warned_on_standby = false;
	static TimestampTz warned_in = 0;
	bool		is_standby = RecoveryInProgress();

	if (is_standby ? has_warned_on_standby :
		warned_in == GetCurrentTransactionStartTimestamp() || !snapshot_precedes_option(mapping, snapshot))
		return;
	has_warned_on_standby |= is_standby;
	warned_in = GetCurrentTransactionStartTimestamp();
	ereport(WARNING,
			(errmsg("foreign table \"%s\" may show changes that are newer than the transaction's snapshot",
					mapping->relname),
			 is_standby ? errdetail("The option \"mvcc\" has no effect on a standby.") :
			 errdetail("The snapshot was taken before the table had the option \"mvcc\"."),
			 is_standby ? errhint("Run the transaction on the primary.") : errhint("Begin a new transaction.")));
}

HtableImageSet *
htable_images_for_scan(const HtableMapping *mapping, Snapshot snapshot)
{
	HtableImageSet *set;

	if (!mapping->has_mvcc || snapshot == NULL || snapshot->snapshot_type != SNAPSHOT_MVCC)
		return NULL;
	if (IsolationUsesXactSnapshot() && !IsParallelWorker())
		warn_if_snapshot_is_not_kept(mapping, snapshot);
	if (RecoveryInProgress())
		return NULL;
	set = palloc_object(HtableImageSet);
	*set = htable_image_set(mapping->relid, mapping->table_name, HTABLE_IMAGES_BY_KEY, snapshot);
	return set;
}

/* Indexes are options of the table. */
bool
htable_indexes_may_be_too_new(Oid relid, const HtableImageSet *rows)
{
	return htable_images_may_exist(rows) && is_newer_than_snapshot(FOREIGNTABLEREL, relid, rows->snapshot);
}

bool
htable_first_updater_wins(const HtableMapping *mapping)
{
	return mapping->has_mvcc && IsolationUsesXactSnapshot();
}

void
htable_refuse_changed_row(const HtableImageSet *rows, const HtablePending *pending, rc_bytes key, bool only_keys)
{
	rc_netrow	own;

	if (htable_images_show_change(rows, key, only_keys) &&
		(pending == NULL || !htable_get_net_change_of_row(pending, key, HTABLE_NEWEST, &own) ||
		 !rc_netrow_has_any_family(&own.absent)))
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not serialize access due to concurrent update")));
}

/* Writers must not commit without images after the option is on, and readers not run on after it is off. */
void
htable_mvcc_after_alter_server(const AlterForeignServerStmt *stmt)
{
	const ForeignServer *server = GetForeignServerByName(stmt->servername, false);
	List	   *relids = NIL;
	ListCell   *lc;

	foreach(lc, htable_option_given(stmt->options, "mvcc") != NULL ? htable_exclusive_tables() : NIL)
	{
		const HtableIndexedTable *table = lfirst(lc);

		if (table->serverid == server->serverid)
			relids = lappend_oid(relids, table->relid);
	}
	list_sort(relids, list_oid_cmp);
	foreach(lc, relids)
	{
		Oid			relid = lfirst_oid(lc);

		if (SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(relid)) &&
			htable_option_given(GetForeignTable(relid)->options, "mvcc") == NULL)
			LockRelationOid(relid, htable_mvcc_is_requested(relid) ? ShareLock : AccessExclusiveLock);
	}
}
