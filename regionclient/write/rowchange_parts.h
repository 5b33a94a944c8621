/*
 * rowchange_parts.h
 *		What the files of net changes share: rowchange.c (rows by their columns),
 *		rowchange_conditions.c (what they rely on), rowchange_versions.c (single versions of
 *		columns) and rowchange_pack.c (their bytes).
 */
#ifndef RC_ROWCHANGE_PARTS_H
#define RC_ROWCHANGE_PARTS_H

#include "regionclient/regionclient.h"
#include "regionclient/base/bytes.h"

/* Returns an array, or NULL without memory.  Most arrays of a change are empty, and these take none. */
static inline void *
net_take(const rc_host *host, size_t n, size_t size)
{
	static const max_align_t nothing;

	return n == 0 ? (void *) &nothing : host->alloc(host->ctx, n * size);
}

static inline int
net_compare(rc_bytes family, rc_bytes qualifier, rc_bytes other_family, rc_bytes other_qualifier)
{
	int			cmp = rc_bytes_compare(family, other_family);

	return cmp != 0 ? cmp : rc_bytes_compare(qualifier, other_qualifier);
}

/* Is the family's content known whatever HBase has? */
static inline bool
net_is_covered(const rc_netrow *net, rc_bytes family)
{
	return rc_netrow_has_family(&net->emptied, family) || rc_netrow_has_family(&net->absent, family);
}

/* The time that readers see of a cell that waits. */
static inline int64_t
net_time_of(const rc_net_cell *cell)
{
	return cell->timestamp >= 0 ? cell->timestamp : cell->shown;
}

/* Has the cell a timestamp of its own, which leaves a version of this time visible? */
static inline bool
net_is_older(const rc_net_cell *cell, int64_t time)
{
	return cell->timestamp >= 0 && cell->timestamp < time;
}

/* ----- rowchange.c ----- */

/* Adds a cell to the last of *n mutations if that puts the cell before it with this ttl, else as a new one. */
extern void rc_net_add_put(const rc_cell *put, int64_t ttl, rc_mutation *mutations, size_t *n);

/* ----- rowchange_conditions.c ----- */

/* Sets the conditions of `after`, which must be zeroed, to those of both changes; false: no memory. */
extern bool rc_net_conditions_join(const rc_host *host, const rc_netrow *before, const rc_netrow *change,
								   rc_netrow *after);

/* ----- rowchange_versions.c ----- */

/* Do the versions say something of the family? */
extern bool rc_net_versions_in_family(const rc_netrow *net, rc_bytes family);

/* Does the change take this very version of a cell that waits? */
extern bool rc_net_versions_take(const rc_netrow *change, const rc_net_cell *cell);

/* The newest version of its column that a cell covers; -1: none. */
extern int64_t rc_net_versions_below(const rc_netrow *net, const rc_net_cell *cell);

/* Does one of its column's versions cover the cell? */
extern bool rc_net_versions_above(const rc_netrow *net, const rc_net_cell *cell);

/* after->versions, of both changes; false: no memory. */
extern bool rc_net_versions_join(const rc_host *host, const rc_netrow *before, const rc_netrow *change,
								 rc_netrow *after);

/* Is there a version to be put, or to be removed? */
extern bool rc_net_versions_write(const rc_netrow *net);

/* Has the row, with all its versions, what they say? */
extern bool rc_net_versions_are_done(const rc_netrow *net, const rc_row *stored);

/* Appends their mutations, at most one and one for each version; false: no memory. */
extern bool rc_net_versions_mutations(const rc_host *host, const rc_netrow *net, rc_mutation *mutations, size_t *n);

#endif							/* RC_ROWCHANGE_PARTS_H */
