/*
 * mirror_rows.h
 *		Brings the rows of HBase into a mirror's table.
 *
 * All of this runs as the table's owner, security-restricted, and with HTABLE_LOCK_MIRROR.  mirror_read.c
 * reads the rows of given keys, and mirror_write.c writes them.  Read mirror_rows.c first, which joins the two.
 */
#ifndef HTABLE_MIRROR_ROWS_H
#define HTABLE_MIRROR_ROWS_H

#include "mirror_workers.h"

#include "access/table.h"
#include "executor/spi.h"

/* ---- mirror_relation.c: matching a local table to a foreign table ---- */

/* An open mirror: both relations, the mirrored columns, and counters. */
typedef struct HtableMirrorRel
{
	HtableMirror *mirror;
	Relation	foreign;
	Relation	local;
	HtableMapping *mapping;
	TupleDesc	columns;		/* the columns that both tables have, key columns first */
	TupleDesc	keys;			/* only the key columns */
	List	   *attnos;			/* attribute numbers of `columns` in the foreign table */

	/* The next three fields are set only in an apply worker, and are zero in a session. */
	int			timeout_ms;		/* ms to wait for a region that does not answer */
	/*
	 * If not NULL, the previous attempt failed at COMMIT with this error, so rows are recorded as failed instead of
	 * written.
	 */
	const ErrorData *commit_error;
	bool		is_isolated;	/* the transaction has only one row, which therefore caused commit_error */

	bool		is_retrying;	/* the rows being applied have failed before */

	/* Counters since htable_mirror_rel_open. */
	int64		changed;		/* local rows inserted, updated or deleted */
	int64		written;		/* rows passed to SQL statements, whose triggers may have run */
	int64		failed;			/* rows recorded as failed */
	int64		conflicts;		/* rows recorded as failed because they conflict with other rows */
	bool		has_conflicts;	/* a row has newly failed that will be retried automatically */

	/* The caller's role, security context and GUC nest level, which htable_mirror_rel_close restores. */
	Oid			saved_user;
	int			saved_sec_context;
	int			saved_guc_level;
} HtableMirrorRel;

/* The state of one row key in HBase, to be applied to the local table. */
typedef struct HtableMirrorRow
{
	rc_bytes	key;			/* the row key as stored in HBase */
	bool		exists;			/* HBase has the row */
	HeapTuple	tuple;			/* mrel->columns, or mrel->keys if deleted; NULL leaves the local row unchanged */
	bool		is_spelling;	/* `key` is not canonical: encoding the key columns gives other bytes */
	const ErrorData *error;		/* if not NULL, the row is to be recorded as failed with this error */
} HtableMirrorRow;

/* Returns the reason why a foreign table cannot be mirrored, or NULL if it can. */
extern const char *htable_why_table_cannot_be_mirrored(const HtableMapping *mapping);

/* Returns the declaration of a foreign table that can be mirrored.  Errors: 42809, 42501, 0A000. */
extern HtableMapping *htable_mirrorable_mapping_or_raise(Oid foreign);

/* Creates the local table with the foreign table's columns, but without a primary key yet. */
extern Oid	htable_mirror_rel_create(const HtableMapping *mapping, const RangeVar *name);
extern void htable_mirror_add_primary_key(const HtableMapping *mapping, Oid local);

/*
 * Opens both tables, and switches to the local table's owner and the mirror's search_path.  Sets
 * mirror->table_name and mirror->mirrored_columns.  Errors: 42809, 42804, 42703, 42501, and those of
 * htable_mirrorable_mapping_or_raise.
 */
extern HtableMirrorRel *htable_mirror_rel_open(HtableMirror *mirror);

/* Closes both tables, and restores the caller's role and settings. */
extern void htable_mirror_rel_close(HtableMirrorRel *mrel);

/* Closes both tables, but keeps the owner's role and settings, as a worker does through COMMIT. */
extern void htable_mirror_rel_close_as_owner(HtableMirrorRel *mrel);

