/*
 * open_scans.c
 *		The stage that lists the scans that are open in this session.  The list tells whether a scan may
 *		still come to a row that another statement inserts, and how many scans share a statement's memory.
 *
 * HBase has no snapshot of a table: a region that a scan has not come to is
 * read as it is by then.  So a loop that inserts while it reads may be fed by
 * its own rows.
 */
#include "open_scans.h"

#include "lib/ilist.h"

/* Answers of scans that share their memory have at least so many bytes: one block of HBase's files. */
#define LEAST_SHARED_ANSWER	(64 * 1024)

typedef struct OpenScan
{
	HtableSource source;
	dlist_node	link;
	const HtableRangeSet *ranges;	/* It is NULL unless the scan is in the list. */
	const HtableRangeSet *later;	/* As in HtableRequest. */
	const rc_row *row;			/* The scan has come to this row; NULL means that it has not given one. */
	bool		told_of_insert;
} OpenScan;

static dlist_head open_scans = DLIST_STATIC_INIT(open_scans);

/*
 * A Merge Append keeps the scans of all partitions open.  So each scan beyond those of an asynchronous
 * Append gets a smaller share, and all of them together take about as much memory again.
 */
static void
share_memory(const HtableScanDesc *desc, rc_read *read)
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
	read->fetch_bytes = (size_t) Max(htable_session_options(desc->connection)->fetch_bytes * ratio * ratio, LEAST_SHARED_ANSWER);
}

static bool
open_scan_open(HtableSource *source, HtableRequest *request)
{
	OpenScan   *scan = (OpenScan *) source;

	share_memory(source->desc, &request->read);
	if (!htable_source_open(source->input, request))
		return false;
	/* A parallel scan has no ranges, but nothing can insert while it runs. */
	scan->ranges = request->ranges;
	scan->later = request->later;
	scan->row = NULL;
	if (scan->ranges != NULL)
		dlist_push_head(&open_scans, &scan->link);
	return true;
}

static bool
open_scan_next(HtableSource *source, HtableSourceRow *row)
{
	bool		found = htable_source_next(source->input, row);

	((OpenScan *) source)->row = found ? row->cells : NULL;
	return found;
}

static void
open_scan_close(HtableSource *source, HtableClose how)
{
	OpenScan   *scan = (OpenScan *) source;

	if (scan->ranges != NULL)
		dlist_delete(&scan->link);
	scan->ranges = NULL;
}

const HtableSourceOps htable_open_scan_stage = {sizeof(OpenScan),.open = open_scan_open,.next = open_scan_next,.close = open_scan_close};

/*
 * Would the scan read the key in a region that it opens from here on?  One that
 * gives rows in any order may have given this row, unless the row is new.
 */
static bool
lies_ahead(const OpenScan *scan, rc_bytes key, bool is_new)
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
	if (htable_plan_flag(desc, HTABLE_PRIVATE_ANY_ORDER))
		return is_new;
	at = scan->row->key;
	if (htable_plan_flag(desc, HTABLE_PRIVATE_MERGED))
	{
		key = unsalted;
		at = (rc_bytes) {at.data + 1, at.len - 1};
	}
	cmp = htable_bytes_compare(key, at);
	return htable_plan_flag(desc, HTABLE_PRIVATE_REVERSED) ? cmp < 0 : cmp > 0;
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

		if (desc->node->ss.ps.state == writes || scan->told_of_insert ||
			desc->mapping->serverid != mapping->serverid ||
			strcmp(desc->mapping->table_name, mapping->table_name) != 0 ||
			!lies_ahead(scan, key, is_new))
			continue;
		scan->told_of_insert = true;
		return desc->mapping->relname;
	}
	return NULL;
}
