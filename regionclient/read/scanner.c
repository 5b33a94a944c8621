/*
 * scanner.c
 *		rc_scanner: drives a read, whose ranges go to series.c, or to salted.c.
 *
 * Both are state machines; here is the one loop that waits.
 *
 * A public call begins an operation: its clock starts when something has to be
 * sent or waited for.  A call that was interrupted is continued by the next
 * one, with the same clock.
 */
#include "budget.h"
#include "regionclient/cluster/client.h"
#include "regionclient/cluster/registry.h"
#include "readspec.h"
#include "salted.h"
#include "series.h"

struct rc_scanner
{
	rc_child	child;			/* first member: the client closes it by this */
	rc_client  *client;
	rc_readspec spec;
	rc_series  *series;			/* one of the two */
	rc_salted  *salted;
	bool		interrupted;	/* the last call was, or had nothing to hand out yet */
	int64_t		wake;			/* ... and is to be made again by then */
	uint64_t	arrivals;		/* of the client, then */
	bool		failed;			/* only closing is left */
	bool		cancelled;
	rc_scanner_stats stats;
};

static void
scanner_release(rc_child *child)
{
	rc_scanner *scanner = (rc_scanner *) child;

	rc_series_close(scanner->series, scanner->cancelled);
	rc_salted_close(scanner->salted, scanner->cancelled);
	rc_readspec_free(&scanner->spec);
}

rc_status
rc_scanner_open(rc_client *client, const rc_read *read,
				rc_scanner **scanner, rc_error *err)
{
	rc_scanner *new = rc_child_alloc(client, sizeof(rc_scanner), scanner_release);
	rc_status	status;

	*scanner = NULL;
	if (new == NULL)
		return rc_no_memory(err);
	status = rc_readspec_init(&new->spec, client, read, err);
	if (status != RC_OK)
	{
		rc_child_free(client, &new->child);
		return status;
	}
	new->client = client;
	rc_budget_fit(&new->spec, read);
	if (new->spec.salt_buckets > 0)
		new->salted = rc_salted_create(&new->spec, &new->stats);
	else
		new->series = rc_series_create(&new->spec, &new->stats);
	if (new->series == NULL && new->salted == NULL)
	{
		rc_child_free(client, &new->child);
		return rc_no_memory(err);
	}
	*scanner = new;
	return RC_OK;
}

static rc_status
scanner_step(rc_scanner *scanner, bool fresh, const rc_row **row, rc_error *err)
{
	if (scanner->series != NULL)
		return rc_series_step(scanner->series, fresh, row, err);
	return rc_salted_step(scanner->salted, fresh, row, err);
}

/* Before a public call: its clock starts, unless it continues one. */
static rc_status
begin_call(rc_scanner *scanner, bool *fresh, const rc_row **row, rc_error *err)
{
	*row = NULL;
	if (scanner->failed)
		return rc_error_set(err, RC_INVALID, "the scanner has failed before");
	*fresh = !scanner->interrupted;
	return RC_OK;
}

static rc_status
end_call(rc_scanner *scanner, rc_status status)
{
	scanner->interrupted = status == RC_INTERRUPTED || status == RC_AGAIN;
	scanner->failed = status != RC_OK && !scanner->interrupted;
	return status;
}

rc_status
rc_scanner_next(rc_scanner *scanner, const rc_row **row, rc_error *err)
{
	bool		fresh = true;
	rc_status	status = begin_call(scanner, &fresh, row, err);

	if (status != RC_OK)
		return status;
	while ((status = scanner_step(scanner, fresh, row, err)) == RC_AGAIN)
	{
		fresh = false;
		status = rc_client_wait(scanner->client, err);
		if (status != RC_OK)
			break;
	}
	return end_call(scanner, status);
}

rc_status
rc_scanner_poll(rc_scanner *scanner, const rc_row **row, rc_error *err)
{
	bool		fresh = true;
	rc_status	status = begin_call(scanner, &fresh, row, err);

	if (status != RC_OK)
		return status;
	status = scanner_step(scanner, fresh, row, err);
	if (status == RC_AGAIN)
	{
		rc_client_wanted(scanner->client);
		rc_client_pump(scanner->client);
		status = scanner_step(scanner, false, row, err);
	}
	if (status == RC_AGAIN)
	{
		scanner->wake = rc_client_wanted(scanner->client);
		scanner->arrivals = scanner->client->arrivals;
	}
	return end_call(scanner, status);
}

rc_status
rc_scanner_watch(rc_scanner *scanner, int *fd, rc_error *err)
{
	bool		arrived = scanner->arrivals != scanner->client->arrivals;

	*fd = scanner->client->epoll_fd;
	return rc_client_arm(scanner->client, arrived ? 0 : scanner->wake, err);
}

uint64_t
rc_scanner_stretch(const rc_scanner *scanner)
{
	return scanner->series != NULL ? rc_series_stretch(scanner->series) : 0;
}

void
rc_scanner_get_stats(const rc_scanner *scanner, rc_scanner_stats *stats)
{
	*stats = scanner->stats;
}

void
rc_scanner_close(rc_scanner *scanner, bool cancelled)
{
	if (scanner == NULL)
		return;
	if (cancelled && scanner->client->snapshot == NULL)
		rc_registry_stop(scanner->client->registry);
	scanner->cancelled = cancelled;
	rc_child_free(scanner->client, &scanner->child);
}
