/*
 * packed_encoder.c
 *		Encodes the cells that hold several columns (table/packed_cell.c).
 *
 * Such a cell is always written whole.  The elements that a statement does not write are taken from the cell as it was
 * read.  A moved table defines its cell, so there an undeclared element is that of a dropped column, and is erased.
 */
#include "modify.h"
#include "fdw/read/scan/scan.h"

#include "access/xact.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/syscache.h"

void
htable_packed_cell_add(const HtableMapping *mapping, List **cells, HtableColumn *column)
{
	HtablePackedCell *cell = NULL;

	foreach_ptr(HtablePackedCell, known, *cells)
	{
		if (known->first->packed_with == column->packed_with)
			cell = known;
	}
	if (cell == NULL)
	{
		cell = palloc0_object(HtablePackedCell);
		cell->first = column;
		cell->positioned = htable_positioned_columns(mapping, column);
		if (cell->positioned != NIL)
			cell->elements = ((HtableColumn *) llast(cell->positioned))->element;
		*cells = lappend(*cells, cell);
	}
	cell->columns = lappend(cell->columns, column);
	cell->written = bms_add_member(cell->written, column->element);
	cell->elements = Max(cell->elements, column->element);
}

/* Unless the rows are sent after the local commit, a rollback of DROP COLUMN would restore it without its values. */
bool
htable_may_erase_dropped_values(const HtableMapping *mapping, HtableWriteMode mode)
{
	bool		may_erase = mapping->options->local_definition != NULL && mapping->options->former_columns != NULL;
	bool		is_atomic = mode == HTABLE_WRITE_TRANSACTION && mapping->options->exclusive && htable_enable_exclusive;

	if (is_atomic)
		return may_erase;
	for (int attnum = 1; attnum <= mapping->natts && may_erase; attnum++)
	{
		HeapTuple	tuple = SearchSysCache2(ATTNUM, ObjectIdGetDatum(mapping->relid), Int16GetDatum(attnum));

		may_erase = !((Form_pg_attribute) GETSTRUCT(tuple))->attisdropped ||
			!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(tuple->t_data));
		ReleaseSysCache(tuple);
	}
	return may_erase;
}

bool
htable_has_other_writable_table(const HtableMapping *mapping)
{
	foreach_oid(relid, htable_foreign_tables_naming(mapping->serverid, mapping->table_name))
	{
		if (relid != mapping->relid && htable_is_writable(relid))
			return true;
	}
	return false;
}

/* Opens the cell that was read, and returns the number of elements to write. */
static int
open_stored_cell(const HtableMapping *mapping, const HtablePackedCell *cell, rc_bytes key, const rc_cell *stored,
				 rc_phoenix_row *old)
{
	if (!rc_phoenix_row_open(old, stored->value))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_BINARY_REPRESENTATION),
				 errmsg("row of foreign table \"%s\" cannot be updated", mapping->relname),
				 errdetail("Key %s: cell \"%s:%s\" does not have Phoenix's format for several columns.",
						   htable_key_show(mapping, key),
						   htable_show_bytes((const char *) stored->family.data, stored->family.len),
						   htable_show_bytes((const char *) stored->qualifier.data, stored->qualifier.len))));
	return Max(cell->elements, (int) rc_phoenix_row_last(old));
}

/* Sets the elements of the written columns that are not NULL.  `old` is the stored cell, or NULL. */
static void
encode_columns(const HtableMapping *mapping, const HtablePackedCell *cell, TupleTableSlot *slot,
			   const rc_phoenix_row *old, rc_bytes *elements)
{
	StringInfoData all;

	initStringInfo(&all);
	/* The buffer may move, so the data are offsets at first.  None is 0, which means an absent element. */
	appendStringInfoChar(&all, RC_PHOENIX_ROW_FIRST_BYTE);
	foreach_ptr(HtableColumn, column, cell->columns)
	{
		rc_bytes   *element = &elements[column->element - 1];
		Datum		value = slot->tts_values[column->attnum - 1];
		int			begin = all.len;
		rc_bytes	before = {0};

		if (slot->tts_isnull[column->attnum - 1])
			continue;
		if (element->data != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("two columns are element %d of one cell", column->element),
					 errdetail("One of them is \"%s\".", column->name)));
		if (old != NULL)
			before = rc_phoenix_row_get(old, column->element, &(bool) {0});
		if (before.data == NULL || !htable_codec_keep(column->codec, before, value, &all))
			column->codec->encode(column->codec, value, &all);
		if (all.len > begin || htable_empty_value_is_stored(mapping, column))
			*element = (rc_bytes) {(const uint8_t *) (uintptr_t) begin, all.len - begin};
	}
	for (int i = 0; i < cell->elements; i++)
	{
		if (elements[i].data != NULL)
			elements[i].data = (const uint8_t *) all.data + (uintptr_t) elements[i].data;
	}
}

