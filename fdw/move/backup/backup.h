/*
 * backup.h
 *		Backups and restores of exclusive tables: fuzzy HBase snapshots, and the log of backup_log/backup_log.h.
 *
 * A backup gives its foreign tables their identities, notes its position, and commits.  Then, for each table, it waits
 * for the running COMMITs, sends the unsent ones, takes the snapshots, and waits again.  A restore clones the
 * snapshots, and replays the log from that position.  It is exact for these reasons:
 *
 * 1. Nothing is missing.  A COMMIT before the position has been sent when the snapshot begins.  A later one is in the
 *    log of each copy that sees it committed, or has left a gap there.
 * 2. Nothing is ahead.  The backup ends after all transactions whose rows are in its snapshots.
 * 3. The overlap is harmless.  Mutations have their final timestamps and no conditions.  They are logged under their
 *    row locks, and replayed in that order.
 * 4. Indexes are complete.  An unchanged row has its entry in the index's snapshot, and a changed one gets it anew.
 * 5. The log is whole.  It has the backup's start record, each record has a checksum, writers fail without the log,
 *    and a statement that changes it leaves a gap.
 *
 * Read backup_take.c first, then backup_survey.c and restore.c.
 */
#ifndef HTABLE_BACKUP_H
#define HTABLE_BACKUP_H

#include "fdw/ddl/indexes/indexes.h"
#include "fdw/xact/backup_log/backup_log.h"

/* The events of one backup, or of one move. */
typedef struct HtableBackup
{
	const HtableBackupEvent *start;
	List	   *snapshots;		/* HtableBackupEvents */
	const HtableBackupEvent *end;	/* NULL if it has failed, or is running. */
	bool		is_in_log;		/* A survey has found its start record. */
} HtableBackup;

/* An HBase table that belongs into a backup. */
typedef struct HtableBackupTable
{
	const char *name;
	uint64		cluster;		/* The ID under which it is, or will be, logged. */
	Oid			serverid;
	List	   *relids;			/* Its foreign tables.  The first is the reason to back it up. */
	bool		is_marked;		/* One of them has an identity for this name. */
	bool		is_missing;		/* A backup has not found it in HBase. */
	HtableLogPosition last_change;	/* Of its newest record in the log. */

	/* How a backup would restore it. */
	const HtableBackup *source; /* That backup, or a later move.  NULL if there is no snapshot. */
	const char *snapshot;
	HtableLogPosition replays_from;
	bool		is_truncated;	/* At replays_from. */
	const char *doubt;			/* Why its rows might be wrong, as a sentence; NULL if they are exact. */

	/* During a restore. */
	int			number;			/* Its place in the list of tables. */
	const char *target;			/* The name of its clone. */
	Oid			indexed_relid;
	List	   *cloned_indexes; /* HtableIndexDefinitions of that foreign table. */
} HtableBackupTable;

/* ---- backup_members.c ---- */

/* Raises an error unless a superuser calls the function, and may change the database and HBase. */
extern void htable_backup_check_caller(const char *function);

/* Whoever adds a table to the backups shares this lock until COMMIT, and a backup takes it to list its tables. */
extern void htable_backup_lock_members(LOCKMODE mode);

/* Backups, restores and take-overs run one at a time.  A session's lock also ends with an error. */
extern void htable_backup_lock(bool for_session);
extern void htable_backup_unlock(void);

/*
 * Returns the HtableBackupTables that a backup would take, sorted by name and cluster.  A restore also gets those that
 * only still have an identity.
 */
extern List *htable_backup_tables(bool for_restore);
extern HtableBackupTable *htable_backup_table_named(const List *tables, uint64 cluster, const char *name);

/* An error context callback, whose argument points to the OID of a foreign table. */
extern void htable_backup_error_context(void *relid);

/* Returns the OIDs of all foreign tables that have an identity, except temporary ones. */
extern List *htable_backup_marked_relations(void);

/* Returns a foreign table's identity, or NULL. */
extern const char *htable_backup_identity_of(Oid relid);

/* Has the foreign table an identity that fits this database? */
extern bool htable_backup_is_own(Oid relid);

/* Sets a foreign table's identity, or removes it with NULL.  Readers and writers do not wait for that. */
extern void htable_backup_set_identity(Oid relid, const HtableBackupIdentity *identity);

/* Gives a foreign table an identity that fits no database. */
extern void htable_backup_fence(Oid relid);

/* Returns why this database is a copy, or NULL.  `if_promoted` is as in htable_why_identity_is_fenced. */
extern const char *htable_why_database_is_fenced(bool if_promoted);

/* Opens htable_backup.base and sets *epoch if this database has begun backups of its own.  Otherwise returns NULL. */
extern Relation htable_backup_open_if_original(int32 *epoch);

/* Has any backup begun?  A take-over creates the tables without one. */
extern bool htable_backups_have_begun(Relation base);

/* Returns the greatest epoch of the events and identities. */
extern int32 htable_backup_last_epoch(Relation base);

/* Returns an event at the current position, with this database's identity. */
extern HtableBackupEvent htable_backup_own_event(Relation base, HtableEventKind kind, int32 epoch);

/* Makes the backup tables this database's own, with a gap.  Returns the new epoch. */
extern int32 htable_backup_begin_epoch(void);
extern void htable_backup_drop_tables(void);

/* Raises 55000 for a table that would need backups, unless a superuser has begun or declined them. */
extern void htable_require_decision_on_backups(Oid relid);

