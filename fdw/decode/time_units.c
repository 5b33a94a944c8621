/*
 * time_units.c
 *		Notices Unix times that are stored in a finer unit than their column declares.
 *
 * Some programs write cell timestamps and values in microseconds or nanoseconds.  Read as milliseconds, those of our
 * century lie tens of thousands of years ahead.  Times near the limits of their type are taken to be deliberate.
 */
#include "shape_row.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/fmgroids.h"

/* The years 2200 and 10000, in milliseconds since 1970. */
#define YEAR_2200_MS	INT64CONST(7258118400000)
#define YEAR_10000_MS	INT64CONST(253402300800000)

/* The ratio of seconds to milliseconds, and of each further unit to the next. */
#define UNIT_RATIO		1000

void
htable_check_unit_of_cell_timestamp(HtableDecoder *decoder, int64 ms)
{
	if (ms >= YEAR_10000_MS && ms < YEAR_2200_MS * UNIT_RATIO * UNIT_RATIO &&
		decoder->mapping->timestamp->typid != INT8OID)
		decoder->misread_time = (HtableMisreadTime) {
			decoder->mapping->timestamp->attnum, ms < YEAR_10000_MS * UNIT_RATIO ? UNIT_RATIO : 1
		};
}

void
htable_check_units_of_values(HtableDecoder *decoder, const TupleTableSlot *slot)
{
	ListCell   *lc;

	foreach(lc, decoder->unix_times)
	{
		const HtableColumn *column = lfirst(lc);
		Datum		value = slot->tts_values[column->attnum - 1];
		int64		ms;

		if (slot->tts_isnull[column->attnum - 1])
			continue;
		ms = HTABLE_EPOCH_SHIFT_MS + (htable_codec_base_type(column->codec) == DATEOID ?
									  DatumGetDateADT(value) * MS_PER_DAY : DatumGetTimestamp(value) / 1000);
		if (unlikely(ms >= YEAR_10000_MS && ms < YEAR_2200_MS * UNIT_RATIO))
			decoder->misread_time = (HtableMisreadTime) {
				column->attnum, htable_codec_unix_time_unit_ns(column->codec) / UNIT_RATIO
			};
	}
}

void
htable_warn_of_misread_time(HtableDecoder *decoder, bool once_per_statement)
{
	static TimestampTz warned_in = 0;
	HtableMisreadTime found = decoder->misread_time;
	const char *unit = found.unit_ns == 1 ? "nanoseconds" :
		found.unit_ns == UNIT_RATIO ? "microseconds" : "milliseconds";
	const HtableColumn *column;
	const char *name;
	const char *alter;

	decoder->misread_time.attnum = 0;
	if (found.attnum == 0 || (once_per_statement && warned_in == GetCurrentStatementStartTimestamp()))
		return;
	warned_in = GetCurrentStatementStartTimestamp();
	column = htable_mapping_column(decoder->mapping, found.attnum);
	name = quote_identifier(column->name);
	alter = psprintf("ALTER FOREIGN TABLE %s ALTER %s",
					 OidOutputFunctionCall(F_REGCLASSOUT, ObjectIdGetDatum(decoder->mapping->relid)), name);
	ereport(WARNING,
			(errmsg("column \"%s\" of foreign table \"%s\" shows times after the year 9999",
					column->name, decoder->mapping->relname),
			 errdetail("The stored numbers seem to be %s since 1970, so predicates on the column select wrong rows.",
					   unit),
			 column->codec == NULL || column->codec->encoding == HTABLE_ENCODING_ORDERED ?
			 errhint("Use %s TYPE bigint, and convert the number with to_timestamp(%s / 1e%d).",
					 alter, name, found.unit_ns == 1 ? 9 : 6) :
			 errhint("Use %s OPTIONS (%s format 'epoch_%s')%s.", alter, column->codec->format != NULL ? "SET" : "ADD",
					 unit, column->typmod >= 0 ? ", and a type without precision" : "")));
}
