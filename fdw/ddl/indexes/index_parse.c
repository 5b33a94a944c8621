/*
 * index_parse.c
 *		Takes the parts that concern own indexes out of utility statements.
 *
 * A command on a parent of htable_add_parent applies to its partition.  The parent shows each non-unique index as a
 * partitioned index of the same name, which the rest of the statement drops or renames.
 */
#include "index_parse.h"
#include "fdw/write/apply/apply.h"

#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "commands/defrem.h"
#include "tcop/utility.h"
#include "utils/inval.h"

static void
add_action(HtableIndexCommand *command, IndexAction action)
{
	if (OidIsValid(action.relid))
		command->actions = lappend(command->actions, memcpy(palloc_object(IndexAction), &action, sizeof(action)));
}

/*
 * Returns the foreign table under a parent of htable_add_parent, or InvalidOid.  A restore treats the two tables
 * separately: with --clean it drops the parent's indexes, but still needs those in HBase.
 */
Oid
htable_table_under_parent(Oid parent)
{
	Oid			partition = get_default_partition_oid(parent);

	if (!htable_is_hbase_foreign_table(partition) || htable_dump_is_being_restored())
		return InvalidOid;
	if (htable_migrate_get_option(partition, 0, "added_parent") == NULL ||
		list_length(find_inheritance_children(parent, NoLock)) != 1)
		return InvalidOid;
	return partition;
}

/* Returns the parent that htable_add_parent has put over the table, or InvalidOid. */
Oid
htable_parent_over_table(Oid relid)
{
	List	   *ancestors = get_partition_ancestors(relid);

	if (ancestors == NIL || htable_table_under_parent(linitial_oid(ancestors)) != relid)
		return InvalidOid;
	return linitial_oid(ancestors);
}

bool
htable_has_index_named(Oid relid, const char *name)
{
	return OidIsValid(relid) && name != NULL &&
		htable_index_definition_named(htable_load_index_definitions(relid), name) != NULL;
}

/* Returns the table of the own index that the name means, or InvalidOid. */
static Oid
table_of_index(HtableIndexCommand *command, const RangeVar *name)
{
	AcceptInvalidationMessages();
	command->is_shown = false;
	if (htable_indexed_tables() == NIL)
		return InvalidOid;
	foreach_oid(schema, htable_schemas_to_search(name, true))
	{
		Oid			relid = htable_table_of_own_index(schema, name->relname, InvalidOid);
		Oid			relation = get_relname_relid(name->relname, schema);
		Oid			second;

		if (OidIsValid(relation))
		{
			Oid			partition = htable_table_under_parent(IndexGetRelation(relation, true));

			if ((command->is_shown = htable_has_index_named(partition, name->relname)))
				return partition;
			if (OidIsValid(relid))
				command->hidden = name->relname;
			break;
		}
		if (!OidIsValid(relid))
			continue;
		if (OidIsValid(second = htable_table_of_own_index(schema, name->relname, relid)))
			ereport(ERROR,
					(errcode(ERRCODE_AMBIGUOUS_ALIAS), errmsg("index name \"%s\" is ambiguous", name->relname),
					 errdetail("Foreign tables \"%s\" and \"%s\" both have an index of that name.",
							   get_rel_name(relid), get_rel_name(second)),
					 errhint("ALTER TABLE ... SET SCHEMA gives an index a free name, even in the same schema.")));
		return relid;
	}
	return InvalidOid;
}

/* Returns the named relation, or the table under it.  Only taking a new lock makes a transaction notice others' DDL. */
static Oid
current_relation_named(const RangeVar *name)
{
	Oid			relid;

	AcceptInvalidationMessages();
	relid = RangeVarGetRelid(name, NoLock, true);
	return OidIsValid(htable_table_under_parent(relid)) ? htable_table_under_parent(relid) : relid;
}

/* Returns the table if it has an own constraint of this name, or with NULL any own index; otherwise InvalidOid. */
static Oid
table_with_constraint(const RangeVar *table, const char *name)
{
	Oid			relid = current_relation_named(table);
	List	   *all;
	const HtableIndexDefinition *index;

	if (!htable_is_hbase_foreign_table(relid))
		return InvalidOid;
	all = htable_load_index_definitions(relid);
	if (name == NULL)
		return all != NIL ? relid : InvalidOid;
	index = htable_index_definition_named(all, name);
	if (index == NULL || !index->is_constraint)
		return InvalidOid;
	return relid;
}

