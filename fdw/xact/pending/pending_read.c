/*
 * pending_read.c
 *		Reads buffered changes, by row key or in key order.
 *
 * A row may have changes in several runs and in memory.  They are combined in that order when the row is read.
 */
#include "pending_parts.h"

/* Number of rows in memory that htable_step_back_in_changed_keys steps back. */
#define CHANGED_ROWS_PER_REVERSE_SCAN_STEP	512

/* Accumulates the net change of a row that is being read. */
typedef struct NetChangeAccumulator
{
	rc_netrow	net;
	bool		found;
	const HtableChangeOrigin *writer;
} NetChangeAccumulator;

/* Merges a packed change into the row's accumulated net change.  `bytes` must live as long as `sum`. */
static void
merge_into_net_change(NetChangeAccumulator *sum, rc_bytes bytes, const HtableChangeOrigin *writer)
{
	rc_netrow	change;
	rc_netrow	after;

	htable_arena_raise_if_failed(rc_netrow_unpack(&htable_arena, bytes, &change));
	if (sum->found)
	{
		htable_arena_raise_if_failed(rc_netrow_combine_changes(&htable_arena, &sum->net, &change, &after));
		sum->net = after;
	}
	else
		sum->net = change;
	sum->found = true;
	sum->writer = writer;
}

/* ---- versions ---- */

/* Returns the row's newest version from a command below `before`, or NULL. */
static const HtableVersion *
newest_visible_version(const HtablePendingRow *row, CommandId before)
{
	const HtableVersion *version = row != NULL ? row->newest : NULL;

	while (version != NULL && version->command >= before)
		version = version->older;
	return version;
}

/* Finds the newest visible version in a spilled record.  Sets *head, and *bytes, which points into the run's buffer. */
static bool
visible_spilled_version(rc_bytes data, CommandId before, HtableSpilledVersion *head, const uint8_t **bytes)
{
	for (Size at = 0; at < data.len; at += sizeof(*head) + head->len)
	{
		memcpy(head, data.data + at, sizeof(*head));
		Assert(at + sizeof(*head) + head->len <= data.len);
		*bytes = data.data + at + sizeof(*head);
		if (head->command < before && !htable_subxact_was_rolled_back(head->made_in))
			return true;
	}
	return false;
}

static const HtableChangeOrigin *
writer_at(const HtablePending *pending, int index)
{
	return &((const HtableWriterEntry *) list_nth(pending->writers, index))->writer;
}

static void
merge_spilled_version(const HtablePending *pending, NetChangeAccumulator *sum, rc_bytes data, CommandId before)
{
	HtableSpilledVersion head;
	const uint8_t *bytes;

	if (visible_spilled_version(data, before, &head, &bytes))
		merge_into_net_change(sum, htable_bytes_copy((rc_bytes) {bytes, head.len}),
							  writer_at(pending, head.writer_index));
}

static void
merge_in_memory_version(const HtablePending *pending, NetChangeAccumulator *sum, const HtablePendingRow *row,
						CommandId before)
{
	const HtableVersion *version = newest_visible_version(row, before);
	rc_bytes	packed;

	if (version == NULL)
		return;
	packed = (rc_bytes) {(const uint8_t *) (version + 1), version->len};
	/* Copy the change, since the row may be spilled while the reader still uses it. */
	if (!pending->is_sealed)
		packed = htable_bytes_copy(packed);
	merge_into_net_change(sum, packed, &version->writer_entry->writer);
}

/* Looks the key up in a run; returns false if the run has no record for it. */
static bool
find_key_in_run(HtableRun *run, rc_bytes key, HtableRunRecord *record)
{
	if (htable_run_surely_lacks_key(run, key))
		return false;
	htable_run_seek(run, key);
	return htable_run_peek(run, key, record);
}

/* ---- by a key ---- */

bool
htable_pending_has(const HtablePending *pending, rc_bytes key, CommandId before)
{
	if (newest_visible_version(htable_pending_find_row_in_memory(pending, key), before) != NULL)
		return true;
	foreach_ptr(HtableRun, run, pending->runs)
	{
		HtableRunRecord record;
		HtableSpilledVersion head;
		const uint8_t *bytes;

		if (find_key_in_run(run, key, &record) && visible_spilled_version(record.data, before, &head, &bytes))
			return true;
	}
	return false;
}

/* Says whether a command, or a later one, has changed a row. */
typedef struct ChangesSinceCommand
{
	CommandId	command;
	Oid			relid;
	bool		by_command;		/* `command` has changed the row. */
	bool		by_relation;	/* `command` has changed the row through the foreign table `relid`. */
	bool		by_later;		/* A later command has changed the row. */
} ChangesSinceCommand;

/*
 * Records one change of a row; call it for the newest change first.  Returns false if older changes do not matter.
 * A cursor locks rows under the ID of the command that opened it, so locks are in no order.
 */
static bool
record_recent_change(ChangesSinceCommand *recent, CommandId made, const HtableChangeOrigin *writer)
{
	if (writer->only_locks)
		return true;
	recent->by_later = recent->by_later || made > recent->command;
	recent->by_command = recent->by_command || made == recent->command;
	recent->by_relation = recent->by_relation || (made == recent->command && writer->relid == recent->relid);
	return made >= recent->command;
}

