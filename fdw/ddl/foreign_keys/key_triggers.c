/*
 * key_triggers.c
 *		Stores a foreign key as triggers, and reads it from them.
 *
 * Format 1.  ID is "RI_htable_" and 24 hexadecimal digits.  Triggers fire in the order of their names, so these fire
 * after PostgreSQL's own, and among themselves by age.  Each calls htable_check_foreign_key with the format first.
 *
 *	ID_from		AFTER INSERT OR UPDATE for each referring row.  WHEN lists the key's columns, since UPDATE OF would
 *				miss the changes of BEFORE triggers.  Its further arguments and its comment are the key's.
 *	ID_to		AFTER DELETE OR UPDATE for each referenced row.  WHEN lists the referenced columns.
 *	ID_end		AFTER each statement on either table or its partition.  It runs what the other two have queued.
 */
#include "foreign_keys.h"

#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "commands/comment.h"
#include "commands/tablecmds.h"
#include "commands/trigger.h"
#include "common/pg_prng.h"
#include "funcapi.h"
#include "optimizer/optimizer.h"
#include "parser/parser.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/syscache.h"
#include "utils/tuplestore.h"

PG_FUNCTION_INFO_V1(htable_defined_foreign_keys);

#define FORMAT	"1"

/* The arguments of ID_from.  The actions are the letters of pg_constraint, and the flags "t" or "f". */
enum
{
	ARG_FORMAT, ARG_NAME, ARG_ON_DELETE, ARG_ON_UPDATE, ARG_DEFERRABLE, ARG_DEFERRED, ARG_VALID, ARGUMENTS
};

Oid
htable_fkey_function(void)
{
	Oid			function = GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid,
										   CStringGetDatum(HTABLE_KEY_FUNCTION),
										   PointerGetDatum(buildoidvector(NULL, 0)),
										   ObjectIdGetDatum(htable_extension_schema()));

	return OidIsValid(getExtensionOfObject(ProcedureRelationId, function)) ? function : InvalidOid;
}

Oid
htable_fkey_storage(Oid relid)
{
	Oid			partition = get_default_partition_oid(relid);

	return OidIsValid(partition) ? partition : relid;
}

Oid
htable_fkey_owner(Oid relid)
{
	return GetSysCacheOid1(RELOID, Anum_pg_class_relowner, ObjectIdGetDatum(relid));
}

char *
htable_new_key_id(Oid age)
{
	return psprintf(HTABLE_KEY_TRIGGER_PREFIX "%08x%016llx", age,
					(unsigned long long) pg_prng_uint64(&pg_global_prng_state));
}

char *
htable_fkey_id_of(const char *trigger_name)
{
	return pnstrdup(trigger_name, HTABLE_KEY_ID_LENGTH);
}

/* ---- reading ---- */

static void
read_end(HtableFkeyEnd *end, const HtableStoredTrigger *trigger)
{
	*end = (HtableFkeyEnd) {trigger->relid, NIL, trigger->oid};
	if (trigger->condition == NULL)
		return;
	foreach_node(Var, var, pull_var_clause(stringToNode(trigger->condition), 0))
	{
		AttrNumber	attnum = var->varattno;
		char	   *name = attnum > 0 ? get_attname(end->relid, attnum, true) : NULL;

		if (name != NULL)
			end->columns = lappend(end->columns, makeString(name));
	}
}

static void
read_arguments(HtableForeignKey *key, const List *arguments)
{
	if (list_length(arguments) != ARGUMENTS || strcmp(list_nth(arguments, ARG_FORMAT), FORMAT) != 0)
		return;
	key->name = list_nth(arguments, ARG_NAME);
	key->on_delete = *(char *) list_nth(arguments, ARG_ON_DELETE);
	key->on_update = *(char *) list_nth(arguments, ARG_ON_UPDATE);
	key->is_deferrable = *(char *) list_nth(arguments, ARG_DEFERRABLE) == 't';
	key->is_deferred = *(char *) list_nth(arguments, ARG_DEFERRED) == 't';
	key->is_valid = *(char *) list_nth(arguments, ARG_VALID) == 't';
}

