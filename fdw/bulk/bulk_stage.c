/*
 * bulk_stage.c
 *		Cuts the sorted rows of a load at the borders of regions, and uploads a file for each family of each piece.
 *
 * The stored rows outlive the files, so a piece can be staged again with the same cells: after a split, or when nobody
 * knows what has become of its files.
 */
#include "bulk_parts.h"

/* A region server may copy a piece while its caller waits, so a region's rows are also cut at this size. */
#define LARGEST_PIECE	(UINT64CONST(1024) * 1024 * 1024)

/* A search for stored rows costs about as much as so many delete markers, which are written between two in a piece. */
#define MARKERS_PER_SEARCH	5000

typedef struct FamilyFile
{
	rc_hfile_writer *writer;	/* It is NULL until the piece has a cell of the family. */
	HtableTempFile *file;
} FamilyFile;

typedef struct Stage
{
	HtableStaging *staging;
	MemoryContext lasting;		/* The pieces are kept in this. */
	MemoryContext piece_context;
	rc_regionwalk *walk;
	List	   *pieces;			/* These are the new rc_bulk_piece. */
	bool		search_failed;

	/* This is the piece that is being written. */
	FamilyFile *families;
	rc_bytes	first_row;		/* It is empty between pieces. */
	StringInfoData last_row;
	rc_bytes	region_end;
	const rc_bulk_piece *replaced;
	uint64		size;
	rc_bytes	next_stored;	/* HBase has no row from the last search up to this key, or if it is empty, to the region's end. */
	int			until_search;	/* Optional markers that may be written before the next search. */
} Stage;

static void
begin_piece(Stage *stage, rc_bytes key, const rc_bulk_piece *replaced)
{
	MemoryContext caller = MemoryContextSwitchTo(stage->piece_context);
	const rc_bytes *start;
	rc_error	err;
	rc_status	status;

	htable_session_set_deadline(stage->staging->connection);
	htable_bulk_check(stage->staging, rc_regionwalk_seek(stage->walk, key, (rc_bytes) {key.data, 0}, &err), &err);
	while ((status = rc_regionwalk_next(stage->walk, &start, &err)) == RC_INTERRUPTED)
		htable_bulk_heed_interrupts();
	htable_bulk_check(stage->staging, status, &err);
	stage->region_end = htable_bytes_copy(rc_regionwalk_end(stage->walk));
	stage->first_row = htable_bytes_copy(key);
	stage->families = palloc0(list_length(stage->staging->load->families) * sizeof(FamilyFile));
	stage->replaced = replaced;
	stage->size = 0;
	stage->until_search = 0;
	MemoryContextSwitchTo(caller);
}

static void
drain(Stage *stage, FamilyFile *family)
{
	rc_bytes	bytes = rc_hfile_writer_take(family->writer);

	if (bytes.len == 0)
		return;
	htable_temp_append(family->file, bytes.data, bytes.len);
	stage->size += bytes.len;
}

static uint64
upload(Stage *stage, FamilyFile *family)
{
	HtableStaging *staging = stage->staging;
	uint64_t	number;
	rc_error	err;
	rc_status	status;

	htable_bulk_check(staging, rc_hfile_writer_finish(family->writer, &err), &err);
	drain(stage, family);
	htable_session_set_deadline(staging->storage->connection);
	while ((status = rc_bulkload_upload(staging->files, htable_temp_length(family->file), htable_temp_try_read, family->file, &number, &err)) == RC_INTERRUPTED)
		htable_bulk_heed_interrupts();
	htable_bulk_check(staging, status, &err);
	htable_temp_close(family->file);
	return number;
}

