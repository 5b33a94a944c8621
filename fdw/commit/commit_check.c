/*
 * commit_check.c
 *		Is everything that a transaction relied on still so?
 *
 * Rows are read raw: that shows delete markers, too, which decide on the times of
 * what is put.  So upserts are looked at as well, though they rely on nothing.
 */
#include "commit_parts.h"

#include "access/relation.h"
#include "access/transam.h"

void
htable_raise_duplicate(Relation rel, const HtableMapping *mapping, rc_bytes key)
{
	ereport(ERROR,
			(errcode(ERRCODE_UNIQUE_VIOLATION),
			 errmsg("duplicate row key in foreign table \"%s\"", mapping->relname),
			 htable_may_read_key(mapping) ? errdetail("Key %s already exists.", htable_key_show(mapping, key)) : 0,
			 errtable(rel)));
}

static const char *
show_key(const HtableCommitRow *row)
{
	return htable_may_read_key_of(row->relid) ? htable_show_bytes((const char *) row->key.data, row->key.len) :
		HTABLE_KEY_WITHHELD;
}

/* A type of users may run their code when a key is decoded; that of an enum does not. */
static bool
has_builtin_key(const HtableMapping *mapping)
{
	for (int i = 0; i < mapping->nkeys; i++)
		if (mapping->keys[i].column->typid >= FirstNormalObjectId && !type_is_enum(mapping->keys[i].column->typid))
			return false;
	return true;
}

/*
 * As INSERT says it, unless the foreign table is gone.  The role that commits may be another than the
 * one that wrote, so no check of a domain and no other code of users may run here.
 */
static void
raise_duplicate(const char *table_name, const HtableCommitRow *row)
{
	Relation	rel = try_relation_open(row->relid, AccessShareLock);
	const HtableMapping *mapping = rel != NULL ? htable_mapping_without_domains(rel) : NULL;

	if (mapping != NULL && has_builtin_key(mapping))
		htable_raise_duplicate(rel, mapping, row->key);
	ereport(ERROR,
			(errcode(ERRCODE_UNIQUE_VIOLATION),
			 errmsg("duplicate row key in HBase table \"%s\"", table_name),
			 errdetail("Key \"%s\" already exists.", show_key(row)),
			 rel != NULL ? errtable(rel) : 0));
}

void
htable_commit_conflict(const char *table_name, const HtableCommitRow *row)
{
	if (row->net.unchecked)
		raise_duplicate(table_name, row);
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("could not commit changes of HBase table \"%s\" due to concurrent update", table_name),
			 errdetail("The row with key \"%s\" was changed after the transaction had read or written it.", show_key(row)),
			 errhint("The transaction may succeed if it is run again.")));
}

/* Has the change a condition, or does it remove cells? */
static bool
relies_on_row(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data == NULL)
			return true;
	}
	return rc_netrow_has_conditions(net) || rc_netrow_has_any_family(&net->emptied);
}

/* ---- reading ---- */

/* How rows are read. */
typedef enum Reading
{
	READ_RAW,
	READ_MARKERS,				/* raw, with all versions and without values */
	READ_SHOWN,
	READ_REFERENCES				/* what filters see of long values */
} Reading;

/* Names of families or of qualifiers, each once.  If there are more than fit, all are meant. */
typedef struct Names
{
	rc_bytes	names[HTABLE_GUARDED_COLUMNS];
	int			n;
	bool		all;
} Names;

static void
add_name(Names *set, rc_bytes name)
{
	for (int i = 0; i < set->n && !set->all; i++)
	{
		if (rc_bytes_equal(set->names[i], name))
			return;
	}
	set->all = set->all || set->n == lengthof(set->names);
	if (!set->all)
		set->names[set->n++] = name;
}

static void
add_families(Names *set, const rc_net_families *families)
{
	set->all = set->all || families->all;
	for (size_t i = 0; i < families->n; i++)
		add_name(set, families->names[i]);
}

