/*
 * read_csv.c
 *		Reads the records of CSV files.
 *
 * COPY's parser splits a record into its fields.  It gets one well-formed record at a time, because it accepts only
 * one kind of line end, cannot go on behind a bad record, and lets a stray quote swallow the lines up to the next.
 */
#include "partitions.h"

#include "commands/copy.h"
#include "commands/copyfrom_internal.h"
#include "nodes/makefuncs.h"
#include "parser/parse_node.h"

#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"

/* So many lines are searched for the header if the first is none. */
#define MOST_TITLE_LINES	20

typedef struct CsvReader
{
	HtableFileText *text;
	const HtableFileOptions *options;
	char		unquoted_ends[4];	/* These are the quote and the line ends. */
	char		quoted_ends[3];		/* These are the quote and the escape. */
	const char *stray;			/* This says what is wrong with the quotes of the record, or is NULL. */
	bool		is_last;		/* The file ends right behind the record. */
	rc_bytes	header;
	int			nfields;		/* Each record has so many, or any number if this is -1. */
	int		   *sources;
	bool		has_positions;	/* A record has shown whether partition columns have fields. */
} CsvReader;

/* COPY's callback has no argument.  These bytes and a line end have not been given to it yet. */
static rc_bytes offered;

/* ---- finding records ---- */

static bool
is_padding(const CsvReader *reader, char c)
{
	return (c == ' ' || c == '\t') && c != reader->options->delimiter[0];
}

static bool
begins_field(const CsvReader *reader, Size offset)
{
	const char *at = reader->text->at;

	while (offset > 0 && is_padding(reader, at[offset - 1]))
		offset--;
	return offset == 0 || at[offset - 1] == reader->options->delimiter[0];
}

static bool
ends_field(const CsvReader *reader, Size offset)
{
	char		c;

	while (is_padding(reader, c = htable_text_peek(reader->text, offset)))
		offset++;
	return c == reader->options->delimiter[0] || c == '\r' || c == '\n' || c == '\0';
}

/* Returns the offset behind the quote that ends a quoted field. */
static Size
pass_quoted(const CsvReader *reader, Size offset)
{
	HtableFileText *text = reader->text;
	char		quote = reader->options->quote[0];
	char		escape = reader->options->escape[0];

	for (offset++;;)
	{
		char		c;
		char		next;

		offset = htable_text_find(text, offset, reader->quoted_ends);
		if ((c = text->at[offset]) == '\0')
			htable_file_cut_short("A quoted field has no end.");
		next = htable_text_peek(text, ++offset);
		if (c == escape && (next == quote || next == escape))
			offset++;
		else if (c == quote)
			return offset;
	}
}

/* Returns the length of the next record.  One with a stray quote ends with its line. */
static Size
measure_record(CsvReader *reader, bool *has_quotes)
{
	HtableFileText *text = reader->text;
	Size		offset = 0;

	reader->stray = NULL;
	*has_quotes = false;
	for (;;)
	{
		offset = htable_text_find(text, offset, reader->unquoted_ends);
		if (likely(text->at[offset] != reader->options->quote[0]))
			return offset;
		*has_quotes = true;
		if (!begins_field(reader, offset))
			reader->stray = "record has a quote within an unquoted field";
		else if (!ends_field(reader, offset = pass_quoted(reader, offset)))
			reader->stray = "record has text behind the end of a quoted field";
		if (reader->stray != NULL)
			return htable_text_find(text, offset, "\r\n");
	}
}

static bool
is_blank_line(const CsvReader *reader, rc_bytes line)
{
	while (line.len > 0 && is_padding(reader, line.data[line.len - 1]))
		line.len--;
	return line.len == 0;
}

static bool
find_record(HtableFileRead *read, CsvReader *reader)
{
	HtableFileText *text = reader->text;

	do
	{
		bool		has_quotes;
		bool		ended;
		Size		len;

		if (htable_text_peek(text, 0) == BYTE_ORDER_MARK[0] && strncmp(text->at, BYTE_ORDER_MARK, 3) == 0)
			htable_text_take(text, 3);
		if (htable_text_peek(text, 0) == '\0')
			return false;
		read->line = text->line;
		len = measure_record(reader, &has_quotes);
		/* The line end must be there before any text is taken, since reading it would move that. */
		if (text->at[len] == '\r')
			htable_text_peek(text, len + 1);
		if (has_quotes && text->at[len] != '\0')
		{
			read->record = htable_text_take(text, len);
			text->at += text->at[0] == '\r' && text->at[1] == '\n' ? 2 : 1;
			text->line++;
			ended = true;
		}
		else
			read->record = htable_text_take_line(text, len, &ended);
		reader->is_last = !ended;
	} while (is_blank_line(reader, read->record));
	return true;
}

