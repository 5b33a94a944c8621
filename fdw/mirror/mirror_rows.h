/*
 * mirror_rows.h
 *		Brings the rows of HBase into a mirror's table.
 *
 * All of this runs as the table's owner, security-restricted, and with the mirror's lock.  Keys become rows by
 * mirror_read.c, and mirror_write.c writes them.  Read mirror_rows.c first, which joins the two.
 */
#ifndef HTABLE_MIRROR_ROWS_H
#define HTABLE_MIRROR_ROWS_H

#include "mirror_workers.h"

#include "access/table.h"
#include "executor/spi.h"

/* ---- mirror_relation.c: how a local table fits a foreign one ---- */

typedef struct HtableMirrorRel
{
	HtableMirror *mirror;
	Relation	foreign;
	Relation	local;
	HtableMapping *mapping;
	TupleDesc	columns;		/* Both tables have these; those of the key come first. */
	TupleDesc	keys;
	List	   *attnos;			/* These are their numbers in the foreign table. */

	/* A worker sets these; in a session they are zero. */
	int			patience;		/* A region that is silent for so many ms is given up. */
	const ErrorData *commit_error;	/* Writing these rows has made COMMIT fail, so they are set aside. */
	bool		is_isolated;	/* The transaction has one row, so that error is its own. */

	bool		is_retrying;	/* The rows have failed before. */

	/* These count what was done since it was opened. */
	int64		changed;
	int64		written;		/* These rows were given to statements, whose triggers may have run. */
	int64		failed;
	int64		conflicts;		/* These of the failed rows have failed because of other rows. */
	bool		has_conflicts;	/* A row was newly set aside that will be retried by itself. */

	/* These are the caller's. */
	Oid			user;
	int			security;
	int			settings;
} HtableMirrorRel;

typedef struct HtableMirrorRow
{
	rc_bytes	key;			/* This is the row key as HBase has it. */
	bool		exists;
	HeapTuple	tuple;			/* It has mrel->columns, or mrel->keys if the row is gone.  NULL leaves the table alone. */
	bool		is_spelling;	/* Encoding its key columns does not give `key` again. */
	const ErrorData *error;		/* The row is to be set aside. */
} HtableMirrorRow;

/* Says why a foreign table cannot be mirrored; NULL means that it can. */
extern const char *htable_mirror_rel_why_not(const HtableMapping *mapping);

/* Returns the declaration of a foreign table that can be mirrored.  Errors: 42809, 42501, 0A000. */
extern HtableMapping *htable_mirror_rel_mapping(Oid foreign);

/* These create the local table with its columns, and later add its key. */
extern Oid	htable_mirror_rel_create(const HtableMapping *mapping, const RangeVar *name);
extern void htable_mirror_rel_add_key(const HtableMapping *mapping, Oid local);

/*
 * From here on all runs as the local table's owner, with the mirror's search_path.  Notes the mirror's
 * table_name and followed.  Errors: 42809, 42804, 42703, 42501, and those of htable_mirror_rel_mapping.
 */
extern HtableMirrorRel *htable_mirror_rel_open(HtableMirror *mirror);

/* A session gets its role and settings back.  A worker keeps the owner's through COMMIT. */
extern void htable_mirror_rel_close(HtableMirrorRel *mrel);
extern void htable_mirror_rel_close_as_owner(HtableMirrorRel *mrel);

/* Returns the oids of the local table and its partitions. */
extern List *htable_mirror_rel_parts(const HtableMirrorRel *mrel);

/* Returns "ONLY schema.table AS l". */
extern char *htable_mirror_rel_target(const HtableMirrorRel *mrel);

/* This is a column of the local table's primary key. */
typedef struct HtableKeyColumn
{
	const char *name;			/* It is quoted. */
	int			place;			/* This is its index in mrel->keys. */
	Oid			type;
	Oid			equals;
	Oid			greater;
} HtableKeyColumn;

/* Returns them in the order of the index.  Errors: 42P16 where the row key is not the primary key. */
extern HtableKeyColumn *htable_mirror_rel_key(const HtableMirrorRel *mrel);

