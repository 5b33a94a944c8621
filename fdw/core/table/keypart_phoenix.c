/*
 * keypart_phoenix.c
 *		Parts of row keys as Apache Phoenix makes them: where a part of varying
 *		length ends, and which parts are NULL.
 *
 * Such a part is followed by a separator, 00, or FF where its column is DESC,
 * unless it is the last one; in the last one only FF follows.  NULL is no bytes
 * and the separator 00, in either order.  NULLs at the end of the key are left
 * out, with their separators and with the 00 behind what is before them.
 * Parts of a fixed width are never NULL.
 *
 * The same holds beside parts of other encodings, which keep their own ends.  If the last of
 * them is the rest of the key and is empty, separators before it are left out as before a NULL.
 */
#include "table.h"

#include "utils/lsyscache.h"

#define SEPARATOR		0x00
#define SEPARATOR_DESC	0xFF

static uint8_t
separator_of(const HtableKeyPart *part)
{
	return part->column->codec->descending ? SEPARATOR_DESC : SEPARATOR;
}

/* ---- the declaration ---- */

static void
refuse_part(const HtableKeyPart *part, const HtableMapping *mapping, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("key column \"%s\" of foreign table \"%s\" is not valid in a row key of Phoenix",
					part->column->name, mapping->relname),
			 errdetail_internal("%s", reason)));
}

static bool
is_array(const HtableKeyPart *part)
{
	return OidIsValid(get_element_type(getBaseType(part->column->typid)));
}

void
htable_phoenix_init_part(HtableKeyPart *part, const HtableMapping *mapping,
						 const HtableColumnOptions *options)
{
	const HtableCodec *codec = part->column->codec;

	if (options->terminator != NULL)
		refuse_part(part, mapping, "Phoenix uses its own separators, so the option \"terminator\" is not allowed.");
	if (options->length > 0 && codec->width != options->length)
		refuse_part(part, mapping, "Its type has no \"length\".");
	if (is_array(part) && !part->last)
		refuse_part(part, mapping, "An array must be the last part.");
	if (!is_array(part) && codec->phoenix_type == RC_PHOENIX_VARBINARY &&
		(!part->last || codec->descending))
		refuse_part(part, mapping, "A VARBINARY must be the last part, in ascending order.");

	part->length = codec->width;
	part->keeps_order = !codec->rough && !codec->equality_only;
	if (codec->width > 0)
		part->end = HTABLE_PART_WIDTH;
	else if (mapping->nkeys == 1 && !codec->descending)
		part->end = HTABLE_PART_REST;
	else
		part->end = HTABLE_PART_PHOENIX;
	part->nullable = codec->width == 0 && mapping->nkeys > 1 && !part->column->not_null;
	part->may_be_empty = part->nullable;
}

/* ---- taking a key apart ---- */

bool
htable_phoenix_take_part(const HtableKeyPart *part, rc_bytes rest, size_t *len, size_t *end,
						 HtableBadValue *bad)
{
	bool		descending = part->column->codec->descending;
	const uint8_t *found;

	*len = *end = 0;
	if (rest.len == 0)
		return true;			/* left out */
	if (!part->last && rest.data[0] == SEPARATOR)
	{
		*end = 1;
		return true;
	}
	/* the bytes of the last part may be any, but for the separator at its end */
	if (part->last)
		found = descending && rest.data[rest.len - 1] == SEPARATOR_DESC ? rest.data + rest.len - 1 : NULL;
	else
		found = memchr(rest.data, separator_of(part), rest.len);
	if (found == NULL && descending)
		return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
								"the row key lacks the separator FF behind a DESC column of Phoenix");
	*len = found != NULL ? found - rest.data : rest.len;
	*end = *len + (found != NULL ? 1 : 0);
	return true;
}

/* ---- making one ---- */

void
htable_phoenix_end_part(const HtableKeyPart *part, StringInfo out, int begin, int *kept)
{
	bool		descending = part->column->codec->descending;
	bool		isnull = out->len == begin;

	if (!isnull)
	{
		/* The value must neither hold its own separator nor begin as a NULL does. */
		if (!part->last &&
			(memchr(out->data + begin, separator_of(part), out->len - begin) != NULL || out->data[begin] == SEPARATOR))
			htable_keypart_refuse_early_end(part);
		if (descending)
			appendStringInfoChar(out, (char) SEPARATOR_DESC);
		*kept = out->len;
	}
	if (!part->last && (isnull || !descending))
		appendStringInfoChar(out, SEPARATOR);
}

void
htable_keypart_refuse_early_end(const HtableKeyPart *part)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("value of key column \"%s\" contains its terminator", part->column->name)));
}
