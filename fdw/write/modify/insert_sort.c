/*
 * insert_sort.c
 *		Keeps a load into shapes "versions" and "cells" linear, in whatever order its SQL rows come.
 *
 * A batch reads the uncommitted cells of its HBase rows, and the transaction's buffer then copies them.  That is
 * quadratic if the same HBase rows recur, as they do in a series in the order of time.  So a batch goes on to the end
 * of an HBase row, and once rows have recurred, the statement's other SQL rows are sorted by their row key.  Those of
 * one key keep their order.  They are written when the statement ends, or when a function uses the table.
 *
 * An SQL row is checked and encoded before it is sorted, so that a bad value keeps its line of COPY.
 */
#include "insert_common.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_language.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "utils/syscache.h"
#include "utils/tuplesort.h"

/*
 * Batches in a row that must read as many cells again as they have SQL rows, before the rest is sorted.  Two also do
 * so in the order of keys: the last that ends inside an HBase row, and the next.
 */
#define MIN_REREADING_BATCHES		3

struct HtableInsertSort
{
	Tuplesortstate *state;
	TupleTableSlot *input;		/* The relation's columns, followed by the sort key. */
	TupleTableSlot *output;
	uint64		nrows;
};

/* ---- when rows may be regrouped ---- */

static bool
plan_depends_on_function(const PlannedStmt *statement, Oid function)
{
	uint32		hash = GetSysCacheHashValue1(PROCOID, ObjectIdGetDatum(function));

	foreach_ptr(PlanInvalItem, dependency, statement->invalItems)
	{
		if (dependency->cacheId == PROCOID && dependency->hashValue == hash)
			return true;
	}
	return false;
}

