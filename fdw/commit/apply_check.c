/*
 * apply_check.c
 *		Checks by a lookup that rows are as their changes rely on, before COMMIT sends them and after HBase has rejected them.
 *
 * The lookup also finds the delete markers that decide on the timestamps of puts.  So COMMIT
 * looks upserts up as well, although they rely on nothing.
 */
#include "commit_parts.h"

#include "access/relation.h"
#include "access/transam.h"

/* A row that holds when it is looked up, yet is rejected each time, is sent this often. */
#define MOST_TRIES	20

/* After so many rejections, a change that can do without its guard is sent without it. */
#define GUARDED_TRIES	8

/* A change with fewer bytes is within all limits of the writer. */
#define SMALL_CHANGE	(1024 * 1024)

/* A large DELETE looks up so many versions, since HBase takes longer to skip a few than to send their timestamps. */
#define VERSIONS_OF_DELETE	4

/* ---- conflicts ---- */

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
show_key(const HtableRowChange *row)
{
	return htable_may_read_key_of(row->relid) ?
		psprintf("\"%s\"%s", htable_show_bytes((const char *) row->key.data, row->key.len), htable_key_literal(row->key)) :
		"\"" HTABLE_KEY_WITHHELD "\"";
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
raise_duplicate(const char *table_name, const HtableRowChange *row)
{
	Relation	rel = try_relation_open(row->relid, AccessShareLock);
	const HtableMapping *mapping = rel != NULL ? htable_mapping_without_domains(rel) : NULL;

	if (mapping != NULL && has_builtin_key(mapping))
		htable_raise_duplicate(rel, mapping, row->key);
	ereport(ERROR,
			(errcode(ERRCODE_UNIQUE_VIOLATION),
			 errmsg("duplicate row key in HBase table \"%s\"", table_name),
			 errdetail("Key %s already exists.", show_key(row)),
			 rel != NULL ? errtable(rel) : 0));
}

void
htable_apply_conflict(const HtableApply *apply, const HtableRowChange *row)
{
	const char *table_name = apply->table_name;

	if (row->listener != NULL)
	{
		htable_sender_halt(apply->sender);
		row->listener->raise(row->listener->ctx, row->number, row->key);
	}
	if (row->net.unchecked)
		raise_duplicate(table_name, row);
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("could not commit changes of HBase table \"%s\" due to concurrent update", table_name),
			 errdetail("The row with key %s was changed after the transaction had read or written it.", show_key(row)),
			 errhint("The transaction may succeed if it is run again.")));
}

/* ---- what a change needs of its row ---- */

/* Has the change a condition, or does it remove whatever cells the row has? */
static bool
relies_on_row(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data == NULL && net->cells[i].timestamp < 0)
			return true;
	}
	return rc_netrow_has_conditions(net) || rc_netrow_has_any_family(&net->emptied);
}

static bool
compares_values(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncompared; i++)
	{
		if (net->compared[i].value.data != NULL)
			return true;
	}
	for (size_t i = 0; i < net->nversions; i++)
	{
		if (net->versions[i].compared && net->versions[i].seen.data != NULL)
			return true;
	}
	return false;
}

/* Returns the least timestamp that the user has given to a cell, or PG_INT64_MAX. */
static int64
earliest_given(const rc_netrow *net)
{
	int64		earliest = PG_INT64_MAX;

	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].timestamp >= 0)
			earliest = Min(earliest, net->cells[i].timestamp);
	}
	return earliest;
}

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

bool
htable_change_uses_family(const rc_netrow *net, rc_bytes family)
{
	Names		families = {.n = 0};

	add_concerned(net, &families, &(Names) {.all = true});
	return rc_netrow_has_family(&(rc_net_families) {families.all, families.names, families.n}, family);
}

