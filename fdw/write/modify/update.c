/*
 * update.c
 *		UPDATE: the columns that a row writes become a Put, those that become NULL
 *		delete markers beside it, under the condition that the row is as it was
 *		read.
 *
 * Times of cells are those that regionclient/write/rowchange.c gives, which must know of
 * delete markers.  They are seen by a lookup of their own; it is made where the row
 * lacks a cell that is written, since a cell that is there is above all markers of its
 * column.
 *
 * Programs that map rows to objects write every column.  So a column that is no
 * cell of its own, as the timestamp, is held against the row as it was read: the
 * time that the row has is no wish to write into that time, which would overwrite
 * the version there.
 */
#include "change_common.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "utils/datum.h"
#include "utils/memutils.h"

#define BATCH_BYTES		(1024 * 1024)

/* ---- begin ---- */

static void
refuse_alone(const HtableMapping *mapping, const HtableColumn *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("column \"%s\" of foreign table \"%s\" cannot be updated alone",
					column->name, mapping->relname),
			 errdetail("It applies to the cells that the statement writes, so the statement must set another column, "
					   "too.")));
}

/* Columns that say something of the cells that are written, with none that is. */
static void
check_set(const HtableModify *modify)
{
	const HtableMapping *mapping = modify->mapping;
	const HtableColumn *alone = NULL;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || !bms_is_member(i + 1, modify->change->set))
			continue;
		if (column->kind != HTABLE_COLUMN_TIMESTAMP && column->kind != HTABLE_COLUMN_TTL &&
			column->kind != HTABLE_COLUMN_AS_OF)
			return;
		alone = column;
	}
	if (alone != NULL && !modify->change->by_trigger)
		refuse_alone(mapping, alone);
}

void
htable_update_begin(HtableModify *modify)
{
	HtableChange *change = modify->change;
	const TriggerDesc *triggers = modify->relinfo->ri_TrigDesc;
	Bitmapset  *named = ExecGetUpdatedCols(modify->relinfo, modify->estate);
	Bitmapset  *generated = compat_updated_generated_columns(modify->relinfo, modify->estate);
	Oid			relid = modify->mapping->relid;

	change->set = htable_target_translate(bms_union(named, generated), relid, relid, modify->mapping->natts, NULL);
	change->by_trigger = triggers != NULL && triggers->trig_update_before_row;
	check_set(modify);
	if (change->shows_time && modify->postpones)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("RETURNING cannot show column \"%s\" of foreign table \"%s\" in a statement that reads its HBase table, or joins its rows",
						modify->mapping->timestamp->name, modify->mapping->relname),
				 errdetail("Such a statement writes at its end.")));
	change->batch_size = htable_modify_batch_size(modify);
	change->stored = palloc(sizeof(HtableStoredRow) * change->batch_size);
	change->encoders = palloc(sizeof(HtableEncoder *) * change->batch_size);
	change->markers = palloc(sizeof(int64) * change->batch_size);
	htable_rows_init(&change->rows);
}

/* ---- which columns a row writes ---- */

/* The row as it was read, by attnum - 1, in the current memory context. */
static void
old_values(const HtableModify *modify, TupleTableSlot *plan_slot, Datum *values, bool *nulls)
{
	HeapTupleData tuple;
	bool		isnull;
	Datum		row;

	if (modify->change->row_attno == InvalidAttrNumber)
	{
		memcpy(values, plan_slot->tts_values, sizeof(Datum) * modify->mapping->natts);
		memcpy(nulls, plan_slot->tts_isnull, sizeof(bool) * modify->mapping->natts);
		return;
	}
	row = ExecGetJunkAttribute(plan_slot, modify->change->row_attno, &isnull);
	if (isnull)
		elog(ERROR, "a row to be updated was not read");
	tuple.t_data = DatumGetHeapTupleHeader(row);
	tuple.t_len = HeapTupleHeaderGetDatumLength(tuple.t_data);
	ItemPointerSetInvalid(&tuple.t_self);
	tuple.t_tableOid = InvalidOid;
	heap_deform_tuple(&tuple, RelationGetDescr(modify->relinfo->ri_RelationDesc), values, nulls);
}

