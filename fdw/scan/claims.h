/*
 * claims.h
 *		What the processes of a scan share: parallel.c (the leader's part, beginning
 *		and end) and claims.c (who reads what).
 */
#ifndef HTABLE_CLAIMS_H
#define HTABLE_CLAIMS_H

#include "scan.h"

#include "port/atomics.h"
#include "storage/spin.h"
#include "utils/dsa.h"

/* A piece; its keys lie behind all pieces, at these offsets. */
typedef struct SharedPiece
{
	uint32		lower_len;
	uint32		upper_len;
	Size		lower;
	Size		upper;
	bool		lower_inclusive;
	bool		has_upper;
	bool		upper_inclusive;
} SharedPiece;

/* What the processes of a scan share. */
struct HtableShared
{
	int			processes;		/* planned, the leader included */
	bool		refused;		/* changes wait that workers do not know of */

	/* of this (re)scan, by the leader before any process runs */
	dsa_pointer pieces;			/* array of SharedPiece; none: InvalidDsaPointer */
	uint32		npieces;
	int			nranges;		/* that the pieces were cut from */
	bool		found_by_time;
	bool		has_cluster;
	rc_cluster	cluster;
	int64		snapshot_taken; /* 0: region servers are asked */

	pg_atomic_uint32 claimed;	/* pieces so far */

	/* of processes that have ended */
	slock_t		mutex;
	bool		collected;		/* the leader has taken the sums and will not look again */
	int64		bad_values;
	int64		bad_keys;
};

/* How a process claims pieces. */
struct HtableClaims
{
	HtableShared *shared;
	const SharedPiece *pieces;
	SharedPiece *own_list;		/* the same, where nothing can be shared; else NULL */
	bool		reversed;
	uint32	   *mine;			/* pieces claimed by this process */
	uint32		nmine;
	uint32		given;			/* of these, to the scanner that reads now */
};

#endif							/* HTABLE_CLAIMS_H */
