/*
 * move_definition.c
 *		Records the properties that only a local table can have in the option local_definition, and restores them.
 *
 * The option is a JSON object, so it survives pg_dump.  Members that have their default are left out.  Columns are
 * named by their positions in the row key, counted from 1, so that they may be renamed.
 *
 *		options, toast_options	storage parameters, as "name=value"
 *		tablespace
 *		replica_identity		"full", "nothing" or "index"
 *		generated_key			true if the move has added the key column
 *		nullable				the key columns that the move has made NOT NULL
 *		constraint				the constraint that the row key replaces: name, primary, columns, nulls_not_distinct,
 *								options, tablespace, clustered, comment and index_comment.  A unique index without a
 *								constraint has "index", the pg_index.indoption of its columns
 *		locale					the encoding and collation of the database, which a restore compares with its own
 *
 * The owner can change the option, so its values are only ever used as quoted identifiers and literals.  The owner
 * may lack CREATE on the schema and on tablespaces, so the statements that need it run as the caller, and no others.
 */
#include "table_move.h"

#include "access/table.h"
#include "commands/defrem.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define TABLESPACE_OF(class)	"(SELECT spcname FROM pg_tablespace s WHERE s.oid = " class ".reltablespace)"

/* SQL expression that turns a JSON array of storage parameters into the list for SET or WITH; NULL if empty. */
#define SQL_STORAGE_PARAMETERS(prefix, array) \
	"(SELECT string_agg(format('" prefix "%I = %L', split_part(o, '=', 1), substr(o, strpos(o, '=') + 1)), ', ' " \
	"ORDER BY n) FROM jsonb_array_elements_text(" array ") WITH ORDINALITY AS p (o, n))"

/* SQL FROM item that joins a JSON array of positions in the row key k to pg_attribute; n is the array's order. */
#define SQL_KEY_COLUMNS(array) \
	"jsonb_array_elements_text(" array ") WITH ORDINALITY AS p (place, n) " \
	"JOIN pg_attribute ON attrelid = $1 AND attnum = k[place::int]"

char *
htable_move_key_as_sql_array(List *key)
{
	StringInfoData array;

	initStringInfo(&array);
	foreach_int(attnum, key)
		appendStringInfo(&array, "%s%d", array.len > 0 ? "," : "", attnum);
	return psprintf("'{%s}'::int2[]", array.data);
}

char *
htable_move_table_settings_as_json(const HtableTableMove *move)
{
	return linitial(htable_move_run_sql(move,
										"SELECT jsonb_strip_nulls(jsonb_build_object("
										"'options', t.reloptions, "
										"'toast_options', (SELECT reloptions FROM pg_class "
										"WHERE oid = t.reltoastrelid), 'tablespace', " TABLESPACE_OF("t") ", "
										"'replica_identity', "
										"CASE t.relreplident WHEN 'f' THEN 'full' WHEN 'n' THEN 'nothing' "
										"  WHEN 'i' THEN "
										"(SELECT 'index' FROM pg_index WHERE indexrelid = %u AND indisreplident) END, "
										"'locale', " HTABLE_DATABASE_LOCALE_SUBQUERY ", "
										"'generated_key', nullif(cardinality(k) = 0, false), "
										"'nullable', "
										"(SELECT array_agg(array_position(k, attnum) ORDER BY attnum) "
										"FROM pg_attribute "
										"  WHERE attrelid = $1 AND attnum = ANY (k) AND NOT attnotnull), "
										"'constraint', (SELECT jsonb_build_object("
										"  'name', i.relname, 'primary', nullif(indisprimary, false), "
										"'index', CASE WHEN c.oid IS NULL THEN indoption::int2[] END, "
										"  'columns', ARRAY(SELECT array_position(k, a) FROM unnest(indkey) AS a), "
										"  'nulls_not_distinct', nullif(indnullsnotdistinct, false), "
										"'options', i.reloptions, "
										"  'tablespace', " TABLESPACE_OF("i") ", "
										"'clustered', nullif(indisclustered, false), "
										"  'comment', obj_description(c.oid, 'pg_constraint'), "
										"'index_comment', obj_description(i.oid, 'pg_class')) "
										"  FROM pg_index JOIN pg_class i ON i.oid = indexrelid "
										"  LEFT JOIN pg_constraint c ON conindid = i.oid AND contype IN ('p', 'u') "
										"WHERE i.oid = %u))) "
										"FROM pg_class t, (SELECT %s) AS key (k) WHERE t.oid = $1",
										move->key_index, move->key_index, htable_move_key_as_sql_array(move->key)));
}

