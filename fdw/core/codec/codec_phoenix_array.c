/*
 * codec_phoenix_array.c
 *		Encoding "phoenix": arrays, which have one dimension there and begin at 1.
 *
 * Elements are what a column of their type would be.  No bytes are NULL for
 * them, too, and an array without elements is no bytes and so NULL itself.  In
 * descending order only the elements are complemented, each by itself.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/lsyscache.h"

static bool
decode_elements(HtableCodec *element, const rc_phoenix_array *array, bool descending,
				Datum *values, bool *nulls, HtableBadValue *bad)
{
	for (size_t i = 0; i < array->n; i++)
	{
		rc_bytes	bytes = rc_phoenix_array_get(array, i);

		nulls[i] = bytes.len == 0;
		if (descending)
		{
			bytes = htable_bytes_copy(bytes);
			rc_ordered_flip((uint8_t *) bytes.data, bytes.len);
		}
		if (!nulls[i] &&
			!element->decode(element, (const char *) bytes.data, bytes.len, &values[i], bad))
			return false;
	}
	return true;
}

static bool
decode_array(HtableCodec *codec, const char *data, Size len, Datum *value, HtableBadValue *bad)
{
	HtableCodec *element = ((HtableCodecState *) codec)->element;
	rc_phoenix_array array;
	rc_bytes	in = {(const uint8_t *) data, len};
	Datum	   *values;
	bool	   *nulls;

	if (!rc_phoenix_array_open(&array, in, element->width, codec->descending))
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"malformed %s ARRAY of Phoenix: \"%s\"",
								rc_phoenix_info_of(element->phoenix_type)->name,
								htable_show_bytes(data, len));
	if (array.n > MaxArraySize)
		return htable_bad_value(bad, ERRCODE_PROGRAM_LIMIT_EXCEEDED,
								"array size exceeds the maximum allowed (%d)", (int) MaxArraySize);
	values = palloc(sizeof(Datum) * Max(array.n, 1));
	nulls = palloc(sizeof(bool) * Max(array.n, 1));
	if (!decode_elements(element, &array, codec->descending, values, nulls, bad))
		return false;
	*value = htable_array_make(element, values, nulls, (int) array.n);
	return true;
}

static void
refuse_array(const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("the array has no form in encoding \"phoenix\""),
			 errdetail_internal("%s", reason)));
}

/* The bytes of the elements, one after the other in `all`. */
static rc_bytes *
encode_elements(HtableCodec *element, const Datum *values, const bool *nulls, int n, StringInfo all)
{
	rc_bytes   *elements = palloc(sizeof(rc_bytes) * n);
	size_t		begin = 0;

	for (int i = 0; i < n; i++)
	{
		int			from = all->len;

		if (!nulls[i])
			element->encode(element, values[i], all);
		else if (element->width > 0)
			refuse_array(psprintf("An element is NULL, and the bytes of %s have no NULL.",
								  rc_phoenix_info_of(element->phoenix_type)->name));
		elements[i].len = all->len - from;
	}
	for (int i = 0; i < n; i++)
	{
		elements[i].data = (const uint8_t *) all->data + begin;
		begin += elements[i].len;
	}
	return elements;
}

static void
encode_array(HtableCodec *codec, Datum value, StringInfo out)
{
	HtableCodec *element = ((HtableCodecState *) codec)->element;
	StringInfoData all;
	Datum	   *values;
	bool	   *nulls;
	int			n = htable_array_take(codec, value, &values, &nulls);
	rc_bytes	bytes;
	rc_status	status;

	if (n == 0)
		return;					/* NULL */
	initStringInfo(&all);
	status = rc_phoenix_array_write(&htable_codec_host,
									encode_elements(element, values, nulls, n, &all), n,
									element->width, codec->descending, &bytes);
	htable_codec_check_memory(status);
	if (status == RC_TOO_LARGE)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("the array is too large for encoding \"phoenix\"")));
	if (status != RC_OK)
		refuse_array("An element begins with a byte that Phoenix takes for a NULL.");
	appendBinaryStringInfo(out, (const char *) bytes.data, (int) bytes.len);
	pfree((void *) bytes.data);
}

const HtableCodecKind *
htable_phoenix_array_kind(HtableCodecState *state, const HtableColumnOptions *options,
						  const char *column_name)
{
	static const HtableCodecKind kind = {ANYARRAYOID, decode_array, encode_array, false,
	HTABLE_KEY_OPAQUE};
	HtableColumnOptions of_element = *options;

	of_element.column = NULL;
	of_element.order = HTABLE_ORDER_NONE;
	state->element = htable_codec_make(&of_element, get_element_type(state->base_type),
									   state->base_typmod, column_name);
	state->codec.phoenix_type = state->element->phoenix_type;
	return &kind;
}
