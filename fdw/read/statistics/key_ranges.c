/*
 * key_ranges.c
 *		htable_key_ranges(): SQL predicates that divide a foreign table into parts of similar size.
 *
 * A sample of keys is sorted by the values of their parts, ascending with NULL first, and cut at equal distances.
 * Each predicate selects the values from one cut up to the next.  So every possible row satisfies exactly one,
 * whatever the sample and the regions are.  Salt, signs and descending parts are left to pushdown.
 *
 * Other sessions and servers run the predicates, so their text is independent of settings.
 */
#include "key_sample.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/tuplestore.h"
#include "utils/typcache.h"

/* A key range that cannot be divided causes a warning if it is this many times the average size. */
#define WARN_RANGE_TO_AVERAGE_RATIO	1.5

PG_FUNCTION_INFO_V1(htable_key_ranges);

/* Under these settings, output functions write what any session reads as the same value. */
static const char *const output_settings[][2] = {
	{"datestyle", "ISO, YMD"},
	{"timezone", "UTC"},
	{"extra_float_digits", "3"},
	{"bytea_output", "hex"},
};

/* A key part that the predicates may compare. */
typedef struct ComparableKeyPart
{
	AttrNumber	attnum;
	TypeCacheEntry *type;		/* Type cache entry of the column's base type. */
	const char *operand;		/* SQL text for the column, with COLLATE if it needs that. */
	bool		by_pattern_ops;	/* The column is compared by the operators of text_pattern_ops, such as ~<~. */
	bool		nullable;
} ComparableKeyPart;

typedef struct ComparableKeyParts
{
	TupleDesc	desc;
	ComparableKeyPart *parts;			/* The leading key parts that predicates can compare. */
	int			nparts;
	/* Sentence that says why the remaining key parts are unusable; NULL if all are usable. */
	const char *obstacle;
} ComparableKeyParts;

/* A boundary between two ranges: the values of the first nparts key parts of `row`.  The last value is never NULL. */
typedef struct RangeBoundary
{
	HeapTuple	row;			/* NULL at either end of the table. */
	int			nparts;
} RangeBoundary;

/* ---- the usable parts ---- */

/*
 * Returns why comparisons of the i-th key part give no key ranges even if the earlier parts are fixed; NULL if they do.
 */
static const char *
why_key_part_gives_no_range(const HtableMapping *mapping, int i)
{
	const HtableColumn *column = mapping->keys[i].column;

	if (i > 0 && !htable_keypart_equality_fixes(&mapping->keys[i - 1]))
		return psprintf("Key column \"%s\" follows a column whose values have several encoded forms.", column->name);
	if (mapping->keys[i].end == HTABLE_PART_PREFIXED)
		return psprintf("Key column \"%s\" begins with its length, so its bytes do not sort as its values do.",
						column->name);
	if (!htable_codec_gives_key_ranges(column->codec) || column->codec->key_order == HTABLE_KEY_ORDERED_BLOB ||
		column->codec->equality_only)
		return psprintf("The bytes of key column \"%s\", of type %s in encoding \"%s\", do not sort as its values do.",
						column->name, format_type_with_typemod(column->typid, column->typmod),
						htable_encoding_name(column->codec->encoding));
	if (OidIsValid(column->collation) && GetDatabaseEncoding() != PG_UTF8)
		return psprintf("Ranges of key column \"%s\" need the database encoding UTF8.", column->name);
	if (htable_is_session_type(getBaseType(column->typid)))
		return psprintf("Constants for key column \"%s\", of type %s, depend on the session's settings.",
						column->name, format_type_be(column->typid));
	return NULL;
}

/*
 * Strings are compared by their bytes, since a collation of the same name may differ on another server.  The
 * operators of text_pattern_ops are preferred to COLLATE, which postgres_fdw does not send.
 */
