/*
 * codec_array.c
 *		Arrays as encodings "phoenix", "hive" and "json" have them: of one
 *		dimension that begins at 1.
 */
#include "codec_kind.h"

#include "utils/array.h"
#include "utils/lsyscache.h"

Datum
htable_array_make(const HtableCodec *element, Datum *values, bool *nulls, int n)
{
	int			lower = 1;
	int16		typlen;
	bool		typbyval;
	char		typalign;

	if (n == 0)
		return PointerGetDatum(construct_empty_array(element->typid));
	get_typlenbyvalalign(element->typid, &typlen, &typbyval, &typalign);
	return PointerGetDatum(construct_md_array(values, nulls, 1, &n, &lower, element->typid,
											  typlen, typbyval, typalign));
}

int
htable_array_take(const HtableCodec *codec, Datum value, Datum **values, bool **nulls)
{
	const HtableCodec *element = ((const HtableCodecState *) codec)->element;
	ArrayType  *array = DatumGetArrayTypeP(value);
	int			n;
	int16		typlen;
	bool		typbyval;
	char		typalign;

	if (ARR_NDIM(array) > 1 || (ARR_NDIM(array) == 1 && ARR_LBOUND(array)[0] != 1))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("the array has no form in encoding \"%s\"",
						htable_encoding_name(codec->encoding)),
				 errdetail("It must have one dimension and begin at 1.")));
	get_typlenbyvalalign(element->typid, &typlen, &typbyval, &typalign);
	deconstruct_array(array, element->typid, typlen, typbyval, typalign, values, nulls, &n);
	return n;
}
