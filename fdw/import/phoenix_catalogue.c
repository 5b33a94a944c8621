/*
 * phoenix_catalogue.c
 *		Reads Apache Phoenix's catalogue, SYSTEM.CATALOG, by plain scans, without
 *		Phoenix's classes.
 *
 * A table is several rows there, one after the other: its own, one for each
 * column, one for each table that it is linked to.  Their keys are five texts
 * with zero bytes between, tenant, schema, table, column, family, cut off
 * behind the last that is not empty.  What a row says wrongly is remembered in
 * `broken`, never an error: other tables are as good as before.
 */
#include "import.h"
#include "import.h"

#include "miscadmin.h"
#include "utils/memutils.h"

/* Phoenix's catalogue without and with schemas that are namespaces of HBase. */
static const char *const catalogue_names[] = {"SYSTEM.CATALOG", "SYSTEM:CATALOG"};

/* Phoenix's family where none is named, and that of the catalogue. */
#define DEFAULT_FAMILY	"0"

/* The name of the table in the row that stands for a schema itself. */
#define SCHEMA_ROW	" "

/* Views on views on ...: more are taken for a circle. */
#define MAX_PARENTS	64

/* The salt is a byte. */
#define MAX_BUCKETS	256

/* LINK_TYPE */
#define LINK_INDEX			1
#define LINK_PHYSICAL		2	/* from a view to the table under all views */
#define LINK_PARENT			3	/* from a view to the view that it is made of */
#define LINK_EXCLUDED		5	/* a column of the parent's that a view dropped */
#define LINK_TRANSFORMING	7

/* SORT_ORDER */
#define ORDER_DESC			1

/* Parts of a row's key. */
enum
{
	KEY_TENANT,
	KEY_SCHEMA,
	KEY_TABLE,
	KEY_COLUMN,
	KEY_FAMILY,
	KEY_PARTS
};

struct HtableCatalogue
{
	HtableConnection *connection;
	const char *table_name;
	List	   *tables;			/* those of htable_catalogue_schema, and parents from elsewhere */
};

/* Where rows are collected. */
typedef struct Collector
{
	List	   *tables;
	HtablePhoenixTable *current;	/* the last one */
	rc_bytes	schema;			/* its names in the catalogue */
	rc_bytes	name;
	HtableConnection *connection;
	rc_scanner *scanner;		/* closed on every way out */
	rc_status	status;			/* how it ended */
} Collector;

/* ---- cells ---- */

/* An empty value is NULL in Phoenix: as good as none. */
static bool
find_cell(const rc_row *row, const char *qualifier, rc_bytes *value)
{
	rc_bytes	wanted = htable_text_bytes(qualifier);

	for (size_t i = 0; i < row->ncells; i++)
	{
		if (rc_bytes_equal(row->cells[i].qualifier, wanted))
		{
			*value = row->cells[i].value;
			return value->len > 0;
		}
	}
	return false;
}

static char *
get_text(const rc_row *row, const char *qualifier)
{
	rc_bytes	value;

	return find_cell(row, qualifier, &value) ? htable_import_text(value) : NULL;
}

static int
get_number(const rc_row *row, const char *qualifier, rc_phoenix_type type, int absent,
		   const char **broken)
{
	rc_bytes	value;
	int64_t		number;

	if (!find_cell(row, qualifier, &value))
		return absent;
	if (rc_phoenix_get_integer(type, value, &number))
		return (int) number;
	*broken = psprintf("%s is malformed", qualifier);
	return absent;
}

static bool
get_flag(const rc_row *row, const char *qualifier)
{
	rc_bytes	value;

	return find_cell(row, qualifier, &value) && value.data[0] == 1;
}

/* ---- rows ---- */

