/*
 * import_numbers.c
 *		Decides which fields of CSV and JSON files IMPORT FOREIGN SCHEMA declares as numbers.
 *
 * A field is a number if a declared numeric column would read it without doubt.  The forms of its values must rule out
 * codes, such as phone numbers.  If a scan would also need proof of what a point or a comma means, as in 1.200 or
 * 1,234.50, the files are read with such a column.  So the rules of proof stand only in csv_notation.c.
 */
#include "partitions.h"

#include "catalog/pg_type.h"

#define ALTER_TYPE_HINT	"To read numbers, use ALTER FOREIGN TABLE ... ALTER COLUMN ... TYPE numeric."

/* The forms other than words and signs. */
#define TELLING_FORMS	(~(HTABLE_NUMBER_WORD | HTABLE_NUMBER_PLUS | HTABLE_NUMBER_MINUS))

#define DECIMAL_FORMS	(HTABLE_NUMBER_FRACTION | HTABLE_NUMBER_AMBIGUOUS)

/* ---- sampling ---- */

void
htable_note_other_value(HtableFileField *field, rc_bytes text, MemoryContext context)
{
	bool		begins_with_letter = pg_ascii_tolower(text.data[0]) != pg_ascii_toupper(text.data[0]);

	if (begins_with_letter)
		field->has_words = true;
	else if (field->odd_value.len == 0)
		field->odd_value = (rc_bytes) {memcpy(MemoryContextAlloc(context, text.len), text.data, text.len), text.len};
}

void
htable_merge_numbers_of_fields(HtableFileField *into, const HtableFileField *from)
{
	into->number_forms |= from->number_forms;
	into->has_words |= from->has_words;
	if (into->odd_value.len == 0)
		into->odd_value = from->odd_value;
}

bool
htable_values_may_be_names(const HtableFileField *field)
{
	int			forms = field->number_forms;
	bool		has_plain_numbers = (forms & (HTABLE_NUMBER_WHOLE | DECIMAL_FORMS)) != 0;
	bool		has_names = (forms & (HTABLE_NUMBER_PLUS | HTABLE_NUMBER_LIKE_CODE | HTABLE_NUMBER_WORD)) != 0;

	return forms != 0 && (has_names || !has_plain_numbers);
}

/* ---- fields that stay text ---- */

static bool
has_numbers(const HtableFileField *field)
{
	return field->number_forms != 0 && (field->typid == INT8OID || field->typid == NUMERICOID);
}

/* Returns the forms of all fields that still count as numbers. */
static int
forms_of_all_numbers(const HtableImportSample *sample)
{
	int			forms = 0;

	foreach_ptr(const HtableFileField, field, sample->fields)
	{
		if (has_numbers(field))
			forms |= field->number_forms;
	}
	return forms;
}

/* Declares a field as text although its values look like numbers, and tells the user.  `since` ends the sentence. */
static void
keep_as_text(HtableFileField *field, const char *since, const char *hint)
{
	field->typid = TEXTOID;
	ereport(NOTICE,
			(errmsg("field \"%s\" is declared as text, since %s", htable_excerpt_for_message(field->name), since),
			 errhint("%s", hint)));
}

/* Like keep_as_text, for numbers whose points, commas or other separators are in doubt. */
static void
keep_separators_as_text(const HtableImportSample *sample, HtableFileField *field)
{
	bool		has_thousands = (field->number_forms & HTABLE_NUMBER_GROUPED_FRACTION) != 0;
	bool		option_may_help = !sample->user_gave_separator &&
		(sample->options->format == HTABLE_FORMAT_CSV || !has_thousands);

	/* By the option, the user has chosen to keep lists and the like as text. */
	if (sample->user_gave_separator && !has_thousands)
		field->typid = TEXTOID;
	else
	{
		const char *hint = "To read numbers, use to_number.";

		if (option_may_help)
			hint = "To read numbers, import with the option decimal_separator, or use to_number.";
		keep_as_text(field, "the files do not prove its decimal or thousands separators", hint);
	}
}

/* Names the value that has made a field of numbers text, unless it also has words. */
static void
tell_of_odd_value(const HtableImportSample *sample, HtableFileField *field)
{
	bool		is_among_numbers = (field->number_forms & TELLING_FORMS) && !field->has_words;
	const char *hint = "Convert the text in the query.";

	if (field->typid != TEXTOID || field->odd_value.len == 0 || !is_among_numbers)
		return;
	if (sample->options->format == HTABLE_FORMAT_CSV)
		hint = "If that means NULL, give it in the option \"null\". Otherwise convert the text in the query.";
	keep_as_text(field, psprintf("it has \"%s\" among its numbers", htable_excerpt_for_message(field->odd_value)),
				 hint);
}

