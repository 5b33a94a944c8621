/*
 * option.c
 *		All options of htable_fdw: one table, from which the validator, its
 *		hints, the resolved structs and htable_fdw_options() come.
 *
 * An option has a row here when the code obeys it, never before.  Values are
 * stored in the catalogues as text; the same parser checks them at DDL time
 * and reads them at use, so what the validator let in always resolves.
 * Defaults are written as text too, as a user would write them.
 */
#include "option_table.h"

#include "catalog/pg_attribute.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_user_mapping.h"
#include "commands/defrem.h"
#include "postmaster/bgworker_internals.h"
#include "utils/builtins.h"

/* A response must hold at least one block of the usual size. */
#define MIN_RESPONSE	(64 * 1024)

/* A cell of this size still fits a PostgreSQL value, which ends below 1 GB. */
#define MAX_RESPONSE	(1023 * 1024 * 1024)

/* Region scanners of one scan on a region server; it has 30 handlers by default. */
#define MAX_CONCURRENCY	64

#define MIN_FETCH		(4 * 1024)

/* Region servers warn of calls with more than 5000 mutations. */
#define MAX_BATCH		4000

/* HConstants.MAX_ROW_LENGTH */
#define MAX_KEY			32767

/* Buckets are told apart by one byte. */
#define MAX_BUCKETS		256

/* Enough to meet rare columns; who wants to know all of them scans the table. */
#define MAX_SAMPLE_ROWS	1000000

static const struct config_enum_entry shape_choices[] = {
	{"row", HTABLE_SHAPE_ROW},
	{"versions", HTABLE_SHAPE_VERSIONS},
	{"cells", HTABLE_SHAPE_CELLS},
	{NULL}
};

static const struct config_enum_entry import_columns_choices[] = {
	{"qualifiers", HTABLE_IMPORT_QUALIFIERS},
	{"maps", HTABLE_IMPORT_MAPS},
	{NULL}
};

static const struct config_enum_entry import_source_choices[] = {
	{"auto", HTABLE_IMPORT_AUTO},
	{"hbase", HTABLE_IMPORT_HBASE},
	{"phoenix", HTABLE_IMPORT_PHOENIX},
	{NULL}
};

static const struct config_enum_entry case_choices[] = {
	{"keep", HTABLE_CASE_KEEP},
	{"lower", HTABLE_CASE_LOWER},
	{NULL}
};

static const struct config_enum_entry types_choices[] = {
	{"safe", HTABLE_TYPES_SAFE},
	{"guess", HTABLE_TYPES_GUESS},
	{NULL}
};

static const struct config_enum_entry encoding_choices[] = {
	{"text", HTABLE_ENCODING_TEXT},
	{"binary", HTABLE_ENCODING_BINARY},
	{"ordered", HTABLE_ENCODING_ORDERED},
	{"phoenix", HTABLE_ENCODING_PHOENIX},
	{"hive", HTABLE_ENCODING_HIVE},
	{"hive_binary", HTABLE_ENCODING_HIVE_BINARY},
	{"json", HTABLE_ENCODING_JSON},
	{NULL}
};

static const struct config_enum_entry order_choices[] = {
	{"asc", HTABLE_ORDER_ASC},
	{"desc", HTABLE_ORDER_DESC},
	{NULL}
};

static const struct config_enum_entry full_scan_choices[] = {
	{"allow", HTABLE_FULL_SCAN_ALLOW},
	{"warn", HTABLE_FULL_SCAN_WARN},
	{"error", HTABLE_FULL_SCAN_ERROR},
	{NULL}
};

static const struct config_enum_entry past_reads_choices[] = {
	{"warn", HTABLE_PAST_READS_WARN},
	{"error", HTABLE_PAST_READS_ERROR},
	{"allow", HTABLE_PAST_READS_ALLOW},
	{NULL}
};

static const struct config_enum_entry auth_choices[] = {
	{"simple", HTABLE_AUTH_SIMPLE},
	{"kerberos", HTABLE_AUTH_KERBEROS},
	{NULL}
};

