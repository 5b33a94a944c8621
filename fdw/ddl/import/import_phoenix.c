/*
 * import_phoenix.c
 *		Tables and views of Apache Phoenix's as foreign tables.
 *
 * What is declared shows just what Phoenix shows; a column, or a table, of which
 * that cannot be said is left out with a notice that says why.
 */
#include "import.h"
#include "sample.h"

#include "access/htup_details.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/numeric.h"

/* BINARY(n) and VARCHAR(n): as the option `length`. */
#define MAX_LENGTH		32767

/* The option `missing` takes up to four characters for a byte, and must fit into a row of pg_attribute. */
#define MAX_DEFAULT		1500

/* Name of the column that shows the bytes which views add to a row key. */
#define KEY_SUFFIX_COLUMN	"key_suffix"

/* End of the name of the foreign table that a notice suggests for a view with a condition. */
#define ROWS_TABLE_SUFFIX	"_rows"

/* A table on its way to a declaration. */
typedef struct Declarer
{
	HtableImport *import;
	HtableCatalogue *catalogue;
	const HtablePhoenixTable *table;
	const char *what;			/* as messages name it */
	List	   *names;			/* of its columns so far */
	StringInfoData sql;			/* the columns */
	bool		has_cells;
	bool		has_key_suffix; /* Whether a last column shows what views add to the row key. */
	int			nleft_out;
	StringInfoData left_out;	/* columns, with the reasons */
} Declarer;

/* ---- types ---- */

/* The SQL type for each of Phoenix's, and whether encoding "phoenix" takes it for just that. */
static const struct
{
	rc_phoenix_type type;
	const char *sql;
	bool		is_default;
}			sql_types[] = {
	{RC_PHOENIX_TINYINT, "smallint", false},
	{RC_PHOENIX_SMALLINT, "smallint", true},
	{RC_PHOENIX_INTEGER, "integer", true},
	{RC_PHOENIX_BIGINT, "bigint", true},
	{RC_PHOENIX_UNSIGNED_TINYINT, "smallint", false},
	{RC_PHOENIX_UNSIGNED_SMALLINT, "smallint", false},
	{RC_PHOENIX_UNSIGNED_INT, "integer", false},
	{RC_PHOENIX_UNSIGNED_LONG, "bigint", false},
	{RC_PHOENIX_FLOAT, "real", true},
	{RC_PHOENIX_DOUBLE, "double precision", true},
	{RC_PHOENIX_UNSIGNED_FLOAT, "real", false},
	{RC_PHOENIX_UNSIGNED_DOUBLE, "double precision", false},
	{RC_PHOENIX_DECIMAL, "numeric", true},
	{RC_PHOENIX_BOOLEAN, "boolean", true},
	/* a DATE has a time of day, and a TIME a date */
	{RC_PHOENIX_DATE, "timestamp with time zone", false},
	{RC_PHOENIX_TIME, "timestamp with time zone", false},
	{RC_PHOENIX_TIMESTAMP, "timestamp with time zone", true},
	{RC_PHOENIX_UNSIGNED_DATE, "timestamp with time zone", false},
	{RC_PHOENIX_UNSIGNED_TIME, "timestamp with time zone", false},
	{RC_PHOENIX_UNSIGNED_TIMESTAMP, "timestamp with time zone", false},
	{RC_PHOENIX_VARCHAR, "text", true},
	{RC_PHOENIX_CHAR, "character", true},
	{RC_PHOENIX_BINARY, "bytea", false},
	{RC_PHOENIX_VARBINARY, "bytea", true},
};

/* Types of Phoenix 5.3 that have no place here yet. */
static const char *
name_of_type(int32 id)
{
	switch (id)
	{
		case 5000:
			return "JSON";
		case 7000:
			return "BSON";
		case HTABLE_PHOENIX_VARBINARY_ENCODED:
			return "VARBINARY_ENCODED";
		default:
			return psprintf("number %d", id);
	}
}

