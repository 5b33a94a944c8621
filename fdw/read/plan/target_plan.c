/*
 * target_plan.c
 *		What an UPDATE or DELETE needs of the rows it changes.
 *
 * What SELECT ... FOR UPDATE and the like need is all columns: the transaction relies on
 * the whole row.  FOR KEY SHARE relies only on the row's existence.
 *
 * A row that somebody changed since it was read must not be changed by what was
 * read: columns whose values the statement reads are compared again, as bytes,
 * when the row is changed.  They are looked for in the whole query, since the
 * scan itself is asked for the whole row.
 */
#include "plan.h"
#include "fdw/read/source/index.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "optimizer/appendinfo.h"
#include "optimizer/optimizer.h"
#include "optimizer/prep.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"

/* ---- junk columns ---- */

/* The row's place in the store; and of a DELETE the row, where it is to be returned. */
void
htableAddForeignUpdateTargets(PlannerInfo *root, Index rti, RangeTblEntry *rte, Relation rel)
{
	Var		   *place = makeVar(rti, SelfItemPointerAttributeNumber, TIDOID, -1, InvalidOid, 0);

	add_row_identity_var(root, place, rti, "ctid");
	if (root->parse->commandType == CMD_DELETE && root->parse->returningList != NIL)
		add_row_identity_var(root,
							 makeVar(rti, InvalidAttrNumber, RECORDOID, -1, InvalidOid, 0),
							 rti, "wholerow");
}

/* ---- what the statement reads ---- */

Bitmapset *
htable_target_translate(Bitmapset *offsets, Oid top, Oid relid, int natts, Bitmapset *attnos)
{
	int			member = -1;

	while ((member = bms_next_member(offsets, member)) >= 0)
	{
		AttrNumber	attno = member + FirstLowInvalidHeapAttributeNumber;

		if (attno == 0)
			attnos = bms_add_range(attnos, 1, Max(natts, 1));
		else if (attno > 0)
			attnos = bms_add_member(attnos, top == relid ? attno :
									get_attnum(relid, get_attname(top, attno, false)));
	}
	return attnos;
}

List *
htable_columns_set_from_themselves(const List *entries, const List *attnos, Index top, Oid top_relid, Oid relid)
{
	List	   *found = NIL;

	for (int i = 0; i < list_length(attnos); i++)
	{
		AttrNumber	attno = list_nth_int(attnos, i);
		Bitmapset  *read = NULL;

		pull_varattnos((Node *) list_nth_node(TargetEntry, entries, i)->expr, top, &read);
		if (bms_is_member(attno - FirstLowInvalidHeapAttributeNumber, read))
			found = lappend_int(found, get_attnum(relid, get_attname(top_relid, attno, false)));
	}
	return found;
}

/* The expressions that the statement makes of its rows. */
static List *
target_expressions(PlannerInfo *root)
{
	List	   *targets = NIL;
	ListCell   *lc;

	foreach(lc, root->processed_tlist)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);

		/* core's own wish for whole rows and their places */
		if (!tle->resjunk || !IsA(tle->expr, Var) || ((Var *) tle->expr)->varattno > 0)
			targets = lappend(targets, tle->expr);
	}
	return targets;
}

static Bitmapset *
words_except_returning(PlannerInfo *root, Index top)
{
	Query	   *query = root->parse;
	Bitmapset  *offsets = NULL;
	ListCell   *lc;

	pull_varattnos((Node *) query->jointree, top, &offsets);
	foreach(lc, query->withCheckOptions)
		pull_varattnos(lfirst_node(WithCheckOption, lc)->qual, top, &offsets);
	pull_varattnos((Node *) target_expressions(root), top, &offsets);
	return offsets;
}

Bitmapset *
htable_target_words(PlannerInfo *root, Index top)
{
	Bitmapset  *offsets = words_except_returning(root, top);

	pull_varattnos((Node *) root->parse->returningList, top, &offsets);
	return offsets;
}

