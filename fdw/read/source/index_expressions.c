/*
 * index_expressions.c
 *		Analyzes and evaluates the predicate and the expressions of a unique index.
 *
 * COMMIT and workers compute entries, and an entry must not change while its row stays.  So they run the folded text of
 * the definition (indexes/index_folding.c), which has only built-in immutable functions.  It has $n for the n-th
 * input column, and no name of a user's object.  So renames and changes of these do not affect it, except those of
 * the enum labels that it has.
 *
 * A table's owner can put any text into the definition, so each use verifies this.
 */
#include "index.h"

#include "access/relation.h"
#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_collate.h"
#include "parser/parse_expr.h"
#include "parser/parse_relation.h"
#include "parser/parser.h"
#include "parser/parsetree.h"
#include "parser/scanner.h"
#include "storage/lmgr.h"
#include "utils/guc.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"

/* Functions share this many locks, so that a transaction can replace any number of them. */
#define FUNCTION_LOCKS	509

/* Is the planner folding a written expression? */
static bool is_folding = false;

/* Settings besides search_path that change how a definition's text is written or read. */
static const char *const literal_settings[][2] = {
	{"DateStyle", "ISO, MDY"}, {"IntervalStyle", "postgres"}, {"array_nulls", "on"}, {"extra_float_digits", "3"},
	{"standard_conforming_strings", "on"}, {"transform_null_equals", "off"}, {"xmloption", "content"}
};

/* Settings on which functions depend although they are marked IMMUTABLE, as in bytea::text and AT TIME ZONE 'IST'. */
static const char *const result_settings[][2] = {
	{"bytea_output", "hex"}, {"extra_float_digits", "1"}, {"quote_all_identifiers", "off"}, {"TimeZone", "UTC"},
	{"timezone_abbreviations", "Default"}, {"xmlbinary", "base64"}, {"IntervalStyle", "postgres"}
};

/* The columns of a table that $1, $2, ... stand for. */
typedef struct InputColumns
{
	Oid			relid;
	List	   *names;
} InputColumns;

static int
use_settings(const char *const settings[][2], int n)
{
	int			level = NewGUCNestLevel();

	for (int i = 0; i < n; i++)
	{
		if (strcmp(GetConfigOption(settings[i][0], false, false), settings[i][1]) != 0)
			htable_override_setting(settings[i][0], settings[i][1]);
	}
	return level;
}

int
htable_use_index_literals(void)
{
	return use_settings(literal_settings, lengthof(literal_settings));
}

int
htable_use_index_results(void)
{
	return use_settings(result_settings, lengthof(result_settings));
}

int
htable_use_catalog_path(void)
{
	int			level = NewGUCNestLevel();

	htable_override_setting("search_path", "pg_catalog, pg_temp");
	return level;
}

char *
htable_deparse_index_expression(Oid relid, Node *expression)
{
	int			level = htable_use_catalog_path();
	char	   *text;

	(void) htable_use_index_literals();
	text = deparse_expression(expression, deparse_context_for(get_rel_name(relid), relid), false, false);
	AtEOXact_GUC(false, level);
	return text;
}

Node *
htable_parse_index_expression(const char *sql)
{
	int			level = htable_use_index_literals();
	const RawStmt *parsed = linitial(raw_parser(sql, RAW_PARSE_PLPGSQL_EXPR));
	const List *targets = castNode(SelectStmt, parsed->stmt)->targetList;

	AtEOXact_GUC(false, level);
	if (list_length(targets) != 1)
		ereport(ERROR, (errcode(ERRCODE_SYNTAX_ERROR), errmsg("\"%s\" is not one expression", sql)));
	return linitial_node(ResTarget, targets)->val;
}

/* ---- inputs ---- */

/* An input has the base type of its column, so that no domain is named or checked. */
static Node *
make_input(const InputColumns *inputs, int number)
{
	Param	   *input = makeNode(Param);

	input->paramkind = PARAM_EXTERN;
	input->paramid = number;
	input->location = -1;
	get_atttypetypmodcoll(inputs->relid, get_attnum(inputs->relid, list_nth(inputs->names, number - 1)),
						  &input->paramtype, &input->paramtypmod, &input->paramcollid);
	input->paramtype = getBaseTypeAndTypmod(input->paramtype, &input->paramtypmod);
	return (Node *) input;
}

static Node *
resolve_input(ParseState *state, ParamRef *reference)
{
	const InputColumns *inputs = state->p_ref_hook_state;

	if (reference->number < 1 || reference->number > list_length(inputs->names))
		return NULL;
	return make_input(inputs, reference->number);
}

static Node *
replace_columns(Node *node, void *context)
{
	InputColumns *inputs = context;
	char	   *name;
	int			number = 1;

	if (node == NULL || !IsA(node, Var) || ((Var *) node)->varattno <= 0)
		return expression_tree_mutator(node, replace_columns, context);
	name = get_attname(inputs->relid, ((Var *) node)->varattno, false);
	if (!htable_list_has_name(inputs->names, name))
		inputs->names = lappend(inputs->names, name);
	while (strcmp(list_nth(inputs->names, number - 1), name) != 0)
		number++;
	return make_input(inputs, number);
}

