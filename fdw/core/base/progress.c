/*
 * progress.c
 *		Shows the progress of a statement in the process title, and in shared memory for htable_stat_activity.
 *
 * Each backend has a slot, which its parallel workers share.  A statement resets the slot when it first counts
 * something, so other statements pay nothing.  Nor is the end of a statement noted: the view shows a slot only while
 * pg_stat_activity has an active statement with the same start.
 */
#include "progress.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "storage/spin.h"
#include "utils/ps_status.h"

#define PROCESS_TITLE_SEPARATOR	" - "

/* A step of htable_progress_begin is reported again after this many rows. */
#define ROWS_PER_REPORT	1000

typedef struct ProgressSlot
{
	slock_t		mutex;
	HtableProgress progress;
} ProgressSlot;

/* Both are NULL before attaching, without shared memory, and once the process exits. */
static ProgressSlot *slots = NULL;
static ProgressSlot *own_slot = NULL;

/* The process whose statement this one runs. */
static const PGPROC *leader;

static const char *current_step = NULL;
static uint64 rows_of_step;

/* ---- the slots ---- */

static void
init_slots(void *memory)
{
	memset(memory, 0, sizeof(ProgressSlot) * MaxBackends);
	for (int i = 0; i < MaxBackends; i++)
		SpinLockInit(&((ProgressSlot *) memory)[i].mutex);
}

/* Connections may still be closed after PostgreSQL has unmapped the segment. */
static void
forget_slots(int code, Datum arg)
{
	slots = own_slot = NULL;
}

void
htable_progress_attach(void)
{
	static bool has_tried = false;

	if (has_tried)
		return;
	has_tried = true;
	slots = compat_shared_segment("htable_fdw progress", sizeof(ProgressSlot) * MaxBackends, init_slots);
	if (slots == NULL)
		return;
	before_shmem_exit(forget_slots, (Datum) 0);
	leader = MyProc->lockGroupLeader != NULL ? MyProc->lockGroupLeader : MyProc;
	/* The PGPROCs of all backends and background workers come first. */
	own_slot = &slots[leader - ProcGlobal->allProcs];
}

/* Locks and returns the counters of the current statement, or returns NULL if none are kept. */
static HtableProgress *
lock_progress(void)
{
	TimestampTz start = GetCurrentStatementStartTimestamp();
	HtableProgress *progress;

	if (own_slot == NULL || !htable_track_calls)
		return NULL;
	progress = &own_slot->progress;
	SpinLockAcquire(&own_slot->mutex);
	if (progress->start != start || progress->pid != leader->pid)
	{
		memset(progress, 0, offsetof(HtableProgress, step));
		progress->step[0] = '\0';
		progress->start = start;
		progress->pid = leader->pid;
		progress->role = leader->roleId;
	}
	return progress;
}

static void
unlock_progress(void)
{
	SpinLockRelease(&own_slot->mutex);
}

void
htable_progress_next_statement(void)
{
	if (own_slot == NULL)
		return;
	SpinLockAcquire(&own_slot->mutex);
	own_slot->progress.start = 0;
	unlock_progress();
}

bool
htable_progress_read(int backend, HtableProgress *copy)
{
	if (slots == NULL)
		return false;
	SpinLockAcquire(&slots[backend].mutex);
	*copy = slots[backend].progress;
	SpinLockRelease(&slots[backend].mutex);
	return copy->start != 0;
}

/* ---- tables and rows ---- */

/* Returns NULL if there is no room for a new table. */
static HtableProgressTable *
find_or_add_table(HtableProgress *progress, rc_bytes name)
{
	int			size = htable_progress_table_size(name.len);
	int			offset = 0;
	HtableProgressTable *table;

	while (offset < progress->tables_bytes)
	{
		Size		length;

		table = (HtableProgressTable *) &progress->tables[offset];
		length = strlen(table->name);
		if (length == name.len && memcmp(table->name, name.data, length) == 0)
			return table;
		offset += htable_progress_table_size(length);
	}
	if (offset + size > HTABLE_PROGRESS_TABLES_BYTES)
	{
		progress->lacks_tables = true;
		return NULL;
	}
	table = (HtableProgressTable *) &progress->tables[offset];
	table->is_committed = false;
	memcpy(table->name, name.data, name.len);
	table->name[name.len] = '\0';
	progress->tables_bytes = offset + size;
	return table;
}

