/*
 * detect_maps.c
 *		Finds the qualifiers that are data, such as days or user names, and the prefix of a map column for them.
 */
#include "import.h"
#include "sample.h"

#include "access/htup_details.h"
#include "mb/pg_wchar.h"

/* Minimum digits for a qualifier to look like a date or an identifier; "address2" and "field100" have too few. */
#define MIN_DIGITS_IN_DATE_OR_ID	4

/* A qualifier is rare if at most one in RARE_QUALIFIER_ONE_IN_N_ROWS sampled rows of its family has it. */
#define RARE_QUALIFIER_ONE_IN_N_ROWS	4

/* A map column is proposed for at least this number of qualifiers that look like dates or identifiers. */
#define MIN_ID_QUALIFIERS_FOR_MAP 5

/* Minimum number of rare or data-like qualifiers for a map column, if their values all have one type. */
#define MIN_SAME_TYPE_QUALIFIERS_FOR_MAP 24

/* Minimum number of qualifiers that most rows lack for a map column, whatever the types of their values. */
#define MIN_SPARSE_QUALIFIERS_FOR_MAP 200

/* Programs that number their columns, as Apache Phoenix does, use at most this many bytes. */
#define MAX_COLUMN_NUMBER_BYTES	2

static bool
is_utf8(rc_bytes qualifier)
{
	return pg_verify_mbstr(PG_UTF8, (const char *) qualifier.data, (int) qualifier.len, true);
}

/* If the family's rows have the same qualifiers, "sales2024" and "col0001" are names. */
static bool
qualifier_looks_like_date_or_id(rc_bytes qualifier, bool is_dense_family)
{
	size_t		digits = 0;

	for (size_t i = 0; i < qualifier.len; i++)
	{
		if (qualifier.data[i] == '@' || qualifier.data[i] == '/' || qualifier.data[i] < ' ')
			return true;
		digits += isdigit(qualifier.data[i]) != 0;
	}
	return digits > 0 && (digits == qualifier.len ||
						  digits >= MIN_DIGITS_IN_DATE_OR_ID + (is_dense_family && !isdigit(qualifier.data[0])));
}

/* Do at least half of the family's rows have the qualifier?  One row of two is no evidence. */
static bool
is_dense(const HtableSampledColumn *column, const HtableSampledFamily *family)
{
	return column->evidence.values * 2 >= family->rows && column->evidence.values >= Min(family->rows, 2);
}

static bool
columns_have_common_type(List *columns)
{
	HtableEvidence all = {0};

	foreach_ptr(HtableSampledColumn, column, columns)
		htable_evidence_merge(&all, &column->evidence);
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

/*
 * Returns the columns whose qualifiers are binary data.  Some binary numbers are text by chance; they resemble another
 * in their first byte, length and frequency.
 */
static List *
binary_data_columns(List *candidates)
{
	const HtableSampledColumn *commonest[UCHAR_MAX + 1] = {0};
	List	   *data = NIL;

	foreach_ptr(const HtableSampledColumn, column, candidates)
	{
		const HtableSampledColumn **model = &commonest[column->name.qualifier.data[0]];

		if (!is_utf8(column->name.qualifier) && (*model == NULL || (*model)->evidence.values < column->evidence.values))
			*model = column;
	}
	foreach_ptr(HtableSampledColumn, column, candidates)
	{
		rc_bytes	name = column->name.qualifier;
		const HtableSampledColumn *model = commonest[name.data[0]];

		if (!is_utf8(name) ||
			(model != NULL && name.len == model->name.qualifier.len &&
			 column->evidence.values <= 2 * model->evidence.values))
			data = lappend(data, column);
	}
	return list_length(data) >= MIN_ID_QUALIFIERS_FOR_MAP ? data : NIL;
}

/* Returns the columns, of those that are not known to be data yet, whose qualifiers are dates, identifiers or tags. */
static List *
text_data_columns(List *candidates, const HtableSampledFamily *family, bool is_dense_family)
{
	bool		is_cut = family->is_cut && !family->has_binary_data;
	int			max_frequent = is_cut ? MIN_SAME_TYPE_QUALIFIERS_FOR_MAP : MaxHeapAttributeNumber;
	List	   *all = NIL;
	List	   *data = NIL;
	List	   *data_or_rare = NIL;
	List	   *data_or_sparse = NIL;

	foreach_ptr(HtableSampledColumn, column, candidates)
	{
		bool		is_id = qualifier_looks_like_date_or_id(column->name.qualifier, is_dense_family);

		if (column->is_data)
			continue;
		all = lappend(all, column);
		if (is_id)
			data = lappend(data, column);
		if (is_id || column->evidence.values * RARE_QUALIFIER_ONE_IN_N_ROWS <= family->rows)
			data_or_rare = lappend(data_or_rare, column);
		if (is_id || !is_dense(column, family))
			data_or_sparse = lappend(data_or_sparse, column);
	}
	if (list_length(all) - list_length(data_or_rare) > max_frequent)
		return all;
	if (list_length(data_or_sparse) - list_length(data) >= MIN_SPARSE_QUALIFIERS_FOR_MAP)
		return data_or_sparse;
	if (list_length(data_or_rare) > list_length(data) &&
		list_length(data_or_rare) >= MIN_SAME_TYPE_QUALIFIERS_FOR_MAP && columns_have_common_type(data_or_rare))
		return data_or_rare;
	if (list_length(data) >= MIN_ID_QUALIFIERS_FOR_MAP)
		return data;
	return is_cut ? all : NIL;
}

static void
mark_as_data(List *columns)
{
	foreach_ptr(HtableSampledColumn, column, columns)
		column->is_data = true;
}

void
htable_find_data_columns(const HtableSample *sample, HtableSampledFamily *family)
{
	List	   *all = htable_family_columns(sample, family->name, htable_text_bytes(""));
	List	   *candidates = NIL;
	List	   *binary;
	int			dense = 0;
	bool		is_dense_family;
	bool		numbers_columns;

	foreach_ptr(const HtableSampledColumn, column, all)
		dense += is_dense(column, family);
	is_dense_family = family->rows > 1 && dense * 2 > list_length(all);
	numbers_columns = sample->is_phoenix || (is_dense_family && list_length(all) <= HTABLE_FEW_QUALIFIERS);
	foreach_ptr(HtableSampledColumn, column, all)
		if (column->name.qualifier.len > (numbers_columns ? MAX_COLUMN_NUMBER_BYTES : 0))
			candidates = lappend(candidates, column);
	binary = binary_data_columns(candidates);
	family->has_binary_data = binary != NIL;
	mark_as_data(binary);
	mark_as_data(text_data_columns(candidates, family, is_dense_family));
	foreach_ptr(HtableSampledColumn, column, all)
		if (column->is_data)
			family->data = lappend(family->data, column);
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
