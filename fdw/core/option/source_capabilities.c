/*
 * source_capabilities.c
 *		What each kind of source can do, and what that costs.
 *
 * Costs are in units of seq_page_cost, which stands for about 10 us.  The costs of rows and cells have the ratios
 * of scans of TPC-H's tables in the block cache.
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

/* Local snapshots: the cells of a block can only be read forward, and nothing is sent over the network. */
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

/*
 * Remote snapshots: WebHDFS and Amazon S3 take about 20 ms for a request, and each key needs one.  A scan's
 * requests overlap with its processing.
 */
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