HtableGet
htable_apply_read_of(const HtableApply *apply, List *rows)
{
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * list_length(rows));
	Names	   *families = palloc0(sizeof(Names));
	Names	   *qualifiers = palloc0(sizeof(Names));
	bool		has_versions = false;
	ListCell   *lc;

	foreach(lc, rows)
	{
		const HtableRowChange *row = lfirst(lc);

		keys[foreach_current_index(lc)] = row->key;
		has_versions |= row->net.nversions > 0;
		add_concerned(&row->net, families, qualifiers);
	}
	qsort(families->names, families->n, sizeof(rc_bytes), htable_bytes_order);
	return (HtableGet) {
		.connection = apply->connection,
		.table_name = apply->table_name,
		.families = families->names,
		.nfamilies = families->all ? 0 : families->n,
		.qualifiers = qualifiers->names,
		.nqualifiers = qualifiers->all ? 0 : qualifiers->n,
		.keys = keys,
		.nkeys = list_length(rows),
		.max_versions = has_versions ? RC_ALL_VERSIONS : 1,
		.cache_blocks = true,
		.options = &htable_session_options(apply->connection)->tables,
		.ctx = rows
	};
}

/* ---- columns ---- */

/* The context of a lookup. */
typedef struct Check
{
	const HtableApply *apply;
	List	   *rows;
} Check;

static void
take_current(void *ctx, int place, const rc_row *visible)
{
	const Check *check = ctx;
	HtableRowChange *row = list_nth(check->rows, place);
	rc_cell    *cells = htable_cells_copy(visible, &row->net);

	(void) htable_index_writes_check_row(check->apply->phoenix, row->key, &row->net, visible);
	row->current.cells = cells;
	for (size_t i = 0; i < visible->ncells; i++)
	{
		if ((int64) cells[i].timestamp >= row->since)
			cells[row->current.ncells++] = cells[i];
	}
}

/* Has a family a timestamp that it did not have in the change's state?  For a DELETE only its own families count. */
static bool
has_new_timestamp(const HtableRowChange *row)
{
	const rc_row *seen = &row->state.visible;

	for (size_t i = 0; i < row->current.ncells; i++)
	{
		const rc_cell *cell = &row->current.cells[i];
		bool		known = !rc_netrow_has_family(&row->net.emptied, cell->family) && rc_netrow_has_any_family(&row->net.emptied);

		for (size_t j = 0; j < seen->ncells && !known; j++)
			known = seen->cells[j].timestamp == cell->timestamp && rc_bytes_equal(seen->cells[j].family, cell->family);
		if (!known)
			return true;
	}
	return false;
}

bool
htable_has_other_cell(const HtableRowChange *change, const rc_netrow *net, const rc_row *row)
{
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[i];
		const rc_cell *seen = rc_net_find_stored(&change->state.visible, cell->family, cell->qualifier);

		if ((seen == NULL || seen->timestamp < cell->timestamp) &&
			(rc_netrow_has_family(&net->emptied, cell->family) || rc_net_find_cell(net, cell->family, cell->qualifier) != NULL))
			return true;
	}
	return false;
}

/* Takes the state of a lookup, and raises an error if it would hide what the change writes. */
static void
follow_row(HtableApply *apply, HtableRowChange *row, const HtableRowState *state)
{
	int64		by;

	if (row->refusals > 0)
	{
		apply->saw_change |= state->newest_marker != row->state.newest_marker || row->current.ncells != row->state.visible.ncells ||
			has_new_timestamp(row);
		row->overwritten |= htable_has_other_cell(row, htable_change_without_marker(row), &row->current);
	}
	row->state = *state;
	row->state.visible = row->current;
	row->may_be_stale &= !apply->policy->follows_row;
	/* A newer row marker does no harm. */
	if (!rc_netrow_is_hidden(&row->net, &row->current, state->newest_marker, &by) ||
		!rc_netrow_is_hidden(htable_change_without_marker(row), &row->current, state->newest_marker, &by))
		return;
	if (!apply->policy->follows_row)
		htable_apply_conflict(apply, row);
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("row of HBase table \"%s\" was written or deleted at a later time than it is changed at", apply->table_name),
			 errdetail("The row with key %s has a cell or delete marker at " INT64_FORMAT " ms, which hides what is written before.",
					   show_key(row), by)));
}

