/*
 * move_concurrently.c
 *		The steps of htable_move_concurrently, and their order.
 *
 * Each step is a transaction that runs as the table's owner, and stores the state.  A step can be repeated: rows are
 * copied by upserts, and the log commits together with the copy, through htable_redo.  A call that resumes a move
 * verifies the copy again, since a failover may have lost transactions whose rows are in HBase.
 *
 * The copy follows the table's indexes, so the application may create and drop them.
 */
#include "concurrent_move.h"
#include "fdw/xact/replay/replay.h"


#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/dependency.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "parser/parse_func.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(htable_move_concurrently);

#define PROCEDURE_NAME	"htable_move_concurrently()"

/* Blocks that a step copies: about a second's work. */
#define BLOCKS_PER_STEP			2048

/* Each bulk load flushes the regions and adds a file to each, so there are few, of at least 256 MB. */
#define MAX_BULK_LOADS			64
#define MIN_BLOCKS_PER_LOAD		32768

/* A round is short enough for the switch with fewer keys, or if rounds no longer shrink and are quick or small. */
#define FEW_KEYS				100
#define QUICK_ROUND_MS			500
#define SMALL_ROUND_KEYS		1000

/* A call gives up after this many rounds that have found no fewer keys than the round before. */
#define MAX_ROUNDS_WITHOUT_GAIN	10

/* One call of the procedure. */
typedef struct MoveCall
{
	HtableMoveState state;
	bool		has_state;		/* The state is stored. */
	char	   *server_name;
	char	   *table_name;		/* As in the option table_name. */
	const char *hbase_name;		/* As HBase has it. */
	const char *parent_schema;	/* If the switch adds a parent, the extension's quoted schema; otherwise NULL. */
	bool		is_verified;
	bool		is_marked_complete;
	bool		is_switched;
	double		rows;			/* At the verification. */
	BlockNumber pages;			/* The copy's size, as ANALYZE of a foreign table measures it. */
	int32		widths[MaxHeapAttributeNumber];	/* From htable_move_measure_widths. */
	int64		local_bytes;
	int64		megabytes;		/* In HBase; -1 if unknown. */
	HtableMoveLocks locks;
	bool		awaits_chance;	/* The next attempt to switch is not due yet. */

	/* Valid during a step. */
	HtableTableMove *move;
	HtableConnection *connection;

	/* Results of the last round, in `results`. */
	MemoryContext results;
	int64		keys;			/* Number of keys that the log had. */
	bool		leaves_keys;
	List	   *missing_indexes;	/* The HtableIndexDefinitions that the copy lacks. */
	char	   *checksum;
} MoveCall;

typedef void (*MoveStep) (MoveCall *call);

/* ---- what each step checks ---- */

static void
pg_attribute_noreturn()
refuse_to_resume(const MoveCall *call, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the move of table \"%s\" cannot be resumed", call->move->relname),
			 errdetail_internal("%s", reason),
			 errhint("Give it up with: CALL htable_move_abandon(%s);", quote_literal_cstr(call->move->qualified))));
}

/* Raises 0A000 if the table has obstacles.  This needs no exclusive lock, and leaves call->move as it is. */
static void
check_table(MoveCall *call)
{
	HtableTableMove trial = *call->move;

	trial.only_checks = true;
	trial.obstacles = trial.remedies = NIL;
	htable_move_check_table(&trial);
	if (call->parent_schema != NULL && OidIsValid(call->state.copy))
		htable_check_future_parent(&trial, call->state.copy, call->parent_schema);
}

/* This obstacle takes a scan of the table to find, so the switch does not look for it. */
static void
check_large_objects(MoveCall *call)
{
	call->move->obstacles = NIL;
	call->move->consent = NULL;
	htable_move_find_large_object_columns(call->move);
	htable_move_raise_if_obstacles(call->move, psprintf("cannot move table \"%s\" to HBase", call->move->relname));
}

static void
check_state(MoveCall *call)
{
	const char *reason;

	LockRelationOid(call->state.copy, ShareRowExclusiveLock);
	htable_copy_of_current_move = call->state.copy;
	if (!OidIsValid(htable_move_log_of(call->state.relid)))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the move of table \"%s\" has been ended by a DROP", call->move->relname)));
	if ((reason = htable_move_why_cannot_resume(&call->state)) != NULL)
		refuse_to_resume(call, reason);
	/* This obstacle cannot wait for the switch: it may hide rows from the owner, and the copy would show them. */
	if (check_enable_rls(call->state.relid, InvalidOid, true) != RLS_NONE)
		check_table(call);
}