static const struct config_enum_entry protection_choices[] = {
	{"authentication", RC_PROTECTION_AUTHENTICATION},
	{"integrity", RC_PROTECTION_INTEGRITY},
	{"privacy", RC_PROTECTION_PRIVACY},
	{NULL}
};

static const struct config_enum_entry partial_reads_choices[] = {
	{"error", HTABLE_PARTIAL_READS_ERROR},
	{"warn", HTABLE_PARTIAL_READS_WARN},
	{"allow", HTABLE_PARTIAL_READS_ALLOW},
	{NULL}
};

static const struct config_enum_entry write_mode_choices[] = {
	{"through", HTABLE_WRITE_THROUGH},
	{"transaction", HTABLE_WRITE_TRANSACTION},
	{NULL}
};

static const struct config_enum_entry insert_mode_choices[] = {
	{"insert", HTABLE_INSERT_MODE_INSERT},
	{"upsert", HTABLE_INSERT_MODE_UPSERT},
	{NULL}
};

static const struct config_enum_entry unique_check_choices[] = {
	{"statement", HTABLE_UNIQUE_STATEMENT},
	{"commit", HTABLE_UNIQUE_COMMIT},
	{NULL}
};

static const struct config_enum_entry durability_choices[] = {
	{"table", RC_DURABILITY_USE_DEFAULT},
	{"skip_wal", RC_DURABILITY_SKIP_WAL},
	{"async_wal", RC_DURABILITY_ASYNC_WAL},
	{"sync_wal", RC_DURABILITY_SYNC_WAL},
	{"fsync_wal", RC_DURABILITY_FSYNC_WAL},
	{NULL}
};

static const struct config_enum_entry map_encoding_choices[] = {
	{"text", HTABLE_MAP_TEXT},
	{"hex", HTABLE_MAP_HEX},
	{NULL}
};

static const struct config_enum_entry bad_value_choices[] = {
	{"error", HTABLE_ON_BAD_ERROR},
	{"null", HTABLE_ON_BAD_NULL},
	{NULL}
};

static const struct config_enum_entry bad_key_choices[] = {
	{"error", HTABLE_ON_BAD_ERROR},
	{"skip", HTABLE_ON_BAD_SKIP},
	{NULL}
};

#define IN_SERVER(field)	offsetof(HtableServerOptions, field)
#define IN_TABLE(field)		offsetof(HtableTableOptions, field)
#define IN_COLUMN(field)	offsetof(HtableColumnOptions, field)
#define IN_IMPORT(field)	offsetof(HtableImportOptions, field)
#define INHERITED(field)	.inherited = true,.offset = IN_SERVER(tables.field)

/* Why only superusers may set an option. */
#define NAMES_USER	"HBase believes the name it is told, so the name must not be the role's choice."
#define LOGS_IN		"Whoever may choose how the server process logs in to HBase acts as others, and so does whoever may lead it elsewhere."

