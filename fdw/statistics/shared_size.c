/*
 * shared_size.c
 *		Shares the sizes of large tables that were never analyzed between sessions.
 *
 * One session asks HBase, and the others take its answer for as long as it would keep that itself.  They
 * wait while it asks.  Small tables cost few calls and change quickly, so for them only that fact is
 * shared, and each session asks by itself.
 *
 * A size comes of rows that an HBase user was allowed to read.  So it goes only to sessions that are the
 * same user with the same login, unless the cluster has neither logins nor permissions.
 */
#include "statistics.h"

#include <math.h>

#include "common/hashfn.h"
#include "fdw/session/shared.h"
#include "miscadmin.h"

/* A session that waits for another looks again after so many ms. */
#define POLL			10

/* A write drops a size if it changes so many rows, and that part of all.  Smaller ones do not take the lock. */
#define NOTABLE_ROWS	100
#define NOTABLE_PART	0.1

typedef enum Audience
{
	FOR_NOBODY,					/* Each session asks by itself. */
	FOR_USER,					/* Each user has an entry under a key of its own. */
	FOR_READERS					/* The size is here, for all who know this entry's key. */
} Audience;

/* Each landmark follows as its rows, the length of its key, and the key. */
typedef struct Answer
{
	Audience	audience;
	int64		until;			/* This is by the clock of connections, which all processes share. */
	double		keys;
	double		sql_rows;
	double		bytes;
	uint32		seen[HTABLE_KEYSPACE_DEPTH][8];
	int			nlandmarks;
	char		landmarks[FLEXIBLE_ARRAY_MEMBER];
} Answer;

#define LANDMARK_HEAD	(sizeof(double) + sizeof(uint32))

/* ---- keys ---- */

/* Writes the beginning of all keys of an HBase table.  It returns false if nothing is shared. */
static bool
table_key(HtableConnection *connection, const char *table_name, char *key)
{
	uint64		cluster = htable_host_cluster_number(htable_session_host(connection));

	return cluster != 0 && snprintf(key, HTABLE_SHARED_KEY, UINT64_FORMAT "|%s|", cluster, table_name) < HTABLE_SHARED_KEY;
}

/* Returns NULL if the key would be too long. */
static char *
checked(char *key)
{
	return strlen(key) < HTABLE_SHARED_KEY ? key : NULL;
}

static char *
common_key(HtableConnection *connection, const HtableMapping *mapping, Oid relid)
{
	char		table[HTABLE_SHARED_KEY];

	if (!htable_enable_shared_cache || !table_key(connection, mapping->table_name, table))
		return NULL;
	return checked(psprintf("%s%u|%u|%d|%d|%u", table, MyDatabaseId, relid, mapping->options->shape, mapping->options->salt_buckets,
							hash_bytes(mapping->key_prefix.data, (int) mapping->key_prefix.len)));
}

static char *
user_key(HtableConnection *connection, const char *common)
{
	const HtableServerOptions *options = htable_session_options(connection);
	const char *parts[] = {options->user, options->principal, options->keytab, options->tls_cert, options->tls_key};
	StringInfoData key;

	initStringInfo(&key);
	appendStringInfoString(&key, common);
	for (int i = 0; i < lengthof(parts); i++)
		appendStringInfo(&key, "|%zu:%s", parts[i] != NULL ? strlen(parts[i]) : 0, parts[i] != NULL ? parts[i] : "");
	return checked(key.data);
}

/* ---- answers ---- */

/* The first and the last landmark are always kept. */
static bool
is_kept(const HtableTableSize *size, int i, int step)
{
	return i % step == 0 || i == size->nlandmarks - 1;
}

/* Writes every step-th landmark, and returns the length of the answer, or 0 if they do not fit. */
static Size
put_landmarks(Answer *answer, const HtableTableSize *size, int step)
{
	Size		len = offsetof(Answer, landmarks);

	answer->nlandmarks = 0;
	for (int i = 0; i < size->nlandmarks; i++)
	{
		const HtableLandmark *landmark = &size->landmarks[i];
		uint32		key_len = (uint32) landmark->key.len;
		char	   *at = (char *) answer + len;

		if (!is_kept(size, i, step))
			continue;
		len += LANDMARK_HEAD + key_len;
		if (len > HTABLE_SHARED_SIZE_BYTES)
			return 0;
		memcpy(at, &landmark->rows, sizeof(double));
		memcpy(at + sizeof(double), &key_len, sizeof(uint32));
		memcpy(at + LANDMARK_HEAD, landmark->key.data, key_len);
		answer->nlandmarks++;
	}
	return len;
}

/* Returns the length of the answer, or 0 if not even two landmarks fit. */
static Size
put_size(Answer *answer, const HtableTableSize *size)
{
	Size		len = 0;

	answer->keys = size->keys;
	answer->sql_rows = size->sql_rows;
	answer->bytes = size->bytes;
	memcpy(answer->seen, size->space->seen, sizeof(answer->seen));
	for (int step = 1; len == 0 && step <= 2 * size->nlandmarks + 1; step += (step + 3) / 4)
		len = put_landmarks(answer, size, step);
	return len;
}

