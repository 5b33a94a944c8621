/*
 * pushdown_key.c
 *		Conditions on the parts of the row key, with the values of this (re)scan
 *		-> key ranges.
 *
 * What must hold together is collected by part, as strings that the part may
 * be; these are chained to keys from the first part on, as long as every part
 * is single strings, and the first that is not ends the chain with ranges.  An
 * OR of conditions on several parts is the union of its arms, each together
 * with all that holds around it.  clause_parts.c foresees what comes of that:
 * the two must agree on where a chain ends.
 *
 * A part that is computed from others is chained once for each combination of their strings.
 *
 * Neighbouring ranges are joined, so paging by (a, b) > (x, y) reads one range.
 */
#include "monotonic.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* Of one scan. */
typedef struct Scope
{
	const HtableMapping *mapping;
	const HtableValues *values;
	List	   *computed;		/* These conditions compute parts. */
} Scope;

/* ---- one part ---- */

/* The two zeros of a float are neighbours.  As a range they would end the chain. */
static HtableRangeSet *
both_ends(const HtableRange *range)
{
	return htable_ranges_union(list_make2(htable_ranges_point(range->lower), htable_ranges_point(range->upper)));
}

static HtableRangeSet *
compare_ranges(const HtableKeyPart *part, HtableCompare op, Datum value, Oid type, bool tight)
{
	HtableKeyOrder order = part->column->codec->key_order;
	HtableRangeSet *set;

	if (!htable_codec_can_store(part->column->codec, value))
		return htable_ranges_none();
	if (part->narrow != NULL)
		return htable_widened_compare(part, op, value, type);
	value = htable_pushdown_own(part->column, &op, value, type);
	if (order == HTABLE_KEY_BYTES)
		set = htable_ranges_part_compare(part, op, htable_pushdown_bytes(part->column, value), tight);
	else
		set = htable_pushdown_compare(part->column, op, value, type);
	/* A format of varying width gives at most one string, which still lacks what ends the part. */
	if (part->column->codec->counting != NULL && part->column->codec->width == 0 && set->nranges > 0)
		return htable_ranges_part_compare(part, op, set->ranges[0].lower, tight);
	if (op != HTABLE_EQ || htable_ranges_are_points(set) || !htable_keypart_equality_fixes(part))
		return set;
	/* the plan relies on single strings: rows would come that conditions on later parts leave out */
	if (order != HTABLE_KEY_ORDERED_FLOAT)
		elog(ERROR, "equality leaves a range of key column \"%s\"", part->column->name);
	return both_ends(&set->ranges[0]);
}

static HtableRangeSet *
any_ranges(const HtableKeyPart *part, HtableCompare op, Datum array)
{
	Oid			type;
	Datum	   *elements;
	bool	   *nulls;
	int			n = htable_pushdown_elements(array, &type, &elements, &nulls);
	List	   *sets = NIL;

	for (int i = 0; i < n; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (!nulls[i])
			sets = lappend(sets, compare_ranges(part, op, elements[i], type, false));
	}
	return htable_ranges_union(sets);
}

static HtableRangeSet *
monotonic_ranges(const HtableKeyPart *part, const List *cond, const HtableValues *values)
{
	List	   *sets = NIL;
	ListCell   *interval;
	ListCell   *lc;

	foreach(interval, htable_monotonic_intervals(cond, values))
	{
		HtableRangeSet *set = htable_ranges_all();

		foreach(lc, (List *) lfirst(interval))
		{
			const HtableBound *bound = lfirst(lc);

			set = htable_ranges_intersect(set, compare_ranges(part, bound->op, bound->value, bound->type, false));
		}
		sets = lappend(sets, set);
	}
	return htable_ranges_union(sets);
}

/* A prefix in HBase's encoding (the clause saw to it that the database is UTF8). */
static HtableRangeSet *
prefix_ranges(const HtableKeyPart *part, Datum value)
{
	HtableBytes prefix = htable_pushdown_bytes(part->column, value);

	/* without the byte that ends a string */
	if (part->column->codec->key_order == HTABLE_KEY_ORDERED)
		prefix.len--;
	return htable_ranges_part_prefix(part, prefix);
}

/* What begins with the literal head; the whole pattern is literal: a point. */
static HtableRangeSet *
like_ranges(const HtableKeyPart *part, Datum value)
{
	StringInfoData head;
	bool		literal;

	initStringInfo(&head);
	literal = htable_pushdown_like_head(value, &head);
	value = PointerGetDatum(cstring_to_text_with_len(head.data, head.len));
	if (literal)
		return compare_ranges(part, HTABLE_EQ, value, part->column->typid, false);
	return prefix_ranges(part, value);
}

