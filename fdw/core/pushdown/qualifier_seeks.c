/*
 * qualifier_seeks.c
 *		Builds the filters by which a region server seeks to qualifiers in a wide row.
 *
 * These filters also pass the empty qualifier, under which HBase stores the delete markers of families.  A raw read
 * needs those markers, and a normal read that seeks away from a newer cell without a qualifier would miss them, and
 * show deleted cells.  An OR of two ranges cannot do that: once the first has ended, it no longer seeks
 * (FilterListWithOR.mergeReturnCode).
 *
 * MultipleColumnPrefixFilter can, since it tests a qualifier only against the greatest prefix that is not above it.  So
 * a name with zeros appended ends what that name passes.  A server that tested all prefixes would just pass more.
 */
#include "pushdown.h"

#include "lib/qunique.h"

/* Each Get of a lookup carries the filter, so this bounds the names of all together. */
#define MAX_NAMES_OF_ALL_GETS	16384
#define MIN_NAMES_OF_GET		16

/* Longer qualifiers are sought by their beginnings. */
#define MAX_SOUGHT_BYTES		256

/* More zeros than an integer begins with. */
static const uint8 zeros[16];

static rc_bytes
with_zeros(rc_bytes name, size_t n)
{
	return (rc_bytes) {memcpy(palloc0(name.len + n), name.len > 0 ? name.data : zeros, name.len), name.len + n};
}

rc_filter *
htable_filter_seeking_range(const rc_host *host, rc_bytes least, const rc_bytes *greatest)
{
	uint8		behind[MAX_SOUGHT_BYTES + sizeof(zeros)] = {0};
	rc_bytes	prefixes[] = {{zeros, 0}, {zeros, sizeof(zeros)}, {behind, 0}};
	rc_filter  *empty;

	if (least.len == 0)
		return rc_filter_qualifier_range(host, least, greatest);
	least.len = Min(least.len, MAX_SOUGHT_BYTES);
	memcpy(behind, least.data, least.len);
	prefixes[2].len = least.len + sizeof(zeros);
	empty = rc_filter_qualifier_prefixes(host, prefixes, lengthof(prefixes));
	/* HBase 2.0.2's OR asks each arm for a seek hint.  Without one, this filter throws, and a list returns null. */
	empty = rc_filter_list(host, true, &empty, 1);
	return rc_filter_list(host, false, (rc_filter *[]) {rc_filter_qualifier_range(host, least, greatest), empty}, 2);
}

/* Cuts sorted names to one length, and removes the repetitions. */
static size_t
shorten_names(rc_bytes *names, size_t n, size_t len)
{
	for (size_t i = 0; i < n; i++)
		names[i].len = Min(names[i].len, len);
	return qunique(names, n, sizeof(rc_bytes), htable_bytes_order);
}

rc_filter *
htable_filter_seeking_names(const rc_host *host, const rc_bytes *names, size_t n, int gets)
{
	rc_bytes   *prefixes = palloc_extended(2 * (n + 1) * sizeof(rc_bytes), MCXT_ALLOC_HUGE);
	size_t		len = MAX_SOUGHT_BYTES;
	size_t		nprefixes;

	prefixes[0] = (rc_bytes) {zeros, 0};
	memcpy(prefixes + 1, names, n++ * sizeof(rc_bytes));
	qsort(prefixes, n, sizeof(rc_bytes), htable_bytes_order);
	while ((n = shorten_names(prefixes, n, len)) > Max(MAX_NAMES_OF_ALL_GETS / gets, MIN_NAMES_OF_GET))
		len -= len > sizeof(zeros) ? len / 2 : 1;
	/* A name that may have been cut must pass all that begin with it. */
	nprefixes = n;
	for (size_t i = 0; i < n; i++)
	{
		if (prefixes[i].len < len)
			prefixes[nprefixes++] = with_zeros(prefixes[i], i == 0 ? Min(len, sizeof(zeros)) : 1);
	}
	qsort(prefixes, nprefixes, sizeof(rc_bytes), htable_bytes_order);
	return rc_filter_qualifier_prefixes(host, prefixes, nprefixes);
}
