/*
 * option.h
 *		The options of foreign servers, user mappings, foreign tables and columns.
 *
 * The option strings in the catalogs are resolved into structs with every default filled in.  A new option needs a
 * row in the table of option.c and a field here.  option_validator.c rejects bad values when they are set.
 */
#ifndef HTABLE_OPTION_H
#define HTABLE_OPTION_H

#include "fdw/core/base/base.h"

/* ---- source_capabilities.c: what a source of rows can do ---- */

typedef enum HtableSourceKind
{
	HTABLE_SOURCE_SERVERS,
	HTABLE_SOURCE_SNAPSHOT
} HtableSourceKind;

/*
 * The features and costs of a source of rows.  The planner, statistics and EXPLAIN test these, never the source's
 * kind.
 */
typedef struct HtableCapabilities
{
	HtableSourceKind kind;		/* Selects the HtableSourceMethods. */
	bool		filters;		/* The source can filter by cells, and omit cells or their values. */
	bool		reverse;		/* The source can also read in descending key order. */
	bool		limits;			/* The source can stop after a number of rows. */
	bool		aggregates;		/* The source may be able to compute aggregates. */
	bool		has_servers;	/* Servers shared by all processes read several regions at once, and can be awaited. */
	bool		has_index;		/* The source knows the size of a key range without reading rows. */
	bool		seeks_slowly;	/* Each seek to another key takes a network round trip. */
	bool		shows_counters;	/* EXPLAIN ANALYZE shows the source's counters without VERBOSE. */
	bool		writes;			/* The source's rows can be changed and locked. */
	const char *why_read_only;	/* Sentence that says why `writes` is false. */
	const char *why_no_mirror;	/* Why a mirror cannot replicate this source; NULL if it can. */

	Cost		call_cost;		/* Cost of one call; a lookup costs this plus key_cost for each key. */
	Cost		key_cost;
	Cost		list_key_cost;	/* Cost of each further key of a list, and of each salt bucket. */
	Cost		row_read_cost;	/* Cost for the source to find one row. */
	Cost		cell_read_cost;	/* Cost for the source to step over one cell. */
	Cost		cell_send_cost;	/* Cost of sending and receiving one requested cell. */
	Cost		byte_send_cost;
} HtableCapabilities;

extern const HtableCapabilities htable_server_capabilities, htable_snapshot_capabilities,
	htable_remote_snapshot_capabilities;

/* ---- option_format.c ---- */

/* Maximum length of the column option "format"; an ISO timestamp needs half of it. */
#define HTABLE_FORMAT_OPTION_MAX_LEN		64

/*
 * Buffer size for a value written in any "format".  Only the fraction of a second has more digits than its keyword has
 * letters.
 */
#define HTABLE_SPELLING_SIZE	(HTABLE_FORMAT_OPTION_MAX_LEN + 6)

typedef enum HtableDateField
{
	HTABLE_DATE_YEAR, HTABLE_DATE_MONTH, HTABLE_DATE_DAY, HTABLE_DATE_HOUR, HTABLE_DATE_MINUTE, HTABLE_DATE_SECOND,
	HTABLE_DATE_FRACTION, HTABLE_DATE_FIELDS
} HtableDateField;

typedef struct HtableValueFormat
{
	enum
	{
		HTABLE_SPELL_CANONICAL, HTABLE_SPELL_DIGITS, HTABLE_SPELL_EPOCH, HTABLE_SPELL_PATTERN
	}			kind;
	int64		unit;			/* Microseconds in one step of an epoch format. */
	bool		in_nanoseconds;	/* The epoch format stores 1000 for each step. */
	int			width;			/* Length in bytes of a value in a format of zeros or a date pattern. */

	/* The remaining fields apply only to date patterns. */
	char		text[HTABLE_SPELLING_SIZE];	/* Template of a formatted date, with zeros in all fields. */
	int			offsets[HTABLE_DATE_FIELDS];
	int			digits[HTABLE_DATE_FIELDS];	/* Number of digits of each field; 0 if the field is absent. */
	int			first;			/* Coarsest HtableDateField in the pattern. */
	int			last;			/* Finest HtableDateField in the pattern. */
	bool		is_unordered;	/* A date field precedes a coarser one, so the text does not sort by time. */
} HtableValueFormat;

