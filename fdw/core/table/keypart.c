/*
 * keypart.c
 *		Where the parts of a row key end: as the foreign table declares it, and
 *		in a key.
 *
 * A key is its parts one after another, each with the literal bytes that its
 * option "terminator" puts behind it.  Every part but the last must have an
 * end that its bytes show; then a key is taken apart in one way only.  A key
 * that ends early, goes on behind the last part or lacks a terminator is a bad
 * key: nothing is filled in.
 *
 * How a part ends (HtablePartEnd) follows from its own column and its place, never from the
 * encodings of other parts.  Writing and reading both go by it alone, so encodings can be mixed.
 *
 * A key that does not fit is bad whichever columns a query wants.  That keeps "="
 * exact: a value that holds the terminator of its part is in no key.
 */
#include "table.h"

#include "catalog/pg_type.h"
#include "utils/lsyscache.h"

/* ---- the declaration ---- */

static void
refuse_length(const HtableKeyPart *part, const HtableMapping *mapping)
{
	const HtableColumn *column = part->column;

	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 column->codec->encoding == HTABLE_ENCODING_ORDERED
			 ? errmsg("\"length\" has no meaning with \"encoding\" \"ordered\"")
			 : errmsg("\"length\" must be %d or absent", column->codec->width),
			 errdetail("Values of column \"%s\" of foreign table \"%s\" %s.", column->name,
					   mapping->relname,
					   column->codec->encoding == HTABLE_ENCODING_ORDERED
					   ? "end themselves" : "have a fixed width")));
}

static void
refuse_endless(const HtableColumn *column, const HtableMapping *mapping)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("key column \"%s\" of foreign table \"%s\" has no end",
					column->name, mapping->relname),
			 errdetail("Its values vary in length and other parts of the key follow."),
			 errhint("Set its option \"length\" or \"terminator\", or use encoding \"ordered\".")));
}

/* Are the bytes of its values UTF-8 without zero bytes, whatever the type? */
static bool
is_string(const HtableColumn *column)
{
	Oid			base = getBaseType(column->typid);

	if (base == BYTEAOID)
		return false;
	return column->codec->encoding == HTABLE_ENCODING_TEXT ||
		column->codec->encoding == HTABLE_ENCODING_HIVE ||
		column->codec->encoding == HTABLE_ENCODING_JSON ||
		base == TEXTOID || base == VARCHAROID || base == BPCHAROID;
}

static void
refuse_option(const HtableKeyPart *part, const HtableMapping *mapping, const char *option, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("key column \"%s\" of foreign table \"%s\" cannot have the option \"%s\"",
					part->column->name, mapping->relname, option),
			 errdetail_internal("%s", reason)));
}

/* A part in encoding "postgres" ends in the same way in every place, and is never empty. */
static void
init_postgres_part(HtableKeyPart *part, const HtableMapping *mapping, const HtableColumnOptions *options)
{
	static const uint8_t zero[] = {0x00};
	const HtableCodec *codec = part->column->codec;
	bool		is_long = options->length == sizeof(int64) && htable_type_is_integer(getBaseType(part->column->typid));

	if ((options->length > 0 && !is_long) || options->terminator != NULL)
		refuse_option(part, mapping, options->terminator == NULL ? "length" : "terminator",
					  "Values in encoding \"postgres\" need neither a length nor a terminator.");
	part->length = codec->width;
	part->keeps_order = !codec->equality_only;
	if (codec->width > 0)
		part->end = HTABLE_PART_WIDTH;
	else if (getBaseType(part->column->typid) == NUMERICOID)
		part->end = HTABLE_PART_ORDERED;
	else
	{
		part->end = HTABLE_PART_TERMINATED;
		part->terminator = (rc_bytes) {zero, sizeof(zero)};
	}
}

