/*
 * rowchange.h
 *		What a transaction does to one row, in sum: changes that wait to be written,
 *		what readers see of them meanwhile, and what HBase must still have when they
 *		are written.  Public.
 *
 * Comes with regionclient.h, which says the rules.  Nothing here does I/O.  Memory
 * comes from a host's alloc and is never given back piece by piece: the host frees
 * all of it at once.  False is the answer where there is none.  What is made looks
 * into what it was made of.
 */
#ifndef REGIONCLIENT_ROWCHANGE_H
#define REGIONCLIENT_ROWCHANGE_H

#include "write.h"

/* The clocks of the host and the region servers may differ by so many ms. */
#define RC_CLOCKS_DIFFER	1000

/*
 * What a column has after the change.  With a timestamp of its own it follows HBase's rules: a newer
 * version stays visible, and without a value it removes the versions up to that time.
 */
typedef struct rc_net_cell
{
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	value;			/* data NULL: no cell */
	int64_t		timestamp;		/* given by who wrote it; -1: the time when it is written */
	int64_t		shown;			/* the time that readers see meanwhile, or RC_MAY_BE_HIDDEN */
	int64_t		ttl;			/* ms; 0: none */
} rc_net_cell;

/* rc_netrow_add marks so the cells that an upsert writes with their own timestamp.  They need not become the newest. */
#define RC_MAY_BE_HIDDEN	(-1)

typedef struct rc_net_families
{
	bool		all;
	const rc_bytes *names;
	size_t		n;
} rc_net_families;

/* What a column must have in HBase. */
typedef struct rc_net_compared
{
	rc_bytes	family;
	rc_bytes	qualifier;
	rc_bytes	value;			/* data NULL: no cell */
	int64_t		since;			/* cells from before, ms, count for none; 0: all count */
	int64_t		timestamp;		/* of the cell that was read; 0: not known.  It is no part of the condition */
} rc_net_compared;

typedef struct rc_net_name
{
	rc_bytes	family;
	rc_bytes	qualifier;
} rc_net_name;

/* A part of the row that was read completely.  HBase must have no other columns in it than the known ones. */
typedef struct rc_net_scope
{
	rc_bytes	family;			/* empty: all families */
	rc_bytes	prefix;			/* of the qualifiers */
	const rc_net_name *known;	/* by family and qualifier */
	size_t		nknown;
	int64_t		since;			/* as in rc_net_compared */
} rc_net_scope;

/* What one version of a column has after the change. */
typedef struct rc_net_version
{
	rc_bytes	family;
	rc_bytes	qualifier;
	int64_t		timestamp;		/* RC_TIMESTAMP_LATEST only for rc_netrow_mutations */
	rc_bytes	value;			/* data NULL: no cell */
	int64_t		ttl;			/* ms; 0: none */
	bool		compared;		/* HBase must have this value now: */
	rc_bytes	seen;			/* data NULL: no cell */
} rc_net_version;

typedef struct rc_netrow
{
	rc_net_families emptied;	/* all that HBase has in them goes, then come the cells: */
	const rc_net_cell *cells;	/* by family and qualifier */
	size_t		ncells;
	const rc_net_version *versions; /* then come these: by family and qualifier, newest first */
	size_t		nversions;

	/* conditions */
	rc_net_families absent;		/* HBase must have no cell in them */
	bool		unchecked;		/* ... which nobody has looked at yet */
	const rc_net_families *exists;	/* HBase must have a cell in each of these sets */
	size_t		nexists;
	const rc_net_compared *compared;	/* by family and qualifier */
	size_t		ncompared;
	const rc_net_scope *scopes;
	size_t		nscopes;
	bool		contradicted;	/* two changes relied on different values of a column */
	bool		exact;			/* the change must prevail over concurrent ones, even without a condition */
} rc_netrow;

/*
 * One more change of a row: after = before, then change.  before: NULL: there is
 * none.  What the conditions of the change look at is no longer looked at where the
 * row has it from an earlier change.  No condition of `before` is given up.
 */