/* Adds the part of the row that a change concerns.  The rest may be large, or hidden from the user. */
static void
add_concerned(const rc_netrow *net, Names *families, Names *qualifiers)
{
	qualifiers->all = qualifiers->all || rc_netrow_has_conditions(net) || rc_netrow_has_any_family(&net->emptied) ||
		net->nversions > 0;
	for (size_t i = 0; i < net->ncells; i++)
	{
		add_name(families, net->cells[i].family);
		add_name(qualifiers, net->cells[i].qualifier);
	}
	for (size_t i = 0; i < net->nversions; i++)
		add_name(families, net->versions[i].family);
	for (size_t i = 0; i < net->ncompared; i++)
		add_name(families, net->compared[i].family);
	for (size_t i = 0; i < net->nexists; i++)
		add_families(families, &net->exists[i]);
	for (size_t i = 0; i < net->nscopes; i++)
		add_families(families, &(rc_net_families) {net->scopes[i].family.len == 0, &net->scopes[i].family, 1});
	add_families(families, &net->absent);
	add_families(families, &net->emptied);
}

/* Reads the rows at these places, by ascending keys.  Rows that only put cells are written even if HBase denies that. */
static void
read_rows(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, const int *places,
		  int n, Reading reading, void (*take) (void *ctx, int place, const rc_row *row), void *ctx)
{
	rc_scanner_stats ignored = {0};
	rc_bytes   *keys = palloc_extended(sizeof(rc_bytes) * Max(n, 1), MCXT_ALLOC_HUGE);
	bool		denied = false;
	Names		families = {.n = 0};
	Names		qualifiers = {.n = 0};
	HtableGet	get = {
		.connection = connection,
		.table_name = table_name,
		.keys = keys,
		.nkeys = n,
		.raw = reading == READ_RAW || reading == READ_MARKERS,
		.no_values = reading == READ_RAW || reading == READ_MARKERS,
		.references = reading == READ_REFERENCES,
		.cache_blocks = true,
		.denied = reading == READ_RAW ? &denied : NULL,
		.options = &htable_session_options(connection)->tables,
		.take = take,
		.ctx = ctx
	};

	for (int i = 0; i < n; i++)
	{
		const rc_netrow *net = &rows[places[i]].net;

		keys[i] = rows[places[i]].key;
		if (reading == READ_MARKERS || (reading == READ_SHOWN && net->nversions > 0))
			get.max_versions = RC_ALL_VERSIONS;
		for (size_t j = 0; j < net->ncompared && reading == READ_RAW; j++)
			get.no_values = get.no_values && net->compared[j].value.data == NULL;
		if (reading == READ_RAW && rows[places[i]].one_cell && net->nexists > 0)
			get.no_values = false;
		if (relies_on_row(net))
			get.denied = NULL;
		add_concerned(net, &families, &qualifiers);
	}
	qsort(families.names, families.n, sizeof(rc_bytes), htable_bytes_order);
	get.families = families.names;
	get.nfamilies = families.all ? 0 : families.n;
	get.qualifiers = qualifiers.names;
	get.nqualifiers = qualifiers.all ? 0 : qualifiers.n;
	htable_rows_get(&get, &ignored);
	for (int i = 0; i < n && denied; i++)
		rows[places[i]].unreadable = true;
}

/* ---- what HBase has ---- */

typedef struct Look
{
	HtableCommitRow *rows;
	const int  *places;			/* of the rows that are read */
	int		   *unclear;		/* likewise, of those to be read once more */
	int			nunclear;
	int		   *assumed;		/* likewise, of those whose newest marker must be looked for */
	int			nassumed;
	bool	   *came;			/* by place among those: HBase has the row */
} Look;

rc_cell *
htable_cells_copy(const rc_cell *from, size_t n)
{
	rc_cell    *cells = palloc_extended(sizeof(rc_cell) * Max(n, 1), MCXT_ALLOC_HUGE);

	for (size_t i = 0; i < n; i++)
	{
		cells[i] = from[i];
		cells[i].family = htable_bytes_copy(cells[i].family);
		cells[i].qualifier = htable_bytes_copy(cells[i].qualifier);
		cells[i].value = htable_bytes_copy(cells[i].value);
	}
	return cells;
}

/* The cells of a row that is gone with the next one. */
static void
keep_cells(HtableCommitRow *row, const rc_row *from)
{
	row->stored.cells = row->one_cell ? htable_cell_check_copy(from, row->net.compared, row->net.ncompared) :
		htable_cells_copy(from->cells, from->ncells);
	row->stored.ncells = from->ncells;
}

static int64
newest_marker_of(const rc_row *raw)
{
	int64		newest = -1;

	for (size_t i = 0; i < raw->ncells; i++)
	{
		if (raw->cells[i].type != RC_CELL_PUT)
			newest = Max(newest, (int64) raw->cells[i].timestamp);
	}
	return newest;
}