/* The type in SQL. */
static char *
sql_type(const HtablePhoenixColumn *column, const rc_phoenix_info *info)
{
	int			n = column->size;

	switch (info->type)
	{
		case RC_PHOENIX_VARCHAR:
			return n > 0 && n <= MaxAttrSize ? psprintf("character varying(%d)", n) : pstrdup("text");
		case RC_PHOENIX_CHAR:
			return psprintf("character(%d)", n > 0 && n <= MaxAttrSize ? n : 1);
		case RC_PHOENIX_DECIMAL:
			if (n > 0 && n <= NUMERIC_MAX_PRECISION && column->digits >= 0 && column->digits <= n)
				return psprintf("numeric(%d,%d)", n, column->digits);
			return pstrdup("numeric");
		default:
			return pstrdup(sql_types[info->type].sql);
	}
}

/* Returns the column's default as htable_phoenix_default does, or NULL if it has none. */
static char *
default_of(const HtablePhoenixColumn *column, rc_bytes *bytes)
{
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(column, &is_array);
	Oid			typid;
	int32		typmod;

	if (!htable_phoenix_has_default(column))
		return NULL;
	compat_parse_type(psprintf("%s%s", sql_type(column, info), is_array ? "[]" : ""), &typid, &typmod);
	return htable_phoenix_default(column, info, typid, typmod, bytes);
}

/* ---- names ---- */

/* Do several families have a column of this name? */
static bool
is_ambiguous(const HtablePhoenixTable *table, const HtablePhoenixColumn *column)
{
	ListCell   *lc;

	foreach(lc, table->columns)
	{
		const HtablePhoenixColumn *other = lfirst(lc);

		if (other != column && strcmp(other->name, column->name) == 0)
			return true;
	}
	return false;
}

static char *
choose_name(const Declarer *declarer, const HtablePhoenixColumn *column)
{
	HtableImportCase name_case = declarer->import->options->name_case;
	const char *full = column->name;
	char	   *name;

	if (column->family != NULL && is_ambiguous(declarer->table, column))
		full = psprintf("%s_%s", column->family, column->name);
	name = htable_import_clip(htable_import_case(name_case, full), 0);
	return htable_column_name_is_taken(declarer->names, name) ?
		htable_import_column_name(declarer->names, full, "") : name;
}

/* ---- columns ---- */

/* Where a column is, as the options say it; NULL: nowhere that they can say. */
static char *
place_of(const HtablePhoenixTable *table, const HtablePhoenixColumn *column)
{
	bool		is_packed = table->storage == HTABLE_PHOENIX_ONE_CELL;
	char	   *cell;

	if (column->family == NULL)
		return pstrdup("column ':key'");
	if (is_packed && htable_phoenix_element(table, column) == 0)
		return NULL;
	cell = psprintf("%s:%s", column->family, is_packed ? "1" : htable_declare_qualifier(column->qualifier));
	if (htable_option_refuses_column(cell) != NULL)
		return NULL;
	if (is_packed)
		return psprintf("column %s, element '%d'", quote_literal_cstr(cell), htable_phoenix_element(table, column));
	return psprintf("column %s", quote_literal_cstr(cell));
}

/* Returns why the option `missing` cannot stand for the default of a column outside the row key, or NULL. */
static const char *
default_refusal(const HtablePhoenixTable *table, const HtablePhoenixColumn *column)
{
	rc_bytes	bytes;

	if (table->storage == HTABLE_PHOENIX_ONE_CELL)
		return "it has a default, and shares its cell with other columns";
	if (default_of(column, &bytes) == NULL)
		return psprintf("its default, %s, is no plain literal of its type", column->default_value + strspn(column->default_value, " "));
	return bytes.len > MAX_DEFAULT ? psprintf("its default has more than %d bytes", MAX_DEFAULT) : NULL;
}

