/*
 * codec.c
 *		Makes the codec of a column: chooses it by encoding and type, and states
 *		what it promises.
 *
 * Types whose text form follows more of the session than codec_io.c can fix
 * (money, object identifiers by name) are refused, except in encoding "postgres".
 */
#include "codec_kind.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "common/string.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

static bool
is_clock_type(Oid typid)
{
	return typid == DATEOID || typid == TIMEOID || typid == TIMETZOID ||
		typid == TIMESTAMPOID || typid == TIMESTAMPTZOID;
}

bool
htable_is_session_type(Oid typid)
{
	switch (typid)
	{
		case CASHOID:
		case REGPROCOID:
		case REGPROCEDUREOID:
		case REGOPEROID:
		case REGOPERATOROID:
		case REGCLASSOID:
		case REGTYPEOID:
		case REGROLEOID:
		case REGNAMESPACEOID:
		case REGCONFIGOID:
		case REGDICTIONARYOID:
		case REGCOLLATIONOID:
			return true;
		default:
			return false;
	}
}

/* Types whose text form follows no setting. */
static bool
is_plain_type(Oid typid)
{
	switch (typid)
	{
		case NUMERICOID:
		case UUIDOID:
		case JSONOID:
		case JSONBOID:
			return true;
		default:
			return type_is_enum(typid);
	}
}

static void
refuse_type(Oid typid, HtableEncoding encoding, const char *column_name)
{
	Oid			base = getBaseType(typid);
	const char *detail = "HBase defines no bytes for this type.";
	const char *hint = "Use encoding \"text\".";

	if (encoding == HTABLE_ENCODING_TEXT)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_DATA_TYPE),
				 errmsg("column \"%s\" cannot have type %s", column_name, format_type_be(typid)),
				 errdetail("Its text form depends on settings of the session."),
				 errhint("Declare the column as text and cast it in queries.")));
	switch (encoding)
	{
		case HTABLE_ENCODING_ORDERED:
			detail = "OrderedBytes defines no bytes for this type.";
			if (htable_binary_kind(base) != NULL)
				hint = "Use encoding \"binary\" or \"text\".";
			break;
		case HTABLE_ENCODING_PHOENIX:
			detail = "Phoenix has no such type.";
			break;
		case HTABLE_ENCODING_HIVE:
			detail = "Hive has no such type.";
			break;
		case HTABLE_ENCODING_HIVE_BINARY:
			detail = "Hive has no binary form of this type.";
			hint = "Use encoding \"hive\" or \"text\".";
			break;
		case HTABLE_ENCODING_POSTGRES:
			detail = "PostgreSQL cannot read its values from their text form.";
			hint = "Declare the column as text.";
			break;
		case HTABLE_ENCODING_JSON:
			detail = "Programs write it in JSON in several ways.";
			hint = "Declare the column as text and cast it in queries.";
			break;
		case HTABLE_ENCODING_AVRO:
		case HTABLE_ENCODING_PROTOBUF:
			detail = "A record is shown as JSON.";
			hint = "Declare the column as jsonb, json or text, and its fields in a view.";
			break;
		default:
			break;
	}
	if (base == DATEOID && (encoding == HTABLE_ENCODING_BINARY || encoding == HTABLE_ENCODING_ORDERED))
	{
		detail = "HBase defines no bytes for dates: some programs store days in 4 bytes, others milliseconds in 8.";
		hint = "Declare the column as integer or timestamp, or use encoding \"text\".";
	}
	if ((base == DATEOID || base == TIMEOID) && encoding == HTABLE_ENCODING_BINARY)
		hint = base == DATEOID ? "Set the option \"format\" to \"epoch_days\" or \"epoch_milliseconds\"." :
			"Set the option \"format\" to \"epoch_milliseconds\", or use encoding \"text\".";
	ereport(ERROR,
			(errcode(ERRCODE_FDW_INVALID_DATA_TYPE),
			 errmsg("column \"%s\" of type %s cannot have encoding \"%s\"",
					column_name, format_type_be(typid), htable_encoding_name(encoding)),
			 errdetail_internal("%s", detail),
			 errhint("%s", hint)));
}

/*
 * Strings in a database encoding other than UTF8: equality needs one byte
 * string for each character, ranges need the order of code points.
 */
