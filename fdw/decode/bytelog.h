/*
 * bytelog.h
 *		Stores records one after the other, in memory and then in a temporary file.
 */
#ifndef HTABLE_BYTELOG_H
#define HTABLE_BYTELOG_H

#include "fdw/base/base.h"

#include "storage/buffile.h"
#include "utils/resowner.h"

typedef struct HtableByteLog
{
	MemoryContext context;
	ResourceOwner resowner;		/* It owns the file. */
	BufFile    *file;			/* It is NULL until it is needed. */
	uint64		in_file;		/* The file has so many bytes. */
	StringInfoData tail;		/* These bytes follow the file's; the owner appends to them. */
} HtableByteLog;

/* Starts a log in the current memory context and resource owner. */
extern void htable_bytelog_init(HtableByteLog *log);

/* Moves the tail into the file if it fills work_mem.  Call it after a whole record. */
extern void htable_bytelog_settle(HtableByteLog *log);

/* Reads bytes of one record. */
extern void htable_bytelog_read(HtableByteLog *log, uint64 place, void *into, Size len);

/* Closes the file. */
extern void htable_bytelog_end(HtableByteLog *log);

static inline uint64
htable_bytelog_size(const HtableByteLog *log)
{
	return log->in_file + log->tail.len;
}

#endif							/* HTABLE_BYTELOG_H */
