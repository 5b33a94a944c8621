/*
 * tablesize.c
 *		Sizes of tables, estimated without ANALYZE.
 *
 * Region servers tell how large the regions are, in whole MB; a few rows from
 * the beginning and the end of some regions tell how large a row is, where keys
 * begin and end, and of what bytes they are made.  Tables that are too small
 * for MB are counted, up to some thousand rows in their first regions.
 *
 * All reads are raw scans, whose limits also count deleted rows; an ordinary scan would pass over any number of them.
 * They take references in place of MOB values, which the sizes of regions omit, too.
 *
 * It is for estimates only, so its failure is no error.  What comes of it is
 * remembered in size_cache.c.
 */
#include "statistics.h"

#include <math.h>

/* Regions from whose beginnings rows are read, and so many rows of each. */
#define PEEK_REGIONS	3
#define PEEK_ROWS		16

/* Bytes after which fewer rows of a region are enough: between one and two HFile blocks. */
#define PEEK_BYTES		(96 * 1024)

/* Bytes of rows after which counting ends: what a region may hold that reports 1 MB. */
#define COUNTED_BYTES	(2 * 1024 * 1024)

/* Rows are counted in so many regions at most, and in fewer where each would take another connection. */
#define COUNTED_REGIONS	16
#define COUNTED_SERVERS	3

/* Keys of these that are kept. */
#define COUNTED_LANDMARKS	64

/* A question in progress. */
typedef struct Asking
{
	HtableConnection *connection;
	const HtableMapping *mapping;
	HtableTableSize *size;
	HtableRegion *regions;
	int			nregions;
	int			listed;			/* This and the next are as in HtableRegionSizes. */
	double		servers;
	int			patience;		/* Silent servers are skipped after so many ms; 0 means never. */
	bool		skipped;		/* Some ranges were not read. */
	rc_range	last_range;		/* These are the foreign table's keys in its last region. */
	rc_range   *ranges;			/* keys of the foreign table in the regions that are looked into */
	int		   *looked;			/* which regions these are */
	int			nranges;

	double		bytes_left;		/* The current read ends when it has received these. */

	/* seen so far */
	double		rows;
	double		sql_rows;
	double		bytes;
	double		deleted_rows;
	double		deleted_bytes;
	bool		has_large_rows; /* PEEK_BYTES have ended a read. */
	rc_column	small_family;	/* The declared family with the shortest value; unset if there is none. */
	size_t		shortest_value;
	HtableBytes *first;			/* of each range; NULL data: it has no rows */
	HtableBytes last;			/* of the last range, likewise */

	/* counting */
	HtableBytes *keys;
	int			nkeys;
	int			npassed;		/* Rows that were read, including deleted ones. */
	int			count_limit;
	bool		needs_all_cells;	/* The first cell of a row does not tell whether it is deleted, or how large. */
	bool		is_cut_short;	/* A limit has ended the count. */
} Asking;

/* ---- looking into regions ---- */

static void
init_read(const Asking *asking, rc_read *read)
{
	const HtableMapping *mapping = asking->mapping;

	memset(read, 0, sizeof(*read));
	read->table = htable_text_bytes(mapping->table_name);
	read->time_to = PG_INT64_MAX;
	read->max_versions = mapping->max_versions;
	read->raw = read->references = true;
	read->may_stop_early = true;
	read->cache_blocks = mapping->options->cache_blocks;
	read->ranges = asking->ranges;
	read->nranges = asking->nranges;
	read->patience = asking->patience;
	read->skips_silent = asking->patience > 0;
}