static void
adjust_string(HtableCodec *codec)
{
	int			encoding = GetDatabaseEncoding();

	if (encoding == PG_UTF8 || encoding == PG_SQL_ASCII || encoding == PG_LATIN1)
		return;
	codec->canonical = pg_encoding_max_length(encoding) == 1;
	codec->equality_only = codec->may_lack_characters = true;
	if (!codec->canonical)
		codec->key_order = HTABLE_KEY_OPAQUE;
}

/* Where the type modifier or the database decide what the kind alone does not. */
static void
adjust_properties(HtableCodecState *state)
{
	HtableCodec *codec = &state->codec;
	bool		is_timestamp = state->base_type == TIMESTAMPOID || state->base_type == TIMESTAMPTZOID;
	bool		keeps_digits = codec->encoding == HTABLE_ENCODING_PHOENIX || codec->encoding == HTABLE_ENCODING_POSTGRES || codec->format != NULL;

	if ((codec->encoding == HTABLE_ENCODING_POSTGRES || codec->format != NULL) && codec->canonical &&
		(state->base_type == BPCHAROID || type_is_enum(state->base_type)))
		adjust_string(codec);
	if (state->base_type == TEXTOID || state->base_type == VARCHAROID)
		adjust_string(codec);
	/* a scale rounds, and so does a coarser precision than the stored one */
	if (!keeps_digits && state->base_typmod >= 0 &&
		(state->base_type == NUMERICOID || (is_timestamp && state->base_typmod < 3)))
	{
		codec->canonical = false;
		codec->key_order = HTABLE_KEY_OPAQUE;
	}
}

/*
 * Has every value bytes?  HBase tells no empty cell from a missing one where it
 * tests one before a write.
 */
static bool
is_never_empty(const HtableCodecState *state)
{
	switch (state->base_type)
	{
		case BOOLOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case NUMERICOID:
		case DATEOID:
		case TIMEOID:
		case TIMETZOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
		case INTERVALOID:
		case UUIDOID:
		case JSONOID:
		case JSONBOID:
		case INETOID:
		case CIDROID:
			return true;
		case BPCHAROID:
			return state->base_typmod > (int32) VARHDRSZ && state->codec.encoding != HTABLE_ENCODING_POSTGRES;
		default:
			/* others have a header or quotes, or a text form that may be empty */
			return state->codec.encoding == HTABLE_ENCODING_ORDERED ||
				state->codec.encoding == HTABLE_ENCODING_JSON || state->codec.width > 0;
	}
}

static void
set_io_functions(HtableCodecState *state, bool uses_io)
{
	Oid			input;
	Oid			output;
	bool		is_varlena;

	getTypeInputInfo(state->io_type, &input, &state->codec.typioparam);
	fmgr_info(input, &state->codec.typinput);
	getTypeOutputInfo(state->io_type, &output, &is_varlena);
	fmgr_info(output, &state->codec.typoutput);
	if (uses_io && !is_plain_type(state->base_type))
	{
		state->reads_settings = true;
		state->input_runs_user_code = htable_input_runs_user_code(state->base_type);
		state->reads_clock = htable_contains_type(state->base_type, is_clock_type);
	}
}

/* ---- descending order: the complement of all bytes ---- */

static bool
decode_descending(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	return ((HtableCodecState *) codec)->decode_ascending(codec, htable_complemented_copy(data, len), len, value, bad);
}

static void
encode_flipped(HtableEncode encode, HtableCodec *codec, Datum value, StringInfo out)
{
	int			begin = out->len;

	encode(codec, value, out);
	rc_ordered_flip((uint8_t *) out->data + begin, out->len - begin);
}

static void
encode_descending(HtableCodec *codec, Datum value, StringInfo out)
{
	encode_flipped(((HtableCodecState *) codec)->encode_ascending, codec, value, out);
}

static void
bound_descending(HtableCodec *codec, Datum value, StringInfo out)
{
	encode_flipped(((HtableCodecState *) codec)->bound_ascending, codec, value, out);
}

static void
set_descending(HtableCodecState *state)
{
	HtableCodec *codec = &state->codec;

	state->decode_ascending = codec->decode;
	state->encode_ascending = codec->encode;
	state->bound_ascending = codec->encode_bound;
	codec->decode = decode_descending;
	codec->encode = encode_descending;
	codec->encode_bound = bound_descending;
}

/* ---- the option "null" ---- */

static void
encode_not_null(HtableCodec *codec, Datum value, StringInfo out)
{
	int			begin = out->len;

	((HtableCodecState *) codec)->encode_unchecked(codec, value, out);
	if (htable_codec_is_null(codec, htable_bytes_view(out->data + begin, out->len - begin)))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("value would be read back as NULL"),
				 errdetail("Its bytes \"%s\" are those of the option \"null\".", htable_show_bytes(out->data + begin, out->len - begin))));
}

