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
#define SPLIT_FACTOR	8

/* Maximum retries of conflicting rows within one batch; retrying stops earlier if no row succeeds. */
#define MAX_CONFLICT_RETRIES	3

/* Maximum attempts to swap unique values; each attempt leaves out the rows that failed in the previous one. */
#define MAX_SWAP_ATTEMPTS	16

/* Number of retried rows from which all are first tried as one swap, since splitting their statement is slow. */
#define BULK_SWAP_MIN_ROWS	100

typedef struct Writer
{
	const HtableMirrorRel *mrel;
	const char *target;			/* from htable_mirror_rel_target */
	const char *same_key;		/* join condition from htable_mirror_rel_same_key */
	Bitmapset  *all;			/* all indexes into mrel->columns */
	Bitmapset  *watched;		/* columns of UPDATE OF triggers, set only if they change; NULL if none */
} Writer;

/* Rows that are written in one subtransaction.  They either all exist in HBase, or are all to be deleted. */
typedef struct WriteAttempt
{
	const Writer *writer;
	List	   *rows;
	HtableSwapMethod method;	/* method of swapping unique values, if the attempt is a swap */
	bool		fits;			/* that method can be used for this table */
	int64		changed;
} WriteAttempt;

/* ---- which columns an UPDATE names ---- */

static Bitmapset *
add_watched(const Writer *writer, Bitmapset *watched, Relation part, const Trigger *trigger)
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
find_watched(const Writer *writer)
{
	List	   *parts = htable_mirror_rel_partitions(writer->mrel);
	Bitmapset  *watched = NULL;
	ListCell   *lc;

	foreach(lc, parts)
	{
		Relation	part = relation_open(lfirst_oid(lc), RowExclusiveLock);

		for (int i = 0; part->trigdesc != NULL && i < part->trigdesc->numtriggers; i++)
			watched = add_watched(writer, watched, part, &part->trigdesc->triggers[i]);
		relation_close(part, NoLock);
	}
	return watched;
}

/* ---- statements ---- */

/* Runs a MERGE that updates the columns in `set`, which may be NULL if all rows are new.  Returns the rows changed. */
static int64
merge_rows(const Writer *writer, const List *rows, const Bitmapset *set, bool inserts)
{
	const HtableMirrorRel *mrel = writer->mrel;
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfo(&sql, "MERGE INTO %s USING h ON %s", writer->target, writer->same_key);
	if (set != NULL)
		appendStringInfo(&sql, " WHEN MATCHED AND %s THEN UPDATE SET (%s) = ROW(%s)",
						 htable_mirror_differs(mrel, writer->all),
						 htable_mirror_column_list(mrel, "", set), htable_mirror_column_list(mrel, "h.", set));
	if (inserts)
		appendStringInfo(&sql, " WHEN NOT MATCHED THEN INSERT (%s) VALUES (%s)",
						 htable_mirror_column_list(mrel, "", writer->all),
						 htable_mirror_column_list(mrel, "h.", writer->all));
	return htable_mirror_execute(sql.data, rows, mrel->columns);
}

/* Rows that can be written with one statement, because the same columns are to be set. */
typedef struct RowGroup
{
	Bitmapset  *set;			/* columns to update; NULL if the rows are new */
	List	   *rows;
} RowGroup;

/*
 * Returns a boolean array for each row that differs: whether the row is new, then whether each watched column differs.
 */
static HtableQueryResult
query_changes(const Writer *writer, const List *rows)
{
	StringInfoData flags;

	initStringInfo(&flags);
	appendStringInfoString(&flags, "ARRAY[l.tableoid IS NULL");
	for (int i = bms_next_member(writer->watched, -1); i >= 0; i = bms_next_member(writer->watched, i))
		appendStringInfo(&flags, ", %s", htable_mirror_differs(writer->mrel, bms_make_singleton(i)));
	appendStringInfoChar(&flags, ']');
	return htable_mirror_query(flags.data, psprintf("h LEFT JOIN %s ON %s WHERE l.tableoid IS NULL OR %s",
													writer->target, writer->same_key,
													htable_mirror_differs(writer->mrel, writer->all)),
							   rows, writer->mrel->columns);
}

