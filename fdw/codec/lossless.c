/*
 * lossless.c
 *		Chooses the options of a column under which its values come back identically.
 */
#include "codec_kind.h"

#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "utils/lsyscache.h"

static List *
with_option(List *options, const char *name, const char *value)
{
	return lappend(options, makeDefElem(pstrdup(name), (Node *) makeString(pstrdup(value)), -1));
}

List *
htable_lossless_options(Oid typid, int32 typmod, Oid collation, bool not_null, int key_part, int key_parts)
{
	List	   *options;

	switch (getBaseType(typid))
	{
		case BOOLOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
			return with_option(NIL, "encoding", key_part >= 0 ? "phoenix" : "binary");
		case FLOAT4OID:
		case FLOAT8OID:
		case UUIDOID:
			return with_option(NIL, "encoding", "binary");
		default:
			options = with_option(NIL, "encoding", "text");
			return key_part >= 0 ? with_option(options, "terminator", "\\x00") : options;
	}
}
