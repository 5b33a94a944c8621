/*
 * move_samples.c
 *		Samples of a table in use, which a concurrent move takes in place of scans.
 *
 * Such a move keeps the statistics of the local table.  Their widths are those of compressed values and of TOAST
 * pointers, so plans would take a large value for a small one, and fetch it from HBase without need.
 */
#include "table_move.h"

#include "access/detoast.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_statistic.h"
#include "storage/bufmgr.h"
#include "utils/syscache.h"

/* The sample is held in memory, without its TOAST chunks: 8 MB. */
#define BLOCKS_FOR_WIDTHS	1000

BlockNumber
htable_move_blocks_of(Oid relid)
{
	Relation	rel = table_open(relid, AccessShareLock);
	BlockNumber blocks = RelationGetNumberOfBlocks(rel);

	table_close(rel, NoLock);
	return blocks;
}

char *
htable_move_sample_sql(const HtableTableMove *move, int blocks)
{
	return psprintf("TABLESAMPLE pg_catalog.system (%g)",
					Min(100, 100.0 * blocks / (htable_move_blocks_of(move->relid) + 1.0)));
}

/* Returns the average size of a result column's values once they are detoasted, or 0 if none is toasted. */
static int32
detoasted_width(const SPITupleTable *sample, int column)
{
	bool		has_toasted = false;
	int64		bytes = 0;
	int64		values = 0;

	for (uint64 i = 0; i < sample->numvals; i++)
	{
		bool		is_null;
		Datum		value = heap_getattr(sample->vals[i], column, sample->tupdesc, &is_null);

		if (is_null)
			continue;
		has_toasted |= VARATT_IS_EXTERNAL(DatumGetPointer(value)) || VARATT_IS_COMPRESSED(DatumGetPointer(value));
		bytes += toast_raw_datum_size(value);
		values++;
	}
	return has_toasted ? (int32) (bytes / values) : 0;
}

void
htable_move_measure_widths(const HtableTableMove *move, int32 *widths)
{
	List	   *attnums = htable_move_stored_columns(move->relid);

	htable_move_run_in_snapshot(move, NULL, psprintf("SELECT %s FROM ONLY %s %s",
													 htable_move_column_names(move->relid, attnums), move->qualified,
													 htable_move_sample_sql(move, BLOCKS_FOR_WIDTHS)));
	for (int i = 0; i < list_length(attnums); i++)
	{
		if (TupleDescAttr(SPI_tuptable->tupdesc, i)->attlen == -1)
			widths[list_nth_int(attnums, i) - 1] = detoasted_width(SPI_tuptable, i + 1);
	}
}

void
htable_move_store_widths(const HtableTableMove *move, const int32 *widths)
{
	Relation	catalog = table_open(StatisticRelationId, RowExclusiveLock);

	foreach_int(column, htable_move_stored_columns(move->relid))
	{
		HeapTuple	tuple;

		if (widths[column - 1] == 0)
			continue;
		tuple = SearchSysCacheCopy3(STATRELATTINH, ObjectIdGetDatum(move->relid), Int16GetDatum(column),
									BoolGetDatum(false));
		if (!HeapTupleIsValid(tuple))
			continue;
		((Form_pg_statistic) GETSTRUCT(tuple))->stawidth = widths[column - 1];
		CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	}
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}
