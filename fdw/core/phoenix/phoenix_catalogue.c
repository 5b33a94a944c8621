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
#include "phoenix_catalogue.h"

#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/memutils.h"

/* Phoenix's catalogue without and with schemas that are namespaces of HBase. */
static const char *const catalogue_names[] = {"SYSTEM.CATALOG", "SYSTEM:CATALOG"};

/* Since Phoenix 5.1 these have the links from tables to their views, in rows like the catalog's. */
static const char *const child_link_names[] = {"SYSTEM.CHILD_LINK", "SYSTEM:CHILD_LINK"};

/* With more views than this, one scan of the catalog replaces the RPCs for each. */
#define MAX_SINGLE_VIEWS	16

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
#define LINK_CHILD			4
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
	List	   *all;			/* All tables in key order, once the whole catalog has been read. */
	bool		is_raw;			/* Reads include deleted rows. */
	rc_error   *failure;		/* NULL if failures are raised. */
	int			patience;		/* As in rc_read. */
};

/* Where rows are collected. */
typedef struct Collector
{
	List	   *tables;
	HtableConnection *connection;
	rc_scanner *scanner;		/* closed on every way out */
	bool		has_rows;
	rc_status	status;			/* how it ended */
} Collector;

/* ---- cells ---- */

char *
htable_import_text(rc_bytes bytes)
{
	char	   *text = htable_text_or_null(bytes);

	return text != NULL ? text : htable_show_bytes((const char *) bytes.data, bytes.len);
}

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

static char
get_letter(const rc_row *row, const char *qualifier)
{
	rc_bytes	value;

	return find_cell(row, qualifier, &value) ? value.data[0] : 0;
}

/* ---- rows ---- */

static rc_bytes *
make_key(rc_bytes tenant, rc_bytes schema, rc_bytes name)
{
	rc_bytes   *key = palloc(sizeof(rc_bytes));
	uint8_t    *data = palloc0(tenant.len + schema.len + name.len + 2);

	memcpy(data, tenant.data, tenant.len);
	memcpy(data + tenant.len + 1, schema.data, schema.len);
	memcpy(data + tenant.len + schema.len + 2, name.data, name.len);
	*key = (rc_bytes) {data, tenant.len + schema.len + name.len + 2};
	return key;
}