/* Removes the tablespace at the JSON `path` (an array literal) if it is gone or the caller may not use it. */
static const char *
omit_unusable_tablespace(const HtableTableMove *move, const char *definition, const char *path)
{
	const char *literal = quote_literal_cstr(definition);
	List	   *name = htable_move_run_sql(move, "SELECT %s::jsonb #>> '%s'", literal, path);

	if (name == NIL || htable_move_may_use_tablespace(move, linitial(name)))
		return definition;
	return linitial(htable_move_run_sql(move, "SELECT %s::jsonb #- '%s'", literal, path));
}

char *
htable_move_omit_unusable_settings(const HtableTableMove *move, const char *definition)
{
	const char *literal;
	List	   *taken;
	char	   *name;
	bool		is_primary;

	definition = omit_unusable_tablespace(move, definition, "{tablespace}");
	definition = omit_unusable_tablespace(move, definition, "{constraint,tablespace}");
	literal = quote_literal_cstr(definition);
	taken = htable_move_run_sql(move, "SELECT name FROM (SELECT %s::jsonb #>> '{constraint,name}') AS d (name) WHERE "
								"name IN (SELECT relname FROM pg_class WHERE relnamespace = %u UNION ALL "
								"SELECT conname FROM pg_constraint WHERE conrelid = $1)",
								literal, get_rel_namespace(move->relid));
	if (taken == NIL)
		return pstrdup(definition);
	is_primary = htable_move_run_sql(move, "SELECT %s::jsonb #> '{constraint,primary}'", literal) != NIL;
	name = ChooseRelationName(move->relname, NULL, is_primary ? "pkey" : "key", get_rel_namespace(move->relid), true);
	ereport(NOTICE, (errmsg("the name \"%s\" is taken, so the constraint of table \"%s\" is named \"%s\"",
							(char *) linitial(taken), move->relname, name)));
	return linitial(htable_move_run_sql(move, "SELECT jsonb_set(%s::jsonb, '{constraint,name}', to_jsonb(%s::text))",
										literal, quote_literal_cstr(name)));
}

/*
 * Evaluates a comma-separated list of SQL expressions, and runs the non-null results as statements.  The expressions
 * can use d (the definition), c (its constraint) and k (the row key's column numbers).
 */
static void
generate_and_run_statements(const HtableTableMove *move, const char *definition, List *key, bool as_caller,
							const char *expressions)
{
	List	   *statements =
		htable_move_run_sql(move,
							"SELECT unnest(ARRAY[%s]) FROM pg_class, (SELECT %s::jsonb, %s) AS definition (d, k), "
							"LATERAL (SELECT d->'constraint', quote_ident(d->'constraint'->>'name'), "
							"  'ALTER TABLE ONLY ' || $1::regclass || ' ') AS parts (c, name, alter_table) "
							"WHERE oid = $1",
							expressions, quote_literal_cstr(definition), htable_move_key_as_sql_array(key));

	htable_move_act_as_caller(move, as_caller);
	htable_move_run_sql_list(move, statements);
	htable_move_act_as_caller(move, false);
}

void
htable_move_restore_storage(const HtableTableMove *move, const char *definition)
{
	generate_and_run_statements(move, definition, NIL, true,
								"alter_table || 'SET TABLESPACE ' || quote_ident(d->>'tablespace')");
	generate_and_run_statements(move, definition, NIL, false,
								"alter_table || 'SET (' || " SQL_STORAGE_PARAMETERS("", "d->'options'") " || ')', "
								"alter_table || 'SET (' || "
								SQL_STORAGE_PARAMETERS("toast.", "d->'toast_options'") " || ')'");
}

/*
 * Makes the key columns NOT NULL as the owner.  ADD PRIMARY KEY would do it as the caller, and would simplify the
 * owner's CHECK constraints under that role to avoid a scan.
 */
void
htable_move_set_not_null(const HtableTableMove *move, List *key)
{
	foreach_int(attnum, key)
	{
		Relation	rel = table_open(move->relid, NoLock);
		bool		not_null = compat_attribute_not_null(RelationGetDescr(rel), attnum - 1);

		table_close(rel, NoLock);
		if (!not_null)
			htable_move_run_sql(move, "ALTER TABLE ONLY %s ALTER %s SET NOT NULL",
								move->qualified, quote_identifier(get_attname(move->relid, attnum, false)));
	}
}

