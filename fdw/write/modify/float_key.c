/*
 * float_key.c
 *		Keeps ON CONFLICT and MERGE from inserting a duplicate of a row key that has a floating-point part.
 *
 * Equal floating-point numbers have equal bytes, except 0 and -0, and the NaNs.  A proposed key must
 * have positive zero and the standard NaN, and no row may have the same key with the other sign.
 * PostgreSQL itself produces only the standard NaN and its negative.
 */
#include "insert_common.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/float.h"
#include "utils/lsyscache.h"

List *
htable_float_key_columns(const HtableMapping *mapping)
{
	List	   *columns = NIL;

	if (mapping->options->shape != HTABLE_SHAPE_ROW)
		return NIL;
	for (int i = 0; i < mapping->nkeys; i++)
	{
		Oid			type = getBaseType(mapping->keys[i].column->typid);

		/* A canonical codec writes one NaN, and refuses -0. */
		if ((type == FLOAT4OID || type == FLOAT8OID) && !mapping->keys[i].column->codec->canonical)
			columns = lappend(columns, mapping->keys[i].column);
	}
	return columns;
}

static bool
is_float4(const HtableColumn *column)
{
	return getBaseType(column->typid) == FLOAT4OID;
}

static double
column_value_as_double(const TupleTableSlot *row, const HtableColumn *column)
{
	Datum		datum = row->tts_values[column->attnum - 1];

	return is_float4(column) ? DatumGetFloat4(datum) : DatumGetFloat8(datum);
}

static Datum
double_to_column_datum(const HtableColumn *column, double value)
{
	return is_float4(column) ? Float4GetDatum((float4) value) : Float8GetDatum(value);
}

/* Sets the column to `value` in the virtual slot `row`, and returns the resulting row key. */
static rc_bytes
row_key_with_value(const HtableModify *modify, TupleTableSlot *row, const HtableColumn *column, double value)
{
	row->tts_values[column->attnum - 1] = double_to_column_datum(column, value);
	return htable_encode_slot_key(modify->mapping, row);
}

static void
refuse_ambiguous_float_key(const HtableModify *modify, const char *detail)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot look for a conflicting row of foreign table \"%s\"", modify->mapping->relname),
			 errdetail_internal("%s", detail),
			 errhint("Write zero and NaN without a sign in row keys.")));
}

/*
 * Raises an error if a row exists whose key differs from `own` only in the signs of zeros and NaNs.  Tries every
 * combination of signs; in `own` all are positive.
 */
static void
refuse_if_other_sign_key_exists(HtableModify *modify, TupleTableSlot *row, rc_bytes own, List *signed_parts)
{
	for (uint64 signs = 1; signs < (UINT64CONST(1) << Min(list_length(signed_parts), 63)); signs++)
	{
		rc_bytes	twin = own;

		CHECK_FOR_INTERRUPTS();
		foreach_ptr(const HtableColumn, column, signed_parts)
		{
			double		sign = (signs >> foreach_current_index(column)) & 1 ? -1 : 1;

			twin = row_key_with_value(modify, row, column, copysign(column_value_as_double(row, column), sign));
		}
		if (!rc_bytes_equal(twin, own) && htable_modify_read(modify, &twin, 1)->ncells > 0)
			refuse_ambiguous_float_key(modify, "A row has an equal key with a negative zero or NaN, "
									   "which is another row key in HBase.");
	}
}

/* Returns the columns of the key that are zero or NaN. */
static List *
find_zero_or_nan_key_columns(const HtableModify *modify, TupleTableSlot *row)
{
	List	   *parts = NIL;

	slot_getallattrs(row);
	foreach_ptr(HtableColumn, column, modify->insert->float_keys)
	{
		double		value;

		if (row->tts_isnull[column->attnum - 1])
			continue;
		value = column_value_as_double(row, column);
		if (value == 0 || isnan(value))
			parts = lappend(parts, column);
	}
	return parts;
}

/* Raises an error if the proposed key has -0 or a nonstandard NaN, or if a row has an equal key with other signs. */
static void
check_zero_and_nan_key_parts(HtableModify *modify, TupleTableSlot *proposed, List *signed_parts)
{
	rc_bytes	own = htable_encode_slot_key(modify->mapping, proposed);
	TupleTableSlot *row = MakeSingleTupleTableSlot(proposed->tts_tupleDescriptor, &TTSOpsVirtual);

	ExecCopySlot(row, proposed);
	foreach_ptr(const HtableColumn, column, signed_parts)
	{
		double		standard = column_value_as_double(row, column) == 0 ? 0.0 : get_float8_nan();

		if (!rc_bytes_equal(own, row_key_with_value(modify, row, column, standard)))
			refuse_ambiguous_float_key(modify, psprintf("Column \"%s\" is a negative zero or an unusual NaN, "
														"which equals a value with another row key.",
														column->name));
	}
	refuse_if_other_sign_key_exists(modify, row, own, signed_parts);
	ExecDropSingleTupleTableSlot(row);
}

void
htable_float_key_check(HtableModify *modify, TupleTableSlot *proposed)
{
	MemoryContext caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	List	   *signed_parts = find_zero_or_nan_key_columns(modify, proposed);

	if (signed_parts != NIL)
		check_zero_and_nan_key_parts(modify, proposed, signed_parts);
	MemoryContextSwitchTo(caller);
}
