/*
 * index_build.c
 *		Builds and drops the HBase tables of indexes.
 *
 * A build sorts the entries of the stored rows, which shows duplicates and even split keys before HBase is changed.
 * COMMIT then treats the transaction's earlier changes as any others.  CONCURRENTLY commits the definition as invalid,
 * waits for the writers that may not know it, and scans the table again.  Those writers have checked unique values in
 * an incomplete index, so a third scan follows them, and searches for duplicates.
 */
#include "indexes.h"
#include "fdw/read/source/unplanned.h"
#include "fdw/xact/replay/replay.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "commands/progress.h"
#include "pgstat.h"
#include "storage/lmgr.h"
#include "storage/predicate.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

/* Built entries are older than any delete marker, so a concurrent writer's removal prevails. */
#define BUILT_ENTRY_TIMESTAMP	1

/* Bytes that HBase stores with each entry's key. */
#define ENTRY_OVERHEAD_BYTES	24

/* How long CONCURRENTLY at first queues for a parent's lock, which holds up all statements that come later. */
#define FIRST_LOCK_TIMEOUT_MS	50

/* What a scan of the table does with the sorted entries. */
typedef enum BuildPass
{
	PASS_WHOLE,					/* All of the following, while writers are locked out. */
	PASS_CREATE,				/* Creates the index's HBase table. */
	PASS_FILL,					/* Writes the entries. */
	PASS_FIND_DUPLICATES
} BuildPass;

typedef struct IndexBuild
{
	BuildPass	pass;
	Oid			userid;
	HtableIndexSet *set;		/* Has only the index that is built. */
	HtablePending *pending;
	Tuplesortstate *sort;
	int64		entries;
	int64		bytes;
} IndexBuild;

void
htable_refuse_index(Oid relid, const char *reason, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot build this index on foreign table \"%s\"", get_rel_name(relid)),
			 errdetail_internal("%s", reason),
			 hint != NULL ? errhint("%s", hint) : 0));
}

static void
check_table_can_have_index(HtableConnection *connection, const HtableMapping *table, const HtableIndexDefinition *index)
{
	const char *obstacle = htable_why_table_cannot_have_index(table, index);

	if (obstacle != NULL)
		htable_refuse_index(table->relid, obstacle, "Change the declaration of the foreign table.");
	if (table->options->write_mode != HTABLE_WRITE_TRANSACTION)
		htable_refuse_index(table->relid, "Only write mode \"transaction\" maintains indexes.",
							"Set the option \"write_mode\" to \"transaction\".");
	if (!table->options->updatable || !htable_session_options(connection)->tables.updatable ||
		get_rel_persistence(table->relid) == RELPERSISTENCE_TEMP)
		htable_refuse_index(table->relid, "It is temporary, or it or its server is not updatable.",
							"Index the foreign table through which the rows are written.");
	if (table->own_indexes == NIL && table->options->indexes != NULL)
		htable_refuse_index(table->relid, "An application maintains other indexes of the table.",
							"Drop the option \"indexes\".");
	htable_ddl_check_not_system(table->table_name);
	(void) htable_cluster_of(connection, table->table_name);
	if (table->own_indexes == NIL)
		htable_refuse_second_writer(table->relid, table->table_name);
	htable_exclude_other_writers(table->relid, table->table_name, false);
	if (htable_may_be_phoenix_table(table) && htable_phoenix_definition(connection, table->table_name, NULL) != NULL)
		htable_refuse_index(table->relid, "Apache Phoenix has the table.", "Create the index in Phoenix.");
	if ((obstacle = htable_why_cells_expire(table, htable_fetch_families(connection, table->table_name))) != NULL)
		htable_refuse_index(table->relid, obstacle, "Remove the TTL with htable_alter_family().");
	htable_check_read_permissions(connection, table, true);
}

/* ---- the steps of a build ---- */

static bool
is_changed(const IndexBuild *build, rc_bytes row_key)
{
	return build->pending != NULL && htable_pending_has(build->pending, row_key, HTABLE_NEWEST);
}