/* After a promotion, the former primary may have switched if the mark is complete.  Otherwise a new mark stops it. */
static void
take_over(MoveCall *call, const char *mark)
{
	const char *copying = htable_move_expected_mark(&call->state, call->hbase_name, false, false);

	if (mark != NULL && strncmp(mark, copying, strlen(copying)) != 0)
		refuse_to_resume(call, "This server has been promoted, and the former primary may have finished the move.");
	call->state.timeline = GetWALInsertionTimeLine();
	call->state.takeover = htable_random_number();
	call->state.is_completing = false;
	if (mark != NULL)
		htable_move_change_mark(call->connection, call->hbase_name,
								htable_move_expected_mark(&call->state, call->hbase_name, false, true));
}

static char *
read_mark(const MoveCall *call)
{
	return htable_family_attribute(call->connection, call->hbase_name, HTABLE_MOVE_ATTRIBUTE, true);
}

static void
check_hbase_table(MoveCall *call)
{
	const char *mark = read_mark(call);

	if (mark == NULL && call->state.phase != HTABLE_MOVE_CREATE)
		refuse_to_resume(call, psprintf("HBase table \"%s\" does not exist.", htable_host_text(call->hbase_name)));
	if (call->state.timeline != GetWALInsertionTimeLine())
		take_over(call, mark);
	else if (mark != NULL && !htable_move_owns_mark(&call->state, call->hbase_name, mark))
		refuse_to_resume(call, psprintf("HBase table \"%s\" now belongs to another server or another move.",
										htable_host_text(call->hbase_name)));
	/* The rows of an earlier round may be unsent, and the switch must not wait for them. */
	htable_redo_before_write(call->hbase_name, (rc_bytes) {0});
}

/* Runs a step, unless it is NULL, and commits. */
static void
run_step(MoveCall *call, MoveStep step)
{
	htable_move_waive_lock_timeout();
	call->move = htable_move_lock_and_begin(call->state.relid, PROCEDURE_NAME, AccessShareLock);
	call->move->is_concurrent = true;
	PushActiveSnapshot(GetLatestSnapshot());
	if (call->has_state)
		check_state(call);
	htable_move_prepare(call->move, call->server_name, NULL);
	call->connection = htable_ddl_acquire(call->server_name);
	if (call->has_state)
		check_hbase_table(call);
	if (step != NULL)
		step(call);
	if (!call->is_switched)
		htable_move_store_state(&call->state);
	htable_session_release_owned(call->connection);
	PopActiveSnapshot();
	htable_move_end_call(call->move);
	htable_procedure_commit();
}

/* The view shows a phase only once it is committed. */
static void
enter_phase(MoveCall *call, HtableMovePhase phase, const char *activity)
{
	call->state.phase = phase;
	run_step(call, NULL);
	ereport(NOTICE, (errmsg("table \"%s\", phase %s: %s", get_rel_name(call->state.relid),
							htable_move_phase_names[phase], activity)));
}

/* A step that works only in HBase may take hours, and the application's DDL must not wait for it. */
static void
unlock_local_table(const MoveCall *call)
{
	UnlockRelationOid(call->state.relid, AccessShareLock);
}

/* ---- the beginning ---- */

static void
pg_attribute_noreturn()
refuse_key(const HtableTableMove *move, const char *reason, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot move table \"%s\" concurrently", move->relname),
			 errdetail_internal("%s", reason),
			 errhint("%s", hint)));
}