/* Grouped by context, in the order of the reference page.  What tables inherit stands there a second time. */
static const HtableOption rows[] = {
	{ForeignServerRelationId, "quorum", HTABLE_OPTION_STRING, NULL, IN_SERVER(quorum),
		"the ZooKeeper servers of the cluster, host[:port],...; needed, unless bootstrap or storage is given; port 2181 unless given",
	.check = htable_check_servers},
	{ForeignServerRelationId, "bootstrap", HTABLE_OPTION_STRING, NULL, IN_SERVER(bootstrap),
		"in place of quorum: masters and region servers of the cluster, host[:port],...; port 16000 unless given",
	.check = htable_check_servers},
	{ForeignServerRelationId, "storage", HTABLE_OPTION_STRING, NULL, IN_SERVER(storage),
		"in place of a cluster: the folder with HBase's snapshots, file:///path; needs the role pg_read_server_files",
	.check = htable_check_storage, .names_files = true},
	{ForeignServerRelationId, "znode_parent", HTABLE_OPTION_STRING, "/hbase", IN_SERVER(znode_parent),
		"with quorum: the znode under which HBase keeps its state",
	.check = htable_check_znode_parent},
	{ForeignServerRelationId, "hosts", HTABLE_OPTION_STRING, NULL, IN_SERVER(hosts),
		"addresses of host names, name=address,...; used instead of name resolution",
	.check = htable_check_hosts},
	{ForeignServerRelationId, "auth", HTABLE_OPTION_CHOICE, "simple", IN_SERVER(auth),
		"how HBase knows the user: simple: it believes the name it is told; kerberos: it wants a proof",
	.choices = auth_choices},
	{ForeignServerRelationId, "keytab", HTABLE_OPTION_STRING, NULL, IN_SERVER(keytab),
		"with auth kerberos: the file with the key of the principal, on the machine of PostgreSQL",
	.check = htable_check_path,.superusers = LOGS_IN},
	{ForeignServerRelationId, "principal", HTABLE_OPTION_STRING, NULL, IN_SERVER(principal),
		"with auth kerberos: the principal that logs in; it acts for the roles",
	.check = htable_check_principal,.superusers = LOGS_IN},
	{ForeignServerRelationId, "service_principal", HTABLE_OPTION_STRING, "hbase/_HOST", IN_SERVER(service_principal),
		"with auth kerberos: the principal of HBase's servers; _HOST stands for the name of each; without a realm that of the host in krb5.conf, or of who logs in",
	.check = htable_check_service},
	{ForeignServerRelationId, "master_principal", HTABLE_OPTION_STRING, NULL, IN_SERVER(master_principal),
		"with auth kerberos: the principal of HBase's masters, if it differs",
	.check = htable_check_service},
	{ForeignServerRelationId, "protection", HTABLE_OPTION_CHOICE, "authentication", IN_SERVER(protection),
		"with auth kerberos: the least protection of a connection; integrity: its bytes are signed; privacy: they are encrypted, too",
	.choices = protection_choices},
	{ForeignServerRelationId, "tls", HTABLE_OPTION_BOOLEAN, "off", IN_SERVER(tls),
	"encrypt connections to HBase by TLS, and check the certificates of its servers"},
	{ForeignServerRelationId, "tls_ca", HTABLE_OPTION_STRING, NULL, IN_SERVER(tls_ca),
		"with tls: a file with the certificates of authorities that are trusted; without it those that the system trusts",
	.check = htable_check_path},
	{ForeignServerRelationId, "tls_cert", HTABLE_OPTION_STRING, NULL, IN_SERVER(tls_cert),
		"with tls: the file with our certificate, for servers that want one",
	.check = htable_check_path,.superusers = LOGS_IN},
	{ForeignServerRelationId, "tls_key", HTABLE_OPTION_STRING, NULL, IN_SERVER(tls_key),
		"with tls: the file with its key, without a passphrase",
	.check = htable_check_path,.superusers = LOGS_IN},
	{ForeignServerRelationId, "connect_timeout", HTABLE_OPTION_TIME, "10s", IN_SERVER(connect_timeout),
		"longest time to connect to a server, to ZooKeeper, or to get an answer of a bootstrap server",
	.min = 1, .max = INT_MAX},
	{ForeignServerRelationId, "rpc_timeout", HTABLE_OPTION_TIME, "60s", IN_SERVER(rpc_timeout),
		"longest time to wait for the answer of one call, which is then tried again",
	.min = 1, .max = INT_MAX},
	{ForeignServerRelationId, "operation_timeout", HTABLE_OPTION_TIME, "120s", IN_SERVER(operation_timeout),
		"longest time for one step of a scan with all its retries, after which the query fails",
	.min = 1, .max = INT_MAX},
	{ForeignServerRelationId, "max_response_size", HTABLE_OPTION_SIZE, "128MB", IN_SERVER(max_response_size),
		"largest answer, row or cell that is accepted",
	.min = MIN_RESPONSE, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "fetch_bytes", HTABLE_OPTION_SIZE, "2MB", IN_SERVER(fetch_bytes),
		"size of the answers a scan asks for; at most max_response_size",
	.min = MIN_FETCH, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "scan_window", HTABLE_OPTION_SIZE, "8MB", INHERITED(scan_window),
		"memory for rows that a scan reads ahead from several regions; less than fetch_bytes: one region after the other",
	.min = 0, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "scan_concurrency", HTABLE_OPTION_INTEGER, "4", INHERITED(scan_concurrency),
		"regions that a scan reads at a time on each region server, at most",
	.min = 1, .max = MAX_CONCURRENCY},
	{ForeignServerRelationId, "keep_connections", HTABLE_OPTION_BOOLEAN, "on", IN_SERVER(keep_connections),
	"keep connections open between transactions"},
	{ForeignServerRelationId, "full_scan", HTABLE_OPTION_CHOICE, "allow", INHERITED(full_scan),
		"whether a query may read a whole table",
	.choices = full_scan_choices},
	{ForeignServerRelationId, "past_reads", HTABLE_OPTION_CHOICE, "warn", INHERITED(past_reads),
		"what happens when HBase may have forgotten the moment that a query asks for",
	.choices = past_reads_choices},
	{ForeignServerRelationId, "partial_reads", HTABLE_OPTION_CHOICE, "error", INHERITED(partial_reads),
		"with auth kerberos: what happens when HBase hides a column family from the user",
	.choices = partial_reads_choices},
	{ForeignServerRelationId, "async_capable", HTABLE_OPTION_BOOLEAN, "on", INHERITED(async_capable),
	"scans of partitions wait together, not one after the other"},
	{ForeignServerRelationId, "use_remote_estimate", HTABLE_OPTION_BOOLEAN, "on", INHERITED(use_remote_estimate),
	"ask region servers for sizes when a query on a table is planned that was never analyzed"},
	{ForeignServerRelationId, "analyze_size", HTABLE_OPTION_SIZE, "8MB", INHERITED(analyze_size),
		"the most that ANALYZE reads of a table",
	.min = MIN_RESPONSE, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "updatable", HTABLE_OPTION_BOOLEAN, "on", INHERITED(updatable),
	"tables may be written to"},
	{ForeignServerRelationId, "truncatable", HTABLE_OPTION_BOOLEAN, "off", INHERITED(truncatable),
	"TRUNCATE may empty tables of HBase, with all of their families, for good"},
	{ForeignServerRelationId, "write_mode", HTABLE_OPTION_CHOICE, "through", INHERITED(write_mode),
		"when changes are written: transaction: by COMMIT, and ROLLBACK forgets them; through: while the statement runs, for good, which is quicker for large loads",
	.choices = write_mode_choices},
	{ForeignServerRelationId, "weak_write_check", HTABLE_OPTION_BOOLEAN, "off", IN_SERVER(weak_write_check),
	"on region servers before HBase 2.3, allow an UPDATE or DELETE that compares several cells or a NULL: the row is read again, and HBase then tests one cell only. What another program writes to the other cells in between can be overwritten or deleted without an error, and a row that it deletes can come back in part"},
	{ForeignServerRelationId, "batch_size", HTABLE_OPTION_INTEGER, "1000", INHERITED(batch_size),
		"rows that INSERT and COPY look for and write together",
	.min = 1, .max = MAX_BATCH},

	{UserMappingRelationId, "user", HTABLE_OPTION_STRING, NULL, IN_SERVER(user),
		"the HBase user to act as; without it the name of the PostgreSQL role, or who logs in by this mapping's principal",
	.check = htable_check_user,.superusers = NAMES_USER},
	{UserMappingRelationId, "keytab", HTABLE_OPTION_STRING, NULL, IN_SERVER(keytab),
		"with auth kerberos: as the server's option, for a role that logs in by itself",
	.check = htable_check_path,.superusers = LOGS_IN},
	{UserMappingRelationId, "principal", HTABLE_OPTION_STRING, NULL, IN_SERVER(principal),
		"likewise",
	.check = htable_check_principal,.superusers = LOGS_IN},

	{ForeignTableRelationId, "table_name", HTABLE_OPTION_STRING, NULL, IN_TABLE(table_name),
		"the HBase table, as namespace:table outside the default namespace; without it the name of the foreign table",
	.check = htable_check_table_name},
	{ForeignTableRelationId, "snapshot", HTABLE_OPTION_STRING, NULL, IN_TABLE(snapshot),
		"with storage: the snapshot whose files are read; needs the role pg_read_server_files",
	.check = htable_check_snapshot, .names_files = true},
	{ForeignTableRelationId, "family", HTABLE_OPTION_STRING, NULL, IN_TABLE(family),
		"the column family of columns that name none",
	.check = htable_check_family},
	{ForeignTableRelationId, "extra_families", HTABLE_OPTION_STRING, NULL, IN_TABLE(extra_families),
		"column families that count as declared although no column uses them, family,...; ALTER TABLE sets it when it drops the last column of a family",
	.check = htable_check_families},
	{ForeignTableRelationId, "former_columns", HTABLE_OPTION_STRING, NULL, IN_TABLE(former_columns),
		"the cells of dropped columns and the former names of columns, family:qualifier,name,...; ALTER TABLE maintains it, and gives none of these cells to a new column",
	.check = htable_check_entries},
	{ForeignTableRelationId, "shape", HTABLE_OPTION_CHOICE, "row", IN_TABLE(shape),
		"row: one row for each HBase row; versions: one for each row key and timestamp; cells: one for each cell",
	.choices = shape_choices},
	{ForeignTableRelationId, "max_versions", HTABLE_OPTION_INTEGER, NULL, IN_TABLE(max_versions),
		"with shapes versions and cells: how many versions of each cell are read, newest first; without it all",
	.min = 1, .max = INT_MAX},
	{ForeignTableRelationId, "as_of", HTABLE_OPTION_STRING, NULL, IN_TABLE(as_of),
		"the moment as of which the table is read: a date and time with its zone, or milliseconds since 1970",
	.check = htable_check_as_of},
	{ForeignTableRelationId, "raw", HTABLE_OPTION_BOOLEAN, "off", IN_TABLE(raw),
	"with shape cells: show delete markers too, and what is deleted or outdated but still there"},
	{ForeignTableRelationId, "encoding", HTABLE_OPTION_CHOICE, "text", IN_TABLE(encoding),
		"the encoding of columns that name none",
	.choices = encoding_choices},
	{ForeignTableRelationId, "key_prefix", HTABLE_OPTION_STRING, NULL, IN_TABLE(key_prefix),
		"bytes at which every row key of the table begins; rows of other keys are not of it; \\xNN is a byte",
	.check = htable_check_bytes},
	{ForeignTableRelationId, "salt_buckets", HTABLE_OPTION_INTEGER, NULL, IN_TABLE(salt_buckets),
		"row keys begin with a salt byte, which is made of the rest of the key and is below this number, as Apache Phoenix writes them; without it they have none",
	.min = 1, .max = MAX_BUCKETS},
	{ForeignTableRelationId, "row_marker", HTABLE_OPTION_STRING, NULL, IN_TABLE(row_marker),
		"a cell that every row has, family:qualifier; makes reading few columns cheaper and INSERT exact, which writes it; \\xNN is a byte",
	.check = htable_check_row_marker},
	{ForeignTableRelationId, "row_ttl", HTABLE_OPTION_SECONDS, NULL, IN_TABLE(row_ttl),
		"how long a row lives after its row_marker was written last, as Apache Phoenix counts it; without it rows go cell by cell, by HBase's TTL",
	.min = 1, .max = PG_INT32_MAX},
	{ForeignTableRelationId, "cache_blocks", HTABLE_OPTION_BOOLEAN, "off", IN_TABLE(cache_blocks),
	"let long scans fill the region servers' block cache, as short reads do"},
	{ForeignTableRelationId, "map_encoding", HTABLE_OPTION_CHOICE, "text", IN_TABLE(map_encoding),
		"what the values of maps are: the text of cells, or their bytes in hexadecimal",
	.choices = map_encoding_choices},
	{ForeignTableRelationId, "on_bad_value", HTABLE_OPTION_CHOICE, "error", IN_TABLE(on_bad_value),
		"what a query shows for a cell that does not decode: an error, or NULL and a warning for each scan",
	.choices = bad_value_choices},
	{ForeignTableRelationId, "on_bad_key", HTABLE_OPTION_CHOICE, "error", IN_TABLE(on_bad_key),
		"what a query shows for a row whose key does not decode: an error, or nothing and a warning for each scan",
	.choices = bad_key_choices},
	{ForeignTableRelationId, "parallel_workers", HTABLE_OPTION_INTEGER, NULL, IN_TABLE(parallel_workers),
		"how many workers a parallel scan may have, 0: it is never parallel; without it as the table's size says",
	.min = 0, .max = MAX_PARALLEL_WORKER_LIMIT},
	{ForeignTableRelationId, "read_only_reason", HTABLE_OPTION_STRING, NULL, IN_TABLE(read_only_reason),
		"with updatable off: why, as the error of a statement that writes shows it",
	.check = htable_check_reason},
	{ForeignTableRelationId, "insert_mode", HTABLE_OPTION_CHOICE, "insert", IN_TABLE(insert_mode),
		"what INSERT and COPY do where a row is there already: insert: an error; upsert: overwrite it, column by column, without looking",
	.choices = insert_mode_choices},
	{ForeignTableRelationId, "unique_check", HTABLE_OPTION_CHOICE, "statement", IN_TABLE(unique_check),
		"in a transaction with write_mode transaction: when INSERT looks whether its rows are there; commit: once for all, and COMMIT fails if one is",
	.choices = unique_check_choices},
	{ForeignTableRelationId, "durability", HTABLE_OPTION_CHOICE, "table", IN_TABLE(durability),
		"what a region server does with its log before a write counts as done; table: as the HBase table says",
	.choices = durability_choices},

	{AttributeRelationId, "column", HTABLE_OPTION_STRING, NULL, IN_COLUMN(column),
		":key, :timestamp, :as_of, :ttl, family:qualifier, a qualifier, or as a map family: or family:prefix*; with shape cells :key, :family, :qualifier, :timestamp, :ttl, :value or :type; without it the column's name is the qualifier; \\xNN is a byte",
	.check = htable_check_column},
	{AttributeRelationId, "encoding", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(encoding),
		"how the bytes are read; without it the table's option",
	.choices = encoding_choices},
	{AttributeRelationId, "order", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(order),
		"with encodings ordered and phoenix: the order in which the bytes sort; without it asc",
	.choices = order_choices},
	{AttributeRelationId, "phoenix_type", HTABLE_OPTION_STRING, NULL, IN_COLUMN(phoenix_type),
		"with encoding phoenix: the type that the column has there; without it as the SQL type says",
	.check = htable_check_phoenix_type},
	{AttributeRelationId, "map_encoding", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(map_encoding),
		"as the table's option, for this column",
	.choices = map_encoding_choices},
	{AttributeRelationId, "length", HTABLE_OPTION_INTEGER, NULL, IN_COLUMN(length),
		"of a part of the row key: its number of bytes; shorter text is filled with zero bytes; with encoding phoenix the n of BINARY(n) and CHAR(n); 1 in encodings binary and hive_binary: a smallint of one byte",
	.min = 1, .max = MAX_KEY},
	{AttributeRelationId, "element", HTABLE_OPTION_INTEGER, NULL, IN_COLUMN(element),
		"with encoding phoenix: the place of the column in its cell, where that holds all columns of a family",
	.min = 1, .max = PG_INT16_MAX},
	{AttributeRelationId, "terminator", HTABLE_OPTION_STRING, NULL, IN_COLUMN(terminator),
		"the bytes that end this part of the key; \\xNN is a byte",
	.check = htable_check_bytes},
	{AttributeRelationId, "on_bad_value", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(on_bad_value),
		"as the table's option, for this column",
	.choices = bad_value_choices},
	{AttributeRelationId, "missing", HTABLE_OPTION_STRING, NULL, IN_COLUMN(missing),
		"the bytes that the cell counts as having in rows that lack it; \\xNN is a byte; ADD COLUMN with NOT NULL and a default sets it",
	.check = htable_check_value},

	{HTABLE_IMPORT_CONTEXT, "source", HTABLE_OPTION_CHOICE, "auto", IN_IMPORT(source),
		"what says how tables are declared: the catalogue of Apache Phoenix, a sample of rows, or auto: the catalogue for the tables it knows, a sample for others",
	.choices = import_source_choices},
	{HTABLE_IMPORT_CONTEXT, "case", HTABLE_OPTION_CHOICE, "keep", IN_IMPORT(name_case),
		"of the names of tables and columns: lower puts them into lower case",
	.choices = case_choices},
	{HTABLE_IMPORT_CONTEXT, "sample_rows", HTABLE_OPTION_INTEGER, "100", IN_IMPORT(sample_rows),
		"rows of each table that are looked at to find its columns",
	.min = 1, .max = MAX_SAMPLE_ROWS},
	{HTABLE_IMPORT_CONTEXT, "types", HTABLE_OPTION_CHOICE, "safe", IN_IMPORT(types),
		"of columns that a sample shows: text or bytea, with guess also integers where all that was seen may be some",
	.choices = types_choices},
	{HTABLE_IMPORT_CONTEXT, "shape", HTABLE_OPTION_CHOICE, "row", IN_IMPORT(shape),
		"the shape of the foreign tables",
	.choices = shape_choices},
	{HTABLE_IMPORT_CONTEXT, "columns", HTABLE_OPTION_CHOICE, "qualifiers", IN_IMPORT(columns),
		"a column for each qualifier that was seen, or a map for each family",
	.choices = import_columns_choices},
};