/* Which regions of the foreign table are looked into: at equal distances. */
static void
choose_ranges(Asking *asking)
{
	rc_range   *all = palloc(sizeof(rc_range) * asking->nregions);
	int		   *regions = palloc(sizeof(int) * asking->nregions);
	int			n = 0;
	int			middle;

	for (int i = 0; i < asking->nregions; i++)
	{
		if (htable_probe_range(asking->mapping, &asking->regions[i], &all[n]))
			regions[n++] = i;
		else
			asking->regions[i].least = asking->regions[i].most = asking->regions[i].bytes = 0;
	}
	asking->nranges = Min(n, PEEK_REGIONS);
	asking->ranges = palloc(sizeof(rc_range) * PEEK_REGIONS);
	asking->looked = palloc(sizeof(int) * PEEK_REGIONS);
	for (int i = 0; i < asking->nranges; i++)
	{
		/* the first one and the last one are among them */
		int			at = asking->nranges > 1 ? (int) ((int64) i * (n - 1) / (asking->nranges - 1)) : 0;

		asking->ranges[i] = all[at];
		asking->looked[i] = regions[at];
	}
	if (n > 0)
		asking->last_range = all[n - 1];
	/* Each place in a sample costs a lookup, and where regions are nearly empty a call for each of them. */
	if (n > asking->listed)
	{
		middle = (asking->listed + n) / 2;
		if (asking->regions[regions[middle]].least == 0)
			middle = asking->listed / 2;
		asking->nranges = middle > 0 ? 2 : 1;
		asking->ranges[1] = all[middle];
		asking->looked[1] = regions[middle];
	}
	asking->first = palloc0(sizeof(HtableBytes) * PEEK_REGIONS);
}

/* Of salted keys what is behind the salt, as in the ranges that are to be estimated. */
static HtableBytes
key_of(Asking *asking, const rc_row *row)
{
	HtableBytes key = htable_salt_skip(asking->mapping, row->key);

	htable_keyspace_learn(asking->size->space, key);
	return htable_bytes_copy(key);
}

/* Returns the cells of a raw row that no delete marker hides.  Markers precede the cells that they hide. */
static rc_row
visible_cells(const Asking *asking, const rc_row *raw)
{
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * raw->ncells, MCXT_ALLOC_HUGE);
	rc_row		row = {.key = raw->key,.cells = cells};
	int64		family_deleted = -1;
	int64		column_deleted = -1;

	for (const rc_cell *cell = raw->cells; cell < raw->cells + raw->ncells; cell++)
	{
		if (cell == raw->cells || !rc_bytes_equal(cell[-1].family, cell->family))
			family_deleted = column_deleted = -1;
		else if (!rc_bytes_equal(cell[-1].qualifier, cell->qualifier))
			column_deleted = -1;
		if (asking->mapping->options->raw ||
			(cell->type == RC_CELL_PUT && (int64) cell->timestamp > Max(family_deleted, column_deleted)))
			cells[row.ncells++] = *cell;
		else if (cell->type == RC_CELL_DELETE_FAMILY)
			family_deleted = Max(family_deleted, (int64) cell->timestamp);
		else if (cell->type == RC_CELL_DELETE_COLUMN)
			column_deleted = Max(column_deleted, (int64) cell->timestamp);
	}
	return row;
}

static bool
measure_row(void *arg, size_t range, const rc_row *raw)
{
	Asking	   *asking = arg;
	HtableBytes key = key_of(asking, raw);
	rc_row		row = visible_cells(asking, raw);

	if (asking->first[range].data == NULL)
		asking->first[range] = key;
	htable_family_sizes_add(&asking->size->families, &row);
	asking->rows += row.ncells > 0;
	asking->sql_rows += htable_probe_sql_rows(asking->mapping, &row);
	asking->bytes += htable_probe_bytes(&row);
	asking->deleted_rows += row.ncells == 0;
	asking->deleted_bytes += row.ncells == 0 ? htable_probe_bytes(raw) : 0;
	for (const rc_cell *cell = row.cells; cell < row.cells + row.ncells; cell++)
	{
		if (cell->value.len >= asking->shortest_value || !htable_mapping_reads_family(asking->mapping, cell->family))
			continue;
		asking->small_family = (rc_column) {htable_bytes_copy(cell->family), {NULL, 0}, true};
		asking->shortest_value = cell->value.len;
	}
	pfree((void *) row.cells);
	/* One large row may be an exception. */
	asking->bytes_left -= Min(htable_probe_bytes(raw), PEEK_BYTES / 2);
	asking->has_large_rows |= asking->bytes_left <= 0;
	return asking->bytes_left > 0;
}

static bool
measure_row_of_later_range(void *arg, size_t range, const rc_row *raw)
{
	return measure_row(arg, range + 1, raw);
}

