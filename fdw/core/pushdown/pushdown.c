/*
 * pushdown.c
 *		Values of this (re)scan as bounds of a column's bytes, and time ranges.
 *
 * Comparisons are strict: a NULL value makes a condition match nothing.
 * Constants outside a key's type match everything or nothing, fractions are
 * rounded outwards, so that no caller needs to cast first.
 *
 * Where a writer would round a value, a bound is encoded with all of its digits
 * (encode_bound), and so parts stored keys just where the value does.
 *
 * In descending columns of encoding "ordered" all bytes are complemented.  No
 * value there is the beginning of another, so that turns the order around, and an
 * operator becomes its mirror.  Blobs are the exception: they have no order here.
 */
#include "monotonic.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "common/int.h"
#include "common/shortest_dec.h"
#include "mb/pg_wchar.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/fmgrprotos.h"
#include "utils/lsyscache.h"
#include "utils/numeric.h"
#include "utils/timestamp.h"

/* A value as an integer: floor, or beyond all of them. */
typedef struct IntegerBound
{
	int64		floor;
	bool		exact;			/* the value is floor, else it lies between floor and floor + 1 */
	int			beyond;			/* -1 / +1: below / above every int64 */
} IntegerBound;

static IntegerBound
integer_bound(int64 value)
{
	IntegerBound b = {value, true, 0};

	return b;
}

static double
float_of(Datum value, Oid type)
{
	return type == FLOAT4OID ? (double) DatumGetFloat4(value) : DatumGetFloat8(value);
}

static IntegerBound
float_bound(double value)
{
	IntegerBound b = {0, true, 0};
	double		down = floor(value);

	/* NaN is greater than every number */
	if (isnan(value) || down >= 9223372036854775808.0)
		b.beyond = 1;
	else if (down < -9223372036854775808.0)
		b.beyond = -1;
	else
	{
		b.floor = (int64) down;
		b.exact = down == value;
	}
	return b;
}

static int
numeric_compare(Datum a, Datum b)
{
	return DatumGetInt32(DirectFunctionCall2(numeric_cmp, a, b));
}

static IntegerBound
numeric_bound(Datum value)
{
	IntegerBound b = {0, true, 0};
	Datum		down;

	if (numeric_is_nan(DatumGetNumeric(value)))
		b.beyond = 1;
	else if (numeric_compare(value, NumericGetDatum(int64_to_numeric(PG_INT64_MIN))) < 0)
		b.beyond = -1;
	else
	{
		down = DirectFunctionCall1(numeric_floor, value);
		if (numeric_compare(down, NumericGetDatum(int64_to_numeric(PG_INT64_MAX))) > 0)
			b.beyond = 1;
		else
		{
			b.floor = DatumGetInt64(DirectFunctionCall1(numeric_int8, down));
			b.exact = numeric_compare(down, value) == 0;
		}
	}
	return b;
}

/*
 * Converts a timestamp to units of so many microseconds.  Single microseconds stay as they are
 * (see htable_phoenix_unit).  Larger units count from 1970, and are too few to overflow.
 */
static IntegerBound
timestamp_bound(int64 us, int64 unit)
{
	IntegerBound b = {0, true, 0};

	if (TIMESTAMP_IS_NOBEGIN(us))
		b.beyond = -1;
	else if (TIMESTAMP_IS_NOEND(us))
		b.beyond = 1;
	else if (unit == 1)
		b.floor = us;
	else
	{
		b.floor = us / unit - (us % unit < 0 ? 1 : 0) + HTABLE_EPOCH_SHIFT_MS * 1000 / unit;
		b.exact = us % unit == 0;
	}
	return b;
}

/*
 * A date or timestamp as a moment of the column's type.  What the session's time zone
 * moves out of PostgreSQL's range is still before infinity.
 */
static IntegerBound
converted_bound(Datum value, bool is_date, Oid column_type, int64 unit)
{
	int			overflow;
	int64		moment = compat_moment(value, is_date, column_type == TIMESTAMPTZOID, &overflow);
	IntegerBound b = timestamp_bound(overflow == 0 ? moment : overflow > 0 ? END_TIMESTAMP - 1 : MIN_TIMESTAMP - 1, unit);

	b.exact = b.exact && overflow == 0;
	return b;
}

