/*
 * instant.c
 *		Moments as HBase counts them, in milliseconds since 1970, and the two
 *		types in which PostgreSQL shows them: timestamptz and the raw bigint.
 */
#include "base.h"

#include <math.h>

#include "lib/qunique.h"
#include "catalog/pg_type.h"
#include "utils/date.h"
#include "utils/datetime.h"

/* Does a date and time end with a zone in figures or with Z, as one and the same moment everywhere? */
static bool
names_zone(const char *text)
{
	const char *time = strchr(text, ':');

	return time != NULL && strpbrk(time, "+-Zz") != NULL;
}

/*
 * A moment in text: milliseconds, or a date and time with its zone.  NULL, or
 * why it is none.  The session's settings do not matter.
 */
const char *
htable_instant_parse(const char *text, int64 *ms)
{
	char		work[MAXDATELEN + MAXDATEFIELDS];
	char	   *field[MAXDATEFIELDS];
	int			ftype[MAXDATEFIELDS];
	struct pg_tm tm;
	fsec_t		fsec;
	int			nfields;
	int			dtype;
	int			zone = 0;
	Timestamp	moment;

	if (text[0] != '\0' && text[strspn(text, "0123456789")] == '\0')
	{
		char	   *end;

		errno = 0;
		*ms = strtoll(text, &end, 10);
		return errno == 0 ? NULL : "The number of milliseconds is too large.";
	}
	if (strspn(text, "0123456789") != 4 || text[strspn(text, "0123456789-: .+TtZz")] != '\0')
		return "It is no date and time that begins with the year.";
	if (!names_zone(text))
		return "It names no time zone, so it would be another moment in other sessions.";
	if (ParseDateTime(text, work, sizeof(work), field, ftype, MAXDATEFIELDS, &nfields) != 0 ||
		compat_decode_date_time(field, ftype, nfields, &dtype, &tm, &fsec, &zone) != 0 ||
		dtype != DTK_DATE || tm2timestamp(&tm, fsec, &zone, &moment) != 0)
		return "It is no valid date and time.";
	*ms = htable_instant_floor(moment);
	return *ms >= 0 ? NULL : "HBase has no times before 1970.";
}

/* The millisecond that a moment is in. */
int64
htable_instant_floor(TimestampTz moment)
{
	int64		ms = moment / 1000;

	if (moment % 1000 < 0)
		ms--;
	return ms + HTABLE_EPOCH_SHIFT_MS;
}

int64
htable_round_nanoseconds(int64 ns)
{
	int64		seconds = ns / NSECS_PER_SEC - (ns % NSECS_PER_SEC < 0);
	double		fraction = (double) ((ns % NSECS_PER_SEC + NSECS_PER_SEC) % NSECS_PER_SEC) / NSECS_PER_SEC;

	return seconds * USECS_PER_SEC + (int64) rint(fraction * USECS_PER_SEC);
}

int64
htable_instant_now(void)
{
	return htable_instant_floor(GetCurrentTimestamp());
}

/* A moment (ms since 1970), as near as timestamptz has it. */
TimestampTz
htable_instant_timestamp(int64 ms)
{
	TimestampTz value;

	if (ms >= HTABLE_FIRST_INFINITE_MS)
		TIMESTAMP_NOEND(value);
	else if (ms < MIN_TIMESTAMP / 1000 + HTABLE_EPOCH_SHIFT_MS)
		TIMESTAMP_NOBEGIN(value);
	else
		value = (ms - HTABLE_EPOCH_SHIFT_MS) * 1000;
	return value;
}

Datum
htable_instant_show(Oid type, int64 ms)
{
	if (type == INT8OID)
		return Int64GetDatum(ms);
	return TimestampTzGetDatum(htable_instant_timestamp(ms));
}

int
htable_int64_order(const void *a, const void *b)
{
	int64		x = *(const int64 *) a;
	int64		y = *(const int64 *) b;

	return (x > y) - (x < y);
}

size_t
htable_distinct_times(const rc_cell *cells, size_t n, int64 *times)
{
	size_t		found = 0;

	for (size_t i = 0; i < n; i++)
	{
		if (i == 0 || cells[i].timestamp != cells[i - 1].timestamp)
			times[found++] = (int64) cells[i].timestamp;
	}
	qsort(times, found, sizeof(int64), htable_int64_order);
	return qunique(times, found, sizeof(int64), htable_int64_order);
}
