/*
 * index_commands.c
 *		Takes the parts that concern own indexes out of utility statements, and runs them.
 *
 * Actions on existing indexes run first, then the rest of the statement, and then the builds, as in ALTER TABLE.
 *
 * A command on a parent of htable_add_parent applies to its partition.  The parent shows each non-unique index as a
 * partitioned index of the same name, which the rest of the statement drops or renames.
 */
#include "index_ddl.h"

#include "access/relation.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_namespace.h"
#include "commands/defrem.h"
#include "commands/event_trigger.h"
#include "commands/tablecmds.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_utilcmd.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"

PG_FUNCTION_INFO_V1(htable_check_index_command);

/* An action on an existing index. */
typedef struct IndexAction
{
	enum
	{
		DROP, REBUILD, RENAME, MAKE_CONSTRAINT, COMMENT_ON
	}			kind;
	Oid			relid;
	const char *name;			/* NULL for all indexes of the table. */
	char	   *argument;		/* The new name, or the comment. */
	bool		names_constraint;
	bool		missing_ok;
} IndexAction;

struct HtableIndexCommand
{
	const char *tag;			/* NULL if no own index is concerned. */
	bool		concurrently;
	List	   *actions;
	Node	   *rest;
	List	   *builds;			/* IndexStmts, before parse analysis. */
	Oid			relid;			/* The table of CREATE INDEX or ALTER TABLE. */
	const char *hidden;			/* An own index that a relation with the same name hides from the statement. */
	bool		is_shown;		/* A parent shows the index that table_of_index has found last. */
};

/* ---- parsing ---- */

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
static Oid
table_under_parent(Oid parent)
{
	Oid			partition = get_default_partition_oid(parent);

	return htable_is_hbase_foreign_table(partition) && !htable_dump_is_being_restored() &&
		htable_migrate_get_option(partition, 0, "added_parent") != NULL &&
		list_length(find_inheritance_children(parent, NoLock)) == 1 ? partition : InvalidOid;
}

/* Returns the parent that htable_add_parent has put over the table, or InvalidOid. */
static Oid
parent_over_table(Oid relid)
{
	List	   *ancestors = get_partition_ancestors(relid);

	return ancestors != NIL && table_under_parent(linitial_oid(ancestors)) == relid ? linitial_oid(ancestors) :
		InvalidOid;
}

static bool
has_own_index(Oid relid, const char *name)
{
	return OidIsValid(relid) && name != NULL &&
		htable_index_definition_named(htable_load_index_definitions(relid), name) != NULL;
}

