/*
 * nested_types.c
 *		Finds the types within other types, and reads a text form without checking the domains among them.
 *
 * The query of a foreign key runs as the tables' owner, but with the caller's search_path, so it must not run the
 * functions of a domain's constraints.  A fixed search_path would not suffice: the type cache keeps SQL functions as
 * they were inlined for an earlier statement of the caller.
 *
 * The input functions of arrays, composite types and ranges call those of their members.  So such a value is split
 * into members of type text, which are then converted one by one.
 */
#include "codec_kind.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/multirangetypes.h"
#include "utils/rangetypes.h"
#include "utils/typcache.h"

#define WHITE_SPACE		" \t\n\r\v\f"

static bool
row_contains_type(Oid typid, bool (*test) (Oid typid))
{
	TupleDesc	desc = lookup_rowtype_tupdesc(typid, -1);
	bool		found = false;

	for (int i = 0; i < desc->natts && !found; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		found = !att->attisdropped && htable_contains_type(att->atttypid, test);
	}
	ReleaseTupleDesc(desc);
	return found;
}

bool
htable_contains_type(Oid typid, bool (*test) (Oid typid))
{
	Oid			base = getBaseType(typid);
	Oid			element = get_element_type(base);

	check_stack_depth();
	if (test(base) || (base != typid && test(typid)))
		return true;
	if (OidIsValid(element))
		return htable_contains_type(element, test);
	if (type_is_range(base))
		return htable_contains_type(get_range_subtype(base), test);
	if (type_is_multirange(base))
		return htable_contains_type(get_multirange_range(base), test);
	return get_typtype(base) == TYPTYPE_COMPOSITE && row_contains_type(base, test);
}

/* Is it a domain, or a range whose bounds a user's function may compare, be it that of their own members? */
static bool
input_runs_user_code(Oid typid)
{
	const TypeCacheEntry *range;

	if (!type_is_range(typid))
		return get_typtype(typid) == TYPTYPE_DOMAIN;
	range = lookup_type_cache(typid, TYPECACHE_RANGE_INFO);
	return range->rng_cmp_proc_finfo.fn_oid >= FirstNormalObjectId ||
		range->rngelemtype->type_id >= FirstNormalObjectId;
}

static Datum
input_member(Datum form, bool is_null, Oid typid, int32 typmod)
{
	return is_null ? (Datum) 0 : htable_input_without_domains(TextDatumGetCString(form), typid, typmod);
}

/* Splits the text form of a composite value into n values of type text. */
static void
split_record(char *string, int n, Datum *values, bool *nulls)
{
	TupleDesc	desc = CreateTemplateTupleDesc(n);
	HeapTupleData tuple = {0};

	for (int i = 1; i <= n; i++)
		TupleDescInitEntry(desc, i, "member", TEXTOID, -1, 0);
	compat_finish_tuple_desc(desc);
	desc = BlessTupleDesc(desc);
	tuple.t_data = DatumGetHeapTupleHeader(OidInputFunctionCall(F_RECORD_IN, string, RECORDOID, desc->tdtypmod));
	tuple.t_len = HeapTupleHeaderGetDatumLength(tuple.t_data);
	heap_deform_tuple(&tuple, desc, values, nulls);
}

static Datum
input_composite(char *string, Oid typid)
{
	TupleDesc	desc = lookup_rowtype_tupdesc_copy(typid, -1);
	Datum	   *values = palloc_array(Datum, desc->natts);
	bool	   *nulls = palloc_array(bool, desc->natts);
	int			n = 0;

	for (int i = 0; i < desc->natts; i++)
		n += !TupleDescAttr(desc, i)->attisdropped;
	split_record(string, n, values, nulls);
	for (int i = desc->natts - 1; i >= 0; i--)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		nulls[i] = att->attisdropped || nulls[--n];
		values[i] = nulls[i] ? (Datum) 0 : input_member(values[n], false, att->atttypid, att->atttypmod);
	}
	return HeapTupleGetDatum(heap_form_tuple(desc, values, nulls));
}

/* Exchanges commas and the delimiter, so that an array of text can be split where an array of boxes would be. */
static char *
exchange_delimiter(char *string, char delimiter)
{
	for (char *c = string; *c != '\0'; c++)
	{
		if (*c == ',')
			*c = delimiter;
		else if (*c == delimiter)
			*c = ',';
	}
	return string;
}

