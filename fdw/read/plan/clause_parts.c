/*
 * clause_parts.c
 *		Clauses on the parts of the row key together: which of them decide on the
 *		ranges that are read.
 *
 * Keys begin with their first part, so a condition on a part counts only where
 * all parts before it are fixed to single strings, by equality, IN or IS NULL:
 * pushdown_key.c chains them at run time, and here the same is done with what
 * is known of the conditions alone.  There are three answers: a condition
 * surely decides, it may decide (lists of unknown length may prove too long),
 * or it never does.  The first keeps the clause what it is by itself, the
 * second makes it a superset, the third leaves it to PostgreSQL.
 *
 * A part is also fixed if it is computed from parts that are.  What is left
 * to PostgreSQL then gets a second chance, as a superset: with a skip scan,
 * as the source of a computed part, or else as a filter on the row key.
 *
 * The cells from which a part is derived count as further parts behind the last (derived_parts.c).
 */
#include "clause_common.h"
#include "fdw/read/source/index.h"

#include <math.h>

#include "miscadmin.h"

typedef enum Decides
{
	DECIDES_NEVER,
	DECIDES_PERHAPS,
	DECIDES_SURELY
} Decides;

/* What is known of the strings that a part may be. */
typedef struct PartShape
{
	bool		limited;		/* by some condition */
	bool		fixed;			/* to single strings */
	bool		surely_fixed;	/* whatever the values are */
	bool		single;			/* to one value, which has one string */
	bool		has_null;		/* IS NULL may be what fixes it. */
	bool		is_counted;		/* A computed part before it has its strings in `ranges`. */
	double		ranges;			/* at most; infinity: not known */
	double		estimate;		/* single strings, about */
} PartShape;

/* What is known of keys. */
typedef struct KeyShape
{
	Decides    *decides;		/* by part: do conditions on it? */
	PartShape  *parts;			/* These include the computed ones.  An OR does not set them. */
	int			fixed;			/* so many parts from the first on are */
	double		estimate;		/* where all are fixed: keys, about */
} KeyShape;

static KeyShape shape_of_all(HtableClauseContext *cx, const PartShape *around, List *conds,
							 Decides *decide);

/* ---- one part ---- */

/* One value of a list, or one bound. */
static PartShape
shape_of_compare(const HtableKeyPart *part, HtableCompare compare)
{
	const HtableCodec *codec = part->column->codec;
	PartShape	shape = {.limited = true,.estimate = 1,.ranges = 1};

	switch (codec->key_order)
	{
		case HTABLE_KEY_FLOAT:
			/* two zeros; NaNs are ranges on either side */
			shape.ranges = 4;
			break;
		case HTABLE_KEY_SIGNED:
			shape.ranges = compare == HTABLE_EQ ? 1 : 2;
			break;
		case HTABLE_KEY_ORDERED_FLOAT:
		case HTABLE_KEY_ORDERED_BLOB:
			/* two zeros, two forms of a blob */
			shape.ranges = 2;
			break;
		default:
			break;
	}
	if (compare != HTABLE_EQ)
	{
		if (!part->keeps_order)
			shape.ranges = INFINITY;
		return shape;
	}
	shape.surely_fixed = htable_keypart_equality_fixes(part);
	shape.fixed = shape.surely_fixed || codec->key_order == HTABLE_KEY_FLOAT;
	shape.single = codec->canonical;
	return shape;
}

static PartShape
shape_of_any(HtableClauseContext *cx, PartShape shape, List *cond)
{
	Node	   *array = list_nth(cx->exprs, intVal(llast(cond)));
	int			length = htable_operand_array_length(array);

	shape.ranges *= length >= 0 ? length : INFINITY;
	shape.estimate = compat_estimate_array_length(cx->root, array);
	shape.single = false;
	return shape;
}

