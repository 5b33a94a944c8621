/*
 * mirror_keyed.c
 *		Access to the extension's tables whose primary key begins with a mirror's OID and a hash.
 *
 * A row key may be too long for an index, so 63 bits of its hash are indexed instead.
 */
#include "mirror.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"

uint64
htable_keyed_hash(rc_bytes bytes)
{
	uint64		hash = hash_bytes_extended(bytes.data, (int) bytes.len, 0) >> 1;

	return hash != 0 ? hash : 1;
}

HtableKeyedScan
htable_keyed_begin_at(Relation table, ScanKeyData *keys)
{
	HtableKeyedScan scan = {.table = table,.direction = ForwardScanDirection};

	scan.values = palloc(sizeof(Datum) * RelationGetNumberOfAttributes(table));
	scan.index = index_open(htable_mirror_primary_key(table), AccessShareLock);
	scan.snapshot = RegisterSnapshot(GetLatestSnapshot());
	scan.scan = systable_beginscan_ordered(table, scan.index, scan.snapshot, 2, keys);
	return scan;
}

HtableKeyedScan
htable_keyed_begin(Relation table, Oid local, uint64 hash, bool above)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(local));
	ScanKeyInit(&keys[1], 2, above ? BTGreaterStrategyNumber : BTEqualStrategyNumber, above ? F_INT8GT : F_INT8EQ,
				UInt64GetDatum(hash));
	return htable_keyed_begin_at(table, keys);
}

bool
htable_keyed_next(HtableKeyedScan *scan)
{
	bool		nulls[HTABLE_KEYED_MAX_COLUMNS];

	CHECK_FOR_INTERRUPTS();
	scan->row = systable_getnext_ordered(scan->scan, scan->direction);
	if (scan->row != NULL)
		heap_deform_tuple(scan->row, RelationGetDescr(scan->table), scan->values, nulls);
	return scan->row != NULL;
}

void
htable_keyed_end(const HtableKeyedScan *scan)
{
	systable_endscan_ordered(scan->scan);
	UnregisterSnapshot(scan->snapshot);
	index_close(scan->index, NoLock);
	pfree(scan->values);
}

int64
htable_keyed_count(Relation table, Oid local, int64 limit)
{
	HtableKeyedScan scan = htable_keyed_begin(table, local, 0, true);
	int64		n = 0;

	while (n < limit && htable_keyed_next(&scan))
		n++;
	htable_keyed_end(&scan);
	return n;
}

bool
htable_keyed_has_any(Relation table, Oid local)
{
	return htable_keyed_count(table, local, 1) > 0;
}

void
htable_keyed_insert(Relation table, Datum *values)
{
	bool		nulls[HTABLE_KEYED_MAX_COLUMNS] = {false};
	HeapTuple	row = heap_form_tuple(RelationGetDescr(table), values, nulls);

	CatalogTupleInsert(table, row);
	heap_freetuple(row);
}

void
htable_keyed_clear(Relation table, Oid local)
{
	HtableKeyedScan scan;

	if (table == NULL)
		return;
	scan = htable_keyed_begin(table, local, 0, true);
	while (htable_keyed_next(&scan))
		CatalogTupleDelete(table, &scan.row->t_self);
	htable_keyed_end(&scan);
	table_close(table, NoLock);
	CommandCounterIncrement();
}
