/*
 * mirror.h
 *		Mirrors: local tables that change data capture keeps in sync with foreign tables.
 *
 * HBase's replication delivers the keys of changed rows to the sink (the program htable_sink).  The
 * receiver, a background worker, commits them to a queue before HBase gets its acknowledgement.  A
 * pool of apply workers rereads these rows through the foreign table's declaration, and writes them
 * to the local table.  So changes may arrive out of order or twice, and a forged one can only cause
 * a read.  Changes that are not in HBase's WAL are found by a comparison, which rereads key ranges.
 * The follower, another background worker, maintains the replication peer and the other workers.
 *
 * Read mirror_calls.c first, then mirror_apply.c.  Declarations are in mirror.h, mirror_workers.h,
 * mirror_rows.h and mirror_peer.h, in this order, and a file calls only files that are declared before it.
 */
#ifndef HTABLE_MIRROR_H
#define HTABLE_MIRROR_H

#include "fdw/ddl/admin/ddl.h"
#include "regionclient/peer.h"

#include "access/xlogdefs.h"

/* ---- mirror_settings.c ---- */

/* Upper bound of the setting htable_fdw.mirror_workers. */
#define HTABLE_MAX_APPLY_WORKERS	64

extern char *htable_mirror_database;	/* NULL unless the library is preloaded */
extern int	htable_mirror_compare_interval; /* seconds between full comparisons; 0 means never */
extern int	htable_mirror_compare_rate; /* rows compared per second; 0 means no limit */
extern int	htable_mirror_warn_after;	/* replication lag, in seconds, that causes a warning */
extern int	htable_mirror_workers;
extern int	htable_mirror_queue_limit;	/* maximum changed rows queued for one mirror */
extern bool htable_enable_mirror_direct_delete;
extern bool htable_enable_mirror_row_count;

extern void htable_mirror_define_settings(void);

/* Returns true if the current database is the one in which the mirror workers run. */
extern bool htable_is_mirror_database(void);

/* Returns true if `name` is the host and port in htable_fdw.mirror_address. */
extern bool htable_is_own_mirror_address(const rc_server_name *name);

/* Returns the address to which region servers ship changes.  Raises 55000 if the setting is missing. */
extern rc_server_name htable_mirror_address(void);

/*
 * Returns the configuration of htable_sink, the process that receives HBase's replication.  Raises 55000 if a required
 * setting is missing.
 */
extern rc_sink_config htable_mirror_sink_config(const HtableServerOptions *options);

/* ---- mirror_list.c: the table htable_mirror_list, and locks ---- */

/* A row of the table htable_mirror_list, which describes one mirror. */
typedef struct HtableMirror
{
	ItemPointerData tid;		/* TID of the row in htable_mirror_list */
	Oid			local;			/* the local table, whose OID identifies the mirror */
	Oid			foreign;		/* the foreign table that is mirrored */
	Oid			serverid;		/* the foreign table's server; stays known if that table is dropped meanwhile */
	Oid			creator;		/* role whose user mapping is used to maintain the replication peer */
	bool		forced;			/* created with force => true: other peers may receive the changes too */
	const char *peer;			/* id of the replication peer in HBase */
	const char *table_name;		/* name of the HBase table */
	Bitmapset  *mirrored_columns;	/* attribute numbers of the local table's mirrored columns */
	XLogRecPtr	applied;		/* id of the last queue entry that was applied */
	uint64		source;			/* hash that changes whenever HBase may have failed to ship some changes */
	uint64		basis;			/* value of htable_mirror_resync_fingerprint when the last full comparison began */
	bool		comparing;		/* a comparison of the local table with HBase is running or waiting */
	TimestampTz changed_at;		/* when a change last altered a local row; 0 means never */
	TimestampTz compared_at;	/* when the last full comparison ended */
	int64		repaired_rows;	/* rows that the last full comparison corrected */
	const char *warning;		/* why HBase does not ship the table's changes; NULL if it does */
	const char *error;			/* latest error of an apply job that still fails, or NULL */

	/* Version 1.2 of the extension has no columns for the next two fields, which are then NULL and 0. */
	const char *search_path;	/* search_path with which htable_mirror() was called */
	uint64		spellings_hash; /* htable_mirror_declaration_hash for which all non-canonical row keys are recorded */
} HtableMirror;

typedef enum HtableMirrorLock
{
	/* Held while changing the replication peer or adding a mirror. */
	HTABLE_LOCK_PEER,
	/* Held while deleting an HBase table's queue entries, or to keep them from being deleted. */
	HTABLE_LOCK_QUEUE,
	/* Held while writing a mirror's list row or local table, so that an older read never overwrites a newer one. */
	HTABLE_LOCK_MIRROR
} HtableMirrorLock;

