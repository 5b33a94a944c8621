/*
 * file_values.c
 *		Converts the text of a field to a Datum.
 *
 * The codecs of the encoding "text" do the conversion, so timezone_abbreviations is the only session setting that
 * affects it.  Before that, numbers and dates in local formats are normalized, or rejected if they are ambiguous.
 */
#include "files.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

/* Maximum bytes of a value that a message shows. */
#define MAX_VALUE_BYTES_IN_MESSAGE		100

/* Exclusive upper bound on the number of digits of a bigint. */
#define BIGINT_DIGIT_LIMIT		20

/* Number of digits from which spreadsheets round integers. */
#define SPREADSHEET_ROUNDS_FROM_DIGITS	12
/* Number of digits above which double precision rounds integers. */
#define DOUBLE_ROUNDS_ABOVE_DIGITS		16

/* Significant digits of printf's %g, which awk uses. */
#define PRINTF_G_SIGNIFICANT_DIGITS		6

#define UNPROVEN_THOUSANDS_HINT \
	"Thousands separators are read only where a CSV file proves them; otherwise declare text, and use to_number."

/* ---- faults ---- */

char *
htable_excerpt_for_message(rc_bytes text)
{
	Size		len = Min(text.len, MAX_VALUE_BYTES_IN_MESSAGE);
	HtableBadValue ignored;
	const char *shown;
	bool		is_cut = len < text.len;

	while (len > 0 && len < text.len && (text.data[len] & 0xC0) == 0x80)
		len--;
	shown = htable_text_to_server((const char *) text.data, len, &len, &ignored);
	if (shown == NULL)
		return htable_show_bytes((const char *) text.data, text.len);
	return psprintf("%.*s%s", (int) len, shown, is_cut ? "..." : "");
}

/* ---- types ---- */

static HtableFileTypeKind
file_type_kind_of(Oid base)
{
	switch (base)
	{
		case INT2OID:
		case INT4OID:
		case INT8OID:
			return HTABLE_FILE_INTEGER;
		case NUMERICOID:
		case FLOAT4OID:
		case FLOAT8OID:
			return HTABLE_FILE_FRACTION;
		case DATEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return HTABLE_FILE_DATE;
		case BYTEAOID:
			return HTABLE_FILE_BYTEA;
		case JSONOID:
		case JSONBOID:
			return HTABLE_FILE_JSON_TYPE;
		default:
			break;
	}
	if (type_is_array(base) && get_array_type(get_element_type(base)) == base)
		return HTABLE_FILE_ARRAY;
	if (get_typtype(base) == TYPTYPE_COMPOSITE)
		return HTABLE_FILE_COMPOSITE;
	return TypeCategory(base) == TYPCATEGORY_STRING ? HTABLE_FILE_STRING : HTABLE_FILE_OTHER;
}

static void
init_composite_attribute_types(HtableFileType *type, const char *column_name)
{
	type->desc = lookup_rowtype_tupdesc_copy(type->base, -1);
	type->parts = palloc0(type->desc->natts * sizeof(HtableFileType *));
	type->part_names = palloc0(type->desc->natts * sizeof(rc_bytes));
	for (int i = 0; i < type->desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(type->desc, i);

		type->part_names[i] = htable_text_bytes(pg_server_to_any(NameStr(att->attname),
																 (int) strlen(NameStr(att->attname)), PG_UTF8));
		if (!att->attisdropped)
			type->parts[i] = htable_file_type_create(att->atttypid, att->atttypmod, type->options, column_name);
		type->may_drop |= !att->attisdropped && type->parts[i]->may_drop;
	}
	type->index = htable_field_index_create(type->part_names, type->desc->natts);
}

/* Returns the type of an array's elements or of a range's bounds, or InvalidOid. */
static Oid
array_or_range_element_type(const HtableFileType *type)
{
	if (type->kind == HTABLE_FILE_ARRAY)
		return get_element_type(type->base);
	return get_range_subtype(type_is_multirange(type->base) ? get_multirange_range(type->base) : type->base);
}