/* Returns the oids of the local table and its partitions. */
extern List *htable_mirror_rel_partitions(const HtableMirrorRel *mrel);

/* Returns the local table as the target of an SQL statement: "ONLY schema.table AS l". */
extern char *htable_mirror_local_table_sql(const HtableMirrorRel *mrel);

/* A column of the local table's primary key. */
typedef struct HtableKeyColumn
{
	const char *name;			/* quoted column name */
	int			key_index;		/* index in mrel->keys */
	Oid			type;
	Oid			equals;			/* the "=" operator of the index's operator family */
	Oid			greater;		/* the ">" operator of that family */
} HtableKeyColumn;

/* Returns the primary key columns in index order.  Raises 42P16 if the primary key is not the row key. */
extern HtableKeyColumn *htable_mirror_primary_key_columns(const HtableMirrorRel *mrel);

/* Returns the join condition "l.key = h.key AND …" between local rows and HBase rows.  Errors: 42P16. */
extern char *htable_mirror_key_join_sql(const HtableMirrorRel *mrel);

/* Returns true if equal values of the key columns are always binary equal in PostgreSQL (unlike 1.0 and 1.00). */
extern bool htable_key_equality_is_binary(const HtableMirrorRel *mrel);

/* Tells whether no two row keys decode to equal values. */
extern bool htable_row_keys_decode_uniquely(const HtableMirrorRel *mrel);

/* Returns a hash of the options, columns and owner that determine how the mirror's rows are decoded. */
extern uint64 htable_mirror_declaration_hash(const HtableMirrorRel *mrel);

/* Returns a hash that changes whenever local rows may have diverged from HBase without a replicated change. */
extern uint64 htable_mirror_resync_fingerprint(const HtableMirrorRel *mrel, uint64 source);

/* ---- mirror_sql.c: statements over rows, and their errors ---- */

/* Returns true if no row caused the error, as with a lost connection or a full disk. */
extern bool htable_error_is_transient(const ErrorData *error);

/* Returns true if a retry may succeed although the row has not changed. */
extern bool htable_error_is_retriable(const ErrorData *error);

/* Returns true if other rows caused the error: a unique, exclusion or foreign key violation. */
extern bool htable_error_is_conflict(const ErrorData *error);

/* Returns true for a unique or exclusion violation. */
extern bool htable_error_is_duplicate(const ErrorData *error);

/*
 * Runs work in a subtransaction, which is rolled back if it returns false or fails.  An error
 * that a row may have caused is returned; others are raised.
 */
extern ErrorData *htable_try_catching_row_error(bool (*work) (void *arg), void *arg);

/* Returns the list "<prefix>a, <prefix>b" of column names.  `columns` has indexes into mrel->columns. */
extern char *htable_mirror_column_list(const HtableMirrorRel *mrel, const char *prefix, const Bitmapset *columns);

/*
 * Returns an SQL condition that is true if the local row (alias "l") and the HBase row ("h") differ in one of the
 * columns.
 */
extern char *htable_mirror_rows_differ_sql(const HtableMirrorRel *mrel, const Bitmapset *columns);

/* Runs a statement that reads the tuples of `rows` as the table "h".  Returns the number of rows changed. */
extern int64 htable_execute_sql_over_rows(const char *sql, const List *rows, TupleDesc desc);

typedef struct HtableQueryResult
{
	int			n;
	TupleDesc	desc;
	HeapTuple  *tuples;			/* detoasted copies of the result rows */
} HtableQueryResult;

/* Runs "SELECT `columns` FROM `from`", with the tuples of `rows` as the table "h". */
extern HtableQueryResult htable_query_over_rows(const char *columns, const char *from, const List *rows,
												TupleDesc desc);

/* Returns the element of `rows` from which htable_query_over_rows made result tuple `i`. */
extern HtableMirrorRow *htable_source_row_of_result(const HtableQueryResult *result, int i, const List *rows);