static void
create_copy_and_log(MoveCall *call)
{
	HtableMoveState *state = &call->state;
	HtableTableMove *move = call->move;
	HtableMoveDeclaration declaration;

	if (move->key == NIL)
		refuse_key(move, "It has no primary key.", htable_move_hint_for_missing_key(move));
	check_table(call);
	check_large_objects(call);
	if (htable_move_claim_table_name(call->connection, call->hbase_name))
		htable_ddl_drop_table(call->connection, call->hbase_name, true);
	declaration = htable_move_declare(move, call->connection, call->table_name,
									  htable_move_table_settings_as_json(move));
	state->copy = htable_move_create_staging_table(move->relid, &declaration, PG_CATALOG_NAMESPACE);
	if (!htable_move_can_look_up_keys(state->copy) && htable_move_blocks_of(move->relid) > BLOCKS_PER_STEP)
		refuse_key(move, "HBase cannot look up values of the primary key's first column, so the switch would scan the "
				   "whole table.", "Give it a suitable primary key, or use htable_move().");
	recordDependencyOn(&(ObjectAddress) {RelationRelationId, state->copy},
					   &(ObjectAddress) {RelationRelationId, move->relid}, DEPENDENCY_AUTO);
	htable_migrate_set_option(state->copy, 0, "exclusive", "true");
	htable_move_set_full_scan_options(state->copy, true);
	if (call->parent_schema != NULL)
		htable_check_future_parent(move, state->copy, call->parent_schema);
	htable_move_create_log(move, state->copy);
	htable_move_take_fingerprints(state);
	state->database = MyDatabaseId;
	state->started_at = htable_instant_now();
	state->attempt = htable_random_number();
	state->timeline = GetWALInsertionTimeLine();
}

/* After a failover, the copy may name an index whose HBase table the former primary has dropped. */
static void
resume(MoveCall *call)
{
	check_table(call);
	foreach_ptr(HtableIndexDefinition, definition, htable_load_index_definitions(call->state.copy))
	{
		if (htable_index_table_creator(call->connection, htable_index_table_name(call->hbase_name, definition)) == NULL)
			htable_index_store(call->state.copy, definition->name, NULL);
	}
	if (call->state.phase == HTABLE_MOVE_INDEX)
		htable_drop_unused_indexes_of(call->connection, call->hbase_name);
}

static void
create_hbase_table(MoveCall *call)
{
	if (read_mark(call) == NULL)
		htable_move_create_marked_table(call->connection, call->hbase_name,
										htable_move_expected_mark(&call->state, call->hbase_name, false, true),
										htable_move_choose_split_keys(call->move, call->state.copy));
}

static bool
create_trigger(void *arg)
{
	MoveCall   *call = arg;

	htable_move_start_logging(call->move);
	htable_move_take_fingerprints(&call->state);
	call->state.blocks = htable_move_blocks_of(call->state.relid);
	call->state.phase = HTABLE_MOVE_COPY;
	return true;
}

/* The deadline may roll the trigger back even after create_trigger has returned. */
static void
try_to_start_logging(MoveCall *call)
{
	HtableMoveState before = call->state;

	if (!htable_move_try_locked(&call->locks, create_trigger, call))
		call->state = before;
}

/* Runs a step that tries to lock tables.  Returns false if maintenance has kept a step of the switch from beginning. */
static bool
run_locking_step(MoveCall *call, MoveStep step, LOCKMODE mode)
{
	MemoryContext caller = MemoryContextSwitchTo(call->results);
	bool		begins;

	call->locks.relid = call->state.relid;
	call->locks.mode = mode;
	call->locks.is_switch = mode == AccessExclusiveLock;
	call->locks.adds_parent = call->parent_schema != NULL;
	begins = htable_move_exclude_maintenance(&call->locks);
	MemoryContextSwitchTo(caller);
	if (begins)
		run_step(call, step);
	return begins;
}

/* ---- rows and indexes ---- */

static void
copy_blocks(MoveCall *call)
{
	HtableMoveState *state = &call->state;
	BlockNumber n = BLOCKS_PER_STEP;
	BlockNumber end;

	if (htable_session_options(call->connection)->bulk_storage != NULL)
		n = Max(MIN_BLOCKS_PER_LOAD, state->blocks / MAX_BULK_LOADS + 1);
	end = state->blocks_done + Min(n, state->blocks - state->blocks_done);
	htable_override_setting("enable_seqscan", "off");
	htable_override_setting("enable_tidscan", "on");
	htable_move_copy_rows(call->move, call->connection, state->copy,
						  psprintf("ctid OPERATOR(pg_catalog.>=) '(%u,0)' AND ctid OPERATOR(pg_catalog.<) '(%u,0)'",
								   state->blocks_done, end));
	htable_migrate_set_option(state->copy, 0, "write_mode", "transaction");
	htable_migrate_set_option(state->copy, 0, "insert_mode", NULL);
	state->blocks_done = end;
}

