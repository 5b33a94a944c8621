/*
 * insert_versions.c
 *		INSERT into shapes "versions" and "cells", whose rows are parts of HBase's:
 *		the cells of a time, or one cell.
 *
 * A row without a time gets one that is newer than all that HBase's row has, so
 * that it is neither hidden by a delete marker nor takes the place of another
 * row.  For one with a time everything that HBase has of the row is looked up:
 * a cell of that time is a conflict, and a marker of that time or later would
 * hide the row.  The condition is then that there is no cell of that time.
 *
 * HBase takes one condition for each change, of one column, so parts with a
 * condition are changes of their own, which need no order.  Without conditions
 * the parts of one row are one change.
 */
#include "insert_common.h"

/* Parts of one row of HBase that are in the batch: places in the order of keys. */
typedef struct Whole
{
	const int  *places;
	int			n;
	HtableHistory *history;		/* NULL: not looked up */
} Whole;

/* What is decided of a part before any is sent. */
typedef struct Decision
{
	rc_cell    *deletes;
	int			ndeletes;
} Decision;

/* ---- what is there ---- */

static void
take_history(void *histories, int place, const rc_row *raw)
{
	htable_history_add_row(((HtableHistory **) histories)[place], raw);
}

/* Adds what the transaction has changed in the row. */
static void
add_buffered(const HtablePending *pending, rc_bytes key, HtableHistory *history)
{
	int64		newest = htable_history_newest(history);
	rc_netrow	net;

	if (pending == NULL || !htable_pending_get(pending, key, HTABLE_NEWEST, &net))
		return;
	/* COMMIT removes what HBase has by markers, which hide all from before */
	for (Size i = 0; i < net.emptied.n && newest >= 0; i++)
		htable_history_add(history, net.emptied.names[i], (rc_bytes) {NULL, 0}, newest, RC_CELL_DELETE_FAMILY);
	for (Size i = 0; i < net.ncells; i++)
	{
		const rc_net_cell *cell = &net.cells[i];

		if (cell->value.data != NULL)
			htable_history_add(history, cell->family, cell->qualifier,
							   cell->timestamp >= 0 ? cell->timestamp : cell->shown, RC_CELL_PUT);
		else if (newest >= 0)
			htable_history_add(history, cell->family, cell->qualifier, newest, RC_CELL_DELETE_COLUMN);
	}
	for (Size i = 0; i < net.nversions; i++)
	{
		const rc_net_version *version = &net.versions[i];

		if (version->value.data != NULL)
			htable_history_add(history, version->family, version->qualifier, version->timestamp, RC_CELL_PUT);
		else
			htable_history_forget(history, version->family, version->qualifier, version->timestamp);
	}
}

/* Is the row there: the cell itself, or a declared column of its time? */
static bool
is_there(const HtableModify *modify, const HtableHistory *history, const HtableRow *row)
{
	const HtableMapping *mapping = modify->mapping;

	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		return htable_history_shows(history, row->cells[0].family, row->cells[0].qualifier,
									row->timestamp);
	if (!htable_has_column_of_kind(mapping, HTABLE_COLUMN_CELL))
		return htable_history_shows_any(history, row->timestamp);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && column->kind == HTABLE_COLUMN_CELL &&
			htable_history_shows(history, column->family, column->qualifier, row->timestamp))
			return true;
	}
	return false;
}

/* ---- decisions ---- */

static void
check_hidden(const HtableModify *modify, const HtableHistory *history, int place)
{
	const HtableRow *row = &modify->insert->rows.rows[place];

	for (int i = 0; i < row->ncells; i++)
	{
		int64		marker = htable_history_hidden_by(history, row->cells[i].family,
													  row->cells[i].qualifier, row->timestamp);

		if (marker >= 0)
			htable_insert_refuse_hidden(modify, place, marker);
	}
}

/* Families may keep the newest versions of what has expired: is each cell of the row one of them? */
static void
check_kept(HtableModify *modify, const HtableHistory *history, const HtableRow *row)
{
	for (int i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		int			kept = htable_expiry_versions_kept(modify, row, cell->family);

		if (kept != INT_MAX &&
			htable_history_count_newer(history, cell->family, cell->qualifier, row->timestamp) >= kept)
			htable_expiry_refuse(modify, row, cell->family);
	}
}