/* Columns that decide on the relation's rows: conditions of views are among them. */
static Bitmapset *
read_by_clauses(PlannerInfo *root, Index rti)
{
	RelOptInfo *rel = find_base_rel(root, rti);
	Bitmapset  *offsets = NULL;
	ListCell   *lc;

	foreach(lc, rel->baserestrictinfo)
		pull_varattnos((Node *) lfirst_node(RestrictInfo, lc)->clause, rti, &offsets);
	foreach(lc, rel->joininfo)
		pull_varattnos((Node *) lfirst_node(RestrictInfo, lc)->clause, rti, &offsets);
	return offsets;
}

/* Columns that LATERAL subqueries read.  The planner makes such subqueries of correlated IN clauses. */
static Bitmapset *
read_laterally(PlannerInfo *root, Index top)
{
	Bitmapset  *offsets = NULL;

	for (int i = 1; i < root->simple_rel_array_size; i++)
	{
		if (root->simple_rel_array[i] != NULL)
			pull_varattnos((Node *) root->simple_rel_array[i]->lateral_vars, top, &offsets);
	}
	return offsets;
}

/* The columns of an expression of the relation, if it has one of those that are written. */
static Bitmapset *
read_along(Node *expr, Bitmapset *written, Oid relid, int natts, Bitmapset *attnos)
{
	Bitmapset  *offsets = NULL;
	Bitmapset  *found;

	pull_varattnos(expr, 1, &offsets);
	found = htable_target_translate(offsets, relid, relid, natts, NULL);
	return bms_overlap(found, written) ? bms_add_members(attnos, found) : attnos;
}

/* Columns that CHECK constraints and generated columns read besides those that are written. */
static Bitmapset *
read_by_constraints(Relation rel, Bitmapset *written, Bitmapset *attnos)
{
	TupleDesc	desc = RelationGetDescr(rel);
	TupleConstr *constr = desc->constr;

	if (constr == NULL)
		return attnos;
	for (int i = 0; i < constr->num_check; i++)
		attnos = read_along(stringToNode(constr->check[i].ccbin), written,
							RelationGetRelid(rel), desc->natts, attnos);
	for (int i = 0; i < constr->num_defval; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, constr->defval[i].adnum - 1);
		bool		is_checked = compat_attribute_is_virtual(att) && bms_is_member(att->attnum, attnos);

		/* A virtual column matters only to its NOT NULL, and to a CHECK, which reads all that it is made of. */
		if (att->attgenerated != '\0' && (!compat_attribute_is_virtual(att) || att->attnotnull || is_checked))
			attnos = read_along(stringToNode(constr->defval[i].adbin), is_checked ? bms_add_range(NULL, 1, desc->natts) : written,
								RelationGetRelid(rel), desc->natts, attnos);
	}
	return attnos;
}

/* Columns that an UPDATE names. */
static Bitmapset *
named_columns(PlannerInfo *root, Relation rel, Oid top)
{
	Bitmapset  *offsets = NULL;
	ListCell   *lc;

	foreach(lc, root->update_colnos)
		offsets = bms_add_member(offsets, lfirst_int(lc) - FirstLowInvalidHeapAttributeNumber);
	return htable_target_translate(offsets, top, RelationGetRelid(rel), RelationGetDescr(rel)->natts, NULL);
}

/* With those generated of them; all where a trigger may write any. */
static Bitmapset *
with_generated(Relation rel, Bitmapset *written)
{
	TupleDesc	desc = RelationGetDescr(rel);

	for (int i = 0; i < desc->natts; i++)
	{
		if (TupleDescAttr(desc, i)->attgenerated != '\0' ||
			(rel->trigdesc != NULL && rel->trigdesc->trig_update_before_row))
			written = bms_add_member(written, i + 1);
	}
	return written;
}

/* Written columns whose cells hold others, too, which the statement takes from there. */
static Bitmapset *
read_with_others(const HtableMapping *mapping, Bitmapset *written, Bitmapset *attnos)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && mapping->columns[i]->element > 0 &&
			bms_is_member(i + 1, written))
			attnos = bms_add_member(attnos, i + 1);
	}
	return attnos;
}