static void
take_table(HtablePhoenixTable *table, const rc_row *row)
{
	const char **broken = &table->broken;
	char	   *kind = get_text(row, "TABLE_TYPE");
	rc_bytes	strict;

	table->kind = kind ? kind[0] : 0;
	table->view_type = get_number(row, "VIEW_TYPE", RC_PHOENIX_UNSIGNED_TINYINT, 0, broken);
	table->condition = get_text(row, "VIEW_STATEMENT");
	if (table->condition != NULL && strstr(table->condition, " WHERE ") == NULL)
		table->condition = NULL;
	table->salt_buckets = get_number(row, "SALT_BUCKETS", RC_PHOENIX_INTEGER, 0, broken);
	table->qualifier_bytes = get_number(row, "ENCODING_SCHEME", RC_PHOENIX_TINYINT, 0, broken);
	table->storage = get_number(row, "IMMUTABLE_STORAGE_SCHEME", RC_PHOENIX_TINYINT, 1, broken);
	table->default_family = get_text(row, "DEFAULT_COLUMN_FAMILY");
	table->physical_name = get_text(row, "PHYSICAL_TABLE_NAME");
	table->namespace_mapped = get_flag(row, "IS_NAMESPACE_MAPPED");
	table->separates_by_order = get_flag(row, "ROW_KEY_ORDER_OPTIMIZABLE");
	table->transactional = get_flag(row, "TRANSACTIONAL") ||
		get_number(row, "TRANSACTION_PROVIDER", RC_PHOENIX_TINYINT, 0, broken) != 0;
	table->ttl = get_text(row, "TTL");
	/* -1: it is where other programs look for it */
	if (table->ttl != NULL && strcmp(table->ttl, "-1") == 0)
		table->ttl = NULL;
	table->keeps_ended = find_cell(row, "IS_STRICT_TTL", &strict) && strict.data[0] == 0;
	table->view_ttl = get_number(row, "PHOENIX_TTL", RC_PHOENIX_BIGINT, 0, broken) != 0;
	if (table->salt_buckets < 0 || table->salt_buckets > MAX_BUCKETS)
		*broken = "SALT_BUCKETS is out of range";
}

/* A row that names another table in the place of the family. */
static void
take_link(HtablePhoenixTable *table, const rc_row *row, char *other)
{
	switch (get_number(row, "LINK_TYPE", RC_PHOENIX_UNSIGNED_TINYINT, 0, &table->broken))
	{
		case LINK_INDEX:
			table->indexes = lappend(table->indexes, other);
			break;
		case LINK_PHYSICAL:
			if (table->parent == NULL)
				table->parent = other;
			break;
		case LINK_PARENT:
			table->parent = other;
			break;
		case LINK_TRANSFORMING:
			table->transforming = true;
			break;
		default:
			/* a counter of columns, or what concerns indexes */
			break;
	}
}

static void
take_column(HtablePhoenixTable *table, const rc_row *row, const rc_bytes *key)
{
	HtablePhoenixColumn *column = palloc0(sizeof(HtablePhoenixColumn));
	const char **broken = &column->broken;
	rc_bytes	qualifier;

	column->name = htable_import_text(key[KEY_COLUMN]);
	column->family = key[KEY_FAMILY].len > 0 ? htable_import_text(key[KEY_FAMILY]) : NULL;
	if (get_number(row, "LINK_TYPE", RC_PHOENIX_UNSIGNED_TINYINT, 0, broken) == LINK_EXCLUDED)
	{
		table->excluded = lappend(table->excluded, column);
		return;
	}
	column->type_id = get_number(row, "DATA_TYPE", RC_PHOENIX_INTEGER, PG_INT32_MIN, broken);
	column->size = get_number(row, "COLUMN_SIZE", RC_PHOENIX_INTEGER, -1, broken);
	column->digits = get_number(row, "DECIMAL_DIGITS", RC_PHOENIX_INTEGER, -1, broken);
	column->position = get_number(row, "ORDINAL_POSITION", RC_PHOENIX_INTEGER, 0, broken);
	column->key_part = get_number(row, "KEY_SEQ", RC_PHOENIX_SMALLINT, 0, broken);
	column->not_null = get_number(row, "NULLABLE", RC_PHOENIX_INTEGER, 1, broken) == 0;
	column->descending = get_number(row, "SORT_ORDER", RC_PHOENIX_INTEGER, 0, broken) == ORDER_DESC;
	column->row_timestamp = get_flag(row, "IS_ROW_TIMESTAMP");
	column->default_value = get_text(row, "COLUMN_DEF");
	column->qualifier = htable_bytes_copy(find_cell(row, "COLUMN_QUALIFIER", &qualifier) ?
										  qualifier : key[KEY_COLUMN]);
	if (column->broken == NULL && column->type_id == PG_INT32_MIN)
		column->broken = "DATA_TYPE is missing";
	table->columns = lappend(table->columns, column);
}