static bool
differs(const HtableModify *modify, int i, const TupleTableSlot *slot, const Datum *values,
		const bool *nulls)
{
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(modify->relinfo->ri_RelationDesc), i);

	if (slot->tts_isnull[i] || nulls[i])
		return slot->tts_isnull[i] != nulls[i];
	return !datum_image_eq(slot->tts_values[i], values[i], att->attbyval, att->attlen);
}

static void
refuse_new_key(const HtableModify *modify, const HtableColumn *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("key column \"%s\" of foreign table \"%s\" cannot be changed",
					column->name, modify->mapping->relname),
			 errdetail("HBase has no way to give a row another key."),
			 modify->mode != HTABLE_WRITE_THROUGH ? errhint("Leave the timestamp out of RETURNING.") :
			 errhint("Set the option \"write_mode\" to \"transaction\", or insert the new row, and delete the old one.")));
}

/* The first of the columns that is of one of the two kinds; NULL: none. */
static const HtableColumn *
find_kind(const HtableMapping *mapping, Bitmapset *attnos, HtableColumnKind kind, HtableColumnKind other)
{
	int			member = -1;

	while ((member = bms_next_member(attnos, member)) >= 0)
	{
		const HtableColumn *column = htable_mapping_column(mapping, member);

		if (column != NULL && (column->kind == kind || column->kind == other))
			return column;
	}
	return NULL;
}

/*
 * The columns without those of a kind that have the value that was read, as
 * programs write it back that write every column.
 */
static Bitmapset *
without_as_read(const HtableModify *modify, const TupleTableSlot *slot, const Datum *values,
				const bool *nulls, Bitmapset *attnos, HtableColumnKind kind)
{
	const HtableMapping *mapping = modify->mapping;

	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || column->kind != kind || !bms_is_member(i + 1, attnos))
			continue;
		if (column->typid == JSONOID && !slot->tts_isnull[i] && !nulls[i]
			? htable_map_same(slot->tts_values[i], values[i])
			: !differs(modify, i, slot, values, nulls))
			attnos = bms_difference(attnos, bms_make_singleton(i + 1));
	}
	return attnos;
}

/* What the row writes of the columns that say nothing, or something else, when they are as they were read. */
static Bitmapset *
drop_as_read(const HtableModify *modify, const TupleTableSlot *slot, const Datum *values,
			 const bool *nulls, Bitmapset *attnos)
{
	const HtableMapping *mapping = modify->mapping;
	const HtableColumn *about;
	bool		applies_to_copy;

	attnos = without_as_read(modify, slot, values, nulls, attnos, HTABLE_COLUMN_KEY);
	attnos = without_as_read(modify, slot, values, nulls, attnos, HTABLE_COLUMN_TIMESTAMP);
	attnos = without_as_read(modify, slot, values, nulls, attnos, HTABLE_COLUMN_TTL);
	attnos = without_as_read(modify, slot, values, nulls, attnos, HTABLE_COLUMN_AS_OF);
	about = find_kind(mapping, attnos, HTABLE_COLUMN_TIMESTAMP, HTABLE_COLUMN_TTL);
	if (about == NULL)
		return without_as_read(modify, slot, values, nulls, attnos, HTABLE_COLUMN_MAP);
	/* Under a new key all cells are written, and get the TTL.  They do not get the timestamp. */
	applies_to_copy = htable_update_moves(modify, attnos) &&
		find_kind(mapping, attnos, HTABLE_COLUMN_TIMESTAMP, HTABLE_COLUMN_TIMESTAMP) == NULL;
	if (find_kind(mapping, attnos, HTABLE_COLUMN_CELL, HTABLE_COLUMN_MAP) == NULL && !applies_to_copy)
		refuse_alone(mapping, about);
	return attnos;
}

/* May a column that the statement sets be as it was read, and say nothing then? */
static bool
may_write_back(const HtableModify *modify)
{
	const HtableMapping *mapping = modify->mapping;
	Bitmapset  *set = modify->change->set;

	return find_kind(mapping, set, HTABLE_COLUMN_KEY, HTABLE_COLUMN_MAP) != NULL ||
		find_kind(mapping, set, HTABLE_COLUMN_TIMESTAMP, HTABLE_COLUMN_TTL) != NULL;
}

