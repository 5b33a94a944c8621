/*
 * detect_derived.c
 *		Finds the cells whose MD5 or reversal all sampled row keys begin with.
 *
 * Each candidate is an SQL expression together with its value in every sampled row.  The values are computed from
 * text in the database's encoding, as the expression would compute them, so a candidate that fits is one that works.
 */
#include "import.h"
#include "sample.h"

#include "common/md5.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "regionclient/encode.h"
#include "utils/builtins.h"

/* Longer values are documents, which identify no row. */
#define MAX_SOURCE_BYTES	256

/* Columns that are tried in pairs, since the number of pairs grows with its square. */
#define MAX_PAIRED_SOURCES	32

/* A part of a hash must match so many bytes, summed over its distinct values, that chance is ruled out. */
#define MIN_MATCHED_BYTES	8

/* What programs put between two values before they hash them. */
static const char *const separators[] = {"", "-", "_", ":", "#", "|"};

/* An expression of type text, and the sampled columns that it reads. */
typedef struct Source
{
	const char *sql;
	const HtableSampledColumn *first;
	const char *separator;
	const HtableSampledColumn *second;	/* Follows the separator; NULL if the source is one column. */
	int			padded_width;	/* Shorter values get leading zeros. */
} Source;

typedef enum Derivation
{
	DERIVATION_MD5,
	DERIVATION_MD5_HEX,
	DERIVATION_REVERSAL
} Derivation;

/* ---- sources ---- */

static bool
is_integer(const HtableEvidence *evidence)
{
	return evidence->class.type == RC_VALUE_INT32 || evidence->class.type == RC_VALUE_INT64;
}

/* Does every row that was sampled with all families have a value in the column whose text in SQL is known here? */
static bool
may_be_source(const HtableSample *sample, const HtableEvidence *evidence)
{
	const rc_value_class *class = &evidence->class;
	bool		is_spelled_as_stored = class->type == RC_VALUE_UNKNOWN || class->type == RC_VALUE_UUID ||
		is_integer(evidence);

	if (evidence->values != sample->rows || evidence->max_length > MAX_SOURCE_BYTES || class->null != NULL)
		return false;
	/* The option "derived" takes text only in UTF8. */
	if (class->type == RC_VALUE_UNKNOWN && GetDatabaseEncoding() != PG_UTF8)
		return false;
	if (evidence->text)
		return is_spelled_as_stored;
	return is_integer(evidence) && class->form == RC_FORM_BINARY;
}

static char *
text_of_cell(const HtableSampledColumn *column, int64 row)
{
	rc_bytes	value = column->evidence.seen[row];
	int64_t		long_number;
	int32_t		number;

	if (column->evidence.text)
		return htable_text_or_null(value);
	if (rc_binary_get_int64(value, &long_number))
		return psprintf(INT64_FORMAT, (int64) long_number);
	rc_binary_get_int32(value, &number);
	return psprintf("%d", number);
}

static char *
text_of_source(const Source *source, int64 row)
{
	char	   *text = text_of_cell(source->first, row);

	if (source->second != NULL)
		return psprintf("%s%s%s", text, source->separator, text_of_cell(source->second, row));
	while ((int) strlen(text) < source->padded_width)
		text = psprintf("0%s", text);
	return text;
}

/* Returns a Source for each column that may be one. */
static List *
single_sources(const HtableDeclaration *declaration)
{
	List	   *sources = NIL;

	for (int i = 0; i < declaration->ncolumns; i++)
	{
		const HtableDeclaredColumn *column = &declaration->columns[i];
		const HtableEvidence *evidence = &column->sampled->evidence;
		Source	   *source;

		if (column->name == NULL || !may_be_source(declaration->sample, evidence))
			continue;
		source = palloc0(sizeof(Source));
		source->sql = psprintf("%s%s", quote_identifier(column->name),
							   evidence->class.type != RC_VALUE_UNKNOWN ? "::text" : "");
		source->first = column->sampled;
		sources = lappend(sources, source);
	}
	return sources;
}

/* ---- comparing with the keys ---- */

static rc_bytes
derive(Derivation derivation, const char *input)
{
	char	   *digest = palloc(2 * MD5_DIGEST_LENGTH + 1);
	const char *error = NULL;

	if (derivation == DERIVATION_REVERSAL)
		return htable_mapping_name(TextDatumGetCString(DirectFunctionCall1(text_reverse, CStringGetTextDatum(input))));

	/* MD5 fails where OpenSSL runs in FIPS mode, and so would the expression. */
	if (derivation == DERIVATION_MD5_HEX)
		return htable_text_bytes(pg_md5_hash(input, strlen(input), digest, &error) ? digest : "");
	if (!pg_md5_binary(input, strlen(input), (void *) digest, &error))
		return htable_text_bytes("");
	return (rc_bytes) {(uint8 *) digest, MD5_DIGEST_LENGTH};
}

static Size
common_prefix_length(rc_bytes one, rc_bytes other)
{
	Size		length = 0;

	while (length < one.len && length < other.len && one.data[length] == other.data[length])
		length++;
	return length;
}

static void
add_key(HtableDerivedHead *head, rc_bytes key, Size length)
{
	htable_evidence_add(&head->values, (rc_bytes) {key.data, length});
	htable_evidence_add(&head->rests, (rc_bytes) {key.data + length, key.len - length});
}

/* Counts the different beginnings of this length among the sampled keys, which are sorted. */
static int64
count_key_prefixes(const HtableSample *sample, Size length)
{
	int64		count = 1;

	for (int64 i = 1; i < sample->rows; i++)
		count += memcmp(sample->key.seen[i - 1].data, sample->key.seen[i].data, length) != 0;
	return count;
}

