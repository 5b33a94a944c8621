/*
 * hdfs_token.c
 *		Gets the delegation token by which a user's requests are authenticated, and cancels it.
 *
 * The token is fetched by a separate transfer, for which all other transfers wait.  It survives a NameNode failover,
 * and is replaced when HDFS refuses it, as after its expiry.  That needs a valid ticket or a KDC; otherwise the
 * transfers fail.
 */
#include "storage_parts.h"

#include "regionclient/link/login.h"

static void
append_base64(rc_buf *out, rc_bytes bytes)
{
	static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

	for (size_t at = 0; at < bytes.len; at += 3)
	{
		size_t		n = rc_min(bytes.len - at, 3);
		uint32_t	group = 0;
		char		text[4];

		for (size_t i = 0; i < 3; i++)
			group = group << 8 | (i < n ? bytes.data[at + i] : 0);
		for (size_t i = 0; i < 4; i++)
			text[i] = (char) (i <= n ? digits[group >> (18 - 6 * i) & 63] : '=');
		rc_text_append_bytes(out, rc_bytes_of(text, sizeof(text)));
	}
}

rc_status
rc_hdfs_add_negotiate_header(rc_transfer *transfer, rc_error *err)
{
	rc_exchange *exchange = &transfer->exchange;
	rc_status	status = rc_login_append_http_token(transfer->file->storage->client, exchange->origin.host,
													&transfer->ticket_run, &exchange->text, err);

	if (status != RC_AGAIN)
		transfer->ticket_run = 0;
	if (status != RC_OK)
		return status;
	rc_text_append(&exchange->headers, "Authorization: Negotiate ");
	append_base64(&exchange->headers, rc_buf_bytes(&exchange->text));
	rc_buf_put_u8(&exchange->headers, '\0');
	exchange->text.len = 0;
	return RC_OK;
}

void
rc_hdfs_stop_token_request(rc_hdfs_state *hdfs)
{
	rc_transfer *transfer = hdfs->token_transfer;

	hdfs->token_transfer = NULL;
	rc_transfer_close(transfer);
}

rc_status
rc_hdfs_ensure_token(rc_transfer *transfer, rc_error *err)
{
	rc_hdfs_state *hdfs = &transfer->file->storage->hdfs;
	rc_status	status = hdfs->token_transfer != NULL ? hdfs->token_transfer->status : RC_OK;

	if (status != RC_OK && status != RC_AGAIN && transfer->awaited)
	{
		*err = hdfs->token_transfer->error;
		rc_hdfs_stop_token_request(hdfs);
		return transfer->status = status;
	}
	if (status == RC_OK)
		rc_hdfs_stop_token_request(hdfs);
	if (hdfs->token.len > 0)
		return RC_OK;
	if (!transfer->awaited)
		return RC_AGAIN;
	if (hdfs->token_transfer == NULL &&
		(hdfs->token_transfer = rc_transfer_begin(hdfs->root, &(rc_transfer) {.operation = RC_FILE_GET_TOKEN})) == NULL)
		return rc_no_memory(err);
	rc_transfer_mark_awaited(hdfs->token_transfer);
	/* Restart this transfer's timeout, so that the token's transfer times out first and reports the cause. */
	transfer->progress_at = rc_client_now(transfer->file->storage->client);
	return RC_AGAIN;
}

bool
rc_storage_has_token(const rc_client *client)
{
	return client->storage != NULL && client->storage->hdfs.token.len > 0;
}

void
rc_storage_cancel_token(rc_client *client, int patience)
{
	int64_t		until = rc_client_now(client) + patience;
	rc_transfer *transfer;
	rc_error	ignored;

	if (!rc_storage_has_token(client))
		return;
	rc_client_set_deadline(client, 0);
	transfer = rc_transfer_begin(client->storage->hdfs.root, &(rc_transfer) {.operation = RC_FILE_CANCEL_TOKEN});
	while (transfer != NULL && rc_transfer_await_bytes(transfer, SIZE_MAX, until, &ignored) == RC_INTERRUPTED)
		;
	rc_transfer_close(transfer);
	client->storage->hdfs.token.len = 0;
}
