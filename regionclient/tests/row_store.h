/*
 * row_store.h
 *		A model of a row as HBase stores it, with versions and delete markers, for tests of net row changes
 *		(rc_netrow); and an arena allocator.
 */
#ifndef ROW_STORE_H
#define ROW_STORE_H

#include <string.h>

#include "regionclient/regionclient.h"

#define FAMILIES	3
#define COLUMNS		4
#define VALUES		4

extern const char *const families[FAMILIES];
extern const char *const qualifiers[COLUMNS];
extern const char *const values[VALUES];

static inline rc_bytes
bytes(const char *s)
{
	return (rc_bytes) {(const uint8_t *) s, strlen(s)};
}

extern const rc_host arena;
extern void arena_reset(void);

/* The cells and delete markers of one row, in HBase's order. */
typedef struct store
{
	rc_cell		entries[4000];
	int			n;
} store;

extern void store_apply(store *s, const rc_mutation *mutations, size_t n, int64_t now);

#endif							/* ROW_STORE_H */
