/*
 * maintain.h
 *		Maintains the indexes that CREATE INDEX has made, and enforces those that are unique.
 *
 * An entry only names a candidate, whose row decides.  So COMMIT writes new entries before any row, and removes old
 * ones after all rows: a failure leaves only surplus entries.  Until then, the transaction's own searches find its
 * entries among the buffered changes.  source/index_own.c has the format, and fdw/ddl/indexes the statements.
 */
#ifndef HTABLE_MAINTAIN_H
#define HTABLE_MAINTAIN_H

#include "fdw/xact/pending/keymap.h"
#include "fdw/read/source/index.h"

/* An entry is the key of a row with one empty cell in this column family. */
#define HTABLE_INDEX_FAMILY		"i"

/* Attribute of that family, which identifies the database that has created the index. */
#define HTABLE_INDEX_ATTRIBUTE	"htable_fdw.index"

typedef struct HtableMaintainedIndex
{
	HtableIndex *index;
	rc_writer  *writer;
	HtableTempFile *obsolete;	/* Entries to remove once the rows are written. */
	uint64		removed_bytes;	/* The part of `obsolete` that has been sent. */
	HtableTempFile *unchecked;	/* New values of a unique index. */
	bool		is_arbiter;		/* ON CONFLICT handles the conflicts in this index. */
	keymap_hash *holders;		/* For each reserved value, the key (rc_bytes *) of the row that has it, or NULL. */
} HtableMaintainedIndex;

#define HTABLE_REMOVALS_FAILED	(-1)

/* The indexes of one foreign table, for one statement or COMMIT. */
typedef struct HtableIndexSet
{
	MemoryContext context;
	MemoryContext row_context;
	HtableConnection *connection;
	HtableMapping *table;		/* Its indexed columns have no domains, so decoding them runs no user's code. */
	List	   *cells;			/* The indexed HtableColumns that are cells. */
	bool		has_unique;
	bool		skips_same_values;	/* At COMMIT: a row whose indexed values stay has its entries already. */
	bool		table_is_checked;	/* The statement has checked the TTLs and permissions of the HBase table. */
	int			removals;		/* Number of obsolete entries in the last round, or HTABLE_REMOVALS_FAILED. */
	HtableImageWriter *image_writer;	/* At COMMIT: keeps the removed entries for old snapshots; may be NULL. */
	keymap_hash *late_changes;	/* The rc_netrows of an incomplete commit by row key, while it is being finished. */
	int			n;
	HtableMaintainedIndex indexes[FLEXIBLE_ARRAY_MEMBER];
} HtableIndexSet;

#define htable_foreach_index(each, set) \
	for (HtableMaintainedIndex *each = (set)->indexes; each < (set)->indexes + (set)->n; each++)

/* ---- index_set.c ---- */

/* Opens these indexes of a locked table, until the current memory context ends.  Raises 55000 for an unusable one. */
extern HtableIndexSet *htable_index_set_open(HtableConnection *connection, HtableMapping *table, List *definitions);

/* Opens all indexes of a foreign table, or returns NULL if there is no such relation. */
extern HtableIndexSet *htable_index_set_of_table(HtableConnection *connection, Oid relid);

/* Returns the HTABLE_INDEX_ATTRIBUTE of an HBase table, or NULL if that is missing or no index. */
extern const char *htable_index_table_creator(HtableConnection *connection, const char *name);

/* May the change alter an entry of its row?  The set may be NULL. */
static inline bool
htable_change_affects_indexes(const HtableIndexSet *set, const rc_netrow *net)
{
	return unlikely(set != NULL) && htable_change_may_write_columns(set->cells, net, set->skips_same_values);
}

/* Makes a lookup also return the indexed values, and whether the rows exist. */
extern void htable_indexes_widen_lookup(const HtableIndexSet *set, HtableMultiGet *get);

