/*
 * allowed_loads.c
 *		Decides which INSERTs from files may run for groups of these, and which may run twice for one file.
 *
 * The groups together do what the whole statement does if each record makes its rows regardless of the other records,
 * and of the time.  DDL may run between groups, so each of them is checked.
 */
#include "loads.h"
#include "fdw/ddl/alter/alter.h"
#include "fdw/write/modify/modify.h"

#include "access/table.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"

/* ---- the table of files ---- */

static bool
is_file_table(Oid relid)
{
	return htable_table_uses_our_wrapper(relid) && htable_is_file_table(relid);
}

/* Collects the OID of each table that a query names, once for each time. */
static bool
collect_tables(Node *node, void *tables)
{
	const RangeTblEntry *rte;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, collect_tables, tables, QTW_EXAMINE_RTES_BEFORE);
	if (!IsA(node, RangeTblEntry))
		return expression_tree_walker(node, collect_tables, tables);
	/* The entry of EXCLUDED has the kind of a composite type. */
	rte = (const RangeTblEntry *) node;
	if (rte->rtekind == RTE_RELATION && rte->relkind != RELKIND_COMPOSITE_TYPE)
		*(List **) tables = lappend_oid(*(List **) tables, rte->relid);
	return false;
}

static bool query_passes_records_on(Query *query, const List *outer_queries);

static bool
cte_passes_records_on(const RangeTblEntry *rte, const List *queries)
{
	const List *definers = list_copy_tail(queries, (int) rte->ctelevelsup);
	ListCell   *lc;

	foreach(lc, ((const Query *) linitial(definers))->cteList)
	{
		const CommonTableExpr *cte = lfirst(lc);

		if (strcmp(cte->ctename, rte->ctename) == 0 && cte->cterefcount == 1 && !cte->cterecursive)
			return query_passes_records_on(castNode(Query, cte->ctequery), definers);
	}
	return false;
}

/*
 * Does an item of FROM read a table of files once, and return rows only for its records?  `queries` has the item's
 * query, and then the enclosing ones.
 */
static bool
item_passes_records_on(Node *item, const List *queries)
{
	const RangeTblEntry *rte;

	if (IsA(item, JoinExpr))
	{
		const JoinExpr *join = (const JoinExpr *) item;
		bool		keeps_left = join->jointype == JOIN_INNER || join->jointype == JOIN_LEFT;
		bool		keeps_right = join->jointype == JOIN_INNER || join->jointype == JOIN_RIGHT;

		return (keeps_left && item_passes_records_on(join->larg, queries)) ||
			(keeps_right && item_passes_records_on(join->rarg, queries));
	}
	rte = rt_fetch(castNode(RangeTblRef, item)->rtindex, ((const Query *) linitial(queries))->rtable);
	if (rte->rtekind == RTE_SUBQUERY)
		return !rte->lateral && query_passes_records_on(rte->subquery, queries);
	if (rte->rtekind == RTE_CTE)
		return cte_passes_records_on(rte, queries);
	return rte->rtekind == RTE_RELATION && is_file_table(rte->relid) && !(rte->inh && has_subclass(rte->relid));
}

static void
check_query_above_files(const Query *query, const Query *insert)
{
	if (query->hasAggs || query->hasWindowFuncs || query->groupingSets != NIL || query->havingQual != NULL)
		htable_refuse_batches("It has an aggregate or a window function, which would see only some of the files.");
	if ((query->distinctClause != NIL || query->groupClause != NIL) && insert->onConflict == NULL)
		htable_refuse_batches("It has DISTINCT or GROUP BY without ON CONFLICT, and would see only some of the files.");
	if (query->limitCount != NULL || query->limitOffset != NULL)
		htable_refuse_batches("It has LIMIT or OFFSET, so a file would count as loaded without all its records.");
	if (contain_mutable_functions((Node *) query->jointree))
		htable_refuse_batches("Its conditions are not IMMUTABLE, so a file would count as loaded without the records "
							  "that qualify later.");
}

static bool
query_passes_records_on(Query *query, const List *outer_queries)
{
	const List *queries = lcons(query, list_copy(outer_queries));
	ListCell   *lc;

	check_stack_depth();
	foreach(lc, query->jointree->fromlist)
	{
		if (!item_passes_records_on(lfirst(lc), queries))
			continue;
		check_query_above_files(query, llast(queries));
		return true;
	}
	return false;
}