/* Parses the column option "format".  Returns why it is malformed, or NULL. */
extern const char *htable_parse_format_option(const char *value, HtableValueFormat *format);

/* ---- option_resolved.c ---- */

typedef enum HtableShape
{
	HTABLE_SHAPE_ROW,			/* Each HBase row is one SQL row. */
	HTABLE_SHAPE_VERSIONS,		/* Each pair of row key and timestamp is one SQL row. */
	HTABLE_SHAPE_CELLS			/* Each cell is one SQL row. */
} HtableShape;

typedef enum HtableEncoding
{
	HTABLE_ENCODING_TEXT,		/* PostgreSQL's text form in UTF-8, with fixed settings. */
	HTABLE_ENCODING_BINARY,		/* The format of HBase's class Bytes. */
	HTABLE_ENCODING_ORDERED,	/* The format of HBase's class OrderedBytes. */
	HTABLE_ENCODING_PHOENIX,
	HTABLE_ENCODING_HIVE,
	HTABLE_ENCODING_HIVE_BINARY,
	HTABLE_ENCODING_JSON,
	HTABLE_ENCODING_POSTGRES,	/* Lossless format for every value of PostgreSQL's types. */
	HTABLE_ENCODING_AVRO,
	HTABLE_ENCODING_PROTOBUF
} HtableEncoding;

/* Is a cell of the encoding a record, which is shown as JSON and cannot be written? */
static inline bool
htable_encoding_is_record(HtableEncoding encoding)
{
	return encoding == HTABLE_ENCODING_AVRO || encoding == HTABLE_ENCODING_PROTOBUF;
}

/* Does the encoding define bytes for NULL that the option "null" cannot replace? */
static inline bool
htable_encoding_fixes_null(HtableEncoding encoding)
{
	return encoding == HTABLE_ENCODING_ORDERED || encoding == HTABLE_ENCODING_PHOENIX ||
		encoding == HTABLE_ENCODING_JSON;
}

/* The option "prefer": what a column of files shows if both a field and a partition directory have its name. */
typedef enum HtablePrefer
{
	HTABLE_PREFER_AUTO,			/* The field if sampled records have it. */
	HTABLE_PREFER_FIELD,
	HTABLE_PREFER_DIRECTORY,
	HTABLE_PREFER_EQUAL
} HtablePrefer;

/* The option "order": the sort direction of the encodings "binary", "ordered" and "phoenix". */
typedef enum HtableOrder
{
	HTABLE_ORDER_NONE,			/* The option is not given. */
	HTABLE_ORDER_ASC,
	HTABLE_ORDER_DESC
} HtableOrder;

/* Format of the length that precedes a row key part. */
typedef enum HtableLengthPrefix
{
	HTABLE_PREFIX_NONE,			/* The option is not given. */
	HTABLE_PREFIX_1,			/* PREFIX_1, _2 and _4 are big-endian integers of that many bytes. */
	HTABLE_PREFIX_2,
	HTABLE_PREFIX_4,
	HTABLE_PREFIX_VARINT,		/* The uint32 of Protocol Buffers. */
	HTABLE_PREFIX_ZIGZAG,		/* The sint32 of Protocol Buffers. */
	HTABLE_PREFIX_VINT			/* Hadoop's VInt. */
} HtableLengthPrefix;

typedef enum HtableFullScan
{
	HTABLE_FULL_SCAN_ALLOW,
	HTABLE_FULL_SCAN_WARN,
	HTABLE_FULL_SCAN_ERROR
} HtableFullScan;