/* Measures some rows of n ranges: of the first, or of those from the second on. */
static rc_status
peek(Asking *asking, rc_read *read, const rc_range *ranges, int n, rc_error *err)
{
	rc_scanner_stats stats = {0};
	rc_status	status;

	read->ranges = ranges;
	read->nranges = n;
	read->limit = PEEK_ROWS;
	read->fetch_bytes = PEEK_BYTES;
	asking->bytes_left = n * PEEK_BYTES;
	status = htable_probe_rows(asking->connection, read,
							   ranges == asking->ranges + 1 ? measure_row_of_later_range : measure_row,
							   asking, &stats, err);
	asking->skipped |= stats.skipped > 0 || asking->has_large_rows;
	return status;
}

/* Finds the size of a row, and the first keys of the ranges.  If rows are large, the first range is enough. */
static rc_status
measure_rows(Asking *asking, rc_error *err)
{
	rc_read		read;
	rc_status	status;

	init_read(asking, &read);
	asking->shortest_value = SIZE_MAX;
	status = peek(asking, &read, asking->ranges, 1, err);
	if (status == RC_OK && asking->nranges > 1 && !asking->has_large_rows)
		status = peek(asking, &read, asking->ranges + 1, asking->nranges - 1, err);
	if (status == RC_OK && asking->rows == 0 && asking->deleted_rows > 0 && !asking->has_large_rows)
	{
		HtableBytes first = asking->first[0];

		/* A queue has its rows at the end, and only markers may be left of the others. */
		read.reversed = true;
		status = peek(asking, &read, &asking->last_range, 1, err);
		asking->first[0] = first;
	}
	/* Without any row there is no estimate, so the rest of the time is for these. */
	if (status == RC_OK && asking->skipped && asking->rows + asking->deleted_rows == 0)
	{
		read.patience = 0;
		read.skips_silent = false;
		status = peek(asking, &read, asking->ranges, asking->nranges, err);
	}
	asking->size->bytes = asking->rows > 0 ? asking->bytes / asking->rows :
		asking->deleted_rows > 0 ? asking->deleted_bytes / asking->deleted_rows : 1;
	asking->size->sql_rows = asking->rows > 0 ? asking->sql_rows / asking->rows : 1;
	asking->size->was_costly = asking->has_large_rows;
	return status;
}

static bool
take_last(void *arg, size_t range, const rc_row *row)
{
	Asking	   *asking = arg;

	asking->last = key_of(asking, row);
	return true;
}

/* The keys alone, of rows that the foreign table has. */
static void
init_key_read(const Asking *asking, rc_read *read)
{
	init_read(asking, read);
	read->max_versions = 1;
	htable_columnset_select_families(read, htable_declared_families(asking->mapping));
	read->filter = htable_fetch_key_filter(asking->connection);
}

static bool
take_key(void *arg, size_t range, const rc_row *raw)
{
	Asking	   *asking = arg;
	rc_row		row = visible_cells(asking, raw);

	pfree((void *) row.cells);
	if (row.ncells == 0 && !asking->needs_all_cells)
	{
		asking->needs_all_cells = true;
		return false;
	}
	asking->bytes_left -= htable_probe_bytes(raw);
	asking->is_cut_short = ++asking->npassed == asking->count_limit || asking->bytes_left <= 0;
	/* The uncounted rows begin at the last key, even if it is deleted. */
	if (row.ncells > 0 || asking->is_cut_short)
		asking->keys[asking->nkeys++] = key_of(asking, raw);
	return !asking->is_cut_short;
}

/* Collects the keys of at most `limit` rows of the range. */
static rc_status
count_keys(Asking *asking, const rc_range *range, double limit, rc_scanner_stats *stats, rc_error *err)
{
	bool		all_cells = asking->needs_all_cells;
	rc_read		read;
	rc_status	status;

	init_key_read(asking, &read);
	read.ranges = range;
	read.nranges = 1;
	read.limit = asking->count_limit = (int) ceil(limit);
	if (all_cells)
	{
		read.filter.len = 0;
		read.fetch_bytes = COUNTED_BYTES / 4;
	}
	asking->keys = palloc_array(HtableBytes, asking->count_limit);
	asking->nkeys = asking->npassed = 0;
	asking->bytes_left = limit < HTABLE_COUNTED_ROWS ?
		Min(COUNTED_BYTES, PEEK_BYTES + 2 * limit * asking->size->bytes) : COUNTED_BYTES;
	status = htable_probe_rows(asking->connection, &read, take_key, asking, stats, err);
	asking->size->was_costly = asking->npassed > HTABLE_SHORT_READ || asking->is_cut_short;
	if (status == RC_OK && asking->needs_all_cells != all_cells)
		return count_keys(asking, range, limit, stats, err);
	return status;
}

