/*
 * overwrite.c
 *		SET c = a value that is given: a Put for each key, under the condition that the
 *		column has a cell.
 *
 * That row is there then, and HBase gives the Put a time no earlier than the cell's, which
 * no delete marker hides.  Upstream: HRegion.checkAndMutateInternal, which takes the time of
 * the first cell that the condition finds; so it must find this one.
 *
 * Conditions on other columns are among those of the Put.
 *
 * A row that HBase refuses is looked at: it may be missing, or have no such cell.  So are
 * rows whose cell goes, and in mode "transaction" all: what the statement counts must be
 * known before COMMIT.  Of their cells no values are read, unless there are conditions,
 * except that of the column if it may have another spelling.  The Put then follows that
 * lookup, unless the row keeps its spelling.
 */
#include "change_common.h"
#include "direct.h"

#include "executor/executor.h"

typedef struct HtableOverwrite
{
	HtableDirect direct;
	Datum		value;
	bool		isnull;
	rc_action	put;			/* The Put that follows the first lookup; otherwise it has no mutations. */
} HtableOverwrite;

/* ---- rows that are changed without a look ---- */

static void
key_applied(void *ctx, uint64 number, const rc_result *result)
{
	((HtableDirect *) ctx)->keys[number].state = HTABLE_KEY_DONE;
}

/*
 * That the column has a cell, the row passes the test, and has its marker, if that is put
 * besides: markers of deletes might hide it.
 */
static rc_condition
condition_of(const HtableDirect *direct, const rc_mutation *put)
{
	const HtableMapping *mapping = direct->modify->mapping;
	HtableHost *host = htable_session_host(direct->modify->apply->connection);
	const rc_host *hooks = htable_host_hooks(host);
	rc_filter  *all[3];
	int			n = 0;

	if (put->ncells == 1 && direct->test == NULL)
		return (rc_condition) {
			.kind = RC_CONDITION_PRESENT,
			.family = direct->column->family,
			.qualifier = direct->column->qualifier
		};
	if (direct->test != NULL)
		all[n++] = htable_filterplan_build(direct->test, hooks);
	if (put->ncells > 1)
		all[n++] = rc_filter_column_exists(hooks, mapping->marker_family, mapping->marker_qualifier, true);
	all[n++] = rc_filter_of_one_time(hooks, direct->column->family, direct->column->qualifier);
	return (rc_condition) {
		.kind = RC_CONDITION_FILTER,
		.filter = htable_host_filter_encode(rc_filter_list(hooks, true, all, n), host)
	};
}

/* What all rows get; false: a cell goes, or is not to be as it would be. */
static bool
encode(const HtableDirect *direct, rc_mutation **put)
{
	HtableModify *modify = direct->modify;
	Bitmapset  *column = bms_make_singleton(direct->column->attnum);
	HtableEncoder *encoder = htable_encoder_make(modify->mapping, column, column);
	const HtableStoredRow any = {.key = direct->keys[0].key};
	HtableRows	rows;
	rc_netrow	net = {.ncells = 0};
	size_t		n;
	bool		ignored;

	htable_rows_init(&rows);
	htable_encode_changes(encoder, direct->slot, &any, &rows);
	htable_rows_fix(&rows);
	if (rows.rows[0].nnulls > 0)
		return false;
	htable_net_make(encoder, &rows.rows[0], NULL, 0, &net);
	htable_arena_check(rc_netrow_mutations(&htable_arena, &net, NULL, -1, htable_instant_now(), false, put, &n, &ignored));
	/* an empty marker is none */
	return n == 1 && ((*put)->ncells > 1 || !modify->mapping->has_marker || (*put)->cells[0].value.len > 0);
}

static bool
make_put(HtableDirect *direct, rc_action *action)
{
	HtableOverwrite *overwrite = (HtableOverwrite *) direct;
	rc_mutation *put;

	if (overwrite->isnull || (direct->test != NULL && !htable_filterplan_names_values(direct->test)) || !encode(direct, &put))
		return false;
	action->mutations = put;
	action->condition = condition_of(direct, put);
	if (htable_write_may_respell(direct->column))
		overwrite->put = *action;
	return overwrite->put.mutations == NULL;
}

/* ---- rows that are changed after a lookup ---- */

/* A key whose row is wanted. */
typedef struct Wanted
{
	HtableDirect *direct;
	HtableDirectKey *key;
	ItemPointerData place;		/* The row's place in the store; invalid if it is absent or fails the test. */
} Wanted;

static void
store_row(void *ctx, int i, const rc_row *row)
{
	Wanted	   *wanted = &((Wanted *) ctx)[i];
	const HtableDirect *direct = wanted->direct;
	const HtableChange *change = direct->modify->change;
	const HtableDecoder shown = {.row = row,.target = change->target,.store = change->store};

	if (row->ncells == 0 || (direct->test != NULL && !htable_filterplan_accepts(direct->test, row, 0)))
		return;
	htable_feed_row(&shown, direct->slot);
	wanted->place = direct->slot->tts_tid;
}

/* `state` is NULL if the row's delete markers were not looked up. */
static void
change_stored(const Wanted *wanted, const HtableRowState *state)
{
	HtableDirect *direct = wanted->direct;

	if (!ItemPointerIsValid(&wanted->place))
		return;
	wanted->key->state = HTABLE_KEY_DONE;
	if (((HtableOverwrite *) direct)->isnull)
		htable_modify_check_null(direct->modify, direct->column);
	htable_update_seen(direct->modify, direct->slot, &wanted->place, state != NULL ? state->newest_marker : -1, state != NULL);
}

