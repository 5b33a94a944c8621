/*
 * locktable.h
 *		The shared table of row locks.  Its only user, rowlock.c, decides which rows are locked and for how long.
 */
#ifndef HTABLE_LOCKTABLE_H
#define HTABLE_LOCKTABLE_H

#include "pending.h"

/*
 * Identifies a "gate": the one heavyweight lock that stands for a group of row locks.  The row locks are valid
 * while their gate is held, and other sessions wait for the gate.  Gate numbers are never reused; 0 means no gate.
 */
typedef uint64 HtableGate;

typedef struct HtableLockRequest
{
	uint64		row;
	int			modes;			/* Bit mask of HtableRowLockMode. */
	HtableGate	gate;			/* Group of the new lock; with 0 the request only waits for conflicting locks. */
	bool		reserves;		/* The lock is a reservation, which may end before the transaction does. */
	bool		no_wait;
} HtableLockRequest;

typedef enum HtableLockResult
{
	HTABLE_LOCK_NOT_AVAILABLE,	/* Another session holds the row, and no_wait is set. */
	HTABLE_LOCK_GRANTED,
	HTABLE_LOCK_ADDED			/* Granted by a new entry, which htable_locktable_remove must remove. */
} HtableLockResult;

/*
 * Attaches to the shared table; each transaction must call this before it locks a row.  Errors: 53200 without
 * shared memory.
 */
extern void htable_locktable_attach(void);

/*
 * Returns a new gate (a heavyweight lock for a group of row locks), which the current (sub)transaction holds until it
 * aborts or closes the gate.
 */
extern HtableGate htable_acquire_lock_for_row_group(void);
extern void htable_release_lock_for_row_group(HtableGate gate);

/* Locks a row, and waits for conflicting locks unless no_wait is set.  Errors: 40P01, 55P03 (lock_timeout), 57014. */
extern HtableLockResult htable_locktable_acquire(const HtableLockRequest *request);

/* Does this session hold the row in these modes, or in stronger ones? */
extern bool htable_locktable_holds(uint64 row, int modes);

/* Returns the session whose entry has the mode HTABLE_LOCK_WRITE, even if its gate has been released; 0 if none. */
extern uint64 htable_locktable_writer(uint64 row);

/* Moves a row's lock to another gate of this session.  Returns true if `to` had no entry for the row yet. */
extern bool htable_locktable_transfer(uint64 row, HtableGate from, HtableGate to);

/* Removes the row's lock entry for this gate, if it still exists. */
extern void htable_locktable_remove(uint64 row, HtableGate gate);

#endif							/* HTABLE_LOCKTABLE_H */