HtableForeignKey *
htable_load_key(const char *id)
{
	HtableForeignKey *key = palloc0_object(HtableForeignKey);
	Oid			function = htable_fkey_function();
	int			ends = 0;

	if (strlen(id) != HTABLE_KEY_ID_LENGTH)
		return NULL;
	key->id = pstrdup(id);
	foreach_ptr(const HtableStoredTrigger, trigger, htable_stored_key_triggers(InvalidOid, id))
	{
		bool		refers = strcmp(trigger->suffix, "_from") == 0;

		if (trigger->is_clone || trigger->function != function || (!refers && strcmp(trigger->suffix, "_to") != 0))
			continue;
		if (refers)
		{
			read_end(&key->from, trigger);
			read_arguments(key, trigger->arguments);
		}
		else
			read_end(&key->to, trigger);
		ends++;
	}
	if (ends != 2 || key->name == NULL || key->to.columns == NIL ||
		list_length(key->from.columns) != list_length(key->to.columns))
		return NULL;
	key->comment = GetComment(key->from.trigger, TriggerRelationId, 0);
	return key;
}

List *
htable_fkeys_of_table(Oid relid)
{
	List	   *keys = NIL;

	foreach_ptr(const HtableStoredTrigger, trigger, htable_stored_key_triggers(relid, HTABLE_KEY_TRIGGER_PREFIX))
	{
		bool		refers = strcmp(trigger->suffix, "_from") == 0;
		HtableForeignKey *key;

		if (strcmp(trigger->suffix, "_end") == 0)
			continue;
		/* Among the triggers of all tables, one stands for each key. */
		if (!OidIsValid(relid) && (!refers || trigger->is_clone))
			continue;
		key = htable_load_key(htable_fkey_id_of(trigger->name));
		if (key != NULL && (refers || key->from.relid != key->to.relid))
			keys = lappend(keys, key);
	}
	return keys;
}

HtableForeignKey *
htable_fkey_named(Oid relid, const char *name)
{
	if (!OidIsValid(relid))
		return NULL;
	foreach_ptr(HtableForeignKey, key, htable_fkeys_of_table(relid))
	{
		if (key->from.relid == relid && strcmp(key->name, name) == 0)
			return key;
	}
	return NULL;
}

/* ---- as SQL ---- */

char *
htable_fkey_table_sql(Oid relid)
{
	return quote_qualified_identifier(get_namespace_name(get_rel_namespace(relid)), get_rel_name(relid));
}

const char *
htable_fkey_action_sql(char action)
{
	switch (action)
	{
		case FKCONSTR_ACTION_CASCADE:
			return "CASCADE";
		case FKCONSTR_ACTION_SETNULL:
			return "SET NULL";
		case FKCONSTR_ACTION_SETDEFAULT:
			return "SET DEFAULT";
		case FKCONSTR_ACTION_RESTRICT:
			return "RESTRICT";
		default:
			return "NO ACTION";
	}
}

static char *
join_columns(const HtableFkeyEnd *end, const char *separator)
{
	StringInfoData text;

	initStringInfo(&text);
	for (int i = 0; i < list_length(end->columns); i++)
		appendStringInfo(&text, "%s%s", i > 0 ? separator : "", quote_identifier(strVal(list_nth(end->columns, i))));
	return text.data;
}

static const char *
action_clause(const char *event, char action)
{
	if (action == FKCONSTR_ACTION_NOACTION)
		return "";
	return psprintf(" ON %s %s", event, htable_fkey_action_sql(action));
}

