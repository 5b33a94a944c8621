/*
 * codec_postgres_text.c
 *		Encoding "postgres": strings, and the types that are stored in their text form.
 *
 * In a row key no encoded value contains a zero byte, so a zero byte can terminate it without changing its order
 * (table/keypart.c).  Only bytea needs escapes for that.
 *
 * Object identifier types are stored by name, as pg_dump writes them, since a restored database has
 * other OIDs.  Their text, and that of money inside other types, is made and read under fixed settings.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

/* In a row key the bytes 00 and 01 of a bytea are written as 01 01 and 01 02. */
#define BYTEA_ESCAPE_BYTE	0x01

/* ---- strings ---- */

static void
encode_string(HtableCodec *codec, Datum value, StringInfo out)
{
	htable_check_characters(codec, value);
	htable_encode_text(codec, value, out);
}

/*
 * Encodes a char(n) as a range bound, without its trailing spaces.  Comparisons ignore them, and the rest sorts
 * bytewise.
 */
void
htable_bound_bpchar(HtableCodec *codec, Datum value, StringInfo out)
{
	int			begin = out->len;

	htable_encode_text(codec, value, out);
	while (out->len > begin && out->data[out->len - 1] == ' ')
		out->len--;
}

static void
encode_bpchar(HtableCodec *codec, Datum value, StringInfo out)
{
	const text *string = DatumGetTextPP(value);
	int			len = VARSIZE_ANY_EXHDR(string);

	if (((HtableCodecState *) codec)->base_typmod < 0 && len > 0 && VARDATA_ANY(string)[len - 1] == ' ')
		htable_postgres_refuse_key_value(text_to_cstring(string),
										 "Declare the column with a length, or remove the trailing spaces.");
	htable_check_characters(codec, value);
	htable_bound_bpchar(codec, value, out);
}

static bool
decode_bpchar(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	if (unlikely(len > 0 && data[len - 1] == ' '))
		return htable_postgres_report_malformed(codec, data, len, bad);
	return htable_decode_bpchar(codec, data, len, value, bad);
}

static void
encode_escaped_bytea(HtableCodec *codec, Datum value, StringInfo out)
{
	const bytea *bytes = DatumGetByteaPP(value);
	const uint8_t *in = (const uint8_t *) VARDATA_ANY(bytes);

	for (Size i = 0; i < VARSIZE_ANY_EXHDR(bytes); i++)
	{
		uint8_t		byte = in[i];

		if (byte <= BYTEA_ESCAPE_BYTE)
		{
			appendStringInfoChar(out, BYTEA_ESCAPE_BYTE);
			byte++;
		}
		appendStringInfoCharMacro(out, (char) byte);
	}
}

static bool
decode_escaped_bytea(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	bytea	   *result = palloc(VARHDRSZ + len);
	Size		n = 0;

	for (Size i = 0; i < len; i++)
	{
		if (data[i] != BYTEA_ESCAPE_BYTE)
			VARDATA(result)[n++] = data[i];
		else if (++i < len && (data[i] == 1 || data[i] == 2))
			VARDATA(result)[n++] = (char) (data[i] - 1);
		else
			return htable_postgres_report_malformed(codec, data, len, bad);
	}
	SET_VARSIZE(result, VARHDRSZ + n);
	*value = PointerGetDatum(result);
	return true;
}

/* ---- text forms ---- */

static void
encode_text_form(HtableCodec *codec, Datum value, StringInfo out)
{
	htable_check_characters(codec, value);
	htable_encode_other(codec, value, out);
}

/* Decodes a text form, and accepts only the output function's spelling, since equality on the bytes is pushed down. */
static bool
decode_unique_text_form(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	char	   *form;

	if (!htable_decode_other(codec, data, len, value, bad))
		return false;
	form = htable_output((HtableCodecState *) codec, *value);
	return (strlen(form) == len && memcmp(form, data, len) == 0) ||
		htable_postgres_report_malformed(codec, data, len, bad);
}

/* Overrides the settings that affect text forms.  Returns the nest level for AtEOXact_GUC; an abort also ends it. */
static int
override_text_form_settings(void)
{
	static const char *const settings[][2] = {
		{"search_path", "pg_catalog, pg_temp"}, {"lc_monetary", "C"}, {"quote_all_identifiers", "off"}
	};
	int			level = NewGUCNestLevel();

	for (int i = 0; i < lengthof(settings); i++)
		set_config_option(settings[i][0], settings[i][1], PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	return level;
}

static bool
decode_with_fixed_settings(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	int			level = override_text_form_settings();
	bool		good = htable_decode_other(codec, data, len, value, bad);

	AtEOXact_GUC(true, level);
	return good;
}

/* Encodes under fixed settings, and verifies by reading the text back: an overloaded function's name is ambiguous. */
static void
encode_with_fixed_settings(HtableCodec *codec, Datum value, StringInfo out)
{
	HtableCodecState *state = (HtableCodecState *) codec;
	int			level = override_text_form_settings();
	char	   *form = htable_output(state, value);
	Datum		again;

	htable_input(state, pstrdup(form), &again, NULL);
	if (strcmp(htable_output(state, again), form) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a value of type %s would not be read back as it is", format_type_be(state->base_type)),
				 errdetail("PostgreSQL reads its text form as another value.")));
	encode_text_form(codec, value, out);
	AtEOXact_GUC(true, level);
}