/* Both hold. */
static PartShape
both_shapes(PartShape a, PartShape b)
{
	PartShape	shape = a;

	if (!a.limited || !b.limited)
		return a.limited ? a : b;
	shape.fixed = a.fixed || b.fixed;
	shape.surely_fixed = a.surely_fixed || b.surely_fixed;
	shape.single = a.single || b.single;
	shape.has_null = a.has_null || b.has_null;
	shape.ranges = a.ranges + b.ranges;
	if (a.surely_fixed)
		shape.ranges = Min(shape.ranges, a.ranges);
	if (b.surely_fixed)
		shape.ranges = Min(shape.ranges, b.ranges);
	if (!a.fixed)
		shape.estimate = b.estimate;
	else if (b.fixed)
		shape.estimate = Min(a.estimate, b.estimate);
	return shape;
}

/* One of both holds. */
static PartShape
either_shape(PartShape a, PartShape b)
{
	PartShape	shape = {0};

	shape.limited = a.limited && b.limited;
	shape.fixed = a.fixed && b.fixed;
	shape.surely_fixed = a.surely_fixed && b.surely_fixed;
	shape.has_null = a.has_null || b.has_null;
	shape.ranges = a.ranges + b.ranges;
	shape.estimate = a.estimate + b.estimate;
	return shape;
}

static PartShape
shape_of_part(HtableClauseContext *cx, const HtableKeyPart *part, List *cond)
{
	PartShape	shape = {.limited = true,.ranges = 1,.estimate = 1};
	HtableCondTag tag = intVal(linitial(cond));

	check_stack_depth();
	switch (tag)
	{
		case HTABLE_COND_COMPARE:
			return shape_of_compare(part, intVal(lsecond(cond)));
		case HTABLE_COND_ANY:
			return shape_of_any(cx, shape_of_compare(part, intVal(lsecond(cond))), cond);
		case HTABLE_COND_ANY_PATTERN:
			return shape_of_any(cx, shape, cond);
		case HTABLE_COND_AND:
		case HTABLE_COND_OR:
			shape = shape_of_part(cx, part, lsecond(cond));
			for (int i = 2; i < list_length(cond); i++)
			{
				PartShape	other = shape_of_part(cx, part, list_nth(cond, i));

				shape = tag == HTABLE_COND_AND ? both_shapes(shape, other)
					: either_shape(shape, other);
			}
			return shape;
		case HTABLE_COND_MONOTONIC:
			shape.ranges = INFINITY;
			return shape;
		case HTABLE_COND_NULL:
			shape.fixed = shape.surely_fixed = shape.has_null = true;
			shape.single = part->has_null_flag;
			return shape;
		default:
			return shape;
	}
}

/* ---- all parts ---- */

static bool
sources_are_fixed(const List *cond, const PartShape *parts)
{
	ListCell   *lc;

	foreach(lc, htable_computed_sources(cond))
	{
		if (!parts[lfirst_int(lc)].fixed)
			return false;
	}
	return true;
}

/* Is there but one combination of the strings that parts are computed from? */
static bool
sources_are_single(const List *computed, const PartShape *parts)
{
	ListCell   *cond;
	ListCell   *lc;

	foreach(cond, computed)
	{
		foreach(lc, htable_computed_sources(lfirst(cond)))
		{
			if (!parts[lfirst_int(lc)].single)
				return false;
		}
	}
	return true;
}