static void
sort_entries(IndexBuild *build, int waived)
{
	HtableIndexSet *set = build->set;
	HtableDecoder *decoder = htable_decoder_make(set->table, NIL, NIL);
	HtableMultiGet get = {.families = set->table->families,.nfamilies = set->table->nfamilies,.no_values = true};
	HtableUnplanned *scan;
	const rc_row *row;

	decoder->as_of.time_to = PG_INT64_MAX;
	scan = htable_unplanned_open(decoder, build->userid, "index", waived);
	htable_indexes_widen_lookup(set, &get);
	if (get.no_values)
		scan->read.filter = htable_value_stripping_filter(get.but_values_of, htable_session_host(scan->connection));
	else
		scan->read.filter = (rc_bytes) {0};
	scan->read.any_order = scan->read.whole = true;
	build->sort = tuplesort_begin_datum(BYTEAOID, lookup_type_cache(BYTEAOID, TYPECACHE_LT_OPR)->lt_opr, InvalidOid,
										false, maintenance_work_mem, NULL, TUPLESORT_RANDOMACCESS);
	pgstat_progress_update_param(PROGRESS_CREATEIDX_PHASE, PROGRESS_CREATEIDX_PHASE_BUILD);
	pgstat_progress_update_param(PROGRESS_CREATEIDX_TUPLES_TOTAL, 0);
	htable_unplanned_open_scanner(scan);
	while ((row = htable_fetch_next(&scan->fetch)) != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(set->row_context);
		rc_bytes	key = htable_entry_of_row(set, set->indexes->index, row->key, row, NULL,
											  !is_changed(build, row->key)).key;

		CHECK_FOR_INTERRUPTS();
		if (key.len > 0)
			tuplesort_putdatum(build->sort, htable_bytes_datum(key), false);
		build->bytes += (int64) key.len + ENTRY_OVERHEAD_BYTES;
		pgstat_progress_update_param(PROGRESS_CREATEIDX_TUPLES_DONE, ++build->entries);
		MemoryContextReset(MemoryContextSwitchTo(caller));
	}
	htable_unplanned_close(scan);
	tuplesort_performsort(build->sort);
}

/* The entry is valid until the next call. */
static bool
next_sorted_entry(const IndexBuild *build, HtableIndexEntry *entry)
{
	MemoryContext caller = MemoryContextSwitchTo(build->set->row_context);
	Datum		value;
	bool		found;

	CHECK_FOR_INTERRUPTS();
	MemoryContextReset(CurrentMemoryContext);
	if ((found = compat_tuplesort_next_datum(build->sort, &value)))
	{
		const bytea *key = DatumGetByteaPP(value);

		htable_arena_raise_if_failed(htable_own_entry_parse(build->set->indexes->index,
															htable_bytes_view(VARDATA_ANY(key), VARSIZE_ANY_EXHDR(key)),
															entry));
	}
	MemoryContextSwitchTo(caller);
	return found;
}

/*
 * Returns the split keys, and raises 23505 for duplicates among the unchanged rows.  Beside writers, a value may have
 * passed from one row to another during the scan, so it is only queued for a check in the complete index.
 */
static ArrayType *
survey_entries(const IndexBuild *build)
{
	const HtableIndex *index = build->set->indexes->index;
	int64		per_region = build->entries / htable_regions_for_new_table(build->bytes) + 1;
	ArrayBuildState *split_keys = initArrayResult(BYTEAOID, CurrentMemoryContext, false);
	StringInfo	previous = makeStringInfo();
	HtableIndexEntry entry;

	for (int64 n = 1; next_sorted_entry(build, &entry); n++)
	{
		if (n % per_region == 0)
			accumArrayResult(split_keys, htable_bytes_datum(entry.key), false, BYTEAOID, CurrentMemoryContext);
		if (!index->definition->is_unique || entry.has_null || is_changed(build, entry.row_key))
			continue;
		if (build->pass != PASS_CREATE && rc_bytes_equal(entry.value, htable_bytes_view(previous->data, previous->len)))
		{
			if (build->pass == PASS_WHOLE)
				htable_raise_duplicate_value(build->set, index, entry.value, true);
			htable_unique_enqueue(build->set, build->set->indexes, &entry);
		}
		resetStringInfo(previous);
		appendBinaryStringInfo(previous, (const char *) entry.value.data, (int) entry.value.len);
	}
	tuplesort_rescan(build->sort);
	return DatumGetArrayTypeP(makeArrayResult(split_keys, CurrentMemoryContext));
}

