/*
 * mvcc_rows.c
 *		Decides for which foreign tables a transaction stores images, and gives the images of rows and index entries
 *		their form.
 *
 * An image belongs to a foreign table, and only its scans read it.  A write through another declaration of the same
 * HBase table leaves images as well.  But any role can declare a table, so they go only to an owner who has the
 * privileges of the writing table's owner.
 */
#include "mvcc.h"
#include "fdw/xact/redo/redo.h"

#include "common/hashfn.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

/* A longer index entry is stored under this many leading bytes and a hash, since a B-tree could refuse it. */
#define MAX_ENTRY_BYTES		1000

/* The transaction's HtableImageOwners, including those of rolled-back subtransactions. */
static List *owners = NIL;

/* ---- owners ---- */

/* The table may have been dropped, or belong to another wrapper. */
static bool
requests_mvcc(Oid relid, const HtableMapping *writer)
{
	return SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(relid)) && !htable_mvcc_is_declined(relid) &&
		GetFdwRoutineByRelId(relid)->BeginForeignScan == GetFdwRoutineByRelId(writer->relid)->BeginForeignScan;
}

bool
htable_may_get_images(Oid relid, Oid writer)
{
	return has_privs_of_role(htable_owner_of_relation(relid), htable_owner_of_relation(writer));
}

/*
 * Returns the mappings of the foreign tables that need images of what is written through `writer`.  The others are
 * locked in this mode, as the writer is.  One that may not get images neither refuses nor delays the writer.
 */
static List *
tables_needing_images(HtableConnection *connection, const HtableMapping *writer, LOCKMODE mode)
{
	List	   *mappings = writer->has_mvcc ? list_make1(unconstify(HtableMapping *, writer)) : NIL;

	foreach_oid(relid, htable_other_exclusive_tables(writer->relid, writer->table_name))
	{
		HtableMapping *other;

		if (!requests_mvcc(relid, writer) ||
			htable_compare_cluster(htable_cluster_of(connection, writer->table_name),
								   GetForeignServerIdByRelId(relid)) == HTABLE_OTHER_CLUSTER)
			continue;
		if (htable_may_get_images(relid, writer->relid))
			LockRelationOid(relid, mode);
		else if (!ConditionalLockRelationOid(relid, AccessShareLock))
			continue;
		if (!requests_mvcc(relid, writer) || (other = htable_mapping_try(relid)) == NULL || !other->has_mvcc)
			continue;
		if (htable_may_get_images(relid, writer->relid))
			mappings = lappend(mappings, other);
		else
			ereport(WARNING,
					(errmsg("older snapshots of foreign table \"%s\" will see this change", other->relname),
					 errdetail("It has the option \"mvcc\", and shows the same HBase table as foreign table \"%s\", "
							   "which has another owner.", writer->relname),
					 errhint("Write through the table with the option, or give both tables the same owner.")));
	}
	return mappings;
}

static bool
shows_only_packed_cell(const HtableMapping *mapping)
{
	for (int i = 0; i < mapping->natts; i++)
	{
		const HtableColumn *column = mapping->columns[i];

		if (column != NULL && column->kind != HTABLE_COLUMN_KEY &&
			(column->element == 0 || !htable_column_is_in_marker(mapping, column)))
			return false;
	}
	return mapping->has_marker && mapping->nfamilies == 1;
}

static bool
takes_partial_images(const HtableMapping *mapping)
{
	return htable_enable_partial_images && mapping->has_marker && !shows_only_packed_cell(mapping);
}

static void
forget_owners(void *arg)
{
	owners = NIL;
}

static void
add_owner(const HtableMapping *mapping, Oid writer_server)
{
	MemoryContext caller;
	HtableImageOwner *owner;

	foreach_ptr(HtableImageOwner, known, owners)
	{
		if (known->relid != mapping->relid || known->writer_server != writer_server ||
			strcmp(known->table_name, mapping->table_name) != 0)
			continue;
		known->is_salted |= mapping->options->salt_buckets > 0;
		known->has_one_cell &= shows_only_packed_cell(mapping);
		known->takes_partial_images &= takes_partial_images(mapping);
		return;
	}
	if (owners == NIL)
		htable_at_reset(TopTransactionContext, forget_owners, NULL);
	caller = MemoryContextSwitchTo(TopTransactionContext);
	owner = palloc_object(HtableImageOwner);
	*owner = (HtableImageOwner) {
		mapping->relid, pstrdup(mapping->table_name), writer_server, mapping->options->salt_buckets > 0,
		shows_only_packed_cell(mapping), takes_partial_images(mapping)
	};
	owners = lappend(owners, owner);
	MemoryContextSwitchTo(caller);
}

void
htable_images_before_write(HtableConnection *connection, const HtableMapping *writer, HtableWriteMode mode)
{
	foreach_ptr(const HtableMapping, mapping, tables_needing_images(connection, writer, RowExclusiveLock))
	{
		if (mode != HTABLE_WRITE_TRANSACTION)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot write foreign table \"%s\" in write mode \"%s\"", writer->relname,
							mode == HTABLE_WRITE_BULK ? "bulk" : "through"),
					 errdetail("That mode keeps no old versions of rows, which the option \"mvcc\" of foreign table "
							   "\"%s\" needs.", mapping->relname),
					 errhint("Use write mode \"transaction\", or turn the table's option \"mvcc\" off meanwhile.")));
		add_owner(mapping, writer->serverid);
	}
}