/* Fixes a part whose sources are fixed, as chain_computed() in pushdown_key.c will. */
static void
compute_shape(HtableClauseContext *cx, const List *cond, PartShape *parts)
{
	int			part = htable_computed_part(cond);
	PartShape	shape = {.limited = true,.fixed = true,.single = true,.ranges = 1,.estimate = 1};
	double		combinations = 1;
	ListCell   *lc;

	shape.surely_fixed = list_length(cx->computed) == 1 || sources_are_single(cx->computed, parts);
	foreach(lc, htable_computed_sources(cond))
	{
		PartShape  *source = &parts[lfirst_int(lc)];

		if (!source->surely_fixed || (source->has_null && htable_codec_empty_is_null(cx->mapping->keys[lfirst_int(lc)].column->codec)) ||
			(combinations > 1 && source->ranges > 1 && combinations * source->ranges > HTABLE_KEY_RANGES_MAX))
			shape.surely_fixed = false;
		shape.single = shape.single && source->single;
		combinations *= Max(source->ranges, 1);
		if (lfirst_int(lc) < part || source->is_counted)
			continue;
		source->is_counted = true;
		shape.ranges *= Max(source->ranges, 1);
		shape.estimate *= Max(source->estimate, 1);
	}
	shape.single = shape.single && shape.surely_fixed;
	/* A user's function may leave the part uncomputed.  The rows that pass the recheck still have a single value. */
	shape.surely_fixed = shape.surely_fixed && htable_computed_is_built_in(cond);
	parts[part] = shape;
}

/* The conditions on cells decide if the chain reaches a part that is derived from them.  They are never exact. */
static void
let_cells_decide(const HtableClauseContext *cx, KeyShape *shape)
{
	foreach_ptr(List, cond, cx->computed)
	{
		if (shape->decides[htable_computed_part(cond)] == DECIDES_NEVER || !sources_are_fixed(cond, shape->parts))
			continue;
		foreach_int(source, htable_computed_sources(cond))
		{
			if (source >= cx->mapping->nkeys)
				shape->decides[source] = DECIDES_PERHAPS;
		}
	}
}

/* As chain() in pushdown_key.c will go, by the number of ranges that there may be. */
static KeyShape
chain_shapes(HtableClauseContext *cx, const PartShape *given)
{
	const HtableMapping *mapping = cx->mapping;
	int			nparts = htable_parts_and_sources(mapping);
	Size		size = sizeof(PartShape) * nparts;
	PartShape  *parts = memcpy(palloc(size), given, size);
	KeyShape	shape = {palloc0(sizeof(Decides) * Max(nparts, 1)), parts, 0, 1};
	double		heads = 1;
	bool		surely = true;
	ListCell   *lc;

	foreach(lc, cx->computed)
	{
		if (sources_are_fixed(lfirst(lc), parts))
			compute_shape(cx, lfirst(lc), parts);
	}
	for (int i = 0; i < mapping->nkeys && parts[i].limited; i++)
	{
		double		ranges = parts[i].is_counted ? 1 : parts[i].ranges;

		if (heads > 1 && !parts[i].is_counted && !(heads * ranges <= HTABLE_KEY_RANGES_MAX))
			surely = false;
		shape.decides[i] = surely ? DECIDES_SURELY : DECIDES_PERHAPS;
		if (!parts[i].fixed)
			break;
		surely = surely && parts[i].surely_fixed;
		heads *= Max(ranges, 1);
		shape.estimate *= parts[i].is_counted ? 1 : Max(parts[i].estimate, 1);
		shape.fixed++;
	}
	let_cells_decide(cx, &shape);
	return shape;
}

/* What decides in some arms only is needed there, and does not decide alone. */
static Decides
in_both_arms(Decides a, Decides b)
{
	return a == b ? a : DECIDES_PERHAPS;
}

/* An OR.  *decide: what the whole of it does. */
static KeyShape
shape_of_or(HtableClauseContext *cx, const PartShape *around, List *cond, Decides *decide)
{
	int			nparts = htable_parts_and_sources(cx->mapping);
	KeyShape	shape = {NULL, NULL, cx->mapping->nkeys, 0};

	*decide = DECIDES_SURELY;
	for (int i = 1; i < list_length(cond); i++)
	{
		Decides		arm_decides;
		KeyShape	arm = shape_of_all(cx, around, list_make1(list_nth(cond, i)), &arm_decides);

		*decide = Min(*decide, arm_decides);
		for (int part = 0; part < nparts && shape.decides != NULL; part++)
			arm.decides[part] = in_both_arms(arm.decides[part], shape.decides[part]);
		shape.decides = arm.decides;
		shape.fixed = Min(shape.fixed, arm.fixed);
		shape.estimate += arm.estimate;
	}
	return shape;
}

