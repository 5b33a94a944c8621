/*
 * option.h
 *		Users set these options on servers, user mappings, tables and columns.
 *
 * The strings that PostgreSQL keeps become structs with every default filled in.  A new option is a row in the
 * table of option.c and a field here; option_validator.c refuses bad ones when they are written.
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
	bool		seeks_slowly;	/* Each place at which it begins to read takes a round trip. */
	bool		shows_counters; /* EXPLAIN ANALYZE shows them without VERBOSE. */
	bool		writes;			/* Its rows can be changed and locked. */
	const char *why_read_only;	/* This sentence says why not. */
	const char *why_no_mirror;	/* It is NULL if a mirror can follow the rows. */

	Cost		call_cost;		/* A lookup costs one call, and key_cost for each key. */
	Cost		key_cost;
	Cost		list_key_cost;	/* Each further key of a list, and each salt bucket, costs this. */
	Cost		row_read_cost;	/* The source finds a row, and walks over its cells. */
	Cost		cell_read_cost;
	Cost		cell_send_cost; /* The wanted cells are sent and received. */
	Cost		byte_send_cost;
} HtableCapabilities;

extern const HtableCapabilities htable_server_capabilities, htable_snapshot_capabilities, htable_remote_snapshot_capabilities;

/* ---- option_format.c ---- */

/* Longest value of the column option "format"; an ISO time needs half of it. */
#define HTABLE_FORMAT_MAX		64

/* Room for a value in any format.  Only the fraction has more digits than its keyword has letters. */
#define HTABLE_SPELLING_SIZE	(HTABLE_FORMAT_MAX + 6)

typedef enum HtableDateField
{
	HTABLE_DATE_YEAR, HTABLE_DATE_MONTH, HTABLE_DATE_DAY, HTABLE_DATE_HOUR, HTABLE_DATE_MINUTE, HTABLE_DATE_SECOND,
	HTABLE_DATE_FRACTION, HTABLE_DATE_FIELDS
} HtableDateField;

typedef struct HtableFormat
{
	enum
	{
		HTABLE_SPELL_CANONICAL, HTABLE_SPELL_DIGITS, HTABLE_SPELL_EPOCH, HTABLE_SPELL_PATTERN
	}			kind;
	int64		unit;			/* Microseconds in one step of an epoch format. */
	int			width;			/* Bytes of the zeros or the pattern. */

	/* Patterns only: */
	char		text[HTABLE_SPELLING_SIZE]; /* A value with zeros in all fields. */
	int			offsets[HTABLE_DATE_FIELDS];
	int			digits[HTABLE_DATE_FIELDS]; /* 0 for absent fields. */
	int			first;			/* The coarsest and the finest field. */
	int			last;
	bool		is_unordered;	/* A field precedes a coarser one. */
} HtableFormat;

/* Parses the option.  Returns why it is malformed, or NULL. */
extern const char *htable_option_format(const char *value, HtableFormat *format);

/* ---- option_resolved.c ---- */

typedef enum HtableShape
{
	HTABLE_SHAPE_ROW,			/* Each HBase row is one SQL row. */
	HTABLE_SHAPE_VERSIONS,		/* Each row key and timestamp is one. */
	HTABLE_SHAPE_CELLS			/* Each cell is one. */
} HtableShape;

typedef enum HtableEncoding
{
	HTABLE_ENCODING_TEXT,		/* This is PostgreSQL's text form in UTF-8, with fixed settings. */
	HTABLE_ENCODING_BINARY,		/* This is HBase's class Bytes. */
	HTABLE_ENCODING_ORDERED,	/* This is HBase's class OrderedBytes. */
	HTABLE_ENCODING_PHOENIX,
	HTABLE_ENCODING_HIVE,
	HTABLE_ENCODING_HIVE_BINARY,
	HTABLE_ENCODING_JSON,
	HTABLE_ENCODING_POSTGRES	/* This keeps every value of PostgreSQL's types. */
} HtableEncoding;

/* Does the encoding define bytes for NULL that the option "null" cannot replace? */
static inline bool
htable_encoding_fixes_null(HtableEncoding encoding)
{
	return encoding == HTABLE_ENCODING_ORDERED || encoding == HTABLE_ENCODING_PHOENIX || encoding == HTABLE_ENCODING_JSON;
}

/* The encodings "binary", "ordered" and "phoenix" have a sort order of their own. */
typedef enum HtableOrder
{
	HTABLE_ORDER_NONE,			/* The option is not given. */
	HTABLE_ORDER_ASC,
	HTABLE_ORDER_DESC
} HtableOrder;

