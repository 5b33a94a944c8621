/*
 * statement.c
 *		Statements that write begin and end here: what is found out once for each of
 *		their relations, and who takes the rows.
 *
 * HBase can test under a row's lock that a column is absent, but not that the row
 * is.  So an exact INSERT needs a column that all rows have, the sentinel: the
 * row marker, or a NOT NULL column whose values are never empty, since HBase
 * takes an empty cell for none.
 */
#include "direct.h"
#include "fdw/read/source/index.h"
#include "change_common.h"

#include "executor/executor.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/memutils.h"
#include "utils/rls.h"

/* RETURNING cannot show what rows do not have; it is tried when they are written.  insert.c handles xmax. */
static void
refuse_syscolumns(List *returning, Index relation, const HtableMapping *mapping)
{
	Bitmapset  *offsets = NULL;

	pull_varattnos((Node *) returning, relation, &offsets);
	htable_syscolumns_refuse(bms_del_member(offsets, HTABLE_XMAX_OFFSET), mapping);
}

List *
htablePlanForeignModify(PlannerInfo *root, ModifyTable *plan, Index relation, int subplan_index)
{
	HtableMapping *mapping = htable_mapping_make(planner_rt_fetch(relation, root)->relid);
	Index		top = root->parse->resultRelation;
	List	   *planned;

	htable_modify_check(mapping, plan->operation);
	if (plan->operation == CMD_INSERT)
	{
		refuse_syscolumns(root->parse->returningList, relation, mapping);
		return NIL;
	}
	planned = lappend(htable_target_plan(root, relation, mapping, NULL), makeBoolean(htable_subplan_may_run_ahead(root)));
	if (plan->operation != CMD_UPDATE)
		return planned;
	planned = lappend(planned, htable_columns_set_from_themselves(root->processed_tlist, root->update_colnos, top,
																  planner_rt_fetch(top, root)->relid, mapping->relid));
	/* The last item is for EXPLAIN. */
	return lappend(planned, makeString(pstrdup(htable_direct_obstacle(root, plan, relation, mapping))));
}

/* ---- begin and end ---- */

/* NULL: it is no foreign table of ours. */
static String *
table_of(const RangeTblEntry *rte)
{
	char	   *name;

	if (rte->rtekind != RTE_RELATION || rte->relkind != RELKIND_FOREIGN_TABLE)
		return NULL;
	name = htable_mapping_cached_table(rte->relid);
	if (name == NULL && htable_has_relation(rte->relid))
		name = htable_hbase_table_of(rte->relid);
	return name != NULL ? makeString(name) : NULL;
}

/* The HBase tables of the statement, NIL for COPY: a String for each place in the range table, or NULL. */
static List *
tables_of(EState *estate)
{
	List	   *tables = NIL;
	ListCell   *lc;

	if (estate->es_plannedstmt == NULL)
		return NIL;
	foreach(lc, estate->es_range_table)
		tables = lappend(tables, table_of(lfirst_node(RangeTblEntry, lc)));
	return tables;
}

/*
 * Does the statement use the HBase table besides, by this foreign table or another?  The mode
 * is the weakest lock that counts: RowExclusiveLock asks whether it writes there.
 */
static bool
uses_table(const HtableModify *modify, LOCKMODE mode)
{
	Index		rti = 0;
	ListCell   *lc;

	foreach(lc, modify->tables)
	{
		if (++rti != modify->relinfo->ri_RangeTableIndex && lfirst(lc) != NULL &&
			exec_rt_fetch(rti, modify->estate)->rellockmode >= mode &&
			strcmp(strVal(lfirst(lc)), modify->mapping->table_name) == 0)
			return true;
	}
	return false;
}

/* PostgreSQL lets READ ONLY transactions write to whatever is temporary, and a foreign table may be. */
static void
refuse_read_only(const EState *estate, CmdType operation)
{
	const char *command = operation == CMD_UPDATE ? "UPDATE" : "DELETE";

	if (operation == CMD_INSERT)
		command = estate->es_plannedstmt != NULL ? "INSERT" : "COPY FROM";
	PreventCommandIfReadOnly(command);
	htable_refuse_if_read_only(command);
}

/* An INSERT that overwrites rows would give the role those that a policy hides, with the cells that it omits. */
static void
refuse_overwrite_under_row_security(const HtableModify *modify)
{
	const HtableTableOptions *options = modify->mapping->options;
	const ResultRelInfo *parent = modify->relinfo->ri_RootResultRelInfo;

	if (options->added_parent != NULL && parent != NULL &&
		(options->insert_mode == HTABLE_INSERT_MODE_UPSERT || options->write_mode == HTABLE_WRITE_BULK) &&
		check_enable_rls(RelationGetRelid(parent->ri_RelationDesc), modify->userid, true) == RLS_ENABLED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("cannot insert into table \"%s\" under row security",
						RelationGetRelationName(parent->ri_RelationDesc)),
				 errdetail("The option \"insert_mode\" or \"write_mode\" of its partition lets INSERT overwrite any row.")));
}

