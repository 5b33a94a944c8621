/*
 * pending.c
 *		Changes that wait for COMMIT: rows of HBase tables with their net changes.
 *
 * A row has a version for each change, newest first, and each says all that the
 * transaction did to the row so far.  So a reader takes the first version that it may
 * see: of commands before its own.  Cursors and INSERT ... SELECT from the table
 * itself behave as on local tables for that.
 *
 * All versions are in one list, too, in the order in which they were made.  A
 * subtransaction that ends badly takes its own back: they are the first in that list.
 * That is done in callbacks, which must not raise, so only pointers are moved there.
 *
 * What does not fit into htable_fdw.pending_memory goes to disk, as runs of rows by
 * their keys, and memory begins anew.
 */
#include "pending_parts.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/memutils.h"

/* Memory that changes may take before they go to disk, in kB (htable_fdw.pending_memory). */
static int	pending_memory = 64 * 1024;

/*
 * Versions in runs cannot be taken back one by one.  But a subtransaction's commands
 * have numbers of their own: those from `after` to `last` of one that was rolled back.
 */
typedef struct AbortedCommands
{
	CommandId	after;			/* this one is not among them */
	CommandId	last;
} AbortedCommands;

/* What a transaction has changed.  All of it is zero when the next one begins. */
typedef struct Transaction
{
	MemoryContext context;
	HtablePending *tables;		/* in the context */
	List	   *runs;			/* of all tables, to be closed */

	MemoryContext rows_context; /* of rows in memory; it is emptied when they go to disk */
	HtableVersion *last_made;
	int64		nchanges;

	CommandId	newest_begun;	/* command that writes */
	CommandId	newest_frozen;
	int			naborted;		/* entries of `aborted` */
} Transaction;

static Transaction xact;

/* Room that later transactions use again. */
static CommandId *begun_before = NULL;	/* by level: newest_begun when the subtransaction began */
static int	max_levels = 0;
static AbortedCommands *aborted = NULL;
static int	max_aborted = 0;

/* ---- tables ---- */

HtablePending *
htable_pending_find(Oid serverid, const char *table_name)
{
	HtablePending *pending = xact.tables;

	while (pending != NULL &&
		   (pending->serverid != serverid || strcmp(pending->table_name, table_name) != 0))
		pending = pending->next;
	return pending;
}

HtablePending *
htable_pending_next(HtablePending *after)
{
	return after == NULL ? xact.tables : after->next;
}

Oid
htable_pending_server(const HtablePending *pending)
{
	return pending->serverid;
}

bool
htable_pending_is_of_phoenix(const HtablePending *pending)
{
	return pending->of_phoenix;
}

bool
htable_pending_is_exclusive(const HtablePending *pending)
{
	return pending->is_exclusive;
}

void
htable_pending_require_conditions(HtablePending *pending)
{
	pending->is_exclusive = false;
}

const char *
htable_pending_table(const HtablePending *pending)
{
	return pending->table_name;
}

void
htable_pending_refuse(Oid serverid, const char *table_name, const char *action)
{
	htable_loads_refuse(serverid, table_name, action);
	htable_pending_refuse_changes(serverid, table_name, action);
}

void
htable_pending_refuse_changes(Oid serverid, const char *table_name, const char *action)
{
	HtablePending *pending = htable_pending_find(serverid, table_name);
	HtablePendingSeen seen;

	if (pending != NULL && htable_pending_walk(pending, (rc_bytes) {(const uint8_t *) "", 0}, true, HTABLE_NEWEST, 1, &seen) > 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("cannot %s HBase table \"%s\" because changes of it wait for COMMIT", action, table_name),
				 errhint("End the transaction first.")));
}

/* Without rows in memory. */
static void
begin_rows(HtablePending *pending)
{
	MemoryContext caller = MemoryContextSwitchTo(xact.rows_context);

	pending->keys = keymap_create(xact.rows_context, 64, NULL);
	pending->max_rows = 64;
	pending->rows = palloc(sizeof(HtablePendingRow *) * pending->max_rows);
	pending->nrows = pending->nsorted = 0;
	MemoryContextSwitchTo(caller);
}

static HtablePending *
make_table(Oid serverid, const char *table_name)
{
	MemoryContext caller = MemoryContextSwitchTo(xact.context);
	HtablePending *pending = palloc0(sizeof(HtablePending));
	HtablePending **last = &xact.tables;

	pending->serverid = serverid;
	pending->is_exclusive = true;
	pending->table_name = pstrdup(table_name);
	MemoryContextSwitchTo(caller);
	begin_rows(pending);
	while (*last != NULL)
		last = &(*last)->next;
	*last = pending;
	return pending;
}

