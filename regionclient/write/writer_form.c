/*
 * writer_form.c
 *		Chooses the request form in which an action is sent to a server, and probes the server's capabilities for
 *		that.
 *
 * HBase before 2.4 ignores the condition of a RegionAction, and treats an Increment in an atomic RegionAction as a
 * Put or a Delete.  Instead it has one condition for the whole Multi, which may be a filter from 2.3 on.  The form is
 * chosen again for each attempt, since a region may have moved to a server of another release.
 */
#include "writer_parts.h"

#include "regionclient/cluster/detect.h"
#include "regionclient/wire/cells.h"

/* Returns `form` if the server has the capability, FORM_NONE if it lacks it, and otherwise FORM_UNKNOWN. */
static write_form
request_form_if_supported(const rc_capabilities *can, rc_capability capability, write_form form, rc_capability *needed)
{
	*needed = capability;
	if (!rc_capabilities_know(can, capability))
		return FORM_UNKNOWN;
	return rc_capabilities_have(can, capability) ? form : FORM_NONE;
}

write_form
rc_write_form(const rc_writer *writer, const rc_capabilities *can, const write_lane *lane, rc_capability *needed)
{
	const write_action *action = lane->list.first;

	/* An action that is alone in its region shares a Multi with those of other regions. */
	if (write_joining(writer, action) != RC_JOIN_NEVER && write_joining(writer, action->next) != RC_JOIN_NEVER)
	{
		write_form	form;

		if (can == NULL)
			return FORM_JOINT;
		form = request_form_if_supported(can, RC_CAN_ENDPOINT_CONDITIONS, FORM_JOINT, needed);
		if (form != FORM_NONE)
			return writer->config.endpoint == RC_ENDPOINT_UNKNOWN ? FORM_UNKNOWN : form;
	}
	if (action->nmutations == 0)
		return FORM_NEEDLESS;
	if (can == NULL || (!action->conditional && !(action->increments && write_is_atomic(action))))
		return FORM_BATCH;
	if (rc_capabilities_lack(can, RC_CAN_HBASE_2))
		return request_form_if_supported(can, RC_CAN_HBASE_2, FORM_NONE, needed);
	if (rc_capabilities_lack(can, RC_CAN_BATCH_CONDITIONS) && !action->increments)
	{
		if (action->filtered)
			return request_form_if_supported(can, RC_CAN_FILTER_CONDITIONS, FORM_SINGLE, needed);
		return FORM_SINGLE;
	}
	/* Only its nonce keeps an Increment that may have been applied from being applied again. */
	if (rc_capabilities_have(can, RC_CAN_BATCH_CONDITIONS) && action->doubtful && action->nonce && !action->resend)
		return request_form_if_supported(can, RC_CAN_ATOMIC_NONCES, FORM_BATCH, needed);
	return request_form_if_supported(can, RC_CAN_BATCH_CONDITIONS, FORM_BATCH, needed);
}

bool
rc_write_probe(rc_writer *writer, rc_link *link, const write_lane *lane, rc_capability needed)
{
	write_target *target = lane->target;
	rc_bytes	cells = lane->list.first->cells;
	rc_cell		first;
	rc_error	why;
	rc_status	status;

	(void) rc_cell_read(&cells, &first);
	if (needed == RC_CAN_ENDPOINT_CONDITIONS)
		status = rc_write_send_endpoint_probe(writer, link, lane, &why);
	else
		status = rc_detect_send_probe(link, needed, lane->region, &first, rc_write_call_expires(writer->client),
									  rc_client_deadline(writer->client, rc_client_now(writer->client)),
									  &target->probe, &why);
	if (status != RC_OK)
	{
		rc_write_probe_failed(writer, target, lane->region, &why);
		return true;
	}
	target->awaits_probe = true;
	if (target->probe != NULL)
		target->probed = rc_region_ref(lane->region);
	return target->probe != NULL && target->probe->done;
}

void
rc_write_take_probes(rc_writer *writer)
{
	for (write_target *target = writer->targets; target != NULL; target = target->next)
	{
		rc_call    *probe = target->probe;
		bool		has_failed;

		if (probe == NULL || !probe->done)
			continue;
		if (probe->probe == RC_CAN_ENDPOINT_CONDITIONS)
			has_failed = !rc_write_process_endpoint_probe(writer, probe);
		else
			has_failed = probe->status != RC_OK;
		if (has_failed)
		{
			rc_link_blame(writer->client, target->server->name.host, target->server->name.port, &probe->error);
			rc_write_probe_failed(writer, target, target->probed, &probe->error);
		}
		rc_call_free(probe);
		rc_region_unref(target->probed);
		target->probe = NULL;
		target->probed = NULL;
	}
}

void
rc_write_too_old(rc_writer *writer, const write_target *target, write_action *action, rc_capability missing_capability)
{
	write_failures failures = {0};
	rc_error	err;

	if (action->doubtful)
	{
		rc_write_finish(writer, action, RC_UNKNOWN, action->why);
		return;
	}
	rc_capability_error(missing_capability, &target->server->name, &err);
	action->too_old = missing_capability != RC_CAN_HBASE_2;
	rc_write_finish(writer, action, RC_FAILED, rc_write_error(writer, &err, &failures));
	rc_write_failures_end(writer, &failures);
}
