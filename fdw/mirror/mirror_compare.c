/*
 * mirror_compare.c
 *		Compares key ranges of HBase with the local table, in steps between which changes are applied.
 *
 * A comparison first goes through HBase's rows and writes those that differ.  Then it goes through
 * the local table, which sorts otherwise, and deletes the rows that HBase lacks.  At last it retries
 * the rows that are set aside.  Each step commits its position in the mirror's own list of the
 * queue, so another worker goes on from there, also after a restart.
 *
 * Of comparisons of all rows, and of those of ranges, one runs and one may wait.  The two kinds take
 * turns.  A request never restarts one that closes a gap, or under steady requests none would end.
 */
#include "mirror_rows.h"

#include "libpq/pqformat.h"
#include "utils/builtins.h"

/* A step has at most so many rows in a session, and in a worker, where changes wait for it. */
#define SESSION_STEP	10000
#define WORKER_STEP		5000

/* A worker's rate is spent in so many steps a second. */
#define STEPS_A_SECOND	10

/* So many local rows outside the ranges count as one for the rate, since HBase is not asked for them. */
#define LOCAL_ROWS		10

/* A first copy that has set aside more rows than this has a wrong declaration. */
#define MOST_FAILURES	1000

/* These numbers are stored. */
typedef enum Phase
{
	PHASE_WAITING = 0,
	PHASE_HBASE = 1,
	PHASE_LOCAL = 2,
	PHASE_FAILURES = 3,
	PHASE_DONE
} Phase;

typedef struct Comparison
{
	HtableEntry *entry;			/* It is stored here; NULL means that it is not. */
	Phase		phase;
	bool		closes_gap;		/* Otherwise the interval has asked for it. */
	HtableRangeSet *ranges;		/* NULL means all rows. */
	int64		healed;

	/* These are counted only in a session: the rows of HBase, and those that have got a local row for certain. */
	int64		hbase_rows;
	int64		distinct_rows;

	/* By the phase this is the last row key, tuple of the local key, or hash; it is empty at the phase's start. */
	rc_bytes	position;
} Comparison;

/* ---- storing ---- */

static void
put_bytes(StringInfo out, rc_bytes bytes)
{
	pq_sendint32(out, (uint32) bytes.len);
	if (bytes.len > 0)
		appendBinaryStringInfo(out, (const char *) bytes.data, (int) bytes.len);
}

/* The copy is aligned, as a tuple must be. */
static rc_bytes
get_bytes(StringInfo in)
{
	int			len = (int) pq_getmsgint(in, sizeof(uint32));

	return htable_bytes_copy((rc_bytes) {(const uint8_t *) pq_getmsgbytes(in, len), len});
}

static void
store(Oid local, const Comparison *comparison)
{
	HtableEntry entry = {.received = GetCurrentTimestamp()};
	StringInfoData out;

	if (comparison->entry != NULL)
		htable_own_delete(list_make1(comparison->entry));
	if (comparison->phase == PHASE_DONE)
		return;
	initStringInfo(&out);
	pq_sendbyte(&out, comparison->phase);
	pq_sendbyte(&out, comparison->closes_gap);
	pq_sendint64(&out, comparison->healed);
	put_bytes(&out, comparison->position);
	for (int i = 0; comparison->ranges != NULL && i < comparison->ranges->nranges; i++)
	{
		const HtableRange *range = &comparison->ranges->ranges[i];

		put_bytes(&out, range->lower);
		put_bytes(&out, range->has_upper ? range->upper : (rc_bytes) {NULL, 0});
		pq_sendbyte(&out, range->lower_inclusive);
		pq_sendbyte(&out, range->has_upper);
		pq_sendbyte(&out, range->upper_inclusive);
	}
	entry.changes.keys = (rc_bytes) {(const uint8_t *) out.data, out.len};
	htable_own_add(local, HTABLE_LIST_COMPARISONS, &entry);
}

