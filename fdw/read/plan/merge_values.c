/*
 * merge_values.c
 *		The expressions of a MERGE that runs as an upsert.
 *
 * An upsert differs from a MERGE in two ways.  Its UPDATE sees the source only through EXCLUDED, so each source value
 * must be found among the inserted values.  And it computes the inserted values for all rows, even those that turn out
 * to be matched.  So an inserted value stays in the upsert only if the UPDATE needs it, or if it is harmless.  Any
 * other value is deferred: merge_source.c computes it once the row is known to be new, which takes a lookup for each
 * row.
 *
 * Harmless expressions have no effect but drawing a number from a sequence, and fail only if
 * a value does not fit its type.  These two exceptions are documented in docs/reference/writes.md:
 * without them no table with a varchar(n) or an identity column could be merged in batches.
 */
#include "merge.h"

#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* Built-in operators that are defined for all operands. */
static const char *const harmless_operators[] = {
	"=", "<>", "<", "<=", ">", ">=", "->", "->>", "#>", "#>>", "@>", "<@", "&&", NULL
};

/* Functions of PostgreSQL, uuid-ossp and pgcrypto that are safe to evaluate for rows that do not need their result. */
static const char *const harmless_functions[] = {
	"abs", "ceil", "ceiling", "floor", "round", "sign", "trunc",
	"btrim", "char_length", "concat", "concat_ws", "initcap", "left", "length", "lower", "lpad", "ltrim", "md5",
	"octet_length", "replace", "reverse", "right", "rpad", "rtrim", "sha256", "translate", "upper",
	"cardinality", "json_build_array", "jsonb_build_array", "to_json", "to_jsonb",
	"clock_timestamp", "gen_random_uuid", "nextval", "random", "uuid_generate_v1", "uuid_generate_v1mc",
	"uuid_generate_v4", "uuidv4", "uuidv7", NULL
};

/* ---- harmless expressions ---- */

static bool
name_is_in_list(const char *name, const char *const *list)
{
	while (*list != NULL && strcmp(*list, name) != 0)
		list++;
	return *list != NULL;
}

/*
 * Returns whether a function is leakproof and not volatile, and so raises no error, or is in harmless_functions.  Only
 * superusers create functions in C, so their names can be trusted.
 */
static bool
function_is_safe_to_run_early(Oid function)
{
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	Form_pg_proc proc;
	bool		has_trusted_name;
	bool		harmless;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	proc = (Form_pg_proc) GETSTRUCT(tuple);
	has_trusted_name = function < FirstNormalObjectId || proc->prolang == ClanguageId;
	harmless = (proc->proleakproof && proc->provolatile != PROVOLATILE_VOLATILE) ||
		(has_trusted_name && name_is_in_list(NameStr(proc->proname), harmless_functions));
	ReleaseSysCache(tuple);
	return harmless;
}

static bool
is_nonzero_constant(Node *node)
{
	const Const *value = (const Const *) eval_const_expressions(NULL, node);
	Oid			output;
	bool		is_varlena;

	if (!IsA(value, Const) || value->constisnull || TypeCategory(value->consttype) != TYPCATEGORY_NUMERIC)
		return false;
	getTypeOutputInfo(value->consttype, &output, &is_varlena);
	return strtod(OidOutputFunctionCall(output, value->constvalue), NULL) != 0;
}

static bool
operator_is_safe_to_run_early(Oid operator, List *args)
{
	const char *name = get_opname(operator);
	TYPCATEGORY result = TypeCategory(get_op_rettype(operator));

	if (operator >= FirstNormalObjectId)
		return function_is_safe_to_run_early(get_opcode(operator));
	if (strcmp(name, "/") == 0 || strcmp(name, "%") == 0)
		return is_nonzero_constant(llast(args));
	if (strcmp(name, "+") == 0 || strcmp(name, "-") == 0 || strcmp(name, "*") == 0)
		return result == TYPCATEGORY_NUMERIC || result == TYPCATEGORY_DATETIME || result == TYPCATEGORY_TIMESPAN;
	if (strcmp(name, "||") == 0)
		return result == TYPCATEGORY_STRING;
	return name_is_in_list(name, harmless_operators) || function_is_safe_to_run_early(get_opcode(operator));
}

