/*
 * rowchange.h
 *		The net change that a transaction makes to one row: the pending writes, the row as readers see it until they
 *		are applied, and the conditions that HBase must still satisfy at that time.  Public.
 *
 * See regionclient.h for the general rules.  Nothing here does I/O.  Memory comes from the host's alloc and is never
 * freed individually: the host frees all of it at once.  Functions that take a host return false if out of memory.
 * Results point into their inputs.
 */
#ifndef REGIONCLIENT_ROWCHANGE_H
#define REGIONCLIENT_ROWCHANGE_H

#include "write.h"

/* Maximum assumed clock skew between the host and the region servers, in ms. */
#define RC_MAX_CLOCK_SKEW_MS	1000

/*
 * The state of a column after the change.  With an explicit timestamp it follows HBase's rules: a newer version stays
 * visible, and a cell without a value deletes the versions up to that timestamp.
 */
typedef struct rc_net_cell
{
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	value;			/* data is NULL if the cell is deleted */
	int64_t		timestamp;		/* explicit timestamp, or -1 for the time of the write */
	int64_t		shown;			/* timestamp that readers see until the write, or one of the values below */
	int64_t		ttl;			/* the cell's TTL in ms; 0 for none */
} rc_net_cell;

/*
 * Value of rc_net_cell.shown that rc_netrow_combine_changes gives to an upsert's cells with an explicit timestamp,
 * which may not become the newest version.
 */
#define RC_TIMESTAMP_MAYBE_NOT_NEWEST	(-1)

/* Value of rc_net_cell.shown for an explicit timestamp that only stands for the time of the write. */
#define RC_TIMESTAMP_CHOSEN_EARLY		(-2)

typedef struct rc_net_families
{
	bool		all;
	const rc_bytes *names;
	size_t		n;
} rc_net_families;

/* A condition: the value that a column must have in HBase. */
typedef struct rc_net_compared
{
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	value;			/* data is NULL if the column must have no cell */
	int64_t		since;			/* cells with a lower timestamp count as absent; 0: all count */
	int64_t		timestamp;		/* timestamp of the cell read, or 0 if unknown; not part of the condition */
} rc_net_compared;

typedef struct rc_net_column_name
{
	rc_bytes	family;
	rc_bytes	qualifier;
} rc_net_column_name;

/* A condition on a part of the row that was read completely: HBase must have only the known columns in it. */
typedef struct rc_net_scope
{
	rc_bytes	family;			/* empty: all families */
	rc_bytes	prefix;			/* qualifier prefix */
	const rc_net_column_name *known;	/* sorted by family and qualifier */
	size_t		nknown;
	int64_t		since;			/* cells with a lower timestamp count as absent; 0: all count */
} rc_net_scope;

/* The state of one version of a column after the change. */
typedef struct rc_net_version
{
	rc_bytes	family;
	rc_bytes	qualifier;
	int64_t		timestamp;		/* RC_TIMESTAMP_LATEST only for rc_netrow_build_mutations */
	rc_bytes	value;			/* data is NULL if the version is deleted */
	int64_t		ttl;			/* the version's TTL in ms; 0 for none */
	bool		compared;		/* the version must currently have the value `seen` in HBase */
	rc_bytes	seen;			/* data is NULL if the version must not exist */
	bool		is_first;		/* with `compared` and no `seen`: the column must have no other version either */
	bool		is_newest;		/* the column must have no later version, which would hide this one */
} rc_net_version;

/* The net change of one row, with its conditions. */
typedef struct rc_netrow
{
	rc_net_families emptied;	/* first, all stored cells of these families are deleted */
	const rc_net_cell *cells;	/* cells written after `emptied` is applied; sorted by family and qualifier */
	size_t		ncells;
	const rc_net_version *versions; /* written last; sorted by family and qualifier, newest first */
	size_t		nversions;

	/* Conditions that the stored row must satisfy when the change is applied. */
	rc_net_families absent;		/* families in which HBase must have no cell */
	bool		unchecked;		/* `absent` has not been verified by a read yet */
	const rc_net_families *exists;	/* HBase must have a cell in each of these sets */
	size_t		nexists;
	const rc_net_compared *compared;	/* sorted by family and qualifier */
	size_t		ncompared;
	const rc_net_scope *scopes;
	size_t		nscopes;
	bool		contradicted;	/* two changes relied on different values of a column */
	bool		exact;			/* the change must prevail over concurrent ones, even without a condition */
} rc_netrow;

/*
 * Combines two changes of a row: *after is `before`, which may be NULL, followed by `change`.  Conditions of `change`
 * on data that `before` wrote are dropped.  All conditions of `before` are kept.
 */
extern bool rc_netrow_combine_changes(const rc_host *host, const rc_netrow *before, const rc_netrow *change,
									  rc_netrow *after);

