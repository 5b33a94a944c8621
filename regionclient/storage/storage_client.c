/*
 * storage_client.c
 *		Creates and destroys a client's storage, closes its idle connections, and opens file handles.
 */
#include "storage_parts.h"

#include <stdio.h>

rc_status
rc_storage_create(rc_client *client, const rc_storage_config *config, rc_error *err)
{
	rc_storage *storage = client->storage = rc_client_alloc(client, sizeof(rc_storage));
	rc_buf		empty = {.host = &client->host};
	const char *reason;
	bool		tls;

	if (storage == NULL)
		return rc_no_memory(err);
	storage->client = client;
	storage->config = *config;
	storage->hdfs.token = storage->keys.id = storage->keys.secret = storage->keys.session =
		storage->keys.command = empty;
	rc_helper_init(&storage->program, client, "credential_process");
	reason = rc_url_parse_storage(config->url, &storage->url);
	if (reason == NULL && config->endpoint != NULL)
		reason = rc_storage_check_endpoint(config->endpoint, &tls);
	if (reason == NULL && config->proxy != NULL)
		reason = rc_storage_check_endpoint(config->proxy, &tls);
	if (reason == NULL && config->headers != NULL)
		reason = rc_storage_check_headers(config->headers);
	if (reason == NULL && config->bucket_in_host && config->endpoint != NULL &&
		storage->url.bucket.len + strlen(config->endpoint) >= sizeof(storage->url.origins[0].host))
		reason = "The bucket and the endpoint are too long for a host name.";
	if (reason != NULL)
		return rc_error_set(err, RC_INVALID, "%s", reason);
	if (storage->url.kind != RC_STORAGE_LOCAL)
		storage->backend = storage->url.kind == RC_STORAGE_HDFS ? &rc_webhdfs : &rc_s3;
	if (storage->url.kind == RC_STORAGE_HDFS && (storage->hdfs.root = rc_file_open(client, "", NULL)) == NULL)
		return rc_no_memory(err);
	return RC_OK;
}

void
rc_storage_cancel_unneeded_login(rc_storage *storage)
{
	for (const rc_transfer *transfer = storage->running; transfer != NULL; transfer = transfer->next)
		if (transfer != storage->hdfs.token_transfer && transfer->awaited)
			return;
	rc_hdfs_stop_token_request(&storage->hdfs);
	rc_s3_stop_credential_process(storage);
}

void
rc_storage_destroy(rc_client *client)
{
	rc_storage *storage = client->storage;

	if (storage == NULL)
		return;
	rc_storage_cancel_unneeded_login(storage);
	rc_file_close(storage->hdfs.root);
	if (storage->http != NULL)
		storage->config.http->close(storage->http);
	rc_buf_free(&storage->hdfs.token);
	rc_s3_keys_free(&storage->keys);
	rc_client_free(client, storage);
	client->storage = NULL;
}

void
rc_storage_renew(rc_client *client)
{
	client->storage->keys.current = false;
}

int64_t
rc_storage_next_tick(const rc_client *client)
{
	const rc_storage *storage = client->storage;

	if (storage == NULL || storage->http == NULL)
		return INT64_MAX;
	return storage->config.http->next_tick(storage->http);
}

int64_t
rc_storage_idle_since(const rc_client *client)
{
	const rc_storage *storage = client->storage;

	if (storage == NULL || storage->http == NULL || storage->requests != 0)
		return INT64_MAX;

	/*
	 * Report no idle time while the client handles events: these may point to the HTTP connections, which must then
	 * stay open.
	 */
	if (client->pumping)
		return INT64_MAX;
	return storage->idle_since;
}

bool
rc_storage_close_idle(rc_client *client)
{
	rc_storage *storage = client->storage;

	if (rc_storage_idle_since(client) == INT64_MAX)
		return false;
	storage->config.http->close(storage->http);
	storage->http = NULL;
	return true;
}

/* ----- files ----- */

rc_file *
rc_file_open(rc_client *client, const char *path, rc_traffic *traffic)
{
	rc_storage *storage = client->storage;
	const char *url = storage->config.url;
	size_t		before = storage->url.kind == RC_STORAGE_LOCAL ?
		0 : (size_t) ((const char *) storage->url.path.data - url);
	size_t		size = before + storage->url.path.len + strlen(path) + 2;
	rc_file    *file = client->host.alloc(client->host.ctx, sizeof(rc_file) + size);

	if (file == NULL)
		return NULL;
	*file = (rc_file) {
		.storage = storage,.traffic = traffic,.status.size = RC_SIZE_UNKNOWN,.handle = -1,.path = file->name + before
	};
	snprintf(file->name, size, "%.*s%.*s%s%s", (int) before, url, RC_TEXT(storage->url.path),
			 path[0] != '\0' || storage->url.path.len == 0 ? "/" : "", path);
	return file;
}

void
rc_file_close(rc_file *file)
{
	if (file == NULL)
		return;
	rc_local_close(file);
	rc_client_free(file->storage->client, file);
}

const rc_file_status *
rc_file_known_status(const rc_file *file)
{
	return &file->status;
}

const char *
rc_file_name(const rc_file *file)
{
	return file->name;
}
