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
htable_hash_to_positive_bigint(rc_bytes bytes)
{
	uint64		hash = hash_bytes_extended(bytes.data, (int) bytes.len, 0) >> 1;

	return hash != 0 ? hash : 1;
}

HtableKeyedScan
htable_keyed_scan_begin_with_keys(Relation table, ScanKeyData *keys)
{
	HtableKeyedScan scan = {.table = table,.direction = ForwardScanDirection};

	scan.values = palloc(sizeof(Datum) * RelationGetNumberOfAttributes(table));
	scan.index = index_open(htable_mirror_primary_key(table), AccessShareLock);
	scan.snapshot = RegisterSnapshot(GetLatestSnapshot());
	scan.scan = systable_beginscan_ordered(table, scan.index, scan.snapshot, 2, keys);
	return scan;
}

HtableKeyedScan
htable_keyed_scan_begin_at_hash(Relation table, Oid local, uint64 hash, bool above)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(local));
	if (above)
		ScanKeyInit(&keys[1], 2, BTGreaterStrategyNumber, F_INT8GT, UInt64GetDatum(hash));
	else
		ScanKeyInit(&keys[1], 2, BTEqualStrategyNumber, F_INT8EQ, UInt64GetDatum(hash));
	return htable_keyed_scan_begin_with_keys(table, keys);
}

bool
htable_keyed_scan_next(HtableKeyedScan *scan)
{
	bool		nulls[HTABLE_KEYED_SCAN_MAX_COLUMNS];

	CHECK_FOR_INTERRUPTS();
	scan->row = systable_getnext_ordered(scan->scan, scan->direction);
	if (scan->row != NULL)
		heap_deform_tuple(scan->row, RelationGetDescr(scan->table), scan->values, nulls);
	return scan->row != NULL;
}

void
htable_keyed_scan_end(const HtableKeyedScan *scan)
{
	systable_endscan_ordered(scan->scan);
	UnregisterSnapshot(scan->snapshot);
	index_close(scan->index, NoLock);
	pfree(scan->values);
}

int64
htable_count_rows_of_mirror(Relation table, Oid local, int64 limit)
{
	HtableKeyedScan scan = htable_keyed_scan_begin_at_hash(table, local, 0, true);
	int64		n = 0;

	while (n < limit && htable_keyed_scan_next(&scan))
		n++;
	htable_keyed_scan_end(&scan);
	return n;
}

bool
htable_has_rows_of_mirror(Relation table, Oid local)
{
	return htable_count_rows_of_mirror(table, local, 1) > 0;
}

void
htable_extension_table_insert(Relation table, Datum *values)
{
	bool		nulls[HTABLE_KEYED_SCAN_MAX_COLUMNS] = {false};
	HeapTuple	row = heap_form_tuple(RelationGetDescr(table), values, nulls);

	CatalogTupleInsert(table, row);
	heap_freetuple(row);
}

void
htable_delete_rows_of_mirror(Relation table, Oid local)
{
	HtableKeyedScan scan;

	scan = htable_keyed_scan_begin_at_hash(table, local, 0, true);
	while (htable_keyed_scan_next(&scan))
		CatalogTupleDelete(table, &scan.row->t_self);
	htable_keyed_scan_end(&scan);
	table_close(table, NoLock);
	CommandCounterIncrement();
}
