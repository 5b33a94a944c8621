/*
 * sizes.c
 *		What a session remembers of the sizes of tables that were never analyzed.
 *
 * Region servers are asked once a minute at most, and what cannot be found out
 * is remembered, too.  A statement may be about many foreign tables of one HBase
 * table, as partitions are: its regions are asked for once, the first few of the
 * foreign tables are looked into by themselves, and the others have their part
 * of what is known of the whole.  Rows that the session writes meanwhile are
 * added up, without asking.  Of large tables, one session asks for all (shared_size.c).
 *
 * The planning of one statement waits for answers for PATIENCE ms at most, and
 * only a cancel raises an error here.
 */
#include "statistics.h"

#include "access/xact.h"
#include "utils/float.h"
#include "utils/memutils.h"

/* ms that the planning of one statement may take for it. */
#define PATIENCE		1000

/* A server that the estimate can do without has so many of them.  So has another session that is asking. */
#define SERVER_PATIENCE	300
#define SHARED_PATIENCE	500

/* So many servers are asked for sizes. */
#define SERVERS			8

/* The size of a table is shared if it has more regions than this, or several servers. */
#define FEW_REGIONS		64

/* ms for which an answer is good enough, and after which a failed question is asked again. */
#define LIFETIME		60000
#define FAILURE_LIFETIME	30000

/* Foreign tables of one HBase table that are looked into by themselves. */
#define MOST_ALONE		8

/* What is remembered of a foreign table. */
typedef struct SizeEntry
{
	Oid			relid;			/* InvalidOid: of all rows of the HBase table */
	HtableShape shape;
	MemoryContext context;		/* of the size */
	int64		until;			/* ms of the connection's clock */
	HtableTableSize *size;		/* NULL: could not be found out */
	double		asked;			/* its rows when it was asked for */
} SizeEntry;

/* ... and of an HBase table. */
typedef struct TableEntry
{
	char	   *name;			/* first, for htable_cache_enter */
	List	   *sizes;			/* SizeEntry * */
	MemoryContext context;		/* of the regions */
	int64		until;
	HtableRegionSizes regions;
} TableEntry;

typedef struct HtableTableSizes
{
	char	   *name;			/* first, for htable_cache_enter */
	MemoryContext outdated;		/* what the statement may still look at */
	int64		unreachable_until;	/* the cluster gave no answer */
	TimestampTz statement;		/* start of the one that asked last */
	int64		spent;			/* ms that its planning has taken for it */
} HtableTableSizes;

/* ---- entries ---- */

static HtableTableSizes *
sizes_of(HtableConnection *connection)
{
	HtableTableSizes *sizes = htable_cache_enter(connection, HTABLE_CACHE_SIZING, "", sizeof(HtableTableSizes));

	if (sizes->outdated == NULL)
		sizes->outdated = AllocSetContextCreate(htable_session_context(connection), "htable_fdw outdated table sizes",
												ALLOCSET_SMALL_SIZES);
	return sizes;
}

/* The entry of a foreign table (InvalidOid: of the whole HBase table), which is new where there is none. */
static SizeEntry *
entry_of(HtableConnection *connection, TableEntry *table, Oid relid, HtableShape shape)
{
	SizeEntry  *entry;
	MemoryContext caller;
	ListCell   *lc;

	foreach(lc, table->sizes)
	{
		entry = lfirst(lc);
		if (entry->relid == relid && entry->shape == shape)
			return entry;
	}
	caller = MemoryContextSwitchTo(htable_session_context(connection));
	entry = palloc0(sizeof(SizeEntry));
	entry->relid = relid;
	entry->shape = shape;
	table->sizes = lappend(table->sizes, entry);
	MemoryContextSwitchTo(caller);
	return entry;
}

/*
 * Is the foreign table one of the few that are looked into by themselves?  It
 * takes the place of one that is outdated.
 */
static bool
stands_alone(TableEntry *table, const HtableMapping *mapping, int64 now)
{
	SizeEntry  *outdated = NULL;
	int			alone = 0;
	ListCell   *lc;

	foreach(lc, table->sizes)
	{
		SizeEntry  *entry = lfirst(lc);

		if (entry->relid == mapping->relid)
			return true;
		if (!OidIsValid(entry->relid))
			continue;
		alone++;
		if (now >= entry->until)
			outdated = entry;
	}
	if (alone < MOST_ALONE)
		return true;
	if (outdated == NULL)
		return false;
	outdated->relid = mapping->relid;
	outdated->shape = mapping->options->shape;
	outdated->until = 0;
	return true;
}