/* Days since 1970. */
static IntegerBound
date_bound(DateADT date)
{
	IntegerBound b = {(int64) date + POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE, true, 0};

	b.beyond = DATE_IS_NOBEGIN(date) ? -1 : DATE_IS_NOEND(date) ? 1 : 0;
	return b;
}

/*
 * PostgreSQL compares a bigint with a real or a double after rounding it to a double.  Where the
 * comparison may then hold for integers beyond the value, returns the next double on that side.
 */
static double
rounded_bound(double value, Oid column_type, HtableCompare op)
{
	const double all = INT64CONST(1) << 53; /* below it each integer is a double */

	if (column_type != INT8OID || !(fabs(value) >= all))
		return value;
	return nextafter(value, op == HTABLE_LT || op == HTABLE_LE ? INFINITY : -INFINITY);
}

/*
 * Columns without a time zone are compared with a moment as if they were in the session's.
 * What clocks there show at the moment; where they are put forward or back, the earliest
 * or the latest of it.
 */
static Timestamp
zoned_bound(TimestampTz moment, HtableCompare op)
{
	const pg_time_t near = 8 * SECS_PER_DAY;	/* zones are at most a week from UTC */
	pg_time_t	at = moment / USECS_PER_SEC + HTABLE_EPOCH_SHIFT_MS / 1000;
	pg_time_t	since = at - near;
	bool		latest = op == HTABLE_LT || op == HTABLE_LE;
	long		displaced = latest ? LONG_MIN : LONG_MAX;
	int			changes;
	Timestamp	shown;

	if (TIMESTAMP_NOT_FINITE(moment))
		return moment;
	do
	{
		pg_time_t	change = since;
		long		now = 0;
		long		then;
		int			ignored;

		changes = pg_next_dst_boundary(&since, &now, &ignored, &change, &then, &ignored, session_timezone);
		displaced = latest ? Max(displaced, now) : Min(displaced, now);
		since = change;
	} while (changes > 0 && since <= at + near);
	if (pg_add_s64_overflow(moment, displaced * USECS_PER_SEC, &shown))
		shown = PG_INT64_MAX;

	/* A date beyond the last timestamp is after every finite moment, whatever the zone is. */
	return latest ? shown : Min(shown, END_TIMESTAMP - 1);
}

/*
 * A value of `type` against an integer, or a moment in such units, of type `column_type`.
 * `op` matters where PostgreSQL compares them as other types (HtableComparison.about).
 */
static IntegerBound
bound_of(Datum value, Oid type, Oid column_type, int64 unit, HtableCompare op)
{
	if (column_type == DATEOID)
		unit = USECS_PER_DAY;
	switch (type)
	{
		case INT2OID:
			return integer_bound(DatumGetInt16(value));
		case INT4OID:
			return integer_bound(DatumGetInt32(value));
		case INT8OID:
			return integer_bound(DatumGetInt64(value));
		case FLOAT4OID:
		case FLOAT8OID:
			return float_bound(rounded_bound(float_of(value, type), column_type, op));
		case NUMERICOID:
			return numeric_bound(value);
		case TIMESTAMPTZOID:
			return timestamp_bound(column_type == TIMESTAMPTZOID ? DatumGetTimestampTz(value)
								   : zoned_bound(DatumGetTimestampTz(value), op), unit);
		case TIMESTAMPOID:
			return column_type == TIMESTAMPTZOID ? converted_bound(value, false, column_type, unit)
				: timestamp_bound(DatumGetTimestamp(value), unit);
		case TIMEOID:
			return (IntegerBound) {DatumGetTimeADT(value) / unit, DatumGetTimeADT(value) % unit == 0, 0};
		case DATEOID:
			return column_type == DATEOID ? date_bound(DatumGetDateADT(value))
				: converted_bound(value, true, column_type, unit);
		default:
			elog(ERROR, "unexpected type %u in a pushed condition", type);
	}
}

/*
 * The integers n in min .. max with `n op bound`, inclusive at both ends;
 * false: none.
 */
