/*
 * codec_io.c
 *		What all decoders use: bad values, character sets, timestamps in
 *		milliseconds, domains, and PostgreSQL's input and output functions under
 *		settings that do not depend on the session.
 *
 * The text form of a value must mean the same in every session, so input and
 * output functions run with DateStyle ISO, YMD (an ambiguous day and month is
 * refused, not guessed), time zone UTC, IntervalStyle iso_8601, extra_float_digits
 * 1, bytea_output hex, array_nulls on and xmloption content.
 */
#include "codec_kind.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "common/int.h"
#include "datatype/timestamp.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/bytea.h"
#include "utils/float.h"
#include "utils/resowner.h"
#include "utils/timestamp.h"
#include "utils/xml.h"

/* Bytes of a value that a message shows. */
#define MAX_SHOWN	64

const char *
htable_encoding_name(HtableEncoding encoding)
{
	switch (encoding)
	{
		case HTABLE_ENCODING_TEXT:
			return "text";
		case HTABLE_ENCODING_BINARY:
			return "binary";
		case HTABLE_ENCODING_ORDERED:
			return "ordered";
		case HTABLE_ENCODING_PHOENIX:
			return "phoenix";
		case HTABLE_ENCODING_HIVE:
			return "hive";
		case HTABLE_ENCODING_HIVE_BINARY:
			return "hive_binary";
		case HTABLE_ENCODING_POSTGRES:
			return "postgres";
		case HTABLE_ENCODING_AVRO:
			return "avro";
		case HTABLE_ENCODING_PROTOBUF:
			return "protobuf";
		case HTABLE_ENCODING_JSON:
			break;
	}
	return "json";
}

/* ---- bad values ---- */

bool
htable_bad_value(HtableBadValue *bad, int sqlerrcode, const char *fmt,...)
{
	StringInfoData buf;

	initStringInfo(&buf);
	for (;;)
	{
		va_list		args;
		int			needed;

		va_start(args, fmt);
		needed = appendStringInfoVA(&buf, fmt, args);
		va_end(args);
		if (needed == 0)
			break;
		enlargeStringInfo(&buf, needed);
	}
	if (bad == NULL)
		ereport(ERROR,
				(errcode(sqlerrcode),
				 errmsg_internal("%s", buf.data)));
	bad->sqlerrcode = sqlerrcode;
	bad->message = buf.data;
	return false;
}

bool
htable_file_value_error(HtableBadValue *bad, int sqlerrcode, const char *hint, const char *message)
{
	if (bad == NULL)
		ereport(ERROR,
				(errcode(sqlerrcode),
				 errmsg_internal("%s", message),
				 hint != NULL ? errhint("%s", hint) : 0));
	*bad = (HtableBadValue) {sqlerrcode, pstrdup(message)};
	return false;
}

bool
htable_bad_length(HtableBadValue *bad, Size len, int expected)
{
	return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
							"invalid length %zu: expected %d byte%s", len, expected,
							expected == 1 ? "" : "s");
}

char *
htable_escape_bytes(rc_bytes bytes, bool escapes_backslash)
{
	StringInfoData buf;

	initStringInfo(&buf);
	for (Size i = 0; i < bytes.len; i++)
	{
		unsigned char c = bytes.data[i];

		if (c >= 0x20 && c < 0x7f && !(c == '\\' && escapes_backslash))
			appendStringInfoChar(&buf, c);
		else
			appendStringInfo(&buf, "\\x%02x", c);
	}
	return buf.data;
}

char *
htable_show_bytes(const char *data, Size len)
{
	char	   *shown = htable_escape_bytes(htable_bytes_view(data, Min(len, MAX_SHOWN)), false);

	return len > MAX_SHOWN ? psprintf("%s...", shown) : shown;
}

/* The hex bytes of the character at data, as core's messages show it. */
static char *
show_character(const char *data, Size len)
{
	StringInfoData buf;
	int			n = Min(pg_encoding_mblen(PG_UTF8, data), (int) Min(len, 8));

	initStringInfo(&buf);
	for (int i = 0; i < n; i++)
		appendStringInfo(&buf, "%s0x%02x", i > 0 ? " " : "", (unsigned char) data[i]);
	return buf.data;
}

/* ---- character sets ---- */