/* Hive has the same NULL for the elements of an array. */
static void
declare_null(HtableCodecState *state, rc_bytes bytes)
{
	state->codec.null_form = bytes;
	state->codec.declares_null = true;
	state->encode_unchecked = state->codec.encode;
	state->codec.encode = encode_not_null;
	if (state->element != NULL && state->codec.encoding == HTABLE_ENCODING_HIVE)
		declare_null((HtableCodecState *) state->element, bytes);
}

/* ---- making one ---- */

static const HtableCodecKind *
kind_of(HtableCodecState *state, const HtableColumnOptions *options, const char *column_name)
{
	bool		is_byte = state->base_type == INT2OID && options->length == 1;

	if (options->format != NULL)
		return htable_format_kind(state, options, column_name);
	switch (options->encoding)
	{
		case HTABLE_ENCODING_TEXT:
			return htable_text_kind(state->base_type);
		case HTABLE_ENCODING_BINARY:
			if (options->is_unsigned || options->order == HTABLE_ORDER_DESC)
				return htable_binary_offset_kind(state, options, column_name);
			return is_byte ? &htable_byte_kind : htable_binary_kind(state->base_type);
		case HTABLE_ENCODING_ORDERED:
			return htable_ordered_kind(state->base_type);
		case HTABLE_ENCODING_PHOENIX:
			return htable_phoenix_kind(state, options, column_name);
		case HTABLE_ENCODING_HIVE:
			return htable_hive_kind(state, column_name);
		case HTABLE_ENCODING_HIVE_BINARY:
			return is_byte ? &htable_byte_kind : htable_hive_binary_kind(state->base_type);
		case HTABLE_ENCODING_POSTGRES:
			if (state->in_key && options->length == sizeof(int64) &&
				(state->base_type == INT2OID || state->base_type == INT4OID))
				return htable_wide_integer_kind(state);
			return htable_postgres_kind(state);
		case HTABLE_ENCODING_AVRO:
		case HTABLE_ENCODING_PROTOBUF:
			return htable_record_kind(state, options, column_name);
		case HTABLE_ENCODING_JSON:
			break;
	}
	return htable_json_kind(state, column_name);
}

/* The bytes that stand for NULL. */
static rc_bytes
null_form(HtableEncoding encoding, bool descending, Oid base_type)
{
	static const uint8_t nulls[] = {RC_ORDERED_NULL, (uint8_t) ~RC_ORDERED_NULL};
	bool		is_string = base_type == TEXTOID || base_type == VARCHAROID || base_type == BPCHAROID;
	bool		is_json = base_type == JSONOID || base_type == JSONBOID;

	if (encoding == HTABLE_ENCODING_ORDERED)
		return (rc_bytes) {&nulls[descending ? 1 : 0], 1};
	if (encoding == HTABLE_ENCODING_PHOENIX)
		return (rc_bytes) {nulls, 0};
	if (encoding == HTABLE_ENCODING_HIVE || (encoding == HTABLE_ENCODING_HIVE_BINARY && is_string))
		return (rc_bytes) {(const uint8_t *) "\\N", 2};
	if (encoding == HTABLE_ENCODING_JSON && !is_json)
		return (rc_bytes) {(const uint8_t *) "null", 4};
	return (rc_bytes) {NULL, 0};
}

bool
htable_codec_decode_key(HtableCodec *codec, rc_bytes in, Datum *value, HtableBadValue *bad)
{
	if (htable_codec_is_null(codec, in))
		return htable_bad_value(bad, ERRCODE_NULL_VALUE_NOT_ALLOWED,
								"the row key is NULL in encoding \"%s\"",
								htable_encoding_name(codec->encoding));
	return codec->decode(codec, (const char *) in.data, in.len, value, bad);
}

bool
htable_codec_keep(HtableCodec *codec, rc_bytes stored, Datum value, StringInfo out)
{
	HtableBadValue bad;
	Datum		old;
	int16		typlen;
	bool		typbyval;

	if (codec->canonical || htable_codec_is_null(codec, stored) ||
		!codec->decode(codec, (const char *) stored.data, stored.len, &old, &bad))
		return false;
	get_typlenbyval(codec->typid, &typlen, &typbyval);
	if (!datum_image_eq(old, value, typbyval, typlen))
		return false;
	appendBinaryStringInfo(out, (const char *) stored.data, (int) stored.len);
	return true;
}

