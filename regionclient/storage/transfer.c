/*
 * transfer.c
 *		Drives the operations on files, and retries the remote ones.
 *
 * A cursor may pause for minutes with reads in flight, and read-ahead may never be needed.  So a transfer's timeouts
 * run only while a caller waits for it, and only then is it retried more than once.
 */
#include "storage_parts.h"

/* Maximum requests in flight.  Awaited transfers may exceed it. */
#define MAX_REQUESTS_IN_FLIGHT		16

/* Maximum attempts that fail with RC_STORAGE_FAILED without progress in between. */
#define MAX_SERVER_ERRORS_IN_A_ROW	8

/* The delay before a retry doubles from the minimum to the maximum. */
#define MIN_RETRY_DELAY_MS	50
#define MAX_RETRY_DELAY_MS	1000

static int64_t
earlier_time(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static rc_storage *
storage_of(const rc_transfer *transfer)
{
	return transfer->file->storage;
}

/* ----- the end of a transfer ----- */

static void
remove_from_running_list(rc_transfer *transfer)
{
	rc_transfer **link = &storage_of(transfer)->running;

	rc_exchange_end(transfer);
	while (*link != NULL && *link != transfer)
		link = &(*link)->next;
	if (*link != NULL)
		*link = transfer->next;
	transfer->next = NULL;
}

/* Puts the operation and the file in front of the reason of a failure. */
static void
prefix_error_with_file_name(const rc_transfer *transfer, rc_error *err)
{
	static const char *const attempts[] = {
		[RC_FILE_STAT] = "read file",[RC_FILE_READ] = "read file",[RC_FILE_LIST] = "list directory",
		[RC_FILE_WRITE] = "write file", [RC_FILE_MAKE_DIRECTORY] = "create directory",
		[RC_FILE_DELETE] = "delete file",[RC_FILE_GET_TOKEN] = "get a delegation token for",
		[RC_FILE_CANCEL_TOKEN] = "cancel the delegation token for"
	};
	const char *name = transfer->file->name;
	size_t		len = strlen(name);
	const char *cut = "";

	/* Keep the end of a long name, which is the most informative part, and leave space for the reason. */
	if (len > sizeof(err->message) / 2)
	{
		cut = "...";
		name += len - sizeof(err->message) / 2;
	}
	if (err->status == RC_FILE_DAMAGED)
		rc_error_set(err, err->status, "file \"%s%s\" is damaged: %s", cut, name, err->message);
	else if (err->status >= RC_FILE_MISSING && err->status <= RC_STORAGE_LOGIN)
		rc_error_set(err, err->status, "could not %s \"%s%s\": %s", attempts[transfer->operation], cut,
					 name, err->message);
}

static void
finish_transfer(rc_transfer *transfer, rc_status status)
{
	rc_error   *err = &transfer->error;

	remove_from_running_list(transfer);
	if (status == RC_OK && transfer->listing.entries.failed)
		status = rc_no_memory(err);
	if (status == RC_OK && !transfer->listing.is_flat && !rc_listing_sort(&transfer->listing))
		status = rc_error_set(err, RC_STORAGE_PROTOCOL, "the listing has a name twice");
	transfer->status = status;
	if (status != RC_OK)
		prefix_error_with_file_name(transfer, err);
}

/* ----- retries ----- */

void
rc_transfer_mark_awaited(rc_transfer *transfer)
{
	if (!transfer->awaited)
		transfer->progress_at = transfer->heard_at = rc_client_now(storage_of(transfer)->client);
	transfer->awaited = true;
}

void
rc_transfer_record_progress(rc_transfer *transfer)
{
	transfer->progress_at = transfer->heard_at = rc_client_now(storage_of(transfer)->client);
	transfer->failures = transfer->server_failures = transfer->refused_logins = 0;
}

/* Returns the number of attempts made without delay: one for each NameNode, and at least two. */
static int
max_attempts_before_backoff(const rc_storage *storage)
{
	return (int) rc_max(storage->url.norigins, 2);
}

static int64_t
transfer_deadline(const rc_transfer *transfer)
{
	return rc_client_deadline(storage_of(transfer)->client, transfer->progress_at);
}

/*
 * Returns whether to stop retrying.  A server that has never responded probably has a wrong address, so it gets only
 * connect_timeout.
 */
static bool
should_stop_retrying(const rc_transfer *transfer, int64_t now)
{
	const rc_storage *storage = storage_of(transfer);

	if (transfer->server_failures >= MAX_SERVER_ERRORS_IN_A_ROW)
		return true;
	if (!transfer->awaited || storage->server_responded || transfer->error.status != RC_STORAGE_UNREACHABLE)
		return false;
	return transfer->failures >= max_attempts_before_backoff(storage) &&
		now - transfer->progress_at >= storage->client->config.connect_timeout;
}

/* Returns the delay before a retry, after this many earlier delays.  A negative number means an immediate attempt. */
static int64_t
retry_delay_ms(int pauses)
{
	if (pauses < 0)
		return 0;
	if (pauses > 5)
		return MAX_RETRY_DELAY_MS;
	return earlier_time(MIN_RETRY_DELAY_MS << pauses, MAX_RETRY_DELAY_MS);
}

/* Handles the failure in transfer->error: schedules a retry, or ends the transfer. */
static void
retry_or_fail(rc_transfer *transfer, int64_t now)
{
	rc_storage *storage = storage_of(transfer);
	rc_status	status = transfer->error.status;
	bool		is_transient = status == RC_STORAGE_UNREACHABLE || status == RC_STORAGE_BUSY ||
		status == RC_STORAGE_FAILED;
	int			pauses = ++transfer->failures - max_attempts_before_backoff(storage);
	int64_t		pause = retry_delay_ms(pauses);

	transfer->server_failures += status == RC_STORAGE_FAILED;
	if (!(is_transient || (status == RC_NO_DESCRIPTORS && !transfer->awaited)) || should_stop_retrying(transfer, now))
	{
		finish_transfer(transfer, status);
		return;
	}
	if (storage->backend->failed != NULL)
		storage->backend->failed(transfer);
	transfer->exchange.redirected = false;
	transfer->retry_at = now + pause + rc_client_random(storage->client) % (uint32_t) (pause / 4 + 1);
	rc_client_log(storage->client, RC_LOG_DEBUG, "attempt %d at \"%s\" failed: %s",
				  transfer->failures, transfer->file->name, transfer->error.message);
}

static void
fail_with_timeout(rc_transfer *transfer, int64_t now)
{
	rc_error   *err = &transfer->error;
	long long	waited = now - transfer->progress_at;

	if (storage_of(transfer)->program_started)
		rc_error_set(err, RC_STORAGE_LOGIN, "credential_process gave no answer in time");
	else if (transfer->failures == 0)
		rc_error_set(err, RC_STORAGE_BUSY, "no response in %lld ms", waited);
	else
		rc_error_set(err, err->status, "%s (retried for %lld ms)", err->message, waited);
	finish_transfer(transfer, err->status);
}

/* ----- remote transfers ----- */

static rc_status
process_finished_request(rc_transfer *transfer, rc_error *err)
{
	rc_exchange *exchange = &transfer->exchange;
	bool		done = exchange->done;

	rc_exchange_end(transfer);
	if (!done)
		return rc_error_set(err, RC_STORAGE_BUSY, "%s:%u did not respond in time",
							exchange->origin.host, exchange->origin.port);
	if (exchange->outcome != RC_OK)
		return rc_error_set(err, exchange->outcome, "%s", exchange->reason);
	return storage_of(transfer)->backend->interpret_response(transfer, err);
}

rc_status
rc_transfer_finish_list_page(rc_transfer *transfer, bool well_formed, rc_error *err)
{
	const rc_buf *next = &transfer->exchange.text;
	size_t		entries = RC_COUNT(transfer->listing.entries, rc_file_entry);

	if (next->failed || transfer->listing.entries.failed)
		return rc_no_memory(err);
	if (!well_formed || (next->len > 0 && rc_bytes_equal(rc_buf_bytes(next), rc_buf_bytes(&transfer->cursor))))
		return rc_error_set(err, RC_STORAGE_PROTOCOL, "the server sends a malformed listing");
	if (transfer->listing.bytes > storage_of(transfer)->client->config.max_response_size)
		return rc_error_set(err, RC_FILE_TOO_LARGE, "it has too many entries");
	/* Empty pages are no progress, so that an endless series of them times out. */
	if (entries > transfer->listed)
		rc_transfer_record_progress(transfer);
	transfer->listed = entries;
	transfer->cursor.len = 0;
	rc_text_append_bytes(&transfer->cursor, rc_buf_bytes(next));
	if (next->len > 0 && !(transfer->listing.is_flat && entries > 0))
		return RC_AGAIN;
	return RC_OK;
}

static bool
may_send_request_now(const rc_transfer *transfer, int64_t now)
{
	const rc_storage *storage = storage_of(transfer);

	return now >= transfer->retry_at &&
		(transfer->awaited ||
		 (storage->requests < MAX_REQUESTS_IN_FLIGHT && transfer->failures < max_attempts_before_backoff(storage)));
}

static int64_t
response_deadline(const rc_transfer *transfer)
{
	if (!transfer->awaited)
		return INT64_MAX;
	return transfer->heard_at + storage_of(transfer)->client->config.rpc_timeout;
}

static void
advance_transfer(rc_transfer *transfer, int64_t now)
{
	rc_exchange *exchange = &transfer->exchange;
	rc_status	status = RC_AGAIN;

	if (exchange->call != NULL && (exchange->done || now >= response_deadline(transfer)))
		status = process_finished_request(transfer, &transfer->error);
	if (status == RC_OK)
		finish_transfer(transfer, status);
	else if (status != RC_AGAIN)
		retry_or_fail(transfer, now);
	if (transfer->status == RC_AGAIN && transfer->awaited && now >= transfer_deadline(transfer))
		fail_with_timeout(transfer, now);
	while (transfer->status == RC_AGAIN && exchange->call == NULL && may_send_request_now(transfer, now))
	{
		transfer->retry_at = 0;
		status = storage_of(transfer)->backend->prepare(transfer, &transfer->error);
		if (status == RC_OK)
			status = rc_exchange_send(transfer, &transfer->error);
		if (status == RC_AGAIN || status == RC_OK)
			break;
		/* The request for a delegation token has failed, and was already retried and described. */
		if (transfer->status == status)
			remove_from_running_list(transfer);
		else
			retry_or_fail(transfer, now);
	}
}

/*
 * Advances all running transfers.  A step may start a token transfer or close a finished one, but changes no other
 * member of the list.
 */
static void
advance_all_transfers(rc_storage *storage)
{
	int64_t		now = rc_client_now(storage->client);

	for (rc_transfer **link = &storage->running; *link != NULL;)
	{
		rc_transfer *transfer = *link;

		advance_transfer(transfer, now);
		if (*link == transfer)
			link = &transfer->next;
	}
}

void
rc_storage_poll(rc_client *client)
{
	rc_storage *storage = client->storage;

	/* The second round sends the requests that the responses of the first have led to. */
	for (int round = 0; round < 2 && storage->running != NULL; round++)
	{
		if (storage->http != NULL)
			storage->config.http->drive(storage->http);
		advance_all_transfers(storage);
	}
}

/* Returns the next time at which an awaited transfer must be advanced even if nothing arrives. */
static int64_t
next_wakeup_time(const rc_storage *storage)
{
	int64_t		until = INT64_MAX;

	/* A token has arrived, perhaps after the transfers that wait for it were last advanced. */
	if (storage->hdfs.token_transfer != NULL && storage->hdfs.token_transfer->status != RC_AGAIN)
		return rc_client_now(storage->client);
	for (const rc_transfer *transfer = storage->running; transfer != NULL; transfer = transfer->next)
	{
		if (!transfer->awaited)
			continue;
		until = earlier_time(until, transfer_deadline(transfer));
		if (transfer->exchange.call != NULL)
			until = earlier_time(until, response_deadline(transfer));
		else if (transfer->retry_at > 0)
			until = earlier_time(until, transfer->retry_at);
	}
	return until;
}

static rc_status
await_remote_transfer(rc_transfer *transfer, size_t bytes, int64_t until, rc_error *err)
{
	rc_storage *storage = storage_of(transfer);
	rc_client  *client = storage->client;
	rc_status	status = RC_OK;

	rc_transfer_mark_awaited(transfer);
	for (rc_storage_poll(client); transfer->status == RC_AGAIN && transfer->received < bytes; rc_storage_poll(client))
	{
		if (rc_client_now(client) >= until)
		{
			status = rc_error_set(err, RC_OPERATION_TIMEOUT, "no response in time");
			break;
		}
		rc_client_want(client, earlier_time(until, next_wakeup_time(storage)), RC_WAIT_STORAGE);
		if (client->wait(client, err) != RC_OK)
			return err->status;
	}
	transfer->awaited = false;
	return status;
}

/* ----- the interface ----- */

rc_status
rc_transfer_await_bytes(rc_transfer *transfer, size_t bytes, int64_t until, rc_error *err)
{
	rc_status	status = RC_OK;

	if (transfer->received >= bytes)
		return RC_OK;
	if (transfer->status == RC_AGAIN && storage_of(transfer)->backend != NULL)
		status = await_remote_transfer(transfer, bytes, until, err);
	else if (transfer->status == RC_AGAIN)
	{
		status = rc_local_run_transfer(transfer, &transfer->error);
		if (status == RC_INTERRUPTED)
			return rc_error_set(err, status, "interrupted");
		finish_transfer(transfer, status);
		status = RC_OK;
	}
	if (status != RC_OK || transfer->status == RC_AGAIN || transfer->status == RC_OK || transfer->received >= bytes)
		return status;
	*err = transfer->error;
	return transfer->status;
}

rc_status
rc_transfer_await(rc_transfer *transfer, rc_error *err)
{
	return rc_transfer_await_bytes(transfer, SIZE_MAX, INT64_MAX, err);
}

static void
add_to_running_list(rc_transfer *transfer)
{
	rc_transfer **link = &storage_of(transfer)->running;

	transfer->status = RC_AGAIN;
	if (storage_of(transfer)->backend == NULL)
		return;
	while (*link != NULL)
		link = &(*link)->next;
	*link = transfer;
}

rc_transfer *
rc_transfer_begin(rc_file *file, const rc_transfer *model)
{
	rc_client  *client = file->storage->client;
	rc_transfer *transfer = client->host.alloc(client->host.ctx, sizeof(rc_transfer));
	rc_buf		empty = {.host = &client->host};
	rc_exchange *exchange;

	if (transfer == NULL)
		return NULL;
	*transfer = *model;
	transfer->file = file;
	exchange = &transfer->exchange;
	transfer->parts = transfer->cursor = transfer->listing.entries = empty;
	exchange->target = exchange->headers = exchange->text = exchange->body = exchange->location = empty;
	add_to_running_list(transfer);
	return transfer;
}

rc_transfer *
rc_file_stat(rc_file *file)
{
	return rc_transfer_begin(file, &(rc_transfer) {.operation = RC_FILE_STAT});
}

rc_transfer *
rc_file_read(rc_file *file, uint64_t offset, size_t len, uint8_t *to)
{
	return rc_transfer_begin(file, &(rc_transfer) {.operation = RC_FILE_READ,.offset = offset,.len = len,.to = to});
}

rc_transfer *
rc_file_read_at_most(rc_file *file, uint64_t offset, size_t len, uint8_t *to)
{
	return rc_transfer_begin(file, &(rc_transfer) {.operation = RC_FILE_READ,.offset = offset,.len = len,
												   .to = to,.may_be_short = true});
}

rc_transfer *
rc_file_list(rc_file *directory)
{
	return rc_transfer_begin(directory, &(rc_transfer) {.operation = RC_FILE_LIST});
}

rc_transfer *
rc_file_list_flat(rc_file *directory, const char *after)
{
	return rc_transfer_begin(directory,
							 &(rc_transfer) {.operation = RC_FILE_LIST,.listing.is_flat = true,.after = after});
}

bool
rc_transfer_next_page(rc_transfer *transfer)
{
	if (transfer->cursor.len == 0)
		return false;
	rc_listing_free(&transfer->listing);
	transfer->listed = transfer->listing.bytes = 0;
	add_to_running_list(transfer);
	return true;
}

rc_transfer *
rc_file_write(rc_file *file, uint64_t size, rc_file_source source, void *ctx)
{
	file->status = (rc_file_status) {.size = RC_SIZE_UNKNOWN};
	return rc_transfer_begin(file, &(rc_transfer) {.operation = RC_FILE_WRITE,.size = size,.source = source,
												   .source_ctx = ctx});
}

rc_transfer *
rc_file_delete(rc_file *file)
{
	file->status = (rc_file_status) {.size = RC_SIZE_UNKNOWN};
	return rc_transfer_begin(file, &(rc_transfer) {.operation = RC_FILE_DELETE});
}

rc_status
rc_transfer_status(const rc_transfer *transfer)
{
	return transfer->status;
}

size_t
rc_transfer_received_bytes(const rc_transfer *transfer)
{
	return transfer->received;
}

const rc_file_entry *
rc_transfer_entries(const rc_transfer *transfer, size_t *n)
{
	*n = RC_COUNT(transfer->listing.entries, rc_file_entry);
	return RC_ITEMS(transfer->listing.entries, rc_file_entry);
}

void
rc_transfer_abandon(rc_transfer *transfer)
{
	bool		has_leftovers = transfer->operation == RC_FILE_WRITE && transfer->status != RC_OK &&
		transfer->cursor.len > 0;

	remove_from_running_list(transfer);
	transfer->status = RC_OK;
	if (!has_leftovers)
		return;
	transfer->phase = RC_WRITE_CLEANS_UP;
	transfer->awaited = transfer->exchange.redirected = false;
	transfer->retry_at = transfer->failures = transfer->server_failures = transfer->refused_logins = 0;
	add_to_running_list(transfer);
}

void
rc_transfer_close(rc_transfer *transfer)
{
	rc_storage *storage;

	if (transfer == NULL)
		return;
	storage = storage_of(transfer);
	remove_from_running_list(transfer);
	rc_exchange_free(transfer);
	rc_listing_free(&transfer->listing);
	rc_buf_free(&transfer->parts);
	rc_buf_free(&transfer->cursor);
	rc_client_free(storage->client, transfer);
	rc_storage_cancel_unneeded_login(storage);
}
