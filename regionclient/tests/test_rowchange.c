/*
 * test_rowchange.c
 *		The net change of a row: readers see the effect of all changes in sequence, and HBase has exactly that row
 *		once the mutations are written.
 */
#include "row_store.h"
#include "tap.h"

#include <string.h>

#define RANDOM_TEST_ROUNDS	20000

static bool
read_visible_row(store *s, rc_row *visible, int64_t *marker)
{
	rc_row		raw = {bytes("k"), s->entries, (size_t) s->n};
	bool		unclear;

	if (!rc_netrow_visible_of_raw_row(&arena, &raw, visible, marker, &unclear))
		bail_out("no memory");
	return visible->ncells > 0;
}

/* ----- the model of the expected row ----- */

typedef const char *model[FAMILIES][COLUMNS];

static void
fill_model_from_row(const rc_row *row, model m)
{
	memset(m, 0, sizeof(model));
	for (size_t i = 0; i < row->ncells; i++)
		for (int f = 0; f < FAMILIES; f++)
			for (int q = 0; q < COLUMNS; q++)
				if (rc_bytes_equal(row->cells[i].family, bytes(families[f])) &&
					rc_bytes_equal(row->cells[i].qualifier, bytes(qualifiers[q])))
					for (size_t v = 0; v < VALUES; v++)
						if (rc_bytes_equal(row->cells[i].value, bytes(values[v])))
							m[f][q] = values[v];
}

static bool
is_model_family_empty(model m, int family)
{
	for (int q = 0; q < COLUMNS; q++)
		if (m[family][q] != NULL)
			return false;
	return true;
}

/* The stored cells that, by HBase's rules, hide a write with the transaction's explicit timestamp. */
typedef struct columns_with_newer_cell
{
	bool		newer_cell[FAMILIES][COLUMNS];
} columns_with_newer_cell;

static columns_with_newer_cell
find_columns_with_newer_cell(const rc_row *stored, int64_t time)
{
	columns_with_newer_cell found = {{{false}}};

	for (int f = 0; f < FAMILIES && time >= 0; f++)
		for (int q = 0; q < COLUMNS; q++)
		{
			const rc_cell *cell = rc_net_find_stored(stored, bytes(families[f]), bytes(qualifiers[q]));

			found.newer_cell[f][q] = cell != NULL && (int64_t) cell->timestamp > time;
		}
	return found;
}

/*
 * Returns a random change of the row, conditional on the model's values.  `time` is its cells' timestamp, or -1 for
 * none.
 */
static rc_netrow
make_random_row_change(model m, int64_t time, columns_with_newer_cell *hiding)
{
	static rc_bytes emptied;
	static rc_net_cell cells[FAMILIES * COLUMNS];
	static rc_net_compared compared[FAMILIES * COLUMNS];
	rc_netrow	change = {.cells = cells,.compared = compared};
	int			gone = rand() % (2 * FAMILIES);

	for (int f = 0; f < FAMILIES; f++)
		for (int q = 0; q < COLUMNS; q++)
		{
			if (rand() % 4 == 0)
				compared[change.ncompared++] = (rc_net_compared) {bytes(families[f]), bytes(qualifiers[q]),
				m[f][q] != NULL ? bytes(m[f][q]) : (rc_bytes) {NULL, 0}, 0, hiding->newer_cell[f][q] ? time + 1 : 0};
		}
	if (gone < FAMILIES)
	{
		if (is_model_family_empty(m, gone))
			change.absent = (rc_net_families) {false, &emptied, 1};
		else
			change.emptied = (rc_net_families) {false, &emptied, 1};
		emptied = bytes(families[gone]);
		memset(m[gone], 0, sizeof(m[gone]));
		memset(hiding->newer_cell[gone], 0, sizeof(hiding->newer_cell[gone]));
	}
	for (int f = 0; f < FAMILIES; f++)
		for (int q = 0; q < COLUMNS; q++)
		{
			const char *value = rand() % 3 == 0 ? NULL : values[rand() % VALUES];

			if (rand() % 5 != 0)
				continue;
			if (!hiding->newer_cell[f][q])
				m[f][q] = value;
			cells[change.ncells++] = (rc_net_cell) {bytes(families[f]), bytes(qualifiers[q]),
			value != NULL ? bytes(value) : (rc_bytes) {NULL, 0}, time, 77, rand() % 3 == 0 ? 5000 : 0};
		}
	return change;
}

/* ----- the tests ----- */

