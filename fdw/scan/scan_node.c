/*
 * scan_node.c
 *		Begin / iterate / rescan / end of a foreign scan.
 *
 * Begin resolves the declaration and takes a connection; the first iterate
 * after begin or rescan opens a scanner (scan_open.c).
 * The scanner and the connection are given back by
 * EndForeignScan, or, when the query dies, by the reset of its memory context:
 * that never waits and never raises.
 */
#include "lookup.h"
#include "spool.h"
#include "target.h"

#include <unistd.h>

#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "storage/fd.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

/* ---- owners ---- */

/* Of a scan that does not run any longer.  Raises nothing. */
static void
leave_append(HtableScan *scan)
{
	if (scan->async_place != NULL)
		*scan->async_place = NULL;
	scan->async_place = NULL;
	if (scan->async_fd < 0)
		return;
	close(scan->async_fd);
	ReleaseExternalFD();
	scan->async_fd = -1;
}

static void
end_fetch(HtableScan *scan, bool cancelled)
{
	htable_open_scans_remove(scan);
	leave_append(scan);
	htable_fetch_close(&scan->fetch, cancelled);
	scan->row = NULL;
}

/* The rows of a (re)scan were enough. */
static void
finish_fetch(HtableScan *scan)
{
	htable_mobwatch_end(scan);
	end_fetch(scan, false);
}

/* Reset of the query's memory: after EndForeignScan there is nothing left to do. */
static void
release_scan(void *arg)
{
	HtableScan *scan = arg;

	if (scan->fetch.connection == NULL)
		return;
	end_fetch(scan, true);
	htable_session_release(scan->fetch.connection);
	scan->fetch.connection = NULL;
}

/* ---- begin ---- */

static int
compare_wanted(const void *a, const void *b)
{
	const HtableColumn *x = ((const HtableWanted *) a)->column;
	const HtableColumn *y = ((const HtableWanted *) b)->column;
	int			cmp = htable_bytes_compare(x->family, y->family);

	if (cmp == 0)
		cmp = htable_bytes_compare(x->qualifier, y->qualifier);
	return cmp;
}

/*
 * No condition holds for a part that does not decode, so these must be looked
 * at; and a bad key is left out whether or not the query looks at it.
 */
Bitmapset *
htable_scan_checked_parts(const HtableMapping *mapping, List *key_conds)
{
	if (mapping->options->on_bad_key == HTABLE_ON_BAD_SKIP)
		return bms_add_range(NULL, 0, mapping->nkeys - 1);
	return htable_pushdown_parts(key_conds);
}

/* The parts of the key to decode. */
static void
choose_parts(HtableScan *scan)
{
	Bitmapset  *checked = htable_scan_checked_parts(scan->mapping, scan->private == NIL ? NIL :
													(List *) htable_scan_private(scan, HTABLE_PRIVATE_KEY_CONDS));

	for (int i = 0; i < scan->mapping->nkeys; i++)
	{
		scan->want_part[i] = scan->want_part[i] || bms_is_member(i, checked);
		scan->want_key = scan->want_key || scan->want_part[i];
	}
}

static void
want_cell(HtableScan *scan, HtableColumn *column, int index)
{
	HtableWanted *wanted = &scan->wanted[scan->nwanted++];
	size_t		family = column->family.len;
	size_t		qualifier = column->qualifier.len;
	uint8_t    *name = palloc(Max(family + qualifier, 1));

	if (family > 0)
		memcpy(name, column->family.data, family);
	if (qualifier > 0)
		memcpy(name + family, column->qualifier.data, qualifier);
	wanted->column = column;
	wanted->index = index;
	wanted->name = (rc_bytes) {name, family + qualifier};
	wanted->family_len = family;
}

/*
 * The cells to decode.  Shape versions looks for every declared cell, since a
 * timestamp counts whichever of them has it; those the query does not want are
 * found but not decoded (index -1).
 */
