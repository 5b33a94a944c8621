/*
 * bulk_stage.c
 *		Splits the sorted rows of a load into pieces at region boundaries, and uploads an HFile per piece and family.
 *
 * The rows in the temporary file outlive the HFiles, so a piece can be staged again with the same cells: after a region
 * split, or when the outcome of its hand-over is unknown.
 */
#include "bulk_parts.h"

/*
 * File size at which a region's rows continue in a new piece.  A region server may copy the files while
 * its caller waits.
 */
#define MAX_PIECE_BYTES	(UINT64CONST(1024) * 1024 * 1024)

/*
 * Number of optional delete markers that are written between two searches for existing rows within a piece.  A search
 * costs about as much as writing that number of markers.
 */
#define MARKERS_PER_SEARCH	5000

typedef struct FamilyFile
{
	rc_hfile_writer *writer;	/* NULL until the piece has a cell of this family */
	HtableTempFile *file;
} FamilyFile;

/* State of one pass that writes and uploads HFiles. */
typedef struct StagingPass
{
	HtableStaging *staging;
	MemoryContext result_context;		/* memory context of the finished pieces */
	MemoryContext piece_context;
	rc_regionwalk *walk;
	List	   *pieces;			/* the rc_bulk_piece structs that this pass has made */
	bool		search_failed;

	/* The piece that is being written: */
	FamilyFile *families;
	rc_bytes	first_row;		/* first row key; empty while no piece is open */
	StringInfoData last_row;
	rc_bytes	region_end;
	const rc_bulk_piece *replaced;	/* piece that is being staged again, or NULL */
	uint64		size;			/* bytes written to the files */

	/* First row key that the last search found in HBase; empty if there is none up to the region's end. */
	rc_bytes	next_existing_key;
	int			markers_until_search;	/* number of optional markers to write before the next search */
} StagingPass;

static void
begin_piece(StagingPass *stage, rc_bytes key, const rc_bulk_piece *replaced)
{
	MemoryContext caller = MemoryContextSwitchTo(stage->piece_context);
	const rc_bytes *start;
	rc_error	err;
	rc_status	status;

	htable_session_set_deadline(stage->staging->connection);
	htable_bulk_check_status(stage->staging, rc_regionwalk_seek(stage->walk, key, (rc_bytes) {key.data, 0}, &err),
							 &err);
	while ((status = rc_regionwalk_next(stage->walk, &start, &err)) == RC_INTERRUPTED)
		htable_bulk_check_interrupts();
	htable_bulk_check_status(stage->staging, status, &err);
	stage->region_end = htable_bytes_copy(rc_regionwalk_end(stage->walk));
	stage->first_row = htable_bytes_copy(key);
	stage->families = palloc0(list_length(stage->staging->load->families) * sizeof(FamilyFile));
	stage->replaced = replaced;
	stage->size = 0;
	stage->markers_until_search = 0;
	MemoryContextSwitchTo(caller);
}

/* Moves the bytes that the HFile writer has produced to the family's temporary file. */
static void
drain_hfile_writer(StagingPass *stage, FamilyFile *family)
{
	rc_bytes	bytes = rc_hfile_writer_take(family->writer);

	if (bytes.len == 0)
		return;
	htable_temp_append(family->file, bytes.data, bytes.len);
	stage->size += bytes.len;
}

/* Finishes and uploads a family's HFile, and returns its number in the staging directory. */
static uint64
upload(StagingPass *stage, FamilyFile *family)
{
	HtableStaging *staging = stage->staging;
	uint64_t	number;
	rc_error	err;
	rc_status	status;

	htable_bulk_check_status(staging, rc_hfile_writer_finish(family->writer, &err), &err);
	drain_hfile_writer(stage, family);
	htable_session_set_deadline(staging->storage->connection);
	while ((status = rc_bulkload_upload(staging->files, htable_temp_length(family->file), htable_temp_try_read,
										family->file, &number, &err)) == RC_INTERRUPTED)
		htable_bulk_check_interrupts();
	htable_bulk_check_status(staging, status, &err);
	htable_temp_close(family->file);
	return number;
}