static bool
is_option_of(const HtableOption *option, Oid context)
{
	return option->context == context || (option->inherited && context == ForeignTableRelationId);
}

/* Of the option's field in the resolved options of the context. */
static Size
offset_in(const HtableOption *option, Oid context)
{
	return option->context == context ? option->offset : option->offset - IN_SERVER(tables);
}

/* What a table inherits stands among its own options. */
static int
compare_table_fields(const void *a, const void *b)
{
	Size		x = offset_in(*(const HtableOption *const *) a, ForeignTableRelationId);
	Size		y = offset_in(*(const HtableOption *const *) b, ForeignTableRelationId);

	return (x > y) - (x < y);
}

const HtableOption **
htable_options_of(Oid context, int *n)
{
	const HtableOption **options = palloc(sizeof(HtableOption *) * lengthof(rows));

	*n = 0;
	for (int i = 0; i < lengthof(rows); i++)
	{
		if (is_option_of(&rows[i], context))
			options[(*n)++] = &rows[i];
	}
	if (context == ForeignTableRelationId)
		qsort(options, *n, sizeof(HtableOption *), compare_table_fields);
	return options;
}

const HtableOption *
htable_option_find(Oid context, const char *name)
{
	for (int i = 0; i < lengthof(rows); i++)
	{
		if (is_option_of(&rows[i], context) && strcmp(rows[i].name, name) == 0)
			return &rows[i];
	}
	return NULL;
}