/* A marker that is only assumed does no harm, unless it hides a given timestamp or lies in the future. */
static bool
needs_true_marker(const HtableCommitRow *row)
{
	for (size_t i = 0; i < row->net.ncells; i++)
	{
		if (row->net.cells[i].timestamp >= 0 && row->net.cells[i].timestamp <= row->newest_marker)
			return true;
	}
	return row->newest_marker > htable_instant_now();
}

static void
take_true_marker(void *ctx, int place, const rc_row *raw)
{
	Look	   *look = ctx;

	look->rows[look->assumed[place]].newest_marker = newest_marker_of(raw);
}

static void
take_raw(void *ctx, int place, const rc_row *raw)
{
	Look	   *look = ctx;
	HtableCommitRow *row = &look->rows[look->places[place]];
	rc_row		visible;
	bool		unclear;

	htable_arena_check(rc_netrow_visible(&htable_arena, raw, &visible, &row->newest_marker, &unclear));
	keep_cells(row, &visible);
	if (unclear)
		look->unclear[look->nunclear++] = look->places[place];
	if (row->newest_marker > newest_marker_of(raw) && needs_true_marker(row))
		look->assumed[look->nassumed++] = look->places[place];
}

static void
take_shown(void *ctx, int place, const rc_row *shown)
{
	Look	   *look = ctx;

	keep_cells(&look->rows[look->unclear[place]], shown);
}

static void
look_at(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, const int *places, int n)
{
	Look		look = {rows, places, palloc(sizeof(int) * Max(n, 1)),.assumed = palloc(sizeof(int) * Max(n, 1))};

	for (int i = 0; i < n; i++)
	{
		rows[places[i]].stored.ncells = 0;
		rows[places[i]].newest_marker = -1;
		rows[places[i]].may_be_stale = false;
	}
	read_rows(connection, table_name, rows, places, n, READ_RAW, take_raw, &look);
	read_rows(connection, table_name, rows, look.assumed, look.nassumed, READ_MARKERS, take_true_marker, &look);
	for (int i = 0; i < look.nunclear; i++)
		rows[look.unclear[i]].stored.ncells = 0;
	read_rows(connection, table_name, rows, look.unclear, look.nunclear, READ_SHOWN, take_shown, &look);
}

/* ---- checking ---- */

/* An upsert with a timestamp of its own writes a version, which need not be the newest. */
static bool
may_stay_hidden(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].timestamp >= 0)
			return !relies_on_row(net) && !net->exact;
	}
	return false;
}

/* Is the row as the transaction relies on it, and will what it writes be seen? */
static void
check_row(const char *table_name, const HtableCommitRow *row)
{
	const rc_row *stored = row->stored.ncells > 0 ? &row->stored : NULL;
	int64		by;

	if (!rc_netrow_holds(&row->net, stored))
		htable_commit_conflict(table_name, row);
	if (!may_stay_hidden(&row->net) && rc_netrow_is_hidden(&row->net, stored, row->newest_marker, &by))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("row of HBase table \"%s\" was written or deleted at a later time than it is changed at", table_name),
				 errdetail("The row with key \"%s\" has a cell or delete marker at " INT64_FORMAT " ms, which hides what is written before.",
						   show_key(row), by)));
}

static bool
compares_versions(const rc_netrow *net)
{
	for (size_t i = 0; i < net->nversions; i++)
	{
		if (net->versions[i].compared && net->versions[i].seen.data != NULL)
			return true;
	}
	return false;
}

/*
 * Marks the rows that might need a filter which their region servers cannot test.  Other rows
 * have an exact form everywhere, and get it if the writer finds their server too old.
 */
static void
find_old_servers(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n)
{
	rc_bytes   *keys = palloc_extended(sizeof(rc_bytes) * Max(n, 1), MCXT_ALLOC_HUGE);
	int		   *places = palloc_extended(sizeof(int) * Max(n, 1), MCXT_ALLOC_HUGE);
	const bool *filters;
	int			nkeys = 0;

	for (int i = 0; i < n; i++)
	{
		if (!rc_netrow_writes(&rows[i].net) || !(htable_condition_needs_row(&rows[i].net) || compares_versions(&rows[i].net)))
			continue;
		places[nkeys] = i;
		keys[nkeys++] = rows[i].key;
	}
	filters = htable_servers_can(connection, table_name, RC_CAN_FILTER_CONDITIONS, keys, nkeys);
	for (int i = 0; i < nkeys; i++)
		rows[places[i]].one_cell = !filters[i];
}

