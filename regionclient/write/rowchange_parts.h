/*
 * rowchange_parts.h
 *		Internal declarations for net changes: rowchange.c (columns), rowchange_conditions.c (conditions),
 *		rowchange_versions.c (single versions of columns) and rowchange_pack.c (serialization).
 */
#ifndef RC_ROWCHANGE_PARTS_H
#define RC_ROWCHANGE_PARTS_H

#include "regionclient/regionclient.h"
#include "regionclient/base/bytes.h"

/* Allocates an array, or returns NULL if out of memory.  Empty arrays, the usual case, use no memory. */
static inline void *
net_alloc_array(const rc_host *host, size_t n, size_t size)
{
	static const max_align_t nothing;

	return n == 0 ? (void *) &nothing : host->alloc(host->ctx, n * size);
}

static inline int
net_compare_columns(rc_bytes family, rc_bytes qualifier, rc_bytes other_family, rc_bytes other_qualifier)
{
	int			cmp = rc_bytes_compare(family, other_family);

	return cmp != 0 ? cmp : rc_bytes_compare(qualifier, other_qualifier);
}

/* Returns true if the change empties the family or requires it to be absent, so its stored cells do not matter. */
static inline bool
net_hides_stored_family(const rc_netrow *net, rc_bytes family)
{
	return rc_netrow_has_family(&net->emptied, family) || rc_netrow_has_family(&net->absent, family);
}

/* Returns the timestamp that readers see for a pending cell. */
static inline int64_t
net_cell_timestamp(const rc_net_cell *cell)
{
	return cell->timestamp >= 0 ? cell->timestamp : cell->shown;
}

static inline rc_cell
cell_as_readers_see_it(const rc_net_cell *net, rc_bytes key)
{
	return (rc_cell) {
		.row = key,
		.family = net->family,
		.qualifier = net->qualifier,
		.value = net->value,
		.timestamp = (uint64_t) net_cell_timestamp(net),
		.type = RC_CELL_PUT
	};
}

/* Returns true if the cell has an explicit timestamp older than `time`, so a version at `time` stays visible. */
static inline bool
net_has_older_explicit_time(const rc_net_cell *cell, int64_t time)
{
	return cell->timestamp >= 0 && cell->timestamp < time;
}

/* ----- rowchange.c ----- */

/* Adds a cell to the last of *n mutations if that is a Put of the preceding cell with the same ttl; else adds a Put. */
extern void rc_net_add_put_mutation(const rc_cell *put, int64_t ttl, rc_mutation *mutations, size_t *n);

/* ----- rowchange_conditions.c ----- */

/* Merges the conditions of both changes into `after`, which must be zeroed.  Returns false if out of memory. */
extern bool rc_net_merge_conditions(const rc_host *host, const rc_netrow *before, const rc_netrow *change,
									rc_netrow *after);

/* ----- rowchange_versions.c ----- */

/* Returns whether the change puts or deletes a single version in the family. */
extern bool rc_net_has_versions_in_family(const rc_netrow *net, rc_bytes family);

/* Returns whether the change puts or deletes exactly the version that a pending cell would create. */
extern bool rc_net_versions_replace_cell(const rc_netrow *change, const rc_net_cell *cell);

/* Returns the timestamp of the newest changed version in the cell's column that is not newer than the cell, or -1. */
extern int64_t rc_net_version_time_at_or_before(const rc_netrow *net, const rc_net_cell *cell);

/* Returns whether a changed version in the cell's column is newer than the cell. */
extern bool rc_net_has_version_newer_than(const rc_netrow *net, const rc_net_cell *cell);

/* Merges the versions of both changes into after->versions.  Returns false if out of memory. */
extern bool rc_net_merge_versions(const rc_host *host, const rc_netrow *before, const rc_netrow *change,
								  rc_netrow *after);

/* Returns whether the change puts or deletes any single version of a column. */
extern bool rc_net_has_version_writes(const rc_netrow *net);

/* Returns whether the stored row, read with all its versions, already reflects the change's versions. */
extern bool rc_net_versions_are_applied(const rc_netrow *net, const rc_row *stored);

/*
 * Appends the mutations for the change's versions: at most one Delete, and one Put per version.  False: out of
 * memory.
 */
extern bool rc_net_add_version_mutations(const rc_host *host, const rc_netrow *net, rc_mutation *mutations, size_t *n);

#endif							/* RC_ROWCHANGE_PARTS_H */