/* What an UPDATE reads of a row besides what it says, of each map the whole. */
static Bitmapset *
read_besides(Relation rel, const HtableMapping *mapping, Bitmapset *written)
{
	Bitmapset  *whole = read_with_others(mapping, written, read_by_constraints(rel, written, NULL));

	whole = bms_join(whole, htable_columns_read_for_indexes(mapping, CMD_UPDATE, written));
	return bms_join(whole, htable_columns_read_by_triggers(rel, mapping, TRIGGER_TYPE_UPDATE, written));
}

static List *
list_of(const HtableMapping *mapping, Bitmapset *attnos)
{
	List	   *list = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && bms_is_member(i + 1, attnos))
			list = lappend_int(list, i + 1);
	}
	return list;
}

/*
 * Of maps of which the statement reads members only, which (htable_mapuse_find);
 * not of those in `whole`.
 */
static List *
read_members(PlannerInfo *root, Index rti, const HtableMapping *mapping, Bitmapset *whole)
{
	List	   *members = NIL;
	ListCell   *lc;

	/* the words of the statement know the ancestor of a partition */
	if (rti != (Index) root->parse->resultRelation)
		return NIL;
	foreach(lc, htable_mapuse_find_read(root, find_base_rel(root, rti), mapping,
										target_expressions(root)))
	{
		if (!bms_is_member(intVal(linitial((List *) lfirst(lc))), whole))
			members = lappend(members, lfirst(lc));
	}
	return members;
}

bool
htable_target_is_locked(PlannerInfo *root, Index rti)
{
	const PlanRowMark *mark = get_plan_rowmark(root->rowMarks, rti);

	return mark != NULL && mark->strength != LCS_NONE;
}

/* Does PostgreSQL test or compute nothing for a new row, except NOT NULL and a partition bound on the row key? */
static bool
new_row_needs_no_other_cells(const HtableMapping *mapping)
{
	Relation	rel = table_open(mapping->relid, NoLock);
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	bool		is_plain = (constr == NULL || constr->num_check == 0) && with_generated(rel, NULL) == NULL;
	Bitmapset  *bound = NULL;

	pull_varattnos((Node *) RelationGetPartitionQual(rel), 1, &bound);
	table_close(rel, NoLock);
	for (int i = 0; i < mapping->nkeys; i++)
		bound = bms_del_member(bound, mapping->keys[i].column->attnum - FirstLowInvalidHeapAttributeNumber);
	return is_plain && bms_is_empty(bound);
}

static bool
has_cells(const HtableColumn *column)
{
	return column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_MAP;
}

/* The filter that strips values takes the server time for each cell, and tests it for each column that is read. */
bool
htable_target_omits_values(const HtableMapping *mapping, const Bitmapset *read)
{
	int			unread_bytes = 0;
	int			nread = 0;

	if (!htable_enable_projection || mapping->options->shape != HTABLE_SHAPE_ROW || mapping->row_ttl > 0)
		return false;
	read = htable_with_columns_of_same_cells(mapping, read);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || (column->kind != HTABLE_COLUMN_CELL && column->kind != HTABLE_COLUMN_MAP))
			continue;
		if (!bms_is_member(i + 1, read))
			unread_bytes += Min(get_attavgwidth(mapping->relid, i + 1), HTABLE_MIN_BYTES_OF_LARGE_VALUES);
		else if (column->kind == HTABLE_COLUMN_MAP ||
				 (!htable_column_repeats_cell(column) && ++nread > HTABLE_MAX_KEPT_VALUES))
			return false;
	}
	return unread_bytes >= HTABLE_MIN_BYTES_OF_LARGE_VALUES;
}

/* Is the row marker, whose timestamp an UPDATE needs, among the families of these columns? */
static bool
reads_family_of_marker(const HtableMapping *mapping, const Bitmapset *read)
{
	rc_net_families used = htable_used_families(mapping, read);

	return !mapping->has_marker || used.n == 0 || rc_netrow_has_family(&used, mapping->marker_family);
}

