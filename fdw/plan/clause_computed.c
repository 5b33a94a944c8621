/*
 * clause_computed.c
 *		Finds the parts of the row key that a scan can compute: stored generated columns of other parts.
 *
 * The declaration is taken on trust, as a CHECK constraint is: each row has the part that INSERT would write.
 */
#include "clause_common.h"

#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/planmain.h"
#include "rewrite/rewriteHandler.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

typedef struct Inspection
{
	PlannerInfo *root;
	const HtableMapping *mapping;
	List	   *sources;		/* These are the places of the key parts that the expression uses. */
	bool		is_built_in;
} Inspection;

/* Does a key give back the very value that the row was inserted with, and not only an equal one? */
static bool
keeps_values(const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;
	int32		typmod = column->typmod;
	Oid			type = getBaseTypeAndTypmod(column->typid, &typmod);

	switch (type)
	{
		case BOOLOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case UUIDOID:
		case DATEOID:
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return true;
		case TEXTOID:
		case VARCHAROID:
		case BYTEAOID:
			/* Phoenix pads the values of CHAR and BINARY. */
			return codec->encoding != HTABLE_ENCODING_PHOENIX || codec->width == 0;
		case BPCHAROID:
		case NUMERICOID:
			return typmod >= 0;
		default:
			return type_is_enum(type);
	}
}

/*
 * A query on a local table runs no generation expression, so its role need not trust the table's owner.
 * Here it runs only those functions that it could have written itself, or a superuser has.
 */
static bool
is_untrusted(Oid function, void *arg)
{
	Inspection *inspection = arg;
	HeapTuple	tuple;
	Oid			owner;

	if (function < FirstUnpinnedObjectId)
		return false;
	inspection->is_built_in = false;
	inspection->root->glob->dependsOnRole = true;
	record_plan_function_dependency(inspection->root, function);
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	owner = ((Form_pg_proc) GETSTRUCT(tuple))->proowner;
	ReleaseSysCache(tuple);
	return (owner != GetUserId() && !superuser_arg(owner)) || compat_function_aclcheck(function, GetUserId(), ACL_EXECUTE) != ACLCHECK_OK;
}

/* Do values of the type have one text form, whatever the settings are? */
static bool
has_fixed_text(Oid type)
{
	type = getBaseType(type);
	return type == INT2OID || type == INT4OID || type == INT8OID || type == NUMERICOID || type == UUIDOID || type == TEXTOID ||
		type == VARCHAROID || type == BPCHAROID;
}

/* Does the node run only functions that check_functions_in_node reports, unlike a cast to a domain? */
static bool
is_allowed(Node *node)
{
	switch (nodeTag(node))
	{
		case T_List:
		case T_Const:
		case T_FuncExpr:
		case T_NamedArgExpr:
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
		case T_ScalarArrayOpExpr:
		case T_BoolExpr:
		case T_RelabelType:
		case T_CollateExpr:
		case T_CaseExpr:
		case T_CaseTestExpr:
		case T_CoalesceExpr:
		case T_NullTest:
		case T_BooleanTest:
		case T_ArrayExpr:
			return true;
		case T_MinMaxExpr:
			return exprType(node) < FirstUnpinnedObjectId;
		case T_SubscriptingRef:
			return ((SubscriptingRef *) node)->refcontainertype < FirstUnpinnedObjectId;
		case T_CoerceViaIO:
			return exprType(node) < FirstUnpinnedObjectId && has_fixed_text(exprType((Node *) ((CoerceViaIO *) node)->arg));
		default:
			return false;
	}
}

/* Collects the sources.  Returns true if the expression cannot be computed. */
static bool
has_obstacle(Node *node, Inspection *inspection)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var))
	{
		AttrNumber	attnum = ((Var *) node)->varattno;
		const HtableColumn *column = attnum > 0 ? inspection->mapping->columns[attnum - 1] : NULL;

		if (column == NULL || column->kind != HTABLE_COLUMN_KEY || !keeps_values(column))
			return true;
		inspection->sources = list_append_unique_int(inspection->sources, column->part);
		return false;
	}
	return !is_allowed(node) || check_functions_in_node(node, is_untrusted, inspection) || expression_tree_walker(node, has_obstacle, inspection);
}

/* Replaces each column by the parameter whose number is one more than its place in the key. */
static Node *
with_parameters(Node *node, const HtableMapping *mapping)
{
	const Var  *var = (const Var *) node;
	Param	   *param;

	if (node == NULL || !IsA(node, Var))
		return expression_tree_mutator(node, with_parameters, (void *) mapping);
	param = makeNode(Param);
	param->paramkind = PARAM_EXTERN;
	param->paramid = mapping->columns[var->varattno - 1]->part + 1;
	param->paramtype = var->vartype;
	param->paramtypmod = var->vartypmod;
	param->paramcollid = var->varcollid;
	param->location = -1;
	return (Node *) param;
}

/* This parses the bodies of SQL functions, and runs functions of constants. */
static void *
simplify(void *expr)
{
	return expression_planner(expr);
}

/* Returns the condition that computes the part, or NIL. */
static List *
computed_cond(PlannerInfo *root, const HtableMapping *mapping, const HtableColumn *column)
{
	Inspection	inspection = {root, mapping, NIL, true};
	Relation	table = table_open(mapping->relid, NoLock);
	Node	   *expr = build_column_default(table, column->attnum);

	table_close(table, NoLock);
	/* The column's own domain is checked when its values are read. */
	if (expr != NULL && IsA(expr, CoerceToDomain))
		expr = (Node *) ((CoerceToDomain *) expr)->arg;
	if (expr == NULL || has_obstacle(expr, &inspection))
		return NIL;
	expr = htable_attempt_value(simplify, expr, inspection.is_built_in, NULL);
	if (expr == NULL)
		return NIL;
	return htable_clause_cond(HTABLE_COND_COMPUTED, list_make4(makeInteger(column->part), inspection.sources, with_parameters(expr, mapping),
															   makeBoolean(inspection.is_built_in)));
}

List *
htable_computed_find(PlannerInfo *root, const HtableMapping *mapping)
{
	List	   *conds = NIL;

	for (int i = 0; i < mapping->nkeys && htable_enable_computed_key; i++)
	{
		List	   *cond = mapping->keys[i].column->generated ? computed_cond(root, mapping, mapping->keys[i].column) : NIL;

		if (cond != NIL)
			conds = lappend(conds, cond);
	}
	return conds;
}
