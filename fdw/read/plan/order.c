/*
 * order.c
 *		The order that a scan gives for free: that of the row keys, in either
 *		direction.
 *
 * Keys sort by their parts as long as the bytes of each sort as its values do,
 * all in the direction of the scan or all against it.  A part that has one
 * value in all rows sorts as one likes.  Where two strings are one value (0.0
 * and -0.0), what follows starts anew with the second: nothing follows there.
 * A signed part is put in order by reading it in pieces (source/seek.c).
 * Only hbase:meta has another order, that of tables and their regions.
 *
 * HBase sends the cells of a row by family, by qualifier and from the newest to
 * the oldest, also in a scan that takes the rows from the last to the first.
 */
#include "plan.h"

#include "catalog/pg_aggregate.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/paths.h"
#include "optimizer/tlist.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

/* The first byte of the least negative number in two's complement. */
#define SIGN_BIT	0x80

/* Phoenix writes NULL as the separator 0x00 alone, in either sort order. */
#define FIRST_BYTE_AFTER_PHOENIX_NULL	0x01

/* May the order of the keys be relied on at all? */
bool
htable_order_is_usable(const HtableMapping *mapping)
{
	return htable_enable_key_order && !htable_mapping_is_meta(mapping);
}

/* The Var of a column, for this scan. */
static Expr *
column_var(RelOptInfo *rel, const HtableColumn *column)
{
	return (Expr *) makeVar(rel->relid, column->attnum, column->typid, column->typmod,
							column->collation, 0);
}

/* Is this sort key the column, compared in the way its bytes are? */
bool
htable_order_pathkey_is_column(PathKey *pathkey, RelOptInfo *rel, const HtableColumn *column)
{
	EquivalenceClass *ec = pathkey->pk_eclass;
	TypeCacheEntry *entry = lookup_type_cache(getBaseType(column->typid),
											  TYPECACHE_BTREE_OPFAMILY);
	bool		is_text = entry->btree_opf != InvalidOid && type_is_collatable(entry->type_id);
	ListCell   *lc;

	if (pathkey->pk_opfamily != entry->btree_opf &&
		pathkey->pk_opfamily != lookup_type_cache(TEXTOID, TYPECACHE_BTREE_OPFAMILY)->btree_opf)
		return false;
	if (ec->ec_has_volatile || (is_text && !htable_collation_is_bytewise(ec->ec_collation)))
		return false;
	foreach(lc, compat_eclass_members(ec, rel))
	{
		EquivalenceMember *em = lfirst(lc);
		Node	   *expr = (Node *) em->em_expr;

		while (IsA(expr, RelabelType))
			expr = (Node *) ((RelabelType *) expr)->arg;
		if (!em->em_is_const && IsA(expr, Var) &&
			bms_equal(em->em_relids, rel->relids) &&
			((Var *) expr)->varno == (int) rel->relid &&
			((Var *) expr)->varattno == column->attnum)
			return true;
	}
	return false;
}

/*
 * Does each row of the scan have one value of this sort key, which a merge of scans can compute?  That excludes
 * set-returning and window functions, and under a Gather Merge whatever workers must not run.
 */
static bool
pathkey_is_local(PlannerInfo *root, PathKey *pathkey, RelOptInfo *rel)
{
	return relation_can_be_sorted_early(root, rel, pathkey->pk_eclass, rel->consider_parallel);
}

static bool
part_gives_order(const HtableKeyPart *part)
{
	switch (part->column->codec->key_order)
	{
		case HTABLE_KEY_BYTES:
		case HTABLE_KEY_ORDERED:
		case HTABLE_KEY_ORDERED_INTEGER:
		case HTABLE_KEY_ORDERED_FLOAT:
		case HTABLE_KEY_BLANKS:
		case HTABLE_KEY_SIGNED:
			return part->keeps_order;
		case HTABLE_KEY_OPAQUE:
		case HTABLE_KEY_FLOAT:
		case HTABLE_KEY_BOOL:
		case HTABLE_KEY_ORDERED_BLOB:
		case HTABLE_KEY_LEADING:
			break;
	}
	return false;
}

static bool
is_signed(const HtableKeyPart *part)
{
	return part->column->codec->key_order == HTABLE_KEY_SIGNED;
}

