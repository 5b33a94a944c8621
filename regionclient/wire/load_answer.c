/*
 * load_answer.c
 *		What region servers say of the load of their regions.
 *
 * The answer holds a RegionLoad for each region of the table on that server,
 * some thirty fields of which a few are looked at.
 * Upstream: AdminProtos.GetRegionLoadResponse, ClusterStatus.proto (RegionLoad).
 */
#include "load_answer.h"

#include <string.h>

#include "field.h"

/* RegionSpecifier.Type */
#define REGION_NAME		1

/* RegionSpecifier; only whole names are of use, and sent. */
static bool
parse_specifier(rc_bytes message, rc_bytes *name)
{
	uint64_t	type;

	return rc_field_find_varint(message, 1, &type) && rc_field_find_bytes(message, 2, name) &&
		type == REGION_NAME && name->len > 0;
}

/* A size beyond what Java's int holds is none. */
static bool
is_size(rc_reader *r, const rc_field *f)
{
	if (rc_field_is(r, f, RC_FIELD_VARINT) && f->value > INT32_MAX)
		r->failed = true;
	return !r->failed;
}

/* Where a number goes, or NULL; `size`: it is one. */
static uint64_t *
number_of(rc_region_load *load, uint32_t field, bool *size)
{
	*size = field < 8;
	switch (field)
	{
		case 3:
			return &load->files;
		case 4:
			return &load->stored_mb;
		case 5:
			return &load->files_mb;
		case 6:
			return &load->memory_mb;
		case 8:
			return &load->reads;
		case 9:
			return &load->writes;
		default:
			return NULL;
	}
}

static bool
parse_load(rc_bytes message, rc_region_load *load)
{
	rc_reader	r;
	rc_field	f;
	bool		named = false;

	memset(load, 0, sizeof(*load));
	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
	{
		bool		size;
		uint64_t   *number = number_of(load, f.number, &size);

		if (f.number == 1 && rc_field_is(&r, &f, RC_FIELD_BYTES))
		{
			named = parse_specifier(f.bytes, &load->name);
			r.failed |= !named;
		}
		else if (number != NULL && (size ? is_size(&r, &f) : rc_field_is(&r, &f, RC_FIELD_VARINT)))
			*number = f.value;
	}
	return !r.failed && named;
}

bool
rc_region_load_next(rc_reader *r, rc_region_load *load)
{
	rc_bytes	message;

	if (!rc_field_next_bytes(r, 1, &message))
		return false;
	r->failed = !parse_load(message, load);
	return !r->failed;
}
