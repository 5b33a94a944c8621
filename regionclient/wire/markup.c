/*
 * markup.c
 *		Finds values in JSON (RFC 8259), and in XML without a DTD or CDATA.
 *
 * One parser reads all JSON.  For a search it is strict and allocates nothing.  When building a tree it also accepts
 * what writers put into Avro schemas: the literals NaN and Infinity, which Python writes in defaults, and the
 * comments that Apache's Java library allows.  Unquoted tokens are not validated then, since few of them matter.
 */
#include "markup.h"

#include "regionclient/encode.h"

/* Maximum nesting depth in a search.  WebHDFS and S3 responses have fewer than ten levels. */
#define MAX_NESTING_DEPTH	32

#define MAX_CODE_POINT	0x10FFFF
#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"

/* ----- text ----- */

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

	if (c > MAX_CODE_POINT || (c >= 0xD800 && c <= 0xDFFF))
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
skip_characters_in_set(rc_reader *r, const char *set)
{
	while (r->at < r->end && is_one_of(*r->at, set))
		r->at++;
}

static void
skip_past(rc_reader *r, const char *word)
{
	while (!rc_reader_skip_if_next(r, word) && !r->failed)
		rc_reader_u8(r);
}

static bool
is_blank(uint8_t c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static void
skip_blanks(rc_reader *r)
{
	while (!r->failed && r->at < r->end && is_blank(*r->at))
		r->at++;
}

static rc_bytes
consumed_since(const rc_reader *r, const uint8_t *from)
{
	return rc_bytes_of(from, (size_t) (r->at - from));
}

/* ----- JSON ----- */

typedef struct json_parser
{
	rc_reader	in;
	bool		strict;			/* Refuses comments and unknown words, and builds no tree. */
	int			max_depth;
	bool		too_deep;
	rc_buf	   *nodes;
	rc_buf	   *strings;
	rc_bytes	wanted;			/* name of the top-level member being searched for */
	rc_bytes	found;			/* value of that member's last occurrence */
} json_parser;

static inline void
json_skip_space(json_parser *p)
{
	rc_reader  *r = &p->in;

	for (skip_blanks(r); !p->strict && r->at < r->end && *r->at == '/'; skip_blanks(r))
	{
		if (rc_reader_skip_if_next(r, "/*"))
			skip_past(r, "*/");
		else if (!rc_reader_skip_if_next(r, "//"))
			return;
		else
			while (r->at < r->end && *r->at != '\n')
				r->at++;
	}
}

static inline bool
json_consume_if_next(json_parser *p, const char *sign)
{
	json_skip_space(p);
	return rc_reader_skip_if_next(&p->in, sign);
}

static bool
is_json_word_character(uint8_t c)
{
	if (c >= '0' && c <= '9')
		return true;
	if ((c | 0x20) >= 'a' && (c | 0x20) <= 'z')
		return true;
	return c == '+' || c == '-' || c == '.';
}

static rc_bytes
json_read_unquoted_word(json_parser *p)
{
	rc_reader  *r = &p->in;
	const uint8_t *from = r->at;

	if (!p->strict)
	{
		while (r->at < r->end && is_json_word_character(*r->at))
			r->at++;
	}
	else if (!rc_reader_skip_if_next(r, "true") && !rc_reader_skip_if_next(r, "false") &&
			 !rc_reader_skip_if_next(r, "null"))
		skip_characters_in_set(r, "0123456789+-.eE");
	r->failed |= r->at == from;
	return consumed_since(r, from);
}

/* Reads a JSON string, after its opening quote. */
static void
json_read_quoted_string(json_parser *p, rc_json_node *node)
{
	const uint8_t *from = p->in.at - 1;
	size_t		before = p->strict ? 0 : p->strings->len;

	for (uint8_t c; (c = rc_reader_u8(&p->in)) != '"' && !p->in.failed;)
		if (c == '\\')
			rc_reader_u8(&p->in);
	if (!p->strict && !p->in.failed && rc_json_decode_string(consumed_since(&p->in, from), p->strings))
	{
		node->kind = RC_JSON_STRING;
		node->text = rc_bytes_of(p->strings->data + before, p->strings->len - before);
	}
}

static rc_bytes json_read_value(json_parser *p, int depth);

static void
json_read_object_member(json_parser *p, int depth)
{
	rc_bytes	name;
	rc_bytes	value;

	json_skip_space(p);
	p->in.failed |= p->in.at == p->in.end || *p->in.at != '"';
	name = json_read_value(p, depth);
	p->in.failed |= !json_consume_if_next(p, ":");
	value = json_read_value(p, depth);
	if (depth == 1 && !p->in.failed && rc_bytes_equal(rc_bytes_of(name.data + 1, name.len - 2), p->wanted))
		p->found = value;
}

/* Reads the members of an object or the items of an array, after the opening bracket. */
static void
json_read_members_or_items(json_parser *p, rc_json_node *node, int depth)
{
	bool		is_object = p->in.at[-1] == '{';

	node->kind = is_object ? RC_JSON_OBJECT : RC_JSON_ARRAY;
	if (json_consume_if_next(p, is_object ? "}" : "]"))
		return;
	do
	{
		if (is_object)
			json_read_object_member(p, depth);
		else
			json_read_value(p, depth);
		node->count++;
	} while (json_consume_if_next(p, ","));
	p->in.failed |= !json_consume_if_next(p, is_object ? "}" : "]");
}

/* Returns the text of the next value, which is empty after a failure. */
static rc_bytes
json_read_value(json_parser *p, int depth)
{
	size_t		index = p->strict ? 0 : RC_COUNT(*p->nodes, rc_json_node);
	rc_json_node node = {.kind = RC_JSON_WORD};
	const uint8_t *from;

	if (!p->strict)
		rc_buf_put(p->nodes, &node, sizeof(node));
	p->too_deep |= depth > p->max_depth;
	p->in.failed |= p->too_deep || (!p->strict && p->nodes->failed);
	json_skip_space(p);
	from = p->in.at;
	if (rc_reader_skip_if_next(&p->in, "{") || rc_reader_skip_if_next(&p->in, "["))
		json_read_members_or_items(p, &node, depth + 1);
	else if (rc_reader_skip_if_next(&p->in, "\""))
		json_read_quoted_string(p, &node);
	else if (!p->in.failed)
		node.text = json_read_unquoted_word(p);
	if (!p->strict && !p->in.failed)
	{
		node.span = (int32_t) (RC_COUNT(*p->nodes, rc_json_node) - index);
		RC_ITEMS(*p->nodes, rc_json_node)[index] = node;
	}
	if (p->in.failed)
		return rc_bytes_of(NULL, 0);
	return consumed_since(&p->in, from);
}

/* Returns whether the rest of the input is one well-formed value. */
static bool
json_read_whole_document(json_parser *p)
{
	json_read_value(p, 0);
	json_skip_space(p);
	return !p->in.failed && p->in.at == p->in.end;
}

rc_status
rc_json_parse(rc_bytes text, int max_depth, rc_buf *nodes, rc_buf *strings, rc_error *err)
{
	json_parser p = {.max_depth = max_depth,.nodes = nodes,.strings = strings};

	if (text.len == 0)
		return rc_error_set(err, RC_INVALID, "it is empty");

	/* Decoded strings are no longer than their JSON text, so the buffer is never reallocated. */
	if (rc_buf_reserve(strings, text.len) == NULL)
		return rc_no_memory(err);
	rc_reader_init(&p.in, text);
	rc_reader_skip_if_next(&p.in, BYTE_ORDER_MARK);
	if (json_read_whole_document(&p))
		return RC_OK;
	if (nodes->failed)
		return rc_no_memory(err);
	if (p.too_deep)
		return rc_error_set(err, RC_TOO_LARGE, "the schema is nested more than %d levels deep", max_depth);
	return rc_error_set(err, RC_INVALID, "it is not valid JSON at byte %zu", (size_t) (p.in.at - text.data) + 1);
}

const rc_json_node *
rc_json_find_member(const rc_json_node *object, const char *name)
{
	const rc_json_node *key = object + 1;
	const rc_json_node *found = NULL;
	rc_bytes	wanted = rc_bytes_cstr(name);

	/* The last of two members with the same name wins, as in Java and Python. */
	for (int32_t i = 0; object->kind == RC_JSON_OBJECT && i < object->count; i++, key += 1 + key[1].span)
	{
		if (rc_bytes_equal(key->text, wanted))
			found = key + 1;
	}
	return found;
}

bool
rc_json_find(rc_bytes object, const char *path, rc_bytes *value)
{
	json_parser p = {.strict = true,.max_depth = MAX_NESTING_DEPTH,.wanted = rc_bytes_of(path, strcspn(path, "."))};

	rc_reader_init(&p.in, object);
	*value = json_read_whole_document(&p) ? p.found : rc_bytes_of(NULL, 0);
	return value->len > 0 && (path[p.wanted.len] == '\0' || rc_json_find(*value, path + p.wanted.len + 1, value));
}

bool
rc_json_begin_items(rc_bytes array, rc_reader *items)
{
	rc_reader_init(items, array);
	return rc_reader_skip_if_next(items, "[");
}

bool
rc_json_next_item(rc_reader *items, rc_bytes *value)
{
	json_parser p = {.in = *items,.strict = true,.max_depth = MAX_NESTING_DEPTH};

	if (json_consume_if_next(&p, "]"))
		return false;
	json_consume_if_next(&p, ",");
	*value = json_read_value(&p, 1);
	*items = p.in;
	return !items->failed;
}

/* Decodes the digits after "\u", and the second half of a surrogate pair, and appends the character. */
static bool
json_decode_unicode_escape(rc_reader *r, rc_buf *out)
{
	uint64_t	c;
	uint64_t	low;

	if (!parse_hex(rc_reader_bytes(r, 4), &c))
		return false;
	if (c >= 0xD800 && c <= 0xDBFF)
	{
		if (!rc_reader_skip_if_next(r, "\\u") || !parse_hex(rc_reader_bytes(r, 4), &low) ||
			low < 0xDC00 || low > 0xDFFF)
			return false;
		c = 0x10000 + ((c - 0xD800) << 10) + (low - 0xDC00);
	}
	return put_utf8(out, c);
}

bool
rc_json_decode_string(rc_bytes value, rc_buf *out)
{
	static const char escapes[] = "\"\\/bfnrt";
	static const char meanings[] = "\"\\/\b\f\n\r\t";
	rc_reader	r;

	rc_reader_init(&r, value);
	r.failed |= !rc_reader_skip_if_next(&r, "\"");
	for (uint8_t c; (c = rc_reader_u8(&r)) != '"' && !r.failed;)
	{
		if (c != '\\')
			rc_buf_put_u8(out, c);
		else if ((c = rc_reader_u8(&r)) == 'u')
			r.failed |= !json_decode_unicode_escape(&r, out);
		else if (is_one_of(c, escapes))
			rc_buf_put_u8(out, (uint8_t) meanings[strchr(escapes, c) - escapes]);
		else
			r.failed = true;
	}
	return !r.failed;
}

bool
rc_json_unescape(rc_bytes json, uint8_t *out, rc_bytes *text)
{
	/* No escape is shorter than its character, so the buffer never grows and needs no host. */
	rc_buf		buf = {.data = out,.cap = json.len};
	bool		valid = rc_json_decode_string(json, &buf);

	*text = rc_buf_bytes(&buf);
	return valid;
}

/* ----- XML ----- */

/* Goes to the next tag, past text, comments and processing instructions. */
static void
xml_skip_text(rc_reader *r)
{
	while (!r->failed && r->at < r->end)
	{
		if (*r->at != '<')
			r->at++;
		else if (rc_reader_skip_if_next(r, "<?"))
			skip_past(r, "?>");
		else if (rc_reader_skip_if_next(r, "<!--"))
			skip_past(r, "-->");
		else
			return;
	}
}

static rc_bytes
xml_read_name(rc_reader *r)
{
	const uint8_t *from = r->at;

	while (r->at < r->end && !is_one_of(*r->at, " \t\r\n/<>!"))
		r->at++;
	r->failed |= r->at == from;
	return consumed_since(r, from);
}

/* Skips the attributes and the end of a start tag.  Returns true if content follows. */
static bool
xml_skip_attributes(rc_reader *r)
{
	while (!r->failed && !rc_reader_skip_if_next(r, "/>"))
	{
		uint8_t		c = rc_reader_u8(r);

		if (c == '>')
			return true;
		if (c == '"')
			skip_past(r, "\"");
		else if (c == '\'')
			skip_past(r, "'");
	}
	return false;
}

static void
xml_read_element(rc_reader *r, int depth, rc_bytes *name, rc_bytes *content)
{
	const uint8_t *from;
	rc_bytes	inner_name;
	rc_bytes	inner;

	r->failed |= depth > MAX_NESTING_DEPTH || !rc_reader_skip_if_next(r, "<");
	*name = xml_read_name(r);
	*content = rc_bytes_of(r->at, 0);
	if (!xml_skip_attributes(r))
		return;
	for (from = r->at; !r->failed; xml_read_element(r, depth + 1, &inner_name, &inner))
	{
		xml_skip_text(r);
		*content = consumed_since(r, from);
		if (rc_reader_skip_if_next(r, "</"))
		{
			r->failed |= !rc_bytes_equal(xml_read_name(r), *name);
			skip_blanks(r);
			r->failed |= !rc_reader_skip_if_next(r, ">");
			return;
		}
	}
}

bool
rc_xml_next_element(rc_reader *r, rc_bytes *name, rc_bytes *content)
{
	xml_skip_text(r);
	if (r->failed || r->at == r->end)
		return false;
	xml_read_element(r, 0, name, content);
	return !r->failed;
}

bool
rc_xml_find(rc_bytes parent, const char *name, rc_bytes *content)
{
	rc_bytes	found;
	rc_reader	r;

	for (rc_reader_init(&r, parent); rc_xml_next_element(&r, &found, content);)
		if (rc_bytes_equal(found, rc_bytes_cstr(name)))
			return true;
	*content = rc_bytes_of(NULL, 0);
	return false;
}

/* Decodes an entity or character reference after its "&", and appends the character. */
static bool
xml_decode_entity_reference(rc_reader *r, rc_buf *out)
{
	static const char *const names[] = {"lt;", "gt;", "amp;", "quot;", "apos;"};
	const uint8_t *from;
	bool		is_hex;
	rc_bytes	digits;
	uint64_t	c;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (rc_reader_skip_if_next(r, names[i]))
			return put_utf8(out, (uint8_t) "<>&\"'"[i]);
	if (!rc_reader_skip_if_next(r, "#"))
		return false;
	is_hex = rc_reader_skip_if_next(r, "x");
	from = r->at;
	skip_characters_in_set(r, "0123456789abcdefABCDEF");
	digits = consumed_since(r, from);
	if (!rc_reader_skip_if_next(r, ";"))
		return false;
	if (is_hex)
		return parse_hex(digits, &c) && put_utf8(out, c);
	return rc_text_number(digits, &c) && put_utf8(out, c);
}

bool
rc_xml_decode_text(rc_bytes content, rc_buf *out)
{
	rc_reader	r;

	for (rc_reader_init(&r, content); rc_reader_left(&r) > 0;)
	{
		uint8_t		c = rc_reader_u8(&r);

		if (c == '<' || (c == '&' && !xml_decode_entity_reference(&r, out)))
			return false;
		if (c != '&')
			rc_buf_put_u8(out, c);
	}
	return true;
}
