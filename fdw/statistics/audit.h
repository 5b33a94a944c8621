/*
 * audit.h
 *		Tests rows against the declarations that queries and writes take on trust.
 *
 * ALTER TABLE, htable_check_table and ANALYZE pass their rows through an audit.  They read whole families without a
 * plan, so which rows they see rests on none of these declarations.  The decoder tests types and the key's layout.
 * Whatever else a plan comes to rely on needs a kind here, and a line in docs/migrations.md.
 */
#ifndef HTABLE_AUDIT_H
#define HTABLE_AUDIT_H

#include "constraints.h"
#include "statistics.h"
#include "fdw/source/index.h"

typedef enum HtableAssumptionKind
{
	HTABLE_ASSUME_MARKER,		/* Each row has the cell of row_marker. */
	HTABLE_ASSUME_NOT_NULL,
	HTABLE_ASSUME_CONDITION,	/* A CHECK constraint, a domain's test of NULL, a partition bound or a generated key part. */
	HTABLE_ASSUME_SPELLING,		/* A key part has the bytes that INSERT writes for its value. */
	HTABLE_ASSUME_INDEX			/* Each row has its entry. */
} HtableAssumptionKind;

typedef struct HtableAssumption
{
	HtableAssumptionKind kind;
	const char *subject;		/* A noun phrase for messages. */
	const char *hint;
	Bitmapset  *attnos;			/* The columns that it depends on. */
	const HtableColumn *column; /* The column that it is about, or NULL. */
	HtableConstraint *constraint;
	HtableIndex *index;
	List	   *unconfirmed;	/* Rows whose entries are yet to be looked up. */
	bool		is_abandoned;	/* The condition has raised an error, or the index cannot be read. */

	int64		tested;
	int64		violations;
	rc_bytes	key;			/* The row key of the first violation. */
	const char *example;		/* Its two spellings, or NULL. */
} HtableAssumption;

typedef struct HtableAudit
{
	Relation	rel;
	const HtableMapping *mapping;
	HtableConnection *connection;
	List	   *assumptions;	/* The caller may remove some before the first row. */
	EState	   *estate;			/* Its memory holds the results. */
	MemoryContext batch_context;	/* Holds the unconfirmed rows. */
	int			batch_size;
	bool		has_failed;		/* A row violates something other than a spelling. */
} HtableAudit;

/* ---- audit.c ---- */

/* Lists the assumptions, except indexes, without asking HBase. */
extern HtableAudit *htable_audit_begin(Relation rel, const HtableMapping *mapping);

extern HtableAssumption *htable_audit_add(HtableAudit *audit, HtableAssumptionKind kind, const char *subject, const char *hint);
extern void htable_audit_note_violation(HtableAudit *audit, HtableAssumption *assumption, rc_bytes key);

/* Tests an SQL row of an HBase row.  The `unknown` columns did not decode.  It leaves garbage in the current context. */
extern void htable_audit_row(HtableAudit *audit, const rc_row *row, TupleTableSlot *slot, const Bitmapset *unknown);

/* Reports each violated assumption, a spelling at most as a warning, and frees the audit's results.  Errors: 23502, 23514. */
extern void htable_audit_end(HtableAudit *audit, int elevel);

/* ---- audit_index.c ---- */

/* Adds the indexes that the option names, or with `all` also those of Phoenix.  The connection must last until the final flush. */
extern void htable_audit_add_indexes(HtableAudit *audit, HtableConnection *connection, Oid userid, bool all);

extern void htable_audit_expect_entry(HtableAudit *audit, HtableAssumption *assumption, rc_bytes key, const TupleTableSlot *slot);

/* Looks up the expected entries.  It must follow the last row. */
extern void htable_audit_flush(HtableAudit *audit);

#endif							/* HTABLE_AUDIT_H */