/* False: no key of the catalogue's. */
static bool
split_key(rc_bytes key, rc_bytes *parts)
{
	for (int i = 0; i < KEY_PARTS; i++)
	{
		const uint8_t *end = key.len > 0 ? memchr(key.data, 0, key.len) : NULL;

		parts[i].data = key.data;
		parts[i].len = end ? end - key.data : key.len;
		key.data += parts[i].len + (end != NULL);
		key.len -= parts[i].len + (end != NULL);
	}
	return key.len == 0 && parts[KEY_TABLE].len > 0;
}

static void
take_row(Collector *collector, const rc_row *row)
{
	HtablePhoenixTable *table = collector->current;
	rc_bytes	key[KEY_PARTS];

	if (!split_key(row->key, key) || rc_bytes_equal(key[KEY_TABLE], htable_text_bytes(SCHEMA_ROW)))
		return;
	if (table == NULL || !rc_bytes_equal(collector->name, key[KEY_TABLE]) ||
		!rc_bytes_equal(collector->schema, key[KEY_SCHEMA]))
	{
		table = collector->current = palloc0(sizeof(HtablePhoenixTable));
		table->schema = htable_import_text(key[KEY_SCHEMA]);
		table->name = htable_import_text(key[KEY_TABLE]);
		collector->schema = htable_bytes_copy(key[KEY_SCHEMA]);
		collector->name = htable_bytes_copy(key[KEY_TABLE]);
		collector->tables = lappend(collector->tables, table);
	}
	if (key[KEY_COLUMN].len > 0)
		take_column(table, row, key);
	else if (key[KEY_FAMILY].len > 0)
		take_link(table, row, htable_import_text(key[KEY_FAMILY]));
	else
		take_table(table, row);
}

/* ---- reading ---- */

static void
take_rows(Collector *collector, const rc_read *read, rc_error *err)
{
	const rc_row *row;
	rc_status	status;

	status = rc_scanner_open(htable_session_client(collector->connection), read,
							 &collector->scanner, err);
	while (status == RC_OK)
	{
		htable_session_set_deadline(collector->connection);
		status = htable_host_next_row(collector->scanner, &row, err);
		if (status != RC_OK || row == NULL)
			break;
		take_row(collector, row);
	}
	collector->status = status;
}

static rc_status
collect(Collector *collector, const rc_read *read, rc_error *err)
{
	PG_TRY();
	{
		take_rows(collector, read, err);
	}
	PG_CATCH();
	{
		rc_scanner_close(collector->scanner, true);
		PG_RE_THROW();
	}
	PG_END_TRY();
	rc_scanner_close(collector->scanner, false);
	return collector->status;
}

/* The row with a key, and all whose keys go on with a zero byte. */
static List *
read_tables(HtableCatalogue *catalogue, const StringInfoData *start, const rc_column *columns,
			int ncolumns)
{
	Collector	collector = {.connection = catalogue->connection};
	rc_range	range = {.start_inclusive = true};
	rc_read		read = {0};
	rc_error	err;
	char	   *stop = palloc(start->len + 1);

	memcpy(stop, start->data, start->len);
	stop[start->len] = 1;
	range.start = (rc_bytes) {(const uint8_t *) start->data, start->len};
	range.stop = (rc_bytes) {(const uint8_t *) stop, start->len + 1};
	read.table = htable_text_bytes(catalogue->table_name);
	read.columns = columns;
	read.ncolumns = ncolumns;
	read.time_to = PG_INT64_MAX;
	read.max_versions = 1;
	read.ranges = &range;
	read.nranges = 1;
	read.whole = true;
	if (collect(&collector, &read, &err) != RC_OK)
		htable_raise(catalogue->connection, catalogue->table_name, &err);
	return collector.tables;
}

/* Does HBase have this table, for the user?  Reads one row of it. */
static rc_status
try_table(HtableConnection *connection, const char *table_name, rc_error *err)
{
	Collector	collector = {.connection = connection};
	rc_range	range = {.start_inclusive = true, .start = htable_text_bytes(""), .stop = htable_text_bytes("")};
	rc_read		read = {0};

	read.table = htable_text_bytes(table_name);
	read.time_to = PG_INT64_MAX;
	read.max_versions = 1;
	read.ranges = &range;
	read.nranges = 1;
	read.limit = 1;
	return collect(&collector, &read, err);
}