static Comparison *
comparison_of(HtableEntry *entry)
{
	StringInfoData in = {.data = (char *) entry->changes.keys.data,.len = (int) entry->changes.keys.len};
	Comparison *comparison = palloc0(sizeof(Comparison));
	List	   *ranges = NIL;

	comparison->entry = entry;
	comparison->phase = (Phase) pq_getmsgbyte(&in);
	comparison->closes_gap = pq_getmsgbyte(&in) != 0;
	comparison->healed = pq_getmsgint64(&in);
	comparison->position = get_bytes(&in);
	while (in.cursor < in.len)
	{
		rc_bytes	lower = get_bytes(&in);
		rc_bytes	upper = get_bytes(&in);
		bool		lower_inclusive = pq_getmsgbyte(&in) != 0;
		bool		has_upper = pq_getmsgbyte(&in) != 0;

		ranges = lappend(ranges, htable_ranges_between(&lower, lower_inclusive, has_upper ? &upper : NULL, pq_getmsgbyte(&in) != 0));
	}
	comparison->ranges = ranges != NIL ? htable_ranges_union(ranges) : NULL;
	return comparison;
}

/* The one that has made its last step longest ago comes first. */
static List *
load(Oid local)
{
	List	   *comparisons = htable_own_read(local, HTABLE_LIST_COMPARISONS);
	ListCell   *lc;

	foreach(lc, comparisons)
		lfirst(lc) = comparison_of(lfirst(lc));
	return comparisons;
}

static Comparison *
find(const List *comparisons, bool of_all_rows, bool waits)
{
	ListCell   *lc;

	foreach(lc, comparisons)
	{
		Comparison *comparison = lfirst(lc);

		if ((comparison->ranges == NULL) == of_all_rows && (comparison->phase == PHASE_WAITING) == waits)
			return comparison;
	}
	return NULL;
}

/* ---- requests ---- */

void
htable_comparison_request(HtableMirror *mirror, HtableRangeSet *ranges)
{
	List	   *comparisons = load(mirror->local);
	const Comparison *periodic = find(comparisons, true, false);
	const Comparison *waiting = find(comparisons, ranges == NULL, true);
	Comparison	wanted = {.entry = waiting != NULL ? waiting->entry : NULL,.closes_gap = true,.ranges = ranges};

	if (ranges != NULL && ranges->nranges == 0)
		return;
	if (ranges == NULL && periodic != NULL && !periodic->closes_gap)
		htable_own_delete(list_make1(periodic->entry));
	if (ranges != NULL && waiting != NULL)
		wanted.ranges = htable_ranges_union(list_make2(ranges, waiting->ranges));
	/* Version 1.2 has kept no position of the comparison that it has begun. */
	if (ranges != NULL && mirror->comparing && comparisons == NIL)
		wanted.ranges = NULL;
	store(mirror->local, &wanted);
	mirror->comparing = true;
}

void
htable_comparison_check_due(const HtableMirrorRel *mrel)
{
	HtableMirror *mirror = mrel->mirror;
	uint64		basis = htable_mirror_rel_basis(mrel, mirror->source);
	bool		is_time = htable_mirror_compare_interval > 0 &&
		GetCurrentTimestamp() > mirror->compared_at + htable_mirror_compare_interval * USECS_PER_SEC;
	List	   *comparisons;

	/* A position may be of another type of key. */
	if (basis != mirror->basis)
		htable_own_clear(mirror->local, HTABLE_LIST_COMPARISONS);
	comparisons = mirror->comparing ? load(mirror->local) : NIL;
	if (basis != mirror->basis || (mirror->comparing && comparisons == NIL))
		htable_comparison_request(mirror, NULL);
	else if (is_time && find(comparisons, true, true) == NULL && find(comparisons, true, false) == NULL)
	{
		store(mirror->local, &(Comparison) {.closes_gap = false});
		mirror->comparing = true;
	}
	mirror->basis = basis;
}

bool
htable_comparison_closes_gap(Oid local)
{
	List	   *comparisons = load(local);
	ListCell   *lc;

	foreach(lc, comparisons)
		if (((Comparison *) lfirst(lc))->ranges == NULL && ((Comparison *) lfirst(lc))->closes_gap)
			return true;
	return false;
}

static void
enter(Comparison *comparison, Phase phase)
{
	comparison->phase = phase;
	comparison->position = (rc_bytes) {NULL, 0};
}

