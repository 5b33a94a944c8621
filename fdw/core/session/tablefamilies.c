/*
 * tablefamilies.c
 *		Caches the column families of HBase tables: how long they keep cells, how many versions, and in what form.
 *
 * The master is asked when a statement first needs the families, once for each connection and table.  This session's
 * own alterations invalidate the cache.  No response of a server reveals alterations by others, so the cache may be
 * stale.  Callers must remain correct in that case, say so, or fetch the current families.
 *
 * HBase describes a table only to users who may alter it, and the master may be down, so callers must handle the lack
 * of an answer.
 */
#include "shared.h"

#include "access/xlog.h"
#include "miscadmin.h"

/* Time limit for the master's answer to htable_kept_families.  Writes must go on while the master is down. */
#define DESCRIBE_TIMEOUT_MS		3000

/* The same for a scan, which only gains speed by the answer. */
#define DESCRIBE_FOR_SCAN_TIMEOUT_MS	1000

/* Time after which an unresponsive master is asked again, by callers that can do without an answer. */
#define MASTER_RETRY_INTERVAL_MS	30000

/* A connection's cached column families of one table. */
typedef struct FamilyCacheEntry
{
	char	   *table_name;		/* Must be the first field, for htable_cache_enter. */
	const HtableFamilies *families; /* NULL if the families are not cached. */
	rc_error	err;			/* Error of the last request; RC_OK if none was made. */
	int64		asked_at;		/* Time of the last request, in ms of the connection's clock. */
	bool		was_asked_by_scan;	/* renewed_answer has made the last request. */
	bool		was_described;	/* The last request to the master succeeded. */
	bool		reported_unknown;	/* report_unknown_kept_families has run. */
} FamilyCacheEntry;

static bool
any_family_has_new_version_behavior(const HtableFamilies *known)
{
	if (known == NULL)
		return false;
	for (int i = 0; i < known->n; i++)
	{
		for (size_t j = 0; j < known->families[i].nattributes; j++)
		{
			const rc_attribute *attribute = &known->families[i].attributes[j];

			if (rc_bytes_equal(attribute->name, htable_text_bytes("NEW_VERSION_BEHAVIOR")) &&
				pg_strcasecmp(pnstrdup((const char *) attribute->value.data, attribute->value.len), "true") == 0)
				return true;
		}
	}
	return false;
}

/* Fetches the families from the master into `context`.  On failure returns NULL and sets entry->err. */
static const HtableFamilies *
fetch_families_from_master(HtableConnection *connection, FamilyCacheEntry *entry, int timeout, MemoryContext context)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	rc_table_desc *desc = NULL;
	HtableFamilies *families;
	HtableKeptAnswer answer;

	if (entry->was_described)
		desc = htable_master_try_families(connection, entry->table_name, timeout, &entry->err);
	/*
	 * The faster request for the families alone reports a missing table as RC_ACCESS_DENIED, so confirm a denial by
	 * requesting the full descriptor.
	 */
	if (!entry->was_described || (desc == NULL && entry->err.status == RC_ACCESS_DENIED))
		desc = htable_master_try_describe(connection, entry->table_name, timeout, &entry->err);
	MemoryContextSwitchTo(caller);
	entry->asked_at = htable_session_now(connection);
	entry->was_asked_by_scan = false;
	entry->was_described = desc != NULL;
	if (desc == NULL)
		return NULL;
	entry->err.status = RC_OK;
	families = MemoryContextAlloc(context, sizeof(HtableFamilies));
	*families = (HtableFamilies) {(int) desc->nfamilies, desc->families};
	answer = htable_kept_answer_of(families);
	answer.has_new_versions = any_family_has_new_version_behavior(families);
	htable_kept_answer_store(connection, entry->table_name, answer);
	return families;
}

/*
 * Should the master be asked, given the last error?  A denial is final, but a missing table may be created at any
 * moment.  A scan's short wait for a slow master must not cost a write its answer.
 */
static bool
should_ask_master_again(HtableConnection *connection, const FamilyCacheEntry *entry, int timeout)
{
	switch (entry->err.status)
	{
		case RC_OK:
		case RC_TABLE_MISSING:
			return true;
		case RC_ACCESS_DENIED:
			return false;
		default:
			return htable_session_now(connection) >= entry->asked_at + MASTER_RETRY_INTERVAL_MS ||
				(entry->was_asked_by_scan && timeout > DESCRIBE_FOR_SCAN_TIMEOUT_MS);
	}
}