static Datum
input_array(const char *string, Oid typid, int32 typmod)
{
	Oid			element = get_element_type(typid);
	int16		length;
	bool		is_by_value;
	char		alignment;
	char		delimiter;
	ArrayType  *array;
	Datum	   *values;
	bool	   *nulls;
	int			n;

	get_type_io_data(element, IOFunc_input, &length, &is_by_value, &alignment, &delimiter, &(Oid) {0}, &(Oid) {0});
	array = DatumGetArrayTypeP(OidInputFunctionCall(F_ARRAY_IN, exchange_delimiter(pstrdup(string), delimiter),
													TEXTOID, -1));
	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &values, &nulls, &n);
	for (int i = 0; i < n; i++)
	{
		if (!nulls[i])
			values[i] = htable_input_without_domains(exchange_delimiter(TextDatumGetCString(values[i]), delimiter),
													 element, typmod);
	}
	return PointerGetDatum(construct_md_array(values, nulls, ARR_NDIM(array), ARR_DIMS(array), ARR_LBOUND(array),
											  element, length, is_by_value, alignment));
}

static Datum
assume_ascending_order(PG_FUNCTION_ARGS)
{
	PG_RETURN_INT32(-1);
}

/* Stored bounds and ranges are in order, so a user's function need not compare them. */
static TypeCacheEntry *
range_type_without_user_code(Oid typid)
{
	TypeCacheEntry *type = palloc_object(TypeCacheEntry);

	*type = *lookup_type_cache(typid, TYPECACHE_RANGE_INFO);
	if (input_runs_user_code(typid))
		type->rng_cmp_proc_finfo.fn_addr = assume_ascending_order;
	return type;
}

/* The bounds of a range are quoted like the members of a composite value. */
static Datum
input_range(char *string, Oid typid)
{
	TypeCacheEntry *type = range_type_without_user_code(typid);
	RangeBound	bounds[2];
	Datum		values[2];
	bool		nulls[2];
	int			len;

	string += strspn(string, WHITE_SPACE);
	for (len = (int) strlen(string); len > 0 && strchr(WHITE_SPACE, string[len - 1]) != NULL;)
		len--;
	if (pg_strcasecmp(pnstrdup(string, len), RANGE_EMPTY_LITERAL) == 0)
		return PointerGetDatum(make_empty_range(type));
	if (len < 2 || strchr("[(", string[0]) == NULL || strchr("])", string[len - 1]) == NULL)
		ereport(ERROR, (errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
						errmsg("malformed range literal: \"%s\"", string)));
	split_record(psprintf("(%.*s)", len - 2, string + 1), 2, values, nulls);
	for (int i = 0; i < 2; i++)
	{
		bool		is_lower = i == 0;
		bool		has_square_bracket = is_lower ? string[0] == '[' : string[len - 1] == ']';

		bounds[i] = (RangeBound) {
			.val = input_member(values[i], nulls[i], type->rngelemtype->type_id, -1),
			.infinite = nulls[i],
			.inclusive = !nulls[i] && has_square_bracket,
			.lower = is_lower
		};
	}
	return PointerGetDatum(compat_make_range(type, &bounds[0], &bounds[1]));
}

/* A range ends at the first closing bracket that is neither quoted nor escaped. */
static Datum
input_multirange(const char *string, Oid typid)
{
	TypeCacheEntry *type = range_type_without_user_code(get_multirange_range(typid));
	RangeType **ranges = palloc_array(RangeType *, strlen(string) + 1);
	const char *start = NULL;
	bool		is_quoted = false;
	int			n = 0;

	for (const char *c = string; *c != '\0'; c++)
	{
		if (start == NULL)
		{
			if (*c == '[' || *c == '(')
				start = c;
		}
		else if (*c == '\\' && c[1] != '\0')
			c++;
		else if (*c == '"')
			is_quoted = !is_quoted;
		else if (!is_quoted && (*c == ']' || *c == ')'))
		{
			ranges[n++] = DatumGetRangeTypeP(input_range(pnstrdup(start, c + 1 - start), type->type_id));
			start = NULL;
		}
	}
	if (start != NULL || string[strspn(string, WHITE_SPACE)] != '{')
		ereport(ERROR, (errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
						errmsg("malformed multirange literal: \"%s\"", string)));
	return PointerGetDatum(make_multirange(typid, type, n, ranges));
}

Datum
htable_input_without_domains(char *string, Oid typid, int32 typmod)
{
	Oid			input;
	Oid			parameter;

	typid = getBaseTypeAndTypmod(typid, &typmod);
	if (!htable_contains_type(typid, input_runs_user_code))
	{
		getTypeInputInfo(typid, &input, &parameter);
		return OidInputFunctionCall(input, string, parameter, typmod);
	}
	if (type_is_multirange(typid))
		return input_multirange(string, typid);
	if (type_is_array(typid))
		return input_array(string, typid, typmod);
	if (type_is_range(typid))
		return input_range(string, typid);
	return input_composite(string, typid);
}

bool
htable_input_runs_user_code(Oid typid)
{
	return htable_contains_type(getBaseType(typid), input_runs_user_code);
}
