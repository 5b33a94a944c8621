/*
 * explain.c
 *		What EXPLAIN shows of a scan.
 *
 * EXPLAIN: whether the whole table is read, and the conditions that HBase itself keeps, as index scans show theirs.
 * VERBOSE: table, columns or marker rule, direction, limit, and of each clause
 * what becomes of it and why.  ANALYZE: ranges, regions, RPCs, rows, bytes,
 * retries.
 */
#include "scan.h"
#include "fdw/read/source/row_marks.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/clauses.h"
#include "utils/builtins.h"

/* The columns asked for one by one. */
static char *
listed_columns(const HtableScan *scan, HtableMarkerRule rule, AttrNumber marker_attno)
{
	StringInfoData out;
	HtableMapping *mapping = scan->desc.mapping;
	bool		has_marker = false;

	initStringInfo(&out);
	for (int i = 0; i < scan->desc.decoder->nwanted; i++)
	{
		HtableColumn *column = scan->desc.decoder->wanted[i].column;

		if (column->element == 0 || i == 0 || !scan->desc.decoder->wanted[i - 1].is_shared)
			htable_append_column(&out, column->family, column->qualifier);
		has_marker = has_marker || column->attnum == marker_attno ||
			(column->element > 0 && marker_attno > 0 &&
			 column->packed_with == htable_mapping_column(mapping, marker_attno)->packed_with);
	}
	for (int i = 0; i < scan->desc.decoder->nmaps; i++)
	{
		const HtableColumn *map = scan->desc.decoder->maps[i].column;

		for (int j = 0; j < map->nkeys; j++)
			htable_append_column(&out, map->family, map->keys[j]);
	}
	if (rule == HTABLE_MARKER_COLUMN && marker_attno == 0)
		htable_append_column(&out, mapping->marker_family, mapping->marker_qualifier);
	else if (rule == HTABLE_MARKER_COLUMN && !has_marker)
		htable_append_column(&out, htable_mapping_column(mapping, marker_attno)->family,
					  htable_mapping_column(mapping, marker_attno)->qualifier);
	return out.data;
}

static char *
listed_families(rc_net_families families)
{
	StringInfoData out;
	rc_bytes	none = {NULL, 0};

	if (families.n == 0)
		return pstrdup("all families");
	initStringInfo(&out);
	for (size_t i = 0; i < families.n; i++)
		htable_append_column(&out, families.names[i], none);
	return out.data;
}

static void
explain_columns(const HtableScan *scan, ExplainState *es)
{
	bool		is_time_travel = scan->desc.plan.as_of_conds != NIL ||
		htable_asof_with_setting(scan->desc.mapping, scan->desc.as_of_setting).time_to != PG_INT64_MAX;
	AttrNumber	marker_attno;
	HtableMarkerRule rule = htable_marker_rule_of_scan(&scan->desc, is_time_travel, &marker_attno);
	const char *rows = "whole families";
	const char *chosen = "";
	bool		listed = false;
	rc_net_families families = htable_declared_families(scan->desc.mapping);

	switch (rule)
	{
		case HTABLE_MARKER_FAMILIES:
			break;
		case HTABLE_MARKER_TIMES:
			chosen = htable_qualifiers_of_columns(scan->desc.mapping, scan->desc.decoder->attnos) != NIL ?
				", without unused values" : ", without values";
			break;
		case HTABLE_MARKER_CLAUSE:
			rows = "a predicate requires the column";
			listed = true;
			break;
		case HTABLE_MARKER_USED_FAMILIES:
			rows = "a predicate requires the column";
			families = scan->desc.used.n > 0 ? scan->desc.used : families;
			break;
		case HTABLE_MARKER_AGGREGATE:
			rows = "the aggregates ignore rows without the column";
			listed = true;
			break;
		case HTABLE_MARKER_COLUMN:
			rows = marker_attno == 0 ? "row_marker" : "NOT NULL column";
			listed = true;
			break;
		case HTABLE_MARKER_FIRST_CELL:
			rows = "first cell of each row";
			break;
		case HTABLE_MARKER_FIRST_KEY:
			rows = "first cell of each row, without its value";
			break;
		case HTABLE_MARKER_FILTER:
			rows = "first cell of each row and the wanted columns, by filter";
			break;
		case HTABLE_MARKER_EXPECTED:
			rows = "row_marker for a list of keys, else first cell of each row";
			chosen = ", without unused values";
			break;
		case HTABLE_MARKER_DECLARED:
			rows = "declared columns";
			listed = scan->desc.decoder->nwanted > 0;
			break;
		case HTABLE_MARKER_CELLS:
			rows = scan->desc.mapping->options->raw ? "each cell and delete marker" : "each cell";
			if (scan->desc.plan.cell_conds != NIL)
				chosen = ", by condition";
			break;
	}
	ExplainPropertyText("HBase Columns", listed
						? listed_columns(scan, rule, marker_attno)
						: psprintf("%s%s", listed_families(families), chosen), es);
	ExplainPropertyText("Row Existence", rows, es);
	if (rule == HTABLE_MARKER_CELLS && !htable_columnset_wants_values(scan->desc.mapping, scan->desc.decoder->attnos))
		ExplainPropertyText("HBase Values", "left out", es);
}

