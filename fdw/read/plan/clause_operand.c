/*
 * clause_operand.c
 *		The two sides and the operator of a clause: which column of ours is
 *		compared, by what comparison, and whether bytes can decide it.
 *
 * Rules kept here:
 *	- The right side holds no column of this relation and nothing volatile; it
 *	  is evaluated at each (re)scan.
 *	- Byte order must be the operator's order: the operator's collation says
 *	  whether text compares by bytes.
 */
#include "clause_common.h"

#include "access/stratnum.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

const char	htable_clause_not_ours[] = HTABLE_REASON_NO_COLUMN;

static const char *const target_names[] = {
	[HTABLE_TARGET_KEY] = HTABLE_REASON_KEY_RANGE,
	[HTABLE_TARGET_TIME] = "time range",
	[HTABLE_TARGET_TIME_END] = "time range",
	[HTABLE_TARGET_AS_OF] = "end of the time range",
	[HTABLE_TARGET_KEY_FILTER] = "key filter",
	[HTABLE_TARGET_CELLS] = "value filter"
};

/* ---- what clauses become ---- */

HtableClause
htable_clause_local(const char *reason)
{
	HtableClause c = {HTABLE_CLAUSE_LOCAL, HTABLE_TARGET_KEY, NIL, reason};

	return c;
}

HtableClause
htable_clause_pushed(HtableClauseState state, HtableTarget target, List *cond)
{
	HtableClause c = {state, target, cond, target_names[target]};

	return c;
}

/* Do conditions on the column become tests of cells? */
bool
htable_clause_is_tested(const HtableColumn *column)
{
	return column->kind != HTABLE_COLUMN_KEY && column->kind != HTABLE_COLUMN_TIMESTAMP &&
		column->kind != HTABLE_COLUMN_AS_OF && column->kind != HTABLE_COLUMN_TTL;
}

const char *
htable_clause_column_refusal(HtableClauseContext *cx, const HtableColumn *column)
{
	if (cx->as_cells != htable_clause_is_tested(column))
		return htable_clause_not_ours;
	if (cx->as_cells && !cx->mapping->options->can->filters)
		return "files have no filters";
	switch (column->kind)
	{
		case HTABLE_COLUMN_KEY:
			if (!htable_enable_key_range)
				return "htable_fdw.enable_key_range is off";
			if (!htable_codec_gives_key_ranges(column->codec))
				return "the key's encoding has no usable order for this type";
			break;
		case HTABLE_COLUMN_TIMESTAMP:
			if (!htable_enable_time_range)
				return "htable_fdw.enable_time_range is off";
			break;
		case HTABLE_COLUMN_AS_OF:
			return htable_clause_not_ours;
		case HTABLE_COLUMN_TTL:
			return "HBase does not return the TTL of cells";
		case HTABLE_COLUMN_CELL:
			if (cx->mapping->options->shape != HTABLE_SHAPE_ROW)
				return "a filter tests only the newest cells of a row";
			if (!htable_enable_value_filter)
				return "htable_fdw.enable_value_filter is off";
			break;
		case HTABLE_COLUMN_MAP:
			return "HBase has no test for whole families";
		case HTABLE_COLUMN_FAMILY:
		case HTABLE_COLUMN_QUALIFIER:
			if (!htable_enable_projection)
				return "htable_fdw.enable_projection is off";
			break;
		case HTABLE_COLUMN_VALUE:
			return "HBase would count versions after the test";
		case HTABLE_COLUMN_TYPE:
			return "HBase has no test for types of cells";
	}
	return NULL;
}

/* ---- sides and operators ---- */

/* The place of expr among the right sides, as a node for a condition. */
Node *
htable_operand_place(HtableClauseContext *cx, Expr *expr)
{
	cx->exprs = lappend(cx->exprs, expr);
	return (Node *) makeInteger(list_length(cx->exprs) - 1);
}

List *
htable_operand_places(HtableClauseContext *cx, const List *exprs)
{
	List	   *places = NIL;
	ListCell   *lc;

	foreach(lc, exprs)
		places = lappend_int(places, lfirst(lc) != NULL ? intVal(htable_operand_place(cx, lfirst(lc))) : -1);
	return places;
}

/* Casts that keep every value and the order. */
static bool
is_exact_cast(Oid funcid)
{
	switch (funcid)
	{
		case F_INT4_INT2:
		case F_INT8_INT2:
		case F_INT8_INT4:
		case F_NUMERIC_INT2:
		case F_NUMERIC_INT4:
		case F_NUMERIC_INT8:
		case F_FLOAT8_INT2:
		case F_FLOAT8_INT4:
		case F_FLOAT8_FLOAT4:
			return true;
		default:
			return false;
	}
}

