/*
 * returning_batches.c
 *		Runs INSERT ... ON CONFLICT ... RETURNING in batches, which PostgreSQL makes only without RETURNING.
 *
 * The subplan is wrapped.  The wrapper takes a batch of its rows, and writes them as the executor's batch would be.
 * Then it passes the same rows on one by one, and the INSERT's callback only returns what has become of each.
 *
 * A batch has consecutive rows of one relation, so that partitions are written and locked in the statement's order.
 */
#include "insert_common.h"

#include "access/sysattr.h"
#include "access/tupconvert.h"
#include "catalog/pg_type.h"
#include "executor/execPartition.h"
#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "rewrite/rewriteHandler.h"
#include "utils/memutils.h"
#include "utils/regproc.h"

/* Rows of the first batch of DO UPDATE, which shows how large the stored rows are. */
#define FIRST_BATCH_ROWS	50

/* State of a relation whose rows may go in batches. */
struct HtableReturning
{
	TupleDesc	desc;			/* A copy without a reference count, so that its slots need not be dropped. */
	TupleConversionMap *from_parent;	/* NULL if the subplan's rows have the relation's columns. */
	int			lock_modes;
	int			max_rows;		/* Of the next batch. */
	HtableInsertSlots insert_slots;
};

typedef struct BatchRow
{
	MinimalTuple of_subplan;
	TupleTableSlot *slot;		/* The proposed row; later the written one, or NULL if it was skipped. */
} BatchRow;

/* State of one ModifyTable. */
typedef struct Source
{
	ModifyTableState *state;
	ExecProcNodeMtd next_row;	/* The subplan's own function. */
	TupleTableSlot *peeked;		/* The subplan's current row, if nobody has taken it yet. */
	bool		has_ended;
	TupleTableSlot *passed;		/* Holds the row of the batch that the executor is handling. */

	/* The current batch: */
	MemoryContext context;
	List	   *rows;			/* BatchRow * */
	int			npassed;
	HtableInsert *written_by;	/* NULL if the rows are left to the executor after all. */
} Source;

/* Registry of each wrapped subplan's Source. */
static dlist_head sources = DLIST_STATIC_INIT(sources);

/* Registry of the ModifyTableStates whose callers may stop them after some returned rows, as SPI can. */
static dlist_head limited_runs = DLIST_STATIC_INIT(limited_runs);

/* ---- the allow-list ---- */

/* Searches the expressions that the relation adds to those of the statement. */
static Oid
observer_in_relation(Relation rel)
{
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	List	   *expressions = NIL;

	if (constr != NULL)
	{
		for (int i = 0; i < constr->num_check; i++)
			expressions = lappend(expressions, stringToNode(constr->check[i].ccbin));
	}
	if (rel->trigdesc != NULL)
	{
		for (int i = 0; i < rel->trigdesc->numtriggers; i++)
		{
			if (rel->trigdesc->triggers[i].tgqual != NULL)
				expressions = lappend(expressions, stringToNode(rel->trigdesc->triggers[i].tgqual));
		}
	}
	return htable_observer_in_expression((Node *) expressions);
}

/* Returns the columns that DO UPDATE sets to their own value in EXCLUDED. */
static Bitmapset *
columns_copied_from_excluded(const HtableModify *modify, const ModifyTable *plan)
{
	Oid			top = exec_rt_fetch(linitial_int(plan->resultRelations), modify->estate)->relid;
	Bitmapset  *offsets = NULL;

	for (int i = 0; i < list_length(plan->onConflictCols); i++)
	{
		int			attnum = list_nth_int(plan->onConflictCols, i);

		if (htable_assignment_copies_excluded(plan, i))
			offsets = bms_add_member(offsets, attnum - FirstLowInvalidHeapAttributeNumber);
	}
	return htable_target_translate(offsets, top, modify->mapping->relid, modify->mapping->natts, NULL);
}

/* The allow-list of codecs that store any value of their type. */
static bool
takes_any_value(const HtableCodec *codec)
{
	if (codec->declares_null || codec->format != NULL)
		return false;
	if (codec->encoding == HTABLE_ENCODING_TEXT)
		return (codec->typid == TEXTOID || codec->typid == VARCHAROID) && !codec->may_lack_characters;
	if (codec->encoding == HTABLE_ENCODING_BINARY)
		return codec->typid == INT8OID && codec->width == sizeof(int64) && !codec->is_unsigned;
	return codec->encoding == HTABLE_ENCODING_POSTGRES;
}