/* This says how the length in front of a row key part is written. */
typedef enum HtableLengthPrefix
{
	HTABLE_PREFIX_NONE,			/* The option is not given. */
	HTABLE_PREFIX_1,			/* This and the next two are big-endian, in so many bytes. */
	HTABLE_PREFIX_2,
	HTABLE_PREFIX_4,
	HTABLE_PREFIX_VARINT,		/* This is the uint32 of Protocol Buffers. */
	HTABLE_PREFIX_ZIGZAG,		/* This is their sint32. */
	HTABLE_PREFIX_VINT			/* This is Hadoop's VInt. */
} HtableLengthPrefix;

typedef enum HtableFullScan
{
	HTABLE_FULL_SCAN_ALLOW,
	HTABLE_FULL_SCAN_WARN,
	HTABLE_FULL_SCAN_ERROR
} HtableFullScan;

/* This says what a time travel query gets if the families may have dropped its versions. */
typedef enum HtablePastReads
{
	HTABLE_PAST_READS_WARN,
	HTABLE_PAST_READS_ERROR,
	HTABLE_PAST_READS_ALLOW
} HtablePastReads;

/* This says how HBase knows the user. */
typedef enum HtableAuth
{
	HTABLE_AUTH_SIMPLE,			/* HBase believes the name that it is told. */
	HTABLE_AUTH_KERBEROS
} HtableAuth;

/* This says what a scan gets if HBase's ACLs hide a part of the table. */
typedef enum HtablePartialReads
{
	HTABLE_PARTIAL_READS_ERROR,
	HTABLE_PARTIAL_READS_WARN,
	HTABLE_PARTIAL_READS_ALLOW
} HtablePartialReads;

/* This says when changes are written. */
typedef enum HtableWriteMode
{
	HTABLE_WRITE_THROUGH,		/* They are written while the statement runs. */
	HTABLE_WRITE_TRANSACTION,	/* COMMIT writes them. */
	HTABLE_WRITE_BULK			/* COMMIT loads inserted rows as HFiles, and writes other changes as above. */
} HtableWriteMode;

/* This says what INSERT does if the row exists. */
typedef enum HtableInsertMode
{
	HTABLE_INSERT_MODE_INSERT,	/* It raises 23505. */
	HTABLE_INSERT_MODE_UPSERT	/* It overwrites the row, column by column. */
} HtableInsertMode;

/* This says when an INSERT that waits for COMMIT checks whether its rows exist. */
typedef enum HtableUniqueCheck
{
	HTABLE_UNIQUE_STATEMENT,
	HTABLE_UNIQUE_COMMIT
} HtableUniqueCheck;

/* This says what becomes of a cell or key that does not decode. */
typedef enum HtableOnBad
{
	HTABLE_ON_BAD_ERROR,
	HTABLE_ON_BAD_NULL,			/* The cell is NULL, with one WARNING for the scan. */
	HTABLE_ON_BAD_SKIP			/* The row is left out likewise. */
} HtableOnBad;

/* This says what the values of a map are made of. */
typedef enum HtableMapEncoding
{
	HTABLE_MAP_TEXT,			/* They are the cells' text. */
	HTABLE_MAP_HEX,				/* They are the cells' bytes in hexadecimal. */
	HTABLE_MAP_BIGINT			/* They are counters. */
} HtableMapEncoding;

/*
 * These are the options of a foreign table, resolved with the server's and the defaults.  htable_fdw_options()
 * lists them in the order of the fields.  Strings are palloc'd, or NULL if not given; sizes are in bytes.
 */
typedef struct HtableTableOptions
{
	const char *table_name;	/* It lacks the namespace "default". */
	char	   *family;
	char	   *extra_families; /* This and the next are lists. */
	char	   *former_columns;
	char	   *snapshot;
	HtableShape shape;
	int			max_versions;
	char	   *as_of;
	bool		raw;
	HtableEncoding encoding;
	char	   *key;			/* This is a list of identifiers, or NULL. */
	char	   *key_prefix;		/* It has escapes. */
	int			salt_buckets;	/* 0 means that keys are not salted. */
	char	   *row_marker;		/* It has the form "family:qualifier". */
	int			row_ttl;		/* This is in seconds; 0 means no limit. */
	char	   *indexes;		/* A list of identifiers, or NULL. */
	bool		cache_blocks;
	Size		scan_window;
	int			scan_concurrency;
	HtableFullScan full_scan;
	HtablePastReads past_reads;
	HtablePartialReads partial_reads;
	bool		use_remote_estimate;
	Size		analyze_size;
	HtableMapEncoding map_encoding;
	char	   *null;			/* It has escapes. */
	HtableOnBad on_bad_value;
	HtableOnBad on_bad_key;
	int			parallel_workers;	/* It is -1 if it is not given. */
	bool		async_capable;
	bool		updatable;
	char	   *read_only_reason;
	char	   *local_definition;	/* Only fdw/move reads this. */
	bool		truncatable;
	HtableWriteMode write_mode;
	bool		bulk_skips_peers;
	HtableInsertMode insert_mode;
	HtableUniqueCheck unique_check;
	bool		exclusive;
	rc_durability durability;
	int			batch_size;		/* This counts rows.  It is 0 if it is not given. */
	const HtableCapabilities *can;	/* The options above choose the source. */
} HtableTableOptions;