/* Why a column cannot be declared, or NULL. */
static const char *
refusal(const Declarer *declarer, const HtablePhoenixColumn *column)
{
	bool		is_array;
	const rc_phoenix_info *info;

	if (column->broken != NULL)
		return column->broken;
	info = htable_phoenix_type_of(column, &is_array);
	if (info == NULL)
		return psprintf("its type, %s, is not supported", name_of_type(column->type_id));
	if (info->type == RC_PHOENIX_BINARY && (column->size < 1 || column->size > MAX_LENGTH))
		return psprintf("BINARY(%d) is not supported", column->size);
	if (column->family != NULL && htable_phoenix_has_default(column) && default_refusal(declarer->table, column) != NULL)
		return default_refusal(declarer->table, column);
	if (place_of(declarer->table, column) == NULL)
		return "the name of its cell is malformed";
	if (list_length(declarer->names) + declarer->has_key_suffix >= MaxHeapAttributeNumber)
		return "a foreign table cannot have more columns";
	return NULL;
}

/* Is the column alone in the row key?  HBase has no empty ones, whatever the catalogue says. */
static bool
is_whole_key(const HtablePhoenixTable *table, const HtablePhoenixColumn *column)
{
	ListCell   *lc;

	foreach(lc, table->columns)
	{
		const HtablePhoenixColumn *other = lfirst(lc);

		if (other != column && other->family == NULL)
			return false;
	}
	return column->family == NULL;
}

/*
 * Is the column declared without its size?  Phoenix checks sizes only when it writes, and not in arrays.  Its own
 * tables keep a size on which their writes depend, unless the option `length` can enforce that.
 */
static bool
omits_size(const HtablePhoenixTable *table, const HtablePhoenixColumn *column, rc_phoenix_type type, bool is_array)
{
	if (type == RC_PHOENIX_DECIMAL)
		return table->mapped || is_array;
	return type == RC_PHOENIX_VARCHAR &&
		(table->mapped || is_array ||
		 (table->base->qualifier_bytes == 0 && column->family != NULL && column->size <= MAX_LENGTH));
}

static void
declare_column(Declarer *declarer, const HtablePhoenixColumn *column)
{
	StringInfo	sql = &declarer->sql;
	char	   *name = choose_name(declarer, column);
	bool		is_array;
	const rc_phoenix_info *info = htable_phoenix_type_of(column, &is_array);
	rc_bytes	missing;
	const char *literal = default_of(column, &missing);
	HtablePhoenixColumn declared = *column;

	if (omits_size(declarer->table, column, info->type, is_array))
		declared.size = -1;
	declarer->has_cells = declarer->has_cells || column->family != NULL;
	appendStringInfo(sql, "%s\n  %s %s%s OPTIONS (%s", declarer->names != NIL ? "," : "",
					 quote_identifier(name), sql_type(&declared, info), is_array ? "[]" : "",
					 place_of(declarer->table, column));
	if (!sql_types[info->type].is_default)
		appendStringInfo(sql, ", phoenix_type '%s'", info->name);
	if (info->type == RC_PHOENIX_BINARY)
		appendStringInfo(sql, ", length '%d'", column->size);
	if (info->type == RC_PHOENIX_VARCHAR && column->family != NULL &&
		declared.size < 0 && column->size > 0 && column->size <= MAX_LENGTH)
		appendStringInfo(sql, ", phoenix_type 'VARCHAR', length '%d'", column->size);
	if (column->descending)
		appendStringInfoString(sql, ", \"order\" 'desc'");
	/* The keys of a mapped view are another program's.  Java's true is FF, which a key range for 01 would miss. */
	else if (declarer->table->mapped && column->family == NULL && info->type == RC_PHOENIX_BOOLEAN && !is_array)
		appendStringInfoString(sql, ", encoding 'binary'");
	if (literal != NULL && column->family != NULL)
		appendStringInfo(sql, ", missing %s", quote_literal_cstr(htable_option_escape(missing, NULL)));
	appendStringInfoChar(sql, ')');
	if (info->type == RC_PHOENIX_VARCHAR || info->type == RC_PHOENIX_CHAR)
		appendStringInfoString(sql, htable_import_collate_clause(declarer->import->options, column->family == NULL));
	if (column->not_null || is_whole_key(declarer->table, column))
		appendStringInfoString(sql, " NOT NULL");
	if (literal != NULL)
		appendStringInfo(sql, " DEFAULT %s", quote_literal_cstr(literal));
	declarer->names = lappend(declarer->names, name);
}