static void
end_piece(Stage *stage)
{
	List	   *names = stage->staging->load->families;
	MemoryContext caller = MemoryContextSwitchTo(stage->lasting);
	rc_bulk_piece *piece = palloc0(sizeof(rc_bulk_piece));
	rc_bulk_file *files = palloc(list_length(names) * sizeof(rc_bulk_file));

	piece->first_row = htable_bytes_copy(stage->first_row);
	piece->last_row = htable_bytes_copy((rc_bytes) {(const uint8 *) stage->last_row.data, stage->last_row.len});
	piece->files = files;
	piece->state = RC_BULK_STAGED;
	piece->may_be_loaded = stage->replaced != NULL && stage->replaced->may_be_loaded;
	stage->pieces = lappend(stage->pieces, piece);
	MemoryContextSwitchTo(stage->piece_context);
	for (int i = 0; i < list_length(names); i++)
	{
		if (stage->families[i].writer != NULL)
			files[piece->nfiles++] = (rc_bulk_file) {*(rc_bytes *) list_nth(names, i), upload(stage, &stage->families[i])};
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(stage->piece_context);
	stage->first_row.len = 0;
}

/* Can the row do without its optional markers?  One that has nothing else keeps them, so that its piece has a file. */
static bool
omits_markers(Stage *stage, rc_bytes key, const HtableBulkChanges *cells)
{
	int			n = 0;

	for (int i = 0; i < cells->n; i++)
		n += cells->items[i].is_optional;
	if (n == 0 || n == cells->n || stage->search_failed)
		return false;
	if (stage->until_search <= 0)
	{
		stage->search_failed = htable_bulk_search(stage->staging, (rc_range) {key, stage->region_end, true, false}, 0, PG_INT64_MAX,
												  &stage->next_stored, &(rc_error) {0}) != RC_OK;
		stage->until_search = MARKERS_PER_SEARCH;
	}
	if (!stage->search_failed && (stage->next_stored.len == 0 || htable_bytes_compare(key, stage->next_stored) < 0))
		return true;
	stage->until_search -= n;
	return false;
}

static void
write_row(Stage *stage, rc_bytes key, const HtableBulkChanges *cells)
{
	HtableStaging *staging = stage->staging;
	const rc_bulk_piece *replaced = staging->npieces > 0 ? htable_bulk_piece_of(staging, key) : NULL;
	MemoryContext caller;
	bool		omits;
	rc_error	err;

	if (stage->first_row.len > 0 && (stage->size >= LARGEST_PIECE || replaced != stage->replaced ||
									 (stage->region_end.len > 0 && htable_bytes_compare(key, stage->region_end) >= 0)))
		end_piece(stage);
	if (stage->first_row.len == 0)
		begin_piece(stage, key, replaced);
	caller = MemoryContextSwitchTo(stage->piece_context);
	omits = omits_markers(stage, key, cells);
	for (const HtableBulkChange *cell = cells->items; cell < cells->items + cells->n; cell++)
	{
		FamilyFile *family = &stage->families[cell->family];

		staging->has_type[cell->cell.type] = true;
		if ((omits && cell->is_optional) || cell->cell.type < RC_CELL_PUT)
			continue;
		if (unlikely(family->writer == NULL))
		{
			rc_bytes   *name = list_nth(staging->load->families, cell->family);
			const rc_family_desc *desc = htable_bulk_family(staging->desc, *name);
			rc_status	status = rc_hfile_writer_open(&htable_codec_host, desc, staging->now, &family->writer, &err);

			htable_bulk_check(staging, status, &err);
			family->file = htable_temp_open(CurTransactionResourceOwner, HTABLE_TEMP_BUFFER);
		}
		htable_bulk_check(staging, rc_hfile_writer_add(family->writer, key, &cell->cell, &err), &err);
		drain(stage, family);
	}
	MemoryContextSwitchTo(caller);
	resetStringInfo(&stage->last_row);
	appendBinaryStringInfo(&stage->last_row, (const char *) key.data, (int) key.len);
}

static int
compare_pieces(const void *a, const void *b)
{
	return htable_bytes_compare(((const rc_bulk_piece *) a)->first_row, ((const rc_bulk_piece *) b)->first_row);
}

static void
replace_pieces(HtableStaging *staging, List *added)
{
	rc_bulk_piece *pieces = palloc_extended((staging->npieces + list_length(added)) * sizeof(rc_bulk_piece), MCXT_ALLOC_HUGE);
	int			n = 0;
	ListCell   *lc;

	for (int i = 0; i < staging->npieces; i++)
	{
		if (staging->pieces[i].state != RC_BULK_RESTAGE)
			pieces[n++] = staging->pieces[i];
	}
	foreach(lc, added)
		pieces[n++] = *(rc_bulk_piece *) lfirst(lc);
	qsort(pieces, n, sizeof(rc_bulk_piece), compare_pieces);
	staging->pieces = pieces;
	staging->npieces = n;
}

static void
stage_at_end(void *arg)
{
	rc_regionwalk_close(((Stage *) arg)->walk);
}

/* After an error its memory context remains, as an upload may still refer to a file in it. */
void
htable_bulk_stage_files(HtableStaging *staging)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw bulk staging", ALLOCSET_DEFAULT_SIZES);
	MemoryContext lasting = MemoryContextSwitchTo(context);
	Stage	   *stage = palloc0(sizeof(Stage));
	rc_client  *client = htable_session_client(staging->connection);
	rc_bytes	table = htable_text_bytes(staging->load->table_name);
	HtableBulkSort *sort;
	const HtableBulkChanges *cells;
	rc_bytes	key;
	rc_error	err;

	stage->staging = staging;
	stage->lasting = lasting;
	stage->piece_context = AllocSetContextCreate(context, "htable_fdw HFiles", ALLOCSET_DEFAULT_SIZES);
	initStringInfo(&stage->last_row);
	sort = htable_bulk_sort(staging, RC_BULK_RESTAGE, "uploading");
	htable_at_reset(context, stage_at_end, stage);
	htable_bulk_check(staging, rc_regionwalk_open(client, table, &stage->walk, &err), &err);
	while ((cells = htable_bulk_sorted_row(sort, &key)) != NULL)
		write_row(stage, key, cells);
	if (stage->first_row.len > 0)
		end_piece(stage);
	MemoryContextSwitchTo(lasting);
	replace_pieces(staging, stage->pieces);
	MemoryContextDelete(context);
}