static ChangesSinceCommand
find_recent_changes(const HtablePending *pending, rc_bytes key, CommandId command, Oid relid)
{
	const HtablePendingRow *row = htable_pending_find_row_in_memory(pending, key);
	const HtableVersion *version = row != NULL ? row->newest : NULL;
	ChangesSinceCommand recent = {command, relid};

	while (version != NULL && record_recent_change(&recent, version->command, &version->writer_entry->writer))
		version = version->older;
	foreach_ptr(HtableRun, run, pending->runs)
	{
		HtableRunRecord record;
		HtableSpilledVersion head;

		if (!find_key_in_run(run, key, &record))
			continue;
		for (Size at = 0; at < record.data.len; at += sizeof(head) + head.len)
		{
			memcpy(&head, record.data.data + at, sizeof(head));
			if (!htable_subxact_was_rolled_back(head.made_in) &&
				!record_recent_change(&recent, head.command, writer_at(pending, head.writer_index)))
				break;
		}
	}
	return recent;
}

bool
htable_pending_already_changed(const HtablePending *pending, rc_bytes key, CommandId command, Oid relid)
{
	ChangesSinceCommand recent = find_recent_changes(pending, key, command, relid);

	if (recent.by_later)
		ereport(ERROR,
				(errcode(ERRCODE_TRIGGERED_DATA_CHANGE_VIOLATION),
				 errmsg("row of HBase table \"%s\" was already modified by an operation triggered by "
						"the current command",
						pending->table_name),
				 errhint("Consider using an AFTER trigger instead of a BEFORE trigger to propagate "
						 "changes to other rows.")));
	return recent.by_relation;
}

bool
htable_pending_changed_since(const HtablePending *pending, rc_bytes key, CommandId command)
{
	ChangesSinceCommand recent = find_recent_changes(pending, key, command, InvalidOid);

	return recent.by_command || recent.by_later;
}

bool
htable_get_net_change_of_row(const HtablePending *pending, rc_bytes key, CommandId before, rc_netrow *net)
{
	NetChangeAccumulator	sum = {.found = false};

	foreach_ptr(HtableRun, run, pending->runs)
	{
		HtableRunRecord record;

		if (find_key_in_run(run, key, &record))
			merge_spilled_version(pending, &sum, record.data, before);
	}
	merge_in_memory_version(pending, &sum, htable_pending_find_row_in_memory(pending, key), before);
	*net = sum.net;
	return sum.found;
}

/* ---- in the order of keys ---- */

int
htable_pending_count_rows_below(const HtablePending *pending, int n, rc_bytes key)
{
	int			low = 0;
	int			high = n;

	Assert(n <= pending->nsorted);
	while (low < high)
	{
		int			middle = low + (high - low) / 2;

		if (htable_bytes_compare(pending->rows[middle]->key, key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Copies the least key that comes next in memory or in any run to the current context; returns false at the end. */
static bool
peek_least_next_key(const HtablePending *pending, int index, rc_bytes *key)
{
	rc_bytes	least = {NULL, 0};

	if (index < pending->nrows)
		least = pending->rows[index]->key;
	foreach_ptr(HtableRun, run, pending->runs)
	{
		rc_bytes	next;

		if (htable_run_next_key(run, &next) && (least.data == NULL || htable_bytes_compare(next, least) < 0))
			least = next;
	}
	if (least.data == NULL)
		return false;
	*key = htable_bytes_copy(least);
	return true;
}

int
htable_pending_read_in_key_order(HtablePending *pending, rc_bytes from, bool inclusive, CommandId before, int max_rows,
								 HtableVisibleChange *seen)
{
	int			index;
	int			n = 0;
	rc_bytes	key;

	htable_pending_sort(pending);
	index = htable_pending_count_rows_below(pending, pending->nrows, from);
	foreach_ptr(HtableRun, run, pending->runs)
		htable_run_seek(run, from);
	while (n < max_rows && peek_least_next_key(pending, index, &key))
	{
		NetChangeAccumulator	sum = {.found = false};

		foreach_ptr(HtableRun, run, pending->runs)
		{
			HtableRunRecord record;

			if (!htable_run_peek(run, key, &record))
				continue;
			merge_spilled_version(pending, &sum, record.data, before);
			htable_run_advance(run);
		}
		if (index < pending->nrows && rc_bytes_equal(pending->rows[index]->key, key))
			merge_in_memory_version(pending, &sum, pending->rows[index++], before);
		if (sum.found && (inclusive || !rc_bytes_equal(key, from)))
			seen[n++] = (HtableVisibleChange) {key, sum.net, sum.writer};
	}
	return n;
}

int64
htable_count_changed_rows(const HtablePending *pending)
{
	return pending->nrows + pending->nspilled;
}

int64
htable_pending_total_rows(void)
{
	int64		count = 0;

	for (HtablePending *pending = htable_next_table_with_changes(NULL); pending != NULL;
		 pending = htable_next_table_with_changes(pending))
		count += htable_count_changed_rows(pending);
	return count;
}

rc_bytes
htable_step_back_in_changed_keys(HtablePending *pending, rc_bytes key)
{
	rc_bytes	bound = {(const uint8_t *) "", 0};
	int			index;

	htable_pending_sort(pending);
	if (key.len == 0)
		index = pending->nrows;
	else
		index = htable_pending_count_rows_below(pending, pending->nrows, key);
	index -= CHANGED_ROWS_PER_REVERSE_SCAN_STEP;
	if (index > 0)
		bound = pending->rows[index]->key;
	foreach_ptr(HtableRun, run, pending->runs)
	{
		rc_bytes	other;

		if (htable_run_block_key_before(run, key, &other) && htable_bytes_compare(other, bound) > 0)
			bound = other;
	}
	return htable_bytes_copy(bound);
}
