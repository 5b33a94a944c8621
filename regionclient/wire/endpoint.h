/*
 * endpoint.h
 *		Messages for calling a region's coprocessor endpoints, in particular MultiRowMutationEndpoint.  No I/O.
 */
#ifndef RC_ENDPOINT_H
#define RC_ENDPOINT_H

#include "regionclient/base/bytes.h"

/* Buffer offsets of the open fields of a CoprocessorServiceRequest under construction. */
typedef struct rc_endpoint_call
{
	size_t		call;
	size_t		request;
} rc_endpoint_call;

/*
 * Append a CoprocessorServiceRequest for a method of a service.  The caller appends the method's own request between
 * begin and end.  `row` is any row key in the region.
 */
extern rc_endpoint_call rc_endpoint_begin(rc_buf *out, rc_bytes region, rc_bytes row, const char *service,
										  const char *method);
extern void rc_endpoint_end(rc_buf *out, const rc_endpoint_call *call);

/* Extracts the method's own response, which may be empty.  Returns false if the enclosing message is malformed. */
extern bool rc_endpoint_parse_response(rc_bytes message, rc_bytes *answer);

/*
 * Begins a call of MultiRowMutationService.MutateRows, and adds an action to it, whose parts are
 * encoded as for a Multi (mutation.h) and may be empty.
 */
extern rc_endpoint_call rc_mutate_rows_begin(rc_buf *out, rc_bytes region, rc_bytes row);
extern void rc_mutate_rows_put_action(rc_buf *out, rc_bytes mutations, rc_bytes cells, rc_bytes condition,
									  const rc_write_gate *gate);

/* Appends a complete MutateRows call with the action's condition and no mutations. */
extern void rc_mutate_rows_put_probe(rc_buf *out, rc_bytes region, const rc_action *action);

/*
 * Parses a MutateRows response; returns false if it is malformed.  *held says whether the conditions were true.
 * *tested is false if the server does not support conditions, and has changed the rows regardless.
 */
extern bool rc_mutate_rows_answer(rc_bytes message, bool *tested, bool *held);

#endif							/* RC_ENDPOINT_H */