/* Valid UTF-8 -> a database encoding that is neither UTF8 nor SQL_ASCII. */
static const char *
convert_to_server(const char *data, Size len, Size *server_len, HtableBadValue *bad)
{
	int			encoding = GetDatabaseEncoding();
	Oid			proc = FindDefaultConversionProc(PG_UTF8, encoding);
	Size		size = len * MAX_CONVERSION_GROWTH + 1;
	unsigned char *out;
	int			done;

	if (!OidIsValid(proc))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_FUNCTION),
				 errmsg("default conversion function for encoding \"%s\" to \"%s\" does not exist",
						"UTF8", GetDatabaseEncodingName())));
	out = palloc_extended(size, MCXT_ALLOC_HUGE);
	done = pg_do_encoding_conversion_buf(proc, PG_UTF8, encoding, (unsigned char *) data, len,
										 out, size, true);
	if (done < len)
	{
		htable_bad_value(bad, ERRCODE_UNTRANSLATABLE_CHARACTER,
						 "character with byte sequence %s in encoding \"UTF8\" has no equivalent in encoding \"%s\"",
						 show_character(data + done, len - done), GetDatabaseEncodingName());
		return NULL;
	}
	*server_len = strlen((char *) out);
	return (char *) out;
}

/* Nothing but ASCII without zeros, which is the same text in every server encoding? */
static inline bool
is_plain(const char *data, Size len)
{
	const uint64 high = UINT64CONST(0x8080808080808080);
	const uint64 rest = UINT64CONST(0x7F7F7F7F7F7F7F7F);
	uint64		word;

	for (; len >= sizeof(word); data += sizeof(word), len -= sizeof(word))
	{
		memcpy(&word, data, sizeof(word));
		/* adding the rest sets the high bit of every byte but zero */
		if (((word | ~((word & rest) + rest)) & high) != 0)
			return false;
	}
	for (; len > 0; data++, len--)
	{
		if ((signed char) *data <= 0)
			return false;
	}
	return true;
}

const char *
htable_text_to_utf8(const char *text)
{
	int			encoding = GetDatabaseEncoding();
	Size		len = strlen(text);
	Size		size = len * MAX_CONVERSION_GROWTH + 1;
	unsigned char *out;
	Oid			proc;

	if (is_plain(text, len) || encoding == PG_UTF8 || encoding == PG_SQL_ASCII)
		return pg_verify_mbstr(PG_UTF8, text, len, true) ? text : NULL;
	proc = FindDefaultConversionProc(encoding, PG_UTF8);
	out = palloc(size);
	return OidIsValid(proc) &&
		pg_do_encoding_conversion_buf(proc, encoding, PG_UTF8, (unsigned char *) text, len, out, size, true) == len ?
		(char *) out : NULL;
}

const char *
htable_text_to_server(const char *data, Size len, Size *server_len, HtableBadValue *bad)
{
	int			encoding;

	*server_len = len;
	if (likely(is_plain(data, len)))
		return data;
	encoding = GetDatabaseEncoding();
	if (unlikely(!pg_verify_mbstr(PG_UTF8, data, len, true)))
	{
		int			valid = pg_encoding_verifymbstr(PG_UTF8, data, len);

		htable_bad_value(bad, ERRCODE_CHARACTER_NOT_IN_REPERTOIRE,
						 "invalid byte sequence for encoding \"UTF8\": %s",
						 show_character(data + valid, len - valid));
		return NULL;
	}
	if (encoding != PG_UTF8 && encoding != PG_SQL_ASCII && len > 0)
		return convert_to_server(data, len, server_len, bad);
	return data;
}

/* ---- type modifiers ---- */

/* With a negative scale it rounds before the point. */
bool
htable_numeric_fits_scale(const HtableCodecState *state, const char *text)
{
	const char *point = strchr(text, '.');
	int			len = (int) strlen(text);
	int			scale;

	if (state->base_typmod < (int32) VARHDRSZ || strcmp(text, "0") == 0)
		return true;
	scale = htable_numeric_scale(state->base_typmod);
	if (point != NULL)
		return (int) strlen(point + 1) <= scale;
	return scale >= 0 || (len > -scale && (int) strspn(text + len + scale, "0") == -scale);
}

int64
htable_precision_step(const HtableCodec *codec)
{
	static const int64 steps[] = {1000000, 100000, 10000, 1000, 100, 10};
	int32		typmod = ((const HtableCodecState *) codec)->base_typmod;

	return typmod >= 0 && typmod < lengthof(steps) ? steps[typmod] : 0;
}