static ComparableKeyPart
make_comparable_key_part(const HtableKeyPart *key, bool has_children)
{
	const HtableColumn *column = key->column;
	Oid			type = getBaseType(column->typid);
	ComparableKeyPart part = {
		.attnum = column->attnum,
		.type = lookup_type_cache(type == VARCHAROID ? TEXTOID : type, TYPECACHE_CMP_PROC_FINFO),
		.operand = quote_identifier(column->name),
		.nullable = key->nullable || has_children
	};

	if (OidIsValid(column->collation) && column->collation != C_COLLATION_OID)
	{
		part.by_pattern_ops = part.type->type_id == TEXTOID && get_collation_isdeterministic(column->collation);
		if (!part.by_pattern_ops)
			part.operand = psprintf("%s COLLATE \"C\"", part.operand);
	}
	return part;
}

/* Returns whether the option format 'canonical' would give a key column the order of its bytes. */
static bool
lacks_only_format(const HtableColumn *column)
{
	Oid			type = getBaseType(column->typid);
	bool		has_time = type == TIMESTAMPOID || type == TIMESTAMPTZOID || type == TIMEOID;

	if (column->codec->encoding != HTABLE_ENCODING_TEXT || column->codec->format != NULL)
		return false;
	return type == UUIDOID || type == DATEOID || (has_time && column->codec->typmod == 0);
}

/* For use in ereport, if the first key part gives no ranges. */
static int
errhint_make_key_comparable(const HtableMapping *mapping)
{
	if (mapping->nkeys > 0 && lacks_only_format(mapping->keys[0].column))
		return errhint("If all keys are spelled as PostgreSQL writes them, give the key column the option "
					   "format 'canonical'.");
	return errhint("Divide a foreign table that declares the whole row key as one column of type "
				   "bytea in encoding \"binary\".");
}

/*
 * Finds the key parts by which the table can be divided. Raises 42501 unless the role may read the key, and 0A000 if no
 * part is usable.
 */
static ComparableKeyParts
find_comparable_key_parts(Relation relation, const HtableMapping *mapping)
{
	ComparableKeyParts key_parts = {RelationGetDescr(relation), palloc_array(ComparableKeyPart, mapping->nkeys)};

	if (!htable_may_read_key(mapping))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for the row key of foreign table \"%s\"", mapping->relname),
				 errdetail("Key ranges show row keys, so they need "
						   "SELECT on all key columns, without row-level security.")));
	for (int i = 0; i < mapping->nkeys && (key_parts.obstacle = why_key_part_gives_no_range(mapping, i)) == NULL; i++)
		key_parts.parts[key_parts.nparts++] = make_comparable_key_part(&mapping->keys[i],
																	   relation->rd_rel->relhassubclass);
	if (key_parts.nparts == 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot divide foreign table \"%s\" into key ranges", mapping->relname),
				 errdetail_internal("%s", mapping->nkeys > 0 ? key_parts.obstacle : "It has no key column."),
				 errhint_make_key_comparable(mapping)));
	return key_parts;
}

/* ---- predicates ---- */

/*
 * Quotes UTF-8 as one line of ASCII, which depends neither on client_encoding, nor on
 * standard_conforming_strings and backslash_quote.
 */
static char *
quote_as_ascii_literal(const char *string)
{
	StringInfo	out = makeStringInfo();

	for (const unsigned char *at = (const unsigned char *) string; *at != '\0'; at += pg_utf_mblen(at))
	{
		pg_wchar	code = utf8_to_unicode(at);

		if (code == '\'' || code == '\\')
			appendStringInfoChar(out, (char) code);
		if (code >= ' ' && code <= '~')
			appendStringInfoChar(out, (char) code);
		else if (code <= PG_UINT16_MAX)
			appendStringInfo(out, "\\u%04X", code);
		else
			appendStringInfo(out, "\\U%08X", code);
	}
	return psprintf("%s'%s'", strchr(out->data, '\\') != NULL ? "E" : "", out->data);
}

static char *
make_comparison_sql(const ComparableKeyPart *part, const char *operator, Datum value)
{
	Oid			output;
	bool		is_varlena;

	getTypeOutputInfo(part->type->type_id, &output, &is_varlena);
	if (part->by_pattern_ops && strcmp(operator, "=") != 0)
		operator = psprintf("~%s~", operator);
	return psprintf("%s %s %s::%s", part->operand, operator,
					quote_as_ascii_literal(OidOutputFunctionCall(output, value)),
					format_type_with_typemod(part->type->type_id, -1));
}

