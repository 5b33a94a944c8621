/*
 * alter_parent_key.c
 *		ALTER TABLE on the primary key of htable_add_parent, which only shows the row key.
 *
 * PostgreSQL refuses to change that key, but its errors speak of partitions that the application has never made.  The
 * errors here replace them, and keep their SQLSTATEs.  For a new type, convert/parent_table.c lifts the key.
 */
#include "alter.h"

#include "access/sysattr.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_constraint.h"
#include "commands/tablecmds.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

/* Returns the names of the row key's columns as String nodes. */
static List *
row_key_columns(Oid partition)
{
	const HtableMapping *mapping = htable_mapping_make(partition);
	List	   *names = NIL;

	for (int i = 0; i < mapping->nkeys; i++)
		names = lappend(names, makeString(pstrdup(mapping->keys[i].column->name)));
	return names;
}

static bool
has_partition_key(Oid parent, List *names)
{
	const List *key = htable_query(parent, "SELECT attname FROM pg_partitioned_table JOIN pg_attribute "
								   "ON attrelid = partrelid AND attnum = partattrs[0] WHERE partrelid = $1");

	return key != NIL && list_member(names, makeString(linitial(key)));
}

bool
htable_retypes_key(const AlterTableStmt *stmt, Oid parent)
{
	const Bitmapset *primary_key = get_primary_key_attnos(parent, true, &(Oid) {InvalidOid});
	bool		retypes = false;
	bool		may_need_key = false;

	foreach_ptr(const AlterTableCmd, command, stmt->cmds)
	{
		bool		is_key = (command->subtype == AT_AlterColumnType || command->subtype == AT_DropNotNull) &&
			(has_partition_key(parent, list_make1(makeString(command->name))) ||
			 bms_is_member(get_attnum(parent, command->name) - FirstLowInvalidHeapAttributeNumber, primary_key));

		if (command->subtype == AT_AlterColumnType)
			retypes |= is_key;
		else if (command->subtype == AT_DropNotNull)
			may_need_key |= is_key;
		else
			may_need_key |= command->subtype != AT_ColumnDefault && command->subtype != AT_SetNotNull;
	}
	if (retypes && may_need_key)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_TABLE_DEFINITION),
				 errmsg("cannot change the type of a key column of table \"%s\"", stmt->relation->relname),
				 errdetail("The statement also drops NOT NULL from the key, or changes more than types, "
						   "defaults and NOT NULL."),
				 errhint("Change the type in a statement of its own.")));
	return retypes;
}

/* PostgreSQL accepts the key with ONLY, which must not affect other subcommands. */
static void
add_primary_key(AlterTableStmt *stmt, Oid parent, List *columns)
{
	List	   *row_key = row_key_columns(get_default_partition_oid(parent));
	bool		is_row_key = list_length(columns) == list_length(row_key) && list_difference(row_key, columns) == NIL;

	if (is_row_key && list_length(stmt->cmds) == 1)
		stmt->relation->inh = false;
	else
		ereport(ERROR,
				(errcode(has_partition_key(parent, columns) ? ERRCODE_WRONG_OBJECT_TYPE :
						 ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot add this primary key to table \"%s\"", get_rel_name(parent)),
				 errdetail("Its rows are in HBase, where their row key is the only possible primary key."),
				 errhint("Add the row key's columns as the primary key in a statement of their own. For another key, "
						 "copy the rows into a new table.")));
}

Oid
htable_parent_altered_by(AlterTableStmt *stmt)
{
	Oid			parent = RangeVarGetRelid(stmt->relation, NoLock, true);

	if (get_rel_relkind(parent) != RELKIND_PARTITIONED_TABLE)
		return InvalidOid;
	if (IsBinaryUpgrade || htable_dump_is_being_restored() || InSecurityRestrictedOperation())
		return InvalidOid;
	if (htable_added_parent(get_default_partition_oid(parent)) != parent)
		return InvalidOid;
	return AlterTableLookupRelation(stmt, AccessShareLock) == parent ? parent : InvalidOid;
}

/* Does the subcommand add a primary key that lists its columns, and is not deferrable? */
static bool
adds_plain_primary_key(const AlterTableCmd *command)
{
	const Constraint *added;

	if (command->subtype != AT_AddConstraint)
		return false;
	added = castNode(Constraint, command->def);
	return added->contype == CONSTR_PRIMARY && added->keys != NIL && !added->deferrable;
}

void
htable_migrate_check_key_of_parent(AlterTableStmt *stmt)
{
	Oid			parent = htable_parent_altered_by(stmt);
	Oid			constraint;

	if (!OidIsValid(parent))
		return;
	(void) get_primary_key_attnos(parent, true, &constraint);
	foreach_ptr(const AlterTableCmd, command, stmt->cmds)
	{
		if (command->subtype == AT_DropConstraint && OidIsValid(constraint) &&
			get_relation_constraint_oid(parent, command->name, true) == constraint)
		{
			ereport(WARNING,
					(errmsg("table \"%s\" keeps its row key, which stays unique", get_rel_name(parent)),
					 errdetail("A new primary key must have the same columns.")));
			constraint = InvalidOid;
		}
		else if (adds_plain_primary_key(command) && stmt->relation->inh && !OidIsValid(constraint))
			add_primary_key(stmt, parent, castNode(Constraint, command->def)->keys);
	}
}
