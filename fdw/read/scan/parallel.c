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
#include "scan.h"

#include "miscadmin.h"
#include "port/atomics.h"
#include "storage/spin.h"
#include "utils/dsa.h"

/* Pieces for each process: the last ones to end are small parts of the work. */
#define PIECES_PER_PROCESS	4

/* A piece; its keys lie behind all pieces, at these offsets. */
typedef struct SharedPiece
{
	uint32		lower_len;
	uint32		upper_len;
	Size		lower;
	Size		upper;
	bool		lower_inclusive;
	bool		has_upper;
	bool		upper_inclusive;
} SharedPiece;

/* What the processes of a scan share. */
typedef struct HtableShared
{
	int			processes;		/* planned, the leader included */
	bool		refused;		/* changes wait that workers do not know of */

	/* of this (re)scan, by the leader before any process runs */
	dsa_pointer pieces;			/* array of SharedPiece; none: InvalidDsaPointer */
	uint32		npieces;
	int			nranges;		/* that the pieces were cut from */
	bool		found_by_time;
	bool		has_cluster;
	rc_cluster	cluster;
	int64		identity;		/* The source must have the same in all processes. */

	pg_atomic_uint32 claimed;	/* pieces so far */

	/* of processes that have ended */
	slock_t		mutex;
	bool		collected;		/* the leader has taken the sums and will not look again */
	int64		bad_values;
	int64		bad_keys;
} HtableShared;

/* Each process has this state. */
typedef struct HtableParallel
{
	HtableRangeFeed feed;
	HtableShared *shared;
	SharedPiece *pieces;
	bool		owns_pieces;	/* Without workers there may be no shared memory for them. */
	bool		reversed;
	uint32	   *mine;			/* This process has claimed these pieces. */
	uint32		nmine;
	uint32		given;			/* The current scanner has got so many of them. */
} HtableParallel;

/* ---- the pieces of this process ---- */

static bool
claim(HtableParallel *parallel)
{
	HtableShared *shared = parallel->shared;
	uint32		next;

	/* the counter does not run on without end */
	if (pg_atomic_read_u32(&shared->claimed) >= shared->npieces)
		return false;
	next = pg_atomic_fetch_add_u32(&shared->claimed, 1);
	if (next >= shared->npieces)
		return false;
	parallel->mine[parallel->nmine++] = parallel->reversed ? shared->npieces - 1 - next : next;
	return true;
}

static rc_bytes
key_at(const HtableParallel *parallel, Size offset, uint32 len)
{
	return (rc_bytes) {(const uint8_t *) parallel->pieces + offset, len};
}

static int
count_own_pieces(void *feed)
{
	return (int) ((HtableParallel *) feed)->nmine;
}

static rc_range
own_piece(void *feed, int i)
{
	const HtableParallel *parallel = feed;
	const SharedPiece *piece = &parallel->pieces[parallel->mine[i]];

	return (rc_range) {
		key_at(parallel, piece->lower, piece->lower_len), key_at(parallel, piece->upper, piece->upper_len),
		piece->lower_inclusive, piece->has_upper && piece->upper_inclusive
	};
}

static bool
next_piece(void *ctx, rc_range *range)
{
	HtableParallel *parallel = ctx;

	if (parallel->given == parallel->nmine && !claim(parallel))
		return false;
	*range = own_piece(parallel, (int) parallel->given++);
	return true;
}

static void
rewind_pieces(void *feed)
{
	((HtableParallel *) feed)->given = 0;
}

HtableRangeFeed *
htable_parallel_feed(HtableParallel *parallel)
{
	return &parallel->feed;
}

static void
leave_pieces(HtableScan *scan)
{
	if (scan->parallel == NULL)
		return;
	if (scan->parallel->owns_pieces)
		pfree(scan->parallel->pieces);
	pfree(scan->parallel);
	scan->parallel = NULL;
}

