/*
 * pending_parts.h
 *		What waits, as its own files see it: pending.c (changes come, subtransactions take
 *		them back, memory is freed) and pending_read.c (what readers see).
 */
#ifndef HTABLE_PENDING_PARTS_H
#define HTABLE_PENDING_PARTS_H

#include "pending.h"
#include "run.h"

#include "common/hashfn.h"

/*
 * What a row has by a command, in sum with the changes of earlier ones, but not with
 * those that are in runs.
 */
typedef struct HtableVersion
{
	struct HtableVersion *older;	/* of the row */
	struct HtableVersion *before;	/* made before, of whichever row */
	struct HtablePendingRow *row;
	CommandId	command;
	int			level;			/* of the subtransaction */
	struct HtableWriting *writing;
	int			rows;			/* that the foreign table has more by it */
	uint32		len;			/* of the packed net change, which follows */
} HtableVersion;

typedef struct HtablePendingRow
{
	rc_bytes	key;
	HtableVersion *newest;		/* NULL: changed back */
} HtablePendingRow;

typedef struct HtableKeyEntry
{
	rc_bytes	key;
	HtablePendingRow *row;
	char		status;
} HtableKeyEntry;

#define SH_PREFIX pendingkeys
#define SH_ELEMENT_TYPE HtableKeyEntry
#define SH_KEY_TYPE rc_bytes
#define SH_KEY key
#define SH_HASH_KEY(table, k) hash_bytes((k).data, (int) (k).len)
#define SH_EQUAL(table, a, b) rc_bytes_equal(a, b)
#define SH_SCOPE static inline
#define SH_DEFINE
#define SH_DECLARE
#include "lib/simplehash.h"

/* Those who write to a table. */
typedef struct HtableWriting
{
	HtableWriter writer;
	int			place;			/* among the table's */
	double		rows;			/* that its foreign table has more */
	double		analyzed_rows;	/* the same when ANALYZE last ran on that table */
	float4		analyzed_total; /* all rows that it found then */
} HtableWriting;

struct HtablePending
{
	HtablePending *next;
	Oid			serverid;
	char	   *table_name;
	List	   *writings;		/* HtableWriting * */
	List	   *runs;			/* HtableRun *, oldest first */
	int64		nfrozen;		/* records in them */

	/* rows in memory */
	pendingkeys_hash *keys;
	HtablePendingRow **rows;	/* the first `nsorted` by their keys */
	int			nrows;
	int			nsorted;
	int			max_rows;
};

/* A version in a run's record, which has them newest first. */
typedef struct HtableFrozenVersion
{
	CommandId	command;
	int			writing;		/* its place */
	uint32		len;			/* of the packed net change, which follows */
} HtableFrozenVersion;

/* Before this role changes the row: 42501 if somebody else has, whose HBase user may not (writer_privileges.c). */
extern void htable_pending_check_writers(HtablePending *pending, rc_bytes key, Oid userid);

/* Was the command's subtransaction rolled back?  Versions in runs stay there. */
extern bool htable_pending_aborted(CommandId command);

/* Puts the rows in memory into their order. */
extern void htable_pending_sort(HtablePending *pending);

static inline HtablePendingRow *
htable_pending_row(const HtablePending *pending, rc_bytes key)
{
	const HtableKeyEntry *entry = pendingkeys_lookup(pending->keys, key);

	return entry != NULL ? entry->row : NULL;
}

#endif							/* HTABLE_PENDING_PARTS_H */
