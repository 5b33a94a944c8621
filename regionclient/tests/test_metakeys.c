/*
 * test_metakeys.c
 *		The range requested from hbase:meta covers every key of the wanted range.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "golden.h"
#include "regionclient/cluster/metakeys.h"
#include "regionclient/read/readspec.h"
#include "tap.h"

/* The parts of a row key of hbase:meta.  A table's row has only a name; a region's also has a start key and an ID. */
typedef struct meta_key
{
	rc_bytes	name;
	rc_bytes	start;
	rc_bytes	id;
	bool		region;
} meta_key;

static meta_key
split_meta_key(rc_bytes key)
{
	meta_key	k = {.name = key};
	size_t		first = 0;
	size_t		last = key.len;

	while (first < key.len && key.data[first] != ',')
		first++;
	if (first == key.len)
		return k;
	while (key.data[last - 1] != ',')
		last--;
	if (last - 1 == first)
		bail_out("a key with one comma has no place in hbase:meta");
	k.region = true;
	k.name.len = first;
	k.start = rc_bytes_of(key.data + first + 1, last - 1 - first - 1);
	k.id = rc_bytes_of(key.data + last, key.len - last);
	return k;
}

static int
compare_in_meta_order(rc_bytes a, rc_bytes b)
{
	meta_key	x = split_meta_key(a);
	meta_key	y = split_meta_key(b);
	int			cmp = rc_bytes_compare(x.name, y.name);

	if (cmp == 0)
		cmp = x.region - y.region;
	if (cmp == 0)
		cmp = rc_bytes_compare(x.start, y.start);
	return cmp != 0 ? cmp : rc_bytes_compare(x.id, y.id);
}

/* Returns whether the key is in the range, by hbase:meta's own key order. */
static bool
range_contains_meta_key(const rc_range *range, rc_bytes key)
{
	int			start = range->start.len == 0 ? 1 : compare_in_meta_order(key, range->start);
	int			stop = range->stop.len == 0 ? -1 : compare_in_meta_order(key, range->stop);

	return (start > 0 || (start == 0 && range->start_inclusive)) &&
		(stop < 0 || (stop == 0 && range->stop_inclusive));
}

static const char *const keys[] = {
	"hbase:namespace", "hbase:namespace,,1.0a.", "t", "t,,1.0a.", "t,!a,1.0b.", "t,,,1.0c.", "t,,a,1.0c.",
	"t, a,1.0d.", "t,a,1.0e.", "t,a!,1.0f.", "t,a!,2.0f.", "t,a,b,1.10.", "t,a-,1.11.", "t,b,1.12.", "t,~,1.13.", "t-",
	"t-,,1.14.", "t-x", "t-x,a,1.15.", "t.x", "t.x,,1.16.", "t0", "t0,,1.17.", "tt", "tt,t,1.18.", "ns:t,,1.19.",
};

#define LENGTH(a)	(sizeof(a) / sizeof((a)[0]))

/* Range bounds as users write them, or as they are derived from prefixes. */
static const char *const bounds[] = {
	"", "hbase:", "t", "t,", "t-", "t,,", "t,a", "t,a,", "t,a-", "t,b", "t,a!", "t,a!,", "t,a!,1", "t!", "t ", "t+x",
	"t,a,1.0e.", "t,~", "t.", "t/", "t0,", "t-x,", "u", " ", ",", "t,a,b,", "tt,t",
};

/* Returns how many keys of the range are missing from the request. */
static int
count_keys_missing_from_request(rc_range range)
{
	int			n = 0;
	rc_buf		stop;
	rc_range	cover;

	rc_buf_init(&stop, &test_host);
	cover = rc_metakeys_cover(&range, &stop);
	for (size_t i = 0; i < LENGTH(keys); i++)
	{
		rc_bytes	key = rc_bytes_cstr(keys[i]);

		n += rc_range_holds(&range, key) && !range_contains_meta_key(&cover, key);
	}
	rc_buf_free(&stop);
	return n;
}

/* Tests all ranges that begin at `start`. */
static void
test_ranges_starting_at(const char *start)
{
	const char *last = "";
	int			n = 0;

	for (size_t i = 0; i < LENGTH(bounds); i++)
		for (int ends = 0; ends < 4; ends++)
		{
			rc_range	range = {rc_bytes_cstr(start), rc_bytes_cstr(bounds[i]), ends & 1, ends & 2};

			if (range.stop.len > 0 && rc_bytes_compare(range.start, range.stop) >= 0)
				continue;
			if (count_keys_missing_from_request(range) > 0)
				last = bounds[i];
			n += count_keys_missing_from_request(range);
		}
	ok(n == 0, "ranges from \"%s\" leave out no key (%d are, the last up to \"%s\")", start, n, last);
}

static void
test_range_of_one_table(void)
{
	rc_range	range = {rc_bytes_cstr("t,"), rc_bytes_cstr("t-"), true, false};
	rc_buf		stop;
	rc_range	cover;

	rc_buf_init(&stop, &test_host);
	cover = rc_metakeys_cover(&range, &stop);
	ok(rc_bytes_equal(cover.start, rc_bytes_cstr("t")) && rc_bytes_equal(cover.stop, rc_bytes_cstr("t-")) &&
	   !cover.stop_inclusive, "what begins with the name of a table and a comma is read from that table's rows alone");
	rc_buf_free(&stop);
}

int
main(void)
{
	for (size_t i = 0; i < LENGTH(bounds); i++)
		test_ranges_starting_at(bounds[i]);
	test_range_of_one_table();
	return tap_done();
}