/* Returns "l.key = h.key AND …".  Errors: 42P16. */
extern char *htable_mirror_rel_same_key(const HtableMirrorRel *mrel);

/* Tells whether equal values of the key have equal bytes in PostgreSQL. */
extern bool htable_key_has_one_image(const HtableMirrorRel *mrel);

/* Tells whether no two row keys decode to equal values. */
extern bool htable_spellings_are_impossible(const HtableMirrorRel *mrel);

/* Returns a number that changes with the way in which rows are decoded. */
extern uint64 htable_mirror_rel_declaration(const HtableMirrorRel *mrel);

/* Returns a number that changes whenever rows may come to differ although the WAL does not tell. */
extern uint64 htable_mirror_rel_basis(const HtableMirrorRel *mrel, uint64 source);

/* ---- mirror_sql.c: statements over rows, and their errors ---- */

/* These tell whether an error is no row's fault, may pass without a change of its row, or comes from other rows. */
extern bool htable_error_is_transient(const ErrorData *error);
extern bool htable_error_may_pass(const ErrorData *error);
extern bool htable_error_is_conflict(const ErrorData *error);
extern bool htable_error_is_duplicate(const ErrorData *error);

/*
 * Runs work in a subtransaction, which is rolled back if it returns false or fails.  An error
 * that a row may have caused is returned; others are raised.
 */
extern ErrorData *htable_mirror_try(bool (*work) (void *arg), void *arg);

/* These return "prefix a, prefix b" and the test that "l" and "h" differ, for some indexes of mrel->columns. */
extern char *htable_mirror_column_list(const HtableMirrorRel *mrel, const char *prefix, const Bitmapset *columns);
extern char *htable_mirror_differs(const HtableMirrorRel *mrel, const Bitmapset *columns);

/* Runs a statement to which the rows' tuples are the table "h"; returns the number of rows that it has changed. */
extern int64 htable_mirror_execute(const char *sql, const List *rows, TupleDesc desc);

typedef struct HtableQueryResult
{
	int			n;
	TupleDesc	desc;
	HeapTuple  *tuples;			/* They have no TOAST pointers. */
} HtableQueryResult;

/* Runs "SELECT columns FROM from" likewise.  htable_result_row tells of which row of "h" a tuple is made. */
extern HtableQueryResult htable_mirror_query(const char *columns, const char *from, const List *rows, TupleDesc desc);
extern HtableMirrorRow *htable_result_row(const HtableQueryResult *result, int i, const List *rows);

/* Copies the result of SPI into the context, and finishes SPI. */
extern HtableQueryResult htable_mirror_take_result(MemoryContext context);

/* ---- mirror_read.c: rows of HBase, decoded ---- */

typedef struct HtableReader
{
	const HtableMirrorRel *mrel;
	HtableDecoder *decoder;
	HtableUnplanned *table;		/* The open read; NULL if the reader only converts keys. */
	rc_error	failure;		/* A worker's read has ended with this; the status is RC_OK otherwise. */
	List	   *attnos;			/* These first ones of mrel->attnos are decoded. */
	TupleTableSlot *slot;
	Datum	   *values;			/* These are of the current row, as mrel->columns. */
	bool	   *nulls;
} HtableReader;

typedef enum HtableReadDepth
{
	HTABLE_READ_EXISTENCE,		/* Rows get no tuple. */
	HTABLE_READ_KEYS,			/* Their tuples have mrel->keys. */
	HTABLE_READ_ROWS
} HtableReadDepth;

typedef struct HtableRowBatch
{
	List	   *rows;			/* These are the HtableMirrorRow that exist, in key order. */
	bool		is_complete;	/* Otherwise the batch is full, or the read has failed. */
	const rc_error *failure;	/* Only a worker gets failures that may concern one region or row. */
} HtableRowBatch;

/* Returns the row keys that the foreign table shows. */
extern HtableRangeSet *htable_mirror_rel_all_keys(const HtableMirrorRel *mrel);

