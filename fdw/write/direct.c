/*
 * direct.c
 *		Runs UPDATEs of one column in rows whose keys the statement fixes: finds the
 *		keys, has their rows changed, and tells which were there.
 */
#include "direct.h"

#include "executor/executor.h"
#include "miscadmin.h"
#include "utils/memutils.h"

/* ---- begin and end ---- */

static bool
key_refused(void *ctx, uint64 number, rc_bytes row)
{
	((HtableDirect *) ctx)->keys[number].state = HTABLE_KEY_REFUSED;
	return true;
}

static void
key_too_old(void *ctx, uint64 number)
{
	((HtableDirect *) ctx)->keys[number].too_old = true;
}

void
htableBeginDirectModify(ForeignScanState *node, int eflags)
{
	EState	   *estate = node->ss.ps.state;
	HtableScan *scan;
	HtableDirect *direct;
	List	   *planned;

	htableBeginForeignScan(node, eflags);
	scan = node->fdw_state;
	planned = htable_plan_item(&scan->desc, HTABLE_PRIVATE_DIRECT);
	direct = intVal(list_nth(planned, HTABLE_DIRECT_SIGN)) == 0 ? htable_overwrite_make() : htable_increment_make();
	scan->direct = direct;
	direct->modify = htable_modify_begin(estate, node->resultRelInfo, CMD_UPDATE, false,
										 (eflags & EXEC_FLAG_EXPLAIN_ONLY) != 0, NULL);
	direct->column = scan->desc.mapping->columns[intVal(list_nth(planned, HTABLE_DIRECT_ATTNO)) - 1];
	direct->expr = list_nth(scan->desc.exprs, intVal(list_nth(planned, HTABLE_DIRECT_PLACE)));
	direct->econtext = node->ss.ps.ps_ExprContext;
	direct->slot = node->ss.ss_ScanTupleSlot;
	direct->sign = intVal(list_nth(planned, HTABLE_DIRECT_SIGN));
	direct->sets_tag = boolVal(list_nth(planned, HTABLE_DIRECT_SET_TAG));
	direct->listener = (HtableListener) {.ctx = direct,.refused = key_refused,.applied = direct->way->applied,.too_old = key_too_old};
	direct->context = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw keys of rows to change",
											ALLOCSET_DEFAULT_SIZES);
}

void
htableEndDirectModify(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;

	if (scan == NULL || scan->direct == NULL || scan->direct->modify->sender == NULL)
		return;
	htable_sender_end(scan->direct->modify->sender);
	htableEndForeignScan(node);
}

/* ---- keys ---- */

/* The columns that conditions compare.  A value that HBase keeps apart from its filters is compared here instead. */
static void
find_tested(HtableScan *scan, HtableDirect *direct)
{
	ListCell   *lc;

	foreach(lc, htable_plan_item(&scan->desc, HTABLE_PRIVATE_CELL_CONDS))
	{
		HtableColumn *column = scan->desc.mapping->columns[intVal(lsecond((List *) lfirst(lc))) - 1];

		column->never_mob = true;
		direct->tested = bms_add_member(direct->tested, column->attnum);
	}
}

static void
list_keys(ForeignScanState *node, HtableDirect *direct)
{
	HtableScan *scan = node->fdw_state;
	HtableRequest request = {0};
	HtableRangeSet *ranges;

	find_tested(scan, direct);
	htable_request_resolve(&scan->desc, &request);
	direct->test = request.test;
	ranges = htable_request_row_keys(&scan->desc, &request);
	if (!htable_ranges_are_points(ranges))
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("too many row keys for foreign table \"%s\"",
						direct->modify->mapping->relname),
				 errdetail("The keys cannot be listed: they are too many, or a NaN has too many forms."),
				 errhint("With \"htable_fdw.enable_increment\" and \"htable_fdw.enable_overwrite\" off, a scan finds the rows.")));
	direct->nkeys = ranges->nranges;
	direct->keys = MemoryContextAllocExtended(CurrentMemoryContext,
											  sizeof(HtableDirectKey) * Max(ranges->nranges, 1),
											  MCXT_ALLOC_HUGE | MCXT_ALLOC_ZERO);
	for (int i = 0; i < ranges->nranges; i++)
		direct->keys[i].key = (rc_bytes) {ranges->ranges[i].lower.data, ranges->ranges[i].lower.len};
}

