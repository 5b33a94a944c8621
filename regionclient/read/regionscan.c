/*
 * regionscan.c
 *		Reads one range of keys by region scanners, region after region.
 *
 * Two things go on side by side: rows of answers that are here are given out
 * (scanrows.c), and the answer after them is on its way (`call`).  Errors of
 * that call are looked at when all rows before it are out, so the resume point
 * is always behind the last row given out.
 *
 * The first answer has few rows and the next ones have more: so LIMIT 1 is one
 * round trip, and a long scan soon gets wide answers.
 *
 * Invariants:
 *	- Where to open next is known to scanplace.c.  Only rows that were given out
 *	  count for it, not those that wait here.
 *	- One call per scanner at a time; a next is sent again only when the server
 *	  said that it was not run.  After anything else: a new scanner.
 *	- Boundaries are our duty: the server scans any rows of its region.
 *	- A reversed scanner is asked once.  A flush can make an open one skip a row,
 *	  so none is left open between answers, and reversecheck.c verifies slow ones.
 *	  That costs the look ahead within a region, and heartbeats, which servers send
 *	  only to clients that take rows in pieces.
 * Upstream: AsyncScanSingleRegionRpcRetryingCaller, AsyncClientScanner,
 * RSRpcServices.scan.
 */
#include "regionscan.h"

#include <stdio.h>
#include <string.h>

#include "budget.h"
#include "regionclient/cluster/metakeys.h"
#include "regionclient/cluster/region_call.h"
#include "reversecheck.h"
#include "scanend.h"
#include "scanmessage.h"
#include "scanplace.h"
#include "scanrows.h"
#include "regionclient/base/status.h"

/* Rows of the first answer, and growth from answer to answer; then bytes decide. */
#define FIRST_ROWS		100
#define ROWS_GROWTH		8
#define MOST_ROWS		INT32_MAX

/* A scan limited to so few rows is short: read without streaming, no look ahead. */
#define SHORT_LIMIT		100

/* An answer is quick when it takes so small a part of rpc_timeout. */
#define QUICK_PART		20

typedef enum scan_phase
{
	SCAN_OPEN,					/* locate, then open */
	SCAN_NEXT,					/* the scanner is open: ask for more */
	SCAN_WAIT,					/* `call`, or send_error when it could not be sent */
	SCAN_END					/* no answer follows */
} scan_phase;

struct rc_regionscan
{
	rc_client  *client;
	const rc_readspec *spec;
	rc_range	range;
	rc_range	asked;			/* of the servers: the same, but for hbase:meta */
	rc_buf		asked_stop;
	rc_scanner_stats *stats;
	bool		reversed;
	bool		limited;
	uint64_t	left;			/* rows still wanted, when limited */

	scan_phase	phase;
	rc_scanplace place;
	rc_locate	locate;
	rc_region  *region;			/* of the scanner */
	rc_call    *call;
	bool		call_opens;
	bool		reopens;		/* the next scanner is of the same region */
	rc_error	send_error;
	bool		scanner_open;	/* on the server, as far as we know */
	uint64_t	scanner_id;
	uint64_t	next_seq;
	size_t		fetch_bytes;	/* wanted in one answer */
	size_t		received;
	uint32_t	rows_wanted;
	uint32_t	limit_sent;		/* rows after which the server was to end the scan; 0: none */
	bool		marked;			/* the last row of the scanner came as one that may go on */
	bool		quick;			/* the last answer was */
	rc_budget_scanner budget;

	rc_scan_answer parsed;		/* the last answer that came */
	rc_scanrows rows;
	rc_reversecheck check;		/* while it holds a response, the scanner above is the one that verifies it */
};

/* ----- where to go on ----- */

static rc_place
resume_place(const rc_regionscan *scan)
{
	return rc_scanplace_resume(&scan->place, scan->rows.has_last ? &scan->rows.last : NULL);
}

/* The region is done: moves to the next one.  False: out of memory. */
static bool
leave_region(rc_regionscan *scan)
{
	bool		over;

	if (!rc_scanplace_leave(&scan->place, scan->region, &over))
		return false;
	scan->phase = over ? SCAN_END : SCAN_OPEN;
	return true;
}

