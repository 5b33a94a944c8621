/*
 * mirror.h
 *		Local tables that follow foreign ones.
 *
 * In come the keys of rows that have changed, from HBase's replication.  The receiver commits
 * them to a queue before HBase gets its answer.  A pool of apply workers reads these rows again
 * through the foreign table's declaration, and writes what it finds.  So neither the order of
 * changes matters nor whether one comes twice, and a forged one can only cause a read.  What the
 * WAL cannot tell is found by comparing rows.  The follower keeps the peer and the other workers.
 * Read mirror_calls.c first, then mirror_apply.c.  Declarations are in mirror.h, mirror_workers.h,
 * mirror_rows.h and mirror_peer.h, in this order, and a file calls only files that are declared before it.
 */
#ifndef HTABLE_MIRROR_H
#define HTABLE_MIRROR_H

#include "fdw/admin/ddl.h"

#include "access/xlogdefs.h"

/* ---- mirror_settings.c ---- */

/* No more apply workers than this can be configured. */
#define HTABLE_MOST_APPLY_WORKERS	64

extern char *htable_mirror_database;	/* It is NULL unless the library is preloaded. */
extern int	htable_mirror_compare_interval; /* This is in seconds; 0 means never. */
extern int	htable_mirror_compare_rate; /* This many rows a second are compared; 0 means no limit. */
extern int	htable_mirror_warn_after;	/* This is in seconds. */
extern int	htable_mirror_workers;
extern int	htable_mirror_queue_limit;	/* This many changed rows may wait for a mirror. */
extern bool htable_enable_mirror_direct_delete;
extern bool htable_enable_mirror_row_count;

extern void htable_mirror_define_settings(void);

/* Is this the database that has workers? */
extern bool htable_mirror_is_served(void);

extern bool htable_mirror_has_address(const rc_server_name *name);

/* These return where region servers are to send, and how the sink listens there.  They may raise 55000. */
extern rc_server_name htable_mirror_address(void);
extern rc_sink_config htable_mirror_sink(const HtableServerOptions *options);

/* ---- mirror_list.c: the table htable_mirror_list, and locks ---- */

typedef struct HtableMirror
{
	ItemPointerData place;		/* This is its row's. */
	Oid			local;
	Oid			foreign;
	Oid			serverid;		/* The foreign table's server, which stays known if that table is dropped meanwhile. */
	Oid			creator;		/* This role's user mapping keeps the peer. */
	bool		forced;			/* Other peers may get the changes, too. */
	const char *peer;
	const char *table_name;		/* This is the HBase table. */
	Bitmapset  *followed;		/* These columns of the local table are mirrored. */
	XLogRecPtr	applied;		/* The queue is applied up to this entry. */
	uint64		source;			/* This changes after each gap in what HBase sends. */
	uint64		basis;			/* This was htable_mirror_rel_basis when the last comparison of all rows began. */
	bool		comparing;
	TimestampTz changed_at;		/* 0 means never. */
	TimestampTz compared_at;
	int64		healed;			/* The last comparison has corrected so many rows. */
	const char *warning;		/* This says why HBase does not send its changes; NULL means that it does. */
	const char *error;

	/* Version 1.2 of the extension has no columns for these, which are then NULL and 0. */
	const char *search_path;
	uint64		spellings_of;	/* htable_mirror_spellings is complete for this htable_mirror_rel_declaration. */
} HtableMirror;

typedef enum HtableMirrorLock
{
	HTABLE_LOCK_PEER,			/* Changing the peer or adding a mirror takes this lock. */
	HTABLE_LOCK_QUEUE,			/* Deleting an HBase table's entries, or needing them, takes this one. */
	HTABLE_LOCK_MIRROR			/* Writers of its row or table take it, so that an old read replaces no newer one. */
} HtableMirrorLock;

/* Takes a lock until the transaction ends.  It returns false if somebody else has it. */
extern bool htable_mirror_lock(HtableMirrorLock what, uint32 which, bool wait);

/* Tells whether a transaction has a lock that keeps the workers from the mirror. */
extern bool htable_mirror_is_locked(const HtableMirror *mirror);

/*
 * Opens a table of the extension, or returns NULL if the installed version lacks it.  It raises 55000 if it
 * was altered.
 */
extern Relation htable_mirror_open_table(const char *name, int ncolumns, LOCKMODE mode);

/* Is this the table htable_mirror_list? */
extern bool htable_mirror_is_list(Oid table);

/* Returns a table's owner, or InvalidOid if it has none or is gone. */
extern Oid	htable_mirror_owner(Oid table);
extern Oid	htable_mirror_primary_key(Relation table);

/* Returns the mirrors as they are committed at this moment, whatever the transaction's snapshot. */
extern List *htable_mirror_all(void);
extern HtableMirror *htable_mirror_find(Oid local); /* It returns NULL for other tables. */

/* The first tells whether both of a mirror's tables exist; the second returns all such mirrors. */
extern bool htable_mirror_is_whole(const HtableMirror *mirror);
extern List *htable_mirror_whole(void);

/* Tells whether the mirror may follow this HBase table, which its foreign table names now. */
extern bool htable_mirror_may_follow(const HtableMirror *mirror, const char *table_name);

/* These write the mirror's row, unless it stays the same, and delete it.  The caller must have its lock. */
extern void htable_mirror_store(const HtableMirror *mirror);
extern void htable_mirror_unlist(HtableMirror *mirror);

/* Returns a copy of the bytes of a bytea. */
extern rc_bytes htable_mirror_bytes_of(Datum value);

/* ---- mirror_keyed.c: tables of the extension whose primary key is a mirror and hashes ---- */

