/*
 * mirror_write.c
 *		Writes rows of HBase into the local table, so that a failing row does not block the others.
 *
 * Rows are written with MERGE and DELETE, so that triggers, partitions and indexes work as usual.
 * Unchanged rows are skipped.  Deletes go first, since they free unique values.  A statement that
 * fails is split until each failing row is isolated.  Rows that conflict with other rows are
 * retried after the rest is written.
 */
#include "mirror_rows.h"

#include "access/relation.h"
#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"

/* Number of statements into which the rows of a failed statement are split. */
#define FAILED_STATEMENT_SPLIT_PARTS	8

/* Maximum retries of conflicting rows within one batch; retrying stops earlier if no row succeeds. */
#define MAX_CONFLICT_RETRIES_PER_BATCH	3

/* Maximum attempts to swap unique values; each attempt leaves out the rows that failed in the previous one. */
#define MAX_UNIQUE_SWAP_ATTEMPTS	16

/*
 * Minimum number of retried rows for first trying to write them all at once, as a swap of unique values, since
 * splitting their statement is slow.
 */
#define MIN_ROWS_TO_TRY_UNIQUE_SWAP_FIRST	100

typedef struct LocalTableWriter
{
	const HtableMirrorRel *mrel;
	const char *target;			/* from htable_mirror_local_table_sql */
	const char *same_key;		/* join condition from htable_mirror_key_join_sql */
	Bitmapset  *all;			/* all indexes into mrel->columns */
	Bitmapset  *watched;		/* columns of UPDATE OF triggers, set only if they change; NULL if none */
} LocalTableWriter;

/* Rows that are written in one subtransaction.  They either all exist in HBase, or are all to be deleted. */
typedef struct WriteAttempt
{
	const LocalTableWriter *writer;
	List	   *rows;
	HtableUniqueSwapMethod method;	/* method of swapping unique values, if the attempt is a swap */
	bool		fits;			/* `method` can be used for this table */
	int64		changed;
} WriteAttempt;

/* ---- which columns an UPDATE names ---- */

static Bitmapset *
add_update_of_trigger_columns(const LocalTableWriter *writer, Bitmapset *watched, Relation part, const Trigger *trigger)
{
	for (int i = 0; i < trigger->tgnattr; i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(part), trigger->tgattr[i] - 1);
		int			attno = SPI_fnumber(writer->mrel->columns, NameStr(column->attname));

		/* A generated column counts as updated with any column that it is made of. */
		if (column->attgenerated != '\0')
			watched = bms_add_members(watched, writer->all);
		else if (attno > 0)
			watched = bms_add_member(watched, attno - 1);
	}
	return watched;
}

/* Returns the columns of UPDATE OF triggers, which alone can notice that a column was set to its old value. */
static Bitmapset *
find_update_of_trigger_columns(const LocalTableWriter *writer)
{
	List	   *parts = htable_mirror_rel_partitions(writer->mrel);
	Bitmapset  *watched = NULL;

	foreach_oid(part_oid, parts)
	{
		Relation	part = relation_open(part_oid, RowExclusiveLock);

		if (part->trigdesc != NULL)
		{
			for (int i = 0; i < part->trigdesc->numtriggers; i++)
				watched = add_update_of_trigger_columns(writer, watched, part, &part->trigdesc->triggers[i]);
		}
		relation_close(part, NoLock);
	}
	return watched;
}

/* ---- statements ---- */

/* Runs a MERGE that updates the columns in `set`, which may be NULL if all rows are new.  Returns the rows changed. */
static int64
merge_rows_into_local_table(const LocalTableWriter *writer, const List *rows, const Bitmapset *set, bool inserts)
{
	const HtableMirrorRel *mrel = writer->mrel;
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfo(&sql, "MERGE INTO %s USING h ON %s", writer->target, writer->same_key);
	if (set != NULL)
		appendStringInfo(&sql, " WHEN MATCHED AND %s THEN UPDATE SET (%s) = ROW(%s)",
						 htable_mirror_rows_differ_sql(mrel, writer->all),
						 htable_mirror_column_list(mrel, "", set), htable_mirror_column_list(mrel, "h.", set));
	if (inserts)
		appendStringInfo(&sql, " WHEN NOT MATCHED THEN INSERT (%s) VALUES (%s)",
						 htable_mirror_column_list(mrel, "", writer->all),
						 htable_mirror_column_list(mrel, "h.", writer->all));
	return htable_execute_sql_over_rows(sql.data, rows, mrel->columns);
}