/* A plan lists all of its user-defined functions, but only by their hashes. */
static bool
plan_calls_volatile_routine(const PlannedStmt *statement)
{
	Relation	catalog;
	SysScanDesc scan;
	HeapTuple	tuple;
	bool		found = false;

	if (statement == NULL || statement->invalItems == NIL)
		return false;
	catalog = table_open(ProcedureRelationId, AccessShareLock);
	scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	while (!found && (tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_proc function = (Form_pg_proc) GETSTRUCT(tuple);

		if (function->provolatile == PROVOLATILE_VOLATILE && function->prolang != ClanguageId)
			found = plan_depends_on_function(statement, function->oid);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

static bool
has_volatile_check(Relation rel)
{
	const TupleConstr *constraints = RelationGetDescr(rel)->constr;

	if (constraints == NULL)
		return false;
	for (int i = 0; i < constraints->num_check; i++)
	{
		if (contain_volatile_functions(stringToNode(constraints->check[i].ccbin)))
			return true;
	}
	return false;
}

/*
 * A function can use the table from a subtransaction only while no row is gathered (insert_watch.c).  A plain INSERT
 * has that moment after each batch, and would lose it.  Upserts and DO NOTHING do not promise it to their plan.
 */
static const char *
regrouping_obstacle(const HtableModify *modify)
{
	bool		is_plain = !htable_insert_is_one_change(modify) && !modify->insert->does_nothing;

	if (modify->insert->counter != NULL)
		return "The statement increments counters.";
	if (has_volatile_check(modify->relinfo->ri_RelationDesc))
		return "A volatile CHECK constraint may read the rows.";
	if (is_plain && plan_calls_volatile_routine(modify->estate->es_plannedstmt))
		return "A volatile function may read the rows.";
	return NULL;
}

/*
 * Cells are locked in input order, or two loads of the same cells could deadlock.  So their order may change only after
 * the transaction has taken its last lock.  From then on it waits for others, but holds nothing new that they could
 * wait for.
 */
bool
htable_may_regroup_rows(HtableModify *modify)
{
	HtableInsert *insert = modify->insert;
	const char *obstacle;

	if (insert->regrouping != HTABLE_REGROUPING_UNDECIDED)
		return insert->regrouping == HTABLE_REGROUPING_ALLOWED;
	if (modify->mode != HTABLE_WRITE_TRANSACTION || modify->mapping->options->shape == HTABLE_SHAPE_ROW)
		return false;
	if (insert->waits_for_each_row || htable_insert_locks_more_cells(modify))
		return false;
	obstacle = regrouping_obstacle(modify);
	if (obstacle == NULL)
	{
		insert->regrouping = HTABLE_REGROUPING_ALLOWED;
		return true;
	}
	ereport(DEBUG1,
			(errmsg_internal("htable_fdw: INSERT keeps the order of its rows"),
			 errdetail_internal("%s", obstacle)));
	insert->regrouping = HTABLE_REGROUPING_REFUSED;
	return false;
}

/* ---- the sort ---- */

static HtableInsertSort *
begin_sort(const HtableModify *modify)
{
	MemoryContext caller = MemoryContextSwitchTo(modify->estate->es_query_cxt);
	HtableInsertSort *sort = palloc0_object(HtableInsertSort);
	TupleDesc	columns = RelationGetDescr(modify->relinfo->ri_RelationDesc);
	AttrNumber	sort_key = columns->natts + 1;
	TupleDesc	desc = CreateTemplateTupleDesc(sort_key);
	Oid			less = ByteaLessOperator;
	Oid			collation = InvalidOid;
	bool		nulls_first = false;

	for (AttrNumber attnum = 1; attnum < sort_key; attnum++)
		TupleDescCopyEntry(desc, attnum, columns, attnum);
	TupleDescInitEntry(desc, sort_key, NULL, BYTEAOID, -1, 0);
	compat_finish_tuple_desc(desc);
	sort->input = MakeSingleTupleTableSlot(desc, &TTSOpsVirtual);
	sort->output = MakeSingleTupleTableSlot(desc, &TTSOpsMinimalTuple);
	sort->state = tuplesort_begin_heap(desc, 1, &sort_key, &less, &collation, &nulls_first, work_mem, NULL,
									   TUPLESORT_NONE);
	MemoryContextSwitchTo(caller);
	return sort;
}

/* A hash would be shorter, but spilled changes are found much faster in key order. */
static Datum
make_sort_key(rc_bytes key, uint64 row_number)
{
	StringInfoData bytes;

	pq_begintypsend(&bytes);
	pq_sendbytes(&bytes, (const char *) key.data, (int) key.len);
	pq_sendint64(&bytes, row_number);
	return PointerGetDatum(pq_endtypsend(&bytes));
}

static void
put_row(HtableInsertSort *sort, TupleTableSlot *slot, rc_bytes key)
{
	TupleTableSlot *input = ExecClearTuple(sort->input);
	int			natts = slot->tts_tupleDescriptor->natts;

	slot_getallattrs(slot);
	memcpy(input->tts_values, slot->tts_values, natts * sizeof(Datum));
	memcpy(input->tts_isnull, slot->tts_isnull, natts * sizeof(bool));
	input->tts_values[natts] = make_sort_key(key, sort->nrows++);
	input->tts_isnull[natts] = false;
	tuplesort_puttupleslot(sort->state, ExecStoreVirtualTuple(input));
}

/* The sort begins with a batch, so that no earlier row is left to be written after it. */
static bool
should_begin_sort(HtableModify *modify)
{
	HtableInsert *insert = modify->insert;

	if (insert->rows.nrows != 1)
		return false;
	if (insert->reread_cells >= htable_modify_batch_size(modify) && htable_may_regroup_rows(modify))
		insert->rereading_batches++;
	else
		insert->rereading_batches = 0;
	return insert->rereading_batches >= MIN_REREADING_BATCHES;
}

bool
htable_divert_row_to_sort(HtableModify *modify, TupleTableSlot *slot)
{
	HtableInsert *insert = modify->insert;
	MemoryContext caller;

	if (insert->writes_sorted_rows)
		return false;
	if (insert->sort == NULL && should_begin_sort(modify))
		insert->sort = begin_sort(modify);
	if (insert->sort == NULL)
		return false;
	Assert(insert->rows.nrows == 1);
	caller = MemoryContextSwitchTo(modify->temp);
	htable_rows_fix(&insert->rows);
	htable_expiry_check(modify, &insert->rows);
	put_row(insert->sort, slot, insert->rows.rows[0].key);
	MemoryContextSwitchTo(caller);
	return true;
}

void
htable_write_sorted_rows(HtableModify *modify, void (*add) (HtableModify *modify, TupleTableSlot *slot),
						 void (*finish_batch) (HtableModify *modify))
{
	HtableInsert *insert = modify->insert;
	HtableInsertSort *sort = insert->sort;

	insert->writes_sorted_rows = true;
	tuplesort_performsort(sort->state);
	while (tuplesort_gettupleslot(sort->state, true, false, sort->output, NULL))
	{
		CHECK_FOR_INTERRUPTS();
		add(modify, sort->output);
	}
	tuplesort_end(sort->state);
	finish_batch(modify);
	insert->sort = NULL;
	insert->writes_sorted_rows = false;
}

/* ---- DO NOTHING ---- */

/*
 * The executor's own batches can be neither extended nor sorted.  Rows need not wait in them if only the statement's
 * count depends on their outcome.  Nor may anything else have made the statement go row by row.
 */
bool
htable_may_count_skipped_rows_later(const HtableModify *modify, const ModifyTable *plan, List *returning)
{
	const HtableTableOptions *options = modify->mapping->options;
	bool		buffers_parts = modify->mode == HTABLE_WRITE_TRANSACTION && options->shape != HTABLE_SHAPE_ROW;
	bool		shows_rows = returning != NIL || modify->relinfo->ri_TrigDesc != NULL || modify->indexes != NULL;

	if (!modify->insert->does_nothing || !buffers_parts || shows_rows)
		return false;
	return plan->canSetTag && plan->withCheckOptionLists == NIL && options->batch_size != 1;
}

void
htable_uncount_skipped_rows(const HtableModify *modify)
{
	const HtableInsert *insert = modify->insert;

	for (int i = 0; i < insert->rows.nrows; i++)
	{
		if (insert->is_skipped[i])
			modify->estate->es_processed--;
	}
}
