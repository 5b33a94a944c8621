/*
 * mirror_peer.h
 *		The replication peer in HBase, and what the follower and sessions do with whole mirrors.
 */
#ifndef HTABLE_MIRROR_PEER_H
#define HTABLE_MIRROR_PEER_H

#include "mirror_rows.h"

/* ---- mirror_peer.c: HBase's side ---- */

/* This is what the tending of the peer has found out about a mirror. */
typedef struct HtableFinding
{
	HtableMirror *mirror;		/* It has the new source and warning. */
	bool		all_families;	/* The peer gets every column family of its table. */
} HtableFinding;

/* Returns the id of the peer that these mirrors have, or will have. */
extern const char *htable_peer_id(List *mirrors);

/* Makes HBase send the changes of a new mirror, too, and notes its source.  It needs HTABLE_LOCK_PEER. */
extern void htable_peer_extend(List *mirrors, HtableMirror *added);

/*
 * Returns an HtableFinding for each mirror whose foreign table is not locked, and in *role whom
 * the master has answered.  With HTABLE_LOCK_PEER it repairs what HBase lacks.
 */
extern List *htable_peer_tend(List *mirrors, bool repairs, Oid *role);

/* Is this server to leave the peer alone, since it is read-only or another server has the peer? */
extern bool htable_peer_is_off_limits(void);

/*
 * Removes the recorded peer, if any, or only the record if another server has the peer.  Returns NULL, or why
 * both are still there.  It needs HTABLE_LOCK_PEER.
 */
extern char *htable_peer_remove(void);

/* ---- mirror_backlog.c: what HBase has yet to ship ---- */

/* Watches the tables of these HtableFinding from now on, and keeps those of the other mirrors. */
extern void htable_backlog_watch(List *mirrors, List *findings);

/* Asks the master as this role, and tells the schedule and HTABLE_TROUBLE_BACKLOG. */
extern void htable_backlog_look(List *mirrors, Oid role);

/* ---- mirror_apply.c ---- */

/* Gives one mirror its turn.  Returns the ms that may pass until the next call, which are 0 after a turn. */
extern long htable_apply_turn(void);

/* ---- mirror_view.c ---- */

/* Returns the column `state` of htable_mirrors. */
extern const char *htable_mirror_state(const HtableMirror *mirror);

/* ---- mirror_drop.c ---- */

/* Raises 25006 in a read-only session if the follower would change the peer for the end of a mirror. */
extern void htable_mirror_check_may_end(const char *what);

/* Deletes a mirror's row with all that the extension's other tables keep for it. */
extern void htable_mirror_delete(HtableMirror *mirror);

#endif							/* HTABLE_MIRROR_PEER_H */
