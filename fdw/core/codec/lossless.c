/*
 * lossless.c
 *		Chooses the options of a column under which its values are read back identically.
 *
 * Encoding "postgres" preserves every value, in a cell and in any part of a row key.  Only a bigint in a
 * cell gets encoding "binary", which is also lossless, and which HBase can increment and aggregate.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

List *
htable_lossless_column_options(Oid typid, int32 typmod, Oid collation, bool not_null, int key_part, int key_parts)
{
	HtableEncoding encoding = HTABLE_ENCODING_POSTGRES;

	if (key_part < 0 && getBaseType(typid) == INT8OID)
		encoding = HTABLE_ENCODING_BINARY;
	if (!htable_postgres_supports_type(typid))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("no encoding keeps the values of type %s", format_type_be(typid)),
				 errdetail("PostgreSQL cannot read them from their text form.")));
	if (key_part >= 0 && !htable_type_gives_unique_keys(typid, typmod, collation, encoding))
	{
		bool		is_nondeterministic = OidIsValid(collation) && !get_collation_isdeterministic(collation);

		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a row key with a column of type %s would not be unique",
						format_type_with_typemod(typid, typmod)),
				 is_nondeterministic ?
				 errdetail("Strings that are equal in its nondeterministic collation would be different row keys.") :
				 errdetail("Equal values of this type may be written differently, and would be different row keys.")));
	}
	return list_make1(makeDefElem(pstrdup("encoding"),
								  (Node *) makeString(pstrdup(htable_encoding_name(encoding))), -1));
}