static List *
index_elements(const List *names)
{
	List	   *elements = NIL;

	for (int i = 0; i < list_length(names); i++)
	{
		elements = lappend(elements, makeNode(IndexElem));
		llast_node(IndexElem, elements)->name = strVal(list_nth(names, i));
	}
	return elements;
}

static bool
is_unique_constraint(const Node *node)
{
	return IsA(node, Constraint) && ((const Constraint *) node)->contype == CONSTR_UNIQUE &&
		!compat_constraint_has_period((const Constraint *) node);
}

static void
add_constraint(HtableIndexCommand *command, RangeVar *table, const Constraint *constraint, List *columns)
{
	IndexStmt  *stmt = palloc_object(IndexStmt);

	*stmt = (IndexStmt) {
		T_IndexStmt,.idxname = constraint->conname,.relation = table,.accessMethod = "btree",.unique = true,
		.tableSpace = constraint->indexspace,.options = constraint->options,.isconstraint = true,
		.indexParams = index_elements(columns),.indexIncludingParams = index_elements(constraint->including),
		.nulls_not_distinct = constraint->nulls_not_distinct,.deferrable = constraint->deferrable
	};
	command->builds = lappend(command->builds, stmt);
}

/* Takes UNIQUE out of a column's constraints.  The parser lists DEFERRABLE and its kin as further constraints. */
static void
take_column_constraints(HtableIndexCommand *command, RangeVar *table, ColumnDef *column)
{
	bool		follows_unique = false;
	ListCell   *lc;

	foreach(lc, column->constraints)
	{
		ConstrType	type = lfirst_node(Constraint, lc)->contype;

		follows_unique = type == CONSTR_UNIQUE ||
			(follows_unique && type >= CONSTR_ATTR_DEFERRABLE && type <= CONSTR_ATTR_IMMEDIATE);
		if (!follows_unique)
			continue;
		if (type == CONSTR_UNIQUE)
			add_constraint(command, table, lfirst(lc), list_make1(makeString(column->colname)));
		else if (type == CONSTR_ATTR_DEFERRABLE || type == CONSTR_ATTR_DEFERRED)
			llast_node(IndexStmt, command->builds)->deferrable = true;
		column->constraints = foreach_delete_current(column->constraints, lc);
	}
}

static void
parse_create_table(HtableIndexCommand *command, const CreateForeignTableStmt *original)
{
	CreateStmt *stmt = (CreateStmt *) (command->rest = copyObjectImpl(original));
	Oid			schema;
	ListCell   *lc;

	foreach(lc, stmt->tableElts)
	{
		const Constraint *constraint = lfirst(lc);

		if (IsA(lfirst(lc), ColumnDef))
			take_column_constraints(command, stmt->relation, lfirst(lc));
		else if (is_unique_constraint(lfirst(lc)) && constraint->indexname == NULL)
		{
			add_constraint(command, stmt->relation, constraint, constraint->keys);
			stmt->tableElts = foreach_delete_current(stmt->tableElts, lc);
		}
	}
	if (command->builds == NIL)
		return;
	schema = RangeVarGetCreationNamespace(stmt->relation);
	stmt->relation->schemaname = get_namespace_name(schema);
	if (!htable_server_uses_our_wrapper(GetForeignServerByName(original->servername, true)) ||
		htable_option_given(original->options, "path") != NULL ||
		OidIsValid(get_relname_relid(stmt->relation->relname, schema)))
		command->builds = NIL;
}

/* Returns true if nothing is left of the subcommand. */
static bool
take_subcommand(HtableIndexCommand *command, RangeVar *table, const AlterTableCmd *sub)
{
	const Constraint *constraint = (const Constraint *) sub->def;
	Oid			relid = command->relid;

	if (sub->subtype == AT_AddColumn &&
		!(sub->missing_ok && get_attnum(relid, castNode(ColumnDef, sub->def)->colname) != InvalidAttrNumber))
		take_column_constraints(command, table, castNode(ColumnDef, sub->def));
	if (sub->subtype == AT_DropConstraint && OidIsValid(table_with_constraint(table, sub->name)))
		add_action(command, (IndexAction) {DROP, relid, sub->name, NULL, true, sub->missing_ok});
	else if (sub->subtype != AT_AddConstraint || !is_unique_constraint(sub->def))
		return false;
	else if (constraint->indexname == NULL)
		add_constraint(command, table, constraint, constraint->keys);
	else if (constraint->deferrable || !OidIsValid(table_with_constraint(table, NULL)))
		return false;
	else
		add_action(command, (IndexAction) {MAKE_CONSTRAINT, relid, constraint->indexname, constraint->conname});
	return true;
}

