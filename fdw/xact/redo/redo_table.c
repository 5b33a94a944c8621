/*
 * redo_table.c
 *		Reads and writes the table htable_redo.
 *
 * No privileges are needed, and no trigger fires.  Scans use SnapshotSelf, which sees all committed rows and takes no
 * predicate locks.  Logical decoding skips the insertions, and deletions have no replica identity to publish.
 *
 * Progress is written in place by a generic WAL record, since the writer may have committed or be read-only.
 * That record is not flushed: each later write to HBase flushes the WAL, and until then a replay changes nothing.
 *
 * No snapshot needs a sent entry.  So its tuples are dead at once (base/extension_tables.c).
 */
#include "redo.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/heapam.h"
#include "catalog/dependency.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

/* Attribute numbers.  The columns before COLUMN_KEYS are the fields of HtableRedoHead. */
#define COLUMN_ID		1
#define COLUMN_PIECE	6
#define COLUMN_KEYS		12
#define COLUMN_ITEMS	13

/* Amount of entries after which a COMMIT removes the sent ones.  Each piece counts as at least 1 kB. */
#define CLEANUP_KB		16

/* A COMMIT removes pieces of each sent entry until they exceed twice its own size by this many bytes. */
#define EXTRA_CLEANUP_BYTES	(1024 * 1024)

#define HEAD_OF(tuple)	((const HtableRedoHead *) GETSTRUCT(tuple))

PG_FUNCTION_INFO_V1(htable_refuse_change);

/* Superusers pass unless rows would be lost, since scripts that empty all tables must keep working. */
Datum
htable_refuse_change(PG_FUNCTION_ARGS)
{
	const char *name = "htable_redo";

	if (CALLED_AS_TRIGGER(fcinfo))
		name = RelationGetRelationName(((TriggerData *) fcinfo->context)->tg_relation);
	if (!superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("permission denied for table %s", name)));
	if (strcmp(name, HTABLE_UNDO_TABLE) != 0 && htable_redo_unsent(&(int64) {0}) != NIL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("table htable_redo has committed rows that are not yet written to HBase"),
				 errhint("See the view htable_incomplete_commits.")));
	return PointerGetDatum(NULL);
}

/*
 * Row security hides the entries from other roles.  A role with REPLICATION can read them in the WAL anyway, and must
 * be able to copy the table for a subscription.
 */
bool
htable_redo_may_select(Oid relid, const Bitmapset *columns, Oid role, bool raises)
{
	bool		reads_contents = bms_is_member(COLUMN_KEYS - FirstLowInvalidHeapAttributeNumber, columns) ||
		bms_is_member(COLUMN_ITEMS - FirstLowInvalidHeapAttributeNumber, columns) ||
		bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, columns);

	if (!reads_contents)
		return true;
	if (!has_bypassrls_privilege(role) || superuser_arg(role) || has_rolreplication(role))
		return true;
	/* The relation is not the extension's table htable_redo. */
	if (strcmp(get_rel_name(relid), "htable_redo") != 0 || !OidIsValid(getExtensionOfObject(RelationRelationId, relid)))
		return true;
	if (raises)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("permission denied for table htable_redo"),
				 errdetail("Its columns \"keys\" and \"items\" have the rows of other tables.")));
	return false;
}

Relation
htable_redo_open(LOCKMODE mode)
{
	return htable_open_extension_table("htable_redo", COLUMN_ITEMS, mode);
}

Relation
htable_redo_require(LOCKMODE mode)
{
	return htable_require_extension_table("htable_redo", COLUMN_ITEMS, mode);
}

static pg_atomic_uint32 *
stored_kb(void)
{
	return &htable_redo_shared()->stored_kb[MyDatabaseId % HTABLE_REDO_DATABASES];
}

void
htable_redo_insert(Relation table, HtableRedoEntry *entry, rc_bytes items)
{
	const HtableRedoHead *head = &entry->head;
	Size		keys_size = (char *) &entry->keys.ranges[entry->keys.nranges] - (char *) &entry->keys;
	Datum		values[COLUMN_ITEMS] = {
		Int64GetDatum(head->id), Int64GetDatum(head->time), UInt64GetDatum(head->system),
		ObjectIdGetDatum(head->database), ObjectIdGetDatum(head->role), Int32GetDatum(head->piece),
		Int32GetDatum(head->unsent), Int32GetDatum(head->max_cells), Int16GetDatum(head->format),
		BoolGetDatum(head->standby_readers_wait), BoolGetDatum(head->awaits_standby),
		htable_bytes_datum(htable_bytes_view((char *) &entry->keys, keys_size)), htable_bytes_datum(items)
	};

	entry->tid = htable_insert_unpublished(table, values, (bool[COLUMN_ITEMS]) {false}, 0);
	pfree(DatumGetPointer(values[COLUMN_ITEMS - 1]));
	(void) pg_atomic_add_fetch_u32(stored_kb(), 1 + items.len / 1024);
}

