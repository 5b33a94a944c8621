/*
 * guess.c
 *		From what was seen of a column to its type.
 *
 * rc_classify judges the bytes.  This file adds what only the database knows, and says how much of the
 * result each value of the option "types" uses.
 */
#include "import.h"
#include "sample.h"

#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "port/pg_bitutils.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* An example fits one line of a notice. */
#define MAX_EXAMPLE_BYTES	64

/* One value proves little. */
#define ENOUGH_VALUES	2

/* In a key, the format epoch_milliseconds has a fixed width. */
#define EPOCH_KEY_DIGITS	13

/* Seconds since 1970, from 2004 to 2100.  Counters often begin at 1000000000, after shorter numbers. */
#define FIRST_EPOCH_SECOND	"1100000000"
#define LAST_EPOCH_SECOND	"4102444799"

/* The default of "null-string-literal" in Flink's HBase connector. */
#define FLINK_NULL		"null"

/* ---- evidence ---- */

void
htable_evidence_add(HtableEvidence *evidence, rc_bytes value)
{
	if (evidence->values == 0)
	{
		evidence->seen = palloc(sizeof(rc_bytes));
		evidence->min_length = value.len;
	}
	else if (evidence->values == pg_nextpower2_64(evidence->values))
		evidence->seen = repalloc(evidence->seen, 2 * evidence->values * sizeof(rc_bytes));
	evidence->seen[evidence->values++] = value;
	evidence->min_length = Min(evidence->min_length, value.len);
	evidence->max_length = Max(evidence->max_length, value.len);
}

void
htable_evidence_merge(HtableEvidence *evidence, const HtableEvidence *other)
{
	for (int64 i = 0; i < other->values; i++)
		htable_evidence_add(evidence, other->seen[i]);
}

static bool
is_null(const HtableEvidence *evidence, rc_bytes value)
{
	return evidence->class.null != NULL && rc_bytes_equal(value, htable_text_bytes(evidence->class.null));
}

static bool
all_are_server_text(const HtableEvidence *evidence)
{
	HtableBadValue bad;
	Size		ignored;

	for (const rc_bytes *value = evidence->seen; value < evidence->seen + evidence->values; value++)
		if (value->len > 0 && htable_text_to_server((const char *) value->data, value->len, &ignored, &bad) == NULL)
			return false;
	return true;
}

static void
forget_type(HtableEvidence *evidence)
{
	evidence->class = (rc_value_class) {.form = evidence->text ? RC_FORM_TEXT : RC_FORM_BINARY,
		.excludes_postgres = evidence->class.excludes_postgres,.rival = evidence->class.rival,.doubt = evidence->class.rival};
}

void
htable_evidence_classify(HtableEvidence *evidence, rc_bytes name)
{
	Size		size = evidence->values * sizeof(rc_bytes);
	const char *rival = evidence->class.rival;	/* of one of the merged columns */

	CHECK_FOR_INTERRUPTS();
	if (evidence->values == 0)
		return;
	evidence->class = rc_classify(memcpy(palloc(size), evidence->seen, size), evidence->values, name);
	evidence->text = evidence->class.form == RC_FORM_TEXT && all_are_server_text(evidence);
	if ((evidence->class.form == RC_FORM_TEXT && !evidence->text) || rival != NULL || evidence->class.rival != NULL ||
		(evidence->class.type != RC_VALUE_UNKNOWN && evidence->values < ENOUGH_VALUES))
		forget_type(evidence);
}

/* Other numbers may have one width only by chance, and a lookup by a padded format would miss those of another. */
static bool
all_are_epoch_seconds(const HtableEvidence *evidence)
{
	for (const rc_bytes *value = evidence->seen; value < evidence->seen + evidence->values; value++)
		if (value->len != strlen(FIRST_EPOCH_SECOND) || memcmp(value->data, FIRST_EPOCH_SECOND, value->len) < 0 ||
			memcmp(value->data, LAST_EPOCH_SECOND, value->len) > 0)
			return false;
	return true;
}

/*
 * Java and Python omit a fraction of a second that is zero, and Java's ISO times also such seconds.  So only a time
 * whose last field is zero supports the format, and none without seconds does.
 */
static bool
may_omit_zero_field(const HtableEvidence *evidence)
{
	const char *format = evidence->class.format;
	const char *zero = strstr(format, ".MS") != NULL ? ".000" : strstr(format, ".US") != NULL ? ".000000" :
		strstr(format, "\"T\"HH24:MI:SS") != NULL ? ":00" : NULL;
	size_t		after = strstr(format, "\"Z\"") != NULL;

	for (int64 i = 0; i < evidence->values && zero != NULL; i++)
	{
		rc_bytes	value = evidence->seen[i];

		if (value.len > strlen(zero) + after &&
			memcmp(value.data + value.len - after - strlen(zero), zero, strlen(zero)) == 0)
			return false;
	}
	return zero != NULL || strstr(format, "\"T\"") != NULL;
}

