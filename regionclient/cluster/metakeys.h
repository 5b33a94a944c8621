/*
 * metakeys.h
 *		The order of the keys of hbase:meta.  No I/O.
 */
#ifndef RC_METAKEYS_H
#define RC_METAKEYS_H

#include "regionclient/base/bytes.h"

/*
 * Returns a range in hbase:meta's order that includes all keys of a bytewise range, and possibly more.  Its bounds
 * point into `range` or into `stop`; the caller must check stop->failed.
 */
extern rc_range rc_metakeys_cover(const rc_range *range, rc_buf *stop);

#endif							/* RC_METAKEYS_H */