/* The conditions on one part, and the others. */
static void
sort_out(HtableClauseContext *cx, List *conds, PartShape *parts, List **alone, List **several)
{
	ListCell   *lc;

	foreach(lc, conds)
	{
		List	   *cond = lfirst(lc);
		HtableCondTag tag = intVal(linitial(cond));

		if (tag == HTABLE_COND_AND)
			sort_out(cx, list_copy_tail(cond, 1), parts, alone, several);
		else if (tag == HTABLE_COND_PART)
		{
			int			part = intVal(lsecond(cond));

			parts[part] = both_shapes(parts[part],
									  shape_of_part(cx, &cx->mapping->keys[part], lthird(cond)));
			*alone = lappend_int(*alone, part);
		}
		else if (tag == HTABLE_COND_OR)
			*several = lappend(*several, cond);
	}
}

/*
 * Conditions that hold together, with what holds around them.  *decide: what
 * they do themselves, perhaps or surely when at least one counts, surely only
 * when each surely does.
 */
static KeyShape
shape_of_all(HtableClauseContext *cx, const PartShape *around, List *conds, Decides *decide)
{
	int			nparts = htable_parts_and_sources(cx->mapping);
	PartShape  *parts = palloc(sizeof(PartShape) * Max(nparts, 1));
	List	   *alone = NIL;
	List	   *several = NIL;
	Decides		least = DECIDES_SURELY;
	Decides		most = DECIDES_NEVER;
	KeyShape	shape;
	ListCell   *lc;

	check_stack_depth();
	memcpy(parts, around, sizeof(PartShape) * nparts);
	sort_out(cx, conds, parts, &alone, &several);
	shape = chain_shapes(cx, parts);
	foreach(lc, several)
	{
		Decides		one;
		KeyShape	other = shape_of_or(cx, parts, lfirst(lc), &one);

		least = Min(least, one);
		most = Max(most, one);
		for (int part = 0; part < nparts; part++)
			shape.decides[part] = Max(shape.decides[part], other.decides[part]);
		if (other.fixed > shape.fixed ||
			(other.fixed == shape.fixed && other.estimate < shape.estimate))
		{
			shape.fixed = other.fixed;
			shape.estimate = other.estimate;
		}
	}
	foreach(lc, alone)
	{
		least = Min(least, shape.decides[lfirst_int(lc)]);
		most = Max(most, shape.decides[lfirst_int(lc)]);
	}
	if (alone == NIL && several == NIL)
		most = DECIDES_SURELY;	/* true or false of every key */
	*decide = most == DECIDES_NEVER ? DECIDES_NEVER
		: least == DECIDES_SURELY ? DECIDES_SURELY : DECIDES_PERHAPS;
	return shape;
}

/* ---- the clauses of a scan ---- */

/* What a clause does among all; `parts`: all that holds of single parts. */
static Decides
clause_decides(HtableClauseContext *cx, const PartShape *parts, const KeyShape *shape, List *cond)
{
	Decides		decide;

	if (intVal(linitial(cond)) == HTABLE_COND_PART)
		return shape->decides[intVal(lsecond(cond))];
	shape_of_all(cx, parts, list_make1(cond), &decide);
	return decide;
}

static bool
is_on_key(const HtableClause *clause)
{
	return clause->state != HTABLE_CLAUSE_LOCAL && clause->target == HTABLE_TARGET_KEY;
}

static List *
key_conds(const HtableClause *clauses, int n)
{
	List	   *conds = NIL;

	for (int i = 0; i < n; i++)
	{
		if (is_on_key(&clauses[i]))
			conds = lappend(conds, clauses[i].cond);
	}
	return conds;
}

