/*
 * index_set.c
 *		Opens the indexes of a table, derives entries from rows and changes, and sends them.
 */
#include "maintain.h"

#include "access/relation.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

/* Bytes of a queue of entries beyond which it goes to a temporary file. */
#define QUEUE_BUFFER_BYTES	(1024 * 1024)

static void
close_writers(void *set)
{
	htable_foreach_index(each, (HtableIndexSet *) set)
		rc_writer_close(each->writer, true);
}

static HtableMapping *
without_indexed_domains(HtableMapping *table, List *definitions)
{
	bool		has_domain = false;
	HtableMapping *plain;
	Relation	rel;

	foreach_ptr(HtableIndexDefinition, definition, definitions)
	{
		foreach_ptr(HtableColumn, column, htable_indexed_columns(table, definition))
			has_domain |= get_typtype(column->typid) == TYPTYPE_DOMAIN;
	}
	if (!has_domain)
		return table;
	rel = relation_open(table->relid, NoLock);
	plain = htable_mapping_without_domains(rel);
	relation_close(rel, NoLock);
	if (plain == NULL)
		elog(ERROR, "foreign table \"%s\" is not valid without its domains", table->relname);
	return plain;
}

HtableIndexSet *
htable_index_set_open(HtableConnection *connection, HtableMapping *table, List *definitions)
{
	HtableIndexSet *set = palloc0(sizeof(HtableIndexSet) + sizeof(HtableMaintainedIndex) * list_length(definitions));

	set->context = CurrentMemoryContext;
	set->row_context = AllocSetContextCreate(set->context, "htable_fdw index entries", ALLOCSET_DEFAULT_SIZES);
	set->connection = htable_session_hold(htable_session_retain(connection));
	set->table = without_indexed_domains(table, definitions);
	htable_at_reset(set->context, close_writers, set);
	for (; set->n < list_length(definitions); set->n++)
	{
		const HtableIndexDefinition *definition = list_nth(definitions, set->n);
		const char *obstacle;
		HtableIndex *index = set->indexes[set->n].index = htable_make_own_index(set->table, definition, &obstacle);

		if (index == NULL)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("cannot maintain index \"%s\" of foreign table \"%s\"", definition->name, table->relname),
					 errdetail_internal("%s", obstacle),
					 errhint(HTABLE_REINDEX_HINT)));
		set->has_unique |= definition->is_unique;
		foreach_ptr(HtableColumn, column, index->columns)
		{
			if (column->kind == HTABLE_COLUMN_CELL)
				set->cells = list_append_unique_ptr(set->cells, column);
		}
	}
	return set;
}

HtableIndexSet *
htable_index_set_of_table(HtableConnection *connection, Oid relid)
{
	Relation	rel = try_relation_open(relid, AccessShareLock);
	HtableMapping *table;

	if (rel == NULL)
		return NULL;
	table = htable_mapping_make(relid);
	relation_close(rel, NoLock);
	if (table->own_indexes == NIL)
		return NULL;
	return htable_index_set_open(connection, table, table->own_indexes);
}

const char *
htable_index_table_creator(HtableConnection *connection, const char *name)
{
	const char *creator = htable_family_attribute(connection, name, HTABLE_INDEX_ATTRIBUTE, true);

	if (creator == NULL || creator[0] == '\0')
		return NULL;
	return creator;
}

/* ---- indexed cells ---- */

void
htable_indexes_widen_lookup(const HtableIndexSet *set, HtableMultiGet *get)
{
	rc_net_families asked = {false, get->families, get->nfamilies};

	get->nqualifiers = 0;
	get->denied = NULL;
	for (int i = 0; i < set->table->nfamilies; i++)
	{
		if (!rc_netrow_has_family(&asked, set->table->families[i]))
			get->nfamilies = 0;
	}
	foreach_ptr(HtableColumn, column, set->cells)
	{
		if (!rc_netrow_has_family(&get->used, column->family))
			get->used.n = 0;
		get->but_values_of = lappend(get->but_values_of, &column->qualifier);
		get->max_versions = 1;
		/* The filter costs more than small values do, and large ones usually have a family of their own. */
		get->no_values &= get->nfamilies != 1 || htable_has_row_hint(set->table->relid, HTABLE_HINT_LARGE_VALUES);
	}
}

