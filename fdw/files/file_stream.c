/*
 * file_stream.c
 *		Reads a file from beginning to end, and decompresses it.
 *
 * The next chunk of a remote file is requested before the current one is processed.  Reading fails if the file's size
 * or time differs from the listing.  So a file that is being written or replaced is never read in part, unless its
 * writer has flushed nothing beyond the listed size.
 */
#include "files.h"

#include "fdw/core/base/current_batch.h"
#include "fdw/core/codec/codec.h"

/* Bytes per read of a local file; fits the processor's cache. */
#define LOCAL_READ_CHUNK_BYTES		(256 * 1024)
/* Bytes per request to WebHDFS or S3, where each request is expensive. */
#define REMOTE_READ_CHUNK_BYTES	(4 * 1024 * 1024)

/* Maximum bytes that htable_stream_next returns at a time, and so between two checks for interrupts. */
#define MAX_BYTES_PER_STREAM_READ		(128 * 1024)

struct HtableFileStream
{
	HtableFileStorage *storage;
	const HtableFileEntry *entry;
	HtableFileHandle *handle;
	MemoryContext context;

	Size		chunk_size;			/* Bytes per read request. */
	uint8	   *buffers[2];		/* [0] is being filled by the transfer; `stored` points into [1]. */
	uint64		received;		/* Bytes of the file received so far. */
	bool		ended;
	rc_bytes	stored;			/* Received bytes of the file that have not been consumed yet. */

	rc_compression compression;
	rc_decompressor *decompressor;
	rc_bytes	decompressed;			/* Decompressed bytes that have not been returned yet. */
};

/* ---- stored bytes ---- */

static bool
file_fits_in_one_chunk(const HtableFileStream *stream)
{
	return stream->entry->size < stream->chunk_size;
}

/*
 * Starts reading the next chunk.  The last read asks for one byte beyond the listed size to detect that the file has
 * grown, which the status of a file that is open in HDFS does not show.
 */
static void
request_next_chunk(HtableFileStream *stream)
{
	rc_file    *file = stream->handle->file;
	uint64		left = stream->entry->size - stream->received;

	Assert(!stream->ended && stream->received <= stream->entry->size);
	if (file_fits_in_one_chunk(stream) || (left > 0 && left <= stream->chunk_size))
		htable_file_set_transfer(stream->handle,
								 rc_file_read_at_most(file, stream->received, left + 1, stream->buffers[0]));
	else if (left > 0)
		htable_file_set_transfer(stream->handle,
								 rc_file_read(file, stream->received, stream->chunk_size, stream->buffers[0]));
	else
		htable_file_set_transfer(stream->handle, rc_file_stat(file));
	if (stream->storage->local_root == NULL)
		rc_storage_poll(htable_session_client(stream->storage->connection));
}

static void
raise_file_changed_error(const HtableFileStream *stream)
{
	if (list_member_ptr(htable_current_batch.files, stream->entry))
		*htable_current_batch.has_outdated_file = true;
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("file \"%s\" has changed since it was listed", htable_host_text(stream->entry->path)),
			 errhint("Write files under a name that begins with \".\" or \"_\", "
					 "and rename them when they are complete.")));
}

/*
 * Returns whether the file's size and modification time still match the listing.  S3 gives more precise times in
 * listings than in other responses, so there a difference below one second is ignored.
 */
static bool
file_still_matches_listing(const HtableFileStream *stream)
{
	const rc_file_status *status = rc_file_known_status(stream->handle->file);
	bool		in_s3 =
		htable_storage_kind(htable_session_options(stream->storage->connection)->storage) == RC_STORAGE_S3;
	int64		unit = in_s3 ? 1000 : 1;

	if (status->size != RC_SIZE_UNKNOWN && status->size != stream->entry->size)
		return false;
	return status->modified == 0 || stream->entry->modified == 0 ||
		llabs(status->modified - stream->entry->modified) < unit;
}

/* Waits for the requested chunk and requests the next one.  Returns false at the end of the file. */
static bool
await_next_chunk(HtableFileStream *stream)
{
	uint8	   *filled = stream->buffers[0];
	rc_error	err;
	rc_status	status;
	Size		len;

	if (stream->ended)
		return false;
	status = htable_file_await_transfer(stream->handle, PG_INT64_MAX, &err);
	if (status == RC_FILE_DAMAGED || status == RC_FILE_CHANGED)
		raise_file_changed_error(stream);
	if (status != RC_OK)
		htable_raise(stream->storage->connection, "", &err);
	if (!file_still_matches_listing(stream))
		raise_file_changed_error(stream);
	len = rc_transfer_received_bytes(stream->handle->transfer);
	stream->ended = file_fits_in_one_chunk(stream) || len == 0;
	stream->received += len;
	if (stream->received > stream->entry->size || (stream->ended && stream->received < stream->entry->size))
		raise_file_changed_error(stream);
	stream->stored = (rc_bytes) {filled, len};
	stream->buffers[0] = stream->buffers[1];
	stream->buffers[1] = filled;
	if (!stream->ended)
		request_next_chunk(stream);
	return len > 0;
}

