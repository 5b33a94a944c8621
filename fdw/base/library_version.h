/*
 * library_version.h
 *		Lets processes of different releases of the extension coexist on one server.
 *
 * A session keeps the library that it has loaded.  After an upgrade without a restart it meets
 * newer processes in shared memory, and as its parallel workers.
 */
#ifndef HTABLE_LIBRARY_VERSION_H
#define HTABLE_LIBRARY_VERSION_H

#include "base.h"

#include "nodes/plannodes.h"

/* ---- library_version.c ---- */

/* Appends the library's version to fdw_private, and returns the plan. */
extern ForeignScan *htable_stamp_plan_with_version(ForeignScan *plan);

/* Raises 55000 in a parallel worker whose leader has another version. */
extern void htable_check_plan_version_stamp(const ForeignScan *plan);

/* Lets other sessions see that this process has release 1.4 or later. */
extern void htable_release_init(void);

/* Has another session loaded a library that may be older than 1.4?  Returns false if /proc does not say. */
extern bool htable_other_library_is_loaded(void);

/* ---- segment.c ---- */

/*
 * Has another release created a shared segment with this name, which this release no longer uses?  If so, the
 * caller must raise an error, since an LWLock may still be held.
 */
extern bool htable_segment_exists(const char *name);

/*
 * Has another release created a second segment with the name of `memory`, a result of compat_shared_segment?  If
 * not, makes sure that other releases can find this segment.
 */
extern bool htable_segment_has_duplicate(const void *memory);

#endif							/* HTABLE_LIBRARY_VERSION_H */