extern bool rc_netrow_add(const rc_host *host, const rc_netrow *before, const rc_netrow *change,
						  rc_netrow *after);

/* As bytes, and back; those must live as long as the row. */
extern bool rc_netrow_pack(const rc_host *host, const rc_netrow *net, rc_bytes *packed);
extern bool rc_netrow_unpack(const rc_host *host, rc_bytes packed, rc_netrow *net);

/* Does it say all of these families, whatever HBase has in them? */
extern bool rc_netrow_covers(const rc_netrow *net, const rc_net_families *families);

/*
 * The row as readers see it, of what HBase has (NULL: nothing), which is the newest
 * version of each column, or all where the change has versions; without cells there is no row.  `families`: others are
 * left out.  Family and qualifier of its cells lie side by side.
 */
extern bool rc_netrow_show(const rc_host *host, const rc_netrow *net, const rc_row *stored,
						   const rc_net_families *families, rc_row *shown);

/*
 * Likewise with versions: of each column so many at most, the newest ones from
 * time_from on and before time_to.  stored: all that HBase has.
 */
extern bool rc_netrow_show_versions(const rc_host *host, const rc_netrow *net, const rc_row *stored,
									const rc_net_families *families, size_t most, int64_t time_from,
									int64_t time_to, rc_row *shown);

/* Has the change a condition?  Those of versions are not counted. */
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

/* Do the conditions hold for what HBase has (NULL: nothing)?  Those of versions are not looked at. */
extern bool rc_netrow_holds(const rc_netrow *net, const rc_row *stored);

/* Does HBase's row (NULL: nothing) have all that the change makes of it?  With its versions, if the change has some. */
extern bool rc_netrow_is_done(const rc_netrow *net, const rc_row *stored);

/* Returns what the change puts into this column or removes from it, or NULL. */
extern const rc_net_cell *rc_net_find_cell(const rc_netrow *net, rc_bytes family, rc_bytes qualifier);

/* Does the change put or remove single versions of this column? */
extern bool rc_net_versions_of_column(const rc_netrow *net, rc_bytes family, rc_bytes qualifier);

/* Returns the newest version of the column, or NULL.  stored may be NULL. */
extern const rc_cell *rc_net_find_stored(const rc_row *stored, rc_bytes family, rc_bytes qualifier);

/* Is there anything to be written? */
extern bool rc_netrow_writes(const rc_netrow *net);

/*
 * The newest version of each column that is not deleted, of a row that was read
 * raw; *newest_marker: of its delete markers, -1: none.  *unclear: a marker hides
 * single versions, so that what is below them is not known, or one of a family may be
 * missing behind a cell without a qualifier; *newest_marker allows for that one.
 */
extern bool rc_netrow_visible(const rc_host *host, const rc_row *raw, rc_row *visible,
							  int64_t *newest_marker, bool *unclear);

/*
 * The mutations that make the row of what HBase has (NULL: nothing is known of it,
 * and the change has no conditions).  newest_marker: of rc_netrow_visible.  now: ms
 * since 1970.  Delete markers carry the time of what they delete, or a given one, which is lowered by 1 ms
 * if HBase is known to have only older cells: a value of that time can then still follow.  What is put gets
 * the server's time, or one given here where the server's might lie below a marker
 * or cell that is there, or where the caller wants to know it.  *resend: as in rc_action.
 */
extern bool rc_netrow_mutations(const rc_host *host, const rc_netrow *net, const rc_row *stored,
								int64_t newest_marker, int64_t now, bool gives_times,
								rc_mutation **mutations, size_t *n, bool *resend);

/*
 * Would one of its cells or removals not be seen, since a time was given for it that is not after
 * what HBase has, or the change removes?  To overwrite a cell of that very time is no
 * fault.  *by: the time of what hides it; INT64_MAX - 1 and more: nothing can be later.
 */
extern bool rc_netrow_is_hidden(const rc_netrow *net, const rc_row *stored, int64_t newest_marker, int64_t *by);

#endif							/* REGIONCLIENT_ROWCHANGE_H */
