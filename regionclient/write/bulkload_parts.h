/*
 * bulkload_parts.h
 *		Internal declarations of the bulk load (regionclient/bulkload.h).
 *
 * Start with bulkload.c, which has HBase create and remove its staging directory. bulkload_files.c uploads the files
 * to where the region servers can read them, and bulkload_lanes.c hands them over to the regions.
 */
#ifndef RC_BULKLOAD_PARTS_H
#define RC_BULKLOAD_PARTS_H

#include "regionclient/cluster/client.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/wire/bulk_messages.h"
#include "regionclient/bulkload.h"

/* Maximum number of regions whose files are being loaded at a time; enough to keep sixteen servers busy. */
#define RC_BULK_MAX_CONCURRENT_LOADS	32

/*
 * Buffer sizes for a random name (128 bits in hexadecimal), and for a file name (a random name plus the file's
 * number).
 */
#define RC_BULK_RANDOM_NAME_SIZE	33
#define RC_BULK_FILE_NAME_SIZE		(RC_BULK_RANDOM_NAME_SIZE + 16)

/* A slot for one concurrent load: it hands one piece (the files for one region) over to the region of its first row. */
typedef struct rc_bulk_request_slot
{
	rc_region_call rpc;
	rc_bulk_region_files *piece;		/* the files being loaded; NULL if this slot is free */
	bool		rechecked;		/* the region was looked up again because the files did not fit its key range */
	rc_region  *refusing_region;		/* region that responded "not loaded", or NULL */
	int			refusals;
	bool		trusts_refusal; /* "not loaded" is reliable, provided that the region stayed open */
} rc_bulk_request_slot;

struct rc_bulkload
{
	rc_client  *cluster;
	rc_client  *storage;
	rc_buf		table;
	rc_buf		message;
	rc_region_call control;		/* PrepareBulkLoad or CleanupBulkLoad call */
	rc_buf		control_key;	/* row key that routes `control` to the region last seen alive */
	rc_buf		bulk_token;		/* set only from a PrepareBulkLoad response */

	/* url, directory and path end with a zero byte that their lengths do not include. */
	rc_buf		url;			/* the storage's URL as region servers see it, or empty */
	rc_buf		directory;		/* URL of the files' directory as region servers see it */
	rc_buf		path;			/* path of that directory relative to the storage */
	char		prefix[RC_BULK_RANDOM_NAME_SIZE];	/* random prefix of the file names */
	rc_buf		sizes;			/* uint64_t size of each file whose upload was started */
	rc_file    *file;
	rc_transfer *transfer;		/* transfer that was interrupted or has failed, or NULL */

	/* State of rc_bulkload_load_staged_files. */
	rc_bulk_request_slot lanes[RC_BULK_MAX_CONCURRENT_LOADS];
	bool		interrupted;
	size_t		next;			/* index of the next piece to assign to a lane */
	rc_error	failure;		/* first error; once set, only calls in flight are awaited */
	uint64_t	round;			/* number of hand-overs started */
	uint64_t	lost_in_round;	/* round of the first lost response since the last loaded piece, or 0 */
	int64_t		lost_at;
	int64_t		resumes_at;		/* end of the backoff before this round's first request */

	bool		(*gives_up) (void); /* argument of rc_bulkload_clean */
};

/* May the cleanup wait?  If not, it fills in err. */
static inline bool
rc_bulk_cleanup_may_wait(const rc_bulkload *load, rc_error *err)
{
	if (load->gives_up == NULL || !load->gives_up())
		return true;
	rc_error_set(err, RC_INTERRUPTED, "the wait for the removal was canceled");
	return false;
}

/* ----- bulkload.c ----- */

/* Abandons the lane's call and frees the lane, without changing its piece. */
extern void rc_bulk_request_slot_reset(rc_bulk_request_slot *lane);

/* Sends load->message to the located region.  Sets rpc->call, or else rpc->failure. */
extern void rc_bulk_send_to_region(rc_bulkload *load, rc_region_call *rpc, const char *method, int64_t expires);

/* ----- bulkload_files.c ----- */

/* Chooses the directory for the files, once the bulk token is known.  May be called again after RC_INTERRUPTED. */
extern rc_status rc_bulk_choose_directory(rc_bulkload *load, rc_error *err);

/* Writes the request that loads a piece into load->message.  *bytes is the size of its files. */
extern rc_status rc_bulk_build_request(rc_bulkload *load, const rc_bulk_region_files *piece, rc_bytes region,
									   uint64_t *bytes, rc_error *err);

/*
 * Remove the remains of an unfinished upload, and the uploaded files, respectively.  Both give up at the time
 * `until`.
 */
extern rc_status rc_bulk_abandon_upload(rc_bulkload *load, int64_t until, rc_error *err);
extern rc_status rc_bulk_remove_files(rc_bulkload *load, int64_t until, rc_error *err);
extern void rc_bulk_close_file(rc_bulkload *load);

#endif							/* RC_BULKLOAD_PARTS_H */
