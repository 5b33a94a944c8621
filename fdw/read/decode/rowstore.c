/*
 * rowstore.c
 *		Rows that a statement is about to change, as they were read.
 *
 * A log of records, whose end is in memory.  A row's place is that of its
 * record: 47 bits in the form of a ctid.
 *
 * The scan hands this place on as the row's ctid.  So rows of SQL that look alike
 * stay different rows, and neither key nor condition is encoded again, which
 * might give other bytes for 007 or 7.0.
 */
#include "rowstore.h"
#include "fdw/xact/pending/temp_file.h"

#include "common/hashfn.h"
#include "utils/memutils.h"

/* A row that came: places of different rows with one hash are numbered. */
typedef struct CameKey
{
	uint64		hash;
	uint64		number;
} CameKey;

typedef struct CameEntry
{
	CameKey		key;
	uint64		place;
	char		status;
} CameEntry;

#define SH_PREFIX came
#define SH_ELEMENT_TYPE CameEntry
#define SH_KEY_TYPE CameKey
#define SH_KEY key
#define SH_HASH_KEY(tb, key) ((uint32) ((key).hash + (key).number))
#define SH_EQUAL(tb, a, b) ((a).hash == (b).hash && (a).number == (b).number)
#define SH_SCOPE static inline
#define SH_DECLARE
#define SH_DEFINE
#include "lib/simplehash.h"

struct HtableRowStore
{
	HtableRowStore *next;		/* of this backend */
	MemoryContext owner;
	Index		rti;
	MemoryContext context;
	HtableTempFile *log;
	int			begun;			/* where in the buffer the row under way begins */
	int			ncells;			/* of it */
	came_hash  *came;
	struct HtableSource *reader;
	uint64		read_at;
};

/* What a record begins with. */
typedef struct RecordHead
{
	int64		others;			/* as in HtableStoredRow, like the next */
	int64		since;
	uint64		read_at;
	uint32		len;			/* of the whole record */
	uint32		key_len;
	uint32		ncells;
} RecordHead;

typedef struct CellHead
{
	uint64		timestamp;
	uint32		family_len;
	uint32		qualifier_len;
	int32		value_len;		/* -1: not kept */
	uint32		type;
} CellHead;

/* By their places in the range table: a statement may change thousands of partitions. */
#define CHAINS	1024

static HtableRowStore *stores[CHAINS];

/* ---- owners ---- */

static void
forget_store(void *arg)
{
	HtableRowStore **link = &stores[((HtableRowStore *) arg)->rti % CHAINS];

	while (*link != NULL && *link != arg)
		link = &(*link)->next;
	if (*link != NULL)
		*link = (*link)->next;
}

static HtableRowStore *
make_store(MemoryContext owner, Index rti)
{
	MemoryContext context = AllocSetContextCreate(owner, "htable_fdw rows to change",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	HtableRowStore *store = palloc0(sizeof(HtableRowStore));

	store->owner = owner;
	store->rti = rti;
	store->context = context;
	store->begun = -1;
	store->log = htable_temp_open(CurrentResourceOwner, HTABLE_TEMP_WORK_MEM);
	htable_at_reset(context, forget_store, store);
	store->next = stores[rti % CHAINS];
	stores[rti % CHAINS] = store;
	MemoryContextSwitchTo(caller);
	return store;
}

HtableRowStore *
htable_rowstore_find(MemoryContext owner, Index rti, bool make)
{
	for (HtableRowStore *store = stores[rti % CHAINS]; store != NULL; store = store->next)
	{
		if (store->owner == owner && store->rti == rti)
			return store;
	}
	return make ? make_store(owner, rti) : NULL;
}

void
htable_rowstore_end(HtableRowStore *store)
{
	if (store != NULL)
		htable_temp_remove(store->log);
}

void
htable_rowstore_reuse(HtableRowStore *store)
{
	resetStringInfo(&store->log->buffer);
	store->begun = -1;
}

/* ---- places ---- */

static ItemPointerData
show_place(uint64 place)
{
	ItemPointerData shown;

	if (place >= HTABLE_PLACES)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("too many rows to change in one statement")));
	ItemPointerSet(&shown, (BlockNumber) (place >> 15), (OffsetNumber) ((place & 0x7FFF) + 1));
	return shown;
}

static uint64
read_place(const ItemPointerData *shown)
{
	return ((uint64) ItemPointerGetBlockNumberNoCheck(shown) << 15) |
		(uint64) (ItemPointerGetOffsetNumberNoCheck(shown) - 1);
}

/* ---- writing ---- */

void
htable_rowstore_begin_read(HtableRowStore *store, struct HtableSource *reader, uint64 read_at)
{
	store->reader = reader;
	store->read_at = read_at;
}

void
htable_rowstore_backdate_read(HtableRowStore *store, uint64 read_at)
{
	store->read_at = Min(store->read_at, read_at);
}

