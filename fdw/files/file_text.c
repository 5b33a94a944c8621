/*
 * file_text.c
 * Provides a file to the JSON and CSV readers as valid UTF-8, whatever its encoding is.
 *
 * The text before an invalid byte is returned first, so that the error names the line of that byte.  A line may end in
 * LF, CR LF or CR.
 */
#include "files.h"

#include "catalog/namespace.h"

/* Maximum length in bytes of a character or a byte-order mark. */
#define MAX_CHARACTER_BYTES	MAX_CONVERSION_INPUT_LENGTH

typedef struct TextDecoder
{
	HtableFileTextBuffer text;
	HtableFileReadState *read;
	int			charset;
	Oid			conversion;		/* Conversion function from a PostgreSQL encoding to UTF-8, if one is needed. */
	StringInfoData raw;			/* Bytes of the stream that have not been converted yet. */
	StringInfoData utf8;
	bool		stream_ended;
} TextDecoder;

/* ---- faults ---- */

int64
htable_text_count_lines(const char *at, const char *end)
{
	int64		lines = 0;

	for (const char *p = at; (p = memchr(p, '\n', end - p)) != NULL; p++)
		lines++;
	for (const char *p = at; (p = memchr(p, '\r', end - p)) != NULL; p++)
		lines += p[1] != '\n';
	return lines;
}

static const char *
charset_name(int charset)
{
	if (charset == HTABLE_UTF16LE)
		return "UTF16LE";
	if (charset == HTABLE_UTF16BE)
		return "UTF16BE";
	return pg_encoding_to_char(charset);
}

/* Raises the invalid-encoding error for the unconverted bytes text->raw, which begin with an invalid character. */
static void
raise_invalid_encoding_error(TextDecoder *text)
{
	const uint8 *bytes = (const uint8 *) text->raw.data;
	HtableFileReadState *read = text->read;
	bool		ends_early_in_utf16 = text->charset < 0 && text->stream_ended && text->raw.len < 4;
	bool		ends_early_in_utf8 = text->charset == PG_UTF8 && text->stream_ended &&
		text->raw.len < pg_utf_mblen(bytes);
	const char *hint = NULL;

	read->line = text->text.line + htable_text_count_lines(text->text.at, text->text.end);
	if (ends_early_in_utf16 && (text->raw.len % 2 == 1 || bytes[0] + bytes[1] > 0))
		htable_raise_truncated_file("It ends within a character.");
	if (ends_early_in_utf8 && (text->raw.len == 1 || (bytes[1] & 0xC0) == 0x80))
		htable_raise_truncated_file("It ends within a character of UTF-8, or needs the option \"encoding\".");
	if (bytes[0] == 0 && (text->charset >= 0 || bytes[1] == 0))
	{
		if (text->charset >= 0)
			hint = "If the file is in UTF-16 without a byte-order mark, "
				"set the option \"encoding\" to \"utf16le\" or \"utf16be\".";
		htable_file_value_error(NULL, ERRCODE_CHARACTER_NOT_IN_REPERTOIRE, hint, "text has a zero byte");
	}
	if (text->charset == PG_UTF8)
		hint = "If the file is in Latin-1 or Windows-1252, set the option \"encoding\" to \"win1252\".";
	else
		hint = "Set the option \"encoding\" to the file's character set.";
	htable_file_value_error(NULL, ERRCODE_CHARACTER_NOT_IN_REPERTOIRE, hint,
					  psprintf("invalid byte sequence for encoding \"%s\": \"%s\"", charset_name(text->charset),
							   htable_show_bytes(text->raw.data, Min(text->raw.len, MAX_CHARACTER_BYTES))));
}

/* ---- conversions to UTF-8; each returns the number of raw bytes consumed ---- */

static pg_wchar
utf16_code_unit_at(const TextDecoder *text, int offset)
{
	const uint8 *bytes = (const uint8 *) text->raw.data + offset;

	Assert(offset + 2 <= text->raw.len);
	return text->charset == HTABLE_UTF16LE ? bytes[0] | bytes[1] << 8 : bytes[0] << 8 | bytes[1];
}

