/*
 * bulk_stage.c
 *		Splits the sorted rows of a load into pieces at region boundaries, and uploads an HFile per piece and family.
 *
 * The rows in the temporary file outlive the HFiles, so a piece can be staged again with the same cells: after a region
 * split, or when the outcome of its hand-over is unknown.
 */
#include "bulk_parts.h"
#include "regionclient/hfile_writer.h"

/*
 * Size at which a region's rows continue in a new set of HFiles. It is limited, since a region server may copy the
 * files while its caller waits.
 */
#define MAX_HFILE_BYTES_PER_KEY_RANGE	(UINT64CONST(1024) * 1024 * 1024)

/*
 * Number of delete markers, needed only for existing rows, that are written before HBase is searched again for the next
 * existing row. A search costs about as much as writing that number of markers.
 */
#define MARKERS_BETWEEN_EXISTING_ROW_SCANS	5000

typedef struct FamilyHFile
{
	rc_hfile_writer *writer;	/* NULL until the current key range has a cell of this family */
	HtableTempFile *file;
} FamilyHFile;

/* State of one pass that writes and uploads HFiles. */
typedef struct HFileWritingPass
{
	HtableStagedLoad *staging;
	MemoryContext result_context;		/* memory context of the finished key ranges */
	MemoryContext piece_context;
	rc_regionwalk *walk;
	List	   *pieces;			/* the rc_bulk_region_files structs that this pass has made */
	bool		search_failed;

	/* State of the key range whose HFiles are being written: */
	FamilyHFile *families;
	rc_bytes	first_row;		/* first row key; empty while no HFiles are being written */
	StringInfoData last_row;
	rc_bytes	region_end;
	const rc_bulk_region_files *restaged_piece;	/* key range whose HFiles are being written again, or NULL */
	uint64		size;			/* bytes written to the files */

	/* First row key that the last search found in HBase; empty if there is none up to the region's end. */
	rc_bytes	next_existing_key;
	int			markers_until_search;	/* delete markers to write before the next search for existing rows */
} HFileWritingPass;

static void
begin_hfiles_of_key_range(HFileWritingPass *stage, rc_bytes key, const rc_bulk_region_files *restaged_piece)
{
	MemoryContext caller = MemoryContextSwitchTo(stage->piece_context);
	const rc_bytes *start;
	rc_error	err;
	rc_status	status;

	htable_session_set_deadline(stage->staging->connection);
	htable_bulk_raise_unless_ok(stage->staging, rc_regionwalk_seek(stage->walk, key, (rc_bytes) {key.data, 0}, &err),
								&err);
	while ((status = rc_regionwalk_next(stage->walk, &start, &err)) == RC_INTERRUPTED)
		htable_bulk_check_interrupts();
	htable_bulk_raise_unless_ok(stage->staging, status, &err);
	stage->region_end = htable_bytes_copy(rc_regionwalk_end(stage->walk));
	stage->first_row = htable_bytes_copy(key);
	stage->families = palloc0(list_length(stage->staging->load->families) * sizeof(FamilyHFile));
	stage->restaged_piece = restaged_piece;
	stage->size = 0;
	stage->markers_until_search = 0;
	MemoryContextSwitchTo(caller);
}

/* Moves the bytes that the HFile writer has produced to the family's temporary file. */
static void
drain_hfile_writer(HFileWritingPass *stage, FamilyHFile *family)
{
	rc_bytes	bytes = rc_hfile_writer_take_output(family->writer);

	if (bytes.len == 0)
		return;
	htable_temp_append(family->file, bytes.data, bytes.len);
	stage->size += bytes.len;
}

/* Finishes and uploads a family's HFile, and returns its number in the staging directory. */
static uint64
finish_and_upload_hfile(HFileWritingPass *stage, FamilyHFile *family)
{
	HtableStagedLoad *staging = stage->staging;
	uint64_t	number;
	rc_error	err;
	rc_status	status;

	htable_bulk_raise_unless_ok(staging, rc_hfile_writer_finish(family->writer, &err), &err);
	drain_hfile_writer(stage, family);
	htable_session_set_deadline(staging->storage->connection);
	while ((status = rc_bulkload_upload(staging->files, htable_temp_length(family->file), htable_temp_try_read,
										family->file, &number, &err)) == RC_INTERRUPTED)
		htable_bulk_check_interrupts();
	htable_bulk_raise_unless_ok(staging, status, &err);
	htable_temp_close(family->file);
	return number;
}

