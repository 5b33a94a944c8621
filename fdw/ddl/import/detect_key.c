/*
 * detect_key.c
 *		Suggests columns for the parts of a sampled row key, as a statement that replaces the imported key column.
 *
 * A key is cut at a delimiter, around 8 bytes of a time, and behind a first part that was made from cells.  The import
 * never declares these parts itself: queries miss or refuse a row outside the sample that contradicts them.
 */
#include "import.h"
#include "sample.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/uuid.h"

/* Maximum number of parts between delimiters; a key with more is probably a path or a sentence. */
#define MAX_DELIMITED_PARTS	8

/* Candidate delimiters of a composite row key, in the order tried.  Those that also occur inside values come last. */
static const uint8 delimiters[] = {0x00, 0x01, 0x02, 0x1F, '#', '|', '^', '~', ';', ',', '\t', '_', ':', '/', '-'};

/*
 * Bytes between a time and an end of the key: a salt, integers or a UUID.  At other offsets, the bytes of two small
 * numbers too often look like a time.
 */
static const Size widths_beside_time[] = {0, 1, 2, 4, 8, 12, UUID_LEN};

typedef struct SuggestedPart
{
	HtableGuess guess;
	const char *expression;		/* SQL that makes the part from cells, or NULL. */
	bool		is_negated_time;
} SuggestedPart;

/* ---- single parts ---- */

static SuggestedPart *
new_part(const char *type, const char *options)
{
	SuggestedPart *part = palloc0(sizeof(SuggestedPart));

	part->guess = (HtableGuess) {type, options};
	return part;
}

static void
end_part_with_length(SuggestedPart *part, Size length)
{
	part->guess.options = psprintf("%s, length '%zu'", part->guess.options, length);
}

static void
end_part_with_delimiter(SuggestedPart *part, uint8 delimiter)
{
	part->guess.options = psprintf("%s, terminator %s", part->guess.options,
								   quote_literal_cstr(htable_declare_bytes((rc_bytes) {&delimiter, 1})));
}

/* Returns the part whose values all store a time, or a reversed number, in the same way; else NULL. */
static SuggestedPart *
suggest_long(const HtableEvidence *values)
{
	rc_long_layout layout = rc_classify_long(values->seen[0]);
	SuggestedPart *part;

	for (int64 i = 1; i < values->values; i++)
	{
		if (rc_classify_long(values->seen[i]) != layout)
			return NULL;
	}
	switch (layout)
	{
		case RC_LONG_OTHER:
			return NULL;
		case RC_LONG_TIME:
			return new_part("timestamptz(3)", ", encoding 'binary'");
		case RC_LONG_REVERSED_TIME:
			return new_part("timestamptz(3)", ", encoding 'binary', \"order\" 'desc'");
		case RC_LONG_REVERSED_TIME_AS_TEXT:
			return new_part("timestamptz(3)", ", format 'epoch_milliseconds', \"order\" 'desc'");
		case RC_LONG_REVERSED_NUMBER:
			return new_part("bigint", ", encoding 'binary', \"order\" 'desc'");
		case RC_LONG_NEGATED_TIME:
			part = new_part("bigint", ", encoding 'binary'");
			part->is_negated_time = true;
			return part;
	}
	pg_unreachable();
}

/* Are all values times such as 20240131235959?  Other numbers of 14 digits hardly begin with this century. */
static bool
all_are_compact_timestamps(const HtableEvidence *values)
{
	const HtableColumnOptions options = {.encoding = HTABLE_ENCODING_TEXT,.format = "YYYYMMDDHH24MISS"};
	HtableCodec *codec = htable_codec_make(&options, TIMESTAMPOID, 0, "");
	HtableBadValue bad;
	Datum		ignored;

	for (const rc_bytes *value = values->seen; value < values->seen + values->values; value++)
	{
		if (!codec->decode(codec, (const char *) value->data, value->len, &ignored, &bad) ||
			memcmp(value->data, "20", strlen("20")) != 0)
			return false;
	}
	return true;
}

/* Returns a part for these values, as yet without an end.  Sets values->text. */
static SuggestedPart *
suggest_part(HtableEvidence *values)
{
	SuggestedPart *part = suggest_long(values);
	HtableGuess guess;

	htable_evidence_classify_key(values, true);
	if (part != NULL)
		return part;
	if (values->text && all_are_compact_timestamps(values))
		return new_part("timestamp(0)", ", format 'YYYYMMDDHH24MISS'");
	guess = htable_guess(values, HTABLE_TYPES_DETECT);
	return new_part(guess.type, guess.options);
}

/* ---- cutting keys.  The functions return lists of SuggestedPart, or NIL if the keys do not fit. ---- */