/* These are the options of a server and user mapping, resolved likewise.  Timeouts are in ms. */
typedef struct HtableServerOptions
{
	char	   *server_name;
	char	   *quorum;			/* One of this and the next two is given. */
	char	   *bootstrap;
	char	   *storage;		/* This is a URL. */
	char	   *endpoint;		/* This and the next six are as in rc_storage_config. */
	char	   *region;
	char	   *proxy;
	char	   *s3_headers;
	bool		bucket_in_host;
	char	   *credentials_file;
	char	   *profile;
	char	   *znode_parent;
	char	   *hosts;
	char	   *user;			/* HBase knows the role by this name; NULL means that it is the principal. */
	HtableAuth	auth;
	char	   *keytab;			/* This and the next log in by Kerberos. */
	char	   *principal;
	char	   *service_principal;
	char	   *master_principal;	/* NULL means the service_principal. */
	rc_protection protection;
	bool		tls;
	char	   *tls_ca;			/* NULL means the system's authorities. */
	char	   *tls_cert;
	char	   *tls_key;
	int			connect_timeout;
	int			rpc_timeout;
	int			operation_timeout;
	Size		max_response_size;
	Size		fetch_bytes;
	bool		keep_connections;
	bool		weak_write_check;
	char	   *bulk_storage;	/* This is the name of another foreign server. */
	char	   *bulk_url;
	HtableTableOptions tables;	/* Only the options that tables inherit are set. */
} HtableServerOptions;

/* Returns whether there is a user mapping for the role or for PUBLIC. */
extern bool htable_has_user_mapping(Oid serverid, Oid userid);

/* Core raises 42704 if there is no user mapping. */
extern HtableServerOptions *htable_server_options(Oid serverid, Oid userid);

/* Returns the options for reading files, which needs no user mapping.  It raises HV00J without "storage". */
extern HtableServerOptions *htable_storage_options(Oid serverid, Oid userid);
extern rc_storage_kind htable_storage_kind(const char *url);
extern bool htable_server_has_storage(Oid serverid);

/* Raises 42501 unless the current role may say which files are read. */
extern void htable_option_check_reads_files(const char *option);

/* These are the options of a column, resolved with the table's.  Those that are not given are NULL or 0. */
typedef struct HtableColumnOptions
{
	char	   *column;
	HtableEncoding encoding;
	HtableOrder order;
	char	   *phoenix_type;
	HtableMapEncoding map_encoding;
	int			length;
	bool		is_unsigned;
	HtableLengthPrefix length_prefix;
	int			element;
	char	   *terminator;		/* This and `missing` have escapes. */
	HtableOnBad on_bad_value;
	char	   *missing;
	char	   *format;
	char	   *null;			/* It has escapes. */
	bool		force_null;		/* Only columns of CSV files have this and the next. */
	bool		force_not_null;
} HtableColumnOptions;

/* This says what an imported table shows of HBase's families. */
typedef enum HtableImportColumns
{
	HTABLE_IMPORT_QUALIFIERS,	/* Each qualifier that was seen becomes a column. */
	HTABLE_IMPORT_MAPS			/* Each family becomes a map. */
} HtableImportColumns;

/* This says where the declaration of an imported table comes from. */
typedef enum HtableImportSource
{
	HTABLE_IMPORT_AUTO,			/* It comes from Phoenix's catalogue, or else from a sample. */
	HTABLE_IMPORT_HBASE,		/* It comes from a sample. */
	HTABLE_IMPORT_PHOENIX		/* It comes from Phoenix's catalogue. */
} HtableImportSource;

/* This applies to the names of imported tables and columns. */
typedef enum HtableImportCase
{
	HTABLE_CASE_KEEP,
	HTABLE_CASE_LOWER
} HtableImportCase;

/* This says which types a sample may give to columns. */
typedef enum HtableImportTypes
{
	HTABLE_TYPES_SAFE,			/* They are text or bytea. */
	HTABLE_TYPES_GUESS,			/* They may be integers, too. */
	HTABLE_TYPES_DETECT			/* They have any type that the sample shows. */
} HtableImportTypes;

/* A type needs a larger sample than a name does, since one rare value refutes it. */
#define HTABLE_DETECT_ROWS	10000

/* These are the options of IMPORT FOREIGN SCHEMA. */
typedef struct HtableImportOptions
{
	HtableImportSource source;
	HtableImportCase name_case;
	HtableImportTypes types;
	int			sample_rows;
	HtableShape shape;
	HtableImportColumns columns;
	bool		detects_maps;
} HtableImportOptions;

