/*
 * foreign_tables.c
 *		Finds the foreign tables that name an HBase table.  It reads only the catalogs, and locks none of these tables.
 */
#include "session.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_foreign_table.h"
#include "commands/defrem.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

static List *
options_in_catalog(int cache, HeapTuple tuple, AttrNumber column)
{
	bool		isnull;
	Datum		options = SysCacheGetAttr(cache, tuple, column, &isnull);

	return isnull ? NIL : untransformRelOptions(options);
}

static List *
options_of_table(HeapTuple tuple)
{
	return options_in_catalog(FOREIGNTABLEREL, tuple, Anum_pg_foreign_table_ftoptions);
}

/* Returns NULL if the option is not given. */
static const char *
value_of(List *options, const char *name)
{
	DefElem    *option = htable_option_given(options, name);

	return option != NULL ? defGetString(option) : NULL;
}

/* Returns the HBase table that a row of pg_foreign_table names, in UTF-8; "" if its relation has just been dropped. */
static const char *
named_hbase_table(HeapTuple tuple, List *options)
{
	const char *given = value_of(options, "table_name");

	if (given == NULL)
		given = get_rel_name(((Form_pg_foreign_table) GETSTRUCT(tuple))->ftrelid);
	if (given == NULL)
		return "";
	if (strncmp(given, "default:", strlen("default:")) == 0)
		given += strlen("default:");
	return (const char *) htable_mapping_name(given).data;
}