static HtableRangeSet *
any_pattern_ranges(const HtableKeyPart *part, bool is_like, Datum array)
{
	Oid			type;
	Datum	   *elements;
	bool	   *nulls;
	int			n = htable_pushdown_elements(array, &type, &elements, &nulls);
	List	   *sets = NIL;

	for (int i = 0; i < n; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (!nulls[i])
			sets = lappend(sets, is_like ? like_ranges(part, elements[i]) : prefix_ranges(part, elements[i]));
	}
	return htable_ranges_union(sets);
}

/* Nulls of OrderedBytes are before all else, behind all else where descending. */
static HtableRangeSet *
null_ranges(const HtableKeyPart *part, bool is_null)
{
	HtableBytes null = part->column->codec->null_form;

	if (part->has_null_flag)
		return is_null ? htable_ranges_point(htable_text_bytes(HTABLE_FLAG_NULL)) :
			htable_ranges_prefix(htable_text_bytes(HTABLE_FLAG_VALUE));
	if (part->end == HTABLE_PART_PHOENIX)
		return htable_phoenix_null(part, is_null);
	if (is_null)
		return htable_ranges_point(null);
	return htable_ranges_compare(part->column->codec->descending ? HTABLE_LT : HTABLE_GT, null);
}

static HtableRangeSet *eval_part(const HtableKeyPart *part, List *cond, const HtableValues *values);

static HtableRangeSet *
eval_members(const HtableKeyPart *part, List *cond, bool any, const HtableValues *values)
{
	HtableRangeSet *set = htable_ranges_all();
	List	   *sets = NIL;

	for (int i = 1; i < list_length(cond); i++)
	{
		HtableRangeSet *one = eval_part(part, list_nth(cond, i), values);

		sets = lappend(sets, one);
		if (!any)
			set = htable_ranges_intersect(set, one);
	}
	return any ? htable_ranges_union(sets) : set;
}

/* The strings that the part may be, by a condition on it alone. */
static HtableRangeSet *
eval_part(const HtableKeyPart *part, List *cond, const HtableValues *values)
{
	HtableCondTag tag = intVal(linitial(cond));
	int			place;

	switch (tag)
	{
		case HTABLE_COND_AND:
			return eval_members(part, cond, false, values);
		case HTABLE_COND_OR:
			return eval_members(part, cond, true, values);
		case HTABLE_COND_NOTHING:
			return htable_ranges_none();
		case HTABLE_COND_NULL:
		case HTABLE_COND_NOT_NULL:
			return null_ranges(part, tag == HTABLE_COND_NULL);
		case HTABLE_COND_MONOTONIC:
		case HTABLE_COND_COMPARE:
		case HTABLE_COND_ANY:
		case HTABLE_COND_PREFIX:
		case HTABLE_COND_LIKE:
		case HTABLE_COND_ANY_PATTERN:
			break;
		default:
			elog(ERROR, "a condition of another kind was pushed as a range of keys");
	}
	if (part->has_null_flag)
	{
		HtableKeyPart bare = *part;

		bare.has_null_flag = false;
		return htable_ranges_behind(htable_text_bytes(HTABLE_FLAG_VALUE), eval_part(&bare, cond, values), false);
	}
	if (tag == HTABLE_COND_MONOTONIC)
		return monotonic_ranges(part, cond, values);
	place = intVal(llast(cond));
	if (values->nulls[place])
		return htable_ranges_none();
	if (tag == HTABLE_COND_PREFIX)
		return prefix_ranges(part, values->values[place]);
	if (tag == HTABLE_COND_LIKE)
		return like_ranges(part, values->values[place]);
	if (tag == HTABLE_COND_ANY_PATTERN)
		return any_pattern_ranges(part, intVal(lsecond(cond)) == HTABLE_COND_LIKE, values->values[place]);
	if (tag == HTABLE_COND_ANY)
		return any_ranges(part, intVal(lsecond(cond)), values->values[place]);
	return compare_ranges(part, intVal(lsecond(cond)), values->values[place], values->types[place], values->tight);
}

/* ---- all parts ---- */

/* The beginning of keys, whose first parts are fixed. */
typedef struct Head
{
	HtableBytes bytes;
	size_t		cut;			/* the key's length if all parts behind it are empty */
} Head;