/* Rows that only put cells are written even if HBase denies their lookup.  A statement's DELETE conflicts with any new cell. */
static void
check_columns(HtableApply *apply, List *rows)
{
	HtableGet	get = htable_apply_read_of(apply, rows);
	int64		earliest = PG_INT64_MAX;
	bool		denied = false;
	HtableRowState *states;
	ListCell   *lc;

	get.raw = get.no_values = true;
	get.max_versions = apply->exclusive_at != 0 && list_length(rows) > HTABLE_FEW_ROWS ? VERSIONS_OF_DELETE : 1;
	get.denied = &denied;
	get.take = take_current;
	get.ctx = &(Check) {apply, rows};
	foreach(lc, rows)
	{
		HtableRowChange *row = lfirst(lc);

		row->current.ncells = 0;
		earliest = Min(earliest, earliest_given(&row->net));
		if (compares_values(&row->net) || (row->one_cell && row->net.nexists > 0))
			get.no_values = false;
		if (!get.no_values || row->net.ncells > 0)
			get.max_versions = 1;
		if (relies_on_row(&row->net))
			get.denied = NULL;
		if (htable_index_writes_check_row(apply->phoenix, row->key, &row->net, NULL))
		{
			get.no_values = false;
			get.nfamilies = 0;
		}
	}
	states = htable_row_states(&get, earliest, &apply->lookups);
	foreach(lc, rows)
	{
		HtableRowChange *row = lfirst(lc);
		bool		deletes_as_read = !apply->policy->follows_row && rc_netrow_has_any_family(&row->net.emptied);

		row->unguarded |= denied;
		if (!rc_netrow_holds(&row->net, &row->current) || (deletes_as_read && !row->unguarded && has_new_timestamp(row)))
			htable_apply_conflict(apply, row);
		if (apply->policy->follows_row || (!deletes_as_read && !row->unguarded))
			follow_row(apply, row, &states[foreach_current_index(lc)]);
	}
}

/* ---- single versions: HBase tests those of one timestamp when it writes, and the others rely on this check ---- */

typedef struct VersionCheck
{
	const HtableApply *apply;
	List	   *rows;
	bool	   *checked;		/* For each of the rows. */
	HtableHistory *history;		/* History of `key`, which several changes may have. */
	rc_bytes	key;
} VersionCheck;

/* For bsearch.  In a raw row, the markers of a timestamp come before its cell. */
static int
compare_version(const void *a, const void *b)
{
	const rc_net_version *version = a;
	const rc_cell *cell = b;
	int			cmp = htable_name_compare(version->family, version->qualifier, cell->family, cell->qualifier);

	if (cmp == 0 && version->timestamp != (int64) cell->timestamp)
		cmp = version->timestamp > (int64) cell->timestamp ? -1 : 1;
	return cmp != 0 ? cmp : cell->type != RC_CELL_PUT;
}

/* If the version was overwritten, a raw row has the last value first. */
const rc_cell *
htable_find_version(const rc_row *row, const rc_net_version *version)
{
	const rc_cell *cell = bsearch(version, row->cells, row->ncells, sizeof(rc_cell), compare_version);

	while (cell != NULL && cell > row->cells && compare_version(version, cell - 1) == 0)
		cell--;
	return cell;
}

/* Is the version as it was read, and will the one that is put be visible? */
static bool
version_holds(const HtableApply *apply, const HtableHistory *history, const rc_row *raw, const rc_net_version *version)
{
	bool		there = htable_history_shows(history, version->family, version->qualifier, version->timestamp);

	if (version->value.data != NULL &&
		htable_history_hidden_by(history, version->family, version->qualifier, version->timestamp) >= 0)
		return false;
	if (!version->compared)
		return there || apply->policy->follows_row;
	if (there != (version->seen.data != NULL))
		return false;
	return !there || rc_bytes_equal(htable_find_version(raw, version)->value, version->seen);
}