void
htable_evidence_classify_key(HtableEvidence *evidence, bool is_part)
{
	rc_value_class *class = &evidence->class;

	/* A part that can be a time usually is one, and it is only proposed. */
	htable_evidence_classify(evidence, htable_text_bytes(is_part ? "time" : ""));
	if (is_part && evidence->text && class->type == RC_VALUE_INT64 && all_are_epoch_seconds(evidence))
		snprintf(class->format, sizeof(class->format), "%0*d", (int) evidence->min_length, 0);
	if (may_omit_zero_field(evidence))
	{
		if (is_part)
			forget_type(evidence);
		else
			class->doubt = "text, if the writer omits fields that are zero?";
	}
	if (class->null != NULL || class->type == RC_VALUE_DECIMAL || class->type == RC_VALUE_BOOLEAN ||
		(evidence->text && (class->format[0] == '\0' || (class->is_epoch && evidence->min_length != EPOCH_KEY_DIGITS))))
		forget_type(evidence);
	/* Of the types with format "canonical", uuid has no max(), and the others have no order. */
	else if (((class->type == RC_VALUE_FLOAT || class->type == RC_VALUE_DOUBLE) && class->form == RC_FORM_BINARY) ||
			 strcmp(class->format, "canonical") == 0)
	{
		evidence->declined = *class;
		forget_type(evidence);
	}
}

/* Classifies the qualifiers like a key part.  `reverses` takes each for Long.MAX_VALUE minus a value. */
static HtableEvidence
classify_qualifiers(const HtableSample *sample, bool reverses)
{
	HtableEvidence evidence = {0};
	rc_value_class *class = &evidence.class;

	for (int i = 0; i < sample->ncolumns; i++)
	{
		rc_bytes	name = sample->columns[i]->name.qualifier;
		uint8	   *bytes = memcpy(palloc(name.len), name.data, name.len);

		if (reverses && (name.len != sizeof(int64) || bytes[0] != PG_INT8_MAX))
			return (HtableEvidence) {0};
		for (size_t k = 0; reverses && k < name.len; k++)
			bytes[k] = (k == 0 ? PG_INT8_MAX : PG_UINT8_MAX) - bytes[k];
		htable_evidence_add(&evidence, (rc_bytes) {bytes, name.len});
	}
	htable_evidence_classify_key(&evidence, true);
	evidence.declined = (rc_value_class) {0};
	class->may_be_json = false;
	class->is_reversed = reverses;
	if (class->form != RC_FORM_TEXT && class->form != RC_FORM_BINARY)
		forget_type(&evidence);
	return evidence;
}

HtableEvidence
htable_evidence_of_qualifiers(const HtableSample *sample)
{
	HtableEvidence reversed = classify_qualifiers(sample, true);

	return reversed.class.type != RC_VALUE_UNKNOWN ? reversed : classify_qualifiers(sample, false);
}

void
htable_evidence_find_null_strings(HtableSample *sample)
{
	bool		is_from_flink = false;

	for (int i = 0; i < sample->ncolumns; i++)
		is_from_flink |= !sample->columns[i]->evidence.text && sample->columns[i]->evidence.class.null != NULL;
	for (int i = 0; i < sample->ncolumns; i++)
	{
		HtableEvidence *evidence = &sample->columns[i]->evidence;

		for (int64 k = 0; k < evidence->values && evidence->text && evidence->class.null == NULL; k++)
		{
			if (!rc_bytes_equal(evidence->seen[k], htable_text_bytes(FLINK_NULL)))
				continue;
			if (is_from_flink)
				evidence->class.null = FLINK_NULL;
			else
				evidence->class.doubt = "the option null, as for Flink?";
		}
	}
}

/* ---- types ---- */

static HtableGuess
guess_of_class(const rc_value_class *class)
{
	StringInfoData options;

	initStringInfo(&options);
	if (class->type != RC_VALUE_UNKNOWN && class->form != RC_FORM_TEXT)
		appendStringInfo(&options, ", encoding '%s'", class->form == RC_FORM_BINARY ? "binary" : "ordered");
	if (class->form == RC_FORM_ORDERED_DESCENDING || class->is_reversed)
		appendStringInfoString(&options, ", \"order\" 'desc'");
	if (class->format[0] != '\0')
		appendStringInfo(&options, ", format %s", quote_literal_cstr(class->format));
	if (class->null != NULL)
		appendStringInfo(&options, ", null %s", quote_literal_cstr(htable_declare_bytes(htable_text_bytes(class->null))));
	if (class->scale > 0)
		return (HtableGuess) {psprintf("numeric(%d,%d)", RC_CLASS_PRECISION, class->scale), options.data};
	/* With this precision, now() can be written. */
	if (class->is_epoch || strstr(class->format, ".MS") != NULL)
		return (HtableGuess) {psprintf("%s(3)", rc_class_sql_type(class)), options.data};
	return (HtableGuess) {rc_class_sql_type(class), options.data};
}