static int
convert_utf16_to_utf8(TextDecoder *text)
{
	StringInfo	out = &text->utf8;
	int			done = 0;

	enlargeStringInfo(out, text->raw.len * 2);
	while (done + 2 <= text->raw.len)
	{
		pg_wchar	c = utf16_code_unit_at(text, done);
		bool		is_pair = is_utf16_surrogate_first(c);

		if (c == 0 || is_utf16_surrogate_second(c))
			break;
		if (is_pair)
		{
			if (done + 4 > text->raw.len || !is_utf16_surrogate_second(utf16_code_unit_at(text, done + 2)))
				break;
			c = surrogate_pair_to_codepoint(c, utf16_code_unit_at(text, done + 2));
		}
		out->len += pg_utf_mblen(unicode_to_utf8(c, (unsigned char *) out->data + out->len));
		done += is_pair ? 4 : 2;
	}
	Assert(out->len < out->maxlen);
	out->data[out->len] = '\0';
	return done;
}

static int
convert_charset_to_utf8(TextDecoder *text)
{
	StringInfo	out = &text->utf8;
	int			capacity = text->raw.len * MAX_CONVERSION_GROWTH + 1;
	int			done;

	enlargeStringInfo(out, capacity);
	done = pg_do_encoding_conversion_buf(text->conversion, text->charset, PG_UTF8, (unsigned char *) text->raw.data,
										 text->raw.len, (unsigned char *) out->data + out->len, capacity, true);
	out->len += strlen(out->data + out->len);
	return done;
}

static int
copy_valid_utf8(TextDecoder *text)
{
	int			done = pg_encoding_verifymbstr(PG_UTF8, text->raw.data, text->raw.len);

	appendBinaryStringInfo(&text->utf8, text->raw.data, done);
	return done;
}

/* ---- reading ---- */

static void
drop_leading_bytes(StringInfo buffer, int len)
{
	Assert(len >= 0 && len <= buffer->len);
	memmove(buffer->data, buffer->data + len, buffer->len - len + 1);
	buffer->len -= len;
}

static void
read_unconverted_bytes(TextDecoder *text)
{
	rc_bytes	bytes = htable_stream_next(text->read->stream);

	text->stream_ended = bytes.len == 0;
	if (bytes.len > 0)
		appendBinaryStringInfo(&text->raw, (const char *) bytes.data, (int) bytes.len);
}

/* Converts the valid start of text->raw to UTF-8, and returns the number of raw bytes consumed. */
static int
convert_raw_bytes(TextDecoder *text)
{
	if (text->charset == PG_UTF8)
		return copy_valid_utf8(text);
	if (text->charset < 0)
		return convert_utf16_to_utf8(text);
	return convert_charset_to_utf8(text);
}

bool
htable_text_read_more(HtableFileTextBuffer *public)
{
	TextDecoder *text = (TextDecoder *) public;
	int			done = 0;

	if (public->end - public->at > text->read->storage->record_limit)
		htable_raise_record_too_large(text->read, "record");
	if (public->at > text->utf8.data)
		drop_leading_bytes(&text->utf8, public->at - text->utf8.data);
	while (done == 0)
	{
		if (text->raw.len < MAX_CHARACTER_BYTES && !text->stream_ended)
			read_unconverted_bytes(text);
		if (text->raw.len > 0)
			done = convert_raw_bytes(text);
		drop_leading_bytes(&text->raw, done);
		public->at = text->utf8.data;
		public->end = text->utf8.data + text->utf8.len;
		if (text->raw.len == 0 && text->stream_ended)
			break;
		if (done == 0 && (text->raw.len >= MAX_CHARACTER_BYTES || text->stream_ended))
			raise_invalid_encoding_error(text);
	}
	Assert(*public->end == '\0');
	return done > 0;
}

void
htable_text_read_ahead(HtableFileTextBuffer *public, Size len)
{
	TextDecoder *text = (TextDecoder *) public;

	/* Each step converts all valid bytes, so what it leaves is an incomplete or an invalid character. */
	htable_text_peek(public, 0);
	while (public->end - public->at < Min(len, text->read->storage->record_limit) &&
		   text->raw.len < MAX_CHARACTER_BYTES && htable_text_read_more(public))
		continue;
}

