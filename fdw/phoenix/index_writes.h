/*
 * index_writes.h
 *		What the writes of one statement or COMMIT to a table need, so that Phoenix's indexes stay complete.
 *
 * Indexes come and go while a statement runs, and the attributes of a dropped one fail a write.  So they
 * are not part of an action: the sender renews them before each RPC, however long its rows have waited.
 */
#ifndef HTABLE_INDEX_WRITES_H
#define HTABLE_INDEX_WRITES_H

#include "phoenix.h"

/* Its owner sets the first three fields, and zeroes the rest. */
typedef struct HtableIndexWrites
{
	MemoryContext context;
	HtableConnection *connection;
	const char *table_name;
	List	   *mappings;		/* The declarations that are checked whenever the definition changes. */
	int64		valid_until;	/* By the connection's clock; 0 as long as the catalog is not consulted. */
	const HtablePhoenixDefinition *definition;
	const char *index;			/* Name of one of the maintained indexes, or NULL without any. */
	rc_bytes	attributes;
	const char *obstacle;		/* Why these writes could maintain no index, or NULL. */
	MemoryContext notes;		/* Holds the next two; NULL until a row is noted. */
	List	   *used;			/* The definitions by which the unconfirmed rows may have been sent. */
	List	   *unconfirmed;	/* rc_ranges, which include their ends, of the rows that may lack a new index's entries. */
} HtableIndexWrites;

/* Begins to consult the catalog.  The mapping may be NULL, and must live as long.  Errors: as of the next. */
extern void htable_index_writes_begin(HtableIndexWrites *writes, const HtableMapping *mapping);

/* Brings the fields up to date.  Errors: 0A000 for an index that would become stale, and those of htable_phoenix_check. */
extern void htable_index_writes_renew(HtableIndexWrites *writes);

static inline bool
htable_index_writes_expired(const HtableIndexWrites *writes)
{
	return writes->valid_until != 0 && htable_session_now(writes->connection) >= writes->valid_until;
}

/* Is it a table whose rows Phoenix writes and deletes as a whole? */
static inline bool
htable_index_writes_by_row(const HtableIndexWrites *writes)
{
	return writes->definition != NULL && !writes->definition->table->mapped;
}

/* Raises 0A000 with this sentence if the table has a maintained index, now or at a later renewal. */
extern void htable_index_writes_forbid(HtableIndexWrites *writes, const char *obstacle);

/*
 * Raises 22003, 22026 or 54000 for new values of which the region server could not make the right entry.  Returns whether
 * a changed entry also has values that the row keeps.  They count if `stored`, which may be NULL, has them.
 */
extern bool htable_index_writes_check_row(const HtableIndexWrites *writes, rc_bytes key, const rc_netrow *change, const rc_row *stored);

#define HTABLE_INDEX_SETS_TIMES	"Phoenix chooses the timestamps of an indexed table, so \":timestamp\" and \":ttl\" cannot be set or returned."

/* Raises 0A000 likewise for an operation that bypasses all indexes, by the definition of this moment, which it returns. */
extern const HtablePhoenixDefinition *htable_index_refuse_bypass(HtableConnection *connection, const char *table_name, const char *obstacle);

/* Returns rc_read.rebuilds_index for an index without a write_obstacle. */
extern rc_bytes htable_index_metadata(const HtablePhoenixDefinition *definition, const HtablePhoenixIndex *index);

/* ---- index_catch_up.c ---- */

/* Is called before a row is sent, if there is a definition. */
extern void htable_index_writes_note(HtableIndexWrites *writes, rc_bytes key);

/*
 * Once those rows have their outcomes, adds them to indexes that have appeared meanwhile, or warns.  Takes an RPC.
 * With may_arrive_later the next call covers them again.
 */
extern void htable_index_writes_catch_up(HtableIndexWrites *writes, bool may_arrive_later);

#endif							/* HTABLE_INDEX_WRITES_H */
