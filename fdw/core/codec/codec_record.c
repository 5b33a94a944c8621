/*
 * codec_record.c
 *		The read-only encodings "avro" and "protobuf": a cell is a record, which the column shows as JSON.
 *
 * The schema is parsed when the codec is made, and the codec's copies share it.  A record that exceeds a limit is a bad
 * value like any other, so that on_bad_value and htable_check_table apply to it.
 */
#include "codec_kind.h"
#include "fdw/core/option/option_records.h"
#include "records.h"

#include "catalog/pg_type.h"

/* Maximum size of a decompressed container and of a record's JSON: several times HBase's default limit for a cell. */
#define MAX_DECODED_BYTES	(64 * 1024 * 1024)

/* The range of google.protobuf.Timestamp, the years 1 to 9999, in seconds since 1970 (timestamp.proto). */
#define MIN_TIMESTAMP_SECONDS	INT64CONST(-62135596800)
#define MAX_TIMESTAMP_SECONDS	INT64CONST(253402300799)

#define CONFLUENT_REMARK	"; it may need framing 'confluent'"
#define OTHER_MESSAGE_HINT \
	"Check the options \"message\", \"schema\" and \"framing\". A cell must hold one message, without a length prefix."
#define SCHEMA_FOR_EACH_ID_HINT	"Give the column the schema of each ID, as in " HTABLE_NUMBERED_SCHEMAS_EXAMPLE "."

static HtableJsonBuilder
begin_json(const HtableCodecState *state, HtableBadValue *bad)
{
	return (HtableJsonBuilder) {state->base_type == JSONBOID, MAX_DECODED_BYTES, RC_PROTOBUF_MAX_TOKENS, bad, bad};
}

static bool
report_bad_record(const char *what, const rc_error *err, const char *remark, const char *hint, HtableBadValue *bad)
{
	htable_codec_check_memory(err->status);
	if (err->status == RC_TOO_LARGE || err->status == RC_FILE_TOO_LARGE)
		return htable_bad_value(bad, ERRCODE_PROGRAM_LIMIT_EXCEEDED, "%s exceeds a limit: %s%s", what, err->message,
								remark);
	return htable_file_value_error(bad, ERRCODE_INVALID_BINARY_REPRESENTATION, remark[0] == '\0' ? hint : NULL,
								   psprintf("invalid %s: %s%s", what, err->message, remark));
}

/* ---- Avro ---- */

/* Returns a remark for an error message if a cell begins as it would with another framing, and otherwise "". */
static const char *
remark_on_framing(rc_avro_framing framing, const char *data, Size len)
{
	if (framing != RC_AVRO_CONTAINER && len >= 4 && memcmp(data, "Obj\x01", 4) == 0)
		return "; it may need framing 'container'";
	if (framing != RC_AVRO_SINGLE_OBJECT && len >= 10 && memcmp(data, "\xC3\x01", 2) == 0)
		return "; it may need framing 'single_object'";
	if (framing != RC_AVRO_CONFLUENT && len >= 5 && memcmp(data, "\0\0", 2) == 0)
		return CONFLUENT_REMARK;
	return "";
}

/* Returns the hint for a record that may have been written with another schema, or NULL. */
static const char *
hint_on_schema(const rc_avro_cell_format *format)
{
	if (format->framing == RC_AVRO_CONTAINER)
		return NULL;
	if (format->versions[0].id == RC_AVRO_ANY_ID && format->versions[0].root->kind == RC_AVRO_UNION)
		return HTABLE_SCHEMA_ARRAY_HINT;
	if (format->framing == RC_AVRO_CONFLUENT)
		return SCHEMA_FOR_EACH_ID_HINT;
	if (format->framing == RC_AVRO_SINGLE_OBJECT)
		return "Give the column all schemas of its writers, as in " HTABLE_NUMBERED_SCHEMAS_EXAMPLE ".";
	return "A record needs exactly its writer's schema. If that has changed, declare a column with "
		"on_bad_value 'null' for each version, and combine them with coalesce.";
}

/* Refuses the cells of a scan if they have several schemas, which no option has declared to be alike. */
static void
refuse_second_schema(HtableCodecState *state, const uint8 *cell)
{
	int64		id = (int64) cell[1] << 24 | cell[2] << 16 | cell[3] << 8 | cell[4];

	if (state->schema_id > 0 && state->schema_id != id + 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_BINARY_REPRESENTATION),
				 errmsg("column \"%s\" cannot read the Avro schemas with the IDs " INT64_FORMAT
						" and " INT64_FORMAT " as one",
						state->record->column_name, state->schema_id - 1, id),
				 errhint(SCHEMA_FOR_EACH_ID_HINT " If their fields and the order of these are equal, "
						 "list the IDs in the option \"schema_id\" instead.")));
	state->schema_id = id + 1;
}