HtableOperand
htable_operand_match(HtableClauseContext *cx, Node *node)
{
	HtableOperand operand = {NULL, exprType(node)};
	Oid			cast = IsA(node, FuncExpr) ? ((FuncExpr *) node)->funcid : InvalidOid;
	HtableColumn *map;
	char	   *key;
	Var		   *var;

	operand.rounded = cast == F_FLOAT8_INT8 || cast == F_FLOAT8_NUMERIC;
	operand.trimmed = cast == F_TEXT_BPCHAR;
	if (operand.rounded || operand.trimmed || is_exact_cast(cast))
		node = linitial(((FuncExpr *) node)->args);
	while (IsA(node, RelabelType))
		node = (Node *) ((RelabelType *) node)->arg;
	if (htable_mapuse_match(node, cx->rel->relid, cx->mapping, &map, &key) == HTABLE_MAPUSE_TEXT)
		operand.column = htable_map_member(cx->mapping, map, key);
	if (!IsA(node, Var))
		return operand;
	var = (Var *) node;
	if (var->varno != (int) cx->rel->relid || var->varlevelsup != 0 ||
		var->varattno <= 0 || var->varattno > cx->mapping->natts)
		return operand;
	operand.column = htable_mapping_column(cx->mapping, var->varattno);
	return operand;
}

/* May a planned query use a value of a query further out?  Only tables and expressions without parameters do not. */
static bool
may_use_outer_value(Node *node, void *unused)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
	{
		const RangeTblEntry *entry = (RangeTblEntry *) node;
		bool		is_pulled_up = entry->rtekind == RTE_SUBQUERY && entry->subquery == NULL;

		return !(entry->rtekind == RTE_RELATION || entry->rtekind == RTE_JOIN || entry->rtekind == RTE_RESULT ||
				 entry->rtekind == RTE_FUNCTION || entry->rtekind == RTE_VALUES || is_pulled_up);
	}
	if (IsA(node, Param))
		return ((Param *) node)->paramkind == PARAM_EXEC;
	return IsA(node, SubPlan) || expression_tree_walker(node, may_use_outer_value, unused);
}

bool
htable_has_changing_hash(Node *node, PlannerInfo *root)
{
	if (node == NULL || root->query_level == 1)
		return false;
	if (IsA(node, SubPlan) && ((SubPlan *) node)->useHashTable)
	{
		const PlannerInfo *subroot = list_nth(root->glob->subroots, ((SubPlan *) node)->plan_id - 1);

		if (query_tree_walker(subroot->parse, may_use_outer_value, NULL, QTW_EXAMINE_RTES_BEFORE | QTW_IGNORE_JOINALIASES))
			return true;
	}
	return expression_tree_walker(node, htable_has_changing_hash, root);
}

bool
htable_varies_by_run(Node *node, Index *relid)
{
	if (node == NULL)
		return false;
	if (IsA(node, Param))
		return ((Param *) node)->paramkind == PARAM_EXEC;
	if (IsA(node, Var))
		return ((Var *) node)->varno != (int) *relid;
	return expression_tree_walker(node, htable_varies_by_run, relid);
}

const char *
htable_operand_right_refusal(HtableClauseContext *cx, Node *expr)
{
	if (bms_is_member(cx->rel->relid, pull_varnos(cx->root, expr)))
		return contain_subplans(expr) ? "the other side has a sub-select, and uses columns of this table"
			: "both sides are columns of this table";
	if (contain_volatile_functions(expr))
		return "the other side is volatile";
	if (htable_has_changing_hash(expr, cx->root))
		return "the other side has a hashed sub-select that uses an outer query";
	return NULL;
}

/* Can values of `type` be turned into bounds for the column? */
static bool
type_fits(const HtableColumn *column, Oid operand_type, Oid type)
{
	bool		on_time = column->kind == HTABLE_COLUMN_TIMESTAMP;
	Oid			base = getBaseType(column->typid);

	switch (base)
	{
		case INT2OID:
		case INT4OID:
		case INT8OID:
			return type == INT2OID || type == INT4OID || type == INT8OID ||
				type == NUMERICOID || type == FLOAT4OID || type == FLOAT8OID;
		case FLOAT4OID:
		case FLOAT8OID:
			return type == FLOAT4OID || type == FLOAT8OID;
		case NUMERICOID:
			return type == NUMERICOID || type == FLOAT4OID || type == FLOAT8OID;
		case DATEOID:
		case TIMESTAMPTZOID:
		case TIMESTAMPOID:
			return type == TIMESTAMPTZOID || type == TIMESTAMPOID || type == DATEOID;
		case VARCHAROID:
			return operand_type == TEXTOID && type == TEXTOID;
		default:
			/* a cast may change how values compare: text to bpchar or citext */
			return !on_time && operand_type == base && type == operand_type;
	}
}