/* The clauses that HBase keeps, joined by AND; and those whose bytes are compared here. */
static void
explain_pushed(ForeignScanState *node, List *ancestors, ExplainState *es)
{
	static const char *const labels[] = {"HBase Cond", "Cell Filter"};
	ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
	const List *unsent = ((HtableScan *) node->fdw_state)->desc.plan.unsent_quals;
	List	   *clauses[2] = {NIL, NIL};

	for (int i = 0; i < list_length(plan->fdw_recheck_quals); i++)
	{
		List	  **some = &clauses[list_member_int(unsent, i)];

		*some = lappend(*some, list_nth(plan->fdw_recheck_quals, i));
	}
	for (int i = 0; i < 2; i++)
	{
		if (clauses[i] != NIL)
			ExplainPropertyText(labels[i], htable_explain_expression(node, es, ancestors, (Node *) make_ands_explicit(clauses[i])), es);
	}
}

/* Of each clause what becomes of it: a line each in text, else a list. */
static void
explain_clauses(ForeignScanState *node, List *ancestors, ExplainState *es)
{
	HtableScan *scan = node->fdw_state;
	ForeignScan *plan = (ForeignScan *) node->ss.ps.plan;
	List	   *clauses = list_concat_copy(plan->fdw_recheck_quals, plan->scan.plan.qual);
	List	   *reasons = list_concat_copy(scan->desc.plan.pushed_reasons, scan->desc.plan.local_reasons);
	bool		is_full = htable_scan_is_full(&scan->desc);
	List	   *lines = NIL;
	ListCell   *clause;
	ListCell   *reason;

	forboth(clause, clauses, reason, reasons)
	{
		const char *why = strVal(lfirst(reason));
		bool		is_no_range = is_full && strncmp(why, HTABLE_REASON_KEY_RANGE, strlen(HTABLE_REASON_KEY_RANGE)) == 0;
		char	   *line = psprintf("%s: %s%s", htable_explain_expression(node, es, ancestors, lfirst(clause)),
									is_no_range ? "all keys" : "",
									is_no_range ? why + strlen(HTABLE_REASON_KEY_RANGE) : why);

		if (es->format == EXPLAIN_FORMAT_TEXT)
			ExplainPropertyText("Clause", line, es);
		else
			lines = lappend(lines, line);
	}
	if (lines != NIL)
		ExplainPropertyList("Clauses", lines, es);
}

static char *
show_limit(ForeignScanState *node, const HtablePlannedLimit *limit, List *ancestors, ExplainState *es)
{
	const int	places[] = {limit->count_expr, limit->offset_expr};
	List	   *exprs = ((ForeignScan *) node->ss.ps.plan)->fdw_exprs;
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < 2; i++)
	{
		int			place = places[i];

		if (place < 0)
			continue;
		if (out.len > 0)
			appendStringInfoString(&out, " + ");
		appendStringInfoString(&out, htable_explain_expression(node, es, ancestors, list_nth(exprs, place)));
	}
	return out.data;
}

static void
explain_limit(ForeignScanState *node, List *ancestors, ExplainState *es)
{
	const HtableScanDesc *desc = &((HtableScan *) node->fdw_state)->desc;
	const HtablePlannedSeek *seek = desc->plan.seek;

	if (desc->plan.limit != NULL)
		ExplainPropertyText("HBase Limit", show_limit(node, desc->plan.limit, ancestors, es), es);
	if (seek != NULL && seek->both_ends)
		ExplainPropertyText("HBase Group Limit", "the first and the last row", es);
	if (seek != NULL && seek->group_limit != NULL)
		ExplainPropertyText("HBase Group Limit",
							psprintf("%s%s", show_limit(node, seek->group_limit, ancestors, es),
									 seek->with_ties ? ", with ties" : ""), es);
}

static void
explain_as_of(const HtableScan *scan, ExplainState *es)
{
	HtableAsOf	as_of = htable_asof_with_setting(scan->desc.mapping, scan->desc.as_of_setting);

	if (scan->desc.plan.as_of_conds == NIL && as_of.given)
		ExplainPropertyText("HBase As Of",
							DatumGetCString(DirectFunctionCall1(timestamptz_out,
																htable_instant_show(TIMESTAMPTZOID, as_of.time_to - 1))),
							es);
}

static void
append_part(StringInfo out, const HtableMapping *mapping, int part)
{
	appendStringInfo(out, "%s%s", out->len > 0 ? ", " : "", quote_identifier(mapping->keys[part].column->name));
}