/* Response to a time travel query whose versions the column families may have dropped. */
typedef enum HtablePastReads
{
	HTABLE_PAST_READS_WARN,
	HTABLE_PAST_READS_ERROR,
	HTABLE_PAST_READS_ALLOW
} HtablePastReads;

typedef enum HtableVisibilityLabels
{
	HTABLE_LABELS_AUTO,
	HTABLE_LABELS_NONE
} HtableVisibilityLabels;

/* The timestamp that delete markers get (apply/delete_time.c). */
typedef enum HtableDeleteTimestamp
{
	HTABLE_DELETE_TIMESTAMP_AUTO,
	HTABLE_DELETE_TIMESTAMP_NOW,
	HTABLE_DELETE_TIMESTAMP_CELL
} HtableDeleteTimestamp;

/* What a read finds if its time range ends in the past; see source/time_window.c. */
typedef enum HtableRangeTrust
{
	HTABLE_RANGE_UNKNOWN,		/* It may lack visible cells. */
	HTABLE_RANGE_FINDS_KEYS,	/* All visible cells of these times, and perhaps hidden ones. */
	HTABLE_RANGE_FINDS_CELLS	/* Exactly the visible cells. */
} HtableRangeTrust;

/* How htable_move stores the columns outside the row key. */
typedef enum HtableLayout
{
	HTABLE_LAYOUT_CELLS,
	HTABLE_LAYOUT_PACKED
} HtableLayout;

/* HBase's names of compression codecs, each between spaces. */
#define HTABLE_HBASE_CODECS	" NONE GZ SNAPPY LZ4 LZO ZSTD BZIP2 BROTLI LZMA "

/* Is the word one of a list like that? */
extern bool htable_is_among_choices(const char *word, const char *choices);

/* Whether queries rely on each row having the row marker (statistics/audit.c). */
typedef enum HtableMarkerTrust
{
	HTABLE_TRUST_AUTO,
	HTABLE_TRUST_ON,
	HTABLE_TRUST_OFF
} HtableMarkerTrust;

/* How the user authenticates to HBase. */
typedef enum HtableAuth
{
	HTABLE_AUTH_SIMPLE,			/* HBase trusts the user name that the client sends. */
	HTABLE_AUTH_KERBEROS
} HtableAuth;

/* Response to a scan of a table of which HBase's ACLs hide a part. */
typedef enum HtablePartialReads
{
	HTABLE_PARTIAL_READS_ERROR,
	HTABLE_PARTIAL_READS_WARN,
	HTABLE_PARTIAL_READS_ALLOW
} HtablePartialReads;

/* When changes are written to HBase. */
typedef enum HtableWriteMode
{
	HTABLE_WRITE_THROUGH,		/* Changes are written while the statement runs. */
	HTABLE_WRITE_TRANSACTION,	/* Changes are buffered, and written at COMMIT. */
	HTABLE_WRITE_BULK			/* COMMIT loads inserted rows as HFiles; other changes are buffered. */
} HtableWriteMode;

/* What INSERT does if the row exists. */
typedef enum HtableInsertMode
{
	HTABLE_INSERT_MODE_INSERT,	/* INSERT raises 23505. */
	HTABLE_INSERT_MODE_UPSERT	/* INSERT overwrites the row, column by column. */
} HtableInsertMode;

/* When a buffered INSERT checks whether its row keys exist already. */
typedef enum HtableUniqueCheck
{
	HTABLE_UNIQUE_STATEMENT,
	HTABLE_UNIQUE_COMMIT
} HtableUniqueCheck;

/* How to handle a cell or key that does not decode. */
typedef enum HtableOnBad
{
	HTABLE_ON_BAD_ERROR,
	HTABLE_ON_BAD_NULL,			/* The cell reads as NULL, with one WARNING for each scan. */
	HTABLE_ON_BAD_SKIP			/* The row is skipped, with one WARNING for each scan. */
} HtableOnBad;

