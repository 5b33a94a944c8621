/*
 * open_scans.c
 *		The stage that registers the session's open scans.  The list tells whether a scan may still reach a row that
 *		another statement inserts, and how many scans share a statement's memory.
 *
 * HBase has no snapshot isolation for a table: a scan sees each region as it is when the scan reaches it.  So a loop
 * that inserts while it reads may read its own rows.
 */
#include "open_scans.h"

#include "lib/ilist.h"

/* Minimum response size for scans that share their memory: one HFile block. */
#define MIN_SCAN_RESPONSE_BYTES	(64 * 1024)

typedef struct OpenScan
{
	HtableSource source;
	dlist_node	link;
	const HtableRangeSet *ranges;	/* Key ranges of the scan; NULL unless the scan is in open_scans. */
	const HtableRangeSet *later;	/* Further key ranges that the scan will read by later requests, or NULL. */
	const rc_row *row;			/* The row that the scan returned last, or NULL. */
	bool		insert_reported;
} OpenScan;

static dlist_head open_scans = DLIST_STATIC_INIT(open_scans);

/*
 * Reduces the read's buffers if the statement has many open scans, as a Merge Append over partitions does.  Each scan
 * beyond HTABLE_ASYNC_SCANS gets a smaller share, so that all these further scans together take about as much memory as
 * the first HTABLE_ASYNC_SCANS.
 */
static void
shrink_buffers_if_many_scans(const HtableScanDesc *desc, rc_read *read)
{
	dlist_iter	iter;
	int			n = 1;
	double		ratio;

	dlist_foreach(iter, &open_scans)
		n += dlist_container(OpenScan, link, iter.cur)->source.desc->node->ss.ps.state == desc->node->ss.ps.state;
	if (n <= HTABLE_ASYNC_SCANS)
		return;
	ratio = (double) HTABLE_ASYNC_SCANS / n;
	read->scan_window = (size_t) (read->scan_window * ratio * ratio);
	read->fetch_bytes = (size_t) Max(htable_session_options(desc->connection)->fetch_bytes * ratio * ratio,
									 MIN_SCAN_RESPONSE_BYTES);
}

static bool
register_and_open_scan(HtableSource *source, HtableRequest *request)
{
	OpenScan   *scan = (OpenScan *) source;

	shrink_buffers_if_many_scans(source->desc, &request->read);
	if (!htable_source_open(source->input, request))
		return false;
	/* The previous execution of this scan must have been removed from open_scans. */
	Assert(scan->ranges == NULL);
	/* A parallel scan has no ranges, but nothing can insert while it runs. */
	scan->ranges = request->ranges;
	scan->later = request->later;
	scan->row = NULL;
	if (scan->ranges != NULL)
		dlist_push_head(&open_scans, &scan->link);
	return true;
}

static bool
fetch_and_remember_row(HtableSource *source, HtableSourceRow *row)
{
	bool		found = htable_source_next(source->input, row);

	((OpenScan *) source)->row = found ? row->cells : NULL;
	return found;
}

static void
unregister_scan(HtableSource *source, HtableClose how)
{
	OpenScan   *scan = (OpenScan *) source;

	if (scan->ranges != NULL)
		dlist_delete(&scan->link);
	scan->ranges = NULL;
}

const HtableSourceOps htable_open_scan_stage = {
	sizeof(OpenScan),.open = register_and_open_scan,.next = fetch_and_remember_row,.close = unregister_scan
};

/*
 * Would the scan read this key in a region that it opens from now on?  An unordered scan may already have returned the
 * row, unless the row is new.
 */
static bool
scan_may_still_reach_key(const OpenScan *scan, rc_bytes key, bool is_new)
{
	const HtableScanDesc *desc = scan->source.desc;
	rc_bytes	unsalted = htable_salt_skip(desc->mapping, key);
	rc_bytes	at;
	int			cmp;

	if (scan->later != NULL && htable_ranges_contain(scan->later, unsalted))
		return true;
	if (htable_ranges_intersect(scan->ranges, htable_ranges_point(unsalted))->nranges == 0)
		return false;
	if (scan->row == NULL)
		return true;
	if (desc->plan.any_order)
		return is_new;
	at = scan->row->key;
	if (desc->plan.merges_buckets)
	{
		key = unsalted;
		at = (rc_bytes) {at.data + 1, at.len - 1};
	}
	cmp = htable_bytes_compare(key, at);
	return desc->plan.reversed ? cmp < 0 : cmp > 0;
}

const char *
htable_open_scans_meet(const EState *writes, const HtableMapping *mapping, rc_bytes key,
					   bool is_new)
{
	dlist_iter	iter;

	dlist_foreach(iter, &open_scans)
	{
		OpenScan   *scan = dlist_container(OpenScan, link, iter.cur);
		const HtableScanDesc *desc = scan->source.desc;

		if (desc->node->ss.ps.state == writes || scan->insert_reported)
			continue;
		if (desc->mapping->serverid != mapping->serverid || strcmp(desc->mapping->table_name, mapping->table_name) != 0)
			continue;
		if (!scan_may_still_reach_key(scan, key, is_new))
			continue;
		scan->insert_reported = true;
		return desc->mapping->relname;
	}
	return NULL;
}
