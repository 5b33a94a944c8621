/*
 * readspec.c
 *		A private copy of an rc_read, with the parts that requests are made of.
 *
 * Ranges that cannot hold a row are left out here, and keys longer than HBase
 * allows are replaced by what is the same for all keys it can have, so that
 * nobody further down has to think of them.
 */
#include "readspec.h"

#include <string.h>

#include "regionclient/store/store.h"
#include "regionclient/wire/cells.h"
#include "regionclient/wire/tablename.h"

/* Smallest block of memory. */
#define BLOCK			((size_t) 4096)

/* Memory that is given out piece by piece and freed as a whole. */
typedef struct rc_memory
{
	struct rc_memory *next;
	size_t		used;
	size_t		size;
	uint64_t	data[];			/* aligned for all */
} rc_memory;

/* Zeroed; NULL when out of memory. */
static void *
take(rc_readspec *spec, size_t size)
{
	rc_memory  *m = spec->memory;
	void	   *ptr;

	size = (size + 7) & ~(size_t) 7;
	if (m == NULL || m->size - m->used < size)
	{
		size_t		block = size > BLOCK ? size : BLOCK;

		m = rc_client_alloc(spec->client, sizeof(rc_memory) + block);
		if (m == NULL)
			return NULL;
		m->size = block;
		m->next = spec->memory;
		spec->memory = m;
	}
	ptr = (uint8_t *) m->data + m->used;
	m->used += size;
	return ptr;
}

static bool
take_copy(rc_readspec *spec, rc_bytes in, rc_bytes *out)
{
	uint8_t    *copy = take(spec, in.len + 1);

	if (copy == NULL)
		return false;
	*out = rc_bytes_place(&copy, in);
	return true;
}

/* ----- the table's name ----- */

/* TableName allows letters, digits, "_-." and one colon; we refuse what would break a key of hbase:meta. */
static bool
legal_table(rc_bytes name)
{
	size_t		colons = 0;

	for (size_t i = 0; i < name.len; i++)
	{
		if (name.data[i] <= ' ' || name.data[i] == ',' || name.data[i] == '/')
			return false;
		colons += name.data[i] == ':';
	}
	return name.len > 0 && name.len < 1000 && colons <= 1;
}

static rc_status
copy_table(rc_readspec *spec, rc_bytes name, rc_error *err)
{
	if (!legal_table(name))
		return rc_error_set(err, RC_INVALID, "invalid HBase table name \"%.*s\"",
							(int) (name.len < 200 ? name.len : 200), (const char *) name.data);
	name = rc_table_name_bare(name);
	spec->meta = rc_bytes_equal(name, rc_bytes_cstr(RC_META_TABLE));
	return take_copy(spec, name, &spec->table) ? RC_OK : rc_no_memory(err);
}

/* ----- columns: grouped by family, as the messages have them ----- */

static Htable__Wire__Column *
family_find(rc_readspec *spec, rc_bytes family)
{
	for (size_t i = 0; i < spec->ncolumns; i++)
	{
		const ProtobufCBinaryData *f = &spec->columns[i]->family;

		if (rc_bytes_equal(rc_bytes_of(f->data, f->len), family))
			return spec->columns[i];
	}
	return NULL;
}

static Htable__Wire__Column *
family_add(rc_readspec *spec, rc_bytes family, size_t max_qualifiers)
{
	Htable__Wire__Column *column = take(spec, sizeof(Htable__Wire__Column));
	rc_bytes	copy;

	if (column == NULL || !take_copy(spec, family, &copy))
		return NULL;
	htable__wire__column__init(column);
	column->family = rc_binary_data(copy);
	column->qualifier = take(spec, max_qualifiers * sizeof(ProtobufCBinaryData));
	if (column->qualifier == NULL)
		return NULL;
	spec->columns[spec->ncolumns++] = column;
	return column;
}

/* Does somebody want the whole of this family? */
static bool
wants_all(const rc_read *read, rc_bytes family)
{
	for (size_t i = 0; i < read->ncolumns; i++)
		if (read->columns[i].any_qualifier && rc_bytes_equal(read->columns[i].family, family))
			return true;
	return false;
}

static size_t
count_qualifiers(const rc_read *read, rc_bytes family)
{
	size_t		n = 0;

	for (size_t i = 0; i < read->ncolumns; i++)
		n += rc_bytes_equal(read->columns[i].family, family);
	return n;
}

static bool
copy_columns(rc_readspec *spec, const rc_read *read)
{
	spec->columns = take(spec, read->ncolumns * sizeof(Htable__Wire__Column *) + 1);
	if (spec->columns == NULL)
		return false;
	for (size_t i = 0; i < read->ncolumns; i++)
	{
		const rc_column *c = &read->columns[i];
		Htable__Wire__Column *column = family_find(spec, c->family);
		rc_bytes	qualifier;

		if (column == NULL)
			column = family_add(spec, c->family, count_qualifiers(read, c->family));
		if (column == NULL)
			return false;
		if (wants_all(read, c->family))
			continue;			/* no qualifier: the whole family */
		if (!take_copy(spec, c->qualifier, &qualifier))
			return false;
		column->qualifier[column->n_qualifier++] = rc_binary_data(qualifier);
	}
	return true;
}