/*
 * Returns whether a cast is safe to evaluate needlessly: one to a string type, or within a type category such as
 * numbers or times, since these parse no text.
 */
static bool
cast_is_safe_to_run_early(Oid from, Oid to)
{
	return TypeCategory(to) == TYPCATEGORY_STRING || TypeCategory(to) == TypeCategory(from);
}

/* Returns whether a node, regardless of its arguments, is of a kind known to be safe to evaluate needlessly. */
static bool
node_is_safe_to_run_early(Node *node)
{
	switch (nodeTag(node))
	{
		case T_List:
		case T_Var:
		case T_NextValueExpr:
		case T_NamedArgExpr:
		case T_RelabelType:
		case T_CollateExpr:
		case T_CoerceToDomain:
		case T_BoolExpr:
		case T_BooleanTest:
		case T_NullTest:
		case T_CaseExpr:
		case T_CoalesceExpr:
		case T_MinMaxExpr:
		case T_RowExpr:
		case T_FieldSelect:
		case T_FieldStore:
		case T_SubscriptingRef:
			return true;
		case T_ArrayExpr:
			return !((ArrayExpr *) node)->multidims;
		case T_ArrayCoerceExpr:
			return cast_is_safe_to_run_early(get_base_element_type(exprType((Node *) ((ArrayCoerceExpr *) node)->arg)),
											 get_base_element_type(exprType(node)));
		case T_CoerceViaIO:
			return TypeCategory(exprType(node)) == TYPCATEGORY_STRING;
		case T_OpExpr:
		case T_DistinctExpr:
		case T_NullIfExpr:
			return operator_is_safe_to_run_early(((OpExpr *) node)->opno, ((OpExpr *) node)->args);
		case T_ScalarArrayOpExpr:
			return operator_is_safe_to_run_early(((ScalarArrayOpExpr *) node)->opno,
												 ((ScalarArrayOpExpr *) node)->args);
		case T_FuncExpr:
			{
				const FuncExpr *call = (const FuncExpr *) node;
				bool		is_cast = call->funcformat == COERCE_IMPLICIT_CAST ||
					call->funcformat == COERCE_EXPLICIT_CAST;

				return function_is_safe_to_run_early(call->funcid) ||
					(is_cast && call->funcid < FirstNormalObjectId &&
					 cast_is_safe_to_run_early(exprType(linitial(call->args)), call->funcresulttype));
			}
		default:
			return false;
	}
}

/*
 * Expression walker: returns true if evaluating the expression needlessly could fail or have side effects.  An
 * expression that is the same for all rows is harmless, since PostgreSQL itself may compute it before it is needed.
 */
static bool
may_fail_or_have_side_effects(Node *node, void *context)
{
	if (node == NULL || (!contain_vars_of_level(node, 0) && !contain_volatile_functions(node)))
		return false;
	return !node_is_safe_to_run_early(node) || expression_tree_walker(node, may_fail_or_have_side_effects, context);
}

/* ---- deferred values ---- */

static bool
always_evaluates_all_arguments(const Node *node)
{
	return IsA(node, List) || IsA(node, FuncExpr) || IsA(node, OpExpr) || IsA(node, RelabelType) ||
		IsA(node, CoerceViaIO) || IsA(node, CoerceToDomain) || IsA(node, NullTest);
}

/*
 * Expression walker: finds a sub-select that is volatile or only conditionally evaluated.  An inserted value that
 * contains one cannot be restricted to new rows, since its sub-selects would still run for every source row.
 */