void
htable_commit_check(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n,
					bool only_conditions)
{
	int			batch = htable_session_batch_rows(connection);
	int		   *places = palloc(sizeof(int) * Min(batch, n));
	int			nplaces = 0;

	find_old_servers(connection, table_name, rows, n);
	for (int i = 0; i < n; i++)
	{
		const rc_netrow *net = &rows[i].net;

		if ((relies_on_row(net) || (net->ncells > 0 && !only_conditions)) && !htable_commit_take_seen(&rows[i]))
			places[nplaces++] = i;
		if (nplaces < batch && i + 1 < n)
			continue;
		look_at(connection, table_name, rows, places, nplaces);
		for (int j = 0; j < nplaces; j++)
			check_row(table_name, &rows[places[j]]);
		nplaces = 0;
	}
	htable_commit_check_versions(connection, table_name, rows, n);
	for (int i = 0; i < n; i++)
		htable_cell_check_allow(connection, table_name, htable_commit_gap(&rows[i]));
}

/* ---- answers that were lost ---- */

static void
take_written(void *ctx, int place, const rc_row *row)
{
	Look	   *look = ctx;
	HtableCommitRow *written = &look->rows[look->places[place]];

	look->came[place] = true;
	if (rc_netrow_is_done(&written->net, row))
		written->outcome = HTABLE_ROW_WRITTEN;
}

/* Returns the delete markers of columns and families that COMMIT has sent for the row, or NULL. */
static const rc_mutation *
markers_sent(const HtableCommitRow *row)
{
	rc_action	action = htable_commit_action(row);

	return action.nmutations > 0 && action.mutations[0].kind == RC_DELETE && action.mutations[0].cells[0].type != RC_CELL_DELETE ?
		&action.mutations[0] : NULL;
}

static bool
has_marker(const rc_row *raw, const rc_cell *marker)
{
	for (size_t i = 0; i < raw->ncells; i++)
	{
		const rc_cell *cell = &raw->cells[i];

		if (cell->type == marker->type && cell->timestamp == marker->timestamp &&
			rc_bytes_equal(cell->family, marker->family) && rc_bytes_equal(cell->qualifier, marker->qualifier))
			return true;
	}
	return false;
}

/*
 * A new delete marker that is not COMMIT's own means that somebody else has been at work: a row
 * that is gone may have been deleted by them, and one that is still absent may have been written.
 */
static void
take_markers(void *ctx, int place, const rc_row *raw)
{
	Look	   *look = ctx;
	HtableCommitRow *row = &look->rows[look->places[place]];
	const rc_mutation *own = markers_sent(row);

	if (own != NULL && has_marker(raw, &own->cells[0]))
		return;
	for (size_t i = 0; i < raw->ncells; i++)
	{
		if (raw->cells[i].type != RC_CELL_PUT && (own != NULL || (int64) raw->cells[i].timestamp > row->newest_marker))
		{
			row->overtaken = true;
			row->outcome = HTABLE_ROW_UNKNOWN;
		}
	}
}

static void
find_overtaken(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int *places, int n)
{
	Look		look = {.rows = rows,.places = places};
	int			kept = 0;

	for (int i = 0; i < n; i++)
	{
		const HtableCommitRow *row = &rows[places[i]];

		if (row->outcome != HTABLE_ROW_WRITTEN ? htable_commit_makes_row(row) :
			htable_commit_is_exact(&row->net) && markers_sent(row) != NULL)
			places[kept++] = places[i];
	}
	read_rows(connection, table_name, rows, places, kept, READ_RAW, take_markers, &look);
}

static bool
puts_cells(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data != NULL)
			return true;
	}
	return false;
}

/*
 * A row that has got another key is gone, too, if another client has deleted it with the same
 * markers; its copy would then undo that DELETE.  Only cells that were put with it prove otherwise.
 */
static void
doubt_moved_rows(HtableCommitRow *rows, const int *places, int n, bool together)
{
	for (int i = 0; i < n && together; i++)
	{
		if (rows[places[i]].outcome == HTABLE_ROW_WRITTEN && puts_cells(&rows[places[i]].net))
			return;
	}
	for (int i = 0; i < n; i++)
	{
		HtableCommitRow *row = &rows[places[i]];

		if (row->outcome == HTABLE_ROW_WRITTEN && row->net.emptied.all && row->stored.ncells > 0 && !puts_cells(&row->net))
		{
			row->outcome = HTABLE_ROW_UNKNOWN;
			row->overtaken = true;
		}
	}
}