/* Returns what the conditions say of single parts, and chooses the parts that are computed under them. */
static PartShape *
begin_shapes(HtableClauseContext *cx, List *conds)
{
	const HtableRelInfo *info = cx->rel->fdw_private;
	PartShape  *parts = palloc0(sizeof(PartShape) * Max(htable_parts_and_sources(cx->mapping), 1));
	Bitmapset  *named = info->computable != NIL ? htable_pushdown_parts(conds) : NULL;
	List	   *ignored[2] = {NIL, NIL};
	ListCell   *cond;
	ListCell   *lc;

	sort_out(cx, conds, parts, &ignored[0], &ignored[1]);
	cx->computed = NIL;
	foreach(cond, cx->mapping == info->mapping ? info->computable : NIL)
	{
		bool		is_of_use = !parts[htable_computed_part(lfirst(cond))].surely_fixed;

		foreach(lc, htable_computed_sources(lfirst(cond)))
			is_of_use = is_of_use && (ignored[1] != NIL ? bms_is_member(lfirst_int(lc), named) : parts[lfirst_int(lc)].fixed);
		if (is_of_use)
			cx->computed = lappend(cx->computed, lfirst(cond));
	}
	return parts;
}

/* Weakens clauses on parts of the key that the others do not reach.  True: some are left out. */
static bool
settle(HtableClauseContext *cx, HtableClauses *result, int n)
{
	int			nkeys = cx->mapping->nkeys;
	PartShape  *none = palloc0(sizeof(PartShape) * Max(htable_parts_and_sources(cx->mapping), 1));
	List	   *conds = key_conds(result->clauses, n);
	PartShape  *parts;
	bool		left_out = false;
	KeyShape	shape;
	Decides		ignored;

	result->keys = 0;
	result->computed = NIL;
	memset(result->single, false, sizeof(bool) * nkeys);
	if (conds == NIL)
		return false;
	parts = begin_shapes(cx, conds);
	result->computed = cx->computed;
	shape = shape_of_all(cx, none, conds, &ignored);
	for (int i = 0; i < n; i++)
	{
		HtableClause *clause = &result->clauses[i];

		if (!is_on_key(clause))
			continue;
		switch (clause_decides(cx, parts, &shape, clause->cond))
		{
			case DECIDES_SURELY:
				break;
			case DECIDES_PERHAPS:
				clause->state = HTABLE_CLAUSE_SUPERSET;
				break;
			case DECIDES_NEVER:
				*clause = htable_clause_local("the parts of the key before it are not fixed");
				left_out = true;
				break;
		}
	}
	for (int i = 0; i < nkeys; i++)
		result->single[i] = shape.parts[i].single;
	for (double prefixes = 1; result->listed_parts < shape.fixed; result->listed_parts++)
	{
		if ((prefixes *= shape.parts[result->listed_parts].estimate) > HTABLE_MAX_MERGED_LISTS)
			break;
	}
	if (nkeys > 0 && shape.fixed == nkeys)
		result->keys = shape.estimate;
	return left_out;
}

/* ---- the clauses that are left out ---- */

/* This is one way to use them. */
typedef struct Candidate
{
	HtableSkip	skip;
	Bitmapset  *used;			/* These are the places of the clauses. */
	PartShape  *parts;
	Cost		saving;
} Candidate;

static bool
is_on_part(const HtableClause *clause, int part)
{
	return is_on_key(clause) && intVal(linitial(clause->cond)) == HTABLE_COND_PART && intVal(lsecond(clause->cond)) == part;
}

/* An expression's range may be far wider than a default selectivity says, and must not rule out a skip scan. */
static bool
has_guessed_range(const HtableClauseContext *cx, const HtableClause *clause, const RestrictInfo *rinfo)
{
	ListCell   *lc;

	foreach(lc, ((HtableRelInfo *) cx->rel->fdw_private)->estimated_as)
	{
		if (linitial(lfirst(lc)) == rinfo)
			return false;
	}
	return intVal(linitial(clause->cond)) == HTABLE_COND_PART &&
		intVal(linitial(lthird(clause->cond))) == HTABLE_COND_MONOTONIC;
}

