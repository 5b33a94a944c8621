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

/* Attaches the cache of kept_families.c, likewise in advance. */
extern void htable_kept_families_attach(void);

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

#endif							/* HTABLE_SHARED_H */
