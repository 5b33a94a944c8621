/*
 * fuzz_json.c
 *		Splits an input as JSON.  Each part of a valid text must be valid itself, and masking must leave standard JSON.
 */
#include "fuzz.h"

#include "regionclient/encode.h"

#define CAPACITY	8

static void
check_unescaping(rc_bytes json)
{
	rc_bytes	out = golden_exact(json);
	rc_bytes	text;

	if (rc_json_unescape(json, (uint8_t *) out.data, &text))
		must(text.len + 2 <= json.len);
	golden_free(out);
}

static void
check_part(rc_bytes part)
{
	rc_bytes	alone = golden_exact(part);

	must(rc_json_split(alone, &(rc_json_parts) {0}));
	check_unescaping(alone);
	golden_free(alone);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	names[CAPACITY];
	rc_bytes	values[CAPACITY];
	rc_json_parts parts = {.capacity = CAPACITY,.names = names,.values = values};
	rc_json_parts masked = {.masks_nonfinite = true};
	rc_bytes	text = rc_bytes_of(data, size);
	rc_bytes	copy;
	bool		valid;

	if (size == 0)
		return 0;
	valid = rc_json_split(text, &parts);
	must(!valid || !parts.too_large);
	must(!valid || parts.has_escapes == (memchr(data, '\\', size) != NULL));
	for (int i = 0; valid && i < parts.n && i < CAPACITY; i++)
	{
		check_part(values[i]);
		if (names[i].data != NULL)
			check_part(rc_bytes_of(names[i].data - 1, names[i].len + 2));
	}
	check_unescaping(text);

	copy = golden_exact(text);
	must(rc_json_split(copy, &masked) == valid);
	must(parts.has_nonfinite == !rc_bytes_equal(copy, text));
	must(rc_json_split(copy, &masked) == valid && masked.n == parts.n && !masked.has_nonfinite);
	golden_free(copy);
	return 0;
}
