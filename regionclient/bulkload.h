/*
 * bulkload.h
 *		Stages HFiles where region servers can read them, and hands them over.  Public; comes with regionclient.h,
 *		which says the rules.
 */
#ifndef REGIONCLIENT_BULKLOAD_H
#define REGIONCLIENT_BULKLOAD_H

#include "storage.h"

typedef struct rc_bulkload rc_bulkload;

/*
 * Makes a load of one table, without I/O.  `storage` is a client with files, and both clients must outlive the load.
 * If `url` is NULL, the files go into HBase's own staging directory, which must lie below the storage.  Otherwise they
 * go into a new directory of the storage, and `url` is the storage's URL as region servers spell it.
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
 * Uploads a file under a new name, for which *number then stands.  The source must be usable until the upload ends.
 * After RC_INTERRUPTED the same call goes on.  After other failures only cleaning and closing may follow.
 */
extern rc_status rc_bulkload_upload(rc_bulkload *load, uint64_t size, rc_file_source source, void *ctx, uint64_t *number, rc_error *err);

typedef struct rc_bulk_file
{
	rc_bytes	family;
	uint64_t	number;
} rc_bulk_file;

typedef enum rc_bulk_state
{
	RC_BULK_STAGED,				/* The files have not been loaded, and no call that could load them is unanswered. */
	RC_BULK_SENT,				/* A call has no answer yet. */
	RC_BULK_LOADED,
	RC_BULK_RESTAGE				/* These files cannot be used: the region was split, or a call may have moved them. */
} rc_bulk_state;

/* These are files that were cut for one region, at most one for each family, and are loaded together. */
typedef struct rc_bulk_piece
{
	rc_bytes	first_row;
	rc_bytes	last_row;
	const rc_bulk_file *files;
	size_t		nfiles;
	rc_bulk_state state;
	bool		may_be_loaded;	/* An answer was lost, or a failed call may have loaded some families. */
} rc_bulk_piece;

/*
 * Hands over the pieces that are staged, several at a time, wherever their regions go.  RC_OK means that each is now
 * loaded or to be staged again, and that the client has dropped outdated borders of the latter's regions.  The states
 * are current whatever it returns.  After RC_INTERRUPTED the same call goes on.  After other failures no call that
 * could still be answered is in flight.  RC_LOAD_REFUSED means that a region did not take files that fit it.  It also
 * fails if answers are lost in several calls in a row that load nothing.
 */
extern rc_status rc_bulkload_hand_over(rc_bulkload *load, rc_bulk_piece *pieces, size_t n, rc_error *err);

/*
 * Gives up whatever is in progress, and removes the staged files and directories within so many ms, whatever
 * interrupts come.  Calls in flight get half of that time to end, but the pieces are not touched.  Only
 * rc_bulkload_close may follow.
 */
extern rc_status rc_bulkload_clean(rc_bulkload *load, int patience, rc_error *err);

/* Frees it without waiting.  NULL is allowed. */
extern void rc_bulkload_close(rc_bulkload *load);

#endif							/* REGIONCLIENT_BULKLOAD_H */
