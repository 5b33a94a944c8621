/*
 * shared.h
 *		Answers that one session has got, and that the others of this server take over.
 *
 * Each kind of answers has a few entries in shared memory, by keys.  Who finds none is to
 * find out; the others wait for that.
 */
#ifndef HTABLE_SHARED_H
#define HTABLE_SHARED_H

#include "session.h"

/* Longer keys are not shared. */
#define HTABLE_SHARED_KEY	1024

typedef struct HtableShared
{
	const char *name;			/* of the memory: another one for another layout */
	int			nentries;
	Size		size;			/* of the longest answer */
	struct SharedState *state;	/* NULL: not attached, or nothing can be shared */
} HtableShared;

/* The sizes of tables (statistics/shared_size.c) are attached with the clusters, so that an abort can drop them. */
#define HTABLE_SHARED_SIZE_BYTES	(32 * 1024)

extern HtableShared htable_shared_sizes;

/* Finds the memory, or makes it.  False: there is none. */
extern bool htable_shared_attach(HtableShared *shared);

/*
 * As rc_host.shared_look and shared_publish: raise nothing, wait for nothing.  `answer` has
 * room for the longest one.
 */
extern rc_shared htable_shared_look(HtableShared *shared, const char *key, uint64 stale, void *answer,
									uint64 *generation);
extern void htable_shared_publish(HtableShared *shared, const char *key, const void *answer, Size len,
								  uint64 *generation);

/* Returns a number that stands for the key as long as it has an entry, and never for another.  0 means that nothing is shared. */
extern uint64 htable_shared_number(HtableShared *shared, const char *key);

/* Drops the answers whose keys begin so, and that the function calls outdated.  Neither may raise. */
extern void htable_shared_forget(HtableShared *shared, const char *prefix, bool (*is_outdated) (const void *answer, double arg),
								 double arg);

#endif							/* HTABLE_SHARED_H */