/* ---- the kinds ---- */

/* Is it xml, or a type whose text form depends on settings or the catalogs? */
static bool
text_form_depends_on_session(Oid typid)
{
	return typid == XMLOID || htable_is_session_type(typid);
}

static bool
type_accepts_no_input(Oid typid)
{
	switch (typid)
	{
		case PG_NODE_TREEOID:
		case PG_NDISTINCTOID:
		case PG_DEPENDENCIESOID:
		case PG_MCV_LISTOID:
		case GTSVECTOROID:
		case PG_BRIN_BLOOM_SUMMARYOID:
		case PG_BRIN_MINMAX_MULTI_SUMMARYOID:
			return true;
		default:
			return false;
	}
}

bool
htable_postgres_supports_type(Oid typid)
{
	return !htable_contains_type(typid, type_accepts_no_input);
}

/* Do equal values of the type have a single text form, in ASCII? */
static bool
has_unique_text_form(Oid typid)
{
	switch (typid)
	{
		case INETOID:
		case MACADDROID:
		case MACADDR8OID:
		case BITOID:
		case VARBITOID:
		case OIDOID:
		case TIMETZOID:
			return true;
		default:
			return false;
	}
}

static const HtableCodecKind text_kind = {
	TEXTOID, htable_decode_text, encode_string, true, HTABLE_KEY_BYTES, 0, htable_encode_text
};
static const HtableCodecKind varchar_kind = {
	VARCHAROID, htable_decode_varchar, encode_string, true, HTABLE_KEY_BYTES, 0, htable_encode_text
};
static const HtableCodecKind trimmed_kind = {
	BPCHAROID, decode_bpchar, encode_bpchar, true, HTABLE_KEY_BYTES, 0, htable_bound_bpchar
};
static const HtableCodecKind untrimmed_kind = {
	BPCHAROID, htable_decode_bpchar, encode_string, false, HTABLE_KEY_OPAQUE
};
static const HtableCodecKind escaped_kind = {
	BYTEAOID, decode_escaped_bytea, encode_escaped_bytea, true, HTABLE_KEY_BYTES
};
static const HtableCodecKind enum_kind = {
	InvalidOid, htable_decode_other, encode_text_form, true, HTABLE_KEY_BYTES, 0, htable_encode_other
};
static const HtableCodecKind unique_text_kind = {
	InvalidOid, decode_unique_text_form, htable_encode_other, true, HTABLE_KEY_BYTES
};
static const HtableCodecKind fixed_settings_kind = {
	InvalidOid, decode_with_fixed_settings, encode_with_fixed_settings, false, HTABLE_KEY_OPAQUE
};
static const HtableCodecKind other_kind = {InvalidOid, htable_decode_other, encode_text_form, false, HTABLE_KEY_OPAQUE};

/* The output function of xml rewrites the XML declaration, so the value's internal string is stored instead. */
static const HtableCodecKind xml_kind = {InvalidOid, htable_decode_other, encode_string, false, HTABLE_KEY_OPAQUE};

const HtableCodecKind *
htable_codec_kind_for_text_form(HtableCodecState *state)
{
	Oid			type = state->base_type;

	switch (type)
	{
		case TEXTOID:
			return &text_kind;
		case VARCHAROID:
			return &varchar_kind;
		case BPCHAROID:
			if (state->in_key || state->base_typmod >= 0)
				return &trimmed_kind;
			return &untrimmed_kind;
		case BYTEAOID:
			return state->in_key ? &escaped_kind : htable_text_kind(type);
		case NAMEOID:
		case CHAROID:
			return htable_text_kind(type);
		case XMLOID:
			return &xml_kind;
		case REGPROCOID:
		case REGOPEROID:
			/* Store the argument types too, which distinguish overloaded names. */
			state->io_type = type == REGPROCOID ? REGPROCEDUREOID : REGOPERATOROID;
			return &fixed_settings_kind;
		default:
			break;
	}
	if (!htable_postgres_supports_type(type))
		return NULL;
	if (type_is_enum(type) || has_unique_text_form(type))
	{
		state->codec.equality_only = true;
		return type_is_enum(type) ? &enum_kind : &unique_text_kind;
	}
	return htable_contains_type(type, text_form_depends_on_session) ? &fixed_settings_kind : &other_kind;
}
