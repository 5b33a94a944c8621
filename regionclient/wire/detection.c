/*
 * detection.c
 *		Builds the requests that probe a region server's capabilities, and interprets their responses.
 *
 * A region server does not tell clients its version, and vendors backport features to older releases.  So each probe
 * is a Multi that old and new servers answer differently.  No probe writes a cell, and none makes a server of release
 * 2.0 or later write to its log file.
 * Upstream: RSRpcServices.multi of releases 1.4, 2.2, 2.3 and 2.4.
 */
#include "detection.h"

#include <string.h>

#include "field.h"
#include "multi_answer.h"
#include "mutation.h"
#include "regionclient/base/status.h"

/* The nonce group is new for each probe, so any nonce but 0 will do. */
#define PROBE_NONCE	1

rc_capability
rc_detection_next_probe(const rc_capabilities *can, rc_capability wanted)
{
	return rc_capabilities_know(can, RC_CAN_BATCH_CONDITIONS) ? wanted : RC_CAN_BATCH_CONDITIONS;
}

/* ----- requests ----- */

/* Builds an atomic RegionAction without actions.  The response's `processed` field moved to another message in 2.4. */
static void
put_empty_action_probe(rc_buf *out, rc_bytes region)
{
	rc_region_action_end(out, rc_region_action_begin(out, region, true), rc_bytes_of(NULL, 0));
}

/*
 * Builds a condition with both a column, in a family with an empty name, and a filter that cannot be deserialized.
 * The resulting exception shows which of the two the server looked at.
 */
static void
put_filter_condition_probe(rc_buf *out, rc_bytes region, rc_bytes row)
{
	static const char filter_class[] = "org.apache.hadoop.hbase.filter.KeyOnlyFilter";
	rc_mutation nothing = {.kind = RC_PUT};
	rc_action	action = {.row = row,.mutations = &nothing,.nmutations = 1,.condition = {.kind = RC_CONDITION_ABSENT}};
	size_t		begin = rc_region_action_begin(out, region, true);
	size_t		filter;

	rc_region_action_put_whole(out, &action, 0);
	rc_region_action_end(out, begin, rc_bytes_of(NULL, 0));
	begin = rc_field_begin(out, RC_MULTI_CONDITION);
	rc_action_put_condition(out, &action);
	filter = rc_field_begin(out, RC_CONDITION_FILTER_FIELD);
	rc_field_put_bytes(out, 1, rc_bytes_cstr(filter_class));
	rc_field_end(out, filter);
	rc_field_end(out, begin);
}

/*
 * Builds two Increments with the same nonce.  The first has no cells, and only uses up the nonce.  The second has an
 * invalid one-byte amount, so it fails unless the server recognizes the nonce and skips it.
 */
static void
put_repeated_nonce_probe(rc_buf *out, rc_bytes region, const rc_cell *counter, uint64_t nonce_group)
{
	rc_cell		cell = {.family = counter->family,.qualifier = counter->qualifier,.value = rc_bytes_of("\0", 1),
	.timestamp = RC_TIMESTAMP_LATEST};
	rc_mutation increment = {.kind = RC_INCREMENT,.cells = &cell};
	rc_action	action = {.row = counter->row,.mutations = &increment,.nmutations = 1};

	for (increment.ncells = 0; increment.ncells <= 1; increment.ncells++)
	{
		size_t		begin = rc_region_action_begin(out, region, true);

		rc_region_action_put_whole(out, &action, PROBE_NONCE);
		rc_region_action_end(out, begin, rc_bytes_of(NULL, 0));
	}
	rc_multi_request_end(out, nonce_group);
}

void
rc_detection_put_probe(rc_buf *out, rc_capability probe, rc_bytes region, const rc_cell *cell, uint64_t nonce_group)
{
	if (probe == RC_CAN_BATCH_CONDITIONS)
		put_empty_action_probe(out, region);
	else if (probe == RC_CAN_FILTER_CONDITIONS)
		put_filter_condition_probe(out, region, cell->row);
	else
		put_repeated_nonce_probe(out, region, cell, nonce_group);
}

/* ----- answers ----- */

/* Summary of a probe's response over all its RegionActions. */
typedef struct probe_summary
{
	size_t		nregions;
	bool		region_processed;	/* The last RegionActionResult has `processed`. */
	bool		multi_processed;	/* The MultiResponse itself has `processed`. */
	rc_error	error;			/* first exception; status RC_OK if there was none */
} probe_summary;

