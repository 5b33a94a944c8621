/*
 * overwrite.c
 *		Direct UPDATE with SET c = value: a Put for each key, on the condition that the
 *		column has a cell.
 *
 * The row then exists, and HBase gives the Put a timestamp no earlier than the cell's, which
 * no delete marker hides.  Upstream: HRegion.checkAndMutateInternal takes the timestamp of
 * the first cell that the condition finds, so the condition must find this cell.
 *
 * Predicates on other columns become part of the Put's condition.
 *
 * HBase reads all families of a row for a filter, and the test for the row marker needs one.  So many rows of a table
 * with several families are looked up first, and those that have the marker get the Put with a plain condition.
 *
 * A row that HBase rejects is looked up: it may be missing, or lack the cell.  So are rows
 * whose cell is deleted, and in mode "transaction" all rows, since the row count must be
 * known before COMMIT.  The lookup reads values only if there are predicates, and the value
 * of the column if that can have several encodings.  The Put then follows the lookup, unless
 * the stored bytes are another encoding of the new value, and are kept.
 */
#include "change_common.h"
#include "direct.h"

#include "executor/executor.h"

/* Time limit for the master to describe the table's families. */
#define DESCRIBE_FAMILIES_TIMEOUT_MS	200

typedef struct HtableDirectOverwrite
{
	HtableDirect direct;
	Datum		value;
	bool		isnull;
	rc_action	put;			/* Put to send after the first lookup; without mutations if there is none */
	bool		has_sent_put;	/* The rows that are looked up have been rejected by the Put's condition. */
	bool		lookup_tests_marker;	/* The condition of `put` does not test that the row marker exists. */
} HtableDirectOverwrite;

/* ---- rows that are changed without a lookup ---- */

static void
mark_key_as_updated(void *ctx, uint64 number, const rc_result *result)
{
	((HtableDirect *) ctx)->keys[number].state = HTABLE_KEY_DONE;
}

/*
 * Returns the Put's condition: the column has a cell, and the row satisfies the predicates.  If the Put also writes the
 * row marker, that must exist too, since a delete marker might otherwise hide it.
 */
static rc_condition
make_put_condition(const HtableDirect *direct, const HtableTest *test, const rc_mutation *put)
{
	const HtableMapping *mapping = direct->modify->mapping;
	HtableHost *host = htable_session_host(direct->modify->apply->connection);
	const rc_host *hooks = htable_host_hooks(host);
	rc_filter  *all[3];
	int			n = 0;

	if ((put->ncells == 1 && direct->test == NULL) || ((const HtableDirectOverwrite *) direct)->lookup_tests_marker)
		return (rc_condition) {
			.kind = RC_CONDITION_PRESENT,
			.family = direct->column->family,
			.qualifier = direct->column->qualifier
		};
	if (direct->test != NULL)
		all[n++] = htable_filterplan_build(test, hooks);
	else if (htable_enable_projection)
		all[n++] = rc_filter_qualifier_prefixes(hooks,
												(rc_bytes[]) {mapping->marker_qualifier, direct->column->qualifier}, 2);
	if (put->ncells > 1)
		all[n++] = rc_filter_column_exists(hooks, mapping->marker_family, mapping->marker_qualifier, true);
	all[n++] = rc_filter_of_one_time(hooks, direct->column->family, direct->column->qualifier);
	return (rc_condition) {
		.kind = RC_CONDITION_FILTER,
		.filter = htable_host_filter_encode(rc_filter_list(hooks, true, all, n), host)
	};
}

/*
 * Builds the Put that all rows share.  Returns false if the value deletes a cell, or cannot be written by
 * one plain Put.
 */
static bool
encode_put_for_all_rows(const HtableDirect *direct, rc_mutation **put)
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
	htable_arena_raise_if_failed(rc_netrow_build_mutations(&htable_arena, &net, NULL, -1, htable_instant_now(), false,
														   put, &n, &ignored));
	/* A row marker with an empty value does not count as a marker. */
	return n == 1 && ((*put)->ncells > 1 || !modify->mapping->has_marker || (*put)->cells[0].value.len > 0);
}

