/*
 * move_log.c
 *		The log of a concurrent move: the keys of the rows that have changed since they were copied.
 *
 * The log has one column, with the result of htable_serialize_key_values.  That is independent of the key's types, so
 * no DDL can make the trigger fail; after such DDL, the fingerprints keep the log from being read (move_state.c).
 *
 * Only this file reads and writes the log, without SQL, so no role needs a privilege.  It belongs to the bootstrap
 * superuser.  Row security hides it from pg_read_all_data, and a trigger refuses all statements that would change it.
 */
#include "concurrent_move.h"

#include "fdw/xact/pending/pending.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/indexing.h"
#include "catalog/pg_am.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "catalog/toasting.h"
#include "commands/trigger.h"
#include "parser/parser.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/tuplestore.h"

PG_FUNCTION_INFO_V1(htable_log_moved_key);

/* PostgreSQL appends the trigger's OID to this name. */
#define TRIGGER_NAME	"htable_move"

/* The name under which statements see the keys that are applied. */
#define APPLIED_KEYS	"htable_applied_keys"

/* Keys that a round applies if it may leave some.  Each round reads the whole log, so a long log gets larger rounds. */
#define MIN_KEYS_PER_ROUND			100000
#define KEYS_PER_ROUND_AND_BLOCK	10

/* A round's changes must fit this often into temp_file_limit.  They are then applied in batches that grow. */
#define TEMPORARY_COPIES_OF_ROUND	4
#define KEYS_OF_FIRST_BATCH			8
#define GROWTH_OF_BATCHES			3

/* ---- the trigger ---- */

static rc_bytes
key_of_row(const Trigger *trigger, TupleTableSlot *row)
{
	StringInfo	key = makeStringInfo();
	List	   *attnums = NIL;

	for (int i = 0; i < trigger->tgnargs; i++)
		attnums = lappend_int(attnums, atoi(trigger->tgargs[i]));
	htable_serialize_key_values(key, row, attnums);
	return htable_bytes_view(key->data, key->len);
}

static void
insert_key(Relation log, rc_bytes key)
{
	Datum		value = htable_bytes_datum(key);

	heap_insert(log, heap_form_tuple(RelationGetDescr(log), &value, &(bool) {false}), GetCurrentCommandId(true),
				HEAP_INSERT_NO_LOGICAL, NULL);
}

/* The function of both triggers.  That on the table has the numbers of the key columns as its arguments. */
Datum
htable_log_moved_key(PG_FUNCTION_ARGS)
{
	const TriggerData *data = (const TriggerData *) fcinfo->context;
	rc_bytes	key;
	rc_bytes	new_key;
	Relation	log;

	if (!CALLED_AS_TRIGGER(fcinfo) || !data->tg_trigger->tgisinternal || !TRIGGER_FIRED_FOR_ROW(data->tg_event))
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg("only a move may change the log of a move")));
	log = table_open(htable_move_log_of(RelationGetRelid(data->tg_relation)), RowExclusiveLock);
	insert_key(log, key = key_of_row(data->tg_trigger, data->tg_trigslot));
	new_key = TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? key_of_row(data->tg_trigger, data->tg_newslot) : key;
	if (!rc_bytes_equal(new_key, key))
		insert_key(log, new_key);
	table_close(log, NoLock);
	return PointerGetDatum(NULL);
}

/* pg_dump omits an internal trigger, and only a superuser can disable it.  It also fires for replicas. */
static ObjectAddress
create_trigger(Oid relid, const char *timing, const char *arguments)
{
	const char *schema = get_namespace_name(htable_extension_schema());
	const char *sql = psprintf("CREATE TRIGGER " TRIGGER_NAME " %s EXECUTE FUNCTION %s.htable_log_moved_key(%s)",
							   timing, quote_identifier(schema), arguments);
	CreateTrigStmt *stmt = castNode(CreateTrigStmt, linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt);
	Oid			function = GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid, CStringGetDatum("htable_log_moved_key"),
										   PointerGetDatum(buildoidvector(NULL, 0)),
										   ObjectIdGetDatum(htable_extension_schema()));
	ObjectAddress trigger = CreateTriggerFiringOn(stmt, sql, relid, InvalidOid, InvalidOid, InvalidOid, function,
												  InvalidOid, NULL, true, false, TRIGGER_FIRES_ALWAYS);

	CommandCounterIncrement();
	return trigger;
}

void
htable_move_start_logging(const HtableTableMove *move)
{
	const char *arguments = "";
	ObjectAddress trigger;

	for (int i = 0; i < list_length(move->key); i++)
		arguments = psprintf("%s%s%d", arguments, i > 0 ? ", " : "", list_nth_int(move->key, i));
	trigger = create_trigger(move->relid, "AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW", arguments);
	recordDependencyOn(&trigger, &(ObjectAddress) {RelationRelationId, htable_move_log_of(move->relid)},
					   DEPENDENCY_AUTO);
}

