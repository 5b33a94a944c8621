/*
 * read_ahead.c
 *		Reads a remote store file in pieces, which are requested before they are needed.
 *
 * A request costs a round trip, and a DataNode several ms of CPU, whatever its size.  So a cursor announces the blocks
 * that it expects to read, and they are fetched in pieces of growing size, with up to two further pieces in flight.
 * The bytes of a piece are used as they arrive.
 */
#include "store.h"

#include <inttypes.h>

#define MIN_PIECE_SIZE	((uint64_t) 128 * 1024)
#define MAX_PIECE_SIZE	((uint64_t) 8 * 1024 * 1024)

/*
 * Read-ahead memory shared by all files in use on one storage.  RC_MAX_PREFETCHED_BYTES come on top, for
 * the next regions.
 */
#define READ_AHEAD_BUDGET_BYTES	((uint64_t) 48 * 1024 * 1024)

/*
 * Number of byte ranges that a scan of all rows requests in advance; it consumes one faster than WebHDFS starts sending
 * the next.
 */
#define PIECES_REQUESTED_AHEAD	2

/*
 * An expected range up to this size is fetched in one request, such as a lookup's blocks with a Bloom chunk between
 * them.
 */
#define MAX_SINGLE_FETCH_BYTES	((uint64_t) 320 * 1024)

/* Bytes fetched for a block outside the byte range that the cursor has announced it will read. */
#define FETCH_BYTES_ON_READ_AHEAD_MISS	((uint64_t) 64 * 1024)

typedef struct rc_read_ahead_piece
{
	struct rc_read_ahead_piece *next;		/* next piece of the file; pieces ascend and do not overlap */
	uint64_t	offset;
	uint64_t	end;
	rc_transfer *transfer;
	bool		complete;		/* all bytes of the piece have arrived */
	uint8_t		data[];
} rc_read_ahead_piece;

static rc_read_ahead_usage *
read_ahead_usage_of(const rc_snapshot *snapshot)
{
	return rc_store_cache_read_ahead_usage(snapshot->manifest->cache);
}

/* ----- pieces ----- */

bool
rc_ahead_within_budget(const rc_snapshot *snapshot)
{
	return read_ahead_usage_of(snapshot)->piece_bytes < READ_AHEAD_BUDGET_BYTES + RC_MAX_PREFETCHED_BYTES;
}

void
rc_ahead_free_spare_buffer(rc_snapshot *snapshot)
{
	if (snapshot->spare_piece != NULL)
		read_ahead_usage_of(snapshot)->piece_bytes -= MAX_PIECE_SIZE;
	snapshot->host->free(snapshot->host->ctx, snapshot->spare_piece);
	snapshot->spare_piece = NULL;
}

/* Unlinks and frees a piece.  One large piece is kept for reuse, because fresh memory costs a page fault per 4 kB. */
static void
drop_piece(rc_hfile *file, rc_read_ahead_piece **link)
{
	rc_snapshot *snapshot = file->snapshot;
	rc_read_ahead_piece   *piece = *link;

	RC_ASSERT(read_ahead_usage_of(snapshot)->piece_bytes >= piece->end - piece->offset);
	*link = piece->next;
	rc_transfer_close(piece->transfer);
	if (snapshot->spare_piece == NULL && piece->end - piece->offset == MAX_PIECE_SIZE &&
		rc_ahead_within_budget(snapshot))
	{
		snapshot->spare_piece = piece;
		return;
	}
	read_ahead_usage_of(snapshot)->piece_bytes -= piece->end - piece->offset;
	snapshot->host->free(snapshot->host->ctx, piece);
}

void
rc_ahead_free_outside_range(rc_hfile *file, uint64_t from, uint64_t to)
{
	for (rc_read_ahead_piece **link = &file->ahead.pieces; *link != NULL;)
	{
		if ((*link)->end <= from || (*link)->offset >= to)
			drop_piece(file, link);
		else
			link = &(*link)->next;
	}
}

