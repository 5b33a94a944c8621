/*
 * bulk.h
 *		Bulk loads: the rows of INSERT and COPY become HFiles, which COMMIT hands to the region servers.
 *
 * A statement checks its table (bulk_checks.c), and appends its rows to a temporary file (bulk_rows.c).  COMMIT
 * (bulk_commit.c) sorts them (bulk_sort.c), merges the rows of each key (bulk_merge.c), and stages one file for each
 * region and family (bulk_stage.c).  Only when all files are staged does it hand over the first.
 */
#ifndef HTABLE_BULK_H
#define HTABLE_BULK_H

#include "fdw/write/commit/commit.h"

/*
 * Raises 0A000 for a bulk load whose result could differ from an upsert's.  `reason` is a sentence; `hint` may be NULL.
 */
extern void htable_bulk_refuse_load(const char *table_name, const char *reason,
									const char *hint) pg_attribute_noreturn();

/* Checks that the foreign table's HBase table can be bulk loaded, and returns the transaction's load for that table. */
extern HtablePendingBulkLoad *htable_bulk_find_or_begin_load(HtableConnection *connection,
															 const HtableMapping *mapping, Oid userid);

/* One row of INSERT or COPY, encoded for a bulk load. */
typedef struct HtableBulkRow
{
	Oid			userid;			/* role that writes the row */
	rc_bytes	key;
	int64		timestamp;		/* timestamp of the cells in ms; -1 to use the load's timestamp */
	bool		is_version;		/* The row is one version: its NULLs delete only cells of its timestamp. */
	const rc_cell *markers;		/* delete markers for stored cells, each with its own type and timestamp */
	int			nmarkers;
	const rc_cell *cells;
	int			ncells;
	const rc_cell *nulls;		/* columns set to NULL, whose cells are to be deleted */
	int			nnulls;

	/*
	 * "Kept" columns: the upsert does not write them, but has assumed that they are NULL.  Each must have no stored
	 * cell, or a cell that encodes NULL.  The value given here is empty, or one prefix byte and the encoding of NULL.
	 */
	const rc_cell *kept;
	int			nkept;
} HtableBulkRow;

/*
 * Adds a row to a bulk load, allocating in the current memory context.  Errors: 22023 for an empty or too long row key,
 * 54000 for a too large cell, and those of htable_bulk_find_or_begin_load.
 */
extern void htable_bulk_add_row(HtablePendingBulkLoad *load, const HtableBulkRow *row);

/* The steps of COMMIT, in order.  The later steps run only if the first returns true. */

/* Writes and stages the HFiles for a list of HtablePendingBulkLoad.  Returns whether any load has rows. */
extern bool htable_bulk_stage_loads(List *loads);

/* Adds the key ranges of the staged files to the commit journal. */
extern void htable_bulk_journal_key_ranges(void);

/* Has the region servers load the staged files. */
extern void htable_bulk_load_staged_files(void);

/* Removes the staged files, and waits until the region servers' clocks have passed the load's timestamp. */
extern void htable_bulk_clean_up_after_load(void);

/*
 * Removes the staged files and rethrows the current error, as 40003 if any file may have been loaded.  To be called in
 * the PG_CATCH around the steps of COMMIT.
 */
extern void htable_bulk_clean_up_and_rethrow(void) pg_attribute_noreturn();

/*
 * Runs the transaction's bulk load for an HBase table now, instead of at COMMIT; ROLLBACK does not undo it.  Raises the
 * same errors as COMMIT.
 */
extern void htable_bulk_load_now(Oid serverid, const char *table_name);

#endif							/* HTABLE_BULK_H */
