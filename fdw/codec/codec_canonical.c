/*
 * codec_canonical.c
 *		Format "canonical" for types other than integers, dates and times.
 *
 * Stored bytes are accepted only if they equal the value's encode_bound bytes, which are the same for all equal values.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define UUID_TEXT_LEN	36

/* Gives an operand the column's scale or length, unless that would change its value. */
static Datum
with_typmod(const HtableCodecState *state, Datum value)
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
bound_canonical(HtableCodec *codec, Datum value, StringInfo out)
{
	const HtableCodecState *state = (HtableCodecState *) codec;

	htable_text_kind(state->base_type)->encode(codec, with_typmod(state, value), out);
}

static bool
decode_canonical(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	StringInfoData bound;
	bool		same;

	if (!htable_text_kind(((HtableCodecState *) codec)->base_type)->decode(codec, data, len, value, bad))
		return false;
	initStringInfo(&bound);
	bound_canonical(codec, *value, &bound);
	same = bound.len == len && memcmp(bound.data, data, len) == 0;
	pfree(bound.data);
	return same || htable_format_mismatch(codec, data, len, bad);
}

const char *
htable_canonical_kind(HtableCodecState *state, HtableCodecKind *kind)
{
	Oid			type = state->base_type;

	if (kind->canonical)
		return "Its values have only one spelling without the option.";
	if ((type == NUMERICOID || type == BPCHAROID) && state->base_typmod < 0)
		return "Equal values are written differently unless the type has a scale or length.";
	if (type != NUMERICOID && type != BPCHAROID && type != UUIDOID && type != BOOLOID && type != INETOID &&
		type != MACADDROID && type != MACADDR8OID && !type_is_enum(type))
		return "This type has no canonical spelling. Encoding \"postgres\" pushes down more types.";
	*kind = (HtableCodecKind) {
		type, decode_canonical, kind->encode, true, HTABLE_KEY_BYTES, type == UUIDOID ? UUID_TEXT_LEN : 0,
		bound_canonical
	};
	state->codec.equality_only = type != UUIDOID;
	return NULL;
}
