/*
 * bytelog.c
 *		Records one behind the other, in memory and then in a temporary file.
 *
 * Unlike in a tuplestore, any record can be read by its place.
 */
#include "bytelog.h"

#include "commands/tablespace.h"
#include "miscadmin.h"

/* Most bytes in memory, since a StringInfo takes no more than 1 GB. */
#define MOST_IN_MEMORY	((Size) 256 * 1024 * 1024)

void
htable_bytelog_init(HtableByteLog *log)
{
	*log = (HtableByteLog) {CurrentMemoryContext, CurrentResourceOwner};
	initStringInfo(&log->tail);
}

static void
make_file(HtableByteLog *log)
{
	MemoryContext caller = MemoryContextSwitchTo(log->context);
	ResourceOwner resowner = CurrentResourceOwner;

	PrepareTempTablespaces();
	CurrentResourceOwner = log->resowner;
	PG_TRY();
	{
		log->file = BufFileCreateTemp(false);
	}
	PG_FINALLY();
	{
		CurrentResourceOwner = resowner;
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
}

static void
seek(HtableByteLog *log, uint64 place)
{
	if (BufFileSeek(log->file, 0, (off_t) place, SEEK_SET) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not seek in a temporary file of rows: %m")));
}

void
htable_bytelog_settle(HtableByteLog *log)
{
	if ((Size) log->tail.len < Min((Size) work_mem * 1024, MOST_IN_MEMORY))
		return;
	if (log->file == NULL)
		make_file(log);
	seek(log, log->in_file);
	BufFileWrite(log->file, log->tail.data, log->tail.len);
	log->in_file += log->tail.len;
	resetStringInfo(&log->tail);
}

void
htable_bytelog_read(HtableByteLog *log, uint64 place, void *into, Size len)
{
	if (place >= log->in_file)
	{
		memcpy(into, log->tail.data + (place - log->in_file), len);
		return;
	}
	seek(log, place);
	compat_buffile_read(log->file, into, len);
}

void
htable_bytelog_end(HtableByteLog *log)
{
	if (log->file != NULL)
		BufFileClose(log->file);
	log->file = NULL;
}