/* ----- requests ----- */

static bool
is_short(const rc_regionscan *scan)
{
	return scan->limited && scan->left <= SHORT_LIMIT;
}

/* Returns whether a flush can make the scanner skip a row.  The default encoding of hbase:meta prevents that. */
static bool
needs_check(const rc_regionscan *scan)
{
	return scan->reversed && !scan->spec->meta;
}

/* Rows of a limit that are not here yet. */
static uint64_t
rows_to_ask(const rc_regionscan *scan)
{
	return scan->left > scan->rows.waiting_rows ? scan->left - scan->rows.waiting_rows : 0;
}

static bool
has_enough(const rc_regionscan *scan)
{
	return scan->limited && rows_to_ask(scan) == 0;
}

/*
 * Heartbeats are for scans that may go on for long without a row.  Servers look
 * at the clock four times a row for them, a tenth of what a scan costs, so a
 * scan that passes over no rows does without while its answers are quick.
 * Should one be late all the same, by masses of deleted rows, the scan goes on
 * from where it was, with heartbeats to its end.
 */
static bool
wants_heartbeats(const rc_regionscan *scan, bool opens)
{
	return opens || scan->spec->reopens || !scan->spec->dense || !scan->quick || scan->stats->timeouts > 0;
}

/* What open and next have in common. */
static void
fill_request(rc_regionscan *scan, Htable__Wire__ScanRequest *request, bool opens)
{
	uint64_t	ask = scan->limited ? rows_to_ask(scan) : scan->rows_wanted;

	request->has_track_scan_metrics = true;
	request->track_scan_metrics = !scan->spec->omits_metrics || needs_check(scan);
	if (scan->check.held != NULL)
	{
		request->has_number_of_rows = true;
		request->number_of_rows = MOST_ROWS;
		return;
	}
	if (scan->spec->first_rows > 0 && ask > scan->rows_wanted)
		ask = scan->rows_wanted;
	if (scan->spec->sampled_rows > 0 && ask > scan->spec->sampled_rows)
		ask = scan->spec->sampled_rows;
	if (ask > MOST_ROWS)
		ask = MOST_ROWS;
	request->has_number_of_rows = true;
	/* a scanner that is to be replaced only completes its row */
	request->number_of_rows = !opens && scan->budget.is_streaming ? 1 : (uint32_t) ask;

	/* reversed scanners end with their answer (take_answer), which must be whole rows then */
	request->has_client_handles_partials = true;
	request->client_handles_partials = !scan->reversed;
	request->has_client_handles_heartbeats = true;
	request->client_handles_heartbeats = wants_heartbeats(scan, opens);
	request->has_limit_of_rows = scan->limited;
	request->limit_of_rows = (uint32_t) ask;
	scan->limit_sent = scan->limited ? (uint32_t) ask : 0;
	if (scan->rows_wanted < MOST_ROWS / ROWS_GROWTH)
		scan->rows_wanted *= scan->spec->sampled_rows > 0 ? 2 : ROWS_GROWTH;
	if (scan->rows_wanted > 10000)
		scan->rows_wanted = MOST_ROWS;
}

/* Sends; what goes wrong is kept for when the answer would be looked at. */
static void
send(rc_regionscan *scan, rc_retry *retry, const Htable__Wire__ScanRequest *message)
{
	rc_request	request = {0};

	RC_ASSERT(scan->call == NULL);
	request.method = "Scan";
	request.kind = scan->call_opens ? RC_WAIT_SCAN_OPEN : RC_WAIT_SCAN_NEXT;
	request.param = &message->base;
	request.priority = scan->region->meta ? RC_PRIORITY_SYSTEM : RC_PRIORITY_NORMAL;
	scan->phase = SCAN_WAIT;
	if (rc_region_send(scan->region, RC_CLIENT_SERVICE, &request, retry, &scan->call, &scan->send_error) == RC_OK)
		scan->stats->rpcs += !rc_reversecheck_asks_read_point(&scan->check);
}

