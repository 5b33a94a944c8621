/*
 * import_result.c
 *		Collects the result of IMPORT FOREIGN SCHEMA: chooses table and column names, records the
 *		commands, and gives notices for skipped tables.
 */
#include "import.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "parser/scansup.h"
#include "tcop/utility.h"
#include "utils/builtins.h"

char *
htable_import_case(HtableImportCase name_case, const char *identifier)
{
	if (name_case == HTABLE_CASE_LOWER)
		return downcase_identifier(identifier, strlen(identifier), false, false);
	return pstrdup(identifier);
}

char *
htable_import_clip(const char *identifier, int reserved_bytes)
{
	return pnstrdup(identifier, pg_mbcliplen(identifier, strlen(identifier), NAMEDATALEN - 1 - reserved_bytes));
}

char *
htable_import_column_name(const List *taken, const char *wanted, const char *suffix)
{
	char	   *name = htable_import_clip(wanted, 0);

	for (int n = suffix[0] != '\0' ? 1 : 2; htable_column_name_is_taken(taken, name); n++)
	{
		const char *end = n == 1 ? suffix : psprintf("%s_%d", suffix, n);

		name = psprintf("%s%s", htable_import_clip(wanted, strlen(end)), end);
	}
	return name;
}

char *
htable_import_name(HtableImport *import, const char *source_table_name, const char *source_description)
{
	char	   *chosen = htable_import_case(import->options->name_case, source_table_name);
	MemoryContext caller;

	/* If two table names differ only in case, the second keeps its original case. */
	if (htable_list_has_name(import->names, chosen))
		chosen = pstrdup(source_table_name);
	caller = MemoryContextSwitchTo(import->context);
	import->offered = lappend(import->offered, htable_import_clip(chosen, 0));
	MemoryContextSwitchTo(caller);
	if (!IsImportableForeignTable(chosen, import->stmt))
		return NULL;
	if (htable_list_has_name(import->names, chosen))
		htable_import_skip(source_description, psprintf("another table is called \"%s\" already", chosen));
	else if (strlen(chosen) >= NAMEDATALEN)
		htable_import_skip(source_description, psprintf("its name is longer than %d bytes", NAMEDATALEN - 1));
	else
		return chosen;
	return NULL;
}

void
htable_import_add(HtableImport *import, const char *table_name, const char *create_sql)
{
	MemoryContext caller = MemoryContextSwitchTo(import->context);

	ereport(DEBUG1,
			(errmsg_internal("%s", create_sql)));
	import->commands = lappend(import->commands, pstrdup(create_sql));
	import->has_c_collation |= strstr(create_sql, HTABLE_COLLATE_C) != NULL;
	import->names = lappend(import->names, pstrdup(table_name));
	MemoryContextSwitchTo(caller);
}

Oid
htable_import_create(HtableImport *import, const char *table_name, const char *create_sql)
{
	RawStmt    *parsed = linitial_node(RawStmt, pg_parse_query(create_sql));
	RangeVar   *table = castNode(CreateForeignTableStmt, parsed->stmt)->base.relation;

	htable_import_add(import, table_name, create_sql);
	import->commands = list_delete_last(import->commands);
	table->schemaname = import->stmt->local_schema;
	htable_run_utility(parsed->stmt, create_sql, true);
	return RangeVarGetRelid(table, NoLock, false);
}

/* Returns `name` if it is in the list, else an entry that differs only in case or by a namespace prefix, else NULL. */
static const char *
find_similar_table_name(const char *name, List *offered)
{
	const char *separator = strpbrk(name, ":.");
	const char *closest = NULL;

	foreach_ptr(const char, table, offered)
	{
		if (strcmp(table, name) == 0)
			return name;
		if (pg_strcasecmp(table, name) == 0 || (separator != NULL && pg_strcasecmp(table, separator + 1) == 0))
			closest = table;
	}
	return closest;
}

/* Adds a hint, if there is one, to the ereport about a name that matches no table. */
static int
errhint_unmatched_name(const char *name, const char *closest, const List *offered)
{
	if (closest != NULL)
		return errhint("Perhaps you meant %s.", quote_identifier(closest));
	if (strchr(name, ':') != NULL)
		return errhint("Give the namespace as the remote schema, and the table without it.");
	if (list_length(offered) == 1)
		return errhint("Its only table is %s.", quote_identifier(linitial(offered)));
	return 0;
}

void
htable_import_report_unmatched(const ImportForeignSchemaStmt *stmt, List *offered)
{
	foreach_node(RangeVar, var, stmt->table_list)
	{
		const char *name = var->relname;
		const char *closest = find_similar_table_name(name, offered);

		if (closest == name)
			continue;
		ereport(NOTICE,
				(errmsg("\"%s\" in %s matches no table of remote schema \"%s\"", name,
						stmt->list_type == FDW_IMPORT_SCHEMA_EXCEPT ? "EXCEPT" : "LIMIT TO", stmt->remote_schema),
				 errhint_unmatched_name(name, closest, offered)));
	}
}

void
htable_import_skip(const char *source_description, const char *reason)
{
	ereport(NOTICE,
			(errmsg("skipped %s: %s", source_description, reason)));
}