/* Returns the table of the own index that the name means, or InvalidOid. */
static Oid
table_of_index(HtableIndexCommand *command, const RangeVar *name)
{
	ListCell   *lc;

	AcceptInvalidationMessages();
	command->is_shown = false;
	if (htable_indexed_tables() == NIL)
		return InvalidOid;
	foreach(lc, name->schemaname != NULL ? list_make1_oid(LookupExplicitNamespace(name->schemaname, true)) :
			fetch_search_path(true))
	{
		Oid			relid = htable_table_of_own_index(lfirst_oid(lc), name->relname, InvalidOid);
		Oid			relation = get_relname_relid(name->relname, lfirst_oid(lc));
		Oid			second;

		if (OidIsValid(relation))
		{
			Oid			partition = table_under_parent(IndexGetRelation(relation, true));

			if ((command->is_shown = has_own_index(partition, name->relname)))
				return partition;
			command->hidden = OidIsValid(relid) ? name->relname : command->hidden;
			break;
		}
		if (!OidIsValid(relid))
			continue;
		if (OidIsValid(second = htable_table_of_own_index(lfirst_oid(lc), name->relname, relid)))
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
	return OidIsValid(table_under_parent(relid)) ? table_under_parent(relid) : relid;
}

/* Returns the table if it has an own constraint of this name, or with NULL any own index; otherwise InvalidOid. */
static Oid
table_with_constraint(const RangeVar *table, const char *name)
{
	Oid			relid = current_relation_named(table);
	List	   *all = htable_is_hbase_foreign_table(relid) ? htable_load_index_definitions(relid) : NIL;
	const HtableIndexDefinition *index = name != NULL ? htable_index_definition_named(all, name) : NULL;

	return (name == NULL ? all != NIL : index != NULL && index->is_constraint) ? relid : InvalidOid;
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

static void
warn_of_uncopied_indexes(const CreateStmt *stmt)
{
	ListCell   *lc;

	foreach(lc, stmt->tableElts)
	{
		const TableLikeClause *like = lfirst(lc);

		if (IsA(like, TableLikeClause) && (like->options & CREATE_TABLE_LIKE_INDEXES) &&
			OidIsValid(table_with_constraint(like->relation, NULL)))
			ereport(WARNING,
					(errmsg("the indexes and unique constraints of foreign table \"%s\" are not copied",
							like->relation->relname),
					 errhint("The view htable_indexes has their definitions.")));
	}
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

	foreach(lc, stmt->objtype == OBJECT_TABLE || stmt->objtype == OBJECT_FOREIGN_TABLE ? stmt->cmds : NIL)
	{
		if (take_subcommand(command, stmt->relation, lfirst(lc)))
			stmt->cmds = foreach_delete_current(stmt->cmds, lc);
	}
	command->rest = stmt->cmds != NIL ? (Node *) stmt : NULL;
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
		if (OidIsValid(relid) && (stmt->concurrent || !command->is_shown))
			stmt->objects = foreach_delete_current(stmt->objects, lc);
	}
	command->rest = stmt->objects != NIL ? (Node *) stmt : NULL;
}

static void
notice_tables_skipped_by_reindex(const ReindexStmt *stmt)
{
	List	   *below = stmt->kind == REINDEX_OBJECT_TABLE ?
		find_all_inheritors(RangeVarGetRelid(stmt->relation, NoLock, false), NoLock, NULL) : NIL;
	ListCell   *lc;

	foreach(lc, htable_indexed_tables())
	{
		Oid			relid = ((HtableIndexedTable *) lfirst(lc))->relid;

		if (stmt->kind == REINDEX_OBJECT_DATABASE || list_member_oid(below, relid) ||
			(stmt->kind == REINDEX_OBJECT_SCHEMA && get_rel_namespace(relid) == get_namespace_oid(stmt->name, true)))
			ereport(NOTICE, (errmsg("skipping the indexes of foreign table \"%s\"", get_rel_name(relid)),
							 errhint("Name that table in REINDEX TABLE.")));
	}
}

static void
parse_reindex(HtableIndexCommand *command, const ReindexStmt *stmt)
{
	ListCell   *lc;

	if (stmt->kind == REINDEX_OBJECT_INDEX)
		add_action(command, (IndexAction) {REBUILD, table_of_index(command, stmt->relation), stmt->relation->relname});
	else if (stmt->kind == REINDEX_OBJECT_TABLE)
		add_action(command, (IndexAction) {REBUILD, table_with_constraint(stmt->relation, NULL)});
	if (command->actions == NIL && htable_indexed_tables() != NIL)
		notice_tables_skipped_by_reindex(stmt);
	foreach(lc, command->actions != NIL ? stmt->params : NIL)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "concurrently") == 0)
			command->concurrently = defGetBoolean(lfirst(lc));
		else if (strcmp(lfirst_node(DefElem, lc)->defname, "verbose") != 0)
			htable_refuse_index(((IndexAction *) linitial(command->actions))->relid,
								psprintf("REINDEX has the option \"%s\".", lfirst_node(DefElem, lc)->defname), NULL);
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
	action.relid = !action.names_constraint ? table_of_index(command, makeRangeVarFromNameList(names)) :
		table_with_constraint(makeRangeVarFromNameList(list_delete_last(list_copy(names))), action.name);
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
								 OidIsValid(table_under_parent(RangeVarGetRelid(stmt->relation, NoLock, true))));
}