/* Returns the columns that an UPDATE reads if it can omit a column family or large values, and otherwise NULL. */
static Bitmapset *
columns_of_used_families(const HtableMapping *mapping, const Bitmapset *compared, const Bitmapset *written)
{
	Bitmapset  *read = NULL;
	Bitmapset  *needed = NULL;
	rc_net_families used;
	bool		keeps_cell = mapping->has_marker;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL)
			continue;
		if (bms_is_member(i + 1, written) && !has_cells(column))
			return NULL;
		if (bms_is_member(i + 1, written) || bms_is_member(i + 1, compared) || column->kind == HTABLE_COLUMN_KEY)
			needed = bms_add_member(needed, i + 1);
		if (has_cells(column) && mapping->has_marker && rc_bytes_equal(column->family, mapping->marker_family))
			read = bms_add_member(read, i + 1);
	}
	read = bms_add_members(read, needed);
	/* The other columns of a packed cell are copied without being decoded. */
	if (((mapping->is_packed && mapping->has_marker) || htable_target_omits_values(mapping, needed)) &&
		new_row_needs_no_other_cells(mapping) && reads_family_of_marker(mapping, needed))
		return needed;
	if (mapping->nfamilies < 2)
		return NULL;
	used = htable_used_families(mapping, read);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || !has_cells(column) || !rc_netrow_has_family(&used, column->family))
			continue;
		read = bms_add_member(read, i + 1);
		/* A row that loses its last cell in these families is read again (last_cell.c), which should be rare. */
		keeps_cell |= column->not_null || !bms_is_member(i + 1, written);
	}
	return used.n > 0 && keeps_cell && reads_family_of_marker(mapping, read) && new_row_needs_no_other_cells(mapping) ?
		read : NULL;
}

/* The scan and ModifyTable must expect the same columns, even if ANALYZE ends between their planning. */
static Bitmapset *
columns_read_by_update(const RelOptInfo *rel, const HtableMapping *mapping, const Bitmapset *compared,
					   const Bitmapset *written)
{
	HtableRelInfo *info = rel->fdw_private;

	/* The planner has proved that there is nothing to scan. */
	if (info == NULL)
		return NULL;
	if (!info->has_update_columns)
		info->update_columns = columns_of_used_families(mapping, compared, written);
	info->has_update_columns = true;
	return info->update_columns;
}

/*
 * A list: the command; the columns that are compared; those that are written; the
 * maps among the first of which only members are; the columns that are read, or NIL for all.
 * A locking SELECT compares the columns `wanted`, which its scan decodes.
 */
List *
htable_target_plan(PlannerInfo *root, Index rti, const HtableMapping *mapping, Bitmapset *wanted)
{
	Query	   *query = root->parse;
	Index		top = query->resultRelation;
	Oid			top_relid;
	Relation	rel;
	Bitmapset  *compared;
	Bitmapset  *whole;
	Bitmapset  *written = NULL;
	Bitmapset  *read = NULL;

	if (htable_target_is_locked(root, rti))
		return list_make5(makeInteger(CMD_SELECT), list_of(mapping, wanted), NIL, NIL, NIL);
	if ((query->commandType != CMD_UPDATE && query->commandType != CMD_DELETE) ||
		!bms_is_member(rti, root->all_result_relids))
		return NIL;
	top_relid = planner_rt_fetch(top, root)->relid;
	rel = table_open(mapping->relid, NoLock);
	compared = htable_target_translate(htable_target_words(root, top), top_relid, mapping->relid, mapping->natts, NULL);
	compared = htable_target_translate(read_by_clauses(root, rti), mapping->relid, mapping->relid,
						 mapping->natts, compared);
	whole = htable_target_translate(read_laterally(root, top), top_relid, mapping->relid, mapping->natts, NULL);
	if (query->commandType == CMD_UPDATE)
	{
		written = with_generated(rel, named_columns(root, rel, top_relid));
		whole = bms_join(whole, read_besides(rel, mapping, written));
		if (query->withCheckOptions == NIL && !root->hasLateralRTEs)
			read = columns_read_by_update(find_base_rel(root, rti), mapping, bms_union(compared, whole), written);
	}
	else
	{
		whole = bms_join(whole, htable_columns_read_by_triggers(rel, mapping, TRIGGER_TYPE_DELETE, NULL));
		whole = bms_join(whole, htable_columns_read_for_indexes(mapping, CMD_DELETE, NULL));
	}
	table_close(rel, NoLock);
	return list_make5(makeInteger(query->commandType),
					  list_of(mapping, bms_union(compared, whole)), list_of(mapping, written),
					  read_members(root, rti, mapping, whole), list_of(mapping, read));
}

