/*
 * blind_upsert.c
 *		Decides which forms of ON CONFLICT DO UPDATE can be written without reading the row.
 *
 * A blind upsert puts the cells of the proposed row, and removes those that SET makes NULL.  That
 * equals the INSERT if the row is absent.  It equals the UPDATE only if SET takes every column from
 * EXCLUDED in which the proposed row can have a value, and if nothing reads the old row or
 * the columns that it keeps.  In mode "through", SET may instead add to a counter (increment.c).  conflict.c handles
 * all other forms, but only in shape "row".
 *
 * A "spelling" is one of several byte sequences that decode to the same value.  Another program may rely on its
 * spelling, so a cell whose value does not change keeps its stored bytes.
 */
#include "direct.h"
#include "insert_common.h"

#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"

/* Is each assignment "c = EXCLUDED.c"? */
static bool
assigns_only_from_excluded(const ModifyTable *plan)
{
	for (int i = 0; i < list_length(plan->onConflictCols); i++)
	{
		if (!htable_assignment_copies_excluded(plan, i))
			return false;
	}
	return true;
}

/*
 * Is the column NULL in every proposed row?  The plan already contains the defaults of the table, of a domain, of the
 * parent, of a view and of an identity column.
 */
static bool
column_always_inserted_as_null(const HtableModify *modify, const ModifyTable *plan, const HtableColumn *column)
{
	Oid			top = exec_rt_fetch(linitial_int(plan->resultRelations), modify->estate)->relid;
	const TargetEntry *entry = get_tle_by_resno(outerPlan(plan)->targetlist, get_attnum(top, column->name));
	const Node *expr = entry != NULL ? htable_strip_relabels((Node *) entry->expr) : NULL;

	return expr != NULL && IsA(expr, Const) && ((const Const *) expr)->constisnull;
}

/*
 * Can an upsert that does not read the row ignore this column, which is not in SET? It cannot ignore a row marker, nor
 * a NULL in a column with the option `missing`. Nor can MERGE ignore a NOT NULL column: when it updates a row, it does
 * not check the row that it would have inserted.
 */
static bool
upsert_can_ignore_column(const HtableModify *modify, const ModifyTableState *state, List *returning,
						 const HtableColumn *column)
{
	TupleDesc	desc = RelationGetDescr(modify->relinfo->ri_RelationDesc);

	if (column->missing.data != NULL ||
		!column_always_inserted_as_null(modify, (const ModifyTable *) state->ps.plan, column) ||
		htable_returns_column(returning, column->attnum))
		return false;
	if (modify->mapping->has_marker && column == modify->sentinel.column)
		return false;
	return !(htable_conflict_is_merge(state) && TupleDescAttr(desc, column->attnum - 1)->attnotnull);
}

/* Does the column's assignment leave nothing of the stored cell? */
static bool
assignment_replaces_cell(const HtableMapping *mapping, const HtableColumn *column)
{
	return column->kind == HTABLE_COLUMN_CELL || column->kind == HTABLE_COLUMN_VALUE ||
		(column == mapping->ttl && mapping->options->shape == HTABLE_SHAPE_CELLS);
}

/*
 * Returns a column that forces the upsert to read the existing row, or NULL. Key columns, plain cells in SET, and
 * columns that can be ignored do not.
 */
static const HtableColumn *
find_column_needing_old_row(const HtableModify *modify, const ModifyTableState *state, List *returning,
							const Bitmapset *set)
{
	const HtableMapping *mapping = modify->mapping;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];
		bool		is_set;

		if (column == NULL || column->kind == HTABLE_COLUMN_KEY || column == mapping->family ||
			column == mapping->qualifier)
			continue;
		is_set = bms_is_member(i + 1, set);
		/* Undeclared elements would be lost.  Only those of an exclusive table are taken for dropped columns. */
		if (column->element > 0 &&
			(!is_set || !mapping->options->exclusive || column->codec->encoding != HTABLE_ENCODING_POSTGRES))
			return column;
		if (is_set && !assignment_replaces_cell(mapping, column))
			return column;
		if (!is_set && !upsert_can_ignore_column(modify, state, returning, column))
			return column;
	}
	return NULL;
}

