/*
 * mapuse.c
 *		Which members of a map a query uses: map->'key', map->>'key', map ? 'key'
 *		with a constant key.
 *
 * Where these are all the uses of a map, only the cells of its members are
 * read, and the map that is made of them is one that nobody sees whole.  A row
 * without these cells has NULL for the map instead of an object: -> and ->> make
 * no difference of that, ? does, except where a condition asks.  Any other use,
 * and any that this file cannot follow, is of the whole map.
 *
 * What is decoded follows from these uses, never from what was read.  So a bad
 * cell of a member that nobody asks for is no error, whether or not the server
 * leaves it out.
 */
#include "plan.h"

#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/restrictinfo.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

/* ---- members ---- */

/* The function that an operator or a call is, with its two arguments; else invalid. */
static Oid
called_function(Node *node, Node **left, Node **right)
{
	List	   *args = NIL;
	Oid			function = InvalidOid;

	if (IsA(node, OpExpr))
	{
		args = ((OpExpr *) node)->args;
		function = get_opcode(((OpExpr *) node)->opno);
	}
	else if (IsA(node, FuncExpr))
	{
		args = ((FuncExpr *) node)->args;
		function = ((FuncExpr *) node)->funcid;
	}
	if (list_length(args) != 2)
		return InvalidOid;
	*left = linitial(args);
	*right = lsecond(args);
	return function;
}

/* map['key'] is map->'key' */
static bool
is_subscript(Node *node, Node **left, Node **right)
{
	SubscriptingRef *ref = (SubscriptingRef *) node;

	if (!IsA(node, SubscriptingRef) || ref->refcontainertype != JSONBOID ||
		ref->refassgnexpr != NULL || ref->reflowerindexpr != NIL ||
		list_length(ref->refupperindexpr) != 1)
		return false;
	*left = (Node *) ref->refexpr;
	*right = linitial(ref->refupperindexpr);
	return true;
}

HtableMapUse
htable_mapuse_match(Node *node, Index relid, const HtableMapping *mapping,
					HtableColumn **column, char **key)
{
	HtableMapUse use = HTABLE_MAPUSE_NONE;
	Node	   *left;
	Node	   *right;
	Var		   *var;

	switch (called_function(node, &left, &right))
	{
		case F_JSONB_OBJECT_FIELD_TEXT:
		case F_JSON_OBJECT_FIELD_TEXT:
			use = HTABLE_MAPUSE_TEXT;
			break;
		case F_JSONB_OBJECT_FIELD:
		case F_JSON_OBJECT_FIELD:
			use = HTABLE_MAPUSE_JSON;
			break;
		case F_JSONB_EXISTS:
			use = HTABLE_MAPUSE_EXISTS;
			break;
		default:
			if (is_subscript(node, &left, &right))
				use = HTABLE_MAPUSE_JSON;
			break;
	}
	if (use == HTABLE_MAPUSE_NONE || !IsA(left, Var) || !IsA(right, Const) ||
		((Const *) right)->consttype != TEXTOID || ((Const *) right)->constisnull)
		return HTABLE_MAPUSE_NONE;
	var = (Var *) left;
	if (var->varno != (int) relid || var->varlevelsup != 0 ||
		var->varattno <= 0 || var->varattno > mapping->natts)
		return HTABLE_MAPUSE_NONE;
	*column = htable_mapping_column(mapping, var->varattno);
	if (*column == NULL || (*column)->kind != HTABLE_COLUMN_MAP)
		return HTABLE_MAPUSE_NONE;
	*key = TextDatumGetCString(((Const *) right)->constvalue);
	return use;
}

/* ---- the uses of a query ---- */

typedef struct UseContext
{
	Index		relid;
	const HtableMapping *mapping;
	Bitmapset  *whole;			/* attribute numbers of maps that are used whole */
	List	  **keys;			/* of the others, by attribute number: Strings */
} UseContext;

static void
add_key(UseContext *cx, const HtableColumn *column, char *key)
{
	cx->keys[column->attnum] = list_append_unique(cx->keys[column->attnum], makeString(key));
}

static bool
find_uses(Node *node, UseContext *cx)
{
	HtableColumn *column;
	char	   *key;

	if (node == NULL)
		return false;
	if (IsA(node, Var))
	{
		Var		   *var = (Var *) node;

		if (var->varno == (int) cx->relid && var->varlevelsup == 0)
		{
			if (var->varattno > 0)
				cx->whole = bms_add_member(cx->whole, var->varattno);
			else
				cx->whole = bms_add_range(cx->whole, 1, Max(cx->mapping->natts, 1));
		}
		return false;
	}
	switch (htable_mapuse_match(node, cx->relid, cx->mapping, &column, &key))
	{
		case HTABLE_MAPUSE_TEXT:
		case HTABLE_MAPUSE_JSON:
			add_key(cx, column, key);
			return false;
		case HTABLE_MAPUSE_EXISTS:
		case HTABLE_MAPUSE_NONE:
			break;
	}
	return expression_tree_walker(node, find_uses, cx);
}