static void
send_open(rc_regionscan *scan, rc_retry *retry)
{
	Htable__Wire__ScanRequest request = HTABLE__WIRE__SCAN_REQUEST__INIT;
	Htable__Wire__RegionSpecifier region = rc_region_specifier(scan->region->name);
	rc_scanmessage message;
	rc_place	at = resume_place(scan);

	rc_scanmessage_fill(&message, &scan->place, scan->region, &at, is_short(scan));
	message.scan.has_max_result_size = true;
	message.scan.max_result_size = rc_min(scan->fetch_bytes, scan->client->config.max_response_size);
	rc_budget_open_scanner(&scan->budget, &message.scan);
	fill_request(scan, &request, true);
	request.region = &region;
	request.scan = &message.scan;
	if (scan->check.held != NULL)
		rc_reversecheck_request(&scan->check, &scan->asked, &request);
	else
	{
		scan->check.opened = rc_client_now(scan->client);
		scan->stats->regions += !scan->reopens;
		scan->reopens = false;
	}
	scan->call_opens = true;
	scan->marked = false;
	scan->next_seq = 0;
	send(scan, retry, &request);
}

static void
send_next(rc_regionscan *scan, rc_retry *retry)
{
	Htable__Wire__ScanRequest request = HTABLE__WIRE__SCAN_REQUEST__INIT;

	fill_request(scan, &request, false);
	request.has_scanner_id = true;
	request.scanner_id = scan->scanner_id;
	request.has_next_call_seq = true;
	request.next_call_seq = scan->next_seq++;
	scan->call_opens = false;
	send(scan, retry, &request);
}

static rc_link *
region_link(const rc_regionscan *scan)
{
	const rc_server_name *server = &scan->region->server->name;

	return rc_link_find(scan->client, server->host, server->port, RC_CLIENT_SERVICE);
}

static void
close_scanner(rc_regionscan *scan)
{
	rc_link    *link = scan->scanner_open ? region_link(scan) : NULL;

	if (link != NULL)
		rc_scanend_send(link, scan->client, scan->scanner_id);
	scan->scanner_open = false;
}

/* ----- answers ----- */

/*
 * Rows came together with "the scan is over".  That is so when the limit is
 * reached; if it is not, our counts differ, and we rather ask once more.  Nor is
 * it where some of the rows may not be wanted.
 */
static bool
is_over(const rc_regionscan *scan)
{
	const rc_scan_answer *parsed = &scan->parsed;

	return !parsed->more_results && scan->limited && scan->spec->accept == NULL &&
		scan->rows.waiting_rows + parsed->partial >= scan->left;
}

/* Counts as progress, for the clock and the tries.  Returns whether the response has shown any. */
static bool
note_progress(rc_regionscan *scan, rc_retry *retry)
{
	const rc_scan_answer *parsed = &scan->parsed;
	bool		followed = !scan->rows.tail_partial && !scan->budget.reads_one_row &&
		(parsed->nresults == 0 || scan->spec->reopens) && rc_scanplace_follow(&scan->place, scan->region, parsed->cursor);
	bool		has_progress = followed || parsed->nresults > 0 || !parsed->more_results || !parsed->more_in_region;

	if (has_progress)
		rc_retry_progress(retry);
	else if (!scan->call_opens)
		rc_retry_restart(retry);
	return has_progress;
}

/* Is the open scanner to be replaced after this response? */
static bool
needs_new_scanner(rc_regionscan *scan, bool has_progress)
{
	if (needs_check(scan))
		return scan->parsed.nresults > 0 || !scan->scanner_open;
	return rc_budget_replaces_scanner(&scan->budget, &scan->place, &scan->parsed, has_progress,
									  scan->rows.tail_partial);
}

/*
 * May a scan end with an answer without rows?  Its limit comes with rows, and no
 * filter of ours ends one.  But the last row wanted may have come as one that may
 * go on: asked for more, the server finds another row, counts the one before as
 * complete, and the limit as reached.
 */
static bool
may_end_empty(const rc_regionscan *scan)
{
	return scan->marked && scan->limit_sent == 1;
}

