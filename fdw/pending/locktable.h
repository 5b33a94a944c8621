/*
 * locktable.h
 *		The shared table of row locks, for rowlock.c, which decides what is locked and for
 *		how long.
 */
#ifndef HTABLE_LOCKTABLE_H
#define HTABLE_LOCKTABLE_H

#include "pending.h"

/*
 * A gate is the one heavyweight lock that stands for a group of row locks.  These count
 * as long as their gate is held, and other sessions wait for the gate.  Its number is never
 * used again; 0 is no gate.
 */
typedef uint64 HtableGate;

typedef struct HtableLockRequest
{
	HtableRowId row;
	int			modes;			/* of HtableRowLockMode */
	HtableGate	gate;			/* 0: the request waits for conflicting locks, but leaves no lock */
	bool		reserves;		/* the lock may be released before the transaction ends */
	bool		no_wait;
} HtableLockRequest;

typedef enum HtableLockResult
{
	HTABLE_LOCK_NOT_AVAILABLE,	/* only with no_wait */
	HTABLE_LOCK_GRANTED,
	HTABLE_LOCK_ADDED			/* granted by a new entry, which htable_locktable_remove must remove */
} HtableLockResult;

/* Each transaction calls this first.  Errors: 53200; 55000 if sessions of another release do not share the table. */
extern void htable_locktable_attach(void);

/* Returns a new gate, which the current (sub)transaction holds until it aborts or closes the gate. */
extern HtableGate htable_locktable_open_gate(void);
extern void htable_locktable_close_gate(HtableGate gate);

/* Errors: 40P01, 55P03 after lock_timeout, and 57014. */
extern HtableLockResult htable_locktable_acquire(const HtableLockRequest *request);

/* Does this session hold the row in these modes, or in stronger ones? */
extern bool htable_locktable_holds(HtableRowId row, int modes);

/* Passes the lock of a row to another gate of this session.  True: that gate had no entry for the row. */
extern bool htable_locktable_pass(HtableRowId row, HtableGate from, HtableGate to);

/* Removes the entry of a gate, if it is still there. */
extern void htable_locktable_remove(HtableRowId row, HtableGate gate);

#endif							/* HTABLE_LOCKTABLE_H */