Oid
htable_move_trigger_of(Oid relid)
{
	List	   *found = htable_query_oids(relid, "SELECT oid FROM pg_trigger WHERE tgrelid = $1 AND tgisinternal "
										  "AND starts_with(tgname, '" TRIGGER_NAME "_')");

	return found != NIL ? linitial_oid(found) : InvalidOid;
}

void
htable_move_stop_logging(Oid relid)
{
	performDeletion(&(ObjectAddress) {TriggerRelationId, htable_move_trigger_of(relid)}, DROP_RESTRICT,
					PERFORM_DELETION_INTERNAL);
}

/* ---- the log ---- */

static void
enable_row_security(Oid relid)
{
	Relation	catalog = table_open(RelationRelationId, RowExclusiveLock);
	HeapTuple	tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", relid);
	((Form_pg_class) GETSTRUCT(tuple))->relrowsecurity = true;
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

void
htable_move_create_log(const HtableTableMove *move, Oid copy)
{
	TupleDesc	desc = BuildDescFromLists(list_make1(makeString("key")), list_make1_oid(BYTEAOID), list_make1_int(-1),
										  list_make1_oid(InvalidOid));
	Oid			log = heap_create_with_catalog(psprintf(HTABLE_MOVE_LOG_PREFIX "%u", move->relid), PG_CATALOG_NAMESPACE,
											   InvalidOid, InvalidOid, InvalidOid, InvalidOid, BOOTSTRAP_SUPERUSERID,
											   HEAP_TABLE_AM_OID, desc, NIL, RELKIND_RELATION, RELPERSISTENCE_PERMANENT,
											   false, false, ONCOMMIT_NOOP, (Datum) 0, false, true, true, InvalidOid,
											   NULL);

	CommandCounterIncrement();
	NewRelationCreateToastTable(log, (Datum) 0);
	enable_row_security(log);
	(void) create_trigger(log, "BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON t", "");
	recordDependencyOn(&(ObjectAddress) {RelationRelationId, log}, &(ObjectAddress) {RelationRelationId, copy},
					   DEPENDENCY_AUTO);
}

static void
add_key(EphemeralNamedRelation keys, Relation log, HeapTuple tuple)
{
	const bytea *stored = DatumGetByteaPP(heap_getattr(tuple, 1, RelationGetDescr(log), &(bool) {0}));
	char	   *next = VARDATA_ANY(stored);
	Datum		values[INDEX_MAX_KEYS];
	bool		nulls[INDEX_MAX_KEYS];

	for (int i = 0; i < keys->md.tupdesc->natts; i++)
		values[i] = datumRestore(&next, &nulls[i]);
	Assert(next == VARDATA_ANY(stored) + VARSIZE_ANY_EXHDR(stored));
	tuplestore_putvalues(keys->reldata, keys->md.tupdesc, values, nulls);
	keys->md.enrtuples++;
}

static TableScanDesc
begin_scan_of_log(Oid log, LOCKMODE mode, Snapshot snapshot)
{
	return table_beginscan_strat(table_open(log, mode), snapshot, 0, NULL, true, false);
}

/* Returns the number of keys that the scan had yet to read. */
static int64
finish_scan_of_log(TableScanDesc scan, bool is_at_end)
{
	Relation	log = scan->rs_rd;
	int64		n = 0;

	while (!is_at_end && heap_getnext(scan, ForwardScanDirection) != NULL)
		n++;
	table_endscan(scan);
	table_close(log, NoLock);
	return n;
}

/* Moves the next keys from the log into `keys`, and returns their number.  That is below `limit` at the log's end. */
static int64
take_keys(TableScanDesc scan, int64 limit, EphemeralNamedRelation keys)
{
	MemoryContext row_context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw logged key",
													  ALLOCSET_SMALL_SIZES);
	int64		n = 0;
	HeapTuple	tuple;

	for (; n < limit && (tuple = heap_getnext(scan, ForwardScanDirection)) != NULL; n++)
	{
		MemoryContext caller = MemoryContextSwitchTo(row_context);

		add_key(keys, scan->rs_rd, tuple);
		simple_heap_delete(scan->rs_rd, &tuple->t_self);
		MemoryContextReset(MemoryContextSwitchTo(caller));
	}
	MemoryContextDelete(row_context);
	return n;
}

/* SnapshotSelf takes no predicate lock, which would make the application's serializable transactions conflict. */
int64
htable_move_count_keys(Oid log)
{
	return finish_scan_of_log(begin_scan_of_log(log, NoLock, SnapshotSelf), false);
}