DefElem *
htable_option_given(List *given, const char *name)
{
	ListCell   *lc;

	foreach(lc, given)
	{
		DefElem    *def = lfirst_node(DefElem, lc);

		if (strcmp(def->defname, name) == 0)
			return def;
	}
	return NULL;
}

/* ---- parsing ---- */

/* The choices in words, each between two of `quote`. */
char *
htable_option_choices(const HtableOption *option, const char *quote)
{
	StringInfoData buf;

	initStringInfo(&buf);
	for (const struct config_enum_entry *choice = option->choices; choice->name; choice++)
	{
		if (choice != option->choices)
			appendStringInfoString(&buf, choice[1].name ? ", " : " or ");
		appendStringInfo(&buf, "%s%s%s", quote, choice->name, quote);
	}
	return buf.data;
}

/* A bound of an option as a user would write it. */
static char *
write_number(const HtableOption *option, int number)
{
	if (option->kind == HTABLE_OPTION_TIME)
		return psprintf("%d ms", number);
	if (option->kind == HTABLE_OPTION_SECONDS)
		return psprintf("%d s", number);
	if (option->kind == HTABLE_OPTION_SIZE && number % (1024 * 1024) == 0)
		return psprintf("%d MB", number / (1024 * 1024));
	if (option->kind == HTABLE_OPTION_SIZE)
		return psprintf("%d kB", number / 1024);
	return psprintf("%d", number);
}

