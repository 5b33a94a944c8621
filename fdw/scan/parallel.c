/*
 * parallel.c
 *		One scan by several processes, each reading pieces of its ranges.
 *
 * The leader alone decides what is read: it evaluates the conditions on the key,
 * so that no process reads by other values, cuts the ranges into pieces
 * (pieces.c), and lists these in memory of the query that all processes share.
 * Each claims the next piece when it needs one, in the order of the scan, so what
 * a process reads is in that order too, and Gather Merge can put it together.
 * Rows found by time are found in pieces likewise.
 *
 * The shared memory is gone when the Gather above has shut down, which may be
 * before the scan's end: everything of it is left in ShutdownForeignScan.
 *
 * Where bad values are let pass with a WARNING, processes count them in the
 * shared memory and the leader reports them once.  A scan that is not shared and
 * may have to warn is run by one process (plan.c).
 */
#include "claims.h"

#include "miscadmin.h"

/* Pieces for each process: the last ones to end are small parts of the work. */
#define PIECES_PER_PROCESS	4

/* ---- claims ---- */

static void
free_claims(HtableScan *scan)
{
	if (scan->claims != NULL)
	{
		if (scan->claims->own_list != NULL)
			pfree(scan->claims->own_list);
		pfree(scan->claims->mine);
		pfree(scan->claims);
	}
	scan->claims = NULL;
}

static void
make_claims(ForeignScanState *node, const SharedPiece *pieces)
{
	HtableScan *scan = node->fdw_state;
	MemoryContext context = node->ss.ps.state->es_query_cxt;
	HtableClaims *claims = MemoryContextAllocZero(context, sizeof(HtableClaims));

	free_claims(scan);
	claims->shared = scan->shared;
	claims->pieces = pieces;
	claims->reversed = boolVal(htable_scan_private(scan, HTABLE_PRIVATE_REVERSED));
	claims->mine = MemoryContextAllocHuge(context,
										  sizeof(uint32) * Max((Size) scan->shared->npieces, 1));
	scan->claims = claims;
}

/* ---- the list ---- */

static Size
size_of_list(const HtableRangeSet *set)
{
	Size		size = mul_size(sizeof(SharedPiece), set->nranges);

	for (int i = 0; i < set->nranges; i++)
		size = add_size(size, set->ranges[i].lower.len + set->ranges[i].upper.len);
	return size;
}

static Size
put_key(SharedPiece *list, Size at, rc_bytes key)
{
	if (key.len > 0)
		memcpy((char *) list + at, key.data, key.len);
	return at + key.len;
}

static void
write_list(SharedPiece *list, const HtableRangeSet *set)
{
	Size		at = sizeof(SharedPiece) * set->nranges;

	for (int i = 0; i < set->nranges; i++)
	{
		const HtableRange *range = &set->ranges[i];
		rc_bytes	upper = {NULL, 0};

		if (range->has_upper)
			upper = range->upper;
		list[i].lower_inclusive = range->lower_inclusive;
		list[i].has_upper = range->has_upper;
		list[i].upper_inclusive = range->upper_inclusive;
		list[i].lower_len = range->lower.len;
		list[i].lower = at;
		at = put_key(list, at, range->lower);
		list[i].upper_len = upper.len;
		list[i].upper = at;
		at = put_key(list, at, upper);
	}
}

/* Lists the pieces where all processes see them; without workers there may be no such place. */
static void
share_list(ForeignScanState *node, const HtableRangeSet *set)
{
	HtableScan *scan = node->fdw_state;
	dsa_area   *area = node->ss.ps.state->es_query_dsa;
	Size		size = size_of_list(set);
	SharedPiece *list = NULL;

	scan->shared->npieces = set->nranges;
	if (set->nranges > 0 && area != NULL)
	{
		scan->shared->pieces = dsa_allocate_extended(area, size, DSA_ALLOC_HUGE);
		list = dsa_get_address(area, scan->shared->pieces);
	}
	else if (set->nranges > 0)
		list = MemoryContextAllocHuge(node->ss.ps.state->es_query_cxt, size);
	if (list != NULL)
		write_list(list, set);
	make_claims(node, list);
	if (!DsaPointerIsValid(scan->shared->pieces))
		scan->claims->own_list = list;
}

static int64
snapshot_taken(const HtableScan *scan)
{
	const rc_snapshot *snapshot = htable_session_snapshot(scan->fetch.connection);

	return snapshot != NULL ? rc_snapshot_about(snapshot)->taken : 0;
}

