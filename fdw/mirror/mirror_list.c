/*
 * mirror_list.c
 *		The table htable_mirror_list, which has a row for each mirror, and the advisory locks
 *		that protect mirrors.
 *
 * The table is accessed like a system catalog: no privileges are needed, no trigger fires,
 * and readers see the latest committed rows whatever their isolation level.
 */
#include "mirror.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_foreign_table.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/pg_lsn.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#define MIRROR_LIST_TABLE_NAME	"htable_mirror_list"

enum
{
	LIST_LOCAL, LIST_FOREIGN, LIST_CREATOR, LIST_FORCED, LIST_PEER, LIST_TABLE_NAME, LIST_FOLLOWED, LIST_APPLIED,
	LIST_SOURCE, LIST_BASIS, LIST_COMPARING, LIST_CHANGED_AT, LIST_COMPARED_AT, LIST_HEALED, LIST_WARNING, LIST_ERROR,
	LIST_SEARCH_PATH, LIST_SPELLINGS_OF,
	LIST_COLUMNS
};

/* Number of columns of htable_mirror_list in version 1.2 of the extension. */
#define LIST_NCOLUMNS_IN_VERSION_1_2	LIST_SEARCH_PATH

bool
htable_mirror_lock(HtableMirrorLock kind, uint32 id, bool wait)
{
	LOCKTAG		tag;

	SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, kind, id, HTABLE_LOCK_CLASS_MIRROR);
	if (LockAcquire(&tag, ExclusiveLock, false, !wait) == LOCKACQUIRE_NOT_AVAIL)
		return false;
	AcceptInvalidationMessages();
	return true;
}

static bool
table_is_locked(Oid table, LOCKMODE mode)
{
	if (!ConditionalLockRelationOid(table, mode))
		return true;
	UnlockRelationOid(table, mode);
	return false;
}

bool
htable_mirror_is_locked(const HtableMirror *mirror)
{
	LOCKTAG		tag;
	LockAcquireResult result;

	SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, HTABLE_LOCK_MIRROR, mirror->local, HTABLE_LOCK_CLASS_MIRROR);
	result = LockAcquire(&tag, ExclusiveLock, false, true);
	if (result != LOCKACQUIRE_NOT_AVAIL)
		LockRelease(&tag, ExclusiveLock, false);
	return result != LOCKACQUIRE_OK || table_is_locked(mirror->local, RowExclusiveLock) ||
		table_is_locked(mirror->foreign, AccessShareLock);
}

/* ---- tables of the extension ---- */

static Relation
try_open_mirror_list(LOCKMODE mode)
{
	Relation	table = htable_open_any_extension_table(MIRROR_LIST_TABLE_NAME, mode);

	if (table != NULL && RelationGetNumberOfAttributes(table) == LIST_NCOLUMNS_IN_VERSION_1_2)
		return table;
	return htable_check_column_count(table, LIST_COLUMNS);
}

bool
htable_is_mirror_list_table(Oid table)
{
	const char *name = get_rel_name(table);

	return name != NULL && strcmp(name, MIRROR_LIST_TABLE_NAME) == 0 &&
		OidIsValid(getExtensionOfObject(RelationRelationId, table));
}

rc_bytes
htable_mirror_copy_bytea(Datum value)
{
	const bytea *copy = DatumGetByteaPCopy(value);

	return (rc_bytes) {(const uint8_t *) VARDATA(copy), VARSIZE(copy) - VARHDRSZ};
}

Oid
htable_mirror_primary_key(Relation table)
{
	list_free(RelationGetIndexList(table));
	return table->rd_pkindex;
}

/* ---- reading ---- */

static Bitmapset *
array_to_bitmapset(Datum array)
{
	ArrayIterator members = array_create_iterator(DatumGetArrayTypeP(array), 0, NULL);
	Bitmapset  *set = NULL;
	Datum		member;
	bool		isnull;

	while (array_iterate(members, &member, &isnull))
		set = bms_add_member(set, DatumGetInt16(member));
	return set;
}

