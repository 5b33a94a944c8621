/*
 * classify.c
 *		Infers the type and encoding of a column from its values.
 *
 * A wrong type is worse than none.  So a type must fit every value, and its rivals must be implausible.
 * Only distinct values count as evidence.  Nothing is allocated, so a host may call this while it reports an error.
 */
#include "classifier.h"
#include "regionclient/encode.h"

#include <stdlib.h>
#include <string.h>

/* Epoch milliseconds of 1973, 2000 and 2100. */
#define EPOCH_MS_OF_1973	INT64_C(100000000000)
#define EPOCH_MS_OF_2000	INT64_C(946684800000)
#define EPOCH_MS_OF_2100	INT64_C(4102444800000)
#define DAY_MS				86400000

/* Minimum number of distinct values, all whole seconds, that suggests timestamps rather than coincidence. */
#define MIN_SAMPLES_TO_INFER_TIMESTAMP	8

/* ---- names ---- */

#define MAX_NAME_WORD_LENGTH	16

static const char *const name_words[] = {
	[RC_NAME_TIME] = " at on ts tm dt time timestamp stamp date datetime day epoch millis ms when since until"
	" created updated modified deleted expires expiry seen login start started end ended"
	" joined registered born ctime mtime createtime updatetime ",
	[RC_NAME_NUMBER] = " id uid key no nr num number seq serial ref by count total sum amount balance price cents"
	" size bytes offset duration elapsed ns nanos us micros ",
	[RC_NAME_CODE] = " zip zipcode postal postcode postalcode plz phone telephone tel mobile fax msisdn imei"
	" imsi ssn isbn ean upc gtin barcode pin sku "
};

static bool
is_upper(uint8_t c)
{
	return c >= 'A' && c <= 'Z';
}

static bool
is_letter(uint8_t c)
{
	return is_upper(c & ~0x20);
}

/* Tests whether the letter at `at`, which must not be the first byte, begins a new word of a camelCase name. */
static bool
begins_camel_case_word(rc_bytes name, size_t at)
{
	return is_upper(name.data[at]) && !is_upper(name.data[at - 1]);
}

/* Classifies a snake_case or camelCase column name by its last known word, except that "phone_number" is a code. */
static rc_column_name_hint
guess_kind_from_column_name(rc_bytes name, bool *is_version)
{
	rc_column_name_hint kind = RC_NAME_NEUTRAL;

	for (size_t at = 0; at < name.len;)
	{
		char		word[MAX_NAME_WORD_LENGTH + 3] = " ";
		size_t		len = 1;

		while (at < name.len && len <= MAX_NAME_WORD_LENGTH && is_letter(name.data[at]))
		{
			if (len > 1 && begins_camel_case_word(name, at))
				break;
			word[len++] = (char) (name.data[at++] | 0x20);
		}
		at += len == 1;
		word[len] = ' ';
		*is_version |= strstr(" version ver release firmware ", word) != NULL;
		for (rc_column_name_hint k = RC_NAME_TIME; k <= RC_NAME_CODE; k++)
			if (strstr(name_words[k], word) != NULL && !(kind == RC_NAME_CODE && k == RC_NAME_NUMBER))
				kind = k;
	}
	return kind;
}

/* ---- sets of values ---- */

size_t
rc_values_count_matching(const rc_value_set *set, bool (*test) (rc_bytes))
{
	size_t		count = 0;

	for (size_t i = 0; i < set->n; i++)
		count += test(set->values[i]);
	return count;
}

bool
rc_values_all_match(const rc_value_set *set, bool (*test) (rc_bytes))
{
	for (size_t i = 0; i < set->n; i++)
		if (!test(set->values[i]))
			return false;
	return true;
}

static rc_value_set
distinct_values(rc_bytes *values, size_t n)
{
	rc_value_set set = {.values = values};

	qsort(values, n, sizeof(rc_bytes), rc_bytes_order);
	for (size_t i = 0; i < n; i++)
		if (set.n == 0 || !rc_bytes_equal(values[i], values[set.n - 1]))
			values[set.n++] = values[i];
	return set;
}

/* Removes the first of the usual spellings of NULL that the set has, and returns it. */
static const char *
remove_null_spelling(rc_value_set *set, bool is_text)
{
	static const char *const spellings[] = {"", "null", "\\N"};
	size_t		nspellings = is_text ? sizeof(spellings) / sizeof(*spellings) : 1;

	for (size_t i = 0; i < nspellings; i++)
	{
		rc_bytes	null = {(const uint8_t *) spellings[i], strlen(spellings[i])};
		rc_bytes   *at = bsearch(&null, set->values, set->n, sizeof(rc_bytes), rc_bytes_order);

		if (at == NULL)
			continue;
		set->n--;
		memmove(at, at + 1, (size_t) (set->values + set->n - at) * sizeof(rc_bytes));
		return spellings[i];
	}
	return NULL;
}

/* Tests for valid UTF-8 (RFC 3629, section 4) without ASCII control characters other than tab, LF and CR. */
static bool
is_printable_utf8(rc_bytes value)
{
	for (size_t at = 0; at < value.len;)
	{
		uint8_t		c = value.data[at++];
		uint8_t		low = 0x80;
		uint8_t		high = 0xBF;

		if (c < ' ' && c != '\t' && c != '\n' && c != '\r')
			return false;
		if (c < 0x7F)
			continue;
		/* DEL, or a byte with which no character begins */
		if (c < 0xC2 || c > 0xF4)
			return false;
		/* The range of the second byte excludes overlong forms, surrogates, and code points above U+10FFFF. */
		if (c == 0xE0)
			low = 0xA0;
		else if (c == 0xF0)
			low = 0x90;
		else if (c == 0xED)
			high = 0x9F;
		else if (c == 0xF4)
			high = 0x8F;
		for (int more = 1 + (c >= 0xE0) + (c >= 0xF0); more > 0; more--, at++, low = 0x80, high = 0xBF)
			if (at == value.len || value.data[at] < low || value.data[at] > high)
				return false;
	}
	return true;
}

