/*
 * fake_wire.h
 *		Builds the fields, cells and frames of a fake server's responses.
 */
#ifndef FAKE_WIRE_H
#define FAKE_WIRE_H

#include "regionclient/base/bytes.h"

extern void fake_buf(rc_buf *buf);	/* Initializes an empty buffer that uses malloc. */

/* Each of these appends one protobuf field to a message. */
extern void fake_put_number(rc_buf *out, uint32_t number, uint64_t value);
extern void fake_put_string(rc_buf *out, uint32_t number, const void *data, size_t len);
extern void fake_put_message(rc_buf *out, uint32_t number, const rc_buf *message);

/* Appends an exception as a NameBytesPair field. */
extern void fake_put_exception(rc_buf *out, uint32_t number, const char *java_class, const char *text);

/* Appends a message with its length prefix. */
extern void fake_put_delimited(rc_buf *out, const rc_buf *message);

/* Appends a cell with timestamp 1. */
extern void fake_put_cell(rc_buf *out, const char *row, const char *family, const char *qualifier,
						  const void *value, size_t len);

/* Appends a Result whose ncells cells are in the cell block. */
extern void fake_put_result(rc_buf *out, uint32_t number, int ncells);

/* Fills in the 4-byte length prefix of the frame that begins at offset `start`. */
extern void fake_close_frame(rc_buf *out, size_t start);

/* Appends a response frame.  The message and the cells may be empty. */
extern void fake_frame(rc_buf *out, uint32_t call_id, const rc_buf *message, const rc_buf *cells);
extern void fake_exception_frame(rc_buf *out, uint32_t call_id, const char *java_class,
								 const char *text, bool do_not_retry);

#endif							/* FAKE_WIRE_H */
