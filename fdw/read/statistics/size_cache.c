/*
 * size_cache.c
 *		The session's cache of size estimates.
 *
 * Region servers are asked at most once a minute, and failures are cached, too.  A statement may involve many foreign
 * tables of one HBase table, such as partitions.  The regions are then fetched once, the first few foreign tables get
 * estimates of their own, and the others get their share of the estimate for the whole HBase table.  Rows that the
 * session writes meanwhile are added without asking HBase.  For most tables, one session asks on behalf of all
 * (shared_size.c).
 *
 * Planning one statement waits at most ESTIMATE_BUDGET_PER_STATEMENT_MS for answers, and only a query cancel raises
 * an error here.
 */
#include "statistics.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "utils/float.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

/* Total time that planning one statement may spend on size estimates. */
#define ESTIMATE_BUDGET_PER_STATEMENT_MS	1000

/* How long to wait for a region server that the estimate can do without. */
#define REGION_SERVER_TIMEOUT_MS	300

/* How long to wait for another session that is asking HBase for the same size. */
#define WAIT_FOR_SHARED_SIZE_MS	500

/* Maximum number of region servers that are asked for region sizes. */
#define MAX_SERVERS_ASKED_FOR_SIZES	8

/* A table's size is always shared between sessions if it has more regions than this, or several servers. */
#define SHARE_SIZE_ESTIMATE_ABOVE_REGIONS	64

/* How long a size estimate is cached. */
#define SIZE_CACHE_TTL_MS	60000

/* How long a failure to get a size is cached. */
#define FAILED_ESTIMATE_CACHE_TTL_MS	30000

/* Maximum number of foreign tables of one HBase table that are estimated individually. */
#define MAX_ESTIMATES_PER_HBASE_TABLE	8

/* An analyzed table is estimated again once the session has added this share of its rows, and at least 1000. */
#define REESTIMATE_AFTER_ADDED_SHARE	0.1
#define REESTIMATE_AFTER_ADDED_ROWS		1000

/* Gets of new keys read no block, so this many take no longer than the estimate that might allow a scan. */
#define MAX_NEW_KEYS_WITHOUT_ESTIMATE	2000

/* Cached size of a foreign table. */
typedef struct ForeignTableSizeEntry
{
	Oid			relid;			/* InvalidOid for the entry that covers the whole HBase table. */
	HtableShape shape;
	MemoryContext context;		/* Memory of `size`. */
	int64		until;			/* Expiry time, in ms of the connection's clock. */
	HtableTableSize *size;		/* NULL if no estimate could be made. */
	double		measured_rows;	/* size->keys when it was estimated, before this session's later writes. */
	float4		reltuples;		/* The foreign table's reltuples when it was estimated; -1 before ANALYZE. */
	bool		may_precede_load;	/* A running statement has asked, perhaps before most of its rows were written. */
	uint64		new_keys;		/* Keys that INSERTs have looked up since the estimate expired. */
} ForeignTableSizeEntry;

/* Cached regions of an HBase table, and the sizes of its foreign tables. */
typedef struct HBaseTableSizeCache
{
	char	   *name;			/* Must be the first field, for htable_cache_enter. */
	List	   *sizes;			/* List of ForeignTableSizeEntry pointers. */
	MemoryContext context;		/* Memory of `regions`. */
	int64		until;			/* Expiry time of `regions`, in ms of the connection's clock. */
	HtableRegionSizes regions;
} HBaseTableSizeCache;

/* A connection's state for size estimates that is common to all tables. */
typedef struct SizeEstimationState
{
	char	   *name;			/* Must be the first field, for htable_cache_enter. */
	MemoryContext replaced_estimates;		/* Parent of replaced estimates, which the statement may still reference. */
	int64		unreachable_until;	/* The cluster did not answer, and is not asked again before this time. */
	TimestampTz statement;		/* Start time of the statement that asked last. */
	int64		spent_ms;		/* Time that this statement's planning has spent on estimates. */
} SizeEstimationState;

/* ---- entries ---- */