/* Returns the row keys of the ranges that are greater than a key, which may be empty. */
extern HtableRangeSet *htable_ranges_after(const HtableRangeSet *ranges, rc_bytes key);

/* A reader ends with the current memory context. */
extern HtableReader *htable_reader_open(const HtableMirrorRel *mrel, const HtableRangeSet *ranges, uint64 limit,
										HtableReadDepth depth, bool any_order);
extern const rc_row *htable_reader_next(HtableReader *reader);

/* Makes it the current row, in the current memory context.  False means that the foreign table leaves it out. */
extern bool htable_reader_decode(HtableReader *reader, const rc_row *row);

/* Tells whether the current row's key columns encode to other bytes than `key`.  Errors: those of encoding. */
extern bool htable_reader_is_spelling(const HtableReader *reader, rc_bytes key);

/* Reads up to so many rows (0: any number), and no more than fit into memory.  A row that does not decode has an error. */
extern HtableRowBatch htable_mirror_read(const HtableMirrorRel *mrel, const HtableRangeSet *ranges, int limit, HtableReadDepth depth);
extern void htable_mirror_raise(const HtableMirrorRel *mrel, const rc_error *failure) pg_attribute_noreturn();

/* Gives rows that are gone the tuple of their key, unless that does not decode. */
extern void htable_mirror_decode_keys(const HtableMirrorRel *mrel, const List *rows);

/* Returns the row key of each tuple of mrel->keys; it is empty where the columns cannot be encoded. */
extern rc_bytes *htable_mirror_encode_keys(const HtableMirrorRel *mrel, HeapTuple *tuples, int n);

/* Sorts keys, and leaves each once; returns how many are left. */
extern int	htable_mirror_sort_keys(rc_bytes *keys, int n);

/* Reads the rows of keys that are sorted. */
extern HtableRowBatch htable_mirror_get(const HtableMirrorRel *mrel, const rc_bytes *keys, int n, HtableReadDepth depth);

/* A key that the batch covers, and for which it has no row (NULL), does not exist. */
extern HtableMirrorRow *htable_batch_find(const HtableRowBatch *batch, rc_bytes key);
extern bool htable_batch_covers(const HtableRowBatch *batch, rc_bytes key);

/* ---- mirror_swap.c: unique values that rows have exchanged ---- */

/* These are tried in this order. */
typedef enum HtableSwapWay
{
	HTABLE_SWAP_AT_ONCE,		/* One statement sets the new values, which a deferrable constraint allows. */
	HTABLE_SWAP_BY_NULLS,
	HTABLE_SWAP_BY_DELETING,
	HTABLE_SWAP_WAYS
} HtableSwapWay;

/* Makes these rows give up their unique values.  Returns false if this way does not fit the table. */
extern bool htable_swap_vacate(const HtableMirrorRel *mrel, const List *rows, HtableSwapWay way);

/* Returns the rows that take a unique value from another of the returned rows, as far as the values' bytes tell. */
extern List *htable_swap_closed_rows(const HtableMirrorRel *mrel, const List *rows);

/* ---- mirror_write.c: rows -> the local table ---- */

/* Writes the rows that have a tuple, and gives those that fail an error.  Returns how many differed. */
extern int64 htable_mirror_write(const HtableMirrorRel *mrel, const List *rows);

/* ---- mirror_errors.c: the table htable_mirror_failures, of rows that are set aside ---- */

/* So many rows are retried together, and so can exchange their unique values. */
#define HTABLE_RETRY_ROWS	100000

typedef enum HtableRetry
{
	HTABLE_RETRY_ON_CHANGE = 'c',
	HTABLE_RETRY_SOON = 's',	/* Its failure depends on other rows or objects. */
	HTABLE_RETRY_ALONE = 'a'	/* It was one of the rows of a transaction whose COMMIT failed. */
} HtableRetry;

typedef struct HtableFailure
{
	uint64		hash;
	rc_bytes	key;
	const char *error;			/* It begins with the SQLSTATE. */
	TimestampTz failed_at;
	HtableRetry retry;
} HtableFailure;

