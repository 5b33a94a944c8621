/*
 * bulkload_parts.h
 *		What the files behind regionclient/bulkload.h share.
 *
 * bulkload.c has HBase make and remove its staging directory: read it first.  bulkload_files.c puts the files
 * where the region servers can read them, and bulkload_lanes.c hands them over.
 */
#ifndef RC_BULKLOAD_PARTS_H
#define RC_BULKLOAD_PARTS_H

#include "regionclient/cluster/client.h"
#include "regionclient/cluster/region_call.h"
#include "regionclient/wire/bulk_messages.h"

/* So many pieces are in progress at a time, which keeps sixteen servers busy. */
#define RC_BULK_LANES		32

/* A random name has 128 bits in hexadecimal digits.  The name of a file adds its number. */
#define RC_BULK_RANDOM_SIZE	33
#define RC_BULK_NAME_SIZE	(RC_BULK_RANDOM_SIZE + 16)

/* A lane hands one piece over to the region of its first row. */
typedef struct rc_bulk_lane
{
	rc_region_call rpc;
	rc_bulk_piece *piece;		/* It is NULL if the lane is free. */
	bool		rechecked;		/* The cache has been distrusted once about the region's borders. */
	rc_region  *refuser;		/* This region has answered that it did not load the files. */
	int			refusals;
	bool		trusts_refusal; /* Nothing is loaded if that region turns out to have stayed open. */
} rc_bulk_lane;

struct rc_bulkload
{
	rc_client  *cluster;
	rc_client  *storage;
	rc_buf		table;
	rc_buf		message;
	rc_region_call control;		/* It prepares and cleans up. */
	rc_buf		control_key;	/* Its calls go to the region of this key, which has last been seen alive. */
	rc_buf		bulk_token;		/* Only a response of PrepareBulkLoad fills this in. */

	/* The three texts end with a zero byte that their lengths do not count. */
	rc_buf		url;			/* This is the storage's URL for region servers, or empty. */
	rc_buf		directory;		/* This is the URL of the files' directory for region servers. */
	rc_buf		path;			/* This is the same directory below the storage. */
	char		prefix[RC_BULK_RANDOM_SIZE];	/* The names of the files begin with this. */
	rc_buf		sizes;			/* It has a uint64_t for each file whose upload was begun. */
	rc_file    *file;
	rc_transfer *transfer;		/* It has been interrupted, or has failed. */

	/* The hand-over has these. */
	rc_bulk_lane lanes[RC_BULK_LANES];
	bool		interrupted;
	size_t		next;			/* The pieces before this one have had a lane. */
	rc_error	failure;		/* Unless its status is RC_OK, only the calls in flight are awaited. */
	uint64_t	round;			/* So many hand-overs have begun. */
	uint64_t	lost_in_round;	/* The first answer since the last loaded piece was lost in this one; 0 means none. */
	int64_t		lost_at;
	int64_t		resumes_at;		/* This hand-over sends nothing before that time. */
};

/* ----- bulkload.c ----- */

/* Gives up all that the lane does, without touching its piece. */
extern void rc_bulk_lane_reset(rc_bulk_lane *lane);

/* Sends load->message to the located region.  Sets rpc->call, or else rpc->failure. */
extern void rc_bulk_send(rc_bulkload *load, rc_region_call *rpc, const char *method, int64_t expires);

/* ----- bulkload_files.c ----- */

/* Decides where the files go, once the bulk token is known.  After RC_INTERRUPTED it may be called again. */
extern rc_status rc_bulk_choose_directory(rc_bulkload *load, rc_error *err);

/* Writes the request that loads a piece into load->message.  *bytes is the size of its files. */
extern rc_status rc_bulk_build_request(rc_bulkload *load, const rc_bulk_piece *piece, rc_bytes region, uint64_t *bytes, rc_error *err);

/* These remove what an unfinished upload has left, and the uploaded files.  They give up at the time `until`. */
extern rc_status rc_bulk_abandon_upload(rc_bulkload *load, int64_t until, rc_error *err);
extern rc_status rc_bulk_remove_files(rc_bulkload *load, int64_t until, rc_error *err);
extern void rc_bulk_close_file(rc_bulkload *load);

#endif							/* RC_BULKLOAD_PARTS_H */