/* What the answer says of its scanner. */
static rc_status
take_message(rc_regionscan *scan, rc_call *call, bool opened, rc_error *err)
{
	rc_scan_answer *parsed = &scan->parsed;
	rc_status	status = rc_scan_answer_parse(parsed, call->response.message,
											  call->response.cells.len, err);

	if (status != RC_OK)
		return status;
	/* the scanner that fetches a read point is closed by its own request */
	scan->scanner_open = parsed->more_results && parsed->more_in_region &&
		!rc_reversecheck_asks_read_point(&scan->check);
	scan->region->is_long = scan->region->is_long || parsed->heartbeat;
	if (opened && parsed->has_scanner_id)
		scan->scanner_id = parsed->scanner_id;
	else if (opened && scan->scanner_open)
		return rc_error_set(err, RC_PROTOCOL, "response to Scan has no scanner id");
	if (!parsed->more_results && parsed->nresults == 0 && !may_end_empty(scan) && scan->check.held == NULL)
		return rc_error_set(err, RC_PROTOCOL, "server ended a scan that is not at its end");
	return RC_OK;
}

/* Queues the rows of the response in scan->parsed, and decides on the next request.  Takes ownership of its call. */
static rc_status
queue_rows(rc_regionscan *scan, rc_call *call, rc_retry *retry, rc_error *err)
{
	rc_scan_answer *parsed = &scan->parsed;
	uint64_t	waiting = scan->rows.waiting_rows;
	bool		has_progress;

	if (parsed->nresults > 0)
		scan->marked = parsed->partial;
	if (!rc_scanrows_push(&scan->rows, call, scan->region, parsed, !scan->scanner_open))
	{
		rc_call_free(call);
		return rc_no_memory(err);
	}
	rc_call_tell(call, scan->rows.waiting_rows - waiting);
	has_progress = note_progress(scan, retry);
	if (is_over(scan))
		scan->phase = SCAN_END;
	else if (!parsed->more_results)
		scan->phase = SCAN_OPEN;
	else if (parsed->more_in_region && needs_new_scanner(scan, has_progress))
	{
		close_scanner(scan);
		scan->reopens = true;
		scan->phase = SCAN_OPEN;
	}
	else if (parsed->more_in_region)
		scan->phase = SCAN_NEXT;
	else if (scan->budget.reads_one_row)
	{
		scan->reopens = true;
		scan->phase = SCAN_OPEN;
		if (!rc_scanplace_pass_cursor(&scan->place))
			return rc_no_memory(err);
	}
	else if (!leave_region(scan))
		return rc_no_memory(err);
	return RC_OK;
}

/* Continues the verification of a reverse scan's response with the verdict on the verifying scanner's response. */
static rc_status
continue_check(rc_regionscan *scan, rc_reverse_verdict verdict, rc_retry *retry, rc_error *err)
{
	rc_call    *held = scan->check.held;
	rc_status	status;

	/* a verification that fails again and again must run into the timeout */
	if (!scan->check.has_discarded)
		rc_retry_restart(retry);
	if (verdict == RC_REVERSE_ACCEPT)
	{
		status = rc_reversecheck_accept(&scan->check, &scan->parsed, err);
		return status != RC_OK ? status : queue_rows(scan, held, retry, err);
	}
	if (verdict == RC_REVERSE_NEXT)
	{
		send_next(scan, retry);
		return RC_OK;
	}
	close_scanner(scan);
	if (verdict == RC_REVERSE_OPEN)
	{
		send_open(scan, retry);
		return RC_OK;
	}
	/* call_failed does the rest */
	rc_error_set(&scan->send_error, RC_SCANNER_RESET, "rows of a reverse scan could not be read again");
	scan->reopens = true;
	return RC_OK;
}

/* Adds the response in scan->parsed to the statistics and to the budget. */
static rc_status
count_response(rc_regionscan *scan, rc_call *call, rc_error *err)
{
	/* the size of the metrics varies with the times in them */
	call->size -= rc_min(rc_scan_answer_metrics_size(&scan->parsed), call->size);
	if (!rc_reversecheck_asks_read_point(&scan->check))
		scan->stats->bytes += call->size;
	call->examined = rc_scan_answer_examined(&scan->parsed);
	scan->stats->examined += call->examined;
	return rc_budget_charge(scan->spec, call->examined, err);
}