/* Sets aside the rows that have an error, and forgets earlier errors of the others.  Before version 1.3 it raises the error. */
extern void htable_failures_update(HtableMirrorRel *mrel, const List *rows);

/*
 * Returns up to so many HtableFailure behind a hash.  With `automatic` they are only those that are
 * retried by themselves, and one with HTABLE_RETRY_ALONE is returned without others.
 */
extern List *htable_failures_read(Oid local, uint64 after, int limit, bool automatic);
extern void htable_failures_clear(Oid local);
extern void htable_failure_raise(const HtableFailure *failure) pg_attribute_noreturn();

/* Returns the number of rows that are set aside, and tells a session in a WARNING that there are some. */
extern int64 htable_failures_count(Oid local);
extern void htable_failures_warn(Oid local);

/* ---- mirror_spellings.c: row keys that are not the encoding of their value, as "007" for 7 ---- */

/* Remembers the spellings among rows that exist, before they are written, and forgets those of rows that are gone. */
extern void htable_spellings_update(const HtableMirrorRel *mrel, const List *rows);
extern void htable_spellings_forget(const HtableMirrorRel *mrel, HeapTuple tuple, rc_bytes key);

/* Returns NULL before version 1.3.  A first copy adds the reader's current row to it, which it cannot have yet. */
extern Relation htable_spellings_open(void);
extern void htable_spellings_add_new(const HtableMirrorRel *mrel, Relation table, const HtableReader *reader, rc_bytes key);

/* Returns for each tuple of mrel->keys, as the local table stores it, a list of its spellings (rc_bytes). */
extern List **htable_spellings_find(const HtableMirrorRel *mrel, HeapTuple *tuples, int n);
extern void htable_spellings_clear(Oid local);

/* ---- mirror_rows.c ---- */

/*
 * Brings the local table up to date with these rows, and sets aside those that fail.  Returns the
 * HtableMirrorRow that are gone, but could not be deleted since a region does not answer.
 */
extern List *htable_mirror_apply(HtableMirrorRel *mrel, List *rows);

/* As htable_regions_list, for the mirror's HBase table. */
extern HtableRegions htable_mirror_regions(const HtableMirrorRel *mrel, int patience);

/* Reads the rows of sorted keys again, which it uses up, and applies them.  Returns the keys (rc_bytes) that could not be read. */
extern List *htable_mirror_refresh(HtableMirrorRel *mrel, rc_bytes *keys, int n);

/* Reads these HtableFailure again.  Returns false if a region was silent. */
extern bool htable_failures_retry(HtableMirrorRel *mrel, const List *failures);

/* ---- mirror_copy.c ---- */

/*
 * Fills a table of htable_mirror_rel_create.  If an event trigger has changed it, it stays empty, and the
 * result is -1.
 */
extern int64 htable_mirror_rel_copy(const HtableMirrorRel *mrel);

/* ---- mirror_compare.c ---- */

/* Has the workers compare these keys, or with NULL all of them anew.  It needs only the mirror's lock. */
extern void htable_comparison_request(HtableMirror *mirror, HtableRangeSet *ranges);

/* Requests the comparison that a changed basis or the interval calls for. */
extern void htable_comparison_check_due(const HtableMirrorRel *mrel);

/* Makes one step of a requested comparison.  Returns the rows that it has looked at; -1 means that a region is silent. */
extern int	htable_comparison_step(HtableMirrorRel *mrel);

/* Tells whether a comparison of all rows is closing a gap. */
extern bool htable_comparison_closes_gap(Oid local);

/* Compares all rows in this transaction.  With `is_first` it fails when it has set aside too many rows. */
extern void htable_comparison_run(HtableMirrorRel *mrel, bool is_first);

/* Notes that all rows have just been read. */
extern void htable_comparison_note_complete(const HtableMirrorRel *mrel);

/* Reads all rows that are set aside again, in this transaction. */
extern void htable_comparison_retry_all(HtableMirrorRel *mrel);

#endif							/* HTABLE_MIRROR_ROWS_H */