/* Runs a random transaction: several changes, each followed by reads, and then the commit. */
static bool
run_random_transaction(store *s, int64_t now)
{
	static const rc_net_families everything = {.all = true};
	rc_row		stored;
	rc_row		shown = {.key = bytes("k")};
	rc_netrow	net = {.ncells = 0};
	rc_mutation *mutations;
	size_t		n;
	bool		resend;
	bool		has_upsert = false;
	int64_t		marker;
	int64_t		given = rand() % 4 == 0 ? now - 3 + rand() % 6 : -1;
	int64_t		by;
	model		m;
	model		seen;
	columns_with_newer_cell hiding;

	read_visible_row(s, &stored, &marker);
	fill_model_from_row(&stored, m);
	hiding = find_columns_with_newer_cell(&stored, given);
	for (int i = rand() % 5; i >= 0; i--)
	{
		rc_netrow	change = make_random_row_change(m, given, &hiding);
		rc_netrow	after;
		rc_bytes	packed;

		if (!rc_netrow_combine_changes(&arena, &net, &change, &after) || !rc_netrow_pack(&arena, &after, &packed) ||
			!rc_netrow_unpack(&arena, packed, &net) ||
			!rc_netrow_apply_to_stored(&arena, &net, &stored, &everything, &shown))
			bail_out("no memory");
		fill_model_from_row(&shown, seen);
		if (memcmp(seen, m, sizeof(model)) != 0)
			return false;
	}
	if (rc_netrow_has_hidden_write(&net, &stored, marker, &by))
		return given >= 0 && by >= given;
	/* An upsert's cell may be hidden by a stored delete marker, which the test's model of the row does not track. */
	for (size_t i = 0; i < net.ncells; i++)
		has_upsert |= net.cells[i].shown == RC_TIMESTAMP_MAYBE_NOT_NEWEST;
	if (has_upsert && marker >= given)
		return true;
	if (!rc_netrow_conditions_match(&net, &stored) ||
		!rc_netrow_build_mutations(&arena, &net, &stored, marker, now, false, &mutations, &n, &resend))
		return false;
	if (!rc_netrow_has_writes(&net) && n > 0)
		return false;
	store_apply(s, mutations, n, now);
	read_visible_row(s, &stored, &marker);
	fill_model_from_row(&stored, seen);
	return memcmp(seen, m, sizeof(model)) == 0 && (has_upsert || rc_netrow_is_already_applied(&net, &stored));
}

static void
test_random_transactions(void)
{
	store		s = {.n = 0};
	int64_t		now = 1000000;
	int			rounds = tap_rounds(RANDOM_TEST_ROUNDS);
	int			wrong = 0;

	for (int i = 0; i < rounds; i++)
	{
		/* Simulate several transactions in one millisecond, and clocks that are behind. */
		now += rand() % 3 == 0 ? rand() % 2000 : 0;
		wrong += !run_random_transaction(&s, now - rand() % 2 * 500);
		if (s.n > 300)
			s.n = 0;
		arena_reset();
	}
	ok(wrong == 0, "%d random transactions leave what they said (%d did not)", rounds, wrong);
}

/* Returns a change of one column from the value `from` (NULL if absent) to `to`. */
static rc_netrow
make_column_update(rc_net_cell *cell, rc_net_compared *compared, const char *from, const char *to)
{
	static const rc_net_families any = {.all = true};

	*cell = (rc_net_cell) {bytes("a"), bytes("p"), bytes(to), -1, 5, 0};
	*compared = (rc_net_compared) {bytes("a"), bytes("p"), from != NULL ? bytes(from) : (rc_bytes) {NULL, 0}, 0, 0};
	return (rc_netrow) {.cells = cell,.ncells = 1,.compared = compared,.ncompared = 1,
		.exists = &any,.nexists = 1};
}

static void
test_conditions(void)
{
	rc_cell		cell = {
		.family = bytes("a"),.qualifier = bytes("p"),.value = bytes("1"),.type = RC_CELL_PUT,.timestamp = 3
	};
	rc_row		stored = {bytes("k"), &cell, 1};
	rc_bytes	family = bytes("a");
	rc_net_families in_a = {false, &family, 1};
	rc_net_cell first;
	rc_net_cell second;
	rc_net_compared was_1;
	rc_net_compared was_2;
	rc_netrow	to_2 = make_column_update(&first, &was_1, "1", "2");
	rc_netrow	to_3 = make_column_update(&second, &was_2, "2", "3");
	rc_netrow	insert = {.cells = &first,.ncells = 1,.absent = in_a};
	rc_netrow	delete = {.emptied = in_a,.exists = &in_a,.nexists = 1};
	rc_netrow	net;
	rc_netrow	more;

	rc_netrow_combine_changes(&arena, NULL, &to_2, &net);
	rc_netrow_combine_changes(&arena, &net, &to_3, &more);
	ok(rc_netrow_conditions_match(&more, &stored) && more.ncompared == 1,
	   "what the transaction has set is compared no more");
	cell.value = bytes("2");
	ok(!rc_netrow_conditions_match(&more, &stored), "... and the first condition stays");
	ok(!rc_netrow_conditions_match(&more, NULL), "a row that is to be there must be there");

	rc_netrow_combine_changes(&arena, NULL, &insert, &net);
	ok(!rc_netrow_conditions_match(&net, &stored) && rc_netrow_conditions_match(&net, NULL),
	   "a row that is inserted must not be there");
	ok(rc_netrow_hides_stored_families(&net, &in_a), "... and what it has is known without HBase");
	rc_netrow_combine_changes(&arena, &net, &delete, &more);
	ok(!rc_netrow_has_writes(&more), "INSERT and DELETE are nothing");

	rc_netrow_combine_changes(&arena, NULL, &delete, &net);
	rc_netrow_combine_changes(&arena, &net, &insert, &more);
	ok(rc_netrow_conditions_match(&more, &stored) && rc_netrow_has_writes(&more), "DELETE and INSERT replace the row");
	ok(!rc_netrow_conditions_match(&more, NULL), "... under the DELETE's condition");
	arena_reset();
}

