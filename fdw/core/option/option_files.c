/*
 * option_files.c
 *		Checks and resolves the options of foreign tables that show files.
 */
#include "option_table.h"

#include "catalog/pg_attribute.h"
#include "commands/defrem.h"

/* ---- single values ---- */

const char *
htable_check_pattern(const char *value, const char **must)
{
	*must = "a path below the server's \"storage\", such as \"landing/*.avro\"";
	if (value[0] == '\0')
		return "The value is empty. \".\" stands for the whole storage.";
	if (strlen(value) >= MAXPGPATH)
		return "The path is too long.";
	if (value[0] == '/' || strstr(value, "://") != NULL)
		return "The path is absolute.";
	for (const char *at = value; *at != '\0'; at += strspn(at, "/"))
	{
		Size		len = strcspn(at, "/");

		if (len == 2 && at[0] == '.' && at[1] == '.')
			return "The path has \"..\".";
		at += len;
	}
	return NULL;
}

/* Returns the number of a character set, or -1 if it is unknown.  Ignores case and punctuation, as PostgreSQL does. */
static int
charset_number_of_name(const char *name)
{
	char		bare[NAMEDATALEN];
	Size		len = 0;

	for (; *name != '\0' && len + 1 < sizeof(bare); name++)
	{
		if (isalnum((unsigned char) *name))
			bare[len++] = pg_ascii_tolower(*name);
	}
	bare[len] = '\0';
	if (strcmp(bare, "utf16le") == 0)
		return HTABLE_UTF16LE;
	return strcmp(bare, "utf16be") == 0 ? HTABLE_UTF16BE : pg_char_to_encoding(bare);
}

const char *
htable_check_charset(const char *value, const char **must)
{
	int			charset = charset_number_of_name(value);

	*must = "a character set, such as \"utf8\", \"win1252\" or \"utf16le\"";
	if (charset == -1)
		return psprintf("\"%s\" is unknown.", value);
	if (charset == PG_SQL_ASCII || strcmp(pg_encoding_to_char(Max(charset, 0)), "MULE_INTERNAL") == 0)
		return "It has no conversion to UTF-8.";
	return NULL;
}

const char *
htable_check_character(const char *value, const char **must)
{
	*must = "a single ASCII character";
	if (strcmp(value, "\\t") == 0)
		return "A tab is written as E'\\t'.";
	if (strlen(value) != 1 || IS_HIGHBIT_SET(value[0]))
		return "The value is not a single ASCII character.";
	if (value[0] == '\n' || value[0] == '\r')
		return "The value is a line end.";
	return NULL;
}

const char *
htable_check_quote(const char *value, const char **must)
{
	return value[0] == '\0' ? NULL : htable_check_character(value, must);
}

const char *
htable_check_null(const char *value, const char **must)
{
	*must = "a string within one line";
	return strpbrk(value, "\r\n") != NULL ? "The value has a line end." : NULL;
}

const char *
htable_check_decimal_separator(const char *value, const char **must)
{
	*must = "\".\" or \",\"";
	if (strcmp(value, ".") != 0 && strcmp(value, ",") != 0)
		return "The value is neither.";
	return NULL;
}

int
htable_file_special(const char *word)
{
	static const char *const words[] = {":file", ":size", ":modified", ":number", ":line", ":record", ":error"};

	for (int i = 0; i < lengthof(words); i++)
	{
		if (strcmp(word, words[i]) == 0)
			return i;
	}
	return -1;
}

/* ---- tables ---- */

const HtableCompressionSuffix *
htable_compression_of_file_name(const char *path)
{
	static const HtableCompressionSuffix known[] = {
		{".gz", RC_COMPRESSION_GZIP}, {".zst", RC_COMPRESSION_ZSTD}, {".deflate", RC_COMPRESSION_DEFLATE},
		{".snappy", RC_COMPRESSION_SNAPPY}, {".bz2", RC_COMPRESSION_BZIP2},
		{".lz4",.name = "LZ4"}, {".lzo",.name = "LZO"}, {".lzo_deflate",.name = "LZO"},
		{".xz",.name = "xz"}, {".lzma",.name = "LZMA"}, {".br",.name = "Brotli"}
	};
	const char *dot = strrchr(path, '.');

	if (dot == NULL)
		return NULL;
	for (int i = 0; i < lengthof(known); i++)
	{
		if (pg_strcasecmp(dot, known[i].suffix) == 0)
			return &known[i];
	}
	return NULL;
}