/* Keeps the identities right after a statement that has created or altered foreign tables. */
extern void htable_backup_after_ddl(const Node *stmt);

/* ---- backup_survey.c ---- */

/* What the two tables have, in one snapshot. */
typedef struct HtableBackupSurvey
{
	List	   *backups;		/* HtableBackups, the oldest first. */
	List	   *changes;		/* The other HtableBackupEvents, likewise. */
	List	   *tables;			/* HtableBackupTables */
	const char *log_fault;		/* Why no part of the log can be trusted, or NULL. */
	int64		log_bytes;
	bool		has_own_xids;	/* This is the original of the events, or a physical copy of it. */
	bool		skips_closed_servers;	/* Snapshots count as present on a server that the role cannot use. */
} HtableBackupSurvey;

/* Sets only `backups` and `changes`. */
extern HtableBackupSurvey *htable_backup_group_events(const List *events);

/* Reads the whole log, and verifies it.  A log of more than `max_log_bytes` is taken to be whole instead. */
extern HtableBackupSurvey *htable_backup_survey(Relation base, Snapshot snapshot, int64 max_log_bytes);

static inline bool
htable_backup_is_complete(const HtableBackup *backup)
{
	return backup->start->kind == HTABLE_EVENT_BACKUP && backup->end != NULL;
}

/* Returns when the snapshots may be dropped, or 0 for never. */
static inline TimestampTz
htable_backup_expires_at(const HtableBackup *backup)
{
	if (backup->end != NULL && backup->end->expires_at != 0)
		return backup->end->expires_at;
	return backup->start->expires_at;
}

/* Returns the name of a backup's snapshot of an HBase table, or NULL. */
extern const char *htable_backup_snapshot_of(const HtableBackup *backup, uint64 cluster, const char *table_name);

/* Decides for each table how the backup would restore it.  Returns their doubts as one text, or NULL. */
extern const char *htable_backup_plan(const HtableBackupSurvey *survey, const HtableBackup *backup);

/* Acquires the caller's connection, until the current memory context ends.  Errors: 42501 without USAGE. */
extern HtableConnection *htable_backup_connect(Oid serverid);
extern HtableConnection *htable_backup_connect_as(Oid serverid, Oid role);
extern bool htable_snapshot_exists(HtableConnection *connection, const char *snapshot);

/* In the worker, the role for which it renews the backup, if that is known.  InvalidOid in other processes. */
extern Oid	htable_renewal_role;

/* Returns the role that takes or drops a table's snapshots: that one or the caller, if they have a user mapping. */
extern Oid	htable_backup_role_for(Oid serverid, const char *table_name);

/* ---- backup_expiry.c ---- */

/* Drops the snapshots of the backups that have failed, which the one named `running` replaces. */
extern void htable_backup_remove_failed(const char *running);

/* Lets the ttl of the newest complete backup count from now.  Each copy that is made until now needs that backup. */
extern void htable_backup_begin_ttl(Relation base);

/* Returns the ttl of renewals, in microseconds, or -1 for none. */
extern int64 htable_renewal_ttl(void);

/* Drops the expired backups, and the log that no other needs.  The newest has missed these HtableBackupTables. */
extern void htable_backup_remove_old(List *lost_tables);

/* ---- backup_take.c ---- */

/* A backup, from its arguments to its end. */
typedef struct HtableBackupCall
{
	const char *kind;			/* HTABLE_KIND_CALLED or HTABLE_KIND_RENEWAL */
	int64		ttl;			/* Both in microseconds; -1 if not given. */
	int64		keep_log;
	HtableBackupEvent start;
	List	   *tables;			/* HtableBackupTables */
} HtableBackupCall;

/* The first transaction of a backup, as a function for htable_attempt.  The caller holds htable_backup_lock. */
extern bool htable_backup_begin(void *call);

/* Commits, and runs the other transactions. */
extern void htable_backup_finish(const HtableBackupCall *call);

/* Moves call the next three functions, which do nothing in a database without backups. */

/* Adds a moved table, or the copy of a concurrent move, to the backups. */
extern void htable_backup_add_moved_table(Oid relid);

/* Does the copy need no such call before the switch?  That answer holds until the transaction ends. */
extern bool htable_backup_covers_move(Oid copy);

/* Gives the table its identity after the switch. */
extern void htable_backup_after_switch(Oid relid);

/* ---- restore_replay.c ---- */

/* Sends the logged actions to the tables' clones, and writes the entries of their rows to the cloned indexes. */
extern void htable_restore_replay(const List *tables, Snapshot snapshot);

/* ---- restore_clones.c ---- */

/* Raises 42P07 if HBase has a table of this name, unless a failed restore of this database has left it. */
extern void htable_restore_check_name_is_free(HtableConnection *connection, const char *name);

/* Warns once if a clone may get the name of a dropped table.  `name_space` is NULL if the tables keep their names. */
extern void htable_restore_warn_of_used_names(const List *tables, const char *name_space);

/* Creates a table from a snapshot, in a way that htable_restore_drop_clones recognizes. */
extern void htable_restore_clone(HtableConnection *connection, const char *snapshot, const char *name);

/* Notes that the table of the last clone is not this database's, even if it exists. */
extern void htable_restore_end_clone(void);

/* Drops the tables that failed restores of this database have created. */
extern void htable_restore_drop_clones(void);

#endif							/* HTABLE_BACKUP_H */
