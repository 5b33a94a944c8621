/*
 * index_dependencies.c
 *		Keeps indexes right through DDL on the functions, operators, types, collations and schemas that they use.
 *
 * A definition has only the names of these, and pg_depend cannot refer to it.  The object access hook runs while an
 * object still has its old name.  It resolves the definitions whose text may lead to the object, and locks no other
 * table.  After the statement, each such definition gets the new names, is dropped or rebuilt, or fails the statement.
 */
#include "index_parse.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/catcache.h"
#include "utils/fmgroids.h"
#include "utils/formatting.h"
#include "utils/syscache.h"

PG_FUNCTION_INFO_V1(htable_mark_stale_indexes);

/* An object, with its names without quotes. */
typedef struct NamedObject
{
	Oid			oid;
	const char *name;
	const char *schema;			/* NULL if the name may stand alone. */
	const char *qualified;		/* As a definition has it. */
} NamedObject;

/* A user's object whose result depends on others: a function, an operator or a cast. */
typedef struct Caller
{
	Oid			class;
	Oid			oid;
	Oid			function;		/* The object itself, or the function that implements it. */
	const char *word;			/* A text that names it has this. */
	const char *source;			/* Has the names or the OIDs of the others. */
} Caller;

/* An index that the statement may affect. */
typedef struct Dependent
{
	Oid			relid;
	const char *name;
	IndexStmt  *before;			/* What its names meant, or NULL with the reason in `error`. */
	ErrorData  *error;
	const char *cause;			/* Describes the changed object. */
} Dependent;

struct HtableIndexWatch
{
	MemoryContext context;
	const char *tag;
	bool		drops;
	bool		cascades;
	bool		keeps_results;	/* The statement may end inlining, but leaves the stored bodies right. */
	const CreateFunctionStmt *replacement;
	const char *replaced_code;	/* That of the functions with its name, before the statement. */
	bool		has_lists;
	List	   *tables;			/* A copy of htable_indexed_tables, which each dropped foreign table invalidates. */
	List	   *callers;		/* Those that no changed object has led to yet. */
	List	   *dependents;
};

/* ---- the texts that lead to an object ---- */

static bool
is_word_character(char c)
{
	return isalnum((unsigned char) c) || c == '_';
}

/* Does the text have the word, other than as a part of a longer one? */
static bool
has_word(const char *text, const char *word)
{
	size_t		len = strlen(word);

	if (len == 0)
		return true;
	for (const char *at = text; (at = strstr(at, word)) != NULL; at++)
	{
		bool		continues_word = is_word_character(word[0]) && at > text && is_word_character(at[-1]);
		bool		is_continued = is_word_character(word[len - 1]) && is_word_character(at[len]);

		if (!continues_word && !is_continued)
			return true;
	}
	return false;
}

/* Returns a copy that does not depend on how SQL or JSON has quoted its names. */
static char *
without_quotes(const char *text)
{
	char	   *copy = palloc(strlen(text) + 1);
	char	   *to = copy;

	for (; *text != '\0'; text++)
	{
		if (*text != '"' && *text != '\'' && *text != '\\')
			*to++ = *text;
	}
	*to = '\0';
	return copy;
}

/* Returns no name for a temporary object, for one that is not visible yet, and for a class that no index names. */
static NamedObject
name_object(Oid class, Oid oid)
{
	NamedObject object = {oid};
	HeapTuple	tuple;
	Oid			schema;
	bool		is_null;
	int			cache;

	if (class == NamespaceRelationId)
		object.name = get_namespace_name(oid);
	/* The text has the target type, in one of several spellings. */
	if (class == CastRelationId)
		object.name = "::";
	if (class != ProcedureRelationId && class != OperatorRelationId && class != TypeRelationId &&
		class != CollationRelationId && class != OperatorClassRelationId && class != TSConfigRelationId &&
		class != TSDictionaryRelationId)
		return object;
	cache = get_object_catcache_oid(class);
	if ((tuple = SearchSysCacheCopy1(cache, ObjectIdGetDatum(oid))) == NULL)
		return object;
	schema = DatumGetObjectId(SysCacheGetAttr(cache, tuple, get_object_attnum_namespace(class), &is_null));
	if (!isAnyTempNamespace(schema))
		object.name = DatumGetCString(SysCacheGetAttr(cache, tuple, get_object_attnum_name(class), &is_null));
	if (schema != PG_CATALOG_NAMESPACE && class != CollationRelationId && class != OperatorClassRelationId)
		object.schema = get_namespace_name(schema);
	return object;
}

