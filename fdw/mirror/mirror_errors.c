/*
 * mirror_errors.c
 *		The table htable_mirror_failures, of the rows that are set aside, and its view
 *		htable_mirror_errors.
 *
 * Only the key is kept, so a retry reads the row from HBase again.  Until then the local table
 * has the row as it was before, or lacks it.
 */
#include "mirror_rows.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#define FAILURES_TABLE	"htable_mirror_failures"

/* A stored error text begins with the SQLSTATE, a colon and a space. */
#define SQLSTATE_LENGTH	5
#define MESSAGE_OFFSET	(SQLSTATE_LENGTH + 2)

/* Failed rows that the view htable_mirror_errors reads at a time. */
#define VIEW_BATCH_ROWS	1000

enum
{
	FAILURE_LOCAL, FAILURE_HASH, FAILURE_KEY, FAILURE_ERROR, FAILURE_AT, FAILURE_RETRY, FAILURE_COLUMNS
};

StaticAssertDecl(FAILURE_COLUMNS <= HTABLE_KEYED_MAX_COLUMNS, "the table has too many columns");

PG_FUNCTION_INFO_V1(htable_mirror_errors);

static Relation
open_failures(LOCKMODE mode)
{
	return htable_mirror_open_table(FAILURES_TABLE, FAILURE_COLUMNS, mode);
}

/* ---- writing ---- */

static HtableRetry
retry_mode_for(const HtableMirrorRel *mrel, const ErrorData *error)
{
	if (error == mrel->commit_error)
		return mrel->is_isolated ? HTABLE_RETRY_ON_CHANGE : HTABLE_RETRY_ALONE;
	return htable_error_is_retriable(error) ? HTABLE_RETRY_SOON : HTABLE_RETRY_ON_CHANGE;
}

/* Returns true if the row's entry has this error and retry mode already.  Otherwise deletes the entry, if any. */
static bool
drop_unless_same(Relation table, Oid local, uint64 hash, const char *error, HtableRetry retry)
{
	HtableKeyedScan scan = htable_keyed_begin(table, local, hash, false);
	bool		found = htable_keyed_next(&scan);
	bool		same = found && error != NULL && DatumGetChar(scan.values[FAILURE_RETRY]) == (char) retry &&
		strcmp(TextDatumGetCString(scan.values[FAILURE_ERROR]), error) == 0;

	if (found && !same)
		CatalogTupleDelete(table, &scan.row->t_self);
	htable_keyed_end(&scan);
	CommandCounterIncrement();
	return same;
}

/* Records a failed row in htable_mirror_failures, and counts it in `mrel`. */
static void
record_failed_row(HtableMirrorRel *mrel, Relation table, const HtableMirrorRow *row)
{
	char	   *error = htable_mirror_format_error(row->error);
	HtableRetry retry = retry_mode_for(mrel, row->error);
	Datum		values[FAILURE_COLUMNS] = {
		[FAILURE_LOCAL] = ObjectIdGetDatum(mrel->mirror->local),
		[FAILURE_HASH] = UInt64GetDatum(htable_keyed_hash(row->key)),
		[FAILURE_KEY] = htable_bytes_datum(row->key),
		[FAILURE_ERROR] = CStringGetTextDatum(error),
		[FAILURE_AT] = TimestampTzGetDatum(GetCurrentTimestamp()),
		[FAILURE_RETRY] = CharGetDatum((char) retry)
	};

	mrel->failed++;
	mrel->conflicts += htable_error_is_conflict(row->error);
	if (drop_unless_same(table, mrel->mirror->local, htable_keyed_hash(row->key), error, retry))
		return;
	htable_keyed_insert(table, values);
	CommandCounterIncrement();
	mrel->has_conflicts |= retry != HTABLE_RETRY_ON_CHANGE;
	/* Conflicts usually clear quickly, and a session reports its failed rows at the end, so neither is logged here. */
	if (mrel->timeout_ms > 0 && mrel->failed == 1 && retry == HTABLE_RETRY_ON_CHANGE)
		ereport(WARNING,
				(errmsg("mirror \"%s\" has set aside a row: %s", RelationGetRelationName(mrel->local), error)));
}

static void
refuse_without_table(const ErrorData *error)
{
	ErrorData	copy = *error;

	copy.hint = "After ALTER EXTENSION htable_fdw UPDATE such a row is set aside, and the others follow.";
	ReThrowError(&copy);
}

void
htable_failures_update(HtableMirrorRel *mrel, const List *rows)
{
	Relation	table = open_failures(RowExclusiveLock);
	bool		has_any = table != NULL && htable_keyed_has_any(table, mrel->mirror->local);
	ListCell   *lc;

	foreach(lc, rows)
	{
		const HtableMirrorRow *row = lfirst(lc);

		if (row->error != NULL && table == NULL)
			refuse_without_table(row->error);
		/* A local row whose key cannot be encoded could not be retried, so raise its error. */
		if (row->error != NULL && row->key.len == 0)
			ReThrowError(unconstify(ErrorData *, row->error));
		if (row->error != NULL)
			record_failed_row(mrel, table, row);
		else if (has_any)
			drop_unless_same(table, mrel->mirror->local, htable_keyed_hash(row->key), NULL, HTABLE_RETRY_ON_CHANGE);
	}
	if (table != NULL)
		table_close(table, NoLock);
}

