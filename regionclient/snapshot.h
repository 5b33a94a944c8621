/*
 * snapshot.h
 *		Reading a snapshot from its files, without any server.  Public; comes with
 *		regionclient.h, which says the rules.
 *
 * A client with rc_config.snapshot has one table, that of the snapshot.  Once it is loaded, scanners, walks over
 * regions, rc_admin_describe_table, rc_admin_describe_families and what is declared here work on it; nothing
 * else may be used.  Its reads take no filter and are not reversed.  It waits by the client of its storage, and
 * RC_INTERRUPTED also comes every few blocks.
 */
#ifndef REGIONCLIENT_SNAPSHOT_H
#define REGIONCLIENT_SNAPSHOT_H

#include "manage.h"
#include "storage.h"

/* The storage and the name must live as long as the client. */
typedef struct rc_snapshot_config
{
	rc_client  *storage;		/* Its URL is the directory that has .hbase-snapshot. */
	const char *name;
	int64_t		now;			/* ms since 1970, by which cells expire */
	uint32_t	(*crc32c) (const void *data, size_t len);
	bool		uses_cache;		/* The storage's client keeps the manifest and the indexes for later snapshots. */
	bool		uses_bloom_filters;
	bool		rows_expire;	/* The host lets whole rows expire, so a table of Apache Phoenix is read as Phoenix has HBase read it. */
} rc_snapshot_config;

typedef struct rc_snapshot rc_snapshot;

/* NULL: the client speaks to servers. */
extern rc_snapshot *rc_client_snapshot(const rc_client *client);

/* Reads the manifest, or takes it from the cache.  It must succeed once before anything else is done. */
extern rc_status rc_snapshot_load(rc_snapshot *snapshot, rc_error *err);

/* Returns what the snapshot has asked of a remote storage. */
extern const rc_traffic *rc_snapshot_traffic(const rc_snapshot *snapshot);

/*
 * Makes the snapshot fit for estimates only.  From then on it looks into the largest few files of each family, and
 * passes over what it cannot read, or does not get within so many ms from now.
 */
extern void rc_snapshot_skim(rc_snapshot *snapshot, int patience);

/* Returns a number that stays the same while the cache has the manifest.  It is 0 once something was passed over. */
extern uint64_t rc_snapshot_serial(const rc_snapshot *snapshot);

/* Returns what a column family has that only HBase reads, or NULL. */
extern const char *rc_snapshot_obstacle(const rc_family_desc *family);

/* From now on, reads and descriptors leave such families out. */
extern void rc_snapshot_omit_refused(rc_snapshot *snapshot);

typedef struct rc_snapshot_info
{
	rc_bytes	table;			/* "table" or "namespace:table" */
	int64_t		taken;			/* ms since 1970 */
	size_t		nregions;		/* at least 1 */
} rc_snapshot_info;

extern const rc_snapshot_info *rc_snapshot_about(const rc_snapshot *snapshot);

/* Regions are numbered in the order of their keys, and leave no gap. */
extern const rc_range *rc_snapshot_region(const rc_snapshot *snapshot, size_t region);
extern size_t rc_snapshot_find(const rc_snapshot *snapshot, rc_bytes key);

/* As rc_admin_describe_table. */
extern rc_status rc_snapshot_describe(const rc_snapshot *snapshot, const rc_host *host, rc_table_desc **desc,
									  rc_error *err);

/* What files hold by their own counts: with old versions and delete markers, in whole blocks. */
typedef struct rc_weight
{
	double		cells;
	double		bytes;			/* as if neither encoded nor compressed */
	bool		partial;		/* Some files were only taken to be like the others. */
} rc_weight;

/* Requests what weighing the read will need of a remote storage, so that several regions arrive side by side. */
extern void rc_snapshot_expect(rc_snapshot *snapshot, const rc_read *read);

/* Of the families of a read and its one range, which lies inside a region.  Reads only indexes. */
extern rc_status rc_snapshot_weigh(rc_snapshot *snapshot, const rc_read *read, rc_weight *weight, rc_error *err);

/*
 * Where the block begins that has the cell with this number, of those that were weighed; for
 * a greater number the last row.  The key may lie outside the range, and need be no row's.
 * Valid until the next call.
 */
extern rc_status rc_snapshot_place(rc_snapshot *snapshot, const rc_read *read, double cell, rc_bytes *key, rc_error *err);

#endif							/* REGIONCLIENT_SNAPSHOT_H */
