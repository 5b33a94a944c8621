/*
 * alter_notices.c
 *		Warns of declarations that no query can use, and gives notices for those that are probably not meant.
 *
 * The notices need only the catalog, so CREATE works without HBase.  Each concerns only the objects and columns that
 * the current statement declares.
 */
#include "alter.h"
#include "fdw/files/files.h"

#include "access/table.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

static bool ddl_notices = true;

void
htable_migrate_init(void)
{
	DefineCustomBoolVariable("htable_fdw.ddl_notices",
							 "Gives advice on the declarations of foreign servers and tables.",
							 NULL, &ddl_notices, true, PGC_USERSET, 0, NULL, NULL, NULL);
}

bool
htable_migrate_notices_enabled(void)
{
	return ddl_notices && !htable_dump_is_being_restored();
}

static void *
read_table_mapping(void *relid)
{
	return htable_mapping_read(*(Oid *) relid);
}

HtableMapping *
htable_mapping_or_null_if_invalid(Oid relid)
{
	return htable_try_evaluate(read_table_mapping, &relid, false, NULL);
}

/* ---- unusable declarations ---- */

/* Reads the declaration as each query does, and so raises the same error. */
static bool
read_declaration(void *arg)
{
	Oid			relid = *(Oid *) arg;

	if (htable_is_file_table(relid))
	{
		Relation	rel = table_open(relid, NoLock);

		htable_file_table_from_relation(rel);
		table_close(rel, NoLock);
	}
	else
		htable_mapping_read(relid);
	return true;
}

/* This is no error, since a later statement may complete the declaration. */
void
htable_migrate_warn_if_unusable(Oid relid)
{
	ErrorData  *error;

	if (!htable_migrate_notices_enabled() || !htable_table_uses_our_wrapper(relid))
		return;
	error = htable_attempt(read_declaration, &relid, true);
	if (error == NULL)
		return;
	if (htable_sqlstate_must_end_query(error->sqlerrcode))
		ReThrowError(error);
	ereport(WARNING,
			(errcode(error->sqlerrcode),
			 errmsg("foreign table \"%s\" cannot be queried yet: %s", get_rel_name(relid), error->message),
			 error->detail != NULL ? errdetail_internal("%s", error->detail) : 0,
			 error->hint != NULL ? errhint("%s", error->hint) :
			 errhint("Correct the declaration with ALTER FOREIGN TABLE.")));
}

/* ---- row keys ---- */

/* Returns the codec that the column would have with format 'canonical', or raises an error. */
static void *
make_canonical_codec(void *arg)
{
	const HtableColumn *column = arg;
	HtableColumnOptions options = {.encoding = column->codec->encoding,.format = "canonical"};

	return htable_codec_make(&options, column->typid, column->typmod, column->name);
}

static void
notice_unsearchable_key(const HtableMapping *mapping, HtableColumn *column)
{
	const HtableCodec *canonical = htable_try_evaluate(make_canonical_codec, column, false, NULL);
	const char *hint = "Declare existing keys as text or bytea. In a new table, use encoding 'postgres'.";

	if (canonical != NULL && htable_codec_gives_key_ranges(canonical))
		hint = "Give the column the option format 'canonical', or the format of the existing keys, such "
			"as '00000' or 'YYYYMMDD'. Keys made by Bytes.toBytes() of a number need encoding 'binary'.";
	ereport(NOTICE,
			(errmsg("key column \"%s\" of foreign table \"%s\" cannot be looked up", column->name, mapping->relname),
			 errdetail("A value of type %s has several spellings in encoding \"%s\", "
					   "so predicates on the column do not narrow a scan.",
					   format_type_be(column->typid), htable_encoding_name(column->codec->encoding)),
			 errhint("%s", hint)));
}

/* Would ranges and ORDER BY use the row key if only the column's collation were bytewise? */
static bool
only_collation_prevents_key_order(const HtableColumn *column)
{
	if (!OidIsValid(column->collation) || column->generated || column->codec->equality_only)
		return false;
	return GetDatabaseEncoding() == PG_UTF8 && !htable_collation_is_bytewise(column->collation);
}

static void
notice_key_column_pitfalls(const HtableMapping *mapping, HtableColumn *column)
{
	bool		is_deterministic = !OidIsValid(column->collation) || get_collation_isdeterministic(column->collation);

	if (column->codec->may_lack_characters && !column->codec->canonical)
		ereport(NOTICE,
				(errmsg("key column \"%s\" of foreign table \"%s\" cannot be looked up",
						column->name, mapping->relname),
				 errdetail("In a database of encoding \"%s\", predicates on text do not narrow a scan.",
						   GetDatabaseEncodingName()),
				 errhint("Use a UTF8 database, or declare the column as bytea.")));
	else if (!htable_codec_gives_key_ranges(column->codec))
		notice_unsearchable_key(mapping, column);
	else if (!is_deterministic || only_collation_prevents_key_order(column))
		ereport(NOTICE,
				(errmsg("HBase does not sort key column \"%s\" of foreign table \"%s\" as its collation does",
						column->name, mapping->relname),
				 is_deterministic ?
				 errdetail("Ranges, ORDER BY and pagination on this column cannot use the row key.") :
				 errdetail("With a nondeterministic collation, not even equality can use the row key."),
				 get_rel_relispartition(mapping->relid) ?
				 errhint("If byte order is acceptable, declare the column COLLATE \"C\" in the partitioned table.") :
				 errhint("If byte order is acceptable, run: ALTER FOREIGN TABLE %s ALTER %s TYPE %s COLLATE \"C\";",
						 DatumGetCString(DirectFunctionCall1(regclassout, ObjectIdGetDatum(mapping->relid))),
						 quote_identifier(column->name), format_type_with_typemod(column->typid, column->typmod))));
}

