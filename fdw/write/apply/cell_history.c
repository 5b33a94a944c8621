/*
 * cell_history.c
 *		A hash table of a row's versions and delete markers, existing or about to be written, by column and timestamp.
 *		A wide row or a long history thus costs no more per cell than a narrow one.
 *
 * A family or column marker hides its own timestamp and all earlier ones, so only the newest of each is kept.
 * Version markers hide only their own timestamp.
 */
#include "apply.h"

#include "common/hashfn.h"

/* HistoryKey.time of the entry that stands for the newest marker of a family or column. */
#define NEWEST_MARKER_PSEUDO_TIMESTAMP	(-1)

/* HistoryKey.type of the entry that lists all cells with one timestamp, or of one column. */
#define KEY_TYPE_LIST_OF_PUTS	0

typedef struct HistoryKey
{
	rc_bytes	family;
	rc_bytes	qualifier;
	int64		time;
	uint8		type;
} HistoryKey;

typedef struct HistoryEntry
{
	HistoryKey	key;
	/* Timestamp, or -1 if removed; for KEY_TYPE_LIST_OF_PUTS, index of the last cell in `puts`. */
	int64		newest;
	char		status;
} HistoryEntry;

static inline uint32
hash_history_key(const HistoryKey *key)
{
	uint32		hash = hash_bytes(key->qualifier.data, (int) key->qualifier.len);

	hash = hash_combine(hash, hash_bytes(key->family.data, (int) key->family.len));
	return hash_combine(hash, murmurhash32((uint32) key->time ^ (uint32) ((uint64) key->time >> 32) ^ key->type));
}

static inline bool
history_keys_equal(const HistoryKey *a, const HistoryKey *b)
{
	return a->time == b->time && a->type == b->type &&
		rc_bytes_equal(a->qualifier, b->qualifier) && rc_bytes_equal(a->family, b->family);
}

#define SH_PREFIX entries
#define SH_ELEMENT_TYPE HistoryEntry
#define SH_KEY_TYPE HistoryKey
#define SH_KEY key
#define SH_HASH_KEY(tb, k) hash_history_key(&(k))
#define SH_EQUAL(tb, a, b) history_keys_equal(&(a), &(b))
#define SH_SCOPE static inline
#define SH_DECLARE
#define SH_DEFINE
#include "lib/simplehash.h"

/* A cell in such a linked list. */
typedef struct PutLink
{
	rc_bytes	family;
	rc_bytes	qualifier;
	int64		time;
	int64		previous;		/* Index in `puts` of the list's previous cell, or -1. */
} PutLink;

struct HtableHistory
{
	struct entries_hash *entries;
	int64		newest;
	HtableHistoryLists lists;
	PutLink *puts;
	int64		nputs;
	int64		max_puts;
};

static const rc_bytes no_name = {NULL, 0};

HtableHistory *
htable_history_make(HtableHistoryLists lists)
{
	HtableHistory *history = palloc0(sizeof(HtableHistory));

	history->entries = entries_create(CurrentMemoryContext, 32, NULL);
	history->lists = lists;
	history->newest = -1;
	return history;
}

static bool
is_family_delete_marker(uint8 type)
{
	return type == RC_CELL_DELETE_FAMILY || type == RC_CELL_DELETE_FAMILY_VERSION;
}

int64
htable_history_newest_timestamp(const HtableHistory *history)
{
	return history->newest;
}

static HistoryKey
key_of_list(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	if (history->lists == HTABLE_HISTORY_BY_TIME)
		return (HistoryKey) {no_name, no_name, time, KEY_TYPE_LIST_OF_PUTS};
	return (HistoryKey) {family, qualifier, 0, KEY_TYPE_LIST_OF_PUTS};
}

static void
link_put(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	bool		found;
	HistoryEntry *entry = entries_insert(history->entries, key_of_list(history, family, qualifier, time), &found);

	if (history->nputs == history->max_puts)
	{
		history->max_puts = Max(2 * history->max_puts, 32);
		if (history->puts == NULL)
			history->puts = MemoryContextAllocHuge(GetMemoryChunkContext(history), sizeof(PutLink) * history->max_puts);
		else
			history->puts = repalloc_huge(history->puts, sizeof(PutLink) * history->max_puts);
	}
	history->puts[history->nputs] = (PutLink) {family, qualifier, time, found ? entry->newest : -1};
	entry->newest = history->nputs++;
}