/* Copy the indexed cells of a row, and read those of ascending keys.  NULL means that there is no such row. */
extern const rc_row *htable_indexed_cells(const HtableIndexSet *set, const rc_row *row);
extern const rc_row **htable_read_indexed_cells(const HtableIndexSet *set, const rc_bytes *keys, int n);

/*
 * Returns the entry of a row after a change, with an empty key if there is no row.  `stored` is NULL if there was no
 * row, and `net` may be NULL.  A value that does not decode or fit is an error if `must_exist`, or gives no entry.
 */
extern HtableIndexEntry htable_entry_of_row(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key,
											const rc_row *stored, const rc_netrow *net, bool must_exist);
extern HtableIndexEntry htable_entry_of_slot(const HtableIndexSet *set, const HtableIndex *index, TupleTableSlot *slot);

/* Likewise, but returns false and sets *bad instead of raising an error. */
extern bool htable_try_entry_of_slot(const HtableIndexSet *set, const HtableIndex *index, TupleTableSlot *slot,
									 HtableIndexEntry *entry, HtableBadValue *bad);

/* Derive a row's entry from a change and its conditions alone.  If these do not suffice, return false or no entry. */
extern bool htable_entry_after_change(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key,
									  const rc_netrow *net, bool must_exist, HtableIndexEntry *entry);
extern HtableIndexEntry htable_entry_before_change(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key,
												   const rc_netrow *net);

/* Send an entry or its delete marker, and wait for all that were sent.  Only an interrupt raises an error. */
extern bool htable_entry_send(const HtableIndexSet *set, HtableMaintainedIndex *to, rc_bytes key, uint8 cell_type,
							  int64 timestamp, rc_error *err);
extern bool htable_entries_flush(HtableMaintainedIndex *to, rc_error *err);

/* Send a new entry, send what is queued without waiting, and wait for all entries.  These raise HBase's errors. */
extern void htable_entry_put(const HtableIndexSet *set, HtableMaintainedIndex *to, rc_bytes key, int64 timestamp);
extern void htable_index_set_start_flush(HtableIndexSet *set);
extern void htable_index_set_flush(HtableIndexSet *set);

/* Raises the error of an RPC to an index's table, with the index's name and a remedy. */
extern void htable_raise_index_error(const HtableIndexSet *set, const HtableIndex *index, const rc_error *err);

/* A record of HtableMaintainedIndex.obsolete or .unchecked.  Only `len` of the bytes are stored. */
typedef struct HtableQueuedEntry
{
	int64		timestamp;
	uint16		len;
	uint8		bytes[HTABLE_MAX_ENTRY_BYTES];
} HtableQueuedEntry;

/* Append to a queue, which is created on demand; and read at *offset, which returns false instead of an error. */
extern void htable_entry_enqueue(const HtableIndexSet *set, HtableTempFile **queue, rc_bytes bytes, int64 timestamp);
extern bool htable_entry_dequeue(HtableTempFile *queue, uint64 *offset, HtableQueuedEntry *entry);

/* ---- index_unique.c ---- */

/* Raises 23505 with PostgreSQL's message for a write, or for a build. */
extern void htable_raise_duplicate_value(const HtableIndexSet *set, const HtableIndex *index, rc_bytes value,
										 bool in_build);

/* Locks the values that a statement takes from a row and gives it, and queues the latter for htable_unique_check. */
extern void htable_unique_note_change(HtableIndexSet *set, HtableMaintainedIndex *in, const HtableIndexEntry *old,
									  const HtableIndexEntry *new);

/* Takes predicate locks on the unique values that `net` takes back from the row's `earlier` change. */
extern void htable_lock_withdrawn_values(HtableIndexSet *set, rc_bytes key, const rc_netrow *earlier,
										 const rc_netrow *net);

/* Queues an entry for htable_unique_check, if its value must be unique. */
extern void htable_unique_enqueue(HtableIndexSet *set, HtableMaintainedIndex *in, const HtableIndexEntry *entry);

/* Raises 23505 if two rows have one of the queued values, and empties the queues. */
extern void htable_unique_check(HtableIndexSet *set, bool in_build);
extern void htable_unique_forget_queued(HtableIndexSet *set);

