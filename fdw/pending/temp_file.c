/*
 * temp_file.c
 *		A temporary file that is appended to.
 *
 * Unlike a BufFile it stays usable after a failed write, can be cut in an abort, and can be read and closed
 * without an ERROR.
 */
#include "pending.h"

#include "commands/tablespace.h"
#include "storage/fd.h"

struct HtableTempFile
{
	File		file;
	uint64		stored;			/* So many bytes are in the file.  Those of the buffer follow. */
	Size		buffered;
	Size		buffer_size;
	char		buffer[FLEXIBLE_ARRAY_MEMBER];
};

HtableTempFile *
htable_temp_open(ResourceOwner owner, Size buffer_size)
{
	HtableTempFile *file = palloc(offsetof(HtableTempFile, buffer) + buffer_size);
	ResourceOwner caller = CurrentResourceOwner;

	PrepareTempTablespaces();
	CurrentResourceOwner = owner;
	PG_TRY();
	{
		file->file = OpenTemporaryFile(false);
	}
	PG_FINALLY();
	{
		CurrentResourceOwner = caller;
	}
	PG_END_TRY();
	file->stored = file->buffered = 0;
	file->buffer_size = buffer_size;
	return file;
}

void
htable_temp_close(HtableTempFile *file)
{
	FileClose(file->file);
	pfree(file);
}

uint64
htable_temp_length(const HtableTempFile *file)
{
	return file->stored + file->buffered;
}

static void
store(HtableTempFile *file, const char *data, Size len)
{
	for (Size done = 0; done < len;)
	{
		int			n = FileWrite(file->file, unconstify(char *, data) + done, (int) (len - done), (off_t) (file->stored + done), WAIT_EVENT_BUFFILE_WRITE);

		if (n <= 0)
			ereport(ERROR,
					(errcode_for_file_access(),
					 errmsg("could not write to file \"%s\": %m", FilePathName(file->file))));
		done += n;
	}
	file->stored += len;
}

void
htable_temp_append(HtableTempFile *file, const void *data, Size len)
{
	if (unlikely(file->buffered + len > file->buffer_size))
	{
		store(file, file->buffer, file->buffered);
		file->buffered = 0;
	}
	if (len > file->buffer_size)
		store(file, data, len);
	else if (len > 0)
	{
		memcpy(file->buffer + file->buffered, data, len);
		file->buffered += len;
	}
}

void
htable_temp_cut(HtableTempFile *file, uint64 length)
{
	file->stored = Min(file->stored, length);
	file->buffered = length - file->stored;
	/* If this fails, the space only stays in use. */
	(void) FileTruncate(file->file, (off_t) file->stored, WAIT_EVENT_BUFFILE_TRUNCATE);
}

bool
htable_temp_read(void *ctx, uint64_t offset, uint8_t *to, size_t len)
{
	HtableTempFile *file = ctx;

	if (offset + len > htable_temp_length(file))
		return false;
	while (len > 0 && offset < file->stored)
	{
		int			n = FileRead(file->file, (char *) to, (int) Min(Min(len, file->stored - offset), MaxAllocSize), (off_t) offset, WAIT_EVENT_BUFFILE_READ);

		if (n <= 0)
			return false;
		to += n;
		offset += n;
		len -= n;
	}
	if (len > 0)
		memcpy(to, file->buffer + (offset - file->stored), len);
	return true;
}
