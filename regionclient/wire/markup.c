/*
 * markup.c
 *		Finds values in JSON (RFC 8259), and in XML without a DTD or CDATA.
 */
#include "markup.h"

/* The responses of both protocols have fewer than ten levels. */
#define MOST_DEPTH		32

#define LAST_CHARACTER	0x10FFFF

/* ----- text ----- */

int
rc_text_hex_digit(uint8_t c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	c |= 0x20;
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static bool
parse_hex(rc_bytes text, uint64_t *number)
{
	*number = 0;
	for (size_t i = 0; i < text.len; i++)
	{
		if (rc_text_hex_digit(text.data[i]) < 0)
			return false;
		*number = *number << 4 | (uint64_t) rc_text_hex_digit(text.data[i]);
	}
	return text.len > 0 && text.len <= 8;
}

static bool
put_utf8(rc_buf *out, uint64_t c)
{
	static const uint8_t first[] = {0x00, 0xC0, 0xE0, 0xF0};
	int			more = (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);

	if (c > LAST_CHARACTER || (c >= 0xD800 && c <= 0xDFFF))
		return false;
	rc_buf_put_u8(out, (uint8_t) (first[more] | c >> 6 * more));
	while (more-- > 0)
		rc_buf_put_u8(out, (uint8_t) (0x80 | (c >> 6 * more & 0x3F)));
	return true;
}

static bool
is_one_of(uint8_t c, const char *set)
{
	return c != '\0' && strchr(set, c) != NULL;
}

static void
skip_any(rc_reader *r, const char *set)
{
	while (r->at < r->end && is_one_of(*r->at, set))
		r->at++;
}

static void
skip_blanks(rc_reader *r)
{
	skip_any(r, " \t\r\n");
}

static rc_bytes
since(const rc_reader *r, const uint8_t *from)
{
	return rc_bytes_of(from, (size_t) (r->at - from));
}

/* ----- JSON ----- */

static bool
take_sign(rc_reader *r, const char *sign)
{
	skip_blanks(r);
	return rc_reader_take(r, sign);
}

static rc_bytes json_value(rc_reader *r, int depth);

/* Reads a member of an object.  Its name keeps the quotes. */
static rc_bytes
json_member(rc_reader *r, int depth, rc_bytes *name)
{
	*name = json_value(r, depth);
	r->failed |= name->len < 2 || name->data[0] != '"' || !take_sign(r, ":");
	return json_value(r, depth);
}

/* Passes over the members of an object or the items of an array, and over its end. */
static void
json_elements(rc_reader *r, int depth, const char *end)
{
	rc_bytes	name;

	if (take_sign(r, end))
		return;
	do
	{
		if (*end == '}')
			json_member(r, depth, &name);
		else
			json_value(r, depth);
	} while (take_sign(r, ","));
	r->failed |= !take_sign(r, end);
}

static rc_bytes
json_value(rc_reader *r, int depth)
{
	const uint8_t *from;

	skip_blanks(r);
	from = r->at;
	r->failed |= depth > MOST_DEPTH;
	if (rc_reader_take(r, "{") || rc_reader_take(r, "["))
		json_elements(r, depth + 1, *from == '{' ? "}" : "]");
	else if (rc_reader_take(r, "\""))
	{
		for (uint8_t c; (c = rc_reader_u8(r)) != '"' && !r->failed;)
			if (c == '\\')
				rc_reader_u8(r);
	}
	else if (!rc_reader_take(r, "true") && !rc_reader_take(r, "false") && !rc_reader_take(r, "null"))
	{
		skip_any(r, "0123456789+-.eE");
		r->failed |= r->at == from;
	}
	return r->failed ? rc_bytes_of(NULL, 0) : since(r, from);
}

bool
rc_json_find(rc_bytes object, const char *path, rc_bytes *value)
{
	rc_bytes	wanted = rc_bytes_of(path, strcspn(path, "."));
	rc_reader	r;

	*value = rc_bytes_of(NULL, 0);
	rc_reader_init(&r, object);
	if (!take_sign(&r, "{"))
		return false;
	do
	{
		rc_bytes	name;
		rc_bytes	found = json_member(&r, 1, &name);

		if (!r.failed && rc_bytes_equal(rc_bytes_of(name.data + 1, name.len - 2), wanted))
			*value = found;
	} while (take_sign(&r, ","));
	r.failed |= !take_sign(&r, "}");
	skip_blanks(&r);
	if (r.failed || rc_reader_left(&r) > 0)
		*value = rc_bytes_of(NULL, 0);
	return value->len > 0 && (path[wanted.len] == '\0' || rc_json_find(*value, path + wanted.len + 1, value));
}

bool
rc_json_items(rc_bytes array, rc_reader *items)
{
	rc_reader_init(items, array);
	return rc_reader_take(items, "[");
}

bool
rc_json_next_item(rc_reader *items, rc_bytes *value)
{
	if (take_sign(items, "]"))
		return false;
	take_sign(items, ",");
	*value = json_value(items, 1);
	return !items->failed;
}

/* Reads what follows "\u", with the second half of a surrogate pair. */
static bool
json_character(rc_reader *r, rc_buf *out)
{
	uint64_t	c;
	uint64_t	low;

	if (!parse_hex(rc_reader_bytes(r, 4), &c))
		return false;
	if (c >= 0xD800 && c <= 0xDBFF)
	{
		if (!rc_reader_take(r, "\\u") || !parse_hex(rc_reader_bytes(r, 4), &low) || low < 0xDC00 || low > 0xDFFF)
			return false;
		c = 0x10000 + ((c - 0xD800) << 10) + (low - 0xDC00);
	}
	return put_utf8(out, c);
}

bool
rc_json_string(rc_bytes value, rc_buf *out)
{
	static const char escapes[] = "\"\\/bfnrt";
	static const char meanings[] = "\"\\/\b\f\n\r\t";
	rc_reader	r;

	rc_reader_init(&r, value);
	r.failed |= !rc_reader_take(&r, "\"");
	for (uint8_t c; (c = rc_reader_u8(&r)) != '"' && !r.failed;)
	{
		if (c != '\\')
			rc_buf_put_u8(out, c);
		else if ((c = rc_reader_u8(&r)) == 'u')
			r.failed |= !json_character(&r, out);
		else if (is_one_of(c, escapes))
			rc_buf_put_u8(out, (uint8_t) meanings[strchr(escapes, c) - escapes]);
		else
			r.failed = true;
	}
	return !r.failed;
}

/* ----- XML ----- */

static void
skip_past(rc_reader *r, const char *word)
{
	while (!rc_reader_take(r, word) && !r->failed)
		rc_reader_u8(r);
}

/* Goes to the next tag, past text, comments and processing instructions. */
static void
xml_skip_text(rc_reader *r)
{
	while (!r->failed && r->at < r->end)
	{
		if (*r->at != '<')
			r->at++;
		else if (rc_reader_take(r, "<?"))
			skip_past(r, "?>");
		else if (rc_reader_take(r, "<!--"))
			skip_past(r, "-->");
		else
			return;
	}
}

static rc_bytes
xml_name(rc_reader *r)
{
	const uint8_t *from = r->at;

	while (r->at < r->end && !is_one_of(*r->at, " \t\r\n/<>!"))
		r->at++;
	r->failed |= r->at == from;
	return since(r, from);
}

/* Passes over the attributes and the end of a start tag.  It returns true if content follows. */
static bool
xml_attributes(rc_reader *r)
{
	while (!r->failed && !rc_reader_take(r, "/>"))
	{
		uint8_t		c = rc_reader_u8(r);

		if (c == '>')
			return true;
		if (c == '"' || c == '\'')
			skip_past(r, c == '"' ? "\"" : "'");
	}
	return false;
}

static void
xml_element(rc_reader *r, int depth, rc_bytes *name, rc_bytes *content)
{
	const uint8_t *from;
	rc_bytes	inner_name;
	rc_bytes	inner;

	r->failed |= depth > MOST_DEPTH || !rc_reader_take(r, "<");
	*name = xml_name(r);
	*content = rc_bytes_of(r->at, 0);
	if (!xml_attributes(r))
		return;
	for (from = r->at; !r->failed; xml_element(r, depth + 1, &inner_name, &inner))
	{
		xml_skip_text(r);
		*content = since(r, from);
		if (rc_reader_take(r, "</"))
		{
			r->failed |= !rc_bytes_equal(xml_name(r), *name);
			r->failed |= !take_sign(r, ">");
			return;
		}
	}
}

bool
rc_xml_next(rc_reader *r, rc_bytes *name, rc_bytes *content)
{
	xml_skip_text(r);
	if (r->failed || r->at == r->end)
		return false;
	xml_element(r, 0, name, content);
	return !r->failed;
}

bool
rc_xml_find(rc_bytes parent, const char *name, rc_bytes *content)
{
	rc_bytes	found;
	rc_reader	r;

	for (rc_reader_init(&r, parent); rc_xml_next(&r, &found, content);)
		if (rc_bytes_equal(found, rc_bytes_cstr(name)))
			return true;
	*content = rc_bytes_of(NULL, 0);
	return false;
}

/* Reads what follows "&". */
static bool
xml_reference(rc_reader *r, rc_buf *out)
{
	static const char *const names[] = {"lt;", "gt;", "amp;", "quot;", "apos;"};
	const uint8_t *from;
	bool		is_hex;
	rc_bytes	digits;
	uint64_t	c;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (rc_reader_take(r, names[i]))
			return put_utf8(out, (uint8_t) "<>&\"'"[i]);
	if (!rc_reader_take(r, "#"))
		return false;
	is_hex = rc_reader_take(r, "x");
	from = r->at;
	skip_any(r, "0123456789abcdefABCDEF");
	digits = since(r, from);
	return rc_reader_take(r, ";") && (is_hex ? parse_hex(digits, &c) : rc_text_number(digits, &c)) && put_utf8(out, c);
}

bool
rc_xml_text(rc_bytes content, rc_buf *out)
{
	rc_reader	r;

	for (rc_reader_init(&r, content); rc_reader_left(&r) > 0;)
	{
		uint8_t		c = rc_reader_u8(&r);

		if (c == '<' || (c == '&' && !xml_reference(&r, out)))
			return false;
		if (c != '&')
			rc_buf_put_u8(out, c);
	}
	return true;
}