/* Reserving a value encodes it, which must not fail for a row that is then skipped.  Keys are encoded anyway. */
static bool
may_encode_proposed_values(const HtableIndex *index)
{
	foreach_ptr(HtableColumn, column, index->columns)
	{
		if (column->kind != HTABLE_COLUMN_KEY && !takes_any_value(column->codec))
			return false;
	}
	return true;
}

/* Do the proposed rows show which values the batch adds to an index?  DO UPDATE must keep its inputs, or copy all. */
static bool
values_are_foreseeable(const HtableModify *modify, const ModifyTable *plan, const HtableIndex *index)
{
	Relation	rel = modify->relinfo->ri_RelationDesc;
	const Bitmapset *assigned = htable_conflict_set_columns(modify, plan);
	Bitmapset  *inputs = NULL;

	foreach_ptr(HtableColumn, column, index->columns)
	{
		if (TupleDescAttr(RelationGetDescr(rel), column->attnum - 1)->attgenerated != '\0')
			inputs = htable_add_columns_read_by_expr(modify, build_column_default(rel, column->attnum), inputs);
		else if (column->kind != HTABLE_COLUMN_KEY || bms_is_member(column->attnum, assigned))
			inputs = bms_add_member(inputs, column->attnum);
	}
	return !bms_overlap(inputs, assigned) || bms_is_subset(inputs, columns_copied_from_excluded(modify, plan));
}

/* A row that waited for an unforeseen value would hold the later rows of its batch, and could deadlock. */
static const char *
obstacle_in_unique_indexes(const HtableModify *modify, const ModifyTable *plan)
{
	for (int i = 0; i < list_length(modify->mapping->own_indexes); i++)
	{
		const HtableIndexDefinition *definition = list_nth(modify->mapping->own_indexes, i);
		const HtableIndex *index;
		const char *ignored;

		if (!definition->is_unique)
			continue;
		/* A plain EXPLAIN has not opened the indexes. */
		if (modify->indexes != NULL)
			index = modify->indexes->indexes[i].index;
		else
			index = htable_make_own_index(modify->mapping, definition, &ignored);
		if (index == NULL)
			continue;
		if (!may_encode_proposed_values(index))
			return psprintf("Unique index \"%s\" has a column whose encoding refuses some values.", definition->name);
		if (!values_are_foreseeable(modify, plan, index))
			return psprintf("The new values of unique index \"%s\" are not known in advance.", definition->name);
	}
	return NULL;
}

const char *
htable_returning_batch_obstacle(const HtableModify *modify, const ModifyTable *plan)
{
	const PlannedStmt *statement = modify->estate->es_plannedstmt;
	Oid			observer;

	if (!htable_enable_returning_batches)
		return "\"htable_fdw.enable_returning_batches\" is off.";
	if (modify->mode != HTABLE_WRITE_TRANSACTION || modify->mapping->options->shape != HTABLE_SHAPE_ROW)
		return "With RETURNING, batches need write mode \"transaction\" and shape \"row\".";
	if (IsA(outerPlan(plan), Result) && outerPlan(outerPlan(plan)) == NULL)
		return "The statement has only one row.";
	if (modify->insert->returns_timestamp)
		return "RETURNING shows the timestamp.";
	if (statement->hasModifyingCTE)
		return "The statement has a data-modifying WITH.";
	if (statement->commandType == CMD_MERGE)
		return "The RETURNING of a MERGE may show its source.";
	if (statement->rowMarks != NIL)
		return "The statement locks the rows that it reads.";
	if (!htable_find_planned_observer(plan, &observer))
		return "The statement was planned before htable_fdw was loaded.";
	if (!OidIsValid(observer))
		observer = observer_in_relation(modify->relinfo->ri_RelationDesc);
	if (OidIsValid(observer))
		return psprintf("Function %s may depend on the rows written so far.", format_procedure(observer));
	return obstacle_in_unique_indexes(modify, plan);
}

void
htable_note_limited_run(PlanState *top)
{
	if (IsA(top, ModifyTableState) && ((const ModifyTable *) top->plan)->onConflictAction != ONCONFLICT_NONE)
		htable_registry_add(top->state->es_query_cxt, &limited_runs, top, top);
}

/* ---- gathering ---- */