/* Takes an advisory lock until the transaction ends.  Without `wait`, returns false if another session holds it. */
extern bool htable_mirror_lock(HtableMirrorLock kind, uint32 id, bool wait);

/* Returns true if a transaction holds a lock that blocks the mirror's apply jobs. */
extern bool htable_mirror_is_locked(const HtableMirror *mirror);

/* Returns true if `table` is the OID of the extension's table htable_mirror_list. */
extern bool htable_is_mirror_list_table(Oid table);

/* Returns the OID of the table's primary key index, or InvalidOid. */
extern Oid	htable_mirror_primary_key(Relation table);

/* Returns a List of HtableMirror as committed at this moment, whatever the transaction's snapshot. */
extern List *htable_read_all_mirrors(void);
extern HtableMirror *htable_mirror_find(Oid local); /* returns NULL if the table is not a mirror */

/* Returns true if both the local and the foreign table of the mirror still exist. */
extern bool htable_mirror_tables_exist(const HtableMirror *mirror);

/* Returns the mirrors whose local and foreign tables both still exist. */
extern List *htable_mirrors_with_both_tables(void);

/* Returns true if the mirror is allowed to replicate `table_name`, which its foreign table now names. */
extern bool htable_mirror_may_replicate_table(const HtableMirror *mirror, const char *table_name);

/* Inserts the mirror's row in htable_mirror_list, or updates it if it differs.  Needs HTABLE_LOCK_MIRROR. */
extern void htable_mirror_store_list_row(const HtableMirror *mirror);

/* Deletes the mirror's row from htable_mirror_list.  Needs HTABLE_LOCK_MIRROR. */
extern void htable_mirror_delete_list_row(HtableMirror *mirror);

/* Returns a copy of the bytes of a bytea. */
extern rc_bytes htable_mirror_copy_bytea(Datum value);

/* ---- mirror_keyed.c: extension tables whose primary key is a mirror's OID followed by hashes ---- */

/* Maximum number of columns in a table that HtableKeyedScan reads, including the queue. */
#define HTABLE_KEYED_SCAN_MAX_COLUMNS	8

/* An ordered scan of an extension table through its primary key index. */
typedef struct HtableKeyedScan
{
	Relation	table;
	Relation	index;
	Snapshot	snapshot;
	struct SysScanDescData *scan;
	ScanDirection direction;
	HeapTuple	row;
	Datum	   *values;			/* columns of the current row; none is ever NULL */
} HtableKeyedScan;

/* Returns a 63-bit hash of the bytes, which is thus positive as a bigint. */
extern uint64 htable_hash_to_positive_bigint(rc_bytes bytes);

/* Begins a scan in primary key order.  `keys` has two scan keys on the primary key. */
extern HtableKeyedScan htable_keyed_scan_begin_with_keys(Relation table, struct ScanKeyData *keys);

/* Begins a scan of a mirror's rows whose second column equals `hash`, or with `above` is greater than `hash`. */
extern HtableKeyedScan htable_keyed_scan_begin_at_hash(Relation table, Oid local, uint64 hash, bool above);
extern bool htable_keyed_scan_next(HtableKeyedScan *scan);
extern void htable_keyed_scan_end(const HtableKeyedScan *scan);

/* Counts the rows of one mirror, stopping at `limit`. */
extern int64 htable_count_rows_of_mirror(Relation table, Oid local, int64 limit);
extern bool htable_has_rows_of_mirror(Relation table, Oid local);
extern void htable_extension_table_insert(Relation table, Datum *values);

/* Deletes all rows of a mirror, and closes the table, which may be NULL. */
extern void htable_delete_rows_of_mirror(Relation table, Oid local);

/* ---- mirror_queue.c: the table htable_mirror_queue ---- */

/* A row of htable_mirror_queue: a batch of changed row keys. */
typedef struct HtableQueueEntry
{
	ItemPointerData tid;		/* TID of the row */
	XLogRecPtr	id;				/* PostgreSQL's WAL insert position when the entry was added */
	TimestampTz received;		/* when the receiver queued the changes */
	bool		was_read;		/* the rows were read once already, before their region showed the changes */
	/*
	 * The changed row keys.  If nkeys is 0, requests a comparison with HBase: of the region, or of all rows if `keys`
	 * is empty too.
	 */
	rc_changes	changes;
} HtableQueueEntry;

/* Totals over queue entries that are not applied yet.  A time is DT_NOEND if there is no such entry. */
typedef struct HtableQueueTotals
{
	int64		entries;
	int64		rows;
	TimestampTz oldest;			/* earliest time at which HBase wrote one of the changes */
	TimestampTz received;		/* earliest time at which an entry was queued */
	TimestampTz unread;			/* earliest queueing time among entries whose rows were never read */
} HtableQueueTotals;

