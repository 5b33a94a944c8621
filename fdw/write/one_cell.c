/*
 * one_cell.c
 *		UPDATE and DELETE in mode "through" on region servers before HBase 2.3, which test one cell.
 *
 * The writer hands back each change whose condition is a filter.  Its row is read again
 * (refusal_recheck.c), tested here as the filter would have, and sent under a test of one cell.
 *
 * Whether one cell is enough may depend on the row, for example on a NULL.  A statement of
 * that kind holds its changes until it ends, so that it is refused before it has written any.
 */
#include "change_common.h"

#include "executor/executor.h"

/* ---- before anything is written ---- */

/* May a row of the statement have no exact test of one cell? */
static bool
may_have_gap(const HtableTargetRel *target)
{
	int			compared = 0;

	for (int i = 0; i < target->ncells; i++)
	{
		if (target->cells[i].compared && (++compared > 1 || !htable_column_is_everywhere(target->cells[i].column)))
			return true;
	}
	for (int i = 0; i < target->nmaps; i++)
	{
		if (target->maps[i].compared)
			return true;
	}
	return false;
}

bool
htable_one_cell_tests_filters(const HtableModify *modify, rc_bytes key)
{
	return htable_servers_can(htable_sender_connection(modify->sender), modify->mapping->table_name,
							  RC_CAN_FILTER_CONDITIONS, &key, 1)[0];
}

/* Triggers and RETURNING of the timestamp need each row written before the next one comes. */
static bool
can_hold(const HtableChange *change)
{
	return change->held != NULL || (!change->awaits && !change->shows_time);
}

static void
check_row(const HtableModify *modify, const HtableStoredRow *row)
{
	HtableCompared *columns;
	rc_netrow	net = {.ncompared = htable_condition_columns(modify, row, &columns)};
	const char *gap;

	net.compared = columns;
	gap = net.ncompared > 0 ? htable_cell_check_choose(&net, NULL).gap : NULL;
	if (gap == NULL && !can_hold(modify->change))
		gap = "The statement writes row by row, and may come to rely on a NULL or on several cells.";
	if (gap != NULL && !htable_one_cell_tests_filters(modify, row->key))
		htable_cell_check_allow(htable_sender_connection(modify->sender), modify->mapping->table_name, gap);
}

bool
htable_one_cell_admit(HtableModify *modify, const ItemPointerData *place)
{
	HtableChange *change = modify->change;
	MemoryContext caller;
	HtableStoredRow row;
	bool		at_risk;

	if (modify->waits || change->one_cell == HTABLE_ONE_CELL_NO)
		return false;
	at_risk = may_have_gap(change->target) && !htable_session_options(htable_sender_connection(modify->sender))->weak_write_check;
	caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	row = htable_rowstore_get(change->store, place);
	if (change->one_cell == HTABLE_ONE_CELL_UNDECIDED)
		change->one_cell = (at_risk || change->target->values) && !htable_one_cell_tests_filters(modify, row.key) ?
			HTABLE_ONE_CELL_YES : HTABLE_ONE_CELL_NO;
	at_risk = at_risk && change->one_cell == HTABLE_ONE_CELL_YES;
	if (at_risk)
		check_row(modify, &row);
	MemoryContextSwitchTo(caller);
	return at_risk && can_hold(change);
}

/* ---- in place of a filter ---- */

/* Was a cell of this family and timestamp there when the DELETE read the row? */
static bool
was_read(const HtableStoredRow *row, const rc_cell *cell)
{
	for (int i = row->nputs; i < row->ncells; i++)
	{
		if (row->cells[i].timestamp == cell->timestamp && rc_bytes_equal(row->cells[i].family, cell->family))
			return true;
	}
	return false;
}

/*
 * The columns that the change writes or removes are the best ones to test.  Another change of the
 * same statement may remove any other cell of the row.
 */
static void
list_written(const HtableModify *modify, const HtableStoredRow *row, rc_netrow *net)
{
	const HtableTargetRel *target = modify->change->target;
	bool		removes_parts = modify->mapping->options->shape != HTABLE_SHAPE_ROW;
	rc_net_cell *cells = palloc0(sizeof(rc_net_cell) * Max(removes_parts ? row->ncells : target->ncells, 1));

	net->cells = cells;
	for (int i = 0; i < target->ncells && !removes_parts; i++)
	{
		if (target->cells[i].written)
			cells[net->ncells++] = (rc_net_cell) {target->cells[i].family, target->cells[i].qualifier};
	}
	for (int i = 0; i < row->ncells && removes_parts; i++)
		cells[net->ncells++] = (rc_net_cell) {row->cells[i].family, row->cells[i].qualifier};
	qsort(cells, net->ncells, sizeof(rc_net_cell), htable_net_compare);
}

rc_condition
htable_one_cell_condition(const HtableModify *modify, const HtableStoredRow *row, const HtableCompared *columns, int n,
						  const rc_row *now)
{
	static const rc_condition changed = {.kind = RC_CONDITION_NONE};
	rc_net_families families = htable_declared_families(modify->mapping);
	rc_netrow	net = {.exists = &families,.nexists = 1,.compared = columns,.ncompared = n};
	HtableCellCheck check;

	if (!rc_netrow_holds(&net, now))
		return changed;
	for (size_t i = 0; i < now->ncells && htable_delete_is_guarded(modify); i++)
	{
		if (!was_read(row, &now->cells[i]))
			return changed;
	}
	list_written(modify, row, &net);
	check = htable_cell_check_choose(&net, now);
	htable_cell_check_allow(htable_sender_connection(modify->sender), modify->mapping->table_name, check.gap);
	return check.condition;
}
