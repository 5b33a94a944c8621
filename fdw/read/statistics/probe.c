/*
 * probe.c
 *		What region servers tell for statistics: sizes of regions, and a few rows
 *		of many ranges.
 *
 * Client objects are closed on every way out.  What HBase refuses is handed to
 * the caller, who knows whether an estimate or a command depends on it.
 */
#include "statistics.h"

#include <math.h>

#include "miscadmin.h"

#define MEGABYTE	(1024.0 * 1024.0)

/* ANALYZE asks at most so many servers for sizes. */
#define ANALYZE_SERVERS	64

/* Short reads on their way at a time. */
#define IN_FLIGHT	32

/* Per cell of a file besides family, qualifier and value: lengths, timestamp, type, MVCC. */
#define CELL_BYTES	21

/* HBase's default BLOCKSIZE.  Only users who may alter a table are shown the real one. */
#define BLOCK_BYTES	65536

/* ---- sizes ---- */

/*
 * A size in whole MB, cut off, is up to 1 MB greater.  HBase says 1 for the
 * smallest sizes too.
 */
static void
add_megabytes(HtableRegion *region, uint64 mb)
{
	if (mb > 1)
		region->least += mb * MEGABYTE;
	if (mb > 0)
		region->most += (mb + 1) * MEGABYTE;
}

/* Regions whose server did not tell are as large as the others. */
static void
guess_unknown(HtableRegion *regions, const rc_region_size *sizes, size_t n)
{
	double		least = 0;
	double		most = 0;
	size_t		known = 0;

	for (size_t i = 0; i < n; i++)
	{
		known += sizes[i].known;
		least += regions[i].least;
		most += regions[i].most;
	}
	for (size_t i = 0; i < n && known > 0; i++)
	{
		if (!sizes[i].known)
		{
			regions[i].least = least / known;
			regions[i].most = most / known;
		}
	}
}

static void
make_regions(const rc_table_sizes *sizes, HtableRegionSizes *result)
{
	HtableRegion *regions = palloc0(sizeof(HtableRegion) * sizes->n);
	double		known_bytes = 0;

	for (size_t i = 0; i < sizes->n; i++)
	{
		regions[i].start = htable_bytes_copy(sizes->regions[i].start);
		if (i > 0)
			regions[i - 1].end = regions[i].start;
		add_megabytes(&regions[i], sizes->regions[i].stored_mb);
		add_megabytes(&regions[i], sizes->regions[i].memory_mb);
	}
	guess_unknown(regions, sizes->regions, sizes->n);
	*result = (HtableRegionSizes) {regions, (int) sizes->n, (int) sizes->listed, 0, sizes->servers};
	for (size_t i = 0; i < sizes->n; i++)
	{
		result->largest = Max(result->largest, regions[i].most);
		regions[i].least *= sizes->regions[i].regions;
		regions[i].most *= sizes->regions[i].regions;
		regions[i].bytes = (regions[i].least + regions[i].most) / 2;
		known_bytes += sizes->regions[i].known ? regions[i].bytes : 0;
		result->files += sizes->regions[i].files * regions[i].bytes;
	}
	result->files /= Max(known_bytes, 1);
}

double
htable_probes_for_bytes(const HtableRegionSizes *all, double bytes)
{
	return all->files > 0 && bytes > 0 ? bytes / (all->files * BLOCK_BYTES) : INFINITY;
}

HtableRegion
htable_probe_own_size(const HtableMapping *mapping, const HtableRegionSizes *all)
{
	HtableRegion own = {0};
	rc_range	range;

	for (int i = 0; i < all->n; i++)
	{
		if (!htable_probe_range(mapping, &all->regions[i], &range))
			continue;
		own.least += all->regions[i].least;
		own.bytes += all->regions[i].bytes;
		own.most += all->regions[i].most;
	}
	return own;
}

rc_status
htable_probe_regions(HtableConnection *connection, const rc_sizing_request *request, HtableRegionSizes *regions, rc_error *err)
{
	rc_sizing  *sizing;
	const rc_table_sizes *sizes;
	rc_status	status = rc_sizing_open(htable_session_client(connection), request, &sizing, err);

	*regions = (HtableRegionSizes) {NULL};
	if (status != RC_OK)
		return status;
	PG_TRY();
	{
		while ((status = rc_sizing_read(sizing, &sizes, err)) == RC_INTERRUPTED)
			CHECK_FOR_INTERRUPTS();
		regions->listed = (int) sizes->listed;
		if (status == RC_OK)
			make_regions(sizes, regions);
	}
	PG_FINALLY();
	{
		rc_sizing_close(sizing);
	}
	PG_END_TRY();
	return status;
}

void
htable_probe_own_keys(const HtableMapping *mapping, rc_sizing_request *request)
{
	const HtableRangeSet *own = htable_ranges_prefix(mapping->key_prefix);

	request->start = own->ranges[0].lower;
	request->stop = htable_ranges_end(own);
}

