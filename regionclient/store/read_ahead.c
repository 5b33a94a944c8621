/*
 * read_ahead.c
 *		Reads a remote store file in pieces, which are requested before they are needed.
 *
 * A request costs a round trip, and a DataNode several ms of CPU, whatever its size.  So a cursor says which
 * blocks it expects, and these are fetched in pieces that grow while it goes on, with up to two more in flight.
 * The bytes of a piece are used as they arrive.
 */
#include "store.h"

#define LEAST_PIECE		((uint64_t) 128 * 1024)
#define MOST_PIECE		((uint64_t) 8 * 1024 * 1024)

/* The files that the scans of a storage have in use share so many bytes.  RC_PREPARED_BYTES are added for the next regions. */
#define WINDOW			((uint64_t) 48 * 1024 * 1024)

/* A scan goes through a piece in less time than WebHDFS takes to begin with one, so an eager one requests so many more. */
#define PIECES_AHEAD	2

/* Expected blocks of up to so many bytes are fetched at once, as a lookup's are with the Bloom chunk between them. */
#define SHORT_EXTENT	((uint64_t) 320 * 1024)

/* So many bytes are fetched for a block that was not expected. */
#define STRAY_PIECE		((uint64_t) 64 * 1024)

typedef struct rc_piece
{
	struct rc_piece *next;		/* The pieces of a file ascend, and do not overlap. */
	uint64_t	offset;
	uint64_t	end;
	rc_transfer *transfer;
	bool		whole;			/* All bytes are known to be there. */
	uint8_t		data[];
} rc_piece;

static rc_store_load *
load_of(const rc_snapshot *snapshot)
{
	return rc_store_cache_load(snapshot->manifest->cache);
}

/* ----- pieces ----- */

bool
rc_ahead_has_room(const rc_snapshot *snapshot)
{
	return load_of(snapshot)->piece_bytes < WINDOW + RC_PREPARED_BYTES;
}

void
rc_ahead_free_spare(rc_snapshot *snapshot)
{
	if (snapshot->spare_piece != NULL)
		load_of(snapshot)->piece_bytes -= MOST_PIECE;
	snapshot->host->free(snapshot->host->ctx, snapshot->spare_piece);
	snapshot->spare_piece = NULL;
}

/* One large piece is kept for reuse, because fresh memory costs a page fault for each 4 kB. */
static void
drop_piece(rc_hfile *file, rc_piece **link)
{
	rc_snapshot *snapshot = file->snapshot;
	rc_piece   *piece = *link;

	*link = piece->next;
	rc_transfer_close(piece->transfer);
	if (snapshot->spare_piece == NULL && piece->end - piece->offset == MOST_PIECE && rc_ahead_has_room(snapshot))
	{
		snapshot->spare_piece = piece;
		return;
	}
	load_of(snapshot)->piece_bytes -= piece->end - piece->offset;
	snapshot->host->free(snapshot->host->ctx, piece);
}

void
rc_ahead_keep(rc_hfile *file, uint64_t from, uint64_t to)
{
	for (rc_piece **link = &file->ahead.pieces; *link != NULL;)
	{
		if ((*link)->end <= from || (*link)->offset >= to)
			drop_piece(file, link);
		else
			link = &(*link)->next;
	}
}

/* Returns the piece that has an offset.  If there is none, one is requested that ends at `end` or at the next piece. */
static rc_piece *
piece_at(rc_hfile *file, uint64_t offset, uint64_t end)
{
	rc_snapshot *snapshot = file->snapshot;
	rc_piece  **link = &file->ahead.pieces;
	rc_piece   *piece;

	while (*link != NULL && (*link)->end <= offset)
		link = &(*link)->next;
	if (*link != NULL && (*link)->offset <= offset)
		return *link;
	end = rc_min(rc_min(end, offset + MOST_PIECE), *link != NULL ? (*link)->offset : file->facts.size);
	if (end - offset == MOST_PIECE && snapshot->spare_piece != NULL)
	{
		piece = snapshot->spare_piece;
		snapshot->spare_piece = NULL;
	}
	else if ((piece = snapshot->host->alloc(snapshot->host->ctx, sizeof(rc_piece) + (end - offset))) == NULL)
		return NULL;
	else
		load_of(snapshot)->piece_bytes += end - offset;
	*piece = (rc_piece) {*link, offset, end, rc_file_read(file->handle, offset, end - offset, piece->data), false};
	*link = piece;
	if (piece->transfer != NULL)
		return piece;
	drop_piece(file, link);
	return NULL;
}

void
rc_ahead_fetch(rc_hfile *file, uint64_t offset, uint64_t len)
{
	/* A lack of memory shows when the bytes are needed. */
	if (file->snapshot->remote && offset < file->facts.size && len > 0)
		piece_at(file, offset, offset + rc_min(len, MOST_PIECE));
}

void
rc_ahead_forget(rc_hfile *file, uint64_t offset, uint64_t end)
{
	for (rc_piece **link = &file->ahead.pieces; *link != NULL; link = &(*link)->next)
		if ((*link)->offset == offset && (*link)->end <= end)
		{
			drop_piece(file, link);
			return;
		}
}