/* ---- timestamps in milliseconds since 1970 ---- */

bool
htable_timestamp_from_ms(HtableCodec *codec, int64 ms, Datum *value, HtableBadValue *bad)
{
	int32		typmod = ((HtableCodecState *) codec)->base_typmod;
	int64		since_2000;
	Timestamp	timestamp;

	if (pg_sub_s64_overflow(ms, HTABLE_EPOCH_SHIFT_MS, &since_2000) ||
		pg_mul_s64_overflow(since_2000, 1000, &timestamp) ||
		!IS_VALID_TIMESTAMP(timestamp))
		return htable_bad_value(bad, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE,
								"timestamp out of range: " INT64_FORMAT " ms", ms);
	*value = TimestampGetDatum(timestamp);
	if (typmod >= 0 && typmod < 3)
		*value = DirectFunctionCall2(timestamp_scale, *value, Int32GetDatum(typmod));
	return true;
}

void
htable_timestamp_check(Timestamp finite)
{
	if (!IS_VALID_TIMESTAMP(finite))
		ereport(ERROR,
				(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				 errmsg("timestamp out of range"),
				 errdetail("Rounding has taken it beyond the last timestamp, so it could not be read back.")));
}

int64
htable_timestamp_to_ms(HtableCodec *codec, Datum value)
{
	Timestamp	timestamp = DatumGetTimestamp(value);

	if (TIMESTAMP_NOT_FINITE(timestamp))
		ereport(ERROR,
				(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				 errmsg("an infinite timestamp has no form in encoding \"%s\"",
						htable_encoding_name(codec->encoding))));
	htable_timestamp_check(timestamp);
	if (timestamp % 1000 != 0)
		ereport(ERROR,
				(errcode(ERRCODE_DATETIME_VALUE_OUT_OF_RANGE),
				 errmsg("encoding \"%s\" stores timestamps in milliseconds",
						htable_encoding_name(codec->encoding)),
				 errhint("Round the value, or declare the column with a precision of 3.")));
	return htable_instant_floor(timestamp);
}

/* ---- memory of regionclient's encoders ---- */

static void *
codec_alloc(void *ctx, size_t size)
{
	return palloc_extended(size, MCXT_ALLOC_NO_OOM);
}

static void *
codec_realloc(void *ctx, void *ptr, size_t size)
{
	return ptr == NULL ? codec_alloc(ctx, size)
		: compat_repalloc_no_oom(GetMemoryChunkContext(ptr), ptr, size);
}

/* It allocates and frees, and does nothing else. */
const rc_host htable_codec_host =
{.alloc = codec_alloc,.realloc = codec_realloc,.free = htable_memory_free};

void
htable_codec_check_memory(rc_status status)
{
	if (status == RC_NO_MEMORY)
		ereport(ERROR,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("out of memory")));
}

/* ---- input and output functions under fixed settings ---- */

typedef struct Settings
{
	int			date_style;
	int			date_order;
	int			interval_style;
	pg_tz	   *timezone;
	int			float_digits;
	int			bytea_output;
	bool		array_nulls;
	int			xmloption;
} Settings;

static void
settings_set(const Settings *s)
{
	DateStyle = s->date_style;
	DateOrder = s->date_order;
	IntervalStyle = s->interval_style;
	session_timezone = s->timezone;
	extra_float_digits = s->float_digits;
	bytea_output = s->bytea_output;
	Array_nulls = s->array_nulls;
	xmloption = s->xmloption;
}

/* Fixes the settings; what they were goes to *saved. */
static void
settings_fix(Settings *saved)
{
	Settings	fixed = {USE_ISO_DATES, DATEORDER_YMD, INTSTYLE_ISO_8601, pg_tzset("GMT"),
	1, BYTEA_OUTPUT_HEX, true, XMLOPTION_CONTENT};

	*saved = (Settings)
	{
		DateStyle, DateOrder, IntervalStyle, session_timezone,
			extra_float_digits, bytea_output, Array_nulls, xmloption
	};
	settings_set(&fixed);
}

#if defined(HTABLE_HAVE_SOFT_INPUT)
static bool
take_soft_error(ErrorSaveContext *escontext, HtableBadValue *bad)
{
	bad->sqlerrcode = escontext->error_data->sqlerrcode;
	bad->message = escontext->error_data->message;
	return false;
}
#endif

