/*
 * batches.h
 *		Procedures that run one statement in many transactions, each limited to a batch (core/base/current_batch.h).
 *
 * A "run" is one execution of such a statement, which several calls may share.  Local tables list its batches, and a
 * batch's transaction removes it from there.  An exclusive table commits together with that.  A shared one is written
 * first, so a failure can leave a batch that is listed, but written in part.  Then the commit journal has an entry with
 * the run's ID, and keeps it until the next call has settled it.  A listed batch without an entry has written nothing.
 *
 * Read in_batches.c first.  transactions.c has what does not depend on the kind of statement, and file_loads.h the
 * procedure for files.
 */
#ifndef HTABLE_BATCHES_H
#define HTABLE_BATCHES_H

#include "fdw/core/base/current_batch.h"
#include "fdw/core/table/table.h"

#include "executor/execdesc.h"

/* ---- transactions.c ---- */

/* Begins a procedure whose first argument is a statement, and returns that. */
extern const char *htable_begin_batches(FunctionCallInfo fcinfo, const char *name);

/* Ends the procedure, and returns its one or two results as a record. */
extern Datum htable_end_batches(FunctionCallInfo fcinfo, Datum *results);

/*
 * Runs `work` and commits, durably.  Returns the error that either has raised, or NULL.  In both cases the caller is in
 * a new transaction, and htable_current_batch is empty.
 */
extern ErrorData *htable_try_transaction(void (*work) (void *), void *arg);

/* Likewise, but raises the error. */
extern void htable_take_step(void (*work) (void *), void *arg);

extern bool htable_is_worth_retrying(const ErrorData *error);

/* Runs `work` while this session holds the lock of this name.  If another session does, waits or raises 55006. */
extern void htable_run_alone(const char *name, bool waits, void (*work) (void *), void *arg);

typedef struct HtableParameter
{
	Oid			type;			/* InvalidOid after the last one. */
	Datum		value;
} HtableParameter;

#define HTABLE_PARAMETERS(...)	(const HtableParameter[]) {__VA_ARGS__, {InvalidOid}}
#define HTABLE_TEXT(value)		{TEXTOID, CStringGetTextDatum(value)}

/* Runs SQL under neutral settings.  Returns an array of Datums for each row, in the current memory context. */
extern List *htable_execute_with(const char *sql, const HtableParameter *parameters);

/* Raises 0A000 for a statement whose batches would not do what the whole does. */
extern void htable_refuse_batches(const char *detail) pg_attribute_noreturn();

/* Returns the analyzed and rewritten form of a single INSERT, UPDATE or DELETE that changes only its own table. */
extern Query *htable_analyze_for_batches(const char *statement);

/* Plans a statement as htable_current_batch.plan, and starts its executor, which checks the privileges. */
extern QueryDesc *htable_start_batch_statement(Query *query, const char *statement);

/* Raises 0A000 unless the started statement writes a foreign table in HBase in this mode. */
extern void htable_refuse_other_write_mode(const ResultRelInfo *result, HtableWriteMode mode);

/* Ends that executor, after running it if `runs` is set.  Returns the number of changed rows. */
extern int64 htable_end_batch_statement(QueryDesc *desc, bool runs);

/* ---- allowed_changes.c ---- */

/* Adds the inputs of generated columns to a set of columns, which is numbered as by pull_varattnos. */
extern Bitmapset *htable_add_inputs_of_generated(Relation rel, Bitmapset *offsets);

/* The foreign table that an UPDATE or DELETE changes. */
typedef struct HtableBatchTarget
{
	Oid			relid;
	bool		is_exclusive;
	bool		is_deleted_from;
} HtableBatchTarget;

/*
 * Starts an UPDATE or DELETE, unless its batches could differ from the whole, and describes its table.  If
 * target->relid is set, it must be that one; it stays unset if the planner has pruned all partitions.  With
 * `finds_only`, SET computes nothing.
 */
extern QueryDesc *htable_start_allowed_change(const char *statement, HtableBatchTarget *target, bool finds_only);

/* Raises 0A000 if the current batch has changed what later ones would read, as a trigger or a foreign key may. */
extern void htable_refuse_if_input_was_changed(const PlannedStmt *plan);

/* ---- runs.c: the tables htable_batch_runs and htable_batch_keys ---- */

typedef struct HtableRun
{
	int64		id;				/* The ID of the transaction that began it, so it is never used again. */
	int64		rows_changed;
	int64		rows_left;
	int64		last_batch;		/* No batch has a higher number. */
	const char *origin;			/* htable_origin_of_run when it began. */
	Oid			target;
	const char *statement;
	const char *server;			/* For a load, the name of the foreign server of its files; otherwise empty. */
	TimestampTz started_at;		/* Only set in a run that has been found. */
} HtableRun;

typedef struct HtableBatch
{
	int64		number;			/* Batches run in this order, from 1. */
	rc_bytes   *keys;			/* Ascending. */
	int			nkeys;
} HtableBatch;

/* Returns the current role's unfinished run of a statement; its ID is 0 if there is none. */
extern HtableRun htable_find_run(Oid target, const char *statement);

/* Returns the HtableRuns of all roles' unfinished loads of a table. */
extern List *htable_find_runs_of_loads(Oid target);

/*
 * Describes the target's HBase table, up to the first blank, and this database.  A copy, a restored server and a
 * promoted standby all differ in that.
 */
extern char *htable_origin_of_run(Oid target);

extern HtableRun htable_create_run(Oid target, const char *statement, const char *server);
extern void htable_delete_run(const HtableRun *run);

/*
 * Adds to a run's numbers of rows, and reads them into *run.  That locks the run, and marks it as this session's.
 * Raises 55000 if it has been given up.
 */
extern void htable_count_rows_of_run(HtableRun *run, int64 changed, int64 left);

/* Adds a batch of bytea Datums after all others, unless `keys` is empty.  Unknown keys are only kept for the user. */
extern void htable_add_batch(HtableRun *run, const List *keys, bool is_unknown);
extern void htable_delete_batch(const HtableRun *run, const HtableBatch *batch);

/* Returns the first batch from this number on, among the ordinary or the unknown ones, or one without keys. */
extern HtableBatch htable_first_batch(const HtableRun *run, int64 from, bool is_unknown);

/* ---- interrupted_batches.c ---- */

/* Returns the IDs (int64 *) of the journal's entries of a run. */
extern List *htable_journal_entries_of_run(const HtableRun *run);

/* Removes all these entries. */
extern void htable_remove_entries_of_run(const HtableRun *run);

/*
 * Replaces the run's first batch, as far as an entry of the journal has it: written rows are counted, unwritten ones
 * come again, and the keys of the others are kept as unknown.
 */
extern void htable_settle_entry(HtableRun *run, const HtableBatchTarget *target, int64 id);

/* Removes an entry.  Returns false instead if an operator must repair the rows of other tables in it. */
extern bool htable_remove_entry_of_run(const HtableBatchTarget *target, int64 id);

#endif							/* HTABLE_BATCHES_H */
