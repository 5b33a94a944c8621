/*
 * row_hints.c
 *		What statements have seen of each foreign table's rows.  The hints choose among ways to read them.
 *
 * Each hint has an array of slots, which hold the foreign tables for which it is true.  A table may displace another.
 */
#include "source.h"

#include "common/hashfn.h"
#include "miscadmin.h"
#include "optimizer/plancat.h"

/* A row with this many cells more than its table has columns takes longer to walk than to seek in. */
#define MIN_UNDECLARED_CELLS_OF_WIDE_ROW	500

/* Average size of values below which a region server takes longer to strip them by a filter than to send them. */
#define MIN_BYTES_OF_STRIPPED_VALUE	100

/* Rows with fewer cells pass that filter quickly. */
#define MIN_CELLS_OF_SLOW_FILTER	16

/* A session must have seen this many rows with small cells in succession, since one may be unusual. */
#define MIN_ROWS_TO_JUDGE_CELLS		8

/* A map of small cells is at least this part of a row whose cells are small on average. */
#define MIN_SHARE_OF_SMALL_CELLS	0.05

/* Slots of each hint.  It is prime, since the OIDs of tables are often equally spaced. */
#define NUM_SLOTS	509

static void
init_slots(void *slots)
{
	for (int i = 0; i < NUM_SLOTS; i++)
		pg_atomic_init_u64((pg_atomic_uint64 *) slots + i, 0);
}

/* Only the facts about a table are shared.  The other hints concern the session's statements. */
static pg_atomic_uint64 *
slot_of_table(Oid relid, HtableRowHint hint)
{
	static const char *const segments[HTABLE_NUM_ROW_HINTS] = {
		[HTABLE_HINT_WIDE_ROWS] = "htable_fdw_wide_rows",[HTABLE_HINT_SMALL_CELLS] = "htable_fdw_small_cells",
		[HTABLE_HINT_EXPIRING_CELLS] = "htable_fdw_expiring_cells"
	};
	static pg_atomic_uint64 *slots[HTABLE_NUM_ROW_HINTS];

	if (slots[hint] == NULL && segments[hint] != NULL && htable_enable_shared_cache)
		slots[hint] = compat_shared_segment(segments[hint], sizeof(**slots) * NUM_SLOTS, init_slots);
	if (slots[hint] == NULL)
		init_slots(slots[hint] = MemoryContextAlloc(TopMemoryContext, sizeof(**slots) * NUM_SLOTS));
	return &slots[hint][(relid + MyDatabaseId) % NUM_SLOTS];
}

static uint64
table_id(Oid relid)
{
	return (uint64) MyDatabaseId << 32 | relid;
}

bool
htable_has_row_hint(Oid relid, HtableRowHint hint)
{
	return pg_atomic_read_u64(slot_of_table(relid, hint)) == table_id(relid);
}

void
htable_set_row_hint(Oid relid, HtableRowHint hint, bool value)
{
	if (htable_has_row_hint(relid, hint) != value)
		pg_atomic_write_u64(slot_of_table(relid, hint), value ? table_id(relid) : 0);
}

/* Returns a number that stands for an HBase table in place of an OID. */
static Oid
hash_of_table_name(const char *table_name)
{
	return hash_bytes((const unsigned char *) table_name, (int) strlen(table_name));
}

bool
htable_has_expiring_cells(const char *table_name)
{
	return htable_has_row_hint(hash_of_table_name(table_name), HTABLE_HINT_EXPIRING_CELLS);
}

void
htable_note_expiring_cells(const char *table_name)
{
	htable_set_row_hint(hash_of_table_name(table_name), HTABLE_HINT_EXPIRING_CELLS, true);
}

/* The statistics have only the size of a whole map, while a read without values shows only the number of cells. */
void
htable_note_size_of_cells(Oid relid, const rc_scanner_stats *stats, bool is_sample)
{
	static struct
	{
		uint64		rows;		/* Successive rows that seemed to have small cells. */
		int			mistakes;	/* How often their values then proved to be large. */
	}			evidence[NUM_SLOTS];
	uint64	   *seen = &evidence[relid % NUM_SLOTS].rows;
	int		   *mistakes = &evidence[relid % NUM_SLOTS].mistakes;
	double		least_bytes = (double) stats->cells * MIN_BYTES_OF_STRIPPED_VALUE;
	/* A cell's key takes up to as many bytes again. */
	bool		are_large = stats->bytes > Max(2 * least_bytes, stats->rows * HTABLE_MIN_BYTES_OF_LARGE_VALUES);
	bool		are_small = !are_large && stats->cells > stats->rows * MIN_CELLS_OF_SLOW_FILTER &&
		(is_sample || (double) stats->rows * get_relation_data_width(relid, NULL) < least_bytes);
	uint64		rows_to_judge;

	if (stats->rows == 0)
		return;
	if (is_sample)
		*mistakes = 0;
	else if (are_large && htable_has_row_hint(relid, HTABLE_HINT_SMALL_CELLS))
		(*mistakes)++;
	*seen = are_small ? *seen + stats->rows : 0;
	/* Rows that are larger than the statistics say would otherwise turn the hint on and off forever. */
	rows_to_judge = is_sample ? 1 : (uint64) MIN_ROWS_TO_JUDGE_CELLS << Min(2 * *mistakes, 32);
	if (are_large || *seen >= rows_to_judge)
	{
		htable_set_row_hint(relid, HTABLE_HINT_SMALL_CELLS, are_small);
		*seen = 0;
	}
}

bool
htable_has_small_cells(const HtableMapping *mapping, rc_net_families families)
{
	int			map_bytes = 0;
	int			unread_map_bytes = 0;
	int			largest_value = 0;

	if (!htable_has_row_hint(mapping->relid, HTABLE_HINT_SMALL_CELLS))
		return false;
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];
		bool		is_read = column != NULL && (families.n == 0 || rc_netrow_has_family(&families, column->family));
		bool		is_map = column != NULL && column->kind == HTABLE_COLUMN_MAP;

		if (is_map && is_read)
			map_bytes += get_attavgwidth(mapping->relid, i + 1);
		else if (is_map)
			unread_map_bytes += get_attavgwidth(mapping->relid, i + 1);
		else if (is_read)
			largest_value = Max(largest_value, get_attavgwidth(mapping->relid, i + 1));
	}
	/* The hint may come from a map that is not read, or from unusual rows, which a large column outweighs. */
	return unread_map_bytes <= map_bytes * MIN_SHARE_OF_SMALL_CELLS &&
		largest_value < Max(map_bytes, HTABLE_MIN_BYTES_OF_LARGE_VALUES);
}

void
htable_note_width_of_rows(const HtableScanDesc *desc)
{
	const rc_scanner_stats *stats = &desc->counters.stats;

	if (desc->plan.marker_rule == HTABLE_MARKER_TIMES &&
		htable_qualifiers_of_columns(desc->mapping, desc->decoder->attnos) != NIL)
	{
		htable_note_size_of_cells(desc->mapping->relid, stats, false);
		htable_set_row_hint(desc->mapping->relid, HTABLE_HINT_LARGE_VALUES,
							!htable_has_small_cells(desc->mapping, desc->used));
	}
	if (stats->cells > stats->rows * (desc->mapping->natts + MIN_UNDECLARED_CELLS_OF_WIDE_ROW))
		htable_set_row_hint(desc->mapping->relid, HTABLE_HINT_WIDE_ROWS, true);
}
