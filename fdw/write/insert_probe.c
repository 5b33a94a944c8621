/*
 * insert_probe.c
 *		What HBase has of rows that are to be inserted: whether they are there,
 *		by whichever program they came, and what delete markers they have, which
 *		would hide a cell with an older timestamp.
 *
 * Markers are shown to raw reads only, and such a read shows what they hide,
 * too.  Of each column the newest entry decides; where a marker may hide
 * single versions only, the row is read once more as HBase shows it.  So it is
 * where rows end by the option row_ttl: what is left of one that has ended is
 * deleted when the key is inserted anew.
 *
 * HBase gives a put the server's time, so a marker may hide a put in the
 * millisecond of a delete, or for years when it is from the future.  A row that
 * has a marker is therefore put with a later time, given here.  All others leave
 * the time to the server, whose clock other writers share.
 */
#include "insert_common.h"

typedef struct Probe
{
	const HtableModify *modify;
	const HtableRows *rows;
	const HtableEncoder *encoder;
	HtableKnown *known;
	int		   *unclear;		/* places of rows to be read once more */
	int			nunclear;
} Probe;

/* ---- reading rows by their keys ---- */

/* Places among the keys that are read, as places of the batch. */
typedef struct Places
{
	const int  *order;
	HtableTakeRow take;
	void	   *ctx;
} Places;

static void
take_place(void *ctx, int place, const rc_row *row)
{
	const Places *places = ctx;

	places->take(places->ctx, places->order[place], row);
}

static void
look_up(HtableModify *modify, const HtableRows *rows, const int *order, int n, bool raw,
		int max_versions, HtableTakeRow take, void *ctx)
{
	const HtableMapping *mapping = modify->mapping;
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * Max(n, 1));
	Places		places = {order, take, ctx};
	HtableGet	get = {
		.connection = htable_sender_connection(modify->sender),
		.table_name = mapping->table_name,
		.families = mapping->families,
		.nfamilies = mapping->nfamilies,
		.keys = keys,
		.nkeys = n,
		.raw = raw,
		.max_versions = max_versions,
		.no_values = true,
		.cache_blocks = mapping->options->cache_blocks,
		.options = mapping->options,
		.take = take_place,
		.ctx = &places
	};

	for (int i = 0; i < n; i++)
		keys[i] = rows->rows[order[i]].key;
	htable_rows_get(&get, &modify->probed);
}

/* ---- what a raw row says ---- */

static bool
is_new_column(const rc_row *row, size_t i)
{
	return i == 0 || !rc_bytes_equal(row->cells[i].qualifier, row->cells[i - 1].qualifier) ||
		!rc_bytes_equal(row->cells[i].family, row->cells[i - 1].family);
}

/* Is a cell of the row surely to be seen? */
static bool
has_visible_cell(const rc_row *raw, bool *unclear)
{
	rc_row		visible;
	int64		ignored;

	htable_arena_check(rc_netrow_visible(&htable_arena, raw, &visible, &ignored, unclear));
	return visible.ncells > 0 && !*unclear;
}

static void
find_newest(const rc_row *row, HtableKnown *known)
{
	for (size_t i = 0; i < row->ncells; i++)
	{
		int64		time = (int64) row->cells[i].timestamp;

		known->newest = Max(known->newest, time);
		if (row->cells[i].type != RC_CELL_PUT)
			known->newest_marker = Max(known->newest_marker, time);
	}
}

/* Markers for the columns that the row to be written removes. */
static void
collect_deletes(const Probe *probe, int place, const rc_row *row)
{
	HtableKnown *known = &probe->known[place];

	known->deletes = palloc(sizeof(rc_cell) * row->ncells);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		rc_cell    *delete = &known->deletes[known->ndeletes];

		if (!is_new_column(row, i) || cell->type == RC_CELL_DELETE_COLUMN ||
			cell->type == RC_CELL_DELETE_FAMILY || cell->type == RC_CELL_DELETE_FAMILY_VERSION ||
			!htable_encoder_removes(probe->encoder, &probe->rows->rows[place], cell))
			continue;
		memset(delete, 0, sizeof(*delete));
		delete->family = htable_bytes_copy(cell->family);
		delete->qualifier = htable_bytes_copy(cell->qualifier);
		delete->timestamp = cell->timestamp;
		delete->type = RC_CELL_DELETE_COLUMN;
		known->ndeletes++;
	}
}

/* A marker for each family of a row that has ended. */
static void
delete_ended(HtableKnown *known, const rc_row *row)
{
	known->deletes = palloc0(sizeof(rc_cell) * row->ncells);
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		rc_cell    *marker = &known->deletes[Max(known->ndeletes - 1, 0)];

		if (known->ndeletes == 0 || !rc_bytes_equal(marker->family, cell->family))
		{
			marker = &known->deletes[known->ndeletes++];
			marker->family = htable_bytes_copy(cell->family);
			marker->type = RC_CELL_DELETE_FAMILY;
		}
		marker->timestamp = Max(marker->timestamp, cell->timestamp);
		known->newest_marker = Max(known->newest_marker, (int64) cell->timestamp);
	}
}

static void
take_raw(void *ctx, int place, const rc_row *row)
{
	Probe	   *probe = ctx;
	bool		unclear;
	bool		may_have_ended = probe->modify->mapping->row_ttl > 0 && probe->encoder == NULL;

	probe->known[place].exists = has_visible_cell(row, &unclear);
	if (may_have_ended && probe->known[place].exists)
	{
		probe->known[place].exists = false;
		unclear = true;
	}
	find_newest(row, &probe->known[place]);
	if (unclear && !probe->known[place].exists)
		probe->unclear[probe->nunclear++] = place;
	if (probe->encoder != NULL)
		collect_deletes(probe, place, row);
}

static void
take_shown(void *ctx, int place, const rc_row *row)
{
	Probe	   *probe = ctx;
	const HtableMapping *mapping = probe->modify->mapping;

	if (mapping->row_ttl > 0 && htable_row_has_ended(mapping, row, htable_row_now(PG_INT64_MAX)))
		delete_ended(&probe->known[place], row);
	else
		probe->known[place].exists = true;
}

void
htable_insert_probe(HtableModify *modify, const HtableRows *rows, const int *order, int n,
					const HtableEncoder *encoder, HtableKnown *known)
{
	Probe		probe = {modify, rows, encoder, known};

	probe.unclear = palloc(sizeof(int) * Max(n, 1));
	for (int i = 0; i < n; i++)
		known[order[i]] = (HtableKnown) {false, -1, -1, NULL, 0};
	look_up(modify, rows, order, n, true, 1, take_raw, &probe);
	look_up(modify, rows, probe.unclear, probe.nunclear, false, 1, take_shown, &probe);
}

void
htable_insert_look_up(HtableModify *modify, const HtableRows *rows, const int *order, int n,
					  HtableTakeRow take, void *ctx)
{
	look_up(modify, rows, order, n, true, RC_ALL_VERSIONS, take, ctx);
}
