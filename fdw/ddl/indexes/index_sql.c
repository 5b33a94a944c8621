/*
 * index_sql.c
 *		Converts between CREATE INDEX statements and definitions, and resolves and chooses the names of indexes.
 *
 * Clauses without an effect in HBase are validated, too, since htable_move_back creates a local index with them.
 */
#include "indexes.h"

#include "access/amapi.h"
#include "access/reloptions.h"
#include "catalog/namespace.h"
#include "catalog/pg_am.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_constraint.h"
#include "commands/defrem.h"
#include "commands/tablespace.h"
#include "common/hashfn.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_target.h"
#include "parser/parse_utilcmd.h"
#include "parser/parser.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/ruleutils.h"

/* ---- what can be built ---- */

static AttrNumber
attnum_of_element(Oid relid, const IndexElem *element)
{
	AttrNumber	attnum;

	if (element->name == NULL)
		return InvalidAttrNumber;
	attnum = get_attnum(relid, element->name);
	if (attnum == InvalidAttrNumber)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_COLUMN), errmsg("column \"%s\" does not exist", element->name)));
	return attnum;
}

/* The built-in operator classes of a type, such as text_pattern_ops, differ only in their order. */
static bool
has_default_equality(const IndexStmt *stmt, const IndexElem *element, Oid type)
{
	Oid			method = get_index_am_oid(stmt->accessMethod, false);
	Oid			class = ResolveOpClass(element->opclass, type, stmt->accessMethod, method);
	Oid			usual = GetDefaultOpClass(type, method);

	if (element->opclassopts != NIL)
		return false;
	if (class == usual)
		return true;
	return class < FirstNormalObjectId && OidIsValid(usual) &&
		get_opclass_input_type(class) == get_opclass_input_type(usual);
}

static char *
element_sql(Oid relid, const IndexElem *element)
{
	if (element->name != NULL)
		return pstrdup(quote_identifier(element->name));
	return psprintf("(%s)", htable_deparse_index_expression(relid, element->expr));
}

static const char *
why_element_is_unsupported(Oid relid, const IndexStmt *stmt, const IndexElem *element)
{
	const char *name = element->name != NULL ? element->name : htable_deparse_index_expression(relid, element->expr);
	Oid			type = exprType(element->expr);
	int32		typmod = exprTypmod(element->expr);
	Oid			collation = exprCollation(element->expr);

	if (element->name != NULL)
		get_atttypetypmodcoll(relid, attnum_of_element(relid, element), &type, &typmod, &collation);
	if (element->collation != NIL && !OidIsValid(collation))
		ereport(ERROR, (errcode(ERRCODE_DATATYPE_MISMATCH),
						errmsg("collations are not supported by type %s", format_type_be(type))));
	if (!has_default_equality(stmt, element, type) ||
		(element->collation != NIL && !get_collation_isdeterministic(get_collation_oid(element->collation, false))))
		return psprintf("The operator class or collation of column \"%s\" has another equality.", name);
	return htable_why_type_cannot_be_indexed(name, type, typmod, collation);
}

/* A predicate does not matter if it only omits rows with a NULL in an indexed column, which never conflict. */
static bool
must_be_computed(Oid relid, const IndexStmt *stmt)
{
	Bitmapset  *indexed = NULL;
	bool		matters = false;

	foreach_ptr(const IndexElem, element, stmt->indexParams)
		indexed = bms_add_member(indexed, Max(attnum_of_element(relid, element), InvalidAttrNumber));
	foreach_ptr(const NullTest, test, make_ands_implicit((Expr *) stmt->whereClause))
		matters |= !IsA(test, NullTest) || test->nulltesttype != IS_NOT_NULL || !IsA(test->arg, Var) ||
			!bms_is_member(((Var *) test->arg)->varattno, indexed);
	return stmt->unique && (matters || bms_is_member(InvalidAttrNumber, indexed));
}