/* How the cells of a map appear as JSON values. */
typedef enum HtableMapEncoding
{
	HTABLE_MAP_TEXT,			/* The cell's bytes as text. */
	HTABLE_MAP_HEX,				/* The cell's bytes in hexadecimal. */
	HTABLE_MAP_BIGINT			/* The cell as a counter (bigint). */
} HtableMapEncoding;

/*
 * The options of a foreign table, resolved with the server's options and the defaults.  htable_fdw_options() lists
 * them in the order of the fields.  Strings are palloc'd, or NULL if not given; sizes are in bytes.
 */
typedef struct HtableTableOptions
{
	const char *table_name;		/* HBase table name; the namespace "default" is omitted. */
	char	   *family;
	char	   *extra_families;	/* extra_families and former_columns are lists, as given. */
	char	   *former_columns;
	char	   *snapshot;
	HtableShape shape;
	int			max_versions;	/* 0 if the option is not given. */
	char	   *as_of;
	bool		raw;
	HtableEncoding encoding;
	char	   *key;			/* List of the key columns' names, or NULL. */
	char	   *key_prefix;		/* Prefix of all row keys, still with its escapes. */
	int			salt_buckets;	/* 0 means that keys are not salted. */
	char	   *row_marker;		/* The marker cell, as "family:qualifier". */
	HtableMarkerTrust trust_row_marker;
	HtableRangeTrust trust_time_range;
	char	   *element_widths;	/* A list of numbers, or NULL. */
	bool		phoenix_imported;
	int			row_ttl;		/* Lifetime of a row in seconds; 0 means no limit. */
	char	   *indexes;		/* A list of identifiers, or NULL. */
	char	   *index_definitions;
	bool		cache_blocks;
	Size		scan_window;
	int			scan_concurrency;
	HtableFullScan full_scan;
	HtablePastReads past_reads;
	HtableDeleteTimestamp delete_timestamp;
	HtablePartialReads partial_reads;
	bool		use_remote_estimate;
	Size		analyze_size;
	HtableMapEncoding map_encoding;
	char	   *null;			/* Bytes that stand for NULL, still with their escapes. */
	char	   *schema;			/* For columns with the option schema ':table'. */
	HtableOnBad on_bad_value;
	HtableOnBad on_bad_key;
	int			parallel_workers;	/* -1 if the option is not given. */
	bool		async_capable;
	bool		updatable;
	char	   *read_only_reason;
	char	   *local_definition;	/* JSON, which move_definition.c describes. */
	char	   *added_parent;
	char	   *backup_identity;	/* See backup_log/backup_fence.c. */
	bool		truncatable;
	HtableWriteMode write_mode;
	bool		bulk_skips_peers;
	HtableInsertMode insert_mode;
	HtableUniqueCheck unique_check;
	bool		exclusive;
	bool		mvcc;			/* As requested; HtableMapping.has_mvcc tells whether it applies. */
	HtableVisibilityLabels visibility_labels;
	rc_durability durability;
	int			batch_size;		/* Number of rows; 0 if the option is not given. */
	const HtableCapabilities *can;	/* Capabilities of the source of rows that the options select. */
} HtableTableOptions;

