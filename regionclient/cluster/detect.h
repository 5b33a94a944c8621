/*
 * detect.h
 *		Sends the probes by which a connection learns what its region server can do.
 */
#ifndef RC_DETECT_H
#define RC_DETECT_H

#include "regionclient/link/link.h"
#include "regions.h"

/*
 * Sends the next probe on the way to a capability that the connection does not know, unless one
 * is in flight there already; *call is NULL then.  The cell is that of rc_detection_put.
 *
 * The connection records the answer, even if the call is abandoned.  A call that ends with RC_OK
 * has added to that knowledge.  Any other status is a failure of the region or its server, and
 * nothing was written.
 */
extern rc_status rc_detect_send(rc_link *link, rc_capability wanted, const rc_region *region, const rc_cell *cell,
								int64_t expires, int64_t deadline, rc_call **call, rc_error *err);

#endif							/* RC_DETECT_H */