/* Copies the result of SPI into the context, and finishes SPI. */
extern HtableQueryResult htable_copy_result_and_finish_spi(MemoryContext context);

/* ---- mirror_read.c: rows of HBase, decoded ---- */

/* Reads rows of a mirror's HBase table, and decodes them one at a time. */
typedef struct HtableMirrorReader
{
	const HtableMirrorRel *mrel;
	HtableDecoder *decoder;
	HtableUnplanned *table;		/* The open read; NULL if the reader only converts keys. */
	rc_error	failure;		/* error that ended a worker's read; status RC_OK if there was none */
	List	   *attnos;			/* the columns that are decoded: a prefix of mrel->attnos */
	TupleTableSlot *slot;
	Datum	   *values;			/* values of the current row, in the order of mrel->columns */
	bool	   *nulls;
} HtableMirrorReader;

/* How much of each row a read decodes. */
typedef enum HtableReadDepth
{
	HTABLE_READ_EXISTENCE,		/* no columns: rows get no tuple */
	HTABLE_READ_KEYS,			/* only the key columns, mrel->keys */
	HTABLE_READ_ROWS			/* all of mrel->columns */
} HtableReadDepth;

typedef struct HtableRowBatch
{
	List	   *rows;			/* an HtableMirrorRow for each row found, in key order */
	bool		is_complete;	/* false if the read stopped early, because the batch was full or on a failure */
	const rc_error *failure;	/* error that may be limited to one region or row; set only in a worker */
} HtableRowBatch;

/* Returns the range of row keys that belong to the foreign table: those with its key_prefix. */
extern HtableRangeSet *htable_mirror_full_key_range(const HtableMirrorRel *mrel);

/* Returns the part of `ranges` that is greater than `key`.  An empty key excludes nothing. */
extern HtableRangeSet *htable_ranges_after(const HtableRangeSet *ranges, rc_bytes key);

/* Starts reading the ranges.  The reader is released with the current memory context. */
extern HtableMirrorReader *htable_reader_open(const HtableMirrorRel *mrel, const HtableRangeSet *ranges, uint64 limit,
											  HtableReadDepth depth, bool any_order);
extern const rc_row *htable_reader_next(HtableMirrorReader *reader);

/* Decodes `row` into reader->values, in the current memory context.  Returns false if the foreign table omits it. */
extern bool htable_reader_decode(HtableMirrorReader *reader, const rc_row *row);

/* Tells whether the current row's key columns encode to other bytes than `key`.  Errors: those of encoding. */
extern bool htable_reader_key_is_noncanonical(const HtableMirrorReader *reader, rc_bytes key);

/*
 * Reads up to `limit` rows (0 means any number), and stops early at a memory limit.  A row that does not
 * decode is returned with its `error` set.
 */
extern HtableRowBatch htable_mirror_read_key_ranges(const HtableMirrorRel *mrel, const HtableRangeSet *ranges,
													int limit, HtableReadDepth depth);
extern void htable_mirror_raise_read_error(const HtableMirrorRel *mrel,
										   const rc_error *failure) pg_attribute_noreturn();

/* Sets each row's `tuple` to the key columns decoded from its row key.  Skips keys that do not decode. */
extern void htable_mirror_decode_keys(const HtableMirrorRel *mrel, const List *rows);

/* Returns the row key of each tuple of mrel->keys; it is empty where the columns cannot be encoded. */
extern rc_bytes *htable_mirror_encode_keys(const HtableMirrorRel *mrel, HeapTuple *tuples, int n);

/* Sorts the keys and removes duplicates.  Returns the number that remain. */
extern int	htable_mirror_sort_keys(rc_bytes *keys, int n);

/* Reads the rows with the given keys, which must be sorted. */
extern HtableRowBatch htable_mirror_read_rows_by_key(const HtableMirrorRel *mrel, const rc_bytes *keys, int n,
													 HtableReadDepth depth);