/* The options of a foreign server and user mapping, resolved with the defaults.  Timeouts are in ms. */
typedef struct HtableServerOptions
{
	char	   *server_name;
	char	   *quorum;			/* One of quorum, bootstrap and storage is given. */
	char	   *bootstrap;
	char	   *storage;		/* URL of the directory with snapshots or files. */
	char	   *endpoint;		/* The fields from `endpoint` to `profile` are as in rc_storage_config. */
	char	   *region;
	char	   *proxy;
	char	   *s3_headers;
	bool		bucket_in_host;
	char	   *credentials_file;
	char	   *profile;
	char	   *znode_parent;
	char	   *hosts;
	char	   *user;			/* The role's user name in HBase; NULL means the Kerberos principal. */
	HtableAuth	auth;
	char	   *keytab;			/* keytab and principal are the credentials for Kerberos. */
	char	   *principal;
	char	   *service_principal;
	char	   *master_principal;	/* NULL means the same as service_principal. */
	rc_protection protection;
	bool		tls;
	char	   *tls_ca;			/* NULL means the system's certificate authorities. */
	char	   *tls_cert;
	char	   *tls_key;
	int			connect_timeout;
	int			rpc_timeout;
	int			operation_timeout;
	Size		max_response_size;
	Size		fetch_bytes;
	bool		keep_connections;
	bool		weak_write_check;
	char	   *bulk_storage;	/* Name of the foreign server whose storage stages bulk loads. */
	char	   *bulk_url;
	HtableLayout move_layout;
	char	   *original_tables;	/* See backup_log/backup_originals.c. */
	bool		unbuilt_indexes;
	char	   *compression;	/* One of HTABLE_HBASE_CODECS in any case, or NULL. */
	HtableTableOptions tables;	/* Only the options that tables inherit are set. */
} HtableServerOptions;

/* Returns whether there is a user mapping for the role or for PUBLIC. */
extern bool htable_has_user_mapping(Oid serverid, Oid userid);

/* Returns the resolved options of a server and the role's user mapping.  Raises 42704 if there is no user mapping. */
extern HtableServerOptions *htable_server_options(Oid serverid, Oid userid);

/* Returns a server's options for reading files, which needs no user mapping.  Raises HV00J without "storage". */
extern HtableServerOptions *htable_storage_options(Oid serverid, Oid userid);
extern rc_storage_kind htable_storage_kind(const char *url);
extern bool htable_server_has_storage(Oid serverid);

/* Raises 42501 unless the current role may choose which files the server reads. */
extern void htable_option_check_reads_files(const char *option);

/* Whether JSON names the branch of an Avro union. */
typedef enum HtableUnionBranch
{
	HTABLE_BRANCH_UNDECLARED,	/* As unnamed, but with a message if branches look alike. */
	HTABLE_BRANCH_UNNAMED,
	HTABLE_BRANCH_NAMED
} HtableUnionBranch;

/* The options of a column, resolved with the table's.  Options that are not given are NULL or 0. */
typedef struct HtableColumnOptions
{
	char	   *column;
	HtableEncoding encoding;
	HtableOrder order;
	char	   *phoenix_type;
	HtableMapEncoding map_encoding;
	int			length;
	bool		is_unsigned;
	bool		derived;
	HtableLengthPrefix length_prefix;
	int			element;
	int			position;
	char	   *terminator;		/* `terminator` and `missing` still have their escapes. */
	HtableOnBad on_bad_value;
	char	   *missing;
	char	   *format;
	char	   *null;			/* Bytes that stand for NULL, still with their escapes. */
	bool		force_null;		/* force_null and force_not_null apply only to columns of CSV files. */
	bool		force_not_null;
	HtablePrefer prefer;
	bool		inferred;
	char	   *schema;			/* This and the following apply only to the encodings "avro" and "protobuf". */
	char	   *message;
	int			framing;		/* An rc_avro_framing. */
	char	   *schema_id;
	HtableUnionBranch union_branch;
	bool		is_named_cell;	/* No option: the qualifier is not a column number of Phoenix. */
	bool		is_checked_on_write;	/* No option: the table is exclusive, and expects no bad values. */
} HtableColumnOptions;

/* How an imported table maps HBase's column families to columns. */
typedef enum HtableImportColumns
{
	HTABLE_IMPORT_QUALIFIERS,	/* Each qualifier that was seen becomes a column. */
	HTABLE_IMPORT_MAPS			/* Each family becomes a map. */
} HtableImportColumns;