static char *
definition_without_name(HtableIndexDefinition index)
{
	index.name = "i";
	return htable_index_definition_sql("t", &index);
}

/* The same statement gives other entries in another release, or after a change of a function. */
static bool
can_adopt_index(Oid copy, HtableIndexDefinition index, const HtableIndexDefinition *candidate)
{
	index.id = candidate->id;
	return strcmp(definition_without_name(index), definition_without_name(*candidate)) == 0 &&
		(index.unbuilt != NULL || htable_make_own_index(htable_mapping_make(copy), &index, &(const char *) {NULL}));
}

/* Gives each of move->indexes the ID of an equal index of the copy, if there is one.  Returns the copy's others. */
static List *
match_indexes(const MoveCall *call)
{
	List	   *built = htable_load_index_definitions(call->state.copy);
	ListCell   *lc;

	foreach_ptr(HtableIndexDefinition, index, call->move->indexes)
	{
		foreach(lc, built)
		{
			const HtableIndexDefinition *candidate = lfirst(lc);

			if (index->id != NULL || !can_adopt_index(call->state.copy, *index, candidate))
				continue;
			index->id = candidate->id;
			built = foreach_delete_current(built, lc);
		}
	}
	return built;
}

/* Drops the copy's indexes that the table has lost, and notes those that it lacks.  Is one of the rest unique? */
static bool
follow_indexes(MoveCall *call)
{
	MemoryContext caller = MemoryContextSwitchTo(call->results);
	bool		has_unique = false;
	List	   *surplus;

	(void) htable_move_keep_indexes(call->move, call->move->key_index);
	surplus = match_indexes(call);
	call->missing_indexes = NIL;
	foreach_ptr(HtableIndexDefinition, index, call->move->indexes)
	{
		if (index->id == NULL)
			call->missing_indexes = lappend(call->missing_indexes, index);
		has_unique |= index->id != NULL && index->is_unique;
	}
	MemoryContextSwitchTo(caller);
	foreach_ptr(HtableIndexDefinition, definition, surplus)
		htable_index_drop(call->state.copy, definition->name, false);
	return has_unique;
}

/* The copy, each index and the verification count alike, since each reads all rows. */
static void
note_progress(MoveCall *call)
{
	int			indexes = list_length(htable_built_indexes(call->move->indexes));
	double		done = (call->state.blocks_done + 1.0) / (call->state.blocks + 1.0) + call->is_verified +
		indexes - list_length(call->missing_indexes);

	call->state.percent_done = Min((int) (100 * done / (indexes + 2)), 99);
}

/* A part of the log could give two rows the same unique value. */
static void
apply_round(MoveCall *call)
{
	bool		verifies = call->state.phase == HTABLE_MOVE_VERIFY;
	bool		applies_all;
	Snapshot	snapshot;

	MemoryContextReset(call->results);
	applies_all = follow_indexes(call) || verifies;
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	call->leaves_keys = false;
	if (applies_all)
		call->keys = htable_move_apply_log(call->move, call->state.copy, snapshot);
	else
		call->keys = htable_move_apply_part_of_log(call->move, call->state.copy, snapshot, &call->leaves_keys);
	if (verifies)
	{
		call->checksum = MemoryContextStrdup(call->results,
											 htable_move_checksum(call->move, call->state.relid, snapshot));
		check_large_objects(call);
	}
	UnregisterSnapshot(snapshot);
	note_progress(call);
}

/* A round is short if it has found few keys.  Once rounds no longer shrink, a small or a quick one is short too. */
static bool
round_was_short(int64 keys, int64 keys_before, int64 quick_until)
{
	if (keys < FEW_KEYS)
		return true;
	return keys >= keys_before && (keys < SMALL_ROUND_KEYS || htable_instant_now() < quick_until);
}

/* Applies the log until a round is short, and has left no key. */
static void
catch_up(MoveCall *call)
{
	int			rounds_without_gain = 0;

	for (int64 before = PG_INT64_MAX;; before = call->keys)
	{
		int64		quick_until = htable_instant_now() + QUICK_ROUND_MS;

		run_step(call, apply_round);
		if (!call->leaves_keys && round_was_short(call->keys, before, quick_until))
			break;
		if (call->keys >= before && ++rounds_without_gain == MAX_ROUNDS_WITHOUT_GAIN)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_IN_USE),
					 errmsg("table \"%s\" changes faster than its move can follow", get_rel_name(call->state.relid)),
					 errdetail("The last round has found %lld changed rows, and the round before %lld.",
							   (long long) call->keys, (long long) before),
					 errhint("Repeat the call when the application writes less.")));
	}
}

