/*
 * mvcc_snapshot.c
 *		Decides whether images can show a snapshot, and raises the conflicts of REPEATABLE READ and SERIALIZABLE.
 *
 * DDL that images cannot undo leaves a mark among them, which thus lasts as long as a snapshot does not see that DDL.
 */
#include "mvcc.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "storage/lmgr.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

/* The keys of HTABLE_IMAGES_OF_DDL. */
#define MARK_OF_BEGINNING	"begins"
#define MARK_OF_NEW_COLUMNS	"outdates"

/* ---- marks ---- */

static void
store_mark(Oid relid, const char *mark)
{
	HtableImageSet marks = htable_image_set(relid, "", HTABLE_IMAGES_OF_DDL, NULL);
	HtableImageWriter *writer = htable_image_writer_begin();

	htable_store_image(writer, &marks, (HtableImage) {htable_text_bytes(mark), htable_text_bytes("")}, false);
	htable_image_writer_end(writer);
}

static bool
snapshot_precedes_mark(Oid relid, const char *mark, Snapshot snapshot, bool counts_own)
{
	HtableImageSet marks = htable_image_set(relid, "", HTABLE_IMAGES_OF_DDL, snapshot);

	marks.counts_own = counts_own;
	return htable_images_show_change(&marks, htable_text_bytes(mark), false);
}

/* Images outlast the option, and count again once it is back on. */
void
htable_outdate_images(const HtableMapping *mapping)
{
	if (mapping->has_mvcc || htable_database_has_stored_images())
		store_mark(mapping->relid, MARK_OF_NEW_COLUMNS);
}

/* Returns the foreign tables whose writes leave images for a table. */
static List *
tables_leaving_images(Oid relid, const char *table_name, const List *declarations)
{
	List	   *relids = NIL;

	foreach_ptr(const HtableNamingTable, other, declarations)
	{
		if (strcmp(other->table_name, table_name) == 0 && htable_may_get_images(relid, other->relid))
			relids = lappend_oid(relids, other->relid);
	}
	return relids;
}

static void
begin_images(Oid relid, const List *declarations)
{
	const HtableMapping *mapping = htable_mapping_try(relid);

	if (mapping == NULL || !mapping->has_mvcc)
		return;
	if (declarations == NIL)
		declarations = htable_foreign_tables_of_wrapper(mapping->serverid);
	foreach_oid(writer_relid, tables_leaving_images(relid, mapping->table_name, declarations))
		LockRelationOid(writer_relid, ShareLock);
	store_mark(relid, MARK_OF_BEGINNING);
}

void
htable_images_begin(Oid relid)
{
	begin_images(relid, NIL);
}

/* Returns the exclusive tables of the server that inherit an option which the statement changes. */
static List *
tables_affected_by(const AlterForeignServerStmt *stmt, Oid serverid)
{
	bool		sets_mvcc = htable_option_given(stmt->options, "mvcc") != NULL;
	List	   *relids = NIL;

	if (!sets_mvcc && htable_option_given(stmt->options, "write_mode") == NULL)
		return NIL;
	foreach_ptr(const HtableIndexedTable, table, htable_exclusive_tables())
	{
		List	   *own;

		if (table->serverid != serverid || !SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(table->relid)))
			continue;
		own = GetForeignTable(table->relid)->options;
		if (htable_option_given(own, "mvcc") == NULL && (sets_mvcc || htable_option_given(own, "write_mode") == NULL))
			relids = lappend_oid(relids, table->relid);
	}
	return relids;
}

/* Writers must not commit without images after the option is on, and readers not run on after it is off. */
void
htable_mvcc_after_alter_server(const AlterForeignServerStmt *stmt, void (*lock_tables) (List *, LOCKMODE))
{
	const ForeignServer *server = GetForeignServerByName(stmt->servername, false);
	const DefElem *mvcc = htable_option_given(stmt->options, "mvcc");
	const DefElem *mode = htable_option_given(stmt->options, "write_mode");
	bool		turns_mvcc_off = mvcc != NULL && mvcc->arg != NULL && !htable_option_is_on(mvcc);
	bool		sets_other_mode = mode != NULL && mode->arg != NULL &&
		pg_strcasecmp(strVal(mode->arg), "transaction") != 0;
	List	   *relids = tables_affected_by(stmt, server->serverid);
	List	   *locked = list_copy(relids);
	List	   *declarations;

	if (relids == NIL)
		return;
	if (turns_mvcc_off || sets_other_mode)
		lock_tables(locked, AccessExclusiveLock);
	else
	{
		declarations = htable_foreign_tables_of_wrapper(server->serverid);
		foreach_ptr(const HtableNamingTable, table, declarations)
		{
			if (list_member_oid(relids, table->relid))
				locked = list_concat_unique_oid(locked,
												tables_leaving_images(table->relid, table->table_name, declarations));
		}
		lock_tables(locked, ShareLock);
	}
	/* More may have been declared during the wait. */
	declarations = htable_foreign_tables_of_wrapper(server->serverid);
	foreach_oid(relid, relids)
	{
		if (SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(relid)))
			begin_images(relid, declarations);
	}
}

/* ---- scans ---- */

/* Returns the set for a search that decides how a scan reads, but gives it no rows. */
static HtableImageSet
without_predicate_locks(const HtableImageSet *rows)
{
	HtableImageSet set = *rows;

	set.is_locked = true;
	return set;
}