/* Returns the number of a part's values that its own clauses let pass. */
static double
values_of_part(HtableClauseContext *cx, const HtableClauses *result, const HtableClause *alone, int part)
{
	List	   *rinfos = NIL;

	for (int i = 0; i < list_length(result->rinfos); i++)
	{
		if (is_on_part(&alone[i], part) && !has_guessed_range(cx, &alone[i], list_nth(result->rinfos, i)))
			rinfos = lappend(rinfos, list_nth(result->rinfos, i));
	}
	return Max(htable_skip_distinct(cx->root, cx->rel, part) * htable_selectivity_of_core(cx->root, cx->rel, rinfos), 1);
}

/* Uses the clauses on a source that the chain does not reach, for the computed part that it does. */
static void
use_sources(HtableClauseContext *cx, const HtableClauses *result, const HtableClause *alone, const KeyShape *shape, Candidate *candidate)
{
	ListCell   *cond;
	ListCell   *lc;

	foreach(cond, cx->computed)
	{
		int			part = htable_computed_part(lfirst(cond));
		bool		is_reached = true;

		if (shape->decides[part] == DECIDES_NEVER || !sources_are_fixed(lfirst(cond), shape->parts))
			continue;
		foreach(lc, htable_computed_sources(lfirst(cond)))
		{
			is_reached = is_reached && shape->decides[lfirst_int(lc)] != DECIDES_NEVER;
			for (int i = 0; i < list_length(result->rinfos); i++)
			{
				if (is_on_part(&alone[i], lfirst_int(lc)) && !is_on_key(&result->clauses[i]))
					candidate->used = bms_add_member(candidate->used, i);
			}
		}
		if (!is_reached)
			candidate->skip.part *= Min(shape->parts[part].estimate / htable_skip_distinct(cx->root, cx->rel, part), 1);
	}
}

/* Prices a scan that looks for the values of all parts before this one that are not fixed. */
static Candidate
try_skip(HtableClauseContext *cx, const HtableClauses *result, const HtableClause *alone, int nparts)
{
	int			n = list_length(result->rinfos);
	PartShape  *parts = begin_shapes(cx, key_conds(alone, n));
	KeyShape	shape = chain_shapes(cx, parts);
	Candidate	candidate = {0};
	List	   *deciding = NIL;
	List	   *skipping = NIL;
	double		heads = 1;
	double		values = 0;

	for (int i = 0; i < nparts; i++)
	{
		if (shape.parts[i].fixed)
		{
			heads *= shape.parts[i].is_counted ? 1 : Max(shape.parts[i].estimate, 1);
			continue;
		}
		candidate.skip.levels = lappend_int(candidate.skip.levels, i);
		heads *= values_of_part(cx, result, alone, i);
		values += heads;
		parts[i] = (PartShape) {.limited = true,.fixed = true,.ranges = 1,.estimate = 1};
	}
	shape = chain_shapes(cx, parts);
	for (int i = 0; i < n; i++)
	{
		if (is_on_key(&result->clauses[i]) && has_guessed_range(cx, &alone[i], list_nth(result->rinfos, i)))
			continue;
		if (is_on_key(&result->clauses[i]))
			deciding = lappend(deciding, list_nth(result->rinfos, i));
		else if (is_on_key(&alone[i]) && clause_decides(cx, parts, &shape, alone[i].cond) != DECIDES_NEVER)
		{
			skipping = lappend(skipping, list_nth(result->rinfos, i));
			candidate.used = bms_add_member(candidate.used, i);
		}
	}
	candidate.parts = shape.parts;
	candidate.skip.part = htable_selectivity_of_core(cx->root, cx->rel, skipping);
	candidate.skip.computed = list_difference_ptr(cx->computed, result->computed);
	use_sources(cx, result, alone, &shape, &candidate);
	if (candidate.used != NULL)
		candidate.saving = htable_skip_price(cx->root, cx->rel, &candidate.skip, deciding, skipping, values);
	return candidate;
}

