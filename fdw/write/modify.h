/*
 * modify.h
 *		Statements that write share these declarations, which are grouped by file.  They turn rows into cells,
 *		prepare a relation's writes, and run INSERT.  fdw/commit sends the changes.
 */
#ifndef HTABLE_MODIFY_H
#define HTABLE_MODIFY_H

#include "fdw/bulk/bulk.h"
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
 * The bytes of encoded rows are in one growing buffer, so views into it are offsets until htable_rows_fix.  A
 * row has first the cells to be put, and then the columns that are NULL, which have no value.
 */
typedef struct HtableRow
{
	rc_bytes	key;
	rc_cell    *cells;
	int			ncells;			/* So many cells are put. */
	int			nnulls;			/* So many columns follow that shall have no cell. */
	int64		timestamp;		/* This is ':timestamp', or -1 if it is not given. */
	bool		has_own_time;	/* The user has given `timestamp`; the statement has not chosen it. */
	int64		ttl;			/* This is in ms; 0 means no limit. */
	uint64		replaced;		/* With bit n, the encoder's map n shows no other cells afterwards. */
	Bitmapset  *assumed_nulls;	/* Columns that an upsert keeps, and that a constraint or generated column took for NULL. */
	rc_netrow  *assumed;		/* The conditions that they are NULL, once the row has been read. */
	int			first_cell;		/* This counts until the rows are fixed. */
	int		   *order;			/* htable_row_find sorts the places of the cells by column here, when it first needs them. */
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

extern bool htable_has_column_of_kind(const HtableMapping *mapping, HtableColumnKind kind);

/*
 * Makes an encoder of the columns `attnos`, or with NULL of all, in the current memory context.  Columns in
 * `cleared` that are NULL become the row's nulls, or maps without a member; other NULL columns are left as
 * they are in HBase.  The row marker is among the cells.
 */
extern HtableEncoder *htable_encoder_make(const HtableMapping *mapping, Bitmapset *attnos, Bitmapset *cleared);

/* Returns the row key that the slot's columns make, in the current memory context. */
extern rc_bytes htable_encode_slot_key(const HtableMapping *mapping, TupleTableSlot *slot);

/* Sets for the following rows whether a NULL in this cell's column removes the stored cell. */
extern void htable_encoder_set_cleared(HtableEncoder *encoder, AttrNumber attnum, bool cleared);

/*
 * Appends the slot's row, with its key.  Uses up the current memory context,
 * which the caller resets.  Errors: 23502, 22023, 22026, 22001, 22008 and those
 * of codecs.
 */
extern HtableRow *htable_encode_row(HtableEncoder *encoder, TupleTableSlot *slot,
									HtableRows *rows);

/* Does the same for a row that exists, but with only the encoder's columns. */
extern HtableRow *htable_encode_changes(HtableEncoder *encoder, TupleTableSlot *slot,
										const HtableStoredRow *stored, HtableRows *rows);

/*
 * In shape cells, the first returns the name of a part of cells that no column shows, so that none can be
 * inserted, or NULL.  The second raises 23502 for it.
 */
extern const char *htable_encoder_missing_part(const HtableMapping *mapping);
extern void htable_encoder_refuse_part(const HtableMapping *mapping, const char *word);

/* Must the cell go because the row writes a map that shows it, or one of its nulls is it? */
extern bool htable_encoder_removes(const HtableEncoder *encoder, HtableRow *row, const rc_cell *cell);

/* ---- row_find.c: the cells of a row by their columns ---- */

/* Returns a column's place among the cells of a fixed row, or -1 if the row says nothing of it. */
extern int	htable_row_find(HtableRow *row, rc_bytes family, rc_bytes qualifier);

/* ---- singlecell.c: cells in which Phoenix keeps all columns of a family ---- */

typedef struct HtableSingleCell
{
	rc_bytes	family;
	rc_bytes	qualifier;
	List	   *columns;		/* These are HtableColumn. */
	Bitmapset  *written;		/* These are their elements. */
	int			elements;		/* This is the last of them. */
} HtableSingleCell;

/* Adds the column to its cell in the list, which is made for the first one. */
extern HtableSingleCell *htable_singlecell_add(List **cells, HtableColumn *column);

/*
 * Appends the cell of a row, also if all columns are NULL.  Whatever else it holds comes from `stored`, the
 * row as it was read, which may be NULL.  Errors: 22P03, 54000 and those of codecs.
 */
extern void htable_singlecell_encode(const HtableMapping *mapping, const HtableSingleCell *cell,
									 TupleTableSlot *slot, const HtableStoredRow *stored,
									 StringInfo out);

/* The statement must write all of them.  Errors: 0A000. */
extern void htable_singlecell_check_upsert(const HtableMapping *mapping, Bitmapset *named);

/* ---- statement.c: a relation that a statement writes to ---- */

/* Every row has this column and none of its values is empty, so HBase can tell by it whether a row exists. */
typedef struct HtableSentinel
{
	bool		exists;
	rc_bytes	family;
	rc_bytes	qualifier;
	const HtableColumn *column; /* It is NULL for the row marker, which no column shows. */
	const char *reason;			/* EXPLAIN shows this. */
} HtableSentinel;

typedef struct HtableInsert HtableInsert;
typedef struct HtableChange HtableChange;
typedef struct HtablePostponed HtablePostponed;

typedef struct HtableModify
{
	CmdType		operation;
	ResultRelInfo *relinfo;
	EState	   *estate;
	Oid			userid;			/* The statement writes with this role's user mapping. */
	HtableMapping *mapping;
	HtableSentinel sentinel;
	WCOKind		policy;			/* New rows are tested by these policies of row security. */
	HtableApply *apply;			/* The engine, with its connection; NULL under EXPLAIN. */
	HtableListener listener;	/* Receiver of the conflicts of changes that the statement sends. */
	MemoryContext temp;			/* It is reset for each row or batch. */
	bool		families_asked;
	const HtableFamilies *families; /* expiry.c sets it if it has asked and got an answer. */
	double		added;			/* The statement adds so many rows to the table, or removes them. */
	List	   *tables;			/* statement.c lists the statement's tables here. */
	bool		has_triggers;	/* A trigger may read the table before the statement ends. */
	bool		locks_table;	/* The statement holds the lock of the HBase table. */
	int64		yields_at;		/* When it next looks for those who wait for that lock, by the connection's clock. */
	bool		is_exclusive;	/* As in HtableWriter. */
	uint64		epoch;			/* Result of htable_table_await_loads before the statement's first read. */
	bool		postpones;		/* The statement reads the table, so nothing is sent before its end. */
	HtablePostponed *postponed; /* The rows that wait for its end, or NULL if rows are written as they come. */
	bool		writes_twice;	/* Another part of it writes to the table, too. */
	HtableWriteMode mode;		/* The way of changes to HBase (route.c). */
	CommandId	command;		/* The command of the changes that wait for COMMIT. */
	HtableLoad *load;			/* The bulk load, except under EXPLAIN. */
	HtableInsert *insert;		/* It is NULL except for INSERT and COPY. */
	HtableChange *change;		/* It is NULL except for UPDATE and DELETE. */
} HtableModify;

extern List *htablePlanForeignModify(PlannerInfo *root, ModifyTable *plan, Index relation,
									 int subplan_index);
extern void htableBeginForeignModify(ModifyTableState *mtstate, ResultRelInfo *relinfo,
									 List *private, int subplan_index, int eflags);
extern void htableEndForeignModify(EState *estate, ResultRelInfo *relinfo);
extern void htableBeginForeignInsert(ModifyTableState *mtstate, ResultRelInfo *relinfo);

/*
 * Makes what a statement needs to write to the relation, in the current memory context, which must live as
 * long.  `before` is that of another relation of the statement, or NULL.  Only INSERT and COPY may load in bulk.
 */
extern HtableModify *htable_modify_begin(EState *estate, ResultRelInfo *relinfo,
										 CmdType operation, bool may_load, bool explain_only,
										 const HtableModify *before);

/* ---- triggers.c ---- */

/* May a trigger of any table that the statement writes to run between its first row and its end? */
extern bool htable_statement_has_triggers(EState *estate);

/* ---- route.c: the way of changes to HBase ---- */

/* Chooses the route of a statement.  It raises 55006 if changes of the table wait, and the statement's would not. */
extern void htable_route_begin(HtableModify *modify, bool may_load, bool explain_only);
extern void htable_route_end(HtableModify *modify);

/* INSERT calls this before it looks rows up or sends them.  It lets those go first that wait for its lock. */
extern void htable_route_lock_table(HtableModify *modify);

/* Shows the write mode in EXPLAIN. */
extern void htable_route_explain(const HtableModify *modify, ExplainState *es);

/* Notes that the statement might read what it writes, which in mode "through" postpones its writes. */
extern void htable_route_rereads(HtableModify *modify);

/* As htable_rowlock_acquire and htable_rowlock_reserve, in the mode that locks rows. */
extern void htable_route_lock(const HtableModify *modify, rc_bytes key, int modes);
extern bool htable_route_reserve(const HtableModify *modify, const void *owner, rc_bytes key, int modes, bool no_wait);

/* Returns the buffered changes of the table, or NULL. */
extern const HtablePending *htable_route_pending(const HtableModify *modify);

/* Returns a raw lookup of these keys in the declared families, without values, for htable_row_states. */
extern HtableGet htable_modify_lookup(const HtableModify *modify, const rc_bytes *keys, int n);

/* Returns the rows of these keys with their values, as the transaction has left them. */
extern rc_row *htable_modify_read(const HtableModify *modify, const rc_bytes *keys, int n);

/*
 * Has the statement's command buffered a change of the row?  It is left alone then, as PostgreSQL does.  This raises
 * 27000 if something that the command has set off has changed it.
 */
extern bool htable_route_has_changed(const HtableModify *modify, rc_bytes key);

/* Applies or buffers a change, by which the table has `added` rows more. */
extern void htable_route_add(HtableModify *modify, HtableRowChange *change, int added);

/* ---- postpone.c: rows that are written when their statement ends ---- */

typedef struct HtablePostponedRow
{
	TupleTableSlot *slot;		/* The new row; NULL for DELETE. */
	ItemPointerData place;		/* For UPDATE and DELETE: the old row's place in the store. */
	Bitmapset  *attnos;			/* For UPDATE: the columns that are written. */
} HtablePostponedRow;

extern void htable_postpone_begin(HtableModify *modify);
extern void htable_postpone_row(HtableModify *modify, const HtablePostponedRow *row);

/* Passes the rows, if any, to `write` in their order.  modify->postponed is NULL from the first on. */
extern void htable_postpone_release(HtableModify *modify, void (*write) (HtableModify *modify, const HtablePostponedRow *row));

/* ---- relation.c: may a relation be written to, and with this row? ---- */

extern int	htableIsForeignRelUpdatable(Relation rel);

/* Raises 0A000 if the table is not updatable and its options say why. */
extern void htable_modify_refuse_read_only(const char *relname,
										   const HtableTableOptions *options);

/* Does the same, and raises 0A000 or 23502 if the declaration does not allow the operation. */
extern void htable_modify_check(const HtableMapping *mapping, CmdType operation);

/* Raises 23502 for a new row that has only a key, or with CMD_UPDATE for a row that would lose its last cell. */
extern void htable_modify_refuse_empty(const HtableMapping *mapping, CmdType operation);

/* Returns how many rows are looked up and written together.  Without the option this grows with the known servers. */
extern int	htable_modify_batch_size(const HtableModify *modify);

/* Checks what core leaves to foreign-data wrappers: NOT NULL, CHECK, the partition's bounds, and views. */
extern void htable_modify_check_row(HtableModify *modify, TupleTableSlot *slot);

/* Raises 23502 if the column of a row that exists must not become NULL. */
extern void htable_modify_check_null(const HtableModify *modify, const HtableColumn *column);

/* Raises 55000 if the time that was chosen for the row is the one that HBase takes for "now". */
extern void htable_insert_check_time(const HtableModify *modify, const HtableRow *row);

/* Is every constraint a NOT NULL of a stored column, and no stored column computed from others? */
extern bool htable_columns_are_independent(Relation rel);

/* Does RETURNING show the column, or the row as a whole? */
extern bool htable_returns_column(List *returning, AttrNumber attnum);

/* Stores the timestamp that was chosen for a written row in its slot, for RETURNING. */
extern void htable_return_timestamp(const HtableMapping *mapping, TupleTableSlot *slot, int64 timestamp);

/* ---- expiry.c: rows whose time is over before they are written ---- */

/*
 * Raises 55000 if one of these fixed rows has expired; call it before any is sent.  Where a family keeps the
 * newest versions in any case, rows of shapes versions and cells pass.  Raises 0A000 for any timestamp
 * or TTL in a table with an index of Phoenix.
 */
extern void htable_expiry_check(HtableModify *modify, const HtableRows *rows);

/* Returns among how many newest versions a cell of such a row must be, or INT_MAX if it has not expired. */
extern int	htable_expiry_versions_kept(HtableModify *modify, const HtableRow *row, rc_bytes family);
extern void htable_expiry_refuse(HtableModify *modify, const HtableRow *row, rc_bytes family) pg_attribute_noreturn();

/* ---- explain_modify.c ---- */

extern void htableExplainForeignModify(ModifyTableState *mtstate, ResultRelInfo *relinfo,
									   List *private, int subplan_index, ExplainState *es);

/* ---- change.c: UPDATE and DELETE ---- */

/* The rows come from the plan `below`, or with NULL from the caller.  `planned` is the result of htable_target_plan. */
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

/* Call this after htable_insert_begin.  It may raise 0A000. */
extern void htable_conflict_begin(HtableModify *modify, ModifyTableState *state, List *returning);

/* ---- blind_upsert.c ---- */

/* Could writing the column without reading it replace another program's spelling of the same value? */
extern bool htable_write_may_respell(const HtableColumn *column);

#endif							/* HTABLE_MODIFY_H */
