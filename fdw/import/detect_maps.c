/*
 * detect_maps.c
 *		Finds the qualifiers that are data, such as days or user names, and the prefix of a map column for them.
 */
#include "import.h"
#include "sample.h"

#include "access/htup_details.h"

/* Minimum digits for a qualifier to look like a date or an identifier; "address2" and "field100" have too few. */
#define MIN_DIGITS_IN_DATE_OR_ID	4

/* A qualifier is rare if at most one in RARE_QUALIFIER_ONE_IN_N_ROWS sampled rows of its family has it. */
#define RARE_QUALIFIER_ONE_IN_N_ROWS	4

/* A map column is proposed for at least this number of qualifiers that look like dates or identifiers. */
#define MIN_ID_QUALIFIERS_FOR_MAP 5

/* Minimum number of rare or data-like qualifiers for a map column, if their values all have one type. */
#define MIN_SAME_TYPE_QUALIFIERS_FOR_MAP 24

/* Minimum number of rare qualifiers for a map column, whatever the types of their values. */
#define MIN_RARE_QUALIFIERS_FOR_MAP 200

static bool
qualifier_looks_like_date_or_id(rc_bytes qualifier)
{
	size_t		digits = 0;

	for (size_t i = 0; i < qualifier.len; i++)
	{
		if (qualifier.data[i] == '@' || qualifier.data[i] == '/' || qualifier.data[i] < ' ')
			return true;
		digits += isdigit(qualifier.data[i]) != 0;
	}
	return digits >= MIN_DIGITS_IN_DATE_OR_ID;
}

static bool
columns_have_common_type(List *columns)
{
	HtableEvidence all = {0};
	ListCell   *lc;

	foreach(lc, columns)
		htable_evidence_merge(&all, &((HtableSampledColumn *) lfirst(lc))->evidence);
	htable_evidence_classify(&all, htable_text_bytes(""));
	return all.text || all.class.type != RC_VALUE_UNKNOWN;
}

List *
htable_family_columns(const HtableSample *sample, rc_bytes family, rc_bytes prefix)
{
	List	   *columns = NIL;

	for (int i = 0; i < sample->ncolumns; i++)
	{
		const HtableCellName *name = &sample->columns[i]->name;

		if (rc_bytes_equal(name->family, family) &&
			rc_bytes_equal((rc_bytes) {name->qualifier.data, Min(name->qualifier.len, prefix.len)}, prefix))
			columns = lappend(columns, sample->columns[i]);
	}
	return columns;
}

List *
htable_data_columns(const HtableSample *sample, const HtableSampledFamily *family)
{
	List	   *all = htable_family_columns(sample, family->name, htable_text_bytes(""));
	List	   *data = NIL;
	List	   *data_or_rare = NIL;
	int			rare;
	ListCell   *lc;

	foreach(lc, all)
	{
		HtableSampledColumn *column = lfirst(lc);

		if (qualifier_looks_like_date_or_id(column->name.qualifier))
			data = lappend(data, column);
		if (qualifier_looks_like_date_or_id(column->name.qualifier) ||
			column->evidence.values * RARE_QUALIFIER_ONE_IN_N_ROWS <= family->rows)
			data_or_rare = lappend(data_or_rare, column);
	}
	if (list_length(all) - list_length(data_or_rare) > (family->is_cut ? MIN_SAME_TYPE_QUALIFIERS_FOR_MAP :
														MaxHeapAttributeNumber))
		return all;
	rare = list_length(data_or_rare) - list_length(data);
	if (rare >= MIN_RARE_QUALIFIERS_FOR_MAP ||
		(rare > 0 && list_length(data_or_rare) >= MIN_SAME_TYPE_QUALIFIERS_FOR_MAP &&
		 columns_have_common_type(data_or_rare)))
		return data_or_rare;
	return list_length(data) >= MIN_ID_QUALIFIERS_FOR_MAP ? data : family->is_cut ? all : NIL;
}

/*
 * The common prefix ends before its first digit, since future qualifiers will have other digits.  Qualifiers that look
 * like dates of the years 20xx get the prefix "2".
 */
rc_bytes
htable_data_prefix(const HtableSample *sample, const HtableSampledFamily *family, List *map_columns)
{
	rc_bytes	first = ((HtableSampledColumn *) linitial(map_columns))->name.qualifier;
	rc_bytes	last = ((HtableSampledColumn *) llast(map_columns))->name.qualifier;
	rc_bytes	prefix = {first.data, 0};
	size_t		shortest = Min(first.len, last.len);

	if (family->is_cut || list_length(htable_family_columns(sample, family->name, prefix)) == list_length(map_columns))
		return prefix;
	if (shortest >= strlen("YYYYMM") && memcmp(first.data, "20", 2) == 0 && memcmp(last.data, "20", 2) == 0)
		return (rc_bytes) {first.data, 1};
	while (prefix.len < shortest && first.data[prefix.len] == last.data[prefix.len] &&
		   !isdigit(first.data[prefix.len]) && !IS_HIGHBIT_SET(first.data[prefix.len]))
		prefix.len++;
	return prefix;
}
