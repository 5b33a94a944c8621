/*
 * shared.h
 *		Caches in shared memory, through which one session passes answers from HBase on to the others.
 *
 * Each kind of answer has a small table of entries with string keys.  A session that finds no answer claims the entry
 * and asks HBase; the other sessions wait for it.
 */
#ifndef HTABLE_SHARED_H
#define HTABLE_SHARED_H

#include "session.h"

/* Buffer size of a key, including the terminating zero.  Answers with longer keys are not shared. */
#define HTABLE_SHARED_KEY	1024

typedef struct HtableShared
{
	const char *name;			/* Name of the shared memory segment; must change if the layout does. */
	int			nentries;
	Size		size;			/* Maximum size of an answer in bytes. */
	struct SharedState *state;	/* NULL if the segment is not attached, or nothing can be shared. */
} HtableShared;

/*
 * Maximum bytes of one table size estimate in shared memory (statistics/shared_size.c). That cache is attached together
 * with the cache of cluster locations, so that an abort can drop entries.
 */
#define HTABLE_SHARED_SIZE_BYTES	(32 * 1024)

extern HtableShared htable_shared_sizes;

/* Attaches the shared memory segment, and creates it if necessary.  Returns false if none is available. */
extern bool htable_shared_attach(HtableShared *shared);

/*
 * Look up and publish an answer, as rc_host.shared_look and shared_publish do; they neither raise errors nor wait.  The
 * buffer for a lookup must have shared->size bytes.
 */
extern rc_shared htable_shared_look(HtableShared *shared, const char *key, uint64 stale, void *answer,
									uint64 *generation);
extern void htable_shared_publish(HtableShared *shared, const char *key, const void *answer, Size len,
								  uint64 *generation);

/*
 * Returns a number that identifies the key as long as it has a cache entry, and is never reused for another key.
 * Returns 0 if nothing is shared.
 */
extern uint64 htable_shared_number(HtableShared *shared, const char *key);

/*
 * Drops the answers whose keys begin with `prefix` and for which is_outdated returns true.  Neither function may raise
 * an error.
 */
extern void htable_shared_drop_outdated(HtableShared *shared, const char *prefix,
										bool (*is_outdated) (const void *answer, double arg), double arg);

/* ---- hbase_features.c ---- */

typedef struct HtableClusterAnswer
{
	int64		until;			/* Expiry time, in ms of the connections' clock. */
	bool		is_yes;
} HtableClusterAnswer;

typedef bool (*HtableClusterQuestion) (HtableConnection *connection, const void *arg, const HtableClusterAnswer *last);

/* Returns the session's answer to a question, or another session's, or else calls `ask` with the expired one. */
extern bool htable_answer_for_cluster(HtableConnection *connection, const char *question, int yes_ttl_ms,
									  HtableClusterQuestion ask, const void *arg);

/* ---- kept_families.c ---- */

typedef struct HtableKeptAnswer
{
	int64		until;			/* Expiry time, in ms of the connections' clock; 0 if there is no answer. */
	bool		is_known;		/* The master has described the table, if only before the last attempt. */
	bool		is_prolonged;	/* The last attempt has failed, so the answer may have any age. */
	HtableKeptFamilies kept;
	HtableKeptFamilies limited; /* The families that keep only a certain number of versions. */
	int			nfamilies;		/* Number of all families of the table. */
	HtableExpiry expiry;
	bool		has_min_versions;	/* A family has MIN_VERSIONS. */
	bool		has_new_versions;	/* A family has NEW_VERSION_BEHAVIOR. */
} HtableKeptAnswer;

/* The cache of HtableKeptAnswers.  It is attached in advance, so that DDL can drop an answer while it fails. */
extern HtableShared htable_shared_kept;

/* Returns an answer with all that depends on the families' versions and deleted cells. */
extern HtableKeptAnswer htable_kept_answer_of(const HtableFamilies *families);

/* Read, replace and drop a table's answer for all sessions.  A stored answer gets a new expiry time. */
extern HtableKeptAnswer htable_kept_answer_load(HtableConnection *connection, const char *table_name);
extern void htable_kept_answer_store(HtableConnection *connection, const char *table_name, HtableKeptAnswer answer);
extern void htable_kept_families_forget(HtableConnection *connection, const char *table_name);

#endif							/* HTABLE_SHARED_H */
