/*
 * allowed_changes.c
 *		Decides for which UPDATEs and DELETEs the batches together do what the whole statement does.
 *
 * That is so if the outcome for a row depends on nothing that the statement changes in other rows, and if running it
 * again for a skipped row has no further effect.  DDL may run between batches, so each of them is checked.
 */
#include "batches.h"
#include "fdw/core/base/compat_ddl.h"
#include "fdw/ddl/foreign_keys/foreign_keys.h"
#include "fdw/write/modify/modify.h"

#include "access/table.h"
#include "access/tableam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "pgstat.h"
#include "rewrite/rewriteHandler.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

/* Changed rows that are read from the transaction's buffer at a time. */
#define CHANGES_PER_READ	200

/* ---- the query ---- */

/*
 * Compiled functions that parallel workers may run read no tables of users.  Those for random numbers and sequences
 * are restricted only because of their state.
 */
static bool
refuse_function_that_may_read(Oid function, void *unused)
{
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	const FormData_pg_proc *form = (Form_pg_proc) GETSTRUCT(tuple);
	const char *name = NameStr(form->proname);
	bool		is_builtin = function < FirstNormalObjectId;
	bool		is_compiled = is_builtin || form->prolang == ClanguageId;
	bool		draws_number = is_builtin && (strncmp(name, "random", strlen("random")) == 0 ||
											  strcmp(name, "nextval") == 0);
	bool		is_allowed = form->provolatile == PROVOLATILE_IMMUTABLE || draws_number ||
		(is_compiled && form->proparallel == PROPARALLEL_SAFE);

	/* The catalog calls every aggregate IMMUTABLE, whatever its support functions do. */
	if (form->prokind == PROKIND_AGGREGATE && !is_builtin)
		htable_refuse_batches(psprintf("The aggregate %s is not built in, and so might read rows that earlier batches "
									   "have changed.", format_procedure(function)));
	ReleaseSysCache(tuple);
	if (!is_allowed)
		htable_refuse_batches(psprintf("The function %s is not IMMUTABLE, and so might read rows that earlier batches "
									   "have changed.", format_procedure(function)));
	return false;
}

static bool
check_expressions(Node *node, void *unused)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, check_expressions, NULL, 0);
	if (IsA(node, TableSampleClause))
		htable_refuse_batches("It has TABLESAMPLE, which would be drawn again for each batch.");
	(void) check_functions_in_node(node, refuse_function_that_may_read, NULL);
	return expression_tree_walker(node, check_expressions, NULL);
}

static void
check_query(Query *query)
{
	const RangeTblEntry *target = rt_fetch(query->resultRelation, query->rtable);
	bool		may_be_in_hbase = target->relkind == RELKIND_PARTITIONED_TABLE ||
		htable_is_hbase_foreign_table(target->relid);
	Query		conditions = *query;

	if (query->commandType == CMD_INSERT || !may_be_in_hbase)
		htable_refuse_batches("It is not an UPDATE or DELETE of a foreign table in HBase.");
	(void) check_expressions((Node *) query, NULL);
	conditions.targetList = NIL;
	if (contain_volatile_functions((Node *) &conditions))
		htable_refuse_batches("It calls a volatile function outside SET, and would test its rows twice.");
	if (query->hasSubLinks && contain_volatile_functions((Node *) query->targetList))
		htable_refuse_batches("It has both a volatile function and a subquery.");
}

/* Spares the search for the rows the columns, the errors and the sequences of the new values. */
static void
set_columns_to_null(Query *query)
{
	foreach_ptr(TargetEntry, entry, query->targetList)
	{
		const Node *value = (Node *) entry->expr;

		entry->expr = (Expr *) makeNullConst(exprType(value), exprTypmod(value), exprCollation(value));
	}
}

/* ---- the plan ---- */

