/*
 * mirror_peer.h
 *		The replication peer in HBase, and operations of the follower and of sessions on whole mirrors.
 */
#ifndef HTABLE_MIRROR_PEER_H
#define HTABLE_MIRROR_PEER_H

#include "mirror_rows.h"

/* ---- mirror_peer.c: the replication peer ---- */

/* Result of htable_peer_check_and_repair for one mirror. */
typedef struct HtablePeerCheckResult
{
	HtableMirror *mirror;		/* the mirror, with its fields `source` and `warning` updated */
	bool		all_families;	/* the mirror reads every column family of its HBase table */
} HtablePeerCheckResult;

/* Returns the id of the peer that these mirrors have, or will have. */
extern const char *htable_peer_id(List *mirrors);

/* Adds a new mirror's column families to the peer, and sets added->source.  Needs HTABLE_LOCK_PEER. */
extern void htable_peer_add_mirror_families(List *mirrors, HtableMirror *added);

/*
 * Checks the peer, and returns an HtablePeerCheckResult for each mirror whose foreign table is not locked.  Sets
 * *role to the role that the master accepted.  With `repairs`, which needs HTABLE_LOCK_PEER, also brings
 * the peer and the replication scopes in line with the mirrors.
 */
extern List *htable_peer_check_and_repair(List *mirrors, bool repairs, Oid *role);

/* Returns true if this server must not change the peer, because it is read-only or another server uses the peer. */
extern bool htable_peer_must_not_be_changed(void);

/*
 * Removes the peer named in HTABLE_PEER_FILE, if any, and then the file; only the file if another server uses
 * the peer.  Returns NULL, or a message that says why both remain.  Needs HTABLE_LOCK_PEER.
 */
extern char *htable_peer_remove(void);

/* ---- mirror_backlog.c: changes that HBase has not shipped yet ---- */

/*
 * Starts watching the HBase tables of `findings` (HtablePeerCheckResult), and stops watching tables without a mirror.
 */
extern void htable_backlog_set_watched_tables(List *mirrors, List *findings);

/*
 * Asks the master, as `role`, which changes HBase has not shipped yet, and publishes the answer in shared memory,
 * with any warning as HTABLE_TROUBLE_BACKLOG.
 */
extern void htable_backlog_poll(List *mirrors, Oid role);

/* ---- mirror_apply.c ---- */

/* Runs the due jobs of one mirror.  Returns the ms to sleep before the next call: 0 if a mirror was due. */
extern long htable_apply_next_due_mirror(void);

/* ---- mirror_view.c ---- */

/* Returns the column `state` of htable_mirrors. */
extern const char *htable_mirror_state(const HtableMirror *mirror);

/* Warns if a mirror that is about to end may differ from HBase. */
extern void htable_mirror_warn_if_incomplete(const HtableMirror *mirror);

/* ---- mirror_drop.c ---- */

/* Raises 25006 in a read-only session if ending a mirror would make a background worker change the replication peer. */
extern void htable_check_mirror_may_be_dropped(const char *command_name);

/* Deletes a mirror's row in htable_mirror_list, and its rows in the extension's other tables. */
extern void htable_mirror_delete(HtableMirror *mirror);

#endif							/* HTABLE_MIRROR_PEER_H */