/* Rows that can be written with one statement, because the same columns are to be set. */
typedef struct SameColumnsRowGroup
{
	Bitmapset  *set;			/* columns to update; NULL if the rows are new */
	List	   *rows;
} SameColumnsRowGroup;

/*
 * Returns a boolean array for each row that differs: whether the row is new, then whether each watched column differs.
 */
static HtableQueryResult
query_changed_columns_per_row(const LocalTableWriter *writer, const List *rows)
{
	StringInfoData flags;

	initStringInfo(&flags);
	appendStringInfoString(&flags, "ARRAY[l.tableoid IS NULL");
	for (int i = bms_next_member(writer->watched, -1); i >= 0; i = bms_next_member(writer->watched, i))
		appendStringInfo(&flags, ", %s", htable_mirror_rows_differ_sql(writer->mrel, bms_make_singleton(i)));
	appendStringInfoChar(&flags, ']');
	return htable_query_over_rows(flags.data, psprintf("h LEFT JOIN %s ON %s WHERE l.tableoid IS NULL OR %s",
													   writer->target, writer->same_key,
													   htable_mirror_rows_differ_sql(writer->mrel, writer->all)),
								  rows, writer->mrel->columns);
}

static Bitmapset *
columns_to_set(const LocalTableWriter *writer, HeapTuple tuple, TupleDesc desc)
{
	bool		isnull;
	const bool *flag = (const bool *) ARR_DATA_PTR(DatumGetArrayTypeP(heap_getattr(tuple, 1, desc, &isnull)));
	Bitmapset  *set;

	if (*flag)
		return NULL;
	set = bms_difference(writer->all, writer->watched);
	for (int i = bms_next_member(writer->watched, -1); i >= 0; i = bms_next_member(writer->watched, i))
		if (*++flag)
			set = bms_add_member(set, i);
	return set;
}

static List *
add_row_to_column_set_group(List *groups, Bitmapset *set, HtableMirrorRow *row)
{
	SameColumnsRowGroup *added;

	foreach_ptr(SameColumnsRowGroup, group, groups)
	{
		if (!bms_equal(group->set, set))
			continue;
		group->rows = lappend(group->rows, row);
		return groups;
	}
	added = palloc(sizeof(SameColumnsRowGroup));
	*added = (SameColumnsRowGroup) {set, list_make1(row)};
	return lappend(groups, added);
}

static int64
merge_by_changed_columns(const LocalTableWriter *writer, const List *rows)
{
	HtableQueryResult changes = query_changed_columns_per_row(writer, rows);
	List	   *groups = NIL;
	int64		changed = 0;

	for (int i = 0; i < changes.n; i++)
		groups = add_row_to_column_set_group(groups, columns_to_set(writer, changes.tuples[i], changes.desc),
											 htable_source_row_of_result(&changes, i, rows));
	foreach_ptr(const SameColumnsRowGroup, group, groups)
		changed += merge_rows_into_local_table(writer, group->rows, group->set, group->set == NULL);
	return changed;
}

static bool
delete_or_merge_rows(void *arg)
{
	WriteAttempt *attempt = arg;
	const LocalTableWriter *writer = attempt->writer;

	Assert(((HtableMirrorRow *) linitial(attempt->rows))->exists ==
		   ((HtableMirrorRow *) llast(attempt->rows))->exists);
	if (!((HtableMirrorRow *) linitial(attempt->rows))->exists)
		attempt->changed = htable_execute_sql_over_rows(psprintf("DELETE FROM %s USING h WHERE %s",
																 writer->target, writer->same_key),
														attempt->rows, writer->mrel->keys);
	else if (writer->watched != NULL)
		attempt->changed = merge_by_changed_columns(writer, attempt->rows);
	else
		attempt->changed = merge_rows_into_local_table(writer, attempt->rows, writer->all, true);
	return true;
}

/* ---- rows that fail ---- */

/* Runs delete_or_merge_rows in its own memory context, since there may be a failed statement for every row. */
static bool
write_rows_in_temp_context(void *arg)
{
	MemoryContextSwitchTo(AllocSetContextCreate(CurTransactionContext, "htable_fdw mirror statement",
												ALLOCSET_DEFAULT_SIZES));
	delete_or_merge_rows(arg);
	MemoryContextDelete(MemoryContextSwitchTo(CurTransactionContext));
	return true;
}

