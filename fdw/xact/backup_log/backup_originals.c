/*
 * backup_originals.c
 *		Keeps a restored database from changing the original's HBase tables.
 *
 * A restore ends the fence, but scripts and scheduled jobs still name the original's tables.  So it lists these in the
 * server option original_tables, which outlasts the foreign tables, the clones and a dump.  The format is
 *
 *		1; <cluster ID> <original> <clone>; ...
 *
 * The clone is "-" for a table that was not restored.  HBase's names have neither spaces nor semicolons.
 *
 * A copy cannot know the tables that the original has made since.  So it creates, alters and drops only those in the
 * namespace of the last clone.  The entry "* <namespace>:" gives that for a server without clones.
 */
#include "backup_log.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_foreign_server.h"
#include "commands/defrem.h"
#include "mb/pg_wchar.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#define OPTION_NAME		"original_tables"
#define OPTION_FORMAT	"1"
#define NO_CLONE		"-"
#define ANY_TABLE		"*"

typedef struct Original
{
	Oid			serverid;		/* The server whose option lists it. */
	uint64		cluster;		/* HtableCluster.id; 0 stands for any. */
	const char *name;			/* Both names are in UTF-8. */
	const char *clone;
} Original;

/* ---- the option ---- */

/* Returns the Originals that a server lists. */
static List *
read_originals(Oid serverid)
{
	const ForeignServer *server = GetForeignServerExtended(serverid, FSV_MISSING_OK);
	DefElem    *option;
	char	   *rest;
	const char *word;
	List	   *originals = NIL;

	if (server == NULL || (option = htable_option_given(server->options, OPTION_NAME)) == NULL)
		return NIL;
	word = strtok_r(pstrdup((const char *) htable_mapping_name(defGetString(option)).data), "; ", &rest);
	while (word != NULL && (word = strtok_r(NULL, "; ", &rest)) != NULL)
	{
		Original   *original = palloc_object(Original);

		*original = (Original) {serverid, strtou64(word, NULL, 10), strtok_r(NULL, "; ", &rest)};
		if ((word = original->clone = strtok_r(NULL, "; ", &rest)) != NULL)
			originals = lappend(originals, original);
	}
	return originals;
}

/* Serializes changes of the option, which would otherwise fail with "tuple concurrently updated". */
static List *
read_originals_for_update(Oid serverid)
{
	LockDatabaseObject(ForeignServerRelationId, serverid, 0, ShareUpdateExclusiveLock);
	return read_originals(serverid);
}

