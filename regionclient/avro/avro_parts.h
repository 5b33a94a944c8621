/*
 * avro_parts.h
 *		What the files of the Avro decoder share.
 */
#ifndef RC_AVRO_PARTS_H
#define RC_AVRO_PARTS_H

#include "regionclient/base/bytes.h"

/* A long has at most ten bytes of 7 bits, and the last of them holds one bit. */
#define RC_AVRO_LAST_SHIFT	63

static inline int64_t
rc_avro_unzigzag(uint64_t bits)
{
	return (int64_t) ((bits >> 1) ^ (0 - (bits & 1)));
}

/* ---- avro_schema.c ---- */

extern void rc_avro_schema_set_calendar(rc_avro_schema *schema, rc_avro_calendar calendar);

/* ---- avro_tree.c: the JSON of a schema ---- */

typedef enum rc_avro_node_kind
{
	RC_AVRO_NODE_OBJECT,
	RC_AVRO_NODE_ARRAY,
	RC_AVRO_NODE_STRING,
	RC_AVRO_NODE_WORD			/* This is a number, a literal, or a string with an invalid escape. */
} rc_avro_node_kind;

/* A node is followed by its children.  Those of an object are names and values in turn. */
typedef struct rc_avro_node
{
	rc_avro_node_kind kind;
	int32_t		count;			/* This counts the members or items. */
	int32_t		span;			/* The next sibling is so many nodes further. */
	rc_bytes	text;			/* This is a word, or the content of a string. */
} rc_avro_node;

/* Fills two empty buffers.  The nodes refer to `text` and to `strings`. */
extern rc_status rc_avro_tree_parse(rc_bytes text, rc_buf *nodes, rc_buf *strings, rc_error *err);

/* Returns the value of a member, or NULL if there is none or the node is no object. */
extern const rc_avro_node *rc_avro_tree_member(const rc_avro_node *object, const char *name);

/* Fills err with printf's `format`, whose one "%s" stands for the beginning of a name in ASCII. */
extern rc_status rc_avro_error_naming(rc_error *err, rc_status status, const char *format, rc_bytes name);

/* ---- avro_codecs.c ---- */

/* Fast codecs decompress a block in one call, and slow ones in steps.  "null" has neither. */
typedef struct rc_avro_codec
{
	rc_status	(*at_once) (rc_bytes in, size_t limit, rc_buf *out, rc_error *err);
	rc_compression in_steps;
	rc_decompressor *decompressor;	/* NULL between blocks */
} rc_avro_codec;

/*
 * Replaces *data by its plain bytes, which may lie in `out`.  After RC_INTERRUPTED the same call goes on.
 * Other statuses: RC_FILE_DAMAGED, RC_FILE_TOO_LARGE, RC_NO_MEMORY.
 */
extern rc_status rc_avro_codec_run(rc_avro_codec *codec, rc_bytes *data, size_t limit, rc_buf *out, rc_error *err);

/* Finds a codec by its name.  Status: RC_UNSUPPORTED. */
extern rc_status rc_avro_codec_find(rc_bytes name, rc_avro_codec *codec, rc_error *err);

#endif							/* RC_AVRO_PARTS_H */