/* The history has no values, and finds no members of a map, so for that the version must be the newest. */
static void
check_assumed_nulls(const HtableModify *modify, const HtableHistory *history, const HtableRow *row)
{
	for (int attnum = -1; (attnum = bms_next_member(row->assumed_nulls, attnum)) >= 0;)
	{
		const HtableColumn *column = modify->mapping->columns[attnum - 1];

		if (column->kind == HTABLE_COLUMN_MAP ? htable_history_newest(history) >= row->timestamp :
			htable_history_shows(history, column->family, column->qualifier, row->timestamp))
			htable_upsert_refuse_kept(modify, row, column);
	}
}

/* Mode upsert: of the row's nulls those that have a cell of its time. */
static void
collect_deletes(HtableHistory *history, const HtableRow *row, Decision *decision)
{
	decision->deletes = palloc(sizeof(rc_cell) * Max(row->nnulls, 1));
	for (int i = row->ncells; i < row->ncells + row->nnulls; i++)
	{
		rc_cell    *delete = &decision->deletes[decision->ndeletes];

		*delete = row->cells[i];
		delete->type = RC_CELL_DELETE;
		delete->timestamp = (uint64) row->timestamp;
		delete->value = (rc_bytes) {NULL, 0};
		if (!htable_history_shows(history, delete->family, delete->qualifier, row->timestamp))
			continue;
		htable_history_add(history, delete->family, delete->qualifier, row->timestamp, RC_CELL_DELETE);
		decision->ndeletes++;
	}
}

/*
 * A time that is later than all that HBase has.  In shape versions each row has
 * its own; cells of different columns come at one time, unless a column comes again.
 */
static int64
choose_time(const HtableModify *modify, const HtableHistory *history, const HtableRow *row, int64 common)
{
	if (modify->mapping->options->shape == HTABLE_SHAPE_CELLS &&
		!htable_history_shows(history, row->cells[0].family, row->cells[0].qualifier, common))
		return common;
	return Max(common, htable_history_newest(history) + 1);
}

static void
decide(HtableModify *modify, Whole *whole, int place, int64 common, Decision *decision)
{
	HtableInsert *insert = modify->insert;
	HtableRow  *row = &insert->rows.rows[place];

	if (row->timestamp < 0)
	{
		row->timestamp = choose_time(modify, whole->history, row, common);
		htable_insert_check_time(modify, row);
	}
	else if (!insert->upsert && is_there(modify, whole->history, row))
	{
		htable_insert_conflict(modify, place);
		return;
	}
	else
	{
		check_assumed_nulls(modify, whole->history, row);
		if (insert->upsert)
			collect_deletes(whole->history, row, decision);
		check_hidden(modify, whole->history, place);
		check_kept(modify, whole->history, row);
	}
	for (int i = 0; i < row->ncells; i++)
		htable_history_add(whole->history, row->cells[i].family, row->cells[i].qualifier,
						   row->timestamp, RC_CELL_PUT);
}

/* ---- sending ---- */

/* Do the cells of the part, and its markers, meet none of those before?  They are noted. */
static bool
is_apart(HtableHistory *seen, const HtableRow *row, const Decision *decision)
{
	bool		apart = true;

	for (int i = 0; i < row->ncells; i++)
		apart &= htable_history_add(seen, row->cells[i].family, row->cells[i].qualifier,
									row->timestamp, RC_CELL_PUT);
	for (int i = 0; i < decision->ndeletes; i++)
		apart &= htable_history_add(seen, decision->deletes[i].family, decision->deletes[i].qualifier,
									row->timestamp, RC_CELL_PUT);
	return apart;
}

/* How many of the parts can be one change: one that writes a cell again has to come after it. */
static int
count_together(const HtableRows *rows, const int *places, int n, const Decision *decisions)
{
	HtableHistory *seen;
	int			together = 1;

	if (n == 1)
		return 1;
	seen = htable_history_make(false);
	is_apart(seen, &rows->rows[places[0]], &decisions[places[0]]);
	while (together < n &&
		   is_apart(seen, &rows->rows[places[together]], &decisions[places[together]]))
		together++;
	return together;
}

/* Is this the cell by which HBase tests that a part is absent? */
static bool
is_sentinel(const HtableModify *modify, const rc_cell *cell)
{
	return !htable_insert_is_one_change(modify) &&
		(modify->mapping->options->shape == HTABLE_SHAPE_CELLS ||
		 htable_name_compare(cell->family, cell->qualifier, modify->sentinel.family, modify->sentinel.qualifier) == 0);
}