void
htable_move_add_key_constraint(const HtableTableMove *move, List *key, bool is_primary)
{
	if (is_primary)
		htable_move_set_not_null(move, key);
	htable_move_act_as_caller(move, true);
	htable_move_run_sql(move, "ALTER TABLE ONLY %s ADD %s (%s)", move->qualified,
						is_primary ? "PRIMARY KEY" : "UNIQUE NULLS NOT DISTINCT",
						htable_move_column_names(move->relid, key));
	htable_move_act_as_caller(move, false);
}

char *
htable_move_unused_column_name(const HtableTableMove *move, char *name)
{
	while (get_attnum(move->relid, name) != InvalidAttrNumber)
		name = psprintf("%s_", name);
	return name;
}

/*
 * A unique index on NOT NULL columns gives the key.  Otherwise the hint adds a column, whose valid CHECK spares ADD
 * PRIMARY KEY its scan.  A partition cannot get one.
 */
char *
htable_move_hint_for_missing_key(const HtableTableMove *move)
{
	const char *table = move->qualified;
	const char *index = quote_identifier(ChooseRelationName(move->relname, NULL, "pkey", get_rel_namespace(move->relid),
															true));
	List	   *unique = htable_move_run_sql(move, "SELECT string_agg(quote_ident(attname), ', ' ORDER BY n) "
											 "FROM pg_index, unnest(indkey[0 : indnkeyatts - 1]) "
											 "WITH ORDINALITY AS k (number, n) LEFT JOIN pg_attribute "
											 "ON attrelid = $1 AND attnum = number WHERE indrelid = $1 AND indisunique "
											 "AND indisvalid AND indpred IS NULL GROUP BY indexrelid "
											 "HAVING every(attnotnull IS TRUE) ORDER BY count(*), indexrelid");
	const char *column = "<columns that are unique and NOT NULL>";
	const char *fill = "";
	const char *advice = "";

	if (unique != NIL)
		column = linitial(unique);
	else if (!get_rel_relispartition(move->relid))
	{
		column = htable_move_unused_column_name(move, HTABLE_GENERATED_KEY);
		fill = psprintf("ALTER TABLE %1$s ADD %2$s uuid, ALTER %2$s SET DEFAULT gen_random_uuid();\n"
						"UPDATE %1$s SET %2$s = DEFAULT WHERE %2$s IS NULL;\n"
						"ALTER TABLE %1$s ADD CONSTRAINT has_%2$s CHECK (%2$s IS NOT NULL) NOT VALID;\n"
						"ALTER TABLE %1$s VALIDATE CONSTRAINT has_%2$s;\n", table, column);
		advice = ", and run the UPDATE in batches";
	}
	return psprintf("Use htable_move(), if necessary with \"key\". Or add one without a long lock%s:\n%s"
					"CREATE UNIQUE INDEX CONCURRENTLY %s ON %s (%s);\nALTER TABLE %s ADD PRIMARY KEY USING INDEX %s;",
					advice, fill, index, table, column, table, index);
}

/* Is the key column that htable_move has added still unchanged, and does no other object depend on it? */
static bool
may_drop_generated_key_column(const HtableTableMove *move, List *key)
{
	if (key == NIL)
		return false;
	foreach_ptr(const HtableIndexDefinition, index, move->indexes)
	{
		if (htable_index_uses_column(index, get_attname(move->relid, linitial_int(key), false)))
			return false;
	}
	return list_length(key) == 1 && !htable_move_has_whole_row_refs(move) &&
		htable_move_run_sql(move,
							"SELECT 1 FROM pg_attribute a WHERE attrelid = $1 AND attnum = %d "
							"AND attinhcount = 0 AND attacl IS NULL AND EXISTS (SELECT FROM pg_attrdef "
							"WHERE adrelid = $1 AND adnum = attnum AND pg_get_expr(adbin, $1) = 'gen_random_uuid()') "
							"AND col_description($1, attnum) IS NULL AND NOT EXISTS "
							"(SELECT FROM pg_inherits WHERE inhparent = $1) AND NOT EXISTS (SELECT FROM pg_depend "
							"WHERE refclassid = 'pg_class'::regclass AND refobjid = $1 AND refobjsubid = attnum "
							"  AND (classid, objid) NOT IN (SELECT tableoid, oid FROM pg_attrdef "
							"WHERE adrelid = $1 AND adnum = attnum "
							"    UNION ALL SELECT tableoid, oid FROM pg_constraint "
							"WHERE conrelid = $1 AND contype = 'n')) "
							"AND NOT EXISTS (SELECT FROM pg_depend JOIN pg_type t ON refobjid IN (t.oid, typarray) "
							"  WHERE refclassid = 'pg_type'::regclass AND typrelid = $1 AND deptype = 'n')",
							linitial_int(key)) != NIL;
}

