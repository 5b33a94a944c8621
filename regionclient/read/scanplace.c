/*
 * scanplace.c
 *		How far a region scan has come, and where to open its next scanner.
 *
 * That is the furthest, in the direction of the scan, of what is sure: behind
 * the last row given out, or where a region begins.
 *
 * The cursor of a heartbeat is the last cell that the server looked at, in
 * whichever family that was; others may have rows before it that nobody has
 * looked at.  So it is a place to go on from only where one family is read.  In
 * any case it tells that the scan gets on.
 * Upstream: ScannerContext.lastPeekedCell, RSRpcServices.scan.
 */
#include "scanplace.h"

static bool
set(rc_scanplace *place, rc_bytes key, bool inclusive)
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
		set(place, from, spec->reversed ? range->stop_inclusive : range->start_inclusive);
}

void
rc_scanplace_free(rc_scanplace *place)
{
	rc_buf_free(&place->key);
	rc_buf_free(&place->seen);
}

/* How much further than b, in the direction of the scan, is a?  As rc_bytes_compare. */
static int
further(const rc_scanplace *place, rc_bytes a, rc_bytes b)
{
	return place->spec->reversed ? rc_bytes_compare(b, a) : rc_bytes_compare(a, b);
}

rc_place
rc_scanplace_resume(const rc_scanplace *place, const rc_bytes *last)
{
	rc_place	at = {place->unbounded, rc_bytes_of(place->key.data, place->key.len), place->inclusive};
	rc_bytes	seen = rc_buf_bytes(&place->seen);

	if (seen.len > 0 && place->spec->ncolumns == 1 && (at.unbounded || further(place, seen, at.key) > 0))
		at = (rc_place) {false, seen, true};
	/* keys of hbase:meta have another order, but there all is one region */
	if (last != NULL && (at.unbounded || place->spec->meta || further(place, *last, at.key) >= 0))
		at = (rc_place) {false, *last, false};
	return at;
}

bool
rc_scanplace_is_end(const rc_scanplace *place, const rc_place *at)
{
	const rc_range *range = place->range;
	bool		reversed = place->spec->reversed;
	rc_bytes	end = reversed ? range->start : range->stop;
	int			cmp;

	if (at->unbounded || end.len == 0 || place->spec->meta)
		return false;
	cmp = further(place, at->key, end);
	return cmp > 0 ||
		(cmp == 0 && !(at->inclusive && (reversed ? range->start_inclusive : range->stop_inclusive)));
}

bool
rc_scanplace_leave(rc_scanplace *place, const rc_region *region, bool *over)
{
	bool		reversed = place->spec->reversed;
	rc_place	border = {false, reversed ? region->start : region->end, !reversed};

	*over = border.key.len == 0 || rc_scanplace_is_end(place, &border);
	if (*over)
		return true;
	if (!set(place, border.key, border.inclusive))
		return false;
	place->starts_region = !reversed;
	return true;
}

bool
rc_scanplace_follow(rc_scanplace *place, const rc_region *region, rc_bytes cursor)
{
	if (cursor.len == 0 || place->spec->meta || !rc_region_holds(region, cursor))
		return false;
	if (place->seen.len > 0 && further(place, cursor, rc_buf_bytes(&place->seen)) <= 0)
		return false;
	/* without memory the old place is as good, only slower */
	if (!rc_buf_set(&place->seen, cursor))
		rc_buf_reset(&place->seen);
	return true;
}