/* The text is that of pg_get_constraintdef, but always with the schema. */
char *
htable_fkey_definition_sql(const HtableForeignKey *key)
{
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfo(&sql, "FOREIGN KEY (%s) REFERENCES %s(%s)%s%s", join_columns(&key->from, ", "),
					 htable_fkey_table_sql(key->to.relid), join_columns(&key->to, ", "),
					 action_clause("UPDATE", key->on_update), action_clause("DELETE", key->on_delete));
	if (key->is_deferrable)
		appendStringInfoString(&sql, " DEFERRABLE");
	if (key->is_deferred)
		appendStringInfoString(&sql, " INITIALLY DEFERRED");
	if (!key->is_valid)
		appendStringInfoString(&sql, " NOT VALID");
	return sql.data;
}

/* Returns (referring_table, key_name, referenced_table, is_valid, definition) for all keys. */
Datum
htable_defined_foreign_keys(PG_FUNCTION_ARGS)
{
	const ReturnSetInfo *result = (const ReturnSetInfo *) fcinfo->resultinfo;

	InitMaterializedSRF(fcinfo, 0);
	foreach_ptr(const HtableForeignKey, key, htable_fkeys_of_table(InvalidOid))
	{
		LockRelationOid(key->to.relid, AccessShareLock);
		if (get_rel_name(key->to.relid) != NULL)
			tuplestore_putvalues(result->setResult, result->setDesc, (Datum[]) {
				ObjectIdGetDatum(key->from.relid), CStringGetTextDatum(key->name), ObjectIdGetDatum(key->to.relid),
				BoolGetDatum(key->is_valid), CStringGetTextDatum(htable_fkey_definition_sql(key))
			}, (bool[5]) {0});
		UnlockRelationOid(key->to.relid, AccessShareLock);
	}
	return (Datum) 0;
}

/* ---- writing ---- */

/* The table and the function are passed as OIDs, so their names in the statement mean nothing. */
static Oid
create_trigger(Oid relid, const char *id, const char *suffix, const char *timing, const char *arguments)
{
	const char *sql = psprintf("CREATE OR REPLACE TRIGGER t AFTER %s EXECUTE FUNCTION f('" FORMAT "'%s)",
							   timing, arguments);
	CreateTrigStmt *stmt = castNode(CreateTrigStmt, linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt);
	ObjectAddress trigger;

	stmt->trigname = psprintf("%s%s", id, suffix);
	stmt->funcname = list_make1(makeString(HTABLE_KEY_FUNCTION));
	trigger = CreateTrigger(stmt, sql, relid, InvalidOid, InvalidOid, InvalidOid, htable_fkey_function(), InvalidOid,
							NULL, false, false);
	CommandCounterIncrement();
	return trigger.objectId;
}

void
htable_store_key_arguments(const HtableForeignKey *key)
{
	Oid			trigger = create_trigger(key->from.relid, key->id, "_from",
										 psprintf("INSERT OR UPDATE ON t FOR EACH ROW WHEN (NEW.%s IS NOT NULL)",
												  join_columns(&key->from, " IS NOT NULL AND NEW.")),
										 psprintf(", %s, %c, %c, %c, %c, %c", quote_literal_cstr(key->name),
												  key->on_delete, key->on_update, key->is_deferrable ? 't' : 'f',
												  key->is_deferred ? 't' : 'f', key->is_valid ? 't' : 'f'));

	CreateComments(trigger, TriggerRelationId, 0, key->comment);
	CommandCounterIncrement();
}

void
htable_store_key(const HtableForeignKey *key)
{
	Oid			referenced = htable_fkey_storage(key->to.relid);
	List	   *tables;

	Assert(key->from.columns != NIL && list_length(key->from.columns) == list_length(key->to.columns));
	htable_store_key_arguments(key);
	(void) create_trigger(key->to.relid, key->id, "_to",
						  psprintf("DELETE OR UPDATE ON t FOR EACH ROW WHEN (OLD.%s IS NOT NULL)",
								   join_columns(&key->to, " IS NOT NULL AND OLD.")), "");
	tables = list_make4_oid(key->from.relid, htable_fkey_storage(key->from.relid), key->to.relid, referenced);
	foreach_oid(relid, list_concat_unique_oid(NIL, tables))
	{
		if (relid == referenced && get_rel_relkind(referenced) == RELKIND_RELATION)
			(void) create_trigger(relid, key->id, "_end", "INSERT OR UPDATE OR DELETE OR TRUNCATE ON t", "");
		else
			(void) create_trigger(relid, key->id, "_end", "INSERT OR UPDATE OR DELETE ON t", "");
	}
}