void
htable_keypart_init(HtableKeyPart *part, const HtableMapping *mapping,
					const HtableColumnOptions *options, bool last)
{
	const HtableColumn *column = part->column;
	const HtableCodec *codec = column->codec;
	bool		ordered = codec->encoding == HTABLE_ENCODING_ORDERED;
	bool		ends = last && options->terminator == NULL;
	bool		alone = ends && mapping->nkeys == 1;

	part->last = last;
	if (codec->encoding == HTABLE_ENCODING_PHOENIX)
	{
		htable_phoenix_init_part(part, mapping, options);
		return;
	}
	if (codec->encoding == HTABLE_ENCODING_POSTGRES)
	{
		init_postgres_part(part, mapping, options);
		return;
	}
	if (options->length_prefix != HTABLE_PREFIX_NONE && codec->width > 0)
		refuse_option(part, mapping, "length_prefix", "Its values have a fixed width.");
	if (options->length > 0 && (ordered || (codec->width > 0 && options->length != codec->width)))
		refuse_length(part, mapping);
	if (options->terminator != NULL)
		part->terminator = htable_option_bytes(options->terminator);

	part->length = options->length > 0 ? options->length : codec->width;
	part->length_prefix = options->length_prefix;
	if (options->length_prefix != HTABLE_PREFIX_NONE)
		part->end = HTABLE_PART_PREFIXED;
	else if (options->length > 0)
		part->end = is_string(column) ? HTABLE_PART_PADDED : HTABLE_PART_WIDTH;
	else if (alone || (ends && getBaseType(column->typid) == BYTEAOID))
		part->end = HTABLE_PART_REST;
	else if (ordered)
		part->end = HTABLE_PART_ORDERED;
	else if (codec->width > 0)
		part->end = HTABLE_PART_WIDTH;
	else if (ends)
		part->end = HTABLE_PART_REST;
	else if (part->terminator.len > 0)
		part->end = HTABLE_PART_TERMINATED;
	else
		refuse_endless(column, mapping);

	/* the row key itself is never NULL, a part of it may be */
	part->nullable = ordered && mapping->nkeys > 1 && !column->not_null;
	part->may_be_empty = part->end == HTABLE_PART_REST && !codec->never_empty;
	part->keeps_order = !codec->equality_only &&
		(part->end != HTABLE_PART_TERMINATED || (part->terminator.data[0] == 0 && (is_string(column) || part->terminator.len == 1)));
}

/* ---- making a key ---- */

/* Does the value end where its terminator begins, and not before? */
static void
check_terminated(const HtableKeyPart *part, StringInfo out, int begin)
{
	int			len = out->len - begin;

	appendBinaryStringInfo(out, (const char *) part->terminator.data, part->terminator.len);
	if (memmem(out->data + begin, out->len - begin, part->terminator.data,
			   part->terminator.len) != out->data + begin + len)
		htable_keypart_refuse_early_end(part);
	out->len = begin + len;
}

static void
fill_width(const HtableKeyPart *part, StringInfo out, int begin)
{
	int			len = out->len - begin;

	if (len == part->length)
		return;
	if (len > part->length)
		ereport(ERROR,
				(errcode(ERRCODE_STRING_DATA_RIGHT_TRUNCATION),
				 errmsg("value of %d bytes is too long for key column \"%s\" of %d bytes",
						len, part->column->name, part->length)));
	if (part->end == HTABLE_PART_WIDTH)
		ereport(ERROR,
				(errcode(ERRCODE_STRING_DATA_LENGTH_MISMATCH),
				 errmsg("value of %d bytes is too short for key column \"%s\" of %d bytes",
						len, part->column->name, part->length)));
	enlargeStringInfo(out, part->length - len);
	memset(out->data + out->len, 0, part->length - len);
	out->len += part->length - len;
}

bool
htable_keypart_put(const HtableKeyPart *part, Datum value, bool isnull, const rc_bytes *stored, StringInfo out, int *kept)
{
	HtableCodec *codec = part->column->codec;
	int			begin = out->len;

	if (!isnull && (stored == NULL || !htable_codec_keep(codec, *stored, value, out)))
		htable_codec_encode_key(codec, value, out);
	else if (isnull && part->nullable)
		appendBinaryStringInfo(out, (const char *) codec->null_form.data, codec->null_form.len);
	if (!part->nullable && (isnull || (out->len == begin && htable_codec_empty_is_null(codec))))
		return false;
	htable_keypart_end(part, out, begin, kept);
	return true;
}

void
htable_keypart_end(const HtableKeyPart *part, StringInfo out, int begin, int *kept)
{
	switch (part->end)
	{
		case HTABLE_PART_REST:
		case HTABLE_PART_ORDERED:
			break;
		case HTABLE_PART_WIDTH:
		case HTABLE_PART_PADDED:
			fill_width(part, out, begin);
			break;
		case HTABLE_PART_TERMINATED:
			check_terminated(part, out, begin);
			break;
		case HTABLE_PART_PREFIXED:
			if (!htable_prefix_insert(part, out, begin))
				ereport(ERROR,
						(errcode(ERRCODE_STRING_DATA_RIGHT_TRUNCATION),
						 errmsg("value of %d bytes is too long for the length prefix of key column \"%s\"",
								out->len - begin, part->column->name)));
			break;
		case HTABLE_PART_PHOENIX:
			htable_phoenix_end_part(part, out, begin, kept);
			return;
	}
	if (part->terminator.len > 0)
		appendBinaryStringInfo(out, (const char *) part->terminator.data, part->terminator.len);
	if (out->len > begin)
		*kept = out->len;
}