static void
check_history(void *ctx, int place, const rc_row *raw)
{
	VersionCheck *check = ctx;
	const HtableRowChange *row = list_nth(check->rows, place);

	check->checked[place] = true;
	if (!rc_bytes_equal(check->key, row->key))
	{
		check->key = row->key;
		check->history = htable_history_make(false);
		htable_history_add_row(check->history, raw);
	}
	for (size_t i = 0; i < row->net.nversions; i++)
	{
		if (!version_holds(check->apply, check->history, raw, &row->net.versions[i]))
			htable_apply_conflict(check->apply, row);
	}
}

static void
check_versions(HtableApply *apply, List *rows)
{
	VersionCheck check = {apply, rows, palloc0(sizeof(bool) * list_length(rows))};
	HtableGet	get = htable_apply_read_of(apply, rows);

	get.raw = true;
	get.take = check_history;
	get.ctx = &check;
	htable_row_states(&get, 0, &apply->lookups);
	for (int i = 0; i < list_length(rows); i++)
	{
		if (!check.checked[i])
			check_history(&check, i, &(rc_row) {.ncells = 0});
	}
}

/* ---- before COMMIT sends ---- */

static void
check_rows(HtableApply *apply, List *rows)
{
	List	   *with_columns = NIL;
	List	   *with_versions = NIL;
	ListCell   *lc;

	if (apply->policy->check != NULL)
		rows = apply->policy->check(apply, rows);
	foreach(lc, apply->policy->check == NULL ? rows : NIL)
	{
		HtableRowChange *row = lfirst(lc);

		if ((relies_on_row(&row->net) || row->net.ncells > 0) && (row->refusals > 0 || !htable_commit_take_seen(apply, row)))
			with_columns = lappend(with_columns, row);
		/* A statement's DELETE of versions that compares none relies only on the row. */
		if (row->net.nversions > 0 && (apply->policy->follows_row || row->net.nexists == 0))
			with_versions = lappend(with_versions, row);
	}
	if (with_columns != NIL)
		check_columns(apply, with_columns);
	if (with_versions != NIL)
		check_versions(apply, with_versions);
	foreach(lc, rows)
	{
		htable_apply_phoenix_prepare(apply, lfirst(lc));
		htable_cell_check_allow(apply->connection, apply->table_name, htable_apply_gap(apply, lfirst(lc)));
	}
}

/*
 * Marks the rows that might need a filter which their region servers cannot test.  Other rows
 * have an exact form everywhere, and get it if the writer finds their server too old.
 */
static void
find_old_servers(const HtableApply *apply, List *rows)
{
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * list_length(rows));
	List	   *asking = NIL;
	const bool *filters;
	ListCell   *lc;

	foreach(lc, rows)
	{
		HtableRowChange *row = lfirst(lc);

		keys[list_length(asking)] = row->key;
		if (rc_netrow_writes(&row->net) && (row->net.nexists > 0 || compares_values(&row->net)))
			asking = lappend(asking, row);
	}
	filters = htable_servers_can(apply->connection, apply->table_name, RC_CAN_FILTER_CONDITIONS, keys, list_length(asking));
	foreach(lc, asking)
		((HtableRowChange *) lfirst(lc))->one_cell = !filters[foreach_current_index(lc)];
}

