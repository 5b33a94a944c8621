/*
 * commit_versions.c
 *		Is what a transaction relied on still so, of single versions of columns?
 *
 * Rows are read raw, with all that markers hide.  HBase tests one time of a row when
 * it is written: the newest one that is compared.  Others rely on this look.
 */
#include "commit_parts.h"

typedef struct Look
{
	const char *table_name;
	HtableCommitRow *rows;
	int		   *places;			/* of the rows that are read */
	bool	   *came;			/* by place among those */
} Look;

/* The cell of that time, which may be hidden. */
static const rc_cell *
find_cell(const rc_row *raw, const rc_net_version *version)
{
	Size		low = 0;
	Size		high = raw->ncells;

	while (low < high)
	{
		Size		middle = low + (high - low) / 2;
		const rc_cell *cell = &raw->cells[middle];
		int			cmp = htable_name_compare(cell->family, cell->qualifier, version->family, version->qualifier);

		if (cmp < 0 || (cmp == 0 && (int64) cell->timestamp > version->timestamp))
			low = middle + 1;
		else
			high = middle;
	}
	/* markers of a time come before its cell */
	while (low < raw->ncells && raw->cells[low].type != RC_CELL_PUT &&
		   (int64) raw->cells[low].timestamp == version->timestamp)
		low++;
	return low < raw->ncells ? &raw->cells[low] : NULL;
}

/* Is the version as it was, and will the one that is put be seen? */
static bool
holds(const HtableHistory *history, const rc_row *raw, const rc_net_version *version)
{
	bool		there = htable_history_shows(history, version->family, version->qualifier, version->timestamp);

	if (version->value.data != NULL &&
		htable_history_hidden_by(history, version->family, version->qualifier, version->timestamp) >= 0)
		return false;
	if (!version->compared)
		return true;
	if (there != (version->seen.data != NULL))
		return false;
	return !there || rc_bytes_equal(find_cell(raw, version)->value, version->seen);
}

static void
check_row(const char *table_name, const HtableCommitRow *row, const rc_row *raw)
{
	HtableHistory *history = htable_history_make(false);

	for (Size i = 0; i < raw->ncells; i++)
		htable_history_add(history, raw->cells[i].family, raw->cells[i].qualifier, (int64) raw->cells[i].timestamp,
						   raw->cells[i].type);
	for (Size i = 0; i < row->net.nversions; i++)
	{
		if (!holds(history, raw, &row->net.versions[i]))
			htable_commit_conflict(table_name, row);
	}
}

static void
take_row(void *ctx, int place, const rc_row *raw)
{
	Look	   *look = ctx;

	look->came[place] = true;
	check_row(look->table_name, &look->rows[look->places[place]], raw);
}

static void
look_at(HtableConnection *connection, Look *look, int n)
{
	static const rc_row nothing;
	rc_scanner_stats ignored = {0};
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * Max(n, 1));
	HtableGet	get = {
		.connection = connection,
		.table_name = look->table_name,
		.keys = keys,
		.nkeys = n,
		.raw = true,
		.max_versions = RC_ALL_VERSIONS,
		.cache_blocks = true,
		.options = &htable_session_options(connection)->tables,
		.take = take_row,
		.ctx = look
	};

	look->came = palloc0(sizeof(bool) * Max(n, 1));
	for (int i = 0; i < n; i++)
		keys[i] = look->rows[look->places[i]].key;
	htable_rows_get(&get, &ignored);
	for (int i = 0; i < n; i++)
	{
		if (!look->came[i])
			check_row(look->table_name, &look->rows[look->places[i]], &nothing);
	}
}

/* Of the newest time that has something to compare. */
static HtableCellCheck
condition_of(const HtableCommitRow *row)
{
	const rc_netrow *net = &row->net;
	HtableCompared *columns = palloc(sizeof(HtableCompared) * Max(net->nversions, 1));
	HtableCellCheck check = {.condition.kind = RC_CONDITION_NONE};
	int64		time = -1;
	bool		some = false;
	int			n = 0;

	for (Size i = 0; i < net->nversions; i++)
	{
		if (net->versions[i].compared)
			time = Max(time, net->versions[i].timestamp);
	}
	for (Size i = 0; i < net->nversions; i++)
	{
		const rc_net_version *version = &net->versions[i];

		if (!version->compared || version->timestamp != time)
			continue;
		some = some || version->seen.data != NULL;
		columns[n++] = (HtableCompared) {version->family, version->qualifier, version->seen, 0};
	}
	if (n == 0)
		return check;
	if (!some)
		check.condition = (rc_condition) {.kind = RC_CONDITION_ABSENT,.family = columns[0].family,.qualifier = columns[0].qualifier};
	else if (row->one_cell)
		check = htable_cell_check_choose(&(rc_netrow) {.compared = columns,.ncompared = n}, NULL);
	else
		check.condition = htable_condition_columns_are(columns, n);
	check.condition.time_from = time;
	check.condition.time_to = time + 1;
	return check;
}

void
htable_commit_check_versions(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n)
{
	int			batch = htable_session_batch_rows(connection);
	Look		look = {table_name, rows, palloc(sizeof(int) * Min(batch, n))};
	int			nplaces = 0;

	for (int i = 0; i < n; i++)
	{
		if (rows[i].net.nversions > 0)
			look.places[nplaces++] = i;
		if (nplaces == 0 || (nplaces < batch && i + 1 < n))
			continue;
		look_at(connection, &look, nplaces);
		for (int j = 0; j < nplaces; j++)
		{
			HtableCommitRow *row = &rows[look.places[j]];

			row->of_versions = condition_of(row);
		}
		nplaces = 0;
	}
}
