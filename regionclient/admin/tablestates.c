/*
 * tablestates.c
 *		Which tables are enabled, read off hbase:meta.
 *
 * The states of all tables are in a family of their own there, so one short scan
 * brings them, where the master would have to be asked for each.
 * Upstream: TableStateManager, MetaTableAccessor.getTableStates.
 */
#include "regionclient/cluster/client.h"
#include "regionclient/cluster/meta_row.h"
#include "regionclient/wire/wire.pb-c.h"

struct rc_tablestates
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_scanner *scanner;
	rc_table_state state;		/* given out last */
};

rc_status
rc_tablestates_open(rc_client *client, rc_tablestates **states, rc_error *err)
{
	rc_column	column = {.family = rc_bytes_cstr("table"), .qualifier = rc_bytes_cstr("state")};
	rc_range	all = {.start_inclusive = true};
	rc_read		read = {.table = rc_bytes_cstr(RC_META_TABLE), .columns = &column, .ncolumns = 1,
		.time_to = INT64_MAX, .max_versions = 1, .cache_blocks = true, .ranges = &all, .nranges = 1};
	rc_tablestates *new = rc_child_alloc(client, sizeof(rc_tablestates), NULL);
	rc_status	status;

	*states = NULL;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	status = rc_scanner_open(client, &read, &new->scanner, err);
	if (status != RC_OK)
		rc_child_free(client, &new->child);
	else
		*states = new;
	return status;
}

rc_status
rc_tablestates_next(rc_tablestates *states, const rc_table_state **state, rc_error *err)
{
	const rc_row *row;
	uint64_t	number;
	rc_status	status = rc_scanner_next(states->scanner, &row, err);

	*state = NULL;
	if (status == RC_FAMILY_MISSING)
		return rc_capability_error(RC_CAN_HBASE_2, NULL, err);
	if (status != RC_OK || row == NULL)
		return status;
	if (!rc_meta_state_parse(row->cells[0].value, &number))
		return rc_error_set(err, RC_BAD_REGION_INFO, "malformed table state in hbase:meta");
	states->state.name = row->key;
	states->state.enabled = number == HTABLE__WIRE__TABLE_STATE__STATE__ENABLED ||
		number == HTABLE__WIRE__TABLE_STATE__STATE__ENABLING;
	*state = &states->state;
	return RC_OK;
}

void
rc_tablestates_close(rc_tablestates *states)
{
	if (states == NULL)
		return;
	rc_scanner_close(states->scanner, true);
	rc_child_free(states->client, &states->child);
}
