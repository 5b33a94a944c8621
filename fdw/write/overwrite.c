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
 * known before COMMIT.  Of their cells no values are read, unless there are conditions.
 */
#include "change_common.h"
#include "direct.h"

#include "executor/executor.h"

typedef struct HtableOverwrite
{
	HtableDirect direct;
	Datum		value;
	bool		isnull;
} HtableOverwrite;

/* What is known of the row of a key. */
typedef struct Found
{
	bool		there;
	ItemPointerData stored;		/* where it is in the store of the change */
	int64		newest_marker;	/* -1: none */
	bool		looked;			/* HBase was asked for them */
} Found;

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
	HtableHost *host = htable_session_host(htable_sender_connection(direct->modify->sender));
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
	HtableEncoder *encoder = htable_encoder_make(modify->mapping, column, column, true);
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

static void
put_all(HtableDirect *direct)
{
	rc_mutation *put;
	rc_condition condition;

	if ((direct->test != NULL && !htable_filterplan_names_values(direct->test)) || !encode(direct, &put))
		return;
	condition = condition_of(direct, put);
	for (int i = 0; i < direct->nkeys; i++)
	{
		rc_action	action = {
			.row = direct->keys[i].key,
			.mutations = put,
			.nmutations = 1,
			.condition = condition,
			.want_result = true
		};

		direct->keys[i].state = HTABLE_KEY_SENT;
		htable_sender_send(direct->modify->sender, &direct->listener, i, &action);
	}
	htable_sender_flush(direct->modify->sender);
}

/* ---- looking ---- */

typedef struct Look
{
	const HtableDirect *direct;
	Found	   *found;			/* by key */
	int		   *places;			/* of the keys that are read */
	int			n;
	int		   *unclear;		/* likewise, of those to be read once more */
	int			nunclear;
} Look;

/* Keeps of a row that is there, and passes the test, what its change must know. */
static void
take_shown(Look *look, int place, const rc_row *row)
{
	const HtableDirect *direct = look->direct;
	const HtableChange *change = direct->modify->change;
	const HtableDecoder shown = {.row = row,.target = change->target,.store = change->store};

	if (row->ncells == 0 || (direct->test != NULL && !htable_filterplan_accepts(direct->test, row, 0)))
		return;
	look->found[place].there = true;
	htable_feed_row(&shown, direct->slot);
	look->found[place].stored = direct->slot->tts_tid;
}

static void
take_read(void *ctx, int place, const rc_row *row)
{
	Look	   *look = ctx;

	take_shown(look, look->places[place], row);
}

static void
take_raw(void *ctx, int place, const rc_row *raw)
{
	Look	   *look = ctx;
	rc_row		visible;
	bool		unclear;

	htable_arena_check(rc_netrow_visible(&htable_arena, raw, &visible, &look->found[look->places[place]].newest_marker,
										 &unclear));
	if (unclear)
		look->unclear[look->nunclear++] = look->places[place];
	else
		take_shown(look, look->places[place], &visible);
}

/* raw: with delete markers. */
static void
read_rows(Look *look, bool raw)
{
	HtableModify *modify = look->direct->modify;
	const HtableMapping *mapping = modify->mapping;
	rc_bytes   *keys = palloc_extended(sizeof(rc_bytes) * Max(look->n, 1), MCXT_ALLOC_HUGE);
	HtableGet	get = {
		.connection = htable_sender_connection(modify->sender),
		.table_name = mapping->table_name,
		.families = mapping->families,
		.nfamilies = mapping->nfamilies,
		.keys = keys,
		.nkeys = look->n,
		.raw = raw,
		.no_values = look->direct->test == NULL,
		.cache_blocks = mapping->options->cache_blocks,
		.options = mapping->options,
		.take = raw ? take_raw : take_read,
		.ctx = look
	};

	for (int i = 0; i < look->n; i++)
	{
		keys[i] = look->direct->keys[look->places[i]].key;
		look->found[look->places[i]].looked = true;
	}
	htable_rows_get(&get, &modify->probed);
}

/* ---- rows that the transaction has changed ---- */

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

/* Keeps its key. */
static void
take_known(Look *look, int place)
{
	HtableRowStore *store = look->direct->modify->change->store;

	look->found[place].there = true;
	htable_rowstore_begin(store, look->direct->keys[place].key);
	look->found[place].stored = htable_rowstore_finish(store, -1, 0);
}

