/*
 * move_out.c
 *		htable_move: turns a local table into a foreign one, with its rows.
 *
 * Every reason for refusal is checked before HBase is changed.  The rows are then inserted through a load table, a
 * short-lived foreign table with the same columns, so that no trigger fires, and no default, generated column or NOT
 * VALID constraint is evaluated.  They are written immediately, not at COMMIT: the HBase table is new, and the rows
 * must be read back before the local ones are given up.
 *
 * A concurrent move takes the same steps in several transactions.
 */
#include "table_move.h"

#include "fdw/write/bulk/bulk.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(htable_move);

/* Blocks from which a concurrent move takes the split keys.  Region sizes then differ by about 5%. */
#define SAMPLED_BLOCKS_PER_REGION	400

/* ---- the row key ---- */

/* Returns the numbers of the columns that the argument "key" names. */
static List *
parse_key_argument(const HtableTableMove *move, ArrayType *names)
{
	List	   *key = NIL;
	Datum	   *values;
	bool	   *nulls;
	int			n;

	deconstruct_array(names, TEXTOID, -1, false, TYPALIGN_INT, &values, &nulls, &n);
	if (n == 0 || array_contains_nulls(names))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("\"%s\" must not be empty or contain NULL", "key")));
	for (int i = 0; i < n; i++)
	{
		char	   *name = TextDatumGetCString(values[i]);
		AttrNumber	attnum = get_attnum(move->relid, name);

		if (attnum <= 0)
			ereport(ERROR, (errcode(ERRCODE_UNDEFINED_COLUMN),
							errmsg("column \"%s\" of relation \"%s\" does not exist", name, move->relname)));
		if (list_member_int(key, attnum))
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_COLUMN), errmsg("column \"%s\" appears twice in \"%s\"", name, "key")));
		key = lappend_int(key, attnum);
	}
	return key;
}

static List *
key_attnums_of_index(const HtableTableMove *move, const char *condition)
{
	List	   *attnums = NIL;
	List	   *result = htable_move_run_sql(move, "SELECT unnest(indkey[:indnkeyatts - 1]) FROM pg_index "
											 "WHERE indrelid = $1 AND %s", condition);

	foreach_ptr(const char, attnum, result)
		attnums = lappend_int(attnums, atoi(attnum));
	return attnums;
}

/*
 * Sets move->key from `names` or the primary key, and finds the unique index that the row key replaces: one with the
 * same columns in any order, and their default operator classes and collations.  Constraints are preferred.
 */
static void
choose_row_key_columns(HtableTableMove *move, ArrayType *names)
{
	List	   *candidates;

	move->key = names != NULL ? parse_key_argument(move, names) : key_attnums_of_index(move, "indisprimary");
	candidates = htable_move_run_sql(move, "SELECT indexrelid FROM pg_index "
									 "LEFT JOIN pg_constraint ON conindid = indexrelid AND contype IN ('p', 'u') "
									 "WHERE indrelid = $1 AND " HTABLE_SQL_INDEX_FITS_ROW_KEY
									 "ORDER BY contype, indexrelid::regclass::text");
	foreach_ptr(char, indexrelid, candidates)
	{
		List	   *columns = key_attnums_of_index(move, psprintf("indexrelid = %s", indexrelid));

		if (list_length(columns) == list_length(move->key) && list_difference_int(move->key, columns) == NIL)
		{
			move->key_index = atooid(indexrelid);
			return;
		}
	}
}

static void
add_generated_key_column(HtableTableMove *move)
{
	char	   *name = htable_move_unused_column_name(move, HTABLE_GENERATED_KEY);

	htable_move_run_sql(move, "ALTER TABLE %s ADD %s uuid NOT NULL DEFAULT gen_random_uuid()",
						move->qualified, quote_identifier(name));
	move->key = list_make1_int(get_attnum(move->relid, name));
	ereport(NOTICE,
			(errmsg("table \"%s\" has no primary key, so it gets the column \"%s\" as its row key",
					move->relname, name),
			 errhint("To use other columns, name them in \"key\".")));
}