/* Writes the rows, splitting them recursively after an error until single rows fail.  Returns the rows changed. */
static int64
write_rows_splitting_on_error(const LocalTableWriter *writer, List *rows)
{
	WriteAttempt attempt = {writer, rows};
	int			n = list_length(rows);
	int			size = (n + FAILED_STATEMENT_SPLIT_PARTS - 1) / FAILED_STATEMENT_SPLIT_PARTS;
	ErrorData  *error;
	int64		changed = 0;

	if (n == 0)
		return 0;
	error = htable_try_catching_row_error(write_rows_in_temp_context, &attempt);
	if (n == 1)
		((HtableMirrorRow *) linitial(rows))->error = error;
	if (error == NULL)
		return attempt.changed;
	if (n == 1)
		return 0;
	for (int from = 0; from < n; from += size)
	{
		List	   *part = NIL;

		for (int i = from; i < Min(from + size, n); i++)
			part = lappend(part, list_nth(rows, i));
		changed += write_rows_splitting_on_error(writer, part);
	}
	return changed;
}

/* Returns the rows that HBase has, and sets *gone to the others.  Clears the errors of all. */
static List *
split_off_deleted_rows(const List *rows, List **gone)
{
	List	   *existing = NIL;

	*gone = NIL;
	foreach_ptr(HtableMirrorRow, row, rows)
	{
		row->error = NULL;
		if (row->exists)
			existing = lappend(existing, row);
		else
			*gone = lappend(*gone, row);
	}
	return existing;
}

static int64
write_deletes_then_upserts(const LocalTableWriter *writer, const List *rows)
{
	List	   *gone;
	List	   *existing = split_off_deleted_rows(rows, &gone);
	int64		changed = write_rows_splitting_on_error(writer, gone);

	return changed + write_rows_splitting_on_error(writer, existing);
}

/* Returns the rows with a tuple whose error satisfies `is_of_kind`, or that have no error if `is_of_kind` is NULL. */
static List *
rows_with_error_kind(const List *rows, bool (*is_of_kind) (const ErrorData *error))
{
	List	   *found = NIL;

	foreach_ptr(HtableMirrorRow, row, rows)
	{
		bool		matches;

		if (row->tuple == NULL)
			continue;
		if (is_of_kind == NULL)
			matches = row->error == NULL;
		else
			matches = row->error != NULL && is_of_kind(row->error);
		if (matches)
			found = lappend(found, row);
	}
	return found;
}

/*
 * Gives the error of the failed COMMIT to the rows that it would have changed.  The others fire no row trigger, and are
 * current.  They are common, since a key arrives both from the outbox and by replication.
 */
static void
fail_rows_that_differ(const LocalTableWriter *writer, const List *rows)
{
	List	   *gone;
	List	   *existing = split_off_deleted_rows(rows, &gone);
	HtableQueryResult merged = query_changed_columns_per_row(writer, existing);
	HtableQueryResult deleted = htable_query_over_rows("true",
													   psprintf("h JOIN %s ON %s", writer->target, writer->same_key),
													   gone, writer->mrel->keys);

	for (int i = 0; i < merged.n; i++)
		htable_source_row_of_result(&merged, i, existing)->error = writer->mrel->commit_error;
	for (int i = 0; i < deleted.n; i++)
		htable_source_row_of_result(&deleted, i, gone)->error = writer->mrel->commit_error;
}

/* ---- rows that swap unique values ---- */

static bool
try_swap_of_unique_values(void *arg)
{
	WriteAttempt *attempt = arg;

	attempt->fits = htable_release_unique_values(attempt->writer->mrel, attempt->rows, attempt->method);
	if (!attempt->fits)
		return false;
	write_deletes_then_upserts(attempt->writer, attempt->rows);
	attempt->changed = list_length(attempt->rows);
	return list_length(rows_with_error_kind(attempt->rows, NULL)) == list_length(attempt->rows);
}

/*
 * Frees the rows' unique values, and then writes the rows.  A row that still fails must keep its old values, so
 * the attempt is rolled back and repeated without it.  Attempts work on copies, to preserve the rows' errors.
 */
