/*
 * increment.c
 *		Increments: one for each key, under the condition that the column has a
 *		value to which k can be added without overflow, which HBase would let pass.
 *
 * A row that HBase refuses is looked at: it may be missing, which is no row; or
 * have no value, which stays NULL; or too large a one, which is an error.  Else
 * it has come to have one by now, or HBase did not see the value, which a MOB
 * family may keep elsewhere; then the Increment is sent if that is still so.
 *
 * A server before HBase 2.4 would ignore the condition, so its rows count as refused.  They
 * get a Put of the sum, under the condition that the value is still the one that was seen.
 */
#include "direct.h"

#include "catalog/pg_type.h"
#include "common/int.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"

typedef struct HtableIncrement
{
	HtableDirect direct;
	bool		unset;			/* k is NULL */
	bool		wraps;			/* it is n - (-2^63): n + (-2^63) are the same bytes */
	int64		amount;
	uint8_t		amount_bytes[8];
	rc_condition condition;
} HtableIncrement;

/* ---- outcomes ---- */

static bool
read_number(const HtableCodec *codec, rc_bytes bytes, int64 *number)
{
	return codec->encoding == HTABLE_ENCODING_PHOENIX
		? rc_phoenix_get_integer(codec->phoenix_type, bytes, number)
		: rc_binary_get_int64(bytes, number);
}

static void
key_applied(void *ctx, uint64 number, const rc_result *result)
{
	HtableDirect *direct = ctx;
	HtableDirectKey *key = &direct->keys[number];

	key->state = HTABLE_KEY_DONE;
	if (key->too_old)
		key->isnull = !read_number(direct->column->codec, (rc_bytes) {key->sum, 8}, &key->number);
	else
		key->isnull = result->ncells != 1 || !read_number(direct->column->codec, result->cells[0].value, &key->number);
}

/* ---- the condition ---- */

static rc_bytes
bytes_of(int64 value, uint8_t *buffer)
{
	rc_binary_put_int64(buffer, value);
	return (rc_bytes) {buffer, 8};
}

/*
 * Phoenix's numbers sort as their bytes do, and adding to the bytes adds to the
 * number: the values allowed are one range.  Where it is empty its ends are
 * given the other way round.  The filter looks into `bounds`.
 */
static rc_filter *
phoenix_range(const HtableIncrement *increment, const rc_host *hooks, uint8_t bounds[2][8])
{
	const HtableColumn *column = increment->direct.column;
	int64		least;
	int64		greatest;
	int64		first;
	int64		last;
	bool		none = false;
	rc_filter  *both[2];

	htable_phoenix_limits(column->codec, &least, &greatest);
	first = least;
	last = increment->wraps ? -1 : increment->amount > 0 ? greatest - increment->amount : greatest;
	if (!increment->wraps && increment->amount < 0)
		none = pg_sub_s64_overflow(least, increment->amount, &first);
	if (none || last < first)
	{
		first = greatest;
		last = least;
	}
	htable_phoenix_put_bound(column->codec, first, false, bounds[0]);
	htable_phoenix_put_bound(column->codec, last, true, bounds[1]);
	both[0] = rc_filter_column_value(hooks, column->family, column->qualifier,
									 RC_GREATER_OR_EQUAL, (rc_bytes) {bounds[0], 8}, true);
	both[1] = rc_filter_column_value(hooks, column->family, column->qualifier,
									 RC_LESS_OR_EQUAL, (rc_bytes) {bounds[1], 8}, true);
	return rc_filter_list(hooks, true, both, 2);
}

/*
 * That there is a value n for which n + k is none too large.  Bytes of encoding
 * "binary" sort negative numbers behind the others, so the values allowed are
 * two ranges.  What only stands for the value says nothing of it.
 */
