/*
 * option.h
 *		What users set on servers, user mappings, tables and columns.
 *
 * In come the strings that PostgreSQL keeps; out come structs with every default
 * filled in.  A new option is a row in the table of option.c and a field here;
 * option_validator.c refuses bad ones when they are written.
 */
#ifndef HTABLE_OPTION_H
#define HTABLE_OPTION_H

#include "fdw/base/base.h"

/* ---- source_capabilities.c: what a source of rows can do ---- */

typedef enum HtableSourceKind
{
	HTABLE_SOURCE_SERVERS,
	HTABLE_SOURCE_SNAPSHOT
} HtableSourceKind;

/* The planner, statistics and EXPLAIN ask this, and never which kind of source it is. */
typedef struct HtableCapabilities
{
	HtableSourceKind kind;		/* It chooses the HtableSourceMethods. */
	bool		filters;		/* It tests cells, and leaves out cells or their values. */
	bool		reverse;		/* It reads in descending key order, too. */
	bool		limits;			/* It stops after a number of rows. */
	bool		aggregates;		/* It may compute aggregates. */
	bool		has_servers;	/* Servers that all processes share read several regions at a time, and can be awaited. */
	bool		has_index;		/* It tells the size of a key range without reading rows. */
	bool		shows_counters; /* EXPLAIN ANALYZE shows them without VERBOSE. */
	bool		writes;			/* Its rows can be changed and locked. */
	const char *why_read_only;	/* This sentence says why not. */
	const char *why_no_mirror;	/* It is NULL if a mirror can follow the rows. */

	Cost		call_cost;		/* A lookup costs one call, and key_cost for each key. */
	Cost		key_cost;
	Cost		row_read_cost;	/* The source finds a row, and walks over its cells. */
	Cost		cell_read_cost;
	Cost		cell_send_cost; /* The wanted cells are sent and received. */
	Cost		byte_send_cost;
} HtableCapabilities;

extern const HtableCapabilities htable_server_capabilities, htable_snapshot_capabilities;

/* ---- option_resolved.c ---- */

typedef enum HtableShape
{
	HTABLE_SHAPE_ROW,			/* one SQL row per HBase row */
	HTABLE_SHAPE_VERSIONS,		/* one SQL row per row key and timestamp */
	HTABLE_SHAPE_CELLS			/* one SQL row per cell */
} HtableShape;

typedef enum HtableEncoding
{
	HTABLE_ENCODING_TEXT,		/* UTF-8 of PostgreSQL's text form, fixed settings */
	HTABLE_ENCODING_BINARY,		/* HBase Bytes */
	HTABLE_ENCODING_ORDERED,	/* HBase OrderedBytes */
	HTABLE_ENCODING_PHOENIX,	/* the types of Apache Phoenix */
	HTABLE_ENCODING_HIVE,		/* Apache Hive's text */
	HTABLE_ENCODING_HIVE_BINARY,	/* Apache Hive's binary storage */
	HTABLE_ENCODING_JSON		/* JSON */
} HtableEncoding;

/* Of what sorts by itself: encodings "ordered" and "phoenix". */
typedef enum HtableOrder
{
	HTABLE_ORDER_NONE,			/* not given */
	HTABLE_ORDER_ASC,
	HTABLE_ORDER_DESC
} HtableOrder;

typedef enum HtableFullScan
{
	HTABLE_FULL_SCAN_ALLOW,
	HTABLE_FULL_SCAN_WARN,
	HTABLE_FULL_SCAN_ERROR
} HtableFullScan;

/* What a read of the past gets where the families may not know it any more. */
typedef enum HtablePastReads
{
	HTABLE_PAST_READS_WARN,
	HTABLE_PAST_READS_ERROR,
	HTABLE_PAST_READS_ALLOW
} HtablePastReads;

/* Who says who the user is. */
typedef enum HtableAuth
{
	HTABLE_AUTH_SIMPLE,			/* we do, and HBase believes it */
	HTABLE_AUTH_KERBEROS
} HtableAuth;

/* What a scan gets of which HBase's ACLs hide a part. */
typedef enum HtablePartialReads
{
	HTABLE_PARTIAL_READS_ERROR,
	HTABLE_PARTIAL_READS_WARN,
	HTABLE_PARTIAL_READS_ALLOW
} HtablePartialReads;