/* Changes and locks nothing. */
static HtableIndexCommand
parse_command(const Node *stmt)
{
	HtableIndexCommand command = {
		.relid = IsA(stmt, IndexStmt) ? current_relation_named(((const IndexStmt *) stmt)->relation) :
		IsA(stmt, AlterTableStmt) ? current_relation_named(((const AlterTableStmt *) stmt)->relation) : InvalidOid
	};

	if (IsA(stmt, IndexStmt) && htable_is_hbase_foreign_table(command.relid) &&
		!only_shows_index((const IndexStmt *) stmt))
	{
		command.builds = list_make1(copyObjectImpl(stmt));
		command.concurrently = ((const IndexStmt *) stmt)->concurrent;
	}
	else if (IsA(stmt, AlterTableStmt) && htable_is_hbase_foreign_table(command.relid))
		parse_alter_table(&command, copyObjectImpl(stmt));
	else if (IsA(stmt, CreateForeignTableStmt))
		parse_create_table(&command, (const CreateForeignTableStmt *) stmt);
	else if (IsA(stmt, CreateStmt))
		warn_of_uncopied_indexes((const CreateStmt *) stmt);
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

/* ---- locks and checks ---- */

/* As for local indexes, the owner of the schema may drop one, and the privilege MAINTAIN suffices for REINDEX. */
static bool
is_permitted_without_ownership(const IndexAction *action)
{
	return action->kind == REBUILD ? compat_may_maintain(action->relid) :
		action->kind == DROP && !action->names_constraint && compat_owns_schema(get_rel_namespace(action->relid));
}

/* Appends the table's OID and the lock mode to `locks`.  A parent is locked before its partition, as by any query. */
static List *
lock_table(List *locks, const HtableIndexCommand *command, Oid relid, LOCKMODE mode, bool needs_ownership)
{
	if (OidIsValid(parent_over_table(relid)))
		locks = lock_table(locks, command, parent_over_table(relid), mode, needs_ownership);
	if (command->concurrently)
		mode = ShareUpdateExclusiveLock;
	else if (command->rest != NULL && IsA(command->rest, AlterTableStmt))
		mode = Max(mode, AlterTableGetLockLevel(((AlterTableStmt *) command->rest)->cmds));
	if (needs_ownership && get_rel_relkind(relid) != '\0')
		htable_check_caller_owns_table(relid);
	LockRelationOid(relid, mode);
	return lappend_oid(lappend_oid(locks, relid), mode);
}

/* As in RangeVarGetRelidExtended, the names are resolved again until they mean the tables that are locked. */
HtableIndexCommand *
htable_index_command_open(const Node *stmt, bool is_top_level)
{
	HtableIndexCommand command;
	List	   *locks = NIL;
	List	   *earlier;
	ListCell   *lc;

	do
	{
		command = parse_command(stmt);
		earlier = locks;
		locks = NIL;
		if (command.tag != NULL)
		{
			htable_ddl_check_writable(command.tag);
			PreventCommandIfParallelMode(command.tag);
			if (command.concurrently)
				PreventInTransactionBlock(is_top_level, psprintf("%s CONCURRENTLY", command.tag));
		}
		foreach(lc, command.actions)
			locks = lock_table(locks, &command, ((IndexAction *) lfirst(lc))->relid,
							   ((IndexAction *) lfirst(lc))->kind == DROP ? AccessExclusiveLock : ShareRowExclusiveLock,
							   !is_permitted_without_ownership(lfirst(lc)));
		if (command.builds != NIL && OidIsValid(command.relid))
			locks = lock_table(locks, &command, command.relid, ShareRowExclusiveLock, true);
		for (int i = 0; i < list_length(earlier); i += 2)
			UnlockRelationOid(list_nth_oid(earlier, i), list_nth_oid(earlier, i + 1));
	} while (locks != NIL && !equal(locks, earlier));
	/* htable_move drops local indexes by name, and reports their new names itself. */
	if (command.hidden != NULL && is_top_level && !htable_dump_is_being_restored())
		ereport(WARNING,
				(errmsg("the statement applies to relation \"%s\", not to the index of a foreign table with that name",
						command.hidden)));
	return command.tag != NULL ? memcpy(palloc_object(HtableIndexCommand), &command, sizeof(command)) : NULL;
}

static void
check_table_not_in_use(const HtableIndexCommand *command, Oid relid)
{
	Relation	rel = relation_open(relid, NoLock);

	CheckTableNotInUse(rel, command->tag);
	relation_close(rel, NoLock);
}

static void
check_may_build(const HtableIndexCommand *command, Oid relid)
{
	htable_refuse_if_read_only(command->tag);
	(void) htable_server_for_use(GetForeignServer(GetForeignServerIdByRelId(relid))->servername);
	if (!htable_may_create_index_tables())
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to build an index on foreign table \"%s\"", get_rel_name(relid)),
				 errdetail("Building an index creates an HBase table."),
				 errhint("A superuser can run GRANT EXECUTE ON FUNCTION htable_move TO %s.",
						 quote_identifier(GetUserNameFromId(GetUserId(), false)))));
}

