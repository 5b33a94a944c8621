/*
 * mirror_spellings.c
 *		The table htable_mirror_spellings: row keys that are not the canonical encoding of their value.
 *
 * HBase may have the integer 7 as "7" or as "007".  Only the first can be derived from the local row,
 * so the other "spellings" are stored here, under a hash of the key columns' bytes.  A superfluous
 * entry costs only a read.  If entries may be missing, as in a mirror of version 1.2, all row keys
 * are read once.
 */
#include "mirror_rows.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"

#define SPELLINGS_TABLE	"htable_mirror_spellings"

/* Row keys read per batch when all keys are searched for spellings. */
#define KEY_SCAN_BATCH_ROWS	10000

enum
{
	SPELLING_LOCAL, SPELLING_VALUE_HASH, SPELLING_KEY_HASH, SPELLING_KEY, SPELLING_COLUMNS
};

Relation
htable_spellings_open(void)
{
	return htable_mirror_open_table(SPELLINGS_TABLE, SPELLING_COLUMNS, RowExclusiveLock);
}

void
htable_spellings_clear(Oid local)
{
	htable_keyed_clear(htable_spellings_open(), local);
}

/* ---- single entries ---- */

static uint64
hash_values(const HtableMirrorRel *mrel, const Datum *values, const bool *nulls)
{
	StringInfoData image;
	uint64		hash;

	initStringInfo(&image);
	for (int i = 0; i < mrel->keys->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(mrel->keys, i);
		Datum		value = 0;
		rc_bytes	bytes = {(const uint8_t *) &value, nulls[i] ? 0 : column->attlen};

		if (!nulls[i] && column->attbyval)
			store_att_byval(&value, values[i], column->attlen);
		else if (!nulls[i] && column->attlen == -1)
			bytes = htable_mirror_bytes_of(values[i]);
		else if (!nulls[i])
			bytes.data = (const uint8_t *) DatumGetPointer(values[i]);
		htable_changes_add_key(&image, bytes);
	}
	hash = htable_keyed_hash((rc_bytes) {(const uint8_t *) image.data, image.len});
	pfree(image.data);
	return hash;
}

static uint64
hash_tuple(const HtableMirrorRel *mrel, HeapTuple tuple)
{
	Datum		values[INDEX_MAX_KEYS];
	bool		nulls[INDEX_MAX_KEYS];

	heap_deform_tuple(tuple, mrel->keys, values, nulls);
	return hash_values(mrel, values, nulls);
}

/* Inserts the entry for `key` if `wanted`, else deletes it; does nothing if the table is already in that state. */
static void
set_entry(Relation table, Oid local, uint64 hash, rc_bytes key, bool wanted)
{
	HtableKeyedScan scan = htable_keyed_begin(table, local, hash, false);
	uint64		key_hash = htable_keyed_hash(key);
	bool		found = false;

	while (!found && htable_keyed_next(&scan))
		found = DatumGetUInt64(scan.values[SPELLING_KEY_HASH]) == key_hash;
	if (found && !wanted)
		CatalogTupleDelete(table, &scan.row->t_self);
	htable_keyed_end(&scan);
	if (wanted && !found)
		htable_keyed_insert(table, (Datum[]) {ObjectIdGetDatum(local), UInt64GetDatum(hash), UInt64GetDatum(key_hash),
											  htable_bytes_datum(key)});
	CommandCounterIncrement();
}

void
htable_spellings_add_new(const HtableMirrorRel *mrel, Relation table, const HtableReader *reader, rc_bytes key)
{
	htable_keyed_insert(table, (Datum[]) {ObjectIdGetDatum(mrel->mirror->local),
										  UInt64GetDatum(hash_values(mrel, reader->values, reader->nulls)),
						UInt64GetDatum(htable_keyed_hash(key)), htable_bytes_datum(key)});
}

void
htable_spellings_forget(const HtableMirrorRel *mrel, HeapTuple tuple, rc_bytes key)
{
	Relation	table = htable_spellings_open();

	if (table == NULL)
		return;
	set_entry(table, mrel->mirror->local, hash_tuple(mrel, tuple), key, false);
	table_close(table, NoLock);
}

/* ---- finding spellings ---- */

