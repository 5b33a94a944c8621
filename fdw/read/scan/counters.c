/*
 * counters.c
 * Sums a scan's counters over all parallel workers, for EXPLAIN ANALYZE.
 *
 * PostgreSQL gives the query's shared memory only to parallel-aware scans, and detaches it before the workers end.  So
 * each worker adds its counters to a small server-wide table when it ends, and the leader removes them from there.
 * Entries that no leader collects, as after an error, are eventually overwritten.
 */
#include "scan.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/proc.h"

/* Capacity of the shared table: scans under EXPLAIN ANALYZE at one time, counting each partition. */
#define MAX_SCANS_WITH_SHARED_COUNTERS		2048

typedef struct ScanWorkerCounters
{
	int			leader_pid;			/* PID of the leader; 0 if the entry is free */
	TimestampTz statement;
	int			node;
	Oid			relid;
	HtableCounters sum;
} ScanWorkerCounters;

typedef struct SharedScanCounters
{
	LWLock		lock;
	/* number of entries ever created; selects the entry to overwrite when all are in use */
	uint32		ncreated;
	ScanWorkerCounters entries[MAX_SCANS_WITH_SHARED_COUNTERS];
} SharedScanCounters;

static void
init_shared_scan_counters(void *ptr)
{
	memset(ptr, 0, sizeof(SharedScanCounters));
	compat_lwlock_init(&((SharedScanCounters *) ptr)->lock, "htable_fdw");
}

/* Returns the shared table, locked exclusively, or NULL if no shared memory is available for it. */
static SharedScanCounters *
lock_shared_scan_counters(void)
{
	static SharedScanCounters *table = NULL;

	if (table == NULL &&
		(table = compat_shared_segment("htable_fdw_counters_2", sizeof(SharedScanCounters),
									   init_shared_scan_counters)) != NULL)
		compat_lwlock_attach(&table->lock, "htable_fdw");
	if (table != NULL)
		LWLockAcquire(&table->lock, LW_EXCLUSIVE);
	return table;
}

static ScanWorkerCounters *
find_counters_of_scan(SharedScanCounters *table, const ForeignScanState *node, int leader_pid, bool create)
{
	ScanWorkerCounters wanted = {leader_pid, GetCurrentStatementStartTimestamp(), node->ss.ps.plan->plan_node_id,
	RelationGetRelid(node->ss.ss_currentRelation)};
	ScanWorkerCounters *entry;

	Assert(LWLockHeldByMeInMode(&table->lock, LW_EXCLUSIVE));
	for (entry = table->entries; entry < table->entries + MAX_SCANS_WITH_SHARED_COUNTERS; entry++)
	{
		if (entry->leader_pid == leader_pid && entry->statement == wanted.statement && entry->node == wanted.node &&
			entry->relid == wanted.relid)
			return entry;
	}
	if (!create)
		return NULL;
	entry = &table->entries[table->ncreated++ % MAX_SCANS_WITH_SHARED_COUNTERS];
	*entry = wanted;
	return entry;
}

static void
add_counters(HtableCounters *sum, const HtableCounters *more)
{
	htable_stats_add(&sum->stats, &more->stats);
	sum->spooled_rows += more->spooled_rows;
	sum->probes += more->probes;
	sum->images += more->images;
	sum->window_uses |= more->window_uses;
}

static void
collect_worker_counters(ForeignScanState *node)
{
	SharedScanCounters *table;
	ScanWorkerCounters *entry;

	if (node->ss.ps.worker_instrument == NULL)
		return;
	table = lock_shared_scan_counters();
	if (table == NULL)
		return;
	entry = find_counters_of_scan(table, node, MyProcPid, false);
	if (entry != NULL)
	{
		add_counters(&((HtableScan *) node->fdw_state)->desc.counters, &entry->sum);
		entry->leader_pid = 0;
	}
	LWLockRelease(&table->lock);
}

HtableCounters
htable_counters_get(ForeignScanState *node)
{
	const HtableScan *scan = node->fdw_state;
	HtableCounters sum;

	collect_worker_counters(node);
	sum = scan->desc.counters;
	htable_source_each(scan->pipeline, count, &sum.stats);
	return sum;
}

void
htable_counters_end(ForeignScanState *node)
{
	HtableCounters own = htable_counters_get(node);
	SharedScanCounters *table;

	if (!IsParallelWorker())
		return;
	table = lock_shared_scan_counters();
	if (table == NULL)
		return;
	add_counters(&find_counters_of_scan(table, node, MyProc->lockGroupLeader->pid, true)->sum, &own);
	LWLockRelease(&table->lock);
}