char *
htable_index_creator_of_database(Oid database)
{
	return psprintf(UINT64_FORMAT " %u", GetSystemIdentifier(), database);
}

/* A database that was restored in place of a dropped one inherits its tables. */
static bool
is_own_or_inherited(const char *creator)
{
	Oid			database = atooid(creator + strcspn(creator, " "));

	return strcmp(creator, htable_index_creator_of_database(database)) == 0 &&
		(database == MyDatabaseId || !SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database)));
}

static void
create_hbase_table(const IndexBuild *build)
{
	const HtableIndexSet *set = build->set;
	const HtableIndex *index = set->indexes->index;
	ArrayType  *split_keys = survey_entries(build);
	rc_attribute attributes[] = {
		{htable_text_bytes(HTABLE_INDEX_ATTRIBUTE), htable_text_bytes(htable_index_creator_of_database(MyDatabaseId))},
		/* Searches are scans, which use no Bloom filter. */
		{htable_text_bytes("BLOOMFILTER"), htable_text_bytes("NONE")}
	};
	rc_family_spec family = {
		.name = htable_text_bytes(HTABLE_INDEX_FAMILY),.attributes = attributes,.nattributes = lengthof(attributes)
	};

	htable_family_use_server_compression(&family, set->connection);
	htable_drop_index_table_if_unused(set->table->relid, build->userid, index->definition)->is_new = true;
	htable_ddl_create_table(set->connection, index->entries->table_name, &family, 1, split_keys);
	if (htable_cluster_has_acl_table(set->connection, set->table->table_name))
		ereport(NOTICE,
				(errmsg("index \"%s\" is in the new HBase table \"%s\"", index->name,
						htable_host_text(index->entries->table_name)),
				 errhint("Other HBase users need RW on that table or on its namespace to write the foreign table.")));
}

static void
send_sorted_entries(const IndexBuild *build)
{
	HtableIndexEntry entry;

	pgstat_progress_update_param(PROGRESS_CREATEIDX_TUPLES_TOTAL, build->entries);
	for (int64 n = 1; next_sorted_entry(build, &entry); n++)
	{
		htable_entry_put(build->set, build->set->indexes, entry.key, BUILT_ENTRY_TIMESTAMP);
		pgstat_progress_update_param(PROGRESS_CREATEIDX_TUPLES_DONE, n);
	}
	htable_index_set_flush(build->set);
}

static void
record_uncommitted_entry(const IndexBuild *build, const HtableVisibleChange *change, const rc_row *stored)
{
	HtableIndexSet *set = build->set;
	HtableIndexEntry entry = htable_entry_of_row(set, set->indexes->index, change->key, stored, &change->net, true);
	bool		has_times = change->net.nversions > 0;

	for (size_t i = 0; i < change->net.ncells; i++)
		has_times |= change->net.cells[i].timestamp >= 0 || change->net.cells[i].ttl > 0;
	if (has_times)
		htable_refuse_index(set->table->relid, "The transaction has written cells with a timestamp or a TTL.",
							"End the transaction first.");
	if (entry.key.len > 0)
		htable_uncommitted_entry_add(set->indexes->index, htable_command_id_for_changes(NULL), &entry);
	htable_unique_enqueue(set, set->indexes, &entry);
}

/* Does for the transaction's earlier changes what their statements would have done. */
static void
record_uncommitted_entries(const IndexBuild *build)
{
	HtableVisibleChange *changes = palloc_array(HtableVisibleChange, HTABLE_LEAST_BATCH);
	rc_bytes   *keys = palloc_array(rc_bytes, HTABLE_LEAST_BATCH);
	rc_bytes	from = htable_text_bytes("");
	bool		may_have_more = build->pending != NULL;

	while (may_have_more)
	{
		MemoryContext caller = MemoryContextSwitchTo(build->set->row_context);
		const rc_row **stored;
		int			n;

		n = htable_pending_read_in_key_order(build->pending, from, false, HTABLE_NEWEST, HTABLE_LEAST_BATCH, changes);
		may_have_more = n == HTABLE_LEAST_BATCH;
		for (int i = 0; i < n; i++)
			keys[i] = from = changes[i].key;
		stored = htable_read_indexed_cells(build->set, keys, n);
		for (int i = 0; i < n; i++)
			record_uncommitted_entry(build, &changes[i], stored[i]);
		MemoryContextSwitchTo(caller);
		from = htable_bytes_copy(from);
		MemoryContextReset(build->set->row_context);
	}
	htable_unique_check(build->set, true);
}

