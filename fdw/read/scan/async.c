/*
 * async.c
 *		Scans below an asynchronous Append, which lets them wait together.
 *
 * A request for a row runs the scan with fetches that do not wait.  When there
 * is nothing yet the request is pending, and Append waits for the descriptors of
 * all pending scans.  Scans of one server share a descriptor of the client's,
 * which a wait event set takes once only, so each scan has a duplicate, kept as
 * long as it runs.
 *
 * Each part of a scan that may wait can say "nothing yet" and be asked again, so
 * filters, shapes and rows found by time need no second form.  The option
 * async_capable is on by default: scans share what they wait for, so none is
 * slower for it.
 *
 * An Append waits only when no scan has a row.  As long as one has, the others are
 * looked after now and then, so that their servers work too.
 *
 * Of an Append with many partitions only some scans run at a time, since each
 * holds answers in memory; the next one begins when one has ended.
 */
#include "scan.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "executor/execAsync.h"
#include "miscadmin.h"
#include "storage/fd.h"

/* Rows of some scans after which the others are looked at. */
#define ROWS_IN_A_ROW	64

typedef struct HtableAsync
{
	int			fd;				/* The Append waits for this descriptor; it is -1 until then. */
	AsyncRequest *running[HTABLE_ASYNC_SCANS];	/* The first scan below an Append lists those that run. */
	AsyncRequest **place;		/* This is the scan's entry in that list, or NULL. */
} HtableAsync;

static HtableScan *
scan_of(const AsyncRequest *areq)
{
	return castNode(ForeignScanState, areq->requestee)->fdw_state;
}

static bool
is_ours(const AsyncRequest *areq)
{
	return htable_is_ours(castNode(ForeignScanState, areq->requestee)->fdwroutine);
}

static HtableAsync *
async_of(const AsyncRequest *areq)
{
	HtableScan *scan = scan_of(areq);

	if (scan->async == NULL)
	{
		scan->async = MemoryContextAllocZero(GetMemoryChunkContext(scan), sizeof(HtableAsync));
		scan->async->fd = -1;
	}
	return scan->async;
}

void
htable_async_leave(HtableAsync *async)
{
	if (async->place != NULL)
		*async->place = NULL;
	async->place = NULL;
	if (async->fd < 0)
		return;
	close(async->fd);
	ReleaseExternalFD();
	async->fd = -1;
}

/* The scans of ours below the same Append that run are noted in the first one; NULL: a free place. */
static AsyncRequest **
running_of(const AsyncRequest *areq)
{
	AppendState *append = castNode(AppendState, areq->requestor);
	int			i = -1;

	do
		i = bms_next_member(append->as_asyncplans, i);
	while (!is_ours(append->as_asyncrequests[i]));
	return async_of(append->as_asyncrequests[i])->running;
}

/* A free place, NULL: no other scan may begin. */
static AsyncRequest **
free_place(const AsyncRequest *areq)
{
	AppendState *append = castNode(AppendState, areq->requestor);
	AsyncRequest **running = running_of(areq);

	for (int i = 0; i < HTABLE_ASYNC_SCANS; i++)
	{
		/* left before its end by an Append that has other partitions since */
		if (running[i] != NULL &&
			!bms_is_member(running[i]->request_index, append->as_valid_asyncplans))
			htableReScanForeignScan(castNode(ForeignScanState, running[i]->requestee));
		if (running[i] == NULL)
			return &running[i];
	}
	return NULL;
}

static void
look_after_others(const AsyncRequest *areq)
{
	static int	rows;
	AsyncRequest **running;

	if (++rows % ROWS_IN_A_ROW != 0)
		return;
	running = running_of(areq);
	for (int i = 0; i < HTABLE_ASYNC_SCANS; i++)
	{
		HtableSource *awaited = running[i] != NULL ? scan_of(running[i])->row.awaited : NULL;

		if (awaited != NULL)
			awaited->ops->prefetch(awaited);
	}
}