static void
check_marks(const HtableMapping *mapping, const HtableImageSet *rows)
{
	HtableImageSet all = without_predicate_locks(rows);

	if (snapshot_precedes_mark(mapping->relid, MARK_OF_NEW_COLUMNS, rows->snapshot, true) &&
		htable_first_image(&all, (rc_range) {.start_inclusive = true}) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not read foreign table \"%s\" due to a concurrent change of its columns",
						mapping->relname),
				 errdetail("The new declaration may not fit the rows that have changed since the snapshot.")));
	if (IsolationUsesXactSnapshot() &&
		snapshot_precedes_mark(mapping->relid, MARK_OF_BEGINNING, rows->snapshot, false))
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("foreign table \"%s\" cannot show the transaction's snapshot", mapping->relname),
				 errdetail("It was moved or restored, or got the option \"mvcc\", after the snapshot was taken."),
				 errhint("Begin a new transaction.")));
}

static bool
needs_images(const HtableMapping *mapping, Snapshot snapshot)
{
	return mapping->has_mvcc && snapshot != NULL && snapshot->snapshot_type == SNAPSHOT_MVCC;
}

/* Even one key is refused: HBase may have a row whose local partner or new declaration the standby has not replayed. */
void
htable_refuse_read_on_standby(const HtableMapping *mapping, Snapshot snapshot)
{
	if (needs_images(mapping, snapshot) && snapshot->takenDuringRecovery && !htable_allow_current_rows)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("foreign table \"%s\" cannot show a snapshot on a standby", mapping->relname),
				 errdetail("Only the primary has the old versions of its rows, so the query could see a part of a "
						   "later COMMIT."),
				 errhint("Use the primary, or turn \"htable_fdw.allow_current_rows\" on to accept that.")));
}

HtableImageSet *
htable_images_for_scan(const HtableMapping *mapping, Snapshot snapshot)
{
	HtableImageSet *set;

	if (!needs_images(mapping, snapshot) || snapshot->takenDuringRecovery)
		return NULL;
	set = palloc_object(HtableImageSet);
	*set = htable_image_set(mapping->relid, mapping->table_name, HTABLE_IMAGES_BY_KEY, snapshot);
	check_marks(mapping, set);
	return set;
}

/* Indexes are options of the table.  In READ COMMITTED, the transaction's own DDL precedes the snapshot. */
bool
htable_indexes_may_be_too_new(Oid relid, const HtableImageSet *rows)
{
	HtableImageSet all = without_predicate_locks(rows);
	HeapTuple	options;
	TransactionId writer;

	if (!htable_images_may_exist(&all) ||
		(options = SearchSysCache1(FOREIGNTABLEREL, ObjectIdGetDatum(relid))) == NULL)
		return false;
	writer = HeapTupleHeaderGetXmin(options->t_data);
	ReleaseSysCache(options);
	if (TransactionIdIsCurrentTransactionId(writer))
		return IsolationUsesXactSnapshot();
	return XidInMVCCSnapshot(writer, rows->snapshot);
}

/* ---- conflicts ---- */

bool
htable_first_updater_wins(const HtableMapping *mapping)
{
	return mapping->has_mvcc && IsolationUsesXactSnapshot();
}

void
htable_refuse_changed_row(const HtableImageSet *rows, const HtablePending *pending, rc_bytes key, bool only_keys)
{
	rc_netrow	own;

	if (htable_images_show_change(rows, key, only_keys) &&
		(pending == NULL || !htable_get_net_change_of_row(pending, key, HTABLE_NEWEST, &own) ||
		 !rc_netrow_has_any_family(&own.absent)))
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not serialize access due to concurrent update")));
}

void
htable_lock_key(const HtableMapping *mapping, rc_bytes key)
{
	rc_range	range = {key, key, true, true};
	HtableImageSet set;

	if (!IsolationIsSerializable() || !mapping->has_mvcc)
		return;
	set = htable_image_set(mapping->relid, mapping->table_name, HTABLE_IMAGES_BY_KEY, GetTransactionSnapshot());
	htable_lock_range(&set, range);
	(void) htable_first_image(&set, range);
}

void
htable_lock_key_unless_written(const HtableMapping *mapping, rc_bytes key)
{
	const HtablePending *pending;
	rc_netrow	own;

	if (!IsolationIsSerializable() || !mapping->has_mvcc)
		return;
	pending = htable_pending_find(mapping->serverid, mapping->table_name);
	if (pending == NULL || !htable_get_net_change_of_row(pending, key, HTABLE_NEWEST, &own) ||
		!rc_netrow_has_writes(&own))
		htable_lock_key(mapping, key);
}

void
htable_conflict_of_duplicate(const HtableMapping *mapping, const char *table_name, rc_bytes key)
{
	HtableImageSet set;

	if (!mapping->has_mvcc)
		return;
	set = htable_image_set(mapping->relid, table_name, HTABLE_IMAGES_BY_KEY, NULL);
	htable_conflict_with_readers(&set, key);
	if (mapping->options->salt_buckets == 0 || strcmp(table_name, mapping->table_name) != 0)
		return;
	set = htable_image_set(mapping->relid, table_name, HTABLE_IMAGES_BY_UNSALTED_KEY, NULL);
	htable_conflict_with_readers(&set, htable_salt_skip(mapping, key));
}