/* Takes `context` over in place of *old, at which the statement may still look. */
static void
replace_context(HtableConnection *connection, MemoryContext *old, MemoryContext context)
{
	if (*old != NULL)
		MemoryContextSetParent(*old, sizes_of(connection)->outdated);
	MemoryContextSetParent(context, htable_session_context(connection));
	*old = context;
}

/* ---- questions ---- */

/* Is the cluster the reason, so that asking of other tables would take as long? */
static bool
is_about_table(rc_status status)
{
	return status == RC_TABLE_MISSING || status == RC_TABLE_DISABLED ||
		status == RC_ACCESS_DENIED || status == RC_FAMILY_MISSING || status == RC_TOO_LARGE;
}

static MemoryContext
make_context(void)
{
	return AllocSetContextCreate(CurrentMemoryContext, "htable_fdw table size",
								 ALLOCSET_SMALL_SIZES);
}

static rc_sizing_request
request_for(const char *table_name)
{
	return (rc_sizing_request) {htable_text_bytes(table_name),.servers = SERVERS,.patience = SERVER_PATIENCE};
}

static rc_status
ask_regions(HtableConnection *connection, TableEntry *table, rc_error *err)
{
	rc_sizing_request request = request_for(table->name);
	MemoryContext context;
	MemoryContext caller;
	HtableRegionSizes regions;
	rc_status	status;

	if (htable_session_now(connection) < table->until)
		return RC_OK;
	context = make_context();
	caller = MemoryContextSwitchTo(context);
	status = htable_probe_regions(connection, &request, &regions, err);
	MemoryContextSwitchTo(caller);
	if (status != RC_OK)
	{
		if (regions.listed == 0 && !is_about_table(status))
			sizes_of(connection)->unreachable_until = htable_session_now(connection) + FAILURE_LIFETIME;
		MemoryContextDelete(context);
		return status;
	}
	replace_context(connection, &table->context, context);
	table->regions = regions;
	table->until = htable_session_now(connection) + LIFETIME;
	return RC_OK;
}

/* Returns NULL if there is no answer in so many ms. */
static HtableTableSize *
ask_hbase(HtableConnection *connection, TableEntry *table, const HtableMapping *mapping, int patience)
{
	HtableTableSize *size = NULL;
	HtableRegionSizes regions;
	rc_error	err;
	rc_status	status;

	htable_session_hurry(connection, patience);
	status = ask_regions(connection, table, &err);
	regions = table->regions;
	/* A sample may have no region of a key prefix. */
	if (status == RC_OK && regions.n > regions.listed && mapping->key_prefix.len > 0)
	{
		rc_sizing_request request = request_for(table->name);

		htable_probe_own_keys(mapping, &request);
		status = htable_probe_regions(connection, &request, &regions, &err);
	}
	if (status == RC_OK)
		status = htable_tablesize_ask(connection, mapping, &regions, SERVER_PATIENCE, &size, &err);
	htable_session_set_deadline(connection);
	if (status == RC_OK)
		return size;
	ereport(DEBUG1,
			(errmsg_internal("htable_fdw: no size of HBase table \"%s\": %s", mapping->table_name, htable_host_text(err.message))));
	return NULL;
}

static HtableTableSize *
ask_or_take(HtableSharedSize *shared, TableEntry *table, const HtableMapping *mapping, Oid relid, int64 latest, int64 *until)
{
	HtableConnection *connection = shared->connection;
	int64		left = latest - htable_session_now(connection);
	HtableTableSize *size = htable_shared_size_take(shared, mapping, relid, (int) Min(left / 2, SHARED_PATIENCE), until);
	int64		now;

	if (size != NULL)
		return size;
	size = ask_hbase(connection, table, mapping, (int) (latest - htable_session_now(connection)));
	now = htable_session_now(connection);
	*until = now + (size != NULL ? LIFETIME : FAILURE_LIFETIME);
	return htable_shared_size_give(shared, size, table->regions.n > FEW_REGIONS || table->regions.servers > 1,
								   (int) Min(latest - now, SERVER_PATIENCE), *until);
}

static void
ask(HtableConnection *connection, TableEntry *table, SizeEntry *entry,
	const HtableMapping *mapping)
{
	HtableTableSizes *sizes = sizes_of(connection);
	int64		began = htable_session_now(connection);
	MemoryContext context = make_context();
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableSharedSize *shared = palloc0(sizeof(HtableSharedSize));
	HtableTableSize *volatile size = NULL;
	int64		until;

	shared->connection = connection;
	PG_TRY();
	{
		size = ask_or_take(shared, table, mapping, entry->relid, began + PATIENCE - sizes->spent, &until);
	}
	PG_FINALLY();
	{
		htable_shared_size_give_up(shared);
	}
	PG_END_TRY();
	sizes->spent += htable_session_now(connection) - began;
	MemoryContextSwitchTo(caller);
	replace_context(connection, &entry->context, context);
	entry->size = size;
	entry->asked = size != NULL ? size->keys : 0;
	entry->until = until;
}