static Bitmapset *
columns_to_set(const Writer *writer, HeapTuple tuple, TupleDesc desc)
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
add_to_group(List *groups, Bitmapset *set, HtableMirrorRow *row)
{
	RowGroup   *group;
	ListCell   *lc;

	foreach(lc, groups)
	{
		group = lfirst(lc);
		if (!bms_equal(group->set, set))
			continue;
		group->rows = lappend(group->rows, row);
		return groups;
	}
	group = palloc(sizeof(RowGroup));
	*group = (RowGroup) {set, list_make1(row)};
	return lappend(groups, group);
}

static int64
merge_by_changed_columns(const Writer *writer, const List *rows)
{
	HtableQueryResult changes = query_changes(writer, rows);
	List	   *groups = NIL;
	int64		changed = 0;
	ListCell   *lc;

	for (int i = 0; i < changes.n; i++)
		groups = add_to_group(groups, columns_to_set(writer, changes.tuples[i], changes.desc),
							  htable_result_row(&changes, i, rows));
	foreach(lc, groups)
	{
		const RowGroup *group = lfirst(lc);

		changed += merge_rows(writer, group->rows, group->set, group->set == NULL);
	}
	return changed;
}

static bool
write_attempt(void *arg)
{
	WriteAttempt *attempt = arg;
	const Writer *writer = attempt->writer;

	Assert(((HtableMirrorRow *) linitial(attempt->rows))->exists ==
		   ((HtableMirrorRow *) llast(attempt->rows))->exists);
	if (!((HtableMirrorRow *) linitial(attempt->rows))->exists)
		attempt->changed = htable_mirror_execute(psprintf("DELETE FROM %s USING h WHERE %s",
														  writer->target, writer->same_key),
												 attempt->rows, writer->mrel->keys);
	else if (writer->watched != NULL)
		attempt->changed = merge_by_changed_columns(writer, attempt->rows);
	else
		attempt->changed = merge_rows(writer, attempt->rows, writer->all, true);
	return true;
}

/* ---- rows that fail ---- */

/* Runs write_attempt in its own memory context, since there may be a failed statement for every row. */
static bool
write_in_scratch(void *arg)
{
	MemoryContextSwitchTo(AllocSetContextCreate(CurTransactionContext, "htable_fdw mirror statement",
												ALLOCSET_DEFAULT_SIZES));
	write_attempt(arg);
	MemoryContextDelete(MemoryContextSwitchTo(CurTransactionContext));
	return true;
}

/* Writes the rows, splitting them recursively after an error until single rows fail.  Returns the rows changed. */
static int64
write_or_split(const Writer *writer, List *rows)
{
	WriteAttempt attempt = {writer, rows};
	int			n = list_length(rows);
	int			size = (n + SPLIT_FACTOR - 1) / SPLIT_FACTOR;
	ErrorData  *error = n > 0 ? htable_mirror_try(write_in_scratch, &attempt) : NULL;
	int64		changed = 0;

	if (n == 1)
		((HtableMirrorRow *) linitial(rows))->error = error;
	if (error == NULL || n == 1)
		return error == NULL ? attempt.changed : 0;
	for (int from = 0; from < n; from += size)
	{
		List	   *part = NIL;

		for (int i = from; i < Min(from + size, n); i++)
			part = lappend(part, list_nth(rows, i));
		changed += write_or_split(writer, part);
	}
	return changed;
}

static int64
write_round(const Writer *writer, const List *rows)
{
	List	   *gone = NIL;
	List	   *existing = NIL;
	int64		changed;
	ListCell   *lc;

	foreach(lc, rows)
	{
		HtableMirrorRow *row = lfirst(lc);

		row->error = NULL;
		if (row->exists)
			existing = lappend(existing, row);
		else
			gone = lappend(gone, row);
	}
	changed = write_or_split(writer, gone);
	return changed + write_or_split(writer, existing);
}

/* Returns the rows with a tuple whose error satisfies `is_of_kind`, or that have no error if `is_of_kind` is NULL. */
static List *
rows_with(const List *rows, bool (*is_of_kind) (const ErrorData *error))
{
	List	   *found = NIL;
	ListCell   *lc;

	foreach(lc, rows)
	{
		HtableMirrorRow *row = lfirst(lc);

		if (row->tuple != NULL &&
			(is_of_kind == NULL ? row->error == NULL : row->error != NULL && is_of_kind(row->error)))
			found = lappend(found, row);
	}
	return found;
}

/* ---- rows that swap unique values ---- */