/* ----- ranges ----- */

bool
rc_range_is_point(const rc_range *range)
{
	return range->start.len > 0 && range->start_inclusive && range->stop_inclusive &&
		rc_bytes_equal(range->start, range->stop);
}

bool
rc_range_holds(const rc_range *range, rc_bytes key)
{
	return rc_bytes_precede(range->start, key, range->start_inclusive) &&
		(range->stop.len == 0 || rc_bytes_precede(key, range->stop, range->stop_inclusive));
}

bool
rc_ranges_ascend(const rc_range *ranges, size_t n)
{
	for (size_t i = 1; i < n; i++)
	{
		const rc_range *before = &ranges[i - 1];

		if (before->stop.len == 0 ||
			!rc_bytes_precede(before->stop, ranges[i].start, !before->stop_inclusive || !ranges[i].start_inclusive))
			return false;
	}
	return true;
}

/* No row lies in it. */
static bool
is_empty(const rc_range *range)
{
	return range->stop.len > 0 &&
		!rc_bytes_precede(range->start, range->stop, range->start_inclusive && range->stop_inclusive);
}

/*
 * A key longer than any row's lies just after its longest legal prefix, and no
 * row lies between the two.
 */
static void
cut_keys(rc_range *range)
{
	if (range->start.len > MAX_ROW)
	{
		range->start.len = MAX_ROW;
		range->start_inclusive = false;
	}
	if (range->stop.len > MAX_ROW)
	{
		range->stop.len = MAX_ROW;
		range->stop_inclusive = true;
	}
}

bool
rc_range_prepare(rc_range *range)
{
	cut_keys(range);
	return !is_empty(range);
}

static bool
copy_ranges(rc_readspec *spec, const rc_read *read)
{
	spec->ranges = take(spec, read->nranges * sizeof(rc_range) + 1);
	if (spec->ranges == NULL)
		return false;
	if (read->key_distances != NULL && read->salt_buckets == 0 && read->more_ranges == NULL &&
		(spec->key_distances = take(spec, read->nranges * sizeof(float) + 1)) == NULL)
		return false;
	for (size_t i = 0; i < read->nranges; i++)
	{
		rc_range   *to = &spec->ranges[spec->nranges];
		rc_range	range = read->ranges[i];
		bool		point;

		if (!rc_range_prepare(&range))
			continue;
		point = rc_range_is_point(&range);
		*to = range;
		if (!take_copy(spec, range.start, &to->start))
			return false;
		to->stop = to->start;
		if (!point && !take_copy(spec, range.stop, &to->stop))
			return false;
		if (spec->key_distances != NULL)
			spec->key_distances[spec->nranges] = read->key_distances[i];
		spec->nranges++;
	}
	return true;
}

/* ----- all of it ----- */

static rc_status
copy_filter(rc_readspec *spec, rc_bytes filter, rc_error *err)
{
	ProtobufCAllocator allocator = rc_protobuf_allocator(&spec->client->host);

	spec->filtered = filter.len > 0;
	if (!spec->filtered)
		return RC_OK;
	spec->filter = htable__wire__filter__unpack(&allocator, filter.len, filter.data);
	return spec->filter != NULL ? RC_OK : rc_error_set(err, RC_INVALID, "malformed filter");
}

static void
set_attribute(rc_readspec *spec, const char *name, rc_bytes value)
{
	Htable__Wire__NameBytesPair *flag = &spec->flags[spec->nattributes];

	htable__wire__name_bytes_pair__init(flag);
	flag->name = (char *) name;
	flag->has_value = true;
	flag->value = rc_binary_data(value);
	spec->attributes[spec->nattributes++] = flag;
}

/* An attribute that is on: Bytes.toBytes(true) under this name. */
static void
set_flag(rc_readspec *spec, const char *name)
{
	set_attribute(spec, name, rc_bytes_cstr("\xFF"));
}

/* Upstream: Phoenix's ServerBuildIndexCompiler and BaseScannerRegionObserverConstants. */
static void
set_rebuild(rc_readspec *spec, rc_bytes metadata)
{
	spec->gets_counts = true;
	set_attribute(spec, "IdxProtoMD", metadata);
	set_flag(spec, "_UngroupedAgg");
	set_flag(spec, "_RebuildIndexes");
	set_flag(spec, "_IndexRebuildPaging");
	set_flag(spec, "_SKIP_REGION_BOUNDARY_CHECK");
	set_flag(spec, "_ScanServerValidRowKey");
}

