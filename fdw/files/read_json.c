/*
 * read_json.c
 *		Reads the records of JSON files.
 *
 * The layout is detected from a file's beginning, since either file extension is used for all layouts.  Only JSON lines
 * can be resumed after a malformed record; in the other layouts nothing tells where the next record begins.
 */
#include "files.h"

#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"

/*
 * Maximum bytes of a first line that are searched to detect the layout.  An invalid object above this size is also not
 * measured again for each of its lines.
 */
#define MAX_LAYOUT_LOOKAHEAD_BYTES		(64 * 1024)

typedef enum JsonLayout
{
	LAYOUT_LINES,				/* One record per line (JSON lines). */
	LAYOUT_ARRAY,				/* The records are the items of a top-level array. */
	LAYOUT_SEQUENCE				/* Concatenated objects, each over any number of lines. */
} JsonLayout;

typedef struct JsonReader
{
	HtableFileTextBuffer *text;
	JsonLayout		layout;
	bool		in_array;
	bool		object_follows;		/* Whether another object follows on the same line as the previous record. */
	/* Lines below this number belong to a long invalid object, so a record that starts in them may not span lines. */
	int64		broken_until;
	HtableJsonParts members;
	int		   *sources;
} JsonReader;

/* ---- finding records ---- */

static inline bool
is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* Returns the offset of the first non-whitespace character at or after `offset`. */
static Size
offset_after_space(HtableFileTextBuffer *text, Size offset)
{
	while (is_space(htable_text_peek(text, offset)))
		offset++;
	return offset;
}

/* Consumes white space and the byte-order marks of concatenated files.  Returns the next character. */
static char
skip_space(HtableFileTextBuffer *text)
{
	for (;;)
	{
		char		c = htable_text_peek(text, 0);

		if (is_space(c))
			htable_text_consume(text, strspn(text->at, " \t\r\n"));
		else if (c == BYTE_ORDER_MARK[0] && strncmp(text->at, BYTE_ORDER_MARK, 3) == 0)
			htable_text_consume(text, 3);
		else
			return c;
	}
}

/*
 * Returns the offset after the JSON string at `offset`, or of the line end at which the string breaks off.  Sets *whole
 * to whether the string was closed.
 */
static Size
offset_after_string(HtableFileTextBuffer *text, Size offset, bool *whole)
{
	for (offset++;; offset += 2)
	{
		offset = htable_text_find_any_char(text, offset, "\"\\\r\n");
		if (text->at[offset] != '\\' || htable_text_peek(text, offset + 1) == '\0')
			break;
	}
	*whole = text->at[offset] == '"';
	return offset + (*whole || text->at[offset] == '\\');
}

static bool
json_value_may_begin_at(const HtableFileTextBuffer *text, Size offset)
{
	while (offset > 0 && is_space(text->at[offset - 1]))
		offset--;
	return offset == 0 || strchr(":,[", text->at[offset - 1]) != NULL;
}

/* Returns the length of the JSON value at text->at, judged by its brackets alone.  The parser checks the rest. */
static Size
json_value_length(HtableFileTextBuffer *text, bool in_one_line, bool *whole)
{
	Size		offset = 0;
	int64		depth = 0;

	*whole = true;
	if (text->at[0] != '{' && text->at[0] != '[' && text->at[0] != '"')
		return htable_text_find_any_char(text, 1, ",]} \t\r\n");
	do
	{
		char		c;

		offset = htable_text_find_any_char(text, offset, in_one_line ? "\"{}[]\r\n" : "\"{}[]");
		c = text->at[offset];
		if (c == '"')
			offset = offset_after_string(text, offset, whole);
		else if ((*whole = c != '\0' && !is_space(c)))
		{
			*whole = c != '{' || json_value_may_begin_at(text, offset);
			depth += c == '{' || c == '[' ? 1 : -1;
			offset++;
		}
	} while (*whole && depth > 0);
	return offset;
}

/*
 * Returns whether the first line is shorter than MAX_LAYOUT_LOOKAHEAD_BYTES, and the next non-blank line begins
 * with an object.
 */
static bool
has_object_in_next_line(HtableFileTextBuffer *text)
{
	Size		offset = 0;

	while (offset < MAX_LAYOUT_LOOKAHEAD_BYTES && strchr("\r\n", htable_text_peek(text, offset)) == NULL)
		offset++;
	return offset < MAX_LAYOUT_LOOKAHEAD_BYTES && htable_text_peek(text, offset_after_space(text, offset)) == '{';
}

/*
 * Detects the file's layout.  With `prefers_lines` (the format "jsonl"), a first line that looks like another layout
 * counts as a malformed record if JSON lines follow it.
 */
