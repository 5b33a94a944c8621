/*
 * upsert_columns.c
 *		The columns that an upsert writes, and those that it keeps.
 *
 * An upsert keeps the cell of a column that the statement does not name, unless a default or a trigger gives it
 * a value.  PostgreSQL sees NULL there, so what is computed from such a column is right only if the stored row is
 * NULL there too, as a new row is.  A row with a timestamp also writes that NULL, or the value of an older row
 * that arrives later would show through.
 *
 * A packed cell is written whole, so its other columns are copied from the stored row, and COMMIT checks that it is
 * unchanged.  A bulk load reads no rows, and so must find no such cell.
 */
#include "insert_common.h"
#include "fdw/read/source/row_marks.h"

#include "access/sysattr.h"
#include "executor/executor.h"
#include "lib/qunique.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/partcache.h"

/*
 * The input columns of one constraint or generation expression.  If an upsert writes any of them, the others that it
 * leaves unchanged must be NULL in HBase.
 */
typedef struct ExprInputColumns
{
	Bitmapset  *unwritten_attnos;		/* attribute numbers of the columns that the statement does not name */
	bool		needs_all;		/* The statement names another column of the group, or uses the generated value. */
	AttrNumber	generated;		/* stored generated column, left unchanged if its inputs are; or 0 */
} ExprInputColumns;

Bitmapset *
htable_add_columns_read_by_expr(const HtableModify *modify, Node *expr, Bitmapset *attnos)
{
	Relation	rel = modify->relinfo->ri_RelationDesc;
	Bitmapset  *read = NULL;
	List	   *vars = pull_var_clause(expr, PVC_RECURSE_PLACEHOLDERS);

	foreach_node(Var, var, vars)
	{
		if (var->varattno >= 0)
			read = bms_add_member(read, var->varattno);
	}
	for (int i = 0; i < modify->mapping->natts; i++)
	{
		const HtableColumn *column = modify->mapping->columns[i];

		if (!bms_is_member(i + 1, read) && !bms_is_member(InvalidAttrNumber, read))
			continue;
		if (TupleDescAttr(RelationGetDescr(rel), i)->attgenerated != '\0')
			attnos = htable_add_columns_read_by_expr(modify, build_column_default(rel, i + 1), attnos);
		else if (column != NULL && (column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_MAP))
			attnos = bms_add_member(attnos, i + 1);
	}
	return attnos;
}

Bitmapset *
htable_upsert_named_columns(const HtableModify *modify)
{
	Bitmapset  *inserted = ExecGetInsertedCols(modify->relinfo, modify->estate);
	TupleDesc	desc = RelationGetDescr(modify->relinfo->ri_RelationDesc);
	Bitmapset  *named = NULL;

	for (int i = 1; i <= desc->natts; i++)
	{
		if (bms_is_member(i - FirstLowInvalidHeapAttributeNumber, inserted) ||
			TupleDescAttr(desc, i - 1)->attgenerated != '\0')
			named = bms_add_member(named, i);
	}
	return named;
}

bool
htable_conflict_is_merge(const ModifyTableState *state)
{
	return state->canSetTag && state->ps.state->es_plannedstmt->commandType == CMD_MERGE;
}

Bitmapset *
htable_conflict_set_columns(const HtableModify *modify, const ModifyTable *plan)
{
	Oid			top = exec_rt_fetch(linitial_int(plan->resultRelations), modify->estate)->relid;
	Bitmapset  *offsets = NULL;

	foreach_int(attnum, plan->onConflictCols)
		offsets = bms_add_member(offsets, attnum - FirstLowInvalidHeapAttributeNumber);
	return htable_target_translate(offsets, top, modify->mapping->relid, modify->mapping->natts, NULL);
}

/* Refuses RETURNING of a column that the upsert does not name: it keeps its stored value, which is unknown. */
static void
refuse_returning_unwritten(const HtableModify *modify, Bitmapset *named, List *returning)
{
	for (int i = 0; i < modify->mapping->natts; i++)
	{
		const HtableColumn *column = modify->mapping->columns[i];

		if (column == NULL || (column->kind != HTABLE_COLUMN_CELL && column->kind != HTABLE_COLUMN_MAP))
			continue;
		if (!bms_is_member(column->attnum, named) && htable_returns_column(returning, column->attnum))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("RETURNING cannot show column \"%s\" of foreign table \"%s\"",
							column->name, modify->mapping->relname),
					 errdetail("With \"insert_mode\" \"upsert\" a column that the statement does not "
							   "name keeps what it has."),
					 errhint("Name the column in the statement, or leave it out of RETURNING.")));
	}
}

