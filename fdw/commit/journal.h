/*
 * journal.h
 *		The commit journal: what a COMMIT is about to write, in files of the data directory.
 *
 * A running COMMIT has its entry in a slot, which is a file that is reused.  If it does not complete, the file is
 * renamed and kept, by the abort or after a crash by the next session.  Only htable_commit_finish() and
 * journal_resume.c write a kept entry to HBase.  regionclient/journal_format.h defines the bytes.  A file calls only those above it here.
 */
#ifndef HTABLE_JOURNAL_H
#define HTABLE_JOURNAL_H

#include "apply.h"

/* ---- local_changes.c ---- */

/* These are called when the library is loaded, before a query or COPY starts, and before a query ends. */
extern void htable_local_init(void);
extern void htable_local_before_query(void);
extern void htable_local_after_query(const EState *estate);

/* May the committing transaction have changed more than HBase's tables and sequences? */
extern bool htable_local_has_changes(void);
extern void htable_local_at_end(void);

/* ---- journal_files.c ---- */

#define HTABLE_JOURNAL_DIRECTORY	"htable_journal"

typedef struct HtableJournalSlot
{
	int			fd;				/* The open and locked file, or -1. */
	int			number;
} HtableJournalSlot;

/*
 * These raise nothing, and return false with errno.  The first takes a free slot and writes the entry; the second
 * writes its trailer again.
 */
extern bool htable_slot_store(HtableJournalSlot *slot, rc_journal_entry *entry, bool sync);
extern bool htable_slot_update(const HtableJournalSlot *slot, const rc_journal_entry *entry, bool sync);
extern void htable_slot_raise(void) pg_attribute_noreturn();

/*
 * These end the use of a slot, and raise nothing.  The second keeps its entry, and logs it with 40003.  Once its writer's
 * process is gone, HBase begins none of its RPCs any more, so a lookup becomes due.
 */
extern void htable_slot_clear(HtableJournalSlot *slot);
extern void htable_slot_keep(HtableJournalSlot *slot, rc_journal_entry *entry, bool writer_is_gone);

/* Have all items this progress, apart from rows that are only locked? */
extern bool htable_journal_all_are(const rc_journal_entry *entry, rc_journal_progress progress);

/* Keeps what crashes have left in slots, unless another process does so.  It logs the errors of files. */
extern void htable_journal_collect(void);

typedef struct HtableKeptEntry
{
	int64		id;
	rc_journal_status status;
	rc_journal_entry entry;
	bool		is_finished;
	bool		is_copy;		/* The data directory has been copied or restored since the entry was written. */
} HtableKeptEntry;

/* Returns the ids of the incomplete commits of all databases, oldest first, and their number.  Errors of files get elevel. */
extern int	htable_journal_list(int elevel, int64 **ids);

/* Reads an entry into the current memory context, or returns NULL.  for_update locks it until the transaction ends. */
extern HtableKeptEntry *htable_journal_read(int64 id, bool for_update);

/* These change a locked entry durably.  The second also makes it a finished one if all its items are written. */
extern void htable_journal_update(const HtableKeptEntry *kept);
extern void htable_journal_conclude(HtableKeptEntry *kept);
extern void htable_journal_remove(const HtableKeptEntry *kept);

/* ---- journal.c: the entry of the running COMMIT ---- */

/* Returns the checksum by which items name the cluster of a connection. */
extern uint32 htable_journal_cluster(const HtableConnection *connection);

/* Returns an item that says where and as whom rows are written. */
extern rc_journal_item htable_journal_target(HtableConnection *connection, Oid serverid, const char *table_name,
											 const HtableWriter *writer);

/* Gives the entry the time of its exclusive tables.  `alone` says that the transaction has no other rows, also no local ones. */
extern void htable_journal_note_exclusive(int64 time, bool alone);

/* Returns the number that the next item gets. */
extern int	htable_journal_count(void);

/* These add an item, in memory.  The second returns false, and takes back all rows, if the entry gets too large. */
extern void htable_journal_add_range(rc_journal_item target, rc_bytes first, rc_bytes last);
extern bool htable_journal_add_row(rc_journal_item target, const HtableRowChange *row);

/* Notes the progress of an item in memory.  After that no item can be added. */
extern void htable_journal_mark(int item, rc_journal_progress progress);

/* Calls htable_wal_flush, and makes sure that the transaction ID is not used again after a crash. */
extern void htable_journal_flush_wal(void);

/* Makes the entry and its progress durable, if it has items.  No item may be sent while the file says "not written". */
extern void htable_journal_save(void);

/* Notes that all items are written.  Raises nothing, like the next. */
extern void htable_journal_written(void);

/* Ends the entry, or keeps it if an item of an aborted transaction may be written. */
extern void htable_journal_at_end(bool committed);

/* ---- journal_rows.c ---- */

typedef struct HtableJournalRow
{
	HtableRowChange change;		/* First, since the engine's lists point to it.  A range has none. */
	rc_journal_item item;
	rc_netrow	recorded;		/* The whole change, of which `change` may leave cells out. */
	rc_netrow	replaced;
	int64		ended_at;
	bool		was_looked_up;	/* A lookup has stored its progress, and not its COMMIT. */
	uint8	   *progress;		/* In the entry's trailer. */
	rc_journal_progress outcome;	/* What HBase has now; superseded if another write has changed the row. */
} HtableJournalRow;

static inline const char *
htable_progress_word(rc_journal_progress progress)
{
	return progress == RC_JOURNAL_WRITTEN ? "written" : progress == RC_JOURNAL_NOT_WRITTEN ? "not written" :
		progress == RC_JOURNAL_SUPERSEDED ? "changed since" : "unknown";
}

static inline bool
htable_journal_is_range(const rc_journal_item *item)
{
	return item->last_key.len > 0;
}

/* Returns an HtableJournalRow for each item, with the outcome that the entry alone gives. */
extern List *htable_journal_rows(const HtableKeptEntry *kept);

/* Sets the outcomes by reading HBase.  Rows of a table that cannot be read get a message of this level, and are unknown. */
extern void htable_journal_look_up(List *rows, int elevel);

/* Sets the outcomes, too, and writes the rows that are not written, unless that would leave a part of an unwritten transaction. */
extern void htable_journal_finish(HtableKeptEntry *kept, List *rows);

/* ---- journal_resume.c ---- */

/* Must the entry, which may be NULL, be finished before its tables are used? */
extern bool htable_journal_is_resumable(const HtableKeptEntry *kept);

/* Finishes such an entry, or waits for the session that does.  Errors: those of HBase, and 55000. */
extern void htable_journal_resume(int64 id);

/* ---- journal_tables.c ---- */

/* Resumes the entries with rows of this table. */
extern void htable_journal_before_read(const HtableMapping *mapping);

/* Does the same, and stores the outcomes of the other entries that a crash has left, before a write can obscure them. */
extern void htable_journal_before_write(Oid serverid, Oid userid, const char *table_name);

/* Calls htable_master_change once the WAL is flushed.  If that removes the rows, no incomplete commit can add any. */
extern void htable_table_change(HtableConnection *connection, const char *table_name, const HtableTableChange *change, void *what);

#endif							/* HTABLE_JOURNAL_H */
