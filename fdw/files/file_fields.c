/*
 * file_fields.c
 *		Matches the names of columns with those of a record's fields.
 *
 * An exact match always wins.  Otherwise names are folded: letter case does not count, and a space or a hyphen equals
 * an underscore.  Such a match counts only if it is unique among both the columns and the fields.  A field without a
 * name is called like those of a file without a header, such as "column1".
 */
#include "files.h"

#include <wctype.h>

#include "common/hashfn.h"
#include "port/pg_bitutils.h"

/* Maximum number of field names listed in a message. */
#define MAX_FIELD_NAMES_IN_MESSAGE		30

/* Hash slots per column name; enough that a lookup rarely needs a second probe. */
#define HASH_SLOTS_PER_COLUMN_NAME	16

#define NUMBERED_NAME_PREFIX		"column"

typedef struct HtableColumnFieldName
{
	rc_bytes	name;
	uint32		hash;
	int			next;			/* Index of the next name that is equal when folded, or -1. */
	/*
	 * Set only in the first of the names that are equal when folded: index of the record's field that matches them
	 * inexactly, or HTABLE_FIELD_ABSENT or HTABLE_FIELD_AMBIGUOUS.
	 */
	int			inexact;
} HtableColumnFieldName;

locale_t
htable_unicode_locale(void)
{
	static locale_t unicode = (locale_t) 0;

	if (unicode == (locale_t) 0)
		unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t) 0);
	return unicode;
}

static inline pg_wchar
fold_separator(pg_wchar c)
{
	return c == ' ' || c == '-' ? '_' : c;
}

/* Non-ASCII letters are lower-cased by Unicode's simple mapping, whatever the database's locale is. */
static pg_wchar
fold_character(pg_wchar c)
{
	if (c < 0x80)
		return pg_ascii_tolower(fold_separator(c));
	if (htable_unicode_locale() == (locale_t) 0)
		return c;
	return towlower_l(c, htable_unicode_locale());
}

/* Removes the first UTF-8 character from *text and returns it.  For an incomplete character, returns its first byte. */
static pg_wchar
consume_utf8_character(rc_bytes *text)
{
	Size		len = text->data[0] < 0x80 ? 1 : pg_utf_mblen(text->data);
	pg_wchar	c = text->data[0];

	if (len > 1 && len <= text->len)
		c = utf8_to_unicode(text->data);
	len = Min(len, text->len);
	*text = (rc_bytes) {text->data + len, text->len - len};
	return c;
}

bool
htable_names_match(rc_bytes a, rc_bytes b)
{
	while (a.len > 0 && b.len > 0)
	{
		if (fold_character(consume_utf8_character(&a)) != fold_character(consume_utf8_character(&b)))
			return false;
	}
	return a.len == b.len;
}

static bool
has_matching_name(const rc_bytes *names, int n, rc_bytes name)
{
	CHECK_FOR_INTERRUPTS();
	for (int i = 0; i < n; i++)
	{
		if (htable_names_match(names[i], name))
			return true;
	}
	return false;
}

rc_bytes
htable_numbered_field_name(int number, const rc_bytes *names, int n)
{
	char	   *name = psprintf(NUMBERED_NAME_PREFIX "%d", number);

	for (int i = 2; has_matching_name(names, n, htable_text_bytes(name)); i++)
		name = psprintf(NUMBERED_NAME_PREFIX "%d_%d", number, i);
	return htable_text_bytes(name);
}

static bool
may_be_numbered_name(rc_bytes name)
{
	Size		len = strlen(NUMBERED_NAME_PREFIX);

	return name.len > len && pg_strncasecmp((const char *) name.data, NUMBERED_NAME_PREFIX, len) == 0;
}

/* In ASCII, letter case is the bit 0x20. */
static inline uint32
hash_folded_name(rc_bytes name)
{
	uint32		hash = 0;
	Size		i = 0;

	for (; i < name.len && !IS_HIGHBIT_SET(name.data[i]); i++)
		hash = hash * 129 + (fold_separator(name.data[i]) | 0x20);
	for (rc_bytes rest = {name.data + i, name.len - i}; rest.len > 0;)
		hash = hash * 129 + (fold_character(consume_utf8_character(&rest)) | 0x20);
	return murmurhash32(hash);
}

/* Hashes a name's length, first byte and last four, which tell most names apart.  The factor is 2^64 / golden ratio. */
static inline uint32
hash_ends_of_name(rc_bytes name)
{
	uint32		end;

	if (name.len == 0)
		return 0;
	if (name.len >= sizeof(end))
		memcpy(&end, name.data + name.len - sizeof(end), sizeof(end));
	else
		end = name.data[name.len / 2] << 8 | name.data[name.len - 1];
	return ((uint64) end << 16 ^ name.data[0] << 8 ^ name.len) * UINT64CONST(0x9E3779B97F4A7C15) >> 48;
}

/* Returns the hash slot of the group of names that match `name`, or the free slot where it belongs. */
static inline int *
find_hash_slot_for_name(const HtableFieldIndex *index, rc_bytes name, uint32 hash)
{
	for (uint32 i = hash;; i++)
	{
		int		   *slot = &index->slots[i & index->mask];

		if (*slot < 0 || (index->wanted[*slot].hash == hash &&
						  (rc_bytes_equal(name, index->wanted[*slot].name) ||
						   htable_names_match(name, index->wanted[*slot].name))))
			return slot;
	}
}

