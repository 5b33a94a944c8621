/*
 * commit_hold.c
 *		Time and interrupts while COMMIT writes.
 *
 * From the first row on a cancel would leave a part, so interrupts are held until the
 * transaction is committed here, too: a cancel that comes while all goes well is too
 * late, as in PostgreSQL's own commit.  Nor may a time-out of the statement or of the
 * transaction end what is written.  A procedure goes on after its COMMIT, with the time
 * that its statement had left before.
 */
#include "commit_parts.h"

#include "miscadmin.h"
#include "storage/latch.h"

/* How often a wait looks whether it has been cancelled (ms). */
#define WAKE_MS		250

/* Registered at first use: what the postmaster registers, backends do not have. */
static TimeoutId wakes = MAX_TIMEOUTS;

static bool holds = false;		/* until the transaction ends */
static long statement_left = -1;	/* ms of a procedure; -1: it has all the time */

/* A wait looks round. */
static void
wake(void)
{
	SetLatch(MyLatch);
}

void
htable_commit_hold(void)
{
	if (wakes == MAX_TIMEOUTS)
		wakes = RegisterTimeout(USER_TIMEOUT, wake);
	statement_left = !get_timeout_active(STATEMENT_TIMEOUT) ? -1 :
		TimestampDifferenceMilliseconds(GetCurrentTimestamp(), get_timeout_finish_time(STATEMENT_TIMEOUT));
	disable_timeout(STATEMENT_TIMEOUT, true);
	compat_disable_transaction_timeout();
	htable_session_renew_deadlines();
	/* what has come before counts */
	CHECK_FOR_INTERRUPTS();
	HOLD_INTERRUPTS();
	holds = true;
	enable_timeout_every(wakes, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), WAKE_MS), WAKE_MS);
}

void
htable_commit_let_in(void)
{
	RESUME_INTERRUPTS();
	CHECK_FOR_INTERRUPTS();
	HOLD_INTERRUPTS();
}

void
htable_commit_sent(void)
{
	if (wakes != MAX_TIMEOUTS)
		disable_timeout(wakes, false);
}

void
htable_commit_release(bool committed)
{
	/* an error has let interrupts in already, and has ended the statement */
	if (holds && committed)
	{
		if (statement_left >= 0)
			enable_timeout_after(STATEMENT_TIMEOUT, (int) Max(statement_left, 1));
		htable_session_renew_deadlines();
		RESUME_INTERRUPTS();
	}
	holds = false;
}