static rc_status
take_answer(rc_regionscan *scan, rc_retry *retry, rc_error *err)
{
	rc_call    *call = scan->call;
	rc_status	status;

	scan->call = NULL;
	scan->received += call->size;
	scan->quick = rc_client_now(scan->client) - call->sent < scan->client->config.rpc_timeout / QUICK_PART;
	status = take_message(scan, call, scan->call_opens, err);
	if (status == RC_OK)
		status = count_response(scan, call, err);
	if (status == RC_OK && scan->check.held != NULL)
	{
		rc_reverse_verdict verdict = rc_reversecheck_judge(&scan->check, &scan->parsed, call->response.cells);

		rc_call_free(call);
		return continue_check(scan, verdict, retry, err);
	}
	if (status == RC_OK && needs_check(scan))
		status = rc_reversecheck_hold(&scan->check, scan->spec, call, &scan->parsed, err);
	if (status != RC_OK)
	{
		rc_call_free(call);
		return status;
	}
	return scan->check.held != NULL ? continue_check(scan, RC_REVERSE_OPEN, retry, err) :
		queue_rows(scan, call, retry, err);
}

/* ----- failures ----- */

/* The server has, or may have, the scanner of a next that failed so. */
static bool
may_be_alive(rc_status status)
{
	return status != RC_SCANNER_UNKNOWN && status != RC_SCANNER_RESET &&
		status != RC_RPC_TIMEOUT && rc_status_lookup(status)->action != RC_RELOCATE;
}

/* RC_AGAIN: to be tried again. */
static rc_status
call_failed(rc_regionscan *scan, rc_retry *retry, rc_error *err)
{
	rc_error	why = scan->call != NULL ? scan->call->error : scan->send_error;

	rc_call_free(scan->call);
	scan->call = NULL;
	scan->stats->retries++;
	if ((!scan->call_opens || scan->check.held != NULL) && (why.status == RC_QUEUE_FULL || why.status == RC_THROTTLED))
	{
		/* not run: the same request again */
		scan->next_seq -= !scan->call_opens;
		scan->phase = SCAN_NEXT;
		return rc_retry_failed(retry, &why, err);
	}
	if (!scan->call_opens && may_be_alive(why.status))
		close_scanner(scan);
	scan->scanner_open = false;
	rc_reversecheck_discard(&scan->check);
	scan->stats->timeouts += why.status == RC_RPC_TIMEOUT;
	rc_locate_learn(scan->region, &why, retry);
	rc_scanrows_drop_partial(&scan->rows);
	scan->phase = SCAN_OPEN;
	return rc_retry_failed(retry, &why, err);
}

/* ----- fetching ----- */

/* Locates the region of the resume point and opens a scanner there. */
static rc_status
step_open(rc_regionscan *scan, rc_retry *retry, rc_error *err)
{
	rc_place	at = resume_place(scan);
	rc_locate_mode mode = RC_LOCATE_AT;
	rc_region  *region;
	rc_status	status;

	if (rc_scanplace_is_end(&scan->place, &at))
	{
		scan->phase = SCAN_END;
		return RC_OK;
	}
	if (scan->reversed && (at.unbounded || !at.inclusive))
		mode = RC_LOCATE_BEFORE;
	else if (scan->place.starts_region && (!is_short(scan) || scan->region != NULL))
		mode = RC_LOCATE_RUN;
	scan->locate.ahead = rc_readspec_ahead(scan->spec, &scan->range, scan->region != NULL);
	status = rc_locate_step(&scan->locate, scan->spec->table,
							at.unbounded ? rc_bytes_of(NULL, 0) : at.key, mode, retry, &region, err);
	if (status != RC_OK)
		return status;
	rc_region_unref(scan->region);
	scan->region = region;
	if (scan->spec->skips_silent && rc_server_is_skipped(region->server, scan->spec->patience))
		return rc_error_set(err, RC_OPERATION_TIMEOUT, "server did not answer in time");
	send_open(scan, retry);
	return RC_OK;
}

static rc_status
step_next(rc_regionscan *scan, rc_retry *retry, rc_error *err)
{
	rc_status	status = rc_retry_ready(retry, err);

	if (status == RC_OK && scan->check.held != NULL && !scan->scanner_open)
		send_open(scan, retry);
	else if (status == RC_OK)
		send_next(scan, retry);
	return status;
}