void
htable_progress_count_rows(rc_bytes table_name, uint64 examined, uint64 read, uint64 written)
{
	HtableProgress *progress = lock_progress();
	const HtableProgressTable *table;

	if (progress == NULL)
		return;
	table = find_or_add_table(progress, table_name);
	progress->rows_examined += examined;
	progress->rows_read += read;
	progress->rows_written += written;
	if (table == NULL || table->is_committed)
		progress->rows_to_write = Max(progress->rows_to_write - (int64) written, 0);
	unlock_progress();
}

void
htable_progress_count_buffered_row(void)
{
	HtableProgress *progress = lock_progress();

	if (progress == NULL)
		return;
	progress->rows_to_write++;
	unlock_progress();
}

void
htable_progress_expect_writes(const char *table_name)
{
	HtableProgress *progress = lock_progress();
	HtableProgressTable *table;

	if (progress == NULL)
		return;
	if ((table = find_or_add_table(progress, htable_text_bytes(table_name))) != NULL)
		table->is_committed = true;
	unlock_progress();
}

void
htable_progress_set_rows_to_write(int64 rows)
{
	HtableProgress *progress = lock_progress();

	if (progress == NULL)
		return;
	progress->rows_to_write = rows;
	unlock_progress();
}

/* No parallel worker is running, so the count can be read without the lock. */
void
htable_progress_end_transaction(void)
{
	if (own_slot == NULL || own_slot->progress.rows_to_write == 0)
		return;
	SpinLockAcquire(&own_slot->mutex);
	own_slot->progress.rows_to_write = 0;
	unlock_progress();
}

/* ---- retries ---- */

static void
extend_streak(HtableStreak *streak, TimestampTz began, TimestampTz ended)
{
	if (began > TimestampTzPlusMilliseconds(streak->last, HTABLE_STREAK_PAUSE_MS))
		streak->first = began;
	streak->last = ended;
}

void
htable_streak_add(HtableStreak *streak, int64 waited_ms)
{
	TimestampTz now = GetCurrentTimestamp();

	extend_streak(streak, TimestampTzPlusMilliseconds(now, -waited_ms), now);
}

bool
htable_streak_has_ended(const HtableStreak *streak)
{
	return TimestampDifferenceExceeds(streak->last, GetCurrentTimestamp(), HTABLE_STREAK_PAUSE_MS);
}

void
htable_progress_count_retry(void)
{
	TimestampTz now = GetCurrentTimestamp();
	HtableProgress *progress = lock_progress();

	if (progress == NULL)
		return;
	extend_streak(&progress->retries, now, now);
	unlock_progress();
}

/* ---- steps ---- */

void
htable_show_in_process_title(const char *text)
{
	char		title[256];
	int			len;
	const char *present = get_ps_display(&len);
	char	   *shown;

	if (!update_process_title)
		return;
	snprintf(title, sizeof(title), "%.*s", len, present);
	if ((shown = strstr(title, PROCESS_TITLE_SEPARATOR)) != NULL)
		*shown = '\0';
	else if (text == NULL)
		return;
	if (text != NULL)
		snprintf(title + strlen(title), sizeof(title) - strlen(title), PROCESS_TITLE_SEPARATOR "%s", text);
	set_ps_display(title);
}

static void
show_step_in_process_title(const char *step, int64 done, int64 total)
{
	char		text[2 * HTABLE_PROGRESS_STEP_BYTES];

	if (step == NULL || (done == 0 && total == 0))
	{
		htable_show_in_process_title(step);
		return;
	}
	if (total > 0)
		snprintf(text, sizeof(text), "%s: " INT64_FORMAT "/" INT64_FORMAT, step, done, total);
	else
		snprintf(text, sizeof(text), "%s: " INT64_FORMAT " rows", step, done);
	htable_show_in_process_title(text);
}

void
htable_progress_report(const char *step, int64 done, int64 total)
{
	HtableProgress *progress;

	show_step_in_process_title(step, done, total);
	if (step != NULL)
		htable_progress_attach();
	if ((progress = lock_progress()) == NULL)
		return;
	strlcpy(progress->step, step != NULL ? step : "", sizeof(progress->step));
	progress->step_done = done;
	progress->step_total = total;
	unlock_progress();
}

static void
end_step(void *unused)
{
	current_step = NULL;
	htable_progress_report(NULL, 0, 0);
}

void
htable_progress_begin(const char *step)
{
	htable_at_reset(CurrentMemoryContext, end_step, NULL);
	current_step = step;
	rows_of_step = 0;
	htable_progress_report(step, 0, 0);
}

void
htable_progress_add(uint64 rows)
{
	if (likely(current_step == NULL))
		return;
	rows_of_step += rows;
	if (rows_of_step % ROWS_PER_REPORT < rows)
		htable_progress_report(current_step, (int64) rows_of_step, 0);
}
