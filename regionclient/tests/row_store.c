/*
 * row_store.c
 *		A model of a row as HBase stores it, for tests of net row changes (rc_netrow).
 */
#include "row_store.h"
#include "tap.h"

const char *const families[FAMILIES] = {"a", "b", "c"};
const char *const qualifiers[COLUMNS] = {"", "p", "q", "qq"};
const char *const values[VALUES] = {"", "1", "22", "x"};

/* ----- an arena, whose memory is freed all at once ----- */

static void *blocks[200000];
static int	nblocks;

static void *
arena_alloc(void *ctx, size_t size)
{
	(void) ctx;
	return blocks[nblocks++] = malloc(size);
}

static void *
arena_realloc(void *ctx, void *ptr, size_t size)
{
	for (int i = nblocks - 1; i >= 0 && ptr != NULL; i--)
		if (blocks[i] == ptr)
			return blocks[i] = realloc(ptr, size);
	return arena_alloc(ctx, size);
}

static void
arena_free(void *ctx, void *ptr)
{
	(void) ctx;
	(void) ptr;
}

const rc_host arena = {.alloc = arena_alloc,.realloc = arena_realloc,.free = arena_free};

void
arena_reset(void)
{
	while (nblocks > 0)
		free(blocks[--nblocks]);
}

/* ----- a row of HBase, with its versions and markers ----- */

static int
cell_type_sort_rank(const rc_cell *cell)
{
	return -(int) cell->type;
}

/* Compares cells in HBase's order: by column, then newest first, then delete markers first. */
static int
compare_cells_in_hbase_order(const void *a, const void *b)
{
	const rc_cell *x = a;
	const rc_cell *y = b;
	int			cmp = strcmp((const char *) x->family.data, (const char *) y->family.data);

	if (cmp == 0)
		cmp = strcmp((const char *) x->qualifier.data, (const char *) y->qualifier.data);
	if (cmp == 0)
		cmp = x->timestamp > y->timestamp ? -1 : x->timestamp < y->timestamp;
	return cmp != 0 ? cmp : cell_type_sort_rank(x) - cell_type_sort_rank(y);
}

/* Returns the string in `among` that equals b.  Unlike b, it is static and NUL-terminated. */
static rc_bytes
find_equal_static_string(rc_bytes b, const char *const *among, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (rc_bytes_equal(b, bytes(among[i])))
			return bytes(among[i]);
	bail_out("unknown bytes");
}

static void
write_cell(store *s, rc_cell cell, uint8_t type, int64_t now)
{
	if (cell.timestamp == (uint64_t) RC_TIMESTAMP_LATEST)
		cell.timestamp = (uint64_t) now;
	cell.type = type;
	cell.family = find_equal_static_string(cell.family, families, FAMILIES);
	cell.qualifier = find_equal_static_string(cell.qualifier, qualifiers, COLUMNS);
	cell.value = find_equal_static_string(cell.value, values, VALUES);
	/* A version with the same timestamp is overwritten. */
	for (int i = 0; i < s->n; i++)
		if (s->entries[i].type == type && s->entries[i].timestamp == cell.timestamp &&
			strcmp((const char *) s->entries[i].family.data, (const char *) cell.family.data) == 0 &&
			strcmp((const char *) s->entries[i].qualifier.data, (const char *) cell.qualifier.data) == 0)
		{
			s->entries[i] = cell;
			return;
		}
	s->entries[s->n++] = cell;
	qsort(s->entries, (size_t) s->n, sizeof(rc_cell), compare_cells_in_hbase_order);
}

void
store_apply(store *s, const rc_mutation *mutations, size_t n, int64_t now)
{
	for (size_t i = 0; i < n; i++)
		for (size_t j = 0; j < mutations[i].ncells; j++)
			write_cell(s, mutations[i].cells[j],
					   mutations[i].kind == RC_DELETE ? mutations[i].cells[j].type : RC_CELL_PUT, now);
}