/* The comparison an operator makes in the order of the operand's type; false: none. */
bool
htable_operand_compare(Oid opno, Oid operand_type, bool *by_bytes, HtableCompare *compare)
{
	TypeCacheEntry *entry = lookup_type_cache(operand_type, TYPECACHE_BTREE_OPFAMILY);
	int			strategy = 0;

	*by_bytes = false;
	if (OidIsValid(entry->btree_opf))
		strategy = get_op_opfamily_strategy(opno, entry->btree_opf);
	if (strategy == 0 && operand_type == TEXTOID)
	{
		/* ~<~ and its kin compare text by bytes, whatever the collation */
		strategy = get_op_opfamily_strategy(opno, TEXT_PATTERN_BTREE_FAM_OID);
		*by_bytes = true;
	}
	switch (strategy)
	{
		case BTLessStrategyNumber:
			*compare = HTABLE_LT;
			return true;
		case BTLessEqualStrategyNumber:
			*compare = HTABLE_LE;
			return true;
		case BTEqualStrategyNumber:
			*compare = HTABLE_EQ;
			return true;
		case BTGreaterEqualStrategyNumber:
			*compare = HTABLE_GE;
			return true;
		case BTGreaterStrategyNumber:
			*compare = HTABLE_GT;
			return true;
		default:
			return false;
	}
}

/* Is the operator the "<>" of its types? */
static bool
is_inequality(Oid opno, Oid operand_type)
{
	Oid			equality = get_negator(opno);
	HtableCompare compare;
	bool		by_bytes;

	return OidIsValid(equality) &&
		htable_operand_compare(equality, operand_type, &by_bytes, &compare) && compare == HTABLE_EQ;
}

/* NULL when the collation lets bytes decide, else why not. */
const char *
htable_operand_collation_refusal(Oid operand_type, Oid collation, HtableCompare compare,
								 bool by_bytes)
{
	if (operand_type != TEXTOID && operand_type != BPCHAROID)
		return NULL;
	if (!OidIsValid(collation) || !get_collation_isdeterministic(collation))
		return "the collation is not deterministic";
	if (compare == HTABLE_EQ)
		return NULL;
	if (GetDatabaseEncoding() != PG_UTF8)
		return "the database encoding is not UTF8";
	if (!by_bytes && !htable_collation_is_bytewise(collation))
		return "the collation is not \"C\"";
	return NULL;
}

const char *
htable_operand_types_refusal(const HtableColumn *column, Oid other)
{
	return psprintf("%s is compared with %s; cast the other side to the column's type",
					format_type_be(column->typid), format_type_be(other));
}

/* Makes a string of another type of the right side, or of its elements.  Gives this type. */
static Oid
cast_right(HtableComparison *c, Oid type)
{
	c->right = eval_const_expressions(NULL, coerce_to_target_type(NULL, c->right, exprType(c->right),
																  c->is_array ? get_array_type(type) : type, -1,
																  COERCION_IMPLICIT, COERCE_IMPLICIT_CAST, -1));
	return type;
}

/*
 * Sets c->refusal, and c->about: casts round the column's values, a time zone moves them,
 * or the other side is rounded to them (htable_pushdown_own).
 */
static void
compare_types(HtableComparison *c, HtableOperand operand, Oid opno, Oid collation, bool by_bytes)
{
	Oid			ltype;
	Oid			rtype;
	Oid			base = getBaseType(c->column->typid);
	bool		equality_only = c->column->codec != NULL && c->column->codec->equality_only;

	op_input_types(opno, &ltype, &rtype);
	if (rtype == ANYENUMOID)
		rtype = c->is_array ? get_base_element_type(exprType(c->right)) : exprType(c->right);
	/* current_user is a name */
	if (operand.type == TEXTOID && rtype == NAMEOID)
		rtype = cast_right(c, TEXTOID);
	/* what is equal as text is equal as char(n), where blanks at the end do not count */
	c->wider = operand.trimmed && base == BPCHAROID && c->ordered && c->compare == HTABLE_EQ;
	if (c->wider)
		operand.type = rtype = cast_right(c, BPCHAROID);
	c->about = operand.rounded || (rtype == TIMESTAMPTZOID && (base == TIMESTAMPOID || base == DATEOID)) ||
		(rtype == TIMESTAMPOID && base == DATEOID && c->column->codec->key_order == HTABLE_KEY_BYTES);
	if (operand.trimmed != c->wider || !type_fits(operand.column, operand.type, rtype) ||
		(c->about && (c->is_array || c->differs || equality_only)))
		c->refusal = htable_operand_types_refusal(c->column, rtype);
	else if (c->compare != HTABLE_EQ && equality_only)
		c->refusal = "the column's bytes do not sort as its values do";
	else
		c->refusal = htable_operand_collation_refusal(operand.type, collation, c->compare, by_bytes);
}

