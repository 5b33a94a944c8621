/*
 * upsert_columns.c
 *		The columns that an upsert writes, and those that it keeps.
 *
 * An upsert keeps the cell of a column that the statement does not name, unless a default or a trigger gives it
 * a value.  PostgreSQL sees NULL there, so nothing that is computed from such a column may count.
 */
#include "insert_common.h"

#include "access/sysattr.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "rewrite/rewriteHandler.h"
#include "utils/partcache.h"

/* Columns that a constraint or a generation expression connects.  An upsert must write all of them, or none. */
typedef struct ColumnGroup
{
	const char *owner;			/* the constraint or generated column, for messages */
	Bitmapset  *unnamed;		/* attribute numbers of the columns that the statement does not name */
	bool		has_named;
} ColumnGroup;

/* Adds the columns with cells that an expression of the relation reads, also through virtual columns. */
static Bitmapset *
add_inputs(const HtableModify *modify, Node *expr, Bitmapset *attnos)
{
	Relation	rel = modify->relinfo->ri_RelationDesc;
	List	   *exprs = list_make1(expr);

	for (int i = 0; i < modify->mapping->natts; i++)
	{
		const HtableColumn *column = modify->mapping->columns[i];

		if (!htable_returns_column(exprs, i + 1))
			continue;
		if (compat_attribute_is_virtual(TupleDescAttr(RelationGetDescr(rel), i)))
			attnos = add_inputs(modify, build_column_default(rel, i + 1), attnos);
		else if (column != NULL && (column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_MAP))
			attnos = bms_add_member(attnos, i + 1);
	}
	return attnos;
}

Bitmapset *
htable_upsert_named_columns(const HtableModify *modify)
{
	Bitmapset  *inserted = ExecGetInsertedCols(modify->relinfo, modify->estate);
	Relation	rel = modify->relinfo->ri_RelationDesc;
	TupleDesc	desc = RelationGetDescr(rel);
	Bitmapset  *named = NULL;
	Bitmapset  *omitted = NULL;

	for (int i = 1; i <= desc->natts; i++)
	{
		if (bms_is_member(i - FirstLowInvalidHeapAttributeNumber, inserted))
			named = bms_add_member(named, i);
		else if (!TupleDescAttr(desc, i - 1)->atthasdef)
			omitted = bms_add_member(omitted, i);
	}
	for (int i = 1; i <= desc->natts; i++)
	{
		Bitmapset  *inputs;

		if (TupleDescAttr(desc, i - 1)->attgenerated == '\0')
			continue;
		inputs = add_inputs(modify, build_column_default(rel, i), NULL);
		named = inputs != NULL && bms_is_subset(inputs, omitted) ? bms_del_member(named, i) : bms_add_member(named, i);
	}
	return named;
}

/* An upsert leaves columns alone that it does not name: nobody knows what is in them. */
static void
check_returning(const HtableModify *modify, Bitmapset *named, List *returning)
{
	for (int i = 0; i < modify->mapping->natts; i++)
	{
		const HtableColumn *column = modify->mapping->columns[i];

		if (column != NULL &&
			(column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_MAP) &&
			!bms_is_member(column->attnum, named) &&
			htable_returns_column(returning, column->attnum))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("RETURNING cannot show column \"%s\" of foreign table \"%s\"",
							column->name, modify->mapping->relname),
					 errdetail("With \"insert_mode\" \"upsert\" a column that the statement does not name keeps what it has."),
					 errhint("Name the column in the statement, or leave it out of RETURNING.")));
	}
}

static void
add_group(HtableModify *modify, const char *owner, Bitmapset *attnos, Bitmapset *named)
{
	ColumnGroup *group;

	if (bms_membership(attnos) != BMS_MULTIPLE || bms_is_subset(attnos, named))
		return;
	group = palloc(sizeof(ColumnGroup));
	*group = (ColumnGroup) {owner, bms_difference(attnos, named), bms_overlap(attnos, named)};
	modify->insert->column_groups = lappend(modify->insert->column_groups, group);
}

static void
add_constraint(HtableModify *modify, const char *owner, List *conditions, Bitmapset *named)
{
	ListCell   *lc;

	foreach(lc, conditions)
		add_group(modify, owner, add_inputs(modify, lfirst(lc), NULL), named);
}

void
htable_upsert_check_columns(HtableModify *modify, Bitmapset *named, List *returning)
{
	Relation	rel = modify->relinfo->ri_RelationDesc;
	TupleDesc	desc = RelationGetDescr(rel);

	check_returning(modify, named, returning);
	htable_singlecell_check_upsert(modify->mapping, named);
	add_constraint(modify, "The partition constraint", RelationGetPartitionQual(rel), named);
	for (int i = 0; desc->constr != NULL && i < desc->constr->num_check; i++)
		add_constraint(modify, psprintf("Check constraint \"%s\"", desc->constr->check[i].ccname),
					   make_ands_implicit(stringToNode(desc->constr->check[i].ccbin)), named);
	for (int i = 1; i <= desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i - 1);
		bool		is_stored = att->attgenerated == ATTRIBUTE_GENERATED_STORED;

		if (is_stored || (compat_attribute_is_virtual(att) && att->attnotnull))
			add_group(modify, psprintf("Generated column \"%s\"", NameStr(att->attname)),
					  add_inputs(modify, build_column_default(rel, i), is_stored ? bms_make_singleton(i) : NULL), named);
	}
}

void
htable_upsert_check_groups(const HtableModify *modify, const TupleTableSlot *slot)
{
	ListCell   *lc;

	foreach(lc, modify->insert->column_groups)
	{
		const ColumnGroup *group = lfirst(lc);
		const HtableColumn *kept = NULL;
		bool		writes = group->has_named;

		for (int attnum = -1; (attnum = bms_next_member(group->unnamed, attnum)) >= 0;)
		{
			if (!slot->tts_isnull[attnum - 1])
				writes = true;
			else if (kept == NULL)
				kept = modify->mapping->columns[attnum - 1];
		}
		if (writes && kept != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("the statement must name column \"%s\" of foreign table \"%s\"", kept->name, modify->mapping->relname),
					 errdetail("%s needs its value, but an upsert does not read the columns that it keeps.", group->owner),
					 errhint("Name the column, or use UPDATE.")));
	}
}
