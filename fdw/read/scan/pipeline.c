/*
 * pipeline.c
 *		Builds the pipeline of a scan from its plan.  Nothing else knows all stages, or their order.
 */
#include "scan.h"

/* EvalPlanQual copies parameters without notifying the scan.  They can change only above a locking clause. */
static bool
parameters_may_change_unnoticed(const EState *estate)
{
	foreach_node(PlanRowMark, mark, estate->es_epq_active != NULL ? estate->es_plannedstmt->rowMarks : NIL)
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
	if (htable_plan_item(desc, HTABLE_PRIVATE_INDEX) != NULL &&
		(desc->mapping->options->full_scan != HTABLE_FULL_SCAN_ALLOW ||
		 htable_plan_item(desc, HTABLE_PRIVATE_SPOOL) == NULL))
		return false;
	return htable_enable_keep_rows && htable_plan_item(desc, HTABLE_PRIVATE_TARGET) == NULL &&
		htable_plan_item(desc, HTABLE_PRIVATE_LOOKUP) == NULL && htable_plan_distinct_parts(desc) == 0 &&
		!desc->node->ss.ps.plan->parallel_aware && !parameters_may_change_unnoticed(desc->node->ss.ps.state);
}

static bool
may_find_keys_before_reading_rows(const HtableScanDesc *desc)
{
	return htable_plan_item(desc, HTABLE_PRIVATE_PREFILTER) != NULL || htable_plan_finds_rows_by_lower_bound(desc) ||
		htable_plan_item(desc, HTABLE_PRIVATE_SEARCH) != NULL;
}

HtableSource *
htable_pipeline_build(HtableScanDesc *desc, bool runs)
{
	HtableSource *top = htable_stage_create(&htable_source_methods(desc->mapping)->scan, desc, NULL);
	const List *seek = htable_plan_item(desc, HTABLE_PRIVATE_SEEK);
	bool		has_signed_cells = seek != NIL &&
		list_member_int(list_nth(seek, HTABLE_SEEK_SIGNED), desc->mapping->nkeys);

	/* The stages added next receive a request whose HBase read specification (rc_read) has been built. */
	if (desc->images != NULL)
		top = htable_stage_create(&htable_undo_stage, desc, top);
	if ((desc->used.n > 0 || (runs && htable_scan_may_name_columns(desc))) && !may_find_keys_before_reading_rows(desc))
		top = htable_stage_create(&htable_used_families_stage, desc, top);
	if (htable_plan_item(desc, HTABLE_PRIVATE_INDEX) != NULL)
		top = htable_stage_create(&htable_index_stage, desc, top);
	else if (may_find_keys_before_reading_rows(desc))
		top = htable_stage_create(&htable_two_step_stage, desc, top);
	if (!runs)
		return top;
	if (desc->pending != NULL)
		top = htable_stage_create(&htable_overlay_stage, desc, top);
	if (htable_plan_item(desc, HTABLE_PRIVATE_TARGET) != NULL)
		top = htable_stage_create(&htable_row_mark_stage, desc, top);
	top = htable_stage_create(&htable_open_scan_stage, desc, top);

	/* The stages added next receive a request whose operand values and key ranges have been computed. */
	top = htable_stage_create(&htable_read_stage, desc, top);
	if (seek != NIL)
		top = htable_stage_create(has_signed_cells ? &htable_sign_stage : &htable_seek_stage, desc, top);
	if (may_cache_rows_for_rescan(desc) && !has_signed_cells)
		top = htable_stage_create(&htable_spool_stage, desc, top);

	/*
	 * The stages added next receive a request whose operand values and key ranges may not be computed yet, and return
	 * their rows in the node's slot.
	 */
	top = htable_stage_create(&htable_decode_stage, desc, top);
	if (htable_plan_item(desc, HTABLE_PRIVATE_INDEX_BATCHES) != NULL)
		top = htable_stage_create(&htable_index_batch_stage, desc, top);
	if (htable_plan_item(desc, HTABLE_PRIVATE_LOOKUP) != NULL)
		top = htable_stage_create(&htable_lookup_stage, desc, top);
	return top;
}