/* Returns the subplan's next row without taking it, or NULL at the end. */
static TupleTableSlot *
peek_row(Source *source)
{
	if (source->peeked == NULL && !source->has_ended)
	{
		TupleTableSlot *slot = source->next_row(outerPlanState(source->state));

		source->has_ended = TupIsNull(slot);
		if (!source->has_ended)
			source->peeked = slot;
	}
	return source->peeked;
}

static TupleTableSlot *
take_row(Source *source)
{
	TupleTableSlot *slot = peek_row(source);

	source->peeked = NULL;
	return slot;
}

/* Returns the relation of the subplan's next row.  NULL if that takes no batches, or if there is no row. */
static HtableModify *
peek_relation(Source *source)
{
	ModifyTableState *state = source->state;
	ResultRelInfo *relinfo = state->rootResultRelInfo;
	HtableModify *modify;

	if (peek_row(source) == NULL)
		return NULL;
	if (state->mt_partition_tuple_routing != NULL)
		relinfo = ExecFindPartition(state, relinfo, state->mt_partition_tuple_routing, source->peeked, state->ps.state);
	if (relinfo->ri_FdwRoutine == NULL || !htable_is_ours(relinfo->ri_FdwRoutine))
		return NULL;
	modify = relinfo->ri_FdwState;
	if (modify->insert->returning == NULL || modify->insert->is_watched)
		return NULL;
	return modify;
}

/* Adds a row to the batch, as ExecInsert would pass it to the relation. */
static void
gather_row(Source *source, const HtableModify *modify, TupleTableSlot *slot)
{
	const HtableReturning *returning = modify->insert->returning;
	const TupleConstr *constr = RelationGetDescr(modify->relinfo->ri_RelationDesc)->constr;
	MemoryContext caller = MemoryContextSwitchTo(source->context);
	BatchRow   *row = palloc_object(BatchRow);

	row->of_subplan = ExecCopySlotMinimalTuple(slot);
	row->slot = MakeSingleTupleTableSlot(returning->desc, &TTSOpsHeapTuple);
	source->rows = lappend(source->rows, row);
	MemoryContextSwitchTo(caller);
	if (returning->from_parent != NULL)
		ExecMaterializeSlot(execute_attr_map_slot(returning->from_parent->attrMap, slot, row->slot));
	else
		ExecCopySlot(row->slot, slot);
	row->slot->tts_tableOid = modify->mapping->relid;
	if (constr != NULL && constr->has_generated_stored)
		ExecComputeStoredGenerated(modify->relinfo, modify->estate, row->slot, CMD_INSERT);
	ResetPerTupleExprContext(modify->estate);
}

static void
gather_batch(Source *source, HtableModify *modify)
{
	Size		bytes = 0;
	bool		is_full;

	/* A function that is wrongly declared IMMUTABLE gets an error rather than miss these rows. */
	modify->insert->holds_checked_rows = true;
	do
	{
		TupleTableSlot *slot = take_row(source);

		bytes += htable_variable_bytes_of_row(slot);
		gather_row(source, modify, slot);
		is_full = list_length(source->rows) >= modify->insert->returning->max_rows || bytes > HTABLE_MAX_BATCH_BYTES;
	} while (!is_full && peek_relation(source) == modify);
	modify->insert->holds_checked_rows = false;
}

/* ---- writing ---- */

/*
 * Returns false if other transactions never leave all rows free together.  The batch would then lock them in key order,
 * and could deadlock where single rows do not.
 */
static bool
reserve_rows(const Source *source, const HtableModify *modify)
{
	HtableRowId *ids = palloc_array(HtableRowId, list_length(source->rows));
	int			n = 0;

	foreach_ptr(BatchRow, row, source->rows)
		ids[n++] = htable_route_lock_id(modify, htable_encode_slot_key(modify->mapping, row->slot));
	return htable_route_reserve_together(modify, ids, n, modify->insert->returning->lock_modes);
}

/* Returns false if a row would have to wait for a unique value, while the batch holds the rows after it. */
static bool
reserve_unique_values(const Source *source, const HtableModify *modify)
{
	if (modify->indexes == NULL || !modify->indexes->has_unique)
		return true;
	foreach_ptr(BatchRow, row, source->rows)
	{
		if (!htable_unique_try_reserve_others(modify->indexes, source, row->slot))
			return false;
	}
	return true;
}

