/*
 * lost_updates.c
 *		Keeps a transaction in REPEATABLE READ from overwriting what another one has committed since it began to read.
 *
 * A program may compute a change from an earlier query, and then no condition of the change covers the value that it
 * has read.  Tables with "mvcc" know their snapshots.  For the others, the transaction notes the position in
 * write_stamps.c before its first query of each HBase table, and fails if it changes what has been written since.
 *
 * Two changes of a row conflict if they concern one column family.  If both only write versions or delete columns,
 * as shape "cells" does, they must concern one cell.  Only COMMITs of this server are known, so other programs and
 * mode "through" stay unnoticed.
 *
 * In any isolation level, the same writes tell a DELETE of a cell that another one has come first.
 */
#include "pending.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

/* Deleted cells that are noted one by one, in 7 MB.  Any further column counts as deleted by the first such DELETE. */
#define MAX_NOTED_DELETIONS		100000

typedef struct FirstRead
{
	HtableRowId table;			/* The ID of the empty key for all clusters, which needs no connection. */
	HtableWritePosition position;
} FirstRead;

/* A cell that a DELETE in shape "cells" has removed. */
typedef struct Deletion
{
	HtableRowId cell;
	HtableWritePosition since;	/* When the statement began. */
	SubTransactionId subtransaction;
	struct Deletion *previous;
} Deletion;

typedef struct KnownWrite
{
	HtableRowId id;
	uint64		number;			/* Its last place in the sequence of all writes. */
} KnownWrite;

/* The tables are in TopTransactionContext, and NULL until they are needed. */
static struct
{
	HTAB	   *first_reads;
	HTAB	   *writes;			/* A copy of the shared ring, which would have to be searched for each row. */
	uint64		first_write;	/* The copy has the writes from this one on, and before the next. */
	uint64		next_write;
	HTAB	   *deletions;
	Deletion   *last_deletion;
	HtableWritePosition before_deletions;
}			known;

/* ---- first reads ---- */