/*
 * Does the updated row satisfy the partition constraint if the proposed row does?  True if SET has none of the
 * constraint's non-key columns, or takes all of them from EXCLUDED.
 */
static bool
update_stays_in_partition(const HtableModify *modify, const Bitmapset *set, bool increments)
{
	const HtableMapping *mapping = modify->mapping;
	Bitmapset  *offsets = NULL;
	Bitmapset  *bounded;

	pull_varattnos((Node *) RelationGetPartitionQual(modify->relinfo->ri_RelationDesc), 1, &offsets);
	bounded = htable_target_translate(offsets, mapping->relid, mapping->relid, mapping->natts, NULL);
	for (int i = 0; i < mapping->nkeys; i++)
		bounded = bms_del_member(bounded, mapping->keys[i].column->attnum);
	return (bms_is_subset(bounded, set) && !increments) || !bms_overlap(bounded, set);
}

static const char *
why_column_needs_old_row(const HtableColumn *column, bool is_set)
{
	if (htable_column_is_packed(column) && !is_set)
		return psprintf("Column \"%s\" is in a packed cell, but not in SET.", column->name);
	if (column->element > 0 || is_set)
		return psprintf("Column \"%s\" is not a cell of its own.", column->name);
	return psprintf("Column \"%s\" is inserted or returned, but not in SET.", column->name);
}

/* With `increments`, the caller has checked the expression of SET. */
static const char *
why_row_is_needed(const HtableModify *modify, const ModifyTableState *state, List *returning, bool increments)
{
	const ModifyTable *plan = (const ModifyTable *) state->ps.plan;
	Bitmapset  *set = htable_conflict_set_columns(modify, plan);
	const HtableColumn *column;

	/* A replaced cell equals the proposed one, whose constraints are checked and whose columns are computed. */
	bool		replaces_whole_row = modify->mapping->options->shape == HTABLE_SHAPE_CELLS && !increments;

	if (modify->insert->with_xmax != NULL)
		return "RETURNING shows xmax.";
	if (modify->mapping->own_indexes != NIL)
		return "The table has an index.";
	if (htable_first_updater_wins(modify->mapping))
		return "The row may have changed since the snapshot.";
	if (plan->onConflictWhere != NULL || plan->withCheckOptionLists != NIL)
		return "DO UPDATE has a WHERE clause, a policy or a check option.";
	if (!(increments || assigns_only_from_excluded(plan)) || htable_merge_has_deferred_values(plan))
		return "SET assigns something other than a column's EXCLUDED value.";
	if (modify->mapping->row_ttl > 0 ||
		!htable_triggers_ignore_upsert(modify->relinfo->ri_RelationDesc, modify->mapping, set) ||
		!(replaces_whole_row || htable_has_no_checks_or_generated(modify->relinfo->ri_RelationDesc)))
		return "The table has \"row_ttl\", a row trigger, a CHECK constraint or a generated column.";
	if ((column = find_column_needing_old_row(modify, state, returning, set)) != NULL)
		return why_column_needs_old_row(column, bms_is_member(column->attnum, set));
	if (replaces_whole_row && modify->mapping->ttl != NULL && !bms_is_member(modify->mapping->ttl->attnum, set))
		return psprintf("The cell would lose its TTL. Insert column \"%s\", and set it to its EXCLUDED value.",
						modify->mapping->ttl->name);
	if (!update_stays_in_partition(modify, set, increments))
		return "SET changes a part of the partition key.";
	/* Whether a row may be upserted depends on whether a data-modifying WITH has deleted or updated it. */
	if (htable_route_meets_other_parts(modify))
		return "The statement has a data-modifying WITH.";
	return NULL;
}

const char *
htable_blind_upsert_obstacle(const HtableModify *modify, const ModifyTableState *state, List *returning)
{
	if (!htable_enable_blind_upsert)
		return "\"htable_fdw.enable_blind_upsert\" is off.";
	return why_row_is_needed(modify, state, returning, false);
}