/* The table's lock keeps COMMITs from exchanging the queued values while their rows are read. */
static void
find_duplicates_beside_writers(const IndexBuild *build)
{
	(void) survey_entries(build);
	if (build->set->indexes->unchecked != NULL)
		htable_table_lock(build->set->table->table_name, true);
	htable_unique_check(build->set, true);
}

static void
scan_table(Oid relid, HtableIndexDefinition *index, BuildPass pass)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurTransactionContext, "htable_fdw index build",
																	   ALLOCSET_DEFAULT_SIZES));
	IndexBuild	build = {pass, htable_role_for_index_tables(relid)};
	HtableMapping *table = htable_mapping_make(relid);
	HtableConnection *connection = htable_session_hold(htable_session_acquire(table->serverid, build.userid));
	bool		creates = pass == PASS_WHOLE || pass == PASS_CREATE;

	check_table_can_have_index(connection, table, index);
	if (creates)
		index->id = MemoryContextStrdup(caller, htable_index_id(table, index, (uint32) htable_random_number()));
	build.set = htable_index_set_open(connection, table, list_make1(index));
	build.pending = htable_pending_find(table->serverid, table->table_name);
	htable_redo_before_write(table->table_name, (rc_bytes) {0});
	/* The later scans of CONCURRENTLY follow a commit, so the budget would leave an invalid index behind. */
	sort_entries(&build, creates ? 0 : HTABLE_SKIP_ROW_BUDGET);
	if (creates)
		create_hbase_table(&build);
	if (pass == PASS_WHOLE || pass == PASS_FILL)
		send_sorted_entries(&build);
	if (pass == PASS_FIND_DUPLICATES)
		find_duplicates_beside_writers(&build);
	tuplesort_end(build.sort);
	record_uncommitted_entries(&build);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

/* ---- definitions and transactions ---- */

void
htable_index_store(Oid relid, const char *name, HtableIndexDefinition *index)
{
	List	   *definitions = htable_load_index_definitions(relid);
	HtableIndexDefinition *old = htable_index_definition_named(definitions, name);

	if (index == NULL)
		definitions = list_delete_ptr(definitions, old);
	else if (old == NULL)
		definitions = lappend(definitions, index);
	else
		*old = *index;
	htable_store_index_definitions(relid, definitions);
}

/* Commits, and waits for the transactions whose locks conflict with `mode`.  The table stays locked against DDL. */
static void
commit_and_wait(Oid relid, LOCKMODE mode)
{
	MemoryContext caller = CurrentMemoryContext;
	LockRelId	id = {relid, MyDatabaseId};
	LOCKTAG		tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	LockRelationIdForSession(&id, ShareUpdateExclusiveLock);
	PopActiveSnapshot();
	CommitTransactionCommand();
	StartTransactionCommand();
	MemoryContextSwitchTo(caller);
	LockRelationOid(relid, ShareUpdateExclusiveLock);
	UnlockRelationIdForSession(&id, ShareUpdateExclusiveLock);
	pgstat_progress_update_param(PROGRESS_CREATEIDX_PHASE, PROGRESS_CREATEIDX_PHASE_WAIT_1);
	WaitForLockers(tag, mode, true);
	PushActiveSnapshot(GetTransactionSnapshot());
}

/* One attempt of htable_lock_concurrently. */
typedef struct TimedLock
{
	Oid			relid;
	LOCKMODE	mode;
	int64		timeout_ms;
} TimedLock;

