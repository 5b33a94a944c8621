/*
 * apply_lookup.c
 *		Chooses what the lookup of changed rows reads: the parts of the rows that the changes depend on.
 */
#include "apply.h"

#include "access/relation.h"

/*
 * Versions per column in the lookup of a large DELETE.  HBase takes longer to skip a few versions than to send
 * their timestamps.
 */
#define DELETE_LOOKUP_MAX_VERSIONS	4

bool
htable_change_relies_on_stored_row(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data == NULL && net->cells[i].timestamp < 0)
			return true;
	}
	return rc_netrow_has_conditions(net) || rc_netrow_has_any_family(&net->emptied);
}

bool
htable_change_compares_values(const rc_netrow *net)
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

int64
htable_earliest_explicit_timestamp(const rc_netrow *net)
{
	int64		earliest = PG_INT64_MAX;

	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].timestamp >= 0)
			earliest = Min(earliest, net->cells[i].timestamp);
	}
	return earliest;
}

/* A set of family names or qualifiers.  If it overflows, `all` is set, and it stands for all names. */
typedef struct NameSet
{
	rc_bytes	names[HTABLE_MAX_GUARDED_COLUMNS];
	int			n;
	bool		all;
} NameSet;

static void
add_name_to_set(NameSet *set, rc_bytes name)
{
	if (set->all)
		return;
	for (int i = 0; i < set->n; i++)
	{
		if (rc_bytes_equal(set->names[i], name))
			return;
	}
	set->all = set->n == lengthof(set->names);
	if (!set->all)
		set->names[set->n++] = name;
}

static void
add_families_to_set(NameSet *set, const rc_net_families *families)
{
	set->all = set->all || families->all;
	for (size_t i = 0; i < families->n; i++)
		add_name_to_set(set, families->names[i]);
}

/*
 * Adds the families and qualifiers that a change concerns.  The rest of the row may be large, or hidden from the
 * user.
 */
static void
collect_families_and_qualifiers(const rc_netrow *net, NameSet *families, NameSet *qualifiers)
{
	qualifiers->all = qualifiers->all || rc_netrow_has_conditions(net) || rc_netrow_has_any_family(&net->emptied) ||
		net->nversions > 0;
	for (size_t i = 0; i < net->ncells; i++)
	{
		add_name_to_set(families, net->cells[i].family);
		add_name_to_set(qualifiers, net->cells[i].qualifier);
	}
	for (size_t i = 0; i < net->nversions; i++)
		add_name_to_set(families, net->versions[i].family);
	for (size_t i = 0; i < net->ncompared; i++)
		add_name_to_set(families, net->compared[i].family);
	for (size_t i = 0; i < net->nexists; i++)
		add_families_to_set(families, &net->exists[i]);
	for (size_t i = 0; i < net->nscopes; i++)
		add_families_to_set(families, &(rc_net_families) {net->scopes[i].family.len == 0, &net->scopes[i].family, 1});
	add_families_to_set(families, &net->absent);
	add_families_to_set(families, &net->emptied);
}

bool
htable_change_uses_family(const rc_netrow *net, rc_bytes family)
{
	NameSet		families = {.n = 0};

	collect_families_and_qualifiers(net, &families, &(NameSet) {.all = true});
	return rc_netrow_has_family(&(rc_net_families) {families.all, families.names, families.n}, family);
}

HtableMultiGet
htable_make_get_for_changes(const HtableApply *apply, List *rows)
{
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * list_length(rows));
	NameSet	   *families = palloc0(sizeof(NameSet));
	NameSet	   *qualifiers = palloc0(sizeof(NameSet));
	bool		has_versions = false;

	foreach_ptr(const HtableRowChange, row, rows)
	{
		keys[foreach_current_index(row)] = row->key;
		has_versions |= row->net.nversions > 0;
		collect_families_and_qualifiers(&row->net, families, qualifiers);
	}
	qsort(families->names, families->n, sizeof(rc_bytes), htable_bytes_order);
	return (HtableMultiGet) {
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

bool
htable_change_concerns_only_named_cells(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (net->cells[i].value.data != NULL)
			return false;
	}
	return net->nexists == 0 && net->nscopes == 0 && !rc_netrow_has_any_family(&net->absent) &&
		!rc_netrow_has_any_family(&net->emptied);
}

void
htable_seek_to_changed_cells(HtableMultiGet *get, const List *rows)
{
	rc_bytes   *sought;
	size_t		n = 0;

	foreach_ptr(const HtableRowChange, change, rows)
	{
		const rc_netrow *net = &change->net;

		if (!htable_change_concerns_only_named_cells(net))
			return;
		n += net->nversions + net->ncells + net->ncompared;
	}
	get->sought = sought = palloc_extended(n * sizeof(rc_bytes), MCXT_ALLOC_HUGE);
	foreach_ptr(const HtableRowChange, change, rows)
	{
		const rc_netrow *net = &change->net;

		for (size_t i = 0; i < net->nversions; i++)
			sought[get->nsought++] = net->versions[i].qualifier;
		for (size_t i = 0; i < net->ncells; i++)
			sought[get->nsought++] = net->cells[i].qualifier;
		for (size_t i = 0; i < net->ncompared; i++)
			sought[get->nsought++] = net->compared[i].qualifier;
	}
}