/* The last key of the last region; of the inner ones it is known where they end. */
static rc_status
read_last(Asking *asking, rc_scanner_stats *stats, rc_error *err)
{
	rc_read		read;

	init_key_read(asking, &read);
	read.ranges = &asking->last_range;
	read.nranges = 1;
	if (asking->has_large_rows && asking->small_family.family.len > 0)
	{
		read.columns = &asking->small_family;
		read.ncolumns = 1;
	}
	read.limit = 1;
	read.reversed = true;
	return htable_probe_rows(asking->connection, &read, take_last, asking, stats, err);
}

/* ---- putting it together ---- */

static void
add_landmark(HtableTableSize *size, HtableBytes key, double rows)
{
	HtableLandmark *last = size->nlandmarks > 0 ? &size->landmarks[size->nlandmarks - 1] : NULL;

	/* what moved while it was looked at is left out */
	if (last != NULL && htable_bytes_compare(last->key, key) >= 0)
	{
		last->rows = Max(last->rows, rows);
		return;
	}
	size->landmarks[size->nlandmarks++] = (HtableLandmark) {key, rows};
}

/* Every so many of the counted keys is a landmark, and the last. */
static void
landmarks_of_keys(Asking *asking)
{
	HtableTableSize *size = asking->size;
	int			step = Max(asking->nkeys / COUNTED_LANDMARKS, 1);

	/* buckets came one after the other */
	if (asking->mapping->options->salt_buckets > 0)
		qsort(asking->keys, asking->nkeys, sizeof(HtableBytes), htable_bytes_order);
	size->landmarks = palloc(sizeof(HtableLandmark) *
							 (asking->nkeys / step + asking->nregions + 3));
	for (int i = 0; i < asking->nkeys; i += step)
		add_landmark(size, asking->keys[i], i);
	if (asking->nkeys > 0)
		add_landmark(size, asking->keys[asking->nkeys - 1], asking->nkeys);
	size->keys = asking->nkeys;
}

/* Behind the counted keys are so many more, in regions that may be alike. */
static void
landmarks_behind_keys(Asking *asking, double more)
{
	HtableTableSize *size = asking->size;
	HtableBytes counted = asking->keys[asking->nkeys - 1];
	double		left = 0;
	double		passed = 0;

	for (int i = 0; i < asking->nregions; i++)
	{
		HtableRegion *region = &asking->regions[i];

		/* it ends before */
		if (region->end.len > 0 && htable_bytes_compare(region->end, counted) <= 0)
			region->most = 0;
		left += region->most;
	}
	for (int i = 0; i < asking->nregions && left > 0; i++)
	{
		HtableRegion *region = &asking->regions[i];

		if (region->most > 0 && htable_bytes_compare(region->start, counted) > 0)
			add_landmark(size, region->start, asking->nkeys + more * passed / left);
		passed += region->most;
	}
	size->keys = asking->nkeys + more;
	if (asking->last.data != NULL)
		add_landmark(size, asking->last, size->keys);
}

/*
 * The same of salted keys: the buckets that were counted have their part of any
 * range of keys, as the others have.
 */
static void
landmarks_of_more_keys(Asking *asking, double more)
{
	HtableTableSize *size = asking->size;

	size->keys = asking->nkeys + more;
	for (int i = 0; i < size->nlandmarks; i++)
		size->landmarks[i].rows *= size->keys / asking->nkeys;
}

