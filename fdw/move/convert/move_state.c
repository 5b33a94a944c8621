/*
 * move_state.c
 *		Stores the state of a concurrent move, decides whether it can go on, and shows it in the view htable_moves.
 *
 * The state is the comment of the log: a line that begins with the number of its format.  So only a superuser can
 * change it, it commits with each step, and it goes with the log.
 *
 * The mark of the HBase table (move_target.c) ends with two random numbers.  The first belongs to the move.  The second
 * changes when a promoted standby takes the move over, which stops the former primary.  The mark is "complete" from
 * shortly before the switch on, and then no other server may write or drop the table.
 */
#include "concurrent_move.h"

#include "fdw/xact/redo/redo.h"

#include "access/xlog.h"
#include "catalog/pg_authid.h"
#include "commands/comment.h"
#include "funcapi.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

PG_FUNCTION_INFO_V1(htable_moves);

/* Format 1 of the state, which also stands for that of the log and the trigger. */
#define STATE_FORMAT \
	"1 copy %u phase %d percent %d blocks %u of %u fingerprints " INT64_FORMAT " " INT64_FORMAT " " INT64_FORMAT \
	" database %u started " INT64_FORMAT " attempt " UINT64_FORMAT " timeline %u takeover " UINT64_FORMAT \
	" completing %d"
#define STATE_FIELDS	14

const char *const htable_move_phase_names[] = {"create", "copy", "catch up", "index", "verify", "switch"};

#define PRIMARY_KEY_SQL \
	"ARRAY(SELECT unnest(indkey[:indnkeyatts - 1]) FROM pg_index WHERE indrelid = $1 AND indisprimary)"

/*
 * Queries whose results change if rows may have changed or moved unlogged, or if the copy has lost the table's form.
 * The last two, which are no hashes, also ensure that the logged keys have the form of the primary key.
 */
static const struct
{
	const char *query;
	const char *reason;
}			fingerprints[HTABLE_MOVE_FINGERPRINTS] = {
	{"SELECT hashtextextended(concat(ARRAY(SELECT (attnum, attname, atttypid, atttypmod, attcollation, attnotnull) "
		"FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 ORDER BY attnum), "
		PRIMARY_KEY_SQL "), 0)",
	"The table's columns or its primary key have changed."},
	{"SELECT relfilenode FROM pg_class WHERE oid = $1", "The table has been truncated or rewritten."},
	{"SELECT xmin FROM pg_trigger WHERE tgrelid = $1 AND tgisinternal AND starts_with(tgname, 'htable_move_') "
		"AND string_to_array(encode(tgargs, 'escape'), chr(92) || '000') = "
		PRIMARY_KEY_SQL "::text[] || ''::text",
	"The trigger that logs the table's changes has been disabled, altered or dropped."}
};

/* ---- storage ---- */

void
htable_move_store_state(const HtableMoveState *state)
{
	Assert(state->blocks_done <= state->blocks && state->phase <= HTABLE_MOVE_SWITCH);
	CreateComments(htable_move_log_of(state->relid), RelationRelationId, 0,
				   psprintf(STATE_FORMAT, state->copy, (int) state->phase, state->percent_done, state->blocks_done,
							state->blocks, state->fingerprints[0], state->fingerprints[1], state->fingerprints[2],
							state->database, state->started_at, state->attempt, state->timeline, state->takeover,
							(int) state->is_completing));
	CommandCounterIncrement();
}

bool
htable_move_load_state(Oid relid, HtableMoveState *state)
{
	Oid			log = htable_move_log_of(relid);
	const char *text = OidIsValid(log) ? GetComment(log, RelationRelationId, 0) : NULL;
	int			phase;
	int			is_completing;

	if (text == NULL)
		return false;
	if (sscanf(text, STATE_FORMAT, &state->copy, &phase, &state->percent_done, &state->blocks_done, &state->blocks,
			   &state->fingerprints[0], &state->fingerprints[1], &state->fingerprints[2], &state->database,
			   &state->started_at, &state->attempt, &state->timeline, &state->takeover,
			   &is_completing) != STATE_FIELDS || phase < 0 || phase > HTABLE_MOVE_SWITCH)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("the state of the move of table \"%s\" has an unknown format", get_rel_name(relid)),
				 errhint("Use the release of htable_fdw that has begun the move.")));
	state->relid = relid;
	state->phase = phase;
	state->is_completing = is_completing != 0;
	return true;
}

