/*
 * mvcc.h
 *		Before-images of changed rows, with which the option "mvcc" shows each query its snapshot.
 *
 * HBase has only the newest row.  Before COMMIT sends a change, it inserts the row's old cells (its "image") into the
 * unlogged table htable_undo, and deletes the image again.  So SQL never sees it, and VACUUM keeps it exactly while
 * some snapshot does not see that transaction.  A reader replaces a row by the oldest image whose transaction it does
 * not see (source/undo_stage.c).  This is exact for three reasons:
 *
 *	- Nothing is too new, since the reader looks for images after HBase has sent the row.
 *	- Nothing is too old, since it waits for the committed transactions that are still sending its keys
 *	  (replay/redo_wait.c).
 *	- Row locks order the writers of a row, so a snapshot sees the first of them and none after.
 *
 * An UPDATE's image is "partial": it has only the cells that are overwritten.  Each other cell is that of the next
 * image that has it, or else the current one (source/partial_images.c).  That is exact if the row is read first.
 *
 * In SERIALIZABLE the images also show a reader its conflicts (mvcc_serializable.c).  Read mvcc_table.c first.
 */
#ifndef HTABLE_MVCC_H
#define HTABLE_MVCC_H

#include "fdw/xact/pending/pending.h"

#include "utils/snapshot.h"

/* ---- mvcc_table.c ---- */

/* What the keys of images are.  A salted table has each image twice, since scans read it in two orders. */
typedef enum HtableImageKeys
{
	HTABLE_IMAGES_BY_KEY,
	HTABLE_IMAGES_BY_UNSALTED_KEY,
	HTABLE_IMAGES_OF_DDL		/* No rows, but the marks that DDL leaves (mvcc_snapshot.c). */
} HtableImageKeys;

/* Tells readers without a search whether images concern them.  Several foreign tables may share one. */
typedef struct HtableUndoSlot
{
	pg_atomic_uint64 version;	/* Incremented after images have been stored, and before their rows are sent. */
	pg_atomic_uint64 newest_xid;	/* A full transaction ID.  No later transaction has stored images. */
} HtableUndoSlot;

/* The images of an HBase table, either a foreign table's own or one of its indexes. */
typedef struct HtableImageSet
{
	int64		id;
	HtableUndoSlot *slot;
	Snapshot	snapshot;		/* For reading: only the transactions that it does not see count. */
	bool		counts_own;		/* The current transaction counts too. */
	bool		is_locked;		/* The reader has called htable_lock_range, or needs no predicate lock. */
} HtableImageSet;

typedef struct HtableImage
{
	rc_bytes	key;
	rc_bytes	data;			/* Of a row, its htable_append_cells; of an index entry, the row key. */
	bool		is_partial;		/* It then has a delete marker for each written column that had no value. */
	uint64		clock;			/* The htable_write_clock before the change was sent. */
	uint64		seq;			/* Place among the images of its key. */
} HtableImage;

typedef struct HtableImageBatch
{
	List	   *images;			/* The oldest HtableImage of each key, in the order of the read. */
	rc_bytes	last_key;		/* The range continues after this key; empty if it does not. */
} HtableImageBatch;

typedef struct HtableImageWriter HtableImageWriter;

extern HtableImageSet htable_image_set(Oid relid, const char *table_name, HtableImageKeys keys, Snapshot snapshot);

/* Call it before a search.  The result of the search is complete for the rows that arrive while this stays the same. */
static inline uint64
htable_images_version(const HtableImageSet *set)
{
	pg_read_barrier();
	return pg_atomic_read_u64(&set->slot->version);
}

/*
 * Returns false if the snapshot surely sees all transactions that have stored images.  Each read of a snapshot has to
 * call this or one of the two searches below.  They assert `is_locked`, so that no read can lack its predicate locks.
 */
extern bool htable_images_may_exist(const HtableImageSet *set);

/* Returns false if htable_undo is missing, or surely empty. */
extern bool htable_database_has_stored_images(void);

/* Reads the first images of a range into the current memory context.  Stops after about `steps` index entries. */
extern HtableImageBatch htable_images_read(const HtableImageSet *set, rc_range range, bool reversed, int steps);

/* Returns the first image of the range, or NULL.  It calls htable_conflict_with_writers. */
extern const HtableImage *htable_first_image(const HtableImageSet *set, rc_range range);

/*
 * Passes the newer images of an image's key to `visit`, from the oldest on.  Stops and returns false if that does.
 * Each call has a memory context that is reset afterwards.
 */
extern bool htable_visit_later_images(const HtableImageSet *set, const HtableImage *image,
									  bool (*visit) (void *ctx, const HtableImage *later), void *ctx);

/* Has a committed transaction changed the row?  With `only_keys`, has it deleted the row or changed a unique value? */
extern bool htable_images_show_change(const HtableImageSet *set, rc_bytes key, bool only_keys);

/* In SERIALIZABLE, notes a reader's conflicts with all unseen writers of the image's key.  May raise 40001. */
extern void htable_conflict_with_writers(const HtableImageSet *set, const HtableImage *image);

/* Removes all images, even if the transaction aborts. */
extern void htable_images_remove(const HtableImageSet *set);

/* The rows must be locked before htable_image_writer_begin, and be sent only after htable_image_writer_end. */
extern HtableImageWriter *htable_image_writer_begin(void);
extern void htable_store_image(HtableImageWriter *writer, const HtableImageSet *set, HtableImage image,
							   bool changes_keys);
extern void htable_image_writer_end(HtableImageWriter *writer);

/* ---- mvcc_rows.c: the images of rows and of index entries ---- */