/* ---- rows ---- */

static HtablePendingRow *
make_row(HtablePending *pending, rc_bytes key)
{
	HtablePendingRow *row = palloc0(sizeof(HtablePendingRow));
	bool		found;

	row->key = htable_bytes_copy(key);
	if (pending->nrows == pending->max_rows)
	{
		pending->rows = repalloc_huge(pending->rows, sizeof(HtablePendingRow *) * pending->max_rows * 2);
		pending->max_rows *= 2;
	}
	keymap_insert(pending->keys, row->key, &found)->value = PointerGetDatum(row);
	pending->rows[pending->nrows++] = row;
	return row;
}

static int
compare_rows(const void *a, const void *b)
{
	return htable_bytes_compare((*(HtablePendingRow *const *) a)->key, (*(HtablePendingRow *const *) b)->key);
}

/* Sorts what has come since, and merges it from the end. */
void
htable_pending_sort(HtablePending *pending)
{
	int			ntail = pending->nrows - pending->nsorted;
	int			i = pending->nsorted - 1;
	int			j = ntail - 1;
	int			to = pending->nrows - 1;
	HtablePendingRow **tail;

	if (ntail == 0)
		return;
	tail = palloc_extended(sizeof(HtablePendingRow *) * ntail, MCXT_ALLOC_HUGE);
	memcpy(tail, pending->rows + pending->nsorted, sizeof(HtablePendingRow *) * ntail);
	qsort(tail, ntail, sizeof(HtablePendingRow *), compare_rows);
	while (j >= 0)
	{
		if (i >= 0 && compare_rows(&pending->rows[i], &tail[j]) > 0)
			pending->rows[to--] = pending->rows[i--];
		else
			pending->rows[to--] = tail[j--];
	}
	pfree(tail);
	pending->nsorted = pending->nrows;
}

/* ---- to disk ---- */

static void
freeze_row(HtableRun *run, const HtablePendingRow *row, StringInfo data)
{
	resetStringInfo(data);
	for (const HtableVersion *version = row->newest; version != NULL; version = version->older)
	{
		HtableFrozenVersion head = {version->command, version->writing->place, version->len};

		appendBinaryStringInfo(data, (const char *) &head, sizeof(head));
		appendBinaryStringInfo(data, (const char *) (version + 1), (int) version->len);
	}
	if (data->len > 0)
		htable_run_put(run, row->key, (rc_bytes) {(const uint8_t *) data->data, data->len});
}

/* Appends a run for each table to xact.runs. */
static void
write_runs(void)
{
	StringInfoData data;

	initStringInfo(&data);
	for (HtablePending *pending = xact.tables; pending != NULL; pending = pending->next)
	{
		HtableRun  *run = htable_run_make(pending->nrows);

		xact.runs = lappend(xact.runs, run);
		htable_pending_sort(pending);
		for (int i = 0; i < pending->nrows; i++)
		{
			if (i % 1000 == 0)
				CHECK_FOR_INTERRUPTS();
			freeze_row(run, pending->rows[i], &data);
		}
		if (htable_run_count(run) > 0)
			htable_run_finish(run);
	}
	pfree(data.data);
}

/* Closes all runs but the first `kept`. */
static void
close_runs(int kept)
{
	while (list_length(xact.runs) > kept)
	{
		HtableRun  *run = llast(xact.runs);

		xact.runs = list_delete_last(xact.runs);
		htable_run_close(run);
	}
}

/* Moves the rows of all tables to runs.  A failed write leaves all as it was, and frees its temporary space. */
static void
freeze(void)
{
	MemoryContext caller = MemoryContextSwitchTo(xact.context);
	const int	before = list_length(xact.runs);
	int			next;

	PG_TRY();
	{
		write_runs();
	}
	PG_CATCH();
	{
		close_runs(before);
		PG_RE_THROW();
	}
	PG_END_TRY();
	next = before;
	for (HtablePending *pending = xact.tables; pending != NULL; pending = pending->next)
	{
		HtableRun  *run = list_nth(xact.runs, next++);

		if (htable_run_count(run) > 0)
			pending->runs = lappend(pending->runs, run);
		pending->nfrozen += htable_run_count(run);
	}
	xact.newest_frozen = xact.newest_begun;
	xact.last_made = NULL;
	MemoryContextReset(xact.rows_context);
	for (HtablePending *pending = xact.tables; pending != NULL; pending = pending->next)
		begin_rows(pending);
	MemoryContextSwitchTo(caller);
}