/* Another foreign table may declare positions after an absent element, so its padding is kept, too. */
static void
keep_unwritten_elements(const HtablePackedCell *cell, const rc_phoenix_row *old, int n, rc_bytes *elements)
{
	for (int i = 1; i <= n; i++)
	{
		bool		present;

		if (bms_is_member(i, cell->written))
			continue;
		elements[i - 1] = rc_phoenix_row_get(old, i, &present);
		if (!present && htable_column_is_packed(cell->first))
			elements[i - 1].len = rc_phoenix_row_offset(old, i + 1) - rc_phoenix_row_offset(old, i);
	}
}

static void
erase_undeclared_elements(const HtableMapping *mapping, const HtablePackedCell *cell, int n, rc_bytes *elements)
{
	Bitmapset  *declared = NULL;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL && mapping->columns[i]->packed_with == cell->first->packed_with)
			declared = bms_add_member(declared, mapping->columns[i]->element);
	}
	for (int i = 1; i <= n; i++)
	{
		if (!bms_is_member(i, declared))
			elements[i - 1] = (rc_bytes) {0};
	}
}

/* Pads absent elements so that each column with a position begins there, and the cell covers its width. */
static void
pad_to_positions(const HtableMapping *mapping, const HtablePackedCell *cell, rc_bytes *elements)
{
	size_t		offset = 1;
	int			i = 0;

	foreach_ptr(const HtableColumn, column, cell->positioned)
	{
		while (i < column->element - 1)
			offset += elements[i++].len;
		if (offset < column->position && i > 0 && elements[i - 1].data == NULL)
		{
			elements[i - 1].len += column->position - offset;
			offset = column->position;
		}
		if (offset != column->position)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("column \"%s\" of foreign table \"%s\" cannot be written at its position %d",
							column->name, mapping->relname, column->position),
					 errdetail("The elements before it end at position %zu.", offset),
					 errhint("Give the columns of fixed width the first elements, and each of them a position.")));
		if (elements[i].data == NULL)
			elements[i].len = Max(elements[i].len, column->codec->width);
	}
}

/* Returns the palloc'd bytes of a cell, given its written elements.  `old` is the stored cell, or NULL. */
static rc_bytes
join_elements(const HtableMapping *mapping, const HtablePackedCell *cell, const rc_phoenix_row *old, int n,
			  rc_bytes *elements, bool erases_dropped)
{
	rc_bytes	bytes;
	rc_status	status;

	if (old != NULL)
		keep_unwritten_elements(cell, old, n, elements);
	if (erases_dropped)
		erase_undeclared_elements(mapping, cell, n, elements);
	pad_to_positions(mapping, cell, elements);
	status = rc_phoenix_row_write(&htable_codec_host, elements, n, &bytes);
	htable_codec_check_memory(status);
	if (status != RC_OK)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("the columns of a family are too large for one cell")));
	return bytes;
}

rc_bytes
htable_packed_cell_encode(const HtableMapping *mapping, const HtablePackedCell *cell, TupleTableSlot *slot,
						  const HtableStoredRow *stored, bool erases_dropped)
{
	const rc_cell *before = NULL;
	rc_phoenix_row opened;
	rc_phoenix_row *old = NULL;
	int			n = cell->elements;
	rc_bytes   *elements;

	if (stored != NULL)
		before = htable_rowstore_cell(stored, cell->first->family, cell->first->qualifier);
	if (before != NULL)
	{
		old = &opened;
		n = open_stored_cell(mapping, cell, stored->key, before, old);
	}
	elements = palloc0_array(rc_bytes, n);
	encode_columns(mapping, cell, slot, old, elements);
	return join_elements(mapping, cell, old, n, elements, erases_dropped);
}

rc_bytes
htable_packed_cell_of_dropped_elements(const HtableMapping *mapping)
{
	HtablePackedCell cell = {.positioned = mapping->dropped_elements};
	int			n = Max(list_length(cell.positioned), 1);

	return join_elements(mapping, &cell, NULL, n, palloc0_array(rc_bytes, n), false);
}