static rc_bytes
consume_bytes_up_to_limit(rc_bytes *from)
{
	rc_bytes	bytes = {from->data, Min(from->len, MAX_BYTES_PER_STREAM_READ)};

	*from = (rc_bytes) {from->data + bytes.len, from->len - bytes.len};
	return bytes;
}

/* ---- compression ---- */

/* Memory context callback: frees the decompressor, since zstd uses malloc.  It may run during transaction abort. */
static void
free_decompressor_callback(void *arg)
{
	HtableFileStream *stream = arg;

	rc_decompressor_close(stream->decompressor);
}

static void
detect_file_compression(HtableFileStream *stream)
{
	rc_host		host = htable_memory_host(stream->context);

	await_next_chunk(stream);
	stream->compression = htable_detect_file_compression(stream->stored, stream->entry->path);
	if (stream->compression == RC_COMPRESSION_NONE)
		return;
	htable_at_reset(stream->context, free_decompressor_callback, stream);
	stream->decompressor = rc_decompressor_open(&host, stream->compression, stream->storage->record_limit);
	if (stream->decompressor == NULL)
		htable_codec_check_memory(RC_NO_MEMORY);
}

static void
raise_decompression_error(const HtableFileStream *stream, const rc_error *err)
{
	bool		too_large = err->status == RC_FILE_TOO_LARGE;

	htable_codec_check_memory(err->status);
	ereport(ERROR,
			(errcode(too_large ? ERRCODE_PROGRAM_LIMIT_EXCEEDED : ERRCODE_BAD_COPY_FILE_FORMAT),
			 errmsg("could not decompress the file by %s: %s", rc_compression_name(stream->compression), err->message),
			 too_large ? errhint("If Hadoop's codec wrote the file, raise the server's option \"max_response_size\".") :
			 0));
}

static rc_bytes
decompress_next_bytes(HtableFileStream *stream)
{
	rc_error	err;

	while (stream->decompressed.len == 0)
	{
		CHECK_FOR_INTERRUPTS();
		if (rc_decompressor_step(stream->decompressor, &stream->stored, &stream->decompressed, &err) != RC_OK)
			raise_decompression_error(stream, &err);
		if (stream->decompressed.len > 0 || stream->stored.len > 0 || await_next_chunk(stream))
			continue;
		if (!rc_decompressor_at_stream_end(stream->decompressor))
			htable_raise_truncated_file("Its compressed data has no end.");
		break;
	}
	return consume_bytes_up_to_limit(&stream->decompressed);
}

/* ---- the interface ---- */

HtableFileStream *
htable_stream_open(HtableFileStorage *storage, const HtableFileEntry *entry)
{
	HtableFileStream *stream = palloc0(sizeof(HtableFileStream));

	stream->storage = storage;
	stream->entry = entry;
	stream->context = CurrentMemoryContext;
	stream->chunk_size = storage->local_root != NULL ? LOCAL_READ_CHUNK_BYTES : REMOTE_READ_CHUNK_BYTES;
	stream->buffers[0] = palloc(file_fits_in_one_chunk(stream) ? entry->size + 1 : stream->chunk_size + 1);
	/* A local file is read only while the scan waits for the chunk, never ahead, so one buffer suffices. */
	if (file_fits_in_one_chunk(stream) || storage->local_root != NULL)
		stream->buffers[1] = stream->buffers[0];
	else
		stream->buffers[1] = palloc(stream->chunk_size + 1);
	stream->handle = htable_file_open(storage, entry->path);
	htable_session_set_deadline(storage->connection);
	request_next_chunk(stream);
	return stream;
}

rc_bytes
htable_stream_next(HtableFileStream *stream)
{
	CHECK_FOR_INTERRUPTS();
	if (stream->storage->local_root == NULL)
		rc_storage_poll(htable_session_client(stream->storage->connection));
	if (stream->received == 0)
		detect_file_compression(stream);
	if (stream->compression != RC_COMPRESSION_NONE)
		return decompress_next_bytes(stream);
	if (stream->stored.len == 0)
		await_next_chunk(stream);
	return consume_bytes_up_to_limit(&stream->stored);
}

uint64
htable_stream_position(const HtableFileStream *stream)
{
	return stream->received - stream->stored.len;
}

void
htable_stream_close(HtableFileStream *stream)
{
	htable_file_close(stream->handle);
}
