/*
 * spool.h
 *		Scans that run again and again over the same keys read HBase once more, and keep
 *		the rows.
 */
#ifndef HTABLE_SPOOL_H
#define HTABLE_SPOOL_H

#include "scan.h"

/* Before a scan begins anew: notes what has changed.  Makes scan->spool, if it may have one. */
extern void htable_spool_rescan(ForeignScanState *node);

/* The scan has waited for HBase so long. */
extern void htable_spool_spent(HtableSpool *spool, int64 us);

/* Should this (re)scan read the rows for all?  Are they there?  NULL is allowed. */
extern bool htable_spool_is_due(HtableSpool *spool);
extern bool htable_spool_has_rows(const HtableSpool *spool);

/* Has a limit of size prevented rows from being kept?  NULL is allowed. */
extern bool htable_spool_was_too_large(const HtableSpool *spool);

/* Of conditions on cells, those that are the same in each (re)scan. */
extern List *htable_spool_steady(const HtableSpool *spool, List *conds);

/* Takes all rows of the scan's open fetch, and closes that.  It may give up. */
extern void htable_spool_fill(HtableSpool *spool);

/* Opens the scan's fetch on the rows that are kept, in place of this read. */
extern void htable_spool_open(HtableSpool *spool, const rc_read *read);

/* Forgets the rows, and gives back their files.  NULL is allowed. */
extern void htable_spool_drop(HtableSpool *spool);

/* ---- reruns.c ---- */

/* How often the plan expects to run the scan while these parameters stay the same; at least 1. */
extern double htable_reruns_planned(const ForeignScanState *node, const Bitmapset *fixed);

#endif							/* HTABLE_SPOOL_H */