void
htable_pending_seal(Size room)
{
	Size		used = MemoryContextMemAllocated(xact.rows_context, true);

	if (room > 0 && used > room && used + room > (Size) pending_memory * 1024)
		freeze();
	for (HtablePending *pending = xact.tables; pending != NULL; pending = pending->next)
		pending->is_sealed = true;
}

bool
htable_pending_aborted(CommandId command)
{
	for (int i = 0; i < xact.naborted; i++)
	{
		if (command > aborted[i].after && command <= aborted[i].last)
			return true;
	}
	return false;
}

/* ---- changes ---- */

/* COPY has no plan, and no number of its own. */
CommandId
htable_pending_command(const EState *estate)
{
	xact.newest_begun = GetCurrentCommandId(true);
	return estate->es_plannedstmt != NULL ? estate->es_output_cid : xact.newest_begun;
}

int64
htable_pending_changes(void)
{
	return xact.nchanges;
}

bool
htable_pending_relation(const HtablePending *pending, int i, Oid *relid, double *rows)
{
	const HtableWriting *writing;

	if (i >= list_length(pending->writings))
		return false;
	writing = list_nth(pending->writings, i);
	*relid = writing->writer.only_locks ? InvalidOid : writing->writer.relid;
	*rows = writing->rows;
	return true;
}

double
htable_pending_rows(const HtablePending *pending, Oid relid, float4 reltuples)
{
	double		rows = 0;
	ListCell   *lc;

	foreach(lc, pending->writings)
	{
		const HtableWriting *writing = lfirst(lc);

		if (writing->writer.relid == relid)
			rows += writing->rows - (writing->analyzed_total == reltuples ? writing->analyzed_rows : 0);
	}
	return rows;
}

void
htable_pending_note_analyzed(HtablePending *pending, Oid relid, float4 total)
{
	ListCell   *lc;

	foreach(lc, pending->writings)
	{
		HtableWriting *writing = lfirst(lc);

		if (writing->writer.relid != relid)
			continue;
		writing->analyzed_rows = writing->rows;
		writing->analyzed_total = total;
	}
}

static HtableWriting *
keep_writing(HtablePending *pending, const HtableWriter *writer)
{
	MemoryContext caller;
	HtableWriting *writing;
	ListCell   *lc;

	foreach(lc, pending->writings)
	{
		writing = lfirst(lc);
		if (writing->writer.userid == writer->userid && writing->writer.relid == writer->relid &&
			writing->writer.durability == writer->durability && writing->writer.only_locks == writer->only_locks)
			return writing;
	}
	caller = MemoryContextSwitchTo(xact.context);
	writing = palloc0(sizeof(HtableWriting));
	writing->writer = *writer;
	if (writer->sentinel.family.len > 0)
		writing->writer.sentinel = (rc_net_name) {htable_bytes_copy(writer->sentinel.family), htable_bytes_copy(writer->sentinel.qualifier)};
	writing->place = list_length(pending->writings);
	pending->writings = lappend(pending->writings, writing);
	MemoryContextSwitchTo(caller);
	return writing;
}

static bool
has_others(const HtablePending *pending, Oid userid)
{
	ListCell   *lc;

	foreach(lc, pending->writings)
	{
		if (((const HtableWriting *) lfirst(lc))->writer.userid != userid)
			return true;
	}
	return false;
}

/* The version is linked last, so that an error leaves all as it was. */
static void
add_version(HtablePendingRow *row, HtableWriting *writing, CommandId command, int rows, rc_bytes packed)
{
	HtableVersion *version = palloc_extended(sizeof(HtableVersion) + packed.len, MCXT_ALLOC_HUGE);

	version->older = row->newest;
	version->before = xact.last_made;
	version->row = row;
	version->writing = writing;
	version->rows = rows;
	version->command = command;
	version->level = GetCurrentTransactionNestLevel();
	version->len = (uint32) packed.len;
	memcpy(version + 1, packed.data, packed.len);
	xact.last_made = row->newest = version;
	writing->rows += rows;
	xact.nchanges++;
}

