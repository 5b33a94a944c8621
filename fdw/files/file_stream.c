/*
 * file_stream.c
 *		Reads a file from beginning to end, and decompresses it if it begins as gzip or zstd does.
 *
 * The next piece of a remote file is requested before the current one is used.  Only a file that is as it was listed
 * reaches its end without an error, so one that is being written or replaced is never taken in part.
 */
#include "files.h"

#include <zlib.h>
#include <zstd.h>

#include "common/string.h"

/* Local pieces fit the processor's cache.  WebHDFS and S3 have a high cost for each request. */
#define LOCAL_PIECE		(256 * 1024)
#define REMOTE_PIECE	(4 * 1024 * 1024)

/* So many bytes are decompressed at a time, and handed out between two checks for interrupts. */
#define PLAIN_PIECE		(128 * 1024)

/* This is added to zlib's bits of the window. */
#define GZIP_HEADER		16

typedef enum Compression
{
	COMPRESSION_UNKNOWN,		/* Nothing has been read yet. */
	COMPRESSION_NONE,
	COMPRESSION_GZIP,
	COMPRESSION_ZSTD
} Compression;

struct HtableFileStream
{
	HtableFileStorage *storage;
	const HtableFileEntry *entry;
	HtableFileHandle *handle;
	MemoryContext context;

	Size		piece;
	uint8	   *buffers[2];		/* The transfer fills the first, and `stored` lies in the second. */
	uint64		received;
	bool		ended;
	rc_bytes	stored;			/* These bytes of the file have not been taken yet. */

	Compression compression;
	bool		between_frames;	/* Compressed data may end here. */
	uint8	   *plain;
	z_stream	gzip;
	ZSTD_DStream *zstd;
};

/* ---- stored bytes ---- */

static bool
is_one_piece(const HtableFileStream *stream)
{
	return stream->entry->size < stream->piece;
}

/* One byte beyond the size of a small file tells whether it has grown. */
static void
request_piece(HtableFileStream *stream)
{
	rc_file    *file = stream->handle->file;
	uint64		left = stream->entry->size - stream->received;

	if (is_one_piece(stream))
		htable_file_begin(stream->handle, rc_file_read_head(file, left + 1, stream->buffers[0]));
	else
		htable_file_begin(stream->handle, left > 0 ? rc_file_read(file, stream->received, Min(left, stream->piece), stream->buffers[0]) : rc_file_stat(file));
	if (stream->storage->local_root == NULL)
		rc_storage_poll(htable_session_client(stream->storage->connection));
}

static void
refuse_changed(const HtableFileStream *stream)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("file \"%s\" has changed since it was listed", htable_host_text(stream->entry->path)),
			 errhint("Write files under a name that begins with \".\" or \"_\", and rename them when they are complete.")));
}

/* The listings of S3 have more precise times than its other responses. */
static bool
is_as_listed(const HtableFileStream *stream)
{
	const rc_file_status *status = rc_file_about(stream->handle->file);
	bool		in_s3 = htable_storage_kind(htable_session_options(stream->storage->connection)->storage) == RC_STORAGE_S3;
	int64		unit = in_s3 ? 1000 : 1;

	if (status->size != RC_SIZE_UNKNOWN && status->size != stream->entry->size)
		return false;
	return status->modified == 0 || stream->entry->modified == 0 || llabs(status->modified - stream->entry->modified) < unit;
}

/* Returns false at the end of the file. */
static bool
receive_piece(HtableFileStream *stream)
{
	uint8	   *filled = stream->buffers[0];
	rc_error	err;
	rc_status	status;
	Size		len;

	if (stream->ended)
		return false;
	status = htable_file_await(stream->handle, &err);
	if (status == RC_FILE_DAMAGED || (status == RC_OK && !is_as_listed(stream)))
		refuse_changed(stream);
	if (status != RC_OK)
		htable_raise(stream->storage->connection, "", &err);
	len = rc_transfer_received(stream->handle->transfer);
	stream->ended = is_one_piece(stream) || len == 0;
	stream->received += len;
	if (stream->ended && stream->received != stream->entry->size)
		refuse_changed(stream);
	stream->stored = (rc_bytes) {filled, len};
	stream->buffers[0] = stream->buffers[1];
	stream->buffers[1] = filled;
	if (!stream->ended)
		request_piece(stream);
	return len > 0;
}

static void
take_stored(HtableFileStream *stream, Size len)
{
	stream->stored = (rc_bytes) {stream->stored.data + len, stream->stored.len - len};
}

/* ---- compression ---- */

static bool
begins_with(rc_bytes bytes, const char *magic)
{
	return bytes.len >= strlen(magic) && memcmp(bytes.data, magic, strlen(magic)) == 0;
}

/* The libraries allocate by malloc.  This may run in an abort. */
static void
stream_at_end(void *arg)
{
	HtableFileStream *stream = arg;

	if (stream->compression == COMPRESSION_GZIP)
		inflateEnd(&stream->gzip);
	ZSTD_freeDStream(stream->zstd);
}

/* The frames that zstd skips, which pzstd writes first, have sixteen magic numbers (RFC 8878). */
static Compression
compression_of(rc_bytes head, const char *path)
{
	if (begins_with(head, "\x1f\x8b"))
		return COMPRESSION_GZIP;
	if (begins_with(head, "\x28\xb5\x2f\xfd") ||
		(head.len >= 4 && (head.data[0] & 0xF0) == 0x50 && memcmp(head.data + 1, "\x2a\x4d\x18", 3) == 0))
		return COMPRESSION_ZSTD;
	if (head.len < 4 && (pg_str_endswith(path, ".gz") || pg_str_endswith(path, ".zst")))
		htable_file_cut_short("It is too short to be compressed.");
	return COMPRESSION_NONE;
}