void
htable_rowstore_begin(HtableRowStore *store, rc_bytes key)
{
	RecordHead	head = {.read_at = store->read_at,.key_len = (uint32) key.len};

	/* what an error left half done */
	if (store->begun >= 0)
		store->log->buffer.len = store->begun;
	store->begun = store->log->buffer.len;
	store->ncells = 0;
	appendBinaryStringInfo(&store->log->buffer, (const char *) &head, sizeof(head));
	appendBinaryStringInfo(&store->log->buffer, (const char *) key.data, key.len);
}

void
htable_rowstore_add(HtableRowStore *store, rc_bytes family, rc_bytes qualifier, uint64 timestamp,
					uint8 type, rc_bytes value)
{
	CellHead	head = {timestamp, (uint32) family.len, (uint32) qualifier.len,
	value.data == NULL ? -1 : (int32) value.len, type};

	appendBinaryStringInfo(&store->log->buffer, (const char *) &head, sizeof(head));
	appendBinaryStringInfo(&store->log->buffer, (const char *) family.data, family.len);
	if (qualifier.len > 0)
		appendBinaryStringInfo(&store->log->buffer, (const char *) qualifier.data, qualifier.len);
	if (value.data != NULL)
		appendBinaryStringInfo(&store->log->buffer, (const char *) value.data, value.len);
	store->ncells++;
}

ItemPointerData
htable_rowstore_finish(HtableRowStore *store, int64 others, int64 since)
{
	int			begun = store->begun;
	ItemPointerData place = show_place(store->log->stored + begun);
	RecordHead	head;

	memcpy(&head, store->log->buffer.data + begun, sizeof(head));
	head.len = store->log->buffer.len - begun;
	head.ncells = store->ncells;
	head.others = others;
	head.since = since;
	memcpy(store->log->buffer.data + begun, &head, sizeof(head));
	store->begun = -1;
	htable_temp_spill(store->log);
	return place;
}

/* ---- reading ---- */

static rc_bytes
take_bytes(const char **at, Size len)
{
	rc_bytes	bytes = {(const uint8_t *) *at, len};

	*at += len;
	return bytes;
}

HtableStoredRow
htable_rowstore_get(HtableRowStore *store, const ItemPointerData *shown)
{
	uint64		place = read_place(shown);
	HtableStoredRow row = {.nputs = 0};
	RecordHead	head;
	char	   *record;
	const char *at;

	htable_temp_read(store->log, place, &head, sizeof(head));
	record = palloc(head.len);
	htable_temp_read(store->log, place, record, head.len);
	at = record + sizeof(head);
	row.key = take_bytes(&at, head.key_len);
	row.others = head.others;
	row.since = head.since;
	row.reader = store->reader;
	row.read_at = head.read_at;
	row.cells = palloc0(sizeof(rc_cell) * Max(head.ncells, 1));
	row.ncells = (int) head.ncells;
	for (int i = 0; i < row.ncells; i++)
	{
		rc_cell    *cell = &row.cells[i];
		CellHead	cell_head;

		memcpy(&cell_head, at, sizeof(cell_head));
		at += sizeof(cell_head);
		cell->timestamp = cell_head.timestamp;
		cell->type = (uint8_t) cell_head.type;
		cell->family = take_bytes(&at, cell_head.family_len);
		cell->qualifier = take_bytes(&at, cell_head.qualifier_len);
		if (cell_head.value_len >= 0)
			cell->value = take_bytes(&at, (Size) cell_head.value_len);
		row.nputs += cell->type == RC_CELL_PUT;
	}
	return row;
}

const rc_cell *
htable_rowstore_cell(const HtableStoredRow *row, rc_bytes family, rc_bytes qualifier)
{
	return rc_net_find_stored(&(rc_row) {row->key, row->cells, row->nputs}, family, qualifier);
}

/* ---- rows that come twice ---- */

/* What tells the row of a record from others, in the current memory context. */
static rc_bytes
identity_of(HtableRowStore *store, uint64 place, bool by_key)
{
	RecordHead	head;
	char	   *bytes;
	Size		len;

	htable_temp_read(store->log, place, &head, sizeof(head));
	len = by_key ? head.key_len : head.len - sizeof(head);
	bytes = palloc(Max(len, 1));
	htable_temp_read(store->log, place + sizeof(head), bytes, len);
	return (rc_bytes) {(uint8_t *) bytes, len};
}

bool
htable_rowstore_came_before(HtableRowStore *store, const ItemPointerData *place, bool by_key)
{
	rc_bytes	identity = identity_of(store, read_place(place), by_key);
	CameKey		look = {hash_bytes_extended(identity.data, (int) identity.len, 0), 0};
	CameEntry  *entry;
	bool		found;

	if (store->came == NULL)
		store->came = came_create(store->context, 256, NULL);
	for (;; look.number++)
	{
		entry = came_insert(store->came, look, &found);
		if (!found)
			break;
		if (rc_bytes_equal(identity_of(store, entry->place, by_key), identity))
			return true;
	}
	entry->place = read_place(place);
	return false;
}
