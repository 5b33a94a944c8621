/*
 * budget.h
 *		Keeps a read near its budget of examined rows (rc_read.charge).
 *
 * A server reports the examined rows only with a response, and a request can limit only the rows that are returned.  So
 * each response is made to end early, in one of three ways:
 *	- If most rows are returned, a small size ends it.
 *	- A new scanner of the read type DEFAULT ends its response with a heartbeat when it has passed four blocks' worth of
 *	  cells, in order to switch from positional reads to streaming.  With rc_read.may_reopen, another scanner then
 *	  continues at the heartbeat's cursor.  That is safe only for a forward scan of one family (scanplace.c).
 *	- With rc_read.has_samples, the filter passes some rows in any case, so a limit on the returned rows ends it.
 *
 * A short call timeout would end it, too, but a busy server drops such a call without an answer.
 * Upstream: StoreScanner.next (HBASE-20457), RSRpcServices.scan.
 */
#ifndef RC_BUDGET_H
#define RC_BUDGET_H

#include "scanplace.h"
#include "regionclient/wire/scan_answer.h"

/* The state of a region scan's current scanner, if scanners are replaced. */
typedef struct rc_budget_scanner
{
	bool		is_streaming;	/* it has cut a response short, and will not do so again */
	bool		is_stuck;		/* it has done so within the row at which it began */
	bool		reads_one_row;	/* it replaces such a scanner, and reads only that row */
} rc_budget_scanner;

/* Begins a new scanner's state, and may restrict its message to one row. */
extern void rc_budget_open_scanner(rc_budget_scanner *scanner, Htable__Wire__Scan *message);

/* Returns whether the scanner is to be replaced after a response.  `in_row` means that a row has come only in part. */
extern bool rc_budget_replaces_scanner(rc_budget_scanner *scanner, const rc_scanplace *place,
									   const rc_scan_answer *response, bool has_progress, bool in_row);

/* Reduces the response size and read-ahead of a read to what is left of its budget.  Snapshots have none. */
extern void rc_budget_fit(rc_readspec *spec, const rc_read *read);

/* Returns how many of `wanted` scanners may work at a time. */
extern int	rc_budget_scanners(const rc_readspec *spec, int wanted);

/* Charges examined rows, possibly none, to the read's budget if it has one.  Fails if the budget is exceeded. */
static inline rc_status
rc_budget_charge(const rc_readspec *spec, uint64_t rows, rc_error *err)
{
	if (spec->charge != NULL && spec->charge(rows) < 0)
		return rc_error_set(err, RC_OVER_BUDGET, "too many rows were examined");
	return RC_OK;
}

#endif							/* RC_BUDGET_H */
