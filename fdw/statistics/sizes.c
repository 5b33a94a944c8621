/*
 * sizes.c
 *		What a session remembers of the sizes of tables that were never analyzed.
 *
 * Region servers are asked once a minute at most, and what cannot be found out
 * is remembered, too.  A statement may be about many foreign tables of one HBase
 * table, as partitions are: its regions are asked for once, the first few of the
 * foreign tables are looked into by themselves, and the others have their part
 * of what is known of the whole.  Rows that the session writes meanwhile are
 * added up, without asking.
 *
 * The planning of one statement waits for answers for PATIENCE ms at most, and
 * only a cancel raises an error here.
 */
#include "statistics.h"

#include "access/xact.h"
#include "utils/memutils.h"

/* ms that the planning of one statement may take for it. */
#define PATIENCE		1000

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
	char	   *name;
	List	   *sizes;			/* SizeEntry * */
	MemoryContext context;		/* of the regions */
	int64		until;
	HtableRegion *regions;
	int			nregions;
} TableEntry;

typedef struct HtableTableSizes
{
	List	   *tables;			/* TableEntry * */
	MemoryContext outdated;		/* what the statement may still look at */
	int64		unreachable_until;	/* the cluster gave no answer */
	TimestampTz statement;		/* start of the one that asked last */
	int64		spent;			/* ms that its planning has taken for it */
} HtableTableSizes;

/* ---- entries ---- */

static HtableTableSizes *
sizes_of(HtableConnection *connection)
{
	HtableTableSizes **sizes = htable_session_sizes(connection);
	MemoryContext context = htable_session_context(connection);

	if (*sizes == NULL)
	{
		HtableTableSizes *made = MemoryContextAllocZero(context, sizeof(HtableTableSizes));

		made->outdated = AllocSetContextCreate(context, "htable_fdw outdated table sizes",
											   ALLOCSET_SMALL_SIZES);
		*sizes = made;
	}
	return *sizes;
}

/* Raises nothing. */
static TableEntry *
find_table(const HtableTableSizes *sizes, const char *name)
{
	ListCell   *lc;

	if (sizes == NULL)
		return NULL;
	foreach(lc, sizes->tables)
	{
		TableEntry *table = lfirst(lc);

		if (strcmp(table->name, name) == 0)
			return table;
	}
	return NULL;
}

static TableEntry *
table_of(HtableConnection *connection, const char *name)
{
	HtableTableSizes *sizes = sizes_of(connection);
	TableEntry *table = find_table(sizes, name);
	MemoryContext caller;

	if (table != NULL)
		return table;
	caller = MemoryContextSwitchTo(htable_session_context(connection));
	table = palloc0(sizeof(TableEntry));
	table->name = pstrdup(name);
	sizes->tables = lappend(sizes->tables, table);
	MemoryContextSwitchTo(caller);
	return table;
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

static rc_status
ask_regions(HtableConnection *connection, TableEntry *table, rc_error *err)
{
	MemoryContext context;
	MemoryContext caller;
	HtableRegion *regions;
	int			nregions;

	if (htable_session_now(connection) < table->until)
		return RC_OK;
	context = make_context();
	caller = MemoryContextSwitchTo(context);
	regions = htable_probe_regions(connection, table->name, &nregions, err);
	MemoryContextSwitchTo(caller);
	if (regions == NULL)
	{
		MemoryContextDelete(context);
		return err->status;
	}
	replace_context(connection, &table->context, context);
	table->regions = regions;
	table->nregions = nregions;
	table->until = htable_session_now(connection) + LIFETIME;
	return RC_OK;
}

static void
ask(HtableConnection *connection, TableEntry *table, SizeEntry *entry,
	const HtableMapping *mapping)
{
	HtableTableSizes *sizes = sizes_of(connection);
	int64		began = htable_session_now(connection);
	MemoryContext context = make_context();
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableTableSize *size = NULL;
	rc_error	err;
	rc_status	status;

	htable_session_hurry(connection, (int) (PATIENCE - sizes->spent));
	status = ask_regions(connection, table, &err);
	if (status == RC_OK)
		status = htable_tablesize_ask(connection, mapping, table->regions, table->nregions,
									  &size, &err);
	htable_session_set_deadline(connection);
	sizes->spent += htable_session_now(connection) - began;
	MemoryContextSwitchTo(caller);
	if (status != RC_OK)
	{
		ereport(DEBUG1,
				(errmsg_internal("htable_fdw: no size of HBase table \"%s\": %s",
								 mapping->table_name, htable_host_text(err.message))));
		if (!is_about_table(status))
			sizes->unreachable_until = htable_session_now(connection) + FAILURE_LIFETIME;
		size = NULL;
	}
	replace_context(connection, &entry->context, context);
	entry->size = size;
	entry->asked = size != NULL ? size->keys : 0;
	entry->until = htable_session_now(connection) + (size != NULL ? LIFETIME : FAILURE_LIFETIME);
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
	TableEntry *table = table_of(connection, mapping->table_name);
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
	HtableTableSize *volatile size = NULL;
	HtableConnection *connection;

	if (mapping->options->can->has_index)
		return htable_files_size(mapping);
	if (!htable_session_can_connect(mapping->serverid, userid))
		return NULL;
	connection = htable_session_acquire(mapping->serverid, userid);
	PG_TRY();
	{
		size = find_out(connection, mapping);
	}
	PG_FINALLY();
	{
		htable_session_release(connection);
	}
	PG_END_TRY();
	return size;
}

double
htable_sizes_of_region(HtableConnection *connection, const char *table_name)
{
	TableEntry *table = table_of(connection, table_name);
	double		most = 0;
	rc_status	status;
	rc_error	err;

	htable_session_hurry(connection, PATIENCE);
	status = ask_regions(connection, table, &err);
	htable_session_set_deadline(connection);
	for (int i = 0; status == RC_OK && i < table->nregions; i++)
		most = Max(most, table->regions[i].most);
	return most;
}

/* ---- changes ---- */

void
htable_sizes_forget(HtableConnection *connection, const char *table_name)
{
	HtableConnection *sibling = NULL;

	while ((sibling = htable_session_sibling(connection, sibling)) != NULL)
	{
		TableEntry *table = find_table(*htable_session_sizes(sibling), table_name);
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

	while (rows != 0 && (sibling = htable_session_sibling(connection, sibling)) != NULL)
	{
		TableEntry *table = find_table(*htable_session_sizes(sibling), table_name);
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