/* A condition, for which NULL is as good as false. */
static void
find_in_condition(Node *node, UseContext *cx)
{
	HtableColumn *column;
	char	   *key;

	if (node != NULL && IsA(node, List))
	{
		ListCell   *lc;

		foreach(lc, (List *) node)
			find_in_condition(lfirst(lc), cx);
	}
	else if (node != NULL && IsA(node, RestrictInfo))
		find_in_condition((Node *) ((RestrictInfo *) node)->clause, cx);
	else if (node != NULL &&
			 htable_mapuse_match(node, cx->relid, cx->mapping, &column, &key) == HTABLE_MAPUSE_EXISTS)
		add_key(cx, column, key);
	else
		find_uses(node, cx);
}

static void
find_in_joins(Node *node, UseContext *cx)
{
	ListCell   *lc;

	if (node == NULL)
		return;
	if (IsA(node, FromExpr))
	{
		foreach(lc, ((FromExpr *) node)->fromlist)
			find_in_joins(lfirst(lc), cx);
		find_in_condition(((FromExpr *) node)->quals, cx);
	}
	else if (IsA(node, JoinExpr))
	{
		find_in_joins(((JoinExpr *) node)->larg, cx);
		find_in_joins(((JoinExpr *) node)->rarg, cx);
		find_in_condition(((JoinExpr *) node)->quals, cx);
	}
}

static void
find_in_query(PlannerInfo *root, RelOptInfo *rel, List *clauses, UseContext *cx)
{
	ListCell   *lc;

	find_uses((Node *) root->processed_tlist, cx);
	find_in_joins((Node *) root->parse->jointree, cx);
	find_uses(root->parse->havingQual, cx);
	find_uses((Node *) root->parse->returningList, cx);
	find_uses((Node *) root->parse->mergeActionList, cx);
	foreach(lc, root->placeholder_list)
		find_uses((Node *) lfirst_node(PlaceHolderInfo, lc)->ph_var, cx);
	find_in_condition((Node *) rel->baserestrictinfo, cx);
	find_in_condition((Node *) rel->joininfo, cx);
	find_in_condition((Node *) clauses, cx);
}

/* Of each map of which only members are used a List: the attribute number, then the keys as Strings. */
static List *
found_uses(const UseContext *cx)
{
	List	   *found = NIL;

	for (int i = 0; i < cx->mapping->natts; i++)
	{
		if (cx->mapping->columns[i] != NULL && cx->mapping->columns[i]->kind == HTABLE_COLUMN_MAP &&
			!bms_is_member(i + 1, cx->whole))
			found = lappend(found, lcons(makeInteger(i + 1), cx->keys[i + 1]));
	}
	return found;
}

/*
 * What the query uses of the relation's maps (found_uses).  It is looked for in
 * the whole query, since what a relation must deliver says Var for a map of
 * which the query shows a member.
 */
List *
htable_mapuse_find(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping,
				   List *clauses)
{
	UseContext	cx = {rel->relid, mapping};

	/* elsewhere Vars of this relation may have another number, or be out of sight */
	if (rel->reloptkind != RELOPT_BASEREL || !bms_is_empty(rel->lateral_referencers))
		return NIL;
	cx.keys = palloc0(sizeof(List *) * (mapping->natts + 1));
	find_in_query(root, rel, clauses, &cx);
	return found_uses(&cx);
}

/* Likewise of what an UPDATE or DELETE reads of its own relation: targets are its expressions. */
List *
htable_mapuse_find_read(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping,
						List *targets)
{
	UseContext	cx = {rel->relid, mapping};
	ListCell   *lc;

	cx.keys = palloc0(sizeof(List *) * (mapping->natts + 1));
	find_uses((Node *) targets, &cx);
	find_in_joins((Node *) root->parse->jointree, &cx);
	find_uses((Node *) root->parse->returningList, &cx);
	foreach(lc, root->parse->withCheckOptions)
		find_uses(lfirst_node(WithCheckOption, lc)->qual, &cx);
	find_in_condition((Node *) rel->baserestrictinfo, &cx);
	find_in_condition((Node *) rel->joininfo, &cx);
	return found_uses(&cx);
}