static bool
table_has_several_families(const HtableModify *modify)
{
	HtableConnection *connection = modify->apply->connection;
	const char *table_name = modify->mapping->table_name;
	rc_error	ignored;

	if (modify->mapping->nfamilies > 1)
		return true;
	if (htable_known_family_count(connection, table_name) == 0)
		(void) htable_families_now(connection, table_name, DESCRIBE_FAMILIES_TIMEOUT_MS, &ignored);
	return htable_known_family_count(connection, table_name) > 1;
}

/*
 * Builds the Put that is sent for every key without a lookup. If the value has several encodings, saves the Put for
 * after the lookup instead.
 */
static bool
make_conditional_put(HtableDirect *direct, rc_action *action)
{
	HtableDirectOverwrite *overwrite = (HtableDirectOverwrite *) direct;
	const HtableTest *test = direct->test != NULL ? htable_filterplan_narrow_to_equalities(direct->test) : NULL;
	rc_mutation *put;
	bool		is_untested_put_with_marker;

	if (overwrite->isnull || (direct->test != NULL && test == NULL) || !encode_put_for_all_rows(direct, &put))
		return false;
	action->mutations = put;
	is_untested_put_with_marker = put->ncells > 1 && direct->test == NULL;
	overwrite->lookup_tests_marker = is_untested_put_with_marker && htable_enable_projection &&
		direct->nkeys >= HTABLE_MIN_KEYS_TO_OMIT_FAMILIES && table_has_several_families(direct->modify);
	action->condition = make_put_condition(direct, test, put);
	if (overwrite->lookup_tests_marker || htable_write_may_change_encoding(direct->column))
		overwrite->put = *action;
	return (overwrite->has_sent_put = overwrite->put.mutations == NULL);
}

/* ---- rows that are changed after a lookup ---- */

static bool
may_delete_cell(const HtableDirect *direct)
{
	return ((const HtableDirectOverwrite *) direct)->isnull || htable_codec_empty_is_null(direct->column->codec);
}

/* A key whose row is being looked up. */
typedef struct RowKeyLookup
{
	HtableDirect *direct;
	HtableDirectKey *key;
	ItemPointerData place;		/* position in the row store; invalid if the row is absent or fails a predicate */
} RowKeyLookup;

static bool
row_passes_predicates(const HtableDirect *direct, const rc_row *row)
{
	return direct->test == NULL || htable_filterplan_accepts(direct->test, row, 0);
}

/*
 * Would the row be skipped?  It is also suspect if it has rejected the Put although it has the column's cell, or if
 * only its other cells would let it outlive a NULL.
 */
static bool
is_skipped_or_suspect(void *ctx, int i, const rc_row *row)
{
	const HtableDirect *direct = ((RowKeyLookup *) ctx)[i].direct;
	bool		cell_is_suspect;

	if (!row_passes_predicates(direct, row))
		return true;
	cell_is_suspect = ((const HtableDirectOverwrite *) direct)->has_sent_put ||
		(may_delete_cell(direct) && !direct->modify->mapping->has_marker);
	return cell_is_suspect && rc_net_find_stored(row, direct->column->family, direct->column->qualifier) != NULL;
}

static void
save_row_if_it_matches(void *ctx, int i, const rc_row *row)
{
	RowKeyLookup *lookup = &((RowKeyLookup *) ctx)[i];
	const HtableDirect *direct = lookup->direct;
	const HtableChange *change = direct->modify->change;
	const HtableDecoder shown = {.row = row,.target = change->target,.store = change->store};

	if (row->ncells == 0 || !row_passes_predicates(direct, row))
		return;
	htable_feed_row(&shown, direct->slot);
	lookup->place = direct->slot->tts_tid;
}