/*
 * Phoenix shows the rows of a view in its parent too, and ignores the key columns that the view adds.  Here those bytes
 * need a column, since the key columns must identify a row.  It comes last, so that the others keep their positions.
 */
static void
declare_key_suffix(Declarer *declarer)
{
	char	   *name = htable_import_column_name(declarer->names, KEY_SUFFIX_COLUMN, "");

	appendStringInfo(&declarer->sql, ",\n  %s bytea OPTIONS (column ':key')", quote_identifier(name));
	declarer->names = lappend(declarer->names, name);
}

static void
leave_out(Declarer *declarer, const HtablePhoenixColumn *column, const char *reason)
{
	appendStringInfo(&declarer->left_out, "%s\"%s\": %s", declarer->nleft_out++ > 0 ? "; " : "",
					 column->name, reason);
}

/* False: a part of the row key is among those that cannot be declared. */
static bool
declare_columns(Declarer *declarer)
{
	ListCell   *lc;

	declarer->has_key_suffix = htable_phoenix_views_extend_key(declarer->catalogue, declarer->table);
	foreach(lc, declarer->table->columns)
	{
		const HtablePhoenixColumn *column = lfirst(lc);
		const char *reason = refusal(declarer, column);

		if (reason == NULL)
			declare_column(declarer, column);
		else if (column->family != NULL)
			leave_out(declarer, column, reason);
		else
		{
			htable_import_skip(declarer->what, psprintf("column \"%s\" of its key: %s", column->name, reason));
			return false;
		}
	}
	if (declarer->has_key_suffix)
		declare_key_suffix(declarer);
	if (declarer->nleft_out > 0)
		ereport(NOTICE,
				(errmsg_plural("left out %d column of %s", "left out %d columns of %s",
							   declarer->nleft_out, declarer->nleft_out, declarer->what),
				 errdetail_internal("%s", declarer->left_out.data)));
	return true;
}

/* ---- tables ---- */

/* Why a write from here would leave Phoenix with something wrong, or NULL. */
static const char *
read_only_reason(const HtablePhoenixTable *table)
{
	ListCell   *lc;

	if (table->marks_otherwise)
		return "Apache Phoenix does not count the rows of this view as rows of the table under it.";
	if (table->transforming)
		return "Apache Phoenix is copying it into another table.";
	foreach(lc, table->columns)
	{
		const HtablePhoenixColumn *column = lfirst(lc);

		if (column->row_timestamp)
			return psprintf("Apache Phoenix gives the cells of a row the time in column \"%s\".", column->name);
	}
	return NULL;
}

/* ---- rows that end ---- */

/* The TTL that all families have, by which Phoenix ends whole rows; 0: none. */
static int
table_ttl(const Declarer *declarer)
{
	const char *table_name = (const char *) htable_mapping_name(declarer->table->hbase_name).data;
	rc_error	err;
	const HtableFamilies *families = htable_families_now(declarer->import->connection, table_name, 0, &err);

	if (families == NULL && err.status != RC_ACCESS_DENIED && err.status != RC_TABLE_MISSING)
		htable_raise(declarer->import->connection, table_name, &err);
	if (families == NULL && err.status == RC_ACCESS_DENIED)
		ereport(NOTICE,
				(errmsg("it is not known whether rows of %s expire by a TTL", declarer->what),
				 errdetail_internal("%s", htable_host_text(err.message)),
				 errhint("If its rows expire, set the option \"row_ttl\" of the foreign table.")));
	return families == NULL || families->n == 0 || families->families[0].ttl == RC_TTL_FOREVER
		? 0 : families->families[0].ttl;
}