/* Raises 23502 or 23505 unless the key identifies each row. */
static void
check_key_unique_and_not_null(const HtableTableMove *move)
{
	const char *columns = htable_move_column_names(move->relid, move->key);
	List	   *duplicate;

	htable_move_set_not_null(move, move->key);
	if (OidIsValid(move->key_index))
		return;
	duplicate = htable_move_run_sql(move, "SELECT ROW(%s) FROM ONLY %s GROUP BY %s HAVING count(*) > 1 LIMIT 1",
									columns, move->qualified, columns);
	if (duplicate != NIL)
		ereport(ERROR,
				(errcode(ERRCODE_UNIQUE_VIOLATION),
				 errmsg("the row key of table \"%s\" is not unique", move->relname),
				 errdetail("Key (%s)=%s is duplicated.", columns, (char *) linitial(duplicate))));
}

/* ---- the declaration ---- */

/*
 * Returns the options that store a column losslessly.  Records a reason to refuse the move if no encoding can store its
 * type.
 */
static List *
lossless_column_options(HtableTableMove *move, Form_pg_attribute att, bool not_null, int part)
{
	MemoryContext context = CurrentMemoryContext;
	List	   *volatile options = NIL;

	PG_TRY();
	{
		options = htable_lossless_column_options(att->atttypid, att->atttypmod, att->attcollation, not_null,
												 part, list_length(move->key));
	}
	PG_CATCH();
	{
		ErrorData  *error;
		char	   *reason;

		MemoryContextSwitchTo(context);
		if (geterrcode() != ERRCODE_FEATURE_NOT_SUPPORTED)
			PG_RE_THROW();
		error = CopyErrorData();
		FlushErrorState();
		reason = psprintf("Column %s: %s.", quote_identifier(NameStr(att->attname)), error->message);
		if (error->detail != NULL)
			reason = psprintf("%s %s", reason, error->detail);
		htable_move_add_column_obstacle(move, att->attnum, reason);
	}
	PG_END_TRY();
	return options;
}

static int
position_in_row_key(const HtableTableMove *move, AttrNumber attnum)
{
	for (int i = 0; i < list_length(move->key); i++)
	{
		if (list_nth_int(move->key, i) == attnum)
			return i;
	}
	return -1;
}

static void
set_foreign_column_options(HtableTableMove *move, HtableMoveDeclaration *declaration)
{
	Relation	rel = table_open(move->relid, NoLock);
	TupleDesc	desc = RelationGetDescr(rel);

	declaration->natts = desc->natts;
	declaration->column_options = palloc0(sizeof(List *) * Max(desc->natts, 1));
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		int			part = position_in_row_key(move, att->attnum);

		if (part >= 0 && compat_attribute_is_virtual(att))
			move->obstacles = lappend(move->obstacles, psprintf("Key column %s is a virtual generated column.",
																quote_identifier(NameStr(att->attname))));
		else if (!att->attisdropped && !compat_attribute_is_virtual(att))
			declaration->column_options[i] = lossless_column_options(move, att,
																	 part >= 0 || compat_attribute_not_null(desc, i),
																	 part);
	}
	table_close(rel, NoLock);
}

static char *
row_marker(const HtableTableMove *move)
{
	return psprintf("%s:%s", HTABLE_MOVE_FAMILY, htable_move_unused_column_name(move, "_"));
}

List *
htable_move_table_options(const HtableTableMove *move, const char *table_name, const char *definition)
{
	List	   *options = NIL;

	options = htable_move_append_option(options, "table_name", table_name);
	options = htable_move_append_option(options, "family", HTABLE_MOVE_FAMILY);
	options = htable_move_append_option(options, "encoding", htable_encoding_name(HTABLE_ENCODING_POSTGRES));
	options = htable_move_append_option(options, "key", htable_move_column_names(move->relid, move->key));
	options = htable_move_append_option(options, "row_marker", row_marker(move));
	options = htable_move_append_option(options, "write_mode", "transaction");
	return htable_move_append_option(options, "local_definition", definition);
}