HtableFileType *
htable_file_type_create(Oid typid, int32 typmod, const HtableFileOptions *options, const char *column_name)
{
	HtableFileType *type = palloc0(sizeof(HtableFileType));

	check_stack_depth();
	type->codec = htable_codec_make(&(HtableColumnOptions) {.encoding = HTABLE_ENCODING_TEXT}, typid,
									typmod, column_name);
	type->base_typmod = typmod;
	type->base = getBaseTypeAndTypmod(typid, &type->base_typmod);
	type->kind = file_type_kind_of(type->base);
	type->options = options;
	type->may_drop = type->base == DATEOID || type->base == TIMESTAMPOID || type->base == TIMEOID ||
		type->base == TIMETZOID;
	if (type->base == TIMESTAMPOID || type->base == TIMEOID)
		type->with_zone = htable_file_type_create(type->base == TIMEOID ? TIMETZOID : TIMESTAMPTZOID, type->base_typmod,
												  options, column_name)->codec;
	if (type->kind == HTABLE_FILE_COMPOSITE)
		init_composite_attribute_types(type, column_name);
	if (OidIsValid(array_or_range_element_type(type)))
	{
		type->parts = palloc(sizeof(HtableFileType *));
		type->parts[0] = htable_file_type_create(array_or_range_element_type(type), type->base_typmod,
												 options, column_name);
		type->may_drop = type->parts[0]->may_drop;
	}
	return type;
}

/* ---- numbers ---- */