HtableGuess
htable_guess(const HtableEvidence *evidence, HtableImportTypes types)
{
	const rc_value_class *class = &evidence->class;
	bool		is_long = class->type == RC_VALUE_INT64 || class->is_epoch || strcmp(class->format, "YYYYMMDD") == 0;

	if (types == HTABLE_TYPES_DETECT)
		return guess_of_class(class);
	if (types == HTABLE_TYPES_GUESS && class->null == NULL)
	{
		if (is_long && evidence->text)
			return (HtableGuess) {"bigint", ""};
		if (is_long || class->type == RC_VALUE_INT32 || (class->type == RC_VALUE_INT16 && class->form != RC_FORM_BINARY))
			return guess_of_class(&(rc_value_class) {is_long ? RC_VALUE_INT64 : class->type, class->form});
	}
	return (HtableGuess) {evidence->text ? "text" : "bytea", ""};
}

/* ---- in words ---- */

char *
htable_sample_words(const HtableEvidence *evidence, const char *noun)
{
	HtableGuess guess = guess_of_class(&evidence->class);
	bool		is_typed = evidence->class.type != RC_VALUE_UNKNOWN || evidence->class.null != NULL;
	StringInfoData words;

	initStringInfo(&words);
	appendStringInfo(&words, INT64_FORMAT " %s%s", evidence->values, noun, evidence->values == 1 ? "" : "s");
	if (evidence->values == 0)
		return words.data;
	if (evidence->min_length != evidence->max_length)
		appendStringInfo(&words, " of %zu to %zu bytes", evidence->min_length, evidence->max_length);
	else
		appendStringInfo(&words, " of %zu byte%s", evidence->min_length, evidence->min_length == 1 ? "" : "s");
	appendStringInfoString(&words, evidence->text ? ", text" : ", not text");
	if (is_typed)
		appendStringInfo(&words, ": %s%s", guess.type, guess.options);
	if (evidence->class.doubt != NULL)
		appendStringInfo(&words, "%s %s", is_typed ? "; or" : ":", evidence->class.doubt);
	return words.data;
}

static bool
is_zero(rc_bytes value)
{
	return value.len == 0 || (value.data[0] == 0 && memcmp(value.data, value.data + 1, value.len - 1) == 0);
}

/* Returns the quoted beginning of UTF-8 text, with its control characters escaped. */
static char *
show_text(rc_bytes value)
{
	const char *data = (const char *) value.data;
	int			len = pg_encoding_mbcliplen(PG_UTF8, data, (int) value.len, MAX_EXAMPLE_BYTES);
	const char *text = "";

	for (int i = 0; i < len; i++)
		text = psprintf(value.data[i] < ' ' || data[i] == 0x7f ? "%s\\x%02x" : "%s%c", text, data[i]);
	return psprintf("\"%s%s\"", htable_host_text(text), len < value.len ? "..." : "");
}

char *
htable_evidence_example(const HtableEvidence *evidence)
{
	const rc_value_class *class = &evidence->class;
	const HtableColumnOptions options = {.encoding = HTABLE_ENCODING_BINARY};
	rc_bytes	value = evidence->seen[evidence->values / 2];
	HtableCodec *codec;
	Datum		datum;
	Oid			output;
	bool		ignored;

	for (int64 i = 0; i < evidence->values && (is_null(evidence, value) || is_zero(value)); i++)
		if (!is_null(evidence, evidence->seen[i]))
			value = evidence->seen[i];
	if (evidence->text && class->type == RC_VALUE_UNKNOWN)
		return show_text(value);
	if (class->type == RC_VALUE_UNKNOWN || class->form != RC_FORM_BINARY)
		return psprintf("\"%s\"", htable_show_bytes((const char *) value.data, value.len));
	codec = htable_codec_make(&options, DatumGetObjectId(DirectFunctionCall1(regtypein, CStringGetDatum(rc_class_sql_type(class)))), -1, "");
	codec->decode(codec, (const char *) value.data, value.len, &datum, NULL);
	getTypeOutputInfo(codec->typid, &output, &ignored);
	return OidOutputFunctionCall(output, datum);
}