static void
join_pieces(HtableScan *scan, HtableShared *shared, SharedPiece *pieces)
{
	HtableParallel *parallel = MemoryContextAllocHuge(GetMemoryChunkContext(scan),
													  sizeof(HtableParallel) + sizeof(uint32) * (Size) shared->npieces);

	*parallel = (HtableParallel) {
		.feed = {next_piece, rewind_pieces, count_own_pieces, own_piece, shared->processes,
		shared->npieces / (shared->processes * PIECES_PER_PROCESS) + 1,
			shared->nranges, shared->found_by_time},
		.shared = shared,
		.pieces = pieces,
		.owns_pieces = pieces != NULL && !DsaPointerIsValid(shared->pieces),
		.reversed = scan->desc.plan.reversed,
		.mine = (uint32 *) (parallel + 1)
	};
	leave_pieces(scan);
	scan->parallel = parallel;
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
static SharedPiece *
share_list(const EState *estate, HtableShared *shared, const HtableRangeSet *set)
{
	SharedPiece *list;

	shared->npieces = set->nranges;
	if (set->nranges == 0)
		return NULL;
	if (estate->es_query_dsa != NULL)
	{
		shared->pieces = dsa_allocate_extended(estate->es_query_dsa, size_of_list(set), DSA_ALLOC_HUGE);
		list = dsa_get_address(estate->es_query_dsa, shared->pieces);
	}
	else
		list = MemoryContextAllocHuge(estate->es_query_cxt, size_of_list(set));
	write_list(list, set);
	return list;
}

static int64
identify(const HtableScanDesc *desc, int64 expected)
{
	const HtableSourceMethods *methods = htable_source_methods(desc->mapping);

	return methods->identify != NULL ? methods->identify(desc, expected) : 0;
}

/* What the leader decides for this (re)scan. */
static void
begin_scan(HtableScan *scan, HtableShared *shared)
{
	HtableScanDesc *desc = &scan->desc;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw pieces",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	bool		merged = desc->plan.merges_buckets;
	HtableRequest request = {0};
	HtableRangeSet *set;

	htable_request_resolve(desc, &request);
	set = htable_request_row_keys(desc, &request);
	shared->found_by_time = request.by_time;
	shared->nranges = merged ? htable_salt_count(desc->mapping, set) : set->nranges;
	/* where buckets are merged a piece is the same part of each, and one shows where to cut */
	if (merged)
		set = htable_salt_first_bucket(set);
	if (set->nranges > 0)
		set = htable_pieces_make(desc->connection, desc->mapping, set, shared->processes * PIECES_PER_PROCESS, 1);
	if (merged)
		set = htable_salt_strip(set);
	join_pieces(scan, shared, share_list(desc->node->ss.ps.state, shared, set));
	shared->has_cluster = htable_host_get_cluster(htable_session_host(desc->connection), &shared->cluster);
	shared->identity = identify(desc, 0);
	pg_atomic_write_u32(&shared->claimed, 0);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* ---- sums ---- */

void
htable_parallel_count_bad(HtableScan *scan)
{
	HtableShared *shared = scan->parallel->shared;
	bool		counted;

	SpinLockAcquire(&shared->mutex);
	counted = !shared->collected;
	if (counted)
	{
		shared->bad_values += scan->desc.decoder->bad_values;
		shared->bad_keys += scan->desc.decoder->bad_keys;
	}
	SpinLockRelease(&shared->mutex);
	/* else nobody would tell */
	if (!counted)
		return;
	scan->desc.decoder->bad_values = 0;
	scan->desc.decoder->bad_keys = 0;
}

/* The leader takes, and reports, the bad cells and keys that were counted; `last`: for the last time. */
static void
collect(HtableScan *scan, bool last)
{
	HtableShared *shared = scan->parallel->shared;

	SpinLockAcquire(&shared->mutex);
	scan->desc.decoder->bad_values += shared->bad_values;
	scan->desc.decoder->bad_keys += shared->bad_keys;
	shared->bad_values = 0;
	shared->bad_keys = 0;
	if (last)
		shared->collected = true;
	SpinLockRelease(&shared->mutex);
	htable_decoder_report(scan->desc.decoder);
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
	shared->refused = scan->desc.pending != NULL;
	if (!shared->refused)
		begin_scan(scan, shared);
}

void
htableReInitializeDSMForeignScan(ForeignScanState *node, ParallelContext *pcxt, void *coordinate)
{
	HtableScan *scan = node->fdw_state;
	HtableShared *shared = coordinate;

	if (scan->parallel == NULL)
		return;
	collect(scan, false);
	if (DsaPointerIsValid(shared->pieces))
		dsa_free(node->ss.ps.state->es_query_dsa, shared->pieces);
	shared->pieces = InvalidDsaPointer;
	begin_scan(scan, shared);
}

void
htableInitializeWorkerForeignScan(ForeignScanState *node, shm_toc *toc, void *coordinate)
{
	HtableScan *scan = node->fdw_state;
	HtableShared *shared = coordinate;

	if (shared->refused)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("parallel workers cannot read foreign table \"%s\" while it has uncommitted changes",
						scan->desc.mapping->relname),
				 errhint("Leave max_parallel_workers at 0 until the transaction ends.")));
	identify(&scan->desc, shared->identity);
	join_pieces(scan, shared, shared->npieces > 0 ? dsa_get_address(node->ss.ps.state->es_query_dsa, shared->pieces) : NULL);
	if (shared->has_cluster)
		htable_host_set_cluster(htable_session_host(scan->desc.connection), &shared->cluster);
}

/* No more rows are wanted before a rescan, which shares anew. */
void
htableShutdownForeignScan(ForeignScanState *node)
{
	HtableScan *scan = node->fdw_state;

	if (scan->parallel == NULL)
		return;
	htable_scan_close(scan, HTABLE_CLOSE_RUN);
	scan->nranges = scan->parallel->feed.nranges;
	htable_parallel_count_bad(scan);
	if (!IsParallelWorker())
		collect(scan, true);
	leave_pieces(scan);
}