static char *
code_of_function(HeapTuple tuple)
{
	static const AttrNumber texts[] = {Anum_pg_proc_prosrc, Anum_pg_proc_prosqlbody, Anum_pg_proc_proargdefaults};
	char	   *code = "";
	bool		is_null;

	for (int i = 0; i < lengthof(texts); i++)
	{
		Datum		value = SysCacheGetAttr(PROCOID, tuple, texts[i], &is_null);

		if (!is_null)
			code = psprintf("%s %s", code, TextDatumGetCString(value));
	}
	return code;
}

/* Returns the text that has the names or the OIDs of what an object calls. */
static char *
source_of(const Caller *caller)
{
	HeapTuple	tuple;
	const char *code;

	if (caller->class != ProcedureRelationId)
		return psprintf("%u", caller->function);
	if ((tuple = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(caller->oid))) == NULL)
		return "";
	code = without_quotes(code_of_function(tuple));
	return psprintf("%s %s%s", code, asc_tolower(code, strlen(code)),
					heap_attisnull(tuple, Anum_pg_proc_proconfig, NULL) ? "" : " search_path");
}

/* Returns no word for a cast that cannot be inlined, since most definitions have the word of casts. */
static Caller
describe_caller(Oid class, HeapTuple tuple)
{
	const FormData_pg_proc *function = (Form_pg_proc) GETSTRUCT(tuple);
	const FormData_pg_operator *operator = (Form_pg_operator) GETSTRUCT(tuple);
	const FormData_pg_cast *cast = (Form_pg_cast) GETSTRUCT(tuple);
	Oid			language;

	if (class == ProcedureRelationId)
		return (Caller) {class, function->oid, function->oid, without_quotes(NameStr(function->proname))};
	if (class == OperatorRelationId)
		return (Caller) {class, operator->oid, operator->oprcode, pstrdup(NameStr(operator->oprname))};
	language = GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang, ObjectIdGetDatum(cast->castfunc));
	return (Caller) {class, cast->oid, cast->castfunc, language == SQLlanguageId ? "::" : NULL};
}