/* And without counting: the regions of the first bucket tell how all buckets are divided. */
static void
landmarks_of_bucket(Asking *asking)
{
	HtableTableSize *size = asking->size;
	double		all = 0;
	double		bucket = 0;
	double		passed = 0;
	int			n = 0;

	for (int i = 0; i < asking->nregions; i++)
	{
		const HtableRegion *region = &asking->regions[i];

		all += region->bytes;
		if (region->start.len > 0 && region->start.data[0] > 0)
			continue;
		bucket += region->bytes;
		n++;
	}
	size->keys = all / size->bytes;
	size->landmarks = palloc(sizeof(HtableLandmark) * (n + 2));
	if (asking->first[0].data != NULL)
		add_landmark(size, asking->first[0], 0);
	for (int i = 0; i < n; i++)
	{
		const HtableRegion *region = &asking->regions[i];

		if (region->start.len > 1 && bucket > 0)
			add_landmark(size, htable_salt_skip(asking->mapping, region->start),
						 size->keys * passed / bucket);
		passed += region->bytes;
	}
	if (asking->last.data != NULL)
		add_landmark(size, asking->last, size->keys);
}

/* Where regions begin and end, in keys if they were looked into, and in rows by their bytes. */
static void
landmarks_of_regions(Asking *asking)
{
	HtableTableSize *size = asking->size;
	int			at = 0;
	double		rows = 0;

	size->landmarks = palloc(sizeof(HtableLandmark) * (asking->nregions * 2 + 2));
	for (int i = 0; i < asking->nregions; i++)
	{
		HtableRegion *region = &asking->regions[i];
		double		here = region->bytes / size->bytes;
		bool		looked = at < asking->nranges && asking->looked[at] == i;

		if (region->bytes == 0)
		{
			at += looked;
			continue;
		}
		if (looked && asking->first[at].data != NULL)
			add_landmark(size, asking->first[at], rows);
		else if (region->start.len > 0 && (!looked || asking->skipped))
			add_landmark(size, region->start, rows);
		rows += here;
		at += looked;
	}
	size->keys = rows;
	if (asking->last.data != NULL)
		add_landmark(size, asking->last, rows);
}

static void
sum_bytes(const Asking *asking, double *least, double *most)
{
	*least = *most = 0;
	for (int i = 0; i < asking->nregions; i++)
	{
		*least += asking->regions[i].least;
		*most += asking->regions[i].most;
	}
}

/*
 * Finds the regions whose rows are counted, and returns what part of the bytes they may have.  They begin with the
 * first that is not empty.
 */
static double
choose_counted(const Asking *asking, double most, HtableRegion *counted)
{
	const HtableRegion *regions = asking->regions;
	int			n = asking->servers > COUNTED_REGIONS / 2 ? COUNTED_SERVERS : COUNTED_REGIONS;
	int			first = 0;
	double		bytes = 0;

	if (asking->nregions <= n)
		return 1;
	while (first + n < asking->listed && regions[first].most == 0)
		first++;
	for (int i = first; i < first + n; i++)
		bytes += regions[i].most;
	counted->start = regions[first].start;
	counted->end = regions[first + n - 1].end;
	return bytes / most;
}

static double
countable_rows(const Asking *asking)
{
	return asking->has_large_rows ? 0 : Min(HTABLE_COUNTED_ROWS, COUNTED_BYTES / asking->size->bytes);
}

/*
 * What region servers call small may have a few rows or many: counts them, not
 * for long.  More than are counted: something between that and what there may be.
 */
static rc_status
count_small(Asking *asking, double least, double most, rc_error *err)
{
	rc_scanner_stats stats = {0};
	HtableRegion all = {{(const uint8_t *) "", 0}, {(const uint8_t *) "", 0}};
	rc_range	range;
	rc_status	status;
	double		part = choose_counted(asking, most, &all);
	double		counted;
	double		more;

	if (!htable_probe_range(asking->mapping, &all, &range))
		return RC_OK;
	/* Large first rows may be exceptions, so the bytes that the count receives limit it instead of their number. */
	asking->needs_all_cells = asking->deleted_rows > 0 || countable_rows(asking) < HTABLE_COUNTED_ROWS;
	status = count_keys(asking, &range, HTABLE_COUNTED_ROWS, &stats, err);
	if (status != RC_OK)
		return status;
	landmarks_of_keys(asking);
	/* Without a key nothing is known but the bytes. */
	if (asking->nkeys == 0 && (part < 1 || stats.skipped > 0))
		asking->size->keys = sqrt(Max(least, asking->size->bytes) * most) / asking->size->bytes;
	if (asking->nkeys == 0 || (!asking->is_cut_short && part >= 1))
		return RC_OK;
	status = read_last(asking, &stats, err);
	if (status != RC_OK)
		return status;
	counted = (asking->is_cut_short ? asking->npassed : asking->nkeys) * asking->size->bytes;
	/* Regions that were counted to their ends tell how full the others are. */
	if (!asking->is_cut_short && part > 0)
		least = most = Max(least, counted / part);
	least = Max(least, counted);
	most = Max(most, least);
	more = (sqrt(least * most) - counted) / asking->size->bytes;
	if (asking->mapping->options->salt_buckets > 0)
		landmarks_of_more_keys(asking, more);
	else
		landmarks_behind_keys(asking, more);
	return RC_OK;
}

