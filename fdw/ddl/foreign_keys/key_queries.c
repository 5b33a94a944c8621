/*
 * key_queries.c
 *		Builds and runs the queries of a foreign key, by the rules of PostgreSQL's ri_triggers.c.
 *
 * Each runs as the owner of its table and without row security.  All its names are qualified, and reading
 * its rows runs no function under the caller's search_path (codec/nested_types.c, plan/clause_computed.c).  As with
 * local tables, that path affects the constraints and triggers of a cascade.  Its AFTER triggers join the caller's
 * statement.
 */
#include "foreign_keys.h"
#include "fdw/read/plan/plan.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_trigger.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

/* ---- the cache of triggers ---- */

typedef struct CachedTrigger
{
	Oid			oid;
	bool		is_current;
	HtableFkeyTrigger *trigger;	/* In a memory context of its own.  Without a referring table, it has no key. */
} CachedTrigger;

static HTAB *cache = NULL;
static uint64 invalidations = 0;

static void
invalidate_triggers(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS scan;
	CachedTrigger *entry;

	invalidations++;
	hash_seq_init(&scan, cache);
	while ((entry = hash_seq_search(&scan)) != NULL)
	{
		const HtableForeignKey *key = entry->trigger->key;

		/* InvalidOid stands for all relations. */
		if (!OidIsValid(relid) || key == NULL)
			entry->is_current = false;
		else if (relid == entry->trigger->storage || relid == key->from.relid || relid == key->to.relid)
			entry->is_current = false;
	}
}

static void
free_plan(void *plan)
{
	(void) SPI_freeplan(plan);
}

static void
free_plans(void *trigger)
{
	for (int i = 0; i < HTABLE_KEY_QUERIES; i++)
		free_plan(((HtableFkeyTrigger *) trigger)->plans[i]);
}

static List *
row_key_attnums(Oid relid)
{
	const HtableMapping *mapping;
	List	   *attnums = NIL;

	if (!htable_is_hbase_foreign_table(relid))
		return NIL;
	mapping = htable_mapping_make(relid);
	for (int i = 0; i < mapping->nkeys; i++)
		attnums = lappend_int(attnums, mapping->keys[i].column->attnum);
	return attnums;
}

static HtableFkeyTrigger *
load_trigger(Oid oid)
{
	Relation	catalog = table_open(TriggerRelationId, AccessShareLock);
	HeapTuple	tuple = get_catalog_object_by_oid(catalog, Anum_pg_trigger_oid, oid);
	HtableFkeyTrigger *trigger = palloc0_object(HtableFkeyTrigger);
	HtableForeignKey *key;
	Form_pg_trigger form;

	table_close(catalog, AccessShareLock);
	if (tuple == NULL)
		return NULL;
	form = (Form_pg_trigger) GETSTRUCT(tuple);
	if (OidIsValid(form->tgparentid))
		oid = form->tgparentid;
	key = trigger->key = htable_load_key(htable_fkey_id_of(NameStr(form->tgname)));
	if (key == NULL && !htable_fkey_has_referring_table(NameStr(form->tgname)))
		return trigger;
	if (key == NULL || (oid != key->from.trigger && oid != key->to.trigger))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("trigger \"%s\" of table \"%s\" is not part of a complete foreign key",
						NameStr(form->tgname), get_rel_name(form->tgrelid)),
				 errhint("Restore the key's other table too, or drop the trigger and add the key again.")));
	trigger->end = oid == key->from.trigger ? &key->from : &key->to;
	trigger->storage = form->tgrelid;
	foreach_node(String, column, trigger->end->columns)
	{
		AttrNumber	attnum = get_attnum(trigger->storage, strVal(column));

		trigger->attnums = lappend_int(trigger->attnums, attnum);
		trigger->types = lappend_oid(trigger->types, getBaseType(get_atttype(trigger->storage, attnum)));
	}
	trigger->row_key = row_key_attnums(trigger->storage);
	trigger->refers_to_hbase = htable_is_hbase_foreign_table(htable_fkey_storage(key->to.relid));
	htable_at_reset(CurrentMemoryContext, free_plans, trigger);
	return trigger;
}