static bool
lock_with_timeout(void *arg)
{
	const TimedLock *lock = arg;
	int			level = NewGUCNestLevel();

	(void) set_config_option("lock_timeout", psprintf(INT64_FORMAT, Min(lock->timeout_ms, INT_MAX)), PGC_USERSET,
							 PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	LockRelationOid(lock->relid, lock->mode);
	AtEOXact_GUC(true, level);
	return true;
}

/* The timeout doubles, so that a steady stream of long transactions cannot keep the lock away for ever. */
void
htable_lock_concurrently(Oid relid, LOCKMODE mode)
{
	LOCKTAG		tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	for (TimedLock lock = {relid, mode, FIRST_LOCK_TIMEOUT_MS};; lock.timeout_ms *= 2)
	{
		ErrorData  *error;

		WaitForLockers(tag, mode, false);
		if ((error = htable_attempt(lock_with_timeout, &lock, true)) == NULL)
			return;
		if (error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
			ReThrowError(error);
	}
}

void
htable_index_drop(Oid relid, const char *name, bool concurrently)
{
	HtableIndexDefinition *index = htable_index_definition_named(htable_load_index_definitions(relid), name);

	/* First the readers stop using the index, and then the writers. */
	if (concurrently)
	{
		index->is_invalid = true;
		htable_index_store(relid, name, index);
		commit_and_wait(relid, AccessExclusiveLock);
		/* The writers that follow do not test the predicate locks on its entries. */
		htable_promote_predicate_locks(relid);
	}
	htable_index_store(relid, name, NULL);
	if (concurrently)
		commit_and_wait(relid, ShareLock);
	htable_release_index_table(relid, index);
}

/* An index that is rebuilt stays in use until the new one takes its name.  DROP INDEX can remove a leftover. */
static void
build_concurrently(Oid relid, HtableIndexDefinition *index, HtableIndexDefinition *old)
{
	HtableIndexDefinition unfinished = *index;

	unfinished.is_invalid = true;
	if (old != NULL)
	{
		unfinished.name = htable_choose_index_name(relid, index, "ccnew");
		unfinished.is_constraint = old->is_constraint = false;
	}
	htable_index_store(relid, unfinished.name, &unfinished);
	commit_and_wait(relid, ShareLock);
	scan_table(relid, index, PASS_FILL);
	if (index->is_unique)
	{
		commit_and_wait(relid, ShareLock);
		scan_table(relid, index, PASS_FIND_DUPLICATES);
	}
	if (old != NULL)
	{
		old->name = htable_choose_index_name(relid, index, "ccold");
		htable_index_store(relid, index->name, old);
	}
	htable_index_store(relid, unfinished.name, index);
	if (old != NULL)
		htable_index_drop(relid, old->name, true);
}

/* Gives the table an option that it has inherited, so that no rename and no change of the server alters it. */
static void
pin_option(Oid relid, const char *name, const char *value)
{
	if (htable_migrate_get_option(relid, 0, name) == NULL)
		htable_migrate_set_option(relid, 0, name, value);
}

void
htable_pin_exclusive_options(Oid relid)
{
	pin_option(relid, "table_name", get_rel_name(relid));
	pin_option(relid, "exclusive", "true");
	pin_option(relid, "write_mode", "transaction");
}

/* CONCURRENTLY must commit, as htable_index_command_end expects. */
static void
store_unbuilt_index(Oid relid, HtableIndexDefinition *index, bool is_new, bool concurrently)
{
	if (is_new)
	{
		ereport(WARNING,
				(errmsg("index \"%s\" is only a definition, since HBase cannot build it", index->name),
				 errdetail("Searches that need it scan foreign table \"%s\".", get_rel_name(relid))));
		htable_pin_exclusive_options(relid);
	}
	htable_index_store(relid, index->name, index);
	if (concurrently)
		commit_and_wait(relid, AccessShareLock);
}

/* Does the predicate test a column that the entries lack? */
static bool
tests_other_column(Oid relid, const HtableIndexDefinition *index)
{
	const HtableMapping *table = htable_mapping_make(relid);
	bool		found = false;

	for (int i = 0; i < table->natts; i++)
		found |= table->columns[i] != NULL && !htable_list_has_name(index->columns, table->columns[i]->name) &&
			htable_index_uses_column(&(HtableIndexDefinition) {.predicate = index->predicate}, table->columns[i]->name);
	return found;
}

static void
report_unserved_searches(Oid relid, const HtableIndexDefinition *index)
{
	if (index->expressions != NIL)
		ereport(WARNING,
				(errmsg("index \"%s\" enforces uniqueness, but serves no search by its expressions", index->name),
				 errdetail("Such searches may scan the foreign table."),
				 errhint("Index a stored generated column, and search that.")));
	if (index->predicate == NULL || index->is_unique)
		return;
	if (index->leading == NIL && tests_other_column(relid, index))
		ereport(WARNING,
				(errmsg("index \"%s\" gets entries for all rows, in spite of its WHERE clause", index->name),
				 errdetail("Searches that rely on that clause may scan foreign table \"%s\".", get_rel_name(relid)),
				 errhint("A clause with =, IN, or IS NULL on a column of fixed width narrows them.")));
	else
		ereport(NOTICE,
				(errmsg("index \"%s\" gets entries for all rows, in spite of its WHERE clause", index->name),
				 index->leading != NIL ? errdetail("It serves only searches that fix column \"%s\", as that clause "
												   "does.", (char *) linitial(index->leading)) : 0));
}

void
htable_index_build(Oid relid, HtableIndexDefinition *index, bool concurrently)
{
	HtableIndexDefinition *old = htable_index_definition_named(htable_load_index_definitions(relid), index->name);
	int			command;

	if (index->unbuilt != NULL)
	{
		store_unbuilt_index(relid, index, old == NULL, concurrently);
		return;
	}
	if (old == NULL)
		report_unserved_searches(relid, index);
	pgstat_progress_start_command(PROGRESS_COMMAND_CREATE_INDEX, relid);
	if (old != NULL)
		command = concurrently ? PROGRESS_CREATEIDX_COMMAND_REINDEX_CONCURRENTLY : PROGRESS_CREATEIDX_COMMAND_REINDEX;
	else
		command = concurrently ? PROGRESS_CREATEIDX_COMMAND_CREATE_CONCURRENTLY : PROGRESS_CREATEIDX_COMMAND_CREATE;
	pgstat_progress_update_param(PROGRESS_CREATEIDX_COMMAND, command);
	index->is_invalid = false;
	scan_table(relid, index, concurrently ? PASS_CREATE : PASS_WHOLE);
	htable_pin_exclusive_options(relid);
	if (concurrently)
		build_concurrently(relid, index, old);
	else
		htable_index_store(relid, index->name, index);
	if (old != NULL && !concurrently)
		htable_release_index_table(relid, old);
	pgstat_progress_end_command();
}

void
htable_index_create_invalid(Oid relid, HtableIndexDefinition *index)
{
	scan_table(relid, index, PASS_CREATE);
	index->is_invalid = true;
	htable_index_store(relid, index->name, index);
}

/* ---- unused tables ---- */

bool
htable_index_table_is_used(const char *name, Oid dropped_from)
{
	foreach_ptr(const HtableIndexedTable, table, htable_indexed_tables())
	{
		if (strstr(table->definitions, name + strlen(name) - HTABLE_INDEX_ID_DIGITS) != NULL &&
			(!OidIsValid(dropped_from) || table->relid == dropped_from || htable_is_writable(table->relid)))
			return true;
	}
	return false;
}

/*
 * A table goes before the local commit, so that an older dump can never trust entries that nobody has maintained.  If
 * the commit then fails, queries scan the indexed table, and writes fail until REINDEX.
 */
void
htable_drop_unused_index_tables(void)
{
	foreach_ptr(const HtableIndexTable, table, htable_take_index_tables_in_doubt())
	{
		HtableConnection *connection;
		const char *creator;
		bool		is_used = htable_index_table_is_used(table->name, table->relid);

		if (table->is_new && is_used && htable_has_own_indexes(table->relid, table->indexed_table))
			htable_exclude_other_writers(table->relid, table->indexed_table, true);
		if (!OidIsValid(table->userid) || is_used ||
			GetForeignServerExtended(table->serverid, FSV_MISSING_OK) == NULL ||
			!htable_session_can_connect(table->serverid, table->userid))
			continue;
		PreCommit_CheckForSerializationFailure();
		connection = htable_session_acquire(table->serverid, table->userid);
		htable_session_own(connection);
		creator = htable_index_table_creator(connection, table->name);
		if (creator != NULL && is_own_or_inherited(creator))
			htable_ddl_drop_table(connection, table->name, true);
		else if (creator != NULL)
			ereport(WARNING,
					(errmsg("the HBase table of an index is left in place, since another database has created it"),
					 errdetail("It will lack the rows that this database writes, but a restored dump would trust it."),
					 errhint("Drop it unless that database still uses it: %s",
							 htable_drop_table_statement(GetForeignServer(table->serverid)->servername,
														 htable_host_text(table->name)))));
		htable_session_release_owned(connection);
	}
}