/* In mode insert the sentinel of these parts must be absent, or with compares_all each cell. */
static HtableRowChange
make_change(const HtableModify *modify, const int *places, int n, const rc_cell *deletes, int ndeletes,
			bool compares_all)
{
	const HtableRow *rows = modify->insert->rows.rows;
	HtableRowChange change = {rows[places[0]].key,.state = HTABLE_NO_STATE,.number = places[0],.sql_rows = n};
	rc_net_version *versions;
	int			ncells = ndeletes;
	int			nversions = 0;

	for (int i = 0; i < n; i++)
		ncells += rows[places[i]].ncells;
	versions = palloc_extended(sizeof(rc_net_version) * Max(ncells, 1), MCXT_ALLOC_HUGE);
	for (int i = 0; i < ndeletes; i++)
		versions[nversions++] = (rc_net_version) {deletes[i].family, deletes[i].qualifier, (int64) deletes[i].timestamp};
	for (int i = 0; i < n; i++)
	{
		const HtableRow *row = &rows[places[i]];

		for (int j = 0; j < row->ncells; j++)
			versions[nversions++] = (rc_net_version) {
				.family = row->cells[j].family,
				.qualifier = row->cells[j].qualifier,
				.timestamp = row->timestamp >= 0 ? row->timestamp : RC_TIMESTAMP_LATEST,
				.value = row->cells[j].value,
				.ttl = row->ttl,
				.compared = compares_all || is_sentinel(modify, &row->cells[j])
			};
	}
	htable_net_versions(versions, nversions, &change.net);
	return change;
}

/*
 * Writes parts of one HBase row, and deletes the versions that they replace.  `group` is the batch's rc_action.group.
 * HBase tests one column of one timestamp for each change.  COMMIT checks the other versions by its lookup.  Without
 * that, each part that has a condition is a change of its own.
 */
static void
write_parts(HtableModify *modify, const int *places, int n, const rc_cell *deletes, int ndeletes, uint64 group)
{
	bool		apart = modify->mode == HTABLE_WRITE_THROUGH && !htable_insert_is_one_change(modify);
	bool		compares_all = modify->mode == HTABLE_WRITE_TRANSACTION && !modify->insert->upsert;

	if (modify->mode == HTABLE_WRITE_BULK)
	{
		for (int i = 0; i < n; i++)
			htable_load_row(modify, &modify->insert->rows.rows[places[i]], deletes, i == 0 ? ndeletes : 0);
		return;
	}
	Assert(!apart || ndeletes == 0);
	for (int i = 0; i < (apart ? n : 1); i++)
	{
		HtableRowChange change = make_change(modify, &places[i], apart ? 1 : n, deletes, ndeletes, compares_all);

		change.group = apart ? group : 0;
		htable_route_add(modify, &change, 0);
	}
}

/* What the parts delete, in one array; NULL: nothing. */
static rc_cell *
gather_deletes(const int *places, int n, const Decision *decisions, int *ndeletes)
{
	rc_cell    *deletes;

	*ndeletes = 0;
	for (int i = 0; i < n; i++)
		*ndeletes += decisions[places[i]].ndeletes;
	if (*ndeletes == 0)
		return NULL;
	deletes = palloc_extended(sizeof(rc_cell) * *ndeletes, MCXT_ALLOC_HUGE);
	*ndeletes = 0;
	for (int i = 0; i < n; i++)
	{
		if (decisions[places[i]].ndeletes > 0)
			memcpy(&deletes[*ndeletes], decisions[places[i]].deletes, sizeof(rc_cell) * decisions[places[i]].ndeletes);
		*ndeletes += decisions[places[i]].ndeletes;
	}
	return deletes;
}

static void
send_whole(HtableModify *modify, const Whole *whole, const Decision *decisions, uint64 group)
{
	int		   *places = palloc(sizeof(int) * whole->n);
	int			left = 0;

	for (int i = 0; i < whole->n; i++)
	{
		if (!modify->insert->lost[whole->places[i]])
			places[left++] = whole->places[i];
	}
	while (left > 0)
	{
		int			n = count_together(&modify->insert->rows, places, left, decisions);
		int			ndeletes;
		const rc_cell *deletes = gather_deletes(places, n, decisions, &ndeletes);

		write_parts(modify, places, n, deletes, ndeletes, group);
		places += n;
		left -= n;
	}
}

