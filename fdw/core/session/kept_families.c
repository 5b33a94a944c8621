/*
 * kept_families.c
 *		Shares the column families of a table that keep deleted cells.
 *
 * Every DELETE depends on the answer, so sessions share it, and a new session sends no RPC for it.  Each descriptor
 * that tablefamilies.c fetches renews it, and DDL through this server drops it.  HBase does not announce alterations by
 * others, so the answer also expires.  While the master is down, an expired answer is used for another period.
 */
#include "shared.h"

#include "common/hashfn.h"

/* How long an answer, or the lack of one, is used. */
#define ANSWER_TTL_MS			60000

/* A connection's own answer, for use if nothing is shared. */
typedef struct KeptFamiliesEntry
{
	char	   *table_name;		/* Must be the first field, for htable_cache_enter. */
	HtableKeptAnswer answer;
} KeptFamiliesEntry;

/* Returns the connection's own answer if nothing can be shared.  Otherwise sets the shared key, and returns NULL. */
static HtableKeptAnswer *
locate_answer(HtableConnection *connection, const char *table_name, char *key)
{
	uint64		cluster = htable_host_cluster_number(htable_session_host(connection));

	if (cluster != 0 && htable_shared_kept.state != NULL &&
		snprintf(key, HTABLE_SHARED_KEY, "%s|" UINT64_FORMAT, table_name, cluster) < HTABLE_SHARED_KEY)
		return NULL;
	return &((KeptFamiliesEntry *) htable_cache_enter(connection, HTABLE_CACHE_KEPT_FAMILIES, table_name,
													  sizeof(KeptFamiliesEntry)))->answer;
}

HtableKeptAnswer
htable_kept_answer_load(HtableConnection *connection, const char *table_name)
{
	char		key[HTABLE_SHARED_KEY];
	const HtableKeptAnswer *own = locate_answer(connection, table_name, key);
	HtableKeptAnswer shared = {0};
	uint64		ignored;

	if (own != NULL)
		return *own;
	(void) htable_shared_look(&htable_shared_kept, key, 0, &shared, &ignored);
	return shared;
}

void
htable_kept_answer_store(HtableConnection *connection, const char *table_name, HtableKeptAnswer answer)
{
	char		key[HTABLE_SHARED_KEY];
	HtableKeptAnswer *own = locate_answer(connection, table_name, key);
	uint64		ignored;

	answer.until = htable_session_now(connection) + ANSWER_TTL_MS;
	if (own != NULL)
		*own = answer;
	else
		htable_shared_publish(&htable_shared_kept, key, &answer, sizeof(answer), &ignored);
}

int
htable_known_family_count(HtableConnection *connection, const char *table_name)
{
	return htable_kept_answer_load(connection, table_name).nfamilies;
}

static uint64
hash_family_name(rc_bytes name)
{
	return hash_bytes_extended(name.data, (int) name.len, 0);
}

static void
add_family(HtableKeptFamilies *set, rc_bytes name)
{
	if (set->n == lengthof(set->hashes))
		set->all = true;
	else
		set->hashes[set->n++] = hash_family_name(name);
}

HtableKeptAnswer
htable_kept_answer_of(const HtableFamilies *families)
{
	HtableKeptAnswer answer = {.is_known = true,.nfamilies = families->n,.expiry = {true, RC_TTL_FOREVER}};

	for (const HtableFamily *family = families->families; family < families->families + families->n; family++)
	{
		if (family->keep_deleted != RC_KEEP_DELETED_FALSE)
			add_family(&answer.kept, family->name);
		if (family->max_versions != RC_ALL_VERSIONS)
			add_family(&answer.limited, family->name);
		if (family->ttl != RC_TTL_FOREVER)
			add_family(&answer.expiry.families, family->name);
		answer.expiry.least_ttl = Min(answer.expiry.least_ttl, family->ttl);
		answer.has_min_versions |= family->min_versions > 0;
	}
	return answer;
}

static bool
is_any_answer(const void *answer, double ignored)
{
	return true;
}

/* Drops the answers for all clusters, since foreign servers with different options may lead to the same one. */
void
htable_kept_families_forget(HtableConnection *connection, const char *table_name)
{
	char		key[HTABLE_SHARED_KEY];
	HtableKeptAnswer *own = locate_answer(connection, table_name, key);

	if (own != NULL)
		*own = (HtableKeptAnswer) {0};
	htable_shared_drop_outdated(&htable_shared_kept, psprintf("%s|", table_name), is_any_answer, 0);
}

bool
htable_kept_families_contain(const HtableKeptFamilies *kept, rc_bytes family)
{
	for (int i = 0; i < kept->n; i++)
	{
		if (kept->hashes[i] == hash_family_name(family))
			return true;
	}
	return kept->all;
}
