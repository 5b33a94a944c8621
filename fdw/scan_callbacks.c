/*
 * scan_callbacks.c
 *		Hands each foreign scan to who runs it: fdw/scan reads a table of HBase,
 *		fdw/compute has HBase compute aggregates, and fdw/files reads files.
 */
#include "scan_callbacks.h"

#include "fdw/base/release.h"
#include "fdw/commit/commit.h"
#include "fdw/compute/compute.h"
#include "fdw/files/files.h"
#include "fdw/import/import.h"
#include "fdw/source/row_marks.h"

static bool
shows_files(Oid relid)
{
	return htable_mapping_cached_table(relid) == NULL && htable_is_file_table(relid);
}

bool
htable_dispatch_is_parallel_safe(PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *rte)
{
	return shows_files(rte->relid) ? htable_files_are_parallel_safe(root, rte->relid) : htableIsForeignScanParallelSafe(root, rel, rte);
}

void
htable_dispatch_size(PlannerInfo *root, RelOptInfo *rel, Oid relid)
{
	if (shows_files(relid))
		htable_files_rel_size(root, rel, relid);
	else
		htableGetForeignRelSize(root, rel, relid);
}

RowMarkType
htable_dispatch_row_mark(RangeTblEntry *rte, LockClauseStrength strength)
{
	return shows_files(rte->relid) ? ROW_MARK_COPY : htableGetForeignRowMarkType(rte, strength);
}

bool
htable_dispatch_analyze(Relation rel, AcquireSampleRowsFunc *sample, BlockNumber *pages)
{
	return shows_files(RelationGetRelid(rel)) ? htable_files_analyze(rel, sample, pages) : htableAnalyzeForeignTable(rel, sample, pages);
}

List *
htable_dispatch_import(ImportForeignSchemaStmt *statement, Oid serverid)
{
	if (htable_option_given(statement->options, "path") == NULL)
		return htableImportForeignSchema(statement, serverid);
	htable_import_report_unmatched(statement, list_make1(statement->remote_schema));
	return htable_files_import(statement, serverid);
}

/* A scan of a foreign table has a place in the range table, and a scan of aggregates has none. */
static inline bool
computes(const ForeignScanState *node)
{
	return ((const ForeignScan *) node->ss.ps.plan)->scan.scanrelid == 0;
}

void
htable_dispatch_upper_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input, RelOptInfo *output, void *extra)
{
	if (stage == UPPERREL_GROUP_AGG)
		htable_compute_paths(root, input, output);
	else if (stage == UPPERREL_FINAL)
		htable_price_pages(root, output);
}

ForeignScan *
htable_dispatch_plan(PlannerInfo *root, RelOptInfo *rel, Oid relid, ForeignPath *path, List *tlist, List *clauses,
					 Plan *outer_plan)
{
	return OidIsValid(relid) ? htable_plan_add_release(htableGetForeignPlan(root, rel, relid, path, tlist, clauses, outer_plan)) :
		htable_compute_plan(path, tlist, outer_plan);
}

void
htable_dispatch_begin(ForeignScanState *node, int eflags)
{
	/* Below a scan of aggregates is a scan of the table, which has been checked already. */
	if (!computes(node))
		htable_plan_check_release((const ForeignScan *) node->ss.ps.plan);
	if (computes(node))
		htable_compute_begin(node);
	else if (shows_files(RelationGetRelid(node->ss.ss_currentRelation)))
		htable_files_begin(node, eflags);
	else
	{
		htableBeginForeignScan(node, eflags);
		if ((eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
			htable_journal_before_read(((HtableScan *) node->fdw_state)->desc.mapping);
	}
}

TupleTableSlot *
htable_dispatch_iterate(ForeignScanState *node)
{
	return computes(node) ? htable_compute_next(node) : htableIterateForeignScan(node);
}

void
htable_dispatch_rescan(ForeignScanState *node)
{
	if (computes(node))
		htable_compute_rescan(node);
	else
		htableReScanForeignScan(node);
}

/*
 * PostgreSQL's minor releases before November 2025 take each scan without a relation for a join in
 * EvalPlanQual, also in a sub-select.  They call this function for its rows.
 */
bool
htable_dispatch_recheck(ForeignScanState *node, TupleTableSlot *slot)
{
	return !computes(node) || !TTS_EMPTY(htable_compute_next(node));
}

void
htable_dispatch_end(ForeignScanState *node)
{
	if (!computes(node))
		htableEndForeignScan(node);
}

void
htable_dispatch_shutdown(ForeignScanState *node)
{
	if (!computes(node))
		htableShutdownForeignScan(node);
}

void
htable_dispatch_explain(ForeignScanState *node, ExplainState *es)
{
	if (computes(node))
		htable_compute_explain(node, es);
	else
		htableExplainForeignScan(node, es);
}

bool
htable_dispatch_is_async_capable(ForeignPath *path)
{
	return path->path.parent->reloptkind != RELOPT_UPPER_REL && htableIsForeignPathAsyncCapable(path);
}