/* Finds those whose changes say enough, or shows what they are by now; leaves the others.  whole: all cells count. */
static void
find_changed(Look *look, bool whole)
{
	HtableModify *modify = look->direct->modify;
	const HtableMapping *mapping = modify->mapping;
	const HtablePending *pending = htable_pending_find(mapping->serverid, mapping->table_name);
	int			left = 0;

	for (int i = 0; i < look->n && pending != NULL; i++)
	{
		int			place = look->places[i];
		const rc_bytes *key = &look->direct->keys[place].key;
		rc_netrow	net;

		if (!htable_pending_get(pending, *key, HTABLE_NEWEST, &net))
			look->places[left++] = place;
		else if (!whole && says_there(mapping, &net))
			take_known(look, place);
		else
			take_shown(look, place, htable_rows_seen(htable_sender_connection(modify->sender), mapping, pending,
													 HTABLE_NEWEST, key, 1, &modify->probed));
	}
	if (pending != NULL)
		look->n = left;
}

/* ---- rows that are changed after a look ---- */

static void
look_up(HtableOverwrite *overwrite, Look *look)
{
	const HtableDirect *direct = look->direct;

	/* where the cell may go, another must be left */
	if (direct->modify->waits)
		find_changed(look, overwrite->isnull || htable_codec_empty_is_null(direct->column->codec) || direct->test != NULL);
	read_rows(look, true);
	look->places = look->unclear;
	look->n = look->nunclear;
	read_rows(look, false);
}

/* Changes the rows of all keys that are not done. */
static void
change_rest(HtableOverwrite *overwrite)
{
	HtableDirect *direct = &overwrite->direct;
	Look		look = {.direct = direct};

	look.found = palloc_extended(sizeof(Found) * direct->nkeys, MCXT_ALLOC_HUGE);
	look.places = palloc_extended(sizeof(int) * direct->nkeys, MCXT_ALLOC_HUGE);
	look.unclear = palloc_extended(sizeof(int) * direct->nkeys, MCXT_ALLOC_HUGE);
	for (int i = 0; i < direct->nkeys; i++)
	{
		look.found[i] = (Found) {.newest_marker = -1};
		if (direct->keys[i].state != HTABLE_KEY_DONE)
			look.places[look.n++] = i;
	}
	if (look.n == 0)
		return;
	direct->looks += look.n;
	htable_change_begin_found(direct->modify, htable_target_list(direct->modify->relinfo->ri_RelationDesc,
																 direct->modify->mapping, direct->tested,
																 bms_make_singleton(direct->column->attnum)));
	look_up(overwrite, &look);
	for (int i = 0; i < direct->nkeys; i++)
	{
		if (direct->keys[i].state == HTABLE_KEY_DONE)
			continue;
		direct->keys[i].state = look.found[i].there ? HTABLE_KEY_DONE : HTABLE_KEY_MISSING;
		if (!look.found[i].there)
			continue;
		if (overwrite->isnull)
			htable_direct_check_null(direct);
		htable_update_seen(direct->modify, direct->slot, &look.found[i].stored, look.found[i].newest_marker,
						   look.found[i].looked);
	}
	htable_sender_flush(direct->modify->sender);
	htable_rowstore_end(direct->modify->change->store);
}

/* ---- the way ---- */

static void
overwrite_all(HtableDirect *direct)
{
	HtableOverwrite *overwrite = (HtableOverwrite *) direct;
	TupleTableSlot *slot = direct->slot;

	overwrite->value = ExecEvalExpr(direct->expr, direct->econtext, &overwrite->isnull);
	memset(slot->tts_isnull, true, sizeof(bool) * slot->tts_tupleDescriptor->natts);
	slot->tts_values[direct->column->attnum - 1] = overwrite->value;
	slot->tts_isnull[direct->column->attnum - 1] = overwrite->isnull;
	ExecStoreVirtualTuple(slot);
	if (direct->modify->waits)
		(void) htable_direct_lock(direct);
	else if (!overwrite->isnull)
		put_all(direct);
	change_rest(overwrite);
	ExecClearTuple(slot);
}

static Datum
given_value(const HtableDirect *direct, const HtableDirectKey *key, bool *isnull)
{
	const HtableOverwrite *overwrite = (const HtableOverwrite *) direct;

	*isnull = overwrite->isnull;
	return overwrite->value;
}

static char *
mutation(const HtableDirect *direct, const char *column)
{
	return direct->modify->waits ? pstrdup("Put after a look") : psprintf("Put if %s has a value", column);
}

HtableDirect *
htable_overwrite_make(void)
{
	static const HtableDirectWay way = {overwrite_all, given_value, key_applied, mutation};
	HtableOverwrite *overwrite = palloc0(sizeof(HtableOverwrite));

	overwrite->direct.way = &way;
	return &overwrite->direct;
}
