/*
 * keycompute.c
 *		Computes a part of the row key that is a generated column of other parts or of sources, such as a hash prefix.
 *
 * The expression is evaluated on the values decoded from the bytes of its source parts.  These are the values that
 * a row with such a key was inserted with, whichever types the query has compared them with.  If the expression
 * fails for a value, no row has that value, since its INSERT would have failed too.  But if it fails because
 * the reader lacks something, such as the writer's search_path or privileges, the part is left uncomputed.
 */
#include "pushdown.h"

#include "access/xact.h"
#include "executor/executor.h"
#include "utils/resowner.h"

/* Executor state for computing one generated part of the row key. */
struct HtableComputation
{
	const HtableMapping *mapping;
	const HtableKeyPart *part;
	List	   *sources;		/* Indexes in mapping->keys of the parts that the expression uses. */
	ExprState  *expr;
	ExprContext *econtext;
	bool		is_built_in;	/* The expression calls only PostgreSQL's own functions. */
};

HtableComputation *
htable_computation_begin(const HtableMapping *mapping, List *cond)
{
	HtableComputation *computation = palloc(sizeof(HtableComputation));

	computation->mapping = mapping;
	computation->part = &mapping->keys[htable_computed_part(cond)];
	computation->sources = htable_computed_sources(cond);
	computation->expr = ExecInitExpr(lfourth(cond), NULL);
	computation->is_built_in = htable_computed_is_built_in(cond);
	computation->econtext = CreateStandaloneExprContext();
	computation->econtext->ecxt_param_list_info = makeParamList(htable_parts_and_sources(mapping));
	return computation;
}

void
htable_computation_end(HtableComputation *computation)
{
	FreeExprContext(computation->econtext, true);
}

/* Returns the computed key part's bytes as a one-point range set; an empty set if the part cannot store the value. */
static void *
evaluate_key_part(void *arg)
{
	const HtableComputation *computation = arg;
	const HtableKeyPart *part = computation->part;
	bool		isnull;
	Datum		value = ExecEvalExpr(computation->expr, computation->econtext, &isnull);
	StringInfoData out;
	int			kept;

	initStringInfo(&out);
	if (!htable_keypart_put(part, value, isnull, NULL, &out, &kept))
		return htable_ranges_none();
	return htable_ranges_point((HtableBytes) {(const uint8_t *) out.data, out.len - htable_pushdown_behind(part).len});
}

HtableRangeSet *
htable_computation_run(HtableComputation *computation, HtableRangeSet *const *sets)
{
	foreach_int(source_index, computation->sources)
	{
		const HtableKeyPart *source = &computation->mapping->keys[source_index];
		HtableCodec *codec = source->column->codec;
		ParamExternData *param = &computation->econtext->ecxt_param_list_info->params[source_index];
		HtableBytes rest = htable_bytes_join(sets[source_index]->ranges[0].lower, htable_pushdown_behind(source));
		HtableBytes bytes;
		HtableBadValue bad;

		Assert(sets[source_index]->nranges == 1);
		if (!htable_keypart_take(source, &rest, &bytes, &bad))
			return htable_ranges_none();
		*param = (ParamExternData) {
			.isnull = source->nullable && htable_codec_is_null(codec, bytes),.ptype = source->column->typid
		};

		/*
		 * This codec reads empty bytes as NULL, but the row may have been inserted with an empty value.  So the
		 * generated key part cannot be computed.
		 */
		if (param->isnull && htable_codec_empty_is_null(codec))
			return NULL;
		if (!param->isnull && !htable_codec_decode_key(codec, bytes, &param->value, &bad))
			return htable_ranges_none();
	}
	return htable_try_evaluate(evaluate_key_part, computation, computation->is_built_in, htable_ranges_none());
}