const rc_row *
htable_indexed_cells(const HtableIndexSet *set, const rc_row *row)
{
	rc_cell    *cells = palloc_array(rc_cell, list_length(set->cells));
	rc_row		indexed = {.cells = cells};
	rc_row	   *copy = NULL;

	for (const rc_cell *cell = row->cells; cell < row->cells + row->ncells; cell++)
	{
		if (copy == NULL && htable_mapping_reads_family(set->table, cell->family))
			copy = palloc0_object(rc_row);
		if (indexed.ncells >= list_length(set->cells))
			continue;
		foreach_ptr(const HtableColumn, column, set->cells)
		{
			if (rc_bytes_equal(cell->qualifier, column->qualifier) && rc_bytes_equal(cell->family, column->family))
			{
				cells[indexed.ncells++] = *cell;
				break;
			}
		}
	}
	if (copy != NULL)
		htable_row_copy_cells(copy, &indexed);
	pfree(cells);
	return copy;
}

typedef struct IndexedCellsRead
{
	const HtableIndexSet *set;
	const rc_row **rows;
} IndexedCellsRead;

static void
store_indexed_cells(void *ctx, int key_index, const rc_row *row)
{
	IndexedCellsRead *read = ctx;

	read->rows[key_index] = htable_indexed_cells(read->set, row);
}

const rc_row **
htable_read_indexed_cells(const HtableIndexSet *set, const rc_bytes *keys, int n)
{
	const HtableMapping *table = set->table;
	IndexedCellsRead read = {set, palloc0_array(const rc_row *, n)};
	HtableMultiGet get = {
		set->connection, table->table_name, table->families, table->nfamilies,.keys = keys,.nkeys = n,.no_values = true,
		.options = table->options,.take = store_indexed_cells,.ctx = &read
	};

	htable_indexes_widen_lookup(set, &get);
	htable_get_rows_by_key(&get, NULL);
	return read.rows;
}

/* ---- entries ---- */

static void
raise_bad_entry(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key, const HtableBadValue *bad)
{
	bool		leading_columns_may_be_too_long = bad->sqlerrcode == ERRCODE_PROGRAM_LIMIT_EXCEEDED &&
		index->definition->leading != NIL;

	ereport(ERROR,
			(errcode(bad->sqlerrcode), errmsg_internal("%s", bad->message),
			 !htable_may_read_key(set->table) ? 0 :
			 errdetail("The row has the key \"%s\".", htable_show_bytes((const char *) key.data, key.len)),
			 !leading_columns_may_be_too_long ? 0 :
			 errhint("Its entries begin with the columns of its WHERE clause. To leave them out, create it again "
					 "with \"htable_fdw.enable_leading_columns\" off.")));
}

/* Replaces each packed cell in `cells` by the indexed element. */
static bool
take_indexed_elements(const HtableIndex *index, rc_bytes *cells, HtableBadValue *bad)
{
	for (int i = 0; i < list_length(index->columns); i++)
	{
		const HtableColumn *column = list_nth(index->columns, i);

		if (!htable_take_value_of_column(column, &cells[i]))
			return htable_bad_value(bad, ERRCODE_INVALID_BINARY_REPRESENTATION,
									"the cell of column \"%s\" does not decode for index \"%s\"",
									column->name, index->name);
	}
	return true;
}

static HtableIndexEntry
entry_of_cells(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key, rc_bytes *cells, bool must_exist)
{
	HtableIndexEntry entry = {0};
	HtableBadValue bad;

	if (!(take_indexed_elements(index, cells, &bad) &&
		  htable_own_entry_make(index, set->table, key, cells, &entry, &bad)) && must_exist)
		raise_bad_entry(set, index, key, &bad);
	return entry;
}

HtableIndexEntry
htable_entry_of_row(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key, const rc_row *stored,
					const rc_netrow *net, bool must_exist)
{
	rc_bytes	cells[INDEX_MAX_KEYS];
	bool		exists;

	if (net != NULL && rc_netrow_has_any_family(&net->emptied))
		stored = NULL;
	exists = stored != NULL;
	if (net != NULL)
	{
		for (size_t i = 0; i < net->ncells && !exists; i++)
			exists = net->cells[i].value.data != NULL;
	}
	if (!exists)
		return (HtableIndexEntry) {0};
	for (int i = 0; i < list_length(index->columns); i++)
	{
		const HtableColumn *column = list_nth(index->columns, i);
		const rc_net_cell *written = net != NULL ? rc_net_find_cell(net, column->family, column->qualifier) : NULL;
		const rc_cell *cell;

		if (written != NULL)
			cells[i] = written->value;
		else if ((cell = rc_net_find_stored(stored, column->family, column->qualifier)) == NULL)
			cells[i] = (rc_bytes) {0};
		else if (cell->value.len > 0)
			cells[i] = cell->value;
		else
			cells[i] = htable_text_bytes("");
	}
	return entry_of_cells(set, index, key, cells, must_exist);
}

