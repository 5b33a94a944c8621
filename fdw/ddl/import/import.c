/*
 * import.c
 *		IMPORT FOREIGN SCHEMA: the tables of an HBase namespace, or of a schema of
 *		Apache Phoenix's, or the table of a snapshot.
 *
 * Where Phoenix keeps a catalogue, that says what its tables are; all others are
 * sampled.  Tables that cannot be declared are passed over with a notice: one of
 * them must not keep all others out.
 */
#include "import.h"
#include "fdw/read/source/index.h"
#include "sample.h"

#include "catalog/pg_collation.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/formatting.h"
#include "utils/memutils.h"

/* Left-out cells that a notice names. */
#define SHOWN_LEFT_OUT	5

/* HBase's namespace of tables without one; for Phoenix, tables without a schema. */
#define DEFAULT_NAMESPACE	"default"
#define SYSTEM_SCHEMA		"SYSTEM"

/* What the remote schema of the command is. */
typedef struct Remote
{
	HtableCatalogue *catalogue; /* NULL: Phoenix has none, or is not asked */
	List	   *phoenix;		/* its tables there */
	List	   *hbase;			/* names of HBase tables in UTF-8, sorted */
	bool		has_namespace;
} Remote;

/* ---- tables that are sampled ---- */

/* Says which columns of a table are not there, and why. */
static void
report_left_out(const HtableDeclaration *declaration, const char *table_name)
{
	StringInfoData names;
	int			shown = 0;

	if (declaration->nleft_out == 0)
		return;
	initStringInfo(&names);
	for (int i = 0; i < declaration->ncolumns && shown < SHOWN_LEFT_OUT; i++)
	{
		const HtableDeclaredColumn *column = &declaration->columns[i];

		if (column->left_out != NULL)
			appendStringInfo(&names, "%s\"%s\": %s", shown++ > 0 ? "; " : "",
							 htable_declare_cell_name(&column->sampled->name), column->left_out);
	}
	if (shown < declaration->nleft_out)
		appendStringInfoString(&names, "; ...");
	ereport(NOTICE,
			(errmsg_plural("left out %d column of HBase table \"%s\"",
						   "left out %d columns of HBase table \"%s\"",
						   declaration->nleft_out, declaration->nleft_out, table_name),
			 errdetail_internal("%s", names.data)));
}

static const char *
words_of(rc_status status)
{
	switch (status)
	{
		case RC_TABLE_DISABLED:
			return "it is disabled";
		case RC_TABLE_MISSING:
			return "it was dropped meanwhile";
		default:
			return "permission denied by HBase";
	}
}

static bool
has_map(const HtableDeclaration *declaration, rc_bytes family)
{
	ListCell   *lc;

	foreach(lc, declaration->maps)
		if (rc_bytes_equal(((HtableDeclaredMap *) lfirst(lc))->cells.family, family))
			return true;
	return false;
}

/* Names the families that did not simply become columns, in one notice for each reason. */
static void
report_families(const HtableDeclaration *declaration, const HtableImportOptions *options, const char *what)
{
	const HtableSample *sample = declaration->sample;
	List	   *maps = NIL;
	List	   *left_out = NIL;
	List	   *doubtful = NIL;
	ListCell   *lc;

	if (sample->may_lack_families)
		ereport(NOTICE,
				(errmsg("%s may have column families that the sample lacks", what),
				 errdetail("HBase lists them only for users with the permission ADMIN or CREATE.")));
	foreach(lc, sample->families)
	{
		HtableSampledFamily *family = lfirst(lc);

		if (has_map(declaration, family->name))
			maps = lappend(maps, family);
		else if (family->rows == 0)
			left_out = lappend(left_out, family);
		else if (family->data != NIL && !list_member_ptr(declaration->incomplete, family))
			doubtful = lappend(doubtful, family);
	}
	if (maps != NIL && options->chooses_columns)
		ereport(NOTICE,
				(errmsg("declared a map for %s of %s", htable_declare_family_names(maps), what),
				 errdetail("A family gets a map if it is empty, or if its qualifiers seem to be data.")));
	if (left_out != NIL)
		ereport(NOTICE,
				(errmsg("left out %s of %s: no cells are readable", htable_declare_family_names(left_out), what),
				 errhint("Add columns when there are some. Until then, queries and DELETE ignore such a family.")));
	if (doubtful != NIL)
		ereport(NOTICE,
				(errmsg("the qualifiers in %s of %s seem to be data", htable_declare_family_names(doubtful), what),
				 errdetail("Only the sampled ones are declared."),
				 errhint("Import with shape 'cells', or with columns 'maps' if the qualifiers are text.")));
}