/* Takes clauses that were left out back as supersets, if that is worth it.  `alone` has each clause as it is by itself. */
static void
choose_skip(HtableClauseContext *cx, HtableClauses *result, const HtableClause *alone)
{
	Candidate	best = {0};

	for (int nparts = 0; nparts < cx->mapping->nkeys; nparts++)
	{
		Candidate	candidate = try_skip(cx, result, alone, nparts);

		if (candidate.saving > best.saving)
			best = candidate;
	}
	if (best.used == NULL)
		return;
	result->skip = memcpy(palloc(sizeof(HtableSkip)), &best.skip, sizeof(HtableSkip));
	for (int i = 0; i < cx->mapping->nkeys; i++)
		result->single[i] = result->single[i] || best.parts[i].single;
	for (int i = bms_next_member(best.used, -1); i >= 0; i = bms_next_member(best.used, i))
	{
		result->clauses[i].state = HTABLE_CLAUSE_SUPERSET;
		result->clauses[i].skips = true;
	}
}

/* ---- all clauses ---- */

static HtableClause
classify_one(HtableClauseContext *cx, RestrictInfo *rinfo, bool derives)
{
	int			first = list_length(cx->exprs);
	HtableClause clause = derives ? htable_clause_classify_for_sources(cx, rinfo) : htable_clause_classify(cx, rinfo);

	clause.first_expr = first;
	clause.nexprs = list_length(cx->exprs) - first;
	return clause;
}

/* Returns each clause as it is by itself.  Appends the second entries of clauses on sources, also to *rinfos. */
static HtableClause *
classify_each(HtableClauseContext *cx, List **rinfos)
{
	const HtableRelInfo *info = cx->rel->fdw_private;
	bool		may_derive = cx->mapping->nsources > 0 && info->computable != NIL;
	int			n = list_length(*rinfos);
	HtableClause *clauses = palloc(sizeof(HtableClause) * Max(may_derive ? 2 * n : n, 1));

	for (int i = 0; i < n; i++)
		clauses[i] = classify_one(cx, list_nth(*rinfos, i), false);
	for (int i = 0; i < n && may_derive; i++)
	{
		HtableClause second;

		if (htable_derivation_loses_in_rescans(cx->root, cx->rel, list_nth(*rinfos, i)))
			continue;
		second = classify_one(cx, list_nth(*rinfos, i), true);
		if (second.state == HTABLE_CLAUSE_LOCAL)
			continue;
		clauses[list_length(*rinfos)] = second;
		*rinfos = lappend(*rinfos, list_nth(*rinfos, i));
	}
	return clauses;
}

