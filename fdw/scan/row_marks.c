/*
 * row_marks.c
 *		Rows that must stay as they are read: those that a statement changes, or that
 *		SELECT ... FOR UPDATE, SHARE and so on return.
 *
 * Rows that are found by their keys are reserved before they are read, until the statement
 * ends.  PostgreSQL knows which rows come out, and asks for these once more: they are locked
 * then, and read again unless they were reserved.  What was read is
 * besides a condition of COMMIT, which programs outside meet, too.  So what an application
 * reads, computes and saves is exact.
 */
#include "target.h"

#include "access/xact.h"
#include "executor/executor.h"
#include "utils/memutils.h"

static ExecutorRun_hook_type other_hook = NULL;

/* ---- reservations ---- */

/*
 * The address that owns the reservation of FOR UPDATE and the like.  That of UPDATE and
 * DELETE belongs to the EState.
 */
static const void *
marks_owner(const EState *estate)
{
	return estate->es_rowmarks;
}

void
htable_row_marks_release(const EState *estate)
{
	htable_rowlock_end_reservation(marks_owner(estate));
	htable_rowlock_end_reservation(estate);
}

/* A cursor keeps only the rows that it has returned.  A WITH that changes rows is finished later. */
static void
run_executor(COMPAT_EXECUTOR_RUN_PARAMS)
{
	(other_hook != NULL ? other_hook : standard_ExecutorRun) (COMPAT_EXECUTOR_RUN_ARGS);
	if (!queryDesc->plannedstmt->hasModifyingCTE)
		htable_row_marks_release(queryDesc->estate);
}

void
htable_row_marks_init(void)
{
	other_hook = ExecutorRun_hook;
	ExecutorRun_hook = run_executor;
}

/*
 * May FOR UPDATE and the like reserve rows in order to read them only once?  Statements with
 * NOWAIT or SKIP LOCKED do not, or workers that share a queue would skip each other's candidates.
 * The timestamp of a row is that of all its cells, which the first read does not keep.
 */
static bool
locks_early(const HtableScan *scan)
{
	return htable_enable_early_lock && scan->mark != NULL && scan->mark->waitPolicy == LockWaitBlock &&
		scan->mapping->timestamp == NULL;
}

void
htable_rely_begin(ForeignScanState *node, HtableScan *scan)
{
	EState	   *estate = node->ss.ps.state;
	bool		locked = boolVal(htable_scan_private(scan, HTABLE_PRIVATE_LOCKED));
	bool		waits = htable_writes_by_commit(scan->mapping) && scan->mapping->options->shape == HTABLE_SHAPE_ROW;

	if (locked && scan->mapping->options->snapshot != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot lock rows of foreign table \"%s\"", scan->mapping->relname),
				 errdetail("It shows a snapshot."),
				 errhint("Name the tables to lock, as in FOR UPDATE OF local_table.")));
	if (locked && !waits)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot lock rows of foreign table \"%s\"", scan->mapping->relname),
				 errdetail("HBase has no row locks that last longer than one call."),
				 errhint("Set the option \"write_mode\" to \"transaction\", or name the tables to lock, as in FOR UPDATE OF local_table.")));
	/* what EvalPlanQual runs beside it has the same marks */
	if (locked && estate->es_epq_active == NULL)
		scan->mark = ExecFindRowMark(estate, ((ForeignScan *) node->ss.ps.plan)->scan.scanrelid, true);
	if (scan->mark != NULL)
		scan->mark->ermExtra = scan;
	scan->locks = waits && (locked ? locks_early(scan) : htable_scan_private(scan, HTABLE_PRIVATE_TARGET) != NULL);
	scan->all_locked = scan->locks;
}

static int
lock_mode(const HtableScan *scan)
{
	if (scan->mark == NULL)
		return scan->target->operation == CMD_DELETE ? HTABLE_LOCK_UPDATE : HTABLE_LOCK_NO_KEY_UPDATE;
	switch (scan->mark->markType)
	{
		case ROW_MARK_KEYSHARE:
			return HTABLE_LOCK_KEY_SHARE;
		case ROW_MARK_SHARE:
			return HTABLE_LOCK_SHARE;
		case ROW_MARK_NOKEYEXCLUSIVE:
			return HTABLE_LOCK_NO_KEY_UPDATE;
		default:
			return HTABLE_LOCK_UPDATE;
	}
}

static HtableRowId
row_id(const HtableScan *scan, rc_bytes key)
{
	return htable_rowlock_id(scan->fetch.connection, scan->mapping->table_name, key);
}

/*
 * UPDATE and DELETE wait here, since they do not read a row again.  FOR UPDATE and the like
 * wait only for rows that come out.
 */