/* ---- reading ---- */

/* Returns copies of the pieces with IDs from `first` to `last`, the last piece first.  Large values stay in TOAST. */
static List *
read_pieces(Relation table, int64 first, int64 last, bool only_unsent)
{
	Relation	index = htable_open_table_index(table, 2, (AttrNumber[]) {COLUMN_ID, COLUMN_PIECE});
	List	   *pieces = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&keys[0], COLUMN_ID, BTGreaterEqualStrategyNumber, F_INT8GE, Int64GetDatum(first));
	ScanKeyInit(&keys[1], COLUMN_ID, BTLessEqualStrategyNumber, F_INT8LE, Int64GetDatum(last));
	scan = systable_beginscan_ordered(table, index, SnapshotSelf, lengthof(keys), keys);
	while ((tuple = systable_getnext_ordered(scan, BackwardScanDirection)) != NULL)
	{
		if (!only_unsent || HEAD_OF(tuple)->unsent > 0)
			pieces = lappend(pieces, heap_copytuple(tuple));
	}
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	return pieces;
}

static HtableRedoEntry *
entry_of_last_piece(Relation table, HeapTuple tuple)
{
	HtableRedoEntry *entry = palloc0_object(HtableRedoEntry);
	rc_bytes	keys = htable_bytes_of_column(table, tuple, COLUMN_KEYS, SnapshotSelf);

	entry->head = *HEAD_OF(tuple);
	entry->tid = tuple->t_self;
	memcpy(&entry->keys, keys.data, Min(keys.len, sizeof(entry->keys)));
	return entry;
}

/* A logical subscriber may have copied entries, whose IDs its own can repeat. */
static bool
is_same_entry(const HtableRedoHead *a, const HtableRedoHead *b)
{
	return a->id == b->id && a->system == b->system;
}

/* Returns an ID below which all transactions have ended. */
static int64
oldest_running_id(void)
{
	FullTransactionId next = ReadNextFullTransactionId();

	return U64FromFullTransactionId(next) - (uint32) (XidFromFullTransactionId(next) - RecentXmin);
}

const char *
htable_redo_obstacle(const HtableRedoHead *head)
{
	if (!HTABLE_REDO_FORMAT_IS_KNOWN(head->format))
		return "The entry has the format of another release.";
	if (head->system != GetSystemIdentifier() || head->database != MyDatabaseId)
		return "The entry has been copied from another database.";
	return NULL;
}

List *
htable_redo_unsent(int64 *from)
{
	Relation	table = htable_redo_open(AccessShareLock);
	int64		next = oldest_running_id();
	List	   *entries = NIL;

	if (table == NULL)
		return NIL;
	foreach_ptr(HeapTupleData, tuple, read_pieces(table, *from, PG_INT64_MAX, true))
	{
		entries = lcons(entry_of_last_piece(table, tuple), entries);
		next = Min(next, HEAD_OF(tuple)->id);
	}
	table_close(table, AccessShareLock);
	*from = next;
	return entries;
}

bool
htable_redo_is_unsent(int64 id)
{
	const List *entries = htable_redo_unsent(&(int64) {id});

	return entries != NIL && ((HtableRedoEntry *) linitial(entries))->head.id == id;
}

HtableRedoEntry *
htable_redo_find(Relation table, int64 id)
{
	HeapTuple	found = NULL;

	if (table == NULL)
		return NULL;
	foreach_ptr(HeapTupleData, tuple, read_pieces(table, id, id, false))
	{
		const HtableRedoHead *head = HEAD_OF(tuple);

		if (head->unsent >= 0 && (found == NULL || htable_redo_obstacle(head) == NULL))
			found = tuple;
	}
	return found != NULL ? entry_of_last_piece(table, found) : NULL;
}

rc_bytes
htable_redo_read_piece(Relation table, const HtableRedoEntry *entry, int piece)
{
	foreach_ptr(HeapTupleData, tuple, read_pieces(table, entry->head.id, entry->head.id, false))
	{
		if (HEAD_OF(tuple)->piece == piece && is_same_entry(HEAD_OF(tuple), &entry->head))
			return htable_bytes_of_column(table, tuple, COLUMN_ITEMS, SnapshotSelf);
	}
	return htable_text_bytes("");
}