static int
parse_number(const HtableOption *option, const char *value)
{
	const char *hint = NULL;
	int			flags = option->kind == HTABLE_OPTION_TIME ? GUC_UNIT_MS :
		option->kind == HTABLE_OPTION_SECONDS ? GUC_UNIT_S :
		option->kind == HTABLE_OPTION_SIZE ? GUC_UNIT_BYTE : 0;
	int			number;

	if (!parse_int(value, &number, flags, &hint) || number < option->min || number > option->max)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be %s between %s and %s", option->name,
						option->kind == HTABLE_OPTION_TIME ||
						option->kind == HTABLE_OPTION_SECONDS ? "a time" :
						option->kind == HTABLE_OPTION_SIZE ? "a size" : "an integer",
						write_number(option, option->min), write_number(option, option->max)),
				 hint ? errhint("%s", _(hint)) : 0));
	return number;
}

static int
parse_choice(const HtableOption *option, const char *value)
{
	for (const struct config_enum_entry *choice = option->choices; choice->name; choice++)
	{
		if (pg_strcasecmp(choice->name, value) == 0)
			return choice->val;
	}
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("\"%s\" must be %s", option->name, htable_option_choices(option, "\""))));
}

static void
check_string(const HtableOption *option, const char *value)
{
	const char *must;
	const char *reason = option->check(value, &must);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be %s", option->name, must),
				 errdetail_internal("%s", reason)));
}