/* Seconds that a row lives, 0: no end. */
static int
row_ttl(const Declarer *declarer)
{
	int			seconds = htable_phoenix_ttl(declarer->table);

	return seconds == HTABLE_PHOENIX_TTL_IN_HBASE ? table_ttl(declarer) : seconds;
}

static bool
has_undeclarable_ttl(const HtablePhoenixTable *table)
{
	return htable_phoenix_ttl(table) == HTABLE_PHOENIX_TTL_OTHER;
}

static void
skip_expiring_rows(const char *what, const HtablePhoenixTable *table)
{
	bool		is_view = table->kind == HTABLE_PHOENIX_VIEW && (table->ttl != NULL || table->view_ttl);

	ereport(NOTICE,
			(errmsg("skipped %s: a foreign table cannot have its TTL, and would show expired rows", what),
			 is_view ? errdetail("The TTL is the view's own.") :
			 errdetail("The TTL is a condition, %s.", table->base->ttl),
			 errhint("Declare the foreign table yourself, and create a view on it that omits those rows.")));
}

static void
append_options(Declarer *declarer, StringInfo sql)
{
	const HtablePhoenixTable *table = declarer->table;
	const char *reason = read_only_reason(table);
	int			ttl = table->marker_family != NULL && !table->marks_otherwise ? row_ttl(declarer) : 0;

	appendStringInfo(sql, "table_name %s, encoding 'phoenix'", quote_literal_cstr(table->hbase_name));
	if (declarer->import->options->collation != HTABLE_IMPORT_COLLATION_C)
		appendStringInfoString(sql, ", phoenix_imported 'on'");
	if (table->salt_buckets > 0)
		appendStringInfo(sql, ", salt_buckets '%d'", table->salt_buckets);
	if (table->marker_family != NULL && !table->marks_otherwise)
		appendStringInfo(sql, ", row_marker %s",
						 quote_literal_cstr(psprintf("%s:%s", table->marker_family,
													 table->qualifier_bytes > 0 ? "\\x00\\x00\\x00\\x00" : "_0")));
	if (ttl > 0)
		appendStringInfo(sql, ", row_ttl '%ds'", ttl);
	/* else it would be rows of all families, those of local indexes among them */
	if (!declarer->has_cells && table->marker_family != NULL)
		appendStringInfo(sql, ", family %s", quote_literal_cstr(table->marker_family));
	if (reason != NULL)
		appendStringInfo(sql, ", updatable 'off', read_only_reason %s", quote_literal_cstr(reason));
}

/* Returns the CREATE FOREIGN TABLE command, or NULL after a notice if the row key cannot be declared. */
static char *
make_declaration(Declarer *declarer, const char *quoted_name)
{
	StringInfoData sql;

	initStringInfo(&declarer->sql);
	initStringInfo(&declarer->left_out);
	if (!declare_columns(declarer))
		return NULL;
	initStringInfo(&sql);
	appendStringInfo(&sql, "CREATE FOREIGN TABLE %s (%s\n) SERVER %s OPTIONS (", quoted_name, declarer->sql.data,
					 quote_identifier(htable_session_server_name(declarer->import->connection)));
	append_options(declarer, &sql);
	appendStringInfoChar(&sql, ')');
	return sql.data;
}

