/*
 * import_result.c
 *		What an IMPORT FOREIGN SCHEMA has made so far: commands, the names of their
 *		tables, and a notice of each that is skipped.
 */
#include "import.h"

#include "parser/scansup.h"

static bool
is_taken(const HtableImport *import, const char *name)
{
	ListCell   *lc;

	foreach(lc, import->names)
	{
		if (strcmp(lfirst(lc), name) == 0)
			return true;
	}
	return false;
}

char *
htable_import_case(HtableImportCase name_case, const char *name)
{
	return name_case == HTABLE_CASE_LOWER ?
		downcase_identifier(name, strlen(name), false, false) : pstrdup(name);
}

char *
htable_import_clip(const char *name, int room)
{
	return pnstrdup(name, pg_mbcliplen(name, strlen(name), NAMEDATALEN - 1 - room));
}

char *
htable_import_name(HtableImport *import, const char *name, const char *what)
{
	char	   *chosen = htable_import_case(import->options->name_case, name);

	/* of two that differ by their case only, one keeps it */
	if (is_taken(import, chosen))
		chosen = pstrdup(name);
	if (!IsImportableForeignTable(chosen, import->stmt))
		return NULL;
	if (is_taken(import, chosen))
		htable_import_skip(what, psprintf("another table is called \"%s\" already", chosen));
	else if (strlen(chosen) >= NAMEDATALEN)
		htable_import_skip(what, psprintf("its name is longer than %d bytes", NAMEDATALEN - 1));
	else
		return chosen;
	return NULL;
}

void
htable_import_add(HtableImport *import, const char *name, const char *command)
{
	MemoryContext caller = MemoryContextSwitchTo(import->context);

	ereport(DEBUG1,
			(errmsg_internal("%s", command)));
	import->commands = lappend(import->commands, pstrdup(command));
	import->names = lappend(import->names, pstrdup(name));
	MemoryContextSwitchTo(caller);
}

void
htable_import_skip(const char *what, const char *reason)
{
	ereport(NOTICE,
			(errmsg("skipped %s: %s", what, reason)));
}