static bool
call_succeeded(const rc_regionscan *scan)
{
	return scan->call != NULL && scan->call->done && scan->call->status == RC_OK;
}

static rc_status
step_wait(rc_regionscan *scan, rc_retry *retry, rc_error *err)
{
	rc_status	status;

	if (scan->call != NULL && !scan->call->done)
	{
		rc_client_want(scan->client, rc_retry_deadline(retry),
					   rc_call_wait_kind(scan->call));
		return RC_AGAIN;
	}
	if (call_succeeded(scan))
		return take_answer(scan, retry, err);
	status = call_failed(scan, retry, err);
	return status == RC_AGAIN ? RC_OK : status;
}

bool
rc_regionscan_can_ask(const rc_regionscan *scan)
{
	if (has_enough(scan))
		return false;
	/* a small answer may have been enough */
	if (scan->rows.items != NULL &&
		(scan->spec->one_by_one || (scan->spec->first_rows > 0 && scan->rows_wanted < MOST_ROWS)))
		return false;
	return scan->phase == SCAN_NEXT || (scan->phase == SCAN_OPEN && scan->rows.items == NULL);
}

static rc_status
advance(rc_regionscan *scan, rc_retry *retry, bool ask, rc_error *err)
{
	rc_status	status = RC_OK;

	while (status == RC_OK)
	{
		if (scan->phase == SCAN_WAIT)
		{
			/* rows first: where to go on after a failure depends on them */
			if (scan->rows.items != NULL && scan->call == NULL)
				break;
			if (scan->rows.items != NULL && scan->call->done && !call_succeeded(scan))
				break;
			status = step_wait(scan, retry, err);
		}
		else if (!ask || !rc_regionscan_can_ask(scan))
			break;
		else if ((status = rc_budget_charge(scan->spec, 0, err)) != RC_OK)
			break;
		else if (scan->phase == SCAN_OPEN)
		{
			status = step_open(scan, retry, err);
			ask = scan->phase != SCAN_WAIT;
		}
		else
		{
			status = step_next(scan, retry, err);
			ask = false;
		}
	}
	return status;
}

/* The contents of an answer were at fault; it may be hbase:meta that lied. */
static void
blame(rc_regionscan *scan, const rc_region *region, rc_error *err)
{
	if (region == NULL || (err->status != RC_PROTOCOL && err->status != RC_TOO_LARGE))
		return;
	rc_link_blame(scan->client, region->server->name.host, region->server->name.port, err);
	if (err->status == RC_PROTOCOL && !scan->spec->meta)
		rc_regions_evict(scan->client->regions, region);
}

/* The scan's time is up.  If the server of its region is the reason, other ranges need not wait for that. */
static void
skip_server(const rc_regionscan *scan, const rc_error *err)
{
	rc_server  *server = scan->region->server;
	char		name[sizeof(err->server)];

	snprintf(name, sizeof(name), "%s:%u", server->name.host, server->name.port);
	if (strcmp(name, err->server) == 0)
		rc_server_skip(server, err->elapsed);
}

rc_status
rc_regionscan_advance(rc_regionscan *scan, rc_retry *retry, bool ask, rc_error *err)
{
	rc_status	status = advance(scan, retry, ask, err);

	if (status != RC_OK && status != RC_AGAIN)
		blame(scan, scan->region, err);
	if (status == RC_OPERATION_TIMEOUT && scan->spec->skips_silent && scan->region != NULL)
		skip_server(scan, err);
	return status;
}

void
rc_regionscan_limit_answers(rc_regionscan *scan, size_t bytes)
{
	scan->fetch_bytes = bytes;
}

size_t
rc_regionscan_received(const rc_regionscan *scan)
{
	return scan->received;
}

size_t
rc_regionscan_load(const rc_regionscan *scan)
{
	size_t		load = scan->rows.waiting_bytes;

	if (scan->call != NULL)
		load += scan->call->done ? scan->call->size : scan->fetch_bytes;
	return load;
}

size_t
rc_regionscan_waiting(const rc_regionscan *scan)
{
	return scan->rows.waiting_bytes;
}

/* ----- rows ----- */