static void
make_condition(HtableIncrement *increment, HtableHost *host)
{
	const rc_host *hooks = htable_host_hooks(host);
	rc_bytes	family = increment->direct.column->family;
	rc_bytes	qualifier = increment->direct.column->qualifier;
	uint8_t		first[8];
	uint8_t		second[8];
	uint8_t		bounds[2][8];
	rc_bytes	least = bytes_of(PG_INT64_MIN, first);
	rc_bytes	bound;
	rc_filter  *arms[2];
	rc_filter  *both[2];
	int			n = 0;

	if (increment->direct.column->codec->encoding == HTABLE_ENCODING_PHOENIX)
		arms[n++] = phoenix_range(increment, hooks, bounds);
	else if (increment->wraps)
		arms[n++] = rc_filter_column_value(hooks, family, qualifier, RC_GREATER_OR_EQUAL, least, true);
	else if (increment->amount > 0)
	{
		bound = bytes_of(PG_INT64_MAX - increment->amount, second);
		arms[n++] = rc_filter_column_value(hooks, family, qualifier, RC_LESS_OR_EQUAL, bound, true);
		arms[n++] = rc_filter_column_value(hooks, family, qualifier, RC_GREATER_OR_EQUAL, least, true);
	}
	else if (increment->amount < 0)
	{
		arms[n++] = rc_filter_column_value(hooks, family, qualifier, RC_LESS, least, true);
		if (increment->amount != PG_INT64_MIN)
		{
			bound = bytes_of(PG_INT64_MIN - increment->amount, second);
			arms[n++] = rc_filter_column_value(hooks, family, qualifier, RC_GREATER_OR_EQUAL, bound,
											   true);
		}
	}
	else
		arms[n++] = rc_filter_column_exists(hooks, family, qualifier, true);
	increment->condition.kind = RC_CONDITION_FILTER;
	both[0] = n == 1 ? arms[0] : rc_filter_list(hooks, false, arms, n);
	both[1] = rc_filter_column_stand_in(hooks, family, qualifier, false);
	increment->condition.filter = htable_host_filter_encode(rc_filter_list(hooks, true, both, 2), host);
}

/* ---- k ---- */

static void
raise_range(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
			 errmsg("bigint out of range")));
}

static void
evaluate_amount(HtableIncrement *increment)
{
	ExprState  *expr = increment->direct.expr;
	Datum		value = ExecEvalExpr(expr, increment->direct.econtext, &increment->unset);

	if (increment->unset)
		return;
	switch (exprType((Node *) expr->expr))
	{
		case INT2OID:
			increment->amount = DatumGetInt16(value);
			break;
		case INT4OID:
			increment->amount = DatumGetInt32(value);
			break;
		default:
			increment->amount = DatumGetInt64(value);
			break;
	}
	if (increment->direct.sign > 0)
		return;
	increment->wraps = increment->amount == PG_INT64_MIN;
	if (!increment->wraps)
		increment->amount = -increment->amount;
}

/* ---- sending ---- */

/* Adds to the bytes as an Increment would, which is right in both encodings. */
static rc_bytes
add_to_seen(HtableDirectKey *key, int64 amount)
{
	int64		bits = 0;

	(void) rc_binary_get_int64((rc_bytes) {key->seen, 8}, &bits);
	return bytes_of((int64) ((uint64) bits + (uint64) amount), key->sum);
}

static void
send_increment(HtableIncrement *increment, int i)
{
	rc_cell		cell = {
		.family = increment->direct.column->family,
		.qualifier = increment->direct.column->qualifier,
		.value = {increment->amount_bytes, 8},
		.timestamp = RC_TIMESTAMP_LATEST
	};
	rc_mutation mutation = {RC_INCREMENT, &cell, 1, 0};
	rc_action	action = {
		.row = increment->direct.keys[i].key,
		.mutations = &mutation,
		.nmutations = 1,
		.condition = increment->condition,
		.want_result = true
	};

	if (increment->direct.keys[i].was_seen)
		action.condition = (rc_condition) {
			.kind = RC_CONDITION_COMPARE,
			.op = RC_EQUAL,
			.family = cell.family,
			.qualifier = cell.qualifier,
			.value = {increment->direct.keys[i].seen, 8}
		};
	if (increment->direct.keys[i].too_old)
	{
		mutation.kind = RC_PUT;
		cell.value = add_to_seen(&increment->direct.keys[i], increment->amount);
	}
	increment->direct.keys[i].state = HTABLE_KEY_SENT;
	htable_sender_send(increment->direct.modify->sender, &increment->direct.listener, i, &action);
}

static void
take_null(const HtableIncrement *increment, HtableDirectKey *key)
{
	htable_direct_check_null(&increment->direct);
	key->state = HTABLE_KEY_DONE;
	key->isnull = true;
}

/* n + NULL: another cell must be there. */
static void
check_left(const HtableIncrement *increment, const rc_row *row)
{
	if (row->ncells == 1)
		ereport(ERROR,
				(errcode(ERRCODE_NOT_NULL_VIOLATION),
				 errmsg("row of foreign table \"%s\" would have no value besides its key",
						increment->direct.modify->mapping->relname),
				 errdetail("HBase has no rows without cells."),
				 errhint("The option \"row_marker\" of the foreign table gives each row a cell.")));
}