Bitmapset *
htable_update_columns(HtableModify *modify, TupleTableSlot *slot, TupleTableSlot *plan_slot)
{
	const HtableMapping *mapping = modify->mapping;
	HtableChange *change = modify->change;
	MemoryContext caller;
	Bitmapset  *attnos = change->set;
	Datum	   *values;
	bool	   *nulls;

	if (!change->by_trigger && !may_write_back(modify))
		return attnos;
	/* a batch under way keeps what is in modify->temp */
	caller = MemoryContextSwitchTo(GetPerTupleMemoryContext(modify->estate));
	values = palloc(sizeof(Datum) * Max(mapping->natts, 1));
	nulls = palloc(sizeof(bool) * Max(mapping->natts, 1));
	old_values(modify, plan_slot, values, nulls);
	slot_getallattrs(slot);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || !differs(modify, i, slot, values, nulls))
			continue;
		if (column->kind == HTABLE_COLUMN_KEY && change->stamps)
			refuse_new_key(modify, column);
		if (column->kind != HTABLE_COLUMN_AS_OF && !bms_is_member(i + 1, attnos))
			attnos = bms_union(attnos, bms_make_singleton(i + 1));
	}
	attnos = drop_as_read(modify, slot, values, nulls, attnos);
	MemoryContextSwitchTo(caller);
	return attnos;
}

void
htable_update_merge_maps(HtableModify *modify, const List *attnos)
{
	HtableChange *change = modify->change;

	if (find_kind(modify->mapping, change->set, HTABLE_COLUMN_TIMESTAMP, HTABLE_COLUMN_TTL) != NULL)
		return;
	for (int i = 0; i < list_length(attnos); i++)
	{
		HtableColumn *column = htable_mapping_column(modify->mapping, list_nth_int(attnos, i));

		/* The stored row has the values of only those maps that are compared whole.  Other members look empty. */
		if (column != NULL && column->kind == HTABLE_COLUMN_MAP &&
			bms_is_member(column->attnum, change->target->compared))
			change->merged_maps = lappend(change->merged_maps, column);
	}
}

bool
htable_update_moves(const HtableModify *modify, Bitmapset *attnos)
{
	return find_kind(modify->mapping, attnos, HTABLE_COLUMN_KEY, HTABLE_COLUMN_KEY) != NULL;
}

bool
htable_update_writes(const HtableModify *modify, Bitmapset *attnos)
{
	return find_kind(modify->mapping, attnos, HTABLE_COLUMN_CELL, HTABLE_COLUMN_MAP) != NULL ||
		find_kind(modify->mapping, attnos, HTABLE_COLUMN_AS_OF, HTABLE_COLUMN_KEY) != NULL;
}

static HtableEncoder *
encoder_of(HtableModify *modify, Bitmapset *attnos)
{
	HtableChange *change = modify->change;
	MemoryContext caller;
	HtableChosenColumns *chosen;
	ListCell   *lc;

	foreach(lc, change->chosen)
	{
		chosen = lfirst(lc);
		if (bms_equal(chosen->attnos, attnos))
			return chosen->encoder;
	}
	caller = MemoryContextSwitchTo(modify->estate->es_query_cxt);
	chosen = palloc(sizeof(HtableChosenColumns));
	chosen->attnos = bms_copy(attnos);
	chosen->encoder = htable_encoder_make(modify->mapping, chosen->attnos, chosen->attnos);
	if (htable_may_erase_dropped_values(modify->mapping, modify->mode))
		htable_encoder_erase_dropped_values(chosen->encoder);
	change->chosen = lappend(change->chosen, chosen);
	MemoryContextSwitchTo(caller);
	return chosen->encoder;
}

/* ---- what is there already ---- */