/* Tests whether the keys begin with the source's MD5, or with the first bytes or digits of it. */
static HtableDerivedHead *
try_md5(const HtableSample *sample, const Source *source, Derivation derivation)
{
	const HtableEvidence *keys = &source->first->row_keys;
	bool		is_hex = derivation == DERIVATION_MD5_HEX;
	Size		whole = is_hex ? 2 * MD5_DIGEST_LENGTH : MD5_DIGEST_LENGTH;
	Size		length = Min(whole, sample->key.min_length);
	HtableDerivedHead *head;

	for (int64 i = 0; i < keys->values; i++)
	{
		Size		common = common_prefix_length(keys->seen[i], derive(derivation, text_of_source(source, i)));

		if (i > 0 && common >= length)
			continue;
		length = Min(length, common);
		if (length == 0 || length * count_key_prefixes(sample, length) < MIN_MATCHED_BYTES)
			return NULL;
	}
	head = palloc0(sizeof(HtableDerivedHead));
	head->is_text = is_hex;
	if (is_hex)
		head->expression = psprintf("md5(%s)", source->sql);
	else
		head->expression = psprintf("decode(md5(%s), 'hex')", source->sql);
	if (length < whole)
		head->expression = psprintf("substr(%s, 1, %zu)", head->expression, length);
	for (int64 i = 0; i < keys->values; i++)
		add_key(head, keys->seen[i], length);
	return head;
}

/* Tests whether the keys begin with the source's reversal, and not merely with the source, as with a single digit. */
static HtableDerivedHead *
try_reversal(const Source *source)
{
	const HtableEvidence *keys = &source->first->row_keys;
	HtableDerivedHead *head = palloc0(sizeof(HtableDerivedHead));
	bool		changes_a_value = false;

	for (int64 i = 0; i < keys->values; i++)
	{
		const char *text = text_of_source(source, i);
		rc_bytes	reversed = derive(DERIVATION_REVERSAL, text);

		if (reversed.len == 0 || common_prefix_length(keys->seen[i], reversed) < reversed.len)
			return NULL;
		changes_a_value |= !rc_bytes_equal(reversed, htable_mapping_name(text));
		add_key(head, keys->seen[i], reversed.len);
	}
	head->is_text = true;
	head->expression = psprintf("reverse(%s)", source->sql);
	return changes_a_value ? head : NULL;
}

/*
 * Tests for the reversal of a number that is padded with zeros, and returns the widest that fits.  Java's format does
 * not cut a longer number, as lpad alone would.
 */
static HtableDerivedHead *
try_padded_reversal(const Source *source)
{
	Source		padded = *source;

	for (padded.padded_width = MAXINT8LEN; padded.padded_width > 1; padded.padded_width--)
	{
		HtableDerivedHead *head;

		padded.sql = psprintf("lpad(%s, greatest(length(%s), %d), '0')", source->sql, source->sql, padded.padded_width);
		head = try_reversal(&padded);
		if (head != NULL)
			return head;
	}
	return NULL;
}

static HtableDerivedHead *
try_hashes(const HtableSample *sample, const Source *source)
{
	HtableDerivedHead *head = try_md5(sample, source, DERIVATION_MD5);

	CHECK_FOR_INTERRUPTS();
	return head != NULL ? head : try_md5(sample, source, DERIVATION_MD5_HEX);
}

/* Columns that every row has keep their values in the same order of rows. */
static HtableDerivedHead *
try_pair(const HtableSample *sample, const Source *one, const Source *other)
{
	HtableDerivedHead *head = NULL;

	for (int i = 0; i < lengthof(separators) && head == NULL; i++)
	{
		const char *between = separators[i][0] != '\0' ? psprintf(" || '%s'", separators[i]) : "";
		Source		pair = {
			.sql = psprintf("%s%s || %s", one->sql, between, other->sql),
			.first = one->first,
			.separator = separators[i],
			.second = other->first
		};

		head = try_hashes(sample, &pair);
	}
	return head;
}

static bool
is_followed_by_digit(const HtableDerivedHead *head)
{
	for (const rc_bytes *rest = head->rests.seen; rest < head->rests.seen + head->rests.values; rest++)
	{
		if (rest->len > 0 && isdigit(rest->data[0]))
			return true;
	}
	return false;
}

static HtableDerivedHead *
try_single(const HtableSample *sample, const Source *source)
{
	HtableDerivedHead *head = try_hashes(sample, source);
	HtableDerivedHead *padded;

	if (head != NULL)
		return head;
	head = try_reversal(source);
	if (!is_integer(&source->first->evidence))
		return head;
	padded = try_padded_reversal(source);

	/* Padding that lengthens no sampled value has no evidence. */
	if (padded == NULL || (head != NULL && padded->values.min_length == head->values.min_length))
		return head;

	/* If a number follows, some of the zeros may be its own, and a wrong width would hide later rows. */
	return is_followed_by_digit(padded) ? NULL : padded;
}

HtableDerivedHead *
htable_find_derived_head(const HtableDeclaration *declaration)
{
	List	   *sources;
	int			npaired;
	HtableDerivedHead *head = NULL;

	if (declaration->shape != HTABLE_SHAPE_ROW)
		return NULL;
	sources = single_sources(declaration);
	npaired = Min(list_length(sources), MAX_PAIRED_SOURCES);
	for (int i = 0; i < list_length(sources) && head == NULL; i++)
		head = try_single(declaration->sample, list_nth(sources, i));
	for (int i = 0; i < npaired; i++)
	{
		for (int k = 0; k < npaired && head == NULL; k++)
			head = try_pair(declaration->sample, list_nth(sources, i), list_nth(sources, k));
	}
	return head;
}