static bool
pathkey_is_newest_first(PathKey *pathkey, RelOptInfo *rel, const HtableMapping *mapping)
{
	return mapping->timestamp != NULL && !compat_pathkey_is_ascending(pathkey) &&
		htable_order_pathkey_is_column(pathkey, rel, mapping->timestamp);
}

/*
 * Is this sort key the order of the part's bytes, scanned forward or, where
 * *reversed says so, backward?  The first one (*n is 0) decides which.
 */
static bool
pathkey_is_part(PathKey *pathkey, RelOptInfo *rel, const HtableKeyPart *part, int n,
				bool *reversed)
{
	bool		ascending = compat_pathkey_is_ascending(pathkey);
	bool		backward = ascending == part->column->codec->descending;

	if (!part_gives_order(part) || !htable_order_pathkey_is_column(pathkey, rel, part->column))
		return false;
	/* the null of OrderedBytes is its least value, in either order; Phoenix's has the first bytes */
	if (part->nullable &&
		pathkey->pk_nulls_first != (part->has_null_flag ? backward : part->end == HTABLE_PART_PHOENIX ? !backward : ascending))
		return false;
	if (n > 0 && backward != *reversed)
		return false;
	*reversed = backward;
	return true;
}

/* ---- shape cells: the order that cells have inside a row ---- */

/* Do the column's values sort as its bytes do, apart from their sign, and is none of them NULL? */
static bool
sorts_as_bytes(const HtableColumn *column, bool allows_sign)
{
	HtableKeyOrder order = column->codec->key_order;

	return (order == HTABLE_KEY_BYTES || order == HTABLE_KEY_ORDERED_INTEGER ||
			(order == HTABLE_KEY_SIGNED && allows_sign)) &&
		!column->codec->equality_only && (column->on_bad == HTABLE_ON_BAD_ERROR || column->typid == BYTEAOID);
}

/* Does the query only read, and only one family of one row?  Then it can read the negative qualifiers first. */
static bool
may_read_row_twice(const PlannerInfo *root, const HtableMapping *mapping, const bool *single)
{
	return root->parse->commandType == CMD_SELECT && root->rowMarks == NIL && mapping->nfamilies == 1 &&
		memchr(single, false, mapping->nkeys) == NULL;
}

/* Does a clause fix the column to one value? */
static bool
has_single_value(const RelOptInfo *rel, const HtableColumn *column)
{
	const HtableClauses *result = &((const HtableRelInfo *) rel->fdw_private)->restrictions;

	for (int i = 0; i < list_length(rel->baserestrictinfo); i++)
	{
		HtableClause clause = result->clauses[i];

		if (clause.state != HTABLE_CLAUSE_LOCAL && clause.target == HTABLE_TARGET_CELLS &&
			intVal(linitial(clause.cond)) == HTABLE_COND_CELL_COMPARE &&
			intVal(lsecond(clause.cond)) == column->attnum &&
			intVal(lthird(clause.cond)) == HTABLE_EQ)
			return true;
	}
	return false;
}

/* How many of the wanted sort keys a scan gives, when it gives the first n of them. */
static int
extend_by_cells(RelOptInfo *rel, const HtableMapping *mapping, List *wanted, int n, bool allows_sign,
				HtableScanOrder *order)
{
	const HtableColumn *parts[] = {mapping->family, mapping->qualifier, mapping->timestamp};

	for (int i = 0; i < lengthof(parts) && n < list_length(wanted); i++)
	{
		const HtableColumn *part = parts[i];
		bool		is_time = part != NULL && part == mapping->timestamp;
		PathKey    *pathkey = list_nth(wanted, n);

		if (part != NULL && (is_time || sorts_as_bytes(part, allows_sign)) &&
			compat_pathkey_is_ascending(pathkey) == !(is_time || part->codec->descending) &&
			htable_order_pathkey_is_column(pathkey, rel, part))
		{
			n++;
			if (!is_time && part->codec->key_order == HTABLE_KEY_SIGNED)
				order->signed_parts = list_make1_int(mapping->nkeys);
			if (!is_time && !part->codec->canonical && part->codec->key_order != HTABLE_KEY_BYTES)
				break;
			continue;
		}
		/* what all rows have alike does not disturb what follows */
		if (i == 0 && mapping->nfamilies == 1)
			continue;
		if (part == NULL || is_time || !has_single_value(rel, part))
			break;
	}
	return n;
}