static bool
integer_interval(IntegerBound b, HtableCompare op, int64 min, int64 max,
				 int64 *lower, int64 *upper)
{
	bool		wants_above = op == HTABLE_GT || op == HTABLE_GE;

	*lower = min;
	*upper = max;
	if (b.beyond != 0)
		return op != HTABLE_EQ && wants_above == (b.beyond < 0);
	if (op == HTABLE_EQ && !b.exact)
		return false;

	if (op == HTABLE_EQ || wants_above)
	{
		/* the smallest n: floor itself, or the next */
		bool		next = op == HTABLE_GT || (op == HTABLE_GE && !b.exact);

		if (next && b.floor == PG_INT64_MAX)
			return false;
		*lower = Max(min, b.floor + (next ? 1 : 0));
	}
	if (op == HTABLE_EQ || !wants_above)
	{
		bool		before = op == HTABLE_LT && b.exact;

		if (before && b.floor == PG_INT64_MIN)
			return false;
		*upper = Min(max, b.floor - (before ? 1 : 0));
	}
	return *lower <= *upper;
}

/* The same for a key of `width` bytes and a value of `type`. */
static bool
key_interval(const HtableColumn *key, int width, HtableCompare op, Datum value, Oid type,
			 int64 *lower, int64 *upper)
{
	int64		max = width == 8 ? PG_INT64_MAX : ((int64) 1 << (width * 8 - 1)) - 1;

	return integer_interval(bound_of(value, type, getBaseType(key->typid), 1000, op), op,
							-max - 1, max, lower, upper);
}

/* Likewise of encoding "phoenix", whose moments have units of their own. */
static bool
phoenix_interval(const HtableColumn *key, HtableCompare op, Datum value, Oid type,
				 int64 *lower, int64 *upper)
{
	IntegerBound b = bound_of(value, type, getBaseType(key->typid), htable_phoenix_unit(key->codec), op);
	int64		least;
	int64		greatest;

	htable_phoenix_limits(key->codec, &least, &greatest);
	return integer_interval(b, op, least, greatest, lower, upper);
}

/*
 * Does likewise for offset binary.  Encoding "postgres" counts days and microseconds from 2000, and
 * has the infinities at the ends of its integers.
 */
static bool
offset_interval(const HtableColumn *key, HtableCompare op, Datum value, Oid type, int64 *lower, int64 *upper)
{
	Oid			base = getBaseType(key->typid);
	bool		has_infinities = key->codec->encoding == HTABLE_ENCODING_POSTGRES &&
		(base == DATEOID || base == TIMESTAMPOID || base == TIMESTAMPTZOID);
	IntegerBound b = bound_of(value, type, base, has_infinities ? 1 : 1000, op);
	int64		least;
	int64		greatest;

	htable_offset_limits(key->codec, &least, &greatest);
	if (has_infinities && b.beyond != 0)
		b = integer_bound(b.beyond < 0 ? least : greatest);
	else if (base == DATEOID)
		b.floor -= POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE;
	return integer_interval(b, op, least, greatest, lower, upper);
}

static HtableRangeSet *
signed_ranges(const HtableColumn *key, HtableCompare op, Datum value, Oid type)
{
	int			width = key->codec->width;
	int64		lower;
	int64		upper;

	if (!key_interval(key, width, op, value, type, &lower, &upper))
		return htable_ranges_none();
	return htable_ranges_signed(width, lower, upper);
}

HtableBytes
htable_pushdown_bytes(const HtableColumn *key, Datum value)
{
	StringInfoData buf;

	initStringInfo(&buf);
	key->codec->encode_bound(key->codec, value, &buf);
	return htable_bytes_view(buf.data, buf.len);
}

/* ---- numbers and moments that sort as their bytes do ---- */

/* Bytes of the longest: a TIMESTAMP of Phoenix. */
#define MAX_NUMBER	12

/* Bytes written in ascending order, as a key has them. */
static HtableBytes
ordered_bytes(const HtableColumn *key, const uint8_t *data, Size len)
{
	uint8_t    *copy = palloc(len);

	memcpy(copy, data, len);
	if (key->codec->descending)
		rc_ordered_flip(copy, len);
	return htable_bytes_view(copy, len);
}

/* Keys between two values, both inclusive. */
static HtableRangeSet *
ordered_between(const HtableColumn *key, const uint8_t *first, const uint8_t *last, Size len)
{
	HtableBytes lower = ordered_bytes(key, key->codec->descending ? last : first, len);
	HtableBytes upper = ordered_bytes(key, key->codec->descending ? first : last, len);

	return htable_ranges_between(&lower, true, &upper, true);
}