static bool
reserve_keys(const HtableScan *scan, const rc_read *read)
{
	const void *owner = scan->mark != NULL ? marks_owner(scan->estate) : scan->estate;

	for (size_t i = 0; i < read->nranges; i++)
	{
		const rc_range *range = &read->ranges[i];

		if (!range->start_inclusive || !range->stop_inclusive || !rc_bytes_equal(range->start, range->stop))
			return false;
	}
	for (size_t i = 0; i < read->nranges; i++)
	{
		if (!htable_rowlock_reserve(owner, row_id(scan, read->ranges[i].start), lock_mode(scan), scan->mark != NULL))
			return false;
	}
	return true;
}

void
htable_rely_lock(HtableScan *scan, const rc_read *read)
{
	scan->all_locked = reserve_keys(scan, read) && scan->all_locked;
	if (scan->mark != NULL && scan->reservation == 0)
		scan->reservation = htable_rowlock_reservation(marks_owner(scan->estate));
}

/* Has the row been reserved ever since it was read? */
static bool
is_reserved(const HtableScan *scan, HtableRowId row)
{
	return scan->all_locked && scan->reservation != 0 &&
		scan->reservation == htable_rowlock_reservation(marks_owner(scan->estate)) && htable_rowlock_is_held(row, lock_mode(scan));
}

/* ---- what is relied on ---- */

/* The declared columns and the members of maps, each once, as the row has them; how many. */
static size_t
columns_of(const HtableScan *scan, const rc_row *row, int64 since, rc_net_compared **found)
{
	rc_net_compared *columns = palloc0(sizeof(rc_net_compared) * (scan->nwanted + row->ncells + 1));
	size_t		n = 0;
	size_t		kept = 0;

	for (int i = 0; i < scan->nwanted; i++)
	{
		const HtableColumn *column = scan->wanted[i].column;

		columns[n++] = (rc_net_compared) {column->family, column->qualifier};
	}
	for (size_t i = 0; i < row->ncells; i++)
	{
		for (int j = 0; j < scan->nmaps; j++)
		{
			const HtableColumn *map = scan->maps[j].column;

			if (rc_bytes_equal(map->family, row->cells[i].family) && htable_map_has(map, row->cells[i].qualifier))
			{
				columns[n++] = (rc_net_compared) {row->cells[i].family, row->cells[i].qualifier};
				break;
			}
		}
	}
	qsort(columns, n, sizeof(rc_net_compared), htable_compared_compare);
	for (size_t i = 0; i < n; i++)
	{
		if (kept > 0 && htable_compared_compare(&columns[kept - 1], &columns[i]) == 0)
			continue;
		columns[kept] = columns[i];
		columns[kept].since = since;
		for (size_t j = 0; j < row->ncells; j++)
		{
			if (rc_bytes_equal(row->cells[j].qualifier, columns[i].qualifier) &&
				rc_bytes_equal(row->cells[j].family, columns[i].family))
				columns[kept].value = row->cells[j].value.len > 0 ? row->cells[j].value : htable_bytes_copy(row->cells[j].value);
		}
		kept++;
	}
	*found = columns;
	return kept;
}

static bool
are_same(const rc_net_compared *a, size_t na, const rc_net_compared *b, size_t nb)
{
	if (na != nb)
		return false;
	for (size_t i = 0; i < na; i++)
	{
		if (htable_compared_compare(&a[i], &b[i]) != 0 || (a[i].value.data == NULL) != (b[i].value.data == NULL) ||
			!rc_bytes_equal(a[i].value, b[i].value))
			return false;
	}
	return true;
}

rc_net_scope
htable_map_scope(const HtableColumn *map, const rc_cell *cells, int ncells, int64 since)
{
	rc_net_name *known = palloc_extended(sizeof(rc_net_name) * Max(ncells, 1), MCXT_ALLOC_HUGE);
	rc_net_scope scope = {map->family, map->qualifier, known, 0, since};

	for (int i = 0; i < ncells; i++)
	{
		if (rc_bytes_equal(cells[i].family, map->family) && htable_map_has(map, cells[i].qualifier))
			known[scope.nknown++] = (rc_net_name) {cells[i].family, cells[i].qualifier};
	}
	return scope;
}

/* KEY SHARE keeps the row, and not what it has. */
static void
rely_on(const HtableScan *scan, const rc_row *row, int64 since, const rc_net_compared *columns, size_t n)
{
	const HtableMapping *mapping = scan->mapping;
	HtableWriter writer = {scan->userid, mapping->relid, mapping->options->durability,.only_locks = true};
	rc_net_families families = htable_declared_families(mapping);
	rc_net_scope *scopes = palloc(sizeof(rc_net_scope) * Max(scan->nmaps, 1));
	rc_netrow	change = {.exists = &families,.nexists = 1,.compared = columns,.scopes = scopes};

	if (scan->mark->markType != ROW_MARK_KEYSHARE)
	{
		change.ncompared = n;
		for (int i = 0; i < scan->nmaps; i++)
			scopes[change.nscopes++] = htable_map_scope(scan->maps[i].column, row->cells, (int) row->ncells, since);
	}
	htable_pending_add(mapping->serverid, mapping->table_name, &writer, htable_pending_command(scan->estate), row->key,
					   &change, 0);
}

/* ---- rows that come out ---- */