/*
 * In shape row the key is unique, so whatever follows all of its parts is
 * ordered too; in shape versions the timestamps of a key come newest first, in
 * shape cells its cells in their order.
 */
static List *
match_order(PlannerInfo *root, RelOptInfo *rel, List *wanted, const bool *single, bool may_probe, HtableScanOrder *order)
{
	const HtableMapping *mapping = ((HtableRelInfo *) rel->fdw_private)->mapping;
	int			n = 0;
	int			i;

	if (wanted == NIL || !htable_order_is_usable(mapping))
		return NIL;
	for (i = 0; i < mapping->nkeys && n < list_length(wanted); i++)
	{
		const HtableKeyPart *part = &mapping->keys[i];

		if (is_signed(part) && !single[i] && n > 0 && !may_probe)
			break;
		if (pathkey_is_part(list_nth(wanted, n), rel, part, n, &order->reversed))
			n++;
		else if (!single[i])
			break;
		if (is_signed(part) && !single[i])
			order->signed_parts = lappend_int(order->signed_parts, i);
		if (!part->column->codec->canonical && !single[i])
			return list_copy_head(wanted, n);
	}
	while (i < mapping->nkeys && single[i])
		i++;
	if (mapping->nkeys == 0 || i < mapping->nkeys)
		return list_copy_head(wanted, n);
	if (mapping->options->shape == HTABLE_SHAPE_VERSIONS)
	{
		if (n < list_length(wanted) && pathkey_is_newest_first(list_nth(wanted, n), rel, mapping))
			n++;
	}
	else if (mapping->options->shape == HTABLE_SHAPE_CELLS)
		n = extend_by_cells(rel, mapping, wanted, n, !may_probe && may_read_row_twice(root, mapping, single), order);
	else
	{
		while (n > 0 && n < list_length(wanted) && pathkey_is_local(root, list_nth(wanted, n), rel))
			n++;
	}
	return list_copy_head(wanted, n);
}

HtableScanOrder
htable_order_find(PlannerInfo *root, RelOptInfo *rel, List *wanted, const bool *single, bool may_probe)
{
	HtableScanOrder order = {0};

	order.pathkeys = match_order(root, rel, wanted, single, may_probe, &order);
	return order;
}

/* Do the part's bytes sort as ORDER BY sorts its column by default, in one direction or the other? */
static bool
part_has_default_order(const HtableKeyPart *part, const TypeCacheEntry *entry)
{
	return part_gives_order(part) && !part->nullable &&
		(!type_is_collatable(entry->type_id) || htable_collation_is_bytewise(part->column->collation));
}

/* The type's own ascending order, with nulls last, as a merge join wants it. */
static bool
part_merges(const HtableKeyPart *part, const TypeCacheEntry *entry)
{
	const HtableColumn *column = part->column;

	/* the planner compares others through a cast */
	return part_has_default_order(part, entry) && !is_signed(part) && getBaseType(column->typid) == column->typid && column->typid != VARCHAROID;
}

List *
htable_order_for_joins(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping,
					   bool *reversed)
{
	List	   *order = NIL;

	*reversed = false;
	if (!htable_order_is_usable(mapping) || !(rel->has_eclass_joins || rel->joininfo != NIL))
		return NIL;
	for (int i = 0; i < mapping->nkeys; i++)
	{
		const HtableKeyPart *part = &mapping->keys[i];
		const HtableColumn *column = part->column;
		TypeCacheEntry *entry = lookup_type_cache(getBaseType(column->typid), TYPECACHE_LT_OPR);
		List	   *one;

		if (!part_merges(part, entry) || (i > 0 && column->codec->descending != *reversed))
			break;
		one = compat_build_expression_pathkey(root, column_var(rel, column), entry->lt_opr,
											  rel->relids, false);
		if (one == NIL)
			break;
		*reversed = column->codec->descending;
		/* a part with one value is no sort key, and the scan may not even give it */
		if (!EC_MUST_BE_REDUNDANT(linitial_node(PathKey, one)->pk_eclass))
			order = list_concat_unique_ptr(order, one);
		if (!column->codec->canonical)
			break;
	}
	return truncate_useless_pathkeys(root, rel, order);
}