HtableCatalogue *
htable_catalogue_open(HtableConnection *connection, rc_error *err)
{
	HtableCatalogue *catalogue;
	rc_status	status = RC_OK;
	int			i;

	for (i = 0; i < lengthof(catalogue_names); i++)
	{
		status = try_table(connection, catalogue_names[i], err);
		if (status != RC_TABLE_MISSING)
			break;
	}
	if (status == RC_TABLE_MISSING || status == RC_TABLE_DISABLED || status == RC_ACCESS_DENIED)
		return NULL;
	if (status != RC_OK)
		htable_raise(connection, catalogue_names[i], err);
	catalogue = palloc0(sizeof(HtableCatalogue));
	catalogue->connection = connection;
	catalogue->table_name = catalogue_names[i];
	return catalogue;
}

/* Appends a name and the zero byte before it. */
static void
append_part(StringInfo key, const char *name)
{
	rc_bytes	bytes = htable_mapping_name(name);

	appendStringInfoChar(key, '\0');
	appendBinaryStringInfo(key, (const char *) bytes.data, bytes.len);
}

static int
compare_positions(const ListCell *a, const ListCell *b)
{
	return ((HtablePhoenixColumn *) lfirst(a))->position -
		((HtablePhoenixColumn *) lfirst(b))->position;
}

/* When all rows of a table are there. */
static void
complete(HtablePhoenixTable *table)
{
	list_sort(table->columns, compare_positions);
	if (table->broken == NULL && table->kind == 0)
		table->broken = "its own row is missing";
}

List *
htable_catalogue_schema(HtableCatalogue *catalogue, const char *schema)
{
	StringInfoData key;
	List	   *tables;
	ListCell   *lc;

	initStringInfo(&key);
	append_part(&key, schema);
	tables = read_tables(catalogue, &key, NULL, 0);
	foreach(lc, tables)
		complete(lfirst(lc));
	catalogue->tables = list_concat(catalogue->tables, tables);
	return tables;
}

List *
htable_catalogue_names(HtableCatalogue *catalogue)
{
	static const char *const wanted[] = {
		"IS_NAMESPACE_MAPPED", "PHYSICAL_TABLE_NAME", "TABLE_TYPE", "VIEW_TYPE"
	};
	rc_column	columns[lengthof(wanted)];
	StringInfoData key;

	for (int i = 0; i < lengthof(wanted); i++)
		columns[i] = (rc_column) {htable_text_bytes(DEFAULT_FAMILY), htable_text_bytes(wanted[i]), false};
	initStringInfo(&key);
	return read_tables(catalogue, &key, columns, lengthof(columns));
}

/* ---- views ---- */

static bool resolve(HtableCatalogue *catalogue, HtablePhoenixTable *table, int depth);

static HtablePhoenixTable *
find_table(HtableCatalogue *catalogue, const char *schema, const char *name)
{
	StringInfoData key;
	List	   *tables;
	ListCell   *lc;

	foreach(lc, catalogue->tables)
	{
		HtablePhoenixTable *table = lfirst(lc);

		if (strcmp(table->name, name) == 0 && strcmp(table->schema, schema) == 0)
			return table;
	}
	initStringInfo(&key);
	append_part(&key, schema);
	append_part(&key, name);
	tables = read_tables(catalogue, &key, NULL, 0);
	if (tables == NIL)
		return NULL;
	complete(linitial(tables));
	catalogue->tables = lappend(catalogue->tables, linitial(tables));
	return linitial(tables);
}

/* "schema.name", "schema:name" or "name". */
static HtablePhoenixTable *
find_parent(HtableCatalogue *catalogue, const char *full_name)
{
	Size		schema = strcspn(full_name, ":");

	if (full_name[schema] == '\0')
		schema = strcspn(full_name, ".");
	if (full_name[schema] == '\0')
		return find_table(catalogue, "", full_name);
	return find_table(catalogue, pnstrdup(full_name, schema), full_name + schema + 1);
}