/* Does the row write a cell that it lacks, so that delete markers count? */
static bool
is_unclear(const HtableModify *modify, const HtableStoredRow *stored, const TupleTableSlot *slot,
		   Bitmapset *attnos)
{
	const HtableMapping *mapping = modify->mapping;
	int			member = -1;

	if (mapping->has_marker &&
		htable_rowstore_cell(stored, mapping->marker_family, mapping->marker_qualifier) == NULL)
		return true;
	while ((member = bms_next_member(attnos, member)) >= 0)
	{
		const HtableColumn *column = htable_mapping_column(mapping, member);

		/* a cell that holds several columns is there even if they are NULL */
		if (column == NULL || (slot->tts_isnull[member - 1] && column->element == 0))
			continue;
		if (column->kind == HTABLE_COLUMN_MAP ||
			(column->kind == HTABLE_COLUMN_CELL &&
			 htable_rowstore_cell(stored, column->family, column->qualifier) == NULL))
			return true;
	}
	return false;
}

/* The row marker must stay a cell with a value. */
static void
check_marker(const HtableModify *modify, const HtableRow *row)
{
	const HtableSentinel *sentinel = &modify->sentinel;

	if (!modify->mapping->has_marker || sentinel->column == NULL)
		return;
	for (int i = 0; i < row->ncells + row->nnulls; i++)
	{
		const rc_cell *cell = &row->cells[i];

		if (cell->value.len == 0 && rc_bytes_equal(cell->qualifier, sentinel->qualifier) &&
			rc_bytes_equal(cell->family, sentinel->family))
			ereport(ERROR,
					(errcode(ERRCODE_NOT_NULL_VIOLATION),
					 errmsg("column \"%s\" of foreign table \"%s\" is its row marker and must not be empty",
							sentinel->column->name, modify->mapping->relname)));
	}
}

/* ---- mutations ---- */

/* Decides on the time of the row's cells now, for RETURNING. */
static void
stamp_now(HtableChange *change, int place, rc_netrow *net, const rc_row *there, int64 marker)
{
	const HtableStoredRow *stored = &change->stored[place];
	int64		newest = Max(htable_net_stamp(net, there, marker), stored->others);

	for (int i = 0; i < stored->ncells; i++)
	{
		if (!htable_encoder_removes(change->encoders[place], &change->rows.rows[place], &stored->cells[i]))
			newest = Max(newest, (int64) stored->cells[i].timestamp);
	}
	change->shown_time = newest;
}

/* Is the cell written as a member of a merged map, and not also for another column or as the row marker? */
static bool
is_merged_member(const HtableModify *modify, const rc_cell *cell)
{
	const HtableMapping *mapping = modify->mapping;
	bool		is_member = false;

	for (int attnum = -1; (attnum = bms_next_member(modify->change->set, attnum)) >= 0;)
	{
		const HtableColumn *column = htable_mapping_column(mapping, attnum);

		if (column == NULL || (column->kind != HTABLE_COLUMN_CELL && column->kind != HTABLE_COLUMN_MAP) ||
			!htable_column_shows_cell(column, cell->family, cell->qualifier))
			continue;
		if (!list_member_ptr(modify->change->merged_maps, column))
			return false;
		is_member = true;
	}
	return is_member && !htable_cell_is_marker(mapping, cell);
}

/* Members that keep their values also keep their timestamps, versions and TTLs. */
static void
omit_unchanged_members(const HtableModify *modify, const HtableStoredRow *stored, rc_netrow *net)
{
	rc_net_cell *cells = unconstify(rc_net_cell *, net->cells);
	size_t		n = 0;

	for (size_t i = 0; i < net->ncells; i++)
	{
		const rc_cell *old = htable_rowstore_cell(stored, cells[i].family, cells[i].qualifier);

		if (old == NULL || cells[i].value.data == NULL || !rc_bytes_equal(old->value, cells[i].value) ||
			!is_merged_member(modify, old))
			cells[n++] = cells[i];
	}
	net->ncells = n;
}