static bool
has_conditional_subselect(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, SubLink))
		return contain_volatile_functions(node);
	if (always_evaluates_all_arguments(node))
		return expression_tree_walker(node, has_conditional_subselect, context);
	return contain_subplans(node);
}

/* Expression mutator: moves each Var, Param and sub-select, which only the planner can resolve, to merge->inputs. */
static Node *
replace_inputs_by_outer_vars(Node *node, void *context)
{
	HtableMergeAsUpsert *merge = context;

	if (node == NULL)
		return NULL;
	if (!IsA(node, Var) && !IsA(node, Param) && !IsA(node, SubLink))
		return expression_tree_mutator(node, replace_inputs_by_outer_vars, context);
	merge->inputs = lappend(merge->inputs, node);
	return (Node *) makeVar(OUTER_VAR, list_length(merge->inputs), exprType(node), exprTypmod(node),
							exprCollation(node), 0);
}

const char *
htable_merge_defer_values(HtableMergeAsUpsert *merge)
{
	foreach_node(TargetEntry, entry, merge->insert->targetList)
	{
		Node	   *value = (Node *) entry->expr;
		char	   *name;

		if (bms_is_member(entry->resno, merge->needed) || !may_fail_or_have_side_effects(value, NULL))
			continue;
		name = get_attname(merge->target->relid, entry->resno, false);
		if (list_member(merge->key->early_names, makeString(name)) || has_conditional_subselect(value, NULL))
		{
			/*
			 * The inserted value must be computed for every row, even a matched one.  That is accepted unless it is
			 * volatile, since it can then at worst fail the statement.
			 */
			if (!contain_volatile_functions(value))
				continue;
			return psprintf("The volatile value that it inserts into column \"%s\" would be computed for matched rows, "
							"too, because it has a sub-select, or a partition key or generated column uses it.", name);
		}
		merge->deferred = lappend(merge->deferred,
								  list_make3(makeString(name), replace_inputs_by_outer_vars(value, merge),
											 makeBoolean(bms_is_member(entry->resno, merge->assigned))));
		entry->expr = (Expr *) makeNullConst(exprType(value), exprTypmod(value), exprCollation(value));
	}
	return NULL;
}

/* ---- the UPDATE in terms of EXCLUDED ---- */

typedef struct UpdateTranslation
{
	HtableMergeAsUpsert *merge;
	/* whether the current expression is computed for exactly the updated rows */
	bool		runs_for_updated_rows_only;
	bool		has_missing_value;			/* whether the UPDATE uses a source value that is not inserted */
	bool		is_cast;		/* whether that source value is inserted, but only after a cast that may change it */
} UpdateTranslation;

static Node *
make_excluded_column_ref(UpdateTranslation *translation, const TargetEntry *inserted)
{
	HtableMergeAsUpsert *merge = translation->merge;
	const Node *expr = (const Node *) inserted->expr;

	if (translation->runs_for_updated_rows_only)
		merge->assigned = bms_add_member(merge->assigned, inserted->resno);
	else
		merge->needed = bms_add_member(merge->needed, inserted->resno);
	return (Node *) makeVar(merge->excluded, inserted->resno, exprType(expr), exprTypmod(expr), exprCollation(expr), 0);
}

/* Does a cast of an integer to the expression's type preserve its value, unless it fails? */
static bool
cast_preserves_integer(const Node *cast)
{
	Oid			type = exprType(cast);

	return htable_type_is_integer(getBaseType(type)) || (type == NUMERICOID && exprTypmod(cast) < 0);
}

