/*
 * open_scans.c
 *		Scans that are open in this session, and whether one of them may still
 *		come to a row that another statement inserts meanwhile.
 *
 * HBase has no snapshot of a table: a region that a scan has not come to is
 * read as it is by then.  So a loop that inserts while it reads may be fed by
 * its own rows.
 */
#include "scan.h"

static dlist_head open_scans = DLIST_STATIC_INIT(open_scans);

void
htable_open_scans_add(HtableScan *scan)
{
	dlist_push_head(&open_scans, &scan->open_scans);
	scan->listed = true;
}

void
htable_open_scans_remove(HtableScan *scan)
{
	if (scan->listed)
		dlist_delete(&scan->open_scans);
	scan->listed = false;
}

int
htable_open_scans_count(const EState *estate)
{
	dlist_iter	iter;
	int			n = 0;

	dlist_foreach(iter, &open_scans)
		n += dlist_container(HtableScan, open_scans, iter.cur)->estate == estate;
	return n;
}

/*
 * Would the scan read the key in a region that it opens from here on?  One that
 * gives rows in any order may have given this row, unless the row is new.
 */
static bool
lies_ahead(const HtableScan *scan, rc_bytes key, bool is_new)
{
	rc_bytes	unsalted = key;
	rc_bytes	at;
	int			cmp;

	/* ranges are of what is behind the salt */
	if (scan->mapping->options->salt_buckets > 0)
		unsalted = (rc_bytes) {key.data + 1, key.len - 1};
	if (htable_ranges_intersect(scan->ranges, htable_ranges_point(unsalted))->nranges == 0)
		return false;
	if (scan->row == NULL)
		return true;
	if (boolVal(htable_scan_private(scan, HTABLE_PRIVATE_ANY_ORDER)))
		return is_new;
	at = scan->row->key;
	if (boolVal(htable_scan_private(scan, HTABLE_PRIVATE_MERGED)))
	{
		key = unsalted;
		at = (rc_bytes) {at.data + 1, at.len - 1};
	}
	cmp = htable_bytes_compare(key, at);
	return boolVal(htable_scan_private(scan, HTABLE_PRIVATE_REVERSED)) ? cmp < 0 : cmp > 0;
}

const char *
htable_open_scans_meet(const EState *writes, const HtableMapping *mapping, rc_bytes key,
					   bool is_new)
{
	dlist_iter	iter;

	dlist_foreach(iter, &open_scans)
	{
		HtableScan *scan = dlist_container(HtableScan, open_scans, iter.cur);

		if (scan->estate == writes || scan->told_of_insert ||
			scan->mapping->serverid != mapping->serverid ||
			strcmp(scan->mapping->table_name, mapping->table_name) != 0 ||
			!lies_ahead(scan, key, is_new))
			continue;
		scan->told_of_insert = true;
		return scan->mapping->relname;
	}
	return NULL;
}