const HtableFamilies *
htable_families_learn(HtableConnection *connection, const char *table_name, int timeout,
					  rc_error *err)
{
	FamilyCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FAMILIES, table_name,
												 sizeof(FamilyCacheEntry));

	if (entry->families == NULL && (timeout == 0 || should_ask_master_again(connection, entry, timeout)))
		entry->families = fetch_families_from_master(connection, entry, timeout, htable_session_context(connection));
	if (entry->families == NULL)
		*err = entry->err;
	return entry->families;
}

void
htable_families_forget_failure(HtableConnection *connection, const char *table_name)
{
	FamilyCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FAMILIES, table_name,
												 sizeof(FamilyCacheEntry));

	entry->err.status = RC_OK;
}

const HtableFamilies *
htable_families_now(HtableConnection *connection, const char *table_name, int timeout,
					rc_error *err)
{
	FamilyCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FAMILIES, table_name,
												 sizeof(FamilyCacheEntry));
	const HtableFamilies *families = NULL;

	if (timeout == 0 || should_ask_master_again(connection, entry, timeout))
		families = fetch_families_from_master(connection, entry, timeout, CurrentMemoryContext);
	if (families == NULL)
		*err = entry->err;
	return families;
}

const HtableFamilies *
htable_fetch_families(HtableConnection *connection, const char *table_name)
{
	rc_error	err;
	const HtableFamilies *families = htable_families_now(connection, table_name, 0, &err);

	if (families == NULL)
		htable_raise(connection, table_name, &err);
	return families;
}

bool
htable_table_may_have_ttl(HtableConnection *connection, const char *table_name)
{
	HtableKeptAnswer answer = htable_kept_answer_load(connection, table_name);

	return !answer.is_known || htable_session_now(connection) >= answer.until || answer.expiry.families.n > 0;
}

bool
htable_has_new_version_behavior(HtableConnection *connection, const char *table_name, int timeout)
{
	HtableKeptAnswer answer = htable_kept_answer_load(connection, table_name);

	if (answer.is_known && htable_session_now(connection) < answer.until)
		return answer.has_new_versions;
	return any_family_has_new_version_behavior(htable_families_learn(connection, table_name, timeout, &(rc_error) {0}));
}

/* No families stand for all. */
static bool
contains_any_family(const HtableKeptFamilies *set, const rc_bytes *families, int nfamilies)
{
	bool		found = nfamilies == 0 && set->n > 0;

	for (int i = 0; i < nfamilies; i++)
		found |= htable_kept_families_contain(set, families[i]);
	return found;
}

/* Returns the shared answer, after a short attempt to renew an expired one. */
static HtableKeptAnswer
renewed_answer(HtableConnection *connection, const char *table_name)
{
	HtableKeptAnswer answer = htable_kept_answer_load(connection, table_name);
	FamilyCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FAMILIES, table_name,
												 sizeof(FamilyCacheEntry));

	if (htable_session_now(connection) < answer.until ||
		!should_ask_master_again(connection, entry, DESCRIBE_FOR_SCAN_TIMEOUT_MS))
		return answer;
	(void) fetch_families_from_master(connection, entry, DESCRIBE_FOR_SCAN_TIMEOUT_MS, CurrentMemoryContext);
	entry->was_asked_by_scan = true;
	return htable_kept_answer_load(connection, table_name);
}

HtableExpiry
htable_family_expiry(HtableConnection *connection, const char *table_name, bool may_ask)
{
	if (may_ask)
		return renewed_answer(connection, table_name).expiry;
	return htable_kept_answer_load(connection, table_name).expiry;
}

