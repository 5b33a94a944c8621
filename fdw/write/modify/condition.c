/*
 * condition.c
 *		That a row which is to be changed is as it was read.
 *
 * Compared are the stored bytes of the columns that the statement reads: values
 * encoded again might be other bytes of the same value.
 */
#include "change_common.h"

#include "lib/qunique.h"

/* ---- columns that are as they were ---- */

static bool
is_in_compared_map(const HtableTargetRel *target, rc_bytes family, rc_bytes qualifier)
{
	for (int i = 0; i < target->nmaps; i++)
	{
		const HtableTargetCell *map = &target->maps[i];

		if (map->compared && rc_bytes_equal(map->family, family) && htable_map_has(map->column, qualifier))
			return true;
	}
	return false;
}

/* The declared columns, then the members of maps that the row has. */
static int
collect(const HtableTargetRel *target, const HtableStoredRow *row, HtableCompared *found)
{
	int			n = 0;

	for (int i = 0; i < target->ncells; i++)
	{
		const HtableTargetCell *column = &target->cells[i];
		const rc_cell *cell;

		if (!column->compared)
			continue;
		cell = htable_rowstore_cell(row, column->family, column->qualifier);
		found[n++] = (HtableCompared) {column->family, column->qualifier,
			cell != NULL ? cell->value : (rc_bytes) {NULL, 0},.timestamp = cell != NULL ? cell->timestamp : 0
		};
	}
	for (int i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		if (cell->value.data != NULL && (target->values || is_in_compared_map(target, cell->family, cell->qualifier)))
			found[n++] = (HtableCompared) {cell->family, cell->qualifier, cell->value,.timestamp = cell->timestamp};
	}
	return n;
}

/* ---- maps as a whole ---- */

/* Appends the members that the change adds to a map which the statement has read: they were absent. */
static int
add_new_members(const HtableTargetRel *target, const HtableStoredRow *stored, const rc_netrow *change,
				HtableCompared *columns, int n)
{
	for (size_t i = 0; i < change->ncells; i++)
	{
		const rc_net_cell *cell = &change->cells[i];

		if (is_in_compared_map(target, cell->family, cell->qualifier) && htable_rowstore_cell(stored, cell->family, cell->qualifier) == NULL)
			columns[n++] = (HtableCompared) {cell->family, cell->qualifier};
	}
	return n;
}

/*
 * A member that somebody adds to a map meanwhile would be deleted unseen by a DELETE that has
 * read the map, and would survive an UPDATE that replaces the map without reading it.
 */
static void
take_scopes(const HtableTargetRel *target, const HtableStoredRow *stored, rc_netrow *change)
{
	rc_net_scope *scopes = palloc(sizeof(rc_net_scope) * Max(target->nmaps, 1));

	change->scopes = scopes;
	for (int i = 0; i < target->nmaps; i++)
	{
		if (target->maps[i].compared == (target->operation == CMD_DELETE))
			scopes[change->nscopes++] = htable_map_scope(target->maps[i].column, stored->cells, stored->nputs, stored->since);
	}
}

void
htable_rely_on_row(const HtableModify *modify, const HtableStoredRow *stored, bool whole_maps, rc_netrow *change)
{
	const HtableTargetRel *target = modify->change->target;
	HtableCompared *columns = palloc_extended(sizeof(HtableCompared) * (target->ncells + stored->ncells + change->ncells), MCXT_ALLOC_HUGE);
	int			n = collect(target, stored, columns);

	if (whole_maps)
	{
		n = add_new_members(target, stored, change, columns, n);
		take_scopes(target, stored, change);
	}
	for (int i = 0; i < n; i++)
		columns[i].since = stored->since;
	qsort(columns, n, sizeof(HtableCompared), htable_column_order);
	change->compared = columns;
	change->ncompared = qunique(columns, n, sizeof(HtableCompared), htable_column_order);
	change->exists = &modify->change->families;
	change->nexists = 1;
}

void
htable_change_raise_conflict(const HtableModify *modify, rc_bytes key)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 modify->operation == CMD_DELETE
			 ? errmsg("could not delete from foreign table \"%s\" due to concurrent update",
					  modify->mapping->relname)
			 : errmsg("could not update foreign table \"%s\" due to concurrent update",
					  modify->mapping->relname),
			 errdetail("The row with key %s was changed after it was read.",
					   htable_key_show(modify->mapping, key)),
			 errhint("The statement may succeed if it is run again."),
			 errtable(modify->relinfo->ri_RelationDesc)));
}