/* Returns the piece that contains `offset`, requesting one up to `end` or to the next piece if there is none. */
static rc_read_ahead_piece *
find_or_request_piece(rc_hfile *file, uint64_t offset, uint64_t end)
{
	rc_snapshot *snapshot = file->snapshot;
	rc_read_ahead_piece  **link = &file->ahead.pieces;
	rc_read_ahead_piece   *piece;

	while (*link != NULL && (*link)->end <= offset)
		link = &(*link)->next;
	if (*link != NULL && (*link)->offset <= offset)
		return *link;
	end = rc_min(rc_min(end, offset + MAX_PIECE_SIZE), *link != NULL ? (*link)->offset : file->facts.size);
	if (end - offset == MAX_PIECE_SIZE && snapshot->spare_piece != NULL)
	{
		piece = snapshot->spare_piece;
		snapshot->spare_piece = NULL;
	}
	else if ((piece = snapshot->host->alloc(snapshot->host->ctx, sizeof(rc_read_ahead_piece) + (end - offset))) == NULL)
		return NULL;
	else
		read_ahead_usage_of(snapshot)->piece_bytes += end - offset;
	*piece = (rc_read_ahead_piece) {
		*link, offset, end, rc_file_read(file->handle, offset, end - offset, piece->data), false
	};
	*link = piece;
	if (piece->transfer != NULL)
		return piece;
	drop_piece(file, link);
	return NULL;
}

void
rc_ahead_prefetch_range(rc_hfile *file, uint64_t offset, uint64_t len)
{
	/* An allocation failure is reported later, when the bytes are needed. */
	if (file->snapshot->remote && offset < file->facts.size && len > 0)
		find_or_request_piece(file, offset, offset + rc_min(len, MAX_PIECE_SIZE));
}

void
rc_ahead_free_range(rc_hfile *file, uint64_t offset, uint64_t end)
{
	for (rc_read_ahead_piece **link = &file->ahead.pieces; *link != NULL; link = &(*link)->next)
		if ((*link)->offset == offset && (*link)->end <= end)
		{
			drop_piece(file, link);
			return;
		}
}

/* Switches to the next directory of the file's search, and requests the incomplete pieces from there. */
static rc_status
refetch_from_next_directory(rc_hfile *file, rc_error *err)
{
	rc_status	status;

	for (rc_read_ahead_piece *piece = file->ahead.pieces; piece != NULL; piece = piece->next)
	{
		rc_transfer_close(piece->transfer);
		piece->transfer = NULL;
	}
	status = rc_search_open_in_directory(file, err);
	for (rc_read_ahead_piece *piece = file->ahead.pieces; piece != NULL && status == RC_OK; piece = piece->next)
		if (!piece->complete && (piece->transfer = rc_file_read(file->handle, piece->offset, piece->end - piece->offset,
																piece->data)) == NULL)
			status = rc_no_memory(err);
	if (status != RC_OK)
		rc_ahead_free_outside_range(file, 0, 0);
	return status;
}

static rc_status
await_piece(rc_hfile *file, rc_read_ahead_piece *piece, uint64_t end, rc_error *err)
{
	while (!piece->complete)
	{
		/* At the end of a piece, wait for the end of the response, too, so that its connection can be reused. */
		size_t		bytes = end < piece->end ? end - piece->offset : SIZE_MAX;
		rc_status	status = rc_transfer_await_bytes(piece->transfer, bytes, file->snapshot->until, err);

		if (status == RC_OK)
		{
			piece->complete = rc_transfer_status(piece->transfer) == RC_OK;
			/* Only a complete piece ends the search, so that a server that fails midway cannot make it endless. */
			if (piece->complete || file->search.steps == 0)
				rc_search_remember_found_directory(file);
			file->snapshot->manifest->directory = file->search.directory;
			return rc_hfile_check_size(file, err);
		}
		if (!rc_search_next_directory(&file->search, status))
			return status;
		if (refetch_from_next_directory(file, err) != RC_OK)
			return err->status;
	}
	return RC_OK;
}

/* ----- the expected blocks ----- */

static uint64_t
piece_size_limit(const rc_hfile *file)
{
	uint64_t	share =
		rc_min(READ_AHEAD_BUDGET_BYTES / (1 + PIECES_REQUESTED_AHEAD) /
			   rc_max(read_ahead_usage_of(file->snapshot)->files_in_use, 1),
			   MAX_PIECE_SIZE);

	/* Scans that started alone and are now paused may still occupy more than their share of the read-ahead memory. */
	if (!rc_ahead_within_budget(file->snapshot))
		share = rc_min(share, MAX_PIECE_SIZE / 8);
	return rc_max(share, MIN_PIECE_SIZE);
}