static void
add_expr_input_column_group(HtableModify *modify, Node *expr, Bitmapset *named, ExprInputColumns group)
{
	Bitmapset  *inputs = htable_add_columns_read_by_expr(modify, expr, NULL);

	group.unwritten_attnos = bms_difference(inputs, named);
	group.needs_all |= bms_overlap(inputs, named);
	if (!bms_is_empty(group.unwritten_attnos))
		modify->insert->column_groups = lappend(modify->insert->column_groups,
												memcpy(palloc(sizeof(group)), &group, sizeof(group)));
}

static void
add_constraint_column_groups(HtableModify *modify, List *conditions, Bitmapset *named)
{
	foreach_ptr(Node, condition, conditions)
		add_expr_input_column_group(modify, condition, named, (ExprInputColumns) {0});
}

/* Sets HtableInsert.unnamed_elements, or raises 0A000 if their values could not be kept. */
static void
find_unnamed_elements(HtableModify *modify, const Bitmapset *named)
{
	const HtableMapping *mapping = modify->mapping;
	bool		has_plain_rows = mapping->options->shape == HTABLE_SHAPE_ROW && mapping->timestamp == NULL &&
		mapping->row_ttl == 0;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || column->element == 0 || bms_is_member(i + 1, named))
			continue;
		if (!htable_column_is_packed(column) || modify->mode == HTABLE_WRITE_THROUGH || !has_plain_rows)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("the statement must name column \"%s\" of foreign table \"%s\"",
							column->name, mapping->relname),
					 errdetail("With \"insert_mode\" \"upsert\" other columns stay, but %s in one cell.",
							   htable_column_is_packed(column) ? "the packed columns are written together" :
							   "Phoenix keeps all of the family")));
		modify->insert->unnamed_elements = bms_add_member(modify->insert->unnamed_elements, i + 1);
	}
}

void
htable_upsert_check_columns(HtableModify *modify, const ModifyTable *plan, Bitmapset *named, List *returning)
{
	Relation	rel = modify->relinfo->ri_RelationDesc;
	TupleDesc	desc = RelationGetDescr(rel);
	List	   *check_options = modify->relinfo->ri_WithCheckOptions;
	int			nchecks = desc->constr != NULL ? desc->constr->num_check : 0;

	refuse_returning_unwritten(modify, named, returning);
	find_unnamed_elements(modify, named);
	add_constraint_column_groups(modify, RelationGetPartitionQual(rel), named);
	/* PostgreSQL has translated the check options for a partition, but sets those of the target relation only later. */
	if (check_options == NIL && plan != NULL && plan->operation == CMD_INSERT && plan->withCheckOptionLists != NIL)
		check_options = linitial(plan->withCheckOptionLists);
	foreach_node(WithCheckOption, option, check_options)
		add_constraint_column_groups(modify, (List *) option->qual, named);
	for (int i = 0; i < nchecks; i++)
	{
		if (compat_check_is_enforced(&desc->constr->check[i]))
			add_constraint_column_groups(modify, make_ands_implicit(stringToNode(desc->constr->check[i].ccbin)), named);
	}
	for (int i = 1; i <= desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i - 1);
		const HtableColumn *column = htable_mapping_column(modify->mapping, i);

		if (att->attgenerated == '\0' || (column == NULL && !att->attnotnull))
			continue;
		add_expr_input_column_group(modify, build_column_default(rel, i), named, (ExprInputColumns) {
			.needs_all = column != NULL && (column->kind == HTABLE_COLUMN_MAP || htable_returns_column(returning, i)),
			.generated = column != NULL ? i : 0
		});
	}
}

/* Returns whether RETURNING, a constraint, a policy or a generated column reads a column of the written row. */
static bool
written_row_is_read_at(const HtableModify *modify, AttrNumber attnum, List *returning)
{
	const TupleConstr *constraints = RelationGetDescr(modify->relinfo->ri_RelationDesc)->constr;
	List	   *exprs = list_copy(returning);

	foreach_node(WithCheckOption, option, modify->relinfo->ri_WithCheckOptions)
		exprs = lappend(exprs, option->qual);
	if (constraints != NULL)
	{
		for (int i = 0; i < constraints->num_check; i++)
			exprs = lappend(exprs, stringToNode(constraints->check[i].ccbin));
		for (int i = 0; i < constraints->num_defval; i++)
			exprs = lappend(exprs, stringToNode(constraints->defval[i].adbin));
	}
	return htable_returns_column(exprs, attnum);
}