/*
 * Updates a row that the lookup has found, as a normal UPDATE does.  `state` is NULL if delete markers were
 * not looked up.
 */
static void
update_stored_row(const RowKeyLookup *lookup, const HtableRowState *state)
{
	HtableDirect *direct = lookup->direct;

	if (!ItemPointerIsValid(&lookup->place))
		return;
	lookup->key->state = HTABLE_KEY_DONE;
	if (((HtableDirectOverwrite *) direct)->isnull)
		htable_modify_check_null(direct->modify, direct->column);
	htable_update_seen(direct->modify, direct->slot, &lookup->place, state != NULL ? state->newest_marker : -1,
					   state != NULL);
}

/*
 * Sends the Put that was built for all rows, if this row has the column's cell, and that is not another encoding of the
 * new value. Whatever happens meanwhile, the Put's bytes decode to that value. Returns false if the row needs a normal
 * UPDATE instead.
 */
static bool
try_send_prebuilt_put(const RowKeyLookup *lookup)
{
	HtableDirectOverwrite *overwrite = (HtableDirectOverwrite *) lookup->direct;
	HtableDirect *direct = lookup->direct;
	const HtableMapping *mapping = direct->modify->mapping;
	const HtableColumn *column = direct->column;
	const rc_mutation *put = overwrite->put.mutations;
	HtableStoredRow stored;
	const rc_cell *old;
	const rc_cell *new;
	StringInfoData kept;

	if (put == NULL || !ItemPointerIsValid(&lookup->place))
		return false;
	stored = htable_rowstore_get(direct->modify->change->store, &lookup->place);
	old = htable_rowstore_cell(&stored, column->family, column->qualifier);
	new = rc_net_find_stored(&(rc_row) {.cells = put->cells,.ncells = put->ncells}, column->family, column->qualifier);
	if (old == NULL || (overwrite->lookup_tests_marker &&
						htable_rowstore_cell(&stored, mapping->marker_family, mapping->marker_qualifier) == NULL))
		return false;
	initStringInfo(&kept);
	if (htable_write_may_change_encoding(column) && !rc_bytes_equal(old->value, new->value) &&
		htable_codec_keep(column->codec, old->value, overwrite->value, &kept))
		return false;
	pfree(kept.data);
	overwrite->put.row = lookup->key->key;
	htable_sender_send(direct->modify->apply->sender, &direct->listener, lookup->key - direct->keys, &overwrite->put);
	return true;
}

/* Does a buffered change prove that the row exists, by a cell that it writes or that COMMIT will verify? */
static bool
change_proves_row_exists(const HtableMapping *mapping, const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data != NULL && htable_mapping_reads_family(mapping, net->cells[i].family))
			return true;
	}
	if (rc_netrow_has_writes(net))
		return false;
	for (size_t i = 0; i < net->ncompared; i++)
	{
		if (net->compared[i].value.data != NULL && htable_mapping_reads_family(mapping, net->compared[i].family))
			return true;
	}
	return false;
}

/* Updates a row that the transaction has changed before.  Reads the row only if the buffered change is not enough. */
static void
update_row_with_pending_change(RowKeyLookup *lookup, const rc_netrow *net)
{
	HtableDirect *direct = lookup->direct;
	HtableModify *modify = direct->modify;

	/* If the cell may be deleted, the row must be read to check that another cell remains. */
	if (may_delete_cell(direct) || direct->test != NULL || htable_write_may_change_encoding(direct->column) ||
		!change_proves_row_exists(modify->mapping, net))
		save_row_if_it_matches(lookup, 0, htable_modify_read(modify, &lookup->key->key, 1));
	else
	{
		htable_rowstore_begin(modify->change->store, lookup->key->key);
		lookup->place = htable_rowstore_finish(modify->change->store, -1, 0);
	}
	update_stored_row(lookup, NULL);
}