char *
htable_move_table_name(const HtableMoveState *state)
{
	const char *name = htable_migrate_get_option(state->copy, 0, "table_name");

	return name != NULL ? pstrdup(name) : get_rel_name(state->copy);
}

/* ---- may the move go on? ---- */

static int64
take_fingerprint(Oid relid, int i)
{
	List	   *result = htable_query(relid, fingerprints[i].query);

	return result != NIL ? strtoi64(linitial(result), NULL, 10) : 0;
}

void
htable_move_take_fingerprints(HtableMoveState *state)
{
	for (int i = 0; i < HTABLE_MOVE_FINGERPRINTS; i++)
		state->fingerprints[i] = take_fingerprint(state->relid, i);
}

bool
htable_move_is_inherited(const HtableMoveState *state)
{
	return state->database != MyDatabaseId || state->started_at < htable_redo_inherits_before();
}

/* The owner of the copy can give it triggers, which must not run as another role. */
const char *
htable_move_why_cannot_resume(const HtableMoveState *state)
{
	if (htable_move_is_inherited(state))
		return "This database is a copy of the one in which the move has begun.";
	if (htable_owner_of_relation(state->copy) != htable_owner_of_relation(state->relid))
		return "The table has another owner than when the move began.";
	for (int i = 0; i < HTABLE_MOVE_FINGERPRINTS; i++)
	{
		if (take_fingerprint(state->relid, i) != state->fingerprints[i])
			return fingerprints[i].reason;
	}
	return NULL;
}

char *
htable_move_expected_mark(const HtableMoveState *state, const char *table_name, bool is_complete, bool with_takeover)
{
	return psprintf("%s " UINT64_FORMAT " %s", htable_move_concurrent_mark(table_name, is_complete), state->attempt,
					with_takeover ? psprintf(UINT64_FORMAT, state->takeover) : "");
}

bool
htable_move_owns_mark(const HtableMoveState *state, const char *table_name, const char *mark)
{
	if (mark == NULL || htable_move_is_inherited(state) || state->timeline != GetWALInsertionTimeLine())
		return false;
	if (strcmp(mark, htable_move_expected_mark(state, table_name, false, true)) == 0)
		return true;
	return state->is_completing && strcmp(mark, htable_move_expected_mark(state, table_name, true, true)) == 0;
}

/* ---- the view ---- */

static void
show_move(ReturnSetInfo *result, const HtableMoveState *state, Oid log)
{
	const char *obstacle = htable_move_why_cannot_resume(state);
	Datum		values[] = {
		ObjectIdGetDatum(state->relid),
		CStringGetTextDatum(GetForeignServer(GetForeignServerIdByRelId(state->copy))->servername),
		CStringGetTextDatum(htable_move_table_name(state)),
		CStringGetTextDatum(htable_move_phase_names[state->phase]), Int32GetDatum(state->percent_done),
		Int64GetDatum(state->blocks_done), Int64GetDatum(state->blocks), Int64GetDatum(htable_move_count_keys(log)),
		TimestampTzGetDatum(htable_instant_timestamp(state->started_at)),
		obstacle != NULL ? CStringGetTextDatum(obstacle) : (Datum) 0
	};
	bool		nulls[lengthof(values)] = {[lengthof(values) - 1] = obstacle == NULL};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/*
 * SQL function htable_moves(): the moves of the tables that the role owns, or all with pg_read_all_stats.  It releases
 * each log at once, since the switch must drop that.
 */
Datum
htable_moves(PG_FUNCTION_ARGS)
{
	List	   *relids;

	InitMaterializedSRF(fcinfo, 0);
	relids = htable_query_oids(PG_CATALOG_NAMESPACE, "SELECT split_part(relname, '_', -1) FROM pg_class "
							   "WHERE relnamespace = $1 AND relname ~ '^" HTABLE_MOVE_LOG_PREFIX "[0-9]+$' "
							   "ORDER BY oid");
	foreach_oid(relid, relids)
	{
		Oid			log = htable_move_log_of(relid);
		HtableMoveState state;

		if (!OidIsValid(log) || !(has_privs_of_role(GetUserId(), htable_owner_of_relation(relid)) ||
								  has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS)))
			continue;
		LockRelationOid(log, AccessShareLock);
		if (htable_move_log_of(relid) == log && htable_move_load_state(relid, &state))
			show_move((ReturnSetInfo *) fcinfo->resultinfo, &state, log);
		UnlockRelationOid(log, AccessShareLock);
	}
	return (Datum) 0;
}