HtableMoveDeclaration
htable_move_declare(HtableTableMove *move, HtableConnection *connection, const char *table_name, const char *definition)
{
	HtableMoveDeclaration declaration = {pstrdup(htable_session_server_name(connection))};

	move->packs = htable_session_options(connection)->move_layout == HTABLE_LAYOUT_PACKED;
	set_foreign_column_options(move, &declaration);
	declaration.options = htable_move_table_options(move, table_name, definition);
	if (move->packs)
		htable_move_pack_columns(move, &declaration, row_marker(move));
	return declaration;
}

/* ---- the rows ---- */

int64
htable_move_local_bytes(const HtableTableMove *move, bool with_indexes)
{
	return strtoi64(linitial(htable_move_run_sql(move, "SELECT %s($1)",
												 with_indexes ? "pg_total_relation_size" : "pg_table_size")), NULL, 10);
}

ArrayType *
htable_move_choose_split_keys(const HtableTableMove *move, Oid load_table)
{
	int			regions = htable_regions_for_new_table(htable_move_local_bytes(move, false));
	const char *sample = move->is_concurrent ? htable_move_sample_sql(move, regions * SAMPLED_BLOCKS_PER_REGION) : "";
	char	   *query = psprintf("SELECT %s FROM ONLY %s %s", htable_move_column_names(move->relid, move->key),
								 move->qualified, sample);
	Datum		keys;

	/*
	 * Run the query for split keys even for a single region: it encodes the keys, so a key that is too long fails
	 * before HBase is changed.
	 */
	PushActiveSnapshot(GetLatestSnapshot());
	keys = DirectFunctionCall3(htable_split_keys, Int32GetDatum(regions), CStringGetTextDatum(query),
							   ObjectIdGetDatum(load_table));
	PopActiveSnapshot();
	return DatumGetArrayTypeP(keys);
}

void
htable_move_copy_rows(const HtableTableMove *move, HtableConnection *connection, Oid load_table, const char *condition)
{
	const char *columns = htable_move_column_names(move->relid, htable_move_stored_columns(move->relid));
	const HtableMapping *mapping = htable_mapping_make(load_table);
	bool		in_bulk = htable_session_options(connection)->bulk_storage != NULL;
	bool		left_rows = htable_session_has_left_rows();

	htable_migrate_set_option(load_table, 0, "write_mode", in_bulk ? "bulk" : "through");
	htable_migrate_set_option(load_table, 0, "insert_mode", "upsert");
	htable_move_run_sql(move, "INSERT INTO %s (%s) SELECT %s FROM ONLY %s WHERE %s", htable_fkey_table_sql(load_table),
						columns, columns, move->qualified, condition);
	if (in_bulk)
		htable_bulk_load_now(mapping->serverid, mapping->table_name);
	htable_sizes_forget(connection, mapping->table_name);
	/* A ROLLBACK need not warn that the copied rows stay in HBase, since it restores the local table. */
	if (!left_rows)
		htable_session_forget_left_rows();
}

char *
htable_move_checksum(const HtableTableMove *move, Oid relid, Snapshot snapshot)
{
	const char *columns = htable_move_column_names(relid, htable_move_stored_columns(move->relid));

	htable_move_run_in_snapshot(move, snapshot,
								psprintf("SELECT pg_catalog.format('%%s rows with the checksum %%s', "
										 "pg_catalog.count(*), coalesce(pg_catalog.sum(pg_catalog.hashtextextended("
										 "ROW(%s)::pg_catalog.text COLLATE \"C\", 0)), 0)) FROM ONLY %s",
										 columns, htable_fkey_table_sql(relid)));
	return SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
}

void
htable_move_verify_rows(const HtableTableMove *move, Oid foreign_table, const char *expected)
{
	const char *found = htable_move_checksum(move, foreign_table, NULL);

	if (strcmp(found, expected) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("HBase does not return the rows of table \"%s\"", move->relname),
				 errdetail("The local table has %s, but HBase has %s.", expected, found),
				 move->is_concurrent ? errhint("A failover may have lost transactions, or another client may have "
											   "written the HBase table. Abandon the move, and begin again.") :
				 errhint("Disable event triggers that write the table, and stop other clients of the HBase table.")));
}