void
htable_refuse_conflict_update(const HtableModify *modify, const char *obstacle)
{
	if (modify->mapping->options->shape == HTABLE_SHAPE_CELLS)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("ON CONFLICT DO UPDATE is not supported for foreign table \"%s\"", modify->mapping->relname),
				 errdetail("In shape \"cells\", it can only replace a cell or increment a counter. %s", obstacle),
				 errhint("With the option insert_mode 'upsert', a plain INSERT replaces a cell. "
						 "A counter needs the option write_mode 'through'.")));
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("ON CONFLICT DO UPDATE is not supported for foreign table \"%s\"", modify->mapping->relname),
			 errdetail("In write mode \"through\", only a counter can depend on the stored row. %s", obstacle),
			 errhint("Set the option \"write_mode\" to \"transaction\".")));
}

/* ---- counters ---- */

static const char *
why_upsert_is_no_increment(const HtableModify *modify, const ModifyTableState *state, List *returning,
						   const HtableColumn *column)
{
	const ModifyTable *plan = (const ModifyTable *) state->ps.plan;
	bool		is_coalesced = false;

	if (list_length(plan->onConflictSet) != 1 || htable_conflict_is_merge(state) ||
		htable_increment_amount((Node *) linitial_node(TargetEntry, plan->onConflictSet)->expr,
								linitial_int(plan->resultRelations), linitial_int(plan->onConflictCols), &(int) {0},
								&is_coalesced) == NULL)
		return "An INSERT's SET must only add to one column.";
	if (!htable_column_is_counter(column) || !htable_codec_is_java_long(column->codec) || column->codec->declares_null)
		return psprintf("Column \"%s\" is not a bigint in encoding \"binary\", with a cell of its own and without the "
						"option \"null\".", column->name);
	if (modify->mode != HTABLE_WRITE_THROUGH)
		return "The write mode is not \"through\".";
	if (column->kind == HTABLE_COLUMN_CELL && !column->not_null && !is_coalesced)
		return psprintf("A missing cell counts as 0, so column \"%s\" needs coalesce(..., 0) or NOT NULL.",
						column->name);
	if (modify->postpones && htable_returns_column(returning, column->attnum))
		return "RETURNING shows the counter of an HBase table that the statement also reads.";
	return why_row_is_needed(modify, state, returning, true);
}

const HtableColumn *
htable_counter_of_upsert(const HtableModify *modify, const ModifyTableState *state, List *returning)
{
	const ModifyTable *plan = (const ModifyTable *) state->ps.plan;
	const HtableColumn *column;
	const char *obstacle;
	Bitmapset  *read = NULL;

	pull_varattnos((Node *) plan->onConflictSet, linitial_int(plan->resultRelations), &read);
	if (modify->mapping->options->shape == HTABLE_SHAPE_ROW)
	{
		if (modify->mode != HTABLE_WRITE_THROUGH || bms_is_empty(read))
			return NULL;
	}
	else if (!htable_has_unique_cells(modify->mapping))
		htable_refuse_conflict_update(modify, "The table shows several versions of a cell, so it would need the "
									  "option max_versions '1'.");
	else if (bms_is_empty(read))
	{
		if ((obstacle = htable_blind_upsert_obstacle(modify, state, returning)) != NULL)
			htable_refuse_conflict_update(modify, obstacle);
		return NULL;
	}
	column = htable_mapping_column(modify->mapping, bms_next_member(htable_conflict_set_columns(modify, plan), -1));
	if (column == NULL)
		obstacle = "SET names no cell.";
	else
		obstacle = why_upsert_is_no_increment(modify, state, returning, column);
	if (obstacle != NULL)
		htable_refuse_conflict_update(modify, obstacle);
	return column;
}

/* ---- keeping the stored bytes of unchanged values ---- */

bool
htable_write_may_change_encoding(const HtableColumn *column)
{
	const HtableCodec *codec = column->codec;

	if (column->kind != HTABLE_COLUMN_CELL || codec->canonical)
		return false;
	/* Encoding "postgres" has one form per value, since no other program writes it. */
	if (codec->encoding == HTABLE_ENCODING_POSTGRES)
		return false;
	/* Floating-point numbers that are equal but differ in bits count as different values. */
	if (codec->key_order == HTABLE_KEY_FLOAT || codec->key_order == HTABLE_KEY_ORDERED_FLOAT)
		return false;
	return codec->encoding == HTABLE_ENCODING_JSON || (codec->typid != VARCHAROID && codec->typid != TEXTOID);
}

