/*
 * commit_hold.c
 *		Manages timeouts and interrupts while COMMIT writes.
 *
 * Once the first row is sent, a cancel would leave the transaction partly written.  So interrupts are held until
 * the local commit: unless a wait stalls, a cancel is too late, as in PostgreSQL's own commit.  The statement and
 * transaction timeouts are disabled for the same reason.  A procedure continues after its COMMIT with the time that
 * its statement had left before.
 */
#include "commit.h"

#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/latch.h"

/* Interval at which COMMIT, while it waits for HBase, wakes up to check for a cancel. */
#define CANCEL_CHECK_INTERVAL_MS	250

/* The wake-up timer.  It is registered at first use, since backends do not inherit the postmaster's timeouts. */
static TimeoutId wake_timer = MAX_TIMEOUTS;

static bool holds_interrupts = false;	/* Interrupts are held until the transaction ends. */
static long statement_left_ms = -1;	/* Rest of the statement timeout; -1 if there is none. */

/* Timer handler: wakes the current wait, so that it checks for a cancel. */
static void
wake_to_check_for_cancel(void)
{
	SetLatch(MyLatch);
}

void
htable_commit_hold_interrupts(void)
{
	Assert(!holds_interrupts);
	if (wake_timer == MAX_TIMEOUTS)
		wake_timer = RegisterTimeout(USER_TIMEOUT, wake_to_check_for_cancel);
	if (get_timeout_active(STATEMENT_TIMEOUT))
		statement_left_ms = TimestampDifferenceMilliseconds(GetCurrentTimestamp(),
															get_timeout_finish_time(STATEMENT_TIMEOUT));
	else
		statement_left_ms = -1;
	disable_timeout(STATEMENT_TIMEOUT, true);
	compat_disable_transaction_timeout();
	htable_session_renew_deadlines();
	/* A cancel that has arrived before this point still takes effect. */
	CHECK_FOR_INTERRUPTS();
	HOLD_INTERRUPTS();
	holds_interrupts = true;
	enable_timeout_every(wake_timer, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), CANCEL_CHECK_INTERVAL_MS),
						 CANCEL_CHECK_INTERVAL_MS);
}

void
htable_commit_process_interrupts(void)
{
	RESUME_INTERRUPTS();
	CHECK_FOR_INTERRUPTS();
	HOLD_INTERRUPTS();
}

void
htable_commit_stop_wakeups(void)
{
	htable_host_commit_is_writing = false;
	if (wake_timer != MAX_TIMEOUTS)
		disable_timeout(wake_timer, false);
}

void
htable_commit_resume_interrupts(bool committed)
{
	/* After an error, PostgreSQL has already resumed interrupts and ended the statement. */
	if (holds_interrupts && committed)
	{
		if (statement_left_ms >= 0)
			enable_timeout_after(STATEMENT_TIMEOUT, (int) Max(statement_left_ms, 1));
		htable_session_renew_deadlines();
		/* A cancel has come too late, and its error would deny the commit.  It still ends a procedure. */
		if (!SPI_inside_nonatomic_context())
			QueryCancelPending = false;
		RESUME_INTERRUPTS();
	}
	holds_interrupts = false;
}