static void
check_triggers(Relation rel, const HtableBatchTarget *target)
{
	int			event = target->is_deleted_from ? TRIGGER_TYPE_DELETE : TRIGGER_TYPE_UPDATE;

	if (rel->trigdesc == NULL)
		return;
	for (int i = 0; i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if ((trigger->tgtype & event) == 0 || trigger->tgenabled == TRIGGER_DISABLED)
			continue;
		if (!target->is_exclusive)
			htable_refuse_batches("Its table is shared and has a trigger, which could fire twice for one row.");
		if (htable_trigger_is_of_user(trigger) && !TRIGGER_FOR_ROW(trigger->tgtype))
			htable_refuse_batches("Its table has a statement trigger, which would fire for each batch.");
	}
	if (!target->is_deleted_from)
		return;
	foreach_ptr(const HtableForeignKey, key, htable_fkeys_of_table(target->relid))
	{
		if (key->from.relid == key->to.relid)
			htable_refuse_batches("Its table has a foreign key to itself.");
	}
}

static void
check_other_tables(const PlannedStmt *plan, Index target, const char *table_name)
{
	foreach_ptr(const RangeTblEntry, rte, plan->rtable)
	{
		bool		is_other_table = rte->rtekind == RTE_RELATION && foreach_current_index(rte) + 1 != target;

		if (is_other_table && htable_is_hbase_foreign_table(rte->relid) &&
			strcmp(htable_hbase_table_of(rte->relid), table_name) == 0)
			htable_refuse_batches("It reads its HBase table a second time, and would see earlier batches.");
	}
}

Bitmapset *
htable_add_inputs_of_generated(Relation rel, Bitmapset *offsets)
{
	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		bool		is_generated = TupleDescAttr(RelationGetDescr(rel), attnum - 1)->attgenerated != '\0';

		if (is_generated && bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, offsets))
			pull_varattnos(build_column_default(rel, attnum), 1, &offsets);
	}
	return offsets;
}

static void
check_modification(const HtableModify *modify)
{
	const HtableMapping *mapping = modify->mapping;
	Bitmapset  *keys = NULL;

	if (mapping->options->shape != HTABLE_SHAPE_ROW)
		htable_refuse_batches("Its table does not have shape \"row\".");
	htable_refuse_other_write_mode(modify->relinfo, HTABLE_WRITE_TRANSACTION);
	if (!htable_may_read_key(mapping))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for the row key of foreign table \"%s\"", mapping->relname),
				 errdetail("A run keeps the keys of its rows, and shows them to its caller.")));
	if (modify->operation == CMD_DELETE)
		return;
	/* PostgreSQL's own set of updated generated columns has all of them if the table has a BEFORE trigger. */
	for (int i = 0; i < mapping->nkeys; i++)
		keys = bms_add_member(keys, mapping->keys[i].column->attnum - FirstLowInvalidHeapAttributeNumber);
	keys = htable_add_inputs_of_generated(modify->relinfo->ri_RelationDesc, keys);
	if (bms_overlap(keys, ExecGetUpdatedCols(modify->relinfo, modify->estate)))
		htable_refuse_batches("It sets a column of the row key.");
}