/*
 * Returns the families that changes write or compare, if they need the others only to prove that their rows exist, and
 * any cell of these families proves that, too.  Otherwise the result names no family.  The conditions of the listed
 * kinds of changes name a column, so HBase cannot give their puts the timestamp of a cell that was not read.
 */
static rc_net_families
families_used_by_changes(const HtableMultiGet *get, List *rows)
{
	const rc_net_families none = {.n = 0};
	NameSet	   *used = palloc0(sizeof(NameSet));

	foreach_ptr(const HtableRowChange, row, rows)
	{
		rc_netrow	net = row->net;
		bool		is_plain = row->refusals == 0 && !row->one_cell && net.nscopes == 0 && net.nversions == 0;
		bool		exists_in_any_family = net.nexists == 1 && net.exists->n == (size_t) get->nfamilies;

		if (!is_plain || !exists_in_any_family || (net.ncompared > 0 && !htable_change_compares_values(&net)))
			return none;
		net.nexists = 0;
		collect_families_and_qualifiers(&net, used, &(NameSet) {.all = true});
	}
	qsort(used->names, used->n, sizeof(rc_bytes), htable_bytes_order);
	if (used->n >= get->nfamilies)
		return none;
	return (rc_net_families) {.names = used->names,.n = used->n};
}

void
htable_describe_rows_of_lookup(HtableMultiGet *get, const HtableRowChange *first)
{
	Relation	rel;

	if (first->net.nexists > 0)
		get->expected = RC_EXPECT_PRESENT;
	else if (rc_netrow_has_any_family(&first->net.absent))
		get->expected = RC_EXPECT_ABSENT;
	else
		get->expected = RC_EXPECT_UNKNOWN;
	if (get->nkeys < RC_MIN_KEYS_TO_SCAN || !OidIsValid(first->relid) ||
		(rel = try_relation_open(first->relid, AccessShareLock)) == NULL)
		return;
	if (rel->rd_rel->relkind == RELKIND_FOREIGN_TABLE)
		get->mapping = htable_mapping_without_domains(rel);
	relation_close(rel, NoLock);
}

/*
 * Returns the qualifiers that changes compare or write, if the lookup should strip all other values because a statement
 * has found them large, or because partial images need none of them.  Otherwise returns NIL.
 */
static List *
qualifiers_beside_large_values(const List *rows, bool for_images)
{
	NameSet    *used = palloc0(sizeof(NameSet));
	List	   *qualifiers = NIL;

	if (!htable_enable_projection ||
		!(for_images || htable_has_row_hint(((HtableRowChange *) linitial(rows))->relid, HTABLE_HINT_LARGE_VALUES)))
		return NIL;
	foreach_ptr(const HtableRowChange, row, rows)
	{
		if (row->one_cell || row->net.nversions > 0 || row->net.nscopes > 0)
			return NIL;
		for (size_t i = 0; i < row->net.ncompared; i++)
			add_name_to_set(used, row->net.compared[i].qualifier);
		if (row->net.nexists == 0)
			continue;
		for (size_t i = 0; i < row->net.ncells; i++)
			add_name_to_set(used, row->net.cells[i].qualifier);
	}
	if (used->n > HTABLE_MAX_KEPT_VALUES + 1)
		return NIL;
	for (int i = 0; i < used->n; i++)
		qualifiers = lappend(qualifiers, &used->names[i]);
	return qualifiers;
}

/* Returns the foreign table that gets the change's image, if that is only the one through which it is written. */
static const HtableImageOwner *
sole_image_owner(const HtableApply *apply, const HtableRowChange *row)
{
	const HtableImageOwner *owner = linitial(apply->image_owners);

	if (list_length(apply->image_owners) != 1 || owner->relid != row->relid)
		return NULL;
	return owner;
}

/* The row must exist, and the change must list all cells that it replaces. */
bool
htable_change_has_partial_image(const HtableApply *apply, const HtableRowChange *row)
{
	const HtableImageOwner *owner = sole_image_owner(apply, row);
	const rc_netrow *net = &row->net;

	if (owner == NULL || !owner->takes_partial_images)
		return false;
	if (net->nexists == 0 || net->ncells == 0 || net->nversions > 0)
		return false;
	return !rc_netrow_has_any_family(&net->emptied) && !rc_netrow_has_any_family(&net->absent);
}

static bool
compares_written_cells(const rc_netrow *net)
{
	for (size_t i = 0; i < net->ncells; i++)
	{
		if (!htable_change_compares_column(net, net->cells[i].family, net->cells[i].qualifier))
			return false;
	}
	return true;
}

