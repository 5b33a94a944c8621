/*
 * test_encode_phoenix_array.c
 *		Arrays, and rows in one cell, are those of Apache Phoenix; lying ones are refused.
 *
 * The arrays of encodings.tsv are in test_encode_phoenix.c.  The cells of rows
 * here are those of Phoenix's UPSERT.
 */
#include "regionclient/regionclient.h"

#include <string.h>

#include "regionclient/base/bytes.h"
#include "golden.h"
#include "tap.h"

#define MAX_ELEMENTS	1200

static void
release(rc_bytes b)
{
	test_host.free(NULL, (void *) b.data);
}

/* ---- arrays ---- */

/* Do the bytes hold the elements, given in ascending order? */
static bool
array_reads(rc_bytes in, const rc_bytes *elements, size_t n, size_t width, bool descending)
{
	rc_phoenix_array array;
	bool		good = rc_phoenix_array_open(&array, in, width, descending) && array.n == n;

	for (size_t i = 0; good && i < n; i++)
	{
		rc_bytes	element = golden_exact(rc_phoenix_array_get(&array, i));

		if (descending)
			rc_ordered_flip((uint8_t *) element.data, element.len);
		good = rc_bytes_equal(element, elements[i]);
		golden_free(element);
	}
	return good;
}

static bool
returns(const rc_bytes *elements, size_t n, bool descending, size_t *len)
{
	rc_bytes	out;
	bool		same = rc_phoenix_array_write(&test_host, elements, n, 0, descending, &out) == RC_OK &&
		array_reads(out, elements, n, 0, descending);

	*len = out.len;
	release(out);
	return same;
}

static void
test_null_runs(void)
{
	static const struct
	{
		size_t		nulls;
		size_t		bytes;		/* a zero, one for each 255 and one for the rest */
	}			runs[] = {
		{0, 0}, {1, 2}, {254, 2}, {255, 2}, {256, 3}, {510, 3}, {511, 4}, {1100, 6},
	};
	rc_bytes	elements[MAX_ELEMENTS] = {{NULL, 0}};
	bool		good = true;
	size_t		len;

	for (size_t i = 0; i < sizeof(runs) / sizeof(runs[0]); i++)
	{
		size_t		n = runs[i].nulls + 1;

		elements[n - 1] = rc_bytes_cstr("a");
		for (int descending = 0; descending < 2; descending++)
			good = good && returns(elements, n, descending, &len) &&
				len == runs[i].bytes + 2 + 2 + 2 * n + 9;
		elements[n - 1] = rc_bytes_of(NULL, 0);
	}
	ok(good, "a run of NULLs of any length returns in a few bytes");
	good = returns(elements, 300, false, &len) && len == 2 + 600 + 9;
	ok(good && returns(elements, 300, true, &len) && len == 2 + 600 + 9,
	   "an array of NULLs alone is its table");
}

static void
test_wide_offsets(void)
{
	uint8_t    *text = malloc(70000);
	rc_bytes	elements[3] = {rc_bytes_of(text, 65533), rc_bytes_cstr("b"), rc_bytes_cstr("c")};
	size_t		len;
	bool		good;

	memset(text, 'a', 70000);
	/* the last begins at 65534, then one byte later */
	good = returns(elements, 2, false, &len) && len == 65534 + 2 + 2 + 4 + 9;
	elements[0].len++;
	good = good && returns(elements, 2, false, &len) && len == 65535 + 2 + 2 + 8 + 9;
	ok(good && returns(elements, 3, true, &len), "places beyond 65534 take 4 bytes each");
	free(text);
}

static rc_status
write_status(rc_bytes element, size_t width)
{
	rc_bytes	elements[2] = {element, element};
	rc_bytes	out;
	rc_status	status = rc_phoenix_array_write(&test_host, elements, 2, width, false, &out);

	release(out);
	return status;
}

static void
test_array_refusals(void)
{
	rc_bytes	out;
	rc_phoenix_array array;

	ok(rc_phoenix_array_write(&test_host, NULL, 0, 0, false, &out) == RC_OK && out.len == 0,
	   "an array without elements is no bytes");
	ok(write_status(golden_hex("000000"), 4) == RC_INVALID &&
	   write_status(rc_bytes_of(NULL, 0), 4) == RC_INVALID,
	   "an element of another width is not written, nor a NULL of fixed width");
	ok(write_status(golden_hex("0066"), 0) == RC_INVALID &&
	   write_status(golden_hex("ff02"), 0) == RC_INVALID,
	   "what Phoenix would read as NULL is not written");
	ok(!rc_phoenix_array_open(&array, golden_hex("8000000180"), 4, false),
	   "elements of fixed width fill the value");
}