static void
classify_all(HtableClauseContext *cx, HtableClauses *result, bool may_skip)
{
	HtableClause *alone = classify_each(cx, &result->rinfos);
	int			n = list_length(result->rinfos);
	const HtableRelInfo *info = cx->rel->fdw_private;
	bool		may_filter = htable_enable_key_filter && cx->mapping == info->mapping;

	result->clauses = palloc(sizeof(HtableClause) * Max(n, 1));
	result->single = palloc0(sizeof(bool) * Max(cx->mapping->nkeys, 1));
	for (int i = 0; i < n; i++)
		result->clauses[i] = alone[i];
	if (!settle(cx, result, n))
		return;
	/* others may have decided by what was left out */
	while (settle(cx, result, n))
		;
	result->leaves_parts = true;
	if (may_skip)
		choose_skip(cx, result, alone);

	/* A key filter would make HBase read the families that it spares in the rows that fail a value filter. */
	for (int i = 0; i < n && cx->mapping->nfamilies > 1; i++)
		may_filter &= alone[i].target != HTABLE_TARGET_CELLS;
	/* once more, without the right sides of what was left out */
	cx->exprs = NIL;
	for (int i = 0; i < n; i++)
	{
		HtableClause settled = result->clauses[i];
		bool		is_unserved = settled.state == HTABLE_CLAUSE_LOCAL ||
			(settled.skips && result->skip->levels != NIL && !info->analyzed);

		if (settled.state != HTABLE_CLAUSE_LOCAL)
			result->clauses[i] = classify_one(cx, list_nth(result->rinfos, i), alone[i].derives);
		result->clauses[i].state = settled.state;
		result->clauses[i].skips = settled.skips;
		if (settled.skips)
			result->clauses[i].reason = result->skip->levels != NIL ? "skip scan" : "computed key part";
		if (alone[i].derives)
			continue;
		if (!may_filter || !is_unserved || !cx->mapping->options->can->filters || !is_on_key(&alone[i]) ||
			intVal(linitial(alone[i].cond)) != HTABLE_COND_PART ||
			htable_regex_before_key_part(cx->mapping, intVal(lsecond(alone[i].cond))) == NULL)
			continue;
		if (!settled.skips)
			result->clauses[i] = htable_clause_pushed(HTABLE_CLAUSE_SUPERSET, HTABLE_TARGET_KEY_FILTER, NIL);
		result->clauses[i].filters = true;
	}
}

/* What becomes of restriction and join clauses in a scan of the relation, all of which must hold. */
const HtableClauses *
htable_clauses_classify(PlannerInfo *root, RelOptInfo *rel, List *rinfos)
{
	HtableRelInfo *info = rel->fdw_private;
	HtableClauseContext cx = {root, rel, info->mapping, NIL};
	HtableClauses *result;
	ListCell   *lc;

	foreach(lc, info->classified)
	{
		result = lfirst(lc);
		if (list_difference_ptr(rinfos, result->rinfos) == NIL && list_difference_ptr(result->rinfos, rinfos) == NIL)
			return result;
	}
	result = palloc0(sizeof(HtableClauses));
	result->rinfos = list_copy(rinfos);
	classify_all(&cx, result, info->may_skip);
	result->exprs = cx.exprs;
	info->classified = lappend(info->classified, result);
	return result;
}

const HtableClauses *
htable_clauses_for_index(PlannerInfo *root, RelOptInfo *rel, HtableMapping *entries, List *rinfos)
{
	HtableClauseContext cx = {root, rel, entries, NIL};
	HtableClauses *result = palloc0(sizeof(HtableClauses));

	result->rinfos = rinfos;
	classify_all(&cx, result, false);
	result->exprs = cx.exprs;
	return result;
}

bool
htable_join_gives_range(PlannerInfo *root, RelOptInfo *rel, const ParamPathInfo *param_info, HtableTarget target)
{
	List	   *rinfos = list_concat_copy(param_info->ppi_clauses, rel->baserestrictinfo);
	const HtableClauses *result = htable_clauses_classify(root, rel, rinfos);

	for (int i = 0; i < list_length(result->rinfos); i++)
	{
		if (result->clauses[i].state != HTABLE_CLAUSE_LOCAL && result->clauses[i].target == target &&
			list_member_ptr(param_info->ppi_clauses, list_nth(result->rinfos, i)))
			return true;
	}
	return false;
}

bool
htable_join_gives_only_times(PlannerInfo *root, RelOptInfo *rel, const ParamPathInfo *param_info, bool has_end)
{
	return htable_enable_time_window && ((HtableRelInfo *) rel->fdw_private)->mapping->timestamp != NULL &&
		htable_join_gives_range(root, rel, param_info, HTABLE_TARGET_TIME) &&
		(!has_end || htable_join_gives_range(root, rel, param_info, HTABLE_TARGET_TIME_END)) &&
		!htable_join_gives_range(root, rel, param_info, HTABLE_TARGET_KEY);
}
