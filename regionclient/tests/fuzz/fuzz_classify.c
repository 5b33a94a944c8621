/*
 * fuzz_classify.c
 *		Runs the type classifier on a name and values.  The input's first byte is the separator between them.
 */
#include "fuzz.h"

#include "regionclient/regionclient.h"
#include "regionclient/classify.h"

#define MAX_VALUES	64

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	values[MAX_VALUES];
	rc_bytes	reversed[MAX_VALUES];
	rc_value_class one;
	rc_value_class other;
	size_t		n = 0;

	for (size_t start = 1, at = 1; at <= size && n < MAX_VALUES; at++)
	{
		if (at < size && data[at] != data[0])
			continue;
		values[n++] = rc_bytes_of(data + start, at - start);
		start = at + 1;
	}
	if (n == 0)
		return 0;
	for (size_t i = 0; i < n; i++)
		reversed[i] = values[n - 1 - i];
	one = rc_classify(values + 1, n - 1, values[0]);
	other = rc_classify(reversed, n - 1, values[0]);
	must(one.type == other.type && one.form == other.form && strcmp(one.format, other.format) == 0);
	must(rc_classify_long(values[0]) == RC_LONG_OTHER || values[0].len >= sizeof(int64_t));
	must(rc_class_sql_type(&one) != NULL);
	must(one.type != RC_VALUE_UNKNOWN || (one.null == NULL && one.format[0] == '\0'));
	return 0;
}