bool
htable_change_needs_lookup_for_image(const HtableApply *apply, const HtableRowChange *row)
{
	const HtableImageOwner *owner;

	if (likely(apply->image_owners == NIL) || !rc_netrow_has_writes(&row->net))
		return false;
	if ((owner = sole_image_owner(apply, row)) == NULL)
		return true;
	if (htable_change_has_partial_image(apply, row))
		return !compares_written_cells(&row->net);
	return !rc_netrow_has_any_family(&row->net.absent) &&
		!(owner->has_one_cell && row->net.ncompared == 1 && row->net.compared->value.data != NULL);
}

List *
htable_spans_of_changes(const List *rows)
{
	List	   *spans = NIL;
	int			last_span = 0;

	/* A batch in key order is one span, so its rows need not be visited. */
	if (rows != NIL && ((HtableRowChange *) linitial(rows))->span == ((HtableRowChange *) llast(rows))->span)
		return list_make1(list_copy(rows));
	foreach_ptr(HtableRowChange, row, rows)
	{
		if (spans == NIL || row->span != last_span)
			spans = lappend(spans, NIL);
		llast(spans) = lappend(llast(spans), row);
		last_span = row->span;
	}
	return spans;
}

rc_range
htable_range_of_changes(const List *rows)
{
	const HtableRowChange *first = linitial(rows);
	const HtableRowChange *last = llast(rows);

	return (rc_range) {first->key, last->key, true, true};
}

/* Lets the lookup of a batch with several spans test whether these are empty. */
static void
describe_spans_of_lookup(HtableMultiGet *get, HtableApply *apply, const List *rows)
{
	const HtableRowChange *first = linitial(rows);
	const HtableRowChange *last = llast(rows);
	List	   *spans;

	if (first->span == last->span || apply->spans_have_rows)
		return;
	spans = htable_spans_of_changes(rows);
	get->spans = palloc_array(rc_range, list_length(spans));
	foreach_ptr(List, span, spans)
		get->spans[get->nspans++] = htable_range_of_changes(span);
	get->all_spans_have_rows = &apply->spans_have_rows;
}

/* Rows that only put cells are written even if HBase denies their lookup. */
HtableColumnLookup *
htable_make_column_lookup(HtableApply *apply, List *rows)
{
	HtableColumnLookup *lookup = palloc_object(HtableColumnLookup);
	HtableMultiGet *get = &lookup->get;
	bool		needs_old_entries = false;
	bool		needs_all_values = false;
	bool		needs_whole_images = false;
	bool		needs_partial_images = false;
	bool		needs_unchanged_cells;

	*lookup = (HtableColumnLookup) {htable_make_get_for_changes(apply, rows), PG_INT64_MAX};
	get->raw = get->no_values = true;
	if (apply->exclusive_at != 0 && list_length(rows) > HTABLE_MIN_ROWS_TO_USE_ENDPOINT)
		get->max_versions = DELETE_LOOKUP_MAX_VERSIONS;
	else
		get->max_versions = 1;
	get->denied = &lookup->denied;
	foreach_ptr(HtableRowChange, row, rows)
	{
		row->current.ncells = 0;
		if (htable_change_needs_lookup_for_image(apply, row))
		{
			if (htable_change_has_partial_image(apply, row))
				needs_partial_images = true;
			else
				needs_whole_images = true;
		}
		needs_old_entries |= htable_change_affects_indexes(apply->indexes, &row->net) &&
			!rc_netrow_has_any_family(&row->net.absent);
		lookup->earliest = Min(lookup->earliest, htable_earliest_explicit_timestamp(&row->net));
		if (htable_change_compares_values(&row->net) || (row->one_cell && row->net.nexists > 0))
			get->no_values = false;
		if (!get->no_values || row->net.ncells > 0)
			get->max_versions = 1;
		if (htable_change_relies_on_stored_row(&row->net))
			get->denied = NULL;
		if (htable_index_writes_check_row(apply->phoenix, row->key, &row->net, NULL))
		{
			get->no_values = false;
			get->nfamilies = 0;
			needs_all_values = true;
		}
	}
	get->no_values &= !needs_partial_images;
	if (!get->no_values && !needs_all_values &&
		(get->but_values_of = qualifiers_beside_large_values(rows, needs_partial_images)) != NIL)
		get->no_values = true;
	htable_describe_rows_of_lookup(get, linitial(rows));
	describe_spans_of_lookup(get, apply, rows);
	if (get->expected == RC_EXPECT_UNKNOWN && apply->finds_no_rows)
		get->expected = RC_EXPECT_ABSENT;
	if (get->nfamilies > 1 && htable_enable_projection && get->nkeys > 1)
		get->used = families_used_by_changes(get, rows);
	if (needs_old_entries)
		htable_indexes_widen_lookup(apply->indexes, get);
	if (needs_whole_images)
	{
		get->no_values = false;
		get->max_versions = 1;
		get->used.n = get->nfamilies = get->nqualifiers = 0;
		get->denied = NULL;
	}
	needs_unchanged_cells = needs_old_entries || needs_all_values || needs_whole_images;
	if (!needs_unchanged_cells && !needs_partial_images && get->but_values_of == NIL)
		htable_seek_to_changed_cells(get, rows);
	return lookup;
}
