/*
 * csv_form.c
 *		Examines the start of a CSV file: its delimiter, the lines above its header, and its numbers and dates.
 *
 * A scan recognizes the header by the columns' names.  IMPORT FOREIGN SCHEMA has no names, and recognizes it by its
 * shape.  In both, a given option always wins, and a line that looks like a record is never skipped.  The reader of
 * records would reject a title with a stray quote, so this file splits lines by itself, and accepts anything.
 */
#include "partitions.h"

/* Bytes at the start of a file that are examined. */
#define EXAMINED_BYTES		(64 * 1024)

/* Number of lines within which the header must stand. */
#define MAX_EXAMINED_LINES	200

/* Number of records after which a file without local notations is taken to have none, unless it has semicolons. */
#define MAX_PLAIN_RECORDS	20

/* A line, or the lines of one record, as split at one delimiter. */
typedef struct LineShape
{
	const char *begin;
	char		delimiter;
	int			fields;
	int			filled;			/* Number of fields that are not blank. */
	int			values;			/* Number of fields that are numbers or dates. */
	int			names;			/* Number of fields that are names of columns, counted up to Examination.enough. */
	bool		begins_with_value;	/* Whether the first filled field is a number or a date. */
	bool		is_comment;
	bool		follows_empty_line;
	bool		blank_after;	/* Whether a blank follows every delimiter. */
	bool		blank_before;	/* Whether a blank precedes every delimiter. */
} LineShape;

typedef struct Examination
{
	const HtableFileTable *table;
	HtableFileTextBuffer *text;
	HtableCsvForm *form;
	int			enough;			/* Number of column names that make a line the header; 0 for an import. */
} Examination;

/* A line that may be the header. */
typedef struct HeaderCandidate
{
	LineShape	line;			/* line.begin is NULL if there is none. */
	int			score;			/* The candidate with the highest score wins, and then the earliest. */
	bool		skips_lines;	/* Whether lines that are not empty stand above it. */
	bool		is_doubtful;	/* Whether those lines could be records, so that they must not be skipped. */
	bool		is_unproven;	/* Whether one of them could be the header, which an import must mention. */
} HeaderCandidate;

/* ---- lines ---- */

rc_bytes
htable_trim_blanks_and_quotes(const char *at, Size len, char quote)
{
	for (; len > 0 && (*at == ' ' || *at == '\t' || *at == quote); len--)
		at++;
	while (len > 0 && (at[len - 1] == ' ' || at[len - 1] == '\t' || at[len - 1] == quote))
		len--;
	return (rc_bytes) {(const uint8 *) at, len};
}

/* Sets *field to the field at `at`, without blanks and quotes around it, and returns the character that ends it. */
static const char *
peek_field(const HtableFileOptions *options, char delimiter, const char *at, rc_bytes *field)
{
	const char *end = at + strspn(at, delimiter != ' ' ? " " : "");
	char		quote = options->quote[0];

	if (quote != '\0' && *end == quote)
	{
		const char *close = end + 1;

		while (*close != '\0' && (*close != quote || (close[1] == quote && options->escape[0] == quote)))
			close += *close == options->escape[0] && close[1] != '\0' ? 2 : 1;
		end = *close == quote ? close : end;
	}
	end += strcspn(end, (char[]) {'\r', '\n', delimiter, '\0'});
	*field = htable_trim_blanks_and_quotes(at, end - at, quote);
	return end;
}

static bool
is_within_examined_text(const HtableFileTextBuffer *text, const char *at)
{
	return at < text->end && at < text->at + EXAMINED_BYTES;
}