HtableFkeyTrigger *
htable_fkey_trigger(Oid oid)
{
	uint64		before = invalidations;
	HtableFkeyTrigger *trigger;
	CachedTrigger *entry;
	MemoryContext caller;
	bool		is_found;

	if (cache == NULL)
	{
		cache = hash_create("htable_fdw foreign keys", 16,
							&(HASHCTL) {.keysize = sizeof(Oid),.entrysize = sizeof(CachedTrigger)},
							HASH_ELEM | HASH_BLOBS);
		CacheRegisterRelcacheCallback(invalidate_triggers, 0);
	}
	if ((entry = hash_search(cache, &oid, HASH_FIND, NULL)) != NULL && entry->is_current)
		return entry->trigger->key != NULL ? entry->trigger : NULL;
	caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw foreign key",
														 ALLOCSET_SMALL_SIZES));
	trigger = load_trigger(oid);
	MemoryContextSwitchTo(caller);
	if (trigger == NULL)
		return NULL;
	entry = hash_search(cache, &oid, HASH_ENTER, &is_found);
	/* A plan of the former entry may still be running. */
	if (is_found)
		MemoryContextSetParent(GetMemoryChunkContext(entry->trigger), TopTransactionContext);
	MemoryContextSetParent(GetMemoryChunkContext(trigger), CacheMemoryContext);
	*entry = (CachedTrigger) {oid, before == invalidations, trigger};
	return trigger->key != NULL ? trigger : NULL;
}

/* ---- SQL ---- */

/* The table that a query searches. */
#define ALIAS	HTABLE_FOREIGN_KEY_ALIAS

typedef struct KeyColumn
{
	const char *name;			/* Quoted. */
	Oid			declared_type;
	Oid			type;			/* Without domains. */
	Oid			collation;
} KeyColumn;

static KeyColumn
column_of(const HtableFkeyEnd *end, int place)
{
	const char *name = strVal(list_nth(end->columns, place));
	KeyColumn	column = {quote_identifier(name)};

	get_atttypetypmodcoll(end->relid, get_attnum(end->relid, name), &column.declared_type, &(int32) {0},
						  &column.collation);
	column.type = getBaseType(column.declared_type);
	return column;
}

/* A domain is cast away, so that no operator that somebody has defined for it matches better. */
static char *
operand_sql(const char *alias, KeyColumn column)
{
	if (column.type == column.declared_type)
		return psprintf("%s.%s", alias, column.name);
	return psprintf("%s.%s::%s", alias, column.name,
					format_type_extended(column.type, -1, FORMAT_TYPE_TYPEMOD_GIVEN | FORMAT_TYPE_FORCE_QUALIFY));
}

/* Returns a comparison of a column without its right side. */
static char *
comparison_sql(const char *alias, KeyColumn column)
{
	Oid			equals = lookup_type_cache(column.type, TYPECACHE_EQ_OPR)->eq_opr;

	if (!OidIsValid(equals))
		elog(ERROR, "column %s of a foreign key has no equality operator", column.name);
	return psprintf("%s OPERATOR(%s.%s)", operand_sql(alias, column),
					quote_identifier(get_namespace_name(GetSysCacheOid1(OPEROID, Anum_pg_operator_oprnamespace,
																		ObjectIdGetDatum(equals)))),
					get_opname(equals));
}

char *
htable_fkey_join_sql(const HtableFkeyEnd *end, const char *alias)
{
	char	   *sql = "";

	for (int i = 0; i < list_length(end->columns); i++)
		sql = psprintf("%s%s%s %s", sql, i > 0 ? " AND " : "", comparison_sql("t", column_of(end, i)),
					   operand_sql(alias, column_of(end, i)));
	return sql;
}