static bool
consume_byte_order_mark(TextDecoder *text, const char *mark, int len)
{
	if (text->raw.len < len || memcmp(text->raw.data, mark, len) != 0)
		return false;
	drop_leading_bytes(&text->raw, len);
	return true;
}

/*
 * Returns the file's encoding.  A byte-order mark overrides the option "encoding", so that one table can read files
 * with and without a mark.
 */
static int
detect_file_charset(TextDecoder *text)
{
	while (text->raw.len < MAX_CHARACTER_BYTES && !text->stream_ended)
		read_unconverted_bytes(text);
	htable_reject_binary_file((rc_bytes) {(const uint8 *) text->raw.data, text->raw.len});
	if (consume_byte_order_mark(text, "\xFF\xFE\0\0", 4) || consume_byte_order_mark(text, "\0\0\xFE\xFF", 4))
		htable_file_value_error(NULL, ERRCODE_FEATURE_NOT_SUPPORTED, "Convert it to UTF-8.", "file is in UTF-32");
	if (consume_byte_order_mark(text, "\xEF\xBB\xBF", 3))
		return PG_UTF8;
	if (consume_byte_order_mark(text, "\xFF\xFE", 2))
		return HTABLE_UTF16LE;
	if (consume_byte_order_mark(text, "\xFE\xFF", 2))
		return HTABLE_UTF16BE;
	return text->read->table->options->charset;
}

HtableFileTextBuffer *
htable_text_open(HtableFileReadState *read)
{
	TextDecoder *text = palloc0(sizeof(TextDecoder));
	bool		ended = true;

	text->read = read;
	initStringInfo(&text->raw);
	initStringInfo(&text->utf8);
	text->text = (HtableFileTextBuffer) {text->utf8.data, text->utf8.data, 1};
	text->charset = detect_file_charset(text);
	if (text->charset >= 0 && text->charset != PG_UTF8 &&
		!OidIsValid(text->conversion = FindDefaultConversionProc(text->charset, PG_UTF8)))
		htable_file_value_error(NULL, ERRCODE_UNDEFINED_FUNCTION, NULL,
						  psprintf("encoding \"%s\" has no conversion to UTF-8", charset_name(text->charset)));
	for (int i = 0; i < read->table->options->skip_lines && ended; i++)
		htable_text_consume_line(&text->text, htable_text_find_any_char(&text->text, 0, "\r\n"), &ended);
	return &text->text;
}

Size
htable_text_find_any_char(HtableFileTextBuffer *text, Size offset, const char *characters)
{
	Assert(text->at + offset <= text->end);
	do
		offset += strcspn(text->at + offset, characters);
	while (unlikely(text->at + offset == text->end) && htable_text_read_more(text));
	return offset;
}

rc_bytes
htable_text_consume(HtableFileTextBuffer *text, Size len)
{
	rc_bytes	taken;

	/* Read one byte ahead: a CR counts as a line end only if no LF follows. */
	if (len > 0 && text->at[len - 1] == '\r')
		htable_text_peek(text, len);
	Assert(text->at + len <= text->end);
	taken = (rc_bytes) {(const uint8 *) text->at, len};
	text->line += htable_text_count_lines(text->at, text->at + len);
	text->at += len;
	return taken;
}

/* Returns the length of the line end at `offset`, or 0 at the end of the file.  May move the buffer. */
static inline Size
line_end_length(HtableFileTextBuffer *text, Size offset)
{
	char		first = htable_text_peek(text, offset);

	if (first == '\0')
		return 0;
	if (first == '\r' && htable_text_peek(text, offset + 1) == '\n')
		return 2;
	return 1;
}

rc_bytes
htable_text_consume_line(HtableFileTextBuffer *text, Size len, bool *ended)
{
	Size		end = line_end_length(text, len);
	rc_bytes	taken = {(const uint8 *) text->at, len};

	Assert(text->at + len + end <= text->end);
	*ended = end > 0;
	text->line += *ended;
	text->at += len + end;
	return taken;
}