static void
set_ahead(rc_readspec *spec)
{
	size_t		buckets = spec->salt_buckets > 0 ? (size_t) spec->salt_buckets : 1;

	spec->ahead.wanted = spec->more_ranges != NULL || spec->nranges * buckets >= RC_LOCATE_MANY;
	if (spec->ahead.wanted && spec->more_ranges == NULL && spec->salt_buckets == 0 && !spec->as_listed)
		spec->ahead.until = spec->ranges[spec->nranges - 1].stop;
}

rc_locate_ahead
rc_readspec_ahead(const rc_readspec *spec, const rc_range *range, bool goes_on)
{
	if (spec->ahead.wanted)
		return spec->ahead;
	return (rc_locate_ahead) {.wanted = goes_on && spec->reversed,.all = spec->whole,.until = range->stop};
}

rc_status
rc_readspec_init(rc_readspec *spec, rc_client *client, const rc_read *read, rc_error *err)
{
	rc_status	status;

	memset(spec, 0, sizeof(*spec));
	spec->client = client;
	spec->more_ranges = read->more_ranges;
	spec->more_ctx = read->more_ctx;
	spec->reversed = read->reversed;
	spec->limit = read->limit;
	spec->store_limit = read->store_limit;
	spec->whole = read->whole;
	spec->first_rows = read->first_rows;
	spec->dense = read->dense;
	spec->any_order = read->any_order;
	spec->scan_window = read->scan_window;
	spec->scan_concurrency = read->scan_concurrency > 0 ? read->scan_concurrency : 1;
	spec->scan_width = read->scan_width;
	spec->small_rows = read->small_rows;
	spec->skips_silent = read->skips_silent;
	spec->max_versions = read->max_versions > 0 ? (uint32_t) read->max_versions : 1;
	spec->cache_blocks = read->cache_blocks;
	spec->patience = read->patience;
	spec->is_raw = read->raw;
	spec->filter_ranges = read->filter_ranges;
	spec->expected = read->expected;
	spec->fetch_bytes = client->config.fetch_bytes;
	if (read->fetch_bytes > 0 && read->fetch_bytes < spec->fetch_bytes)
		spec->fetch_bytes = read->fetch_bytes;
	else if (read->fetch_factor > 1)
		spec->fetch_bytes = rc_min(spec->fetch_bytes * read->fetch_factor, client->config.max_response_size);
	spec->salt_buckets = read->salt_buckets;
	spec->as_listed = read->as_listed;
	spec->accept = read->accept;
	spec->accept_ctx = read->accept_ctx;
	if (read->raw)
		set_flag(spec, "_raw_");
	if (read->references)
		set_flag(spec, "hbase.mob.scan.raw");
	if (read->rebuilds_index.len > 0)
		set_rebuild(spec, read->rebuilds_index);
	else if (read->of_phoenix_catalog)	/* ScanUtil.UNKNOWN_CLIENT_VERSION, which the server assumes anyway */
		set_attribute(spec, "_ClientVersion", rc_bytes_of("\0\4\4\0", 4));
	htable__wire__time_range__init(&spec->time_range);
	spec->has_time_range = read->time_from > 0 || read->time_to < INT64_MAX;
	spec->time_range.has_from = spec->time_range.has_to = true;
	spec->time_range.from = (uint64_t) read->time_from;
	spec->time_range.to = (uint64_t) read->time_to;
	status = copy_table(spec, read->table, err);
	if (status == RC_OK && (!copy_columns(spec, read) || !copy_ranges(spec, read)))
		status = rc_no_memory(err);
	if (status == RC_OK)
		set_ahead(spec);
	if (status == RC_OK)
		status = copy_filter(spec, read->filter, err);
	if (status == RC_OK && client->snapshot != NULL)
		status = rc_selection_make(client->snapshot, read, &spec->selection, err);
	if (status != RC_OK)
		rc_readspec_free(spec);
	return status;
}

void
rc_readspec_free(rc_readspec *spec)
{
	ProtobufCAllocator allocator = rc_protobuf_allocator(&spec->client->host);

	if (spec->filter != NULL)
		htable__wire__filter__free_unpacked(spec->filter, &allocator);
	spec->filter = NULL;
	rc_client_free(spec->client, spec->selection);
	spec->selection = NULL;
	while (spec->memory != NULL)
	{
		rc_memory  *m = spec->memory;

		spec->memory = m->next;
		rc_client_free(spec->client, m);
	}
}

bool
rc_readspec_wants(const rc_readspec *spec, rc_bytes family)
{
	for (size_t i = 0; i < spec->ncolumns; i++)
		if (rc_bytes_equal(rc_bytes_of(spec->columns[i]->family.data, spec->columns[i]->family.len), family))
			return true;
	return spec->ncolumns == 0 || spec->gets_counts;
}

bool
rc_readspec_picks(const rc_readspec *spec, const rc_range *range)
{
	return spec->meta && (range->start.len > 0 || range->stop.len > 0);
}