static List *
add_objects_of_users(List *callers, Oid class)
{
	Relation	catalog = table_open(class, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, get_object_attnum_oid(class), BTGreaterEqualStrategyNumber, F_OIDGE,
				ObjectIdGetDatum(FirstNormalObjectId));
	scan = systable_beginscan(catalog, get_object_oid_index(class), true, NULL, 1, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Caller		caller = describe_caller(class, tuple);

		if (caller.word != NULL)
			callers = lappend(callers, memcpy(palloc_object(Caller), &caller, sizeof(caller)));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return callers;
}

/* Returns the objects that a computed index may call, directly or not.  It reads the bodies of no other functions. */
static List *
objects_called_by_indexes(const List *tables)
{
	StringInfo	texts = makeStringInfo();
	List	   *called = NIL;
	List	   *others = NIL;
	ListCell   *lc;

	foreach_ptr(const HtableIndexedTable, table, tables)
	{
		const char *definitions = table->definitions;

		if (has_word(definitions, "condition") && (strchr(definitions, '.') != NULL || strstr(definitions, "::")))
			appendStringInfo(texts, "%s ", definitions);
	}
	if (texts->len > 0)
		others = add_objects_of_users(add_objects_of_users(add_objects_of_users(NIL, ProcedureRelationId),
														   OperatorRelationId), CastRelationId);
	for (bool has_oids = false; texts->len > 0; has_oids = true)
	{
		const char *text = texts->data;

		texts = makeStringInfo();
		foreach(lc, others)
		{
			Caller	   *caller = lfirst(lc);

			if (!has_word(text, caller->word) && !(has_oids && has_word(text, psprintf("%u", caller->function))))
				continue;
			appendStringInfo(texts, "%s ", caller->source = source_of(caller));
			called = lappend(called, caller);
			others = foreach_delete_current(others, lc);
		}
	}
	return called;
}

static void
append_object(List **objects, Oid class, Oid oid)
{
	NamedObject object = name_object(class, oid);

	if (object.name == NULL)
		return;
	object.name = without_quotes(object.name);
	if (object.schema != NULL)
	{
		object.schema = without_quotes(object.schema);
		object.qualified = psprintf("%s.%s", object.schema, object.name);
	}
	else if (class == NamespaceRelationId)
		object.qualified = psprintf("%s.", object.name);
	else
		object.qualified = object.name;
	*objects = lappend(*objects, memcpy(palloc_object(NamedObject), &object, sizeof(object)));
}

/* With its own search_path, a function needs no schemas. */
static bool
may_call(const Caller *caller, const NamedObject *object)
{
	return has_word(caller->source, object->name) &&
		(object->schema == NULL || has_word(caller->source, object->schema) || has_word(caller->source, "search_path"));
}

/* Appends the objects that may call those of the list, directly or not.  The loop visits the appended ones too. */
static List *
with_callers(HtableIndexWatch *watch, List *objects)
{
	foreach_ptr(const NamedObject, object, objects)
	{
		const char *oid = psprintf("%u", object->oid);
		ListCell   *lc;

		foreach(lc, watch->callers)
		{
			const Caller *caller = lfirst(lc);

			if (!may_call(caller, object) && !has_word(caller->source, oid))
				continue;
			append_object(&objects, caller->class, caller->oid);
			watch->callers = foreach_delete_current(watch->callers, lc);
		}
	}
	return objects;
}

/* ---- while the statement runs ---- */

static bool
may_replace_or_rename_object(const Node *stmt)
{
	if (IsA(stmt, AlterEnumStmt))
		return ((const AlterEnumStmt *) stmt)->oldVal != NULL;
	return IsA(stmt, CreateFunctionStmt) || IsA(stmt, RenameStmt) || IsA(stmt, AlterObjectSchemaStmt);
}

bool
htable_statement_cascades(const Node *stmt)
{
	if (IsA(stmt, DropStmt))
		return ((const DropStmt *) stmt)->behavior == DROP_CASCADE;
	if (IsA(stmt, DropOwnedStmt))
		return ((const DropOwnedStmt *) stmt)->behavior == DROP_CASCADE;
	if (!IsA(stmt, AlterTableStmt))
		return false;
	foreach_node(AlterTableCmd, cmd, ((const AlterTableStmt *) stmt)->cmds)
	{
		if (cmd->behavior == DROP_CASCADE)
			return true;
	}
	return false;
}

HtableIndexWatch *
htable_index_watch_begin(const Node *stmt)
{
	HtableIndexWatch watch = {CurrentMemoryContext,.cascades = htable_statement_cascades(stmt)};

	if (IsA(stmt, DropStmt) || IsA(stmt, DropOwnedStmt) || watch.cascades)
		watch.drops = true;
	else if (IsA(stmt, AlterFunctionStmt))
		watch.keeps_results = htable_option_given(((const AlterFunctionStmt *) stmt)->actions, "strict") == NULL;
	else if (!may_replace_or_rename_object(stmt))
		return NULL;
	if (IsBinaryUpgrade)
		return NULL;
	watch.tag = CreateCommandName(unconstify(Node *, stmt));
	return memcpy(palloc_object(HtableIndexWatch), &watch, sizeof(watch));
}

static bool
is_noted(const HtableIndexWatch *watch, Oid relid, const char *name)
{
	bool		found = false;

	for (int i = 0; i < list_length(watch->dependents) && !found; i++)
		found = ((Dependent *) list_nth(watch->dependents, i))->relid == relid &&
			strcmp(((Dependent *) list_nth(watch->dependents, i))->name, name) == 0;
	return found;
}

static bool
mentions_any(const char *text, const List *objects)
{
	bool		found = false;

	for (int i = 0; i < list_length(objects) && !found; i++)
		found = has_word(text, ((const NamedObject *) list_nth(objects, i))->qualified);
	return found;
}

/* A concurrent move compares the indexes of its copy, which is in pg_catalog, with the local table's at its end. */
static List *
lock_and_load_definitions(Oid relid)
{
	if (get_rel_namespace(relid) == PG_CATALOG_NAMESPACE)
		return NIL;
	LockRelationOid(relid, AccessShareLock);
	return htable_is_hbase_foreign_table(relid) ? htable_load_index_definitions(relid) : NIL;
}

static void
note_dependents(HtableIndexWatch *watch, Oid relid, const List *objects, const char *cause)
{
	foreach_ptr(const HtableIndexDefinition, index, lock_and_load_definitions(relid))
	{
		Dependent	dependent = {relid, index->name,.cause = cause};

		if (index->is_stale || is_noted(watch, relid, index->name) ||
			!mentions_any(without_quotes(htable_index_definition_sql("", index)), objects))
			continue;
		dependent.before = htable_resolve_index(relid, index, &dependent.error);
		watch->dependents = lappend(watch->dependents, memcpy(palloc_object(Dependent), &dependent, sizeof(dependent)));
	}
}

static List *
copy_indexed_tables(void)
{
	List	   *tables = NIL;

	foreach_ptr(const HtableIndexedTable, cached, htable_indexed_tables())
	{
		HtableIndexedTable *table = memcpy(palloc_object(HtableIndexedTable), cached, sizeof(*table));

		/* Most definitions have no quoted name. */
		if (strchr(table->definitions, '\\') != NULL)
			table->definitions = without_quotes(table->definitions);
		else
			table->definitions = pstrdup(table->definitions);
		tables = lappend(tables, table);
	}
	return tables;
}

/* Returns the functions that the statement may replace, or whose calls it may take, and what decides their results. */
static char *
code_of_namesakes(const CreateFunctionStmt *stmt, List **functions)
{
	char	   *name;
	Oid			schema = QualifiedNameGetCreationNamespace(stmt->funcname, &name);
	CatCList   *same = SearchSysCacheList1(PROCNAMEARGSNSP, CStringGetDatum(name));
	StringInfo	code = makeStringInfo();

	for (int i = 0; i < same->n_members; i++)
	{
		const FormData_pg_proc *function = (Form_pg_proc) GETSTRUCT(&same->members[i]->tuple);

		if (function->pronamespace != schema)
			continue;
		*functions = lappend_oid(*functions, function->oid);
		appendStringInfo(code, "%u %d %s\n", function->prolang, function->proisstrict,
						 code_of_function(&same->members[i]->tuple));
	}
	ReleaseSysCacheList(same);
	return code->data;
}

void
htable_index_watch_object(HtableIndexWatch *watch, Oid class, Oid oid)
{
	MemoryContext caller = MemoryContextSwitchTo(watch->context);
	List	   *objects = NIL;

	append_object(&objects, class, oid);
	/* Waits for the sessions that are folding the function into an index. */
	if (objects != NIL && class == ProcedureRelationId)
		htable_lock_function(GetSysCacheHashValue1(PROCOID, ObjectIdGetDatum(oid)), RowExclusiveLock);
	if (objects != NIL && !watch->has_lists)
	{
		watch->tables = copy_indexed_tables();
		watch->callers = objects_called_by_indexes(watch->tables);
		watch->has_lists = true;
	}
	objects = with_callers(watch, objects);
	foreach_ptr(const HtableIndexedTable, table, watch->tables)
	{
		if (mentions_any(table->definitions, objects))
			note_dependents(watch, table->relid, objects, getObjectDescription(&(ObjectAddress) {class, oid}, false));
	}
	MemoryContextSwitchTo(caller);
}

void
htable_index_watch_new_function(HtableIndexWatch *watch, const CreateFunctionStmt *stmt)
{
	List	   *functions = NIL;

	watch->replacement = stmt;
	watch->replaced_code = MemoryContextStrdup(watch->context, code_of_namesakes(stmt, &functions));
	foreach_oid(function_oid, functions)
		htable_index_watch_object(watch, ProcedureRelationId, function_oid);
}

/* ---- after the statement ---- */

static void
mark_as_stale(Oid relid, const char *name, const char *reason)
{
	HtableIndexDefinition *index;

	htable_lock_indexed_table(relid, ShareRowExclusiveLock, false);
	if ((index = htable_index_definition_named(htable_load_index_definitions(relid), name)) == NULL)
		return;
	index->is_stale = true;
	htable_index_store(relid, name, index);
	ereport(WARNING,
			(errmsg("index \"%s\" of foreign table \"%s\" is stale", name, get_rel_name(relid)),
			 errdetail_internal("%s", reason), errhint(HTABLE_STALE_INDEX_HINT)));
}

#define RECREATE_HINT	"Drop the index first, and create it again afterwards."

/* A dump with --clean does not know that it must drop the table first, so it only leaves the index stale. */
static bool
refuse_statement(const HtableIndexWatch *watch, const Dependent *dependent, const char *detail, const char *hint)
{
	if (!watch->drops || !htable_dump_is_being_restored())
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("cannot %s %s because index \"%s\" of foreign table \"%s\" depends on it",
						watch->drops ? "drop" : "change", dependent->cause, dependent->name,
						get_rel_name(dependent->relid)),
				 detail != NULL ? errdetail_internal("%s", detail) : 0, errhint("%s", hint)));
	mark_as_stale(dependent->relid, dependent->name, psprintf("It uses %s.", dependent->cause));
	return false;
}

