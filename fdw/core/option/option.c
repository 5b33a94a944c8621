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
#include "regionclient/avro.h"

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

static const struct config_enum_entry collation_choices[] = {
	{"auto", HTABLE_IMPORT_COLLATION_AUTO},
	{"C", HTABLE_IMPORT_COLLATION_C},
	{"default", HTABLE_IMPORT_COLLATION_DEFAULT},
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
	{"detect", HTABLE_TYPES_DETECT},
	{NULL}
};

#define ENCODINGS_OF_VALUES \
	{"text", HTABLE_ENCODING_TEXT}, \
	{"binary", HTABLE_ENCODING_BINARY}, \
	{"ordered", HTABLE_ENCODING_ORDERED}, \
	{"phoenix", HTABLE_ENCODING_PHOENIX}, \
	{"hive", HTABLE_ENCODING_HIVE}, \
	{"hive_binary", HTABLE_ENCODING_HIVE_BINARY}, \
	{"json", HTABLE_ENCODING_JSON}, \
	{"postgres", HTABLE_ENCODING_POSTGRES}

static const struct config_enum_entry encoding_choices[] = {ENCODINGS_OF_VALUES, {NULL}};

/* The encodings of records need a schema for each column, so they cannot be a table's default. */
static const struct config_enum_entry column_encoding_choices[] = {
	ENCODINGS_OF_VALUES,
	{"avro", HTABLE_ENCODING_AVRO},
	{"protobuf", HTABLE_ENCODING_PROTOBUF},
	{NULL}
};

static const struct config_enum_entry framing_choices[] = {
	{"none", RC_AVRO_UNFRAMED},
	{"confluent", RC_AVRO_CONFLUENT},
	{"single_object", RC_AVRO_SINGLE_OBJECT},
	{"container", RC_AVRO_CONTAINER},
	{NULL}
};

static const struct config_enum_entry spark_log_choices[] = {
	{"auto", HTABLE_SPARK_LOG_AUTO},
	{"use", HTABLE_SPARK_LOG_USE},
	{"ignore", HTABLE_SPARK_LOG_IGNORE},
	{NULL}
};

static const struct config_enum_entry union_branch_choices[] = {
	{"unnamed", HTABLE_BRANCH_UNNAMED},
	{"named", HTABLE_BRANCH_NAMED},
	{NULL}
};

static const struct config_enum_entry prefer_choices[] = {
	{"auto", HTABLE_PREFER_AUTO},
	{"field", HTABLE_PREFER_FIELD},
	{"directory", HTABLE_PREFER_DIRECTORY},
	{"equal", HTABLE_PREFER_EQUAL},
	{NULL}
};