HtableFieldIndex *
htable_field_index_create(const rc_bytes *wanted, int n)
{
	HtableFieldIndex *index = palloc0(sizeof(HtableFieldIndex));
	uint32		nslots = pg_nextpower2_32(Max(n, 1) * HASH_SLOTS_PER_COLUMN_NAME);

	index->n = n;
	index->wanted = palloc(n * sizeof(HtableColumnFieldName));
	index->slots = memset(palloc(nslots * sizeof(int)), -1, nslots * sizeof(int));
	index->guesses = memset(palloc(nslots * sizeof(int)), -1, nslots * sizeof(int));
	index->mask = nslots - 1;
	index->inexact = palloc(n * sizeof(int));
	index->had = palloc0(n * sizeof(bool));
	for (int i = 0; i < n; i++)
	{
		uint32		hash = hash_folded_name(wanted[i]);
		int		   *slot = find_hash_slot_for_name(index, wanted[i], hash);

		index->wanted[i] = (HtableColumnFieldName) {wanted[i], hash, *slot, HTABLE_FIELD_ABSENT};
		*slot = i;
		index->has_numbered_names |= may_be_numbered_name(wanted[i]);
	}
	return index;
}

static inline void
map_column_to_field(HtableFieldIndex *index, int *sources, int name_index, int source)
{
	sources[name_index] = source;
	index->has_match = true;
	if (unlikely(!index->had[name_index]))
		htable_mark_field_present(index, name_index);
}

/*
 * For a group of column names that are equal when folded: maps each name that has no exactly matching field to the
 * record's field that matches inexactly.
 */
static void
match_folded_names(HtableFieldIndex *index, int group, int *sources)
{
	HtableColumnFieldName *wanted = index->wanted;
	int			source = wanted[group].inexact;

	wanted[group].inexact = HTABLE_FIELD_ABSENT;
	for (int i = group, rival = -1; i >= 0; i = wanted[i].next)
	{
		if (sources[i] >= 0)
			continue;
		if (rival >= 0 && !rc_bytes_equal(wanted[rival].name, wanted[i].name))
			source = HTABLE_FIELD_AMBIGUOUS;
		rival = i;
	}
	for (int i = group; i >= 0; i = wanted[i].next)
	{
		if (sources[i] < 0)
			map_column_to_field(index, sources, i, source);
	}
}

/* If a record has a field name twice, the last occurrence wins, as in jsonb. */
void
htable_match_fields_to_columns(HtableFieldIndex *index, const rc_bytes *present, int npresent, int *sources)
{
	HtableColumnFieldName *wanted = index->wanted;
	int			ninexact = 0;

	CHECK_FOR_INTERRUPTS();
	index->has_records = true;
	if (index->n == 0)
		return;
	for (int i = 0, n = index->n; i < n; i++)
		sources[i] = HTABLE_FIELD_ABSENT;
	for (int field = 0; field < npresent; field++)
	{
		int		   *guess = &index->guesses[hash_ends_of_name(present[field]) & index->mask];
		bool		is_exact = false;
		rc_bytes	name;
		uint32		hash;
		int			group;
		int			rival;

		/* A guess is the only name of its group. */
		if (likely(*guess >= 0 && rc_bytes_equal(present[field], wanted[*guess].name)))
		{
			map_column_to_field(index, sources, *guess, field);
			continue;
		}
		name = present[field];
		if (name.len == 0 && index->has_numbered_names)
			name = htable_numbered_field_name(index->has_positions ? field + 1 : 1, present, npresent);
		hash = hash_folded_name(name);
		group = *find_hash_slot_for_name(index, name, hash);
		for (int i = group; i >= 0; i = wanted[i].next)
		{
			if (!rc_bytes_equal(name, wanted[i].name))
				continue;
			map_column_to_field(index, sources, i, field);
			is_exact = true;
		}
		if (group < 0)
			htable_record_unmatched_field(index, present[field], hash);
		else if (wanted[group].next < 0)
			*guess = group;
		if (group < 0 || is_exact || (rival = wanted[group].inexact) == HTABLE_FIELD_AMBIGUOUS)
			continue;
		if (rival == HTABLE_FIELD_ABSENT)
			index->inexact[ninexact++] = group;
		if (rival < 0 || rc_bytes_equal(present[rival], present[field]))
			wanted[group].inexact = field;
		else
			wanted[group].inexact = HTABLE_FIELD_AMBIGUOUS;
	}
	for (int i = 0; i < ninexact; i++)
		match_folded_names(index, index->inexact[i], sources);
}

bool
htable_report_ambiguous_field(rc_bytes wanted, HtableBadValue *bad)
{
	return htable_file_value_error(bad, ERRCODE_AMBIGUOUS_COLUMN,
							 "Give the field's exact name in the column's option \"column\".",
							 psprintf("field \"%s\" is ambiguous, because several names differ from "
									  "it only in letter case, spaces or hyphens", htable_excerpt_for_message(wanted)));
}

char *
htable_format_field_names(const rc_bytes *names, int n)
{
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < Min(n, MAX_FIELD_NAMES_IN_MESSAGE); i++)
		appendStringInfo(&out, "%s\"%s\"", i > 0 ? ", " : "", htable_excerpt_for_message(names[i]));
	if (n > MAX_FIELD_NAMES_IN_MESSAGE)
		appendStringInfo(&out, " and %d more", n - MAX_FIELD_NAMES_IN_MESSAGE);
	return out.data;
}
