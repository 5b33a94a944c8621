/*
 * concurrent_move.h
 *		htable_move_concurrently moves a table that stays in use, in steps that each commit.
 *
 * The rows go into the "copy", a foreign table that only these steps write.  A trigger records the key of each changed
 * row in the "log".  Once all blocks are copied, the rows whose keys are not in the log are equal in both tables.  So
 * applying the whole log under one snapshot makes the copy equal to that snapshot: its unique indexes hold, and it can
 * be verified without a lock.  Only the "switch" locks the table, to apply the last keys and change the relkind.
 *
 * Both relations are in pg_catalog, which pg_dump, pg_upgrade and GRANT ON ALL TABLES of a user's schema leave out.
 * The trigger depends on the log, the log on the copy, and the copy on the table and the foreign server.
 *
 * Read move_log.c first, then move_state.c and move_concurrently.c.
 */
#ifndef HTABLE_CONCURRENT_MOVE_H
#define HTABLE_CONCURRENT_MOVE_H

#include "table_move.h"

#include "storage/lock.h"

/* ---- move_log.c ---- */

extern void htable_move_create_log(const HtableTableMove *move, Oid copy);

/* These create and drop the trigger, and wait for the lock that this needs. */
extern void htable_move_start_logging(const HtableTableMove *move);
extern void htable_move_stop_logging(Oid relid);

/* Returns the table's trigger, or InvalidOid. */
extern Oid	htable_move_trigger_of(Oid relid);

/* Returns the number of keys in a locked log.  A key counts once for each change of its row. */
extern int64 htable_move_count_keys(Oid log);

/* If not, applying any key takes a scan of the copy. */
extern bool htable_move_can_look_up_keys(Oid copy);

/* Removes all keys from the log, and gives the copy the rows that they have in the snapshot.  Returns their number. */
extern int64 htable_move_apply_log(const HtableTableMove *move, Oid copy, Snapshot snapshot);

/* Likewise, but may leave keys of a long log, which it tells in *leaves_keys.  Returns the number that the log had. */
extern int64 htable_move_apply_part_of_log(const HtableTableMove *move, Oid copy, Snapshot snapshot, bool *leaves_keys);

/* ---- move_state.c ---- */

/* The numbers are stored. */
typedef enum HtableMovePhase
{
	HTABLE_MOVE_CREATE,			/* The trigger does not exist yet. */
	HTABLE_MOVE_COPY,
	HTABLE_MOVE_CATCH_UP,
	HTABLE_MOVE_INDEX,
	HTABLE_MOVE_VERIFY,
	HTABLE_MOVE_SWITCH
} HtableMovePhase;

extern const char *const htable_move_phase_names[];

#define HTABLE_MOVE_FINGERPRINTS	3

/* What a move keeps between calls. */
typedef struct HtableMoveState
{
	Oid			relid;
	Oid			copy;
	HtableMovePhase phase;
	int			percent_done;
	BlockNumber blocks_done;	/* At most `blocks`. */
	BlockNumber blocks;			/* The table's size when the trigger was created.  Later rows are all logged. */
	int64		fingerprints[HTABLE_MOVE_FINGERPRINTS];

	/* These tell the move from its image in a copy of the database. */
	Oid			database;
	int64		started_at;		/* In ms since 1970. */
	uint64		attempt;		/* A random number, which is also in the HBase table's mark. */
	TimeLineID	timeline;		/* That of the server which has begun the move, or taken it over. */
	uint64		takeover;		/* A random number in the mark, which changes with `timeline`. */
	bool		is_completing;	/* This server may have marked the HBase table as complete. */
} HtableMoveState;

/* Returns false if the table has no unfinished move. */
extern bool htable_move_load_state(Oid relid, HtableMoveState *state);
extern void htable_move_store_state(const HtableMoveState *state);

/* Returns the copy's option table_name. */
extern char *htable_move_table_name(const HtableMoveState *state);

/* Records what htable_move_why_cannot_resume compares. */
extern void htable_move_take_fingerprints(HtableMoveState *state);

/* Returns why the move cannot go on, as far as the catalogs show, or NULL. */
extern const char *htable_move_why_cannot_resume(const HtableMoveState *state);

/* Is this a restored or copied database, whose original may still need the HBase table? */
extern bool htable_move_is_inherited(const HtableMoveState *state);

/* Returns the mark of the move's HBase table.  Without `with_takeover` it is only the beginning. */
extern char *htable_move_expected_mark(const HtableMoveState *state, const char *table_name, bool is_complete,
									   bool with_takeover);

/* Does this mark show that the HBase table belongs to the move, on this server? */
extern bool htable_move_owns_mark(const HtableMoveState *state, const char *table_name, const char *mark);

/* ---- move_locks.c: transactions and locks ---- */

/* Locks of a step that must not hold up the application. */
typedef struct HtableMoveLocks
{
	Oid			relid;
	LOCKMODE	mode;
	bool		is_switch;		/* Also locks the related tables, and never gives up. */
	bool		adds_parent;	/* Also locks the views and sequences that a parent takes over. */
	List	   *given;			/* OIDs to lock in place of `relid`, or NIL. */
	int64		gives_up_at;	/* When the waits end, in ms since 1970; 0 means never. */

	/* OIDs, in the order of the first attempt.  Valid during one transaction. */
	List	   *tables;
	int			first_readable;	/* The tables from this position on are locked only against writers. */

	int			failures;
	int			overruns;		/* Those of the failures that had the locks. */
	int64		stalled_ms;		/* The duration of all failed attempts, and that of the last. */
	int64		last_stall_ms;
	int64		waiting_since;	/* When the first wait began, or 0. */
	bool		has_told;		/* A notice has named the sessions in the way. */
} HtableMoveLocks;

/*
 * Begins a procedure whose first argument is the table, and returns that.  It connects to SPI, commits, and keeps other
 * calls for the table out until the procedure ends or fails.  Errors: 22004, 25001, 25006, 42501, 55006.
 */
extern Oid	htable_move_begin_procedure(FunctionCallInfo fcinfo, const char *name);
extern void htable_move_end_procedure(Oid relid);

/*
 * Turns lock_timeout off until the commit.  The setting is meant to keep queries from queuing behind a waiting session,
 * and only htable_move_try_locked, which has its own limits, requests a lock that makes them queue.
 */
extern void htable_move_waive_lock_timeout(void);

/*
 * Finds the tables, and keeps DDL and VACUUM away from them.  It may wait long, but holds up no query.  The transaction
 * must have no snapshot.  Only for the switch can it return false, after some seconds and without a lock.
 */
extern bool htable_move_exclude_maintenance(HtableMoveLocks *locks);

/*
 * Takes the locks, and calls `work`.  If either takes too long, or if `work` returns false, everything is rolled back,
 * and the result is false.  Too many failures raise 55006, but the switch only warns of those that sessions cause.
 */
extern bool htable_move_try_locked(HtableMoveLocks *locks, bool (*work) (void *), void *arg);

/*
 * Waits, without queuing for a lock, until another attempt is due.  Returns false if that is not so after some seconds.
 * The transaction must be new.
 */
extern bool htable_move_await_chance(HtableMoveLocks *locks);

#endif							/* HTABLE_CONCURRENT_MOVE_H */
