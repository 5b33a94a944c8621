/*
 * snapshot.h
 *		Reading a snapshot from its files, without any server.  Public; comes with
 *		regionclient.h, which says the rules.
 *
 * A client with rc_config.storage has one table, that of the snapshot.  Scanners, walks over
 * regions, rc_admin_describe_table, rc_admin_describe_families and what is declared here work on it;
 * nothing else may be used.
 * Its reads take no filter and are not reversed.  It never waits: RC_INTERRUPTED comes every
 * few blocks instead.
 */
#ifndef REGIONCLIENT_SNAPSHOT_H
#define REGIONCLIENT_SNAPSHOT_H

#include "manage.h"

/* Its strings must live as long as the client. */
typedef struct rc_storage
{
	const char *root;			/* the folder that has .hbase-snapshot */
	const char *snapshot;
	int64_t		now;			/* ms since 1970, by which cells expire */
	uint32_t	(*crc32c) (const void *data, size_t len);
} rc_storage;

typedef struct rc_snapshot rc_snapshot;

/* NULL: the client speaks to servers. */
extern rc_snapshot *rc_client_snapshot(const rc_client *client);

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
extern rc_status rc_snapshot_describe(const rc_snapshot *snapshot, rc_table_desc **desc, rc_error *err);

/* What files hold by their own counts: with old versions and delete markers, in whole blocks. */
typedef struct rc_weight
{
	double		cells;
	double		bytes;			/* as if neither encoded nor compressed */
} rc_weight;

/* Of the families of a read and its one range, which lies inside a region.  Reads only indexes. */
extern rc_status rc_snapshot_weigh(rc_snapshot *snapshot, const rc_read *read, rc_weight *weight, rc_error *err);

/*
 * Where the block begins that has the cell with this number, of those that were weighed; for
 * a greater number the last row.  The key may lie outside the range, and need be no row's.
 * Valid until the next call.
 */
extern rc_status rc_snapshot_place(rc_snapshot *snapshot, const rc_read *read, double cell, rc_bytes *key, rc_error *err);

#endif							/* REGIONCLIENT_SNAPSHOT_H */