static void
declare_table(Declarer *declarer, const char *name)
{
	HtableImport *import = declarer->import;
	const char *sql = make_declaration(declarer, quote_identifier(name));
	const char *why_read_only = read_only_reason(declarer->table);

	if (sql == NULL)
		return;
	if (why_read_only != NULL)
		ereport(NOTICE,
				(errmsg("foreign table \"%s\" is read-only", name),
				 errdetail_internal("%s", why_read_only)));
	if (declarer->has_key_suffix)
		ereport(NOTICE,
				(errmsg("foreign table \"%s\" has the additional key column \"%s\"",
						name, (const char *) llast(declarer->names)),
				 errdetail("It shows the bytes that Phoenix's views add to the row key, and is NULL in other rows.")));
	htable_import_add(import, name, sql);
	htable_phoenix_forget(import->connection, (const char *) htable_mapping_name(declarer->table->hbase_name).data);
}

/*
 * A foreign table would show all rows of the table under the view, also those of other views.  Even a condition that
 * only fixes leading key columns cannot become a key_prefix: the catalog has it only as SQL.  VIEW_CONSTANT belongs to
 * the rows of inherited columns, which Phoenix omits for a view (MetaDataClient.createTableInternal), and Phoenix
 * itself parses the statement again (WhereConstantParser).
 */
static void
skip_view(Declarer *declarer, const char *name)
{
	const char *target = "the foreign table of its base table.";

	/* Users could hardly declare the view's own columns, whose cells have numbers for names. */
	if (declarer->table->adds_columns)
	{
		char	   *rows_name = psprintf("%s" ROWS_TABLE_SUFFIX, htable_import_clip(name, strlen(ROWS_TABLE_SUFFIX)));
		char	   *sql = make_declaration(declarer,
										   quote_qualified_identifier(declarer->import->stmt->local_schema, rows_name));

		if (sql == NULL)
			return;
		target = psprintf("this foreign table, which also shows the rows outside the view:\n%s;\n"
						  "If another view adds other key columns, give it the option on_bad_key 'skip'.", sql);
	}
	ereport(NOTICE,
			(errmsg("skipped %s: a foreign table cannot have its condition", declarer->what),
			 errdetail("The view is %s.", declarer->table->condition),
			 errhint("Create a view with that condition and WITH CHECK OPTION on %s", target)));
}

static void
import_table(HtableImport *import, HtableCatalogue *catalogue, HtablePhoenixTable *table)
{
	Declarer	declarer = {.import = import, .catalogue = catalogue, .table = table};
	const char *ignored;
	const char *full_name = htable_catalogue_full_name(table);
	const char *name;

	declarer.what = psprintf("Phoenix %s \"%s\"", table->kind == HTABLE_PHOENIX_VIEW ? "view" : "table", full_name);
	name = htable_import_name(import, table->name, declarer.what);
	if (name == NULL)
		return;
	if (!htable_catalogue_resolve(catalogue, table))
		htable_import_skip(declarer.what, psprintf("its description in Phoenix's catalog is broken: %s", table->broken));
	else if (table->transactional)
		htable_import_skip(declarer.what, "it is transactional, so only Phoenix knows which rows are committed");
	else if (has_undeclarable_ttl(table))
		skip_expiring_rows(declarer.what, table);
	else if (htable_check_table_name(table->hbase_name, &ignored) != NULL)
		htable_import_skip(declarer.what, psprintf("HBase can have no table \"%s\"", table->hbase_name));
	else if (htable_phoenix_has_old_key(table))
		htable_import_skip(declarer.what, "its row key has the form of Phoenix before 4.5");
	else if (table->condition != NULL)
		skip_view(&declarer, name);
	else
		declare_table(&declarer, name);
}

void
htable_import_phoenix(HtableImport *import, HtableCatalogue *catalogue, List *tables)
{
	ListCell   *lc;

	foreach(lc, tables)
	{
		HtablePhoenixTable *table = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		/* not indexes, Phoenix's own tables, and what follows the changes of others */
		if (table->kind == 0 || table->kind == HTABLE_PHOENIX_TABLE || table->kind == HTABLE_PHOENIX_VIEW)
			import_table(import, catalogue, table);
	}
}