List *
htable_target_list(Relation rel, const HtableMapping *mapping, Bitmapset *compared, Bitmapset *written,
				   bool has_check_options)
{
	written = with_generated(rel, written);
	compared = bms_union(compared, read_besides(rel, mapping, written));
	return list_make5(makeInteger(CMD_UPDATE), list_of(mapping, compared), list_of(mapping, written), NIL,
					  has_check_options ? NIL : list_of(mapping, columns_of_used_families(mapping, compared, written)));
}

bool
htable_target_wants_times_only(List *planned, Bitmapset *wanted, const HtableMapping *mapping)
{
	if (intVal(linitial(planned)) != CMD_DELETE)
		return false;
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL &&
			(column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_MAP) &&
			(bms_is_member(i + 1, wanted) || list_member_int(lsecond(planned), i + 1)))
			return false;
	}
	return true;
}

Bitmapset *
htable_target_columns_of_delete(List *planned, const HtableMapping *mapping)
{
	Bitmapset  *read = NULL;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL &&
			(mapping->columns[i]->kind == HTABLE_COLUMN_KEY || list_member_int(lsecond(planned), i + 1)))
			read = bms_add_member(read, i + 1);
	}
	return read;
}

/* ---- values that nothing reads ---- */

/*
 * Returns the columns of a new row that its constraints, generated columns and partition bound read.  A generated
 * column counts itself: SET DEFAULT may write its old value back, and an upsert may compare that with a new one.
 */
static Bitmapset *
read_of_new_row(Relation rel)
{
	TupleDesc	desc = RelationGetDescr(rel);
	Bitmapset  *offsets = NULL;
	Bitmapset  *read = NULL;

	for (int i = 0; i < desc->natts; i++)
	{
		if (TupleDescAttr(desc, i)->attnotnull || TupleDescAttr(desc, i)->attgenerated != '\0')
			read = bms_add_member(read, i + 1);
	}
	for (int i = 0; desc->constr != NULL && i < desc->constr->num_check; i++)
		pull_varattnos(stringToNode(desc->constr->check[i].ccbin), 1, &offsets);
	for (int i = 0; desc->constr != NULL && i < desc->constr->num_defval; i++)
		pull_varattnos(stringToNode(desc->constr->defval[i].adbin), 1, &offsets);
	pull_varattnos((Node *) RelationGetPartitionQual(rel), 1, &offsets);
	return htable_target_translate(offsets, RelationGetRelid(rel), RelationGetRelid(rel), desc->natts, read);
}

/* Only columns that show the values of cells qualify.  The others identify the row, or are made of timestamps. */
static List *
unread_columns_except(const HtableMapping *mapping, const Bitmapset *read, const Bitmapset *shown_in_errors)
{
	List	   *skipped = NIL;
	List	   *shown = NIL;

	for (int attnum = 1; attnum <= mapping->natts; attnum++)
	{
		const HtableColumn *column = htable_mapping_column(mapping, attnum);
		bool		shows_values = column != NULL && (has_cells(column) || column->kind == HTABLE_COLUMN_VALUE);

		if (!shows_values || bms_is_member(attnum, read))
			continue;
		if (bms_is_member(attnum, shown_in_errors))
			shown = lappend_int(shown, attnum);
		else
			skipped = lappend_int(skipped, attnum);
	}
	return list_make2(skipped, shown);
}

List *
htable_unread_columns_of_update(Relation rel, const HtableMapping *mapping, const HtableUpdateColumns *update)
{
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	bool		has_constraints = constr != NULL && (constr->has_not_null || constr->num_check > 0);
	bool		may_reject_row = has_constraints || rel->rd_rel->relispartition || update->has_check_options;
	Bitmapset  *kept = bms_difference(bms_add_range(NULL, 1, mapping->natts), update->assigned);
	Bitmapset  *written = with_generated(rel, bms_copy(update->assigned));
	Bitmapset  *read = bms_intersect(bms_union(read_of_new_row(rel), update->returned), kept);

	read = bms_add_members(read, update->read);
	read = bms_join(read, htable_columns_read_by_triggers(rel, mapping, TRIGGER_TYPE_UPDATE, written));
	for (int attnum = -1; (attnum = bms_next_member(update->assigned, attnum)) >= 0;)
	{
		const HtableColumn *column = htable_mapping_column(mapping, attnum);

		/* A map is written only if it differs from the old one. */
		if (column != NULL && column->kind == HTABLE_COLUMN_MAP)
			read = bms_add_member(read, attnum);
	}
	return unread_columns_except(mapping, read, may_reject_row ? kept : NULL);
}