static bool
summarize_probe_response(rc_bytes message, probe_summary *s)
{
	rc_multi_answer answer;
	bool		ignored;

	memset(s, 0, sizeof(*s));
	rc_multi_answer_begin(&answer, message);
	while (rc_multi_answer_next_region(&answer))
	{
		s->nregions++;
		s->region_processed = answer.has_processed;
		while (rc_multi_answer_next_in_region(&answer))
			if (answer.item.failed && s->error.status == RC_OK)
				s->error = answer.item.error;
	}
	s->multi_processed = rc_multi_answer_processed(message, &ignored);
	return rc_multi_answer_good(&answer) && s->nregions > 0;
}

/* Records the absence of all capabilities of region servers from `first` on. */
static void
mark_this_and_later_caps_absent(rc_capabilities *can, rc_capability first)
{
	for (int capability = first; capability <= RC_CAN_ENDPOINT_CONDITIONS; capability++)
		rc_capabilities_set(can, (rc_capability) capability, false);
}

static bool
interpret_empty_action_probe(rc_capabilities *can, const probe_summary *s)
{
	if (s->error.status != RC_OK || (!s->region_processed && !s->multi_processed))
		return false;
	rc_capabilities_set(can, RC_CAN_HBASE_2, true);
	if (s->region_processed)
	{
		rc_capabilities_set(can, RC_CAN_FILTER_CONDITIONS, true);
		rc_capabilities_set(can, RC_CAN_BATCH_CONDITIONS, true);
	}
	else
		mark_this_and_later_caps_absent(can, RC_CAN_BATCH_CONDITIONS);
	return true;
}

/*
 * Detects support for filter conditions.  ProtobufUtil.toFilter calls the filter's parser by reflection before any
 * other check.  So any other non-retriable exception, such as for a read-only table or space quota, means an old
 * server.
 */
static bool
interpret_filter_probe(rc_capabilities *can, const probe_summary *s)
{
	bool		parsed = s->error.status == RC_SERVER_FINAL &&
		strstr(s->error.message, "InvocationTargetException") != NULL;

	if (!parsed && s->error.status != RC_OK && rc_status_lookup(s->error.status)->action != RC_SURFACE)
		return false;
	rc_capabilities_set(can, RC_CAN_FILTER_CONDITIONS, parsed);
	return true;
}

/*
 * Detects support for nonces.  Access is denied to an Increment without cells if the user has only family
 * permissions.
 */
static bool
interpret_nonce_probe(rc_capabilities *can, const probe_summary *s)
{
	if (s->error.status != RC_OK && s->error.status != RC_SERVER_FINAL && s->error.status != RC_ACCESS_DENIED)
		return false;
	rc_capabilities_set(can, RC_CAN_ATOMIC_NONCES, s->error.status == RC_OK && s->nregions == 2 && s->region_processed);
	return true;
}

/* Interprets an exception of the whole call.  HBase 1.x throws one for an atomic RegionAction without actions. */
static rc_status
interpret_probe_exception(rc_capabilities *can, rc_capability probe, const rc_response *response, rc_error *err)
{
	if (rc_frame_exception(response, err) != RC_SERVER_IO || probe != RC_CAN_BATCH_CONDITIONS ||
		!rc_bytes_contain(response->exception_text, "NullPointerException"))
		return err->status;
	mark_this_and_later_caps_absent(can, RC_CAN_HBASE_2);
	return RC_OK;
}

rc_status
rc_detection_read(rc_capabilities *can, rc_capability probe, const rc_response *response, rc_error *err)
{
	probe_summary s;

	if (response->failed)
		return interpret_probe_exception(can, probe, response, err);
	if (summarize_probe_response(response->message, &s))
	{
		bool		is_conclusive;

		if (probe == RC_CAN_BATCH_CONDITIONS)
			is_conclusive = interpret_empty_action_probe(can, &s);
		else if (probe == RC_CAN_FILTER_CONDITIONS)
			is_conclusive = interpret_filter_probe(can, &s);
		else
			is_conclusive = interpret_nonce_probe(can, &s);
		if (is_conclusive)
			return RC_OK;
		*err = s.error;
		if (err->status != RC_OK)
			return err->status;
	}
	return rc_error_set(err, RC_PROTOCOL, "malformed response to Multi");
}