rc_bytes
htable_packed_cell_complete(const HtableMapping *mapping, const HtableColumn *first, const HtableRow *row,
							rc_bytes proposed, const rc_cell *stored)
{
	HtablePackedCell cell = {first,.positioned = htable_positioned_columns(mapping, first)};
	rc_phoenix_row new;
	rc_phoenix_row old;
	rc_bytes   *elements;
	int			n;

	if (!rc_phoenix_row_open(&new, proposed))
		elog(ERROR, "a packed cell of foreign table \"%s\" was encoded wrongly", mapping->relname);
	cell.elements = (int) rc_phoenix_row_last(&new);
	n = open_stored_cell(mapping, &cell, row->key, stored, &old);
	elements = palloc0_array(rc_bytes, n);
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column == NULL || column->packed_with != first->packed_with || bms_is_member(i + 1, row->kept_elements))
			continue;
		cell.written = bms_add_member(cell.written, column->element);
		elements[column->element - 1] = rc_phoenix_row_get(&new, column->element, &(bool) {0});
	}
	return join_elements(mapping, &cell, &old, n, elements,
						 htable_may_erase_dropped_values(mapping, HTABLE_WRITE_TRANSACTION));
}

/* ---- other foreign tables ---- */

/* A table that declares no element replaces the whole cell, so its dropped elements do not count. */
static List *
columns_with_dropped_elements(const HtableMapping *mapping)
{
	List	   *columns = NIL;

	for (int i = 0; i < mapping->natts; i++)
	{
		if (mapping->columns[i] != NULL)
			columns = lappend(columns, mapping->columns[i]);
	}
	if (mapping->is_packed)
		columns = list_concat(columns, mapping->dropped_elements);
	return columns;
}

/* Could writing this element move that of another table from its position, or change its width? */
static bool
may_shift_element(const HtableColumn *written, const HtableColumn *other)
{
	if (other->position == 0 || written->element > other->element)
		return false;
	if (written->element < other->element)
		return written->position == 0;
	return written->position != other->position || written->codec->width != other->codec->width;
}

/*
 * Could the statement replace the cell of this column of another table, and lose the column's value or position?  An
 * UPDATE of elements keeps the others.  `written` has the writer's columns and dropped elements.
 */
static bool
overwrites_element(const HtableMapping *writer, const List *written, CmdType operation, const HtableColumn *other)
{
	bool		has_elements = false;
	bool		has_this_element = false;

	foreach_ptr(const HtableColumn, column, written)
	{
		if (!htable_column_shows_cell(column, other->family, other->qualifier))
			continue;
		if (!htable_column_is_packed(column) || may_shift_element(column, other))
			return true;
		has_elements = true;
		/* Padding for a dropped element, which has no attribute number, would erase a column's value. */
		has_this_element |= column->element == other->element && (column->attnum != 0 || other->attnum == 0);
	}
	if (!has_elements)
		return htable_column_is_in_marker(writer, other);
	return operation == CMD_INSERT && !has_this_element;
}

/* Any role can declare a packed table.  One of a role that could not drop the writer neither refuses nor delays it. */
static void
check_against_packed_table(const HtableMapping *writer, CmdType operation, Oid relid)
{
	bool		refuses = has_privs_of_role(htable_owner_of_relation(relid), htable_owner_of_relation(writer->relid));
	const List *written = columns_with_dropped_elements(writer);
	const HtableMapping *packed;
	const List *packed_columns = NIL;

	if (refuses)
		LockRelationOid(relid, AccessShareLock);
	else if (!ConditionalLockRelationOid(relid, AccessShareLock))
		return;
	packed = htable_has_relation(relid) ? htable_mapping_try(relid) : NULL;
	if (packed != NULL && packed->options->exclusive)
		packed_columns = columns_with_dropped_elements(packed);
	foreach_ptr(const HtableColumn, column, packed_columns)
	{
		if (!htable_column_is_packed(column) || !overwrites_element(writer, written, operation, column))
			continue;
		ereport(refuses ? ERROR : WARNING,
				(errcode(refuses ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_WARNING),
				 errmsg("writing foreign table \"%s\" could erase column \"%s\" of foreign table \"%s\"",
						writer->relname, column->name, packed->relname),
				 errdetail("Both declare one packed cell."),
				 errhint("Write through the packed table. Or declare all of its elements and positions, and no "
						 "map or other column for that cell.")));
		break;
	}
	UnlockRelationOid(relid, AccessShareLock);
}

void
htable_protect_packed_tables(HtableConnection *connection, const HtableMapping *writer, CmdType operation)
{
	/* A moved table defines its cell.  Another declaration may still have its dropped columns. */
	if (operation == CMD_DELETE || (writer->is_packed && writer->options->local_definition != NULL))
		return;
	foreach_oid(table_oid, htable_other_exclusive_tables(writer->relid, writer->table_name))
	{
		if (htable_has_relation(table_oid) && htable_foreign_table_has_elements(table_oid) &&
			htable_compare_cluster(htable_cluster_of(connection, writer->table_name),
								   GetForeignServerIdByRelId(table_oid)) != HTABLE_OTHER_CLUSTER)
			check_against_packed_table(writer, operation, table_oid);
	}
}
