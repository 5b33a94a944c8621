/*
 * spool.h
 *		Estimates from the plan for the stage that caches rows for rescans (spool.c).
 */
#ifndef HTABLE_SPOOL_H
#define HTABLE_SPOOL_H

#include "source.h"

/* Returns how often the plan expects to run the scan while these parameters stay the same; at least once. */
extern double htable_estimate_scan_executions(const ForeignScanState *node, const Bitmapset *fixed);

#endif							/* HTABLE_SPOOL_H */