/* Collects the indexed cells that a change writes or compares.  Returns false if another one may exist. */
static bool
find_known_cells(const HtableIndex *index, const rc_netrow *net, rc_bytes *cells)
{
	for (int i = 0; i < list_length(index->columns); i++)
	{
		const HtableColumn *column = list_nth(index->columns, i);
		const rc_net_cell *written = rc_net_find_cell(net, column->family, column->qualifier);
		const rc_net_compared *read;

		if (written != NULL)
			cells[i] = written->value;
		else if ((read = htable_find_compared_cell(net, column)) != NULL)
			cells[i] = read->value;
		else if (column->kind == HTABLE_COLUMN_KEY)
			cells[i] = (rc_bytes) {0};
		else
			return false;
	}
	return true;
}

bool
htable_entry_after_change(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key, const rc_netrow *net,
						  bool must_exist, HtableIndexEntry *entry)
{
	rc_bytes	cells[INDEX_MAX_KEYS];

	if (rc_netrow_has_any_family(&net->emptied) || rc_netrow_has_any_family(&net->absent))
		*entry = htable_entry_of_row(set, index, key, NULL, net, must_exist);
	else if (htable_change_may_write_columns(index->columns, net, false) && find_known_cells(index, net, cells))
		*entry = entry_of_cells(set, index, key, cells, must_exist);
	else
		return false;
	return true;
}

HtableIndexEntry
htable_entry_before_change(const HtableIndexSet *set, const HtableIndex *index, rc_bytes key, const rc_netrow *net)
{
	rc_bytes	cells[INDEX_MAX_KEYS];

	if (!find_known_cells(index, &(rc_netrow) {.compared = net->compared,.ncompared = net->ncompared}, cells))
		return (HtableIndexEntry) {0};
	return entry_of_cells(set, index, key, cells, false);
}

/* The values pass through the columns' encodings, which may round them. */
bool
htable_try_entry_of_slot(const HtableIndexSet *set, const HtableIndex *index, TupleTableSlot *slot,
						 HtableIndexEntry *entry, HtableBadValue *bad)
{
	rc_bytes	cells[INDEX_MAX_KEYS] = {0};

	slot_getallattrs(slot);
	for (int i = 0; i < list_length(index->columns); i++)
	{
		const HtableColumn *column = list_nth(index->columns, i);
		StringInfoData cell;

		/* An absent cell would stand for the option "missing". */
		cells[i] = column->codec->null_form;
		if (column->kind == HTABLE_COLUMN_KEY || slot->tts_isnull[column->attnum - 1])
			continue;
		initStringInfo(&cell);
		column->codec->encode(column->codec, slot->tts_values[column->attnum - 1], &cell);
		cells[i] = htable_bytes_view(cell.data, cell.len);
	}
	return htable_own_entry_make(index, set->table, htable_key_of_slot(set->table, slot, NULL), cells, entry, bad);
}

HtableIndexEntry
htable_entry_of_slot(const HtableIndexSet *set, const HtableIndex *index, TupleTableSlot *slot)
{
	HtableIndexEntry entry;
	HtableBadValue bad;

	if (!htable_try_entry_of_slot(set, index, slot, &entry, &bad))
		raise_bad_entry(set, index, htable_key_of_slot(set->table, slot, NULL), &bad);
	return entry;
}

/* ---- queues ---- */

void
htable_entry_enqueue(const HtableIndexSet *set, HtableTempFile **queue, rc_bytes bytes, int64 timestamp)
{
	MemoryContext caller = MemoryContextSwitchTo(set->context);
	HtableQueuedEntry entry;

	if (*queue == NULL)
		*queue = htable_temp_open(CurTransactionResourceOwner, QUEUE_BUFFER_BYTES);
	entry.timestamp = timestamp;
	entry.len = bytes.len;
	memcpy(entry.bytes, bytes.data, bytes.len);
	htable_temp_append(*queue, &entry, offsetof(HtableQueuedEntry, bytes) + bytes.len);
	MemoryContextSwitchTo(caller);
}

