/*
 * bulk.h
 *		Bulk loads: the rows of INSERT and COPY become HFiles, which COMMIT hands to the region servers.
 *
 * A statement checks its table (bulk_checks.c), and appends its rows to a temporary file (bulk_rows.c).  COMMIT
 * (bulk_commit.c) sorts them (bulk_sort.c), merges the rows of each key (bulk_merge.c), and stages one file for each region and
 * family (bulk_stage.c).  Only when all files are staged does it hand over the first.
 */
#ifndef HTABLE_BULK_H
#define HTABLE_BULK_H

#include "fdw/commit/commit.h"

/* Raises 0A000 for a load that could differ from an upsert.  The reason is a sentence, and the hint may be NULL. */
extern void htable_bulk_refuse(const char *table_name, const char *reason, const char *hint) pg_attribute_noreturn();

/* Returns the transaction's load of a foreign table's HBase table, after checking that this can be loaded. */
extern HtableLoad *htable_bulk_begin(HtableConnection *connection, const HtableMapping *mapping, Oid userid);

typedef struct HtableBulkRow
{
	Oid			userid;			/* This role writes it. */
	rc_bytes	key;
	int64		timestamp;		/* It is -1 if the row takes the load's. */
	bool		is_version;		/* Its NULLs remove only cells of its own time. */
	const rc_cell *markers;		/* These delete what HBase has, and have their own types and timestamps. */
	int			nmarkers;
	const rc_cell *cells;
	int			ncells;
	const rc_cell *nulls;		/* These columns shall have no cell. */
	int			nnulls;
	const rc_cell *kept;		/* These columns must have no cell, or one that means NULL: the value without its first byte. */
	int			nkept;
} HtableBulkRow;

/* This uses the current memory context.  Errors: 22023 for the key, 54000 for a cell, and those of htable_bulk_begin. */
extern void htable_bulk_add(HtableLoad *load, const HtableBulkRow *row);

/*
 * The steps of COMMIT.  The first writes the HFiles of these HtableLoads, and returns whether any has rows.  Only then
 * do the others follow; the second adds their key ranges to the journal, and the last removes the staged files.
 */
extern bool htable_bulk_stage_loads(List *loads);
extern void htable_bulk_record(void);
extern void htable_bulk_hand_over(void);
extern void htable_bulk_finish(void);

/* For the PG_CATCH around these steps: removes the staged files, and rethrows the error, as 40003 if any were loaded. */
extern void htable_bulk_fail(void) pg_attribute_noreturn();

/* Hands the rows that wait for an HBase table over at once, so that ROLLBACK does not undo them.  The errors are those of COMMIT. */
extern void htable_bulk_load_now(Oid serverid, const char *table_name);

#endif							/* HTABLE_BULK_H */
