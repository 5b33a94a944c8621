/*
 * replay.h
 *		Sends the entries of htable_redo that their own sessions have not sent: from a worker, from a statement that
 *		needs their rows, and before a DROP.
 *
 * redo/redo.h describes the entries.  Read redo_replay.c first.
 */
#ifndef HTABLE_REPLAY_H
#define HTABLE_REPLAY_H

#include "fdw/xact/backup_log/backup_log.h"

/* ---- redo_replay.c ---- */

typedef struct HtableRedoReplay
{
	int64		id;
	bool		as_caller;		/* The current role stands in for a writer who is gone. */
	rc_bytes	needed;			/* The HBase table that a statement waits for; may be empty. */
	List	   *unavailable;	/* Tables that have failed in this replay or earlier ones, and are not tried again. */
	ErrorData  *error;			/* Output: why rows are still unwritten, or NULL. */

	/*
	 * Called for each item that may have been written, unless it is NULL.  The entry is then sent twice: the last pass
	 * finds all rows in HBase, and only that pass records its progress.
	 */
	void		(*after_item) (const struct HtableRedoReplay *replay, HtableConnection *connection,
							   const rc_journal_item *item, const HtableRedoSender *sender);
	void	   *arg;			/* For after_item. */
	bool		is_last_pass;
} HtableRedoReplay;

/* Sends as much as possible of an entry of this database. */
extern void htable_redo_replay(HtableRedoReplay *replay);

/* Gives up the rest of an entry.  Returns false if it has been sent. */
extern bool htable_redo_forget(int64 id);

/* Returns an error's message and detail as one text. */
extern char *htable_redo_error_text(const ErrorData *error);

/* ---- redo_wait.c ---- */

/* Makes HBase show the rows of a slot's entry that a read needs, or all of them if `read` is NULL. */
extern void htable_redo_await(const HtableRedoSlot *slot, int64 id, const rc_read *read);

/*
 * Makes HBase show all committed rows that a read may need, as far as the local snapshot requires.  Must precede each
 * read of a table's rows from region servers.  With `skips_locked` it may miss rows whose COMMIT still locks them.
 * A read that merges the images of a `snapshot` ignores the transactions that this does not see.
 */
extern void htable_redo_before_read(const rc_read *read, bool skips_locked, Snapshot snapshot);

/* Likewise before a write without a read, of one row or, with an empty key, of the whole table. */
extern void htable_redo_before_write(const char *table_name, rc_bytes key);

/* May a COMMIT have left rows in the ranges of the read to a replay? */
extern bool htable_redo_has_unsent_rows(const rc_read *read);

/* ---- redo_worker.c ---- */

/* Sees to it that abandoned entries have workers.  Each transaction calls it before it commits. */
extern void htable_redo_ensure_workers(void);

/* ---- redo_drop.c ---- */

/* Returns the lock that each COMMIT of a database shares, and that DROP DATABASE takes to keep new entries out. */
static inline LOCKTAG
htable_redo_database_lock(Oid database)
{
	return htable_lock_tag(HTABLE_LOCK_CLASS_REDO, database, FirstNormalTransactionId);
}

/* These send the entries that a DROP would strand, or raise 55006. */
extern void htable_redo_before_drop(Oid class, Oid object);
extern void htable_redo_before_drop_database(const char *name);

/* Frees the slots of the inherited entries that this transaction's DROPs strand.  It is called before the commit. */
extern void htable_redo_free_stranded_slots(void);

#endif							/* HTABLE_REPLAY_H */
