/*
 * pending_parts.h
 *		The files of this directory share these structs.  pending.c adds changes, takes back those of
 *		subtransactions and frees memory; pending_read.c finds what readers see.
 */
#ifndef HTABLE_PENDING_PARTS_H
#define HTABLE_PENDING_PARTS_H

#include "keymap.h"
#include "pending.h"
#include "run.h"

/* This is a row's net change up to a command, without the changes that are in runs. */
typedef struct HtableVersion
{
	struct HtableVersion *older;	/* This is the row's version before. */
	struct HtableVersion *before;	/* This one was made before, of whichever row. */
	struct HtablePendingRow *row;
	CommandId	command;
	int			level;			/* This is the subtransaction's. */
	struct HtableWriting *writing;
	int			rows;			/* The change adds so many rows to the foreign table. */
	uint32		len;			/* The packed net change follows, with so many bytes. */
} HtableVersion;

typedef struct HtablePendingRow
{
	rc_bytes	key;
	HtableVersion *newest;		/* It is NULL if all changes were taken back. */
} HtablePendingRow;

/* This describes one writer of a table. */
typedef struct HtableWriting
{
	HtableWriter writer;
	int			place;			/* This is its index among the table's writers. */
	double		rows;			/* It has added so many rows to its foreign table. */
	double		analyzed_rows;	/* It had added so many when ANALYZE last ran on that table. */
	float4		analyzed_total; /* ANALYZE found so many in all. */
} HtableWriting;

struct HtablePending
{
	HtablePending *next;
	Oid			serverid;
	bool		of_phoenix;		/* As in any of its HtableWriters. */
	bool		is_exclusive;	/* As in all of them, unless COMMIT has found an obstacle. */
	bool		is_sealed;		/* The rows in memory stay there, unchanged. */
	char	   *table_name;
	List	   *writings;		/* These are HtableWriting. */
	List	   *runs;			/* These are HtableRun, oldest first. */
	int64		nfrozen;		/* The runs have so many records. */

	/* This has the rows in memory. */
	keymap_hash *keys;
	HtablePendingRow **rows;	/* The first `nsorted` are sorted by key. */
	int			nrows;
	int			nsorted;
	int			max_rows;
};

/* A run's record has these versions, newest first. */
typedef struct HtableFrozenVersion
{
	CommandId	command;
	int			writing;		/* This is the writer's index. */
	uint32		len;			/* The packed net change follows, with so many bytes. */
} HtableFrozenVersion;

/* Raises 42501 if another role has changed the row whose HBase user may not (writer_privileges.c). */
extern void htable_pending_check_writers(HtablePending *pending, rc_bytes key, Oid userid);

/* Was the command's subtransaction rolled back?  Versions in runs stay there. */
extern bool htable_pending_aborted(CommandId command);

/* Puts the rows in memory into their order. */
extern void htable_pending_sort(HtablePending *pending);

static inline HtablePendingRow *
htable_pending_row(const HtablePending *pending, rc_bytes key)
{
	const HtableKeyEntry *entry = keymap_lookup(pending->keys, key);

	return entry != NULL ? (HtablePendingRow *) DatumGetPointer(entry->value) : NULL;
}

#endif							/* HTABLE_PENDING_PARTS_H */
