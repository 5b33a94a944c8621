/*
 * validation.c
 *		Filters for cells and keys that do not decode.
 *
 * HBase's aggregate endpoint skips or counts cells that it cannot read, where an ordinary scan would raise an
 * error.  So the region servers are asked whether there are any such cells, by regular expressions over their
 * bytes.
 */
#include "aggregate.h"

#include "catalog/pg_type.h"

/*
 * Pattern for an 8-byte integer from -HTABLE_SUM_OPERAND_ABS_LIMIT up to, but excluding, HTABLE_SUM_OPERAND_ABS_LIMIT.
 */
#define SUMMABLE_INT64_REGEX	"(?:\\x00{4}|\\xFF{4}).{4}"

/* ---- cells ---- */

bool
htable_filter_can_validate_column(const HtableColumn *column)
{
	if (column->kind != HTABLE_COLUMN_CELL || column->element != 0)
		return false;
	/* In a MOB family, the reference that replaces the bytes of NULL would look like a valid bytea. */
	if (column->typid == BYTEAOID && column->codec->null_form.len > 0)
		return false;
	return column->missing.data == NULL && column->qualifier.len > 0 &&
		htable_regex_of_decodable_values(column, "") != NULL;
}

static rc_bytes
make_cell_regex_filter(const HtableColumn *column, const char *pattern, bool matches, HtableHost *host)
{
	return htable_host_filter_encode(rc_filter_column_pattern(htable_host_hooks(host), column->family,
															  column->qualifier, pattern, matches), host);
}

rc_bytes
htable_filter_for_invalid_cells(const HtableColumn *column, bool sum, HtableHost *host)
{
	const char *value = sum ? SUMMABLE_INT64_REGEX : htable_regex_of_decodable_values(column, "");
	const char *quantifier = htable_codec_empty_is_null(column->codec) ? "?" : "";

	if (column->codec->null_form.len > 0)
		value = psprintf("%s|%s", value, htable_regex_of_bytes(column->codec->null_form));
	return make_cell_regex_filter(column, psprintf("^(?:%s)%s\\z", value, quantifier), false, host);
}

rc_bytes
htable_not_null_filter(const HtableColumn *column, HtableHost *host)
{
	if (column->codec->null_form.len > 0)
		return make_cell_regex_filter(column,
									  psprintf("^%s\\z", htable_regex_of_bytes(column->codec->null_form)),
									  false, host);
	if (htable_codec_empty_is_null(column->codec))
		return make_cell_regex_filter(column, "^.", true, host);
	return (rc_bytes) {NULL, 0};
}

/* ---- row keys ---- */

/* Returns the pattern for a variable-length key part in which `end` does not occur, or NULL if there is no pattern. */
static char *
variable_length_key_part_regex(const HtableKeyPart *part, bool decoded, const char *end)
{
	const char *guard = end != NULL ? psprintf("(?!%s)", end) : "";

	if (decoded)
		return htable_regex_of_decodable_values(part->column, guard);
	return psprintf("(?:%s.)*+", guard);
}

/* Returns the pattern for a key part in Phoenix's encoding, by the rules of htable_phoenix_take_part; or NULL. */
static char *
phoenix_key_part_regex(const HtableKeyPart *part, bool decoded)
{
	const char *null = part->last ? "\\z" : "\\z|\\x00";
	const char *or_null = "";
	const char *end;
	const char *value;

	if (part->column->codec->descending)
		end = part->last ? "\\xFF\\z" : "\\xFF";
	else
		end = null;
	value = variable_length_key_part_regex(part, decoded, end);
	if (value == NULL)
		return NULL;
	if (part->nullable || !decoded)
		or_null = psprintf("|%s", null);
	return psprintf("(?>(?!%s|%s)%s(?:%s)%s)", null, end, value, end, or_null);
}

/* Returns the pattern for a key part without its terminator, as htable_keypart_take finds it; or NULL. */
static char *
key_part_regex(const HtableKeyPart *part, bool decoded)
{
	const HtableCodec *codec = part->column->codec;
	char	   *value;

	switch (part->end)
	{
		case HTABLE_PART_WIDTH:
		case HTABLE_PART_PADDED:
			if (!decoded)
				return psprintf(".{%d}", part->length);
			if (codec->width != part->length)
				return NULL;
			return htable_regex_of_decodable_values(part->column, "");
		case HTABLE_PART_REST:
			value = variable_length_key_part_regex(part, decoded, NULL);
			if (value != NULL && htable_codec_empty_is_null(codec))
				return psprintf("(?!\\z)%s", value);
			return value;
		case HTABLE_PART_TERMINATED:
			/* Only a terminator that begins with an ASCII byte cannot begin inside a character. */
			if (codec->width > 0 || codec->null_form.data != NULL || IS_HIGHBIT_SET(part->terminator.data[0]))
				return NULL;
			return variable_length_key_part_regex(part, decoded, htable_regex_of_bytes(part->terminator));
		case HTABLE_PART_PHOENIX:
			return phoenix_key_part_regex(part, decoded);
		case HTABLE_PART_ORDERED:
		case HTABLE_PART_PREFIXED:
			break;
	}
	return NULL;
}

char *
htable_regex_of_decodable_keys(const HtableMapping *mapping, const Bitmapset *decoded_parts)
{
	StringInfo	out = makeStringInfo();

	/* No pattern can test whether a salt byte matches its key. */
	if (mapping->options->salt_buckets > 0)
		return NULL;
	appendStringInfo(out, "^%s", htable_regex_of_bytes(mapping->key_prefix));
	for (int i = 0; i < mapping->nkeys; i++)
	{
		const char *part = key_part_regex(&mapping->keys[i], bms_is_member(i, decoded_parts));

		if (part == NULL)
			return NULL;
		appendStringInfo(out, "%s%s", part, htable_regex_of_bytes(mapping->keys[i].terminator));
	}
	appendStringInfoString(out, "\\z");
	return out->data;
}

rc_bytes
htable_filter_for_invalid_keys(const char *pattern, HtableHost *host)
{
	const rc_host *hooks = htable_host_hooks(host);
	rc_filter  *both[2];

	both[0] = rc_filter_key_pattern(hooks, pattern, false);
	both[1] = rc_filter_first_key_only(hooks);
	return htable_host_filter_encode(rc_filter_list(hooks, true, both, 2), host);
}
