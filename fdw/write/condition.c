/*
 * condition.c
 *		That a row which is to be changed is as it was read.
 *
 * Compared are the stored bytes of the columns that the statement reads: values
 * encoded again might be other bytes of the same value.
 */
#include "change_common.h"

/* ---- columns that are as they were ---- */

static bool
is_column(const HtableTargetRel *target, const rc_cell *cell)
{
	for (int i = 0; i < target->ncells; i++)
	{
		if (rc_bytes_equal(target->cells[i].qualifier, cell->qualifier) &&
			rc_bytes_equal(target->cells[i].family, cell->family))
			return target->cells[i].compared;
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
			cell != NULL ? cell->value : (rc_bytes) {NULL, 0}
		};
	}
	for (int i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		if (cell->value.data != NULL && !is_column(target, cell))
			found[n++] = (HtableCompared) {cell->family, cell->qualifier, cell->value};
	}
	return n;
}

int
htable_condition_columns(const HtableModify *modify, const HtableStoredRow *row,
						 HtableCompared **columns)
{
	const HtableTargetRel *target = modify->change->target;

	*columns = palloc(sizeof(HtableCompared) * (target->ncells + row->ncells + 1));
	return collect(target, row, *columns);
}

/* A DELETE of a whole row also needs the timestamps unchanged, which its markers carry. */
static rc_condition
condition_of_delete(const HtableModify *modify, const HtableStoredRow *row, HtableCompared *columns, int n)
{
	rc_net_families families = htable_declared_families(modify->mapping);
	rc_netrow	net = {.emptied = families,.exists = &families,.nexists = 1,.compared = columns,.ncompared = n};
	rc_row		times = {row->key, row->cells + row->nputs, row->ncells - row->nputs};

	return htable_condition_of_change(&net, &times, true);
}

rc_condition
htable_condition_of(const HtableModify *modify, const HtableStoredRow *row, HtableCompared *columns, int n, int64 time)
{
	rc_condition condition;

	if (htable_delete_is_guarded(modify))
		condition = condition_of_delete(modify, row, columns, n);
	else
		condition = n == 0 ? modify->change->exists : htable_condition_columns_are(columns, n);
	if (time >= 0)
	{
		condition.time_from = time;
		condition.time_to = time + 1;
	}
	return condition;
}

rc_condition
htable_condition_make(const HtableModify *modify, const HtableStoredRow *row, int64 time)
{
	HtableCompared *columns;
	int			n = htable_condition_columns(modify, row, &columns);

	return htable_condition_of(modify, row, columns, n, time);
}

/* ---- changes under their conditions ---- */

void
htable_change_send(HtableModify *modify, const HtableStoredRow *row, int64 time,
				   rc_action *action)
{
	action->row = row->key;
	action->condition = htable_condition_make(modify, row, time);
	htable_condition_limit(&action->condition, row->since);
	htable_sender_send(modify->sender, &modify->change->listener, row->place, action);
}
