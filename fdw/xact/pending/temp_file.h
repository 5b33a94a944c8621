/*
 * temp_file.h
 *		Bytes that are appended and read at any offset, in memory at first and then in a temporary file.
 */
#ifndef HTABLE_TEMP_FILE_H
#define HTABLE_TEMP_FILE_H

#include "fdw/core/base/base.h"

#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/resowner.h"

typedef struct HtableTempFile
{
	ResourceOwner owner;
	File		file;			/* The temporary file; -1 until the buffer first overflows. */
	uint64		stored;			/* Number of bytes in the file. */
	StringInfoData buffer;		/* The bytes that follow those of the file. */
	Size		buffer_size;	/* The buffer is written out before it reaches this number of bytes. */
	char	   *block;			/* A copy of part of the file, which saves system calls for small reads. */
	uint64		block_offset;
	Size		block_len;
} HtableTempFile;

/* Buffer size for small appends.  It is small, since a load into a thousand partitions has a thousand files. */
#define HTABLE_TEMP_BUFFER_BYTES	(32 * 1024)

/* Buffer size for the rows of a statement: work_mem, but well below the limit of a StringInfo. */
#define HTABLE_TEMP_WORK_MEM	Min((Size) work_mem * 1024, (Size) 256 * 1024 * 1024)

/*
 * Creates an empty temporary file, with its struct in the current memory context.  The file is removed when it is
 * closed, or when its resource owner aborts.
 */
extern HtableTempFile *htable_temp_open(ResourceOwner owner, Size buffer_size);
extern void htable_temp_close(HtableTempFile *file);

/* Removes the file from disk, but does not free its memory.  May be called repeatedly. */
extern void htable_temp_remove(HtableTempFile *file);

/* Appends bytes.  If that raises an error, the earlier contents remain intact. */
extern void htable_temp_append(HtableTempFile *file, const void *data, Size len);

/* Writes the buffer out if it is full.  A caller that builds a record in the buffer itself calls this afterwards. */
extern void htable_temp_spill(HtableTempFile *file);

/* Truncates the contents to `length` bytes.  Raises no error. */
extern void htable_temp_truncate(HtableTempFile *file, uint64 length);

/*
 * Reads bytes at an offset, and returns false instead of raising an error.  Usable as an rc_file_source, with the file
 * as context.
 */
extern bool htable_temp_try_read(void *file, uint64_t offset, uint8_t *to, size_t len);

/* Reads `len` bytes at an offset, or raises an error. */
extern void htable_temp_read(HtableTempFile *file, uint64 offset, void *to, Size len);

static inline uint64
htable_temp_length(const HtableTempFile *file)
{
	return file->stored + file->buffer.len;
}

#endif							/* HTABLE_TEMP_FILE_H */