static void
check_may_create_in_schema(Oid relid)
{
	Oid			schema = get_rel_namespace(relid);

	if (!DatumGetBool(DirectFunctionCall2(has_schema_privilege_id, ObjectIdGetDatum(schema),
										  CStringGetTextDatum("CREATE"))))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, get_namespace_name(schema));
}

/* Raises an error or, with `if_not_exists`, returns false if the name is taken. */
static bool
claim_name(Oid relid, const char *name, bool is_constraint, bool if_not_exists)
{
	if (!htable_index_name_is_taken(relid, name, is_constraint))
		return true;
	if (!htable_index_name_is_taken(relid, name, false))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("constraint \"%s\" for relation \"%s\" already exists", name, get_rel_name(relid))));
	ereport(if_not_exists ? NOTICE : ERROR,
			(errcode(ERRCODE_DUPLICATE_TABLE),
			 errmsg("relation \"%s\" already exists%s", name, if_not_exists ? ", skipping" : "")));
	return false;
}

/* Keeps the SQLSTATEs that PostgreSQL has for any foreign table, on which programs may rely. */
static void
require_exclusive_table(Oid relid, const IndexStmt *stmt)
{
	bool		is_exclusive = htable_table_options(relid)->exclusive;

	if (is_exclusive && OidIsValid(htable_schema_if_extension_has_indexes()))
		return;
	ereport(ERROR,
			(errcode(stmt->isconstraint ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_WRONG_OBJECT_TYPE),
			 errmsg("cannot create %s on relation \"%s\"", stmt->isconstraint ? "unique constraint" : "index",
					get_rel_name(relid)),
			 errdetail(is_exclusive ? "The installed version of extension \"htable_fdw\" has no indexes." :
					   "Other writers of its HBase table would not maintain the index."),
			 errhint(is_exclusive ? "Run ALTER EXTENSION htable_fdw UPDATE." :
					 "If only this foreign table writes the HBase table, set its option \"exclusive\".")));
}

/* ---- execution ---- */

/* Has the table exactly this index?  Tools that cannot see it in the catalogs create it again at each start. */
static bool
repeats_existing_index(Oid relid, const HtableIndexDefinition *index)
{
	const HtableIndexDefinition *old = htable_index_definition_named(htable_load_index_definitions(relid), index->name);

	return old != NULL && !old->is_invalid && !index->is_constraint &&
		strcmp(htable_index_definition_sql("t", old), htable_index_definition_sql("t", index)) == 0;
}

/* Creates a partitioned index, which has no storage.  PostgreSQL skips the foreign partition. */
static void
show_index_on_parent(Oid parent, IndexStmt *stmt, char *name, const char *sql)
{
	PlannedStmt *plan = makeNode(PlannedStmt);

	stmt->relation = makeRangeVar(get_namespace_name(get_rel_namespace(parent)), get_rel_name(parent), -1);
	stmt->idxname = name;
	if (stmt->concurrent)
		htable_lock_concurrently(parent, ShareLock);
	stmt->concurrent = false;
	LockRelationOid(parent, ShareLock);
	plan->commandType = CMD_UTILITY;
	plan->utilityStmt = (Node *) transformIndexStmt(parent, stmt, sql);
	ProcessUtility(plan, sql, false, PROCESS_UTILITY_SUBCOMMAND, NULL, NULL, None_Receiver, NULL);
}