/* Returns false for a region that is silent, and raises other failures. */
static bool
has_answered(const HtableMirrorRel *mrel, const HtableRowBatch *batch)
{
	if (batch->failure != NULL && batch->failure->status != RC_OPERATION_TIMEOUT)
		htable_mirror_raise(mrel, batch->failure);
	return batch->failure == NULL;
}

/* ---- the rows of HBase ---- */

static HtableRangeSet *
ranges_of(const HtableMirrorRel *mrel, const Comparison *comparison)
{
	return comparison->ranges != NULL ? htable_ranges_intersect(htable_mirror_rel_all_keys(mrel), comparison->ranges) : htable_mirror_rel_all_keys(mrel);
}

/*
 * A scan cannot pass a row that HBase refuses to read.  Its key alone can be read, though, and
 * htable_mirror_refresh finds the row among the next ones and sets it aside.
 */
static HtableRowBatch
refresh_by_keys(HtableMirrorRel *mrel, const HtableRangeSet *rest, int limit, bool *answered)
{
	HtableRowBatch batch = htable_mirror_read(mrel, rest, limit, HTABLE_READ_EXISTENCE);
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * list_length(batch.rows));
	ListCell   *lc;

	foreach(lc, batch.rows)
		keys[foreach_current_index(lc)] = ((HtableMirrorRow *) lfirst(lc))->key;
	*answered = has_answered(mrel, &batch);
	if (htable_mirror_refresh(mrel, keys, list_length(batch.rows)) == NIL)
		return batch;
	*answered = false;
	return (HtableRowBatch) {.is_complete = false};
}

static int
step_hbase(HtableMirrorRel *mrel, Comparison *comparison, int limit)
{
	const HtableRangeSet *rest = htable_ranges_after(ranges_of(mrel, comparison), comparison->position);
	HtableRowBatch batch = htable_mirror_read(mrel, rest, limit, HTABLE_READ_ROWS);
	bool		answered = batch.failure == NULL;
	ListCell   *lc;

	if (answered || batch.failure->status == RC_OPERATION_TIMEOUT)
		htable_mirror_apply(mrel, batch.rows);
	else
		batch = refresh_by_keys(mrel, rest, limit, &answered);
	comparison->hbase_rows += list_length(batch.rows);
	foreach(lc, batch.rows)
	{
		const HtableMirrorRow *row = lfirst(lc);

		comparison->distinct_rows += row->tuple != NULL && row->error == NULL && !row->is_spelling;
	}
	if (batch.rows != NIL)
		comparison->position = ((HtableMirrorRow *) llast(batch.rows))->key;
	if (batch.is_complete && comparison->ranges == NULL)
		mrel->mirror->spellings_of = htable_mirror_rel_declaration(mrel);
	if (batch.is_complete)
		enter(comparison, PHASE_LOCAL);
	return answered ? list_length(batch.rows) : -1;
}

/* ---- the rows of the local table ---- */