/* What the master has said, however long ago, overrules the option, except for the limit on versions. */
HtableRangeTrust
htable_time_range_trust(HtableConnection *connection, const char *table_name, const rc_bytes *families, int nfamilies,
						HtableRangeTrust vouched)
{
	HtableKeptAnswer answer = renewed_answer(connection, table_name);
	bool		is_current;

	is_current = answer.is_known && !answer.is_prolonged && htable_session_now(connection) < answer.until;
	if (answer.has_new_versions || (!is_current && vouched == HTABLE_RANGE_UNKNOWN))
		return HTABLE_RANGE_UNKNOWN;
	if (answer.has_min_versions || contains_any_family(&answer.kept, families, nfamilies))
		return HTABLE_RANGE_FINDS_KEYS;
	if (vouched == HTABLE_RANGE_FINDS_CELLS ||
		(is_current && !contains_any_family(&answer.limited, families, nfamilies)))
		return HTABLE_RANGE_FINDS_CELLS;
	return HTABLE_RANGE_FINDS_KEYS;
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

char *
htable_family_attribute(HtableConnection *connection, const char *hbase_name, const char *name, bool single_family)
{
	rc_error	err;
	rc_table_desc *desc = htable_master_try_describe(connection, hbase_name, 0, &err);
	char	   *mark = "";

	if (desc == NULL && err.status == RC_TABLE_MISSING)
		return NULL;
	if (desc == NULL)
		htable_raise(connection, hbase_name, &err);
	if (single_family && desc->nfamilies != 1)
	{
		rc_table_desc_free(desc);
		return mark;
	}
	for (size_t f = 0; f < desc->nfamilies; f++)
	{
		for (size_t i = 0; i < desc->families[f].nattributes; i++)
		{
			const rc_attribute *attribute = &desc->families[f].attributes[i];

			if (rc_bytes_equal(attribute->name, htable_text_bytes(name)))
				mark = pnstrdup((const char *) attribute->value.data, attribute->value.len);
		}
	}
	rc_table_desc_free(desc);
	return mark;
}

char *
htable_mover_identity(const char *hbase_name)
{
	return psprintf(UINT64_FORMAT "/%u/%s", GetSystemIdentifier(), MyDatabaseId, hbase_name);
}

bool
htable_is_restored_table(HtableConnection *connection, const char *hbase_name)
{
	const char *attribute = htable_family_attribute(connection, hbase_name, HTABLE_RESTORE_ATTRIBUTE, false);

	return attribute != NULL && attribute[0] != '\0';
}

void
htable_families_forget(HtableConnection *connection, const char *table_name)
{
	FamilyCacheEntry *entry = htable_cache_find(connection, HTABLE_CACHE_FAMILIES, table_name);

	htable_kept_families_forget(connection, table_name);
	/* The old families are freed only with the connection; they are small, and few tables are altered. */
	if (entry != NULL)
	{
		entry->families = NULL;
		entry->err.status = RC_OK;
	}
}

/* Warns once for each connection, if a declaration shows that the table's past is read.  Most tables have none. */
static void
report_unknown_kept_families(HtableConnection *connection, const char *table_name)
{
	FamilyCacheEntry *entry = htable_cache_enter(connection, HTABLE_CACHE_FAMILIES, table_name,
												 sizeof(FamilyCacheEntry));

	if (entry->reported_unknown)
		return;
	entry->reported_unknown = true;
	if (htable_time_travel_is_declared(htable_session_server(connection), table_name))
		ereport(WARNING,
				(errmsg("it is not known whether HBase table \"%s\" keeps deleted cells", htable_host_text(table_name)),
				 errdetail("The master does not describe it, so time travel will not show the cells that are deleted."),
				 errhint("Set the option \"delete_timestamp\" to \"now\" if the table keeps them, "
						 "and otherwise to \"cell\".")));
}

HtableKeptFamilies
htable_kept_families(HtableConnection *connection, const char *table_name)
{
	HtableKeptAnswer answer = htable_kept_answer_load(connection, table_name);

	if (htable_session_now(connection) >= answer.until)
	{
		rc_error	err;
		const HtableFamilies *families = htable_families_now(connection, table_name, DESCRIBE_TIMEOUT_MS, &err);

		if (families != NULL)
			return htable_kept_answer_of(families).kept;
		if (err.status == RC_TABLE_MISSING)
			return answer.kept;
		/* Spare other sessions the wait for a silent master.  A denial concerns only this user. */
		if (err.status != RC_ACCESS_DENIED)
		{
			answer = htable_kept_answer_load(connection, table_name);
			answer.is_prolonged = true;
			htable_kept_answer_store(connection, table_name, answer);
		}
	}
	if (!answer.is_known)
		report_unknown_kept_families(connection, table_name);
	return answer.kept;
}