static bool
array_refused(const char *hex, bool descending)
{
	rc_bytes	in = golden_exact(golden_hex(hex));
	rc_phoenix_array array;
	bool		taken = rc_phoenix_array_open(&array, in, 0, descending);

	golden_free(in);
	return !taken;
}

static void
test_lying_arrays(void)
{
	/* ['a','bc'], and what could be told instead */
	rc_bytes	whole = golden_hex("6100 626300 0000 8001 8003 00000007 00000002 01");
	bool		good = true;

	for (size_t len = 0; len < whole.len; len++)
	{
		rc_bytes	part = golden_exact(rc_bytes_of(whole.data, len));
		rc_phoenix_array array;

		good = good && !rc_phoenix_array_open(&array, part, 0, false);
		golden_free(part);
	}
	ok(good, "a cut array is refused");
	ok(array_refused("6100 626300 0000 8001 8003 00000007 00000003 01", false) &&
	   array_refused("6100 626300 0000 8001 8003 00000007 fffffffe 01", false) &&
	   array_refused("6100 626300 0000 8001 8003 00000007 80000000 01", false) &&
	   array_refused("6100 626300 0000 8001 8003 00000007 7fffffff 01", false),
	   "so is one that tells another number of elements");
	ok(array_refused("6100 626300 0000 8001 8003 ffffffff 00000002 01", false) &&
	   array_refused("00000000 00000000 01", false), "or another place of its table");
	ok(array_refused("6100 626300 0000 8001 8007 00000007 00000002 01", false) &&
	   array_refused("6100 626300 0000 8001 7fff 00000007 00000002 01", false) &&
	   array_refused("6100 626300 0000 8000 8003 00000007 00000002 01", false) &&
	   array_refused("6100 626300 0000 8003 8001 00000007 00000002 01", false) &&
	   array_refused("6100 626300 0000 8001 8002 00000007 00000002 01", false),
	   "or elements that lie elsewhere");
	ok(array_refused("6100 626300 0000 8001 8003 00000007 00000002 03", false) &&
	   array_refused("6100 626300 6363 8001 8003 00000007 00000002 01", false) &&
	   array_refused("9eff 9d9cff ffff 8001 8003 00000007 00000002 01", false),
	   "or has another version or other separators");
	ok(!array_refused("9e00 9d9c00 0000 8001 8003 00000007 00000002 01", true),
	   "a descending array of an old table has zeros as separators");
}

/* ---- rows ---- */

#define ABSENT	{NULL, 0}
#define NOTHING	{(const uint8_t *) "", 0}

static bool
row_reads(rc_bytes in, const rc_bytes *elements, size_t n)
{
	rc_phoenix_row row;
	bool		present;
	bool		good = rc_phoenix_row_open(&row, in);

	for (size_t i = 0; good && i < n; i++)
		good = rc_bytes_equal(rc_phoenix_row_get(&row, i + 1, &present), elements[i]) &&
			present == (elements[i].data != NULL);
	/* columns that were added since */
	good = good && rc_phoenix_row_get(&row, n + 1, &present).len == 0 && !present;
	return good && rc_phoenix_row_get(&row, SIZE_MAX, &present).len == 0 && !present;
}

static bool
row_holds(const rc_bytes *elements, size_t n, const char *hex)
{
	rc_bytes	b = golden_exact(golden_hex(hex));
	rc_bytes	out = {NULL, 0};
	bool		good = row_reads(b, elements, n) &&
		rc_phoenix_row_write(&test_host, elements, n, &out) == RC_OK && rc_bytes_equal(out, b);

	release(out);
	golden_free(b);
	return good;
}

static void
test_rows(void)
{
	rc_bytes	a = rc_bytes_cstr("a");
	rc_bytes	two = golden_hex("80000002");
	rc_bytes	bc = rc_bytes_cstr("bc");

	ok(row_holds((rc_bytes[]) {a, two, bc}, 3,
				 "78 61 80000002 6263 0000 0001 0002 0006 00000008 00000004 03"),
	   "columns of a row return");
	ok(row_holds((rc_bytes[]) {a, ABSENT, bc}, 3,
				 "78 61 6263 0000 0001 fffe 0002 00000004 00000004 03"),
	   "one that was not written is absent");
	ok(row_holds((rc_bytes[]) {NOTHING, two, bc}, 3,
				 "78 80000002 6263 0000 0001 0001 0005 00000007 00000004 03"),
	   "one that was written as NULL is there");
	ok(row_holds((rc_bytes[]) {ABSENT, ABSENT, NOTHING}, 3,
				 "78 0000 ffff ffff 0001 00000001 00000004 03"), "a row of nothing else returns");
}