/* ---- indexes ---- */

void
htable_move_drop_local_indexes(const HtableTableMove *move)
{
	List	   *indexes = htable_move_run_sql(move, "SELECT indexrelid FROM pg_index WHERE indrelid = $1 ORDER BY 1");

	foreach_ptr(const char, indexrelid, indexes)
	{
		Oid			indexid = atooid(indexrelid);
		Relation	index = index_open(indexid, AccessExclusiveLock);

		if (move->drops_indexes && indexid != move->key_index)
			ereport(NOTICE,
					(errmsg("dropping index \"%s\"", RelationGetRelationName(index)),
					 errdetail_internal("%s", (char *) linitial(htable_move_run_sql(move, "SELECT pg_get_indexdef(%u)",
																					indexid)))));
		index_close(index, NoLock);
		if (get_rel_relispartition(indexid))
			htable_move_set_parent_index(indexid, InvalidOid);
		if (OidIsValid(get_index_constraint(indexid)))
			htable_move_run_sql(move, "ALTER TABLE ONLY %s DROP CONSTRAINT %s", move->qualified,
								quote_identifier(get_rel_name(indexid)));
		else
			htable_move_run_sql_list(move, htable_move_run_sql(move, "SELECT 'DROP INDEX ' || %u::regclass", indexid));
	}
}

/* ---- the function ---- */

/* A filled range hardly grows, and statements that prune it only at run time must not wait for HBase. */
void
htable_move_trust_statistics_of_range(const HtableTableMove *move)
{
	if (htable_move_run_sql(move, "SELECT 1 FROM pg_class WHERE oid = $1 AND reltuples > 0 "
							"AND pg_get_expr(relpartbound, oid) ~ '^FOR VALUES FROM (?!.*MAXVALUE)'") != NIL)
		htable_migrate_set_option(move->relid, 0, "use_remote_estimate", "false");
}

static void
move_table_to_hbase(HtableTableMove *move, HtableConnection *connection, const char *hbase_table_name)
{
	const char *table_name = htable_mapping_table_name(hbase_table_name);
	ObjectAddress load_table = {RelationRelationId};
	const char *definition = htable_move_table_settings_as_json(move);
	int64		local_bytes = htable_move_local_bytes(move, true);
	bool		replaces = htable_move_claim_table_name(connection, table_name);
	HtableMoveDeclaration declaration;
	const char *expected;

	if (move->key == NIL)
		add_generated_key_column(move);
	else
		check_key_unique_and_not_null(move);
	declaration = htable_move_declare(move, connection, hbase_table_name, definition);

	load_table.objectId = htable_move_create_staging_table(move->relid, &declaration, get_rel_namespace(move->relid));
	htable_move_create_hbase_table(connection, move, table_name, replaces,
								   htable_move_choose_split_keys(move, load_table.objectId));
	htable_progress_begin("writing to HBase");
	/* Nobody else reads or writes the new HBase table, so the load is right in any isolation level. */
	htable_migrate_set_option(load_table.objectId, 0, "mvcc", "off");
	htable_move_copy_rows(move, connection, load_table.objectId, "true");
	performDeletion(&load_table, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);

	htable_progress_begin("verifying");
	/* This fires event triggers, whose changes of the table must not pass the verification. */
	htable_move_drop_local_indexes(move);
	expected = htable_move_checksum(move, move->relid, NULL);
	htable_move_make_foreign(move->relid, &declaration, -1, 0);
	htable_move_set_full_scan_options(move->relid, true);
	htable_move_verify_rows(move, move->relid, expected);
	htable_move_set_full_scan_options(move->relid, false);
	htable_progress_begin("building indexes and statistics");
	htable_move_build_indexes(move);
	htable_move_run_sql(move, "ANALYZE %s", move->qualified);
	htable_move_trust_statistics_of_range(move);
	htable_move_report_size(move, connection, local_bytes,
							htable_move_megabytes_in_hbase(move->relid, connection, local_bytes));
}

