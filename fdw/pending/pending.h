/*
 * pending.h
 *		Changes that wait for COMMIT, in the memory of this session.
 *
 * In come net changes of rows (regionclient/rowchange.h), from statements; out they go
 * to scans, which show them, and to COMMIT, which writes them.  Read pending.c, then
 * arena.c.
 */
#ifndef HTABLE_PENDING_H
#define HTABLE_PENDING_H

#include "temp_file.h"
#include "fdw/pushdown/pushdown.h"

#include "utils/resowner.h"

/* Sizes of the memory contexts that a large transaction fills in turn.  malloc can reuse small blocks without gaps. */
#define HTABLE_MANY_ROWS_SIZES	ALLOCSET_DEFAULT_MINSIZE, ALLOCSET_DEFAULT_INITSIZE, 64 * 1024

/* ---- arena.c: memory for regionclient's functions without I/O ---- */

/* Allocates in the current memory context, which frees all of it; errors are raised. */
extern const rc_host htable_arena;

/* What these functions answer there; false is a bug. */
extern void htable_arena_check(bool answer);

/* For qsort, of rc_net_compared: by their names. */
static inline int
htable_compared_compare(const void *a, const void *b)
{
	const rc_net_compared *x = a;
	const rc_net_compared *y = b;

	return htable_name_compare(x->family, x->qualifier, y->family, y->qualifier);
}

/* For qsort and bsearch, of rc_net_cell: by their names. */
static inline int
htable_net_compare(const void *a, const void *b)
{
	const rc_net_cell *x = a;
	const rc_net_cell *y = b;

	return htable_name_compare(x->family, x->qualifier, y->family, y->qualifier);
}

/* The families that a foreign table declares. */
static inline rc_net_families
htable_declared_families(const HtableMapping *mapping)
{
	return (rc_net_families) {mapping->nfamilies == 0, mapping->families, mapping->nfamilies};
}

/* ---- write_mode.c ---- */

extern void htable_write_mode_init(void);

/* Returns the table's option, or the setting in place of it.  The statement uses the table as userid. */
extern HtableWriteMode htable_write_mode(const HtableMapping *mapping, EState *estate, Oid userid);

/* Do changes of the table wait for COMMIT? */
extern bool htable_writes_by_commit(const HtableMapping *mapping, EState *estate, Oid userid);

/* Returns why COMMIT must write the rows of this foreign table under conditions, or NULL. */
extern const char *htable_exclusive_declaration_obstacle(const HtableMapping *mapping);

/* ---- waiting_loads.c: the rows of bulk loads, which wait for COMMIT ---- */

/* These are the rows that the transaction loads into one HBase table.  fdw/bulk knows what the bytes mean. */
typedef struct HtableLoad
{
	Oid			serverid;
	Oid			userid;
	char	   *table_name;
	List	   *relids;			/* The rows came by these foreign tables. */
	List	   *families;		/* These are rc_bytes.  Cells name their family by its place here. */
	bool		skips_peers;	/* One of the foreign tables has the option bulk_skips_peers. */
	uint64		sequence;		/* So many rows have been added, including those that were rolled back. */
	int64		earliest;		/* The timestamps that rows have given lie between this and the next, which is -1 without any. */
	int64		latest;
	bool		needs_time;		/* A row has given no timestamp. */
	HtableTempFile *rows;
	List	   *savepoints;		/* These are private to waiting_loads.c. */
} HtableLoad;

/* These return the transaction's loads, which live in TopTransactionContext.  Some may have no rows. */
extern List *htable_loads(void);
extern HtableLoad *htable_load_find(Oid serverid, const char *table_name);
extern HtableLoad *htable_load_make(Oid serverid, const char *table_name);

/* Adds bytes that a rollback of the current subtransaction takes away again. */
extern void htable_load_append(HtableLoad *load, const void *data, Size len);

/* Raises 55006 if rows of a bulk load wait, which `action` would pass over. */
extern void htable_loads_refuse(Oid serverid, const char *table_name, const char *action);

/* These close the file of one load or the files of all, and forget them. */
extern void htable_load_end(HtableLoad *load);
extern void htable_loads_close(void);

/* The end of a subtransaction at a nesting level, and of the transaction.  Neither raises an error. */
extern void htable_loads_at_subend(int level, bool committed);
extern void htable_loads_at_end(void);

/* ---- rowlock.c: locks of rows ---- */

/* The hash of cluster, HBase table and row key. */
typedef uint64 HtableRowId;