static rc_status
ask(Asking *asking, double reltuples, rc_error *err)
{
	HtableRegion all = {{(const uint8_t *) "", 0}, {(const uint8_t *) "", 0}};
	double		grown = HTABLE_MIN_GROWTH_FACTOR * reltuples;
	rc_scanner_stats stats = {0};
	rc_range	range;
	rc_status	status;
	double		least;
	double		most;

	choose_ranges(asking);
	if (asking->nranges == 0)
		return RC_OK;
	status = measure_rows(asking, err);
	if (status != RC_OK)
		return status;
	sum_bytes(asking, &least, &most);
	if (most > 4 * least)
		return count_small(asking, least, most, err);
	/* Overwritten cells fill regions, too.  Only a count tells whether a table of few rows has grown. */
	if (reltuples > 0 && reltuples < countable_rows(asking) && most > grown * asking->size->bytes &&
		asking->deleted_rows < PEEK_ROWS && choose_counted(asking, most, &all) >= 1 &&
		htable_probe_range(asking->mapping, &all, &range))
	{
		asking->needs_all_cells = true;
		status = count_keys(asking, &range, Min(grown + PEEK_ROWS, countable_rows(asking)), &stats, err);
		if (status != RC_OK || (!asking->is_cut_short && stats.skipped == 0))
		{
			landmarks_of_keys(asking);
			return status;
		}
	}
	status = read_last(asking, &stats, err);
	if (status != RC_OK)
		return status;
	if (asking->mapping->options->salt_buckets > 0)
		landmarks_of_bucket(asking);
	else
		landmarks_of_regions(asking);
	return RC_OK;
}

/* ---- the question ---- */

rc_status
htable_tablesize_ask(HtableConnection *connection, const HtableMapping *mapping,
					 const HtableRegionSizes *all, double reltuples, int patience, HtableTableSize **size,
					 rc_error *err)
{
	Asking	   *asking = palloc0(sizeof(Asking));
	const HtableRegion *regions = all->regions;
	int			nregions = all->n;

	*size = palloc0(sizeof(HtableTableSize));
	(*size)->space = palloc0(sizeof(HtableKeySpace));
	(*size)->sql_rows = 1;
	asking->connection = connection;
	asking->mapping = mapping;
	asking->size = *size;
	asking->regions = palloc(sizeof(HtableRegion) * Max(nregions, 1));
	asking->nregions = nregions;
	asking->listed = all->listed;
	asking->servers = all->servers;
	asking->patience = all->servers > 1 ? patience : 0;
	for (int i = 0; i < nregions; i++)
	{
		asking->regions[i] = regions[i];
		asking->regions[i].start = htable_bytes_copy(regions[i].start);
		asking->regions[i].end = htable_bytes_copy(regions[i].end);
	}
	return ask(asking, reltuples, err);
}

/* ---- from statistics ---- */

HtableTableSize *
htable_tablesize_of_keys(HtableBytes *keys, int n, double rows)
{
	HtableTableSize *size = palloc0(sizeof(HtableTableSize));

	size->keys = rows;
	size->sql_rows = 1;
	size->space = palloc0(sizeof(HtableKeySpace));
	size->landmarks = palloc(sizeof(HtableLandmark) * n);
	qsort(keys, n, sizeof(HtableBytes), htable_bytes_order);
	for (int i = 0; i < n; i++)
	{
		add_landmark(size, keys[i], rows * i / (n - 1));
		htable_keyspace_learn(size->space, keys[i]);
	}
	return size;
}