/* Describes the next line from *at on that has a filled field, and advances *at.  Returns false if there is none. */
static bool
peek_line(const Examination *exam, char delimiter, const char **at, LineShape *line)
{
	for (int empty_lines = 0; is_within_examined_text(exam->text, *at); empty_lines++)
	{
		const char *end = *at - 1;

		*line = (LineShape) {*at, delimiter, .is_comment = (*at)[0] == '#' && (*at)[1] != delimiter,
							 .follows_empty_line = empty_lines > 0, .blank_after = true, .blank_before = true};
		do
		{
			rc_bytes	field;

			end = peek_field(&exam->form->options, delimiter, end + 1, &field);
			line->fields++;
			line->filled += field.len > 0;
			line->values += field.len > 0 && !(htable_notation_of_text(field) & HTABLE_NOTATION_TEXT);
			line->begins_with_value |= line->filled == 1 && line->values == 1;
			for (int i = 0; i < exam->table->nfields && line->names < exam->enough; i++)
				line->names += htable_equal_ignoring_case(field, exam->table->field_names[i]);
			line->blank_after &= *end == delimiter ? end[1] == ' ' : line->fields > 1;
			line->blank_before &= *end == delimiter ? end > line->begin && end[-1] == ' ' : line->fields > 1;
		} while (*end == delimiter);
		*at = end + (end[0] == '\r' && end[1] == '\n') + (end[0] != '\0');
		if (line->filled > 0)
			return end < exam->text->at + EXAMINED_BYTES;
	}
	return false;
}

/* ---- the header ---- */

/* Returns whether a line above the header is no record: it has another width, is half empty, or has a sentence. */
static bool
is_title(const LineShape *line, const LineShape *header)
{
	return line->is_comment || line->fields != header->fields ||
		(2 * line->filled <= header->filled && !line->begins_with_value) || (line->blank_after && !header->blank_after);
}

/* Returns the first line with enough names of columns, or else the first with any. */
static HeaderCandidate
find_header_by_names(const Examination *exam, char delimiter, LineShape *lines)
{
	HeaderCandidate best = {0};
	const char *at = exam->text->at;

	for (int n = 0; n < MAX_EXAMINED_LINES && best.score < 2 && peek_line(exam, delimiter, &at, &lines[n]); n++)
	{
		int			score = lines[n].names >= exam->enough && !lines[n].is_comment ? 2 : lines[n].names > 0;

		if (score <= best.score)
			continue;
		best = (HeaderCandidate) {lines[n], score, n > 0};
		for (int i = 0; i < n; i++)
			best.is_doubtful |= !is_title(&lines[i], &lines[n]);
	}
	return best;
}

/* Returns the number of fields, above one, that most lines have; of equally frequent numbers the later one. */
static int
usual_field_count(const LineShape *lines, int n)
{
	int			usual = 0;

	for (int i = 0, most = 0; i < n; i++)
	{
		int			equal = 0;

		for (int j = 0; j <= i; j++)
			equal += lines[j].fields == lines[i].fields && lines[j].fields > 1 && !lines[j].is_comment;
		if (equal >= Max(most, 1))
		{
			most = equal;
			usual = lines[i].fields;
		}
	}
	return usual;
}

/*
 * Returns the first line with the usual number of fields, or a later, fuller one below titles that are as wide.  A line
 * is proven to be a header if it has no numbers or dates, while the next line has.
 */
