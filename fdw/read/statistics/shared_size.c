/*
 * shared_size.c
 *		Shares the sizes of tables between sessions.
 *
 * One session asks HBase while the others wait, and they use its answer until it expires.  A table without statistics
 * may be amid its first load.  If its estimate is also cheap, only that fact is shared, and each session asks.
 *
 * A size is derived from rows that an HBase user was allowed to read.  So it is shared only with sessions of the same
 * user and login, unless the cluster has neither authentication nor permissions.
 */
#include "statistics.h"

#include <math.h>

#include "common/hashfn.h"
#include "fdw/core/session/shared.h"
#include "miscadmin.h"

/* Polling interval of a session that waits for another session's answer. */
#define POLL_INTERVAL_MS	10

/* Minimum number of rows that a write must change to drop a shared size.  Smaller writes do not take the lock. */
#define MIN_CHANGED_ROWS_TO_INVALIDATE	100

/* Fraction of the table's rows that a write must exceed to drop a shared size. */
#define MIN_CHANGED_SHARE_TO_INVALIDATE	0.1

/* Which sessions may use a table size estimate in shared memory. */
typedef enum SizeSharingScope
{
	SIZE_NOT_SHARED,					/* Nothing is shared; each session asks HBase by itself. */
	SIZE_SHARED_PER_USER,					/* Each HBase user has a separate entry, under a key of its own. */
	SIZE_IN_THIS_ENTRY					/* This entry contains the size, for all sessions that know its key. */
} SizeSharingScope;

/*
 * An HtableTableSize in shared memory. Each point of its key distribution (landmark) is serialized as its row count,
 * the length of its key, and the key.
 */
typedef struct SerializedTableSize
{
	SizeSharingScope scope;
	int64		until;			/* Expiry time, in ms of the connections' clock, which all processes share. */
	double		keys;
	double		sql_rows;
	double		bytes;
	HtableFamilySizes families;
	uint32		seen[HTABLE_KEYSPACE_DEPTH][8];
	int			nlandmarks;
	char		landmarks[FLEXIBLE_ARRAY_MEMBER];
} SerializedTableSize;

/* Part of every key, so that sessions of a release with another layout do not find the entry. */
#define SIZE_LAYOUT	"v2"

#define DISTRIBUTION_POINT_HEADER_BYTES	(sizeof(double) + sizeof(uint32))

/* ---- keys ---- */

/* Writes to `key` the prefix of all shared-memory keys for an HBase table.  Returns false if nothing can be shared. */
static bool
make_table_cache_key_prefix(HtableConnection *connection, const char *table_name, char *key)
{
	uint64		cluster = htable_host_cluster_number(htable_session_host(connection));

	return cluster != 0 &&
		snprintf(key, HTABLE_SHARED_KEY, UINT64_FORMAT "|%s|", cluster, table_name) < HTABLE_SHARED_KEY;
}

/* Returns the key, or NULL if it is too long for shared memory. */
static char *
cache_key_or_null_if_too_long(char *key)
{
	return strlen(key) < HTABLE_SHARED_KEY ? key : NULL;
}

static char *
cache_key_for_all_users(HtableConnection *connection, const HtableMapping *mapping, Oid relid)
{
	char		table[HTABLE_SHARED_KEY];

	if (!htable_enable_shared_cache || !make_table_cache_key_prefix(connection, mapping->table_name, table))
		return NULL;
	return cache_key_or_null_if_too_long(psprintf("%s" SIZE_LAYOUT "|%u|%u|%d|%d|%u", table, MyDatabaseId, relid,
												  mapping->options->shape, mapping->options->salt_buckets,
												  hash_bytes(mapping->key_prefix.data, (int) mapping->key_prefix.len)));
}

static char *
cache_key_for_hbase_user(HtableConnection *connection, const char *common)
{
	const HtableServerOptions *options = htable_session_options(connection);
	const char *parts[] = {options->user, options->principal, options->keytab, options->tls_cert, options->tls_key};
	StringInfoData key;

	initStringInfo(&key);
	appendStringInfoString(&key, common);
	for (int i = 0; i < lengthof(parts); i++)
	{
		const char *part = parts[i] != NULL ? parts[i] : "";

		appendStringInfo(&key, "|%zu:%s", strlen(part), part);
	}
	return cache_key_or_null_if_too_long(key.data);
}

/* ---- answers ---- */