static void
create_index(const HtableIndexCommand *command, IndexStmt *raw, const char *sql)
{
	Oid			relid = OidIsValid(command->relid) ? command->relid :
		RangeVarGetRelid(raw->relation, ShareRowExclusiveLock, false);
	Oid			parent = parent_over_table(relid);
	IndexStmt  *stmt = copyObject(raw);
	HtableIndexDefinition *index;
	const char *obstacle;
	const char *hint;

	check_table_not_in_use(command, relid);
	require_exclusive_table(relid, stmt);
	stmt = transformIndexStmt(relid, stmt, sql);
	if (contain_mutable_functions(stmt->whereClause))
		ereport(ERROR, (errcode(ERRCODE_INVALID_OBJECT_DEFINITION),
						errmsg("functions in index predicate must be marked IMMUTABLE")));
	if ((obstacle = htable_why_index_is_unsupported(relid, stmt, &hint)) != NULL)
		htable_refuse_index(relid, obstacle, hint);
	index = htable_index_definition_of(relid, stmt);
	check_may_create_in_schema(relid);
	if (index->name == NULL)
		index->name = htable_choose_index_name(OidIsValid(parent) ? parent : relid, index,
											   index->is_constraint ? "key" : "idx");
	if (!claim_name(relid, index->name, index->is_constraint,
					stmt->if_not_exists || repeats_existing_index(relid, index)))
		return;
	check_may_build(command, relid);
	htable_index_build(relid, index, command->concurrently);
	if (OidIsValid(parent) && !index->is_unique)
		show_index_on_parent(parent, raw, index->name, sql);
}

static void
rebuild_indexes(const HtableIndexCommand *command, Oid relid, List *indexes)
{
	ListCell   *lc;

	check_may_build(command, relid);
	foreach(lc, command->concurrently ? indexes : NIL)
	{
		if (((HtableIndexDefinition *) lfirst(lc))->is_unique)
			htable_refuse_index(relid, "A unique index cannot be built concurrently.", "Leave CONCURRENTLY out.");
	}
	foreach(lc, indexes)
	{
		htable_notice_unshown_index(parent_over_table(relid), lfirst(lc));
		htable_index_build(relid, lfirst(lc), command->concurrently);
	}
}

static void
alter_definition(const IndexAction *action, HtableIndexDefinition *index)
{
	if (action->kind == MAKE_CONSTRAINT &&
		(index->is_constraint || index->is_invalid || !index->is_unique || index->predicate || index->modifiers))
		ereport(ERROR,
				(errcode(index->is_constraint || index->is_invalid ? ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE :
						 ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("cannot create a unique constraint using index \"%s\"", index->name),
				 errdetail("It must be valid and unique, and have no constraint, predicate or sort options.")));
	if (action->kind == RENAME && !action->names_constraint)
		check_may_create_in_schema(action->relid);
	index->is_constraint |= action->kind == MAKE_CONSTRAINT;
	if (action->kind == COMMENT_ON)
		*(action->names_constraint ? &index->constraint_comment : &index->comment) = action->argument;
	else if (action->kind == RENAME || (action->argument != NULL && strcmp(action->argument, index->name) != 0))
		(void) claim_name(action->relid, index->name = action->argument, index->is_constraint, false);
	htable_index_store(action->relid, action->name, index);
}

static void
run_action(const HtableIndexCommand *command, const IndexAction *action)
{
	HtableIndexDefinition *index = NULL;
	List	   *all;

	check_table_not_in_use(command, action->relid);
	all = htable_load_index_definitions(action->relid);
	if (action->name != NULL && (index = htable_index_definition_named(all, action->name)) == NULL)
		ereport(action->missing_ok ? NOTICE : ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT), errmsg("index \"%s\" does not exist", action->name)));
	else if (index == NULL || action->kind == REBUILD)
		rebuild_indexes(command, action->relid, index != NULL ? list_make1(index) : all);
	else if (action->kind != DROP)
		alter_definition(action, index);
	else if (index->is_constraint && !action->names_constraint)
		ereport(ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("cannot drop index %1$s because constraint %1$s on foreign table %2$s requires it",
						index->name, get_rel_name(action->relid)),
				 errhint("You can drop the constraint instead.")));
	else
		htable_index_drop(action->relid, index->name, command->concurrently);
}