/* Where the declaration of an imported table comes from. */
typedef enum HtableImportSource
{
	HTABLE_IMPORT_AUTO,			/* From Phoenix's catalog, or else from a sample of rows. */
	HTABLE_IMPORT_HBASE,		/* From a sample of rows. */
	HTABLE_IMPORT_PHOENIX		/* From Phoenix's catalog. */
} HtableImportSource;

/* Letter case of the names of imported tables and columns. */
typedef enum HtableImportCase
{
	HTABLE_CASE_KEEP,
	HTABLE_CASE_LOWER
} HtableImportCase;

typedef enum HtableImportCollation
{
	HTABLE_IMPORT_COLLATION_AUTO,
	HTABLE_IMPORT_COLLATION_C,
	HTABLE_IMPORT_COLLATION_DEFAULT
} HtableImportCollation;

/* Which column types an import may infer from its sample. */
typedef enum HtableImportTypes
{
	HTABLE_TYPES_SAFE,			/* Only text or bytea. */
	HTABLE_TYPES_GUESS,			/* Text, bytea or integers. */
	HTABLE_TYPES_DETECT			/* Any type that the sample shows. */
} HtableImportTypes;

/* The options of IMPORT FOREIGN SCHEMA. */
typedef struct HtableImportOptions
{
	HtableImportSource source;
	HtableImportCase name_case;
	HtableImportCollation collation;
	HtableImportTypes types;
	int			sample_rows;
	HtableShape shape;
	HtableImportColumns columns;
	bool		chooses_columns;	/* "columns" is not given, so a family may become a map */
	bool		chooses_shape;	/* "shape" is not given, so it may become "cells" */
} HtableImportOptions;

/* Validates and resolves the options of IMPORT FOREIGN SCHEMA.  Errors: HV00D, 22023, 42710. */
extern HtableImportOptions *htable_import_options(List *given);

/* Returns the name of an HBase table in the form that HtableTableOptions has, or raises 22023. */
extern const char *htable_option_table_name(const char *value);

/* Returns the name of a snapshot in UTF-8, or raises 22023. */
extern const char *htable_checked_snapshot_name(const char *value);

/* Returns why the option `column` cannot have this value, or NULL. */
extern const char *htable_option_refuses_column(const char *value);

extern HtableTableOptions *htable_table_options(Oid relid);
extern HtableColumnOptions *htable_column_options(Oid relid, AttrNumber attnum,
												  const HtableTableOptions *table);

/* Splits a value of the option `key`, which may be NULL, into a list of column names. */
extern List *htable_option_key_names(const char *value);

/* Returns the position of a column in a value of the option `key`, or -1 if it is not there. */
extern int	htable_option_key_place(const char *value, const char *name);

/* Decodes the escapes (\xNN, \\) in an option's value, and returns its bytes, with text in UTF-8. */
extern rc_bytes htable_option_bytes(const char *value);

/*
 * If a column mapping is in Hive's notation, returns how to declare it here, as "with OPTIONS (...)"; otherwise
 * NULL.
 */
extern const char *htable_option_from_hive(const char *mapping);

/* Returns the comma-separated entries of an option as strings that keep their escapes.  The value may be NULL. */
extern List *htable_option_entries(const char *value);

/* Likewise for element_widths, which has no entry if it is empty. */
extern List *htable_option_widths(const char *value);

/*
 * Escapes bytes for an option, as the inverse of htable_option_bytes.  `text` is the same bytes in the database's
 * encoding, or NULL.
 */
extern char *htable_option_escape(rc_bytes bytes, const char *text);

/* Appends "family:qualifier" with escapes to a comma-separated list. */
extern void htable_append_column(StringInfo out, rc_bytes family, rc_bytes qualifier);

/* ---- option_indexes.c: the indexes that CREATE INDEX has made ---- */

/* Name of the option.  It is also the value of the option "indexes" while a table has a built index. */
#define HTABLE_INDEX_DEFINITIONS	"index_definitions"

#define HTABLE_INDEX_ID_DIGITS		16