/* The writer would refuse a row that is too large only when others have been sent. */
static void
check_size(const HtableApply *apply, const HtableRowChange *row)
{
	const rc_netrow *net = &row->net;
	size_t		bytes = (net->ncells + net->nversions) * row->key.len;
	rc_action	action;

	for (size_t i = 0; i < net->ncells; i++)
		bytes += net->cells[i].qualifier.len + net->cells[i].value.len;
	for (size_t i = 0; i < net->nversions; i++)
		bytes += net->versions[i].qualifier.len + net->versions[i].value.len + net->versions[i].seen.len;
	for (size_t i = 0; i < net->ncompared; i++)
		bytes += net->compared[i].value.len;
	if (bytes >= SMALL_CHANGE && (action = htable_apply_action(apply, row)).nmutations > 0)
		htable_sender_check(apply->sender, &action, psprintf("The change of the row with key %s has %zu bytes.", show_key(row), bytes));
}

void
htable_apply_check(HtableApply *apply, List *rows)
{
	if (apply->exclusive_at == 0 || htable_pending_changes() == 1)
		find_old_servers(apply, rows);
	check_rows(apply, rows);
	for (int i = 0; i < list_length(rows); i++)
		check_size(apply, list_nth(rows, i));
}

/* ---- after HBase has rejected a change ---- */

static rc_bytes
reference_or(rc_bytes value, const rc_cell *reference)
{
	return value.data != NULL && reference != NULL ? htable_bytes_copy(reference->value) : value;
}

/*
 * Once a long value of a MOB family has been flushed, filters see only a reference to it.  That names a file
 * which never changes, so the value is there for as long as the reference is.
 */
static void
take_references(void *rows, int place, const rc_row *found)
{
	HtableRowChange *row = list_nth(rows, place);
	rc_netrow  *net = palloc(sizeof(rc_netrow));
	HtableCompared *columns = palloc_extended(sizeof(HtableCompared) * row->net.ncompared, MCXT_ALLOC_HUGE);
	rc_net_version *versions = palloc_extended(sizeof(rc_net_version) * row->net.nversions, MCXT_ALLOC_HUGE);

	*net = row->net;
	for (size_t i = 0; i < net->ncompared; i++)
	{
		columns[i] = net->compared[i];
		columns[i].value = reference_or(columns[i].value, rc_net_find_stored(found, columns[i].family, columns[i].qualifier));
	}
	for (size_t i = 0; i < net->nversions; i++)
	{
		versions[i] = net->versions[i];
		versions[i].seen = reference_or(versions[i].seen, htable_find_version(found, &versions[i]));
	}
	net->compared = columns;
	net->versions = versions;
	row->as_filtered = net;
}

/*
 * A guard could lose against a busy writer for ever, although the change's conditions hold.  If the lookup finds no
 * row changed, it loses against cells that the user cannot see, and those must not be deleted.
 */
static bool
gives_guard_up(const HtableApply *apply, const HtableRowChange *row)
{
	return row->refusals >= GUARDED_TRIES && !row->unguarded && row->stamped_at == 0 &&
		(apply->saw_change || !rc_netrow_has_any_family(&row->net.emptied));
}

void
htable_apply_recheck(HtableApply *apply, List *refused)
{
	List	   *comparing = NIL;
	HtableGet	get;
	ListCell   *lc;

	foreach(lc, refused)
	{
		HtableRowChange *row = lfirst(lc);

		Assert(row->outcome == HTABLE_ROW_REFUSED);
		if (++row->refusals == MOST_TRIES)
			htable_apply_conflict(apply, row);
		if (compares_values(&row->net) && !row->one_cell)
			comparing = lappend(comparing, row);
	}
	/* The references are read before the values are checked, so that they are not those of newer values. */
	get = htable_apply_read_of(apply, comparing);
	get.references = true;
	get.take = take_references;
	htable_row_states(&get, 0, &apply->lookups);
	apply->saw_change = false;
	check_rows(apply, refused);
	foreach(lc, refused)
	{
		HtableRowChange *row = lfirst(lc);

		if (gives_guard_up(apply, row))
			row->unguarded = row->contended = true;
		if (row->outcome == HTABLE_ROW_REFUSED)
			row->outcome = HTABLE_ROW_SENT;
		if (row->listener != NULL)
			htable_sender_retract(apply->sender, Max(row->sql_rows, 1));
	}
}