void
htable_option_parse(const HtableOption *option, const char *value, void *field)
{
	bool		boolean;

	switch (option->kind)
	{
		case HTABLE_OPTION_STRING:
			check_string(option, value);
			*(char **) field = pstrdup(value);
			break;
		case HTABLE_OPTION_BOOLEAN:
			if (!parse_bool(value, &boolean))
				ereport(ERROR,
						(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						 errmsg("\"%s\" must be a Boolean value", option->name)));
			*(bool *) field = boolean;
			break;
		case HTABLE_OPTION_INTEGER:
		case HTABLE_OPTION_TIME:
		case HTABLE_OPTION_SECONDS:
			*(int *) field = parse_number(option, value);
			break;
		case HTABLE_OPTION_SIZE:
			*(Size *) field = parse_number(option, value);
			break;
		case HTABLE_OPTION_CHOICE:
			StaticAssertStmt(sizeof(HtableShape) == sizeof(int), "enums are stored as int");
			*(int *) field = parse_choice(option, value);
			break;
	}
}

/* Defaults are parsed once: every query of a foreign table takes some hundred of them. */
static const HtableOptionValue *
parse_defaults(void)
{
	static HtableOptionValue defaults[lengthof(rows)];
	static bool parsed = false;
	MemoryContext caller = CurrentMemoryContext;

	if (parsed)
		return defaults;
	MemoryContextSwitchTo(TopMemoryContext);
	for (int i = 0; i < lengthof(rows); i++)
	{
		if (rows[i].default_value != NULL)
			htable_option_parse(&rows[i], rows[i].default_value, &defaults[i]);
	}
	MemoryContextSwitchTo(caller);
	parsed = true;
	return defaults;
}

static void
store_default(const HtableOption *option, const HtableOptionValue *value, void *field)
{
	switch (option->kind)
	{
		case HTABLE_OPTION_STRING:
			*(char **) field = value->string;
			break;
		case HTABLE_OPTION_BOOLEAN:
			*(bool *) field = value->boolean;
			break;
		case HTABLE_OPTION_SIZE:
			*(Size *) field = value->size;
			break;
		default:
			*(int *) field = value->number;
			break;
	}
}

/*
 * Fills the fields of a context's options: what is given, else the default.
 * Fields of options with neither are left as they are.
 */
void
htable_option_resolve(Oid context, List *given, void *result)
{
	const HtableOptionValue *defaults = parse_defaults();

	for (int i = 0; i < lengthof(rows); i++)
	{
		const HtableOption *option = &rows[i];
		DefElem    *def;
		void	   *field;

		if (!is_option_of(option, context))
			continue;
		def = htable_option_given(given, option->name);
		field = (char *) result + offset_in(option, context);
		if (def != NULL)
			htable_option_parse(option, defGetString(def), field);
		else if (option->default_value != NULL && option->context == context)
			store_default(option, &defaults[i], field);
	}
}