void
htable_refuse_stale_records(const HtableModify *modify, const Bitmapset *written, List *returning)
{
	const HtableMapping *mapping = modify->mapping;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *record = mapping->columns[i];

		if (record == NULL || record->codec == NULL || !htable_encoding_is_record(record->codec->encoding))
			continue;
		for (int j = 0; j < mapping->natts; j++)
		{
			const HtableColumn *other = mapping->columns[j];

			if (j == i || other == NULL || !bms_is_member(j + 1, written) || other->kind != record->kind)
				continue;
			if (rc_bytes_equal(other->family, record->family) && rc_bytes_equal(other->qualifier, record->qualifier) &&
				written_row_is_read_at(modify, record->attnum, returning))
				ereport(ERROR,
						(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						 errmsg("cannot write column \"%s\", whose cell is the record in column \"%s\"",
								other->name, record->name),
						 errdetail("RETURNING, a constraint, a policy or a generated column would see the old record."),
						 errhint("Write the cell through a foreign table that does not declare the record.")));
		}
	}
}

Bitmapset *
htable_upsert_assumed_nulls(const HtableModify *modify, TupleTableSlot *slot, Bitmapset **kept_elements)
{
	const HtableColumn *time = modify->mapping->timestamp;
	Bitmapset  *assumed = NULL;
	bool		is_timed;

	slot_getallattrs(slot);
	is_timed = time != NULL && !slot->tts_isnull[time->attnum - 1];
	/* A row without a timestamp becomes a new version, so it has no stored cells. */
	if (modify->mapping->options->shape != HTABLE_SHAPE_ROW && !is_timed)
		return NULL;
	foreach_ptr(const ExprInputColumns, group, modify->insert->column_groups)
	{
		bool		writes = group->needs_all || (group->generated > 0 && !slot->tts_isnull[group->generated - 1]);

		for (int attnum = -1; (attnum = bms_next_member(group->unwritten_attnos, attnum)) >= 0;)
			writes |= !slot->tts_isnull[attnum - 1];
		if (writes)
		{
			for (int attnum = -1; (attnum = bms_next_member(group->unwritten_attnos, attnum)) >= 0;)
			{
				if (!slot->tts_isnull[attnum - 1])
					continue;
				assumed = bms_add_member(assumed, attnum);
				modify->insert->verifies_assumed_nulls |= modify->mode != HTABLE_WRITE_BULK ||
					htable_mapping_column(modify->mapping, attnum)->kind == HTABLE_COLUMN_MAP;
			}
		}
		htable_encoder_set_cleared(modify->insert->encoder, group->generated, writes);
		if (!writes && group->generated > 0 && htable_mapping_column(modify->mapping, group->generated)->element > 0)
			*kept_elements = bms_add_member(*kept_elements, group->generated);
	}
	for (int attnum = -1; (attnum = bms_next_member(modify->insert->unnamed_elements, attnum)) >= 0;)
	{
		if (slot->tts_isnull[attnum - 1])
			*kept_elements = bms_add_member(*kept_elements, attnum);
	}
	if (modify->mode == HTABLE_WRITE_BULK)
		assumed = bms_add_members(assumed, *kept_elements);
	else
		modify->insert->verifies_assumed_nulls |= *kept_elements != NULL;
	if (modify->mapping->options->shape != HTABLE_SHAPE_ROW)
		return assumed;
	foreach_ptr(const ExprInputColumns, group, modify->insert->column_groups)
	{
		for (int attnum = -1; (attnum = bms_next_member(group->unwritten_attnos, attnum)) >= 0;)
			htable_encoder_set_cleared(modify->insert->encoder, attnum, is_timed && bms_is_member(attnum, assumed) &&
									   htable_mapping_column(modify->mapping, attnum)->missing.data == NULL);
	}
	return assumed;
}

