/*
 * route.c
 *		The ways of changes to HBase: a statement sends them at once, or COMMIT sends or loads them.
 *
 * Statements make changes alike.  What becomes of a change depends on the write mode,
 * which is chosen when the statement begins.
 */
#include "change_common.h"

/* A key is remembered when it is asked about. */
static bool
came_before(HtableModify *modify, rc_bytes key)
{
	return !htable_hold_first(modify, key);
}

static const HtableRoute at_once = {
	.mode = "through",
	.wrote = came_before,
	.insert = htable_insert_send,
	.upsert = htable_insert_send_upserts,
	.insert_parts = htable_insert_send_parts,
	.update = htable_update_send,
	.delete = htable_delete_send,
	.delete_parts = htable_delete_send_parts
};

static const HtableRoute by_commit = {
	.mode = "transaction",
	.wrote = htable_wait_did,
	.insert = htable_wait_insert,
	.upsert = htable_wait_upserts,
	.insert_parts = htable_wait_parts,
	.update = htable_wait_update,
	.delete = htable_wait_delete,
	.delete_parts = htable_wait_delete_parts
};

static const HtableRoute in_bulk = {
	.mode = "bulk",
	.insert = htable_load_insert,
	.upsert = htable_load_upserts,
	.insert_parts = htable_load_parts
};

void
htable_route_begin(HtableModify *modify, bool may_load, bool explain_only)
{
	const HtableMapping *mapping = modify->mapping;

	modify->in_bulk = may_load && htable_write_mode(mapping) == HTABLE_WRITE_BULK;
	modify->waits = !modify->in_bulk && htable_writes_by_commit(mapping);
	modify->route = modify->in_bulk ? &in_bulk : modify->waits ? &by_commit : &at_once;
	if (explain_only)
		return;
	if (modify->in_bulk)
		htable_pending_refuse_changes(mapping->serverid, mapping->table_name, "load in bulk into");
	else if (modify->waits)
	{
		htable_loads_refuse(mapping->serverid, mapping->table_name, "change");
		modify->command = htable_pending_command(modify->estate);
	}
	else
		htable_pending_refuse(mapping->serverid, mapping->table_name, "write at once to");
}

const char *
htable_route_shown(const HtableModify *modify)
{
	return modify->holds ? "through, when the statement ends" : modify->route->mode;
}
