/*
 * value_hint.c
 *		Suggests a declaration for bytes that do not decode.
 */
#include "decoder.h"
#include "regionclient/classify.h"

#include "catalog/pg_type.h"
#include "datatype/timestamp.h"
#include "utils/builtins.h"

#define EPOCH_SECONDS_OF_2000	((POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * SECS_PER_DAY)

/* For a timestamp column, names the declaration of a number that is stored in another way.  Returns whether it did. */
static bool
add_hint_for_timestamp(const HtableColumn *column, rc_bytes value)
{
	const HtableCodec *codec = column->codec;
	bool		is_binary = codec->encoding == HTABLE_ENCODING_BINARY;
	bool		is_sorted = column->kind == HTABLE_COLUMN_KEY || column->kind == HTABLE_COLUMN_QUALIFIER;
	rc_long_layout layout;
	int32_t		seconds;

	if (codec->typid != TIMESTAMPTZOID && codec->typid != TIMESTAMPOID)
		return false;

	/* A key part's bytes are followed by those of the later parts. */
	if (column->kind == HTABLE_COLUMN_KEY)
		value.len = Min(value.len, is_binary ? sizeof(int64) : RC_LONG_MAX_DIGITS);
	layout = rc_classify_long(value);
	if (is_binary && layout == RC_LONG_NEGATED_TIME)
		errhint("The bytes look like a negated time in milliseconds. Declare the column as bigint without the options "
				"\"order\" and \"format\", and read it as to_timestamp(-%s / 1000.0).", quote_identifier(column->name));
	else if (is_binary && layout == RC_LONG_TIME && codec->descending)
		errhint("The bytes look like a time that is not reversed. Drop the column's option \"order\".");
	else if (is_binary && layout == RC_LONG_REVERSED_TIME && !codec->descending)
		errhint("The bytes look like Long.MAX_VALUE minus a time. Give the column the option \"order\" 'desc'.");
	else if (is_binary && layout == RC_LONG_REVERSED_NUMBER && is_sorted)
		errhint("The bytes look like Long.MAX_VALUE minus a number. "
				"Declare the column as bigint with \"order\" 'desc'.");
	else if (is_binary && !is_sorted && rc_binary_get_int32(value, &seconds) && seconds >= EPOCH_SECONDS_OF_2000)
		errhint("If the number counts seconds, give the column the options format 'epoch_seconds' and length '4'.");
	else if (layout == RC_LONG_REVERSED_TIME_AS_TEXT && is_sorted)
		errhint("The digits look like Long.MAX_VALUE minus a time. Give the column the options encoding 'text', "
				"format 'epoch_milliseconds' and \"order\" 'desc'.");
	else
		return false;
	return true;
}

/* Was the error raised by a number in text with thousands separators? */
static bool
is_rejected_grouped_number(const HtableCodec *codec, rc_bytes value)
{
	rc_grouped_number number;

	return codec->format == NULL && geterrcode() == ERRCODE_INVALID_TEXT_REPRESENTATION &&
		value.len > 0 && rc_grouped_number_parse(value, &number);
}

static void
add_hint_for_grouped_number(const HtableColumn *column, rc_bytes value)
{
	const char *how = " by the function replace";

	if (value.data[strspn((const char *) value.data, "+-0123456789")] == ',')
		how = psprintf(", as in replace(%s, ',', '')::numeric", quote_identifier(column->name));
	errhint("If these are thousands separators, declare the column as text, and remove them in a query or view%s.",
			how);
}

static void
add_hint_suggesting_type(const HtableColumn *column, rc_bytes value)
{
	const HtableCodec *codec = column->codec;
	bool		is_binary = codec->encoding == HTABLE_ENCODING_BINARY || codec->encoding == HTABLE_ENCODING_HIVE_BINARY;
	bool		is_string = codec->typid == TEXTOID || codec->typid == VARCHAROID || codec->typid == BPCHAROID;
	bool		has_wrong_length = geterrcode() == ERRCODE_INVALID_BINARY_REPRESENTATION;
	bool		is_text = codec->encoding == HTABLE_ENCODING_TEXT || codec->encoding == HTABLE_ENCODING_HIVE;
	bool		is_cell_value = column->kind != HTABLE_COLUMN_KEY && column->kind != HTABLE_COLUMN_QUALIFIER;
	rc_bytes	scratch = value;
	rc_value_class found = rc_classify(&scratch, 1, htable_text_bytes(column->name));

	/* A BigDecimal may have any length, but its scale is never printable. */
	bool		is_text_for_decimal = codec->typid == NUMERICOID && value.len > 0 && found.form == RC_FORM_TEXT;

	if (is_binary && geterrcode() == ERRCODE_DATETIME_VALUE_OUT_OF_RANGE)
		errhint("If the number counts nanoseconds, give the column the option format 'epoch_nanoseconds'.");

	/*
	 * Hint only for binary and text encodings: nobody chooses the others by mistake, and their errors are more
	 * specific.
	 */
	if (!is_binary && !is_text)
		return;
	if (is_binary && !has_wrong_length && !is_string && !is_text_for_decimal)
		return;
	if (is_cell_value && (value.len == 0 || rc_bytes_equal(value, htable_text_bytes("null"))))
		errhint("If such a cell means NULL, add the option null '%s' to the column or table.",
				value.len == 0 ? "" : "null");
	else if (is_text && is_rejected_grouped_number(codec, value))
		add_hint_for_grouped_number(column, value);
	else if (found.form == RC_FORM_TEXT)
	{
		if (is_binary && !is_string)
			errhint("The bytes look like type %s with encoding 'text'.", rc_class_sql_type(&found));
	}
	else if (found.type != RC_VALUE_UNKNOWN && (is_binary || found.rival == NULL))
	{
		const char *encoding = found.form == RC_FORM_BINARY ? "binary" : "ordered";
		const char *order = found.form == RC_FORM_ORDERED_DESCENDING ? " and \"order\" 'desc'" : "";

		errhint("The bytes look like type %s with encoding '%s'%s.", rc_class_sql_type(&found), encoding, order);
	}
	else if (!is_binary && (found.doubt != NULL || found.rival != NULL))
		errhint("The bytes are not text, and may need encoding 'binary'. htable_describe() suggests a type.");
	else
		errhint("Type bytea reads any bytes. htable_describe() suggests a type.");
}

