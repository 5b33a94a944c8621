/*
 * markup.h
 *		Finds values in the JSON of WebHDFS and the XML of S3, without building a tree.
 *
 * A value is a view of its own text.  What is malformed, or nested too deeply, is not found.
 */
#ifndef RC_MARKUP_H
#define RC_MARKUP_H

#include "regionclient/base/bytes.h"

/* Returns the value of a hexadecimal digit, or -1. */
extern int	rc_text_hex_digit(uint8_t c);

/* Finds a member of an object, or of objects in it if the path has dots.  The whole text must be well formed. */
extern bool rc_json_find(rc_bytes object, const char *path, rc_bytes *value);

/* These go through the items of an array that rc_json_find has found. */
extern bool rc_json_items(rc_bytes array, rc_reader *items);
extern bool rc_json_next_item(rc_reader *items, rc_bytes *value);

/* Appends a string in UTF-8. */
extern bool rc_json_string(rc_bytes value, rc_buf *out);

/* Takes the next element out of the content of another.  It returns false at the end, and with r->failed. */
extern bool rc_xml_next(rc_reader *r, rc_bytes *name, rc_bytes *content);

/* Finds the first element of a name in a document, or in the content of an element. */
extern bool rc_xml_find(rc_bytes parent, const char *name, rc_bytes *content);

/* Appends the content of an element that has only text. */
extern bool rc_xml_text(rc_bytes content, rc_buf *out);

#endif							/* RC_MARKUP_H */