HtableRegionSizes
htable_probe_regions_or_all(HtableConnection *connection, const HtableMapping *mapping)
{
	rc_sizing_request request = {htable_text_bytes(mapping->table_name),.servers = ANALYZE_SERVERS,.patience = HTABLE_ANALYZE_PATIENCE};
	HtableRegionSizes all;
	rc_status	status;
	rc_error	err;

	htable_session_set_deadline(connection);
	status = htable_probe_regions(connection, &request, &all, &err);
	/* A sample may have no region of a key prefix. */
	if (status == RC_OK && all.n > all.listed && mapping->key_prefix.len > 0)
	{
		htable_probe_own_keys(mapping, &request);
		status = htable_probe_regions(connection, &request, &all, &err);
	}
	if (status == RC_OK)
		return all;
	if (status == RC_TABLE_MISSING || status == RC_TABLE_DISABLED)
		htable_raise(connection, mapping->table_name, &err);
	all = (HtableRegionSizes) {palloc0(sizeof(HtableRegion)), 1, 1};
	all.regions->start = all.regions->end = (HtableBytes) {(const uint8_t *) "", 0};
	return all;
}

/* ---- rows ---- */

rc_status
htable_probe_rows(HtableConnection *connection, const rc_read *read, HtableProbeRow take,
				  void *arg, rc_scanner_stats *stats, rc_error *err)
{
	volatile bool cancelled = true;
	rc_probes  *probes;
	rc_status	status;

	status = rc_probes_open(htable_session_client(connection), read, IN_FLIGHT, &probes, err);
	if (status != RC_OK)
		return status;
	PG_TRY();
	{
		const rc_row *row;
		size_t		range;

		for (;;)
		{
			status = rc_probes_next(probes, &range, &row, err);
			if (status == RC_INTERRUPTED)
				CHECK_FOR_INTERRUPTS();
			else if (status != RC_OK || row == NULL || !take(arg, range, row))
				break;
		}
		cancelled = status != RC_OK;
	}
	PG_FINALLY();
	{
		rc_scanner_stats one;

		rc_probes_get_stats(probes, &one);
		htable_stats_add(stats, &one);
		rc_probes_close(probes, cancelled);
	}
	PG_END_TRY();
	return status;
}

double
htable_probe_bytes(const rc_row *row)
{
	double		bytes = 0;

	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		bytes += CELL_BYTES + cell->row.len + cell->family.len + cell->qualifier.len +
			cell->value.len;
	}
	return bytes;
}

/* Has a cell before the n-th, which is shown too, the same timestamp? */
static bool
is_same_version(const HtableMapping *mapping, const rc_row *row, size_t n)
{
	for (size_t i = 0; i < n; i++)
	{
		if (row->cells[i].timestamp == row->cells[n].timestamp && htable_cell_is_declared(mapping, &row->cells[i]))
			return true;
	}
	return false;
}

int
htable_probe_sql_rows(const HtableMapping *mapping, const rc_row *row)
{
	int			rows = 0;

	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];

		if (mapping->options->shape == HTABLE_SHAPE_VERSIONS)
			rows += htable_cell_is_declared(mapping, cell) && !is_same_version(mapping, row, i);
		else
			rows += htable_mapping_reads_family(mapping, cell->family);
	}
	return mapping->options->shape == HTABLE_SHAPE_ROW ? Min(rows, 1) : rows;
}

bool
htable_probe_range(const HtableMapping *mapping, const HtableRegion *region, rc_range *range)
{
	HtableRangeSet *mine = htable_ranges_prefix(mapping->key_prefix);
	HtableRangeSet *both = htable_ranges_intersect(mine,
												   htable_ranges_between(&region->start, true,
																		 region->end.len > 0 ? &region->end : NULL,
																		 false));

	if (both->nranges == 0)
		return false;
	range->start = both->ranges[0].lower;
	range->start_inclusive = both->ranges[0].lower_inclusive;
	range->stop = both->ranges[0].has_upper ? both->ranges[0].upper : (HtableBytes) {(const uint8_t *) "", 0};
	range->stop_inclusive = both->ranges[0].has_upper && both->ranges[0].upper_inclusive;
	return true;
}

HtableRegion *
htable_probe_cut_buckets(const HtableMapping *mapping, const HtableRegion *regions, int *n)
{
	HtableRegion *cut = palloc(sizeof(HtableRegion) * (*n + mapping->options->salt_buckets));
	int			ncut = 0;

	for (int i = 0; i < *n; i++)
	{
		const HtableRegion *region = &regions[i];
		int			first = region->start.len > 0 ? region->start.data[0] : 0;
		int			last = region->end.len > 0 ? region->end.data[0] - (region->end.len == 1) : UINT8_MAX;
		int			pieces;

		last = Max(Min(last, mapping->options->salt_buckets - 1), first);
		pieces = last - first + 1;
		for (int bucket = first; bucket <= last; bucket++)
		{
			HtableRegion *piece = &cut[ncut++];

			*piece = *region;
			piece->least /= pieces;
			piece->most /= pieces;
			piece->bytes /= pieces;
			if (bucket == first)
				continue;
			piece->start = htable_bytes_copy((HtableBytes) {(const uint8_t[1]) {(uint8_t) bucket}, 1});
			piece[-1].end = piece->start;
		}
	}
	*n = ncut;
	return cut;
}