#if !defined(HTABLE_HAVE_SOFT_DOMAIN)

/* A call that raises an error for a bad value. */
typedef void (*RaisingCall) (HtableCodecState *state, char *string, Datum *value);

/* What input functions and domain checks say of bad values; tsvector says 42601. */
static bool
is_data_error(int sqlerrcode)
{
	int			category = ERRCODE_TO_CATEGORY(sqlerrcode);

	return category == ERRCODE_DATA_EXCEPTION ||
		category == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION ||
		sqlerrcode == ERRCODE_SYNTAX_ERROR || sqlerrcode == ERRCODE_PROGRAM_LIMIT_EXCEEDED;
}

/* Encoding "postgres" stores objects by name, and they may have been dropped since. */
static bool
is_unknown_name(const HtableCodecState *state, int sqlerrcode)
{
	return state->codec.encoding == HTABLE_ENCODING_POSTGRES &&
		(sqlerrcode == ERRCODE_UNDEFINED_TABLE || sqlerrcode == ERRCODE_UNDEFINED_FUNCTION ||
		 sqlerrcode == ERRCODE_UNDEFINED_OBJECT || sqlerrcode == ERRCODE_UNDEFINED_SCHEMA);
}

typedef struct GuardedCall
{
	RaisingCall function;
	HtableCodecState *state;
	char	   *string;
	Datum	   *value;
} GuardedCall;

static bool
make_call(void *arg)
{
	const GuardedCall *call = arg;

	call->function(call->state, call->string, call->value);
	return true;
}

/*
 * Runs a call in a subtransaction, so that its data errors become *bad.  In
 * parallel mode there are no subtransactions: there the error is raised.
 */
static bool
call_guarded(RaisingCall call, HtableCodecState *state, char *string, Datum *value,
			 HtableBadValue *bad)
{
	GuardedCall guarded = {call, state, string, value};
	ErrorData  *error;

	if (IsInParallelMode())
		return make_call(&guarded);
	if ((error = htable_attempt(make_call, &guarded, true)) == NULL)
		return true;
	if (!is_data_error(error->sqlerrcode) && !is_unknown_name(state, error->sqlerrcode))
		ReThrowError(error);
	bad->sqlerrcode = error->sqlerrcode;
	bad->message = error->message;
	return false;
}

static void
domain_check_raising(HtableCodecState *state, char *string, Datum *value)
{
	domain_check(value != NULL ? *value : (Datum) 0, value == NULL, state->codec.typid, &state->domain_checks, state->context);
}
#endif

/* Is the value being read for a foreign key, which runs as the table's owner?  nested_types.c has the reason. */
static bool
must_skip_domains(const HtableCodecState *state)
{
	return state->is_checked_on_write && InNoForceRLSOperation();
}

static void
input_raising(HtableCodecState *state, char *string, Datum *value)
{
	*value = state->input_runs_user_code && must_skip_domains(state) ?
		htable_input_without_domains(string, state->base_type, state->base_typmod) :
		InputFunctionCall(&state->codec.typinput, string, state->codec.typioparam, state->base_typmod);
}

static bool
input_plain(HtableCodecState *state, char *string, Datum *value, HtableBadValue *bad)
{
	if (bad == NULL || (state->input_runs_user_code && must_skip_domains(state)))
	{
		input_raising(state, string, value);
		return true;
	}
#if defined(HTABLE_HAVE_SOFT_INPUT)
	{
		ErrorSaveContext escontext = {T_ErrorSaveContext, .details_wanted = true};

		return InputFunctionCallSafe(&state->codec.typinput, string, state->codec.typioparam,
									 state->base_typmod, (Node *) &escontext, value) ||
			take_soft_error(&escontext, bad);
	}
#else
	return call_guarded(input_raising, state, string, value, bad);
#endif
}

/* The first word in a string whose meaning depends on the clock, or NULL. */
static const char *
clock_word(const char *string)
{
	static const char *const words[] = {"now", "today", "tomorrow", "yesterday"};

	while (*string != '\0')
	{
		Size		len = 0;

		while (isalpha((unsigned char) string[len]))
			len++;
		for (int i = 0; i < lengthof(words); i++)
		{
			if (len == strlen(words[i]) && pg_strncasecmp(string, words[i], len) == 0)
				return words[i];
		}
		string += Max(len, 1);
	}
	return NULL;
}

