/*
 * mirror_write.c
 *		Writes rows of HBase into the local table, so that one that fails keeps no other out.
 *
 * MERGE and DELETE write them, so that triggers, partitions and indexes work as ever.  A row that
 * is the same is left alone.  Deletes go first, since they free unique values.  A statement that
 * fails is divided until the failing rows stand alone.  Those that conflict with other rows are
 * tried again when the rest is written.
 */
#include "mirror_rows.h"

#include "access/relation.h"
#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"

/* A statement that fails is divided into so many. */
#define PARTS			8

/* Conflicting rows are tried again so often, as long as some succeed. */
#define MOST_ROUNDS		3

/* An exchange of values is given up when it has had to leave out rows so often. */
#define MOST_EXCHANGES	16

/* So many rows that have failed before are first tried as one exchange, since dividing them takes long. */
#define MANY_ROWS		100

typedef struct Writer
{
	const HtableMirrorRel *mrel;
	const char *target;
	const char *same_key;
	Bitmapset  *all;			/* These sets have indexes of mrel->columns. */
	Bitmapset  *watched;		/* These columns are set only where they change; NULL means that no trigger asks. */
} Writer;

/* These rows are written in one subtransaction.  Either all of them exist, or none. */
typedef struct Attempt
{
	const Writer *writer;
	List	   *rows;
	HtableSwapWay way;			/* This is the way of an exchange. */
	bool		fits;			/* That way fits the table. */
	int64		changed;
} Attempt;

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

/* Only a trigger with UPDATE OF can tell whether a column was set to the value that it had. */
static Bitmapset *
find_watched(const Writer *writer)
{
	List	   *parts = htable_mirror_rel_parts(writer->mrel);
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

/* `set` may be NULL for rows that the table lacks. */
static int64
merge_rows(const Writer *writer, const List *rows, const Bitmapset *set, bool inserts)
{
	const HtableMirrorRel *mrel = writer->mrel;
	StringInfoData sql;

	initStringInfo(&sql);
	appendStringInfo(&sql, "MERGE INTO %s USING h ON %s", writer->target, writer->same_key);
	if (set != NULL)
		appendStringInfo(&sql, " WHEN MATCHED AND %s THEN UPDATE SET (%s) = ROW(%s)", htable_mirror_differs(mrel, writer->all),
						 htable_mirror_column_list(mrel, "", set), htable_mirror_column_list(mrel, "h.", set));
	if (inserts)
		appendStringInfo(&sql, " WHEN NOT MATCHED THEN INSERT (%s) VALUES (%s)",
						 htable_mirror_column_list(mrel, "", writer->all), htable_mirror_column_list(mrel, "h.", writer->all));
	return htable_mirror_execute(sql.data, rows, mrel->columns);
}

/* These rows need the same statement. */
typedef struct SameStatement
{
	Bitmapset  *set;			/* NULL means that they are new. */
	List	   *rows;
} SameStatement;

/* Finds the rows that differ.  An array tells whether each is new, and then which watched columns differ. */
static HtableQueryResult
query_changes(const Writer *writer, const List *rows)
{
	StringInfoData flags;

	initStringInfo(&flags);
	appendStringInfoString(&flags, "ARRAY[l.tableoid IS NULL");
	for (int i = bms_next_member(writer->watched, -1); i >= 0; i = bms_next_member(writer->watched, i))
		appendStringInfo(&flags, ", %s", htable_mirror_differs(writer->mrel, bms_make_singleton(i)));
	appendStringInfoChar(&flags, ']');
	return htable_mirror_query(flags.data, psprintf("h LEFT JOIN %s ON %s WHERE l.tableoid IS NULL OR %s", writer->target, writer->same_key,
													htable_mirror_differs(writer->mrel, writer->all)), rows, writer->mrel->columns);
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
	SameStatement	   *group;
	ListCell   *lc;

	foreach(lc, groups)
	{
		group = lfirst(lc);
		if (!bms_equal(group->set, set))
			continue;
		group->rows = lappend(group->rows, row);
		return groups;
	}
	group = palloc(sizeof(SameStatement));
	*group = (SameStatement) {set, list_make1(row)};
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
		groups = add_to_group(groups, columns_to_set(writer, changes.tuples[i], changes.desc), htable_result_row(&changes, i, rows));
	foreach(lc, groups)
	{
		const SameStatement *group = lfirst(lc);

		changed += merge_rows(writer, group->rows, group->set, group->set == NULL);
	}
	return changed;
}

static bool
write_attempt(void *arg)
{
	Attempt    *attempt = arg;
	const Writer *writer = attempt->writer;

	if (!((HtableMirrorRow *) linitial(attempt->rows))->exists)
		attempt->changed = htable_mirror_execute(psprintf("DELETE FROM %s USING h WHERE %s", writer->target, writer->same_key),
												 attempt->rows, writer->mrel->keys);
	else if (writer->watched != NULL)
		attempt->changed = merge_by_changed_columns(writer, attempt->rows);
	else
		attempt->changed = merge_rows(writer, attempt->rows, writer->all, true);
	return true;
}

/* ---- rows that fail ---- */

/* What a failed statement has allocated is freed, since there may be one for each row. */
static bool
write_in_scratch(void *arg)
{
	MemoryContextSwitchTo(AllocSetContextCreate(CurTransactionContext, "htable_fdw mirror statement", ALLOCSET_DEFAULT_SIZES));
	write_attempt(arg);
	MemoryContextDelete(MemoryContextSwitchTo(CurTransactionContext));
	return true;
}

static int64
write_dividing(const Writer *writer, List *rows)
{
	Attempt		attempt = {writer, rows};
	int			n = list_length(rows);
	int			size = (n + PARTS - 1) / PARTS;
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
		changed += write_dividing(writer, part);
	}
	return changed;
}

