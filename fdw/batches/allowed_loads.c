/*
 * allowed_loads.c
 *		Decides which INSERTs from files may run for groups of these, and which may run twice for one file.
 *
 * The groups together do what the whole statement does if each record makes its rows regardless of the other records,
 * and of the time.  DDL may run between groups, so each of them is checked.
 */
#include "file_loads.h"
#include "fdw/ddl/alter/alter.h"
#include "fdw/write/modify/modify.h"

#include "access/table.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "storage/bufmgr.h"

/* ---- following values through subqueries ---- */

/* Below, `queries` is a list of a query, and then of those that enclose it. */

static const CommonTableExpr *
find_cte(const RangeTblEntry *rte, const List *queries)
{
	foreach_ptr(const CommonTableExpr, expr, ((const Query *) list_nth(queries, (int) rte->ctelevelsup))->cteList)
	{
		if (strcmp(expr->ctename, rte->ctename) == 0)
			return expr;
	}
	elog(ERROR, "could not find CTE \"%s\"", rte->ctename);
}

/* Returns such a list for a subquery or a CTE.  Returns NIL for other entries, and within a CTE for itself. */
static List *
enter_subquery(const RangeTblEntry *rte, const List *queries)
{
	if (rte->rtekind == RTE_SUBQUERY)
		return lcons(rte->subquery, list_copy(queries));
	if (rte->rtekind != RTE_CTE || rte->self_reference)
		return NIL;
	return lcons(find_cte(rte, queries)->ctequery, list_copy_tail(queries, (int) rte->ctelevelsup));
}

typedef bool (*ExpressionTest) (Node *expression);

static bool depends_on(ExpressionTest test, Node *expression, const List *queries);

static bool
column_depends_on(ExpressionTest test, const Var *column, const List *queries)
{
	const RangeTblEntry *rte = rt_fetch(column->varno, ((const Query *) linitial(queries))->rtable);
	const List *inner = enter_subquery(rte, queries);

	if (inner != NIL)
	{
		Query	   *subquery = linitial(inner);

		if (subquery->setOperations != NULL || column->varattno <= 0)
			return depends_on(test, (Node *) subquery, inner);
		return depends_on(test, (Node *) get_tle_by_resno(subquery->targetList, column->varattno), inner);
	}
	switch (rte->rtekind)
	{
		case RTE_RELATION:
		case RTE_CTE:
			return false;
		case RTE_FUNCTION:
			return depends_on(test, (Node *) rte->functions, queries);
		case RTE_JOIN:
			return depends_on(test, (Node *) rte->joinaliasvars, queries);
		case RTE_VALUES:
			return depends_on(test, (Node *) rte->values_lists, queries);
		default:
			return test(linitial(queries));
	}
}

/* Does an expression meet a test, or one from which it gets a value?  In doubt it does. */
static bool
depends_on(ExpressionTest test, Node *expression, const List *queries)
{
	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	for (int level = 0; level < list_length(queries); level++)
	{
		foreach_ptr(const Var, column, pull_vars_of_level(expression, level))
		{
			if (column_depends_on(test, column, list_copy_tail(queries, level)))
				return true;
		}
	}
	return test(expression);
}

/* ---- running it again ---- */

/* Apart from two, PostgreSQL's own STABLE functions with arguments depend at most on the settings that casts use. */
static bool
function_is_like_cast(Oid function)
{
	if (function >= FirstNormalObjectId || func_volatile(function) != PROVOLATILE_STABLE)
		return false;
	return get_func_nargs(function) > 0 && strcmp(get_func_name(function), "age") != 0 &&
		strcmp(get_func_name(function), "current_setting") != 0;
}

static bool
function_may_vary(Oid function, void *unused)
{
	return !function_is_like_cast(function) && func_volatile(function) != PROVOLATILE_IMMUTABLE;
}

static bool
find_varying_value(Node *node, void *unused)
{
	if (node == NULL)
		return false;
	if (IsA(node, SQLValueFunction) || IsA(node, NextValueExpr) ||
		check_functions_in_node(node, function_may_vary, NULL))
		return true;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, find_varying_value, NULL, 0);
	return expression_tree_walker(node, find_varying_value, NULL);
}

static bool
has_varying_value(Node *expression)
{
	return find_varying_value(expression, NULL);
}