static HTAB *
make_table_by_id(const char *name, Size entry_size)
{
	HASHCTL		control = {.keysize = sizeof(HtableRowId),.entrysize = entry_size,.hcxt = TopTransactionContext};

	return hash_create(name, 16, &control, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
}

static FirstRead *
search_first_read(const char *table_name, HASHACTION action, bool *found)
{
	HtableRowId table = htable_rowlock_id(NULL, table_name, (rc_bytes) {0});

	return hash_search(known.first_reads, &table, action, found);
}

void
htable_note_read_without_snapshot(const char *table_name)
{
	HtableWritePosition position = htable_write_position();
	FirstRead  *first;
	bool		found;

	if (known.first_reads == NULL)
		known.first_reads = make_table_by_id("htable_fdw first reads", sizeof(FirstRead));
	first = search_first_read(table_name, HASH_ENTER, &found);
	if (!found)
		first->position = position;
}

bool
htable_may_lose_updates(void)
{
	return known.first_reads != NULL;
}

void
htable_lost_updates_at_end(void)
{
	memset(&known, 0, sizeof(known));
}

/* ---- the writes since then ---- */

/* Returns false if the ring no longer has all writes from `since` on. */
static bool
copy_new_writes(uint64 since)
{
	uint64		end = htable_write_position().nwrites;

	/* REPEATABLE READ will need the older writes again, so it fills a gap. */
	bool		fills_gap = htable_may_lose_updates() && end - known.next_write < HTABLE_MAX_RECENT_WRITES;
	bool		copy_has_start = known.writes != NULL && known.first_write <= since &&
		(since <= known.next_write || fills_gap);
	bool		copy_is_too_long = end - known.first_write > 2 * HTABLE_MAX_RECENT_WRITES;

	if (end - since >= HTABLE_MAX_RECENT_WRITES)
		return false;
	if (!copy_has_start || copy_is_too_long)
	{
		HTAB	   *former = known.writes;

		/* A COMMIT may go back by one statement at a time, so the copy then doubles. */
		bool		goes_back = former != NULL && since < known.first_write;
		uint64		length = Min((end - since) * (goes_back ? 2 : 1), Min(end, HTABLE_MAX_RECENT_WRITES));

		known.writes = make_table_by_id("htable_fdw concurrent writes", sizeof(KnownWrite));
		known.first_write = known.next_write = end - length;
		hash_destroy(former);
	}
	for (; known.next_write < end; known.next_write++)
	{
		HtableRowId id = htable_recent_write(known.next_write);

		((KnownWrite *) hash_search(known.writes, &id, HASH_ENTER, NULL))->number = known.next_write;
		CHECK_FOR_INTERRUPTS();
	}
	return htable_write_position().nwrites - since < HTABLE_MAX_RECENT_WRITES;
}

/* Returns the number of writes up to the last one with this ID, or 0 if the copy has none. */
static uint64
count_writes_up_to(HtableRowId id)
{
	const KnownWrite *write = hash_search(known.writes, &id, HASH_FIND, NULL);

	return write != NULL ? write->number + 1 : 0;
}

/* ---- deleted cells ---- */

/* Is a deletion known to be the last write of a cell since then? */
static bool
cell_was_deleted_since(HtableRowId table, HtableRowId row, HtableRowId cell, HtableWritePosition since)
{
	if (!htable_row_may_be_written(table, row, since.clock) || !copy_new_writes(since.nwrites))
		return false;
	return count_writes_up_to(htable_id_of_deletion(cell)) > Max(since.nwrites, count_writes_up_to(cell));
}

static bool
has_too_many_deletions(void)
{
	return hash_get_num_entries(known.deletions) >= MAX_NOTED_DELETIONS;
}

static void
note_deletion(HtableRowId cell, HtableWritePosition since)
{
	Deletion   *deletion;
	bool		found;

	if (known.deletions == NULL)
		known.deletions = make_table_by_id("htable_fdw deleted cells", sizeof(Deletion));
	if (known.last_deletion == NULL)
		known.before_deletions = since;
	if (has_too_many_deletions())
		return;
	deletion = hash_search(known.deletions, &cell, HASH_ENTER, &found);
	if (found)
		return;
	*deletion = (Deletion) {cell, since, GetCurrentSubTransactionId(), known.last_deletion};
	known.last_deletion = deletion;
}

bool
htable_claim_cell_for_deletion(HtableRowId table, HtableRowId row, HtableRowId cell, HtableWritePosition since)
{
	if (cell_was_deleted_since(table, row, cell, since))
		return false;
	note_deletion(cell, since);
	return true;
}

void
htable_forget_claimed_cells(SubTransactionId aborted)
{
	while (known.last_deletion != NULL && known.last_deletion->subtransaction >= aborted)
	{
		HtableRowId cell = known.last_deletion->cell;

		known.last_deletion = known.last_deletion->previous;
		(void) hash_search(known.deletions, &cell, HASH_REMOVE, NULL);
	}
}

bool
htable_change_repeats_deletion(HtableConnection *connection, const char *table_name, rc_bytes key, const rc_netrow *net)
{
	HtableRowId table;
	HtableRowId row;

	if (known.last_deletion == NULL)
		return false;
	table = htable_rowlock_id(connection, table_name, (rc_bytes) {0});
	row = htable_rowlock_id(connection, table_name, key);
	for (const rc_net_cell *cell = net->cells; cell < net->cells + net->ncells; cell++)
	{
		HtableRowId id = htable_id_of_cell(row, cell->family, cell->qualifier);
		const Deletion *noted = hash_search(known.deletions, &id, HASH_FIND, NULL);
		bool		is_claimed = cell->value.data == NULL && (noted != NULL || has_too_many_deletions());

		if (is_claimed && cell_was_deleted_since(table, row, id, noted != NULL ? noted->since : known.before_deletions))
			return true;
	}
	return false;
}

/* ---- the test of a change ---- */

typedef struct ChangedRow
{
	HtableRowId id;
	rc_netrow	net;			/* All changes of the transaction, since an UPDATE may follow its own INSERT. */
	uint64		since;			/* The number of writes before the first read. */
	bool		is_unknown;		/* Any part may have been written. */
} ChangedRow;

/* Has the family been written as a whole, or in the part `within` it? */
static bool
was_written(const ChangedRow *row, HtableRowId family, HtableRowId within)
{
	return row->is_unknown || count_writes_up_to(family) > row->since || count_writes_up_to(within) > row->since;
}

/* As in a local table, an INSERT may follow another transaction's DELETE.  Its own condition finds any other write. */
static bool
family_conflicts(const ChangedRow *row, rc_bytes name)
{
	HtableRowId family = htable_id_of_part(row->id, name);

	return !rc_netrow_has_family(&row->net.absent, name) && was_written(row, family, htable_id_of_some_cell(family));
}

static bool
cell_conflicts(const ChangedRow *row, rc_bytes family_name, rc_bytes qualifier)
{
	HtableRowId family = htable_id_of_part(row->id, family_name);

	return !rc_netrow_has_family(&row->net.absent, family_name) &&
		was_written(row, family, htable_id_of_part(family, qualifier));
}

static bool
any_family_conflicts(const ChangedRow *row, const rc_net_families *families)
{
	for (size_t i = 0; i < families->n; i++)
	{
		if (family_conflicts(row, families->names[i]))
			return true;
	}
	return false;
}

static bool
change_conflicts(const ChangedRow *row)
{
	const rc_netrow *net = &row->net;
	bool		conflicts = any_family_conflicts(row, &net->emptied);

	/* A change of the row key deletes all families, and compares all their cells. */
	if (net->emptied.all)
	{
		for (size_t i = 0; i < net->ncompared; i++)
			conflicts |= family_conflicts(row, net->compared[i].family);
	}
	/* An UPDATE may rest on any family that its table declares. */
	for (size_t i = 0; i < net->nexists; i++)
		conflicts |= any_family_conflicts(row, &net->exists[i]);
	for (const rc_net_cell *cell = net->cells; cell < net->cells + net->ncells; cell++)
	{
		if (cell->value.data == NULL)
			conflicts |= cell_conflicts(row, cell->family, cell->qualifier);
		else
			conflicts |= family_conflicts(row, cell->family);
	}
	/* Only an upsert's version takes the place of a value.  An inserted or deleted one concerns just itself. */
	for (const rc_net_version *version = net->versions; version < net->versions + net->nversions; version++)
	{
		if (version->value.data != NULL && !version->compared)
			conflicts |= cell_conflicts(row, version->family, version->qualifier);
	}
	return conflicts;
}

void
htable_refuse_lost_update(HtableConnection *connection, const HtablePending *pending, rc_bytes key)
{
	const char *table_name = htable_pending_table_name(pending);
	const FirstRead *first = search_first_read(table_name, HASH_FIND, NULL);
	HtableRowId table;
	ChangedRow	row;
	bool		has_all_writes;

	if (first == NULL)
		return;
	table = htable_rowlock_id(connection, table_name, (rc_bytes) {0});
	row = (ChangedRow) {.id = htable_rowlock_id(connection, table_name, key),.since = first->position.nwrites};
	/* The stamps forget nothing, but they collide, and a large COMMIT stamps its whole table.  The ring is exact. */
	if (!htable_row_may_be_written(table, row.id, first->position.clock) ||
		!htable_get_net_change_of_row(pending, key, HTABLE_NEWEST, &row.net) || !rc_netrow_has_writes(&row.net))
		return;
	has_all_writes = copy_new_writes(row.since);
	/* The table's ID stands for the rows that a COMMIT could not name. */
	row.is_unknown = !has_all_writes || count_writes_up_to(table) > row.since;
	if (!change_conflicts(&row))
		return;
	if (has_all_writes)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not serialize access due to concurrent update")));
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("could not serialize access due to concurrent update"),
			 errdetail("This server has committed more than %d writes to HBase since the transaction first read "
					   "table \"%s\", and no longer knows their rows.",
					   HTABLE_MAX_RECENT_WRITES, htable_host_text(table_name)),
			 errhint("Use shorter transactions, or READ COMMITTED.")));
}
