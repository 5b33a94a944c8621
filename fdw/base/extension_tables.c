/*
 * extension_tables.c
 *		Opens the tables that belong to the extension, in whichever schema it is.
 */
#include "base.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_extension.h"
#include "utils/lsyscache.h"
#include "commands/extension.h"

Relation
htable_open_any_extension_table(const char *name, LOCKMODE mode)
{
	Oid			extension = get_extension_oid("htable_fdw", true);
	Relation	extensions = table_open(ExtensionRelationId, AccessShareLock);
	HeapTuple	row = get_catalog_object_by_oid(extensions, Anum_pg_extension_oid, extension);
	Oid			relid = row != NULL ? get_relname_relid(name, ((Form_pg_extension) GETSTRUCT(row))->extnamespace) :
		InvalidOid;

	table_close(extensions, AccessShareLock);
	/* If the installed version lacks this table, any user may have created one of the same name. */
	if (!OidIsValid(relid) || getExtensionOfObject(RelationRelationId, relid) != extension)
		return NULL;
	return try_table_open(relid, mode);
}

Relation
htable_check_column_count(Relation table, int ncolumns)
{
	if (table != NULL && RelationGetNumberOfAttributes(table) != ncolumns)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("table \"%s\" of extension \"htable_fdw\" has been altered", RelationGetRelationName(table))));
	return table;
}

Relation
htable_open_extension_table(const char *name, int ncolumns, LOCKMODE mode)
{
	return htable_check_column_count(htable_open_any_extension_table(name, mode), ncolumns);
}

void
htable_raise_undo_table_is_missing(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("option \"mvcc\" needs version 1.10 of extension \"htable_fdw\""),
			 errhint("Run ALTER EXTENSION htable_fdw UPDATE.")));
}
