/*
 * alter_indexes.c
 *		Stores the definitions of a table's own indexes, and keeps them right when the table is altered.
 */
#include "alter.h"
#include "fdw/write/index/maintain.h"
#include "fdw/xact/backup_log/backup_log.h"

#include "access/table.h"
#include "catalog/pg_proc.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/syscache.h"

#define RECREATE_HINT	"Drop the indexes first, and create them again afterwards if the table can still have them."

/* ---- definitions ---- */

List *
htable_load_index_definitions(Oid relid)
{
	return htable_index_definitions_read(htable_migrate_get_option(relid, 0, HTABLE_INDEX_DEFINITIONS));
}

void
htable_store_index_definitions(Oid relid, const List *definitions)
{
	htable_migrate_set_option(relid, 0, "indexes",
							  htable_built_indexes(definitions) != NIL ? HTABLE_INDEX_DEFINITIONS : NULL);
	htable_migrate_set_option(relid, 0, HTABLE_INDEX_DEFINITIONS, htable_index_definitions_write(definitions));
}

bool
htable_may_execute(const char *name, const Oid *argument_types, int n)
{
	Oid			function = GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid, CStringGetDatum(name),
										   PointerGetDatum(buildoidvector(argument_types, n)),
										   ObjectIdGetDatum(htable_extension_schema()));

	return OidIsValid(function) && DatumGetBool(DirectFunctionCall2(has_function_privilege_id,
																	ObjectIdGetDatum(function),
																	CStringGetTextDatum("EXECUTE")));
}

bool
htable_may_create_index_tables(void)
{
	static const Oid types[] = {REGCLASSOID, TEXTOID, TEXTOID, TEXTARRAYOID, BOOLOID};

	return htable_may_execute("htable_move", types, lengthof(types));
}

Oid
htable_role_for_index_tables(Oid relid)
{
	Oid			owner = GetSysCacheOid1(RELOID, Anum_pg_class_relowner, ObjectIdGetDatum(relid));

	return htable_has_user_mapping(GetForeignServerIdByRelId(relid), owner) ? owner : GetUserId();
}

/* A copy must not drop the indexes of the original's table, and no hint may offer that. */
static bool
belongs_to_original(Oid relid)
{
	Oid			serverid = GetForeignServerIdByRelId(relid);
	const char *table_name = htable_hbase_table_of(relid);

	return htable_why_table_is_fenced(serverid, table_name) != NULL || htable_is_original_table(serverid, table_name);
}

void
htable_notice_index_table_is_left(Oid relid, const HtableIndexDefinition *definition)
{
	const char *name = htable_index_table_name(htable_table_options(relid)->table_name, definition);
	const char *server = GetForeignServer(GetForeignServerIdByRelId(relid))->servername;

	if (definition->unbuilt != NULL || belongs_to_original(relid))
		return;
	ereport(NOTICE,
			(errmsg("the HBase table of index \"%s\" is left in place", definition->name),
			 errhint("After COMMIT, drop it unless another database uses it: %s",
					 htable_drop_table_statement(server, name))));
}

void
htable_release_index_table(Oid relid, const HtableIndexDefinition *definition)
{
	Oid			serverid = GetForeignServerIdByRelId(relid);
	Oid			userid = htable_role_for_index_tables(relid);
	bool		drops = htable_may_create_index_tables() && !htable_is_read_only() &&
		htable_session_can_connect(serverid, userid) && htable_server_options(serverid, userid)->tables.updatable;

	if (definition->unbuilt != NULL)
		return;
	/* Writers will no longer test the predicate locks on its entries. */
	htable_promote_predicate_locks(relid);
	drops = drops && !belongs_to_original(relid);
	if (!drops)
		htable_notice_index_table_is_left(relid, definition);
	htable_drop_index_table_if_unused(relid, drops ? userid : InvalidOid, definition);
}

/* ---- columns ---- */

typedef struct ColumnSearch
{
	const char *name;
	Bitmapset  *locations;
} ColumnSearch;

static bool
collect_references(Node *node, void *context)
{
	ColumnSearch *search = context;

	if (node == NULL || !IsA(node, ColumnRef))
		return raw_expression_tree_walker(node, collect_references, context);
	if (equal(((ColumnRef *) node)->fields, list_make1(makeString(pstrdup(search->name)))))
		search->locations = bms_add_member(search->locations, ((ColumnRef *) node)->location);
	return false;
}

/* Returns the offsets at which a predicate, which may be NULL, refers to the column. */
static Bitmapset *
find_references(const char *predicate, const char *name)
{
	ColumnSearch search = {name};

	if (predicate != NULL)
		(void) collect_references(htable_parse_index_expression(predicate), &search);
	return search.locations;
}

