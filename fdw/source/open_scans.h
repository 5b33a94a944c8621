/*
 * open_scans.h
 *		Rows that other statements insert while a scan is open.
 */
#ifndef HTABLE_OPEN_SCANS_H
#define HTABLE_OPEN_SCANS_H

#include "source.h"

/*
 * Returns the name of a foreign table whose scan by another statement may still come to this row, once
 * for each scan, or NULL.  A row that is_new cannot have been read.  It leaves garbage in the current memory context.
 */
extern const char *htable_open_scans_meet(const EState *writes, const HtableMapping *mapping, rc_bytes key, bool is_new);

#endif							/* HTABLE_OPEN_SCANS_H */