/*
 * HBase returns no labels, so a value that is written back would lose its own, and a delete marker without the label
 * would leave the cell.  Tables that a move has made, or that only PostgreSQL writes, have none.
 */
static void
refuse_labelled_cells(const HtableModify *modify)
{
	const HtableMapping *mapping = modify->mapping;
	const HtableTableOptions *options = mapping->options;

	if (options->visibility_labels == HTABLE_LABELS_NONE || options->exclusive || options->local_definition != NULL ||
		!htable_cluster_has_labels(modify->apply->connection, mapping->table_name) ||
		htable_is_copy_of_move(mapping->relid))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot change existing rows of foreign table \"%s\", since the cluster has visibility labels",
					mapping->relname),
			 errdetail("Labelled cells would become readable by all users, or survive their deletion."),
			 errhint("If no cell of the HBase table has a label, give the foreign table or its server the option "
					 "visibility_labels 'none'.")));
}

HtableModify *
htable_modify_begin(EState *estate, ResultRelInfo *relinfo, CmdType operation, bool may_load, bool explain_only,
					const HtableModify *before)
{
	HtableModify *modify = palloc0(sizeof(HtableModify));

	if (!explain_only)
		refuse_read_only(estate, operation);
	modify->operation = operation;
	modify->relinfo = relinfo;
	modify->estate = estate;
	modify->userid = compat_result_user(relinfo, estate);
	modify->mapping = htable_mapping_make(RelationGetRelid(relinfo->ri_RelationDesc));
	modify->sentinel = htable_mapping_sentinel(modify->mapping);
	/* Other foreign tables of the HBase table may lack that column. */
	if (modify->mapping->ttl != NULL)
		htable_note_expiring_cells(modify->mapping->table_name);
	if (operation == CMD_INSERT)
	{
		htable_indexes_check_write(modify->mapping, modify->userid, operation, NULL);
		refuse_overwrite_under_row_security(modify);
	}
	modify->policy = operation == CMD_INSERT ? WCO_RLS_INSERT_CHECK : WCO_RLS_UPDATE_CHECK;
	modify->tables = before != NULL ? before->tables : tables_of(estate);
	modify->has_triggers = before != NULL ? before->has_triggers : htable_statement_has_triggers(estate);
	htable_route_begin(modify, may_load, explain_only);
	if (operation != CMD_INSERT && !explain_only)
		refuse_labelled_cells(modify);
	if (uses_table(modify, NoLock))
		htable_route_rereads(modify);
	modify->writes_twice = modify->postpones && estate->es_plannedstmt->hasModifyingCTE && uses_table(modify, RowExclusiveLock);
	modify->temp = AllocSetContextCreate(estate->es_query_cxt, "htable_fdw rows to write",
										 ALLOCSET_DEFAULT_SIZES);
	relinfo->ri_FdwState = modify;
	return modify;
}

/* Returns a foreign partition of ours that rows of the statement have been routed to, or NULL. */
static const HtableModify *
routed_before(const EState *estate)
{
	ListCell   *lc;

	foreach(lc, estate->es_tuple_routing_result_relations)
	{
		const ResultRelInfo *relinfo = lfirst(lc);

		if (relinfo->ri_FdwRoutine != NULL && htable_is_ours(relinfo->ri_FdwRoutine) && relinfo->ri_FdwState != NULL)
			return relinfo->ri_FdwState;
	}
	return NULL;
}

static void
begin_insert(ModifyTableState *mtstate, ResultRelInfo *relinfo, List *returning,
			 bool explain_only)
{
	ModifyTable *plan = (ModifyTable *) mtstate->ps.plan;
	EState	   *estate = mtstate->ps.state;
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	HtableModify *modify = htable_modify_begin(estate, relinfo, CMD_INSERT, mtstate->operation == CMD_INSERT, explain_only, routed_before(estate));

	/* rows that an UPDATE moves here */
	if (mtstate->operation == CMD_UPDATE)
		modify->policy = WCO_RLS_UPDATE_CHECK;
	if (!explain_only && (modify->mapping->options->insert_mode == HTABLE_INSERT_MODE_UPSERT ||
						  modify->mode == HTABLE_WRITE_BULK ||
						  (plan != NULL && plan->onConflictAction == ONCONFLICT_UPDATE)))
		refuse_labelled_cells(modify);
	htable_insert_begin(modify, mtstate, returning);
	if (plan != NULL && plan->onConflictAction != ONCONFLICT_NONE && !modify->insert->does_nothing && !modify->insert->is_blind_upsert)
		htable_conflict_begin(modify, mtstate, returning);
	if (plan != NULL && plan->onConflictAction != ONCONFLICT_NONE)
		htable_upsert_batches_begin(modify, mtstate, returning);
	MemoryContextSwitchTo(caller);
}