/* Heads of keys, each with every string of the set and what follows the part. */
static Head *
lengthen(const HtableKeyPart *part, const Head *heads, int *nheads, const HtableRangeSet *set,
		 HtableBytes behind)
{
	Head	   *longer = palloc(sizeof(Head) * *nheads * set->nranges);
	int			n = 0;

	for (int h = 0; h < *nheads; h++)
	{
		for (int i = 0; i < set->nranges; i++)
		{
			HtableBytes string = set->ranges[i].lower;
			HtableBytes head = htable_bytes_join(heads[h].bytes, string);

			if (behind.len > 0)
				head = htable_bytes_join(head, behind);
			longer[n++] = (Head) {head, htable_phoenix_cut(part, heads[h].cut, string, head)};
		}
	}
	*nheads = n;
	return longer;
}

/* The keys that are the heads, or begin with them.  The heads end with `part`, or with none. */
static HtableRangeSet *
unite_heads(const HtableKeyPart *part, const Head *heads, int nheads)
{
	bool		whole = part != NULL && part->last;
	List	   *sets = NIL;

	for (int h = 0; h < nheads; h++)
	{
		HtableBytes shortest = {heads[h].bytes.data, heads[h].cut};
		HtableRangeSet *set = whole ? htable_ranges_point(shortest)
			: htable_ranges_prefix(heads[h].bytes);

		if (!whole && part != NULL && part->cuts)
			set->ranges[0].lower = shortest;
		sets = lappend(sets, set);

		/* Other programs may keep the separators of Phoenix before an empty rest of the key. */
		if (whole && part->end == HTABLE_PART_REST && shortest.len < heads[h].bytes.len)
			sets = lappend(sets, htable_ranges_point(heads[h].bytes));
	}
	return htable_ranges_union(sets);
}

/* The keys that begin with a head and go on with a string of the set. */
static HtableRangeSet *
behind_heads(const HtableKeyPart *part, const Head *heads, int nheads, const HtableRangeSet *set,
			 bool open)
{
	bool		may_be_cut = part->end == HTABLE_PART_PHOENIX || part->may_be_empty;
	List	   *sets = NIL;

	for (int h = 0; h < nheads; h++)
		sets = lappend(sets, may_be_cut
					   ? htable_phoenix_behind(part, heads[h].bytes, heads[h].cut, set)
					   : htable_ranges_behind(heads[h].bytes, set, open));
	return htable_ranges_union(sets);
}

/*
 * The keys whose parts are strings of the sets (NULL: of any), as far as ranges can say it.
 * So many chains share the limit of ranges.
 */
static HtableRangeSet *
chain(const HtableMapping *mapping, HtableRangeSet **sets, double chains)
{
	Head	   *heads = palloc(sizeof(Head));
	int			nheads = 1;
	int			i;

	heads[0] = (Head) {mapping->key_prefix, mapping->key_prefix.len};
	for (i = 0; i < mapping->nkeys && sets[i] != NULL; i++)
	{
		const HtableKeyPart *part = &mapping->keys[i];
		HtableBytes behind = htable_pushdown_behind(part);

		if (sets[i]->nranges == 0)
			return htable_ranges_none();
		if (chains * nheads > 1 && sets[i]->nranges > 1 && chains * nheads * sets[i]->nranges > HTABLE_KEY_RANGES_MAX)
			break;
		if (!htable_ranges_are_points(sets[i]))
			return behind_heads(part, heads, nheads, sets[i], !part->last || behind.len > 0);
		heads = lengthen(part, heads, &nheads, sets[i], behind);
	}
	return unite_heads(i > 0 ? &mapping->keys[i - 1] : NULL, heads, nheads);
}

/* Returns the number of combinations of the sources' strings, or 0 if one is not fixed or they are too many. */
static double
count_combinations(const List *sources, HtableRangeSet **sets, double chains)
{
	double		count = 1;
	ListCell   *lc;

	foreach(lc, sources)
	{
		const HtableRangeSet *set = sets[lfirst_int(lc)];

		if (set == NULL || !htable_ranges_are_points(set) ||
			(chains * count > 1 && set->nranges > 1 && chains * count * set->nranges > HTABLE_KEY_RANGES_MAX))
			return 0;
		count *= set->nranges;
	}
	return count;
}