/* The copy's index is renamed, since the table may give its name to another one. */
static void
build_index(MoveCall *call)
{
	HtableIndexDefinition *index = linitial(call->missing_indexes);
	const char *name = index->name;

	unlock_local_table(call);
	htable_index_build(call->state.copy, index, false);
	index->name = psprintf("index_%s", index->id);
	htable_index_store(call->state.copy, name, index);
}

/* The table keeps these statistics.  After the switch, a scan or flush of HBase would compete with the application. */
static void
analyze_table(MoveCall *call)
{
	htable_move_run_sql(call->move, "ANALYZE %s", call->move->qualified);
	htable_move_measure_widths(call->move, call->widths);
	call->local_bytes = htable_move_local_bytes(call->move, true);
}

static void
measure_copy(MoveCall *call)
{
	Relation	copy = table_open(call->state.copy, NoLock);
	AcquireSampleRowsFunc unused;

	unlock_local_table(call);
	call->megabytes = htable_move_megabytes_in_hbase(call->state.copy, call->connection, call->local_bytes);
	(void) GetFdwRoutineForRelation(copy, false)->AnalyzeForeignTable(copy, &unused, &call->pages);
	table_close(copy, NoLock);
}

static void
verify_copy(MoveCall *call)
{
	unlock_local_table(call);
	htable_move_verify_rows(call->move, call->state.copy, call->checksum);
	call->rows = strtod(call->checksum, NULL);
	call->is_verified = true;
}

/* ---- the switch ---- */

static void
announce_completion(MoveCall *call)
{
	check_table(call);
	call->state.is_completing = true;
}

/*
 * This reopens the regions, which flushes them and may start compactions.  Neither must delay the switch, or the
 * application's first transactions on HBase, whose blocks are not cached yet.
 */
static void
mark_complete(MoveCall *call)
{
	const char *mark = htable_move_expected_mark(&call->state, call->hbase_name, true, true);
	rc_error	ignored;

	unlock_local_table(call);
	if (strcmp(read_mark(call), mark) != 0)
		htable_move_change_mark(call->connection, call->hbase_name, mark);
	(void) htable_run_chore(call->connection, call->hbase_name, RC_CHORE_COMPACT, true, &ignored);
	call->is_marked_complete = true;
}

/* The switch has no time for a snapshot, so that precedes it, and the copy's changes are logged from then on. */
static void
back_up_copy(MoveCall *call)
{
	unlock_local_table(call);
	htable_backup_add_moved_table(call->state.copy);
}

/* The layout of the columns is that of the copy.  The table's settings may have changed since. */
static HtableMoveDeclaration
declaration_of_copy(const MoveCall *call)
{
	Relation	rel = table_open(call->state.relid, NoLock);
	HtableMoveDeclaration declaration = {
		call->server_name,
		htable_move_table_options(call->move, call->table_name, htable_move_table_settings_as_json(call->move)),
		palloc0_array(List *, RelationGetNumberOfAttributes(rel)), RelationGetNumberOfAttributes(rel)
	};
	const char *element_widths = htable_migrate_get_option(call->state.copy, 0, "element_widths");

	if (element_widths != NULL)
		declaration.options = htable_move_append_option(declaration.options, "element_widths", element_widths);
	for (int i = 0; i < declaration.natts; i++)
		declaration.column_options[i] = GetForeignColumnOptions(call->state.copy, i + 1);
	table_close(rel, NoLock);
	call->move->packs = element_widths != NULL;
	return declaration;
}

/* The last rows are only buffered.  COMMIT stores them in htable_redo, so they take effect with the switch. */
static void
apply_whole_log(const MoveCall *call)
{
	Snapshot	snapshot = RegisterSnapshot(GetLatestSnapshot());

	(void) htable_move_apply_log(call->move, call->state.copy, snapshot);
	UnregisterSnapshot(snapshot);
}

