/*
 * markup.h
 *		Finds values in the JSON of WebHDFS and the XML of S3, and parses the JSON of Avro schemas into a tree.
 *
 * A value that is found points into the input text.  Malformed or too deeply nested input yields no match.
 */
#ifndef RC_MARKUP_H
#define RC_MARKUP_H

#include "regionclient/base/bytes.h"

/* Finds a member of an object, or of objects in it if the path has dots.  The whole text must be well formed. */
extern bool rc_json_find(rc_bytes object, const char *path, rc_bytes *value);

/* Iterate over the items of an array that rc_json_find has found. */
extern bool rc_json_begin_items(rc_bytes array, rc_reader *items);
extern bool rc_json_next_item(rc_reader *items, rc_bytes *value);

/* Decodes a quoted JSON string, and appends it in UTF-8. */
extern bool rc_json_decode_string(rc_bytes value, rc_buf *out);

typedef enum rc_json_node_kind
{
	RC_JSON_OBJECT,
	RC_JSON_ARRAY,
	RC_JSON_STRING,
	RC_JSON_WORD				/* a number, a literal, or a string with an invalid escape */
} rc_json_node_kind;

/* A node in an array in preorder: its children follow it.  An object's children alternate between names and values. */
typedef struct rc_json_node
{
	rc_json_node_kind kind;
	int32_t		count;			/* number of members or items */
	int32_t		span;			/* distance to the next sibling, in nodes */
	rc_bytes	text;			/* text of an RC_JSON_WORD, or the contents of a string */
} rc_json_node;

/*
 * Parses lenient JSON (see markup.c) into two empty buffers.  The nodes refer to `text` and to `strings`.
 * Statuses: RC_INVALID, RC_NO_MEMORY, and RC_TOO_LARGE for more than `max_depth` levels.
 */
extern rc_status rc_json_parse(rc_bytes text, int max_depth, rc_buf *nodes, rc_buf *strings, rc_error *err);

/* Returns the value of a member, or NULL if there is none or the node is no object. */
extern const rc_json_node *rc_json_find_member(const rc_json_node *object, const char *name);

/* Reads the next child element from an element's content.  Returns false at the end, or with r->failed if malformed. */
extern bool rc_xml_next_element(rc_reader *r, rc_bytes *name, rc_bytes *content);

/* Finds the first element of a name in a document, or in the content of an element. */
extern bool rc_xml_find(rc_bytes parent, const char *name, rc_bytes *content);

/* Appends the content of an element that has only text. */
extern bool rc_xml_decode_text(rc_bytes content, rc_buf *out);

#endif							/* RC_MARKUP_H */