/* ---- classes ---- */

/*
 * Identifiers can look like times, so a time also needs a time-like column name, or whole seconds spanning over a
 * day.
 */
void
rc_classify_int64_or_epoch_ms(const rc_value_set *set, int64_t (*read) (rc_bytes), rc_value_class *found)
{
	int64_t		least = INT64_MAX;
	int64_t		greatest = INT64_MIN;
	bool		whole_seconds = set->n >= MIN_SAMPLES_TO_INFER_TIMESTAMP;
	int64_t		earliest_time = set->name == RC_NAME_TIME ? EPOCH_MS_OF_1973 : EPOCH_MS_OF_2000;

	for (size_t i = 0; i < set->n; i++)
	{
		int64_t		number = read(set->values[i]);

		if (number < least)
			least = number;
		if (number > greatest)
			greatest = number;
		whole_seconds &= number % 1000 == 0;
	}
	found->type = RC_VALUE_INT64;
	if (least < earliest_time || greatest >= EPOCH_MS_OF_2100)
		return;
	if (set->name == RC_NAME_TIME)
		found->is_epoch = greatest >= EPOCH_MS_OF_2000;
	else
		found->is_epoch = set->name == RC_NAME_NEUTRAL && whole_seconds && greatest - least > DAY_MS;
	if (found->is_epoch)
		found->type = RC_VALUE_INSTANT;
	else
		found->doubt = "epoch milliseconds?";
}

rc_value_class
rc_classify(rc_bytes *values, size_t n, rc_bytes name)
{
	rc_value_class found = {0};
	rc_value_set set;
	const char *null;
	bool		is_version = false;

	if (n == 0)
		return found;
	set = distinct_values(values, n);
	set.name = guess_kind_from_column_name(name, &is_version);
	found.form = rc_values_all_match(&set, is_printable_utf8) ? RC_FORM_TEXT : RC_FORM_BINARY;
	null = remove_null_spelling(&set, found.form == RC_FORM_TEXT);
	if (set.n == 0)
		return found;
	set.width = values[0].len;
	for (size_t i = 1; i < set.n; i++)
		if (values[i].len != set.width)
			set.width = 0;
	if (found.form == RC_FORM_TEXT)
		rc_classify_text(&set, &found);
	else
		rc_classify_binary(&set, &found);
	if (is_version && found.form == RC_FORM_TEXT && found.type == RC_VALUE_DECIMAL)
		return (rc_value_class) {.form = RC_FORM_TEXT,.doubt = "versions or numbers?"};
	if (found.type != RC_VALUE_UNKNOWN)
		found.null = null;
	return found;
}

static bool
is_epoch_ms(uint64_t number)
{
	return number >= EPOCH_MS_OF_2000 && number < EPOCH_MS_OF_2100;
}

static bool
is_reversed_time_as_text(rc_bytes value)
{
	uint64_t	number = 0;

	if (value.len != RC_LONG_MAX_DIGITS)
		return false;
	for (size_t i = 0; i < value.len; i++)
	{
		if (value.data[i] < '0' || value.data[i] > '9')
			return false;
		number = number * 10 + (uint64_t) (value.data[i] - '0');
	}
	return is_epoch_ms(INT64_MAX - number);
}

rc_long_layout
rc_classify_long(rc_bytes value)
{
	int64_t		stored;
	uint64_t	number;

	if (!rc_binary_get_int64(value, &stored))
		return is_reversed_time_as_text(value) ? RC_LONG_REVERSED_TIME_AS_TEXT : RC_LONG_OTHER;

	/* Unsigned arithmetic wraps around as Java's does. */
	number = (uint64_t) stored;
	if (is_epoch_ms(number))
		return RC_LONG_TIME;
	if (is_epoch_ms(0 - number))
		return RC_LONG_NEGATED_TIME;
	if (is_epoch_ms(INT64_MAX - number))
		return RC_LONG_REVERSED_TIME;
	return INT64_MAX - number < EPOCH_MS_OF_2000 ? RC_LONG_REVERSED_NUMBER : RC_LONG_OTHER;
}

const char *
rc_class_sql_type(const rc_value_class *found)
{
	static const char *const names[] = {
		[RC_VALUE_UNKNOWN] = "bytea",
		[RC_VALUE_BOOLEAN] = "boolean",
		[RC_VALUE_INT16] = "smallint",
		[RC_VALUE_INT32] = "integer",
		[RC_VALUE_INT64] = "bigint",
		[RC_VALUE_FLOAT] = "real",
		[RC_VALUE_DOUBLE] = "double precision",
		[RC_VALUE_DECIMAL] = "numeric",
		[RC_VALUE_UUID] = "uuid",
		[RC_VALUE_DATE] = "date",
		[RC_VALUE_LOCAL_TIME] = "timestamp",
		[RC_VALUE_INSTANT] = "timestamptz"
	};

	if (found->type == RC_VALUE_UNKNOWN && found->form == RC_FORM_TEXT)
		return "text";
	return names[found->type];
}
