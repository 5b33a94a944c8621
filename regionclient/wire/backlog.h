/*
 * backlog.h
 *		Feeds the master's responses to the estimator of a table's replication backlog.  No I/O.
 *
 * Times are ms of the caller's clock, which must not be 0.  Errors: RC_PROTOCOL, RC_NO_MEMORY.
 */
#ifndef RC_BACKLOG_H
#define RC_BACKLOG_H

#include "regionclient/base/bytes.h"
#include "regionclient/changes.h"

/*
 * Processes a GetClusterStatusResponse that lists the live servers.  `claims_in_procedure` tells whether the master
 * has RC_CAN_CLAIM_IN_PROCEDURE.
 */
extern rc_status rc_backlog_apply_cluster_status(rc_backlog_watch *watch, rc_bytes message, bool claims_in_procedure,
												 int64_t now, rc_error *err);

/* Returns whether a server may have died, so that the master's procedures must be fetched next. */
extern bool rc_backlog_needs_procedure_list(const rc_backlog_watch *watch);

/* Processes a GetProceduresResponse, looking for running server crash procedures. */
extern rc_status rc_backlog_apply_procedure_list(rc_backlog_watch *watch, rc_bytes message, rc_error *err);

#endif							/* RC_BACKLOG_H */