/*
 * Reserves the values that leading slots have in the arbiters, and looks up which rows have them.  Returns the number
 * of these slots, at least 1.  The results are in the current memory context, which must outlive the reservation.
 */
extern int	htable_unique_reserve(HtableIndexSet *set, TupleTableSlot **slots, int n);
extern void htable_unique_end_reservation(HtableIndexSet *set);

/* Reserves a slot's values in the unique indexes that are no arbiters.  Returns false instead of waiting for one. */
extern bool htable_unique_try_reserve_others(HtableIndexSet *set, const void *owner, TupleTableSlot *slot);

/* Returns the key of a row that conflicts with a reserved slot, or NULL. */
extern const rc_bytes *htable_unique_holder(HtableIndexSet *set, TupleTableSlot *slot);

/* Has the row the slot's value in an arbiter? */
extern bool htable_unique_conflicts(HtableIndexSet *set, TupleTableSlot *slot, const rc_row *row);

/* ---- index_guards.c ---- */

/* Raises 0A000 for an operation that the indexes of this foreign table could not follow. */
extern void htable_refuse_bypass_of_indexes(Oid relid, const char *reason, const char *hint) pg_attribute_noreturn();

/*
 * Return a foreign table that has an index of the connection's HBase table, or InvalidOid; and raise 0A000 for it.
 * The indexes of `writer`, which may be InvalidOid, do not count.
 */
extern Oid	htable_table_with_other_index(HtableConnection *connection, const char *table_name, Oid writer);
extern void htable_refuse_other_indexes(HtableConnection *connection, const char *table_name, Oid writer);

/* Has the transaction locked the relation in this mode or a stronger one? */
extern bool htable_holds_lock(Oid relid, LOCKMODE mode);

/* Is the relation a foreign table through which HBase can be written? */
extern bool htable_is_writable(Oid relid);

/* Is the relation, which may be gone, a foreign table with indexes on this HBase table? */
extern bool htable_has_own_indexes(Oid relid, const char *table_name);

/*
 * Locks the other writable foreign tables that may be on an indexed table's HBase table.  Raises 0A000 for one whose
 * server has the same address or, with `are_locked`, for one that the transaction has not locked yet.
 */
extern void htable_exclude_other_writers(Oid relid, const char *table_name, bool are_locked);

/* Raises 0A000 if the foreign table is writable, and another one with the same address indexes its HBase table. */
extern void htable_refuse_second_writer(Oid relid, const char *table_name);

/* ---- key_guards.c ---- */

/* The names of a foreign key's triggers begin with its ID, and that with this prefix (foreign_keys/key_triggers.c). */
#define HTABLE_KEY_TRIGGER_PREFIX	"RI_htable_"
#define HTABLE_KEY_ID_LENGTH		34

/* A row of pg_trigger. */
typedef struct HtableStoredTrigger
{
	Oid			oid;
	Oid			relid;
	Oid			function;
	char	   *name;
	const char *suffix;			/* The part of the name after the ID. */
	bool		is_clone;		/* The table's parent has given it the trigger. */
	List	   *arguments;
	char	   *condition;		/* The tree of WHEN as a string, or NULL. */
} HtableStoredTrigger;

extern bool htable_is_key_trigger(const char *name);

/* A key belongs to its referring table.  If a dump has left that out, the key's other triggers do nothing. */
extern bool htable_fkey_has_referring_table(const char *trigger_name);

/* Returns the HtableStoredTriggers of a table, or with InvalidOid of all tables, whose names have this prefix. */
extern List *htable_stored_key_triggers(Oid relid, const char *prefix);

/* Raise 0A000 if foreign keys would not hold for a statement's writes, or after the removal of all rows or a family. */
extern void htable_fkeys_before_write(HtableConnection *connection, Relation rel, const char *table_name,
									 HtableWriteMode mode);
