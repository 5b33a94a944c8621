/*
 * fuzz_grouped_number.c
 *		Parses an input as a number with thousands separators.  Without them it must be a plain number of 1000 or more.
 */
#include "fuzz.h"

#include "regionclient/encode.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	text = rc_bytes_of(data, size);
	rc_grouped_number number;
	rc_bytes	out;
	rc_bytes	plain;
	int			separators = 0;

	if (size == 0 || !rc_grouped_number_parse(text, &number))
		return 0;
	out = golden_exact(text);
	plain = rc_grouped_number_strip(text, &number, (uint8_t *) out.data);
	must(plain.len >= 4 && plain.len < size);
	for (size_t i = 1; i < plain.len; i++)
	{
		if (plain.data[i] < '0' || plain.data[i] > '9')
			must(i >= 4 && plain.data[i] == number.decimal && ++separators == 1);
	}
	must(!rc_grouped_number_parse(plain, &number));
	golden_free(out);
	return 0;
}