/* Returns the text parts between the delimiters.  There may be only one. */
static List *
cut_at_delimiter(const HtableEvidence *keys, uint8 delimiter)
{
	HtableEvidence values[MAX_DELIMITED_PARTS] = {{0}};
	List	   *parts = NIL;
	int			nparts = 0;

	for (const rc_bytes *key = keys->seen; key < keys->seen + keys->values; key++)
	{
		int			n = 0;

		for (size_t start = 0, at = 0; at <= key->len; at++)
		{
			if (at < key->len && key->data[at] != delimiter)
				continue;
			if (n == MAX_DELIMITED_PARTS || at == start)
				return NIL;
			htable_evidence_add(&values[n++], (rc_bytes) {key->data + start, at - start});
			start = at + 1;
		}
		if (nparts > 0 && n != nparts)
			return NIL;
		nparts = n;
	}
	for (int i = 0; i < nparts; i++)
	{
		parts = lappend(parts, suggest_part(&values[i]));
		if (!values[i].text)
			return NIL;
		if (i < nparts - 1)
			end_part_with_delimiter(llast(parts), delimiter);
	}
	return parts;
}

/* A place in each of several values. */
typedef struct Place
{
	Size		offset;
	bool		is_from_end;
} Place;

static const Place value_start = {0};
static const Place value_end = {0,.is_from_end = true};

/* Returns the bytes of each value between two places. */
static HtableEvidence
bytes_between(const HtableEvidence *values, Place from, Place to)
{
	HtableEvidence slices = {0};

	for (const rc_bytes *value = values->seen; value < values->seen + values->values; value++)
	{
		Size		start = from.is_from_end ? value->len - from.offset : from.offset;
		Size		end = to.is_from_end ? value->len - to.offset : to.offset;

		htable_evidence_add(&slices, (rc_bytes) {value->data + start, end - start});
	}
	Assert(slices.seen != NULL);
	return slices;
}

/* Returns the delimiter with which all values begin, or -1.  None may be empty. */
static int
leading_delimiter(const HtableEvidence *values)
{
	uint8		first = values->seen[0].data[0];

	for (int64 i = 1; i < values->values; i++)
	{
		if (values->seen[i].data[0] != first)
			return -1;
	}
	return memchr(delimiters, first, sizeof(delimiters)) != NULL ? first : -1;
}

/* Returns the parts of the bytes in front of a time: text that ends with a delimiter, or one part of fixed width. */
static List *
cut_head(HtableEvidence *heads)
{
	SuggestedPart *part;

	if (heads->min_length > 1)
	{
		Place		last_byte = {1,.is_from_end = true};
		HtableEvidence texts = bytes_between(heads, value_start, last_byte);
		HtableEvidence ends = bytes_between(heads, last_byte, value_end);
		int			end = leading_delimiter(&ends);
		List	   *parts = end >= 0 ? cut_at_delimiter(&texts, (uint8) end) : NIL;

		if (parts != NIL)
		{
			end_part_with_delimiter(llast(parts), (uint8) end);
			return parts;
		}
	}
	if (heads->min_length != heads->max_length)
		return NIL;
	part = suggest_part(heads);
	if (strcmp(part->guess.type, "text") == 0 || strcmp(part->guess.type, "bytea") == 0)
		end_part_with_length(part, heads->min_length);
	return list_make1(part);
}

/* Up to four zeros in front are the beginning of a small long, whose rest and the next bytes can look like a time. */
static bool
all_end_with_zeros(const HtableEvidence *values)
{
	static const uint8 zeros[sizeof(int32)] = {0};

	for (const rc_bytes *value = values->seen; value < values->seen + values->values; value++)
	{
		Size		length = Min(value->len, sizeof(zeros));

		if (length == 0 || memcmp(value->data + value->len - length, zeros, length) != 0)
			return false;
	}
	return true;
}

/* Cuts the keys around a long between two places.  What follows it may be a random number that keeps them unique. */
static List *
cut_around_long(const HtableEvidence *keys, Place from, Place to)
{
	HtableEvidence longs = bytes_between(keys, from, to);
	SuggestedPart *part = suggest_long(&longs);
	HtableEvidence heads;
	HtableEvidence tails;
	List	   *parts = NIL;

	if (part == NULL)
		return NIL;
	heads = bytes_between(keys, value_start, from);
	if (all_end_with_zeros(&heads) || (heads.max_length > 0 && (parts = cut_head(&heads)) == NIL))
		return NIL;
	parts = lappend(parts, part);
	tails = bytes_between(keys, to, value_end);
	if (tails.max_length > 0)
		parts = lappend(parts, suggest_part(&tails));
	return parts;
}

static List *
cut_keys(const HtableEvidence *keys)
{
	for (int i = 0; i < lengthof(delimiters); i++)
	{
		List	   *parts = cut_at_delimiter(keys, delimiters[i]);

		if (list_length(parts) > 1)
			return parts;
	}
	for (int i = 0; i < lengthof(widths_beside_time) && widths_beside_time[i] + sizeof(int64) <= keys->min_length; i++)
	{
		Size		near = widths_beside_time[i];
		Size		far = near + sizeof(int64);
		List	   *parts;

		parts = cut_around_long(keys, (Place) {far,.is_from_end = true}, (Place) {near,.is_from_end = true});
		if (parts == NIL)
			parts = cut_around_long(keys, (Place) {near}, (Place) {far});
		if (parts != NIL)
			return parts;
	}
	return NIL;
}