static HeaderCandidate
find_header_by_shape(const Examination *exam, char delimiter, LineShape *lines)
{
	const char *at = exam->text->at;
	int			n = 0;
	int			width;
	int			header = -1;
	int			fullest = -1;
	int			regular = 0;
	bool		is_proven;
	HeaderCandidate found;

	while (n < MAX_EXAMINED_LINES && peek_line(exam, delimiter, &at, &lines[n]))
		n++;
	width = usual_field_count(lines, n);
	for (int i = 0; i < n; i++)
	{
		if (lines[i].fields != width)
			continue;
		regular++;
		header = header < 0 ? i : header;
		if (!lines[i].is_comment && (fullest < 0 || lines[i].filled > lines[fullest].filled ||
									 (fullest == i - 1 && lines[fullest].blank_after && !lines[i].blank_after)))
			fullest = i;
	}
	if (header < 0 || 2 * regular <= n - header)
		return (HeaderCandidate) {0};
	/* A single first field without a name is the index that pandas writes, and no sign of a title. */
	is_proven = fullest + 1 < n && lines[fullest + 1].values > 0;
	if (fullest > header && lines[fullest].values == 0 && is_title(&lines[header], &lines[fullest]) &&
		(is_proven || lines[header].filled == 1) && (width > 2 || lines[header].begin[0] != delimiter))
		header = fullest;
	if (header + 1 < n && lines[header + 1].fields != width)
		return (HeaderCandidate) {0};
	is_proven = (header + 1 < n && lines[header + 1].values > 0) || lines[header].follows_empty_line;
	found = (HeaderCandidate) {lines[header], 1, header > 0};
	for (int i = 0; i < header; i++)
	{
		if (lines[i].is_comment)
			continue;
		/* Names that lack only one field are a header too: R leaves out that of its row names. */
		if (lines[header].values > 0 || (i == header - 1 && lines[i].filled == width - 1 && width > 2 &&
										 lines[i].values == 0 && !lines[i].blank_after &&
										 !lines[header].follows_empty_line))
			return (HeaderCandidate) {0};
		/* Under the table's own delimiter, a line of one field and wider ones are no file of one column. */
		found.is_unproven |= !is_proven;
		found.is_doubtful |= !is_title(&lines[i], &lines[header]) ||
			(!is_proven && (lines[i].filled > 1 ||
							(delimiter != exam->form->options.delimiter[0] && lines[i].fields != width)));
	}
	return found;
}

static bool
can_be_delimiter(const HtableFileOptions *options, char c)
{
	return c != options->quote[0] && c != options->escape[0] && strchr(options->null, c) == NULL;
}

char *
htable_format_delimiter(char delimiter)
{
	return delimiter == '\t' ? "E'\\t'" : delimiter == '\x01' ? "E'\\x01'" : psprintf("'%c'", delimiter);
}

/* Returns a hint that names the options with which the candidate would be read as the header. */
static const char *
hint_for_header(const Examination *exam, const HeaderCandidate *header)
{
	const HtableFileTextBuffer *text = exam->text;
	int64		line = text->line + htable_text_count_lines(text->at, header->line.begin);
	const char *delimiter = htable_format_delimiter(header->line.delimiter);
	bool		is_other = header->line.delimiter != exam->form->options.delimiter[0];

	if (!header->skips_lines)
		return psprintf("Set the option delimiter %s.", delimiter);
	return psprintf("If the header is in line " INT64_FORMAT ", set the option skip_lines '" INT64_FORMAT "'%s%s.",
					line, line - 1, is_other ? " and delimiter " : "", is_other ? delimiter : "");
}

/* Finds the header under each usual delimiter, and goes to the best one that the options permit. */
static void
go_to_header(const Examination *exam, bool is_delimiter_known)
{
	HtableFileOptions *options = &exam->form->options;
	char		own = options->delimiter[0];
	const char *delimiters = psprintf("%c%s", own, HTABLE_USUAL_DELIMITERS);
	LineShape  *lines = palloc_array(LineShape, MAX_EXAMINED_LINES);
	HeaderCandidate best = {0};

	for (const char *c = delimiters; *c != '\0'; c++)
	{
		HeaderCandidate found;

		if (*c == own ? c > delimiters :
			!can_be_delimiter(options, *c) || (exam->enough == 0 && (is_delimiter_known || *c == '\x01')))
			continue;
		found = exam->enough > 0 ? find_header_by_names(exam, *c, lines) : find_header_by_shape(exam, *c, lines);
		if (found.score > best.score || (found.score == best.score && found.line.begin < best.line.begin))
			best = found;
		else if (exam->enough == 0 && found.score > 0 && found.line.begin == best.line.begin &&
				 *c != best.line.delimiter && found.line.fields >= best.line.fields)
			exam->form->doubt = hint_for_header(exam, &found);
		if (best.score == 2 && !best.skips_lines)
			break;
	}
	pfree(lines);
	if (best.score == 0)
		return;
	if ((best.line.delimiter != own && is_delimiter_known) ||
		(best.skips_lines && (best.is_doubtful || options->skip_lines_is_given)))
	{
		exam->form->doubt = hint_for_header(exam, &best);
		return;
	}
	if (best.is_unproven)
		exam->form->doubt = "If the first line is the header, and no title, set the option skip_lines '0'.";
	options->delimiter = psprintf("%c", best.line.delimiter);
	exam->form->blank_after = best.line.blank_after;
	exam->form->blank_before = best.line.blank_before && best.line.blank_after;
	htable_text_consume(exam->text, best.line.begin - exam->text->at);
	if (best.skips_lines || options->skip_lines > 0)
		options->skip_lines = (int) (exam->text->line - 1);
}