static HtableMirror *
mirror_from_tuple(HeapTuple row, TupleDesc desc)
{
	HtableMirror *mirror = palloc(sizeof(HtableMirror));
	Datum		values[LIST_COLUMNS];
	bool		nulls[LIST_COLUMNS] = {[LIST_SEARCH_PATH] = true,[LIST_SPELLINGS_OF] = true};

	heap_deform_tuple(row, desc, values, nulls);
	*mirror = (HtableMirror) {
		.tid = row->t_self,
		.local = DatumGetObjectId(values[LIST_LOCAL]),
		.foreign = DatumGetObjectId(values[LIST_FOREIGN]),
		.serverid = GetSysCacheOid1(FOREIGNTABLEREL, Anum_pg_foreign_table_ftserver, values[LIST_FOREIGN]),
		.creator = DatumGetObjectId(values[LIST_CREATOR]),
		.forced = DatumGetBool(values[LIST_FORCED]),
		.peer = TextDatumGetCString(values[LIST_PEER]),
		.table_name = TextDatumGetCString(values[LIST_TABLE_NAME]),
		.mirrored_columns = array_to_bitmapset(values[LIST_FOLLOWED]),
		.applied = DatumGetLSN(values[LIST_APPLIED]),
		.source = DatumGetUInt64(values[LIST_SOURCE]),
		.basis = DatumGetUInt64(values[LIST_BASIS]),
		.comparing = DatumGetBool(values[LIST_COMPARING]),
		.changed_at = DatumGetTimestampTz(values[LIST_CHANGED_AT]),
		.compared_at = DatumGetTimestampTz(values[LIST_COMPARED_AT]),
		.repaired_rows = DatumGetInt64(values[LIST_HEALED])
	};
	if (!nulls[LIST_WARNING])
		mirror->warning = TextDatumGetCString(values[LIST_WARNING]);
	if (!nulls[LIST_ERROR])
		mirror->error = TextDatumGetCString(values[LIST_ERROR]);
	if (!nulls[LIST_SEARCH_PATH])
		mirror->search_path = TextDatumGetCString(values[LIST_SEARCH_PATH]);
	if (!nulls[LIST_SPELLINGS_OF])
		mirror->spellings_hash = DatumGetUInt64(values[LIST_SPELLINGS_OF]);
	return mirror;
}

/* Returns a List with the mirror of table `local`, or with all mirrors in OID order if `local` is InvalidOid. */
static List *
read_mirror_list(Oid local)
{
	Relation	table = try_open_mirror_list(AccessShareLock);
	List	   *mirrors = NIL;
	Snapshot	snapshot;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	row;
	Oid			index;

	if (table == NULL)
		return NIL;
	index = htable_mirror_primary_key(table);	/* DROP EXTENSION may have dropped the index already */
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	ScanKeyInit(&key, LIST_LOCAL + 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(local));
	scan = systable_beginscan(table, index, OidIsValid(index), snapshot, OidIsValid(local) ? 1 : 0, &key);
	while ((row = systable_getnext(scan)) != NULL)
		mirrors = lappend(mirrors, mirror_from_tuple(row, RelationGetDescr(table)));
	systable_endscan(scan);
	UnregisterSnapshot(snapshot);
	table_close(table, NoLock);
	return mirrors;
}

List *
htable_read_all_mirrors(void)
{
	return read_mirror_list(InvalidOid);
}

HtableMirror *
htable_mirror_find(Oid local)
{
	List	   *found;

	if (!OidIsValid(local))
		return NULL;
	found = read_mirror_list(local);
	return found != NIL ? linitial(found) : NULL;
}

bool
htable_mirror_tables_exist(const HtableMirror *mirror)
{
	return get_rel_relkind(mirror->local) != '\0' && get_rel_relkind(mirror->foreign) == RELKIND_FOREIGN_TABLE;
}

List *
htable_mirrors_with_both_tables(void)
{
	List	   *mirrors = htable_read_all_mirrors();
	ListCell   *lc;

	foreach(lc, mirrors)
		if (!OidIsValid(((HtableMirror *) lfirst(lc))->serverid) || !htable_mirror_tables_exist(lfirst(lc)))
			mirrors = foreach_delete_current(mirrors, lc);
	return mirrors;
}

