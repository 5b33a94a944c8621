/*
 * pending_read.c
 *		Changes that wait, as readers see them: by a key, and in the order of keys.
 *
 * A row may have changes in several runs and in memory.  They follow each other, and
 * their sum is made when the row is read.
 */
#include "pending_parts.h"

/* Rows in memory between two bounds. */
#define BOUND_ROWS	512

/* The sum so far, of a row that is being read. */
typedef struct Sum
{
	rc_netrow	net;
	bool		found;
	const HtableWriter *writer;
} Sum;

/* bytes must live as long as the sum. */
static void
add_up(Sum *sum, rc_bytes bytes, const HtableWriter *writer)
{
	rc_netrow	change;
	rc_netrow	after;

	htable_arena_check(rc_netrow_unpack(&htable_arena, bytes, &change));
	if (sum->found)
	{
		htable_arena_check(rc_netrow_add(&htable_arena, &sum->net, &change, &after));
		sum->net = after;
	}
	else
		sum->net = change;
	sum->found = true;
	sum->writer = writer;
}

/* ---- versions ---- */

static const HtableVersion *
visible(const HtablePendingRow *row, CommandId before)
{
	const HtableVersion *version = row != NULL ? row->newest : NULL;

	while (version != NULL && version->command >= before)
		version = version->older;
	return version;
}

/* The same of a record; *head and its bytes, which are in the run's buffer. */
static bool
visible_frozen(rc_bytes data, CommandId before, HtableFrozenVersion *head, const uint8_t **bytes)
{
	for (Size at = 0; at < data.len; at += sizeof(*head) + head->len)
	{
		memcpy(head, data.data + at, sizeof(*head));
		*bytes = data.data + at + sizeof(*head);
		if (head->command < before && !htable_pending_aborted(head->command))
			return true;
	}
	return false;
}

static const HtableWriter *
writer_at(const HtablePending *pending, int place)
{
	return &((const HtableWriting *) list_nth(pending->writings, place))->writer;
}

static void
add_frozen(const HtablePending *pending, Sum *sum, rc_bytes data, CommandId before)
{
	HtableFrozenVersion head;
	const uint8_t *bytes;

	if (visible_frozen(data, before, &head, &bytes))
		add_up(sum, htable_bytes_copy((rc_bytes) {bytes, head.len}), writer_at(pending, head.writing));
}

static void
add_row(const HtablePending *pending, Sum *sum, const HtablePendingRow *row, CommandId before)
{
	const HtableVersion *version = visible(row, before);
	rc_bytes	packed;

	if (version == NULL)
		return;
	packed = (rc_bytes) {(const uint8_t *) (version + 1), version->len};
	/* a copy: the row may go to a run while it is read */
	add_up(sum, pending->is_sealed ? packed : htable_bytes_copy(packed), &version->writing->writer);
}

/* The record of the key. */
static bool
find_record(HtableRun *run, rc_bytes key, HtableRunRecord *record)
{
	if (htable_run_lacks(run, key))
		return false;
	htable_run_seek(run, key);
	return htable_run_peek(run, record) && rc_bytes_equal(record->key, key);
}

/* ---- by a key ---- */

bool
htable_pending_has(const HtablePending *pending, rc_bytes key, CommandId before)
{
	ListCell   *lc;

	if (visible(htable_pending_row(pending, key), before) != NULL)
		return true;
	foreach(lc, pending->runs)
	{
		HtableRunRecord record;
		HtableFrozenVersion head;
		const uint8_t *bytes;

		if (find_record(lfirst(lc), key, &record) && visible_frozen(record.data, before, &head, &bytes))
			return true;
	}
	return false;
}

/* The changes of a row by a command and by later ones. */
typedef struct Recent
{
	CommandId	command;
	Oid			relid;
	bool		by_command;		/* the command has changed it, */
	bool		by_relation;	/* ... by way of that foreign table */
	bool		by_later;		/* a later command has changed it */
} Recent;

/*
 * Takes in one change of a row, from the newest on; false: those before it do not matter.  A
 * cursor locks rows under the number of the command that opened it, so locks are in no order.
 */
static bool
take_change(Recent *recent, CommandId made, const HtableWriter *writer)
{
	if (writer->only_locks)
		return true;
	recent->by_later = recent->by_later || made > recent->command;
	recent->by_command = recent->by_command || made == recent->command;
	recent->by_relation = recent->by_relation || (made == recent->command && writer->relid == recent->relid);
	return made >= recent->command;
}

