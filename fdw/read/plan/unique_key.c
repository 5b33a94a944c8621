/*
 * unique_key.c
 *		Decides whether the row key of a relation is unique, as a primary key would be.
 *
 * An HBase table has at most one row for each byte string.  That makes the row key unique under SQL's equality only if
 * equal keys are encoded as equal bytes, and are routed to the same partition.  ON CONFLICT and MERGE rely on both,
 * since they look for a row only under the bytes of the proposed key, and only in the partition of the proposed row.
 *
 * Every upsert and MERGE of the session is checked here, so the search for partitions stops
 * at the first one that is not a foreign table of htable_fdw.
 */
#include "plan.h"

#include "access/genam.h"
#include "access/relation.h"
#include "access/table.h"
#include "catalog/pg_inherits.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "partitioning/partdesc.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

/* The relations of a partition hierarchy, as lists of OIDs. */
typedef struct PartitionHierarchy
{
	bool		allows_local;
	List	   *local_leaves;
	List	   *leaves;
	List	   *parents;
	List	   *multi_partition_parents;		/* the partitioned tables that have more than one partition */
} PartitionHierarchy;

/* ---- partitions ---- */

/*
 * Quick test whether the first partition is a plain local table.  It uses the partition descriptor only if the relcache
 * already has it.  The caller has locked the relation.
 */
static bool
first_partition_is_local(Oid relid)
{
	Relation	target = table_open(relid, NoLock);
	const PartitionDescData *partitions = target->rd_partdesc;
	Oid			first = InvalidOid;

	if (partitions != NULL && partitions->nparts > 0 && !partitions->detached_exist)
		first = partitions->oids[0];
	table_close(target, NoLock);
	return OidIsValid(first) && get_rel_relkind(first) == RELKIND_RELATION;
}