/* Some server encodings, as EUC_JP, have several codes for one character of Unicode. */
void
htable_check_characters(HtableCodec *codec, Datum value)
{
	char	   *string;
	char	   *utf8;

	if (likely(GetDatabaseEncoding() == PG_UTF8) || pg_database_encoding_max_length() == 1)
		return;
	string = htable_output((HtableCodecState *) codec, value);
	if (pg_is_ascii(string))
		return;
	utf8 = pg_server_to_any(string, strlen(string), PG_UTF8);
	if (strcmp(pg_any_to_server(utf8, strlen(utf8), PG_UTF8), string) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_UNTRANSLATABLE_CHARACTER),
				 ((HtableCodecState *) codec)->in_key
				 ? errmsg("a character in a row key has no form of its own in encoding \"UTF8\"")
				 : errmsg("a character has no form of its own in encoding \"UTF8\""),
				 errdetail("It would be read back as another character of encoding \"%s\".", GetDatabaseEncodingName())));
}

bool
htable_codec_can_store(HtableCodec *codec, Datum value)
{
	return likely(!codec->may_lack_characters) ||
		htable_text_to_utf8(htable_output((HtableCodecState *) codec, value)) != NULL;
}

void
htable_codec_encode_key(HtableCodec *codec, Datum value, StringInfo out)
{
	htable_check_characters(codec, value);
	codec->encode(codec, value, out);
}

HtableCodec *
htable_codec_make(const HtableColumnOptions *options, Oid typid, int32 typmod,
				  const char *column_name)
{
	HtableEncoding encoding = options->encoding;
	bool		descending = options->order == HTABLE_ORDER_DESC;
	HtableCodecState *state = palloc0(sizeof(HtableCodecState));
	HtableCodec *codec = &state->codec;
	const HtableCodecKind *kind;

	state->base_typmod = typmod;
	state->base_type = getBaseTypeAndTypmod(typid, &state->base_typmod);
	state->io_type = state->base_type;
	state->context = CurrentMemoryContext;
	state->is_checked_on_write = options->is_checked_on_write;
	state->in_key = options->column != NULL && strcmp(options->column, ":key") == 0;
	kind = kind_of(state, options, column_name);
	if (kind == NULL || (!OidIsValid(kind->typid) && encoding != HTABLE_ENCODING_POSTGRES && htable_contains_type(typid, htable_is_session_type)))
		refuse_type(typid, encoding, column_name);

	codec->encoding = encoding;
	codec->typid = typid;
	codec->typmod = typmod;
	codec->canonical = kind->canonical;
	codec->key_order = kind->key_order;
	codec->equality_only |= options->length_prefix != HTABLE_PREFIX_NONE;
	codec->width = kind->width;
	codec->decode = kind->decode;
	codec->encode = kind->encode;
	codec->encode_bound = kind->encode_bound != NULL ? kind->encode_bound : kind->encode;
	codec->null_form = null_form(encoding, descending, state->base_type);
	/* arrays see to their elements themselves */
	codec->descending = descending;
	if (descending && state->element == NULL)
		set_descending(state);
	if (options->null != NULL)
		declare_null(state, htable_option_bytes(options->null));
	if (state->record == NULL)
	{
		adjust_properties(state);
		codec->never_empty = is_never_empty(state);
	}
	set_io_functions(state, !OidIsValid(kind->typid));
	if (state->base_type != typid)
	{
		state->decode_base = codec->decode;
		codec->decode = htable_decode_domain;
	}
	return codec;
}

/* PostgreSQL's own functions stay what they are; others may have been replaced. */
static void
renew_function(FmgrInfo *function)
{
	if (function->fn_oid >= FirstUnpinnedObjectId)
		fmgr_info(function->fn_oid, function);
	function->fn_extra = NULL;
	function->fn_mcxt = CurrentMemoryContext;
}

HtableCodec *
htable_codec_copy(const HtableCodec *codec)
{
	HtableCodecState *copy = palloc(sizeof(HtableCodecState));

	*copy = *(const HtableCodecState *) codec;
	if (copy->element != NULL)
		copy->element = htable_codec_copy(copy->element);
	copy->domain_checks = NULL;
	copy->context = CurrentMemoryContext;
	renew_function(&copy->codec.typinput);
	renew_function(&copy->codec.typoutput);
	return &copy->codec;
}