static void
test_wide_rows(void)
{
	uint8_t    *text = calloc(1, 40000);
	rc_bytes	elements[2] = {rc_bytes_of(text, 32766), rc_bytes_cstr("b")};
	rc_bytes	out;
	bool		good = true;

	/* the last begins at 32767, then one byte later; and as if it were absent */
	for (int i = 0; i < 4; i++)
	{
		size_t		places = i == 1 ? 12 : 6;

		elements[0].len = i % 2 == 0 ? 32766 : 32767;
		elements[1] = i < 2 ? rc_bytes_cstr("b") : rc_bytes_of(NULL, 0);
		good = good && rc_phoenix_row_write(&test_host, elements, 2, &out) == RC_OK &&
			row_reads(out, elements, 2) &&
			out.len == 1 + elements[0].len + elements[1].len + places + 9;
		release(out);
	}
	ok(good, "places beyond 32767 take 4 bytes each");
	good = rc_phoenix_row_write(&test_host, (rc_bytes[]) {elements[0], {text, 0}, {NULL, 0}}, 3, &out) == RC_OK;
	ok(good && row_reads(out, (rc_bytes[]) {elements[0], {text, 0}, {NULL, 0}}, 3), "... also those of empty elements");
	release(out);
	free(text);
}

static void
test_old_rows(void)
{
	rc_bytes	a = rc_bytes_cstr("a");

	ok(row_reads(golden_hex("78 00fe 61 0000 0001 0001 0003 00000004 00000004 02"),
				 (rc_bytes[]) {NOTHING, NOTHING, a}, 3) &&
	   row_reads(golden_hex("78 00ff 61 0000 0001 0003 00000004 00000003 02"),
				 (rc_bytes[]) {NOTHING, a}, 2) &&
	   row_reads(golden_hex("78 00fe 61 0000 ffff 0001 0003 00000004 00000004 02"),
				 (rc_bytes[]) {ABSENT, NOTHING, a}, 3),
	   "runs of NULLs in rows of old versions are no values");
	ok(row_reads(golden_hex("78 0001 61 0000 0001 0003 00000004 00000003 02"),
				 (rc_bytes[]) {golden_hex("0001"), a}, 2), "a value that begins with a zero is one");
}

static bool
row_refused(const char *hex)
{
	rc_bytes	in = golden_exact(golden_hex(hex));
	rc_phoenix_row row;
	bool		taken = rc_phoenix_row_open(&row, in);

	golden_free(in);
	return !taken;
}

static void
test_lying_rows(void)
{
	rc_bytes	whole = golden_hex("78 61 6263 0000 0001 fffe 0002 00000004 00000004 03");
	bool		good = true;

	for (size_t len = 0; len < whole.len; len++)
	{
		rc_bytes	part = golden_exact(rc_bytes_of(whole.data, len));
		rc_phoenix_row row;

		good = good && !rc_phoenix_row_open(&row, part);
		golden_free(part);
	}
	ok(good, "a cut row is refused");
	ok(row_refused("78 61 6263 0000 0001 fffe 0005 00000004 00000004 03") &&
	   row_refused("78 61 6263 0000 0001 fff0 0002 00000004 00000004 03") &&
	   row_refused("78 61 6263 0000 0002 ffff 0002 00000004 00000004 03") &&
	   row_refused("78 61 6263 0000 0001 fffe 0002 00000004 00000005 03") &&
	   row_refused("78 61 6263 0000 0001 fffe 0002 00000005 00000004 03"),
	   "so is one whose places or numbers lie");
	ok(row_refused("6100 626300 0000 8001 8003 00000007 00000002 01") &&
	   row_refused("78 61 6263 0000 0001 fffe 0002 00000004 00000004 04"),
	   "or one of another version");
}

static void
test_no_memory(void)
{
	rc_bytes	elements[2] = {rc_bytes_cstr("a"), ABSENT};
	uint8_t    *text = malloc(300);
	bool		good = true;

	memset(text, 'a', 300);
	elements[1] = rc_bytes_of(text, 300);
	for (long n = 0; n < 3; n++)
	{
		rc_bytes	out = {NULL, 0};

		test_host_fail(n);
		good = good && rc_phoenix_array_write(&test_host, elements, 2, 0, false, &out) == RC_NO_MEMORY;
		test_host_fail(n);
		good = good && rc_phoenix_row_write(&test_host, elements, 2, &out) == RC_NO_MEMORY;
	}
	test_host_fail(0);
	good = good && write_status(rc_bytes_cstr("a"), 1) == RC_NO_MEMORY;
	test_host_fail(-1);
	ok(good && test_host_live == 0, "any failing allocation is reported and nothing leaks");
	free(text);
}

int
main(int argc, char **argv)
{
	golden_init(argc, argv);
	test_null_runs();
	test_wide_offsets();
	test_array_refusals();
	test_lying_arrays();
	test_rows();
	test_wide_rows();
	test_old_rows();
	test_lying_rows();
	test_no_memory();
	return tap_done();
}