/* Collects the hierarchy.  Returns false, early, if a leaf is not a foreign table of htable_fdw. */
static bool
collect_partition_hierarchy(Oid relid, PartitionHierarchy *hierarchy)
{
	Relation	catalog;
	SysScanDesc scan;
	ScanKeyData parent;
	HeapTuple	tuple;
	int			partitions = 0;
	bool		all_ours = true;

	check_stack_depth();
	if (hierarchy->allows_local && get_rel_relkind(relid) == RELKIND_RELATION)
	{
		hierarchy->local_leaves = lappend_oid(hierarchy->local_leaves, relid);
		return true;
	}
	if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE)
	{
		hierarchy->leaves = lappend_oid(hierarchy->leaves, relid);
		return htable_has_relation(relid);
	}
	catalog = table_open(InheritsRelationId, AccessShareLock);
	ScanKeyInit(&parent, Anum_pg_inherits_inhparent, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	scan = systable_beginscan(catalog, InheritsParentIndexId, true, NULL, 1, &parent);
	while (all_ours && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_inherits link = (Form_pg_inherits) GETSTRUCT(tuple);

		if (link->inhdetachpending)
			continue;
		partitions++;
		all_ours = collect_partition_hierarchy(link->inhrelid, hierarchy);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	hierarchy->parents = lappend_oid(hierarchy->parents, relid);
	if (partitions > 1)
		hierarchy->multi_partition_parents = lappend_oid(hierarchy->multi_partition_parents, relid);
	return all_ours;
}

/*
 * Records the columns of a parent's partition key.  With has_several_partitions, sets key->obstacle unless
 * rows with equal row keys always go to the same one.
 */
static void
record_partition_key_columns(HtableUniqueKey *key, Relation parent, bool has_several_partitions)
{
	PartitionKey by = RelationGetPartitionKey(parent);
	Bitmapset  *in_expressions = NULL;
	Bitmapset  *used;
	int			offset = -1;

	pull_varattnos((Node *) by->partexprs, 1, &in_expressions);
	used = bms_copy(in_expressions);
	for (int i = 0; i < by->partnatts; i++)
	{
		if (by->partattrs[i] != InvalidAttrNumber)
			used = bms_add_member(used, by->partattrs[i] - FirstLowInvalidHeapAttributeNumber);
	}
	while ((offset = bms_next_member(used, offset)) >= 0)
	{
		AttrNumber	attnum = offset + FirstLowInvalidHeapAttributeNumber;
		Form_pg_attribute column = NULL;
		String	   *name = NULL;

		if (attnum > 0)
		{
			column = TupleDescAttr(RelationGetDescr(parent), attnum - 1);
			name = makeString(pstrdup(NameStr(column->attname)));
			key->early_names = list_append_unique(key->early_names, name);
		}
		if (!has_several_partitions || key->obstacle != NULL)
			continue;
		if (name == NULL || !list_member(key->names, name))
			key->obstacle = psprintf("Table \"%s\" is partitioned by a column that is not in the row key, "
									 "so a key may be in several partitions.",
									 RelationGetRelationName(parent));
		else if (bms_is_member(offset, in_expressions) &&
				 !htable_equal_values_are_identical(column->atttypid, column->atttypmod, column->attcollation))
			key->obstacle = psprintf("Table \"%s\" is partitioned by an expression that may differ "
									 "for equal values of column \"%s\".",
									 RelationGetRelationName(parent), strVal(name));
	}
}

/* ---- the key ---- */

bool
htable_unique_key_has_columns(const HtableUniqueKey *key, const List *names)
{
	return list_difference(key->names, names) == NIL && list_difference(names, key->names) == NIL;
}

static void
record_columns_read_before_insert(HtableUniqueKey *key, Relation rel, Node *expression)
{
	Bitmapset  *offsets = NULL;
	int			offset = -1;

	pull_varattnos(expression, 1, &offsets);
	while ((offset = bms_next_member(offsets, offset)) >= 0)
	{
		AttrNumber	attnum = offset + FirstLowInvalidHeapAttributeNumber;

		if (attnum > 0)
			key->early_names = list_append_unique(key->early_names,
												  makeString(get_attname(RelationGetRelid(rel), attnum, false)));
	}
}

static void
record_generated_column_inputs(HtableUniqueKey *key, Relation leaf)
{
	TupleDesc	desc = RelationGetDescr(leaf);

	if (desc->constr == NULL || !desc->constr->has_generated_stored)
		return;
	for (int i = 0; i < desc->natts; i++)
	{
		if (TupleDescAttr(desc, i)->attgenerated == ATTRIBUTE_GENERATED_STORED)
			record_columns_read_before_insert(key, leaf, build_column_default(leaf, i + 1));
	}
}

/* Returns the columns that identify a row of the table, or NIL if it has another shape than `key` is for. */
static List *
identifying_columns(const HtableUniqueKey *key, const HtableMapping *mapping)
{
	List	   *columns = NIL;

	for (int i = 0; i < mapping->nkeys; i++)
		columns = lappend(columns, mapping->keys[i].column);
	if (!key->is_of_cells)
		return mapping->options->shape == HTABLE_SHAPE_ROW ? columns : NIL;
	if (columns == NIL || mapping->qualifier == NULL || (mapping->timestamp != NULL && mapping->max_versions > 1))
		return NIL;
	if (mapping->family != NULL && mapping->nfamilies == 0)
		columns = lappend(columns, mapping->family);
	return lappend(columns, mapping->qualifier);
}

/* Adds one foreign table to `key`.  Returns false if it has no row key, or a different one than the earlier tables. */
static bool
record_row_key_of_partition(HtableUniqueKey *key, Relation leaf)
{
	const HtableMapping *mapping = htable_mapping_make(RelationGetRelid(leaf));
	const List *columns = identifying_columns(key, mapping);
	List	   *names = NIL;

	if (columns == NIL)
		return false;
	for (int i = 0; i < list_length(columns); i++)
	{
		const HtableColumn *column = list_nth(columns, i);
		String	   *name = makeString(pstrdup(column->name));

		names = lappend(names, name);
		if (i < mapping->nkeys && mapping->keys[i].nullable)
			key->nullable = list_append_unique(key->nullable, name);
		if (key->obstacle == NULL &&
			!htable_type_gives_unique_keys(column->typid, column->typmod, column->collation, column->codec->encoding))
			key->obstacle =
				psprintf("Equal values of column \"%s\" of type %s may be different row keys in foreign table \"%s\".",
						 column->name, format_type_with_typemod(column->typid, column->typmod), mapping->relname);
	}
	record_generated_column_inputs(key, leaf);
	if (leaf->trigdesc != NULL && leaf->trigdesc->trig_insert_before_row)
		key->has_insert_triggers = true;
	if (key->names == NIL)
		key->names = names;
	return htable_unique_key_has_columns(key, names);
}

/* Is the index unique and immediate on just the key's columns, in deterministic collations? */
static bool
index_has_key_columns(const HtableUniqueKey *key, HeapTuple tuple)
{
	Form_pg_index index = (Form_pg_index) GETSTRUCT(tuple);
	const oidvector *collations = (oidvector *)
		DatumGetPointer(SysCacheGetAttr(INDEXRELID, tuple, Anum_pg_index_indcollation, &(bool) {0}));
	List	   *names = NIL;

	for (int i = 0; i < index->indnkeyatts; i++)
	{
		char	   *name = get_attname(index->indrelid, index->indkey.values[i], true);

		if (name == NULL ||
			(OidIsValid(collations->values[i]) && !get_collation_isdeterministic(collations->values[i])))
			return false;
		names = lappend(names, makeString(name));
	}
	return !index->indisexclusion && index->indimmediate && htable_unique_key_has_columns(key, names);
}

/*
 * Without a conflict target every unique index is an arbiter, so a local partition may have only the key's.  The
 * partition is not locked, since htable_move may hold it for hours; a move that ends meanwhile keeps the key.
 */
static bool
has_only_this_key(const HtableUniqueKey *key, Oid leaf)
{
	Relation	catalog = table_open(IndexRelationId, AccessShareLock);
	bool		has_key = false;
	bool		has_other = false;
	SysScanDesc scan;
	ScanKeyData table;
	HeapTuple	tuple;

	ScanKeyInit(&table, Anum_pg_index_indrelid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(leaf));
	scan = systable_beginscan(catalog, IndexIndrelidIndexId, true, NULL, 1, &table);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_index index = (Form_pg_index) GETSTRUCT(tuple);

		has_other |= (index->indisunique || index->indisexclusion) && !index_has_key_columns(key, tuple);
		has_key |= index->indisunique && index->indisvalid && heap_attisnull(tuple, Anum_pg_index_indpred, NULL);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	/* The move has held this lock until it has sent its invalidations. */
	if (!has_key)
		LockRelationOid(leaf, AccessShareLock);
	return !has_other && (has_key || get_rel_relkind(leaf) != RELKIND_RELATION);
}

/*
 * Each partition is locked only while it is read, so that an upsert of one row does not fill
 * the lock table.  Later changes invalidate the plan, which depends on key->relids.
 */
static HtableUniqueKey *
describe_key(Oid relid, bool allows_local, bool is_of_cells)
{
	PartitionHierarchy hierarchy = {allows_local};
	HtableUniqueKey *key;
	bool		same_key = true;

	if ((!allows_local && first_partition_is_local(relid)) || !collect_partition_hierarchy(relid, &hierarchy))
		return NULL;
	key = palloc0(sizeof(HtableUniqueKey));
	key->is_of_cells = is_of_cells;
	key->relids = list_concat(list_concat_copy(hierarchy.parents, hierarchy.leaves), hierarchy.local_leaves);
	if (list_length(hierarchy.leaves) == 1 && hierarchy.local_leaves == NIL)
		key->only_table = linitial_oid(hierarchy.leaves);
	foreach_oid(leaf_oid, hierarchy.leaves)
	{
		Relation	leaf = try_relation_open(leaf_oid, AccessShareLock);

		if (leaf == NULL)
			continue;
		/* It may have been moved back during the wait for its lock. */
		if (leaf->rd_rel->relkind == RELKIND_RELATION)
			hierarchy.local_leaves = lappend_oid(hierarchy.local_leaves, leaf_oid);
		else
			same_key = same_key && record_row_key_of_partition(key, leaf);
		relation_close(leaf, AccessShareLock);
	}
	foreach_oid(leaf_oid, hierarchy.local_leaves)
		same_key = same_key && allows_local && key->names != NIL && has_only_this_key(key, leaf_oid);
	if (!same_key || key->names == NIL)
		return NULL;
	foreach_oid(parent_oid, hierarchy.parents)
	{
		Relation	parent = try_relation_open(parent_oid, AccessShareLock);

		if (parent == NULL)
			continue;
		/* Record the columns of the target's own partition constraint, which is checked before a row is routed. */
		if (parent_oid == relid)
			record_columns_read_before_insert(key, parent, (Node *) RelationGetPartitionQual(parent));
		record_partition_key_columns(key, parent, list_member_oid(hierarchy.multi_partition_parents, parent_oid));
		relation_close(parent, AccessShareLock);
	}
	return key;
}

HtableUniqueKey *
htable_describe_unique_row_key(Oid relid, bool allows_local)
{
	return describe_key(relid, allows_local, false);
}

HtableUniqueKey *
htable_describe_key_of_cells(Oid relid)
{
	return describe_key(relid, false, true);
}

const char *
htable_unique_key_column_list(const HtableUniqueKey *key)
{
	StringInfoData text;

	initStringInfo(&text);
	foreach_ptr(String, name, key->names)
		appendStringInfo(&text, "%s%s", text.len > 0 ? ", " : "", quote_identifier(strVal(name)));
	return text.data;
}

/* ---- the row key as a unique index ---- */

/* Do equal values of this key part have the same bytes, whichever program has written them? */
static bool
part_has_one_stored_form(const HtableKeyPart *part)
{
	const HtableColumn *column = part->column;

	/* Phoenix's separator may be left out at the end of a key, and has two forms in descending order. */
	if (part->end == HTABLE_PART_PREFIXED ||
		(part->end == HTABLE_PART_PHOENIX && (part->cuts || column->codec->descending)))
		return false;
	return column->codec->canonical &&
		htable_type_gives_unique_keys(column->typid, column->typmod, column->collation, column->codec->encoding);
}

const char *
htable_why_row_key_is_no_primary_key(const HtableMapping *mapping)
{
	const HtableUniqueKey *key = htable_describe_unique_row_key(mapping->relid, false);
	bool		has_other_writers = !mapping->options->exclusive && mapping->options->local_definition == NULL;

	if (key == NULL || mapping->as_of != NULL)
		return "It shows no row key, or can show several rows for one.";
	if (key->obstacle != NULL)
		return key->obstacle;
	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (!mapping->keys[i].column->not_null)
			return psprintf("Its key column \"%s\" is not declared NOT NULL.", mapping->keys[i].column->name);
		if (has_other_writers && !part_has_one_stored_form(&mapping->keys[i]))
			return psprintf("Other programs can store one value of its key column \"%s\" as different row keys. "
							"Give the column the format \"canonical\", or the table the option \"exclusive\".",
							mapping->keys[i].column->name);
	}
	return NULL;
}

