/*
 * metakeys.c
 *		The order of the keys of hbase:meta.
 *
 * The keys are table names or region names ("<table>,<start key>,<id>.<md5>.").  They sort by table name (up to the
 * first comma), then by start key (up to the last comma), then by id.  This differs from byte order: "t,a!,1." is
 * bytewise before "t,a,1." but after it in hbase:meta.  So a byte range is not contiguous there.
 *
 * Tables, however, do sort bytewise, and every byte of a table name is greater than a comma.  So scans request whole
 * tables, and the reader discards rows outside the range.  A bound with a single comma is never sent either: servers
 * would compare an id with the whole bound, and sort "t,,1." before "t,".
 * Upstream: MetaCellComparator, TableName.isLegalTableQualifierName.
 */
#include "metakeys.h"

/* Returns the longest prefix of the key that could be part of a table name. */
static rc_bytes
table_name_prefix_of_key(rc_bytes key)
{
	size_t		n = 0;

	while (n < key.len && key.data[n] > ',')
		n++;
	return rc_bytes_of(key.data, n);
}

rc_range
rc_metakeys_cover(const rc_range *range, rc_buf *stop)
{
	rc_bytes	name = table_name_prefix_of_key(range->stop);
	rc_range	cover = *range;

	cover.start = table_name_prefix_of_key(range->start);
	cover.start_inclusive = true;
	if (name.len == range->stop.len)
		return cover;
	/* Stop just after this table: a longer table name continues with a byte of at least ',' + 1. */
	rc_buf_set(stop, name);
	rc_buf_put_u8(stop, ',' + 1);
	cover.stop = rc_bytes_of(stop->data, stop->len);
	cover.stop_inclusive = false;
	return cover;
}
