/*
 * regionlist.c
 *		The regions of a table as hbase:meta has them, with their servers' loads.
 *
 * Unlike a walk (regionwalk.c) it shows what is there: also regions that nobody
 * serves, and those of a disabled table, and waits for none of them.  Rows of
 * hbase:meta are in the order of tables, then of start keys, so the list ends
 * with the first row of another table.
 * Upstream: MetaTableAccessor, CatalogFamilyFormat.
 */
#include <string.h>

#include "regionclient/cluster/client.h"
#include "loads.h"
#include "regionclient/cluster/meta_row.h"
#include "regionclient/cluster/regionwalk.h"
#include "regionclient/wire/tablename.h"

struct rc_regionlist
{
	rc_child	child;			/* first member: the client may be closed first */
	rc_client  *client;
	rc_scanner *scanner;		/* of hbase:meta; NULL: all rows are read */
	rc_regionwalk *walk;		/* ... or over its own region, which has no row there */
	rc_loads	loads;			/* holds the regions */
	rc_region_view *views;
	size_t		allocated;
	bool		interrupted;	/* the last call was */
};

static void
list_release(rc_child *child)
{
	rc_regionlist *list = (rc_regionlist *) child;

	rc_loads_free(&list->loads);
	rc_client_free(list->client, list->views);
}

static void
take_load(void *ctx, size_t place, const rc_region_load *load)
{
	rc_regionlist *list = ctx;
	rc_region_view *view = &list->views[place];

	view->has_load = true;
	view->files = load->files;
	view->files_mb = load->files_mb;
	view->memory_mb = load->memory_mb;
	view->reads = load->reads;
	view->writes = load->writes;
}

static rc_status
open_scanner(rc_regionlist *list, rc_error *err)
{
	rc_column	info = {.family = rc_bytes_cstr("info"), .any_qualifier = true};
	rc_range	range = {.start_inclusive = true};
	rc_read		read = {.table = rc_bytes_cstr(RC_META_TABLE), .columns = &info, .ncolumns = 1,
		.time_to = INT64_MAX, .max_versions = 1, .cache_blocks = true, .ranges = &range, .nranges = 1};
	rc_buf		start;
	rc_status	status;

	rc_buf_init(&start, &list->client->host);
	rc_buf_put(&start, list->loads.table.data, list->loads.table.len);
	rc_buf_put(&start, ",", 1);
	range.start = rc_bytes_of(start.data, start.len);
	status = start.failed ? rc_no_memory(err) : rc_scanner_open(list->client, &read, &list->scanner, err);
	rc_buf_free(&start);
	return status;
}

rc_status
rc_regionlist_open(rc_client *client, rc_bytes table, rc_regionlist **list, rc_error *err)
{
	rc_regionlist *new = rc_child_alloc(client, sizeof(rc_regionlist), list_release);
	rc_status	status;

	*list = NULL;
	if (new == NULL)
		return rc_no_memory(err);
	new->client = client;
	table = rc_table_name_bare(table);
	if (!rc_loads_init(&new->loads, client, table))
		status = rc_no_memory(err);
	else if (rc_bytes_equal(table, rc_bytes_cstr(RC_META_TABLE)))
		status = rc_regionwalk_open(client, table, &new->walk, err);
	else
		status = open_scanner(new, err);
	new->loads.take = take_load;
	new->loads.ctx = new;
	if (status != RC_OK)
		rc_child_free(client, &new->child);
	else
		*list = new;
	return status;
}

/* ----- the regions ----- */

/* Takes in a region; the view's bytes are those of the copy that the loads hold. */
static rc_status
add_region(rc_regionlist *list, const rc_location *from, rc_bytes state, rc_error *err)
{
	bool		has_room = RC_ARRAY_RESERVE(&list->client->host, list->views, list->allocated, list->loads.n + 1);
	rc_region  *region = has_room ? rc_region_create(list->client, from) : NULL;
	size_t		place = list->loads.n;
	bool		added = region != NULL && rc_loads_add(&list->loads, region);
	rc_region_view *view;

	if (added)
	{
		view = &list->views[place];
		memset(view, 0, sizeof(*view));
		view->name = region->name;
		view->start = region->start;
		view->end = region->end;
		view->server = from->server;
		rc_text_copy(view->state, sizeof(view->state), state.len > 0 ? state : rc_bytes_cstr("OPEN"));
	}
	rc_region_unref(region);
	return added ? RC_OK : rc_no_memory(err);
}

static rc_status
read_regions(rc_regionlist *list, rc_error *err)
{
	rc_bytes	table = rc_bytes_of(list->loads.table.data, list->loads.table.len);
	const rc_row *cells;
	rc_meta_row row;
	rc_status	status;

	while ((status = rc_scanner_next(list->scanner, &cells, err)) == RC_OK &&
		   cells != NULL && rc_region_name_is_of(cells->key, table))
	{
		status = rc_meta_row_read(table, cells, &row, err);
		if (status == RC_OK && row.has_info && !row.gone)
			status = add_region(list, &row.region, row.state, err);
		if (status != RC_OK)
			return status;
	}
	if (status != RC_OK)
		return status;
	rc_scanner_close(list->scanner, false);
	list->scanner = NULL;
	return list->loads.n > 0 ? RC_OK : rc_error_set(err, RC_TABLE_MISSING, "hbase:meta has no region of the table");
}

static rc_status
read_region_of_meta(rc_regionlist *list, rc_error *err)
{
	const rc_bytes *start;
	rc_status	status = rc_regionwalk_next(list->walk, &start, err);

	if (status == RC_OK)
	{
		rc_location location = rc_region_location(rc_regionwalk_region(list->walk));

		status = add_region(list, &location, rc_bytes_of(NULL, 0), err);
	}
	if (status != RC_OK)
		return status;
	rc_regionwalk_close(list->walk);
	list->walk = NULL;
	return RC_OK;
}

rc_status
rc_regionlist_read(rc_regionlist *list, int patience, const rc_region_view **regions, size_t *n,
				   rc_error *err)
{
	rc_status	status = RC_OK;

	list->loads.retry.patience = patience;
	if (list->walk != NULL)
		status = read_region_of_meta(list, err);
	else if (list->scanner != NULL)
		status = read_regions(list, err);
	if (status == RC_OK)
		status = rc_loads_read(&list->loads, err);
	list->interrupted = status == RC_INTERRUPTED;
	*regions = list->views;
	*n = list->loads.n;
	return status;
}

void
rc_regionlist_close(rc_regionlist *list)
{
	if (list == NULL)
		return;
	rc_scanner_close(list->scanner, list->interrupted);
	rc_regionwalk_close(list->walk);
	rc_child_free(list->client, &list->child);
}
