/*
 * explain_modify.c
 *		What EXPLAIN shows of a relation that a statement writes to: how its rows
 *		become mutations, whether that is exact, and with ANALYZE what came of it.
 */
#include "change_common.h"

static char *
sentinel_name(const HtableSentinel *sentinel)
{
	StringInfoData out;

	initStringInfo(&out);
	htable_append_column(&out, sentinel->family, sentinel->qualifier);
	return out.data;
}

/* Whether an INSERT surely finds out that a row is there. */
static char *
exactness(const HtableModify *modify)
{
	if (modify->mapping->options->shape == HTABLE_SHAPE_CELLS)
		return pstrdup("concurrent inserts are detected by the cell itself");
	if (modify->sentinel.exists)
		return psprintf("concurrent inserts are detected by %s %s",
						modify->mapping->has_marker ? "row_marker" : "NOT NULL column",
						sentinel_name(&modify->sentinel));
	return pstrdup("concurrent inserts are not detected: "
				   "no row_marker, and no NOT NULL column whose values are never empty");
}

static const char *
insert_mutation(const HtableModify *modify)
{
	const HtableInsert *insert = modify->insert;

	if (insert->counter != NULL)
		return htable_enable_increment ? "Increment, or Put if the cell is absent" : "read, then Put";
	if (insert->upsert)
		return modify->mapping->options->shape == HTABLE_SHAPE_CELLS ? "Put" : "Put, Delete for NULL";
	if (modify->mapping->options->shape == HTABLE_SHAPE_CELLS)
		return "Put if the cell is absent";
	if (!modify->sentinel.exists)
		return "read, then Put";
	return psprintf("Put if %s is absent", sentinel_name(&modify->sentinel));
}

static void
explain_insert(const HtableModify *modify, ExplainState *es)
{
	ExplainPropertyText("Insert Mode", modify->insert->upsert || modify->insert->is_blind_upsert ? "upsert" :
						psprintf("insert, %s", exactness(modify)), es);
	if (modify->mode == HTABLE_WRITE_BULK)
	{
		ExplainPropertyText("HBase Mutation", "HFiles at COMMIT", es);
		return;
	}
	ExplainPropertyText("HBase Mutation", insert_mutation(modify), es);
	ExplainPropertyInteger("Batch Size", NULL, htable_modify_batch_size(modify), es);
	for (int i = 0; es->verbose && i < list_length(modify->insert->obstacles); i += 2)
		ExplainPropertyText(list_nth(modify->insert->obstacles, i), list_nth(modify->insert->obstacles, i + 1), es);
}

/* ---- UPDATE and DELETE ---- */

static char *
compared_columns(const HtableTargetRel *target)
{
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < target->ncells; i++)
	{
		if (target->cells[i].compared)
			htable_append_column(&out, target->cells[i].family, target->cells[i].qualifier);
	}
	for (int i = 0; i < target->nmaps; i++)
	{
		const HtableColumn *map = target->maps[i].column;

		if (target->maps[i].compared)
			htable_append_column(&out, map->family, map->qualifier);
	}
	if (target->values)
		appendStringInfo(&out, "%sthe value", out.len > 0 ? ", " : "");
	return out.len > 0 ? out.data : pstrdup("none, but the row must exist");
}

static const char *
change_mutation(const HtableModify *modify)
{
	if (modify->operation == CMD_UPDATE)
		return "Put, Delete for NULL, if the row is as it was read";
	if (modify->mapping->options->shape == HTABLE_SHAPE_ROW)
		return "DeleteFamily if the row is as it was read";
	return "Delete if the row is as it was read";
}

static void
explain_change(const HtableModify *modify, ExplainState *es)
{
	ExplainPropertyText("HBase Mutation", change_mutation(modify), es);
	ExplainPropertyText("Compared Columns", compared_columns(modify->change->target), es);
	if (modify->operation == CMD_UPDATE)
		ExplainPropertyInteger("Batch Size", NULL, htable_modify_batch_size(modify), es);
}

static void
explain_analyze(HtableModify *modify, ExplainState *es)
{
	rc_writer_stats stats;

	htable_sender_get_stats(modify->apply->sender, &stats);
	ExplainPropertyUInteger("HBase Mutations", NULL, stats.mutations, es);
	/* A conflict of UPDATE or DELETE ends the statement. */
	ExplainPropertyInteger("HBase Conflicts", NULL, modify->insert != NULL ? modify->insert->conflicts : 0, es);
	ExplainPropertyUInteger("HBase RPCs", NULL, stats.rpcs + modify->apply->lookups.rpcs, es);
	ExplainPropertyUInteger("HBase Retries", NULL, stats.retries + modify->apply->lookups.retries, es);
}

void
htableExplainForeignModify(ModifyTableState *mtstate, ResultRelInfo *relinfo, List *private,
						   int subplan_index, ExplainState *es)
{
	HtableModify *modify = relinfo->ri_FdwState;

	if (es->verbose)
		ExplainPropertyText("HBase Table", htable_host_text(modify->mapping->table_name), es);
	htable_route_explain(modify, es);
	if (modify->insert != NULL)
		explain_insert(modify, es);
	else
		explain_change(modify, es);
	if (es->verbose && modify->operation == CMD_UPDATE)
		ExplainPropertyText("No Direct Update", strVal(llast(private)), es);
	if (!es->analyze || modify->apply == NULL)
		return;
	/* the numbers are of what was sent: the rest goes now, not when the statement ends */
	if (modify->insert != NULL)
		htable_insert_end(modify);
	else
		htable_change_end(modify);
	htable_apply_flush(modify->apply);
	if (es->verbose)
		explain_analyze(modify, es);
}