/* When changes are written. */
typedef enum HtableWriteMode
{
	HTABLE_WRITE_THROUGH,		/* while the statement runs */
	HTABLE_WRITE_TRANSACTION	/* by COMMIT */
} HtableWriteMode;

/* What INSERT does where the row is there already. */
typedef enum HtableInsertMode
{
	HTABLE_INSERT_MODE_INSERT,	/* 23505 */
	HTABLE_INSERT_MODE_UPSERT	/* it is overwritten, column by column */
} HtableInsertMode;

/* When an INSERT that waits for COMMIT looks whether its rows are there. */
typedef enum HtableUniqueCheck
{
	HTABLE_UNIQUE_STATEMENT,
	HTABLE_UNIQUE_COMMIT
} HtableUniqueCheck;

/* What to do with a cell (or key) that does not decode. */
typedef enum HtableOnBad
{
	HTABLE_ON_BAD_ERROR,
	HTABLE_ON_BAD_NULL,			/* cells: NULL, and one WARNING per scan */
	HTABLE_ON_BAD_SKIP			/* keys: leave the row out, and one WARNING per scan */
} HtableOnBad;

/* What the values of a map are made of. */
typedef enum HtableMapEncoding
{
	HTABLE_MAP_TEXT,			/* the cell's text */
	HTABLE_MAP_HEX				/* its bytes in hexadecimal */
} HtableMapEncoding;

/*
 * Options of a foreign table, resolved with the server's and the defaults; palloc'd
 * strings.  htable_fdw_options() lists them in the order of these fields.
 */
typedef struct HtableTableOptions
{
	const char *table_name;	/* without the namespace "default" */
	char	   *family;			/* NULL: none */
	char	   *extra_families; /* a list; NULL: none */
	char	   *former_columns; /* a list; NULL: none */
	char	   *snapshot;		/* NULL: region servers are asked */
	HtableShape shape;
	int			max_versions;
	char	   *as_of;			/* NULL: none */
	bool		raw;
	HtableEncoding encoding;
	char	   *key_prefix;		/* with escapes; NULL: none */
	int			salt_buckets;	/* 0: keys are not salted */
	char	   *row_marker;		/* "family:qualifier", NULL: none */
	int			row_ttl;		/* s; 0: none */
	bool		cache_blocks;
	Size		scan_window;	/* bytes */
	int			scan_concurrency;
	HtableFullScan full_scan;
	HtablePastReads past_reads;
	HtablePartialReads partial_reads;
	bool		use_remote_estimate;
	Size		analyze_size;	/* bytes */
	HtableMapEncoding map_encoding;
	HtableOnBad on_bad_value;
	HtableOnBad on_bad_key;
	int			parallel_workers;	/* -1: not given */
	bool		async_capable;
	bool		updatable;
	char	   *read_only_reason;	/* NULL: none */
	bool		truncatable;
	HtableWriteMode write_mode;
	HtableInsertMode insert_mode;
	HtableUniqueCheck unique_check;
	rc_durability durability;
	int			batch_size;		/* rows */
	const HtableCapabilities *can;	/* The options above choose the source. */
} HtableTableOptions;

/* Server and user mapping options, resolved with their defaults; palloc'd strings. */
typedef struct HtableServerOptions
{
	char	   *server_name;
	char	   *quorum;			/* NULL: bootstrap is given */
	char	   *bootstrap;		/* NULL: quorum is given */
	char	   *storage;		/* in place of both: "file:///folder" */
	char	   *znode_parent;
	char	   *hosts;			/* NULL: none */
	char	   *user;			/* HBase user of the mapping, or the role's name; NULL: who logs in */
	HtableAuth	auth;
	char	   *keytab;			/* with Kerberos: who logs in */
	char	   *principal;
	char	   *service_principal;
	char	   *master_principal;	/* NULL: the same */
	rc_protection protection;
	bool		tls;
	char	   *tls_ca;			/* NULL: what the system trusts */
	char	   *tls_cert;
	char	   *tls_key;
	int			connect_timeout;	/* ms */
	int			rpc_timeout;	/* ms */
	int			operation_timeout;	/* ms */
	Size		max_response_size;	/* bytes */
	Size		fetch_bytes;	/* bytes */
	bool		keep_connections;
	bool		weak_write_check;
	HtableTableOptions tables;	/* the options that tables inherit; the other fields are empty */
} HtableServerOptions;