static inline bool
is_blank(uint8 c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static inline rc_bytes
trim_blanks(rc_bytes text)
{
	for (; text.len > 0 && is_blank(text.data[0]); text.len--)
		text.data++;
	while (text.len > 0 && is_blank(text.data[text.len - 1]))
		text.len--;
	return text;
}

/* Returns the number of consecutive digits at `offset`. */
static inline Size
count_digits_at(rc_bytes text, Size offset)
{
	Size		end = offset;

	while (end < text.len && text.data[end] >= '0' && text.data[end] <= '9')
		end++;
	return end - offset;
}

static bool
report_invalid_value(const HtableFileType *type, rc_bytes text, int sqlerrcode, const char *why, const char *hint,
					 HtableBadValue *bad)
{
	return htable_file_value_error(bad, sqlerrcode, hint,
							 psprintf("invalid value for type %s: \"%s\" %s",
									  format_type_be(type->base), htable_excerpt_for_message(text), why));
}

/* Returns whether a number needs neither rewriting nor proof if the decimal separator is a point. */
static inline bool
is_plain_number(const HtableFileType *type, rc_bytes text)
{
	for (Size i = 0; i < text.len; i++)
	{
		if (text.data[i] < '-' || text.data[i] > '9')
			return false;
	}
	return type->csv == NULL || type->csv->is_checked || text.len < strlen("1.234") || text.data[text.len - 4] != '.';
}

/* Checks a number against the option "decimal_separator", and rewrites it in PostgreSQL's notation. */
static bool
normalize_decimal_separator(const HtableFileType *type, rc_bytes *text, HtableBadValue *bad)
{
	bool		wants_comma = type->options->decimal_separator[0] == ',';
	const uint8 *comma;
	uint8	   *copy;
	rc_grouped_number number;

	if (likely(!wants_comma && is_plain_number(type, *text)))
		return true;
	if (type->csv != NULL && rc_grouped_number_parse(*text, &number))
		*text = type->csv->read_grouped(type, *text, &number);
	comma = memchr(text->data, ',', text->len);
	if (comma != NULL && !wants_comma)
		return report_invalid_value(type, *text, ERRCODE_INVALID_TEXT_REPRESENTATION, "has a comma",
									"If it is a decimal comma, set the option \"decimal_separator\" to \",\". "
									UNPROVEN_THOUSANDS_HINT, bad);
	if (wants_comma && memchr(text->data, '.', text->len) != NULL)
		return report_invalid_value(type, *text, ERRCODE_INVALID_TEXT_REPRESENTATION, "has a point",
									"The option \"decimal_separator\", or the start of the file, "
									"gives a decimal comma. "
									UNPROVEN_THOUSANDS_HINT, bad);
	if (comma == NULL)
		return true;
	copy = unconstify(uint8 *, htable_bytes_copy(*text).data);
	copy[comma - text->data] = '.';
	text->data = copy;
	return true;
}

/*
 * Parses the exponent after the "e" of a number.  Its magnitude is capped at PG_INT32_MAX, which exceeds the digit
 * count of any text.
 */
static bool
parse_exponent(rc_bytes text, int64 *exponent)
{
	Size		sign = text.len > 0 && (text.data[0] == '-' || text.data[0] == '+');

	*exponent = 0;
	if (text.len == sign || count_digits_at(text, sign) != text.len - sign)
		return false;
	for (Size i = sign; i < text.len; i++)
		*exponent = Min(*exponent * 10 + (text.data[i] - '0'), PG_INT32_MAX);
	*exponent *= text.data[0] == '-' ? -1 : 1;
	return true;
}

/*
 * Returns whether a number in scientific notation was probably rounded by its writer: its value has `places` integer
 * digits, but only `digits` of them are written.
 */
static bool
scientific_number_looks_rounded(rc_bytes text, HtableTextOrigin spelling, Size digits, int64 places)
{
	if (places <= (int64) digits || places >= BIGINT_DIGIT_LIMIT)
		return false;
	/* Java writes all digits of a double precision value and no plus sign, so only longer numbers can be rounded. */
	if (spelling != HTABLE_SPELLED_FREELY || memchr(text.data + 1, '+', text.len - 1) == NULL)
		return places > DOUBLE_ROUNDS_ABOVE_DIGITS && digits > 2;
	return places >= SPREADSHEET_ROUNDS_FROM_DIGITS || digits == PRINTF_G_SIGNIFICANT_DIGITS ||
		digits == PRINTF_G_SIGNIFICANT_DIGITS - 1 || (digits > 1 && memmem(text.data, text.len, "E+", 2) != NULL);
}

/* Rewrites 1961.0 or 1.961e3 as 1961.  Non-numeric text is left unchanged, for the codec to reject. */
static bool
rewrite_as_plain_integer(const HtableFileType *type, rc_bytes *text, HtableTextOrigin spelling, HtableBadValue *bad)
{
	Size		sign = text->data[0] == '-' || text->data[0] == '+';
	Size		whole = count_digits_at(*text, sign);
	bool		has_point = sign + whole < text->len && text->data[sign + whole] == '.';
	Size		fraction = has_point ? count_digits_at(*text, sign + whole + 1) : 0;
	Size		end = sign + whole + has_point + fraction;
	int64		exponent = 0;
	int64		places;
	StringInfoData out;

	if (whole + fraction == 0 || (end < text->len &&
		((text->data[end] | 0x20) != 'e' ||
		 !parse_exponent((rc_bytes) {text->data + end + 1, text->len - end - 1}, &exponent))))
		return true;
	if (spelling == HTABLE_SPELLED_FREELY && end == text->len && fraction == 3 && whole >= 1 && whole <= 3 &&
		text->data[sign] != '0')
		return report_invalid_value(type, *text, ERRCODE_INVALID_TEXT_REPRESENTATION, "may have a thousands separator",
									"Declare the column as numeric if it is a decimal separator. "
									"Otherwise declare it as text, and use to_number.", bad);
	initStringInfo(&out);
	appendStringInfoString(&out, text->data[0] == '-' ? "-0" : "0");
	places = (int64) whole + exponent;
	if (scientific_number_looks_rounded(*text, spelling, whole + fraction, places))
		return report_invalid_value(type, *text, ERRCODE_INVALID_TEXT_REPRESENTATION, "may have been rounded",
									"Write the number with all its digits, or declare the column as numeric.", bad);
	for (int64 i = 0; i < Max((int64) (whole + fraction), Min(places, (int64) (whole + fraction) + BIGINT_DIGIT_LIMIT));
		 i++)
	{
		char		digit = i < whole ? text->data[sign + i] : i < whole + fraction ? text->data[sign + i + 1] : '0';

		if (i < places)
			appendStringInfoChar(&out, digit);
		else if (digit != '0')
			return report_invalid_value(type, *text, ERRCODE_INVALID_TEXT_REPRESENTATION, "is no whole number",
										"Declare the column as numeric.", bad);
	}
	*text = (rc_bytes) {(uint8 *) out.data, out.len};
	return true;
}

/* ---- dates ---- */

static bool
report_number_without_unit(const HtableFileType *type, rc_bytes text, HtableBadValue *bad)
{
	return report_invalid_value(type, text, ERRCODE_INVALID_DATETIME_FORMAT, "is a number without a unit",
								type->base == TIMETZOID || type->base == INTERVALOID ?
								"Declare the column as numeric, and convert it in the query." :
								"Give the column a format such as 'epoch_seconds' or 'epoch_microseconds', or declare "
								"it as numeric, and convert it in the query, for example by to_timestamp.",
								bad);
}

/* Reads a number by the column's option "format".  pandas appends ".0" to the integers of a column with gaps. */
static bool
unix_time_to_datum(const HtableFileType *type, rc_bytes text, Datum *value, HtableBadValue *bad)
{
	static TimestampTz warned_in = 0;
	const char *finer = htable_codec_finer_unit(type->unix_time);

	if (text.len > 2 && memcmp(text.data + text.len - 2, ".0", 2) == 0)
		text.len -= 2;
	if (!type->unix_time->decode(type->unix_time, (const char *) text.data, text.len, value, bad))
		return false;
	if (finer != NULL && htable_value_suggests_finer_unit(type->unix_time, *value) &&
		warned_in != GetCurrentStatementStartTimestamp())
	{
		warned_in = GetCurrentStatementStartTimestamp();
		ereport(WARNING,
				(errmsg("value \"%s\" is read as a time after the year 9999", htable_excerpt_for_message(text)),
				 errhint("If it counts %s, give the column the format 'epoch_%s'.", finer, finer)));
	}
	return htable_codec_check_domain(type->codec, *value, bad);
}

static bool
is_date_separator(rc_bytes text, Size offset)
{
	return offset < text.len && text.data[offset] != '\0' && strchr("/.- ", text.data[offset]) != NULL;
}

/* Returns whether the text has a year of at least four digits that is no part of a time. */
static bool
has_four_digit_year(rc_bytes text)
{
	for (Size i = 0; i < text.len; i += Max(count_digits_at(text, i), 1))
	{
		bool		follows_time = i > 0 && strchr(".+-", text.data[i - 1]) != NULL &&
			memchr(text.data, ':', i) != NULL;

		if (count_digits_at(text, i) >= 4 && !follows_time)
			return true;
	}
	return false;
}

static bool
is_unsigned_decimal(rc_bytes text)
{
	Size		whole = count_digits_at(text, 0);

	return whole == text.len || (text.data[whole] == '.' && whole + 1 + count_digits_at(text, whole + 1) == text.len);
}

/*
 * If the text at `offset` is like "1/2/3", with one or two digits in each of the first two numbers, returns the offset
 * of the third number.  Otherwise returns 0.
 */
static Size
offset_of_third_date_field(rc_bytes text, Size offset)
{
	for (int i = 0; i < 2; i++)
	{
		Size		digits = count_digits_at(text, offset);

		if (digits < 1 || digits > 2 || !is_date_separator(text, offset + digits))
			return 0;
		offset += digits + 1;
	}
	return count_digits_at(text, offset) > 0 ? offset : 0;
}

static bool
report_year_too_short(const HtableFileType *type, rc_bytes text, HtableBadValue *bad)
{
	return report_invalid_value(type, text, ERRCODE_INVALID_DATETIME_FORMAT, "has no year of four digits",
								"Declare the column as text, and use to_date or to_timestamp.", bad);
}

/* Rejects the text of an array, range or composite value if a date in it does not begin with its year. */
static bool
check_nested_dates_year_first(const HtableFileType *type, rc_bytes text, HtableBadValue *bad)
{
	for (Size i = 0; i + 1 < text.len; i++)
	{
		if (strchr("{[(,\"", text.data[i]) == NULL)
			continue;
		while (i + 1 < text.len && is_blank(text.data[i + 1]))
			i++;
		if (offset_of_third_date_field(text, i + 1) > 0)
			return report_invalid_value(type, text, ERRCODE_INVALID_DATETIME_FORMAT,
										"has a date that does not begin with a year of four digits", NULL, bad);
	}
	return true;
}

/*
 * Rewrites a date such as 01/02/2024 with its year first, according to the option "date_order".  The input function is
 * always run with year-month-day order.
 */
static bool
rewrite_date_year_first(const HtableFileType *type, rc_bytes *text, HtableBadValue *bad)
{
	Size		first = count_digits_at(*text, 0);
	Size		second = count_digits_at(*text, first + 1);
	Size		year_at = offset_of_third_date_field(*text, 0);
	const char *data = (const char *) text->data;
	bool		day_first = type->options->date_order == HTABLE_DATES_DMY;

	if (text->len > MAXDATELEN)
		return report_invalid_value(type, *text, ERRCODE_INVALID_DATETIME_FORMAT, "is too long", NULL, bad);
	if (is_unsigned_decimal(*text) && !(first == 8 && text->len == 8))
		return report_number_without_unit(type, *text, bad);
	for (Size i = 0; i < text->len && year_at == 0; i++)
	{
		if (isdigit(text->data[i]))
			return has_four_digit_year(*text) || report_year_too_short(type, *text, bad);
	}
	if (year_at == 0)
		return true;
	if (count_digits_at(*text, year_at) != 4)
		return report_year_too_short(type, *text, bad);
	if (type->options->date_order == HTABLE_DATES_YMD)
		return report_invalid_value(type, *text, ERRCODE_INVALID_DATETIME_FORMAT, "does not begin with the year",
									"Set the option \"date_order\" to \"dmy\" or \"mdy\".", bad);
	*text = htable_text_bytes(psprintf("%.4s-%.*s-%.*s%.*s", data + year_at,
									   (int) (day_first ? second : first), day_first ? data + first + 1 : data,
									   (int) (day_first ? first : second), day_first ? data : data + first + 1,
									   (int) (text->len - year_at - 4), data + year_at + 4));
	return true;
}

/*
 * Returns the number in the `digits` digits at `offset`, which must follow `separator` unless `offset` is 0.  Returns
 * -1 if there is no such number.  The caller checks what follows it.
 */
static inline int
parse_fixed_digits_at(rc_bytes text, Size offset, Size digits, char separator)
{
	int			number = 0;

	if (offset + digits > text.len || (offset > 0 && text.data[offset - 1] != separator))
		return -1;
	for (Size i = offset; i < offset + digits; i++)
	{
		if (text.data[i] < '0' || text.data[i] > '9')
			return -1;
		number = number * 10 + (text.data[i] - '0');
	}
	return number;
}

/* Parses "HH:MM:SS[.ffffff][Z]" after a date.  Returns microseconds since midnight, or -1 for any other text. */
static int64
parse_iso_time(rc_bytes text)
{
	int			hour = parse_fixed_digits_at(text, 11, 2, text.data[10] == 'T' ? 'T' : ' ');
	int			minute = parse_fixed_digits_at(text, 14, 2, ':');
	int			second = parse_fixed_digits_at(text, 17, 2, ':');
	Size		digits = count_digits_at(text, 20);
	int			fraction = digits > 0 && digits <= 6 ? parse_fixed_digits_at(text, 20, digits, '.') : 0;
	Size		end = digits > 0 ? 20 + digits : 19;

	if (hour < 0 || hour >= HOURS_PER_DAY || minute < 0 || minute >= MINS_PER_HOUR || second < 0 ||
		second >= SECS_PER_MINUTE || fraction < 0 || digits > 6 || end + (text.data[text.len - 1] == 'Z') != text.len)
		return -1;
	for (; digits < 6; digits++)
		fraction *= 10;
	return hour * USECS_PER_HOUR + minute * USECS_PER_MINUTE + second * USECS_PER_SEC + fraction;
}

/*
 * Fast path for valid ISO 8601 dates and UTC timestamps; returns false for other text.  The input functions of these
 * types take longer than all the rest of a record.
 */
static bool
parse_iso_date(const HtableFileType *type, rc_bytes text, Datum *value)
{
	int			year = parse_fixed_digits_at(text, 0, 4, '\0');
	int			month = parse_fixed_digits_at(text, 5, 2, '-');
	int			day = parse_fixed_digits_at(text, 8, 2, '-');
	int64		time;
	int			days;

	if (year < 1 || month < 1 || month > MONTHS_PER_YEAR || day < 1 || day > day_tab[isleap(year)][month - 1] ||
		type->base_typmod >= 0)
		return false;
	if ((time = text.len == 10 ? 0 : parse_iso_time(text)) < 0 || (time > 0 && type->base == DATEOID))
		return false;
	days = date2j(year, month, day) - POSTGRES_EPOCH_JDATE;
	*value = type->base == DATEOID ? DateADTGetDatum(days) : TimestampGetDatum(days * USECS_PER_DAY + time);
	return true;
}

/* Returns whether the text of a time or a timestamp has a zone other than UTC. */
static bool
has_non_utc_time_zone(const HtableFileType *type, rc_bytes text)
{
	HtableBadValue ignored;
	Datum		with;
	Datum		without;

	if (!type->with_zone->decode(type->with_zone, (const char *) text.data, text.len, &with, &ignored))
		return false;
	if (type->base == TIMEOID)
		return DatumGetTimeTzADTP(with)->zone != 0;
	return type->codec->decode(type->codec, (const char *) text.data, text.len, &without, &ignored) &&
		DatumGetTimestamp(without) != DatumGetTimestampTz(with);
}

/*
 * Returns "has a date" or "has a time of day" if the type's input function silently drops that part of a valid text.
 * Otherwise returns NULL.
 */
static const char *
datetime_part_dropped_by_type(const HtableFileType *type, rc_bytes text)
{
	char		work[MAXDATELEN + MAXDATEFIELDS];
	char	   *field[MAXDATEFIELDS];
	int			ftype[MAXDATEFIELDS];
	int			n;
	int			dtype;
	int			zone;
	struct pg_tm tm;
	fsec_t		fsec;

	if (type->base == TIMESTAMPOID ||
		ParseDateTime(pnstrdup((const char *) text.data, text.len), work, sizeof(work), field, ftype,
					  MAXDATEFIELDS, &n) != 0 || n < 2)
		return NULL;
	if (type->base == DATEOID)
		return compat_decode_date_time(field, ftype, n, &dtype, &tm, &fsec, &zone) == 0 && dtype == DTK_DATE &&
			(tm.tm_hour != 0 || tm.tm_min != 0 || tm.tm_sec != 0 || fsec != 0) ? "has a time of day" : NULL;
	return ftype[0] == DTK_DATE ? "has a date" : NULL;
}

/*
 * Copies the next element of an array, range or composite literal to `out`, unquoted, and returns it.  Advances *at
 * past the element's separator.
 */
static rc_bytes
unquote_next_literal_element(rc_bytes text, Size *at, const char *separators, uint8 *out)
{
	Size		len = 0;

	for (bool quoted = false; *at < text.len && (quoted || strchr(separators, text.data[*at]) == NULL); (*at)++)
	{
		uint8		c = text.data[*at];

		if (*at + 1 < text.len && (c == '\\' || (quoted && c == '"' && text.data[*at + 1] == '"')))
			out[len++] = text.data[++*at];
		else if (c == '"')
			quoted = !quoted;
		else
			out[len++] = c;
	}
	(*at)++;
	return trim_blanks((rc_bytes) {out, len});
}

/*
 * Rejects a value whose time zone the type would drop, since that makes the value wrong.  A dropped date or time of day
 * raises one warning per statement.
 */
static bool
check_dropped_datetime_part(const HtableFileType *type, rc_bytes text, HtableBadValue *bad)
{
	static const char *const hint =
		"Declare the column with a type that keeps it, such as timestamptz, and cast it in the query.";
	static TimestampTz warned_in = 0;
	const char *why;

	if (type->with_zone != NULL && has_non_utc_time_zone(type, text))
		return report_invalid_value(type, text, ERRCODE_INVALID_DATETIME_FORMAT, "has a time zone", hint, bad);
	if (warned_in == GetCurrentStatementStartTimestamp() || (why = datetime_part_dropped_by_type(type, text)) == NULL)
		return true;
	warned_in = GetCurrentStatementStartTimestamp();
	ereport(WARNING, (errmsg("value \"%s\" %s, which type %s drops", htable_excerpt_for_message(text), why,
							 format_type_be(type->base)), errhint("%s", hint)));
	return true;
}

/*
 * Checks a valid value, or each element of an array, range or composite value, for a time zone (an error) or a date or
 * time of day (a warning) that its type would silently drop.
 */
static bool
check_datetime_parts_recursively(const HtableFileType *type, rc_bytes text, HtableBadValue *bad)
{
	bool		is_composite = type->kind == HTABLE_FILE_COMPOSITE;
	const char *separators = is_composite ? ",)" : type->kind == HTABLE_FILE_ARRAY ? "{}," : "{}[](),";
	uint8	   *element_buffer;
	Size		at = is_composite;

	if (type->parts == NULL)
		return check_dropped_datetime_part(type, text, bad);
	element_buffer = palloc(text.len);
	/* Skip an array's optional bounds, such as "[1:3]=". */
	if (type->kind == HTABLE_FILE_ARRAY)
		unquote_next_literal_element(text, &at, "{", element_buffer);
	for (int i = 0; at < text.len && (!is_composite || i < type->desc->natts); i += is_composite)
	{
		rc_bytes	part = type->parts[i] != NULL ?
			unquote_next_literal_element(text, &at, separators, element_buffer) : (rc_bytes) {NULL, 0};

		if (part.len > 0 && type->parts[i]->may_drop && !check_datetime_parts_recursively(type->parts[i], part, bad))
			return false;
	}
	return true;
}

/* ---- notations ---- */

int
htable_notation_of_text(rc_bytes text)
{
	Size		sign = text.len > 0 && text.data[0] == '-';
	Size		whole = count_digits_at(text, sign);
	Size		fraction = count_digits_at(text, sign + whole + 1);
	Size		year_at = offset_of_third_date_field(text, 0);
	bool		may_group;
	rc_grouped_number number;

	if (sign + whole == text.len)
		return whole > 0 || text.len == 0 ? 0 : HTABLE_NOTATION_TEXT;
	if (year_at > 0 && count_digits_at(text, year_at) == 4 && text.data[whole] == text.data[year_at - 1])
	{
		int			first = atoi((const char *) text.data);
		int			second = atoi((const char *) text.data + whole + 1);

		if (Min(first, second) > MONTHS_PER_YEAR || Max(first, second) > 31 || strchr("12", text.data[year_at]) == NULL)
			return HTABLE_NOTATION_TEXT;
		return HTABLE_NOTATION_YEAR_LAST | (first > MONTHS_PER_YEAR ? HTABLE_NOTATION_DAY_FIRST : 0) |
			(second > MONTHS_PER_YEAR ? HTABLE_NOTATION_MONTH_FIRST : 0);
	}
	if (sign == 0 && whole == 4 && text.data[whole] == '-' && fraction == 2)
		return HTABLE_NOTATION_YEAR_FIRST;
	if (rc_grouped_number_parse(text, &number) && !number.is_ambiguous)
		return HTABLE_NOTATION_GROUPED | (number.is_punctuated ? HTABLE_NOTATION_PUNCTUATED : 0) |
			(memchr(text.data, '.', text.len) && memchr(text.data, ',', text.len) ?
			 HTABLE_NOTATION_POINT_AND_COMMA : 0) |
			(number.decimal == '.' ? HTABLE_NOTATION_GROUPED_POINT : 0) |
			(number.decimal == ',' ? HTABLE_NOTATION_GROUPED_COMMA : 0);
	if (whole == 0 || fraction == 0 || sign + whole + 1 + fraction != text.len)
		return HTABLE_NOTATION_TEXT;
	may_group = fraction == 3 && whole <= 3 && text.data[sign] != '0';
	if (text.data[sign + whole] == ',')
	{
		bool		is_no_list = (fraction > 1 && text.data[sign + whole + 1] == '0') || (sign && text.data[1] == '0');

		return may_group ? HTABLE_NOTATION_ANY_COMMA :
			HTABLE_NOTATION_ANY_COMMA | HTABLE_NOTATION_COMMA | (is_no_list ? HTABLE_NOTATION_NO_LIST : 0);
	}
	return text.data[sign + whole] != '.' ? HTABLE_NOTATION_TEXT :
		HTABLE_NOTATION_ANY_POINT | (may_group ? 0 : HTABLE_NOTATION_POINT);
}

/* ---- all types ---- */

static bool
normalize_number_or_date_text(const HtableFileType *type, rc_bytes *text, HtableTextOrigin spelling,
							  HtableBadValue *bad)
{
	bool		is_free_form = spelling == HTABLE_SPELLED_FREELY;

	Assert(text->len > 0);
	if ((type->base == TIMEOID || type->base == TIMETZOID || type->base == INTERVALOID) &&
		(spelling == HTABLE_SPELLED_AS_NUMBER || is_unsigned_decimal(trim_blanks(*text))))
		return report_number_without_unit(type, *text, bad);
	if (type->kind >= HTABLE_FILE_ARRAY && htable_codec_has_times(type->codec))
		return check_nested_dates_year_first(type, *text, bad);
	switch (type->kind)
	{
		case HTABLE_FILE_INTEGER:
			if (likely(count_digits_at(*text, 1) == text->len - 1))
				return true;
			return (!is_free_form || normalize_decimal_separator(type, text, bad)) &&
				rewrite_as_plain_integer(type, text, spelling, bad);
		case HTABLE_FILE_FRACTION:
			return !is_free_form || normalize_decimal_separator(type, text, bad);
		case HTABLE_FILE_DATE:
			return spelling == HTABLE_SPELLED_AS_NUMBER ? report_number_without_unit(type, *text, bad) :
				!is_free_form || rewrite_date_year_first(type, text, bad);
		default:
			return true;
	}
}

/*
 * Warns once if a bytea value looks like base64, which Hive's text and Spark's JSON use for binary values.  Only the
 * padding distinguishes base64 from other text.
 */
static void
warn_if_base64(HtableFileType *type, rc_bytes text)
{
	if (type->has_warned || text.len == 0 || text.len % 4 != 0 || text.data[text.len - 1] != '=')
		return;
	for (Size i = 0; i < text.len - 2; i++)
	{
		if (!isalnum(text.data[i]) && text.data[i] != '+' && text.data[i] != '/')
			return;
	}
	type->has_warned = true;
	ereport(WARNING,
			(errcode(ERRCODE_WARNING),
			 errmsg("value \"%s\" looks like base64, which is not decoded", htable_excerpt_for_message(text)),
			 errhint("Declare the column as text, and use decode(value, 'base64').")));
}

/* Blank text becomes NULL, except for string types and bytea, the only types for which it is a valid value. */
bool
htable_file_text_to_datum(HtableFileType *type, rc_bytes text, HtableTextOrigin spelling, NullableDatum *value,
						  HtableBadValue *bad)
{
	value->isnull = false;
	if (type->kind == HTABLE_FILE_BYTEA)
	{
		warn_if_base64(type, text);
		return htable_codec_input(type->codec, text, &value->value, bad);
	}
	if (type->kind != HTABLE_FILE_STRING)
	{
		rc_bytes	bare = trim_blanks(text);

		if (bare.len == 0)
		{
			*value = (NullableDatum) {0, true};
			return true;
		}
		/* Avro's own dates and times have a unit. */
		if (type->unix_time != NULL && spelling != HTABLE_SPELLED_AS_POSTGRES)
			return unix_time_to_datum(type, bare, &value->value, bad);
		if (type->kind != HTABLE_FILE_OTHER && type->kind != HTABLE_FILE_JSON_TYPE)
			text = bare;
		if (type->kind == HTABLE_FILE_DATE && parse_iso_date(type, text, &value->value))
			return htable_codec_check_domain(type->codec, value->value, bad);
		if (!normalize_number_or_date_text(type, &text, spelling, bad))
			return false;
		/* timestamp_in would ignore a time zone, so parse the text as timestamptz, which converts it to UTC. */
		if (type->base == TIMESTAMPOID)
			return type->with_zone->decode(type->with_zone, (const char *) text.data, text.len, &value->value, bad) &&
				htable_codec_check_domain(type->codec, value->value, bad);
		if (type->may_drop)
			return type->codec->decode(type->codec, (const char *) text.data, text.len, &value->value, bad) &&
				check_datetime_parts_recursively(type, text, bad);
	}
	return type->codec->decode(type->codec, (const char *) text.data, text.len, &value->value, bad);
}