/* Reports a schema whose JSON would lose a union's branch, unless the user has chosen that.  Returns whether it did. */
static bool
report_ambiguous_union(int elevel, const HtableRecordSchema *record, const rc_avro_type *root)
{
	if (!root->has_ambiguous || record->union_branch != HTABLE_BRANCH_UNDECLARED)
		return false;
	ereport(elevel,
			(errmsg("column \"%s\" has an Avro union whose branches can look alike", record->column_name),
			 errhint("Give the column the option union_branch 'named', or 'unnamed' if the branch does not matter.")));
	return true;
}

void
htable_codec_notice_unions(const HtableCodec *codec)
{
	const HtableRecordSchema *record = ((const HtableCodecState *) codec)->record;

	if (record == NULL)
		return;
	for (size_t i = 0; i < record->format.nversions; i++)
	{
		const rc_avro_type *root = record->format.versions[i].root;
		bool		seems_list = root->kind == RC_AVRO_UNION && record->union_branch == HTABLE_BRANCH_UNDECLARED;

		/* Tools that bundle the types of several files write them as an array. */
		for (int j = 0; seems_list && j < root->count; j++)
			seems_list = root->parts[j]->name.len > 0;
		if (seems_list)
			ereport(NOTICE,
					(errmsg("the Avro schema of column \"%s\" is a union of its types", record->column_name),
					 errhint(HTABLE_SCHEMA_ARRAY_HINT " Otherwise set the option \"union_branch\".")));
		if (report_ambiguous_union(NOTICE, record, root) || seems_list)
			return;
	}
}

static bool
decode_avro(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	HtableCodecState *state = (HtableCodecState *) codec;
	const rc_avro_cell_format *format = &state->record->format;
	HtableJsonBuilder json = begin_json(state, bad);
	HtableAvroStyle style = {.names_branches = state->record->union_branch == HTABLE_BRANCH_NAMED};
	rc_avro_file *container = NULL;
	rc_avro_value record;
	rc_error	err;
	bool		good;

	if (format->framing == RC_AVRO_CONTAINER &&
		(container = rc_avro_file_open(&htable_codec_host, MAX_DECODED_BYTES)) == NULL)
		htable_codec_check_memory(RC_NO_MEMORY);
	if (rc_avro_read_cell(format, container, htable_bytes_view(data, len), &record, &err) == RC_OK)
		good = htable_avro_build_json(&json, &record, style) && htable_json_finish(&json, value);
	else
		good = report_bad_record("Avro record", &err, remark_on_framing(format->framing, data, len),
								 hint_on_schema(format), bad);
	/* DDL cannot know the schema of a container. */
	if (good && container != NULL && !state->has_warned)
		state->has_warned = report_ambiguous_union(WARNING, state->record, record.declared);
	rc_avro_file_close(container);
	if (good && format->framing == RC_AVRO_CONFLUENT && format->nids == 0 && format->versions[0].id == RC_AVRO_ANY_ID)
		refuse_second_schema(state, (const uint8 *) data);
	return good;
}

/* ---- Protobuf ---- */

/* Adds a timestamp in the form of Protobuf's own JSON: in UTC, with 0, 3, 6 or 9 digits after the seconds. */
static bool
add_timestamp(HtableJsonBuilder *json, int64 seconds, int32 nanos)
{
	pg_time_t	time = seconds;
	struct pg_tm *tm;
	char	   *text;
	Size		len;

	if (seconds < MIN_TIMESTAMP_SECONDS || seconds > MAX_TIMESTAMP_SECONDS || nanos < 0 || nanos >= NSECS_PER_SEC)
		return htable_bad_value(json->bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
								"Protobuf timestamp is out of range: " INT64_FORMAT " s and %d ns", seconds, nanos);
	tm = pg_gmtime(&time);
	text = psprintf("%04d-%02d-%02dT%02d:%02d:%02d.%09dZ", tm->tm_year + 1900, tm->tm_mon + 1, tm->tm_mday,
					tm->tm_hour, tm->tm_min, tm->tm_sec, nanos);
	len = strlen(text);
	if (nanos == 0)
		len -= strlen(".000000000");
	else if (nanos % 1000000 == 0)
		len -= strlen("000000");
	else if (nanos % 1000 == 0)
		len -= strlen("000");
	text[len - 1] = 'Z';
	return htable_json_string(json, htable_bytes_view(text, len), false);
}