/*
 * Sends the Put if the row has the column's cell, and no other spelling of the value.  Whatever happens meanwhile, the
 * bytes mean that value.  Returns false if the row must be changed by what was read.
 */
static bool
put_stored(const Wanted *wanted)
{
	HtableOverwrite *overwrite = (HtableOverwrite *) wanted->direct;
	HtableDirect *direct = wanted->direct;
	const HtableColumn *column = direct->column;
	const rc_mutation *put = overwrite->put.mutations;
	HtableStoredRow stored;
	const rc_cell *old;
	const rc_cell *new;
	StringInfoData kept;

	if (put == NULL || !ItemPointerIsValid(&wanted->place))
		return false;
	stored = htable_rowstore_get(direct->modify->change->store, &wanted->place);
	old = htable_rowstore_cell(&stored, column->family, column->qualifier);
	new = rc_net_find_stored(&(rc_row) {.cells = put->cells,.ncells = put->ncells}, column->family, column->qualifier);
	if (old == NULL)
		return false;
	initStringInfo(&kept);
	if (!rc_bytes_equal(old->value, new->value) && htable_codec_keep(column->codec, old->value, overwrite->value, &kept))
		return false;
	pfree(kept.data);
	overwrite->put.row = wanted->key->key;
	htable_sender_send(direct->modify->apply->sender, &direct->listener, wanted->key - direct->keys, &overwrite->put);
	return true;
}

/* Does the change, or what COMMIT will look at, say that the row is there? */
static bool
says_there(const HtableMapping *mapping, const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data != NULL && htable_mapping_reads_family(mapping, net->cells[i].family))
			return true;
	}
	for (size_t i = 0; i < net->ncompared && !rc_netrow_writes(net); i++)
	{
		if (net->compared[i].value.data != NULL && htable_mapping_reads_family(mapping, net->compared[i].family))
			return true;
	}
	return false;
}

/* Changes a row that the transaction has changed before.  It is read only if that change does not say enough. */
static void
change_again(Wanted *wanted, const rc_netrow *net)
{
	HtableDirect *direct = wanted->direct;
	HtableModify *modify = direct->modify;

	/* where the cell may go, another must be left */
	if (((HtableOverwrite *) direct)->isnull || htable_codec_empty_is_null(direct->column->codec) || direct->test != NULL ||
		htable_write_may_respell(direct->column) || !says_there(modify->mapping, net))
		store_row(wanted, 0, htable_modify_read(modify, &wanted->key->key, 1));
	else
	{
		htable_rowstore_begin(modify->change->store, wanted->key->key);
		wanted->place = htable_rowstore_finish(modify->change->store, -1, 0);
	}
	change_stored(wanted, NULL);
}

static void
change_rest(HtableDirect *direct, HtableDirectKey **rest, const rc_bytes *keys, int n)
{
	HtableModify *modify = direct->modify;
	const HtablePending *pending = htable_route_pending(modify);
	Wanted	   *wanted = palloc_extended(sizeof(Wanted) * n, MCXT_ALLOC_HUGE);
	rc_bytes   *unchanged = palloc_extended(sizeof(rc_bytes) * n, MCXT_ALLOC_HUGE);
	HtableGet	get = htable_modify_lookup(modify, unchanged, 0);
	const HtableRowState *states;

	htable_change_begin(modify, NULL, htable_target_list(modify->relinfo->ri_RelationDesc, modify->mapping, direct->tested,
														 bms_make_singleton(direct->column->attnum)), NIL, NULL);
	for (int i = 0; i < n; i++)
	{
		rc_netrow	net;

		wanted[get.nkeys] = (Wanted) {direct, rest[i]};
		if (pending != NULL && htable_pending_get(pending, keys[i], HTABLE_NEWEST, &net))
			change_again(&wanted[get.nkeys], &net);
		else
			unchanged[get.nkeys++] = keys[i];
	}
	get.no_values = direct->test == NULL;
	get.but_value_of = direct->column->codec->canonical && !(((HtableOverwrite *) direct)->isnull && direct->column->codec->null_form.len > 0) ?
		NULL : &direct->column->qualifier;
	get.take = store_row;
	get.ctx = wanted;
	states = htable_row_states(&get, PG_INT64_MAX, &modify->apply->lookups);
	for (int i = 0; i < get.nkeys; i++)
	{
		if (!put_stored(&wanted[i]))
			change_stored(&wanted[i], &states[i]);
	}
	((HtableOverwrite *) direct)->put.mutations = NULL;
	htable_rowstore_end(modify->change->store);
}

/* ---- the way ---- */

static void
evaluate_value(HtableDirect *direct)
{
	HtableOverwrite *overwrite = (HtableOverwrite *) direct;
	TupleTableSlot *slot = direct->slot;

	overwrite->value = ExecEvalExpr(direct->expr, direct->econtext, &overwrite->isnull);
	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	slot->tts_values[direct->column->attnum - 1] = overwrite->value;
	slot->tts_isnull[direct->column->attnum - 1] = overwrite->isnull;
	ExecStoreVirtualTuple(slot);
}

static Datum
given_value(const HtableDirect *direct, const HtableDirectKey *key, bool *isnull)
{
	const HtableOverwrite *overwrite = (const HtableOverwrite *) direct;

	*isnull = overwrite->isnull;
	return overwrite->value;
}

HtableDirect *
htable_overwrite_make(void)
{
	static const HtableDirectWay way = {evaluate_value, make_put, change_rest, given_value, key_applied, "Put"};
	HtableOverwrite *overwrite = palloc0(sizeof(HtableOverwrite));

	overwrite->direct.way = &way;
	return &overwrite->direct;
}
