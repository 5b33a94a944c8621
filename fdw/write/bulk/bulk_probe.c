/*
 * bulk_probe.c
 *		Searches the table for existing cells, so that a load can skip a wait, delete markers or its verification.
 *
 * A search that fails is treated as if it had found a cell.
 */
#include "bulk_parts.h"

#include "fdw/read/source/source.h"

/* Timeout of a search for existing cells, which might otherwise scan the whole table in vain. */
#define EXISTING_CELL_SEARCH_TIMEOUT_MS		1000

rc_status
htable_bulk_scan_target_table(const HtableStagedLoad *staging, rc_read *read,
							  void (*take) (void *ctx, const rc_row *row), void *ctx, rc_error *err)
{
	List	   *families = staging->load->families;
	rc_scanner *scanner;
	volatile rc_status status;

	if (read->ncolumns == 0)
	{
		rc_column  *columns = palloc(list_length(families) * sizeof(rc_column));

		foreach_ptr(rc_bytes, family, families)
			columns[read->ncolumns++] = (rc_column) {*family,.any_qualifier = true};
		qsort(columns, read->ncolumns, sizeof(rc_column), htable_bytes_order);
		read->columns = columns;
	}
	read->table = htable_text_bytes(staging->load->table_name);
	htable_bulk_raise_unless_ok(staging,
								rc_scanner_open(htable_session_client(staging->connection), read, &scanner, err), err);
	PG_TRY();
	{
		const rc_row *row;

		while ((status = htable_host_next_row(scanner, &row, err)) == RC_OK && row != NULL)
			take(ctx, row);
	}
	PG_FINALLY();
	{
		rc_scanner_close(scanner, false);
	}
	PG_END_TRY();
	return status;
}

static void
copy_row_key(void *key, const rc_row *row)
{
	*(rc_bytes *) key = htable_bytes_copy(row->key);
}

rc_status
htable_bulk_find_first_stored_row(const HtableStagedLoad *staging, rc_range range, int64 from, int64 to,
								  rc_bytes *key, rc_error *err)
{
	rc_read		read = {
		.filter = htable_fetch_key_filter(staging->connection),.time_from = from,.time_to = to,
		.max_versions = 1,.raw = true,.ranges = &range,.nranges = 1,.limit = 1
	};
	rc_status	status;

	key->len = 0;
	htable_session_hurry(staging->connection, EXISTING_CELL_SEARCH_TIMEOUT_MS);
	status = htable_bulk_scan_target_table(staging, &read, copy_row_key, key, err);
	htable_session_set_deadline(staging->connection);
	return status;
}

bool
htable_bulk_table_may_have_cells(const HtableStagedLoad *staging, int64 from, int64 to)
{
	rc_range	range = {.start_inclusive = true};
	rc_bytes	key;
	rc_error	err;
	rc_status	status;

	if (staging->npieces > 0)
		range = (rc_range) {staging->pieces[0].first_row, staging->pieces[staging->npieces - 1].last_row, true, true};
	status = htable_bulk_find_first_stored_row(staging, range, from, to, &key, &err);
	if (status == RC_ACCESS_DENIED && staging->npieces > 0)
		htable_bulk_raise_unless_ok(staging, status, &err);
	return status != RC_OK || key.len > 0;
}

/* ---- the load's timestamp ---- */

void
htable_bulk_wait_for_server_clocks(const HtableStagedLoad *staging)
{
	int64		left = RC_MAX_CLOCK_SKEW_MS + 2 - Max(htable_instant_now() - staging->now, -1);

	if (staging->load->needs_time)
		htable_host_pause(htable_session_host(staging->connection), htable_session_now(staging->connection) + left);
}

/*
 * Would queries notice that the load is backdated?  Time travel would see it before it happened, and a predicate on a
 * column ":timestamp" would take its rows for older than their transaction.
 */
static bool
backdating_is_visible(const HtableStagedLoad *staging)
{
	const HtablePendingBulkLoad *load = staging->load;

	foreach_ptr(rc_bytes, name, load->families)
	{
		const rc_family_desc *family = htable_bulk_family_descriptor(staging->desc, *name);

		if (family->max_versions > 1 || family->keep_deleted != RC_KEEP_DELETED_FALSE)
			return true;
	}
	/* The storage's server identifies the wrapper, since the transaction may have dropped the load's own. */
	foreach_oid(relid,
				htable_foreign_tables_naming(htable_bulk_storage_server_oid(staging->connection), load->table_name))
	{
		if (htable_foreign_table_shows(relid, ":timestamp"))
			return true;
	}
	return false;
}

/*
 * A region server whose clock is ahead may have given an earlier write a timestamp up to a second in the future.  A
 * timestamp that every clock has already passed saves the wait after the load.
 */
void
htable_bulk_choose_load_timestamp(HtableStagedLoad *staging)
{
	const HtablePendingBulkLoad *load = staging->load;
	int64		passed = htable_instant_now() - RC_MAX_CLOCK_SKEW_MS - 2;

	/* A delete marker of the present millisecond must not hide the load. */
	staging->now = htable_instant_now() + 1;
	if (load->needs_time && load->latest < passed && !backdating_is_visible(staging) &&
		!htable_bulk_table_may_have_cells(staging, passed, staging->now + RC_MAX_CLOCK_SKEW_MS))
		staging->now = passed;
	else if (load->needs_time &&
			 htable_bulk_table_may_have_cells(staging, staging->now, staging->now + RC_MAX_CLOCK_SKEW_MS))
	{
		htable_bulk_wait_for_server_clocks(staging);
		staging->now = htable_instant_now() + 1;
	}
}
