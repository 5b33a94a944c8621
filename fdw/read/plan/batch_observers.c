/*
 * batch_observers.c
 *		Finds the functions that could notice a batch of an upsert with RETURNING (its "observers").
 *
 * In a batch, the source computes all rows before the first is written, and RETURNING runs after the last.  Only the
 * planner has all expressions of a statement as one tree.  Its result travels to the executor as a junk entry of the
 * target list of EXCLUDED, as the arbiters of conflict_plan.c do.
 */
#include "plan.h"

#include "access/htup_details.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/planmain.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

typedef struct Search
{
	PlannerInfo *root;			/* NULL in the executor. */
	bool		in_source;		/* The source's calls keep their order, so they may have side effects. */
	Oid			found;
} Search;

static bool contains_observer(Node *node, void *context);

/*
 * The allow-list.  A STABLE function in a procedural language is not on it, since it may call currval or a volatile
 * function.  The built-in functions that run queries or read sequences are parallel unsafe.
 */
static bool
ignores_batches(Form_pg_proc function, bool in_source)
{
	bool		is_built_in = function->oid < FirstGenbkiObjectId;
	bool		is_compiled = function->prolang == ClanguageId || function->prolang == INTERNALlanguageId;

	/* An aggregate is marked IMMUTABLE whatever its functions are. */
	if (function->prokind == PROKIND_AGGREGATE)
		return is_built_in;
	if (function->provolatile != PROVOLATILE_VOLATILE)
		return is_built_in || is_compiled || function->provolatile == PROVOLATILE_IMMUTABLE;
	if (!in_source)
		return false;
	if (is_built_in)
		return function->oid == F_NEXTVAL || function->proparallel != PROPARALLEL_UNSAFE;
	return is_compiled && function->proparallel == PROPARALLEL_SAFE;
}

static bool
is_observer(Oid function, void *context)
{
	Search	   *search = context;
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	if (!ignores_batches((Form_pg_proc) GETSTRUCT(tuple), search->in_source))
		search->found = function;
	ReleaseSysCache(tuple);
	return OidIsValid(search->found);
}

static bool
domain_contains_observer(Oid domain, Search *search)
{
	DomainConstraintRef *checks = palloc_object(DomainConstraintRef);

	if (search->root != NULL)
		record_plan_type_dependency(search->root, domain);
	InitDomainConstraintRef(domain, checks, CurrentMemoryContext, false);
	foreach_ptr(DomainConstraintState, check, checks->constraints)
	{
		if (contains_observer((Node *) check->check_expr, search))
			return true;
	}
	return false;
}

static bool
contains_observer(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, contains_observer, context, 0);
	if (IsA(node, NextValueExpr))
		return is_observer(F_NEXTVAL, context);
	if (IsA(node, CoerceToDomain) && domain_contains_observer(((CoerceToDomain *) node)->resulttype, context))
		return true;
	return check_functions_in_node(node, is_observer, context) ||
		expression_tree_walker(node, contains_observer, context);
}

Oid
htable_observer_in_expression(Node *expression)
{
	Search		search = {.in_source = false};

	(void) contains_observer(expression, &search);
	return search.found;
}

static Oid
observer_in_statement(PlannerInfo *root)
{
	List	   *beside_source = list_make2(root->parse->returningList, root->parse->onConflict);
	Search		search = {.root = root,.in_source = true};

	/* Only processed_tlist has the NULLs of omitted columns, which their domains check. */
	if (contains_observer((Node *) list_make2(root->parse, root->processed_tlist), &search))
		return search.found;
	/* Sub-selects have left the tree by now, so any of them may belong to RETURNING or SET. */
	foreach_ptr(PlannerInfo, subroot, root->glob->subroots)
	{
		if (subroot != NULL)
			beside_source = lappend(beside_source, subroot->parse);
	}
	search.in_source = false;
	(void) contains_observer((Node *) beside_source, &search);
	return search.found;
}

void
htable_plan_batch_observer(PlannerInfo *root)
{
	OnConflictExpr *conflict = root->parse->onConflict;
	char		relkind;
	Oid			observer;
	Const	   *result;

	if (likely(conflict == NULL) || root->parse->returningList == NIL)
		return;
	relkind = planner_rt_fetch(root->parse->resultRelation, root)->relkind;
	if (relkind != RELKIND_FOREIGN_TABLE && relkind != RELKIND_PARTITIONED_TABLE)
		return;
	observer = observer_in_statement(root);
	result = makeConst(OIDOID, -1, InvalidOid, sizeof(Oid), ObjectIdGetDatum(observer), false, true);
	conflict->exclRelTlist = lappend(conflict->exclRelTlist, makeTargetEntry((Expr *) result, -1, NULL, true));
}

bool
htable_find_planned_observer(const ModifyTable *plan, Oid *observer)
{
	foreach_ptr(TargetEntry, entry, plan->exclRelTlist)
	{
		if (entry->resjunk && IsA(entry->expr, Const) && exprType((Node *) entry->expr) == OIDOID)
		{
			*observer = DatumGetObjectId(((Const *) entry->expr)->constvalue);
			return true;
		}
	}
	return false;
}