/* ... and this one goes, with a marker of its own time. */
static void
send_delete(HtableIncrement *increment, HtableDirectKey *key, const rc_row *row,
			const rc_cell *cell)
{
	rc_cell		marker = {
		.family = increment->direct.column->family,
		.qualifier = increment->direct.column->qualifier,
		.timestamp = cell->timestamp,
		.type = RC_CELL_DELETE_COLUMN
	};
	rc_mutation mutation = {RC_DELETE, &marker, 1, 0};
	rc_action	action = {
		.row = key->key,
		.mutations = &mutation,
		.nmutations = 1,
		.condition = {.kind = RC_CONDITION_PRESENT, .family = marker.family, .qualifier = marker.qualifier},
		.resend = true
	};

	check_left(increment, row);
	take_null(increment, key);
	htable_sender_send(increment->direct.modify->sender, &increment->direct.listener,
					   key - increment->direct.keys, &action);
}

/* ---- looking ---- */

static const rc_cell *
find_cell(const HtableColumn *column, const rc_row *row)
{
	for (size_t i = 0; i < row->ncells; i++)
	{
		if (rc_bytes_equal(row->cells[i].qualifier, column->qualifier) &&
			rc_bytes_equal(row->cells[i].family, column->family))
			return &row->cells[i];
	}
	return NULL;
}

/* What becomes of a key whose row was read. */
static void
settle_key(HtableIncrement *increment, HtableDirectKey *key, const rc_row *row)
{
	const rc_cell *cell = find_cell(increment->direct.column, row);
	HtableCodec *codec = increment->direct.column->codec;
	StringInfoData ignored;
	Datum		value;
	int64		sum = 0;

	if (cell == NULL || htable_codec_is_null(codec, cell->value))
	{
		take_null(increment, key);
		return;
	}
	/* bytes of another length are an error, with or without a look */
	codec->decode(codec, (const char *) cell->value.data, cell->value.len, &value, NULL);
	if (increment->unset)
		send_delete(increment, key, row, cell);
	else if (increment->wraps ? DatumGetInt64(value) >= 0 :
			 pg_add_s64_overflow(DatumGetInt64(value), increment->amount, &sum))
		raise_range();
	else if (codec->encoding == HTABLE_ENCODING_PHOENIX && !increment->wraps)
	{
		/* an unsigned number must not get below zero */
		initStringInfo(&ignored);
		codec->encode(codec, Int64GetDatum(sum), &ignored);
	}
	memcpy(key->seen, cell->value.data, sizeof(key->seen));
	key->was_seen = true;
}

static void
fill_read(const HtableIncrement *increment, rc_read *read)
{
	const HtableMapping *mapping = increment->direct.modify->mapping;
	rc_column  *columns = palloc0(sizeof(rc_column) * Max(mapping->nfamilies, 1));
	rc_range   *ranges = palloc(sizeof(rc_range) * increment->direct.nkeys);

	for (int i = 0; i < mapping->nfamilies; i++)
	{
		columns[i].family = mapping->families[i];
		columns[i].any_qualifier = true;
	}
	for (int i = 0; i < increment->direct.nkeys; i++)
	{
		if (increment->direct.keys[i].state == HTABLE_KEY_REFUSED)
			ranges[read->nranges++] = (rc_range) {increment->direct.keys[i].key, increment->direct.keys[i].key, true, true};
	}
	read->table = (rc_bytes) {(const uint8_t *) mapping->table_name, strlen(mapping->table_name)};
	read->columns = columns;
	read->ncolumns = mapping->nfamilies;
	read->time_to = INT64_MAX;
	read->max_versions = 1;
	read->scan_window = mapping->options->scan_window;
	read->scan_concurrency = mapping->options->scan_concurrency;
	read->whole = true;
	read->ranges = ranges;
}

/* Rows come in the order of keys; one that does not come is missing. */
static void
take_rows(HtableIncrement *increment, HtableFetch *fetch)
{
	const rc_row *row = htable_fetch_next(fetch);

	for (int i = 0; i < increment->direct.nkeys; i++)
	{
		HtableDirectKey *key = &increment->direct.keys[i];

		if (key->state != HTABLE_KEY_REFUSED)
			continue;
		increment->direct.looks++;
		if (row == NULL || !rc_bytes_equal(row->key, key->key))
		{
			key->state = HTABLE_KEY_MISSING;
			continue;
		}
		settle_key(increment, key, row);
		row = htable_fetch_next(fetch);
	}
}

/* Looks at the rows that were refused; false: there were none. */
static bool
look_at_refused(HtableIncrement *increment)
{
	HtableModify *modify = increment->direct.modify;
	HtableFetch fetch = {htable_sender_connection(modify->sender), modify->mapping->table_name, &modify->probed};
	rc_read		read = {0};

	fill_read(increment, &read);
	if (read.nranges == 0)
		return false;
	PG_TRY();
	{
		htable_fetch_open(&fetch, &read);
		take_rows(increment, &fetch);
	}
	PG_FINALLY();
	{
		htable_fetch_close(&fetch, true);
	}
	PG_END_TRY();
	return true;
}