void
htable_commit_find_written(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n,
						   bool together)
{
	int		   *places = palloc_extended(sizeof(int) * Max(n, 1), MCXT_ALLOC_HUGE);
	Look		look = {.rows = rows,.places = places};
	int			nplaces = 0;

	for (int i = 0; i < n; i++)
	{
		if (rows[i].outcome == HTABLE_ROW_UNKNOWN || rows[i].outcome == HTABLE_ROW_REFUSED_AGAIN)
			places[nplaces++] = i;
	}
	look.came = palloc0(sizeof(bool) * Max(nplaces, 1));
	read_rows(connection, table_name, rows, places, nplaces, READ_SHOWN, take_written, &look);
	for (int i = 0; i < nplaces; i++)
	{
		if (!look.came[i] && rc_netrow_is_done(&rows[places[i]].net, NULL))
			rows[places[i]].outcome = HTABLE_ROW_WRITTEN;
		rows[places[i]].may_be_stale = true;
	}
	doubt_moved_rows(rows, places, nplaces, together);
	find_overtaken(connection, table_name, rows, places, nplaces);
}

/* ---- rows that were refused ---- */

/* Of long values in MOB families filters see only what stands for them. */
static void
take_references(void *ctx, int place, const rc_row *row)
{
	Look	   *look = ctx;
	HtableCommitRow *refused = &look->rows[look->places[place]];
	const rc_netrow *net = &refused->net;
	HtableCompared *columns = palloc_extended(sizeof(HtableCompared) * net->ncompared, MCXT_ALLOC_HUGE);
	size_t		at = 0;

	for (size_t i = 0; i < net->ncompared; i++)
	{
		int			cmp = 1;

		columns[i] = net->compared[i];
		while (at < row->ncells &&
			   (cmp = htable_name_compare(row->cells[at].family, row->cells[at].qualifier, columns[i].family, columns[i].qualifier)) < 0)
			at++;
		if (cmp == 0 && columns[i].value.data != NULL)
			columns[i].value = htable_bytes_copy(row->cells[at].value);
	}
	refused->references = columns;
}

/* The references are read before the values are checked, so that they are not those of newer values. */
static void
find_references(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, const int *places, int n)
{
	int		   *comparing = palloc_extended(sizeof(int) * Max(n, 1), MCXT_ALLOC_HUGE);
	Look		look = {.rows = rows,.places = comparing};
	int			kept = 0;

	for (int i = 0; i < n; i++)
	{
		if (rows[places[i]].net.ncompared > 0 && rows[places[i]].stored.ncells > 0 && !rows[places[i]].one_cell)
			comparing[kept++] = places[i];
	}
	read_rows(connection, table_name, rows, comparing, kept, READ_REFERENCES, take_references, &look);
}

static bool
have_same_times(const HtableCommitRow *a, const HtableCommitRow *b)
{
	if (a->newest_marker != b->newest_marker || a->stored.ncells != b->stored.ncells)
		return false;
	for (size_t i = 0; i < a->stored.ncells; i++)
	{
		if (a->stored.cells[i].timestamp != b->stored.cells[i].timestamp)
			return false;
	}
	return true;
}

void
htable_commit_recheck(HtableConnection *connection, const char *table_name, HtableCommitRow *rows, int n, bool is_last)
{
	int		   *places = palloc_extended(sizeof(int) * n, MCXT_ALLOC_HUGE);
	HtableCommitRow *before = palloc_extended(sizeof(HtableCommitRow) * n, MCXT_ALLOC_HUGE);
	int			nplaces = 0;

	for (int i = 0; i < n; i++)
	{
		if (rows[i].outcome != HTABLE_ROW_REFUSED)
			continue;
		before[nplaces] = rows[i];
		places[nplaces++] = i;
	}
	find_references(connection, table_name, rows, places, nplaces);
	look_at(connection, table_name, rows, places, nplaces);
	for (int i = 0; i < nplaces; i++)
	{
		HtableCommitRow *row = &rows[places[i]];

		check_row(table_name, row);
		htable_commit_check_versions(connection, table_name, row, 1);
		htable_cell_check_allow(connection, table_name, htable_commit_gap(row));
		/* Only cells that the user cannot see make a guard refuse an unchanged row so often. */
		if (is_last && !relies_on_row(&row->net) && have_same_times(&before[i], row))
			row->unreadable = true;
	}
}