/*
 * May the mirror replicate this HBase table?  The replication peer is maintained with the HBase permissions of the
 * mirror's creator.  The foreign table's owner must not be able to redirect these to another HBase table, unless that
 * owner has the creator's privileges anyway.
 */
bool
htable_mirror_may_replicate_table(const HtableMirror *mirror, const char *table_name)
{
	return mirror->table_name == NULL || strcmp(mirror->table_name, table_name) == 0 ||
		has_privs_of_role(htable_owner_of_relation(mirror->foreign), mirror->creator);
}

/* ---- writing ---- */

static Datum
bitmapset_to_array(const Bitmapset *set)
{
	ArrayBuildState *array = initArrayResult(INT2OID, CurrentMemoryContext, false);

	for (int member = bms_next_member(set, -1); member >= 0; member = bms_next_member(set, member))
		accumArrayResult(array, Int16GetDatum((int16) member), false, INT2OID, CurrentMemoryContext);
	return makeArrayResult(array, CurrentMemoryContext);
}

static HeapTuple
mirror_to_tuple(const HtableMirror *mirror, TupleDesc desc)
{
	bool		nulls[LIST_COLUMNS] = {
		[LIST_WARNING] = mirror->warning == NULL,[LIST_ERROR] = mirror->error == NULL,
		[LIST_SEARCH_PATH] = mirror->search_path == NULL
	};
	Datum		values[LIST_COLUMNS] = {
		[LIST_LOCAL] = ObjectIdGetDatum(mirror->local),
		[LIST_FOREIGN] = ObjectIdGetDatum(mirror->foreign),
		[LIST_CREATOR] = ObjectIdGetDatum(mirror->creator),
		[LIST_FORCED] = BoolGetDatum(mirror->forced),
		[LIST_PEER] = CStringGetTextDatum(mirror->peer),
		[LIST_TABLE_NAME] = CStringGetTextDatum(mirror->table_name),
		[LIST_FOLLOWED] = bitmapset_to_array(mirror->mirrored_columns),
		[LIST_APPLIED] = LSNGetDatum(mirror->applied),
		[LIST_SOURCE] = UInt64GetDatum(mirror->source),
		[LIST_BASIS] = UInt64GetDatum(mirror->basis),
		[LIST_COMPARING] = BoolGetDatum(mirror->comparing),
		[LIST_CHANGED_AT] = TimestampTzGetDatum(mirror->changed_at),
		[LIST_COMPARED_AT] = TimestampTzGetDatum(mirror->compared_at),
		[LIST_HEALED] = Int64GetDatum(mirror->repaired_rows),
		[LIST_WARNING] = CStringGetTextDatum(mirror->warning != NULL ? mirror->warning : ""),
		[LIST_ERROR] = CStringGetTextDatum(mirror->error != NULL ? mirror->error : ""),
		[LIST_SEARCH_PATH] = CStringGetTextDatum(mirror->search_path != NULL ? mirror->search_path : ""),
		[LIST_SPELLINGS_OF] = UInt64GetDatum(mirror->spellings_hash)
	};

	return heap_form_tuple(desc, values, nulls);
}

static Relation
open_mirror_list(void)
{
	Relation	table = try_open_mirror_list(RowExclusiveLock);

	if (table == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
						errmsg("table \"%s\" of extension \"htable_fdw\" is missing", MIRROR_LIST_TABLE_NAME)));
	return table;
}

void
htable_mirror_store_list_row(const HtableMirror *mirror)
{
	Relation	table = open_mirror_list();
	HtableMirror *before = htable_mirror_find(mirror->local);
	HeapTuple	row = mirror_to_tuple(mirror, RelationGetDescr(table));

	if (before == NULL)
		CatalogTupleInsert(table, row);
	else if (!datumIsEqual(PointerGetDatum(mirror_to_tuple(before, RelationGetDescr(table))->t_data),
						   PointerGetDatum(row->t_data), false, -1))
		CatalogTupleUpdate(table, &before->tid, row);
	table_close(table, NoLock);
	CommandCounterIncrement();
}

void
htable_mirror_delete_list_row(HtableMirror *mirror)
{
	Relation	table = open_mirror_list();

	CatalogTupleDelete(table, &mirror->tid);
	table_close(table, NoLock);
	CommandCounterIncrement();
}
