/*
 * file_times.c
 *		Converts the text of dates and times to Datums, also within arrays, ranges and composite values.
 *
 * PostgreSQL's input functions accept much that they then read in another sense than its writer's.  A text is refused
 * if its value would depend on the session's time zone or on an unknown order, or if the type drops a part of it.
 */
#include "file_values.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"

#define DROPPED_PART_HINT \
	"Declare the column with a type that keeps it, such as timestamptz, and cast it in the query."

/* ---- dates ---- */

static bool
report_number_without_unit(const HtableFileType *type, rc_bytes text, HtableBadValue *bad)
{
	const char *hint;

	if (type->base == TIMETZOID || type->base == INTERVALOID)
		hint = "Declare the column as numeric, and convert it in the query.";
	else
		hint = "Give the column a format such as 'epoch_seconds' or 'epoch_microseconds', or declare "
			"it as numeric, and convert it in the query, for example by to_timestamp.";
	return htable_refuse_text(type, text, ERRCODE_INVALID_DATETIME_FORMAT, "is a number without a unit", hint, bad);
}

/* pandas appends ".0" to the integers of a column with gaps. */
bool
htable_unix_time_to_datum(const HtableFileType *type, rc_bytes text, Datum *value, HtableBadValue *bad)
{
	const char *finer = htable_codec_finer_unit(type->unix_time);

	if (text.len > 2 && memcmp(text.data + text.len - 2, ".0", 2) == 0)
		text.len -= 2;
	if (!type->unix_time->decode(type->unix_time, (const char *) text.data, text.len, value, bad))
		return false;
	if (finer != NULL && htable_value_suggests_finer_unit(type->unix_time, *value))
		return htable_refuse_text(type, text, ERRCODE_DATETIME_VALUE_OUT_OF_RANGE, "is a time after the year 9999",
								  psprintf("If it counts %s, give the column the format 'epoch_%s'.", finer, finer),
								  bad);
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

Size
htable_third_date_field(rc_bytes text, Size offset)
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
	return htable_refuse_text(type, text, ERRCODE_INVALID_DATETIME_FORMAT, "has no year of four digits",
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
		if (htable_third_date_field(text, i + 1) > 0)
			return htable_refuse_text(type, text, ERRCODE_INVALID_DATETIME_FORMAT,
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
	Size		year_at = htable_third_date_field(*text, 0);
	const char *data = (const char *) text->data;
	rc_bytes	month;
	rc_bytes	day;

	if (text->len > MAXDATELEN)
		return htable_refuse_text(type, *text, ERRCODE_INVALID_DATETIME_FORMAT, "is too long", NULL, bad);
	if (is_unsigned_decimal(*text) && !(first == 8 && text->len == 8))
		return report_number_without_unit(type, *text, bad);
	if (year_at == 0)
	{
		for (Size i = 0; i < text->len; i++)
		{
			if (isdigit(text->data[i]))
				return has_four_digit_year(*text) || report_year_too_short(type, *text, bad);
		}
		return true;
	}
	if (count_digits_at(*text, year_at) != 4)
		return report_year_too_short(type, *text, bad);
	if (type->options->date_order == HTABLE_DATES_YMD)
		return htable_refuse_text(type, *text, ERRCODE_INVALID_DATETIME_FORMAT, "does not begin with the year",
								  "Set the option \"date_order\" to \"dmy\" or \"mdy\".", bad);
	if (type->options->date_order == HTABLE_DATES_DMY)
	{
		day = (rc_bytes) {text->data, first};
		month = (rc_bytes) {text->data + first + 1, second};
	}
	else
	{
		month = (rc_bytes) {text->data, first};
		day = (rc_bytes) {text->data + first + 1, second};
	}
	*text = htable_text_bytes(psprintf("%.4s-%.*s-%.*s%.*s", data + year_at,
									   (int) month.len, month.data, (int) day.len, day.data,
									   (int) (text->len - year_at - 4), data + year_at + 4));
	return true;
}

/* ---- the fast path ---- */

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

/*
 * Parses "HH:MM[:SS[.ffffff]]" after a date, and sets *rest to what follows.  Returns microseconds since midnight, or
 * -1 for any other text.
 */
static int64
parse_iso_time(rc_bytes text, rc_bytes *rest)
{
	int			hour = parse_fixed_digits_at(text, 11, 2, text.data[10] == 'T' ? 'T' : ' ');
	int			minute = parse_fixed_digits_at(text, 14, 2, ':');
	int			second = text.len == 16 ? 0 : parse_fixed_digits_at(text, 17, 2, ':');
	Size		digits = 0;
	int			fraction = 0;

	if (text.len > 19 && text.data[19] == '.')
		digits = count_digits_at(text, 20);
	if (hour < 0 || minute < 0 || second < 0)
		return -1;
	if (hour >= HOURS_PER_DAY || minute >= MINS_PER_HOUR || second >= SECS_PER_MINUTE || digits > 6)
		return -1;
	if (digits > 0)
	{
		fraction = parse_fixed_digits_at(text, 20, digits, '.');
		*rest = text_from(text, 20 + digits);
	}
	else
		*rest = text_from(text, Min(text.len, 19));
	for (; digits < 6; digits++)
		fraction *= 10;
	return hour * USECS_PER_HOUR + minute * USECS_PER_MINUTE + second * USECS_PER_SEC + fraction;
}

/* Parses "Z", " UTC", "+HH", "+HHMM" or "+HH:MM" into minutes east of UTC.  Returns false for any other text. */
static inline bool
parse_iso_zone(rc_bytes zone, int *east)
{
	bool		is_west = zone.data[0] == '-';
	int			hours;
	int			minutes;

	if (!is_west && zone.data[0] != '+')
		return zone.len == 1 ? zone.data[0] == 'Z' : rc_bytes_equal(zone, htable_text_bytes(" UTC"));
	hours = parse_fixed_digits_at(zone, 1, 2, zone.data[0]);
	if (zone.len == 3)
		minutes = 0;
	else if (zone.len == 5)
		minutes = parse_fixed_digits_at(text_from(zone, 3), 0, 2, '\0');
	else if (zone.len == 6)
		minutes = parse_fixed_digits_at(zone, 4, 2, ':');
	else
		minutes = -1;
	*east = (hours * MINS_PER_HOUR + minutes) * (is_west ? -1 : 1);
	return hours >= 0 && hours <= MAX_TZDISP_HOUR && minutes >= 0 && minutes < MINS_PER_HOUR;
}

/*
 * Reads a valid ISO 8601 date or timestamp that needs no check; returns false for other text.  The input functions of
 * these types take longer than all the rest of a record.
 */
static bool
parse_iso_date(const HtableFileType *type, rc_bytes text, Datum *value)
{
	int			year = parse_fixed_digits_at(text, 0, 4, '\0');
	int			month = parse_fixed_digits_at(text, 5, 2, '-');
	int			day = parse_fixed_digits_at(text, 8, 2, '-');
	rc_bytes	zone = {NULL, 0};
	int			east = 0;
	int64		time = 0;
	int			days;

	if (year < 1 || month < 1 || month > MONTHS_PER_YEAR)
		return false;
	if (day < 1 || day > day_tab[isleap(year)][month - 1] || type->base_typmod >= 0)
		return false;
	if (text.len != 10)
		time = parse_iso_time(text, &zone);
	if (time < 0 || (time > 0 && type->base == DATEOID))
		return false;
	if (zone.len == 0 && !type->assumes_utc)
		return false;
	if (zone.len > 0 && (!parse_iso_zone(zone, &east) || (type->is_inferred && type->base == TIMESTAMPOID)))
		return false;
	days = date2j(year, month, day) - POSTGRES_EPOCH_JDATE;
	if (type->base == DATEOID)
		*value = DateADTGetDatum(days);
	else
		*value = TimestampGetDatum(days * USECS_PER_DAY + time - east * USECS_PER_MINUTE);
	return true;
}

/* ---- times of day and zones ---- */

static bool
begins_with_word(rc_bytes text, const char *word)
{
	Size		len = strlen(word);

	return text.len >= len && pg_strncasecmp((const char *) text.data, word, len) == 0 &&
		(text.len == len || !isalpha(text.data[len]));
}

/*
 * Returns what follows a text's time of day, which is its zone if it has one.  Sets *is_rounded if the time is more
 * precise than a microsecond.
 */
static rc_bytes
text_after_time_of_day(rc_bytes text, bool *is_rounded)
{
	const uint8 *colon = memchr(text.data, ':', text.len);
	Size		at = colon != NULL ? colon - text.data : text.len;

	while (at < text.len && (text.data[at] == ':' || text.data[at] == '.'))
	{
		Size		end = at + 1 + count_digits_at(text, at + 1);

		for (at += 1 + MAX_TIMESTAMP_PRECISION; at < end; at++)
			*is_rounded |= text.data[at] != '0';
		at = end;
	}
	text = trim_blanks(text_from(text, at));
	if (begins_with_word(text, "AM") || begins_with_word(text, "PM"))
		return trim_blanks(text_from(text, 2));
	return text;
}

/*
 * Returns whether a text has a zone like GMT+8, which is east of Greenwich for its writer, but west for PostgreSQL.
 * Etc/GMT+8 means the latter, and 1-Jul-2024 and Jul-1-2024 are dates.
 */
static bool
has_ambiguous_sign(rc_bytes text)
{
	for (Size i = 0, letters = 0; i < text.len; letters = text.data[i++] >= 'A' ? letters + 1 : 0)
	{
		Size		end = i + 1;
		bool		is_zero = true;

		if (letters < strlen("UT") || (text.data[i] != '+' && text.data[i] != '-'))
			continue;
		/* The letters are the month of a date, or the end of Etc/GMT. */
		if (i > letters && strchr(letters == strlen("GMT") ? "/-" : "-", text.data[i - letters - 1]) != NULL)
			continue;
		for (; end < text.len && (isdigit(text.data[end]) || text.data[end] == ':'); end++)
			is_zero &= text.data[end] == '0' || text.data[end] == ':';
		if (!is_zero && (end == text.len || text.data[end] != '-'))
			return true;
	}
	return false;
}

Oid
htable_type_of_time_text(rc_bytes text)
{
	bool		is_rounded = false;
	rc_bytes	zone = text_after_time_of_day(text, &is_rounded);

	if (is_rounded || has_ambiguous_sign(zone))
		return TEXTOID;
	if (zone.len == 0)
		return TIMESTAMPOID;
	if (zone.data[0] == '+' || zone.data[0] == '-')
		return TIMESTAMPTZOID;
	if (begins_with_word(zone, "Z") || begins_with_word(zone, "UTC") || begins_with_word(zone, "GMT"))
		return TIMESTAMPTZOID;
	/* A name such as Europe/Berlin. */
	if (memchr(zone.data, '/', zone.len) != NULL)
		return TIMESTAMPTZOID;
	return TEXTOID;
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

/* The fields of a date or time, as PostgreSQL's parser finds them. */
typedef struct TimeFields
{
	char		work[MAXDATELEN + MAXDATEFIELDS];
	char	   *texts[MAXDATEFIELDS];
	int			kinds[MAXDATEFIELDS];
	int			n;
	struct pg_tm tm;
	fsec_t		fsec;
} TimeFields;

static bool
split_time(const char *text, TimeFields *fields)
{
	return ParseDateTime(text, fields->work, sizeof(fields->work), fields->texts, fields->kinds, MAXDATEFIELDS,
						 &fields->n) == 0;
}

/* Fails for special values such as infinity.  Without a place for the zone, it also fails for a text that has one. */
static bool
decode_time(TimeFields *fields, int *zone)
{
	int			kind;

	return compat_decode_date_time(fields->texts, fields->kinds, fields->n, &kind, &fields->tm, &fields->fsec,
								   zone) == 0 && kind == DTK_DATE;
}

static bool
lacks_zone(const HtableFileType *type, rc_bytes text)
{
	TimeFields	fields;

	return htable_type_of_time_text(text) != TIMESTAMPTZOID &&
		split_time(psprintf("%s%.*s", type->base == TIMETZOID ? "2000-01-01 " : "", (int) text.len, text.data),
				   &fields) && decode_time(&fields, NULL);
}

/*
 * Returns "has a date" or "has a time of day" if the type's input function silently drops that part of a valid text.
 * Otherwise returns NULL.
 */
static const char *
datetime_part_dropped_by_type(const HtableFileType *type, rc_bytes text)
{
	TimeFields	fields;

	if (type->base != DATEOID && type->base != TIMEOID && type->base != TIMETZOID)
		return NULL;
	if (!split_time(pnstrdup((const char *) text.data, text.len), &fields) || fields.n < 2)
		return NULL;
	if (type->base != DATEOID)
		return fields.kinds[0] == DTK_DATE ? "has a date" : NULL;
	if (!decode_time(&fields, &(int) {0}))
		return NULL;
	if (fields.tm.tm_hour != 0 || fields.tm.tm_min != 0 || fields.tm.tm_sec != 0 || fields.fsec != 0)
		return "has a time of day";
	return NULL;
}

/*
 * Raises an error for a valid date or time that the column would read in another sense than its writer's.  That is a
 * fault of the declaration, and on_bad_value would discard all values.
 */
static void
refuse_changed_time(const HtableFileType *type, rc_bytes text)
{
	const char *why;

	if (type->base != DATEOID && has_ambiguous_sign(text))
		htable_refuse_text(type, text, ERRCODE_INVALID_DATETIME_FORMAT,
						   "has a time zone whose sign PostgreSQL would reverse",
						   "Declare the column as text, and remove the zone's name before a cast.", NULL);
	if (!type->assumes_utc && lacks_zone(type, text))
		htable_refuse_text(type, text, ERRCODE_INVALID_DATETIME_FORMAT,
						   "has no time zone, and that of the session is not UTC",
						   "Declare the column without time zone, and use AT TIME ZONE in the query. "
						   "If the file's times are in UTC, you can also set the parameter timezone to UTC.", NULL);
	if ((why = datetime_part_dropped_by_type(type, text)) != NULL)
		htable_refuse_text(type, text, ERRCODE_INVALID_DATETIME_FORMAT, why, DROPPED_PART_HINT, NULL);
}

/* ---- whole values ---- */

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
		bool		has_next = *at + 1 < text.len;
		bool		is_doubled_quote = has_next && quoted && c == '"' && text.data[*at + 1] == '"';

		if ((has_next && c == '\\') || is_doubled_quote)
			out[len++] = text.data[++*at];
		else if (c == '"')
			quoted = !quoted;
		else
			out[len++] = c;
	}
	(*at)++;
	return trim_blanks((rc_bytes) {out, len});
}

/* Returns the characters that end an element in the literal of a composite value, an array or a range. */
static const char *
separators_of_literal(HtableFileTypeKind kind)
{
	if (kind == HTABLE_FILE_COMPOSITE)
		return ",)";
	if (kind == HTABLE_FILE_ARRAY)
		return "{},";
	return "{}[](),";
}

/* Checks a valid date or time, or each one in an array, range or composite value. */
static bool
check_all_times(const HtableFileType *type, rc_bytes text, HtableBadValue *bad)
{
	bool		is_composite = type->kind == HTABLE_FILE_COMPOSITE;
	const char *separators = separators_of_literal(type->kind);
	uint8	   *element_buffer;
	Size		at = is_composite;

	if (type->with_zone != NULL && has_non_utc_time_zone(type, text))
		return htable_refuse_text(type, text, ERRCODE_INVALID_DATETIME_FORMAT, "has a time zone", DROPPED_PART_HINT,
								  bad);
	if (type->parts == NULL)
	{
		refuse_changed_time(type, text);
		return true;
	}
	element_buffer = palloc(text.len);
	/* Skip an array's optional bounds, such as "[1:3]=". */
	if (type->kind == HTABLE_FILE_ARRAY)
		unquote_next_literal_element(text, &at, "{", element_buffer);
	for (int i = 0; at < text.len && (!is_composite || i < type->desc->natts); i += is_composite)
	{
		rc_bytes	part;

		if (type->parts[i] == NULL)
			continue;
		part = unquote_next_literal_element(text, &at, separators, element_buffer);
		if (part.len > 0 && type->parts[i]->has_times && !check_all_times(type->parts[i], part, bad))
			return false;
	}
	return true;
}

static bool
normalize_time_text(const HtableFileType *type, rc_bytes *text, HtableTextOrigin spelling, HtableBadValue *bad)
{
	Oid			written;

	if (type->parts != NULL)
		return check_nested_dates_year_first(type, *text, bad);
	if (spelling == HTABLE_SPELLED_AS_NUMBER || (type->kind != HTABLE_FILE_DATE && is_unsigned_decimal(*text)))
		return report_number_without_unit(type, *text, bad);
	if (type->kind != HTABLE_FILE_DATE)
		return true;
	if (type->is_inferred && (written = htable_type_of_time_text(*text)) != TIMESTAMPOID && written != type->base)
		return htable_refuse_text(type, *text, ERRCODE_INVALID_DATETIME_FORMAT,
								  "has a time zone or digits that the type does not keep",
								  HTABLE_INFERRED_COLUMN_HINT, bad);
	return spelling != HTABLE_SPELLED_FREELY || rewrite_date_year_first(type, text, bad);
}

/* Kept apart, since its buffers would slow the fast path down. */
static pg_noinline bool
convert_by_input_function(const HtableFileType *type, rc_bytes text, HtableTextOrigin spelling, Datum *value,
						  HtableBadValue *bad)
{
	if (!normalize_time_text(type, &text, spelling, bad))
		return false;
	if (type->base != TIMESTAMPOID)
		return type->codec->decode(type->codec, (const char *) text.data, text.len, value, bad) &&
			check_all_times(type, text, bad);
	/* timestamp_in would ignore a time zone, so parse the text as timestamptz, which converts it to UTC. */
	if (!type->with_zone->decode(type->with_zone, (const char *) text.data, text.len, value, bad))
		return false;
	refuse_changed_time(type, text);
	return htable_codec_check_domain(type->codec, *value, bad);
}

bool
htable_times_to_datum(const HtableFileType *type, rc_bytes text, HtableTextOrigin spelling, Datum *value,
					  HtableBadValue *bad)
{
	if (type->kind == HTABLE_FILE_DATE && parse_iso_date(type, text, value))
		return type->codec->typid == type->base || htable_codec_check_domain(type->codec, *value, bad);
	return convert_by_input_function(type, text, spelling, value, bad);
}