/* The name is "schema.name", "schema:name" or "name". */
static rc_bytes *
key_of_full_name(rc_bytes tenant, rc_bytes name)
{
	const uint8_t *end = memchr(name.data, ':', name.len);

	if (end == NULL)
		end = memchr(name.data, '.', name.len);
	if (end == NULL)
		return make_key(tenant, htable_text_bytes(""), name);
	return make_key(tenant, (rc_bytes) {name.data, end - name.data}, (rc_bytes) {end + 1, name.data + name.len - end - 1});
}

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
	table->multi_tenant = get_flag(row, "MULTI_TENANT");
	table->immutable = get_flag(row, "IMMUTABLE_ROWS");
	table->wal_disabled = get_flag(row, "DISABLE_WAL");
	table->index_type = get_number(row, "INDEX_TYPE", RC_PHOENIX_UNSIGNED_TINYINT, HTABLE_PHOENIX_GLOBAL, broken);
	table->index_state = get_letter(row, "INDEX_STATE");
	table->is_partial = get_text(row, "INDEX_WHERE") != NULL;
	table->is_eventual = get_letter(row, "INDEX_CONSISTENCY") != 0 && get_letter(row, "INDEX_CONSISTENCY") != 's';
	table->awaits_rebuild = get_number(row, "INDEX_DISABLE_TIMESTAMP", RC_PHOENIX_BIGINT, 0, broken) != 0;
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
take_link(HtablePhoenixTable *table, const rc_row *row, const rc_bytes *key)
{
	char	   *other = htable_import_text(key[KEY_FAMILY]);

	switch (get_number(row, "LINK_TYPE", RC_PHOENIX_UNSIGNED_TINYINT, 0, &table->broken))
	{
		case LINK_INDEX:
			table->indexes = lappend(table->indexes, other);
			table->index_keys = lappend(table->index_keys, make_key(key[KEY_TENANT], key[KEY_SCHEMA], key[KEY_FAMILY]));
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
	for (size_t i = 0; i < row->ncells; i++)
		if (rc_bytes_equal(row->cells[i].qualifier, htable_text_bytes("DATA_TYPE")))
			column->created = row->cells[i].timestamp;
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
digest_row(HtablePhoenixTable *table, const rc_row *row)
{
	table->digest = hash_bytes_extended(row->key.data, row->key.len, table->digest);
	for (const rc_cell *cell = row->cells; cell < row->cells + row->ncells; cell++)
	{
		table->digest = hash_bytes_extended(cell->value.data, cell->value.len, table->digest + cell->timestamp);
		table->changed = Max(table->changed, (int64) cell->timestamp);
	}
}

static void
take_row(Collector *collector, const rc_row *row)
{
	HtablePhoenixTable *table = collector->tables != NIL ? llast(collector->tables) : NULL;
	rc_bytes	key[KEY_PARTS];
	rc_bytes	header = row->key;
	const char *ignored;

	if (!split_key(row->key, key) || rc_bytes_equal(key[KEY_TABLE], htable_text_bytes(SCHEMA_ROW)))
		return;
	header.len = key[KEY_TABLE].data + key[KEY_TABLE].len - header.data;
	if (table == NULL || !rc_bytes_equal(table->key, header))
	{
		table = palloc0(sizeof(HtablePhoenixTable));
		table->schema = htable_import_text(key[KEY_SCHEMA]);
		table->name = htable_import_text(key[KEY_TABLE]);
		table->key = htable_bytes_copy(header);
		collector->tables = lappend(collector->tables, table);
	}
	digest_row(table, row);
	/* Such a link has the view's tenant in the place of the column. */
	if (get_number(row, "LINK_TYPE", RC_PHOENIX_UNSIGNED_TINYINT, 0, &ignored) == LINK_CHILD)
		table->view_keys = lappend(table->view_keys, key_of_full_name(key[KEY_COLUMN], key[KEY_FAMILY]));
	else if (key[KEY_COLUMN].len > 0)
		take_column(table, row, key);
	else if (key[KEY_FAMILY].len > 0)
		take_link(table, row, key);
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
		collector->has_rows = true;
		take_row(collector, row);
	}
	collector->status = status;
}

static rc_status
collect(Collector *collector, const rc_read *read, rc_error *err)
{
	PG_TRY();
	{
		htable_activity_expect(RC_ACCESS_DENIED);
		take_rows(collector, read, err);
	}
	PG_CATCH();
	{
		htable_activity_expect(RC_OK);
		rc_scanner_close(collector->scanner, true);
		PG_RE_THROW();
	}
	PG_END_TRY();
	htable_activity_expect(RC_OK);
	rc_scanner_close(collector->scanner, false);
	return collector->status;
}

/* The row with a key, and all whose keys go on with a zero byte.  NULL reads all rows. */
static List *
read_tables(HtableCatalogue *catalogue, const rc_bytes *start, const rc_column *columns,
			int ncolumns)
{
	Collector	collector = {.connection = catalogue->connection};
	rc_range	range = {.start_inclusive = true, .start = htable_text_bytes(""), .stop = htable_text_bytes("")};
	rc_read		read = {.of_phoenix_catalog = true};
	rc_error	err;

	if (catalogue->failure != NULL && catalogue->failure->status != RC_OK)
		return NIL;
	if (start != NULL)
	{
		uint8_t    *stop = palloc(start->len + 1);

		memcpy(stop, start->data, start->len);
		stop[start->len] = 1;
		range.start = *start;
		range.stop = (rc_bytes) {stop, start->len + 1};
	}
	read.table = htable_text_bytes(catalogue->table_name);
	read.columns = columns;
	read.ncolumns = ncolumns;
	read.time_to = PG_INT64_MAX;
	read.max_versions = 1;
	read.ranges = &range;
	read.nranges = 1;
	read.whole = true;
	read.raw = catalogue->is_raw;
	read.patience = catalogue->patience;
	if (collect(&collector, &read, &err) == RC_OK)
		return collector.tables;
	if (catalogue->failure == NULL)
		htable_raise(catalogue->connection, catalogue->table_name, &err);
	*catalogue->failure = err;
	return NIL;
}

/* Does HBase have this table, for the user?  Reads one row of it. */
static rc_status
try_table(HtableConnection *connection, const char *table_name, bool needs_row, rc_error *err)
{
	Collector	collector = {.connection = connection};
	rc_range	range = {.start_inclusive = true, .start = htable_text_bytes(""), .stop = htable_text_bytes("")};
	rc_read		read = {.of_phoenix_catalog = true};

	read.table = htable_text_bytes(table_name);
	read.time_to = PG_INT64_MAX;
	read.max_versions = 1;
	read.ranges = &range;
	read.nranges = 1;
	read.limit = 1;
	if (collect(&collector, &read, err) != RC_OK || collector.has_rows || !needs_row)
		return collector.status;
	*err = (rc_error) {.status = RC_ACCESS_DENIED};
	return err->status;
}

void
htable_catalogue_check_visible(HtableCatalogue *catalogue)
{
	rc_error	err;

	if (catalogue->failure->status == RC_OK && try_table(catalogue->connection, catalogue->table_name, true, &err) != RC_OK)
		*catalogue->failure = err;
}

HtableCatalogue *
htable_catalogue_open(HtableConnection *connection, rc_error *err)
{
	rc_status	status = RC_OK;
	int			i;

	for (i = 0; i < lengthof(catalogue_names); i++)
	{
		status = try_table(connection, catalogue_names[i], false, err);
		if (status != RC_TABLE_MISSING)
			break;
	}
	if (status == RC_TABLE_MISSING || status == RC_TABLE_DISABLED || status == RC_ACCESS_DENIED)
		return NULL;
	if (status != RC_OK)
		htable_raise(connection, catalogue_names[i], err);
	return htable_catalogue_attach(connection, i > 0, 0, NULL);
}

const char *
htable_catalogue_name(bool in_namespace)
{
	return catalogue_names[in_namespace];
}

HtableCatalogue *
htable_catalogue_attach(HtableConnection *connection, bool in_namespace, int patience, rc_error *failure)
{
	HtableCatalogue *catalogue = palloc0(sizeof(HtableCatalogue));

	catalogue->connection = connection;
	catalogue->table_name = catalogue_names[in_namespace];
	catalogue->failure = failure;
	catalogue->patience = patience;
	if (failure != NULL)
		failure->status = RC_OK;
	return catalogue;
}

static rc_bytes *
key_of_schema(rc_bytes schema)
{
	rc_bytes   *key = make_key(htable_text_bytes(""), schema, htable_text_bytes(""));

	key->len--;
	return key;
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
	List	   *tables = read_tables(catalogue, key_of_schema(htable_mapping_name(schema)), NULL, 0);
	ListCell   *lc;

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
	rc_bytes	key = htable_text_bytes("");

	for (int i = 0; i < lengthof(wanted); i++)
		columns[i] = (rc_column) {htable_text_bytes(DEFAULT_FAMILY), htable_text_bytes(wanted[i]), false};
	return read_tables(catalogue, &key, columns, lengthof(columns));
}

/* ---- views ---- */

static bool resolve(HtableCatalogue *catalogue, HtablePhoenixTable *table, int depth);

static int
compare_key(const void *key, const void *cell)
{
	return htable_bytes_compare(*(const rc_bytes *) key, ((HtablePhoenixTable *) lfirst((const ListCell *) cell))->key);
}

HtablePhoenixTable *
htable_catalogue_find(HtableCatalogue *catalogue, rc_bytes key)
{
	List	   *tables;
	ListCell   *lc;

	foreach(lc, catalogue->tables)
		if (compare_key(&key, lc) == 0)
			return lfirst(lc);
	if (catalogue->all != NIL)
	{
		lc = bsearch(&key, list_head(catalogue->all), list_length(catalogue->all), sizeof(ListCell), compare_key);
		return lc != NULL ? lfirst(lc) : NULL;
	}
	tables = read_tables(catalogue, &key, NULL, 0);
	if (tables == NIL)
		return NULL;
	complete(linitial(tables));
	catalogue->tables = lappend(catalogue->tables, linitial(tables));
	return linitial(tables);
}

/* The parent of a tenant's view belongs to the same tenant, or to none. */
static HtablePhoenixTable *
find_parent(HtableCatalogue *catalogue, const HtablePhoenixTable *view)
{
	rc_bytes	tenant = htable_text_bytes((const char *) view->key.data);
	rc_bytes	name = htable_mapping_name(view->parent);
	HtablePhoenixTable *parent = htable_catalogue_find(catalogue, *key_of_full_name(htable_text_bytes(""), name));

	return parent != NULL || tenant.len == 0 ? parent : htable_catalogue_find(catalogue, *key_of_full_name(tenant, name));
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

	view->adds_columns = parent->adds_columns;
	foreach(lc, view->columns)
	{
		HtablePhoenixColumn *column = lfirst(lc);
		bool		is_added = !is_in(parent->columns, column);

		/* rows of the parent's do not have what a view adds to the key */
		column->not_null = false;
		view->adds_columns |= is_added;
	}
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
	view->base = parent->base;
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
		parent = find_parent(catalogue, view);
	if (parent == NULL)
		view->broken = "its base table is missing";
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
	table->base = table;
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

char *
htable_catalogue_full_name(const HtablePhoenixTable *table)
{
	return table->schema[0] != '\0' ? psprintf("%s.%s", table->schema, table->name) : table->name;
}

bool
htable_catalogue_had_column(HtableCatalogue *catalogue, const HtablePhoenixTable *table, rc_bytes family, rc_bytes name)
{
	HtableCatalogue raw = *catalogue;

	raw.is_raw = true;
	return read_tables(&raw, make_key(table->key, name, family), NULL, 0) != NIL;
}

/* ---- from an HBase table to its table and views ---- */

bool
htable_catalogue_is_stored_in(const HtablePhoenixTable *table, const char *table_name)
{
	return table != NULL && (table->kind == HTABLE_PHOENIX_TABLE || table->view_type == HTABLE_PHOENIX_MAPPED) &&
		strcmp(htable_catalogue_hbase_name(table), htable_host_text(table_name)) == 0;
}

/* PHYSICAL_TABLE_NAME comes first, since the target of a transformation stays in the catalog under its own name too. */
static HtablePhoenixTable *
find_in_schema(HtableCatalogue *catalogue, const char *table_name, rc_bytes schema, const char *name, char **moved_to)
{
	rc_column	column = {htable_text_bytes(DEFAULT_FAMILY), htable_text_bytes("PHYSICAL_TABLE_NAME"), false};
	HtablePhoenixTable *table;
	HtablePhoenixTable unmoved;
	ListCell   *lc;

	foreach(lc, read_tables(catalogue, key_of_schema(schema), &column, 1))
	{
		table = lfirst(lc);
		if (table->physical_name == NULL || strcmp(table->physical_name, htable_host_text(name)) != 0)
			continue;
		table = htable_catalogue_find(catalogue, table->key);
		if (htable_catalogue_is_stored_in(table, table_name))
			return table;
	}
	table = htable_catalogue_find(catalogue, *make_key(htable_text_bytes(""), schema, htable_text_bytes(name)));
	if (table == NULL || htable_catalogue_is_stored_in(table, table_name))
		return table;
	unmoved = *table;
	unmoved.physical_name = NULL;
	if (htable_catalogue_is_stored_in(&unmoved, table_name))
		*moved_to = htable_catalogue_hbase_name(table);
	return NULL;
}

/* Quoted names may contain separators, so each is tried as the end of the schema. */
HtablePhoenixTable *
htable_catalogue_stored_in(HtableCatalogue *catalogue, const char *table_name, char **moved_to)
{
	HtablePhoenixTable *table = NULL;

	for (const char *end = strpbrk(table_name, ":."); end != NULL && table == NULL; end = strchr(end + 1, '.'))
		table = find_in_schema(catalogue, table_name, (rc_bytes) {(const uint8_t *) table_name, end - table_name}, end + 1, moved_to);
	return table != NULL ? table : find_in_schema(catalogue, table_name, htable_text_bytes(""), table_name, moved_to);
}

/* Links may outlive their views, whose names may be used again. */
static bool
is_view_of(HtableCatalogue *catalogue, HtablePhoenixTable *view, const HtablePhoenixTable *table)
{
	if (view == NULL || view->kind != HTABLE_PHOENIX_VIEW || view->parent == NULL || rc_bytes_equal(view->key, table->key))
		return false;
	resolve(catalogue, view, 0);
	return view->hbase_name != NULL && strcmp(view->hbase_name, table->hbase_name) == 0;
}

static List *
scan_for_views(HtableCatalogue *catalogue, const HtablePhoenixTable *table)
{
	List	   *views = NIL;
	ListCell   *lc;

	if (catalogue->all == NIL)
	{
		catalogue->all = read_tables(catalogue, NULL, NULL, 0);
		foreach(lc, catalogue->all)
			complete(lfirst(lc));
	}
	foreach(lc, catalogue->all)
		if (is_view_of(catalogue, lfirst(lc), table))
			views = lappend(views, lfirst(lc));
	return views;
}

List *
htable_catalogue_views(HtableCatalogue *catalogue, HtablePhoenixTable *table)
{
	rc_error	failure = {.status = RC_OK};
	HtableCatalogue links = {.connection = catalogue->connection,.failure = &failure,.patience = catalogue->patience};
	List	   *found = list_make1(table);

	links.table_name = child_link_names[catalogue->table_name != catalogue_names[0]];
	for (int i = 0; i < list_length(found); i++)
	{
		List	   *rows = read_tables(&links, &((HtablePhoenixTable *) list_nth(found, i))->key, NULL, 0);
		List	   *keys = rows != NIL ? ((HtablePhoenixTable *) linitial(rows))->view_keys : NIL;
		ListCell   *lc;

		if (failure.status != RC_OK || list_length(found) + list_length(keys) > MAX_SINGLE_VIEWS)
			return scan_for_views(catalogue, table);
		foreach(lc, keys)
		{
			HtablePhoenixTable *view = htable_catalogue_find(catalogue, *(rc_bytes *) lfirst(lc));

			if (is_view_of(catalogue, view, table))
				found = list_append_unique_ptr(found, view);
		}
	}
	return list_delete_first(found);
}
