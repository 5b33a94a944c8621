/*
 * bulk_parts.h
 *		Internal declarations of bulk loads, grouped by file.  A file calls only files that are listed before it.
 *
 * A "piece" (rc_bulk_region_files) is a key range within one region, with at most one HFile for each column family.
 * The files of a piece are loaded together.  For "kept" columns, see HtableBulkRow.
 */
#ifndef HTABLE_BULK_PARTS_H
#define HTABLE_BULK_PARTS_H

#include "bulk.h"

#include "fdw/files/files.h"
#include "regionclient/bulkload.h"

/* ---- bulk_checks.c ---- */

/* Returns the foreign server that the option bulk_storage names.  Errors: HV00J, 42704, 42501. */
extern Oid	htable_bulk_storage_server_oid(HtableConnection *connection);

/*
 * Checks that the table and the load's families can still be bulk loaded.  Returns the table's descriptor, which is
 * freed with the current memory context.
 */
extern const rc_table_desc *htable_bulk_describe_checked_table(HtableConnection *connection,
															   const HtablePendingBulkLoad *load);

/* Returns the descriptor of the named column family, or raises an error if the table has none. */
extern const rc_family_desc *htable_bulk_family_descriptor(const rc_table_desc *desc, rc_bytes name);

/*
 * Runs the table-level checks of htable_bulk_describe_checked_table on a given descriptor.
 * Reads nothing but Phoenix's catalog.
 */
extern void htable_bulk_check_table(HtableConnection *connection, const char *table_name, const rc_table_desc *desc);

/* Returns the index of a column family in load->families.  A new family is checked and appended. */
extern int	htable_bulk_family_index(HtablePendingBulkLoad *load, rc_bytes name);

/* ---- bulk_rows.c ---- */

/* Pseudo cell types, all less than RC_CELL_PUT.  They are never written to an HFile. */

/*
 * Pseudo cell type for a column that an upsert does not write but took as NULL, so that it must be NULL in HBase. If
 * the row is a version, the change has its timestamp.
 */
#define HTABLE_BULK_CELL_MUST_BE_NULL			1

/* Pseudo cell type that deletes a version that an earlier row of the same load has written. */
#define HTABLE_BULK_CELL_REMOVES_VERSION	2

/* A NULL with a timestamp.  It becomes a delete marker if the load or HBase has a cell with exactly that timestamp. */
#define HTABLE_BULK_NULL_WITH_TIMESTAMP		3

/*
 * A change to one column of a row.  cell.row and cell.family are not set, and the timestamp RC_TIMESTAMP_LATEST stands
 * for the load's timestamp.
 */
typedef struct HtableBulkChange
{
	rc_cell		cell;
	int			family;			/* index into HtablePendingBulkLoad.families */
	int			order;			/* sequence number among the changes of the row */
	bool		is_optional;	/* The change is a delete marker that is needed only if HBase has the row. */
} HtableBulkChange;

typedef struct HtableBulkChanges
{
	HtableBulkChange *items;
	int			n;
	int			capacity;
} HtableBulkChanges;

/* Appends an uninitialized item and returns it.  The array is first allocated in the current memory context. */
extern HtableBulkChange *htable_bulk_changes_append(HtableBulkChanges *changes);

/*
 * Appends a row to the load's temporary file; the caller has validated its key and role.  Errors: 54000 for a too large
 * cell, and those of htable_bulk_find_or_begin_load.
 */
extern void htable_bulk_write_row_to_temp_file(HtablePendingBulkLoad *load, const HtableBulkRow *row);

/*
 * Reader of a load's temporary file, which has one record per row.  Compared as bytea values, records sort by row key,
 * and then in insertion order.
 */
typedef struct HtableBulkReader HtableBulkReader;

extern HtableBulkReader *htable_bulk_reader_open(const HtablePendingBulkLoad *load);

/* Processes a pending cancel, even while COMMIT holds off interrupts. */
extern void htable_bulk_check_interrupts(void);

/* Returns the next record, valid until the next call, or NULL at the end.  Checks for interrupts. */
extern const bytea *htable_bulk_read_next_record(HtableBulkReader *reader);

/* Returns the row key of a record.  The result points into the record or into `buffer`. */
extern rc_bytes htable_bulk_record_row_key(const bytea *record, StringInfo buffer);

/* Appends the record's changes to `changes`.  Their qualifiers and values point into the record. */
extern void htable_bulk_unpack_record(const bytea *record, HtableBulkChanges *changes);

/* ---- bulk_merge.c ---- */

/* Raises 0A000 unless `value` encodes NULL, as the upsert has assumed for the column `kept`. */
extern void htable_bulk_check_value_is_null(const HtablePendingBulkLoad *load, rc_bytes family, const rc_cell *kept,
											rc_bytes value);