static rc_netrow
combine_row_changes(const rc_netrow *first, const rc_netrow *second)
{
	rc_netrow	one;
	rc_netrow	both;
	rc_bytes	packed;

	if (!rc_netrow_combine_changes(&arena, NULL, first, &one) ||
		!rc_netrow_combine_changes(&arena, &one, second, &both) ||
		!rc_netrow_pack(&arena, &both, &packed) || !rc_netrow_unpack(&arena, packed, &both))
		bail_out("no memory");
	return both;
}

static void
test_conditions_accumulate(void)
{
	rc_cell		cells[] = {
		{.family = bytes("a"),.qualifier = bytes("p"),.value = bytes("1"),.type = RC_CELL_PUT,.timestamp = 3},
		{.family = bytes("b"),.qualifier = bytes("q"),.value = bytes("1"),.type = RC_CELL_PUT,.timestamp = 3}
	};
	rc_row		only_a = {bytes("k"), cells, 1};
	rc_row		both = {bytes("k"), cells, 2};
	rc_net_families in_a = {false, &cells[0].family, 1};
	rc_net_families in_b = {false, &cells[1].family, 1};
	rc_net_compared is_1 = {bytes("a"), bytes("p"), bytes("1"), 0, 0};
	rc_net_compared other = {bytes("a"), bytes("p"), bytes("2"), 0, 0};
	rc_net_column_name known = {bytes("a"), bytes("p")};
	rc_net_scope whole = {.known = &known,.nknown = 1};
	rc_net_cell own = {bytes("b"), bytes("q"), bytes("2"), -1, 5, 0};
	rc_netrow	reads_1 = {.compared = &is_1,.ncompared = 1};
	rc_netrow	reads_other = {.compared = &other,.ncompared = 1};
	rc_netrow	copies = {.scopes = &whole,.nscopes = 1};
	rc_netrow	net = combine_row_changes(&reads_1, &reads_1);

	ok(rc_netrow_conditions_match(&net, &only_a), "two conditions that agree hold");
	net = combine_row_changes(&reads_1, &reads_other);
	ok(!rc_netrow_conditions_match(&net, &only_a),
	   "two values of one column are a conflict, even where the first is there");
	other.value = (rc_bytes) {NULL, 0};
	net = combine_row_changes(&reads_1, &reads_other);
	ok(!rc_netrow_conditions_match(&net, &only_a), "... as are a value and none");
	other.since = 4;
	net = combine_row_changes(&reads_other, &reads_1);
	ok(rc_netrow_conditions_match(&net, &only_a), "... unless the cell was too old for one of the readers");

	net = combine_row_changes(&(rc_netrow) {.exists = &in_a,.nexists = 1}, &(rc_netrow) {.exists = &in_b,.nexists = 1});
	ok(rc_netrow_conditions_match(&net, &both) && !rc_netrow_conditions_match(&net, &only_a),
	   "the row must be there in each set of families");

	net = combine_row_changes(&reads_1, &copies);
	ok(rc_netrow_conditions_match(&net, &only_a) && !rc_netrow_conditions_match(&net, &both),
	   "a row that was read completely must have no new column");
	net = combine_row_changes(&(rc_netrow) {.cells = &own,.ncells = 1}, &copies);
	ok(rc_netrow_conditions_match(&net, &both), "... except one that the transaction had overwritten before");
	arena_reset();
}

/* Tests that an explicit timestamp is hidden by newer stored cells, and by delete markers that are not older. */
static void
test_explicit_timestamps(void)
{
	rc_cell		cell = {
		.family = bytes("a"),.qualifier = bytes("p"),.value = bytes("1"),.type = RC_CELL_PUT,.timestamp = 3
	};
	rc_row		stored = {bytes("k"), &cell, 1};
	rc_net_cell new = {bytes("a"), bytes("p"), bytes("2"), 3, 5, 0};
	rc_netrow	net = {.cells = &new,.ncells = 1};
	int64_t		by;

	ok(!rc_netrow_has_hidden_write(&net, &stored, -1, &by), "a cell may be overwritten at its own time");
	new.timestamp = 2;
	ok(rc_netrow_has_hidden_write(&net, &stored, -1, &by) && by == 3, "... and not at an earlier one");
	new.timestamp = 3;
	net.emptied.all = true;
	ok(rc_netrow_has_hidden_write(&net, &stored, -1, &by) && by == 3,
	   "the marker of a row that goes hides what is put at its time");
	new.timestamp = 4;
	ok(!rc_netrow_has_hidden_write(&net, &stored, -1, &by) && rc_netrow_has_hidden_write(&net, &stored, 4, &by),
	   "... and so do markers that are there");
}

int
main(void)
{
	srand(11);
	test_conditions();
	test_conditions_accumulate();
	test_explicit_timestamps();
	test_random_transactions();
	return tap_done();
}
