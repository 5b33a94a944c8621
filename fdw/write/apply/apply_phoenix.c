/*
 * apply_phoenix.c
 *		Adapts changes to tables of Apache Phoenix.
 *
 * Phoenix builds an index by replaying the history of each row, in which only markers for all families at one
 * timestamp are a deletion.  Once a table has an index, the region server replaces all timestamps of an action
 * by its own time.  A family's marker would then hide the puts beside it, and a cell of the future the whole
 * change.  Actions have the same form with and without an index, since one may appear before they are sent.
 *
 * Upstream: IndexRegionObserver.setTimestamps, GlobalIndexRegionScanner.prepareIndexMutationsForRebuild.
 */
#include "apply.h"

/* Returns the sorted union of these families and those of the Phoenix table. */
static rc_net_families
union_with_phoenix_families(const HtablePhoenixDefinition *definition, const rc_net_families *some)
{
	rc_bytes   *names = palloc(sizeof(rc_bytes) * (some->n + definition->nfamilies));
	size_t		n = 0;

	for (; n < some->n; n++)
		names[n] = some->names[n];
	for (int i = 0; i < definition->nfamilies; i++)
	{
		if (!rc_netrow_has_family(some, definition->families[i]))
			names[n++] = definition->families[i];
	}
	qsort(names, n, sizeof(rc_bytes), htable_bytes_order);
	return (rc_net_families) {false, names, n};
}

bool
htable_extend_delete_to_phoenix_families(const HtableApply *apply, rc_netrow *net)
{
	size_t		before = net->emptied.n;

	if (htable_index_writes_by_row(apply->phoenix) && before > 0 && !net->emptied.all)
		net->emptied = union_with_phoenix_families(apply->phoenix->definition, &net->emptied);
	return net->emptied.n > before;
}

void
htable_prepare_change_for_phoenix(const HtableApply *apply, HtableRowChange *row)
{
	int64		newest = Max(row->state.newest, row->state.newest_marker);
	int64		now;

	if (!htable_index_writes_by_row(apply->phoenix) || !rc_netrow_has_writes(&row->net))
		return;
	now = htable_instant_now();
	row->deleted_at = (row->stamped_at != 0 ? row->stamped_at : now) - RC_MAX_CLOCK_SKEW_MS - 1;
	if (apply->phoenix->index == NULL)
		return;
	(void) htable_index_writes_check_row(apply->phoenix, row->key, &row->net, NULL);
	if (!htable_servers_can(apply->connection, apply->table_name, RC_CAN_BATCH_CONDITIONS, &row->key, 1)[0])
		htable_index_writes_forbid(apply->phoenix, "That needs HBase 2.4 or later.");
	for (size_t i = 0; i < row->state.visible.ncells; i++)
		newest = Max(newest, (int64) row->state.visible.cells[i].timestamp);
	if (newest > now + 2 * RC_MAX_CLOCK_SKEW_MS)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot change a row of HBase table \"%s\" that was written or deleted at a later time",
						apply->table_name),
				 errdetail("It has a cell or delete marker at " INT64_FORMAT
						   " ms, and with Phoenix index \"%s\" a change gets the region server's time.",
						   newest, apply->phoenix->index)));
	if (newest >= now)
		htable_host_pause(htable_session_host(apply->connection),
						  htable_session_now(apply->connection) + newest - now + 2);
}

/*
 * Returns a timestamp just after all cells of the row.  A marker at a cell's own timestamp would erase the cell
 * from the history, but not from an index that is being built from that history.
 */
static uint64
timestamp_after_all_cells(const HtableRowChange *row)
{
	uint64		newest = (uint64) Max(row->state.newest, 0);

	for (size_t i = 0; i < row->state.visible.ncells; i++)
		newest = Max(newest, row->state.visible.cells[i].timestamp);
	return Min(newest + 1, (uint64) RC_TIMESTAMP_LATEST - 1);
}

/*
 * Returns markers for all families at one timestamp.  An index build looks only for recent changes, so the
 * timestamp is as late as it can be without hiding a later put.
 */