/*
 * The relation before this one, if it is ours: what is the same for all relations
 * of a statement is found out once, since there may be thousands.
 */
static const HtableModify *
modify_before(ModifyTableState *mtstate, ResultRelInfo *relinfo)
{
	if (relinfo == mtstate->resultRelInfo ||
		relinfo[-1].ri_FdwRoutine == NULL || relinfo[-1].ri_usesFdwDirectModify ||
		relinfo[-1].ri_FdwRoutine->BeginForeignModify != htableBeginForeignModify)
		return NULL;
	return relinfo[-1].ri_FdwState;
}

/*
 * Where the relation is in the plan's lists.  What core counts are those that were
 * not pruned when the statement began (from PostgreSQL 18 on).
 */
static int
place_of(const ModifyTable *plan, Index relation)
{
	ListCell   *lc;

	foreach(lc, plan->resultRelations)
	{
		if (lfirst_int(lc) == (int) relation)
			return foreach_current_index(lc);
	}
	elog(ERROR, "a relation to be written to is not in the plan");
	return -1;
}

void
htableBeginForeignModify(ModifyTableState *mtstate, ResultRelInfo *relinfo, List *private,
						 int subplan_index, int eflags)
{
	ModifyTable *plan = (ModifyTable *) mtstate->ps.plan;
	int			place = place_of(plan, relinfo->ri_RangeTableIndex);
	List	   *returning = plan->returningLists == NIL ? NIL : list_nth(plan->returningLists, place);
	const HtableModify *before = modify_before(mtstate, relinfo);
	bool		explain_only = (eflags & EXEC_FLAG_EXPLAIN_ONLY) != 0;

	/* core has not put RETURNING into relinfo yet */
	if (mtstate->operation == CMD_INSERT)
		begin_insert(mtstate, relinfo, returning, explain_only);
	else
		htable_change_begin(htable_modify_begin(mtstate->ps.state, relinfo, mtstate->operation, false, explain_only, before),
							outerPlan(plan), list_nth(plan->fdwPrivLists, place), returning, before);
	if (mtstate->operation == CMD_UPDATE)
		htable_update_merge_maps(relinfo->ri_FdwState,
								 list_nth(list_nth(plan->fdwPrivLists, place), HTABLE_TARGET_PLAN_LENGTH + 1));
	if (mtstate->operation != CMD_INSERT)
		htable_current_rows_begin(mtstate, relinfo->ri_FdwState, place,
								  boolVal(list_nth(list_nth(plan->fdwPrivLists, place), HTABLE_TARGET_PLAN_LENGTH)));
}

/* COPY, and rows that come by way of a partitioned table. */
void
htableBeginForeignInsert(ModifyTableState *mtstate, ResultRelInfo *relinfo)
{
	ModifyTable *plan = (ModifyTable *) mtstate->ps.plan;

	if (plan != NULL && plan->operation == CMD_UPDATE &&
		(relinfo->ri_usesFdwDirectModify || relinfo->ri_FdwState != NULL))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot move rows into foreign table \"%s\", which the statement updates, too",
						RelationGetRelationName(relinfo->ri_RelationDesc))));
	/* COPY checks privileges before it loads the library. */
	if (plan == NULL && relinfo->ri_RootResultRelInfo == NULL)
		(void) htable_may_name_partition(RelationGetRelid(relinfo->ri_RelationDesc), GetUserId(), 0, true);
	begin_insert(mtstate, relinfo, relinfo->ri_returningList, false);
	if (plan != NULL)
		refuse_syscolumns(relinfo->ri_returningList, linitial_int(plan->resultRelations),
						  ((HtableModify *) relinfo->ri_FdwState)->mapping);
}

void
htableEndForeignModify(EState *estate, ResultRelInfo *relinfo)
{
	HtableModify *modify = relinfo->ri_FdwState;

	if (modify == NULL || modify->apply == NULL)
		return;
	if (modify->insert != NULL)
		htable_insert_end(modify);
	else
		htable_change_end(modify);
	htable_sizes_add(modify->apply->connection, modify->mapping->table_name,
					 modify->mapping->relid, modify->added);
	htable_route_end(modify);
}
