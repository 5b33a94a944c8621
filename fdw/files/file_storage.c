/*
 * file_storage.c
 * Owns a scan's connection to its storage, and closes the open files however the scan ends.
 */
#include "files.h"

#include <stdlib.h>

/* Memory context callback: closes all files and releases the connection.  It may run during transaction abort. */
static void
release_storage_callback(void *arg)
{
	HtableFileStorage *storage = arg;

	while (!dlist_is_empty(&storage->handles))
		htable_file_close(dlist_head_element(HtableFileHandle, node, &storage->handles));
	htable_session_release(storage->connection);
}

/* Returns a path with its symbolic links resolved, or NULL with errno set. */
static char *
resolve_symbolic_links(const char *path)
{
	char		resolved[PATH_MAX];

	return realpath(path, resolved) != NULL ? pstrdup(resolved) : NULL;
}

HtableFileStorage *
htable_open_file_storage(Oid serverid, Oid userid)
{
	HtableFileStorage *storage = palloc0(sizeof(HtableFileStorage));
	const HtableServerOptions *options;

	storage->serverid = serverid;
	storage->userid = userid;
	dlist_init(&storage->handles);
	storage->connection = htable_session_acquire_storage(serverid, userid);
	storage->at_end = (MemoryContextCallback) {release_storage_callback, storage};
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &storage->at_end);
	options = htable_session_options(storage->connection);
	storage->record_limit = options->max_response_size;
	rc_storage_renew(htable_session_client(storage->connection));
	if (htable_storage_kind(options->storage) == RC_STORAGE_LOCAL)
	{
		HtableFileHandle *root = htable_file_open(storage, "");
		const char *name = rc_file_name(root->file);

		storage->local_root = resolve_symbolic_links(name);
		if (storage->local_root == NULL)
			storage->local_root = pstrdup(name);
		htable_file_close(root);
	}
	return storage;
}

/*
 * Raises an error if a path resolves to outside the storage's root.  Otherwise anyone who can put a symbolic link into
 * the storage could make PostgreSQL read other files.
 */
static void
check_path_is_below_root(const HtableFileStorage *storage, const char *name)
{
	char	   *real = resolve_symbolic_links(name);

	/* Skip the check only if opening will fail too.  A path that is too long to be resolved may still be opened. */
	if (real == NULL && (errno == ENOENT || errno == ENOTDIR || errno == EACCES))
		return;
	if (real == NULL || (strcmp(storage->local_root, "/") != 0 && !path_is_prefix_of_path(storage->local_root, real)))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("could not read \"%s\": a symbolic link may lead out of the storage", htable_host_text(name))));
	pfree(real);
}

static void
close_file_callback(void *arg)
{
	htable_file_close(arg);
}

HtableFileHandle *
htable_file_open(HtableFileStorage *storage, const char *path)
{
	HtableFileHandle *handle = palloc0(sizeof(HtableFileHandle));

	handle->storage = storage;
	handle->file = rc_file_open(htable_session_client(storage->connection), path, &storage->traffic);
	if (handle->file == NULL)
		htable_codec_check_memory(RC_NO_MEMORY);
	dlist_push_head(&storage->handles, &handle->node);
	handle->at_end = (MemoryContextCallback) {close_file_callback, handle};
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &handle->at_end);
	if (storage->local_root != NULL)
		check_path_is_below_root(storage, rc_file_name(handle->file));
	return handle;
}

/* Closes the file and its transfer.  Closing a handle twice is harmless. */
void
htable_file_close(HtableFileHandle *handle)
{
	if (handle->file == NULL)
		return;
	rc_transfer_close(handle->transfer);
	rc_file_close(handle->file);
	dlist_delete(&handle->node);
	handle->file = NULL;
}

void
htable_file_set_transfer(HtableFileHandle *handle, rc_transfer *transfer)
{
	rc_transfer_close(handle->transfer);
	handle->transfer = transfer;
	if (transfer == NULL)
		htable_codec_check_memory(RC_NO_MEMORY);
}

rc_status
htable_file_await_transfer(HtableFileHandle *handle, int64 until, rc_error *err)
{
	rc_status	status;

	htable_session_set_deadline(handle->storage->connection);
	while ((status = rc_transfer_await_bytes(handle->transfer, SIZE_MAX, until, err)) == RC_INTERRUPTED)
		CHECK_FOR_INTERRUPTS();
	return status;
}
