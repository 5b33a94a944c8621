/*
 * direct.c
 *		Runs a direct UPDATE of one column in rows whose keys the statement specifies: lists
 *		the keys, has their rows changed, and reports the rows that existed.
 */
#include "direct.h"
#include "fdw/read/source/index.h"

#include "executor/executor.h"
#include "utils/memutils.h"

/* ---- begin and end ---- */

void
htableBeginDirectModify(ForeignScanState *node, int eflags)
{
	EState	   *estate = node->ss.ps.state;
	HtableScan *scan;
	HtableDirect *direct;
	const HtablePlannedDirect *planned;

	htableBeginForeignScan(node, eflags);
	scan = node->fdw_state;
	planned = scan->desc.plan.direct;
	if (planned->sign == 0)
		direct = htable_make_direct_overwrite();
	else
		direct = htable_increment_make();
	scan->direct = direct;
	htable_direct_begin(direct, htable_modify_begin(estate, node->resultRelInfo, CMD_UPDATE, false,
													(eflags & EXEC_FLAG_EXPLAIN_ONLY) != 0, NULL),
						htable_mapping_column(scan->desc.mapping, planned->attno));
	htable_indexes_check_write(scan->desc.mapping, direct->modify->userid, CMD_UPDATE,
							   bms_make_singleton(direct->column->attnum));
	direct->expr = list_nth(scan->desc.exprs, planned->value_expr);
	direct->econtext = node->ss.ps.ps_ExprContext;
	direct->slot = node->ss.ss_ScanTupleSlot;
	direct->sign = planned->sign;
	direct->sets_tag = planned->sets_tag;
	direct->context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw keys of rows to change",
											ALLOCSET_DEFAULT_SIZES);
}

void
htableEndDirectModify(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;

	if (scan == NULL || scan->direct == NULL || scan->direct->modify->apply == NULL)
		return;
	htable_route_end(scan->direct->modify);
	htableEndForeignScan(node);
}

/* ---- keys ---- */

/*
 * Collects the columns that the statement's predicates compare.  They are marked never_mob: MOB values, which HBase's
 * filters do not see, are compared locally instead.
 */
static void
find_predicate_columns(HtableScan *scan, HtableDirect *direct)
{
	foreach_ptr(List, cond, scan->desc.plan.cell_conds)
	{
		HtableColumn *column = htable_mapping_column(scan->desc.mapping, intVal(lsecond(cond)));

		column->never_mob = true;
		direct->tested = bms_add_member(direct->tested, column->attnum);
	}
}

static void
list_row_keys_to_update(ForeignScanState *node, HtableDirect *direct)
{
	HtableScan *scan = node->fdw_state;
	HtableRequest request = {0};
	HtableRangeSet *ranges;

	find_predicate_columns(scan, direct);
	htable_request_resolve(&scan->desc, &request);
	direct->test = request.test;
	ranges = htable_request_row_keys(&scan->desc, &request);
	if (!htable_ranges_are_points(ranges))
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("too many row keys for foreign table \"%s\"",
						direct->modify->mapping->relname),
				 errdetail("The keys cannot be listed: they are too many, or a NaN has too many forms."),
				 errhint("With \"htable_fdw.enable_increment\" and \"htable_fdw.enable_overwrite\" off, "
						 "a scan finds the rows.")));
	direct->nkeys = ranges->nranges;
	direct->keys = MemoryContextAllocExtended(CurrentMemoryContext,
											  sizeof(HtableDirectKey) * Max(ranges->nranges, 1),
											  MCXT_ALLOC_HUGE | MCXT_ALLOC_ZERO);
	for (int i = 0; i < ranges->nranges; i++)
		direct->keys[i].key = (rc_bytes) {ranges->ranges[i].lower.data, ranges->ranges[i].lower.len};
}

/* Sends the conditional Put or Increment for every key, without reading the rows, if the statement allows that. */
static void
send_mutations_without_reading(HtableDirect *direct)
{
	rc_action	action = {.nmutations = 1,.want_result = true};

	htable_route_check_first_row(direct->modify);
	if (!direct->way->blind_action(direct, &action))
		return;
	if (direct->sign != 0)
		htable_index_writes_forbid(direct->modify->apply->phoenix,
								   "The index was created while the statement was incrementing cells.");
	for (int i = 0; i < direct->nkeys; i++)
	{
		action.row = direct->keys[i].key;
		htable_sender_send(direct->modify->apply->sender, &direct->listener, i, &action);
	}
}