static int64
write_swapping_unique_values(const LocalTableWriter *writer, const List *rows, HtableUniqueSwapMethod method)
{
	HtableMirrorRow *copies = palloc(sizeof(HtableMirrorRow) * list_length(rows));
	WriteAttempt attempt = {writer,.method = method};

	foreach_ptr(HtableMirrorRow, row, rows)
	{
		copies[foreach_current_index(row)] = *row;
		if (row->exists)
			attempt.rows = lappend(attempt.rows, &copies[foreach_current_index(row)]);
	}
	for (int tries = 0; tries < MAX_UNIQUE_SWAP_ATTEMPTS && list_length(attempt.rows) > 1; tries++)
	{
		List	   *written = NIL;

		if (htable_try_catching_row_error(try_swap_of_unique_values, &attempt) != NULL)
		{
			/* The error of a single statement does not identify the row that caused it. */
			if (method == HTABLE_SWAP_AT_ONCE)
				written = htable_rows_swapping_unique_values(writer->mrel, attempt.rows);
			if (list_length(written) == list_length(attempt.rows))
				break;
		}
		else if (attempt.fits)
			written = rows_with_error_kind(attempt.rows, NULL);
		if (list_length(written) < list_length(attempt.rows))
		{
			/*
			 * Drop at once all rows that need a value which another row cannot give up; otherwise each attempt would
			 * drop only one.
			 */
			if (tries == 1 && written != NIL)
				written = htable_rows_swapping_unique_values(writer->mrel, written);
			attempt.rows = written;
			continue;
		}
		foreach_ptr(HtableMirrorRow, row, written)
			((HtableMirrorRow *) list_nth(rows, (int) (row - copies)))->error = NULL;
		return attempt.changed;
	}
	return 0;
}

static bool
try_swap_of_all_rows(void *arg)
{
	WriteAttempt *attempt = arg;

	attempt->fits = htable_release_unique_values(attempt->writer->mrel, attempt->rows, attempt->method);
	return attempt->fits && delete_or_merge_rows(attempt);
}

/* Writes all rows or none, swapping unique values if necessary.  Returns the number of rows, or 0 on failure. */
static int64
write_all_or_none_with_swap(const LocalTableWriter *writer, List *rows)
{
	WriteAttempt attempt = {writer, rows};
	ErrorData  *error;

	foreach_ptr(HtableMirrorRow, row, rows)
		if (!row->exists)
			return 0;
	error = htable_try_catching_row_error(write_rows_in_temp_context, &attempt);
	for (int method = 0; method < HTABLE_SWAP_METHOD_COUNT && error != NULL && htable_error_is_duplicate(error);
		 method++)
	{
		attempt.method = (HtableUniqueSwapMethod) method;
		if (htable_try_catching_row_error(try_swap_of_all_rows, &attempt) == NULL && attempt.fits)
			error = NULL;
	}
	return error == NULL ? list_length(rows) : 0;
}

int64
htable_mirror_write_local_rows(const HtableMirrorRel *mrel, const List *rows)
{
	LocalTableWriter		writer = {
		mrel, htable_mirror_local_table_sql(mrel), htable_mirror_key_join_sql(mrel),
		bms_add_range(NULL, 0, mrel->columns->natts - 1)
	};
	List	   *left = rows_with_error_kind(rows, NULL);
	int64		changed = 0;

	if (mrel->commit_error != NULL)
	{
		fail_rows_that_differ(&writer, left);
		return 0;
	}
	writer.watched = find_update_of_trigger_columns(&writer);
	if (mrel->is_retrying && list_length(left) >= MIN_ROWS_TO_TRY_UNIQUE_SWAP_FIRST &&
		(changed = write_all_or_none_with_swap(&writer, left)) > 0)
		return changed;
	for (int round = 0; left != NIL && round <= MAX_CONFLICT_RETRIES_PER_BATCH; round++)
	{
		int			before = list_length(left);

		changed += write_deletes_then_upserts(&writer, left);
		left = rows_with_error_kind(left, htable_error_is_conflict);
		if (list_length(left) == before)
			break;
	}
	for (int method = 0; method < HTABLE_SWAP_METHOD_COUNT; method++)
		changed += write_swapping_unique_values(&writer, rows_with_error_kind(left, htable_error_is_duplicate),
												(HtableUniqueSwapMethod) method);
	return changed;
}
