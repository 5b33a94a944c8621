/*
 * hfile_writer.h
 *		Writes the HFiles of bulk loads.  Public; see regionclient.h for the general rules.
 *
 * The writer does no I/O.  It takes the cells of one column family in order, and gives the bytes of the file in order.
 */
#ifndef REGIONCLIENT_HFILE_WRITER_H
#define REGIONCLIENT_HFILE_WRITER_H

#include "manage.h"

typedef struct rc_hfile_writer rc_hfile_writer;

/*
 * Begins a file with the compression, encoding and block size that suit the family.  `now` is in ms since 1970.
 * Of the host only the memory hooks are used, and all memory of the writer comes from them.
 */
extern rc_status rc_hfile_writer_open(const rc_host *host, const rc_family_desc *family, int64_t now,
									  rc_hfile_writer **writer, rc_error *err);

/*
 * Appends a Put or a delete marker; cell->row and cell->family are ignored.  RC_INVALID means that the cell does not
 * sort after the previous one in HBase's order, or that HBase would reject its row key or timestamp.
 */
extern rc_status rc_hfile_writer_add(rc_hfile_writer *writer, rc_bytes row, const rc_cell *cell, rc_error *err);

/* Appends the indexes and the trailer.  The file must have a cell. */
extern rc_status rc_hfile_writer_finish(rc_hfile_writer *writer, rc_error *err);

/*
 * Returns the bytes that have become ready since the last call, if any.  They are valid until the next call
 * on the writer.
 */
extern rc_bytes rc_hfile_writer_take_output(rc_hfile_writer *writer);
extern void rc_hfile_writer_close(rc_hfile_writer *writer);	/* NULL is allowed. */

#endif							/* REGIONCLIENT_HFILE_WRITER_H */