static List *
add_copy(List *keys, rc_bytes key)
{
	rc_bytes   *copy = palloc(sizeof(rc_bytes));

	*copy = htable_bytes_copy(key);
	return lappend(keys, copy);
}

/* A search for the non-canonical row keys of `n` key values. */
typedef struct SpellingSearch
{
	const HtableMirrorRel *mrel;
	Relation	table;			/* htable_mirror_spellings; NULL with version 1.2 of the extension */
	int			n;
	uint64	   *hashes;			/* hash of each key value */
	List	  **found;			/* for each key value, its row keys (rc_bytes) */
} SpellingSearch;

static void
record_spelling(const SpellingSearch *search, HeapTuple value, const HtableMirrorRow *row, MemoryContext results)
{
	uint64		hash = hash_tuple(search->mrel, value);
	MemoryContext caller;

	if (search->table != NULL)
	{
		set_entry(search->table, search->mrel->mirror->local, hash, row->key, true);
		return;
	}
	caller = MemoryContextSwitchTo(results);
	for (int i = 0; i < search->n; i++)
		if (search->hashes[i] == hash)
			search->found[i] = add_copy(search->found[i], row->key);
	MemoryContextSwitchTo(caller);
}

/*
 * Returns the keys in `others`, a table with the alias l, that equal the key of one of `rows` without being
 * binary equal, as with 1.0 and 1.00.
 */
static HtableQueryResult
query_equal_variants(const HtableMirrorRel *mrel, const List *rows, const char *others)
{
	const Bitmapset *key = bms_add_range(NULL, 0, mrel->keys->natts - 1);

	return htable_mirror_query(htable_mirror_column_list(mrel, "l.", key),
							   psprintf("h JOIN %s ON %s WHERE %s", others, htable_mirror_rel_same_key(mrel),
										htable_mirror_differs(mrel, key)),
							   rows, mrel->keys);
}

static void
record_equal_variants(const SpellingSearch *search, List *rows, MemoryContext results)
{
	HtableQueryResult local;
	ListCell   *lc;

	foreach(lc, rows)
		if (((HtableMirrorRow *) lfirst(lc))->tuple == NULL)
			rows = foreach_delete_current(rows, lc);
	local = query_equal_variants(search->mrel, rows, htable_mirror_rel_target(search->mrel));
	for (int i = 0; i < local.n; i++)
		record_spelling(search, local.tuples[i], htable_result_row(&local, i, rows), results);
}

/* Reads all row keys, and stores the spellings in search->table, or without it the wanted ones in search->found. */
static void
read_all_keys(const SpellingSearch *search)
{
	const HtableMirrorRel *mrel = search->mrel;
	MemoryContext results = CurrentMemoryContext;
	HtableRowBatch batch = {.is_complete = false};
	StringInfoData after;
	ListCell   *lc;

	initStringInfo(&after);
	MemoryContextSwitchTo(AllocSetContextCreate(results, "htable_fdw row keys", ALLOCSET_DEFAULT_SIZES));
	for (; !batch.is_complete; MemoryContextReset(CurrentMemoryContext))
	{
		batch = htable_mirror_read(mrel, htable_ranges_after(htable_mirror_rel_all_keys(mrel),
															 (rc_bytes) {(const uint8_t *) after.data, after.len}),
								   KEY_SCAN_BATCH_ROWS, HTABLE_READ_KEYS);
		if (batch.failure != NULL)
			htable_mirror_raise(mrel, batch.failure);
		foreach(lc, batch.rows)
		{
			const HtableMirrorRow *row = lfirst(lc);

			if (row->is_spelling)
				record_spelling(search, row->tuple, row, results);
			resetStringInfo(&after);
			appendBinaryStringInfo(&after, (const char *) row->key.data, (int) row->key.len);
		}
		if (!htable_key_equality_is_binary(mrel))
			record_equal_variants(search, batch.rows, results);
	}
	MemoryContextDelete(MemoryContextSwitchTo(results));
}