/* This may raise HV00D, 22023 or 42710. */
extern HtableImportOptions *htable_import_options(List *given);

/* Returns the name of an HBase table in the form that HtableTableOptions has, or raises 22023. */
extern const char *htable_option_table_name(const char *value);

/* Returns the name of a snapshot in UTF-8, or raises 22023. */
extern const char *htable_option_snapshot(const char *value);

/* Returns why the option `column` cannot have this value, or NULL. */
extern const char *htable_option_refuses_column(const char *value);

extern HtableTableOptions *htable_table_options(Oid relid);
extern HtableColumnOptions *htable_column_options(Oid relid, AttrNumber attnum,
												  const HtableTableOptions *table);

/* Returns the column names in a value of the option `key`, which may be NULL, as strings. */
extern List *htable_option_key_names(const char *value);

/* Returns the place of a column among them, or -1. */
extern int	htable_option_key_place(const char *value, const char *name);

/* Returns the bytes that an option writes with escapes (\xNN, \\), in UTF-8. */
extern rc_bytes htable_option_bytes(const char *value);

/* If a column's cell is in Hive's notation, returns how to declare it, as "with OPTIONS (...)".  Otherwise it returns NULL. */
extern const char *htable_option_from_hive(const char *mapping);

/* Returns the comma-separated entries of an option as strings that keep their escapes.  The value may be NULL. */
extern List *htable_option_entries(const char *value);

/* Does the reverse of htable_option_bytes.  `text` has the bytes as text of the database, or is NULL. */
extern char *htable_option_escape(rc_bytes bytes, const char *text);

/* Appends "family:qualifier" with escapes to a comma-separated list. */
extern void htable_append_column(StringInfo out, rc_bytes family, rc_bytes qualifier);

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

#define HTABLE_CONVERSION_HINT	"Convert it to Avro, JSON or CSV, for example with Spark."

typedef struct HtableCodecSuffix
{
	const char *suffix;
	rc_compression compression; /* RC_COMPRESSION_NONE if the codec is not read */
	const char *name;			/* name of a codec that is not read */
} HtableCodecSuffix;

/* Returns the codec that the end of a file name stands for, or NULL. */
extern const HtableCodecSuffix *htable_codec_suffix(const char *path);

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

/* These continue PostgreSQL's numbers of character sets. */
#define HTABLE_UTF16LE	(-2)
#define HTABLE_UTF16BE	(-3)

/* These are the options of a foreign table that has the option "path", resolved with the defaults. */
typedef struct HtableFileOptions
{
	char	   *path;			/* It is in UTF-8. */
	HtableFileFormat format;
	char	   *encoding;
	int			charset;		/* This is the number of the encoding. */
	int			skip_lines;
	HtableFileHeader header;
	char	   *delimiter;
	char	   *quote;			/* It is empty if fields are never quoted. */
	char	   *escape;
	bool		quote_is_given;
	bool		may_be_hive;	/* These are the defaults of Hive's LazySimpleSerDe, which never quotes, but COPY may have. */
	bool		null_is_given;
	char	   *null;			/* It is in UTF-8. */
	char	   *decimal_separator;
	HtableDateOrder date_order;
	HtableOnBad on_bad_value;
	int			parallel_workers;	/* It is -1 if it is not given. */
} HtableFileOptions;

/* These are the options of IMPORT FOREIGN SCHEMA from a server with storage. */
typedef struct HtableFileImportOptions
{
	char	   *schema_file;	/* It is in UTF-8. */
	int			sample_rows;
	HtableImportCase name_case;
	List	   *of_table;		/* The foreign table gets these of the given options. */
	HtableFileOptions *table;
} HtableFileImportOptions;

/* Returns whether a foreign table of this wrapper has the option "path". */
extern bool htable_is_file_table(Oid relid);
extern HtableFileOptions *htable_file_options(List *given);

/* This raises HV024 for an option that only columns of HBase have. */
extern HtableColumnOptions *htable_file_column_options(Relation rel, AttrNumber attnum, const HtableFileOptions *table);
extern HtableFileImportOptions *htable_file_import_options(List *given);

/* Returns the place of a word such as ":file" among those of the special columns of files, or -1. */
extern int	htable_file_special(const char *word);

/* ---- option_check.c: strings of a certain form ---- */

/* Says in words why the value is malformed, or returns NULL; *must is what it must be. */
extern const char *htable_check_table_name(const char *value, const char **must);
extern const char *htable_check_namespace(const char *value, const char **must);
extern const char *htable_check_family(const char *value, const char **must);

/* Returns the option of that name in a list, or NULL. */
extern DefElem *htable_option_given(List *given, const char *name);

#endif							/* HTABLE_OPTION_H */