/* ---- the forms of the values ---- */

/* Returns whether a field may have names, or codes such as +49 or 12E3. */
static bool
may_be_codes(int forms)
{
	bool		has_only_plus = (forms & HTABLE_NUMBER_PLUS) && !(forms & HTABLE_NUMBER_MINUS);
	bool		has_code = (forms & HTABLE_NUMBER_LIKE_CODE) && !(forms & DECIMAL_FORMS);

	return has_only_plus || has_code || !(forms & TELLING_FORMS);
}

/* Returns whether something rules out that a CSV field with values such as 7 and 1,250 has lists. */
static bool
rules_out_lists(const HtableImportSample *sample, const HtableFileField *field, int all_forms)
{
	bool		has_blanks_or_apostrophes = (field->notations.seen & HTABLE_NOTATION_GROUPED) &&
		!(field->notations.seen & HTABLE_NOTATION_PUNCTUATED);

	return (all_forms & HTABLE_NUMBER_GROUPED_FRACTION) || field->notations.punctuated > 1 ||
		has_blanks_or_apostrophes || sample->user_gave_separator;
}

/* Returns whether a scan can read the separators in a field's numbers at all, and they are not those of lists. */
static bool
has_readable_separators(const HtableImportSample *sample, const HtableFileField *field, int all_forms)
{
	if (!(field->number_forms & HTABLE_NUMBERS_GROUPED))
		return !(field->number_forms & HTABLE_NUMBER_OTHER_SEPARATOR);
	return sample->options->format == HTABLE_FORMAT_CSV && rules_out_lists(sample, field, all_forms);
}

/* Returns whether a JSON field has only strings of digits, like IDs, and its writer does not quote all numbers. */
static bool
may_be_quoted_ids(const HtableImportSample *sample, int forms, int all_forms)
{
	bool		quotes_all_numbers = (all_forms & DECIMAL_FORMS) && !(all_forms & HTABLE_NUMBER_UNQUOTED);

	return sample->options->format != HTABLE_FORMAT_CSV && (forms & ~HTABLE_NUMBER_WORD) == HTABLE_NUMBER_WHOLE &&
		!quotes_all_numbers;
}

/* Returns whether a field such as 12.500 does not prove its fractions, while another one groups thousands so. */
static bool
is_contradicted_by_thousands(const HtableImportSample *sample, const HtableFileField *field, int all_forms)
{
	int			contrary = sample->options->decimal_separator[0] == '.' ? HTABLE_NOTATION_GROUPED_COMMA :
		HTABLE_NOTATION_GROUPED_POINT;
	bool		is_proved = sample->user_gave_separator ||
		(field->number_forms & (HTABLE_NUMBER_FRACTION | HTABLE_NUMBERS_GROUPED));

	if (is_proved || !(field->number_forms & HTABLE_NUMBER_AMBIGUOUS))
		return false;
	if (sample->options->format != HTABLE_FORMAT_CSV)
		return (all_forms & HTABLE_NUMBER_MILLIONS) != 0;
	foreach_ptr(const HtableFileField, other, sample->fields)
	{
		if (other->notations.seen & contrary)
			return true;
	}
	return false;
}

static void
judge_forms_of_field(const HtableImportSample *sample, HtableFileField *field, int all_forms)
{
	bool		has_only_long_groups = (field->number_forms & TELLING_FORMS) == HTABLE_NUMBER_MILLIONS;

	if (may_be_codes(field->number_forms))
		field->typid = TEXTOID;
	else if (field->number_forms & HTABLE_NUMBER_ROUNDED)
		keep_as_text(field, "it may have IDs that a spreadsheet has rounded", ALTER_TYPE_HINT);
	else if (may_be_quoted_ids(sample, field->number_forms, all_forms))
		keep_as_text(field, "its strings of digits may be IDs", ALTER_TYPE_HINT);
	else if (has_only_long_groups && sample->options->format == HTABLE_FORMAT_CSV)
		keep_as_text(field, "its groups of digits may be lists, addresses or codes", ALTER_TYPE_HINT);
	else if (!has_readable_separators(sample, field, all_forms) ||
			 is_contradicted_by_thousands(sample, field, all_forms))
		keep_separators_as_text(sample, field);
}

/* ---- a trial scan ---- */

/* Returns whether a scan needs proof for a field's numbers that the field's own plain fractions do not give. */
static bool
needs_trial(const HtableImportSample *sample, const HtableFileField *field)
{
	bool		is_decimal_known = sample->options->decimal_separator_is_given ||
		(field->notations.seen & HTABLE_NOTATION_POINT);

	if (sample->options->format != HTABLE_FORMAT_CSV || !has_numbers(field))
		return false;
	return (field->number_forms & HTABLE_NUMBERS_GROUPED) ||
		((field->number_forms & DECIMAL_FORMS) && !is_decimal_known);
}

