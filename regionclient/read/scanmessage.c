/*
 * scanmessage.c
 *		Builds the Scan message that opens a scanner in a region.  No I/O.
 */
#include "scanmessage.h"

/* Rows behind the region need no bound, against which the server holds every row. */
static bool
needs_stop(const rc_scanplace *place, const rc_region *region)
{
	rc_bytes	end = region->end;
	rc_bytes	stop = place->range->stop;

	if (place->spec->reversed || place->spec->meta)
		return true;
	return stop.len > 0 && (end.len == 0 || rc_bytes_compare(stop, end) < 0);
}

/*
 * To stream, a server opens each file anew, which costs more than a short range does.  By
 * DEFAULT it begins without, and cuts an answer when it goes over to streaming, after some
 * 256 kB.  A region that is known to have more is streamed from its start.  Answers of
 * reversed scans must not be cut: they end with whole rows.
 */
static Htable__Wire__Scan__ReadType
read_type(const rc_scanplace *place, const rc_region *region, const rc_place *at, bool is_short)
{
	bool		whole = !needs_stop(place, region) && (at->unbounded || rc_bytes_compare(at->key, region->start) <= 0);

	if (place->spec->reopens)
		return HTABLE__WIRE__SCAN__READ_TYPE__DEFAULT;
	if (is_short || place->spec->jumps)
		return HTABLE__WIRE__SCAN__READ_TYPE__PREAD;
	if (place->spec->reversed || (whole && region->is_long))
		return HTABLE__WIRE__SCAN__READ_TYPE__STREAM;
	return HTABLE__WIRE__SCAN__READ_TYPE__DEFAULT;
}

/* Sets the read's attributes, and the session's label as the operation ID (OperationWithAttributes.ID_ATRIBUTE). */
static void
set_attributes(rc_scanmessage *message, const rc_readspec *spec)
{
	const rc_host *host = &spec->client->host;

	memcpy(message->attributes, spec->attributes, sizeof(spec->attributes));
	message->scan.attribute = message->attributes;
	message->scan.n_attribute = spec->nattributes;
	if (host->session_label == NULL)
		return;
	htable__wire__name_bytes_pair__init(&message->id);
	message->id.name = "_operation.attributes.id";
	message->id.has_value = true;
	message->id.value = rc_binary_data(rc_bytes_cstr(host->session_label(host->ctx)));
	message->attributes[message->scan.n_attribute++] = &message->id;
}

void
rc_scanmessage_fill(rc_scanmessage *storage, const rc_scanplace *place, const rc_region *region,
					const rc_place *at, bool is_short)
{
	const rc_readspec *spec = place->spec;
	const rc_range *range = place->range;
	Htable__Wire__Scan *message = &storage->scan;

	htable__wire__scan__init(message);
	set_attributes(storage, spec);
	message->n_column = spec->ncolumns;
	message->column = spec->columns;
	message->filter = spec->filter;
	message->time_range = spec->has_time_range ? (Htable__Wire__TimeRange *) &spec->time_range : NULL;
	message->has_max_versions = true;
	message->max_versions = spec->max_versions;
	message->has_store_limit = spec->store_limit > 0;
	message->store_limit = spec->store_limit;
	message->has_cache_blocks = true;
	message->cache_blocks = spec->cache_blocks;
	message->has_reversed = message->reversed = spec->reversed;
	message->has_start_row = !at->unbounded;
	message->start_row = rc_binary_data(at->key);
	message->has_stop_row = true;
	if (needs_stop(place, region))
		message->stop_row = rc_binary_data(spec->reversed ? range->start : range->stop);
	/* both always: a missing include_stop_row may turn a scan into a Get */
	message->has_include_start_row = message->has_include_stop_row = true;
	message->include_start_row = at->unbounded || at->inclusive;
	message->include_stop_row = spec->reversed ? range->start_inclusive : range->stop_inclusive;
	message->has_read_type = true;
	message->read_type = read_type(place, region, at, is_short);
	message->has_need_cursor_result = message->need_cursor_result = spec->filtered || spec->reopens;

	/*
	 * Never: a server that reads the other families only for the rows that a
	 * filter keeps may put two states of a row together, loses families when a
	 * region splits, and refuses reversed scans.  It is the server's default.
	 */
	message->has_load_column_families_on_demand = spec->filtered;
}