/* A foreign table with the option "mvcc" whose HBase table the transaction writes. */
typedef struct HtableImageOwner
{
	Oid			relid;
	const char *table_name;
	Oid			writer_server;	/* The foreign server through which the transaction writes. */
	bool		is_salted;
	bool		has_one_cell;	/* The packed cell is all that the foreign table shows of a row. */
	bool		takes_partial_images;
} HtableImageOwner;

/*
 * Makes COMMIT store images for the foreign tables that show what a statement writes through `writer`.  Raises 0A000 if
 * there are any, and the write mode leaves no images.
 */
extern void htable_images_before_write(HtableConnection *connection, const HtableMapping *writer, HtableWriteMode mode);

/*
 * Locks the foreign tables whose images a TRUNCATE must remove, and returns their mappings.  May raise 40001 in
 * SERIALIZABLE.
 */
extern List *htable_images_before_truncate(HtableConnection *connection, Oid relid);

/* Removes a foreign table's images of rows, even if the transaction aborts.  The table must have no readers. */
extern void htable_remove_row_images(const HtableMapping *mapping);

/* May a foreign table get the images of what is written through another? */
extern bool htable_may_get_images(Oid relid, Oid writer);

/* Returns the HtableImageOwners that htable_images_before_write has found for an HBase table. */
extern List *htable_image_owners(Oid serverid, const char *table_name);
extern bool htable_transaction_keeps_images(void);

/* Stores a row's image for each of the owners.  A row without cells did not exist. */
extern void htable_store_row_image(HtableImageWriter *writer, const List *owners, const rc_row *row, bool is_partial,
								   bool changes_keys);

/* Returns the cells of a row's image, in the current memory context. */
extern rc_row htable_row_of_image(const HtableImage *image, rc_bytes key);

extern void htable_store_entry_image(HtableImageWriter *writer, Oid relid, const char *index_table, rc_bytes entry,
									 rc_bytes row_key);

/* Passes at least the row keys of a range's removed index entries to `visit`.  Stops and returns false if that does. */
extern bool htable_visit_removed_entries(HtableImageSet *set, rc_range range,
										 bool (*visit) (void *ctx, rc_bytes row_key), void *ctx);

/* ---- mvcc_serializable.c: these do nothing unless the transaction is SERIALIZABLE, and may raise 40001 ---- */

/* A reader takes predicate locks on a range before it looks for images, and then reports their writers. */
extern void htable_lock_range(HtableImageSet *set, rc_range range);

/* Likewise for the entries of an index, but locks the table while DDL keeps its writers out. */
extern void htable_lock_index_range(HtableImageSet *set, rc_range range);
extern bool htable_needs_conflicts_with_writers(const HtableImageSet *set);
extern void htable_conflict_with_writer(const HtableImageSet *set, TransactionId xid);

/* Notes the conflicts with the readers of a key, whose image has been stored. */
extern void htable_conflict_with_readers(const HtableImageSet *set, rc_bytes key);

/* Likewise for all keys of a table that is truncated or dropped. */
extern void htable_conflict_with_all_readers(Oid relid);

/* Raises 0A000 in SERIALIZABLE for a table without snapshots, unless its options say mvcc 'off'.  For writers. */
extern void htable_refuse_unenforced_serializable(const HtableMapping *mapping);

/* Replaces all predicate locks on parts of a table by locks on the table, in any isolation level. */
extern void htable_promote_predicate_locks(Oid relid);

/* ---- mvcc_snapshot.c: what a snapshot means for statements and DDL ---- */

/* Records that DDL relies on what it has found in the current rows, which need not be true of the images. */
extern void htable_outdate_images(const HtableMapping *mapping);

/* Records that a table gets the option "mvcc", if it does, and waits for the writers that store no images for it. */
extern void htable_images_begin(Oid relid);

/*
 * Returns the images of a foreign table's rows for a scan, or NULL if it reads the current rows.  Warns if some are
 * missing, and raises 40001 if they are outdated.
 */
extern HtableImageSet *htable_images_for_scan(const HtableMapping *mapping, Snapshot snapshot);

/* Raises 0A000 if a read needs images, which a standby lacks, unless htable_fdw.allow_current_rows is on. */
extern void htable_refuse_read_on_standby(const HtableMapping *mapping, Snapshot snapshot);

/* May the table have an index that was built from rows which are newer than the snapshot? */
extern bool htable_indexes_may_be_too_new(Oid relid, const HtableImageSet *rows);

/* Must a statement fail if it changes or locks a row that has changed since its snapshot? */
extern bool htable_first_updater_wins(const HtableMapping *mapping);

/* Raises 40001 if htable_images_show_change, unless this transaction has inserted the row itself. */
extern void htable_refuse_changed_row(const HtableImageSet *rows, const HtablePending *pending, rc_bytes key,
									  bool only_keys);

/* In SERIALIZABLE, locks a row key that a statement has read without a scan, and notes its conflicts. */
extern void htable_lock_key(const HtableMapping *mapping, rc_bytes key);

/* Skips a row that the transaction has written, so that a large statement does not lock the table. */
extern void htable_lock_key_unless_written(const HtableMapping *mapping, rc_bytes key);

/* Call it before raising 23505, which becomes 40001 if the transaction has found the key absent. */
extern void htable_conflict_of_duplicate(const HtableMapping *mapping, const char *table_name, rc_bytes key);

/* Locks the tables to which an ALTER SERVER gives "mvcc", or from which it takes it, as ALTER FOREIGN TABLE would. */
extern void htable_mvcc_after_alter_server(const AlterForeignServerStmt *stmt, void (*lock_tables) (List *, LOCKMODE));

#endif							/* HTABLE_MVCC_H */