static void
end_piece(StagingPass *stage)
{
	List	   *names = stage->staging->load->families;
	MemoryContext caller = MemoryContextSwitchTo(stage->result_context);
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
			files[piece->nfiles++] = (rc_bulk_file) {
				*(rc_bytes *) list_nth(names, i), upload(stage, &stage->families[i])
			};
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(stage->piece_context);
	stage->first_row.len = 0;
}

/*
 * Can the row's optional delete markers be omitted, because HBase does not have the row?  A row that has no other cell
 * keeps them, so that its piece has a file.
 */
static bool
can_omit_markers(StagingPass *stage, rc_bytes key, const HtableBulkChanges *cells)
{
	int			n = 0;

	for (int i = 0; i < cells->n; i++)
		n += cells->items[i].is_optional;
	if (n == 0 || n == cells->n || stage->search_failed)
		return false;
	if (stage->markers_until_search <= 0)
	{
		stage->search_failed = htable_bulk_search(stage->staging, (rc_range) {key, stage->region_end, true, false},
												  0, PG_INT64_MAX, &stage->next_existing_key, &(rc_error) {0}) != RC_OK;
		stage->markers_until_search = MARKERS_PER_SEARCH;
	}
	if (!stage->search_failed &&
		(stage->next_existing_key.len == 0 || htable_bytes_compare(key, stage->next_existing_key) < 0))
		return true;
	stage->markers_until_search -= n;
	return false;
}

static void
write_row(StagingPass *stage, rc_bytes key, const HtableBulkChanges *cells)
{
	HtableStaging *staging = stage->staging;
	const rc_bulk_piece *replaced = staging->npieces > 0 ? htable_bulk_piece_of(staging, key) : NULL;
	MemoryContext caller;
	bool		omits;
	rc_error	err;

	Assert(htable_bytes_compare(htable_bytes_view(stage->last_row.data, stage->last_row.len), key) < 0);
	if (stage->first_row.len > 0 && (stage->size >= MAX_PIECE_BYTES || replaced != stage->replaced ||
									 (stage->region_end.len > 0 && htable_bytes_compare(key, stage->region_end) >= 0)))
		end_piece(stage);
	if (stage->first_row.len == 0)
		begin_piece(stage, key, replaced);
	caller = MemoryContextSwitchTo(stage->piece_context);
	omits = can_omit_markers(stage, key, cells);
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

			htable_bulk_check_status(staging, status, &err);
			family->file = htable_temp_open(CurTransactionResourceOwner, HTABLE_TEMP_BUFFER_BYTES);
		}
		htable_bulk_check_status(staging, rc_hfile_writer_add(family->writer, key, &cell->cell, &err), &err);
		drain_hfile_writer(stage, family);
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
	rc_bulk_piece *pieces = palloc_extended((staging->npieces + list_length(added)) * sizeof(rc_bulk_piece),
											MCXT_ALLOC_HUGE);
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
close_region_walk(void *arg)
{
	rc_regionwalk_close(((StagingPass *) arg)->walk);
}

/* After an error the memory context is not deleted, since an upload may still refer to a file in it. */
void
htable_bulk_stage_files(HtableStaging *staging)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw bulk staging",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext result_context = MemoryContextSwitchTo(context);
	StagingPass	   *stage = palloc0(sizeof(StagingPass));
	rc_client  *client = htable_session_client(staging->connection);
	rc_bytes	table = htable_text_bytes(staging->load->table_name);
	HtableBulkSort *sort;
	const HtableBulkChanges *cells;
	rc_bytes	key;
	rc_error	err;

	stage->staging = staging;
	stage->result_context = result_context;
	stage->piece_context = AllocSetContextCreate(context, "htable_fdw HFiles", ALLOCSET_DEFAULT_SIZES);
	initStringInfo(&stage->last_row);
	sort = htable_bulk_sort(staging, RC_BULK_RESTAGE, "uploading");
	htable_at_reset(context, close_region_walk, stage);
	htable_bulk_check_status(staging, rc_regionwalk_open(client, table, &stage->walk, &err), &err);
	while ((cells = htable_bulk_sorted_row(sort, &key)) != NULL)
		write_row(stage, key, cells);
	if (stage->first_row.len > 0)
		end_piece(stage);
	MemoryContextSwitchTo(result_context);
	replace_pieces(staging, stage->pieces);
	MemoryContextDelete(context);
}
