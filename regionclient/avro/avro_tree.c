/*
 * avro_tree.c
 *		Parses the JSON of an Avro schema into a tree.
 *
 * It accepts what writers put into schemas besides JSON: the literals NaN and Infinity, which Python writes in defaults,
 * and the comments that Apache's Java library allows.  Words are not checked here, since few of them matter.
 */
#include "avro_parts.h"

#include "regionclient/wire/markup.h"

/* A message shows so many bytes of a name. */
#define MOST_SHOWN		80

#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"

typedef struct tree_parser
{
	rc_reader	in;
	rc_buf	   *nodes;
	rc_buf	   *strings;
	bool		too_deep;
} tree_parser;

static void
skip_blanks(rc_reader *in)
{
	while (in->at < in->end && !in->failed)
	{
		if (*in->at == ' ' || *in->at == '\t' || *in->at == '\r' || *in->at == '\n')
			in->at++;
		else if (rc_reader_take(in, "//"))
		{
			while (in->at < in->end && *in->at != '\n')
				in->at++;
		}
		else if (rc_reader_take(in, "/*"))
		{
			while (!in->failed && !rc_reader_take(in, "*/"))
				rc_reader_u8(in);
		}
		else
			return;
	}
}

static bool
take_sign(rc_reader *in, const char *sign)
{
	skip_blanks(in);
	return rc_reader_take(in, sign);
}

static bool
is_in_word(uint8_t c)
{
	return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '+' || c == '-' || c == '.';
}

static void
parse_word(rc_reader *in, rc_avro_node *node)
{
	const uint8_t *from = in->at;

	while (in->at < in->end && is_in_word(*in->at))
		in->at++;
	node->text = rc_bytes_of(from, (size_t) (in->at - from));
	in->failed |= node->text.len == 0;
}

/* Reads what follows the opening quote. */
static void
parse_string(tree_parser *p, rc_avro_node *node)
{
	const uint8_t *from = p->in.at - 1;
	size_t		before = p->strings->len;

	for (uint8_t c; (c = rc_reader_u8(&p->in)) != '"' && !p->in.failed;)
	{
		if (c == '\\')
			rc_reader_u8(&p->in);
	}
	if (!p->in.failed && rc_json_string(rc_bytes_of(from, (size_t) (p->in.at - from)), p->strings))
	{
		node->kind = RC_AVRO_NODE_STRING;
		node->text = rc_bytes_of(p->strings->data + before, p->strings->len - before);
	}
}

static void parse_value(tree_parser *p, int depth);

/* Reads what follows the opening bracket. */
static void
parse_children(tree_parser *p, rc_avro_node *node, rc_avro_node_kind kind, int depth)
{
	const char *end = kind == RC_AVRO_NODE_OBJECT ? "}" : "]";

	node->kind = kind;
	if (take_sign(&p->in, end))
		return;
	do
	{
		if (kind == RC_AVRO_NODE_OBJECT)
		{
			skip_blanks(&p->in);
			p->in.failed |= p->in.at == p->in.end || *p->in.at != '"';
			parse_value(p, depth);
			p->in.failed |= !take_sign(&p->in, ":");
		}
		parse_value(p, depth);
		node->count++;
	} while (take_sign(&p->in, ","));
	p->in.failed |= !take_sign(&p->in, end);
}

static void
parse_value(tree_parser *p, int depth)
{
	size_t		place = RC_COUNT(*p->nodes, rc_avro_node);
	rc_avro_node node = {.kind = RC_AVRO_NODE_WORD};

	rc_buf_put(p->nodes, &node, sizeof(node));
	p->too_deep |= depth > RC_AVRO_MOST_DEPTH;
	p->in.failed |= p->too_deep || p->nodes->failed;
	if (take_sign(&p->in, "{"))
		parse_children(p, &node, RC_AVRO_NODE_OBJECT, depth + 1);
	else if (take_sign(&p->in, "["))
		parse_children(p, &node, RC_AVRO_NODE_ARRAY, depth + 1);
	else if (take_sign(&p->in, "\""))
		parse_string(p, &node);
	else if (!p->in.failed)
		parse_word(&p->in, &node);
	node.span = (int32_t) (RC_COUNT(*p->nodes, rc_avro_node) - place);
	if (!p->in.failed)
		RC_ITEMS(*p->nodes, rc_avro_node)[place] = node;
}

rc_status
rc_avro_tree_parse(rc_bytes text, rc_buf *nodes, rc_buf *strings, rc_error *err)
{
	tree_parser p = {.nodes = nodes,.strings = strings};

	if (text.len == 0)
		return rc_error_set(err, RC_INVALID, "it is empty");

	/* No string is longer than its JSON, so the buffer never moves. */
	if (rc_buf_reserve(strings, text.len) == NULL)
		return rc_no_memory(err);
	rc_reader_init(&p.in, text);
	rc_reader_take(&p.in, BYTE_ORDER_MARK);
	parse_value(&p, 0);
	skip_blanks(&p.in);
	if (nodes->failed)
		return rc_no_memory(err);
	if (p.too_deep)
		return rc_error_set(err, RC_TOO_LARGE, "the schema is nested more than %d levels deep", RC_AVRO_MOST_DEPTH);
	if (p.in.failed || p.in.at != p.in.end)
		return rc_error_set(err, RC_INVALID, "it is not valid JSON at byte %zu", (size_t) (p.in.at - text.data) + 1);
	return RC_OK;
}

const rc_avro_node *
rc_avro_tree_member(const rc_avro_node *object, const char *name)
{
	const rc_avro_node *key = object + 1;
	const rc_avro_node *found = NULL;
	rc_bytes	wanted = rc_bytes_cstr(name);

	/* Of two members with one name the last counts, as in Java and Python. */
	for (int32_t i = 0; object->kind == RC_AVRO_NODE_OBJECT && i < object->count; i++, key += 1 + key[1].span)
	{
		if (rc_bytes_equal(key->text, wanted))
			found = key + 1;
	}
	return found;
}

rc_status
rc_avro_error_naming(rc_error *err, rc_status status, const char *format, rc_bytes name)
{
	char		shown[MOST_SHOWN + 1] = "";

	for (size_t i = 0; i < name.len && i < MOST_SHOWN; i++)
		shown[i] = name.data[i] >= ' ' && name.data[i] <= '~' ? (char) name.data[i] : '?';
	return rc_error_set(err, status, format, shown);
}
