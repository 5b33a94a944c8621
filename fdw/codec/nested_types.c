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
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rangetypes.h"
#include "utils/typcache.h"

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
	if (base != typid && test(typid))
		return true;
	if (OidIsValid(element))
		return htable_contains_type(element, test);
	if (type_is_range(base))
		return htable_contains_type(get_range_subtype(base), test);
	if (type_is_multirange(base))
		return htable_contains_type(get_multirange_range(base), test);
	if (get_typtype(base) == TYPTYPE_COMPOSITE)
		return row_contains_type(base, test);
	return test(base);
}

static bool
is_domain(Oid typid)
{
	return get_typtype(typid) == TYPTYPE_DOMAIN;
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

static Datum
input_array(char *string, Oid typid, int32 typmod)
{
	const TypeCacheEntry *element = lookup_type_cache(get_element_type(typid), 0);
	Oid			base = getBaseTypeAndTypmod(element->type_id, &typmod);
	bool		is_nested = htable_contains_type(base, is_domain);
	ArrayType  *array = DatumGetArrayTypeP(OidInputFunctionCall(F_ARRAY_IN, string, is_nested ? TEXTOID : base,
																is_nested ? -1 : typmod));
	Datum	   *values;
	bool	   *nulls;
	int			n;

	/* The base type's own array has the right delimiter, which is not a comma for a box. */
	if (!is_nested)
	{
		ARR_ELEMTYPE(array) = element->type_id;
		return PointerGetDatum(array);
	}
	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &values, &nulls, &n);
	for (int i = 0; i < n; i++)
		values[i] = input_member(values[i], nulls[i], base, typmod);
	return PointerGetDatum(construct_md_array(values, nulls, ARR_NDIM(array), ARR_DIMS(array), ARR_LBOUND(array),
											  element->type_id, element->typlen, element->typbyval, element->typalign));
}

/* The bounds of a range are quoted like the members of a composite value. */
static Datum
input_range(char *string, Oid typid)
{
	TypeCacheEntry *range = lookup_type_cache(typid, TYPECACHE_RANGE_INFO);
	int			len = (int) strlen(string);
	RangeBound	bounds[2];
	Datum		values[2];
	bool		nulls[2];

	if (strcmp(string, RANGE_EMPTY_LITERAL) == 0)
		return PointerGetDatum(make_empty_range(range));
	split_record(psprintf("(%.*s)", Max(len - 2, 0), string + Min(len, 1)), 2, values, nulls);
	for (int i = 0; i < 2; i++)
		bounds[i] = (RangeBound) {
			input_member(values[i], nulls[i], range->rngelemtype->type_id, -1), nulls[i],
			!nulls[i] && (i == 0 ? string[0] == '[' : string[len - 1] == ']'), i == 0
		};
	return PointerGetDatum(compat_make_range(range, &bounds[0], &bounds[1]));
}

Datum
htable_input_without_domains(char *string, Oid typid, int32 typmod)
{
	Oid			input;
	Oid			parameter;

	typid = getBaseTypeAndTypmod(typid, &typmod);
	if (!htable_contains_type(typid, is_domain))
	{
		getTypeInputInfo(typid, &input, &parameter);
		return OidInputFunctionCall(input, string, parameter, typmod);
	}
	if (type_is_multirange(typid))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a foreign key cannot read a value of type %s", format_type_be(typid)),
				 errdetail("The constraints of a domain within a multirange would run as the table's owner.")));
	return type_is_array(typid) ? input_array(string, typid, typmod) :
		type_is_range(typid) ? input_range(string, typid) : input_composite(string, typid);
}

bool
htable_type_has_inner_domain(Oid typid)
{
	return htable_contains_type(getBaseType(typid), is_domain);
}