void
htable_scan_choose_columns(HtableScan *scan, List *attnos)
{
	HtableMapping *mapping = scan->mapping;

	scan->wanted = palloc(sizeof(HtableWanted) * Max(mapping->natts, 1));
	scan->maps = palloc(sizeof(HtableWanted) * Max(mapping->natts, 1));
	scan->want_part = palloc0(sizeof(bool) * Max(mapping->nkeys, 1));
	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];
		bool		wanted = list_member_int(attnos, i + 1);

		if (column == NULL)
			continue;
		if (wanted)
			scan->attnos = bms_add_member(scan->attnos, i + 1);
		if (column->kind == HTABLE_COLUMN_KEY)
			scan->want_part[column->part] = wanted;
		else if (column->kind == HTABLE_COLUMN_TIMESTAMP)
			scan->want_timestamp = scan->want_timestamp || wanted;
		else if (column->kind == HTABLE_COLUMN_AS_OF)
			scan->want_as_of = scan->want_as_of || wanted;
		else if (column->kind == HTABLE_COLUMN_TTL)
			continue;
		else if (column->kind == HTABLE_COLUMN_MAP)
		{
			if (wanted)
				scan->maps[scan->nmaps++] = (HtableWanted) {.column = column, .index = i};
		}
		else if (wanted || mapping->options->shape == HTABLE_SHAPE_VERSIONS)
			want_cell(scan, column, wanted ? i : -1);
	}
	if (mapping->options->shape != HTABLE_SHAPE_CELLS)
		qsort(scan->wanted, scan->nwanted, sizeof(HtableWanted), compare_wanted);

	choose_parts(scan);
	scan->unreadable = htable_unreadable_columns(mapping);
	scan->withholds_key = scan->unreadable != NULL && !htable_may_read_key(mapping);
}

void
htableBeginForeignScan(ForeignScanState *node, int eflags)
{
	ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
	EState	   *estate = node->ss.ps.state;
	HtableScan *scan = palloc0(sizeof(HtableScan));
	List	   *attnos;
	ListCell   *lc;
	int			i = 0;

	node->fdw_state = scan;
	scan->nranges = -1;
	scan->async_fd = -1;
	scan->estate = estate;
	scan->private = plan->fdw_private;
	scan->mapping = htable_mapping_make(RelationGetRelid(node->ss.ss_currentRelation));
	scan->exprs = ExecInitExprList(plan->fdw_exprs, (PlanState *) node);
	scan->expr_types = palloc(sizeof(Oid) * Max(list_length(plan->fdw_exprs), 1));
	foreach(lc, plan->fdw_exprs)
		scan->expr_types[i++] = exprType(lfirst(lc));
	attnos = (List *) htable_scan_private(scan, HTABLE_PRIVATE_ATTNOS);
	if ((eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
		scan->overlay = htable_overlay_make(node, scan->mapping);
	if (unlikely(scan->overlay != NULL))
		attnos = htable_overlay_columns(scan->overlay, attnos);
	else
		htable_map_use(scan->mapping, (List *) htable_scan_private(scan, HTABLE_PRIVATE_MAP_KEYS));
	htable_map_restore(scan->mapping,
						  (List *) htable_scan_private(scan, HTABLE_PRIVATE_MAP_MEMBERS));
	htable_scan_choose_columns(scan, attnos);
	if (eflags & EXEC_FLAG_EXPLAIN_ONLY)
		return;
	if (htable_scan_private(scan, HTABLE_PRIVATE_LOOKUP) != NULL)
		scan->lookup = htable_lookup_make(node, (List *) htable_scan_private(scan, HTABLE_PRIVATE_LOOKUP));

	htable_rely_begin(node, scan);
	scan->copy_mark = htable_recheck_take_mark(node);
	if (htable_scan_private(scan, HTABLE_PRIVATE_TARGET) != NULL)
	{
		scan->target = htable_target_make(scan->mapping,
										  (List *) htable_scan_private(scan, HTABLE_PRIVATE_TARGET));
		scan->store = htable_rowstore_find(estate->es_query_cxt, plan->scan.scanrelid, true);
	}
	if (htable_scan_private(scan, HTABLE_PRIVATE_PREFILTER) != NULL)
		scan->sieve = htable_sieve_make(node, (List *) htable_scan_private(scan, HTABLE_PRIVATE_PREFILTER));
	scan->range_context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw key ranges",
												ALLOCSET_DEFAULT_SIZES);
	{
		MemoryContextCallback *callback = palloc0(sizeof(MemoryContextCallback));

		scan->fetch.table_name = scan->mapping->table_name;
		scan->fetch.connection = htable_session_acquire_for(scan->mapping, compat_scan_user(node));
		scan->userid = compat_scan_user(node);
		callback->func = release_scan;
		callback->arg = scan;
		MemoryContextRegisterResetCallback(estate->es_query_cxt, callback);
	}
}

/* ---- rows ---- */

/* Warns of what on_bad_value and on_bad_key let pass, and starts to count anew. */
void
htable_scan_report_bad(HtableScan *scan)
{
	if (scan->bad_values > 0)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg_plural("%lld cell of foreign table \"%s\" did not decode and was read as NULL",
							   "%lld cells of foreign table \"%s\" did not decode and were read as NULL",
							   scan->bad_values, (long long) scan->bad_values,
							   scan->mapping->relname)));
	if (scan->bad_keys > 0)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg_plural("%lld row of foreign table \"%s\" was left out because its key did not decode",
							   "%lld rows of foreign table \"%s\" were left out because their keys did not decode",
							   scan->bad_keys, (long long) scan->bad_keys,
							   scan->mapping->relname)));
	scan->bad_values = 0;
	scan->bad_keys = 0;
}