/* Writes the catalog directly, since whoever drops or creates a table need not own the server. */
static void
store_originals(Oid serverid, const List *originals)
{
	Relation	catalog = table_open(ForeignServerRelationId, RowExclusiveLock);
	HeapTuple	tuple = SearchSysCacheCopy1(FOREIGNSERVEROID, ObjectIdGetDatum(serverid));
	List	   *options = GetForeignServer(serverid)->options;
	StringInfo	text = makeStringInfo();
	String	   *value;
	Datum		array;

	appendStringInfoString(text, OPTION_FORMAT);
	foreach_ptr(const Original, original, originals)
		appendStringInfo(text, "; " UINT64_FORMAT " %s %s", original->cluster, original->name, original->clone);
	options = list_delete_ptr(options, htable_option_given(options, OPTION_NAME));
	value = makeString(pg_any_to_server(text->data, text->len, PG_UTF8));
	if (originals != NIL)
		options = lappend(options, makeDefElem(OPTION_NAME, (Node *) value, -1));
	array = transformGenericOptions(ForeignServerRelationId, PointerGetDatum(NULL), options, InvalidOid);
	tuple = heap_modify_tuple_by_cols(tuple, RelationGetDescr(catalog), 1, &(int) {Anum_pg_foreign_server_srvoptions},
									  &array, &(bool) {options == NIL});
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

/* ---- lookups ---- */

/* Every statement that writes asks for its table, so the Originals of all servers are cached. */
static struct
{
	MemoryContext context;
	List	   *originals;
	uint64		invalidations;
	uint64		listed_at;		/* Value of `invalidations` before `originals` was read. */
}			cache = {.invalidations = 1};

static void
invalidate_originals(Datum arg, int cacheid, uint32 hashvalue)
{
	cache.invalidations++;
}

static const List *
all_originals(void)
{
	uint64		before = cache.invalidations;
	Relation	catalog;
	SysScanDesc scan;
	HeapTuple	tuple;
	MemoryContext caller;

	if (likely(cache.listed_at == before))
		return cache.originals;
	if (cache.context == NULL)
	{
		cache.context = AllocSetContextCreate(TopMemoryContext, "htable_fdw original tables", ALLOCSET_SMALL_SIZES);
		CacheRegisterSyscacheCallback(FOREIGNSERVEROID, invalidate_originals, (Datum) 0);
	}
	MemoryContextReset(cache.context);
	cache.originals = NIL;
	caller = MemoryContextSwitchTo(cache.context);
	catalog = table_open(ForeignServerRelationId, AccessShareLock);
	scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	while ((tuple = systable_getnext(scan)) != NULL)
		cache.originals = list_concat(cache.originals,
									  read_originals(((Form_pg_foreign_server) GETSTRUCT(tuple))->oid));
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	MemoryContextSwitchTo(caller);
	cache.listed_at = before;
	return cache.originals;
}

/*
 * Does the entry concern a foreign server?  Any owner of a server can set the option, and must not be able to stop the
 * work through the servers of other roles.  It may only keep them from altering a table that it names.
 */
static bool
concerns(const Original *original, Oid serverid, bool of_any_owner)
{
	const ForeignServer *lister = GetForeignServerExtended(original->serverid, FSV_MISSING_OK);
	const ForeignServer *user;

	if (lister == NULL || (user = GetForeignServerExtended(serverid, FSV_MISSING_OK)) == NULL)
		return false;
	return (of_any_owner || has_privs_of_role(lister->owner, user->owner)) &&
		htable_may_be_on_cluster(serverid, original->cluster);
}

static bool
is_meant(const Original *original, Oid serverid, const char *name, HtableOriginalUse use)
{
	return strcmp(original->name, name) == 0 && concerns(original, serverid, use != HTABLE_ORIGINAL_WRITE);
}

/* The result is valid until the next call.  An index belongs to the same database as its table. */
static const Original *
find_original(Oid serverid, const char *name, HtableOriginalUse use)
{
	if (htable_is_index_table_name(name))
		name = htable_indexed_table_name(name);
	foreach_ptr(const Original, original, all_originals())
	{
		if (is_meant(original, serverid, name, use))
			return original;
	}
	return NULL;
}

bool
htable_is_original_table(Oid serverid, const char *table_name)
{
	return find_original(serverid, table_name, HTABLE_ORIGINAL_ALTER) != NULL;
}

/* Returns the last entry with a clone, preferably of the server's own option, or NULL. */
static const Original *
find_last_clone(Oid serverid)
{
	const Original *last = NULL;

	foreach_ptr(const Original, original, all_originals())
	{
		if (strcmp(original->clone, NO_CLONE) == 0 || !concerns(original, serverid, false))
			continue;
		if (last == NULL || last->serverid != serverid || original->serverid == serverid)
			last = original;
	}
	return last;
}

static const char *
namespace_of(const char *name)
{
	if (strchr(name, ':') == NULL)
		return "default";
	return pnstrdup(name, strcspn(name, ":"));
}

const char *
htable_own_namespace(Oid serverid)
{
	const Original *last = find_last_clone(serverid);

	return last != NULL ? namespace_of(last->clone) : NULL;
}

void
htable_refuse_change_of_original(Oid serverid, const char *table_name, HtableOriginalUse use)
{
	const Original *original = find_original(serverid, table_name, use);
	const Original *last = NULL;

	if (original == NULL && use == HTABLE_ORIGINAL_ALTER)
		last = find_last_clone(serverid);
	if (unlikely(original != NULL))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("HBase table \"%s\" belongs to the database of which this one is a copy",
						htable_host_text(table_name)),
				 errdetail("The option \"%s\" of server \"%s\" lists it since htable_restore.", OPTION_NAME,
						   GetForeignServer(original->serverid)->servername),
				 errhint("%sIf the original database is gone for good, drop that option.",
						 strcmp(original->clone, NO_CLONE) == 0 ? "" :
						 psprintf("This database's table is \"%s\". ", htable_host_text(original->clone)))));
	if (last != NULL && strcmp(namespace_of(last->clone), namespace_of(table_name)) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("HBase name \"%s\" may belong to the database of which this one is a copy",
						htable_host_text(table_name)),
				 errdetail("Since htable_restore, this database changes only the namespace \"%s\".",
						   htable_host_text(namespace_of(last->clone))),
				 errhint("If the original database is gone for good, drop the option \"%s\" of server \"%s\".",
						 OPTION_NAME, GetForeignServer(last->serverid)->servername)));
}

/* ---- changes of the list ---- */

/* After the restore of a restored database, the first original has the newest clone too. */
void
htable_record_original(Oid serverid, uint64 cluster, const char *table_name, const char *clone)
{
	List	   *originals = read_originals_for_update(serverid);
	Original	added = {serverid, cluster, table_name, clone != NULL ? clone : NO_CLONE};
	ListCell   *lc;

	foreach(lc, originals)
	{
		Original   *original = lfirst(lc);

		if (strcmp(original->name, table_name) == 0 && original->cluster == cluster)
			originals = foreach_delete_current(originals, lc);
		else if (strcmp(original->clone, table_name) == 0)
			original->clone = added.clone;
	}
	store_originals(serverid, lappend(originals, &added));
}

void
htable_record_own_namespace(Oid serverid, const char *name_space)
{
	const Original *last = find_last_clone(serverid);

	if (last == NULL || strcmp(namespace_of(last->clone), name_space) != 0)
		htable_record_original(serverid, htable_find_cluster_id(serverid), ANY_TABLE, psprintf("%s:", name_space));
}

void
htable_forget_original(Oid serverid, const char *table_name)
{
	const Original *found;

	while (!htable_is_index_table_name(table_name) &&
		   (found = find_original(serverid, table_name, HTABLE_ORIGINAL_ALTER)) != NULL)
	{
		Oid			lister = found->serverid;
		List	   *originals = read_originals_for_update(lister);
		ListCell   *lc;

		foreach(lc, originals)
		{
			if (is_meant(lfirst(lc), serverid, table_name, HTABLE_ORIGINAL_ALTER))
				originals = foreach_delete_current(originals, lc);
		}
		store_originals(lister, originals);
	}
}