/* Returns a definition with only the columns, the elements and the predicate, as written. */
static HtableIndexDefinition
written_definition(Oid relid, const IndexStmt *stmt, bool is_unbuilt)
{
	HtableIndexDefinition index = {0};
	bool		is_computed;

	if (stmt->whereClause != NULL)
		index.predicate = htable_deparse_index_expression(relid, stmt->whereClause);
	is_computed = must_be_computed(relid, stmt);
	foreach_ptr(const IndexElem, element, stmt->indexParams)
	{
		if (is_unbuilt)
			index.columns = lappend(index.columns, element_sql(relid, element));
		else if (element->name != NULL)
			index.columns = lappend(index.columns, element->name);
		if (is_computed)
			index.elements = lappend(index.elements, element_sql(relid, element));
	}
	return index;
}

/* Has the hash index a clause that only B-trees can have? */
static bool
exceeds_hash_index(const IndexStmt *stmt)
{
	const IndexElem *first = linitial(stmt->indexParams);
	bool		has_order = first->ordering != SORTBY_DEFAULT || first->nulls_ordering != SORTBY_NULLS_DEFAULT;

	return stmt->unique || list_length(stmt->indexParams) > 1 || stmt->indexIncludingParams != NIL || has_order;
}

const char *
htable_why_index_is_unsupported(Oid relid, const IndexStmt *stmt, const char **hint)
{
	Oid			method = get_index_am_oid(stmt->accessMethod, false);
	HtableIndexDefinition written;
	const char *obstacle;

	*hint = "Create a B-tree index, or keep the table local.";
	if (method != BTREE_AM_OID && (method != HASH_AM_OID || exceeds_hash_index(stmt)))
		return psprintf("It uses access method \"%s\".", stmt->accessMethod);
	*hint = "Index a stored generated column instead.";
	foreach_node(IndexElem, elem, list_concat_copy(stmt->indexParams, stmt->indexIncludingParams))
	{
		bool		may_compute = stmt->unique && foreach_current_index(elem) < list_length(stmt->indexParams);
		bool		is_supported;

		if (elem->expr != NULL)
			is_supported = may_compute && htable_uses_only_user_columns(elem->expr);
		else
			is_supported = attnum_of_element(relid, elem) > 0;
		if (!is_supported)
			return "It has an expression or a system column.";
	}
	foreach_ptr(const IndexElem, element, stmt->indexParams)
	{
		if ((obstacle = why_element_is_unsupported(relid, stmt, element)) != NULL)
			return obstacle;
	}
	if (!htable_uses_only_user_columns(stmt->whereClause))
		return "Its WHERE clause has a system column or the whole row.";
	written = written_definition(relid, stmt, false);
	if (written.elements != NIL && (obstacle = htable_try_to_fold_index(relid, &written, NULL)) != NULL)
		return obstacle;
	*hint = "Leave that clause out.";
	if (stmt->unique && stmt->deferrable)
		return "It is unique, and has DEFERRABLE.";
	if (stmt->unique && stmt->nulls_not_distinct)
		return "It is unique, and has NULLS NOT DISTINCT.";
	return NULL;
}

/* ---- definitions ---- */

/* Returns the SQL between the parentheses of a list of parameters, or NULL. */
static char *
parameters_sql(const List *options)
{
	StringInfoData sql;

	if (options == NIL)
		return NULL;
	initStringInfo(&sql);
	foreach_ptr(DefElem, option, options)
	{
		const char *value = option->arg != NULL ? defGetString(option) : "true";

		if (sql.len > 0)
			appendStringInfoString(&sql, ", ");
		appendStringInfo(&sql, "%s=%s", option->defname, quote_literal_cstr(value));
	}
	return sql.data;
}

/* Replaces the names of collations and operator classes by their OIDs, if the search path has them. */
static IndexStmt *
resolve_modifiers(IndexStmt *stmt)
{
	foreach_ptr(IndexElem, element, stmt->indexParams)
	{
		Oid			method = get_index_am_oid(stmt->accessMethod, false);
		Oid			oid;

		if (element->collation != NIL && OidIsValid(oid = get_collation_oid(element->collation, true)))
			element->collation = list_make1_oid(oid);
		if (element->opclass != NIL && OidIsValid(oid = get_opclass_oid(method, element->opclass, true)))
			element->opclass = list_make1_oid(oid);
	}
	return stmt;
}