static SizeEstimationState *
get_sizing_state(HtableConnection *connection)
{
	SizeEstimationState *sizes = htable_cache_enter(connection, HTABLE_CACHE_SIZING, "", sizeof(SizeEstimationState));

	if (sizes->replaced_estimates == NULL)
		sizes->replaced_estimates = AllocSetContextCreate(htable_session_context(connection),
														  "htable_fdw outdated table sizes", ALLOCSET_SMALL_SIZES);
	return sizes;
}

/* Returns the entry of a foreign table, or for InvalidOid of the whole HBase table.  Creates it if necessary. */
static ForeignTableSizeEntry *
find_or_add_size_entry(HtableConnection *connection, HBaseTableSizeCache *table, Oid relid, HtableShape shape)
{
	ForeignTableSizeEntry *entry;
	MemoryContext caller;

	foreach_ptr(ForeignTableSizeEntry, cached, table->sizes)
	{
		if (cached->relid == relid && cached->shape == shape)
			return cached;
	}
	caller = MemoryContextSwitchTo(htable_session_context(connection));
	entry = palloc0(sizeof(ForeignTableSizeEntry));
	entry->relid = relid;
	entry->shape = shape;
	entry->reltuples = -1;
	table->sizes = lappend(table->sizes, entry);
	MemoryContextSwitchTo(caller);
	return entry;
}

/*
 * Is the foreign table among the MAX_ESTIMATES_PER_HBASE_TABLE of its HBase table whose size is estimated individually?
 * It may take over the cache entry of an expired estimate.
 */
static bool
try_claim_own_size_cache_entry(HBaseTableSizeCache *table, const HtableMapping *mapping, int64 now)
{
	ForeignTableSizeEntry *expired_entry = NULL;
	int			nentries = 0;

	foreach_ptr(ForeignTableSizeEntry, entry, table->sizes)
	{
		if (entry->relid == mapping->relid)
			return true;
		if (!OidIsValid(entry->relid))
			continue;
		nentries++;
		if (now >= entry->until)
			expired_entry = entry;
	}
	if (nentries < MAX_ESTIMATES_PER_HBASE_TABLE)
		return true;
	if (expired_entry == NULL)
		return false;
	expired_entry->relid = mapping->relid;
	expired_entry->shape = mapping->options->shape;
	expired_entry->until = 0;
	return true;
}

/*
 * Replaces *old by `context`.  The old context is kept until a later statement, since this one may still reference it.
 */
static void
replace_context_keeping_old(HtableConnection *connection, MemoryContext *old, MemoryContext context)
{
	if (*old != NULL)
		MemoryContextSetParent(*old, get_sizing_state(connection)->replaced_estimates);
	MemoryContextSetParent(context, htable_session_context(connection));
	*old = context;
}

/* ---- questions ---- */

/*
 * Does the failure concern only this table?  Otherwise the cluster is at fault, and requests for other tables would
 * take as long.
 */
static bool
error_concerns_only_this_table(rc_status status)
{
	return status == RC_TABLE_MISSING || status == RC_TABLE_DISABLED ||
		status == RC_ACCESS_DENIED || status == RC_FAMILY_MISSING || status == RC_TOO_LARGE;
}

static MemoryContext
make_size_memory_context(void)
{
	return AllocSetContextCreate(CurrentMemoryContext, "htable_fdw table size",
								 ALLOCSET_SMALL_SIZES);
}

static rc_sizing_request
make_region_size_request(const char *table_name)
{
	return (rc_sizing_request) {
		htable_text_bytes(table_name),.servers = MAX_SERVERS_ASKED_FOR_SIZES,.patience = REGION_SERVER_TIMEOUT_MS
	};
}

static rc_status
refresh_cached_region_sizes(HtableConnection *connection, HBaseTableSizeCache *table, rc_error *err)
{
	rc_sizing_request request = make_region_size_request(table->name);
	MemoryContext context;
	MemoryContext caller;
	HtableRegionSizes regions;
	rc_status	status;

	if (htable_session_now(connection) < table->until)
		return RC_OK;
	context = make_size_memory_context();
	caller = MemoryContextSwitchTo(context);
	status = htable_probe_regions(connection, &request, &regions, err);
	MemoryContextSwitchTo(caller);
	if (status != RC_OK)
	{
		if (regions.listed == 0 && !error_concerns_only_this_table(status))
			get_sizing_state(connection)->unreachable_until =
				htable_session_now(connection) + FAILED_ESTIMATE_CACHE_TTL_MS;
		MemoryContextDelete(context);
		return status;
	}
	replace_context_keeping_old(connection, &table->context, context);
	table->regions = regions;
	table->until = htable_session_now(connection) + SIZE_CACHE_TTL_MS;
	return RC_OK;
}