HtableScanOrder
htable_order_of_keys(PlannerInfo *root, RelOptInfo *rel, const HtableMapping *mapping, const bool *single, bool reversed)
{
	List	   *order = NIL;

	for (int i = 0; i < mapping->nkeys && htable_order_is_usable(mapping); i++)
	{
		const HtableKeyPart *part = &mapping->keys[i];
		const HtableColumn *column = part->column;
		TypeCacheEntry *entry = lookup_type_cache(getBaseType(column->typid), TYPECACHE_LT_OPR | TYPECACHE_GT_OPR);
		Oid			sortop = column->codec->descending == reversed ? entry->lt_opr : entry->gt_opr;

		if (single[i])
			continue;
		/* A merge needs the sort keys among the columns that the query returns. */
		if (!part_has_default_order(part, entry) || tlist_member(column_var(rel, column), root->processed_tlist) == NULL)
			break;
		order = list_concat_unique_ptr(order, compat_build_expression_pathkey(root, column_var(rel, column), sortop, rel->relids, true));
		if (!column->codec->canonical)
			break;
	}
	return htable_order_find(root, rel, order, single, false);
}

HtableIndexOrder
htable_order_of_index(RelOptInfo *rel, const HtableMapping *entries, List *wanted, const HtableClauses *classified,
					  const Bitmapset *not_null)
{
	HtableIndexOrder order = {0};
	int			n = 0;

	for (int i = 0; i < entries->nkeys && n < list_length(wanted); i++)
	{
		HtableKeyPart part = entries->keys[i];
		int			wrap_byte = is_signed(&part) ? SIGN_BIT : 0;

		if (classified->single[i])
			continue;
		if (n == 0 && i < classified->listed_parts &&
			!htable_order_pathkey_is_column(linitial(wanted), rel, part.column))
		{
			order.merges = true;
			continue;
		}
		part.nullable = part.nullable && !bms_is_member(i, not_null);
		if (part.nullable && part.end == HTABLE_PART_PHOENIX &&
			!pathkey_is_part(list_nth(wanted, n), rel, &part, n, &order.reversed))
		{
			part.nullable = false;
			wrap_byte = FIRST_BYTE_AFTER_PHOENIX_NULL;
		}
		/* The VARCHAR in which Phoenix indexes a CHAR sorts differently if it has control characters. */
		if ((wrap_byte != 0 && n > 0) || (part.narrow != NULL && part.column->typid == BPCHAROID) ||
			!pathkey_is_part(list_nth(wanted, n), rel, &part, n, &order.reversed))
			break;
		if (n++ == 0)
		{
			order.fixed_parts = i;
			order.wrap_byte = wrap_byte;
		}
		order.sorted_parts = i + 1;
		if (!part.column->codec->canonical)
			break;
	}
	order.has_all_sort_keys = n == list_length(wanted);
	return order;
}

bool
htable_order_for_aggregate(const Aggref *aggregate, const HtableMapping *mapping, int part, HtableScanOrder *order)
{
	const HtableKeyPart *key = &mapping->keys[part];
	TypeCacheEntry *entry = lookup_type_cache(getBaseType(key->column->typid), TYPECACHE_LT_OPR | TYPECACHE_GT_OPR);
	Oid			sortop = GetSysCacheOid1(AGGFNOID, Anum_pg_aggregate_aggsortop, ObjectIdGetDatum(aggregate->aggfnoid));

	*order = (HtableScanOrder) {
		.reversed = (sortop == entry->lt_opr) == key->column->codec->descending,
		.signed_parts = is_signed(key) ? list_make1_int(part) : NIL
	};
	return OidIsValid(sortop) && (sortop == entry->lt_opr || sortop == entry->gt_opr) && part_gives_order(key) &&
		!key->nullable && (!type_is_collatable(entry->type_id) || htable_collation_is_bytewise(aggregate->inputcollid));
}
