/*
 * two_step.c
 *		An UPDATE or DELETE of few among many rows finds them as a SELECT would.
 *
 * Rows that are changed must be read whole: the times of all their cells count.  Where
 * PostgreSQL has to check conditions, a first read brings only the cells for these.  The rows
 * that pass are then read by their keys (fetch.c), and checked again as they are then.
 */
#include "scan.h"

#include "executor/executor.h"
#include "miscadmin.h"

struct HtableSieve
{
	ForeignScanState *node;
	HtableScan	decoder;		/* of the columns of the conditions */
	HtableMarkerRule rule;
	ExprContext *econtext;		/* with a slot of its own */
};

HtableSieve *
htable_sieve_make(ForeignScanState *node, List *planned)
{
	HtableScan *scan = node->fdw_state;
	EState	   *estate = node->ss.ps.state;
	HtableSieve *sieve = palloc0(sizeof(HtableSieve));

	sieve->node = node;
	sieve->rule = intVal(linitial(planned));
	sieve->decoder.mapping = scan->mapping;
	sieve->decoder.private = scan->private;
	htable_scan_choose_columns(&sieve->decoder, lsecond(planned));
	sieve->econtext = CreateExprContext(estate);
	sieve->econtext->ecxt_scantuple = ExecInitExtraTupleSlot(estate, node->ss.ss_ScanTupleSlot->tts_tupleDescriptor,
															 &TTSOpsVirtual);
	sieve->econtext->ecxt_scantuple->tts_tableOid = scan->mapping->relid;
	return sieve;
}

static bool
passes(void *ctx, const rc_row *row)
{
	HtableSieve *sieve = ctx;
	TupleTableSlot *slot = ExecClearTuple(sieve->econtext->ecxt_scantuple);
	const HtableScan *scan = sieve->node->fdw_state;
	MemoryContext caller;

	CHECK_FOR_INTERRUPTS();
	if (scan->overlay != NULL && htable_overlay_hides(scan->overlay, row->key))
		return false;
	caller = MemoryContextSwitchTo(sieve->econtext->ecxt_per_tuple_memory);
	sieve->decoder.row = row;
	sieve->decoder.in_row = true;
	htable_scan_decode(&sieve->decoder, htable_shape_row_store, slot);
	MemoryContextSwitchTo(caller);
	ExecStoreVirtualTuple(slot);
	if (ExecQualAndReset(sieve->node->ss.ps.qual, sieve->econtext))
		return true;
	InstrCountFiltered1(sieve->node, 1);
	return false;
}

void
htable_sieve_open(HtableSieve *sieve, const rc_read *read, const HtableTest *test)
{
	HtableScan *scan = sieve->node->fdw_state;
	rc_read		first = *read;

	sieve->decoder.as_of = scan->as_of;
	first.filter = (rc_bytes) {NULL, 0};
	htable_columnset_fill(&first, scan->mapping, sieve->rule, sieve->decoder.attnos, 0, test,
						  htable_session_host(scan->fetch.connection));
	first.accept_ctx = read->accept_ctx;
	htable_fetch_open_sieved(&scan->fetch, read, &first, passes, sieve);
}
