/*
 * rc_hfile.c
 *		Writes an HFile for scripts in t/.
 *
 * usage: rc_hfile CELLS HFILE [ATTRIBUTE=VALUE...]
 *
 * CELLS is a file of sorted cells of one family, in the format of KeyValueCodec.  The attributes are those
 * of the family.
 */
#include <stdio.h>
#include <stdlib.h>

#include "regionclient/wire/cells.h"
#include "regionclient/hfile_writer.h"

#define MAX_ATTRIBUTES	8
#define READ_SIZE		65536
#define WRITTEN_AT_MS		1700000000000

static void __attribute__((noreturn))
exit_with_message(const char *message)
{
	fprintf(stderr, "rc_hfile: %s\n", message);
	exit(1);
}

static void
read_file(const char *path, rc_buf *out)
{
	FILE	   *file = fopen(path, "rb");

	while (file != NULL && !feof(file) && !ferror(file) && rc_buf_reserve(out, READ_SIZE) != NULL)
		out->len += fread(out->data + out->len, 1, READ_SIZE, file);
	if (file == NULL || !feof(file) || fclose(file) != 0)
		exit_with_message("cannot read the cells");
}

static void
drain_writer_to_file(rc_hfile_writer *writer, FILE *file)
{
	rc_bytes	ready = rc_hfile_writer_take_output(writer);

	if (ready.len > 0 && fwrite(ready.data, 1, ready.len, file) != ready.len)
		exit_with_message("cannot write the HFile");
}

static void
write_cells_as_hfile(rc_bytes cells, rc_family_desc *family, FILE *file)
{
	rc_hfile_writer *writer = NULL;
	rc_error	err;
	rc_cell		cell;

	do
	{
		if (!rc_cell_read(&cells, &cell))
			exit_with_message("a cell is malformed");
		family->name = cell.family;
		if ((writer == NULL &&
			 rc_hfile_writer_open(&rc_host_standalone, family, WRITTEN_AT_MS, &writer, &err) != RC_OK) ||
			rc_hfile_writer_add(writer, cell.row, &cell, &err) != RC_OK)
			exit_with_message(err.message);
		drain_writer_to_file(writer, file);
	} while (cells.len > 0);
	if (rc_hfile_writer_finish(writer, &err) != RC_OK)
		exit_with_message(err.message);
	drain_writer_to_file(writer, file);
	rc_hfile_writer_close(writer);
}

int
main(int argc, char **argv)
{
	rc_attribute attributes[MAX_ATTRIBUTES];
	rc_family_desc family = {.attributes = attributes};
	rc_buf		cells = {.host = &rc_host_standalone};
	FILE	   *file;

	if (argc < 3 || argc > 3 + MAX_ATTRIBUTES)
		exit_with_message("usage: rc_hfile CELLS HFILE [ATTRIBUTE=VALUE...]");
	for (int i = 3; i < argc; i++)
	{
		const char *sign = strchr(argv[i], '=');

		if (sign == NULL)
			exit_with_message("an attribute has no value");
		attributes[family.nattributes++] = (rc_attribute) {
			rc_bytes_of(argv[i], (size_t) (sign - argv[i])), rc_bytes_cstr(sign + 1)
		};
	}
	read_file(argv[1], &cells);
	if ((file = fopen(argv[2], "wb")) == NULL)
		exit_with_message("cannot create the HFile");
	write_cells_as_hfile(rc_buf_bytes(&cells), &family, file);
	if (fclose(file) != 0)
		exit_with_message("cannot write the HFile");
	rc_buf_free(&cells);
	return 0;
}