List *
htable_blind_upsert_spelled_columns(const HtableMapping *mapping, const Bitmapset *assigned_attnos)
{
	List	   *columns = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		HtableColumn *column = mapping->columns[i];
		bool		keeps = column != NULL && bms_is_member(i + 1, assigned_attnos) &&
			htable_write_may_change_encoding(column);

		/* Two columns that map to the same cell must agree on its bytes, as in encoder.c. */
		for (int j = 0; j < mapping->natts && keeps; j++)
		{
			const HtableColumn *other = mapping->columns[j];

			if (j == i || other == NULL || !bms_is_member(j + 1, assigned_attnos))
				continue;
			if (rc_bytes_equal(other->family, column->family) && rc_bytes_equal(other->qualifier, column->qualifier))
				keeps = false;
		}
		if (keeps)
			columns = lappend(columns, column);
	}
	return columns;
}

/* Replaces the row's new bytes for a column with the stored bytes, if both decode to the same value. */
static void
keep_stored_bytes_if_same_value(const HtableColumn *column, HtableRow *row, const rc_row *stored)
{
	const rc_cell *old = rc_net_find_stored(stored, column->family, column->qualifier);
	int			cell_index;
	rc_bytes   *bytes;
	HtableBadValue bad;
	StringInfoData kept;
	Datum		value;

	if (old == NULL)
		return;
	cell_index = htable_row_find(row, column->family, column->qualifier);
	if (cell_index < 0 || cell_index >= row->ncells)
		return;
	bytes = &row->cells[cell_index].value;
	if (rc_bytes_equal(*bytes, old->value) || htable_codec_is_null(column->codec, *bytes) ||
		!column->codec->decode(column->codec, (const char *) bytes->data, bytes->len, &value, &bad))
		return;
	initStringInfo(&kept);
	if (htable_codec_keep(column->codec, old->value, value, &kept))
		*bytes = htable_bytes_copy(old->value);
	pfree(kept.data);
}

typedef struct ProposedRows
{
	const HtableInsert *insert;
	const int  *row_indexes;
} ProposedRows;

static void
keep_stored_bytes_of_row(void *ctx, int i, const rc_row *stored)
{
	const ProposedRows *proposed = ctx;

	foreach_ptr(const HtableColumn, column, proposed->insert->spelled_columns)
		keep_stored_bytes_if_same_value(column, &proposed->insert->rows.rows[proposed->row_indexes[i]], stored);
}

/*
 * Reads the stored rows, to keep the bytes of unchanged values. The read needs neither a lock nor a condition: whatever
 * happens meanwhile, the bytes decode to the proposed value. If the HBase user may not read, the rows are written with
 * their new bytes.
 */
void
htable_upsert_keep_stored_bytes(HtableModify *modify, const int *row_indexes, int n)
{
	const HtableInsert *insert = modify->insert;
	rc_bytes   *keys = palloc_array(rc_bytes, n);
	int		   *distinct = palloc_array(int, n);
	rc_column  *columns = palloc_array(rc_column, list_length(insert->spelled_columns));
	HtablePending *pending = htable_pending_find(modify->mapping->serverid, modify->mapping->table_name);
	bool		denied = false;
	HtableMultiGet get = {
		.connection = modify->apply->connection,.table_name = modify->mapping->table_name,.columns = columns,
		.keys = keys,.denied = &denied,.options = modify->mapping->options,.take = keep_stored_bytes_of_row,
		.ctx = &(ProposedRows) {insert, distinct},.mapping = modify->mapping
	};

	foreach_ptr(HtableColumn, column, insert->spelled_columns)
		columns[get.ncolumns++] = (rc_column) {
			column->family, column->qualifier
		};
	for (int i = 0; i < n; i++)
	{
		distinct[get.nkeys] = row_indexes[i];
		keys[get.nkeys] = insert->rows.rows[row_indexes[i]].key;
		/* Skip rows that the transaction has changed: their cells in HBase may be deleted or overwritten. */
		if (pending != NULL && htable_pending_has(pending, keys[get.nkeys], HTABLE_NEWEST))
			continue;
		get.nkeys += get.nkeys == 0 || !rc_bytes_equal(keys[get.nkeys], keys[get.nkeys - 1]);
	}
	htable_get_rows_by_key(&get, &modify->apply->lookups);
}