static JsonLayout
detect_json_layout(HtableFileTextBuffer *text, bool prefers_lines)
{
	char		first = skip_space(text);
	char		next = htable_text_peek(text, offset_after_space(text, first != '\0'));
	bool		lines_follow = prefers_lines && has_object_in_next_line(text);
	bool		whole;
	Size		len;

	if (first == '[' && lines_follow)
	{
		json_value_length(text, true, &whole);
		return whole ? LAYOUT_LINES : LAYOUT_ARRAY;
	}
	if (first == '[')
	{
		bool		may_hold_records = next == '{' || next == ']' || next == '\0';

		return may_hold_records || !prefers_lines ? LAYOUT_ARRAY : LAYOUT_LINES;
	}
	if (first != '{' || lines_follow)
		return prefers_lines ? LAYOUT_LINES : LAYOUT_SEQUENCE;
	len = json_value_length(text, true, &whole);
	if (!whole && prefers_lines && offset_after_space(text, 1) < len)
		return LAYOUT_LINES;
	if (!whole)
		return LAYOUT_SEQUENCE;
	while (htable_text_peek(text, len) == ' ' || text->at[len] == '\t')
		len++;
	return text->at[len] == '{' ? LAYOUT_SEQUENCE : LAYOUT_LINES;
}

static void *
json_begin(HtableFileReadState *read)
{
	JsonReader *reader = palloc0(sizeof(JsonReader));
	bool		prefers_lines = read->table->options->format == HTABLE_FORMAT_JSONL;

	reader->text = htable_text_open(read);
	reader->layout = detect_json_layout(reader->text, prefers_lines);
	htable_json_parts_init(&reader->members);
	reader->sources = palloc(read->table->nfields * sizeof(int));
	return reader;
}

static void
raise_unexpected_character(HtableFileReadState *read, HtableFileTextBuffer *text, const char *expected)
{
	read->line = text->line;
	htable_file_value_error(NULL, ERRCODE_INVALID_TEXT_REPRESENTATION, NULL,
					  psprintf("invalid JSON: expected %s, but found \"%s\"", expected,
							   htable_excerpt_for_message((rc_bytes) {(const uint8 *) text->at,
																	  strcspn(text->at, "\r\n")})));
}

/*
 * Advances to the next array item, or returns false at the end of the file.  Several arrays may follow each other, as
 * in concatenated files.
 */
static bool
advance_to_next_array_item(HtableFileReadState *read, JsonReader *reader)
{
	HtableFileTextBuffer *text = reader->text;

	for (;;)
	{
		char		c = skip_space(text);
		bool		begins = !reader->in_array;

		if (c == '\0' && begins)
			return false;
		if (begins && c != '[')
			raise_unexpected_character(read, text, "the end of the file");
		if (!begins && c != '\0' && c != ',' && c != ']')
			raise_unexpected_character(read, text, "\",\" or \"]\"");
		htable_text_consume(text, c != '\0');
		reader->in_array = c != ']';
		if (!reader->in_array)
			continue;
		if ((c = skip_space(text)) == '\0')
		{
			read->line = text->line;
			htable_raise_truncated_file("Its array has no end.");
		}
		if (c != ']' || !begins)
			return true;
	}
}

/*
 * Consumes a valid object that shares its line with the next object or, with the format "json", spans several lines.
 * Firehose concatenates records as their producers send them.  Returns false, consuming nothing, otherwise.
 */
static bool
consume_concatenated_object(HtableFileReadState *read, JsonReader *reader)
{
	HtableFileTextBuffer *text = reader->text;
	bool		whole = false;
	bool		in_one_line = read->table->options->format == HTABLE_FORMAT_JSONL || text->line < reader->broken_until;
	Size		len = text->at[0] == '{' ? json_value_length(text, in_one_line, &whole) : 0;
	Size		next = len;
	HtableBadValue bad;
	bool		ignored;

	while (htable_text_peek(text, next) == ' ' || text->at[next] == '\t')
		next++;
	reader->object_follows = whole && (text->at[next] == '{' || strncmp(text->at + next, BYTE_ORDER_MARK, 3) == 0);
	if (!whole || (!reader->object_follows && strchr("\r\n", text->at[next]) == NULL) ||
		!htable_json_split_members((rc_bytes) {(const uint8 *) text->at, len}, &reader->members, &ignored, &bad))
	{
		if (len > MAX_LAYOUT_LOOKAHEAD_BYTES)
			reader->broken_until = Max(reader->broken_until, text->line) +
				htable_text_count_lines(text->at, text->at + len);
		return false;
	}
	read->record = htable_text_consume(text, len);
	return true;
}