static bool
switch_tables(void *arg)
{
	MoveCall   *call = arg;
	HtableTableMove *move = call->move;
	HtableMoveDeclaration declaration;

	check_state(call);
	htable_move_check_table(move);
	if (!htable_backup_covers_move(call->state.copy) || match_indexes(call) != NIL ||
		list_length(htable_load_index_definitions(call->state.copy)) !=
		list_length(htable_built_indexes(move->indexes)))
		return false;
	apply_whole_log(call);
	declaration = declaration_of_copy(call);
	htable_move_drop_local_indexes(move);
	/* That has fired event triggers, which may have written the table. */
	CommandCounterIncrement();
	apply_whole_log(call);
	performDeletion(&(ObjectAddress) {RelationRelationId, call->state.copy}, DROP_CASCADE, PERFORM_DELETION_INTERNAL);
	CommandCounterIncrement();
	htable_move_make_foreign(move->relid, &declaration, call->rows, call->pages);
	htable_move_store_widths(move, call->widths);
	htable_move_build_indexes(move);
	htable_move_trust_statistics_of_range(move);
	htable_move_restore_foreign_keys(move, move->relid);
	htable_backup_after_switch(move->relid);
	if (call->parent_schema != NULL)
	{
		htable_add_parent_to(*move, NULL, call->parent_schema);
		move->qualified = htable_fkey_table_sql(move->relid);
	}
	htable_move_report_behavior_changes(move);
	htable_move_report_size(move, call->connection, call->local_bytes, call->megabytes);
	return true;
}

static void
try_to_switch(MoveCall *call)
{
	call->is_switched = htable_move_try_locked(&call->locks, switch_tables, call);
}

/* The table is marked as complete only when the switch is near, since a promoted standby cannot resume after that. */
static void
attempt_switch(MoveCall *call)
{
	bool		has_begun = true;

	if (call->state.phase != HTABLE_MOVE_SWITCH)
		enter_phase(call, HTABLE_MOVE_SWITCH, "locking the table briefly, to make it a foreign table");
	if (!call->awaits_chance)
		has_begun = run_locking_step(call, call->is_marked_complete ? try_to_switch : announce_completion,
									 AccessExclusiveLock);
	if (call->is_switched)
		return;
	call->awaits_chance = !htable_move_await_chance(&call->locks) && has_begun;
	if (call->awaits_chance || !has_begun)
		return;
	if (!call->is_marked_complete)
		run_step(call, mark_complete);
	if (!htable_backup_covers_move(call->state.copy))
		run_step(call, back_up_copy);
}

/* ---- the procedure ---- */

static void
describe_move(void *arg)
{
	const MoveCall *call = arg;

	errcontext("phase \"%s\" of a concurrent move, which stays unfinished until you repeat the call or abandon it",
			   htable_move_phase_names[call->state.phase]);
}

/* Takes the names from the arguments, or from the move that the call resumes. */
static void
find_or_plan_move(MoveCall *call, char *given)
{
	Oid			relid = call->state.relid;

	LockRelationOid(relid, AccessShareLock);
	(void) htable_check_caller_owns_table(relid);
	call->table_name = given != NULL ? given : htable_move_default_table_name(relid, call->server_name);
	if ((call->has_state = htable_move_load_state(relid, &call->state)))
	{
		const char *server = GetForeignServer(GetForeignServerIdByRelId(call->state.copy))->servername;

		call->table_name = htable_move_table_name(&call->state);
		if (strcmp(server, call->server_name) != 0 || (given != NULL && strcmp(given, call->table_name) != 0))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("table \"%s\" is already being moved to HBase table \"%s\" of server \"%s\"",
							get_rel_name(relid), call->table_name, server),
					 errhint("Resume that move with these names, or call htable_move_abandon().")));
	}
	call->hbase_name = htable_mapping_table_name(call->table_name);
	run_step(call, call->has_state ? resume : create_copy_and_log);
	call->has_state = true;
}

