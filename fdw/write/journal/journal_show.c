/*
 * journal_show.c
 *		Shows the rows of an incomplete commit as the result of an SQL function.
 *
 * The current role sees only the row keys and cells that it could select.
 */
#include "journal.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/tuplestore.h"

/* The columns of one foreign table that the current role may see. */
typedef struct VisibleColumns
{
	Oid			relid;
	bool		shows_key;
	const HtableMapping *mapping;	/* NULL if the foreign table is gone. */
	Bitmapset  *unreadable;
} VisibleColumns;

Datum
htable_journal_table_datum(const rc_journal_item *item)
{
	return CStringGetTextDatum(htable_host_text(pnstrdup((const char *) item->table.data, item->table.len)));
}

const HtableMapping *
htable_journal_lock_mapping(Oid relid)
{
	LockRelationOid(relid, AccessShareLock);
	return htable_has_relation(relid) ? htable_mapping_try(relid) : NULL;
}

static VisibleColumns
visible_columns_of_table(Oid relid)
{
	const HtableMapping *mapping = htable_journal_lock_mapping(relid);

	return (VisibleColumns) {
		relid, htable_may_read_row_key_of_table(relid), mapping,
		mapping != NULL ? htable_unreadable_columns(mapping) : NULL
	};
}

static bool
column_reveals_cell(const VisibleColumns *visibility, const HtableColumn *column, rc_bytes family, rc_bytes qualifier)
{
	/* A packed cell also has other elements, which may be unreadable or undeclared. */
	if (column->element != 0 && (visibility->unreadable != NULL || !visibility->mapping->options->exclusive))
		return false;
	switch (column->kind)
	{
		case HTABLE_COLUMN_CELL:
			return rc_bytes_equal(column->family, family) && rc_bytes_equal(column->qualifier, qualifier);
		case HTABLE_COLUMN_MAP:
			return rc_bytes_equal(column->family, family) && htable_map_has(column, qualifier);
		case HTABLE_COLUMN_VALUE:
			return visibility->unreadable == NULL && htable_mapping_reads_family(visibility->mapping, family);
		default:
			return false;
	}
}

/*
 * May the role see this cell?  A change may have cells of other foreign tables, or cells that no table declares.
 * Several columns may share one cell.
 */
static bool
may_see_cell(const VisibleColumns *visibility, rc_bytes family, rc_bytes qualifier)
{
	const HtableMapping *mapping = visibility->mapping;

	if (mapping == NULL)
		return superuser();
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && !bms_is_member(i + 1, visibility->unreadable) &&
			column_reveals_cell(visibility, column, family, qualifier))
			return true;
	}
	return superuser();
}

/* Sets arrays[0] to the names, and arrays[1] to the values, of the cells that the role may see. */
static void
make_visible_cell_arrays(const VisibleColumns *visibility, const rc_netrow *net, Datum *arrays)
{
	ArrayBuildState *names = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	ArrayBuildState *values = initArrayResult(BYTEAOID, CurrentMemoryContext, false);

	for (size_t i = 0; i < net->ncells + net->nversions; i++)
	{
		rc_net_cell cell;
		char	   *name;

		if (i < net->ncells)
			cell = net->cells[i];
		else
		{
			const rc_net_version *version = &net->versions[i - net->ncells];

			cell = (rc_net_cell) {version->family, version->qualifier, version->value, version->timestamp};
		}
		if (!may_see_cell(visibility, cell.family, cell.qualifier))
			continue;
		name = psprintf("%s:%s", htable_show_bytes((const char *) cell.family.data, cell.family.len),
						TextDatumGetCString(DirectFunctionCall2(binary_encode, htable_bytes_datum(cell.qualifier),
																CStringGetTextDatum("escape"))));
		accumArrayResult(names, CStringGetTextDatum(name), false, TEXTOID, CurrentMemoryContext);
		accumArrayResult(values, cell.value.data != NULL ? htable_bytes_datum(cell.value) : 0, cell.value.data == NULL,
						 BYTEAOID, CurrentMemoryContext);
	}
	arrays[0] = makeArrayResult(names, CurrentMemoryContext);
	arrays[1] = makeArrayResult(values, CurrentMemoryContext);
}

/* Returns the SQL command that has made the row's change, or has only locked the row. */
static const char *
command_of_journal_row(const HtableJournalRow *row)
{
	if (*row->progress == RC_JOURNAL_LOCKED && !rc_netrow_has_writes(&row->recorded))
		return "SELECT";
	if (row->operation == ACL_DELETE)
		return "DELETE";
	if (row->operation == ACL_UPDATE)
		return "UPDATE";
	return "INSERT";
}

static void
emit_journal_row(const ReturnSetInfo *result, const VisibleColumns *visibility, const HtableJournalRow *row)
{
	const ForeignServer *server = GetForeignServerExtended(row->item.server, FSV_MISSING_OK);
	bool		is_range = htable_journal_item_is_key_range(&row->item);
	Datum		values[9] = {
		server != NULL ? CStringGetTextDatum(server->servername) : 0, htable_journal_table_datum(&row->item),
		htable_bytes_datum(row->item.key),
		CStringGetTextDatum(htable_journal_progress_name(row->outcome)), htable_bytes_datum(row->item.last_key),
		BoolGetDatum(*row->progress == RC_JOURNAL_WRITTEN),
		CStringGetTextDatum(command_of_journal_row(row))
	};
	bool		nulls[9] = {
		server == NULL, false, !visibility->shows_key, false, !visibility->shows_key || !is_range,
		*row->progress != RC_JOURNAL_WRITTEN && *row->progress != RC_JOURNAL_NOT_WRITTEN, is_range, is_range, is_range
	};

	make_visible_cell_arrays(visibility, &row->recorded, &values[7]);
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

void
htable_journal_show_rows(FunctionCallInfo fcinfo, List *rows, bool only_missing)
{
	MemoryContext row_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw journal row",
													  ALLOCSET_DEFAULT_SIZES);
	VisibleColumns	visibility = visible_columns_of_table(InvalidOid);

	foreach_ptr(const HtableJournalRow, row, rows)
	{
		MemoryContext caller;

		if (row->item.relation != visibility.relid)
			visibility = visible_columns_of_table(row->item.relation);
		caller = MemoryContextSwitchTo(row_context);
		if (row->outcome != RC_JOURNAL_LOCKED && (!only_missing || row->outcome != RC_JOURNAL_WRITTEN))
			emit_journal_row((ReturnSetInfo *) fcinfo->resultinfo, &visibility, row);
		MemoryContextReset(MemoryContextSwitchTo(caller));
	}
}
