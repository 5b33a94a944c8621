/*
 * fuzz_decompress.c
 *		Decompresses an input whole and in small pieces, which must give the same bytes.  Its first byte is the format.
 */
#include "fuzz.h"

#define MAX_PLAIN_BYTES		(512 * 1024)

/* Returns whether the data is whole, valid and below the limit. */
static bool
decompress_in_pieces(rc_compression compression, rc_bytes whole, size_t piece_size, uint64_t *hash)
{
	rc_decompressor *decompressor = rc_decompressor_open(&rc_host_standalone, compression, MAX_PLAIN_BYTES);
	rc_status	status = RC_OK;
	size_t		total = 0;
	rc_error	err;
	bool		valid;

	*hash = RC_FNV_BASIS;
	for (size_t at = 0; at < whole.len && status == RC_OK; at += piece_size)
	{
		rc_bytes	piece = golden_exact(rc_bytes_of(whole.data + at, rc_min(piece_size, whole.len - at)));
		rc_bytes	input = piece;
		rc_bytes	plain;

		while (total < MAX_PLAIN_BYTES &&
			   (status = rc_decompressor_step(decompressor, &input, &plain, &err)) == RC_OK &&
			   plain.len + input.len > 0)
		{
			must(plain.len <= MAX_PLAIN_BYTES);
			*hash = rc_bytes_hash(*hash, plain);
			total += plain.len;
		}
		golden_free(piece);
	}
	if (status != RC_OK)
		fuzz_check_error(&err, status);
	valid = status == RC_OK && total < MAX_PLAIN_BYTES && rc_decompressor_at_stream_end(decompressor);
	rc_decompressor_close(decompressor);
	return valid;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint64_t	hashes[2];
	bool		valid[2];

	if (size < 2 || data[0] == RC_COMPRESSION_NONE || data[0] > RC_COMPRESSION_SNAPPY)
		return 0;
	for (int i = 0; i < 2; i++)
		valid[i] = decompress_in_pieces(data[0], rc_bytes_of(data + 1, size - 1),
										i == 0 ? size : 1 + size % 13, &hashes[i]);

	/* zlib and zstd do not check the declared window of a stream that they get whole. */
	must(valid[0] == valid[1] || data[0] == RC_COMPRESSION_DEFLATE || data[0] == RC_COMPRESSION_ZSTD);
	must(!valid[0] || !valid[1] || hashes[0] == hashes[1]);
	return 0;
}