/* The next row, which quals and projection have been applied to, the end, or nothing yet. */
static void
produce(AsyncRequest *areq)
{
	HtableScan *scan = scan_of(areq);
	HtableAsync *async = async_of(areq);
	TupleTableSlot *slot;

	scan->row.no_wait = true;
	slot = areq->requestee->ExecProcNodeReal(areq->requestee);
	scan->row.no_wait = false;
	if (scan->state == HTABLE_RUN_OPEN && async->place == NULL && (async->place = free_place(areq)) != NULL)
		*async->place = areq;
	if (TupIsNull(slot) && scan->row.awaited != NULL)
		ExecAsyncRequestPending(areq);
	else
		ExecAsyncRequestDone(areq, slot);
}

/* Begins a scan that had to wait for its turn. */
static void
begin_late(AsyncRequest *areq)
{
	areq->callback_pending = false;
	produce(areq);
	if (areq->callback_pending)
		return;
	ExecAsyncResponse(areq);
	/* our caller counts no rows */
	if (areq->requestee->instrument != NULL)
		InstrUpdateTupleCount(areq->requestee->instrument, TupIsNull(areq->result) ? 0.0 : 1.0);
}

/*
 * Begins scans for which there is a place, when one has ended.  Not while the
 * Append waits, since a scan that is polled lets in what others wait for; and not
 * when it is about to begin anew, before which newer releases of PostgreSQL wait
 * for all that was asked for.
 */
static void
begin_others(const AsyncRequest *areq)
{
	AppendState *append = castNode(AppendState, areq->requestor);
	int			i = -1;

	if (scan_of(areq)->state == HTABLE_RUN_OPEN || append->ps.chgParam != NULL)
		return;
	while ((i = bms_next_member(append->as_valid_asyncplans, i)) >= 0)
	{
		AsyncRequest *other = append->as_asyncrequests[i];

		if (!other->callback_pending || !is_ours(other) || scan_of(other)->state != HTABLE_RUN_NEW)
			continue;
		if (free_place(areq) == NULL)
			return;
		begin_late(other);
	}
}

void
htableForeignAsyncRequest(AsyncRequest *areq)
{
	if (scan_of(areq)->state == HTABLE_RUN_NEW && free_place(areq) == NULL)
		ExecAsyncRequestPending(areq);
	else
	{
		produce(areq);
		begin_others(areq);
	}
	look_after_others(areq);
}

/* The descriptor that Append is to wait for. */
static int
watch(HtableScan *scan)
{
	int			fd = scan->row.awaited->ops->watch(scan->row.awaited);

	if (scan->async->fd >= 0)
		return scan->async->fd;
	if (!htable_descriptors_acquire(NULL, false))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
				 errmsg("out of file descriptors for foreign table \"%s\"", scan->desc.mapping->relname)));
	scan->async->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (scan->async->fd < 0)
	{
		int			error = errno;

		ReleaseExternalFD();
		errno = error;
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
				 errmsg("could not duplicate a file descriptor for foreign table \"%s\": %m",
						scan->desc.mapping->relname)));
	}
	/* Making room for the descriptor may have received what the source waits for. */
	scan->row.awaited->ops->watch(scan->row.awaited);
	return scan->async->fd;
}

/* Will a scan that has not begun get its turn by waiting?  Not when no other is waited for. */
static bool
may_wait(const AsyncRequest *areq)
{
	AsyncRequest **running = running_of(areq);

	if (free_place(areq) != NULL)
		return false;
	for (int i = 0; i < HTABLE_ASYNC_SCANS; i++)
	{
		if (running[i]->callback_pending)
			return true;
	}
	return false;
}

void
htableForeignAsyncConfigureWait(AsyncRequest *areq)
{
	HtableScan *scan = scan_of(areq);
	AppendState *append = castNode(AppendState, areq->requestor);

	/* what was peeked at has arrived since, so the descriptor is readable at once */
	if (scan->state != HTABLE_RUN_NEW)
		AddWaitEventToSet(append->as_eventset, WL_SOCKET_READABLE, watch(scan), NULL, areq);
	else if (!may_wait(areq))
	{
		/* is to be asked again, if the Append still wants it */
		areq->callback_pending = false;
		append->as_needrequest = bms_add_member(append->as_needrequest, areq->request_index);
	}
}

void
htableForeignAsyncNotify(AsyncRequest *areq)
{
	produce(areq);
	begin_others(areq);
}