bool
htable_entry_dequeue(HtableTempFile *queue, uint64 *offset, HtableQueuedEntry *entry)
{
	const size_t head = offsetof(HtableQueuedEntry, bytes);

	if (queue == NULL || *offset == htable_temp_length(queue) ||
		!htable_temp_try_read(queue, *offset, (uint8 *) entry, head) ||
		!htable_temp_try_read(queue, *offset + head, entry->bytes, entry->len))
		return false;
	*offset += head + entry->len;
	return true;
}

/* ---- sending ---- */

/* While interrupts are held, a pending cancel ends the wait without an error. */
static bool
must_repeat_call(rc_status status)
{
	CHECK_FOR_INTERRUPTS();
	return status == RC_INTERRUPTED && (INTERRUPTS_CAN_BE_PROCESSED() || !(QueryCancelPending || ProcDiePending));
}

static bool
all_have_succeeded(rc_writer *writer, rc_status status, rc_error *err)
{
	const rc_result *failed = rc_writer_next(writer);

	if (failed != NULL)
		*err = *failed->error;
	return failed == NULL && status == RC_OK;
}

bool
htable_entry_send(const HtableIndexSet *set, HtableMaintainedIndex *to, rc_bytes key, uint8 cell_type, int64 timestamp,
				  rc_error *err)
{
	rc_cell		cell = {
		.family = htable_text_bytes(HTABLE_INDEX_FAMILY),.value = htable_text_bytes(""),.timestamp = timestamp,
		.qualifier = htable_text_bytes(cell_type == RC_CELL_PUT ? "_" : ""),.type = cell_type
	};
	rc_mutation mutation = {cell_type == RC_CELL_PUT ? RC_PUT : RC_DELETE, &cell, 1};
	/* A row that survives a crash of HBase must have its entry, whichever of the two is flushed first. */
	rc_writer_config config = {.durability = Max(set->table->options->durability, RC_DURABILITY_SYNC_WAL)};
	rc_status	status;

	if (to->writer == NULL &&
		rc_writer_open(htable_session_client(set->connection), htable_text_bytes(to->index->entries->table_name),
					   &config, &to->writer, err) != RC_OK)
		return false;
	do
		status = rc_writer_add(to->writer, &(rc_action) {key, &mutation, 1,.resend = true}, err);
	while (must_repeat_call(status));
	return all_have_succeeded(to->writer, status, err);
}

bool
htable_entries_flush(HtableMaintainedIndex *to, rc_error *err)
{
	rc_status	status;

	if (to->writer == NULL)
		return true;
	do
		status = rc_writer_flush(to->writer, err);
	while (must_repeat_call(status));
	return all_have_succeeded(to->writer, status, err);
}

void
htable_raise_index_error(const HtableIndexSet *set, const HtableIndex *index, const rc_error *err)
{
	if (!htable_status_means_index_unreadable(err->status))
		htable_raise(set->connection, index->entries->table_name, err);
	if (err->status == RC_ACCESS_DENIED)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("cannot maintain index \"%s\" of foreign table \"%s\"", index->name, set->table->relname),
				 errdetail("HBase denies access to its table \"%s\".", htable_host_text(index->entries->table_name)),
				 errhint("In HBase, grant RW on that table or on its namespace.")));
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot maintain index \"%s\" of foreign table \"%s\"", index->name, set->table->relname),
			 errdetail("Its HBase table \"%s\" is missing or disabled.", htable_host_text(index->entries->table_name)),
			 errhint(HTABLE_REINDEX_HINT)));
}

void
htable_entry_put(const HtableIndexSet *set, HtableMaintainedIndex *to, rc_bytes key, int64 timestamp)
{
	rc_error	err;

	htable_session_set_deadline(set->connection);
	if (!htable_entry_send(set, to, key, RC_CELL_PUT, timestamp, &err))
		htable_raise_index_error(set, to->index, &err);
}

void
htable_index_set_start_flush(HtableIndexSet *set)
{
	htable_foreach_index(each, set)
	{
		if (each->writer != NULL)
			rc_writer_start_flush(each->writer);
	}
}

void
htable_index_set_flush(HtableIndexSet *set)
{
	rc_error	err;

	htable_foreach_index(each, set)
	{
		if (!htable_entries_flush(each, &err))
			htable_raise_index_error(set, each->index, &err);
	}
}
