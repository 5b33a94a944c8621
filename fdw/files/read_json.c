/*
 * read_json.c
 *		Reads the records of JSON files.
 *
 * A file's beginning tells its layout, since people give all of them either extension.  Only JSON lines can be read
 * on behind a malformed record.  In the other layouts nothing tells where the next record begins.
 */
#include "files.h"

#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"

/* The layout is chosen from at most so many bytes of a first line that has several values. */
#define SHORT_LINE		(64 * 1024)

typedef enum Layout
{
	LAYOUT_LINES,
	LAYOUT_ARRAY,				/* The records are the items of an array. */
	LAYOUT_SEQUENCE				/* Objects follow each other, over any number of lines. */
} Layout;

typedef struct JsonReader
{
	HtableFileText *text;
	Layout		layout;
	bool		in_array;
	bool		has_one_record;
	HtableJsonParts members;

	/* Most records have the members of the one before, so the match of these names is kept. */
	MemoryContext shape_context;
	rc_bytes   *shape;
	int			nshape;
	int		   *sources;
} JsonReader;

/* ---- finding records ---- */

static inline bool
is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* Returns the offset of the first character from an offset on that is no white space. */
static Size
pass_space(HtableFileText *text, Size offset)
{
	while (is_space(htable_text_peek(text, offset)))
		offset++;
	return offset;
}

/* Takes white space, and the byte-order marks of files that were joined.  It returns the next character. */
static char
skip_space(HtableFileText *text)
{
	for (;;)
	{
		char		c = htable_text_peek(text, 0);

		if (is_space(c))
			htable_text_take(text, strspn(text->at, " \t\r\n"));
		else if (c == BYTE_ORDER_MARK[0] && strncmp(text->at, BYTE_ORDER_MARK, 3) == 0)
			htable_text_take(text, 3);
		else
			return c;
	}
}

/* Returns the offset behind a string, or that of the line end at which it breaks off. */
static Size
pass_string(HtableFileText *text, Size offset, bool *whole)
{
	for (offset++;; offset += 2)
	{
		offset = htable_text_find(text, offset, "\"\\\r\n");
		if (text->at[offset] != '\\' || htable_text_peek(text, offset + 1) == '\0')
			break;
	}
	*whole = text->at[offset] == '"';
	return offset + (*whole || text->at[offset] == '\\');
}

/* Returns the length of the value that the text begins with, by its brackets alone.  The parser checks the rest. */
static Size
measure_value(HtableFileText *text, bool in_one_line, bool *whole)
{
	Size		offset = 0;
	int64		depth = 0;

	*whole = true;
	if (text->at[0] != '{' && text->at[0] != '[' && text->at[0] != '"')
		return htable_text_find(text, 1, ",]} \t\r\n");
	do
	{
		char		c;

		offset = htable_text_find(text, offset, in_one_line ? "\"{}[]\r\n" : "\"{}[]");
		c = text->at[offset];
		if (c == '"')
			offset = pass_string(text, offset, whole);
		else if ((*whole = c != '\0' && !is_space(c)))
		{
			depth += c == '{' || c == '[' ? 1 : -1;
			offset++;
		}
	} while (*whole && depth > 0);
	return offset;
}

/* Returns whether the first line is short, and the next that is not blank begins with an object. */
static bool
has_object_in_next_line(HtableFileText *text)
{
	Size		offset = 0;

	while (offset < SHORT_LINE && strchr("\r\n", htable_text_peek(text, offset)) == NULL)
		offset++;
	return offset < SHORT_LINE && htable_text_peek(text, pass_space(text, offset)) == '{';
}