/* ---- COPY's parser ---- */

static int
offer_record(void *to, int least, int most)
{
	int			len = (int) Min(offered.len, most);

	if (offered.data == NULL)
		return 0;
	memcpy(to, offered.data, len);
	offered = (rc_bytes) {offered.data + len, offered.len - len};
	if (len < most)
	{
		((char *) to)[len++] = '\n';
		offered.data = NULL;
	}
	return len;
}

static DefElem *
copy_option(char *name, const char *value)
{
	return makeDefElem(name, (Node *) makeString(pstrdup(value)), -1);
}

/* With the encoding SQL_ASCII it converts nothing, so the fields remain UTF-8. */
static CopyFromState
begin_copy(const HtableFileRead *read)
{
	const HtableFileOptions *options = read->table->options;
	MemoryContext caller = MemoryContextSwitchTo(read->scan_context);
	List	   *given = list_make5(copy_option("format", "csv"), copy_option("encoding", "SQL_ASCII"), copy_option("delimiter", options->delimiter),
								   copy_option("quote", options->quote), copy_option("escape", options->escape));
	CopyFromState copy = BeginCopyFrom(make_parsestate(NULL), read->table->rel, NULL, NULL, false, offer_record, NIL,
									   lappend(given, copy_option("null", options->null)));

	COMPAT_COPY_NO_READ_AHEAD(copy);
	MemoryContextSwitchTo(caller);
	return copy;
}

static void
csv_end(HtableFileRead *read)
{
	if (read->kept != NULL)
		EndCopyFrom(read->kept);
	read->kept = NULL;
}

/* Returns the number of fields, of which those that equal the null string are NULL. */
static int
split_record(HtableFileRead *read, const CsvReader *reader, char ***fields)
{
	int			n = 0;

	if (read->table->nfields == 0)
		return 0;
	offered = read->record;
	/* Before PostgreSQL 18, COPY takes this line for the end of its data unless it is quoted. */
	if (unlikely(offered.len == 2 && memcmp(offered.data, "\\.", 2) == 0))
	{
		*fields = palloc(sizeof(char *));
		(*fields)[0] = strcmp(reader->options->null, "\\.") == 0 ? NULL : "\\.";
		return 1;
	}
	if (!NextCopyFromRawFields(read->kept, fields, &n))
		elog(ERROR, "the parser of COPY has ended before the file");
	return n;
}

/* ---- the header ---- */

static rc_bytes
bare_name(const char *at, Size len, char quote)
{
	for (; len > 0 && (*at == ' ' || *at == '\t' || *at == quote); len--)
		at++;
	while (len > 0 && (at[len - 1] == ' ' || at[len - 1] == '\t' || at[len - 1] == quote))
		len--;
	return (rc_bytes) {(const uint8 *) at, len};
}

/* Splits a line at a character without regard to quotes, which suffices for a hint.  It returns the number of parts. */
static int
try_delimiter(const HtableFileTable *table, rc_bytes line, char delimiter, int *known)
{
	const char *end = (const char *) line.data + line.len;
	int			parts = 0;

	*known = 0;
	for (const char *at = (const char *) line.data; at <= end; parts++)
	{
		const char *next = memchr(at, delimiter, end - at);
		rc_bytes	name = bare_name(at, (next != NULL ? next : end) - at, table->options->quote[0]);

		for (int i = 0; i < table->nfields; i++)
			*known += htable_same_but_for_case(name, table->field_names[i]);
		at += (next != NULL ? next : end) - at + 1;
	}
	return parts;
}

static const char usual_delimiters[] = ",;\t|";

static char *
show_delimiter(char delimiter)
{
	return delimiter == '\t' ? "E'\\t'" : psprintf("'%c'", delimiter);
}

