/*
 * audit.h
 *		Tests rows against the declarations that queries and writes take on trust.
 *
 * ALTER TABLE, htable_check_table and ANALYZE pass their rows through an audit.  They read whole families without a
 * plan, so which rows they see rests on none of these declarations.  The decoder tests types and the key's layout.
 * Whatever else a plan comes to rely on needs a kind here, and a line in docs/limits.md.
 */
#ifndef HTABLE_AUDIT_H
#define HTABLE_AUDIT_H

#include "constraints.h"
#include "statistics.h"
#include "fdw/read/source/index.h"

typedef enum HtableAssumptionKind
{
	HTABLE_ASSUME_MARKER,		/* Each row has the cell that the option row_marker names. */
	HTABLE_ASSUME_NOT_NULL,
	/* A CHECK constraint, a domain's test of NULL, a partition bound or a generated key part. */
	HTABLE_ASSUME_CONDITION,
	HTABLE_ASSUME_SPELLING,		/* A key part is encoded exactly as INSERT would encode its value. */
	HTABLE_ASSUME_INDEX			/* Each row has an entry in a secondary index. */
} HtableAssumptionKind;

typedef struct HtableAssumption
{
	HtableAssumptionKind kind;
	const char *subject;		/* Names the assumption in messages, as a noun phrase. */
	const char *hint;
	Bitmapset  *attnos;			/* The columns that the assumption depends on. */
	const HtableColumn *column;	/* The column that the assumption is about, or NULL. */
	HtableConstraint *constraint;
	HtableIndex *index;
	/* If not NULL, only rows that lack this cell, Phoenix's row marker, are looked up in the index. */
	const rc_column *marker;
	List	   *unconfirmed;	/* Rows whose entries in the secondary index are yet to be looked up. */
	/* No longer tested, since the condition has raised an error or the index cannot be read. */
	bool		is_abandoned;

	int64		tested;
	int64		violations;
	rc_bytes	key;			/* The row key of the first violation. */
	const char *example;		/* Text that shows the stored and the expected encoding of a key part, or NULL. */
} HtableAssumption;

typedef struct HtableAudit
{
	Relation	rel;
	const HtableMapping *mapping;
	HtableConnection *connection;
	List	   *assumptions;	/* HtableAssumptions to test; the caller may remove some before the first row. */
	EState	   *estate;			/* Evaluates the conditions; its memory context contains the results. */
	MemoryContext batch_context;	/* Memory of the rows whose index entries are yet to be looked up. */
	int			batch_size;
	bool		has_failed;		/* A row has violated an assumption, other than that about the encoding of key parts. */
} HtableAudit;

/* ---- audit.c ---- */

/*
 * Starts testing rows against what the table's declaration assumes of them, except for index entries. Does not contact
 * HBase.
 */
extern HtableAudit *htable_audit_begin(Relation rel, const HtableMapping *mapping);

extern HtableAssumption *htable_audit_add_assumption(HtableAudit *audit, HtableAssumptionKind kind, const char *subject,
													 const char *hint);
extern void htable_audit_note_violation(HtableAudit *audit, HtableAssumption *assumption, rc_bytes key);

/*
 * Tests the assumptions on the SQL row in the slot, which was decoded from `row`.  The `unknown` columns did not
 * decode.  Leaks into the current memory context.
 */
extern void htable_audit_row(HtableAudit *audit, const rc_row *row, TupleTableSlot *slot, const Bitmapset *unknown);

/*
 * Reports each violated assumption at `elevel` (23502, 23514), and frees the audit's results. A key part that INSERT
 * would encode differently gives at most a warning.
 */
extern void htable_audit_end(HtableAudit *audit, int elevel);

/* ---- audit_index.c ---- */

/*
 * Makes the audit test that each row has an entry in the indexes of the option "indexes", and with `all` also in
 * Phoenix's.  Without `all`, those are searched only for rows that lack Phoenix's row marker.  The connection must last
 * until the final htable_audit_flush.
 */
extern void htable_audit_add_indexes(HtableAudit *audit, HtableConnection *connection, Oid userid, bool all);

/* Queues a row for the lookup of its index entry, and flushes the queue when it is full. */
extern void htable_audit_queue_index_check(HtableAudit *audit, HtableAssumption *assumption, rc_bytes key,
										   const TupleTableSlot *slot);

/* Looks up the index entries of the queued rows.  Must be called after the last row. */
extern void htable_audit_flush(HtableAudit *audit);

#endif							/* HTABLE_AUDIT_H */