static bool
has_same_meaning(const Dependent *dependent, const HtableIndexDefinition *index)
{
	return equal(htable_resolve_index(dependent->relid, index, &(ErrorData *) {NULL}), dependent->before);
}

/* Returns true if it has dropped the index.  It starts again once it has the lock for a change. */
static bool
follow_statement(const HtableIndexWatch *watch, const Dependent *dependent, bool is_locked)
{
	Oid			relid = dependent->relid;
	HtableIndexDefinition *index = htable_index_definition_named(lock_and_load_definitions(relid), dependent->name);
	HtableIndexDefinition old;
	const char *obstacle = NULL;
	bool		has_lost_name;
	bool		has_new_entries;

	/* An index that has lost its objects earlier, as in a partial restore, must not fail the statement. */
	if (index == NULL || (dependent->before == NULL && dependent->error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE))
		return false;
	if (dependent->before == NULL)
		return refuse_statement(watch, dependent, psprintf("The table's owner gets: %s.", dependent->error->message),
								"Grant that privilege to the table's owner.");
	old = *index;
	has_lost_name = !has_same_meaning(dependent, index);
	if (has_lost_name && !watch->drops)
	{
		htable_rewrite_index(relid, index, dependent->before);
		if (!has_same_meaning(dependent, index))
			return refuse_statement(watch, dependent, NULL, RECREATE_HINT);
	}
	else if (has_lost_name && !watch->cascades)
		return refuse_statement(watch, dependent, NULL, "Use DROP ... CASCADE to drop the index too.");
	if (htable_index_is_computed(index) && !(has_lost_name && watch->drops))
		obstacle = htable_try_to_fold_index(relid, index, NULL);
	if (obstacle != NULL && !watch->keeps_results)
		return refuse_statement(watch, dependent, obstacle, RECREATE_HINT);
	has_new_entries = !htable_indexes_fold_alike(relid, index, &old);
	if (!has_lost_name && !has_new_entries)
		return false;
	if (!is_locked)
	{
		htable_lock_indexed_table(relid, watch->drops ? AccessExclusiveLock : ShareRowExclusiveLock, has_new_entries);
		return follow_statement(watch, dependent, true);
	}
	if (has_new_entries || watch->drops)
		htable_check_table_not_in_use(relid, watch->tag);
	if (has_lost_name && watch->drops)
	{
		ereport(NOTICE, (errmsg("drop cascades to index %s on foreign table %s", index->name, get_rel_name(relid))));
		htable_index_drop(relid, index->name, false);
		return true;
	}
	if (has_new_entries)
	{
		ereport(NOTICE,
				(errmsg("rebuilding index \"%s\" of foreign table \"%s\"", index->name, get_rel_name(relid)),
				 errdetail("It uses %s. Writers of the table wait until this transaction ends.", dependent->cause)));
		htable_rebuild_indexes(&(HtableIndexCommand) {.tag = watch->tag}, relid, list_make1(index));
	}
	else
	{
		htable_rewrite_index(relid, &old, dependent->before);
		htable_index_store(relid, old.name, &old);
	}
	return false;
}