/* With the format "jsonl", a first line that looks like another layout is a bad record if JSON lines follow it. */
static Layout
choose_layout(HtableFileText *text, bool prefers_lines)
{
	char		first = skip_space(text);
	char		next = htable_text_peek(text, pass_space(text, first != '\0'));
	bool		lines_follow = prefers_lines && has_object_in_next_line(text);
	bool		whole;
	Size		len;

	if (first == '[' && lines_follow)
	{
		measure_value(text, true, &whole);
		return whole ? LAYOUT_LINES : LAYOUT_ARRAY;
	}
	if (first == '[')
		return !prefers_lines || next == '{' || next == ']' || next == '\0' ? LAYOUT_ARRAY : LAYOUT_LINES;
	if (first != '{' || lines_follow)
		return prefers_lines ? LAYOUT_LINES : LAYOUT_SEQUENCE;
	len = measure_value(text, true, &whole);
	if (!whole)
		return prefers_lines && pass_space(text, 1) < len ? LAYOUT_LINES : LAYOUT_SEQUENCE;
	while (htable_text_peek(text, len) == ' ' || text->at[len] == '\t')
		len++;
	return text->at[len] == '{' ? LAYOUT_SEQUENCE : LAYOUT_LINES;
}

static void *
json_begin(HtableFileRead *read)
{
	JsonReader *reader = palloc0(sizeof(JsonReader));
	bool		prefers_lines = read->table->options->format == HTABLE_FORMAT_JSONL;

	reader->text = htable_text_open(read);
	reader->layout = choose_layout(reader->text, prefers_lines);
	htable_json_parts_init(&reader->members);
	reader->shape_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw JSON names", ALLOCSET_SMALL_SIZES);
	reader->nshape = -1;
	reader->sources = palloc(read->table->nfields * sizeof(int));
	return reader;
}

static void
refuse_character(HtableFileRead *read, HtableFileText *text, const char *expected)
{
	read->line = text->line;
	htable_file_fault(NULL, ERRCODE_INVALID_TEXT_REPRESENTATION, NULL,
					  psprintf("invalid JSON: expected %s, but found \"%s\"", expected,
							   htable_file_show((rc_bytes) {(const uint8 *) text->at, strcspn(text->at, "\r\n")})));
}

/* Goes to the next item.  Several arrays may follow each other, as in files that were joined. */
static bool
find_item(HtableFileRead *read, JsonReader *reader)
{
	HtableFileText *text = reader->text;

	for (;;)
	{
		char		c = skip_space(text);
		bool		begins = !reader->in_array;

		if (c == '\0' && begins)
			return false;
		if (c != '\0' && (begins ? c != '[' : c != ',' && c != ']'))
			refuse_character(read, text, begins ? "the end of the file" : "\",\" or \"]\"");
		htable_text_take(text, c != '\0');
		reader->in_array = c != ']';
		if (!reader->in_array)
			continue;
		if ((c = skip_space(text)) == '\0')
		{
			read->line = text->line;
			htable_file_cut_short("Its array has no end.");
		}
		if (c != ']' || !begins)
			return true;
	}
}

/* *is_last tells that the file ends right behind the record. */
static bool
find_record(HtableFileRead *read, JsonReader *reader, bool *is_last)
{
	HtableFileText *text = reader->text;
	bool		whole;
	Size		len;

	if (reader->layout == LAYOUT_ARRAY ? !find_item(read, reader) : skip_space(text) == '\0')
		return false;
	read->number++;
	read->line = text->line;
	len = reader->layout == LAYOUT_LINES ? htable_text_find(text, 0, "\r\n") : measure_value(text, false, &whole);
	if (unlikely(read->number == 1))
		reader->has_one_record = htable_text_peek(text, pass_space(text, len)) == '\0';
	if (reader->layout == LAYOUT_LINES)
	{
		read->record = htable_text_take_line(text, len, &whole);
		*is_last = !whole;
		while (is_space(read->record.data[read->record.len - 1]))
			read->record.len--;
		return true;
	}
	read->record = htable_text_take(text, len);
	*is_last = !whole && text->at == text->end;
	return true;
}

/* ---- fields ---- */

static bool
has_last_shape(const JsonReader *reader)
{
	if (reader->members.n != reader->nshape)
		return false;
	for (int i = 0; i < reader->nshape; i++)
	{
		if (!rc_bytes_equal(reader->members.names[i], reader->shape[i]))
			return false;
	}
	return true;
}

