/*
 * modify.h
 *		Shared declarations of writing statements, grouped by file: rows into
 *		cells, what a relation's writes need, INSERT.  What sends is in fdw/commit.
 */
#ifndef HTABLE_MODIFY_H
#define HTABLE_MODIFY_H

#include "fdw/commit/commit.h"
#include "fdw/plan/plan.h"
#include "fdw/decode/rowstore.h"

#include "nodes/execnodes.h"
#include "nodes/plannodes.h"

/*
 * In shapes versions and cells the parts of one row of HBase that a statement
 * writes one after the other are one change, up to so many cells, or so many
 * bytes: they must fit into memory, and into a request.
 */
#define HTABLE_WHOLE_CELLS		200000
#define HTABLE_WHOLE_BYTES		(32 * 1024 * 1024)

/* ---- encoder.c: slots -> keys and cells ---- */

/*
 * Rows under way.  Their bytes are in one growing buffer, so views into it are
 * offsets until htable_rows_fix.  Cells of a row: those to be put, then the
 * columns that are NULL, which have no value.
 */
typedef struct HtableRow
{
	rc_bytes	key;
	rc_cell    *cells;
	int			ncells;			/* to be put */
	int			nnulls;			/* after them: columns that shall have no cell */
	int64		timestamp;		/* of ':timestamp'; -1: not given */
	int64		ttl;			/* ms; 0: none */
	uint64		replaced;		/* bit n: the encoder's map n, which shows no other cells then */
	int			first_cell;		/* until fixed */
	int		   *order;			/* of htable_row_find: places of all cells by column; NULL: not made */
} HtableRow;

typedef struct HtableRows
{
	StringInfoData bytes;
	rc_cell    *cells;
	int			ncells;
	int			max_cells;
	HtableRow  *rows;
	int			nrows;
	int			max_rows;
} HtableRows;

extern void htable_rows_init(HtableRows *rows);
extern void htable_rows_reset(HtableRows *rows);

/* Makes views of offsets; rows may not be added before the next reset. */
extern void htable_rows_fix(HtableRows *rows);

static inline bool
htable_rows_same_key(const HtableRows *rows, int x, int y)
{
	return rc_bytes_equal(rows->rows[x].key, rows->rows[y].key);
}

typedef struct HtableEncoder HtableEncoder;

/*
 * Encodes the columns `attnos` of rows (NULL: all), in the current memory
 * context.  Columns in `cleared` that are NULL become the row's nulls, or maps
 * without a member; other columns that are NULL are left as they are in HBase.
 * `with_marker`: the row marker is among the cells.
 */
extern HtableEncoder *htable_encoder_make(const HtableMapping *mapping, Bitmapset *attnos,
										  Bitmapset *cleared, bool with_marker);

/* The row key that the slot's columns make, in the current memory context. */
extern rc_bytes htable_encode_slot_key(const HtableMapping *mapping, TupleTableSlot *slot);

/*
 * Appends the slot's row, with its key.  Uses up the current memory context,
 * which the caller resets.  Errors: 23502, 22023, 22026, 22001, 22008 and those
 * of codecs.
 */
extern HtableRow *htable_encode_row(HtableEncoder *encoder, TupleTableSlot *slot,
									HtableRows *rows);

/* Likewise of a row that is there: the encoder's columns only. */
extern HtableRow *htable_encode_changes(HtableEncoder *encoder, TupleTableSlot *slot,
										const HtableStoredRow *stored, HtableRows *rows);

/*
 * Shape cells: the word of a part of cells that no column shows, so that none can
 * be inserted; NULL: there is none.  And the error of that (23502).
 */
extern const char *htable_encoder_missing_part(const HtableMapping *mapping);
extern void htable_encoder_refuse_part(const HtableMapping *mapping, const char *word);

/* Must the cell go because the row writes a map that shows it, or one of its nulls is it? */
extern bool htable_encoder_removes(const HtableEncoder *encoder, HtableRow *row, const rc_cell *cell);

/* ---- row_find.c: the cells of a row by their columns ---- */

/* The place among the cells of a row that is fixed; -1: it says nothing of the column. */
extern int	htable_row_find(HtableRow *row, rc_bytes family, rc_bytes qualifier);

/* ---- singlecell.c: cells in which Phoenix keeps all columns of a family ---- */

typedef struct HtableSingleCell
{
	rc_bytes	family;
	rc_bytes	qualifier;
	List	   *columns;		/* HtableColumn * */
	Bitmapset  *written;		/* their elements */
	int			elements;		/* the last of them */
} HtableSingleCell;