/* Returns the column of EXCLUDED that has the value of the expression, or NULL. */
static Node *
find_excluded_column_for_expr(UpdateTranslation *translation, Node *node)
{
	Node	   *found = NULL;

	foreach_node(TargetEntry, entry, translation->merge->insert->targetList)
	{
		bool		is_cast = IsA(node, Var) && equal(strip_implicit_coercions((Node *) entry->expr), node);
		Oid			type = exprType((Node *) entry->expr);
		Node	   *column = NULL;

		/*
		 * Two calls of a volatile function differ, so an equal expression in the INSERT need not have the UPDATE's
		 * value.
		 */
		if (contain_volatile_functions((Node *) entry->expr))
			continue;
		if (equal(entry->expr, node))
			column = make_excluded_column_ref(translation, entry);
		else if (IsA(entry->expr, RelabelType) && equal(((RelabelType *) entry->expr)->arg, node))
			column = (Node *) makeRelabelType((Expr *) make_excluded_column_ref(translation, entry), exprType(node),
											  exprTypmod(node), exprCollation(node), COERCE_IMPLICIT_CAST);
		/* Casting back yields the source's value. */
		else if (is_cast && htable_type_is_integer(exprType(node)) && cast_preserves_integer((Node *) entry->expr))
			column = coerce_to_target_type(NULL, make_excluded_column_ref(translation, entry), type, exprType(node), -1,
										   COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);
		translation->is_cast |= is_cast && column == NULL;
		if (found == NULL)
			found = column;
	}
	return found;
}

/* Expression mutator: replaces the source's values in an expression of the UPDATE by columns of EXCLUDED. */
static Node *
replace_source_by_excluded(Node *node, void *context)
{
	UpdateTranslation *translation = context;
	int			target = translation->merge->query->resultRelation;
	bool		runs_for_updated_rows_only = translation->runs_for_updated_rows_only;
	Node	   *result;

	if (node == NULL || IsA(node, Const) || IsA(node, Param))
		return copyObject(node);
	if (IsA(node, Var) && ((Var *) node)->varno == target)
		return copyObject(node);
	if (IsA(node, Query))
	{
		/* A sub-select may reference only the target's matched row in the outer query. */
		if (!bms_is_subset(pull_varnos_of_level(NULL, node, 1), bms_make_singleton(target)))
			translation->has_missing_value = true;
		return copyObject(node);
	}
	result = find_excluded_column_for_expr(translation, node);
	if (result != NULL)
		return result;
	if (IsA(node, Var))
		translation->has_missing_value = true;
	translation->runs_for_updated_rows_only = runs_for_updated_rows_only && always_evaluates_all_arguments(node);
	result = expression_tree_mutator(node, replace_source_by_excluded, context);
	translation->runs_for_updated_rows_only = runs_for_updated_rows_only;
	return result;
}

/*
 * A column that both actions give the same expression takes it from EXCLUDED, even if it is
 * volatile: a row takes only one of the actions, so the value is still used once.
 */
static TargetEntry *
translate_update_set_entry(UpdateTranslation *translation, TargetEntry *target)
{
	const TargetEntry *inserted = get_tle_by_resno(translation->merge->insert->targetList, target->resno);
	TargetEntry *result = flatCopyTargetEntry(target);

	if (!target->resjunk && inserted != NULL && equal(inserted->expr, target->expr))
		result->expr = (Expr *) make_excluded_column_ref(translation, inserted);
	else
		result->expr = (Expr *) replace_source_by_excluded((Node *) target->expr, translation);
	return result;
}

const char *
htable_merge_translate_update(HtableMergeAsUpsert *merge)
{
	UpdateTranslation translation = {.merge = merge};

	merge->where = replace_source_by_excluded(merge->update->qual, &translation);
	translation.runs_for_updated_rows_only = true;
	foreach_node(TargetEntry, tle, merge->update->targetList)
		merge->set = lappend(merge->set, translate_update_set_entry(&translation, tle));
	if (merge->where == NULL)
		merge->needed = bms_add_members(merge->needed, merge->assigned);
	if (!translation.has_missing_value)
		return NULL;
	if (!translation.is_cast)
		return "The UPDATE takes something from the source that is not inserted.";
	return "The UPDATE takes something from the source that is not inserted, or only after a cast. "
		"Give it its column's type in the source.";
}
