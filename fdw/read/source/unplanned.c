/*
 * unplanned.c
 *		Opens reads of a foreign table without a plan, and runs the checks that precede every read.
 */
#include "unplanned.h"
#include "fdw/core/phoenix/phoenix.h"
#include "fdw/xact/backup_log/backup_log.h"

#include "utils/memutils.h"

List *
htable_stored_attnos(const HtableMapping *mapping)
{
	List	   *attnos = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			attnos = lappend_int(attnos, i + 1);
	}
	return attnos;
}

HtableDecoder *
htable_unplanned_decoder(HtableMapping *mapping, List *attnos)
{
	HtableDecoder *decoder = htable_decoder_make(mapping, attnos, NIL);

	decoder->as_of = htable_asof_declared(mapping);
	return decoder;
}

void
htable_init_read_from_decoder(HtableConnection *connection, const HtableDecoder *decoder, rc_read *read)
{
	const HtableMapping *mapping = decoder->mapping;
	HtableHost *host = htable_session_host(connection);

	read->table = htable_text_bytes(mapping->table_name);
	read->time_to = decoder->as_of.time_to;
	read->max_versions = mapping->max_versions;
	read->raw = mapping->options->raw;
	read->cache_blocks = mapping->options->cache_blocks;
	if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		htable_columnset_fill_cells(read, mapping, decoder->attnos, NULL, true, host);
	else if (mapping->options->shape == HTABLE_SHAPE_ROW)
		htable_columnset_fill(read, mapping, HTABLE_MARKER_FAMILIES, decoder->attnos, 0, NULL, host);
	else
		htable_columnset_fill(read, mapping, HTABLE_MARKER_DECLARED, decoder->attnos, 0, NULL, host);
}

void
htable_check_table_is_readable(HtableConnection *connection, const HtableMapping *mapping,
							   const HtableAsOf *as_of, int waived)
{
	if (!(waived & HTABLE_SKIP_PHOENIX_CHECK))
		htable_check_phoenix_table_for_read(connection, mapping, as_of->time_to);
	htable_check_read_permissions(connection, mapping, false);
	if (!(waived & HTABLE_SKIP_RETENTION_CHECK))
		htable_past_check(connection, mapping, as_of);
}

static void
cancel_fetch(void *fetch)
{
	htable_fetch_close(fetch, true);
}

HtableUnplanned *
htable_unplanned_open(HtableDecoder *decoder, Oid userid, const char *action, int waived)
{
	const HtableMapping *mapping = decoder->mapping;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw read", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableUnplanned *table = palloc(sizeof(HtableUnplanned));

	if (!(waived & HTABLE_SKIP_BULK_LOAD_CHECK) && mapping->options->can->writes)
	{
		htable_refuse_second_server(mapping->serverid, mapping->table_name);
		htable_loads_refuse(mapping->serverid, mapping->table_name, action);
	}
	*table = (HtableUnplanned) {.context = context,.decoder = decoder,.mapping = mapping};
	table->row_context = AllocSetContextCreate(context, "htable_fdw row of a read", ALLOCSET_DEFAULT_SIZES);
	table->connection = htable_session_hold(htable_source_methods(mapping)->connect(mapping, userid));
	table->fetch = (HtableFetch) {table->connection, mapping->table_name, &table->stats};
	htable_at_reset(context, cancel_fetch, &table->fetch);
	htable_check_table_is_readable(table->connection, mapping, &decoder->as_of, waived);
	htable_fence_statement(mapping, false);
	table->read.ranges = htable_fetch_ranges(htable_ranges_prefix(mapping->key_prefix));
	table->read.nranges = 1;
	table->read.charge = waived & HTABLE_SKIP_ROW_BUDGET ? NULL : htable_budget();
	table->read.may_reopen = true;
	htable_init_read_from_decoder(table->connection, decoder, &table->read);
	MemoryContextSwitchTo(caller);
	return table;
}

void
htable_unplanned_open_scanner(HtableUnplanned *table)
{
	table->read.scan_window = table->mapping->options->scan_window;
	table->read.scan_concurrency = table->mapping->options->scan_concurrency;
	htable_fetch_open(&table->fetch, &table->read);
}

void
htable_unplanned_close(HtableUnplanned *table)
{
	htable_fetch_close(&table->fetch, false);
	MemoryContextDelete(table->context);
}
