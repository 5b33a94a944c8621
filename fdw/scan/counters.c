/*
 * counters.c
 *		What a scan took in all its processes, for EXPLAIN ANALYZE.
 *
 * PostgreSQL gives memory of the query only to scans that processes share, and takes it
 * away before workers end.  So each worker adds its counters to a small table of the server
 * when it ends, and the leader takes them out.  What nobody takes, as after an error, is
 * overwritten in turn.
 */
#include "scan.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/proc.h"

/* Scans that are explained at a time, each partition by itself. */
#define ENTRIES		2048

typedef struct Entry
{
	int			leader;			/* process; 0: the entry is free */
	TimestampTz statement;
	int			node;
	Oid			relid;
	HtableCounters sum;
} Entry;

typedef struct Table
{
	LWLock		lock;
	uint32		made;			/* entries so far */
	Entry		entries[ENTRIES];
} Table;

static void
table_init(void *ptr)
{
	memset(ptr, 0, sizeof(Table));
	compat_lwlock_init(&((Table *) ptr)->lock, "htable_fdw");
}

/* NULL: there is no memory for it. */
static Table *
lock_table(void)
{
	static Table *table = NULL;

	if (table == NULL && (table = compat_shared_segment("htable_fdw_counters", sizeof(Table), table_init)) != NULL)
		compat_lwlock_attach(&table->lock, "htable_fdw");
	if (table != NULL)
		LWLockAcquire(&table->lock, LW_EXCLUSIVE);
	return table;
}

static Entry *
entry_of(Table *table, const ForeignScanState *node, int leader, bool make)
{
	Entry		wanted = {leader, GetCurrentStatementStartTimestamp(), node->ss.ps.plan->plan_node_id,
	RelationGetRelid(node->ss.ss_currentRelation)};
	Entry	   *entry;

	for (entry = table->entries; entry < table->entries + ENTRIES; entry++)
	{
		if (entry->leader == leader && entry->statement == wanted.statement && entry->node == wanted.node &&
			entry->relid == wanted.relid)
			return entry;
	}
	if (!make)
		return NULL;
	entry = &table->entries[table->made++ % ENTRIES];
	*entry = wanted;
	return entry;
}

static void
add(HtableCounters *sum, const HtableCounters *more)
{
	htable_stats_add(&sum->stats, &more->stats);
	sum->spooled_rows += more->spooled_rows;
	sum->probes += more->probes;
}

static void
take_from_workers(ForeignScanState *node)
{
	Table	   *table = node->ss.ps.worker_instrument != NULL ? lock_table() : NULL;
	Entry	   *entry;

	if (table == NULL)
		return;
	entry = entry_of(table, node, MyProcPid, false);
	if (entry != NULL)
	{
		add(&((HtableScan *) node->fdw_state)->desc.counters, &entry->sum);
		entry->leader = 0;
	}
	LWLockRelease(&table->lock);
}

HtableCounters
htable_counters_get(ForeignScanState *node)
{
	const HtableScan *scan = node->fdw_state;
	HtableCounters sum;

	take_from_workers(node);
	sum = scan->desc.counters;
	htable_source_each(scan->pipeline, count, &sum.stats);
	return sum;
}

void
htable_counters_end(ForeignScanState *node)
{
	HtableCounters own = htable_counters_get(node);
	Table	   *table = IsParallelWorker() ? lock_table() : NULL;

	if (table == NULL)
		return;
	add(&entry_of(table, node, MyProc->lockGroupLeader->pid, true)->sum, &own);
	LWLockRelease(&table->lock);
}
