/*
 * detect.h
 *		Sends the probes that detect a region server's capabilities.
 */
#ifndef RC_DETECT_H
#define RC_DETECT_H

#include "regionclient/link/link.h"
#include "regions.h"

/*
 * Sends the next probe needed to determine the capability `wanted`.  If the connection already has a probe in flight,
 * sends nothing and sets *call to NULL.  See rc_detection_put_probe for `cell`.
 *
 * The connection records the result even if the call is abandoned.  A call that ends with RC_OK has determined at
 * least one capability.  Any other status is a failure of the region or its server, and nothing was written.
 */
extern rc_status rc_detect_send_probe(rc_link *link, rc_capability wanted, const rc_region *region, const rc_cell *cell,
									  int64_t expires, int64_t deadline, rc_call **call, rc_error *err);

#endif							/* RC_DETECT_H */
