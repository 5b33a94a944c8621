/*
 * bulkload.h
 *		Stages HFiles where region servers can read them, and has the servers load them.  Public; see regionclient.h
 *		for the general rules.
 */
#ifndef REGIONCLIENT_BULKLOAD_H
#define REGIONCLIENT_BULKLOAD_H

#include "storage.h"

typedef struct rc_bulkload rc_bulkload;

/*
 * Creates a bulk load for one table, without I/O.  `storage` is a client opened with rc_config.storage; both clients
 * must outlive the load.  If `url` is NULL, the files go into HBase's own staging directory, which must be under the
 * storage's URL.  Otherwise they go into a new directory of the storage, and `url` is the storage's URL as region
 * servers see it.
 */
extern rc_status rc_bulkload_open(rc_client *cluster, rc_client *storage, rc_bytes table, const char *url,
								  rc_bulkload **load, rc_error *err);

/*
 * Has HBase make its staging directory.  RC_ACCESS_DENIED means that the user lacks CREATE on the table, RC_TOO_OLD
 * that this release of HBase cannot load, and RC_INVALID that the directory does not lie below the storage.
 */
extern rc_status rc_bulkload_prepare(rc_bulkload *load, rc_error *err);

/* Returns the URL of the directory that the files go into, or NULL before that is known. */
extern const char *rc_bulkload_directory(const rc_bulkload *load);

/*
 * Uploads a file under a new name, and sets *number to its identifier.  `source` must stay usable until the upload
 * ends.  Repeat the call after RC_INTERRUPTED.  After other failures, only rc_bulkload_clean and rc_bulkload_close are
 * allowed.
 */
extern rc_status rc_bulkload_upload(rc_bulkload *load, uint64_t size, rc_file_source source, void *ctx,
									uint64_t *number, rc_error *err);

typedef struct rc_bulk_file
{
	rc_bytes	family;
	uint64_t	number;
} rc_bulk_file;

typedef enum rc_bulk_state
{
	RC_BULK_STAGED,				/* not loaded, and no load request is awaiting a response */
	RC_BULK_SENT,				/* a load request is awaiting its response */
	RC_BULK_LOADED,
	RC_BULK_RESTAGE				/* must be staged again: the region split, or a request may have moved the files */
} rc_bulk_state;

/* The files for one region, at most one for each family, which are loaded together. */
typedef struct rc_bulk_region_files
{
	rc_bytes	first_row;		/* Must be the first field, by which callers sort. */
	rc_bytes	last_row;
	const rc_bulk_file *files;
	size_t		nfiles;
	rc_bulk_state state;
	bool		may_be_loaded;	/* a response was lost, or a failed request may have loaded some families */
} rc_bulk_region_files;

/*
 * Asks the region servers to load the staged pieces, several at a time, following regions that move.  RC_OK means that
 * each piece is now RC_BULK_LOADED or RC_BULK_RESTAGE, and that the client has dropped the stale region boundaries of
 * the latter.  The pieces' states are up to date whatever the result.  Repeat the call after RC_INTERRUPTED.  After
 * other failures, no request that could still be answered is in flight.  RC_LOAD_REFUSED means that a region rejected
 * files that fit its range.  The function also fails if several consecutive requests lose their responses and load
 * nothing.
 */
extern rc_status rc_bulkload_load_staged_files(rc_bulkload *load, rc_bulk_region_files *pieces,
											   size_t n, rc_error *err);

/*
 * Abandons any work in progress, and removes the staged files and directories within timeout_ms, ignoring interrupts.
 * Requests in flight get half of that time to finish; the pieces' states are not updated.  Only rc_bulkload_close may
 * follow.  Unless `gives_up` is NULL, it is called before each wait, and may end that.
 */
extern rc_status rc_bulkload_clean(rc_bulkload *load, int timeout_ms, bool (*gives_up) (void), rc_error *err);

/* Frees the load without waiting.  NULL is allowed. */
extern void rc_bulkload_close(rc_bulkload *load);

#endif							/* REGIONCLIENT_BULKLOAD_H */
