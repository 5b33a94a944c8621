/*
 * uncommitted_rows.c
 *		Accounts for the transaction's uncommitted changes in statistics.
 *
 * ANALYZE counts the rows of its own transaction, as it does in a local table.  The planner adds
 * only the rows that were inserted or deleted since.
 */
#include "statistics.h"

#include "common/pg_prng.h"
#include "miscadmin.h"
#include "optimizer/plancat.h"
#include "utils/memutils.h"

/* Changed rows are fetched in batches of this size, as in scans. */
#define CHANGED_ROWS_PER_BATCH		512

HtablePending *
htable_changed_find(const HtableMapping *mapping)
{
	if (!mapping->options->can->writes || mapping->options->raw ||
		htable_asof_declared(mapping).time_to != PG_INT64_MAX)
		return NULL;
	return htable_pending_find(mapping->serverid, mapping->table_name);
}

/* ---- the changed rows ---- */

/*
 * Stores in `keys` the next batch of the foreign table's changed keys after `last`, and advances `last`.  Returns their
 * number.
 */
static int
next_batch_of_changed_keys(const HtableMapping *mapping, HtablePending *pending, StringInfo last, rc_bytes *keys)
{
	HtableVisibleChange *seen = palloc_array(HtableVisibleChange, CHANGED_ROWS_PER_BATCH);
	rc_bytes	prefix = mapping->key_prefix;
	rc_bytes	from = {(const uint8_t *) last->data, last->len};
	bool		first = last->len == 0;
	int			found;
	int			n = 0;

	if (first && prefix.len > 0)
		from = prefix;
	found = htable_pending_read_in_key_order(pending, from, first, HTABLE_NEWEST, CHANGED_ROWS_PER_BATCH, seen);
	CHECK_FOR_INTERRUPTS();
	for (; n < found &&
		 (prefix.len == 0 || (seen[n].key.len >= prefix.len && memcmp(seen[n].key.data, prefix.data, prefix.len) == 0));
		 n++)
		keys[n] = htable_bytes_copy(seen[n].key);
	resetStringInfo(last);
	if (n > 0)
		appendBinaryStringInfo(last, (const char *) keys[n - 1].data, (int) keys[n - 1].len);
	return n;
}

double
htable_changed_walk(HtableUnplanned *table, HtablePending *pending, double chance, HtableChangedRow take, void *arg)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw changed rows",
												  ALLOCSET_DEFAULT_SIZES);
	StringInfo	last = makeStringInfo();
	double		chosen = 0;
	bool		goes_on = true;

	while (goes_on)
	{
		MemoryContext caller = MemoryContextSwitchTo(context);
		rc_bytes   *keys = palloc_array(rc_bytes, CHANGED_ROWS_PER_BATCH);
		int			n = next_batch_of_changed_keys(table->mapping, pending, last, keys);
		int			nchosen = 0;
		const rc_row *rows;

		for (int i = 0; i < n; i++)
		{
			if (pg_prng_double(&pg_global_prng_state) < chance)
				keys[nchosen++] = keys[i];
		}
		rows = htable_read_rows_as_of_command(table->connection, table->mapping, NULL, NIL, pending, HTABLE_NEWEST,
											  keys, nchosen, &table->stats);
		MemoryContextSwitchTo(caller);
		goes_on = n > 0;
		for (int i = 0; i < nchosen && goes_on; i++)
			goes_on = rows[i].ncells == 0 || take(arg, &rows[i]);
		chosen += nchosen;
		MemoryContextReset(context);
	}
	MemoryContextDelete(context);
	return chosen;
}

double
htable_changed_count(const HtableMapping *mapping, HtablePending *pending)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw changed keys",
												  ALLOCSET_DEFAULT_SIZES);
	StringInfo	last = makeStringInfo();
	MemoryContext caller = MemoryContextSwitchTo(context);
	double		count = 0;
	int			n;

	while ((n = next_batch_of_changed_keys(mapping, pending, last, palloc_array(rc_bytes, CHANGED_ROWS_PER_BATCH))) > 0)
	{
		count += n;
		MemoryContextReset(context);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return count;
}

/* ---- numbers of rows ---- */

double
htable_changed_rows(const HtableMapping *mapping, double reltuples)
{
	const HtablePending *pending = htable_pending_find(mapping->serverid, mapping->table_name);

	return pending != NULL ? htable_pending_row_delta(pending, mapping->relid, (float4) reltuples) : 0;
}

double
htable_changed_bytes(const HtableMapping *mapping)
{
	const HtablePending *pending = htable_changed_find(mapping);
	double		rows = pending != NULL ? htable_pending_row_delta(pending, mapping->relid, -1) : 0;

	if (rows <= 0)
		return 0;
	return rows * (get_relation_data_width(mapping->relid, NULL) + mapping->natts * HTABLE_CELL_OVERHEAD_BYTES);
}
