/*
 * one_form.c
 *		Decides whether equal values of a type are written as equal bytes.
 *
 * Only then is a row key unique under SQL's equality.
 */
#include "codec.h"

#include "access/nbtree.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

static bool has_unique_encoding(Oid type, int32 typmod, Oid collation, HtableEncoding encoding);

static bool
composite_has_unique_encoding(Oid type, HtableEncoding encoding)
{
	TupleDesc	desc = lookup_rowtype_tupdesc(type, -1);
	bool		result = true;

	for (int i = 0; i < desc->natts && result; i++)
	{
		Form_pg_attribute field = TupleDescAttr(desc, i);

		result = field->attisdropped ||
			has_unique_encoding(field->atttypid, field->atttypmod, field->attcollation, encoding);
	}
	ReleaseTupleDesc(desc);
	return result;
}

/* Are equal bounds of a range type written as equal bytes?  False if it has a non-default operator class. */
static bool
range_has_unique_encoding(Oid type, HtableEncoding encoding)
{
	const TypeCacheEntry *range = lookup_type_cache(type, TYPECACHE_RANGE_INFO);
	Oid			subtype = range->rngelemtype->type_id;

	return range->rng_cmp_proc_finfo.fn_oid == lookup_type_cache(subtype, TYPECACHE_CMP_PROC)->cmp_proc &&
		has_unique_encoding(subtype, -1, range->rng_collation, encoding);
}

/* Asks the type's B-tree operator class whether equal values are identical.  True for a type without "=". */
static bool
opclass_equality_is_bitwise(Oid type, Oid collation)
{
	const TypeCacheEntry *entry = lookup_type_cache(type, TYPECACHE_EQ_OPR | TYPECACHE_BTREE_OPFAMILY);
	Oid			function;

	if (!OidIsValid(entry->btree_opf))
		return !OidIsValid(entry->eq_opr);
	function = get_opfamily_proc(entry->btree_opf, entry->btree_opintype, entry->btree_opintype, BTEQUALIMAGE_PROC);
	return OidIsValid(function) &&
		DatumGetBool(OidFunctionCall1Coll(function, collation, ObjectIdGetDatum(entry->btree_opintype)));
}

/*
 * Are equal values of the type always written as equal bytes?  With HTABLE_ENCODING_TEXT,
 * which normalizes nothing, the result also tells whether equal values are identical.
 */
static bool
has_unique_encoding(Oid type, int32 typmod, Oid collation, HtableEncoding encoding)
{
	check_stack_depth();
	type = getBaseTypeAndTypmod(type, &typmod);
	if (OidIsValid(get_element_type(type)))
		return has_unique_encoding(get_element_type(type), typmod, collation, encoding);
	if (type_is_multirange(type))
		return range_has_unique_encoding(get_multirange_range(type), encoding);
	if (type_is_range(type))
		return range_has_unique_encoding(type, encoding);
	if (type_is_rowtype(type))
		return composite_has_unique_encoding(type, encoding);
	switch (type)
	{
		case NUMERICOID:
			/* Equal numerics have equal bytes if the typmod fixes their trailing zeros, or the encoding omits them. */
			return typmod >= 0 || encoding == HTABLE_ENCODING_ORDERED || encoding == HTABLE_ENCODING_PHOENIX;
		case BPCHAROID:
			/* Equal char(n) values have equal bytes only if the declared length fixes their trailing spaces. */
			return typmod >= 0 && opclass_equality_is_bitwise(TEXTOID, collation);
		case INTERVALOID:
			/*
			 * Equal intervals can differ (24 hours and 1 day), although catalogs made before PostgreSQL 15.5 and 16.1
			 * deny it.
			 */
			return false;
		default:
			return opclass_equality_is_bitwise(type, collation);
	}
}

bool
htable_equal_values_are_identical(Oid type, int32 typmod, Oid collation)
{
	return has_unique_encoding(type, typmod, collation, HTABLE_ENCODING_TEXT);
}

bool
htable_type_gives_unique_keys(Oid type, int32 typmod, Oid collation, HtableEncoding encoding)
{
	Oid			base = getBaseType(type);

	/* Of floating-point numbers only zero and NaN have several forms; modify/float_key.c tests the values. */
	if (base == FLOAT4OID || base == FLOAT8OID)
		return true;
	/* Encoding "postgres" refuses keys with trailing zeros or spaces, unless the typmod determines them. */
	if (encoding == HTABLE_ENCODING_POSTGRES && (base == NUMERICOID || base == BPCHAROID))
		return base == NUMERICOID || opclass_equality_is_bitwise(TEXTOID, collation);
	return has_unique_encoding(type, typmod, collation, encoding);
}