/* Updates the rows of all keys. Every key is locked provisionally meanwhile, but only the updated rows stay locked. */
static void
update_all_listed_rows(HtableDirect *direct)
{
	direct->way->evaluate(direct);
	for (int i = 0; i < direct->nkeys; i++)
		(void) htable_route_reserve(direct->modify, direct, direct->keys[i].key, HTABLE_LOCK_NO_KEY_UPDATE, false);
	if (direct->tries_blindly)
		send_mutations_without_reading(direct);
	htable_direct_resolve_keys(direct);
	for (int i = 0; i < direct->nkeys; i++)
	{
		if (direct->keys[i].state == HTABLE_KEY_DONE)
			htable_route_lock(direct->modify, direct->keys[i].key, HTABLE_LOCKS_OF_UPDATE);
	}
	htable_rowlock_end_reservation(direct);
	ExecClearTuple(direct->slot);
}

/* ---- rows ---- */

/* Stores a changed row's key columns and new value in the slot, for RETURNING. */
static void
store_returning_row(HtableScan *scan, const HtableDirectKey *key, TupleTableSlot *slot)
{
	int			column_index = scan->direct->column->attnum - 1;

	htable_decode_key(scan->desc.decoder, key->key, slot);
	slot->tts_values[column_index] = scan->direct->way->value(scan->direct, key, &slot->tts_isnull[column_index]);
	if (TTS_EMPTY(slot))
		ExecStoreVirtualTuple(slot);
}

static void
count_updated_rows(ForeignScanState *node, HtableDirect *direct)
{
	int64		n = 0;

	for (int i = 0; i < direct->nkeys; i++)
		n += direct->keys[i].state == HTABLE_KEY_DONE;
	direct->next = direct->nkeys;
	if (direct->sets_tag)
		node->ss.ps.state->es_processed += n;
	if (node->ss.ps.instrument != NULL)
		node->ss.ps.instrument->tuplecount += n;
}

TupleTableSlot *
htableIterateDirectModify(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;
	HtableDirect *direct = scan->direct;
	TupleTableSlot *slot = node->ss.ss_ScanTupleSlot;
	ProjectionInfo *returning = node->resultRelInfo->ri_projectReturning;

	ExecClearTuple(slot);
	if (!direct->done)
	{
		MemoryContext caller = MemoryContextSwitchTo(direct->context);

		list_row_keys_to_update(node, direct);
		direct->done = true;
		if (direct->nkeys > 0)
			update_all_listed_rows(direct);
		MemoryContextSwitchTo(caller);
		if (returning == NULL)
			count_updated_rows(node, direct);
		else if (htable_returns_column(node->resultRelInfo->ri_returningList, direct->column->attnum))
			htable_direct_check_returned(direct);
	}
	while (direct->next < direct->nkeys)
	{
		const HtableDirectKey *key = &direct->keys[direct->next++];

		if (key->state != HTABLE_KEY_DONE)
			continue;
		store_returning_row(scan, key, slot);
		if (direct->sets_tag)
			node->ss.ps.state->es_processed++;
		returning->pi_exprContext->ecxt_scantuple = slot;
		return slot;
	}
	return slot;
}

/* ---- EXPLAIN ---- */

void
htableExplainDirectModify(ForeignScanState *node, ExplainState *es)
{
	HtableScan *scan = node->fdw_state;
	const HtableDirect *direct = scan->direct;
	rc_writer_stats stats;
	StringInfoData column;
	const char *mutation = "read, then Put";

	htable_explain_pushed(node, es);
	if (es->verbose)
		ExplainPropertyText("HBase Table", htable_host_text(scan->desc.mapping->table_name), es);
	htable_route_explain(direct->modify, es);
	initStringInfo(&column);
	htable_append_column(&column, direct->column->family, direct->column->qualifier);
	if (direct->tries_blindly && (direct->sign != 0 || !htable_write_may_change_encoding(direct->column)))
		mutation = psprintf("%s if %s has a value", direct->way->mutation, column.data);
	ExplainPropertyText("HBase Mutation", mutation, es);
	if (!es->analyze || !es->verbose || direct->modify->apply == NULL)
		return;
	htable_sender_get_stats(direct->modify->apply->sender, &stats);
	ExplainPropertyUInteger("HBase Mutations", NULL, stats.mutations, es);
	ExplainPropertyInteger("HBase Looks", NULL, direct->looks, es);
	ExplainPropertyUInteger("HBase RPCs", NULL, stats.rpcs + direct->modify->apply->lookups.rpcs, es);
	ExplainPropertyUInteger("HBase Retries", NULL,
							stats.retries + direct->modify->apply->lookups.retries, es);
}
