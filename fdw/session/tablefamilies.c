/*
 * tablefamilies.c
 *		What is known of the column families of HBase's tables: how long they keep
 *		cells, how many versions, and in what form.
 *
 * The master is asked when a statement needs it first, once for each connection
 * and table.  What this session alters is forgotten, and asked for again.  That
 * somebody else has altered a family shows in nothing that servers answer, so
 * what is known may be outdated: who relies on it must stay right then, say so, or
 * ask for what holds at the moment.
 * HBase tells only those who may alter the table, and masters may be away: callers
 * must know what they do without an answer.
 */
#include "session.h"

/* ms after which a master that did not answer is asked again by who can do without. */
#define PATIENCE	30000

/* What a connection remembers of a table. */
typedef struct FamiliesEntry
{
	char	   *table_name;		/* first, for htable_cache_enter */
	const HtableFamilies *families; /* NULL: not told */
	rc_error	err;			/* why not; RC_OK: never asked */
	int64		asked;			/* ms of the connection's clock */
	bool		told;			/* HBase has told of them */
} FamiliesEntry;

/* The answer in a memory context; NULL: there is none, but entry->err. */
static const HtableFamilies *
ask(HtableConnection *connection, FamiliesEntry *entry, int timeout, MemoryContext context)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	rc_table_desc *desc = NULL;
	HtableFamilies *families;

	if (entry->told)
		desc = htable_master_try_families(connection, entry->table_name, timeout, &entry->err);
	/* what went missing looks like a refusal */
	if (!entry->told || (desc == NULL && entry->err.status == RC_ACCESS_DENIED))
		desc = htable_master_try_describe(connection, entry->table_name, timeout, &entry->err);
	MemoryContextSwitchTo(caller);
	entry->asked = htable_session_now(connection);
	entry->told = desc != NULL;
	if (desc == NULL)
		return NULL;
	families = MemoryContextAlloc(context, sizeof(HtableFamilies));
	*families = (HtableFamilies) {(int) desc->nfamilies, desc->families};
	return families;
}

/* A refusal is an answer; a table that was missing may be there the next moment. */
static bool
worth_asking(HtableConnection *connection, const FamiliesEntry *entry)
{
	switch (entry->err.status)
	{
		case RC_OK:
		case RC_TABLE_MISSING:
			return true;
		case RC_ACCESS_DENIED:
			return false;
		default:
			return htable_session_now(connection) >= entry->asked + PATIENCE;
	}
}

const HtableFamilies *
htable_families_learn(HtableConnection *connection, const char *table_name, int timeout,
					  rc_error *err)
{
	FamiliesEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FAMILIES, table_name, sizeof(FamiliesEntry));

	if (entry->families == NULL && (timeout == 0 || worth_asking(connection, entry)))
		entry->families = ask(connection, entry, timeout, htable_session_context(connection));
	if (entry->families == NULL)
		*err = entry->err;
	return entry->families;
}

const HtableFamilies *
htable_families_now(HtableConnection *connection, const char *table_name, int timeout,
					rc_error *err)
{
	FamiliesEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FAMILIES, table_name, sizeof(FamiliesEntry));
	const HtableFamilies *families = NULL;

	if (timeout == 0 || worth_asking(connection, entry))
		families = ask(connection, entry, timeout, CurrentMemoryContext);
	if (families == NULL)
		*err = entry->err;
	return families;
}

const HtableFamily *
htable_families_find(const HtableFamilies *families, rc_bytes name)
{
	for (int i = 0; i < families->n; i++)
	{
		if (rc_bytes_equal(families->families[i].name, name))
			return &families->families[i];
	}
	return NULL;
}

void
htable_families_forget(HtableConnection *connection, const char *table_name)
{
	FamiliesEntry *entry = htable_cache_find(connection, HTABLE_CACHE_FAMILIES, table_name);

	/* they are small, and changed tables few: the memory goes with the connection */
	if (entry != NULL)
	{
		entry->families = NULL;
		entry->err.status = RC_OK;
	}
}