static bool
add_protobuf_token(HtableJsonBuilder *json, const rc_protobuf_token *token)
{
	static const JsonbIteratorToken brackets[] = {
		[RC_PROTOBUF_BEGIN_OBJECT] = WJB_BEGIN_OBJECT, [RC_PROTOBUF_END_OBJECT] = WJB_END_OBJECT,
		[RC_PROTOBUF_BEGIN_ARRAY] = WJB_BEGIN_ARRAY, [RC_PROTOBUF_END_ARRAY] = WJB_END_ARRAY
	};
	bool		is_huge = token->kind == RC_PROTOBUF_UNSIGNED && token->integer < 0;
	const char *text;

	switch (token->kind)
	{
		case RC_PROTOBUF_STRING:
			return htable_json_string(json, token->bytes, token->is_key);
		case RC_PROTOBUF_BYTES:
			return htable_json_bytes(json, token->bytes, false);
		case RC_PROTOBUF_FLOAT:
		case RC_PROTOBUF_DOUBLE:
			return htable_json_float(json, token->real, token->kind == RC_PROTOBUF_FLOAT);
		case RC_PROTOBUF_TIMESTAMP:
			return add_timestamp(json, token->integer, token->nanos);
		case RC_PROTOBUF_BOOLEAN:
			if (!token->is_key)
				return htable_json_boolean(json, token->integer != 0);
			return htable_json_string(json, htable_text_bytes(token->integer != 0 ? "true" : "false"), true);
		case RC_PROTOBUF_INTEGER:
		case RC_PROTOBUF_UNSIGNED:
			if (!token->is_key && !is_huge)
				return htable_json_integer(json, token->integer);
			if (is_huge)
				text = psprintf(UINT64_FORMAT, (uint64) token->integer);
			else
				text = psprintf(INT64_FORMAT, token->integer);
			if (token->is_key)
				return htable_json_string(json, htable_text_bytes(text), true);
			return htable_json_number(json, text);
		default:
			return htable_json_bracket(json, brackets[token->kind]);
	}
}

/*
 * Warns once of a message that seems to be of another type.  No compatible change of a schema alters a wire type, so
 * that is a bad value.  The other signs can also come from another version of the type.
 */
static bool
check_message_type(HtableCodecState *state, const rc_protobuf_decoded *decoded, HtableBadValue *bad)
{
	rc_bytes	name = decoded->mistyped;

	if (name.len > 0)
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"Protobuf field \"%s\" has another wire type; check the option \"message\"",
								htable_show_bytes((const char *) name.data, name.len));
	if (state->has_warned || (!decoded->is_all_unknown && !decoded->seems_prefixed))
		return true;
	state->has_warned = true;
	ereport(WARNING,
			(errmsg("column \"%s\" seems to hold a Protobuf message of another type", state->record->column_name),
			 decoded->seems_prefixed ? errdetail("The message seems to begin with its length.") :
			 errdetail("The schema has none of the message's fields."),
			 errhint(OTHER_MESSAGE_HINT)));
	return true;
}

static bool
decode_protobuf(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	HtableCodecState *state = (HtableCodecState *) codec;
	const HtableRecordSchema *record = state->record;
	bool		is_framed = record->format.framing == RC_AVRO_CONFLUENT;
	HtableJsonBuilder json = begin_json(state, bad);
	rc_bytes	message = htable_bytes_view(data, len);
	rc_protobuf_decoded decoded;
	uint32_t	id = 0;
	rc_error	err;
	bool		good;

	if (is_framed && rc_confluent_skip_header(&record->format, &message, &id, &err) != RC_OK)
		return report_bad_record("Protobuf message", &err, "", "Check the options \"framing\" and \"schema_id\".", bad);
	if ((is_framed && rc_protobuf_skip_indexes(record->protobuf, &message, &err) != RC_OK) ||
		rc_protobuf_decode(&htable_codec_host, record->protobuf, message, &decoded, &err) != RC_OK)
	{
		const char *what = "Protobuf message";
		const char *remark = "";

		if (is_framed)
			what = psprintf("Protobuf message with schema ID %u", id);
		else if (len > 0 && data[0] == '\0')
			remark = CONFLUENT_REMARK;
		return report_bad_record(what, &err, remark, OTHER_MESSAGE_HINT, bad);
	}
	good = check_message_type(state, &decoded, bad);
	for (size_t i = 0; i < decoded.count && good; i++)
		good = add_protobuf_token(&json, &decoded.tokens[i]);
	pfree(decoded.tokens);
	return good && htable_json_finish(&json, value);
}

/* ---- the codec ---- */

static void
refuse_to_encode(HtableCodec *codec, Datum value, StringInfo out)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot write column \"%s\", whose encoding \"%s\" is read-only",
					((HtableCodecState *) codec)->record->column_name, htable_encoding_name(codec->encoding)),
			 errhint("Write the cell through a column of type bytea.")));
}

const HtableCodecKind *
htable_record_kind(HtableCodecState *state, const HtableColumnOptions *options, const char *column_name)
{
	static const HtableCodecKind avro = {JSONBOID, decode_avro, refuse_to_encode};
	static const HtableCodecKind protobuf = {JSONBOID, decode_protobuf, refuse_to_encode};

	if (state->in_key)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("row key column \"%s\" cannot have encoding \"%s\"", column_name,
						htable_encoding_name(options->encoding))));
	if (state->base_type != JSONBOID && state->base_type != JSONOID && state->base_type != TEXTOID)
		return NULL;
	state->record = htable_record_schema(options, column_name);
	return options->encoding == HTABLE_ENCODING_AVRO ? &avro : &protobuf;
}
