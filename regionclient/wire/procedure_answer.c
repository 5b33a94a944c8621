/*
 * procedure_answer.c
 *		What the master says of its procedures.
 *
 * A procedure that the master does not know (any more) has ended well some time
 * ago: those that failed are told for as long as anyone may ask.
 * Upstream: MasterProtos.GetProcedureResultResponse, ErrorHandlingProtos,
 * RawAsyncHBaseAdmin.getProcedureResult.
 */
#include "procedure_answer.h"

#include "field.h"
#include "frame.h"

/* GetProcedureResultResponse.State */
#define STATE_RUNNING	1

#define RESULT_STATE		1
#define RESULT_EXCEPTION	5

/* ForeignExceptionMessage */
#define FOREIGN_GENERIC		2

static rc_status
malformed(rc_error *err)
{
	return rc_error_set(err, RC_PROTOCOL, "malformed response of the master about a procedure");
}

rc_status
rc_procedure_parse_started(rc_bytes message, uint64_t *procedure, rc_error *err)
{
	rc_field	f;

	if (!rc_field_find(message, 1, RC_FIELD_VARINT, &f) || f.number == 0)
		return malformed(err);
	*procedure = f.value;
	return RC_OK;
}

/* Why it failed. */
static rc_status
parse_exception(rc_bytes message, rc_error *err)
{
	rc_bytes	generic;

	if (!rc_field_find_bytes(message, FOREIGN_GENERIC, &generic) || !rc_frame_nested_exception(generic, true, err))
		return malformed(err);
	return err->status;
}

rc_status
rc_procedure_parse_result(rc_bytes message, bool *ended, rc_error *err)
{
	rc_field	state;
	rc_field	exception;

	*ended = false;
	if (!rc_field_find(message, RESULT_STATE, RC_FIELD_VARINT, &state) || state.number == 0 ||
		!rc_field_find(message, RESULT_EXCEPTION, RC_FIELD_BYTES, &exception))
		return malformed(err);
	*ended = state.value != STATE_RUNNING;
	return *ended && exception.number != 0 ? parse_exception(exception.bytes, err) : RC_OK;
}
