/*
 * refusal_recheck.c
 *		Rows whose change was refused: has somebody changed them since they were
 *		read, or did HBase compare something else?
 *
 * Several columns are compared by a filter, and of long values in a MOB family
 * filters see only what stands for them once they were flushed.  So a refused row
 * is read again: first what filters see, then the cells themselves.  Where these
 * are as the statement has read them the change is sent again, comparing what
 * filters see.  A stand-in names a file that is never changed, so as long as it
 * is there the value is.
 *
 * A row whose region server tests no filter is read again, too, for one_cell.c.
 */
#include "change_common.h"

/* One column when it is looked at again. */
typedef struct Seen
{
	HtableCompared column;		/* as filters see it */
	int64		timestamp;
	bool		same;			/* the cell itself is as the statement has read it */
} Seen;

typedef struct RefusedRow
{
	int			place;			/* among the refusals */
	HtableStoredRow row;
	rc_bytes	key;
	int64		time;			/* as in htable_condition_make */
	int64		since;			/* as in HtableStoredRow */
	HtableCompared *columns;	/* as they were read at first */
	Seen	   *seen;
	int			n;
	rc_row		now;			/* This is what READ_FAMILIES has found, without cells before `since`. */
} RefusedRow;

typedef enum Reading
{
	READ_REFERENCES,			/* The compared columns are read as filters see them. */
	READ_VALUES,				/* The compared columns are read with their values. */
	READ_FAMILIES				/* All cells of the declared families are read. */
} Reading;

/* ---- what was compared ---- */

static HtableStoredRow
row_of(const HtableChange *change, uint64 number)
{
	const HtableJoinedParts *joined;
	HtableStoredRow *parts;

	if (number < HTABLE_PLACES)
		return htable_rowstore_at(change->store, number);
	joined = list_nth(change->joined_parts, (int) (number - HTABLE_PLACES));
	parts = palloc(sizeof(HtableStoredRow) * joined->n);
	for (int i = 0; i < joined->n; i++)
		parts[i] = htable_rowstore_at(change->store, joined->places[i]);
	return htable_join_parts(parts, joined->n);
}

static RefusedRow
recall(const HtableModify *modify, uint64 number, int place)
{
	HtableStoredRow row = row_of(modify->change, number);
	RefusedRow r = {.place = place, .row = row, .key = row.key, .time = -1, .since = row.since};

	r.n = htable_condition_columns(modify, &row, &r.columns);
	if (modify->mapping->options->shape != HTABLE_SHAPE_ROW && row.ncells > 0 && htable_delete_compares(modify->change->target))
		r.time = (int64) row.cells[0].timestamp;
	r.seen = palloc(sizeof(Seen) * Max(r.n, 1));
	for (int i = 0; i < r.n; i++)
	{
		r.seen[i] = (Seen) {r.columns[i], -1, r.columns[i].value.data == NULL};
		r.seen[i].column.value = (rc_bytes) {NULL, 0};
	}
	return r;
}

static int
compare_keys(const void *a, const void *b)
{
	return htable_bytes_compare(((const RefusedRow *) a)->key, ((const RefusedRow *) b)->key);
}

/* ---- reading ---- */

/* The columns of all rows; whole families where those differ from row to row. */
static void
fill_columns(const HtableModify *modify, const RefusedRow *rows, int nrows, Reading reading, rc_read *read)
{
	const HtableMapping *mapping = modify->mapping;
	bool		listed = reading != READ_FAMILIES && (nrows == 1 || modify->change->target->nmaps == 0);
	int			n = listed ? rows[0].n : mapping->nfamilies;
	rc_column  *columns = palloc0(sizeof(rc_column) * Max(n, 1));

	for (int i = 0; i < n; i++)
	{
		if (listed)
			columns[i] = (rc_column) {rows[0].columns[i].family, rows[0].columns[i].qualifier, false};
		else
			columns[i] = (rc_column) {mapping->families[i], {NULL, 0}, true};
	}
	read->columns = columns;
	read->ncolumns = n;
}

/* *guess: where the cell probably is, and then that of the next column. */
static const rc_cell *
find_cell(const rc_row *row, const HtableCompared *column, size_t *guess)
{
	for (size_t i = 0; i < row->ncells; i++)
	{
		const rc_cell *cell = &row->cells[(*guess + i) % row->ncells];

		if (rc_bytes_equal(cell->qualifier, column->qualifier) &&
			rc_bytes_equal(cell->family, column->family))
		{
			*guess = (size_t) (cell - row->cells) + 1;
			return cell;
		}
	}
	return NULL;
}

static void
take_row(RefusedRow *r, const rc_row *row, bool references)
{
	size_t		guess = 0;

	for (int i = 0; i < r->n; i++)
	{
		const rc_cell *cell = find_cell(row, &r->columns[i], &guess);
		Seen	   *seen = &r->seen[i];

		if (cell != NULL && (int64) cell->timestamp < r->since)
			cell = NULL;
		if (references && cell != NULL)
		{
			seen->column.value = htable_bytes_copy(cell->value);
			seen->timestamp = (int64) cell->timestamp;
		}
		else if (!references && cell != NULL)
			seen->same = r->columns[i].value.data != NULL &&
				(int64) cell->timestamp == seen->timestamp &&
				rc_bytes_equal(cell->value, r->columns[i].value);
	}
}