/* Looks for the line and the delimiter that give the most names of columns. */
static const char *
header_hint(HtableFileRead *read, CsvReader *reader)
{
	char		own = reader->options->delimiter[0];
	rc_bytes	line = read->record;
	int64		number = read->line;
	int64		best_number = 0;
	char		best_delimiter = own;
	int			best = 0;
	bool		ended = true;

	for (int i = 0; i < MOST_TITLE_LINES; i++)
	{
		for (const char *delimiter = psprintf("%c%s", own, usual_delimiters); *delimiter != '\0'; delimiter++)
		{
			int			known;

			try_delimiter(read->table, line, *delimiter, &known);
			if (known > best)
			{
				best = known;
				best_number = number;
				best_delimiter = *delimiter;
			}
		}
		number = reader->text->line;
		line = htable_text_take_line(reader->text, htable_text_find(reader->text, 0, "\r\n"), &ended);
	}
	if (best_number > read->line && best_delimiter != own)
		return psprintf("The header is in line " INT64_FORMAT ". Set the options skip_lines '" INT64_FORMAT "' and delimiter %s.",
						best_number, best_number - 1, show_delimiter(best_delimiter));
	if (best_number > read->line)
		return psprintf("The header is in line " INT64_FORMAT ". Set the option skip_lines '" INT64_FORMAT "'.", best_number, best_number - 1);
	if (best_delimiter != own)
		return psprintf("Set the option delimiter %s.", show_delimiter(best_delimiter));
	return "If the file has no header, set the option header 'off'. If its names differ from the columns', give them in the columns' option \"column\".";
}

static void
refuse_header(HtableFileRead *read, CsvReader *reader, const char *why)
{
	char	   *message = psprintf("header \"%s\" %s", htable_file_show(read->record), why);

	htable_file_fault(NULL, ERRCODE_BAD_COPY_FILE_FORMAT, header_hint(read, reader), message);
}

/* Returns how many columns the record names. */
static int
match_header(HtableFileRead *read, CsvReader *reader)
{
	const HtableFileTable *table = read->table;
	char	  **fields = NULL;
	int			n = split_record(read, reader, &fields);
	rc_bytes   *names = palloc(n * sizeof(rc_bytes));
	int			known = 0;

	for (int i = 0; i < n; i++)
	{
		const char *name = fields[i] != NULL ? fields[i] : reader->options->null;

		names[i] = bare_name(name, strlen(name), ' ');
	}
	reader->nfields = n;
	htable_fields_match(table->field_names, table->nfields, names, n, reader->sources);
	for (int i = 0; i < table->nfields; i++)
	{
		known += reader->sources[i] != HTABLE_FIELD_ABSENT;
		for (int j = 0; j < reader->sources[i]; j++)
		{
			if (rc_bytes_equal(names[j], names[reader->sources[i]]))
				htable_file_fault(NULL, ERRCODE_AMBIGUOUS_COLUMN, "With the options header 'off' and skip_lines '1', fields match columns by position.",
								  psprintf("header has the name \"%s\" twice", htable_file_show(names[j])));
		}
	}
	return known;
}

static bool
is_in_order(const HtableFileRead *read, const CsvReader *reader)
{
	Size		size = read->table->nfields * sizeof(int);
	int		   *positions = palloc(size);

	return htable_partitions_number_fields(read, reader->nfields, positions) == reader->nfields && memcmp(positions, reader->sources, size) == 0;
}

static void
read_header(HtableFileRead *read, CsvReader *reader)
{
	const HtableFileTable *table = read->table;

	if (!find_record(read, reader))
		return;
	reader->header = htable_bytes_copy(read->record);
	if (reader->stray != NULL)
		refuse_header(read, reader, "has a stray quote");
	if (match_header(read, reader) == 0 && table->nfields > 0)
		refuse_header(read, reader, "names none of the table's columns");
	if (reader->options->header == HTABLE_HEADER_MATCH && !is_in_order(read, reader))
		htable_file_fault(NULL, ERRCODE_BAD_COPY_FILE_FORMAT, "With the option header 'on', fields match columns in any order.",
						  psprintf("header \"%s\" does not name the table's columns in their order", htable_file_show(read->record)));
}

static void *
csv_begin(HtableFileRead *read)
{
	CsvReader  *reader = palloc0(sizeof(CsvReader));
	const HtableFileTable *table = read->table;

	if (read->kept == NULL && table->nfields > 0)
		read->kept = begin_copy(read);
	reader->options = table->options;
	reader->text = htable_text_open(read);
	snprintf(reader->unquoted_ends, sizeof(reader->unquoted_ends), "%c\r\n", table->options->quote[0]);
	snprintf(reader->quoted_ends, sizeof(reader->quoted_ends), "%c%c", table->options->quote[0], table->options->escape[0]);
	reader->nfields = table->nfields > 0 ? table->nfields : -1;
	reader->sources = palloc(table->nfields * sizeof(int));
	for (int i = 0; i < table->nfields; i++)
		reader->sources[i] = i;
	if (table->options->header != HTABLE_HEADER_OFF)
		read_header(read, reader);
	return reader;
}

/* ---- records ---- */

