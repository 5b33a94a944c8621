/*
 * fuzz.h
 *		Helpers shared by the fuzz targets.
 *
 * A target is one file: libFuzzer calls LLVMFuzzerTestOneInput with bytes as
 * an untrusted server might send them.  AddressSanitizer and UBSan see wrong
 * reads; promises beyond "does not crash" are checked by must().
 */
#ifndef FUZZ_H
#define FUZZ_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "regionclient/base/bytes.h"
#include "regionclient/tests/golden.h"

extern int	LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Asserts a condition.  On failure it aborts, so that the fuzzer keeps the input. */
#define must(condition) \
	do { \
		if (!(condition)) \
		{ \
			fprintf(stderr, "%s:%d: broken promise: %s\n", __FILE__, __LINE__, #condition); \
			abort(); \
		} \
	} while (0)

/*
 * Returns the next piece of the input in a separate allocation, so that reading past its end is detected.  A piece
 * is a 2-byte length followed by that number of bytes, or by the rest of the input.  Free it with golden_free.
 */
static inline rc_bytes
fuzz_piece(rc_reader *in)
{
	size_t		len = rc_reader_left(in) >= 2 ? rc_reader_u16(in) : 1;

	if (len > rc_reader_left(in))
		len = rc_reader_left(in);
	return golden_exact(rc_reader_bytes(in, len));
}

/* Reads every byte of b, so that AddressSanitizer reports a view that lies outside the input. */
static inline unsigned
fuzz_touch(rc_bytes b)
{
	unsigned	sum = 0;

	for (size_t i = 0; i < b.len; i++)
		sum += b.data[i];
	return sum;
}

/* Checks that an error's strings are NUL-terminated, and that its message has no control characters. */
static inline void
fuzz_check_error(const rc_error *err, rc_status status)
{
	must(err->status == status);
	must(memchr(err->message, '\0', sizeof(err->message)) != NULL);
	must(memchr(err->server, '\0', sizeof(err->server)) != NULL);
	must(memchr(err->java_class, '\0', sizeof(err->java_class)) != NULL);
	for (const char *p = err->message; *p != '\0'; p++)
		must((unsigned char) *p >= 0x20 && *p != 0x7f);
}

#endif							/* FUZZ_H */
