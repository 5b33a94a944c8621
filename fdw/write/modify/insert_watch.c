/*
 * insert_watch.c
 *		Lets nested queries see the rows that running INSERTs have gathered: the checks of foreign keys, and volatile
 *		functions.  An INSERT whose table such a function uses goes on row by row.
 */
#include "insert_common.h"
#include "fdw/read/scan/scan.h"

#include "access/xact.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

/* A running INSERT in mode "transaction", whose batch a nested query may have to see. */
typedef struct BufferedInsert
{
	dlist_node	node;
	HtableModify *modify;
	void		(*finish_batch) (HtableModify *modify);
	SubTransactionId begun_in;
} BufferedInsert;

static dlist_head buffered_inserts = DLIST_STATIC_INIT(buffered_inserts);

/* Maps foreign and partitioned tables to the greatest command ID with which this transaction has used them. */
static keymap_hash *last_uses = NULL;
static CommandId last_use_of_any = FirstCommandId;

static void
unlist_buffered_insert(void *entry)
{
	dlist_delete(&((BufferedInsert *) entry)->node);
}

static void
go_row_by_row(HtableModify *modify)
{
	modify->insert->is_watched = modify->insert->waits_for_each_row = true;
	modify->relinfo->ri_BatchSize = 1;
}

static bool
shows_table_of(Oid relid, const HtableMapping *mapping)
{
	return relid == mapping->relid ||
		(htable_has_relation(relid) && htable_table_options(relid)->can->has_servers &&
		 strcmp(htable_hbase_table_of(relid), mapping->table_name) == 0);
}

/*
 * A partition's INSERT begins only after the functions of its first row have run.  One that has used a sibling then may
 * use this partition for a later row.
 */
static bool
was_used_by_function(const HtableMapping *mapping)
{
	CommandId	own = GetActiveSnapshot()->curcid;
	const HtableKeyEntry *use;
	keymap_iterator at;

	if (last_use_of_any <= own)
		return false;
	keymap_start_iterate(last_uses, &at);
	while ((use = keymap_iterate(last_uses, &at)) != NULL)
	{
		Oid			used = *(const Oid *) use->key.data;

		if (DatumGetCommandId(use->value) > own &&
			(shows_table_of(used, mapping) || htable_partition_root(used) == htable_partition_root(mapping->relid)))
			return true;
	}
	return false;
}

void
htable_list_buffered_insert(HtableModify *modify, void (*finish_batch) (HtableModify *modify))
{
	BufferedInsert *entry = MemoryContextAlloc(modify->estate->es_query_cxt, sizeof(BufferedInsert));

	*entry = (BufferedInsert) {.modify = modify,.finish_batch = finish_batch,.begun_in = GetCurrentSubTransactionId()};
	htable_at_reset(modify->estate->es_query_cxt, unlist_buffered_insert, entry);
	dlist_push_head(&buffered_inserts, &entry->node);
	if (was_used_by_function(modify->mapping))
		go_row_by_row(modify);
}

static bool
has_unsent_rows(const HtableInsert *insert)
{
	return insert->rows.nrows > 0 || insert->sort != NULL;
}

/* An inner subtransaction must not take the rows of an outer statement, since its rollback would lose them. */
static bool
try_to_finish_batch(const BufferedInsert *entry)
{
	if (has_unsent_rows(entry->modify->insert) && entry->begun_in == GetCurrentSubTransactionId())
		entry->finish_batch(entry->modify);
	return !has_unsent_rows(entry->modify->insert);
}

void
htable_send_buffered_inserts(void)
{
	dlist_iter	iter;

	dlist_foreach(iter, &buffered_inserts)
		(void) try_to_finish_batch(dlist_container(BufferedInsert, node, iter.cur));
}

void
htable_check_noted_keys_of_query(const EState *estate)
{
	dlist_iter	iter;

	dlist_foreach(iter, &buffered_inserts)
	{
		HtableModify *modify = dlist_container(BufferedInsert, node, iter.cur)->modify;

		if (modify->estate == estate)
			htable_check_noted_keys(modify);
	}
}

void
htable_settle_count_of_rows(const EState *estate)
{
	dlist_iter	iter;

	dlist_foreach(iter, &buffered_inserts)
	{
		const BufferedInsert *entry = dlist_container(BufferedInsert, node, iter.cur);
		const HtableInsert *insert = entry->modify->insert;

		if (entry->modify->estate == estate && insert->counts_later && !insert->waits_for_each_row)
			entry->finish_batch(entry->modify);
	}
}

/* A function that reads the table usually does so for the first row, when nothing is collected yet. */
static void
end_batches_of_table(Oid relid, CommandId command)
{
	dlist_iter	iter;

	dlist_foreach(iter, &buffered_inserts)
	{
		const BufferedInsert *entry = dlist_container(BufferedInsert, node, iter.cur);
		HtableModify *modify = entry->modify;

		if (command <= modify->command || !shows_table_of(relid, modify->mapping))
			continue;
		if (!try_to_finish_batch(entry) || modify->insert->holds_checked_rows ||
			(modify->relinfo->ri_NumSlots > 0 && !modify->insert->handles_slots))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("a volatile function cannot use foreign table \"%s\" in the middle of an INSERT's batch",
							get_rel_name(relid)),
					 errdetail("It would miss the rows that the batch adds to its HBase table."),
					 errhint("Declare the function STABLE if it need not see them, or insert the rows one by one.")));
		go_row_by_row(modify);
	}
}

void
htable_end_batches_before_query(const PlannedStmt *statement, CommandId command)
{
	if (command == FirstCommandId)
		return;
	foreach_ptr(const RangeTblEntry, table, statement->rtable)
	{
		rc_bytes	key = htable_bytes_view(&table->relid, sizeof(Oid));
		HtableKeyEntry *use;

		if (table->relkind != RELKIND_FOREIGN_TABLE && table->relkind != RELKIND_PARTITIONED_TABLE)
			continue;
		(void) htable_keymap_add(&last_uses, TopTransactionContext, key, 0);
		use = keymap_lookup(last_uses, key);
		use->value = CommandIdGetDatum(Max(DatumGetCommandId(use->value), command));
		last_use_of_any = Max(last_use_of_any, command);
		end_batches_of_table(table->relid, command);
	}
}

void
htable_inserts_at_xact_end(void)
{
	last_uses = NULL;
	last_use_of_any = FirstCommandId;
}