/* Returns the condition that a row of ALIAS has one of `nrows` sets of parameters. */
static char *
condition_sql(const HtableFkeyEnd *end, int nrows)
{
	int			width = list_length(end->columns);
	bool		uses_array = width == 1 && nrows > 1 && OidIsValid(get_array_type(column_of(end, 0).type));
	List	   *comparisons = NIL;
	StringInfoData sql;

	for (int i = 0; i < width; i++)
		comparisons = lappend(comparisons, comparison_sql(ALIAS, column_of(end, i)));
	initStringInfo(&sql);
	if (uses_array)
	{
		for (int i = 0; i < nrows; i++)
			appendStringInfo(&sql, "%s$%d", i > 0 ? ", " : "", i + 1);
		return psprintf("%s ANY (ARRAY[%s])", (char *) linitial(comparisons), sql.data);
	}
	for (int i = 0; i < nrows * width; i++)
	{
		if (i > 0)
			appendStringInfoString(&sql, i % width == 0 ? " OR " : " AND ");
		appendStringInfo(&sql, "%s $%d", (char *) list_nth(comparisons, i % width), i + 1);
	}
	return sql.data;
}

/* Only a list of row keys is locked before it is read.  Rows that an index finds would be read again one by one. */
static char *
condition_by_row_key(const HtableFkeyEnd *end, char *condition)
{
	Oid			storage = htable_fkey_storage(end->relid);
	List	   *attnums = row_key_attnums(storage);
	HtableFkeyEnd row_key = {end->relid};

	if (list_length(attnums) != 1)
		return condition;
	row_key.columns = list_make1(makeString(get_attname(storage, linitial_int(attnums), false)));
	if (equal(row_key.columns, end->columns) || !OidIsValid(get_array_type(column_of(&row_key, 0).type)))
		return condition;
	return psprintf("%s ANY (ARRAY(SELECT %s FROM %s " ALIAS " WHERE %s)) AND coalesce(%s, false)",
					comparison_sql(ALIAS, column_of(&row_key, 0)), operand_sql(ALIAS, column_of(&row_key, 0)),
					htable_fkey_table_sql(end->relid), condition, condition);
}

static char *
query_sql(const HtableFkeyEnd *end, HtableFkeyQuery query, int nrows)
{
	const char *table = htable_fkey_table_sql(end->relid);
	char	   *condition = condition_sql(end, nrows);
	int			width = list_length(end->columns);
	const char *targets = "";

	if (query == HTABLE_KEY_LOCK_REFERENCED && nrows > 1)
		condition = condition_by_row_key(end, condition);
	if (query == HTABLE_KEY_LOCK_REFERENCED || query == HTABLE_KEY_FIND_REFERRING)
		return psprintf("SELECT FROM %s " ALIAS " WHERE %s FOR KEY SHARE", table, condition);
	if (query == HTABLE_KEY_DELETE_REFERRING)
		return psprintf("DELETE FROM %s " ALIAS " WHERE %s", table, condition);
	for (int i = 0; i < width; i++)
	{
		const char *value = query == HTABLE_KEY_SET_NULL ? "NULL" : psprintf("$%d", width + i + 1);

		targets = psprintf("%s%s%s = %s", targets, i > 0 ? ", " : "", column_of(end, i).name, value);
	}
	return psprintf("UPDATE %s " ALIAS " SET %s WHERE %s", table, targets, condition);
}

/* ---- execution ---- */

typedef struct Caller
{
	Oid			role;
	int			security_context;
	int			guc_nest_level;
} Caller;

static Caller
begin_as_owner(Oid relid)
{
	Caller		caller = {.guc_nest_level = NewGUCNestLevel()};

	GetUserIdAndSecContext(&caller.role, &caller.security_context);
	SetUserIdAndSecContext(htable_fkey_owner(relid),
						   caller.security_context | SECURITY_LOCAL_USERID_CHANGE | SECURITY_NOFORCE_RLS);
	htable_override_setting("htable_fdw.as_of", "");
	if (strcmp(GetConfigOption("htable_fdw.write_mode", false, false), "options") != 0)
		htable_override_setting("htable_fdw.write_mode", "transaction");
	return caller;
}

/* A SET in a cascade's trigger stays in force, as in a function with a SET clause. */
static void
end_as_owner(Caller caller)
{
	AtEOXact_GUC(true, caller.guc_nest_level);
	SetUserIdAndSecContext(caller.role, caller.security_context);
}