QueryDesc *
htable_start_allowed_change(const char *statement, HtableBatchTarget *target, bool finds_only)
{
	Query	   *query = htable_analyze_for_batches(statement);
	const ModifyTableState *state;
	const HtableModify *modify;
	QueryDesc  *desc;
	bool		has_no_partition;

	check_query(query);
	if (finds_only)
		set_columns_to_null(query);
	htable_override_setting("htable_fdw.write_mode", "transaction");
	desc = htable_start_batch_statement(query, statement);
	state = castNode(ModifyTableState, desc->planstate);
	has_no_partition = state->resultRelInfo->ri_RelationDesc->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	if (has_no_partition && !OidIsValid(target->relid))
		return desc;
	/* The parent that htable_add_parent makes has a single partition. */
	if (list_length(castNode(ModifyTable, state->ps.plan)->resultRelations) != 1 || state->mt_nrels != 1 ||
		!htable_is_hbase_foreign_table(RelationGetRelid(state->resultRelInfo->ri_RelationDesc)))
		htable_refuse_batches("Its plan does not change exactly one foreign table. Name one partition or child in "
							  "each call, with ONLY.");
	modify = state->resultRelInfo->ri_FdwState;
	check_modification(modify);
	if (OidIsValid(target->relid) && target->relid != modify->mapping->relid)
		htable_refuse_batches("Its table has been replaced.");
	*target = (HtableBatchTarget) {modify->mapping->relid, modify->origin.is_exclusive, state->operation == CMD_DELETE};
	htable_current_batch.target = state->resultRelInfo->ri_RangeTableIndex;
	check_other_tables(desc->plannedstmt, htable_current_batch.target, modify->mapping->table_name);
	check_triggers(state->resultRelInfo->ri_RelationDesc, target);
	if (state->rootResultRelInfo != state->resultRelInfo)
		check_triggers(state->rootResultRelInfo->ri_RelationDesc, target);
	return desc;
}

/* ---- after a batch ---- */

/* Does the transaction write a row of a foreign table's HBase table that is not among the first nkeys of the batch? */
static bool
writes_other_rows(Oid relid, int nkeys)
{
	HtablePending *pending = htable_pending_find(GetForeignServerIdByRelId(relid), htable_hbase_table_of(relid));
	HtableVisibleChange seen[CHANGES_PER_READ];
	rc_bytes	from = htable_text_bytes("");
	int			n = CHANGES_PER_READ;

	if (pending == NULL)
		return false;
	while (n == CHANGES_PER_READ)
	{
		n = htable_pending_read_in_key_order(pending, from, from.len == 0, HTABLE_NEWEST, CHANGES_PER_READ, seen);
		for (int i = 0; i < n; i++)
		{
			from = seen[i].key;
			if (rc_netrow_has_writes(&seen[i].net) &&
				bsearch(&from, htable_current_batch.keys, nkeys, sizeof(rc_bytes), htable_bytes_order) == NULL)
				return true;
		}
	}
	return false;
}

/* A cascade locks its table even if it finds no row.  The statistics show whether it has changed one. */
static bool
may_have_written_table(Oid relid)
{
	LOCKTAG		tag;
	Relation	rel;
	bool		is_unchanged;

	if (htable_is_hbase_foreign_table(relid))
		return writes_other_rows(relid, 0);
	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	if (!compat_lock_is_held(&tag, RowExclusiveLock))
		return false;
	rel = table_open(relid, NoLock);
	is_unchanged = rel->rd_tableam == GetHeapamTableAmRoutine() && pgstat_should_count_relation(rel) &&
		rel->pgstat_info->trans == NULL;
	table_close(rel, NoLock);
	return !is_unchanged;
}

void
htable_refuse_if_input_was_changed(const PlannedStmt *plan)
{
	Oid			target = rt_fetch(htable_current_batch.target, plan->rtable)->relid;

	/* Deferred triggers would otherwise fire after this check. */
	(void) htable_run_sql(InvalidOid, "SET CONSTRAINTS ALL IMMEDIATE");
	if (writes_other_rows(target, htable_current_batch.nkeys))
		htable_refuse_batches("A trigger or a foreign key changes other rows of its table.");
	foreach_ptr(const RangeTblEntry, rte, plan->rtable)
	{
		bool		has_rows = rte->rtekind == RTE_RELATION && rte->relkind != RELKIND_VIEW &&
			rte->relkind != RELKIND_PARTITIONED_TABLE;

		if (has_rows && rte->relid != target && may_have_written_table(rte->relid))
			htable_refuse_batches(psprintf("A trigger or a foreign key writes the table \"%s\", which it reads.",
										   get_rel_name(rte->relid)));
	}
}