/*
 * Returns an SQL condition that the key parts from the i-th on sort below the range boundary `cut`, or its negation if
 * `below` is false. A top-level OR is parenthesized.
 */
static char *
boundary_condition_sql(const ComparableKeyParts *key_parts, RangeBoundary cut, int i, bool below)
{
	const ComparableKeyPart *part = &key_parts->parts[i];
	bool		isnull;
	Datum		value = heap_getattr(cut.row, part->attnum, key_parts->desc, &isnull);
	const char *rest = i + 1 < cut.nparts ? boundary_condition_sql(key_parts, cut, i + 1, below) : NULL;
	bool		takes_nulls = below && part->nullable;
	char	   *condition;

	if (isnull)
	{
		Assert(rest != NULL);
		condition = psprintf("%s IS NULL AND %s", part->operand, rest);
		if (below)
			return condition;
		return psprintf("(%s IS NOT NULL OR %s)", part->operand, condition);
	}
	if (below)
		condition = make_comparison_sql(part, "<", value);
	else if (rest != NULL)
		condition = make_comparison_sql(part, ">", value);
	else
		condition = make_comparison_sql(part, ">=", value);
	if (takes_nulls)
		condition = psprintf("%s IS NULL OR %s", part->operand, condition);
	if (rest != NULL)
		condition = psprintf("%s OR %s AND %s", condition, make_comparison_sql(part, "=", value), rest);
	if (takes_nulls || rest != NULL)
		condition = psprintf("(%s)", condition);
	return condition;
}

static void
emit_range_predicate(const ComparableKeyParts *key_parts, RangeBoundary from, RangeBoundary to, ReturnSetInfo *result)
{
	const char *lower = from.row != NULL ? boundary_condition_sql(key_parts, from, 0, false) : NULL;
	const char *upper = to.row != NULL ? boundary_condition_sql(key_parts, to, 0, true) : NULL;
	Datum		predicate;
	bool		isnull = false;

	if (lower != NULL && upper != NULL)
		predicate = CStringGetTextDatum(psprintf("%s AND %s", lower, upper));
	else if (lower != NULL)
		predicate = CStringGetTextDatum(lower);
	else if (upper != NULL)
		predicate = CStringGetTextDatum(upper);
	else
		predicate = CStringGetTextDatum("true");
	tuplestore_putvalues(result->setResult, result->setDesc, &predicate, &isnull);
}

/* ---- cuts ---- */

/*
 * Compares two HeapTuples by their key parts. The magnitude of the result is the number of key parts that it takes to
 * tell them apart.
 */
static int
compare_rows_by_key_parts(const void *a, const void *b, void *arg)
{
	const ComparableKeyParts *key_parts = arg;

	CHECK_FOR_INTERRUPTS();
	for (int i = 0; i < key_parts->nparts; i++)
	{
		const ComparableKeyPart *part = &key_parts->parts[i];
		bool		x_is_null;
		bool		y_is_null;
		Datum		x = heap_getattr(*(const HeapTuple *) a, part->attnum, key_parts->desc, &x_is_null);
		Datum		y = heap_getattr(*(const HeapTuple *) b, part->attnum, key_parts->desc, &y_is_null);
		int			order;

		if (x_is_null || y_is_null)
			order = (int) y_is_null - (int) x_is_null;
		else
			order = DatumGetInt32(FunctionCall2Coll(&part->type->cmp_proc_finfo, C_COLLATION_OID, x, y));
		if (order != 0)
			return order < 0 ? -(i + 1) : i + 1;
	}
	return 0;
}

