/*
 * decimals.h
 *		For unit tests of encodings with decimal numbers: writing and reading them
 *		through the host's memory, and a fixed sequence of random numbers.
 *
 * Before including this header, define DECIMAL_TO_TEXT and DECIMAL_FROM_TEXT as the encoding's functions, and
 * DECIMAL_DIGITS as the maximum number of digits that it writes.
 */
#ifndef DECIMALS_H
#define DECIMALS_H

#include <string.h>

#include "regionclient/base/bytes.h"
#include "golden.h"

/* State of the random number generator.  The seed is fixed, so every run has the same sequence. */
static uint64_t random_state = 88172645463325252;

static inline uint64_t
next_random(void)
{
	random_state ^= random_state << 13;
	random_state ^= random_state >> 7;
	random_state ^= random_state << 17;
	return random_state;
}

static inline int
sign_of(int cmp)
{
	return (cmp > 0) - (cmp < 0);
}

/* Returns the encoding of a decimal text, or empty bytes if the text cannot be encoded. */
static inline rc_bytes
decimal_bytes(const char *text, size_t max_digits)
{
	rc_bytes	out;

	if (DECIMAL_FROM_TEXT(&test_host, text, max_digits, &out) != RC_OK)
		return rc_bytes_of(NULL, 0);
	return out;
}

static inline void
release(rc_bytes b)
{
	test_host.free(NULL, (void *) b.data);
}

static inline bool
decimal_makes(const char *text, rc_bytes expected)
{
	rc_bytes	out = decimal_bytes(text, DECIMAL_DIGITS);
	bool		same = out.len > 0 && rc_bytes_equal(out, expected);

	release(out);
	return same;
}

static inline bool
decimal_reads(rc_bytes in, const char *expected)
{
	char	   *text = NULL;
	bool		same = DECIMAL_TO_TEXT(&test_host, in, &text) == RC_OK &&
		strcmp(text, expected) == 0;

	test_host.free(NULL, text);
	return same;
}

static inline rc_status
decimal_status(rc_bytes in)
{
	char	   *text = NULL;
	rc_status	status = DECIMAL_TO_TEXT(&test_host, in, &text);

	if (status == RC_OK)
		test_host.free(NULL, text);
	return status;
}

#endif							/* DECIMALS_H */