/* Phoenix checks neither what other programs write into a table with named columns, nor the sizes in arrays. */
static void
add_hint_for_phoenix_column(const HtableColumn *column)
{
	bool		is_key = column->kind == HTABLE_COLUMN_KEY;
	bool		is_named = !is_key && column->element == 0 && !htable_qualifier_is_column_number(column->qualifier);
	bool		is_sized_array = column->typid == NUMERICARRAYOID || column->typid == VARCHARARRAYOID;
	int			code = geterrcode();
	bool		is_too_large = code == ERRCODE_STRING_DATA_RIGHT_TRUNCATION ||
		code == ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE;
	bool		has_unchecked_size = is_named || is_key || is_sized_array;

	if (column->typmod >= 0 && has_unchecked_size && is_too_large)
		errhint("If the value is right, declare the column without a length or precision.");
	else if (code == ERRCODE_INVALID_BINARY_REPRESENTATION && (is_named || (is_key && column->typid == BOOLOID)))
		errhint("If another program wrote the value, declare the column with that program's type and encoding, "
				"such as 'binary' or 'text', and without the options \"phoenix_type\" and \"length\".");
}

/* The rows of Phoenix's views are in the HBase table of their base table, and may have further key columns. */
static void
add_hint_for_phoenix_key(const HtableDecoder *decoder, const HtableColumn *column)
{
	size_t		width = column->codec->width;
	bool		is_last = decoder->mapping->keys[column->part].last;

	if (width == 0 || geterrcode() != ERRCODE_INVALID_BINARY_REPRESENTATION)
		return;
	if (is_last && decoder->decoded.len > width)
		errhint("If a view in Phoenix adds key columns, import the table again, "
				"or declare a last key column of type bytea for their bytes.");
	else if (column->part > 0 && decoder->decoded.len == 0)
		errhint("If a view in Phoenix adds this key column, the table option on_bad_key 'skip' "
				"omits the rows that lack it.");
}

static void
add_hint_for_other_spellings(const HtableColumn *column)
{
	const char *new_type = "";

	/* Without its format, a Unix time is no time. */
	if (strncmp(column->codec->format, "epoch", strlen("epoch")) == 0)
		new_type = " and type numeric";
	else if (column->typmod >= 0)
		new_type = " and a type without precision";
	errhint("To read other spellings, use ALTER COLUMN ... OPTIONS (DROP format)%s. Type text then reads any text.",
			new_type);
}

/* Are the decoded bytes exactly one value of the column?  Those of a key part include the later parts. */
static bool
decodes_single_value(const HtableMapping *mapping, const HtableColumn *column)
{
	if (column->kind == HTABLE_COLUMN_KEY)
		return column == mapping->keys[mapping->nkeys - 1].column;
	return column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_VALUE ||
		column->kind == HTABLE_COLUMN_QUALIFIER;
}

void
htable_add_column_declaration_hint(const HtableDecoder *decoder)
{
	const HtableColumn *column = decoder->decoding;

	/* Give no hint to a role that must not see the value. */
	if (column == NULL || ERRCODE_TO_CATEGORY(geterrcode()) != ERRCODE_DATA_EXCEPTION ||
		htable_decoder_withholds_value(decoder))
		return;
	/* The hints below replace this one, since good bytes of another type must not be overwritten. */
	if (decoder->suggests_repair && column->kind == HTABLE_COLUMN_CELL && !column->generated)
		errhint("If the value is a good one, correct the type of the column. Otherwise repair the cell by an UPDATE "
				"that sets column \"%s\" without reading it. With the option on_bad_value 'null', statements and "
				"triggers read it as NULL, and so may erase it.", column->name);
	/* A more specific hint below replaces this one. */
	if (column->codec != NULL && column->codec->format != NULL && column->codec->encoding == HTABLE_ENCODING_TEXT)
		add_hint_for_other_spellings(column);
	if (column->codec != NULL && column->codec->encoding == HTABLE_ENCODING_PHOENIX)
	{
		add_hint_for_phoenix_column(column);
		if (column->kind == HTABLE_COLUMN_KEY)
			add_hint_for_phoenix_key(decoder, column);
	}
	if (column->codec != NULL && add_hint_for_timestamp(column, decoder->decoded))
		return;
	if (column->kind == HTABLE_COLUMN_MAP)
		errhint("With map_encoding 'bigint' a map shows counters, and with 'hex' any values. "
				"Qualifiers that are not text need shape 'cells'.%s",
				decoder->suggests_repair ? " With on_bad_value 'null', an UPDATE of the map erases bad members." : "");
	else if (decodes_single_value(decoder->mapping, column))
	{
		Assert(column->codec != NULL);
		add_hint_suggesting_type(column, decoder->decoded);
	}
}