/* Returns a sorted sample of rows, in which only the usable key parts are set. */
static HeapTuple *
sample_sorted_key_rows(ComparableKeyParts *key_parts, HtableMapping *mapping, int n, int *nrows)
{
	TupleTableSlot *slot = MakeSingleTupleTableSlot(key_parts->desc, &TTSOpsVirtual);
	List	   *attnos = NIL;
	HtableDecoder *decoder;
	rc_bytes   *keys;
	int			nkeys;
	HeapTuple  *rows;

	for (int i = 0; i < key_parts->nparts; i++)
		attnos = lappend_int(attnos, key_parts->parts[i].attnum);
	decoder = htable_unplanned_decoder(mapping, attnos);
	keys = htable_sample_row_keys(decoder, n, &nkeys);
	rows = palloc_array(HeapTuple, nkeys);
	*nrows = 0;
	for (int i = 0; i < nkeys; i++)
	{
		if (htable_decode_key(decoder, keys[i], slot))
			rows[(*nrows)++] = ExecCopySlotHeapTuple(slot);
	}
	ExecDropSingleTupleTableSlot(slot);
	qsort_arg(rows, *nrows, sizeof(HeapTuple), compare_rows_by_key_parts, key_parts);
	return rows;
}

/*
 * Cuts the sorted sample into at most n ranges.  A run of equal rows begins a new range if most of it lies beyond
 * the share of the current one.  Returns the length of the longest run.
 */
static int
emit_predicates_from_sample(ComparableKeyParts *key_parts, HeapTuple *rows, int nrows, int n, ReturnSetInfo *result)
{
	RangeBoundary from = {NULL};
	int			first = 0;
	int			longest = 0;

	for (int run = 0, end; run < nrows; run = end)
	{
		for (end = run + 1; end < nrows && compare_rows_by_key_parts(&rows[run], &rows[end], key_parts) == 0;)
			end++;
		longest = Max(longest, end - run);
		if (run > first && (run + end) / 2.0 - first > (double) (nrows - first) / n)
		{
			RangeBoundary to = {rows[run], compare_rows_by_key_parts(&rows[run], &rows[run - 1], key_parts)};

			emit_range_predicate(key_parts, from, to, result);
			from = to;
			first = run;
			n--;
		}
	}
	emit_range_predicate(key_parts, from, (RangeBoundary) {NULL}, result);
	return longest;
}

static void
divide_table_into_key_ranges(Relation relation, int n, ReturnSetInfo *result)
{
	HtableMapping *mapping = htable_mapping_make(RelationGetRelid(relation));
	ComparableKeyParts key_parts = find_comparable_key_parts(relation, mapping);
	int			nrows = 0;
	HeapTuple  *rows = n > 1 ? sample_sorted_key_rows(&key_parts, mapping, n, &nrows) : NULL;
	int			level = NewGUCNestLevel();
	int			longest;

	for (size_t i = 0; i < lengthof(output_settings); i++)
		set_config_option(output_settings[i][0], output_settings[i][1], PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
						  true, 0, false);
	longest = emit_predicates_from_sample(&key_parts, rows, nrows, n, result);
	AtEOXact_GUC(true, level);
	if (key_parts.obstacle != NULL && longest > 1 && longest >= WARN_RANGE_TO_AVERAGE_RATIO * nrows / n)
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg("about %.0f%% of the rows of foreign table \"%s\" cannot be divided further",
						100.0 * longest / nrows, RelationGetRelationName(relation)),
				 errdetail_internal("%s", key_parts.obstacle)));
}

Datum
htable_key_ranges(PG_FUNCTION_ARGS)
{
	Relation	relation;

	/*
	 * The function is not strict, since a NULL argument would then silently give no predicates, and a query built from
	 * them no rows.
	 */
	if (PG_ARGISNULL(0) || PG_ARGISNULL(1))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				 errmsg("\"%s\" must not be null", PG_ARGISNULL(0) ? "foreign_table" : "n")));
	if (PG_GETARG_INT32(1) < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" must be greater than 0", "n")));
	relation = htable_open_relation(PG_GETARG_OID(0));
	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	divide_table_into_key_ranges(relation, PG_GETARG_INT32(1), (ReturnSetInfo *) fcinfo->resultinfo);
	relation_close(relation, NoLock);
	return (Datum) 0;
}