/* The first or the last of the byte strings that are a number. */
static void
put_integer(const HtableCodec *codec, uint8_t *out, int64 number, bool last)
{
	if (codec->encoding == HTABLE_ENCODING_PHOENIX)
		htable_phoenix_put_bound(codec, number, last, out);
	else if (codec->is_offset)
		htable_offset_put(codec, number, out);
	else if (codec->width == 3)
		rc_ordered_put_int16(out, (int16) number);
	else if (codec->width == 5)
		rc_ordered_put_int32(out, (int32) number);
	else
		rc_ordered_put_int64(out, number);
}

static HtableRangeSet *
ordered_integer_ranges(const HtableColumn *key, HtableCompare op, Datum value, Oid type)
{
	const HtableCodec *codec = key->codec;
	int64		lower;
	int64		upper;
	uint8_t		first[MAX_NUMBER];
	uint8_t		last[MAX_NUMBER];
	bool		some;

	if (codec->encoding == HTABLE_ENCODING_PHOENIX)
		some = phoenix_interval(key, op, value, type, &lower, &upper);
	else if (codec->is_offset)
		some = offset_interval(key, op, value, type, &lower, &upper);
	else
		some = key_interval(key, codec->width - 1, op, value, type, &lower, &upper);
	if (!some)
		return htable_ranges_none();
	put_integer(codec, first, lower, false);
	put_integer(codec, last, upper, true);
	return ordered_between(key, first, last, codec->width);
}

static void
put_real(const HtableCodec *codec, uint8_t *out, double number)
{
	if (codec->encoding == HTABLE_ENCODING_PHOENIX)
		rc_phoenix_put_real(codec->phoenix_type, out, number);
	else if (codec->encoding == HTABLE_ENCODING_POSTGRES)
		htable_postgres_put_float(codec, number, out);
	else if (codec->width == 5)
		rc_ordered_put_float(out, (float) number);
	else
		rc_ordered_put_double(out, number);
}

/* Unsigned types of Phoenix begin with zero.  False: nothing is left. */
static bool
clip_unsigned(const HtableCodec *codec, double *lower, double upper)
{
	uint8_t		ignored[MAX_NUMBER];

	if (codec->encoding != HTABLE_ENCODING_PHOENIX ||
		rc_phoenix_put_real(codec->phoenix_type, ignored, *lower))
		return true;
	*lower = 0.0;
	return !(upper < 0);
}

static HtableRangeSet *
ordered_float_ranges(const HtableColumn *key, HtableCompare op, double value)
{
	const HtableCodec *codec = key->codec;
	double		lower;
	double		upper;
	uint8_t		first[MAX_NUMBER];
	uint8_t		last[MAX_NUMBER];

	/* the width of the number, without a header */
	if (!htable_float_interval(codec->width & ~1, op, value, &lower, &upper) ||
		!clip_unsigned(codec, &lower, upper))
		return htable_ranges_none();
	put_real(codec, first, lower);
	put_real(codec, last, upper);
	return ordered_between(key, first, last, codec->width);
}

/* ---- the option "format" ---- */

static HtableRangeSet *
counts_between(const HtableColumn *column, int64 lower, int64 upper)
{
	uint8_t		first[HTABLE_SPELLING_SIZE];
	uint8_t		last[HTABLE_SPELLING_SIZE];

	if (!htable_format_clip(column->codec, &lower, &upper))
		return htable_ranges_none();
	htable_format_put(column->codec, lower, first);
	return ordered_between(column, first, last, htable_format_put(column->codec, upper, last));
}

static HtableRangeSet *
format_ranges(const HtableColumn *column, HtableCompare op, Datum value, Oid type)
{
	IntegerBound b = bound_of(value, type, getBaseType(column->typid), htable_format_unit(column->codec), op);
	int64		zero = htable_format_zero(column->codec);
	int64		lower;
	int64		upper;

	if (op != HTABLE_EQ && column->codec->equality_only)
		elog(ERROR, "a range was pushed on a column without order");
	if (!integer_interval(b, op, PG_INT64_MIN, PG_INT64_MAX, &lower, &upper))
		return htable_ranges_none();
	if (column->codec->key_order == HTABLE_KEY_SIGNED && lower < zero && upper >= zero)
		return htable_ranges_union(list_make2(counts_between(column, lower, zero - 1),
											  counts_between(column, zero, upper)));
	return counts_between(column, lower, upper);
}

/* ---- OrderedBytes ---- */

/*
 * Strings and numerics: the keys on one side of a value, without those whose
 * header is of another type.  Every value ends itself, none is the beginning
 * of another, so that the complement of all bytes turns the order around.
 */