/* Implements HtableDirectWay.change: looks the rows up, and updates those that exist. */
static void
look_up_and_update_rows(HtableDirect *direct, HtableDirectKey **rest, const rc_bytes *keys, int n)
{
	HtableModify *modify = direct->modify;
	const HtablePending *pending = htable_route_pending(modify);
	RowKeyLookup *lookup = palloc_extended(sizeof(RowKeyLookup) * n, MCXT_ALLOC_HUGE);
	rc_bytes   *unchanged = palloc_extended(sizeof(rc_bytes) * n, MCXT_ALLOC_HUGE);
	HtableMultiGet get = htable_modify_make_raw_get(modify, unchanged, 0);
	const HtableRowState *states;

	htable_change_begin(modify, NULL,
						htable_target_list(modify->relinfo->ri_RelationDesc, modify->mapping, direct->tested,
										   bms_make_singleton(direct->column->attnum), false), NIL, NULL);
	for (int i = 0; i < n; i++)
	{
		rc_netrow	net;

		lookup[get.nkeys] = (RowKeyLookup) {direct, rest[i]};
		if (pending != NULL && htable_get_net_change_of_row(pending, keys[i], HTABLE_NEWEST, &net))
			update_row_with_pending_change(&lookup[get.nkeys], &net);
		else
			unchanged[get.nkeys++] = keys[i];
	}
	get.used = modify->change->used;
	if (direct->test != NULL)
	{
		get.but_values_of = htable_modify_needed_values(modify, modify->change->target->read);
		get.no_values = get.but_values_of != NIL;
	}
	else
	{
		const HtableCodec *codec = direct->column->codec;
		bool		writes_null_form = ((HtableDirectOverwrite *) direct)->isnull && codec->null_form.len > 0;

		get.no_values = true;
		if (!codec->canonical || writes_null_form)
			get.but_values_of = list_make1((void *) &direct->column->qualifier);
	}
	/* COMMIT looks several changes up again, so they need no delete markers now. */
	get.raw = modify->mode != HTABLE_WRITE_TRANSACTION || (n == 1 && htable_pending_change_count() == 0);
	get.is_obstacle = get.raw ? is_skipped_or_suspect : NULL;
	get.take = save_row_if_it_matches;
	get.ctx = lookup;
	states = htable_look_up_row_states(&get, PG_INT64_MAX, &modify->apply->lookups);
	for (int i = 0; i < get.nkeys; i++)
	{
		if (!try_send_prebuilt_put(&lookup[i]))
			update_stored_row(&lookup[i], get.raw ? &states[i] : NULL);
	}
	((HtableDirectOverwrite *) direct)->put.mutations = NULL;
	htable_change_end(modify);
	htable_rowstore_end(modify->change->store);
}

/* ---- HtableDirectWay ---- */

static void
evaluate_assigned_value(HtableDirect *direct)
{
	HtableDirectOverwrite *overwrite = (HtableDirectOverwrite *) direct;
	TupleTableSlot *slot = direct->slot;

	overwrite->value = ExecEvalExpr(direct->expr, direct->econtext, &overwrite->isnull);
	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	slot->tts_values[direct->column->attnum - 1] = overwrite->value;
	slot->tts_isnull[direct->column->attnum - 1] = overwrite->isnull;
	ExecStoreVirtualTuple(slot);
}

static Datum
assigned_value_for_returning(const HtableDirect *direct, const HtableDirectKey *key, bool *isnull)
{
	const HtableDirectOverwrite *overwrite = (const HtableDirectOverwrite *) direct;

	*isnull = overwrite->isnull;
	return overwrite->value;
}

HtableDirect *
htable_make_direct_overwrite(void)
{
	static const HtableDirectWay way = {
		evaluate_assigned_value, make_conditional_put, look_up_and_update_rows, assigned_value_for_returning,
		mark_key_as_updated, "Put"
	};
	HtableDirectOverwrite *overwrite = palloc0(sizeof(HtableDirectOverwrite));

	overwrite->direct.way = &way;
	return &overwrite->direct;
}
