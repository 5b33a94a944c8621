/*
 * index_writes.h
 * State that keeps Phoenix's indexes complete while one statement or COMMIT writes to a table.
 *
 * Indexes may be created and dropped while a statement runs, and a write with the attributes of a dropped index fails.
 * So the attributes are not stored with a mutation: the sender renews them before each RPC.
 */
#ifndef HTABLE_INDEX_WRITES_H
#define HTABLE_INDEX_WRITES_H

#include "phoenix.h"

/* The caller sets `context`, `connection` and `table_name`, and zeroes the other fields. */
typedef struct HtableIndexWrites
{
	MemoryContext context;
	HtableConnection *connection;
	const char *table_name;
	List	   *mappings;		/* HtableMappings to check again whenever the definition changes. */
	int64		valid_until;	/* Expiry of `definition`, by the connection's clock; 0 until the catalog is read. */
	const HtablePhoenixDefinition *definition;
	const char *index;			/* Name of one maintained index, or NULL if there is none. */
	rc_bytes	attributes;		/* Index metadata to attach to each mutation. */
	const char *obstacle;		/* Why these writes cannot maintain any index, or NULL. */
	MemoryContext notes;		/* Memory context of `used` and `unconfirmed`; NULL until a row is recorded. */
	List	   *used;			/* Phoenix definitions with which the rows in `unconfirmed` may have been sent. */
	List	   *unconfirmed;	/* Sorted, inclusive rc_ranges of written rows that a newly created index may lack. */
} HtableIndexWrites;

/*
 * Reads the table's definition for the first write.  `mapping` may be NULL, and must live as long as `writes`.  Raises
 * the errors of htable_index_writes_renew.
 */
extern void htable_index_writes_begin(HtableIndexWrites *writes, const HtableMapping *mapping);

/*
 * Refreshes Phoenix's table definition and the index metadata that is attached to mutations.  Raises 0A000 for an index
 * that the writes would leave stale, and the errors of htable_phoenix_check_declaration.
 */
extern void htable_index_writes_renew(HtableIndexWrites *writes);

static inline bool
htable_index_writes_expired(const HtableIndexWrites *writes)
{
	return writes->valid_until != 0 && htable_session_now(writes->connection) >= writes->valid_until;
}

/* Returns whether Phoenix created the table, and so writes and deletes its rows as a whole. */
static inline bool
htable_index_writes_by_row(const HtableIndexWrites *writes)
{
	return writes->definition != NULL && !writes->definition->table->mapped;
}

/* Raises 0A000 with `obstacle` as its detail if the table has a maintained index, now or at a later renewal. */
extern void htable_index_writes_forbid(HtableIndexWrites *writes, const char *obstacle);

/*
 * Raises 22003, 22026 or 54000 for new values from which the region server could not build a correct index entry.
 * Returns whether a changed entry also contains values that the change leaves as they are.  Their length is included in
 * the check only if the caller passes the `stored` row, which may be NULL.
 */
extern bool htable_index_writes_check_row(const HtableIndexWrites *writes, rc_bytes key, const rc_netrow *change,
										  const rc_row *stored);

#define HTABLE_INDEX_SETS_TIMES \
	"Phoenix chooses the timestamps of an indexed table, so \":timestamp\" and \":ttl\" cannot be set or returned."

/*
 * For an operation that bypasses indexes: reads and returns the current definition, and raises 0A000 with `obstacle` as
 * its detail if the table has a maintained index.
 */
extern const HtablePhoenixDefinition *htable_index_refuse_bypass(HtableConnection *connection, const char *table_name,
																 const char *obstacle);

/*
 * Returns the index metadata for a scan that rebuilds the index (rc_read.rebuilds_index).  The index's write_obstacle
 * must be NULL.
 */
extern rc_bytes htable_index_rebuild_metadata(const HtablePhoenixDefinition *definition,
											  const HtablePhoenixIndex *index);

/* ---- index_catch_up.c ---- */

/*
 * Records a row key, so that htable_index_writes_catch_up can add the row to an index created meanwhile.  Call it
 * before sending a row of a Phoenix table.
 */
extern void htable_index_writes_note(HtableIndexWrites *writes, rc_bytes key);

/*
 * Adds the rows recorded by htable_index_writes_note to Phoenix indexes that were created meanwhile, or warns if it
 * cannot.  Call it when their writes have returned; it takes an RPC.  With may_arrive_later, the rows stay recorded for
 * the next call.
 */
extern void htable_index_writes_catch_up(HtableIndexWrites *writes, bool may_arrive_later);

#endif							/* HTABLE_INDEX_WRITES_H */
