/*
 * write_probe.c
 *		Tests before COMMIT writes that HBase accepts its writes.
 *
 * A table that is read-only or over its space quota, or that the user may not write, would otherwise fail only after
 * other rows are written.  Normally one probe is sent for each table but the first, and a session remembers a success.
 * Once HBase has refused a write, all sessions probe the table at each COMMIT, for the Puts and the Deletes of each
 * column family, since a quota or a permission may concern only some of them.
 */
#include "commit_parts.h"

/*
 * Raises HBase's error if it refuses this kind of write.  The probe also needs the permission to read the column, which
 * an upsert does not; so its failure is ignored if a read is denied, too.
 */
static void
probe_write_of_cell(const HtableApply *apply, const HtableRowChange *row, const rc_cell *cell)
{
	rc_column	column = {cell->family, cell->qualifier};
	HtableMultiGet get;
	bool		denied = false;
	rc_error	why;

	if (!htable_probe_if_write_is_refused(apply->connection, apply->table_name, row->key, column,
										  cell->type == RC_CELL_PUT, &why))
		return;
	get = htable_make_get_for_changes(apply, list_make1((void *) row));
	get.columns = &column;
	get.ncolumns = 1;
	get.denied = &denied;
	get.take = htable_ignore_cells;
	htable_get_rows_by_key(&get, NULL);
	if (denied)
		return;
	htable_table_event_record(apply->table_name, HTABLE_EVENT_REFUSAL);
	htable_raise(apply->connection, apply->table_name, &why);
}

/* Has the list a cell of the same family that is also a put, or also a delete marker? */
static bool
has_same_kind_of_write(const List *cells, const rc_cell *cell)
{
	const ListCell *lc;

	foreach(lc, cells)
	{
		const rc_cell *other = lfirst(lc);

		if ((other->type == RC_CELL_PUT) == (cell->type == RC_CELL_PUT) && rc_bytes_equal(other->family, cell->family))
			return true;
	}
	return false;
}

/* Probes up to max_probes kinds of writes.  A row's Puts come first, since some quotas allow only Deletes. */
static void
probe_kinds_of_writes(const HtableApply *apply, const List *rows, int max_probes)
{
	List	   *probed = NIL;

	for (int i = 0; i < list_length(rows) && list_length(probed) < max_probes; i++)
	{
		rc_action	action = htable_make_action_for_change(apply, list_nth(rows, i));

		for (size_t m = action.nmutations; m-- > 0;)
		{
			for (size_t c = 0; c < action.mutations[m].ncells && list_length(probed) < max_probes; c++)
			{
				const rc_cell *cell = &action.mutations[m].cells[c];

				if (has_same_kind_of_write(probed, cell))
					continue;
				probe_write_of_cell(apply, list_nth(rows, i), cell);
				probed = lappend(probed, (void *) cell);
			}
		}
	}
}

void
htable_probe_table_is_writable(const HtableApply *apply, const List *rows, bool follows_writes)
{
	bool		ignored;

	if (htable_table_event_is_recent(apply->table_name, HTABLE_EVENT_REFUSAL) &&
		(follows_writes || htable_pending_total_rows() > 1))
		probe_kinds_of_writes(apply, rows, INT_MAX);
	else if (follows_writes &&
			 !htable_endpoint_is_known(apply->connection, apply->table_name, HTABLE_ENDPOINT_WRITES, &ignored))
	{
		probe_kinds_of_writes(apply, rows, 1);
		htable_endpoint_learn(apply->connection, apply->table_name, HTABLE_ENDPOINT_WRITES, true);
	}
}