/* Returns a table with a column for each field, of which a scan needs those that need a trial. */
static HtableFileTable
make_trial_table(const HtableImportSample *sample)
{
	static const HtableColumnOptions no_options = {0};
	int			n = list_length(sample->fields);
	HtableFileTable table = {
		.options = sample->options, .fields = palloc_array(HtableFileColumn, n),
		.field_names = palloc_array(rc_bytes, n), .nfields = n, .tolerates = true, .accepts_guesses = true
	};

	for (int i = 0; i < n; i++)
	{
		const HtableFileField *field = list_nth(sample->fields, i);
		const char *name = htable_excerpt_for_message(field->name);

		table.field_names[i] = field->name;
		table.fields[i] = (HtableFileColumn) {
			name, i, HTABLE_COLUMN_FIELD,
			htable_file_type_create(has_numbers(field) ? field->typid : TEXTOID, -1, sample->options, name),
			&no_options, .wanted = needs_trial(sample, field), .tolerant = true
		};
	}
	return table;
}

/* Scans the sample, and returns for each column whether it had an invalid value, or needed a guess. */
static bool *
scan_for_failures(const HtableImportSample *sample, const HtableFileTable *table)
{
	MemoryContext of_record = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw record", ALLOCSET_DEFAULT_SIZES);
	HtableFileRows *rows = htable_file_rows_create(table, sample->storage);
	HtableFileReadState *read = unconstify(HtableFileReadState *, htable_file_rows_read_state(rows, &(uint64) {0}));
	Datum	   *values = palloc_array(Datum, table->nfields);
	bool	   *nulls = palloc_array(bool, table->nfields);
	MemoryContext caller;

	read->has_failed = palloc0_array(bool, table->nfields);
	caller = MemoryContextSwitchTo(of_record);
	foreach_ptr(const HtableFileEntry, entry, sample->files)
	{
		htable_file_rows_open(rows, entry, foreach_current_index(entry), list_length(sample->files));
		read->supplies = NIL;
		for (int64 n = 0; n < sample->max_records && htable_file_rows_next(rows, values, nulls); n++)
			MemoryContextReset(of_record);
	}
	htable_file_rows_open(rows, NULL, 0, 0);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(of_record);
	return read->has_failed;
}

/* Declares the fields that fail a trial as text.  Returns whether any did, so that others may have lost their proof. */
static bool
try_numeric_columns(const HtableImportSample *sample)
{
	HtableFileTable table = make_trial_table(sample);
	const bool *has_failed = NULL;
	bool		has_changed = false;

	for (int i = 0; i < table.nfields; i++)
	{
		if (!table.fields[i].wanted)
			continue;
		if (has_failed == NULL)
			has_failed = scan_for_failures(sample, &table);
		if (has_failed[i])
			keep_separators_as_text(sample, list_nth(sample->fields, i));
		has_changed |= has_failed[i];
	}
	return has_changed;
}

/* ---- the interface ---- */

/* Refuses a field such as 950, 1.200, 12.500.  A scan takes these for fractions, but they look more like thousands. */
static void
refuse_possible_thousands(const HtableImportSample *sample, const HtableFileField *field, int all_forms)
{
	int			forms = field->number_forms;
	bool		is_mixed = (forms & HTABLE_NUMBER_AMBIGUOUS) && (forms & HTABLE_NUMBER_WHOLE);
	bool		is_decimal_known = sample->options->decimal_separator_is_given ||
		(all_forms & (HTABLE_NUMBER_FRACTION | HTABLE_NUMBER_GROUPED_FRACTION | HTABLE_NUMBER_MILLIONS));

	if (is_mixed && !is_decimal_known)
		ereport(ERROR,
				(errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				 errmsg("could not determine the decimal separator of the files"),
				 errdetail("Field \"%s\" has whole numbers, and others such as 1.200, which may be thousands.",
						   htable_excerpt_for_message(field->name)),
				 errhint("If they are fractions, import with the option decimal_separator '.'. "
						 "Otherwise give ',' to keep the text, and use to_number.")));
}

void
htable_settle_imported_numbers(const HtableImportSample *sample)
{
	int			all_forms = forms_of_all_numbers(sample);

	foreach_ptr(HtableFileField, field, sample->fields)
	{
		if (has_numbers(field))
			judge_forms_of_field(sample, field, all_forms);
		else
			tell_of_odd_value(sample, field);
	}
	while (try_numeric_columns(sample))
		continue;
	all_forms = forms_of_all_numbers(sample);
	foreach_ptr(HtableFileField, field, sample->fields)
	{
		if (has_numbers(field))
			refuse_possible_thousands(sample, field, all_forms);
	}
}