/* The name of a table inside its namespace. */
static const char *
local_name(const char *table_name)
{
	const char *colon = strchr(table_name, ':');

	return colon ? colon + 1 : table_name;
}

/* Declares one table by what a sample of its rows shows.  `stored_name` is in UTF-8. */
static void
import_sampled(HtableImport *import, const char *stored_name)
{
	const char *table_name = htable_host_text(stored_name);
	const char *what = psprintf("HBase table \"%s\"", table_name);
	char	   *name = htable_import_name(import, local_name(table_name), what);
	HtableImportOptions options = *import->options;
	HtableSample *sample;
	HtableDeclaration *declaration;
	char	   *command;
	rc_error	err;

	if (name == NULL)
		return;
	if (import->snapshot == NULL &&
		htable_text_to_server(stored_name, strlen(stored_name), &(Size) {0}, &(HtableBadValue) {0}) == NULL)
	{
		htable_import_skip(what, "the database's encoding lacks a character of its name");
		return;
	}
	sample = htable_sample_make(import->connection, stored_name, &options, &err);
	if (sample != NULL && htable_sample_needs_cells(sample, &options))
	{
		ereport(NOTICE,
				(errmsg("%s gets shape cells, since all its qualifiers seem to be data", what),
				 errhint("For one SQL row for each HBase row, import with shape 'row'.")));
		options.shape = HTABLE_SHAPE_CELLS;
	}
	if (sample == NULL)
	{
		htable_import_skip(what, words_of(err.status));
		return;
	}
	declaration = htable_declare(sample, &options);
	declaration->is_wide = options.shape != import->options->shape;
	if (options.shape != HTABLE_SHAPE_CELLS)
	{
		if (sample->rows == 0 && declaration->maps == NIL)
			ereport(NOTICE,
					(errmsg("%s has no rows: only its key is declared", what)));
		else
			report_families(declaration, &options, what);
		report_left_out(declaration, table_name);
	}
	if (import->options->collation == HTABLE_IMPORT_COLLATION_AUTO && declaration->collate[0] == '\0' &&
		!htable_collation_is_bytewise(DEFAULT_COLLATION_OID))
		ereport(NOTICE,
				(errmsg("HBase will serve neither ranges nor the order of the key of %s", what),
				 errdetail("The key has non-ASCII letters, so it gets the database's collation."),
				 errhint("Compare and sort it with COLLATE \"C\", or import with the option collation 'C'.")));
	htable_report_encoding_postgres(sample, what, import->stmt->local_schema, name);
	command = htable_declare_table(declaration, name, table_name, import->snapshot, htable_session_server_name(import->connection));
	if (import->options->types == HTABLE_TYPES_DETECT)
		htable_report_detected(declaration, htable_import_create(import, name, command));
	else
		htable_import_add(import, name, command);
	import->has_bytea |= strstr(command, " bytea OPTIONS") != NULL && import->options->shape != HTABLE_SHAPE_CELLS;
}

/* ---- whose tables they are ---- */

static int
compare_names(const ListCell *a, const ListCell *b)
{
	return strcmp(lfirst(a), lfirst(b));
}

/* The tables of a namespace, sorted; false: there is no such namespace. */
static bool
list_namespace(HtableImport *import, const char *schema, List **names)
{
	char	   *name_space = pg_server_to_any(schema, strlen(schema), PG_UTF8);
	rc_table_list *list = htable_master_tables(import->connection, name_space, true);

	if (list == NULL)
		return false;
	for (size_t i = 0; i < list->n; i++)
	{
		char	   *name = pnstrdup((const char *) list->names[i].data, list->names[i].len);

		if (!htable_is_index_table_name(name))
			*names = lappend(*names, name);
	}
	rc_table_list_free(list);
	list_sort(*names, compare_names);
	return true;
}

/* Is there a schema or a namespace of this name? */
static bool
look_up(HtableImport *import, Remote *remote, const char *schema)
{
	bool		none = strcmp(schema, DEFAULT_NAMESPACE) == 0;

	if (remote->catalogue != NULL)
		remote->phoenix = htable_catalogue_schema(remote->catalogue, none ? "" : schema);
	if (import->options->source != HTABLE_IMPORT_PHOENIX)
		remote->has_namespace = list_namespace(import, schema, &remote->hbase);
	return remote->phoenix != NIL || remote->has_namespace;
}

