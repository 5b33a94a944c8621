/*
 * decode_stage.c
 *		The stage that resolves a run's request, and decodes the rows of its input into the node's slot.
 */
#include "source.h"

#include "executor/executor.h"
#include "utils/rel.h"

typedef struct DecodeStage
{
	HtableSource source;
	/* This stage warns of undecodable values; false in a parallel scan, whose leader warns for all processes. */
	bool		warns_of_bad_data;
	/* The scan serves a DISTINCT, so the input stage must be told whether each row has passed the quals. */
	bool		is_distinct;
} DecodeStage;

static bool
decode_stage_open(HtableSource *source, HtableRequest *request)
{
	HtableDecoder *decoder = source->desc->decoder;

	htable_request_resolve(source->desc, request);
	((DecodeStage *) source)->warns_of_bad_data = request->feed == NULL;
	((DecodeStage *) source)->is_distinct = htable_plan_distinct_parts(source->desc) > 0;
	decoder->as_of = request->as_of;
	decoder->cell_test = request->test;
	decoder->has_more = false;
	return htable_source_open(source->input, request);
}

bool
htable_slot_passes_quals(ForeignScanState *node, ExprState *quals)
{
	node->ss.ss_ScanTupleSlot->tts_tableOid = RelationGetRelid(node->ss.ss_currentRelation);
	node->ss.ps.ps_ExprContext->ecxt_scantuple = node->ss.ss_ScanTupleSlot;
	return ExecQual(quals, node->ss.ps.ps_ExprContext);
}

static bool
decode_stage_next_row(HtableSource *source, HtableSourceRow *row)
{
	HtableDecoder *decoder = source->desc->decoder;
	ForeignScanState *node = source->desc->node;

	for (;;)
	{
		if (likely(!decoder->has_more))
		{
			if (!htable_source_next(source->input, row))
				break;
			htable_decoder_load(decoder, row->cells);
		}
		if (htable_decoder_next(decoder, node->ss.ss_ScanTupleSlot) &&
			(likely(!row->recheck) || htable_slot_passes_quals(node, node->fdw_recheck_quals)))
		{
			if (unlikely(((DecodeStage *) source)->is_distinct))
				row->has_passed = row->has_passed || htable_slot_passes_quals(node, node->ss.ps.qual);
			return true;
		}
	}
	if (row->awaited == NULL && ((DecodeStage *) source)->warns_of_bad_data)
		htable_decoder_report(decoder);
	return false;
}

const HtableSourceOps htable_decode_stage = {
	sizeof(DecodeStage),.open = decode_stage_open,.next = decode_stage_next_row
};
