/*
 * fuzz_avro_cell.c
 *		Reads one or several Avro schemas, and the rest of the input as a cell in each framing.
 */
#include "fuzz.h"
#include "regionclient/avro.h"

#define MAX_CONTAINER_BYTES	(256 * 1024)

static void
read_cell(const rc_avro_cell_format *format, rc_bytes cell)
{
	rc_avro_file *container = rc_avro_file_open(&rc_host_standalone, MAX_CONTAINER_BYTES);
	rc_avro_value value;
	rc_error	err;
	rc_status	status = rc_avro_read_cell(format, container, cell, &value, &err);

	if (status != RC_OK)
		fuzz_check_error(&err, status);
	else if (value.type->kind >= RC_AVRO_BYTES)
		fuzz_touch(value.bytes);
	rc_avro_file_close(container);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint32_t ids[] = {0, 258};
	rc_reader	in = {data, data + size, false};
	rc_bytes	text = fuzz_piece(&in);
	rc_bytes	cell = golden_exact(rc_reader_bytes(&in, rc_reader_left(&in)));
	rc_avro_schema *schema;
	rc_error	err;

	read_cell(&(rc_avro_cell_format) {.framing = RC_AVRO_CONTAINER}, cell);
	if (rc_avro_versions_parse(&rc_host_standalone, text, &schema, &err) == RC_OK)
	{
		rc_avro_cell_format format = {.framing = RC_AVRO_UNFRAMED, .ids = ids};

		format.versions = rc_avro_schema_versions(schema, &format.nversions);
		format.nids = format.nversions == 1 ? 2 : 0;
		for (; format.framing < RC_AVRO_CONTAINER; format.framing++)
		{
			if (rc_avro_cell_format_prepare(&format, &err) == RC_OK)
				read_cell(&format, cell);
			else
				fuzz_check_error(&err, RC_INVALID);
		}
		rc_avro_schema_free(schema);
	}
	golden_free(text);
	golden_free(cell);
	return 0;
}