/* Consumes a first line such as "sep=;", by which a file tells Excel its delimiter.  Returns whether there is one. */
static bool
consume_separator_line(const Examination *exam)
{
	HtableFileOptions *options = &exam->form->options;
	const char *at = exam->text->at;
	Size		len = strcspn(at, "\r\n");
	bool		is_quoted = at[0] == '"';
	bool		ended;

	if (options->skip_lines_is_given || len != strlen("sep=;") + 2 * is_quoted ||
		pg_strncasecmp(at + is_quoted, "sep=", 4) != 0 || !can_be_delimiter(options, at[is_quoted + 4]))
		return false;
	if (!options->delimiter_is_given)
		options->delimiter = pnstrdup(at + is_quoted + 4, 1);
	options->skip_lines = 1;
	htable_text_consume_line(exam->text, len, &ended);
	return true;
}

HtableCsvForm *
htable_examine_csv_start(const HtableFileReadState *read, HtableFileTextBuffer *text)
{
	const HtableFileTable *table = read->table;
	Examination exam = {table, text, palloc0(sizeof(HtableCsvForm))};
	bool		names_delimiter;

	exam.form->options = *table->options;
	for (int i = 0; i < table->nfields && exam.enough < 2; i++)
		exam.enough += !read->in_path[i] && !htable_column_is_partition_only(table, i);
	htable_text_read_ahead(text, EXAMINED_BYTES);
	/* A table that needs no field, or that shows whole lines in one column, has nothing to tell a title by. */
	if (table->rel != NULL && exam.enough < (table->options->header == HTABLE_HEADER_OFF ? 2 : 1))
		return exam.form;
	names_delimiter = consume_separator_line(&exam);
	if (table->options->header != HTABLE_HEADER_OFF)
		go_to_header(&exam, names_delimiter || table->options->delimiter_is_given);
	return exam.form;
}

/* ---- numbers and dates ---- */

void
htable_examine_csv_values(HtableCsvForm *form, const HtableFileTextBuffer *text, const HtableFileType **types,
						  int nfields)
{
	char		delimiter = form->options.delimiter[0];
	const char *at = text->at;
	int			undecided = 0;
	int			seen = 0;

	/* Stop as soon as the values have shown the default notations. */
	for (int i = 0; i < nfields; i++)
		undecided |= types[i] == NULL ? 0 : types[i]->kind == HTABLE_FILE_FRACTION ? HTABLE_NOTATION_POINT :
			types[i]->kind == HTABLE_FILE_DATE ? HTABLE_NOTATION_YEAR_FIRST : 0;
	for (int n = 0; is_within_examined_text(text, at); n++)
	{
		int			in_record = 0;
		int			fields = 0;

		if (!(seen & HTABLE_NOTATIONS_LOCAL) && n > 0 &&
			((n >= MAX_PLAIN_RECORDS && delimiter != ';') || (seen & undecided) == undecided))
			break;
		do
		{
			rc_bytes	field;

			at = peek_field(&form->options, delimiter, at + (fields > 0), &field);
			if (fields < nfields && types[fields] != NULL)
				in_record |= htable_notation_of_text(field);
			fields++;
		} while (*at == delimiter);
		if (fields == nfields && at < text->at + EXAMINED_BYTES)
			seen |= in_record;
		at += strspn(at, "\r\n");
	}
	htable_adopt_proven_notations(&form->options, seen);
}