/* marker: the newest delete marker of the row, -1: none. */
static void
change_row(HtableModify *modify, int place, int64 marker)
{
	HtableChange *change = modify->change;
	HtableRow  *row = &change->rows.rows[place];
	const HtableStoredRow *stored = &change->stored[place];
	rc_row		there = {stored->key, stored->cells, stored->nputs};
	HtableRowChange update = {stored->key,.state = {there, marker},.state_is_complete = !change->unclear};

	htable_net_make(change->encoders[place], row, stored->cells, stored->nputs, &update.net);
	if (change->merged_maps != NIL && !row->has_own_time && row->ttl == 0)
		omit_unchanged_members(modify, stored, &update.net);
	htable_update_check_visible(modify, &update.net, &there, marker);
	if (row->has_own_time)
		htable_refuse_second_version(modify, &update, true);
	if (change->shows_time)
	{
		htable_index_writes_forbid(modify->apply->phoenix, HTABLE_INDEX_SETS_TIMES);
		stamp_now(change, place, &update.net, &there, marker);
	}
	htable_route_add_read(modify, stored, &update, 0);
}

/* ---- batches ---- */

void
htable_update_flush(HtableModify *modify)
{
	HtableChange *change = modify->change;
	MemoryContext caller;
	HtableRowState *known = NULL;

	if (modify->operation != CMD_UPDATE || change->rows.nrows == 0)
		return;
	caller = MemoryContextSwitchTo(modify->temp);
	htable_rows_fix(&change->rows);
	htable_expiry_check(modify, &change->rows);
	for (int i = 0; i < change->rows.nrows; i++)
	{
		check_marker(modify, &change->rows.rows[i]);
		htable_last_cell_check_row(modify, i);
	}
	if (modify->mode == HTABLE_WRITE_THROUGH)
		htable_last_cell_check_batch(modify);
	if (change->unclear && change->stamps)
		known = htable_look_up_rows(modify, &change->rows, NULL, change->rows.nrows, htable_ignore_cells, NULL);
	for (int i = 0; i < change->rows.nrows; i++)
		change_row(modify, i, known != NULL ? known[i].newest_marker : change->markers[i]);
	MemoryContextSwitchTo(caller);
	htable_rows_reset(&change->rows);
	change->unclear = false;
	MemoryContextReset(modify->temp);
}

/* Adds a row to the batch, and returns it as it was read. */
static const HtableStoredRow *
add_to_batch(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place, Bitmapset *attnos, int64 marker)
{
	HtableChange *change = modify->change;
	MemoryContext caller = MemoryContextSwitchTo(modify->temp);
	int			n = change->rows.nrows;

	slot_getallattrs(slot);
	change->stored[n] = htable_rowstore_get(change->store, place);
	change->encoders[n] = encoder_of(modify, attnos);
	change->markers[n] = marker;
	htable_encode_changes(change->encoders[n], slot, &change->stored[n], &change->rows);
	MemoryContextSwitchTo(caller);
	return &change->stored[n];
}

/* Does the batch need a lookup before it is sent, which further rows can share? */
static bool
waits_for_more_rows(const HtableChange *change)
{
	return change->stamps && !change->shows_time && change->rows.nrows < change->batch_size &&
		change->rows.bytes.len < BATCH_BYTES &&
		(change->unclear || (change->rows.rows[0].ncells == 0 && change->stored[0].others < 0));
}

void
htable_update_seen(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place, int64 marker, bool looked)
{
	(void) add_to_batch(modify, slot, place, modify->change->set, marker);
	modify->change->unclear |= !looked;
	if (!waits_for_more_rows(modify->change))
		htable_update_flush(modify);
}

void
htable_update_row(HtableModify *modify, TupleTableSlot *slot, const ItemPointerData *place,
				  Bitmapset *attnos)
{
	HtableChange *change = modify->change;
	const HtableStoredRow *stored;

	if (htable_update_moves(modify, attnos))
	{
		htable_rekey_row(modify, slot, place, encoder_of(modify, attnos));
		return;
	}
	stored = add_to_batch(modify, slot, place, attnos, -1);
	change->unclear = change->unclear || is_unclear(modify, stored, slot, attnos);
	if (!change->awaits && waits_for_more_rows(change))
		return;
	htable_update_flush(modify);
	if (change->awaits && !modify->postpones)
		htable_apply_flush(modify->apply);
}