/* Phoenix's catalogue, where it is there and wanted. */
static HtableCatalogue *
open_catalogue(HtableImport *import)
{
	const HtableImportOptions *options = import->options;
	HtableCatalogue *catalogue;
	rc_error	err;

	/* it knows rows and columns only */
	if (options->source == HTABLE_IMPORT_HBASE || options->shape != HTABLE_SHAPE_ROW ||
		options->columns != HTABLE_IMPORT_QUALIFIERS)
		return NULL;
	catalogue = htable_catalogue_open(import->connection, &err);
	if (catalogue == NULL && options->source == HTABLE_IMPORT_PHOENIX)
		htable_raise(import->connection, "SYSTEM.CATALOG", &err);
	if (catalogue == NULL && err.status != RC_TABLE_MISSING)
		htable_import_skip("the catalog of Apache Phoenix", words_of(err.status));
	return catalogue;
}

static void
find_remote(HtableImport *import, Remote *remote)
{
	const char *schema = import->stmt->remote_schema;

	remote->catalogue = open_catalogue(import);
	if (look_up(import, remote, schema))
		return;
	/* Phoenix has names without quotes in upper case, PostgreSQL in lower case */
	if (remote->catalogue != NULL &&
		look_up(import, remote, asc_toupper(schema, strlen(schema))))
		return;
	if (import->options->source == HTABLE_IMPORT_PHOENIX)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_SCHEMA_NOT_FOUND),
				 errmsg("Apache Phoenix has no tables in schema \"%s\"", schema)));
	ereport(ERROR,
			(errcode(ERRCODE_FDW_SCHEMA_NOT_FOUND),
			 errmsg("HBase namespace \"%s\" does not exist", schema),
			 remote->catalogue ? errdetail("Apache Phoenix has no tables in such a schema either.") : 0,
			 errhint("Names are case sensitive; tables without a namespace are in \"default\". htable_list_tables() shows them all.")));
}

/* Indexes of views are in an HBase table that the catalogue does not know, _IDX_<table>. */
static const char *
without_prefix(const char *table_name)
{
	static const char *const prefix = "_IDX_";
	const char *local = local_name(table_name);

	if (strncmp(local, prefix, strlen(prefix)) != 0)
		return table_name;
	return psprintf("%.*s%s", (int) (local - table_name), table_name, local + strlen(prefix));
}

/* What Phoenix says of an HBase table, or NULL. */
static const HtablePhoenixTable *
owner_of(const List *tables, const char *table_name)
{
	const char *name = without_prefix(table_name);
	ListCell   *lc;

	foreach(lc, tables)
	{
		HtablePhoenixTable *table = lfirst(lc);

		/* other views are on tables that are in the list, too */
		if (table->kind == HTABLE_PHOENIX_VIEW && table->view_type != HTABLE_PHOENIX_MAPPED)
			continue;
		if (table->hbase_name == NULL)
			table->hbase_name = htable_catalogue_hbase_name(table);
		if (strcmp(table->hbase_name, name) == 0)
			return table;
	}
	return NULL;
}

/* Tables without namespace may be those of any schema of Phoenix's. */
static void
report_other_schemas(List *schemas, int ntables)
{
	StringInfoData names;
	ListCell   *lc;

	if (ntables == 0)
		return;
	initStringInfo(&names);
	foreach(lc, schemas)
		appendStringInfo(&names, "%s\"%s\"", names.len > 0 ? ", " : "", strVal(lfirst(lc)));
	ereport(NOTICE,
			(errmsg_plural("left out %d HBase table that is in a schema of Apache Phoenix",
						   "left out %d HBase tables that are in schemas of Apache Phoenix",
						   ntables, ntables),
			 errdetail("Schemas to import: %s.", names.data)));
}

