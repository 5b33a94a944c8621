/*
 * time_units.c
 *		Notices Unix times that are stored in a finer unit than their column declares.
 *
 * Some programs write cell timestamps and values in microseconds or nanoseconds.  Read as milliseconds, those of our
 * century lie tens of thousands of years ahead.  Other distant times are taken to be deliberate.
 */
#include "shape_row.h"

#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"

void
htable_check_unit_of_cell_timestamp(HtableDecoder *decoder, int64 ms)
{
	bool		in_nanoseconds = htable_instant_is_plausible(ms / 1000000);

	if ((in_nanoseconds || htable_instant_is_plausible(ms / 1000)) && decoder->mapping->timestamp->typid != INT8OID)
		decoder->misread_time = (HtableMisreadTime) {decoder->mapping->timestamp->attnum, in_nanoseconds};
}

void
htable_check_units_of_values(HtableDecoder *decoder, const TupleTableSlot *slot)
{
	foreach_ptr(const HtableColumn, column, decoder->unix_times)
	{
		if (!slot->tts_isnull[column->attnum - 1] &&
			htable_value_suggests_finer_unit(column->codec, slot->tts_values[column->attnum - 1]))
			decoder->misread_time = (HtableMisreadTime) {column->attnum};
	}
}

/* For use in ereport.  `alter` is an ALTER FOREIGN TABLE up to the column's name, and `name` that name, quoted. */
static int
errhint_declare_unit(const HtableColumn *column, const char *alter, const char *name, const char *unit,
					 bool in_nanoseconds)
{
	if (column->codec == NULL || column->codec->encoding == HTABLE_ENCODING_ORDERED)
		return errhint("Use %s TYPE bigint, and convert the number with to_timestamp(%s / 1e%d).",
					   alter, name, in_nanoseconds ? 9 : 6);
	return errhint("Use %s OPTIONS (%s format 'epoch_%s')%s.", alter, column->codec->format != NULL ? "SET" : "ADD",
				   unit, column->typmod >= 0 ? ", and a type without precision" : "");
}

void
htable_report_misread_time(HtableDecoder *decoder, int elevel)
{
	HtableMisreadTime found = decoder->misread_time;
	const HtableColumn *column;
	const char *unit;
	const char *name;
	const char *alter;

	decoder->misread_time.attnum = 0;
	if (found.attnum == 0)
		return;
	column = htable_mapping_column(decoder->mapping, found.attnum);
	if (column->codec != NULL)
		unit = htable_codec_finer_unit(column->codec);
	else
		unit = found.in_nanoseconds ? "nanoseconds" : "microseconds";
	name = quote_identifier(column->name);
	alter = psprintf("ALTER FOREIGN TABLE %s ALTER %s",
					 OidOutputFunctionCall(F_REGCLASSOUT, ObjectIdGetDatum(decoder->mapping->relid)), name);
	ereport(elevel,
			(errcode(elevel == ERROR ? ERRCODE_DATETIME_FIELD_OVERFLOW : ERRCODE_WARNING),
			 errmsg("column \"%s\" of foreign table \"%s\" has times after the year 9999",
					column->name, decoder->mapping->relname),
			 errdetail("The stored numbers seem to be %s since 1970, so predicates on the column select wrong rows. "
					   "If other rows have the declared unit, correct the stored number instead of the column.",
					   unit),
			 errhint_declare_unit(column, alter, name, unit, found.in_nanoseconds)));
}
