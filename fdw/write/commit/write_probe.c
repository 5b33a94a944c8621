/*
 * write_probe.c
 *		Tests before COMMIT writes that HBase accepts its writes.
 *
 * A table that is read-only or over its space quota, or that the user may not write, would otherwise fail only after
 * other rows are written.  Normally one probe is sent for each table but the first, and a session remembers a success.
 * Once HBase has refused a write, all sessions probe the table at each COMMIT, for the Puts and the Deletes of each
 * column family, since a quota or a permission may concern only some of them.  So does a COMMIT that sends after the
 * commit record, unless another has just done so.  It sends the probes with its lookup, for the kinds of writes that
 * do not depend on the lookup's result.
 */
#include "commit.h"

/* Size of a value that no setting of hbase.server.keyvalue.maxsize is expected to refuse. */
#define SMALL_VALUE_BYTES	1024

/* Maximum number of probes that are sent together.  Each has a writer, and a value as large as a real one. */
#define MAX_PROBES_IN_FLIGHT	32

/* The Puts or the Deletes of a column family. */
typedef struct KindOfWrite
{
	const HtableRowChange *row;
	rc_cell		cell;			/* The largest such cell, which is of `row`.  Its value has only a length. */
	int64		latest;			/* The latest timestamp of such cells. */
} KindOfWrite;

/* The test of a kind of write. */
typedef struct WriteProbe
{
	const HtableApply *apply;
	KindOfWrite kind;
	char	   *acceptance;		/* The name under which all sessions learn of a success, or NULL. */
	bool		must_prove;		/* A denial is an error even if it may concern only the probe's read. */
	bool		was_accepted;	/* Another COMMIT has just made this test, so nothing is sent. */
	HtableProbe *sent;
} WriteProbe;

static void
send_probe(WriteProbe *probe)
{
	const rc_cell *cell = &probe->kind.cell;

	if (probe->sent != NULL)
		htable_advance_probe(probe->sent);
	else if (!probe->was_accepted)
		probe->sent = htable_start_write_probe(probe->apply->connection, probe->apply->table_name, probe->kind.row->key,
											   (rc_column) {cell->family, cell->qualifier}, cell->type == RC_CELL_PUT,
											   cell->value.len);
}

/*
 * Raises HBase's error if it refuses this kind of write.  The probe also needs the permission to read the column, which
 * an upsert does not; so if a read is denied too, it proves nothing, and returns false unless `must_prove` is set.
 */
static bool
finish_probe(WriteProbe *probe)
{
	const HtableApply *apply = probe->apply;
	rc_column	column = {probe->kind.cell.family, probe->kind.cell.qualifier};
	HtableMultiGet get;
	bool		denied = false;
	rc_error	why;

	if (probe->was_accepted)
		return true;
	send_probe(probe);
	(void) htable_await_probe(probe->sent, &why);
	if (why.status == RC_OK)
	{
		if (probe->acceptance != NULL)
			htable_record_acceptance(apply->table_name, htable_text_bytes(probe->acceptance));
		return true;
	}
	get = htable_make_get_for_changes(apply, list_make1((void *) probe->kind.row));
	get.columns = &column;
	get.ncolumns = 1;
	get.denied = &denied;
	get.take = htable_ignore_cells;
	htable_get_rows_by_key(&get, NULL);
	if (denied && !probe->must_prove)
		return false;
	htable_table_event_record(apply->table_name, HTABLE_EVENT_REFUSAL);
	htable_raise(apply->connection, apply->table_name, &why);
}

static KindOfWrite *
find_kind_of_write(const List *kinds, const rc_cell *cell)
{
	foreach_ptr(KindOfWrite, kind, kinds)
	{
		const rc_cell *other = &kind->cell;

		if ((other->type == RC_CELL_PUT) == (cell->type == RC_CELL_PUT) && rc_bytes_equal(other->family, cell->family))
			return kind;
	}
	return NULL;
}

static List *
note_kind_of_write(List *kinds, const HtableRowChange *row, const rc_cell *cell)
{
	KindOfWrite *kind = find_kind_of_write(kinds, cell);

	if (kind == NULL)
		kinds = lappend(kinds, kind = palloc0_object(KindOfWrite));
	kind->latest = Max(kind->latest, (int64) cell->timestamp);
	if (kind->row != NULL && cell->value.len <= Max(kind->cell.value.len, SMALL_VALUE_BYTES))
		return kinds;
	*kind = (KindOfWrite) {row, {.type = cell->type,.value.len = cell->value.len}, kind->latest};
	kind->cell.family = htable_bytes_copy(cell->family);
	kind->cell.qualifier = htable_bytes_copy(cell->qualifier);
	return kinds;
}

/* A row's Puts come first, since some quotas allow only Deletes. */
List *
htable_note_kinds_of_writes(List *kinds, const HtableRowChange *row, const rc_action *action, MemoryContext context)
{
	MemoryContext caller = MemoryContextSwitchTo(context);

	for (size_t m = action->nmutations; m-- > 0;)
	{
		for (size_t c = 0; c < action->mutations[m].ncells; c++)
			kinds = note_kind_of_write(kinds, row, &action->mutations[m].cells[c]);
	}
	MemoryContextSwitchTo(caller);
	return kinds;
}