static bool
has_left_join(const Query *query)
{
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (rte->rtekind == RTE_JOIN && rte->jointype == JOIN_LEFT)
			return true;
	}
	return false;
}

/* Only the removal of a LEFT JOIN gains much from the index, so other queries do not pay for it. */
void
htable_unique_key_add_index(PlannerInfo *root, RelOptInfo *rel)
{
	const RangeTblEntry *table = planner_rt_fetch(rel->relid, root);
	const HtableMapping *mapping;
	IndexOptInfo *index;

	if (!htable_enable_unique_key || rel->reloptkind != RELOPT_BASEREL || table->inh)
		return;
	if (!has_left_join(root->parse) || !htable_has_relation(table->relid))
		return;
	mapping = htable_mapping_make(table->relid);
	if (mapping->options->shape != HTABLE_SHAPE_ROW || mapping->nkeys == 0 || mapping->as_of != NULL)
		return;
	index = makeNode(IndexOptInfo);
	index->rel = rel;
	index->unique = index->immediate = index->hypothetical = true;
	index->ncolumns = index->nkeycolumns = mapping->nkeys;
	index->indexkeys = palloc_array(int, mapping->nkeys);
	index->indexcollations = palloc_array(Oid, mapping->nkeys);
	index->opfamily = palloc_array(Oid, mapping->nkeys);
	for (int i = 0; i < mapping->nkeys; i++)
	{
		const HtableColumn *column = mapping->keys[i].column;

		index->indexkeys[i] = column->attnum;
		index->indexcollations[i] = column->collation;
		index->opfamily[i] = lookup_type_cache(getBaseType(column->typid), TYPECACHE_BTREE_OPFAMILY)->btree_opf;
		if (!part_has_one_stored_form(&mapping->keys[i]) || !OidIsValid(index->opfamily[i]))
			return;
	}
	rel->indexlist = list_make1(index);
}
