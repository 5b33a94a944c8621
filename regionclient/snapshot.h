/*
 * snapshot.h
 *		Reads a snapshot directly from its files, without any server.  Public; see regionclient.h for the general
 *		rules.
 *
 * A client with rc_config.snapshot has one table, that of the snapshot.  Once it is loaded, it supports scanners,
 * region walks, rc_admin_describe_table, rc_admin_describe_families and the functions declared here, and nothing else.
 * Reads cannot be filtered or reversed.  The client waits through its storage's client, and also returns
 * RC_INTERRUPTED every few blocks.
 */
#ifndef REGIONCLIENT_SNAPSHOT_H
#define REGIONCLIENT_SNAPSHOT_H

#include "manage.h"
#include "storage.h"

/* Settings of a client that reads a snapshot. The storage and the name must live as long as the client. */
typedef struct rc_snapshot_config
{
	rc_client  *storage;		/* client whose URL is the directory that contains .hbase-snapshot */
	const char *name;
	int64_t		now;			/* current time for TTLs, in ms since 1970 */
	uint32_t	(*crc32c) (const void *data, size_t len);
	bool		uses_cache;		/* cache the manifest and indexes in the storage's client */
	bool		uses_bloom_filters;

	/* The host expires whole rows itself, so a Phoenix table is read without TTL and VERSIONS, as Phoenix reads it. */
	bool		rows_expire;
} rc_snapshot_config;

typedef struct rc_snapshot rc_snapshot;

/* Returns the client's snapshot, or NULL if the client is connected to a cluster. */
extern rc_snapshot *rc_client_snapshot(const rc_client *client);

/* Reads the manifest, or takes it from the cache.  It must succeed once before the snapshot is used. */
extern rc_status rc_snapshot_load(rc_snapshot *snapshot, rc_error *err);

/* Returns the counts of the snapshot's requests to a remote storage. */
extern const rc_traffic *rc_snapshot_traffic(const rc_snapshot *snapshot);

/*
 * Restricts the snapshot to estimates.  From then on it opens only the few largest files of each family, and ignores
 * files that it cannot read, or does not receive within timeout_ms from now.
 */
extern void rc_snapshot_limit_to_estimates(rc_snapshot *snapshot, int timeout_ms);

/* Returns a number that identifies the cached manifest, or 0 if it is not cached or a failure was ignored. */
extern uint64_t rc_snapshot_manifest_serial(const rc_snapshot *snapshot);

/* Returns the name of an attribute that makes the family readable only by HBase, or NULL. */
extern const char *rc_snapshot_obstacle(const rc_family_desc *family);

/* Makes later reads and descriptors omit the families that rc_snapshot_obstacle rejects. */
extern void rc_snapshot_omit_refused(rc_snapshot *snapshot);

typedef struct rc_snapshot_info
{
	rc_bytes	table;			/* "table" or "namespace:table" */
	int64_t		taken;			/* when the snapshot was taken, in ms since 1970 */
	size_t		nregions;		/* at least 1 */
} rc_snapshot_info;

extern const rc_snapshot_info *rc_snapshot_about(const rc_snapshot *snapshot);

/*
 * Return a region's key range, and the index of the region that contains a key.  Regions are sorted and leave no gap.
 */
extern const rc_range *rc_snapshot_region(const rc_snapshot *snapshot, size_t region);
extern size_t rc_snapshot_find(const rc_snapshot *snapshot, rc_bytes key);

/*
 * Gets the table's descriptor from the snapshot's manifest, allocated by `host`. The caller frees it with
 * rc_table_desc_free.
 */
extern rc_status rc_snapshot_describe(const rc_snapshot *snapshot, const rc_host *host, rc_table_desc **desc,
									  rc_error *err);

/* A size estimate from the files' metadata.  It includes old versions and delete markers, and counts whole blocks. */
typedef struct rc_size_estimate
{
	double		cells;
	double		bytes;			/* as if neither encoded nor compressed */
	bool		partial;		/* some files were extrapolated instead of opened */
} rc_size_estimate;

/*
 * Prefetches the remote metadata that rc_snapshot_estimate_size needs, so that several regions are
 * fetched concurrently.
 */
extern void rc_snapshot_prefetch(rc_snapshot *snapshot, const rc_read *read);

/* Estimates the size of a read's families in its only range, which must be within one region.  Reads only indexes. */
extern rc_status rc_snapshot_estimate_size(rc_snapshot *snapshot, const rc_read *read,
										   rc_size_estimate *weight, rc_error *err);

/*
 * Gets the start key of the block that contains cell number `cell_number` of those that rc_snapshot_estimate_size
 * counts, or the last row key if the number is higher.  The key may lie outside the range, and may not belong to any
 * row.  It is valid until the next call.
 */
extern rc_status rc_snapshot_row_key_near_nth_cell(rc_snapshot *snapshot, const rc_read *read, double cell_number,
								   rc_bytes *key, rc_error *err);

#endif							/* REGIONCLIENT_SNAPSHOT_H */