/* Returns the extension of a file name without that of its compression, such as ".csv", or "". */
static const char *
file_format_extension(const char *path)
{
	const char *dot = strrchr(path, '.');

	if (htable_compression_of_file_name(path) != NULL)
		dot = strrchr(pnstrdup(path, dot - path), '.');
	if (dot == NULL || strchr(dot, '/') != NULL)
		return "";
	return dot;
}

/* Returns the name of the well-known but unsupported format that has this extension, or NULL. */
static const char *
unsupported_format_of_extension(const char *extension)
{
	if (pg_strcasecmp(extension, ".parquet") == 0)
		return "Parquet";
	if (pg_strcasecmp(extension, ".orc") == 0)
		return "ORC";
	if (pg_strcasecmp(extension, ".seq") == 0)
		return "SequenceFile";
	return NULL;
}

static HtableFileFormat
file_format_of_extension(const char *extension)
{
	static const struct config_enum_entry known[] = {
		{".jsonl", HTABLE_FORMAT_JSONL}, {".ndjson", HTABLE_FORMAT_JSONL}, {".json", HTABLE_FORMAT_JSON},
		{".avro", HTABLE_FORMAT_AVRO}, {".csv", HTABLE_FORMAT_CSV}, {".tsv", HTABLE_FORMAT_CSV}
	};
	const char *unsupported = unsupported_format_of_extension(extension);

	for (int i = 0; i < lengthof(known); i++)
	{
		if (pg_strcasecmp(extension, known[i].name) == 0)
			return known[i].val;
	}
	if (unsupported != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_OPTION_NAME_NOT_FOUND),
				 errmsg("the format %s is not supported", unsupported),
				 errhint(HTABLE_CONVERT_FILE_HINT)));
	ereport(ERROR,
			(errcode(ERRCODE_FDW_OPTION_NAME_NOT_FOUND),
			 errmsg("\"path\" needs \"format\" unless it ends in .jsonl, .ndjson, .json, .avro, .csv or .tsv"),
			 errhint("Parquet and ORC are not supported. " HTABLE_CONVERT_FILE_HINT)));
}

/* Returns why the options conflict with each other, or NULL.  The rules for CSV are those of COPY. */
static const char *
why_file_options_conflict(List *given, const HtableFileOptions *options)
{
	static const char *const csv_options[] = {"header", "delimiter", "quote", "escape", "null", NULL};
	static const char *const text_options[] = {"encoding", "skip_lines", NULL};
	static const char *const record_options[] = {"decimal_separator", "date_order", "on_bad_value", NULL};
	const char *name;

	if (options->format != HTABLE_FORMAT_CSV && (name = htable_option_first_given(given, csv_options)) != NULL)
		return psprintf("\"%s\" needs \"format\" to be \"csv\"", name);
	if (options->format == HTABLE_FORMAT_AVRO && (name = htable_option_first_given(given, text_options)) != NULL)
		return psprintf("\"%s\" has no meaning with \"format\" \"avro\"", name);
	if (options->format != HTABLE_FORMAT_AVRO && options->union_branch != HTABLE_BRANCH_UNDECLARED)
		return "\"union_branch\" needs \"format\" to be \"avro\"";
	if (options->format == HTABLE_FORMAT_LIST &&
		((name = htable_option_first_given(given, text_options)) != NULL ||
		 (name = htable_option_first_given(given, record_options)) != NULL))
		return psprintf("\"%s\" has no meaning with \"format\" \"list\"", name);
	if (options->delimiter[0] == options->quote[0])
		return "\"delimiter\" and \"quote\" must differ";
	if (options->quote[0] == '\0' && options->delimiter[0] == options->escape[0])
		return "\"delimiter\" and \"escape\" must differ";
	if (strchr(options->null, options->delimiter[0]) != NULL || strpbrk(options->null, options->quote) != NULL)
		return "\"null\" must contain neither \"delimiter\" nor \"quote\"";
	return NULL;
}

static char *
option_value_to_utf8(char *value)
{
	return value != NULL ? pg_server_to_any(value, (int) strlen(value), PG_UTF8) : NULL;
}

