/*
 * alter_using.c
 *		ALTER COLUMN TYPE with USING, which PostgreSQL refuses if a foreign table is affected.
 *
 * Django adds "USING column::type" to every change of a base type.  If that cast is allowed in assignments, the
 * statement without the clause gives the same values, or fails where the explicit cast would truncate.  So the clause
 * is removed before PostgreSQL sees it.  standard_ProcessUtility has copied the statement if it is cached.
 */
#include "alter.h"

#include "commands/tablecmds.h"
#include "parser/parse_coerce.h"
#include "parser/parse_type.h"
#include "utils/lsyscache.h"

static bool
is_reference_to_column(const Node *node, const char *name)
{
	return IsA(node, ColumnRef) && equal(((const ColumnRef *) node)->fields, list_make1(makeString(pstrdup(name))));
}

/* Is the USING clause only the column itself, or its cast to the new type, and is that cast allowed in assignments? */
static bool
using_is_only_assignment_cast(const AlterTableCmd *command, Oid old_type)
{
	const ColumnDef *definition = castNode(ColumnDef, command->def);
	Node	   *operand = definition->raw_default;
	Oid			type;
	int32		typmod;

	typenameTypeIdAndMod(NULL, definition->typeName, &type, &typmod);
	if (IsA(operand, TypeCast))
	{
		Oid			cast_type;
		int32		cast_typmod;

		typenameTypeIdAndMod(NULL, ((TypeCast *) operand)->typeName, &cast_type, &cast_typmod);
		if (cast_type != type || (cast_typmod != typmod && cast_typmod >= 0))
			return false;
		operand = ((TypeCast *) operand)->arg;
	}
	return is_reference_to_column(operand, command->name) && can_coerce_type(1, &old_type, &type, COERCION_ASSIGNMENT);
}

static void
remove_or_refuse_using_clause(AlterTableStmt *stmt, AlterTableCmd *command)
{
	Oid			relid = AlterTableLookupRelation(stmt, AccessExclusiveLock);
	AttrNumber	attnum = get_attnum(relid, command->name);
	List	   *tables = attnum > 0 ? htable_hbase_tables_among_inheritors(relid) : NIL;

	if (tables == NIL)
		return;

	/* Refuse USING if the statement only changes how the stored bytes are read, since the cast would not be applied. */
	if (htable_statement_sets_any_option(stmt) ||
		(stmt->objtype == OBJECT_FOREIGN_TABLE && !htable_table_was_moved_to_hbase(relid)) ||
		!using_is_only_assignment_cast(command, get_atttype(relid, attnum)))
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("cannot apply USING to column \"%s\" of foreign table \"%s\"",
						command->name, get_rel_name(linitial_oid(tables))),
				 errdetail("USING may only be the column's assignment cast, in an ALTER TABLE that sets no options."),
				 errhint("Add a column of the new type, fill it with UPDATE, drop the old column, "
						 "and rename the new one. %s",
						 htable_migrate_refusal_hint(linitial_oid(tables), "Or leave out USING."))));
	castNode(ColumnDef, command->def)->raw_default = NULL;
}

void
htable_migrate_remove_using_clauses(AlterTableStmt *stmt)
{
	foreach_ptr(AlterTableCmd, command, stmt->cmds)
	{
		if (command->subtype == AT_AlterColumnType && castNode(ColumnDef, command->def)->raw_default != NULL)
			remove_or_refuse_using_clause(stmt, command);
	}
}
