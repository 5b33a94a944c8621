/*
 * rowget.c
 *		Rows by their keys, as HBase has them.
 */
#include "scan.h"

/* A raw read cannot name columns, so a filter chooses them.  The markers of a family have no qualifier. */
static rc_bytes
filter_columns(const HtableGet *get)
{
	const rc_host *host = &htable_arena;
	rc_filter **arms = palloc(sizeof(rc_filter *) * (get->nqualifiers + 1));
	rc_filter  *both[2];
	rc_bytes	encoded;

	for (int i = 0; i < get->nqualifiers; i++)
		arms[i] = rc_filter_qualifier(host, RC_EQUAL, get->qualifiers[i]);
	arms[get->nqualifiers] = rc_filter_qualifier(host, RC_EQUAL, (rc_bytes) {NULL, 0});
	both[0] = rc_filter_list(host, false, arms, get->nqualifiers + 1);
	both[1] = rc_filter_key_only(host);
	htable_arena_check(rc_filter_encode(rc_filter_list(host, true, both, 2), &encoded) == RC_OK);
	return encoded;
}

static void
fill_read(const HtableGet *get, rc_read *read)
{
	rc_column  *columns = palloc0(sizeof(rc_column) * Max(get->nfamilies, 1));
	rc_range   *ranges = palloc_extended(sizeof(rc_range) * get->nkeys, MCXT_ALLOC_HUGE);

	for (int i = 0; i < get->nfamilies; i++)
	{
		columns[i].family = get->families[i];
		columns[i].any_qualifier = true;
	}
	for (int i = 0; i < get->nkeys; i++)
		ranges[i] = (rc_range) {get->keys[i], get->keys[i], true, true};
	read->table = (rc_bytes) {(const uint8_t *) get->table_name, strlen(get->table_name)};
	read->columns = columns;
	read->ncolumns = get->nfamilies;
	read->time_to = INT64_MAX;
	read->max_versions = Max(get->max_versions, 1);
	read->raw = get->raw;
	read->references = get->references;
	read->cache_blocks = get->cache_blocks || get->nkeys <= HTABLE_SHORT_READ;
	read->scan_window = get->options->scan_window;
	read->scan_concurrency = Max(get->options->scan_concurrency, 1);
	read->whole = true;
	read->ranges = ranges;
	read->nranges = get->nkeys;
	if (get->no_values)
		read->filter = get->nqualifiers > 0 ? filter_columns(get) : htable_fetch_no_values_filter(get->connection);
	htable_releases_fit_read(get->connection, get->table_name, read);
}

/* Rows come in the order of keys; one that does not come is missing. */
static void
take_rows(const HtableGet *get, HtableFetch *fetch)
{
	const rc_row *row;
	int			at = 0;

	while ((row = htable_fetch_next(fetch)) != NULL)
	{
		while (at < get->nkeys && !rc_bytes_equal(get->keys[at], row->key))
			at++;
		if (at < get->nkeys)
			get->take(get->ctx, at, row);
	}
}

void
htable_rows_get(const HtableGet *get, rc_scanner_stats *total)
{
	HtableFetch fetch = {0};
	rc_read		read = {0};

	if (get->nkeys == 0)
		return;
	fetch.connection = get->connection;
	fetch.table_name = get->table_name;
	fetch.may_be_denied = get->denied != NULL;
	fill_read(get, &read);
	PG_TRY();
	{
		htable_fetch_open(&fetch, &read, false);
		take_rows(get, &fetch);
	}
	PG_FINALLY();
	{
		htable_fetch_close(&fetch, true);
	}
	PG_END_TRY();
	if (fetch.denied)
		*get->denied = true;
	htable_stats_add(total, &fetch.total);
}
