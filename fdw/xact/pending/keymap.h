/*
 * keymap.h
 *		A hash table of row keys.
 */
#ifndef HTABLE_KEYMAP_H
#define HTABLE_KEYMAP_H

#include "fdw/core/base/base.h"

#include "common/hashfn.h"

typedef struct HtableKeyEntry
{
	rc_bytes	key;
	Datum		value;
	uint32		hash;			/* Hash of the key, so that a lookup need not read the keys of other entries. */
	char		status;			/* Used by simplehash.h. */
} HtableKeyEntry;

#define SH_PREFIX keymap
#define SH_ELEMENT_TYPE HtableKeyEntry
#define SH_KEY_TYPE rc_bytes
#define SH_KEY key
#define SH_HASH_KEY(table, k) hash_bytes((k).data, (int) (k).len)
#define SH_EQUAL(table, a, b) rc_bytes_equal(a, b)
#define SH_STORE_HASH
#define SH_GET_HASH(table, entry) ((entry)->hash)
#define SH_SCOPE static inline
#define SH_DEFINE
#define SH_DECLARE
#include "lib/simplehash.h"

/* Adds a copy of the key with its value; returns false if the key exists.  Creates *map in `context` if it is NULL. */
static inline bool
htable_keymap_add(keymap_hash **map, MemoryContext context, rc_bytes key, Datum value)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableKeyEntry *entry;
	bool		found;

	if (*map == NULL)
		*map = keymap_create(context, 64, NULL);
	entry = keymap_insert(*map, key, &found);
	if (!found)
	{
		entry->key = htable_bytes_copy(key);
		entry->value = value;
	}
	MemoryContextSwitchTo(caller);
	return !found;
}

#endif							/* HTABLE_KEYMAP_H */