/* Estimates the size by probing HBase.  Returns NULL after a failure, or if there is no answer within timeout_ms. */
static HtableTableSize *
estimate_size_from_hbase(HtableConnection *connection, HBaseTableSizeCache *table, const HtableMapping *mapping,
						 double reltuples, int timeout_ms)
{
	HtableTableSize *size = NULL;
	HtableRegionSizes regions;
	rc_error	err;
	rc_status	status;

	htable_session_hurry(connection, timeout_ms);
	status = refresh_cached_region_sizes(connection, table, &err);
	regions = table->regions;
	/* A sample of the regions may include none with the foreign table's key prefix. */
	if (status == RC_OK && regions.n > regions.listed && mapping->key_prefix.len > 0)
	{
		rc_sizing_request request = make_region_size_request(table->name);

		htable_probe_own_keys(mapping, &request);
		status = htable_probe_regions(connection, &request, &regions, &err);
	}
	if (status == RC_OK)
		status = htable_tablesize_ask(connection, mapping, &regions, reltuples, REGION_SERVER_TIMEOUT_MS, &size, &err);
	htable_session_set_deadline(connection);
	if (status == RC_OK)
		return size;
	ereport(DEBUG1,
			(errmsg_internal("htable_fdw: no size of HBase table \"%s\": %s",
							 mapping->table_name, htable_host_text(err.message))));
	return NULL;
}

static HtableTableSize *
get_shared_size_or_ask_hbase(HtableSharedSizeLookup *shared, HBaseTableSizeCache *table, const HtableMapping *mapping,
							 const ForeignTableSizeEntry *entry, int64 deadline, int64 *until)
{
	HtableConnection *connection = shared->connection;
	int64		left = deadline - htable_session_now(connection);
	HtableTableSize *size = htable_shared_size_lookup(shared, mapping, entry->relid,
													  (int) Min(left / 2, WAIT_FOR_SHARED_SIZE_MS), until);
	int64		now;
	bool		is_large_table;
	bool		is_worth_sharing;

	if (size != NULL)
		return size;
	size = estimate_size_from_hbase(connection, table, mapping, entry->reltuples,
									(int) (deadline - htable_session_now(connection)));
	now = htable_session_now(connection);
	*until = now + (size != NULL ? SIZE_CACHE_TTL_MS : FAILED_ESTIMATE_CACHE_TTL_MS);
	is_large_table = table->regions.n > SHARE_SIZE_ESTIMATE_ABOVE_REGIONS || table->regions.servers > 1;
	is_worth_sharing = entry->reltuples > 0 || (size != NULL && size->was_costly) || is_large_table;
	return htable_shared_size_publish(shared, size, is_worth_sharing,
									  (int) Min(deadline - now, REGION_SERVER_TIMEOUT_MS), *until);
}

static void
refresh_size_estimate(HtableConnection *connection, HBaseTableSizeCache *table, ForeignTableSizeEntry *entry,
					  const HtableMapping *mapping)
{
	SizeEstimationState *sizes = get_sizing_state(connection);
	int64		began = htable_session_now(connection);
	MemoryContext context = make_size_memory_context();
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableSharedSizeLookup *shared = palloc0(sizeof(HtableSharedSizeLookup));
	HtableTableSize *volatile size = NULL;
	int64		until;

	shared->connection = connection;
	PG_TRY();
	{
		size = get_shared_size_or_ask_hbase(shared, table, mapping, entry,
											began + ESTIMATE_BUDGET_PER_STATEMENT_MS - sizes->spent_ms, &until);
	}
	PG_FINALLY();
	{
		htable_shared_size_release_claims(shared);
	}
	PG_END_TRY();
	sizes->spent_ms += htable_session_now(connection) - began;
	MemoryContextSwitchTo(caller);
	replace_context_keeping_old(connection, &entry->context, context);
	entry->size = size;
	entry->measured_rows = size != NULL ? size->keys : 0;
	entry->until = until;
}