/* A statement may be about many tables. */
static bool
has_time(HtableTableSizes *sizes)
{
	if (sizes->statement != GetCurrentStatementStartTimestamp())
	{
		sizes->statement = GetCurrentStatementStartTimestamp();
		sizes->spent = 0;
		MemoryContextReset(sizes->outdated);
	}
	return sizes->spent < PATIENCE;
}

static HtableTableSize *
find_out(HtableConnection *connection, const HtableMapping *mapping)
{
	HtableTableSizes *sizes = sizes_of(connection);
	TableEntry *table = htable_cache_enter(connection, HTABLE_CACHE_SIZES, mapping->table_name, sizeof(TableEntry));
	int64		now = htable_session_now(connection);
	bool		alone = stands_alone(table, mapping, now);
	SizeEntry  *entry = entry_of(connection, table, alone ? mapping->relid : InvalidOid,
								 mapping->options->shape);
	HtableMapping whole = *mapping;

	if (!alone)
		whole.key_prefix.len = 0;
	if (now >= entry->until)
	{
		if (now < sizes->unreachable_until || !has_time(sizes))
			return NULL;
		ask(connection, table, entry, &whole);
	}
	return alone || entry->size == NULL ? entry->size
		: htable_tablesize_below(entry->size, mapping->key_prefix);
}

HtableTableSize *
htable_sizes_get(const HtableMapping *mapping, Oid userid)
{
	HtableTableSize *size = NULL;
	HtableConnection *connection;

	if (mapping->options->can->has_index)
		return htable_files_size(mapping, userid);
	if (!htable_session_can_connect(mapping->serverid, userid))
		return NULL;
	connection = htable_session_acquire(mapping->serverid, userid);
	htable_session_own(connection);
	size = find_out(connection, mapping);
	htable_session_release_owned(connection);
	return size;
}

double
htable_sizes_of_region(HtableConnection *connection, const char *table_name, const HtableRangeSet *ranges)
{
	TableEntry *table = htable_cache_enter(connection, HTABLE_CACHE_SIZES, table_name, sizeof(TableEntry));
	rc_sizing_request request = request_for(table_name);
	HtableRegionSizes regions;
	rc_status	status;
	rc_error	err;

	request.start = ranges->ranges[0].lower;
	request.stop = htable_ranges_end(ranges);
	htable_session_hurry(connection, PATIENCE);
	if (htable_session_now(connection) < table->until || (request.start.len == 0 && request.stop.len == 0))
	{
		status = ask_regions(connection, table, &err);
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

	htable_shared_size_change(connection, table_name, get_float8_infinity());
	while ((sibling = htable_session_sibling(connection, sibling)) != NULL)
	{
		TableEntry *table = htable_cache_find(sibling, HTABLE_CACHE_SIZES, table_name);
		ListCell   *lc;

		if (table == NULL)
			continue;
		table->until = 0;
		foreach(lc, table->sizes)
			((SizeEntry *) lfirst(lc))->until = 0;
	}
}

/*
 * Where the rows are among the others is not known.  When they are most of all,
 * what is known of the others says nothing of them: then a size is a number
 * only, and that of the whole HBase table, of which others want their part, is
 * asked for again.
 */
static void
add_rows(SizeEntry *entry, double rows)
{
	entry->size->keys = Max(entry->size->keys + rows, 0);
	if (entry->size->keys <= 2 * entry->asked)
		return;
	entry->size->nlandmarks = 0;
	if (!OidIsValid(entry->relid))
		entry->until = 0;
}

void
htable_sizes_add(HtableConnection *connection, const char *table_name, Oid relid, double rows)
{
	HtableConnection *sibling = NULL;

	htable_shared_size_change(connection, table_name, rows);
	while (rows != 0 && (sibling = htable_session_sibling(connection, sibling)) != NULL)
	{
		TableEntry *table = htable_cache_find(sibling, HTABLE_CACHE_SIZES, table_name);
		ListCell   *lc;

		if (table == NULL)
			continue;
		foreach(lc, table->sizes)
		{
			SizeEntry  *entry = lfirst(lc);

			if (entry->size != NULL &&
				(entry->relid == relid || !OidIsValid(entry->relid)))
				add_rows(entry, rows);
		}
	}
}
