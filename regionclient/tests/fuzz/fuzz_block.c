/*
 * fuzz_block.c
 *		Decompresses and decodes an HFile block.  The input's first byte selects the codec and the cell format, and
 *		the next two are the uncompressed length.
 */
#include "fuzz.h"

#include "regionclient/store/hfile_format.h"

#define MAX_DECODED_BYTES	(1 << 16)

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_buf		cells = {.host = &rc_host_standalone};
	rc_bytes	block;
	uint8_t    *plain;
	rc_status	status;
	rc_error	err;

	if (size < 3)
		return 0;
	block = rc_bytes_of(data + 3, size - 3);
	plain = malloc(rc_load_u16(data + 1));
	if (rc_unsupported_codec_name(data[0]) == NULL && data[0] != CODEC_NONE)
		rc_decompress_hfile_block(data[0], block, plain, rc_load_u16(data + 1));
	free(plain);
	status = rc_block_decode(block, (rc_cell_optional_fields) {.tags = data[0] & 1,.sequence = data[0] & 2},
							 MAX_DECODED_BYTES, &cells, &err);
	if (status == RC_OK)
		must(cells.len <= MAX_DECODED_BYTES);
	else
		fuzz_check_error(&err, status);
	rc_buf_free(&cells);
	return 0;
}
