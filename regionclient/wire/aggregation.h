/*
 * aggregation.h
 *		Requests and responses of the AggregateService coprocessor endpoint.  No I/O.
 */
#ifndef RC_AGGREGATION_H
#define RC_AGGREGATION_H

#include "regionclient/base/bytes.h"
#include "regionclient/wire/wire.pb-c.h"

/* Appends a CoprocessorServiceRequest for a method of AggregateService. */
extern void rc_aggregation_put_request(rc_buf *out, rc_bytes region, rc_aggregate_kind kind,
									   const Htable__Wire__Scan *scan);

typedef struct rc_aggregation_answer
{
	bool		any;			/* the response has a value; false if there was no input */
	int64_t		value;
} rc_aggregation_answer;

/* Parses the response of an AggregateService method.  Returns false if it is malformed. */
extern bool rc_aggregation_parse_response(rc_bytes message, rc_aggregate_kind kind, rc_aggregation_answer *answer);

#endif							/* RC_AGGREGATION_H */