static rc_mutation
make_whole_row_delete(const HtableApply *apply, const HtableRowChange *row, const rc_mutation *by_family)
{
	rc_bytes   *marked = palloc(sizeof(rc_bytes) * by_family->ncells);
	rc_net_families families = {false, marked, 0};
	uint64		time = Max((uint64) row->deleted_at, timestamp_after_all_cells(row));
	rc_cell    *markers;

	for (size_t i = 0; i < by_family->ncells; i++)
	{
		if (!rc_netrow_has_family(&families, by_family->cells[i].family))
			marked[families.n++] = by_family->cells[i].family;
		time = Max(time, by_family->cells[i].timestamp);
	}
	families = union_with_phoenix_families(apply->phoenix->definition, &families);
	markers = palloc(sizeof(rc_cell) * families.n);
	for (size_t i = 0; i < families.n; i++)
		markers[i] = (rc_cell) {.family = families.names[i],.timestamp = time,.type = RC_CELL_DELETE_FAMILY};
	return (rc_mutation) {RC_DELETE, markers, families.n};
}

/*
 * Returns column markers in place of family markers.  A future cell of another column must not raise their
 * timestamp, since they would then hide later puts.
 */
static rc_mutation
make_per_column_delete(const HtableRowChange *row, const rc_mutation *by_family)
{
	const rc_row *stored = &row->state.visible;
	uint64		time = Min(timestamp_after_all_cells(row), (uint64) row->deleted_at + 2 * RC_MAX_CLOCK_SKEW_MS);
	rc_cell    *markers = palloc_extended(sizeof(rc_cell) * (by_family->ncells + stored->ncells), MCXT_ALLOC_HUGE);
	size_t		n = 0;

	for (size_t i = 0; i < by_family->ncells; i++)
	{
		rc_cell		marker = by_family->cells[i];

		if (marker.type == RC_CELL_DELETE_FAMILY)
			continue;
		if (rc_net_find_cell(&row->net, marker.family, marker.qualifier)->timestamp < 0)
			marker.timestamp = Max(marker.timestamp, time);
		markers[n++] = marker;
	}
	for (size_t i = 0; i < stored->ncells; i++)
	{
		const rc_cell *old = &stored->cells[i];
		const rc_net_cell *new = rc_net_find_cell(&row->net, old->family, old->qualifier);

		if (rc_netrow_has_family(&row->net.emptied, old->family) && (new == NULL || new->value.data == NULL))
			markers[n++] = (rc_cell) {
				.family = old->family,.qualifier = old->qualifier,.timestamp = Max(old->timestamp, time),
				.type = RC_CELL_DELETE_COLUMN
			};
	}
	return (rc_mutation) {RC_DELETE, markers, n};
}

/* Has the action a TTL?  An old version would outlive such a put.  The change is refused if an index appears. */
static bool
action_has_ttl(const rc_action *action)
{
	for (size_t i = 0; i < action->nmutations; i++)
	{
		if (action->mutations[i].ttl > 0)
			return true;
	}
	return false;
}

void
htable_apply_phoenix_rewrite_markers(const HtableApply *apply, const HtableRowChange *row, rc_action *action,
									 rc_mutation *mutations)
{
	if (!htable_index_writes_by_row(apply->phoenix))
		return;
	/* Never resend to an indexed table: the region server would give a second attempt a later timestamp. */
	action->resend &= apply->phoenix->index == NULL;
	if (row->net.nversions > 0 || action->nmutations == 0 || mutations[0].kind != RC_DELETE || action_has_ttl(action))
		return;
	if (action->nmutations == 1 && rc_netrow_has_any_family(&row->net.emptied))
		mutations[0] = make_whole_row_delete(apply, row, mutations);
	else
		mutations[0] = make_per_column_delete(row, mutations);
	if (mutations[0].ncells == 0)
	{
		action->mutations++;
		action->nmutations--;
	}
}

void
htable_refuse_timestamps_if_indexed(const HtableApply *apply, const rc_netrow *net)
{
	bool		has_times = net->nversions > 0;

	if (apply->phoenix->valid_until != 0)
	{
		for (size_t i = 0; i < net->ncells; i++)
			has_times |= net->cells[i].timestamp >= 0 || net->cells[i].ttl > 0;
	}
	if (has_times)
		htable_index_writes_forbid(apply->phoenix, HTABLE_INDEX_SETS_TIMES);
}