/* `read` has the columns that the clauses of the scan read. */
static List *
unread_columns_of_change(PlannerInfo *root, Relation rel, const HtableMapping *mapping, Bitmapset *read)
{
	const Query *query = root->parse;
	Index		top = query->resultRelation;
	Oid			top_relid = planner_rt_fetch(top, root)->relid;
	Bitmapset  *words = bms_join(words_except_returning(root, top), read_laterally(root, top));
	Bitmapset  *returned = NULL;
	HtableUpdateColumns update = {.has_check_options = query->withCheckOptions != NIL};

	pull_varattnos((Node *) query->returningList, top, &returned);
	if (query->commandType == CMD_DELETE || compat_references_returning_old((Node *) query->returningList, NULL))
		words = bms_add_members(words, returned);
	read = htable_target_translate(words, top_relid, mapping->relid, mapping->natts, read);
	if (query->commandType == CMD_DELETE)
	{
		read = bms_join(read, htable_columns_read_by_triggers(rel, mapping, TRIGGER_TYPE_DELETE, NULL));
		return unread_columns_except(mapping, read, NULL);
	}
	update.read = read;
	update.returned = htable_target_translate(returned, top_relid, mapping->relid, mapping->natts, NULL);
	update.assigned = named_columns(root, rel, top_relid);
	return htable_unread_columns_of_update(rel, mapping, &update);
}

List *
htable_unread_columns(PlannerInfo *root, const RelOptInfo *scanned, const HtableMapping *mapping)
{
	bool		is_locked = htable_target_is_locked(root, scanned->relid);
	Bitmapset  *offsets = read_by_clauses(root, scanned->relid);
	Bitmapset  *read;
	Relation	rel;
	List	   *unread;

	if (is_locked)
		pull_varattnos((Node *) scanned->reltarget->exprs, scanned->relid, &offsets);
	read = htable_target_translate(offsets, mapping->relid, mapping->relid, mapping->natts, NULL);
	if (is_locked)
		return unread_columns_except(mapping, read, NULL);
	rel = table_open(mapping->relid, NoLock);
	unread = unread_columns_of_change(root, rel, mapping, read);
	table_close(rel, NoLock);
	return unread;
}

/* ---- running ahead of the writes ---- */

/* Volatile functions see the statement's writes.  The built-in ones that run queries are parallel unsafe. */
static bool
function_may_see_writes(Oid function, void *has_triggers)
{
	/* A trigger may call currval. */
	return func_volatile(function) == PROVOLATILE_VOLATILE && (function != F_NEXTVAL || *(bool *) has_triggers) &&
		(function >= FirstGenbkiObjectId || func_parallel(function) == PROPARALLEL_UNSAFE);
}

static bool
may_see_writes(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return check_functions_in_node(node, function_may_see_writes, context) ||
		(IsA(node, Query) ? query_tree_walker((Query *) node, may_see_writes, context, 0) :
		 expression_tree_walker(node, may_see_writes, context));
}

bool
htable_subplan_may_run_ahead(const PlannerInfo *root)
{
	const RangeTblEntry *target = planner_rt_fetch(root->parse->resultRelation, root);
	Relation	rel = table_open(target->relid, NoLock);
	bool		has_triggers = target->inh || htable_has_user_trigger(rel, HTABLE_ALL_TRIGGER_EVENTS, false);
	ListCell   *lc;

	table_close(rel, NoLock);
	foreach(lc, root->glob->subroots)
	{
		if (lfirst(lc) != NULL && may_see_writes((Node *) ((PlannerInfo *) lfirst(lc))->parse, &has_triggers))
			return false;
	}
	return !may_see_writes((Node *) root->parse, &has_triggers);
}
