/*
 * pipeline.c
 *		Builds the pipeline of a scan from its plan.  Nothing else knows all stages, or their order.
 */
#include "scan.h"

/* EvalPlanQual copies parameters without notifying the scan.  They can change only above a locking clause. */
static bool
parameters_may_change_unnoticed(const EState *estate)
{
	if (estate->es_epq_active == NULL)
		return false;
	foreach_node(PlanRowMark, mark, estate->es_plannedstmt->rowMarks)
	{
		if (mark->strength != LCS_NONE)
			return true;
	}
	return false;
}

/* Returns whether the scan may cache its rows for rescans.  Rows that are changed or locked must be read afresh. */
static bool
may_cache_rows_for_rescan(const HtableScanDesc *desc)
{
	/* The rescan cache is filled without the secondary index, so a full scan must be allowed and its cost planned. */
	if (desc->plan.index != NULL &&
		(desc->mapping->options->full_scan != HTABLE_FULL_SCAN_ALLOW || desc->plan.spool == NULL))
		return false;
	if (!htable_enable_keep_rows || desc->plan.target != NIL)
		return false;
	/* These scans read other keys than their conditions give: those of a batch, of some groups, or of one process. */
	if (desc->plan.lookup != NULL || htable_plan_distinct_parts(desc) != 0 || desc->node->ss.ps.plan->parallel_aware)
		return false;
	return !parameters_may_change_unnoticed(desc->node->ss.ps.state);
}

static bool
may_find_keys_before_reading_rows(const HtableScanDesc *desc)
{
	return desc->plan.prefilter != NULL || htable_plan_finds_rows_by_lower_bound(desc) ||
		desc->plan.time_search != NULL;
}

HtableSource *
htable_pipeline_build(HtableScanDesc *desc, bool runs)
{
	HtableSource *top = htable_stage_create(&htable_source_methods(desc->mapping)->scan, desc, NULL);
	const HtablePlannedSeek *seek = desc->plan.seek;
	bool		has_signed_cells = seek != NULL && list_member_int(seek->signed_parts, desc->mapping->nkeys);

	/* The stages added next receive a request whose HBase read specification (rc_read) has been built. */
	if (desc->images != NULL)
		top = htable_stage_create(&htable_undo_stage, desc, top);
	if ((desc->used.n > 0 || (runs && htable_scan_may_name_columns(desc))) && !may_find_keys_before_reading_rows(desc))
		top = htable_stage_create(&htable_used_families_stage, desc, top);
	if (desc->plan.index != NULL)
		top = htable_stage_create(&htable_index_stage, desc, top);
	else if (may_find_keys_before_reading_rows(desc))
		top = htable_stage_create(&htable_two_step_stage, desc, top);
	if (!runs)
		return top;
	if (desc->pending != NULL)
		top = htable_stage_create(&htable_overlay_stage, desc, top);
	if (desc->plan.target != NIL)
		top = htable_stage_create(&htable_row_mark_stage, desc, top);
	top = htable_stage_create(&htable_open_scan_stage, desc, top);

	/* The stages added next receive a request whose operand values and key ranges have been computed. */
	top = htable_stage_create(&htable_read_stage, desc, top);
	if (has_signed_cells)
		top = htable_stage_create(&htable_sign_stage, desc, top);
	else if (seek != NULL)
		top = htable_stage_create(&htable_seek_stage, desc, top);
	if (may_cache_rows_for_rescan(desc) && !has_signed_cells)
		top = htable_stage_create(&htable_spool_stage, desc, top);

	/*
	 * The stages added next receive a request whose operand values and key ranges may not be computed yet, and return
	 * their rows in the node's slot.
	 */
	top = htable_stage_create(&htable_decode_stage, desc, top);
	if (desc->plan.index_batches != NULL)
		top = htable_stage_create(&htable_index_batch_stage, desc, top);
	if (desc->plan.lookup != NULL)
		top = htable_stage_create(&htable_lookup_stage, desc, top);
	return top;
}