RowMarkType
htableGetForeignRowMarkType(RangeTblEntry *rte, LockClauseStrength strength)
{
	switch (strength)
	{
		case LCS_FORKEYSHARE:
			return ROW_MARK_KEYSHARE;
		case LCS_FORSHARE:
			return ROW_MARK_SHARE;
		case LCS_FORNOKEYUPDATE:
			return ROW_MARK_NOKEYEXCLUSIVE;
		case LCS_FORUPDATE:
			return ROW_MARK_EXCLUSIVE;
		default:
			return ROW_MARK_COPY;
	}
}

/*
 * Reserves a row that is to be read again, and may turn out to be gone.  False: somebody has it,
 * and the statement is to go on without it.
 */
static bool
reserve_row(const HtableScan *scan, HtableRowId row)
{
	LockWaitPolicy policy = scan->mark->waitPolicy;

	/* The statement must not wait while it holds rows that it may never return. */
	htable_rowlock_end_reservation(marks_owner(scan->estate));
	if (policy != LockWaitBlock)
		htable_rowlock_check_limit(row, lock_mode(scan));
	if (htable_rowlock_reserve(marks_owner(scan->estate), row, lock_mode(scan), policy != LockWaitBlock))
		return true;
	if (policy == LockWaitError)
		ereport(ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				 errmsg("could not obtain lock on row in relation \"%s\"", scan->mapping->relname)));
	return false;
}

/* The row as it is now; without cells: it is gone. */
static const rc_row *
read_again(HtableScan *scan, rc_bytes key)
{
	const HtableMapping *mapping = scan->mapping;

	return htable_row_live(scan, htable_rows_seen(scan->fetch.connection, mapping,
												  htable_pending_find(mapping->serverid, mapping->table_name),
												  scan->estate->es_snapshot->curcid, &key, 1, &scan->fetch.total));
}

/* By the scan's own columns, which are all; it goes on where it was. */
static void
show_row(HtableScan *scan, const rc_row *row, TupleTableSlot *slot)
{
	TupleTableSlot *values = MakeSingleTupleTableSlot(slot->tts_tupleDescriptor, &TTSOpsVirtual);
	const rc_row *current = scan->row;
	HtableTargetRel *target = scan->target;
	int64		bad_values = scan->bad_values;
	int64		bad_keys = scan->bad_keys;
	bool		in_row = scan->in_row;

	scan->row = row;
	scan->target = NULL;
	scan->in_row = true;
	if (htable_scan_decode(scan, htable_shape_row_store, values))
		ExecCopySlot(slot, ExecStoreVirtualTuple(values));
	ExecDropSingleTupleTableSlot(values);
	slot->tts_tableOid = scan->mapping->relid;
	scan->row = current;
	scan->target = target;
	scan->in_row = in_row;
	scan->bad_values = bad_values;
	scan->bad_keys = bad_keys;
}

/* PostgreSQL passes over a row that its own transaction has changed since the statement began. */
static bool
is_self_modified(const HtableScan *scan, rc_bytes key)
{
	const HtablePending *pending = htable_pending_find(scan->mapping->serverid, scan->mapping->table_name);

	return pending != NULL && htable_pending_changed_since(pending, key, scan->estate->es_snapshot->curcid);
}

/* Locks the row, and shows it as it is now; an empty slot: it is to be left out. */
static void
refetch(HtableScan *scan, const HtableStoredRow *stored, TupleTableSlot *slot, bool *updated)
{
	HtableRowId id = row_id(scan, stored->key);
	rc_row		before = {.key = stored->key,.cells = stored->cells,.ncells = (size_t) stored->nputs};
	const rc_row *row = &before;
	int64		since = stored->since;
	bool		reserved = is_reserved(scan, id);
	rc_net_compared *columns;
	size_t		n = columns_of(scan, row, since, &columns);

	if (is_self_modified(scan, stored->key) || (!reserved && !reserve_row(scan, id)))
		return;
	if (!reserved)
	{
		rc_net_compared *old = columns;
		size_t		nold = n;

		row = read_again(scan, stored->key);
		since = scan->live_since;
		n = columns_of(scan, row, since, &columns);
		*updated = row->ncells == 0 || !are_same(old, nold, columns, n);
		if (*updated && IsolationUsesXactSnapshot() && (row->ncells == 0 || scan->mark->markType != ROW_MARK_KEYSHARE))
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("could not serialize access due to concurrent update")));
		if (row->ncells == 0)
			return;
	}
	htable_rowlock_acquire(id, lock_mode(scan));
	rely_on(scan, row, since, columns, n);
	show_row(scan, row, slot);
}

void
htableRefetchForeignRow(EState *estate, ExecRowMark *erm, Datum place, TupleTableSlot *slot, bool *updated)
{
	HtableScan *scan = erm->ermExtra;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw locked row", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableStoredRow stored = htable_rowstore_get(scan->store, (ItemPointer) DatumGetPointer(place));

	ExecClearTuple(slot);
	refetch(scan, &stored, slot, updated);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