void
htable_serialize_key_values(StringInfo into, TupleTableSlot *slot, const List *attnums)
{
	foreach_int(attnum, attnums)
	{
		Form_pg_attribute att = TupleDescAttr(slot->tts_tupleDescriptor, attnum - 1);
		bool		is_null;
		Datum		value = slot_getattr(slot, att->attnum, &is_null);
		char	   *end;

		if (!is_null && att->attlen == -1)
			value = PointerGetDatum(PG_DETOAST_DATUM(value));
		enlargeStringInfo(into, (int) datumEstimateSpace(value, is_null, att->attbyval, att->attlen));
		end = into->data + into->len;
		datumSerialize(value, is_null, att->attbyval, att->attlen, &end);
		into->len = (int) (end - into->data);
	}
}

/* An invalid plan is made anew, since its text may have outdated names. */
static SPIPlanPtr
prepare_query(HtableFkeyTrigger *trigger, const HtableFkeyEnd *target, HtableFkeyQuery query, int nrows, int nvalues)
{
	int			width = list_length(target->columns);
	SPIPlanPtr	plan = nrows == 1 ? trigger->plans[query] : NULL;
	Oid		   *types = palloc_array(Oid, nvalues);
	const char *reason;

	if (plan != NULL && SPI_plan_is_valid(plan))
		return plan;
	/* No event trigger watches the options that a table inherits from its server. */
	if ((reason = htable_why_table_cannot_have_keys(target->relid)) != NULL)
		htable_refuse_key(trigger->key->name, reason);
	/* A new value keeps its domain, or assigning it would check that again as the owner. */
	for (int i = 0; i < nvalues; i++)
	{
		if (query == HTABLE_KEY_SET_NEW_VALUES && i >= width)
			types[i] = column_of(trigger->end, i % width).declared_type;
		else
			types[i] = list_nth_oid(trigger->types, i % width);
	}
	if ((plan = SPI_prepare(query_sql(target, query, nrows), nvalues, types)) == NULL)
		elog(ERROR, "could not prepare a query of foreign key \"%s\"", trigger->key->name);
	if (nrows == 1)
	{
		/* The former plan may still be running. */
		if (trigger->plans[query] != NULL)
			htable_at_reset(TopTransactionContext, free_plan, trigger->plans[query]);
		(void) SPI_keepplan(trigger->plans[query] = plan);
	}
	return plan;
}

uint64
htable_run_key_query(HtableFkeyTrigger *trigger, HtableFkeyQuery query, const List *rows, bool sees_latest)
{
	static const int results[] = {SPI_OK_SELECT, SPI_OK_SELECT, SPI_OK_DELETE, SPI_OK_UPDATE, SPI_OK_UPDATE};
	const HtableFkeyEnd *target = query == HTABLE_KEY_LOCK_REFERENCED ? &trigger->key->to : &trigger->key->from;
	int			width = list_length(target->columns) * (query == HTABLE_KEY_SET_NEW_VALUES ? 2 : 1);
	int			nvalues = width * list_length(rows);
	Caller		caller = begin_as_owner(target->relid);
	Snapshot	snapshot = InvalidSnapshot;
	Snapshot	crosscheck = InvalidSnapshot;
	SPIPlanPtr	plan;
	Datum	   *values;
	char	   *nulls;
	char	   *next = NULL;
	uint64		processed;

	SPI_connect();
	values = palloc_array(Datum, nvalues);
	nulls = palloc(nvalues);
	for (int i = 0; i < nvalues; i++)
	{
		bool		is_null;

		if (i % width == 0)
			next = list_nth(rows, i / width);
		values[i] = datumRestore(&next, &is_null);
		nulls[i] = is_null ? 'n' : ' ';
	}
	plan = prepare_query(trigger, target, query, list_length(rows), nvalues);
	/* Referring rows count even if the transaction's snapshot lacks them.  Changing a local one then raises 40001. */
	if (IsolationUsesXactSnapshot() && sees_latest)
	{
		CommandCounterIncrement();
		snapshot = GetLatestSnapshot();
		crosscheck = GetTransactionSnapshot();
	}
	if (SPI_execute_snapshot(plan, values, nulls, snapshot, crosscheck, false, false,
							 query == HTABLE_KEY_FIND_REFERRING) != results[query])
		ereport(ERROR, (errmsg("a query of foreign key \"%s\" gave an unexpected result", trigger->key->name),
						errhint("This is most likely due to a rule having rewritten the query.")));
	processed = SPI_processed;
	SPI_finish();
	end_as_owner(caller);
	return processed;
}