rc_bytes
htable_keypart_usual_spelling(const HtableKeyPart *part, Datum value, rc_bytes stored)
{
	HtableCodec *codec = part->column->codec;
	StringInfoData out;

	/* Other encodings have one writer's format, and may refuse to encode a value that they have read. */
	if (codec->canonical || (codec->encoding != HTABLE_ENCODING_TEXT && codec->encoding != HTABLE_ENCODING_BINARY))
		return stored;
	initStringInfo(&out);
	codec->encode(codec, value, &out);
	if ((part->length > 0 && out.len > part->length) ||
		(part->end == HTABLE_PART_TERMINATED && memmem(out.data, out.len, part->terminator.data, part->terminator.len) != NULL))
		return stored;
	return (rc_bytes) {(const uint8_t *) out.data, out.len};
}

/* ---- taking a key apart ---- */

static bool
bad_key(HtableBadValue *bad, const char *what)
{
	return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION, "%s", what);
}

/* Finds the bytes of the part at *head, without a terminator; *end includes what ends it.  *head moves past a length. */
static bool
find_end(const HtableKeyPart *part, rc_bytes *head, size_t *len, size_t *end, HtableBadValue *bad)
{
	rc_bytes	rest = *head;
	const uint8_t *found;

	switch (part->end)
	{
		case HTABLE_PART_REST:
			*len = rest.len;
			return true;
		case HTABLE_PART_WIDTH:
		case HTABLE_PART_PADDED:
			*len = (size_t) part->length;
			if (unlikely(rest.len < *len))
				return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
										"the row key ends after %zu of the %d bytes of a part",
										rest.len, part->length);
			return true;
		case HTABLE_PART_TERMINATED:
			found = part->terminator.len == 1
				? memchr(rest.data, part->terminator.data[0], rest.len)
				: memmem(rest.data, rest.len, part->terminator.data, part->terminator.len);
			if (unlikely(found == NULL))
				return bad_key(bad, "the row key lacks the terminator of a part");
			*len = found - rest.data;
			return true;
		case HTABLE_PART_ORDERED:
			*len = rc_ordered_length(rest, part->column->codec->descending);
			if (unlikely(*len == 0))
				return bad_key(bad, "the row key has no whole value of OrderedBytes where a part begins");
			return true;
		case HTABLE_PART_PHOENIX:
			return htable_phoenix_take_part(part, rest, len, end, bad);
		case HTABLE_PART_PREFIXED:
			return htable_prefix_take(part, head, len, bad);
	}
	pg_unreachable();
}

bool
htable_keypart_take(const HtableKeyPart *part, rc_bytes *rest, rc_bytes *value,
					HtableBadValue *bad)
{
	size_t		len = 0;
	size_t		end = 0;

	if (unlikely(part->has_null_flag) && rest->len > 0)
	{
		*rest = (rc_bytes) {rest->data + 1, rest->len - 1};
		*value = (rc_bytes) {rest->data, 0};
		if (rest->data[-1] == HTABLE_FLAG_NULL[0])
			return true;
	}
	if (unlikely(!find_end(part, rest, &len, &end, bad)))
		return false;
	value->data = rest->data;
	value->len = len;
	if (part->end == HTABLE_PART_PADDED)
	{
		while (value->len > 0 && value->data[value->len - 1] == 0)
			value->len--;
	}
	rest->data += Max(len, end);
	rest->len -= Max(len, end);
	if (part->terminator.len == 0)
		return true;
	if (unlikely(rest->len < part->terminator.len ||
				 memcmp(rest->data, part->terminator.data, part->terminator.len) != 0))
		return bad_key(bad, "the row key lacks the terminator of a part");
	rest->data += part->terminator.len;
	rest->len -= part->terminator.len;
	return true;
}

bool
htable_keypart_left_over(rc_bytes rest, HtableBadValue *bad)
{
	return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
							"the row key has extra bytes after its last part: \"%s\"",
							htable_show_bytes((const char *) rest.data, rest.len));
}

bool
htable_keypart_equality_fixes(const HtableKeyPart *part)
{
	const HtableCodec *codec = part->column->codec;

	/* the NaNs of IEEE 754 are ranges, and so are the byte strings of a moment that shows less than it has */
	return codec->key_order != HTABLE_KEY_FLOAT && (codec->key_order != HTABLE_KEY_ORDERED_INTEGER || codec->canonical);
}