static void
look_up_spellings(const SpellingSearch *search)
{
	Oid			local = search->mrel->mirror->local;

	if (!htable_keyed_has_any(search->table, local))
		return;
	for (int i = 0; i < search->n; i++)
	{
		HtableKeyedScan scan = htable_keyed_begin(search->table, local, search->hashes[i], false);

		while (htable_keyed_next(&scan))
			search->found[i] = add_copy(search->found[i], htable_mirror_bytes_of(scan.values[SPELLING_KEY]));
		htable_keyed_end(&scan);
	}
}

List **
htable_spellings_find(const HtableMirrorRel *mrel, HeapTuple *tuples, int n)
{
	SpellingSearch search = {mrel, NULL, n, palloc(sizeof(uint64) * n), palloc0(sizeof(List *) * n)};
	uint64		declaration = htable_mirror_declaration_hash(mrel);

	if (n == 0)
		return search.found;
	for (int i = 0; i < n; i++)
		search.hashes[i] = hash_tuple(mrel, tuples[i]);
	search.table = htable_spellings_open();
	if (search.table == NULL || mrel->mirror->spellings_hash != declaration)
	{
		htable_spellings_clear(mrel->mirror->local);
		read_all_keys(&search);
		mrel->mirror->spellings_hash = declaration;
	}
	if (search.table != NULL)
	{
		look_up_spellings(&search);
		table_close(search.table, NoLock);
	}
	return search.found;
}

/* ---- keeping spellings up to date ---- */

/*
 * Copies the row keys of a replaced row to the row that replaces it, where their keys are equal but not
 * binary equal.  HBase may still have those row keys.
 */
static void
inherit_spellings(const HtableMirrorRel *mrel, Relation table, const List *rows, const char *others)
{
	HtableQueryResult replaced = query_equal_variants(mrel, rows, others);
	rc_bytes   *encoded = htable_mirror_encode_keys(mrel, replaced.tuples, replaced.n);
	List	  **spellings = htable_spellings_find(mrel, replaced.tuples, replaced.n);

	for (int i = 0; i < replaced.n; i++)
	{
		uint64		hash = hash_tuple(mrel, htable_result_row(&replaced, i, rows)->tuple);
		List	   *keys = encoded[i].len > 0 ? lappend(spellings[i], &encoded[i]) : spellings[i];
		ListCell   *lc;

		foreach(lc, keys)
			set_entry(table, mrel->mirror->local, hash, *(rc_bytes *) lfirst(lc), true);
	}
}

/* Records the keys of rows that exist in HBase but have no tuple, because a cell does not decode. */
static void
record_undecoded_keys(const HtableMirrorRel *mrel, Relation table, const List *rows)
{
	List	   *undecoded = NIL;
	ListCell   *lc;

	foreach(lc, rows)
	{
		const HtableMirrorRow *row = lfirst(lc);

		if (row->exists && row->tuple == NULL && row->error != NULL)
			undecoded = lappend(undecoded, memcpy(palloc(sizeof(*row)), row, sizeof(*row)));
	}
	if (undecoded != NIL)
		htable_mirror_decode_keys(mrel, undecoded);
	foreach(lc, undecoded)
	{
		const HtableMirrorRow *row = lfirst(lc);

		if (row->tuple != NULL)
			set_entry(table, mrel->mirror->local, hash_tuple(mrel, row->tuple), row->key, true);
	}
}

void
htable_spellings_update(const HtableMirrorRel *mrel, const List *rows)
{
	Relation	table = htable_spellings_open();
	List	   *existing = NIL;
	bool		has_any;
	ListCell   *lc;

	if (table == NULL)
		return;
	record_undecoded_keys(mrel, table, rows);
	has_any = htable_keyed_has_any(table, mrel->mirror->local);
	foreach(lc, rows)
	{
		HtableMirrorRow *row = lfirst(lc);

		if (row->tuple != NULL && (row->exists ? row->is_spelling : has_any))
			set_entry(table, mrel->mirror->local, hash_tuple(mrel, row->tuple), row->key, row->exists);
		if (row->tuple != NULL && row->exists)
			existing = lappend(existing, row);
	}
	if (existing != NIL && !htable_key_equality_is_binary(mrel))
	{
		inherit_spellings(mrel, table, existing, htable_mirror_rel_target(mrel));
		inherit_spellings(mrel, table, existing, "h AS l");
	}
	table_close(table, NoLock);
}