void
htable_failures_clear(Oid local)
{
	htable_keyed_clear(open_failures(RowExclusiveLock), local);
}

/* ---- reading ---- */

static HtableFailure *
failure_from_values(const Datum *values)
{
	HtableFailure *failure = palloc(sizeof(HtableFailure));

	*failure = (HtableFailure) {
		.hash = DatumGetUInt64(values[FAILURE_HASH]),
		.key = htable_mirror_bytes_of(values[FAILURE_KEY]),
		.error = TextDatumGetCString(values[FAILURE_ERROR]),
		.failed_at = DatumGetTimestampTz(values[FAILURE_AT]),
		.retry = (HtableRetry) DatumGetChar(values[FAILURE_RETRY])
	};
	return failure;
}

List *
htable_failures_read(Oid local, uint64 after, int limit, bool automatic)
{
	Relation	table = open_failures(AccessShareLock);
	List	   *failures = NIL;
	HtableKeyedScan scan;

	if (table == NULL)
		return NIL;
	scan = htable_keyed_begin(table, local, after, true);
	while (list_length(failures) < limit && htable_keyed_next(&scan))
	{
		HtableRetry retry = (HtableRetry) DatumGetChar(scan.values[FAILURE_RETRY]);
		bool		is_alone = automatic && retry == HTABLE_RETRY_ALONE;

		if ((!is_alone || failures == NIL) && (!automatic || retry != HTABLE_RETRY_ON_CHANGE))
			failures = lappend(failures, failure_from_values(scan.values));
		if (is_alone)
			break;
	}
	htable_keyed_end(&scan);
	table_close(table, NoLock);
	return failures;
}

int64
htable_failures_count(Oid local)
{
	Relation	table = open_failures(AccessShareLock);
	int64		n;

	if (table == NULL)
		return 0;
	n = htable_keyed_count(table, local, PG_INT64_MAX);
	table_close(table, NoLock);
	return n;
}

void
htable_failures_warn(Oid local)
{
	int64		n = htable_failures_count(local);

	if (n > 0)
		ereport(WARNING,
				(errmsg_plural("mirror \"%s\" has set aside %lld row", "mirror \"%s\" has set aside %lld rows",
							   n, get_rel_name(local), (long long) n),
				 errhint("The view htable_mirror_errors shows their keys and errors.")));
}

void
htable_failure_raise(const HtableFailure *failure)
{
	const char *state = failure->error;

	ereport(ERROR, (errcode(MAKE_SQLSTATE(state[0], state[1], state[2], state[3], state[4])),
					errmsg_internal("%s", state + MESSAGE_OFFSET)));
}

/* ---- the view ---- */

static void
put_failure(const ReturnSetInfo *result, Oid local, const HtableFailure *failure)
{
	Datum		values[] = {
		ObjectIdGetDatum(local), htable_bytes_datum(failure->key),
		PointerGetDatum(cstring_to_text_with_len(failure->error, SQLSTATE_LENGTH)),
		CStringGetTextDatum(failure->error + MESSAGE_OFFSET), TimestampTzGetDatum(failure->failed_at),
		BoolGetDatum(failure->retry != HTABLE_RETRY_ON_CHANGE)
	};
	bool		nulls[lengthof(values)] = {false};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

static void
put_failures(const ReturnSetInfo *result, Oid local)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw errors",
																	   ALLOCSET_DEFAULT_SIZES));
	List	   *failures;
	ListCell   *lc;

	for (uint64 after = 0; (failures = htable_failures_read(local, after, VIEW_BATCH_ROWS, false)) != NIL;
		 MemoryContextReset(CurrentMemoryContext))
	{
		foreach(lc, failures)
			put_failure(result, local, lfirst(lc));
		after = ((HtableFailure *) llast(failures))->hash;
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

/* Implements the view htable_mirror_errors.  Shows only a mirror's owner its rows, which row security may hide. */
Datum
htable_mirror_errors(PG_FUNCTION_ARGS)
{
	List	   *mirrors = htable_mirror_all_intact();
	ListCell   *lc;

	InitMaterializedSRF(fcinfo, 0);
	foreach(lc, mirrors)
		if (has_privs_of_role(GetUserId(), htable_mirror_owner(((HtableMirror *) lfirst(lc))->local)))
			put_failures((ReturnSetInfo *) fcinfo->resultinfo, ((HtableMirror *) lfirst(lc))->local);
	return (Datum) 0;
}