static char *
rename_in_predicate(char *predicate, const char *old_name, const char *new_name)
{
	Bitmapset  *locations = find_references(predicate, old_name);

	for (int at = -1; (at = bms_prev_member(locations, at)) >= 0;)
	{
		size_t		len = strlen(old_name);

		if (predicate[at] == '"')
			len = Max(strlen(quote_identifier(old_name)), len + 2);
		predicate = psprintf("%.*s%s%s", at, predicate, quote_identifier(new_name),
							 predicate + at + strnlen(predicate + at, len));
	}
	return predicate;
}

static void
rename_in_list(List *names, bool are_sql, const char *old_name, const char *new_name)
{
	ListCell   *lc;

	foreach(lc, names)
	{
		if (are_sql)
			lfirst(lc) = rename_in_predicate(lfirst(lc), old_name, new_name);
		else if (strcmp(lfirst(lc), old_name) == 0)
			lfirst(lc) = pstrdup(new_name);
	}
}

void
htable_rename_column_in_indexes(Oid relid, const char *old_name, const char *new_name)
{
	List	   *definitions = htable_load_index_definitions(relid);

	foreach_ptr(HtableIndexDefinition, index, definitions)
	{
		rename_in_list(index->columns, index->unbuilt != NULL, old_name, new_name);
		rename_in_list(index->leading, false, old_name, new_name);
		rename_in_list(index->elements, true, old_name, new_name);
		rename_in_list(index->inputs, false, old_name, new_name);
		rename_in_list(index->included, false, old_name, new_name);
		index->predicate = rename_in_predicate(index->predicate, old_name, new_name);
	}
	if (definitions != NIL)
		htable_store_index_definitions(relid, definitions);
}

bool
htable_index_uses_column(const HtableIndexDefinition *index, const char *name)
{
	bool		is_used = htable_list_has_name(index->included, name) ||
		find_references(index->predicate, name) != NULL;

	foreach_ptr(const char, column, index->columns)
	{
		if (index->unbuilt != NULL)
			is_used |= find_references(column, name) != NULL;
		else
			is_used |= strcmp(column, name) == 0;
	}
	foreach_ptr(const char, element, index->elements)
		is_used |= find_references(element, name) != NULL;
	return is_used;
}

void
htable_drop_indexes_of_dropped_columns(const HtableMigration *migration)
{
	Oid			relid = RelationGetRelid(migration->rel);
	List	   *definitions = htable_load_index_definitions(relid);
	ListCell   *lc;

	foreach_ptr(HtableDroppedColumn, column, migration->dropped)
	{
		const char *name = column->name;

		foreach(lc, definitions)
		{
			const HtableIndexDefinition *index = lfirst(lc);

			if (!htable_index_uses_column(index, name))
				continue;
			htable_release_index_table(relid, index);
			definitions = foreach_delete_current(definitions, lc);
			htable_store_index_definitions(relid, definitions);
		}
	}
}

/* ---- refusals ---- */

void
htable_check_declared_writer(Oid relid, bool is_indexed)
{
	const char *name = htable_migrate_get_option(relid, 0, "table_name");

	if (name != NULL)
		name = htable_mapping_table_name(name);
	else
		name = (const char *) htable_mapping_name(get_rel_name(relid)).data;
	htable_refuse_second_writer(relid, name);
	if (is_indexed)
		htable_exclude_other_writers(relid, name, false);
}

/* Does the statement change the type of one of the index's columns, and verify that their values stay? */
static bool
has_retyped_column(const HtableMigration *migration, const HtableMapping *table, const HtableIndexDefinition *index)
{
	bool		found = false;

	foreach_ptr(const HtableColumn, column, htable_indexed_columns(table, index))
	{
		const HtableColumnType *before = &migration->before[column->attnum - 1];

		found |= !htable_column_is_only_reinterpreted(migration, column->attnum) &&
			(before->typid != column->typid || before->typmod != column->typmod ||
			 migration->collations[column->attnum - 1] != column->collation);
	}
	return found;
}

/* An index that only has the checksum of a former type is left to htable_rebuild_retyped_indexes. */
static void
refuse_unusable_indexes(const HtableMigration *migration, const HtableMapping *table)
{
	foreach_ptr(const HtableIndexDefinition, index, table->own_indexes)
	{
		const char *obstacle;

		if (htable_make_own_index(table, index, &obstacle) == NULL &&
			(htable_why_table_cannot_have_index(table, index) != NULL || !has_retyped_column(migration, table, index)))
			htable_refuse_bypass_of_indexes(table->relid, psprintf("Index \"%s\" would be unusable. %s", index->name,
																   obstacle), RECREATE_HINT);
	}
}