static char *
name_sql(List *name, char *(*name_of_oid) (Oid))
{
	return IsA(name, OidList) ? name_of_oid(linitial_oid(name)) : NameListToQuotedString(name);
}

/* Parameters need the name of their operator class, which the copy of an existing index omits if it is the default. */
static char *
operator_class_sql(Oid relid, const IndexStmt *stmt, const IndexElem *element)
{
	Oid			type;
	const char *class;

	if (element->expr != NULL)
		type = exprType(element->expr);
	else
		type = get_atttype(relid, attnum_of_element(relid, element));

	if (element->opclass != NIL)
		class = name_sql(element->opclass, generate_opclass_name);
	else if (element->opclassopts != NIL)
		class = generate_opclass_name(GetDefaultOpClass(type, get_index_am_oid(stmt->accessMethod, false)));
	else
		return "";
	if (element->opclassopts == NIL)
		return psprintf(" %s", class);
	return psprintf(" %s (%s)", class, parameters_sql(element->opclassopts));
}

static char *
modifiers_of_element(Oid relid, const IndexStmt *stmt, const IndexElem *element)
{
	StringInfoData sql;

	initStringInfo(&sql);
	if (element->collation != NIL)
		appendStringInfo(&sql, " COLLATE %s", name_sql(element->collation, generate_collation_name));
	appendStringInfoString(&sql, operator_class_sql(relid, stmt, element));
	if (element->ordering == SORTBY_DESC)
		appendStringInfoString(&sql, " DESC");
	if (element->nulls_ordering == SORTBY_NULLS_FIRST)
		appendStringInfoString(&sql, " NULLS FIRST");
	else if (element->nulls_ordering == SORTBY_NULLS_LAST)
		appendStringInfoString(&sql, " NULLS LAST");
	return sql.data;
}

void
htable_rewrite_index(Oid relid, HtableIndexDefinition *index, const IndexStmt *resolved)
{
	HtableIndexDefinition written = written_definition(relid, resolved, index->unbuilt != NULL);
	int			level = htable_use_catalog_path();
	bool		has_modifiers = false;

	index->columns = written.columns;
	index->elements = written.elements;
	index->predicate = written.predicate;
	foreach_ptr(const IndexElem, element, resolved->indexParams)
	{
		written.modifiers = lappend(written.modifiers, modifiers_of_element(relid, resolved, element));
		has_modifiers |= *(char *) llast(written.modifiers) != '\0';
	}
	index->modifiers = has_modifiers ? written.modifiers : NIL;
	AtEOXact_GUC(false, level);
}

static char *
storage_parameters(const IndexStmt *stmt)
{
	const IndexAmRoutine *method = GetIndexAmRoutineByAmId(get_index_am_oid(stmt->accessMethod, false), false);

	(void) index_reloptions(method->amoptions, transformRelOptions(0, stmt->options, NULL, NULL, false, false), true);
	return parameters_sql(stmt->options);
}

HtableIndexDefinition *
htable_index_definition_of(Oid relid, const IndexStmt *stmt, bool is_unbuilt)
{
	HtableIndexDefinition *index = palloc_object(HtableIndexDefinition);

	if (list_length(stmt->indexParams) + list_length(stmt->indexIncludingParams) > INDEX_MAX_KEYS)
		ereport(ERROR, (errcode(ERRCODE_TOO_MANY_COLUMNS),
						errmsg("cannot use more than %d columns in an index", INDEX_MAX_KEYS)));
	if (stmt->tableSpace != NULL)
		(void) get_tablespace_oid(stmt->tableSpace, false);
	*index = (HtableIndexDefinition) {
		stmt->idxname,.is_unique = stmt->unique,.is_constraint = stmt->isconstraint,.tablespace = stmt->tableSpace,
		.is_hash = strcmp(stmt->accessMethod, "hash") == 0,.storage = storage_parameters(stmt),
		.unbuilt = is_unbuilt ? stmt->accessMethod : NULL
	};
	htable_rewrite_index(relid, index, resolve_modifiers(copyObjectImpl(stmt)));
	if (is_unbuilt)
		index->id = psprintf("%0*d", HTABLE_INDEX_ID_DIGITS, 0);
	else if (index->elements != NIL)
		htable_fold_index(relid, index);
	else if (!stmt->unique && stmt->whereClause != NULL)
		index->leading = htable_leading_columns(relid, stmt->whereClause, index->columns);
	foreach_node(IndexElem, elem, stmt->indexIncludingParams)
		index->included = lappend(index->included, elem->name);
	return index;
}