/* What the leader decides for this (re)scan. */
static void
begin_scan(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;
	HtableShared *shared = scan->shared;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw pieces",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	const HtableTest *ignored;
	HtableRangeSet *set = htable_scan_decide(node, &shared->found_by_time, &ignored);
	bool		merged = boolVal(htable_scan_private(scan, HTABLE_PRIVATE_MERGED));

	shared->nranges = merged ? htable_salt_count(scan->mapping, set) : set->nranges;
	/* where buckets are merged a piece is the same part of each, and one shows where to cut */
	if (merged)
		set = htable_salt_first_bucket(set);
	if (set->nranges > 0)
		set = htable_pieces_make(scan->fetch.connection, scan->mapping, set,
								 shared->processes * PIECES_PER_PROCESS, 1);
	if (merged)
		set = htable_salt_strip(set);
	share_list(node, set);
	shared->has_cluster = htable_host_get_cluster(htable_session_host(scan->fetch.connection),
												  &shared->cluster);
	shared->snapshot_taken = snapshot_taken(scan);
	pg_atomic_write_u32(&shared->claimed, 0);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* ---- sums ---- */

/* The leader takes, and reports, the bad cells and keys that were counted; `last`: for the last time. */
static void
collect(HtableScan *scan, bool last)
{
	HtableShared *shared = scan->shared;

	SpinLockAcquire(&shared->mutex);
	scan->bad_values += shared->bad_values;
	scan->bad_keys += shared->bad_keys;
	shared->bad_values = 0;
	shared->bad_keys = 0;
	if (last)
		shared->collected = true;
	SpinLockRelease(&shared->mutex);
	htable_scan_report_bad(scan);
}

/* ---- callbacks ---- */

bool
htableIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel, RangeTblEntry *rte)
{
	return htable_enable_parallel;
}

Size
htableEstimateDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt)
{
	return sizeof(HtableShared);
}

void
htableInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt, void *coordinate)
{
	HtableScan *scan = node->fdw_state;
	HtableShared *shared = coordinate;

	memset(shared, 0, sizeof(HtableShared));
	shared->processes = pcxt->nworkers + 1;
	shared->pieces = InvalidDsaPointer;
	pg_atomic_init_u32(&shared->claimed, 0);
	SpinLockInit(&shared->mutex);
	/* the leader alone knows the changes that wait, and reads alone */
	shared->refused = scan->overlay != NULL;
	if (shared->refused)
		return;
	scan->shared = shared;
	begin_scan(node);
}

void
htableReInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt, void *coordinate)
{
	HtableScan *scan = node->fdw_state;

	if (scan->shared == NULL)
		return;
	collect(scan, false);
	if (DsaPointerIsValid(scan->shared->pieces))
		dsa_free(node->ss.ps.state->es_query_dsa, scan->shared->pieces);
	scan->shared->pieces = InvalidDsaPointer;
	begin_scan(node);
}

void
htableInitializeWorkerForeignScan(ForeignScanState *node, shm_toc *toc, void *coordinate)
{
	HtableScan *scan = node->fdw_state;
	const SharedPiece *list = NULL;

	if (((HtableShared *) coordinate)->refused)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("parallel workers cannot read foreign table \"%s\" while changes of it wait for COMMIT",
						scan->mapping->relname),
				 errhint("Leave max_parallel_workers at 0 until the transaction ends.")));
	if (((HtableShared *) coordinate)->snapshot_taken != snapshot_taken(scan))
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("HBase snapshot \"%s\" was replaced while it was read", scan->mapping->options->snapshot)));
	scan->shared = coordinate;
	if (DsaPointerIsValid(scan->shared->pieces))
		list = dsa_get_address(node->ss.ps.state->es_query_dsa, scan->shared->pieces);
	make_claims(node, list);
	if (scan->shared->has_cluster)
		htable_host_set_cluster(htable_session_host(scan->fetch.connection), &scan->shared->cluster);
}

/* No more rows are wanted before a rescan, which shares anew. */
void
htableShutdownForeignScan(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;

	if (scan->shared == NULL)
		return;
	htable_fetch_close(&scan->fetch, false);
	scan->row = NULL;
	scan->begun = true;
	scan->nranges = scan->shared->nranges;
	htable_parallel_count_bad(scan);
	if (!IsParallelWorker())
		collect(scan, true);
	scan->shared = NULL;
	free_claims(scan);
}
