/*
 * cell_history.c
 *		What HBase has of a row, or will have: versions and delete markers, found by
 *		column and time, so that a wide row, or a long history, costs no more for
 *		each cell than a narrow one.
 *
 * A marker of a family or a column hides its time and all before, so the newest
 * one of each says all.  The others hide just their time.
 */
#include "commit.h"

#include "common/hashfn.h"

/* The time of an entry that stands for the newest marker of a family or column. */
#define ANY_TIME	(-1)

/* The type of an entry for all cells of a time. */
#define ALL_OF_TIME	0

typedef struct EntryKey
{
	rc_bytes	family;
	rc_bytes	qualifier;
	int64		time;
	uint8		type;
} EntryKey;

typedef struct Entry
{
	EntryKey	key;
	int64		newest;			/* ANY_TIME: the marker's time; ALL_OF_TIME: the last one's place in `puts` */
	char		status;
} Entry;

static inline uint32
hash_key(const EntryKey *key)
{
	uint32		hash = hash_bytes(key->qualifier.data, (int) key->qualifier.len);

	hash = hash_combine(hash, hash_bytes(key->family.data, (int) key->family.len));
	return hash_combine(hash, murmurhash32((uint32) key->time ^ (uint32) ((uint64) key->time >> 32) ^ key->type));
}

static inline bool
same_key(const EntryKey *a, const EntryKey *b)
{
	return a->time == b->time && a->type == b->type &&
		rc_bytes_equal(a->qualifier, b->qualifier) && rc_bytes_equal(a->family, b->family);
}

#define SH_PREFIX entries
#define SH_ELEMENT_TYPE Entry
#define SH_KEY_TYPE EntryKey
#define SH_KEY key
#define SH_HASH_KEY(tb, k) hash_key(&(k))
#define SH_EQUAL(tb, a, b) same_key(&(a), &(b))
#define SH_SCOPE static inline
#define SH_DECLARE
#define SH_DEFINE
#include "lib/simplehash.h"

/* A cell, and the one of its time that came before it. */
typedef struct PutOfTime
{
	rc_bytes	family;
	rc_bytes	qualifier;
	int64		before;			/* -1: none */
} PutOfTime;

struct HtableHistory
{
	struct entries_hash *entries;
	int64		newest;
	bool		by_time;
	PutOfTime  *puts;
	int64		nputs;
	int64		max_puts;
};

static const rc_bytes nothing = {NULL, 0};

HtableHistory *
htable_history_make(bool by_time)
{
	HtableHistory *history = palloc0(sizeof(HtableHistory));

	history->entries = entries_create(CurrentMemoryContext, 32, NULL);
	history->by_time = by_time;
	history->newest = -1;
	return history;
}

static bool
is_of_family(uint8 type)
{
	return type == RC_CELL_DELETE_FAMILY || type == RC_CELL_DELETE_FAMILY_VERSION;
}

int64
htable_history_newest(const HtableHistory *history)
{
	return history->newest;
}

static void
add_to_time(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	EntryKey	key = {nothing, nothing, time, ALL_OF_TIME};
	bool		found;
	Entry	   *entry = entries_insert(history->entries, key, &found);

	if (history->nputs == history->max_puts)
	{
		history->max_puts = Max(2 * history->max_puts, 32);
		history->puts = history->puts == NULL
			? MemoryContextAllocHuge(GetMemoryChunkContext(history), sizeof(PutOfTime) * history->max_puts)
			: repalloc_huge(history->puts, sizeof(PutOfTime) * history->max_puts);
	}
	history->puts[history->nputs] = (PutOfTime) {family, qualifier, found ? entry->newest : -1};
	entry->newest = history->nputs++;
}

bool
htable_history_add(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time, uint8 type)
{
	bool		hides_before = type == RC_CELL_DELETE_FAMILY || type == RC_CELL_DELETE_COLUMN;
	EntryKey	key = {family, is_of_family(type) ? nothing : qualifier, hides_before ? ANY_TIME : time, type};
	bool		found;
	Entry	   *entry = entries_insert(history->entries, key, &found);

	entry->newest = found ? Max(entry->newest, time) : time;
	history->newest = Max(history->newest, time);
	if (history->by_time && type == RC_CELL_PUT && !found)
		add_to_time(history, family, qualifier, time);
	return !found;
}

void
htable_history_add_row(HtableHistory *history, const rc_row *raw)
{
	rc_bytes	family = nothing;
	rc_bytes	qualifier = nothing;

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
htable_history_forget(HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	EntryKey	key = {family, qualifier, time, RC_CELL_PUT};
	Entry	   *entry = entries_lookup(history->entries, key);

	if (entry != NULL)
		entry->newest = -1;
}

static int64
find(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time, uint8 type)
{
	EntryKey	key = {family, qualifier, time, type};
	const Entry *entry = entries_lookup(history->entries, key);

	return entry != NULL ? entry->newest : -1;
}

int64
htable_history_hidden_by(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	int64		marker = Max(find(history, family, nothing, ANY_TIME, RC_CELL_DELETE_FAMILY),
							 find(history, family, qualifier, ANY_TIME, RC_CELL_DELETE_COLUMN));

	if (marker >= time)
		return marker;
	return Max(find(history, family, nothing, time, RC_CELL_DELETE_FAMILY_VERSION),
			   find(history, family, qualifier, time, RC_CELL_DELETE));
}

bool
htable_history_shows(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	return find(history, family, qualifier, time, RC_CELL_PUT) >= 0 &&
		htable_history_hidden_by(history, family, qualifier, time) < 0;
}

int
htable_history_count_newer(const HtableHistory *history, rc_bytes family, rc_bytes qualifier, int64 time)
{
	entries_iterator at;
	const Entry *entry;
	int			n = 0;

	entries_start_iterate(history->entries, &at);
	while ((entry = entries_iterate(history->entries, &at)) != NULL)
	{
		const EntryKey *key = &entry->key;

		n += key->type == RC_CELL_PUT && entry->newest >= 0 && key->time > time && rc_bytes_equal(key->qualifier, qualifier) &&
			rc_bytes_equal(key->family, family) &&
			htable_history_hidden_by(history, family, qualifier, key->time) < 0;
	}
	return n;
}

bool
htable_history_shows_any(const HtableHistory *history, int64 time)
{
	int64		place = find(history, nothing, nothing, time, ALL_OF_TIME);

	Assert(history->by_time);
	for (; place >= 0; place = history->puts[place].before)
	{
		if (htable_history_shows(history, history->puts[place].family, history->puts[place].qualifier, time))
			return true;
	}
	return false;
}
