/*
 * key_sample.h
 *		Samples row keys with equal amounts of data between them.
 */
#ifndef HTABLE_KEY_SAMPLE_H
#define HTABLE_KEY_SAMPLE_H

#include "statistics.h"

/*
 * Reads, as the current user, enough committed row keys to divide the decoder's table into n ranges.  The keys are
 * unsorted, and a key that represents much data is repeated.
 */
extern rc_bytes *htable_sample_row_keys(HtableDecoder *decoder, int n, int *nkeys);

#endif							/* HTABLE_KEY_SAMPLE_H */