/*
 * Returns the read-ahead buffer for an offset within the byte range that the cursor has announced, requesting its bytes
 * if necessary.
 */
static rc_read_ahead_piece *
get_piece_of_expected_range(rc_hfile *file, uint64_t offset)
{
	rc_hfile_read_ahead   *ahead = &file->ahead;
	uint64_t	size = piece_size_limit(file);
	uint64_t	end = ahead->to;

	/* Unless the read is eager, pieces grow with the distance that the cursor has covered. */
	if (!ahead->eager)
		size = rc_min(rc_max(2 * (offset - rc_min(offset, ahead->from)), MIN_PIECE_SIZE), size);
	if (ahead->to - offset > MAX_SINGLE_FETCH_BYTES)
		end = rc_min(offset + size, ahead->to);
	/* If ranges have been nearly adjacent, as with a dense key list, assume that the next ones will be, too. */
	if (ahead->adjacent_bytes > MAX_SINGLE_FETCH_BYTES)
		end = rc_max(end, offset + rc_min(ahead->adjacent_bytes, piece_size_limit(file)));
	return find_or_request_piece(file, offset, end);
}

void
rc_ahead_set_expected_range(rc_hfile *file, uint64_t from, uint64_t to, bool eager)
{
	rc_hfile_read_ahead   *ahead = &file->ahead;
	bool		follows = from >= ahead->from && from <= ahead->to + FETCH_BYTES_ON_READ_AHEAD_MISS && ahead->to > 0;

	ahead->adjacent_bytes = follows ? ahead->adjacent_bytes + (to - rc_min(to, ahead->to)) : 0;
	ahead->from = ahead->needed_from = from;
	ahead->to = rc_max(from, to);
	ahead->eager = eager;
	if (follows)
	{
		uint64_t	keep_from = file->block.end != 0 ? rc_min(from, file->block.offset) : from;

		rc_ahead_free_outside_range(file, keep_from, ahead->to + MAX_PIECE_SIZE);
	}
	else
		rc_ahead_free_outside_range(file, from, ahead->to);
	if (from < to && from < file->facts.size)
		get_piece_of_expected_range(file, from);
}

static void
request_following_pieces(rc_hfile *file, const rc_read_ahead_piece *piece, int n)
{
	for (; n > 0 && piece != NULL && piece->end < file->ahead.to; n--)
		piece = get_piece_of_expected_range(file, piece->end);
}

rc_status
rc_ahead_read(rc_hfile *file, uint64_t offset, size_t len, uint8_t *to, rc_error *err)
{
	rc_hfile_read_ahead   *ahead = &file->ahead;

	for (uint64_t end = offset + len; offset < end;)
	{
		bool		expected = offset >= ahead->from && offset < ahead->to && ahead->reading_cells;
		rc_read_ahead_piece   *piece;
		size_t		n;

		if (expected)
		{
			rc_ahead_free_outside_range(file, ahead->needed_from, UINT64_MAX);
			piece = get_piece_of_expected_range(file, offset);
		}
		else
			piece = find_or_request_piece(file, offset, rc_max(end, offset + FETCH_BYTES_ON_READ_AHEAD_MISS));
		if (piece == NULL)
			return rc_no_memory(err);
		if (expected)
			request_following_pieces(file, piece, ahead->eager ? PIECES_REQUESTED_AHEAD : piece->offset > ahead->from);
		n = rc_min(end, piece->end) - offset;
		if (await_piece(file, piece, offset + n, err) != RC_OK)
			return err->status;
		memcpy(to, piece->data + (offset - piece->offset), n);
		to += n;
		offset += n;
	}
	return RC_OK;
}

rc_status
rc_hfile_check_size(const rc_hfile *file, rc_error *err)
{
	uint64_t	size = rc_file_known_status(file->handle)->size;

	if (size == RC_SIZE_UNKNOWN || size == file->facts.size)
		return RC_OK;
	return rc_store_damaged_file_error(err, file->path, "it has %" PRIu64 " bytes, and should have %" PRIu64, size,
									   file->facts.size);
}