rc_status
rc_regionscan_row(rc_regionscan *scan, const rc_row **row, rc_error *err)
{
	rc_status	status;

	*row = NULL;
	if (scan->limited && scan->left == 0)
		return RC_OK;
	do
	{
		status = rc_scanrows_next(&scan->rows, row, err);
	} while (status == RC_OK && *row != NULL && !rc_readspec_accepts(scan->spec, *row));
	if (status != RC_OK)
		blame(scan, rc_scanrows_region(&scan->rows), err);
	else if (*row != NULL && scan->limited)
		scan->left--;
	return status;
}

void
rc_regionscan_blame(rc_regionscan *scan, rc_error *err)
{
	blame(scan, rc_scanrows_region(&scan->rows), err);
}

rc_status
rc_regionscan_turn(rc_regionscan *scan, rc_error *err)
{
	return rc_scanrows_turn(&scan->rows, err);
}

bool
rc_regionscan_has_rows(const rc_regionscan *scan)
{
	return scan->rows.items != NULL && !(scan->limited && scan->left == 0);
}

bool
rc_regionscan_working(const rc_regionscan *scan)
{
	return scan->phase != SCAN_END;
}

bool
rc_regionscan_ended(const rc_regionscan *scan)
{
	return (scan->limited && scan->left == 0) ||
		(scan->phase == SCAN_END && scan->rows.items == NULL);
}

/* ----- making and closing ----- */

/* Rows to ask for at first. */
static uint32_t
first_answer(const rc_readspec *spec, bool wide)
{
	if (spec->first_rows > 0)
		return spec->first_rows;
	return wide ? MOST_ROWS : FIRST_ROWS;
}

rc_regionscan *
rc_regionscan_create(const rc_readspec *spec, const rc_range *range,
					 uint64_t limit, bool wide, rc_scanner_stats *stats)
{
	rc_client  *client = spec->client;
	rc_regionscan *scan = rc_client_alloc(client, sizeof(rc_regionscan));

	if (scan == NULL)
		return NULL;
	scan->client = client;
	scan->spec = spec;
	scan->range = *range;
	scan->stats = stats;
	scan->reversed = spec->reversed;
	/* a server would count rows that are left out here */
	scan->limited = limit > 0 && !rc_readspec_picks(spec, range) && spec->sampled_rows == 0;
	scan->left = limit;
	scan->fetch_bytes = spec->fetch_bytes;
	scan->rows_wanted = first_answer(spec, wide);
	rc_buf_init(&scan->asked_stop, &client->host);
	rc_locate_init(&scan->locate, client);
	rc_scan_answer_init(&scan->parsed, &client->host);
	rc_scanrows_init(&scan->rows, spec, &scan->range, stats);
	scan->asked = spec->meta ? rc_metakeys_cover(range, &scan->asked_stop) : *range;
	if (!rc_scanplace_init(&scan->place, spec, &scan->asked) || scan->asked_stop.failed)
	{
		rc_regionscan_close(scan, false);
		return NULL;
	}
	return scan;
}

/* Ends what goes on at the server, as rc_scanner_close says. */
static void
stop_server(rc_regionscan *scan, bool cancelled)
{
	rc_call    *call = scan->call;
	rc_error	err;

	scan->call = NULL;
	if (call == NULL)
		close_scanner(scan);
	else if (call->done)
	{
		rc_link    *link = region_link(scan);

		if (call->status == RC_OK && link != NULL)
			rc_scanend_orphan(link, call);
		rc_call_free(call);
	}
	else if (cancelled)
	{
		rc_error_set(&err, RC_DISCONNECTED, "connection dropped to cancel a scan");
		rc_link_fail(call->link, &err);
		rc_call_free(call);
	}
	else
		rc_call_abandon(call, rc_scanend_orphan);
}

void
rc_regionscan_close(rc_regionscan *scan, bool cancelled)
{
	if (scan == NULL)
		return;
	stop_server(scan, cancelled);
	rc_reversecheck_discard(&scan->check);
	rc_locate_reset(&scan->locate);
	rc_region_unref(scan->region);
	rc_scan_answer_free(&scan->parsed);
	rc_scanrows_free(&scan->rows);
	rc_scanplace_free(&scan->place);
	rc_buf_free(&scan->asked_stop);
	rc_client_free(scan->client, scan);
}