void
htable_upsert_refuse_stored_value(const HtableModify *modify, const HtableRow *row, const HtableColumn *kept)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("the statement must name column \"%s\" of foreign table \"%s\"",
					kept->name, modify->mapping->relname),
			 errdetail("An upsert would keep its value for key %s, which a constraint, "
					   "policy or generated column needs.",
					   htable_key_show(modify->mapping, row->key)),
			 errhint("Name the column, or use UPDATE.")));
}

/* Does the cell give the column a value?  A malformed one may. */
static bool
cell_has_value(const HtableColumn *column, const rc_cell *cell)
{
	rc_bytes	value = cell->value.len > 0 ? cell->value : htable_text_bytes("");

	return !htable_take_value_of_column(column, &value) ||
		(value.data != NULL && !htable_codec_is_null(column->codec, value));
}

static void
complete_packed_cells(const HtableMapping *mapping, HtableRow *row, const rc_row *stored)
{
	const Bitmapset *columns = htable_with_columns_of_same_cells(mapping, row->kept_elements);

	for (int attnum = -1; (attnum = bms_next_member(columns, attnum)) >= 0;)
	{
		const HtableColumn *column = htable_mapping_column(mapping, attnum);
		const rc_cell *old;
		rc_cell    *new;

		if (htable_column_repeats_cell(column))
			continue;
		old = rc_net_find_stored(stored, column->family, column->qualifier);
		if (old == NULL)
			continue;
		new = &row->cells[htable_row_find(row, column->family, column->qualifier)];
		new->value = htable_packed_cell_complete(mapping, column, row, new->value, old);
		htable_check_cell_size(mapping->table_name, mapping, row->key, new->family, new->qualifier, new->value.len);
	}
}

void
htable_upsert_check_stored_nulls(const HtableModify *modify, HtableRow *row, const rc_row *stored)
{
	int64		since = 0;
	Bitmapset  *read = bms_union(row->assumed_nulls, row->kept_elements);
	HtableCompared *compared = palloc(sizeof(HtableCompared) * bms_num_members(read));
	rc_net_scope *scopes = palloc(sizeof(rc_net_scope) * bms_num_members(row->assumed_nulls));
	rc_netrow  *assumed = row->assumed = palloc(sizeof(rc_netrow));

	if (modify->mapping->row_ttl > 0)
		since = Max(htable_row_now(PG_INT64_MAX) - modify->mapping->row_ttl, 0);
	*assumed = (rc_netrow) {.compared = compared,.scopes = scopes};
	for (int attnum = -1; (attnum = bms_next_member(read, attnum)) >= 0;)
	{
		const HtableColumn *column = htable_mapping_column(modify->mapping, attnum);
		const rc_cell *cell = rc_net_find_stored(stored, column->family, column->qualifier);
		bool		violates_assumption;

		if (column->kind == HTABLE_COLUMN_MAP)
		{
			scopes[assumed->nscopes++] = htable_map_scope(column, stored->cells, (int) stored->ncells, since);
			violates_assumption = scopes[assumed->nscopes - 1].nknown > 0;
		}
		else
		{
			compared[assumed->ncompared++] = (HtableCompared) {
				column->family, column->qualifier, cell != NULL ? cell->value : (rc_bytes) {NULL, 0}, since
			};
			violates_assumption = cell != NULL && bms_is_member(attnum, row->assumed_nulls) &&
				cell_has_value(column, cell);
		}
		if (violates_assumption)
			htable_upsert_refuse_stored_value(modify, row, column);
	}
	complete_packed_cells(modify->mapping, row, stored);
	qsort(compared, assumed->ncompared, sizeof(HtableCompared), htable_column_order);
	assumed->ncompared = qunique(compared, assumed->ncompared, sizeof(HtableCompared), htable_column_order);
}

/* As in ExecUpdateLockMode, a key column in SET takes the stronger lock, whatever value it is set to. */
int
htable_conflict_lock_modes(const HtableModify *modify, const ModifyTable *plan)
{
	const HtableMapping *mapping = modify->mapping;
	const Bitmapset *assigned_attnos = htable_conflict_set_columns(modify, plan);

	if (plan->onConflictAction != ONCONFLICT_UPDATE)
		return HTABLE_LOCKS_OF_INSERT | modify->insert->select_lock_mode;
	for (int i = 0; i < mapping->nkeys; i++)
	{
		if (bms_is_member(mapping->keys[i].column->attnum, assigned_attnos))
			return HTABLE_LOCKS_OF_DELETE;
	}
	return HTABLE_LOCKS_OF_UPDATE;
}