/* Returns the hint at another delimiter that gives a record the right number of fields, or NULL. */
static const char *
delimiter_hint(const HtableFileRead *read, const CsvReader *reader)
{
	for (const char *delimiter = usual_delimiters; *delimiter != '\0' && reader->nfields > 1; delimiter++)
	{
		int			ignored;

		if (*delimiter != reader->options->delimiter[0] && try_delimiter(read->table, read->record, *delimiter, &ignored) == reader->nfields)
			return psprintf("Set the option delimiter %s.", show_delimiter(*delimiter));
	}
	return NULL;
}

static void
refuse_stray_quote(HtableFileRead *read, const CsvReader *reader)
{
	const char *hint = delimiter_hint(read, reader);

	htable_file_bad_record(read, ERRCODE_BAD_COPY_FILE_FORMAT,
						   hint != NULL ? hint : "If quotes are written as \\\", set the option escape '\\'. If fields are never quoted, set the option quote E'\\x01'.",
						   reader->stray);
}

static void
refuse_count(HtableFileRead *read, const CsvReader *reader, int n)
{
	const char *hint = delimiter_hint(read, reader);

	if (reader->is_last && n < reader->nfields && hint == NULL)
		htable_file_cut_short("Its last record lacks fields.");
	if (hint == NULL && read->number == 1 && (n < reader->nfields || reader->nfields == 1))
		hint = "The option \"skip_lines\" passes over a title.";
	else if (hint == NULL && n > reader->nfields)
		hint = "A field that contains the delimiter, such as a number with a decimal comma, must be quoted.";
	htable_file_bad_record(read, ERRCODE_BAD_COPY_FILE_FORMAT, hint,
						   psprintf("record has %d field%s, but the %s has %d", n, n == 1 ? "" : "s", reader->header.len > 0 ? "header" : "table", reader->nfields));
}

/* A header that the options do not announce would otherwise be a row. */
static bool
names_all_columns(const HtableFileTable *table, const CsvReader *reader, char **fields)
{
	for (int i = 0; i < table->nfields; i++)
	{
		int			source = reader->sources[i];

		if (source >= 0 && (fields[source] == NULL || !htable_same_but_for_case(htable_text_bytes(fields[source]), table->field_names[i])))
			return false;
	}
	return reader->nfields > 1;
}

static void
set_fields(HtableFileRead *read, const CsvReader *reader, char **fields)
{
	const HtableFileTable *table = read->table;

	for (int i = 0; i < table->nfields; i++)
	{
		const HtableFileColumn *column = &table->fields[i];
		int			source = reader->sources[i];
		const char *field = source >= 0 ? fields[source] : NULL;
		HtableBadValue room;
		HtableBadValue *bad;
		NullableDatum value;

		if (unlikely(field == NULL ? column->options->force_not_null && source >= 0 :
					 column->options->force_null && strcmp(field, reader->options->null) == 0))
			field = field == NULL ? reader->options->null : NULL;
		read->in_record[column->index] = source >= 0;
		if (!column->wanted || (field == NULL && source != HTABLE_FIELD_AMBIGUOUS))
			continue;
		bad = htable_file_converts(read, column, &room);
		htable_file_converted(read, source >= 0 ? htable_file_value(column->type, htable_text_bytes(field), HTABLE_SPELLED_BY_ANYONE, &value, bad) :
							  htable_fields_ambiguous(table->field_names[i], bad), &value, bad);
	}
}

static bool
fits(HtableFileRead *read, CsvReader *reader, int n)
{
	if (unlikely(!reader->has_positions) && reader->header.len == 0 && reader->nfields >= 0)
		reader->nfields = htable_partitions_number_fields(read, n, reader->sources);
	reader->has_positions |= n == reader->nfields;
	return n == reader->nfields || reader->nfields < 0;
}

static bool
csv_next(HtableFileRead *read, void *state)
{
	CsvReader  *reader = state;
	char	  **fields = NULL;
	int			n;

	read->number++;
	if (!find_record(read, reader))
		return false;
	if (unlikely(reader->stray != NULL))
		refuse_stray_quote(read, reader);
	else if (unlikely(reader->nfields > 1 && rc_bytes_equal(read->record, reader->header)))
		htable_file_bad_record(read, ERRCODE_BAD_COPY_FILE_FORMAT, NULL, "record repeats the header");
	else if (unlikely(!fits(read, reader, n = split_record(read, reader, &fields))))
		refuse_count(read, reader, n);
	else if (unlikely(read->number == 1 && reader->header.len == 0 && names_all_columns(read->table, reader, fields)))
		htable_file_bad_record(read, ERRCODE_BAD_COPY_FILE_FORMAT, "Set the option header 'on'.", "record has the names of the table's columns");
	else
		set_fields(read, reader, fields);
	return true;
}

const HtableFileReader htable_csv_reader = {csv_begin, csv_next, csv_end};