static void
parse_alter_table(HtableIndexCommand *command, AlterTableStmt *stmt)
{
	ListCell   *lc;

	if (stmt->objtype == OBJECT_TABLE || stmt->objtype == OBJECT_FOREIGN_TABLE)
	{
		foreach(lc, stmt->cmds)
		{
			if (take_subcommand(command, stmt->relation, lfirst(lc)))
				stmt->cmds = foreach_delete_current(stmt->cmds, lc);
		}
	}
	command->rest = stmt->cmds != NIL ? (Node *) stmt : NULL;
}

/* A unique index of a partitioned table takes its copies in moved partitions along. */
static void
drop_copies_of_index(HtableIndexCommand *command, Oid index)
{
	Oid			parent = IndexGetRelation(index, true);

	if (get_rel_relkind(index) != RELKIND_PARTITIONED_INDEX || htable_dump_is_being_restored())
		return;
	foreach_oid(inheritor_oid, htable_hbase_tables_among_inheritors(parent))
	{
		const char *name = htable_copy_of_unique_index(inheritor_oid, index);

		if (name != NULL)
			add_action(command, (IndexAction) {DROP, inheritor_oid, name, NULL, true,.dropped_on = parent});
	}
}

static void
parse_alter_partitioned_table(HtableIndexCommand *command, AlterTableStmt *stmt)
{
	command->rest = (Node *) stmt;
	foreach_ptr(const AlterTableCmd, sub, stmt->cmds)
	{
		if (sub->subtype == AT_DropConstraint)
			drop_copies_of_index(command,
								 get_constraint_index(get_relation_constraint_oid(command->relid, sub->name, true)));
	}
}

static void
parse_drop(HtableIndexCommand *command, DropStmt *stmt)
{
	ListCell   *lc;

	command->concurrently = stmt->concurrent;
	/* PostgreSQL refuses these forms of CONCURRENTLY. */
	if (stmt->concurrent && (list_length(stmt->objects) > 1 || stmt->behavior == DROP_CASCADE))
		return;
	foreach(lc, stmt->objects)
	{
		const RangeVar *name = makeRangeVarFromNameList(lfirst(lc));
		Oid			relid = table_of_index(command, name);

		add_action(command, (IndexAction) {DROP, relid, name->relname,.missing_ok = stmt->missing_ok});
		if (!OidIsValid(relid) && !stmt->concurrent && htable_indexed_tables() != NIL)
			drop_copies_of_index(command, RangeVarGetRelid(name, NoLock, true));
		if (OidIsValid(relid) && (stmt->concurrent || !command->is_shown))
			stmt->objects = foreach_delete_current(stmt->objects, lc);
	}
	command->rest = stmt->objects != NIL ? (Node *) stmt : NULL;
}

static void
notice_tables_skipped_by_reindex(const ReindexStmt *stmt)
{
	List	   *below = NIL;

	if (stmt->kind == REINDEX_OBJECT_TABLE)
		below = find_all_inheritors(RangeVarGetRelid(stmt->relation, NoLock, false), NoLock, NULL);
	foreach_ptr(HtableIndexedTable, table, htable_indexed_tables())
	{
		Oid			relid = table->relid;

		if (stmt->kind == REINDEX_OBJECT_DATABASE || list_member_oid(below, relid) ||
			(stmt->kind == REINDEX_OBJECT_SCHEMA && get_rel_namespace(relid) == get_namespace_oid(stmt->name, true)))
			ereport(NOTICE, (errmsg("skipping the indexes of foreign table \"%s\"", get_rel_name(relid)),
							 errhint("Name that table in REINDEX TABLE.")));
	}
}

static void
parse_reindex(HtableIndexCommand *command, const ReindexStmt *stmt)
{
	if (stmt->kind == REINDEX_OBJECT_INDEX)
		add_action(command, (IndexAction) {REBUILD, table_of_index(command, stmt->relation), stmt->relation->relname});
	else if (stmt->kind == REINDEX_OBJECT_TABLE)
		add_action(command, (IndexAction) {REBUILD, table_with_constraint(stmt->relation, NULL)});
	if (command->actions == NIL)
	{
		if (htable_indexed_tables() != NIL)
			notice_tables_skipped_by_reindex(stmt);
		return;
	}
	foreach_node(DefElem, def, stmt->params)
	{
		if (strcmp(def->defname, "concurrently") == 0)
			command->concurrently = defGetBoolean(def);
		else if (strcmp(def->defname, "verbose") != 0)
			htable_refuse_index(((IndexAction *) linitial(command->actions))->relid,
								psprintf("REINDEX has the option \"%s\".", def->defname), NULL);
	}
}