/* The HBase table of an index has the name of the indexed one, this infix and the index's ID. */
#define HTABLE_INDEX_TABLE_INFIX	".index_"

/* The Lists have C strings. */
typedef struct HtableIndexDefinition
{
	char	   *name;
	char	   *id;				/* Ends the name of the index's HBase table. */
	List	   *columns;
	bool		is_unique;
	bool		is_constraint;
	bool		is_invalid;		/* Writers maintain the index, but it may lack entries. */
	bool		is_stale;		/* Its names may not mean what they did when it was built. */
	List	   *leading;		/* The columns that a non-unique index's predicate fixes.  They precede `columns`. */

	/*
	 * A unique index is "computed" if it has an expression, or a predicate that omits more than NULLs.  Its `columns`
	 * are only the plain ones, and may be none.  source/index_expressions.c describes the folded SQL.
	 */
	char	   *condition;		/* The folded predicate, which may be "true"; NULL for other indexes. */
	List	   *expressions;	/* The folded expressions. */
	List	   *inputs;			/* The columns that both use. */
	bool		is_collated;	/* A deterministic collation may affect their values. */

	/* The other fields have no effect in HBase.  htable_move_back restores them. */
	List	   *elements;		/* For a computed index, the SQL of its columns and its expressions as written. */
	List	   *modifiers;		/* The SQL after each column or element, such as " DESC"; NIL if there is none. */
	List	   *included;
	bool		is_hash;
	char	   *storage;		/* The SQL inside WITH (...). */
	char	   *tablespace;
	char	   *predicate;		/* The SQL after WHERE. */
	char	   *comment;
	char	   *constraint_comment;
	bool		is_clustered;
	bool		is_replica_identity;

	/* The access method of an index that is only a definition, or NULL.  Its `columns` are then SQL expressions. */
	char	   *unbuilt;
} HtableIndexDefinition;

static inline bool
htable_index_is_computed(const HtableIndexDefinition *index)
{
	return index->condition != NULL;
}

/* An expression is in parentheses, and a column is a name that may be quoted. */
static inline bool
htable_element_is_expression(const char *sql)
{
	return sql[0] == '(';
}

/* Returns those of the definitions that are not unbuilt. */
extern List *htable_built_indexes(const List *definitions);

/* Convert between the option's value, or NULL, and a List of definitions.  Errors: 22023, 22P02. */
extern List *htable_index_definitions_read(const char *value);
extern char *htable_index_definitions_write(const List *definitions);

extern HtableIndexDefinition *htable_index_definition_named(const List *definitions, const char *name);
extern bool htable_is_index_id(const char *text);
extern bool htable_is_index_table_name(const char *name);

/* Returns the name of the HBase table to which such an index table belongs. */
extern char *htable_indexed_table_name(const char *name);

/* ---- option_files.c: tables of files ---- */

typedef enum HtableFileFormat
{
	HTABLE_FORMAT_UNKNOWN,
	HTABLE_FORMAT_JSONL,
	HTABLE_FORMAT_JSON,
	HTABLE_FORMAT_AVRO,
	HTABLE_FORMAT_CSV,
	HTABLE_FORMAT_LIST			/* Each file is one row. */
} HtableFileFormat;

typedef enum HtableSparkLogUse
{
	HTABLE_SPARK_LOG_AUTO,
	HTABLE_SPARK_LOG_USE,
	HTABLE_SPARK_LOG_IGNORE
} HtableSparkLogUse;

#define HTABLE_CONVERT_FILE_HINT \
	"Convert the files to Avro, JSON or CSV, or pipe Parquet or ORC into COPY (docs/guide/loading.md)."

typedef struct HtableCompressionSuffix
{
	const char *suffix;
	rc_compression compression;	/* RC_COMPRESSION_NONE if the codec is not supported. */
	const char *name;			/* Name of an unsupported codec, for messages. */
} HtableCompressionSuffix;

