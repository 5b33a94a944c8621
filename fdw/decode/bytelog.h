/*
 * bytelog.h
 *		Records one behind the other, in memory and then in a temporary file.
 */
#ifndef HTABLE_BYTELOG_H
#define HTABLE_BYTELOG_H

#include "fdw/base/base.h"

#include "storage/buffile.h"
#include "utils/resowner.h"

typedef struct HtableByteLog
{
	MemoryContext context;
	ResourceOwner resowner;		/* of the file */
	BufFile    *file;			/* NULL: none yet */
	uint64		in_file;		/* bytes */
	StringInfoData tail;		/* what follows; the owner appends to it */
} HtableByteLog;

/* In the current memory context and resource owner. */
extern void htable_bytelog_init(HtableByteLog *log);

/* After a whole record: moves the tail into the file if it fills work_mem. */
extern void htable_bytelog_settle(HtableByteLog *log);

/* Bytes of one record. */
extern void htable_bytelog_read(HtableByteLog *log, uint64 place, void *into, Size len);

/* Gives back the file. */
extern void htable_bytelog_end(HtableByteLog *log);

static inline uint64
htable_bytelog_size(const HtableByteLog *log)
{
	return log->in_file + log->tail.len;
}

#endif							/* HTABLE_BYTELOG_H */