/* The private lists that each mirror has in htable_mirror_queue, besides the queue of its HBase table. */
typedef enum HtablePerMirrorList
{
	HTABLE_LIST_POSTPONED,		/* changes whose rows could not be read yet */
	HTABLE_LIST_COMPARISONS		/* running and waiting comparisons */
} HtablePerMirrorList;

/* Appends a key to the `keys` of rc_changes. */
extern void htable_changes_add_key(StringInfo keys, rc_bytes key);

/* Adds changed row keys to the queue of their HBase table.  Only the receiver (mirror_receiver.c) may call this. */
extern void htable_queue_add(const rc_changes *changes, int n);

/* Returns totals over the queue entries that the mirror has not applied, counting at most `limit` entries. */
extern HtableQueueTotals htable_queue_unapplied_totals(const HtableMirror *mirror, int64 limit);

/* Returns the first batch of HtableQueueEntry that the mirror has not applied. */
extern List *htable_queue_read_unapplied(const HtableMirror *mirror);

/* Returns the id of the last entry that the mirror has not applied, or mirror->applied if there is none. */
extern XLogRecPtr htable_queue_last_entry_id(const HtableMirror *mirror);

/*
 * Count, read, append to and delete from a mirror's private lists.  Counting and reading work as in
 * htable_queue_unapplied_totals and htable_queue_read_unapplied.  Changing a list needs HTABLE_LOCK_MIRROR.
 */
extern HtableQueueTotals htable_private_list_count(Oid local, HtablePerMirrorList list, int64 limit);
extern List *htable_private_list_read(Oid local, HtablePerMirrorList list);
extern void htable_private_list_add(Oid local, HtablePerMirrorList list, const HtableQueueEntry *entry);
extern void htable_private_list_delete(const List *entries);
extern void htable_private_list_clear(Oid local, HtablePerMirrorList list);

/* Returns a warning if the mirror's first queued entry is older than htable_fdw.mirror_warn_after, else NULL. */
extern char *htable_queue_lag_warning(const HtableMirror *mirror);

/* Keeps htable_queue_delete_unneeded from deleting an HBase table's entries as unneeded, until the transaction ends. */
extern void htable_queue_block_deletion(const char *table_name);

/* Deletes entries that no mirror needs, and replaces entries over the queue limit by a comparison request. */
extern void htable_queue_delete_unneeded(void);

/* ---- mirror_regions.c: information from hbase:meta about a mirrored table ---- */

typedef struct HtableRegions
{
	const rc_region_view *regions;	/* in key order; valid until the memory context is reset */
	int			n;
} HtableRegions;

/* Lists a table's regions.  has_load is false for a region whose server does not answer within `timeout_ms`. */
extern HtableRegions htable_regions_list(HtableConnection *connection, const char *table_name, int timeout_ms);

/* Returns the region that contains the key, or NULL if hbase:meta has a hole there. */
extern const rc_region_view *htable_regions_find_by_key(const HtableRegions *regions, rc_bytes key);
extern rc_bytes htable_region_encoded_name(rc_bytes name);

/* Returns the key range of the region that starts at `start`; it has no upper bound if the region no longer exists. */
extern HtableRangeSet *htable_region_key_range(const HtableRegions *regions, rc_bytes encoded_name, rc_bytes start);

/* Returns when a table was last enabled, as a timestamp of HBase. */
extern uint64 htable_table_last_enabled_at(HtableConnection *connection, const char *table_name);

/*
 * Returns the key ranges of the regions that were truncated after *seen (ms since 1970), or NULL if there
 * are none, and advances *seen.  The result is allocated in `results`.
 */
extern HtableRangeSet *htable_ranges_of_truncated_regions(HtableConnection *connection, const char *table_name,
														  int64 *seen, MemoryContext results);

/* ---- entry points for fdw/htable_fdw.c and fdw/hooks.c ---- */

/*
 * Sets up mirrors if the library is being preloaded, and otherwise does nothing.  Returns whether the server can have
 * mirrors.
 */
extern bool htable_mirror_init(void);

/* Request and attach the mirrors' shared memory, in shmem_request_hook and shmem_startup_hook. */
extern void htable_mirror_request_memory(void);
extern void htable_mirror_attach_memory(void);

/*
 * Object access hook for DROP: warns if a mirror ends with its foreign table, and refuses drops that must not happen.
 */
extern void htable_mirror_before_drop(Oid class, Oid object);

#endif							/* HTABLE_MIRROR_H */
