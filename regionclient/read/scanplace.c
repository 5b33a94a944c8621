/*
 * scanplace.c
 *		Tracks a region scan's position, and decides where to open its next scanner.
 *
 * The resume point is the furthest safe position in scan direction: after the last row returned, or at a region
 * boundary.
 *
 * A heartbeat's cursor is the last cell that the server examined, in any family; other families may have unexamined
 * rows before it.  So the cursor is a safe resume point only if a single family is read.  It always shows that the
 * scan is making progress.
 * Upstream: ScannerContext.lastPeekedCell, RSRpcServices.scan.
 */
#include "scanplace.h"

static bool
set_scan_position(rc_scanplace *place, rc_bytes key, bool inclusive)
{
	place->unbounded = false;
	place->inclusive = inclusive;
	place->starts_region = false;
	return rc_buf_set(&place->key, key);
}

bool
rc_scanplace_init(rc_scanplace *place, const rc_readspec *spec, const rc_range *range)
{
	rc_bytes	from = spec->reversed ? range->stop : range->start;

	place->spec = spec;
	place->range = range;
	rc_buf_init(&place->key, &spec->client->host);
	rc_buf_init(&place->seen, &spec->client->host);
	place->unbounded = from.len == 0;
	return place->unbounded ||
		set_scan_position(place, from, spec->reversed ? range->stop_inclusive : range->start_inclusive);
}

void
rc_scanplace_free(rc_scanplace *place)
{
	rc_buf_free(&place->key);
	rc_buf_free(&place->seen);
}

/* Compares two keys in scan direction: the result is positive if a is further than b. */
static int
compare_in_scan_order(const rc_scanplace *place, rc_bytes a, rc_bytes b)
{
	return place->spec->reversed ? rc_bytes_compare(b, a) : rc_bytes_compare(a, b);
}

rc_place
rc_scanplace_resume(const rc_scanplace *place, const rc_bytes *last)
{
	rc_place	at = {place->unbounded, rc_bytes_of(place->key.data, place->key.len), place->inclusive};
	rc_bytes	seen = rc_buf_bytes(&place->seen);
	bool		may_skip_to_seen = seen.len > 0 && place->spec->ncolumns == 1 && !place->spec->reversed;

	/* what a reverse scanner has passed without returning a row is not verified yet (reversecheck.c) */
	if (may_skip_to_seen && (at.unbounded || compare_in_scan_order(place, seen, at.key) > 0))
		at = (rc_place) {false, seen, true};
	/* hbase:meta does not sort bytewise, but it has only one region, so the last row is always furthest */
	if (last != NULL && (at.unbounded || place->spec->meta || compare_in_scan_order(place, *last, at.key) >= 0))
		at = (rc_place) {false, *last, false};
	return at;
}

bool
rc_scanplace_is_end(const rc_scanplace *place, const rc_place *at)
{
	const rc_range *range = place->range;
	bool		reversed = place->spec->reversed;
	rc_bytes	end = reversed ? range->start : range->stop;
	bool		end_inclusive = reversed ? range->start_inclusive : range->stop_inclusive;
	int			cmp;

	if (at->unbounded || end.len == 0 || place->spec->meta)
		return false;
	cmp = compare_in_scan_order(place, at->key, end);
	return cmp > 0 || (cmp == 0 && !(at->inclusive && end_inclusive));
}

bool
rc_scanplace_leave(rc_scanplace *place, const rc_region *region, bool *scan_is_over)
{
	bool		reversed = place->spec->reversed;
	rc_place	border = {false, reversed ? region->start : region->end, !reversed};

	*scan_is_over = border.key.len == 0 || rc_scanplace_is_end(place, &border);
	if (*scan_is_over)
		return true;
	if (!set_scan_position(place, border.key, border.inclusive))
		return false;
	place->starts_region = !reversed;
	return true;
}

bool
rc_scanplace_follow(rc_scanplace *place, const rc_region *region, rc_bytes server_cursor)
{
	if (server_cursor.len == 0 || place->spec->meta || !rc_region_holds(region, server_cursor))
		return false;
	if (place->seen.len > 0 && compare_in_scan_order(place, server_cursor, rc_buf_bytes(&place->seen)) <= 0)
		return false;
	/* if out of memory, forget the cursor; resuming from the older position is only slower */
	if (!rc_buf_set(&place->seen, server_cursor))
		rc_buf_reset(&place->seen);
	return true;
}

bool
rc_scanplace_pass_cursor(rc_scanplace *place)
{
	return set_scan_position(place, rc_buf_bytes(&place->seen), false);
}
