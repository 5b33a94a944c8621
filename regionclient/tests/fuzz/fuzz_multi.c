/*
 * fuzz_multi.c
 *		Answers to Multi and to Get, of the endpoint that writes rows together, and of the
 *		master about procedures.
 */
#include "fuzz.h"

#include "regionclient/wire/detection.h"
#include "regionclient/wire/endpoint.h"
#include "regionclient/wire/multi_answer.h"
#include "regionclient/wire/procedure_answer.h"

static void
look_at_result(const rc_multi_item *item)
{
	rc_reader	r;
	rc_cell		cell;
	size_t		cells = 0;

	rc_reader_init(&r, item->result);
	while (rc_result_cell_next(&r, &cell))
		must(++cells <= item->result.len && cell.value.len <= item->result.len);
}

static void
look_at_loads(rc_bytes message)
{
	rc_multi_loads loads;
	rc_region_pressure pressure;
	rc_bytes	region;
	size_t		n = 0;

	rc_multi_loads_begin(&loads, message);
	while (rc_multi_loads_next(&loads, &region, &pressure))
		must(++n <= message.len && pressure.memstore <= 100 && pressure.heap <= 100 &&
			 pressure.compaction <= 100);
}

/* An answer to a probe either adds to what is known, or is an error. */
static void
look_as_probe(rc_bytes message)
{
	static const rc_capability probes[] = {RC_CAN_BATCH_CONDITIONS, RC_CAN_FILTER_CONDITIONS, RC_CAN_ATOMIC_NONCES};
	rc_response response = {.message = message};

	for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]); i++)
	{
		rc_capabilities can = {.known = 0};
		rc_error	err;
		rc_status	status = rc_detection_read(&can, probes[i], &response, &err);

		must((status == RC_OK) == rc_capabilities_know(&can, probes[i]));
		if (status != RC_OK)
			fuzz_check_error(&err, status);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	message = rc_bytes_of(data, size);
	rc_multi_answer answer;
	uint64_t	ncells;
	size_t		items = 0;
	bool		ended;
	bool		held;
	rc_error	err;

	rc_multi_answer_begin(&answer, message);
	while (rc_multi_answer_next(&answer))
	{
		const rc_multi_item *item = &answer.item;

		must(item->region < answer.nregions);
		/* each takes at least a byte of the message */
		must(++items <= size);
		if (item->failed)
			fuzz_check_error(&item->error, item->error.status);
		else if (item->has_result)
			look_at_result(item);
	}
	rc_multi_answer_good(&answer);
	look_at_loads(message);
	rc_procedure_parse_started(message, &ncells, &err);
	rc_procedure_parse_result(message, &ended, &err);
	rc_get_answer_parse(message, &ncells);
	rc_mutate_rows_answer(message, &ended, &held);
	look_as_probe(message);
	return 0;
}