/* The first four are PostgreSQL's row lock modes. */
typedef enum HtableRowLockMode
{
	HTABLE_LOCK_KEY_SHARE = 1,
	HTABLE_LOCK_SHARE = 2,
	HTABLE_LOCK_NO_KEY_UPDATE = 4,
	HTABLE_LOCK_UPDATE = 8,

	/* Conflicts only with itself: an INSERT waits for those who change a row, not for those who lock it. */
	HTABLE_LOCK_WRITE = 16
} HtableRowLockMode;

/* These are the modes of the three kinds of changes.  A new row key counts as a DELETE. */
#define HTABLE_LOCKS_OF_INSERT	HTABLE_LOCK_WRITE
#define HTABLE_LOCKS_OF_UPDATE	(HTABLE_LOCK_WRITE | HTABLE_LOCK_NO_KEY_UPDATE)
#define HTABLE_LOCKS_OF_DELETE	(HTABLE_LOCK_WRITE | HTABLE_LOCK_UPDATE)

/* Before a subtransaction commits, and before PREPARE, which is refused (0A000) if rows are locked. */
extern void htable_rowlock_pass_to_parent(int level);
extern void htable_rowlock_before_prepare(void);

/* When a subtransaction has committed.  Raises nothing, like the next. */
extern void htable_rowlock_at_subcommit(int level);

/* Gives up the locks of a nesting level that ends, and of deeper ones. */
extern void htable_rowlock_release_from(int level);

/* Without a connection, this names the row in all clusters, and so for all spellings of "quorum". */
extern HtableRowId htable_rowlock_id(HtableConnection *connection, const char *table_name, rc_bytes key);

/*
 * Locks a row until the (sub)transaction ends.  A transaction that has reached its limit of
 * locks still waits for the row, but does not lock it.  Errors: 40P01, 55P03, 57014.
 */
extern void htable_rowlock_acquire(HtableRowId row, int modes);

/* Raises 54000 if the limit would keep this row from being locked. */
extern void htable_rowlock_check_limit(HtableRowId row, int modes);

/* COMMIT locks at most so many rows.  These take 20 MB of shared memory, and twice that in exclusive tables. */
#define HTABLE_COMMIT_LOCKS	200000

/* Locks a row, or with an owner reserves it, whatever the limit is.  The caller bounds the number of rows. */
extern void htable_rowlock_for_commit(const void *owner, HtableRowId row, int modes);

/*
 * Locks a row until the owner, which may be any address, ends its reservation in the same
 * subtransaction.  The limit applies as above.  False: no_wait is set, and another session
 * has the row.
 */
extern bool htable_rowlock_reserve(const void *owner, HtableRowId row, int modes, bool no_wait);
extern void htable_rowlock_end_reservation(const void *owner);

/* Returns a number that no other reservation has, or 0 if the owner has none. */
extern uint64 htable_rowlock_reservation(const void *owner);

/* Has this transaction locked or reserved the row in these modes? */
extern bool htable_rowlock_is_held(HtableRowId row, int modes);

/* ---- pending.c ---- */

/* As whom a row is written, by way of which foreign table, and how. */
typedef struct HtableWriter
{
	Oid			userid;
	Oid			relid;
	rc_durability durability;
	bool		only_locks;		/* the row is relied on, and not changed */
	bool		of_phoenix;		/* Phoenix's catalog is consulted for the foreign table. */
	bool		is_exclusive;	/* The foreign table has no htable_exclusive_declaration_obstacle. */
	rc_net_name sentinel;		/* Column that every row has; its family is empty if there is none. */
	bool		has_marker;		/* That column is a row marker which no column of the foreign table shows. */
} HtableWriter;

/* The changes of one HBase table. */
typedef struct HtablePending HtablePending;

extern void htable_pending_init(void);

/* Closes the temporary files and forgets the changes, once COMMIT has written them. */
extern void htable_pending_close(void);

/* Events of a subtransaction at a nesting level, and the end of the transaction.  Only the first can raise an error. */
extern void htable_pending_at_substart(int level);
extern void htable_pending_at_subcommit(int level);
extern void htable_pending_at_subabort(int level);
extern void htable_pending_at_end(void);

/* The changes of the table by way of a foreign server; NULL: none waits. */
extern HtablePending *htable_pending_find(Oid serverid, const char *table_name);

/* All tables, in the order in which they were first changed; NULL: the first, no more. */
extern HtablePending *htable_pending_next(HtablePending *after);
extern Oid	htable_pending_server(const HtablePending *pending);
extern bool htable_pending_is_of_phoenix(const HtablePending *pending);
extern const char *htable_pending_table(const HtablePending *pending);

/* Does COMMIT write the table without conditions?  That holds if all its writers are exclusive, until the second function is called. */
extern bool htable_pending_is_exclusive(const HtablePending *pending);
extern void htable_pending_require_conditions(HtablePending *pending);