/* May a record get another key each time?  If the columns of the key are not known, all count. */
static bool
key_may_vary(Query *insert)
{
	Oid			relid = rt_fetch(insert->resultRelation, insert->rtable)->relid;
	const HtableMapping *mapping = htable_is_hbase_foreign_table(relid) ? htable_mapping_make(relid) : NULL;
	Relation	rel = table_open(relid, NoLock);
	Bitmapset  *keys = NULL;

	if (insert->onConflict != NULL)
		pull_varattnos((Node *) insert->onConflict->arbiterElems, insert->resultRelation, &keys);
	if (mapping != NULL && mapping->options->shape == HTABLE_SHAPE_ROW)
	{
		for (int i = 0; i < mapping->nkeys; i++)
			keys = bms_add_member(keys, mapping->keys[i].column->attnum - FirstLowInvalidHeapAttributeNumber);
	}
	keys = htable_add_inputs_of_generated(rel, keys);
	table_close(rel, NoLock);
	foreach_ptr(TargetEntry, entry, insert->targetList)
	{
		bool		is_key = keys == NULL || bms_is_member(entry->resno - FirstLowInvalidHeapAttributeNumber, keys);

		if (is_key && depends_on(has_varying_value, (Node *) entry, list_make1(insert)))
			return true;
	}
	return false;
}

/* Does an assignment of DO UPDATE use a former value, other than its column's own in COALESCE, GREATEST or LEAST? */
static bool
accumulates(const TargetEntry *assignment, Index target)
{
	List	   *choices = list_make1(assignment->expr);

	if (IsA(assignment->expr, CoalesceExpr))
		choices = ((CoalesceExpr *) assignment->expr)->args;
	else if (IsA(assignment->expr, MinMaxExpr))
		choices = ((MinMaxExpr *) assignment->expr)->args;
	foreach_ptr(Node, choice, choices)
	{
		bool		is_own_column = IsA(choice, Var) && ((Var *) choice)->varattno == assignment->resno;

		if (!is_own_column && bms_is_member(target, pull_varnos(NULL, choice)))
			return true;
	}
	return false;
}

static bool
is_repeatable(Query *insert, const List *tables)
{
	Oid			relid = rt_fetch(insert->resultRelation, insert->rtable)->relid;
	bool		reads_target = list_member_oid(list_delete_oid(list_copy(tables), relid), relid);

	if (reads_target || contain_volatile_functions_not_nextval((Node *) insert) || key_may_vary(insert))
		return false;
	if (insert->onConflict == NULL)
		return true;
	foreach_ptr(const TargetEntry, assignment, insert->onConflict->onConflictSet)
	{
		if (accumulates(assignment, insert->resultRelation))
			return false;
	}
	return true;
}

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

static bool query_passes_records_on(const List *queries);

/*
 * Does an item of FROM read a table of files once, and return rows only for its records?  `queries` has the item's
 * query, and then the enclosing ones.
 */
static bool
item_passes_records_on(Node *item, const List *queries)
{
	const RangeTblEntry *rte;
	const List *inner;

	if (IsA(item, JoinExpr))
	{
		const JoinExpr *join = (const JoinExpr *) item;
		bool		keeps_left = join->jointype == JOIN_INNER || join->jointype == JOIN_LEFT;
		bool		keeps_right = join->jointype == JOIN_INNER || join->jointype == JOIN_RIGHT;

		return (keeps_left && item_passes_records_on(join->larg, queries)) ||
			(keeps_right && item_passes_records_on(join->rarg, queries));
	}
	rte = rt_fetch(castNode(RangeTblRef, item)->rtindex, ((const Query *) linitial(queries))->rtable);
	if (rte->rtekind == RTE_CTE && (find_cte(rte, queries)->cterefcount > 1 || find_cte(rte, queries)->cterecursive))
		return false;
	if ((inner = enter_subquery(rte, queries)) != NIL)
		return !rte->lateral && query_passes_records_on(inner);
	return rte->rtekind == RTE_RELATION && is_file_table(rte->relid) && !(rte->inh && has_subclass(rte->relid));
}