static void
append_columns(StringInfo sql, const char *keyword, const List *names, const List *modifiers, bool are_sql)
{
	if (names == NIL)
		return;
	appendStringInfoString(sql, keyword);
	for (int i = 0; i < list_length(names); i++)
	{
		const char *name = list_nth(names, i);

		if (i > 0)
			appendStringInfoString(sql, ", ");
		appendStringInfoString(sql, are_sql ? name : quote_identifier(name));
		if (modifiers != NIL)
			appendStringInfoString(sql, list_nth(modifiers, i));
	}
	appendStringInfoChar(sql, ')');
}

/* Returns NIL if the index has only the names of columns. */
static List *
sql_of_elements(const HtableIndexDefinition *index)
{
	return index->unbuilt != NULL ? index->columns : index->elements;
}

char *
htable_index_definition_sql(const char *qualified_table, const HtableIndexDefinition *index)
{
	const List *elements = sql_of_elements(index);
	StringInfo	sql = makeStringInfo();
	const char *method = index->is_hash ? "hash" : "btree";

	if (index->unbuilt != NULL)
		method = quote_identifier(index->unbuilt);
	appendStringInfo(sql, "CREATE %sINDEX %s ON %s USING %s", index->is_unique ? "UNIQUE " : "",
					 quote_identifier(index->name), qualified_table, method);
	if (elements != NIL)
		append_columns(sql, " (", elements, index->modifiers, true);
	else
		append_columns(sql, " (", index->columns, index->modifiers, false);
	append_columns(sql, " INCLUDE (", index->included, NIL, false);
	if (index->storage != NULL)
		appendStringInfo(sql, " WITH (%s)", index->storage);
	if (index->predicate != NULL)
		appendStringInfo(sql, " WHERE %s", index->predicate);
	return sql->data;
}

IndexStmt *
htable_parse_index_definition(const char *qualified_table, const HtableIndexDefinition *index)
{
	const RawStmt *first = linitial(raw_parser(htable_index_definition_sql(qualified_table, index), RAW_PARSE_DEFAULT));

	return castNode(IndexStmt, first->stmt);
}

typedef struct Resolution
{
	Oid			relid;
	const HtableIndexDefinition *index;
	IndexStmt  *stmt;
} Resolution;

