/*
 * endpoint.h
 *		Calls of coprocessor endpoints of a region as messages, and those of the one
 *		that changes rows together.  Pure.
 */
#ifndef RC_ENDPOINT_H
#define RC_ENDPOINT_H

#include "regionclient/base/bytes.h"

/*
 * Appends a CoprocessorServiceRequest for a method of a service.  What is appended
 * between the two calls is the method's own request; row: any of the region.
 */
typedef struct rc_endpoint_call
{
	size_t		call;
	size_t		request;
} rc_endpoint_call;

extern rc_endpoint_call rc_endpoint_begin(rc_buf *out, rc_bytes region, rc_bytes row, const char *service,
										  const char *method);
extern void rc_endpoint_end(rc_buf *out, const rc_endpoint_call *call);

/* The method's own answer, which may be empty; false: the message around it is malformed. */
extern bool rc_endpoint_answer(rc_bytes message, rc_bytes *answer);

/*
 * Begins a call of MultiRowMutationService.MutateRows, and adds an action to it, whose parts are
 * encoded as for a Multi (mutation.h) and may be empty.
 */
extern rc_endpoint_call rc_mutate_rows_begin(rc_buf *out, rc_bytes region, rc_bytes row);
extern void rc_mutate_rows_put(rc_buf *out, rc_bytes mutations, rc_bytes cells, rc_bytes condition, const rc_write_gate *gate);

/* Appends a whole call with only the action's condition. */
extern void rc_mutate_rows_question(rc_buf *out, rc_bytes region, const rc_action *action);

/*
 * Reads its answer, and returns false if that is malformed.  *tested is false if the server does
 * not know conditions, and has changed the rows regardless.
 */
extern bool rc_mutate_rows_answer(rc_bytes message, bool *tested, bool *held);

#endif							/* RC_ENDPOINT_H */