bool
htable_history_add(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time, uint8 type)
{
	bool		hides_before = type == RC_CELL_DELETE_FAMILY || type == RC_CELL_DELETE_COLUMN;
	HistoryKey	key = {
		family, is_family_delete_marker(type) ? no_name : qualifier,
		hides_before ? NEWEST_MARKER_PSEUDO_TIMESTAMP : time, type
	};
	bool		found;
	HistoryEntry *entry = entries_insert(history->entries, key, &found);

	entry->newest = found ? Max(entry->newest, time) : time;
	history->newest = Max(history->newest, time);
	if (history->lists != HTABLE_HISTORY_UNLISTED && type == RC_CELL_PUT && !found)
		link_put(history, family, qualifier, time);
	return !found;
}

void
htable_history_add_row(HtableHistory *history, const rc_row *raw)
{
	rc_bytes	family = no_name;
	rc_bytes	qualifier = no_name;

	for (size_t i = 0; i < raw->ncells; i++)
	{
		const rc_cell *cell = &raw->cells[i];

		if (!rc_bytes_equal(family, cell->family))
			family = htable_bytes_copy(cell->family);
		if (!rc_bytes_equal(qualifier, cell->qualifier))
			qualifier = htable_bytes_copy(cell->qualifier);
		htable_history_add(history, family, qualifier, (int64) cell->timestamp, cell->type);
	}
}

void
htable_history_remove_cell(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	HistoryKey	key = {family, qualifier, time, RC_CELL_PUT};
	HistoryEntry *entry = entries_lookup(history->entries, key);

	if (entry != NULL)
		entry->newest = -1;
}

/* Returns the `newest` field of an entry, or -1 if there is no such entry. */
static int64
newest_value_of_history_entry(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time, uint8 type)
{
	HistoryKey	key = {family, qualifier, time, type};
	const HistoryEntry *entry = entries_lookup(history->entries, key);

	return entry != NULL ? entry->newest : -1;
}

int64
htable_history_hiding_marker_time(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	int64		marker =
		Max(newest_value_of_history_entry(history, family, no_name, NEWEST_MARKER_PSEUDO_TIMESTAMP,
										  RC_CELL_DELETE_FAMILY),
			newest_value_of_history_entry(history, family, qualifier, NEWEST_MARKER_PSEUDO_TIMESTAMP,
										  RC_CELL_DELETE_COLUMN));

	if (marker >= time)
		return marker;
	return Max(newest_value_of_history_entry(history, family, no_name, time, RC_CELL_DELETE_FAMILY_VERSION),
			   newest_value_of_history_entry(history, family, qualifier, time, RC_CELL_DELETE));
}

bool
htable_history_version_is_visible(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	return newest_value_of_history_entry(history, family, qualifier, time, RC_CELL_PUT) >= 0 &&
		htable_history_hiding_marker_time(history, family, qualifier, time) < 0;
}

int
htable_history_count_newer_versions(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	entries_iterator at;
	const HistoryEntry *entry;
	int			n = 0;

	entries_start_iterate(history->entries, &at);
	while ((entry = entries_iterate(history->entries, &at)) != NULL)
	{
		const HistoryKey *key = &entry->key;
		bool		is_newer_put = key->type == RC_CELL_PUT && entry->newest >= 0 && key->time > time;

		if (is_newer_put && rc_bytes_equal(key->qualifier, qualifier) && rc_bytes_equal(key->family, family) &&
			htable_history_hiding_marker_time(history, family, qualifier, key->time) < 0)
			n++;
	}
	return n;
}

static bool
lists_visible_cell(const HtableHistory *history, HistoryKey list)
{
	const HistoryEntry *entry = entries_lookup(history->entries, list);

	if (entry == NULL)
		return false;
	for (int64 i = entry->newest; i >= 0; i = history->puts[i].previous)
	{
		const PutLink *put = &history->puts[i];

		if (htable_history_version_is_visible(history, put->family, put->qualifier, put->time))
			return true;
	}
	return false;
}

bool
htable_history_has_visible_cell_at(const HtableHistory *history, int64 time)
{
	Assert(history->lists == HTABLE_HISTORY_BY_TIME);
	return lists_visible_cell(history, key_of_list(history, no_name, no_name, time));
}

bool
htable_history_has_visible_cell_in(const HtableHistory *history, rc_bytes family, rc_bytes qualifier)
{
	Assert(history->lists == HTABLE_HISTORY_BY_COLUMN);
	return lists_visible_cell(history, key_of_list(history, family, qualifier, 0));
}