static void
make_contexts(void)
{
	if (xact.context != NULL)
		return;
	xact.context = AllocSetContextCreate(TopTransactionContext, "htable_fdw changes that wait", ALLOCSET_DEFAULT_SIZES);
	xact.rows_context = GenerationContextCreate(TopTransactionContext, "htable_fdw changes in memory", HTABLE_MANY_ROWS_SIZES);
}

void
htable_pending_add(Oid serverid, const char *table_name, const HtableWriter *writer, CommandId command,
				   rc_bytes key, const rc_netrow *change, int rows)
{
	HtablePending *pending = htable_pending_find(serverid, table_name);
	HtablePendingRow *row;
	rc_netrow	before;
	rc_netrow	after;
	rc_bytes	packed;
	MemoryContext caller;
	HtableWriting *writing;

	make_contexts();
	if (pending == NULL)
		pending = make_table(serverid, table_name);
	if (MemoryContextMemAllocated(xact.rows_context, true) > (Size) pending_memory * 1024)
		freeze();
	if (has_others(pending, writer->userid))
		htable_pending_check_writers(pending, key, writer->userid);
	row = htable_pending_row(pending, key);
	if (row != NULL && row->newest != NULL)
		htable_arena_check(rc_netrow_unpack(&htable_arena, (rc_bytes) {(const uint8_t *) (row->newest + 1), row->newest->len}, &before));
	htable_arena_check(rc_netrow_add(&htable_arena, row != NULL && row->newest != NULL ? &before : NULL, change, &after));
	htable_arena_check(rc_netrow_pack(&htable_arena, &after, &packed));
	Assert(!pending->is_sealed);
	pending->of_phoenix |= writer->of_phoenix;
	pending->is_exclusive &= writer->is_exclusive;
	writing = keep_writing(pending, writer);
	caller = MemoryContextSwitchTo(xact.rows_context);
	if (row == NULL)
		row = make_row(pending, key);
	add_version(row, writing, command, rows, packed);
	MemoryContextSwitchTo(caller);
}

/* ---- ends of transactions ---- */

/* Makes room for what its end will note, since that must not ask for memory. */
void
htable_pending_at_substart(int level)
{
	if (level >= max_levels)
	{
		int			more = Max(2 * level, 64);

		begun_before = begun_before == NULL ? MemoryContextAlloc(TopMemoryContext, sizeof(CommandId) * more) :
			repalloc(begun_before, sizeof(CommandId) * more);
		max_levels = more;
	}
	begun_before[level] = xact.newest_begun;
	if (xact.naborted + level >= max_aborted)
	{
		int			more = Max(2 * (xact.naborted + level), 64);

		aborted = aborted == NULL ? MemoryContextAlloc(TopMemoryContext, sizeof(AbortedCommands) * more) :
			repalloc(aborted, sizeof(AbortedCommands) * more);
		max_aborted = more;
	}
}

void
htable_pending_at_subabort(int level)
{
	/* The start of the subtransaction may have failed for lack of memory. */
	CommandId	after = level < max_levels ? begun_before[level] : xact.newest_begun;

	while (xact.last_made != NULL && xact.last_made->level >= level)
	{
		HtableVersion *version = xact.last_made;

		xact.last_made = version->before;
		version->row->newest = version->older;
		version->writing->rows -= version->rows;
		pfree(version);
	}
	if (xact.newest_frozen <= after)
		return;
	/* those inside of it are among them */
	while (xact.naborted > 0 && aborted[xact.naborted - 1].after >= after)
		xact.naborted--;
	aborted[xact.naborted++] = (AbortedCommands) {after, xact.newest_begun};
}

void
htable_pending_at_subcommit(int level)
{
	for (HtableVersion *version = xact.last_made; version != NULL && version->level >= level; version = version->before)
		version->level = level - 1;
}

void
htable_pending_close(void)
{
	close_runs(0);
	htable_pending_at_end();
}

void
htable_pending_at_end(void)
{
	xact = (Transaction) {0};
}

void
htable_pending_init(void)
{
	DefineCustomIntVariable("htable_fdw.pending_memory",
							"The memory for uncommitted changes, beyond which they spill to temporary files.", NULL,
							&pending_memory, 64 * 1024, 16, MAX_KILOBYTES, PGC_USERSET, GUC_UNIT_KB, NULL, NULL, NULL);
	/* subtransactions that are older than this library: of an EXCEPTION block with its first use */
	for (int level = 2; level <= GetCurrentTransactionNestLevel(); level++)
		htable_pending_at_substart(level);
}
