/*
 * source_capabilities.c
 *		What each kind of source can do, and what that costs.
 *
 * Costs are in units of seq_page_cost, which stands for about 10 us.  Those of rows and cells have the
 * ratios of scans of TPC-H's tables in the block cache.
 */
#include "option.h"

const HtableCapabilities htable_server_capabilities = {
	.kind = HTABLE_SOURCE_SERVERS,
	.filters = true,
	.reverse = true,
	.limits = true,
	.aggregates = true,
	.has_servers = true,
	.writes = true,
	.call_cost = 15.0,
	.key_cost = 1.0,
	.row_read_cost = 0.01,
	.cell_read_cost = 0.007,
	.cell_send_cost = 0.002,
	.byte_send_cost = 0.0001
};

/* The cells of a block can only be read forward, and nothing is sent. */
const HtableCapabilities htable_snapshot_capabilities = {
	.kind = HTABLE_SOURCE_SNAPSHOT,
	.limits = true,
	.has_index = true,
	.shows_counters = true,
	.why_read_only = "It shows a snapshot.",
	.why_no_mirror = "It shows a snapshot, which never changes.",
	.call_cost = 15.0,
	.key_cost = 1.0,
	.cell_read_cost = 0.004
};

/* WebHDFS and Amazon S3 take some 20 ms for a request, and each key takes one.  A scan's requests overlap its work. */
const HtableCapabilities htable_remote_snapshot_capabilities = {
	.kind = HTABLE_SOURCE_SNAPSHOT,
	.limits = true,
	.has_index = true,
	.seeks_slowly = true,
	.shows_counters = true,
	.why_read_only = "It shows a snapshot.",
	.why_no_mirror = "It shows a snapshot, which never changes.",
	.call_cost = 2000.0,
	.key_cost = 2000.0,
	.list_key_cost = 2000.0,
	.cell_read_cost = 0.005
};