static int64
write_round(const Writer *writer, const List *rows)
{
	List	   *gone = NIL;
	List	   *there = NIL;
	int64		changed;
	ListCell   *lc;

	foreach(lc, rows)
	{
		HtableMirrorRow *row = lfirst(lc);

		row->error = NULL;
		if (row->exists)
			there = lappend(there, row);
		else
			gone = lappend(gone, row);
	}
	changed = write_dividing(writer, gone);
	return changed + write_dividing(writer, there);
}

/* Returns the rows that have an error of this kind; with NULL those that have none. */
static List *
rows_with(const List *rows, bool (*is_of_kind) (const ErrorData *error))
{
	List	   *found = NIL;
	ListCell   *lc;

	foreach(lc, rows)
	{
		HtableMirrorRow *row = lfirst(lc);

		if (row->tuple != NULL && (is_of_kind == NULL ? row->error == NULL : row->error != NULL && is_of_kind(row->error)))
			found = lappend(found, row);
	}
	return found;
}

/* ---- rows that have exchanged their unique values ---- */

static bool
exchange_attempt(void *arg)
{
	Attempt    *attempt = arg;

	attempt->fits = htable_swap_vacate(attempt->writer->mrel, attempt->rows, attempt->way);
	if (!attempt->fits)
		return false;
	write_round(attempt->writer, attempt->rows);
	attempt->changed = list_length(attempt->rows);
	return list_length(rows_with(attempt->rows, NULL)) == list_length(attempt->rows);
}

/*
 * The rows give up their values, and are written then.  One that fails even so must keep its old values,
 * so all is rolled back and tried without it.  The attempts are made on copies, which take their errors.
 */
static int64
exchange_values(const Writer *writer, const List *rows, HtableSwapWay way)
{
	HtableMirrorRow *copies = palloc(sizeof(HtableMirrorRow) * list_length(rows));
	Attempt		attempt = {writer,.way = way};
	ListCell   *lc;

	foreach(lc, rows)
	{
		copies[foreach_current_index(lc)] = *(HtableMirrorRow *) lfirst(lc);
		if (((HtableMirrorRow *) lfirst(lc))->exists)
			attempt.rows = lappend(attempt.rows, &copies[foreach_current_index(lc)]);
	}
	for (int tries = 0; tries < MOST_EXCHANGES && list_length(attempt.rows) > 1; tries++)
	{
		List	   *written;

		if (htable_mirror_try(exchange_attempt, &attempt) != NULL)
		{
			/* One statement does not tell which row has failed it. */
			written = way == HTABLE_SWAP_AT_ONCE ? htable_swap_closed_rows(writer->mrel, attempt.rows) : NIL;
			if (list_length(written) == list_length(attempt.rows))
				break;
		}
		else
			written = attempt.fits ? rows_with(attempt.rows, NULL) : NIL;
		if (list_length(written) < list_length(attempt.rows))
		{
			/* A chain of rows behind one that is stuck would lose only one in each try. */
			attempt.rows = tries == 1 && written != NIL ? htable_swap_closed_rows(writer->mrel, written) : written;
			continue;
		}
		foreach(lc, written)
			((HtableMirrorRow *) list_nth(rows, (int) ((HtableMirrorRow *) lfirst(lc) - copies)))->error = NULL;
		return attempt.changed;
	}
	return 0;
}

static bool
whole_exchange_attempt(void *arg)
{
	Attempt    *attempt = arg;

	attempt->fits = htable_swap_vacate(attempt->writer->mrel, attempt->rows, attempt->way);
	return attempt->fits && write_attempt(attempt);
}

/* Returns the number of rows if all of them are written, and 0 if none is. */
static int64
exchange_all(const Writer *writer, List *rows)
{
	Attempt		attempt = {writer, rows};
	ErrorData  *error;
	ListCell   *lc;

	foreach(lc, rows)
		if (!((HtableMirrorRow *) lfirst(lc))->exists)
			return 0;
	error = htable_mirror_try(write_in_scratch, &attempt);
	for (int way = 0; way < HTABLE_SWAP_WAYS && error != NULL && htable_error_is_duplicate(error); way++)
	{
		attempt.way = (HtableSwapWay) way;
		if (htable_mirror_try(whole_exchange_attempt, &attempt) == NULL && attempt.fits)
			error = NULL;
	}
	return error == NULL ? list_length(rows) : 0;
}

int64
htable_mirror_write(const HtableMirrorRel *mrel, const List *rows)
{
	Writer		writer = {mrel, htable_mirror_rel_target(mrel), htable_mirror_rel_same_key(mrel), bms_add_range(NULL, 0, mrel->columns->natts - 1)};
	List	   *left = rows_with(rows, NULL);
	int64		changed = 0;

	writer.watched = find_watched(&writer);
	if (mrel->is_retrying && list_length(left) >= MANY_ROWS && (changed = exchange_all(&writer, left)) > 0)
		return changed;
	for (int round = 0; left != NIL && round <= MOST_ROUNDS; round++)
	{
		int			before = list_length(left);

		changed += write_round(&writer, left);
		left = rows_with(left, htable_error_is_conflict);
		if (list_length(left) == before)
			break;
	}
	for (int way = 0; way < HTABLE_SWAP_WAYS; way++)
		changed += exchange_values(&writer, rows_with(left, htable_error_is_duplicate), (HtableSwapWay) way);
	return changed;
}
