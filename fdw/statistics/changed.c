/*
 * changed.c
 *		What the changes that wait for COMMIT mean for statistics.
 *
 * ANALYZE counts the rows of its own transaction, as it does in a local table.  The planner adds
 * only the rows that were inserted or deleted since.
 */
#include "statistics.h"

#include "common/pg_prng.h"
#include "miscadmin.h"
#include "optimizer/plancat.h"
#include "utils/memutils.h"

/* Changed rows that are looked at a time. */
#define BATCH		512

HtablePending *
htable_changed_find(const HtableMapping *mapping)
{
	if (mapping->options->snapshot != NULL || mapping->options->raw || htable_asof_declared(mapping).time_to != PG_INT64_MAX)
		return NULL;
	return htable_pending_find(mapping->serverid, mapping->table_name);
}

/* ---- the sample ---- */

/*
 * Finds the next keys of the foreign table behind `last`, which becomes the last of them.
 * Returns their number.
 */
static int
next_keys(const HtableMapping *mapping, HtablePending *pending, StringInfo last, rc_bytes *keys)
{
	HtablePendingSeen *seen = palloc_array(HtablePendingSeen, BATCH);
	rc_bytes	prefix = mapping->key_prefix;
	rc_bytes	from = {(const uint8_t *) last->data, last->len};
	bool		first = last->len == 0;
	int			found = htable_pending_walk(pending, first && prefix.len > 0 ? prefix : from, first, HTABLE_NEWEST, BATCH, seen);
	int			n = 0;

	for (; n < found && (prefix.len == 0 || (seen[n].key.len >= prefix.len && memcmp(seen[n].key.data, prefix.data, prefix.len) == 0)); n++)
		keys[n] = htable_bytes_copy(seen[n].key);
	resetStringInfo(last);
	if (n > 0)
		appendBinaryStringInfo(last, (const char *) keys[n - 1].data, (int) keys[n - 1].len);
	return n;
}

double
htable_changed_sample(const HtableScan *scan, HtablePending *pending, int wanted,
					  void (*take) (void *arg, const rc_row *row), void *arg, rc_scanner_stats *stats)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw sampled changes", ALLOCSET_DEFAULT_SIZES);
	StringInfo	last = makeStringInfo();
	double		met = 0;
	double		chosen = 0;
	double		chance;
	int			n;

	/* The changes may be those of other foreign tables on the same HBase table, so the keys are counted first. */
	do
	{
		MemoryContext caller = MemoryContextSwitchTo(context);

		CHECK_FOR_INTERRUPTS();
		n = next_keys(scan->mapping, pending, last, palloc_array(rc_bytes, BATCH));
		met += n;
		MemoryContextSwitchTo(caller);
		MemoryContextReset(context);
	} while (n > 0);
	chance = wanted / Max(met, 1);
	do
	{
		MemoryContext caller = MemoryContextSwitchTo(context);
		rc_bytes   *keys = palloc_array(rc_bytes, BATCH);
		const rc_row *rows;
		int			nchosen = 0;

		CHECK_FOR_INTERRUPTS();
		n = next_keys(scan->mapping, pending, last, keys);
		for (int i = 0; i < n; i++)
		{
			if (pg_prng_double(&pg_global_prng_state) < chance)
				keys[nchosen++] = keys[i];
		}
		rows = htable_rows_seen(scan->fetch.connection, scan->mapping, pending, HTABLE_NEWEST, keys, nchosen, stats);
		MemoryContextSwitchTo(caller);
		for (int i = 0; i < nchosen; i++)
		{
			if (rows[i].ncells > 0)
				take(arg, &rows[i]);
		}
		chosen += nchosen;
		MemoryContextReset(context);
	} while (n > 0);
	MemoryContextDelete(context);
	return met / Max(chosen, 1);
}

/* ---- numbers of rows ---- */

double
htable_changed_rows(const HtableMapping *mapping, double reltuples)
{
	const HtablePending *pending = htable_pending_find(mapping->serverid, mapping->table_name);

	return pending != NULL ? htable_pending_rows(pending, mapping->relid, (float4) reltuples) : 0;
}

double
htable_changed_bytes(const HtableMapping *mapping)
{
	const HtablePending *pending = htable_changed_find(mapping);
	double		rows = pending != NULL ? htable_pending_rows(pending, mapping->relid, -1) : 0;

	return rows > 0 ? rows * (get_relation_data_width(mapping->relid, NULL) + mapping->natts * HTABLE_CELL_OVERHEAD_BYTES) : 0;
}
