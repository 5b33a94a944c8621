/*
 * bulk_parts.h
 *		The files of bulk loads share these declarations, which are grouped by file.  A file calls only earlier ones.
 */
#ifndef HTABLE_BULK_PARTS_H
#define HTABLE_BULK_PARTS_H

#include "bulk.h"

#include "fdw/files/files.h"

/* ---- bulk_checks.c ---- */

/* Returns the foreign server that the option bulk_storage names.  Errors: HV00J, 42704, 42501. */
extern Oid	htable_bulk_storage(HtableConnection *connection);

/*
 * Checks the table and the load's families as they are now, and returns the descriptor, which is freed with the
 * current memory context.
 */
extern const rc_table_desc *htable_bulk_describe(HtableConnection *connection, const HtableLoad *load);
extern const rc_family_desc *htable_bulk_family(const rc_table_desc *desc, rc_bytes name);

/* The part of those checks that concerns the table as a whole.  It reads only Phoenix's catalog. */
extern void htable_bulk_check_table(HtableConnection *connection, const char *table_name, const rc_table_desc *desc);

/* Returns the place of a family among the load's, to which it is added if it is new. */
extern int	htable_bulk_family_place(HtableLoad *load, rc_bytes name);

/* ---- bulk_rows.c ---- */

/* Kinds of changes beside HBase's types of cells, all less than RC_CELL_PUT.  No file has them. */
#define HTABLE_BULK_KEPT			1	/* One of HtableBulkRow.kept; in a version it has that timestamp. */
#define HTABLE_BULK_REMOVE_VERSION	2	/* Removes a version that an earlier row of the load has put. */
#define HTABLE_BULK_TIMED_NULL		3	/* Becomes a marker if the load or HBase has a cell of exactly its time. */

/* This changes one column of a row.  The cell's row and family are not set, and RC_TIMESTAMP_LATEST is the load's time. */
typedef struct HtableBulkChange
{
	rc_cell		cell;
	int			family;
	int			order;			/* The changes of a row were made in this order. */
	bool		is_optional;	/* A merged delete marker that matters only if HBase has the row. */
} HtableBulkChange;

typedef struct HtableBulkChanges
{
	HtableBulkChange *items;
	int			n;
	int			room;
} HtableBulkChanges;

/* Appends an item, in the memory context that the array has, or else the current one. */
extern HtableBulkChange *htable_bulk_change(HtableBulkChanges *changes);

/* Stores a row whose key and role are known to be valid.  Errors: 54000 for a cell, and those of htable_bulk_begin. */
extern void htable_bulk_append(HtableLoad *load, const HtableBulkRow *row);

/* A record is a stored row.  Compared as values of bytea, records sort by their keys, and then as they were added. */
typedef struct HtableBulkReader HtableBulkReader;

extern HtableBulkReader *htable_bulk_read(const HtableLoad *load);

/* Lets a cancel in, also while COMMIT holds interrupts. */
extern void htable_bulk_heed_interrupts(void);

/* Returns the next record, which is valid until the next call, or NULL.  It checks for interrupts. */
extern const bytea *htable_bulk_next(HtableBulkReader *reader);
extern int	htable_bulk_percent(const HtableBulkReader *reader);

/* Returns the key, which lies in the record or in the buffer. */
extern rc_bytes htable_bulk_key(const bytea *record, StringInfo buffer);

/* Appends the record's changes, which point into it. */
extern void htable_bulk_unpack(const bytea *record, HtableBulkChanges *changes);

/* ---- bulk_merge.c ---- */

/* Raises 0A000 unless this value of a kept column means NULL. */
extern void htable_bulk_check_kept(const HtableLoad *load, rc_bytes family, const rc_cell *kept, rc_bytes value);

/*
 * Turns all changes of one row into the cells of its files, by family and in HBase's order.  Kept columns and timed
 * NULLs stay among them where they depend on HBase's cells.  It may raise 0A000.
 */
extern void htable_bulk_merge(const HtableLoad *load, int64 now, HtableBulkChanges *changes, HtableBulkChanges *cells);

/* ---- bulk_sort.c ---- */

/* This is a load during COMMIT. */
typedef struct HtableStaging
{
	HtableLoad *load;
	HtableConnection *connection;
	HtableFileStorage *storage;
	const rc_table_desc *desc;
	rc_bulkload *files;
	int64		now;			/* This is the timestamp of cells that have none of their own. */
	rc_bulk_piece *pieces;		/* These are in the order of their keys. */
	int			npieces;
	rc_bytes   *recorded;		/* First and last key of each of the journal's ranges, which are the original pieces. */
	int			nrecorded;
	int			first_item;		/* The journal's number of the first range. */
	void	   *observed;		/* This is the state of the write observer, or NULL. */
	bool		may_tie;		/* HBase may have cells with the columns and timestamps of the load's. */
	bool		has_type[PG_UINT8_MAX + 1]; /* The merged rows have changes of these types. */
} HtableStaging;

/* Raises the error of a call that has failed. */
static inline void
htable_bulk_check(const HtableStaging *staging, rc_status status, const rc_error *err)
{
	if (unlikely(status != RC_OK))
		htable_raise(staging->connection, staging->load->table_name, err);
}

/* Returns the piece that a key of the load lies in. */
extern rc_bulk_piece *htable_bulk_piece_of(const HtableStaging *staging, rc_bytes key);

typedef struct HtableBulkSort HtableBulkSort;

/* Sorts the rows of the pieces in this state, or all if there are no pieces.  The process title names the phase that follows. */
extern HtableBulkSort *htable_bulk_sort(const HtableStaging *staging, rc_bulk_state state, const char *phase);

/* Returns the merged cells of the next key, which are valid until the next call.  At the end it frees the sort and returns NULL. */
extern const HtableBulkChanges *htable_bulk_sorted_row(HtableBulkSort *sort, rc_bytes *key);

/* ---- bulk_probe.c ---- */

/* Passes each row of a read to `take`.  Without columns it reads the load's families. */
extern rc_status htable_bulk_scan(const HtableStaging *staging, rc_read *read, void (*take) (void *ctx, const rc_row *row),
								  void *ctx, rc_error *err);

/* Sets a timestamp above all earlier writes.  The second waits until the clock of every region server has passed it. */
extern void htable_bulk_choose_time(HtableStaging *staging);
extern void htable_bulk_outwait_time(const HtableStaging *staging);

/* Finds the first key with a cell or marker from time `from` up to, but not including, `to`.  It is empty without one. */
extern rc_status htable_bulk_search(const HtableStaging *staging, rc_range range, int64 from, int64 to, rc_bytes *key, rc_error *err);

/* Returns false if HBase surely has no such cell among the staged keys, or before the first are staged, in the table. */
extern bool htable_bulk_may_meet(const HtableStaging *staging, int64 from, int64 to);

/* ---- bulk_verify.c ---- */

/* Compares the pieces in this state, staged or loaded, with HBase, and marks those that must be staged again. */
extern void htable_bulk_verify(HtableStaging *staging, rc_bulk_state state);

/* ---- bulk_stage.c ---- */

/* Stages all rows if there are no pieces yet, and otherwise replaces the pieces that must be staged again. */
extern void htable_bulk_stage_files(HtableStaging *staging);

#endif							/* HTABLE_BULK_PARTS_H */
