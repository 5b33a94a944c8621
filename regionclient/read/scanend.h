/*
 * scanend.h
 *		Closing scanners on region servers, without waiting.
 */
#ifndef RC_SCANEND_H
#define RC_SCANEND_H

#include "regionclient/link/link.h"

/* Asks the server to close a scanner, and ignores the response. */
extern void rc_scanend_send(rc_link *link, rc_client *client, uint64_t scanner_id);

/* Callback (rc_call.orphan) for the response to an abandoned Scan: closes the scanner that the response names. */
extern void rc_scanend_orphan(rc_link *link, rc_call *call);

#endif							/* RC_SCANEND_H */