static void
remove_generated_key_column(const HtableTableMove *move, List *key)
{
	const char *columns = htable_move_column_names(move->relid, key);

	if (may_drop_generated_key_column(move, key))
	{
		ereport(NOTICE, (errmsg("dropping the generated key column %s of table \"%s\"", columns, move->relname)));
		htable_move_run_sql(move, "ALTER TABLE %s DROP COLUMN %s", move->qualified, columns);
		return;
	}
	ereport(NOTICE,
			(errmsg("table \"%s\" keeps its generated key column %s as the primary key", move->relname, columns),
			 errdetail("The column was changed, or other objects depend on it or on the table's row type.")));
	htable_move_add_key_constraint(move, key, true);
}

void
htable_move_restore_key_constraint(const HtableTableMove *move, const char *definition, List *key)
{
	const char *literal = quote_literal_cstr(definition);

	if (htable_move_run_sql(move, "SELECT 1 WHERE %s::jsonb ? 'generated_key'", literal) != NIL)
		remove_generated_key_column(move, key);
	generate_and_run_statements(move, definition, key, false,
								"alter_table || (SELECT string_agg(format('ALTER %I DROP NOT NULL', attname), ', ') "
								"  FROM " SQL_KEY_COLUMNS("d->'nullable'") " WHERE attidentity = '' AND NOT EXISTS ("
								"    SELECT FROM pg_inherits JOIN pg_attribute up ON up.attrelid = inhparent "
								"    WHERE inhrelid = $1 AND up.attname = pg_attribute.attname AND up.attnotnull))");
	if (htable_move_run_sql(move, "SELECT 1 WHERE %s::jsonb->'constraint' ? 'primary'", literal) != NIL)
		htable_move_set_not_null(move, key);
	generate_and_run_statements(move, definition, key, true,
								"(SELECT CASE WHEN c ? 'index' THEN 'CREATE UNIQUE INDEX ' || name || ' ON ' "
								"|| $1::regclass || columns || nulls "
								"    ELSE alter_table || 'ADD CONSTRAINT ' || name "
								"|| CASE WHEN c ? 'primary' THEN ' PRIMARY KEY' ELSE ' UNIQUE' || nulls END "
								"|| columns END "
								"  FROM (SELECT "
								"CASE WHEN c ? 'nulls_not_distinct' THEN ' NULLS NOT DISTINCT' ELSE '' END, "
								"    ' (' || string_agg(quote_ident(attname) || CASE c->'index'->>(n::int - 1) "
								"WHEN '1' THEN ' DESC NULLS LAST' "
								"      WHEN '2' THEN ' NULLS FIRST' WHEN '3' THEN ' DESC' ELSE '' END, ', ' "
								"ORDER BY n) || ')' "
								"    FROM " SQL_KEY_COLUMNS("c->'columns'") ") AS clauses (nulls, columns)) "
								"|| coalesce(' WITH (' || " SQL_STORAGE_PARAMETERS("", "c->'options'") " || ')', '') "
								"|| coalesce(CASE WHEN c ? 'index' THEN '' ELSE ' USING INDEX' END "
								"|| ' TABLESPACE ' || quote_ident(c->>'tablespace'), '')");
	generate_and_run_statements(move, definition, key, false,
								"CASE WHEN c ? 'clustered' THEN alter_table || 'CLUSTER ON ' || name END, "
								"alter_table || 'REPLICA IDENTITY ' || CASE d->>'replica_identity' "
								"WHEN 'full' THEN 'FULL' "
								"  WHEN 'nothing' THEN 'NOTHING' WHEN 'index' THEN 'USING INDEX ' || name END, "
								"'COMMENT ON CONSTRAINT ' || name || ' ON ' || $1::regclass || ' IS ' "
								"|| quote_literal(c->>'comment'), "
								"'COMMENT ON INDEX ' || relnamespace::regnamespace || '.' || name || ' IS ' "
								"|| quote_literal(c->>'index_comment')");
}