extern void htable_fkeys_before_truncate(HtableConnection *connection, Relation rel);
extern void htable_fkeys_before_family_loss(HtableConnection *connection, const char *table_name, rc_bytes family);

/* Warns if foreign keys refer to an HBase table that is about to be dropped. */
extern void htable_fkeys_before_drop(HtableConnection *connection, const char *table_name);

/* ---- index_statement.c ---- */

/* Return a declared family that has a TTL, and why that rules out an index; or NULL.  `families` may be NULL. */
extern const HtableFamily *htable_expiring_family(const HtableMapping *table, const HtableFamilies *families);
extern const char *htable_why_cells_expire(const HtableMapping *table, const HtableFamilies *families);

/*
 * Returns the indexes that a writing statement must maintain, or NULL.  Raises 0A000 if it would bypass any.  For a
 * partition that may be pruned at run time, HBase is asked only at the first change.
 */
extern HtableIndexSet *htable_indexes_begin_statement(HtableConnection *connection, HtableMapping *table,
													  HtableWriteMode mode, bool may_be_pruned);

/* Records the entries of a change that the statement has buffered.  `epoch` is that of HtableModify. */
extern void htable_indexes_note_change(HtableIndexSet *set, CommandId command, uint64 epoch, rc_bytes key,
									   const rc_netrow *net);

/* Checks the statement's unique values.  With `may_defer`, a check that COMMIT must repeat is left to it. */
extern void htable_indexes_end_statement(HtableIndexSet *set, bool may_defer);

/* ---- index_commit.c ---- */

/* Opens the indexes of a table with buffered changes until the transaction ends, or returns NULL. */
extern HtableIndexSet *htable_indexes_begin_commit(HtableConnection *connection, HtablePending *pending);

/* Makes COMMIT also send the entries that a row seems to have already. */
extern void htable_distrust_stored_entries(void);

/*
 * Sends the new entries of a locked row, and queues its old ones.  `newest` is the row's newest timestamp, and `now`
 * that of its change.  With `checks`, the new values are queued for htable_unique_check.
 */
extern void htable_indexes_add_change(HtableIndexSet *set, rc_bytes key, const rc_row *stored, const rc_netrow *net,
									  int64 newest, int64 now, bool checks);
extern void htable_indexes_await_new_entries(void);

/* Removes the old entries while the written rows are still locked, as far as HBase responds.  Raises no error. */
extern void htable_indexes_remove_obsolete(void);

/* Rows of an incomplete commit in one HBase table. */
typedef struct HtableLateRows
{
	HtableConnection *connection;
	const char *table_name;
	Oid			relid;			/* The foreign table through which they were changed; it may be gone. */
	int			n;
	const rc_bytes *keys;		/* In ascending order. */
	rc_netrow **changes;		/* The unsent change of each locked row, or NULLs.  NULL if no row is locked. */
} HtableLateRows;

/* Writes the rows' entries.  Returns a WARNING for the first of their unique values that is taken, or NULL. */
extern ErrorData *htable_index_late_rows(HtableLateRows rows);

/* The HBase table of an index that the transaction has created or dropped. */
typedef struct HtableIndexTable
{
	Oid			serverid;
	Oid			userid;
	const char *indexed_table;
	const char *name;
	Oid			relid;
	bool		is_new;
} HtableIndexTable;

/* Has COMMIT drop the index's HBase table unless a definition names it by then. */
extern HtableIndexTable *htable_drop_index_table_if_unused(Oid relid, Oid userid,
														   const HtableIndexDefinition *definition);
extern List *htable_take_index_tables_in_doubt(void);

/*
 * Precedes changes that ROLLBACK does not undo.  Raises 0A000 if it could restore an index of the HBase table, and
 * warns if it could restore an indexed foreign table.
 */
extern void htable_refuse_if_indexes_in_doubt(Oid serverid, const char *table_name);

/* Raises no error. */
extern void htable_indexes_at_xact_end(bool committed);

#endif							/* HTABLE_MAINTAIN_H */
