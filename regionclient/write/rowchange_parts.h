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

static inline void *
net_take(const rc_host *host, size_t n, size_t size)
{
	return host->alloc(host->ctx, n * size + 1);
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

/* ----- rowchange.c ----- */

/* Puts of cells, one for each ttl; how many.  Moves both arrays. */
extern size_t rc_net_group_puts(rc_cell *puts, int64_t *ttls, size_t n, rc_mutation *mutations);

/* ----- rowchange_conditions.c ----- */

/* Sets the conditions of `after`, which must be zeroed, to those of both changes; false: no memory. */
extern bool rc_net_conditions_join(const rc_host *host, const rc_netrow *before, const rc_netrow *change,
								   rc_netrow *after);

/* ----- rowchange_versions.c ----- */

/* Do the versions say something of the family; of the column? */
extern bool rc_net_versions_in_family(const rc_netrow *net, rc_bytes family);
extern bool rc_net_versions_of_column(const rc_netrow *net, rc_bytes family, rc_bytes qualifier);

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