static HtableRangeSet *
ordered_ranges(const HtableColumn *key, HtableCompare op, Datum value)
{
	bool		descending = key->codec->descending;
	HtableBytes b = htable_pushdown_bytes(key, value);
	bool		is_text = (descending ? (uint8_t) ~b.data[0] : b.data[0]) == RC_ORDERED_STRING;
	uint8_t		first = is_text ? RC_ORDERED_STRING : RC_ORDERED_NUMERIC_FIRST;
	uint8_t		last = is_text ? RC_ORDERED_STRING : RC_ORDERED_NUMERIC_LAST;
	HtableBytes header = ordered_bytes(key, descending ? &last : &first, 1);
	HtableBytes behind = ordered_bytes(key, descending ? &first : &last, 1);

	((uint8_t *) behind.data)[0]++;
	return htable_ranges_intersect(htable_ranges_compare(descending ? htable_compare_flip(op) : op, b),
								   htable_ranges_between(&header, true, &behind, false));
}

/* A blob is stored in one of two ways: two keys.  The copied one, descending, holds no zero byte. */
static HtableRangeSet *
ordered_blob_ranges(const HtableColumn *key, HtableCompare op, Datum value)
{
	bool		descending = key->codec->descending;
	bytea	   *blob = DatumGetByteaPP(value);
	Size		len = VARSIZE_ANY_EXHDR(blob);
	HtableRangeSet *packed = htable_ranges_point(htable_pushdown_bytes(key, value));
	HtableRangeSet *copied;
	uint8_t    *copy;

	Assert(op == HTABLE_EQ);
	if (descending && memchr(VARDATA_ANY(blob), 0, len) != NULL)
		return packed;
	copy = palloc(len + 2);
	copy[0] = RC_ORDERED_BLOB_COPY;
	memcpy(copy + 1, VARDATA_ANY(blob), len);
	copy[len + 1] = 0;
	copied = htable_ranges_point(ordered_bytes(key, copy, len + (descending ? 2 : 1)));
	return htable_ranges_union(list_make2(packed, copied));
}

/* The numeric beyond which none is rounded to the double. */
static Datum
own_numeric(HtableCompare op, double value)
{
	char	   *digits = double_to_shortest_decimal(nextafter(value, op == HTABLE_LT || op == HTABLE_LE ? INFINITY : -INFINITY));

	return DirectFunctionCall3(numeric_in, CStringGetDatum(digits), ObjectIdGetDatum(InvalidOid), Int32GetDatum(-1));
}

/* The day of a moment.  If that is after midnight, the day itself is before it. */
static Datum
own_date(HtableCompare *op, Datum value, Oid type)
{
	IntegerBound b = bound_of(value, type, DATEOID, USECS_PER_DAY, *op);

	if (b.beyond != 0)
		return DateADTGetDatum(b.beyond < 0 ? DATEVAL_NOBEGIN : DATEVAL_NOEND);
	if (!b.exact)
		*op = *op == HTABLE_LT || *op == HTABLE_LE ? HTABLE_LE : HTABLE_GT;
	return DateADTGetDatum((DateADT) (b.floor - POSTGRES_EPOCH_JDATE + UNIX_EPOCH_JDATE));
}

Datum
htable_pushdown_own(const HtableColumn *column, HtableCompare *op, Datum value, Oid type)
{
	HtableKeyOrder order = column->codec->key_order;

	if (order != HTABLE_KEY_BYTES && order != HTABLE_KEY_ORDERED && order != HTABLE_KEY_LEADING)
		return value;
	if ((type == FLOAT4OID || type == FLOAT8OID) && getBaseType(column->typid) == NUMERICOID)
		return own_numeric(*op, float_of(value, type));
	if ((type == TIMESTAMPOID || type == TIMESTAMPTZOID) && getBaseType(column->typid) == DATEOID)
		return own_date(op, value, type);
	return value;
}

/* false is before true, as in SQL. */
static HtableRangeSet *
bool_ranges(HtableCompare op, bool value)
{
	static const uint8_t bytes[] = {0x00, 0x01, 0xFF};
	HtableBytes first = htable_bytes_view(&bytes[1], 1);
	HtableBytes last = htable_bytes_view(&bytes[2], 1);
	List	   *sets = NIL;

	if (op == HTABLE_EQ ? !value : (op == HTABLE_LE || (op == HTABLE_LT && value) ||
									(op == HTABLE_GE && !value)))
		sets = lappend(sets, htable_ranges_point(htable_bytes_view(&bytes[0], 1)));
	if (op == HTABLE_EQ ? value : (op == HTABLE_GE || (op == HTABLE_GT && !value) ||
								   (op == HTABLE_LE && value)))
		sets = lappend(sets, htable_ranges_between(&first, true, &last, true));
	return htable_ranges_union(sets);
}