static void
parse_rename(HtableIndexCommand *command, const RenameStmt *stmt)
{
	if (stmt->renameType == OBJECT_INDEX || stmt->renameType == OBJECT_TABLE)
		add_action(command, (IndexAction) {
			RENAME, table_of_index(command, stmt->relation), stmt->relation->relname, stmt->newname, false,
			stmt->missing_ok
		});
	else if (stmt->renameType == OBJECT_TABCONSTRAINT)
		add_action(command, (IndexAction) {
			RENAME, table_with_constraint(stmt->relation, stmt->subname), stmt->subname, stmt->newname, true
		});
}

static void
parse_comment(HtableIndexCommand *command, const CommentStmt *stmt)
{
	List	   *names = (List *) stmt->object;
	IndexAction action = {COMMENT_ON,.argument = stmt->comment,.names_constraint = stmt->objtype != OBJECT_INDEX};

	if (stmt->objtype != OBJECT_INDEX && stmt->objtype != OBJECT_TABCONSTRAINT)
		return;
	action.name = strVal(llast(names));
	if (action.names_constraint)
		action.relid = table_with_constraint(makeRangeVarFromNameList(list_delete_last(list_copy(names))), action.name);
	else
		action.relid = table_of_index(command, makeRangeVarFromNameList(names));
	add_action(command, action);
}

/*
 * Does the statement only show an index on a parent?  ONLY asks for that, unless the index is unique, which it would
 * then not be.  An analyzed statement comes from show_index_on_parent.
 */
static bool
only_shows_index(const IndexStmt *stmt)
{
	return stmt->transformed || (!stmt->relation->inh && !stmt->unique &&
								 OidIsValid(htable_table_under_parent(RangeVarGetRelid(stmt->relation, NoLock, true))));
}

/* Changes and locks nothing. */
HtableIndexCommand
htable_parse_index_command(const Node *stmt)
{
	HtableIndexCommand command = {.relid = InvalidOid};

	if (IsA(stmt, IndexStmt))
		command.relid = current_relation_named(((const IndexStmt *) stmt)->relation);
	else if (IsA(stmt, AlterTableStmt))
		command.relid = current_relation_named(((const AlterTableStmt *) stmt)->relation);

	if (IsA(stmt, IndexStmt) && htable_is_hbase_foreign_table(command.relid) &&
		!only_shows_index((const IndexStmt *) stmt))
	{
		command.builds = list_make1(copyObjectImpl(stmt));
		command.concurrently = ((const IndexStmt *) stmt)->concurrent;
	}
	else if (IsA(stmt, AlterTableStmt) && htable_is_hbase_foreign_table(command.relid))
		parse_alter_table(&command, copyObjectImpl(stmt));
	else if (IsA(stmt, AlterTableStmt) && get_rel_relkind(command.relid) == RELKIND_PARTITIONED_TABLE)
		parse_alter_partitioned_table(&command, copyObjectImpl(stmt));
	else if (IsA(stmt, CreateForeignTableStmt))
		parse_create_table(&command, (const CreateForeignTableStmt *) stmt);
	else if (IsA(stmt, DropStmt) && ((const DropStmt *) stmt)->removeType == OBJECT_INDEX)
		parse_drop(&command, copyObjectImpl(stmt));
	else if (IsA(stmt, ReindexStmt))
		parse_reindex(&command, (const ReindexStmt *) stmt);
	else if (IsA(stmt, RenameStmt))
		parse_rename(&command, (const RenameStmt *) stmt);
	else if (IsA(stmt, CommentStmt))
		parse_comment(&command, (const CommentStmt *) stmt);
	if (command.is_shown && (IsA(stmt, RenameStmt) || IsA(stmt, CommentStmt)))
		command.rest = copyObjectImpl(stmt);
	if (command.actions != NIL || command.builds != NIL)
		command.tag = CreateCommandName(unconstify(Node *, stmt));
	return command;
}