void
htable_remove_row_images(const HtableMapping *mapping)
{
	for (int keys = HTABLE_IMAGES_BY_KEY; keys <= HTABLE_IMAGES_BY_UNSALTED_KEY; keys++)
	{
		HtableImageSet set = htable_image_set(mapping->relid, mapping->table_name, keys, NULL);

		htable_images_remove(&set);
	}
}

List *
htable_images_before_truncate(HtableConnection *connection, Oid relid)
{
	const HtableMapping *truncated = htable_mapping_try(relid);
	List	   *mappings;

	if (truncated == NULL)
		return NIL;
	mappings = tables_needing_images(connection, truncated, AccessExclusiveLock);
	foreach_ptr(const HtableMapping, mapping, mappings)
		htable_conflict_with_all_readers(mapping->relid);
	return mappings;
}

List *
htable_image_owners(Oid serverid, const char *table_name)
{
	List	   *found = NIL;

	foreach_ptr(HtableImageOwner, owner, owners)
	{
		if (owner->writer_server == serverid && strcmp(owner->table_name, table_name) == 0)
			found = lappend(found, owner);
	}
	return found;
}

bool
htable_transaction_keeps_images(void)
{
	return owners != NIL;
}

/* ---- rows ---- */

void
htable_store_row_image(HtableImageWriter *writer, const List *of_owners, const rc_row *row, bool is_partial,
					   bool changes_keys)
{
	StringInfoData cells;

	initStringInfo(&cells);
	htable_append_cells(&cells, row);
	foreach_ptr(const HtableImageOwner, owner, of_owners)
	{
		HtableImageSet set = htable_image_set(owner->relid, owner->table_name, HTABLE_IMAGES_BY_KEY, NULL);
		HtableImage image = {row->key, htable_bytes_view(cells.data, cells.len), is_partial};

		htable_store_image(writer, &set, image, changes_keys);
		if (!owner->is_salted || row->key.len <= 1)
			continue;
		/* The salt is the first byte of the key. */
		set = htable_image_set(owner->relid, owner->table_name, HTABLE_IMAGES_BY_UNSALTED_KEY, NULL);
		image.key = (rc_bytes) {row->key.data + 1, row->key.len - 1};
		htable_store_image(writer, &set, image, changes_keys);
	}
	pfree(cells.data);
}

rc_row
htable_row_of_image(const HtableImage *image, rc_bytes key)
{
	rc_bytes	rest = image->data;
	rc_cell    *cells;
	size_t		n = 0;

	while (htable_take_cell(&rest, key, &(rc_cell) {0}))
		n++;
	cells = palloc_extended(sizeof(rc_cell) * n, MCXT_ALLOC_HUGE);
	rest = image->data;
	for (size_t i = 0; i < n; i++)
		(void) htable_take_cell(&rest, key, &cells[i]);
	return (rc_row) {key, cells, n};
}

/* ---- index entries ---- */

/* Returns the leading bytes of a long entry, followed by `suffix`. */
static rc_bytes
shortened_entry(rc_bytes entry, uint64 suffix)
{
	return htable_bytes_join((rc_bytes) {entry.data, MAX_ENTRY_BYTES},
							 htable_bytes_view((const char *) &suffix, sizeof(suffix)));
}

void
htable_store_entry_image(HtableImageWriter *writer, Oid relid, const char *index_table, rc_bytes entry,
						 rc_bytes row_key)
{
	HtableImageSet set = htable_image_set(relid, index_table, HTABLE_IMAGES_BY_KEY, NULL);

	if (entry.len >= MAX_ENTRY_BYTES)
		entry = shortened_entry(entry, hash_bytes_extended(entry.data, (int) entry.len, 0));
	htable_store_image(writer, &set, (HtableImage) {entry, row_key}, false);
}

bool
htable_visit_removed_entries(HtableImageSet *set, rc_range range, bool (*visit) (void *ctx, rc_bytes row_key),
							 void *ctx)
{
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext batch_context;
	bool		goes_on = true;

	if (range.start.len >= MAX_ENTRY_BYTES)
		range = (rc_range) {shortened_entry(range.start, 0), range.stop, true, range.stop_inclusive};
	if (range.stop.len >= MAX_ENTRY_BYTES)
		range = (rc_range) {range.start, shortened_entry(range.stop, PG_UINT64_MAX), range.start_inclusive, true};
	htable_lock_index_range(set, range);
	if (!htable_images_may_exist(set))
		return true;
	batch_context = AllocSetContextCreate(caller, "htable_fdw removed entries", ALLOCSET_DEFAULT_SIZES);
	do
	{
		HtableImageBatch batch;

		MemoryContextSwitchTo(batch_context);
		batch = htable_images_read(set, range, false, INT_MAX);
		MemoryContextSwitchTo(caller);
		foreach_ptr(HtableImage, image, batch.images)
		{
			htable_conflict_with_writers(set, image);
			goes_on = goes_on && visit(ctx, image->data);
		}
		range.start = htable_bytes_copy(batch.last_key);
		range.start_inclusive = false;
		MemoryContextReset(batch_context);
	} while (goes_on && range.start.len > 0);
	MemoryContextDelete(batch_context);
	return goes_on;
}
