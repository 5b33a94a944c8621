/*
 * changes.h
 *		The changed row keys that a replication peer receives, and the replication backlog.  Public; see regionclient.h
 *		for the general rules.
 */
#ifndef REGIONCLIENT_CHANGES_H
#define REGIONCLIENT_CHANGES_H

#include "manage.h"

/* Maximum number of rows, and approximate maximum bytes of their keys, in one rc_changes. */
#define RC_CHANGES_MAX_ROWS		10000
#define RC_CHANGES_MAX_BYTES	((size_t) 1024 * 1024)

/* Rows of one region that have changed. */
typedef struct rc_changes
{
	rc_bytes	table;			/* "table" or "namespace:table" */
	rc_bytes	region;			/* the region's encoded name */
	uint64_t	sequence;		/* WAL sequence ID of the last WAL entry that changed these rows */
	uint64_t	written;		/* write time of the first WAL entry, in ms since 1970 */
	uint32_t	nkeys;			/* 0 reports a bulk load; `keys` then has one key of the region. */
	rc_bytes	keys;			/* read with rc_changes_next_row_key; may contain duplicates */
} rc_changes;

/* Consume the next item from *rest; the result points into it.  Return false if no complete item is left. */
extern bool rc_changes_next(rc_bytes *rest, rc_changes *changes);
extern bool rc_changes_next_row_key(rc_bytes *rest, rc_bytes *key);

/* Whether reads of a region already see changes that were reported from its WAL. */
typedef enum rc_change_visibility
{
	RC_VISIBLE,					/* reads see the changes */
	RC_NOT_YET_VISIBLE,
	RC_REGION_SILENT			/* The region is not open, or has not answered in time. */
} rc_change_visibility;

/*
 * A query that asks regions whether reads already see given changes.  HBase writes its WAL first, and makes the rows
 * visible a moment later.  A change without a region counts as visible.
 */
typedef struct rc_readpoints rc_readpoints;

/*
 * Creates the query.  Each region has timeout_ms to respond.  `verdicts` receives one element for each change.  Both
 * arrays must outlive the query.
 */
extern rc_status rc_readpoints_open(rc_client *client, const rc_changes *changes, size_t n, int timeout_ms,
									rc_change_visibility *verdicts, rc_readpoints **points, rc_error *err);

/* Runs the query.  After an error other than RC_INTERRUPTED, only rc_readpoints_close may follow. */
extern rc_status rc_readpoints_run(rc_readpoints *points, rc_error *err);

/* Frees the query without waiting.  NULL is allowed. */
extern void rc_readpoints_close(rc_readpoints *points);

/* ----- the replication backlog ----- */

typedef enum rc_backlog_cause
{
	RC_BACKLOG_NONE,
	RC_BACKLOG_UNREAD,			/* A region server has counted writes, and shipped nothing since. */
	RC_BACKLOG_UNSENT,			/* A region server reports replication lag. */
	RC_BACKLOG_SILENT,			/* A region server has stopped reporting to the master. */
	RC_BACKLOG_DEAD				/* The WAL of a dead region server has not been shipped to its end. */
} rc_backlog_cause;

typedef struct rc_backlog
{
	rc_backlog_cause cause;		/* why the oldest pending change has not been shipped */
	int64_t		age;			/* age in ms of the oldest change not yet shipped, at the last update */
	int64_t		unsent_age;		/* highest lag in ms that a server reports itself */
	uint64_t	rows;			/* number of writes that replication is known not to have read from the WAL yet */
	uint64_t	logs;			/* most WAL files that any one server keeps for the peer */
} rc_backlog;

/*
 * Estimates the replication backlog of one table from the reports that region servers send to the master every few
 * seconds.  Update it periodically with rc_admin_watch_backlog.
 */
typedef struct rc_backlog_watch rc_backlog_watch;

/* Creates a watch, or returns NULL if out of memory.  The host must outlive the watch; the names are copied. */
extern rc_backlog_watch *rc_backlog_watch_create(const rc_host *host, const char *peer_id, const char *table);
extern void rc_backlog_watch_free(rc_backlog_watch *watch);

/* Sets whether the peer replicates all column families of the table, so that every write must be shipped. */
extern void rc_backlog_watch_set_all_families(rc_backlog_watch *watch, bool all_families);
extern rc_backlog rc_backlog_watch_result(const rc_backlog_watch *watch);

/* Updates the watches from the master's current reports.  Requires the ADMIN permission. */
extern rc_status rc_admin_watch_backlog(rc_admin *admin, rc_backlog_watch *const *watches, size_t n, rc_error *err);

#endif							/* REGIONCLIENT_CHANGES_H */
