/*
 * temp_file.c
 *		A temporary file that is appended to, and created only when its buffer overflows.
 *
 * Unlike a BufFile it stays usable after a failed write, can be truncated during an abort, and can be read and closed
 * without an ERROR.
 */
#include "temp_file.h"

#include "commands/tablespace.h"
#include "executor/instrument.h"
#include "utils/wait_event.h"

HtableTempFile *
htable_temp_open(ResourceOwner owner, Size buffer_size)
{
	HtableTempFile *file = palloc(sizeof(HtableTempFile));

	*file = (HtableTempFile) {.owner = owner,.file = -1,.buffer_size = buffer_size};
	initStringInfo(&file->buffer);
	return file;
}

void
htable_temp_remove(HtableTempFile *file)
{
	if (file->file >= 0)
		FileClose(file->file);
	file->file = -1;
}

void
htable_temp_close(HtableTempFile *file)
{
	htable_temp_remove(file);
	if (file->block != NULL)
		pfree(file->block);
	pfree(file->buffer.data);
	pfree(file);
}

static void
create_file(HtableTempFile *file)
{
	ResourceOwner caller = CurrentResourceOwner;

	if (file->block == NULL)
		file->block = MemoryContextAlloc(GetMemoryChunkContext(file), BLCKSZ);
	PrepareTempTablespaces();
	CurrentResourceOwner = file->owner;
	PG_TRY();
	{
		file->file = OpenTemporaryFile(false);
	}
	PG_FINALLY();
	{
		CurrentResourceOwner = caller;
	}
	PG_END_TRY();
}

static void
write_to_file(HtableTempFile *file, const char *data, Size len)
{
	if (file->file < 0)
		create_file(file);
	for (Size done = 0; done < len;)
	{
		int			n = FileWrite(file->file, unconstify(char *, data) + done, (int) (len - done),
								  (off_t) (file->stored + done), WAIT_EVENT_BUFFILE_WRITE);

		if (n <= 0)
			ereport(ERROR,
					(errcode_for_file_access(),
					 errmsg("could not write to file \"%s\": %m", FilePathName(file->file))));
		done += n;
	}
	file->stored += len;
	pgBufferUsage.temp_blks_written += (len + BLCKSZ - 1) / BLCKSZ;
}

static void
flush_buffer(HtableTempFile *file)
{
	write_to_file(file, file->buffer.data, file->buffer.len);
	resetStringInfo(&file->buffer);
}

void
htable_temp_spill(HtableTempFile *file)
{
	if ((Size) file->buffer.len >= file->buffer_size)
		flush_buffer(file);
}

void
htable_temp_append(HtableTempFile *file, const void *data, Size len)
{
	if (unlikely(file->buffer.len + len >= file->buffer_size))
		flush_buffer(file);
	if (len >= file->buffer_size)
		write_to_file(file, data, len);
	else if (len > 0)
		appendBinaryStringInfoNT(&file->buffer, data, (int) len);
}

void
htable_temp_truncate(HtableTempFile *file, uint64 length)
{
	Assert(length <= htable_temp_length(file));
	file->stored = Min(file->stored, length);
	file->buffer.len = (int) (length - file->stored);
	file->block_len = 0;
	/* If truncation fails, the only effect is that the disk space stays in use. */
	if (file->file >= 0)
		(void) FileTruncate(file->file, (off_t) file->stored, WAIT_EVENT_BUFFILE_TRUNCATE);
}

/* Calls FileRead, and counts the blocks for EXPLAIN (BUFFERS), as a BufFile does. */
static int
read_counting_blocks(const HtableTempFile *file, uint64 offset, char *to, Size len)
{
	pgBufferUsage.temp_blks_read += (len + BLCKSZ - 1) / BLCKSZ;
	return FileRead(file->file, to, (int) len, (off_t) offset, WAIT_EVENT_BUFFILE_READ);
}

/*
 * Reads up to `len` bytes from the part that is on disk.  Returns their number, which is not positive after a failure.
 */
static int
read_from_disk_part(HtableTempFile *file, uint64 offset, char *to, Size len)
{
	uint64		left = file->stored - offset;
	int			n;

	if (len >= BLCKSZ)
		return read_counting_blocks(file, offset, to, Min(Min(len, left), MaxAllocSize));
	if (offset < file->block_offset || offset >= file->block_offset + file->block_len)
	{
		n = read_counting_blocks(file, offset, file->block, Min(BLCKSZ, left));
		file->block_offset = offset;
		file->block_len = Max(n, 0);
	}
	n = (int) Min(len, file->block_offset + file->block_len - offset);
	memcpy(to, file->block + (offset - file->block_offset), n);
	return n;
}

bool
htable_temp_try_read(void *ctx, uint64_t offset, uint8_t *to, size_t len)
{
	HtableTempFile *file = ctx;

	if (offset + len > htable_temp_length(file))
		return false;
	while (len > 0 && offset < file->stored)
	{
		int			n = read_from_disk_part(file, offset, (char *) to, len);

		if (n <= 0)
			return false;
		to += n;
		offset += n;
		len -= n;
	}
	if (len > 0)
		memcpy(to, file->buffer.data + (offset - file->stored), len);
	return true;
}

void
htable_temp_read(HtableTempFile *file, uint64 offset, void *to, Size len)
{
	if (!htable_temp_try_read(file, offset, to, len))
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not read from temporary file: %m")));
}
