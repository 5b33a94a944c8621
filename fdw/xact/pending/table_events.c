/*
 * table_events.c
 *		Recent events of HBase tables after which the writers of all sessions must take extra care.
 *
 * Shared memory has the time of each kind of event for each hash of a table's name, or of the name and a row key.  If
 * two hashes are equal, writers send needless RPCs, but no event is missed.
 */
#include "pending.h"

#include "common/hashfn.h"

/* Number of times that are kept for each kind of event; far more than the tables that have one at the same moment. */
#define SLOTS_PER_EVENT	16384

#define NUM_SLOTS	(SLOTS_PER_EVENT * HTABLE_NUM_TABLE_EVENTS)

/* How long an event counts as recent, in ms. */
static const int64 event_duration_ms[HTABLE_NUM_TABLE_EVENTS] = {
	/* A chosen timestamp may exceed PostgreSQL's time by the clock skew, and a region server's time by twice that. */
	[HTABLE_EVENT_CLOCK_TIMESTAMP] = 2 * RC_MAX_CLOCK_SKEW_MS,
	[HTABLE_EVENT_ROW_CLOCK_TIMESTAMP] = 2 * RC_MAX_CLOCK_SKEW_MS,
	/* Altering a table takes longer than this, and a busy server then sends few probes. */
	[HTABLE_EVENT_ACCEPTANCE] = 100,
	/* Each further refusal renews the event, so this only has to outlast the pauses between an application's tries. */
	[HTABLE_EVENT_REFUSAL] = SECS_PER_HOUR * 1000
};

static void
init_event_times(void *times)
{
	for (int i = 0; i < NUM_SLOTS; i++)
		pg_atomic_init_u64((pg_atomic_uint64 *) times + i, 0);
}

/* Only the session's first call can raise an error. */
static pg_atomic_uint64 *
time_of_event(const char *table_name, rc_bytes key, HtableTableEvent event)
{
	static pg_atomic_uint64 *times = NULL;
	uint32		hash = hash_bytes((const unsigned char *) table_name, (int) strlen(table_name));

	if (times == NULL)
		times = htable_required_segment("htable_fdw_table_events", sizeof(*times) * NUM_SLOTS, init_event_times,
										"the writers of HBase tables");
	if (key.len > 0)
		hash = hash_combine(hash, hash_bytes(key.data, (int) key.len));
	return &times[event * SLOTS_PER_EVENT + hash % SLOTS_PER_EVENT];
}

static bool
is_recent(const char *table_name, rc_bytes key, HtableTableEvent event)
{
	int64		time = (int64) pg_atomic_read_u64(time_of_event(table_name, key, event));

	return time != 0 && htable_instant_now() <= time + event_duration_ms[event];
}

void
htable_table_event_record(const char *table_name, HtableTableEvent event)
{
	pg_atomic_write_u64(time_of_event(table_name, (rc_bytes) {0}, event), (uint64) htable_instant_now());
}

bool
htable_table_event_is_recent(const char *table_name, HtableTableEvent event)
{
	return is_recent(table_name, (rc_bytes) {0}, event);
}

void
htable_row_record_clock_timestamp(const char *table_name, rc_bytes key, int64 now)
{
	pg_atomic_write_u64(time_of_event(table_name, key, HTABLE_EVENT_ROW_CLOCK_TIMESTAMP), (uint64) now);
	pg_atomic_write_u64(time_of_event(table_name, (rc_bytes) {0}, HTABLE_EVENT_CLOCK_TIMESTAMP), (uint64) now);
}

bool
htable_row_has_clock_timestamp(const char *table_name, rc_bytes key)
{
	return is_recent(table_name, key, HTABLE_EVENT_ROW_CLOCK_TIMESTAMP);
}

void
htable_record_acceptance(const char *table_name, rc_bytes kind)
{
	pg_atomic_write_u64(time_of_event(table_name, kind, HTABLE_EVENT_ACCEPTANCE), (uint64) htable_instant_now());
}

bool
htable_acceptance_is_recent(const char *table_name, rc_bytes kind)
{
	return is_recent(table_name, kind, HTABLE_EVENT_ACCEPTANCE);
}