static bool
is_exact_equality(const HtableComparison *c)
{
	return c->ordered && c->compare == HTABLE_EQ && !c->about && !c->wider;
}

const char *
htable_comparison_complete(HtableClauseContext *cx, HtableOperand operand, Oid opno, Oid collation, HtableComparison *c)
{
	const HtableKeyPart *source = NULL;
	bool		by_bytes;
	const char *refusal;

	if (cx->derives && operand.column != NULL)
		source = htable_source_of_column(cx->mapping, operand.column->attnum);
	if (source != NULL)
		operand.column = source->column;
	c->column = operand.column;
	if (operand.column == NULL)
		return htable_clause_not_ours;
	if (!OidIsValid(opno))
		return "the operator has no commutator";
	if ((refusal = htable_clause_column_refusal(cx, operand.column)) != NULL ||
		(refusal = htable_operand_right_refusal(cx, c->right)) != NULL)
		return refusal;
	c->ordered = htable_operand_compare(opno, operand.type, &by_bytes, &c->compare);
	if (!c->ordered)
	{
		c->differs = is_inequality(opno, operand.type);
		c->compare = HTABLE_EQ;
		by_bytes = false;
	}
	if (c->ordered || c->differs)
		compare_types(c, operand, opno, collation, by_bytes);
	if (source != NULL && !is_exact_equality(c))
		return "only an equality gives a derived key part";
	return NULL;
}

const char *
htable_comparison_make(HtableClauseContext *cx, Node *left, Node *right, Oid opno, Oid collation, HtableComparison *c)
{
	HtableOperand operand = htable_operand_match(cx, left);

	*c = (HtableComparison) {.right = right};
	if (operand.column == NULL)
	{
		operand = htable_operand_match(cx, right);
		c->right = left;
		opno = get_commutator(opno);
	}
	return htable_comparison_complete(cx, operand, opno, collation, c);
}

/* The number of an array's elements as far as the plan knows it, else -1. */
int
htable_operand_array_length(Node *array)
{
	if (IsA(array, ArrayExpr) && !((ArrayExpr *) array)->multidims)
		return list_length(((ArrayExpr *) array)->elements);
	if (IsA(array, Const) && !((Const *) array)->constisnull)
	{
		ArrayType  *values = DatumGetArrayTypeP(((Const *) array)->constvalue);

		return ArrayGetNItems(ARR_NDIM(values), ARR_DIMS(values));
	}
	return -1;
}

/* What a constant LIKE pattern is: a prefix and nothing else, a plain string, or more. */
bool
htable_operand_pattern_is_exact(Node *pattern)
{
	Const	   *constant = (Const *) pattern;
	bytea	   *literal;
	bool		ended = false;

	if (!IsA(pattern, Const) || constant->constisnull)
		return false;
	literal = DatumGetByteaPP(constant->constvalue);
	for (const char *p = VARDATA_ANY(literal), *end = p + VARSIZE_ANY_EXHDR(literal); p < end; p++)
	{
		if (*p == '\\' || *p == '_' || (ended && *p != '%'))
			return false;
		ended = ended || *p == '%';
	}
	return true;
}

Node *
htable_operand_prefix_source(Node *node)
{
	const FuncExpr *call = (FuncExpr *) node;
	const Const *position;

	if (!IsA(node, FuncExpr))
		return NULL;
	if (call->funcid == F_LEFT)
		return linitial(call->args);
	if (call->funcid != F_SPLIT_PART && call->funcid != F_SUBSTR_TEXT_INT4_INT4 &&
		call->funcid != F_SUBSTRING_TEXT_INT4_INT4)
		return NULL;
	position = call->funcid == F_SPLIT_PART ? lthird(call->args) : lsecond(call->args);
	return IsA(position, Const) && !position->constisnull && DatumGetInt32(position->constvalue) == 1 ?
		linitial(call->args) : NULL;
}

bool
htable_estimate_operands(PlannerInfo *root, const List *exprs, int first, int n, HtableValues *values)
{
	for (int i = first; i < first + n; i++)
	{
		Node	   *expr = estimate_expression_value(root, list_nth(exprs, i));

		if (!IsA(expr, Const))
			return false;
		values->values[i] = ((Const *) expr)->constvalue;
		values->nulls[i] = ((Const *) expr)->constisnull;
		values->types[i] = exprType(list_nth(exprs, i));
	}
	return true;
}