static bool
is_in(const List *columns, const HtablePhoenixColumn *wanted)
{
	ListCell   *lc;

	foreach(lc, columns)
	{
		const HtablePhoenixColumn *column = lfirst(lc);

		if (strcmp(column->name, wanted->name) == 0 &&
			strcmp(column->family ? column->family : "", wanted->family ? wanted->family : "") == 0)
			return true;
	}
	return false;
}

/* Phoenix gives each row a cell without meaning in the family of the first column. */
static const char *
first_family(const HtablePhoenixTable *table)
{
	ListCell   *lc;

	foreach(lc, table->columns)
	{
		const HtablePhoenixColumn *column = lfirst(lc);

		if (column->family != NULL)
			return column->family;
	}
	return table->default_family ? table->default_family : DEFAULT_FAMILY;
}

static void
take_over(HtablePhoenixTable *view, const HtablePhoenixTable *parent)
{
	List	   *columns = NIL;
	ListCell   *lc;

	/* rows of the parent's do not have what a view adds to the key */
	foreach(lc, view->columns)
		((HtablePhoenixColumn *) lfirst(lc))->not_null = false;
	foreach(lc, parent->columns)
	{
		if (!is_in(view->excluded, lfirst(lc)) && !is_in(view->columns, lfirst(lc)))
			columns = lappend(columns, lfirst(lc));
	}
	view->columns = list_concat(columns, view->columns);
	view->indexes = list_concat_copy(view->indexes, parent->indexes);
	view->transactional = view->transactional || parent->transactional;
	view->transforming = view->transforming || parent->transforming;
	if (view->condition == NULL)
		view->condition = parent->condition;
	view->mapped = parent->mapped;
	view->hbase_name = parent->hbase_name;
	view->marker_family = parent->marker_family;
	view->marks_otherwise = parent->marks_otherwise ||
		(parent->marker_family != NULL && strcmp(parent->marker_family, first_family(view)) != 0);
}

/* A key without one of its parts would be read wrongly. */
static void
check_key(HtablePhoenixTable *table)
{
	int			parts = 0;
	ListCell   *lc;

	foreach(lc, table->columns)
	{
		const HtablePhoenixColumn *column = lfirst(lc);

		if (column->family != NULL)
			continue;
		if (column->broken != NULL)
			table->broken = psprintf("column \"%s\": %s", column->name, column->broken);
		else if (column->key_part != ++parts)
			table->broken = "a part of its row key is missing";
		if (table->broken != NULL)
			return;
	}
	if (parts == 0)
		table->broken = "it has no row key";
}

static void
inherit(HtableCatalogue *catalogue, HtablePhoenixTable *view, int depth)
{
	HtablePhoenixTable *parent = NULL;

	if (view->parent != NULL && depth < MAX_PARENTS)
		parent = find_parent(catalogue, view->parent);
	if (parent == NULL)
		view->broken = "the table that it is made of is missing";
	else if (!resolve(catalogue, parent, depth + 1))
		view->broken = parent->kind == HTABLE_PHOENIX_VIEW ? parent->broken :
			psprintf("table \"%s\": %s", view->parent, parent->broken);
	else
		take_over(view, parent);
}

static bool
resolve(HtableCatalogue *catalogue, HtablePhoenixTable *table, int depth)
{
	if (table->resolved || table->broken != NULL)
		return table->broken == NULL;
	table->mapped = table->view_type == HTABLE_PHOENIX_MAPPED;
	table->marker_family = table->mapped ? NULL : first_family(table);
	table->hbase_name = htable_catalogue_hbase_name(table);
	if (table->kind == HTABLE_PHOENIX_VIEW && !table->mapped)
		inherit(catalogue, table, depth);
	if (table->broken == NULL)
		check_key(table);
	table->resolved = true;
	return table->broken == NULL;
}

bool
htable_catalogue_resolve(HtableCatalogue *catalogue, HtablePhoenixTable *table)
{
	return resolve(catalogue, table, 0);
}

char *
htable_catalogue_hbase_name(const HtablePhoenixTable *table)
{
	const char *name = table->physical_name ? table->physical_name : table->name;

	if (table->schema[0] == '\0')
		return pstrdup(name);
	return psprintf("%s%c%s", table->schema, table->namespace_mapped ? ':' : '.', name);
}