static void
keep_row(RefusedRow *r, const rc_row *row)
{
	rc_cell    *cells = htable_cell_check_copy(row, r->columns, r->n);

	r->now.cells = cells;
	for (size_t i = 0; i < row->ncells; i++)
	{
		if ((int64) cells[i].timestamp >= r->since)
			cells[r->now.ncells++] = cells[i];
	}
}

/* Reads the rows, which are in the order of their keys and have one time. */
static void
look(HtableModify *modify, RefusedRow *rows, int n, Reading reading)
{
	const HtableMapping *mapping = modify->mapping;
	HtableFetch fetch = {htable_sender_connection(modify->sender), mapping->table_name, &modify->probed};
	rc_read		read = {0};
	rc_range   *ranges = palloc(sizeof(rc_range) * n);
	const rc_row *row;
	int			at = 0;

	for (int i = 0; i < n; i++)
		ranges[i] = (rc_range) {rows[i].key, rows[i].key, true, true};
	fill_columns(modify, rows, n, reading, &read);
	read.table = (rc_bytes) {(const uint8_t *) mapping->table_name, strlen(mapping->table_name)};
	read.ranges = ranges;
	read.nranges = n;
	read.time_from = rows[0].time >= 0 ? rows[0].time : 0;
	read.time_to = rows[0].time >= 0 ? rows[0].time + 1 : INT64_MAX;
	read.max_versions = 1;
	read.scan_window = mapping->options->scan_window;
	read.scan_concurrency = mapping->options->scan_concurrency;
	read.whole = true;
	read.references = reading == READ_REFERENCES;
	PG_TRY();
	{
		htable_fetch_open(&fetch, &read);
		while ((row = htable_fetch_next(&fetch)) != NULL)
		{
			while (at < n && !rc_bytes_equal(rows[at].key, row->key))
				at++;
			if (at < n && reading == READ_FAMILIES)
				keep_row(&rows[at], row);
			else if (at < n)
				take_row(&rows[at], row, reading == READ_REFERENCES);
		}
	}
	PG_FINALLY();
	{
		htable_fetch_close(&fetch, true);
	}
	PG_END_TRY();
}

/* ---- the verdict ---- */

/* The condition that was meant, unless it was refused rightly. */
static rc_condition
condition_of(const HtableModify *modify, const RefusedRow *r)
{
	HtableCompared *columns = palloc(sizeof(HtableCompared) * Max(r->n, 1));
	bool		stand_ins = false;
	rc_condition condition;

	for (int i = 0; i < r->n; i++)
	{
		columns[i] = r->seen[i].column;
		if (!r->seen[i].same)
			return (rc_condition) {.kind = RC_CONDITION_NONE};
		stand_ins = stand_ins || !rc_bytes_equal(columns[i].value, r->columns[i].value);
	}
	if (!stand_ins)
		return (rc_condition) {.kind = RC_CONDITION_NONE};
	condition = htable_condition_of(modify, &r->row, columns, r->n, r->time);
	htable_condition_limit(&condition, r->since);
	return condition;
}

static rc_condition
condition_of_one_cell(const HtableModify *modify, const RefusedRow *r)
{
	rc_condition condition = htable_one_cell_condition(modify, &r->row, r->columns, r->n, &r->now);

	if (r->time >= 0)
	{
		condition.time_from = r->time;
		condition.time_to = r->time + 1;
	}
	htable_condition_limit(&condition, r->since);
	return condition;
}

/* Rechecks the refusals of region servers that test no filter, or those of the others. */
static void
recheck_kind(HtableModify *modify, const HtableRefusal *refusals, int n, bool too_old, rc_condition *again)
{
	RefusedRow *rows = palloc_extended(sizeof(RefusedRow) * n, MCXT_ALLOC_HUGE);
	int			nrows = 0;
	int			together;

	for (int i = 0; i < n; i++)
	{
		if (refusals[i].too_old != too_old)
			continue;
		rows[nrows] = recall(modify, refusals[i].number, i);
		/* HBase compares a single column itself, unless a guard makes a filter of it */
		if (too_old || rows[nrows].n > (htable_delete_is_guarded(modify) ? 0 : 1))
			nrows++;
	}
	qsort(rows, nrows, sizeof(RefusedRow), compare_keys);
	/* in the other shapes each part of a row has a time of its own */
	together = modify->mapping->options->shape == HTABLE_SHAPE_ROW ? nrows : 1;
	for (int i = 0; i < nrows; i += together)
	{
		if (!too_old)
			look(modify, &rows[i], together, READ_REFERENCES);
		look(modify, &rows[i], together, too_old ? READ_FAMILIES : READ_VALUES);
	}
	for (int i = 0; i < nrows; i++)
		again[rows[i].place] = too_old ? condition_of_one_cell(modify, &rows[i]) : condition_of(modify, &rows[i]);
}

void
htable_recheck_refusals(void *ctx, const HtableRefusal *refusals, int n, rc_condition *again)
{
	recheck_kind(ctx, refusals, n, false, again);
	recheck_kind(ctx, refusals, n, true, again);
}
