/*
 * move_indexes.c
 *		Turns the indexes of a local table into indexes in HBase, and back.
 */
#include "table_move.h"

#include "access/attmap.h"
#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "commands/comment.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "parser/parse_utilcmd.h"
#include "parser/parser.h"
#include "tcop/utility.h"
#include "utils/builtins.h"

/* Maps the column numbers of the table or its parent to those of the table. */
static AttrMap *
map_columns_to_table(const HtableTableMove *move, Oid from)
{
	Relation	rel = table_open(from, AccessShareLock);
	AttrMap    *map = make_attrmap(RelationGetNumberOfAttributes(rel));

	for (int i = 0; i < map->maplen; i++)
		map->attnums[i] = get_attnum(move->relid, NameStr(TupleDescAttr(RelationGetDescr(rel), i)->attname));
	table_close(rel, NoLock);
	return map;
}

static RangeVar *
name_of_table(const HtableTableMove *move)
{
	return makeRangeVar(get_namespace_name(get_rel_namespace(move->relid)), move->relname, -1);
}

/*
 * Returns a CREATE INDEX statement that copies an index of the table or its parent.  It uses the stored expression
 * trees, because parsing their text would run the constraints of domains.
 */
static IndexStmt *
clone_index_stmt(const HtableTableMove *move, Oid indexid)
{
	AttrMap    *map = map_columns_to_table(move, IndexGetRelation(indexid, false));
	Relation	index = index_open(indexid, AccessShareLock);
	IndexStmt  *stmt = generateClonedIndexStmt(name_of_table(move), index, map, NULL);

	index_close(index, NoLock);
	return stmt;
}

/* ALTER INDEX cannot detach, and to attach it would wait for statements that wait for the table. */
void
htable_move_set_parent_index(Oid indexid, Oid parent_index)
{
	Relation	index = index_open(indexid, AccessExclusiveLock);
	List	   *former = get_partition_ancestors(indexid);
	Oid			constraint = get_index_constraint(former != NIL ? linitial_oid(former) : parent_index);

	IndexSetParentIndex(index, parent_index);
	if (OidIsValid(constraint))
		ConstraintSetParentConstraint(get_index_constraint(indexid), former != NIL ? InvalidOid : constraint,
									  index->rd_index->indrelid);
	if (index->rd_index->indisunique)
	{
		foreach_oid(ancestor, former)
			htable_set_partitioned_index_valid(ancestor, false);
	}
	index_close(index, NoLock);
	CommandCounterIncrement();
}

/* ---- to HBase ---- */

const char *
htable_move_keep_index(HtableTableMove *move, Oid indexid)
{
	Oid			constraint = get_index_constraint(indexid);
	HtableIndexDefinition *index;
	const char *obstacle;
	const char *hint;
	IndexStmt  *stmt;

	if (!get_index_isvalid(indexid))
		return "It is invalid.";
	stmt = clone_index_stmt(move, indexid);
	obstacle = htable_why_index_is_unsupported(move->relid, stmt, &hint);
	if (obstacle != NULL && (!htable_index_can_be_unbuilt(stmt) ||
							 (move->consent = htable_missing_consent_to_unbuilt(move->serverid)) != NULL))
		return obstacle;
	index = htable_index_definition_of(move->relid, stmt, obstacle != NULL);
	index->name = get_rel_name(indexid);
	index->comment = GetComment(indexid, RelationRelationId, 0);
	index->constraint_comment = GetComment(constraint, ConstraintRelationId, 0);
	index->is_clustered = get_index_isclustered(indexid);
	index->is_replica_identity = get_index_isreplident(indexid);
	move->indexes = lappend(move->indexes, index);
	return NULL;
}

static void
build_or_adopt_index(Oid relid, HtableIndexDefinition *index)
{
	if (index->id == NULL || index->unbuilt != NULL)
		htable_index_build(relid, index, false);
	else
		htable_index_store(relid, index->name, index);
}

/* The option "mvcc" applies once the table is exclusive.  An earlier move may have left images in another layout. */
static void
begin_images(Oid relid)
{
	const HtableMapping *mapping = htable_mapping_make(relid);

	if (mapping->has_mvcc)
		htable_remove_row_images(mapping);
	htable_images_begin(relid);
}

void
htable_move_build_indexes(const HtableTableMove *move)
{
	List	   *renamed = NIL;

	htable_migrate_set_option(move->relid, 0, "exclusive", "true");
	begin_images(move->relid);
	/* New names are chosen last, so that they differ from those that the other indexes keep. */
	foreach_ptr(HtableIndexDefinition, definition, move->indexes)
	{
		if (htable_index_name_is_taken(move->relid, definition->name, false))
			renamed = lappend(renamed, definition);
		else
			build_or_adopt_index(move->relid, definition);
	}
	foreach_ptr(HtableIndexDefinition, definition, renamed)
	{
		(void) htable_rename_index_if_taken(move->relid, definition);
		build_or_adopt_index(move->relid, definition);
	}
}

/* ---- back from HBase ---- */

/*
 * Creates the index as the calling role, since the owner may lack CREATE on the schema.  PostgreSQL itself switches to
 * the owner to evaluate the index expressions.
 */
