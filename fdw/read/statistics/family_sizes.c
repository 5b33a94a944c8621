/*
 * family_sizes.c
 *		The size of each column family in the rows that a size estimate has sampled.
 *
 * Each family has its own files, so the cost of a read depends only on the families that it names.
 */
#include "statistics.h"

#include "common/hashfn.h"

/* A MOB reference is the value's length as an int, and a file name that starts with these hex digits (MobFileName). */
#define MOB_NAME_HEX_DIGITS		72

/* Returns the length of the value if the cell looks like a MOB reference, and otherwise 0. */
static double
mob_value_bytes(rc_bytes value)
{
	if (value.len < sizeof(int32) + MOB_NAME_HEX_DIGITS || value.data[0] != 0)
		return 0;
	for (int i = 0; i < MOB_NAME_HEX_DIGITS; i++)
	{
		if (!isxdigit(value.data[sizeof(int32) + i]))
			return 0;
	}
	return value.data[1] << 16 | value.data[2] << 8 | value.data[3];
}

/* Returns the position of a family's size, or sizes->n if it has none. */
static int
find_family_size(const HtableFamilySizes *sizes, uint32 name_hash)
{
	int			i = 0;

	while (i < sizes->n && sizes->name_hashes[i] != name_hash)
		i++;
	return i;
}

void
htable_family_sizes_add(HtableFamilySizes *sizes, const rc_row *row)
{
	sizes->rows += row->ncells > 0;
	for (const rc_cell *cell = row->cells; cell < row->cells + row->ncells; cell++)
	{
		uint32		name_hash = hash_bytes(cell->family.data, (int) cell->family.len);
		int			i = find_family_size(sizes, name_hash);

		if (i == HTABLE_MAX_SIZED_FAMILIES)
			continue;
		sizes->n = Max(sizes->n, i + 1);
		sizes->name_hashes[i] = name_hash;
		sizes->bytes[i] += htable_probe_bytes(&(rc_row) {.cells = cell,.ncells = 1}) + mob_value_bytes(cell->value);
	}
}

double
htable_tablesize_family_bytes(const HtableTableSize *size, rc_bytes family)
{
	int			i = find_family_size(&size->families, hash_bytes(family.data, (int) family.len));

	return i < size->families.n ? size->families.bytes[i] / size->families.rows : 0;
}
