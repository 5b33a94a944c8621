/*
 * test_rowchange_versions.c
 *		Changes of single versions, among changes of whole columns: readers see each
 *		version as the changes say, and HBase has just those once they are written.
 */
#include "row_store.h"
#include "tap.h"

#define RANDOM_TEST_ROUNDS	20000
#define MAX_VERSIONS		200

/* The expected content of one cell version. */
typedef struct model_version
{
	int			family;
	int			qualifier;
	int64_t		time;
	const char *value;
	bool		of_column;		/* written as a whole-column change, with the next COMMIT's timestamp */
} model_version;

typedef struct model
{
	model_version versions[MAX_VERSIONS];	/* by column, newest first */
	int			n;
} model;

static const rc_net_families everything = {.all = true};

static int
compare_versions_in_hbase_order(const void *a, const void *b)
{
	const model_version *x = a;
	const model_version *y = b;

	if (x->family != y->family)
		return x->family - y->family;
	if (x->qualifier != y->qualifier)
		return x->qualifier - y->qualifier;
	return (x->time < y->time) - (x->time > y->time);
}

static model_version *
find_model_version(model *m, int family, int qualifier, int64_t time)
{
	for (int i = 0; i < m->n; i++)
		if (m->versions[i].family == family && m->versions[i].qualifier == qualifier &&
			(time < 0 || m->versions[i].time == time))
			return &m->versions[i];
	return NULL;
}

/* Removes a version from the model; the whole column if time < 0, and the whole family if qualifier < 0. */
static void
remove_model_versions(model *m, int family, int qualifier, int64_t time)
{
	int			kept = 0;

	for (int i = 0; i < m->n; i++)
	{
		const model_version *v = &m->versions[i];

		if (v->family != family || (qualifier >= 0 && v->qualifier != qualifier) || (time >= 0 && v->time != time))
			m->versions[kept++] = *v;
	}
	m->n = kept;
}

static void
put_model_version(model *m, int family, int qualifier, int64_t time, const char *value)
{
	remove_model_versions(m, family, qualifier, time);
	m->versions[m->n++] = (model_version) {family, qualifier, time, value, false};
	qsort(m->versions, (size_t) m->n, sizeof(model_version), compare_versions_in_hbase_order);
}

/*
 * Returns whether the row has the model's columns and values in the same order, and, if `times`, the same
 * timestamps.
 */
static bool
row_matches_model(const model *m, const rc_row *row, bool times)
{
	if ((size_t) m->n != row->ncells)
		return false;
	for (int i = 0; i < m->n; i++)
	{
		const model_version *v = &m->versions[i];
		const rc_cell *cell = &row->cells[i];

		if (!rc_bytes_equal(cell->family, bytes(families[v->family])) ||
			!rc_bytes_equal(cell->qualifier, bytes(qualifiers[v->qualifier])) ||
			!rc_bytes_equal(cell->value, bytes(v->value)) || (times && (int64_t) cell->timestamp != v->time))
			return false;
	}
	return true;
}

/* ----- HBase's side ----- */

static bool
bytes_equal(rc_bytes a, rc_bytes b)
{
	return rc_bytes_equal(a, b);
}

static bool
is_hidden_in_store(const store *s, rc_bytes family, rc_bytes qualifier, int64_t time)
{
	for (int i = 0; i < s->n; i++)
	{
		const rc_cell *e = &s->entries[i];
		int64_t		at = (int64_t) e->timestamp;

		if (!bytes_equal(e->family, family))
			continue;
		if ((e->type == RC_CELL_DELETE_FAMILY && at >= time) ||
			(bytes_equal(e->qualifier, qualifier) &&
			 ((e->type == RC_CELL_DELETE_COLUMN && at >= time) || (e->type == RC_CELL_DELETE && at == time))))
			return true;
	}
	return false;
}

static void
read_visible_versions(const store *s, rc_cell *cells, rc_row *row)
{
	*row = (rc_row) {bytes("k"), cells, 0};
	for (int i = 0; i < s->n; i++)
		if (s->entries[i].type == RC_CELL_PUT &&
			!is_hidden_in_store(s, s->entries[i].family, s->entries[i].qualifier, (int64_t) s->entries[i].timestamp))
			cells[row->ncells++] = s->entries[i];
}

static int64_t
newest_stored_timestamp(const store *s)
{
	int64_t		newest = 0;

	for (int i = 0; i < s->n; i++)
		newest = (int64_t) s->entries[i].timestamp > newest ? (int64_t) s->entries[i].timestamp : newest;
	return newest;
}

/* ----- changes ----- */

typedef struct transaction
{
	const store *s;
	model		m;
	bool		removed[FAMILIES][COLUMNS];	/* the column was deleted, so older timestamps are hidden */
	int64_t		clock;
	rc_netrow	change;
	rc_net_version version;
	rc_net_cell cell;
	rc_bytes	family;
} transaction;