/* Folding again removes the casts from domains to their base types. */
Node *
htable_replace_columns_by_inputs(Node *folded, Oid relid, List **names)
{
	InputColumns inputs = {relid, *names};

	folded = replace_columns(folded, &inputs);
	*names = inputs.names;
	return eval_const_expressions(NULL, folded);
}

/* Columns for the inputs of an expression, in the result relation of a statement. */
typedef struct TargetColumns
{
	InputColumns inputs;
	Index		rti;
} TargetColumns;

static Node *
replace_inputs(Node *node, void *context)
{
	const TargetColumns *target = context;
	const Param *input = (const Param *) node;

	if (node == NULL || !IsA(node, Param))
		return expression_tree_mutator(node, replace_inputs, context);
	return (Node *) makeVar(target->rti,
							get_attnum(target->inputs.relid, list_nth(target->inputs.names, input->paramid - 1)),
							input->paramtype, input->paramtypmod, input->paramcollid, 0);
}

Node *
htable_simplify_for_result_relation(PlannerInfo *root, Node *folded, List *inputs)
{
	Index		rti = root->parse->resultRelation;
	TargetColumns target = {{planner_rt_fetch(rti, root)->relid, inputs}, rti};

	folded = eval_const_expressions(root, replace_inputs(folded, &target));
	return htable_replace_columns_by_inputs(folded, target.inputs.relid, &inputs);
}

/* ---- analysis ---- */

/* Parse analysis itself may run a user's code, for a constant whose type contains a domain. */
static void
refuse_names_outside_catalog(const char *sql)
{
	core_yy_extra_type extra;
	core_yyscan_t scanner = scanner_init(sql, &extra, &ScanKeywords, ScanKeywordTokens);
	core_YYSTYPE value;
	YYLTYPE		at;
	int			token;

	for (int before = 0; (token = core_yylex(&value, &at, scanner)) != 0; before = at)
	{
		if (token == '.' && strncmp(sql + before, "pg_catalog.", strlen("pg_catalog.")) != 0)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("%s names a function, operator, type or collation that is not built in", sql)));
	}
	scanner_finish(scanner);
}

/* A built-in SQL function that is not inlined would need a snapshot. */
static bool
is_not_internal_function(Oid function, void *unused)
{
	return function >= FirstGenbkiObjectId ||
		GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang, ObjectIdGetDatum(function)) != INTERNALlanguageId;
}

/* Other nodes may check domains or look casts up when they run, as those of SQL/JSON do. */
static bool
depends_on_database(Node *node, void *unused)
{
	static const NodeTag allowed[] = {
		T_List, T_Const, T_Param, T_FuncExpr, T_NamedArgExpr, T_OpExpr, T_DistinctExpr, T_NullIfExpr, T_BoolExpr,
		T_ScalarArrayOpExpr, T_RowCompareExpr, T_NullTest, T_BooleanTest, T_CaseExpr, T_CaseTestExpr, T_CoalesceExpr,
		T_MinMaxExpr, T_RelabelType, T_CollateExpr, T_CoerceViaIO, T_ArrayCoerceExpr, T_ArrayExpr, T_SubscriptingRef
	};
	bool		is_allowed = false;

	if (node == NULL)
		return false;
	for (int i = 0; i < lengthof(allowed) && !is_allowed; i++)
		is_allowed = nodeTag(node) == allowed[i];
	if (!is_allowed || check_functions_in_node(node, is_not_internal_function, NULL))
		return true;
	if (IsA(node, Const) && htable_contains_type(exprType(node), htable_is_session_type))
		return true;
	return expression_tree_walker(node, depends_on_database, NULL);
}

void
htable_lock_function(uint32 hash, LOCKMODE mode)
{
	LockDatabaseObject(ProcedureRelationId, hash % FUNCTION_LOCKS, 1, mode);
}

void
htable_lock_evaluated_function(Oid function)
{
	if (is_folding && function >= FirstNormalObjectId)
		htable_lock_function(GetSysCacheHashValue1(PROCOID, ObjectIdGetDatum(function)), ShareLock);
}

static Node *
fold(Node *node, List **inlined)
{
	Node	   *folded;

	is_folding = true;
	PG_TRY();
	{
		folded = (Node *) compat_expression_planner_with_deps((Expr *) node, &(List *) {NIL}, inlined);
	}
	PG_FINALLY();
	{
		is_folding = false;
	}
	PG_END_TRY();
	return folded;
}

/* Folds again until it has locked all inlined functions, so that a new body is either read here, or followed later. */
static Node *
fold_under_locks(Node *node)
{
	List	   *locked = NIL;
	Node	   *folded;
	int			before;

	do
	{
		List	   *used;

		before = list_length(locked);
		folded = fold(node, &used);
		foreach_ptr(const PlanInvalItem, item, used)
		{
			if (item->cacheId != PROCOID)
				continue;
			htable_lock_function(item->hashValue, ShareLock);
			locked = list_append_unique_int(locked, (int) item->hashValue);
		}
	} while (list_length(locked) > before);
	return folded;
}