/* Samples the HBase tables that Phoenix does not know. */
static void
import_others(HtableImport *import, const Remote *remote)
{
	MemoryContext table_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw import",
														ALLOCSET_DEFAULT_SIZES);
	List	   *owners = remote->phoenix;
	List	   *schemas = NIL;
	int			elsewhere = 0;
	ListCell   *lc;

	if (remote->catalogue != NULL && strcmp(import->stmt->remote_schema, DEFAULT_NAMESPACE) == 0)
		owners = htable_catalogue_names(remote->catalogue);
	foreach(lc, remote->hbase)
	{
		const char *table_name = htable_host_text(lfirst(lc));
		const HtablePhoenixTable *owner = owner_of(owners, table_name);
		MemoryContext caller;

		if (owner != NULL)
		{
			if (owner->schema[0] != '\0' && strcmp(owner->schema, SYSTEM_SCHEMA) != 0 &&
				!list_member_ptr(remote->phoenix, owner) &&
				IsImportableForeignTable(local_name(table_name), import->stmt))
			{
				schemas = list_append_unique(schemas, makeString(owner->schema));
				import->offered = lappend(import->offered, pstrdup(local_name(table_name)));
				elsewhere++;
			}
			continue;
		}
		caller = MemoryContextSwitchTo(table_context);
		import_sampled(import, lfirst(lc));
		MemoryContextSwitchTo(caller);
		MemoryContextReset(table_context);
	}
	report_other_schemas(schemas, elsewhere);
}

/* ---- snapshots ---- */

static HtableConnection *
open_snapshot(HtableImport *import, Oid serverid)
{
	htable_option_check_reads_files("snapshot");
	if (import->options->source == HTABLE_IMPORT_PHOENIX)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a snapshot has no catalog of Apache Phoenix"),
				 errhint("Import the table from its cluster, and declare the same columns for the snapshot.")));
	import->snapshot = import->stmt->remote_schema;
	return htable_snapshot_connect(serverid, GetUserId(), import->snapshot, false);
}

/* A family that only HBase reads must not keep the others out.  If there are none, the sample fails. */
static void
omit_refused_families(HtableImport *import, const char *table_name)
{
	rc_table_desc *desc = htable_master_describe_if_allowed(import->connection, table_name);
	bool		has_others = false;

	for (size_t i = 0; i < desc->nfamilies; i++)
		has_others |= rc_snapshot_obstacle(&desc->families[i]) == NULL;
	if (has_others)
		rc_snapshot_omit_refused(rc_client_snapshot(htable_session_client(import->connection)));
	for (const rc_family_desc *family = desc->families; family < desc->families + desc->nfamilies; family++)
		if (has_others && rc_snapshot_obstacle(family) != NULL)
			htable_import_skip(psprintf("column family \"%s\"", htable_show_bytes((const char *) family->name.data, family->name.len)),
							   psprintf("it has %s, which only HBase reads", rc_snapshot_obstacle(family)));
	rc_table_desc_free(desc);
}

static void
import_snapshot(HtableImport *import)
{
	rc_bytes	table = rc_snapshot_about(rc_client_snapshot(htable_session_client(import->connection)))->table;
	const char *table_name = pnstrdup((const char *) table.data, table.len);

	omit_refused_families(import, table_name);
	import_sampled(import, table_name);
}

/* ---- the callback ---- */

static void
import_schema(HtableImport *import)
{
	Remote		remote = {0};

	find_remote(import, &remote);
	htable_import_phoenix(import, remote.catalogue, remote.phoenix);
	import_others(import, &remote);
}

static void
report_c_collation(const HtableImport *import)
{
	if (import->has_c_collation && htable_option_given(import->stmt->options, "collation") == NULL &&
		!compat_ctype_is_c(DEFAULT_COLLATION_OID))
		ereport(NOTICE,
				(errmsg("ILIKE, lower() and upper() know only ASCII letters in the columns imported with COLLATE \"C\""),
				 errhint("Write lower(name COLLATE \"default\"). Or import with the option collation 'default', "
						 "if you need neither ranges nor the order of these columns from HBase.")));
}

List *
htableImportForeignSchema(ImportForeignSchemaStmt *stmt, Oid serverid)
{
	HtableImport *import = palloc0(sizeof(HtableImport));

	import->stmt = stmt;
	import->context = CurrentMemoryContext;
	import->options = htable_import_options(stmt->options);
	import->connection = htable_server_has_storage(serverid) ? open_snapshot(import, serverid) : htable_session_acquire(serverid, GetUserId());
	htable_session_own(import->connection);
	if (import->snapshot != NULL)
		import_snapshot(import);
	else
		import_schema(import);
	htable_session_release_owned(import->connection);
	htable_import_report_unmatched(stmt, import->offered);
	report_c_collation(import);
	if (import->has_bytea && htable_option_given(stmt->options, "types") == NULL)
		ereport(NOTICE,
				(errmsg("some values are not text, and were imported as bytea"),
				 errhint("The import option types 'detect' recognizes numbers, times and other types.")));
	if (import->names != NIL)
		ereport(NOTICE, (errmsg("run ANALYZE on the imported tables, since autovacuum skips foreign tables")));
	return import->commands;
}
