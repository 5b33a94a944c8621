/*
 * procedure_answer.h
 *		Parses the master's responses about procedures.  No I/O.
 */
#ifndef RC_PROCEDURE_H
#define RC_PROCEDURE_H

#include "regionclient/base/bytes.h"

/* Gets the procedure id from the response to a request that starts one, such as DisableTableResponse. */
extern rc_status rc_procedure_parse_started(rc_bytes message, uint64_t *procedure, rc_error *err);

/* Parses a GetProcedureResultResponse, and sets *ended.  Returns the error of a failed procedure, or RC_PROTOCOL. */
extern rc_status rc_procedure_parse_result(rc_bytes message, bool *ended, rc_error *err);

#endif							/* RC_PROCEDURE_H */
