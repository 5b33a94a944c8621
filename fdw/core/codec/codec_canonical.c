/*
 * codec_canonical.c
 *		Format "canonical" for types other than integers, dates and times.
 *
 * All equal values share one canonical spelling. Stored bytes are accepted only if they decode to a value whose
 * canonical spelling they are.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define UUID_TEXT_LEN	36

/* Gives a comparison's operand the column's numeric scale or string length, unless that would change its value. */
static Datum
apply_typmod_if_lossless(const HtableCodecState *state, Datum value)
{
	Datum		fitted;

	if (state->base_type == NUMERICOID)
	{
		fitted = DirectFunctionCall2(numeric_round, value, Int32GetDatum(htable_numeric_scale(state->base_typmod)));
		return DatumGetBool(DirectFunctionCall2(numeric_eq, fitted, value)) ? fitted : value;
	}
	if (state->base_type == BPCHAROID &&
		DatumGetInt32(DirectFunctionCall1(bpcharlen, value)) <= state->base_typmod - VARHDRSZ)
		return DirectFunctionCall3(bpchar, value, Int32GetDatum(state->base_typmod), BoolGetDatum(true));
	return value;
}

static void
encode_canonical_spelling(HtableCodec *codec, Datum value, StringInfo out)
{
	const HtableCodecState *state = (HtableCodecState *) codec;

	htable_text_kind(state->base_type)->encode(codec, apply_typmod_if_lossless(state, value), out);
}

static bool
decode_canonical_spelling(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	StringInfoData bound;
	bool		same;

	if (!htable_text_kind(((HtableCodecState *) codec)->base_type)->decode(codec, data, len, value, bad))
		return false;
	initStringInfo(&bound);
	encode_canonical_spelling(codec, *value, &bound);
	same = bound.len == len && memcmp(bound.data, data, len) == 0;
	pfree(bound.data);
	return same || htable_report_format_mismatch(codec, data, len, bad);
}

static bool
type_has_canonical_spelling(Oid type)
{
	switch (type)
	{
		case NUMERICOID:
		case BPCHAROID:
		case UUIDOID:
		case BOOLOID:
		case INETOID:
		case MACADDROID:
		case MACADDR8OID:
			return true;
		default:
			return type_is_enum(type);
	}
}

const char *
htable_make_codec_kind_canonical(HtableCodecState *state, HtableCodecKind *kind)
{
	Oid			type = state->base_type;

	if (kind->canonical)
		return "Its values have only one spelling without the option.";
	if ((type == NUMERICOID || type == BPCHAROID) && state->base_typmod < 0)
		return "Equal values are written differently unless the type has a scale or length.";
	if (!type_has_canonical_spelling(type))
		return "This type has no canonical spelling. Encoding \"postgres\" pushes down more types.";
	*kind = (HtableCodecKind) {
		type, decode_canonical_spelling, kind->encode, true, HTABLE_KEY_BYTES, type == UUIDOID ? UUID_TEXT_LEN : 0,
		encode_canonical_spelling
	};
	state->codec.equality_only = type != UUIDOID;
	return NULL;
}