void
htable_migrate_refuse_new_default_in_indexes(const HtableMigration *migration, const HtableMapping *table,
											 const HtableColumn *column)
{
	foreach_ptr(const HtableIndexDefinition, index, table->own_indexes)
	{
		if (list_member_ptr(htable_indexed_columns(table, index), column) &&
			htable_make_own_index(table, index, &(const char *) {NULL}) != NULL &&
			htable_migration_any_row_lacks_cell(migration, column->attnum))
			htable_refuse_bypass_of_indexes(table->relid, psprintf("The new type changes the default that rows show in "
																   "column \"%s\".", column->name), RECREATE_HINT);
	}
}

typedef struct ComputedIndex
{
	Oid			relid;
	const HtableIndexDefinition *definition;
} ComputedIndex;

static bool
compile_index(void *index)
{
	return htable_index_program_make(((ComputedIndex *) index)->relid, ((ComputedIndex *) index)->definition) != NULL;
}

void
htable_refuse_rename_of_indexed_label(Oid relid, const char *column, const char *label)
{
	foreach_ptr(const HtableIndexDefinition, index, htable_load_index_definitions(relid))
	{
		ErrorData  *error;

		if (!htable_list_has_name(index->inputs, column))
			continue;
		error = htable_attempt(compile_index, &(ComputedIndex) {relid, index}, true);
		if (error == NULL)
			continue;
		if (error->sqlerrcode != ERRCODE_INVALID_TEXT_REPRESENTATION)
			ReThrowError(error);
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot rename enum label \"%s\" because index \"%s\" of foreign table \"%s\" uses it",
						label, index->name, get_rel_name(relid)),
				 errhint("Drop the index, and create it again with the new label.")));
	}
}

bool
htable_column_is_indexed_or_key(const HtableMapping *table, const HtableColumn *column)
{
	bool		found = column->kind == HTABLE_COLUMN_KEY;

	for (int i = 0; i < list_length(table->own_indexes); i++)
		found |= list_member_ptr(htable_indexed_columns(table, list_nth(table->own_indexes, i)), column);
	return found;
}

static void
refuse_redeclared_columns(HtableMigration *migration, const HtableMapping *table)
{
	HtableColumnType *unchanged = palloc_array(HtableColumnType, table->natts);

	for (int i = 0; i < table->natts; i++)
		unchanged[i] = bms_is_member(i + 1, migration->redeclared) ? (HtableColumnType) {0} : migration->before[i];
	for (int i = 0; i < table->natts; i++)
	{
		if (table->columns[i] == NULL || OidIsValid(unchanged[i].typid))
			continue;
		if (htable_column_is_indexed_or_key(table, table->columns[i]))
			htable_refuse_bypass_of_indexes(table->relid, psprintf("Entries depend on the options of column \"%s\".",
																   table->columns[i]->name), RECREATE_HINT);
		if (table->columns[i]->family.len > 0 && table->nfamilies > 1 &&
			htable_new_family_would_add_rows(migration, unchanged, htable_mapping_make(table->relid),
											 table->columns[i]))
			htable_refuse_bypass_of_indexes(table->relid, psprintf("The column family of \"%s\" may add rows.",
																   table->columns[i]->name), RECREATE_HINT);
	}
}

void
htable_migrate_check_indexes(HtableMigration *migration, const AlterTableStmt *stmt)
{
	Oid			relid = RelationGetRelid(migration->rel);
	const HtableMapping *table;

	if (stmt != NULL && htable_statement_sets_named_option(stmt, HTABLE_INDEX_DEFINITIONS))
		htable_refuse_bypass_of_indexes(relid, "The option \"" HTABLE_INDEX_DEFINITIONS "\" cannot be altered.",
										"Use CREATE INDEX and DROP INDEX.");
	if (htable_dump_is_being_restored())
		return;
	if (stmt != NULL && htable_statement_sets_named_option(stmt, "table_name, updatable, as_of, raw, snapshot"))
		htable_check_declared_writer(relid, false);
	if (htable_built_indexes(htable_load_index_definitions(relid)) == NIL)
		return;
	table = htable_mapping_make(relid);
	if (htable_pending_find(table->serverid, table->table_name) != NULL)
		htable_distrust_stored_entries();
	if (stmt != NULL &&
		(htable_statement_sets_named_option(stmt, "indexes, table_name, family, extra_families, key, key_prefix, "
											"salt_buckets, encoding, null") ||
		 (htable_statement_sets_named_option(stmt, "write_mode") &&
		  table->options->write_mode != HTABLE_WRITE_TRANSACTION)))
		htable_refuse_bypass_of_indexes(relid, "They depend on an option that the statement changes.", RECREATE_HINT);
	refuse_redeclared_columns(migration, table);
	refuse_unusable_indexes(migration, htable_mapping_make(relid));
}