/* CONTEXT of errors raised while a row is decoded. */
void
htable_scan_decode_context(void *arg)
{
	HtableScan *scan = arg;
	StringInfoData key;
	rc_bytes	bytes;

	if (!scan->in_row)
		return;
	bytes = !scan->withholds_key ? scan->row->key :
		(rc_bytes) {(const uint8_t *) HTABLE_KEY_WITHHELD, strlen(HTABLE_KEY_WITHHELD)};
	initStringInfo(&key);
	for (size_t i = 0; i < Min(bytes.len, 100); i++)
	{
		if (bytes.data[i] >= 0x20 && bytes.data[i] < 0x7F && bytes.data[i] != '\\')
			appendStringInfoChar(&key, (char) bytes.data[i]);
		else
			appendStringInfo(&key, "\\x%02X", bytes.data[i]);
	}
	if (bytes.len > 100)
		appendStringInfoString(&key, "...");
	if (scan->decoding != NULL)
		errcontext("column \"%s\" of foreign table \"%s\", row key \"%s\"",
				   scan->decoding->name, scan->mapping->relname, key.data);
	else
		errcontext("foreign table \"%s\", row key \"%s\"", scan->mapping->relname, key.data);
}

/* Raises the current error again without its text, if that may quote a value that the role must not see. */
static void
withhold_value(const HtableScan *scan)
{
	const HtableColumn *column = scan->decoding;
	ErrorData  *error;
	int			category;

	if (!scan->in_row ||
		(column == NULL || column->kind == HTABLE_COLUMN_KEY ? !scan->withholds_key :
		 !bms_is_member(column->attnum, scan->unreadable)))
		return;
	error = CopyErrorData();
	category = ERRCODE_TO_CATEGORY(error->sqlerrcode);
	if (category == ERRCODE_OPERATOR_INTERVENTION || category == ERRCODE_INSUFFICIENT_RESOURCES)
		return;
	FlushErrorState();
	ereport(ERROR,
			(errcode(error->sqlerrcode),
			 errmsg("a value in foreign table \"%s\" does not decode", scan->mapping->relname),
			 errhint("A role that may select the column gets the value and the reason.")));
}

static pg_noinline bool
decode_unreadable(HtableScan *scan, bool (*decode) (HtableScan *, TupleTableSlot *), TupleTableSlot *slot)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool found = false;

	PG_TRY();
	{
		found = decode(scan, slot);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		withhold_value(scan);
		PG_RE_THROW();
	}
	PG_END_TRY();
	return found;
}

bool
htable_scan_decode(HtableScan *scan, bool (*decode) (HtableScan *, TupleTableSlot *), TupleTableSlot *slot)
{
	ErrorContextCallback callback = {error_context_stack, htable_scan_decode_context, scan};
	bool		found;

	error_context_stack = &callback;
	found = likely(scan->unreadable == NULL) ? decode(scan, slot) : decode_unreadable(scan, decode, slot);
	error_context_stack = callback.previous;
	return found;
}

/* With option row_ttl, what is left of a row that came; else the row itself. */
const rc_row *
htable_row_live(HtableScan *scan, const rc_row *row)
{
	rc_row	   *live = &scan->live;

	if (likely(scan->mapping->row_ttl == 0) || row == NULL)
		return row;
	if (row->ncells > scan->max_live_cells)
	{
		scan->max_live_cells = row->ncells * 2;
		scan->live_cells = MemoryContextAllocHuge(GetMemoryChunkContext(scan),
												  sizeof(rc_cell) * scan->max_live_cells);
	}
	*live = *row;
	live->cells = scan->live_cells;
	live->ncells = 0;
	scan->live_since = htable_row_since(scan->mapping, row);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		const rc_cell *last = live->ncells > 0 ? &scan->live_cells[live->ncells - 1] : NULL;

		/* of overwritten versions only those of the marker have come */
		if ((int64) cell->timestamp >= scan->live_since &&
			(last == NULL || !rc_bytes_equal(cell->qualifier, last->qualifier) ||
			 !rc_bytes_equal(cell->family, last->family)))
			scan->live_cells[live->ncells++] = *cell;
	}
	return live;
}