/* ---- batches ---- */

/* Is there no condition that keeps the parts of a row apart? */
bool
htable_insert_is_one_change(const HtableModify *modify)
{
	return modify->mapping->options->shape != HTABLE_SHAPE_ROW &&
		(modify->insert->upsert ||
		 (modify->mapping->options->shape != HTABLE_SHAPE_CELLS && !modify->sentinel.exists));
}

/* Rows of HBase; returns how many. */
static int
find_wholes(const HtableRows *rows, const int *order, int n, Whole *wholes)
{
	int			nwholes = 0;

	for (int i = 0; i < n; i++)
	{
		if (i == 0 || !htable_rows_same_key(rows, order[i], order[i - 1]))
			wholes[nwholes++] = (Whole) {&order[i], 0, NULL};
		wholes[nwholes - 1].n++;
	}
	return nwholes;
}

/*
 * In mode upsert only what removes cells or assumes NULLs must know what is there, what has expired
 * and may be kept, and what needs its timestamp now: for RETURNING, or to be buffered.
 */
static bool
needs_look(HtableModify *modify, const Whole *whole)
{
	const HtableInsert *insert = modify->insert;
	const HtablePending *pending = htable_route_pending(modify);
	bool		needed = !insert->upsert || insert->stamps ||
		(pending != NULL && htable_pending_has(pending, insert->rows.rows[whole->places[0]].key, HTABLE_NEWEST));

	for (int i = 0; i < whole->n && !needed; i++)
	{
		const HtableRow *row = &insert->rows.rows[whole->places[i]];

		needed = row->nnulls > 0 || insert->reads_kept || (modify->mode == HTABLE_WRITE_TRANSACTION && row->timestamp < 0) ||
			htable_expiry_versions_kept(modify, row, row->cells[0].family) != INT_MAX;
	}
	return needed;
}

static void
look_up(HtableModify *modify, Whole *wholes, int nwholes)
{
	HtableInsert *insert = modify->insert;
	bool		by_time = modify->mapping->options->shape == HTABLE_SHAPE_VERSIONS &&
		!htable_has_column_of_kind(modify->mapping, HTABLE_COLUMN_CELL);
	HtableHistory **histories = palloc(sizeof(HtableHistory *) * nwholes);
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * nwholes);
	HtableGet	get;
	int			n = 0;

	for (int i = 0; i < nwholes; i++)
	{
		if (!needs_look(modify, &wholes[i]))
			continue;
		histories[n] = wholes[i].history = htable_history_make(by_time);
		keys[n++] = insert->rows.rows[wholes[i].places[0]].key;
	}
	if (n == 0)
		return;
	htable_rights_check(modify->apply->connection, modify->mapping, true);
	htable_apply_flush(modify->apply);
	get = htable_modify_lookup(modify, keys, n);
	get.max_versions = RC_ALL_VERSIONS;
	get.take = take_history;
	get.ctx = histories;
	htable_row_states(&get, 0, &modify->apply->lookups);
	for (int i = 0; i < n; i++)
		add_buffered(htable_route_pending(modify), keys[i], histories[i]);
}

/*
 * Rows in the order of their keys, those of one key as they came.  Conditions
 * are of no use to what comes again in one statement unless values are empty,
 * so that is found here.
 */
void
htable_insert_versions(HtableModify *modify, const int *order, int n)
{
	HtableInsert *insert = modify->insert;
	Decision   *decisions = palloc0(sizeof(Decision) * n);
	Whole	   *wholes = palloc(sizeof(Whole) * n);
	uint64		group = htable_sender_new_group(modify->apply->sender);
	int			nwholes = find_wholes(&insert->rows, order, n, wholes);

	look_up(modify, wholes, nwholes);
	for (int i = 0; i < nwholes; i++)
	{
		Whole	   *whole = &wholes[i];
		int64		common;

		if (whole->history == NULL)
			continue;
		common = Max(htable_instant_now(), htable_history_newest(whole->history) + 1);
		for (int j = 0; j < whole->n; j++)
			decide(modify, whole, whole->places[j], common, &decisions[whole->places[j]]);
	}
	for (int i = 0; i < nwholes; i++)
		send_whole(modify, &wholes[i], decisions, group);
}
