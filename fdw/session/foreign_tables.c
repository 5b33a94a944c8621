/*
 * foreign_tables.c
 *		Finds the foreign tables that name an HBase table.  It reads only the catalogs, and locks none of these tables.
 */
#include "session.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "catalog/pg_foreign_table.h"
#include "commands/defrem.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* Returns an option's value from a catalog's array of options, or NULL. */
static const char *
option_in_catalog(int cache, HeapTuple tuple, AttrNumber column, const char *name)
{
	bool		isnull;
	Datum		options = SysCacheGetAttr(cache, tuple, column, &isnull);
	DefElem    *option = isnull ? NULL : htable_option_given(untransformRelOptions(options), name);

	return option != NULL ? defGetString(option) : NULL;
}

List *
htable_foreign_tables_naming(Oid serverid, const char *table_name)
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
		const char *given = option_in_catalog(FOREIGNTABLEREL, tuple, Anum_pg_foreign_table_ftoptions, "table_name");

		given = given != NULL ? given : get_rel_name(form->ftrelid);
		if (server == NULL || server->fdwid != wrapper || given == NULL)
			continue;
		if (strncmp(given, "default:", strlen("default:")) == 0)
			given += strlen("default:");
		if (strcmp((const char *) htable_mapping_name(given).data, table_name) == 0)
			found = lappend_oid(found, form->ftrelid);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

bool
htable_foreign_table_shows(Oid relid, const char *word)
{
	bool		shows = false;
	HeapTuple	tuple;

	for (int i = 1; !shows && (tuple = SearchSysCache2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(i))) != NULL; i++)
	{
		const char *column = option_in_catalog(ATTNUM, tuple, Anum_pg_attribute_attfdwoptions, "column");

		shows = !((Form_pg_attribute) GETSTRUCT(tuple))->attisdropped && column != NULL &&
			strcmp(column, word) == 0;
		ReleaseSysCache(tuple);
	}
	return shows;
}

bool
htable_time_travel_is_declared(Oid serverid, const char *table_name)
{
	ForeignServer *server = GetForeignServerExtended(serverid, FSV_MISSING_OK);
	bool		declared = server != NULL && htable_option_given(server->options, "past_reads") != NULL;
	ListCell   *lc;

	foreach(lc, server != NULL ? htable_foreign_tables_naming(serverid, table_name) : NIL)
	{
		HeapTuple	tuple = SearchSysCache1(FOREIGNTABLEREL, ObjectIdGetDatum(lfirst_oid(lc)));

		if (tuple == NULL)
			continue;
		declared = declared || htable_foreign_table_shows(lfirst_oid(lc), ":as_of") ||
			option_in_catalog(FOREIGNTABLEREL, tuple, Anum_pg_foreign_table_ftoptions, "as_of") != NULL ||
			option_in_catalog(FOREIGNTABLEREL, tuple, Anum_pg_foreign_table_ftoptions, "past_reads") != NULL;
		ReleaseSysCache(tuple);
	}
	return declared;
}