/* Core's hint is to change DateStyle, which has no influence here. */
static void
date_hint(void *arg)
{
	if (geterrcode() == ERRCODE_DATETIME_FIELD_OVERFLOW)
		errhint("Dates in cells are read year first, whatever \"datestyle\" is.");
}

/* input_plain for dates and times. */
static bool
input_time(HtableCodecState *state, char *string, Datum *value, HtableBadValue *bad)
{
	ErrorContextCallback callback = {error_context_stack, date_hint, NULL};
	bool		good;

	error_context_stack = &callback;
	good = input_plain(state, string, value, bad);
	error_context_stack = callback.previous;
	return good;
}

bool
htable_input(HtableCodecState *state, char *string, Datum *value, HtableBadValue *bad)
{
	Settings	saved;
	volatile bool good = false;
	const char *word;

	if (!state->reads_settings)
		return input_plain(state, string, value, bad);
	word = state->reads_clock ? clock_word(string) : NULL;
	settings_fix(&saved);
	PG_TRY();
	{
		good = state->reads_clock ? input_time(state, string, value, bad) :
			input_plain(state, string, value, bad);
	}
	PG_FINALLY();
	{
		settings_set(&saved);
	}
	PG_END_TRY();
	/* The word may be in a text field of a composite value.  In a date or time it is not in the value's own text form. */
	if (good && word != NULL && strcmp(htable_output(state, *value), string) != 0)
		return htable_bad_value(bad, ERRCODE_INVALID_DATETIME_FORMAT,
								"invalid value for type %s: \"%s\" depends on the time of reading",
								format_type_be(state->base_type), word);
	return good;
}

char *
htable_output(HtableCodecState *state, Datum value)
{
	Settings	saved;
	char	   *volatile string = NULL;

	if (!state->reads_settings)
		return OutputFunctionCall(&state->codec.typoutput, value);
	settings_fix(&saved);
	PG_TRY();
	{
		string = OutputFunctionCall(&state->codec.typoutput, value);
	}
	PG_FINALLY();
	{
		settings_set(&saved);
	}
	PG_END_TRY();
	return string;
}

bool
htable_codec_has_times(const HtableCodec *codec)
{
	return ((const HtableCodecState *) codec)->reads_clock;
}

/* ---- domains ---- */

static bool
check_domain(HtableCodec *codec, Datum value, bool isnull, HtableBadValue *bad)
{
	HtableCodecState *state = (HtableCodecState *) codec;

	if (state->base_type == codec->typid || must_skip_domains(state))
		return true;
	if (bad == NULL)
	{
		domain_check(value, isnull, codec->typid, &state->domain_checks, state->context);
		return true;
	}
#if defined(HTABLE_HAVE_SOFT_DOMAIN)
	{
		ErrorSaveContext escontext = {T_ErrorSaveContext, .details_wanted = true};

		return domain_check_safe(value, isnull, codec->typid, &state->domain_checks,
								 state->context, (Node *) &escontext) ||
			take_soft_error(&escontext, bad);
	}
#else
	return call_guarded(domain_check_raising, state, NULL, isnull ? NULL : &value, bad);
#endif
}

bool
htable_codec_check_domain(HtableCodec *codec, Datum value, HtableBadValue *bad)
{
	return check_domain(codec, value, false, bad);
}

bool
htable_codec_check_null(HtableCodec *codec, HtableBadValue *bad)
{
	return check_domain(codec, (Datum) 0, true, bad);
}

bool
htable_decode_domain(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	return ((HtableCodecState *) codec)->decode_base(codec, data, len, value, bad) && htable_codec_check_domain(codec, *value, bad);
}

bool
htable_codec_input(HtableCodec *codec, rc_bytes text, Datum *value, HtableBadValue *bad)
{
	return htable_decode_other(codec, (const char *) text.data, text.len, value, bad) && htable_codec_check_domain(codec, *value, bad);
}

char *
htable_text_or_null(rc_bytes bytes)
{
	HtableBadValue bad = {0};
	Size		len;
	const char *text = htable_text_to_server((const char *) bytes.data, bytes.len, &len, &bad);

	return text ? pnstrdup(text, len) : NULL;
}

char *
htable_declare_bytes(rc_bytes bytes)
{
	return htable_option_escape(bytes, htable_text_or_null(bytes));
}
