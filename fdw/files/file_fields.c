/*
 * file_fields.c
 *		Matches the names of columns with those of a record's fields.
 *
 * The same name always wins.  A name in another letter case matches only if it has no rival on either side.
 */
#include "files.h"

#include <wctype.h>

/* A message lists so many names. */
#define MOST_LISTED		30

locale_t
htable_unicode_locale(void)
{
	static locale_t unicode = (locale_t) 0;

	if (unicode == (locale_t) 0)
		unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t) 0);
	return unicode;
}

/* Letters beyond ASCII are folded by Unicode's simple mapping, whatever the database's locale is. */
static pg_wchar
fold(pg_wchar c)
{
	if (c < 0x80)
		return pg_ascii_tolower(c);
	return htable_unicode_locale() != (locale_t) 0 ? towlower_l(c, htable_unicode_locale()) : c;
}

/* A byte that begins no whole character stands for itself. */
static pg_wchar
take_character(rc_bytes *text)
{
	Size		len = text->data[0] < 0x80 ? 1 : pg_utf_mblen(text->data);
	pg_wchar	c = len > 1 && len <= text->len ? utf8_to_unicode(text->data) : text->data[0];

	len = Min(len, text->len);
	*text = (rc_bytes) {text->data + len, text->len - len};
	return c;
}

bool
htable_same_but_for_case(rc_bytes a, rc_bytes b)
{
	while (a.len > 0 && b.len > 0)
	{
		if (fold(take_character(&a)) != fold(take_character(&b)))
			return false;
	}
	return a.len == b.len;
}

/* Of a name that is there twice the last counts, as in jsonb. */
static int
find_same(rc_bytes name, const rc_bytes *names, int n)
{
	while (--n >= 0 && !rc_bytes_equal(name, names[n]))
		;
	return n >= 0 ? n : HTABLE_FIELD_ABSENT;
}

static int
find_in_other_case(rc_bytes name, const rc_bytes *wanted, int nwanted, const rc_bytes *present, int npresent)
{
	int			found = HTABLE_FIELD_ABSENT;

	for (int i = 0; i < npresent; i++)
	{
		if (!htable_same_but_for_case(name, present[i]) || find_same(present[i], wanted, nwanted) >= 0)
			continue;
		if (found >= 0 && !rc_bytes_equal(present[found], present[i]))
			return HTABLE_FIELD_AMBIGUOUS;
		found = i;
	}
	for (int i = 0; i < nwanted && found >= 0; i++)
	{
		if (!rc_bytes_equal(name, wanted[i]) && htable_same_but_for_case(name, wanted[i]) && find_same(wanted[i], present, npresent) < 0)
			return HTABLE_FIELD_AMBIGUOUS;
	}
	return found;
}

void
htable_fields_match(const rc_bytes *wanted, int nwanted, const rc_bytes *present, int npresent, int *sources)
{
	for (int i = 0; i < nwanted; i++)
	{
		CHECK_FOR_INTERRUPTS();
		sources[i] = find_same(wanted[i], present, npresent);
		if (sources[i] < 0)
			sources[i] = find_in_other_case(wanted[i], wanted, nwanted, present, npresent);
	}
}

bool
htable_fields_ambiguous(rc_bytes wanted, HtableBadValue *bad)
{
	return htable_file_fault(bad, ERRCODE_AMBIGUOUS_COLUMN, "Give the field's exact name in the column's option \"column\".",
							 psprintf("field \"%s\" is ambiguous, because several names differ from it only in letter case", htable_file_show(wanted)));
}

char *
htable_fields_show(const rc_bytes *names, int n)
{
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < Min(n, MOST_LISTED); i++)
		appendStringInfo(&out, "%s\"%s\"", i > 0 ? ", " : "", htable_file_show(names[i]));
	if (n > MOST_LISTED)
		appendStringInfo(&out, " and %d more", n - MOST_LISTED);
	return out.data;
}