/* These raise 55006 if changes of the table wait, which `action` would pass over.  Only the first counts bulk loads. */
extern void htable_pending_refuse(Oid serverid, const char *table_name, const char *action);
extern void htable_pending_refuse_changes(Oid serverid, const char *table_name, const char *action);

/* The number of the command that the query belongs to, which is going to write. */
extern CommandId htable_pending_command(const EState *estate);

/*
 * Adds a change of a row, made by a command; rows: how many more the foreign table has by
 * it.  Uses up the current memory context.
 */
extern void htable_pending_add(Oid serverid, const char *table_name, const HtableWriter *writer,
							   CommandId command, rc_bytes key, const rc_netrow *change, int rows);

/* So many changes were made in this transaction, also those that were taken back. */
extern int64 htable_pending_changes(void);

/* Foreign tables by which the changes were made, one by one, and how many rows more each has; false: no more. */
extern bool htable_pending_relation(const HtablePending *pending, int i, Oid *relid, double *rows);

/*
 * The sum of these rows for one foreign table, without those that its reltuples include.  ANALYZE
 * notes the total that it finds, but stores it only if it runs on this table and not on a parent.
 */
extern double htable_pending_rows(const HtablePending *pending, Oid relid, float4 reltuples);
extern void htable_pending_note_analyzed(HtablePending *pending, Oid relid, float4 total);

/* ---- pending_read.c ---- */

/* For readers that see the changes of commands before this one. */
#define HTABLE_NEWEST	((CommandId) PG_UINT32_MAX)

/* The net change of a row, in the current memory context; false: there is none. */
extern bool htable_pending_get(const HtablePending *pending, rc_bytes key, CommandId before, rc_netrow *net);

/* Is there one?  That is quick to say. */
extern bool htable_pending_has(const HtablePending *pending, rc_bytes key, CommandId before);

/*
 * Has the command changed the row by way of this foreign table before?  As PostgreSQL
 * has it, it leaves the row alone then.  Errors: 27000 when a command that this one has
 * set off has changed the row.
 */
extern bool htable_pending_did(const HtablePending *pending, rc_bytes key, CommandId command, Oid relid);

/* Has this command, or a later one, changed the row? */
extern bool htable_pending_changed_since(const HtablePending *pending, rc_bytes key, CommandId command);

/* A changed row. */
typedef struct HtablePendingSeen
{
	rc_bytes	key;
	rc_netrow	net;
	const HtableWriter *writer;
} HtablePendingSeen;

/* The next rows from a key on, by ascending keys, in the current memory context; how many. */
extern int	htable_pending_walk(HtablePending *pending, rc_bytes from, bool inclusive, CommandId before,
								int most, HtablePendingSeen *seen);

/* At most so many rows are there, and in all tables. */
extern int64 htable_pending_count(const HtablePending *pending);
extern int64 htable_pending_total(void);

/*
 * Ends the changes, so that reads need not copy them any more.  They go to disk first if they take more than
 * `room` bytes, and leave fewer of htable_fdw.pending_memory.
 */
extern void htable_pending_seal(Size room);

/* A key before this one (empty: the end), such that few rows are between; empty: the beginning. */
extern rc_bytes htable_pending_bound(HtablePending *pending, rc_bytes key);

/* ---- table_lock.c ---- */

/* Locks an HBase table for a bulk load, or for writes under conditions, until the transaction ends.  Errors: 40P01, 55P03, 57014. */
extern void htable_table_lock(const char *table_name, bool is_load);

/* Releases a lock of the second kind early, in the subtransaction that has taken it. */
extern void htable_table_unlock(const char *table_name);

/* Does a load or a COMMIT wait for such a lock, which the caller holds? */
extern bool htable_table_has_waiters(const char *table_name);

/* Returns a number that changes whenever a writer begins that a COMMIT to an exclusive table would wait for; 0 is unknown. */
extern uint64 htable_table_epoch(const char *table_name);

/* Waits for the Exclusive locks on a table.  Returns its epoch if that is wanted and no such writer runs, and otherwise 0. */
extern uint64 htable_table_await_loads(const char *table_name, bool wants_epoch);

/* Locks the tables of the transaction's loads and changes, in an order that all COMMITs share. */
extern void htable_table_lock_for_commit(void);

/* ---- moved_back.c ---- */

/* Protects an HBase table or a snapshot until the transaction ends.  The name is UTF-8. */
extern void htable_moved_back_protect(const char *name, bool is_snapshot);

/* These raise 55006 if any transaction of the database protects it, and if the current one does. */
extern void htable_moved_back_refuse(const char *name, bool is_snapshot, const char *action);
extern void htable_moved_back_refuse_write(const char *table_name);

#endif							/* HTABLE_PENDING_H */
