/*
 * option_records.c
 *		Checks and parses the options of the encodings "avro" and "protobuf".
 */
#include "option_table.h"
#include "option_records.h"

#include "access/htup_details.h"
#include "access/toast_compression.h"
#include "access/toast_internals.h"
#include "utils/builtins.h"

/* Bytes of a column's catalog row that its privileges and other attributes may take.  The validator cannot see them. */
#define OTHER_ATTRIBUTES_BYTES	512

/* Parses a list of IDs into `ids`, unless that is NULL.  Returns their number, or 0 if the list is malformed. */
static int
parse_schema_ids(const char *list, uint32_t *ids)
{
	for (int n = 0;; n++, list++)
	{
		Size		digits = strspn(list += strspn(list, " "), "0123456789");

		if (digits == 0 || strtoul(list, NULL, 10) > PG_INT32_MAX)
			return 0;
		if (ids != NULL)
			ids[n] = atoi(list);
		list += digits + strspn(list + digits, " ");
		if (*list != ',')
			return *list == '\0' ? n + 1 : 0;
	}
}

const char *
htable_check_schema_ids(const char *value, const char **must)
{
	*must = "numbers that are separated by commas";
	return parse_schema_ids(value, NULL) == 0 ? "The value is not such a list." : NULL;
}

const char *
htable_check_schema_text(const char *value, const char **must)
{
	*must = "a schema or the name of a message";
	return value[0] == '\0' ? "The value is empty." : NULL;
}

const char *
htable_record_options_conflict(const HtableColumnOptions *options, List *given)
{
	static const char *const of_records[] = {"schema", "message", "framing", "schema_id", NULL};
	static const char *const of_scalars[] = {"format", "length", "unsigned", "order", "element", "phoenix_type", NULL};
	bool		is_avro = options->encoding == HTABLE_ENCODING_AVRO;
	const char *name;

	if (!is_avro && options->union_branch != HTABLE_BRANCH_UNDECLARED)
		return "\"union_branch\" needs \"encoding\" to be \"avro\"; for files, it is an option of the table";
	if (!htable_encoding_is_record(options->encoding))
	{
		if ((name = htable_option_first_given(given, of_records)) != NULL)
			return psprintf("\"%s\" needs \"encoding\" to be \"avro\" or \"protobuf\"", name);
		return NULL;
	}
	if ((name = htable_option_first_given(given, of_scalars)) != NULL)
		return psprintf("\"%s\" has no meaning for a record", name);
	if (is_avro == (options->message != NULL))
		return "\"message\" and \"encoding\" \"protobuf\" need each other";
	if (!is_avro && htable_option_given(given, "framing") != NULL && options->framing != RC_AVRO_CONFLUENT)
		return "\"framing\" needs \"encoding\" to be \"avro\", unless it is \"confluent\"";
	if (options->schema_id != NULL && options->framing != RC_AVRO_CONFLUENT)
		return "\"schema_id\" needs \"framing\" to be \"confluent\"";
	if (options->framing == RC_AVRO_CONTAINER && options->schema != NULL)
		return "\"schema\" has no meaning for a container, which has its own";
	if (options->framing != RC_AVRO_CONTAINER && options->schema == NULL)
		return "the encodings \"avro\" and \"protobuf\" need \"schema\"";
	return NULL;
}

/* pg_attribute has no TOAST table, so a column's options must fit into a page after compression. */
void
htable_check_schema_fits_column(Datum options)
{
	Size		room = MaxHeapTupleSize - MAXALIGN(SizeofHeapTupleHeader + BITMAPLEN(Natts_pg_attribute)) -
		ATTRIBUTE_FIXED_PART_SIZE;
	struct varlena *plain = PG_DETOAST_DATUM(options);
	Pointer		compressed = DatumGetPointer(toast_compress_datum(PointerGetDatum(plain), InvalidCompressionMethod));
	Size		size = compressed != NULL ? VARSIZE(compressed) : VARSIZE(plain);

	if (size + OTHER_ATTRIBUTES_BYTES > room)
		ereport(size > room ? ERROR : WARNING,
				(errcode(size > room ? ERRCODE_PROGRAM_LIMIT_EXCEEDED : ERRCODE_WARNING),
				 size > room ? errmsg("option \"schema\" is too large for a column") :
				 errmsg("option \"schema\" may be too large for a column"),
				 errdetail("A column's options and privileges have %zu bytes after compression.", room),
				 errhint("Put the schema into the table's option \"schema\", and give the column schema ':table'.")));
}

