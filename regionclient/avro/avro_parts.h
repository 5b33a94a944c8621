/*
 * avro_parts.h
 *		Internal declarations of the Avro decoder.
 */
#ifndef RC_AVRO_PARTS_H
#define RC_AVRO_PARTS_H

#include "regionclient/base/bytes.h"
#include "regionclient/avro.h"

/* Bit shift of a varint's tenth and last byte, which may contribute only one bit. */
#define RC_AVRO_VARINT_MAX_SHIFT	63

/* ---- avro_schema.c ---- */

extern void rc_avro_schema_set_calendar(rc_avro_schema *schema, rc_avro_calendar calendar);

/* ---- avro_decode.c ---- */

/* The fault of a cursor that has reached the end of its bytes within a value. */
extern const char rc_avro_beyond_block[];

/* ---- avro_codecs.c ---- */

/* Fast codecs decompress a block in one call, and slow ones in steps.  "null" has neither. */
typedef struct rc_avro_codec
{
	rc_status	(*at_once) (rc_bytes in, size_t limit, rc_buf *out, rc_error *err);
	rc_compression in_steps;
	rc_decompressor *decompressor;	/* NULL between blocks */
} rc_avro_codec;

/*
 * Replaces *data by its decompressed bytes, which may be stored in `out`.  After RC_INTERRUPTED, repeat the call to
 * continue.  Other statuses: RC_FILE_DAMAGED, RC_FILE_TOO_LARGE, RC_NO_MEMORY.
 */
extern rc_status rc_avro_codec_decompress(rc_avro_codec *codec, rc_bytes *data, size_t limit,
										  rc_buf *out, rc_error *err);

/* Finds a codec by its name.  Status: RC_UNSUPPORTED. */
extern rc_status rc_avro_codec_find(rc_bytes name, rc_avro_codec *codec, rc_error *err);

#endif							/* RC_AVRO_PARTS_H */