/* Returns the keys that equal `after` in their first `level` columns and are greater in the next; NULL stands for the start. */
static HtableQueryResult
query_keys(const HtableMirrorRel *mrel, HeapTuple after, int level, int limit)
{
	const HtableKeyColumn *key = htable_mirror_rel_key(mrel);
	MemoryContext caller = CurrentMemoryContext;
	int			nparameters = after != NULL ? level + 1 : 0;
	Datum		values[INDEX_MAX_KEYS];
	Oid			types[INDEX_MAX_KEYS];
	StringInfoData sql;
	bool		isnull;

	initStringInfo(&sql);
	appendStringInfo(&sql, "SELECT %s FROM %s", htable_mirror_column_list(mrel, "l.", bms_add_range(NULL, 0, mrel->keys->natts - 1)),
					 htable_mirror_rel_target(mrel));
	for (int i = 0; i < nparameters; i++)
	{
		values[i] = heap_getattr(after, key[i].place + 1, mrel->keys, &isnull);
		types[i] = key[i].type;
		appendStringInfoString(&sql, i > 0 ? " AND " : " WHERE ");
		generate_operator_clause(&sql, psprintf("l.%s", key[i].name), key[i].type, i < level ? key[i].equals : key[i].greater,
								 psprintf("$%d", i + 1), key[i].type);
	}
	for (int i = 0; i < mrel->keys->natts; i++)
		appendStringInfo(&sql, "%s l.%s", i > 0 ? "," : " ORDER BY", key[i].name);
	appendStringInfo(&sql, " LIMIT %d", limit);
	SPI_connect();
	if (SPI_execute_with_args(sql.data, nparameters, types, values, NULL, false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not run \"%s\"", sql.data);
	return htable_mirror_take_result(caller);
}

/* A row comparison would need all its operators in one schema, so the columns are passed from the last to the first. */
static int
next_local_keys(const HtableMirrorRel *mrel, rc_bytes position, int limit, HeapTuple *tuples)
{
	HeapTupleData after = {.t_len = (uint32) position.len,.t_data = (HeapTupleHeader) position.data};
	int			n = 0;

	for (int level = position.len > 0 ? mrel->keys->natts - 1 : 0; level >= 0 && n < limit; level--)
	{
		HtableQueryResult some = query_keys(mrel, position.len > 0 ? &after : NULL, level, limit - n);

		memcpy(tuples + n, some.tuples, sizeof(HeapTuple) * some.n);
		n += some.n;
	}
	return n;
}

/* Returns as gone the local rows that have a row key in the ranges, each under one such key. */
static List *
rows_in_ranges(const HtableMirrorRel *mrel, const HtableRangeSet *ranges, HeapTuple *tuples, int n)
{
	const rc_bytes *encoded = htable_mirror_encode_keys(mrel, tuples, n);
	bool		has_spellings = !htable_spellings_are_impossible(mrel);
	Relation	table = has_spellings ? htable_spellings_open() : NULL;
	List	  **spellings = table != NULL ? htable_spellings_find(mrel, tuples, n) : NULL;
	List	   *rows = NIL;

	/* Without their table any row may have a spelling in the ranges. */
	if (has_spellings && table == NULL)
		ranges = NULL;
	for (int i = 0; i < n; i++)
	{
		HtableMirrorRow row = {.key = encoded[i],.tuple = tuples[i]};
		bool		is_within = ranges == NULL || (row.key.len > 0 && htable_ranges_contain(ranges, row.key));
		ListCell   *lc;

		foreach(lc, spellings != NULL ? spellings[i] : NIL)
			if (ranges == NULL || htable_ranges_contain(ranges, *(rc_bytes *) lfirst(lc)))
			{
				row.key = *(rc_bytes *) lfirst(lc);
				is_within = true;
			}
		if (is_within)
			rows = lappend(rows, memcpy(palloc(sizeof(row)), &row, sizeof(row)));
	}
	if (table != NULL)
		table_close(table, NoLock);
	return rows;
}

/*
 * Where both sides sort alike, the keys are neighbours in HBase too, and one scan finds them faster
 * than Gets.  Returns false if a region is silent, and leaves in *rows those that HBase lacks.
 */
static bool
keep_missing(const HtableMirrorRel *mrel, List **rows)
{
	rc_bytes   *keys = palloc(sizeof(rc_bytes) * list_length(*rows));
	List	   *missing = NIL;
	bool		ascend = true;
	int			n = 0;
	int			covered = 0;
	HtableRowBatch scanned = {.is_complete = false};
	HtableRowBatch fetched;
	ListCell   *lc;

	foreach(lc, *rows)
		if (((HtableMirrorRow *) lfirst(lc))->key.len > 0)
			keys[n++] = ((HtableMirrorRow *) lfirst(lc))->key;
	for (int i = 1; i < n && ascend; i++)
		ascend = htable_bytes_compare(keys[i - 1], keys[i]) < 0;
	if (!ascend)
		n = htable_mirror_sort_keys(keys, n);
	else if (n > 1)
		scanned = htable_mirror_read(mrel, htable_ranges_between(&keys[0], true, &keys[n - 1], true), 2 * n, HTABLE_READ_EXISTENCE);
	if (!has_answered(mrel, &scanned))
		return false;
	while (covered < n && htable_batch_covers(&scanned, keys[covered]))
		covered++;
	fetched = htable_mirror_get(mrel, keys + covered, n - covered, HTABLE_READ_EXISTENCE);
	foreach(lc, *rows)
	{
		rc_bytes	key = ((HtableMirrorRow *) lfirst(lc))->key;

		if (key.len == 0 || (htable_batch_find(&scanned, key) == NULL && htable_batch_find(&fetched, key) == NULL))
			missing = lappend(missing, lfirst(lc));
	}
	*rows = missing;
	return has_answered(mrel, &fetched);
}

static int
step_local(HtableMirrorRel *mrel, Comparison *comparison, int limit)
{
	HeapTuple  *tuples = palloc(sizeof(HeapTuple) * limit);
	int			n = next_local_keys(mrel, comparison->position, limit, tuples);
	List	   *rows = rows_in_ranges(mrel, comparison->ranges, tuples, n);
	int			cost = list_length(rows) + (n - list_length(rows)) / LOCAL_ROWS;

	if (!keep_missing(mrel, &rows) || htable_mirror_apply(mrel, rows) != NIL)
		return -1;
	if (n < limit)
		enter(comparison, PHASE_FAILURES);
	else
		comparison->position = (rc_bytes) {(const uint8_t *) tuples[n - 1]->t_data, tuples[n - 1]->t_len};
	return cost;
}

/* ---- the rows that are set aside ---- */

static int
step_failures(HtableMirrorRel *mrel, Comparison *comparison, int step_limit)
{
	int			limit = mrel->patience == 0 ? HTABLE_RETRY_ROWS : step_limit;
	uint64		after = comparison->position.len > 0 ? *(const uint64 *) comparison->position.data : 0;
	List	   *failures = htable_failures_read(mrel->mirror->local, after, limit, false);

	if (!htable_failures_retry(mrel, failures))
		return -1;
	if (list_length(failures) < limit)
		enter(comparison, PHASE_DONE);
	else
		comparison->position = (rc_bytes) {(const uint8_t *) &((HtableFailure *) llast(failures))->hash, sizeof(uint64)};
	return list_length(failures);
}

/* ---- steps ---- */

static int
step(HtableMirrorRel *mrel, Comparison *comparison, int limit)
{
	int64		before = mrel->changed;
	int			rows;

	if (comparison->phase == PHASE_WAITING)
	{
		enter(comparison, PHASE_HBASE);
		if (comparison->ranges == NULL && mrel->mirror->spellings_of != htable_mirror_rel_declaration(mrel))
		{
			htable_spellings_clear(mrel->mirror->local);
			mrel->mirror->spellings_of = 0;
		}
	}
	rows = (comparison->phase == PHASE_HBASE ? step_hbase : comparison->phase == PHASE_LOCAL ? step_local : step_failures) (mrel, comparison, limit);
	comparison->healed += mrel->changed - before;
	return rows;
}

static void
report_end(HtableMirror *mirror, const Comparison *comparison)
{
	if (comparison->ranges != NULL)
	{
		ereport(LOG, (errmsg("key ranges of mirror \"%s\" were compared with HBase; rows that differed: " INT64_FORMAT,
							 get_rel_name(mirror->local), comparison->healed)));
		return;
	}
	mirror->healed = comparison->healed;
	mirror->compared_at = GetCurrentTimestamp();
	ereport(LOG, (errmsg("mirror \"%s\" was compared with HBase; rows that differed: " INT64_FORMAT, get_rel_name(mirror->local), mirror->healed)));
}

int
htable_comparison_step(HtableMirrorRel *mrel)
{
	List	   *comparisons = load(mrel->mirror->local);
	int			limit = htable_mirror_compare_rate > 0 ? Max(Min(htable_mirror_compare_rate / STEPS_A_SECOND, WORKER_STEP), 1) : WORKER_STEP;
	ListCell   *lc;

	foreach(lc, comparisons)
	{
		Comparison *comparison = lfirst(lc);
		int			rows;

		if (comparison->phase == PHASE_WAITING && find(comparisons, comparison->ranges == NULL, false) != NULL)
			continue;
		rows = step(mrel, comparison, limit);
		store(mrel->mirror->local, comparison);
		if (comparison->phase == PHASE_DONE)
			report_end(mrel->mirror, comparison);
		mrel->mirror->comparing = comparison->phase != PHASE_DONE || list_length(comparisons) > 1;
		return rows;
	}
	return 0;
}

/* ---- in a session ---- */

void
htable_comparison_note_complete(const HtableMirrorRel *mrel)
{
	HtableMirror *mirror = mrel->mirror;

	htable_own_clear(mirror->local, HTABLE_LIST_COMPARISONS);
	mirror->basis = htable_mirror_rel_basis(mrel, mirror->source);
	mirror->spellings_of = htable_mirror_rel_declaration(mrel);
	mirror->comparing = false;
	mirror->compared_at = GetCurrentTimestamp();
	mirror->error = NULL;
}

static void
raise_first_failure(const HtableMirrorRel *mrel)
{
	List	   *failures = htable_failures_read(mrel->mirror->local, 0, 1, false);

	if (failures != NIL)
		htable_failure_raise(linitial(failures));
}

/* A trigger may keep a row from being written, or write others. */
static bool
has_triggers_of_users(const HtableMirrorRel *mrel)
{
	List	   *parts = htable_mirror_rel_parts(mrel);
	bool		found = false;
	ListCell   *lc;

	foreach(lc, parts)
	{
		Relation	part = table_open(lfirst_oid(lc), NoLock);

		for (int i = 0; part->trigdesc != NULL && i < part->trigdesc->numtriggers; i++)
			found |= !part->trigdesc->triggers[i].tgisinternal;
		table_close(part, NoLock);
	}
	return found;
}

/*
 * One transaction has seen to it that so many rows of HBase, with keys that cannot be equal, are in
 * the table.  If it has no more than these, the pass over its keys would delete nothing.
 */
static bool
has_no_other_rows(const HtableMirrorRel *mrel, const Comparison *comparison)
{
	bool		isnull;
	int64		n;

	if (!htable_enable_mirror_row_count || !htable_key_has_one_image(mrel) || has_triggers_of_users(mrel))
		return false;
	SPI_connect();
	if (SPI_execute(psprintf("SELECT pg_catalog.count(*) FROM %s", htable_mirror_rel_target(mrel)), false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not count the rows of mirror \"%s\"", RelationGetRelationName(mrel->local));
	n = DatumGetInt64(SPI_getbinval(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1, &isnull));
	SPI_finish();
	return n == comparison->distinct_rows;
}

static void
run_to_end(HtableMirrorRel *mrel, Comparison *comparison, bool is_first)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext scratch = AllocSetContextCreate(caller, "htable_fdw comparison", ALLOCSET_DEFAULT_SIZES);

	while (comparison->phase != PHASE_DONE)
	{
		MemoryContextSwitchTo(scratch);
		step(mrel, comparison, SESSION_STEP);
		if (comparison->phase == PHASE_LOCAL && comparison->position.len == 0 && has_no_other_rows(mrel, comparison))
			enter(comparison, PHASE_FAILURES);
		if (is_first && mrel->failed - mrel->conflicts > MOST_FAILURES)
			raise_first_failure(mrel);
		MemoryContextSwitchTo(caller);
		if (comparison->position.len > 0)
			comparison->position = htable_bytes_copy(comparison->position);
		MemoryContextReset(scratch);
	}
	MemoryContextDelete(scratch);
}

void
htable_comparison_run(HtableMirrorRel *mrel, bool is_first)
{
	Comparison	comparison = {.phase = PHASE_WAITING};

	run_to_end(mrel, &comparison, is_first);
	if (is_first && comparison.hbase_rows <= MOST_FAILURES &&
		list_length(htable_failures_read(mrel->mirror->local, 0, MOST_FAILURES, false)) >= comparison.hbase_rows)
		raise_first_failure(mrel);
	mrel->mirror->healed = comparison.healed;
	htable_comparison_note_complete(mrel);
}

void
htable_comparison_retry_all(HtableMirrorRel *mrel)
{
	run_to_end(mrel, &(Comparison) {.phase = PHASE_FAILURES}, false);
}