/* The file is looked for at the next place, and what has not arrived is requested from there. */
static rc_status
move_pieces(rc_hfile *file, rc_error *err)
{
	rc_status	status;

	for (rc_piece *piece = file->ahead.pieces; piece != NULL; piece = piece->next)
	{
		rc_transfer_close(piece->transfer);
		piece->transfer = NULL;
	}
	status = rc_place_enter(file, err);
	for (rc_piece *piece = file->ahead.pieces; piece != NULL && status == RC_OK; piece = piece->next)
		if (!piece->whole && (piece->transfer = rc_file_read(file->handle, piece->offset, piece->end - piece->offset, piece->data)) == NULL)
			status = rc_no_memory(err);
	if (status != RC_OK)
		rc_ahead_keep(file, 0, 0);
	return status;
}

static rc_status
await_piece(rc_hfile *file, rc_piece *piece, uint64_t end, rc_error *err)
{
	while (!piece->whole)
	{
		/* The response is finished, too, so that its connection can be used again. */
		size_t		bytes = end < piece->end ? end - piece->offset : SIZE_MAX;
		rc_status	status = rc_transfer_await_bytes(piece->transfer, bytes, file->snapshot->until, err);

		if (status == RC_OK)
		{
			piece->whole = rc_transfer_status(piece->transfer) == RC_OK;
			/* Only a whole piece ends the search, so that a server that fails midway cannot keep it going. */
			if (piece->whole || file->search.steps == 0)
				rc_place_found(file);
			file->snapshot->manifest->place = file->search.place;
			return rc_hfile_check_size(file, err);
		}
		if (!rc_place_next(&file->search, status))
			return status;
		if (move_pieces(file, err) != RC_OK)
			return err->status;
	}
	return RC_OK;
}

/* ----- the expected blocks ----- */

static uint64_t
share_of(const rc_hfile *file)
{
	uint64_t	share = rc_min(WINDOW / (1 + PIECES_AHEAD) / rc_max(load_of(file->snapshot)->files_in_use, 1), MOST_PIECE);

	/* Scans that have begun alone, and now rest, may hold more than their share. */
	return rc_max(rc_ahead_has_room(file->snapshot) ? share : rc_min(share, MOST_PIECE / 8), LEAST_PIECE);
}

/* Requests the next expected bytes from an offset on, unless a piece has them. */
static rc_piece *
expected_piece(rc_hfile *file, uint64_t offset)
{
	rc_ahead   *ahead = &file->ahead;
	uint64_t	size = ahead->eager ? share_of(file) : rc_min(rc_max(2 * (offset - rc_min(offset, ahead->from)), LEAST_PIECE), share_of(file));
	uint64_t	end = ahead->to - offset <= SHORT_EXTENT ? ahead->to : rc_min(offset + size, ahead->to);

	/* Where ranges have followed each other closely, as a dense list of keys has them, the next ones will, too. */
	if (ahead->streak > SHORT_EXTENT)
		end = rc_max(end, offset + rc_min(ahead->streak, share_of(file)));
	return piece_at(file, offset, end);
}

void
rc_ahead_expect(rc_hfile *file, uint64_t from, uint64_t to, bool eager)
{
	rc_ahead   *ahead = &file->ahead;
	bool		follows = from >= ahead->from && from <= ahead->to + STRAY_PIECE && ahead->to > 0;

	ahead->streak = follows ? ahead->streak + (to - rc_min(to, ahead->to)) : 0;
	ahead->from = ahead->needed_from = from;
	ahead->to = rc_max(from, to);
	ahead->eager = eager;
	rc_ahead_keep(file, rc_min(from, file->block.end != 0 && follows ? file->block.offset : from), follows ? ahead->to + MOST_PIECE : ahead->to);
	if (from < to && from < file->facts.size)
		expected_piece(file, from);
}

static void
request_more(rc_hfile *file, const rc_piece *piece, int n)
{
	for (; n > 0 && piece != NULL && piece->end < file->ahead.to; n--)
		piece = expected_piece(file, piece->end);
}

rc_status
rc_ahead_read(rc_hfile *file, uint64_t offset, size_t len, uint8_t *to, rc_error *err)
{
	rc_ahead   *ahead = &file->ahead;

	for (uint64_t end = offset + len; offset < end;)
	{
		bool		expected = offset >= ahead->from && offset < ahead->to && ahead->reading_cells;
		rc_piece   *piece;
		size_t		n;

		if (expected)
			rc_ahead_keep(file, ahead->needed_from, UINT64_MAX);
		if ((piece = expected ? expected_piece(file, offset) : piece_at(file, offset, rc_max(end, offset + STRAY_PIECE))) == NULL)
			return rc_no_memory(err);
		if (expected)
			request_more(file, piece, ahead->eager ? PIECES_AHEAD : piece->offset > ahead->from);
		n = rc_min(end, piece->end) - offset;
		if (await_piece(file, piece, offset + n, err) != RC_OK)
			return err->status;
		memcpy(to, piece->data + (offset - piece->offset), n);
		to += n;
		offset += n;
	}
	return RC_OK;
}