/* ---- keys whose first part was made from cells ---- */

/* Returns the byte that follows the derived part in all keys, if it is a delimiter that no such part has; else -1. */
static int
delimiter_behind(const HtableDerivedHead *head)
{
	int			delimiter;

	if (head->rests.min_length <= 1)
		return -1;
	delimiter = leading_delimiter(&head->rests);
	if (delimiter < 0 || !head->is_text)
		return delimiter;
	for (const rc_bytes *value = head->values.seen; value < head->values.seen + head->values.values; value++)
	{
		if (memchr(value->data, delimiter, value->len) != NULL)
			return -1;
	}
	return delimiter;
}

static List *
cut_rests(HtableEvidence *rests)
{
	List	   *parts = cut_keys(rests);

	return parts != NIL ? parts : list_make1(suggest_part(rests));
}

static List *
cut_behind_derived_head(HtableDerivedHead *head)
{
	SuggestedPart *part = new_part(head->is_text ? "text" : "bytea", "");
	bool		has_fixed_width = head->values.min_length == head->values.max_length;
	int			delimiter = delimiter_behind(head);
	HtableEvidence rests;

	part->expression = head->expression;
	if (head->rests.max_length == 0)
		return list_make1(part);

	/* Behind a part of fixed width, a zero byte is more likely the beginning of a binary number. */
	if (delimiter < 0 || (delimiter == 0 && has_fixed_width))
	{
		if (!has_fixed_width)
			return NIL;
		end_part_with_length(part, head->values.min_length);
		return lcons(part, cut_rests(&head->rests));
	}
	if (!head->is_text)
		end_part_with_length(part, head->values.min_length);
	end_part_with_delimiter(part, (uint8) delimiter);
	rests = bytes_between(&head->rests, (Place) {1}, value_end);
	return lcons(part, cut_rests(&rests));
}

/* ---- the notice ---- */

static List *
suggest_parts(const HtableDeclaration *declaration)
{
	const HtableSample *sample = declaration->sample;
	const HtableEvidence *keys = &sample->key;
	bool		is_one_value = keys->class.type != RC_VALUE_UNKNOWN || keys->declined.type != RC_VALUE_UNKNOWN;
	HtableDerivedHead *head;
	SuggestedPart *whole;
	List	   *parts;

	/* The numbers in encoding "postgres" resemble Java's, but have other values. */
	if (keys->values == 0 || (!keys->text && sample->may_be_postgres))
		return NIL;
	head = htable_find_derived_head(declaration);
	parts = head != NULL ? cut_behind_derived_head(head) : NIL;
	if (parts != NIL)
		return parts;

	/* The import itself declares no key as a reversed time. */
	whole = suggest_long(keys);
	if (whole != NULL && keys->class.type == RC_VALUE_UNKNOWN)
		return list_make1(whole);
	if (is_one_value)
		return NIL;
	parts = cut_keys(keys);
	return list_length(parts) > 1 ? parts : NIL;
}

static void
explain_part(StringInfo detail, const SuggestedPart *part, const char *name)
{
	if (part->expression != NULL)
		appendStringInfo(detail, " Column %s seems to be made from cells, so a search by all columns in its "
						 "expression reads a key range. Omit its option \"derived\" if a program changes these cells "
						 "later, since the search would miss such rows.", name);
	if (part->is_negated_time)
		appendStringInfo(detail, " Column %s seems to be a negated time in milliseconds, so it sorts the newest rows "
						 "first. Read it as to_timestamp(-%s / 1000.0).", name, name);
}

void
htable_report_key_parts(const HtableDeclaration *declaration, Oid relid)
{
	List	   *parts = suggest_parts(declaration);
	StringInfoData sql;
	StringInfoData detail;

	if (parts == NIL)
		return;
	initStringInfo(&sql);
	initStringInfo(&detail);
	foreach_ptr(SuggestedPart, part, parts)
	{
		char	   *wanted = psprintf("key%d", foreach_current_index(part) + 1);
		char	   *name = htable_import_column_name(declaration->names, wanted, "_part");

		if (part->expression != NULL)
			part->guess.options = psprintf("%s, derived 'true'", part->guess.options);
		appendStringInfo(&sql, ",\n  ADD %s", htable_declare_key_part(name, part->guess, declaration->collate));
		if (part->expression != NULL)
			appendStringInfo(&sql, " GENERATED ALWAYS AS (%s) STORED", part->expression);
		explain_part(&detail, part, name);
	}
	ereport(NOTICE,
			(errmsg("the row key of foreign table \"%s\" seems to have parts", get_rel_name(relid)),
			 errdetail("All sampled keys fit the columns below, which you may rename. Run ANALYZE afterwards, so that "
					   "a search can skip a first part such as a salt.%s", detail.data),
			 errhint("To search by them, run: ALTER FOREIGN TABLE %s DROP %s%s;",
					 DatumGetCString(DirectFunctionCall1(regclassout, ObjectIdGetDatum(relid))),
					 get_attname(relid, 1, false), sql.data)));
}