static HtableTableSize *
get_size(const Answer *answer)
{
	HtableTableSize *size = palloc(sizeof(HtableTableSize));
	const char *at = answer->landmarks;

	*size = (HtableTableSize) {answer->keys, answer->sql_rows, answer->bytes, answer->nlandmarks,
		palloc(sizeof(HtableLandmark) * answer->nlandmarks), palloc0(sizeof(HtableKeySpace))};
	memcpy(size->space->seen, answer->seen, sizeof(answer->seen));
	for (int i = 0; i < size->nlandmarks; i++)
	{
		uint32		key_len;

		memcpy(&size->landmarks[i].rows, at, sizeof(double));
		memcpy(&key_len, at + sizeof(double), sizeof(uint32));
		size->landmarks[i].key = htable_bytes_copy((HtableBytes) {(const uint8_t *) at + LANDMARK_HEAD, key_len});
		at += LANDMARK_HEAD + key_len;
	}
	return size;
}

/* ---- taking and giving ---- */

/* Looks for a valid answer.  It waits for another session up to a time, and returns RC_SHARED_PENDING then. */
static rc_shared
look(HtableConnection *connection, const char *key, Answer *answer, int64 latest)
{
	uint64		outdated = 0;

	for (;;)
	{
		uint64		generation;
		rc_shared	shared = htable_shared_look(&htable_shared_sizes, key, outdated, answer, &generation);
		int64		now = htable_session_now(connection);

		if (shared == RC_SHARED_KNOWN && now >= answer->until)
			outdated = generation;
		else if (shared != RC_SHARED_PENDING || now >= latest)
			return shared;
		else
			htable_host_pause(htable_session_host(connection), now + POLL);
	}
}

HtableTableSize *
htable_shared_size_take(HtableSharedSize *shared, const HtableMapping *mapping, Oid relid, int patience, int64 *until)
{
	HtableConnection *connection = shared->connection;
	int64		latest = htable_session_now(connection) + patience;
	char	   *key = common_key(connection, mapping, relid);
	HtableTableSize *size = NULL;
	Answer	   *answer;
	rc_shared	found;

	if (key == NULL)
		return NULL;
	answer = palloc(HTABLE_SHARED_SIZE_BYTES);
	shared->user_key = user_key(connection, key);
	found = look(connection, key, answer, latest);
	if (found == RC_SHARED_UNKNOWN)
		shared->common_key = key;
	if (found == RC_SHARED_KNOWN && answer->audience == FOR_USER && shared->user_key != NULL)
	{
		found = look(connection, shared->user_key, answer, latest);
		shared->claims_user_key = found == RC_SHARED_UNKNOWN;
	}
	if (found == RC_SHARED_KNOWN && answer->audience == FOR_READERS)
	{
		size = get_size(answer);
		*until = answer->until;
	}
	pfree(answer);
	return size;
}

static bool
has_no_secrets(HtableConnection *connection, int patience)
{
	const HtableServerOptions *options = htable_session_options(connection);

	return options->auth == HTABLE_AUTH_SIMPLE && options->tls_cert == NULL && patience > 0 &&
		!htable_rights_exist(connection, patience);
}

static void
publish(const char *key, Answer *answer, Audience audience, Size len)
{
	uint64		generation;

	answer->audience = audience;
	htable_shared_publish(&htable_shared_sizes, key, answer, audience == FOR_READERS ? len : offsetof(Answer, keys), &generation);
}

HtableTableSize *
htable_shared_size_give(HtableSharedSize *shared, HtableTableSize *size, bool is_large, int patience, int64 until)
{
	Answer	   *answer;
	Size		len;
	Audience	audience;

	if (shared->common_key == NULL && !shared->claims_user_key)
		return size;
	answer = palloc(HTABLE_SHARED_SIZE_BYTES);
	answer->until = until;
	len = is_large && size != NULL ? put_size(answer, size) : 0;
	if (len > 0 && shared->common_key != NULL && has_no_secrets(shared->connection, patience))
		audience = FOR_READERS;
	else
		audience = is_large || size == NULL ? FOR_USER : FOR_NOBODY;
	if ((audience == FOR_USER || shared->claims_user_key) && shared->user_key != NULL)
		publish(shared->user_key, answer, len > 0 ? FOR_READERS : FOR_NOBODY, len);
	if (shared->common_key != NULL)
		publish(shared->common_key, answer, audience, len);
	shared->common_key = NULL;
	shared->claims_user_key = false;
	if (len > 0)
		size = get_size(answer);
	pfree(answer);
	return size;
}

void
htable_shared_size_give_up(HtableSharedSize *shared)
{
	if (shared->common_key != NULL)
		htable_shared_publish(&htable_shared_sizes, shared->common_key, NULL, 0, NULL);
	if (shared->claims_user_key)
		htable_shared_publish(&htable_shared_sizes, shared->user_key, NULL, 0, NULL);
}

static bool
is_outdated(const void *answer, double changed_rows)
{
	const Answer *known = answer;

	return known->audience == FOR_READERS ? changed_rows > known->keys * NOTABLE_PART : isinf(changed_rows);
}

void
htable_shared_size_change(HtableConnection *connection, const char *table_name, double rows)
{
	char		key[HTABLE_SHARED_KEY];

	if (fabs(rows) >= NOTABLE_ROWS && table_key(connection, table_name, key))
		htable_shared_forget(&htable_shared_sizes, key, is_outdated, fabs(rows));
}