/* A Delete is certain only if the change's conditions prove that there is a cell to delete. */
List *
htable_foresee_kinds_of_writes(const List *rows)
{
	List	   *kinds = NIL;

	foreach_ptr(const HtableRowChange, row, rows)
	{
		const rc_netrow *net = &row->net;

		for (const rc_net_cell *new = net->cells; new < net->cells + net->ncells; new++)
		{
			if (new->value.data != NULL)
				kinds = note_kind_of_write(kinds, row, &(rc_cell) {
					.family = new->family,.qualifier = new->qualifier,.value = new->value,.type = RC_CELL_PUT
				});
		}
		for (const rc_net_families *exists = net->exists; exists < net->exists + net->nexists; exists++)
		{
			if (!exists->all && exists->n == 1 && rc_netrow_has_family(&net->emptied, exists->names[0]))
				kinds = note_kind_of_write(kinds, row, &(rc_cell) {
					.family = exists->names[0],.type = RC_CELL_DELETE_FAMILY
				});
		}
	}
	return kinds;
}

/* Adds a probe for a kind of write, unless the list has it. */
static List *
add_probe_of_kind(List *probes, const HtableApply *apply, const KindOfWrite *kind, bool must_prove)
{
	const rc_cell *cell = &kind->cell;
	char	   *name = psprintf("%u %s %d %zu %.*s", htable_session_server(apply->connection),
								htable_session_user(apply->connection), cell->type == RC_CELL_PUT,
								Max(cell->value.len, SMALL_VALUE_BYTES), (int) cell->family.len, cell->family.data);
	WriteProbe *probe;

	foreach_ptr(WriteProbe, existing, probes)
	{
		if (existing->apply == apply && strcmp(existing->acceptance, name) == 0)
			return probes;
	}
	probe = palloc_object(WriteProbe);
	*probe = (WriteProbe) {apply, *kind, name, must_prove};
	probe->was_accepted = htable_acceptance_is_recent(apply->table_name, htable_text_bytes(name)) &&
		!htable_table_event_is_recent(apply->table_name, HTABLE_EVENT_REFUSAL);
	return lappend(probes, probe);
}

List *
htable_add_probes_of_kinds(List *probes, const HtableApply *apply, const List *kinds)
{
	foreach_ptr(const KindOfWrite, kind, kinds)
	{
		probes = add_probe_of_kind(probes, apply, kind, true);
		if (kind->cell.type == RC_CELL_PUT && kind->latest > htable_instant_now() + RC_MAX_CLOCK_SKEW_MS)
			htable_probe_timestamp(apply->connection, apply->table_name, kind->row->key,
								   (rc_column) {kind->cell.family, kind->cell.qualifier}, kind->latest);
	}
	return probes;
}

List *
htable_add_probes_of_upsert(List *probes, const HtableApply *apply, const HtableRowChange *row)
{
	for (const rc_net_cell *cell = row->net.cells; cell < row->net.cells + row->net.ncells; cell++)
	{
		KindOfWrite kind = {row, {.family = cell->family,.qualifier = cell->qualifier,.type = RC_CELL_PUT}};

		if (cell == row->net.cells || !rc_bytes_equal(cell->family, cell[-1].family))
			probes = add_probe_of_kind(probes, apply, &kind, false);
	}
	return probes;
}

/* Adds probes for up to max_probes kinds of writes, without their values. */
static List *
add_probes_of_rows(List *probes, const HtableApply *apply, const List *rows, int max_probes)
{
	List	   *kinds = NIL;

	for (int i = 0; i < list_length(rows) && list_length(kinds) < max_probes; i++)
	{
		rc_action	action = htable_make_action_for_change(apply, list_nth(rows, i));

		kinds = htable_note_kinds_of_writes(kinds, list_nth(rows, i), &action, CurrentMemoryContext);
	}
	for (int i = 0; i < Min(list_length(kinds), max_probes); i++)
	{
		WriteProbe *probe = palloc_object(WriteProbe);

		*probe = (WriteProbe) {apply, *(KindOfWrite *) list_nth(kinds, i)};
		probe->kind.cell.value.len = 0;
		probes = lappend(probes, probe);
	}
	return probes;
}

List *
htable_add_probes_of_table(List *probes, const HtableApply *apply, const List *rows, bool follows_writes)
{
	bool		ignored;

	if (htable_table_event_is_recent(apply->table_name, HTABLE_EVENT_REFUSAL) &&
		(follows_writes || htable_pending_total_rows() > 1))
		return add_probes_of_rows(probes, apply, rows, INT_MAX);
	if (follows_writes &&
		!htable_endpoint_is_known(apply->connection, apply->table_name, HTABLE_ENDPOINT_WRITES, &ignored))
		return add_probes_of_rows(probes, apply, rows, 1);
	return probes;
}

void
htable_start_probes(const List *probes, int first)
{
	if (!htable_enable_commit_overlap)
		return;
	for (int i = first; i < Min(list_length(probes), first + MAX_PROBES_IN_FLIGHT); i++)
		send_probe(list_nth(probes, i));
}

bool
htable_run_probes(const List *probes)
{
	bool		all_have_proved = true;

	for (int i = 0; i < list_length(probes); i++)
	{
		WriteProbe *probe = list_nth(probes, i);

		htable_start_probes(probes, i);
		all_have_proved &= finish_probe(probe);
		if (probe->acceptance == NULL)
			htable_endpoint_learn(probe->apply->connection, probe->apply->table_name, HTABLE_ENDPOINT_WRITES, true);
	}
	return all_have_proved;
}