/* Returns an empty relation with the key columns, and adds their names to `end`. */
static EphemeralNamedRelation
make_key_relation(const HtableTableMove *move, HtableFkeyEnd *end)
{
	EphemeralNamedRelation keys = palloc0_object(EphemeralNamedRelationData);
	Relation	rel = table_open(move->relid, NoLock);
	List	   *types = NIL;
	List	   *typmods = NIL;
	List	   *collations = NIL;

	foreach_int(attnum, move->key)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);

		end->columns = lappend(end->columns, makeString(pstrdup(NameStr(att->attname))));
		types = lappend_oid(types, att->atttypid);
		typmods = lappend_int(typmods, att->atttypmod);
		collations = lappend_oid(collations, att->attcollation);
	}
	table_close(rel, NoLock);
	keys->md.name = APPLIED_KEYS;
	keys->md.tupdesc = BuildDescFromLists(end->columns, types, typmods, collations);
	keys->md.enrtype = ENR_NAMED_TUPLESTORE;
	keys->reldata = tuplestore_begin_heap(false, false, work_mem);
	return keys;
}

bool
htable_move_can_look_up_keys(Oid copy)
{
	return htable_mapping_make(copy)->keys[0].column->codec->key_order != HTABLE_KEY_OPAQUE;
}

/* All rows are deleted before any is inserted, since they may have exchanged their unique values. */
static void
replace_rows(const HtableTableMove *move, Oid copy, Snapshot snapshot, const HtableFkeyEnd *key)
{
	const char *columns = htable_move_column_names(move->relid, htable_move_stored_columns(move->relid));
	const char *has_key = psprintf("EXISTS (SELECT FROM " APPLIED_KEYS " k WHERE %s)", htable_fkey_join_sql(key, "k"));
	int			level = NewGUCNestLevel();

	/* The switch must not scan either table, whatever its statistics say. */
	htable_override_setting("enable_hashjoin", htable_move_can_look_up_keys(copy) ? "off" : "on");
	htable_override_setting("enable_mergejoin", "off");
	htable_override_setting("enable_seqscan", "off");
	htable_override_setting("enable_nestloop", "on");
	htable_override_setting("enable_indexscan", "on");
	htable_move_run_in_snapshot(move, snapshot,
								psprintf("DELETE FROM %s t WHERE %s", htable_fkey_table_sql(copy), has_key));
	htable_move_run_in_snapshot(move, snapshot,
								psprintf("INSERT INTO %s (%s) SELECT %s FROM ONLY %s t WHERE %s",
										 htable_fkey_table_sql(copy), columns, columns, move->qualified, has_key));
	AtEOXact_GUC(false, level);
}

/* Applies up to `limit` keys of the scan, and returns their number. */
static int64
apply_keys(const HtableTableMove *move, Oid copy, TableScanDesc scan, int64 limit)
{
	HtableFkeyEnd key = {move->relid};
	EphemeralNamedRelation keys = make_key_relation(move, &key);
	int64		n = take_keys(scan, limit, keys);

	if (n > 0)
	{
		SPI_register_relation(keys);
		replace_rows(move, copy, scan->rs_snapshot, &key);
		SPI_unregister_relation(APPLIED_KEYS);
	}
	tuplestore_end(keys->reldata);
	return n;
}

int64
htable_move_apply_log(const HtableTableMove *move, Oid copy, Snapshot snapshot)
{
	TableScanDesc scan = begin_scan_of_log(htable_move_log_of(move->relid), RowExclusiveLock, snapshot);
	int64		n = apply_keys(move, copy, scan, PG_INT64_MAX);

	return n + finish_scan_of_log(scan, true);
}

/*
 * Returns how many more keys fit into temp_file_limit.  Only the applied rows show how wide they are, so batches begin
 * small, and would fit if their rows were as wide as a block.  They must be few, since each writes a busy row again,
 * and may scan the copy.
 */
static int64
keys_of_next_batch(int64 applied)
{
	int64		bytes = htable_pending_bytes(&(Size) {0});
	int64		limit = temp_file_limit * INT64CONST(1024) / TEMPORARY_COPIES_OF_ROUND;
	int64		most = Min(applied * GROWTH_OF_BATCHES, limit / BLCKSZ + 1);

	if (temp_file_limit < 0)
		return PG_INT64_MAX;
	if (applied == 0)
		return KEYS_OF_FIRST_BATCH;
	return Min(most, (limit - bytes) / (bytes / applied + 1));
}

int64
htable_move_apply_part_of_log(const HtableTableMove *move, Oid copy, Snapshot snapshot, bool *leaves_keys)
{
	Oid			log = htable_move_log_of(move->relid);
	int64		max_keys = Max(MIN_KEYS_PER_ROUND, (int64) htable_move_blocks_of(log) * KEYS_PER_ROUND_AND_BLOCK);
	TableScanDesc scan = begin_scan_of_log(log, RowExclusiveLock, snapshot);
	bool		is_at_end = false;
	int64		applied = 0;
	int64		left;

	while (!is_at_end)
	{
		int64		fitting = keys_of_next_batch(applied);
		int64		wanted = Min(fitting, max_keys - applied);
		int64		n;

		if (wanted <= 0)
			break;
		n = apply_keys(move, copy, scan, wanted);
		applied += n;
		is_at_end = n < wanted;
	}
	left = finish_scan_of_log(scan, is_at_end);
	*leaves_keys = left > 0;
	return applied + left;
}