/* None of them has more columns, nor has the queue. */
#define HTABLE_KEYED_COLUMNS	8

typedef struct HtableKeyedScan
{
	Relation	table;
	Relation	index;
	Snapshot	snapshot;
	struct SysScanDescData *scan;
	ScanDirection direction;
	HeapTuple	row;
	Datum	   *values;			/* No column is ever NULL. */
} HtableKeyedScan;

/* Returns a hash that is positive as a bigint. */
extern uint64 htable_keyed_hash(rc_bytes bytes);

/* Scans a table in the order of its primary key, with two conditions on that key. */
extern HtableKeyedScan htable_keyed_begin_at(Relation table, struct ScanKeyData *keys);

/* Scans a mirror's rows whose second column equals the hash, or with `above` those where it is greater. */
extern HtableKeyedScan htable_keyed_begin(Relation table, Oid local, uint64 hash, bool above);
extern bool htable_keyed_next(HtableKeyedScan *scan);
extern void htable_keyed_end(const HtableKeyedScan *scan);
extern int64 htable_keyed_count(Relation table, Oid local, int64 enough);
extern bool htable_keyed_has_any(Relation table, Oid local);
extern void htable_keyed_insert(Relation table, Datum *values);

/* Deletes all rows of a mirror, and closes the table, which may be NULL. */
extern void htable_keyed_clear(Relation table, Oid local);

/* ---- mirror_queue.c: the table htable_mirror_queue ---- */

typedef struct HtableEntry
{
	ItemPointerData place;
	XLogRecPtr	id;
	TimestampTz received;
	bool		was_read;		/* Its rows were read, but a region has said that it does not show the changes yet. */
	rc_changes	changes;		/* Without rows it asks for a comparison: of its region, or without keys of all. */
} HtableEntry;

typedef struct HtableWaiting
{
	int64		entries;
	int64		rows;
	TimestampTz oldest;			/* HBase wrote it at this time. */
	TimestampTz received;		/* This is the earliest of the entries. */
	TimestampTz unread;			/* This is the earliest of those whose rows were never read. */
} HtableWaiting;

/* These are the lists that a mirror has for itself in the table. */
typedef enum HtableOwnList
{
	HTABLE_LIST_POSTPONED,		/* These changes could not be read yet. */
	HTABLE_LIST_COMPARISONS
} HtableOwnList;

/* Appends a key to the `keys` of rc_changes. */
extern void htable_changes_add_key(StringInfo keys, rc_bytes key);

/* Adds changes to the queue of their HBase table.  Only the receiver may call this. */
extern void htable_queue_add(const rc_changes *changes, int n);

/* These return how much waits for a mirror, up to so many entries, and the first batch of HtableEntry. */
extern HtableWaiting htable_queue_count(const HtableMirror *mirror, int64 enough);
extern List *htable_queue_read(const HtableMirror *mirror);

/* Returns the id of the last entry that waits for the mirror, or mirror->applied. */
extern XLogRecPtr htable_queue_end(const HtableMirror *mirror);

/* These do the same for a mirror's own lists, which need its lock to be changed.  An entry is added at the end. */
extern HtableWaiting htable_own_count(Oid local, HtableOwnList list, int64 enough);
extern List *htable_own_read(Oid local, HtableOwnList list);
extern void htable_own_add(Oid local, HtableOwnList list, const HtableEntry *entry);
extern void htable_own_delete(const List *entries);
extern void htable_own_clear(Oid local, HtableOwnList list);

/* Returns the warning that changes wait too long, or NULL. */
extern char *htable_queue_warning(const HtableMirror *mirror);

/* Keeps what comes for a table until the transaction ends. */
extern void htable_queue_hold(const char *table_name);

/* Deletes what no mirror needs, and replaces what exceeds the limit by a request for a comparison. */
extern void htable_queue_sweep(void);

/* ---- mirror_regions.c: what hbase:meta tells of a mirror's table ---- */

typedef struct HtableRegions
{
	const rc_region_view *regions;	/* They are in key order, and live as long as the memory context. */
	int			n;
} HtableRegions;

/* A region whose server does not answer in `patience` ms has no load. */
extern HtableRegions htable_regions_list(HtableConnection *connection, const char *table_name, int patience);

/* Returns the region that holds the key; NULL means that hbase:meta has a hole there. */
extern const rc_region_view *htable_regions_find(const HtableRegions *regions, rc_bytes key);
extern rc_bytes htable_region_encoded_name(rc_bytes name);

/* Returns the keys that the region has or had, of which `start` is the first. */
extern HtableRangeSet *htable_regions_range(const HtableRegions *regions, rc_bytes encoded_name, rc_bytes start);

/* Returns when a table was last enabled, as a timestamp of HBase. */
extern uint64 htable_regions_enabled_at(HtableConnection *connection, const char *table_name);

/*
 * Returns in `results` the keys of the regions that were truncated after *seen (ms since 1970), which it
 * advances; NULL means that there are none.
 */
extern HtableRangeSet *htable_regions_truncated(HtableConnection *connection, const char *table_name, int64 *seen, MemoryContext results);

/* ---- for fdw/htable_fdw.c and fdw/hooks.c, from files of later headers ---- */

/* Does nothing unless the library is being preloaded.  Returns whether the server can have mirrors. */
extern bool htable_mirror_init(void);

/* For shmem_request_hook and shmem_startup_hook. */
extern void htable_mirror_request_memory(void);
extern void htable_mirror_attach_memory(void);

/* Warns of, or refuses, the drop of an object of a system catalog. */
extern void htable_mirror_before_drop(Oid class, Oid object);

#endif							/* HTABLE_MIRROR_H */
