/*
 * rely.c
 *		Rows that must stay as they are read: those that a statement changes, or that
 *		SELECT ... FOR UPDATE, SHARE and so on return.
 *
 * Where rows are found by their keys they are locked before they are read: other
 * sessions of this server that want them wait.  Of others PostgreSQL knows which come
 * out, and asks for these once more: they are locked then, and read again.  What was
 * read is besides a condition of COMMIT, which programs outside meet, too.  So what an
 * application reads, computes and saves is exact.
 */
#include "target.h"

#include "access/xact.h"
#include "executor/executor.h"
#include "utils/memutils.h"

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
	scan->locks = waits && (locked ? scan->mark != NULL && scan->mark->waitPolicy == LockWaitBlock
							: htable_scan_private(scan, HTABLE_PRIVATE_TARGET) != NULL);
	scan->all_locked = scan->locks;
}

/* What keeps the same sessions away as with local rows. */
static LOCKMODE
lock_mode(const HtableScan *scan)
{
	switch (scan->mark == NULL ? ROW_MARK_EXCLUSIVE : scan->mark->markType)
	{
		case ROW_MARK_KEYSHARE:
			return RowShareLock;
		case ROW_MARK_SHARE:
			return ShareLock;
		case ROW_MARK_NOKEYEXCLUSIVE:
			return ShareRowExclusiveLock;
		default:
			return ExclusiveLock;
	}
}

static bool
lock_keys(const HtableScan *scan, const rc_read *read)
{
	rc_bytes   *keys;

	for (size_t i = 0; i < read->nranges; i++)
	{
		const rc_range *range = &read->ranges[i];

		if (!range->start_inclusive || !range->stop_inclusive || !rc_bytes_equal(range->start, range->stop))
			return false;
	}
	keys = palloc_extended(sizeof(rc_bytes) * Max(read->nranges, 1), MCXT_ALLOC_HUGE);
	for (size_t i = 0; i < read->nranges; i++)
		keys[i] = read->ranges[i].start;
	return htable_rowlock_statement(scan->fetch.connection, scan->mapping->table_name, keys, (int) read->nranges,
									lock_mode(scan));
}

void
htable_rely_lock(HtableScan *scan, const rc_read *read)
{
	scan->all_locked = lock_keys(scan, read) && scan->all_locked;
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

/* KEY SHARE keeps the row, and not what it has. */
static void
rely_on(const HtableScan *scan, rc_bytes key, const rc_net_compared *columns, size_t n)
{
	const HtableMapping *mapping = scan->mapping;
	HtableWriter writer = {scan->userid, InvalidOid, mapping->options->durability};
	rc_netrow	change = {.compared = columns,.must_exist = true,
	.exists = {mapping->nfamilies == 0, mapping->families, mapping->nfamilies}};

	change.ncompared = scan->mark->markType == ROW_MARK_KEYSHARE ? 0 : n;
	htable_pending_add(mapping->serverid, mapping->table_name, &writer, htable_pending_command(scan->estate), key,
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

/* False: somebody has it, and the statement is to go on without it. */
static bool
lock_row(const HtableScan *scan, rc_bytes key)
{
	LockWaitPolicy policy = scan->mark->waitPolicy;

	if (htable_rowlock_row(scan->fetch.connection, scan->mapping->table_name, key, lock_mode(scan),
						   policy != LockWaitBlock))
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
	ErrorContextCallback callback = {error_context_stack, htable_scan_decode_context, scan};

	scan->row = row;
	scan->target = NULL;
	scan->in_row = true;
	error_context_stack = &callback;
	if (htable_shape_row_store(scan, values))
		ExecCopySlot(slot, ExecStoreVirtualTuple(values));
	error_context_stack = callback.previous;
	ExecDropSingleTupleTableSlot(values);
	slot->tts_tableOid = scan->mapping->relid;
	scan->row = current;
	scan->target = target;
	scan->in_row = in_row;
	scan->bad_values = bad_values;
	scan->bad_keys = bad_keys;
}

/* Locks the row, and shows it as it is now; an empty slot: it is to be left out. */
static void
refetch(HtableScan *scan, const HtableStoredRow *stored, TupleTableSlot *slot, bool *updated)
{
	rc_row		before = {.key = stored->key,.cells = stored->cells,.ncells = (size_t) stored->nputs};
	const rc_row *row = &before;
	rc_net_compared *columns;
	size_t		n = columns_of(scan, row, stored->since, &columns);

	/* locked before it was read: nothing has happened since; the time of a row is that of all of its cells */
	if (!scan->all_locked || scan->mapping->timestamp != NULL)
	{
		rc_net_compared *old = columns;
		size_t		nold = n;

		if (!lock_row(scan, stored->key))
			return;
		row = read_again(scan, stored->key);
		n = columns_of(scan, row, scan->live_since, &columns);
		*updated = row->ncells == 0 || !are_same(old, nold, columns, n);
		if (*updated && IsolationUsesXactSnapshot())
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("could not serialize access due to concurrent update")));
		if (row->ncells == 0)
			return;
	}
	rely_on(scan, stored->key, columns, n);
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