/*
 * Returns the batch's row with this key, or NULL.  NULL proves absence only if htable_batch_read_reached_key is true.
 */
extern HtableMirrorRow *htable_batch_find_row(const HtableRowBatch *batch, rc_bytes key);

/* Returns true if the read that produced the batch got as far as `key`. */
extern bool htable_batch_read_reached_key(const HtableRowBatch *batch, rc_bytes key);

/* ---- mirror_swap.c: rows that swap unique values ---- */

/* Methods of freeing the unique values of rows that swap them, in the order in which they are tried. */
typedef enum HtableUniqueSwapMethod
{
	HTABLE_SWAP_AT_ONCE,		/* one statement sets the new values, which a deferrable constraint allows */
	HTABLE_SWAP_BY_NULLS,		/* the unique columns are first set to NULL */
	HTABLE_SWAP_BY_DELETING,	/* the rows are deleted and inserted again */
	HTABLE_SWAP_METHOD_COUNT			/* number of methods */
} HtableUniqueSwapMethod;

/* Frees the unique values that the rows now have in the local table.  Returns false if the method cannot be used. */
extern bool htable_release_unique_values(const HtableMirrorRel *mrel, const List *rows, HtableUniqueSwapMethod method);

/*
 * Returns the subset of `rows` in which each row takes over a unique value from another row of the subset.
 * Values are compared by a hash of their bytes.
 */
extern List *htable_rows_swapping_unique_values(const HtableMirrorRel *mrel, const List *rows);

/* ---- mirror_write.c: rows -> the local table ---- */

/*
 * Writes the rows that have a tuple, and sets `error` in those that fail.  Returns how many differed.  With
 * mrel->commit_error it writes nothing, and all rows that differ fail.
 */
extern int64 htable_mirror_write_local_rows(const HtableMirrorRel *mrel, const List *rows);

/* ---- mirror_errors.c: the table htable_mirror_failures, of rows that are set aside ---- */

/* Maximum number of failed rows retried together; only rows retried together can swap unique values. */
#define HTABLE_RETRY_BATCH_MAX_ROWS	100000

/* When a failed row is retried. */
typedef enum HtableRetryMode
{
	HTABLE_RETRY_ON_CHANGE = 'c',	/* not automatically, but when it changes in HBase */
	HTABLE_RETRY_SOON = 's',	/* automatically, since the failure depends on other rows or objects */
	HTABLE_RETRY_ALONE = 'a'	/* in a transaction of its own, since it was in one whose COMMIT failed */
} HtableRetryMode;

/* A row of htable_mirror_failures: an HBase row that could not be applied and was set aside. */
typedef struct HtableFailedRow
{
	uint64		hash;			/* htable_hash_to_positive_bigint of `key` */
	rc_bytes	key;
	const char *error;			/* error text, which begins with the SQLSTATE */
	TimestampTz failed_at;
	HtableRetryMode retry;
} HtableFailedRow;

/* Records the rows that have an error in htable_mirror_failures, and deletes the entries of the other rows. */
extern void htable_failed_rows_update(HtableMirrorRel *mrel, const List *rows);

/*
 * Returns up to `limit` HtableFailedRow whose hash is greater than `after`.  With `automatic`, returns only
 * those that are retried automatically, and returns one with HTABLE_RETRY_ALONE without any others.
 */
extern List *htable_failed_rows_read(Oid local, uint64 after, int limit, bool automatic);
extern void htable_failed_rows_clear(Oid local);
extern void htable_failed_row_raise_error(const HtableFailedRow *failure) pg_attribute_noreturn();

/* Returns the number of the mirror's rows that could not be applied (htable_mirror_failures). */
extern int64 htable_failed_rows_count(Oid local);

/* Emits a WARNING with the number of the mirror's rows that could not be applied, if there are any. */
extern void htable_failed_rows_warn(Oid local);