/* Adds the column to its cell in the list, which is made for the first one. */
extern HtableSingleCell *htable_singlecell_add(List **cells, HtableColumn *column);

/*
 * Appends the cell of a row, which is there also where all columns are NULL.
 * Whatever it holds besides them comes from `stored`, the row as it was read;
 * NULL: there is none.  Errors: 22P03, 54000 and those of codecs.
 */
extern void htable_singlecell_encode(const HtableMapping *mapping, const HtableSingleCell *cell,
									 TupleTableSlot *slot, const HtableStoredRow *stored,
									 StringInfo out);

/* The statement must write all of them.  Errors: 0A000. */
extern void htable_singlecell_check_upsert(const HtableMapping *mapping, Bitmapset *named);

/* ---- statement.c: a relation that a statement writes to ---- */

/*
 * The column that every row has and no value of which is empty: with it HBase
 * can tell whether a row is there.
 */
typedef struct HtableSentinel
{
	bool		exists;
	rc_bytes	family;
	rc_bytes	qualifier;
	const HtableColumn *column; /* NULL: the row marker, which no column shows */
	const char *reason;			/* for EXPLAIN */
} HtableSentinel;

typedef struct HtableInsert HtableInsert;
typedef struct HtableChange HtableChange;
typedef struct HtableRoute HtableRoute;

typedef struct HtableModify
{
	CmdType		operation;
	ResultRelInfo *relinfo;
	EState	   *estate;
	HtableMapping *mapping;
	HtableSentinel sentinel;
	WCOKind		policy;			/* row security by which new rows are tested */
	HtableSender *sender;		/* NULL: EXPLAIN only */
	MemoryContext temp;			/* reset for each row or batch */
	rc_scanner_stats probed;	/* reads before writes */
	bool		families_asked;
	const HtableFamilies *families; /* expiry.c's; NULL: not asked for, or not told */
	double		added;			/* rows that the table has more, or less, when it ends */
	List	   *tables;			/* of the statement: statement.c's */
	bool		has_triggers;	/* a trigger may read the table before the statement ends */
	bool		holds;			/* the statement reads the table: nothing is sent before its end */
	bool		writes_twice;	/* ... and another part of it writes to the table, too */
	const HtableRoute *route;	/* of changes to HBase */
	bool		waits;			/* ... where they wait for COMMIT, */
	CommandId	command;		/* ... as those of this command */
	HtableInsert *insert;		/* INSERT and COPY; else NULL */
	HtableChange *change;		/* UPDATE and DELETE; else NULL */
} HtableModify;

extern List *htablePlanForeignModify(PlannerInfo *root, ModifyTable *plan, Index relation,
									 int subplan_index);
extern void htableBeginForeignModify(ModifyTableState *mtstate, ResultRelInfo *relinfo,
									 List *private, int subplan_index, int eflags);
extern void htableEndForeignModify(EState *estate, ResultRelInfo *relinfo);
extern void htableBeginForeignInsert(ModifyTableState *mtstate, ResultRelInfo *relinfo);
extern void htableEndForeignInsert(EState *estate, ResultRelInfo *relinfo);

/*
 * What a statement needs to write to the relation; in the current memory context,
 * which lives as long.  before: the same of another relation of the statement, or NULL.
 */
extern HtableModify *htable_modify_begin(EState *estate, ResultRelInfo *relinfo,
										 CmdType operation, bool explain_only,
										 const HtableModify *before);

/* ---- triggers.c ---- */

/* May a trigger of any table that the statement writes to run between its first row and its end? */
extern bool htable_statement_has_triggers(EState *estate);

/* ---- route.c: the way of changes to HBase ---- */

/* Chooses it for a statement that begins.  55006 if changes of the table wait, and those of the statement do not. */
extern void htable_route_begin(HtableModify *modify, bool explain_only);

/* The mode, for EXPLAIN. */
extern const char *htable_route_shown(const HtableModify *modify);

/* ---- pending_rows.c: changes that wait for COMMIT ---- */

/* Is it all the same to the client whether the statement fails or COMMIT, since all is undone and nothing follows? */
extern bool htable_wait_fails_with_all(void);

extern HtableRowId htable_wait_row_id(const HtableModify *modify, rc_bytes key);

/* Locks a row that the statement changes; modes: of HtableRowLockMode. */
extern void htable_wait_lock(const HtableModify *modify, rc_bytes key, int modes);