/* ---- using it ---- */

/* Rows with keys below this one. */
static double
rows_below(const HtableTableSize *size, HtableBytes key)
{
	/* the first landmark above the key */
	int			low = HTABLE_COUNT_BELOW(size->landmarks, size->nlandmarks, HtableLandmark, key, key, true);
	const HtableLandmark *a;
	const HtableLandmark *b;
	HtableKeySpan span;

	if (low == 0)
		return 0;
	if (low == size->nlandmarks)
		return size->keys;
	a = &size->landmarks[low - 1];
	b = &size->landmarks[low];
	span.lower = a->key;
	span.upper = b->key;
	return a->rows + (b->rows - a->rows) * htable_keyspace_part(size->space, span, key);
}

double
htable_tablesize_part(const HtableTableSize *size, const HtableRangeSet *ranges, double total)
{
	double		rows = 0;

	if (size->keys <= 0 || size->nlandmarks == 0)
		return 1;
	for (int i = 0; i < ranges->nranges; i++)
	{
		const HtableRange *range = &ranges->ranges[i];
		double		some;

		if (htable_range_is_point(range))
			some = 0;
		else
			some = (range->has_upper ? rows_below(size, range->upper) : size->keys) -
				rows_below(size, range->lower);
		/* a range that is asked for is likely to hold a row */
		rows += Max(some, size->keys / total);
	}
	return Min(rows / size->keys, 1);
}

HtableTableSize *
htable_tablesize_below(const HtableTableSize *size, HtableBytes prefix)
{
	HtableRange *range = &htable_ranges_prefix(prefix)->ranges[0];
	HtableTableSize *below = palloc(sizeof(HtableTableSize));
	double		first = rows_below(size, range->lower);
	double		last = range->has_upper ? rows_below(size, range->upper) : size->keys;

	*below = *size;
	if (prefix.len == 0 || size->nlandmarks == 0)
		return below;
	below->keys = Max(last - first, 0);
	below->nlandmarks = 0;
	below->landmarks = palloc(sizeof(HtableLandmark) * (size->nlandmarks + 2));
	add_landmark(below, range->lower, 0);
	for (int i = 0; i < size->nlandmarks; i++)
	{
		HtableLandmark *landmark = &size->landmarks[i];

		if (htable_bytes_compare(landmark->key, range->lower) > 0 &&
			(!range->has_upper || htable_bytes_compare(landmark->key, range->upper) < 0))
			add_landmark(below, landmark->key, landmark->rows - first);
	}
	if (range->has_upper)
		add_landmark(below, range->upper, below->keys);
	return below;
}

double
htable_tablesize_key_distances(const HtableTableSize *size, const HtableMapping *mapping, const rc_read *read,
							   float *distances)
{
	HtableTableSize widened = *size;
	double		bytes = 0;
	double		previous = 0;

	/* The largest family decides, since each has its own blocks. */
	for (size_t i = 0; i < read->ncolumns; i++)
		bytes = Max(bytes, htable_tablesize_family_bytes(size, read->columns[i].family));
	if (bytes == 0)
		bytes = Max(size->bytes, 1);
	/* Keys with bytes that the few sampled keys lack would all seem to be in one place. */
	widened.space = memcpy(palloc(sizeof(HtableKeySpace)), size->space, sizeof(HtableKeySpace));
	for (size_t i = 0; i < read->nranges; i++)
		htable_keyspace_learn(widened.space, htable_salt_skip(mapping, read->ranges[i].start));
	for (size_t i = 0; i < read->nranges; i++)
	{
		double		rows = size->nlandmarks == 0 ? size->keys * (double) (i + 1) / (double) read->nranges :
			rows_below(&widened, htable_salt_skip(mapping, read->ranges[i].start)) /
			Max(mapping->options->salt_buckets, 1);

		/* Any number of deleted rows may precede the first row, as in a queue. */
		distances[i] = rows == 0 && size->keys > 0 ? INFINITY : (float) (Max(rows - previous, 0) * bytes);
		previous = rows;
	}
	pfree(widened.space);
	return bytes;
}
