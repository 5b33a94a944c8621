/*
 * fake_write.h
 *		The fake server's handling of Multi calls with mutations: a small store, and injected faults.
 *
 * The store keeps the newest value of each column and counts how often it was
 * written, so that a test sees what was applied twice or not at all.
 */
#ifndef FAKE_WRITE_H
#define FAKE_WRITE_H

#include "fake_server.h"

typedef struct fake_cell
{
	char		row[40];
	char		column[40];		/* "f:q" */
	uint8_t		value[64];
	size_t		len;
	bool		present;
	int			times;			/* number of times that the cell was written or deleted */
} fake_cell;

typedef enum fake_fault
{
	FAULT_NONE,

	/* Faults of the whole call.  Nothing is applied unless the name or comment says so. */
	FAULT_EXCEPTION,			/* the call fails with fake_store.java_class and .text */
	FAULT_CUT,
	FAULT_CUT_APPLIED,
	FAULT_CUT_ANSWER,			/* the call is applied, but only the first `cut` bytes of the response are sent */
	FAULT_SILENCE,
	FAULT_SILENCE_APPLIED,
	FAULT_TOO_BIG,				/* RequestTooBigException above `most` actions */

	/* Exceptions inside the response. */
	FAULT_REGION_EXCEPTION,		/* an exception for each region; nothing is applied */
	FAULT_ODD_EXCEPTION,		/* an exception for every second action, which is not applied */
	FAULT_TAIL_EXCEPTION,		/* an exception for all actions but the first, which alone is applied */
	FAULT_PARTS_EXCEPTION,		/* an exception for every action, though half of the plain ones are applied */
	FAULT_ODD_AND_MISSING,		/* like FAULT_ODD_EXCEPTION, and no result for the last action */

	/* Everything is applied, but the response for the first RegionAction is wrong. */
	FAULT_MISSING,				/* the last action has no result */
	FAULT_TWICE,				/* the last action has two results, if it is a plain action */
	FAULT_INDEX,				/* the last action's result has an index that matches no action */
	FAULT_NEITHER,				/* the last action has neither a result nor an exception */
	FAULT_NO_PROCESSED,			/* the response does not say whether the condition was true */
	FAULT_NO_REGION,			/* the last region has no result */
	FAULT_EXTRA_REGION,
	FAULT_EXTRA_CELLS,
	FAULT_SHORT_AMOUNT,			/* an Increment's result has 7 bytes instead of 8 */
	FAULT_GARBAGE
} fake_fault;

typedef struct fake_store
{
	fake_cell	cells[4096];
	size_t		n;
	fake_fault	fault;
	int			times;			/* number of requests that get the fault; negative = all */
	size_t		nth;			/* index of the current action in the request being served */
	const char *java_class;
	const char *text;
	size_t		cut;
	size_t		most;
	bool		loads;			/* responses report a half-full memstore */
	int			delivered;		/* number of Multi calls received completely */
	int			unconditional;	/* number of actions applied without testing a condition */
	int			filters;		/* number of tested conditions that were filters */
	size_t		most_actions;	/* largest number of actions in one Multi */
	bool		row_twice;		/* a row was in one Multi twice */
	uint64_t	nonces[4096];	/* nonces of the applied Increments */
	uint64_t	groups[4096];
	size_t		nnonces;
} fake_store;

/* The only store, which belongs to the running fake server. */
extern fake_store fake_written;

extern void fake_write_reset(void);

/* Returns a row's cell in this column.  A cell that was never written has times == 0. */
extern const fake_cell *fake_write_find(const char *row, const char *column);
extern bool fake_write_is(const char *row, const char *column, const char *value);
extern int64_t fake_write_number(const char *row, const char *column);

/* Returns a row's cell in this column, and creates it if it is missing (fake_store.c). */
extern fake_cell *fake_store_cell(const char *row, const char *column);
extern bool fake_store_has(const char *row);

/* Stores a preexisting value, without counting it as a write. */
extern void fake_store_put(const char *row, const char *column, const void *value, size_t len);

/* Appends the row's cells of these columns (all if n is 0) in column order, and returns their number. */
extern int	fake_store_read(const char *row, Htable__Wire__Column *const *columns, size_t n,
							rc_buf *cells);

/*
 * Helpers for fake_endpoint.c.  fake_field returns the last protobuf field with that number, fake_write_cell
 * applies a Put's cell or a Delete's marker, and fake_condition_holds evaluates a Condition.
 */
extern rc_bytes fake_field(rc_bytes message, uint32_t number, uint64_t *value);
extern void fake_write_cell(const char *row, uint64_t type, const rc_cell *cell);
extern bool fake_condition_holds(const fake_server *server, rc_bytes condition);

/* Applies a MultiRowMutationEndpoint call, and builds its response (fake_endpoint.c). */
extern void fake_answer_endpoint(const fake_server *server, const fake_request *request, rc_buf *message);

/* Returns whether a call to the endpoint contains mutations. */
extern bool fake_endpoint_writes(const fake_request *request);

/* Returns the fault with this name, or FAULT_NONE if there is none. */
extern fake_fault fake_fault_find(const char *name);

/* Returns whether a Multi request contains mutations. */
extern bool fake_is_write(rc_bytes param);
extern void fake_serve_write(fake_server *server, fake_request *request);

#endif							/* FAKE_WRITE_H */