/*
 * ---- in a transaction ----
 *
 * The row is read, and the sum waits for COMMIT like any value.
 */

static void
wait_for_sum(HtableIncrement *increment, HtableDirectKey *key, const rc_cell *cell, int64 sum)
{
	const HtableModify *modify = increment->direct.modify;
	rc_net_cell net = {cell->family, cell->qualifier, {NULL, 0}, -1, htable_instant_now(), 0};
	rc_net_compared compared = {cell->family, cell->qualifier, cell->value};
	StringInfoData bytes;

	if (!increment->unset)
	{
		initStringInfo(&bytes);
		increment->direct.column->codec->encode(increment->direct.column->codec, Int64GetDatum(sum), &bytes);
		net.value = (rc_bytes) {(uint8_t *) bytes.data, bytes.len};
	}
	htable_wait_column(modify, key->key, &net, &compared);
	htable_commit_saw(cell, 1, -1);
	key->state = HTABLE_KEY_DONE;
	key->isnull = increment->unset;
	key->number = sum;
}

static void
change_seen(HtableIncrement *increment, HtableDirectKey *key, const rc_row *row)
{
	const rc_cell *cell = find_cell(increment->direct.column, row);
	HtableCodec *codec = increment->direct.column->codec;
	Datum		value;
	int64		sum = 0;

	if (row->ncells == 0)
	{
		key->state = HTABLE_KEY_MISSING;
		return;
	}
	if (cell == NULL || htable_codec_is_null(codec, cell->value))
	{
		take_null(increment, key);
		return;
	}
	codec->decode(codec, (const char *) cell->value.data, cell->value.len, &value, NULL);
	if (increment->unset)
	{
		check_left(increment, row);
		take_null(increment, key);
	}
	else if (increment->wraps ? pg_sub_s64_overflow(DatumGetInt64(value), PG_INT64_MIN, &sum) :
			 pg_add_s64_overflow(DatumGetInt64(value), increment->amount, &sum))
		raise_range();
	wait_for_sum(increment, key, cell, sum);
}

static void
change_all(HtableIncrement *increment, const rc_bytes *keys)
{
	HtableModify *modify = increment->direct.modify;
	const HtableMapping *mapping = modify->mapping;
	rc_row	   *rows;

	rows = htable_rows_seen(htable_sender_connection(modify->sender), mapping,
							htable_pending_find(mapping->serverid, mapping->table_name), HTABLE_NEWEST, keys,
							increment->direct.nkeys, &modify->probed);
	increment->direct.looks += increment->direct.nkeys;
	for (int i = 0; i < increment->direct.nkeys; i++)
		change_seen(increment, &increment->direct.keys[i], &rows[i]);
}

/* Increments all keys. */
static void
increment_all(HtableDirect *direct)
{
	HtableIncrement *increment = (HtableIncrement *) direct;
	HtableModify *modify = direct->modify;

	evaluate_amount(increment);
	if (modify->waits)
	{
		change_all(increment, htable_direct_lock(direct));
		return;
	}
	if (!increment->unset)
		make_condition(increment, htable_session_host(htable_sender_connection(modify->sender)));
	bytes_of(increment->amount, increment->amount_bytes);
	for (int i = 0; i < direct->nkeys; i++)
		direct->keys[i].state = HTABLE_KEY_REFUSED;
	/* what becomes NULL is deleted, which needs a look */
	if (increment->unset)
	{
		look_at_refused(increment);
		htable_sender_flush(modify->sender);
		return;
	}
	do
	{
		CHECK_FOR_INTERRUPTS();
		for (int i = 0; i < direct->nkeys; i++)
		{
			if (direct->keys[i].state == HTABLE_KEY_REFUSED)
				send_increment(increment, i);
		}
		htable_sender_flush(modify->sender);
	} while (look_at_refused(increment));
}

/* ---- the way ---- */

static Datum
sum_of(const HtableDirect *direct, const HtableDirectKey *key, bool *isnull)
{
	*isnull = key->isnull;
	return key->isnull ? (Datum) 0 : Int64GetDatum(key->number);
}

static char *
mutation(const HtableDirect *direct, const char *column)
{
	return psprintf("Increment if %s has a value", column);
}

HtableDirect *
htable_increment_make(void)
{
	static const HtableDirectWay way = {increment_all, sum_of, key_applied, mutation};
	HtableIncrement *increment = palloc0(sizeof(HtableIncrement));

	increment->direct.way = &way;
	return &increment->direct;
}