/* Errors: 42704-class when there is no user mapping (core's own). */
extern HtableServerOptions *htable_server_options(Oid serverid, Oid userid);

#define HTABLE_STORAGE_SCHEME	"file://"

/* The same for reading files, which needs no user mapping.  Errors: HV00J without "storage". */
extern HtableServerOptions *htable_storage_options(Oid serverid);
extern bool htable_server_has_storage(Oid serverid);

/* Errors: 42501 unless the current role may say which files are read. */
extern void htable_option_check_reads_files(const char *option);

/* Options of one column, resolved with the table's. */
typedef struct HtableColumnOptions
{
	char	   *column;			/* NULL: not given */
	HtableEncoding encoding;
	HtableOrder order;
	char	   *phoenix_type;	/* NULL: as the SQL type says */
	HtableMapEncoding map_encoding;
	int			length;			/* 0: not given */
	int			element;		/* likewise */
	char	   *terminator;		/* with escapes; NULL: not given */
	HtableOnBad on_bad_value;
	char	   *missing;		/* with escapes; NULL: not given */
} HtableColumnOptions;

/* What an imported table shows of the families of HBase's. */
typedef enum HtableImportColumns
{
	HTABLE_IMPORT_QUALIFIERS,	/* a column for each qualifier that was seen */
	HTABLE_IMPORT_MAPS			/* a map for each family */
} HtableImportColumns;

/* Who says what an imported table is. */
typedef enum HtableImportSource
{
	HTABLE_IMPORT_AUTO,			/* Phoenix's catalogue, a sample where that knows nothing */
	HTABLE_IMPORT_HBASE,		/* a sample */
	HTABLE_IMPORT_PHOENIX		/* Phoenix's catalogue */
} HtableImportSource;

/* Names of imported tables and columns. */
typedef enum HtableImportCase
{
	HTABLE_CASE_KEEP,
	HTABLE_CASE_LOWER
} HtableImportCase;

/* Types of columns that a sample shows. */
typedef enum HtableImportTypes
{
	HTABLE_TYPES_SAFE,			/* text and bytea */
	HTABLE_TYPES_GUESS			/* and integers */
} HtableImportTypes;

/* Options of IMPORT FOREIGN SCHEMA. */
typedef struct HtableImportOptions
{
	HtableImportSource source;
	HtableImportCase name_case;
	HtableImportTypes types;
	int			sample_rows;
	HtableShape shape;
	HtableImportColumns columns;
} HtableImportOptions;

/* Errors: HV00D, 22023, 42710. */
extern HtableImportOptions *htable_import_options(List *given);

/* The name of an HBase table in its one form, the same as in HtableTableOptions.  Errors: 22023. */
extern const char *htable_option_table_name(const char *value);

/* The name of a snapshot, in UTF-8.  Errors: 22023. */
extern const char *htable_option_snapshot(const char *value);

/* Why the option `column` cannot be this, or NULL. */
extern const char *htable_option_refuses_column(const char *value);

extern HtableTableOptions *htable_table_options(Oid relid);
extern HtableColumnOptions *htable_column_options(Oid relid, AttrNumber attnum,
												  const HtableTableOptions *table);

/* The bytes that an option writes with escapes (\xNN, \\), in UTF-8. */
extern rc_bytes htable_option_bytes(const char *value);

/* Returns the comma-separated entries of an option as strings that keep their escapes.  The value may be NULL. */
extern List *htable_option_entries(const char *value);

/* The reverse of htable_option_bytes; text: the bytes as text of the database, NULL where they are none. */
extern char *htable_option_escape(rc_bytes bytes, const char *text);

/* Appends "family:qualifier" with escapes to a comma-separated list. */
extern void htable_append_column(StringInfo out, rc_bytes family, rc_bytes qualifier);

/* ---- option_check.c: strings of a certain form ---- */

/* Says in words why the value is malformed, or returns NULL; *must is what it must be. */
extern const char *htable_check_table_name(const char *value, const char **must);
extern const char *htable_check_namespace(const char *value, const char **must);
extern const char *htable_check_family(const char *value, const char **must);

/* The option of that name in a list, or NULL. */
extern DefElem *htable_option_given(List *given, const char *name);

#endif							/* HTABLE_OPTION_H */