/* Returns the compression codec that a file name's suffix stands for, or NULL. */
extern const HtableCompressionSuffix *htable_compression_of_file_name(const char *path);

typedef enum HtableFileHeader
{
	HTABLE_HEADER_OFF,			/* Fields match columns by their position. */
	HTABLE_HEADER_ON,
	HTABLE_HEADER_MATCH			/* The header must have the names of the columns in their order. */
} HtableFileHeader;

typedef enum HtableDateOrder
{
	HTABLE_DATES_YMD,
	HTABLE_DATES_DMY,
	HTABLE_DATES_MDY
} HtableDateOrder;

/* Numbers for the UTF-16 character sets, which PostgreSQL's own encoding numbers lack. */
#define HTABLE_UTF16LE	(-2)
#define HTABLE_UTF16BE	(-3)

/* The options of a foreign table that has the option "path", resolved with the defaults. */
typedef struct HtableFileOptions
{
	char	   *path;			/* Path below the server's storage, in UTF-8. */
	HtableFileFormat format;
	char	   *encoding;
	int			charset;		/* Number of `encoding`: PostgreSQL's, or HTABLE_UTF16LE or HTABLE_UTF16BE. */
	int			skip_lines;
	HtableFileHeader header;
	char	   *delimiter;
	char	   *quote;			/* Quote character; empty if fields are never quoted. */
	char	   *escape;
	bool		quote_is_given;

	/*
	 * Whether these options are given.  Otherwise the start of each CSV file may show another value than the default.
	 */
	bool		skip_lines_is_given;
	bool		delimiter_is_given;
	bool		decimal_separator_is_given;
	bool		date_order_is_given;

	/* The options match Hive's LazySimpleSerDe, which never quotes; but COPY with the same options does. */
	bool		may_be_hive;

	bool		null_is_given;
	char	   *null;			/* String that stands for NULL, in UTF-8. */
	char	   *decimal_separator;
	HtableDateOrder date_order;
	HtableOnBad on_bad_value;
	int			parallel_workers;	/* -1 if the option is not given. */
	HtableUnionBranch union_branch;
	HtableSparkLogUse spark_log;
} HtableFileOptions;

/* The options of IMPORT FOREIGN SCHEMA from a server with the option "storage". */
typedef struct HtableFileImportOptions
{
	char	   *schema_file;	/* In UTF-8; NULL if not given. */
	int			sample_rows;
	HtableImportCase name_case;
	List	   *of_table;		/* The given options (DefElems) that are passed on to the foreign table. */
	HtableFileOptions *table;
} HtableFileImportOptions;

/* Returns whether a foreign table of this wrapper has the option "path". */
extern bool htable_is_file_table(Oid relid);
extern HtableFileOptions *htable_file_options(List *given);

/* Resolves the options of a column of a file table.  Raises HV024 for an option that only HBase's columns have. */
extern HtableColumnOptions *htable_file_column_options(Relation rel, AttrNumber attnum, const HtableFileOptions *table);
extern HtableFileImportOptions *htable_file_import_options(List *given);

/* Returns the index of a word such as ":file" among the special columns of file tables, or -1. */
extern int	htable_file_special(const char *word);

/* ---- option_check.c: syntax checks of string values ---- */

/* Return why the value is malformed, or NULL if it is valid.  Set *must to a description of the valid values. */
extern const char *htable_check_table_name(const char *value, const char **must);
extern const char *htable_check_namespace(const char *value, const char **must);
extern const char *htable_check_family(const char *value, const char **must);

/* Returns the option with this name from a list of DefElems, or NULL. */
extern DefElem *htable_option_given(List *given, const char *name);

/* Is a Boolean option given, and on? */
extern bool htable_option_is_on(const DefElem *option);

/* Does the table, or else its server, say mvcc 'off'? */
extern bool htable_mvcc_is_declined(Oid relid);

#endif							/* HTABLE_OPTION_H */