/* Returns false, so that a rollback restores the role and the settings, and leaves a pending change invisible. */
static bool
resolve_as_owner(void *arg)
{
	Resolution *resolution = arg;
	IndexStmt  *stmt;

	SetUserIdAndSecContext(htable_owner_of_relation(resolution->relid),
						   SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	(void) htable_use_index_literals();
	stmt = resolve_modifiers(htable_parse_index_definition("t", resolution->index));
	(void) htable_use_catalog_path();
	resolution->stmt = transformIndexStmt(resolution->relid, stmt, NULL);
	/* This would have a function's name. */
	for (int i = 0; i < list_length(stmt->indexParams); i++)
		list_nth_node(IndexElem, resolution->stmt->indexParams, i)->indexcolname = NULL;
	return false;
}

IndexStmt *
htable_resolve_index(Oid relid, const HtableIndexDefinition *index, ErrorData **error)
{
	Resolution	resolution = {relid, index};

	*error = htable_attempt(resolve_as_owner, &resolution, true);
	if (*error != NULL && htable_sqlstate_must_end_query((*error)->sqlerrcode))
		ReThrowError(*error);
	return resolution.stmt;
}

/* ---- names ---- */

List *
htable_schemas_to_search(const RangeVar *name, bool missing_ok)
{
	if (name->schemaname == NULL)
		return fetch_search_path(true);
	return list_make1_oid(LookupExplicitNamespace(name->schemaname, missing_ok));
}

Oid
htable_table_of_own_index(Oid schema, const char *name, Oid except)
{
	/* The copy of a concurrent move is in pg_catalog, and the names of its indexes must hide no others. */
	if (schema == PG_CATALOG_NAMESPACE)
		return InvalidOid;
	foreach_ptr(const HtableIndexedTable, table, htable_indexed_tables())
	{
		if (table->relid != except && get_rel_namespace(table->relid) == schema &&
			htable_is_hbase_foreign_table(table->relid) &&
			htable_index_definition_named(htable_index_definitions_read(table->definitions), name) != NULL)
			return table->relid;
	}
	return InvalidOid;
}

/* A free name is locked, since no unique index of the catalogs makes another transaction wait for it. */
static bool
schema_has_name(Oid schema, const char *name, Oid except)
{
	LOCKTAG		tag = htable_lock_tag(HTABLE_LOCK_CLASS_INDEX_NAME, MyDatabaseId,
									  hash_bytes_extended((const unsigned char *) name, (int) strlen(name), schema));

	while (!OidIsValid(get_relname_relid(name, schema)) && !OidIsValid(htable_table_of_own_index(schema, name, except)))
	{
		if (compat_lock_is_held(&tag, ExclusiveLock))
			return false;
		(void) LockAcquire(&tag, ExclusiveLock, false, false);
		AcceptInvalidationMessages();
	}
	return true;
}

bool
htable_index_name_is_taken(Oid relid, const char *name, bool is_constraint)
{
	return schema_has_name(get_rel_namespace(relid), name, InvalidOid) ||
		(is_constraint && ConstraintNameIsUsed(CONSTRAINT_RELATION, relid, name));
}

bool
htable_rename_index_if_taken(Oid relid, HtableIndexDefinition *index)
{
	const char *name = index->name;

	if (!schema_has_name(get_rel_namespace(relid), name, relid) &&
		!(index->is_constraint && ConstraintNameIsUsed(CONSTRAINT_RELATION, relid, name)))
		return false;
	index->name = htable_choose_index_name(relid, index, index->is_constraint ? "key" : "idx");
	ereport(NOTICE, (errmsg("the name \"%s\" is taken, so the index is named \"%s\"", name, index->name)));
	return true;
}

/* Names the expressions as ChooseIndexColumnNames does, which numbers the names that repeat. */
static List *
names_of_expressions(const List *expressions)
{
	List	   *names = NIL;

	foreach_ptr(const char, expression, expressions)
	{
		char	   *first = FigureIndexColname(htable_parse_index_expression(expression));
		char	   *name;

		if (first == NULL)
			first = "expr";
		name = first;
		for (int i = 1; htable_list_has_name(names, name); i++)
			name = psprintf("%s%d", first, i);
		names = lappend(names, name);
	}
	return names;
}

char *
htable_choose_index_name(Oid relid, const HtableIndexDefinition *index, const char *label)
{
	const List *names = names_of_expressions(sql_of_elements(index));
	StringInfo	columns = makeStringInfo();

	if (names == NIL)
		names = index->columns;
	foreach_ptr(char, column, list_concat_copy(names, index->included))
		appendStringInfo(columns, "%s%s", columns->len > 0 ? "_" : "", column);
	for (int i = 0;; i++)
	{
		char	   *name = makeObjectName(get_rel_name(relid), columns->data,
										  i == 0 ? label : psprintf("%s%d", label, i));

		if (!htable_index_name_is_taken(relid, name, index->is_constraint))
			return name;
	}
}

void
htable_notice_unshown_index(Oid parent, const HtableIndexDefinition *index)
{
	if (OidIsValid(parent) && !index->is_unique &&
		!OidIsValid(get_relname_relid(index->name, get_rel_namespace(parent))))
		ereport(NOTICE,
				(errmsg("table \"%s\" does not show index \"%s\" to tools", get_rel_name(parent), index->name),
				 errhint("CREATE INDEX ... ON ONLY shows it. The view htable_indexes has its definition.")));
}