/* ---- violations ---- */

/* Returns "Key (columns)=(values)", or only "Key" if the user may not read them. */
static const char *
describe_values(const HtableFkeyEnd *end, const List *types, const Datum *values)
{
	bool		may_read_all = pg_class_aclcheck(end->relid, GetUserId(), ACL_SELECT) == ACLCHECK_OK;
	const char *names = "";
	const char *texts = "";

	if (check_enable_rls(end->relid, InvalidOid, true) == RLS_ENABLED)
		return "Key";
	for (int i = 0; i < list_length(end->columns); i++)
	{
		const char *name = strVal(list_nth(end->columns, i));
		const char *separator = i > 0 ? ", " : "";
		Oid			output;

		if (!may_read_all &&
			pg_attribute_aclcheck(end->relid, get_attnum(end->relid, name), GetUserId(), ACL_SELECT) != ACLCHECK_OK)
			return "Key";
		getTypeOutputInfo(list_nth_oid(types, i), &output, &(bool) {0});
		names = psprintf("%s%s%s", names, separator, name);
		texts = psprintf("%s%s%s", texts, separator, OidOutputFunctionCall(output, values[i]));
	}
	return psprintf("Key (%s)=(%s)", names, texts);
}

static void
raise_violation(const HtableForeignKey *key, const HtableFkeyEnd *end, const char *shown, bool restricts)
{
	Relation	rel = table_open(key->from.relid, AccessShareLock);
	const char *referring = RelationGetRelationName(rel);
	const char *referenced = get_rel_name(key->to.relid);

	if (end == &key->from)
		ereport(ERROR,
				(errcode(ERRCODE_FOREIGN_KEY_VIOLATION),
				 errmsg("insert or update on table \"%s\" violates foreign key constraint \"%s\"",
						referring, key->name),
				 errdetail("%s is not present in table \"%s\".", shown, referenced),
				 errtableconstraint(rel, key->name)));
	if (restricts)
		ereport(ERROR,
				(errcode(ERRCODE_RESTRICT_VIOLATION),
				 errmsg("update or delete on table \"%s\" violates RESTRICT setting of foreign key constraint \"%s\" "
						"on table \"%s\"", referenced, key->name, referring),
				 errdetail("%s is referenced from table \"%s\".", shown, referring),
				 errtableconstraint(rel, key->name)));
	ereport(ERROR,
			(errcode(ERRCODE_FOREIGN_KEY_VIOLATION),
			 errmsg("update or delete on table \"%s\" violates foreign key constraint \"%s\" on table \"%s\"",
					referenced, key->name, referring),
			 errdetail("%s is still referenced from table \"%s\".", shown, referring),
			 errtableconstraint(rel, key->name)));
}

void
htable_raise_key_violation(const HtableFkeyTrigger *trigger, char *serialized, bool restricts)
{
	Datum	   *values = palloc_array(Datum, list_length(trigger->attnums));

	for (int i = 0; i < list_length(trigger->attnums); i++)
		values[i] = datumRestore(&serialized, &(bool) {0});
	raise_violation(trigger->key, trigger->end, describe_values(trigger->end, trigger->types, values),
					restricts && COMPAT_RESTRICT_HAS_OWN_ERROR);
}

/* Leaves the query's first row in SPI_tuptable.  Row security must fail the query, and not hide a row. */
static bool
finds_row(const HtableForeignKey *key, const char *sql)
{
	Caller		caller = begin_as_owner(key->from.relid);

	htable_override_setting("row_security", "off");
	/* The planner still gives a forbidden scan a cost that would be taken for a reason to compile the query. */
	htable_override_setting("jit", "off");
	htable_full_scans_are_waived = true;
	PG_TRY();
	{
		SPIPlanPtr	plan = SPI_prepare(sql, 0, NULL);

		if (plan == NULL ||
			SPI_execute_snapshot(plan, NULL, NULL, GetLatestSnapshot(), InvalidSnapshot, false, false, 1) < 0)
			elog(ERROR, "could not execute \"%s\"", sql);
	}
	PG_FINALLY();
	{
		htable_full_scans_are_waived = false;
	}
	PG_END_TRY();
	end_as_owner(caller);
	return SPI_processed > 0;
}