/* Works as chain(), with the parts that the scope's conditions compute, from this one on. */
static HtableRangeSet *
chain_computed(const Scope *scope, HtableRangeSet **sets, int first, double chains)
{
	Size		size = sizeof(HtableRangeSet *) * htable_parts_and_sources(scope->mapping);
	List	   *cond;
	int			count;
	int			part;
	HtableComputation *computation;
	HtableRangeSet **chosen;
	List	   *keys = NIL;

	if (first == list_length(scope->computed))
		return chain(scope->mapping, sets, chains);
	cond = list_nth(scope->computed, first);
	count = (int) count_combinations(htable_computed_sources(cond), sets, chains);
	if (count == 0)
		return chain_computed(scope, sets, first + 1, chains);
	part = htable_computed_part(cond);
	computation = htable_computation_begin(scope->mapping, cond);
	chosen = memcpy(palloc(size), sets, size);
	for (int combination = 0; combination < count; combination++)
	{
		int			rest = combination;
		HtableRangeSet *set;
		ListCell   *lc;

		CHECK_FOR_INTERRUPTS();
		foreach(lc, htable_computed_sources(cond))
		{
			const HtableRangeSet *strings = sets[lfirst_int(lc)];

			chosen[lfirst_int(lc)] = htable_ranges_point(strings->ranges[rest % strings->nranges].lower);
			rest /= strings->nranges;
		}
		set = htable_computation_run(computation, chosen);
		chosen[part] = set == NULL ? sets[part] : sets[part] == NULL ? set : htable_ranges_intersect(sets[part], set);
		keys = lappend(keys, chain_computed(scope, chosen, first + 1, chains * count));
	}
	htable_computation_end(computation);
	return htable_ranges_union(keys);
}

static HtableRangeSet *eval_all(const Scope *scope, HtableRangeSet **around, List *conds);

/* Narrows the sets by the conditions on one part; puts the others into *several.  False: no key. */
static bool
collect(const Scope *scope, HtableRangeSet **sets, List *conds, List **several)
{
	ListCell   *lc;

	foreach(lc, conds)
	{
		List	   *cond = lfirst(lc);
		int			part;
		HtableRangeSet *set;

		switch ((HtableCondTag) intVal(linitial(cond)))
		{
			case HTABLE_COND_NOTHING:
				return false;
			case HTABLE_COND_AND:
				if (!collect(scope, sets, list_copy_tail(cond, 1), several))
					return false;
				break;
			case HTABLE_COND_PART:
				part = intVal(lsecond(cond));
				set = eval_part(&scope->mapping->keys[part], lthird(cond), scope->values);
				sets[part] = sets[part] != NULL ? htable_ranges_intersect(sets[part], set) : set;
				if (sets[part]->nranges == 0)
					return false;
				break;
			case HTABLE_COND_COMPUTED:
				break;
			default:
				*several = lappend(*several, cond);
				break;
		}
	}
	return true;
}

static HtableRangeSet *
eval_or(const Scope *scope, HtableRangeSet **around, List *cond)
{
	List	   *sets = NIL;

	for (int i = 1; i < list_length(cond); i++)
		sets = lappend(sets, eval_all(scope, around, list_make1(list_nth(cond, i))));
	return htable_ranges_union(sets);
}

/* Keys for which the conditions and what holds around them may be true. */
static HtableRangeSet *
eval_all(const Scope *scope, HtableRangeSet **around, List *conds)
{
	Size		size = sizeof(HtableRangeSet *) * Max(htable_parts_and_sources(scope->mapping), 1);
	HtableRangeSet **sets = palloc(size);
	HtableRangeSet *keys;
	List	   *several = NIL;
	ListCell   *lc;

	check_stack_depth();
	memcpy(sets, around, size);
	if (!collect(scope, sets, conds, &several))
		return htable_ranges_none();
	/* An arm or a computed part may reach the limit of ranges at an earlier part than this chain does. */
	keys = chain(scope->mapping, sets, 1);
	if (scope->computed != NIL && several == NIL)
		return htable_ranges_intersect(keys, chain_computed(scope, sets, 0, 1));
	foreach(lc, several)
		keys = htable_ranges_intersect(keys, eval_or(scope, sets, lfirst(lc)));
	return keys;
}