static void
finish_hfiles_of_key_range(HFileWritingPass *stage)
{
	List	   *names = stage->staging->load->families;
	MemoryContext caller = MemoryContextSwitchTo(stage->result_context);
	rc_bulk_region_files *piece = palloc0(sizeof(rc_bulk_region_files));
	rc_bulk_file *files = palloc(list_length(names) * sizeof(rc_bulk_file));

	piece->first_row = htable_bytes_copy(stage->first_row);
	piece->last_row = htable_bytes_copy((rc_bytes) {(const uint8 *) stage->last_row.data, stage->last_row.len});
	piece->files = files;
	piece->state = RC_BULK_STAGED;
	piece->may_be_loaded = stage->restaged_piece != NULL && stage->restaged_piece->may_be_loaded;
	stage->pieces = lappend(stage->pieces, piece);
	MemoryContextSwitchTo(stage->piece_context);
	for (int i = 0; i < list_length(names); i++)
	{
		if (stage->families[i].writer != NULL)
			files[piece->nfiles++] = (rc_bulk_file) {
				*(rc_bytes *) list_nth(names, i), finish_and_upload_hfile(stage, &stage->families[i])
			};
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(stage->piece_context);
	stage->first_row.len = 0;
}

/*
 * Can the delete markers for the row's NULLs be omitted, because HBase does not have the row? A row that has no other
 * cell keeps them, so that its key range has an HFile.
 */
static bool
can_omit_delete_markers(HFileWritingPass *stage, rc_bytes key, const HtableBulkChanges *cells)
{
	int			n = 0;

	for (int i = 0; i < cells->n; i++)
		n += cells->items[i].is_optional;
	if (n == 0 || n == cells->n || stage->search_failed)
		return false;
	if (stage->markers_until_search <= 0)
	{
		stage->search_failed =
			htable_bulk_find_first_stored_row(stage->staging, (rc_range) {key, stage->region_end, true, false},
											  0, PG_INT64_MAX, &stage->next_existing_key, &(rc_error) {0}) != RC_OK;
		stage->markers_until_search = MARKERS_BETWEEN_EXISTING_ROW_SCANS;
	}
	if (!stage->search_failed &&
		(stage->next_existing_key.len == 0 || htable_bytes_compare(key, stage->next_existing_key) < 0))
		return true;
	stage->markers_until_search -= n;
	return false;
}

/* Must the files of the current key range be finished before this row is written? */
static inline bool
key_range_ends_before(const HFileWritingPass *stage, rc_bytes key, const rc_bulk_region_files *restaged_piece)
{
	if (stage->size >= MAX_HFILE_BYTES_PER_KEY_RANGE || restaged_piece != stage->restaged_piece)
		return true;
	return stage->region_end.len > 0 && htable_bytes_compare(key, stage->region_end) >= 0;
}

static void
write_row_to_hfiles(HFileWritingPass *stage, rc_bytes key, const HtableBulkChanges *cells)
{
	HtableStagedLoad *staging = stage->staging;
	const rc_bulk_region_files *restaged_piece = NULL;
	MemoryContext caller;
	bool		omits;
	rc_error	err;

	Assert(htable_bytes_compare(htable_bytes_view(stage->last_row.data, stage->last_row.len), key) < 0);
	if (staging->npieces > 0)
		restaged_piece = htable_bulk_key_range_of_row(staging, key);
	if (stage->first_row.len > 0 && key_range_ends_before(stage, key, restaged_piece))
		finish_hfiles_of_key_range(stage);
	if (stage->first_row.len == 0)
		begin_hfiles_of_key_range(stage, key, restaged_piece);
	if (restaged_piece == NULL)
		staging->nrows++;
	caller = MemoryContextSwitchTo(stage->piece_context);
	omits = can_omit_delete_markers(stage, key, cells);
	for (const HtableBulkChange *cell = cells->items; cell < cells->items + cells->n; cell++)
	{
		FamilyHFile *family = &stage->families[cell->family];

		staging->has_type[cell->cell.type] = true;
		if ((omits && cell->is_optional) || cell->cell.type < RC_CELL_PUT)
			continue;
		if (unlikely(family->writer == NULL))
		{
			rc_bytes   *name = list_nth(staging->load->families, cell->family);
			const rc_family_desc *desc = htable_bulk_family_descriptor(staging->desc, *name);
			rc_status	status = rc_hfile_writer_open(&htable_codec_host, desc, staging->now, &family->writer, &err);

			htable_bulk_raise_unless_ok(staging, status, &err);
			family->file = htable_temp_open(CurTransactionResourceOwner, HTABLE_TEMP_BUFFER_BYTES);
		}
		htable_bulk_raise_unless_ok(staging, rc_hfile_writer_add(family->writer, key, &cell->cell, &err), &err);
		drain_hfile_writer(stage, family);
	}
	MemoryContextSwitchTo(caller);
	resetStringInfo(&stage->last_row);
	appendBinaryStringInfo(&stage->last_row, (const char *) key.data, (int) key.len);
}

static void
replace_restaged_key_ranges(HtableStagedLoad *staging, List *added)
{
	rc_bulk_region_files *pieces =
		palloc_extended((staging->npieces + list_length(added)) * sizeof(rc_bulk_region_files), MCXT_ALLOC_HUGE);
	int			n = 0;

	for (int i = 0; i < staging->npieces; i++)
	{
		if (staging->pieces[i].state != RC_BULK_RESTAGE)
			pieces[n++] = staging->pieces[i];
	}
	foreach_ptr(rc_bulk_region_files, files, added)
		pieces[n++] = *files;
	qsort(pieces, n, sizeof(rc_bulk_region_files), htable_bytes_order);
	staging->pieces = pieces;
	staging->npieces = n;
}

static void
close_region_walk(void *arg)
{
	rc_regionwalk_close(((HFileWritingPass *) arg)->walk);
}

/* After an error the memory context is not deleted, since an upload may still refer to a file in it. */
void
htable_bulk_stage_files(HtableStagedLoad *staging)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "htable_fdw bulk staging",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext result_context = MemoryContextSwitchTo(context);
	HFileWritingPass *stage = palloc0(sizeof(HFileWritingPass));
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
	sort = htable_bulk_sort_rows(staging, RC_BULK_RESTAGE, "uploading");
	htable_at_reset(context, close_region_walk, stage);
	htable_bulk_raise_unless_ok(staging, rc_regionwalk_open(client, table, &stage->walk, &err), &err);
	while ((cells = htable_bulk_next_sorted_row(sort, &key)) != NULL)
		write_row_to_hfiles(stage, key, cells);
	if (stage->first_row.len > 0)
		finish_hfiles_of_key_range(stage);
	MemoryContextSwitchTo(result_context);
	replace_restaged_key_ranges(staging, stage->pieces);
	MemoryContextDelete(context);
}