/* A dump sets the options column by column, so an option that cannot apply does not make the declaration invalid. */
static void
warn_of_ignored_derivation(const HtableMapping *mapping, const HtableColumn *column)
{
	const char *obstacle = htable_derivation_obstacle(mapping, column);

	if (obstacle != NULL)
		ereport(WARNING,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("option \"derived\" cannot apply to column \"%s\" of foreign table \"%s\"",
						column->name, mapping->relname),
				 errdetail_internal("%s", obstacle),
				 errhint("Generate the key column from cells of type bytea, uuid, boolean, an integer, a date, a time, "
						 "or in a UTF8 database text. Otherwise drop the option, and search by the key column.")));
}

/* ---- the notation of hbase.columns.mapping ---- */

static void
notice_hive_notation(Oid relid, AttrNumber attnum)
{
	const char *name = get_attname(relid, attnum, false);
	const char *option = htable_migrate_get_option(relid, attnum, "column");
	const char *notation = option != NULL ? option : name;
	const char *declaration = htable_option_from_hive(notation);

	if (declaration != NULL)
		ereport(NOTICE,
				(errmsg("column \"%s\" of foreign table \"%s\" seems to use Hive's notation \"%s\"",
						name, get_rel_name(relid), notation),
				 errdetail("Here \"#\" and \".\" are characters of the qualifier, "
						   "so the column does not show Hive's cells."),
				 errhint("Declare the column %s.", declaration)));
}

/* ---- statements ---- */

/* Gives the notices for these columns, and with `whole_key` for all parts of the row key. */
static void
give_notices_for_columns(Oid relid, const Bitmapset *attnos, bool whole_key)
{
	const HtableMapping *mapping = htable_mapping_or_null_if_invalid(relid);

	for (int attnum = bms_next_member(attnos, 0); attnum > 0; attnum = bms_next_member(attnos, attnum))
		notice_hive_notation(relid, attnum);
	if (mapping == NULL)
		return;
	for (int i = 0; i < mapping->natts; i++)
	{
		if (!bms_is_member(i + 1, attnos) || mapping->columns[i] == NULL)
			continue;
		if (mapping->columns[i]->codec != NULL)
			htable_codec_notice_unions(mapping->columns[i]->codec);
		if (mapping->columns[i]->derived)
			warn_of_ignored_derivation(mapping, mapping->columns[i]);
	}
	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (whole_key || bms_is_member(mapping->keys[i].column->attnum, attnos))
			notice_key_column_pitfalls(mapping, mapping->keys[i].column);
	}
	if (whole_key && mapping->nkeys == 0)
		ereport(NOTICE,
				(errmsg("foreign table \"%s\" has no column for the row key", mapping->relname),
				 errdetail("Its rows can be neither looked up nor written."),
				 errhint("Declare the key column with OPTIONS (column ':key').")));
}

void
htable_migrate_notice_new_table(Oid relid)
{
	Bitmapset  *attnos = NULL;

	for (AttrNumber attnum = 1; get_attname(relid, attnum, true) != NULL; attnum++)
		attnos = bms_add_member(attnos, attnum);
	give_notices_for_columns(relid, attnos, true);
}

void
htable_migrate_notice_altered_table(const HtableMigration *migration, const AlterTableStmt *stmt)
{
	Oid			relid = RelationGetRelid(migration->rel);
	Bitmapset  *attnos = bms_copy(migration->redeclared);
	bool		whole_key = htable_statement_sets_named_option(stmt, "key, encoding");
	bool		sets_schema = htable_statement_sets_named_option(stmt, "schema");

	for (int i = 0; i < RelationGetNumberOfAttributes(migration->rel); i++)
	{
		Form_pg_attribute att = htable_migration_attribute(migration, i + 1);
		bool		is_retyped;

		if (att->attisdropped)
			continue;
		is_retyped = att->atttypid != migration->before[i].typid ||
			att->attcollation != migration->collations[i];
		if (is_retyped || (sets_schema && htable_migrate_get_option(relid, i + 1, "schema") != NULL))
			attnos = bms_add_member(attnos, i + 1);
	}
	if (htable_migrate_notices_enabled() && (whole_key || !bms_is_empty(attnos)))
		give_notices_for_columns(relid, attnos, whole_key);
}

void
htable_migrate_notice_new_server(Oid serverid)
{
	const ForeignServer *server = GetForeignServer(serverid);
	const char *updatable = htable_migrate_option_value(server->options, "updatable");
	bool		names_cluster = htable_option_given(server->options, "quorum") != NULL ||
		htable_option_given(server->options, "bootstrap") != NULL;
	bool		writes = true;

	if (!htable_server_uses_our_wrapper(server) || !names_cluster)
		return;
	if (updatable != NULL && parse_bool(updatable, &writes) && !writes)
		return;
	htable_tell_of_preloading();
}

void
htable_migrate_notice_unverified(Relation rel, const char *unverified_against)
{
	const char *name = quote_qualified_identifier(get_namespace_name(RelationGetNamespace(rel)),
												  RelationGetRelationName(rel));

	if (htable_migrate_notices_enabled())
		ereport(NOTICE,
				(errmsg("the rows of foreign table \"%s\" were not verified against %s",
						RelationGetRelationName(rel), unverified_against),
				 errdetail("Queries can miss rows that contradict the declaration."),
				 errhint("Run SELECT * FROM htable_check_table(%s, NULL).", quote_literal_cstr(name))));
}