static void
check_relkind_is_movable(const HtableTableMove *move)
{
	char		kind = get_rel_relkind(move->relid);

	if (kind != RELKIND_RELATION)
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("\"%s\" is not an ordinary table", move->relname),
				 kind == RELKIND_PARTITIONED_TABLE ? errhint("Move each of its partitions.") : 0));
}

/* Raises an error unless both the caller and the table's owner have USAGE on the foreign server. */
static void
check_server_usage_privilege(const HtableTableMove *move, const char *server_name)
{
	ForeignServer *server = GetForeignServerByName(server_name, false);
	Oid			roles[] = {move->caller, move->owner};

	if (!htable_server_uses_our_wrapper(server))
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a foreign server of htable_fdw", server_name)));
	for (int i = 0; i < lengthof(roles); i++)
	{
		const char *role = GetUserNameFromId(roles[i], false);
		const char *create_mapping = "";

		if (compat_foreign_server_aclcheck(server->serverid, roles[i], ACL_USAGE) == ACLCHECK_OK)
			continue;
		if (!htable_has_user_mapping(server->serverid, move->owner))
			create_mapping = psprintf(" CREATE USER MAPPING FOR %s SERVER %s;",
									  quote_identifier(GetUserNameFromId(move->owner, false)),
									  quote_identifier(server_name));
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for foreign server %s", server_name),
				 roles[i] == move->caller ? 0 :
				 errdetail("The table is moved with the privileges of its owner \"%s\".", role),
				 errhint("The server's owner can run: GRANT USAGE ON FOREIGN SERVER %s TO %s;%s",
						 quote_identifier(server_name), quote_identifier(role), create_mapping)));
	}
}

void
htable_move_prepare(HtableTableMove *move, const char *server_name, ArrayType *key)
{
	check_relkind_is_movable(move);
	htable_require_preloading("a move to HBase");
	check_server_usage_privilege(move, server_name);
	move->serverid = get_foreign_server_oid(server_name, false);
	htable_migrate_lock_column_types(move->relid);
	choose_row_key_columns(move, key);
	/* The move reads only the rows that it has written, and would fail only after it had written them all. */
	htable_waive_budget();
}

void
htable_move_check_table(HtableTableMove *move)
{
	HtableMoveDeclaration trial;

	htable_move_lift_foreign_keys(move, true);
	htable_move_find_obstacles(move);
	set_foreign_column_options(move, &trial);
	htable_move_raise_if_obstacles(move, psprintf("cannot move table \"%s\" to HBase", move->relname));
	htable_move_check_setup(move);
}

/*
 * SQL function htable_move(local_table, server, table_name, key, drop_indexes): turns a local table into a
 * foreign table, and moves its rows to HBase.
 */
Datum
htable_move(PG_FUNCTION_ARGS)
{
	HtableConnection *connection;
	HtableTableMove *move;
	const char *server_name;
	char	   *table_name;

	htable_require_argument(fcinfo, 0, "local_table");
	htable_require_argument(fcinfo, 1, "server");
	htable_require_argument(fcinfo, 4, "drop_indexes");
	server_name = text_to_cstring(PG_GETARG_TEXT_PP(1));
	move = htable_move_lock_and_begin(PG_GETARG_OID(0), "htable_move()", AccessExclusiveLock);
	move->drops_indexes = PG_GETARG_BOOL(4);
	htable_move_prepare(move, server_name, PG_ARGISNULL(3) ? NULL : PG_GETARG_ARRAYTYPE_P(3));
	htable_move_check_table(move);

	connection = htable_ddl_acquire(server_name);
	if (PG_ARGISNULL(2))
		table_name = htable_move_default_table_name(move->relid, server_name);
	else
		table_name = text_to_cstring(PG_GETARG_TEXT_PP(2));
	move_table_to_hbase(move, connection, table_name);
	htable_session_release_owned(connection);
	htable_move_restore_foreign_keys(move, move->relid);
	htable_backup_add_moved_table(move->relid);
	htable_move_report_behavior_changes(move);
	htable_move_end_call(move);
	PG_RETURN_VOID();
}
