/*
 * detection.h
 *		Builds the requests that probe a region server's capabilities, and interprets their responses.  No I/O.
 */
#ifndef RC_DETECTION_H
#define RC_DETECTION_H

#include "regionclient/base/capabilities.h"
#include "frame.h"

/*
 * Returns the capability to probe next in order to determine `wanted`.  RC_CAN_BATCH_CONDITIONS comes first, because
 * the other probes are safe only once it is known how the server reads a Multi.
 */
extern rc_capability rc_detection_next_probe(const rc_capabilities *can, rc_capability wanted);

/*
 * Appends the MultiRequest that probes for RC_CAN_BATCH_CONDITIONS, RC_CAN_FILTER_CONDITIONS or
 * RC_CAN_ATOMIC_NONCES.  The cell's row lies in the region.  The last probe also needs the column
 * of a counter in the cell, and a nonce group that nobody else uses.
 */
extern void rc_detection_put_probe(rc_buf *out, rc_capability probe, rc_bytes region, const rc_cell *cell,
								   uint64_t nonce_group);

/*
 * Records the capabilities that a probe's response, or its exception, reveals.  A status other than RC_OK means that
 * it reveals nothing, for example because the region has moved.
 */
extern rc_status rc_detection_read(rc_capabilities *can, rc_capability probe, const rc_response *response,
								   rc_error *err);

#endif							/* RC_DETECTION_H */