/* Adds, deletes or overwrites one random version. */
static void
change_random_version(transaction *t, int f, int q)
{
	model_version *old = t->m.n > 0 && rand() % 2 == 0 ? &t->m.versions[rand() % t->m.n] : NULL;
	int64_t		time = rand() % 2 == 0 ? 1 + rand() % 50 : t->clock++;
	const char *value = values[rand() % VALUES];

	if (old != NULL)
	{
		f = old->family;
		q = old->qualifier;
		time = old->time;
	}
	else if (is_hidden_in_store(t->s, bytes(families[f]), bytes(qualifiers[q]), time) || t->removed[f][q])
		time = t->clock++;
	old = find_model_version(&t->m, f, q, time);
	t->version = (rc_net_version) {bytes(families[f]), bytes(qualifiers[q]), time,.compared = true};
	if (old != NULL)
		t->version.seen = bytes(old->value);
	if (old != NULL && rand() % 2 == 0)
		remove_model_versions(&t->m, f, q, time);
	else
	{
		t->version.value = bytes(value);
		t->version.ttl = rand() % 3 == 0 ? 5000 : 0;
		put_model_version(&t->m, f, q, time, value);
	}
	t->change = (rc_netrow) {.versions = &t->version,.nversions = 1};
}

static void
change_whole_column(transaction *t, int f, int q)
{
	const char *value = rand() % 3 == 0 ? NULL : values[rand() % VALUES];

	t->cell = (rc_net_cell) {
		bytes(families[f]), bytes(qualifiers[q]), value != NULL ? bytes(value) : (rc_bytes) {NULL, 0},
		-1, t->clock++, 0
	};
	t->change = (rc_netrow) {.cells = &t->cell,.ncells = 1};
	if (value == NULL)
	{
		remove_model_versions(&t->m, f, q, -1);
		t->removed[f][q] = true;
	}
	else
	{
		put_model_version(&t->m, f, q, t->cell.shown, value);
		find_model_version(&t->m, f, q, t->cell.shown)->of_column = true;
		/* All whole-column changes share one timestamp, except those below a newer version. */
		for (int i = 0; i < t->m.n; i++)
			if (t->m.versions[i].of_column &&
				find_model_version(&t->m, t->m.versions[i].family, t->m.versions[i].qualifier, -1) == &t->m.versions[i])
				t->m.versions[i].time = t->cell.shown;
	}
}

static void
empty_family(transaction *t, int f)
{
	t->family = bytes(families[f]);
	t->change = (rc_netrow) {.emptied = {false, &t->family, 1}};
	remove_model_versions(&t->m, f, -1, -1);
	for (int q = 0; q < COLUMNS; q++)
		t->removed[f][q] = true;
}

/*
 * Runs a random transaction.  Each column is set at most once, so that the transaction overwrites none of its own
 * versions.
 */
static bool
run_random_transaction(store *s, int64_t *now)
{
	static rc_cell before[4000];
	static rc_cell after[4000];
	rc_row		stored;
	rc_row		shown = {.key = bytes("k")};
	rc_netrow	net = {.ncells = 0};
	rc_mutation *mutations;
	size_t		n;
	bool		resend;
	bool		set[FAMILIES][COLUMNS] = {{false}};
	transaction t = {.s = s,.clock = *now};

	read_visible_versions(s, before, &stored);
	for (size_t i = 0; i < stored.ncells; i++)
		for (int f = 0; f < FAMILIES; f++)
			for (int q = 0; q < COLUMNS; q++)
				for (int v = 0; v < VALUES; v++)
					if (bytes_equal(stored.cells[i].family, bytes(families[f])) &&
						bytes_equal(stored.cells[i].qualifier, bytes(qualifiers[q])) &&
						bytes_equal(stored.cells[i].value, bytes(values[v])))
						put_model_version(&t.m, f, q, (int64_t) stored.cells[i].timestamp, values[v]);
	for (int i = rand() % 6; i >= 0; i--)
	{
		int			f = rand() % FAMILIES;
		int			q = rand() % COLUMNS;
		rc_netrow	next;
		rc_bytes	packed;

		if (rand() % 8 == 0)
			empty_family(&t, f);
		else if (rand() % 3 == 0 && !set[f][q])
		{
			set[f][q] = true;
			change_whole_column(&t, f, q);
		}
		else
			change_random_version(&t, f, q);
		if (!rc_netrow_combine_changes(&arena, &net, &t.change, &next) || !rc_netrow_pack(&arena, &next, &packed) ||
			!rc_netrow_unpack(&arena, packed, &net) ||
			!rc_netrow_apply_to_stored_versions(&arena, &net, &stored, &everything, SIZE_MAX, 0, INT64_MAX, &shown))
			bail_out("no memory");
		if (!row_matches_model(&t.m, &shown, false))
			return false;
	}
	*now = t.clock + 1;
	if (!rc_netrow_build_mutations(&arena, &net, &stored, newest_stored_timestamp(s), *now, false,
								   &mutations, &n, &resend))
		bail_out("no memory");
	if (!rc_netrow_has_writes(&net) && n > 0)
		return false;
	store_apply(s, mutations, n, *now);
	*now = newest_stored_timestamp(s) > *now ? newest_stored_timestamp(s) + 1 : *now + 1;
	read_visible_versions(s, after, &stored);
	return row_matches_model(&t.m, &stored, false) && rc_netrow_is_already_applied(&net, &stored);
}