/* The next slot of the current row, in a shape that makes several of one; false: none is left. */
static bool
next_of_row(HtableScan *scan, TupleTableSlot *slot)
{
	if (scan->mapping->options->shape == HTABLE_SHAPE_VERSIONS)
		return htable_shape_versions_store(scan, slot);
	return htable_shape_cells_store(scan, slot);
}

/* The next row in its shape; false at the end, and as long as the fetch awaits something. */
static bool
next_slot(HtableScan *scan, TupleTableSlot *slot)
{
	for (;;)
	{
		if (scan->mapping->options->shape != HTABLE_SHAPE_ROW)
		{
			scan->in_row = true;
			while (scan->row != NULL && next_of_row(scan, slot))
			{
				if (likely(scan->overlay == NULL) || htable_overlay_passes(scan, slot))
					return true;
			}
		}
		scan->in_row = false;
		scan->row = htable_row_live(scan, htable_scan_next_row(scan));
		if (scan->row == NULL)
			return false;
		if (scan->mapping->options->shape == HTABLE_SHAPE_VERSIONS)
			htable_shape_versions_load(scan);
		else if (scan->mapping->options->shape == HTABLE_SHAPE_CELLS)
			htable_shape_cells_load(scan);
		else
		{
			scan->in_row = true;
			if (htable_shape_row_store(scan, slot) &&
				(likely(scan->overlay == NULL) || htable_overlay_passes(scan, slot)))
				return true;
		}
	}
}

TupleTableSlot *
htable_scan_read(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;
	TupleTableSlot *slot = node->ss.ss_ScanTupleSlot;
	bool		found;

	ExecClearTuple(slot);
	if (unlikely(!scan->begun))
		htable_scan_open(node);
	if (!scan->fetch.open)
		return slot;

	if (unlikely(scan->spool != NULL) && scan->fetch.next_kept == NULL && scan->waits_since == 0)
		scan->waits_since = GetCurrentTimestamp();
	found = htable_scan_decode(scan, next_slot, slot);

	if (!found && scan->fetch.awaited != NULL)
		return slot;
	if (unlikely(scan->waits_since != 0))
	{
		htable_spool_spent(scan->spool, GetCurrentTimestamp() - scan->waits_since);
		scan->waits_since = 0;
	}
	if (!found)
	{
		scan->ended = true;
		finish_fetch(scan);
		if (scan->shared != NULL)
			htable_parallel_count_bad(scan);
		else
			htable_scan_report_bad(scan);
		return slot;
	}
	return ExecStoreVirtualTuple(slot);
}

TupleTableSlot *
htableIterateForeignScan(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;

	if (unlikely(scan->copy_mark != NULL))
		return htable_recheck_next(node, scan->copy_mark);
	return scan->lookup != NULL && htable_lookup_ready(node) ? htable_lookup_next(node) : htable_scan_read(node);
}

void
htable_scan_reset(HtableScan *scan)
{
	finish_fetch(scan);
	scan->begun = false;
	scan->ended = false;
	scan->waits_since = 0;
	scan->nversions = 0;
	scan->next_version = 0;
	if (scan->range_context != NULL)
		MemoryContextReset(scan->range_context);
	scan->ranges = NULL;
	scan->nranges = -1;
}

void
htableReScanForeignScan(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;

	htable_spool_rescan(node);
	if (scan->lookup != NULL)
		htable_lookup_rescan(scan->lookup);
	/* rows that were read for many stay */
	if (scan->lookup == NULL || scan->begun)
		htable_scan_reset(scan);
}

void
htableEndForeignScan(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;

	if (scan == NULL || scan->fetch.connection == NULL)
		return;
	finish_fetch(scan);
	htable_scan_report_bad(scan);
	if (node->ss.ps.instrument != NULL)
		htable_counters_end(node);
	if (scan->target != NULL)
		htable_row_marks_release(scan->estate);
	htable_spool_drop(scan->spool);
	htable_rowstore_end(scan->store);
	htable_session_release(scan->fetch.connection);
	scan->fetch.connection = NULL;
}