static List *
skipped_parts(const HtableScanDesc *desc)
{
	return desc->plan.skip != NULL ? desc->plan.skip->probed_parts : NIL;
}

/* Shows the parts of the key that give no key range by themselves, but that the scan computes, finds or tests. */
static void
explain_parts(const HtableScanDesc *desc, ExplainState *es)
{
	Bitmapset  *filtered = htable_pushdown_parts(desc->plan.key_filter);
	StringInfoData out;
	ListCell   *lc;

	initStringInfo(&out);
	foreach(lc, htable_request_computed(desc))
		append_part(&out, desc->mapping, htable_computed_part(lfirst(lc)));
	if (out.len > 0)
		ExplainPropertyText("HBase Computed Key", out.data, es);
	resetStringInfo(&out);
	foreach(lc, skipped_parts(desc))
		append_part(&out, desc->mapping, lfirst_int(lc));
	if (out.len > 0)
		ExplainPropertyText("HBase Skip Scan", out.data, es);
	resetStringInfo(&out);
	for (int i = bms_next_member(filtered, -1); i >= 0; i = bms_next_member(filtered, i))
		append_part(&out, desc->mapping, i);
	if (out.len > 0)
		ExplainPropertyText("HBase Key Filter", out.data, es);
	resetStringInfo(&out);
	for (int i = 0; i < htable_plan_distinct_parts(desc); i++)
		append_part(&out, desc->mapping, i);
	if (out.len > 0)
		ExplainPropertyText("HBase Distinct", out.data, es);
}

/* A scan that seeks from group to group, or that stops at a limit, need not read all of the table. */
static void
explain_full_scan(const HtableScanDesc *desc, ExplainState *es)
{
	if (!htable_scan_is_full(desc))
		return;
	ExplainPropertyText("HBase Scan", htable_plan_distinct_parts(desc) > 0 ? "full table, skipping within groups" :
						desc->plan.limit != NULL ? "full table, until the limit is reached" :
						"full table", es);
}

static void
explain_verbose(ForeignScanState *node, List *ancestors, ExplainState *es)
{
	HtableScan *scan = node->fdw_state;

	ExplainPropertyText("HBase Table", htable_host_text(scan->desc.mapping->table_name), es);
	htable_source_each(scan->pipeline, explain, HTABLE_EXPLAIN_CONNECTION, NULL, es);
	explain_columns(scan, es);
	explain_as_of(scan, es);
	htable_source_each(scan->pipeline, explain, HTABLE_EXPLAIN_SEARCH, NULL, es);
	if (scan->desc.plan.why_underived != NULL)
		ExplainPropertyText("No Computed Key", scan->desc.plan.why_underived, es);
	htable_row_marks_explain(&scan->desc, es);
	ExplainPropertyText("HBase Direction", scan->desc.plan.reversed ? "reversed" : "forward", es);
	if (scan->desc.mapping->options->salt_buckets > 0)
		ExplainPropertyText("HBase Salt Buckets",
							psprintf(scan->desc.plan.merges_buckets
									 ? "%d, merged by key" : "%d", scan->desc.mapping->options->salt_buckets), es);
	explain_limit(node, ancestors, es);
	explain_clauses(node, ancestors, es);
}

static void
explain_analyze(const HtableScan *scan, HtableCounters counters, ExplainState *es)
{
	htable_source_each(scan->pipeline, explain, HTABLE_EXPLAIN_REUSE, &counters, es);
	if (skipped_parts(&scan->desc) != NIL)
		ExplainPropertyUInteger("HBase Skip Probes", NULL, counters.probes, es);
	if (scan->nranges >= 0)
		ExplainPropertyInteger("HBase Ranges", NULL, scan->nranges, es);
	htable_source_each(scan->pipeline, explain, HTABLE_EXPLAIN_COUNTERS, &counters, es);
}

void
htable_explain_pushed(ForeignScanState *node, ExplainState *es)
{
	explain_pushed(node, htable_explain_ancestors(node), es);
}

void
htableExplainForeignScan(ForeignScanState *node, ExplainState *es)
{
	List	   *ancestors = htable_explain_ancestors(node);
	const HtableScan *scan = node->fdw_state;
	HtableCounters counters = es->analyze ? htable_counters_get(node) : scan->desc.counters;

	htable_source_each(scan->pipeline, explain, HTABLE_EXPLAIN_ORIGIN, NULL, es);
	explain_full_scan(&scan->desc, es);
	explain_pushed(node, ancestors, es);
	explain_parts(&scan->desc, es);
	htable_source_each(scan->pipeline, explain, HTABLE_EXPLAIN_QUALS, &counters, es);
	if (es->verbose)
		explain_verbose(node, ancestors, es);
	if (es->analyze && (es->verbose || scan->desc.mapping->options->can->shows_counters))
		explain_analyze(scan, counters, es);
}