/* ---- text filled with blanks ---- */

/* The bytes of a value in ascending order. */
static HtableBytes
column_bytes(const HtableColumn *column, Datum value)
{
	HtableBytes b = htable_pushdown_bytes(column, value);

	if (column->codec->descending)
		rc_ordered_flip((uint8_t *) b.data, b.len);
	return b;
}

/* The first `len` bytes, filled up. */
static HtableBytes
filled(HtableBytes b, size_t len, size_t width)
{
	uint8_t    *data = palloc(width);

	memcpy(data, b.data, len);
	memset(data + len, ' ', width - len);
	return htable_bytes_view(data, width);
}

/*
 * SQL compares without the blanks at the end.  That is the order of filled bytes
 * where nothing sorts below a blank, as in keys.  A bound that has such a
 * character, or is too long, lies just behind what is before that.
 */
static HtableRangeSet *
compare_filled(HtableCompare op, HtableBytes b, size_t width)
{
	size_t		len = 0;

	while (len < Min(b.len, width) && b.data[len] >= ' ')
		len++;
	if (len == b.len)
		return htable_ranges_compare(op, filled(b, len, width));
	if (op == HTABLE_EQ)
		return htable_ranges_none();
	return htable_ranges_compare(op == HTABLE_LT || op == HTABLE_LE ? HTABLE_LE : HTABLE_GT,
								 filled(b, len, width));
}

/*
 * Cells may have control characters: then they may be on the other side of
 * their own beginnings than filled bytes are, and such are taken in.
 */
static HtableRangeSet *
blank_ranges(const HtableColumn *column, HtableCompare op, Datum value)
{
	size_t		width = column->codec->width;
	HtableBytes b = column_bytes(column, value);
	size_t		len = Min(b.len, width);
	HtableBytes last = filled(b, len, width);
	HtableRangeSet *set;

	if (!column->codec->rough)
		set = compare_filled(op, b, width);
	else if (op == HTABLE_EQ && column->codec->may_be_unpadded && b.len > 0 && b.len < width)
		set = htable_ranges_union(list_make2(htable_ranges_point(b), htable_ranges_point(last)));
	else if (op == HTABLE_EQ)
		set = b.len > width ? htable_ranges_none() : htable_ranges_point(last);
	else if (op == HTABLE_GT || op == HTABLE_GE)
		set = htable_ranges_compare(HTABLE_GE, htable_bytes_view(b.data, len));
	else
	{
		for (size_t i = 0; i < len; i++)
		{
			HtableBytes head = filled(b, i, width);

			if (htable_bytes_compare(head, last) > 0)
				last = head;
		}
		set = htable_ranges_compare(HTABLE_LE, last);
	}
	return column->codec->descending ? htable_ranges_flip(set, width) : set;
}

HtableRangeSet *
htable_pushdown_compare(const HtableColumn *column, HtableCompare op, Datum value, Oid type)
{
	if (column->codec->counting != NULL)
		return format_ranges(column, op, value, type);
	switch (column->codec->key_order)
	{
		case HTABLE_KEY_SIGNED:
			return signed_ranges(column, op, value, type);
		case HTABLE_KEY_FLOAT:
			return htable_ranges_float(column->codec->width, op, float_of(value, type));
		case HTABLE_KEY_BYTES:
			return htable_ranges_compare(op, htable_pushdown_bytes(column, value));
		case HTABLE_KEY_ORDERED:
			return ordered_ranges(column, op, value);
		case HTABLE_KEY_ORDERED_INTEGER:
			return ordered_integer_ranges(column, op, value, type);
		case HTABLE_KEY_ORDERED_FLOAT:
			return ordered_float_ranges(column, op, float_of(value, type));
		case HTABLE_KEY_ORDERED_BLOB:
			return ordered_blob_ranges(column, op, value);
		case HTABLE_KEY_BOOL:
			return bool_ranges(op, DatumGetBool(value));
		case HTABLE_KEY_BLANKS:
			return blank_ranges(column, op, value);
		case HTABLE_KEY_LEADING:
			return htable_ranges_behind(htable_bytes_view("", 0), htable_ranges_compare(op, htable_pushdown_bytes(column, value)), true);
		case HTABLE_KEY_OPAQUE:
			break;
	}
	elog(ERROR, "a condition was pushed on a column without order");
}