static char *
orphans_sql(const HtableForeignKey *key)
{
	const char *columns = "";
	const char *filled = "";
	const char *matches = "true";

	for (int i = 0; i < list_length(key->from.columns); i++)
	{
		KeyColumn	from = column_of(&key->from, i);
		KeyColumn	to = column_of(&key->to, i);

		columns = psprintf("%s%sf.%s", columns, i > 0 ? ", " : "", from.name);
		filled = psprintf("%sf.%s IS NOT NULL AND ", filled, from.name);
		matches = psprintf("%s AND %s %s%s", matches, comparison_sql(ALIAS, to), operand_sql("f", from),
						   from.collation != to.collation ? " COLLATE pg_catalog.\"C\"" : "");
	}
	return psprintf("SELECT %s FROM %s f WHERE %sNOT EXISTS (SELECT FROM %s " ALIAS " WHERE %s)", columns,
					htable_fkey_table_sql(key->from.relid), filled, htable_fkey_table_sql(key->to.relid), matches);
}

/* HBase has no snapshots, so a violation that is found beside writers is confirmed without them. */
void
htable_validate_key(const HtableForeignKey *key)
{
	Datum	   *values = palloc_array(Datum, list_length(key->from.columns));

	SPI_connect();
	while (finds_row(key, orphans_sql(key)))
	{
		List	   *types = NIL;

		for (int i = 0; i < list_length(key->from.columns); i++)
		{
			values[i] = SPI_getbinval(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, i + 1, &(bool) {0});
			types = lappend_oid(types, SPI_gettypeid(SPI_tuptable->tupdesc, i + 1));
		}
		if (htable_holds_lock(key->from.relid, ShareLock) && htable_holds_lock(key->to.relid, ShareLock))
			raise_violation(key, &key->from, describe_values(&key->from, types, values), false);
		LockRelationOid(key->from.relid, ShareLock);
		LockRelationOid(key->to.relid, ShareLock);
	}
	SPI_finish();
}

void
htable_check_key_after_truncate(const HtableForeignKey *key)
{
	SPI_connect();
	if (finds_row(key, psprintf("SELECT FROM %s LIMIT 1", htable_fkey_table_sql(key->from.relid))))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot truncate a table referenced in a foreign key constraint"),
				 errdetail("Table \"%s\" references \"%s\".",
						   get_rel_name(key->from.relid), get_rel_name(key->to.relid)),
				 errhint("Empty table \"%s\" first. CASCADE does not reach it.", get_rel_name(key->from.relid))));
	SPI_finish();
}

List	  **htable_truncated_tables = NULL;

/* PostgreSQL has emptied the statement's local tables by now, but fires their triggers only afterwards. */
void
htable_check_keys_within_truncate(const List *foreign_tables)
{
	/* A trigger may be running within another TRUNCATE. */
	bool		knows_all = htable_truncated_tables != NULL && htable_trigger_depth() == 0;

	foreach_ptr(const HtableForeignKey, key, htable_fkeys_of_table(InvalidOid))
	{
		Oid			referenced = htable_fkey_storage(key->to.relid);
		bool		needs_check;
		Relation	rel;

		if (get_rel_relkind(referenced) != RELKIND_RELATION || !htable_holds_lock(referenced, AccessExclusiveLock))
			continue;
		rel = table_open(referenced, NoLock);
		needs_check = RelationGetNumberOfBlocks(rel) == 0 &&
			(!knows_all || list_member_oid(*htable_truncated_tables, referenced));
		table_close(rel, NoLock);
		for (int i = 0; i < list_length(foreign_tables); i++)
			needs_check &= ((Relation) list_nth(foreign_tables, i))->rd_id != htable_fkey_storage(key->from.relid);
		if (needs_check)
			htable_check_key_after_truncate(key);
	}
}