List *
htable_foreign_tables_of_wrapper(Oid serverid)
{
	Oid			wrapper = GetForeignServer(serverid)->fdwid;
	Relation	catalog = table_open(ForeignTableRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	List	   *found = NIL;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_foreign_table form = (Form_pg_foreign_table) GETSTRUCT(tuple);
		ForeignServer *server = GetForeignServerExtended(form->ftserver, FSV_MISSING_OK);
		HtableNamingTable *table;

		if (server == NULL || server->fdwid != wrapper)
			continue;
		table = palloc_object(HtableNamingTable);
		*table = (HtableNamingTable) {form->ftrelid, named_hbase_table(tuple, options_of_table(tuple))};
		found = lappend(found, table);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

List *
htable_foreign_tables_naming(Oid serverid, const char *table_name)
{
	List	   *found = NIL;

	foreach_ptr(const HtableNamingTable, table, htable_foreign_tables_of_wrapper(serverid))
	{
		if (strcmp(table->table_name, table_name) == 0)
			found = lappend_oid(found, table->relid);
	}
	return found;
}

/* Has a column this option, with this value unless that is NULL? */
static bool
any_column_has_option(Oid relid, const char *name, const char *word)
{
	bool		shows = false;
	HeapTuple	tuple;

	for (int i = 1; !shows && (tuple = SearchSysCache2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(i))) != NULL; i++)
	{
		const char *column = value_of(options_in_catalog(ATTNUM, tuple, Anum_pg_attribute_attfdwoptions), name);

		shows = !((Form_pg_attribute) GETSTRUCT(tuple))->attisdropped && column != NULL &&
			(word == NULL || strcmp(column, word) == 0);
		ReleaseSysCache(tuple);
	}
	return shows;
}

bool
htable_foreign_table_shows(Oid relid, const char *word)
{
	return any_column_has_option(relid, "column", word);
}

bool
htable_foreign_table_has_elements(Oid relid)
{
	return any_column_has_option(relid, "element", NULL);
}

bool
htable_time_travel_is_declared(Oid serverid, const char *table_name)
{
	ForeignServer *server = GetForeignServerExtended(serverid, FSV_MISSING_OK);
	bool		declared;

	if (server == NULL)
		return false;
	declared = htable_option_given(server->options, "past_reads") != NULL;
	foreach_oid(relid, htable_foreign_tables_naming(serverid, table_name))
	{
		HeapTuple	tuple = SearchSysCache1(FOREIGNTABLEREL, ObjectIdGetDatum(relid));

		if (tuple == NULL)
			continue;
		declared = declared || htable_foreign_table_shows(relid, ":as_of") ||
			value_of(options_of_table(tuple), "as_of") != NULL ||
			value_of(options_of_table(tuple), "past_reads") != NULL;
		ReleaseSysCache(tuple);
	}
	return declared;
}

/* ---- indexed tables ---- */

/* Every write asks whether its table is indexed, so the answer is cached. */
static struct
{
	MemoryContext context;
	List	   *tables;
	List	   *exclusive;
	List	   *marked;
	List	   *formerly_marked;
	List	   *restorable;		/* The declarations that the transaction has changed or dropped. */
	bool		has_both_lists; /* `restorable` has been read, or need not be. */
	uint64		invalidations;
	uint64		listed_at;		/* Value of `invalidations` before `tables` was read. */
}			indexed = {.invalidations = 1};

static void
invalidate_indexed_tables(Datum arg, int cacheid, uint32 hashvalue)
{
	indexed.invalidations++;
}

bool
htable_rollback_may_restore(HeapTuple row)
{
	TransactionId inserter = HeapTupleHeaderGetXmin(row->t_data);
	TransactionId deleter;

	if ((row->t_data->t_infomask & HEAP_XMAX_INVALID) != 0 || HEAP_XMAX_IS_LOCKED_ONLY(row->t_data->t_infomask))
		return false;
	deleter = HeapTupleHeaderGetUpdateXid(row->t_data);
	return TransactionIdIsCurrentTransactionId(deleter) &&
		(!TransactionIdIsCurrentTransactionId(inserter) || (inserter != deleter && IsSubTransaction()));
}

/* Reads the catalog's current rows, or with SnapshotAny the restorable ones.  Also appends to the other lists. */
static List *
list_indexed_tables(Snapshot snapshot)
{
	Relation	catalog = table_open(ForeignTableRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, snapshot, 0, NULL);
	List	   *tables = NIL;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_foreign_table form = (Form_pg_foreign_table) GETSTRUCT(tuple);
		List	   *options;
		const char *definitions;
		const char *identity;
		bool		is_exclusive;
		HtableIndexedTable *table;
		MemoryContext caller;

		if (snapshot == SnapshotAny && !htable_rollback_may_restore(tuple))
			continue;
		options = options_of_table(tuple);
		definitions = value_of(options, HTABLE_INDEX_DEFINITIONS);
		is_exclusive = value_of(options, "exclusive") != NULL;
		identity = value_of(options, HTABLE_BACKUP_IDENTITY);
		if (definitions == NULL && !is_exclusive && identity == NULL)
			continue;
		caller = MemoryContextSwitchTo(indexed.context);
		table = palloc_object(HtableIndexedTable);
		*table = (HtableIndexedTable) {
			form->ftrelid, form->ftserver, pstrdup(named_hbase_table(tuple, options)),
			definitions != NULL ? pstrdup(definitions) : NULL, identity != NULL ? pstrdup(identity) : NULL
		};
		if (definitions != NULL)
			tables = lappend(tables, table);
		if (is_exclusive)
			indexed.exclusive = lappend(indexed.exclusive, table);
		if (identity != NULL && snapshot == SnapshotAny)
			indexed.formerly_marked = lappend(indexed.formerly_marked, table);
		else if (identity != NULL)
			indexed.marked = lappend(indexed.marked, table);
		MemoryContextSwitchTo(caller);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return tables;
}

const List *
htable_indexed_tables(void)
{
	uint64		before = indexed.invalidations;

	if (likely(indexed.listed_at == before))
		return indexed.tables;
	if (indexed.context == NULL)
	{
		indexed.context = AllocSetContextCreate(TopMemoryContext, "htable_fdw indexed tables", ALLOCSET_SMALL_SIZES);
		CacheRegisterSyscacheCallback(FOREIGNTABLEREL, invalidate_indexed_tables, (Datum) 0);
	}
	MemoryContextReset(indexed.context);
	indexed.exclusive = indexed.marked = indexed.formerly_marked = NIL;
	indexed.tables = list_indexed_tables(NULL);
	indexed.restorable = NIL;
	/* A transaction without an ID has dropped nothing, and its first DROP invalidates both lists. */
	indexed.has_both_lists = !TransactionIdIsValid(GetTopTransactionIdIfAny());
	indexed.listed_at = before;
	return indexed.tables;
}

/* Reads the catalog's deleted rows, since a hook would miss a DROP that precedes the library's loading. */
static const List *
restorable_tables(void)
{
	(void) htable_indexed_tables();
	if (!indexed.has_both_lists)
	{
		indexed.restorable = list_indexed_tables(SnapshotAny);
		indexed.has_both_lists = true;
	}
	return indexed.restorable;
}

const List *
htable_exclusive_tables(void)
{
	(void) restorable_tables();
	return indexed.exclusive;
}

List *
htable_other_exclusive_tables(Oid relid, const char *table_name)
{
	List	   *others = NIL;

	foreach_ptr(const HtableIndexedTable, table, htable_exclusive_tables())
	{
		if (table->relid != relid && strcmp(table->table_name, table_name) == 0)
			others = list_append_unique_oid(others, table->relid);
	}
	return others;
}

const List *
htable_marked_tables(void)
{
	(void) htable_indexed_tables();
	return indexed.marked;
}

const List *
htable_formerly_marked_tables(void)
{
	(void) restorable_tables();
	return indexed.formerly_marked;
}

bool
htable_rollback_would_restore_indexes(Oid serverid, const char *table_name)
{
	foreach_ptr(const HtableIndexedTable, table, restorable_tables())
	{
		if (strcmp(table->table_name, table_name) == 0 &&
			!SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(table->relid)) &&
			htable_compare_servers(serverid, table->serverid) != HTABLE_OTHER_CLUSTER)
			return true;
	}
	return false;
}
