/*
 * index.h
 *		Secondary indexes: HBase tables whose row keys hold values of another table's rows, and their row keys.
 *
 * An entry is only a candidate, whose row is fetched and tested.  So surplus entries are harmless, and missing ones
 * are not.  index.c finds the indexes of a table, index_layout.c matches their keys with its columns, and
 * index_stage.c reads them.
 */
#ifndef HTABLE_INDEX_H
#define HTABLE_INDEX_H

#include "source.h"
#include "fdw/phoenix/phoenix.h"

/* A candidate takes about so many bytes of work_mem besides its row key. */
#define HTABLE_CANDIDATE_BYTES	(sizeof(rc_range) + 16)

typedef struct HtableIndex
{
	const char *name;
	Oid			relid;			/* The foreign table of an application's index; InvalidOid for Phoenix's. */
	uint64		fingerprint;	/* Phoenix's only. */
	List	   *layout;			/* Plain nodes for all that a plan relies on. */
	HtableMapping *entries;		/* The index's row key, under the attribute numbers of the table. */
	int		   *parts;			/* For each part of the table's key, its place in the index's. */
	bool		is_lost;		/* All further runs of this scan read the table. */
} HtableIndex;

typedef enum HtableIndexPrivate
{
	HTABLE_INDEX_NAME,			/* String. */
	HTABLE_INDEX_IDENTITY,		/* IntList: relid, and the upper and lower half of the fingerprint. */
	HTABLE_INDEX_LAYOUT,
	HTABLE_INDEX_CONDS,			/* Conditions on the index's key. */
	HTABLE_INDEX_FIRST_EXPR,	/* Integer: the place in fdw_exprs from which these count their right sides. */
	HTABLE_INDEX_IS_FIXED		/* Boolean: each indexed cell has one value, so a matching row has one possible entry. */
} HtableIndexPrivate;

/* ---- index_layout.c ---- */

/* Returns the layout of an index of Phoenix, or NIL if the table's row keys cannot be made of its entries. */
extern List *htable_index_phoenix_layout(const HtableMapping *table, const HtablePhoenixDefinition *definition, const HtablePhoenixIndex *index);

/* Needs no catalog, so a plan keeps its key ranges after the index is dropped. */
extern HtableIndex *htable_index_of_phoenix(const HtableMapping *table, const char *name, uint64 fingerprint, List *layout);

/* Takes over the declaration of an application's index.  If that does not fit, it returns NULL and a sentence. */
extern HtableIndex *htable_index_of_application(const HtableMapping *table, HtableMapping *entries, const char **obstacle);

/* Replaces *key by the row key that an entry stands for.  Returns false for a malformed entry.  It leaves garbage. */
extern bool htable_index_row_key(const HtableIndex *index, const HtableMapping *table, rc_bytes entry, StringInfo key);

/* ---- index.c ---- */

/* Returns the HtableIndexes that a plan may use, and appends the relations that this depends on.  It warns of unfit ones. */
extern List *htable_indexes_find(const HtableMapping *table, Oid userid, List **relids);

/* Returns the index of HTABLE_PRIVATE_INDEX, or NULL if its foreign table has changed since. */
extern HtableIndex *htable_index_restore(const HtableMapping *table, const List *planned);

/* Returns why the index cannot be read now, or NULL. */
extern const char *htable_index_obstacle(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index);

/* Notes that HBase has refused to read the index, so that plans avoid it for a while. */
extern void htable_index_avoid(HtableConnection *connection, const HtableMapping *table, const HtableIndex *index);

/* Raises 0A000 if an INSERT, or an UPDATE of these columns, could leave a row without its entry in an application's index. */
extern void htable_indexes_check_write(const HtableMapping *table, Oid userid, CmdType operation, const Bitmapset *written);

/* ---- index_stage.c: for scans whose desc->index is set ---- */

/* Returns the ranges of the index's keys, without their salt, for these values of fdw_exprs. */
extern HtableRangeSet *htable_index_ranges(const HtableScanDesc *desc, const HtableValues *values);

/* Returns them for equality of these leading parts with the slot's values. */
extern HtableRangeSet *htable_index_ranges_of_row(const HtableIndex *index, const HtableMapping *table, const Bitmapset *used, const TupleTableSlot *slot);

/* Does a scan read the table instead, if reading the index fails so? */
static inline bool
htable_index_is_unreadable(rc_status status)
{
	return status == RC_TABLE_MISSING || status == RC_NAMESPACE_MISSING || status == RC_TABLE_DISABLED ||
		status == RC_FAMILY_MISSING || status == RC_ACCESS_DENIED;
}

/* Finds a string that lies in these ranges for all values that the slot's row matches.  False: it matches none. */
extern bool htable_index_position(const HtableScanDesc *desc, const TupleTableSlot *slot, rc_bytes *position);

#endif							/* HTABLE_INDEX_H */