static void
check_query_above_files(const List *queries)
{
	const Query *query = linitial(queries);
	Query	   *insert = llast(queries);
	bool		drops_duplicates = query->distinctClause != NIL || query->groupClause != NIL;

	if (query->hasAggs || query->hasWindowFuncs || query->groupingSets != NIL || query->havingQual != NULL)
		htable_refuse_batches("It has an aggregate or a window function, which would see only some of the files.");
	if (drops_duplicates && (insert->onConflict == NULL || key_may_vary(insert)))
		htable_refuse_batches("It has DISTINCT or GROUP BY, which would see only some of the files. Add ON CONFLICT, "
							  "and name columns in it that come from the records.");
	if (query->limitCount != NULL || query->limitOffset != NULL)
		htable_refuse_batches("It has LIMIT or OFFSET, so a file would count as loaded without all its records.");
	if (depends_on(contain_mutable_functions, (Node *) query->jointree, queries))
		htable_refuse_batches("Its conditions are not IMMUTABLE, so a file would count as loaded without the records "
							  "that qualify later.");
}

static bool
query_passes_records_on(const List *queries)
{
	check_stack_depth();
	foreach_ptr(Node, from_item, ((const Query *) linitial(queries))->jointree->fromlist)
	{
		if (!item_passes_records_on(from_item, queries))
			continue;
		check_query_above_files(queries);
		return true;
	}
	return false;
}

static Oid
find_table_of_files(Query *query, const List *tables)
{
	List	   *sources = NIL;

	foreach_oid(table_oid, tables)
	{
		if (is_file_table(table_oid))
			sources = lappend_oid(sources, table_oid);
	}
	if (query->commandType != CMD_INSERT || list_length(sources) != 1)
		htable_refuse_batches("It is not an INSERT that names one table of files, once.");
	if (!query_passes_records_on(list_make1(query)))
		htable_refuse_batches("Its table of files must be in FROM, without children, and not below LATERAL, a set "
							  "operation or the nullable side of an outer join.");
	return linitial_oid(sources);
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
	bool		has_pages;		/* A local one may have rows. */
	bool		has_triggers;
	bool		has_before_triggers;	/* Row triggers that may give a record any key. */
} Partitions;

static void
note_insert_triggers(Partitions *partitions, Relation rel)
{
	if (rel->trigdesc == NULL)
		return;
	for (int i = 0; i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		if (!TRIGGER_FOR_INSERT(trigger->tgtype) || trigger->tgenabled == TRIGGER_DISABLED ||
			!htable_trigger_is_of_user(trigger))
			continue;
		partitions->has_triggers = true;
		partitions->has_before_triggers |= TRIGGER_FOR_ROW(trigger->tgtype) && TRIGGER_FOR_BEFORE(trigger->tgtype);
	}
}

static void
count_partition(Partitions *partitions, Relation rel)
{
	const HtableMapping *mapping;
	bool		is_bulk;

	if (rel->rd_rel->relpersistence == RELPERSISTENCE_UNLOGGED)
		htable_refuse_batches("Its table is unlogged, so a crash would empty it while its files count as loaded.");
	note_insert_triggers(partitions, rel);
	partitions->has_pages |= rel->rd_rel->relkind == RELKIND_RELATION && RelationGetNumberOfBlocks(rel) > 0;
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

	if (get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE)
		members = find_all_inheritors(relid, AccessShareLock, NULL);
	foreach_oid(member_oid, members)
	{
		Relation	rel = table_open(member_oid, NoLock);

		count_partition(partitions, rel);
		table_close(rel, NoLock);
		if (htable_added_parent(member_oid) == relid)
			relid = member_oid;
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
	int			upserting_partitions;
	bool		may_skip_conflicts;

	(void) collect_tables((Node *) query, &tables);
	load.server = GetForeignServer(GetForeignServerIdByRelId(find_table_of_files(query, tables)))->servername;
	load.target = survey_target(rt_fetch(query->resultRelation, query->rtable)->relid, &partitions);
	load.is_local = partitions.foreign == 0;
	load.is_empty = load.is_local && !partitions.has_pages;
	load.is_bulk = partitions.bulk == partitions.all;
	upserting_partitions = clause != NULL ? partitions.keyed : partitions.overwriting;
	load.is_upsert = has_arbiter || upserting_partitions == partitions.all;
	load.depends_on_order = clause != NULL || partitions.overwriting > 0;
	load.is_repeatable = is_repeatable(query, tables) && !partitions.has_before_triggers;

	/* DO NOTHING would keep a partition from overwriting, and a trigger from firing for the rows that are written. */
	may_skip_conflicts = clause != NULL || load.is_upsert || partitions.overwriting == 0;
	load.can_complete = load.is_repeatable && !partitions.has_triggers && may_skip_conflicts;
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
	if (OidIsValid(load->target))
		current.server = load->server;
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