static Oid
find_table_of_files(Query *query, const List *tables)
{
	List	   *sources = NIL;
	const ListCell *lc;

	foreach(lc, tables)
	{
		if (is_file_table(lfirst_oid(lc)))
			sources = lappend_oid(sources, lfirst_oid(lc));
	}
	if (query->commandType != CMD_INSERT || list_length(sources) != 1)
		htable_refuse_batches("It is not an INSERT that names one table of files, once.");
	if (!query_passes_records_on(query, NIL))
		htable_refuse_batches("Its table of files must be in FROM, without children, and not below LATERAL, a set "
							  "operation or the nullable side of an outer join.");
	return linitial_oid(sources);
}

/* ---- running it again ---- */

/* May an expression of a query have another value for the same record?  `insert` is the whole statement. */
static bool
may_vary(Node *expression, const Query *query, Query *insert)
{
	ListCell   *lc;

	foreach(lc, pull_vars_of_level(expression, 0))
	{
		const Var  *var = IsA(lfirst(lc), Var) ? lfirst(lc) : NULL;
		const RangeTblEntry *rte = var != NULL ? rt_fetch(var->varno, query->rtable) : NULL;

		if (rte != NULL && rte->rtekind == RTE_RELATION)
			continue;
		if (rte == NULL || rte->rtekind != RTE_SUBQUERY || rte->lateral || var->varattno <= 0)
			return contain_mutable_functions((Node *) insert);
		if (may_vary((Node *) get_tle_by_resno(rte->subquery->targetList, var->varattno)->expr, rte->subquery, insert))
			return true;
	}
	return contain_mutable_functions(expression);
}

/* Returns the columns by which a record finds its former row, offset as by pull_varattnos; NULL stands for all. */
static Bitmapset *
key_columns(const Query *query, Oid relid)
{
	const HtableMapping *mapping = htable_is_hbase_foreign_table(relid) ? htable_mapping_make(relid) : NULL;
	Bitmapset  *columns = NULL;

	if (query->onConflict != NULL)
		pull_varattnos((Node *) query->onConflict->arbiterElems, query->resultRelation, &columns);
	for (int i = 0; mapping != NULL && mapping->options->shape == HTABLE_SHAPE_ROW && i < mapping->nkeys; i++)
		columns = bms_add_member(columns, mapping->keys[i].column->attnum - FirstLowInvalidHeapAttributeNumber);
	return columns;
}

static bool
is_repeatable(Query *query, const List *tables)
{
	Oid			relid = rt_fetch(query->resultRelation, query->rtable)->relid;
	const Bitmapset *keys = key_columns(query, relid);
	bool		reads_target = list_member_oid(list_delete_oid(list_copy(tables), relid), relid);
	Bitmapset  *old_values = NULL;
	ListCell   *lc;

	if (query->onConflict != NULL)
		pull_varattnos((Node *) query->onConflict->onConflictSet, query->resultRelation, &old_values);
	if (reads_target || old_values != NULL || contain_volatile_functions_not_nextval((Node *) query))
		return false;
	foreach(lc, query->targetList)
	{
		const TargetEntry *entry = lfirst(lc);
		bool		is_key = keys == NULL || bms_is_member(entry->resno - FirstLowInvalidHeapAttributeNumber, keys);

		if (is_key && may_vary((Node *) entry->expr, query, query))
			return false;
	}
	return true;
}

/* ---- the target ---- */

/* The numbers of the target's partitions of each kind.  A table without partitions counts as one. */
typedef struct Partitions
{
	int			all;
	int			foreign;
	int			keyed;			/* In HBase, where every table has a key. */
	int			overwriting;	/* Also with insert_mode "upsert", or in mode "bulk". */
	int			bulk;
	bool		has_triggers;
} Partitions;

static bool
has_insert_trigger_of_user(Relation rel)
{
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if (TRIGGER_FOR_INSERT(trigger->tgtype) && trigger->tgenabled != TRIGGER_DISABLED &&
			htable_trigger_is_of_user(trigger))
			return true;
	}
	return false;
}

