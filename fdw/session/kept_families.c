/*
 * kept_families.c
 *		Finds the column families of a table that keep deleted cells.
 *
 * Every DELETE depends on the answer, so sessions share it, and a new session sends no RPC for it.  Each descriptor
 * that tablefamilies.c fetches renews it, and DDL through this server drops it.  HBase does not announce alterations by
 * others, so the answer also expires.
 */
#include "shared.h"

#include "common/hashfn.h"

/* Number of HBase tables whose answers are shared. */
#define MAX_SHARED_TABLES		256

/* How long an answer, or the lack of one, is used. */
#define ANSWER_TTL_MS			60000

/* Time limit for the master's answer.  Writes must go on while the master is down. */
#define DESCRIBE_TIMEOUT_MS		3000

typedef struct KeptFamiliesAnswer
{
	int64		until;			/* Expiry time, in ms of the connections' clock; 0 if there is no answer. */
	bool		is_known;		/* The master has described the table, if only before the last attempt. */
	HtableKeptFamilies kept;
} KeptFamiliesAnswer;

/* A connection's own answer, for use if nothing is shared. */
typedef struct KeptFamiliesEntry
{
	char	   *table_name;		/* Must be the first field, for htable_cache_enter. */
	KeptFamiliesAnswer answer;
} KeptFamiliesEntry;

static HtableShared answers = {"htable_fdw_kept_families", MAX_SHARED_TABLES, sizeof(KeptFamiliesAnswer)};

void
htable_kept_families_attach(void)
{
	(void) htable_shared_attach(&answers);
}

/* Returns the connection's own answer if nothing can be shared.  Otherwise sets the shared key, and returns NULL. */
static KeptFamiliesAnswer *
locate_answer(HtableConnection *connection, const char *table_name, char *key)
{
	uint64		cluster = htable_host_cluster_number(htable_session_host(connection));

	if (cluster != 0 && answers.state != NULL &&
		snprintf(key, HTABLE_SHARED_KEY, "%s|" UINT64_FORMAT, table_name, cluster) < HTABLE_SHARED_KEY)
		return NULL;
	return &((KeptFamiliesEntry *) htable_cache_enter(connection, HTABLE_CACHE_KEPT_FAMILIES, table_name,
													  sizeof(KeptFamiliesEntry)))->answer;
}

static KeptFamiliesAnswer
load_answer(HtableConnection *connection, const char *table_name)
{
	char		key[HTABLE_SHARED_KEY];
	const KeptFamiliesAnswer *own = locate_answer(connection, table_name, key);
	KeptFamiliesAnswer shared = {0};
	uint64		ignored;

	if (own != NULL)
		return *own;
	(void) htable_shared_look(&answers, key, 0, &shared, &ignored);
	return shared;
}

static void
store_answer(HtableConnection *connection, const char *table_name, KeptFamiliesAnswer answer)
{
	char		key[HTABLE_SHARED_KEY];
	KeptFamiliesAnswer *own = locate_answer(connection, table_name, key);
	uint64		ignored;

	answer.until = htable_session_now(connection) + ANSWER_TTL_MS;
	if (own != NULL)
		*own = answer;
	else
		htable_shared_publish(&answers, key, &answer, sizeof(answer), &ignored);
}

static uint64
hash_family_name(rc_bytes name)
{
	return hash_bytes_extended(name.data, (int) name.len, 0);
}

static HtableKeptFamilies
select_kept_families(const HtableFamilies *families)
{
	HtableKeptFamilies kept = {0};

	for (const HtableFamily *family = families->families; family < families->families + families->n; family++)
	{
		if (family->keep_deleted == RC_KEEP_DELETED_FALSE)
			continue;
		if (kept.n == lengthof(kept.hashes))
			kept.all = true;
		else
			kept.hashes[kept.n++] = hash_family_name(family->name);
	}
	return kept;
}

void
htable_kept_families_renew(HtableConnection *connection, const char *table_name, const HtableFamilies *families)
{
	store_answer(connection, table_name,
				 (KeptFamiliesAnswer) {.is_known = true,.kept = select_kept_families(families)});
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
	KeptFamiliesAnswer *own = locate_answer(connection, table_name, key);

	if (own != NULL)
		*own = (KeptFamiliesAnswer) {0};
	htable_shared_drop_outdated(&answers, psprintf("%s|", table_name), is_any_answer, 0);
}

HtableKeptFamilies
htable_kept_families(HtableConnection *connection, const char *table_name)
{
	KeptFamiliesAnswer answer = load_answer(connection, table_name);

	if (htable_session_now(connection) >= answer.until)
	{
		rc_error	err;
		const HtableFamilies *families = htable_families_now(connection, table_name, DESCRIBE_TIMEOUT_MS, &err);

		if (families != NULL)
			return select_kept_families(families);
		/* A denial concerns only this user, and is the normal state of many.  The write reports a missing table. */
		if (err.status == RC_ACCESS_DENIED || err.status == RC_TABLE_MISSING)
			return answer.kept;
		store_answer(connection, table_name, answer = load_answer(connection, table_name));
	}
	if (!answer.is_known)
		ereport(WARNING,
				(errmsg("it is not known whether HBase table \"%s\" keeps deleted cells", htable_host_text(table_name)),
				 errdetail("The master has not answered. Time travel will not show the cells that are deleted now."),
				 errhint("Set the option \"delete_timestamp\" to \"now\" if the table keeps them, "
						 "and otherwise to \"cell\".")));
	return answer.kept;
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