bool
htable_pushdown_like_head(Datum pattern, StringInfo head)
{
	text	   *string = DatumGetTextPP(pattern);
	const char *p = VARDATA_ANY(string);
	const char *end = p + VARSIZE_ANY_EXHDR(string);

	for (; p < end && *p != '%' && *p != '_'; p++)
	{
		if (*p == '\\' && ++p == end)
			break;				/* LIKE itself raises an error for this pattern */
		appendStringInfoChar(head, *p);
	}
	return p == end;
}

/* ---- timestamps ---- */

/*
 * What lies beyond PostgreSQL's timestamps is shown as infinity, so a
 * comparison with infinity is one with the first millisecond that is.
 */
static IntegerBound
time_bound(const HtableColumn *column, HtableCompare op, Datum value, Oid type)
{
	IntegerBound b = bound_of(value, type, column->typid, 1000, op);

	if (b.beyond > 0 && column->typid == TIMESTAMPTZOID)
	{
		b.beyond = 0;
		b.floor = HTABLE_FIRST_INFINITE_MS;
	}
	return b;
}

/*
 * Narrows *from and *last to the cell times for which a comparison may hold; false:
 * there are none.  Infinity stands for every time from the first that
 * PostgreSQL has not.
 */
static bool
narrow_times(const HtableColumn *column, HtableCompare op, Datum value, Oid type, int64 *from, int64 *last)
{
	IntegerBound b = time_bound(column, op, value, type);
	int64		lower;
	int64		upper;

	if (column->typid == TIMESTAMPTZOID && b.beyond == 0 && b.floor >= HTABLE_FIRST_INFINITE_MS)
	{
		if (op == HTABLE_LT || op == HTABLE_LE)
			return true;
		if (op == HTABLE_GT)
			return false;
		op = HTABLE_GE;
	}
	/* HBase's times begin at 0; the last one is no time (it stands for "now") */
	if (!integer_interval(b, op, 0, PG_INT64_MAX - 1, &lower, &upper))
		return false;
	*from = Max(*from, lower);
	*last = Min(*last, upper);
	return true;
}

/* Like narrow_times, for the hull of the intervals of an HTABLE_COND_MONOTONIC. */
static bool
narrow_by_intervals(const HtableColumn *column, const List *intervals, int64 *from, int64 *last)
{
	int64		earliest = PG_INT64_MAX;
	int64		latest = 0;
	ListCell   *interval;
	ListCell   *lc;

	foreach(interval, intervals)
	{
		int64		start = *from;
		int64		end = *last;

		foreach(lc, (List *) lfirst(interval))
		{
			const HtableBound *bound = lfirst(lc);

			if (!narrow_times(column, bound->op, bound->value, bound->type, &start, &end))
				start = PG_INT64_MAX;
		}
		earliest = Min(earliest, start);
		latest = Max(latest, end);
	}
	*from = earliest;
	*last = latest;
	return earliest < PG_INT64_MAX;
}

static bool
eval_time(List *cond, const HtableColumn *column, const HtableValues *values, int64 *from, int64 *last)
{
	HtableCondTag tag = intVal(linitial(cond));
	int			place;

	if (tag == HTABLE_COND_NOTHING)
		return false;
	if (tag == HTABLE_COND_AND)
		return true;			/* IS NOT NULL: no member */
	if (tag == HTABLE_COND_MONOTONIC)
		return narrow_by_intervals(column, htable_monotonic_intervals(cond, values), from, last);
	place = intVal(llast(cond));
	if (values->nulls[place])
		return false;
	return narrow_times(column, intVal(lsecond(cond)), values->values[place],
					  values->types[place], from, last);
}

bool
htable_pushdown_times(List *conds, const HtableColumn *timestamp, const HtableValues *values,
					  int64 *from, int64 *last)
{
	ListCell   *lc;

	*from = 0;
	*last = PG_INT64_MAX - 1;
	foreach(lc, conds)
	{
		if (!eval_time(lfirst(lc), timestamp, values, from, last))
			return false;
	}
	return *from <= *last;
}