/* Consumes the next record according to the layout.  Returns whether the file ends right after it, unterminated. */
static bool
consume_next_record(HtableFileReadState *read, JsonReader *reader)
{
	HtableFileTextBuffer *text = reader->text;
	bool		whole;

	if (reader->layout == LAYOUT_LINES)
	{
		read->record = htable_text_consume_line(text, htable_text_find_any_char(text, 0, "\r\n"), &whole);
		while (is_space(read->record.data[read->record.len - 1]))
			read->record.len--;
		return !whole;
	}
	read->record = htable_text_consume(text, json_value_length(text, false, &whole));
	return !whole && text->at == text->end;
}

/* Consumes the next record, and finds its members as htable_json_split_members does. */
static bool
consume_and_split_record(HtableFileReadState *read, JsonReader *reader, bool *is_last, bool *ends_early,
						 HtableBadValue *bad)
{
	if (unlikely(reader->object_follows) && consume_concatenated_object(read, reader))
		return true;
	*is_last = consume_next_record(read, reader);
	if (likely(htable_json_split_members(read->record, &reader->members, ends_early, bad)))
		return true;
	if (reader->layout != LAYOUT_LINES)
		return false;
	/* Un-consume the line.  That is safe, because the buffer has not moved since the line was consumed. */
	reader->text->at = (char *) read->record.data;
	reader->text->line = read->line;
	if (consume_concatenated_object(read, reader))
		return true;
	consume_next_record(read, reader);
	return false;
}

/* ---- fields ---- */

static void
convert_members_to_columns(HtableFileReadState *read, JsonReader *reader)
{
	const HtableFileTable *table = read->table;

	htable_match_fields_to_columns(read->index, reader->members.names, reader->members.n, reader->sources);
	for (int i = 0; i < table->nfields; i++)
	{
		const HtableFileColumn *column = &table->fields[i];
		int			source = reader->sources[i];
		HtableBadValue bad_buffer;
		HtableBadValue *bad;
		NullableDatum value = {0};
		bool		good;

		if (!column->wanted || source == HTABLE_FIELD_ABSENT)
			continue;
		bad = htable_file_begin_column(read, column, &bad_buffer);
		if (source >= 0)
			good = htable_json_to_datum(column->type, reader->members.values[source], &value, bad);
		else
			good = htable_report_ambiguous_field(table->field_names[i], bad);
		htable_file_end_column(read, good, &value, bad);
	}
}

/* Reports a record that is no valid JSON.  Only in JSON lines can a scan continue after it. */
static void
report_invalid_record(HtableFileReadState *read, const JsonReader *reader, bool ends_early, const HtableBadValue *bad)
{
	bool		may_be_title = read->number == 1 && read->record.data[0] != '{';
	const char *hint = NULL;

	if (reader->layout != LAYOUT_LINES)
	{
		if (may_be_title)
			hint = "The option \"skip_lines\" skips a title. The format \"jsonl\" continues after a bad line.";
		htable_file_value_error(NULL, bad->sqlerrcode, hint, bad->message);
	}
	if (may_be_title)
		hint = "The option \"skip_lines\" skips a title.";
	else if (read->number == 1 && ends_early)
		hint = "The format \"json\" reads records of several lines.";
	htable_file_report_bad_record(read, bad->sqlerrcode, hint, bad->message);
}

static bool
json_next(HtableFileReadState *read, void *state)
{
	JsonReader *reader = state;
	HtableBadValue bad;
	bool		is_last;
	bool		ends_early;

	if (reader->layout == LAYOUT_ARRAY)
	{
		if (!advance_to_next_array_item(read, reader))
			return false;
	}
	else if (skip_space(reader->text) == '\0')
		return false;
	read->number++;
	read->members = &reader->members;
	read->line = reader->text->line;
	if (unlikely(!consume_and_split_record(read, reader, &is_last, &ends_early, &bad)))
	{
		if (is_last && ends_early && read->record.data[0] == '{')
			htable_raise_truncated_file("Its last record has no end.");
		report_invalid_record(read, reader, ends_early, &bad);
	}
	else if (likely(read->record.data[0] == '{'))
		convert_members_to_columns(read, reader);
	else if (read->table->nfields > 0)
		htable_file_report_bad_record(read, ERRCODE_BAD_COPY_FILE_FORMAT,
									  "A table without fields shows any value in a column \":record\".",
									  "record is no JSON object");
	return true;
}

const HtableFileReader htable_json_reader = {json_begin, json_next};