static bool
swap_attempt(void *arg)
{
	WriteAttempt *attempt = arg;

	attempt->fits = htable_swap_free_values(attempt->writer->mrel, attempt->rows, attempt->method);
	if (!attempt->fits)
		return false;
	write_round(attempt->writer, attempt->rows);
	attempt->changed = list_length(attempt->rows);
	return list_length(rows_with(attempt->rows, NULL)) == list_length(attempt->rows);
}

/*
 * Frees the rows' unique values, and then writes the rows.  A row that still fails must keep its old values, so
 * the attempt is rolled back and repeated without it.  Attempts work on copies, to preserve the rows' errors.
 */
static int64
swap_values(const Writer *writer, const List *rows, HtableSwapMethod method)
{
	HtableMirrorRow *copies = palloc(sizeof(HtableMirrorRow) * list_length(rows));
	WriteAttempt attempt = {writer,.method = method};
	ListCell   *lc;

	foreach(lc, rows)
	{
		copies[foreach_current_index(lc)] = *(HtableMirrorRow *) lfirst(lc);
		if (((HtableMirrorRow *) lfirst(lc))->exists)
			attempt.rows = lappend(attempt.rows, &copies[foreach_current_index(lc)]);
	}
	for (int tries = 0; tries < MAX_SWAP_ATTEMPTS && list_length(attempt.rows) > 1; tries++)
	{
		List	   *written;

		if (htable_mirror_try(swap_attempt, &attempt) != NULL)
		{
			/* The error of a single statement does not identify the row that caused it. */
			written = method == HTABLE_SWAP_AT_ONCE ? htable_swap_cyclic_rows(writer->mrel, attempt.rows) : NIL;
			if (list_length(written) == list_length(attempt.rows))
				break;
		}
		else
			written = attempt.fits ? rows_with(attempt.rows, NULL) : NIL;
		if (list_length(written) < list_length(attempt.rows))
		{
			/* Drop all rows that depend on a stuck row at once; otherwise each attempt would drop only one. */
			attempt.rows = tries == 1 && written != NIL ? htable_swap_cyclic_rows(writer->mrel, written) : written;
			continue;
		}
		foreach(lc, written)
			((HtableMirrorRow *) list_nth(rows, (int) ((HtableMirrorRow *) lfirst(lc) - copies)))->error = NULL;
		return attempt.changed;
	}
	return 0;
}

static bool
bulk_swap_attempt(void *arg)
{
	WriteAttempt *attempt = arg;

	attempt->fits = htable_swap_free_values(attempt->writer->mrel, attempt->rows, attempt->method);
	return attempt->fits && write_attempt(attempt);
}

/* Writes all rows or none, swapping unique values if necessary.  Returns the number of rows, or 0 on failure. */
static int64
swap_all(const Writer *writer, List *rows)
{
	WriteAttempt attempt = {writer, rows};
	ErrorData  *error;
	ListCell   *lc;

	foreach(lc, rows)
		if (!((HtableMirrorRow *) lfirst(lc))->exists)
			return 0;
	error = htable_mirror_try(write_in_scratch, &attempt);
	for (int method = 0; method < HTABLE_SWAP_METHOD_COUNT && error != NULL && htable_error_is_duplicate(error);
		 method++)
	{
		attempt.method = (HtableSwapMethod) method;
		if (htable_mirror_try(bulk_swap_attempt, &attempt) == NULL && attempt.fits)
			error = NULL;
	}
	return error == NULL ? list_length(rows) : 0;
}

int64
htable_mirror_write(const HtableMirrorRel *mrel, const List *rows)
{
	Writer		writer = {
		mrel, htable_mirror_rel_target(mrel), htable_mirror_rel_same_key(mrel),
		bms_add_range(NULL, 0, mrel->columns->natts - 1)
	};
	List	   *left = rows_with(rows, NULL);
	int64		changed = 0;

	writer.watched = find_watched(&writer);
	if (mrel->is_retrying && list_length(left) >= BULK_SWAP_MIN_ROWS && (changed = swap_all(&writer, left)) > 0)
		return changed;
	for (int round = 0; left != NIL && round <= MAX_CONFLICT_RETRIES; round++)
	{
		int			before = list_length(left);

		changed += write_round(&writer, left);
		left = rows_with(left, htable_error_is_conflict);
		if (list_length(left) == before)
			break;
	}
	for (int method = 0; method < HTABLE_SWAP_METHOD_COUNT; method++)
		changed += swap_values(&writer, rows_with(left, htable_error_is_duplicate), (HtableSwapMethod) method);
	return changed;
}