/* Is the i-th point of the key distribution kept when only every step-th is? The first and the last always are. */
static bool
histogram_point_survives_thinning(const HtableTableSize *size, int i, int step)
{
	return i % step == 0 || i == size->nlandmarks - 1;
}

/*
 * Serializes every step-th point of the key distribution into `answer`. Returns the answer's length, or 0 if they do
 * not fit.
 */
static Size
serialize_key_distribution(SerializedTableSize *answer, const HtableTableSize *size, int step)
{
	Size		len = offsetof(SerializedTableSize, landmarks);

	answer->nlandmarks = 0;
	for (int i = 0; i < size->nlandmarks; i++)
	{
		const HtableLandmark *landmark = &size->landmarks[i];
		uint32		key_len = (uint32) landmark->key.len;
		char	   *at = (char *) answer + len;

		if (!histogram_point_survives_thinning(size, i, step))
			continue;
		len += DISTRIBUTION_POINT_HEADER_BYTES + key_len;
		if (len > HTABLE_SHARED_SIZE_BYTES)
			return 0;
		memcpy(at, &landmark->rows, sizeof(double));
		memcpy(at + sizeof(double), &key_len, sizeof(uint32));
		memcpy(at + DISTRIBUTION_POINT_HEADER_BYTES, landmark->key.data, key_len);
		answer->nlandmarks++;
	}
	return len;
}

/*
 * Serializes a table size into `answer`, with as many points of its key distribution as fit. Returns its length in
 * bytes, or 0 if not even two points fit.
 */
static Size
serialize_table_size(SerializedTableSize *answer, const HtableTableSize *size)
{
	Size		len = 0;

	answer->keys = size->keys;
	answer->sql_rows = size->sql_rows;
	answer->bytes = size->bytes;
	answer->families = size->families;
	memcpy(answer->seen, size->space->seen, sizeof(answer->seen));
	for (int step = 1; len == 0 && step <= 2 * size->nlandmarks + 1; step += (step + 3) / 4)
		len = serialize_key_distribution(answer, size, step);
	return len;
}

static HtableTableSize *
deserialize_table_size(const SerializedTableSize *answer)
{
	HtableTableSize *size = palloc(sizeof(HtableTableSize));
	const char *at = answer->landmarks;

	*size = (HtableTableSize) {answer->keys, answer->sql_rows, answer->bytes, answer->nlandmarks,
		palloc(sizeof(HtableLandmark) * answer->nlandmarks), palloc0(sizeof(HtableKeySpace))};
	size->families = answer->families;
	memcpy(size->space->seen, answer->seen, sizeof(answer->seen));
	for (int i = 0; i < size->nlandmarks; i++)
	{
		uint32		key_len;

		memcpy(&size->landmarks[i].rows, at, sizeof(double));
		memcpy(&key_len, at + sizeof(double), sizeof(uint32));
		size->landmarks[i].key =
			htable_bytes_copy((HtableBytes) {(const uint8_t *) at + DISTRIBUTION_POINT_HEADER_BYTES, key_len});
		at += DISTRIBUTION_POINT_HEADER_BYTES + key_len;
	}
	return size;
}

/* ---- taking and giving ---- */

/*
 * Looks up an unexpired table size in shared memory. If another session is asking HBase for it, waits; returns
 * RC_SHARED_PENDING if the deadline passes.
 */
static rc_shared
wait_for_shared_table_size(HtableConnection *connection, const char *key, SerializedTableSize *answer, int64 deadline)
{
	uint64		outdated = 0;

	for (;;)
	{
		uint64		generation;
		rc_shared	shared = htable_shared_look(&htable_shared_sizes, key, outdated, answer, &generation);
		int64		now = htable_session_now(connection);

		if (shared == RC_SHARED_KNOWN && now >= answer->until)
			outdated = generation;
		else if (shared != RC_SHARED_PENDING || now >= deadline)
			return shared;
		else
			htable_host_pause(htable_session_host(connection), now + POLL_INTERVAL_MS);
	}
}