rc_bytes *
htable_direct_lock(const HtableDirect *direct)
{
	const HtableModify *modify = direct->modify;
	rc_bytes   *keys = palloc_extended(sizeof(rc_bytes) * direct->nkeys, MCXT_ALLOC_HUGE);

	for (int i = 0; i < direct->nkeys; i++)
	{
		keys[i] = direct->keys[i].key;
		(void) htable_rowlock_reserve(direct, htable_wait_row_id(modify, keys[i]), HTABLE_LOCK_NO_KEY_UPDATE, false);
	}
	return keys;
}

/* Of the rows that were reserved only the changed ones stay locked. */
static void
keep_locks(const HtableDirect *direct)
{
	for (int i = 0; i < direct->nkeys; i++)
	{
		if (direct->keys[i].state == HTABLE_KEY_DONE)
			htable_wait_lock(direct->modify, direct->keys[i].key, HTABLE_LOCKS_OF_UPDATE);
	}
	htable_rowlock_end_reservation(direct);
}

void
htable_direct_check_null(const HtableDirect *direct)
{
	/* as core says it */
	if (direct->column->not_null)
		ereport(ERROR,
				(errcode(ERRCODE_NOT_NULL_VIOLATION),
				 errmsg("null value in column \"%s\" of relation \"%s\" violates not-null constraint",
						direct->column->name, direct->modify->mapping->relname),
				 errtablecol(direct->modify->relinfo->ri_RelationDesc,
							 direct->column->attnum)));
}

/* ---- rows ---- */

/* The key as SQL shows it, and the new value. */
static void
store_row(HtableScan *scan, const HtableDirectKey *key, TupleTableSlot *slot)
{
	int			place = scan->direct->column->attnum - 1;

	htable_decode_key(scan->desc.decoder, key->key, slot);
	slot->tts_values[place] = scan->direct->way->value(scan->direct, key, &slot->tts_isnull[place]);
	if (TTS_EMPTY(slot))
		ExecStoreVirtualTuple(slot);
}

static void
count_rows(ForeignScanState *node, HtableDirect *direct)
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

		list_keys(node, direct);
		direct->done = true;
		if (direct->nkeys > 0)
			direct->way->run(direct);
		if (direct->modify->waits)
			keep_locks(direct);
		MemoryContextSwitchTo(caller);
		if (returning == NULL)
			count_rows(node, direct);
	}
	while (direct->next < direct->nkeys)
	{
		const HtableDirectKey *key = &direct->keys[direct->next++];

		if (key->state != HTABLE_KEY_DONE)
			continue;
		store_row(scan, key, slot);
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

	htable_explain_pushed(node, es);
	if (es->verbose)
		ExplainPropertyText("HBase Table", scan->desc.mapping->table_name, es);
	ExplainPropertyText("Write Mode", htable_route_shown(direct->modify), es);
	initStringInfo(&column);
	htable_append_column(&column, direct->column->family, direct->column->qualifier);
	ExplainPropertyText("HBase Mutation", direct->way->mutation(direct, column.data), es);
	if (!es->analyze || !es->verbose || direct->modify->sender == NULL)
		return;
	htable_sender_get_stats(direct->modify->sender, &stats);
	ExplainPropertyUInteger("HBase Mutations", NULL, stats.mutations, es);
	ExplainPropertyInteger("HBase Looks", NULL, direct->looks, es);
	ExplainPropertyUInteger("HBase RPCs", NULL, stats.rpcs + direct->modify->probed.rpcs, es);
	ExplainPropertyUInteger("HBase Retries", NULL,
							stats.retries + direct->modify->probed.retries, es);
}