/* Adds a change of a row, by which the table has so many rows more. */
extern void htable_wait_add(const HtableModify *modify, rc_bytes key, const rc_netrow *change, int rows);

/*
 * Has the statement's command changed the row before?  It is left alone then, as
 * PostgreSQL does.  27000 when what the command has set off has changed it.
 */
extern bool htable_wait_did(HtableModify *modify, rc_bytes key);

/* Notes that the command has updated a row in no column, so that it does not meet the row again.  COMMIT checks what it has read. */
extern void htable_wait_touch(const HtableModify *modify, const ItemPointerData *place);

/* Writes one column of a row, or removes it, if it is as it was seen. */
extern void htable_wait_column(const HtableModify *modify, rc_bytes key, const rc_net_cell *cell,
							   const rc_net_compared *seen);

/* ---- relation.c: may a relation be written to, and with this row? ---- */

extern int	htableIsForeignRelUpdatable(Relation rel);

/* 0A000 where the table is not updatable and its options say why. */
extern void htable_modify_refuse_read_only(const char *relname,
										   const HtableTableOptions *options);

/*
 * The same, and where the declaration does not let the operation be done.
 * Errors: 0A000, 23502.
 */
extern void htable_modify_check(const HtableMapping *mapping, CmdType operation);

/* 23502 of a row that has a key only. */
extern void htable_modify_refuse_empty(const HtableMapping *mapping);

/* What core leaves to foreign-data wrappers: NOT NULL, CHECK, the partition's bounds, views. */
extern void htable_modify_check_row(HtableModify *modify, TupleTableSlot *slot);

/* Is every constraint a NOT NULL of a stored column, and no stored column computed from others? */
extern bool htable_columns_are_independent(Relation rel);

/* Does RETURNING show the column, or the row as a whole? */
extern bool htable_returns_column(List *returning, AttrNumber attnum);

/* ---- expiry.c: rows whose time is over before they are written ---- */

/*
 * Of rows that are fixed, before any is sent.  Errors: 55000.  Where a family
 * keeps the newest versions in any case, rows of shapes versions and cells pass.
 */
extern void htable_expiry_check(HtableModify *modify, const HtableRows *rows);

/* For those: of how many versions must a cell of the row be one?  INT_MAX: it has not expired. */
extern int	htable_expiry_versions_kept(HtableModify *modify, const HtableRow *row, rc_bytes family);
extern void htable_expiry_refuse(HtableModify *modify, const HtableRow *row, rc_bytes family) pg_attribute_noreturn();

/* ---- explain_modify.c ---- */

extern void htableExplainForeignModify(ModifyTableState *mtstate, ResultRelInfo *relinfo,
									   List *private, int subplan_index, ExplainState *es);

/* ---- change.c: UPDATE and DELETE ---- */

/* below: the plan that the rows come from; planned: of htable_target_plan. */
extern void htable_change_begin(HtableModify *modify, Plan *below, List *planned,
								List *returning, const HtableModify *before);
extern void htable_change_end(HtableModify *modify);
extern TupleTableSlot *htableExecForeignUpdate(EState *estate, ResultRelInfo *relinfo,
											   TupleTableSlot *slot, TupleTableSlot *plan_slot);
extern TupleTableSlot *htableExecForeignDelete(EState *estate, ResultRelInfo *relinfo,
											   TupleTableSlot *slot, TupleTableSlot *plan_slot);

/* ---- truncate.c ---- */

extern void htableExecForeignTruncate(List *rels, DropBehavior behavior, bool restart_seqs);

/* ---- insert.c: INSERT and COPY ---- */

/* The state has no plan for COPY. */
extern void htable_insert_begin(HtableModify *modify, const ModifyTableState *state, List *returning);
extern void htable_insert_end(HtableModify *modify);
extern TupleTableSlot *htableExecForeignInsert(EState *estate, ResultRelInfo *relinfo,
											   TupleTableSlot *slot, TupleTableSlot *plan_slot);
extern TupleTableSlot **htableExecForeignBatchInsert(EState *estate, ResultRelInfo *relinfo,
													 TupleTableSlot **slots,
													 TupleTableSlot **plan_slots, int *nslots);
extern int	htableGetForeignModifyBatchSize(ResultRelInfo *relinfo);

/* ---- conflict.c: ON CONFLICT DO UPDATE ---- */

/* After htable_insert_begin.  Errors: 0A000. */
extern void htable_conflict_begin(HtableModify *modify, ModifyTableState *state);

#endif							/* HTABLE_MODIFY_H */
