/*
 * detect_maps.c
 *		Finds the qualifiers that are data, such as days or user names, and the map that shows them.
 */
#include "import.h"
#include "sample.h"

#include "access/htup_details.h"

/* So many digits make a qualifier look like a date or an identifier; "address2" and "field100" do not. */
#define DATA_DIGITS		4

/* A qualifier is rare if at most one in so many rows of its family has it. */
#define RARE			4

/* A map needs so many qualifiers that look like data, or rare ones of one type, or rare ones of any types. */
#define ENOUGH_DATA		5
#define ENOUGH_ALIKE	24
#define ENOUGH_RARE		200

static bool
looks_like_data(rc_bytes qualifier)
{
	size_t		digits = 0;

	for (size_t i = 0; i < qualifier.len; i++)
	{
		if (qualifier.data[i] == '@' || qualifier.data[i] == '/' || qualifier.data[i] < ' ')
			return true;
		digits += isdigit(qualifier.data[i]) != 0;
	}
	return digits >= DATA_DIGITS;
}

static bool
are_alike(List *columns)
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

		if (rc_bytes_equal(name->family, family) && rc_bytes_equal((rc_bytes) {name->qualifier.data, Min(name->qualifier.len, prefix.len)}, prefix))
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

		if (looks_like_data(column->name.qualifier))
			data = lappend(data, column);
		if (looks_like_data(column->name.qualifier) || column->evidence.values * RARE <= family->rows)
			data_or_rare = lappend(data_or_rare, column);
	}
	if (list_length(all) - list_length(data_or_rare) > (family->is_cut ? ENOUGH_ALIKE : MaxHeapAttributeNumber))
		return all;
	rare = list_length(data_or_rare) - list_length(data);
	if (rare >= ENOUGH_RARE || (rare > 0 && list_length(data_or_rare) >= ENOUGH_ALIKE && are_alike(data_or_rare)))
		return data_or_rare;
	return list_length(data) >= ENOUGH_DATA ? data : family->is_cut ? all : NIL;
}

/* The prefix ends before the first digit, since later qualifiers will have others.  The millennium of a date stays. */
rc_bytes
htable_data_prefix(const HtableSample *sample, const HtableSampledFamily *family, List *data)
{
	rc_bytes	first = ((HtableSampledColumn *) linitial(data))->name.qualifier;
	rc_bytes	last = ((HtableSampledColumn *) llast(data))->name.qualifier;
	rc_bytes	prefix = {first.data, 0};
	size_t		shortest = Min(first.len, last.len);

	if (family->is_cut || list_length(htable_family_columns(sample, family->name, prefix)) == list_length(data))
		return prefix;
	if (shortest >= strlen("YYYYMM") && memcmp(first.data, "20", 2) == 0 && memcmp(last.data, "20", 2) == 0)
		return (rc_bytes) {first.data, 1};
	while (prefix.len < shortest && first.data[prefix.len] == last.data[prefix.len] &&
		   !isdigit(first.data[prefix.len]) && !IS_HIGHBIT_SET(first.data[prefix.len]))
		prefix.len++;
	return prefix;
}