static void
create_index_as_caller(const HtableTableMove *move, IndexStmt *stmt)
{
	int			level = htable_move_use_search_path(move);

	htable_move_act_as_caller(move, true);
	htable_run_utility((Node *) stmt, "CREATE INDEX", false);
	htable_move_act_as_caller(move, false);
	AtEOXact_GUC(false, level);
}

/* The owner can edit a definition, so its text is analyzed as the owner, and can only be one index of this table. */
static IndexStmt *
analyze_definition(const HtableTableMove *move, const HtableIndexDefinition *index)
{
	int			level = htable_move_use_search_path(move);
	IndexStmt  *stmt;

	(void) htable_use_index_literals();
	stmt = transformIndexStmt(move->relid, htable_parse_index_definition(move->qualified, index), NULL);
	AtEOXact_GUC(false, level);
	stmt->isconstraint = index->is_constraint && index->is_unique && stmt->whereClause == NULL;
	stmt->idxcomment = index->comment;
	stmt->tableSpace = NULL;
	if (index->tablespace != NULL && htable_move_may_use_tablespace(move, index->tablespace))
		stmt->tableSpace = index->tablespace;
	return stmt;
}

static void
name_restored_index(void *name)
{
	errcontext("restoring index \"%s\" (drop it to move the table back without it)", (char *) name);
}

static void
restore_index(const HtableTableMove *move, HtableIndexDefinition *index)
{
	ErrorContextCallback context = {error_context_stack, name_restored_index, index->name};
	const char *name;

	(void) htable_rename_index_if_taken(move->relid, index);
	name = quote_identifier(index->name);
	error_context_stack = &context;
	htable_refuse_stale_index(move->relid, index);
	create_index_as_caller(move, analyze_definition(move, index));
	error_context_stack = context.previous;
	if (index->constraint_comment != NULL)
		htable_move_run_sql(move, "COMMENT ON CONSTRAINT %s ON %s IS %s", name, move->qualified,
							quote_literal_cstr(index->constraint_comment));
	if (index->is_clustered)
		htable_move_run_sql(move, "ALTER TABLE ONLY %s CLUSTER ON %s", move->qualified, name);
	if (index->is_replica_identity)
		htable_move_run_sql(move, "ALTER TABLE ONLY %s REPLICA IDENTITY USING INDEX %s", move->qualified, name);
}

/* Returns an unattached index of the table that equals the parent's, or InvalidOid. */
static Oid
find_partition_index(const HtableTableMove *move, Oid parent_index)
{
	IndexStmt  *wanted = clone_index_stmt(move, parent_index);
	List	   *unattached = htable_move_run_sql(move, "SELECT indexrelid FROM pg_index "
												 "JOIN pg_class c ON c.oid = indexrelid "
												 "WHERE indrelid = $1 AND NOT relispartition ORDER BY 1");

	foreach_ptr(const char, indexrelid, unattached)
	{
		IndexStmt  *found = clone_index_stmt(move, atooid(indexrelid));
		List	   *elements = list_concat_copy(list_concat_copy(found->indexParams, found->indexIncludingParams),
												list_concat_copy(wanted->indexParams, wanted->indexIncludingParams));

		/* An index keeps the former names of renamed columns. */
		foreach_node(IndexElem, elem, elements)
			elem->indexcolname = NULL;
		/* As in ATTACH PARTITION, any constraint will do for a constraint, and also for a plain index. */
		found->primary = wanted->primary;
		found->isconstraint &= wanted->isconstraint;
		found->options = wanted->options;
		found->tableSpace = wanted->tableSpace;
		if (equal(found, wanted))
			return atooid(indexrelid);
	}
	return InvalidOid;
}

/*
 * Creates the indexes that the table had in HBase, and the non-unique ones that it needs for those of its parent.  A
 * key that ALTER TABLE ONLY has given to the parent is invalid until the keys of all partitions are attached to it.
 */
void
htable_move_restore_indexes(const HtableTableMove *move)
{
	List	   *parent_indexes;

	foreach_ptr(HtableIndexDefinition, definition, move->indexes)
		restore_index(move, definition);
	parent_indexes = htable_move_run_sql(move, "SELECT indexrelid FROM pg_inherits "
										 "JOIN pg_index ON indrelid = inhparent "
										 "JOIN pg_class c ON c.oid = indexrelid WHERE inhrelid = $1 AND relkind = 'I' "
										 "AND NOT indisexclusion ORDER BY 1");
	foreach_ptr(const char, indexrelid, parent_indexes)
	{
		Oid			parent_index = atooid(indexrelid);
		IndexStmt  *stmt = clone_index_stmt(move, parent_index);

		/* Use the default tablespace, since the caller may lack CREATE on that of the parent's index. */
		stmt->tableSpace = NULL;
		if (!OidIsValid(find_partition_index(move, parent_index)))
		{
			if (stmt->unique && !move->has_added_parent)
				continue;
			create_index_as_caller(move, stmt);
		}
		htable_move_set_parent_index(find_partition_index(move, parent_index), parent_index);
	}
	htable_validate_partitioned_indexes();
}