static void
move_table(MoveCall *call)
{
	HtableMoveState *state = &call->state;

	if (state->phase == HTABLE_MOVE_CREATE)
	{
		enter_phase(call, HTABLE_MOVE_CREATE, "creating the HBase table, and a trigger that logs changes");
		run_step(call, create_hbase_table);
	}
	while (state->phase == HTABLE_MOVE_CREATE)
	{
		(void) run_locking_step(call, try_to_start_logging, ShareRowExclusiveLock);
		while (state->phase == HTABLE_MOVE_CREATE && !htable_move_await_chance(&call->locks))
			htable_procedure_commit();
	}
	call->locks = (HtableMoveLocks) {0};
	if (state->blocks_done < state->blocks)
		enter_phase(call, HTABLE_MOVE_COPY, psprintf("copying %u blocks", state->blocks - state->blocks_done));
	while (state->blocks_done < state->blocks)
	{
		run_step(call, copy_blocks);
		run_step(call, apply_round);
	}
	enter_phase(call, HTABLE_MOVE_CATCH_UP, "applying the logged changes");
	while (!call->is_switched)
	{
		catch_up(call);
		if (call->missing_indexes != NIL)
		{
			enter_phase(call, HTABLE_MOVE_INDEX, psprintf("building index \"%s\"",
														  ((HtableIndexDefinition *)
														   linitial(call->missing_indexes))->name));
			run_step(call, build_index);
		}
		else if (!call->is_verified)
		{
			enter_phase(call, HTABLE_MOVE_VERIFY, "comparing the rows with those in HBase");
			(void) run_locking_step(call, analyze_table, ShareUpdateExclusiveLock);
			run_step(call, measure_copy);
			run_step(call, apply_round);
			run_step(call, verify_copy);
			enter_phase(call, HTABLE_MOVE_CATCH_UP, "applying the logged changes");
		}
		else
			attempt_switch(call);
	}
}

/* The privileges of the form without `parent` govern both forms. */
static const Oid plain_form[] = {REGCLASSOID, TEXTOID, TEXTOID};

static void
require_execute(const char *name, const Oid *types, int n, ObjectType kind)
{
	if (!htable_may_execute(name, types, n))
		aclcheck_error(ACLCHECK_NO_PRIV, kind, name);
}

/* SQL procedure htable_move_concurrently(local_table, server, table_name [, parent]). */
Datum
htable_move_concurrently(PG_FUNCTION_ARGS)
{
	MoveCall	call = {0};
	ErrorContextCallback context = {error_context_stack, describe_move, &call};
	bool		has_parent_argument = PG_NARGS() > lengthof(plain_form);

	htable_require_argument(fcinfo, 1, "server");
	if (has_parent_argument)
		htable_require_argument(fcinfo, 3, "parent");
	if (!htable_may_create_index_tables())
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FUNCTION, "htable_move");
	require_execute("htable_move_concurrently", plain_form, lengthof(plain_form), OBJECT_PROCEDURE);
	call.state.relid = htable_move_begin_procedure(fcinfo, PROCEDURE_NAME);
	call.server_name = has_parent_argument ? NameStr(*PG_GETARG_NAME(1)) : text_to_cstring(PG_GETARG_TEXT_PP(1));
	if (has_parent_argument && PG_GETARG_BOOL(3))
	{
		require_execute("htable_add_parent", (Oid[]) {REGCLASSOID, TEXTOID}, 2, OBJECT_FUNCTION);
		call.parent_schema = htable_schema_of_function(fcinfo);
	}
	call.results = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw round of a move", ALLOCSET_DEFAULT_SIZES);
	find_or_plan_move(&call, PG_ARGISNULL(2) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(2)));
	error_context_stack = &context;
	move_table(&call);
	error_context_stack = context.previous;
	htable_move_end_procedure(call.state.relid);
	PG_RETURN_VOID();
}

/* The memory of an event trigger is freed before the statement runs. */
void
htable_move_resolve_grant(GrantStmt *stmt)
{
	MemoryContext caller;
	ListCell   *lc;

	if (stmt->targtype != ACL_TARGET_OBJECT || (stmt->objtype != OBJECT_PROCEDURE && stmt->objtype != OBJECT_ROUTINE))
		return;
	caller = MemoryContextSwitchTo(GetMemoryChunkContext(stmt));
	foreach(lc, stmt->objects)
	{
		ObjectWithArgs *routine = copyObject(lfirst_node(ObjectWithArgs, lc));

		if (!routine->args_unspecified || strcmp(strVal(llast(routine->objname)), "htable_move_concurrently") != 0)
			continue;
		routine->args_unspecified = false;
		for (size_t i = 0; i < lengthof(plain_form); i++)
			routine->objargs = lappend(routine->objargs, makeTypeNameFromOid(plain_form[i], -1));
		if (OidIsValid(LookupFuncWithArgs(stmt->objtype, routine, true)))
			lfirst(lc) = routine;
	}
	MemoryContextSwitchTo(caller);
}