/* Has the statement time left for estimates?  The budget covers all its tables, and is reset for a new statement. */
static bool
has_time_left_for_estimates(SizeEstimationState *sizes)
{
	if (sizes->statement != GetCurrentStatementStartTimestamp())
	{
		sizes->statement = GetCurrentStatementStartTimestamp();
		sizes->spent_ms = 0;
		MemoryContextReset(sizes->replaced_estimates);
	}
	return sizes->spent_ms < ESTIMATE_BUDGET_PER_STATEMENT_MS;
}

static float4
get_reltuples(Oid relid)
{
	HeapTuple	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	float4		reltuples;

	if (!HeapTupleIsValid(tuple))
		return -1;
	reltuples = ((Form_pg_class) GETSTRUCT(tuple))->reltuples;
	ReleaseSysCache(tuple);
	return reltuples;
}

/* `key_list` is the read whose distances are wanted, or NULL. */
static HtableTableSize *
get_table_size(HtableConnection *connection, const HtableMapping *mapping, float4 reltuples, const rc_read *key_list)
{
	SizeEstimationState *sizes = get_sizing_state(connection);
	HBaseTableSizeCache *table = htable_cache_enter(connection, HTABLE_CACHE_SIZES, mapping->table_name,
													sizeof(HBaseTableSizeCache));
	int64		now = htable_session_now(connection);
	bool		alone = try_claim_own_size_cache_entry(table, mapping, now);
	ForeignTableSizeEntry *entry = find_or_add_size_entry(connection, table, alone ? mapping->relid : InvalidOid,
														   mapping->options->shape);
	HtableMapping whole = *mapping;

	/* A share of the whole table is too rough to be compared with what ANALYZE has found. */
	if (!alone && reltuples > 0)
		return NULL;
	if (!alone)
		whole.key_prefix.len = 0;
	/* Another session's ANALYZE is newer than the estimate, beside which the table could seem to have shrunk. */
	else if (entry->reltuples != reltuples)
	{
		if (entry->until > 0)
			entry->until = table->until = 0;
		entry->reltuples = reltuples;
	}
	if (now >= entry->until)
	{
		if (key_list != NULL && key_list->expected == RC_EXPECT_ABSENT &&
			(entry->new_keys += key_list->nranges) <= MAX_NEW_KEYS_WITHOUT_ESTIMATE)
			return NULL;
		if (now < sizes->unreachable_until || !has_time_left_for_estimates(sizes))
			return NULL;
		refresh_size_estimate(connection, table, entry, &whole);
		entry->may_precede_load = key_list != NULL;
		entry->new_keys = 0;
	}
	if (alone || entry->size == NULL)
		return entry->size;
	return htable_tablesize_below(entry->size, mapping->key_prefix);
}

HtableTableSize *
htable_sizes_get(const HtableMapping *mapping, Oid userid)
{
	HtableTableSize *size = NULL;
	HtableConnection *connection;

	if (mapping->options->can->has_index)
		return htable_estimate_size_from_files(mapping, userid);
	if (!htable_session_can_connect(mapping->serverid, userid))
		return NULL;
	connection = htable_session_acquire(mapping->serverid, userid);
	htable_session_own(connection);
	size = get_table_size(connection, mapping, get_reltuples(mapping->relid), NULL);
	htable_session_release_owned(connection);
	return size;
}

double
htable_sizes_key_distances(HtableConnection *connection, const HtableMapping *mapping, const rc_read *read,
						   float *distances)
{
	const HtableTableSize *size = get_table_size(connection, mapping, get_reltuples(mapping->relid), read);

	return size != NULL ? htable_tablesize_key_distances(size, mapping, read, distances) : 0;
}

