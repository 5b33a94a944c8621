/*
 * metakeys.c
 *		The order of the keys of hbase:meta.
 *
 * They are names of tables, or of regions: "<table>,<start key>,<id>.<md5>.".
 * They sort by the table's name, which goes to the first comma, then by the
 * start key, which goes to the last, then by the id.  As bytes "t,a!,1." comes
 * before "t,a,1.", there it comes behind it: a range of bytes is no range.
 *
 * But tables are in the order of their names, in which all bytes are greater
 * than a comma.  So whole tables are asked for, and who reads them leaves out
 * what is not in the range.  No bound with a single comma is sent, either:
 * servers then compare an id with all of the bound, and have "t,,1." before "t,".
 * Upstream: MetaCellComparator, TableName.isLegalTableQualifierName.
 */
#include "metakeys.h"

/* The beginning of a key that can be one of a table's name. */
static rc_bytes
name_part(rc_bytes key)
{
	size_t		n = 0;

	while (n < key.len && key.data[n] > ',')
		n++;
	return rc_bytes_of(key.data, n);
}

rc_range
rc_metakeys_cover(const rc_range *range, rc_buf *stop)
{
	rc_bytes	name = name_part(range->stop);
	rc_range	cover = *range;

	cover.start = name_part(range->start);
	cover.start_inclusive = true;
	if (name.len == range->stop.len)
		return cover;
	/* past the table of this name: no name goes on with less than a comma's next */
	rc_buf_set(stop, name);
	rc_buf_put_u8(stop, ',' + 1);
	cover.stop = rc_bytes_of(stop->data, stop->len);
	cover.stop_inclusive = false;
	return cover;
}