/* ---- dropping ---- */

/* Nothing can depend on a key's trigger or constraint but its other triggers, which the caller removes as well. */
static void
delete_object(Oid catalog_id, AttrNumber oid_column, Oid oid)
{
	Relation	catalog = table_open(catalog_id, RowExclusiveLock);
	HeapTuple	tuple;

	LockDatabaseObject(catalog_id, oid, 0, AccessExclusiveLock);
	if ((tuple = get_catalog_object_by_oid(catalog, oid_column, oid)) == NULL)
		elog(ERROR, "could not find object %u in catalog %u", oid, catalog_id);
	InvokeObjectDropHookArg(catalog_id, oid, 0, PERFORM_DELETION_INTERNAL);
	CatalogTupleDelete(catalog, &tuple->t_self);
	table_close(catalog, RowExclusiveLock);
	(void) deleteDependencyRecordsFor(catalog_id, oid, false);
	DeleteComments(oid, catalog_id, 0);
}

/*
 * pg_dump relies on its lock to keep a table's triggers, and would omit the key without an error.  Unlike other
 * readers, it also holds a lock on pg_depend.
 */
bool
htable_table_may_be_dumped(Oid relid)
{
	return htable_query(relid, psprintf("SELECT 1 FROM pg_locks WHERE database = %u AND pid <> pg_backend_pid() "
										"AND relation IN ($1, 'pg_depend'::regclass) AND mode = 'AccessShareLock' "
										"GROUP BY pid HAVING count(DISTINCT relation) = 2", MyDatabaseId)) != NIL;
}

/* Only writers fire triggers, so the lock of DISABLE TRIGGER suffices.  PostgreSQL's DROP would also stop readers. */
static void
lock_for_drop(Oid relid)
{
	Relation	rel = try_relation_open(relid, ShareRowExclusiveLock);

	if (rel == NULL)
		return;
	if (htable_table_may_be_dumped(relid))
		LockRelationOid(relid, AccessExclusiveLock);
	CheckTableNotInUse(rel, "ALTER TABLE");
	CacheInvalidateRelcache(rel);
	relation_close(rel, NoLock);
}

void
htable_drop_key_triggers(const char *id)
{
	Assert(strlen(id) == HTABLE_KEY_ID_LENGTH);
	/* A parent is locked before its partition, as by any query. */
	for (int partitions = 0; partitions <= 1; partitions++)
	{
		foreach_ptr(HtableStoredTrigger, trigger, htable_stored_key_triggers(InvalidOid, id))
		{
			Oid			relid = trigger->relid;

			if (get_rel_relispartition(relid) == partitions)
				lock_for_drop(relid);
		}
	}
	foreach_ptr(HtableStoredTrigger, trigger, htable_stored_key_triggers(InvalidOid, id))
		delete_object(TriggerRelationId, Anum_pg_trigger_oid, trigger->oid);
	CommandCounterIncrement();
}

void
htable_drop_key_constraint(const HtableForeignKey *key, Oid constraint)
{
	lock_for_drop(key->from.relid);
	lock_for_drop(key->to.relid);
	foreach_oid(trigger, htable_query_oids(constraint, "SELECT oid FROM pg_trigger WHERE tgconstraint = $1"))
		delete_object(TriggerRelationId, Anum_pg_trigger_oid, trigger);
	delete_object(ConstraintRelationId, Anum_pg_constraint_oid, constraint);
	CommandCounterIncrement();
}