static Recent
find_recent(const HtablePending *pending, rc_bytes key, CommandId command, Oid relid)
{
	const HtablePendingRow *row = htable_pending_row(pending, key);
	const HtableVersion *version = row != NULL ? row->newest : NULL;
	Recent		recent = {command, relid};
	ListCell   *lc;

	while (version != NULL && take_change(&recent, version->command, &version->writing->writer))
		version = version->older;
	foreach(lc, pending->runs)
	{
		HtableRunRecord record;
		HtableFrozenVersion head;

		if (!find_record(lfirst(lc), key, &record))
			continue;
		for (Size at = 0; at < record.data.len; at += sizeof(head) + head.len)
		{
			memcpy(&head, record.data.data + at, sizeof(head));
			if (!htable_pending_aborted(head.command) && !take_change(&recent, head.command, writer_at(pending, head.writing)))
				break;
		}
	}
	return recent;
}

bool
htable_pending_did(const HtablePending *pending, rc_bytes key, CommandId command, Oid relid)
{
	Recent		recent = find_recent(pending, key, command, relid);

	if (recent.by_later)
		ereport(ERROR,
				(errcode(ERRCODE_TRIGGERED_DATA_CHANGE_VIOLATION),
				 errmsg("row of HBase table \"%s\" was already modified by an operation triggered by the current command",
						pending->table_name),
				 errhint("Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.")));
	return recent.by_relation;
}

bool
htable_pending_changed_since(const HtablePending *pending, rc_bytes key, CommandId command)
{
	Recent		recent = find_recent(pending, key, command, InvalidOid);

	return recent.by_command || recent.by_later;
}

bool
htable_pending_get(const HtablePending *pending, rc_bytes key, CommandId before, rc_netrow *net)
{
	Sum			sum = {.found = false};
	ListCell   *lc;

	foreach(lc, pending->runs)
	{
		HtableRunRecord record;

		if (find_record(lfirst(lc), key, &record))
			add_frozen(pending, &sum, record.data, before);
	}
	add_row(pending, &sum, htable_pending_row(pending, key), before);
	*net = sum.net;
	return sum.found;
}

/* ---- in the order of keys ---- */

static int
place_of(const HtablePending *pending, rc_bytes key)
{
	int			low = 0;
	int			high = pending->nrows;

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

/* The least key that comes next, in the current memory context; false: there is none. */
static bool
next_key(const HtablePending *pending, int place, rc_bytes *key)
{
	rc_bytes	least = {NULL, 0};
	ListCell   *lc;

	if (place < pending->nrows)
		least = pending->rows[place]->key;
	foreach(lc, pending->runs)
	{
		HtableRunRecord record;

		if (htable_run_peek(lfirst(lc), &record) &&
			(least.data == NULL || htable_bytes_compare(record.key, least) < 0))
			least = record.key;
	}
	if (least.data == NULL)
		return false;
	*key = htable_bytes_copy(least);
	return true;
}

int
htable_pending_walk(HtablePending *pending, rc_bytes from, bool inclusive, CommandId before, int most,
					HtablePendingSeen *seen)
{
	int			place;
	int			n = 0;
	rc_bytes	key;
	ListCell   *lc;

	htable_pending_sort(pending);
	place = place_of(pending, from);
	foreach(lc, pending->runs)
		htable_run_seek(lfirst(lc), from);
	while (n < most && next_key(pending, place, &key))
	{
		Sum			sum = {.found = false};

		foreach(lc, pending->runs)
		{
			HtableRunRecord record;

			if (!htable_run_peek(lfirst(lc), &record) || !rc_bytes_equal(record.key, key))
				continue;
			add_frozen(pending, &sum, record.data, before);
			htable_run_advance(lfirst(lc));
		}
		if (place < pending->nrows && rc_bytes_equal(pending->rows[place]->key, key))
			add_row(pending, &sum, pending->rows[place++], before);
		if (sum.found && (inclusive || !rc_bytes_equal(key, from)))
			seen[n++] = (HtablePendingSeen) {key, sum.net, sum.writer};
	}
	return n;
}

int64
htable_pending_count(const HtablePending *pending)
{
	return pending->nrows + pending->nfrozen;
}

int64
htable_pending_total(void)
{
	int64		count = 0;

	for (HtablePending *pending = htable_pending_next(NULL); pending != NULL; pending = pending->next)
		count += htable_pending_count(pending);
	return count;
}

rc_bytes
htable_pending_bound(HtablePending *pending, rc_bytes key)
{
	rc_bytes	bound = {(const uint8_t *) "", 0};
	int			place;
	ListCell   *lc;

	htable_pending_sort(pending);
	place = (key.len == 0 ? pending->nrows : place_of(pending, key)) - BOUND_ROWS;
	if (place > 0)
		bound = pending->rows[place]->key;
	foreach(lc, pending->runs)
	{
		rc_bytes	other;

		if (htable_run_bound(lfirst(lc), key, &other) && htable_bytes_compare(other, bound) > 0)
			bound = other;
	}
	return htable_bytes_copy(bound);
}
