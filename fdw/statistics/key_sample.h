/*
 * key_sample.h
 *		Row keys with equal amounts of data between them.
 */
#ifndef HTABLE_KEY_SAMPLE_H
#define HTABLE_KEY_SAMPLE_H

#include "statistics.h"

/*
 * Reads enough committed keys to divide the decoder's table into n ranges, as the current user.  They are in
 * no order, and one that stands for much data is repeated.
 */
extern rc_bytes *htable_key_sample(HtableDecoder *decoder, int n, int *nkeys);

#endif							/* HTABLE_KEY_SAMPLE_H */