static void
choose_compression(HtableFileStream *stream)
{
	receive_piece(stream);
	stream->compression = compression_of(stream->stored, stream->entry->path);
	if (stream->compression == COMPRESSION_NONE)
		return;
	stream->plain = MemoryContextAlloc(stream->context, PLAIN_PIECE);
	htable_at_reset(stream->context, stream_at_end, stream);
	if (stream->compression == COMPRESSION_GZIP ? inflateInit2(&stream->gzip, MAX_WBITS + GZIP_HEADER) != Z_OK :
		(stream->zstd = ZSTD_createDStream()) == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("out of memory")));
}

static void
refuse_damaged(const char *format, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
			 errmsg("could not decompress the file by %s: %s", format, reason)));
}

/* A file may have several members, and zeros behind the last. */
static Size
gunzip_some(HtableFileStream *stream)
{
	z_stream   *z = &stream->gzip;
	int			result;

	while (stream->between_frames && stream->stored.len > 0 && stream->stored.data[0] == 0)
		take_stored(stream, 1);
	if (stream->between_frames && stream->stored.len == 0)
		return 0;
	z->next_in = unconstify(uint8 *, stream->stored.data);
	z->avail_in = stream->stored.len;
	z->next_out = stream->plain;
	z->avail_out = PLAIN_PIECE;
	result = inflate(z, Z_NO_FLUSH);
	if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
		refuse_damaged("gzip", z->msg != NULL ? z->msg : zError(result));
	take_stored(stream, stream->stored.len - z->avail_in);
	stream->between_frames = result == Z_STREAM_END;
	if (stream->between_frames)
		inflateReset(z);
	return PLAIN_PIECE - z->avail_out;
}

static Size
unzstd_some(HtableFileStream *stream)
{
	ZSTD_inBuffer in = {stream->stored.data, stream->stored.len, 0};
	ZSTD_outBuffer out = {stream->plain, PLAIN_PIECE, 0};
	size_t		result;

	if (stream->between_frames && stream->stored.len == 0)
		return 0;
	result = ZSTD_decompressStream(stream->zstd, &out, &in);
	if (ZSTD_isError(result))
		refuse_damaged("zstd", ZSTD_getErrorName(result));
	take_stored(stream, in.pos);
	stream->between_frames = result == 0;
	return out.pos;
}

static rc_bytes
decompress(HtableFileStream *stream)
{
	for (;;)
	{
		Size		len = stream->compression == COMPRESSION_GZIP ? gunzip_some(stream) : unzstd_some(stream);

		if (len > 0)
			return (rc_bytes) {stream->plain, len};
		CHECK_FOR_INTERRUPTS();
		if (stream->stored.len > 0 || receive_piece(stream))
			continue;
		if (!stream->between_frames)
			htable_file_cut_short("Its compressed data has no end.");
		return (rc_bytes) {stream->plain, 0};
	}
}

/* ---- the interface ---- */

HtableFileStream *
htable_stream_open(HtableFileStorage *storage, const HtableFileEntry *entry)
{
	HtableFileStream *stream = palloc0(sizeof(HtableFileStream));

	stream->storage = storage;
	stream->entry = entry;
	stream->context = CurrentMemoryContext;
	stream->piece = storage->local_root != NULL ? LOCAL_PIECE : REMOTE_PIECE;
	stream->buffers[0] = palloc(is_one_piece(stream) ? entry->size + 1 : stream->piece);
	/* A local transfer runs only when it is awaited, so it needs no buffer of its own. */
	stream->buffers[1] = is_one_piece(stream) || storage->local_root != NULL ? stream->buffers[0] : palloc(stream->piece);
	stream->handle = htable_file_open(storage, entry->path);
	htable_session_set_deadline(storage->connection);
	request_piece(stream);
	return stream;
}

rc_bytes
htable_stream_next(HtableFileStream *stream)
{
	rc_bytes	bytes;

	CHECK_FOR_INTERRUPTS();
	if (stream->storage->local_root == NULL)
		rc_storage_poll(htable_session_client(stream->storage->connection));
	if (stream->compression == COMPRESSION_UNKNOWN)
		choose_compression(stream);
	if (stream->compression != COMPRESSION_NONE)
		return decompress(stream);
	if (stream->stored.len == 0)
		receive_piece(stream);
	bytes = (rc_bytes) {stream->stored.data, Min(stream->stored.len, PLAIN_PIECE)};
	take_stored(stream, bytes.len);
	return bytes;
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

void
htable_stream_refuse_binary(rc_bytes head)
{
	static const struct
	{
		const char *magic;
		const char *name;
		const char *hint;
	}			known[] = {
		{"Obj\x01", "Avro", "Set the option \"format\" to \"avro\", or choose the files by a pattern in \"path\"."},
		{"PAR1\x15", "Parquet", "Convert it to Avro, JSON or CSV."},
		{"PK\x03\x04", "ZIP", "Unpack it. Save a spreadsheet as CSV."},
		{"\xd0\xcf\x11\xe0", "Microsoft Office", "Save it as CSV."},
		{"BZh91AY&SY", "bzip2", "Only gzip and zstd are decompressed."},
		{"\xfd" "7zXZ", "xz", "Only gzip and zstd are decompressed."},
		{"\x04\x22\x4d\x18", "LZ4", "Only gzip and zstd are decompressed."}
	};

	for (int i = 0; i < lengthof(known); i++)
	{
		if (begins_with(head, known[i].magic))
			htable_file_fault(NULL, ERRCODE_BAD_COPY_FILE_FORMAT, known[i].hint, psprintf("file has the format of %s", known[i].name));
	}
}