static rc_bytes
option_as_utf8(const char *value)
{
	if (value == NULL)
		return (rc_bytes) {NULL, 0};
	return htable_text_bytes(pg_server_to_any(value, (int) strlen(value), PG_UTF8));
}

static rc_status
parse_descriptors(const rc_host *host, const HtableColumnOptions *options, rc_protobuf_schema **schema, rc_error *err)
{
	bytea	   *bytes;

	if (strpbrk(options->schema, "{;.-_\"") != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("option \"schema\" of encoding \"protobuf\" is not in base64"),
				 errhint("Compile the .proto file with protoc --descriptor_set_out, "
						 "and convert the result to base64.")));
	bytes = DatumGetByteaPP(DirectFunctionCall2(binary_decode, CStringGetTextDatum(options->schema),
												CStringGetTextDatum("base64")));
	return rc_protobuf_schema_parse(host, htable_bytes_view(VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes)),
									option_as_utf8(options->message), schema, err);
}

static rc_status
parse_avro_versions(const rc_host *host, const char *text, rc_avro_cell_format *format, rc_error *err)
{
	rc_avro_schema *schema;

	if (rc_avro_versions_parse(host, option_as_utf8(text), &schema, err) != RC_OK)
		return err->status;
	format->versions = rc_avro_schema_versions(schema, &format->nversions);
	return rc_avro_cell_format_prepare(format, err);
}

static int
sqlstate_of_schema_failure(rc_status status)
{
	if (status == RC_NO_MEMORY)
		return ERRCODE_OUT_OF_MEMORY;
	if (status == RC_TOO_LARGE)
		return ERRCODE_PROGRAM_LIMIT_EXCEEDED;
	return ERRCODE_INVALID_PARAMETER_VALUE;
}

HtableRecordSchema *
htable_record_schema(const HtableColumnOptions *options, const char *column_name)
{
	HtableRecordSchema *record = palloc0(sizeof(HtableRecordSchema));
	uint32_t   *ids = NULL;
	int			nids = 0;
	rc_status	status = RC_OK;
	rc_error	err;

	record->host = htable_memory_host(CurrentMemoryContext);
	record->column_name = pstrdup(column_name);
	record->union_branch = options->union_branch;
	if (options->schema_id != NULL)
	{
		ids = palloc_array(uint32_t, strlen(options->schema_id));
		nids = parse_schema_ids(options->schema_id, ids);
	}
	record->format = (rc_avro_cell_format) {options->framing, ids, nids};
	if (options->encoding == HTABLE_ENCODING_PROTOBUF)
		status = parse_descriptors(&record->host, options, &record->protobuf, &err);
	else if (options->framing != RC_AVRO_CONTAINER)
		status = parse_avro_versions(&record->host, options->schema, &record->format, &err);
	if (status != RC_OK)
	{
		bool		is_array = options->schema[strspn(options->schema, HTABLE_LIST_SPACE)] == '[';

		ereport(ERROR,
				(errcode(sqlstate_of_schema_failure(status)),
				 errmsg("invalid value for option \"schema\": %s", err.message),
				 column_name[0] != '\0' ? errdetail("It is the schema of column \"%s\".", column_name) : 0,
				 is_array ? errhint(HTABLE_SCHEMA_ARRAY_HINT) : 0));
	}
	return record;
}