List *
htable_append_target(List *targets, const rc_journal_item *item, MemoryContext context)
{
	const HtableRedoTarget *last = targets != NIL ? llast(targets) : NULL;
	MemoryContext caller;
	HtableRedoTarget *target;

	if (last != NULL && rc_bytes_equal(item->table, htable_text_bytes(last->table_name)))
		return targets;
	caller = MemoryContextSwitchTo(context);
	target = palloc_object(HtableRedoTarget);
	*target = (HtableRedoTarget) {item->server, pnstrdup((const char *) item->table.data, item->table.len)};
	targets = lappend(targets, target);
	MemoryContextSwitchTo(caller);
	return targets;
}

List *
htable_redo_tables_of(const HtableRedoEntry *entry)
{
	Relation	table = htable_redo_open(AccessShareLock);
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "htable_fdw piece",
																	   ALLOCSET_DEFAULT_SIZES));
	List	   *targets = NIL;
	rc_journal_item item;

	if (HTABLE_REDO_FORMAT_IS_KNOWN(entry->head.format))
	{
		for (int piece = 0; piece <= entry->head.piece; piece++)
		{
			for (rc_bytes items = htable_redo_read_piece(table, entry, piece); rc_journal_next_item(&items, &item);)
				targets = htable_append_target(targets, &item, caller);
			MemoryContextReset(CurrentMemoryContext);
		}
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	table_close(table, AccessShareLock);
	return targets;
}

/* ---- progress ---- */

void
htable_redo_mark(HtableTupleChange mark, int unsent, const HtableRedoKeys *keys)
{
	HeapTupleData tuple;
	HtableRedoHead *head;

	(void) htable_begin_tuple_change(mark, &tuple);
	head = (HtableRedoHead *) GETSTRUCT(&tuple);
	/* The processes of a parallel query share their locks, so two of them may replay one entry. */
	head->unsent = Min(head->unsent, unsent);
	/* The column `keys` follows the head without padding. */
	if (keys != NULL)
		memcpy(VARDATA_ANY(head + 1), keys, Min(VARSIZE_ANY_EXHDR(head + 1), sizeof(*keys)));
	htable_end_tuple_change(mark);
}

void
htable_redo_mark_sent(HtableTupleChange mark)
{
	HeapTupleData tuple;
	Page		page = htable_begin_tuple_change(mark, &tuple);

	((HtableRedoHead *) GETSTRUCT(&tuple))->unsent = 0;
	if (HEAD_OF(&tuple)->piece == 0 && !HeapTupleHasExternal(&tuple))
		(void) htable_invalidate_xmin(page, tuple.t_data);
	htable_end_tuple_change(mark);
}

void
htable_redo_mark_inherited(HtableTupleChange mark)
{
	HeapTupleData tuple;

	(void) htable_begin_tuple_change(mark, &tuple);
	((HtableRedoHead *) GETSTRUCT(&tuple))->format = HTABLE_REDO_FORMAT_INHERITED;
	htable_end_tuple_change(mark);
}

/* ---- removal ---- */

/* The scan also marks the index entries of dead tuples, so that the index reuses their room. */
void
htable_redo_clean_up(Relation table, int64 own_bytes)
{
	const HtableRedoHead *sent = NULL;
	int64		bytes_left = 0;
	List	   *pieces = NIL;

	if (pg_atomic_read_u32(stored_kb()) < CLEANUP_KB || !htable_redo_lock(HTABLE_REDO_CLEANUP_LOCK, false))
		return;
	pg_atomic_write_u32(stored_kb(), 0);
	htable_push_snapshot_for_toast();
	foreach_ptr(HeapTupleData, tuple, read_pieces(table, 0, PG_INT64_MAX, false))
	{
		const HtableRedoHead *head = HEAD_OF(tuple);

		/* Whoever still holds the entry's lock may mark its tuple again. */
		if (head->unsent == 0 && htable_redo_lock(head->id, false))
			htable_redo_unlock((sent = head)->id);
		/* An entry's last piece goes last, since only that shows the others to be sent. */
		if (sent != NULL && is_same_entry(sent, head))
			pieces = lcons(tuple, pieces);
	}
	sent = NULL;
	foreach_ptr(HeapTupleData, tuple, pieces)
	{
		/* The limit is for each entry, since the COMMITs that find the lock busy remove nothing. */
		if (sent == NULL || !is_same_entry(sent, HEAD_OF(tuple)))
			bytes_left = 2 * own_bytes + EXTRA_CLEANUP_BYTES;
		sent = HEAD_OF(tuple);
		if (bytes_left <= 0)
		{
			pg_atomic_write_u32(stored_kb(), CLEANUP_KB);
			continue;
		}
		bytes_left -= toast_raw_datum_size(heap_getattr(tuple, COLUMN_ITEMS, table->rd_att, &(bool) {0}));
		htable_remove_toasted_tuple(table, tuple, COLUMN_ITEMS);
	}
	PopActiveSnapshot();
	htable_redo_unlock(HTABLE_REDO_CLEANUP_LOCK);
}