/* ---- mirror_spellings.c: spellings, which are non-canonical row keys such as "007" for 7 ---- */

/* Records the non-canonical keys of existing rows, and removes those of deleted rows.  Call it before writing. */
extern void htable_noncanonical_keys_update(const HtableMirrorRel *mrel, const List *rows);
extern void htable_noncanonical_keys_remove(const HtableMirrorRel *mrel, HeapTuple tuple, rc_bytes key);

/* Opens htable_mirror_spellings. */
extern Relation htable_noncanonical_keys_open(void);

/*
 * Records `key` as a non-canonical row key of the reader's current row.  For the initial copy: does not check for a
 * duplicate.
 */
extern void htable_noncanonical_keys_add(const HtableMirrorRel *mrel, Relation table,
										 const HtableMirrorReader *reader, rc_bytes key);

/* Returns a List of non-canonical row keys (rc_bytes) for each tuple, which has mrel->keys as stored locally. */
extern List **htable_noncanonical_keys_find(const HtableMirrorRel *mrel, HeapTuple *tuples, int n);
extern void htable_noncanonical_keys_clear(Oid local);

/* ---- mirror_rows.c ---- */

/*
 * Brings the local table up to date with these rows, and records those that fail in htable_mirror_failures.  Returns
 * the deleted HtableMirrorRows that were not applied, because another row key may have the same SQL value and its
 * region does not answer.
 */
extern List *htable_mirror_apply_rows(HtableMirrorRel *mrel, List *rows);

/* As htable_regions_list, for the mirror's HBase table. */
extern HtableRegions htable_mirror_list_hbase_regions(const HtableMirrorRel *mrel, int timeout_ms);

/*
 * Rereads and applies the rows with the given sorted keys; may overwrite the array.  Returns the keys
 * (rc_bytes) that could not be read.
 */
extern List *htable_mirror_reread_and_apply(HtableMirrorRel *mrel, rc_bytes *keys, int n);

/* Rereads and applies the rows of a List of HtableFailedRow.  Returns false if a region did not answer. */
extern bool htable_failed_rows_retry(HtableMirrorRel *mrel, const List *failures);

/* ---- mirror_copy.c ---- */

/*
 * Fills a table made by htable_mirror_rel_create, and returns the number of rows.  Returns -1 without
 * copying if an event trigger has altered the table.
 */
extern int64 htable_mirror_copy_initial_rows(const HtableMirrorRel *mrel);

/* ---- mirror_compare.c ---- */

/* Schedules a comparison of `ranges`, or of all rows if NULL.  Needs only HTABLE_LOCK_MIRROR, no open tables. */
extern void htable_comparison_request(HtableMirror *mirror, HtableRangeSet *ranges);

/*
 * Schedules a full comparison if htable_mirror_resync_fingerprint has changed or the comparison interval has elapsed.
 */
extern void htable_comparison_request_if_due(const HtableMirrorRel *mrel);

/* Runs one step of a scheduled comparison.  Returns the rows examined, or -1 if a region did not answer. */
extern int	htable_comparison_run_next_step(HtableMirrorRel *mrel);

/*
 * Returns true if a full comparison with HBase is running or waiting because changes may have been missed, and not
 * just periodically.
 */
extern bool htable_is_resyncing_missed_changes(Oid local);

/* Compares all rows in the current transaction.  With `is_first`, raises an error if too many rows fail. */
extern void htable_compare_all_rows_now(HtableMirrorRel *mrel, bool is_first);

/* Updates mrel->mirror after a full copy or comparison, and cancels the scheduled comparisons. */
extern void htable_mirror_mark_as_compared(const HtableMirrorRel *mrel);

/* Retries all rows in htable_mirror_failures, in the current transaction. */
extern void htable_mirror_retry_all_failed(HtableMirrorRel *mrel);

#endif							/* HTABLE_MIRROR_ROWS_H */
