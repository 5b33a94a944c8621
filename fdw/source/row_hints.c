/*
 * row_hints.c
 *		What statements have seen of each foreign table's rows.  The hints choose among reads with equal results.
 *
 * Each hint has an array of slots, which hold the foreign tables for which it is true.  A table may displace another.
 */
#include "source.h"

#include "miscadmin.h"

/* A row with this many cells more than its table has columns takes longer to walk than to seek in. */
#define MIN_UNDECLARED_CELLS_OF_WIDE_ROW	500

/* Slots of each hint.  It is prime, since the OIDs of tables are often equally spaced. */
#define NUM_SLOTS	509

static void
init_slots(void *slots)
{
	for (int i = 0; i < NUM_SLOTS; i++)
		pg_atomic_init_u64((pg_atomic_uint64 *) slots + i, 0);
}

/* Only wide rows are a fact about the table, and thus shared.  The other hints concern the session's statements. */
static pg_atomic_uint64 *
slot_of_table(Oid relid, HtableRowHint hint)
{
	static pg_atomic_uint64 *slots[HTABLE_NUM_ROW_HINTS];

	if (slots[hint] == NULL && hint == HTABLE_HINT_WIDE_ROWS && htable_enable_shared_cache)
		slots[hint] = compat_shared_segment("htable_fdw_wide_rows", sizeof(**slots) * NUM_SLOTS, init_slots);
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

void
htable_note_width_of_rows(const HtableScanDesc *desc)
{
	const rc_scanner_stats *stats = &desc->counters.stats;

	if (intVal(htable_plan_item(desc, HTABLE_PRIVATE_MARKER)) == HTABLE_MARKER_TIMES &&
		htable_qualifiers_of_columns(desc->mapping, desc->decoder->attnos) != NIL)
		htable_set_row_hint(desc->mapping->relid, HTABLE_HINT_LARGE_VALUES, true);
	if (stats->cells > stats->rows * (desc->mapping->natts + MIN_UNDECLARED_CELLS_OF_WIDE_ROW))
		htable_set_row_hint(desc->mapping->relid, HTABLE_HINT_WIDE_ROWS, true);
}