static void
match_members(const HtableFileTable *table, JsonReader *reader)
{
	const HtableJsonParts *members = &reader->members;
	MemoryContext caller = MemoryContextSwitchTo(reader->shape_context);

	MemoryContextReset(reader->shape_context);
	htable_fields_match(table->field_names, table->nfields, members->names, members->n, reader->sources);
	reader->shape = palloc(members->n * sizeof(rc_bytes));
	for (int i = 0; i < members->n; i++)
		reader->shape[i] = htable_bytes_copy(members->names[i]);
	reader->nshape = members->n;
	MemoryContextSwitchTo(caller);
}

/* A response of the form {"data": [{...}, ...]} would otherwise be one row of NULLs. */
static void
refuse_wrapper(const HtableFileTable *table, const JsonReader *reader)
{
	for (int i = 0; i < table->nfields; i++)
	{
		if (reader->sources[i] != HTABLE_FIELD_ABSENT)
			return;
	}
	for (int i = 0; i < reader->members.n && table->nfields > 0; i++)
	{
		const char *value = (const char *) reader->members.values[i].data;
		char	   *name = htable_file_show(reader->members.names[i]);

		if (value[0] == '[' && value[1 + strspn(value + 1, " \t\r\n")] == '{')
			htable_file_fault(NULL, ERRCODE_BAD_COPY_FILE_FORMAT,
							  psprintf("Declare a column \"%s\" of type jsonb, and expand it by jsonb_to_recordset.", name),
							  psprintf("record has none of the table's fields, but an array \"%s\" of objects", name));
	}
}

static void
set_fields(HtableFileRead *read, JsonReader *reader)
{
	const HtableFileTable *table = read->table;

	if (!has_last_shape(reader))
		match_members(table, reader);
	if (unlikely(reader->has_one_record))
		refuse_wrapper(table, reader);
	for (int i = 0; i < table->nfields; i++)
	{
		const HtableFileColumn *column = &table->fields[i];
		int			source = reader->sources[i];
		HtableBadValue room;
		HtableBadValue *bad;
		NullableDatum value;

		if (!column->wanted || source == HTABLE_FIELD_ABSENT)
			continue;
		bad = htable_file_converts(read, column, &room);
		htable_file_converted(read, source >= 0 ? htable_json_value(column->type, reader->members.values[source], &value, bad) :
							  htable_fields_ambiguous(table->field_names[i], bad), &value, bad);
	}
}

static bool
json_next(HtableFileRead *read, void *state)
{
	JsonReader *reader = state;
	HtableBadValue bad;
	bool		is_last;
	bool		ends_early;

	if (!find_record(read, reader, &is_last))
		return false;
	if (unlikely(!htable_json_split(read->record, &reader->members, &ends_early, &bad)))
	{
		if (is_last && ends_early && read->record.data[0] == '{')
			htable_file_cut_short("Its last record has no end.");
		if (reader->layout != LAYOUT_LINES)
			htable_file_fault(NULL, bad.sqlerrcode,
							  read->number == 1 && read->record.data[0] != '{' ? "The option \"skip_lines\" passes over a title. The format \"jsonl\" reads on behind a bad line." : NULL,
							  bad.message);
		htable_file_bad_record(read, bad.sqlerrcode,
							   read->number == 1 && read->record.data[0] != '{' ? "The option \"skip_lines\" passes over a title." :
							   read->number == 1 && ends_early ? "The format \"json\" reads records of several lines." : NULL, bad.message);
	}
	else if (likely(read->record.data[0] == '{'))
		set_fields(read, reader);
	else if (read->table->nfields > 0)
		htable_file_bad_record(read, ERRCODE_BAD_COPY_FILE_FORMAT, "A table without fields shows any value in a column \":record\".", "record is no JSON object");
	return true;
}

const HtableFileReader htable_json_reader = {json_begin, json_next};