/* Arbiters lock rows in the statement's order, and may wait for one.  No value may stay reserved meanwhile. */
static bool
reserve_batch(const Source *source, const HtableModify *modify)
{
	MemoryContext caller = MemoryContextSwitchTo(source->context);
	bool		has_arbiter = modify->insert->arbiter != NULL;
	bool		is_free = (has_arbiter || reserve_rows(source, modify)) && reserve_unique_values(source, modify);

	if (!is_free)
		htable_rowlock_end_reservation(modify->insert);
	if (!is_free || has_arbiter)
		htable_rowlock_end_reservation(source);
	MemoryContextSwitchTo(caller);
	return is_free;
}

/* Sizes the next batch by the bytes that this one has received. */
static void
adapt_batch_size(HtableModify *modify, int nrows, uint64 received)
{
	uint64		fitting = HTABLE_MAX_BATCH_BYTES / Max(received / nrows, 1);

	modify->insert->returning->max_rows = (int) Min(Max(fitting, 2), (uint64) modify->insert->batch_size);
}

static void
write_batch(Source *source, HtableModify *modify)
{
	TupleTableSlot **slots = MemoryContextAlloc(source->context, sizeof(TupleTableSlot *) * list_length(source->rows));
	uint64		received_before = modify->apply->lookups.bytes;
	int			n = 0;
	int			nwritten;
	int			next = 0;

	foreach_ptr(BatchRow, row, source->rows)
		slots[n++] = row->slot;
	nwritten = modify->insert->returning->insert_slots(modify, slots, n);
	htable_rowlock_end_reservation(source);
	adapt_batch_size(modify, n, modify->apply->lookups.bytes - received_before);
	foreach_ptr(BatchRow, row, source->rows)
	{
		if (next < nwritten && row->slot == slots[next])
			next++;
		else
			row->slot = NULL;
	}
	source->written_by = modify->insert;
}

/* Leaves the batch empty if the next row cannot be part of one. */
static void
begin_batch(Source *source)
{
	HtableModify *modify;

	MemoryContextReset(source->context);
	source->rows = NIL;
	source->npassed = 0;
	source->written_by = NULL;
	if (htable_registry_find(&limited_runs, source->state) != NULL || (modify = peek_relation(source)) == NULL)
		return;
	gather_batch(source, modify);
	if (list_length(source->rows) > 1 && reserve_batch(source, modify))
		write_batch(source, modify);
}

static TupleTableSlot *
pass_next_row(PlanState *subplan)
{
	Source	   *source = htable_registry_find(&sources, subplan);
	const BatchRow *row;

	if (source->npassed == list_length(source->rows))
		begin_batch(source);
	if (source->rows == NIL)
		return take_row(source);
	row = list_nth(source->rows, source->npassed++);
	if (source->written_by != NULL)
	{
		source->written_by->row_is_written = true;
		source->written_by->written_row = row->slot;
	}
	return ExecStoreMinimalTuple(row->of_subplan, source->passed, false);
}

/* ---- begin ---- */

static void
wrap_subplan(ModifyTableState *state)
{
	PlanState  *subplan = outerPlanState(state);
	Source	   *source = palloc0_object(Source);

	source->state = state;
	source->next_row = subplan->ExecProcNodeReal;
	source->passed = ExecInitExtraTupleSlot(state->ps.state, ExecGetResultType(subplan), &TTSOpsMinimalTuple);
	source->context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw rows to return", ALLOCSET_DEFAULT_SIZES);
	htable_registry_add(CurrentMemoryContext, &sources, subplan, source);
	ExecSetExecProcNode(subplan, pass_next_row);
}

void
htable_returning_batches_begin(HtableModify *modify, ModifyTableState *state, HtableInsertSlots insert_slots)
{
	const ResultRelInfo *parent = modify->relinfo->ri_RootResultRelInfo;
	TupleDesc	desc = RelationGetDescr(modify->relinfo->ri_RelationDesc);
	HtableReturning *returning = palloc0_object(HtableReturning);

	returning->desc = CreateTupleDescCopy(desc);
	if (parent != NULL)
		returning->from_parent = convert_tuples_by_name(RelationGetDescr(parent->ri_RelationDesc), desc);
	returning->lock_modes = htable_conflict_lock_modes(modify, (const ModifyTable *) state->ps.plan);
	returning->insert_slots = insert_slots;
	returning->max_rows = modify->insert->batch_size;
	if (modify->insert->conflict != NULL)
		returning->max_rows = Min(returning->max_rows, FIRST_BATCH_ROWS);
	modify->insert->returning = returning;
	if (htable_registry_find(&sources, outerPlanState(state)) == NULL)
		wrap_subplan(state);
}