double
htable_sizes_measure_bytes(HtableConnection *connection, const HtableMapping *mapping)
{
	SizeEstimationState *sizes = get_sizing_state(connection);
	const HtableTableSize *size;

	htable_sizes_forget(connection, mapping->table_name);
	sizes->spent_ms = 0;
	size = get_table_size(connection, mapping, -1, NULL);
	return size != NULL ? size->keys * size->bytes : -1;
}

double
htable_largest_region_bytes(HtableConnection *connection, const char *table_name, const HtableRangeSet *ranges)
{
	HBaseTableSizeCache *table = htable_cache_enter(connection, HTABLE_CACHE_SIZES, table_name,
													sizeof(HBaseTableSizeCache));
	rc_sizing_request request = make_region_size_request(table_name);
	HtableRegionSizes regions;
	rc_status	status;
	rc_error	err;

	request.start = ranges->ranges[0].lower;
	request.stop = htable_ranges_end(ranges);
	htable_session_hurry(connection, ESTIMATE_BUDGET_PER_STATEMENT_MS);
	if (htable_session_now(connection) < table->until || (request.start.len == 0 && request.stop.len == 0))
	{
		status = refresh_cached_region_sizes(connection, table, &err);
		regions = table->regions;
	}
	else
		status = htable_probe_regions(connection, &request, &regions, &err);
	htable_session_set_deadline(connection);
	return status == RC_OK ? regions.largest : 0;
}

/* ---- changes ---- */

void
htable_sizes_forget(HtableConnection *connection, const char *table_name)
{
	HtableConnection *sibling = NULL;

	htable_shared_size_drop_outdated(connection, table_name, get_float8_infinity());
	while ((sibling = htable_session_sibling(connection, sibling)) != NULL)
	{
		HBaseTableSizeCache *table = htable_cache_find(sibling, HTABLE_CACHE_SIZES, table_name);

		if (table == NULL)
			continue;
		table->until = 0;
		foreach_ptr(ForeignTableSizeEntry, entry, table->sizes)
			entry->until = 0;
	}
}

/*
 * Adjusts a cached size by written rows, whose keys are unknown.  Once they are the majority, the old key distribution
 * is meaningless and is dropped.  The estimate for the whole HBase table then expires, since foreign tables need its
 * distribution to compute their shares.
 */
static void
add_written_rows_to_estimate(ForeignTableSizeEntry *entry, double rows)
{
	entry->size->keys = Max(entry->size->keys + rows, 0);
	/* The new keys may lie beyond the histogram, which only HBase can tell. */
	if (entry->reltuples > 0 && entry->size->keys - entry->measured_rows >
		Max(REESTIMATE_AFTER_ADDED_SHARE * entry->measured_rows, REESTIMATE_AFTER_ADDED_ROWS))
		entry->until = 0;
	if (entry->may_precede_load && entry->size->keys > (1 + REESTIMATE_AFTER_ADDED_SHARE) * entry->measured_rows)
		entry->until = 0;
	if (entry->size->keys <= 2 * entry->measured_rows)
		return;
	entry->size->nlandmarks = 0;
	if (!OidIsValid(entry->relid))
		entry->until = 0;
}

void
htable_sizes_add(HtableConnection *connection, const char *table_name, Oid relid, double rows)
{
	HtableConnection *sibling = NULL;

	htable_shared_size_drop_outdated(connection, table_name, rows);
	while (rows != 0 && (sibling = htable_session_sibling(connection, sibling)) != NULL)
	{
		HBaseTableSizeCache *table = htable_cache_find(sibling, HTABLE_CACHE_SIZES, table_name);

		if (table == NULL)
			continue;
		foreach_ptr(ForeignTableSizeEntry, entry, table->sizes)
		{
			if (entry->size != NULL && entry->until != 0 && (entry->relid == relid || !OidIsValid(entry->relid)))
			{
				add_written_rows_to_estimate(entry, rows);
				/* Many small writes outdate the shared size as well. */
				if (entry->until == 0)
					htable_shared_size_drop_outdated(connection, table_name, entry->size->keys - entry->measured_rows);
			}
			if (entry->size != NULL && entry->until == 0 && entry->relid == relid)
				table->until = 0;
		}
	}
}