bool
htable_index_watch_end(HtableIndexWatch *watch)
{
	bool		has_dropped = false;

	if (watch->dependents == NIL)
		return false;
	CommandCounterIncrement();
	if (watch->replacement != NULL)
		watch->keeps_results =
			strcmp(code_of_namesakes(watch->replacement, &(List *) {NIL}), watch->replaced_code) == 0;
	foreach_ptr(const Dependent, dependent, watch->dependents)
		has_dropped |= follow_statement(watch, dependent, false);
	return has_dropped;
}

/* ---- indexes of releases that did not follow such DDL ---- */

bool		htable_distrusts_functions = false;

/* Sets *error if the reason is one. */
static const char *
why_index_is_stale(Oid relid, const HtableIndexDefinition *index, ErrorData **error)
{
	HtableIndexDefinition now = *index;
	const char *obstacle;

	if (htable_resolve_index(relid, index, error) == NULL)
		return psprintf("Its definition gets an error: %s.", (*error)->message);
	if (htable_index_is_computed(index) && (obstacle = htable_try_to_fold_index(relid, &now, error)) != NULL)
		return obstacle;
	if (!htable_indexes_fold_alike(relid, index, &now))
		return "A function has changed since the index was built.";
	return NULL;
}

/* Another role may have taken a free name, so its functions are inlined, but never run as the table's owner. */
void
htable_find_stale_indexes(Oid relid, bool is_restored)
{
	htable_distrusts_functions = true;
	PG_TRY();
	{
		foreach_ptr(const HtableIndexDefinition, index, lock_and_load_definitions(relid))
		{
			ErrorData  *error = NULL;
			const char *reason = why_index_is_stale(relid, index, &error);

			if (is_restored && error != NULL && error->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE)
				continue;
			if (reason != NULL)
				mark_as_stale(relid, index->name, reason);
		}
	}
	PG_FINALLY();
	{
		htable_distrusts_functions = false;
	}
	PG_END_TRY();
}

/* Called by the update to 2.0. */
Datum
htable_mark_stale_indexes(PG_FUNCTION_ARGS)
{
	foreach_ptr(HtableIndexedTable, table, copy_indexed_tables())
		htable_find_stale_indexes(table->relid, false);
	PG_RETURN_VOID();
}