HtableTableSize *
htable_shared_size_lookup(HtableSharedSizeLookup *shared, const HtableMapping *mapping, Oid relid,
						  int timeout_ms, int64 *until)
{
	HtableConnection *connection = shared->connection;
	int64		deadline = htable_session_now(connection) + timeout_ms;
	char	   *key = cache_key_for_all_users(connection, mapping, relid);
	HtableTableSize *size = NULL;
	SerializedTableSize *answer;
	rc_shared	found;

	if (key == NULL)
		return NULL;
	answer = palloc(HTABLE_SHARED_SIZE_BYTES);
	shared->user_key = cache_key_for_hbase_user(connection, key);
	found = wait_for_shared_table_size(connection, key, answer, deadline);
	/* A size that was not worth sharing may be so now. */
	if (found == RC_SHARED_UNKNOWN || (found == RC_SHARED_KNOWN && answer->scope == SIZE_NOT_SHARED))
		shared->common_key = key;
	if (found == RC_SHARED_KNOWN && answer->scope == SIZE_SHARED_PER_USER && shared->user_key != NULL)
	{
		found = wait_for_shared_table_size(connection, shared->user_key, answer, deadline);
		shared->claims_user_key = found == RC_SHARED_UNKNOWN ||
			(found == RC_SHARED_KNOWN && answer->scope == SIZE_NOT_SHARED);
	}
	if (found == RC_SHARED_KNOWN && answer->scope == SIZE_IN_THIS_ENTRY)
	{
		size = deserialize_table_size(answer);
		*until = answer->until;
	}
	pfree(answer);
	return size;
}

static bool
cluster_has_no_access_control(HtableConnection *connection, int timeout_ms)
{
	const HtableServerOptions *options = htable_session_options(connection);

	return options->auth == HTABLE_AUTH_SIMPLE && options->tls_cert == NULL && timeout_ms > 0 &&
		!htable_cluster_may_hide_cells(connection, timeout_ms);
}

static void
publish_table_size(const char *key, SerializedTableSize *answer, SizeSharingScope scope, Size len)
{
	uint64		generation;

	answer->scope = scope;
	htable_shared_publish(&htable_shared_sizes, key, answer,
						  scope == SIZE_IN_THIS_ENTRY ? len : offsetof(SerializedTableSize, keys), &generation);
}

HtableTableSize *
htable_shared_size_publish(HtableSharedSizeLookup *shared, HtableTableSize *size, bool is_worth_sharing,
						   int timeout_ms, int64 until)
{
	SerializedTableSize *answer;
	Size		len = 0;
	SizeSharingScope scope;

	if (shared->common_key == NULL && !shared->claims_user_key)
		return size;
	answer = palloc(HTABLE_SHARED_SIZE_BYTES);
	answer->until = until;
	if (is_worth_sharing && size != NULL)
		len = serialize_table_size(answer, size);
	if (len > 0 && shared->common_key != NULL && cluster_has_no_access_control(shared->connection, timeout_ms))
		scope = SIZE_IN_THIS_ENTRY;
	else if (is_worth_sharing || size == NULL)
		scope = SIZE_SHARED_PER_USER;
	else
		scope = SIZE_NOT_SHARED;
	if ((scope == SIZE_SHARED_PER_USER || shared->claims_user_key) && shared->user_key != NULL)
		publish_table_size(shared->user_key, answer, len > 0 ? SIZE_IN_THIS_ENTRY : SIZE_NOT_SHARED, len);
	if (shared->common_key != NULL)
		publish_table_size(shared->common_key, answer, scope, len);
	shared->common_key = NULL;
	shared->claims_user_key = false;
	if (len > 0)
		size = deserialize_table_size(answer);
	pfree(answer);
	return size;
}

void
htable_shared_size_release_claims(HtableSharedSizeLookup *shared)
{
	if (shared->common_key != NULL)
		htable_shared_publish(&htable_shared_sizes, shared->common_key, NULL, 0, NULL);
	if (shared->claims_user_key)
		htable_shared_publish(&htable_shared_sizes, shared->user_key, NULL, 0, NULL);
}

static bool
shared_size_is_outdated(const void *answer, double changed_rows)
{
	const SerializedTableSize *known = answer;

	if (known->scope == SIZE_IN_THIS_ENTRY)
		return changed_rows > known->keys * MIN_CHANGED_SHARE_TO_INVALIDATE;
	return isinf(changed_rows);
}

void
htable_shared_size_drop_outdated(HtableConnection *connection, const char *table_name, double rows)
{
	char		key[HTABLE_SHARED_KEY];

	if (fabs(rows) >= MIN_CHANGED_ROWS_TO_INVALIDATE && make_table_cache_key_prefix(connection, table_name, key))
		htable_shared_drop_outdated(&htable_shared_sizes, key, shared_size_is_outdated, fabs(rows));
}