static const struct config_enum_entry length_prefix_choices[] = {
	{"1", HTABLE_PREFIX_1},
	{"2", HTABLE_PREFIX_2},
	{"4", HTABLE_PREFIX_4},
	{"varint", HTABLE_PREFIX_VARINT},
	{"zigzag", HTABLE_PREFIX_ZIGZAG},
	{"vint", HTABLE_PREFIX_VINT},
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

static const struct config_enum_entry labels_choices[] = {
	{"auto", HTABLE_LABELS_AUTO},
	{"none", HTABLE_LABELS_NONE},
	{NULL}
};

static const struct config_enum_entry layout_choices[] = {
	{"cells", HTABLE_LAYOUT_CELLS}, {"packed", HTABLE_LAYOUT_PACKED}, {NULL}
};

static const struct config_enum_entry trust_choices[] = {
	{"auto", HTABLE_TRUST_AUTO}, {"on", HTABLE_TRUST_ON}, {"off", HTABLE_TRUST_OFF}, {NULL}
};

static const struct config_enum_entry time_range_choices[] = {
	{"auto", HTABLE_RANGE_UNKNOWN}, {"keys", HTABLE_RANGE_FINDS_KEYS}, {"cells", HTABLE_RANGE_FINDS_CELLS}, {NULL}
};

static const struct config_enum_entry delete_timestamp_choices[] = {
	{"auto", HTABLE_DELETE_TIMESTAMP_AUTO},
	{"now", HTABLE_DELETE_TIMESTAMP_NOW},
	{"cell", HTABLE_DELETE_TIMESTAMP_CELL},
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
	{"bulk", HTABLE_WRITE_BULK},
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
	{"bigint", HTABLE_MAP_BIGINT},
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

static const struct config_enum_entry format_choices[] = {
	{"jsonl", HTABLE_FORMAT_JSONL},
	{"json", HTABLE_FORMAT_JSON},
	{"avro", HTABLE_FORMAT_AVRO},
	{"csv", HTABLE_FORMAT_CSV},
	{"list", HTABLE_FORMAT_LIST},
	{NULL}
};

static const struct config_enum_entry header_choices[] = {
	{"on", HTABLE_HEADER_ON},
	{"off", HTABLE_HEADER_OFF},
	{"true", HTABLE_HEADER_ON},
	{"false", HTABLE_HEADER_OFF},
	{"match", HTABLE_HEADER_MATCH},
	{NULL}
};

static const struct config_enum_entry date_order_choices[] = {
	{"ymd", HTABLE_DATES_YMD},
	{"dmy", HTABLE_DATES_DMY},
	{"mdy", HTABLE_DATES_MDY},
	{NULL}
};

#define IN_SERVER(field)	offsetof(HtableServerOptions, field)
#define IN_TABLE(field)		offsetof(HtableTableOptions, field)
#define IN_COLUMN(field)	offsetof(HtableColumnOptions, field)
#define IN_IMPORT(field)	offsetof(HtableImportOptions, field)
#define IN_FILES(field)		offsetof(HtableFileOptions, field)
#define IN_FILE_IMPORT(field)	offsetof(HtableFileImportOptions, field)
#define INHERITED(field)	.inherited = true,.offset = IN_SERVER(tables.field)

/* Why only superusers may set an option. */
#define NAMES_USER	"HBase believes the name it is told, so the name must not be the role's choice."
#define HAS_KEYS	"Whoever may choose the keys that the server process uses can read what others may read."
#define LOGS_IN		"Whoever may choose how the server process logs in to HBase acts as others, and so does whoever may lead it elsewhere."

/* Grouped by context, in the order of the reference page.  What tables inherit stands there a second time. */
static const HtableOption rows[] = {
	{ForeignServerRelationId, "quorum", HTABLE_OPTION_STRING, NULL, IN_SERVER(quorum),
		"The cluster's ZooKeeper servers, as host[:port],... with the default port 2181. Required unless bootstrap or storage is set.",
	.check = htable_check_servers},
	{ForeignServerRelationId, "bootstrap", HTABLE_OPTION_STRING, NULL, IN_SERVER(bootstrap),
		"Masters or region servers to use instead of quorum, as host[:port],... with the default port 16000.",
	.check = htable_check_servers},
	{ForeignServerRelationId, "storage", HTABLE_OPTION_STRING, NULL, IN_SERVER(storage),
		"A directory with HBase snapshots or landing files to read instead of a cluster, as file:///path, webhdfs://host:port,.../path, swebhdfs://host:port,.../path or s3://bucket/prefix. Requires the role pg_read_server_files.",
	.check = htable_check_storage, .names_files = true},
	{ForeignServerRelationId, "endpoint", HTABLE_OPTION_STRING, NULL, IN_SERVER(endpoint),
		"With storage in S3, the server as http[s]://host[:port]. The default is Amazon S3 in the region.",
	.check = htable_check_endpoint},
	{ForeignServerRelationId, "region", HTABLE_OPTION_STRING, NULL, IN_SERVER(region),
		"With storage in S3, the bucket's region. With endpoint, the default is us-east-1.",
	.check = htable_check_region},
	{ForeignServerRelationId, "bucket_in_host", HTABLE_OPTION_BOOLEAN, "off", IN_SERVER(bucket_in_host),
	"With endpoint, addresses the bucket by host name instead of by path."},
	{ForeignServerRelationId, "s3_headers", HTABLE_OPTION_STRING, NULL, IN_SERVER(s3_headers),
		"With storage in S3, further signed headers, separated by commas.",
	.check = htable_check_s3_headers},
	{ForeignServerRelationId, "proxy", HTABLE_OPTION_STRING, NULL, IN_SERVER(proxy),
		"With storage in HDFS or S3, an HTTP proxy as http://host[:port].",
	.check = htable_check_endpoint},
	{ForeignServerRelationId, "znode_parent", HTABLE_OPTION_STRING, "/hbase", IN_SERVER(znode_parent),
		"With quorum, the znode under which HBase keeps its state.",
	.check = htable_check_znode_parent},
	{ForeignServerRelationId, "hosts", HTABLE_OPTION_STRING, NULL, IN_SERVER(hosts),
		"Addresses that replace name resolution, as name=address,...",
	.check = htable_check_hosts},
	{ForeignServerRelationId, "auth", HTABLE_OPTION_CHOICE, "simple", IN_SERVER(auth),
		"The authentication method. With simple, HBase accepts any user name.",
	.choices = auth_choices},
	{ForeignServerRelationId, "keytab", HTABLE_OPTION_STRING, NULL, IN_SERVER(keytab),
		"With auth kerberos, the keytab file of the principal, on the PostgreSQL host.",
	.check = htable_check_path,.superusers = LOGS_IN},
	{ForeignServerRelationId, "principal", HTABLE_OPTION_STRING, NULL, IN_SERVER(principal),
		"With auth kerberos, the principal that logs in and impersonates the roles.",
	.check = htable_check_principal,.superusers = LOGS_IN},
	{ForeignServerRelationId, "service_principal", HTABLE_OPTION_STRING, "hbase/_HOST", IN_SERVER(service_principal),
		"With auth kerberos, the principal of HBase's servers, with _HOST for each server's name. With storage, the default is HTTP/_HOST. The realm defaults to that of the host in krb5.conf, or of the client.",
	.check = htable_check_service},
	{ForeignServerRelationId, "master_principal", HTABLE_OPTION_STRING, NULL, IN_SERVER(master_principal),
		"With auth kerberos, the principal of HBase's masters, if it differs.",
	.check = htable_check_service},
	{ForeignServerRelationId, "protection", HTABLE_OPTION_CHOICE, "authentication", IN_SERVER(protection),
		"With auth kerberos, the minimum protection of a connection: integrity signs the traffic, and privacy also encrypts it.",
	.choices = protection_choices},
	{ForeignServerRelationId, "tls", HTABLE_OPTION_BOOLEAN, "off", IN_SERVER(tls),
	"Encrypts connections with TLS, and verifies the servers' certificates."},
	{ForeignServerRelationId, "tls_ca", HTABLE_OPTION_STRING, NULL, IN_SERVER(tls_ca),
		"With TLS, a file of trusted certificate authorities. The default is the system's.",
	.check = htable_check_path},
	{ForeignServerRelationId, "tls_cert", HTABLE_OPTION_STRING, NULL, IN_SERVER(tls_cert),
		"With TLS, the client certificate file, for servers that require one.",
	.check = htable_check_path,.superusers = LOGS_IN},
	{ForeignServerRelationId, "tls_key", HTABLE_OPTION_STRING, NULL, IN_SERVER(tls_key),
		"With TLS, the client's private key file, without a passphrase.",
	.check = htable_check_path,.superusers = LOGS_IN},
	{ForeignServerRelationId, "connect_timeout", HTABLE_OPTION_TIME, "10s", IN_SERVER(connect_timeout),
		"The timeout for connecting to a server or ZooKeeper, and for the response of a bootstrap server.",
	.min = 1, .max = INT_MAX},
	{ForeignServerRelationId, "rpc_timeout", HTABLE_OPTION_TIME, "60s", IN_SERVER(rpc_timeout),
		"The timeout for one RPC, or for a silent storage server, which is then retried.",
	.min = 1, .max = INT_MAX},
	{ForeignServerRelationId, "operation_timeout", HTABLE_OPTION_TIME, "120s", IN_SERVER(operation_timeout),
		"The timeout for one step of a scan with all its retries, after which the query fails.",
	.min = 1, .max = INT_MAX},
	{ForeignServerRelationId, "max_response_size", HTABLE_OPTION_SIZE, "128MB", IN_SERVER(max_response_size),
		"The maximum size of a response, row or cell, and of a record in a file.",
	.min = MIN_RESPONSE, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "fetch_bytes", HTABLE_OPTION_SIZE, "2MB", IN_SERVER(fetch_bytes),
		"The response size that a scan requests, up to max_response_size. A scan of many region servers may request less. A scan of few columns of a packed table triples it, and scan_window.",
	.min = MIN_FETCH, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "scan_window", HTABLE_OPTION_SIZE, "8MB", INHERITED(scan_window),
		"The memory for rows that a scan reads ahead from several regions. Below fetch_bytes, regions are read sequentially.",
	.min = 0, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "scan_concurrency", HTABLE_OPTION_INTEGER, "4", INHERITED(scan_concurrency),
		"The maximum number of regions that a scan reads concurrently on each region server.",
	.min = 1, .max = MAX_CONCURRENCY},
	{ForeignServerRelationId, "keep_connections", HTABLE_OPTION_BOOLEAN, "on", IN_SERVER(keep_connections),
	"Keeps connections open between transactions."},
	{ForeignServerRelationId, "full_scan", HTABLE_OPTION_CHOICE, "allow", INHERITED(full_scan),
		"Whether a query may read a whole table.",
	.choices = full_scan_choices},
	{ForeignServerRelationId, "past_reads", HTABLE_OPTION_CHOICE, "error", INHERITED(past_reads),
		"What happens when HBase may have discarded cells that a query with as_of needs.",
	.choices = past_reads_choices},
	{ForeignServerRelationId, "delete_timestamp", HTABLE_OPTION_CHOICE, "auto", INHERITED(delete_timestamp),
		"The timestamp of delete markers: the time of the deletion, which time travel needs (now); that of the deleted cell, which allows backdated writes afterwards (cell); or now in column families with KEEP_DELETED_CELLS, and cell in others (auto).",
	.choices = delete_timestamp_choices},
	{ForeignServerRelationId, "partial_reads", HTABLE_OPTION_CHOICE, "error", INHERITED(partial_reads),
		"What happens when the HBase user may not read a declared column family.",
	.choices = partial_reads_choices},
	{ForeignServerRelationId, "async_capable", HTABLE_OPTION_BOOLEAN, "on", INHERITED(async_capable),
	"Lets scans of partitions run concurrently."},
	{ForeignServerRelationId, "use_remote_estimate", HTABLE_OPTION_BOOLEAN, "on", INHERITED(use_remote_estimate),
	"Asks region servers for the size of a table at planning time."},
	{ForeignServerRelationId, "analyze_size", HTABLE_OPTION_SIZE, "8MB", INHERITED(analyze_size),
		"The maximum amount of data that ANALYZE receives from a table.",
	.min = MIN_RESPONSE, .max = MAX_RESPONSE},
	{ForeignServerRelationId, "updatable", HTABLE_OPTION_BOOLEAN, "on", INHERITED(updatable),
	"Allows writes."},
	{ForeignServerRelationId, "truncatable", HTABLE_OPTION_BOOLEAN, "off", INHERITED(truncatable),
	"Allows TRUNCATE, which permanently empties all families of the HBase table."},
	{ForeignServerRelationId, "write_mode", HTABLE_OPTION_CHOICE, "transaction", INHERITED(write_mode),
		"When changes are written. With transaction, COMMIT writes them and ROLLBACK discards them. With through, each statement writes them permanently. With bulk, COMMIT loads the rows of INSERT and COPY as HFiles.",
	.choices = write_mode_choices},
	{ForeignServerRelationId, "mvcc", HTABLE_OPTION_BOOLEAN, "on", INHERITED(mvcc),
		"Makes queries of exclusive tables in write_mode transaction see their snapshot, REPEATABLE READ detect lost "
		"updates, and SERIALIZABLE detect write skew. Only an explicit off lets SERIALIZABLE write other tables, "
	"without that guarantee."},
	{ForeignServerRelationId, "visibility_labels", HTABLE_OPTION_CHOICE, "auto", INHERITED(visibility_labels),
		"With auto, statements that change or delete existing rows are refused if the cluster has visibility labels. "
		"none vouches that the table's cells have no labels.",
	.choices = labels_choices},
	{ForeignServerRelationId, "bulk_storage", HTABLE_OPTION_STRING, NULL, IN_SERVER(bulk_storage),
		"For write_mode bulk, the foreign server in whose storage HFiles are staged. Requires the role pg_write_server_files.",
	.check = htable_check_bulk_storage, .writes_files = true},
	{ForeignServerRelationId, "bulk_url", HTABLE_OPTION_STRING, NULL, IN_SERVER(bulk_url),
		"The URL by which region servers read that storage, if it does not contain HBase's root directory.",
	.check = htable_check_bulk_url, .writes_files = true},
	{ForeignServerRelationId, "move_layout", HTABLE_OPTION_CHOICE, "packed", IN_SERVER(move_layout),
		"How htable_move stores a row. With cells, each column has its own cell. With packed, the columns share one "
		"cell, which is smaller and faster.",
	.choices = layout_choices},
	{ForeignServerRelationId, "original_tables", HTABLE_OPTION_STRING, NULL, IN_SERVER(original_tables),
		"The HBase tables of which htable_restore has made clones. It sets this option, which keeps the database from "
		"changing them, and from creating, altering or dropping tables outside the clones' namespace.",
	.check = htable_check_original_tables},
	{ForeignServerRelationId, "compression", HTABLE_OPTION_STRING, NULL, IN_SERVER(compression),
		"The codec, such as GZ, LZ4, SNAPPY or ZSTD, of the HBase tables that moves and index builds create. "
		"Choose GZ, or a codec that the cluster's tables already use, since a region server aborts if it cannot load "
		"a codec's native library.",
	.check = htable_check_codec},
	{ForeignServerRelationId, "unbuilt_indexes", HTABLE_OPTION_BOOLEAN, "off", IN_SERVER(unbuilt_indexes),
		"Keeps only the definition of a non-unique index that HBase cannot build, instead of refusing it. "
	"Searches that need the index scan the table."},
	{ForeignServerRelationId, "bulk_skips_peers", HTABLE_OPTION_BOOLEAN, "off", INHERITED(bulk_skips_peers),
	"Allows write_mode bulk for a replicated column family, although replication peers may not get the rows."},
	{ForeignServerRelationId, "weak_write_check", HTABLE_OPTION_BOOLEAN, "off", IN_SERVER(weak_write_check),
	"On region servers before HBase 2.3, allows an UPDATE or DELETE that compares several cells or a NULL: the row is reread, and HBase then tests only one cell. What another client writes to the other cells in between can be lost without an error, and a row that it deletes can partly reappear."},
	{ForeignServerRelationId, "batch_size", HTABLE_OPTION_INTEGER, "1000", INHERITED(batch_size),
		"The number of rows that INSERT and COPY look up and write together. If it is not set, a large cluster "
		"raises the default to 32 rows per region server.",
	.min = 1, .max = MAX_BATCH},

	{UserMappingRelationId, "user", HTABLE_OPTION_STRING, NULL, IN_SERVER(user),
		"The HBase or HDFS user to act as. The default is the role's name, or the user of this mapping's principal.",
	.check = htable_check_user,.superusers = NAMES_USER},
	{UserMappingRelationId, "keytab", HTABLE_OPTION_STRING, NULL, IN_SERVER(keytab),
		"With auth kerberos, the keytab file of a role that logs in by itself.",
	.check = htable_check_path,.superusers = LOGS_IN},
	{UserMappingRelationId, "principal", HTABLE_OPTION_STRING, NULL, IN_SERVER(principal),
		"With auth kerberos, the principal of a role that logs in by itself.",
	.check = htable_check_principal,.superusers = LOGS_IN},
	{UserMappingRelationId, "credentials_file", HTABLE_OPTION_STRING, NULL, IN_SERVER(credentials_file),
		"With storage in S3, a file in the format of AWS's credentials file, on the PostgreSQL host. Without it, requests are anonymous.",
	.check = htable_check_path,.superusers = HAS_KEYS},
	{UserMappingRelationId, "profile", HTABLE_OPTION_STRING, "default", IN_SERVER(profile),
		"The profile in credentials_file.",
	.check = htable_check_profile,.superusers = HAS_KEYS},

	{ForeignTableRelationId, "table_name", HTABLE_OPTION_STRING, NULL, IN_TABLE(table_name),
		"The HBase table, as table or namespace:table. The default is the foreign table's name.",
	.check = htable_check_table_name},
	{ForeignTableRelationId, "snapshot", HTABLE_OPTION_STRING, NULL, IN_TABLE(snapshot),
		"With storage, the snapshot to read. Requires the role pg_read_server_files.",
	.check = htable_check_snapshot, .names_files = true},
	{ForeignTableRelationId, "family", HTABLE_OPTION_STRING, NULL, IN_TABLE(family),
		"The default column family of the columns.",
	.check = htable_check_family},
	{ForeignTableRelationId, "extra_families", HTABLE_OPTION_STRING, NULL, IN_TABLE(extra_families),
		"Column families that count as declared although no column uses them, as family,... ALTER TABLE sets it when it drops a family's last column.",
	.check = htable_check_families},
	{ForeignTableRelationId, "former_columns", HTABLE_OPTION_STRING, NULL, IN_TABLE(former_columns),
		"The cells of dropped columns and the former names of columns, as family:qualifier,name,... ALTER TABLE "
		"maintains it, so that a new column does not show the data of an old one.",
	.check = htable_check_entries},
	{ForeignTableRelationId, "shape", HTABLE_OPTION_CHOICE, "row", IN_TABLE(shape),
		"What one SQL row shows: an HBase row (row), a row key with a timestamp (versions), or a cell (cells).",
	.choices = shape_choices},
	{ForeignTableRelationId, "max_versions", HTABLE_OPTION_INTEGER, NULL, IN_TABLE(max_versions),
		"With shapes versions and cells, how many of each cell's newest versions are read. The default is all, "
		"but 1 in shape cells without :timestamp or raw.",
	.min = 1, .max = INT_MAX},
	{ForeignTableRelationId, "as_of", HTABLE_OPTION_STRING, NULL, IN_TABLE(as_of),
		"The point in time at which the table is read, as a timestamp with time zone or as milliseconds since 1970.",
	.check = htable_check_as_of},
	{ForeignTableRelationId, "raw", HTABLE_OPTION_BOOLEAN, "off", IN_TABLE(raw),
	"With shape cells, also shows delete markers, and deleted or outdated cells that HBase still stores."},
	{ForeignTableRelationId, "encoding", HTABLE_OPTION_CHOICE, "text", IN_TABLE(encoding),
		"The default encoding of the columns.",
	.choices = encoding_choices},
	{ForeignTableRelationId, "key", HTABLE_OPTION_STRING, NULL, IN_TABLE(key),
		"The columns of the row key in their order, separated by commas. By default they are those with the option column ':key', in column order.",
	.check = htable_check_key},
	{ForeignTableRelationId, "indexes", HTABLE_OPTION_STRING, NULL, IN_TABLE(indexes),
		"Foreign tables of the same schema that are secondary indexes of this one, separated by commas.",
	.check = htable_check_indexes},
	{ForeignTableRelationId, "index_definitions", HTABLE_OPTION_STRING, NULL, IN_TABLE(index_definitions),
		"The indexes that CREATE INDEX has made, as JSON. Only CREATE INDEX, DROP INDEX and a restore set it.",
	.check = htable_check_index_definitions},
	{ForeignTableRelationId, "key_prefix", HTABLE_OPTION_STRING, NULL, IN_TABLE(key_prefix),
		"Restricts the table to row keys that begin with these bytes. \\xNN is a byte.",
	.check = htable_check_bytes},
	{ForeignTableRelationId, "salt_buckets", HTABLE_OPTION_INTEGER, NULL, IN_TABLE(salt_buckets),
		"The number of buckets, if row keys begin with a salt byte as in Apache Phoenix.",
	.min = 1, .max = MAX_BUCKETS},
	{ForeignTableRelationId, "row_marker", HTABLE_OPTION_STRING, NULL, IN_TABLE(row_marker),
		"A cell that INSERT and UPDATE write into each row, as family:qualifier. It allows rows with only a key, "
		"and lets only one of several concurrent inserts of a key succeed. \\xNN is a byte.",
	.check = htable_check_row_marker},
	{ForeignTableRelationId, "trust_row_marker", HTABLE_OPTION_CHOICE, "auto", IN_TABLE(trust_row_marker),
		"Whether queries may rely on every row having the row_marker, and so read less. auto relies on it in moved "
		"tables, in Phoenix's tables with numbered columns, and with row_ttl unless the marker is _0.",
	.choices = trust_choices},
	{ForeignTableRelationId, "trust_time_range", HTABLE_OPTION_CHOICE, "auto", IN_TABLE(trust_time_range),
		"Lets HBase apply an upper bound on :timestamp, where auto asks the master. keys vouches that no column family "
		"has NEW_VERSION_BEHAVIOR. cells also vouches that none has KEEP_DELETED_CELLS or MIN_VERSIONS, and that no "
		"column has ever had more versions than VERSIONS.",
	.choices = time_range_choices},
	{ForeignTableRelationId, "element_widths", HTABLE_OPTION_STRING, NULL, IN_TABLE(element_widths),
		"Marks the row_marker as a packed cell, and lists the bytes of its elements of fixed width, such as 4,8. "
		"Written rows keep room for those that no column declares. A move sets it.",
	.check = htable_check_widths},
	{ForeignTableRelationId, "row_ttl", HTABLE_OPTION_SECONDS, NULL, IN_TABLE(row_ttl),
		"How long a row lives after its row_marker was last written, as in Apache Phoenix. By default only HBase's TTL of cells applies.",
	.min = 1, .max = PG_INT32_MAX},
	{ForeignTableRelationId, "phoenix_imported", HTABLE_OPTION_BOOLEAN, "off", IN_TABLE(phoenix_imported),
	"Set by an import with another collation than C, so that the table is compared with Phoenix's catalog as strictly as other imports."},
	{ForeignTableRelationId, "cache_blocks", HTABLE_OPTION_BOOLEAN, "off", IN_TABLE(cache_blocks),
	"Lets long scans fill the region servers' block cache, as short reads do."},
	{ForeignTableRelationId, "map_encoding", HTABLE_OPTION_CHOICE, "text", IN_TABLE(map_encoding),
		"Whether maps show cells as text, hexadecimal bytes or counters.",
	.choices = map_encoding_choices},
	{ForeignTableRelationId, "schema", HTABLE_OPTION_STRING, NULL, IN_TABLE(schema),
		"The schema of the columns that have the option schema ':table'. It may be larger than a column's.",
	.check = htable_check_schema_text},
	{ForeignTableRelationId, "null", HTABLE_OPTION_STRING, NULL, IN_TABLE(null),
		"The bytes of a cell that mean NULL. They do not apply to row keys and maps. \\xNN is a byte.",
	.check = htable_check_value},
	{ForeignTableRelationId, "on_bad_value", HTABLE_OPTION_CHOICE, "error", IN_TABLE(on_bad_value),
		"Whether an undecodable cell is an error, or NULL with one warning per scan.",
	.choices = bad_value_choices},
	{ForeignTableRelationId, "on_bad_key", HTABLE_OPTION_CHOICE, "error", IN_TABLE(on_bad_key),
		"Whether a row with an undecodable key is an error, or skipped with one warning per scan.",
	.choices = bad_key_choices},
	{ForeignTableRelationId, "parallel_workers", HTABLE_OPTION_INTEGER, NULL, IN_TABLE(parallel_workers),
		"The number of workers of a parallel scan; 0 disables them. The default depends on the table's size.",
	.min = 0, .max = MAX_PARALLEL_WORKER_LIMIT},
	{ForeignTableRelationId, "read_only_reason", HTABLE_OPTION_STRING, NULL, IN_TABLE(read_only_reason),
		"With updatable off, the reason that the error of a write shows.",
	.check = htable_check_reason},
	{ForeignTableRelationId, "local_definition", HTABLE_OPTION_STRING, NULL, IN_TABLE(local_definition),
		"The primary key and storage parameters of a moved table, as JSON. htable_move sets it, and htable_move_back restores them.",
	.check = htable_check_definition},
	{ForeignTableRelationId, "added_parent", HTABLE_OPTION_STRING, NULL, IN_TABLE(added_parent),
		"Marks the partition of htable_add_parent. The value is table_name if the function has also added that "
		"option, and otherwise true.",
	.check = htable_check_reason},
	{ForeignTableRelationId, "backup_identity", HTABLE_OPTION_STRING, NULL, IN_TABLE(backup_identity),
		"The database in which the table is backed up. htable_backup sets it, and it fences the table in any copy.",
	.check = htable_check_reason},
	{ForeignTableRelationId, "insert_mode", HTABLE_OPTION_CHOICE, "insert", IN_TABLE(insert_mode),
		"What INSERT and COPY do with an existing row: insert raises an error, and upsert overwrites its columns without checking.",
	.choices = insert_mode_choices},
	{ForeignTableRelationId, "unique_check", HTABLE_OPTION_CHOICE, "statement", IN_TABLE(unique_check),
		"When INSERT checks for existing keys in a transaction block with write_mode transaction: in each statement, or once at COMMIT.",
	.choices = unique_check_choices},
	{ForeignTableRelationId, "exclusive", HTABLE_OPTION_BOOLEAN, "off", IN_TABLE(exclusive),
	"Declares that only this PostgreSQL server writes the HBase table. With write_mode transaction, COMMIT is then "
	"atomic and faster, and the table can have indexes."},
	{ForeignTableRelationId, "durability", HTABLE_OPTION_CHOICE, "table", IN_TABLE(durability),
		"How a region server writes its WAL before it acknowledges a write; table uses the HBase table's setting.",
	.choices = durability_choices},

	{AttributeRelationId, "column", HTABLE_OPTION_STRING, NULL, IN_COLUMN(column),
		"What the column shows: :key, :timestamp, :as_of, :ttl, family:qualifier, a qualifier, or a map (family: or family:prefix*). Shape cells has :key, :family, :qualifier, :timestamp, :ttl, :value and :type. Files have fields, :file, :size, :modified, :number, :line, :record and :error. The default qualifier or field is the column's name. \\xNN is a byte.",
	.check = htable_check_column},
	{AttributeRelationId, "encoding", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(encoding),
		"How the bytes are decoded. The default is the table's option.",
	.choices = column_encoding_choices},
	{AttributeRelationId, "order", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(order),
		"The sort order of the bytes. In binary, and in text with an epoch format, desc is Long.MAX_VALUE minus the number. The default is asc.",
	.choices = order_choices},
	{AttributeRelationId, "phoenix_type", HTABLE_OPTION_STRING, NULL, IN_COLUMN(phoenix_type),
		"With encoding phoenix, the column's Phoenix type. The default follows from the SQL type.",
	.check = htable_check_phoenix_type},
	{AttributeRelationId, "map_encoding", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(map_encoding),
		"Overrides the table's option.",
	.choices = map_encoding_choices},
	{AttributeRelationId, "length", HTABLE_OPTION_INTEGER, NULL, IN_COLUMN(length),
		"The size of a row key part in bytes; shorter text is padded with zero bytes. With encoding phoenix it is the "
		"n of BINARY(n) and CHAR(n); with phoenix_type VARCHAR it limits the characters written to a cell. "
		"With binary and hive_binary, 1 declares a one-byte smallint. "
		"With postgres, 8 stores an integer as a bigint. "
		"With unsigned or an epoch format it is the size of the integer.",
	.min = 1, .max = MAX_KEY},
	{AttributeRelationId, "unsigned", HTABLE_OPTION_BOOLEAN, NULL, IN_COLUMN(is_unsigned),
	"With encoding binary, declares an unsigned big-endian integer of length bytes, from 1 to 7."},
	{AttributeRelationId, "derived", HTABLE_OPTION_BOOLEAN, NULL, IN_COLUMN(derived),
	"Vouches that no program changes the cells from which this key part is generated, "
	"so that a search by them computes it."},
	{AttributeRelationId, "length_prefix", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(length_prefix),
		"How the length in front of this row key part is written: in 1, 2 or 4 big-endian bytes, as a varint of Protocol Buffers without or with zigzag, or as Hadoop's VInt.",
	.choices = length_prefix_choices},
	{AttributeRelationId, "element", HTABLE_OPTION_INTEGER, NULL, IN_COLUMN(element),
		"The column's number within a cell that holds several columns, as in packed tables and Phoenix's immutable ones.",
	.min = 1, .max = PG_INT16_MAX},
	{AttributeRelationId, "position", HTABLE_OPTION_INTEGER, NULL, IN_COLUMN(position),
		"The byte offset at which an element of fixed width begins in every row's cell, so that region servers can "
		"filter by it.",
	.min = 1, .max = PG_INT16_MAX},
	{AttributeRelationId, "terminator", HTABLE_OPTION_STRING, NULL, IN_COLUMN(terminator),
		"The bytes that end this row key part. \\xNN is a byte.",
	.check = htable_check_bytes},
	{AttributeRelationId, "on_bad_value", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(on_bad_value),
		"Overrides the table's option.",
	.choices = bad_value_choices},
	{AttributeRelationId, "missing", HTABLE_OPTION_STRING, NULL, IN_COLUMN(missing),
		"The bytes that are used where a row lacks the cell. ADD COLUMN with NOT NULL and a default sets it. \\xNN is a byte.",
	.check = htable_check_value},
	{AttributeRelationId, "format", HTABLE_OPTION_STRING, NULL, IN_COLUMN(format),
		"Declares that all values are stored in one format: canonical, zeros for zero-padded digits, a date pattern "
		"such as YYYYMMDD, epoch_days, epoch_seconds, epoch_milliseconds, epoch_microseconds or epoch_nanoseconds. "
		"Files accept only the epoch formats.",
	.check = htable_check_format},
	{AttributeRelationId, "null", HTABLE_OPTION_STRING, NULL, IN_COLUMN(null),
		"Overrides the table's option.",
	.check = htable_check_value},
	{AttributeRelationId, "schema", HTABLE_OPTION_STRING, NULL, IN_COLUMN(schema),
		"With encoding avro, the writer's schema, or a JSON object of numbered schemas; with protobuf, "
		"a FileDescriptorSet in base64. :table refers to the table's option.",
	.check = htable_check_schema_text},
	{AttributeRelationId, "message", HTABLE_OPTION_STRING, NULL, IN_COLUMN(message),
		"With encoding protobuf, the name of the message, including its package.",
	.check = htable_check_schema_text},
	{AttributeRelationId, "framing", HTABLE_OPTION_CHOICE, "none", IN_COLUMN(framing),
		"What surrounds the record in a cell. With encoding protobuf, omit it or choose confluent.",
	.choices = framing_choices},
	{AttributeRelationId, "schema_id", HTABLE_OPTION_STRING, NULL, IN_COLUMN(schema_id),
		"With framing confluent, the IDs of the schemas that are accepted, separated by commas. By default all are.",
	.check = htable_check_schema_ids},
	{AttributeRelationId, "union_branch", HTABLE_OPTION_CHOICE, NULL, IN_COLUMN(union_branch),
		"With encoding avro, whether JSON names the branch of a union. "
		"The default is unnamed, with a message if branches look alike.",
	.choices = union_branch_choices},
	{AttributeRelationId, "force_null", HTABLE_OPTION_BOOLEAN, "off", IN_COLUMN(force_null),
	"With format csv, reads the null string as NULL even if it is quoted."},
	{AttributeRelationId, "force_not_null", HTABLE_OPTION_BOOLEAN, "off", IN_COLUMN(force_not_null),
	"With format csv, reads the null string as text even if it is not quoted."},
	{AttributeRelationId, "prefer", HTABLE_OPTION_CHOICE, "auto", IN_COLUMN(prefer),
		"In files, whether a field or its partition directory is shown. With equal, they must agree.",
	.choices = prefer_choices},
	{AttributeRelationId, "inferred", HTABLE_OPTION_BOOLEAN, "off", IN_COLUMN(inferred),
		"In files, marks a column that an import has chosen. It refuses later values that its type would change, "
		"such as 007."},

	{HTABLE_IMPORT_CONTEXT, "source", HTABLE_OPTION_CHOICE, "auto", IN_IMPORT(source),
		"Where definitions come from: Apache Phoenix's catalog (phoenix), a sample of rows (hbase), or the catalog if it has the table and otherwise a sample (auto).",
	.choices = import_source_choices},
	{HTABLE_IMPORT_CONTEXT, "case", HTABLE_OPTION_CHOICE, "keep", IN_IMPORT(name_case),
		"Whether table and column names are converted to lower case.",
	.choices = case_choices},
	{HTABLE_IMPORT_CONTEXT, "collation", HTABLE_OPTION_CHOICE, "auto", IN_IMPORT(collation),
		"The collation of text keys, and of all text columns of Apache Phoenix. auto is the database's, except that "
		"keys in ASCII and those of Phoenix get C if the database does not sort by bytes.",
	.choices = collation_choices},
	{HTABLE_IMPORT_CONTEXT, "sample_rows", HTABLE_OPTION_INTEGER, "10000", IN_IMPORT(sample_rows),
		"The number of rows per table that are sampled to find its columns.",
	.min = 1, .max = MAX_SAMPLE_ROWS},
	{HTABLE_IMPORT_CONTEXT, "types", HTABLE_OPTION_CHOICE, "safe", IN_IMPORT(types),
		"With safe, sampled columns are text or bytea. With guess, they may be integers. With detect, they may have any type.",
	.choices = types_choices},
	{HTABLE_IMPORT_CONTEXT, "shape", HTABLE_OPTION_CHOICE, "row", IN_IMPORT(shape),
		"The shape of the foreign tables. Unless this or columns is given, a table whose qualifiers are all data gets "
		"cells.",
	.choices = shape_choices},
	{HTABLE_IMPORT_CONTEXT, "columns", HTABLE_OPTION_CHOICE, "qualifiers", IN_IMPORT(columns),
		"Whether to declare a column for each sampled qualifier, or a map for each family. Unless this is given, "
		"empty families and qualifiers that are data get maps.",
	.choices = import_columns_choices},

	{HTABLE_FILE_CONTEXT, "path", HTABLE_OPTION_STRING, NULL, IN_FILES(path),
		"A file, a directory or a pattern below the server's storage. Requires the role pg_read_server_files.",
	.check = htable_check_pattern, .names_files = true},
	{HTABLE_FILE_CONTEXT, "format", HTABLE_OPTION_CHOICE, NULL, IN_FILES(format),
		"The format of the files; list shows a row for each file. The default follows from the extension in path.",
	.choices = format_choices},
	{HTABLE_FILE_CONTEXT, "encoding", HTABLE_OPTION_STRING, "utf8", IN_FILES(encoding),
		"The character set of text files without a byte-order mark: one of PostgreSQL's, utf16le or utf16be.",
	.check = htable_check_charset},
	{HTABLE_FILE_CONTEXT, "skip_lines", HTABLE_OPTION_INTEGER, "0", IN_FILES(skip_lines),
		"The number of lines that are ignored at the beginning of each text file. Unless it is set, titles above a CSV header are detected.",
	.min = 0, .max = INT_MAX},
	{HTABLE_FILE_CONTEXT, "header", HTABLE_OPTION_CHOICE, "on", IN_FILES(header),
		"With format csv, whether the first line names the fields. Without it, fields match columns by position; match requires the columns' names in their order.",
	.choices = header_choices},
	{HTABLE_FILE_CONTEXT, "delimiter", HTABLE_OPTION_STRING, NULL, IN_FILES(delimiter),
		"With format csv, the character between fields. Unless it is set, it is detected from the header, or else is a comma, or a tab if path ends in .tsv.",
	.check = htable_check_character},
	{HTABLE_FILE_CONTEXT, "quote", HTABLE_OPTION_STRING, "\"", IN_FILES(quote),
		"With format csv, the character around quoted fields; empty for none, as in Hive's text. If it is given, unquoted fields may contain it.",
	.check = htable_check_quote},
	{HTABLE_FILE_CONTEXT, "escape", HTABLE_OPTION_STRING, NULL, IN_FILES(escape),
		"With format csv, the character before a quote within a quoted field, or without quoting before a delimiter. The default is the quote.",
	.check = htable_check_character},
	{HTABLE_FILE_CONTEXT, "null", HTABLE_OPTION_STRING, NULL, IN_FILES(null),
		"With format csv, the unquoted string that means NULL. The default is the empty string.",
	.check = htable_check_null},
	{HTABLE_FILE_CONTEXT, "decimal_separator", HTABLE_OPTION_STRING, ".", IN_FILES(decimal_separator),
		"The point or comma in numbers that are written as strings or CSV fields. Unless it is set, it is detected in CSV files.",
	.check = htable_check_decimal_separator},
	{HTABLE_FILE_CONTEXT, "date_order", HTABLE_OPTION_CHOICE, "ymd", IN_FILES(date_order),
		"The order of day and month in dates that end with the year, such as 01/02/2024. Unless it is set, it is detected in CSV files.",
	.choices = date_order_choices},
	{HTABLE_FILE_CONTEXT, "on_bad_value", HTABLE_OPTION_CHOICE, "error", IN_FILES(on_bad_value),
		"Whether a malformed record or value is an error, or NULL.",
	.choices = bad_value_choices},
	{HTABLE_FILE_CONTEXT, "union_branch", HTABLE_OPTION_CHOICE, NULL, IN_FILES(union_branch),
		"With format avro, whether JSON names the branch of a union. "
		"It is required if branches look alike.",
	.choices = union_branch_choices},
	{HTABLE_FILE_CONTEXT, "spark_log", HTABLE_OPTION_CHOICE, "auto", IN_FILES(spark_log),
		"Whether files that the log of Spark's streaming sink lacks are skipped. With auto, those that another job may "
		"have written are an error.",
	.choices = spark_log_choices},
	{HTABLE_FILE_CONTEXT, "parallel_workers", HTABLE_OPTION_INTEGER, NULL, IN_FILES(parallel_workers),
		"The number of workers that share the files; 0 disables them. The default depends on the files' size.",
	.min = 0, .max = MAX_PARALLEL_WORKER_LIMIT},

	{HTABLE_FILE_IMPORT_CONTEXT, "schema_file", HTABLE_OPTION_STRING, NULL, IN_FILE_IMPORT(schema_file),
		"An Avro schema (.avsc) below the server's storage, which is read instead of the files.",
	.check = htable_check_pattern, .names_files = true},
	{HTABLE_FILE_IMPORT_CONTEXT, "sample_rows", HTABLE_OPTION_INTEGER, NULL, IN_FILE_IMPORT(sample_rows),
		"The number of text records, or of Avro files, that are read to find the columns. The default is all.",
	.min = 1, .max = MAX_SAMPLE_ROWS},
	{HTABLE_FILE_IMPORT_CONTEXT, "case", HTABLE_OPTION_CHOICE, "keep", IN_FILE_IMPORT(name_case),
		"Whether column names are converted to lower case.",
	.choices = case_choices},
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

bool
htable_option_is_on(const DefElem *option)
{
	bool		is_on;

	return option != NULL && parse_bool(strVal(option->arg), &is_on) && is_on;
}