/* As for a local index, the owner's text runs as the owner.  Unless it `is_folded`, it names the columns. */
static Node *
analyze(InputColumns *inputs, const char *sql, bool is_folded)
{
	Relation	rel = relation_open(inputs->relid, AccessShareLock);
	ParseState *state = make_parsestate(NULL);
	int			path_level = htable_use_catalog_path();
	int			level = htable_use_index_literals();
	Oid			caller;
	int			security;
	Node	   *node;

	GetUserIdAndSecContext(&caller, &security);
	SetUserIdAndSecContext(rel->rd_rel->relowner, security | SECURITY_RESTRICTED_OPERATION);
	state->p_paramref_hook = is_folded ? resolve_input : NULL;
	state->p_ref_hook_state = inputs;
	if (is_folded)
		refuse_names_outside_catalog(sql);
	else
		addNSItemToQuery(state, addRangeTableEntryForRelation(state, rel, AccessShareLock, NULL, false, true),
						 false, true, true);
	relation_close(rel, NoLock);
	node = transformExpr(state, htable_parse_index_expression(sql), EXPR_KIND_INDEX_EXPRESSION);
	assign_expr_collations(state, node);
	if (is_folded && (depends_on_database(node, NULL) || contain_mutable_functions(node)))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s has more than built-in immutable functions and plain constants", sql)));
	if (is_folded)
		node = (Node *) expression_planner((Expr *) node);
	else
	{
		/* The bodies of SQL functions were written for the session's syntax. */
		AtEOXact_GUC(false, level);
		node = htable_replace_columns_by_inputs(fold_under_locks(node), inputs->relid, &inputs->names);
	}
	AtEOXact_GUC(false, path_level);
	SetUserIdAndSecContext(caller, security);
	return node;
}

Node *
htable_analyze_written_expression(Oid relid, const char *sql, List **names)
{
	InputColumns inputs = {relid, *names};
	Node	   *folded = analyze(&inputs, sql, false);

	*names = inputs.names;
	return folded;
}

Node *
htable_analyze_folded_expression(Oid relid, const char *sql, List *inputs)
{
	return analyze(&(InputColumns) {relid, inputs}, sql, true);
}

void
htable_refuse_stale_index(Oid relid, const HtableIndexDefinition *index)
{
	if (index->is_stale)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("index \"%s\" of foreign table \"%s\" is stale", index->name, get_rel_name(relid)),
				 errdetail("An object that it uses was changed or dropped without it, or could not be verified."),
				 errhint(HTABLE_STALE_INDEX_HINT)));
}

/* ---- evaluation ---- */

void
htable_index_error_context(void *name)
{
	errcontext("checking the definition of index \"%s\"", (char *) name);
}

HtableIndexProgram *
htable_index_program_make(Oid relid, const HtableIndexDefinition *index)
{
	HtableIndexProgram *program = palloc0_object(HtableIndexProgram);
	ErrorContextCallback context = {error_context_stack, htable_index_error_context, index->name};

	Assert(htable_index_is_computed(index));
	error_context_stack = &context;
	program->context = CreateStandaloneExprContext();
	program->context->ecxt_param_list_info = makeParamList(list_length(index->inputs));
	for (int i = 0; i < list_length(index->inputs); i++)
		program->context->ecxt_param_list_info->params[i] = (ParamExternData) {
			.ptype = exprType(make_input(&(InputColumns) {relid, index->inputs}, i + 1))
		};
	foreach_ptr(const char, sql, lcons(index->condition, list_copy(index->expressions)))
	{
		Node	   *expression = htable_analyze_folded_expression(relid, sql, index->inputs);

		program->expressions = lappend(program->expressions, ExecInitExpr((Expr *) expression, NULL));
	}
	program->condition = linitial(program->expressions);
	program->expressions = list_delete_first(program->expressions);
	error_context_stack = context.previous;
	return program;
}

static bool
evaluate(void *arg)
{
	HtableIndexProgram *program = arg;
	bool		is_null;
	bool		is_included = DatumGetBool(ExecEvalExpr(program->condition, program->context, &is_null)) && !is_null;

	program->has_values = is_included;
	if (!is_included)
		return true;
	for (int i = 0; i < list_length(program->expressions); i++)
	{
		program->values[i] = ExecEvalExpr(list_nth(program->expressions, i), program->context, &is_null);
		program->has_values &= !is_null;
	}
	return true;
}

bool
htable_index_program_run(HtableIndexProgram *program, HtableBadValue *bad)
{
	int			level = htable_use_index_results();
	ErrorData  *error = htable_attempt(evaluate, program, false);

	AtEOXact_GUC(false, level);
	if (error != NULL && htable_sqlstate_must_end_query(error->sqlerrcode))
		ReThrowError(error);
	return error == NULL || htable_bad_value(bad, error->sqlerrcode, "%s", error->message);
}