static void
count_partition(Partitions *partitions, Relation rel)
{
	const HtableMapping *mapping;
	bool		is_bulk;

	if (rel->rd_rel->relpersistence == RELPERSISTENCE_UNLOGGED)
		htable_refuse_batches("Its table is unlogged, so a crash would empty it while its files count as loaded.");
	partitions->has_triggers |= has_insert_trigger_of_user(rel);
	partitions->all += rel->rd_rel->relkind != RELKIND_PARTITIONED_TABLE;
	partitions->foreign += rel->rd_rel->relkind == RELKIND_FOREIGN_TABLE;
	if (!htable_is_hbase_foreign_table(RelationGetRelid(rel)))
		return;
	mapping = htable_mapping_make(RelationGetRelid(rel));
	is_bulk = htable_write_mode(mapping, makeNode(EState), GetUserId()) == HTABLE_WRITE_BULK;
	partitions->bulk += is_bulk;
	partitions->keyed++;
	partitions->overwriting += is_bulk || mapping->options->insert_mode == HTABLE_INSERT_MODE_UPSERT;
}

/* Returns the table whose OID the log has, so that htable_add_parent and htable_remove_parent keep its rows valid. */
static Oid
survey_target(Oid relid, Partitions *partitions)
{
	List	   *members = list_make1_oid(relid);
	ListCell   *lc;

	if (get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE)
		members = find_all_inheritors(relid, AccessShareLock, NULL);
	foreach(lc, members)
	{
		Relation	rel = table_open(lfirst_oid(lc), NoLock);

		count_partition(partitions, rel);
		table_close(rel, NoLock);
		if (htable_added_parent(lfirst_oid(lc)) == relid)
			relid = lfirst_oid(lc);
	}
	return relid;
}

static HtableLoad
describe_load(const char *statement, Query *query)
{
	const OnConflictExpr *clause = query->onConflict;
	bool		has_arbiter = clause != NULL && (clause->arbiterElems != NIL || OidIsValid(clause->constraint));
	HtableLoad	load = {statement};
	Partitions	partitions = {0};
	List	   *tables = NIL;

	(void) collect_tables((Node *) query, &tables);
	load.server = GetForeignServer(GetForeignServerIdByRelId(find_table_of_files(query, tables)))->servername;
	load.target = survey_target(rt_fetch(query->resultRelation, query->rtable)->relid, &partitions);
	load.is_local = partitions.foreign == 0;
	load.is_bulk = partitions.bulk == partitions.all;
	load.is_upsert = has_arbiter || (clause != NULL ? partitions.keyed : partitions.overwriting) == partitions.all;
	load.is_repeatable = is_repeatable(query, tables);

	/* DO NOTHING would keep a partition from overwriting, and a trigger from firing for the rows that are written. */
	load.can_complete = load.is_repeatable && !partitions.has_triggers &&
		(clause != NULL || load.is_upsert || partitions.overwriting == 0);
	return load;
}

QueryDesc *
htable_start_allowed_load(HtableLoad *load, bool completes)
{
	Query	   *query = htable_analyze_for_batches(load->statement);
	HtableLoad	current = describe_load(load->statement, query);
	const ResultRelInfo *result;
	QueryDesc  *desc;

	if (OidIsValid(load->target) && (load->target != current.target || strcmp(load->server, current.server) != 0))
		htable_refuse_batches("One of its tables has been replaced.");
	current.server = OidIsValid(load->target) ? load->server : current.server;
	*load = current;
	if (completes && query->onConflict == NULL && !load->is_upsert)
	{
		query->onConflict = makeNode(OnConflictExpr);
		query->onConflict->action = ONCONFLICT_NOTHING;
	}
	/* In mode "through", a damaged file would leave its first records. */
	if (!load->is_bulk)
		htable_override_setting("htable_fdw.write_mode", "transaction");
	desc = htable_start_batch_statement(query, load->statement);
	result = castNode(ModifyTableState, desc->planstate)->resultRelInfo;
	if (htable_is_hbase_foreign_table(RelationGetRelid(result->ri_RelationDesc)))
		htable_refuse_other_write_mode(result, load->is_bulk ? HTABLE_WRITE_BULK : HTABLE_WRITE_TRANSACTION);
	return desc;
}