HtableFileOptions *
htable_file_options(List *given)
{
	HtableFileOptions *options = palloc0(sizeof(HtableFileOptions));
	const char *extension;
	const char *conflict;
	bool		has_default_quoting;
	bool		has_hive_markers;

	options->parallel_workers = -1;
	options->null = "";
	htable_option_resolve(HTABLE_FILE_CONTEXT, given, options);
	extension = file_format_extension(options->path);
	if (options->format == HTABLE_FORMAT_UNKNOWN)
		options->format = file_format_of_extension(extension);
	options->skip_lines_is_given = htable_option_given(given, "skip_lines") != NULL;
	options->delimiter_is_given = options->delimiter != NULL;
	options->decimal_separator_is_given = htable_option_given(given, "decimal_separator") != NULL;
	options->date_order_is_given = htable_option_given(given, "date_order") != NULL;
	if (options->delimiter == NULL)
		options->delimiter = pg_strcasecmp(extension, ".tsv") == 0 ? "\t" : ",";
	options->quote_is_given = htable_option_given(given, "quote") != NULL;
	options->null_is_given = htable_option_given(given, "null") != NULL;
	has_default_quoting = !options->quote_is_given && options->escape == NULL;
	has_hive_markers = options->delimiter[0] == '\x01' && strcmp(options->null, "\\N") == 0;
	options->may_be_hive = has_default_quoting && has_hive_markers && options->header == HTABLE_HEADER_OFF;
	if (options->escape == NULL)
		options->escape = options->quote;
	options->charset = charset_number_of_name(options->encoding);
	options->path = option_value_to_utf8(options->path);
	options->null = option_value_to_utf8(options->null);
	if ((conflict = why_file_options_conflict(given, options)) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg_internal("%s", conflict)));
	return options;
}

bool
htable_is_file_table(Oid relid)
{
	return htable_option_given(GetForeignTable(relid)->options, "path") != NULL;
}

/* Returns the reason why a column of this table of files cannot have the option, or NULL if it can. */
static const char *
why_file_column_refuses_option(const HtableFileOptions *table, DefElem *def)
{
	static const char *const of_all_formats[] = {"column", "on_bad_value", "prefer", "inferred"};
	const char *name = def->defname;

	for (int i = 0; i < lengthof(of_all_formats); i++)
	{
		if (strcmp(name, of_all_formats[i]) == 0)
			return NULL;
	}
	if (strcmp(name, "force_null") == 0 || strcmp(name, "force_not_null") == 0)
		return table->format == HTABLE_FORMAT_CSV ? NULL : "It needs \"format\" to be \"csv\".";
	if (strcmp(name, "format") != 0)
		return "It has no meaning in a table of files.";
	if (pg_strncasecmp(defGetString(def), "epoch_", strlen("epoch_")) != 0)
		return "Files have only formats such as \"epoch_seconds\".";
	return NULL;
}

HtableColumnOptions *
htable_file_column_options(Relation rel, AttrNumber attnum, const HtableFileOptions *table)
{
	HtableColumnOptions *options = palloc0(sizeof(HtableColumnOptions));
	List	   *given = GetForeignColumnOptions(RelationGetRelid(rel), attnum);

	foreach_node(DefElem, def, given)
	{
		const char *reason = why_file_column_refuses_option(table, def);

		if (reason != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_FDW_INVALID_ATTRIBUTE_VALUE),
					 errmsg("column \"%s\" of foreign table \"%s\" cannot have the option \"%s\"",
							NameStr(TupleDescAttr(RelationGetDescr(rel), attnum - 1)->attname),
							RelationGetRelationName(rel), def->defname),
					 errdetail_internal("%s", reason)));
	}
	options->on_bad_value = table->on_bad_value;
	htable_option_resolve(AttributeRelationId, given, options);
	return options;
}

/* An import accepts the options of its foreign table as well as its own. */
HtableFileImportOptions *
htable_file_import_options(List *given)
{
	HtableFileImportOptions *options = palloc0(sizeof(HtableFileImportOptions));

	foreach_node(DefElem, def, given)
	{
		bool		is_table_option = htable_option_find(HTABLE_FILE_CONTEXT, def->defname) != NULL;

		htable_option_validate(is_table_option ? HTABLE_FILE_CONTEXT : HTABLE_FILE_IMPORT_CONTEXT, def);
		htable_option_check_once(given, def);
		if (is_table_option)
			options->of_table = lappend(options->of_table, def);
	}
	htable_option_resolve(HTABLE_FILE_IMPORT_CONTEXT, given, options);
	if (options->schema_file != NULL && htable_option_given(given, "sample_rows") != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"sample_rows\" has no meaning with \"schema_file\"")));
	options->schema_file = option_value_to_utf8(options->schema_file);
	options->table = htable_file_options(options->of_table);
	return options;
}