/* Takes a part from the head of *rest, and returns its string or NULL. */
static HtableRangeSet *
take_string(const HtableKeyPart *part, HtableBytes *rest)
{
	HtableBytes string = *rest;
	HtableBytes value;
	HtableBadValue bad;

	if (!htable_keypart_take(part, rest, &value, &bad))
		return NULL;
	string.len -= rest->len + htable_pushdown_behind(part).len;
	/* Phoenix leaves the separator out if only NULLs follow. */
	if (part->end == HTABLE_PART_PHOENIX && string.len == value.len)
		string = htable_bytes_join(string, (HtableBytes) {(const uint8_t *) "", 1});
	return htable_ranges_point(string);
}

HtableRangeSet *
htable_pushdown_ranges_behind(List *conds, const HtableMapping *mapping, const HtableValues *values, HtableBytes key, int nparts)
{
	Scope		scope = {mapping, values};
	HtableRangeSet **sets = palloc0(sizeof(HtableRangeSet *) * Max(htable_parts_and_sources(mapping), 1));
	HtableBytes rest = {key.data + mapping->key_prefix.len, key.len - mapping->key_prefix.len};
	ListCell   *lc;

	for (int i = 0; i < nparts; i++)
	{
		sets[i] = take_string(&mapping->keys[i], &rest);
		if (sets[i] == NULL)
			return NULL;
	}
	foreach(lc, conds)
	{
		if (intVal(linitial((List *) lfirst(lc))) == HTABLE_COND_COMPUTED)
			scope.computed = lappend(scope.computed, lfirst(lc));
	}
	return htable_ranges_keys(eval_all(&scope, sets, conds));
}

HtableRangeSet *
htable_pushdown_ranges(List *conds, const HtableMapping *mapping, const HtableValues *values)
{
	return htable_pushdown_ranges_behind(conds, mapping, values, mapping->key_prefix, 0);
}

HtableRangeSet *
htable_pushdown_ranges_from_part(List *cond, const HtableMapping *mapping, const HtableValues *values)
{
	HtableKeyPart *part = &mapping->keys[intVal(lsecond(cond))];
	HtableRangeSet *set = eval_part(part, lthird(cond), values);

	return chain(&(HtableMapping) {.keys = part,.nkeys = 1,.key_prefix = htable_text_bytes("")}, &set, 1);
}

HtableRangeSet *
htable_pushdown_head(const HtableMapping *mapping, HtableBytes key, int nparts)
{
	HtableRangeSet *set = key.len >= mapping->key_prefix.len ? htable_pushdown_ranges_behind(NIL, mapping, NULL, key, nparts) : NULL;

	return set != NULL && set->nranges == 1 && htable_ranges_contain(set, key) ? set : NULL;
}

bool
htable_pushdown_is_all(const HtableRangeSet *set, const HtableMapping *mapping)
{
	return htable_ranges_same(set, htable_ranges_keys(htable_ranges_prefix(mapping->key_prefix)));
}

/* Counts the values of the conditions from the given one on.  One that may have a list counts as the limit of ranges. */
static double
count_values(const List *conds, int first)
{
	double		n = 0;

	for (int i = first; i < list_length(conds); i++)
	{
		const List *cond = list_nth(conds, i);
		HtableCondTag tag = intVal(linitial(cond));

		if (tag == HTABLE_COND_PART || tag == HTABLE_COND_AND || tag == HTABLE_COND_OR)
			n += count_values(cond, tag == HTABLE_COND_PART ? 2 : 1);
		else if (tag == HTABLE_COND_COMPARE || tag == HTABLE_COND_PREFIX || tag == HTABLE_COND_LIKE)
			n++;
		else if (tag != HTABLE_COND_NULL && tag != HTABLE_COND_NOT_NULL && tag != HTABLE_COND_NOTHING && tag != HTABLE_COND_COMPUTED)
			n += HTABLE_KEY_RANGES_MAX;
	}
	return n;
}

/* Each end of a range over all parts compares each part twice. */
bool
htable_pushdown_has_few_values(const List *conds, const HtableMapping *mapping)
{
	return count_values(conds, 0) <= 4 * mapping->nkeys;
}

Bitmapset *
htable_pushdown_parts(List *conds)
{
	Bitmapset  *parts = NULL;
	ListCell   *lc;

	foreach(lc, conds)
	{
		List	   *cond = lfirst(lc);

		if (intVal(linitial(cond)) == HTABLE_COND_PART)
			parts = bms_add_member(parts, intVal(lsecond(cond)));
		else if (intVal(linitial(cond)) != HTABLE_COND_COMPUTED)
			parts = bms_add_members(parts, htable_pushdown_parts(list_copy_tail(cond, 1)));
	}
	return parts;
}