/* Serialize and deserialize a change.  An unpacked change points into `packed`. */
extern bool rc_netrow_pack(const rc_host *host, const rc_netrow *net, rc_bytes *packed);
extern bool rc_netrow_unpack(const rc_host *host, rc_bytes packed, rc_netrow *net);

/* Returns whether the change determines all contents of these families, regardless of what HBase has. */
extern bool rc_netrow_hides_stored_families(const rc_netrow *net, const rc_net_families *families);

/*
 * Computes the row as readers see it: the change applied to `stored`, restricted to `families`.  `stored` is NULL if
 * HBase has no row; it has the newest version of each column, or all versions if the change has versions.  A result
 * without cells means that there is no row.  In the result, each qualifier directly follows its family in memory.
 */
extern bool rc_netrow_apply_to_stored(const rc_host *host, const rc_netrow *net, const rc_row *stored,
									  const rc_net_families *families, rc_row *shown);

/*
 * Like rc_netrow_apply_to_stored, but returns up to max_versions of the newest versions of each column in [time_from,
 * time_to).  `stored` must contain all versions that HBase has.
 */
extern bool rc_netrow_apply_to_stored_versions(const rc_host *host, const rc_netrow *net, const rc_row *stored,
											   const rc_net_families *families, size_t max_versions, int64_t time_from,
											   int64_t time_to, rc_row *shown);

/* Returns whether the change has a condition, not counting conditions on single versions. */
extern bool rc_netrow_has_conditions(const rc_netrow *net);

static inline bool
rc_netrow_has_family(const rc_net_families *families, rc_bytes family)
{
	for (size_t i = 0; i < families->n && !families->all; i++)
		if (rc_bytes_equal(families->names[i], family))
			return true;
	return families->all;
}

static inline bool
rc_netrow_has_any_family(const rc_net_families *families)
{
	return families->all || families->n > 0;
}

/* Returns whether the stored row (NULL if none) satisfies the conditions, ignoring those on single versions. */
extern bool rc_netrow_conditions_match(const rc_netrow *net, const rc_row *stored);

/* Returns whether the stored row (NULL if none) already reflects the whole change, including any single versions. */
extern bool rc_netrow_is_already_applied(const rc_netrow *net, const rc_row *stored);

/* Returns the change's write or deletion of this column, or NULL. */
extern const rc_net_cell *rc_net_find_cell(const rc_netrow *net, rc_bytes family, rc_bytes qualifier);

/* Returns whether the change writes or deletes single versions of this column. */
extern bool rc_net_has_versions_of_column(const rc_netrow *net, rc_bytes family, rc_bytes qualifier);

/* Returns the newest version of the column, or NULL.  stored may be NULL. */
extern const rc_cell *rc_net_find_stored(const rc_row *stored, rc_bytes family, rc_bytes qualifier);

/* Returns whether the change writes or deletes anything. */
extern bool rc_netrow_has_writes(const rc_netrow *net);

/*
 * Extracts the newest undeleted version of each column from the result of a raw scan.  *newest_marker is the timestamp
 * of the newest delete marker, or -1.  *unclear is set if a marker hides single versions, so that older ones are
 * unknown, or if a family marker may be missing after a cell with an empty qualifier; *newest_marker allows for such a
 * marker.
 */
extern bool rc_netrow_visible_of_raw_row(const rc_host *host, const rc_row *raw, rc_row *visible,
										 int64_t *newest_marker, bool *unclear);

/*
 * Builds the mutations that apply the change to `stored`, which is NULL if the row is unknown and the change has no
 * conditions.  newest_marker comes from rc_netrow_visible_of_raw_row, `now` is in ms since 1970, and *resend is
 * as in rc_action.
 *
 * A delete marker gets the timestamp of the cell that it deletes, or an explicit one.  The latter is lowered by 1 ms
 * if HBase is known to have only older cells, so that a value with that timestamp can still be written.  A Put gets
 * the server's time, or a timestamp chosen here if the server's might be below an existing marker or cell, or if the
 * caller needs to know it (gives_times).
 */
extern bool rc_netrow_build_mutations(const rc_host *host, const rc_netrow *net, const rc_row *stored,
									  int64_t newest_marker, int64_t now, bool gives_times,
									  rc_mutation **mutations, size_t *n, bool *resend);

/*
 * Returns whether one of the change's writes or deletions would have no visible effect, because its explicit timestamp
 * is not newer than what HBase has or what the change deletes.  Overwriting a cell with the same timestamp is allowed.
 * *by is the timestamp that hides it; from INT64_MAX - 1 on, no later timestamp is possible.
 */
extern bool rc_netrow_has_hidden_write(const rc_netrow *net, const rc_row *stored, int64_t newest_marker, int64_t *by);

/*
 * Returns whether the change would hide a version that it puts, since it deletes that column or family, and the marker
 * gets the timestamp of a stored cell that is at least as new.
 */
extern bool rc_netrow_deletes_own_version(const rc_netrow *net, const rc_row *stored);

#endif							/* REGIONCLIENT_ROWCHANGE_H */
