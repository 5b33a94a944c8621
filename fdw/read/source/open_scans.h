/*
 * open_scans.h
 *		Detects that an open scan may return a row that another statement inserts.
 */
#ifndef HTABLE_OPEN_SCANS_H
#define HTABLE_OPEN_SCANS_H

#include "source.h"

/*
 * Returns the name of a foreign table whose open scan, in a statement other than `writes`, may still reach this row
 * key; otherwise NULL.  Each scan is reported only once.  `is_new` means that the row did not exist, so no scan has
 * returned it yet.  Leaks into the current memory context.
 */
extern const char *htable_open_scans_meet(const EState *writes, const HtableMapping *mapping,
										  rc_bytes key, bool is_new);

#endif							/* HTABLE_OPEN_SCANS_H */
