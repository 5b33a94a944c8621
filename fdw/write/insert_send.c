/*
 * insert_send.c
 *		A row of an INSERT on its way to HBase, and what becomes of one that is there.
 */
#include "insert_common.h"

/* ---- conflicts ---- */

/* The condition of a row did not hold: somebody has inserted it after it was looked up, or before in this statement. */
static bool
row_refused(void *ctx, uint64 number, rc_bytes key)
{
	HtableModify *modify = ctx;
	HtableInsert *insert = modify->insert;

	insert->conflicts++;
	if (!insert->skips || insert->releasing)
		return false;
	insert->lost[number] = true;
	return true;
}

static void
raise_refused(void *ctx, uint64 number, rc_bytes key)
{
	HtableModify *modify = ctx;

	if (modify->insert->skips || modify->insert->conflict != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not insert into foreign table \"%s\" due to concurrent inserts",
						modify->mapping->relname),
				 errdetail("Key %s exists meanwhile.", htable_key_show(modify->mapping, key)),
				 errhint("The statement may succeed if it is run again.")));
	htable_raise_duplicate(modify->relinfo->ri_RelationDesc, modify->mapping, key);
}

HtableListener
htable_insert_listener(HtableModify *modify)
{
	return (HtableListener) {.ctx = modify,.refused = row_refused,.raise = raise_refused};
}

void
htable_insert_conflict(HtableModify *modify, int place)
{
	HtableInsert *insert = modify->insert;

	insert->conflicts++;
	if (!insert->skips || insert->releasing)
	{
		htable_sender_halt(modify->sender);
		raise_refused(modify, place, insert->rows.rows[place].key);
	}
	insert->lost[place] = true;
}

/* A given timestamp cannot be raised above a delete marker's. */
void
htable_insert_refuse_hidden(const HtableModify *modify, int place, int64 marker)
{
	htable_sender_halt(modify->sender);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("row of foreign table \"%s\" was deleted at a later time than it is inserted at",
					modify->mapping->relname),
			 errdetail("Key %s has a delete marker at " INT64_FORMAT " ms, which hides cells of that time and before.",
					   htable_key_show(modify->mapping, modify->insert->rows.rows[place].key), marker)));
}

void
htable_insert_check_time(const HtableModify *modify, const HtableRow *row)
{
	if (row->timestamp != RC_TIMESTAMP_LATEST)
		return;
	htable_sender_halt(modify->sender);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("no later timestamp is left for a row of foreign table \"%s\"", modify->mapping->relname),
			 errdetail("Key %s has a cell or delete marker with the last timestamp there is.",
					   htable_key_show(modify->mapping, row->key))));
}

/* ---- sending ---- */

/* Sends a row: what goes, then what comes, with the timestamp that the row has, or the server's. */
static void
send_mutations(HtableModify *modify, int place, const rc_cell *deletes, int ndeletes,
			   const rc_condition *condition)
{
	HtableRow  *row = &modify->insert->rows.rows[place];
	rc_mutation mutations[2];
	rc_action	action = {.row = row->key, .mutations = mutations};

	if (condition != NULL)
		action.condition = *condition;
	for (int i = 0; i < row->ncells && row->timestamp >= 0; i++)
		row->cells[i].timestamp = row->timestamp;
	if (ndeletes > 0)
		mutations[action.nmutations++] = (rc_mutation) {RC_DELETE, deletes, ndeletes, 0};
	mutations[action.nmutations++] = (rc_mutation) {RC_PUT, row->cells, row->ncells, row->ttl};
	action.resend = row->timestamp >= 0;
	htable_sender_send(modify->sender, &modify->insert->listener, place, &action);
	modify->added++;
}

void
htable_insert_stamp(const HtableModify *modify, HtableRow *row, const HtableKnown *known)
{
	if (row->timestamp < 0 && known != NULL && known->newest_marker >= 0)
		row->timestamp = Max(htable_instant_now(), known->newest_marker + 1);
	else if (row->timestamp < 0 && modify->insert->stamps)
		row->timestamp = htable_instant_now();
	htable_insert_check_time(modify, row);
}

void
htable_insert_send(HtableModify *modify, int place, HtableKnown *known)
{
	HtableInsert *insert = modify->insert;
	HtableRow  *row = &insert->rows.rows[place];
	rc_condition absent = {
		.kind = RC_CONDITION_ABSENT,
		.family = modify->sentinel.family,
		.qualifier = modify->sentinel.qualifier
	};

	if (insert->once)
		htable_conflict_refuse_second(modify, row->key);
	/* a marker that is older is that of a row which has ended */
	if (modify->mapping->row_ttl > 0)
	{
		absent.time_from = Max(htable_row_now(PG_INT64_MAX) - modify->mapping->row_ttl, 0);
		absent.time_to = PG_INT64_MAX;
	}
	htable_insert_stamp(modify, row, known);
	send_mutations(modify, place, known ? known->deletes : NULL, known ? known->ndeletes : 0,
				   !insert->upsert && modify->sentinel.exists ? &absent : NULL);
}

bool
htable_insert_send_upserts(HtableModify *modify, const int *order, int n, HtableKnown *known)
{
	HtableInsert *insert = modify->insert;
	bool		deletes = false;

	htable_sender_flush(modify->sender);
	htable_insert_probe(modify, &insert->rows, order, n, insert->encoder, known);
	for (int i = 0; i < n; i++)
	{
		htable_insert_send(modify, order[i], &known[order[i]]);
		deletes = deletes || known[order[i]].ndeletes > 0;
	}
	return deletes;
}