/*
 * Merges all changes of one row into the cells for its HFiles, sorted by family and then in HBase's order.  Changes of
 * type HTABLE_BULK_CELL_MUST_BE_NULL and HTABLE_BULK_NULL_WITH_TIMESTAMP remain where their outcome depends on stored
 * cells.  May raise 0A000.
 */
extern void htable_bulk_merge_row_changes(const HtablePendingBulkLoad *load, int64 now, HtableBulkChanges *changes,
										  HtableBulkChanges *cells);

/* ---- bulk_sort.c ---- */

/* State of one bulk load during COMMIT. */
typedef struct HtableStagedLoad
{
	HtablePendingBulkLoad *load;
	HtableConnection *connection;
	HtableFileStorage *storage;
	const rc_table_desc *desc;
	rc_bulkload *files;
	int64		now;			/* the load's timestamp in ms, for cells without an explicit one */
	rc_bulk_region_files *pieces;		/* staged key ranges, in key order */
	int			npieces;
	uint64		nrows;			/* distinct row keys in the staged files */
	rc_bytes   *journal_keys;	/* first and last row key of each range as first staged, for the commit journal */
	int			njournal_ranges;
	int			first_journal_item; /* journal item number of the load's first range */
	void	   *observer_state; /* state of the write observer, or NULL */
	/* HBase may have cells with the same column and timestamp as cells of the load. */
	bool		timestamps_may_collide;
	bool		has_type[PG_UINT8_MAX + 1]; /* for each cell type, whether the merged rows contain it */
} HtableStagedLoad;

/* Raises `err` as a PostgreSQL error unless the status is RC_OK. */
static inline void
htable_bulk_raise_unless_ok(const HtableStagedLoad *staging, rc_status status, const rc_error *err)
{
	if (unlikely(status != RC_OK))
		htable_raise(staging->connection, staging->load->table_name, err);
}

/* Returns the staged key range (one region's HFiles) that contains a row key of the load. */
extern rc_bulk_region_files *htable_bulk_key_range_of_row(const HtableStagedLoad *staging, rc_bytes key);

/* Calls htable_progress_report with the table's name after `phase`. */
extern void htable_bulk_report_step(const HtableStagedLoad *staging, const char *phase, int64 done, int64 total);

typedef struct HtableBulkSort HtableBulkSort;

/*
 * Sorts the rows of the staged key ranges that are in `state`, or all rows if nothing is staged yet. `phase` is shown
 * in the process title while the sorted rows are read.
 */
extern HtableBulkSort *htable_bulk_sort_rows(const HtableStagedLoad *staging, rc_bulk_state state, const char *phase);

/*
 * Returns the merged cells of the next row key, valid until the next call.
 * At the end, frees the sort and returns NULL.
 */
extern const HtableBulkChanges *htable_bulk_next_sorted_row(HtableBulkSort *sort, rc_bytes *key);

/* ---- bulk_probe.c ---- */

/*
 * Scans the HBase table that is being loaded, and passes each row to the callback `take`. If `read` has no columns,
 * scans the load's families.
 */
extern rc_status htable_bulk_scan_target_table(const HtableStagedLoad *staging, rc_read *read,
											   void (*take) (void *ctx, const rc_row *row), void *ctx, rc_error *err);

/* Sets staging->now, the load's timestamp, to a time later than all earlier writes. */
extern void htable_bulk_choose_load_timestamp(HtableStagedLoad *staging);

/* Waits until the clock of every region server has passed the load's timestamp. */
extern void htable_bulk_wait_for_server_clocks(const HtableStagedLoad *staging);

/*
 * Sets *key to the first row key in `range` with a cell or delete marker in the time range [from, to); empty if
 * there is none.
 */
extern rc_status htable_bulk_find_first_stored_row(const HtableStagedLoad *staging, rc_range range, int64 from,
												   int64 to, rc_bytes *key, rc_error *err);

/*
 * Returns false if HBase certainly has no cell or delete marker in the time range [from, to).  Searches the span of the
 * staged keys, or the whole table if nothing is staged yet.
 */
extern bool htable_bulk_table_may_have_cells(const HtableStagedLoad *staging, int64 from, int64 to);

/* ---- bulk_verify.c ---- */

/*
 * Compares the load's key ranges that are in `state` (staged or loaded) with the cells in HBase, and marks those whose
 * HFiles must be written again.
 */
extern void htable_bulk_verify_against_table(HtableStagedLoad *staging, rc_bulk_state state);

/* ---- bulk_stage.c ---- */

/* Writes and uploads HFiles: for all rows on the first call, and later for the key ranges in state RC_BULK_RESTAGE. */
extern void htable_bulk_stage_files(HtableStagedLoad *staging);

#endif							/* HTABLE_BULK_PARTS_H */