/* DROP INDEX CONCURRENTLY drops the parent's index first, so that it can be repeated after a failure at any step. */
static void
drop_index_of_parent(const IndexAction *action)
{
	Oid			parent = parent_over_table(action->relid);
	ObjectAddress index;

	htable_lock_concurrently(parent, AccessExclusiveLock);
	ObjectAddressSet(index, RelationRelationId, get_relname_relid(action->name, get_rel_namespace(parent)));
	performDeletion(&index, DROP_RESTRICT, 0);
}

Node *
htable_index_command_begin(HtableIndexCommand *command)
{
	ListCell   *lc;

	if (command->concurrently && command->is_shown && ((IndexAction *) linitial(command->actions))->kind == DROP)
		drop_index_of_parent(linitial(command->actions));
	foreach(lc, command->actions)
		run_action(command, lfirst(lc));
	return command->rest;
}

void
htable_index_command_end(const HtableIndexCommand *command, const char *sql)
{
	ListCell   *lc;

	foreach(lc, command->builds)
		create_index(command, lfirst(lc), sql);
	/* The portal has forgotten its snapshot if the command has committed. */
	if (command->concurrently)
		PopActiveSnapshot();
}

void
htable_indexes_after_set_schema(const AlterObjectSchemaStmt *stmt)
{
	Oid			relid;
	ListCell   *lc;

	if (stmt->relation == NULL)
		return;
	CommandCounterIncrement();
	relid = get_relname_relid(stmt->relation->relname, get_namespace_oid(stmt->newschema, true));
	foreach(lc, htable_is_hbase_foreign_table(relid) && htable_holds_lock(relid, AccessExclusiveLock) ?
			htable_load_index_definitions(relid) : NIL)
	{
		const char *name = ((HtableIndexDefinition *) lfirst(lc))->name;
		Oid			shown_by = IndexGetRelation(get_relname_relid(name, get_rel_namespace(relid)), true);

		if (table_under_parent(shown_by) != relid && htable_rename_index_if_taken(relid, lfirst(lc)))
			htable_index_store(relid, name, lfirst(lc));
	}
}

/* ---- the event trigger ---- */

static void
notice_skipped_partitions(const IndexStmt *stmt)
{
	Oid			relid = RangeVarGetRelid(stmt->relation, NoLock, true);
	ListCell   *lc;

	if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE || !stmt->relation->inh || stmt->unique)
		return;
	foreach(lc, htable_hbase_tables_among_inheritors(relid))
	{
		if (!has_own_index(lfirst_oid(lc), stmt->idxname))
			ereport(NOTICE, (errmsg("foreign partition \"%s\" does not get the index", get_rel_name(lfirst_oid(lc))),
							 errhint("If it has the option \"exclusive\", create an index on the partition itself.")));
	}
}

/* Function of the event trigger.  It sees a command on own indexes only if this very call has loaded the library. */
Datum
htable_check_index_command(PG_FUNCTION_ARGS)
{
	HtableIndexCommand command;
	const Node *stmt;

	if (!CALLED_AS_EVENT_TRIGGER(fcinfo))
		ereport(ERROR,
				(errcode(ERRCODE_E_R_I_E_EVENT_TRIGGER_PROTOCOL_VIOLATED),
				 errmsg("%s can only be called by an event trigger", "htable_check_index_command()")));
	stmt = ((const EventTriggerData *) fcinfo->context)->parsetree;
	command = parse_command(stmt);
	if (IsA(stmt, IndexStmt) && command.tag == NULL)
		notice_skipped_partitions((const IndexStmt *) stmt);
	else if (IsA(stmt, IndexStmt))
	{
		htable_check_caller_owns_table(command.relid);
		require_exclusive_table(command.relid, (const IndexStmt *) stmt);
	}
	if (command.tag != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change the indexes of a foreign table before the library \"htable_fdw\" is loaded"),
				 errhint("Repeat the statement in this session, or add \"htable_fdw\" to "
						 "\"session_preload_libraries\".")));
	PG_RETURN_NULL();
}