static void
test_random_transactions(void)
{
	static store s;
	int64_t		now = 1000000;
	int			rounds = tap_rounds(RANDOM_TEST_ROUNDS);
	int			wrong = 0;

	for (int i = 0; i < rounds; i++)
	{
		wrong += !run_random_transaction(&s, &now);
		if (s.n > 100)
			s.n = 0;
		arena_reset();
	}
	ok(wrong == 0, "%d random transactions leave the versions that they said (%d did not)", rounds, wrong);
}

/* ----- what readers ask for ----- */

static void
test_what_readers_see(void)
{
	rc_cell		cells[2] = {
		{.family = bytes("a"),.qualifier = bytes("p"),.value = bytes("1"),.timestamp = 20,.type = RC_CELL_PUT},
		{.family = bytes("a"),.qualifier = bytes("p"),.value = bytes("22"),.timestamp = 10,.type = RC_CELL_PUT}
	};
	rc_row		stored = {bytes("k"), cells, 2};
	rc_row		shown = {.key = bytes("k")};
	rc_net_version gone = {bytes("a"), bytes("p"), 20,.compared = true,.seen = bytes("1")};
	rc_net_cell set = {bytes("a"), bytes("p"), bytes("x"), -1, 30, 0};
	rc_netrow	change = {.versions = &gone,.nversions = 1};
	rc_netrow	net;

	rc_netrow_combine_changes(&arena, NULL, &change, &net);
	rc_netrow_apply_to_stored(&arena, &net, &stored, &everything, &shown);
	ok(shown.ncells == 1 && shown.cells[0].timestamp == 10, "without its newest version a column has the one below");
	change = (rc_netrow) {.cells = &set,.ncells = 1};
	rc_netrow_combine_changes(&arena, NULL, &change, &net);
	rc_netrow_apply_to_stored_versions(&arena, &net, &stored, &everything, SIZE_MAX, 0, INT64_MAX, &shown);
	ok(shown.ncells == 3 && shown.cells[0].timestamp == 30, "a column that is set has one version more");
	rc_netrow_apply_to_stored_versions(&arena, &net, &stored, &everything, 2, 0, INT64_MAX, &shown);
	ok(shown.ncells == 2 && shown.cells[1].timestamp == 20, "... and no more than are asked for");
	rc_netrow_apply_to_stored_versions(&arena, &net, &stored, &everything, 2, 15, 25, &shown);
	ok(shown.ncells == 1 && shown.cells[0].timestamp == 20, "... at the times that are asked for");
	arena_reset();
}

/* ----- a version after the transaction's own deletions ----- */

static void
test_versions_after_deletions(void)
{
	rc_cell		cell = {.family = bytes("a"),.qualifier = bytes("p"),.value = bytes("1"),.type = RC_CELL_PUT};
	rc_row		stored = {bytes("k"), &cell, 1};
	rc_net_version first = {bytes("a"), bytes("p"), 20, bytes("x"),.compared = true,.is_first = true};
	rc_net_version older = {bytes("a"), bytes("p"),.timestamp = 10};
	rc_net_cell column = {bytes("a"), bytes("p"),.timestamp = -1};
	rc_netrow	insert = {.versions = &first,.nversions = 1};
	rc_netrow	deletions[] = {
		{.cells = &column,.ncells = 1}, {.emptied = {.names = &cell.family,.n = 1}}, {.versions = &older,.nversions = 1}
	};
	rc_netrow	net;
	rc_bytes	packed;

	rc_netrow_combine_changes(&arena, NULL, &insert, &net);
	rc_netrow_pack(&arena, &net, &packed);
	ok(rc_netrow_unpack(&arena, packed, &net) && net.versions->is_first, "an inserted version must be the first");
	for (size_t i = 0; i < sizeof(deletions) / sizeof(*deletions); i++)
	{
		bool		makes_marker = deletions[i].nversions == 0;

		rc_netrow_combine_changes(&arena, &deletions[i], &insert, &net);
		ok(!net.versions->is_first, "... but not after a deletion");
		cell.timestamp = 19;
		ok(!rc_netrow_deletes_own_version(&net, &stored), "... whose marker lies below it");
		cell.timestamp = 20;
		ok(rc_netrow_deletes_own_version(&net, &stored) == makes_marker, "... unless a stored cell is as new");
	}
	arena_reset();
}

int
main(void)
{
	srand(5);
	test_versions_after_deletions();
	test_what_readers_see();
	test_random_transactions();
	return tap_done();
}
